//! Gives [`super::tickets`] its facts, and carries out its effects.

use crmd::core::Now;
use crmd::core::entry::Entry;
use membership::raft;
use model::journal::JournalEntry;
use model::remote::ToRemote;
use model::{ExecutorCommand, Monotonic, NodeId};

use super::interface::Output;
use super::message::{Change, PeerMessage, ToolId};
use super::node_core::NodeCore;
use super::peer_reports::PeerReport;
use super::remote_io::RemoteOutput;
use super::store;
use super::tickets::{Effect, Event, Facts, Receiver, SavedTickets};

impl NodeCore {
    pub(super) fn notify_tickets(&mut self, now: Now, event: Event, out: &mut Vec<Output>) {
        let mut effects = Vec::new();
        {
            let facts = Facts {
                settings: &self.settings,
                view: &self.view,
                store: &self.store,
                consensus: &self.consensus,
                controller: &self.controller,
                peer_reports: &self.peers.reports,
                attributes: &self.attributes,
                pings: &self.peers.pings,
                remotes: &self.remotes,
                configuration: self.configuration(),
                duty: self.duty(),
                dc: self.dc(),
                has_log: self.log_stopped().is_none(),
                has_leader: self.log.leadership().leader.is_some(),
                is_opening: self.log.is_opening(),
                is_arbitrator: self.is_arbitrator(),
                has_grants: self.policy.executor_limits.has_grants,
                is_executor_connected: self.is_executor_connected(),
            };
            self.tickets.handle(now, &facts, event, &mut effects);
        }
        for effect in effects {
            self.handle_ticket_effect(now, effect, out);
        }
    }

    fn handle_ticket_effect(&mut self, now: Now, effect: Effect, out: &mut Vec<Output>) {
        match effect {
            Effect::Send { to, leases } => self.send(to, PeerMessage::TicketLeases(leases), out),
            Effect::Grants { to: Receiver::Own, grants } => {
                out.push(Output::Executor(ExecutorCommand::Grants(grants)));
            }
            Effect::Grants { to: Receiver::Remote(name), grants } => {
                let message = ToRemote::Command(ExecutorCommand::Grants(grants));
                out.push(Output::Remote(RemoteOutput::Send { name, message }));
            }
            Effect::States(states) => {
                self.notify_controller(now, crmd::core::Event::Tickets(states))
            }
            Effect::Keep { file, text } => out.push(Output::KeepTickets { file, text }),
            Effect::Record(what) => self.record_event(JournalEntry { time: now.wall, what }, out),
            Effect::Propose { entry, pending } => {
                let (id, data) =
                    (self.log.requests.open(pending), store::encode(&Entry::Ticket(entry)));
                self.notify_consensus(now, raft::Event::Propose { id, data });
            }
            Effect::Route { id, change } => self.route_checked(now, id, change, out),
            Effect::Respond { requester, outcome } => self.respond(requester, outcome, out),
            Effect::RefuseWithoutDc(id) => {
                out.push(Output::Reply { id, outcome: self.no_dc_outcome() })
            }
            Effect::Continue(event) => self.notify_tickets(now, event, out),
        }
    }

    /// Loads the ticket state that an earlier run of this daemon has saved. Call it before the
    /// first input.
    pub fn restore_tickets(&mut self, now: Now, saved: &SavedTickets, out: &mut Vec<Output>) {
        self.notify_tickets(now, Event::Restore(saved.clone()), out);
    }

    /// Handles a local tool's change request, which may be one for a ticket.
    pub(super) fn route_change(
        &mut self,
        now: Now,
        id: ToolId,
        change: Change,
        out: &mut Vec<Output>,
    ) {
        let document = self.document_parts();
        self.notify_tickets(now, Event::Change { id, change, document }, out);
    }

    /// Handles the time that an executor has reported.
    pub(super) fn note_executor_clock(
        &mut self,
        now: Now,
        from: Receiver,
        time: Monotonic,
        out: &mut Vec<Output>,
    ) {
        self.notify_tickets(now, Event::ExecutorClock { from, time }, out);
    }

    /// Keeps track of how long the partition has been without a DC.
    pub(super) fn watch_for_standstill(&mut self, now: Now, out: &mut Vec<Output>) {
        let is_leaderless = self.leaderless_members().is_some();
        self.notify_tickets(now, Event::Leaderless(is_leaderless), out);
    }

    /// Returns the member that stands in for the DC because a ticket is lost, if one is needed.
    pub(super) fn ticket_stand_in(&self) -> Option<NodeId> {
        self.tickets.stand_in(|| self.leaderless_members())
    }

    /// Returns the reports of all members if the partition has quorum and nobody controls it.
    fn leaderless_members(&self) -> Option<Vec<(NodeId, PeerReport)>> {
        let own = self.own_report();
        // A node that has booted alone has no resources to stop. As a coordinator it would fence its
        // peer, which may be in service.
        let has_booted_alone = || {
            self.view.members.len() == 1
                && self.absent_nodes().into_iter().any(|node| self.has_precedence(node))
        };
        if !own.is_leaderless || !self.view.quorate || self.is_survivor() || has_booted_alone() {
            return None;
        }
        let report = |node: &NodeId| {
            let report =
                if *node == self.settings.me { &own } else { self.peers.reports.get(*node)? };
            report.is_leaderless.then(|| (*node, report.clone()))
        };
        self.view.members.keys().map(report).collect()
    }
}
