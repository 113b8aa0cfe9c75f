//! The addresses and directly attached networks of this node.

use std::io;
use std::net::IpAddr;

use nix::sys::socket::SockaddrStorage;

/// An address of this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct InterfaceAddress {
    pub(super) interface: String,
    pub(super) ip: IpAddr,
    /// The prefix length of the network.
    pub(super) prefix: u32,
}

/// All addresses of this node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Networks(pub(super) Vec<InterfaceAddress>);

impl Networks {
    /// Reads this node's addresses from the kernel.
    pub(super) fn of_this_node() -> io::Result<Self> {
        let known = nix::ifaddrs::getifaddrs()?.filter_map(|one| {
            let (ip, mask) = (address(one.address.as_ref())?, address(one.netmask.as_ref())?);
            Some(InterfaceAddress {
                interface: one.interface_name,
                ip,
                prefix: bits(mask).count_ones(),
            })
        });
        Ok(Self(known.collect()))
    }

    /// Returns `true` if `ip` is a loopback address or is assigned to this node.
    pub(super) fn has(&self, ip: IpAddr) -> bool {
        ip.is_loopback() || self.0.iter().any(|assigned| assigned.ip == ip)
    }

    /// Returns the interface of the most specific attached network that contains `ip`.
    pub(super) fn interface_to(&self, ip: IpAddr) -> Option<&str> {
        let has = |assigned: &&InterfaceAddress| {
            let width = if ip.is_ipv4() { 32 } else { 128 };
            let other = width - assigned.prefix.min(width);
            let network = |ip| bits(ip).checked_shr(other).unwrap_or(0);
            assigned.ip.is_ipv4() == ip.is_ipv4()
                && !assigned.ip.is_loopback()
                && network(assigned.ip) == network(ip)
        };
        let near = self.0.iter().filter(has).max_by_key(|assigned| assigned.prefix);
        near.map(|assigned| assigned.interface.as_str())
    }
}

fn address(address: Option<&SockaddrStorage>) -> Option<IpAddr> {
    let address = address?;
    let ipv4 = address.as_sockaddr_in().map(|address| address.ip().into());
    ipv4.or_else(|| address.as_sockaddr_in6().map(|address| address.ip().into()))
}

fn bits(ip: IpAddr) -> u128 {
    match ip {
        IpAddr::V4(ip) => u32::from(ip).into(),
        IpAddr::V6(ip) => ip.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_neighbour_is_reached_by_the_smallest_network_that_has_it() {
        let assigned = |interface: &str, ip: &str, prefix| InterfaceAddress {
            interface: interface.to_owned(),
            ip: ip.parse().unwrap(),
            prefix,
        };
        let networks = Networks(vec![
            assigned("lo", "127.0.0.1", 8),
            assigned("eth0", "10.0.0.1", 8),
            assigned("eth1", "10.9.0.1", 24),
            assigned("eth1", "fd00::1", 64),
        ]);
        let to = |ip: &str| networks.interface_to(ip.parse().unwrap());
        assert_eq!(to("10.9.0.7"), Some("eth1"));
        assert_eq!(to("10.8.0.7"), Some("eth0"));
        assert_eq!(to("fd00::9"), Some("eth1"));
        assert_eq!((to("192.168.0.1"), to("127.0.0.2")), (None, None));
        assert!(networks.has("10.9.0.1".parse().unwrap()));
        assert!(!networks.has("10.9.0.2".parse().unwrap()));
    }

    #[test]
    fn this_node_has_its_loopback_address() {
        let networks = Networks::of_this_node().unwrap();
        let is_loopback =
            |assigned: &InterfaceAddress| assigned.ip.is_loopback() && assigned.prefix >= 8;
        assert!(networks.0.iter().any(is_loopback), "{networks:?}");
    }
}
