//! Parses Heartbeat's ha.cf, which defines the nodes, links and timeouts.

use std::collections::{BTreeMap, BTreeSet};

use crate::file::{File, Format};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{is_host, milliseconds};
use crate::step::quote;
use crate::text::without_comment;

/// The directives that the import interprets.
const SUPPORTED: [&str; 23] = [
    "node",
    "autojoin",
    "bcast",
    "mcast",
    "mcast6",
    "ucast",
    "ucast6",
    "serial",
    "deadtime",
    "initdead",
    "auto_failback",
    "nice_failback",
    "ping",
    "ping_group",
    "deadping",
    "respawn",
    "watchdog",
    "stonith",
    "stonith_host",
    "crm",
    "pacemaker",
    "cluster",
    "hbaping",
];

/// The directives that are not needed and are skipped, with the reason.
const SKIPPED: [(&str, &str); 23] = [
    ("keepalive", "the heartbeat interval is derived from the totem token timeout"),
    ("warntime", "late heartbeats are logged automatically"),
    ("hopfudge", "serial links are not supported"),
    ("logfacility", "the cluster logs to the journal"),
    ("logfile", "the cluster logs to the journal"),
    ("debugfile", "the cluster logs to the journal"),
    ("debug", "the cluster logs to the journal"),
    ("use_logd", "the cluster logs to the journal"),
    ("conn_logd_time", "the cluster logs to the journal"),
    ("realtime", "heartbeats always use a real-time thread"),
    ("rtprio", "heartbeats always use a real-time thread"),
    ("compression", "the cluster decides on compression automatically"),
    ("compression_threshold", "the cluster decides on compression automatically"),
    ("traditional_compression", "the cluster decides on compression automatically"),
    ("msgfmt", "the cluster has its own protocol"),
    ("hbgenmethod", "the cluster has its own protocol"),
    ("uuidfrom", "the cluster has its own protocol"),
    ("max_rexmit_delay", "the cluster has its own protocol"),
    ("coredumps", "systemd collects core dumps"),
    ("env", "the daemons need no environment variables"),
    ("udpport", "the cluster has its own port, 5405"),
    ("baud", "serial links are not supported"),
    ("apiauth", "use 'pcs acl' to control access"),
];

/// All known directives.
pub(crate) const KNOWN: [&str; 46] = known();

const fn known() -> [&'static str; 46] {
    let mut all = [""; 46];
    let mut at = 0;
    while at < SUPPORTED.len() {
        all[at] = SUPPORTED[at];
        at += 1;
    }
    let mut of_left = 0;
    while of_left < SKIPPED.len() {
        all[at] = SKIPPED[of_left].0;
        at += 1;
        of_left += 1;
    }
    all
}

/// The directives with a single value. A later line overrides an earlier one.
const SINGLE: [&str; 9] = [
    "auto_failback",
    "nice_failback",
    "crm",
    "pacemaker",
    "cluster",
    "watchdog",
    "deadtime",
    "initdead",
    "deadping",
];

/// The maximum number of nodes to read, which is more than a cluster supports.
const NODES_MAX: usize = 256;

/// A list of hosts outside the cluster that Heartbeat pings.
#[derive(Clone, Debug, Default)]
pub(crate) struct Ping {
    pub(crate) place: SourceLocation,
    pub(crate) hosts: Vec<String>,
    known: BTreeSet<String>,
}

impl Ping {
    /// Adds hosts, skipping duplicates because every node's file lists the same hosts.
    fn add(&mut self, hosts: &[&str]) {
        let new = hosts.iter().filter(|host| self.known.insert((**host).to_owned()));
        self.hosts.extend(new.map(|host| (*host).to_owned()));
    }
}

/// The settings from ha.cf.
#[derive(Clone, Debug)]
pub(crate) struct HaCf {
    pub(crate) place: SourceLocation,
    pub(crate) name: String,
    pub(crate) nodes: Vec<String>,
    pub(crate) links: Vec<(SourceLocation, String)>,
    pub(crate) deadtime_ms: Option<u64>,
    pub(crate) initdead_ms: Option<u64>,
    /// `true` if resources fail back to the node named in haresources.
    pub(crate) fails_back: bool,
    pub(crate) pings: Option<Ping>,
    pub(crate) ping_groups: BTreeMap<String, Ping>,
    pub(crate) dampen_ms: Option<u64>,
    pub(crate) deadping: Option<SourceLocation>,
    /// `true` if ipfail or pingd moves resources based on connectivity.
    pub(crate) uses_ping: bool,
    pub(crate) multiplier: Option<u32>,
    pub(crate) has_fencing: bool,
    pub(crate) uses_pacemaker: bool,
    /// The last value and location of each directive in [`SINGLE`].
    values: BTreeMap<&'static str, (String, SourceLocation)>,
}

/// Reads and merges the ha.cf files of all nodes. Returns `None` if there are none.
pub(crate) fn read(files: &[File], plan: &mut Plan) -> Option<HaCf> {
    let mut all = files.iter().filter(|file| file.format == Format::HaCf).peekable();
    let first = all.peek()?;
    let mut settings = HaCf {
        place: first.place(0),
        name: "linux-ha".to_owned(),
        nodes: Vec::new(),
        links: Vec::new(),
        deadtime_ms: None,
        initdead_ms: None,
        fails_back: true,
        pings: None,
        ping_groups: BTreeMap::new(),
        dampen_ms: None,
        deadping: None,
        uses_ping: false,
        multiplier: None,
        has_fencing: false,
        uses_pacemaker: false,
        values: BTreeMap::new(),
    };
    for file in all {
        for line in &file.lines {
            let text = without_comment(&line.text, &['#']);
            let words: Vec<&str> = text
                .split(|c: char| c.is_whitespace() || c == ',')
                .filter(|word| !word.is_empty())
                .collect();
            if let [directive, values @ ..] = words.as_slice() {
                settings.take(directive, values, &file.place(line.number), plan);
            }
        }
    }
    Some(settings)
}

impl HaCf {
    fn take(&mut self, written: &str, values: &[&str], place: &SourceLocation, plan: &mut Plan) {
        let Some(directive) = plan.keyword(written, KNOWN, place) else {
            return plan.not_understood(place, format!("unknown directive '{written}' in ha.cf"));
        };
        let first = values.first().copied().unwrap_or_default();
        if values.is_empty() {
            plan.not_understood(place, format!("'{directive}' has no value"));
            return;
        }
        if let Some((_, why)) = SKIPPED.iter().find(|(name, _)| *name == directive) {
            plan.skipped(place, format!("{directive}: {why}"));
            return;
        }
        let values = without_trailing_comment(directive, values, place, plan);
        if SINGLE.contains(&directive)
            && let Some((earlier, line)) =
                self.values.insert(directive, (first.to_owned(), place.clone()))
            && earlier != first
        {
            plan.skipped(
                &line,
                format!(
                    "'{directive} {earlier}' is overridden by {place}, which sets it to {first}"
                ),
            );
        }
        self.apply(directive, values, place, plan);
    }

    /// Applies a directive that the import supports.
    fn apply(&mut self, directive: &str, values: &[&str], place: &SourceLocation, plan: &mut Plan) {
        let first = values.first().copied().unwrap_or_default();
        match directive {
            "node" => self.add_nodes(values, place, plan),
            "deadtime" | "initdead" | "deadping" => self.set_time(directive, values, place, plan),
            "auto_failback" | "nice_failback" => match yes(first) {
                _ if first.eq_ignore_ascii_case("legacy") => self.fails_back = true,
                Some(yes) => self.fails_back = yes == (directive == "auto_failback"),
                None => {
                    plan.not_understood(
                        place,
                        format!("{directive} must be on or off, not '{first}'"),
                    );
                }
            },
            "bcast" | "mcast" | "mcast6" | "ucast" | "ucast6" => {
                self.links.push((place.clone(), format!("{directive} {}", values.join(" "))));
            }
            "ping" | "ping_group" => self.add_pings(directive, values, place, plan),
            "respawn" => self.respawn(values, place, plan),
            "crm" | "pacemaker" if yes(first).is_none() && first != "respawn" => {
                plan.not_understood(place, format!("{directive} must be on or off, not '{first}'"));
            }
            "crm" | "pacemaker" => {
                self.uses_pacemaker |= yes(first) == Some(true) || first == "respawn";
            }
            "cluster" => first.clone_into(&mut self.name),
            "stonith" | "stonith_host" => {
                self.has_fencing = true;
                report_fence_device(directive, values, place, plan);
            }
            _ => report_unsupported(directive, first, place, plan),
        }
    }

    fn add_nodes(&mut self, values: &[&str], place: &SourceLocation, plan: &mut Plan) {
        for node in values {
            if self.nodes.len() == NODES_MAX {
                plan.not_understood(place, format!("the file has more than {NODES_MAX} nodes"));
                return;
            }
            if !self.nodes.iter().any(|known| known.eq_ignore_ascii_case(node)) {
                self.nodes.push((*node).to_owned());
            }
        }
    }

    fn set_time(
        &mut self,
        directive: &str,
        values: &[&str],
        place: &SourceLocation,
        plan: &mut Plan,
    ) {
        let mut ms = time(directive, values, place, plan);
        if ms.take_if(|ms| *ms == 0).is_some() {
            plan.skipped(place, format!("{directive}: a time of 0 is ignored"));
        }
        match directive {
            "deadtime" => self.deadtime_ms = ms.or(self.deadtime_ms),
            "initdead" => {
                self.initdead_ms = ms.or(self.initdead_ms);
                if self.initdead_ms.is_some_and(|ms| ms < super::START_WAIT_MS) {
                    plan.skipped(place, "initdead: the cluster waits 20 s for the other nodes");
                }
            }
            _ => {
                self.dampen_ms = ms.or(self.dampen_ms);
                self.deadping = Some(place.clone());
            }
        }
    }

    fn add_pings(
        &mut self,
        directive: &str,
        values: &[&str],
        place: &SourceLocation,
        plan: &mut Plan,
    ) {
        let (ping, hosts) = match (directive, values) {
            ("ping", [_, ..]) => (self.pings.get_or_insert_default(), values),
            ("ping_group", [name, hosts @ ..]) if !hosts.is_empty() => {
                (self.ping_groups.entry((*name).to_owned()).or_default(), hosts)
            }
            _ => {
                return plan
                    .not_understood(place, format!("'{directive}' needs at least one host"));
            }
        };
        ping.place = place.clone();
        ping.add(hosts);
    }

    fn respawn(&mut self, values: &[&str], place: &SourceLocation, plan: &mut Plan) {
        let command = values.get(1).copied().unwrap_or_default();
        match crate::file::base_name(command) {
            "ipfail" => self.uses_ping = true,
            "pingd" => {
                self.uses_ping = true;
                let of = |option: &str| {
                    let at = values.iter().position(|word| *word == option)?;
                    values.get(at + 1).copied()
                };
                let is_read = |option: &[&str]| match option {
                    ["-m", points] => points.parse::<u32>().is_ok(),
                    ["-d", time] => milliseconds(time, 1_000.0).is_some(),
                    _ => false,
                };
                let mut rest = &values[2..];
                let mut others = Vec::new();
                while let [word, behind @ ..] = rest {
                    if rest.get(..2).is_some_and(is_read) {
                        rest = &behind[1..];
                    } else {
                        others.push(*word);
                        rest = behind;
                    }
                }
                if !others.is_empty() {
                    let text = format!(
                        "'{}' is ignored; only the pingd options -m POINTS and -d TIME are imported",
                        others.join(" ")
                    );
                    plan.skipped(place, text);
                }
                self.multiplier = of("-m").and_then(|text| text.parse().ok());
                self.dampen_ms =
                    of("-d").and_then(|text| milliseconds(text, 1_000.0)).or(self.dampen_ms);
            }
            "dopd" => plan.skipped(place, "dopd: use DRBD's own fence handlers instead"),
            name => {
                let text = format!("Heartbeat also ran {name}; create a systemd unit for it");
                plan.manual_step(place, text);
            }
        }
    }
}

/// Reports a `stonith` or `stonith_host` line, which cannot be converted.
fn report_fence_device(directive: &str, values: &[&str], place: &SourceLocation, plan: &mut Plan) {
    let word = |at| values.get(at).copied().unwrap_or_default();
    let (kind, run) = match (directive, word(0)) {
        ("stonith", kind) => (kind, String::new()),
        (_, "*") => (word(1), String::new()),
        (_, node) => (word(1), format!(". The device may run only on {node}")),
    };
    let text = format!(
        "the fence device of type {kind} is not imported; create it with 'pcs stonith create' (see \
         'pcs stonith list'){run}. Fencing stays on, so no resource starts until the device exists"
    );
    plan.not_understood(place, text);
}

/// Reports a known directive that has no equivalent setting.
fn report_unsupported(directive: &str, first: &str, place: &SourceLocation, plan: &mut Plan) {
    match directive {
        "watchdog" => {
            let text = format!(
                "a watchdog can fence the nodes. With two nodes and no shared disk, a failure of the \
                 first node then also resets the second one, and only an orderly stop is safe, so \
                 add a third node or a shared disk first: pcs stonith sbd enable watchdog={}",
                quote(first)
            );
            plan.manual_step(place, text);
        }
        "autojoin" if first == "none" => {}
        "autojoin" => {
            let text = "autojoin is not supported; add each node that is not listed with 'pcs \
                    cluster node add'";
            plan.manual_step(place, text);
        }
        "serial" => plan.skipped(place, "serial: serial links are not supported"),
        _ => plan.skipped(place, format!("{directive}: not supported")),
    }
}

/// Returns the values of a directive. Extra words at the end are dropped, because they are taken as
/// a comment with a missing `#`.
fn without_trailing_comment<'a>(
    directive: &str,
    values: &'a [&'a str],
    place: &SourceLocation,
    plan: &mut Plan,
) -> &'a [&'a str] {
    let hosts = |values: &[&str]| values.iter().take_while(|word| is_host(word)).count();
    let count = match directive {
        "node" | "ping" => hosts(values),
        "ping_group" => 1 + hosts(&values[1..]),
        "auto_failback" | "nice_failback" | "crm" | "pacemaker" | "cluster" | "watchdog"
        | "autojoin" => 1,
        "respawn"
            if values.get(1).is_some_and(|program| crate::file::base_name(program) == "ipfail") =>
        {
            2
        }
        _ => values.len(),
    };
    let (values, remark) = values.split_at(count);
    if !remark.is_empty() {
        let text = format!(
            "'{}' is not a value of '{directive}', and is read as a comment",
            remark.join(" ")
        );
        plan.corrected(place, text);
    }
    values
}

/// Parses a duration into milliseconds, ignoring any trailing text.
fn time(directive: &str, values: &[&str], place: &SourceLocation, plan: &mut Plan) -> Option<u64> {
    let written = values.join(" ");
    let Some(ms) = milliseconds(values[0], 1_000.0) else {
        plan.not_understood(
            place,
            format!("'{directive} {}' does not have a valid duration", values[0]),
        );
        return None;
    };
    let has_unit = |text: &str| text.ends_with("ms") || text.ends_with("us");
    let is_clean = values.len() == 1
        && (has_unit(values[0]) || !values[0].ends_with(|c: char| c.is_alphabetic()));
    // The unit may be a separate word, as in `200 ms`.
    let ms = match values.get(1) {
        Some(unit @ (&"ms" | &"us")) => milliseconds(&format!("{}{unit}", values[0]), 1_000.0)?,
        _ => ms,
    };
    if !is_clean {
        let text = format!("'{directive} {written}' is read as {}", crate::service::duration(ms));
        plan.corrected(place, text);
    }
    Some(ms)
}

/// Parses a boolean value.
fn yes(word: &str) -> Option<bool> {
    match word.to_lowercase().as_str() {
        "on" | "yes" | "true" | "y" | "1" => Some(true),
        "off" | "no" | "false" | "n" | "0" => Some(false),
        _ => None,
    }
}
