//! Suspends a DC after a stall until a quorum confirms that it is still the raft leader.
//!
//! On a busy machine this happens every few seconds and is almost always confirmed, so the DC does
//! not step down. Controller events and requests are postponed until the result is known. If
//! another node has become leader, the controller steps down before it sees the postponed events.

use crmd::core::interface::Duty;
use crmd::core::{Event, Now};

use super::interface::Output;
use super::node_core::{NodeCore, Work};

impl NodeCore {
    /// Returns `true` if this node stalled as DC and no quorum has confirmed its leadership since.
    pub(super) fn is_in_doubt(&self) -> bool {
        self.duty() == Duty::Dc && self.leads_as_before() && !self.consensus.leadership().acting
    }

    fn leads_as_before(&self) -> bool {
        let leadership = self.consensus.leadership();
        leadership.is_leader && self.mandate.is_of((leadership.generation, leadership.term))
    }

    pub(super) fn tell_controller(&mut self, now: Now, event: Event) {
        if self.is_in_doubt() {
            if !matches!(event, Event::Tick) {
                self.postponed.keep(event);
            }
            return;
        }
        let missed = self.postponed.take_events();
        let mut effects = Vec::new();
        let is_deposed =
            !self.leads_as_before() || matches!(event, Event::StepDown | Event::TakeOver { .. });
        if !missed.is_empty() && is_deposed {
            self.controller.handle(now, Event::StepDown, &mut effects);
        }
        for event in missed.into_iter().chain([event]) {
            self.controller.handle(now, event, &mut effects);
        }
        self.queue.extend(effects.into_iter().map(Work::Controller));
    }

    /// Processes the postponed events and requests once leadership has been confirmed or lost.
    pub(super) fn end_doubt(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_in_doubt() {
            return;
        }
        if self.postponed.has_events() {
            self.tell_controller(now, Event::Tick);
        }
        for (asker, what, from) in self.postponed.take_questions() {
            self.decide(now, asker, what, from, out);
        }
    }
}
