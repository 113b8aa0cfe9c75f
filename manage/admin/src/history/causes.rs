//! Finds the cause of each resource operation in the event history.
//!
//! An operation refers to its plan, and a plan to the events that triggered it. An action keeps its
//! cause when the next plan repeats it.

use std::collections::BTreeMap;

use model::journal::{ActionList, JournalEvent, Linker, PlannedAction, Reason, list_within};
use model::{AgentAction, NodeName, base_id};

use super::entry::{Cause, Entry, EventId};
use super::scope::Scope;

/// The maximum length, in characters, of the list of changes or plan reasons that is quoted as the
/// cause of an operation.
const CAUSE_CHARS_MAX: usize = 100;

/// An action of a plan, as its name, its resource without an instance number, and its node.
type ActionKey = (AgentAction, String, NodeName);

/// The state for tracing the operations of one DC back to the events that triggered its plans. Each
/// `usize` is an index into the list of history entries.
#[derive(Default)]
struct Plans<'a> {
    /// The requested resources and their dependencies, if they are known.
    scope: Option<&'a Scope>,
    /// The source of the links for events that do not store them.
    linker: Linker,
    /// The triggers of each plan.
    triggers: BTreeMap<usize, Vec<usize>>,
    last: Option<usize>,
    /// The plans whose unfinished actions the next plan may repeat.
    unfinished: Vec<usize>,
    /// The triggers of the plans that have left actions to a later one.
    postponed: Vec<usize>,
    /// The planned actions that have no result yet, each with the last plan that contained it and
    /// with its cause.
    open: BTreeMap<ActionKey, (usize, Cause)>,
}

/// Sets the cause of each operation in `entries`.
///
/// The event of a long plan lists only some of its actions, and released versions do not link an
/// operation to its plan. If `is_contiguous` is `true`, meaning that no events were left out, an
/// unlisted operation without a link is attributed to the last plan if that plan is long.
pub(super) fn assign(entries: &mut [Entry], is_contiguous: bool, scope: Option<&Scope>) {
    // Process the entries by event number instead of by time, because a DC numbers its events in
    // the order in which it acts.
    let indexes: BTreeMap<EventId, usize> = entries.iter().map(|one| one.id).zip(0..).collect();
    let mut by_dc: BTreeMap<u32, Plans<'_>> = BTreeMap::new();
    for (&EventId { by, number }, &at) in &indexes {
        let Some(event) = &entries[at].event else { continue };
        let plans = by_dc.entry(by).or_insert_with(|| Plans { scope, ..Plans::default() });
        let derived = plans.linker.link(number, event);
        let links = entries[at].caused_by.as_ref().or(derived.as_ref()).into_iter().flatten();
        let mut causes = links.filter_map(|&number| indexes.get(&EventId { by, number }).copied());
        match event {
            JournalEvent::Plan { reasons, actions, .. } => {
                let explains =
                    |at: &usize| !entries[*at].is_detail && clause(&entries[*at]).is_some();
                let triggers = causes.filter(explains).collect();
                plans.add(entries, at, triggers, reasons, actions);
            }
            JournalEvent::Operation { resource, node, action, .. } if action != "monitor" => {
                let key = action_key(action.as_str().into(), resource.as_str(), node);
                // If the linked plan is not among the entries, the last plan is a different one.
                let may_guess = is_contiguous && entries[at].caused_by.is_none();
                entries[at].cause = plans.close(entries, &key, causes.next(), may_guess);
            }
            JournalEvent::SplitHealed { node, resources, .. } => {
                let cause = cause_from(&entries[at], "it ran on both nodes".to_owned());
                for resource in resources {
                    let key = action_key(AgentAction::Stop, resource.as_str(), node);
                    plans.open.insert(key, (at, cause.clone()));
                }
            }
            _ => {}
        }
    }
}

fn action_key(action: AgentAction, resource: &str, node: &NodeName) -> ActionKey {
    (action, base_id(resource).to_owned(), node.clone())
}

impl Plans<'_> {
    fn add(
        &mut self,
        entries: &[Entry],
        plan: usize,
        mut triggers: Vec<usize>,
        reasons: &[Reason],
        actions: &ActionList,
    ) {
        let previous = self.last.replace(plan);
        let earlier = previous.and_then(|at| self.triggers.get(&at)).map_or(&[][..], Vec::as_slice);
        if reasons.contains(&Reason::Continued) {
            let new: Vec<_> = earlier.iter().filter(|at| !self.postponed.contains(at)).collect();
            self.postponed.extend(new);
            if reasons.len() == 1 {
                triggers.splice(..0, self.postponed.iter().copied());
            }
        } else {
            self.unfinished.clear();
            self.postponed.clear();
        }
        self.unfinished.extend(previous);
        if triggers.is_empty() && reasons.contains(&Reason::ConfigurationChanged) {
            // The change arrived while the previous plan was being computed, so it is among the
            // triggers of that plan.
            let is_change =
                |at: &&usize| matches!(entries[**at].event, Some(JournalEvent::Changed { .. }));
            triggers.extend(earlier.iter().filter(is_change));
        }
        for action in &actions.listed {
            let PlannedAction::Run(action, resource, node) = action else { continue };
            let key = action_key(action.clone(), resource.as_str(), node);
            let repeated = self.open.remove(&key).filter(|(by, _)| self.unfinished.contains(by));
            let cause = repeated.map(|(_, cause)| cause);
            let cause = cause.or_else(|| choose(entries, plan, &triggers, &key, self.scope));
            self.open.extend(cause.map(|cause| (key, (plan, cause))));
        }
        self.triggers.insert(plan, triggers);
    }

    /// Returns the cause of an operation that has ended. `linked` is the plan to which it refers.
    fn close(
        &mut self,
        entries: &[Entry],
        key: &ActionKey,
        linked: Option<usize>,
        may_guess: bool,
    ) -> Option<Cause> {
        // An entry from before the linked plan is of an action that never ran.
        let is_current = |by: usize| linked.is_none_or(|plan| entries[by].id >= entries[plan].id);
        if let Some((_, cause)) = self.open.remove(key).filter(|(by, _)| is_current(*by)) {
            return Some(cause);
        }
        let is_cut = |plan: &usize| matches!(&entries[*plan].event, Some(JournalEvent::Plan { actions, .. }) if actions.omitted > 0);
        let plan = linked.or(self.last.filter(|plan| may_guess && is_cut(plan)))?;
        choose(entries, plan, self.triggers.get(&plan)?, key, self.scope)
    }
}

/// Chooses the cause of a planned action: the most closely related of the events that triggered the
/// plan, or else the reasons that the plan itself gives.
fn choose(
    entries: &[Entry],
    plan: usize,
    triggers: &[usize],
    key: &ActionKey,
    scope: Option<&Scope>,
) -> Option<Cause> {
    let (action, resource, node) = (&key.0, &key.1, key.2.as_str());
    let triggers = || triggers.iter().map(|at| &entries[*at]);
    let last = |matches: &dyn Fn(&JournalEvent) -> bool| {
        triggers().rfind(|entry| entry.event.as_ref().is_some_and(matches))
    };
    let is_about_node = |event: &JournalEvent| match event {
        // Check the subjects of a configuration change instead of its text, because a constraint of
        // an unrelated resource can mention the node too.
        JournalEvent::Changed { subjects, .. } if !subjects.is_empty() => {
            subjects.iter().any(|subject| subject == node)
        }
        event => event.concerns(node),
    };
    let scope = scope.filter(|scope| scope.is_own(resource));
    // Prefer other events to a fencing, which is only a consequence of the real cause, such as a
    // lost node.
    let is_consequence = |entry: &&Entry| matches!(entry.event, Some(JournalEvent::Fenced { .. }));
    let is_stop = matches!(action, AgentAction::Stop | AgentAction::Demote);
    let without_quorum =
        triggers().find(|entry| matches!(entry.event, Some(JournalEvent::TookOver { .. })));
    let candidates = || triggers().filter(|entry| !is_consequence(entry));
    // Do not guess among several unrelated events if one of them names a user, because that could
    // blame the wrong person.
    let is_ambiguous =
        candidates().nth(1).is_some() && candidates().any(|one| one.user().is_some());
    let trigger = without_quorum
        .filter(|_| is_stop)
        .or_else(|| last(&|event| event.concerns(resource)))
        .or_else(|| last(&is_about_node))
        .or_else(|| last(&|event| scope.is_some_and(|scope| scope.depends_on(event))))
        .or_else(|| candidates().chain(triggers()).next().filter(|_| !is_ambiguous));
    if let Some(trigger) = trigger {
        return Some(cause_from(trigger, clause(trigger)?));
    }
    let Some(JournalEvent::Plan { reasons, .. }) = &entries[plan].event else { return None };
    let text = list_within(reasons, ", ", CAUSE_CHARS_MAX, 0);
    Some(Cause { text, time: entries[plan].time, user: None, id: None })
}

fn cause_from(trigger: &Entry, text: String) -> Cause {
    Cause {
        text,
        time: trigger.time,
        user: trigger.user().map(str::to_owned),
        id: Some(trigger.id),
    }
}

/// Describes an event as the cause of an operation. Returns `None` if this kind of event never
/// triggers a scheduler run.
fn clause(entry: &Entry) -> Option<String> {
    Some(match entry.event.as_ref()? {
        JournalEvent::Changed { user, summary: Some(summary), .. } => format!("{user} {summary}"),
        JournalEvent::Changed { user, changes, more, .. } => {
            let changes = list_within(changes, "; ", CAUSE_CHARS_MAX, *more);
            format!("{user} changed the configuration ({changes})")
        }
        JournalEvent::Operation { resource, node, action, interval_ms: 0, .. }
            if action == "monitor" =>
        {
            format!("a probe of {resource} on {node} had an unexpected result")
        }
        JournalEvent::Operation { resource, node, action, .. } => {
            format!("the {action} of {resource} on {node} failed")
        }
        JournalEvent::TookOver { quorate: false, .. } => "there was no quorum".to_owned(),
        JournalEvent::Lost { node, orderly: true, .. } => format!("{node} left"),
        JournalEvent::Lost { node, reason: None, .. } => format!("{node} was lost"),
        JournalEvent::Lost { node, reason: Some(why), .. } => format!("{node} was lost ({why})"),
        JournalEvent::Joined { node, .. } => format!("{node} joined"),
        JournalEvent::Fenced { node, .. } => format!("{node} was fenced"),
        JournalEvent::LeaveAsked { node } => format!("the cluster was being stopped on {node}"),
        JournalEvent::Cleared { resource, node, .. } => {
            format!("the records of {resource} on {node} were cleared")
        }
        JournalEvent::SplitHealed { .. } => "a split of the cluster ended".to_owned(),
        _ => return None,
    })
}
