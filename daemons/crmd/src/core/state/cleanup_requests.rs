//! The cleanups whose requester waits until the executors have confirmed them.

use std::collections::{BTreeMap, BTreeSet};

use model::{Monotonic, NodeId, ResourceId};

/// The time within which all executors must confirm a cleanup.
const TIMEOUT_MS: u64 = 10_000;

#[derive(Clone, Debug)]
struct Request {
    deadline: Monotonic,
    /// The nodes that owe a response, by the transition key of the command.
    unanswered: BTreeMap<String, NodeId>,
    /// The failures that stay until a postponed cleanup deletes them.
    postponed: BTreeSet<(NodeId, ResourceId)>,
}

impl Request {
    fn open_nodes(&self) -> BTreeSet<NodeId> {
        self.unanswered.values().copied().chain(self.postponed.iter().map(|one| one.0)).collect()
    }
}

/// The open requests, by their IDs.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct CleanupRequests {
    open: BTreeMap<u64, Request>,
}

impl CleanupRequests {
    pub(in crate::core) fn begin(
        &mut self,
        now: Monotonic,
        id: u64,
        postponed: BTreeSet<(NodeId, ResourceId)>,
    ) {
        let deadline = now + TIMEOUT_MS;
        self.open.insert(id, Request { deadline, unanswered: BTreeMap::new(), postponed });
    }

    /// Lets a request wait for the response of `node` to the command with this transition key.
    pub(in crate::core) fn expect(&mut self, id: u64, node: NodeId, transition_key: String) {
        if let Some(request) = self.open.get_mut(&id) {
            request.unanswered.insert(transition_key, node);
        }
    }

    /// Records a response. Returns `false` if no request waits for it.
    pub(in crate::core) fn confirm(&mut self, transition_key: &str) -> bool {
        self.open.values_mut().any(|one| one.unanswered.remove(transition_key).is_some())
    }

    /// Returns the request, the node and the resource of each postponed part.
    pub(in crate::core) fn postponed(&self) -> impl Iterator<Item = (u64, NodeId, &ResourceId)> {
        self.open.iter().flat_map(|(id, request)| {
            request.postponed.iter().map(|(node, resource)| (*id, *node, resource))
        })
    }

    pub(in crate::core) fn end_postponed(&mut self, id: u64, node: NodeId, resource: ResourceId) {
        if let Some(request) = self.open.get_mut(&id) {
            request.postponed.remove(&(node, resource));
        }
    }

    /// Removes the requests that are late, or wait for no node that `may_respond`. Returns each with
    /// the nodes that have not confirmed it.
    pub(in crate::core) fn take_ended(
        &mut self,
        now: Monotonic,
        may_respond: impl Fn(NodeId) -> bool,
    ) -> Vec<(u64, BTreeSet<NodeId>)> {
        let mut ended = Vec::new();
        self.open.retain(|id, request| {
            let nodes = request.open_nodes();
            let waits = now < request.deadline && nodes.iter().copied().any(&may_respond);
            if !waits {
                ended.push((*id, nodes));
            }
            waits
        });
        ended
    }

    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.open.values().map(|one| one.deadline).min()
    }
}
