//! Predicts the problems that a change creates, by judging the states before and after it.

use std::collections::BTreeSet;

use cib::Element;
use model::WallTime;
use pengine::status::NodeStatus;

use super::{balancers, fencing, health, placement};
use crate::problem::{ObjectKind, Problem, ProblemKind, Severity};
use crate::seen::ClusterSnapshot;

/// A change of the configuration or of the nodes, as two whole CIBs.
#[derive(Clone, Copy, Debug)]
pub struct Change<'a> {
    pub before: &'a Element,
    pub after: &'a Element,
    /// `true` if the cluster will stop a resource. Otherwise the scheduler need not run, as long as
    /// everything is active.
    pub stops_resources: bool,
}

/// Returns the problems that the cluster has once it has acted on a change, and would not have
/// without it. Every operation is assumed to succeed.
pub fn created_problems(
    change: &Change<'_>,
    now: WallTime,
    options: &pengine::Options,
) -> Vec<Problem> {
    let nodes =
        change.before.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let mut known: BTreeSet<String> =
        nodes.filter_map(|node| node.get("uname")).map(str::to_owned).collect();
    known.extend(pengine::remote_nodes(change.before).keys().map(ToString::to_string));
    let judge = |cib: &Element, may_stop: bool| {
        let snapshot = ClusterSnapshot::of(cib, now, options);
        let status = &snapshot.status;
        let will_be_online = |node: &NodeStatus| node.online || !known.contains(&node.name);
        // The fencer knows nothing of new nodes and devices, so the configuration alone decides.
        let mut problems = fencing::unfenceable(cib, status, None, now, will_be_online);
        problems.extend(balancers::problems(cib, status));
        problems.extend(health::problems(cib, status));
        problems.extend(crate::order_cycle::problems(cib, Severity::Critical));
        let is_running = status.nodes.iter().any(|node| node.online && !node.shutdown);
        if is_running && (may_stop || placement::is_incomplete(status)) {
            problems.extend(placement::problems(cib, &snapshot, &[], now, options));
        }
        problems
    };
    let mut created = judge(change.after, change.stops_resources);
    if !created.is_empty() {
        let present = judge(change.before, true);
        created.retain(|problem| is_new(problem, &present));
    }
    created
}

fn is_new(problem: &Problem, present: &[Problem]) -> bool {
    if !is_outage(problem) {
        return !present
            .iter()
            .any(|old| old.kind == problem.kind && old.subject == problem.subject);
    }
    // An outage is new if it takes one more service down, whatever keeps the others down.
    let outages = present.iter().filter(|old| is_outage(old) && old.severity >= problem.severity);
    let down: BTreeSet<&str> =
        outages.flat_map(|old| old.message.names(ObjectKind::Resource)).collect();
    problem.message.names(ObjectKind::Resource).any(|id| !down.contains(id))
}

fn is_outage(problem: &Problem) -> bool {
    use ProblemKind::{AllResourcesStopped, ResourceStopped, StoppedUntilNodeReturns};
    matches!(problem.kind, ResourceStopped | StoppedUntilNodeReturns | AllResourcesStopped)
}
