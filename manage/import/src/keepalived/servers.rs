//! Imports the virtual servers of keepalived.conf.

mod check;

use std::net::Ipv4Addr;

use super::blocks::Entry;
use super::keys::valid_entries;
use super::values::report_surplus;
use crate::balancer::{Check, Server, VirtualServer};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{self, duration, endpoint, is_ip, milliseconds};
use crate::step::quote;
use crate::text::shell_words;

/// The maximum number of addresses in a range, which is the size of a `/24` network.
const RANGE_MAX: u32 = 256;

/// The default check interval if `delay_loop` is not set.
const INTERVAL: &str = "60s";

/// The keys of virtual servers and their checks that take one value.
const ONE_VALUE: [&str; 22] = [
    "delay_loop",
    "connect_timeout",
    "misc_timeout",
    "delay_before_retry",
    "retry",
    "nb_get_retry",
    "lvs_sched",
    "lb_algo",
    "protocol",
    "persistence_timeout",
    "persistence_granularity",
    "quorum",
    "hysteresis",
    "virtualhost",
    "weight",
    "uthreshold",
    "connect_port",
    "path",
    "digest",
    "regex",
    "name",
    "type",
];

/// The timing options that real servers and checks inherit unless they override them.
#[derive(Clone, Debug, Default)]
struct Timers {
    interval: Option<String>,
    timeout: Option<String>,
    retries: Option<String>,
    delay: Option<String>,
}

impl Timers {
    /// Applies an entry if it is a timing option. Returns `false` for any other entry.
    fn take(&mut self, entry: &Entry, plan: &mut Plan) -> bool {
        let slot = match entry.key.as_str() {
            "delay_loop" => &mut self.interval,
            "connect_timeout" | "misc_timeout" => &mut self.timeout,
            "delay_before_retry" => &mut self.delay,
            "retry" | "nb_get_retry" => {
                self.retries = Some(entry.value().to_owned());
                return true;
            }
            _ => return false,
        };
        match milliseconds(entry.value(), 1_000.0) {
            Some(ms) => *slot = Some(duration(ms)),
            None => {
                let text = format!("{} '{}' is not a valid duration", entry.key, entry.value());
                plan.not_understood(&entry.place, text);
            }
        }
        true
    }
}

/// Parses a `virtual_server` block. A block that names a group yields one virtual server per
/// address.
pub(super) fn read(
    block: &Entry,
    groups: &[&Entry],
    script_user: Option<&str>,
    plan: &mut Plan,
) -> Vec<VirtualServer> {
    let mut server = VirtualServer { place: block.place.clone(), ..VirtualServer::default() };
    let mut timers = Timers::default();
    let entries = entries(block, plan);
    for entry in &entries {
        if !timers.take(entry, plan) && entry.key != "real_server" {
            option(&mut server, entry, script_user, plan);
        }
    }
    let addresses = addresses(&block.values, groups, &block.place, plan);
    let port = addresses
        .first()
        .filter(|(ip, _)| ip.is_some())
        .map(|(_, port)| port.clone())
        .unwrap_or_default();
    for real in entries.iter().filter(|entry| entry.key == "real_server") {
        real_server(&mut server, real, &port, &timers, script_user, plan);
    }
    let is_mark = block.value() == "fwmark";
    if !is_mark && !entries.iter().any(|entry| entry.key == "protocol") {
        let text = "no protocol is given, so TCP is assumed; keepalived 2 used UDP";
        plan.corrected(&server.place, text);
    }
    if server.get("scheduler").is_none() {
        server.set("scheduler", "wlc");
    }
    if server.get("forward").is_none() {
        server.set("forward", "nat");
    }
    server.set("interval", timers.interval.unwrap_or_else(|| INTERVAL.to_owned()));
    addresses
        .into_iter()
        .map(|(ip, port)| {
            let (name, address) = match ip {
                Some(ip) => (format!("director-{ip}-{port}"), endpoint(&ip, &port)),
                None => (format!("director-fwmark-{port}"), format!("fwmark:{port}")),
            };
            VirtualServer { name, address, ..server.clone() }
        })
        .collect()
}

/// Returns the address and port of each virtual server. For a firewall mark, the address is `None`
/// and the mark takes the place of the port.
fn addresses(
    words: &[String],
    groups: &[&Entry],
    place: &SourceLocation,
    plan: &mut Plan,
) -> Vec<(Option<String>, String)> {
    let count =
        if words.first().is_some_and(|word| word.contains(':') && !is_ip(word)) { 1 } else { 2 };
    report_surplus(words.get(count..).unwrap_or_default(), place, plan);
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words.as_slice() {
        ["fwmark", mark, ..] => vec![(None, (*mark).to_owned())],
        ["group", name, ..] => {
            let Some(group) = groups.iter().find(|group| group.value() == *name) else {
                let text = format!("there is no virtual_server_group '{name}'");
                plan.not_understood(place, text);
                return Vec::new();
            };
            let members = group.children.iter().flat_map(|line| {
                let mut words = vec![line.key.clone()];
                words.extend(line.values.iter().cloned());
                addresses(&words, &[], &line.place, plan)
            });
            members.collect()
        }
        [ip, port, ..] if service::port(port).is_some() => {
            let port = service::port(port).unwrap_or_default();
            let all = range(ip);
            if all.is_empty() {
                plan.not_understood(place, format!("'{ip}' is not an IP address"));
            }
            all.into_iter().map(|ip| (Some(ip), port.clone())).collect()
        }
        [both, ..] if both.rsplit_once(':').is_some_and(|(ip, _)| is_ip(ip)) => {
            let (ip, port) = both.rsplit_once(':').unwrap_or_default();
            plan.corrected(place, format!("'{both}' is read as '{ip} {port}'"));
            vec![(Some(ip.to_owned()), port.to_owned())]
        }
        // A missing port means port 0, which stands for all ports.
        [ip] if is_ip(ip) => vec![(Some((*ip).to_owned()), "0".to_owned())],
        _ => {
            plan.not_understood(place, "the virtual server needs an address and a port");
            Vec::new()
        }
    }
}

/// Expands `10.0.0.1`, `10.0.0.1-9` or `10.0.0.0/29` to a list of addresses.
fn range(text: &str) -> Vec<String> {
    if is_ip(text) {
        return vec![text.to_owned()];
    }
    let parse = |text: &str| text.parse::<Ipv4Addr>().ok().map(u32::from);
    let ends = if let Some((first, last)) = text.split_once('-') {
        let last = match first.rsplit_once('.').filter(|_| !last.contains('.')) {
            Some((start, _)) => format!("{start}.{last}"),
            None => last.to_owned(),
        };
        parse(first).zip(parse(&last))
    } else if let Some((network, length)) = text.split_once('/') {
        let size = length.parse::<u32>().ok().and_then(|length| 32_u32.checked_sub(length));
        let count = size.filter(|bits| *bits <= 8).map(|bits| 1_u32 << bits);
        parse(network).zip(count).map(|(ip, count)| (ip & !(count - 1), ip | (count - 1)))
    } else {
        None
    };
    match ends {
        Some((first, last)) if first <= last && last - first < RANGE_MAX => {
            (first..=last).map(|ip| Ipv4Addr::from(ip).to_string()).collect()
        }
        _ => Vec::new(),
    }
}

fn option(server: &mut VirtualServer, entry: &Entry, script_user: Option<&str>, plan: &mut Plan) {
    let (place, value) = (&entry.place, entry.value());
    let mut unknown = |what: &str| {
        plan.not_understood(place, format!("{} '{value}' is not a valid {what}", entry.key));
    };
    match entry.key.as_str() {
        "lvs_sched" | "lb_algo" => server.set("scheduler", value.to_lowercase()),
        "lvs_method" | "lb_kind"
            if value.eq_ignore_ascii_case("tun")
                && entry.values.len() > 1
                && entry.values[1..] != ["type", "ipip"] =>
        {
            server.set("forward", "tun");
            let text = format!(
                "{} {}: only plain IP-in-IP tunnels are supported",
                entry.key,
                entry.text()
            );
            plan.not_understood(place, text);
        }
        "lvs_method" | "lb_kind" => match value.to_lowercase().as_str() {
            "nat" => server.set("forward", "nat"),
            "dr" => server.set("forward", "dr"),
            "tun" => server.set("forward", "tun"),
            _ => unknown("forwarding method; use NAT, DR or TUN"),
        },
        "protocol" => match value.to_lowercase().as_str() {
            "tcp" => {}
            protocol @ ("udp" | "sctp") => server.set("protocol", protocol),
            _ => unknown("protocol; use TCP, UDP or SCTP"),
        },
        "persistence_timeout" if value == "0" => {}
        "persistence_timeout" if value.is_empty() => server.set("persistence", "360"),
        "persistence_timeout" => server.set("persistence", value),
        "persistence_granularity" => server.set("granularity", value),
        "ops" => server.set("ops", "yes"),
        "sorry_server" => match entry.values.as_slice() {
            [ip, port, ..] => server.set("sorry", endpoint(ip, port)),
            _ => unknown("address with a port"),
        },
        "quorum" | "hysteresis" if value != "0" => {
            let name = if entry.key == "quorum" { "quorum" } else { "hysteresis" };
            server.set(name, value);
        }
        "quorum" => plan.differs(place, "quorum 0: at least one server must work"),
        "quorum_up" | "quorum_down" => {
            let own = entry.values.get(1..).unwrap_or_default().join(" ");
            let user = Some(own.as_str()).filter(|own| !own.is_empty()).or(script_user);
            let name = if entry.key == "quorum_up" { "quorum_up" } else { "quorum_down" };
            server.set(name, program(value, user, place, plan));
        }
        "alpha" | "inhibit_on_failure" => {
            if is_on(entry, plan) {
                server.set(if entry.key == "alpha" { "alpha" } else { "inhibit" }, "yes");
            }
        }
        "virtualhost" => server.set("virtualhost", value),
        "smtp_alert" | "hysteresis" => {}
        key => plan.skipped(place, format!("{key}: not supported")),
    }
}

fn real_server(
    server: &mut VirtualServer,
    block: &Entry,
    virtual_port: &str,
    timers: &Timers,
    script_user: Option<&str>,
    plan: &mut Plan,
) {
    let ip = block.value().to_owned();
    if !is_ip(&ip) {
        plan.not_understood(&block.place, format!("'{ip}' is not an IP address"));
        return;
    }
    let port = block.values.get(1).and_then(|written| {
        let port = service::port(written);
        if port.is_none() {
            plan.not_understood(&block.place, format!("'{written}' is not a valid port"));
        }
        port.filter(|port| port != virtual_port && port != "0")
    });
    let mut real = Server { ip, port, ..Server::default() };
    let mut timers = timers.clone();
    let entries = entries(block, plan);
    let mut checks = Vec::new();
    let mut site = server.get("virtualhost").map(str::to_owned);
    for entry in &entries {
        if timers.take(entry, plan) {
            continue;
        }
        match entry.key.as_str() {
            "weight" if entry.value().parse::<u32>().is_err() => {
                let text = format!("weight '{}' is not a number", entry.value());
                plan.not_understood(&entry.place, text);
            }
            "weight" => real.weight = Some(entry.value().to_owned()).filter(|text| text != "1"),
            "uthreshold" => real.max = Some(entry.value().to_owned()),
            "inhibit_on_failure" | "alpha" => option(server, entry, script_user, plan),
            key @ ("notify_up" | "notify_down") => {
                let text = format!(
                    "{key}: this script is no longer called when the real server changes its \
                     state. Use an alert instead: adapt the script to read \
                     CRM_alert_attribute_name and CRM_alert_attribute_value, then run 'pcs alert \
                     create path=SCRIPT'"
                );
                plan.manual_step(&entry.place, text);
            }
            "virtualhost" => site = Some(entry.value().to_owned()),
            key if key.ends_with("_CHECK") || key.ends_with("_GET") => checks.push(entry),
            "smtp_alert" => {}
            key => plan.skipped(&entry.place, format!("{key}: not supported")),
        }
    }
    for more in checks.iter().skip(1) {
        let text = format!(
            "{}: only the first check of a server is used; to combine checks, use \
             check=command:LINE",
            more.key
        );
        plan.manual_step(&more.place, text);
    }
    real.check = match checks.first() {
        Some(entry) => check::read(entry, &timers, site, script_user, plan),
        None => Check::new("none"),
    };
    server.servers.push(real);
}

/// Parses a boolean option, which is `true` if it has no value.
fn is_on(entry: &Entry, plan: &mut Plan) -> bool {
    let value = model::read_boolean(entry.value());
    report_surplus(
        entry.values.get(usize::from(value.is_some())..).unwrap_or_default(),
        &entry.place,
        plan,
    );
    value.unwrap_or(true)
}

/// Returns the entries of a block like [`valid_entries`], and reports surplus words after their
/// values.
fn entries(block: &Entry, plan: &mut Plan) -> Vec<Entry> {
    let entries = valid_entries(block, plan);
    for entry in &entries {
        let count = match entry.key.as_str() {
            "ops" | "misc_dynamic" | "enable_sni" | "url" | "host" => 0,
            key if key.ends_with("_CHECK") || key.ends_with("_GET") => 0,
            "real_server" | "sorry_server" | "user" => 2,
            "quorum_up" | "quorum_down" => 3,
            "lvs_method" | "lb_kind" if !entry.value().eq_ignore_ascii_case("tun") => 1,
            key if ONE_VALUE.contains(&key) => 1,
            _ => continue,
        };
        report_surplus(entry.values.get(count..).unwrap_or_default(), &entry.place, plan);
    }
    entries
}

/// Converts a command to `exec:` syntax, because keepalived runs it without a shell. `user` is
/// `USER` or `USER GROUP`.
fn program(line: &str, user: Option<&str>, place: &SourceLocation, plan: &mut Plan) -> String {
    let words = shell_words(line);
    if words.iter().any(|word| {
        word.starts_with(['|', '&', '<', '>']) || word.starts_with("2>") || word.ends_with(';')
    }) {
        let text = "the command runs without a shell, as under keepalived 2, so characters such as \
            ; | > are passed as arguments. If a shell must interpret them, write: /bin/sh -c 'LINE'";
        plan.manual_step(place, text);
    }
    let user = user.filter(|user| *user != "root").unwrap_or_default().split_whitespace();
    let user = ["user", "group"].into_iter().zip(user).map(|(key, name)| format!("{key}={name}"));
    let words: Vec<String> = user.chain(words).map(|word| quote(&word)).collect();
    format!("exec:{}", words.join(" "))
}

#[cfg(test)]
mod tests;
