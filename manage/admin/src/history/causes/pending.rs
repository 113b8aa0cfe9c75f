//! Collects the events that may trigger a plan, and passes them to the plan that they trigger.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use model::journal::{JournalEvent, Reason};
use model::{BootId, OcfCode, base_id};

use super::choice::{Plan, Trigger, Triggers};
use crate::history::entry::Entry;

/// The number of reasons after which a DC stops adding more to a plan.
const REASONS_MAX: usize = 8;

/// An event that no plan has followed yet.
struct Waiting<'a> {
    entry: &'a Entry,
    event: &'a JournalEvent,
    /// The resources that were active on the event's node, if that is known.
    resources: Option<Rc<BTreeSet<&'a str>>>,
    /// `true` for the first join of a node in the history, which may have been a member before.
    is_first_join: bool,
}

#[derive(Default)]
pub(super) struct Pending<'a> {
    events: Vec<Waiting<'a>>,
    /// The active resources of each node on which an operation has run.
    active: BTreeMap<&'a str, Rc<BTreeSet<&'a str>>>,
    boots: BTreeMap<&'a str, BootId>,
}

impl<'a> Pending<'a> {
    pub(super) fn add(&mut self, entry: &'a Entry) {
        let Some(event) = &entry.event else { return };
        let (mut is_first_join, mut resources) = (false, None);
        match event {
            JournalEvent::Operation { resource, node, action, rc, interval_ms, .. } => {
                let active = Rc::make_mut(self.active.entry(node.as_str()).or_default());
                let id = base_id(resource.as_str());
                match (action.as_str(), OcfCode::from_code(*rc), interval_ms) {
                    ("stop", OcfCode::Ok, _) | ("monitor", OcfCode::NotRunning, 0) => {
                        active.remove(id);
                    }
                    (
                        "start" | "migrate_from" | "monitor",
                        OcfCode::Ok | OcfCode::RunningPromoted,
                        _,
                    ) => {
                        active.insert(id);
                    }
                    _ => {}
                }
            }
            JournalEvent::Joined { node, boot, .. } => {
                let earlier = self.boots.insert(node.as_str(), *boot);
                is_first_join = earlier.is_none();
                if earlier.is_some_and(|earlier| earlier != *boot) {
                    self.active.insert(node.as_str(), Rc::default());
                }
            }
            JournalEvent::Lost { node, .. } | JournalEvent::Fenced { node, .. } => {
                resources = self.active.get(node.as_str()).cloned();
            }
            _ => {}
        }
        if event.may_trigger_plan() {
            self.events.push(Waiting { entry, event, resources, is_first_join });
        }
    }

    /// Removes the events that `plan` follows, and adds its triggers to `triggers`.
    pub(super) fn hand_over(&mut self, plan: Plan<'a>, triggers: &mut Triggers<'a>) {
        let (events, later) =
            std::mem::take(&mut self.events).into_iter().partition(|one| one.precedes(plan));
        self.events = later;
        let events: Vec<Waiting<'a>> = events;
        let is_takeover = plan.is_takeover();
        let is_read = |number: &u64| events.iter().any(|one| one.entry.id.number == *number);
        if plan.reasons.len() >= REASONS_MAX || !plan.entry.caused_by.iter().flatten().all(is_read)
        {
            triggers.note_unknown();
        }
        let (named, others): (Vec<_>, Vec<_>) = events.iter().partition(|one| one.triggers(plan));
        let mut is_explained = !is_takeover;
        for one in &named {
            let is_membership =
                matches!(one.event, JournalEvent::Lost { .. } | JournalEvent::Joined { .. });
            // All members report to a new DC. Any other report that needs a plan has news.
            let is_report =
                one.entry.is_arrival == Some(false) || (is_takeover && one.is_first_join);
            if !is_report {
                is_explained |= is_membership;
                triggers.add(Trigger::event(one.entry, one.resources.clone(), is_takeover));
            } else if !is_takeover {
                triggers.note_unknown();
            }
        }
        // A new DC also responds to the events that its predecessor had no time for.
        let is_left_over = |one: &&Waiting<'_>| {
            use JournalEvent::{Changed, LeaveAsked, Operation};
            matches!(one.event, Changed { .. } | LeaveAsked { .. } | Operation { .. })
        };
        if !is_explained || (is_takeover && others.iter().any(is_left_over)) {
            triggers.note_unknown();
        }
        let is_recorded = |reason: &Reason| named.iter().any(|one| reason.names(one.event));
        for reason in plan.reasons.iter().filter(|reason| !is_recorded(reason)) {
            triggers.add_reason(reason, plan);
        }
    }
}

impl Waiting<'_> {
    /// Returns `true` if `plan` is the first plan of the event's side after the event.
    fn precedes(&self, plan: Plan<'_>) -> bool {
        let sees =
            |one: &Entry, other: &Entry| other.recorder().is_some_and(|name| one.is_seen_by(name));
        self.entry.id.by == plan.entry.id.by
            || (plan.entry.has_quorum()
                && (sees(plan.entry, self.entry)
                    || (plan.is_takeover() && sees(self.entry, plan.entry))))
    }

    fn triggers(&self, plan: Plan<'_>) -> bool {
        let (id, links) = (self.entry.id, plan.entry.caused_by.as_ref());
        let is_own = id.by == plan.entry.id.by;
        let is_relevant = match self.event {
            // Another node, or this one before it had quorum, may have recorded the loss.
            JournalEvent::Lost { node, .. }
                if !is_own || self.entry.has_quorum() != plan.entry.has_quorum() =>
            {
                let is_back =
                    plan.entry.recorder().is_some() && plan.entry.is_seen_by(node.as_str());
                plan.is_takeover() && !is_back && (is_own || self.entry.has_quorum())
            }
            _ => is_own,
        };
        is_relevant
            && (!is_own || links.is_none_or(|links| links.contains(&id.number)))
            && self.event.is_trigger_of(plan.reasons)
    }
}
