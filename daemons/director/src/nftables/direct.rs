//! Direct routing with nftables. Packets are intercepted at the ingress hook, before the routing
//! decision, and forwarded unchanged to a server's hardware address.

use std::collections::{BTreeMap, BTreeSet};

use super::networks::Networks;
use super::rules::{FAMILIES, Rules, StickySet};
use crate::core::{Settings, Table, VirtualAddress};

/// The idle time in seconds after which a connection is no longer bound to its server.
const CONNECTION_S: u64 = 900;

/// Builds the rules for direct routing.
///
/// # Errors
/// Returns an error if a server is not on a network of this node.
pub(super) fn rules(
    settings: &Settings,
    table: &Table,
    networks: &Networks,
) -> Result<Rules, String> {
    let mut rules = Rules::default();
    let mut interfaces = BTreeSet::new();
    let mut entries = Vec::new();
    let protocol = settings.protocol;
    for (address, pool) in table {
        let VirtualAddress::Socket(to) = address else { continue };
        interfaces.extend(networks.interface_to(to.ip()));
        let mut ways = BTreeMap::new();
        for place in pool.servers.keys() {
            let way = if networks.has(place.ip) {
                // This node is itself the real server.
                "accept".to_owned()
            } else if let Some(interface) = networks.interface_to(place.ip) {
                interfaces.insert(interface);
                let word = if place.ip.is_ipv4() { "ip" } else { "ip6" };
                format!("fwd {word} to {} device \"{interface}\"", place.ip)
            } else {
                return Err(format!(
                    "forward=dr requires a server in a network of this node, but {} is in none; \
                     use forward=nat or fullnat",
                    place.ip
                ));
            };
            ways.insert(*place, way);
        }
        let family = FAMILIES[usize::from(to.is_ipv6())];
        let word = family.word;
        let connections = StickySet {
            letter: 'k',
            kind: format!("{} . inet_service", family.kind()),
            key: format!("{word} saddr . {protocol} sport"),
            seconds: CONNECTION_S,
        };
        let chain = rules.balance(settings, address, pool, family, Some(connections), |place| {
            ways.get(place).cloned().unwrap_or_default()
        });
        // The rules for all ports come later than those of any director for a single port.
        let (base, priority, ports) = match address.port() {
            Some(port) => ("ingress", 0, format!("{protocol} dport {port}")),
            None => ("ingress_all_ports", 1, format!("meta l4proto {protocol}")),
        };
        entries.push((base, priority, format!("{word} daddr {} {ports} goto {chain}", to.ip())));
    }
    if interfaces.is_empty() {
        return Err(
            "forward=dr requires this node to be in the network of the virtual address".to_owned()
        );
    }
    let names: Vec<String> = interfaces.iter().map(|name| format!("\"{name}\"")).collect();
    let hook = format!("type filter hook ingress devices = {{ {} }}", names.join(", "));
    for (base, priority, entry) in entries {
        rules.rule(base, &format!("{{ {hook} priority {priority}; }}"), entry);
    }
    Ok(rules)
}

#[cfg(test)]
mod tests {
    use super::super::networks::InterfaceAddress;
    use super::*;
    use crate::core::Pool;
    use crate::core::ServerAddress;

    fn script(options: &[(&str, &str)], servers: &[&str]) -> Result<String, String> {
        let all =
            [("virtual", "10.0.0.100:80"), ("server", "10.0.0.1 10.0.0.2"), ("forward", "dr")];
        let pairs = all.iter().chain(options);
        let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::parse(&pairs).unwrap();
        let place = |ip: &&str| (ServerAddress { ip: ip.parse().unwrap(), port: Some(80) }, 1);
        let servers = servers.iter().map(place).collect();
        let table =
            [(settings.virtuals[0], Pool { servers, has_quorum: true, has_unknown: false })].into();
        let own = |ip: &str| InterfaceAddress {
            interface: "eth0".into(),
            ip: ip.parse().unwrap(),
            prefix: 24,
        };
        let networks = Networks(vec![own("10.0.0.7")]);
        Ok(rules(&settings, &table, &networks)?.script("netdev t", None))
    }

    #[test]
    fn packets_go_to_the_hardware_address_of_a_server_and_connections_stay() {
        let script = script(&[("scheduler", "rr")], &["10.0.0.1", "10.0.0.7"]).unwrap();
        for line in [
            "add set netdev t k_tcp_10.0.0.100_80_to_10.0.0.1_80 { type ipv4_addr . inet_service; size 262144; flags dynamic,timeout; }",
            "add chain netdev t ingress { type filter hook ingress devices = { \"eth0\" } priority 0; }",
            "add rule netdev t ingress ip daddr 10.0.0.100 tcp dport 80 goto v_tcp_10.0.0.100_80",
            "add rule netdev t s_tcp_10.0.0.100_80_to_10.0.0.1_80 fwd ip to 10.0.0.1 device \"eth0\"",
            "add rule netdev t s_tcp_10.0.0.100_80_to_10.0.0.7_80 accept",
            "add rule netdev t v_tcp_10.0.0.100_80 ip saddr . tcp sport @k_tcp_10.0.0.100_80_to_10.0.0.1_80 goto s_tcp_10.0.0.100_80_to_10.0.0.1_80",
        ] {
            assert!(script.lines().any(|made| made == line), "{line}\nis not in\n{script}");
        }
    }

    #[test]
    fn an_address_for_all_ports_has_a_later_chain() {
        let options = [("virtual", "10.0.0.100:0"), ("persistence", "60")];
        let script = script(&options, &["10.0.0.1"]).unwrap();
        for line in [
            "add chain netdev t ingress_all_ports { type filter hook ingress devices = { \"eth0\" } priority 1; }",
            "add rule netdev t ingress_all_ports ip daddr 10.0.0.100 meta l4proto tcp goto v_tcp_10.0.0.100_0",
        ] {
            assert!(script.lines().any(|made| made == line), "{line}\nis not in\n{script}");
        }
    }

    #[test]
    fn a_server_elsewhere_is_refused() {
        assert!(script(&[], &["192.168.0.1"]).unwrap_err().contains("192.168.0.1 is in none"));
    }
}
