//! Summarizes the root cause of a resource's state in one sentence, and suggests a command that
//! fixes it.

use std::collections::BTreeMap;

use cib::Element;
use model::Score;
use pengine::explain::{
    Cause, ExplainScope, Explained, Explanation, InactionReason, NodeScoreBreakdown, Prerequisite,
    Unavailable,
};
use pengine::{ActionCause, PlannedAction};

use crate::explain_text;
use crate::history_text::{failure_nodes, has_failed};
use crate::last_operation::{PendingOperation, describe_failures, join_names};
use crate::no_node::{is_displaced_by_failure, is_excluded_by_failures, no_node};
use crate::order_cycle;
use crate::problem::Remedy;
use crate::remedies::{self, base_id, value};
use crate::root_cause::{RootCause, Verdict};

/// The kind of cluster state that a CIB describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateSource {
    /// The current state of the running cluster.
    Now,
    /// A past or simulated state, or one read from a file.
    Hypothetical,
}

/// Returns the verdict for a resource, based on a scheduler plan.
pub fn of_plan<Graph>(
    subject: &Explanation,
    explained: &Explained<Graph>,
    document: &Element,
    source: StateSource,
) -> Verdict {
    let verdict = order_cycle::verdict(subject, &explained.plan.report.actions, document)
        .unwrap_or_else(|| of(subject, &explained.resources, document, source));
    remedies::adapt_to_devices(verdict, document)
}

/// Returns the verdict for a resource that has failed `count` times on `node` and is restarted there
/// each time. `state` is its verdict without that knowledge.
pub fn restart_loop(id: &str, node: &str, count: i64, state: &str, document: &Element) -> Verdict {
    let text = format!("{id} is in a restart loop: it has failed {count} times on {node}. {state}");
    let meta = ["pcs", "resource", "meta", base_id(id), "migration-threshold=3"];
    let verdict = Verdict::new(RootCause::RestartLoop { node: node.to_owned(), count }, text)
        .with_remedies([
            Remedy::run("Take it off a node after three failures", meta),
            Remedy::run(
                "Stop it until it is repaired",
                ["pcs", "resource", "disable", base_id(id)],
            ),
        ]);
    remedies::adapt_to_devices(verdict, document)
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
        let able =
            || root.nodes.iter().filter(|one| one.score.is_some_and(|score| score >= Score::ZERO));
        if root.still == Some(InactionReason::NoNode)
            && able().next().is_some()
            && able().all(is_away)
            && !root.nodes.iter().any(is_excluded_by_failures)
        {
            let nodes: Vec<&str> = able().map(|account| account.node.as_str()).collect();
            found.entry(nodes.join(" or ")).or_default().push(subject.resource.clone());
        }
    }
    found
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
    if let Some(pending) = PendingOperation::of(document, id, &subject.active_on, None) {
        let why = subject.actions.first().map(|action| because(action, subject, document));
        let text = format!("{id} {}{}", pending.predicate(), why.unwrap_or_default());
        return Verdict::new(RootCause::OperationRunning, text);
    }
    if let Some(verdict) = without_quorum(subject, document, source) {
        return verdict;
    }
    let chain = blocking_chain(subject, all);
    if let Some(action) = subject.actions.first()
        && subject.target.is_some()
        && (!action.blocked || chain.is_empty())
    {
        return planned(subject, action, document);
    }
    if subject.target.is_some() && subject.still == Some(InactionReason::InPlace) {
        return in_place(subject, document);
    }
    let verdict = reason(chain.last().copied().unwrap_or(subject), document);
    let names: Vec<&str> = chain.iter().map(|one| one.resource.as_str()).collect();
    let dependency = match (chain.last(), names.as_slice()) {
        (Some(root), [between @ .., name]) => {
            let through = match between {
                [] => String::new(),
                between => format!(" (through {})", join_names(between)),
            };
            format!(" because it needs {name}{through}. {name} {}", state(root))
        }
        _ => String::new(),
    };
    Verdict {
        text: format!("{id} {}{dependency}: {}", state(subject), verdict.text),
        depends_on: names.into_iter().map(str::to_owned).collect(),
        ..verdict
    }
}

/// Returns the clause that gives the reason for an action, or an empty string.
fn because(action: &PlannedAction, subject: &Explanation, document: &Element) -> String {
    let why = action_reason(action, subject, document);
    why.map_or_else(String::new, |why| format!(", because: {why}"))
}

/// Returns the reason for a planned action, including the failure that a recovery repairs.
pub fn action_reason(
    action: &PlannedAction,
    subject: &Explanation,
    document: &Element,
) -> Option<String> {
    let failure = is_recovery(action)
        .then(|| describe_failures(document, &subject.resource, action.source.as_deref()))
        .flatten();
    match (failure, explain_text::action_reason(action, subject)) {
        (Some(failure), Some(why)) => Some(format!("{failure}, and {why}")),
        (failure, why) => failure.or(why),
    }
}

fn is_recovery(action: &PlannedAction) -> bool {
    action.verb == "Recover"
}

/// Returns the verdict for a resource that has a node and is about to change.
fn planned(subject: &Explanation, action: &PlannedAction, document: &Element) -> Verdict {
    let (id, why) = (&subject.resource, because(action, subject, document));
    let deed = format!("{} ({})", action.verb.to_lowercase(), action.details);
    let on = |node: &String| subject.nodes.iter().find(|account| account.node == *node);
    let mut current = subject.active_on.iter().filter_map(on);
    if let Some(lost) = current.clone().find(|one| one.unavailable.contains(&Unavailable::Unclean))
    {
        let node = lost.node.clone();
        let text = format!(
            "{id} waits until {node} is fenced, since it may still run there; then it will {deed}"
        );
        return Verdict::new(RootCause::AwaitsFencing { node }, text);
    }
    if action.blocked {
        let (verb, details) = (action.verb.to_lowercase(), &action.details);
        let text = format!("{id} cannot {verb} now ({details}){why}");
        return Verdict::new(RootCause::AwaitsBlockedAction, text);
    }
    let operations = subject.prerequisites.clone();
    if !operations.is_empty() {
        let awaited: Vec<String> = operations.iter().map(|one| awaited(one, document)).collect();
        let text = format!("{id} will {deed} after {}{why}", awaited.join(" and "));
        return Verdict::new(RootCause::AwaitsOperations { operations }, text);
    }
    let text = format!("{id} will {deed}{why}");
    if is_recovery(action) {
        return Verdict::new(RootCause::Failure, text);
    }
    match current.next().filter(|from| Some(&from.node) != subject.target.as_ref()) {
        Some(from) => moving(text, subject, from, document),
        None => Verdict::new(RootCause::Planned, text),
    }
}

/// Returns the verdict for a resource that leaves the node `from`, with the ways to keep it there.
fn moving(
    text: String,
    subject: &Explanation,
    from: &NodeScoreBreakdown,
    document: &Element,
) -> Verdict {
    if let Some(why) = from.unavailable.first() {
        let remedy = remedies::for_node(*why, &from.node, document);
        let nodes = vec![from.node.clone()];
        return Verdict::new(RootCause::NodesUnavailable { nodes }, text).with_remedies(remedy);
    }
    let worst = from.contributions.iter().min_by_key(|part| part.score);
    let ban = worst.filter(|_| !from.eligible()).map(|part| (from.node.as_str(), part));
    match ban.or_else(|| remedies::deciding_location(subject, Some(&from.node))) {
        Some((node, part)) => by_score(text, &part.cause, subject, node, document),
        None => Verdict::new(RootCause::Planned, text),
    }
}

/// Describes an action of another resource, with its deadline if it is running.
fn awaited(action: &Prerequisite, document: &Element) -> String {
    let Prerequisite { resource, task, node, .. } = action;
    let pending = PendingOperation::of(document, resource, std::slice::from_ref(node), None);
    let period = pending.filter(|_| action.is_running).and_then(|pending| pending.period());
    let period = period.map_or_else(String::new, |period| format!(" ({period})"));
    format!("the {task} of {resource} on {node}{period}")
}

/// Returns a verdict whose root cause is one contribution to the score on `node`.
fn by_score(
    text: String,
    cause: &Cause,
    subject: &Explanation,
    node: &str,
    document: &Element,
) -> Verdict {
    let root = match cause {
        Cause::Location { constraint, .. } => {
            RootCause::Location { constraints: vec![constraint.clone()] }
        }
        Cause::Capacity { .. } => RootCause::Capacity,
        _ if remedies::is_failure(cause) => RootCause::Failure,
        _ => RootCause::Planned,
    };
    Verdict::new(root, text).with_remedies(remedies::for_cause(
        cause,
        &subject.resource,
        node,
        document,
    ))
}

fn in_place(subject: &Explanation, document: &Element) -> Verdict {
    let id = &subject.resource;
    let text = format!("{id} runs on {}, where it should be", subject.active_on.join(", "));
    let mut verdict = match remedies::deciding_location(subject, None) {
        // The summary of a clone gives the reasons for the placement of its instances.
        _ if base_id(id) != id => Verdict::new(RootCause::InPlace, text),
        _ if is_displaced_by_failure(subject) => {
            Verdict::new(RootCause::Failure, text).with_remedies([remedies::cleanup(id)])
        }
        Some((node, part)) => {
            let (score, cause) =
                (explain_text::signed(part.score), explain_text::cause(&part.cause));
            let text = format!("{text}: {node} gets {score} from {cause}");
            by_score(text, &part.cause, subject, node, document)
        }
        None => Verdict::new(RootCause::InPlace, text),
    };
    if has_failed(id, document)
        && let Some(how) = describe_failures(document, id, failure_nodes(subject))
    {
        verdict.text.push_str(&format!("; earlier {how}"));
    }
    verdict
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

/// Returns a verdict if the resource is blocked by a lack of quorum.
fn without_quorum(
    subject: &Explanation,
    document: &Element,
    source: StateSource,
) -> Option<Verdict> {
    let lacks_quorum = |action: &PlannedAction| {
        action.blocked
            && matches!(action.cause, Some(ActionCause::NoQuorum | ActionCause::QuorumFreeze))
    };
    if !subject.actions.iter().any(lacks_quorum) && subject.still != Some(InactionReason::NoQuorum)
    {
        return None;
    }
    let names = |away: bool| -> Vec<&str> {
        let accounts = subject.nodes.iter().filter(|account| is_away(account) == away);
        let mut names: Vec<&str> = accounts.map(|account| account.node.as_str()).collect();
        names.sort_unstable();
        names
    };
    let (present, absent) = (names(false), names(true));
    if present.is_empty() || absent.is_empty() {
        return None;
    }
    let (id, state) = (&subject.resource, state(subject));
    let (here, away) = (join_names(&present), join_names(&absent));
    let owned = || absent.iter().map(|name| (*name).to_owned()).collect();
    let start = |nodes: &[&str]| {
        Remedy::run("Start the cluster there", [&["pcs", "cluster", "start"], nodes].concat())
    };
    if source == StateSource::Hypothetical {
        let has = if present.len() == 1 { "has" } else { "have" };
        let text = format!("{id} {state}: {here} {has} no quorum without {away}");
        return Some(Verdict::new(RootCause::NoQuorum { absent: owned() }, text));
    }
    let (stopped, lost): (Vec<&str>, Vec<&str>) =
        absent.iter().partition(|name| was_stopped(document, name));
    let were = if stopped.len() == 1 { "was" } else { "were" };
    if lost.is_empty() {
        let text = format!("{id} {state}: there is no quorum, because {away} {were} stopped");
        let verdict = Verdict::new(RootCause::NodesStopped { nodes: owned() }, text);
        return Some(verdict.with_remedies([start(&stopped)]));
    }
    let mut text = format!("{id} does not run on {here} without a quorum; ");
    if !stopped.is_empty() {
        text.push_str(&format!("{} {were} stopped; ", join_names(&stopped)));
    }
    text.push_str(&format!("it may run on {}: ask there", join_names(&lost)));
    let remedies = (!stopped.is_empty()).then(|| start(&stopped)).into_iter();
    let repair = Remedy::manual("If no other node answers, start them or repair the network");
    let verdict = Verdict::new(RootCause::NoQuorum { absent: owned() }, text);
    Some(verdict.with_remedies(remedies.chain([repair])))
}

fn is_away(account: &NodeScoreBreakdown) -> bool {
    let away = [Unavailable::Offline, Unavailable::Unclean];
    account.unavailable.iter().any(|why| away.contains(why))
}

/// Returns `true` if the status section records that an absent node has left with nothing running.
fn was_stopped(document: &Element, node: &str) -> bool {
    let mut states = document.child("status").into_iter().flat_map(Element::children);
    states.any(|state| state.get("uname") == Some(node) && state.get("expected") == Some("down"))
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
    let blocker = match &explanation.still {
        Some(InactionReason::Waiting { cause, .. }) => cause.as_ref(),
        Some(_) => None,
        None => explanation.actions.iter().find(|action| action.blocked)?.cause.as_ref(),
    };
    match blocker {
        Some(ActionCause::Unrunnable(first)) => return first.resource.clone(),
        Some(ActionCause::Colocation { with }) => return Some(with.clone()),
        _ => {}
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

/// Returns the reason why a resource does not run or is left alone, without naming the resource.
fn reason(explanation: &Explanation, document: &Element) -> Verdict {
    let id = base_id(&explanation.resource);
    let Some(still) = &explanation.still else {
        let why =
            explanation.actions.first().and_then(|one| action_reason(one, explanation, document));
        return Verdict::new(RootCause::Planned, why.as_deref().unwrap_or("it is about to change"));
    };
    let plain = |cause| Verdict::new(cause, explain_text::inaction_reason(still, explanation));
    match still {
        InactionReason::Disabled => disabled(explanation, document),
        InactionReason::StopAll => plain(RootCause::StopAllResources).with_remedies([Remedy::run(
            "Let all resources start",
            ["pcs", "property", "set", "stop-all-resources=false"],
        )]),
        InactionReason::NoFenceDevice => {
            let text = "fencing is on (stonith-enabled), and there is no fence device";
            let advice =
                "Create a device with 'pcs stonith create'; 'pcs stonith list' shows the agents";
            Verdict::new(RootCause::NoFenceDevice, text).with_remedies([Remedy::manual(advice)])
        }
        InactionReason::LeftRunning { node } => {
            plain(RootCause::LeftRunning { node: node.clone() }).with_remedies(remedies::for_node(
                Unavailable::Offline,
                node,
                document,
            ))
        }
        InactionReason::Unmanaged => {
            let is_off = |value: &str| !model::is_true(value);
            let command = match meta_attribute_owner(document, id, "is-managed", &is_off) {
                Some(_) => vec!["pcs", "resource", "manage", id],
                None => vec!["pcs", "resource", "meta", id, "is-managed=true"],
            };
            let remedy = Remedy::run("Manage it again", command);
            Verdict::new(RootCause::Unmanaged, "it is not managed").with_remedies([remedy])
        }
        InactionReason::Blocked => {
            let nodes = explanation.active_on.iter().map(String::as_str);
            let text = match describe_failures(document, &explanation.resource, nodes) {
                Some(how) => format!("{how}; repair that by hand first"),
                None => "a failure blocks it".to_owned(),
            };
            Verdict::new(RootCause::Failure, text).with_remedies([remedies::cleanup(id)])
        }
        InactionReason::NoNode => no_node(explanation, document),
        InactionReason::Maintenance => plain(RootCause::Maintenance)
            .with_remedies(end_of_maintenance(explanation, id, document)),
        InactionReason::InPlace => plain(RootCause::InPlace),
        InactionReason::Removed | InactionReason::Surplus => plain(RootCause::Removed),
        InactionReason::NoQuorum => plain(RootCause::NoQuorum { absent: Vec::new() }),
        InactionReason::Waiting { .. } => plain(RootCause::AwaitsBlockedAction),
    }
}

/// Returns the verdict for a resource whose `target-role` is `Stopped`.
fn disabled(explanation: &Explanation, document: &Element) -> Verdict {
    let id = base_id(&explanation.resource);
    let is_stopped = |role: &str| role.eq_ignore_ascii_case("stopped");
    let Some(by) = meta_attribute_owner(document, id, "target-role", &is_stopped) else {
        // `pcs resource enable` only removes the resource's own attribute.
        let top = base_id(explanation.inside.last().unwrap_or(&explanation.resource));
        let remedy =
            Remedy::run("Let it start", ["pcs", "resource", "meta", top, "target-role=Started"]);
        let text = "the resource defaults or its template disable it (target-role=Stopped)";
        return Verdict::new(RootCause::Disabled { by: id.to_owned() }, text)
            .with_remedies([remedy]);
    };
    let text = if by == id { "it is disabled".to_owned() } else { format!("{by} is disabled") };
    let remedy = Remedy::run("Let it start", ["pcs", "resource", "enable", &by]);
    Verdict::new(RootCause::Disabled { by }, text).with_remedies([remedy])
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
fn end_of_maintenance(explanation: &Explanation, id: &str, document: &Element) -> Option<Remedy> {
    const ADVICE: &str = "End the maintenance";
    let options = document.at(&["configuration", "crm_config"]);
    if options.and_then(|options| value(options, "maintenance-mode")).is_some_and(model::is_true) {
        return Some(Remedy::run(ADVICE, ["pcs", "property", "set", "maintenance-mode=false"]));
    }
    if let Some(holder) = meta_attribute_owner(document, id, "maintenance", &model::is_true) {
        return Some(Remedy::run(
            ADVICE,
            ["pcs", "resource", "meta", &holder, "maintenance=false"],
        ));
    }
    let is_maintained = |account: &&NodeScoreBreakdown| {
        explanation.active_on.contains(&account.node)
            && account.unavailable.contains(&Unavailable::Maintenance)
    };
    let node = &explanation.nodes.iter().find(is_maintained)?.node;
    remedies::for_node(Unavailable::Maintenance, node, document)
}

#[cfg(test)]
mod tests;
