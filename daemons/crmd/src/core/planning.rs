//! Decides when to run the scheduler, batches changes, and discards stale plans.
//!
//! [`super::transitions`] has the rule for plans that overlap. Apart from it, these delays apply:
//!
//! - A new DC starts and promotes nothing until every member that may run resources has sent its
//!   history, because the previous DC may have started anything there. Without fencing, that wait
//!   has a deadline. If a history arrives during planning, the plan is discarded.
//! - A remote node without a connection delays the resources that could be active there, except for
//!   what connections need.
//! - A promotion waits for the probes of its resource on all nodes, because a probe may find a
//!   promoted instance. The scheduler does not add this ordering itself.
//! - A node leaves only when no operation is running on it. If its history has been cleaned up,
//!   nothing else would show that such an operation is starting a resource.
//! - A resource that fails again within two seconds is recovered one second later, so that a broken
//!   agent cannot keep its node busy.
//! - A change of a node attribute triggers a plan only if a rule, a constraint or a score depends
//!   on the attribute. Agents that measure something change their attributes every second.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::journal::{ActionList, JournalEvent, PlannedAction, Reason};
use model::{AgentAction, Monotonic, NodeId, NodeName, ResourceId, WallTime};

use super::controller::Controller;
use super::entry::NodeRecord;
use super::graph::{ActionKind, GraphAction, TransitionGraph};
use super::interface::{Effect, Now, Severity};
use super::remotes;
use super::runner::{ActionState, Runner};
use super::state::Urgency;
use super::task::Task;
use super::transitions::Terms;

/// The time for which changes are batched before planning, so that a burst of changes causes few
/// plans.
const BATCH_DELAY_MS: u64 = 5;

/// The delay before recovering a resource that fails again immediately. Without it, a fast agent
/// would keep its node in a busy loop.
const REPEATED_FAILURE_DELAY_MS: u64 = 1_000;

impl Controller {
    /// Schedules a new plan. Unless `urgency` is `Later`, all transitions are aborted.
    pub(super) fn want_plan(&mut self, now: Now, urgency: Urgency, reason: Reason) {
        if !self.decides() {
            return;
        }
        if urgency != Urgency::Later {
            self.transitions.abort(&reason);
        }
        let due = match urgency {
            Urgency::Now => self.plan_due_time(now, 0),
            Urgency::Soon => self.plan_due_time(now, BATCH_DELAY_MS),
            Urgency::Later => self.plan_due_time(now, REPEATED_FAILURE_DELAY_MS),
        };
        self.planning.want(now, due, urgency, reason);
    }

    /// Returns the time at which to plan, which is after `wait_ms` or `transition-delay`, whichever
    /// is longer.
    fn plan_due_time(&self, now: Now, wait_ms: u64) -> Monotonic {
        now.monotonic + wait_ms.max(self.config.options().transition_delay_ms)
    }

    pub(super) fn planning_deadline(&self) -> Option<Monotonic> {
        // Set no deadline for the next plan while planning is blocked, for example by a pending
        // join. Whatever blocks it has its own deadline.
        let may_plan = || self.may_plan(Monotonic(u64::MAX));
        self.planning.deadline(|| may_plan().then(|| self.first_plan_at().unwrap_or_default()))
    }

    fn may_plan(&self, at: Monotonic) -> bool {
        self.config.document().is_some()
            && self.members.unanswered().all(|node| self.is_arbitrator(node))
            && self.first_plan_at().is_none_or(|until| at >= until)
    }

    /// Requests a plan from the scheduler if one is due.
    pub(super) fn ask_for_plan(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.planning.take_due_recheck(now.monotonic) {
            self.config.reload_options(now.wall);
            self.transitions.note_recheck();
        }
        if let Some(plan) = self.planning.timed_out(now.monotonic) {
            self.plan_failed(now, plan, "the scheduler did not respond".to_owned(), out);
        }
        if let Some(resource) =
            self.transitions.ended_delay(self.occupants(now).map(|one| one.resource))
        {
            let reason = Reason::OperationEnded(resource.into());
            self.planning.want(now, now.monotonic, Urgency::Now, reason);
        }
        if self.planning.is_idle()
            && self.transitions.needs_continuation(self.occupants(now).map(|one| one.resource))
        {
            let reason =
                if self.transitions.needs_recheck() { Reason::Recheck } else { Reason::Continued };
            self.planning.want_continuation(now.monotonic, reason);
        }
        if !self.planning.is_due(now.monotonic) {
            return;
        }
        if let Some(change) = self.planning.change() {
            self.transitions.abort(change);
        }
        if !self.may_plan(now.monotonic) {
            return;
        }
        self.reveal_targets(now, out);
        let Some(document) = self.planning_document() else { return };
        if self.transitions.awaits_continuation() {
            self.planning.note_left_over();
        }
        self.hand_over(now);
        let relations = self.config.relations().clone();
        if let Some(plan) = self.planning.ask(now, Arc::clone(&document), relations) {
            out.push(Effect::Plan { plan, document, now: now.wall });
        }
    }

    /// Builds the scheduler's input from the configuration and the status section. Their subtrees
    /// are shared, not copied.
    pub(super) fn planning_document(&self) -> Option<Arc<Element>> {
        let mut document = Element::clone(self.config.document()?);
        document.retain_children(|child| child.name() != "status");
        self.name_members(&mut document);
        self.name_removed(&mut document);
        self.facts().let_connections_migrate(&mut document);
        document.push(self.status_for_planning());
        self.add_tickets(&mut document);
        document.set("have-quorum", if self.nodes.view().quorate { "1" } else { "0" });
        document.set("dc-uuid", self.identity.me.to_string());
        if !self.nodes.view().quorate && document.get("epoch") == Some("0") {
            // A node can be given resources before its copy of the configuration arrives. The
            // scheduler would not stop them, because fencing is on by default and has no device.
            let pair = Element::new("nvpair").with("id", "no-copy-fencing");
            let pair = pair.with("name", "stonith-enabled").with("value", "false");
            let set = Element::new("cluster_property_set").with("id", "no-copy").with_child(pair);
            document.child_or_insert("configuration").child_or_insert("crm_config").push(set);
        }
        if self.nodes.had_quorum() && !self.nodes.view().quorate {
            // This attribute makes the scheduler apply `no-quorum-policy=fence` to this partition.
            document.set("no-quorum-panic", "1");
        }
        Some(Arc::new(document))
    }

    /// Adds `<node>` entries for members and doubted nodes that are missing from the configuration.
    /// The scheduler would otherwise ignore the resources on those nodes.
    ///
    /// Entries are missing if no DC has written them yet or a user has restored an older
    /// configuration.
    fn name_members(&self, document: &mut Element) {
        let known = &self.config.options().nodes;
        let members = &self.nodes.cluster_view().members;
        let is_doubted = |(id, _): &(&NodeId, &NodeName)| {
            self.doubts.unproven().contains(id)
                && !members.contains_key(id)
                && !self.records.get(**id).is_some_and(NodeRecord::may_run)
        };
        let doubted = self.nodes.nodelist().iter().filter(is_doubted);
        let is_new = |(id, name): &(&NodeId, &NodeName)| {
            !known.contains_key(id) && known.values().all(|other| other != *name)
        };
        for (id, name) in
            members.values().map(|one| (&one.id, &one.name)).chain(doubted).filter(is_new)
        {
            let node = Element::new("node").with("id", id.to_string());
            let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
            nodes.push(node.with("uname", name.as_str()));
        }
    }

    /// Adds `<node>` entries for removed nodes that may still run resources. The scheduler would
    /// otherwise ignore those nodes and start their resources elsewhere without fencing.
    fn name_removed(&self, document: &mut Element) {
        let options = self.config.options();
        let may_run = |node: &NodeId| self.records.get(*node).is_some_and(NodeRecord::may_run);
        let removed = self.seen_nodes().filter(|(node, name)| {
            let is_named = |known: &NodeName| known.as_str() == *name;
            options.fencing
                && !options.nodes.contains_key(node)
                && !options.nodes.values().any(is_named)
                && !self.nodes.view().members.contains_key(node)
                && may_run(node)
        });
        for (node, name) in removed {
            let node = Element::new("node").with("id", node.to_string()).with("uname", name);
            document.child_or_insert("configuration").child_or_insert("nodes").push(node);
        }
    }

    /// Starts executing the scheduler's plan, unless the plan is stale.
    pub(super) fn planned(
        &mut self,
        now: Now,
        plan: u64,
        graph: &Element,
        severity: Severity,
        out: &mut Vec<Effect>,
    ) {
        let mut graph = match TransitionGraph::from_xml(graph) {
            Ok(graph) => graph,
            Err(error) => {
                self.plan_failed(
                    now,
                    plan,
                    format!("the transition graph is invalid: {error}"),
                    out,
                );
                return;
            }
        };
        self.facts().identify_remotes(&mut graph);
        if self.planning.is_asked(plan) {
            self.fail_overlooked_targets(now, &graph, out);
        }
        let Some(asked) = self.planning.take_asked(plan) else { return };
        self.amend_graph(&mut graph);
        let (document, wall) = (Arc::clone(&asked.document), asked.wall);
        out.push(Effect::SaveInput { plan, severity, document, now: wall });
        self.planning.succeeded(now.monotonic, &asked);
        let is_void = asked.is_void(now.monotonic);
        let (remotes, cluster) = self.remotes_and_cluster();
        if is_void {
            remotes.hide_cleared();
        }
        if is_void
            || remotes.needs_cleared_histories(cluster, &graph)
            || remotes.give_up_stopping_replicas(cluster, &graph)
        {
            self.planning.want_again(self.plan_due_time(now, 0), asked);
            return;
        }
        remotes.note_new_plan(cluster, &graph);
        self.planning.recheck(self.recheck_time(now, &graph), &asked);
        self.forget_needless_fencings(&graph, out);
        self.note_ticket_fencings(&asked.document, &graph, out);
        self.note_quarantine_probes(&graph);
        self.in_flight.keep_delays_of(&graph);
        let terms = Terms::new(plan, self.planning.begin_transition(), asked.relations.clone());
        let facts = self.plan_facts(&graph);
        let actions = describe_actions(self.transitions.begin(terms, graph, &facts));
        if asked.reasons != [Reason::Continued] || !actions.is_empty() {
            Self::journal(now, JournalEvent::Plan { plan, reasons: asked.reasons, actions }, out);
        }
        self.notify_remotes(now, remotes::Event::UpdateInventories, out);
        for reason in asked.later_changes {
            // Start executing this plan, then request a new plan for each event that arrived while
            // this one was being computed.
            self.advance_transitions(now, out);
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    /// Changes the actions and orderings of a new graph by the rules that the scheduler lacks.
    fn amend_graph(&self, graph: &mut TransitionGraph) {
        self.facts().spare_removed_nodes(graph);
        self.facts().free_connections(graph);
        self.order_serial_fencings(graph);
        self.facts().spare_own_remotes(graph);
        self.facts().keep_failed_links(graph);
        self.facts().order_guest_ends(graph);
        self.facts().probe_connections_first(graph);
        self.facts().reconnect_replicas_first(graph);
        self.stop_targets_first(graph);
        self.facts().drop_needless_probes(graph);
        self.facts().drop_circular_probes(graph);
        self.facts().free_from_fencings(graph);
        self.facts().postpone_stops(graph);
    }

    /// Handles a scheduler failure. No plan is executed until a change or a timer triggers another
    /// attempt.
    pub(super) fn plan_failed(
        &mut self,
        now: Now,
        plan: u64,
        reason: String,
        out: &mut Vec<Effect>,
    ) {
        let Some(asked) = self.planning.take_asked(plan) else { return };
        let (document, wall) = (asked.document, asked.wall);
        out.push(Effect::SaveInput { plan, severity: Severity::Error, document, now: wall });
        Self::journal(now, JournalEvent::PlanFailed { plan, reason: reason.clone() }, out);
        let recheck = Some(self.config.options().recheck_ms).filter(|interval| *interval > 0);
        self.planning.failed(now.monotonic, reason, asked.reasons, recheck);
        let due = self.plan_due_time(now, BATCH_DELAY_MS);
        for reason in asked.later_changes {
            self.planning.want(now, due, Urgency::Soon, reason);
        }
    }

    /// Returns the time of the next time-based plan, from `cluster-recheck-interval` or the graph's
    /// `recheck-by`, whichever is earlier.
    fn recheck_time(&self, now: Now, graph: &TransitionGraph) -> Option<Monotonic> {
        let interval = Some(self.config.options().recheck_ms).filter(|ms| *ms > 0);
        let recheck_by = graph.head_number("recheck-by").map(|secs| {
            let until = WallTime::from_secs(secs).0.saturating_sub(now.wall.0);
            // Expiry times are whole seconds, so add a margin to be sure that they have passed.
            u64::try_from(until).unwrap_or(0).max(500) + 500
        });
        // The stop on a target is repeated at growing intervals, because it may precede the arrival.
        let repeat = (self.expects_arrival() || self.may_miss_arrival(now))
            .then(|| self.arrival_interval_ms(now));
        let wait = interval.into_iter().chain(recheck_by).chain(repeat).min();
        wait.map(|ms| now.monotonic + ms)
    }
}

/// Describes a plan's actions for the journal. Actions that change state come first, and probes and
/// monitors last.
fn describe_actions(runner: &Runner) -> ActionList {
    let graph = runner.graph();
    let ids = graph.synapses.iter().flat_map(|synapse| &synapse.actions);
    let ids = ids.filter(|id| runner.state(**id) == Some(ActionState::Waiting));
    let mut actions: Vec<&GraphAction> = ids.filter_map(|id| graph.actions.get(id)).collect();
    actions.sort_by_key(|action| match (&action.task, action.interval_ms()) {
        (Task::Agent(AgentAction::Monitor), 0) => 3,
        (Task::Agent(AgentAction::Monitor) | Task::Cancel, _) => 4,
        (Task::Agent(AgentAction::Stop | AgentAction::Demote | AgentAction::MigrateTo), _) => 1,
        _ if action.kind == ActionKind::Resource => 2,
        // Fencings and shutdowns come first.
        _ => 0,
    });
    // Remove duplicates, because a resource can have several monitors.
    let mut known = BTreeSet::new();
    let described = actions.into_iter().filter_map(describe);
    ActionList::new(described.filter(|action| known.insert(action.clone())).collect())
}

/// Converts an action of the graph for the journal. Returns `None` for a pseudo-action.
pub(super) fn describe(action: &GraphAction) -> Option<PlannedAction> {
    if action.kind == ActionKind::Pseudo {
        return None;
    }
    let node = NodeName::from(action.node.as_deref().unwrap_or("?"));
    let resource = action.resource.as_ref().map(|one| one.long_id.as_ref().unwrap_or(&one.id));
    Some(match (&action.task, resource.map(|id| ResourceId::from(id.as_str()))) {
        (Task::Fence, None) => PlannedAction::Fence(node),
        (Task::Shutdown, None) => PlannedAction::ShutDown(node),
        (task, None) => PlannedAction::Unknown(format!("{} {node}", task.name())),
        (Task::Agent(AgentAction::Monitor), Some(id)) if action.interval_ms() == 0 => {
            PlannedAction::Probe(id, node)
        }
        (Task::Cancel, Some(id)) => PlannedAction::CancelMonitor(id, node),
        (Task::ClearFailCount, Some(id)) => PlannedAction::ClearFailCount(id, node),
        (task, Some(id)) => PlannedAction::Run(task.name().into(), id, node),
    })
}
