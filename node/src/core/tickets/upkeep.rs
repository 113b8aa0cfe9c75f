//! Keeps the tickets current: exchanges leases, notices their ends, and writes those to the log.

use std::sync::Arc;

use crmd::core::Now;
use crmd::core::entry::Entry;
use crmd::core::interface::Duty;
use crmd::core::journal::{JournalEntry, JournalEvent};
use crmd::core::ticket_entry::{LeaseEnd, LeaseId, TicketEntry, TicketEvent};
use membership::raft;
use model::ticket::TicketEdit;
use model::{NodeId, View};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use super::leases::LeaseReport;
use super::state::SavedTickets;
use super::table::TicketTransition;
use crate::core::interface::Output;
use crate::core::message::PeerMessage;
use crate::core::node_core::NodeCore;
use crate::core::state::Pending;
use crate::core::store;

impl NodeCore {
    /// Loads the ticket state that an earlier run of this daemon has saved. Call it before the
    /// first input.
    pub fn restore_tickets(&mut self, now: Now, saved: &SavedTickets, out: &mut Vec<Output>) {
        self.tickets.restore(now.monotonic, saved, self.settings.boot);
        self.update_tickets(now, out);
    }

    /// Sends all leases to a node that may lack some. An arbitrator sends only those that have
    /// ended, because it may not know yet that all ordinary nodes have rebooted.
    pub(in crate::core) fn send_leases(&self, now: Now, to: NodeId, out: &mut Vec<Output>) {
        let mut leases = self.tickets.leases().reports(now.monotonic);
        if self.is_arbitrator() {
            leases.retain(|lease| lease.end.is_some());
        }
        if !leases.is_empty() {
            self.send_reports(to, leases, out);
        }
    }

    fn send_reports(&self, to: NodeId, mut reports: Vec<LeaseReport>, out: &mut Vec<Output>) {
        let stamp = self.tickets.stamp(self.settings.incarnation);
        reports.iter_mut().for_each(|report| report.sent = Some(stamp));
        self.send(to, PeerMessage::TicketLeases(reports), out);
    }

    /// Merges the leases that the node `from` has sent, less the time that they were delayed.
    pub(in crate::core) fn receive_leases(
        &mut self,
        now: Now,
        from: NodeId,
        mut reports: Vec<LeaseReport>,
        out: &mut Vec<Output>,
    ) {
        for report in &mut reports {
            let delay_ms = self.tickets.note_stamp(now.monotonic, from, report.sent);
            report.remaining_ms = report.remaining_ms.map(|ms| ms.saturating_sub(delay_ms));
        }
        self.merge_leases(now, reports, out);
    }

    /// Records the time in the last response of `node` to a ping.
    pub(in crate::core) fn note_peer_clock(&mut self, now: Now, node: NodeId) {
        let stamp = self.peer_reports.get(node).and_then(|report| report.clock);
        self.tickets.note_stamp(now.monotonic, node, stamp);
    }

    /// Makes an arbitrator drop its running leases if no ordinary node's daemon stays a member in
    /// the `next` view. It asks the new members for theirs, which may have arrived before the view.
    pub(in crate::core) fn drop_leases_of_lost_site(
        &mut self,
        now: Now,
        next: &View,
        out: &mut Vec<Output>,
    ) {
        let is_ordinary = |node: &NodeId| !self.settings.arbitrators.contains(node);
        let ordinary: Vec<NodeId> = next.members.keys().copied().filter(is_ordinary).collect();
        let daemon = |view: &View, node: &NodeId| {
            view.members.get(node).map(|member| (member.boot, member.incarnation))
        };
        let has_site = ordinary.iter().any(|node| daemon(&self.view, node) == daemon(next, node));
        if self.is_arbitrator() && !has_site && self.tickets.drop_unended(now.monotonic) {
            for node in ordinary {
                self.send(node, PeerMessage::TicketLeases(Vec::new()), out);
            }
        }
    }

    /// Merges leases from this or another node, and passes the news on to all members. The DC thus
    /// sends a lease before the log entry that refers to it.
    pub(in crate::core) fn merge_leases(
        &mut self,
        now: Now,
        reports: Vec<LeaseReport>,
        out: &mut Vec<Output>,
    ) {
        self.share_leases(now, reports, out);
        self.update_tickets(now, out);
    }

    fn share_leases(&mut self, now: Now, reports: Vec<LeaseReport>, out: &mut Vec<Output>) {
        let news = self.tickets.merge(now.monotonic, reports, 0);
        for node in self.others().into_iter().filter(|_| !news.is_empty()) {
            self.send_reports(node, news.clone(), out);
        }
    }

    /// Derives the states of the tickets anew if they may have changed, and acts on them. This runs
    /// before each input, so that no input is handled with a grant whose time has passed.
    pub(in crate::core) fn update_tickets(&mut self, now: Now, out: &mut Vec<Output>) {
        self.tickets.note_time(now.monotonic);
        let table = Arc::clone(self.store.tickets());
        if self.is_opening || !self.tickets.is_due(now.monotonic, &table) {
            return;
        }
        for (ticket, record) in table.iter() {
            if let Some(end) = self.tickets.leases().end_of(record, now.monotonic) {
                self.conclude_lease(now, ticket, (record.lease, end), out);
            }
        }
        if self.tickets.refresh(now, &table, self.is_log_writable()) {
            let states = self.tickets.element().cloned();
            self.notify_controller(now, crmd::core::Event::Tickets(states));
        }
        let files = self.tickets.take_files(now.monotonic, self.settings.boot);
        out.extend(files.into_iter().map(|(file, text)| Output::KeepTickets { file, text }));
    }

    /// Returns `true` if this node takes part in a log that has a DC.
    pub(super) fn is_log_writable(&self) -> bool {
        self.view.quorate
            && self.log_stopped().is_none()
            && self.duty() != Duty::Coordinator
            && self.leadership.leader.is_some()
    }

    /// Has the node that controls this partition announce an expiry, and proposes the end of the
    /// lease to the log if this node is the DC.
    fn conclude_lease(
        &mut self,
        now: Now,
        ticket: &str,
        (lease, end): (LeaseId, LeaseEnd),
        out: &mut Vec<Output>,
    ) {
        let client = format!("{}/controller", self.name_of(self.settings.me));
        if end == LeaseEnd::Expired && !self.tickets.leases().has_ended(lease) {
            let report = |remaining_ms, end| {
                vec![LeaseReport { end, ..LeaseReport::new(lease, ticket, remaining_ms) }]
            };
            if self.duty() != Duty::Member {
                self.share_leases(now, report(None, Some(LeaseEnd::Expired)), out);
                self.record_ticket_event(now, ticket, TicketEvent::Expired, ("", &client), out);
            } else if let Some(dc) = self.dc() {
                // The DC may not have known by how much the lease was delayed.
                self.send(dc, PeerMessage::TicketLeases(report(Some(0), None)), out);
            }
        }
        if self.duty() == Duty::Dc
            && self.is_certain(now, &end)
            && self.tickets.take_proposal_due(now.monotonic, lease)
        {
            let entry = TicketEntry {
                ended: Some((lease, end)),
                edit: TicketEdit::setting(ticket, &[]),
                lease,
                author: String::new(),
                client,
                time: now.wall,
            };
            self.propose_ticket_entry(now, entry, Pending::TicketUpkeep);
        }
    }

    /// Returns `false` if a lease only seems forgotten, because a node that is joining may know it.
    pub(super) fn is_certain(&self, now: Now, end: &LeaseEnd) -> bool {
        *end != LeaseEnd::Forgotten || self.controller.has_heard_all_members(now.monotonic)
    }

    pub(super) fn propose_ticket_entry(&mut self, now: Now, entry: TicketEntry, pending: Pending) {
        let (id, data) = (self.requests.open(pending), store::encode(&Entry::Ticket(entry)));
        self.notify_consensus(now, raft::Event::Propose { id, data });
    }

    /// Handles a ticket entry that was just applied. The DC records it in the journal.
    pub(in crate::core) fn handle_ticket_applied(
        &mut self,
        now: Now,
        transition: TicketTransition,
        out: &mut Vec<Output>,
    ) {
        let TicketTransition { entry, events } = transition;
        if self.duty() == Duty::Dc {
            for event in events {
                let author = (entry.author.as_str(), entry.client.as_str());
                self.record_ticket_event(now, &entry.edit.ticket, event, author, out);
            }
        }
        self.update_tickets(now, out);
    }

    pub(super) fn record_ticket_event(
        &mut self,
        now: Now,
        ticket: &str,
        change: TicketEvent,
        (user, client): (&str, &str),
        out: &mut Vec<Output>,
    ) {
        let (ticket, user, client) = (ticket.to_owned(), user.to_owned(), client.to_owned());
        let what = JournalEvent::Ticket { ticket, change, user, client };
        self.record_event(JournalEntry { time: now.wall, what }, out);
    }

    /// Returns a problem for each ticket that has expired and was neither granted nor revoked since.
    pub(in crate::core) fn expired_tickets(&self) -> Vec<Problem> {
        let states = self.tickets.element().into_iter().flat_map(|all| all.children());
        let expired = states.filter(|state| cib::tickets::attributes(state).is_expired());
        let problem = |ticket: &str| {
            let message = format!("ticket {ticket} has expired, because it was not renewed");
            let remedy = Remedy::run(
                "Check that boothd runs at this site and reaches the other sites",
                ["pcs", "booth", "status"],
            );
            let subject = Subject::Ticket(ticket.to_owned());
            Problem::new(ProblemKind::TicketExpired, Severity::Warning, subject, message)
                .with_remedy(remedy)
        };
        expired.filter_map(cib::Element::id).map(problem).collect()
    }
}
