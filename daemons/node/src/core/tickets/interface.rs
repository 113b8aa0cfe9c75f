//! The events, facts and effects of the state machine for tickets.

use std::sync::Arc;

use cib::Element;
use crmd::core::Controller;
use crmd::core::attributes::Attributes;
use crmd::core::interface::Duty;
use crmd::core::ticket_entry::TicketEntry;
use membership::raft::Consensus;
use model::grant::Grants;
use model::journal::JournalEvent;
use model::journal::TicketEvent;
use model::ticket::TicketEdit;
use model::{Monotonic, NodeId, View};

use super::feed::Receiver;
use super::leases::LeaseReport;
use super::state::{SavedTickets, TicketFile};
use super::table::TicketTransition;
use crate::core::interface::{DocumentParts, Settings};
use crate::core::message::{Change, Outcome, Requester, ToolId};
use crate::core::peer_reports::PeerReports;
use crate::core::remotes::Remotes;
use crate::core::roster::Roster;
use crate::core::state::{Pending, Pings};
use crate::core::store::Store;

/// The state of the rest of the node daemon at the time of an event.
pub(in crate::core) struct Facts<'a> {
    pub(in crate::core) settings: &'a Settings,
    pub(in crate::core) view: &'a View,
    pub(in crate::core) store: &'a Store,
    pub(in crate::core) consensus: &'a Consensus,
    pub(in crate::core) controller: &'a Controller,
    pub(in crate::core) peer_reports: &'a PeerReports,
    pub(in crate::core) attributes: &'a Attributes,
    pub(in crate::core) pings: &'a Pings,
    pub(in crate::core) remotes: &'a Remotes,
    /// The effective configuration, with the changes that are not in the log yet.
    pub(in crate::core) configuration: Arc<Element>,
    pub(in crate::core) duty: Duty,
    pub(in crate::core) dc: Option<NodeId>,
    /// `true` if this node takes part in the log.
    pub(in crate::core) has_log: bool,
    /// `true` if this node knows a leader of the log.
    pub(in crate::core) has_leader: bool,
    /// `true` while the log is replayed at startup.
    pub(in crate::core) is_opening: bool,
    pub(in crate::core) is_arbitrator: bool,
    /// `true` if a resource needs a ticket.
    pub(in crate::core) has_grants: bool,
    pub(in crate::core) is_executor_connected: bool,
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
    /// The state that an earlier run of this daemon has saved.
    Restore(SavedTickets),
    /// Time has passed, or the table may have changed.
    Update,
    /// The grants or the executors may have changed.
    UpdateGrants,
    /// An executor has reported its time. It gets the grants in response.
    ExecutorClock { from: Receiver, time: Monotonic },
    /// Another node has sent leases.
    Leases { from: NodeId, leases: Vec<LeaseReport> },
    /// Another node may lack some leases.
    LeasesWanted(NodeId),
    /// A member has responded to a ping, and its report is in the facts.
    PeerResponded(NodeId),
    /// This view is about to replace the one in the facts.
    NextView(View),
    /// `true` if the partition has quorum and nobody controls it.
    Leaderless(bool),
    /// A local tool requests a change of `document`, which may be one of a ticket.
    Change { id: ToolId, change: Change, document: DocumentParts },
    /// The step of `Change` after a revocation has ended the leases. `is_known` is `false` if this
    /// node knows nothing of the ticket.
    Revoked { id: ToolId, change: Change, edit: TicketEdit, is_known: bool },
    /// This node is the DC, and the member `from` has prepared a change of a ticket.
    Decide { requester: Requester, change: Change, from: NodeId },
    /// A ticket entry of the log has been applied.
    Applied(TicketTransition),
}

/// An action for the node daemon. Effects must be carried out in order.
#[allow(clippy::large_enum_variant, reason = "handed out and consumed at once")]
#[derive(Debug)]
pub(in crate::core) enum Effect {
    /// Send leases to another node. An empty list asks for all of its leases.
    Send { to: NodeId, leases: Vec<LeaseReport> },
    /// Tell an executor when the grants end.
    Grants { to: Receiver, grants: Grants },
    /// Give the controller the new `<tickets>` element.
    States(Option<Arc<Element>>),
    /// Replace a file for the next run of the daemon.
    Keep { file: TicketFile, text: String },
    /// Record an event in the journal.
    Record(JournalEvent),
    /// Propose an entry to the log.
    Propose { entry: TicketEntry, pending: Pending },
    /// Pass a tool's change on to the DC.
    Route { id: ToolId, change: Change },
    /// Respond to a request.
    Respond { requester: Requester, outcome: Outcome },
    /// Tell a tool why there is no DC.
    RefuseWithoutDc(ToolId),
    /// Report this event before the next effect. It is a step that needs the facts as the earlier
    /// effects leave them.
    Continue(Event),
}

/// Returns the effect that records a change of a ticket in the journal.
pub(super) fn ticket_event(
    ticket: &str,
    change: TicketEvent,
    (user, client): (&str, &str),
) -> Effect {
    let (ticket, user, client) = (ticket.to_owned(), user.to_owned(), client.to_owned());
    Effect::Record(JournalEvent::Ticket { ticket, change, user, client })
}
