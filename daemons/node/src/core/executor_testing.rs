//! A fake executor for tests.

use std::collections::{BTreeMap, BTreeSet};

use model::grant::Grants;
use model::{
    AgentAction, Authority, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport,
    Monotonic, OpRecord, Operation, OperationName, ResourceId, WallTime,
};

/// A fake executor that completes every operation immediately.
#[derive(Debug)]
pub(super) struct Executor {
    pub(super) id: ExecutorId,
    pub(super) active: BTreeSet<ResourceId>,
    pub(super) records: BTreeMap<(ResourceId, OperationName), OpRecord>,
    pub(super) highest: Authority,
    pub(super) quorate: bool,
    pub(super) reports: u64,
    pub(super) calls: i64,
    /// The transition keys of the operations that have run.
    pub(super) transition_keys: BTreeSet<String>,
    /// `true` if the executor ignores all commands.
    pub(super) unresponsive: bool,
    /// The resources whose stop fails.
    pub(super) unstoppable: BTreeSet<ResourceId>,
    /// The executed operations, such as `start a`.
    pub(super) done: Vec<String>,
    /// The last grants. This executor does not enforce them, and its clock is the wall clock.
    pub(super) grants: Grants,
}

impl Executor {
    pub(super) fn new(id: u128) -> Self {
        Self {
            id: ExecutorId(id),
            active: BTreeSet::new(),
            records: BTreeMap::new(),
            highest: Authority::default(),
            quorate: false,
            reports: 0,
            calls: 0,
            transition_keys: BTreeSet::new(),
            unresponsive: false,
            unstoppable: BTreeSet::new(),
            done: Vec::new(),
            grants: Grants::default(),
        }
    }

    pub(super) fn command(
        &mut self,
        now: WallTime,
        boot: BootId,
        command: ExecutorCommand,
    ) -> Vec<ExecutorReport> {
        if self.unresponsive {
            return Vec::new();
        }
        match command {
            ExecutorCommand::Join { authority } => {
                let rank = |a: Authority| (a.generation, a.term);
                if rank(authority) < rank(self.highest) {
                    let (highest, transition_key) = (self.highest, String::new());
                    return vec![ExecutorReport::Refused { authority, highest, transition_key }];
                }
                self.highest = self.highest.max(authority);
                let records = self.records.values().cloned().collect();
                vec![ExecutorReport::History { authority, boot, executor: self.id, records }]
            }
            ExecutorCommand::Execute { authority, operation } => {
                let safe = !operation.name().may_activate();
                if authority < self.highest || !(self.quorate || safe) {
                    let (highest, transition_key) = (self.highest, operation.transition_key);
                    return vec![ExecutorReport::Refused { authority, highest, transition_key }];
                }
                self.highest = authority;
                vec![self.execute(now, &operation)]
            }
            ExecutorCommand::Cancel { authority, resource, operation, transition_key } => {
                self.highest = self.highest.max(authority);
                if operation.interval_ms == 0 {
                    return Vec::from_iter(self.withdraw(now, resource, operation, transition_key));
                }
                let Some(mut record) = self.records.remove(&(resource, operation)) else {
                    return Vec::new();
                };
                record.status = ExecStatus::Cancelled;
                record.transition_key = transition_key;
                vec![self.report(record)]
            }
            ExecutorCommand::Forget { authority, resource, operation: _ } => {
                self.highest = self.highest.max(authority);
                self.records.retain(|(of, ..), _| *of != resource);
                Vec::new()
            }
            ExecutorCommand::Quorate { quorate } => {
                self.quorate = quorate;
                Vec::new()
            }
            ExecutorCommand::GiveWay { keeps_authority, only } => {
                if !keeps_authority {
                    self.highest = Authority::default();
                }
                let active =
                    self.records.values().filter(|one| self.active.contains(&one.resource));
                let active = active
                    .filter(|one| only.as_ref().is_none_or(|only| only.contains(&one.resource)));
                let stops: BTreeMap<ResourceId, Operation> =
                    active.map(|record| (record.resource.clone(), own_stop(record))).collect();
                stops.values().map(|stop| self.execute(now, stop)).collect()
            }
            ExecutorCommand::Policy(policy) if policy.has_grants => {
                vec![ExecutorReport::Clock(Monotonic(now.0.cast_unsigned()))]
            }
            ExecutorCommand::Policy(_) => {
                self.grants = Grants::default();
                Vec::new()
            }
            ExecutorCommand::Grants(grants) => {
                self.grants = grants;
                Vec::new()
            }
            ExecutorCommand::Acknowledge { .. } => Vec::new(),
        }
    }

    fn execute(&mut self, now: WallTime, operation: &Operation) -> ExecutorReport {
        let resource = operation.resource.clone();
        let mut rc = 0;
        let is_active = self.active.contains(&resource);
        if operation.action == AgentAction::Start {
            self.active.insert(resource.clone());
        } else if operation.action == AgentAction::Stop {
            if self.unstoppable.contains(&resource) {
                rc = 1;
            } else {
                self.active.remove(&resource);
            }
        } else if operation.action == AgentAction::Monitor && !is_active {
            rc = 7;
        }
        self.done.push(format!("{} {resource}", operation.action));
        self.transition_keys.insert(operation.transition_key.clone());
        self.calls += 1;
        let parameters = operation.parameters.iter().map(|(k, v)| (k.as_str(), v.as_str()));
        let record = OpRecord {
            resource: resource.clone(),
            agent: operation.agent.clone(),
            action: operation.action.clone(),
            interval_ms: operation.interval_ms,
            call_id: self.calls,
            rc,
            status: ExecStatus::Done,
            exit_reason: String::new(),
            output: Vec::new(),
            transition_key: operation.transition_key.clone(),
            last_rc_change: now,
            exec_time_ms: 1,
            queue_time_ms: 0,
            op_digest: cib::digest::operation(
                parameters,
                operation.interval_ms,
                cib::digest::Parameters::All,
            ),
            restart: None,
            secure: None,
            origin: "story".to_owned(),
            request: Default::default(),
        };
        self.records.insert((resource, operation.name()), record.clone());
        self.report(record)
    }

    /// Responds to the withdrawal of an operation that has never arrived. All others have begun.
    fn withdraw(
        &mut self,
        now: WallTime,
        resource: ResourceId,
        operation: OperationName,
        transition_key: String,
    ) -> Option<ExecutorReport> {
        if self.transition_keys.contains(&transition_key) {
            return None;
        }
        Some(self.report(OpRecord {
            resource,
            agent: model::AgentSpec { class: String::new(), provider: None, kind: String::new() },
            action: operation.action,
            interval_ms: 0,
            call_id: -1,
            rc: 0,
            status: ExecStatus::Cancelled,
            exit_reason: String::new(),
            output: Vec::new(),
            transition_key,
            last_rc_change: now,
            exec_time_ms: 0,
            queue_time_ms: 0,
            op_digest: String::new(),
            restart: None,
            secure: None,
            origin: String::new(),
            request: Default::default(),
        }))
    }

    pub(super) fn report(&mut self, record: OpRecord) -> ExecutorReport {
        self.reports += 1;
        ExecutorReport::Result { report: self.reports, record }
    }
}

/// Returns the stop operation that an executor runs for the resource of `record` without a command
/// from the DC.
fn own_stop(record: &OpRecord) -> Operation {
    Operation {
        resource: record.resource.clone(),
        agent: record.agent.clone(),
        action: AgentAction::Stop,
        interval_ms: 0,
        timeout_ms: 20_000,
        start_delay_ms: 0,
        parameters: BTreeMap::new(),
        transition_key: "0:0:0:00000000-0000-0000-0000-000000000000".to_owned(),
        node: String::new(),
    }
}
