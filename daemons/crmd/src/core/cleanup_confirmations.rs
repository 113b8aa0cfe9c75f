//! Reports a cleanup as done only when the executors have carried it out. An executor that has missed
//! it would report the failure to the next DC, which would count it again.
//!
//! No executor responds to `Forget`, but those of all versions respond to the withdrawal of an
//! operation that they do not have. Commands arrive in order, so that response confirms the earlier ones.

use std::collections::BTreeSet;

use model::{ExecutorCommand, NodeId, OperationName, ResourceId};

use super::controller::Controller;
use super::failures::is_good_probe;
use super::interface::{Effect, Now};
use super::state::MemberState;

/// The resource and the action of the operation that is withdrawn. No configuration has that resource,
/// because a DC of the first version would record the response in its history.
const OPERATION: (&str, &str) = ("#cleanup", "confirm");

impl Controller {
    /// Asks the executors to confirm the cleanup `request`, which has cleared these resources.
    pub(super) fn confirm_cleanup(
        &mut self,
        now: Now,
        request: u64,
        mut cleared: BTreeSet<(NodeId, ResourceId)>,
        out: &mut Vec<Effect>,
    ) {
        cleared.retain(|(node, _)| self.members.get(*node).is_some());
        let nodes: BTreeSet<NodeId> = cleared.iter().map(|(node, _)| *node).collect();
        cleared.retain(|(node, resource)| {
            self.postponed_cleanups.contains(*node, resource)
                && self.may_keep_failure(*node, resource)
        });
        self.cleanup_requests.begin(now.monotonic, request, cleared);
        for node in nodes {
            self.request_confirmation(request, node, out);
        }
    }

    /// Returns `true` if a node's history has a failure of a resource, or may bring one.
    fn may_keep_failure(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.members.get(node).is_some_and(MemberState::awaits_history)
            || self
                .cluster()
                .last_failure(node, resource)
                .is_some_and(|entry| !is_good_probe(entry))
    }

    fn request_confirmation(&mut self, request: u64, node: NodeId, out: &mut Vec<Effect>) {
        let authority = self.mandate.authorize();
        let transition_key = format!("cleanup:{request}:{}", authority.sequence);
        self.cleanup_requests.expect(request, node, transition_key.clone());
        let (resource, operation) = (OPERATION.0.into(), OperationName::new(OPERATION.1, 0));
        let command = ExecutorCommand::Cancel { authority, resource, operation, transition_key };
        out.push(Effect::Executor { node, command });
    }

    /// Follows the postponed parts of the cleanups, and reports the cleanups that have ended.
    pub(super) fn advance_cleanup_requests(&mut self, now: Now, out: &mut Vec<Effect>) {
        let decides = self.decides();
        let done: Vec<_> = self
            .cleanup_requests
            .postponed()
            .filter(|(_, node, resource)| decides && !self.may_keep_failure(*node, resource))
            .map(|(request, node, resource)| (request, node, resource.clone()))
            .collect();
        let mut nodes = BTreeSet::new();
        for (request, node, resource) in done {
            self.cleanup_requests.end_postponed(request, node, resource);
            nodes.insert((request, node));
        }
        for (request, node) in nodes {
            self.request_confirmation(request, node, out);
        }
        let may_respond = |node: NodeId| decides && self.members.get(node).is_some();
        for (request, nodes) in self.cleanup_requests.take_ended(now.monotonic, may_respond) {
            let unconfirmed = nodes.into_iter().map(|node| self.name(node)).collect();
            out.push(Effect::CleanupEnded { request, unconfirmed });
        }
    }
}
