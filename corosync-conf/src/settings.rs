//! What a corosync.conf means: checked values with their defaults.

use std::collections::BTreeMap;
use std::net::IpAddr;

use model::{NodeId, NodeName};

use super::document::{Document, Section};
use super::known;
use super::problem::{ConfError, Problem, Severity};
use super::token::{ShortToken, TOKEN_MS_MIN, TOKEN_MS_SAFE};

/// Nodes a cluster may have: one heartbeat names them all. corosync's knet ends there, too.
pub const NODES_MAX: usize = 32;

/// Links a node may have, as with corosync's knet.
pub const LINKS_MAX: u8 = 8;

/// UDP port of the first link when no `mcastport` is given; link N uses this plus N, as knet does.
pub const MCAST_PORT_DEFAULT: u16 = 5405;

/// corosync's `last_man_standing_window` in milliseconds.
const LAST_MAN_STANDING_WINDOW_MS: u64 = 10_000;

/// A checked corosync.conf.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conf {
    /// Name of the file in messages.
    pub file: String,
    /// Section totem.
    pub totem: TotemSettings,
    /// Section nodelist, in order of node number.
    pub nodes: BTreeMap<NodeId, NodeEntry>,
    /// Section quorum.
    pub quorum: QuorumSettings,
    /// Section logging.
    pub logging: LogSettings,
    /// What somebody should look at though the file is used.
    pub warnings: Vec<Problem>,
    /// The file itself, to edit and write again.
    pub document: Document,
}

/// How packets travel. All three are sealed unicast UDP here; the names are kept for the tools.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Transport {
    /// Up to eight links.
    #[default]
    Knet,
    /// One link.
    Udpu,
    /// One link; corosync would use multicast.
    Udp,
}

impl Transport {
    /// Returns the word in corosync.conf.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Knet => "knet",
            Self::Udpu => "udpu",
            Self::Udp => "udp",
        }
    }
}

/// Which links carry data; heartbeats take all of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum LinkMode {
    /// The best live link.
    #[default]
    Passive,
    /// All live links.
    Active,
    /// One after another.
    RoundRobin,
}

/// Which addresses of a host name to take.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IpVersion {
    /// Only IPv4.
    V4,
    /// Only IPv6.
    V6,
    /// IPv4, else IPv6.
    V4ThenV6,
    /// IPv6, else IPv4.
    V6ThenV4,
}

/// Section totem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TotemSettings {
    /// `cluster_name`.
    pub cluster_name: Option<String>,
    /// `cluster_uuid`.
    pub cluster_uuid: Option<String>,
    /// `config_version`.
    pub config_version: u64,
    /// `transport`.
    pub transport: Transport,
    /// `token` in milliseconds, if given.
    pub token_ms: Option<u64>,
    /// `token_coefficient` in milliseconds, if given.
    pub token_coefficient_ms: Option<u64>,
    /// `consensus` in milliseconds, if given.
    pub consensus_ms: Option<u64>,
    /// `link_mode`.
    pub link_mode: LinkMode,
    /// `ip_version`.
    pub ip_version: IpVersion,
    /// `crypto_cipher`, if given.
    pub crypto_cipher: Option<String>,
    /// `crypto_hash`, if given.
    pub crypto_hash: Option<String>,
    /// `keyfile`, if given: where the cluster's key is.
    pub keyfile: Option<String>,
    /// `key`, if given: the cluster's key itself; `keyfile` wins.
    pub key: Option<String>,
    /// The interface sections by link number.
    pub interfaces: BTreeMap<u8, Interface>,
}

/// Section interface of totem.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// `mcastport`, if given.
    pub port: Option<u16>,
    /// `knet_link_priority`.
    pub priority: u8,
    /// `bindnetaddr`, if given.
    pub bind_net: Option<String>,
    /// Its line.
    pub line: u32,
}

/// Section node of nodelist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeEntry {
    /// `nodeid`.
    pub id: NodeId,
    /// `name`, else `ring0_addr`.
    pub name: NodeName,
    /// The file gives it a name; one that has an address only calls itself by its host name.
    pub named: bool,
    /// `ringN_addr` by link number: addresses or host names.
    pub addresses: BTreeMap<u8, String>,
    /// `quorum_votes`.
    pub votes: u32,
    /// Its line.
    pub line: u32,
}

/// `auto_tie_breaker_node`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum TieBreaker {
    /// The half with the lowest node goes on.
    #[default]
    Lowest,
    /// The half with the highest node goes on.
    Highest,
    /// The half with the first of these that was in before the split.
    Listed(Vec<NodeId>),
}

/// Section quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuorumSettings {
    /// `expected_votes`, if given.
    pub expected_votes: Option<u32>,
    /// `two_node`.
    pub two_node: bool,
    /// `wait_for_all`, if given.
    pub wait_for_all: Option<bool>,
    /// `last_man_standing`.
    pub last_man_standing: bool,
    /// `last_man_standing_window` in milliseconds.
    pub last_man_standing_window_ms: u64,
    /// `auto_tie_breaker` with its node.
    pub auto_tie_breaker: Option<TieBreaker>,
    /// `allow_downscale`.
    pub allow_downscale: bool,
    /// Model of the device section, if there is one.
    pub device_model: Option<String>,
}

/// Section logging.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSettings {
    /// `to_logfile`.
    pub to_logfile: bool,
    /// `logfile`.
    pub logfile: Option<String>,
    /// `to_syslog`.
    pub to_syslog: bool,
    /// `to_stderr`.
    pub to_stderr: bool,
    /// `timestamp` is not off.
    pub timestamp: bool,
    /// `debug` is on or trace.
    pub debug: bool,
}

/// Parses and checks the text or the bytes of a corosync.conf; `file` is its name in messages.
pub fn load(text: impl AsRef<[u8]>, file: &str) -> Result<Conf, ConfError> {
    Conf::from_document(Document::parse(text, file)?, file)
}

impl Conf {
    /// Checks a file that was parsed or made.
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

    /// Returns the token that holds: the file's with its coefficient, else `default_ms` as it is.
    /// A token that cannot work is replaced by a safe one.
    ///
    /// The coefficient is corosync's way to make room for a token that travels; heartbeats need
    /// none, so it counts only where the file asks for it.
    pub fn token_ms(&self, default_ms: u64) -> u64 {
        let base = self.totem.token_ms.unwrap_or(default_ms);
        let base = if base < TOKEN_MS_MIN { TOKEN_MS_SAFE } else { base };
        let beyond_two = u64::try_from(self.nodes.len().saturating_sub(2)).unwrap_or(0);
        base + self.totem.token_coefficient_ms.unwrap_or(0).saturating_mul(beyond_two)
    }

    /// Returns the port of a link, UDP and TCP.
    pub fn port(&self, link: u8) -> u16 {
        let interface = self.totem.interfaces.get(&link);
        interface.and_then(|i| i.port).unwrap_or(MCAST_PORT_DEFAULT + u16::from(link))
    }

    /// Returns the links any node has an address on.
    pub fn links(&self) -> Vec<u8> {
        let mut links: Vec<u8> =
            self.nodes.values().flat_map(|node| node.addresses.keys().copied()).collect();
        links.sort_unstable();
        links.dedup();
        links
    }

    /// Finds a node by name.
    pub fn node_by_name(&self, name: &str) -> Option<&NodeEntry> {
        self.nodes.values().find(|node| node.name.as_str() == name)
    }

    /// Finds the node this machine is, by the rules of corosync.conf(5): the host name, that without
    /// the last parts of its domain, a long form of its first part, else one of this machine's
    /// addresses. `resolve` looks up the addresses of a name.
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
        // a.b.c, a.b, a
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

    /// Returns the lowest number no node has.
    pub fn free_node_id(&self) -> NodeId {
        let taken = |id: &u32| self.nodes.contains_key(&NodeId(*id));
        NodeId((1..=u32::MAX).find(|id| !taken(id)).unwrap_or(u32::MAX))
    }

    /// Returns a number that differs when what the nodes must agree on differs: who they are,
    /// where, how they vote. FNV-1a, so that all builds agree.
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
        }
        text.bytes().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
        })
    }
}

fn section<'a>(document: &'a Document, name: &str) -> Option<&'a Section> {
    document.section(name)
}

/// Reads a number that [`known::check`] has already judged.
fn number<T: std::str::FromStr>(section: Option<&Section>, key: &str) -> Option<T> {
    section?.get(key)?.parse().ok()
}

fn word(section: Option<&Section>, key: &str) -> Option<String> {
    section?.get(key).map(str::to_owned)
}

/// Reads one of a few known words, in whatever letter case it stands.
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
    // corosync takes 0 for "not given"
    let token_ms = number(totem, "token").filter(|ms| *ms != 0);
    let token_line = totem.and_then(|totem| totem.setting("token")).map(|token| token.line);
    if let Some(token @ ShortToken::Unusable(_)) = token_ms.and_then(ShortToken::of) {
        let remedy = ShortToken::remedy();
        let text =
            format!("{token}. The node daemon uses {TOKEN_MS_SAFE} ms instead; run '{remedy}'");
        problems.push(Problem::warning(token_line, text));
    }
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
        let Some(first) = addresses.get(&0) else {
            problems.push(Problem::error(
                section.line,
                format!("node {id} has no address; add 'ring0_addr: ADDRESS'"),
            ));
            continue;
        };
        if transport != Transport::Knet && addresses.len() > 1 {
            problems.push(Problem::error(
                section.line,
                format!(
                    "node {id} has {} links, but transport {} takes one; use 'transport: knet'",
                    addresses.len(),
                    transport.as_str()
                ),
            ));
        }
        for (link, address) in &addresses {
            if address.is_empty() || address.contains(char::is_whitespace) {
                let line = section.setting(&format!("ring{link}_addr")).map(|s| s.line);
                problems.push(Problem::error(
                    line,
                    format!("ring{link}_addr is '{address}', which is no address or host name"),
                ));
            }
        }
        let name = section.get("name").filter(|name| !name.is_empty());
        let node = NodeEntry {
            id: NodeId(id),
            name: NodeName::new(name.unwrap_or(first)),
            named: name.is_some() || first.parse::<IpAddr>().is_err(),
            votes: number(Some(section), "quorum_votes")
                .or_else(|| number(document.section("quorum"), "votes"))
                .unwrap_or(1),
            line: section.line,
            addresses,
        };
        clashes(&node, &nodes, problems);
        nodes.insert(node.id, node);
    }
    if nodes.is_empty() && problems.iter().all(|p| p.severity == Severity::Warning) {
        problems.push(Problem::error(
            list.map(|list| list.line),
            "there are no nodes; add 'nodelist { node { … } }' or make the file with 'pcs cluster \
             setup'",
        ));
    }
    if nodes.len() > NODES_MAX {
        problems.push(Problem::error(
            list.map(|list| list.line),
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
    nodes
}

/// Returns the number that corosync gives a node without one where it may: its IPv4 address.
fn id_of_address(address: &str, clear_high_bit: bool) -> Option<u32> {
    let bits = address.parse::<std::net::Ipv4Addr>().ok()?.to_bits();
    Some(if clear_high_bit { bits & (u32::MAX >> 1) } else { bits })
}

/// Reports numbers, names and addresses that two nodes share.
fn clashes(node: &NodeEntry, others: &BTreeMap<NodeId, NodeEntry>, problems: &mut Vec<Problem>) {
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
            format!("{what} is also that of the node at line {}; make them differ", other.line),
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
            "section 'quorum' lacks 'provider: corosync_votequorum'; votes are counted all the \
             same, so only a side with more than half of them serves (for two nodes add 'two_node: \
             1', too)",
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
                "two_node has no effect beside auto_tie_breaker; remove one of them",
            ));
        }
    }
    if is_on(quorum, "last_man_standing") && nodes.values().any(|node| node.votes != 1) {
        problems.push(Problem::error(
            line("last_man_standing"),
            "last_man_standing needs one vote for each node; remove quorum_votes",
        ));
    }
    let device = quorum.and_then(|quorum| quorum.sections("device").next());
    if let Some(device) = device {
        problems.push(Problem::warning(
            device.line,
            "the quorum device is kept in the file but has no vote; consider an arbitrator node",
        ));
    }
    let tie_breaker = match choice(quorum, "auto_tie_breaker_node").as_deref() {
        None | Some("lowest") => TieBreaker::Lowest,
        Some("highest") => TieBreaker::Highest,
        Some(list) => {
            let mut ids = Vec::new();
            for id in list.split_whitespace() {
                match id.parse().map(NodeId) {
                    Ok(id) if nodes.contains_key(&id) => ids.push(id),
                    Ok(_) | Err(_) => problems.push(Problem::error(
                        line("auto_tie_breaker_node"),
                        format!(
                            "auto_tie_breaker_node names '{id}', which is no node; use lowest, \
                             highest or node numbers"
                        ),
                    )),
                }
            }
            TieBreaker::Listed(ids)
        }
    };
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
        device_model: device.map(|device| device.get("model").unwrap_or_default().to_owned()),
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
