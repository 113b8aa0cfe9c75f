//! A DC that was late: another node may lead by now, so a quorum is asked before anything else is done.
//!
//! On a busy machine that happens every few seconds, and almost always the quorum confirms it. So the DC
//! stays the DC: what its controller would hear, and what it is asked, waits for the answer. If another node
//! leads, this one stops deciding before it hears any of it.

use crmd::core::interface::Duty;
use crmd::core::{Event, Now};

use super::interface::Output;
use super::node_core::{NodeCore, Work};

impl NodeCore {
    /// Tells whether this node was the DC when it was late, and no quorum has said yet that it still is.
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

    /// The answer may be there: goes on with what has waited for it.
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
