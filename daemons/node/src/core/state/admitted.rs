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
    pub(in crate::core) fn filter(
        &self,
        mut view: View,
        me: NodeId,
        is_being_fenced: impl Fn(&Member) -> bool,
    ) -> View {
        let waits = |member: &Member| {
            member.id != me
                && is_being_fenced(member)
                && !self.view.has_boot(member.id, member.boot)
        };
        if Safeguard::HoldWhileFencing.is_enabled() {
            view.members.retain(|_, member| !waits(member));
        }
        view
    }

    /// Stores the view sent to the controller. Returns `true` if it has changed.
    pub(in crate::core) fn replace(&mut self, view: &View) -> bool {
        std::mem::replace(&mut self.view, view.clone()) != *view
    }
}
