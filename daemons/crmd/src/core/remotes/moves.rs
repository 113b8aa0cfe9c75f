//! Prevents the fencing of a healthy remote node when a move of its connection is interrupted.
//!
//! The scheduler takes such a connection for failed, or for active on two nodes. But the first half
//! of the migration changes nothing, and the routers' reports say where the connection is.

use std::sync::Arc;

use cib::Element;
use model::journal::Reason;
use model::{AgentAction, NodeId, OcfCode, OpRecord, ResourceId};

use super::facts::Facts;
use super::interface::Request;
use super::state::Remote;
use crate::core::histories::{history, history_mut, is_active, newest, show_success};
use crate::core::history::find_mut;
use crate::core::interface::{Duty, Now};
use crate::core::link::LinkState;
use crate::core::status::StatusChange;

impl Facts<'_> {
    /// Corrects the scheduler's input for each connection whose migration is incomplete.
    pub(super) fn undo_broken_moves(&self, section: &mut Arc<Element>) {
        for (_, remote) in self.remotes.listed().filter(|(_, one)| one.container().is_none()) {
            let Some(router) = remote.route().map(|route| route.router) else { continue };
            let resource = remote.name().as_str();
            for node in self.nodes.nodelist().keys().copied() {
                if !ends_with(section, node, resource, "migrate_to") {
                    continue;
                }
                if node == router && !self.is_arriving(section, resource) {
                    self.undo_move(Arc::make_mut(section), router, resource);
                } else if ends_with(section, router, resource, "start") {
                    // The connection was started anew without waiting for the fencing of `node`.
                    let uuid = &self.identity.uuid;
                    show_success(Arc::make_mut(section), node, resource, "stop", uuid);
                } else if let Some(all) = history_mut(Arc::make_mut(section), node, resource) {
                    // A monitor that was started while the move was undone would show the
                    // connection as active on its former router.
                    all.retain_children(|entry| !is_recurring(entry) || !has_succeeded(entry));
                }
            }
        }
    }

    /// Returns `true` if a router that has since been lost took a remote node from a member.
    ///
    /// The member's connection is useless, but the remote node has not failed. This does not apply
    /// to a guest, whose connection belongs on its host.
    pub(super) fn is_orphaned(&self, remote: &Remote) -> bool {
        self.duty() == Duty::Dc
            && remote.container().is_none()
            && remote.route().is_some_and(|route| route.link.state == LinkState::Displaced)
    }

    /// Shows the connection to each orphaned remote node as stopped, so that it is started again.
    pub(super) fn show_orphans_disconnected(&self, section: &mut Arc<Element>) {
        for (node, remote) in self.remotes.listed() {
            let is_due = self.is_orphaned(remote) && !self.is_moving(remote);
            let Some(router) = self.router(node).filter(|_| is_due) else { continue };
            let resource = remote.name().as_str();
            let last = history(section, router, resource).and_then(|all| newest(all, |_| true));
            if last.is_some_and(has_succeeded) {
                show_success(Arc::make_mut(section), router, resource, "stop", &self.identity.uuid);
            }
        }
    }

    /// Records a connection as started again once its migration is abandoned and no target has a
    /// trace of it. Tools would otherwise show the connection as failed.
    pub(super) fn close_abandoned_move(&self, now: Now, node: NodeId, out: &mut Vec<Request>) {
        let remote =
            self.remotes.get(node).filter(|one| one.container().is_none() && self.is_idle());
        let Some((remote, router)) = remote.zip(self.router(node)) else { return };
        let resource = ResourceId::from(remote.name().as_str());
        let entry = |node: NodeId, operation: &str| {
            let all = self.resource_history(node, &resource)?;
            all.children().find(|entry| is_operation(entry, operation))
        };
        let Some(half) = entry(router, "migrate_to") else { return };
        if !ends_with(self.status(), router, resource.as_str(), "migrate_to")
            || self.nodes.nodelist().keys().any(|other| entry(*other, "migrate_from").is_some())
        {
            return;
        }
        let Some(record) = self.reported_failure(now, router, &resource) else { return };
        let record = OpRecord {
            action: AgentAction::Start,
            call_id: half.get("call-id").and_then(|id| id.parse().ok()).unwrap_or(record.call_id),
            op_digest: half.get("op-digest").unwrap_or_default().to_owned(),
            rc: OcfCode::Ok.code(),
            exit_reason: String::new(),
            ..record
        };
        out.push(Request::Status(StatusChange::Operation {
            node: router,
            record,
            migration: None,
        }));
    }

    /// Deletes the failures and abandoned moves of a working connection on its former routers, which
    /// are then probed.
    ///
    /// The scheduler would fence the remote node for them, although they say nothing about it.
    pub(super) fn clear_former_routers(&self, node: NodeId, out: &mut Vec<Request>) {
        let remote = self.remotes.get(node).filter(|one| one.container().is_none());
        let Some((remote, router)) = remote.zip(self.router(node)) else { return };
        let resource = ResourceId::from(remote.name().as_str());
        let last_on =
            |node: NodeId| self.resource_history(node, &resource).and_then(last_operation);
        let router_ends_with =
            |operation| last_on(router).is_some_and(|last| is_done(last, operation));
        let has_failed = |last: &Element| {
            // The failure of a move that is merely undone must keep the connection from that target.
            !has_succeeded(last)
                && (is_recurring(last)
                    || is_operation(last, "start")
                    || (is_operation(last, "migrate_from") && !router_ends_with("migrate_to")))
        };
        let is_outdated = |other: &NodeId| {
            last_on(*other).is_some_and(|last| {
                has_failed(last) || (is_done(last, "migrate_to") && router_ends_with("start"))
            })
        };
        let members = self.nodes.cluster_view().members.keys().copied();
        let former = members.filter(|other| *other != router && self.members.is_responsive(*other));
        let former: Vec<NodeId> = former.filter(is_outdated).collect();
        if former.is_empty()
            || self.is_moving(remote)
            || !is_active(self.status(), router, resource.as_str())
        {
            return;
        }
        for other in former {
            let replan = Some(Reason::RouterChanged(resource.clone()));
            out.push(Request::ForgetHistory {
                member: other,
                connection: resource.clone(),
                replan,
            });
        }
    }

    /// Returns `true` if a responsive member has completed the second half of a migration.
    fn is_arriving(&self, section: &Element, resource: &str) -> bool {
        self.nodes.cluster_view().members.keys().any(|node| {
            self.members.is_responsive(*node) && ends_with(section, *node, resource, "migrate_from")
        })
    }

    /// Shows a connection as started on its router, and hides all attempts to take it over.
    fn undo_move(&self, section: &mut Element, router: NodeId, resource: &str) {
        let is_half = |entry: &Element| is_operation(entry, "migrate_to") && has_succeeded(entry);
        let entry = history_mut(section, router, resource).and_then(|all| find_mut(all, is_half));
        if let Some(entry) = entry {
            entry.set("operation", "start");
            entry.set("operation_key", format!("{resource}_start_0"));
            entry.unset("migrate_source");
            entry.unset("migrate_target");
        }
        for node in self.nodes.nodelist().keys().filter(|node| **node != router) {
            if let Some(all) = history_mut(section, *node, resource) {
                all.retain_children(|entry| !is_operation(entry, "migrate_from"));
            }
        }
    }
}

/// Returns `true` if a successful `operation` is the last one of a resource on a node, apart from
/// recurring monitors.
fn ends_with(section: &Element, node: NodeId, resource: &str, operation: &str) -> bool {
    let last = history(section, node, resource).and_then(last_operation);
    last.is_some_and(|last| is_done(last, operation))
}

/// Returns the newest entry of a history that is not a successful recurring monitor.
fn last_operation(history: &Element) -> Option<&Element> {
    newest(history, |entry| !is_recurring(entry) || !has_succeeded(entry))
}

fn is_done(entry: &Element, operation: &str) -> bool {
    is_operation(entry, operation) && has_succeeded(entry)
}

pub(super) fn is_operation(entry: &Element, operation: &str) -> bool {
    entry.get("operation") == Some(operation)
}

pub(super) fn is_recurring(entry: &Element) -> bool {
    entry.get("interval").is_some_and(|interval| interval != "0")
}

pub(super) fn has_succeeded(entry: &Element) -> bool {
    entry.get("rc-code") == Some("0")
}
