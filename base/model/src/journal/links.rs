//! Links events to the events that caused them.

use std::collections::VecDeque;

use super::JournalEvent;

/// The maximum number of triggers of one plan.
const TRIGGERS_MAX: usize = 4_096;

/// The number of recent plans to which an operation can be linked.
const PLANS_MAX: usize = 256;

/// Finds the causes of the events of one node, which must be passed in the order of their numbers.
///
/// The recording node stores the result in each event. A reader needs this type only for events
/// without stored causes, such as those of released versions.
#[derive(Debug, Default)]
pub struct Linker {
    /// The events since the last plan that may trigger the next one.
    triggers: Vec<u64>,
    /// The triggers in which this node began to lead a partition without quorum.
    without_quorum: Vec<u64>,
    /// The recent plans that have actions, each with the number of its event.
    plans: VecDeque<(u64, u64)>,
}

impl Linker {
    /// Returns the numbers of the events that caused the event `number`: the triggers of a plan, or
    /// the plan of an operation. Returns `None` if the causes are not known.
    pub fn link(&mut self, number: u64, event: &JournalEvent) -> Option<Vec<u64>> {
        if event.may_trigger_plan() && self.triggers.len() < TRIGGERS_MAX {
            self.triggers.push(number);
            if let JournalEvent::TookOver { .. } = event {
                self.without_quorum.push(number);
            }
        }
        if let JournalEvent::TookOver { quorate: true, .. } = event {
            // An earlier period without quorum explains nothing that this DC does.
            let outdated = std::mem::take(&mut self.without_quorum);
            self.triggers.retain(|trigger| !outdated.contains(trigger));
        } else if let JournalEvent::Plan { plan, actions, .. } = event {
            if !actions.is_empty() {
                self.plans.truncate(PLANS_MAX - 1);
                self.plans.push_front((*plan, number));
            }
            self.without_quorum.clear();
            return Some(std::mem::take(&mut self.triggers));
        } else if let JournalEvent::Operation { plan: Some(plan), .. } = event {
            return self.plans.iter().find(|(one, _)| one == plan).map(|(_, event)| vec![*event]);
        }
        None
    }
}

impl JournalEvent {
    fn may_trigger_plan(&self) -> bool {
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
                | Self::SplitHealed { .. }
        )
    }
}
