//! The entry of the replicated log that changes a ticket, and its event in the journal.

use std::fmt;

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

/// A change of a ticket that the journal records. A renewal is none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TicketEvent {
    Granted,
    Revoked,
    Standby,
    Activated,
    /// The whole state of the ticket was deleted.
    CleanedUp,
    /// The attributes with these names were set or deleted.
    Attributes(Vec<String>),
    /// The grant ended because it was not renewed.
    Expired,
    /// The grant ended because all nodes had stopped.
    Forgotten,
}

impl TicketEvent {
    /// Describes the event. `client` is the originating node and tool.
    pub(super) fn describe(
        &self,
        f: &mut fmt::Formatter<'_>,
        ticket: &str,
        (user, client): (&str, &str),
    ) -> fmt::Result {
        match self {
            Self::Granted => write!(f, "{user} granted ticket {ticket}"),
            Self::Revoked => write!(f, "{user} revoked ticket {ticket}"),
            Self::Standby => write!(f, "{user} put ticket {ticket} in standby"),
            Self::Activated => write!(f, "{user} took ticket {ticket} out of standby"),
            Self::CleanedUp => write!(f, "{user} deleted the state of ticket {ticket}"),
            Self::Attributes(names) => {
                write!(f, "{user} changed {} of ticket {ticket}", names.join(", "))
            }
            Self::Expired => {
                return write!(
                    f,
                    "ticket {ticket} has expired, because it was not renewed; is boothd running?"
                );
            }
            Self::Forgotten => {
                return write!(
                    f,
                    "ticket {ticket} is no longer granted, because all nodes have stopped"
                );
            }
        }?;
        let (host, tool) = client.split_once('/').unwrap_or((client, ""));
        write!(f, ", on {host} with {tool}")
    }
}
