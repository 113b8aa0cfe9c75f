//! Plans again when a ticket changes, and adds the tickets to the scheduler's input.
//!
//! Tickets are not in the status section that the DC replicates. Each node daemon derives them from
//! the replicated log and its own clock.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::Monotonic;
use model::ticket::TicketAttributes;

use super::controller::Controller;
use super::interface::{Duty, Now};
use super::state::Urgency;

/// Returns the state of `ticket` in a `<tickets>` element, which is empty for an unknown ticket.
fn state_of(tickets: Option<&Element>, ticket: &str) -> TicketAttributes {
    let state = tickets.and_then(|all| all.children().find(|state| state.id() == Some(ticket)));
    state.map(cib::tickets::attributes).unwrap_or_default()
}

impl Controller {
    /// Stores the new states of the tickets. A renewal causes no plan.
    pub(super) fn tickets_changed(&mut self, now: Now, tickets: Option<Arc<Element>>) {
        let former = std::mem::replace(&mut self.tickets, tickets.clone());
        let states = former.iter().chain(&tickets).flat_map(|all| all.children());
        for id in states.filter_map(Element::id).collect::<BTreeSet<_>>() {
            let (old, new) = (state_of(former.as_deref(), id), state_of(tickets.as_deref(), id));
            let change = match (old.is_granted(), new.is_granted()) {
                (false, true) => "was granted",
                (true, false) if new.is_expired() => "has expired",
                (true, false) => "was revoked",
                _ if old.is_standby() == new.is_standby() => continue,
                _ if new.is_standby() => "is in standby",
                _ => "is no longer in standby",
            };
            let reason = format!("ticket {id} {change}");
            // `Urgency::Now` also discards a plan that is being computed with the former state.
            self.want_plan(now, Urgency::Now, reason.clone());
            if old.is_granted() && !new.is_granted() && self.decides() {
                // The other site does not wait for `transition-delay`.
                self.planning.want(now, now.monotonic, Urgency::Now, reason);
            }
        }
    }

    /// Returns `true` if this node is the DC and waits for no node to join. It has then heard of
    /// every lease that the site still knows.
    pub fn has_heard_all_members(&self, now: Monotonic) -> bool {
        self.duty() == Duty::Dc
            && self.members.unanswered().all(|node| self.is_arbitrator(node))
            && self.first_plan_at().is_none_or(|until| now >= until)
    }

    /// Returns `true` if a ticket that this site knows is not granted.
    pub(super) fn has_lost_ticket(&self) -> bool {
        let mut states = self.tickets.iter().flat_map(|all| all.children());
        states.any(|state| !cib::tickets::attributes(state).is_granted())
    }

    /// Adds the tickets to the scheduler's input.
    ///
    /// A partition without a DC may be unable to fence, and the scheduler does not stop a resource
    /// on a node that is to be fenced. `loss-policy=fence` therefore becomes `stop` there.
    pub(super) fn add_tickets(&self, document: &mut Element) {
        if let Some(tickets) = &self.tickets {
            document.child_or_insert("status").push(Arc::clone(tickets));
        }
        if self.duty() != Duty::Coordinator {
            return;
        }
        let fences = |one: &Element| {
            one.get("loss-policy").is_some_and(|policy| policy.eq_ignore_ascii_case("fence"))
        };
        let path = ["configuration", "constraints"];
        if document.at(&path).is_some_and(|all| all.children().any(fences)) {
            let constraints = document.at_mut(&path).into_iter().flat_map(Element::children_mut);
            constraints.filter(|one| fences(one)).for_each(|one| one.set("loss-policy", "stop"));
        }
    }
}
