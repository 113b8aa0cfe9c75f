//! What the executor is told and what it asks of its caller.

use std::sync::Arc;

use model::{
    AgentSpec, Authority, BootId, ExecStatus, ExecutorCommand, ExecutorId, ExecutorReport, OcfCode,
    Operation, ResourceId,
};

use super::digests::AgentTraits;
use super::lane::Started;

/// What this executor is and may do.
#[derive(Clone, Debug)]
pub struct Settings {
    /// This boot.
    pub boot: BootId,
    /// This incarnation.
    pub executor: ExecutorId,
    /// Processors of this node.
    pub cores: usize,
    /// Processes at once for what was asked for, and the same number again for repetitions, so
    /// that hanging monitors cannot keep a stop from running; none = as the cluster says.
    pub processes_max: Option<usize>,
    /// The first call id to give out; at least 1.
    pub next_call: i64,
    /// Whether a recurring operation that fails the same way again is told again. Pacemaker
    /// tells changes only.
    pub repeat_failures: bool,
}

/// Names one execution of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Token(pub u64);

/// How an execution ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// `Done` where the agent returned a code, else what went wrong.
    pub status: ExecStatus,
    /// The OCF code.
    pub rc: i32,
    /// What the agent or its executor says about it.
    pub exit_reason: String,
    /// Milliseconds it ran.
    pub exec_time_ms: u64,
}

impl Outcome {
    /// What was seen to be as it should.
    pub fn ok() -> Self {
        let rc = OcfCode::Ok.code();
        Self { status: ExecStatus::Done, rc, exit_reason: String::new(), exec_time_ms: 0 }
    }
}

/// What the executor is told.
#[derive(Clone, Debug)]
pub enum Event {
    /// A node daemon has come; an earlier one is gone.
    Connected,
    /// The node daemon is gone.
    Disconnected,
    /// The node daemon wants something.
    Command(ExecutorCommand),
    /// A process ended, or could not be started.
    Exited {
        /// Which one.
        token: Token,
        /// How.
        outcome: Outcome,
    },
    /// What an agent's metadata says; told before the result it is needed for.
    Described {
        /// The agent.
        agent: AgentSpec,
        /// Its traits.
        traits: Arc<AgentTraits>,
    },
    /// An operation of a former incarnation still runs under its runner, or ended meanwhile. Answered
    /// by [`Effect::Watch`]. Told before the first node daemon comes.
    TakenUp {
        /// Its call id in that incarnation.
        call_id: i64,
        /// The operation.
        operation: Arc<Operation>,
        /// Milliseconds since it began.
        ran_ms: u64,
    },
    /// What a former incarnation remembered of a resource it started.
    Remembered {
        /// The resource.
        resource: ResourceId,
        /// With what it was started.
        started: Started,
    },
    /// The last [`Effect::StoreAuthority`] of an earlier executor in this boot. Told before the first command.
    StoredAuthority(Authority),
    /// How busy this node is.
    Load {
        /// Processes that run or want to, in percent of the cores.
        percent: u32,
    },
    /// Time passed.
    Tick,
}

/// What the caller must do.
#[allow(clippy::large_enum_variant, reason = "a handful at a time, consumed at once")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Start an agent; answer with [`Event::Exited`].
    Spawn {
        /// Names the execution.
        token: Token,
        /// The operation's number; one for all repetitions of it.
        call_id: i64,
        /// What to run.
        operation: Arc<Operation>,
    },
    /// Answer with [`Event::Exited`] when the runner of this call of a former incarnation has ended.
    Watch {
        /// Names the execution.
        token: Token,
        /// The operation's number.
        call_id: i64,
    },
    /// End an execution early.
    Kill {
        /// Which one.
        token: Token,
    },
    /// Tell the node daemon, if one is there.
    Report(ExecutorReport),
    /// The node daemon has recorded this call: what is kept of it on disk may go.
    Discard {
        /// The operation's number.
        call_id: i64,
    },
    /// Keep with what a resource was started (`None`: it is stopped) for a later incarnation.
    Remember {
        /// The resource.
        resource: ResourceId,
        /// With what it was started.
        started: Option<Started>,
    },
    /// Keep this authority for the next executor in this boot. It changes once per term, not with each command.
    StoreAuthority(Authority),
    /// Write a line to the log.
    Log {
        /// How loud.
        level: Level,
        /// About which resource.
        resource: Option<ResourceId>,
        /// What happened.
        text: String,
    },
}

/// How loud a log line is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    /// For developers.
    Debug,
    /// One decision.
    Info,
    /// Something to look at.
    Warn,
    /// Something is wrong.
    Error,
}
