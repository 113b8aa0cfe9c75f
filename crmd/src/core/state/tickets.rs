//! The states of the tickets, and the fencings that their loss has caused.

use std::sync::Arc;

use cib::Element;
use model::NodeId;

/// The tickets as the node daemon has last reported them.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Tickets {
    states: Option<Arc<Element>>,
    fenced_holders: Vec<(NodeId, Element)>,
}

impl Tickets {
    /// Returns the `<tickets>` element, if any ticket has a state.
    pub(in crate::core) fn states(&self) -> Option<&Element> {
        self.states.as_deref()
    }

    /// Adds the states to the scheduler's input.
    pub(in crate::core) fn add_to(&self, document: &mut Element) {
        if let Some(states) = &self.states {
            document.child_or_insert("status").push(Arc::clone(states));
        }
    }

    /// Returns the histories of the resources for whose lost ticket the last plan fences a node.
    pub(in crate::core) fn fenced_holders(&self) -> &[(NodeId, Element)] {
        &self.fenced_holders
    }

    /// Replaces the states, and returns the former ones.
    pub(in crate::core) fn replace(
        &mut self,
        states: Option<Arc<Element>>,
    ) -> Option<Arc<Element>> {
        std::mem::replace(&mut self.states, states)
    }

    pub(in crate::core) fn note_fencings(&mut self, holders: Vec<(NodeId, Element)>) {
        self.fenced_holders = holders;
    }

    pub(in crate::core) fn forget_fencings(&mut self) {
        self.fenced_holders.clear();
    }
}
