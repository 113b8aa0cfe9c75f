//! Checks that every node can be fenced.

use std::collections::BTreeMap;

use cib::Element;
use model::{Interval, Score, base_id};
use pengine::FenceDevice;
use pengine::explain::Explanation;
use pengine::status::NodeKind;
use status::fence_forecast::{Forecasts, members};
use status::fencings::Outcome;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use stonithd::core::{Method, device};

use super::drills;
use super::facts::Facts;
use crate::procedure::{Ability, ProofState};

/// The smallest difference between two nodes' fencing delays that reliably decides which one fences
/// the other first.
const LEAD_MIN_MS: u64 = 1_000;

/// The fencing delay in seconds that is suggested for one node of a two-node cluster, so that it
/// wins a fence race.
const LEAD_SECS: u64 = 5;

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
    if facts.info.awaits_configuration() {
        return Vec::new();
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
    let is_off = "fencing is off: if the connection between two nodes fails, a resource can run on \
                  both";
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

/// Predicts for each node whether the other members could fence it, and returns the problems found.
fn coverage(facts: &Facts, forecasts: &Forecasts<'_>) -> Vec<Problem> {
    let members = members(&facts.status);
    let problem = |name: &str| {
        // Assume that quorum survives the loss of the node. A separate check reports losses that
        // end quorum.
        let problem = forecasts.problem(name, &members, true)?;
        let is_shown = |one: &Problem| {
            one.kind == ProblemKind::FencingFailed && one.subject == problem.subject
        };
        (problem.severity == Severity::Critical || !facts.current.iter().any(is_shown))
            .then_some(problem)
    };
    targets(facts).filter_map(problem).collect()
}

/// Returns the nodes that need a fence device or a watchdog: cluster nodes, then remote nodes.
fn targets(facts: &Facts) -> impl Iterator<Item = &str> {
    let remote = facts.status.nodes.iter().filter(|node| node.kind == NodeKind::Remote);
    facts.nodes().chain(remote).map(|node| node.name.as_str())
}

fn device_problem(kind: ProblemKind, id: &str, state: &'static str, remedy: Remedy) -> Problem {
    let message = text!("the fence device {id} {state}", id = Text::device(id), state);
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
            "is disabled, so it cannot fence any node",
            remedy,
        )
    };
    ids.map(problem).collect()
}

/// Returns the nodes that the cluster would first try to fence with `device`.
fn first_targets<'a>(
    facts: &'a Facts,
    forecasts: &Forecasts<'_>,
    device: &FenceDevice,
) -> Vec<&'a str> {
    let members = members(&facts.status);
    let uses = |name: &&str| matches!(forecasts.method(name, &members, true), Method::Devices(ids) if ids.contains(&device.id));
    targets(facts).filter(uses).collect()
}

/// Returns the state of the proof of a node's fencing, or `None` if no drill can fence the node.
fn proof_state(facts: &Facts, node: &str) -> Option<ProofState> {
    let mut proofs = facts.proofs.iter().filter(|proof| proof.ability == Ability::Fencing);
    proofs.find(|proof| proof.name == node).map(|proof| proof.state)
}

/// Returns the devices that are not known to have worked, each with its first targets.
fn untested<'a, 'b>(
    facts: &'a Facts,
    forecasts: &'b Forecasts<'_>,
) -> Vec<(&'b FenceDevice, Vec<&'a str>)> {
    let done = || facts.info.fencings.iter().filter(|one| one.outcome == Outcome::Done);
    // A proof outlasts the fencing history. As long as the history has the node's fencing, only
    // the history counts, because a later level may have fenced the node.
    let is_proved = |node: &&str| {
        proof_state(facts, node) == Some(ProofState::Current)
            && done().all(|one| one.target != *node)
    };
    let unused = forecasts
        .devices()
        .iter()
        .filter(|device| done().all(|one| !one.devices.contains(&device.id)));
    let unused = unused.map(|device| (device, first_targets(facts, forecasts, device)));
    unused.filter(|(_, targets)| !targets.iter().any(is_proved)).collect()
}

/// Returns the nodes whose first choice is reported as an untested device.
pub(super) fn untested_targets(facts: &Facts) -> Vec<&str> {
    let forecasts = Forecasts::new(&facts.cib, &facts.status, &facts.fencing);
    untested(facts, &forecasts).into_iter().flat_map(|(_, targets)| targets).collect()
}

fn untested_devices(facts: &Facts, forecasts: &Forecasts<'_>) -> Vec<Problem> {
    let problem = |(device, targets): (&FenceDevice, Vec<&str>)| {
        let other = targets.iter().find(|name| **name != facts.info.local_node);
        let remedy = match other.or(targets.first()) {
            Some(node) if proof_state(facts, node).is_some() => {
                drills::fencing_remedy(facts, ProofState::Unproved)
            }
            Some(node) => Remedy::run(
                format!("Try it at a time when {node} may be rebooted"),
                ["pcs", "stonith", "fence", node],
            ),
            None => Remedy::run("Check that it responds", ["stonith_admin", "--query", &device.id]),
        };
        let state = "has not fenced any node recently";
        // Give only a notice for a device that is no node's first choice. It is used only if
        // another device fails, so a test fencing would not reach it.
        let severity = if targets.is_empty() { Severity::Notice } else { Severity::Warning };
        Problem {
            severity,
            ..device_problem(ProblemKind::FenceDeviceUntested, &device.id, state, remedy)
        }
    };
    untested(facts, forecasts).into_iter().map(problem).collect()
}

/// Checks for a fence race in a two-node cluster, in which both nodes are fenced after the same
/// delay.
fn race(facts: &Facts, forecasts: &Forecasts<'_>) -> Option<Problem> {
    let both: Vec<String> = facts.nodes().map(|node| node.name.clone()).collect();
    let [first, second] = both.as_slice() else { return None };
    // A quorum device or an arbitrator gives quorum to only one of the nodes.
    let has_arbitrator = pengine::arbitrators(&facts.cib).next().is_some();
    if facts.info.membership.quorum.device.is_some() || has_arbitrator {
        return None;
    }
    let devices = |node: &str| match forecasts.method(node, &both, true) {
        Method::Devices(ids) => {
            Some(forecasts.devices().iter().filter(|device| ids.contains(&device.id)).collect())
        }
        Method::Watchdog => Some(Vec::new()),
        // There is no race if one node cannot be fenced, because that node always survives.
        Method::Impossible(_) => None,
    };
    let (of_first, of_second): (Vec<_>, Vec<_>) = (devices(first)?, devices(second)?);
    let first_ms =
        fixed_delay_ms(&of_first, first)?.saturating_add(priority_delay_ms(facts, first, second));
    let second_ms =
        fixed_delay_ms(&of_second, second)?.saturating_add(priority_delay_ms(facts, second, first));
    if first_ms.abs_diff(second_ms) >= LEAD_MIN_MS {
        return None;
    }
    let (node, device) = match of_first.first() {
        Some(device) => (first, device),
        None => (second, of_second.first()?),
    };
    let delays = (first_ms > 0)
        .then(|| text!(" (both fencings have a delay of {delay})", delay = Interval(first_ms)));
    let message = text!(
        "if the connection between the two nodes fails, they fence each other at once, and both \
         may be switched off{delays}",
        delays = delays.unwrap_or_default()
    );
    let seconds = device::delay_ms(device, node).0.div_ceil(1_000) + LEAD_SECS;
    let delay = format!("pcmk_delay_base={node}:{seconds}s");
    let mut command = vec!["pcs", "stonith", "update", &device.id, &delay];
    // Also clear `pcmk_delay_max` if it is set, because it would cap the new delay.
    command.extend(device.parameters.get("pcmk_delay_max").map(|_| "pcmk_delay_max="));
    let problem =
        Problem::new(ProblemKind::FenceRace, Severity::Warning, Subject::Cluster, message);
    Some(problem.with_remedy(Remedy::run(format!("Let {node} win"), command)))
}

/// Returns the time that the fencer and the agents wait before `devices` fence `target`, or `None`
/// if it is random.
fn fixed_delay_ms(devices: &[&FenceDevice], target: &str) -> Option<u64> {
    let delay = |device: &&FenceDevice| {
        let (least, most) = device::delay_ms(device, target);
        let of_agent = device.parameters.get("delay").map_or(0, |text| duration_ms(text));
        (most - least < LEAD_MIN_MS).then_some(least.saturating_add(of_agent))
    };
    devices.iter().map(delay).try_fold(0, |sum: u64, ms| Some(sum.saturating_add(ms?)))
}

/// Returns `priority-fencing-delay` if the resources of `target` have a higher priority than those
/// of `rival`, and otherwise 0.
fn priority_delay_ms(facts: &Facts, target: &str, rival: &str) -> u64 {
    let delay = facts.property("priority-fencing-delay").map_or(0, |text| duration_ms(&text));
    if delay > 0 && node_priority(facts, target) > node_priority(facts, rival) { delay } else { 0 }
}

/// Returns the sum of the priorities of a node's resources. A promoted instance adds 1 to its
/// priority, unless that is 0.
fn node_priority(facts: &Facts, node: &str) -> i64 {
    let primitives: BTreeMap<&str, &Element> =
        cib::resources::primitives(&facts.cib).filter_map(|one| Some((one.id()?, one))).collect();
    let priority = |one: &Explanation| {
        let element = primitives.get(base_id(&one.resource))?;
        let text =
            status::effective::effective(&facts.cib, element, "meta_attributes", "priority")?;
        let priority = i64::from(text.parse::<Score>().ok()?.value());
        (priority != 0).then(|| priority + i64::from(one.role == "Promoted"))
    };
    let active = facts.placements.iter().filter(|one| one.active_on.iter().any(|on| on == node));
    active.filter_map(priority).sum()
}

fn duration_ms(text: &str) -> u64 {
    text.parse().map_or(0, |Interval(ms)| ms)
}
