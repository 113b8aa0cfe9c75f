//! Summarizes the placement of a clone: where it runs, why other nodes have no instance, and which
//! instances are promoted.

use std::collections::{BTreeMap, BTreeSet};

use model::{Score, base_id};
use pengine::explain::{
    BuiltIn, Cause, Explanation, InactionReason, NodeScoreBreakdown, Promotion, Unavailable,
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::effective::effective;
use crate::explain_text::{action_reason, against, cause, inaction_reason, why_unavailable};
use crate::indexed_cib::IndexedCib;
use crate::last_operation::describe_failures;
use crate::problem::Remedy;
use crate::promotion::MissingPromotion;
use crate::remedies::{self, is_failure};
use crate::root_cause::remedy_lines;

/// The placement of the instances of an anonymous clone, or of the resource in a bundle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CloneSummary {
    pub id: String,
    /// The nodes on which the scheduler has placed an instance.
    pub nodes: Vec<String>,
    /// The nodes that have no instance.
    pub without_instance: Vec<MissingInstance>,
    /// The choice of the promoted instances, or `None` if the clone is not promotable.
    pub promotion: Option<PromotionSummary>,
    /// The hosts of those `nodes` that are replicas of a bundle.
    #[serde(skip)]
    hosts: BTreeMap<String, String>,
}

/// A node that has no instance of a clone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MissingInstance {
    pub node: String,
    pub reason: String,
    /// Suggested commands or steps that would give the node an instance.
    pub remedies: Vec<Remedy>,
}

/// A summary of which instances of a clone the scheduler chose to promote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PromotionSummary {
    /// The nodes whose instances the scheduler has chosen for the promoted role.
    pub promoted: Vec<String>,
    /// The node with the highest promotion score among those whose instance is not to be promoted.
    pub runner_up: Option<String>,
    /// The summary for people.
    pub text: String,
    /// Suggested commands or steps that would promote the instance on `runner_up`.
    pub remedies: Vec<Remedy>,
}

impl CloneSummary {
    /// Summarizes the clone whose instances the explanations describe. Returns `None` if the
    /// resource is not in a clone or the clone is globally unique.
    pub fn of(explanations: &[&Explanation], cib: &IndexedCib<'_>) -> Option<Self> {
        let first = explanations.first()?;
        if let Some(bundle) = cib.bundle_of(first) {
            return Self::of_bundle(bundle, explanations, cib);
        }
        let mut ancestors = first.inside.iter().filter_map(|id| cib.element(id));
        let element = ancestors.find(|found| matches!(found.name(), "clone" | "master"))?;
        let clone = element.id()?;
        let option = |name: &str| effective(cib.document, element, "meta_attributes", name);
        if option("globally-unique").is_some_and(|text| model::is_true(&text)) {
            return None;
        }
        let running = explanations.iter().filter(|one| one.will_run());
        let homes: BTreeSet<&str> = running.filter_map(|one| one.target.as_deref()).collect();
        let limit = option("clone-max").and_then(|text| text.parse::<usize>().ok());
        let reached = limit.filter(|limit| homes.len() >= *limit);
        let idle = first.nodes.iter().filter(|account| !homes.contains(account.node.as_str()));
        let missing = |account| MissingInstance::of(account, clone, reached, explanations, cib);
        Some(Self {
            id: clone.to_owned(),
            without_instance: idle.map(missing).collect(),
            nodes: homes.iter().map(|node| (*node).to_owned()).collect(),
            promotion: promotion(clone, explanations, cib),
            hosts: BTreeMap::new(),
        })
    }

    /// Summarizes the resource inside a bundle. Returns `None` if it runs in no replica.
    fn of_bundle(id: &str, explanations: &[&Explanation], cib: &IndexedCib<'_>) -> Option<Self> {
        let inner = cib.element(id)?.child("primitive")?.id()?;
        let mut instances = explanations.to_vec();
        instances.retain(|one| base_id(&one.resource) == inner);
        let running = instances.iter().filter(|one| one.will_run());
        let nodes: BTreeSet<String> = running.filter_map(|one| one.target.clone()).collect();
        let with_host = |node: &String| {
            let container = cib.remote_node(node)?.as_ref()?;
            let container = explanations.iter().find(|one| one.resource == container.as_str())?;
            Some((node.clone(), container.target.clone()?))
        };
        (!nodes.is_empty()).then(|| Self {
            id: id.to_owned(),
            hosts: nodes.iter().filter_map(with_host).collect(),
            nodes: nodes.iter().cloned().collect(),
            without_instance: Vec::new(),
            promotion: promotion(id, &instances, cib),
        })
    }

    /// Names the nodes of the instances.
    pub fn headline(&self) -> String {
        let with_host = |node: &String| match self.hosts.get(node) {
            Some(host) => format!("{node} (on {host})"),
            None => node.clone(),
        };
        let nodes: Vec<String> = self.nodes.iter().map(with_host).collect();
        match nodes.as_slice() {
            [] => format!("{} will not run on any node", self.id),
            nodes => format!("{} is to run on {}", self.id, nodes.join(", ")),
        }
    }

    pub fn lines(&self) -> Vec<String> {
        let mut lines = vec![self.headline()];
        let mut add = |text: &str, remedies: &[Remedy]| {
            lines.push(format!("  {text}"));
            lines.extend(remedy_lines(remedies).into_iter().map(|line| format!("  {line}")));
        };
        for missing in &self.without_instance {
            add(&missing.to_string(), &missing.remedies);
        }
        self.promotion.iter().for_each(|promotion| add(&promotion.text, &promotion.remedies));
        lines
    }
}

impl std::fmt::Display for MissingInstance {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} has no instance: {}", self.node, self.reason)
    }
}

impl MissingInstance {
    /// Explains why the node in `account` has no instance of `clone`. `reached` is the value of
    /// `clone-max`, if the clone already has that many instances.
    fn of(
        account: &NodeScoreBreakdown,
        clone: &str,
        reached: Option<usize>,
        explanations: &[&Explanation],
        cib: &IndexedCib<'_>,
    ) -> Self {
        let node = account.node.clone();
        if let Some(why) = why_unavailable(&account.unavailable) {
            let remedy =
                account.unavailable.first().and_then(|why| remedies::for_node(*why, &node, cib));
            let is_unclean = account.unavailable.contains(&Unavailable::Unclean);
            let hold = cib.hold.as_ref().filter(|_| is_unclean);
            let reason = hold.map_or_else(|| format!("it {why}"), |hold| hold.reason.clone());
            return Self { node, reason, remedies: Vec::from_iter(remedy) };
        }
        if let Some(held) = explanations.iter().find(|one| one.target.as_ref() == Some(&node)) {
            let why = held.actions.first().and_then(|action| action_reason(action, held));
            let why = why.or_else(|| Some(inaction_reason(held.still.as_ref()?, held)));
            let state = if held.active_on.is_empty() { "cannot start" } else { "is to be stopped" };
            let why = why.map(|why| format!(", because: {why}")).unwrap_or_default();
            return Self {
                node,
                reason: format!("{} {state}{why}", held.resource),
                remedies: Vec::new(),
            };
        }
        // Look for a ban by a constraint, a failure or node health first, because raising
        // `clone-max` would not help then.
        let is_ban = |cause: &Cause| is_failure(cause) || !matches!(cause, Cause::BuiltIn { .. });
        let ban = explanations.iter().find_map(|one| {
            let there = one.nodes.iter().find(|there| there.node == node)?;
            let ban = there
                .contributions
                .iter()
                .find(|part| part.score.forbids() && is_ban(&part.cause))?;
            Some((&one.resource, ban))
        });
        let is_disabled = |one: &&Explanation| one.still == Some(InactionReason::Disabled);
        let (reason, remedies) = match (ban, reached) {
            (Some((id, ban)), _) => {
                let failure = is_failure(&ban.cause).then(|| describe_failures(cib, id, [&*node]));
                let reason = format!("it has {} ({})", ban.score, cause(&ban.cause));
                (
                    failure.flatten().unwrap_or(reason),
                    remedies::for_cause(&ban.cause, id, &node, cib),
                )
            }
            (None, Some(limit)) => {
                let more = format!("clone-max={}", limit + 1);
                let remedy =
                    Remedy::run("Allow one more", ["pcs", "resource", "meta", clone, &more]);
                (format!("clone-max is {limit}"), vec![remedy])
            }
            (None, None) if explanations.iter().all(is_disabled) => {
                ("the clone is disabled".to_owned(), Vec::new())
            }
            (None, None) => (
                format!("it {}", against(worst(explanations, &node).unwrap_or(account))),
                Vec::new(),
            ),
        };
        Self { node, reason, remedies }
    }
}

/// Returns the lowest-scoring entry for `node` among all instances.
fn worst<'a>(explanations: &[&'a Explanation], node: &str) -> Option<&'a NodeScoreBreakdown> {
    let accounts =
        explanations.iter().flat_map(|one| &one.nodes).filter(|account| account.node == node);
    accounts.filter(|account| account.score.is_some()).min_by_key(|account| account.score)
}

/// A clone instance that is assigned to a node, and so is a candidate for promotion.
struct Candidate<'a> {
    node: &'a str,
    promotion: &'a Promotion,
    is_chosen: bool,
    was_promoted: bool,
}

/// Describes which instances are promoted, and their score margin over the runner-up.
fn promotion(
    clone: &str,
    explanations: &[&Explanation],
    cib: &IndexedCib<'_>,
) -> Option<PromotionSummary> {
    let mut ranked: Vec<Candidate<'_>> = explanations
        .iter()
        .filter(|one| one.will_run())
        .filter_map(|one| {
            Some(Candidate {
                node: one.target.as_deref()?,
                promotion: one.promotion.as_ref()?,
                is_chosen: one.will_be_promoted(),
                was_promoted: one.role == "Promoted",
            })
        })
        .collect();
    ranked.sort_by_key(|one| (!one.is_chosen, std::cmp::Reverse(one.promotion.score)));
    // Keep one candidate per node, because all members of a cloned group share one promotion score.
    ranked.dedup_by_key(|one| one.node);
    let (chosen, others): (Vec<_>, Vec<_>) = ranked.into_iter().partition(|one| one.is_chosen);
    let (last, best) = (chosen.last(), others.first());
    let with_score = |one: &Candidate<'_>| format!("{} with {}", one.node, one.promotion.score);
    let names = chosen.iter().map(with_score).collect::<Vec<_>>().join(", ");
    let (text, remedies) = match (last, best) {
        (None, _) => {
            let MissingPromotion { reason, remedies, .. } =
                MissingPromotion::of(explanations, cib)?;
            (format!("None is promoted: {reason}"), remedies)
        }
        (Some(_), None) => (format!("Promoted: {names}"), Vec::new()),
        (Some(last), Some(best)) => {
            (format!("Promoted: {names}{}", margin(last, best)), to_promote(clone, best, last, cib))
        }
    };
    Some(PromotionSummary {
        promoted: chosen.iter().map(|one| one.node.to_owned()).collect(),
        runner_up: best.map(|one| one.node.to_owned()),
        text,
        remedies,
    })
}

fn margin(winner: &Candidate<'_>, loser: &Candidate<'_>) -> String {
    let (won, lost, other) = (winner.promotion.score, loser.promotion.score, loser.node);
    if won == lost {
        let why = if winner.was_promoted {
            "stays promoted because a tie does not change the role"
        } else {
            "is chosen because its instance comes first"
        };
        format!(". {other} also has {lost}; {} {why}", winner.node)
    } else if won.is_infinite() || lost.is_infinite() {
        format!(", against {other} with {lost}")
    } else {
        format!(
            ", by {} over {other} with {lost}",
            i64::from(won.value()) - i64::from(lost.value())
        )
    }
}

/// Returns suggested commands or steps that would promote `best` in place of `winner`.
fn to_promote(
    clone: &str,
    best: &Candidate<'_>,
    winner: &Candidate<'_>,
    cib: &IndexedCib<'_>,
) -> Vec<Remedy> {
    let node = best.node;
    let against = best.promotion.contributions.iter().min_by_key(|part| part.score);
    if let Some(part) = against.filter(|_| best.promotion.score < Score::ZERO) {
        return match part.cause {
            Cause::BuiltIn { name: BuiltIn::MustNotPromote } => {
                vec![Remedy::run("Allow a promotion", ["pcs", "resource", "enable", clone])]
            }
            Cause::BuiltIn { name: BuiltIn::NoPromotionScore | BuiltIn::PromotionScore } => {
                vec![Remedy::manual(format!(
                    "Check the service and its replication on {node}; the agent sets a promotion score when the instance is ready"
                ))]
            }
            _ => remedies::for_cause(&part.cause, clone, node, cib),
        };
    }
    match winner.promotion.contributions.iter().find(|part| part.score == Score::INFINITY) {
        Some(part) => remedies::for_cause(&part.cause, clone, winner.node, cib),
        None => vec![Remedy::run(
            format!("Promote {node} instead"),
            ["pcs", "resource", "move-with-constraint", clone, node, "--promoted"],
        )],
    }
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
            let score = [0, 10, 100, 5][number as usize];
            format!(
                r#"<node_state id="{number}" uname="n{number}" in_ccm="true" crmd="online" join="member" expected="member">
                <transient_attributes id="{number}"><instance_attributes id="s{number}">
                <nvpair id="w{number}" name="master-db" value="{score}"/></instance_attributes></transient_attributes>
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
        super::CloneSummary::of(&explained.of("db-clone"), &super::IndexedCib::new(&document))
            .unwrap()
            .lines()
    }

    #[test]
    fn the_option_that_keeps_instances_from_a_node_is_named() {
        assert_eq!(summary(&[], ""), ["db-clone is to run on n1, n2, n3"]);
        let lines = summary(&[("clone-max", "2")], "");
        assert_eq!(lines.len(), 3, "{lines:?}");
        assert!(lines[1].contains("has no instance: clone-max is 2"), "{lines:?}");
        assert!(lines[2].contains("pcs resource meta db-clone clone-max=3"), "{lines:?}");
        let ban = r#"<rsc_location id="no" rsc="db-clone" node="n1" score="-INFINITY"/>"#;
        let both = summary(&[("clone-max", "2")], ban);
        assert!(both[1].ends_with("(location constraint no)"), "{both:?}");
        let disabled = summary(&[("target-role", "Stopped")], "");
        assert!(disabled[1].ends_with("no instance: the clone is disabled"), "{disabled:?}");
        let lines = summary(&[], ban);
        assert_eq!(lines[0], "db-clone is to run on n2, n3");
        assert!(
            lines[1].starts_with("  n1 has no instance: ") && lines[1].contains("no"),
            "{lines:?}"
        );
    }

    #[test]
    fn a_bundle_has_its_replicas_with_their_hosts() {
        let document = cib::parse(
            "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='s' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='n1'/></nodes><resources><bundle id='db'>\
             <podman image='i' promoted-max='1'/><network control-port='3124'/>\
             <primitive id='redis' class='ocf' provider='pacemaker' type='Stateful'/></bundle>\
             </resources></configuration><status><node_state id='1' uname='n1' in_ccm='true' \
             crmd='online' join='member' expected='member'/></status></cib>",
        )
        .unwrap();
        let explained = explain(&document, WallTime(0), &pengine::Options::default());
        let cib = super::IndexedCib::new(&document);
        let lines = super::CloneSummary::of(&explained.of("db"), &cib).unwrap().lines();
        assert_eq!(lines[0], "db is to run on db-0 (on n1)");
        assert!(lines[1].starts_with("  None is promoted: "), "{lines:?}");
    }

    #[test]
    fn a_promotion_has_a_winner_and_a_margin() {
        let promotable = [("promotable", "true")];
        let last = summary(&promotable, "").remove(1);
        assert_eq!(last, "  Promoted: n2 with 100, by 90 over n1 with 10");
        let rule = r##"<rsc_location id="l" rsc="db-clone"><rule id="r" score="200" role="Promoted">
            <expression id="e" attribute="#uname" operation="eq" value="n3"/></rule></rsc_location>"##;
        let last = summary(&promotable, rule).remove(1);
        assert_eq!(last, "  Promoted: n3 with 205, by 105 over n2 with 100");
    }
}
