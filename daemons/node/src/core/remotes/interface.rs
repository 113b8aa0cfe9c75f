//! The events, facts and effects of the state machine for remote nodes.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::interface::Duty;
use crmd::core::{self as controller, Controller};
use membership::raft::{Consensus, Leadership};
use model::remote::ToRemote;
use model::{BootId, Monotonic, NodeId, NodeName, View};
use stonithd::core::{Fencer, GuardedRemote};

use crate::core::alerts::AlertEvent;
use crate::core::interface::Settings;
use crate::core::message::RemoteMessage;
use crate::core::peer_reports::PeerReports;
use crate::core::remote_io::{RemoteInput, RemoteOutput};
use crate::core::roster::Roster;
use crate::core::state::{Listening, Policy};
use crate::core::store::Store;

/// The state of the rest of the node daemon at the time of an event.
pub(in crate::core) struct Facts<'a> {
    pub(in crate::core) settings: &'a Settings,
    /// The longest token timeout of any member.
    pub(in crate::core) longest_token_ms: u64,
    pub(in crate::core) view: &'a View,
    pub(in crate::core) store: &'a Store,
    pub(in crate::core) consensus: &'a Consensus,
    pub(in crate::core) controller: &'a Controller,
    pub(in crate::core) peer_reports: &'a PeerReports,
    pub(in crate::core) policy: &'a Policy,
    pub(in crate::core) fencer: &'a Fencer,
    pub(in crate::core) listening: &'a Listening,
    /// The peers to which this node has a working connection.
    pub(in crate::core) connected_peers: &'a BTreeSet<NodeId>,
    pub(in crate::core) leadership: Leadership,
    pub(in crate::core) duty: Duty,
    pub(in crate::core) dc: Option<NodeId>,
    pub(in crate::core) is_leaving: bool,
    /// The voters that this partition can continue without once they have ended.
    pub(in crate::core) lost_voters: Option<BTreeSet<NodeId>>,
    /// `true` if this partition waits for the confirmation that one of these voters is off.
    pub(in crate::core) awaits_lost_voter: bool,
}

impl Facts<'_> {
    pub(super) fn roster(&self) -> Roster<'_> {
        let Self { settings, view, store, consensus, controller, peer_reports, .. } = *self;
        Roster { settings, view, store, consensus, controller, peer_reports }
    }

    pub(super) fn name_of(&self, node: NodeId) -> String {
        self.roster().name_of(node)
    }
}

/// An input of the state machine.
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
#[derive(Debug)]
pub(in crate::core) enum Event {
    /// An event on a connection to a remote node, or a request of its agent.
    Input(RemoteInput),
    /// A message from a node daemon, which may be this one.
    Message { from: NodeId, message: RemoteMessage },
    /// A message of the controller for a remote node.
    Route { node: NodeId, message: ToRemote },
    /// The controller wants to know which members reach this remote node.
    Survey(NodeId),
    /// A peer may have missed the last report about this node's connections.
    LinksWanted(NodeId),
    /// A member has responded to a ping.
    PeerResponded(NodeId),
    /// Time has passed, or the facts may have changed.
    Update,
    /// The last step of `Update`, which resumes and judges the connections.
    UpdateLinks,
    /// The controller may know new boots of remote nodes.
    PublishBoots,
    /// The remote nodes that may still get leases may have changed.
    PublishGuarded,
}

/// An action for the node daemon. Effects must be carried out in order.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Debug)]
pub(in crate::core) enum Effect {
    /// Act on a connection to a remote node.
    Remote(RemoteOutput),
    /// Send a message to another node daemon.
    Send { to: NodeId, message: RemoteMessage },
    /// Ping a member.
    Ping(NodeId),
    /// Pass an event to the controller.
    Controller(controller::Event),
    /// Call the alert agents.
    Alert(AlertEvent),
    /// Pass the time that a remote node's executor has reported to the tickets.
    ExecutorClock { name: NodeName, time: Monotonic },
    /// Tell the attributes and the fencer about a new boot of a remote node.
    Booted { node: NodeId, boot: BootId },
    /// Tell the fencer which remote nodes have a watchdog.
    Guarded(BTreeMap<NodeId, GuardedRemote>),
    /// Report this event before the next effect. It is a step that needs the facts as the earlier
    /// effects leave them.
    Continue(Event),
}
