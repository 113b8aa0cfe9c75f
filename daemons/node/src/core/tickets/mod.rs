//! Tickets in a running cluster.
//!
//! The state of a ticket has two parts:
//!
//! - Its attributes are in the replicated log ([`table`]), outside the configuration.
//! - Its *lease* ([`leases`]) is outside the log. The nodes pass leases to each other, and each node
//!   times them with its own monotonic clock.
//!
//! A record in the log counts only as long as its lease does. That covers the cases in which the
//! log cannot help:
//!
//! - Every node sees by itself that a lease has expired, even without quorum. A wall clock is read
//!   only once, on the node that takes the request, which is also the clock that booth has used.
//! - A revocation ends the leases of the ticket at once, and needs no quorum.
//! - A node that leaves or reboots forgets its leases and learns them again from the others. After
//!   a stop of all nodes, no lease is left, so replaying the log grants nothing.
//! - An arbitrator is not part of the site, so no lease outlasts the ordinary nodes there.
//!
//! The DC writes the end of a lease to the log as soon as it can. [`requests`] handles changes, and
//! [`upkeep`] does everything that follows from time and from other nodes. [`stand_in`] covers a
//! partition that has quorum but no DC. [`executors`] tells the executors when each grant ends, so
//! that they stop its resources even without any node daemon.

mod clocks;
mod executors;
mod feed;
mod interface;
mod leases;
mod requests;
mod stand_in;
mod state;
mod table;
#[cfg(test)]
mod tests;
mod upkeep;

use crmd::core::Now;

pub(super) use clocks::Stamp;
pub(super) use executors::needs_tickets;
pub(super) use feed::Receiver;
pub(super) use interface::{Effect, Event, Facts};
pub use leases::LeaseReport;
pub use requests::ticket_change;
pub(super) use state::Tickets;
pub use state::{SAVED_LEASES_MAX_AGE_MS, SavedTickets, TicketFile};
pub(super) use table::{TicketTable, TicketTransition};

impl Tickets {
    /// Handles one event and appends the resulting effects to `out`.
    pub(super) fn handle(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        event: Event,
        out: &mut Vec<Effect>,
    ) {
        match event {
            Event::Restore(saved) => {
                self.restore(now.monotonic, &saved, facts.settings.boot);
                self.update_tickets(now, facts, out);
            }
            Event::Update => self.update_tickets(now, facts, out),
            Event::UpdateGrants => self.update_grants(now, facts, out),
            Event::ExecutorClock { from, time } => {
                self.feed_mut().note_clock(now.monotonic, from, time)
            }
            Event::Leases { from, leases } => self.receive_leases(now, facts, from, leases, out),
            Event::LeasesWanted(node) => self.send_leases(now, facts, node, out),
            Event::PeerResponded(node) => self.note_peer_clock(now, facts, node),
            Event::NextView(next) => {
                self.drop_leases_of_lost_site(now, facts, &next, out);
                let both = [&facts.view.members, &next.members];
                self.keep_clocks(|node| both.iter().all(|members| members.contains_key(node)));
            }
            Event::Leaderless(is_leaderless) => self.note_leaderless(now.monotonic, is_leaderless),
            Event::Change { id, change, document } => {
                self.route_change(now, facts, (id, change), &document, out)
            }
            Event::Revoked { id, change, edit, is_known } => match facts.is_log_writable() {
                true => self.prepare_ticket_change(now, facts, (id, change), edit, out),
                false => self.keep_revocation(facts, id, &edit, is_known, out),
            },
            Event::Decide { requester, change, from } => {
                self.change_ticket(now, facts, requester, &change, from, out)
            }
            Event::Applied(transition) => self.handle_ticket_applied(now, facts, transition, out),
        }
    }
}
