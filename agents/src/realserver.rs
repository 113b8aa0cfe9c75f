//! The `realserver` agent, which makes a host accept packets for a virtual address that a load
//! balancer forwards directly or through a tunnel. The address is not announced.

use std::fs;
use std::net::IpAddr;

use model::OcfCode;

use crate::address::index;
use crate::call::{Call, Failure, fail, with_context};
use crate::interface;
use crate::netlink::{self, Address, InfoKind};
use crate::state::State;

const PREFIX: &str = "realserver-";

/// The sysctl settings that restrict ARP replies to addresses of the receiving interface and keep
/// the virtual address out of ARP requests.
const SETTINGS: [(&str, &str); 2] = [("arp_ignore", "1"), ("arp_announce", "2")];

/// The kind of interface that holds the virtual address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum InterfaceKind {
    /// The loopback interface, for direct routing.
    Loopback,
    /// A tunnel interface, for encapsulated packets.
    Tunnel,
}

impl InterfaceKind {
    fn of(call: &Call) -> Result<Self, Failure> {
        match call.parameter("forward") {
            None | Some("dr") => Ok(Self::Loopback),
            Some("tun") => Ok(Self::Tunnel),
            Some(other) => {
                fail(OcfCode::NotConfigured, format!("forward={other} is not valid; use dr or tun"))
            }
        }
    }

    fn interface(self, ip: IpAddr) -> &'static str {
        match self {
            Self::Loopback => "lo",
            Self::Tunnel if ip.is_ipv4() => "tunl0",
            Self::Tunnel => "ip6tnl0",
        }
    }
}

/// Runs an action of `ocf:systole:realserver`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let state = State::of(call, "state", "/run/resource-agents/realserver", ".state");
    match call.action.as_str() {
        "start" => start(&addresses(call)?, InterfaceKind::of(call)?, &state),
        "stop" => stop(&addresses(call)?, InterfaceKind::of(call)?, &state),
        "monitor" | "status" => {
            let interface_kind = InterfaceKind::of(call)?;
            let mut all = addresses(call)?.into_iter();
            let missing = all.find(|ip| !matches!(is_assigned(*ip, interface_kind), Ok(true)));
            match missing {
                None if state.exists() => Ok(OcfCode::Ok),
                None => Ok(OcfCode::NotRunning),
                Some(ip) if state.exists() => fail(
                    OcfCode::UnknownError,
                    format!("{ip} is no longer on the interface {}", interface_kind.interface(ip)),
                ),
                Some(_) => Ok(OcfCode::NotRunning),
            }
        }
        "validate-all" => {
            addresses(call)?;
            InterfaceKind::of(call)?;
            state.check()?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

fn addresses(call: &Call) -> Result<Vec<IpAddr>, Failure> {
    let words = call.parameter("ip").unwrap_or_default().split_whitespace();
    let all: Vec<IpAddr> = words
        .map(|word| {
            word.parse().or_else(|_| {
                fail(
                    OcfCode::NotConfigured,
                    format!("'{word}' in parameter ip is not an IP address such as 10.0.0.100"),
                )
            })
        })
        .collect::<Result<_, _>>()?;
    if all.is_empty() {
        return fail(
            OcfCode::NotConfigured,
            "parameter ip is required: the virtual address, such as 10.0.0.100",
        );
    }
    Ok(all)
}

fn is_assigned(ip: IpAddr, interface_kind: InterfaceKind) -> Result<bool, Failure> {
    let all =
        with_context(interface::addresses(), || "the node's addresses cannot be read".to_owned())?;
    let is_it = |assigned: &interface::InterfaceAddress| {
        assigned.ip == ip && assigned.interface == interface_kind.interface(ip)
    };
    Ok(all.iter().any(is_it))
}

fn file(name: &str) -> String {
    // Use the `all` setting, which covers every interface, because the kernel takes the maximum of
    // it and the per-interface value.
    format!("/proc/sys/net/ipv4/conf/all/{name}")
}

fn write(file: &str, value: &str) -> Result<(), Failure> {
    with_context(fs::write(file, value), || format!("cannot write {value} to {file}"))
}

/// Returns the ARP settings from before the first `realserver` resource changed them.
fn original_settings(state: &State) -> Result<String, Failure> {
    if let Some(known) =
        std::iter::once(state.clone()).chain(state.others(PREFIX)).find(State::exists)
    {
        return Ok(known.read());
    }
    let mut original_settings = String::new();
    for (name, _) in SETTINGS {
        let file = file(name);
        let before = with_context(fs::read_to_string(&file), || format!("cannot read {file}"))?;
        original_settings.push_str(&format!("{name}={}\n", before.trim()));
    }
    Ok(original_settings)
}

fn start(all: &[IpAddr], interface_kind: InterfaceKind, state: &State) -> Result<OcfCode, Failure> {
    state.check()?;
    state.write(&original_settings(state)?)?;
    // Apply the ARP sysctl settings before adding the address, or the host could reply to an ARP
    // request for it.
    for (name, value) in SETTINGS {
        write(&file(name), value)?;
    }
    for ip in all {
        let interface = interface_kind.interface(*ip);
        if interface_kind == InterfaceKind::Tunnel {
            let kind = if ip.is_ipv4() { InfoKind::IpIp } else { InfoKind::Ip6Tnl };
            with_context(netlink::load_tunnel(interface, kind), || {
                format!("this kernel has no tunnel support, which {interface} needs")
            })?;
        }
        let Some(number) = index(interface) else {
            return fail(OcfCode::UnknownError, format!("this node has no interface {interface}"));
        };
        if !is_assigned(*ip, interface_kind)? {
            let prefix = if ip.is_ipv4() { 32 } else { 128 };
            let address = Address { is_local: true, ..Address::plain(number, *ip, prefix) };
            with_context(netlink::add(&address), || {
                format!("{ip} cannot be added to {interface}")
            })?;
        }
        if interface_kind == InterfaceKind::Tunnel {
            if ip.is_ipv4() {
                // Use loose reverse path filtering, because the route back to the clients does not
                // use the tunnel.
                write(&format!("/proc/sys/net/ipv4/conf/{interface}/rp_filter"), "2")?;
            }
            with_context(netlink::set_up(number, true), || {
                format!("{interface} cannot be set up")
            })?;
        }
    }
    Ok(OcfCode::Ok)
}

fn stop(all: &[IpAddr], interface_kind: InterfaceKind, state: &State) -> Result<OcfCode, Failure> {
    // Without a state file, this resource was not started and does not own the address.
    if !state.exists() {
        return Ok(OcfCode::Ok);
    }
    for ip in all {
        let interface = interface_kind.interface(*ip);
        let Some(number) = index(interface) else { continue };
        if is_assigned(*ip, interface_kind)? {
            let prefix = if ip.is_ipv4() { 32 } else { 128 };
            with_context(netlink::remove(number, *ip, prefix), || {
                format!("{ip} cannot be removed from {interface}")
            })?;
        }
        let left = with_context(interface::addresses(), || {
            "the node's addresses cannot be read".to_owned()
        })?;
        let is_used = left.iter().any(|other| {
            other.interface == interface
                && other.ip.is_ipv4() == ip.is_ipv4()
                && !is_link_local(other.ip)
        });
        if interface_kind == InterfaceKind::Tunnel && !is_used {
            with_context(netlink::set_up(number, false), || {
                format!("{interface} cannot be set down")
            })?;
        }
    }
    // The last `realserver` resource to stop restores the original settings.
    if state.others(PREFIX).is_empty() {
        for line in state.read().lines() {
            if let Some((name, value)) = line.split_once('=')
                && SETTINGS.iter().any(|(known, _)| *known == name)
            {
                write(&file(name), value)?;
            }
        }
    }
    state.remove()?;
    Ok(OcfCode::Ok)
}

/// Returns `true` for an IPv6 link-local address, which the kernel assigns automatically.
fn is_link_local(ip: IpAddr) -> bool {
    matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
}
