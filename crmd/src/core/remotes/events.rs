//! Records in the journal that a remote node has gone, or that its connection has moved.

use model::{NodeId, View};

use crate::core::controller::Controller;
use crate::core::interface::{Effect, Now};
use crate::core::journal::JournalEvent;

impl Controller {
    /// Records each remote node of the next view that has another router in the same boot.
    pub(super) fn journal_moves(&mut self, now: Now, view: &View, out: &mut Vec<Effect>) {
        for member in view.members.values() {
            let Some(remote) = self.remotes.get_mut(member.id) else { continue };
            let Some(to) = remote.route.as_ref().map(|route| route.router) else { continue };
            if let Some((from, boot)) = remote.last_router.replace((to, member.boot))
                && from != to
                && boot == member.boot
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
        if let Some(remote) = self.remotes.get_mut(node) {
            remote.last_router = None;
        }
        Self::journal(now, JournalEvent::Lost { node: self.name(node), orderly, reason }, out);
    }

    /// Records the loss of a remote node that has lost its router and that no other node reaches.
    pub(super) fn journal_if_overdue(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let remote = self.remotes.get(node);
        if remote.is_some_and(|one| one.watch.is_overdue && one.last_router.is_some()) {
            let reason = "no node has connected to it within dc-deadtime".to_owned();
            self.journal_departure(now, node, false, Some(reason), out);
        }
    }
}
