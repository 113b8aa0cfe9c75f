//! Reads the IPVS tables and changes them one entry at a time.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, SocketAddr};

use netlink_packet_core::DefaultNla;
use nix::errno::Errno;

use super::netlink::{Attributes, Connection, attribute, attributes, nested};
use crate::core::{
    Forward, Options, Rates, ServerAddress, Service, ServiceKey, Services, Step, Target,
};

/// The IPVS command numbers.
mod command {
    pub(super) const NEW_SERVICE: u8 = 1;
    pub(super) const SET_SERVICE: u8 = 2;
    pub(super) const DEL_SERVICE: u8 = 3;
    pub(super) const GET_SERVICE: u8 = 4;
    pub(super) const NEW_DEST: u8 = 5;
    pub(super) const SET_DEST: u8 = 6;
    pub(super) const DEL_DEST: u8 = 7;
    pub(super) const GET_DEST: u8 = 8;
}

/// The type of the top-level attribute that describes a virtual server.
const SERVICE: u16 = 1;
const DEST: u16 = 2;

/// The attribute types of a virtual server.
mod service {
    pub(super) const AF: u16 = 1;
    pub(super) const PROTOCOL: u16 = 2;
    pub(super) const ADDR: u16 = 3;
    pub(super) const PORT: u16 = 4;
    pub(super) const FWMARK: u16 = 5;
    pub(super) const SCHED_NAME: u16 = 6;
    pub(super) const FLAGS: u16 = 7;
    pub(super) const TIMEOUT: u16 = 8;
    pub(super) const NETMASK: u16 = 9;
}

/// The attribute types of a real server.
mod dest {
    pub(super) const ADDR: u16 = 1;
    pub(super) const PORT: u16 = 2;
    pub(super) const FWD_METHOD: u16 = 3;
    pub(super) const WEIGHT: u16 = 4;
    pub(super) const U_THRESH: u16 = 5;
    pub(super) const L_THRESH: u16 = 6;
    pub(super) const ACTIVE_CONNS: u16 = 7;
    pub(super) const STATS: u16 = 10;
}

/// The attribute types of a real server's statistics, which are the kernel's per-second estimates.
mod stats {
    pub(super) const CPS: u16 = 6;
    pub(super) const INBPS: u16 = 9;
    pub(super) const OUTBPS: u16 = 10;
}

/// The connection count and traffic rates of a real server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Load {
    pub(crate) connections: u64,
    pub(crate) rates: Rates,
}

impl Load {
    /// Adds the server's load from one virtual server.
    fn add(&mut self, parts: &Attributes) -> io::Result<()> {
        self.connections += u64::from(number(parts, dest::ACTIVE_CONNS));
        let Some(estimates) = parts.get(&dest::STATS) else { return Ok(()) };
        let estimates = attributes(estimates)?;
        let rate = |kind| u64::from(number(&estimates, kind));
        self.rates += Rates {
            connections: rate(stats::CPS),
            bytes: rate(stats::INBPS) + rate(stats::OUTBPS),
        };
        Ok(())
    }
}

/// The service flags that the director manages. The kernel sets others internally.
const FLAGS: u32 = Options::PERSISTENT | Options::ONE_PACKET | Options::FALLBACK;

const IPV4: u16 = 2;
const IPV6: u16 = 10;

/// Returns the virtual servers whose key satisfies `is_ours`, and the load of each of their real
/// servers.
pub(super) fn read(
    kernel: &Connection,
    is_ours: impl Fn(&ServiceKey) -> bool,
) -> io::Result<(Services, BTreeMap<ServerAddress, Load>)> {
    let (mut services, mut loads) = (Services::new(), BTreeMap::<ServerAddress, Load>::new());
    for answer in kernel.list(command::GET_SERVICE, &[])? {
        let Some(parts) = answer.get(&SERVICE) else { continue };
        let parts = attributes(parts)?;
        let Some(key) = key(&parts).filter(&is_ours) else { continue };
        let mut targets = BTreeMap::new();
        for answer in kernel.list(command::GET_DEST, &[nested(SERVICE, &key_parts(&key))])? {
            let Some(parts) = answer.get(&DEST) else { continue };
            let parts = attributes(parts)?;
            if let Some((place, target)) = target(&parts, key.is_ipv4()) {
                loads.entry(place).or_default().add(&parts)?;
                targets.insert(place, target);
            }
        }
        services.insert(key, Service { options: options(&parts, key.is_ipv4()), targets });
    }
    Ok((services, loads))
}

/// Applies one step to the IPVS tables.
///
/// # Errors
/// Returns a message that describes what the kernel rejected.
pub(super) fn apply_step(kernel: &Connection, step: &Step) -> Result<(), String> {
    let whole = |key: &ServiceKey, options: &Options| {
        let mut parts = key_parts(key);
        parts.extend(option_parts(options, key.is_ipv4()));
        vec![nested(SERVICE, &parts)]
    };
    let of = |key: &ServiceKey, parts: &[DefaultNla]| {
        vec![nested(SERVICE, &key_parts(key)), nested(DEST, parts)]
    };
    let (number, parts, what) = match step {
        Step::AddService(key, options) => (command::NEW_SERVICE, whole(key, options), name(key)),
        Step::ChangeService(key, options) => (command::SET_SERVICE, whole(key, options), name(key)),
        Step::RemoveService(key) => {
            (command::DEL_SERVICE, vec![nested(SERVICE, &key_parts(key))], name(key))
        }
        Step::AddTarget(key, place, target) => {
            (command::NEW_DEST, of(key, &target_parts(place, target)), place.ip.to_string())
        }
        Step::ChangeTarget(key, place, target) => {
            (command::SET_DEST, of(key, &target_parts(place, target)), place.ip.to_string())
        }
        Step::RemoveTarget(key, place) => {
            (command::DEL_DEST, of(key, &place_parts(place)), place.ip.to_string())
        }
    };
    let Err(error) = kernel.command(number, &parts) else { return Ok(()) };
    let is = |errno: Errno| error.raw_os_error() == Some(errno as i32);
    match step {
        // Treat the removal as successful if another process has already removed the entry.
        Step::RemoveService(_) | Step::RemoveTarget(..)
            if is(Errno::ESRCH) || is(Errno::ENOENT) =>
        {
            Ok(())
        }
        Step::AddService(_, options) | Step::ChangeService(_, options) if is(Errno::ENOENT) => {
            Err(format!(
                "this kernel has no scheduler {0}; install the kernel module ip_vs_{0}",
                options.scheduler
            ))
        }
        _ => Err(format!("the kernel's balancer IPVS rejected {what}: {error}")),
    }
}

fn name(key: &ServiceKey) -> String {
    match key {
        ServiceKey::Address(_, address) => address.to_string(),
        ServiceKey::Mark { mark, .. } => format!("fwmark:{mark}"),
    }
}

/// Encodes an address in the kernel's format, which is 16 bytes for both address families.
fn ip_bytes(ip: IpAddr) -> [u8; 16] {
    let mut bytes = [0; 16];
    match ip {
        IpAddr::V4(ip) => bytes[..4].copy_from_slice(&ip.octets()),
        IpAddr::V6(ip) => bytes = ip.octets(),
    }
    bytes
}

fn ip(bytes: &[u8], is_ipv4: bool) -> Option<IpAddr> {
    if is_ipv4 {
        let octets: [u8; 4] = bytes.get(..4)?.try_into().ok()?;
        return Some(octets.into());
    }
    let octets: [u8; 16] = bytes.get(..16)?.try_into().ok()?;
    Some(octets.into())
}

fn number(parts: &Attributes, kind: u16) -> u32 {
    let value = parts.get(&kind).and_then(|value| value.get(..4)?.try_into().ok());
    value.map_or(0, u32::from_ne_bytes)
}

fn short(parts: &Attributes, kind: u16) -> Option<[u8; 2]> {
    parts.get(&kind)?.get(..2)?.try_into().ok()
}

fn key(parts: &Attributes) -> Option<ServiceKey> {
    let is_ipv4 = u16::from_ne_bytes(short(parts, service::AF)?) == IPV4;
    if parts.contains_key(&service::FWMARK) {
        return Some(ServiceKey::Mark { mark: number(parts, service::FWMARK), is_ipv4 });
    }
    let protocol = u16::from_ne_bytes(short(parts, service::PROTOCOL)?);
    let ip = ip(parts.get(&service::ADDR)?, is_ipv4)?;
    let port = u16::from_be_bytes(short(parts, service::PORT)?);
    Some(ServiceKey::Address(protocol, SocketAddr::new(ip, port)))
}

fn key_parts(key: &ServiceKey) -> Vec<DefaultNla> {
    let family = if key.is_ipv4() { IPV4 } else { IPV6 };
    let mut parts = vec![attribute(service::AF, &family.to_ne_bytes())];
    match key {
        ServiceKey::Address(protocol, address) => parts.extend([
            attribute(service::PROTOCOL, &protocol.to_ne_bytes()),
            attribute(service::ADDR, &ip_bytes(address.ip())),
            attribute(service::PORT, &address.port().to_be_bytes()),
        ]),
        ServiceKey::Mark { mark, .. } => {
            parts.push(attribute(service::FWMARK, &mark.to_ne_bytes()))
        }
    }
    parts
}

fn options(parts: &Attributes, is_ipv4: bool) -> Options {
    let scheduler = parts.get(&service::SCHED_NAME).map(Vec::as_slice).unwrap_or_default();
    let scheduler = String::from_utf8_lossy(scheduler).trim_end_matches('\0').to_owned();
    let netmask = number(parts, service::NETMASK);
    Options {
        scheduler,
        flags: number(parts, service::FLAGS) & FLAGS,
        persistence_s: number(parts, service::TIMEOUT),
        netmask: if is_ipv4 { u32::from_be(netmask) } else { netmask },
    }
}

fn option_parts(options: &Options, is_ipv4: bool) -> [DefaultNla; 4] {
    let netmask = if is_ipv4 { options.netmask.to_be() } else { options.netmask };
    // The attribute holds the flag values, followed by the mask of the flags to change.
    let flags = [options.flags.to_ne_bytes(), FLAGS.to_ne_bytes()].concat();
    [
        attribute(service::SCHED_NAME, format!("{}\0", options.scheduler).as_bytes()),
        attribute(service::FLAGS, &flags),
        attribute(service::TIMEOUT, &options.persistence_s.to_ne_bytes()),
        attribute(service::NETMASK, &netmask.to_ne_bytes()),
    ]
}

const METHODS: [(Forward, u32); 3] =
    [(Forward::Nat, 0), (Forward::Tunnel, 2), (Forward::Direct, 3)];

fn target(parts: &Attributes, is_ipv4: bool) -> Option<(ServerAddress, Target)> {
    let port = u16::from_be_bytes(short(parts, dest::PORT)?);
    let place = ServerAddress {
        ip: ip(parts.get(&dest::ADDR)?, is_ipv4)?,
        port: Some(port).filter(|p| *p > 0),
    };
    let method = number(parts, dest::FWD_METHOD);
    let known = METHODS.iter().find(|(_, number)| *number == method);
    let target = Target {
        // An unknown method was set by another program. It maps to `FullNat`, which never equals a
        // method that we configure in IPVS.
        forward: known.map_or(Forward::FullNat, |(forward, _)| *forward),
        weight: number(parts, dest::WEIGHT),
        max: number(parts, dest::U_THRESH),
    };
    Some((place, target))
}

fn place_parts(place: &ServerAddress) -> [DefaultNla; 2] {
    [
        attribute(dest::ADDR, &ip_bytes(place.ip)),
        attribute(dest::PORT, &place.port.unwrap_or(0).to_be_bytes()),
    ]
}

fn target_parts(place: &ServerAddress, target: &Target) -> Vec<DefaultNla> {
    let method = METHODS.iter().find(|(forward, _)| *forward == target.forward);
    let mut parts = place_parts(place).to_vec();
    parts.extend([
        attribute(dest::FWD_METHOD, &method.map_or(0, |(_, number)| *number).to_ne_bytes()),
        attribute(dest::WEIGHT, &target.weight.to_ne_bytes()),
        attribute(dest::U_THRESH, &target.max.to_ne_bytes()),
        attribute(dest::L_THRESH, &0_u32.to_ne_bytes()),
    ]);
    parts
}

#[cfg(test)]
mod tests {
    use netlink_packet_core::Emitable as _;

    use super::*;

    fn again(parts: &[DefaultNla]) -> Attributes {
        let mut bytes = vec![0; parts.buffer_len()];
        parts.emit(&mut bytes);
        attributes(&bytes).unwrap()
    }

    #[test]
    fn the_load_of_a_server_is_the_sum_over_its_virtual_servers() {
        let value = |kind, number: u32| attribute(kind, &number.to_ne_bytes());
        let estimates = [value(stats::CPS, 7), value(stats::INBPS, 100), value(stats::OUTBPS, 900)];
        let parts = again(&[value(dest::ACTIVE_CONNS, 3), nested(dest::STATS, &estimates)]);
        let mut load = Load::default();
        load.add(&parts).unwrap();
        load.add(&parts).unwrap();
        assert_eq!(load, Load { connections: 6, rates: Rates { connections: 14, bytes: 2_000 } });
    }

    #[test]
    fn ipvs_services_and_targets_survive_a_netlink_round_trip() {
        for (key, netmask) in [
            (ServiceKey::Address(6, "10.0.0.100:80".parse().unwrap()), 0xffff_ff00),
            (ServiceKey::Address(132, "[fd00::1]:80".parse().unwrap()), 64),
            (ServiceKey::Mark { mark: 7, is_ipv4: false }, 128),
        ] {
            let parts = again(&key_parts(&key));
            assert_eq!(super::key(&parts), Some(key));
            let wanted = Options { scheduler: "wlc".into(), flags: 5, persistence_s: 300, netmask };
            let parts = again(&option_parts(&wanted, key.is_ipv4()));
            assert_eq!(options(&parts, key.is_ipv4()), wanted);
        }
        for (address, port) in [("10.0.0.1", Some(80)), ("fd00::2", None)] {
            let place = ServerAddress { ip: address.parse().unwrap(), port };
            let wanted = Target { forward: Forward::Tunnel, weight: 3, max: 9 };
            let parts = again(&target_parts(&place, &wanted));
            assert_eq!(target(&parts, place.ip.is_ipv4()), Some((place, wanted)));
        }
    }
}
