//! Keeps track of a resource whose live migration is unfinished.
//!
//! Until `migrate_from` has run, only the `migrate_to` in the source's history shows that the
//! resource may be active on the target. That entry must not disappear before the target has been
//! stopped, probed or fenced. If the source must stop earlier, the entry of that stop names the
//! target instead.
//!
//! If the source is lost before this DC has its history, any member may be the target. The resource
//! is then probed on all of them before it starts. Their histories stay, with the failures in them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Element;
use model::journal::{ClearTrigger, Reason};
use model::{AgentAction, NodeId, ResourceId, base_id};

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::graph::{ActionId, TransitionGraph};
use super::histories::{is_active, may_be_active, newest};
use super::history::{call_id, is_last_failure, is_pending, is_probe_entry};
use super::in_flight::{OperationKey, executing_node};
use super::interface::{Effect, Now};
use super::state::Urgency;
use super::status;
use super::transitions::Occupant;

/// The time for which a partition without quorum looks for machines that arrive unannounced.
const SEARCH_MS: u64 = 600_000;

impl Controller {
    /// Returns the entry of `migrate_to` if that is the last operation of a resource on `source`.
    fn departure_entry(&self, source: NodeId, resource: &ResourceId) -> Option<&Element> {
        let mut entries = self.cluster().resource_history(source, resource)?.children();
        entries.find(|one| one.get("operation") == Some("migrate_to") && !is_last_failure(one))
    }

    /// Returns the source and the target of an unfinished migration. That of a connection moves
    /// nothing, so it does not count.
    fn departure(&self, source: NodeId, resource: &ResourceId) -> Option<(&str, &str)> {
        let stop = || {
            self.cluster()
                .resource_history(source, resource)?
                .children()
                .find(|one| is_early_stop(one))
        };
        ends(self.departure_entry(source, resource).or_else(stop)?)
            .filter(|_| self.remotes.any_id(resource.as_str()).is_none())
    }

    /// Returns the target of an unfinished migration if it does not respond and is not fenced.
    pub(super) fn absent_target(&self, source: NodeId, resource: &ResourceId) -> Option<NodeId> {
        let (_, name) =
            self.departure(source, resource).filter(|(_, name)| !self.responds(name))?;
        let listed =
            self.nodes.nodelist().iter().find(|(_, one)| one.as_str().eq_ignore_ascii_case(name));
        let target = listed.map(|(node, _)| *node).or_else(|| self.remotes.any_id(name))?;
        (!self.config.options().fencing || !self.facts().is_empty(target)).then_some(target)
    }

    /// Returns `true` if an unfinished migration may have brought a resource to an absent node.
    pub fn is_absent_target(&self, node: NodeId) -> bool {
        self.nodes.nodelist().keys().chain(self.nodes.view().members.keys()).any(|source| {
            let mut resources = self.cluster().histories_on(*source).filter_map(Element::id);
            resources.any(|id| self.absent_target(*source, &id.into()) == Some(node))
        })
    }

    /// Returns `true` if a resource is migrating to `node`, whose history does not show that yet.
    pub(super) fn awaits_migration(&self, node: NodeId) -> bool {
        let sources = self.nodes.view().members.keys();
        let histories = sources.flat_map(|source| self.cluster().histories_on(*source));
        histories.filter_map(Element::id).any(|id| self.is_migration_target(node, &id.into()))
    }

    /// Gives up a migration whose target is absent, and has that target probed when it returns.
    pub(super) fn abandon_migration(
        &mut self,
        source: NodeId,
        resource: &ResourceId,
    ) -> Option<NodeId> {
        let target = self.absent_target(source, resource)?;
        self.postponed_cleanups.postpone(target, resource.clone(), ClearTrigger::Plan);
        Some(target)
    }

    fn is_related_to_lost_ticket(&self, resource: &ResourceId) -> bool {
        let losses = self.ticket_losses();
        let related = self.config.relations().set_of(base_id(resource.as_str()));
        related.iter().any(|id| losses.stopped.contains(id) || losses.demoted.contains(id))
    }

    /// Returns `true` if a resource whose ticket is lost may still arrive from `source`.
    pub(super) fn sends_without_ticket(&self, source: NodeId) -> bool {
        self.section.pending_by_node().any(|(node, one)| {
            node == source
                && self.migration_target(node, &one.resource).is_some()
                && self.is_related_to_lost_ticket(&one.resource)
        })
    }

    fn responds(&self, name: &str) -> bool {
        self.cluster().member_named(name).is_some_and(|node| self.members.is_responsive(node))
    }

    /// Makes the status section show all targets of unfinished migrations to the next plan.
    pub(super) fn reveal_targets(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.planning.change().is_some() || self.transitions.needs_recheck() {
            for source in self.hidden_nodes() {
                self.fail_known_targets(now, source, out);
            }
        }
        self.probe_returned_targets(now, out);
        if self.migrations.take_doubt() {
            self.probe_possible_targets();
        }
        let interval_ms = self.arrival_interval_ms(now);
        if self.may_miss_arrival(now) && self.migrations.take_search(now.monotonic, interval_ms) {
            self.probe_migratable(&[]);
        }
    }

    /// Returns the time until the next look for a late arrival. It grows with the time since this
    /// node took over.
    pub(super) fn arrival_interval_ms(&self, now: Now) -> u64 {
        (now.monotonic.since(self.mandate.since()) / 2).clamp(1_000, 30_000)
    }

    /// Returns `true` if a partition without quorum may be the target of a migration that it has
    /// never heard of. The former DC may have begun one after its last message had arrived.
    pub(super) fn may_miss_arrival(&self, now: Now) -> bool {
        self.cluster().stops_for_quorum()
            && now.monotonic.since(self.mandate.since()) < SEARCH_MS
            && !self.hidden_nodes().is_empty()
            && self.migratable().iter().any(|id| self.remotes.any_id(id).is_none())
    }

    /// Returns `true` if a resource may still arrive from a node whose history plans do not see.
    pub(super) fn expects_arrival(&self) -> bool {
        let hidden = self.hidden_nodes();
        self.section.pending_by_node().any(|(node, one)| {
            hidden.contains(&node) && self.migration_target(node, &one.resource).is_some()
        })
    }

    /// Returns the resources for which the configuration may allow a live migration.
    pub(super) fn migratable(&self) -> Vec<String> {
        self.config.document().map(|all| pengine::relations::migratable(all)).unwrap_or_default()
    }

    /// Lets the next plan probe each migratable resource that no history shows as active. The copy of
    /// the status section that a new DC begins with may be outdated or empty.
    fn probe_possible_targets(&mut self) {
        let members = self.nodes.view().members.keys().copied();
        let silent: Vec<_> = members.filter(|node| !self.members.is_responsive(*node)).collect();
        // A lost node may return before it is fenced.
        let is_lost =
            |one: &&NodeRecord| one.may_run() && !self.nodes.view().members.contains_key(&one.node);
        let lost: Vec<_> = self.records.all().filter(is_lost).map(|one| one.node).collect();
        self.migrations.doubt_again_for(silent.into_iter().chain(lost));
        // A resource that a stopped node has left running may have migrated to a member.
        let nodes = self.nodes.nodelist().keys().copied();
        let others: Vec<_> = nodes.filter(|node| !self.shows_left_running(*node)).collect();
        self.probe_migratable(&others);
    }

    /// Requires a probe of each migratable resource on all members, unless the history of a
    /// responsive member or of one of the `others` shows it as active.
    fn probe_migratable(&mut self, others: &[NodeId]) {
        let members: Vec<_> = self.nodes.view().members.keys().copied().collect();
        let sequence = self.mandate.next_sequence();
        for resource in self.migratable().into_iter().map(ResourceId::from) {
            // A failed probe does not show where the resource is.
            let has_failed_probe = |node: NodeId| {
                let last =
                    self.cluster().resource_history(node, &resource).and_then(last_one_time_result);
                last.is_some_and(|last| {
                    is_probe_entry(last) && !matches!(last.get("rc-code"), Some("0" | "7" | "8"))
                })
            };
            let responsive = members.iter().filter(|node| self.members.is_responsive(**node));
            let mut nodes = responsive.chain(others);
            if self.remotes.any_id(resource.as_str()).is_some()
                || nodes.any(|node| self.needs_stop(*node, &resource) && !has_failed_probe(*node))
            {
                continue;
            }
            for node in members.iter().copied() {
                if !self.config.options().fencing {
                    // The probe replaces the entry that names an absent target.
                    self.abandon_migration(node, &resource);
                }
                self.migrations.require_probe(node, resource.clone(), sequence);
            }
        }
    }

    /// Marks the histories that await a probe in the scheduler's input. The scheduler then orders
    /// the start of the resource after these probes.
    ///
    /// A history that does not end with a stop or a probe needs no mark, because the resource is
    /// stopped there before it starts. An entry that names an absent target stays until its fencing.
    pub(super) fn show_unverified(&self, section: &mut Arc<Element>) {
        let is_inactive = |last: &Element| match last.get("rc-code") {
            Some("0") => last.get("operation") == Some("stop"),
            Some(_) | None => is_probe_entry(last),
        };
        for (node, resource) in self.migrations.unverified() {
            let last =
                self.cluster().resource_history(node, resource).and_then(last_one_time_result);
            let awaits_fencing =
                self.config.options().fencing && self.absent_target(node, resource).is_some();
            if last.is_some_and(is_inactive)
                && !awaits_fencing
                && let Some(history) = status::find_resource(Arc::make_mut(section), node, resource)
            {
                history.set(pengine::UNVERIFIED_ATTRIBUTE, "true");
            }
        }
    }

    /// Returns `true` if the history on a node shows a resource as active or failed.
    fn needs_stop(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.cluster().resource_history(node, resource).is_some_and(|history| {
            let is_open = |failure: &Element| {
                failure.get("operation") == Some(AgentAction::ReportedFailure.name())
                    && history.children().all(|one| call_id(one) <= call_id(failure))
            };
            may_be_active(history)
                || self.cluster().last_failure(node, resource).is_some_and(is_open)
        })
    }

    /// Lets the next plan probe both ends of each abandoned migration whose target is back.
    fn probe_returned_targets(&mut self, now: Now, out: &mut Vec<Effect>) {
        let has_returned = |entry: &Element| {
            is_early_stop(entry)
                && entry.get("rc-code") == Some("0")
                && ends(entry).is_some_and(|(_, target)| self.responds(target))
        };
        let sources =
            self.nodes.view().members.keys().filter(|node| self.members.is_responsive(**node));
        let abandoned = sources.flat_map(|source| {
            let histories =
                self.cluster().histories_on(*source).filter(|all| all.children().any(has_returned));
            histories.filter_map(|all| Some((*source, ResourceId::from(all.id()?))))
        });
        for (source, resource) in abandoned.collect::<Vec<_>>() {
            self.forget_history(now, source, &resource, ClearTrigger::Plan, out);
        }
    }

    /// Returns the stops in a plan that are all that is left of a successful migration, or of
    /// another change of a connection's router.
    pub(super) fn source_stops(&self, graph: &TransitionGraph) -> Vec<ActionId> {
        let has_arrived = |OperationKey { node, resource, .. }: OperationKey| {
            let entry =
                self.departure_entry(node, &resource).filter(|one| one.get("rc-code") == Some("0"));
            let target =
                entry.and_then(ends).and_then(|(_, target)| self.cluster().member_named(target));
            let is_on_target = |target| is_active(self.status(), target, resource.as_str());
            self.members.is_responsive(node)
                && (target.is_some_and(is_on_target) || self.facts().is_superseded(node, &resource))
        };
        let stops = graph.actions.values().filter(|action| action.runs(&AgentAction::Stop));
        stops
            .filter(|one| OperationKey::of_action(one).is_some_and(has_arrived))
            .map(|one| one.id)
            .collect()
    }

    /// Returns the member to which a resource may have migrated from `source`.
    pub(super) fn migration_target(&self, source: NodeId, resource: &ResourceId) -> Option<NodeId> {
        self.cluster().member_named(self.departure(source, resource)?.1)
    }

    /// Returns `true` if a resource may have arrived on `node` without an entry in its history.
    pub(super) fn is_migration_target(&self, node: NodeId, resource: &ResourceId) -> bool {
        let mut sources = self.nodes.view().members.keys().chain(self.nodes.nodelist().keys());
        sources.any(|source| self.migration_target(*source, resource) == Some(node))
    }

    /// Returns the migrations whose source is lost or silent. They go on until it is fenced, but a
    /// lost ticket cannot wait for that.
    pub(super) fn lost_migrations(&self) -> impl Iterator<Item = Occupant<'_>> {
        let can_fence = self.config.options().fencing && self.nodes.view().quorate;
        let pending = self.section.pending_by_node().take_while(move |_| can_fence);
        pending
            .filter(|(_, one)| one.action == AgentAction::MigrateTo.name())
            .filter(|(node, _)| {
                !self.members.is_responsive(*node) && !self.cluster().is_cut_off(*node)
            })
            .filter(|(_, one)| !self.is_related_to_lost_ticket(&one.resource))
            .filter_map(|(node, one)| {
                let migration = Some(self.departure(node, &one.resource)?);
                let resource = base_id(one.resource.as_str());
                Some(Occupant { resource, node, migration, relations: self.config.relations() })
            })
    }

    /// Records a failure on the target of each unfinished migration from `source`, so that the next
    /// plan stops the resource there. Call this before the source's history ceases to count.
    pub(super) fn fail_migrations_from(&mut self, now: Now, source: NodeId, out: &mut Vec<Effect>) {
        let is_empty =
            |one: &NodeRecord| one.state == RecordState::Clean && one.left_running.is_empty();
        if !self.records.get(source).is_none_or(is_empty)
            && self.migrations.note_loss(source)
            && !self.migratable().is_empty()
        {
            self.want_plan(now, Urgency::Now, Reason::OperationsUnknown(self.name(source)));
        }
        // A probe that has waited for the fencing of a target must precede the start.
        let names_target = |(node, id): (NodeId, &ResourceId)| self.departure(node, id).is_some();
        if self.migrations.unverified().any(names_target) {
            self.want_plan(now, Urgency::Now, Reason::SourceGone(self.name(source)));
        }
        self.fail_known_targets(now, source, out);
    }

    fn fail_known_targets(&mut self, now: Now, source: NodeId, out: &mut Vec<Effect>) {
        let departs = |history: &&Element| history.children().any(|entry| ends(entry).is_some());
        let resources = self.cluster().histories_on(source).filter(departs).filter_map(Element::id);
        for resource in resources.map(ResourceId::from).collect::<Vec<_>>() {
            let Some(target) = self.migration_target(source, &resource) else { continue };
            let entries = self.cluster().resource_history(target, &resource).into_iter();
            // A pending stop settles nothing, because it may still be withdrawn.
            let settles = |one: &Element| is_pending(one) && one.get("operation") != Some("stop");
            if entries.flat_map(Element::children).any(settles)
                || self.is_active_elsewhere(source, resource.as_str())
            {
                continue;
            }
            let reason = Reason::SourceLost(self.name(source), resource.clone());
            self.fail_on_target(now, target, &resource, reason, out);
        }
    }

    /// Records a failure on each target that a plan overlooks, and discards that plan. The scheduler
    /// stops only the source if `migrate_from` cannot run, or if the nodes' clocks mislead it.
    pub(super) fn fail_overlooked_targets(
        &mut self,
        now: Now,
        graph: &TransitionGraph,
        out: &mut Vec<Effect>,
    ) {
        let actions = graph
            .actions
            .values()
            .filter(|one| one.runs(&AgentAction::Stop) || one.runs(&AgentAction::MigrateFrom));
        let planned: BTreeSet<_> = actions
            .filter_map(OperationKey::of_action)
            .map(|key| (key.node, key.resource))
            .collect();
        for (source, resource) in &planned {
            let Some(departure) = self.departure_entry(*source, resource) else { continue };
            let Some(target) = self.migration_target(*source, resource) else { continue };
            let is_known = self.needs_stop(target, resource)
                || departure
                    .get("transition-key")
                    .is_some_and(|key| self.migrations.is_settled(resource, key));
            // The plan's actions on a migrating resource are left out anyway.
            if !is_known
                && !self.transitions.was_migrating(resource.as_str())
                && !planned.contains(&(target, resource.clone()))
                && self.members.is_responsive(target)
                && !self.cluster().is_cut_off(target)
            {
                let reason = Reason::MigrationIncomplete(resource.clone());
                self.fail_on_target(now, target, resource, reason, out);
            }
        }
    }

    /// Records a stop that this DC has requested, if it follows a migration to `node`.
    pub(super) fn note_stop_on_target(&mut self, node: NodeId, resource: &ResourceId) {
        let mut sources = self.nodes.view().members.keys();
        let source = sources.find(|source| self.migration_target(**source, resource) == Some(node));
        let departure = source.and_then(|source| self.departure_entry(*source, resource));
        if let Some(key) =
            departure.filter(|one| !is_pending(one)).and_then(|one| one.get("transition-key"))
        {
            self.migrations.settle(resource.clone(), key.to_owned());
        }
    }

    fn fail_on_target(
        &mut self,
        now: Now,
        target: NodeId,
        resource: &ResourceId,
        reason: Reason,
        out: &mut Vec<Effect>,
    ) {
        let Some(mut record) = self.cluster().reported_failure(now, target, resource) else {
            // An absent target may bring an outdated history when it joins, so probe it then.
            if !self.members.is_responsive(target) {
                self.postponed_cleanups.postpone(target, resource.clone(), ClearTrigger::Plan);
            }
            return;
        };
        record.exit_reason = reason.to_string();
        // A probe would take a partly received machine for a running one.
        self.postponed_cleanups.cancel(target, resource);
        self.cluster().date_after_history(target, &mut record);
        self.emit_operation(target, record, out);
        self.want_plan(now, Urgency::Now, reason);
    }

    /// Makes the stop on the source of an unfinished migration wait for the stop on its target, or
    /// for the target's fencing. A lost target may return before it is fenced. A lost ticket cannot
    /// wait for a fencing.
    pub(super) fn stop_targets_first(&self, graph: &mut TransitionGraph) {
        let stops = graph.actions.values().filter(|action| action.runs(&AgentAction::Stop));
        let stops: BTreeMap<_, _> =
            stops.filter_map(|one| Some((OperationKey::of_action(one)?, one.id))).collect();
        let fencings = graph.actions.values().filter(|action| action.is_fencing());
        let fencings: BTreeMap<_, _> = fencings
            .filter_map(|one| Some((self.name(executing_node(one)?).to_string(), one.id)))
            .collect();
        for (key, on_source) in &stops {
            let target = self.migration_target(key.node, &key.resource);
            let fencing = self
                .departure(key.node, &key.resource)
                .and_then(|(_, name)| fencings.get(name))
                .filter(|_| !self.is_related_to_lost_ticket(&key.resource));
            let on_target =
                fencing.or_else(|| stops.get(&OperationKey { node: target?, ..key.clone() }));
            if let Some(on_target) = on_target
                && !graph.with_inputs(vec![*on_target]).contains(on_source)
                && let Some(synapse) =
                    graph.synapses.iter_mut().find(|one| one.actions.contains(on_source))
            {
                synapse.inputs.push(*on_target);
            }
        }
    }

    /// Returns `true` while a resource's migration is unfinished and the controller is at work on it.
    pub(super) fn has_running_migration(&self, now: Now, resource: &ResourceId) -> bool {
        let id = base_id(resource.as_str());
        self.nodes
            .view()
            .members
            .keys()
            .chain(self.nodes.nodelist().keys())
            .any(|node| self.cluster().is_migrating(*node, resource))
            && (self.expects_arrival()
                || !self.planning.is_idle()
                || self.transitions.is_awaited(id)
                || self.transitions.will_act_on(id)
                || self.occupants(now).any(|one| one.resource == id))
    }
}

/// Returns the newest result of a one-time operation in a history. The entry of the last failure
/// does not count, because it repeats a result or was recorded without an operation.
fn last_one_time_result(history: &Element) -> Option<&Element> {
    newest(history, |one| one.get("interval") == Some("0") && !is_last_failure(one))
}

/// Returns `true` for the entry of a stop that has abandoned a migration.
fn is_early_stop(entry: &Element) -> bool {
    entry.get("operation") == Some("stop") && ends(entry).is_some() && !is_last_failure(entry)
}

/// Returns the source and the target in the history entry of a migration.
pub(super) fn ends(entry: &Element) -> Option<(&str, &str)> {
    entry.get("migrate_source").zip(entry.get("migrate_target"))
}
