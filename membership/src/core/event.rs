//! The input events, output effects and configuration of the membership state machine.

use std::collections::BTreeMap;

use model::group::LinkId;
use model::quorum_device::{DeviceAnswer, DeviceQuestion};
use model::{BootId, Incarnation, NodeId, NodeName, View};

use super::beat::Heartbeat;
use super::log_claim::LogClaim;
use super::quorum::{VoteMemory, VoteRules};
use corosync_conf::{Conf, Transport};

/// The identity of the local node during one run of its node daemon.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub node: NodeId,
    /// The ID of the host's current boot.
    pub boot: BootId,
    /// Identifies the current run of the node daemon.
    pub incarnation: Incarnation,
    /// A secret random seed for the challenges that peers must echo in their heartbeats.
    pub seed: u64,
    /// The highest membership number stored by earlier runs of the daemon, or 0 if there is none.
    pub last_view: u64,
}

/// The corosync.conf settings that membership uses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupConf {
    pub cluster_name: String,
    /// The `transport` setting, used only for display by the tools.
    pub transport: Transport,
    /// All configured nodes, including the local node.
    pub nodes: BTreeMap<NodeId, NodeConf>,
    /// The quorum rules.
    pub rules: VoteRules,
    /// The token timeout in milliseconds. A peer that is silent for this long is lost.
    pub token_ms: u64,
    /// The `config_version` of corosync.conf.
    pub version: u64,
    /// A digest of the settings that must match on all nodes.
    pub digest: u64,
    /// A digest of the settings that decide which partition has quorum.
    pub quorum_digest: u64,
}

/// One node of the nodelist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeConf {
    /// The node's name from corosync.conf. If the file gives no name, this is the node's address
    /// until the node announces its own name.
    pub name: NodeName,
    /// `true` if the name comes from corosync.conf.
    pub named: bool,
    pub votes: u32,
    /// `true` if the node runs no resources. If a link breaks, such a node is excluded first.
    pub arbitrator: bool,
    /// The node's address on each link.
    pub addresses: BTreeMap<LinkId, String>,
}

impl GroupConf {
    /// Extracts the membership settings from corosync.conf.
    ///
    /// `token_default_ms` is used if the file sets no token. `host_name` is used for the local node
    /// `me` if the file gives it no name.
    pub fn new(conf: &Conf, token_default_ms: u64, me: NodeId, host_name: &NodeName) -> Self {
        let nodes = conf.nodes.values().map(|node| {
            let addresses =
                node.addresses.iter().map(|(link, address)| (LinkId(*link), address.clone()));
            let addresses = addresses.collect();
            let named = node.named;
            let name = if named || node.id != me { &node.name } else { host_name }.clone();
            let (votes, arbitrator) = (node.votes, node.arbitrator);
            (node.id, NodeConf { name, named, votes, arbitrator, addresses })
        });
        Self {
            cluster_name: conf.totem.cluster_name.clone().unwrap_or_default(),
            transport: conf.totem.transport,
            nodes: nodes.collect(),
            rules: VoteRules::new(&conf.quorum),
            token_ms: conf.token_ms(token_default_ms),
            version: conf.totem.config_version,
            digest: conf.digest(),
            quorum_digest: super::quorum_settings::digest(&conf.quorum),
        }
    }

    /// Returns a node's name, or `node ID` if the node is not configured.
    pub fn name_of(&self, node: NodeId) -> String {
        self.nodes.get(&node).map_or_else(|| format!("node {node}"), |n| n.name.to_string())
    }

    pub(super) fn votes(&self) -> BTreeMap<NodeId, u32> {
        self.nodes.iter().map(|(id, node)| (*id, node.votes)).collect()
    }
}

/// An input to the membership state machine.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// An authenticated heartbeat was received.
    HeartbeatReceived { link: LinkId, heartbeat: Box<Heartbeat> },
    /// A packet was received that failed authentication.
    Unreadable {
        /// The source address, used in warnings.
        address: String,
        /// The node that the packet names as its sender.
        claims: Option<NodeId>,
        why: Unreadable,
    },
    /// Time has passed. Must be sent no later than `Group::wake_at`.
    Tick {
        /// The delay since the tick was due, in milliseconds.
        late_ms: u64,
    },
    /// The corosync.conf file was reloaded.
    ConfChanged(Box<GroupConf>),
    /// This node should leave the cluster cleanly.
    LeaveRequested,
    /// The controller's event loop has hung (`true`) or resumed (`false`). No heartbeats are sent
    /// while it hangs.
    Stuck(bool),
    /// Quorum no longer has to wait for all nodes (`wait_for_all`), because an operator said so or
    /// the replicated log has only one voting node left.
    WaitForAllSatisfied,
    /// The previous daemon had quorum a moment ago, and did not leave.
    Restarted,
    /// Follows `Restarted` if this node was the only member of that daemon's last view.
    WasAlone,
    /// The local state of the replicated log has changed.
    Log(Box<LogClaim>),
    /// The quorum device has answered [`Effect::AskDevice`], or has changed its vote.
    Device(DeviceAnswer),
    /// An operator has set the expected votes (`pcs quorum expected-votes`). Every member receives
    /// this event.
    ExpectedVotes(u32),
    /// `true` if the configuration lets a partition without quorum keep running its resources.
    ServesWithoutQuorum(bool),
    /// A peer is lost after this many milliseconds of silence, even if a token is longer. `None`
    /// ends the limit.
    TokenLimit(Option<u64>),
}

/// The reason that a packet failed authentication.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unreadable {
    /// The packet was sealed with a different key, or is corrupt.
    WrongKey,
    /// The sender uses a different packet format version.
    OtherVersion,
    /// The sender has a different `cluster_name`.
    OtherCluster,
}

/// An action that the caller must perform.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send this heartbeat on this link to these nodes.
    Send {
        link: LinkId,
        to: Vec<NodeId>,
        /// The heartbeat, which is the same on all links.
        heartbeat: Heartbeat,
    },
    /// Reply to the node that sent the last heartbeat. That node is not listed in corosync.conf.
    AnswerUnlisted {
        /// The link on which the last heartbeat arrived.
        link: LinkId,
        heartbeat: Heartbeat,
    },
    /// This membership is now in effect. The same membership number is emitted again only if
    /// `quorate` changes.
    View(View),
    /// Ask the quorum device, if there is one, for its vote on a new membership. Emitted for every
    /// membership, and before `Effect::View`.
    AskDevice(DeviceQuestion),
    /// Save this for the next daemon in this boot, or remove the saved value. That must be done before
    /// the next effect is acted on.
    KeepVotes(Option<VoteMemory>),
    /// The result of [`VoteRules::smallest_quorum`] has changed. It is `None` at first.
    SmallestQuorum(Option<usize>),
    /// Whether a node of a pair has quorum without having seen its peer. It is `false` at first.
    StartsAlone(bool),
    /// The rule for an even split has changed.
    EvenSplit(super::quorum::EvenSplit),
    /// A member's node daemon restarted within the token timeout, without a reboot. Its resources
    /// are unaffected.
    MemberRestarted {
        node: NodeId,
        /// Identifies the new run of the member's node daemon.
        incarnation: Incarnation,
    },
    /// This node gained or lost contact with a peer.
    ///
    /// This effect is informational, so base decisions on `Effect::View` instead. The matching
    /// membership change may be emitted before or after it.
    Peer { node: NodeId, change: PeerChange },
    /// A link to a node went down or came back.
    LinkChange {
        node: NodeId,
        link: LinkId,
        /// `true` if heartbeats arrive on the link.
        up: bool,
    },
    /// This node was paused, or its peers have dropped it from their membership. For the given
    /// time, it must neither fence a peer nor continue without one.
    ///
    /// Emitted before the new membership that lacks those peers.
    Listen {
        /// The duration in milliseconds.
        ms: u64,
    },
    /// The next view lacks a node that is still heard and may return. For at least `ms`
    /// milliseconds from now, this node must not fence. Emitted before that view.
    HoldFencing { ms: u64 },
    /// Silent members may be dropped before their token expires, which is `ms` milliseconds from now.
    /// Until then they may act as members. Emitted before the view without them.
    AwaitToken { ms: u64 },
    /// Report a warning to the administrator.
    Warning(Warning),
    /// This node has finished leaving the cluster, so the heartbeat thread may exit.
    Left,
}

/// A change in a peer's reachability.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeerChange {
    /// Two-way contact with the peer is established.
    Appeared { boot: BootId, incarnation: Incarnation },
    /// The peer was silent for the token timeout.
    Lost {
        /// The time since the peer's last heartbeat, in milliseconds.
        silent_ms: u64,
    },
    /// The peer's host rebooted, which ended all its resources.
    Rebooted,
    /// The peer left the cluster cleanly.
    Left,
}

/// The side that is probably misconfigured when two nodes cannot read each other's packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultySide {
    /// The faulty side is unknown, because there is no third node to compare with.
    Unknown,
    /// The peer is probably the misconfigured side, because this node can communicate with other
    /// nodes.
    Remote,
    /// This node is probably the misconfigured one. It cannot read the packets of several peers,
    /// and it has no contact with any peer.
    Local,
}

/// A membership problem that the administrator should fix.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Warning {
    /// This node's heartbeat thread was paused.
    OwnPause {
        /// The length of the pause in milliseconds.
        ms: u64,
        /// The token timeout in milliseconds.
        token_ms: u64,
    },
    /// The controller's event loop has made no progress for `ms` milliseconds, so this node stops
    /// sending heartbeats.
    ControllerHung { ms: u64 },
    /// A link cannot be opened, or one of its addresses cannot be resolved.
    LinkUnusable { reason: String },
    /// A peer has a different corosync.conf.
    ConfDiffers {
        /// The peer's name.
        node: String,
        /// The peer's `config_version`.
        theirs: u64,
        /// The local `config_version`.
        ours: u64,
    },
    /// A peer's newer corosync.conf has other quorum settings, so the local ones break no tie.
    QuorumOutdated {
        /// The peer's name.
        by: String,
    },
    /// A node that is not in corosync.conf sends heartbeats with this cluster's key.
    NotInNodelist { node: NodeId },
    /// The local corosync.conf no longer lists this node.
    SelfNotInNodelist,
    /// Another node's newer corosync.conf does not list this node.
    Removed {
        /// The name of the node whose corosync.conf no longer lists this node.
        by: String,
    },
    /// Another machine uses this node's `nodeid`.
    SameNodeId { node: NodeId },
    /// A peer's packets fail authentication.
    Unreadable {
        /// The peer's name, or its address if the name is unknown.
        node: String,
        /// The source address of the packets.
        address: String,
        why: Unreadable,
        /// The node that is probably misconfigured: this node or the peer.
        fault: FaultySide,
    },
    /// Some peers send heartbeats to this node but do not receive its heartbeats.
    Unheard {
        /// The names of the peers that do not receive this node's heartbeats.
        by: Vec<String>,
    },
    /// Some peers ignore this node, because an unfinished key change has left it out.
    LockedOut {
        /// The names of these peers.
        by: Vec<String>,
    },
    /// Some reachable peers are excluded from the membership because they cannot reach all members.
    NotAllConnected {
        /// The names of the excluded peers.
        left_out: Vec<String>,
    },
}

impl Warning {
    /// Returns `true` if the warning can describe a one-time event. Returns `false` if it describes
    /// a lasting condition, which stays in the list of current warnings until it ends.
    pub fn is_event(&self) -> bool {
        matches!(
            self,
            Self::OwnPause { .. } | Self::ControllerHung { .. } | Self::LinkUnusable { .. }
        )
    }

    /// Returns `true` if both warnings describe the same problem, so that only one needs to be
    /// logged.
    pub(super) fn is_same_problem(&self, other: &Self) -> bool {
        match (self, other) {
            // Ignore the address, because an attacker could send garbage from many addresses.
            (
                Self::Unreadable { node, why, .. },
                Self::Unreadable { node: other_node, why: other_why, .. },
            ) => node == other_node && why == other_why,
            (Self::ConfDiffers { node, .. }, Self::ConfDiffers { node: other, .. }) => {
                node == other
            }
            // Treat all reports of this node's removal from corosync.conf as one problem, whichever
            // peer sent them.
            (Self::Removed { .. }, Self::Removed { .. }) => true,
            _ => self == other,
        }
    }
}
