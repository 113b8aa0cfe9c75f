//! Tracks requests to the scheduler and the outcome of the last plan.

use std::sync::Arc;

use cib::Element;
use model::journal::{PlannedAction, Reason};
use model::{Monotonic, WallTime};

use crate::core::interface::Now;
use crate::core::relations::Relations;

/// The maximum time for which plans are discarded because the cluster changed while they were
/// computed. After that, such a plan is executed as if it had arrived before the change, so that
/// constant changes cannot block all progress.
const DISCARD_STALE_MS: u64 = 1_000;

/// The time after which the controller stops waiting for the scheduler's response. This is only a
/// fallback for a lost response, because the I/O layer enforces the scheduler's actual time limit.
const RESPONSE_TIMEOUT_MS: u64 = 120_000;

/// The initial retry delay after a scheduler failure. A retry can succeed, because the scheduler
/// may just have run out of memory or time. The delay doubles up to the recheck interval.
const RETRY_DELAY_MS: u64 = 15_000;

/// The pause between two continuations, as a multiple of the time that the first one took.
const REST_FACTOR: u64 = 2;

/// The maximum number of reasons that are logged for one plan.
const REASONS_MAX: usize = 8;

/// The urgency of a request for a new plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::core) enum Urgency {
    /// Plan immediately and stop executing the current plan. Used for recovery.
    Now,
    /// Plan after a short delay, so that related changes are handled in one plan.
    Soon,
    /// Plan after a longer delay, unless another change requires a plan sooner. The current plan
    /// continues until then.
    Later,
}

/// The state of the controller's requests to the scheduler.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Planning {
    request: Request,
    /// The number of plans requested.
    plans: u64,
    /// The number of transitions started.
    transitions: u64,
    /// The error of the last scheduler run, if it failed.
    failure: Option<String>,
    /// The reasons of a plan that has failed. They are also reasons of the next one.
    unplanned: Vec<Reason>,
    /// The number of consecutive scheduler failures.
    failures: u32,
    /// The actions that could not run in the last plan because of a dependency cycle.
    cycle: Vec<PlannedAction>,
    /// The earliest time of the next continuation. While many operations end one after another, the
    /// scheduler must leave the processor to the agents.
    rests_until: Monotonic,
    /// The time of the next periodic recheck.
    recheck_at: Option<Monotonic>,
    /// `true` if this node has executed a plan since it became the DC, or if members could already
    /// run resources at that time.
    has_begun: bool,
}

/// The state of the request for the next plan.
#[derive(Clone, Debug, Default)]
enum Request {
    /// No plan is needed.
    #[default]
    Idle,
    /// A plan is needed but has not been requested yet.
    Wanted(Wanted),
    /// The scheduler is computing a plan.
    Asked(Asked),
}

#[derive(Clone, Debug)]
struct Wanted {
    /// The time at which to send the request to the scheduler.
    due: Monotonic,
    /// The time of the first change that requires this plan.
    first: Monotonic,
    reasons: Vec<Reason>,
    /// `true` if nothing has changed, so that the plan aborts no transition.
    is_continuation: bool,
}

/// A pending request to the scheduler.
#[derive(Clone, Debug)]
pub(in crate::core) struct Asked {
    plan: u64,
    pub(in crate::core) document: Arc<Element>,
    pub(in crate::core) wall: WallTime,
    at: Monotonic,
    first: Monotonic,
    pub(in crate::core) reasons: Vec<Reason>,
    /// The cluster changes that occurred after the request was sent to the
    /// scheduler.
    pub(in crate::core) later_changes: Vec<Reason>,
    /// `true` if the cluster has changed since the request in a way that forbids executing the
    /// resulting plan.
    void: bool,
    pub(in crate::core) relations: Relations,
    is_continuation: bool,
}

impl Asked {
    /// Returns `true` if the plan that answers this request must be discarded, because the cluster
    /// has changed in the meantime.
    pub(in crate::core) fn is_void(&self, now: Monotonic) -> bool {
        let patient = now.since(self.first) < DISCARD_STALE_MS;
        self.void || (!self.later_changes.is_empty() && patient)
    }
}

impl Planning {
    /// Resets all state except the plan and transition counters.
    pub(in crate::core) fn stop(&mut self) {
        *self = Self { plans: self.plans, transitions: self.transitions, ..Self::default() };
    }

    /// Marks the plan that the scheduler is computing to be discarded, even if stale plans have
    /// already been discarded for longer than `DISCARD_STALE_MS`.
    pub(in crate::core) fn discard_pending_plan(&mut self) {
        if let Request::Asked(asked) = &mut self.request {
            asked.void = true;
        }
    }

    /// Records that a plan is needed for `reason`, no later than `due`.
    pub(in crate::core) fn want(
        &mut self,
        now: Now,
        due: Monotonic,
        urgency: Urgency,
        reason: Reason,
    ) {
        match &mut self.request {
            Request::Idle => {
                let (first, reasons) = (now.monotonic, vec![reason]);
                self.request =
                    Request::Wanted(Wanted { due, first, reasons, is_continuation: false });
            }
            Request::Wanted(wanted) => {
                wanted.due = wanted.due.min(due);
                if std::mem::take(&mut wanted.is_continuation) {
                    (wanted.due, wanted.first) = (due, now.monotonic);
                    wanted.reasons.clear();
                }
                add(&mut wanted.reasons, reason);
            }
            Request::Asked(asked) => {
                asked.void |= urgency == Urgency::Now;
                add(&mut asked.later_changes, reason);
            }
        }
    }

    /// Schedules a new plan in place of the discarded plan `asked`. Its reasons are those of the
    /// discarded plan, plus the changes that occurred while that was computed.
    pub(in crate::core) fn want_again(&mut self, due: Monotonic, asked: Asked) {
        let (first, mut reasons) = (asked.first, asked.reasons);
        asked.later_changes.into_iter().for_each(|reason| add(&mut reasons, reason));
        self.request = Request::Wanted(Wanted { due, first, reasons, is_continuation: false });
    }

    /// Returns `true` if no plan is needed or being computed.
    pub(in crate::core) fn is_idle(&self) -> bool {
        matches!(self.request, Request::Idle)
    }

    /// Returns `true` if a plan is needed but has not been requested yet.
    pub(in crate::core) fn is_wanted(&self) -> bool {
        matches!(self.request, Request::Wanted(_))
    }

    /// Returns two times if a plan is needed but not due yet: when the first change made the plan
    /// necessary, and when the plan is due.
    pub(in crate::core) fn postponed(&self, now: Monotonic) -> Option<(Monotonic, Monotonic)> {
        let Request::Wanted(wanted) = &self.request else { return None };
        (wanted.due > now && !wanted.is_continuation).then_some((wanted.first, wanted.due))
    }

    /// Returns `true` if it is time to request a plan.
    pub(in crate::core) fn is_due(&self, now: Monotonic) -> bool {
        matches!(&self.request, Request::Wanted(wanted) if wanted.due <= now)
    }

    /// Returns the first change that the wanted plan is for. A continuation has none.
    pub(in crate::core) fn change(&self) -> Option<&Reason> {
        let Request::Wanted(wanted) = &self.request else { return None };
        wanted.reasons.first().filter(|_| !wanted.is_continuation)
    }

    /// Adds to the reasons of the wanted plan that the previous one has left work to it.
    pub(in crate::core) fn note_left_over(&mut self) {
        if let Request::Wanted(wanted) = &mut self.request {
            add(&mut wanted.reasons, Reason::Continued);
        }
    }

    /// Requests a plan that aborts no transition. No other plan may be pending.
    pub(in crate::core) fn want_continuation(&mut self, now: Monotonic, reason: Reason) {
        let (due, reasons) = (now.max(self.rests_until), vec![reason]);
        self.request = Request::Wanted(Wanted { due, first: due, reasons, is_continuation: true });
    }

    /// Records that a plan is being requested from the scheduler, and returns the plan's number.
    /// Returns `None` if no plan is waiting to be requested.
    pub(in crate::core) fn ask(
        &mut self,
        now: Now,
        document: Arc<Element>,
        relations: Relations,
    ) -> Option<u64> {
        let Request::Wanted(wanted) = &mut self.request else { return None };
        let (first, mut reasons) = (wanted.first, std::mem::take(&mut self.unplanned));
        wanted.reasons.drain(..).for_each(|reason| add(&mut reasons, reason));
        let is_continuation = wanted.is_continuation;
        self.plans += 1;
        self.request = Request::Asked(Asked {
            plan: self.plans,
            document,
            wall: now.wall,
            at: now.monotonic,
            first,
            reasons,
            later_changes: Vec::new(),
            void: false,
            relations,
            is_continuation,
        });
        Some(self.plans)
    }

    /// Returns the number of the requested plan if the request has timed out.
    pub(in crate::core) fn timed_out(&self, now: Monotonic) -> Option<u64> {
        let Request::Asked(asked) = &self.request else { return None };
        (now >= asked.at + RESPONSE_TIMEOUT_MS).then_some(asked.plan)
    }

    /// Returns `true` if the scheduler is computing `plan`, and that plan may still be executed.
    pub(in crate::core) fn is_asked(&self, plan: u64) -> bool {
        matches!(&self.request, Request::Asked(asked) if asked.plan == plan && !asked.void)
    }

    /// Removes and returns the pending request if it has the number `plan`.
    pub(in crate::core) fn take_asked(&mut self, plan: u64) -> Option<Asked> {
        match std::mem::take(&mut self.request) {
            Request::Asked(asked) if asked.plan == plan => Some(asked),
            other @ (Request::Idle | Request::Wanted(_) | Request::Asked(_)) => {
                self.request = other;
                None
            }
        }
    }

    /// Clears the failure state after a successful scheduler run.
    pub(in crate::core) fn succeeded(&mut self, now: Monotonic, asked: &Asked) {
        self.rests_until =
            now + if asked.is_continuation { REST_FACTOR * now.since(asked.at) } else { 0 };
        (self.failure, self.failures) = (None, 0);
    }

    /// Records a scheduler failure and schedules a retry. The delay is at most the recheck
    /// interval.
    pub(in crate::core) fn failed(
        &mut self,
        now: Monotonic,
        reason: String,
        unplanned: Vec<Reason>,
        recheck_ms: Option<u64>,
    ) {
        (self.failure, self.unplanned) = (Some(reason), unplanned);
        let pause = RETRY_DELAY_MS << self.failures.min(8);
        self.failures += 1;
        self.recheck_at = Some(now + recheck_ms.map_or(pause, |recheck| recheck.min(pause)));
    }

    /// Returns the error of the last scheduler run, if it failed.
    pub(in crate::core) fn failure(&self) -> Option<&str> {
        self.failure.as_deref()
    }

    /// Records the actions of a finished plan that form a dependency cycle.
    pub(in crate::core) fn note_cycle(&mut self, actions: Vec<PlannedAction>) {
        self.cycle = actions;
    }

    /// Returns the actions of the last plan that form a dependency cycle.
    pub(in crate::core) fn cycle(&self) -> &[PlannedAction] {
        &self.cycle
    }

    /// Records the start of a transition and returns its number.
    pub(in crate::core) fn begin_transition(&mut self) -> u64 {
        self.has_begun = true;
        self.transitions += 1;
        self.transitions
    }

    /// Returns the number of the last transition.
    pub(in crate::core) fn last_transition(&self) -> u64 {
        self.transitions
    }

    /// Records whether members could already run resources before this node became the DC.
    pub(in crate::core) fn note_resources(&mut self, had_resources: bool) {
        self.has_begun = had_resources;
    }

    /// Returns `true` if this node or an earlier DC has executed a plan.
    pub(in crate::core) fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Sets the time of the next periodic recheck. A continuation cannot postpone it, because it
    /// does not plan all resources.
    pub(in crate::core) fn recheck(&mut self, at: Option<Monotonic>, asked: &Asked) {
        self.recheck_at =
            self.recheck_at.filter(|_| asked.is_continuation).into_iter().chain(at).min();
    }

    /// Returns `true` if the periodic recheck is due, and clears its timer.
    pub(in crate::core) fn take_due_recheck(&mut self, now: Monotonic) -> bool {
        self.recheck_at.take_if(|at| now >= *at).is_some()
    }

    /// Returns the next time at which a plan, timeout or recheck is due.
    ///
    /// `not_before` is called if a plan is needed. It returns the earliest time at which the plan
    /// may be requested, or `None` if other deadlines determine that time.
    pub(in crate::core) fn deadline(
        &self,
        not_before: impl FnOnce() -> Option<Monotonic>,
    ) -> Option<Monotonic> {
        let next = match &self.request {
            Request::Idle => None,
            Request::Wanted(wanted) => not_before().map(|at| wanted.due.max(at)),
            Request::Asked(asked) => Some(asked.at + RESPONSE_TIMEOUT_MS),
        };
        next.into_iter().chain(self.recheck_at).min()
    }
}

fn add(reasons: &mut Vec<Reason>, reason: Reason) {
    if reasons.len() < REASONS_MAX && !reasons.contains(&reason) {
        reasons.push(reason);
    }
}
