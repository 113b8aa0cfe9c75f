//! Keeps the tickets current: exchanges leases, notices their ends, and writes those to the log.

use std::sync::Arc;

use crmd::core::Now;
use crmd::core::interface::Duty;
use crmd::core::ticket_entry::{LeaseEnd, LeaseId, TicketEntry};
use model::journal::TicketEvent;
use model::ticket::TicketEdit;
use model::{NodeId, View};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::interface::{Effect, Facts, ticket_event};
use super::leases::LeaseReport;
use super::state::Tickets;
use super::table::TicketTransition;
use crate::core::state::Pending;

impl Tickets {
    /// Sends all leases to a node that may lack some. An arbitrator sends only those that have
    /// ended, because it may not know yet that all ordinary nodes have rebooted.
    pub(super) fn send_leases(
        &self,
        now: Now,
        facts: &Facts<'_>,
        to: NodeId,
        out: &mut Vec<Effect>,
    ) {
        let mut leases = self.leases().reports(now.monotonic);
        if facts.is_arbitrator {
            leases.retain(|lease| lease.end.is_some());
        }
        if !leases.is_empty() {
            self.send_reports(facts, to, leases, out);
        }
    }

    fn send_reports(
        &self,
        facts: &Facts<'_>,
        to: NodeId,
        mut reports: Vec<LeaseReport>,
        out: &mut Vec<Effect>,
    ) {
        let stamp = self.stamp(facts.settings.incarnation);
        reports.iter_mut().for_each(|report| report.sent = Some(stamp));
        out.push(Effect::Send { to, leases: reports });
    }

    /// Merges the leases that the node `from` has sent, less the time that they were delayed.
    pub(super) fn receive_leases(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        from: NodeId,
        mut reports: Vec<LeaseReport>,
        out: &mut Vec<Effect>,
    ) {
        for report in &mut reports {
            let sent = report.sent.filter(|_| facts.view.members.contains_key(&from));
            let delay_ms = self.note_stamp(now.monotonic, from, sent);
            report.remaining_ms = report.remaining_ms.map(|ms| ms.saturating_sub(delay_ms));
        }
        self.merge_leases(now, facts, reports, out);
    }

    /// Records the time in the last response of `node` to a ping.
    pub(super) fn note_peer_clock(&mut self, now: Now, facts: &Facts<'_>, node: NodeId) {
        let stamp = facts.peer_reports.get(node).and_then(|report| report.clock);
        self.note_stamp(now.monotonic, node, stamp);
    }

    /// Makes an arbitrator drop its running leases if no ordinary node's daemon stays a member in
    /// the `next` view. It asks the new members for theirs, which may have arrived before the view.
    pub(super) fn drop_leases_of_lost_site(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        next: &View,
        out: &mut Vec<Effect>,
    ) {
        let is_ordinary = |node: &NodeId| !facts.settings.arbitrators.contains(node);
        let ordinary: Vec<NodeId> = next.members.keys().copied().filter(is_ordinary).collect();
        let daemon = |view: &View, node: &NodeId| {
            view.members.get(node).map(|member| (member.boot, member.incarnation))
        };
        let has_site = ordinary.iter().any(|node| daemon(facts.view, node) == daemon(next, node));
        if facts.is_arbitrator && !has_site && self.drop_unended(now.monotonic) {
            for node in ordinary {
                out.push(Effect::Send { to: node, leases: Vec::new() });
            }
        }
    }

    /// Merges leases from this or another node, and passes the news on to all members. The DC thus
    /// sends a lease before the log entry that refers to it.
    pub(super) fn merge_leases(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        reports: Vec<LeaseReport>,
        out: &mut Vec<Effect>,
    ) {
        self.share_leases(now, facts, reports, out);
        self.update_tickets(now, facts, out);
    }

    fn share_leases(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        reports: Vec<LeaseReport>,
        out: &mut Vec<Effect>,
    ) {
        let news = self.merge(now.monotonic, reports, 0);
        for node in facts.roster().others().into_iter().filter(|_| !news.is_empty()) {
            self.send_reports(facts, node, news.clone(), out);
        }
    }

    /// Derives the states of the tickets anew if they may have changed, and acts on them. This runs
    /// before each input, so that no input is handled with a grant whose time has passed.
    pub(super) fn update_tickets(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        self.note_time(now.monotonic);
        let table = Arc::clone(facts.store.tickets());
        if facts.is_opening || !self.is_due(now.monotonic, &table) {
            return;
        }
        for (ticket, record) in table.iter() {
            if let Some(end) = self.leases().end_of(record, now.monotonic)
                && !facts.outlasts_lease(record)
            {
                self.conclude_lease(now, facts, ticket, (record.lease, end), out);
            }
        }
        if self.refresh(now, &table, facts.is_log_writable()) {
            out.push(Effect::States(self.element().cloned()));
        }
        let files = self.take_files(now.monotonic, facts.settings.boot);
        out.extend(files.into_iter().map(|(file, text)| Effect::Keep { file, text }));
    }

    /// Has the node that controls this partition announce an expiry, and proposes the end of the
    /// lease to the log if this node is the DC.
    fn conclude_lease(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        ticket: &str,
        (lease, end): (LeaseId, LeaseEnd),
        out: &mut Vec<Effect>,
    ) {
        let client = format!("{}/controller", facts.name_of(facts.settings.me));
        if end == LeaseEnd::Expired && !self.leases().has_ended(lease) {
            let report = |remaining_ms, end| {
                vec![LeaseReport { end, ..LeaseReport::new(lease, ticket, remaining_ms) }]
            };
            if facts.duty != Duty::Member {
                self.share_leases(now, facts, report(None, Some(LeaseEnd::Expired)), out);
                out.push(ticket_event(ticket, TicketEvent::Expired, ("", &client)));
            } else if let Some(dc) = facts.dc {
                // The DC may not have known by how much the lease was delayed.
                out.push(Effect::Send { to: dc, leases: report(Some(0), None) });
            }
        }
        if facts.duty == Duty::Dc
            && facts.is_certain(now, &end)
            && self.take_proposal_due(now.monotonic, lease)
        {
            let entry = TicketEntry {
                ended: Some((lease, end)),
                edit: TicketEdit::setting(ticket, &[]),
                lease,
                author: String::new(),
                client,
                time: now.wall,
            };
            out.push(Effect::Propose { entry, pending: Pending::TicketUpkeep });
        }
    }

    /// Handles a ticket entry that was just applied. The DC records it in the journal.
    pub(super) fn handle_ticket_applied(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        transition: TicketTransition,
        out: &mut Vec<Effect>,
    ) {
        let TicketTransition { entry, events } = transition;
        if facts.duty == Duty::Dc {
            for event in events {
                let author = (entry.author.as_str(), entry.client.as_str());
                out.push(ticket_event(&entry.edit.ticket, event, author));
            }
        }
        self.update_tickets(now, facts, out);
    }

    /// Returns a problem for each ticket that has expired and was neither granted nor revoked since.
    pub(in crate::core) fn expired_tickets(&self) -> Vec<Problem> {
        let states = self.element().into_iter().flat_map(|all| all.children());
        let expired = states.filter(|state| cib::tickets::attributes(state).is_expired());
        let problem = |ticket: &str| {
            let mut message = text!(
                "ticket {ticket} has expired, because it was not renewed",
                ticket = Text::ticket(ticket)
            );
            let remedy = if self.has_refused_renewal(ticket) {
                message =
                    text!("{message}: this node refused the renewal while it had no DC", message);
                Remedy::manual(
                    "A renewal needs quorum and a DC, which the survivor of a pair has only after \
                     the fencing. If that was the cause, raise the ticket's 'expire' in booth",
                )
            } else {
                Remedy::run(
                    "Check that boothd runs at this site and reaches the other sites",
                    ["pcs", "booth", "status"],
                )
            };
            let subject = Subject::Ticket(ticket.to_owned());
            Problem::new(ProblemKind::TicketExpired, Severity::Warning, subject, message)
                .with_remedy(remedy)
        };
        expired.filter_map(cib::Element::id).map(problem).collect()
    }
}

impl Facts<'_> {
    /// Returns `true` if this node takes part in a log that has a DC.
    pub(super) fn is_log_writable(&self) -> bool {
        self.view.quorate && self.has_log && self.duty != Duty::Coordinator && self.has_leader
    }

    /// Returns `false` if a lease only seems forgotten, because a node that is joining may know it.
    pub(super) fn is_certain(&self, now: Now, end: &LeaseEnd) -> bool {
        *end != LeaseEnd::Forgotten || self.controller.has_heard_all_members(now.monotonic)
    }
}
