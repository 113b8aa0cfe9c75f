//! Finds fence devices that control one machine, but would be used for several nodes.

use cib::Element;
use pcs::agent::AgentName;
use pcs::metadata::{AgentMetadata, AgentSource};
use pengine::FenceDevice;
use status::fence_forecast::AmbiguousDevice;
use stonithd::core::Forecaster;
use stonithd::core::device::configured_coverage;

/// The library of the fence agents gives this parameter to each agent whose device has no outlets.
/// If it is set, the target's name selects the device.
const PORT_AS_IP: &str = "port_as_ip";

/// Returns `true` if an agent drives the management board of one machine.
pub fn is_board_agent(metadata: &AgentMetadata) -> bool {
    metadata.parameter(PORT_AS_IP).is_some()
}

fn controls_one_machine(agents: &dyn AgentSource, device: &FenceDevice) -> bool {
    let get =
        |name: &str| device.parameters.get(name).map(String::as_str).filter(|one| !one.is_empty());
    let is_fixed = |name: &str| get(name).is_some_and(|value| value != "dynamic");
    let has_own_argument =
        get("pcmk_host_argument").is_some_and(|name| !["none", "port", "plug"].contains(&name));
    if has_own_argument || !device.parameters_by_node.is_empty() {
        return false;
    }
    let has_one_outlet = (is_fixed("port") || is_fixed("plug")) && get("pcmk_host_map").is_none();
    let is_board = || {
        agents.metadata(&AgentName::stonith(&device.agent)).is_ok_and(|one| is_board_agent(&one))
    };
    has_one_outlet || (!get(PORT_AS_IP).is_some_and(model::is_true) && is_board())
}

/// Returns the devices that no host list, level or location constraint ties to their one node.
pub(super) fn find(agents: &dyn AgentSource, cib: &Element) -> Vec<AmbiguousDevice> {
    let forecaster = Forecaster::new(cib, status::clock::scheduler().0);
    let nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
    let all: Vec<&str> = nodes.filter_map(|node| node.get("uname")).collect();
    let check = |device: &FenceDevice| {
        let is_target = |node: &&str| {
            configured_coverage(device, node) != Some(false)
                && forecaster.levels_for(node).is_none_or(|all| all.concat().contains(&device.id))
                && all.iter().any(|user| user != node && !device.forbidden_on.contains(*user))
        };
        let nodes: Vec<String> = all.iter().copied().filter(is_target).map(str::to_owned).collect();
        (nodes.len() > 1 && controls_one_machine(agents, device))
            .then(|| AmbiguousDevice { device: device.id.clone(), nodes })
    };
    forecaster.devices().iter().filter_map(check).collect()
}

#[cfg(test)]
mod tests {
    use pcs::metadata::{NoMetadata, Parameter, Validation};

    use super::*;

    #[derive(Debug)]
    struct Agents;

    impl AgentSource for Agents {
        fn validate(&self, _: &AgentName, _: &[(String, String)]) -> Option<Validation> {
            None
        }

        fn metadata(&self, name: &AgentName) -> Result<AgentMetadata, NoMetadata> {
            let name = if name.kind == "board" { PORT_AS_IP } else { "plug" }.to_owned();
            let parameters = vec![Parameter { name, ..Parameter::default() }];
            Ok(AgentMetadata { parameters, ..AgentMetadata::default() })
        }
    }

    #[test]
    fn a_device_for_one_machine_must_be_tied_to_one_node() {
        let ban =
            "<constraints><rsc_location id='b' rsc='d' node='n1' score='-INFINITY'/></constraints>";
        let level = "<fencing-topology><fencing-level id='l' target='n2' index='1' devices='e'/></fencing-topology>";
        for (agent, name, value, more, count) in [
            ("board", "ip", "x", "", 1),
            ("board", "pcmk_host_list", "n1 n2", "", 1),
            ("board", "pcmk_host_list", "n1", "", 0),
            ("board", PORT_AS_IP, "1", "", 0),
            ("board", "ip", "x", ban, 0),
            ("board", "ip", "x", level, 0),
            ("switch", "ip", "x", "", 0),
            ("switch", "plug", "3", "", 1),
        ] {
            let text = format!(
                "<cib><configuration><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>\
                 <resources><primitive id='d' class='stonith' type='{agent}'><instance_attributes id='i'>\
                 <nvpair id='p' name='{name}' value='{value}'/></instance_attributes></primitive>\
                 </resources>{more}</configuration></cib>"
            );
            assert_eq!(find(&Agents, &cib::parse(&text).unwrap()).len(), count, "{text}");
        }
    }
}
