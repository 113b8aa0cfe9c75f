//! A read-only borrow of the state that the rules for remote nodes need.

use std::ops::Deref;
use std::sync::Arc;

use cib::Element;
use model::{NodeId, NodeName};

use super::state::Remotes;
use crate::core::cluster::Cluster;

/// A read-only borrow of the remote nodes and of the [`Cluster`], to which it dereferences.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct Facts<'a> {
    cluster: Cluster<'a>,
    pub(super) remotes: &'a Remotes,
}

impl<'a> Deref for Facts<'a> {
    type Target = Cluster<'a>;

    fn deref(&self) -> &Cluster<'a> {
        &self.cluster
    }
}

impl<'a> Facts<'a> {
    pub(in crate::core) fn new(cluster: Cluster<'a>, remotes: &'a Remotes) -> Self {
        Self { cluster, remotes }
    }

    /// Returns the name of a remote node or a cluster node.
    pub(in crate::core) fn name(&self, node: NodeId) -> NodeName {
        let remote = self.remotes.get(node).filter(|_| !self.nodes.nodelist().contains_key(&node));
        remote.map_or_else(|| self.cluster_node_name(node), |one| one.name().clone())
    }

    /// Corrects the states of remote nodes and the histories of their connections for the scheduler.
    pub(in crate::core) fn show_connections(&self, section: &mut Arc<Element>) {
        self.show_absent_remotes(section, self.stops_for_quorum());
        self.show_needed_connections(section);
        self.show_unrecorded_connections(section);
        self.show_removed_guests(section);
        self.hide_excused_nodes(section);
        self.show_forgotten_remotes(section);
        self.undo_broken_moves(section);
        self.show_superseded_connections(section);
        self.show_orphans_disconnected(section);
        self.show_reconnecting_replicas(section);
        self.show_outdated_links(section);
        self.hide_monitors_of_failed_links(section);
        self.hide_failed_starts(section);
    }
}
