//! The executor's state machine, which runs one operation at a time per resource and schedules
//! recurring operations.
//!
//! It performs no I/O. The caller passes in events with the current time and executes the returned
//! effects. The caller must call [`Executor::handle`] with [`Event::Tick`] no later than
//! [`Executor::next_wake`].

#![warn(clippy::wildcard_enum_match_arm)]

mod capacity;
mod digests;
mod gate;
mod grants;
mod history;
mod interface;
mod lane;
pub mod lease;
mod lost_tickets;
mod outbox;
pub mod promises;
mod repetitions;
mod results;
mod run_stats;
mod withdraw;
mod without_daemon;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::grant::Release;
use model::{
    AgentSpec, Authority, ExecStatus, ExecutorCommand, ExecutorReport, Monotonic, Now, OcfCode,
    OpRecord, Operation, OperationName, ResourceId, Safeguard, WallTime,
};

pub use digests::{AgentTraits, ParameterTraits, Reload};
pub use grants::{Holder, SavedGrants};
pub use interface::{Effect, Event, Level, Outcome, Settings, Token};
pub use lane::Started;
pub use results::timed_out;
pub use run_stats::Repetition;

use capacity::Capacity;
use gate::{Gate, Refusal};
use grants::GrantWatch;
use lane::{Job, Lane, NextRun, QUEUE_MAX, Recurring, Turn};
use outbox::Outbox;
use results::STUCK_MS;
use run_stats::RunStats;
use without_daemon::WithoutDaemon;

/// The minimum time to wait for the result of an operation started by a previous executor process,
/// in milliseconds.
const RECOVERY_GRACE_MS: u64 = 2_000;

/// The reason for killing a running agent.
#[derive(Clone, Debug, PartialEq, Eq)]
enum KillReason {
    /// The operation timed out.
    TimedOut,
    /// The operation was cancelled. Holds the transition key of the cancel request, if there was
    /// one.
    Cancelled(Option<String>),
    /// A start or promotion has lost its ticket. Holds the action that undoes it, and its timeout.
    TicketLost(Release, u64),
}

/// A running operation.
#[derive(Clone, Debug)]
struct Running {
    job: Job,
    repeat: bool,
    started: Monotonic,
    started_wall: WallTime,
    deadline: Monotonic,
    ending: Option<KillReason>,
}

/// The state machine that queues and tracks the resource operations of one node.
#[derive(Clone, Debug)]
pub struct Executor {
    settings: Settings,
    gate: Gate,
    outbox: Outbox,
    lanes: BTreeMap<ResourceId, Lane>,
    running: BTreeMap<Token, Running>,
    repeats_running: usize,
    /// The resources whose next operation was requested by the node daemon, ordered by due time and
    /// arrival. Repeated runs of recurring operations are indexed in `repeats`.
    requested: BTreeSet<(Monotonic, u64, ResourceId)>,
    repeats: BTreeSet<(Monotonic, u64, ResourceId)>,
    traits: BTreeMap<AgentSpec, Arc<AgentTraits>>,
    without_daemon: WithoutDaemon,
    grants: GrantWatch,
    /// The operations that were killed for a lost ticket, and count as pending until they are undone.
    aborted: Vec<Running>,
    capacity: Capacity,
    last_token: u64,
    next_call: i64,
    arrivals: u64,
}

impl Executor {
    /// Creates an executor with no resources and no connected node daemon.
    pub fn new(settings: Settings) -> Self {
        let next_call = settings.next_call.max(1);
        let capacity = Capacity::new(settings.cores, settings.processes_max);
        Self {
            settings,
            gate: Gate::default(),
            outbox: Outbox::default(),
            lanes: BTreeMap::new(),
            running: BTreeMap::new(),
            repeats_running: 0,
            requested: BTreeSet::new(),
            repeats: BTreeSet::new(),
            traits: BTreeMap::new(),
            without_daemon: WithoutDaemon::default(),
            grants: GrantWatch::default(),
            aborted: Vec::new(),
            capacity,
            last_token: 0,
            next_call,
            arrivals: 0,
        }
    }

    /// Advances the executor by one event and appends what the caller must now do to `out`.
    pub fn handle(&mut self, now: Monotonic, wall: WallTime, event: Event, out: &mut Vec<Effect>) {
        let now = Now { monotonic: now, wall };
        match event {
            Event::Connected => {
                self.gate.set_quorate(false);
                self.without_daemon.connected();
                self.grants.set_connected(true);
                out.extend(self.outbox.unacknowledged().map(Effect::Report));
            }
            Event::Disconnected => {
                self.gate.set_quorate(false);
                self.without_daemon.disconnected(now.monotonic);
                self.grants.set_connected(false);
            }
            Event::Command(command) => {
                let (before, position) = (self.gate.highest(), out.len());
                self.command(now, command, out);
                let highest = self.gate.highest();
                if (highest.generation, highest.term) != (before.generation, before.term) {
                    // Store the new DC's election term before the command's other effects, so that
                    // the old DC is locked out, even after an executor restart, before the new DC
                    // gets a response.
                    out.insert(position, Effect::StoreAuthority(highest));
                }
            }
            Event::StoredAuthority(authority) => {
                if Safeguard::StoredAuthority.is_enabled() {
                    self.gate.restore(authority);
                }
            }
            Event::StoredGrants(saved) => self.grants.restore(now.monotonic, saved),
            Event::StoredHolder(holder) => self.restore_holder(holder),
            Event::Exited { token, outcome } => self.exited(now, token, outcome, out),
            Event::Described { agent, traits } => {
                self.traits.insert(agent, traits);
            }
            Event::Recovered { call_id, operation, ran_ms } => {
                self.recover_operation(now, call_id, operation, ran_ms, out);
            }
            Event::Remembered { resource, started } => {
                let lane = self.lanes.entry(resource).or_default();
                (lane.started, lane.is_in_doubt) = (Some(started), true);
            }
            Event::Load { percent } => self.capacity.set_load(percent),
            Event::Tick => self.report_clock(now, out),
        }
        self.expire(now, out);
        self.enforce_grants(now, out);
        self.stop_without_daemon(now, out);
        self.dispatch(now, out);
        self.respond_to_deferred_join(out);
    }

    /// Returns the deadline for the next [`Event::Tick`].
    pub fn next_wake(&self) -> Option<Monotonic> {
        let requested = self.requested.first().filter(|_| self.can_start_requested());
        let repeats = self.repeats.first().filter(|_| self.can_start_repeat());
        let ends = self.running.values().map(|running| match running.ending {
            None => running.deadline,
            Some(_) => running.deadline + STUCK_MS,
        });
        requested
            .into_iter()
            .chain(repeats)
            .map(|(at, _, _)| *at)
            .chain(ends)
            .chain(self.without_daemon.due())
            .chain(self.grants.due())
            .min()
    }

    /// Returns the `Authority` (the DC's election term and command number) of the newest command
    /// seen.
    pub fn highest(&self) -> Authority {
        self.gate.highest()
    }

    /// Returns the number of running processes.
    pub fn processes(&self) -> usize {
        self.running.len()
    }

    fn command(&mut self, now: Now, command: ExecutorCommand, out: &mut Vec<Effect>) {
        match command {
            ExecutorCommand::Join { authority } => match self.gate.join(authority) {
                Ok(()) if self.without_daemon.gives_way() => {
                    self.without_daemon.defer_join(authority);
                }
                Ok(()) => self.report_history(authority, out),
                Err(refusal) => self.refuse(
                    refusal,
                    authority,
                    "a request for the state of the resources",
                    "",
                    out,
                ),
            },
            ExecutorCommand::Execute { authority, operation } => {
                let admitted = self.grants.admit(now.monotonic, &operation);
                match admitted.and_then(|()| self.gate.execute(authority, &operation.name())) {
                    Ok(()) => self.execute(now, Arc::new(operation), out),
                    Err(refusal) => {
                        let what = operation.label();
                        self.refuse(refusal, authority, &what, &operation.transition_key, out);
                    }
                }
            }
            ExecutorCommand::Cancel { authority, resource, operation, transition_key } => {
                match self.gate.command(authority) {
                    Ok(()) if operation.interval_ms == 0 => {
                        self.withdraw(now, &resource, operation, transition_key, out);
                    }
                    Ok(()) => self.cancel(now, &resource, operation, transition_key, out),
                    Err(refusal) => self.refuse(
                        refusal,
                        authority,
                        "the cancellation of an operation",
                        &transition_key,
                        out,
                    ),
                }
            }
            ExecutorCommand::Forget { authority, resource, operation } => {
                match self.gate.command(authority) {
                    Ok(()) => self.forget(now, &resource, operation, out),
                    Err(refusal) => self.refuse(refusal, authority, "a cleanup", "", out),
                }
            }
            ExecutorCommand::Acknowledge { through } => {
                let calls = self.outbox.acknowledge(through);
                out.extend(calls.iter().map(|&call_id| Effect::Discard { call_id }));
                if self.grants.forget_aborts(&calls) {
                    self.save_grants(out);
                }
            }
            ExecutorCommand::Quorate { quorate } => self.gate.set_quorate(quorate),
            ExecutorCommand::GiveWay { keeps_authority, only } => {
                if !keeps_authority {
                    self.gate.reset_authority();
                }
                self.give_way(only.as_deref(), out);
            }
            ExecutorCommand::Policy(policy) => {
                self.without_daemon.set_policy(policy.stop_without_daemon_ms);
                self.capacity.set_policy(&policy);
                self.expect_grants(now, policy.has_grants, out);
            }
            ExecutorCommand::Grants(grants) => self.set_grants(now, grants, out),
        }
    }

    fn refuse(
        &self,
        refusal: Refusal,
        authority: Authority,
        what: &str,
        transition_key: &str,
        out: &mut Vec<Effect>,
    ) {
        let highest = self.gate.highest();
        let text = match refusal {
            Refusal::StaleAuthority => {
                format!(
                    "{what} was not run: the request is outdated; a newer one was already received"
                )
            }
            Refusal::Inquorate => {
                format!("{what} was not run: this node has no quorum")
            }
            Refusal::NoTicket => format!("{what} was not run: its ticket is not granted"),
            Refusal::StateChanged => {
                format!("{what} was not run: this node has stopped or demoted it meanwhile")
            }
        };
        out.push(Effect::Log { level: Level::Warn, resource: None, text });
        let transition_key = transition_key.to_owned();
        out.push(Effect::Report(ExecutorReport::Refused { authority, highest, transition_key }));
    }

    /// Sends the history to a new DC. Unfinished operations follow each resource's results, marked
    /// as pending.
    fn report_history(&mut self, authority: Authority, out: &mut Vec<Effect>) {
        self.grants.note_join();
        let mut records = Vec::new();
        for lane in self.lanes.values() {
            records.extend(lane.history.records());
            let running = lane.active.and_then(|token| self.running.get(&token));
            if let Some(running) = running
                && !matches!(running.ending, Some(KillReason::Cancelled(_)))
                && self.should_report_pending(lane, &running.job, running.repeat)
            {
                records.push(self.pending(&running.job, running.started_wall));
            }
            let waiting = lane.queue.iter();
            let first_runs = lane.recurring.values().filter(|recurring| {
                recurring.runs == 0
                    && running.is_none_or(|r| r.job.call_id != recurring.job.call_id)
            });
            for job in waiting.chain(first_runs.map(|recurring| &recurring.job)) {
                records.push(self.pending(job, WallTime(0)));
            }
        }
        records.extend(self.aborted.iter().map(|one| self.pending(&one.job, one.started_wall)));
        let (boot, executor) = (self.settings.boot, self.settings.executor);
        out.push(Effect::Report(ExecutorReport::History { authority, boot, executor, records }));
    }

    /// Returns `true` if a running operation should be reported to a new DC as pending. A repeated
    /// run of a recurring operation is not, if an earlier run has a result.
    fn should_report_pending(&self, lane: &Lane, job: &Job, repeat: bool) -> bool {
        let operation = &job.operation;
        !repeat || lane.history.recurring(&operation.name()).is_none()
    }

    fn pending(&self, job: &Job, since: WallTime) -> OpRecord {
        let outcome = Outcome {
            status: ExecStatus::Pending,
            rc: OcfCode::Unknown.code(),
            exit_reason: String::new(),
            exec_time_ms: 0,
            last_output: None,
            output: Vec::new(),
        };
        self.record(job, outcome, since, 0)
    }

    fn record(&self, job: &Job, outcome: Outcome, since: WallTime, queue_time_ms: u64) -> OpRecord {
        let operation = &job.operation;
        let traits = self.traits.get(&operation.agent);
        let digests = digests::digests(operation, traits.map(Arc::as_ref));
        let mut record = OpRecord {
            resource: operation.resource.clone(),
            agent: operation.agent.clone(),
            action: operation.action.clone(),
            interval_ms: operation.interval_ms,
            call_id: job.call_id,
            rc: outcome.rc,
            status: outcome.status,
            exit_reason: outcome.exit_reason,
            output: outcome.output,
            transition_key: operation.transition_key.clone(),
            last_rc_change: since,
            exec_time_ms: outcome.exec_time_ms,
            queue_time_ms,
            op_digest: digests.all,
            restart: digests.restart,
            secure: digests.secure,
            origin: "executor".to_owned(),
            request: operation.details(),
        };
        // Most probes print why their resource is not running, and each new DC gets all records.
        if !record.is_unexpected() {
            record.output = Vec::new();
        }
        record
    }

    fn report_result(&mut self, record: OpRecord, out: &mut Vec<Effect>) {
        let (report, dropped) = self.outbox.add(record);
        out.push(Effect::Report(report));
        if let Some(dropped) = dropped {
            let text = format!(
                "too many results are queued for the node daemon, so this result only updates \
                 the resource's state: {}",
                dropped.describe()
            );
            out.push(Effect::Log { level: Level::Error, resource: Some(dropped.resource), text });
            out.push(Effect::Discard { call_id: dropped.call_id });
        }
    }

    fn execute(&mut self, now: Now, operation: Arc<Operation>, out: &mut Vec<Effect>) {
        let resource = operation.resource.clone();
        match self.adopt(&operation) {
            Adoption::New => {}
            Adoption::InFlight => {
                let text =
                    format!("{} is already running and is not started again", operation.label());
                out.push(Effect::Log { level: Level::Info, resource: Some(resource), text });
                return;
            }
            Adoption::Done(record) => {
                let text = format!("{} has already ended and is not run again", operation.label());
                out.push(Effect::Log { level: Level::Info, resource: Some(resource), text });
                self.report_result(*record, out);
                return;
            }
        }
        let call_id = self.next_call;
        self.next_call += 1;
        self.arrivals += 1;
        let job = Job {
            call_id,
            queued_at: now.monotonic,
            not_before: now.monotonic + operation.start_delay_ms,
            arrival: self.arrivals,
            operation,
        };
        if job.operation.interval_ms > 0 {
            self.begin_recurring(now, job, out);
        } else {
            self.enqueue(now, job, out);
        }
        self.reindex(&resource);
    }

    fn adopt(&self, operation: &Operation) -> Adoption {
        let Some(lane) = self.lanes.get(&operation.resource) else { return Adoption::New };
        let key = &operation.transition_key;
        if operation.interval_ms > 0 {
            let known = lane
                .recurring
                .get(&operation.name())
                .filter(|recurring| recurring.job.operation.transition_key == *key);
            return match known {
                None => Adoption::New,
                Some(_) => match lane.history.recurring(&operation.name()) {
                    Some(record) => Adoption::Done(Box::new(record.clone())),
                    None => Adoption::InFlight,
                },
            };
        }
        let running = lane.active.and_then(|token| self.running.get(&token));
        let in_flight = running
            .filter(|running| running.ending != Some(KillReason::Cancelled(None)))
            .map(|running| &running.job)
            .into_iter()
            .chain(&lane.queue)
            .any(|job| job.operation.transition_key == *key);
        if in_flight {
            return Adoption::InFlight;
        }
        match lane.history.result_for(key) {
            Some(record) => Adoption::Done(Box::new(record.clone())),
            None => Adoption::New,
        }
    }

    /// Queues a one-time operation.
    ///
    /// If the operation changes the resource's state, its recurring operations are cancelled first.
    /// They would check for the old state and delay the change.
    fn enqueue(&mut self, now: Now, job: Job, out: &mut Vec<Effect>) {
        let operation = Arc::clone(&job.operation);
        let lane = self.lanes.entry(operation.resource.clone()).or_default();
        if lane.queue.len() >= QUEUE_MAX {
            let outcome = Outcome {
                status: ExecStatus::Invalid,
                rc: OcfCode::UnknownError.code(),
                exit_reason: format!(
                    "{QUEUE_MAX} operations are already queued for this resource; its agent \
                     hangs"
                ),
                exec_time_ms: 0,
                last_output: None,
                output: Vec::new(),
            };
            let record = self.record(&job, outcome, now.wall, 0);
            self.report_result(record, out);
            return;
        }
        if operation.name().cancels_recurring() {
            lane.recurring.clear();
            if let Some(token) = lane.active {
                self.end_if_recurring(now, token, None, out);
            }
        }
        if let Some(lane) = self.lanes.get_mut(&operation.resource) {
            lane.queue.push_back(job);
        }
    }

    fn begin_recurring(&mut self, now: Now, job: Job, out: &mut Vec<Effect>) {
        let name = job.operation.name();
        let lane = self.lanes.entry(job.operation.resource.clone()).or_default();
        let next_at = job.not_before;
        lane.history.remove_cancelled(&name);
        let pace = RunStats::default();
        let begun = Recurring { job, next_at, last_reported: None, runs: 0, pace };
        let former = lane.recurring.insert(name, begun);
        let active = lane.active;
        if let (Some(former), Some(token)) = (former, active)
            && self.running.get(&token).is_some_and(|r| r.job.call_id == former.job.call_id)
        {
            self.end_if_recurring(now, token, None, out);
        }
    }

    /// Kills the agent run identified by `token` if it belongs to a recurring operation. Returns
    /// `false` if it does not, has ended, or is already being killed.
    fn end_if_recurring(
        &mut self,
        now: Now,
        token: Token,
        transition_key: Option<String>,
        out: &mut Vec<Effect>,
    ) -> bool {
        let Some(running) = self.running.get_mut(&token) else { return false };
        if running.job.operation.interval_ms == 0 || running.ending.is_some() {
            return false;
        }
        running.ending = Some(KillReason::Cancelled(transition_key));
        running.deadline = now.monotonic;
        out.push(Effect::Kill { token });
        true
    }

    fn cancel(
        &mut self,
        now: Now,
        resource: &ResourceId,
        name: OperationName,
        transition_key: String,
        out: &mut Vec<Effect>,
    ) {
        let removed = self.lanes.get_mut(resource).and_then(|lane| {
            lane.history.remove_cancelled(&name);
            lane.recurring.remove(&name).map(|recurring| (recurring.job, lane.active))
        });
        let job = match removed {
            Some((job, active)) => {
                let running = active.filter(|token| {
                    self.running.get(token).is_some_and(|r| r.job.call_id == job.call_id)
                });
                if let Some(token) = running
                    && self.end_if_recurring(now, token, Some(transition_key.clone()), out)
                {
                    return;
                }
                job
            }
            None => unknown_job(now, resource, name),
        };
        self.report_cancelled(now, &job, transition_key, out);
        self.reindex(resource);
    }

    fn report_cancelled(
        &mut self,
        now: Now,
        job: &Job,
        transition_key: String,
        out: &mut Vec<Effect>,
    ) {
        let outcome = Outcome {
            status: ExecStatus::Cancelled,
            rc: OcfCode::Ok.code(),
            exit_reason: String::new(),
            exec_time_ms: 0,
            last_output: None,
            output: Vec::new(),
        };
        let mut record = self.record(job, outcome, now.wall, 0);
        record.transition_key = transition_key;
        self.report_result(record, out);
    }

    fn forget(
        &mut self,
        now: Now,
        resource: &ResourceId,
        operation: Option<OperationName>,
        out: &mut Vec<Effect>,
    ) {
        let Some(lane) = self.lanes.get_mut(resource) else { return };
        match operation {
            Some(name) => {
                lane.history.forget(&name);
                if let Some(recurring) = lane.recurring.get_mut(&name) {
                    recurring.last_reported = None;
                }
            }
            None => {
                lane.history = history::History::default();
                lane.recurring.clear();
                if lane.started.take().is_some() {
                    let resource = resource.clone();
                    out.push(Effect::Remember { resource, started: None });
                }
                if let Some(token) = lane.active {
                    self.end_if_recurring(now, token, None, out);
                }
            }
        }
        self.reindex(resource);
    }

    fn recover_operation(
        &mut self,
        now: Now,
        call_id: i64,
        operation: Arc<Operation>,
        ran_ms: u64,
        out: &mut Vec<Effect>,
    ) {
        self.next_call = self.next_call.max(call_id.saturating_add(1));
        self.arrivals += 1;
        let timeout_ms = operation.timeout_ms;
        let began = now.monotonic - ran_ms;
        let job =
            Job { operation, call_id, queued_at: began, not_before: began, arrival: self.arrivals };
        let text = format!(
            "{} began before the executor restarted; waiting for its result",
            job.operation.label()
        );
        let resource = Some(job.operation.resource.clone());
        out.push(Effect::Log { level: Level::Info, resource, text });
        // Allow at least `RECOVERY_GRACE_MS` before timing out, because the operation may have
        // succeeded long ago and its result must still be read. Its supervising process enforced
        // the real deadline while the executor was down.
        let left = timeout_ms.saturating_sub(ran_ms).max(RECOVERY_GRACE_MS);
        let token = self.run(job, false, began, now.wall, now.monotonic + left);
        if let Some(running) = self.running.get_mut(&token) {
            running.started_wall = WallTime(now.wall.0.saturating_sub_unsigned(ran_ms));
        }
        out.push(Effect::Watch { token, call_id });
        self.resume_abort(now, token, out);
    }

    /// Marks an operation as running for its resource, and returns a new token that identifies this
    /// run.
    fn run(
        &mut self,
        job: Job,
        repeat: bool,
        started: Monotonic,
        started_wall: WallTime,
        deadline: Monotonic,
    ) -> Token {
        self.last_token += 1;
        let token = Token(self.last_token);
        let lane = self.lanes.entry(job.operation.resource.clone()).or_default();
        lane.active = Some(token);
        lane.longest_timeout_ms = lane.longest_timeout_ms.max(job.operation.timeout_ms);
        lane.latest = Some(Arc::clone(&job.operation));
        self.repeats_running += usize::from(repeat);
        let resource = job.operation.resource.clone();
        let running = Running { job, repeat, started, started_wall, deadline, ending: None };
        self.running.insert(token, running);
        self.reindex(&resource);
        token
    }

    /// Returns `true` if any resource may be active.
    pub fn has_active_resources(&self) -> bool {
        self.running.values().any(|running| !running.repeat)
            || self.lanes.values().any(|lane| lane.may_be_active() || !lane.queue.is_empty())
    }

    fn can_start_requested(&self) -> bool {
        // A connection to a remote node only waits, perhaps for a minute, so it takes no slot.
        let takes_slot =
            |one: &&Running| !one.repeat && !model::remote::is_connection(&one.job.operation.agent);
        let limit = self.capacity.current_limit();
        self.running.len() - self.repeats_running < limit
            || self.running.values().filter(takes_slot).count() < limit
    }

    fn can_start_repeat(&self) -> bool {
        self.repeats_running < self.capacity.idle_limit()
    }

    /// Starts due operations, up to the concurrency limits.
    fn dispatch(&mut self, now: Now, out: &mut Vec<Effect>) {
        loop {
            let due = |(at, _, _): &&(Monotonic, u64, ResourceId)| *at <= now.monotonic;
            let requested =
                self.requested.first().filter(due).filter(|_| self.can_start_requested());
            let next = requested
                .or_else(|| self.next_urgent(now))
                .or_else(|| self.repeats.first().filter(due).filter(|_| self.can_start_repeat()));
            let Some((_, _, resource)) = next.cloned() else { return };
            let Some(lane) = self.lanes.get_mut(&resource) else { return };
            let repeat = lane.indexed.is_some_and(|next_run| next_run.repeat);
            let Some(turn) = lane.take_turn() else {
                // The resource is listed as due but has nothing to run. Refresh its index entry so
                // that it does not block other resources.
                self.reindex(&resource);
                continue;
            };
            let (Turn::Once(mut job) | Turn::Repeat(mut job)) = turn;
            job.operation = lane.with_start_parameters(&job.operation);
            let (call_id, operation) = (job.call_id, Arc::clone(&job.operation));
            let deadline = now.monotonic + operation.timeout_ms.max(1);
            let token = self.run(job, repeat, now.monotonic, now.wall, deadline);
            if !repeat {
                let text = format!("running {} (call {call_id})", operation.key());
                out.push(Effect::Log { level: Level::Debug, resource: Some(resource), text });
            }
            out.push(Effect::Spawn { token, call_id, operation });
        }
    }

    /// Updates a resource's entry in the index of due operations, and forgets the resource if it
    /// has no state left.
    fn reindex(&mut self, resource: &ResourceId) {
        let Some(lane) = self.lanes.get_mut(resource) else { return };
        let next_run = lane.next_run();
        if lane.indexed != next_run {
            if let Some(NextRun { at, arrival, repeat }) = lane.indexed {
                let index = if repeat { &mut self.repeats } else { &mut self.requested };
                index.remove(&(at, arrival, resource.clone()));
            }
            if let Some(NextRun { at, arrival, repeat }) = next_run {
                let index = if repeat { &mut self.repeats } else { &mut self.requested };
                index.insert((at, arrival, resource.clone()));
            }
            lane.indexed = next_run;
        }
        if lane.is_blank() {
            self.lanes.remove(resource);
        }
    }
}

/// The result of checking whether a request duplicates an earlier one.
enum Adoption {
    /// The request is new and must be run.
    New,
    /// The same operation is already running or queued.
    InFlight,
    /// The same operation has already completed with this result.
    Done(Box<OpRecord>),
}

/// Returns a placeholder job, so that cancelling an unknown recurring operation still gets a
/// response.
fn unknown_job(now: Now, resource: &ResourceId, name: OperationName) -> Job {
    let operation = Arc::new(Operation {
        resource: resource.clone(),
        agent: AgentSpec { class: String::new(), provider: None, kind: String::new() },
        action: name.action,
        interval_ms: name.interval_ms,
        timeout_ms: 1,
        start_delay_ms: 0,
        parameters: BTreeMap::new(),
        transition_key: String::new(),
        node: String::new(),
    });
    Job { operation, call_id: -1, queued_at: now.monotonic, not_before: now.monotonic, arrival: 0 }
}

#[cfg(test)]
mod tests;
