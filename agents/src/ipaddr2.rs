//! The `IPaddr2` agent, which manages a floating IP address.

use std::collections::BTreeMap;
use std::fs::File;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use model::{OcfCode, Paths};
use nix::sched::{CloneFlags, setns};

use crate::address::{AddressConfig, AddressPlacement, index};
use crate::announce;
use crate::call::{Call, Failure, fail, note, sleep, with_context};
use crate::interface::{self, DadState, InterfaceAddress};
use crate::netlink::{self, Address, AddressFlags};
use crate::state::State;

const LOOPBACK: &str = "lo";

/// Runs an action of `ocf:heartbeat:IPaddr2`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    enter_namespace(call)?;
    match call.action.as_str() {
        "start" => start(call, &AddressConfig::read(call)?),
        "stop" => stop(call),
        "monitor" | "status" => monitor(call),
        "validate-all" => {
            check_link(&AddressConfig::read(call)?.resolve_placement()?)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// The IPaddr2 parameters with which a monitor can be answered from a cached address list, without
/// running the agent. They either locate the address or apply only when it is added.
const FAST_PATH_PARAMETERS: [&str; 18] = [
    "ip",
    "nic",
    "cidr_netmask",
    "broadcast",
    "iflabel",
    "check_link_status",
    "arp_interval",
    "arp_count",
    "arp_bg",
    "arp_sender",
    "send_arp_opts",
    "flush_routes",
    "run_arping",
    "nodad",
    "noprefixroute",
    "preferred_lft",
    "crm_feature_set",
    "OCF_CHECK_LEVEL",
];

/// The lifetime of the cached address list. Monitors share the list because reading it gets slower
/// with each address.
const CACHE_LIFETIME: Duration = Duration::from_millis(250);

/// A cache of this node's IP addresses.
#[derive(Debug, Default)]
pub struct AddressCache {
    seen: Option<(Instant, Vec<InterfaceAddress>)>,
}

impl AddressCache {
    /// Returns `true` if the resource's address is known to be assigned correctly, so that a
    /// monitor need not run the agent.
    ///
    /// Returns `false` if that is uncertain or if the parameters require further checks.
    pub fn has(&mut self, parameters: &BTreeMap<String, String>) -> bool {
        let is_plain = |(name, value): (&String, &String)| {
            name.starts_with("CRM_meta_")
                || FAST_PATH_PARAMETERS.contains(&name.as_str())
                || value.is_empty()
        };
        let is_deep = parameters.get("OCF_CHECK_LEVEL").is_some_and(|level| level != "0");
        if is_deep || !parameters.iter().all(is_plain) {
            return false;
        }
        let environment =
            parameters.iter().map(|(name, value)| (format!("OCF_RESKEY_{name}"), value.clone()));
        let call = Call::new("IPaddr2", "monitor", environment.collect());
        let Ok(wanted) = AddressConfig::read(&call) else { return false };
        if self.seen.as_ref().is_none_or(|(at, _)| at.elapsed() > CACHE_LIFETIME) {
            self.seen = interface::addresses().ok().map(|all| (Instant::now(), all));
        }
        let Some((_, all)) = &self.seen else { return false };
        let Some(interface) =
            wanted.interface.as_deref().or_else(|| nearest_interface(all, wanted.ip))
        else {
            return false;
        };
        let Ok(label) = wanted.full_label(interface) else { return false };
        all.iter().any(|found| {
            found.interface == interface
                && is_wanted(&wanted, found)
                && (found.has_carrier || !wanted.needs_carrier)
                && (label.is_none() || found.label == label)
        })
    }
}

/// Returns the interface that has another address in the most specific network containing `ip`.
/// Returns `None` unless exactly one interface qualifies.
///
/// This spares the executor from reading the routing table, which can be huge.
fn nearest_interface(all: &[InterfaceAddress], ip: IpAddr) -> Option<&str> {
    let others = || all.iter().filter(|other| other.ip != ip && other.covers(ip));
    let best = others().max_by_key(|other| other.prefix)?;
    others()
        .all(|other| other.prefix < best.prefix || other.interface == best.interface)
        .then_some(&best.interface)
}

fn enter_namespace(call: &Call) -> Result<(), Failure> {
    let Some(name) = call.parameter("network_namespace") else { return Ok(()) };
    let path = format!("/run/netns/{name}");
    if name.contains('/') || !std::path::Path::new(&path).exists() {
        return fail(
            OcfCode::NotConfigured,
            format!("network_namespace={name}: there is no {path} on this node"),
        );
    }
    let file = with_context(File::open(&path), || format!("cannot open {path}"))?;
    with_context(setns(&file, CloneFlags::CLONE_NEWNET), || {
        format!("cannot enter namespace {name}")
    })
}

fn read_addresses() -> Result<Vec<InterfaceAddress>, Failure> {
    with_context(interface::addresses(), || "the node's addresses cannot be read".to_owned())
}

/// Returns the state file in which the start action saves `fact` for later actions.
fn record(call: &Call, wanted: &AddressConfig, fact: &str) -> State {
    let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
    let directory = paths.resource_agents_run_dir();
    // Ignore a failure to create the directory, because writing the file reports the error later.
    let _exists = std::fs::create_dir_all(&directory);
    let namespace = call.parameter("network_namespace").unwrap_or_default();
    State::at(directory.join(format!("IPaddr2-{namespace}-{}.{fact}", wanted.ip)))
}

/// Returns the entries in which the resource's address is assigned to an interface of this node.
/// The same address on an unrelated interface is ignored.
///
/// Without `nic`, the routing table determines the interface. The interface saved in a state file
/// at start also counts, because its routes can disappear. If there is neither a route nor such a
/// file, as after a start by an earlier version, every interface except loopback counts.
fn assignments(call: &Call, wanted: &AddressConfig) -> Result<Vec<InterfaceAddress>, Failure> {
    let mut found = read_addresses()?;
    found.retain(|assigned| is_wanted(wanted, assigned));
    if found.is_empty() {
        return Ok(found);
    }
    let interfaces = match &wanted.interface {
        Some(name) => vec![name.clone()],
        None => {
            let route = interface::route(wanted.ip, None);
            let route = with_context(route, || "the routing table cannot be read".to_owned())?;
            let started_on = record(call, wanted, "interface").read();
            if route.is_none() && started_on.is_empty() {
                found.retain(|assigned| assigned.interface != LOOPBACK);
                return Ok(found);
            }
            route.map(|(name, _)| name).into_iter().chain([started_on]).collect()
        }
    };
    found.retain(|assigned| interfaces.contains(&assigned.interface));
    Ok(found)
}

/// Records the chosen interface if the resource has no `nic` parameter. Errors are only logged,
/// because the action must not fail when `/run` is full.
fn record_interface(call: &Call, wanted: &AddressConfig, interface: &str) {
    if wanted.interface.is_some() {
        return;
    }
    let record = record(call, wanted, "interface");
    if record.read() != interface
        && let Err(failure) = record.write(interface)
    {
        note(&failure.reason);
    }
}

fn is_wanted(wanted: &AddressConfig, assigned: &InterfaceAddress) -> bool {
    assigned.ip == wanted.ip && wanted.prefix.is_none_or(|prefix| prefix == assigned.prefix)
}

fn no_carrier<T>(interface: &str) -> Result<T, Failure> {
    fail(
        OcfCode::UnknownError,
        format!(
            "interface {interface} is down or has no carrier (set check_link_status=false to skip \
             this check)"
        ),
    )
}

fn wait_for_carrier(wanted: &AddressConfig, interface: &str) -> Result<(), Failure> {
    /// The time to wait for a carrier. Ethernet negotiation takes a few seconds after a link is set
    /// up.
    const CARRIER_TIMEOUT: Duration = Duration::from_secs(5);
    let deadline = Instant::now() + CARRIER_TIMEOUT;
    let has_carrier = || {
        with_context(interface::has_carrier(interface), || {
            format!("interface {interface} cannot be read")
        })
    };
    while wanted.needs_carrier && !has_carrier()? {
        if Instant::now() > deadline {
            return no_carrier(interface);
        }
        sleep(Duration::from_millis(50));
    }
    Ok(())
}

fn start(call: &Call, wanted: &AddressConfig) -> Result<OcfCode, Failure> {
    if let Some(assigned) = assignments(call, wanted)?.first() {
        wait_for_carrier(wanted, &assigned.interface)?;
        record_interface(call, wanted, &assigned.interface);
        return Ok(OcfCode::Ok);
    }
    let place = wanted.resolve_placement()?;
    check_link(&place)?;
    let interface = place.interface.as_str();
    let Some(number) = index(interface) else {
        return fail(OcfCode::UnknownError, format!("interface {interface} has disappeared"));
    };
    let label = wanted.full_label(interface)?;
    // The kernel allows an IPv6 address only once per interface, regardless of its prefix length.
    let is_in_the_way =
        |other: &InterfaceAddress| other.ip == wanted.ip && other.interface == interface;
    if wanted.ip.is_ipv6() && read_addresses()?.iter().any(is_in_the_way) {
        let reason = format!("{} is on {interface} already, with another prefix length", wanted.ip);
        return fail(OcfCode::UnknownError, reason);
    }
    with_context(netlink::set_up(number, true), || {
        format!("interface {interface} cannot be set up")
    })?;
    wait_for_carrier(wanted, interface)?;
    if wanted.lvs {
        take_from_loopback(wanted.ip, &record(call, wanted, "loopback"))?;
    }
    record_interface(call, wanted, interface);
    if let IpAddr::V4(ip) = wanted.ip
        && call.is_true("run_arping")
    {
        let asked = with_context(announce::arp_probe(interface, ip), || {
            format!("cannot check whether {ip} is in use")
        })?;
        if let Some(mac) = asked {
            return fail(
                OcfCode::UnknownError,
                format!("{ip} is in use on this network already, by {mac}"),
            );
        }
    }
    let mut flags = AddressFlags::empty();
    if call.is_true("nodad") && wanted.ip.is_ipv6() {
        flags |= AddressFlags::Nodad;
    }
    if call.is_true("noprefixroute") {
        flags |= AddressFlags::Noprefixroute;
    }
    let address = Address {
        broadcast: place.broadcast(wanted.ip, wanted.broadcast),
        label,
        flags,
        preferred: wanted.preferred,
        ..Address::plain(number, wanted.ip, place.prefix)
    };
    with_context(netlink::add(&address), || {
        format!("{}/{} cannot be added to {interface}", wanted.ip, place.prefix)
    })?;
    // Wait for IPv6 duplicate address detection only if there is a carrier. Without one, the kernel
    // does not start the detection.
    if wanted.needs_carrier || interface::has_carrier(interface).unwrap_or(true) {
        wait_for_duplicate_detection(wanted.ip, &place)?;
    }
    let background = call.parameter("arp_bg").is_none() || call.is_true("arp_bg");
    let count = call.number("arp_count", 5)?;
    announce::announce(interface, wanted.ip, count, call.number("arp_interval", 200)?, background);
    Ok(OcfCode::Ok)
}

/// Rejects InfiniBand interfaces. They use a different ARP format, so the address could not be
/// announced, and clients would keep using the old node after a failover.
fn check_link(place: &AddressPlacement) -> Result<(), Failure> {
    const INFINIBAND: u16 = 32;
    let name = &place.interface;
    let link = with_context(interface::link(name), || format!("interface {name} cannot be read"))?;
    if link.is_some_and(|link| link.hatype() == INFINIBAND) {
        return fail(
            OcfCode::NotInstalled,
            format!("{name} is InfiniBand: install the package resource-agents for its IPaddr2"),
        );
    }
    Ok(())
}

/// Waits for IPv6 duplicate address detection to finish. The address is unusable until then.
fn wait_for_duplicate_detection(ip: IpAddr, place: &AddressPlacement) -> Result<(), Failure> {
    /// The timeout for duplicate address detection. Detection takes one second by default, but
    /// interfaces can be slow to come up.
    const DAD_TIMEOUT: Duration = Duration::from_secs(15);
    let IpAddr::V6(v6) = ip else { return Ok(()) };
    let until = Instant::now() + DAD_TIMEOUT;
    loop {
        let state = interface::dad_state(v6, &place.interface);
        match with_context(state, || "the state of IPv6 addresses cannot be read".to_owned())? {
            DadState::Usable => return Ok(()),
            DadState::Duplicate => {
                if let Some(number) = index(&place.interface) {
                    with_context(netlink::remove(number, ip, place.prefix), || {
                        format!("duplicate {ip} cannot be removed")
                    })?;
                }
                return fail(
                    OcfCode::UnknownError,
                    format!("{ip} is in use on the network of {} already", place.interface),
                );
            }
            DadState::InProgress if Instant::now() > until => {
                return fail(
                    OcfCode::UnknownError,
                    format!("{ip} is still tentative after {} s", DAD_TIMEOUT.as_secs()),
                );
            }
            DadState::InProgress => sleep(Duration::from_millis(20)),
        }
    }
}

fn stop(call: &Call) -> Result<OcfCode, Failure> {
    // If the parameters are invalid, the address was never added, so the stop succeeds.
    let wanted = match AddressConfig::read(call) {
        Ok(wanted) => wanted,
        Err(failure) if call.parameter("ip").is_some() => {
            note(&failure.reason);
            return Ok(OcfCode::Ok);
        }
        Err(failure) => return Err(failure),
    };
    let assignments = assignments(call, &wanted)?;
    for assigned in &assignments {
        let Some(number) = index(&assigned.interface) else { continue };
        with_context(netlink::remove(number, assigned.ip, assigned.prefix), || {
            format!("{} cannot be removed from {}", assigned.ip, assigned.interface)
        })?;
    }
    // Remove the state file that names the interface. An error is only logged, because a failed
    // stop causes fencing.
    if wanted.interface.is_none()
        && let Err(failure) = record(call, &wanted, "interface").remove()
    {
        note(&failure.reason);
    }
    if wanted.lvs {
        return_to_loopback(wanted.ip, &record(call, &wanted, "loopback"), !assignments.is_empty())?;
    }
    Ok(OcfCode::Ok)
}

/// Removes `ip` from the loopback interface, and records its prefix and label so that the stop
/// action can restore it. Records `none` if the address was not on that interface.
fn take_from_loopback(ip: IpAddr, record: &State) -> Result<(), Failure> {
    let Some(number) = index(LOOPBACK) else { return Ok(()) };
    for assigned in read_addresses()?.iter().filter(|a| a.ip == ip && a.interface == LOOPBACK) {
        let label = assigned.label.as_deref().unwrap_or(LOOPBACK);
        record.write(&format!("{} {label}", assigned.prefix))?;
        with_context(netlink::remove(number, ip, assigned.prefix), || {
            format!("{ip} cannot be removed from the loopback interface")
        })?;
    }
    // Record that the address was not on the loopback interface. An error is only logged, because a
    // full `/run` must not prevent a failover.
    if !record.exists()
        && let Err(failure) = record.write("none")
    {
        note(&failure.reason);
    }
    Ok(())
}

/// Restores `ip` on the loopback interface if the state file `record` shows that the start action
/// removed it from there.
///
/// Earlier versions write no such file. In that case `ip` is added as a /32 or /128 address, as
/// those versions do.
fn return_to_loopback(ip: IpAddr, record: &State, was_served: bool) -> Result<(), Failure> {
    let taken = if was_served && !record.exists() {
        format!("{} {LOOPBACK}", if ip.is_ipv4() { 32 } else { 128 })
    } else {
        record.read()
    };
    if let Some((prefix, label)) = taken.split_once(' ')
        && let (Ok(prefix), Some(number)) = (prefix.parse(), index(LOOPBACK))
    {
        let label = ip.is_ipv4().then(|| label.to_owned());
        let address = Address { is_local: true, label, ..Address::plain(number, ip, prefix) };
        with_context(netlink::add(&address), || {
            format!("{ip} cannot be put back on the loopback interface")
        })?;
    }
    record.remove()
}

fn monitor(call: &Call) -> Result<OcfCode, Failure> {
    let wanted = match AddressConfig::read(call) {
        Ok(wanted) => wanted,
        // A resource with invalid parameters cannot be running, so the probe reports it as stopped.
        Err(failure) if call.is_probe() && call.parameter("ip").is_some() => {
            note(&failure.reason);
            return Ok(OcfCode::NotRunning);
        }
        Err(failure) => return Err(failure),
    };
    let Some(assigned) = assignments(call, &wanted)?.into_iter().next() else {
        return Ok(OcfCode::NotRunning);
    };
    if wanted.needs_carrier && !assigned.has_carrier {
        return no_carrier(&assigned.interface);
    }
    record_interface(call, &wanted, &assigned.interface);
    let count = call.number("arp_count_refresh", 0)?;
    if count > 0 && !call.is_probe() {
        let interval_ms = call.number("arp_interval", 200)?;
        announce::announce(&assigned.interface, wanted.ip, count, interval_ms, true);
    }
    Ok(OcfCode::Ok)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_agent_is_skipped_only_if_the_address_is_certainly_configured() {
        let is_in_place = |parameters: &[(&str, &str)]| {
            let pairs = parameters.iter().map(|(name, value)| ((*name).into(), (*value).into()));
            AddressCache::default().has(&pairs.collect())
        };
        let there = ("ip", "127.0.0.1");
        assert!(is_in_place(&[there, ("nic", "lo"), ("CRM_meta_timeout", "20000")]));
        assert!(is_in_place(&[there, ("nic", "lo"), ("cidr_netmask", "8"), ("mac", "")]));
        for other in [
            &[there][..],
            &[there, ("nic", "lo"), ("cidr_netmask", "24")],
            &[there, ("nic", "lo"), ("OCF_CHECK_LEVEL", "10")],
            &[there, ("nic", "lo"), ("lvs_support", "true")],
            &[there, ("nic", "lo"), ("arp_count_refresh", "1")],
            &[there, ("nic", "lo"), ("trace_ra", "1")],
            &[there, ("nic", "lo"), ("iflabel", "web")],
            &[("ip", "192.0.2.77")],
            &[],
        ] {
            assert!(!is_in_place(other), "{other:?}");
        }
    }
}
