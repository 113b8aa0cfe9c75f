//! The ticket of the simulated site, and what its manager knows about it.

use std::collections::BTreeMap;

use model::NodeId;
use model::ticket::{EXPIRES, GRANTED, TicketEdit};

/// The ID of the ticket.
pub(crate) const TICKET: &str = "site";

/// The resource that depends on the ticket.
pub(crate) const TICKET_RESOURCE: &str = "a";

/// A change of the ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TicketChange {
    Grant,
    /// A grant that expires at the simulated time `at`. The receiving node's wall clock then shows
    /// `expires`, in seconds.
    GrantUntil {
        at: u64,
        expires: i64,
    },
    Revoke,
}

impl TicketChange {
    pub(crate) fn edit(self) -> TicketEdit {
        let granted = (GRANTED, if self == Self::Revoke { "false" } else { "true" });
        match self {
            Self::GrantUntil { expires, .. } => {
                TicketEdit::setting(TICKET, &[granted, (EXPIRES, &expires.to_string())])
            }
            Self::Grant => TicketEdit {
                delete: vec![EXPIRES.to_owned()],
                ..TicketEdit::setting(TICKET, &[granted])
            },
            Self::Revoke => TicketEdit::setting(TICKET, &[granted]),
        }
    }
}

/// The ticket manager's knowledge of its own requests.
#[derive(Debug, Default)]
pub(crate) struct TicketManager {
    /// The acknowledged end of the grant, unless another grant may follow it.
    pub(crate) loss: Option<Loss>,
    /// The number of requests that may still take effect.
    pub(crate) unresolved: u64,
    /// `true` if these requests overlap, so that their responses do not show their order.
    pub(crate) has_overlap: bool,
    pub(crate) idle_since: Option<u64>,
    /// The `expires` of the last limited grant.
    pub(crate) expires: i64,
    /// The simulated time at which that grant ends at the latest.
    pub(crate) ends_at: u64,
    /// The hosts whose executor has had a node daemon that knows of that grant.
    pub(crate) contacts: BTreeMap<NodeId, Contact>,
}

/// The connection of an executor to a node daemon that knows when the grant expires.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Contact {
    pub(crate) link: u64,
    pub(crate) since: u64,
    /// `true` if the connection has worked for so long that the executor must know it, too.
    pub(crate) has_lasted: bool,
}

/// The acknowledged end of a grant.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    Revocation,
    /// A revocation in a partition that cannot write the log.
    UnloggedRevocation,
    Expiry {
        at: u64,
    },
}
