//! The progress of rejoining the nodes of a two-node cluster that were separated without fencing.

use std::collections::BTreeMap;

use model::{NodeId, ResourceId};

/// The DC's progress in rejoining a node that has returned without having been fenced.
#[derive(Clone, Debug, Default)]
pub(in crate::core) enum Reunion {
    /// No node has come back.
    #[default]
    None,
    /// The DC waits for the node's history. `served` is `true` if the node ran the cluster on its
    /// own in the meantime.
    Joining { node: NodeId, served: bool },
    /// The executors are stopping the duplicate copies of resources.
    Stopping {
        /// For each node that is still stopping resources, the sequence number of the join request
        /// that it responds to afterwards.
        joins: BTreeMap<NodeId, u64>,
        /// The resources to stop on each node.
        stops: BTreeMap<NodeId, Vec<ResourceId>>,
        /// The IP addresses that both nodes may have used.
        addresses: Vec<String>,
    },
}
