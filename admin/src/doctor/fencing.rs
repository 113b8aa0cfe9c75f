//! Checks that every node can be fenced.

use cib::Element;
use model::Interval;
use pengine::FenceDevice;
use status::fencings::Outcome;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};
use stonithd::core::Method;

use super::facts::Facts;
use crate::fencing::{Forecasts, members};

const CREATE_DEVICE: &str = "Create a device: pcs stonith create NAME AGENT OPTION=VALUE... ('pcs \
                             stonith list' shows the agents)";

pub(super) fn check(facts: &Facts) -> Vec<Problem> {
    if facts.is_filtered {
        let message = "access lists hide part of the configuration, so fencing was not checked";
        let kind = ProblemKind::FencingUnverified;
        let problem = Problem::new(kind, Severity::Notice, Subject::Cluster, message);
        return vec![
            problem.with_remedy(Remedy::run("Run it as root", ["pcs", "cluster", "doctor"])),
        ];
    }
    let forecasts = Forecasts::new(&facts.cib, &facts.status, &facts.fencing);
    let mut problems = Vec::from_iter(switched_off(facts));
    let is_in_use = problems.is_empty();
    problems.extend(disabled_devices(facts));
    if is_in_use {
        problems.extend(coverage(facts, &forecasts));
        problems.extend(race(facts, &forecasts));
    }
    problems.extend(untested_devices(facts, &forecasts));
    problems
}

fn switched_off(facts: &Facts) -> Option<Problem> {
    let enable = ["pcs", "property", "set", "stonith-enabled=true"];
    let is_off = "fencing is off: when nodes lose each other, a resource can run on both";
    let (kind, message, remedy) =
        match (facts.status.fencing, pcs::resource::config::can_fence(&facts.cib)) {
            (true, true) => return None,
            (true, false) => (
                ProblemKind::NoFenceDevice,
                "there is no fence device, so nothing starts",
                Remedy::manual(CREATE_DEVICE),
            ),
            (false, true) => {
                (ProblemKind::FencingDisabled, is_off, Remedy::run("Switch it on", enable))
            }
            (false, false) => (
                ProblemKind::FencingDisabled,
                is_off,
                Remedy::manual(format!("{CREATE_DEVICE}, then {}", enable.join(" "))),
            ),
        };
    Some(Problem::new(kind, Severity::Critical, Subject::Cluster, message).with_remedy(remedy))
}

/// Forecasts the fencing of each node by the other members.
fn coverage(facts: &Facts, forecasts: &Forecasts<'_>) -> Vec<Problem> {
    let members = members(&facts.status);
    let problem = |name: &str| {
        // A loss that ends quorum has its own finding.
        let problem = forecasts.problem(name, &members, true)?;
        let is_shown = |one: &Problem| {
            one.kind == ProblemKind::FencingFailed && one.subject == problem.subject
        };
        (problem.severity == Severity::Critical || !facts.current.iter().any(is_shown))
            .then_some(problem)
    };
    facts.nodes().filter_map(|node| problem(&node.name)).collect()
}

fn device_problem(kind: ProblemKind, id: &str, state: &str, remedy: Remedy) -> Problem {
    let message = format!("the fence device {id} {state}");
    Problem::new(kind, Severity::Warning, Subject::FenceDevice(id.to_owned()), message)
        .with_remedy(remedy)
}

fn disabled_devices(facts: &Facts) -> Vec<Problem> {
    let enabled = pengine::fence_devices(&facts.cib, facts.now);
    let devices =
        cib::resources::primitives(&facts.cib).filter(|one| pcs::resource::is_stonith(one));
    let ids = devices.filter_map(Element::id).filter(|id| enabled.iter().all(|one| one.id != *id));
    let problem = |id| {
        let remedy = Remedy::run("Enable it", ["pcs", "stonith", "enable", id]);
        device_problem(
            ProblemKind::FenceDeviceDisabled,
            id,
            "is disabled, so it fences nobody",
            remedy,
        )
    };
    ids.map(problem).collect()
}

/// Returns the nodes for which a device is the first choice.
fn first_targets<'a>(
    facts: &'a Facts,
    forecasts: &Forecasts<'_>,
    device: &FenceDevice,
) -> Vec<&'a str> {
    let members = members(&facts.status);
    let uses = |name: &&str| matches!(forecasts.method(name, &members, true), Method::Devices(ids) if ids.contains(&device.id));
    facts.nodes().map(|node| node.name.as_str()).filter(uses).collect()
}

fn untested_devices(facts: &Facts, forecasts: &Forecasts<'_>) -> Vec<Problem> {
    let worked = facts.info.fencings.iter().filter(|one| one.outcome == Outcome::Done);
    let worked: Vec<&String> = worked.flat_map(|one| &one.devices).collect();
    let problem = |device: &FenceDevice| {
        let targets = first_targets(facts, forecasts, device);
        let other = targets.iter().find(|name| **name != facts.info.local_node);
        let remedy = match other.or(targets.first()) {
            Some(node) => Remedy::run(
                format!("Try it at a time when {node} may be rebooted"),
                ["pcs", "stonith", "fence", node],
            ),
            None => Remedy::run("Check that it responds", ["stonith_admin", "--query", &device.id]),
        };
        let state = "has not fenced any node lately";
        device_problem(ProblemKind::FenceDeviceUntested, &device.id, state, remedy)
    };
    forecasts.devices().iter().filter(|device| !worked.contains(&&device.id)).map(problem).collect()
}

/// Checks for a fence race in a two-node cluster in which no device has a delay.
fn race(facts: &Facts, forecasts: &Forecasts<'_>) -> Option<Problem> {
    let has_delay = |device: &FenceDevice| {
        let values = ["pcmk_delay_base", "pcmk_delay_max"].map(|name| device.parameters.get(name));
        values.into_iter().flatten().any(|text| has_nonzero_duration(text))
    };
    if facts.nodes().count() != 2
        || facts.property("priority-fencing-delay").is_some_and(|text| has_nonzero_duration(&text))
        || forecasts.devices().iter().any(has_delay)
    {
        return None;
    }
    let both: Vec<String> = facts.nodes().map(|node| node.name.clone()).collect();
    let (node, device) =
        both.iter().find_map(|node| match forecasts.method(node, &both, true) {
            Method::Devices(ids) => Some((node, ids.into_iter().next()?)),
            Method::Watchdog | Method::Impossible(_) => None,
        })?;
    let message =
        "two nodes that lose each other fence each other at once: both may be switched off";
    let delay = format!("pcmk_delay_base={node}:5s");
    let remedy =
        Remedy::run(format!("Let {node} win"), ["pcs", "stonith", "update", &device, &delay]);
    let problem =
        Problem::new(ProblemKind::FenceRace, Severity::Warning, Subject::Cluster, message);
    Some(problem.with_remedy(remedy))
}

/// Returns `true` if `text` is a nonzero duration such as `5s`, or a list that contains one, such
/// as `ser1:5s;ser2:0s`.
fn has_nonzero_duration(text: &str) -> bool {
    let times = text.split([';', ' ']).map(|part| part.rsplit([':', '=']).next().unwrap_or(part));
    times.filter_map(|time| time.parse().ok()).any(|Interval(ms)| ms > 0)
}
