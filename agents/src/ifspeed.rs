//! The `ifspeed` agent, which stores the speed of a network interface in a node attribute for use
//! in rules.

use std::fs;
use std::path::Path;

use model::OcfCode;

use crate::call::{Call, Failure, fail, with_context};
use crate::interface;
use crate::state::State;

/// The sysfs directory of the network interfaces.
const INTERFACES: &str = "/sys/class/net";

/// The recursion limit for stacked interfaces, such as a bridge on top of a bond.
const DEPTH_MAX: u32 = 8;

/// Runs an action of `ocf:pacemaker:ifspeed`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", "/run/ifspeed", ".state");
    let name = call.parameter("name").unwrap_or("ifspeed");
    match call.action.as_str() {
        "start" => {
            interface(call)?;
            state.write("")?;
            publish_speed(call, name)
        }
        "stop" => {
            state.remove()?;
            call.remove_attribute(name)?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" if !state.exists() => Ok(OcfCode::NotRunning),
        "monitor" | "status" => publish_speed(call, name),
        "reload-agent" => Ok(OcfCode::Ok),
        "validate-all" => {
            interface(call)?;
            call.number("weight_base", 1000)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn publish_speed(call: &Call, name: &str) -> Result<OcfCode, Failure> {
    let ports = call.parameter("bridge_ports").filter(|ports| *ports != "detect");
    let ports = ports.map(|ports| ports.split_whitespace().collect::<Vec<_>>());
    let speed = speed(Path::new(INTERFACES), &interface(call)?, ports.as_deref(), DEPTH_MAX);
    let value = speed.saturating_mul(call.number("weight_base", 1000)?) / 1000;
    call.set_attribute(name, &value.to_string(), Some(call.parameter("dampen").unwrap_or("5")))?;
    Ok(OcfCode::Ok)
}

/// Returns the name of the interface that the `iface` or `ip` parameter selects.
fn interface(call: &Call) -> Result<String, Failure> {
    let name = match (call.parameter("iface"), call.parameter("ip")) {
        (Some(name), _) => name.to_owned(),
        (None, Some(ip)) => {
            let addresses =
                with_context(interface::addresses(), || "cannot list addresses".to_owned())?;
            let ip = ip.parse::<std::net::IpAddr>().or_else(|_| {
                fail(OcfCode::NotConfigured, format!("parameter ip={ip} is not an address"))
            })?;
            match addresses.into_iter().find(|address| address.ip == ip) {
                Some(address) => address.interface,
                None => return fail(OcfCode::NotInstalled, format!("no interface has {ip}")),
            }
        }
        (None, None) => {
            return fail(OcfCode::NotConfigured, "set one of the parameters iface and ip");
        }
    };
    if !name.contains('/') && Path::new(INTERFACES).join(&name).exists() {
        return Ok(name);
    }
    fail(OcfCode::NotInstalled, format!("there is no interface {name}"))
}

/// Returns the current speed of an interface in Mbit/s.
fn speed(interfaces: &Path, name: &str, ports: Option<&[&str]>, depth: u32) -> u64 {
    let place = interfaces.join(name);
    let read = |file: &str| {
        fs::read_to_string(place.join(file)).map(|text| text.trim().to_owned()).unwrap_or_default()
    };
    if depth == 0 || read("operstate") == "down" {
        return 0;
    }
    let of = |name: &str| speed(interfaces, name, None, depth - 1);
    if place.join("bonding").is_dir() {
        let active = read("bonding/active_slave");
        let members = read("bonding/slaves");
        let members = members.split_whitespace().map(of);
        return match read("bonding/mode").split(' ').next() {
            Some("active-backup") => of(&active),
            // In broadcast mode, every port sends the same data, so the speeds do not add up.
            Some("broadcast") => members.max().unwrap_or(0),
            // Count 80 % of the sum of the ports' speeds, because a bond does not reach the full
            // sum.
            _ => members.sum::<u64>() * 8 / 10,
        };
    }
    if place.join("bridge").is_dir() {
        let all = fs::read_dir(place.join("brif")).into_iter().flatten().flatten();
        let all = all.map(|entry| entry.file_name().to_string_lossy().into_owned());
        let root = read("bridge/root_id");
        let counts = |port: &String| {
            let about = |file: &str| read(&format!("brif/{port}/{file}"));
            // Port state 3 means forwarding.
            about("state") == "3"
                && match ports {
                    Some(ports) => ports.contains(&port.as_str()),
                    None => about("designated_bridge") == root,
                }
        };
        return all.filter(counts).map(|port| of(&port)).sum();
    }
    // The kernel reports an unknown speed as -1, which becomes 0 here.
    read("speed").parse().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    /// Creates fake sysfs files under `root`.
    fn write_sysfs(root: &Path, files: &[(&str, &str)]) {
        for (file, text) in files {
            let path = root.join(file);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    #[test]
    fn the_speed_of_a_bond_or_bridge_is_computed_from_its_ports() {
        let root = tempfile::tempdir().unwrap();
        write_sysfs(
            root.path(),
            &[
                ("eth0/speed", "1000\n"),
                ("eth1/speed", "1000\n"),
                ("eth2/speed", "10000\n"),
                ("eth3/speed", "10000\n"),
                ("eth3/operstate", "down\n"),
                ("lo/speed", "-1\n"),
                ("bond0/bonding/mode", "802.3ad 4\n"),
                ("bond0/bonding/slaves", "eth0 eth1\n"),
                ("bond1/bonding/mode", "active-backup 1\n"),
                ("bond1/bonding/slaves", "eth2 eth0\n"),
                ("bond1/bonding/active_slave", "eth0\n"),
                ("br0/bridge/root_id", "8000.1\n"),
                ("br0/brif/bond0/state", "3\n"),
                ("br0/brif/bond0/designated_bridge", "8000.1\n"),
                ("br0/brif/eth2/state", "3\n"),
                ("br0/brif/eth2/designated_bridge", "8000.2\n"),
            ],
        );
        let speed = |name, ports| super::speed(root.path(), name, ports, DEPTH_MAX);
        assert_eq!(speed("eth2", None), 10_000);
        assert_eq!(speed("eth3", None), 0);
        assert_eq!(speed("lo", None), 0);
        assert_eq!(speed("bond0", None), 1_600);
        assert_eq!(speed("bond1", None), 1_000);
        assert_eq!(speed("br0", None), 1_600);
        assert_eq!(speed("br0", Some(&["eth2"])), 10_000);
    }

    #[test]
    fn one_of_interface_and_address_is_needed() {
        let code = |parameters| act(&call("ifspeed", "validate-all", parameters)).unwrap_err().code;
        assert_eq!(code(&[]), OcfCode::NotConfigured);
        assert_eq!(code(&[("iface", "no-such0")]), OcfCode::NotInstalled);
        assert_eq!(code(&[("ip", "here")]), OcfCode::NotConfigured);
        assert_eq!(act(&call("ifspeed", "validate-all", &[("ip", "127.0.0.1")])), Ok(OcfCode::Ok));
    }
}
