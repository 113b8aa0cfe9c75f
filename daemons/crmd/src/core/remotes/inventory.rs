//! Keeps in the replicated log which resources may be active on each remote node.
//!
//! A resource is listed before it starts there, and taken off the list when the cluster is idle and
//! the resource has stopped. An unmanaged resource is listed for every node, because it may be started
//! by hand. A node has no list until it has been probed, or if all resources can start there without
//! the log. Any resource may be active on such a node.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::journal::Reason;
use model::{AgentAction, NodeId, base_id};

use super::facts::Facts;
use super::interface::Request;
use super::state::Remote;
use crate::core::entry::{Inventory, NodeRecord, RecordState};
use crate::core::graph::{ActionId, GraphAction};
use crate::core::histories::shows_activity;
use crate::core::in_flight::executing_node;
use crate::core::interface::{Duty, UnknownContents};
use crate::core::runner::{ActionState, Runner};
use crate::core::state::Urgency;

impl Facts<'_> {
    /// Returns the resources that the log lists for a remote node, or `None` if any may be active.
    pub(super) fn listed_resources(&self, node: NodeId) -> Option<Vec<&str>> {
        // A doubted node may have started resources with another copy of the log.
        if !self.keeps_inventory(node) || !self.doubts.unproven().is_empty() {
            return None;
        }
        let mut listed: Vec<&str> = self.inventory(self.records.get(node)?)?.resources().collect();
        if let Some(proposed) = self.records.proposed(node) {
            listed.extend(self.inventory(proposed)?.resources());
        }
        listed.extend(self.unmanaged_resources(node));
        Some(listed)
    }

    /// Returns the reason why all starts wait for the fencing of a remote node, if they do.
    pub(in crate::core) fn unknown_contents(&self, node: NodeId) -> Option<UnknownContents> {
        let is_remote = self.remotes.get(node).is_some_and(|one| one.is_listed());
        if !is_remote || self.resources_behind_end(node).is_some() {
            return None;
        }
        Some(match self.listed_resources(node) {
            Some(_) => UnknownContents::DeletedResource,
            None => UnknownContents::NoList,
        })
    }

    /// Returns the resources that may be started by hand on a node. A replica of a bundle has none.
    fn unmanaged_resources(&self, node: NodeId) -> impl Iterator<Item = &str> {
        let is_replica = self.is_replica(node);
        self.config.options().manual_control.resources().filter(move |_| !is_replica)
    }

    /// Returns the resources that a node's history does not show as stopped.
    pub(super) fn resources_seen_on(&self, node: NodeId) -> impl Iterator<Item = &str> {
        let active = self.histories_on(node).filter(|history| shows_activity(history));
        active.filter_map(Element::id).map(base_id)
    }

    /// Returns `true` if each start of a managed resource on a node needs the log.
    fn keeps_inventory(&self, node: NodeId) -> bool {
        let options = self.config.options();
        self.duty() == Duty::Dc
            && options.fencing
            && !options.ignores_quorum()
            && !self.may_be_in_maintenance(node)
            && !self.is_hidden(node)
    }

    /// Returns `true` if a cluster node has taken the name of a remote node. No plan probes that
    /// remote node, so its history proves nothing.
    fn is_hidden(&self, node: NodeId) -> bool {
        let known = self.remotes.get(node).zip(self.config.document());
        known.is_some_and(|(remote, document)| {
            pengine::cluster_node_named(document, remote.name().as_str()).is_some()
        })
    }

    /// Returns `true` if any resource may be started by hand on a node.
    ///
    /// The node's mark follows only with the next plan, so this also reads the settings. Only the mark
    /// shows a maintenance that the node has from its router.
    fn may_be_in_maintenance(&self, node: NodeId) -> bool {
        self.is_in_maintenance(node) || self.has_maintenance_setting(node)
    }

    /// Returns `true` if the settings of a node, its connection or its container leave its resources
    /// to the operator.
    pub(super) fn has_maintenance_setting(&self, node: NodeId) -> bool {
        let manual = &self.config.options().manual_control;
        let is_configured = |remote: &Remote| {
            manual.has_resource(remote.name().as_str())
                || remote.container().is_some_and(|id| manual.has_resource(id.as_str()))
        };
        self.config.options().maintenance
            || manual.has_node(self.name(node).as_str())
            || self.attributes.get(node, "maintenance").is_some_and(model::is_true)
            || self.remotes.get(node).is_some_and(is_configured)
    }

    fn inventory<'a>(&self, record: &'a NodeRecord) -> Option<&'a Inventory> {
        let is_plain = record.state == RecordState::Active && record.proof.is_empty();
        // A DC in between may be of an earlier version, which starts resources without listing them.
        let is_complete = |one: &Inventory| self.mandate.is_or_follows(one.mandate());
        record.inventory.as_ref().filter(|one| is_plain && is_complete(one))
    }

    /// Lists the resources that a transition activates on remote nodes. Returns the actions that must
    /// wait until the log has them.
    pub(in crate::core) fn list_starts(
        &self,
        runner: &Runner,
        out: &mut Vec<Request>,
    ) -> BTreeSet<ActionId> {
        let mut held = BTreeSet::new();
        if self.remotes.is_empty() || self.duty() != Duty::Dc {
            return held;
        }
        let mut missing: BTreeMap<NodeId, Vec<&str>> = BTreeMap::new();
        for action in runner.actions_in(ActionState::Waiting) {
            let Some((node, resource)) = self.activated_node(action).zip(action.base_id()) else {
                continue;
            };
            let records = self.records.get(node).into_iter().chain(self.records.proposed(node));
            if records.filter_map(|one| self.inventory(one)).any(|one| !one.contains(resource)) {
                held.insert(action.id);
                missing.entry(node).or_default().push(resource);
            }
        }
        for (node, added) in missing {
            // Only one change is proposed at a time, so that no earlier one can undo it.
            let Some(record) = self.records.get(node).filter(|_| self.may_start(node)) else {
                continue;
            };
            let mut resources: Vec<&str> = added;
            resources.extend(self.inventory(record).into_iter().flat_map(Inventory::resources));
            let inventory = Some(Inventory::new(self.mandate.term(), resources.into_iter()));
            let record = NodeRecord { inventory, ..record.clone() };
            out.push(Request::Propose(record));
        }
        held
    }

    /// Returns the node on which an action would make its resource active.
    fn activated_node(&self, action: &GraphAction) -> Option<NodeId> {
        use AgentAction::{MigrateFrom, MigrateTo, Promote, Start};
        if action.runs(&MigrateTo) {
            return self.remotes.id(action.migration()?.1);
        }
        let activates = [Start, Promote, MigrateFrom].iter().any(|one| action.runs(one));
        executing_node(action)
            .filter(|node| activates && self.nodes.view().members.contains_key(node))
    }

    /// Brings the lists up to date with the histories, and renews them for this DC's successor.
    pub(super) fn update_inventories(&self, out: &mut Vec<Request>) {
        if self.duty() != Duty::Dc || !self.decides() {
            return;
        }
        let updated = |(node, remote): (NodeId, &Remote)| {
            let record = self.records.get(node).filter(|one| one.state == RecordState::Active)?;
            let may_change = match self.nodes.view().members.contains_key(&node) {
                true => self.may_start(node),
                false => self.records.proposed(node).is_none() && !self.is_being_fenced(node),
            };
            let inventory = may_change.then(|| self.current_inventory(remote, record))?;
            (inventory != record.inventory).then(|| NodeRecord { inventory, ..record.clone() })
        };
        let records: Vec<NodeRecord> = self.remotes.listed().filter_map(updated).collect();
        for record in records {
            out.push(Request::Propose(record));
        }
    }

    fn current_inventory(&self, remote: &Remote, record: &NodeRecord) -> Option<Inventory> {
        let node = record.node;
        if !self.keeps_inventory(node) || !record.proof.is_empty() {
            return None;
        }
        let is_known = self.is_idle()
            && self.planning.failure().is_none()
            && self.members.is_responsive(node)
            && !remote.contents().is_unprobed()
            && !self.has_cleared_resources(node);
        let mut resources: Vec<&str> = self.resources_seen_on(node).collect();
        resources.extend(self.unmanaged_resources(node));
        if !is_known {
            resources.extend(self.inventory(record)?.resources());
        }
        Some(Inventory::new(self.mandate.term(), resources.into_iter()))
    }

    /// Withdraws all lists, because another partition may have used the remote nodes.
    pub(super) fn withdraw_inventories(&self, out: &mut Vec<Request>) {
        let latest = |node: NodeId| self.records.proposed(node).or_else(|| self.records.get(node));
        let records: Vec<NodeRecord> = self
            .remotes
            .listed()
            .filter_map(|(node, _)| latest(node))
            .filter(|record| record.inventory.is_some())
            .cloned()
            .collect();
        for record in records {
            // The current plan may start resources without the node's fencing, or a guest's stop.
            let is_unclean =
                self.remotes.get(record.node).is_some_and(|one| one.absence().is_unclean());
            let may_stop = self.is_guest(record.node) && !self.transitions.is_idle();
            if (is_unclean || may_stop) && self.duty() == Duty::Dc {
                let reason = Reason::MayRunAnything(self.name(record.node));
                out.push(Request::Plan(Urgency::Now, reason));
            }
            out.push(Request::Propose(NodeRecord { inventory: None, ..record }));
        }
    }
}
