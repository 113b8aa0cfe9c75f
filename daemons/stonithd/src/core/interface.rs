//! The events, effects and messages of the fencer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
pub use model::Now;
use model::{BootId, Monotonic, NodeId, NodeName, View};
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
    /// This node has become an arbitrator, which runs no fence agents, or has ceased to be one.
    Arbitrator(bool),
    /// A new membership view was installed.
    View(View),
    /// A member's daemon has announced its exit, and resources may still run on its host.
    LeftRunning(NodeId),
    /// All remote nodes whose watchdog is recorded in the replicated log.
    GuardedRemotes(BTreeMap<NodeId, super::self_fencing::GuardedRemote>),
    /// A request to fence a node. `client` receives a response when the fencing ends.
    Fence { client: Option<ClientId>, request: Request },
    /// A notice that this host's watchdog will reset the host if it loses contact with the cluster.
    Guarded(WatchdogGuarantee),
    /// The watchdog self-fencing guarantees of all hosts, as stored in the replicated log.
    WatchdogGuarantees(Vec<WatchdogGuarantee>),
    /// The boots of absent nodes in which the cluster has started nothing without a watchdog.
    UnjoinedBoots(std::collections::BTreeSet<(NodeId, model::BootId)>),
    /// The number of times that each node was given resources again after a fencing, according to
    /// the replicated log.
    Readmissions(Readmissions),
    /// The complete set of nodes that the scheduler currently wants fenced.
    Wanted(BTreeSet<NodeId>),
    /// The confirmations about these nodes no longer count, because they may have returned
    /// unnoticed.
    VoidProofs(BTreeSet<NodeId>),
    /// The fencings of these nodes whose agents have begun will prove nothing.
    VoidRunning(BTreeSet<NodeId>),
    /// A reboot leaves these nodes off, until a later event no longer names them.
    KeepOff(BTreeSet<NodeId>),
    /// An earlier daemon of this node has seen this boot as a member.
    BootSeen { node: NodeId, boot: BootId },
    /// A remote node has connected in this boot, so the confirmations for its earlier boots no longer
    /// count.
    RemoteBoot { node: NodeId, boot: BootId },
    /// An operator confirms that a node is off.
    Confirm { target: Target, client: String, user: Option<String> },
    /// A request to delete the finished fencings of one target or of all targets. Deleted fencings
    /// no longer count toward the fencing limit.
    Forget { target: Option<String> },
    /// A message from another member's fencer.
    Message { from: NodeId, message: Message },
    /// A member has connected or reconnected. Earlier messages to it may have been lost.
    Connected { node: NodeId },
    /// A member has not responded for so long that the end of its fencings may never arrive.
    Unreachable { node: NodeId },
    /// Like [`Self::Unreachable`], if the fault may be this node's. The member's fencings stay open,
    /// but the clients that wait for them here get an error.
    Unheard { node: NodeId },
    /// The devices whose last monitor on this node succeeded.
    Active(Vec<String>),
    /// An agent's metadata, or the error from fetching it.
    Described { agent: String, traits: Result<AgentTraits, String> },
    /// A fence agent that was started before this node daemon restarted has been found.
    /// `AgentEnded` follows.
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
    /// The wait for a watchdog begins no earlier than `ms` milliseconds from now, because silent
    /// nodes may rely on a token that has not expired yet.
    HoldWatchdogs { ms: u64 },
    /// Time passed.
    Tick,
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
    /// The fencing that requested this run, if the agent acts on a target. If the node daemon
    /// restarts during such a run, it reports the run with [`Event::Inherited`].
    pub origin: Option<CallOrigin>,
}

/// Identifies the fencing that an agent was started for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallOrigin {
    /// The request to run the fence device, as sent by the node that coordinates the fencing.
    pub call: Call,
    /// The original fencing request, if this node had already received the fencing's record.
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
    /// A fencing has ended. Every member emits this effect, not only the one that ran the fencing.
    Ended(Record),
    /// An unfencing that this node has seen begin has succeeded. [`Effect::Ended`] follows.
    Unfenced(Option<NodeId>),
    /// The set of nodes that are being fenced has changed; see [`super::Fencer::targets`].
    TargetsChanged,
    /// Send a response to a client.
    Answer { client: ClientId, result: Result<String, String> },
    /// Log a warning.
    Warn(String),
    /// Log an [alarm](Record::alarm): a node that was confirmed off turned out to be running.
    Alarm(String),
}

/// A message between the fencers of two members. A fencer ignores variants that its version does
/// not know.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message {
    /// A query for the devices that can perform `action` on `target`.
    Ask { fencing: FencingId, target: String, action: Action },
    /// The response to `Ask`, with the devices that the sender has found able to fence the target
    /// so far.
    Offers { fencing: FencingId, offers: Offers },
    /// A request to run one action on a fence device.
    Run(Call),
    /// The fence agent requested with `Run` has started, after any delay or queueing, and will
    /// finish within `timeout_ms`.
    Began { fencing: FencingId, step: u64, timeout_ms: u64 },
    /// The sender is about to start a fence agent after a wait. The recipient resends `Run` if the
    /// agent is still needed.
    Ready { fencing: FencingId, step: u64 },
    /// Cancels an earlier `Run` request.
    Withdraw { fencing: FencingId, step: u64 },
    /// The output or error of the fence agent that was requested with `Run`.
    Ran { fencing: FencingId, step: u64, result: Result<String, String> },
    /// A request that the recipient coordinate a fencing, because the sender itself is the target.
    TakeOver(Request),
    /// New or updated fencing records.
    Records(Vec<Record>),
    /// The self-fencing guarantees of hosts that have a watchdog.
    Guards(Vec<WatchdogGuarantee>),
    /// A request to delete the finished fencings of one target or of all targets.
    Forget { target: Option<String> },
    /// A notice to the node that runs a fencing that the cluster no longer needs it.
    Needless { fencing: FencingId },
    /// Finished fencings that were persisted across restarts. They are only used for display.
    Archive(Archive),
}

/// A request for a member to run one action on one fence device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The fencing that needs this device action.
    pub fencing: FencingId,
    /// The sequence number of this device action within the fencing.
    pub step: u64,
    pub device: String,
    pub action: Action,
    /// The name of the node to act on.
    pub target: String,
    /// The time added to the device's own delay. `None` disables all delays.
    pub delay_ms: Option<u64>,
    /// The timeout to use if the device does not configure one.
    pub timeout_ms: u64,
    /// `true` if the sender answers [`Message::Ready`] to confirm that a delayed attempt is still
    /// needed. Older versions do not.
    #[serde(default)]
    pub confirms_attempts: bool,
}
