//! The events, effects and messages of the fencer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::{Monotonic, NodeId, NodeName, View, WallTime};
use serde::{Deserialize, Serialize};

use super::archive::Archive;
use super::device::AgentTraits;
use super::history::{Readmissions, Record};
use super::offers::Offers;
use super::request::{Action, ClientId, FencingId, Request, Target};
use super::self_fencing::Guard;

/// What happened.
#[derive(Clone, Debug)]
pub enum Event {
    /// The configuration that is committed.
    Config(Arc<Element>),
    /// The names of all nodes of the cluster.
    Nodes(BTreeMap<NodeId, NodeName>),
    /// Another view was installed.
    View(View),
    /// Fence a node; `client` is answered when that has ended.
    Fence { client: Option<ClientId>, request: Request },
    /// The watchdog of this host will reset it without the others.
    Guarded(Guard),
    /// What the log has of all hosts that end without the others.
    Promises(Vec<Guard>),
    /// The counts that the log has now.
    Readmissions(Readmissions),
    /// The plan of the cluster has these nodes fenced, and no others.
    Wanted(BTreeSet<NodeId>),
    /// An operator says that a node is off.
    Confirm { target: Target, client: String },
    /// Forget fencings that ended, of one target or of all. The limit counts anew.
    Forget { target: Option<String> },
    /// Another member's fencer says something.
    Message { from: NodeId, message: Message },
    /// A member is connected (again): what it was told before may be lost.
    Connected { node: NodeId },
    /// These devices are active on this node: their last monitor went well.
    Active(Vec<String>),
    /// What an agent says of itself, or why it says nothing.
    Described { agent: String, traits: Result<AgentTraits, String> },
    /// An earlier incarnation of this node daemon started an agent; `AgentEnded` follows.
    Inherited { run: u64, origin: CallOrigin, timeout_ms: u64 },
    /// An agent has ended: what it printed, or why it failed.
    AgentEnded { run: u64, result: Result<String, String> },
    /// This node has stood still, so its view may be outdated. It switches no node off before this time.
    Listen { until: Monotonic },
    /// Like `Confirm`, for a target that had stopped all its resources and left in order. Its host may be on.
    ConfirmStopped { target: Target, client: String },
    /// The token has changed to this many milliseconds.
    Token(u64),
    /// Time passed.
    Tick,
}

/// Both clocks: the first for deadlines, the second for what people read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Now {
    /// For deadlines.
    pub monotonic: Monotonic,
    /// For the history.
    pub wall: WallTime,
}

/// One run of a fence agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentCall {
    /// The device, for its secrets.
    pub device: String,
    /// The agent's name.
    pub agent: String,
    /// What it must do; the agent may have another word for it.
    pub action: String,
    /// `NAME=VALUE` lines, in this order.
    pub parameters: Vec<(String, String)>,
    /// The parameters that the agent's metadata marks as secret.
    #[serde(default)]
    pub private: BTreeSet<String>,
    /// Milliseconds until it is killed.
    pub timeout_ms: u64,
    /// Set if the agent acts on a target. If the node daemon restarts meanwhile, the I/O layer reports the run
    /// with [`Event::Inherited`].
    pub origin: Option<CallOrigin>,
}

/// The fencing for which an agent runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallOrigin {
    /// The coordinator's call.
    pub call: Call,
    /// The request behind the call, if the coordinator's record had arrived.
    pub request: Option<Request>,
}

/// What must now be done, in order.
#[allow(clippy::large_enum_variant, reason = "carried out at once, never kept")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Tell another member's fencer.
    Send { to: NodeId, message: Message },
    /// Ask an agent for its metadata; answered by `Described`.
    Describe { agent: String },
    /// Run an agent; answered by `AgentEnded`.
    Run { run: u64, call: AgentCall },
    /// End an agent that runs; `AgentEnded` follows.
    Stop { run: u64 },
    /// A fencing has ended, whoever coordinated it. All members hear of it.
    Ended(Record),
    /// The set of nodes that are being fenced has changed; see [`super::Fencer::targets`].
    TargetsChanged,
    /// Answer a client.
    Answer { client: ClientId, result: Result<String, String> },
    /// Something an operator should read.
    Warn(String),
}

/// From one member's fencer to another's. One of another version drops those that it does not know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// Which of your devices can do this?
    Ask { fencing: FencingId, target: String, action: Action },
    /// These can, as far as is known.
    Offers { fencing: FencingId, offers: Offers },
    /// Use this device.
    Run(Call),
    /// The device acts from now on, for so long at most. Until then it waits its delay, or for its
    /// turn.
    Began { fencing: FencingId, step: u64, timeout_ms: u64 },
    /// An attempt is about to start after a wait. The coordinator repeats its call if it still wants it.
    Ready { fencing: FencingId, step: u64 },
    /// Don't do it any more.
    Withdraw { fencing: FencingId, step: u64 },
    /// What came of it.
    Ran { fencing: FencingId, step: u64, result: Result<String, String> },
    /// Coordinate this for me: I am the target.
    TakeOver(Request),
    /// How fencings stand.
    Records(Vec<Record>),
    /// What hosts promise that have a watchdog.
    Guards(Vec<Guard>),
    /// Forget those that ended, of one target or of all.
    Forget { target: Option<String> },
    /// The cluster wants a fencing of yours no more.
    Needless { fencing: FencingId },
    /// The fencings from before a restart, for display.
    Archive(Archive),
}

/// One use of a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// For which fencing.
    pub fencing: FencingId,
    /// Which step of it.
    pub step: u64,
    /// The device.
    pub device: String,
    /// What it must do.
    pub action: Action,
    /// To whom.
    pub target: String,
    /// Milliseconds that are added to the device's own delay; none = no delay at all.
    pub delay_ms: Option<u64>,
    /// How long the device may take, where its own parameters don't say.
    pub timeout_ms: u64,
    /// The coordinator answers [`Message::Ready`]. Earlier versions do not.
    #[serde(default)]
    pub confirms_attempts: bool,
}
