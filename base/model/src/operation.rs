//! The commands that a DC sends to a node's executor, and the executor's reports. ARCHITECTURE.md
//! describes the protocol.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::grant::Grants;
use crate::{
    AgentAction, Authority, BootId, ExecStatus, ExecutorId, Monotonic, OcfCode, OperationName,
    ResourceId, WallTime,
};

/// The name of a resource agent, such as `ocf:heartbeat:IPaddr2`, `lsb:web` or `systemd:httpd`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AgentSpec {
    /// `ocf`, `lsb`, `systemd`, `service` or `stonith`.
    pub class: String,
    /// The provider, which only `ocf` agents have.
    pub provider: Option<String>,
    /// The agent type, such as `IPaddr2`.
    pub kind: String,
}

impl fmt::Display for AgentSpec {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.provider {
            Some(provider) => write!(f, "{}:{provider}:{}", self.class, self.kind),
            None => write!(f, "{}:{}", self.class, self.kind),
        }
    }
}

/// A fully specified action on one resource, ready for an executor to run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operation {
    /// The resource, with an instance number for clones that have them.
    pub resource: ResourceId,
    pub agent: AgentSpec,
    pub action: AgentAction,
    /// The repeat interval, or 0 for a one-shot operation.
    pub interval_ms: u64,
    /// The time after which the agent's process group is killed. It is at least 1.
    pub timeout_ms: u64,
    /// The delay before the first execution.
    pub start_delay_ms: u64,
    /// All attributes of the action's `<attributes>` element in the transition graph: parameters
    /// under their own names, meta attributes under `CRM_meta_…`, and `crm_feature_set`.
    pub parameters: BTreeMap<String, String>,
    /// The key of this action in its transition: `ACTION:TRANSITION:TARGET_RC:UUID`.
    pub transition_key: String,
    /// The name of the node that runs the operation.
    pub node: String,
}

impl Operation {
    /// Returns the action and interval, which identify the operation within its resource.
    pub fn name(&self) -> OperationName {
        OperationName { action: self.action.clone(), interval_ms: self.interval_ms }
    }

    /// Returns Pacemaker's operation key: `RESOURCE_ACTION_INTERVALMS`.
    pub fn key(&self) -> String {
        format!("{}_{}", self.resource, self.name())
    }

    /// Returns the details that the records of this operation carry.
    pub fn details(&self) -> RequestDetails {
        let get = |name: &str| self.parameters.get(name).cloned();
        let migration = get("CRM_meta_migrate_source").zip(get("CRM_meta_migrate_target"));
        RequestDetails {
            timeout_ms: Some(self.timeout_ms),
            migration,
            shutdown_lock: get(SHUTDOWN_LOCK_PARAMETER).and_then(|secs| secs.parse().ok()),
            ignores_failure: get("CRM_meta_on_fail")
                .is_some_and(|one| one.eq_ignore_ascii_case("ignore")),
        }
    }

    /// Names the operation for the log, such as `start of web`.
    pub fn label(&self) -> String {
        label(&self.action, self.interval_ms, &self.resource)
    }
}

fn label(action: &AgentAction, interval_ms: u64, resource: &ResourceId) -> String {
    match (action, interval_ms) {
        (AgentAction::Monitor, 0) => format!("probe of {resource}"),
        _ => format!("{action} of {resource}"),
    }
}

/// The transition key of a stop that an executor runs on its own, outside any transition. It
/// expects the return code 0.
pub const UNPLANNED_TRANSITION_KEY: &str = "0:0:0:00000000-0000-0000-0000-000000000000";

/// The parameter of a stop that carries [`RequestDetails::shutdown_lock`].
pub const SHUTDOWN_LOCK_PARAMETER: &str = "CRM_meta_shutdown_lock";

/// A parsed transition key: `ACTION:TRANSITION:TARGET_RC:UUID`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TransitionKey<'a> {
    /// The action's number in the transition graph.
    pub action: u32,
    /// The number of the transition graph.
    pub transition: u64,
    /// The expected exit status.
    pub target_rc: i32,
    /// The UUID of the controller that created the graph.
    pub uuid: &'a str,
}

impl<'a> TransitionKey<'a> {
    /// Parses a transition key. Returns `None` if `text` is malformed.
    pub fn parse(text: &'a str) -> Option<Self> {
        let mut parts = text.splitn(4, ':');
        Some(Self {
            action: parts.next()?.parse().ok()?,
            transition: parts.next()?.parse().ok()?,
            target_rc: parts.next()?.parse().ok()?,
            uuid: parts.next()?,
        })
    }
}

/// The result of an operation: one `lrm_rsc_op` in the status section.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpRecord {
    pub resource: ResourceId,
    pub agent: AgentSpec,
    pub action: AgentAction,
    /// The repeat interval, or 0 for a one-shot operation.
    pub interval_ms: u64,
    /// The executor's sequence number for the operation, or -1 if there is none.
    pub call_id: i64,
    /// The OCF code as a raw number, because an agent can return any value.
    pub rc: i32,
    /// The execution status, which is `Pending` while the operation runs.
    pub status: ExecStatus,
    /// The agent's `ocf-exit-reason:` text, or a generated reason for failures such as timeouts.
    pub exit_reason: String,
    /// The last lines that the agent printed, with secrets masked. Only a failure has them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub output: Vec<String>,
    /// The key of the transition action that requested the operation.
    pub transition_key: String,
    /// The start time of the first run that returned the current result.
    pub last_rc_change: WallTime,
    /// The duration of the last execution.
    pub exec_time_ms: u64,
    /// The time that the operation waited in the queue.
    pub queue_time_ms: u64,
    /// Digest of all parameters (Pacemaker's `op-digest`).
    pub op_digest: String,
    /// The values of `op-force-restart` and `op-restart-digest`, if the agent supports reload.
    pub restart: Option<(String, String)>,
    /// The values of `op-secure-params` and `op-secure-digest`, if the agent has private
    /// parameters.
    pub secure: Option<(String, String)>,
    /// The daemon that wrote the record (`crm-debug-origin`).
    pub origin: String,
    /// Details of the request. They are empty in the records of an earlier version.
    #[serde(default)]
    pub request: RequestDetails,
}

/// The parts of a request that a new DC needs in order to take over an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestDetails {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u64>,
    /// The source and the target, if the operation is a half of a live migration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub migration: Option<(String, String)>,
    /// The time of the node's shutdown request, in seconds since the epoch, if this stop locks the
    /// resource to the node (`shutdown-lock`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shutdown_lock: Option<i64>,
    /// `true` if the operation has `on-fail=ignore`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignores_failure: bool,
}

impl OpRecord {
    /// Returns the expected exit status, or 0 if the transition key is malformed.
    pub fn target_rc(&self) -> i32 {
        TransitionKey::parse(&self.transition_key).map_or(0, |key| key.target_rc)
    }

    /// Returns `true` if the result differs from the expected result.
    ///
    /// This includes a probe that unexpectedly finds its resource running. A degraded result counts
    /// as expected, and so does an unimplemented `notify` action.
    pub fn is_unexpected(&self) -> bool {
        let code = OcfCode::from_code(self.rc);
        if self.action == AgentAction::Notify && code == OcfCode::UnimplementFeature {
            return false;
        }
        match self.status {
            ExecStatus::Pending | ExecStatus::Cancelled | ExecStatus::Unknown => false,
            ExecStatus::Done => {
                let target = self.target_rc();
                let is = |code: OcfCode, wanted: OcfCode| {
                    target == wanted.code() && self.rc == code.code()
                };
                self.rc != target
                    && !is(OcfCode::Degraded, OcfCode::Ok)
                    && !is(OcfCode::DegradedPromoted, OcfCode::RunningPromoted)
            }
            ExecStatus::Timeout
            | ExecStatus::NotSupported
            | ExecStatus::Error
            | ExecStatus::ErrorHard
            | ExecStatus::ErrorFatal
            | ExecStatus::NotInstalled
            | ExecStatus::NotConnected
            | ExecStatus::Invalid
            | ExecStatus::NoFenceDevice
            | ExecStatus::NoSecrets => true,
        }
    }

    /// Returns the action and interval, which identify the operation within its resource.
    pub fn name(&self) -> OperationName {
        OperationName { action: self.action.clone(), interval_ms: self.interval_ms }
    }

    /// Returns Pacemaker's operation key: `RESOURCE_ACTION_INTERVALMS`.
    pub fn key(&self) -> String {
        format!("{}_{}", self.resource, self.name())
    }

    /// Returns the name that the status section gives the operation. A reload counts as a start.
    pub fn recorded_name(&self) -> OperationName {
        match self.action {
            AgentAction::Reload | AgentAction::ReloadAgent => OperationName::new("start", 0),
            _ => self.name(),
        }
    }

    /// Describes the result for the log, such as `start of web: ok after 9 ms`.
    pub fn describe(&self) -> String {
        let is_done = self.status == ExecStatus::Done;
        let result = if is_done { OcfCode::from_code(self.rc).text() } else { self.status.text() };
        let label = label(&self.action, self.interval_ms, &self.resource);
        let text = format!("{label}: {result} after {} ms", self.exec_time_ms);
        if self.exit_reason.is_empty() { text } else { format!("{text} ({})", self.exit_reason) }
    }

    /// Returns `STATUS:RC;TRANSITION_KEY`.
    pub fn transition_magic(&self) -> String {
        format!("{}:{};{}", self.status.code(), self.rc, self.transition_key)
    }
}

/// The cluster properties that apply to every executor.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExecutorPolicy {
    /// The time after which an executor that has lost its node daemon stops its resources. It is
    /// one token timeout with `stonith-enabled=false`, and `None` (never) if fencing is enabled.
    pub stop_without_daemon_ms: Option<u64>,
    /// The maximum number of concurrent agents (`node-action-limit`). If `None`, the limit depends
    /// on the number of cores.
    pub jobs_max: Option<usize>,
    /// The load, in percent of all cores, above which fewer agents run concurrently
    /// (`load-threshold`). If `None`, the load is ignored.
    pub load_threshold: Option<u32>,
    /// `true` if resources need tickets, and the sender responds to [`ExecutorReport::Clock`] with
    /// the grants. Otherwise the executor forgets its grants. An earlier version never sets this.
    #[serde(default)]
    pub has_grants: bool,
}

/// A command from a node daemon to its local executor.
///
/// The `authority` of a command orders the commands of successive DCs. If it is lower than the
/// highest that the executor has seen, the executor responds with `Refused`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExecutorCommand {
    /// Requests the full operation history (`ExecutorReport::History`) for a DC. From now on, the
    /// executor refuses commands numbered below `authority`.
    Join { authority: Authority },
    /// Runs an operation. If an operation with the same transition key is in flight, it is reused
    /// instead of run again.
    Execute { authority: Authority, operation: Operation },
    /// Cancels a recurring operation or a queued one-shot operation. The response is a `Result`
    /// with status `Cancelled`.
    ///
    /// A one-shot operation that has already started runs to completion, and only its real result
    /// is reported.
    Cancel {
        authority: Authority,
        resource: ResourceId,
        operation: OperationName,
        transition_key: String,
    },
    /// Deletes the history of a resource or of one of its operations, for a resource cleanup.
    Forget { authority: Authority, resource: ResourceId, operation: Option<OperationName> },
    /// Acknowledges all results up to this report number, so that the executor does not resend
    /// them.
    Acknowledge { through: u64 },
    /// Updates the quorum state. While `quorate` is `false`, the node that controls the partition
    /// may send stop, demote, notify and monitor operations even though it is not the Raft leader.
    Quorate { quorate: bool },
    /// Updates the executor's settings from the cluster properties.
    Policy(ExecutorPolicy),
    /// Stops all resources, because this node has discarded its replicated log in favor of another
    /// partition's. The executor responds to `Join` only after everything has stopped.
    ///
    /// The `Authority` numbers of different logs are not comparable, so the executor forgets the
    /// highest one that it has seen, unless `keeps_authority` says that it already belongs to the
    /// new log.
    ///
    /// If `only` is set, only those resources stop. An older executor ignores `only`.
    GiveWay { keeps_authority: bool, only: Option<Vec<ResourceId>> },
    /// Replaces the grants of the tickets. Only an executor that has reported its clock gets this.
    Grants(Grants),
}

/// A message from an executor to its local node daemon.
#[allow(clippy::large_enum_variant, reason = "results, the large ones, are most of them")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExecutorReport {
    /// The response to `Join`. In `records`, operations in flight have the status `Pending`.
    History { authority: Authority, boot: BootId, executor: ExecutorId, records: Vec<OpRecord> },
    /// An operation result, resent after each reconnection until it is acknowledged. `report` is a
    /// consecutive sequence number.
    Result { report: u64, record: OpRecord },
    /// A command was rejected as outdated, because its `authority` is lower than the highest that
    /// the executor has seen.
    Refused { authority: Authority, highest: Authority, transition_key: String },
    /// The time on the executor's clock. It is sent while [`ExecutorPolicy::has_grants`] is set, and
    /// is not passed on to the DC.
    Clock(Monotonic),
}

#[cfg(test)]
mod tests {
    use super::*;

    fn monitor(wanted: OcfCode, rc: OcfCode, status: ExecStatus) -> OpRecord {
        OpRecord {
            resource: ResourceId::new("db"),
            agent: AgentSpec {
                class: "ocf".to_owned(),
                provider: Some("heartbeat".to_owned()),
                kind: "pgsql".to_owned(),
            },
            action: AgentAction::Monitor,
            interval_ms: 10_000,
            call_id: 7,
            rc: rc.code(),
            status,
            exit_reason: String::new(),
            output: Vec::new(),
            transition_key: format!("3:5:{}:f00d", wanted.code()),
            last_rc_change: WallTime(0),
            exec_time_ms: 0,
            queue_time_ms: 0,
            op_digest: String::new(),
            restart: None,
            secure: None,
            origin: String::new(),
            request: Default::default(),
        }
    }

    #[test]
    fn expected_degraded_and_cancelled_results_are_not_failures() {
        use ExecStatus::{Cancelled, Done, Timeout};
        use OcfCode::{Degraded, DegradedPromoted, NotRunning, Ok, RunningPromoted};
        for (wanted, rc, status, unexpected) in [
            (Ok, Ok, Done, false),
            (Ok, Degraded, Done, false),
            (Ok, DegradedPromoted, Done, true),
            (RunningPromoted, DegradedPromoted, Done, false),
            (RunningPromoted, Ok, Done, true),
            (NotRunning, NotRunning, Done, false),
            (NotRunning, Degraded, Done, true),
            (Ok, NotRunning, Done, true),
            (Ok, Ok, Timeout, true),
            (Ok, NotRunning, Cancelled, false),
        ] {
            let record = monitor(wanted, rc, status);
            assert_eq!(record.is_unexpected(), unexpected, "{record:?}");
        }
    }

    #[test]
    fn only_notify_may_be_unimplemented() {
        let answer = monitor(OcfCode::Ok, OcfCode::from_code(3), ExecStatus::Done);
        for (action, unexpected) in [("notify", false), ("start", true), ("promote", true)] {
            let record = OpRecord { action: action.into(), interval_ms: 0, ..answer.clone() };
            assert_eq!(record.is_unexpected(), unexpected, "{action}");
        }
    }

    #[test]
    fn only_a_well_formed_transition_key_is_parsed() {
        let key = TransitionKey { action: 3, transition: 5, target_rc: 7, uuid: "a:b" };
        assert_eq!(TransitionKey::parse("3:5:7:a:b"), Some(key));
        for text in ["", "3:5:7", "x:5:7:a", "3:5:x:a"] {
            assert_eq!(TransitionKey::parse(text), None, "{text}");
        }
    }
}
