//! Advances the newest run by one effect at a time.
//!
//! These rules make it safe to lose the driver at any moment:
//!
//! - Each decision is recorded before it takes effect, and only on the revision that it was based on.
//! - The record says which holds the configuration must have. Every driver removes all others.
//! - Each request to a host can be repeated. A fencing cannot, so only the driver that has recorded
//!   it requests it.
//! - A host promises to start the cluster again before it is taken down, so it needs no driver for that.
//! - The phases of an attempt only go forward, so that no node is stopped twice.
//! - A run that ends early still brings back the node or the service that it has taken down.
//! - A hold never keeps a service down.

mod phases;
mod record;
mod surprises;
#[cfg(test)]
mod tests;

use model::{ExitCode, Monotonic};
use pcs::cluster::upkeep::HookState;
use status::procedure::{Advance, Baseline, Finding, Holds, Ledger, Phase, Run, State, Task};

use crate::measure::StepEvents;
use crate::{Cluster, Hosts};

/// The time for which the cluster must be idle before it counts as settled. The DC needs a moment
/// to notice a change, and to store the events of its last operations.
const QUIET_MS: u64 = 300;

/// The pause before an effect is repeated.
const REPEAT_MS: u64 = 2_000;

/// The number of refusals of an effect after which the run stops.
const REFUSALS_MAX: u32 = 3;

/// Everything that the driver decides on. The fields must be read in this order.
#[derive(Clone, Copy, Debug)]
pub struct Facts<'a> {
    pub ledger: &'a Ledger,
    /// The state of the hook, if the [`Inquiry`] asks for it and the host responds.
    pub hook: Option<&'a HookState>,
    /// The responses of the hosts, if the [`Inquiry`] asks for them.
    pub hosts: &'a Hosts,
    /// The recent events, at least since the current step began.
    pub events: &'a [status::events::Event],
    pub cluster: &'a Cluster,
}

/// The requests to hosts whose responses belong into the next [`Facts`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inquiry {
    /// `true` to ask the hosts of all cluster nodes.
    pub hosts: bool,
    /// The only host that is needed, if any. Another one that is down must not delay the driver.
    pub only: Option<String>,
    pub hook: Option<HookRun>,
    /// The IDs of the boots that a fencing may end. Each host then makes or withdraws its promise to
    /// come back, before it responds.
    pub endangered_boots: Option<Vec<String>>,
}

/// One run of a hook on a node. A host runs it only once for each key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HookRun {
    pub node: String,
    pub name: String,
    pub key: String,
}

impl Inquiry {
    pub fn of(ledger: &Ledger) -> Self {
        let Some(run) = ledger.current().filter(|run| run.state.is_active()) else {
            return Self::default();
        };
        let has_target = run.step().is_some_and(|step| step.task.target().is_some());
        let task =
            run.step().map(|step| &step.task).filter(|task| matches!(task, Task::Restart { .. }));
        let only = task.and_then(Task::target).map(str::to_owned);
        let fences = run.step().is_some_and(|step| matches!(step.task, Task::Fence { .. }));
        let all = Self { hosts: has_target, ..Self::default() };
        match run.position.phase {
            // Only its boot ID may show that another node was down, if no member was left to notice.
            Phase::Check | Phase::Return => all,
            Phase::Fence => {
                let boots = run.position.baseline.iter().flat_map(|one| one.boots.values());
                Self { endangered_boots: Some(boots.cloned().collect()), ..all }
            }
            // After a failed fencing the promises expire instead, because a device can act late.
            Phase::Start if fences => Self { endangered_boots: Some(Vec::new()), ..all },
            Phase::Stop | Phase::Reboot | Phase::Boot | Phase::Start => Self { only, ..all },
            Phase::Hook => Self { only, hook: HookRun::of(run), ..all },
            Phase::Move | Phase::Verify | Phase::Undo => Self::default(),
        }
    }

    /// Returns `true` if the host of a node must be asked.
    pub fn asks(&self, node: &str) -> bool {
        self.hosts && self.only.as_ref().is_none_or(|only| only == node)
    }
}

impl HookRun {
    fn of(run: &Run) -> Option<Self> {
        let Task::Restart { node } = &run.step()?.task else { return None };
        // The time tells this run from one with the same number in an earlier log.
        let (time, position) = (run.start_time.unix_ms().unsigned_abs(), &run.position);
        let key = format!("{time}-{}-{}-{}", run.number, position.step, position.attempt);
        Some(Self { node: node.clone(), name: run.plan.settings.hook.clone()?, key })
    }
}

/// An input of the driver. The caller answers each effect before it polls again.
#[derive(Clone, Copy, Debug)]
pub enum Event<'a> {
    Poll(Facts<'a>),
    /// The last effect has succeeded.
    Done,
    /// The outcome of the last effect is unknown, or it may succeed later.
    Unsure,
    /// The last effect has failed for this reason.
    Refused(&'a str),
}

/// Returns `true` for an error after which a request may have been carried out, or may succeed a
/// moment later. The caller reports it as [`Event::Unsure`].
pub fn is_transient(code: ExitCode) -> bool {
    use ExitCode::{Disconnect, Indeterminate, NoDc, Old, Protocol, Quorum, TempFail};
    matches!(code, Disconnect | Indeterminate | NoDc | Old | Protocol | Quorum | TempFail)
}

/// Returns `true` if `events` begin before the step that has `baseline`.
pub fn reaches_back(baseline: &Baseline, events: &[status::events::Event]) -> bool {
    events.first().is_some_and(|first| {
        baseline.last_events.iter().any(|(by, last)| *by == first.by.0 && first.number <= *last)
    })
}

/// An action that the caller must perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Writes the progress to the log.
    Record(Box<Advance>),
    /// Makes these the only holds of the configuration.
    Hold(Holds),
    StartHook(HookRun),
    /// Stops the cluster on a node, whose host promises to start it again.
    Stop(String),
    /// Reboots a host if it still has this boot ID.
    Reboot {
        node: String,
        boot_id: String,
    },
    /// Starts the cluster on a node.
    Start(String),
    /// Forgets the failure of a resource on a node.
    Cleanup {
        resource: String,
        node: String,
    },
    /// Fences a node with the action `reboot`.
    Fence(String),
}

/// The progress of the fencing that this driver is responsible for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
enum Fencing {
    /// Another driver has recorded the fencing, or its outcome is unknown.
    #[default]
    Unknown,
    Due,
    Done,
    Failed(String),
}

/// The timers and results of the phase that a run is in.
#[derive(Clone, Debug, Default)]
struct Stay {
    /// The run, the step, the attempt and the phase.
    key: (u64, usize, u32, Phase),
    since: Monotonic,
    /// The last time at which the host reported that its hook runs.
    hook_seen: Option<Monotonic>,
    fencing: Fencing,
    /// `true` if a failure was cleaned up, a pin was given up, or the cluster has refused a request.
    has_tried_rescue: bool,
    has_had_pin: bool,
    /// The effects other than records, with their last times.
    sent: Vec<(Effect, Monotonic)>,
    /// The number of refused effects, and the last reason.
    refusals: (u32, String),
}

/// The state machine that advances runs. It is only needed on the node that acts as the DC.
#[derive(Debug, Default)]
pub struct Driver {
    stay: Stay,
    /// The effect that has not been answered yet.
    pending: Option<Effect>,
    /// The revision that this driver's record of a fencing has produced.
    fencing_revision: Option<u64>,
    /// The time since which the cluster has been idle, and the number of operations by then.
    quiet: Option<(Monotonic, usize)>,
}

/// The facts of one poll, with the driver's timers.
struct Poll<'a> {
    facts: Facts<'a>,
    run: &'a Run,
    task: &'a Task,
    events: StepEvents,
    fencing: &'a Fencing,
    has_tried_rescue: bool,
    /// The time in the current phase.
    elapsed_ms: u64,
    /// The time in this phase since the host last reported that its hook runs.
    hook_silent_ms: u64,
    /// The time for which the cluster has been idle.
    quiet_ms: u64,
}

impl Poll<'_> {
    fn is_settled(&self) -> bool {
        self.quiet_ms >= QUIET_MS
    }

    /// Returns `true` if the run must not begin anything new.
    fn is_ending(&self) -> bool {
        self.run.state != State::Running
    }
}

impl Driver {
    /// Handles an event, and appends at most one effect.
    pub fn handle(&mut self, now: Monotonic, event: Event<'_>, out: &mut Vec<Effect>) {
        match (event, self.pending.take()) {
            (Event::Poll(facts), _) => {
                self.pending = self.decide(now, facts).filter(|effect| self.admit(now, effect));
                out.extend(self.pending.clone());
            }
            (Event::Done, Some(Effect::Record(advance))) => {
                let is_due =
                    advance.position.phase == Phase::Fence && self.stay.key.3 != Phase::Fence;
                self.fencing_revision = is_due.then_some(advance.revision + 1);
            }
            (Event::Done, Some(Effect::Fence(_))) => self.stay.fencing = Fencing::Done,
            (Event::Refused(reason), Some(Effect::Fence(_))) => {
                self.stay.fencing = Fencing::Failed(reason.to_owned());
            }
            (Event::Refused(_), Some(Effect::Record(_)) | None)
            | (Event::Done | Event::Unsure, _) => {}
            (Event::Refused(reason), Some(_)) => {
                self.stay.refusals = (self.stay.refusals.0 + 1, reason.to_owned());
                self.stay.has_tried_rescue = true;
            }
        }
    }

    /// Notes an effect, and returns `false` if it was sent only a moment ago.
    fn admit(&mut self, now: Monotonic, effect: &Effect) -> bool {
        if matches!(effect, Effect::Record(_)) {
            return true;
        }
        self.stay.sent.retain(|(_, time)| now.since(*time) < REPEAT_MS);
        if self.stay.sent.iter().any(|(sent, _)| sent == effect) {
            return false;
        }
        if matches!(effect, Effect::Fence(_)) {
            self.stay.fencing = Fencing::Unknown;
        }
        self.stay.has_tried_rescue |= matches!(effect, Effect::Cleanup { .. });
        self.stay.sent.push((effect.clone(), now));
        self.quiet = None;
        true
    }

    fn decide(&mut self, now: Monotonic, facts: Facts<'_>) -> Option<Effect> {
        let Facts { ledger, cluster, .. } = facts;
        let has_log = cluster.info.dc_has_log;

        let run = ledger.current().filter(|_| ledger.needs_driver());
        let Some((run, step)) = run.and_then(|run| Some((run, run.step()?))) else {
            let none = Holds::default();
            return (has_log && !none.are_in(&cluster.cib)).then_some(Effect::Hold(none));
        };
        let position = &run.position;
        let key = (run.number, position.step, position.attempt, position.phase);
        if key != self.stay.key {
            let is_due = self.fencing_revision.take() == Some(ledger.revision);
            let fencing = if is_due { Fencing::Due } else { Fencing::Unknown };
            self.stay = Stay { key, since: now, fencing, ..Stay::default() };
        }
        let events =
            position.baseline.as_ref().map(|baseline| StepEvents::since(baseline, facts.events));
        let events = events.unwrap_or_default();
        let count = events.operation_count();
        let is_idle = has_log && !cluster.info.busy && position.holds.are_in(&cluster.cib);
        self.quiet =
            is_idle.then(|| self.quiet.filter(|quiet| quiet.1 == count).unwrap_or((now, count)));
        self.stay.has_tried_rescue |= self.stay.has_had_pin && position.holds.pin.is_none();
        self.stay.has_had_pin |= position.holds.pin.is_some();
        if facts.hook == Some(&HookState::Running) {
            self.stay.hook_seen = Some(now);
        }
        let poll = Poll {
            hook_silent_ms: now.since(self.stay.hook_seen.unwrap_or(self.stay.since)),
            facts,
            run,
            task: &step.task,
            events,
            fencing: &self.stay.fencing,
            has_tried_rescue: self.stay.has_tried_rescue,
            elapsed_ms: now.since(self.stay.since),
            quiet_ms: self.quiet.map_or(0, |(since, _)| now.since(since)),
        };
        if !has_log {
            return None;
        }
        // A refused release is repeated for as long as it takes.
        let is_releasing = position.phase == Phase::Undo && position.holds.pin.is_none();
        if self.stay.refusals.0 >= REFUSALS_MAX && !is_releasing {
            return Some(
                poll.give_up(Finding::RequestFailed { reason: self.stay.refusals.1.clone() }),
            );
        }
        if !position.holds.are_in(&cluster.cib) {
            return Some(poll.reconcile_holds());
        }
        poll.surprise().or_else(|| poll.advance())
    }
}
