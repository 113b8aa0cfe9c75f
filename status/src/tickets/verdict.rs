//! Explains a resource that a ticket keeps from running.

use pengine::explain::{BuiltIn, Cause, Explanation};

use super::Ticket;
use crate::indexed_cib::IndexedCib;
use crate::remedies::base_id;
use crate::root_cause::{RootCause, Verdict};

/// Returns the verdict for a resource that has no node because of a ticket, or `None` if no ticket
/// bans it.
pub(crate) fn without_ticket(subject: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    use BuiltIn::{NoTicket, TicketLost, TicketStandby};
    let mut parts = subject.nodes.iter().flat_map(|node| &node.contributions);
    parts.find(|part| {
        matches!(part.cause, Cause::BuiltIn { name: NoTicket | TicketLost | TicketStandby })
    })?;
    let ticket = missing(&subject.resource, cib)?;
    let cause = RootCause::Ticket { ticket: ticket.id.clone(), state: ticket.state };
    Some(Verdict::new(cause, ticket.obstacle()).with_remedies(ticket.remedies()))
}

/// Returns a ticket that a primitive needs and that this site may not use.
pub(crate) fn missing<'a>(primitive: &str, cib: &'a IndexedCib<'_>) -> Option<&'a Ticket> {
    let is_needed = |ticket: &&Ticket| ticket.resources.iter().any(|id| id == base_id(primitive));
    cib.tickets().iter().filter(|ticket| !ticket.is_usable()).find(is_needed)
}
