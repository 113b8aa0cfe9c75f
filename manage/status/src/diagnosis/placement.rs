//! Finds the services that should run, and that the scheduler leaves stopped or unpromoted.
//!
//! The judgement is about the state after the cluster's next actions, so a service that is about to
//! start is no problem. Services that are stopped for the same resource share one problem.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::{WallTime, base_id};
use pengine::explain::{
    Cause, ExplainScope, Explanation, InactionReason, NodeScoreBreakdown, Unavailable, explain_into,
};
use pengine::status::{ResourceStatus, Status};

use crate::dependencies::Dependencies;
use crate::indexed_cib::IndexedCib;
use crate::names::some_resources;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::root_cause::{PromotionObstacle, RootCause, Verdict};
use crate::seen::ClusterSnapshot;
use crate::services::{self, Service};
use crate::time::Time;
use crate::verdict::{StateSource, Verdicts};
use crate::{promotion, text};

/// Returns `true` if a service is missing at this moment, or a clone has no promoted instance.
pub(super) fn is_incomplete(status: &Status) -> bool {
    let is_unpromoted =
        |top: &ResourceStatus| awaits_promotion(top) && !any(top, |one| one.role == "Promoted");
    status.resources.iter().any(is_unpromoted)
        || services::all(status).iter().any(Service::is_missing)
}

fn any(resource: &ResourceStatus, matches: fn(&ResourceStatus) -> bool) -> bool {
    match resource.children.as_slice() {
        [] => matches(resource),
        children => children.iter().any(|child| any(child, matches)),
    }
}

/// Returns `true` if an instance of a clone or bundle runs and may be promoted. Before an instance
/// runs, its agent has had no chance to set a promotion score.
fn awaits_promotion(top: &ResourceStatus) -> bool {
    any(top, |one| {
        let is_held = matches!(one.target_role.as_deref(), Some("Stopped" | "Unpromoted"));
        matches!(one.role.as_str(), "Unpromoted" | "Promoted") && one.managed && !is_held
    })
}

/// Runs the scheduler on the whole CIB, and returns the problems of its placement. A resource that
/// `known` reports as stopped gets no second problem.
pub(super) fn problems(
    document: &Element,
    snapshot: &ClusterSnapshot,
    known: &[&Problem],
    now: WallTime,
    options: &pengine::Options,
) -> Vec<Problem> {
    // The empty ID matches no resource, so only stopped, changing and promotable ones are explained.
    let explained = explain_into(document, now, options, ExplainScope::ResourceAndStopped(""), ());
    let (status, all) = (&snapshot.status, &explained.resources);
    let cib = IndexedCib::new(document).with_tickets(snapshot.tickets.clone());
    let dependencies = Dependencies::of(all);
    let promotable = status.resources.iter().filter(|top| awaits_promotion(top));
    let promotable: Vec<&str> = promotable.map(|top| top.id.as_str()).collect();
    let starting = all.iter().filter(|one| one.active_on.is_empty() && one.will_run());
    let starting: BTreeSet<&str> = starting.map(|one| one.resource.as_str()).collect();
    let by_id = all.iter().map(|one| (one.resource.as_str(), one)).collect();
    let is_reported = |id: &str| known.iter().any(|problem| reports_outage_of(problem, id));

    let mut by_root: BTreeMap<&str, Vec<(&str, &Explanation)>> = BTreeMap::new();
    for service in services::all(status).iter().filter(|one| !is_reported(one.id)) {
        let Some(instance) = lost_instance(service, &by_id) else { continue };
        let root = dependencies.blocking_chain(instance).pop().unwrap_or(instance);
        if root.nodes.iter().any(|node| may_become_eligible(node, &starting)) {
            continue;
        }
        let members = by_root.entry(base_id(&root.resource)).or_default();
        let place = if root.resource == instance.resource { 0 } else { members.len() };
        members.insert(place, (service.id, instance));
    }

    let verdicts = Verdicts::new(&explained, &cib, StateSource::Now);
    let mut problems = promotion::problems(&promotable, &dependencies, &cib);
    let mut awaiting: BTreeMap<Vec<String>, Vec<&str>> = BTreeMap::new();
    let mut switched_off = Vec::new();
    for members in by_root.values() {
        let Some((_, first)) = members.first() else { continue };
        let (verdict, ids) = (verdicts.of(first), members.iter().map(|(id, _)| *id));
        let is_absent = |name: &String| snapshot.node(name).is_some_and(|node| !node.online);
        match &verdict.cause {
            RootCause::NodesUnavailable { nodes } if nodes.iter().all(is_absent) => {
                awaiting.entry(nodes.clone()).or_default().extend(ids);
            }
            RootCause::StopAllResources => switched_off.extend(ids),
            cause => problems.extend(
                severity(cause, &promotable)
                    .map(|severity| stopped(&ids.collect::<Vec<_>>(), first, &verdict, severity)),
            ),
        }
    }
    problems.extend(awaiting.iter().map(|(nodes, ids)| stopped_until_return(nodes, ids)));
    problems.extend((!switched_off.is_empty()).then(|| all_stopped(&switched_off)));
    date_outages(&mut problems, document, status);
    problems
}

/// Gives the problem of a service that runs nowhere the time of its last stop, if that is recorded.
fn date_outages(problems: &mut [Problem], document: &Element, status: &Status) {
    let down =
        services::all(status).into_iter().filter(|one| !problems.is_empty() && one.is_missing());
    let mut stops: BTreeMap<&str, Option<i64>> = down.map(|one| (one.id, None)).collect();
    let all = document.child("status").filter(|_| !stops.is_empty());
    for history in all.into_iter().flat_map(Element::descendants) {
        let id = history.id().filter(|_| history.name() == "lrm_resource");
        let Some(last) = id.and_then(|id| stops.get_mut(base_id(id))) else { continue };
        let entries = history.children().filter(|entry| entry.get("operation") == Some("stop"));
        *last =
            entries.map(|entry| entry.get("last-rc-change")?.parse().ok()).fold(*last, Option::max);
    }
    for problem in problems {
        if let Subject::Resource(id) = &problem.subject {
            let stop = stops.get(id.as_str()).copied().flatten();
            problem.time = problem.time.or(stop.map(Time::from_unix_secs));
        }
    }
}

fn reports_outage_of(problem: &Problem, id: &str) -> bool {
    matches!(problem.kind, ProblemKind::StoppedByFailures | ProblemKind::ResourceBlocked)
        && matches!(&problem.subject, Subject::Resource(name) if name == id)
}

/// Returns the instance that best explains a wanted service of which no instance will run.
fn lost_instance<'a>(
    service: &Service<'_>,
    by_id: &BTreeMap<&str, &'a Explanation>,
) -> Option<&'a Explanation> {
    if !service.is_wanted || service.is_in_doubt() {
        return None;
    }
    let is_lost = |one: &&Explanation| {
        let stops = one.actions.iter().any(|action| action.verb == "Stop" && !action.blocked);
        !one.will_run() && (one.active_on.is_empty() || stops)
    };
    // An instance that has no explanation runs, and stays where it is.
    let lost =
        service.instances.iter().map(|one| by_id.get(one.id.as_str()).copied().filter(is_lost));
    let lost: Vec<&Explanation> = lost.collect::<Option<_>>()?;
    lost.into_iter()
        .min_by_key(|one| (one.still == Some(InactionReason::Surplus), one.target.is_none()))
}

/// Returns `true` if a node may be able to run a resource once the cluster has finished what it is
/// doing: the node is joining, or a resource that is `starting` may set the attribute of a rule.
fn may_become_eligible(node: &NodeScoreBreakdown, starting: &BTreeSet<&str>) -> bool {
    let is_joining = node.unavailable == [Unavailable::Pending]
        || (node.unavailable == [Unavailable::Offline] && starting.contains(node.node.as_str()));
    let bans =
        || node.contributions.iter().filter(|part| part.score.forbids()).map(|part| &part.cause);
    if is_joining {
        let is_fixed = |cause: &Cause| matches!(cause, Cause::Location { condition: None, .. });
        return node.score.is_some() && !bans().any(is_fixed);
    }
    node.unavailable.is_empty()
        && !starting.is_empty()
        && bans().next().is_some()
        && bans().all(|cause| matches!(cause, Cause::Location { condition: Some(_), .. }))
}

/// Rates the cause for which a wanted service does not run. Returns `None` if the state is intended
/// or passes by itself, or if another problem describes it.
fn severity(cause: &RootCause, promotable: &[&str]) -> Option<Severity> {
    use PromotionObstacle as Obstacle;
    match cause {
        // An administrator has stopped a resource that this one needs.
        RootCause::Disabled { .. } | RootCause::Unmanaged | RootCause::Maintenance => {
            Some(Severity::Warning)
        }
        RootCause::NotPromoted { clone, obstacle } => match obstacle {
            Obstacle::Ticket => None,
            Obstacle::NoScore if !promotable.contains(&clone.as_str()) => None,
            Obstacle::TargetRole | Obstacle::PromotedMax | Obstacle::Unmanaged => {
                Some(Severity::Warning)
            }
            Obstacle::NoScore | Obstacle::Constraint | Obstacle::Blocked | Obstacle::Other => {
                Some(Severity::Critical)
            }
        },
        RootCause::Ticket { .. }
        | RootCause::OperationRunning
        | RootCause::AwaitsOperations { .. }
        | RootCause::AwaitsFencing { .. }
        | RootCause::NoQuorum { .. }
        | RootCause::NodesStopped { .. }
        | RootCause::NoFenceDevice
        | RootCause::Hidden => None,
        _ => Some(Severity::Critical),
    }
}

/// Describes services that are stopped for one cause. `verdict` is about `instance`, which belongs
/// to the first of them.
fn stopped(ids: &[&str], instance: &Explanation, verdict: &Verdict, severity: Severity) -> Problem {
    let (id, others) = ids.split_first().map_or(("", ids), |(id, others)| (*id, others));
    // Name the service instead of one of its instances.
    let mut message = match verdict.text.strip_prefix(instance.resource.as_str()) {
        Some(rest) => text!("{id}{rest}", id = Text::resource(id), rest = Text::quote(rest)),
        None => Text::quote(&verdict.text),
    };
    if !others.is_empty() {
        message = text!("{message}; this also stops {ids}", message, ids = some_resources(others));
    }
    let (nodes, clone) = match &verdict.cause {
        RootCause::NodesUnavailable { nodes } => (nodes.as_slice(), None),
        RootCause::NotPromoted { clone, .. } => ([].as_slice(), Some(clone.as_str())),
        _ => ([].as_slice(), None),
    };
    let root = clone.or(verdict.depends_on.last().map(|id| base_id(id)));
    let resources = ids.iter().copied().chain(root).map(Text::resource);
    let message = message.about(resources.chain(nodes.iter().map(Text::node)));
    let explain = || Remedy::run("Find the cause", ["pcs", "resource", "explain", id]);
    Problem::new(ProblemKind::ResourceStopped, severity, Subject::Resource(id.to_owned()), message)
        .with_remedy(verdict.remedies.first().cloned().unwrap_or_else(explain))
}

/// Describes services that can run only on the absent `nodes`.
fn stopped_until_return(nodes: &[String], ids: &[&str]) -> Problem {
    let subject = match ids {
        [only] => Subject::Resource((*only).to_owned()),
        _ => Subject::Cluster,
    };
    let message = text!(
        "Stopped until {nodes} is back: {ids}",
        nodes = Text::join(nodes.iter().map(Text::node), " or "),
        ids = some_resources(ids)
    );
    let message = message.about(ids.iter().map(Text::resource));
    let problem =
        Problem::new(ProblemKind::StoppedUntilNodeReturns, Severity::Critical, subject, message);
    let explain =
        |id: &&str| Remedy::run("See the constraints", ["pcs", "resource", "explain", id]);
    Problem { remedy: ids.first().map(explain), ..problem }
}

fn all_stopped(ids: &[&str]) -> Problem {
    let message = Text::from("stop-all-resources is set, so no resource runs");
    let message = message.about(ids.iter().map(Text::resource));
    let command = ["pcs", "property", "set", "stop-all-resources=false"];
    Problem::new(ProblemKind::AllResourcesStopped, Severity::Critical, Subject::Cluster, message)
        .with_remedy(Remedy::run("Let all resources start", command))
}
