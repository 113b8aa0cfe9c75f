//! Finds the cause of each resource operation in the event history.
//!
//! 1. An event triggers the next plan if that plan names it among its reasons.
//! 2. An action keeps its cause while the following plans repeat it, also under a new DC.
//! 3. The triggers of a plan end when it is complete. Until then, they compete with those of the
//!    following plans.
//! 4. If several triggers could have led to an action, and the events do not show which, the action
//!    has no cause.

mod choice;
mod pending;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use model::journal::{ActionList, JournalEvent, PlannedAction};
use model::{AgentAction, Safeguard};

use super::entry::{Cause, Entry, EventId};
use super::scope::Scope;
use choice::{Action, Plan, Triggers, continues};
use pending::Pending;

/// The maximum time after a plan within which another one is taken to continue its work, if the
/// events between them may be missing.
const GAP_MAX_MS: u64 = 5 * 60 * 1_000;

/// The work of one DC that may be unfinished.
#[derive(Clone, Default)]
struct Work<'a> {
    last: Option<Plan<'a>>,
    /// `true` if the last plan has no actions left.
    is_complete: bool,
    triggers: Triggers<'a>,
    /// The plans whose actions the next plan may repeat.
    unfinished: Vec<EventId>,
    /// The planned actions that have no result yet, each with its last plan and its cause.
    open: BTreeMap<Action<'a>, (EventId, Option<Cause>)>,
    /// `true` from the beginning of a term of office until its first plan.
    is_new_term: bool,
    /// `true` if the scheduler has failed since the last plan. The reasons of that run are lost.
    has_failed: bool,
}

/// The causes of the actions of one plan.
struct Planned<'a> {
    plan: Plan<'a>,
    listed: BTreeMap<Action<'a>, Option<Cause>>,
    /// The triggers, if the plan has more actions than its event lists.
    triggers: Option<Triggers<'a>>,
}

#[derive(Default)]
struct Tracer<'a> {
    is_contiguous: bool,
    /// The requested resources and their dependencies, if they are known.
    scope: Option<&'a Scope>,
    pending: Pending<'a>,
    /// The work of each node, by its ID.
    work: BTreeMap<u32, Work<'a>>,
    /// The node that made the last plan with quorum.
    last_dc: Option<u32>,
    plans: BTreeMap<EventId, Planned<'a>>,
    /// The stops that end a split brain, each with the event that announced it.
    reunion: BTreeMap<Action<'a>, &'a Entry>,
}

/// Sets the cause of each operation in `entries`. `is_contiguous` is `false` if events are missing
/// in between.
pub(super) fn assign(entries: &mut [Entry], is_contiguous: bool, scope: Option<&Scope>) {
    // A node numbers its events in the order in which it acts, and the numbers follow its clock.
    let mut order: Vec<usize> = (0..entries.len()).collect();
    order.sort_by_key(|at| entries[*at].id.number);
    let causes: Vec<(usize, Cause)> = {
        let mut tracer = Tracer { is_contiguous, scope, ..Tracer::default() };
        order.into_iter().filter_map(|at| Some((at, tracer.visit(&entries[at])?))).collect()
    };
    for (at, cause) in causes {
        entries[at].cause = Some(cause);
    }
}

impl<'a> Tracer<'a> {
    /// Processes the next event. Returns its cause if it is an operation.
    fn visit(&mut self, entry: &'a Entry) -> Option<Cause> {
        self.pending.add(entry);
        let by = entry.id.by;
        let work = self.work.entry(by).or_default();
        match entry.event.as_ref()? {
            JournalEvent::Plan { plan, reasons, actions } => {
                self.add_plan(Plan { entry, number: *plan, reasons, actions });
            }
            JournalEvent::Operation { resource, node, action, .. } if action != "monitor" => {
                let action = Action::new(action.as_str().into(), resource.as_str(), node.as_str());
                return self.close(entry, &action);
            }
            JournalEvent::Finished { plan, skipped, .. } => {
                // The work that waits for a failed fencing continues when that succeeds.
                let is_blocked = |last: &Plan<'_>| *skipped > 0 && fences(last.actions);
                work.is_complete |=
                    work.last.is_some_and(|last| last.number == *plan && !is_blocked(&last));
            }
            JournalEvent::PlanFailed { .. } => work.has_failed = true,
            JournalEvent::TookOver { .. } => {
                work.is_new_term = true;
                self.reunion.retain(|_, healed| healed.id.by != by);
            }
            JournalEvent::Lost { node, .. } => {
                self.reunion.retain(|stop, _| stop.node != node.as_str());
            }
            JournalEvent::SplitHealed { node, resources, .. } => {
                for resource in resources {
                    let stop = Action::new(AgentAction::Stop, resource.as_str(), node.as_str());
                    self.reunion.insert(stop, entry);
                }
            }
            _ => {}
        }
        None
    }

    fn add_plan(&mut self, plan: Plan<'a>) {
        let id = plan.entry.id;
        let own = self.work.remove(&id.by).unwrap_or_default();
        let has_failed = own.has_failed;
        let mut work = self.continued_work(plan, own);
        work.triggers.begin_plan(work.last);
        self.pending.hand_over(plan, &mut work.triggers);
        if has_failed {
            work.triggers.note_unknown();
        }
        let mut listed = BTreeMap::new();
        for action in plan.operations() {
            let cause = match work.open.get(&action) {
                Some((_, cause)) => cause.clone(),
                None => work.triggers.choose(plan, &action, self.scope),
            };
            work.open.insert(action.clone(), (id, cause.clone()));
            listed.insert(action, cause);
        }
        if !plan.actions.is_empty() {
            let triggers = (plan.actions.omitted > 0).then(|| work.triggers.clone());
            self.plans.insert(id, Planned { plan, listed, triggers });
        }
        if plan.entry.has_quorum() {
            self.last_dc = Some(id.by);
            // The other members no longer decide, so their earlier work has ended.
            let is_member = |last: Plan<'_>| {
                last.entry.recorder().is_some_and(|name| plan.entry.is_seen_by(name))
            };
            self.work.retain(|_, other| !other.last.is_some_and(is_member));
        }
        let work = Work {
            last: Some(plan),
            is_complete: plan.actions.is_empty(),
            is_new_term: false,
            has_failed: false,
            ..work
        };
        self.work.insert(id.by, work);
    }

    /// Returns the earlier work that `plan` continues. `own` is the work of the node that made it.
    fn continued_work(&self, plan: Plan<'a>, own: Work<'a>) -> Work<'a> {
        let is_takeover = own.is_new_term || plan.is_takeover();
        let predecessor = self.last_dc.filter(|dc| is_takeover && *dc != plan.entry.id.by);
        let mut work = match predecessor {
            _ if own.has_failed => Work::default(),
            Some(dc) => self.work.get(&dc).cloned().unwrap_or_default(),
            None => own,
        };
        let Some(last) = work.last else { return work };
        if predecessor.is_some() && !last.entry.sees(plan.entry) && !plan.entry.sees(last.entry) {
            // The two sides of a split work independently, and each has lost the other.
            let mut work = Work::default();
            work.triggers.note_unknown();
            return work;
        }
        if is_takeover && !(last.entry.has_quorum() && plan.entry.has_quorum()) {
            return Work::default();
        }
        let gap_ms = plan.entry.time.unix_ms().abs_diff(last.entry.time.unix_ms());
        let may_have_ended = (is_takeover || !self.is_contiguous) && gap_ms > GAP_MAX_MS;
        // A node continues only its own plans, such as those that it made without quorum.
        if predecessor.is_some() || !plan.reasons.iter().any(continues) {
            // A plan that leaves resources to a continuation has no event for its end.
            let has_results = work.open.values().all(|(id, _)| *id != last.entry.id);
            let is_done = has_results && last.actions.omitted == 0 && !fences(last.actions);
            if (work.is_complete || is_done || may_have_ended)
                && Safeguard::CausesExpire.is_enabled()
            {
                return Work::default();
            }
            work.unfinished.clear();
        }
        work.unfinished.push(last.entry.id);
        work.open.retain(|_, (plan, _)| work.unfinished.contains(plan));
        work
    }

    /// Returns the cause of an operation that has ended.
    fn close(&mut self, entry: &Entry, action: &Action<'a>) -> Option<Cause> {
        if let Some(stop) = action.stop_of_started() {
            // The instance of the split has ended, even if no DC has recorded its stop.
            self.reunion.remove(&stop);
        }
        let work = self.work.entry(entry.id.by).or_default();
        let open = work.open.remove(action).filter(|_| !work.is_new_term && !work.is_complete);
        if let Some(healed) = self.reunion.remove(action) {
            return Some(choice::cause_from(healed, "it ran on both nodes".to_owned()));
        }
        let plan = match (entry.caused_by.as_deref(), open) {
            (Some(links), _) => EventId { number: *links.first()?, ..entry.id },
            (None, Some((_, cause))) => return cause,
            // Released versions link nothing, and list only some actions of a long plan.
            (None, None) => {
                let is_running = self.is_contiguous && !work.is_complete && !work.is_new_term;
                let is_long =
                    |last: &Plan<'_>| last.entry.caused_by.is_none() && last.actions.omitted > 0;
                work.last.filter(|last| is_running && is_long(last))?.entry.id
            }
        };
        let Planned { plan, listed, triggers } = self.plans.get(&plan)?;
        match listed.get(action) {
            Some(cause) => cause.clone(),
            None => triggers.as_ref()?.choose(*plan, action, self.scope),
        }
    }
}

fn fences(actions: &ActionList) -> bool {
    actions.listed.iter().any(|action| matches!(action, PlannedAction::Fence(_)))
}
