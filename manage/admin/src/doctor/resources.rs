//! Checks that each resource is monitored and managed, and that more than one node can run it.

use std::collections::BTreeMap;

use cib::Element;
use model::{Interval, Score};
use pengine::explain::{BuiltIn, Cause, Explanation, InactionReason, NodeScoreBreakdown};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

use super::facts::Facts;

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    let placements: BTreeMap<&str, &Explanation> =
        facts.placements.iter().map(|one| (one.resource.as_str(), one)).collect();
    let mut problems = status::order_cycle::problems(&facts.cib, Severity::Critical);
    for primitive in cib::resources::primitives(&facts.cib) {
        let primitive = status::effective::with_template(&facts.cib, primitive);
        let Some(id) = primitive.id().filter(|_| !pcs::resource::is_stonith(&primitive)) else {
            continue;
        };
        problems.extend(unmonitored(id, &primitive));
        let placement = placements.get(id).or_else(|| placements.get(format!("{id}:0").as_str()));
        problems.extend(placement.and_then(|one| unmanaged(id, one)));
        // The failure of a connection is reported as the problem of its node.
        if !facts.remote_nodes.iter().any(|node| node.name == id && node.failure.is_some()) {
            problems.extend(placements.get(id).and_then(|one| confined(id, one)));
        }
    }
    problems
}

fn warning(kind: ProblemKind, id: &str, message: Text, remedy: Remedy) -> Problem {
    let subject = Subject::Resource(id.to_owned());
    Problem::new(kind, Severity::Warning, subject, message).with_remedy(remedy)
}

fn unmonitored(id: &str, primitive: &Element) -> Option<Problem> {
    let operations = primitive.children_named("operations").flat_map(Element::children);
    let monitors: Vec<&Element> = operations
        .filter(|operation| {
            let interval = operation.get("interval").and_then(|text| text.parse().ok());
            operation.get("name") == Some("monitor") && interval.is_some_and(|Interval(ms)| ms > 0)
        })
        .collect();
    if monitors.iter().any(|monitor| monitor.get("enabled").is_none_or(model::is_true)) {
        return None;
    }
    let remedy = if monitors.is_empty() {
        Remedy::run(
            "Add a monitor",
            ["pcs", "resource", "op", "add", id, "monitor", "interval=10s"],
        )
    } else {
        Remedy::run("Enable its monitor", ["pcs", "resource", "manage", id, "--monitor"])
    };
    let message = text!(
        "{id} is not monitored: the cluster does not notice when it fails",
        id = Text::resource(id)
    );
    Some(warning(ProblemKind::ResourceUnmonitored, id, message, remedy))
}

fn unmanaged(id: &str, placement: &Explanation) -> Option<Problem> {
    (placement.still == Some(InactionReason::Unmanaged)).then(|| {
        let message = text!(
            "{id} is not managed, so it is not recovered if it or its node fails",
            id = Text::resource(id)
        );
        let remedy = Remedy::run("Manage it again", ["pcs", "resource", "manage", id]);
        let problem = warning(ProblemKind::ResourceUnmanaged, id, message, remedy);
        Problem { severity: Severity::Notice, ..problem }
    })
}

fn confined(id: &str, placement: &Explanation) -> Option<Problem> {
    let message = match (possible_nodes(placement).as_slice(), placement.nodes.len()) {
        ([], 1..) if !placement.nodes.iter().any(is_unwanted) => {
            text!("no node can run {id}", id = Text::resource(id))
        }
        ([only], 2..) => {
            text!("only {only} can run {id}", only = Text::node(only), id = Text::resource(id))
        }
        _ => return None,
    };
    let remedy = Remedy::run("See what excludes the others", ["pcs", "resource", "explain", id]);
    Some(warning(ProblemKind::ResourceConfined, id, message, remedy))
}

/// Returns the nodes on which a resource could run. The current state of the nodes and the
/// placement of other resources are ignored.
pub(super) fn possible_nodes(placement: &Explanation) -> Vec<&str> {
    let is_placed = placement.target.is_some();
    let is_lasting = |cause: &Cause| match cause {
        Cause::Colocation { .. } | Cause::Group { .. } | Cause::Container { .. } => false,
        // Count a lack of capacity only if the resource has no node now. Otherwise, the check that
        // simulates the loss of each node covers it.
        Cause::Capacity { .. } => !is_placed,
        Cause::BuiltIn { name: BuiltIn::Unmanaged } => false,
        _ => true,
    };
    let could_run = |node: &&NodeScoreBreakdown| {
        let own = node.contributions.iter().filter(|part| is_lasting(&part.cause));
        node.score.is_some() && own.fold(Score::ZERO, |sum, part| sum + part.score) >= Score::ZERO
    };
    placement.nodes.iter().filter(could_run).map(|node| node.node.as_str()).collect()
}

/// Returns `true` if the location constraints of a resource let it run on a node.
pub(super) fn is_allowed_by_configuration(node: &NodeScoreBreakdown) -> bool {
    let own = node.contributions.iter().filter(|part| matches!(part.cause, Cause::Location { .. }));
    node.score.is_some() && own.fold(Score::ZERO, |sum, part| sum + part.score) >= Score::ZERO
}

/// Returns `true` if a resource is intentionally not running, for example because it is disabled.
fn is_unwanted(node: &NodeScoreBreakdown) -> bool {
    use BuiltIn::{MustStop, NoTicket, Removed, TicketLost, TicketStandby};
    let is_intended = |cause: &Cause| {
        matches!(
            cause,
            Cause::BuiltIn { name: MustStop | Removed | NoTicket | TicketLost | TicketStandby }
        )
    };
    node.contributions.iter().any(|part| is_intended(&part.cause))
}
