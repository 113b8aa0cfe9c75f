//! Suggests commands that remove whatever keeps a resource off a node.

use cib::Element;
use model::{Score, base_id};
use pengine::explain::{
    BuiltIn, Cause, Condition, Contribution, Explanation, NodeScoreBreakdown, Shortage, Unavailable,
};

use crate::clock;
use crate::indexed_cib::IndexedCib;
use crate::problem::Remedy;
use crate::root_cause::Verdict;

/// The command that created a location constraint, as inferred from the constraint's id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConstraintOrigin {
    Ban,
    Move,
    Other,
}

impl ConstraintOrigin {
    pub(crate) fn of(constraint: &str) -> Self {
        if constraint.starts_with("cli-ban-") {
            Self::Ban
        } else if constraint.starts_with("cli-prefer-") {
            Self::Move
        } else {
            Self::Other
        }
    }
}

/// Returns the ids of a resource and of its ancestors, innermost first and without instance numbers.
pub(crate) fn family(explanation: &Explanation) -> impl Iterator<Item = &str> {
    std::iter::once(&explanation.resource).chain(&explanation.inside).map(|id| base_id(id))
}

/// Returns the ID that commands accept for a resource. For an implicit part of a bundle, this is
/// the bundle's ID.
pub(crate) fn configured_id<'a>(explanation: &'a Explanation, cib: &IndexedCib<'_>) -> &'a str {
    family(explanation).find(|id| cib.element(id).is_some()).unwrap_or(&explanation.resource)
}

/// Returns the value of the first descendant of `element` whose `name` attribute matches.
pub(crate) fn value<'a>(element: &'a Element, name: &str) -> Option<&'a str> {
    element.descendants().find(|pair| pair.get("name") == Some(name))?.get("value")
}

pub(crate) fn cleanup(id: &str) -> Remedy {
    let advice = "Repair the cause of the failure first";
    Remedy::run(advice, ["pcs", "resource", "cleanup", base_id(id)])
}

/// Rewrites suggested `pcs resource` commands that name a fence device, because `pcs resource`
/// refuses fence devices.
pub(crate) fn adapt_to_devices(mut verdict: Verdict, cib: &IndexedCib<'_>) -> Verdict {
    let is_device =
        |id: &str| cib.element(id).is_some_and(|one| one.get("class") == Some("stonith"));
    for remedy in &mut verdict.remedies {
        let words: Vec<&str> = remedy.command.iter().map(String::as_str).collect();
        let ["pcs", "resource", verb, id, rest @ ..] = words.as_slice() else { continue };
        let command = match *verb {
            _ if !is_device(id) => continue,
            "manage" => vec!["pcs", "stonith", "meta", id, "is-managed=true"],
            "clear" => vec!["crm_resource", "--clear", "--resource", id],
            verb => [&["pcs", "stonith", verb, id], rest].concat(),
        };
        remedy.command = command.into_iter().map(str::to_owned).collect();
    }
    verdict
}

/// Returns the command that makes a node available for resources again.
pub(crate) fn for_node(why: Unavailable, node: &str, cib: &IndexedCib<'_>) -> Option<Remedy> {
    let run = |advice: &str, area, command| Remedy::run(advice, ["pcs", area, command, node]);
    if let Some(hold) = cib.hold.as_ref().filter(|_| why == Unavailable::Unclean) {
        return Some(Remedy::manual(hold.advice.as_str()));
    }
    Some(match why {
        Unavailable::Standby if cib.is_in_standby_until_reboot(node) => {
            let node = format!("--node={node}");
            Remedy::run("End the standby", ["crm_standby", &node, "--lifetime=reboot", "--delete"])
        }
        Unavailable::Standby => run("End the standby", "node", "unstandby"),
        Unavailable::Maintenance => run("End the maintenance", "node", "unmaintenance"),
        // A remote node comes online with its connection, which has the node's name.
        Unavailable::Offline if cib.remote_node(node).is_some() => {
            run("See why it has no connection", "resource", "explain")
        }
        // The cluster fences a guest node by itself, without a device.
        Unavailable::Unclean if cib.remote_node(node).is_some_and(Option::is_some) => return None,
        Unavailable::Offline => run("Start the cluster there", "cluster", "start"),
        Unavailable::Unclean if cib.can_fence() => run("Fence the node", "stonith", "fence"),
        Unavailable::Unclean => {
            run("No fence device is enabled. Switch the node off first", "stonith", "confirm")
        }
        Unavailable::Pending | Unavailable::ShuttingDown | Unavailable::Arbitrator => return None,
    })
}

/// Returns suggested commands that remove `cause`, which contributes to the score of resource `id`
/// on `node`.
pub(crate) fn for_cause(cause: &Cause, id: &str, node: &str, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    match cause {
        Cause::Location { constraint, condition, .. } => {
            for_location(constraint, condition.as_ref(), cib)
        }
        Cause::Capacity { shortages, .. } => for_capacity(shortages, node, cib),
        Cause::Colocation { constraint, with } => for_colocation(constraint, id, with, cib),
        Cause::Health => vec![show_attributes("Repair what the #health attributes report")],
        Cause::FailCount { resource: Some(failed), .. } => vec![cleanup(failed)],
        _ if is_failure(cause) => vec![cleanup(id)],
        _ => Vec::new(),
    }
}

/// Returns `true` if a score contribution comes from a failed operation.
pub(crate) fn is_failure(cause: &Cause) -> bool {
    use BuiltIn::{FailedStop, FatalError, HardError, OnFailMigrate, OnFailStop};
    matches!(
        cause,
        Cause::FailCount { .. }
            | Cause::BuiltIn {
                name: HardError | FatalError | FailedStop | OnFailMigrate | OnFailStop
            }
    )
}

/// Suggests how to allow a resource on a node from which it is excluded. Picks the available node
/// with the fewest negative score contributions. A node that a colocation excludes comes last,
/// because the colocation is usually needed.
pub(crate) fn for_exclusion(explanation: &Explanation, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    let of_node = |account: &NodeScoreBreakdown| {
        let negative = account.contributions.iter().filter(|part| part.score < Score::ZERO);
        let worst = negative.clone().min_by_key(|part| part.score)?;
        let remedies = for_cause(&worst.cause, &explanation.resource, &account.node, cib);
        let is_colocated =
            negative.clone().any(|part| matches!(part.cause, Cause::Colocation { .. }));
        (!remedies.is_empty()).then(|| ((is_colocated, negative.count()), remedies))
    };
    let excluded =
        explanation.nodes.iter().filter(|one| one.unavailable.is_empty() && !one.eligible());
    excluded.filter_map(of_node).min_by_key(|(causes, _)| *causes).unwrap_or_default().1
}

/// Returns the strongest location constraint that favours a resource's assigned node over `rival`,
/// or over any available node if `rival` is `None`. Also returns the node whose score the
/// constraint changes.
pub(crate) fn deciding_location<'a>(
    explanation: &'a Explanation,
    rival: Option<&str>,
) -> Option<(&'a str, &'a Contribution)> {
    let home =
        explanation.nodes.iter().find(|one| Some(&one.node) == explanation.target.as_ref())?;
    let mut found: Vec<(&str, &Contribution)> = Vec::new();
    let is_location = |part: &&Contribution| matches!(part.cause, Cause::Location { .. });
    let rivals = explanation
        .nodes
        .iter()
        .filter(|one| one.node != home.node && rival.is_none_or(|rival| one.node == rival));
    for rival in rivals.filter(|one| one.unavailable.is_empty()) {
        for (account, other, sign) in [(home, rival, 1), (rival, home, -1)] {
            let locations = account.contributions.iter().filter(is_location);
            let favouring = locations.filter(|part| {
                part.score.value().signum() == sign && !other.contributions.contains(part)
            });
            found.extend(favouring.map(|part| (account.node.as_str(), part)));
        }
    }
    // Rank a preference for the assigned node above a ban from another node, because it explains
    // more.
    found.into_iter().min_by_key(|(_, part)| (part.score < Score::ZERO, -part.score.value().abs()))
}

/// Returns `true` if a constraint can apply to further resources, through a pattern, a set, a tag
/// or a template.
fn is_shared(constraint: &Element, cib: &IndexedCib<'_>) -> bool {
    let resource = constraint.get("rsc").and_then(|id| cib.element(id));
    !resource.is_some_and(cib::resources::is_resource)
}

pub(crate) fn is_negative(constraint: &Element) -> bool {
    let scores = std::iter::once(constraint).chain(constraint.children());
    let mut scores = scores.filter_map(|one| one.get("score")?.parse::<Score>().ok());
    scores.any(|score| score < Score::ZERO)
}

/// Returns the remedy that deletes a constraint. `condition` says when that is safe.
fn delete(constraint: &str, condition: Option<&str>, cib: &IndexedCib<'_>) -> Remedy {
    let mut advice = "Remove the constraint permanently".to_owned();
    advice.extend(condition.map(|condition| format!(", but only if {condition}")));
    if cib.element(constraint).is_some_and(|element| is_shared(element, cib)) {
        advice.push_str("; it also applies to other resources");
    }
    Remedy::run(advice, ["pcs", "constraint", "delete", constraint])
}

/// Returns `true` if removing the location constraint behind `part` could leave the resource
/// without a node, or could move other resources. `part` is a contribution to the resource's score
/// on `node`.
pub(crate) fn is_needed(
    part: &Contribution,
    explanation: &Explanation,
    node: &str,
    cib: &IndexedCib<'_>,
) -> bool {
    let Cause::Location { constraint, .. } = &part.cause else { return false };
    let also_allows = |other: &Contribution| {
        other.score >= Score::ZERO
            && matches!(&other.cause, Cause::Location { constraint: id, .. } if id != constraint)
    };
    let accounts = explanation.nodes.iter().filter(|account| account.node == node);
    let is_only_permission = part.score >= Score::ZERO
        && cib.is_opt_in()
        && !accounts.flat_map(|account| &account.contributions).any(also_allows);
    is_only_permission || cib.element(constraint).is_some_and(|element| is_shared(element, cib))
}

fn for_colocation(constraint: &str, id: &str, with: &str, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    let (id, with) = (base_id(id), base_id(with));
    let condition = match cib.element(constraint).is_some_and(is_negative) {
        true => format!("{id} and {with} may share a node"),
        false => format!("{id} and {with} work on different nodes"),
    };
    let advice = format!("See what decides the node and the role of {with}");
    let explain = Remedy::run(advice, ["pcs", "resource", "explain", with]);
    vec![explain, delete(constraint, Some(&condition), cib)]
}

/// Returns suggested commands for a resource that keeps failing and being restarted on `node`.
pub(crate) fn for_restart_loop(
    explanation: &Explanation,
    node: &str,
    cib: &IndexedCib<'_>,
) -> Vec<Remedy> {
    let id = configured_id(explanation, cib);
    let can_yield = |cause: &Cause| {
        matches!(
            cause,
            Cause::Colocation { .. }
                | Cause::Group { .. }
                | Cause::BuiltIn { name: BuiltIn::InstanceOnNode | BuiltIn::InstanceLimit }
        )
    };
    let is_possible = |other: &&NodeScoreBreakdown| {
        let mut against = other.contributions.iter().filter(|part| part.score < Score::ZERO);
        other.node != node
            && other.unavailable.is_empty()
            && other.score.is_some()
            && (other.eligible() || against.all(|part| can_yield(&part.cause)))
    };
    let others: Vec<&NodeScoreBreakdown> = explanation.nodes.iter().filter(is_possible).collect();
    let is_instance = base_id(&explanation.resource) != explanation.resource;
    let advice = if is_instance {
        format!("Take the instance off {node} now, and off any other node after three failures")
    } else if others.iter().any(|other| other.eligible()) {
        format!("Move it off {node} now, and off any other node after three failures")
    } else {
        format!("Take it off {node} now; it stops unless its colocations allow another node")
    };
    let threshold = Remedy::run(advice, ["pcs", "resource", "meta", id, "migration-threshold=3"]);
    let stopped = if is_instance { "all instances" } else { "it" };
    let advice = format!("Stop {stopped} and all dependent resources until it is repaired");
    let stop = Remedy::run(advice, ["pcs", "resource", "disable", id]);
    (!others.is_empty()).then_some(threshold).into_iter().chain([stop]).collect()
}

fn show_attributes(advice: impl Into<String>) -> Remedy {
    Remedy::run(advice, ["crm_mon", "--one-shot", "--show-node-attributes"])
}

fn for_location(constraint: &str, rule: Option<&Condition>, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    let resource = || cib.element(constraint)?.get("rsc");
    if ConstraintOrigin::of(constraint) != ConstraintOrigin::Other
        && let Some(resource) = resource()
    {
        return vec![Remedy::run("Undo the move or ban", ["pcs", "resource", "clear", resource])];
    }
    // Suggest deleting the constraint last, because a rule usually keeps a resource off unsuitable
    // nodes.
    let mut remedies = Vec::new();
    if let Some(rule) = rule {
        let wait = |at: i64| format!("Wait until {}, when the rule ends", clock::local(at * 1_000));
        remedies.extend(rule.ends.map(|at| Remedy::manual(wait(at))));
        let names: Vec<&str> = rule.attributes.keys().map(String::as_str).collect();
        if !names.is_empty() {
            let advice = format!("Check the node attribute {} and its source", names.join(", "));
            remedies.push(show_attributes(advice));
        }
    }
    let is_ban = cib.element(constraint).is_some_and(is_negative);
    remedies.push(delete(constraint, is_ban.then_some("it is no longer needed"), cib));
    remedies
}

fn for_capacity(shortages: &[Shortage], node: &str, cib: &IndexedCib<'_>) -> Vec<Remedy> {
    let Some(first) = shortages.first() else { return Vec::new() };
    let enough =
        |one: &Shortage| format!("{}={}", one.attribute, one.total + one.needed - one.free);
    let words = ["pcs", "node", "utilization", node].map(str::to_owned).into_iter();
    let raise = Remedy::run(
        "Only if the node really has that capacity",
        words.chain(shortages.iter().map(enough)),
    );
    let frees_enough = |resource: &str, one: &Shortage| {
        one.users
            .iter()
            .any(|user| user.resource == resource && one.free + user.amount >= one.needed)
    };
    let users = first.users.iter().rev().map(|user| user.resource.as_str());
    let mut users = users.filter(|user| cib.element(base_id(user)).is_some());
    let smallest = users.find(|user| shortages.iter().all(|one| frees_enough(user, one)));
    let stop = smallest.map(|user| {
        Remedy::run(
            "Stop another resource and what depends on it",
            ["pcs", "resource", "disable", base_id(user)],
        )
    });
    std::iter::once(raise).chain(stop).collect()
}
