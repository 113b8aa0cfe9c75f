//! This node's own observations of the other nodes.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Incarnation, Monotonic, NodeId, View};
use serde::{Deserialize, Serialize};
use stonithd::core::FencingId;

use super::inquiry::Inquiry;

/// The voters that a node has met and the returns that it has seen, as it saves them for its next daemon.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::core) struct Met {
    pub(in crate::core) boot: BootId,
    pub(in crate::core) generation: u64,
    pub(in crate::core) nodes: BTreeSet<NodeId>,
    /// The digest of the lineage that the executor follows.
    #[serde(default)]
    pub(in crate::core) followed: Option<u64>,
    #[serde(default)]
    pub(in crate::core) returns: Vec<Return>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(in crate::core) lost_access: BTreeSet<FencingId>,
    /// The last daemon of each peer from which a message has arrived.
    #[serde(default)]
    pub(in crate::core) started: BTreeMap<NodeId, Incarnation>,
    /// `true` if the next daemon may extend the leases of remote nodes in a half.
    #[serde(default)]
    pub(in crate::core) may_bridge: bool,
    /// `true` if the node lacks the log, and another one has reported that fencing is enabled.
    #[serde(default)]
    pub(in crate::core) peers_have_fencing: bool,
}

/// A boot or daemon of another node that is later than the one in its record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::core) struct Return {
    pub(in crate::core) node: NodeId,
    pub(in crate::core) recorded: BootId,
    pub(in crate::core) boot: BootId,
    pub(in crate::core) incarnation: Option<Incarnation>,
}

/// First-hand knowledge about other nodes, and what the other components were last told of it.
#[derive(Debug, Default)]
pub(in crate::core) struct Sightings {
    incarnations: BTreeMap<NodeId, Incarnation>,
    never_continued: BTreeSet<NodeId>,
    /// The absent nodes on which the cluster is in service, with the time when each report expires.
    in_service: BTreeMap<NodeId, Monotonic>,
    /// The absent nodes that are doubted only because a member has booted. They have not served, since
    /// this node has been active throughout.
    suspected: BTreeSet<NodeId>,
    /// The nodes that have been members ever since the last view with all nodes.
    companions: BTreeSet<NodeId>,
    /// The absent nodes about which nothing has been learned since the last unfencing of any node.
    predating_unfencing: BTreeSet<NodeId>,
    unproven: BTreeSet<NodeId>,
    pub(in crate::core) inquiry: Inquiry,
    saved: Option<Met>,
    is_unfencing: bool,
    displaced: BTreeSet<NodeId>,
    /// The fencings that have shown that this node lacks its storage.
    lost_access: BTreeSet<FencingId>,
    /// The nodes that send heartbeats although corosync.conf does not list them.
    unlisted_senders: BTreeSet<NodeId>,
    /// The last value of `stonith-enabled` that another node has reported.
    peers_have_fencing: bool,
}

impl Sightings {
    pub(in crate::core) fn set_unlisted_senders(&mut self, nodes: BTreeSet<NodeId>) {
        self.unlisted_senders = nodes;
    }

    pub(in crate::core) fn is_unlisted_sender(&self, node: NodeId) -> bool {
        self.unlisted_senders.contains(&node)
    }

    pub(in crate::core) fn note_fencing_option(&mut self, is_enabled: bool) {
        self.peers_have_fencing = is_enabled;
    }

    pub(in crate::core) fn peers_have_fencing(&self) -> bool {
        self.peers_have_fencing
    }

    pub(in crate::core) fn note_view(&mut self, view: &View, has_all_nodes: bool) {
        if has_all_nodes {
            self.companions = view.members.keys().copied().collect();
        }
        self.companions.retain(|node| view.members.contains_key(node));
        self.incarnations.extend(view.members.values().map(|one| (one.id, one.incarnation)));
        self.suspected.retain(|node| view.quorate && !view.members.contains_key(node));
        self.in_service.retain(|node, _| !view.members.contains_key(node));
    }

    /// Returns the last daemon of `node` that was a member.
    pub(in crate::core) fn incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.incarnations.get(&node).copied()
    }

    /// Returns `true` if `node` cannot have met an absent node without this one.
    pub(in crate::core) fn is_companion(&self, node: NodeId) -> bool {
        self.companions.contains(&node)
    }

    /// Records that an absent node has not run the cluster without this one.
    pub(in crate::core) fn note_never_continued(&mut self, node: NodeId) {
        self.never_continued.insert(node);
    }

    pub(in crate::core) fn never_continued(&self, node: NodeId) -> bool {
        self.never_continued.contains(&node)
    }

    /// Records that the cluster is in service on an absent node.
    pub(in crate::core) fn note_in_service(&mut self, node: NodeId, until: Monotonic) {
        self.in_service.insert(node, until);
    }

    /// Extends the reports and the wait for them by the length of a stall, in which this node could
    /// not ask.
    pub(in crate::core) fn note_stall(&mut self, stall_ms: u64) {
        for until in self.in_service.values_mut() {
            *until = *until + stall_ms;
        }
        self.inquiry.extend(stall_ms);
    }

    pub(in crate::core) fn expire_in_service(&mut self, now: Monotonic) {
        self.in_service.retain(|_, until| now < *until);
    }

    pub(in crate::core) fn in_service(&self) -> impl Iterator<Item = NodeId> {
        self.in_service.keys().copied()
    }

    /// Forgets what the pcsd of the `absent` nodes has reported. Those that were `trusted` so far
    /// need only report again.
    pub(in crate::core) fn suspect(
        &mut self,
        absent: &BTreeSet<NodeId>,
        trusted: impl Iterator<Item = NodeId>,
    ) {
        self.never_continued.retain(|node| !absent.contains(node));
        self.suspected.extend(trusted.filter(|node| absent.contains(node)));
    }

    pub(in crate::core) fn is_only_suspected(&self, node: NodeId) -> bool {
        self.suspected.contains(&node)
    }

    /// Records that a node was unfenced while the `absent` nodes were away.
    pub(in crate::core) fn note_unfenced(&mut self, absent: &BTreeSet<NodeId>) {
        self.predating_unfencing.extend(absent);
    }

    /// Records that `node` has joined, or was found off or stopped, since the last unfencing.
    pub(in crate::core) fn note_current(&mut self, node: NodeId) {
        self.predating_unfencing.remove(&node);
    }

    pub(in crate::core) fn predates_unfencing(&self, node: NodeId) -> bool {
        self.predating_unfencing.contains(&node)
    }

    pub(in crate::core) fn predating_unfencing(&self) -> Vec<NodeId> {
        self.predating_unfencing.iter().copied().collect()
    }

    /// Records the nodes that must join or be fenced. Returns `true` if they have changed.
    pub(in crate::core) fn note_unproven(&mut self, nodes: &BTreeSet<NodeId>) -> bool {
        std::mem::replace(&mut self.unproven, nodes.clone()) != *nodes
    }

    /// Records whether this node is being unfenced. Returns `true` if that has changed.
    pub(in crate::core) fn note_unfencing(&mut self, is_under_way: bool) -> bool {
        std::mem::replace(&mut self.is_unfencing, is_under_way) != is_under_way
    }

    /// Records that a fencing has shown that this node lacks its storage. Returns `true` if that is new.
    pub(in crate::core) fn note_lost_access(&mut self, fencing: FencingId) -> bool {
        self.lost_access.insert(fencing)
    }

    pub(in crate::core) fn lost_access(&self) -> &BTreeSet<FencingId> {
        &self.lost_access
    }

    /// Records the remote nodes to which an absent node has connected. Returns `true` if one is new.
    pub(in crate::core) fn note_displaced(&mut self, remotes: BTreeSet<NodeId>) -> bool {
        let former = std::mem::replace(&mut self.displaced, remotes);
        !self.displaced.is_subset(&former)
    }

    /// Takes over what an earlier daemon of this boot has saved.
    pub(in crate::core) fn restore(&mut self, met: Met) {
        let seen = met.returns.iter().filter_map(|one| Some((one.node, one.incarnation?)));
        self.incarnations.extend(seen);
        self.lost_access.clone_from(&met.lost_access);
        self.peers_have_fencing = met.peers_have_fencing;
        self.saved = Some(met);
    }

    pub(in crate::core) fn saved(&self) -> Option<&Met> {
        self.saved.as_ref()
    }

    /// Returns `met` as text, unless it is saved already.
    pub(in crate::core) fn save(&mut self, met: Met) -> Option<String> {
        if self.saved.as_ref() == Some(&met) {
            return None;
        }
        serde_json::to_string(self.saved.insert(met)).ok()
    }
}
