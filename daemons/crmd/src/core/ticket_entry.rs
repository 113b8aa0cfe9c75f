//! The entry of the replicated log that changes a ticket.

use serde::{Deserialize, Serialize};

use model::WallTime;
use model::ticket::TicketEdit;

/// Identifies a lease: the part of a ticket's state that the nodes keep outside the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LeaseId(pub u64);

/// The reason why a lease has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseEnd {
    /// Its time has passed.
    Expired,
    /// A user or booth has revoked the ticket with this edit.
    Revoked(TicketEdit),
    /// No member knows the lease, because all nodes have stopped since it began.
    Forgotten,
}

/// A change of one ticket in the replicated log. It has no base version, so it never conflicts with
/// another entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketEntry {
    /// A lease that has ended. If the ticket still has this lease, the end is applied before `edit`.
    pub ended: Option<(LeaseId, LeaseEnd)>,
    pub edit: TicketEdit,
    /// The lease that the ticket gets if `edit` creates, grants or renews it.
    pub lease: LeaseId,
    /// The user who requested the change.
    pub author: String,
    /// The originating node and tool, such as `ser1/crm_ticket`.
    pub client: String,
    /// The time at which the change was proposed.
    pub time: WallTime,
}
