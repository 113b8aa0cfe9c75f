//! Tracks how the nodes of a two-node cluster rejoin after they were separated without fencing.

use std::collections::BTreeMap;

use model::{NodeId, ResourceId};

/// The DC's progress in reintegrating a node that was lost and has returned without being fenced.
#[derive(Clone, Debug, Default)]
pub(in crate::core) enum Reunion {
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
