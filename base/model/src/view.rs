//! Membership views: the member nodes, their boot IDs and daemon run IDs, and the quorum state.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{BootId, Incarnation, NodeId, NodeName};

/// A node in a membership view.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Member {
    pub id: NodeId,
    pub name: NodeName,
    /// The boot ID reported by the node's executor.
    pub boot: BootId,
    /// Identifies the current run of the node's daemon.
    pub incarnation: Incarnation,
}

/// An agreed, numbered set of nodes that all receive each other's heartbeats.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
pub struct View {
    /// The view number, higher than that of any earlier view of any member. It corresponds to
    /// corosync's ring sequence.
    pub number: u64,
    /// The members by ID, including the local node.
    pub members: BTreeMap<NodeId, Member>,
    /// `true` if the members have quorum under votequorum's rules.
    pub quorate: bool,
}

impl View {
    /// Returns `true` if `node` is a member with the given boot ID.
    pub fn has_boot(&self, node: NodeId, boot: BootId) -> bool {
        self.members.get(&node).is_some_and(|m| m.boot == boot)
    }

    /// Returns the lowest member ID. In a partition without quorum, that node takes the place of
    /// the DC.
    pub fn lowest(&self) -> Option<NodeId> {
        self.members.keys().next().copied()
    }
}
