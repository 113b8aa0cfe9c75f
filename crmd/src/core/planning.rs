//! When a plan is made: what makes one necessary, how long changes are gathered, which answers
//! of the scheduler still count.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::{AgentAction, Member, Monotonic, NodeId, NodeName, WallTime};

use super::controller::Controller;
use super::entry::NodeRecord;
use super::graph::{ActionKind, GraphAction, TransitionGraph};
use super::interface::{Effect, Now, Severity};
use super::journal::What;
use super::runner::ABORT_ALL;
use super::state::{Transition, Urgency};
use super::task::Task;

/// Changes are gathered this long before a plan is made for them, so that a thousand of them cost
/// few plans; too short for anybody to notice.
const GATHER_MS: u64 = 5;

/// A resource that fails as soon as it has been recovered is recovered once in this time. Without a
/// pause an agent that takes some milliseconds would have its node do nothing else.
const PAUSE_MS: u64 = 1_000;

/// Actions named in the journal; the saved input has them all.
const ACTIONS_MAX: usize = 40;

impl Controller {
    /// Notes that a plan is needed. What the current one has not begun yet is not begun.
    pub(super) fn want_plan(&mut self, now: Now, urgency: Urgency, reason: String) {
        if !self.decides() {
            return;
        }
        if urgency != Urgency::Later {
            self.break_off(&reason);
        }
        let due = match urgency {
            Urgency::Now => self.gathered(now, 0),
            Urgency::Soon => self.gathered(now, GATHER_MS),
            Urgency::Later => self.gathered(now, PAUSE_MS),
        };
        self.planning.want(now, due, urgency, reason);
    }

    /// Returns when a plan may be made if further events are waited for: `transition-delay` counts where it
    /// is longer.
    fn gathered(&self, now: Now, wait_ms: u64) -> Monotonic {
        now.monotonic + wait_ms.max(self.config.options().transition_delay_ms)
    }

    /// Lets nothing more of the current plan begin but what others must hear.
    fn break_off(&mut self, reason: &str) {
        if let Some(transition) = &mut self.transition {
            transition.runner.abort(ABORT_ALL, reason);
        }
    }

    pub(super) fn planning_deadline(&self) -> Option<Monotonic> {
        // before the members have answered, other deadlines say when to look again
        let may_plan = || self.may_plan(Monotonic(u64::MAX));
        self.planning.deadline(|| may_plan().then(|| self.first_plan_at().unwrap_or_default()))
    }

    fn may_plan(&self, at: Monotonic) -> bool {
        self.config.document().is_some()
            && self.members.all_answered()
            && !self.must_finish_first()
            && self.first_plan_at().is_none_or(|until| at >= until)
    }

    /// Asks the scheduler if that is due.
    pub(super) fn ask_for_plan(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.planning.must_recheck(now.monotonic) {
            self.config.read_again(now.wall);
            self.want_plan(now, Urgency::Soon, "rules and expiries are checked again".to_owned());
        }
        if let Some(plan) = self.planning.unanswered(now.monotonic) {
            self.plan_failed(now, plan, "the scheduler did not answer".to_owned(), out);
        }
        let Some(reason) = self.planning.due(now.monotonic) else { return };
        self.break_off(&reason);
        if !self.may_plan(now.monotonic) {
            return;
        }
        let Some(document) = self.planning_document() else { return };
        if let Some(plan) = self.planning.ask(now, Arc::clone(&document)) {
            out.push(Effect::Plan { plan, document, now: now.wall });
        }
    }

    /// Returns the configuration with the status section; both are shared, not copied.
    pub(super) fn planning_document(&self) -> Option<Arc<Element>> {
        let mut document = Element::clone(self.config.document()?);
        document.retain_children(|child| child.name() != "status");
        self.name_members(&mut document);
        self.name_removed(&mut document);
        document.push(self.status_for_planning());
        document.set("have-quorum", if self.view.quorate { "1" } else { "0" });
        document.set("dc-uuid", self.identity.me.to_string());
        if self.had_quorum && !self.view.quorate {
            // by this the scheduler knows that no-quorum-policy=fence concerns this side
            document.set("no-quorum-panic", "1");
        }
        Some(Arc::new(document))
    }

    /// Names the members that the configuration does not know, since there was no DC yet to write that down, or somebody
    /// has just put an older one in place: the scheduler passes over the state of a node that is not named, as if nothing
    /// ran there.
    fn name_members(&self, document: &mut Element) {
        let known = &self.config.options().nodes;
        let is_new = |member: &&Member| {
            !known.contains_key(&member.id) && known.values().all(|name| *name != member.name)
        };
        for member in self.view.members.values().filter(is_new) {
            let node = Element::new("node").with("id", member.id.to_string());
            let nodes = document.child_or_insert("configuration").child_or_insert("nodes");
            nodes.push(node.with("uname", member.name.as_str()));
        }
    }

    /// Names the nodes that were removed and may still run something: the scheduler passes over the state of a node
    /// that the configuration does not name, and would start their resources elsewhere without a fencing.
    fn name_removed(&self, document: &mut Element) {
        let options = self.config.options();
        let may_run = |node: &NodeId| self.records.get(*node).is_some_and(NodeRecord::may_run);
        let removed = self.seen_nodes().filter(|(node, name)| {
            let is_named = |known: &NodeName| known.as_str() == *name;
            options.fencing
                && !options.nodes.contains_key(node)
                && !options.nodes.values().any(is_named)
                && !self.view.members.contains_key(node)
                && may_run(node)
        });
        for (node, name) in removed {
            let node = Element::new("node").with("id", node.to_string()).with("uname", name);
            document.child_or_insert("configuration").child_or_insert("nodes").push(node);
        }
    }

    /// Takes the scheduler's answer, if it still counts, and begins to carry it out.
    pub(super) fn planned(
        &mut self,
        now: Now,
        plan: u64,
        graph: &Element,
        severity: Severity,
        out: &mut Vec<Effect>,
    ) {
        let graph = match TransitionGraph::from_xml(graph) {
            Ok(graph) => graph,
            Err(error) => {
                self.plan_failed(now, plan, format!("its graph is unusable: {error}"), out);
                return;
            }
        };
        let Some(mut asked) = self.planning.take_asked(plan) else { return };
        let (document, wall) = (Arc::clone(&asked.document), asked.wall);
        out.push(Effect::SaveInput { plan, severity, document, now: wall });
        self.planning.succeeded();
        asked.note_unforeseen(&graph);
        if asked.is_void(now.monotonic) {
            self.planning.want_again(self.gathered(now, 0), asked);
            return;
        }
        self.set_recheck(now, &graph);
        let actions = told_actions(&graph);
        Self::journal(now, What::Plan { plan, reasons: asked.reasons, actions }, out);
        self.unbind_operations();
        let number = self.planning.begin_transition();
        let in_flight = self.in_flight.keys().filter(|key| self.members.answers(key.node));
        self.transition =
            Some(Transition::new(plan, number, graph, asked.early_results, in_flight));
        self.withdraw_unwanted(out);
        self.forget_needless_fencings(out);
        self.note_quarantine_probes();
        for reason in asked.overtaken {
            // begin with this plan, and make another one for what it did not know
            self.carry_on(now, out);
            self.want_plan(now, Urgency::Soon, reason);
        }
    }

    /// The scheduler failed: nothing is carried out until a change, or time, makes it worth asking
    /// again.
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
        Self::journal(now, What::PlanFailed { plan, reason: reason.clone() }, out);
        let recheck = Some(self.config.options().recheck_ms).filter(|interval| *interval > 0);
        self.planning.failed(now.monotonic, reason, recheck);
        let due = self.gathered(now, GATHER_MS);
        for reason in asked.overtaken {
            self.planning.want(now, due, Urgency::Soon, reason);
        }
    }

    /// Notes when to plan again although nothing happens: by interval, and when the scheduler says
    /// that something expires.
    fn set_recheck(&mut self, now: Now, graph: &TransitionGraph) {
        let interval = Some(self.config.options().recheck_ms).filter(|ms| *ms > 0);
        let told = graph.head_number("recheck-by").map(|secs| {
            let until = WallTime::from_secs(secs).0.saturating_sub(now.wall.0);
            // expiries are whole seconds, so a moment past them they are certain
            u64::try_from(until).unwrap_or(0).max(500) + 500
        });
        let wait = interval.into_iter().chain(told).min();
        self.planning.recheck(wait.map(|ms| now.monotonic + ms));
    }
}

/// Says what a plan does for people: what changes something first, what only looks last.
fn told_actions(graph: &TransitionGraph) -> Vec<String> {
    let ids = graph.synapses.iter().flat_map(|synapse| &synapse.actions);
    let mut actions: Vec<&GraphAction> = ids.filter_map(|id| graph.actions.get(id)).collect();
    actions.sort_by_key(|action| match (&action.task, action.interval_ms()) {
        (Task::Agent(AgentAction::Monitor), 0) => 3,
        (Task::Agent(AgentAction::Monitor) | Task::Cancel, _) => 4,
        (Task::Agent(AgentAction::Stop | AgentAction::Demote | AgentAction::MigrateTo), _) => 1,
        _ if action.kind == ActionKind::Resource => 2,
        // a fencing, or a node that leaves
        _ => 0,
    });
    // a resource can have several monitors
    let mut known = BTreeSet::new();
    let mut told: Vec<String> = actions
        .into_iter()
        .filter_map(describe)
        .filter(|text| known.insert(text.clone()))
        .collect();
    if told.len() > ACTIONS_MAX {
        let more = told.len() - ACTIONS_MAX;
        told.truncate(ACTIONS_MAX);
        told.push(format!("and {more} more"));
    }
    told
}

/// Says an action for people; points that others wait for are left out.
pub(super) fn describe(action: &GraphAction) -> Option<String> {
    let node = action.node.as_deref().unwrap_or("?");
    match (action.kind, &action.resource) {
        (ActionKind::Pseudo, _) => None,
        (ActionKind::Resource | ActionKind::Cluster, Some(resource)) => {
            let name = resource.long_id.as_ref().unwrap_or(&resource.id);
            let what = match (&action.task, action.interval_ms()) {
                (Task::Agent(AgentAction::Monitor), 0) => "probe",
                (Task::Cancel, _) => "cancel monitor",
                (Task::ClearFailCount, _) => "clear fail count",
                (task, _) => task.name(),
            };
            Some(format!("{what} {name} on {node}"))
        }
        (ActionKind::Resource | ActionKind::Cluster, None) => {
            let what = match &action.task {
                Task::Fence => "fence",
                Task::Shutdown => "shut down",
                Task::Agent(_)
                | Task::Cancel
                | Task::Delete
                | Task::DeleteHistory
                | Task::ClearFailCount => action.task.name(),
            };
            Some(format!("{what} {node}"))
        }
    }
}
