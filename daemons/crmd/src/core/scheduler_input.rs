//! Adjusts the status section for the scheduler in cases where the real state would lead to a wrong
//! plan.
//!
//! - The scheduler ignores the state of a node that is not configured. So the input lists every
//!   member as configured, and also every removed node that may still run resources.
//! - The scheduler fences a configured node that has no state. So the input has a state for every
//!   added node.
//! - The scheduler would assume that nothing runs on a node whose executor does not respond. So the
//!   input shows that node in maintenance.
//! - The scheduler would treat a non-member that has the attribute `shutdown` as cleanly stopped, and
//!   one that has `terminate` as fenced. So the input hides both while their node is not a member.

use std::sync::Arc;

use cib::Element;
use model::NodeId;

use super::cluster::Treatment;
use super::controller::Controller;
use super::histories::{is_active, show_success};
use super::interface::Duty;
use super::state::{SHUTDOWN, TERMINATE};
use super::status::{self, Presence, StatusChange};

impl Controller {
    /// Returns the status section to use as the scheduler's input.
    ///
    /// The scheduler assumes that an unresponsive member has just started and runs nothing, and
    /// would start its resources elsewhere. Such a member is therefore shown in maintenance: its
    /// resources are left alone, nothing new is placed on it, and a resource in an unknown state
    /// starts only after it has been probed there too. A node in maintenance may leave with its
    /// resources running, so its shutdown request is hidden until it responds. After a deadline,
    /// the member gets another [`Treatment`].
    ///
    /// A second copy that [`super::reunion`] is stopping is shown as stopped. The scheduler would
    /// otherwise stop both copies as multiply active.
    ///
    /// A fence device that cuts off storage leaves its target in the membership. The target's
    /// resources run elsewhere, and each plan would restart them as multiply active. The target is
    /// therefore shown as down. [`super::quarantine`] describes a target that was lost and has
    /// returned.
    pub(super) fn status_for_planning(&self) -> Arc<Element> {
        let mut section = Arc::clone(self.status());
        self.facts().show_cleared_histories(&mut section);
        self.show_unverified(&mut section);
        self.keep_ticket_fencings(&mut section);
        self.show_silent_members(&mut section);
        // A removed node can return to the configuration after its state was deleted.
        for &node in self.config.options().nodes.keys() {
            if self.records.get(node).is_some_and(|record| !record.may_run())
                && self.section.state_of(node).is_none()
            {
                self.show_presence(&mut section, node, Presence::Down);
            }
        }
        // A node can be lost before its request to leave or to be fenced is carried out.
        for node in
            self.attributes.nodes().filter(|node| !self.nodes.view().members.contains_key(node))
        {
            for request in [SHUTDOWN, TERMINATE] {
                if self.attributes.get(node, request).is_some() {
                    hide(&mut section, node, request);
                }
            }
        }
        for node in self.facts().last_routers() {
            hide(&mut section, node, SHUTDOWN);
        }
        for node in self.lock_holders.all().filter(|node| self.section.state_of(*node).is_some()) {
            mark(&mut section, node, pengine::LOCKSPACES_ATTRIBUTE);
        }
        for node in self
            .doubts
            .unproven()
            .iter()
            .copied()
            .filter(|node| !self.nodes.view().members.contains_key(node))
        {
            self.show_presence(&mut section, node, Presence::Lost);
        }
        for node in self.nodes_blocking_log() {
            mark(&mut section, node, pengine::BLOCKS_LOG_ATTRIBUTE);
        }
        let members = self.nodes.view().members.keys().copied();
        for node in members.filter(|node| self.awaits_unfencing_by_dc(*node)) {
            mark(&mut section, node, "standby");
        }
        self.show_cut_off_members(&mut section);
        self.facts().show_connections(&mut section);
        for node in self.hidden_nodes() {
            status::apply(Arc::make_mut(&mut section), &StatusChange::ForgetHistory { node });
        }
        for (node, resource) in self.second_copies() {
            if self.is_active_elsewhere(node, resource) {
                let uuid = &self.identity.uuid;
                show_success(Arc::make_mut(&mut section), node, resource, "stop", uuid);
            }
        }
        self.facts().show_removed_nodes_last(&mut section);
        section
    }

    fn show_silent_members(&self, section: &mut Arc<Element>) {
        for (node, member) in self.members.all().filter(|(_, member)| member.is_silent()) {
            let (presence, flag) = match self.cluster().treatment(node, member) {
                Treatment::Wait => (Presence::Member(member.since()), Some("maintenance")),
                Treatment::Ignore if self.remotes.contains(node) => {
                    (Presence::Member(member.since()), Some("maintenance"))
                }
                Treatment::Fence if self.remotes.contains(node) => {
                    (Presence::Lost, Some(pengine::UNREACHABLE_ATTRIBUTE))
                }
                Treatment::Fence => (Presence::Member(member.since()), Some(TERMINATE)),
                Treatment::Ignore => (Presence::Down, None),
            };
            self.show_presence(section, node, presence);
            if let Some(flag) = flag {
                mark(section, node, flag);
            }
            hide(section, node, SHUTDOWN);
        }
    }

    fn show_cut_off_members(&self, section: &mut Arc<Element>) {
        let is_out = |node: &NodeId| {
            (self.cluster().is_cut_off(*node) || self.cluster().is_quarantined(*node))
                && !self.must_cut_off_again(*node)
        };
        for node in self.nodes.view().members.keys().copied().filter(is_out) {
            if self.is_quarantined_in_standby(node) {
                mark(section, node, "standby");
                mark(section, node, pengine::QUARANTINE_ATTRIBUTE);
            } else {
                status::apply(Arc::make_mut(section), &StatusChange::ForgetHistory { node });
                self.show_presence(section, node, Presence::Down);
            }
        }
    }

    fn show_presence(&self, section: &mut Arc<Element>, node: NodeId, presence: Presence) {
        let change = StatusChange::Node { node, name: self.name(node), presence };
        status::apply(Arc::make_mut(section), &change);
    }

    /// Returns the absent nodes that a half must fence although the cluster has no resources.
    ///
    /// The scheduler fences only for managed resources. Unmanaged ones may run on the absent nodes,
    /// so in that case the decision stays with the operator, as in maintenance mode.
    fn nodes_blocking_log(&self) -> Vec<NodeId> {
        let resources = self.config.document().and_then(|c| c.at(&["configuration", "resources"]));
        let applies = self.duty() == Duty::Coordinator
            && self.nodes.view().quorate
            && !self.config.options().maintenance
            && resources.is_none_or(|all| all.children().next().is_none());
        let is_lost = |node: &NodeId| {
            !self.nodes.view().members.contains_key(node) && self.section.state_of(*node).is_some()
        };
        self.nodes.nodelist().keys().copied().filter(|node| applies && is_lost(node)).collect()
    }

    /// Returns `true` if a member may have regained its storage since it was cut off, and fails to
    /// report. Starts wait for it, so it must be fenced again.
    fn must_cut_off_again(&self, node: NodeId) -> bool {
        self.doubts.unproven().contains(&node)
            && self.members.get(node).is_some_and(|member| {
                member.is_silent()
                    && !self.cluster().is_written_off(node)
                    && self.cluster().treatment(node, member) == Treatment::Fence
            })
    }

    /// Returns the absent nodes whose histories the scheduler does not see, because quorum or a ticket
    /// is lost. A stop here could otherwise wait for a stop on a node that can be neither reached nor
    /// fenced. A coordinator starts nothing, and other starts still wait for the fencing.
    pub(super) fn hidden_nodes(&self) -> Vec<NodeId> {
        let awaits_fencing = |node: NodeId| {
            (self.duty() == Duty::Coordinator && self.nodes.view().quorate)
                || self.fencings.is_awaited(node)
        };
        self.nodes
            .nodelist()
            .keys()
            .copied()
            .filter(|node| {
                !self.nodes.view().members.contains_key(node)
                    && self.cluster().history_of(*node).is_some()
            })
            .filter(|node| {
                self.cluster().stops_for_quorum()
                    || (awaits_fencing(*node)
                        && (self.cluster().has_lost_ticket() || self.sends_without_ticket(*node)))
            })
            .collect()
    }

    /// Returns the clone or bundle that contains a resource, if any. Such a resource may be active
    /// on several nodes.
    pub(super) fn clone_of(&self, resource: &str) -> Option<&Element> {
        let is_copier = |e: &&Element| matches!(e.name(), "clone" | "master" | "bundle");
        let resources = self.config.document().and_then(|c| c.at(&["configuration", "resources"]));
        let mut copiers = resources.into_iter().flat_map(Element::descendants).filter(is_copier);
        copiers.find(|copier| copier.descendants().any(|e| e.id() == Some(resource)))
    }

    pub(super) fn is_active_elsewhere(&self, node: NodeId, resource: &str) -> bool {
        let mut others = self.nodes.view().members.keys().filter(|member| **member != node);
        others.any(|member| is_active(self.status(), *member, resource))
    }
}

/// Sets a transient attribute of a node to `true`.
fn mark(section: &mut Arc<Element>, node: NodeId, name: &str) {
    set_attribute(section, node, name, Some("true".to_owned()));
}

/// Removes a transient attribute of a node.
fn hide(section: &mut Arc<Element>, node: NodeId, name: &str) {
    set_attribute(section, node, name, None);
}

fn set_attribute(section: &mut Arc<Element>, node: NodeId, name: &str, value: Option<String>) {
    let change = StatusChange::Attribute { node, set: None, name: name.to_owned(), value };
    status::apply(Arc::make_mut(section), &change);
}
