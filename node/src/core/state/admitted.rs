//! The membership view as the controller sees it.

use model::{Member, NodeId, Safeguard, View};

/// The members that may run resources.
///
/// A node that joins while it is being fenced is excluded until the fencing ends. If the fence
/// agent then resets the node, the controller has never seen it join and has no reason to fence it
/// again.
#[derive(Debug, Default)]
pub(in crate::core) struct Admitted {
    view: View,
}

impl Admitted {
    /// Returns `view` without the nodes that joined while being fenced. The local node is never
    /// removed.
    ///
    /// A node that `is_unjoined` stays out even if it was admitted before. A daemon that has just
    /// started learns of a fencing only after its first view.
    pub(in crate::core) fn filter(
        &self,
        mut view: View,
        me: NodeId,
        is_being_fenced: impl Fn(NodeId) -> bool,
        is_unjoined: impl Fn(&Member) -> bool,
    ) -> View {
        let waits = |member: &Member| {
            member.id != me
                && is_being_fenced(member.id)
                && (!self.view.has_boot(member.id, member.boot) || is_unjoined(member))
        };
        if Safeguard::HoldWhileFencing.is_enabled() {
            view.members.retain(|_, member| !waits(member));
        }
        view
    }

    #[cfg(test)]
    pub(in crate::core) fn members(&self) -> impl Iterator<Item = NodeId> {
        self.view.members.keys().copied()
    }

    /// Stores the view sent to the controller. Returns `true` if it has changed.
    pub(in crate::core) fn replace(&mut self, view: &View) -> bool {
        std::mem::replace(&mut self.view, view.clone()) != *view
    }
}
