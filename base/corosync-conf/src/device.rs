//! The settings of the quorum device: the `device` subsection of `quorum`.
//!
//! An invalid subsection never makes the file invalid. It gives a warning and a device whose votes
//! are expected but never granted.

use std::collections::BTreeMap;

use model::NodeId;
use model::quorum_device::{DeviceAlgorithm, DeviceTieBreaker, DeviceTls, HeuristicsMode};

use super::document::{Document, Section, Setting};
use super::known::{self, Kind};
use super::problem::Problem;
use super::settings::{IpVersion, NodeEntry};

/// The default TCP port of corosync-qnetd.
pub const DEVICE_PORT_DEFAULT: u16 = 5403;

/// The default of `quorum.device.timeout` in milliseconds.
pub const DEVICE_TIMEOUT_MS_DEFAULT: u64 = 10_000;

const SYNC_TIMEOUT_MS_DEFAULT: u64 = 30_000;

const MILLISECONDS: Kind = Kind::Number(1, u32::MAX as u64);

const DEVICE: &[(&str, Kind)] = &[
    ("model", Kind::OneOf(&["net"])),
    ("timeout", MILLISECONDS),
    ("sync_timeout", MILLISECONDS),
    ("votes", known::VOTES),
];

const NET: &[(&str, Kind)] = &[
    ("host", Kind::Text),
    ("port", Kind::Number(1, 65_535)),
    ("algorithm", Kind::OneOf(&["ffsplit", "lms", "2nodelms"])),
    ("tie_breaker", Kind::Text),
    ("tls", Kind::OneOf(&["on", "off", "required"])),
    ("connect_timeout", MILLISECONDS),
    ("force_ip_version", Kind::OneOf(&["0", "4", "6"])),
    ("keep_active_partition_tie_breaker", Kind::OneOf(&["on", "off"])),
];

const HEURISTICS: &[(&str, Kind)] = &[
    ("mode", Kind::OneOf(&["on", "off", "sync"])),
    ("timeout", MILLISECONDS),
    ("sync_timeout", MILLISECONDS),
    ("interval", MILLISECONDS),
];

/// The settings of the quorum device. An invalid value is replaced by its default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeviceSettings {
    /// The first error in the subsection. With an error, the node does not contact the device.
    pub error: Option<String>,
    /// The number of votes that the device gives.
    pub votes: u32,
    /// The `timeout` in milliseconds, if set.
    pub timeout_ms: Option<u64>,
    /// The longest time for which a new membership view waits for the device's vote.
    pub sync_timeout_ms: u64,
    pub host: String,
    pub port: u16,
    pub algorithm: DeviceAlgorithm,
    pub tie_breaker: DeviceTieBreaker,
    pub tls: DeviceTls,
    /// The `connect_timeout` in milliseconds, if set.
    pub connect_timeout_ms: Option<u64>,
    /// The `force_ip_version` setting.
    pub ip_version: IpVersion,
    /// The `keep_active_partition_tie_breaker` setting.
    pub keep_active_partition: bool,
    pub heuristics: HeuristicsSettings,
}

/// The settings of the `heuristics` subsection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HeuristicsSettings {
    /// The mode. It is `Off` if there are no commands.
    pub mode: HeuristicsMode,
    /// The timeout of a periodic run.
    pub timeout_ms: u64,
    /// The timeout of a run for a change of membership or a new connection.
    pub sync_timeout_ms: u64,
    /// The time between two periodic runs.
    pub interval_ms: u64,
    /// The program and the arguments of each `exec_NAME`, by NAME.
    pub commands: BTreeMap<String, Vec<String>>,
}

impl Default for DeviceSettings {
    fn default() -> Self {
        Self {
            error: None,
            votes: 1,
            timeout_ms: None,
            sync_timeout_ms: SYNC_TIMEOUT_MS_DEFAULT,
            host: String::new(),
            port: DEVICE_PORT_DEFAULT,
            algorithm: DeviceAlgorithm::default(),
            tie_breaker: DeviceTieBreaker::default(),
            tls: DeviceTls::default(),
            connect_timeout_ms: None,
            ip_version: IpVersion::V6ThenV4,
            keep_active_partition: true,
            heuristics: HeuristicsSettings {
                mode: HeuristicsMode::Off,
                timeout_ms: DEVICE_TIMEOUT_MS_DEFAULT / 2,
                sync_timeout_ms: SYNC_TIMEOUT_MS_DEFAULT / 2,
                interval_ms: DEVICE_TIMEOUT_MS_DEFAULT * 3,
                commands: BTreeMap::new(),
            },
        }
    }
}

/// The valid settings of one subsection by key.
struct Values<'a>(BTreeMap<&'static str, &'a Setting>);

impl Values<'_> {
    fn number<T: std::str::FromStr>(&self, key: &str) -> Option<T> {
        self.0.get(key)?.value.parse().ok()
    }

    fn choice(&self, key: &str) -> Option<String> {
        Some(self.0.get(key)?.value.to_ascii_lowercase())
    }

    fn line(&self, key: &str) -> Option<u32> {
        Some(self.0.get(key)?.line)
    }
}

/// The problems of the subsection. All become warnings of the file.
#[derive(Default)]
struct Findings {
    /// The problems that make the device unusable.
    errors: Vec<Problem>,
    warnings: Vec<Problem>,
}

impl Findings {
    fn error(&mut self, line: impl Into<Option<u32>>, text: impl Into<String>) {
        self.errors.push(Problem::error(line, text));
    }

    /// Validates `settings` against `keys`.
    fn check<'a>(
        &mut self,
        section: &str,
        settings: impl Iterator<Item = &'a Setting>,
        keys: &[(&'static str, Kind)],
    ) -> Values<'a> {
        let mut values = BTreeMap::new();
        for setting in settings {
            let Some((key, kind)) =
                keys.iter().find(|(key, _)| setting.key.eq_ignore_ascii_case(key))
            else {
                let mut text =
                    format!("unknown key '{}' in section '{section}' is ignored", setting.key);
                if let Some(near) = model::nearest(&setting.key, keys.iter().map(|(key, _)| *key)) {
                    text.push_str(&format!("; did you mean '{near}'?"));
                }
                self.warnings.push(Problem::warning(setting.line, text));
                continue;
            };
            let before = self.errors.len();
            known::check_value(setting, *kind, &mut self.errors);
            if self.errors.len() == before {
                values.insert(*key, setting);
            }
        }
        Values(values)
    }
}

/// Reads the `device` subsection of `quorum`. Returns `None` if it is missing or empty.
pub(super) fn read(
    document: &Document,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    problems: &mut Vec<Problem>,
) -> Option<DeviceSettings> {
    let sections: Vec<&Section> = document.section("quorum")?.sections("device").collect();
    let line = sections.iter().find(|section| !section.is_empty())?.line;
    let below =
        |name| sections.iter().flat_map(move |s| s.sections(name)).flat_map(Section::settings);
    let own = || sections.iter().flat_map(|section| section.settings());

    let mut found = Findings::default();
    let device = found.check("device", own(), DEVICE);
    if !own().any(|setting| setting.key.eq_ignore_ascii_case("model")) {
        found.error(line, "section 'device' lacks 'model: net'");
    }
    let net = found.check("net", below("net"), NET);
    let host = read_host(&net, line, &mut found);
    if document
        .section("totem")
        .and_then(|totem| totem.get("cluster_name"))
        .is_none_or(str::is_empty)
    {
        found.error(line, "section 'totem' lacks 'cluster_name', which a quorum device needs");
    }
    let algorithm = match net.choice("algorithm").as_deref() {
        Some("lms") => DeviceAlgorithm::LastManStanding,
        Some("2nodelms") => DeviceAlgorithm::TwoNodeLastManStanding,
        _ => DeviceAlgorithm::FiftyFifty,
    };
    let timeout_ms = device.number("timeout");
    let sync_timeout_ms = device.number("sync_timeout").unwrap_or(SYNC_TIMEOUT_MS_DEFAULT);
    let mut settings = DeviceSettings {
        error: None,
        votes: read_votes(&device, algorithm, nodes, line, &mut found),
        timeout_ms,
        sync_timeout_ms,
        host,
        port: net.number("port").unwrap_or(DEVICE_PORT_DEFAULT),
        algorithm,
        tie_breaker: read_tie_breaker(&net, nodes, &mut found),
        tls: match net.choice("tls").as_deref() {
            Some("off") => DeviceTls::Off,
            Some("required") => DeviceTls::Required,
            _ => DeviceTls::On,
        },
        connect_timeout_ms: net.number("connect_timeout"),
        ip_version: match net.number("force_ip_version") {
            Some(4u8) => IpVersion::V4,
            Some(6) => IpVersion::V6,
            _ => IpVersion::V6ThenV4,
        },
        keep_active_partition: net.choice("keep_active_partition_tie_breaker").as_deref()
            != Some("off"),
        heuristics: read_heuristics(
            below("heuristics"),
            timeout_ms.unwrap_or(DEVICE_TIMEOUT_MS_DEFAULT),
            sync_timeout_ms,
            &mut found,
        ),
    };
    settings.error = found.errors.first().map(|error| error.text.clone());
    problems.append(&mut found.warnings);
    problems.extend(found.errors.into_iter().map(|error| {
        Problem::warning(error.line, format!("the quorum device cannot vote: {}", error.text))
    }));
    Some(settings)
}

fn read_host(net: &Values<'_>, line: u32, found: &mut Findings) -> String {
    let host = net.0.get("host").map(|host| host.value.clone()).unwrap_or_default();
    if host.is_empty() {
        found.error(line, "section 'device' lacks 'net { host: ADDRESS }'");
    } else if host.contains(char::is_whitespace) {
        found.error(net.line("host"), format!("host '{host}' is not an address or a host name"));
    }
    host
}

fn read_votes(
    device: &Values<'_>,
    algorithm: DeviceAlgorithm,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    line: u32,
    found: &mut Findings,
) -> u32 {
    let votes = device.number("votes");
    if algorithm == DeviceAlgorithm::TwoNodeLastManStanding && nodes.len() != 2 {
        found.error(line, "algorithm 2nodelms needs exactly two nodes; use ffsplit or lms");
    }
    if algorithm != DeviceAlgorithm::FiftyFifty {
        let of_nodes = nodes.values().fold(0u32, |sum, node| sum.saturating_add(node.votes));
        return votes.unwrap_or(of_nodes.saturating_sub(1));
    }
    if votes.is_some_and(|votes| votes != 1) {
        found.error(device.line("votes"), "algorithm ffsplit needs 'votes: 1'");
    }
    if nodes.values().any(|node| node.votes > 1) {
        found.error(line, "algorithm ffsplit needs one vote for each node; remove quorum_votes");
    }
    votes.unwrap_or(1)
}

fn read_tie_breaker(
    net: &Values<'_>,
    nodes: &BTreeMap<NodeId, NodeEntry>,
    found: &mut Findings,
) -> DeviceTieBreaker {
    let line = net.line("tie_breaker");
    match net.choice("tie_breaker").as_deref() {
        None | Some("lowest") => DeviceTieBreaker::Lowest,
        Some("highest") => DeviceTieBreaker::Highest,
        Some(other) => {
            let text =
                format!("tie_breaker '{other}' is not a node; use lowest, highest or a nodeid");
            let Some(id) = other.parse().ok().filter(|id| *id != 0).map(NodeId) else {
                found.error(line, text);
                return DeviceTieBreaker::Lowest;
            };
            // The device still decides all splits except ties, as after the removal of this node.
            if !nodes.contains_key(&id) {
                found.warnings.push(Problem::warning(line, text));
            }
            DeviceTieBreaker::Node(id)
        }
    }
}

fn read_heuristics<'a>(
    settings: impl Iterator<Item = &'a Setting>,
    timeout_ms: u64,
    sync_timeout_ms: u64,
    found: &mut Findings,
) -> HeuristicsSettings {
    let (execs, others): (Vec<_>, Vec<_>) =
        settings.partition(|setting| setting.key.starts_with("exec_"));
    let values = found.check("heuristics", others.into_iter(), HEURISTICS);
    let mut mode = match values.choice("mode").as_deref() {
        Some("on") => HeuristicsMode::On,
        Some("sync") => HeuristicsMode::Sync,
        _ => HeuristicsMode::Off,
    };
    let mut commands = BTreeMap::new();
    for Setting { key, value, line } in execs {
        match split_command(value) {
            Some(words) if words.is_empty() => {}
            Some(words) => {
                commands.insert(key["exec_".len()..].to_owned(), words);
            }
            None if mode == HeuristicsMode::Off => {}
            None => found.error(*line, format!("{key} ends inside quotes or with a backslash")),
        }
    }
    if commands.is_empty() {
        mode = HeuristicsMode::Off;
    }
    HeuristicsSettings {
        mode,
        timeout_ms: values.number("timeout").unwrap_or(timeout_ms.div_ceil(2)),
        sync_timeout_ms: values.number("sync_timeout").unwrap_or(sync_timeout_ms.div_ceil(2)),
        interval_ms: values.number("interval").unwrap_or(timeout_ms * 3),
        commands,
    }
}

/// Splits a command into words. As corosync-qdevice(8) specifies, only backslashes and double
/// quotes quote. Returns `None` if the text ends inside a quotation.
fn split_command(text: &str) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut quoted = false;
    let mut chars = text.chars();
    while let Some(next) = chars.next() {
        match next {
            '"' => {
                quoted = !quoted;
                word.get_or_insert_default();
            }
            '\\' => {
                let escaped = chars.next()?;
                let word = word.get_or_insert_default();
                if quoted && !matches!(escaped, '"' | '\\') {
                    word.push('\\');
                }
                word.push(escaped);
            }
            ' ' | '\t' if !quoted => words.extend(word.take()),
            other => word.get_or_insert_default().push(other),
        }
    }
    words.extend(word);
    (!quoted).then_some(words)
}

#[cfg(test)]
mod tests;
