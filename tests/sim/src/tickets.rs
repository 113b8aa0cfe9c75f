//! Simulates the ticket manager of a site. It revokes the ticket or lets a grant expire, and grants
//! the ticket again later.

use model::{ExitCode, NodeId};
use node::core::message::Outcome;

use crate::client::AdminRequest;
use crate::invariants::convergence;
use crate::invariants::tickets;
use crate::state::ticket::{Loss, TICKET_RESOURCE, TicketChange};
use crate::world::World;

/// The time for which the cluster is idle before a lost ticket is granted again.
const IDLE_MS: u64 = 300;

impl World {
    /// Asks `node` to revoke the ticket, or to let it expire soon.
    pub(crate) fn end_ticket(&mut self, node: NodeId) {
        let change = if self.random.permille(500) {
            TicketChange::Revoke
        } else {
            let wall = self.wall(node).0;
            let expires = wall / 1_000 + self.random.between(1, 6).cast_signed();
            let at = self.record_fault_duration((expires * 1_000).abs_diff(wall));
            // A repeated `expires` keeps the end that the clock of the first request has given it.
            let at = if expires == self.ticket.expires { at.max(self.ticket.ends_at) } else { at };
            (self.ticket.expires, self.ticket.ends_at) = (expires, at);
            TicketChange::GrantUntil { at, expires }
        };
        self.change_ticket(node, change);
    }

    fn change_ticket(&mut self, node: NodeId, change: TicketChange) {
        if self.client.configured && self.host(node).core.is_some() {
            self.ticket.loss.take_if(|_| change != TicketChange::Revoke);
            self.ticket.has_overlap = self.ticket.unresolved > 0;
            self.ticket.unresolved += 1;
            self.ticket.idle_since = None;
            self.send_request(node, AdminRequest::Ticket(change));
        }
    }

    /// Handles the response to a change of the ticket.
    pub(crate) fn ticket_changed(&mut self, node: NodeId, change: TicketChange, outcome: &Outcome) {
        if !matches!(outcome.code, ExitCode::Ok | ExitCode::Quorum | ExitCode::NoDc) {
            return;
        }
        self.ticket.unresolved = self.ticket.unresolved.saturating_sub(1);
        let loss = match change {
            TicketChange::Grant => return,
            TicketChange::GrantUntil { at, .. } => Loss::Expiry { at },
            TicketChange::Revoke if outcome.message.is_empty() => Loss::Revocation,
            TicketChange::Revoke => Loss::UnloggedRevocation,
        };
        if outcome.code == ExitCode::Ok
            && self.ticket.unresolved == 0
            && !self.ticket.has_overlap
            && !self.may_be_superseded(node)
        {
            let is_remote =
                self.remote_hosts.values().any(|host| host.active.contains(TICKET_RESOURCE));
            self.counts.remote_ticket_losses += u64::from(is_remote);
            self.counts.ticket_losses += 1;
            self.ticket.loss = Some(loss);
        }
    }

    /// Once the cluster is idle, checks that a loss of the ticket has held, and grants the ticket
    /// again. The cluster also loses it by design when all nodes reboot.
    pub(crate) fn tend_ticket(&mut self) {
        if !self.setting.has_ticket {
            return;
        }
        self.ticket.contacts = tickets::contacts(self);
        self.record_check(tickets::check_stopped(self));
        let has_applied_log = |daemon: &crate::host::DaemonInstance| {
            daemon.core.consensus().unapplied().next().is_none()
        };
        let is_idle = self.schedule.faults_end_at <= self.now
            && self.client.is_done()
            && self.muted.is_empty()
            && self.cut.is_empty()
            && self.hosts.values().filter_map(|host| host.core.as_ref()).all(has_applied_log)
            && !self.client.awaits_ticket_change()
            && convergence::is_idle(&self.hosts, |node| self.daemon_clocks(node));
        let since = self.ticket.idle_since.unwrap_or(self.now);
        self.ticket.idle_since = is_idle.then_some(since);
        if !is_idle || self.now < since + IDLE_MS {
            return;
        }
        self.ticket.unresolved = 0;
        self.ticket.idle_since = None;
        if let Some(loss) = self.ticket.loss {
            let outcome = tickets::check_kept(&self.hosts, loss, self.now);
            self.record_check(outcome);
        }
        if !self.hosts.values().all(|host| host.is_gone || tickets::is_granted(host)) {
            let node = self.any_node();
            self.causes.note_fault();
            self.record_fault_duration(0);
            self.change_ticket(node, TicketChange::Grant);
        }
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use crate::run::STEP_MS;
    use crate::setting::Fencing;
    use crate::world::World;

    fn counts_as_idle(world: &mut World) -> bool {
        // A complete idle period would clear the time, too.
        world.ticket.idle_since = None;
        world.tend_ticket();
        world.ticket.idle_since.is_some()
    }

    #[test]
    fn the_cluster_is_not_idle_while_a_node_receives_no_messages() {
        let mut world = World::settled(Fencing::Power, true);
        let deadline = world.now + 30_000;
        while !counts_as_idle(&mut world) {
            assert!(world.now < deadline, "the cluster stays busy: {:?}", world.failure);
            world.run_until(world.now + STEP_MS);
        }
        // No time passes, so the daemons still agree on the view and on the DC.
        let directions = world.mute(NodeId(3));
        assert!(!counts_as_idle(&mut world));
        world.unmute(&directions);
        assert!(counts_as_idle(&mut world));
        world.cut.insert((NodeId(1), NodeId(3)), 1);
        assert!(!counts_as_idle(&mut world));
    }
}
