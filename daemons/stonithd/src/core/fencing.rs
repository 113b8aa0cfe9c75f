//! The state machine of one fencing that this node coordinates.
//!
//! ```text
//! Held -> Selecting -> Acting -> Verifying -> done
//!            ^          |  ^        |
//!            |          v  |        |  the target still responds
//!            |        Settling      v
//!            +----------------- Restoring
//! ```
//!
//! The node that runs this state machine is the coordinator of the fencing. It asks members to run
//! the fence agents. A fencing ends only when its agents have exited, or when the members that run
//! them are lost or time out. Until then the target gets no resources, so a late agent cannot power
//! off a node that is in use.
//!
//! # Rules
//!
//! - A target that joins during its fencing is hidden from the controller, and the survivor of a
//!   two-node cluster ignores the target's replicated log. If the agent hits the target after a
//!   reboot, the target has run nothing since.
//! - If the target is a member, a device's success counts only after the target has gone silent.
//!   After a false success the device is not used for that target until its configuration changes,
//!   because each attempt would power off a different host.
//! - Agents run from the node daemon, so a hung executor cannot prevent a fencing. If the
//!   coordinator is lost, the member that runs the agent takes over.
//! - A member whose monitor of the device succeeds is tried first, and the target itself last.
//! - Before each attempt the coordinator checks that the fencing is still needed. It spares a lost
//!   node that has returned, and a node that the scheduler's next plan does not fence.
//! - If two members fence the same node, one of them goes first.
//! - A member asks the coordinator again before a delayed attempt, because a lost coordinator
//!   cannot cancel it.
//! - The fencing's record lists the power supplies that were switched off. If the fencing ends
//!   early, one member switches them on when the target is back.
//! - A reboot with several devices succeeds when the last device is off. The `on` steps have their
//!   own record, so that a later fencing cancels them first.
//! - A reboot leaves its target off as long as [`super::Event::KeepOff`] names it.

use model::{BootId, Monotonic, NodeId, Safeguard};

use self::call::{CallOutcome, OpenCall};
use self::offer_table::OfferTable;
pub(super) use self::selection::distrust_reason;
use self::selection::{Choice, Selection};
use self::sequence::{Sequence, Step, StepEffect};
use super::context::Context;
use super::device;
use super::history::{Record, State};
use super::interface::{Call, Effect};
use super::offers::Offers;
use super::outbox::Outbox;
use super::request::{Action, FencingId, Request};
use super::self_fencing::{self, Verdict};

mod call;
mod failures;
pub(super) mod forecast;
mod offer_table;
mod selection;
mod sequence;

/// The extra time that the members may need to agree on a membership view that excludes a silent
/// node. It is added to two token timeouts.
const AGREEMENT_MS: u64 = 5_000;

/// The time, in addition to two token timeouts, for which a target that has rebooted must stay a
/// member after a fence agent exits. This shows that the agent did not power it off again.
const SETTLE_MS: u64 = 1_000;

/// The state machine of one fencing.
#[derive(Clone, Debug)]
pub(super) struct Fencing {
    id: FencingId,
    request: Request,
    role: Role,
    phase: Phase,
    offers: OfferTable,
    selection: Selection,
    evidence: Evidence,
    cancellation: Option<Cancellation>,
    /// The number of requests to run a fence device that were sent to members so far.
    calls: u64,
    /// `true` once an agent may have run. The request's delay only applies before that.
    has_run_agent: bool,
    /// The power supplies that this fencing has switched off and not on again, in any topology
    /// level.
    interrupted: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Role {
    /// Performs a fencing request.
    Request,
    /// Waits for a running fence agent that was requested by a node that is now lost.
    /// `is_whole_level` is `true` if the agent's topology level needs no other device.
    Adoption { is_whole_level: bool },
    /// Like `Adoption`, but an operator has asked for the same fencing since. The agent may have
    /// ended long ago, so the devices are used again.
    Repetition,
    /// Completes a reboot by switching its devices on again. The target already counts as off.
    PowerOn,
}

#[derive(Clone, Debug)]
enum Phase {
    /// Waits for an operator, because the limit on automatic fencings is reached.
    Held,
    /// Asks the members which devices they can use, and selects the next topology level or device.
    /// If none is left, waits for the target's watchdog.
    Selecting,
    /// Runs the devices of one topology level, one after another.
    Acting { level: Sequence, call: Option<OpenCall> },
    /// The target rebooted and rejoined while an agent was running. Waits to see whether the agent
    /// takes it down again.
    Settling { level: Sequence, boot: BootId, until: Monotonic },
    /// All devices of a level have reported success. Waits for the target to drop out of the
    /// membership.
    Verifying { level: Sequence, since: Monotonic },
    /// Switches devices on again. A step that fails is skipped.
    Restoring { steps: Sequence, call: Option<OpenCall> },
}

/// The result of one step of the state machine.
enum Transition {
    Wait(Phase),
    Continue(Phase),
    End(State),
}

/// A reason to end a fencing as soon as none of its agents is running.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cancellation {
    /// The cluster's current plan does not contain this fencing.
    Unwanted,
    /// This node has lost quorum, so the target may be a member of the quorate partition.
    NoQuorum,
    /// The request is an unfencing, but its target is now being fenced.
    TargetFenced,
    /// The fencing with this ID has confirmed that the target is off.
    Proven(FencingId),
}

/// The evidence from devices that is stored in the fencing record.
#[derive(Clone, Debug, Default)]
struct Evidence {
    devices: Vec<String>,
    proof: Vec<String>,
    delegate: Option<NodeId>,
    /// The devices that reported success while the target kept responding.
    disproved: Vec<String>,
    /// The digest of the parameters with which each device was used.
    digests: Vec<(String, String)>,
    /// See [`Record::was_stopped`].
    was_stopped: bool,
    /// The devices that have cut the power and do not restore it.
    left_off: Vec<String>,
}

impl Fencing {
    /// Creates the state machine for the new fencing that `record` describes.
    pub(super) fn new(context: &Context, record: &Record) -> Self {
        Self {
            id: record.id,
            request: record.request.clone(),
            role: Role::Request,
            phase: if matches!(record.state, State::Held(_)) {
                Phase::Held
            } else {
                Phase::Selecting
            },
            offers: OfferTable::new(context.now.monotonic),
            selection: Selection::default(),
            evidence: Evidence::default(),
            cancellation: None,
            calls: 0,
            has_run_agent: false,
            interrupted: Vec::new(),
        }
    }

    /// Creates a fencing that takes over a fence agent that is already running on this node. The
    /// agent must finish by `deadline`.
    pub(super) fn adopt(
        context: &Context,
        record: &Record,
        call: Call,
        deadline: Monotonic,
    ) -> Self {
        let catalog = &context.catalog;
        let device = call.device.clone();
        let levels = catalog.levels_for(&call.target).unwrap_or_default();
        let is_alone = levels.iter().all(|level| level.len() == 1 || !level.contains(&device));
        let is_whole_level = is_alone && call.action == record.request.action;
        let step = Step { device, action: call.action, effect: StepEffect::CutsPower };
        let (level, calls) = (Sequence::new(vec![step]), call.step);
        let call = Some(OpenCall::running(context.cluster.me(), call, deadline));
        let (role, phase) = (Role::Adoption { is_whole_level }, Phase::Acting { level, call });
        Self { role, phase, calls, ..Self::new(context, record) }
    }

    /// Starts the remaining `on` steps of a reboot, for the devices in `record`.
    ///
    /// These steps have their own record so that all members know about them. A later fencing can
    /// then cancel them, and another member can take them over.
    pub(super) fn power_on(context: &Context, record: &Record) -> Self {
        let steps = Sequence::power_on(record.devices.clone());
        let mut fencing = Self::new(context, record);
        fencing.evidence.devices.clone_from(&record.devices);
        Self { role: Role::PowerOn, phase: Phase::Restoring { steps, call: None }, ..fencing }
    }

    pub(super) fn request(&self) -> &Request {
        &self.request
    }

    pub(super) fn is_held(&self) -> bool {
        matches!(self.phase, Phase::Held)
    }

    /// Resumes this fencing if the limit on automatic fencings has held it back.
    pub(super) fn release(&mut self, now: Monotonic) {
        if self.is_held() {
            self.phase = Phase::Selecting;
            self.offers = OfferTable::new(now);
        }
    }

    /// Marks this fencing as requested by an operator, so that it proceeds regardless of the
    /// cluster's next plan.
    pub(super) fn claim_for_operator(&mut self, now: Monotonic) {
        self.request.by_cluster = false;
        self.cancellation
            .take_if(|why| matches!(why, Cancellation::Unwanted | Cancellation::NoQuorum));
        self.release(now);
    }

    /// Makes this fencing use its devices again, if it has only taken over an agent.
    pub(super) fn repeat_if_adopted(&mut self, now: Monotonic) {
        if matches!(self.role, Role::Adoption { .. }) {
            (self.role, self.offers) = (Role::Repetition, OfferTable::new(now));
        }
    }

    /// Ends the fencing as soon as no agent is running. `Cancellation::Proven` replaces any earlier
    /// reason.
    pub(super) fn cancel(&mut self, why: Cancellation) {
        if self.cancellation.is_none() || matches!(why, Cancellation::Proven(_)) {
            self.cancellation = Some(why);
        }
    }

    /// Returns the device whose agent is switching the target off.
    pub(super) fn acting_device(&self) -> Option<&str> {
        let Phase::Acting { call: Some(call), .. } = &self.phase else { return None };
        call.running_device().filter(|_| self.request.action.ends_boot())
    }

    /// Returns the fence devices that may have switched off a power supply during this fencing and
    /// can switch it on again.
    pub(super) fn interrupted(&self) -> Vec<String> {
        let mut devices = self.interrupted.clone();
        if let Phase::Acting { level, call: Some(call) } = &self.phase
            && let Some(step) = level.current().filter(|_| call.running_device().is_some())
            && step.effect == StepEffect::InterruptsPower
            && !devices.contains(&step.device)
        {
            devices.push(step.device.clone());
        }
        devices
    }

    pub(super) fn take_offers(&mut self, from: NodeId, offers: Offers) {
        self.offers.insert(from, offers);
    }

    /// Records that the member `from` has started the fence agent for the given step.
    pub(super) fn call_began(&mut self, now: Monotonic, from: NodeId, step: u64, timeout_ms: u64) {
        if let Some(call) = self.open_call().filter(|call| call.is(from, step)) {
            call.mark_started(now, timeout_ms);
        }
    }

    /// Handles `Message::Ready`, with which a member asks before it starts a delayed fence agent.
    /// Resends the request to run the agent, or withdraws it if it is no longer needed.
    pub(super) fn call_is_ready(&mut self, from: NodeId, step: u64, out: &mut Outbox<'_>) {
        if let Some(call) = self.open_call().filter(|call| call.is(from, step)) {
            call.send(out);
        }
    }

    /// Records the result of the fence agent that the member `from` ran for the given step.
    pub(super) fn call_finished(
        &mut self,
        from: NodeId,
        step: u64,
        result: Result<String, String>,
    ) {
        if let Some(call) = self.open_call().filter(|call| call.is(from, step)) {
            call.set_result(result);
        }
    }

    /// Resends pending messages to a member that has reconnected.
    pub(super) fn resend(&mut self, node: NodeId, out: &mut Outbox<'_>) {
        self.offers.resend_query(node, (self.id, &self.request), out);
        if let Some(call) = self.open_call().filter(|call| call.member() == node) {
            call.send(out);
        }
    }

    fn open_call(&mut self) -> Option<&mut OpenCall> {
        match &mut self.phase {
            Phase::Acting { call, .. } | Phase::Restoring { call, .. } => call.as_mut(),
            Phase::Held | Phase::Selecting | Phase::Settling { .. } | Phase::Verifying { .. } => {
                None
            }
        }
    }

    /// Advances the fencing until it has to wait or has ended.
    pub(super) fn advance(&mut self, context: &Context, out: &mut Outbox<'_>) -> Option<State> {
        if !self.is_held() && !matches!(self.role, Role::Adoption { .. }) {
            self.offers.query_members(context, (self.id, &self.request), out);
        }
        loop {
            let transition = match std::mem::replace(&mut self.phase, Phase::Selecting) {
                Phase::Held => self.end_early(context).unwrap_or(Transition::Wait(Phase::Held)),
                Phase::Selecting => self.select(context),
                Phase::Acting { level, call: None } => self.start_step(context, level, out),
                Phase::Acting { level, call: Some(call) } => {
                    self.await_step(context, level, call, out)
                }
                Phase::Settling { level, boot, until } => {
                    let is_alive = context.cluster.boot_of(&self.request.target) == Some(boot);
                    // A member whose view still has the dead boot would admit it, and fence it again.
                    let agreed_at = context.now.monotonic + context.cluster.token_ms() / 2;
                    let until = if is_alive { until } else { until.min(agreed_at) };
                    if context.now.monotonic < until {
                        Transition::Wait(Phase::Settling { level, boot, until })
                    } else {
                        Transition::Continue(Phase::Acting { level, call: None })
                    }
                }
                Phase::Verifying { level, since } => self.verify(context, level, since, out),
                Phase::Restoring { steps, call } => self.restore(context, steps, call, out),
            };
            match transition {
                Transition::Continue(phase) => self.phase = phase,
                Transition::Wait(phase) => {
                    self.phase = phase;
                    return None;
                }
                Transition::End(state) => return Some(state),
            }
        }
    }

    /// Completes the record of a fencing that has ended.
    pub(super) fn finish(self, context: &Context, state: State, record: Record) -> Record {
        let Evidence { devices, proof, delegate, disproved, digests, was_stopped, left_off } =
            self.evidence;
        let stays_off = self.request.action == Action::Reboot
            && state == State::Done
            && !devices.is_empty()
            && devices.iter().all(|device| left_off.contains(device));
        Record {
            stays_off,
            was_stopped,
            delegate: delegate.map(|node| context.cluster.name_of(node)),
            devices,
            disproved,
            interrupted: self.interrupted,
            parameters: digests.into_iter().collect(),
            proof: proof.join("; "),
            ended: Some(context.now.wall),
            state,
            ..record
        }
    }

    fn select(&mut self, context: &Context) -> Transition {
        if let Some(end) = self.end_early(context) {
            return end;
        }
        match self.role {
            Role::Request => {}
            Role::Repetition => {
                (self.role, self.evidence) = (Role::Request, Evidence::default());
                self.selection = Selection::default();
            }
            Role::PowerOn => {
                return Transition::End(
                    self.selection.failures().map_or(State::Done, State::Failed),
                );
            }
            Role::Adoption { .. } => {
                let lost = || {
                    "the node that coordinated it was lost before its level was complete".to_owned()
                };
                return Transition::End(State::Failed(
                    self.selection.failures().unwrap_or_else(lost),
                ));
            }
        }
        if context.has_rival(self.id) {
            // Wait for the other fencing of the same target. Reset the device selection, so that
            // this fencing restarts from the first topology level if the other one fails.
            self.selection = Selection::default();
            return Transition::Wait(Phase::Selecting);
        }
        match self.selection.next(context, &self.request, &self.offers) {
            Choice::Devices(devices) => {
                let level = Sequence::for_level(context, devices, &self.request, &self.offers);
                Transition::Continue(Phase::Acting { level, call: None })
            }
            Choice::Wait => Transition::Wait(Phase::Selecting),
            Choice::Exhausted => self.await_watchdog(context),
        }
    }

    /// Handles a fencing that has no devices left to try. Waits if the target's watchdog may still
    /// reset the target, and ends the fencing otherwise.
    fn await_watchdog(&mut self, context: &Context) -> Transition {
        let Context { now, cluster, self_fencing: watchdogs, .. } = context;
        let Request { target, action, timeout_ms, .. } = &self.request;
        let verdict = context.watchdog_verdict(target);
        let is_late = now.monotonic.since(self.offers.since()) >= *timeout_ms;
        let is_empty = matches!(verdict, Verdict::Empty(_));
        let remark = match verdict {
            _ if !action.ends_boot() => None,
            // An operator who asks for a fencing wants the host to be off.
            Verdict::Empty(why) if !self.request.by_cluster => Some(why),
            Verdict::Off(_) | Verdict::Empty(_) if context.is_view_stale() => {
                return Transition::Wait(Phase::Selecting);
            }
            Verdict::Off(proof) | Verdict::Empty(proof) => {
                self.evidence.was_stopped = is_empty;
                self.evidence.proof.push(proof);
                self.evidence.devices.push(self_fencing::DEVICE.to_owned());
                return Transition::End(State::Done);
            }
            Verdict::Unknown(why) => watchdogs.is_used().then_some(why),
            Verdict::Wait if is_late && watchdogs.may_be_fed(cluster.view(), target) => {
                Some(format!("the watchdog of {} has not reset it", target.name))
            }
            Verdict::Wait if is_late && watchdogs.may_be_visited(now.monotonic, target) => Some(
                format!("an unresponsive member may still feed the watchdog of {}", target.name),
            ),
            Verdict::Wait => return Transition::Wait(Phase::Selecting),
        };
        let why = self.selection.explain(context, &self.request, &self.offers);
        Transition::End(State::Failed(
            [why].into_iter().chain(remark).collect::<Vec<_>>().join("; "),
        ))
    }

    /// Asks the next member to run the current device of a topology level. Leaves the level instead
    /// if it is complete, has failed or is no longer needed.
    fn start_step(
        &mut self,
        context: &Context,
        level: Sequence,
        out: &mut Outbox<'_>,
    ) -> Transition {
        if level.current().is_none() {
            let since = context.now.monotonic;
            return Transition::Continue(Phase::Verifying { level, since });
        }
        if self.must_interrupt(context, &level) {
            return Transition::Continue(self.abandon(context));
        }
        match self.call_member(context, &level, out) {
            Some(call) => Transition::Wait(Phase::Acting { level, call: Some(call) }),
            None => Transition::Continue(Phase::Selecting),
        }
    }

    /// Abandons a topology level that has not failed. If the fencing continues later, it restarts
    /// from the first level.
    fn abandon(&mut self, context: &Context) -> Phase {
        self.selection = Selection::default();
        self.restoring(context)
    }

    /// Returns the phase that restores power. For an `off` request, power is restored only if the
    /// target is still running.
    fn restoring(&self, context: &Context) -> Phase {
        let Request { target, action, .. } = &self.request;
        let gets_power = *action == Action::Reboot || context.cluster.is_member(target);
        let devices = if gets_power { self.interrupted.clone() } else { Vec::new() };
        Phase::Restoring { steps: Sequence::power_on(devices), call: None }
    }

    fn await_step(
        &mut self,
        context: &Context,
        mut level: Sequence,
        mut call: OpenCall,
        out: &mut Outbox<'_>,
    ) -> Transition {
        let is_running = call.running_device().is_some();
        let must_withdraw = match is_running {
            true => self.early_result(context, Some(&level)).is_some(),
            false => self.must_interrupt(context, &level),
        };
        if must_withdraw {
            call.withdraw(context.now.monotonic, out);
        }
        let Some(end) = call.poll(context, out) else {
            return Transition::Wait(Phase::Acting { level, call: Some(call) });
        };
        let (cluster, target) = (&context.cluster, &self.request.target);
        let may_have_hit = end.may_have_run
            && self.request.action.ends_boot()
            && cluster.has_rebooted(target)
            && Safeguard::HoldWhileFencing.is_enabled();
        let new_boot = cluster.boot_of(target).filter(|_| may_have_hit);
        self.take_call_end(context, &mut level, end);
        Transition::Continue(match new_boot {
            Some(boot) => {
                let until = context.now.monotonic + 2 * cluster.token_ms() + SETTLE_MS;
                Phase::Settling { level, boot, until }
            }
            None => Phase::Acting { level, call: None },
        })
    }

    /// Ends the fencing once the target has left the membership. If the target keeps responding,
    /// the devices must have acted on the wrong host, so the fencing level fails.
    fn verify(
        &mut self,
        context: &Context,
        level: Sequence,
        since: Monotonic,
        out: &mut Outbox<'_>,
    ) -> Transition {
        if self.role == Role::Repetition {
            return Transition::Continue(Phase::Selecting);
        }
        let (cluster, target) = (&context.cluster, &self.request.target);
        let silencing = || level.done().filter(|step| step.effect.silences());
        let still_answers = silencing().next().is_some() && cluster.still_answers(target, since);
        let silent_by = since + 2 * cluster.token_ms() + AGREEMENT_MS;
        let mut must_wait = still_answers;
        if let Role::Adoption { is_whole_level } = self.role {
            let catalog = &context.catalog;
            // Do not count the result of an agent that was taken over from a lost node if its level
            // needs more devices, or if it cut off storage. The result may be stale, and the target
            // may have been unfenced since.
            if !is_whole_level || silencing().any(|step| catalog.unfences(&step.device)) {
                return Transition::Continue(Phase::Selecting);
            }
            // Wait if the node daemon has just restarted and still lacks a quorate membership view
            // or the agent's metadata.
            let mut devices = silencing().filter_map(|step| catalog.device(&step.device));
            must_wait |=
                !cluster.view().quorate || devices.any(|one| catalog.traits(&one.agent).is_none());
        }
        let deadline = if still_answers { level.power_cut_by().max(silent_by) } else { silent_by };
        if must_wait && context.now.monotonic < deadline {
            return Transition::Wait(Phase::Verifying { level, since });
        }
        if let Some(why) = self.missed_off(context) {
            return Transition::End(State::Failed(why));
        }
        if !still_answers {
            self.interrupted.retain(|_| self.request.action == Action::Reboot);
            return Transition::End(State::Done);
        }
        let why = format!(
            "{}, but {} still answers; another host may have been switched off, see pcmk_host_map",
            std::mem::take(&mut self.evidence.proof).join(", "),
            target.name
        );
        // Log this failure now, because the record will not show it if the next device succeeds.
        out.push(Effect::Warn(why.clone()));
        self.selection.note_failure(why);
        self.evidence.devices.clear();
        self.evidence.delegate = None;
        self.evidence.disproved.extend(silencing().map(|step| step.device.clone()));
        Transition::Continue(self.restoring(context))
    }

    fn restore(
        &mut self,
        context: &Context,
        mut steps: Sequence,
        call: Option<OpenCall>,
        out: &mut Outbox<'_>,
    ) -> Transition {
        let now = context.now.monotonic;
        let is_cancelled = self.cancellation == Some(Cancellation::TargetFenced);
        if let Some(mut call) = call {
            if is_cancelled {
                call.withdraw(now, out);
            }
            let Some(end) = call.poll(context, out) else {
                return Transition::Wait(Phase::Restoring { steps, call: Some(call) });
            };
            match end.result {
                Ok(_) => self.finish_restoring_step(&mut steps, now),
                Err(_) => steps.note_failure(end.member),
            }
        }
        let Some(step) = steps.current().filter(|_| !is_cancelled) else {
            return Transition::Continue(Phase::Selecting);
        };
        if !self.offers.is_complete(now, &self.request)
            && !self.offers.any(&step.device, |offer| offer.verified)
        {
            return Transition::Wait(Phase::Restoring { steps, call: None });
        }
        if let Some(call) = self.call_member(context, &steps, out) {
            return Transition::Wait(Phase::Restoring { steps, call: Some(call) });
        }
        let (device, name) = (&step.device, &self.request.target.name);
        let why = format!("{device} could not switch {name} on again");
        out.push(Effect::Warn(format!("{why}; 'stonith_admin --unfence {name}' tries again")));
        self.selection.note_failure(why);
        self.finish_restoring_step(&mut steps, now);
        Transition::Continue(Phase::Restoring { steps, call: None })
    }

    fn finish_restoring_step(&mut self, steps: &mut Sequence, now: Monotonic) {
        self.interrupted.retain(|device| steps.current().is_none_or(|step| step.device != *device));
        steps.finish_step(now);
    }

    /// Asks the best member that has not been tried yet to run the current step of `sequence`.
    /// Returns `None` if no member is left.
    fn call_member(
        &mut self,
        context: &Context,
        sequence: &Sequence,
        out: &mut Outbox<'_>,
    ) -> Option<OpenCall> {
        let step = sequence.current()?;
        let (member, offer) =
            sequence.next_member(context.cluster.me(), &self.request, &self.offers)?;
        self.calls += 1;
        let call = Call {
            fencing: self.id,
            step: self.calls,
            device: step.device.clone(),
            action: step.action,
            target: self.request.target.name.clone(),
            // Each device adds its own delay, unless the request disables all delays.
            delay_ms: self.request.delay_ms.map(|ms| if self.has_run_agent { 0 } else { ms }),
            timeout_ms: self.request.timeout_ms,
            confirms_attempts: true,
        };
        let now = context.now.monotonic;
        let turn_ms = offer.patience_ms.max(call.timeout_ms) + call.delay_ms.unwrap_or(0);
        let call = match offer.tells_begin {
            true => OpenCall::queued(member, call, now, turn_ms),
            false => OpenCall::running(member, call, now + turn_ms),
        };
        call.send(out);
        Some(call)
    }

    fn take_call_end(&mut self, context: &Context, level: &mut Sequence, end: CallOutcome) {
        let Some(Step { device, action, effect }) = level.current().cloned() else { return };
        let may_be_off = end.result.is_ok() || end.is_unknown;
        if may_be_off
            && effect == StepEffect::InterruptsPower
            && !self.interrupted.contains(&device)
        {
            self.interrupted.push(device.clone());
        }
        let member = context.cluster.name_of(end.member);
        self.has_run_agent |= end.may_have_run;
        match end.result {
            Ok(output) => {
                let output = if output.is_empty() { output } else { format!(": {output}") };
                let digest = context.catalog.device(&device).map(device::digest);
                let stays_off = effect == StepEffect::CutsPower
                    && (action == Action::Off
                        || self.offers.any(&device, |offer| offer.reboots_as_off));
                let action = if stays_off { Action::Off } else { action };
                let evidence = &mut self.evidence;
                evidence.left_off.extend(stays_off.then(|| device.clone()));
                evidence.proof.push(format!("{device} on {member} confirms '{action}'{output}"));
                evidence.digests.extend(digest.map(|digest| (device.clone(), digest)));
                evidence.devices.push(device);
                evidence.delegate.get_or_insert(end.member);
                level.finish_step(end.deadline);
            }
            Err(_) if end.was_withdrawn && !end.may_have_run => {}
            Err(why) => {
                self.selection.note_agent_failure(&device, member, &why);
                level.note_failure(end.member);
            }
        }
    }

    /// Returns `true` if no further fence agent may start in the topology level `level`.
    fn must_interrupt(&self, context: &Context, level: &Sequence) -> bool {
        self.early_result(context, Some(level)).is_some()
            || (level.done().next().is_none() && context.has_rival(self.id))
            || level.is_outdated(context, &self.request, &self.offers)
    }

    /// Ends the fencing if it is no longer needed. Must only be called while none of its agents is
    /// running.
    fn end_early(&mut self, context: &Context) -> Option<Transition> {
        Some(Transition::End(match self.early_result(context, None)? {
            Ok((proof, devices)) => {
                (self.evidence.proof, self.evidence.devices) = (vec![proof], devices);
                State::Done
            }
            Err(why) => State::Failed(why),
        }))
    }

    /// Returns the result of the fencing if no more agents need to run. This function is called
    /// before every attempt.
    ///
    /// `Ok` holds the evidence that the target is off, and a list of the devices that acted. `Err`
    /// holds the reason why the fencing is abandoned.
    fn early_result(
        &self,
        context: &Context,
        level: Option<&Sequence>,
    ) -> Option<Result<(String, Vec<String>), String>> {
        let Request { target, action, by_cluster, .. } = &self.request;
        let name = &target.name;
        if action.ends_boot() && context.cluster.has_rebooted(target) {
            let proof = (format!("{name} has rebooted since the request"), Vec::new());
            return Some(self.missed_off(context).map_or(Ok(proof), Err));
        }
        if let Some(Cancellation::Proven(id)) = self.cancellation
            && let Some(record) = context.history.get(id).filter(|record| record.proves_off())
        {
            return Some(Ok((record.proof.clone(), record.devices.clone())));
        }
        // The fencing must be completed once a device has cut off part of the target's storage or
        // power, because that cannot be undone.
        let is_irreversible = |step: &Step| step.effect == StepEffect::CutsPower;
        let is_committed = action.ends_boot()
            && (self.evidence.devices.iter().any(|device| context.catalog.unfences(device))
                || level.is_some_and(|level| level.done().any(is_irreversible)));
        if is_committed {
            return None;
        }
        let was_lost = context.history.get(self.id).is_some_and(|record| !record.was_member);
        // Until it can admit the node, the cluster would only repeat its request.
        let may_end = self.has_run_agent || !context.is_fencing_other_boot(target);
        let is_back = was_lost
            && *by_cluster
            && action.ends_boot()
            && may_end
            && context.cluster.is_running(target);
        if is_back && !self.has_run_agent {
            return Some(Err(format!("{name} rejoined before any device had started to fence it")));
        }
        if self.has_run_agent && action.ends_boot() && !Safeguard::SpareHeardNode.is_enabled() {
            return None;
        }
        if is_back {
            return Some(Err(format!("{name} has rejoined, so no device is tried again")));
        }
        let why = match self.cancellation? {
            Cancellation::Unwanted => "the cluster no longer needs this fencing",
            Cancellation::NoQuorum if action.ends_boot() => {
                "the node that coordinated it lost its quorum"
            }
            Cancellation::NoQuorum => "the node that coordinated it has no quorum",
            Cancellation::TargetFenced => "it is being fenced",
            Cancellation::Proven(_) => return None,
        };
        Some(Err(why.to_owned()))
    }

    /// Returns the error for an operator who has asked for `off`, if the target is up in a new boot.
    fn missed_off(&self, context: &Context) -> Option<String> {
        let Request { target, action, by_cluster, .. } = &self.request;
        (*action == Action::Off && !by_cluster && context.cluster.has_rebooted(target)).then(|| {
            format!(
                "{} has rebooted in the meantime; if it must be off, fence it again",
                target.name
            )
        })
    }
}
