//! The result of `pcs resource explain`, and the code that fills in its details from the CIB.

use std::cell::LazyCell;

use cib::Element;
use model::base_id;
use pengine::explain::{Cause, Explanation};
use pengine::{ActionCause, PlannedAction};
use schemars::JsonSchema;
use serde::Serialize;
use status::clock;
use status::clone_verdict::CloneSummary;
use status::durations::{Durations, RecurringOperation};
use status::history_text::{LastOperation, NodeFailures};
use status::indexed_cib::IndexedCib;
use status::last_operation::PendingOperation;
use status::live::Wait;
use status::problem::{Problem, ProblemKind, Remedy, Subject};
use status::root_cause::{RootCause, Verdict};
use status::time::Time;
use status::verdict;

use super::decision::{Decision, SideDecision};
use super::failure_output::FailureOutput;
use crate::history::{self, Entry};

/// The explanation of one resource or of all resources.
///
/// It is printed with [`Self::lines`] or serialized as JSON.
#[derive(Clone, Debug, Default, Serialize, JsonSchema)]
pub struct ExplainReport {
    /// The resource that was requested, or `None` for all.
    pub id: Option<String>,
    /// With `--at`, the saved run of the scheduler that this report explains.
    pub decision: Option<Decision>,
    /// With `--at`, if the cluster was split at that time, the last decision of each side. The
    /// first one is `decision`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sides: Vec<SideDecision>,
    /// The nodes of `--node-up` and `--node-down`, if one of these options was given.
    pub simulated: Option<Simulated>,
    /// `true` if access lists hide part of the CIB, so the explanation may be incomplete.
    pub is_filtered: bool,
    /// The problems that prevent a simulated recovery, or make the resources unsafe.
    pub problems: Vec<Problem>,
    /// A summary over all instances, if the requested resource is a clone.
    pub clone: Option<CloneSummary>,
    /// One entry for each primitive or clone instance.
    pub resources: Vec<ResourceReport>,
    /// The remote nodes that the resources connect to, contain, run on or would prefer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub remote_nodes: Vec<status::remote_nodes::RemoteNode>,
    /// All planned fencing actions, including those unrelated to the resources.
    pub fencing: Vec<PlannedAction>,
    /// The conditions that hold back the controller's actions on the resources.
    pub waiting: Vec<Wait>,
    /// The events that led to the present state, oldest first. The text lists them under "Recent
    /// events". Empty unless the user is root.
    pub history: Vec<Entry>,
    /// The CIB, or the part of it, that was explained.
    #[serde(skip)]
    pub cib: Option<Element>,
}

/// The nodes that the user asked to treat as up or down, regardless of their real state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Simulated {
    pub nodes_up: Vec<String>,
    pub nodes_down: Vec<String>,
}

/// The explanation of one primitive or clone instance. The fields from `pending` on are filled only
/// if the request names a resource.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ResourceReport {
    /// A sentence or two on the resource's state and the reason for it.
    pub verdict: String,
    /// The root cause of the state.
    pub cause: RootCause,
    /// The stopped resources that this one needs, nearest first. `cause` applies to the last one.
    pub depends_on: Vec<String>,
    /// The first of `remedies` as one line.
    pub remedy: Option<String>,
    /// Alternative ways to change the state, the most likely one first.
    pub remedies: Vec<Remedy>,
    /// The scores and the planned actions. The `reason` of each action is worded as in the text
    /// output.
    #[serde(flatten)]
    pub explanation: Explanation,
    /// The running operation.
    pub pending: Option<PendingOperation>,
    /// The start, stop, promotion or other operation that brought the resource into its present
    /// state.
    pub last_change: Option<LastChange>,
    /// The constraints that contribute to the scores, or would if their rules were in effect.
    pub constraints: Vec<ConstraintReport>,
    /// The recorded failures on each node.
    pub failures: Vec<NodeFailures>,
    /// The output of the last failed operation on each node of `failures`. It is part of the
    /// history, which only root can read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failure_outputs: Vec<FailureOutput>,
    /// The last result of each operation on the nodes on which the resource is active.
    pub operations: Vec<LastOperation>,
    /// The recurring operations, such as monitors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub recurring: Vec<Recurring>,
    /// The durations of the operations that do not recur.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub durations: Vec<Durations>,
}

/// A successful operation that changed a resource's state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LastChange {
    /// The action, such as `start`.
    pub operation: String,
    pub node: String,
    pub time: Time,
    /// The reason why the cluster ran the operation, if it is certain.
    pub cause: Option<history::Cause>,
}

/// A constraint that contributes to a resource's scores, or that would contribute if its rule were
/// in effect.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConstraintReport {
    pub id: String,
    /// The constraint's rule in the syntax of `pcs`, if it has one.
    pub rule: Option<String>,
    /// `false` for a rule that holds on no node.
    pub is_in_effect: bool,
    /// The score that the constraint's rule would give. Set only if the rule is not in effect.
    pub score: Option<String>,
    /// The next time at which the rule takes effect or expires because of its date expressions.
    pub next_change_time: Option<Time>,
    /// The user who created or last changed the constraint, if the event history records it.
    pub user: Option<String>,
    /// The time of that change.
    pub change_time: Option<Time>,
}

/// The statistics and the last result of a recurring operation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Recurring {
    #[serde(flatten)]
    pub statistics: RecurringOperation,
    /// The end of the last run.
    pub last_time: Option<Time>,
    /// The start of the next run.
    pub next_time: Option<Time>,
    /// The result of the last run, such as `ok`.
    pub last_result: Option<&'static str>,
}

impl ExplainReport {
    /// Removes the scores of all nodes except `node` from the report.
    pub fn retain_node(&mut self, node: &str) {
        for resource in &mut self.resources {
            resource.explanation.nodes.retain(|account| account.node == node);
        }
    }

    /// Returns the IDs of the explained resources and of the resources that they wait for or depend
    /// on.
    pub(super) fn involved(&self) -> impl Iterator<Item = &str> {
        let names = self.resources.iter().flat_map(|one| {
            let awaited = one.explanation.prerequisites.iter().map(|action| &action.resource);
            awaited.chain(&one.depends_on).chain([&one.explanation.resource])
        });
        names.map(|name| base_id(name))
    }

    /// Returns the lost nodes whose fencing cannot succeed, each with its problem.
    pub(super) fn unfenceable(&self) -> impl Iterator<Item = (&str, &Problem)> {
        self.problems.iter().filter_map(|problem| match (&problem.subject, problem.kind) {
            (Subject::Node(node), ProblemKind::NodeUnfenceable) => Some((node.as_str(), problem)),
            _ => None,
        })
    }

    /// Corrects the summary of each resource that is predicted to recover although a problem in
    /// this report, such as an impossible fencing, prevents that.
    pub(super) fn note_obstacles(&mut self) {
        let mut resources = std::mem::take(&mut self.resources);
        for resource in &mut resources {
            if let Some(verdict) = self.obstacle(resource) {
                resource.set_verdict(verdict);
            }
        }
        self.resources = resources;
    }

    fn obstacle(&self, resource: &ResourceReport) -> Option<Verdict> {
        let Explanation { resource: id, actions, .. } = &resource.explanation;
        let action = actions.first().filter(|_| resource.explanation.will_run())?;
        let verdict = |cause, why: &str, problem: &Problem| Verdict {
            text: format!("{id} cannot {} ({}): {why}", action.verb.to_lowercase(), action.details),
            cause,
            depends_on: Vec::new(),
            remedies: Vec::from_iter(problem.remedy.clone()),
        };
        if let Some(stall) = self.problems.iter().find(|one| one.kind == ProblemKind::QuorumLoss) {
            let why = "the remaining nodes are too few to recover anything";
            return Some(verdict(RootCause::AwaitsBlockedAction, why, stall));
        }
        // A promotion, or an action that another action requires, is assumed to wait for the
        // recovery of a resource on a lost node, and so for that node's fencing.
        let follows =
            action.verb == "Promote" || matches!(action.cause, Some(ActionCause::Required(_)));
        let is_awaited = |lost: &str| match &resource.cause {
            RootCause::AwaitsFencing { node } => node == lost,
            _ => follows && self.fencing.iter().any(|fencing| fencing.subject == lost),
        };
        let (node, problem) = self.unfenceable().find(|(node, _)| is_awaited(node))?;
        let why = format!("it waits for the fencing of {node}, which cannot succeed");
        Some(verdict(RootCause::AwaitsFencing { node: node.to_owned() }, &why, problem))
    }

    /// Adds the operations, failures and constraints that the CIB records for each resource.
    pub(super) fn add_details(&mut self, cib: &IndexedCib<'_>, is_live: bool) {
        let document = cib.document;
        let (now, options) = clock::scheduler();
        let status = LazyCell::new(|| pengine::status::read(document, now, &options));
        for resource in &mut self.resources {
            let explanation = &resource.explanation;
            let (id, nodes) = (&explanation.resource, &explanation.active_on);
            resource.pending = PendingOperation::of(cib, id, nodes, is_live.then_some(now));
            resource.operations = LastOperation::of(id, nodes, document);
            resource.constraints = constraints(explanation);
            if cib.has_failed(id) {
                resource.failures = NodeFailures::of(explanation, &status, document);
                if is_live {
                    resource.note_restart_loop(&status, Time::from_unix_ms(now.0), cib);
                }
            }
        }
    }
}

impl ResourceReport {
    pub(super) fn new(subject: &Explanation, verdict: Verdict, cib: &IndexedCib<'_>) -> Self {
        let mut explanation = subject.clone();
        if let Some(bundle) = cib.bundle_of(subject) {
            // The clone between a bundle and its resource exists only in the scheduler.
            explanation.inside = vec![bundle.to_owned()];
        }
        for account in &mut explanation.nodes {
            // A repeated ban changes nothing, unlike a repeated finite score.
            account.contributions.dedup_by(|one, other| one == other && one.score.forbids());
        }
        for action in &mut explanation.actions {
            action.reason = verdict::action_reason(action, subject, cib);
        }
        Self {
            remedy: verdict.first_remedy(),
            verdict: verdict.text,
            cause: verdict.cause,
            depends_on: verdict.depends_on,
            remedies: verdict.remedies,
            explanation,
            pending: None,
            last_change: None,
            constraints: Vec::new(),
            failures: Vec::new(),
            failure_outputs: Vec::new(),
            operations: Vec::new(),
            recurring: Vec::new(),
            durations: Vec::new(),
        }
    }

    /// Returns the resource's id without the number of its clone instance.
    pub fn base_id(&self) -> &str {
        model::base_id(&self.explanation.resource)
    }

    /// Makes a restart loop the root cause, if the resource keeps failing on its node.
    fn note_restart_loop(
        &mut self,
        status: &pengine::status::Status,
        now: Time,
        cib: &IndexedCib<'_>,
    ) {
        let Some(node) = &self.explanation.target else { return };
        if let Some(count) = status::diagnosis::restart_loop(status, self.base_id(), node, now) {
            self.set_verdict(verdict::restart_loop(
                &self.explanation,
                node,
                count,
                &self.verdict,
                cib,
            ));
        }
    }

    pub(super) fn replace_first_remedy(&mut self, remedy: Remedy) {
        self.remedy = Some(remedy.action());
        self.remedies.splice(..self.remedies.len().min(1), [remedy]);
    }

    fn set_verdict(&mut self, verdict: Verdict) {
        self.remedy = verdict.first_remedy();
        (self.verdict, self.cause, self.remedies) = (verdict.text, verdict.cause, verdict.remedies);
    }
}

fn constraints(explanation: &Explanation) -> Vec<ConstraintReport> {
    let scores = explanation.nodes.iter().flat_map(|account| &account.contributions);
    let promotion = explanation.promotion.iter().flat_map(|promotion| &promotion.contributions);
    let mut found: Vec<ConstraintReport> = Vec::new();
    for contribution in scores.chain(promotion) {
        let (id, condition) = match &contribution.cause {
            Cause::Location { constraint, condition, .. } => (constraint, condition.as_ref()),
            Cause::Colocation { constraint, .. } => (constraint, None),
            _ => continue,
        };
        let report = ConstraintReport {
            id: id.clone(),
            rule: condition.map(|condition| condition.text.clone()),
            is_in_effect: true,
            next_change_time: condition.and_then(|one| one.ends).map(Time::from_unix_secs),
            ..ConstraintReport::default()
        };
        if !found.contains(&report) {
            found.push(report);
        }
    }
    found.extend(explanation.inactive_rules.iter().map(|rule| ConstraintReport {
        id: rule.constraint.clone(),
        rule: Some(rule.text.clone()),
        score: Some(rule.score.clone()),
        next_change_time: rule.begins.map(Time::from_unix_secs),
        ..ConstraintReport::default()
    }));
    found
}
