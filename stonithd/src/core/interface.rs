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
use super::self_fencing::WatchdogGuarantee;

/// An input to the fencer.
#[derive(Clone, Debug)]
pub enum Event {
    /// A new configuration was committed.
    Config(Arc<Element>),
    /// The names of all nodes of the cluster.
    Nodes(BTreeMap<NodeId, NodeName>),
    /// A new membership view was installed.
    View(View),
    /// A request to fence a node. `client` receives a response when the fencing ends.
    Fence { client: Option<ClientId>, request: Request },
    /// This host's watchdog will reset it if it loses the cluster.
    Guarded(WatchdogGuarantee),
    /// The watchdog self-fencing guarantees of all hosts, as stored in the replicated log.
    WatchdogGuarantees(Vec<WatchdogGuarantee>),
    /// The current readmission counts from the replicated log.
    Readmissions(Readmissions),
    /// The complete set of nodes that the cluster's current plan fences.
    Wanted(BTreeSet<NodeId>),
    /// An operator confirms that a node is off.
    Confirm { target: Target, client: String, user: Option<String> },
    /// A request to delete the finished fencings of one target or of all targets. Deleted fencings
    /// no longer count toward the fencing limit.
    Forget { target: Option<String> },
    /// A message from another member's fencer.
    Message { from: NodeId, message: Message },
    /// A member has connected or reconnected. Earlier messages to it may have been lost.
    Connected { node: NodeId },
    /// The devices whose last monitor on this node succeeded.
    Active(Vec<String>),
    /// An agent's metadata, or the error from fetching it.
    Described { agent: String, traits: Result<AgentTraits, String> },
    /// An agent from before the restart of this node daemon was found. `AgentEnded` follows.
    Inherited { run: u64, origin: CallOrigin, timeout_ms: u64 },
    /// An agent has exited. `result` holds its output or its error.
    AgentEnded { run: u64, result: Result<String, String> },
    /// This node was stalled, so its membership view may be stale. It must not fence any node
    /// before `until`.
    Listen { until: Monotonic },
    /// Like `Confirm`, but for a target that stopped all its resources and left cleanly. Its host
    /// may still be running.
    ConfirmStopped { target: Target, client: String, user: Option<String> },
    /// The token timeout has changed. Contains the new value in milliseconds.
    Token(u64),
    /// Time passed.
    Tick,
}

/// The current time on the monotonic clock and on the wall clock.
#[derive(Clone, Copy, Debug, Default)]
pub struct Now {
    /// The time used for deadlines.
    pub monotonic: Monotonic,
    /// The time used in the fencing history.
    pub wall: WallTime,
}

/// One run of a fence agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentCall {
    /// The device ID, which is used to look up secrets.
    pub device: String,
    pub agent: String,
    /// The requested action. The name that is passed to the agent in `parameters` may differ.
    pub action: String,
    /// The parameters, which are passed as `NAME=VALUE` lines in this order.
    pub parameters: Vec<(String, String)>,
    /// The parameters that the agent's metadata marks as secret.
    #[serde(default)]
    pub private: BTreeSet<String>,
    /// The time after which the agent is killed.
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

/// An action that the caller must perform. Effects must be performed in order.
#[allow(clippy::large_enum_variant, reason = "carried out at once, never kept")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message to another member's fencer.
    Send { to: NodeId, message: Message },
    /// Fetch an agent's metadata and report it with `Event::Described`.
    Describe { agent: String },
    /// Run an agent and report its result with `Event::AgentEnded`.
    Run { run: u64, call: AgentCall },
    /// Stop a running agent. `Event::AgentEnded` must still follow.
    Stop { run: u64 },
    /// A fencing has ended. Every member emits this effect, not only the coordinator.
    Ended(Record),
    /// The set of nodes that are being fenced has changed; see [`super::Fencer::targets`].
    TargetsChanged,
    /// Send a response to a client.
    Answer { client: ClientId, result: Result<String, String> },
    /// Log a warning.
    Warn(String),
    /// Log the [alarm](Record::alarm) of a record, which lasts until the record is deleted.
    Alarm(String),
}

/// A message between the fencers of two members. A fencer ignores variants that its version does
/// not know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// A query for the devices that can perform `action` on `target`.
    Ask { fencing: FencingId, target: String, action: Action },
    /// The response to `Ask`, with the devices that are known so far.
    Offers { fencing: FencingId, offers: Offers },
    /// A request to run a device.
    Run(Call),
    /// The agent has started, after any delay or queueing, and will finish within `timeout_ms`.
    Began { fencing: FencingId, step: u64, timeout_ms: u64 },
    /// An attempt is about to start after a wait. The coordinator resends `Run` if the call is
    /// still needed.
    Ready { fencing: FencingId, step: u64 },
    /// A request to cancel a call.
    Withdraw { fencing: FencingId, step: u64 },
    /// The result of a call.
    Ran { fencing: FencingId, step: u64, result: Result<String, String> },
    /// A request to coordinate a fencing whose target is the sender.
    TakeOver(Request),
    /// New or updated fencing records.
    Records(Vec<Record>),
    /// The self-fencing guarantees of hosts that have a watchdog.
    Guards(Vec<WatchdogGuarantee>),
    /// A request to delete the finished fencings of one target or of all targets.
    Forget { target: Option<String> },
    /// A notice to the coordinator that the cluster no longer needs this fencing.
    Needless { fencing: FencingId },
    /// The fencings from before a restart, for display.
    Archive(Archive),
}

/// A request to run one action on one device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The fencing to which this call belongs.
    pub fencing: FencingId,
    /// The sequence number of this call within the fencing.
    pub step: u64,
    pub device: String,
    pub action: Action,
    /// The name of the node to act on.
    pub target: String,
    /// The time added to the device's own delay. `None` disables all delays.
    pub delay_ms: Option<u64>,
    /// The timeout to use if the device does not configure one.
    pub timeout_ms: u64,
    /// `true` if the coordinator responds to [`Message::Ready`]. Older versions do not.
    #[serde(default)]
    pub confirms_attempts: bool,
}
