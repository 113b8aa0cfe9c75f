//! Simulates the loss of each node, and finds the resources that would not recover.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use crmd::simulation;
use model::base_id;
use pengine::explain::{
    Cause, ExplainScope, Explanation, NodeScoreBreakdown, Shortage, explain_into,
};
use status::explain_text::action_reason;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;
use super::resources::possible_nodes;
use crate::votes::Votes;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let available = facts.available_nodes();
    // Skip the simulation if nothing could recover anyway: fewer than two usable nodes, maintenance
    // mode or no quorum. Other checks report these states.
    if available.len() < 2 || facts.status.maintenance || !facts.status.quorate {
        return Vec::new();
    }
    let keeps_quorum = |lost: &str| {
        Votes::of_cluster(&facts.info, &facts.tie_breaker, |name, is_member| {
            is_member && name != lost
        })
        .is_quorate()
    };
    let nodes = facts.nodes().filter(|node| available.contains(&node.name.as_str()));
    let nodes = nodes.filter(|node| !node.running.is_empty() && keeps_quorum(&node.name));
    nodes.flat_map(|node| after_loss(facts, &node.name)).collect()
}

/// Returns the configured ids of the resources that have an instance which passes `test`.
fn with_instance(all: &[Explanation], test: impl Fn(&Explanation) -> bool) -> BTreeSet<&str> {
    let selected = all.iter().filter(|one| one.will_run() && test(one));
    selected.map(|one| base_id(&one.resource)).collect()
}

fn after_loss(facts: &Facts, node: &str) -> Vec<Problem> {
    let mut cib = facts.cib.clone();
    let state = simulation::node_state(&mut cib, node, None);
    simulation::set_down(state);
    state.retain_children(|_| false);
    let after =
        explain_into(&cib, facts.now, &facts.options, ExplainScope::Everything, ()).resources;
    let devices = cib::resources::primitives(&cib).filter(|one| pcs::resource::is_stonith(one));
    // Collect the fence devices in order to ignore them, because a fence device works even if it is
    // not started anywhere.
    let devices: BTreeSet<&str> = devices.filter_map(Element::id).collect();
    let is_free = |one: &Explanation| {
        let is_instance = base_id(&one.resource) != one.resource;
        is_instance || possible_nodes(one).len() > 1
    };
    let (running, still_running) =
        (with_instance(&facts.placements, is_free), with_instance(&after, |_| true));
    let by_id: BTreeMap<&str, &Explanation> =
        after.iter().rev().map(|one| (base_id(&one.resource), one)).collect();
    let stopped = running.difference(&still_running).filter(|id| !devices.contains(*id));
    let stopped = stopped.filter_map(|id| Some((*id, *by_id.get(id)?)));
    let mut problems: Vec<Problem> =
        stopped.map(|(id, one)| stopped_problem(node, id, one)).collect();
    let is_promoted = Explanation::will_be_promoted;
    let promoted = with_instance(&facts.placements, is_promoted);
    let still_promoted = with_instance(&after, is_promoted);
    for id in promoted.difference(&still_promoted).filter(|id| still_running.contains(*id)) {
        let message = text!(
            "if {node} is lost, no other instance of {id} can be promoted",
            node = Text::node(node),
            id = Text::resource(id)
        );
        problems.push(problem(ProblemKind::NoFailover, node, id, message));
    }
    problems
}

fn problem(kind: ProblemKind, node: &str, id: &str, message: Text) -> Problem {
    let explain = ["pcs", "resource", "explain", id, "--node-down", node];
    let advice = match kind {
        ProblemKind::InsufficientCapacity => "Add capacity or a node; see what uses it",
        _ => "See the constraints and scores that prevent it",
    };
    Problem::new(kind, Severity::Warning, Subject::Resource(id.to_owned()), message)
        .with_remedy(Remedy::run(advice, explain))
}

fn stopped_problem(node: &str, id: &str, placement: &Explanation) -> Problem {
    if placement.target.is_some() {
        let why = placement.actions.first().and_then(|action| action_reason(action, placement));
        let why = why.map(|why| text!(": {why}", why = Text::quote(why))).unwrap_or_default();
        let message = text!(
            "if {node} is lost, {id} cannot run{why}",
            node = Text::node(node),
            id = Text::resource(id),
            why
        );
        return problem(ProblemKind::NoFailover, node, id, message);
    }
    let usable = placement.nodes.iter().filter(|one| one.unavailable.is_empty());
    let lacks: Vec<Text> = usable.filter_map(lack_of_capacity).collect();
    if lacks.is_empty() {
        let message = text!(
            "if {node} is lost, no other node can run {id}",
            node = Text::node(node),
            id = Text::resource(id)
        );
        return problem(ProblemKind::NoFailover, node, id, message);
    }
    let message = text!(
        "if {node} is lost, no node has the capacity for {id}: {lacks}",
        node = Text::node(node),
        id = Text::resource(id),
        lacks = Text::join(lacks, "; ")
    );
    problem(ProblemKind::InsufficientCapacity, node, id, message)
}

/// Describes the capacity that a node lacks for a resource, if it lacks any.
fn lack_of_capacity(node: &NodeScoreBreakdown) -> Option<Text> {
    let shortages = node.contributions.iter().find_map(|part| match &part.cause {
        Cause::Capacity { shortages, .. } => Some(shortages),
        _ => None,
    })?;
    let describe = |Shortage { attribute, needed, free, total, .. }: &Shortage| {
        format!("{free} of {total} {attribute} free ({needed} needed)")
    };
    let amounts: Vec<String> = shortages.iter().map(describe).collect();
    Some(match amounts.as_slice() {
        [] => text!("{name} is full", name = Text::node(&node.node)),
        _ => text!(
            "{name} has {amounts}",
            name = Text::node(&node.node),
            amounts = Text::quote(amounts.join(", "))
        ),
    })
}
