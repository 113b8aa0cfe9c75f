//! The queue of fence agents that wait or run on this node.
//!
//! Every use of a device goes through this queue, so each obeys the device's delay,
//! `pcmk_action_limit`, timeout and retries. A job starts only when its agent's metadata is known,
//! because the metadata names the parameter for the target.
//!
//! The node that runs a fencing (its *coordinator*) sends a request to run a device (a *call*). An
//! attempt to switch a node off starts only in direct response to such a call. After any wait, the
//! coordinator must confirm the call again. Otherwise, if the coordinator were lost, the call would
//! not be withdrawn when the target returns. The call of a node outside the view waits until that
//! node is a member, because it may rely on a quorum that has ended.

use std::collections::VecDeque;

use model::{Incarnation, Monotonic};

use super::access::{Access, AccessCheck};
use super::context::Context;
use super::device;
use super::interface::{AgentCall, Call, CallOrigin, Effect, Message};
use super::outbox::Outbox;
use super::request::{FencingId, Request};

/// The default timeout of a fence agent's `list` and `status` actions.
const CHECK_TIMEOUT_MS: u64 = 60_000;

/// The number of fence agent results that are kept in case the requesting node repeats its request.
const RESULTS_MAX: usize = 64;

/// A read-only agent action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Check {
    List,
    Status { target: String },
}

/// The outcome of a [`Check`].
#[derive(Clone, Debug)]
pub(super) struct CheckResult {
    pub(super) device: String,
    pub(super) check: Check,
    pub(super) output: Result<String, String>,
}

/// The queue of agent runs.
#[derive(Clone, Debug)]
pub(super) struct Jobs {
    queue: Vec<Job>,
    call_results: VecDeque<(FencingId, u64, Result<String, String>)>,
    check_results: Vec<CheckResult>,
    access: Access,
    last_run: u64,
    random: fastrand::Rng,
}

#[derive(Clone, Debug)]
struct Job {
    device: String,
    work: Work,
    state: JobState,
    /// The time after which no attempt may start. It is set by the first attempt.
    deadline: Option<Monotonic>,
    attempts: u32,
    consent: Consent,
    /// The check that runs after the last attempt has failed.
    check: Option<AccessCheck>,
}

/// Whether the node that requested a fence agent has confirmed that the next attempt is still
/// needed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Consent {
    /// The request to run the agent last arrived at this time.
    Given(Monotonic),
    Requested,
}

#[allow(clippy::large_enum_variant, reason = "the queue has a few entries")]
#[derive(Clone, Debug, PartialEq, Eq)]
enum Work {
    /// An action on a target. `adopted` is set if the requesting node was lost and a fencing on
    /// this node now waits for the result.
    Call {
        origin: CallOrigin,
        adopted: Option<Call>,
    },
    Check(Check),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum JobState {
    Queued { not_before: Monotonic },
    Running { run: u64, on_failure: OnFailure },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OnFailure {
    Retry,
    /// Report the failure without retrying, because the request to run the agent was withdrawn.
    Report,
    /// Queue the `list` or `status` action again, because it was only stopped to free the device
    /// for a fencing.
    Requeue,
}

impl Job {
    fn new(device: &str, work: Work, state: JobState) -> Self {
        let consent = Consent::Given(Monotonic(0));
        let device = device.to_owned();
        Self { device, work, state, deadline: None, attempts: 0, consent, check: None }
    }

    /// Returns the device requests that wait for this job's result.
    fn calls(&self) -> impl Iterator<Item = &Call> {
        let (first, adopted) = match &self.work {
            Work::Call { origin, adopted } => (Some(&origin.call), adopted.as_ref()),
            Work::Check(_) => (None, None),
        };
        first.into_iter().chain(adopted)
    }

    /// Returns the agent action and its target.
    fn action(&self) -> (&str, Option<&str>) {
        match &self.work {
            Work::Call { origin: CallOrigin { call, .. }, .. } => {
                (call.action.as_str(), Some(&call.target))
            }
            Work::Check(Check::List) => ("list", None),
            Work::Check(Check::Status { target }) => ("status", Some(target)),
        }
    }

    /// Returns `true` if the fence agent may start now. Otherwise asks the requesting node to
    /// confirm that it is still needed, unless that question is already pending.
    fn check_consent(&mut self, now: Monotonic, out: &mut Outbox<'_>) -> bool {
        let Work::Call { origin: CallOrigin { call, .. }, .. } = &self.work else { return true };
        if !call.confirms_attempts || !call.action.ends_boot() {
            return true;
        }
        match self.consent {
            Consent::Given(at) if at == now => return true,
            Consent::Given(_) => {
                out.send(
                    call.fencing.by,
                    Message::Ready { fencing: call.fencing, step: call.step },
                );
                self.consent = Consent::Requested;
            }
            Consent::Requested => {}
        }
        false
    }

    fn is_running(&self) -> bool {
        matches!(self.state, JobState::Running { .. })
    }
}

impl Jobs {
    /// Creates an empty queue. `seed` must be random.
    pub(super) fn new(incarnation: Incarnation, seed: u64) -> Self {
        Self {
            queue: Vec::new(),
            call_results: VecDeque::new(),
            check_results: Vec::new(),
            access: Access::default(),
            // Derive the first run number from the daemon's incarnation, so that it differs from
            // those used before a restart.
            last_run: incarnation.0 << 20,
            random: fastrand::Rng::with_seed(seed),
        }
    }

    /// Queues a `list` or `status` action, unless the same one is queued or running.
    pub(super) fn check(&mut self, device: &str, check: Check) {
        let work = Work::Check(check);
        if !self.queue.iter().any(|job| job.device == device && job.work == work) {
            self.queue.push(Job::new(device, work, JobState::Queued { not_before: Monotonic(0) }));
        }
    }

    pub(super) fn has_check_results(&self) -> bool {
        !self.check_results.is_empty()
    }

    /// Takes the results of the `list` and `status` actions that have ended.
    pub(super) fn take_check_results(&mut self) -> Vec<CheckResult> {
        std::mem::take(&mut self.check_results)
    }

    /// Queues a request to run a fence device. For a duplicate request, resends the current state
    /// or the result.
    pub(super) fn accept(&mut self, context: &Context, call: Call, out: &mut Outbox<'_>) {
        let (fencing, step) = (call.fencing, call.step);
        let consent = Consent::Given(context.now.monotonic);
        if let Some(job) = self.job_of(fencing, step) {
            job.consent = consent;
            if let Some(deadline) = job.deadline {
                send_began(context, &call, deadline, out);
            }
            return;
        }
        if self.resend_result(fencing, step, out) {
            return;
        }
        if context.is_unfencing(&call) && context.is_being_fenced(&call.target) {
            return self.report(
                fencing,
                step,
                Err(format!("{} is being fenced", call.target)),
                out,
            );
        }
        let delay_ms = self.delay_ms(context, &call);
        if delay_ms > 0 {
            let (device, target, seconds) = (&call.device, &call.target, delay_ms.div_ceil(1000));
            tracing::info!("{device} waits {seconds} s before it fences {target}");
        }
        let request = context.history.get(fencing).map(|record| record.request.clone());
        let state = JobState::Queued { not_before: context.now.monotonic + delay_ms };
        let device = call.device.clone();
        let work = Work::Call { origin: CallOrigin { call, request }, adopted: None };
        self.queue.push(Job { consent, ..Job::new(&device, work, state) });
    }

    /// Takes over an agent that was started before the node daemon restarted. An automatic
    /// unfencing is stopped, because its target may have been fenced since.
    pub(super) fn inherit(
        &mut self,
        run: u64,
        origin: CallOrigin,
        deadline: Monotonic,
        out: &mut Outbox<'_>,
    ) {
        let is_unfencing = |request: &Request| request.by_cluster && !request.action.ends_boot();
        if !origin.call.action.ends_boot() && origin.request.as_ref().is_none_or(is_unfencing) {
            out.push(Effect::Stop { run });
        }
        // Drop any queued job for the same request. It may have been resent while the agent from
        // before the restart was still running.
        self.queue.retain(|job| job.is_running() || job.calls().all(|call| *call != origin.call));
        let state = JobState::Running { run, on_failure: OnFailure::Retry };
        let device = origin.call.device.clone();
        let job = Job::new(&device, Work::Call { origin, adopted: None }, state);
        // Do not retry, because the number of earlier attempts is unknown.
        self.queue.push(Job { deadline: Some(deadline), attempts: u32::MAX, ..job });
    }

    /// Cancels one request to run a fence device. The requesting node always gets a result, even if
    /// its request never arrived.
    pub(super) fn withdraw_call(
        &mut self,
        context: &Context,
        fencing: FencingId,
        step: u64,
        out: &mut Outbox<'_>,
    ) {
        if let Some(job) = self.job_of(fencing, step) {
            if let Some(deadline) = job.deadline.filter(|_| job.is_running())
                && let Some(call) = job.calls().find(|call| call.fencing == fencing)
            {
                send_began(context, call, deadline, out);
            }
            self.withdraw(context, |call| (call.fencing, call.step) == (fencing, step), out);
        } else if !self.resend_result(fencing, step, out) {
            self.report(fencing, step, Err(WITHDRAWN.to_owned()), out);
        }
    }

    /// Cancels the selected requests to run a fence device. A running unfencing is stopped. Any
    /// other running agent finishes its current attempt, because half of a reboot would leave the
    /// target without power.
    pub(super) fn withdraw(
        &mut self,
        context: &Context,
        is_selected: impl Fn(&Call) -> bool,
        out: &mut Outbox<'_>,
    ) {
        let mut dropped = Vec::new();
        self.queue.retain_mut(|job| {
            let Some(call) = job.calls().find(|call| is_selected(call)).cloned() else {
                return true;
            };
            let JobState::Running { run, on_failure } = &mut job.state else {
                dropped.push(call);
                return false;
            };
            if std::mem::replace(on_failure, OnFailure::Report) == OnFailure::Retry
                && context.is_unfencing(&call)
            {
                out.push(Effect::Stop { run: *run });
            }
            true
        });
        // Report the cancellation only to requesting nodes that are still present. A lost node does
        // not know that its request was dropped and may resend it, so no result is stored for it.
        for call in dropped.iter().filter(|call| context.cluster.is_present(call.fencing.by)) {
            self.report(call.fencing, call.step, Err(WITHDRAWN.to_owned()), out);
        }
    }

    /// Finds a running `off` or `reboot` agent whose requesting node was lost, as decided by
    /// `is_orphaned`.
    pub(super) fn find_orphan(
        &self,
        is_orphaned: impl Fn(FencingId) -> bool,
    ) -> Option<(Call, Request)> {
        self.queue.iter().filter(|job| job.is_running() && job.check.is_none()).find_map(|job| {
            let Work::Call { origin: CallOrigin { call, request }, adopted: None } = &job.work
            else {
                return None;
            };
            let request = request.as_ref().filter(|_| call.action.ends_boot())?;
            is_orphaned(call.fencing).then(|| (call.clone(), request.clone()))
        })
    }

    /// Attaches the request `successor` to the job that runs the request `orphan`, so that both
    /// receive its result. Returns the agent's deadline.
    pub(super) fn adopt(&mut self, orphan: &Call, successor: Call) -> Option<Monotonic> {
        let job = self.queue.iter_mut().find(|job| job.calls().any(|call| call == orphan))?;
        if let Work::Call { adopted, .. } = &mut job.work {
            *adopted = Some(successor);
        }
        job.deadline
    }

    /// Starts the jobs that are due. Actions on a target have priority over `list` and `status`.
    pub(super) fn start_due(&mut self, context: &Context, out: &mut Outbox<'_>) {
        // Jobs that have already started come first, because their timeout is running. The stable
        // sort keeps the others in order.
        self.queue.sort_by_key(|job| (matches!(job.work, Work::Check(_)), job.deadline.is_none()));
        let mut index = 0;
        while index < self.queue.len() {
            match self.try_start(context, index, out) {
                Ok(()) => index += 1,
                Err(why) => {
                    let job = self.queue.remove(index);
                    self.finish(job, Err(why), out);
                }
            }
        }
    }

    /// Starts a job if it is due and its device is free. Fails if the job can never start.
    fn try_start(
        &mut self,
        context: &Context,
        index: usize,
        out: &mut Outbox<'_>,
    ) -> Result<(), String> {
        let now = context.now.monotonic;
        let is_due =
            |job: &&Job| matches!(job.state, JobState::Queued { not_before } if not_before <= now);
        let Some(job) = self.queue.get(index).filter(is_due) else { return Ok(()) };
        let is_doubtful =
            |call: &Call| context.is_view_stale() || !context.cluster.is_present(call.fencing.by);
        if job.calls().last().is_some_and(|call| call.action.ends_boot() && is_doubtful(call)) {
            return Ok(());
        }
        let missing = || format!("there is no device {}", job.device);
        let device = context.local_device(&job.device).ok_or_else(missing)?;
        let Some(traits) = context.catalog.traits(&device.agent) else { return Ok(()) };
        let traits = traits.map_err(Clone::clone)?;
        let (action, target) = job.action();
        let parameters = device::agent_parameters(&device, traits, action, target)
            .map_err(|error| error.to_string())?;
        let (origin, default_ms) = match &job.work {
            Work::Call { origin, .. } => (Some(origin.clone()), origin.call.timeout_ms),
            Work::Check(_) => (None, CHECK_TIMEOUT_MS),
        };
        // Count the other jobs that use the device. A job that waits between two attempts still
        // counts toward `pcmk_action_limit`.
        let uses_device = |(at, other): &(usize, &Job)| {
            *at != index && other.device == device.id && other.deadline.is_some()
        };
        let users = self.queue.iter().enumerate().filter(uses_device).count();
        if job.deadline.is_none() && device::action_limit(&device).is_some_and(|max| users >= max) {
            if origin.is_some() {
                self.preempt_checks(&device.id, out);
            }
            return Ok(());
        }
        let timeout_ms = device::timeout_ms(&device, traits, action, default_ms);
        let action = action.to_owned();
        let Some(job) = self.queue.get_mut(index) else { return Ok(()) };
        if !job.check_consent(now, out) {
            return Ok(());
        }
        let deadline = job.deadline.unwrap_or(now + timeout_ms);
        if let Some(origin) = origin.as_ref().filter(|_| job.deadline.is_none()) {
            send_began(context, &origin.call, deadline, out);
        }
        let call = AgentCall {
            device: device.id.clone(),
            agent: device.agent.clone(),
            action,
            parameters,
            private: traits.private.clone(),
            timeout_ms: deadline.since(now).max(1),
            origin,
        };
        self.last_run += 1;
        out.push(Effect::Run { run: self.last_run, call });
        job.state = JobState::Running { run: self.last_run, on_failure: OnFailure::Retry };
        job.deadline = Some(deadline);
        job.attempts += 1;
        Ok(())
    }

    /// Stops the `list` and `status` actions on a device, so that one that hangs does not delay a
    /// fencing.
    fn preempt_checks(&mut self, device: &str, out: &mut Outbox<'_>) {
        let is_check = |job: &&mut Job| job.device == device && matches!(job.work, Work::Check(_));
        for job in self.queue.iter_mut().filter(is_check) {
            match &mut job.state {
                JobState::Queued { .. } => (job.deadline, job.attempts) = (None, 0),
                JobState::Running { on_failure: OnFailure::Requeue, .. } => {}
                JobState::Running { run, on_failure } => {
                    *on_failure = OnFailure::Requeue;
                    out.push(Effect::Stop { run: *run });
                }
            }
        }
    }

    /// Handles the result of an agent by retrying or finishing its job.
    pub(super) fn agent_ended(
        &mut self,
        context: &Context,
        ended: u64,
        result: Result<String, String>,
        out: &mut Outbox<'_>,
    ) {
        let found = self.queue.iter().enumerate().find_map(|(index, job)| match job.state {
            JobState::Running { run, on_failure } if run == ended => Some((index, on_failure)),
            JobState::Running { .. } | JobState::Queued { .. } => None,
        });
        let Some((index, on_failure)) = found else { return };
        let mut job = self.queue.remove(index);
        if let Some(check) = job.check.take() {
            return match result.as_deref() {
                Ok(crate::agent::OFF) => self.fail(context, job, check.failure, true, out),
                Ok(_) if check.is_complete() => {
                    self.access.note_confirmed(&job.device);
                    self.finish(job, Err(check.failure), out)
                }
                Ok(_) => self.continue_check(context, job, check, out),
                Err(_) => self.fail(context, job, check.failure, false, out),
            };
        }
        let not_before = context.now.monotonic + device::RETRY_PAUSE_MS;
        let state = JobState::Queued { not_before };
        match (result, on_failure) {
            (Err(_), OnFailure::Requeue) => self.queue.push(Job::new(&job.device, job.work, state)),
            (Err(why), OnFailure::Retry) if may_retry(context, &job, not_before) => {
                tracing::warn!("retrying '{}' of {}: {why}", job.action().0, job.device);
                self.queue.push(Job { state, ..job });
            }
            (Err(why), OnFailure::Retry) => self.check_access(context, job, why, out),
            (Err(why), OnFailure::Report) => self.finish(job, Err(why), out),
            (Ok(output), _) => {
                if let Some(call) = job.calls().next() {
                    self.access.note_success(context, call);
                }
                self.finish(job, Ok(output), out)
            }
        }
    }

    /// Handles the failure of a job's last attempt. If this node may have been cut off, the device is
    /// asked about that first, so that nobody acts on the failure without knowing.
    fn check_access(&mut self, context: &Context, job: Job, why: String, out: &mut Outbox<'_>) {
        let failed = job.calls().next().zip(job.deadline);
        match failed.and_then(|(call, deadline)| self.access.check(context, call, &why, deadline)) {
            Some(check) => self.continue_check(context, job, check, out),
            None => self.fail(context, job, why, false, out),
        }
    }

    fn continue_check(
        &mut self,
        context: &Context,
        job: Job,
        mut check: AccessCheck,
        out: &mut Outbox<'_>,
    ) {
        let Some(call) = check.next_call(context.now.monotonic) else {
            return self.fail(context, job, check.failure, false, out);
        };
        self.last_run += 1;
        out.push(Effect::Run { run: self.last_run, call });
        let state = JobState::Running { run: self.last_run, on_failure: OnFailure::Report };
        self.queue.push(Job { state, check: Some(check), ..job });
    }

    /// Reports a failure that may mean that this node was cut off. `is_certain` says that it was.
    fn fail(
        &mut self,
        context: &Context,
        job: Job,
        why: String,
        is_certain: bool,
        out: &mut Outbox<'_>,
    ) {
        if let Some(call) = job.calls().next() {
            self.access.note_failure(context, call, is_certain);
        }
        self.finish(job, Err(why), out);
    }

    /// See [`Access::forget_restoration`].
    pub(super) fn forget_restoration(&mut self) {
        self.access.forget_restoration();
    }

    pub(super) fn access(&self) -> &Access {
        &self.access
    }

    fn finish(&mut self, job: Job, output: Result<String, String>, out: &mut Outbox<'_>) {
        for call in job.calls() {
            self.report(call.fencing, call.step, output.clone(), out);
        }
        if let Work::Check(check) = job.work {
            self.check_results.push(CheckResult { device: job.device, check, output });
        }
    }

    fn report(
        &mut self,
        fencing: FencingId,
        step: u64,
        result: Result<String, String>,
        out: &mut Outbox<'_>,
    ) {
        self.call_results.push_back((fencing, step, result.clone()));
        if self.call_results.len() > RESULTS_MAX {
            self.call_results.pop_front();
        }
        out.send(fencing.by, Message::Ran { fencing, step, result });
    }

    /// Resends the stored result of a fence agent to the node that requested it. Returns `false` if
    /// there is none.
    fn resend_result(&self, fencing: FencingId, step: u64, out: &mut Outbox<'_>) -> bool {
        let known = self.call_results.iter().find(|known| (known.0, known.1) == (fencing, step));
        let Some((.., result)) = known else { return false };
        out.send(fencing.by, Message::Ran { fencing, step, result: result.clone() });
        true
    }

    fn job_of(&mut self, fencing: FencingId, step: u64) -> Option<&mut Job> {
        let is_match = |call: &Call| (call.fencing, call.step) == (fencing, step);
        self.queue.iter_mut().find(|job| job.calls().any(is_match))
    }

    /// Returns the delay of the request plus the delay of the device. The device's delay includes a
    /// random part.
    fn delay_ms(&mut self, context: &Context, call: &Call) -> u64 {
        let extra = call.delay_ms.filter(|_| call.action.ends_boot());
        let Some((extra, device)) = extra.zip(context.local_device(&call.device)) else { return 0 };
        let (least, most) = device::delay_ms(&device, &call.target);
        extra.saturating_add(self.random.u64(least..=most))
    }
}

const WITHDRAWN: &str = "the call was withdrawn";

fn may_retry(context: &Context, job: &Job, at: Monotonic) -> bool {
    let Some(device) = context.local_device(&job.device) else { return false };
    let Some(Ok(traits)) = context.catalog.traits(&device.agent) else { return false };
    // Do not retry if the target has rebooted. The agent may have rebooted it and reported a
    // failure anyway.
    let is_done = matches!(&job.work, Work::Call { origin: CallOrigin { call, request: Some(request) }, .. }
        if call.action.ends_boot() && context.cluster.has_rebooted(&request.target));
    job.attempts < device::attempts(&device, traits, job.action().0)
        && job.deadline.is_some_and(|deadline| at < deadline)
        && !is_done
}

/// Notifies the requesting node that its fence agent has started, and sends the remaining timeout.
fn send_began(context: &Context, call: &Call, deadline: Monotonic, out: &mut Outbox<'_>) {
    let (fencing, step) = (call.fencing, call.step);
    let timeout_ms = deadline.since(context.now.monotonic);
    out.send(fencing.by, Message::Began { fencing, step, timeout_ms });
}
