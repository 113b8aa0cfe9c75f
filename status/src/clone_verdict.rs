//! Summarizes the placement of a clone: where it runs, why other nodes have no instance, and which
//! instances are promoted.

use std::collections::BTreeSet;

use cib::Element;
use model::Score;
use pengine::explain::{Cause, Explanation, NodeScoreBreakdown, Promotion};

use crate::effective::effective;
use crate::explain_text::{against, cause, why_unavailable};

/// Summarizes the clone whose instances the explanations describe. Returns no lines if the resource
/// is not in a clone or the clone is globally unique.
pub fn lines(explanations: &[&Explanation], document: &Element) -> Vec<String> {
    let Some(first) = explanations.first() else { return Vec::new() };
    let is_clone = |id: &&String| {
        document.find_id(id).is_some_and(|found| matches!(found.name(), "clone" | "master"))
    };
    let Some(clone) = first.inside.iter().find(is_clone) else { return Vec::new() };
    let Some(element) = document.find_id(clone) else { return Vec::new() };
    let option = |name: &str| effective(document, element, "meta_attributes", name);
    if option("globally-unique").is_some_and(|text| model::is_true(&text)) {
        return Vec::new();
    }
    let homes: BTreeSet<&str> =
        explanations.iter().filter_map(|one| one.target.as_deref()).collect();
    let names: Vec<&str> = homes.iter().copied().collect();
    let mut lines = vec![match names.as_slice() {
        [] => format!("{clone} is to run nowhere"),
        names => format!("{clone} is to run on {}", names.join(", ")),
    }];
    let limit = option("clone-max").and_then(|text| text.parse::<usize>().ok());
    let is_full = limit.is_some_and(|limit| homes.len() >= limit);
    for account in first.nodes.iter().filter(|account| !homes.contains(account.node.as_str())) {
        let node = &account.node;
        // Raising `clone-max` does not help if a constraint, a failure or node health bans the
        // node.
        let is_banned = account
            .contributions
            .iter()
            .any(|part| part.score.forbids() && !matches!(part.cause, Cause::BuiltIn { .. }));
        let why = match (why_unavailable(&account.unavailable), limit) {
            (Some(why), _) => format!("it {why}"),
            (None, Some(limit)) if is_full && !is_banned => format!(
                "clone-max is {limit} ('pcs resource meta {clone} clone-max={}' allows one more)",
                limit + 1
            ),
            (None, _) => format!("it {}", against(worst(explanations, node).unwrap_or(account))),
        };
        lines.push(format!("  {node} has no instance: {why}"));
    }
    lines.extend(promotion(explanations));
    lines
}

/// Returns the lowest-scoring entry for `node` among all instances.
fn worst<'a>(explanations: &[&'a Explanation], node: &str) -> Option<&'a NodeScoreBreakdown> {
    let accounts =
        explanations.iter().flat_map(|one| &one.nodes).filter(|account| account.node == node);
    accounts.filter(|account| account.score.is_some()).min_by_key(|account| account.score)
}

/// Describes which instances are promoted, and their score margin over the runner-up.
fn promotion(explanations: &[&Explanation]) -> Option<String> {
    let mut ranked: Vec<(&str, &Promotion, bool)> = explanations
        .iter()
        .filter_map(|one| {
            Some((one.target.as_deref()?, one.promotion.as_ref()?, one.next_role == "Promoted"))
        })
        .collect();
    ranked.sort_by_key(|(_, promotion, is_promoted)| {
        (std::cmp::Reverse(*is_promoted), std::cmp::Reverse(promotion.score))
    });
    // All members of a cloned group share one promotion score.
    ranked.dedup_by_key(|(node, ..)| *node);
    let (promoted, others): (Vec<_>, Vec<_>) = ranked.into_iter().partition(|(.., is)| *is);
    let with_score = |(node, promotion, _): &(&str, &Promotion, bool)| {
        format!("{node} with {}", promotion.score)
    };
    let best = others.first();
    let Some(last) = promoted.last() else {
        let (node, promotion, _) = best?;
        let why = promotion.contributions.iter().min_by_key(|part| part.score);
        let why = why.map_or_else(String::new, |part| format!(" ({})", cause(&part.cause)));
        return Some(format!("  None is promoted: the best, {node}, has {}{why}", promotion.score));
    };
    let names: Vec<String> = promoted.iter().map(with_score).collect();
    let text = format!("  Promoted: {}", names.join(", "));
    let Some((node, promotion, _)) = best else { return Some(text) };
    let (won, lost) = (last.1.score, promotion.score);
    let is_finite = |score: Score| !score.is_infinite();
    Some(if is_finite(won) && is_finite(lost) {
        let margin = i64::from(won.value()) - i64::from(lost.value());
        format!("{text}, by {margin} over {node} with {lost}")
    } else {
        format!("{text}, against {node} with {lost}")
    })
}

#[cfg(test)]
mod tests {
    use model::WallTime;
    use pengine::explain::explain;

    /// Returns the summary for a clone on three nodes with the given meta attributes. The promotion
    /// scores are 10 on `n1`, 100 on `n2` and 5 on `n3`.
    fn summary(meta: &[(&str, &str)], constraints: &str) -> Vec<String> {
        let meta: String = meta
            .iter()
            .map(|(name, value)| {
                format!(r#"<nvpair id="m-{name}" name="{name}" value="{value}"/>"#)
            })
            .collect();
        let state = |number: u32| {
            let wish = [0, 10, 100, 5][number as usize];
            format!(
                r#"<node_state id="{number}" uname="n{number}" in_ccm="true" crmd="online" join="member" expected="member">
                <transient_attributes id="{number}"><instance_attributes id="s{number}">
                <nvpair id="w{number}" name="master-db" value="{wish}"/></instance_attributes></transient_attributes>
                <lrm id="{number}"><lrm_resources><lrm_resource id="db" class="ocf" provider="pacemaker" type="Stateful">
                <lrm_rsc_op id="db_last_0" operation="start" operation_key="db_start_0" call-id="4" rc-code="0"
                op-status="0" interval="0" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm>
                </node_state>"#
            )
        };
        let text = format!(
            r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
            <resources><clone id="db-clone"><meta_attributes id="m">{meta}</meta_attributes>
            <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources>
            <constraints>{constraints}</constraints></configuration><status>{}{}{}</status></cib>"#,
            state(1),
            state(2),
            state(3)
        );
        let document = cib::parse(&text).unwrap();
        let explained = explain(&document, WallTime(0), &pengine::Options::default());
        super::lines(&explained.of("db-clone"), &document)
    }

    #[test]
    fn the_option_that_keeps_instances_from_a_node_is_named() {
        assert_eq!(summary(&[], ""), ["db-clone is to run on n1, n2, n3"]);
        let lines = summary(&[("clone-max", "2")], "");
        assert_eq!(lines.len(), 2, "{lines:?}");
        assert!(lines[1].contains("has no instance: clone-max is 2"), "{lines:?}");
        assert!(lines[1].contains("pcs resource meta db-clone clone-max=3"), "{lines:?}");
        let ban = r#"<rsc_location id="no" rsc="db-clone" node="n1" score="-INFINITY"/>"#;
        let both = summary(&[("clone-max", "2")], ban);
        assert!(both[1].ends_with("(location constraint no)"), "{both:?}");
        let lines = summary(&[], ban);
        assert_eq!(lines[0], "db-clone is to run on n2, n3");
        assert!(
            lines[1].starts_with("  n1 has no instance: ") && lines[1].contains("no"),
            "{lines:?}"
        );
    }

    #[test]
    fn a_promotion_has_a_winner_and_a_margin() {
        let promotable = [("promotable", "true")];
        let last = summary(&promotable, "").pop().unwrap();
        assert_eq!(last, "  Promoted: n2 with 100, by 90 over n1 with 10");
        let rule = r##"<rsc_location id="l" rsc="db-clone"><rule id="r" score="200" role="Promoted">
            <expression id="e" attribute="#uname" operation="eq" value="n3"/></rule></rsc_location>"##;
        let last = summary(&promotable, rule).pop().unwrap();
        assert_eq!(last, "  Promoted: n3 with 205, by 105 over n2 with 100");
    }
}
