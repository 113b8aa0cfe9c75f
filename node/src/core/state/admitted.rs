//! The view as the controller sees it.

use model::{Member, NodeId, Safeguard, View};

/// The members that may get resources.
///
/// A node that joins while it is being fenced is left out until the fencing has ended. If the agent hits it, the
/// controller has never seen that boot and has no reason to fence it again.
#[derive(Debug, Default)]
pub(in crate::core) struct Admitted {
    view: View,
}

impl Admitted {
    /// Returns `view` without the nodes that have joined while they are being fenced. This node is always in it.
    pub(in crate::core) fn filter(
        &self,
        mut view: View,
        me: NodeId,
        is_being_fenced: impl Fn(NodeId) -> bool,
    ) -> View {
        let waits = |member: &Member| {
            member.id != me
                && is_being_fenced(member.id)
                && !self.view.has_boot(member.id, member.boot)
        };
        if Safeguard::HoldWhileFencing.is_enabled() {
            view.members.retain(|_, member| !waits(member));
        }
        view
    }

    /// Stores the view that the controller is told. Returns `false` if it has not changed.
    pub(in crate::core) fn replace(&mut self, view: &View) -> bool {
        std::mem::replace(&mut self.view, view.clone()) != *view
    }
}
