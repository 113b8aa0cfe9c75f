//! A mock executor with the guarantees that the controller relies on.
//!
//! It runs one operation at a time per resource, never runs a transition key twice, refuses
//! commands from an outdated DC, and repeats results until they are acknowledged.

use std::collections::{BTreeMap, VecDeque};

use model::{
    AgentAction, Authority, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport,
    OpRecord, Operation, WallTime,
};

#[derive(Default)]
pub struct ResourceQueue {
    queue: VecDeque<(i64, Operation)>,
    /// The call id, the operation and the end time of the running operation.
    pub running: Option<(i64, Operation, u64)>,
    /// `true` if the resource is active.
    pub active: bool,
    recurring: BTreeMap<u64, (i64, Operation, Option<OpRecord>)>,
    last: Option<OpRecord>,
    last_failure: Option<OpRecord>,
    finished: Vec<OpRecord>,
}

pub struct Executor {
    pub boot: BootId,
    pub id: ExecutorId,
    pub highest: Authority,
    pub lanes: BTreeMap<String, ResourceQueue>,
    calls: i64,
    reports: u64,
    pub outbox: BTreeMap<u64, OpRecord>,
}

impl Executor {
    /// Creates an executor for the given boot.
    pub fn new(boot: u128, id: u128) -> Self {
        Self {
            boot: BootId(boot),
            id: ExecutorId(id),
            highest: Authority::default(),
            lanes: BTreeMap::new(),
            calls: 0,
            reports: 0,
            outbox: BTreeMap::new(),
        }
    }

    /// Handles a command and returns the immediate reports.
    pub fn command(&mut self, now: u64, command: ExecutorCommand) -> Vec<ExecutorReport> {
        match command {
            ExecutorCommand::Join { authority } => {
                if (authority.generation, authority.term)
                    < (self.highest.generation, self.highest.term)
                {
                    return vec![self.refuse(authority, String::new())];
                }
                self.highest = self.highest.max(authority);
                vec![self.history(authority)]
            }
            ExecutorCommand::Execute { authority, operation } => {
                if authority < self.highest {
                    return vec![self.refuse(authority, operation.transition_key)];
                }
                self.highest = authority;
                self.execute(operation).into_iter().collect()
            }
            ExecutorCommand::Cancel { authority, resource, operation, transition_key } => {
                if authority < self.highest {
                    return vec![self.refuse(authority, transition_key)];
                }
                assert_eq!(operation.interval_ms, 0, "no plan of this world cancels a monitor");
                self.highest = authority;
                self.withdraw(now, resource.as_str(), &transition_key).into_iter().collect()
            }
            ExecutorCommand::Forget { authority, resource, .. } => {
                if authority < self.highest {
                    return vec![self.refuse(authority, String::new())];
                }
                self.highest = authority;
                if let Some(lane) = self.lanes.get_mut(resource.as_str()) {
                    lane.last = None;
                    lane.last_failure = None;
                    lane.finished.clear();
                    lane.recurring.clear();
                    if lane.running.as_ref().is_some_and(|(_, o, _)| o.interval_ms > 0) {
                        lane.running = None;
                    }
                }
                Vec::new()
            }
            ExecutorCommand::Acknowledge { through } => {
                self.outbox.retain(|report, _| *report > through);
                Vec::new()
            }
            ExecutorCommand::Quorate { .. }
            | ExecutorCommand::Policy(_)
            | ExecutorCommand::Grants(_)
            | ExecutorCommand::GiveWay { .. } => {
                unreachable!("not the controller's, at {now}")
            }
        }
    }

    /// Cancels a queued operation that has not started yet.
    fn withdraw(&mut self, now: u64, resource: &str, key: &str) -> Option<ExecutorReport> {
        let lane = self.lanes.get_mut(resource)?;
        let place = lane.queue.iter().position(|(_, o)| o.transition_key == key)?;
        let (call, operation) = lane.queue.remove(place)?;
        let record = done(now, call, &operation, 0);
        Some(self.queue_report(OpRecord { status: ExecStatus::Cancelled, ..record }))
    }

    fn refuse(&self, authority: Authority, transition_key: String) -> ExecutorReport {
        ExecutorReport::Refused { authority, highest: self.highest, transition_key }
    }

    fn execute(&mut self, operation: Operation) -> Option<ExecutorReport> {
        let lane = self.lanes.entry(operation.resource.as_str().to_owned()).or_default();
        let key = &operation.transition_key;
        let running = lane.running.iter().map(|(_, o, _)| o);
        if running.chain(lane.queue.iter().map(|(_, o)| o)).any(|o| o.transition_key == *key) {
            return None;
        }
        let known = lane.recurring.values().filter_map(|(_, _, record)| record.as_ref());
        if let Some(record) =
            known.chain(&lane.finished).find(|record| record.transition_key == *key)
        {
            let record = record.clone();
            return Some(self.queue_report(record));
        }
        self.calls += 1;
        if operation.action != AgentAction::Monitor {
            lane.recurring.clear();
            lane.queue.retain(|(_, o)| o.interval_ms == 0);
            if lane.running.as_ref().is_some_and(|(_, o, _)| o.interval_ms > 0) {
                lane.running = None;
            }
        }
        if operation.interval_ms > 0 {
            lane.queue.retain(|(_, o)| o.interval_ms != operation.interval_ms);
            let entry = (self.calls, operation.clone(), None);
            lane.recurring.insert(operation.interval_ms, entry);
        }
        lane.queue.push_back((self.calls, operation));
        None
    }

    /// Starts and returns a resource's next queued operation, unless one is already running.
    pub fn begin(&mut self, resource: &str, ends: impl FnOnce() -> u64) -> Option<Operation> {
        let lane = self.lanes.get_mut(resource)?;
        if lane.running.is_some() {
            return None;
        }
        let (call, operation) = lane.queue.pop_front()?;
        lane.running = Some((call, operation.clone(), ends()));
        Some(operation)
    }

    /// Completes the operations that are due and returns their reports.
    pub fn end_due(
        &mut self,
        now: u64,
        mut fails: impl FnMut(&Operation) -> bool,
    ) -> Vec<ExecutorReport> {
        let mut ended = Vec::new();
        for lane in self.lanes.values_mut() {
            if lane.running.as_ref().is_none_or(|(_, _, ends)| *ends > now) {
                continue;
            }
            let Some((call, operation, _)) = lane.running.take() else { continue };
            let rc = match operation.action {
                AgentAction::Start if fails(&operation) => 1,
                AgentAction::Start => {
                    lane.active = true;
                    0
                }
                AgentAction::Stop => {
                    lane.active = false;
                    0
                }
                _ if lane.active => 0,
                _ => 7,
            };
            let record = done(now, call, &operation, rc);
            lane.note(&record);
            ended.push(record);
        }
        ended.into_iter().map(|record| self.queue_report(record)).collect()
    }

    /// Simulates a resource failure and returns the report of the monitor that detects it.
    pub fn kill(&mut self, now: u64, resource: &str) -> Option<ExecutorReport> {
        let lane = self.lanes.get_mut(resource)?;
        let (call, operation, told) = lane.recurring.values().next()?.clone();
        if !lane.active || told.is_none_or(|record| record.rc != 0) {
            return None;
        }
        lane.active = false;
        let record = done(now, call, &operation, 7);
        lane.note(&record);
        Some(self.queue_report(record))
    }

    fn queue_report(&mut self, record: OpRecord) -> ExecutorReport {
        self.reports += 1;
        self.outbox.insert(self.reports, record.clone());
        ExecutorReport::Result { report: self.reports, record }
    }

    fn history(&self, authority: Authority) -> ExecutorReport {
        let mut records = Vec::new();
        for lane in self.lanes.values() {
            records.extend(lane.last.iter().chain(&lane.last_failure).cloned());
            records.extend(lane.recurring.values().filter_map(|(_, _, record)| record.clone()));
            let running = lane.running.iter().map(|(call, o, _)| (call, o));
            for (call, operation) in running.chain(lane.queue.iter().map(|(call, o)| (call, o))) {
                let record = done(0, *call, operation, 193);
                records.push(OpRecord { status: ExecStatus::Pending, ..record });
            }
        }
        ExecutorReport::History { authority, boot: self.boot, executor: self.id, records }
    }
}

impl ResourceQueue {
    fn note(&mut self, record: &OpRecord) {
        let target: i32 =
            record.transition_key.split(':').nth(2).and_then(|n| n.parse().ok()).unwrap_or(0);
        if record.rc != target {
            self.last_failure = Some(record.clone());
        }
        if record.interval_ms > 0 {
            if let Some((_, _, told)) = self.recurring.get_mut(&record.interval_ms) {
                *told = Some(record.clone());
            }
        } else {
            self.last = Some(record.clone());
            self.finished.push(record.clone());
        }
    }
}

fn done(now: u64, call_id: i64, operation: &Operation, rc: i32) -> OpRecord {
    OpRecord {
        resource: operation.resource.clone(),
        agent: operation.agent.clone(),
        action: operation.action.clone(),
        interval_ms: operation.interval_ms,
        call_id,
        rc,
        status: ExecStatus::Done,
        exit_reason: String::new(),
        output: Vec::new(),
        transition_key: operation.transition_key.clone(),
        last_rc_change: WallTime(i64::try_from(now).unwrap_or(0)),
        exec_time_ms: 1,
        queue_time_ms: 0,
        op_digest: String::new(),
        restart: None,
        secure: None,
        origin: "test".into(),
        request: operation.details(),
    }
}
