//! The journal's events about tickets.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A change of a ticket that the journal records. Renewals are not recorded.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TicketEvent {
    /// The ticket was granted to this cluster.
    Granted,
    /// The ticket was revoked.
    Revoked,
    /// The ticket was put in standby.
    Standby,
    /// The ticket was taken out of standby.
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
        let (host, tool) = super::split_client(client);
        write!(f, ", on {host} with {tool}")
    }
}
