//! Keeps the ends of the tickets' grants, and decides when each stop or demotion is due.
//!
//! Executors do not talk to each other. A step that may be under way on another host therefore
//! counts as done when its timeout has passed. The same times leave a DC room for its own plan, so
//! an executor acts only if that plan is late.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use model::grant::{GRACE_MS, GrantEnd, Grants, Release, Step};
use model::{AgentAction, Monotonic, Operation, ResourceId, base_id};

use super::gate::Refusal;
use super::lane::Job;

/// The time for which a start or promotion may still run after the end of its grant. Together with
/// the 2 s between SIGTERM and SIGKILL, it is less than [`GRACE_MS`].
const ABORT_MS: u64 = 1_000;

/// The interval at which the node daemon is told the time, so that the clocks do not drift apart.
const CLOCK_INTERVAL_MS: u64 = 10_000;

/// The time of a step whose end only an event can show.
const UNKNOWN: Monotonic = Monotonic(u64::MAX);

/// The state that lets the next executor of this boot enforce the grants without a node daemon.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedGrants {
    grants: Arc<Grants>,
    #[serde(default)]
    aborts: Vec<Abort>,
}

/// A start or promotion that was killed for a lost ticket, until its result is acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Abort {
    call_id: i64,
    /// The key of the operation, because a later executor may use the call ID again.
    transition_key: String,
    /// The action that undoes the operation, and its timeout.
    undo: (Release, u64),
}

/// An active resource that needs a ticket. Each one is stored by itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// A probe with the meta attributes of the resource. Its parameters are stored elsewhere.
    pub(super) template: Operation,
    pub(super) is_promoted: bool,
}

/// The state of a step's resources on this host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Presence {
    /// No resource has the role that the step ends.
    Absent,
    /// A resource has that role, but the step has failed.
    Released,
    /// The step has not begun or not ended.
    Holding,
}

/// The action that a step calls for now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Due {
    /// A running start or promotion must end.
    Abort,
    /// The stop or demotion must begin, too.
    Release,
}

#[derive(Clone, Copy, Debug, Default)]
struct Progress {
    /// The first end of the step's tickets, but no earlier than the time at which it became known.
    end: Option<Monotonic>,
    /// The time after `end` since which a resource is known to be active here.
    found_at: Option<Monotonic>,
    /// `true` if a resource was active here after `end`.
    was_here: bool,
}

/// The grants that this executor enforces.
#[derive(Clone, Debug, Default)]
pub(super) struct GrantWatch {
    grants: Arc<Grants>,
    /// The progress of each step.
    progress: Vec<Progress>,
    aborts: Vec<Abort>,
    saved: SavedGrants,
    saved_holders: BTreeMap<ResourceId, Holder>,
    /// The resources that the executor has stopped or demoted since a DC last asked for the history.
    unreported: BTreeSet<ResourceId>,
    is_connected: bool,
    /// The time of the next report of the clock, if the connected node daemon understands it.
    clock_due: Option<Monotonic>,
    review_due: Option<Monotonic>,
}

/// Returns `true` if a step acts on `resource`.
pub(super) fn covers(step: &Step, resource: &ResourceId) -> bool {
    step.resources.iter().any(|id| id.as_str() == base_id(resource.as_str()))
}

/// Returns the action that gives a resource the role which `release` ends.
pub(super) fn activation(release: Release) -> AgentAction {
    match release {
        Release::Demote => AgentAction::Promote,
        Release::Stop => AgentAction::Start,
    }
}

impl GrantWatch {
    pub(super) fn grants(&self) -> Arc<Grants> {
        Arc::clone(&self.grants)
    }

    pub(super) fn has_timer(&self) -> bool {
        self.review_due.is_some()
    }

    /// Replaces the grants. An end that is already past counts from `now`, so the DC has its grace.
    pub(super) fn replace(&mut self, now: Monotonic, mut grants: Grants) {
        for (ticket, end) in grants.ends.iter_mut().filter(|(_, end)| **end == GrantEnd::Unknown) {
            *end = self.grants.ends.get(ticket).copied().unwrap_or(GrantEnd::Unknown);
        }
        let former = self.grants.steps.iter().zip(&self.progress);
        let ended: BTreeMap<(&str, Release), Progress> = former
            .filter(|(_, progress)| progress.end.is_some_and(|end| end <= now))
            .map(|(step, progress)| ((step.name.as_str(), step.release), *progress))
            .collect();
        let end_of = |ticket: &String| match grants.ends.get(ticket)? {
            GrantEnd::At(end) => Some(*end),
            GrantEnd::Unknown | GrantEnd::Never => None,
        };
        let progress = grants.steps.iter().map(|step| {
            let end = step.tickets.iter().filter_map(end_of).min();
            let known = ended.get(&(step.name.as_str(), step.release)).copied();
            let fresh = Progress { end: end.map(|end| end.max(now)), ..Progress::default() };
            known.filter(|_| end.is_some_and(|end| end <= now)).unwrap_or(fresh)
        });
        self.progress = progress.collect();
        self.grants = Arc::new(grants);
    }

    /// Continues with the grants of the previous executor.
    pub(super) fn restore(&mut self, now: Monotonic, saved: SavedGrants) {
        self.replace(now, Grants::clone(&saved.grants));
        self.aborts.clone_from(&saved.aborts);
        self.saved = saved;
    }

    /// Returns the state for the next executor, if it has changed.
    pub(super) fn take_unsaved(&mut self) -> Option<SavedGrants> {
        let state = SavedGrants { grants: self.grants(), aborts: self.aborts.clone() };
        (state != self.saved).then(|| {
            self.saved = state.clone();
            state
        })
    }

    /// Returns the resources that are stored as holders.
    pub(super) fn saved_holders(&self) -> impl Iterator<Item = &ResourceId> {
        self.saved_holders.keys()
    }

    /// Records the stored state of a resource. Returns `true` if that has changed.
    pub(super) fn note_holder(&mut self, resource: &ResourceId, holder: Option<&Holder>) -> bool {
        let former = match holder {
            Some(holder) => self.saved_holders.insert(resource.clone(), holder.clone()),
            None => self.saved_holders.remove(resource),
        };
        former.as_ref() != holder
    }

    /// Records that `job` is killed, and must be followed by `undo`.
    pub(super) fn note_abort(&mut self, job: &Job, undo: (Release, u64)) {
        let transition_key = job.operation.transition_key.clone();
        self.aborts.push(Abort { call_id: job.call_id, transition_key, undo });
    }

    /// Returns the action that undoes `job` and its timeout, if an executor has aborted `job`.
    pub(super) fn undo_for(&self, job: &Job) -> Option<(Release, u64)> {
        let is_job = |abort: &&Abort| {
            abort.call_id == job.call_id && abort.transition_key == job.operation.transition_key
        };
        self.aborts.iter().find(is_job).map(|abort| abort.undo)
    }

    /// Forgets the aborts of these calls. Returns `true` if there were any.
    pub(super) fn forget_aborts(&mut self, calls: &[i64]) -> bool {
        let before = self.aborts.len();
        self.aborts.retain(|abort| !calls.contains(&abort.call_id));
        self.aborts.len() != before
    }

    /// Records a change of the connection. The next node daemon may be of an earlier version.
    pub(super) fn set_connected(&mut self, is_connected: bool) {
        (self.is_connected, self.clock_due) = (is_connected, None);
    }

    /// Starts or ends the reports of the clock. The first one is due at once.
    pub(super) fn set_clock_wanted(&mut self, now: Monotonic, is_wanted: bool) {
        self.clock_due = is_wanted.then_some(now);
    }

    /// Returns `true` if the clock must be reported now, and schedules the next report.
    pub(super) fn take_clock_due(&mut self, now: Monotonic) -> bool {
        let is_due = self.clock_due.is_some_and(|due| due <= now);
        if is_due {
            self.clock_due = Some(now + CLOCK_INTERVAL_MS);
        }
        is_due
    }

    /// Returns the next time at which something is due.
    pub(super) fn due(&self) -> Option<Monotonic> {
        self.clock_due.into_iter().chain(self.review_due).min()
    }

    /// Returns the steps that the end of a grant has made necessary.
    pub(super) fn ended(&self, now: Monotonic) -> impl Iterator<Item = &Step> {
        let all = self.grants.steps.iter().zip(&self.progress);
        all.filter(move |(_, one)| one.end.is_some_and(|end| end <= now)).map(|(step, _)| step)
    }

    /// Checks an operation that a DC has sent.
    ///
    /// A monitor or demotion would fail if the executor has stopped the resource meanwhile. After
    /// its refusal, the DC asks for the history and plans again.
    pub(super) fn admit(&mut self, now: Monotonic, operation: &Operation) -> Result<(), Refusal> {
        let Operation { resource, action, interval_ms, .. } = operation;
        let forbids = |step: &Step| activation(step.release) == *action && covers(step, resource);
        if self.ended(now).any(forbids) {
            return Err(Refusal::NoTicket);
        }
        let needs_state = *interval_ms > 0 || *action == AgentAction::Demote;
        if needs_state && self.unreported.contains(resource) {
            return Err(Refusal::StateChanged);
        }
        if matches!(action, AgentAction::Start | AgentAction::Promote) {
            self.unreported.remove(resource);
        }
        Ok(())
    }

    /// Records that the executor stops or demotes a resource by itself.
    pub(super) fn note_release(&mut self, resource: ResourceId) {
        self.unreported.insert(resource);
    }

    /// Records that a DC has asked for the history.
    pub(super) fn note_join(&mut self) {
        self.unreported.clear();
    }

    /// Returns the positions of the steps that call for an action. `presence` has the state of each
    /// step that [`Self::ended`] returns.
    pub(super) fn review(&mut self, now: Monotonic, presence: &[Presence]) -> Vec<(usize, Due)> {
        let mut presence = presence.iter().copied();
        let mut done_at: Vec<Option<Monotonic>> = Vec::with_capacity(self.progress.len());
        let mut times: Vec<Monotonic> = Vec::new();
        let mut due = Vec::new();
        for (step, progress) in self.grants.steps.iter().zip(&mut self.progress) {
            let Some(end) = progress.end.filter(|end| *end <= now) else {
                times.extend(progress.end);
                done_at.push(None);
                continue;
            };
            let presence = presence.next().unwrap_or(Presence::Absent);
            let is_here = presence != Presence::Absent;
            progress.found_at = is_here.then_some(progress.found_at.unwrap_or(now));
            progress.was_here |= is_here;
            let since = progress.found_at.unwrap_or(end);
            let earlier = step.after.iter().filter_map(|at| done_at.get(*at).copied().flatten());
            let begin = earlier.fold(since + GRACE_MS, Monotonic::max) + step.guest_ms;
            if presence == Presence::Holding {
                let stages = [(since + ABORT_MS, Due::Abort), (begin, Due::Release)];
                let reached = stages.iter().filter(|(at, _)| *at <= now).map(|(_, stage)| *stage);
                due.extend(reached.max().map(|stage| (done_at.len(), stage)));
                times.extend(stages.map(|(at, _)| at));
                done_at.push(Some(UNKNOWN));
            } else if progress.was_here && !self.is_connected {
                // No DC can send the next step, so nothing is gained by waiting for it.
                done_at.push(Some(begin));
            } else {
                done_at.push(Some(begin + step.timeout_ms));
            }
        }
        self.review_due = times.into_iter().filter(|at| now < *at && *at < UNKNOWN).min();
        due
    }
}
