//! The state and helpers shared by the XML and Graphviz writers of the transition graph.

use crate::order::flags::Ordered;
use crate::place::placing::Placed;
use crate::state::action::Action;

/// A transition graph that is being written.
#[derive(Debug)]
pub(crate) struct Graph {
    pub(crate) ordered: Ordered,
    /// The number of synapses written so far.
    pub(super) synapses: usize,
    /// See [`Options::marks_healthy_stops`](crate::Options::marks_healthy_stops).
    pub(super) marks_healthy_stops: bool,
}

impl Graph {
    pub(crate) fn new(ordered: Ordered) -> Self {
        Self { ordered, synapses: 0, marks_healthy_stops: false }
    }

    pub(crate) fn placed(&self) -> &Placed {
        &self.ordered.planned.placed
    }

    pub(crate) fn placed_mut(&mut self) -> &mut Placed {
        &mut self.ordered.planned.placed
    }
}

/// Returns the operation key of a notify action for the resource id `history`. `when` and `about`
/// name the meta-attributes that hold the phase (such as `pre`) and the operation being announced.
pub(crate) fn notification_key(history: &str, action: &Action, when: &str, about: &str) -> String {
    let word = |name: &str| action.meta.get(name).unwrap_or_default();
    format!("{history}_{}_notify_{}_0", word(when), word(about))
}
