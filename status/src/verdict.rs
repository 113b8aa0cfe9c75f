//! Summarizes the root cause of a resource's state in one sentence, and suggests a command that
//! fixes it.

use std::collections::BTreeMap;

use cib::Element;
use model::Score;
use pengine::explain::{
    Cause, ExplainScope, Explained, Explanation, InactionReason, NodeScoreBreakdown, Unavailable,
};

use crate::explain_text;
use crate::history_text::has_failed;
use crate::last_operation::{describe_failures, describe_pending, join_names};
use crate::no_node::{is_excluded_by_failures, no_node, remedy_for, value};
use crate::order_cycle;

/// A one-sentence explanation of a resource's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub text: String,
    /// A command that fixes the problem, if there is one.
    pub remedy: Option<String>,
}

/// The kind of cluster state that a CIB describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateSource {
    /// The current state of the running cluster.
    Now,
    /// A past or simulated state, or one read from a file.
    Hypothetical,
}

/// Returns a verdict for each primitive or instance of a resource in the live cluster.
pub fn now(document: &Element, id: &str) -> Vec<Verdict> {
    let (now, options) = crate::clock::scheduler();
    let about = ExplainScope::ResourceAndStopped(id);
    let explained = pengine::explain::explain_into(document, now, &options, about, ());
    let verdict = |subject| of_plan(subject, &explained, document, StateSource::Now);
    explained.of(id).into_iter().map(verdict).collect()
}

/// Returns the verdict for a resource, based on a scheduler plan.
pub fn of_plan<Graph>(
    subject: &Explanation,
    explained: &Explained<Graph>,
    document: &Element,
    source: StateSource,
) -> Verdict {
    order_cycle::verdict(subject, &explained.plan.report.actions, document)
        .unwrap_or_else(|| of(subject, &explained.resources, document, source))
}

/// Returns the resources that are stopped because only absent nodes could run them or their
/// dependencies. The keys are the names of those nodes.
pub fn waiting_for_absent_nodes(document: &Element) -> BTreeMap<String, Vec<String>> {
    let (now, options) = crate::clock::scheduler();
    // The empty ID matches no resource, so only stopped resources are explained.
    let about = ExplainScope::ResourceAndStopped("");
    let all = pengine::explain::explain_into(document, now, &options, about, ()).resources;
    let mut found: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for subject in all.iter().filter(|one| one.target.is_none()) {
        let root = blocking_chain(subject, &all).last().copied().unwrap_or(subject);
        let is_away = |account: &&NodeScoreBreakdown| {
            let away = [Unavailable::Offline, Unavailable::Unclean];
            account.unavailable.iter().any(|why| away.contains(why))
        };
        let able =
            || root.nodes.iter().filter(|one| one.score.is_some_and(|score| score >= Score::ZERO));
        if root.still == Some(InactionReason::NoNode)
            && able().next().is_some()
            && able().all(|a| is_away(&a))
            && !root.nodes.iter().any(is_excluded_by_failures)
        {
            let nodes: Vec<&str> = able().map(|account| account.node.as_str()).collect();
            found.entry(nodes.join(" or ")).or_default().push(subject.resource.clone());
        }
    }
    found
}

/// The reason why a resource does not run, with a suggested command.
pub(crate) struct Reason {
    pub(crate) text: String,
    pub(crate) remedy: Option<String>,
}

/// Returns the verdict for a resource. `all` must include the explanations of all resources that
/// will not run, because they may be its dependencies.
fn of(
    subject: &Explanation,
    all: &[Explanation],
    document: &Element,
    source: StateSource,
) -> Verdict {
    let id = &subject.resource;
    if let Some(now) = describe_pending(document, id, &subject.active_on) {
        let why =
            subject.actions.first().and_then(|action| explain_text::action_reason(action, subject));
        let why = why.map_or_else(String::new, |why| format!(", because: {why}"));
        return Verdict { text: format!("{id} {now}{why}"), remedy: None };
    }
    if let Some(text) = without_quorum(subject, source) {
        return Verdict { text, remedy: None };
    }
    let way = blocking_chain(subject, all);
    let is_blocked = subject.actions.first().is_some_and(|action| action.blocked);
    let waits_for_another = is_blocked && !way.is_empty();
    if let (Some(action), false) =
        (subject.actions.first(), subject.target.is_none() || waits_for_another)
    {
        let why = explain_text::action_reason(action, subject);
        let why = why.map_or_else(String::new, |why| format!(", because: {why}"));
        let verb = action.verb.to_lowercase();
        let is_lost = |node: &&String| {
            let mut there = subject.nodes.iter().filter(|account| account.node == **node);
            there.any(|account| account.unavailable.contains(&Unavailable::Unclean))
        };
        let text = match subject.active_on.iter().find(is_lost) {
            Some(node) => format!(
                "{id} waits until {node} is fenced, since it may still run there; then it will {verb} ({})",
                action.details
            ),
            None if is_blocked => format!("{id} cannot {verb} now ({}){why}", action.details),
            None => format!("{id} will {verb} ({}){why}", action.details),
        };
        return Verdict { text, remedy: None };
    }
    if subject.target.is_some() && subject.still == Some(InactionReason::InPlace) {
        let mut text = format!("{id} runs on {}, where it should be", subject.active_on.join(", "));
        if has_failed(id, document) {
            let nodes = subject.nodes.iter().map(|account| account.node.as_str());
            let how = describe_failures(document, id, nodes);
            text.extend(how.map(|how| format!("; earlier {how}")));
        }
        return Verdict { text, remedy: None };
    }
    let state = state(subject);
    let root = way.last().copied().unwrap_or(subject);
    let Reason { text, remedy } = reason(root, document);
    let text = match way.as_slice() {
        [] => format!("{id} {state}: {text}"),
        [_] => format!("{id} {state} because {} does not run: {text}", root.resource),
        [between @ .., _] => {
            let between: Vec<&str> = between.iter().map(|one| one.resource.as_str()).collect();
            format!(
                "{id} {state} because {} does not run, on which it depends by way of {}: {text}",
                root.resource,
                between.join(" and ")
            )
        }
    };
    Verdict { text, remedy }
}

/// Describes whether and where a resource is active.
fn state(subject: &Explanation) -> String {
    match subject.active_on.as_slice() {
        [] => "is stopped".to_owned(),
        nodes if subject.target.is_none() && !subject.actions.is_empty() => {
            format!("is to be stopped on {}", nodes.join(", "))
        }
        nodes => format!("is active on {}", nodes.join(", ")),
    }
}

/// Returns an explanation if the resource is blocked by a lack of quorum.
fn without_quorum(subject: &Explanation, source: StateSource) -> Option<String> {
    let blocked = subject.actions.iter().find(|action| action.blocked);
    let is_why = blocked.is_some_and(|action| action.reason.as_deref() == Some("no quorum"));
    if !is_why && subject.still != Some(InactionReason::NoQuorum) {
        return None;
    }
    let is_away = |account: &&NodeScoreBreakdown| {
        let away = [Unavailable::Offline, Unavailable::Unclean];
        account.unavailable.iter().any(|why| away.contains(why))
    };
    let (away, here): (Vec<_>, Vec<_>) = subject.nodes.iter().partition(is_away);
    let names = |accounts: &[&NodeScoreBreakdown]| {
        let names: Vec<&str> = accounts.iter().map(|account| account.node.as_str()).collect();
        join_names(&names)
    };
    let has = if here.len() == 1 { "has" } else { "have" };
    let (id, here, away) = (&subject.resource, names(&here), names(&away));
    (!here.is_empty() && !away.is_empty()).then(|| match source {
        StateSource::Hypothetical => {
            format!("{id} {}: {here} {has} no quorum without {away}", state(subject))
        }
        StateSource::Now => format!(
            "{id} does not run on {here} without a quorum; it may run on {away}: ask there, and if no other node \
             answers, start them or mend the network"
        ),
    })
}

/// Returns the chain of resources that block this one. The last element is the root cause.
fn blocking_chain<'a>(subject: &'a Explanation, all: &'a [Explanation]) -> Vec<&'a Explanation> {
    let mut way: Vec<&Explanation> = Vec::new();
    let mut last = subject;
    while let Some(next) = depends_on(last).and_then(|id| {
        let predicate = |one: &&Explanation| {
            one.resource == id
                || one.inside.contains(&id)
                || one.resource.starts_with(&format!("{id}:"))
        };
        all.iter().filter(predicate).find(|one| one.target.is_none())
    }) {
        let is_known = |one: &&Explanation| one.resource == next.resource;
        if subject.resource == next.resource || way.iter().any(is_known) {
            break;
        }
        way.push(next);
        last = next;
    }
    way
}

/// Returns the dependency that prevents this resource from running, if any.
fn depends_on(explanation: &Explanation) -> Option<String> {
    let reason = match &explanation.still {
        Some(InactionReason::Waiting { reason }) => Some(reason),
        Some(_) => None,
        None => {
            let blocked = explanation.actions.iter().find(|action| action.blocked);
            Some(blocked?.reason.as_ref()?)
        }
    };
    if let Some(reason) = reason {
        let (resource, _) = reason.strip_prefix("unrunnable ")?.rsplit_once(' ')?;
        return Some(resource.to_owned());
    }
    if !matches!(explanation.still, Some(InactionReason::NoNode | InactionReason::InPlace)) {
        return None;
    }
    let needs = |account: &NodeScoreBreakdown| {
        account.contributions.iter().find_map(|part| match &part.cause {
            Cause::Colocation { with, .. } | Cause::Group { with } | Cause::Container { with }
                if part.score == Score::MINUS_INFINITY =>
            {
                Some(with.clone())
            }
            _ => None,
        })
    };
    let candidates = explanation.nodes.iter().filter(|account| account.score.is_some());
    let mut needed = candidates.map(needs);
    let first = needed.next()??;
    needed.all(|other| other.as_ref() == Some(&first)).then_some(first)
}

fn reason(explanation: &Explanation, document: &Element) -> Reason {
    let id = explanation.resource.split(':').next().unwrap_or_default();
    let with = |text: &str, remedy: String| Reason { text: text.to_owned(), remedy: Some(remedy) };
    let Some(still) = &explanation.still else {
        return Reason { text: "it is about to change".to_owned(), remedy: None };
    };
    match still {
        InactionReason::Disabled => {
            let disabled = disabled(document, id);
            let text = if disabled == id { "it is disabled" } else { "what it is in is disabled" };
            with(text, format!("pcs resource enable {disabled}"))
        }
        InactionReason::StopAll => with(
            "the property stop-all-resources is true",
            "pcs property set stop-all-resources=false".to_owned(),
        ),
        InactionReason::NoFenceDevice => with(
            "fencing is on (stonith-enabled), and there is no fence device",
            "pcs stonith create".to_owned(),
        ),
        InactionReason::LeftRunning { node } => Reason {
            text: explain_text::inaction_reason(still, explanation),
            remedy: Some(format!("pcs cluster start {node}")),
        },
        InactionReason::Unmanaged => with("it is not managed", format!("pcs resource manage {id}")),
        InactionReason::Blocked => {
            let nodes = explanation.active_on.iter().map(String::as_str);
            let text = match describe_failures(document, id, nodes) {
                Some(how) => format!("{how}; mend that by hand first"),
                None => "a failure blocks it".to_owned(),
            };
            with(&text, format!("pcs resource cleanup {id}"))
        }
        InactionReason::NoNode => no_node(explanation, id, document),
        InactionReason::Maintenance => Reason {
            text: explain_text::inaction_reason(still, explanation),
            remedy: end_of_maintenance(explanation, id, document),
        },
        InactionReason::InPlace
        | InactionReason::Removed
        | InactionReason::Surplus
        | InactionReason::NoQuorum
        | InactionReason::Waiting { .. } => {
            Reason { text: explain_text::inaction_reason(still, explanation), remedy: None }
        }
    }
}

/// Returns the ID of the resource or ancestor whose `target-role` disables the resource.
fn disabled(document: &Element, id: &str) -> String {
    let is_stopped = |role: &str| role.eq_ignore_ascii_case("stopped");
    meta_attribute_owner(document, id, "target-role", &is_stopped).unwrap_or_else(|| id.to_owned())
}

/// Returns the ID of the resource, or of its nearest ancestor, that sets the meta attribute `name`
/// to a matching value.
fn meta_attribute_owner(
    document: &Element,
    id: &str,
    name: &str,
    predicate: &dyn Fn(&str) -> bool,
) -> Option<String> {
    let has = |element: &Element| {
        let pairs = element.children_named("meta_attributes").flat_map(Element::children);
        let mut own = pairs.filter(|pair| pair.get("name") == Some(name));
        own.any(|pair| pair.get("value").is_some_and(predicate))
    };
    let mut at = Some(id.to_owned());
    while let Some(one) = at {
        if document.find_id(&one).is_some_and(has) {
            return Some(one);
        }
        let parent = cib::resources::parent(document, &one);
        at = parent
            .filter(|p| cib::resources::is_resource(p))
            .and_then(|p| p.id())
            .map(str::to_owned);
    }
    None
}

/// Returns the command that takes a resource out of maintenance, whether that is set on the
/// cluster, the resource or its node.
fn end_of_maintenance(explanation: &Explanation, id: &str, document: &Element) -> Option<String> {
    let options = document.at(&["configuration", "crm_config"]);
    if options.and_then(|options| value(options, "maintenance-mode")).is_some_and(model::is_true) {
        return Some("pcs property set maintenance-mode=false".to_owned());
    }
    if let Some(holder) = meta_attribute_owner(document, id, "maintenance", &model::is_true) {
        return Some(format!("pcs resource meta {holder} maintenance=false"));
    }
    let is_maintained = |account: &&NodeScoreBreakdown| {
        explanation.active_on.contains(&account.node)
            && account.unavailable.contains(&Unavailable::Maintenance)
    };
    let node = &explanation.nodes.iter().find(is_maintained)?.node;
    remedy_for(Unavailable::Maintenance, node, document)
}

#[cfg(test)]
mod tests {
    use model::WallTime;
    use pengine::explain::explain;

    /// Returns a CIB with three nodes. A group `g` of `a`, `b` and `c` is colocated with `partner`,
    /// which may only run on `n3`.
    fn document(changes: &[(&str, &str)]) -> cib::Element {
        let mut text = String::from(
            r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
            <nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3">
            <instance_attributes id="i"><nvpair id="i1" name="standby" value="on"/></instance_attributes></node></nodes>
            <resources><primitive id="partner" class="ocf" provider="heartbeat" type="Dummy"/>
            <group id="g"><meta_attributes id="gm"/><primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
            <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
            <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></group></resources>
            <constraints><rsc_colocation id="col" rsc="g" with-rsc="partner" score="INFINITY"/>
            <rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>
            <rsc_location id="l2" rsc="partner" node="n2" score="-INFINITY"/></constraints></configuration><status>"#,
        );
        for (number, name) in [(1, "n1"), (2, "n2"), (3, "n3")] {
            text.push_str(&format!(
                r#"<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member" expected="member"/>"#
            ));
        }
        text.push_str("</status></cib>");
        for (old, new) in changes {
            assert!(text.contains(old), "{old}");
            text = text.replace(old, new);
        }
        cib::parse(&text).unwrap()
    }

    fn judged(id: &str, changes: &[(&str, &str)]) -> String {
        let document = document(changes);
        let all = explain(&document, WallTime(0), &pengine::Options::default()).resources;
        let subject = all.iter().find(|one| one.resource == id).unwrap();
        let verdict = super::of(subject, &all, &document, super::StateSource::Hypothetical);
        match verdict.remedy {
            Some(remedy) => format!("{}: {remedy}", verdict.text),
            None => verdict.text,
        }
    }

    #[test]
    fn the_root_is_named_with_the_command_that_helps() {
        let node = "it may only run on n3, and n3 is in standby: pcs node unstandby n3";
        assert_eq!(judged("partner", &[]), format!("partner is stopped: {node}"));
        let told = judged("c", &[]);
        assert!(told.starts_with("c is stopped because partner does not run"), "{told}");
        assert!(told.ends_with(node), "{told}");
    }

    #[test]
    fn a_rule_that_keeps_a_resource_where_it_works_is_not_to_be_deleted() {
        let ban = |number: u8| {
            format!(
                r#"<rsc_location id="l{number}" rsc="partner" node="n{number}" score="-INFINITY"/>"#
            )
        };
        let everywhere = r#"<rsc_location id="link" rsc="partner"><rule id="r" score="-INFINITY">
            <expression id="e" attribute="check-link" operation="not_defined"/></rule></rsc_location>"#;
        let off = "partner is stopped: location constraints keep it off every node: ";
        assert_eq!(
            judged("partner", &[(&ban(1), ""), (&ban(2), everywhere)]),
            format!("{off}link (not_defined check-link)")
        );
        let third = format!("{}{}", ban(2), ban(3));
        assert_eq!(
            judged("partner", &[(&ban(2), &third)]),
            format!("{off}l1, l2, l3: pcs constraint delete l1")
        );
    }

    #[test]
    fn too_few_nodes_are_told_as_they_are_or_would_be() {
        let away = |number: u8| {
            let state =
                |rest: &str| format!(r#"<node_state id="{number}" uname="n{number}" {rest}/>"#);
            let here = state(r#"in_ccm="true" crmd="online" join="member" expected="member""#);
            (here, state(r#"in_ccm="false" crmd="offline" join="down" expected="down""#))
        };
        let (second, third) = (away(2), away(3));
        let ban = r#"<rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>"#;
        let changes = [
            (r#"have-quorum="1""#, r#"have-quorum="0""#),
            (&*second.0, &*second.1),
            (&*third.0, &*third.1),
            (ban, ""),
        ];
        let supposed = "partner is stopped: n1 has no quorum without n2 and n3";
        assert_eq!(judged("partner", &changes), supposed);
        let now = super::now(&document(&changes), "partner").remove(0).text;
        assert!(now.starts_with("partner does not run on n1 without a quorum"), "{now}");
        assert!(now.contains("ask there"), "{now}");
    }

    #[test]
    fn who_is_disabled_is_named_also_when_it_is_the_group() {
        let meta = r#"<meta_attributes id="gm"><nvpair id="t" name="target-role" value="Stopped"/></meta_attributes>"#;
        assert_eq!(
            judged("b", &[(r#"<meta_attributes id="gm"/>"#, meta)]),
            "b is stopped: what it is in is disabled: pcs resource enable g"
        );
    }

    #[test]
    fn what_only_a_node_that_is_away_could_run_waits_for_it() {
        let here = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
        let away = r#"<node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="down"/>"#;
        let waiting =
            |changes: &[(&str, &str)]| super::waiting_for_absent_nodes(&document(changes));
        assert!(waiting(&[]).is_empty(), "it is in standby, and here");
        let waiting = waiting(&[(here, away)]);
        assert_eq!(waiting["n3"], ["partner", "a", "b", "c"]);
    }

    #[test]
    fn a_failure_where_it_could_run_outweighs_a_node_that_is_away() {
        let here = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
        let failed = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f" name="fail-count-partner#start_0" value="INFINITY"/>
            </instance_attributes></transient_attributes></node_state>"#;
        let third = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
        let away = r#"<node_state id="3" uname="n3" in_ccm="false" crmd="offline" join="down" expected="down"/>"#;
        let ban = r#"<rsc_location id="l1" rsc="partner" node="n1" score="-INFINITY"/>"#;
        let changes = [(here, failed), (third, away), (ban, "")];
        assert!(super::waiting_for_absent_nodes(&document(&changes)).is_empty());
        assert_eq!(
            judged("partner", &changes),
            "partner is stopped: it may only run on n1 and n3, and it failed on n1, and n3 is offline and is in \
             standby: pcs resource cleanup partner"
        );
    }

    #[test]
    fn who_must_start_first_and_does_not_is_named() {
        let colocation =
            r#"<rsc_colocation id="col" rsc="g" with-rsc="partner" score="INFINITY"/>"#;
        let order = r#"<rsc_order id="o" first="partner" then="a"/>"#;
        assert_eq!(
            judged("a", &[(colocation, order)]),
            "a is stopped because partner does not run: it may only run on n3, and n3 is in standby: \
             pcs node unstandby n3"
        );
    }

    #[test]
    fn a_standby_until_the_next_boot_ends_otherwise_than_one_for_ever() {
        let here = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
        let standby = r#"<node_state id="3" uname="n3" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="3"><instance_attributes id="s3"><nvpair id="sb" name="standby" value="on"/>
            </instance_attributes></transient_attributes></node_state>"#;
        let forever =
            (r#"name="standby" value="on"/></instance"#, r#"name="x" value="on"/></instance"#);
        let told = judged("partner", &[forever, (here, standby)]);
        assert!(told.ends_with(": crm_standby --node=n3 --lifetime=reboot --delete"), "{told}");
    }

    #[test]
    fn who_must_be_allowed_to_run_says_so() {
        let option = r#"<nvpair id="s" name="stonith-enabled" value="false"/>"#;
        let closed = format!(r#"{option}<nvpair id="sc" name="symmetric-cluster" value="false"/>"#);
        assert_eq!(
            judged("partner", &[(option, &closed)]),
            "partner is stopped: symmetric-cluster is false, and no location constraint lets it run anywhere: \
             pcs constraint location partner prefers NODE"
        );
    }

    #[test]
    fn maintenance_is_ended_where_it_was_begun() {
        let option = r#"<nvpair id="s" name="stonith-enabled" value="false"/>"#;
        let whole = format!(r#"{option}<nvpair id="mm" name="maintenance-mode" value="true"/>"#);
        let told = judged("a", &[(option, &whole)]);
        assert!(told.ends_with(": pcs property set maintenance-mode=false"), "{told}");
        let meta = r#"<meta_attributes id="gm"><nvpair id="t" name="maintenance" value="true"/></meta_attributes>"#;
        let told = judged("a", &[(r#"<meta_attributes id="gm"/>"#, meta)]);
        assert!(told.ends_with(": pcs resource meta g maintenance=false"), "{told}");
    }

    #[test]
    fn nothing_is_promised_before_a_fencing() {
        let started = r#"<node_state id="1" uname="n1" in_ccm="false" crmd="offline" join="down" expected="member">
            <lrm id="1"><lrm_resources><lrm_resource id="partner" class="ocf" provider="heartbeat" type="Dummy">
            <lrm_rsc_op id="x" operation="start" operation_key="partner_start_0" call-id="4" rc-code="0" op-status="0"
            interval="0" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>"#;
        let here = r#"<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>"#;
        let device = r#"<primitive id="f" class="stonith" type="fence_x"/><primitive id="partner""#;
        let told = judged(
            "partner",
            &[
                (here, started),
                (
                    r#"name="stonith-enabled" value="false""#,
                    r#"name="stonith-enabled" value="true""#,
                ),
                (r#"name="standby" value="on""#, r#"name="standby" value="off""#),
                (r#"<primitive id="partner""#, device),
            ],
        );
        assert!(told.starts_with("partner waits until n1 is fenced"), "{told}");
    }

    #[test]
    fn what_is_to_be_done_is_said_first() {
        let told =
            judged("partner", &[(r#"name="standby" value="on""#, r#"name="standby" value="off""#)]);
        assert!(told.starts_with("partner will start (n3)"), "{told}");
    }
}
