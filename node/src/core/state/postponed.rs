//! Work that waits until a quorum confirms that this node is still the leader.

use crmd::core::Event;
use model::NodeId;

use crate::core::message::{Ask, Asker};

/// The postponed controller events and requests.
#[derive(Debug, Default)]
pub(in crate::core) struct Postponed {
    /// The controller events in order of arrival.
    events: Vec<Event>,
    /// The requests, each with its requester and originating node.
    questions: Vec<(Asker, Ask, NodeId)>,
}

impl Postponed {
    /// Postpones a controller event.
    pub(in crate::core) fn keep(&mut self, event: Event) {
        self.events.push(event);
    }

    pub(in crate::core) fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    pub(in crate::core) fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    /// Postpones a request.
    pub(in crate::core) fn ask_later(&mut self, asker: Asker, what: Ask, from: NodeId) {
        self.questions.push((asker, what, from));
    }

    /// Returns `true` if a request from `requester` is postponed.
    pub(in crate::core) fn is_awaited_by(&self, asker: &Asker) -> bool {
        self.questions.iter().any(|(waiting, ..)| waiting == asker)
    }

    pub(in crate::core) fn take_questions(&mut self) -> Vec<(Asker, Ask, NodeId)> {
        std::mem::take(&mut self.questions)
    }
}
