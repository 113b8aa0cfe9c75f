//! The configured nodes and the current members.

use std::collections::{BTreeMap, BTreeSet};

use model::{NodeId, NodeName, View};

/// The nodes according to `corosync.conf` and the membership.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Nodes {
    view: View,
    cluster_view: View,
    nodelist: BTreeMap<NodeId, NodeName>,
    arbitrators: BTreeSet<NodeId>,
    had_quorum: bool,
}

impl Nodes {
    /// Returns the members of the cluster, and the remote nodes to which they have a connection.
    pub(in crate::core) fn view(&self) -> &View {
        &self.view
    }

    /// Returns the members of the cluster.
    pub(in crate::core) fn cluster_view(&self) -> &View {
        &self.cluster_view
    }

    pub(in crate::core) fn nodelist(&self) -> &BTreeMap<NodeId, NodeName> {
        &self.nodelist
    }

    /// Returns `true` if `corosync.conf` makes `node` an arbitrator.
    pub(in crate::core) fn lists_as_arbitrator(&self, node: NodeId) -> bool {
        self.arbitrators.contains(&node)
    }

    /// Returns `true` if this node has ever had quorum. After it loses quorum, other nodes may take
    /// over its resources.
    pub(in crate::core) fn had_quorum(&self) -> bool {
        self.had_quorum
    }

    /// Installs a view that includes the remote nodes, and returns the former one.
    pub(in crate::core) fn install_view(&mut self, view: View) -> View {
        self.had_quorum |= view.quorate;
        std::mem::replace(&mut self.view, view)
    }

    pub(in crate::core) fn set_cluster_view(&mut self, view: View) {
        self.cluster_view = view;
    }

    pub(in crate::core) fn set_nodelist(&mut self, nodelist: BTreeMap<NodeId, NodeName>) {
        self.nodelist = nodelist;
    }

    pub(in crate::core) fn set_arbitrators(&mut self, nodes: BTreeSet<NodeId>) {
        self.arbitrators = nodes;
    }
}
