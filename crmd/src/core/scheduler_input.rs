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
use model::{AgentAction, NodeId};

use super::controller::Controller;
use super::entry::RecordState;
use super::history::{call_id, find_mut, is_pending};
use super::interface::Duty;
use super::state::{SHUTDOWN, TERMINATE};
use super::status::{self, Presence, StatusChange};
use super::unresponsive::Treatment;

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
        self.show_cleared_histories(&mut section);
        self.show_unverified(&mut section);
        self.keep_ticket_fencings(&mut section);
        for (node, member) in self.members.all().filter(|(_, member)| member.is_silent()) {
            let (presence, flag) = match self.treatment(node, member) {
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
            let section = Arc::make_mut(&mut section);
            status::apply(section, &StatusChange::Node { node, name: self.name(node), presence });
            let flag = flag.map(|name| (name, Some("true".to_owned())));
            for (name, value) in flag.into_iter().chain([(SHUTDOWN, None)]) {
                let (set, name) = (None, name.to_owned());
                status::apply(section, &StatusChange::Attribute { node, set, name, value });
            }
        }
        // A removed node can return to the configuration after its state was deleted.
        for &node in self.config.options().nodes.keys() {
            if self.records.get(node).is_some_and(|record| !record.may_run())
                && self.section.state_of(node).is_none()
            {
                let (name, presence) = (self.name(node), Presence::Down);
                status::apply(
                    Arc::make_mut(&mut section),
                    &StatusChange::Node { node, name, presence },
                );
            }
        }
        // A node can be lost before its request to leave or to be fenced is carried out.
        for node in
            self.attributes.nodes().filter(|node| !self.nodes.view().members.contains_key(node))
        {
            for request in [SHUTDOWN, TERMINATE] {
                if self.attributes.get(node, request).is_some() {
                    let (set, name, value) = (None, request.to_owned(), None);
                    let hidden = StatusChange::Attribute { node, set, name, value };
                    status::apply(Arc::make_mut(&mut section), &hidden);
                }
            }
        }
        for node in self.last_routers() {
            let (set, name, value) = (None, SHUTDOWN.to_owned(), None);
            let hidden = StatusChange::Attribute { node, set, name, value };
            status::apply(Arc::make_mut(&mut section), &hidden);
        }
        for node in self.lock_holders.all().filter(|node| self.section.state_of(*node).is_some()) {
            let (name, value) = (pengine::LOCKSPACES_ATTRIBUTE.to_owned(), Some("true".to_owned()));
            let mark = StatusChange::Attribute { node, set: None, name, value };
            status::apply(Arc::make_mut(&mut section), &mark);
        }
        for node in self
            .doubts
            .unproven()
            .iter()
            .copied()
            .filter(|node| !self.nodes.view().members.contains_key(node))
        {
            let (name, presence) = (self.name(node), Presence::Lost);
            status::apply(
                Arc::make_mut(&mut section),
                &StatusChange::Node { node, name, presence },
            );
        }
        let is_out = |node: &NodeId| self.is_cut_off(*node) || self.is_quarantined(*node);
        for node in self.nodes.view().members.keys().copied().filter(is_out) {
            let section = Arc::make_mut(&mut section);
            if self.is_quarantined_in_standby(node) {
                for name in ["standby", pengine::QUARANTINE_ATTRIBUTE] {
                    let (set, name, value) = (None, name.to_owned(), Some("true".to_owned()));
                    status::apply(section, &StatusChange::Attribute { node, set, name, value });
                }
                continue;
            }
            let (name, presence) = (self.name(node), Presence::Down);
            status::apply(section, &StatusChange::ForgetHistory { node });
            status::apply(section, &StatusChange::Node { node, name, presence });
        }
        self.show_absent_remotes(&mut section, self.stops_for_quorum());
        self.show_removed_guests(&mut section);
        self.show_forgotten_remotes(&mut section);
        self.undo_broken_moves(&mut section);
        self.show_superseded_connections(&mut section);
        self.show_orphans_disconnected(&mut section);
        self.show_reconnecting_replicas(&mut section);
        self.show_outdated_links(&mut section);
        self.hide_monitors_of_failed_links(&mut section);
        self.hide_failed_starts(&mut section);
        for node in self.hidden_nodes() {
            status::apply(Arc::make_mut(&mut section), &StatusChange::ForgetHistory { node });
        }
        for (node, resource) in self.second_copies() {
            if self.is_active_elsewhere(node, resource) {
                let uuid = &self.identity.uuid;
                show_success(Arc::make_mut(&mut section), node, resource, "stop", uuid);
            }
        }
        self.show_removed_nodes_last(&mut section);
        section
    }

    /// Returns `true` if this partition must stop resources because it has no quorum.
    pub(super) fn stops_for_quorum(&self) -> bool {
        let options = self.config.options();
        let stops_resources = match options.no_quorum_policy.as_str() {
            "ignore" => false,
            "freeze" => self.has_lost_ticket(),
            "fence" | "suicide" => !(options.fencing && self.nodes.had_quorum()),
            _ => true,
        };
        self.duty() == Duty::Coordinator && !self.nodes.view().quorate && stops_resources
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
                !self.nodes.view().members.contains_key(node) && self.history_of(*node).is_some()
            })
            .filter(|node| {
                self.stops_for_quorum()
                    || (awaits_fencing(*node)
                        && (self.has_lost_ticket() || self.sends_without_ticket(*node)))
            })
            .collect()
    }

    /// Returns `true` if a member was fenced by a device that leaves it running, such as a storage
    /// fence.
    pub(super) fn is_cut_off(&self, node: NodeId) -> bool {
        self.records.get(node).is_some_and(|record| {
            record.state == RecordState::Fenced
                && record.stays
                && self.nodes.view().has_boot(node, record.boot)
        })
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

/// Returns `true` if the last operation of a resource on a node shows that it is active.
pub fn is_active(section: &Element, node: NodeId, resource: &str) -> bool {
    let last = history(section, node, resource).and_then(|history| newest(history, indicates_role));
    last.is_some_and(leaves_active)
}

/// Returns `true` if a resource would be [active](is_active) on a node without its last failure.
pub(super) fn is_active_but_for_failure(section: &Element, node: NodeId, resource: &str) -> bool {
    let counts = |entry: &Element| indicates_role(entry) && !super::history::is_last_failure(entry);
    history(section, node, resource).and_then(|all| newest(all, counts)).is_some_and(leaves_active)
}

fn leaves_active(entry: &Element) -> bool {
    matches!(
        (entry.get("operation").unwrap_or_default(), entry.get("rc-code")),
        ("start" | "demote" | "migrate_from" | "monitor" | "promote", Some("0"))
            | ("monitor", Some("8"))
    )
}

/// Returns `true` if any resource in a node's `<lrm>` element may be active, which means that its
/// last operation does not show it as stopped.
pub(super) fn may_be_active(lrm: &Element) -> bool {
    lrm.descendants().filter(|one| one.name() == "lrm_resource").any(shows_activity)
}

/// Returns `true` if the last operation in a resource's history does not show it as stopped.
pub(super) fn shows_activity(history: &Element) -> bool {
    let is_stopped = |last: &Element| {
        let result = (last.get("operation").unwrap_or_default(), last.get("rc-code"));
        let is_probe = last.get("interval") == Some("0");
        // OCF exit code 7 is "not running", and 5 is "not installed".
        matches!(result, ("stop", Some("0")) | ("monitor", Some("7")))
            || (is_probe && result == ("monitor", Some("5")))
    };
    history.children().any(is_pending)
        || newest(history, indicates_role).is_some_and(|last| !is_stopped(last))
}

/// Returns `true` if any operation of a resource has ended on a node.
pub(super) fn has_history(section: &Element, node: NodeId, resource: &str) -> bool {
    history(section, node, resource)
        .is_some_and(|history| newest(history, indicates_role).is_some())
}

/// Returns the operation history of a resource on a node.
pub(super) fn history<'a>(
    section: &'a Element,
    node: NodeId,
    resource: &str,
) -> Option<&'a Element> {
    let id = node.to_string();
    let state = section.children().find(|state| status::is_state_of(state, &id))?;
    status::history_of(state, resource)
}

pub(super) fn history_mut<'a>(
    section: &'a mut Element,
    node: NodeId,
    resource: &str,
) -> Option<&'a mut Element> {
    let id = node.to_string();
    let all = find_mut(section, |state| status::is_state_of(state, &id))?
        .at_mut(&["lrm", "lrm_resources"])?;
    find_mut(all, |one| one.id() == Some(resource))
}

/// Returns the most recently completed operation for which `counts` returns `true`.
pub(super) fn newest(history: &Element, counts: impl Fn(&Element) -> bool) -> Option<&Element> {
    let entries =
        history.children_named("lrm_rsc_op").filter(|entry| !is_pending(entry) && counts(entry));
    entries.max_by_key(|entry| call_id(entry))
}

/// Returns `true` if the operation's result shows whether the resource is active. Agent-specific
/// actions, such as a backup, do not.
fn indicates_role(entry: &Element) -> bool {
    !matches!(AgentAction::from(entry.get("operation").unwrap_or_default()), AgentAction::Other(_))
}

/// Replaces the history of a resource on a node with one successful `operation`.
pub(super) fn show_success(
    section: &mut Element,
    node: NodeId,
    resource: &str,
    operation: &str,
    uuid: &str,
) {
    let last = history(section, node, resource).and_then(|history| newest(history, |_| true));
    let Some(mut entry) = last.cloned() else { return };
    entry.set("id", format!("{resource}_last_0"));
    entry.set("operation_key", format!("{resource}_{operation}_0"));
    entry.set("operation", operation);
    entry.set("interval", "0");
    entry.set("call-id", (call_id(&entry) + 1).to_string());
    entry.set("rc-code", "0");
    entry.set("op-status", "0");
    let key = format!("0:0:0:{uuid}");
    entry.set("transition-magic", format!("0:0;{key}"));
    entry.set("transition-key", key);
    if let Some(history) = history_mut(section, node, resource) {
        history.retain_children(|_| false);
        history.push(entry);
    }
}
