//! Reads the address of an IPaddr2 resource from its parameters and fills in missing values from
//! the routing table.

use std::net::{IpAddr, Ipv4Addr};

use model::OcfCode;

use crate::call::{Call, Failure, fail, with_context};
use crate::interface;

/// The maximum length of an interface name or label.
const LABEL_MAX: usize = 15;

/// The address settings of an IPaddr2 resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AddressConfig {
    pub(crate) ip: IpAddr,
    pub(crate) interface: Option<String>,
    pub(crate) prefix: Option<u8>,
    pub(crate) broadcast: Broadcast,
    pub(crate) label: Option<String>,
    pub(crate) preferred: Option<u32>,
    pub(crate) lvs: bool,
    /// `true` if an interface without a carrier counts as a failure.
    pub(crate) needs_carrier: bool,
}

/// The broadcast address of an IPv4 address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Broadcast {
    /// The default: the broadcast address of the network that contains the IP address.
    NetworkDefault,
    /// `broadcast=+`: the last address of the subnet that the configured netmask defines.
    Last,
    /// `broadcast=-`: the first address of the subnet that the configured netmask defines. Very old
    /// hosts use this form.
    First,
    Given(Ipv4Addr),
}

/// The interface and prefix length with which an address is assigned.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct AddressPlacement {
    pub(crate) interface: String,
    pub(crate) prefix: u8,
    /// The prefix length of the connected route to the address. It can differ from `prefix`, for
    /// example for a /32 address.
    pub(crate) network: u8,
}

impl AddressPlacement {
    /// Returns the broadcast address for `ip`. IPv6 networks and networks of one or two addresses
    /// have no default broadcast address.
    pub(crate) fn broadcast(&self, ip: IpAddr, wanted: Broadcast) -> Option<IpAddr> {
        let IpAddr::V4(ip) = ip else { return None };
        let hosts = |prefix: u8| u32::MAX.checked_shr(prefix.into()).filter(|hosts| *hosts > 1);
        let last = |hosts: u32| Ipv4Addr::from_bits(ip.to_bits() | hosts);
        let first = |hosts: u32| Ipv4Addr::from_bits(ip.to_bits() & !hosts);
        match wanted {
            Broadcast::Given(address) => Some(address),
            Broadcast::NetworkDefault => hosts(self.network).map(last),
            Broadcast::Last => hosts(self.prefix).map(last),
            Broadcast::First => hosts(self.prefix).map(first),
        }
        .map(IpAddr::V4)
    }
}

impl AddressConfig {
    /// Parses and validates the resource's parameters.
    pub(crate) fn read(call: &Call) -> Result<Self, Failure> {
        let wrong = |text: String| fail(OcfCode::NotConfigured, text);
        let Some(text) = call.parameter("ip") else {
            return wrong("IP address (the ip parameter) is mandatory".to_owned());
        };
        let Ok(ip) = text.parse::<IpAddr>() else {
            return wrong(format!("ip={text} is not an IPv4 or IPv6 address"));
        };
        if call.is_true("lvs_ipv6_addrlabel") {
            return wrong("lvs_ipv6_addrlabel needs the IPaddr2 of package resource-agents".into());
        }
        let clones = call.meta("clone_node_max").and_then(|n| n.parse::<u32>().ok()).unwrap_or(0);
        if call.is_true("CRM_meta_globally_unique") && clones > 1 {
            return wrong(
                "sharing one address by a globally unique clone needs the IPaddr2 of package \
                 resource-agents"
                    .to_owned(),
            );
        }
        let ip = match call.meta("clone").and_then(|number| number.parse::<u8>().ok()) {
            Some(number) if call.is_true("unique_clone_address") => add_offset(ip, number),
            _ => ip,
        };
        // Older configurations use the name `netmask`.
        let netmask = ["cidr_netmask", "netmask"]
            .into_iter()
            .find_map(|name| Some((name, call.parameter(name)?)));
        let prefix = match netmask {
            None => None,
            Some((name, text)) => match prefix(text, ip) {
                Some(prefix) => Some(prefix),
                None => return wrong(format!("{name}={text} is not a netmask of {ip}")),
            },
        };
        let broadcast = match call.parameter("broadcast") {
            None => Broadcast::NetworkDefault,
            Some("+") => Broadcast::Last,
            Some("-") => Broadcast::First,
            Some(text) => match text.parse() {
                Ok(broadcast) => Broadcast::Given(broadcast),
                Err(_) => return wrong(format!("broadcast={text} is not an IPv4 address, + or -")),
            },
        };
        let preferred = match call.parameter("preferred_lft") {
            None | Some("forever") => None,
            Some(text) => match text.parse() {
                Ok(seconds) => Some(seconds),
                Err(_) => return wrong(format!("preferred_lft={text} is not a time in seconds")),
            },
        };
        let nic = call.parameter("nic").map(|nic| nic.split_once(':').unwrap_or((nic, "")));
        let interface = nic.map(|(interface, _)| interface.to_owned());
        // An alias that is too long for a label is ignored.
        let alias = nic
            .filter(|(name, alias)| !alias.is_empty() && name.len() + 1 + alias.len() <= LABEL_MAX)
            .map(|(_, alias)| alias);
        if let IpAddr::V6(v6) = ip
            && v6.is_unicast_link_local()
            && interface.is_none()
        {
            return wrong(format!("{ip} is link-local, so the nic parameter is required"));
        }
        let label = call.parameter("iflabel").or(alias).map(str::to_owned);
        let lvs = call.is_true("lvs_support");
        let needs_carrier =
            call.parameter("check_link_status").is_none() || call.is_true("check_link_status");
        Ok(Self { ip, interface, prefix, broadcast, label, preferred, lvs, needs_carrier })
    }

    /// Determines the interface and prefix length. Values that are not configured come from the
    /// most specific directly connected network.
    pub(crate) fn resolve_placement(&self) -> Result<AddressPlacement, Failure> {
        if let Some(interface) = &self.interface
            && index(interface).is_none()
        {
            // Return `NotInstalled`, which bans only the local node, because another node may have
            // the interface.
            return fail(
                OcfCode::NotInstalled,
                format!("nic={interface}: there is no such interface on this node"),
            );
        }
        let route = interface::route(self.ip, self.interface.as_deref());
        match with_context(route, || "the routing table cannot be read".to_owned())? {
            Some((interface, network)) => {
                Ok(AddressPlacement { interface, prefix: self.prefix.unwrap_or(network), network })
            }
            // The address is outside the interface's networks, so use the configured interface and
            // prefix length as they are.
            None if let (Some(interface), Some(prefix)) = (&self.interface, self.prefix) => {
                Ok(AddressPlacement { interface: interface.clone(), prefix, network: prefix })
            }
            None => fail(
                OcfCode::UnknownError,
                format!(
                    "no interface of this node is in the network of {}: set nic and cidr_netmask",
                    self.ip
                ),
            ),
        }
    }

    /// Returns the label as `INTERFACE:LABEL`, or `None` if no label is configured or the address
    /// is IPv6.
    pub(crate) fn full_label(&self, interface: &str) -> Result<Option<String>, Failure> {
        let Some(label) = self.label.as_ref().filter(|_| self.ip.is_ipv4()) else {
            return Ok(None);
        };
        let full = format!("{interface}:{label}");
        if full.len() > LABEL_MAX {
            return fail(
                OcfCode::InvalidParam,
                format!(
                    "the label {label} is too long: {full} has more than {LABEL_MAX} characters"
                ),
            );
        }
        Ok(Some(full))
    }
}

/// Returns the kernel's index of an interface.
pub(crate) fn index(interface: &str) -> Option<u32> {
    nix::net::if_::if_nametoindex(interface).ok()
}

fn prefix(text: &str, ip: IpAddr) -> Option<u8> {
    let most = if ip.is_ipv4() { 32 } else { 128 };
    if let Ok(prefix) = text.parse::<u8>() {
        return (prefix <= most).then_some(prefix);
    }
    let mask = text.parse::<Ipv4Addr>().ok().filter(|_| ip.is_ipv4())?.to_bits();
    // A valid netmask has all its one bits at the start.
    (mask.leading_ones() == mask.count_ones())
        .then(|| u8::try_from(mask.count_ones()).unwrap_or(most))
}

fn add_offset(ip: IpAddr, number: u8) -> IpAddr {
    match ip {
        IpAddr::V4(ip) => Ipv4Addr::from_bits(ip.to_bits().wrapping_add(number.into())).into(),
        IpAddr::V6(ip) => {
            std::net::Ipv6Addr::from_bits(ip.to_bits().wrapping_add(number.into())).into()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    fn read(parameters: &[(&str, &str)]) -> Result<AddressConfig, Failure> {
        AddressConfig::read(&call("IPaddr2", "start", parameters))
    }

    #[test]
    fn netmasks_are_read_in_both_forms() {
        for (mask, prefix) in [("24", Some(24)), ("255.255.255.0", Some(24)), ("32", Some(32))] {
            let wanted = read(&[("ip", "10.0.0.1"), ("cidr_netmask", mask)]).unwrap();
            assert_eq!(wanted.prefix, prefix, "{mask}");
        }
        for (ip, mask) in [("10.0.0.1", "99"), ("10.0.0.1", "255.0.255.0"), ("fd00::1", "129")] {
            let failure = read(&[("ip", ip), ("cidr_netmask", mask)]).unwrap_err();
            assert_eq!(failure.code, OcfCode::NotConfigured, "{mask}");
        }
        assert_eq!(read(&[("ip", "fd00::1"), ("cidr_netmask", "64")]).unwrap().prefix, Some(64));
    }

    #[test]
    fn an_invalid_address_parameter_is_named_in_the_error() {
        for (parameters, words) in [
            (vec![], "the ip parameter"),
            (vec![("ip", "banana")], "ip=banana"),
            (vec![("ip", "fe80::1")], "nic parameter"),
            (vec![("ip", "10.0.0.1"), ("broadcast", "x")], "broadcast=x"),
        ] {
            let failure = read(&parameters).unwrap_err();
            assert_eq!(failure.code, OcfCode::NotConfigured);
            assert!(failure.reason.contains(words), "{}", failure.reason);
        }
    }

    #[test]
    fn the_broadcast_address_is_derived_from_the_network_or_the_netmask() {
        let resolve_placement =
            |prefix, network| AddressPlacement { interface: "eth0".to_owned(), prefix, network };
        let ip = IpAddr::from([10, 9, 0, 77]);
        for (text, prefix, network, expected) in [
            (None, 24, 24, Some([10, 9, 0, 255])),
            (None, 24, 16, Some([10, 9, 255, 255])),
            (None, 32, 24, Some([10, 9, 0, 255])),
            (Some("+"), 24, 16, Some([10, 9, 0, 255])),
            (Some("-"), 24, 16, Some([10, 9, 0, 0])),
            (Some("+"), 32, 24, None),
            (Some("10.9.0.99"), 24, 24, Some([10, 9, 0, 99])),
            (None, 32, 32, None),
            (None, 31, 31, None),
            (None, 0, 0, Some([255, 255, 255, 255])),
        ] {
            let parameters = [("ip", Some("10.9.0.77")), ("broadcast", text)];
            let parameters: Vec<_> =
                parameters.iter().filter_map(|(name, value)| Some((*name, (*value)?))).collect();
            let wanted = read(&parameters).unwrap().broadcast;
            let found = resolve_placement(prefix, network).broadcast(ip, wanted);
            assert_eq!(found, expected.map(IpAddr::from), "{text:?}, /{prefix} in /{network}");
        }
    }

    #[test]
    fn cidr_netmask_overrides_the_legacy_netmask_parameter() {
        let old = [("ip", "10.0.0.1"), ("netmask", "255.255.0.0")];
        assert_eq!(read(&old).unwrap().prefix, Some(16));
        let both = [("ip", "10.0.0.1"), ("netmask", "16"), ("cidr_netmask", "24")];
        assert_eq!(read(&both).unwrap().prefix, Some(24));
    }

    #[test]
    fn an_alias_suffix_is_stripped_from_the_interface_name() {
        let wanted = read(&[("ip", "10.0.0.1"), ("nic", "eth0:3"), ("iflabel", "web")]).unwrap();
        assert_eq!(wanted.interface.as_deref(), Some("eth0"));
        assert_eq!(wanted.full_label("eth0").unwrap().as_deref(), Some("eth0:web"));
        assert!(wanted.full_label("a-long-name-0").is_err());
        let wanted = read(&[("ip", "10.0.0.1"), ("nic", "eth0:3")]).unwrap();
        assert_eq!(wanted.full_label("eth0").unwrap().as_deref(), Some("eth0:3"));
        for (nic, label) in
            [("enp0s31f6.100:web", None), ("enp0s31f6.100:w", Some("enp0s31f6.100:w"))]
        {
            let wanted = read(&[("ip", "10.0.0.1"), ("nic", nic)]).unwrap();
            assert_eq!(wanted.full_label("enp0s31f6.100").unwrap().as_deref(), label);
        }
    }

    #[test]
    fn clones_may_have_addresses_of_their_own() {
        let parameters =
            [("ip", "10.0.0.9"), ("unique_clone_address", "true"), ("CRM_meta_clone", "3")];
        assert_eq!(read(&parameters).unwrap().ip, IpAddr::from([10, 0, 0, 12]));
    }
}
