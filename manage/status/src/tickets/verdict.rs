//! Explains a resource that a ticket keeps from running, or has frozen.

use model::base_id;
use pengine::explain::{BuiltIn, Cause, Explanation};

use super::dependents::DependencyGraph;
use super::{Ticket, TicketState};
use crate::indexed_cib::IndexedCib;
use crate::problem::Remedy;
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

/// Returns the verdict for a resource that `loss-policy=freeze` has left running.
pub(crate) fn frozen(subject: &Explanation, cib: &IndexedCib<'_>) -> Option<Verdict> {
    let graph = std::cell::LazyCell::new(|| DependencyGraph::of(cib.document));
    let mut lost = cib.tickets().iter().filter(|one| !one.granted && !subject.active_on.is_empty());
    let ticket =
        lost.find(|one| graph.freezes(&one.id, base_id(&subject.resource), &subject.role))?;
    let text = format!(
        "{}, and loss-policy=freeze leaves it running unmanaged, so another site may run it too",
        ticket.obstacle()
    );
    let cause = RootCause::Ticket { ticket: ticket.id.clone(), state: ticket.state };
    // The advice for a passive site does not apply, because the resource runs here.
    let remedies = match ticket.state {
        TicketState::Elsewhere => vec![Remedy::manual(
            "To stop it here, create its ticket constraint again with loss-policy=stop",
        )],
        TicketState::Granted | TicketState::Expired | TicketState::Revoked | TicketState::Saved => {
            ticket.remedies()
        }
    };
    Some(Verdict::new(cause, text).with_remedies(remedies))
}

/// Returns a ticket that a primitive needs and that this site may not use.
pub(crate) fn missing<'a>(primitive: &str, cib: &'a IndexedCib<'_>) -> Option<&'a Ticket> {
    let is_needed = |ticket: &&Ticket| ticket.resources.iter().any(|id| id == base_id(primitive));
    cib.tickets().iter().filter(|ticket| !ticket.is_usable()).find(is_needed)
}
