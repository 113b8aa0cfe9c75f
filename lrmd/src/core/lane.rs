//! The state of one resource on this node: its queued, recurring and running operations and its
//! history.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use model::{
    AgentAction, AgentSpec, ExecStatus, Monotonic, OcfCode, OpRecord, Operation, OperationName,
};

use super::Token;
use super::history::History;
use super::run_stats::RunStats;

/// The maximum number of queued operations per resource.
///
/// A transition sends only a few actions per resource and node, so the limit is reached only if
/// many transitions arrive while an agent hangs.
pub(crate) const QUEUE_MAX: usize = 64;

/// An operation with its call ID and scheduling times.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    pub(crate) operation: Arc<Operation>,
    pub(crate) call_id: i64,
    pub(crate) queued_at: Monotonic,
    pub(crate) not_before: Monotonic,
    pub(crate) arrival: u64,
}

/// The state of a recurring operation.
#[derive(Clone, Debug)]
pub(crate) struct Recurring {
    pub(crate) job: Job,
    pub(crate) next_at: Monotonic,
    /// The status and return code last reported to the node daemon.
    pub(crate) last_reported: Option<(ExecStatus, i32)>,
    pub(crate) runs: u64,
    pub(crate) pace: RunStats,
}

/// The agent and parameters that a resource was started with. Stop and demote must use them even if
/// the CIB has changed since.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Started {
    pub agent: AgentSpec,
    /// The instance parameters, without meta attributes.
    pub parameters: BTreeMap<String, String>,
}

/// The last known state of a resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Activity {
    #[default]
    Inactive,
    /// The resource may be active. A resource counts as running until it is known to be stopped.
    Active,
    Promoted,
}

/// The due time and arrival order of a resource's next operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct NextRun {
    pub(crate) at: Monotonic,
    pub(crate) arrival: u64,
    /// `true` for a repeated run of a recurring operation, `false` if the node daemon is waiting
    /// for the result.
    pub(crate) repeat: bool,
}

/// The operation queue and state of one resource, which runs one operation at a time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lane {
    pub(crate) queue: VecDeque<Job>,
    pub(crate) recurring: BTreeMap<OperationName, Recurring>,
    pub(crate) active: Option<Token>,
    pub(crate) history: History,
    pub(crate) started: Option<Started>,
    pub(crate) activity: Activity,
    /// `true` if the resource may be active whatever `activity` says, because a former executor has
    /// started it or a monitor has not found it stopped.
    pub(crate) is_in_doubt: bool,
    /// The resource's position in activation order. If the node daemon is lost, resources are
    /// stopped in reverse order.
    pub(crate) activated: u64,
    /// The last operation that ran, used as a template when the executor stops the resource on its
    /// own.
    pub(crate) latest: Option<Arc<Operation>>,
    pub(crate) longest_timeout_ms: u64,
    /// The entry under which this resource is currently listed in the executor's index of due
    /// operations.
    pub(crate) indexed: Option<NextRun>,
}

/// The next operation to run for a resource: a queued one-time operation, or a run of a recurring
/// one.
pub(crate) enum Turn {
    Once(Job),
    Repeat(Job),
}

impl Lane {
    /// Returns when this resource's next operation is due, or `None` if an operation is running or
    /// none is waiting. Queued operations take priority over recurring ones.
    pub(crate) fn next_run(&self) -> Option<NextRun> {
        if self.active.is_some() {
            return None;
        }
        if let Some(job) = self.queue.front() {
            return Some(NextRun { at: job.not_before, arrival: job.arrival, repeat: false });
        }
        self.next_recurring().map(|recurring| NextRun {
            at: recurring.next_at,
            arrival: recurring.job.arrival,
            repeat: recurring.runs > 0,
        })
    }

    /// Takes this resource's next operation: the first queued one, or else the recurring operation
    /// that is due first.
    pub(crate) fn take_turn(&mut self) -> Option<Turn> {
        if let Some(job) = self.queue.pop_front() {
            return Some(Turn::Once(job));
        }
        self.next_recurring().map(|recurring| {
            let mut job = recurring.job.clone();
            job.queued_at = recurring.next_at;
            Turn::Repeat(job)
        })
    }

    fn next_recurring(&self) -> Option<&Recurring> {
        self.recurring.values().min_by_key(|recurring| (recurring.next_at, recurring.job.arrival))
    }

    /// For a stop or demote, substitutes the parameters that the resource was started with. Other
    /// operations are returned unchanged.
    ///
    /// The CIB no longer has the parameters of a deleted resource.
    pub(crate) fn with_start_parameters(&self, operation: &Arc<Operation>) -> Arc<Operation> {
        let takes_down = matches!(operation.action, AgentAction::Stop | AgentAction::Demote);
        let Some(started) = self.started.as_ref().filter(|_| takes_down) else {
            return Arc::clone(operation);
        };
        if started.agent != operation.agent {
            return Arc::clone(operation);
        }
        let mut replaced = (**operation).clone();
        replaced.parameters.retain(|name, _| is_meta(name));
        replaced
            .parameters
            .extend(started.parameters.iter().map(|(name, value)| (name.clone(), value.clone())));
        Arc::new(replaced)
    }

    /// Updates the resource's state from a result. Returns `true` if the stored start parameters
    /// changed.
    pub(crate) fn apply_result(
        &mut self,
        operation: &Operation,
        record: &OpRecord,
        order: u64,
    ) -> bool {
        use AgentAction::{
            Demote, MigrateFrom, Monitor, Promote, Reload, ReloadAgent, Start, Stop,
        };
        let ran = record.status == ExecStatus::Done;
        let code = OcfCode::from_code(record.rc);
        let was = self.activity;
        self.activity = match (&record.action, code) {
            (_, _) if record.status == ExecStatus::NotInstalled => was,
            (Monitor, OcfCode::Ok | OcfCode::Degraded) if ran => Activity::Active,
            (Monitor, OcfCode::RunningPromoted | OcfCode::DegradedPromoted) if ran => {
                Activity::Promoted
            }
            (Monitor, OcfCode::NotRunning) if ran => Activity::Inactive,
            (Stop, OcfCode::Ok) if ran => Activity::Inactive,
            (Demote, OcfCode::Ok) if ran => Activity::Active,
            (Promote, _) => Activity::Promoted,
            (Start | MigrateFrom, _) => Activity::Active,
            _ => was,
        };
        self.is_in_doubt = match (&record.action, code) {
            (_, _) if record.status == ExecStatus::NotInstalled => self.is_in_doubt,
            (Monitor, OcfCode::NotRunning) | (Stop, OcfCode::Ok) if ran => false,
            // The scheduler takes these results of a probe for "not running".
            (Monitor, OcfCode::NotInstalled | OcfCode::InvalidParam) if ran => self.is_in_doubt,
            (Monitor, _) => true,
            _ => self.is_in_doubt,
        };
        if was == Activity::Inactive && self.activity != Activity::Inactive {
            self.activated = order;
        }
        // Leave the stored start parameters unchanged after a failed operation, unless it was a
        // start or `migrate_from`. After those, the resource may be partly active and must be
        // stopped with the same parameters.
        let begins = matches!(record.action, Start | MigrateFrom);
        let is_found = record.action == Monitor
            && record.interval_ms == 0
            && self.activity != Activity::Inactive;
        // A probe that finds a resource is unexpected, but the next executor must learn of it.
        let is_new = is_found && self.started.is_none();
        if record.is_unexpected() && !begins && !is_new {
            return false;
        }
        if record.action == Stop && self.activity == Activity::Inactive {
            return self.started.take().is_some();
        }
        if !begins && !is_found && !matches!(record.action, Reload | ReloadAgent) {
            return false;
        }
        let started = Started {
            agent: operation.agent.clone(),
            parameters: operation
                .parameters
                .iter()
                .filter(|(name, _)| !is_meta(name))
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect(),
        };
        let changed = self.started.as_ref() != Some(&started);
        self.started = Some(started);
        changed
    }

    /// Returns `true` if the resource is inactive and has no operations, history or start
    /// parameters, so that this entry can be dropped.
    pub(crate) fn is_blank(&self) -> bool {
        self.queue.is_empty()
            && self.recurring.is_empty()
            && self.active.is_none()
            && self.history.is_empty()
            && self.started.is_none()
            && !self.may_be_active()
    }

    /// Returns `true` unless the results so far show that the resource is stopped.
    pub(crate) fn may_be_active(&self) -> bool {
        self.activity != Activity::Inactive || self.is_in_doubt
    }
}

fn is_meta(name: &str) -> bool {
    name.starts_with("CRM_meta_") || name == "crm_feature_set"
}
