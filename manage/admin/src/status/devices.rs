//! Problems in the configuration of fence devices, and the lines that the original pcs prints for
//! them.

use cib::Element;
use pcs::nvset::{self, SetView};
use pcs::resource::{is_stonith, primitives};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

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

fn option_problem(id: &str, message: Text, remedy: Remedy) -> Problem {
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
        option_problem(
            id,
            text!("Fence device {id}: {fault}", id = Text::device(id), fault = Text::quote(fault)),
            remedy,
        )
    };
    stonithd::core::faults(&pairs.collect()).into_iter().map(problem).collect()
}

/// Returns a problem for each risky or invalid option of a fence device.
pub(super) fn option_problems(cib: &Element) -> Vec<Problem> {
    let devices = devices(cib);
    let mut problems = Vec::new();
    for option in &RISKY_OPTIONS {
        for id in option.users(&devices) {
            let message = text!(
                "Fence device {id} has the '{name}' option {risk}",
                id = Text::device(id),
                name = option.name,
                risk = option.risk
            );
            let remedy =
                Remedy::run("Change it", ["pcs", "stonith", "update", id, option.correction]);
            problems.push(option_problem(id, message, remedy));
        }
    }
    problems.extend(devices.into_iter().flat_map(invalid_values));
    problems
}

/// Returns the messages of [`option_problems`]. With `checks_hosts`, adds one for each host that a
/// device lists and that is not a node.
pub(crate) fn device_warnings(cib: &Element, checks_hosts: bool) -> Vec<String> {
    let mut all: Vec<String> =
        option_problems(cib).into_iter().map(|one| one.message.into()).collect();
    let nodes = pcs::node::all_names(cib);
    if !checks_hosts || nodes.is_empty() {
        return all;
    }
    for device in pengine::fence_devices(cib, status::clock::scheduler().0) {
        let mut hosts = stonithd::core::device::named(&device);
        hosts.retain(|host| !nodes.iter().any(|node| node.eq_ignore_ascii_case(host)));
        all.extend(hosts.iter().map(|host| {
            format!(
                "Fence device {} lists '{host}', which is not a node of this cluster",
                device.id
            )
        }));
    }
    all
}

/// Returns a problem if fencing is enabled and nothing can fence.
pub(super) fn missing(state: &ClusterState) -> Option<Problem> {
    let is_missing = !state.live.as_ref().is_some_and(LiveInfo::awaits_configuration)
        && state.snapshot.summary.fencing
        && !pcs::resource::config::can_fence(&state.cib);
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
pub(super) fn warnings(state: &ClusterState, is_filtered: bool) -> Vec<String> {
    let is_missing = !is_filtered && missing(state).is_some();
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
    lines
        .extend(devices.into_iter().flat_map(invalid_values).map(|problem| problem.message.into()));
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_values_and_unknown_hosts_are_warned_of() {
        let cib = cib::parse(
            r#"<cib><configuration><nodes><node id="1" uname="n1"/></nodes><resources>
            <primitive id="f" class="stonith" type="fence_x"><instance_attributes id="i">
            <nvpair id="a" name="pcmk_delay_base" value="banana"/>
            <nvpair id="b" name="pcmk_host_list" value="N1,n9"/>
            </instance_attributes></primitive></resources></configuration><status/></cib>"#,
        )
        .unwrap();
        let all = device_warnings(&cib, true);
        assert!(all.len() == 2 && all[0].contains("banana") && all[1].contains("'n9'"), "{all:?}");
        assert_eq!(device_warnings(&cib, false), all[..1]);
    }
}
