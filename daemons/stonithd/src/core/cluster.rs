//! The nodes of the cluster as the fencer sees them.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Monotonic, NodeId, NodeName, View};

use super::request::Target;

/// The configured nodes and the current membership view.
#[derive(Clone, Debug)]
pub(super) struct Cluster {
    me: NodeId,
    view: View,
    nodes: BTreeMap<NodeId, NodeName>,
    /// The token timeout, after which a silent node is considered lost.
    token_ms: u64,
    /// Boot IDs that members have reported in messages but that are not yet in the membership view.
    announced_boots: BTreeMap<NodeId, BootId>,
    /// Nodes that have connected but are not members yet. They have received the fencing history,
    /// so they must also receive updates to it.
    joining: BTreeSet<NodeId>,
    /// The boot and the time in which each node's daemon last exited without stopping everything.
    exits: BTreeMap<NodeId, (BootId, Monotonic)>,
}

impl Cluster {
    pub(super) fn new(me: NodeId) -> Self {
        let (nodes, announced_boots) = (BTreeMap::new(), BTreeMap::new());
        Self {
            me,
            view: View::default(),
            nodes,
            token_ms: 0,
            announced_boots,
            joining: BTreeSet::new(),
            exits: BTreeMap::new(),
        }
    }

    pub(super) fn set_token(&mut self, token_ms: u64) {
        self.token_ms = token_ms;
    }

    pub(super) fn set_nodes(&mut self, nodes: BTreeMap<NodeId, NodeName>) {
        self.nodes = nodes;
    }

    /// Installs a membership view and returns the previous one.
    pub(super) fn set_view(&mut self, view: View) -> View {
        self.announced_boots.retain(|node, boot| !view.has_boot(*node, *boot));
        self.joining.retain(|node| !view.members.contains_key(node));
        std::mem::replace(&mut self.view, view)
    }

    /// Records that a node has connected.
    pub(super) fn connected(&mut self, node: NodeId) {
        if !self.is_present(node) {
            self.joining.insert(node);
        }
    }

    /// Records that a member's daemon has announced its exit.
    pub(super) fn note_exit(&mut self, now: Monotonic, node: NodeId) {
        self.exits.extend(self.view.members.get(&node).map(|member| (node, (member.boot, now))));
    }

    /// Returns `true` if the target has not gone silent since a device confirmed it off at `since`.
    ///
    /// A daemon that announces its exit shows that its host is running. Within a token timeout, the
    /// announcement may have been on its way when the device acted.
    pub(super) fn still_answers(&self, target: &Target, since: Monotonic) -> bool {
        let exit = target.node.and_then(|node| self.exits.get(&node));
        let has_exited = exit
            .is_some_and(|(boot, at)| Some(*boot) == target.boot && *at > since + self.token_ms);
        (self.is_member(target) || has_exited) && !self.has_rebooted(target)
    }

    /// Returns the nodes that must receive every update of a fencing record.
    pub(super) fn subscribers(&self) -> impl Iterator<Item = NodeId> {
        self.others().chain(self.joining.iter().copied())
    }

    /// Records a member's current boot ID, which the membership view may not show yet.
    pub(super) fn announce_boot(&mut self, node: NodeId, boot: BootId) {
        if !self.view.has_boot(node, boot) {
            self.announced_boots.insert(node, boot);
        }
    }

    pub(super) fn me(&self) -> NodeId {
        self.me
    }

    pub(super) fn view(&self) -> &View {
        &self.view
    }

    pub(super) fn token_ms(&self) -> u64 {
        self.token_ms
    }

    /// Returns the number of configured nodes.
    pub(super) fn size(&self) -> usize {
        self.nodes.len()
    }

    /// Returns `true` if more than half of the configured nodes are members.
    pub(super) fn has_majority(&self) -> bool {
        2 * self.view.members.len() > self.nodes.len()
    }

    /// Returns `true` if `node` is this node or a current member.
    pub(super) fn is_present(&self, node: NodeId) -> bool {
        node == self.me || self.view.members.contains_key(&node)
    }

    /// Returns the members other than this node.
    pub(super) fn others(&self) -> impl Iterator<Item = NodeId> {
        self.view.members.keys().copied().filter(|node| *node != self.me)
    }

    pub(super) fn name_of(&self, node: NodeId) -> String {
        let member = self.view.members.get(&node).map(|member| &member.name);
        let name = member.or_else(|| self.nodes.get(&node));
        name.map_or_else(|| node.to_string(), ToString::to_string)
    }

    /// Returns the target's current boot ID, or `None` if it is not a member.
    pub(super) fn boot_of(&self, target: &Target) -> Option<BootId> {
        Some(self.view.members.get(&target.node?)?.boot)
    }

    pub(super) fn is_member(&self, target: &Target) -> bool {
        self.boot_of(target).is_some()
    }

    /// Returns `true` if the target is a member and has not rebooted since the fencing was
    /// requested.
    pub(super) fn is_running(&self, target: &Target) -> bool {
        target.boot.is_some() && self.boot_of(target) == target.boot
    }

    /// Returns `true` if the target is a member with a different boot ID than the one to be fenced.
    pub(super) fn has_rebooted(&self, target: &Target) -> bool {
        let (Some(node), Some(fenced)) = (target.node, target.boot) else { return false };
        let is_view_behind = self.announced_boots.get(&node) == Some(&fenced);
        !is_view_behind && self.boot_of(target).is_some_and(|boot| boot != fenced)
    }
}
