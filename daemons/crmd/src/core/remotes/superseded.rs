//! Stops the instances of a connection that a newer session has superseded.
//!
//! A remote node serves only its newest session, so an instance on a former router says nothing
//! about the node. The scheduler knows that only while the router's history has the `migrate_from`
//! that names the former router. It would otherwise take the connection for failed or multiply
//! active. Its input therefore shows each such instance as the source of a migration to the router,
//! which lacks only its stop. If the router was fenced and is still a member, the input has no history
//! of it. The instance is then shown as stopped, and the connection starts anew.

use std::sync::Arc;

use cib::{Content, Element};
use model::{NodeId, ResourceId};

use super::facts::Facts;
use super::moves::{has_succeeded, is_operation, is_recurring};
use super::state::Remote;
use crate::core::histories::{history, history_mut, is_active, newest, show_success};
use crate::core::history::is_pending;
use crate::core::link::LinkState;

impl Facts<'_> {
    /// Corrects the scheduler's input for each superseded instance of a connection.
    pub(super) fn show_superseded_connections(&self, section: &mut Arc<Element>) {
        for (_, remote) in self.remotes.listed() {
            let Some(router) = newest_router(remote) else { continue };
            let resource = remote.name().as_str();
            let is_hidden = (self.is_cut_off(router) || self.is_quarantined(router))
                && history(section, router, resource).is_none();
            if !is_hidden && !is_active(section, router, resource) {
                continue;
            }
            for node in self.nodes.nodelist().keys().copied().filter(|node| *node != router) {
                let Some(last) = unstopped_instance(section, node, resource) else { continue };
                if self.has_arrived_from(section, last, router, resource) {
                    continue;
                }
                let responds = self.members.is_responsive(node);
                if responds && !is_hidden {
                    self.show_migrated(Arc::make_mut(section), node, router, resource);
                } else if responds || is_operation(last, "migrate_to") {
                    // The real stop follows once both this node and a router respond.
                    let uuid = &self.identity.uuid;
                    show_success(Arc::make_mut(section), node, resource, "stop", uuid);
                }
            }
        }
    }

    /// Returns `true` if `resource` is a connection, and `node` has a superseded instance of it.
    pub(in crate::core) fn is_superseded(&self, node: NodeId, resource: &ResourceId) -> bool {
        let remote = self.remotes.id(resource.as_str()).and_then(|id| self.remotes.get(id));
        let is_active_on = |router| is_active(self.status(), router, resource.as_str());
        remote.and_then(newest_router).is_some_and(|router| router != node && is_active_on(router))
            && unstopped_instance(self.status(), node, resource.as_str()).is_some()
    }

    /// Returns `true` if `last` is the first half of a migration that `router` has completed.
    fn has_arrived_from(
        &self,
        section: &Element,
        last: &Element,
        router: NodeId,
        resource: &str,
    ) -> bool {
        let is_second_half = |entry: &Element| {
            is_operation(entry, "migrate_from")
                && has_succeeded(entry)
                && entry.get("migrate_source") == last.get("migrate_source")
        };
        is_operation(last, "migrate_to")
            && last.get("migrate_target") == Some(self.name(router).as_str())
            && history(section, router, resource)
                .is_some_and(|all| all.children().any(is_second_half))
    }

    /// Shows both halves of a migration from `source`, as older than the history on `router`.
    fn show_migrated(&self, section: &mut Element, source: NodeId, router: NodeId, resource: &str) {
        let key = format!("0:0:0:{}", self.identity.uuid);
        // Each half is a copy of a real entry, which has the digests of the parameters.
        let half = |node: NodeId, operation: &str| {
            let last = newest(history(section, node, resource)?, |entry| !is_recurring(entry))?;
            let entry = Element::clone(last)
                .with("id", format!("{resource}_{operation}_superseded_{source}"))
                .with("operation_key", format!("{resource}_{operation}_0"))
                .with("operation", operation)
                .with("call-id", "0")
                .with("rc-code", "0")
                .with("op-status", "0")
                .with("transition-key", &key)
                .with("transition-magic", format!("0:0;{key}"))
                .with("migrate_source", self.name(source).as_str())
                .with("migrate_target", self.name(router).as_str());
            Some(entry)
        };
        let halves = half(source, "migrate_to").zip(half(router, "migrate_from"));
        let Some((departure, arrival)) = halves else { return };
        if let Some(all) = history_mut(section, source, resource) {
            all.retain_children(is_pending);
            all.push(departure);
        }
        if let Some(all) = history_mut(section, router, resource) {
            // The scheduler reads the first `migrate_from` that names the source.
            all.content_mut().insert(0, Content::from(arrival));
        }
    }
}

/// Returns the member that has the newest session with a remote node. The connection to a guest
/// follows its container instead.
fn newest_router(remote: &Remote) -> Option<NodeId> {
    let route = remote.route().filter(|route| route.link.state != LinkState::Displaced)?;
    remote.container().is_none().then_some(route.router)
}

/// Returns the last operation of a connection on `node`, if it has left a healthy instance there
/// and nothing but a stop is pending.
fn unstopped_instance<'a>(
    section: &'a Element,
    node: NodeId,
    resource: &str,
) -> Option<&'a Element> {
    let all = history(section, node, resource)?;
    let is_changing = all.children().any(|entry| is_pending(entry) && !is_operation(entry, "stop"));
    newest(all, |entry| !is_recurring(entry) || !has_succeeded(entry))
        .filter(|last| !is_changing && has_succeeded(last) && !is_operation(last, "stop"))
}
