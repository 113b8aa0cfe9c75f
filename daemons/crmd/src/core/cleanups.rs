//! Deletes the history of a resource, so that it is probed again.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::journal::{ClearTrigger, Reason};
use model::{AgentAction, ExecutorCommand, NodeId, ResourceId, base_id};

use super::controller::Controller;
use super::graph::GraphAction;
use super::histories::is_active;
use super::interface::{Cleanup, Effect, Now};
use super::remotes::Remote;
use super::runner::StartOutcome;
use super::shutdown_locks::is_locked;
use super::state::Urgency;
use super::status::{self, StatusChange};
use super::transitions::Busy;

use super::failures::{is_good_probe, resource_on_node};
use super::histories::last_failure_in;

impl Controller {
    /// Clears failures and history at a user's request. The affected resources are probed again.
    pub(super) fn cleanup(&mut self, now: Now, cleanup: &Cleanup, out: &mut Vec<Effect>) {
        if !self.decides() {
            let unconfirmed = vec![self.name(self.identity.me)];
            out.extend(
                cleanup.request.map(|request| Effect::CleanupEnded { request, unconfirmed }),
            );
            return;
        }
        let by = if cleanup.only_failed { ClearTrigger::Cleanup } else { ClearTrigger::Refresh };
        let (mut cleared, busy) = (BTreeSet::new(), self.busy(now));
        for (node, resource, failed) in self.cleanup_targets(cleanup) {
            let prefix = format!("fail-count-{resource}#");
            let counted = self.attributes.names(node).any(|name| name.starts_with(&prefix));
            if cleanup.only_failed && !failed && !counted {
                continue;
            }
            self.clear_counts(node, &resource, cleanup.operation.as_ref(), out);
            if self.carries_remote_node(node, &resource) {
                // Without this history, the scheduler would fence the remote node as lost.
                if self
                    .cluster()
                    .last_failure(node, &resource)
                    .is_some_and(|entry| !is_good_probe(entry))
                {
                    self.forget_last_failure(node, &resource, out);
                }
                self.journal_cleared(now, node, resource.clone(), by, out);
            } else if self.would_hide(&busy, node, &resource)
                || (self.members.is_responsive(node)
                    && self.has_running_migration(now, &resource)
                    && !self.cluster().is_migrating(node, &resource))
            {
                if failed {
                    self.forget_last_failure(node, &resource, out);
                }
                // No probe would find a deleted resource, which still waits for its stop.
                if !self.config.relations().set_of(base_id(resource.as_str())).is_empty() {
                    self.postponed_cleanups.postpone(node, resource.clone(), by);
                }
            } else if !self.facts().hides_resources(node) {
                self.forget_history(now, node, &resource, by, out);
            }
            cleared.insert((node, resource));
        }
        if !cleared.is_empty() {
            self.planning.discard_pending_plan();
            let names: BTreeSet<&ResourceId> = cleared.iter().map(|(_, id)| id).collect();
            let names = names.into_iter().take(5).cloned().collect();
            self.want_plan(now, Urgency::Soon, by.reason(names));
        }
        if let Some(request) = cleanup.request {
            self.confirm_cleanup(now, request, cleared, out);
        }
    }

    /// Deletes the histories whose cleanup has waited for an operation or for their node.
    pub(super) fn resume_cleanups(&mut self, now: Now, out: &mut Vec<Effect>) {
        // A continuation follows the operations that a cleanup waits for.
        let is_due = || {
            self.planning.is_wanted()
                || !self.transitions.awaits_continuation()
                || self.transitions.needs_continuation(self.occupants(now).map(|one| one.resource))
        };
        if !self.postponed_cleanups.nodes().any(|node| self.members.is_responsive(node))
            || !is_due()
            || self.members.unanswered().next().is_some()
        {
            return;
        }
        let busy = self.busy(now);
        for ((node, resource), by) in self.postponed_cleanups.take_all() {
            if !self.members.is_responsive(node) || self.would_hide(&busy, node, &resource) {
                self.postponed_cleanups.postpone(node, resource, by);
            } else if !self.carries_remote_node(node, &resource)
                && self.forget_history(now, node, &resource, by, out)
            {
                self.planning.discard_pending_plan();
                self.want_plan(now, Urgency::Soon, by.reason(vec![resource]));
            }
        }
    }

    /// Drops the postponed cleanups of the active resources that a `new` configuration changes or
    /// deletes. Only their histories show that they need a stop.
    pub(super) fn cancel_outdated_cleanups(&mut self, new: &Element) {
        let Some(old) = self.config.document().filter(|_| !self.postponed_cleanups.is_empty())
        else {
            return;
        };
        let (old, new, section) = (primitives(old), primitives(new), self.section.element());
        self.postponed_cleanups.keep_only(|node, resource| {
            let id = base_id(resource.as_str());
            !is_active(section, node, resource.as_str())
                || old.get(id).is_some_and(|old| new.get(id) == Some(old))
        });
    }

    /// Returns `true` if an active resource could not be probed at once after a cleanup. It would
    /// look stopped, and have no monitor. A pending operation shows it as active, unless it is a stop.
    fn would_hide(&self, busy: &Busy, node: NodeId, resource: &ResourceId) -> bool {
        busy.contains(base_id(resource.as_str()))
            && self.members.is_responsive(node)
            && is_active(self.status(), node, resource.as_str())
            && !self
                .in_flight
                .of(node, resource)
                .any(|(key, _)| key.changes_state() && !key.is(&AgentAction::Stop))
    }

    /// Returns the nodes and resources that a cleanup request selects, each with `true` if its
    /// history contains a failure.
    fn cleanup_targets(&self, cleanup: &Cleanup) -> Vec<(NodeId, ResourceId, bool)> {
        let wanted = cleanup.resource.as_ref().map(|id| {
            let parts = self.config.document().map(|all| pengine::history_ids(all, id.as_str()));
            let mut ids: BTreeSet<_> =
                parts.into_iter().flatten().chain([id.to_string()]).collect();
            // The connection to a guest is a part of the resource that contains it.
            let is_inside =
                |one: &&Remote| one.container().is_some_and(|id| ids.contains(id.as_str()));
            let guests = self.remotes.listed().map(|(_, remote)| remote).filter(is_inside);
            let connections: Vec<_> = guests.map(|guest| guest.name().to_string()).collect();
            ids.extend(connections);
            ids
        });
        // The ID of a cloned primitive also selects its numbered instances.
        let is_selected = |id: &str| {
            wanted.as_ref().is_none_or(|ids| ids.contains(id) || ids.contains(base_id(id)))
        };
        let mut targets = Vec::new();
        for state in self.status().children() {
            let Some(node) = status::node_of(state) else {
                continue;
            };
            if cleanup.node.is_some_and(|only| only != node) {
                continue;
            }
            let resources = state.at(&["lrm", "lrm_resources"]);
            for history in resources.into_iter().flat_map(Element::children) {
                let Some(id) = history.id() else { continue };
                // Only a request that names the node releases a shutdown lock.
                if is_selected(id) && (cleanup.node.is_some() || !is_locked(history)) {
                    let failed =
                        last_failure_in(history).is_some_and(|entry| !is_good_probe(entry));
                    targets.push((node, ResourceId::from(id), failed));
                }
            }
            // A fail count outlives the history that a restarted executor has lost.
            let counted = self
                .attributes
                .names(node)
                .filter_map(|name| Some(name.strip_prefix("fail-count-")?.rsplit_once('#')?.0));
            let lacks_history = |id: &&str| status::history_of(state, id).is_none();
            let counted: BTreeSet<_> =
                counted.filter(|id| is_selected(id)).filter(lacks_history).collect();
            targets.extend(counted.into_iter().map(|id| (node, ResourceId::from(id), false)));
        }
        targets
    }

    /// Executes a transition's action to delete a resource's history on a node.
    pub(super) fn forget_resource(
        &mut self,
        now: Now,
        action: &GraphAction,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let Some((node, resource)) = resource_on_node(action) else { return StartOutcome::Failed };
        if self.is_reporting(node)
            || (self.is_busy(node, &resource) && self.members.is_responsive(node))
        {
            return StartOutcome::NotYet; // the result would restore the history
        }
        // The resource of a surplus replica is an orphan with the same ID as those in the others.
        let runs_in_guest =
            self.facts().is_guest(node) && is_active(self.status(), node, resource.as_str());
        let history =
            self.cluster().resource_history(node, &resource).zip(action.resource.as_ref());
        let has_new_agent = history.is_some_and(|(old, new)| {
            ["class", "provider", "type"].map(|name| old.get(name))
                != [Some(new.class.as_str()), new.provider.as_deref(), Some(new.kind.as_str())]
        });
        let is_deleted = !runs_in_guest
            && !self.facts().is_last_trace(&resource)
            && self.forget_history(now, node, &resource, ClearTrigger::Plan, out);
        if is_deleted && has_new_agent {
            // The new agent may find the resource active, so the start is left to a plan with probes.
            self.want_plan(now, Urgency::Now, Reason::AgentChanged(resource));
            return StartOutcome::InFlight;
        }
        StartOutcome::Done
    }

    /// Returns `true` if a node's history is on its way. It would restore what is deleted meanwhile.
    fn is_reporting(&self, node: NodeId) -> bool {
        self.members.get(node).is_some_and(|one| one.awaits_history() && !one.is_silent())
    }

    /// Deletes a resource's history on one node from the status section and the executor, so that
    /// it is probed again. Returns `false` if that is impossible or must wait.
    pub(super) fn forget_history(
        &mut self,
        now: Now,
        node: NodeId,
        resource: &ResourceId,
        by: ClearTrigger,
        out: &mut Vec<Effect>,
    ) -> bool {
        let has_lock = self.cluster().resource_history(node, resource).is_some_and(is_locked);
        if self.shows_left_running(node) && !has_lock {
            return false; // no probe can follow while the node is away
        }
        let awaits_fencing =
            self.config.options().fencing && self.absent_target(node, resource).is_some();
        // A silent member may still send the history that it was asked for.
        let awaits_history = self.members.get(node).is_some_and(|one| one.awaits_history());
        if awaits_fencing || awaits_history || self.has_running_migration(now, resource) {
            self.postponed_cleanups.postpone(node, resource.clone(), by);
            return false;
        }
        let (remotes, cluster) = self.remotes_and_cluster();
        remotes.keep_cleared_history(cluster, node, resource);
        self.abandon_migration(node, resource);
        let target = self.migration_target(node, resource);
        self.emit(StatusChange::ForgetResource { node, resource: resource.clone() }, out);
        self.end_recurring(node, resource);
        self.restore_pending(now, node, resource, out);
        if self.members.get(node).is_some() {
            let resource = resource.clone();
            self.command(node, out, |authority| ExecutorCommand::Forget {
                authority,
                resource,
                operation: None,
            });
        }
        self.journal_cleared(now, node, resource.clone(), by, out);
        // Only the deleted history showed that the resource may have arrived on the target.
        if let Some(target) = target.filter(|target| !self.carries_remote_node(*target, resource)) {
            self.forget_history(now, target, resource, by, out);
        }
        true
    }
}

fn primitives(document: &Element) -> BTreeMap<&str, &Element> {
    let all = document.descendants().filter(|one| one.name() == "primitive");
    all.filter_map(|one| Some((one.id()?, one))).collect()
}
