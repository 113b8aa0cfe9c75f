//! The scheduler state after actions have been created.

use std::collections::BTreeMap;

use crate::actions::notify::Notification;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::place::placing::Placed;
use crate::state::cluster::Cluster;
use crate::state::flags_memo::FlagsMemo;
use crate::state::propagation::Propagation;

/// The assigned resources and their actions, before orderings are applied.
#[derive(Debug)]
pub(crate) struct Planned {
    pub(crate) placed: Placed,
    /// The pending notifications of each clone. A notification is pending until the notify actions
    /// of the clone's instances have been created.
    pub(crate) notifications: BTreeMap<ResourceIx, Vec<Notification>>,
    pub(crate) propagation: Propagation,
    pub(crate) flags_memo: FlagsMemo,
}

impl Planned {
    pub(crate) fn cluster(&self) -> &Cluster {
        &self.placed.cluster
    }

    pub(crate) fn home(&self, rsc: ResourceIx) -> Option<NodeIx> {
        self.placed.homes.get(rsc.position()).and_then(|home| home.node)
    }

    /// Returns the node that a resource is assigned to. For a collective resource, returns a node
    /// only if there is exactly one.
    pub(crate) fn assigned_node(&self, rsc: ResourceIx) -> Option<NodeIx> {
        self.placed.placement_view().assigned_node(rsc)
    }
}
