//! Work that waits until a quorum confirms that this node is still the leader.

use crmd::core::Event;
use model::NodeId;

use crate::core::message::{Ask, Requester};

/// The controller events and requests that wait until a quorum confirms that this node is still the
/// leader.
#[derive(Debug, Default)]
pub(in crate::core) struct Postponed {
    /// The controller events in order of arrival.
    events: Vec<Event>,
    /// The requests, each with its requester and originating node.
    requests: Vec<(Requester, Ask, NodeId)>,
}

impl Postponed {
    pub(in crate::core) fn push_event(&mut self, event: Event) {
        self.events.push(event);
    }

    pub(in crate::core) fn has_events(&self) -> bool {
        !self.events.is_empty()
    }

    pub(in crate::core) fn take_events(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.events)
    }

    pub(in crate::core) fn push_request(&mut self, requester: Requester, what: Ask, from: NodeId) {
        self.requests.push((requester, what, from));
    }

    /// Returns `true` if a request from `requester` is postponed.
    pub(in crate::core) fn is_awaited_by(&self, requester: &Requester) -> bool {
        self.requests.iter().any(|(waiting, ..)| waiting == requester)
    }

    pub(in crate::core) fn take_requests(&mut self) -> Vec<(Requester, Ask, NodeId)> {
        std::mem::take(&mut self.requests)
    }
}
