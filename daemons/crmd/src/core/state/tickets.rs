//! The states of the tickets.

use std::sync::Arc;

use cib::Element;

/// The tickets as the node daemon has last reported them.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Tickets {
    states: Option<Arc<Element>>,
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

    /// Replaces the states, and returns the former ones.
    pub(in crate::core) fn replace(
        &mut self,
        states: Option<Arc<Element>>,
    ) -> Option<Arc<Element>> {
        std::mem::replace(&mut self.states, states)
    }
}
