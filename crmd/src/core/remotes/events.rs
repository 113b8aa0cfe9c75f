//! Records in the journal that a remote node has gone, or that its connection has moved.

use model::{NodeId, View};

use crate::core::controller::Controller;
use crate::core::interface::{Effect, Now};
use crate::core::journal::JournalEvent;

impl Controller {
    /// Records each remote node of the next view that has another router in the same boot.
    pub(super) fn journal_moves(&mut self, now: Now, view: &View, out: &mut Vec<Effect>) {
        for member in view.members.values() {
            if let Some((from, to)) = self.remotes.note_working_route(member.id, member.boot)
                && self.decides()
            {
                let cut_off = self.cut_off_members(member.id).contains(&from);
                let (node, from, to) = (member.name.clone(), self.name(from), self.name(to));
                Self::journal(now, JournalEvent::ConnectionMoved { node, from, to, cut_off }, out);
            }
        }
    }

    /// Records that a remote node has left or is lost.
    pub(super) fn journal_departure(
        &mut self,
        now: Now,
        node: NodeId,
        orderly: bool,
        reason: Option<String>,
        out: &mut Vec<Effect>,
    ) {
        self.remotes.note_departure(node);
        Self::journal(now, JournalEvent::Lost { node: self.name(node), orderly, reason }, out);
    }

    /// Records the loss of a remote node that has lost its router and that no other node reaches.
    pub(super) fn journal_if_overdue(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let remote = self.remotes.get(node);
        if remote
            .is_some_and(|one| one.absence().is_overdue() && one.connection().awaits_departure())
        {
            let reason = "no node has connected to it within dc-deadtime".to_owned();
            self.journal_departure(now, node, false, Some(reason), out);
        }
    }
}
