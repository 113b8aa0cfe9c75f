//! Suspends a DC whose process has stalled, until a quorum confirms that it is still the Raft
//! leader.
//!
//! On a busy machine, stalls happen every few seconds and leadership is almost always confirmed, so
//! the DC does not step down. Controller events and requests are postponed until the result is
//! known. If another node has become leader, the controller steps down before it sees the postponed
//! events.

use crmd::core::interface::Duty;
use crmd::core::{Event, Now};

use super::interface::Output;
use super::node_core::{NodeCore, QueuedEffect};

impl NodeCore {
    /// Returns `true` if this node's daemon stalled while it was the DC, and a quorum has not yet
    /// confirmed that it is still the leader.
    pub(super) fn is_dc_unconfirmed(&self) -> bool {
        self.duty() == Duty::Dc && self.leads_as_before() && !self.consensus.leadership().acting
    }

    fn leads_as_before(&self) -> bool {
        let leadership = self.consensus.leadership();
        leadership.is_leader && self.mandate.is_of((leadership.generation, leadership.term))
    }

    pub(super) fn notify_controller(&mut self, now: Now, event: Event) {
        if self.is_dc_unconfirmed() {
            if !matches!(event, Event::Tick) {
                self.postponed.push_event(event);
            }
            return;
        }
        let missed = self.postponed.take_events();
        let mut effects = Vec::new();
        let is_deposed = !self.leads_as_before()
            || matches!(
                event,
                Event::StepDown | Event::VacantTerms { .. } | Event::TakeOver { .. }
            );
        if !missed.is_empty() && is_deposed {
            self.controller.handle(now, Event::StepDown, &mut effects);
        }
        for event in missed.into_iter().chain([event]) {
            self.controller.handle(now, event, &mut effects);
        }
        self.queue.extend(effects.into_iter().map(QueuedEffect::Controller));
    }

    /// Processes the postponed events and requests once leadership has been confirmed or lost.
    pub(super) fn resume_postponed(&mut self, now: Now, out: &mut Vec<Output>) {
        if self.is_dc_unconfirmed() {
            return;
        }
        if self.postponed.has_events() {
            self.notify_controller(now, Event::Tick);
        }
        for (requester, what, from) in self.postponed.take_requests() {
            self.execute_request(now, requester, what, from, out);
        }
    }
}
