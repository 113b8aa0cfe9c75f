//! The validated settings of a `corosync.conf`, with their defaults.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use model::{NodeId, NodeName};

use super::device::{self, DeviceSettings};
use super::document::{Document, Section};
use super::known;
use super::problem::{ConfError, Problem, Severity};
use super::token::{ShortToken, TOKEN_MS_MIN, TOKEN_MS_SAFE};

/// The maximum number of nodes. Every heartbeat lists all nodes, and corosync's knet has the same
/// limit.
pub const NODES_MAX: usize = 32;

/// The maximum number of links per node, as in corosync's knet.
pub const LINKS_MAX: u8 = 8;

/// The default UDP port of link 0. As in knet, link N defaults to this port plus N.
pub const MCAST_PORT_DEFAULT: u16 = 5405;

/// The default `last_man_standing_window` in milliseconds.
const LAST_MAN_STANDING_WINDOW_MS: u64 = 10_000;

/// A validated `corosync.conf`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conf {
    /// The file name used in messages.
    pub file: String,
    /// The `totem` section.
    pub totem: TotemSettings,
    /// The nodes of the `nodelist` section, by ID.
    pub nodes: BTreeMap<NodeId, NodeEntry>,
    /// The `quorum` section.
    pub quorum: QuorumSettings,
    /// The `logging` section.
    pub logging: LogSettings,
    /// The non-fatal problems found in the file.
    pub warnings: Vec<Problem>,
    /// The syntax tree, for editing and rewriting the file.
    pub document: Document,
}

/// The `transport` setting. Systole uses encrypted unicast UDP for all variants, and keeps the
/// names for compatibility with tools.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Transport {
    /// `knet`, which allows up to eight links.
    #[default]
    Knet,
    /// `udpu`, which allows one link.
    Udpu,
    /// `udp`, which allows one link. corosync would use multicast for it.
    Udp,
}

impl Transport {
    /// Returns the keyword used in `corosync.conf`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Knet => "knet",
            Self::Udpu => "udpu",
            Self::Udp => "udp",
        }
    }
}

/// The policy for choosing the links that carry data. Heartbeats always use all links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkMode {
    /// Use the best working link.
    #[default]
    Passive,
    /// Use all working links.
    Active,
    /// Use the links in rotation.
    RoundRobin,
}

/// The address family to use when resolving host names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpVersion {
    /// Only IPv4.
    V4,
    /// Only IPv6.
    V6,
    /// IPv4, with IPv6 as the fallback.
    V4ThenV6,
    /// IPv6, with IPv4 as the fallback.
    V6ThenV4,
}

/// The settings of the `totem` section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TotemSettings {
    pub cluster_name: Option<String>,
    pub cluster_uuid: Option<String>,
    pub config_version: u64,
    pub transport: Transport,
    /// The `token` timeout in milliseconds, if set.
    pub token_ms: Option<u64>,
    /// The `token_coefficient` in milliseconds, if set.
    pub token_coefficient_ms: Option<u64>,
    /// The `consensus` timeout in milliseconds, if set.
    pub consensus_ms: Option<u64>,
    pub link_mode: LinkMode,
    pub ip_version: IpVersion,
    pub crypto_cipher: Option<String>,
    pub crypto_hash: Option<String>,
    /// The path of the cluster's key file, if set.
    pub keyfile: Option<String>,
    /// The cluster key, if given inline. `keyfile` takes precedence.
    pub key: Option<String>,
    /// The interface sections by link number.
    pub interfaces: BTreeMap<u8, Interface>,
}

/// An `interface` subsection of `totem`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// The `mcastport` setting.
    pub port: Option<u16>,
    /// The `knet_link_priority` setting.
    pub priority: u8,
    /// The `bindnetaddr` setting.
    pub bind_net: Option<String>,
    /// The line on which the section starts.
    pub line: u32,
}

/// A `node` subsection of `nodelist`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEntry {
    pub id: NodeId,
    /// The `name` setting, which defaults to `ring0_addr`.
    pub name: NodeName,
    /// `true` if the file gives the node a name. A node with only an IP address uses its host name.
    pub named: bool,
    /// The `ringN_addr` addresses or host names, by link number.
    pub addresses: BTreeMap<u8, String>,
    /// The `quorum_votes` setting.
    pub votes: u32,
    /// The `arbitrator` setting: the node votes and stores the log, but runs no resources.
    pub arbitrator: bool,
    /// The line on which the section starts.
    pub line: u32,
}

/// The `auto_tie_breaker_node` setting, which decides which half of an even split keeps quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TieBreaker {
    /// The half with the lowest node ID wins.
    #[default]
    Lowest,
    /// The half with the highest node ID wins.
    Highest,
    /// The half that contains the first listed node wins. Nodes that were not members before the
    /// split are skipped.
    Listed(Vec<NodeId>),
}

/// The settings of the `quorum` section.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuorumSettings {
    pub expected_votes: Option<u32>,
    pub two_node: bool,
    pub wait_for_all: Option<bool>,
    pub last_man_standing: bool,
    pub last_man_standing_window_ms: u64,
    /// The tie breaker, or `None` if `auto_tie_breaker` is off.
    pub auto_tie_breaker: Option<TieBreaker>,
    pub allow_downscale: bool,
    /// The quorum device, if one is configured.
    pub device: Option<DeviceSettings>,
}

/// The settings of the `logging` section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSettings {
    pub to_logfile: bool,
    pub logfile: Option<String>,
    pub to_syslog: bool,
    pub to_stderr: bool,
    /// `true` unless `timestamp` is off.
    pub timestamp: bool,
    /// `true` if `debug` is `on` or `trace`.
    pub debug: bool,
}

/// Parses and validates a `corosync.conf`. `file` is the name used in messages.
pub fn load(text: impl AsRef<[u8]>, file: &str) -> Result<Conf, ConfError> {
    Conf::from_document(Document::parse(text, file)?, file)
}

impl Conf {
    /// Validates a syntax tree and extracts its settings.
    pub fn from_document(document: Document, file: &str) -> Result<Self, ConfError> {
        let mut problems = Vec::new();
        known::check(&document.root, &mut problems);
        let totem = read_totem(&document, &mut problems);
        let nodes = read_nodes(&document, totem.transport, &mut problems);
        let quorum = read_quorum(&document, &nodes, &mut problems);
        let logging = read_logging(&document);
        problems.sort_by_key(|problem| (problem.line, problem.severity));
        if problems.iter().any(|problem| problem.severity == Severity::Error) {
            return Err(ConfError { file: file.to_owned(), problems });
        }
        let file = file.to_owned();
        Ok(Self { file, totem, nodes, quorum, logging, warnings: problems, document })
    }

    /// Returns the effective token timeout in milliseconds.
    ///
    /// `default_ms` applies if the file sets no `token`, and an unusably short timeout is replaced
    /// by a safe one. `token_coefficient` is added only if the file sets it, because Systole has no
    /// circulating token that needs more time per node.
    pub fn token_ms(&self, default_ms: u64) -> u64 {
        let base = self.totem.token_ms.unwrap_or(default_ms);
        let base = if base < TOKEN_MS_MIN { TOKEN_MS_SAFE } else { base };
        let beyond_two = u64::try_from(self.nodes.len().saturating_sub(2)).unwrap_or(0);
        base + self.totem.token_coefficient_ms.unwrap_or(0).saturating_mul(beyond_two)
    }

    /// Returns the port that a link uses for both UDP and TCP.
    pub fn port(&self, link: u8) -> u16 {
        let interface = self.totem.interfaces.get(&link);
        interface.and_then(|i| i.port).unwrap_or(MCAST_PORT_DEFAULT + u16::from(link))
    }

    /// Returns the numbers of the links on which at least one node has an address.
    pub fn links(&self) -> Vec<u8> {
        let mut links: Vec<u8> =
            self.nodes.values().flat_map(|node| node.addresses.keys().copied()).collect();
        links.sort_unstable();
        links.dedup();
        links
    }

    /// Returns the nodes that vote and store the log, but run no resources.
    pub fn arbitrators(&self) -> BTreeSet<NodeId> {
        self.nodes.values().filter(|node| node.arbitrator).map(|node| node.id).collect()
    }

    /// Finds a node by name.
    pub fn node_by_name(&self, name: &str) -> Option<&NodeEntry> {
        self.nodes.values().find(|node| node.name.as_str() == name)
    }

    /// Finds the local node by the rules of corosync.conf(5).
    ///
    /// It tries the host name, then the host name with trailing domain parts removed, then any name
    /// with the same first label, and finally the `local` addresses. `resolve` looks up the
    /// addresses of a name.
    pub fn local_node(
        &self,
        host_name: &str,
        local: &[IpAddr],
        resolve: impl Fn(&str) -> Vec<IpAddr>,
    ) -> Option<&NodeEntry> {
        let called = |test: &dyn Fn(&str) -> bool| {
            self.nodes.values().find(|node| {
                test(node.name.as_str()) || node.addresses.get(&0).is_some_and(|name| test(name))
            })
        };
        // For `a.b.c`, this yields `a.b.c`, `a.b` and `a`.
        let mut shorter =
            std::iter::successors(Some(host_name), |name| Some(name.rsplit_once('.')?.0));
        let host_short = host_name.split('.').next().unwrap_or_default();
        let is_long_form = |name: &str| {
            name.parse::<IpAddr>().is_err() && name.split('.').next() == Some(host_short)
        };
        let is_here = |address: &String| match address.parse::<IpAddr>() {
            Ok(address) => local.contains(&address),
            Err(_) => resolve(address).iter().any(|address| local.contains(address)),
        };
        shorter
            .find_map(|host| called(&|name| name == host))
            .or_else(|| called(&is_long_form))
            .or_else(|| self.nodes.values().find(|node| node.addresses.values().any(is_here)))
    }

    /// Returns the lowest unused node ID.
    pub fn free_node_id(&self) -> NodeId {
        let taken = |id: &u32| self.nodes.contains_key(&NodeId(*id));
        NodeId((1..=u32::MAX).find(|id| !taken(id)).unwrap_or(u32::MAX))
    }

    /// Returns a hash of the settings that all nodes must agree on: cluster name, nodes, addresses
    /// and quorum options. It uses FNV-1a, so the result is the same in every build.
    pub fn digest(&self) -> u64 {
        let quorum = &self.quorum;
        let mut text = format!(
            "{:?} {:?} {} {:?} {} {:?} {}",
            self.totem.cluster_name,
            quorum.expected_votes,
            quorum.two_node,
            quorum.wait_for_all,
            quorum.last_man_standing,
            quorum.auto_tie_breaker,
            quorum.allow_downscale,
        );
        for node in self.nodes.values() {
            text.push_str(&format!(
                "\n{} {} {} {:?}",
                node.id, node.name, node.votes, node.addresses
            ));
            if node.arbitrator {
                text.push_str(" arbitrator");
            }
        }
        text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
        })
    }
}

fn section<'a>(document: &'a Document, name: &str) -> Option<&'a Section> {
    document.section(name)
}

/// Parses a number that [`known::check`] has already validated.
fn number<T: std::str::FromStr>(section: Option<&Section>, key: &str) -> Option<T> {
    section?.get(key)?.parse().ok()
}

fn word(section: Option<&Section>, key: &str) -> Option<String> {
    section?.get(key).map(str::to_owned)
}

/// Returns a keyword setting in lower case.
fn choice(section: Option<&Section>, key: &str) -> Option<String> {
    section?.get(key).map(str::to_ascii_lowercase)
}

fn is_on(section: Option<&Section>, key: &str) -> bool {
    choice(section, key).is_some_and(|value| matches!(value.as_str(), "1" | "yes" | "on"))
}

fn read_totem(document: &Document, problems: &mut Vec<Problem>) -> TotemSettings {
    let totem = section(document, "totem");
    match totem {
        None => problems.push(Problem::error(
            None,
            "there is no section 'totem'; make the file with 'pcs cluster setup'",
        )),
        Some(totem) if totem.get("version").is_none() => {
            problems.push(Problem::error(totem.line, "totem lacks 'version: 2'"));
        }
        Some(_) => {}
    }
    let transport = match choice(totem, "transport").as_deref() {
        Some("udpu") => Transport::Udpu,
        Some("udp") => Transport::Udp,
        _ => Transport::Knet,
    };
    let token_ms = read_token(totem, problems);
    let interfaces = read_interfaces(totem, problems);
    TotemSettings {
        cluster_name: word(totem, "cluster_name"),
        cluster_uuid: word(totem, "cluster_uuid"),
        config_version: number(totem, "config_version").unwrap_or(0),
        transport,
        token_ms,
        token_coefficient_ms: number(totem, "token_coefficient"),
        consensus_ms: number(totem, "consensus"),
        link_mode: match choice(totem, "link_mode").as_deref() {
            Some("active") => LinkMode::Active,
            Some("rr") => LinkMode::RoundRobin,
            _ => LinkMode::Passive,
        },
        ip_version: match choice(totem, "ip_version").as_deref() {
            None if transport == Transport::Udp => IpVersion::V4,
            Some("ipv4") => IpVersion::V4,
            Some("ipv6") => IpVersion::V6,
            Some("ipv4-6") => IpVersion::V4ThenV6,
            _ => IpVersion::V6ThenV4,
        },
        crypto_cipher: choice(totem, "crypto_cipher"),
        crypto_hash: word(totem, "crypto_hash"),
        keyfile: word(totem, "keyfile").filter(|path| !path.is_empty()),
        key: word(totem, "key").filter(|key| !key.is_empty()),
        interfaces,
    }
}

fn read_token(totem: Option<&Section>, problems: &mut Vec<Problem>) -> Option<u64> {
    // Treat `token: 0` as unset, as corosync does.
    let token_ms = number(totem, "token").filter(|ms| *ms != 0);
    let token_line = totem.and_then(|totem| totem.setting("token")).map(|token| token.line);
    if let Some(token @ ShortToken::Unusable(_)) = token_ms.and_then(ShortToken::of) {
        let remedy = ShortToken::remedy();
        let text =
            format!("{token}. The node daemon uses {TOKEN_MS_SAFE} ms instead; run '{remedy}'");
        problems.push(Problem::warning(token_line, text));
    }
    token_ms
}

fn read_interfaces(
    totem: Option<&Section>,
    problems: &mut Vec<Problem>,
) -> BTreeMap<u8, Interface> {
    let mut interfaces = BTreeMap::new();
    for section in totem.into_iter().flat_map(|totem| totem.sections("interface")) {
        let link: u8 = number(Some(section), "linknumber")
            .or_else(|| number(Some(section), "ringnumber"))
            .unwrap_or(0);
        let interface = Interface {
            port: number(Some(section), "mcastport"),
            priority: number(Some(section), "knet_link_priority").unwrap_or(1),
            bind_net: word(Some(section), "bindnetaddr"),
            line: section.line,
        };
        if let Some(first) = interfaces.insert(link, interface) {
            problems.push(Problem::error(
                section.line,
                format!(
                    "link {link} has a second interface section (the first is at line {}); give \
                     each its own linknumber",
                    first.line
                ),
            ));
        }
    }
    interfaces
}

fn read_nodes(
    document: &Document,
    transport: Transport,
    problems: &mut Vec<Problem>,
) -> BTreeMap<NodeId, NodeEntry> {
    let list = section(document, "nodelist");
    let clear_high_bit = is_on(section(document, "totem"), "clear_node_high_bit");
    let mut nodes: BTreeMap<NodeId, NodeEntry> = BTreeMap::new();
    for section in list.into_iter().flat_map(|list| list.sections("node")) {
        let id = number::<u32>(Some(section), "nodeid").or_else(|| {
            let made = section.get("nodeid").is_none() && transport != Transport::Knet;
            made.then(|| id_of_address(section.get("ring0_addr")?, clear_high_bit)).flatten()
        });
        let Some(id) = id else {
            if section.get("nodeid").is_none() {
                problems.push(Problem::error(
                    section.line,
                    "this node has no nodeid; give each node its own, as in 'nodeid: 1'",
                ));
            }
            continue;
        };
        let addresses: BTreeMap<u8, String> = (0..LINKS_MAX)
            .filter_map(|link| Some((link, word(Some(section), &format!("ring{link}_addr"))?)))
            .collect();
        let Some(first) = addresses.values().next() else {
            problems.push(Problem::error(
                section.line,
                format!("node {id} has no address; add 'ring0_addr: ADDRESS'"),
            ));
            continue;
        };
        check_addresses(section, id, &addresses, transport, problems);
        let name = section.get("name").filter(|name| !name.is_empty());
        if !addresses.contains_key(&0) && (name.is_none() || transport != Transport::Knet) {
            problems.push(Problem::error(
                section.line,
                format!("node {id} has no ring0_addr, so it needs a name and 'transport: knet'"),
            ));
        }
        let node = NodeEntry {
            id: NodeId(id),
            name: NodeName::new(name.unwrap_or(first)),
            named: name.is_some() || first.parse::<IpAddr>().is_err(),
            votes: number(Some(section), "quorum_votes")
                .or_else(|| number(document.section("quorum"), "votes"))
                .unwrap_or(1),
            arbitrator: is_on(Some(section), "arbitrator"),
            line: section.line,
            addresses,
        };
        report_duplicates(&node, &nodes, problems);
        nodes.insert(node.id, node);
    }
    check_node_list(list, &nodes, problems);
    nodes
}

fn check_addresses(
    section: &Section,
    id: u32,
    addresses: &BTreeMap<u8, String>,
    transport: Transport,
    problems: &mut Vec<Problem>,
) {
    if transport != Transport::Knet && addresses.len() > 1 {
        problems.push(Problem::error(
            section.line,
            format!(
                "node {id} has {} links, but transport {} supports only one; use 'transport: \
                     knet'",
                addresses.len(),
                transport.as_str()
            ),
        ));
    }
    for (link, address) in addresses {
        if address.is_empty() || address.contains(char::is_whitespace) {
            let line = section.setting(&format!("ring{link}_addr")).map(|s| s.line);
            problems.push(Problem::error(
                line,
                format!("ring{link}_addr '{address}' is not an address or a host name"),
            ));
        }
    }
}

fn check_node_list(
    list: Option<&Section>,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    problems: &mut Vec<Problem>,
) {
    let line = list.map(|list| list.line);
    if nodes.is_empty() && problems.iter().all(|p| p.severity == Severity::Warning) {
        problems.push(Problem::error(
            line,
            "there are no nodes; add 'nodelist { node { … } }' or make the file with 'pcs cluster \
             setup'",
        ));
    }
    if !nodes.is_empty() && nodes.values().all(|node| node.arbitrator) {
        problems.push(Problem::error(
            line,
            "all nodes are arbitrators, so no resource could run; remove 'arbitrator' from a node",
        ));
    }
    if nodes.len() > NODES_MAX {
        problems.push(Problem::error(
            line,
            format!("there are {} nodes, but a cluster has {NODES_MAX} at most", nodes.len()),
        ));
    }
    let links = nodes.values().map(|node| node.addresses.len()).max().unwrap_or(0);
    for node in nodes.values().filter(|node| node.addresses.len() < links) {
        problems.push(Problem::warning(
            node.line,
            format!("node '{}' has fewer links than others", node.name),
        ));
    }
}

/// Derives a node ID from an IPv4 address, as corosync does for a node without `nodeid`.
fn id_of_address(address: &str, clear_high_bit: bool) -> Option<u32> {
    let bits = address.parse::<std::net::Ipv4Addr>().ok()?.to_bits();
    Some(if clear_high_bit { bits & (u32::MAX >> 1) } else { bits })
}

/// Reports node IDs, names and addresses that two nodes share.
fn report_duplicates(
    node: &NodeEntry,
    others: &BTreeMap<NodeId, NodeEntry>,
    problems: &mut Vec<Problem>,
) {
    for other in others.values() {
        let what = if other.id == node.id {
            format!("nodeid {}", node.id)
        } else if other.name == node.name {
            format!("name '{}'", node.name)
        } else {
            let shared = node
                .addresses
                .values()
                .find(|address| other.addresses.values().any(|theirs| theirs == *address));
            match shared {
                Some(address) => format!("address {address}"),
                None => continue,
            }
        };
        problems.push(Problem::error(
            node.line,
            format!(
                "{what} is also used by the node at line {}; give each node its own",
                other.line
            ),
        ));
    }
}

fn read_quorum(
    document: &Document,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    problems: &mut Vec<Problem>,
) -> QuorumSettings {
    let quorum = section(document, "quorum");
    let two_node = is_on(quorum, "two_node");
    let expected: Option<u32> = number(quorum, "expected_votes");
    let line = |key: &str| quorum.and_then(|q| q.setting(key)).map(|setting| setting.line);
    if quorum.is_none_or(|quorum| quorum.get("provider").is_none()) {
        problems.push(Problem::warning(
            quorum.map(|quorum| quorum.line),
            "section 'quorum' lacks 'provider: corosync_votequorum'; votes are still counted, so \
             only a partition with more than half of them runs resources (for two nodes, also add \
             'two_node: 1')",
        ));
    }
    if two_node {
        let votes = expected.unwrap_or_else(|| nodes.values().map(|node| node.votes).sum());
        if votes != 2 && !nodes.is_empty() {
            problems.push(Problem::warning(
                line("two_node"),
                format!("two_node has no effect: the cluster has {votes} votes, not 2"),
            ));
        }
        if is_on(quorum, "auto_tie_breaker") {
            problems.push(Problem::warning(
                line("two_node"),
                "two_node has no effect together with auto_tie_breaker; remove one of them",
            ));
        }
    }
    if is_on(quorum, "last_man_standing") && nodes.values().any(|node| node.votes != 1) {
        problems.push(Problem::error(
            line("last_man_standing"),
            "last_man_standing needs one vote for each node; remove quorum_votes",
        ));
    }
    let tie_breaker = read_tie_breaker(quorum, nodes, problems);
    QuorumSettings {
        expected_votes: expected,
        two_node,
        wait_for_all: quorum
            .and_then(|quorum| quorum.get("wait_for_all"))
            .map(|_| is_on(quorum, "wait_for_all")),
        last_man_standing: is_on(quorum, "last_man_standing"),
        last_man_standing_window_ms: number(quorum, "last_man_standing_window")
            .unwrap_or(LAST_MAN_STANDING_WINDOW_MS),
        auto_tie_breaker: is_on(quorum, "auto_tie_breaker").then_some(tie_breaker),
        allow_downscale: is_on(quorum, "allow_downscale"),
        device: device::read(document, nodes, problems),
    }
}

fn read_tie_breaker(
    quorum: Option<&Section>,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    problems: &mut Vec<Problem>,
) -> TieBreaker {
    let line = quorum.and_then(|q| q.setting("auto_tie_breaker_node")).map(|setting| setting.line);
    match choice(quorum, "auto_tie_breaker_node").as_deref() {
        None | Some("lowest") => TieBreaker::Lowest,
        Some("highest") => TieBreaker::Highest,
        Some(list) => {
            let mut ids = Vec::new();
            for id in list.split_whitespace() {
                match id.parse().map(NodeId) {
                    Ok(id) if nodes.contains_key(&id) => ids.push(id),
                    Ok(_) | Err(_) => problems.push(Problem::error(
                        line,
                        format!(
                            "'{id}' in auto_tie_breaker_node is not a node; use lowest, highest or \
                             node IDs"
                        ),
                    )),
                }
            }
            TieBreaker::Listed(ids)
        }
    }
}

fn read_logging(document: &Document) -> LogSettings {
    let logging = section(document, "logging");
    let is_off = |key| choice(logging, key).is_some_and(|v| matches!(v.as_str(), "no" | "off"));
    LogSettings {
        to_logfile: is_on(logging, "to_logfile"),
        logfile: word(logging, "logfile"),
        to_syslog: !is_off("to_syslog"),
        to_stderr: !is_off("to_stderr"),
        timestamp: !is_off("timestamp"),
        debug: matches!(choice(logging, "debug").as_deref(), Some("on" | "trace")),
    }
}

#[cfg(test)]
mod documented;
#[cfg(test)]
mod tests;
