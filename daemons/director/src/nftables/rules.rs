//! Builds the nftables rules of a director, and the script that updates one set of rules to
//! another.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::SocketAddr;

use super::listing::Chain;
use crate::core::{
    Forward, Pool, Scheduler, ServerAddress, Settings, Table, VirtualAddress, turns,
};

/// A fixed hash seed, so that the load balancer chooses the same server for a client on every node.
const SEED: &str = "0x5f3759df";

/// The capacity of the per-server nftables set that remembers which clients must return to that
/// server.
const CLIENTS_MAX: u32 = 262_144;

/// The rules of one director for one table family. Sets and chains are keyed by name, so that an
/// update touches only those that differ.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Rules {
    /// The declaration of each set of clients or connections, by name.
    sets: BTreeMap<String, String>,
    /// The hook declaration and the rules of each chain, by name.
    chains: BTreeMap<String, (String, Vec<String>)>,
}

/// An IP address family and its nftables keyword.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Family {
    pub(super) word: &'static str,
    is_ipv4: bool,
}

pub(super) const FAMILIES: [Family; 2] =
    [Family { word: "ip", is_ipv4: true }, Family { word: "ip6", is_ipv4: false }];

impl Family {
    /// Returns the nftables type of this family's addresses.
    pub(super) fn kind(self) -> &'static str {
        if self.is_ipv4 { "ipv4_addr" } else { "ipv6_addr" }
    }
}

/// The definition of an nftables set that keeps packets with the same key on the same server. Each
/// server has its own set.
#[derive(Clone, Debug)]
pub(super) struct StickySet {
    /// The prefix of the set names.
    pub(super) letter: char,
    /// The nftables type of the elements.
    pub(super) kind: String,
    /// The nftables expression that computes a set element from a packet.
    pub(super) key: String,
    /// The idle time in seconds after which an element expires.
    pub(super) seconds: u64,
}

/// Converts a text to an nftables identifier by replacing all characters except ASCII letters,
/// digits and dots with underscores.
pub(crate) fn sanitize_name(text: &str) -> String {
    text.chars().map(|c| if c.is_ascii_alphanumeric() || c == '.' { c } else { '_' }).collect()
}

/// Returns the name of the chain that selects a server for a virtual address.
pub(super) fn virtual_chain(settings: &Settings, address: &VirtualAddress) -> String {
    sanitize_name(&format!("v_{}_{address}", settings.protocol))
}

impl Rules {
    /// Builds the rules for an address family. Returns `None` if no virtual server uses that
    /// family.
    pub(super) fn new(settings: &Settings, table: &Table, family: Family) -> Option<Self> {
        let mut rules = Self::default();
        for (address, pool) in table {
            let is_ours = match address {
                VirtualAddress::Socket(address) => address.is_ipv4() == family.is_ipv4,
                VirtualAddress::Mark(_) => {
                    settings.servers.iter().any(|server| server.ip.is_ipv4() == family.is_ipv4)
                }
            };
            if is_ours {
                rules.add(settings, address, pool, family);
            }
        }
        (!rules.chains.is_empty()).then_some(rules)
    }

    /// Returns `true` if `listed` contains all chains, each with the expected number of rules.
    pub(super) fn are_in(&self, listed: &[Chain<'_>]) -> bool {
        let counts: BTreeMap<&str, usize> =
            listed.iter().map(|chain| (chain.name, chain.rules.len())).collect();
        self.chains.iter().all(|(name, (_, rules))| counts.get(name.as_str()) == Some(&rules.len()))
    }

    /// Appends a rule to a chain. If the chain does not exist, creates it with `hook`.
    pub(super) fn rule(&mut self, chain: &str, hook: &str, rule: String) {
        let chain = self.chains.entry(chain.to_owned());
        chain.or_insert_with(|| (hook.to_owned(), Vec::new())).1.push(rule);
    }

    fn add(&mut self, settings: &Settings, address: &VirtualAddress, pool: &Pool, family: Family) {
        let word = family.word;
        let protocol = settings.protocol;
        let (packet, connection) = match address {
            VirtualAddress::Socket(to) if address.has_all_ports() => {
                let packet = format!("{word} daddr {} meta l4proto {protocol}", to.ip());
                (packet.clone(), format!("ct original {packet}"))
            }
            VirtualAddress::Socket(to) => {
                let (ip, port) = (to.ip(), to.port());
                (
                    format!("{word} daddr {ip} {protocol} dport {port}"),
                    format!(
                        "ct original {word} daddr {ip} meta l4proto {protocol} ct original proto-dst {port}"
                    ),
                )
            }
            VirtualAddress::Mark(mark) => {
                let marked = format!("meta mark {mark} meta l4proto {protocol}");
                (marked.clone(), marked)
            }
        };
        let virtual_chain = virtual_chain(settings, address);
        for (hook, priority) in [("prerouting", "dstnat"), ("output", "-100")] {
            // The rules for all ports come later than those of any director for a single port.
            let (chain, priority) = if address.has_all_ports() {
                (format!("{hook}_all_ports"), "-99")
            } else {
                (hook.to_owned(), priority)
            };
            let line = format!("{{ type nat hook {hook} priority {priority}; }}");
            self.rule(&chain, &line, format!("{packet} goto {virtual_chain}"));
        }
        if settings.forward == Forward::FullNat {
            let line = "{ type nat hook postrouting priority srcnat; }";
            self.rule("postrouting", line, format!("ct status dnat {connection} masquerade"));
        }
        self.balance(settings, address, pool, family, None, |place| {
            format!("meta l4proto {protocol} {}", target(place))
        });
    }

    /// Adds the chain that selects a server, and returns its name.
    ///
    /// `deliver` returns the statement that sends a packet to a server. `connections` defines a set
    /// that tracks connections when conntrack does not.
    pub(super) fn balance(
        &mut self,
        settings: &Settings,
        address: &VirtualAddress,
        pool: &Pool,
        family: Family,
        connections: Option<StickySet>,
        deliver: impl Fn(&ServerAddress) -> String,
    ) -> String {
        let Family { word, is_ipv4 } = family;
        let name = sanitize_name(&format!("{}_{address}", settings.protocol));
        let virtual_chain = virtual_chain(settings, address);
        self.chains.insert(virtual_chain.clone(), (String::new(), Vec::new()));
        let client = match settings.granularity.filter(|mask| mask.is_ipv4() == is_ipv4) {
            Some(mask) => format!("{word} saddr & {mask}"),
            None => format!("{word} saddr"),
        };
        let servers: BTreeMap<ServerAddress, u32> = pool
            .servers
            .iter()
            .filter(|(place, _)| place.ip.is_ipv4() == is_ipv4)
            .map(|(place, weight)| (*place, *weight))
            .collect();
        let server = |place: &ServerAddress| {
            let port = place.port.map(|port| format!("_{port}")).unwrap_or_default();
            sanitize_name(&format!("{name}_to_{}{port}", place.ip))
        };
        let clients = settings.persistence_s.map(|seconds| StickySet {
            letter: 'c',
            kind: family.kind().to_owned(),
            key: client.clone(),
            seconds,
        });
        for StickySet { letter, kind, key, seconds } in connections.into_iter().chain(clients) {
            for place in servers.keys() {
                let server = server(place);
                let (chain, list) = (format!("s_{server}"), format!("{letter}_{server}"));
                self.rule(&virtual_chain, "", format!("{key} @{list} goto {chain}"));
                self.rule(&chain, "", format!("update @{list} {{ {key} timeout {seconds}s }}"));
                let size = format!("size {CLIENTS_MAX}; flags dynamic,timeout;");
                self.sets.insert(list, format!("{{ type {kind}; {size} }}"));
            }
        }
        for place in servers.keys() {
            self.rule(&format!("s_{}", server(place)), "", deliver(place));
        }
        let turns = turns(&servers);
        let choice = match turns.as_slice() {
            // No server is available, but some have not been checked yet, so drop the packet. If it
            // were accepted, it would get a conntrack entry without translation, and a UDP flow
            // would keep that entry.
            [] if pool.has_unknown => "drop".to_owned(),
            // Clients must not reach the director's own services, such as ssh, instead.
            [] if address.has_all_ports() => "drop".to_owned(),
            [] => return virtual_chain,
            [only] => format!("goto s_{}", server(only)),
            several => {
                let number = turn_expression(settings.scheduler, &client, several.len());
                let map = several.iter().enumerate();
                let map = map.map(|(turn, place)| format!("{turn} : goto s_{}", server(place)));
                format!("{number} vmap {{ {} }}", map.collect::<Vec<_>>().join(", "))
            }
        };
        self.rule(&virtual_chain, "", choice);
        virtual_chain
    }

    /// Returns the `nft` script that updates `table` from the `former` rules to these rules.
    pub(super) fn script(&self, table: &str, former: Option<&Self>) -> String {
        let empty = Self::default();
        let mut text = String::new();
        let mut emit = |line: std::fmt::Arguments<'_>| {
            // Writing to a `String` cannot fail.
            let _infallible = writeln!(text, "{line}");
        };
        let is_elsewhere = |former: &Self| {
            self.chains.iter().any(|(name, (hook, _))| {
                former.chains.get(name).is_some_and(|(former, _)| former != hook)
            })
        };
        // The hook of a chain cannot be changed, so the whole table is recreated in that case.
        let former = former.filter(|former| !is_elsewhere(former));
        if former.is_none() {
            emit(format_args!("add table {table}\ndelete table {table}\nadd table {table}"));
        }
        let former = former.unwrap_or(&empty);
        for (name, kind) in self.sets.iter().filter(|(name, _)| !former.sets.contains_key(*name)) {
            emit(format_args!("add set {table} {name} {kind}"));
        }
        for (name, (hook, _)) in &self.chains {
            if !former.chains.contains_key(name) {
                emit(format_args!("add chain {table} {name} {hook}"));
            }
        }
        let differs = |name: &String| former.chains.get(name) != self.chains.get(name);
        for name in former.chains.keys().filter(|name| differs(name)) {
            emit(format_args!("flush chain {table} {name}"));
        }
        for (name, (_, rules)) in self.chains.iter().filter(|(name, _)| differs(name)) {
            for rule in rules {
                emit(format_args!("add rule {table} {name} {rule}"));
            }
        }
        for name in former.chains.keys().filter(|name| !self.chains.contains_key(*name)) {
            emit(format_args!("delete chain {table} {name}"));
        }
        for name in former.sets.keys().filter(|name| !self.sets.contains_key(*name)) {
            emit(format_args!("delete set {table} {name}"));
        }
        text
    }
}

/// Returns the expression that selects one of `count` turns for a new connection of `client`.
fn turn_expression(scheduler: Scheduler, client: &str, count: usize) -> String {
    match scheduler {
        Scheduler::SourceHash => {
            format!("jhash {client} mod {count} seed {SEED}")
        }
        // Choose at random instead of with a counter. For these schedulers the rule is
        // rebuilt every second, so a counter would always restart at the same server.
        Scheduler::LeastConnections | Scheduler::WeightedLeastConnections => {
            format!("numgen random mod {count}")
        }
        _ => format!("numgen inc mod {count}"),
    }
}

/// Returns the nftables statement that rewrites a packet's destination to the address of a real
/// server.
fn target(place: &ServerAddress) -> String {
    match (place.ip, place.port) {
        // Use `redirect` for a server on a loopback address, because DNAT cannot send external
        // packets there.
        (ip, Some(port)) if ip.is_loopback() => format!("redirect to :{port}"),
        (ip, None) if ip.is_loopback() => "redirect".to_owned(),
        (ip, Some(port)) => format!("dnat to {}", SocketAddr::new(ip, port)),
        (ip, None) => format!("dnat to {ip}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules(options: &[(&str, &str)], weights: &[(u8, u32)]) -> Rules {
        let all =
            [("virtual", "10.0.0.100:80"), ("server", "10.0.0.1 10.0.0.2"), ("scheduler", "wrr")];
        let pairs = all.iter().chain(options);
        let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
        let settings = Settings::parse(&pairs).unwrap();
        let place = |last: u8| ServerAddress { ip: [10, 0, 0, last].into(), port: Some(80) };
        let servers = weights.iter().map(|(last, weight)| (place(*last), *weight)).collect();
        let table =
            [(settings.virtuals[0], Pool { servers, has_quorum: true, has_unknown: false })].into();
        Rules::new(&settings, &table, FAMILIES[0]).unwrap()
    }

    #[test]
    fn a_change_touches_only_the_chains_that_differ() {
        let before = rules(&[], &[(1, 1), (2, 1)]);
        assert_eq!(before.script("ip t", Some(&before)), "");
        let script = rules(&[], &[(1, 1), (2, 2)]).script("ip t", Some(&before));
        assert_eq!(
            script,
            "flush chain ip t v_tcp_10.0.0.100_80\n\
             add rule ip t v_tcp_10.0.0.100_80 numgen inc mod 3 vmap { 0 : goto s_tcp_10.0.0.100_80_to_10.0.0.2_80, \
             1 : goto s_tcp_10.0.0.100_80_to_10.0.0.1_80, 2 : goto s_tcp_10.0.0.100_80_to_10.0.0.2_80 }\n"
        );
    }

    #[test]
    fn packets_are_dropped_while_the_first_checks_are_under_way() {
        let pairs = [("virtual", "10.0.0.100:53"), ("server", "10.0.0.1"), ("protocol", "udp")];
        let settings = Settings::parse(&pairs.map(|(n, v)| (n.into(), v.into())).into()).unwrap();
        let table = settings.table(&crate::core::Monitor::new(settings.timing));
        let rules = Rules::new(&settings, &table, FAMILIES[0]).unwrap();
        assert_eq!(rules.chains["v_udp_10.0.0.100_53"].1, ["drop"]);
    }

    #[test]
    fn an_address_for_all_ports_keeps_the_port_and_yields_to_single_ports() {
        let pairs = [("virtual", "10.0.0.100:0"), ("server", "10.0.0.1"), ("persistence", "60")];
        let settings = Settings::parse(&pairs.map(|(n, v)| (n.into(), v.into())).into()).unwrap();
        let build = |pool: Pool| {
            Rules::new(&settings, &[(settings.virtuals[0], pool)].into(), FAMILIES[0]).unwrap()
        };
        let servers = [(ServerAddress { ip: [10, 0, 0, 1].into(), port: None }, 1)].into();
        let script = build(Pool { servers, ..Pool::default() }).script("ip t", None);
        for line in [
            "add chain ip t prerouting_all_ports { type nat hook prerouting priority -99; }",
            "add rule ip t prerouting_all_ports ip daddr 10.0.0.100 meta l4proto tcp goto v_tcp_10.0.0.100_0",
            "add rule ip t s_tcp_10.0.0.100_0_to_10.0.0.1 meta l4proto tcp dnat to 10.0.0.1",
            "add rule ip t postrouting ct status dnat ct original ip daddr 10.0.0.100 meta l4proto tcp masquerade",
        ] {
            assert!(script.lines().any(|made| made == line), "{line}\nis not in\n{script}");
        }
        assert_eq!(build(Pool::default()).chains["v_tcp_10.0.0.100_0"].1, ["drop"]);
    }

    #[test]
    fn a_server_on_the_director_itself_is_reached_by_its_own_address() {
        let place = |ip: &str, port| ServerAddress { ip: ip.parse().unwrap(), port };
        assert_eq!(target(&place("127.0.0.1", Some(81))), "redirect to :81");
        assert_eq!(target(&place("fd00::1", Some(81))), "dnat to [fd00::1]:81");
        assert_eq!(target(&place("fd00::1", None)), "dnat to fd00::1");
    }

    #[test]
    fn a_server_with_zero_weight_keeps_only_persistent_clients() {
        let persistent = [("persistence", "60"), ("granularity", "255.255.255.0")];
        let script = rules(&persistent, &[(1, 0), (2, 1)]).script("ip t", None);
        let known = "add rule ip t v_tcp_10.0.0.100_80 ip saddr & 255.255.255.0 @c_";
        assert_eq!(script.matches(known).count(), 2, "{script}");
        assert!(script.contains("v_tcp_10.0.0.100_80 goto s_tcp_10.0.0.100_80_to_10.0.0.2_80\n"));
        assert!(rules(&[], &[(1, 0)]).chains["v_tcp_10.0.0.100_80"].1.is_empty());
    }
}
