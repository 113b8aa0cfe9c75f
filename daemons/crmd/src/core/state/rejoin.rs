//! Tracks how the nodes of a two-node cluster rejoin after they were separated without fencing.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, ResourceId};

/// The DC's progress in reintegrating a node that was lost and has returned without being fenced.
#[derive(Clone, Debug, Default)]
enum Phase {
    /// No node is rejoining.
    #[default]
    None,
    /// The DC waits for the returning node's operation history. `served` is `true` if that node ran
    /// the cluster on its own while it was separated.
    Joining { node: NodeId, served: bool },
    /// The executors are stopping the duplicate copies of resources.
    Stopping {
        /// For each node that is still stopping resources, the sequence number of a join request
        /// sent to it. The node answers that request once its stops are done.
        joins: BTreeMap<NodeId, u64>,
        /// The resources to stop on each node.
        stops: BTreeMap<NodeId, Vec<ResourceId>>,
        /// The IP addresses that both nodes may have used.
        addresses: Vec<String>,
    },
}

/// The nodes that return without having been fenced.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Reunion {
    phase: Phase,
    /// The nodes that have just become members, and whose history must be checked for resources
    /// that are also active elsewhere.
    returning: BTreeSet<NodeId>,
}

impl Reunion {
    /// Records that `node` has become a member. Only a pair stops its second copies.
    pub(in crate::core) fn begin(&mut self, node: NodeId, is_pair: bool) {
        self.returning.insert(node);
        if is_pair {
            self.phase = Phase::Joining { node, served: false };
        }
    }

    pub(in crate::core) fn note_served_alone(&mut self, from: NodeId) {
        if let Phase::Joining { node, served } = &mut self.phase {
            *served |= *node == from;
        }
    }

    /// Returns `true` once for each return of `node`.
    pub(in crate::core) fn take_returning(&mut self, node: NodeId) -> bool {
        self.returning.remove(&node)
    }

    /// Records that `from` has reported its history. If its second copies must stop now, returns
    /// whether it ran the cluster on its own.
    pub(in crate::core) fn note_history(&mut self, from: NodeId) -> Option<bool> {
        match &mut self.phase {
            Phase::Joining { node, served } => (*node == from).then_some(*served),
            Phase::Stopping { joins, .. } => {
                joins.remove(&from);
                None
            }
            Phase::None => None,
        }
    }

    pub(in crate::core) fn begin_stops(
        &mut self,
        joins: BTreeMap<NodeId, u64>,
        stops: BTreeMap<NodeId, Vec<ResourceId>>,
        addresses: Vec<String>,
    ) {
        self.phase = Phase::Stopping { joins, stops, addresses };
    }

    /// Ends the reunion if all stops are done, and then returns the addresses to announce.
    pub(in crate::core) fn finish(&mut self) -> Vec<String> {
        let Phase::Stopping { joins, addresses, .. } = &mut self.phase else { return Vec::new() };
        if !joins.is_empty() {
            return Vec::new();
        }
        let addresses = std::mem::take(addresses);
        self.phase = Phase::None;
        addresses
    }

    /// Returns `true` if the join request `asked_at` was sent before the stops on `node`.
    pub(in crate::core) fn predates_stops(&self, node: NodeId, asked_at: u64) -> bool {
        let Phase::Stopping { joins, .. } = &self.phase else { return false };
        joins.get(&node).is_some_and(|join| asked_at < *join)
    }

    /// Returns the copies that are still being stopped, each with its node.
    pub(in crate::core) fn second_copies(&self) -> Vec<(NodeId, &str)> {
        let Phase::Stopping { joins, stops, .. } = &self.phase else { return Vec::new() };
        let stopping = stops.iter().filter(|(node, _)| joins.contains_key(node));
        stopping.flat_map(|(node, ids)| ids.iter().map(|id| (*node, id.as_str()))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_announced_once_after_the_last_stop() {
        let (mut reunion, peer) = (Reunion::default(), NodeId(2));
        reunion.begin(peer, true);
        reunion.note_served_alone(peer);
        assert_eq!(reunion.note_history(peer), Some(true));
        reunion.begin_stops(BTreeMap::from([(peer, 7)]), BTreeMap::new(), vec!["ip".to_owned()]);
        assert!(reunion.finish().is_empty() && reunion.predates_stops(peer, 6));
        assert_eq!(reunion.note_history(peer), None);
        assert_eq!(reunion.finish(), ["ip"]);
        assert!(reunion.finish().is_empty());
    }
}
