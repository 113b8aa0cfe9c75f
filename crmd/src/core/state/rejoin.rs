//! The progress of a reunion of an unfenced pair.

use std::collections::BTreeMap;

use model::{NodeId, ResourceId};

/// The phase in which the DC is with a node that has come back without having been fenced.
#[derive(Clone, Debug, Default)]
pub(in crate::core) enum Reunion {
    /// No node has come back.
    #[default]
    None,
    /// The DC waits for the node's history. `served` is `true` if the node has gone on alone meanwhile.
    Joining { node: NodeId, served: bool },
    /// Executors stop their second copies.
    Stopping {
        /// For each node that still stops, the sequence number of the join that it answers afterwards.
        joins: BTreeMap<NodeId, u64>,
        /// The copies that each node stops.
        stops: BTreeMap<NodeId, Vec<ResourceId>>,
        /// The IP addresses that both nodes may have used.
        addresses: Vec<String>,
    },
}
