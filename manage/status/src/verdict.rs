//! Summarizes the root cause of a resource's state in one sentence, and suggests a command that
//! fixes it.

use std::cell::OnceCell;

use model::base_id;
use pengine::explain::{
    Cause, Contribution, Explained, Explanation, InactionReason, NodeScoreBreakdown, Prerequisite,
    Unavailable,
};
use pengine::{ActionCause, PlannedAction};

use crate::dependencies::{Dependencies, departure, relations};
use crate::history_text::failure_nodes;
use crate::indexed_cib::IndexedCib;
use crate::last_operation::{PendingOperation, describe_failures};
use crate::names::joined;
use crate::no_node::{
    is_displaced_by_failure, is_left_on_absent_guest, no_available_node, no_node,
};
use crate::order_cycle::{self, OrderGraph};
use crate::problem::Remedy;
use crate::promotion::MissingPromotion;
use crate::remedies;
use crate::root_cause::{RootCause, Verdict};
use crate::{explain_text, meta_verdict, needed_clone};

/// The kind of cluster state that a CIB describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StateSource {
    /// The current state of the running cluster.
    Now,
    /// A past or simulated state, or one read from a file.
    Hypothetical,
}

/// Derives the root cause of each resource's state from the result of one scheduler run.
#[derive(Debug)]
pub struct Verdicts<'a> {
    cib: &'a IndexedCib<'a>,
    source: StateSource,
    actions: &'a [PlannedAction],
    dependencies: Dependencies<'a>,
    orders: OnceCell<OrderGraph<'a>>,
}

impl<'a> Verdicts<'a> {
    /// Indexes the result of a scheduler run. `explained` must include all resources that will not
    /// run or that move, because others may depend on them.
    pub fn new<Graph>(
        explained: &'a Explained<Graph>,
        cib: &'a IndexedCib<'a>,
        source: StateSource,
    ) -> Self {
        Self {
            cib,
            source,
            actions: &explained.plan.report.actions,
            dependencies: Dependencies::of(&explained.resources),
            orders: OnceCell::new(),
        }
    }

    /// Returns the root cause of a resource's state, with suggested remedies.
    pub fn of(&self, subject: &Explanation) -> Verdict {
        let build = || OrderGraph::of_plan(self.cib.document, self.actions);
        let verdict = order_cycle::verdict(subject, || self.orders.get_or_init(build))
            .unwrap_or_else(|| of(subject, &self.dependencies, self.cib, self.source));
        remedies::adapt_to_devices(verdict, self.cib)
    }
}

/// Explains a resource that has failed `count` times on `node` and is restarted there each time.
/// `state` describes its current state and is appended to the text.
pub fn restart_loop(
    subject: &Explanation,
    node: &str,
    count: i64,
    state: &str,
    cib: &IndexedCib<'_>,
) -> Verdict {
    let id = &subject.resource;
    let text = format!("{id} is in a restart loop: it has failed {count} times on {node}. {state}");
    let verdict = Verdict::new(RootCause::RestartLoop { node: node.to_owned(), count }, text)
        .with_remedies(remedies::for_restart_loop(subject, node, cib));
    remedies::adapt_to_devices(verdict, cib)
}

/// Returns the root cause of the state of a resource that is in no ordering cycle.
fn of(
    subject: &Explanation,
    dependencies: &Dependencies<'_>,
    cib: &IndexedCib<'_>,
    source: StateSource,
) -> Verdict {
    let id = &subject.resource;
    if let Some(pending) = PendingOperation::of(cib, id, &subject.active_on, None) {
        let why = subject.actions.first().map(|action| {
            if pending.is_part_of(action) {
                return because(action, subject, cib);
            }
            format!("; then it {}", prospect(action, subject, cib))
        });
        let text = format!("{id} {}{}", pending.predicate(), why.unwrap_or_default());
        return Verdict::new(RootCause::OperationRunning, text);
    }
    if let Some(verdict) = held(subject, cib).or_else(|| without_quorum(subject, cib, source)) {
        return verdict;
    }
    let mut chain = dependencies.blocking_chain(subject);
    // If a resource in the chain of dependencies waits for a clone, end the chain at that resource.
    // The clone as a whole is the cause, not one of its stopped instances.
    let needed = std::iter::once(subject)
        .chain(chain.iter().copied())
        .enumerate()
        .find_map(|(at, one)| Some((at, needed_clone::verdict(one, dependencies, cib)?)));
    chain.truncate(needed.as_ref().map_or(usize::MAX, |(at, _)| *at));
    if let Some(action) = subject.actions.first()
        && subject.target.is_some()
        && chain.is_empty()
        && needed.is_none()
        && !is_left_on_absent_guest(subject)
    {
        return planned(subject, action, dependencies, cib);
    }
    if subject.will_run() && subject.still == Some(InactionReason::InPlace) {
        return unpromoted(subject, dependencies, cib).unwrap_or_else(|| in_place(subject, cib));
    }
    let root = chain.last().copied().unwrap_or(subject);
    let verdict = needed.map_or_else(|| reason(root, cib), |(_, verdict)| verdict);
    let names: Vec<&str> = chain.iter().map(|one| one.resource.as_str()).collect();
    let dependency = match (chain.last(), names.as_slice()) {
        (Some(root), [between @ .., name]) => {
            let relations = relations(subject, &chain, cib);
            let relations: Vec<&str> = relations.iter().map(String::as_str).collect();
            let parts = [("through", between), ("by", relations.as_slice())];
            let parts = parts.iter().filter(|(_, names)| !names.is_empty());
            let parts: Vec<String> =
                parts.map(|(word, names)| format!("{word} {}", joined(names))).collect();
            let how =
                if parts.is_empty() { String::new() } else { format!(" ({})", parts.join(", ")) };
            format!(" because it needs {name}{how}. {name} {}", state(root))
        }
        _ => String::new(),
    };
    Verdict {
        text: format!("{id} {}{dependency}: {}", state(subject), verdict.text),
        depends_on: names.into_iter().map(str::to_owned).collect(),
        ..verdict
    }
}

/// Explains a resource that does not run in a partition that waits for an absent node.
fn held(subject: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    let hold = cib.hold.as_ref()?;
    if subject.nodes.iter().any(|one| !is_away(one) && subject.active_on.contains(&one.node)) {
        return None;
    }
    let text = format!("{} does not start here, because {}", subject.resource, hold.reason);
    let cause = RootCause::NodesUnavailable { nodes: vec![hold.node.clone()] };
    Some(Verdict::new(cause, text).with_remedies([Remedy::manual(hold.advice.as_str())]))
}

/// Returns the clause that gives the reason for an action, or an empty string.
fn because(action: &PlannedAction, subject: &Explanation, cib: &IndexedCib<'_>) -> String {
    let why = action_reason(action, subject, cib);
    why.map_or_else(String::new, |why| format!(", because: {why}"))
}

/// Describes a planned action with its reason, as in `will start (n1)`.
fn prospect(action: &PlannedAction, subject: &Explanation, cib: &IndexedCib<'_>) -> String {
    let (verb, details) = (action.verb.to_lowercase(), &action.details);
    if explain_text::is_prevented_by_reason(action) {
        return format!("cannot {verb} now ({details}){}", because(action, subject, cib));
    }
    let reason = action_reason(action, subject, cib);
    let clauses = explain_text::action_clauses(action, reason.as_deref());
    let will = if action.blocked { "is to" } else { "will" };
    format!("{will} {verb} ({details}){clauses}")
}

/// Returns the reason for a planned action, including the failure that a recovery repairs.
pub fn action_reason(
    action: &PlannedAction,
    subject: &Explanation,
    cib: &IndexedCib<'_>,
) -> Option<String> {
    let failure = is_recovery(action)
        .then(|| describe_failures(cib, &subject.resource, action.source.as_deref()))
        .flatten();
    match (failure, explain_text::action_reason(action, subject)) {
        (Some(failure), Some(why)) => Some(format!("{failure}, and {why}")),
        (failure, why) => failure.or(why),
    }
}

fn is_recovery(action: &PlannedAction) -> bool {
    action.verb == "Recover"
}

/// Explains a resource that has an assigned node and a planned action.
fn planned(
    subject: &Explanation,
    action: &PlannedAction,
    dependencies: &Dependencies<'_>,
    cib: &IndexedCib<'_>,
) -> Verdict {
    let (id, why) = (&subject.resource, because(action, subject, cib));
    let deed = format!("{} ({})", action.verb.to_lowercase(), action.details);
    let on = |node: &String| subject.nodes.iter().find(|account| account.node == *node);
    let mut current = subject.active_on.iter().filter_map(on);
    if let Some(lost) = current.find(|one| one.unavailable.contains(&Unavailable::Unclean)) {
        let node = lost.node.clone();
        let text = format!(
            "{id} waits until {node} is fenced, since it may still run there; then it will {deed}"
        );
        return Verdict::new(RootCause::AwaitsFencing { node }, text);
    }
    if action.blocked {
        let text = format!("{id} {}", prospect(action, subject, cib));
        return Verdict::new(RootCause::AwaitsBlockedAction, text);
    }
    let operations = subject.prerequisites.clone();
    if !operations.is_empty() {
        let awaited: Vec<String> = operations.iter().map(|one| awaited(one, cib)).collect();
        let text = format!("{id} will {deed} after {}{why}", awaited.join(" and "));
        return Verdict::new(RootCause::AwaitsOperations { operations }, text);
    }
    let text = format!("{id} will {deed}{why}");
    if is_recovery(action) {
        return Verdict::new(RootCause::Failure, text);
    }
    // If this resource only follows another one, explain the move of that other resource. Keeping
    // that one in place also keeps this one.
    let leader = dependencies.leader(subject).unwrap_or(subject);
    match departure(leader) {
        Some(from) => moving(text, leader, from, cib),
        None => Verdict::new(RootCause::Planned, text),
    }
}

/// Explains why a resource leaves the node `from`, and suggests how to keep it there.
fn moving(
    text: String,
    subject: &Explanation,
    from: &NodeScoreBreakdown,
    cib: &IndexedCib<'_>,
) -> Verdict {
    if let Some(why) = from.unavailable.first() {
        let remedy = remedies::for_node(*why, &from.node, cib);
        let nodes = vec![from.node.clone()];
        return Verdict::new(RootCause::NodesUnavailable { nodes }, text).with_remedies(remedy);
    }
    let worst = from.contributions.iter().min_by_key(|part| part.score);
    let ban = worst.filter(|_| !from.eligible()).map(|part| (from.node.as_str(), part));
    if let Some((node, part)) = ban {
        return by_score(text, &part.cause, subject, node, cib);
    }
    match remedies::deciding_location(subject, Some(&from.node)) {
        Some((node, part)) => by_preference(text, part, subject, node, cib),
        None => Verdict::new(RootCause::Planned, text),
    }
}

/// Describes an action of another resource that this resource waits for. Includes the action's
/// deadline if the action is running.
fn awaited(action: &Prerequisite, cib: &IndexedCib<'_>) -> String {
    let Prerequisite { resource, task, node, .. } = action;
    let pending = PendingOperation::of(cib, resource, std::slice::from_ref(node), None);
    let period = pending.filter(|_| action.is_running).and_then(|pending| pending.period());
    let period = period.map_or_else(String::new, |period| format!(" ({period})"));
    format!("the {task} of {resource} on {node}{period}")
}

/// Builds an explanation whose root cause is `cause`, one contribution to the resource's score on
/// `node`.
fn by_score(
    text: String,
    cause: &Cause,
    subject: &Explanation,
    node: &str,
    cib: &IndexedCib<'_>,
) -> Verdict {
    let root = match cause {
        Cause::Location { constraint, .. } => {
            RootCause::Location { constraints: vec![constraint.clone()] }
        }
        Cause::Capacity { .. } => RootCause::Capacity,
        _ if remedies::is_failure(cause) => RootCause::Failure,
        _ => RootCause::Planned,
    };
    Verdict::new(root, text).with_remedies(remedies::for_cause(cause, &subject.resource, node, cib))
}

/// Like [`by_score`], but for a healthy resource. Does not suggest removing a constraint that this
/// resource or others need.
fn by_preference(
    text: String,
    part: &Contribution,
    subject: &Explanation,
    node: &str,
    cib: &IndexedCib<'_>,
) -> Verdict {
    let mut verdict = by_score(text, &part.cause, subject, node, cib);
    if remedies::is_needed(part, subject, node, cib) {
        verdict.remedies.clear();
    }
    verdict
}

/// Explains why a running instance's clone has no promoted instance. Returns `None` if it has one,
/// or if that is intended.
fn unpromoted(
    subject: &Explanation,
    dependencies: &Dependencies<'_>,
    cib: &IndexedCib<'_>,
) -> Option<Verdict> {
    let clone = subject.promotion.as_ref().and(subject.inside.last())?;
    let missing = MissingPromotion::of(dependencies.instances(clone), cib)?;
    let lead = format!("{} runs on {}, but ", subject.resource, subject.active_on.join(", "));
    (!missing.is_intended()).then(|| missing.into_verdict(&lead))
}

fn in_place(subject: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    let id = &subject.resource;
    let text = format!("{id} runs on {}, where it should be", subject.active_on.join(", "));
    let mut verdict = match remedies::deciding_location(subject, None) {
        // Give no reason for a clone instance, because the clone's summary explains the placement
        // of all instances.
        _ if base_id(id) != id => Verdict::new(RootCause::InPlace, text),
        _ if is_displaced_by_failure(subject) => {
            Verdict::new(RootCause::Failure, text).with_remedies([remedies::cleanup(id)])
        }
        Some((node, part)) => {
            let (score, cause) =
                (explain_text::signed(part.score), explain_text::cause(&part.cause));
            let text = format!("{text}: {node} gets {score} from {cause}");
            by_preference(text, part, subject, node, cib)
        }
        None => Verdict::new(RootCause::InPlace, text),
    };
    if cib.has_failed(id)
        && let Some(how) = describe_failures(cib, id, failure_nodes(subject))
    {
        verdict.text.push_str(&format!("; earlier {how}"));
    }
    verdict
}

/// Describes whether and where a resource is active.
fn state(subject: &Explanation) -> String {
    match subject.active_on.as_slice() {
        [] => "is stopped".to_owned(),
        nodes if !subject.will_run() && !subject.actions.is_empty() => {
            format!("is to be stopped on {}", nodes.join(", "))
        }
        nodes => format!("is active on {}", nodes.join(", ")),
    }
}

/// Explains a resource that is blocked by a lack of quorum. Returns `None` for other resources.
fn without_quorum(
    subject: &Explanation,
    cib: &IndexedCib<'_>,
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
        let accounts = subject.nodes.iter().filter(|one| cib.remote_node(&one.node).is_none());
        let accounts = accounts.filter(|account| is_away(account) == away);
        let mut names: Vec<&str> = accounts.map(|account| account.node.as_str()).collect();
        names.sort_unstable();
        names
    };
    let (present, absent) = (names(false), names(true));
    if present.is_empty() || absent.is_empty() {
        return None;
    }
    if source == StateSource::Hypothetical {
        let (id, state) = (&subject.resource, state(subject));
        let (here, away) = (joined(&present), joined(&absent));
        let has = if present.len() == 1 { "has" } else { "have" };
        let text = format!("{id} {state}: {here} {has} no quorum without {away}");
        let absent = absent.iter().map(|name| (*name).to_owned()).collect();
        return Some(Verdict::new(RootCause::NoQuorum { absent }, text));
    }
    Some(by_absent_nodes(subject, cib, &present, &absent))
}

/// Explains a lack of quorum by the reason for which each node is absent, with a remedy for each.
fn by_absent_nodes(
    subject: &Explanation,
    cib: &IndexedCib<'_>,
    present: &[&str],
    absent: &[&str],
) -> Verdict {
    let (id, state, here) = (&subject.resource, state(subject), joined(present));
    let owned = || absent.iter().map(|name| (*name).to_owned()).collect();
    let start = |nodes: &[&str]| {
        Remedy::run("Start the cluster there", [&["pcs", "cluster", "start"], nodes].concat())
    };
    let is_arbitrator = |name: &str| {
        cib.node_states().any(|(node, state)| node == name && pengine::is_arbitrator(state))
    };
    let (arbitrators, others): (Vec<&str>, Vec<&str>) =
        absent.iter().partition(|name| is_arbitrator(name));
    let (fenced, others): (Vec<&str>, Vec<&str>) =
        others.iter().partition(|name| cib.fenced.iter().any(|node| node == *name));
    let (stopped, lost): (Vec<&str>, Vec<&str>) =
        others.iter().partition(|name| was_stopped(cib, name));
    let were = |nodes: &[&str], verb: &str| {
        format!("{} {} {verb}", joined(nodes), if nodes.len() == 1 { "was" } else { "were" })
    };
    if lost.is_empty() && fenced.is_empty() && arbitrators.is_empty() {
        let text = format!("{id} {state}: there is no quorum, because {}", were(absent, "stopped"));
        let verdict = Verdict::new(RootCause::NodesStopped { nodes: owned() }, text);
        return verdict.with_remedies([start(&stopped)]);
    }
    let (mut parts, mut remedies) = (Vec::new(), Vec::new());
    if !stopped.is_empty() {
        parts.push(were(&stopped, "stopped"));
        remedies.push(start(&stopped));
    }
    if !fenced.is_empty() {
        parts.push(were(&fenced, "fenced and did not return yet"));
        let names = joined(&fenced);
        remedies.push(Remedy::manual(format!("Boot {names}, and start the cluster there")));
    }
    for name in arbitrators {
        parts.push(format!("the arbitrator {name} is offline"));
        remedies.push(start(&[name]));
    }
    if !lost.is_empty() {
        parts.push(format!("it may run on {}, so check the status there", joined(&lost)));
        remedies
            .push(Remedy::manual("If no other node responds, start them or repair the network"));
    }
    let text = format!("{id} does not run on {here} without a quorum; {}", parts.join("; "));
    Verdict::new(RootCause::NoQuorum { absent: owned() }, text).with_remedies(remedies)
}

fn is_away(account: &NodeScoreBreakdown) -> bool {
    let away = [Unavailable::Offline, Unavailable::Unclean];
    account.unavailable.iter().any(|why| away.contains(why))
}

/// Returns `true` if the status section records that an absent node has left with nothing running.
fn was_stopped(cib: &IndexedCib<'_>, node: &str) -> bool {
    cib.node_states().any(|(name, state)| name == node && state.get("expected") == Some("down"))
}

/// Returns the reason why a resource is stopped, or why the cluster takes no action on it. The text
/// does not name the resource.
fn reason(explanation: &Explanation, cib: &IndexedCib<'_>) -> Verdict {
    let id = base_id(&explanation.resource);
    if is_left_on_absent_guest(explanation) {
        return no_available_node(explanation, cib);
    }
    let Some(still) = &explanation.still else {
        let why = explanation.actions.first().and_then(|one| action_reason(one, explanation, cib));
        return Verdict::new(RootCause::Planned, why.as_deref().unwrap_or("it is about to change"));
    };
    let plain = |cause| Verdict::new(cause, explain_text::inaction_reason(still, explanation));
    match still {
        InactionReason::Disabled => meta_verdict::disabled(explanation, cib),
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
                cib,
            ))
        }
        InactionReason::Unmanaged => meta_verdict::unmanaged(explanation, cib),
        InactionReason::Blocked => {
            if let Some(verdict) = crate::tickets::verdict::frozen(explanation, cib) {
                return verdict;
            }
            let nodes = explanation.active_on.iter().map(String::as_str);
            let text = match describe_failures(cib, &explanation.resource, nodes) {
                Some(how) => format!("{how}; repair that manually first"),
                None => "a failure blocks it".to_owned(),
            };
            Verdict::new(RootCause::Failure, text).with_remedies([remedies::cleanup(id)])
        }
        InactionReason::NoNode => no_node(explanation, cib),
        InactionReason::Maintenance => plain(RootCause::Maintenance)
            .with_remedies(meta_verdict::end_of_maintenance(explanation, cib)),
        // The scheduler also gives this reason if it knows no other.
        InactionReason::InPlace if !explanation.will_run() => {
            let why =
                explanation.actions.first().and_then(|one| action_reason(one, explanation, cib));
            let unknown = "the scheduler gives it no node, and records no reason";
            Verdict::new(RootCause::NoNode, why.as_deref().unwrap_or(unknown))
        }
        InactionReason::InPlace => plain(RootCause::InPlace),
        InactionReason::Removed | InactionReason::Surplus => plain(RootCause::Removed),
        InactionReason::NoQuorum => plain(RootCause::NoQuorum { absent: Vec::new() }),
        InactionReason::Waiting { .. } => plain(RootCause::AwaitsBlockedAction),
    }
}

#[cfg(test)]
mod tests;
