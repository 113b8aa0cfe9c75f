//! The events, facts and effects of the state machine for lockspaces.

use std::collections::BTreeSet;

use crmd::core::Controller;
use crmd::core::attributes::Attributes;
use crmd::core::interface::Duty;
use dlm::core::link::FromNode;
use membership::raft::Consensus;
use model::journal::LockspaceEvent;
use model::lockspace::{Entry, Request, Transition};
use model::{BootId, NodeId, View};
use stonithd::core::Fencer;

use crate::core::host_facts::Links;
use crate::core::interface::Settings;
use crate::core::journal::Journal;
use crate::core::message::{DlmInput, LockspaceMessage};
use crate::core::peer_reports::PeerReports;
use crate::core::roster::Roster;
use crate::core::state::{LogRequests, Policy};
use crate::core::store::Store;

/// The state of the rest of the node daemon at the time of an event.
pub(in crate::core) struct Facts<'a> {
    pub(in crate::core) settings: &'a Settings,
    pub(in crate::core) view: &'a View,
    pub(in crate::core) store: &'a Store,
    pub(in crate::core) consensus: &'a Consensus,
    pub(in crate::core) controller: &'a Controller,
    pub(in crate::core) peer_reports: &'a PeerReports,
    pub(in crate::core) policy: &'a Policy,
    pub(in crate::core) attributes: &'a Attributes,
    pub(in crate::core) fencer: &'a Fencer,
    pub(in crate::core) journal: &'a Journal,
    pub(in crate::core) requests: &'a LogRequests,
    pub(in crate::core) duty: Duty,
    pub(in crate::core) dc: Option<NodeId>,
    /// `true` if this node is the DC and no background job holds back its store.
    pub(in crate::core) decides_lockspaces: bool,
    /// The absent members of lockspaces that the fencer has confirmed off.
    pub(in crate::core) fenced_holders: Vec<NodeId>,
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
    /// An event on the connection to the local `dlm_controld`.
    Daemon(DlmInput),
    /// A message from another node daemon.
    Message { from: NodeId, message: LockspaceMessage },
    /// The connection to a peer is established or restored.
    PeerUp(NodeId),
    /// The periodic report on this node's links, with the members whose loss leaves quorum.
    Links {
        links: Links,
        spare_nodes: BTreeSet<NodeId>,
        /// `true` if there is a quorum device, and it does not vote for this node now.
        lacks_device_vote: bool,
    },
    /// The response to [`Effect::CheckDoubts`].
    DoubtsChecked { from: (NodeId, BootId), request: Request, has_doubt: bool },
    /// A change of the members has been committed.
    Applied(Transition),
    /// This node's log is given up for another one.
    LogGivenUp,
    /// The table, the node records or the view may have changed.
    Update,
    /// The step of `Update` that proposes one expulsion.
    Expel { node: NodeId, boot: BootId },
    /// The last step of `Update`, which informs the controller and `dlm_controld`.
    Publish,
    /// The committed or the proposed members have changed.
    PublishHolders,
    /// The report of `dlm_controld` or the pauses may have changed.
    Watch,
    /// The last step of `Watch`. The node `first` records new pauses.
    RecordPauses { first: NodeId },
}

/// An action for the node daemon. Effects must be carried out in order.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Debug)]
pub(in crate::core) enum Effect {
    /// Send a message to the local `dlm_controld`.
    Dlm(FromNode),
    /// Send a message to another node daemon.
    Send { to: NodeId, message: LockspaceMessage },
    /// Find out whether the record of any node of corosync.conf is doubted, and report
    /// [`Event::DoubtsChecked`] before the next effect.
    CheckDoubts { from: (NodeId, BootId), request: Request },
    /// Register the request and report [`Event::PublishHolders`], then propose the entry to the log.
    Propose(Entry),
    /// Tell the controller which nodes may hold locks.
    LockHolders(BTreeSet<NodeId>),
    /// Set or delete a private attribute of this node.
    Share { name: &'static str, value: Option<String> },
    /// Record an event in the journal.
    Record(LockspaceEvent),
    /// Log a warning for the operator.
    Warn(String),
    /// Record a warning, and ask for the fencing of this node.
    RequestFencing { warning: String },
    /// Leave the cluster as a lost node.
    LeaveAsLost,
    /// Report this event before the next effect. It is a step that needs the facts as the earlier
    /// effects leave them.
    Continue(Event),
}
