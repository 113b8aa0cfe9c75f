//! Records in the journal that a remote node has gone, or that its connection has moved.

use model::journal::JournalEvent;
use model::{NodeId, View};

use super::facts::Facts;
use super::interface::Request;
use super::state::Remotes;
use crate::core::cluster::Cluster;

impl Remotes {
    /// Records each remote node of the next view that has another router in the same boot.
    pub(super) fn journal_moves(
        &mut self,
        cluster: Cluster<'_>,
        view: &View,
        out: &mut Vec<Request>,
    ) {
        for member in view.members.values() {
            if let Some((from, to)) = self.note_working_route(member.id, member.boot)
                && cluster.decides()
            {
                let facts = Facts::new(cluster, self);
                let cut_off = facts.cut_off_members(member.id).contains(&from);
                let (node, from, to) = (member.name.clone(), facts.name(from), facts.name(to));
                out.push(Request::Journal(JournalEvent::ConnectionMoved {
                    node,
                    from,
                    to,
                    cut_off,
                }));
            }
        }
    }

    /// Records that a remote node has left or is lost.
    pub(super) fn journal_departure(
        &mut self,
        node: NodeId,
        orderly: bool,
        reason: Option<String>,
        out: &mut Vec<Request>,
    ) {
        let Some(name) = self.get(node).map(|remote| remote.name().clone()) else { return };
        self.note_departure(node);
        out.push(Request::Journal(JournalEvent::Lost { node: name, orderly, reason }));
    }

    /// Records the loss of a remote node that has lost its router and that no other node reaches.
    pub(super) fn journal_if_overdue(&mut self, node: NodeId, out: &mut Vec<Request>) {
        let remote = self.get(node);
        if remote
            .is_some_and(|one| one.absence().is_overdue() && one.connection().awaits_departure())
        {
            let reason = "no node has connected to it within dc-deadtime".to_owned();
            self.journal_departure(node, false, Some(reason), out);
        }
    }
}
