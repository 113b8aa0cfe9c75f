//! Problems in the configuration of fence devices, and the lines that the original pcs prints for
//! them.

use cib::Element;
use pcs::nvset::{self, SetView};
use pcs::resource::{is_stonith, primitives};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use super::value::ClusterState;

const NO_DEVICES: &str = "No stonith devices and stonith-enabled is not false";

/// A device option that should not be used.
struct RiskyOption {
    name: &'static str,
    is_risky: fn(&str) -> bool,
    /// The text that completes the warning "The device has the option …".
    risk: &'static str,
    /// The argument of `pcs stonith update` that removes the risk.
    correction: &'static str,
}

const RISKY_OPTIONS: [RiskyOption; 2] = [
    RiskyOption {
        name: "action",
        is_risky: |value| !value.is_empty(),
        risk: "set, it is recommended to set 'pcmk_off_action', 'pcmk_reboot_action' instead",
        correction: "action=",
    },
    RiskyOption {
        name: "method",
        is_risky: |value| value == "cycle",
        risk: "set to 'cycle' which is potentially dangerous, please consider using 'onoff'",
        correction: "method=onoff",
    },
];

impl RiskyOption {
    /// Returns the ids of the devices that use this option.
    fn users<'a>(&self, devices: &[&'a Element]) -> Vec<&'a str> {
        let value = |device| nvset::value(device, "instance_attributes", self.name);
        let users = devices.iter().filter(|device| value(device).is_some_and(self.is_risky));
        users.filter_map(|device| device.id()).collect()
    }
}

fn devices(cib: &Element) -> Vec<&Element> {
    primitives(cib).filter(|primitive| is_stonith(primitive)).collect()
}

fn option_problem(id: &str, message: String, remedy: Remedy) -> Problem {
    let subject = Subject::FenceDevice(id.to_owned());
    Problem::new(ProblemKind::FenceDeviceOption, Severity::Warning, subject, message)
        .with_remedy(remedy)
}

/// Returns a problem for each parameter of a device whose value the fencer cannot use.
fn invalid_values(device: &Element) -> Vec<Problem> {
    let id = device.id().unwrap_or_default();
    let sets = SetView::all(device, "instance_attributes").into_iter();
    let pairs = sets.flat_map(|set| set.nvpairs).map(|pair| (pair.name, pair.value));
    let problem = |fault| {
        let remedy = Remedy::run("Correct the value", ["pcs", "stonith", "config", id]);
        option_problem(id, format!("Fence device {id}: {fault}"), remedy)
    };
    stonithd::core::faults(&pairs.collect()).into_iter().map(problem).collect()
}

/// Returns a problem for each risky or invalid option of a fence device.
pub(super) fn option_problems(cib: &Element) -> Vec<Problem> {
    let devices = devices(cib);
    let mut problems = Vec::new();
    for option in &RISKY_OPTIONS {
        for id in option.users(&devices) {
            let message =
                format!("Fence device {id} has the '{}' option {}", option.name, option.risk);
            let remedy =
                Remedy::run("Change it", ["pcs", "stonith", "update", id, option.correction]);
            problems.push(option_problem(id, message, remedy));
        }
    }
    problems.extend(devices.into_iter().flat_map(invalid_values));
    problems
}

/// Returns a problem if fencing is enabled and nothing can fence.
pub(super) fn missing(state: &ClusterState) -> Option<Problem> {
    let is_missing =
        state.snapshot.summary.fencing && !pcs::resource::config::can_fence(&state.cib);
    is_missing.then(|| {
        Problem::new(ProblemKind::NoFenceDevice, Severity::Critical, Subject::Cluster, NO_DEVICES)
            .with_remedy(Remedy::run(
                "Create a device with one of these agents",
                ["pcs", "stonith", "list"],
            ))
    })
}

/// Returns the warnings about fence devices. As in the original pcs, all devices with the same
/// risky option share one line.
pub(super) fn warnings(state: &ClusterState) -> Vec<String> {
    let is_missing = missing(state).is_some();
    let devices = devices(&state.cib);
    let mut lines =
        Vec::from_iter((is_missing && state.live.is_some()).then(|| NO_DEVICES.to_owned()));
    for option in &RISKY_OPTIONS {
        let users = option.users(&devices);
        if !users.is_empty() {
            let (RiskyOption { name, risk, .. }, users) = (option, pcs::text::quoted(users));
            lines.push(format!(
                "Following stonith devices have the '{name}' option {risk}: {users}"
            ));
        }
    }
    lines.extend(devices.into_iter().flat_map(invalid_values).map(|problem| problem.message));
    if state.live.is_none() {
        lines.extend(verification(state, is_missing));
    }
    lines
}

/// Returns the fencing problems of a CIB file, worded as in `crm_verify`.
fn verification(state: &ClusterState, lacks_devices: bool) -> Vec<String> {
    let errors = [
        "error: Resource start-up disabled since no STONITH resources have been defined",
        "error: Either configure some or disable STONITH with the stonith-enabled option",
        "error: NOTE: Clusters with shared data need STONITH to ensure data integrity",
    ];
    let mut lines: Vec<String> =
        errors.into_iter().filter(|_| lacks_devices).map(str::to_owned).collect();
    if state.snapshot.summary.fencing {
        let unclean = state.snapshot.status.nodes.iter().filter(|node| node.unclean);
        lines
            .extend(unclean.map(|node| {
                format!("warning: Node {} is unclean but cannot be fenced", node.name)
            }));
    }
    if !lines.is_empty() {
        let worst = if lacks_devices { "errors" } else { "warnings" };
        lines.push(format!("Configuration invalid (with {worst})"));
    }
    lines
}
