//! Detects a firewall that drops client packets on their way to the real servers. Health checks do
//! not notice such a firewall, because their packets do not pass the forward hook.
//!
//! The first packet of a connection is traced through the ruleset. If a rule has an unrecognized
//! condition, the trace assumes whichever outcome lets the packet pass.

use std::net::IpAddr;

use super::list;
use super::listing::{Chain, chains};
use super::networks::Networks;
use crate::core::{Settings, VirtualAddress};

/// The kernel's limit on the depth of chain jumps.
const JUMPS_MAX: usize = 16;

/// The maximum number of real servers for which a packet is traced through the firewall rules. A
/// few servers are enough to detect a firewall that drops everything.
const SERVERS_MAX: usize = 32;

/// The first packet of a connection, after its destination was translated.
#[derive(Debug)]
struct Packet<'a> {
    server: IpAddr,
    port: Option<u16>,
    protocol: &'a str,
    output_interface: Option<&'a str>,
    input_interface: Option<&'a str>,
}

/// Returns a description of a chain that drops the connections to a real server, if there is one.
pub(crate) async fn blocking_chain(settings: &Settings) -> Option<String> {
    let declared = list(&["chains"]).await?;
    let networks = Networks::of_this_node().ok()?;
    let protocol = settings.protocol.to_string();
    let remote = settings.servers.iter().filter(|s| !s.ip.is_loopback() && !networks.has(s.ip));
    let packets = remote.take(SERVERS_MAX).map(|server| {
        let address = settings.virtuals.iter().find_map(|address| match address {
            VirtualAddress::Socket(to) if to.is_ipv4() == server.ip.is_ipv4() => Some(to),
            VirtualAddress::Socket(_) | VirtualAddress::Mark(_) => None,
        });
        Packet {
            server: server.ip,
            port: server.port.or(address.map(|address| address.port()).filter(|port| *port > 0)),
            protocol: &protocol,
            output_interface: networks.interface_to(server.ip),
            input_interface: address.and_then(|address| networks.interface_to(address.ip())),
        }
    });
    let packets: Vec<Packet<'_>> = packets.collect();
    for base in chains(&declared).iter().filter(|chain| chain.hook.contains(" hook forward ")) {
        let (family, table) = base.table;
        let listed = list(&["table", family, table]).await.unwrap_or_default();
        let all = chains(&listed);
        if let Some(packet) = packets.iter().find(|packet| packet.is_dropped(&all, base.name)) {
            return Some(format!(
                "chain {} of table {family} {table} drops the connections to {}",
                base.name, packet.server
            ));
        }
    }
    None
}

impl Packet<'_> {
    fn family(&self) -> &'static str {
        if self.server.is_ipv4() { "ip" } else { "ip6" }
    }

    fn is_dropped(&self, table: &[Chain<'_>], base: &str) -> bool {
        let Some(chain) = table.iter().find(|chain| chain.name == base) else { return false };
        ["inet", self.family()].contains(&chain.table.0)
            && !self.is_accepted(table, base, 0).unwrap_or(!chain.hook.contains("policy drop"))
    }

    /// Returns `Some(true)` if the chain `name` accepts this packet, `Some(false)` if it drops it,
    /// or `None` if the packet leaves the chain without a verdict.
    fn is_accepted(&self, table: &[Chain<'_>], name: &str, depth: usize) -> Option<bool> {
        let chain = table.iter().find(|chain| chain.name == name && depth < JUMPS_MAX)?;
        for rule in &chain.rules {
            let words = words(rule.split(" comment \"").next().unwrap_or_default());
            let verdicts = ["accept", "drop", "reject", "return", "jump", "goto", "vmap"];
            let Some(at) = words.iter().position(|word| verdicts.contains(word)) else { continue };
            let (conditions, verdict) = words.split_at(at);
            match (self.matches(conditions), verdict) {
                (Some(false), _) => {}
                (_, ["vmap", map, ..])
                    if conditions.ends_with(&["ct", "state"]) && !map.contains("new") => {}
                (_, ["accept" | "vmap", ..]) => return Some(true),
                (Some(true), ["drop" | "reject", ..]) => return Some(false),
                (Some(true), ["return", ..]) => return None,
                (Some(true), ["goto", next, ..]) => {
                    return self.is_accepted(table, next, depth + 1);
                }
                (matches, ["jump" | "goto", next, ..]) => {
                    match self.is_accepted(table, next, depth + 1) {
                        Some(is_accepted) if is_accepted || matches.is_some() => {
                            return Some(is_accepted);
                        }
                        _ => {}
                    }
                }
                _ => {}
            }
        }
        None
    }

    /// Returns `Some(true)` if the packet meets all conditions of a rule, or `None` if that cannot
    /// be determined.
    fn matches(&self, mut words: &[&str]) -> Option<bool> {
        let mut all = Some(true);
        while !words.is_empty() {
            let (key, rest) = match words {
                ["counter", "packets", _, "bytes", _, rest @ ..] => {
                    words = rest;
                    continue;
                }
                ["iifname" | "oifname" | "iif" | "oif", ..] => words.split_at(1),
                [
                    "ct" | "meta" | "ip" | "ip6" | "tcp" | "udp" | "sctp" | "icmp" | "icmpv6",
                    _,
                    ..,
                ] => words.split_at(2),
                _ => {
                    (all, words) = (None, &words[1..]);
                    continue;
                }
            };
            let (is_negated, values, rest) = match rest {
                ["!=", values, rest @ ..] => (true, values, rest),
                [values, rest @ ..] => (false, values, rest),
                [] => return None,
            };
            let values = values.split(',').map(|value| value.trim_matches(['{', '}', ' ', '"']));
            let results: Option<Vec<bool>> = values.map(|value| self.has(key, value)).collect();
            match results.map(|results| results.contains(&true) != is_negated) {
                Some(false) => return Some(false),
                Some(true) => {}
                None => all = None,
            }
            words = rest;
        }
        all
    }

    /// Compares one field of the packet with a value.
    fn has(&self, key: &[&str], value: &str) -> Option<bool> {
        let is_named = |name: &str| {
            value.strip_suffix('*').map_or(value == name, |start| name.starts_with(start))
        };
        match key {
            [family @ ("ip" | "ip6"), _] if *family != self.family() => Some(false),
            [name @ ("tcp" | "udp" | "sctp" | "icmp" | "icmpv6"), _] if *name != self.protocol => {
                Some(false)
            }
            _ if value.starts_with('@') => None,
            ["ct", "state"] => Some(value == "new"),
            ["ct", "status"] => Some(value == "dnat"),
            ["meta", "l4proto"] | ["ip", "protocol"] | ["ip6", "nexthdr"] => {
                Some(value == self.protocol)
            }
            ["iifname" | "iif"] => self.input_interface.map(is_named),
            ["oifname" | "oif"] => self.output_interface.map(is_named),
            ["tcp" | "udp" | "sctp", "dport"] => {
                let (first, last) = value.split_once('-').unwrap_or((value, value));
                Some((first.parse().ok()?..=last.parse().ok()?).contains(&self.port?))
            }
            ["ip" | "ip6", "daddr"] => {
                let (network, length) = value.split_once('/').unwrap_or((value, "128"));
                let common = match (network.parse().ok()?, self.server) {
                    (IpAddr::V4(a), IpAddr::V4(b)) if a != b => {
                        (a.to_bits() ^ b.to_bits()).leading_zeros()
                    }
                    (IpAddr::V6(a), IpAddr::V6(b)) => (a.to_bits() ^ b.to_bits()).leading_zeros(),
                    _ => 128,
                };
                Some(common >= length.parse().ok()?)
            }
            _ => None,
        }
    }
}

/// Splits a rule at spaces. A set in braces or a quoted string counts as one word.
fn words(rule: &str) -> Vec<&str> {
    let (mut is_set, mut is_text) = (false, false);
    let words = rule.split(|letter| {
        is_text ^= letter == '"';
        is_set = (is_set || letter == '{') && letter != '}';
        letter == ' ' && !is_set && !is_text
    });
    words.filter(|word| !word.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_connection_is_traced_through_the_rules() {
        let packet = Packet {
            server: [10, 0, 0, 11].into(),
            port: Some(80),
            protocol: "tcp",
            output_interface: Some("eth0"),
            input_interface: Some("eth0"),
        };
        for (policy, rule, is_dropped) in [
            ("drop", "", true),
            ("accept", "", false),
            ("drop", "ct state related,established counter packets 0 bytes 0 accept", true),
            ("drop", "ct state vmap { invalid : drop, established : accept }", true),
            (
                "drop",
                "meta l4proto icmp icmp type echo-request counter packets 0 bytes 0 accept",
                true,
            ),
            ("drop", "iifname \"docker0\" oifname != \"docker0\" accept", true),
            ("drop", "ip daddr 10.0.1.0/24 accept", true),
            ("drop", "tcp dport 443 accept comment \"drop the rest\"", true),
            ("drop", "ct status dnat accept", false),
            ("drop", "ip daddr 10.0.0.0/24 tcp dport { 22, 80-90 } accept", false),
            ("drop", "ip daddr 10.0.0.11 oifname \"eth*\" accept", false),
            ("drop", "ip saddr @clients accept", false),
            ("accept", "counter packets 0 bytes 0 reject with icmp host-prohibited", true),
            ("accept", "ip saddr 192.0.2.1 drop", false),
            ("accept", "ct state invalid drop", false),
        ] {
            let listing = format!(
                "table inet filter {{\n\tchain forward {{\n\t\ttype filter hook forward priority filter; policy \
                 {policy};\n\t\tjump user\n\t}}\n\n\tchain user {{\n\t\t{rule}\n\t}}\n}}\n"
            );
            assert_eq!(
                packet.is_dropped(&chains(&listing), "forward"),
                is_dropped,
                "{policy}: {rule}"
            );
        }
    }
}
