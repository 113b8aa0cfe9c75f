//! The commands that remove the causes of a resource's scores.

use cib::Element;
use model::Score;
use pengine::explain::{
    BuiltIn, Cause, Condition, Contribution, Explanation, NodeScoreBreakdown, Shortage, Unavailable,
};

use crate::clock;
use crate::problem::Remedy;
use crate::root_cause::Verdict;

/// The command that has created a location constraint, as far as the constraint's id shows it.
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

/// Returns the id of a resource without the number of its clone instance.
pub(crate) fn base_id(id: &str) -> &str {
    id.split(':').next().unwrap_or(id)
}

/// Returns the value of the first descendant of `element` whose `name` attribute matches.
pub(crate) fn value<'a>(element: &'a Element, name: &str) -> Option<&'a str> {
    element.descendants().find(|pair| pair.get("name") == Some(name))?.get("value")
}

pub(crate) fn cleanup(id: &str) -> Remedy {
    let advice = "Repair the cause of the failure first";
    Remedy::run(advice, ["pcs", "resource", "cleanup", base_id(id)])
}

/// Rewrites the `pcs resource` commands that name a fence device, because they refuse devices.
pub(crate) fn adapt_to_devices(mut verdict: Verdict, document: &Element) -> Verdict {
    let is_device = |id: &str| {
        let resources = document.at(&["configuration", "resources"]).into_iter();
        let mut all = resources
            .flat_map(Element::children)
            .flat_map(|top| std::iter::once(top).chain(top.children_named("primitive")));
        all.any(|one| one.id() == Some(id) && one.get("class") == Some("stonith"))
    };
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
pub(crate) fn for_node(why: Unavailable, node: &str, document: &Element) -> Option<Remedy> {
    let states = document.child("status").into_iter().flat_map(Element::children);
    let mut own = states.filter(|state| state.get("uname") == Some(node));
    let until_reboot = own.find_map(|state| value(state.child("transient_attributes")?, "standby"));
    let run = |advice: &str, area, command| Remedy::run(advice, ["pcs", area, command, node]);
    Some(match why {
        Unavailable::Standby if until_reboot.is_some_and(model::is_true) => {
            let node = format!("--node={node}");
            Remedy::run("End the standby", ["crm_standby", &node, "--lifetime=reboot", "--delete"])
        }
        Unavailable::Standby => run("End the standby", "node", "unstandby"),
        Unavailable::Maintenance => run("End the maintenance", "node", "unmaintenance"),
        Unavailable::Offline => run("Start the cluster there", "cluster", "start"),
        Unavailable::Unclean => run("Fence the node", "stonith", "fence"),
        Unavailable::Pending | Unavailable::ShuttingDown => return None,
    })
}

/// Returns the remedies for a contribution to the score of resource `id` on `node`.
pub(crate) fn for_cause(cause: &Cause, id: &str, node: &str, document: &Element) -> Vec<Remedy> {
    match cause {
        Cause::Location { constraint, condition, .. } => {
            for_location(constraint, condition.as_ref(), document)
        }
        Cause::Capacity { shortages, .. } => for_capacity(shortages, node),
        Cause::Colocation { constraint, .. } => vec![delete(constraint)],
        Cause::Health => vec![show_attributes("Repair what the #health attributes report")],
        _ if is_failure(cause) => vec![cleanup(id)],
        _ => Vec::new(),
    }
}

/// Returns `true` if a contribution comes from a failed operation.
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

/// Returns the remedies for the available node that the fewest causes exclude.
pub(crate) fn for_exclusion(explanation: &Explanation, document: &Element) -> Vec<Remedy> {
    let of_node = |account: &NodeScoreBreakdown| {
        let negative = account.contributions.iter().filter(|part| part.score < Score::ZERO);
        let worst = negative.clone().min_by_key(|part| part.score)?;
        let remedies = for_cause(&worst.cause, &explanation.resource, &account.node, document);
        (!remedies.is_empty()).then(|| (negative.count(), remedies))
    };
    let excluded =
        explanation.nodes.iter().filter(|one| one.unavailable.is_empty() && !one.eligible());
    excluded.filter_map(of_node).min_by_key(|(causes, _)| *causes).unwrap_or_default().1
}

/// Returns the strongest location constraint that favours the assigned node over `rival`, or else over
/// any available node, with the node whose score it changes.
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
    // A preference for the node says more than a ban elsewhere.
    found.into_iter().min_by_key(|(_, part)| (part.score < Score::ZERO, -part.score.value().abs()))
}

fn delete(constraint: &str) -> Remedy {
    Remedy::run("Remove the constraint for good", ["pcs", "constraint", "delete", constraint])
}

fn show_attributes(advice: impl Into<String>) -> Remedy {
    Remedy::run(advice, ["crm_mon", "--one-shot", "--show-node-attributes"])
}

fn for_location(constraint: &str, rule: Option<&Condition>, document: &Element) -> Vec<Remedy> {
    let resource = || document.find_id(constraint)?.get("rsc");
    if ConstraintOrigin::of(constraint) != ConstraintOrigin::Other
        && let Some(resource) = resource()
    {
        return vec![Remedy::run("Undo the move or ban", ["pcs", "resource", "clear", resource])];
    }
    // A rule usually keeps a resource off unsuitable nodes, so its removal is the last choice.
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
    remedies.push(delete(constraint));
    remedies
}

fn for_capacity(shortages: &[Shortage], node: &str) -> Vec<Remedy> {
    let Some(first) = shortages.first() else { return Vec::new() };
    let enough =
        |one: &Shortage| format!("{}={}", one.attribute, one.total + one.needed - one.free);
    let words = ["pcs", "node", "utilization", node].map(str::to_owned).into_iter();
    let raise =
        Remedy::run("Only if the node has that much", words.chain(shortages.iter().map(enough)));
    let frees_enough = |resource: &str, one: &Shortage| {
        one.users
            .iter()
            .any(|user| user.resource == resource && one.free + user.amount >= one.needed)
    };
    let mut users = first.users.iter().rev().map(|user| user.resource.as_str());
    let smallest = users.find(|user| shortages.iter().all(|one| frees_enough(user, one)));
    let stop = smallest.map(|user| {
        Remedy::run("Stop another resource", ["pcs", "resource", "disable", base_id(user)])
    });
    std::iter::once(raise).chain(stop).collect()
}
