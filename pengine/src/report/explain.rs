//! Explains placements and scheduled actions, using the record of what contributed to each score.
//!
//! The scores are the same as those that `crm_simulate -s` lists.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{Score, WallTime};
use schemars::JsonSchema;
use serde::Serialize;

use crate::basics::action_cause::ActionCause;
use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::plan::{Options, Plan, PlannedAction};
use crate::basics::role::Role;
use crate::basics::task;
use crate::basics::task::Key;
use crate::order::flags::Ordered;
use crate::report::explain_cause::Origins;
use crate::report::explain_order::prerequisites;
use crate::state::cluster::{Cluster, QuorumPolicy};
use crate::state::decision::{self, DecisionReason, Record, RecordedScore};

pub use crate::basics::built_in::BuiltIn;
pub use crate::report::explain_capacity::{CapacityUser, Shortage};
pub use crate::report::explain_cause::Cause;
pub use crate::report::explain_order::Prerequisite;
pub use crate::report::explain_rule::{Condition, InactiveRule};

/// One summand of a resource's score, and its cause.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Contribution {
    /// The source of the contribution.
    #[serde(flatten)]
    pub cause: Cause,
    /// The amount added to the score.
    pub score: Score,
}

/// A reason why a node cannot accept resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Unavailable {
    /// The node is offline.
    Offline,
    /// The node must be fenced.
    Unclean,
    /// The node has not finished joining.
    Pending,
    /// The node is in standby, set by an administrator or by `on-fail=standby`.
    Standby,
    /// The node is in maintenance mode.
    Maintenance,
    /// The node is shutting down.
    ShuttingDown,
    /// The node is an arbitrator, which never runs resources.
    Arbitrator,
}

/// The breakdown of a resource's score on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NodeScoreBreakdown {
    /// The node's name.
    pub node: String,
    /// The total score, or `None` if the resource is not allowed on the node.
    pub score: Option<Score>,
    /// The contributions to the total, in the order in which they were applied.
    pub contributions: Vec<Contribution>,
    /// The reasons why the node cannot accept resources, regardless of its score.
    pub unavailable: Vec<Unavailable>,
}

impl NodeScoreBreakdown {
    /// Returns `true` if the resource could run on this node.
    pub fn eligible(&self) -> bool {
        self.unavailable.is_empty() && self.score.is_some_and(|score| score >= Score::ZERO)
    }
}

/// The criterion that selected a resource's node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DecidedBy {
    /// The node had the highest score.
    Score,
    /// The scores were tied, and the node had more free capacity.
    FreeCapacity,
    /// The scores were tied, and the node had fewer resources assigned.
    FewestResources,
    /// The scores were tied, and the resource was already running on the node.
    CurrentNode,
    /// The scores were tied, and the node's name sorted first.
    NodeName,
    /// The scores were tied, and the scheduler preferred the node, for example to leave room for
    /// colocated resources.
    Preference,
}

/// The node chosen for a resource, and its lead over the next best node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Winner {
    pub node: String,
    /// The resource's score on the chosen node.
    pub score: Score,
    /// The criterion that selected the node.
    pub decided_by: DecidedBy,
    /// The name and score of the next best eligible node.
    pub runner_up: Option<(String, Score)>,
    /// The score difference to the runner-up. `None` if there is no runner-up or either score is
    /// infinite.
    pub margin: Option<i64>,
}

/// The reason why a resource has no scheduled actions or is not assigned to any node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(tag = "why", rename_all = "kebab-case")]
pub enum InactionReason {
    /// The resource is already in its target state.
    InPlace,
    /// The resource is no longer configured.
    Removed,
    /// The resource is a clone instance beyond the clone's limit.
    Surplus,
    /// The resource has `target-role=Stopped`.
    Disabled,
    /// The cluster property `stop-all-resources` is set.
    StopAll,
    /// `stonith-enabled` is true, and there is no fence device.
    NoFenceDevice,
    /// The cluster, the resource or its node is in maintenance mode.
    Maintenance,
    /// The resource was left running when the cluster was stopped on its node.
    LeftRunning {
        /// The name of the node on which the resource was left running.
        node: String,
    },
    /// The resource has `is-managed=false`.
    Unmanaged,
    /// The resource is blocked by a failure with `on-fail=block` or by an unrecoverable failure.
    Blocked,
    /// This partition has no quorum.
    NoQuorum,
    /// No node can run the resource.
    NoNode,
    /// The resource's start is ordered after an action that cannot run.
    Waiting {
        /// The scheduler's reason why the start is blocked.
        reason: String,
        /// The reason why the start is blocked, in structured form.
        cause: Option<ActionCause>,
    },
}

/// The breakdown of an instance's promotion score.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Promotion {
    /// The total promotion score, by which instances are ranked. An instance with a negative total
    /// is never promoted.
    pub score: Score,
    /// The contributions to the total, in the order in which they were applied.
    pub contributions: Vec<Contribution>,
}

/// The explanation of the placement and actions of one primitive or clone instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Explanation {
    /// The resource id, including the instance number for a clone instance.
    pub resource: String,
    /// The ids of the groups, clones and bundles around the resource, innermost first.
    pub inside: Vec<String>,
    /// The resource's current role.
    pub role: String,
    /// The resource's role after the plan has been executed.
    pub next_role: String,
    /// The nodes on which the resource is currently active.
    pub active_on: Vec<String>,
    /// The node that the resource is assigned to.
    pub target: Option<String>,
    /// The resource's score on each node, best first.
    pub nodes: Vec<NodeScoreBreakdown>,
    /// The chosen node, or `None` if no node was chosen by score.
    pub winner: Option<Winner>,
    /// The promotion score, if the resource is part of a promotable clone.
    pub promotion: Option<Promotion>,
    /// The actions scheduled for the resource.
    pub actions: Vec<PlannedAction>,
    /// The reason why the resource has no scheduled actions or no node, if that is the case.
    pub still: Option<InactionReason>,
    /// The actions of other resources that this resource's actions wait for. Filled only if the
    /// request names a resource, or while an operation is pending.
    pub prerequisites: Vec<Prerequisite>,
    /// The resource's location rules that hold on no node.
    #[serde(skip)]
    pub inactive_rules: Vec<InactiveRule>,
}

impl Explanation {
    /// Returns `true` if the resource will be active once the plan has been executed.
    ///
    /// Checking `target` is not enough, because a resource stays assigned to a node even if an
    /// ordering or a lack of quorum stops it or blocks its start.
    pub fn will_run(&self) -> bool {
        let prevents = |action: &PlannedAction| {
            action.verb == "Stop" || (action.verb == "Start" && action.blocked)
        };
        let stays_stopped = self.active_on.is_empty() && self.actions.is_empty();
        self.target.is_some() && !stays_stopped && !self.actions.iter().any(prevents)
    }

    /// Returns `true` if the resource will be in the promoted role once the plan has been executed.
    pub fn will_be_promoted(&self) -> bool {
        let prevents = |action: &PlannedAction| action.verb == "Promote" && action.blocked;
        self.will_run()
            && self.next_role == Role::Promoted.text()
            && !self.actions.iter().any(prevents)
    }
}

/// A line of `crm_simulate --show-scores` output, with the breakdown of its score.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listed {
    pub line: crate::ScoreLine,
    /// The contributions to the score.
    pub contributions: Vec<Contribution>,
}

/// A scheduler result, with explanations of where and why resources are placed.
#[derive(Debug)]
pub struct Explained<Graph = Element> {
    pub plan: Plan<Graph>,
    /// The explanations of the requested primitives, in scheduling order.
    pub resources: Vec<Explanation>,
    /// The primitives whose node was chosen by a tie-breaker, so that their placement depends on
    /// other resources.
    pub tied: Vec<String>,
    /// `true` if at least one node is online. Otherwise no action can run.
    pub any_node_online: bool,
}

impl<Graph> Explained<Graph> {
    /// Returns the explanations for the resource `id`, its descendants and its instances.
    pub fn of(&self, id: &str) -> Vec<&Explanation> {
        let names = |one: &Explanation| {
            std::iter::once(&one.resource)
                .chain(&one.inside)
                .any(|name| is_or_is_instance(name, id))
        };
        self.resources.iter().filter(|explanation| names(explanation)).collect()
    }
}

/// Returns `true` if `name` is `id` or a numbered instance of `id`.
fn is_or_is_instance(name: &str, id: &str) -> bool {
    let number = name.strip_prefix(id).and_then(|rest| rest.strip_prefix(':'));
    name == id || number.is_some_and(|number| number.chars().all(|c| c.is_ascii_digit()))
}

/// The set of resources to explain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExplainScope<'a> {
    /// Every primitive.
    Everything,
    /// The primitives that have scheduled actions.
    Actions,
    /// One resource, including its descendants and instances.
    Resource(&'a str),
    /// One resource, plus the primitives that it may depend on. These are the primitives that will
    /// not run, those that have scheduled actions, and the instances of clones that are promotable
    /// or have `clone-min`.
    ResourceAndStopped(&'a str),
}

/// Computes the same plan as [`crate::schedule`] and explains every primitive.
pub fn explain(input: &Element, now: WallTime, options: &Options) -> Explained {
    explain_into(input, now, options, ExplainScope::Everything, crate::Tree::default())
}

/// Like [`explain`], but explains only the resources selected by `about` and streams the transition
/// graph to `graph`. Pass `()` to discard the graph.
pub fn explain_into<M: crate::Markup>(
    input: &Element,
    now: WallTime,
    options: &Options,
    about: ExplainScope<'_>,
    graph: M,
) -> Explained<M::Done> {
    let ordered = crate::decide(input, now, options, Record::new(true));
    let explainer = Explainer::new(&ordered, input);
    let cluster = explainer.cluster();
    let any_node_online = cluster.nodes.iter().any(|node| node.online && !node.ping);
    let (resources, tied) = (explainer.resources(about), explainer.tied());
    Explained {
        plan: crate::graph::writer::build(ordered, options, graph),
        resources,
        tied,
        any_node_online,
    }
}

/// Returns the lines of `crm_simulate --show-scores` output, with the breakdown of each score.
pub fn listing(input: &Element, now: WallTime, options: &Options) -> Vec<Listed> {
    Explainer::new(&crate::decide(input, now, options, Record::new(true)), input).listing()
}

struct Explainer<'a> {
    ordered: &'a Ordered,
    origins: Origins<'a>,
    /// The lines of the transition summary, by resource id or node name.
    summary: BTreeMap<String, Vec<PlannedAction>>,
}

impl<'a> Explainer<'a> {
    fn new(ordered: &'a Ordered, input: &'a Element) -> Self {
        let mut summary: BTreeMap<String, Vec<PlannedAction>> = BTreeMap::new();
        for line in crate::graph::summary::lines(&ordered.planned) {
            summary.entry(line.subject.clone()).or_default().push(line);
        }
        Self { ordered, origins: Origins::of(input), summary }
    }

    fn cluster(&self) -> &Cluster {
        &self.ordered.planned.placed.cluster
    }

    fn contributions(&self, shown: &RecordedScore) -> Vec<Contribution> {
        let placed = &self.ordered.planned.placed;
        let mut all = Vec::new();
        for (cause, score) in placed.scores.ledger.contributions(shown.cell) {
            let cause = self.origins.name(placed, cause, shown.rsc, shown.node);
            let part = Contribution { cause, score };
            // List an infinite score from the same cause only once, because repeating it changes
            // nothing.
            if !score.is_infinite() || !all.contains(&part) {
                all.push(part);
            }
        }
        all
    }

    /// Returns the contributions to a promotion score, with the instance's own promotion priority
    /// expanded into its parts.
    fn for_promotion(&self, shown: &RecordedScore) -> Vec<Contribution> {
        let placed = &self.ordered.planned.placed;
        let own = placed.record.merit(shown.rsc);
        let own = own.map(|cell| (placed.scores.ledger.score(cell), cell));
        let is_own = |part: &Contribution, score: Score| {
            part.cause == Cause::BuiltIn { name: BuiltIn::InstanceMerit } && part.score == score
        };
        let expand = |part: Contribution| match own {
            Some((score, cell)) if is_own(&part, score) => {
                self.contributions(&RecordedScore { cell, ..shown.clone() })
            }
            _ => vec![part],
        };
        self.contributions(shown).into_iter().flat_map(expand).collect()
    }

    fn listing(&self) -> Vec<Listed> {
        let placed = &self.ordered.planned.placed;
        placed
            .record
            .recorded()
            .iter()
            .filter_map(|shown| {
                let line = shown.line(&placed.scores, &placed.cluster)?;
                Some(Listed { line, contributions: self.contributions(shown) })
            })
            .collect()
    }

    /// Returns `true` if `about` selects a primitive.
    fn is_selected(&self, rsc: ResourceIx, about: ExplainScope<'_>) -> bool {
        let cluster = self.cluster();
        match about {
            ExplainScope::ResourceAndStopped(id) => {
                self.ordered.planned.home(rsc).is_none()
                    || cluster[rsc].running_on.is_empty()
                    || self.is_selected(rsc, ExplainScope::Actions)
                    || self.is_selected(rsc, ExplainScope::Resource(id))
                    || std::iter::successors(cluster[rsc].parent, |one| cluster[*one].parent)
                        .filter_map(|one| cluster[one].clone_info())
                        .any(|info| info.promotable || info.min > 0)
            }
            ExplainScope::Everything => true,
            ExplainScope::Actions => self.summary.contains_key(&cluster[rsc].id),
            ExplainScope::Resource(id) => {
                std::iter::successors(Some(rsc), |one| cluster[*one].parent)
                    .any(|one| is_or_is_instance(&cluster[one].id, id))
            }
        }
    }

    fn primitives(&self) -> impl Iterator<Item = ResourceIx> {
        let cluster = self.cluster();
        let families = cluster.top.iter().flat_map(move |&top| cluster.family(top));
        families.filter(move |&rsc| cluster[rsc].is_primitive())
    }

    fn tied(&self) -> Vec<String> {
        let decided = |rsc: &ResourceIx| self.ordered.planned.placed.record.decided(*rsc);
        let is_tied =
            |rsc: &ResourceIx| decided(rsc).is_some_and(|(by, _)| by != DecisionReason::Score);
        self.primitives().filter(is_tied).map(|rsc| self.cluster()[rsc].id.clone()).collect()
    }

    fn resources(&self, about: ExplainScope<'_>) -> Vec<Explanation> {
        let placed = &self.ordered.planned.placed;
        let selected: Vec<ResourceIx> =
            self.primitives().filter(|&rsc| self.is_selected(rsc, about)).collect();
        // For each selected resource, collect the last set of scores recorded before its
        // assignment.
        let mut last: BTreeMap<ResourceIx, Vec<&RecordedScore>> =
            selected.iter().map(|rsc| (*rsc, Vec::new())).collect();
        let mut promotions: BTreeMap<ResourceIx, &RecordedScore> = BTreeMap::new();
        for shown in placed.record.recorded() {
            if shown.what == decision::ScoreKind::Promotion {
                promotions.insert(shown.rsc, shown);
                continue;
            }
            let Some(of) = last.get_mut(&shown.rsc) else { continue };
            let again =
                |other: &&RecordedScore| other.node == shown.node || other.what != shown.what;
            if of.iter().any(again) {
                of.clear();
            }
            of.push(shown);
        }
        let is_busy = self.primitives().any(|rsc| placed.cluster[rsc].pending_task.is_some());
        let needs_prerequisites = |rsc| match about {
            ExplainScope::Everything => is_busy,
            ExplainScope::Actions => false,
            ExplainScope::Resource(id) | ExplainScope::ResourceAndStopped(id) => {
                self.is_selected(rsc, ExplainScope::Resource(id))
            }
        };
        let explanation = |rsc| {
            let mut explanation = self.explanation(rsc, &last[&rsc], &promotions);
            if !explanation.actions.is_empty() && needs_prerequisites(rsc) {
                explanation.prerequisites = prerequisites(placed, rsc);
            }
            explanation
        };
        selected.into_iter().map(explanation).collect()
    }

    fn explanation(
        &self,
        rsc: ResourceIx,
        shown: &[&RecordedScore],
        promotions: &BTreeMap<ResourceIx, &RecordedScore>,
    ) -> Explanation {
        let cluster = self.cluster();
        let one = &cluster[rsc];
        let name = |node: NodeIx| cluster[node].name.clone();
        let mut inside = Vec::new();
        let mut promotion = promotions.get(&rsc);
        let mut parent = one.parent;
        while let Some(holder) = parent {
            promotion = promotion.or_else(|| promotions.get(&holder));
            inside.push(cluster[holder].id.clone());
            parent = cluster[holder].parent;
        }
        let nodes = self.accounts(shown);
        let actions = self.summary.get(&one.id).cloned().unwrap_or_default();
        let nowhere = self.ordered.planned.home(rsc).is_none();
        let still = (actions.is_empty() || nowhere).then(|| self.still(rsc, &nodes));
        Explanation {
            resource: one.id.clone(),
            inside,
            role: one.role.text().to_owned(),
            next_role: one.next_role.text().to_owned(),
            active_on: one.running_on.iter().copied().map(name).collect(),
            target: self.ordered.planned.home(rsc).map(name),
            winner: self.winner(rsc, &nodes),
            promotion: promotion.map(|shown| Promotion {
                score: self.ordered.planned.placed.scores.ledger.score(shown.cell),
                contributions: self.for_promotion(shown),
            }),
            nodes,
            actions,
            still,
            prerequisites: Vec::new(),
            inactive_rules: self.origins.inactive_rules(cluster, rsc),
        }
    }

    fn accounts(&self, shown: &[&RecordedScore]) -> Vec<NodeScoreBreakdown> {
        let cluster = self.cluster();
        let ledger = &self.ordered.planned.placed.scores.ledger;
        let mut accounts: Vec<NodeScoreBreakdown> = shown
            .iter()
            .filter_map(|shown| {
                let node = shown.node?;
                Some(NodeScoreBreakdown {
                    node: cluster[node].name.clone(),
                    score: Some(ledger.score(shown.cell)),
                    contributions: self.contributions(shown),
                    unavailable: unavailable(cluster, node),
                })
            })
            .collect();
        let known: BTreeSet<NodeIx> = shown.iter().filter_map(|shown| shown.node).collect();
        for &node in &cluster.node_order {
            if !known.contains(&node) && !cluster[node].ping && !cluster.is_guest(node) {
                accounts.push(NodeScoreBreakdown {
                    node: cluster[node].name.clone(),
                    score: None,
                    contributions: Vec::new(),
                    unavailable: unavailable(cluster, node),
                });
            }
        }
        for arbitrator in &cluster.arbitrators {
            let is_away = !arbitrator.online && !arbitrator.pending;
            let offline = is_away.then_some(Unavailable::Offline);
            accounts.push(NodeScoreBreakdown {
                node: arbitrator.name.clone(),
                score: None,
                contributions: Vec::new(),
                unavailable: [Unavailable::Arbitrator].into_iter().chain(offline).collect(),
            });
        }
        accounts.sort_by_key(|account| {
            (account.score.is_none(), std::cmp::Reverse(account.score), !account.eligible())
        });
        accounts
    }

    fn winner(&self, rsc: ResourceIx, nodes: &[NodeScoreBreakdown]) -> Option<Winner> {
        let home = self.ordered.planned.home(rsc)?;
        let (decided, equal) = self.ordered.planned.placed.record.decided(rsc)?;
        let node = &self.cluster()[home].name;
        let score = nodes.iter().find(|account| account.node == *node)?.score?;
        let others = || nodes.iter().filter(|account| account.node != *node && account.eligible());
        // If nodes were tied, use the one that the recorded tie-breaker was decided against as the
        // runner-up. Otherwise use the next best eligible node.
        let equal = equal.map(|equal| &self.cluster()[equal].name);
        let mut next = others().filter(|account| Some(&account.node) == equal).chain(others());
        let runner_up = next.find_map(|account| Some((account.node.clone(), account.score?)));
        let margin = runner_up.as_ref().and_then(|(_, other)| {
            let finite = !score.is_infinite() && !other.is_infinite();
            finite.then(|| i64::from(score.value()) - i64::from(other.value()))
        });
        let decided_by = match decided {
            DecisionReason::Score => DecidedBy::Score,
            DecisionReason::Capacity => DecidedBy::FreeCapacity,
            DecisionReason::Count => DecidedBy::FewestResources,
            DecisionReason::Current => DecidedBy::CurrentNode,
            DecisionReason::Name => DecidedBy::NodeName,
            DecisionReason::Preferred => DecidedBy::Preference,
        };
        Some(Winner { node: node.clone(), score, decided_by, runner_up, margin })
    }

    fn still(&self, rsc: ResourceIx, nodes: &[NodeScoreBreakdown]) -> InactionReason {
        let cluster = self.cluster();
        let one = &cluster[rsc];
        let home = self.ordered.planned.home(rsc);
        let on_maintained_node = || one.running_on.iter().any(|node| cluster[*node].maintenance);
        if let Some(node) = one.running_on.iter().find(|node| cluster[**node].left_running) {
            return InactionReason::LeftRunning { node: cluster[*node].name.clone() };
        }
        if one.removed {
            return if one.parent.is_some() {
                InactionReason::Surplus
            } else {
                InactionReason::Removed
            };
        }
        if cluster.properties.fencing && !cluster.has_fencing_device {
            return InactionReason::NoFenceDevice;
        }
        if one.blocked {
            return InactionReason::Blocked;
        }
        if cluster.properties.maintenance || one.maintenance || on_maintained_node() {
            return InactionReason::Maintenance;
        }
        if !one.managed {
            return InactionReason::Unmanaged;
        }
        if home.is_some() && cluster.current_node(rsc) == home && one.role == one.next_role {
            return InactionReason::InPlace;
        }
        if home.is_some() {
            let book = &self.ordered.planned.placed.book;
            let start = book.matching(rsc, Key::once(task::START), home).first().copied();
            if let Some(start) = start.filter(|start| !book[*start].runnable) {
                let cause = book[start].reason.as_deref().cloned();
                let reason = cause.as_ref().map(ToString::to_string).unwrap_or_default();
                return InactionReason::Waiting { reason, cause };
            }
        }
        let wanted = one.meta.get("target-role").and_then(|text| Role::parse(text));
        if wanted == Some(Role::Stopped) {
            return InactionReason::Disabled;
        }
        if cluster.properties.stop_all && !one.fence_device {
            return InactionReason::StopAll;
        }
        if !cluster.quorate && cluster.properties.quorum_policy != QuorumPolicy::Ignore {
            return InactionReason::NoQuorum;
        }
        if !nodes.iter().any(NodeScoreBreakdown::eligible) {
            InactionReason::NoNode
        } else {
            InactionReason::InPlace
        }
    }
}

fn unavailable(cluster: &Cluster, node: NodeIx) -> Vec<Unavailable> {
    let node = &cluster[node];
    [
        (node.unclean, Unavailable::Unclean),
        (!node.online && !node.unclean && !node.pending, Unavailable::Offline),
        (!node.online && !node.unclean && node.pending, Unavailable::Pending),
        (node.standby, Unavailable::Standby),
        (node.maintenance, Unavailable::Maintenance),
        (node.shutdown && node.online, Unavailable::ShuttingDown),
    ]
    .into_iter()
    .filter_map(|(is, why)| is.then_some(why))
    .collect()
}
