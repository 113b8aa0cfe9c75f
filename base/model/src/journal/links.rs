//! Links events to the events that caused them.

use std::collections::VecDeque;

use crate::{Safeguard, base_id};

use super::{ClearTrigger, JournalEvent, Reason};

/// The maximum number of triggers of one plan.
const TRIGGERS_MAX: usize = 4_096;

/// The number of recent plans to which an operation can be linked.
const PLANS_MAX: usize = 256;

/// Finds the causes of the events of one node, which must be passed in the order of their numbers.
/// The recording node stores the result in each event.
#[derive(Debug, Default)]
pub struct Linker {
    /// The events since the last plan that may trigger the next one, with their numbers.
    triggers: Vec<(u64, JournalEvent)>,
    /// The recent plans that have actions, each with the number of its event.
    plans: VecDeque<(u64, u64)>,
}

impl Linker {
    /// Returns the numbers of the events that caused the event `number`: the triggers of a plan, or
    /// the plan of an operation. Returns `None` if the causes are not known.
    pub fn link(&mut self, number: u64, event: &JournalEvent) -> Option<Vec<u64>> {
        if event.may_trigger_plan() && self.triggers.len() < TRIGGERS_MAX {
            self.triggers.push((number, event.clone()));
        }
        if let JournalEvent::Plan { plan, reasons, actions } = event {
            if !actions.is_empty() {
                self.plans.truncate(PLANS_MAX - 1);
                self.plans.push_front((*plan, number));
            }
            let triggers = self.triggers.drain(..).filter(|(_, one)| one.is_trigger_of(reasons));
            return Some(triggers.map(|(number, _)| number).collect());
        } else if let JournalEvent::Operation { plan: Some(plan), .. } = event {
            return self.plans.iter().find(|(one, _)| one == plan).map(|(_, event)| vec![*event]);
        }
        None
    }
}

impl Reason {
    /// Returns `true` if a DC gives this reason for the first plan of its term of office.
    pub fn is_takeover(&self) -> bool {
        matches!(self, Self::NewDc | Self::PeerLost | Self::HalfLost | Self::NoQuorum)
    }

    /// Returns `true` if a DC gives this reason for the plan that responds to `event`.
    pub fn names(&self, event: &JournalEvent) -> bool {
        use JournalEvent as E;
        match (self, event) {
            (Self::Unknown(_), _)
            | (Self::ConfigurationChanged, E::Changed { .. })
            | (Self::NoQuorum, E::TookOver { quorate: false, .. }) => true,
            (
                Self::Failed(_, id, name)
                | Self::Probed(id, name, _)
                | Self::FailureCounted(id, name),
                E::Operation { resource, node, expected: false, .. },
            ) => name == node && base_id(id.as_str()) == base_id(resource.as_str()),
            (Self::Cleanup(_) | Self::Refresh(_), E::Cleared { trigger, .. }) => {
                *trigger != ClearTrigger::Plan
            }
            (Self::Outdated(list), E::Cleared { resource, .. }) => list.0.contains(resource),
            (Self::Joined(name) | Self::Reported(name), E::Joined { node, .. })
            | (Self::LeaveAsked(name), E::LeaveAsked { node })
            | (Self::Fenced(name), E::Fenced { node, .. })
            | (Self::Lost(name) | Self::Left(name), E::Lost { node, .. })
            | (
                Self::LostWithLockspace(name)
                | Self::Disconnected(name)
                | Self::Unreachable(name)
                | Self::CouldNotReach(_, name),
                E::Lost { node, orderly: false, .. },
            ) => name == node,
            // The connection to a remote node is a resource with the node's name.
            (
                Self::Failed(_, id, _) | Self::FailureCounted(id, _),
                E::Lost { node, orderly: false, .. },
            ) => id.as_str() == node.as_str(),
            (reason, event) => reason.is_takeover() && matches!(event, E::Lost { .. }),
        }
    }
}

impl JournalEvent {
    /// Returns `true` if this event has triggered the next plan, which has the given `reasons`.
    ///
    /// The order alone does not show that. A fencing, for example, is usually the work of the
    /// previous plan, and no plan follows it.
    pub fn is_trigger_of(&self, reasons: &[Reason]) -> bool {
        !Safeguard::CausesExpire.is_enabled() || reasons.iter().any(|reason| reason.names(self))
    }

    /// Returns `true` if an event of this kind can trigger a plan.
    pub fn may_trigger_plan(&self) -> bool {
        matches!(
            self,
            Self::Changed { .. }
                | Self::Operation { expected: false, .. }
                | Self::TookOver { quorate: false, .. }
                | Self::Lost { .. }
                | Self::Joined { .. }
                | Self::Fenced { .. }
                | Self::LeaveAsked { .. }
                | Self::Cleared { .. }
        )
    }
}
