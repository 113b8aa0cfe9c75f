//! Finds the cause of each resource operation in the event history.
//!
//! The triggers of a plan are the events that its DC recorded since the previous plan. An action
//! keeps its cause when the next plan repeats it.

use std::collections::BTreeMap;

use model::base_id;
use model::journal::{CONFIGURATION_CHANGED, CONTINUED, JournalEvent, PlannedAction, list_within};

use super::entry::{Cause, Entry};
use super::scope::Scope;

/// The maximum length, in characters, of the list of changes or plan reasons that is quoted as the
/// cause of an operation.
const CAUSE_CHARS_MAX: usize = 100;

/// An action of a plan, as its name, its resource without an instance number, and its node.
type ActionKey = (String, String, String);

/// The state for tracing the operations of one DC back to the events that triggered its plans. Each
/// `usize` is an index into the list of history entries.
#[derive(Default)]
struct Plans<'a> {
    /// The requested resources and their dependencies, if they are known.
    scope: Option<&'a Scope>,
    /// The events since the last plan that may trigger the next one.
    triggers: Vec<usize>,
    /// The last plan and its triggers.
    last: Option<(usize, Vec<usize>)>,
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
/// The event of a long plan lists only some of its actions. If `is_contiguous` is `true`, meaning
/// that no events were left out, an unlisted operation is attributed to the last such plan.
pub(super) fn assign(entries: &mut [Entry], is_contiguous: bool, scope: Option<&Scope>) {
    // Process the entries by event number instead of by time, because a DC numbers its events in
    // the order in which it acts.
    let mut order: Vec<usize> = (0..entries.len()).collect();
    order.sort_by_key(|at| entries[*at].id);
    let mut by_dc: BTreeMap<u32, Plans<'_>> = BTreeMap::new();
    for at in order {
        let plans =
            by_dc.entry(entries[at].id.by).or_insert_with(|| Plans { scope, ..Plans::default() });
        match &entries[at].event {
            Some(JournalEvent::Plan { reasons, actions, .. }) => {
                plans.add(entries, at, reasons, actions);
            }
            Some(JournalEvent::Operation { resource, node, action, expected, .. }) => {
                if !expected && !entries[at].is_detail {
                    plans.triggers.push(at);
                }
                if action != "monitor" {
                    let resource = base_id(resource.as_str()).to_owned();
                    let key = (action.clone(), resource, node.to_string());
                    let listed = plans.open.remove(&key).map(|(_, cause)| cause);
                    entries[at].cause =
                        listed.or_else(|| plans.unlisted(entries, &key).filter(|_| is_contiguous));
                }
            }
            Some(JournalEvent::SplitHealed { node, resources, .. }) => {
                let cause = cause_from(&entries[at], "it ran on both nodes".to_owned());
                for resource in resources {
                    let key = ("stop".to_owned(), resource.to_string(), node.to_string());
                    plans.open.insert(key, (at, cause.clone()));
                }
                plans.triggers.push(at);
            }
            // An earlier period without quorum explains nothing that this DC does.
            Some(JournalEvent::TookOver { quorate: true, .. }) => {
                plans.triggers.retain(|earlier| {
                    !matches!(entries[*earlier].event, Some(JournalEvent::TookOver { .. }))
                })
            }
            _ if !entries[at].is_detail && clause(&entries[at]).is_some() => {
                plans.triggers.push(at)
            }
            _ => {}
        }
    }
}

impl Plans<'_> {
    fn add(&mut self, entries: &[Entry], plan: usize, reasons: &[String], actions: &[String]) {
        let (previous, mut earlier) = self.last.take().unzip();
        let mut triggers = std::mem::take(&mut self.triggers);
        if reasons.iter().any(|reason| reason == CONTINUED) {
            let new: Vec<_> =
                earlier.iter().flatten().filter(|at| !self.postponed.contains(at)).collect();
            self.postponed.extend(new);
            if reasons.len() == 1 {
                triggers.splice(..0, self.postponed.iter().copied());
            }
        } else {
            self.unfinished.clear();
            self.postponed.clear();
        }
        self.unfinished.extend(previous);
        if triggers.is_empty() && reasons.iter().any(|reason| reason == CONFIGURATION_CHANGED) {
            // This plan is due to a configuration change, but none was recorded since the previous
            // plan. The change arrived while that plan was being computed, so take it from that
            // plan's triggers.
            triggers = earlier.take().unwrap_or_default();
            triggers.retain(|at| matches!(entries[*at].event, Some(JournalEvent::Changed { .. })));
        }
        for action in actions.iter().filter_map(|action| PlannedAction::parse(action)) {
            let key = (action.name.to_owned(), action.resource.to_owned(), action.node.to_owned());
            let repeated = self.open.remove(&key).filter(|(by, _)| self.unfinished.contains(by));
            let cause = repeated.map(|(_, cause)| cause);
            let cause = cause.or_else(|| choose(entries, plan, &triggers, &key, self.scope));
            self.open.extend(cause.map(|cause| (key, (plan, cause))));
        }
        self.last = Some((plan, triggers));
    }

    /// Returns the cause of an action that no plan lists. It is attributed to the last plan if that
    /// plan's list of actions was truncated.
    fn unlisted(&self, entries: &[Entry], key: &ActionKey) -> Option<Cause> {
        let (plan, triggers) = self.last.as_ref()?;
        let Some(JournalEvent::Plan { actions, .. }) = &entries[*plan].event else { return None };
        let is_cut = actions.len() > PlannedAction::LISTED_MAX;
        is_cut.then(|| choose(entries, *plan, triggers, key, self.scope)).flatten()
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
    let (action, resource, node) = key;
    let triggers = || triggers.iter().map(|at| &entries[*at]);
    let last = |matches: &dyn Fn(&JournalEvent) -> bool| {
        triggers().rfind(|entry| entry.event.as_ref().is_some_and(matches))
    };
    let is_about_node = |event: &JournalEvent| match event {
        // Check the subjects of a configuration change instead of its text, because a constraint of
        // an unrelated resource can mention the node too.
        JournalEvent::Changed { subjects, .. } if !subjects.is_empty() => subjects.contains(node),
        event => event.concerns(node),
    };
    let scope = scope.filter(|scope| scope.is_own(resource));
    // Prefer other events to a fencing, which is only a consequence of the real cause, such as a
    // lost node.
    let is_consequence = |entry: &&Entry| matches!(entry.event, Some(JournalEvent::Fenced { .. }));
    let is_stop = matches!(action.as_str(), "stop" | "demote");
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
