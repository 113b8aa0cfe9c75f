//! Previews a fencing that an operator requests.
//!
//! The fencing is first simulated as the loss of the node, because that shows where its resources
//! move. Unlike the scheduler, however, the fencer obeys a request even in maintenance mode,
//! without quorum and while fencing is disabled.

use cib::Element;
use pcs::plan::{Consequence, Stage};
use status::facts::seen;

/// The action of a requested fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FenceAction {
    Reboot,
    Off,
}

/// An operator's request to fence a node.
#[derive(Clone, Debug)]
pub(super) struct RequestedFencing {
    pub(super) node: String,
    pub(super) action: FenceAction,
}

fn verb(action: &str) -> String {
    format!("Fence ({action})")
}

impl RequestedFencing {
    /// Adds this requested fencing to the actions of `step`. If the scheduler also fences the node,
    /// with the action `scheduled`, that fencing is removed.
    pub(super) fn insert_into(&self, step: &mut Stage, scheduled: Option<&str>) {
        if let Some(verb) = scheduled.map(verb) {
            for list in [&mut step.actions, &mut step.anyway] {
                list.retain(|one| one.subject != self.node || one.verb != verb);
            }
        } else {
            step.time.unknown.insert(0, format!("fencing of {}", self.node));
        }
        let fencing = Consequence {
            verb: verb(match self.action {
                FenceAction::Reboot => "reboot",
                FenceAction::Off => "off",
            }),
            subject: self.node.clone(),
            details: String::new(),
            reason: Some("requested by an operator".to_owned()),
            blocked: false,
            down_ms: None,
        };
        step.actions.insert(0, fencing);
    }

    /// Returns a warning if `step` does not recover some resources that were active on the fenced
    /// node. `before` is the CIB before the step.
    pub(super) fn abandoned(&self, step: &Stage, before: &Element) -> Option<String> {
        let status = seen(before).status;
        let node = status.nodes.iter().find(|one| one.name == self.node)?;
        let actions = || step.actions.iter().chain(&step.anyway).filter(|one| !one.blocked);
        let left = node.running.iter().filter(|id| actions().all(|one| one.subject != **id));
        let ids = left.map(String::as_str).collect::<Vec<_>>().join(", ");
        (!ids.is_empty())
            .then(|| format!("{ids} would end with {} and not be recovered", self.node))
    }
}
