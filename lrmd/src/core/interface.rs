//! The executor's input events and output effects.

use std::sync::Arc;

use model::{
    AgentSpec, Authority, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport, OcfCode,
    Operation, ResourceId,
};

use super::digests::AgentTraits;
use super::grants::{Holder, SavedGrants};
use super::lane::Started;

/// The executor's identity and limits.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The ID of the host's current boot.
    pub boot: BootId,
    /// The random ID of this executor process, which changes when the executor restarts.
    pub executor: ExecutorId,
    /// The number of CPU cores on this node.
    pub cores: usize,
    /// The maximum number of concurrent processes, or `None` to use the cluster's setting.
    ///
    /// The limit applies separately to requested operations and to repeated monitors, so that hung
    /// monitors cannot block a stop.
    pub processes_max: Option<usize>,
    /// The first call ID to assign. At least 1.
    pub next_call: i64,
    /// `true` to report every identical failure of a recurring operation. Pacemaker reports only
    /// changes.
    pub repeat_failures: bool,
}

/// The identifier of one execution of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub u64);

/// The result of one run of a resource agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// `Done` if the agent returned an exit code, otherwise the kind of failure.
    pub status: ExecStatus,
    /// The OCF return code.
    pub rc: i32,
    /// The exit reason, from the agent or from the executor.
    pub exit_reason: String,
    /// The execution time in milliseconds.
    pub exec_time_ms: u64,
    /// The end of the output of an agent that was killed, with secrets masked.
    pub last_output: Option<String>,
    /// The last lines that the agent printed, with secrets masked. Empty after a success.
    pub output: Vec<String>,
}

impl Outcome {
    /// Returns a successful outcome.
    pub fn ok() -> Self {
        let rc = OcfCode::Ok.code();
        Self {
            status: ExecStatus::Done,
            rc,
            exit_reason: String::new(),
            exec_time_ms: 0,
            last_output: None,
            output: Vec::new(),
        }
    }
}

/// An input to the executor.
#[derive(Clone, Debug)]
pub enum Event {
    /// A node daemon has connected, replacing any previous one.
    Connected,
    /// The node daemon has disconnected.
    Disconnected,
    /// A command from the node daemon.
    Command(ExecutorCommand),
    /// A process ended, or could not be started.
    Exited { token: Token, outcome: Outcome },
    /// An agent's metadata has been read. This event precedes the result that needs the metadata.
    Described { agent: AgentSpec, traits: Arc<AgentTraits> },
    /// An operation started by a previous executor process was found, either still running or
    /// finished.
    ///
    /// The executor responds with [`Effect::Watch`]. This event is sent before the first node
    /// daemon connects.
    Recovered {
        /// The call ID that the previous executor process assigned to the operation.
        call_id: i64,
        operation: Arc<Operation>,
        /// The time since the operation started, in milliseconds.
        ran_ms: u64,
    },
    /// The parameters with which a previous executor process started a resource, loaded from disk.
    Remembered { resource: ResourceId, started: Started },
    /// The DC election term that a previous executor process saved with [`Effect::StoreAuthority`]
    /// since the host booted. Sent before the first command.
    StoredAuthority(Authority),
    /// The last [`Effect::StoreGrants`] of a previous executor process in this boot. Sent after
    /// [`Event::Remembered`] and before [`Event::Recovered`].
    StoredGrants(SavedGrants),
    /// A resource that a previous executor process has stored with [`Effect::StoreHolder`]. Sent
    /// after [`Event::Remembered`] and before [`Event::StoredGrants`].
    StoredHolder(Holder),
    /// The current load of this node.
    Load {
        /// The number of running or runnable processes, as a percentage of the number of cores.
        percent: u32,
    },
    /// A timer event, on which the executor starts due operations and enforces timeouts.
    Tick,
}

/// An action that the executor's state machine asks its caller to perform.
#[allow(clippy::large_enum_variant, reason = "a handful at a time, consumed at once")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Start an agent, and report its result with [`Event::Exited`].
    Spawn {
        token: Token,
        /// The call ID, shared by all runs of a recurring operation.
        call_id: i64,
        operation: Arc<Operation>,
    },
    /// Wait for an operation that a previous executor process started to end, then send
    /// [`Event::Exited`].
    Watch { token: Token, call_id: i64 },
    /// Kill the agent run identified by `token`.
    Kill { token: Token },
    /// Send a report to the node daemon, if one is connected.
    Report(ExecutorReport),
    /// Delete the files of the operation with this call ID, because its result no longer needs to
    /// survive an executor restart.
    Discard { call_id: i64 },
    /// Store the parameters that a resource was started with, so that they survive an executor
    /// restart.
    Remember {
        resource: ResourceId,
        /// The start parameters, or `None` if the resource is stopped.
        started: Option<Started>,
    },
    /// Store the current DC's election term, so that a restarted executor still refuses commands
    /// from older DCs. Emitted once per term, not for each command.
    StoreAuthority(Authority),
    /// Store the grants of the tickets, so that a restarted executor still enforces them.
    StoreGrants(SavedGrants),
    /// Store the role of an active resource that needs a ticket, or delete it if `holder` is `None`.
    StoreHolder { resource: ResourceId, holder: Option<Holder> },
    /// Write a line to the log.
    Log { level: Level, resource: Option<ResourceId>, text: String },
}

/// The severity of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// Details for developers.
    Debug,
    /// A normal decision or action.
    Info,
    /// A condition that may need attention.
    Warn,
    /// A failure.
    Error,
}
