//! The part of keepalived.conf about virtual servers.

use std::net::Ipv4Addr;

use super::blocks::Entry;
use super::keys::meant;
use crate::balancer::{Check, Server, VirtualServer};
use crate::plan::{Kind, Place, Plan};
use crate::service::{self, duration, endpoint, is_ip, milliseconds};

/// A `/24` has no more addresses.
const RANGE_MAX: u32 = 256;

/// The time between two checks where `delay_loop` says nothing.
const INTERVAL: &str = "60s";

/// Options that servers and checks below take over, unless they have their own.
#[derive(Clone, Debug, Default)]
struct Timers {
    interval: Option<String>,
    timeout: Option<String>,
    retries: Option<String>,
    delay: Option<String>,
}

impl Timers {
    /// Takes an entry if it is one of these.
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
                let text = format!("{} '{}' is no time", entry.key, entry.value());
                plan.say(Kind::Unread, &entry.place, text);
            }
        }
        true
    }
}

/// Returns the virtual servers of a block: one for each address of a group.
pub(super) fn read(block: &Entry, groups: &[&Entry], _script_user: Option<&str>, plan: &mut Plan) -> Vec<VirtualServer> {
    let mut server = VirtualServer { place: block.place.clone(), ..VirtualServer::default() };
    let mut timers = Timers::default();
    let entries = meant(block, plan);
    for entry in &entries {
        if !timers.take(entry, plan) && entry.key != "real_server" {
            option(&mut server, entry, plan);
        }
    }
    let addresses = addresses(&block.values, groups, &block.place, plan);
    let port = addresses.first().map(|(_, port)| port.clone()).unwrap_or_default();
    for real in entries.iter().filter(|entry| entry.key == "real_server") {
        real_server(&mut server, real, &port, &timers, plan);
    }
    let is_mark = block.value() == "fwmark";
    if !is_mark && !entries.iter().any(|entry| entry.key == "protocol") {
        let text = "no protocol is said: read as TCP; keepalived 2 took UDP";
        plan.say(Kind::Corrected, &server.place, text);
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

/// Returns addresses and ports; a firewall mark has no address.
fn addresses(
    words: &[String],
    groups: &[&Entry],
    place: &Place,
    plan: &mut Plan,
) -> Vec<(Option<String>, String)> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words.as_slice() {
        ["fwmark", mark, ..] => vec![(None, (*mark).to_owned())],
        ["group", name, ..] => {
            let Some(group) = groups.iter().find(|group| group.value() == *name) else {
                let text = format!("there is no virtual_server_group '{name}'");
                plan.say(Kind::Unread, place, text);
                return Vec::new();
            };
            let members = group.inside.iter().flat_map(|line| {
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
                plan.say(Kind::Unread, place, format!("'{ip}' is no address"));
            }
            all.into_iter().map(|ip| (Some(ip), port.clone())).collect()
        }
        [both, ..] if both.rsplit_once(':').is_some_and(|(ip, _)| is_ip(ip)) => {
            let (ip, port) = both.rsplit_once(':').unwrap_or_default();
            plan.say(Kind::Corrected, place, format!("'{both}' is read as '{ip} {port}'"));
            vec![(Some(ip.to_owned()), port.to_owned())]
        }
        _ => {
            plan.say(Kind::Unread, place, "needs an address and a port");
            Vec::new()
        }
    }
}

/// Returns the addresses of `10.0.0.1`, `10.0.0.1-9` or `10.0.0.0/29`.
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

fn option(server: &mut VirtualServer, entry: &Entry, plan: &mut Plan) {
    let (place, value) = (&entry.place, entry.value());
    let mut unknown = |what: &str| {
        plan.say(Kind::Unread, place, format!("{} '{value}' is no {what}", entry.key));
    };
    match entry.key.as_str() {
        "lvs_sched" | "lb_algo" => server.set("scheduler", value.to_lowercase()),
        "lvs_method" | "lb_kind" => match value.to_lowercase().as_str() {
            "nat" => server.set("forward", "nat"),
            "dr" => server.set("forward", "dr"),
            "tun" => server.set("forward", "tun"),
            _ => unknown("way to forward: NAT, DR or TUN"),
        },
        "protocol" => match value.to_lowercase().as_str() {
            "tcp" => {}
            protocol @ ("udp" | "sctp") => server.set("protocol", protocol),
            _ => unknown("protocol: TCP, UDP or SCTP"),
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
        "quorum" => plan.say(Kind::Differs, place, "quorum 0: at least one server must work"),
        "quorum_up" => server.set("quorum_up", entry.text()),
        "quorum_down" => server.set("quorum_down", entry.text()),
        "alpha" => server.set("alpha", "yes"),
        "inhibit_on_failure" => server.set("inhibit", "yes"),
        "virtualhost" => server.set("virtualhost", value),
        "smtp_alert" | "hysteresis" => {}
        key => plan.say(Kind::Left, place, format!("{key}: has no counterpart")),
    }
}

fn real_server(
    server: &mut VirtualServer,
    block: &Entry,
    virtual_port: &str,
    timers: &Timers,
    plan: &mut Plan,
) {
    let ip = block.value().to_owned();
    if !is_ip(&ip) {
        plan.say(Kind::Unread, &block.place, format!("'{ip}' is no address"));
        return;
    }
    let port = block.values.get(1).and_then(|written| {
        let port = service::port(written);
        if port.is_none() {
            plan.say(Kind::Unread, &block.place, format!("'{written}' is no port"));
        }
        port.filter(|port| port != virtual_port && port != "0")
    });
    let mut real = Server { ip, port, ..Server::default() };
    let mut timers = timers.clone();
    let entries = meant(block, plan);
    let mut checks = Vec::new();
    let mut site = server.get("virtualhost").map(str::to_owned);
    for entry in &entries {
        if timers.take(entry, plan) {
            continue;
        }
        match entry.key.as_str() {
            "weight" if entry.value().parse::<u32>().is_err() => {
                let text = format!("weight '{}' is no number", entry.value());
                plan.say(Kind::Unread, &entry.place, text);
            }
            "weight" => real.weight = Some(entry.value().to_owned()).filter(|text| text != "1"),
            "uthreshold" => real.max = Some(entry.value().to_owned()),
            "inhibit_on_failure" => server.set("inhibit", "yes"),
            "alpha" => server.set("alpha", "yes"),
            "virtualhost" => site = Some(entry.value().to_owned()),
            key if key.ends_with("_CHECK") || key.ends_with("_GET") => checks.push(entry),
            "smtp_alert" => {}
            key => plan.say(Kind::Left, &entry.place, format!("{key}: has no counterpart")),
        }
    }
    for more in checks.iter().skip(1) {
        let text =
            format!("{}: a server has one check, the first; use check=command:LINE", more.key);
        plan.say(Kind::Todo, &more.place, text);
    }
    real.check = match checks.first() {
        Some(entry) => check(entry, &timers, plan),
        None => Check::new("none"),
    };
    let has_site = real.check.options.iter().any(|(name, _)| *name == "virtualhost");
    if real.check.what.starts_with("http") && !has_site {
        real.check.options.extend(site.map(|site| ("virtualhost", site)));
    }
    server.servers.push(real);
}

fn check(block: &Entry, timers: &Timers, plan: &mut Plan) -> Check {
    let mut timers = timers.clone();
    let mut check = Check::default();
    let mut entries = meant(block, plan);
    // SMTP_CHECK may have its options in a block of their own
    if let Some(at) = entries.iter().position(|entry| entry.key == "host") {
        let host = entries.remove(at);
        entries.extend(meant(&host, plan));
    }
    let of = |key: &str| entries.iter().find(|entry| entry.key == key);
    let text = |key: &str| of(key).map(Entry::text);
    check.what = match block.key.as_str() {
        "HTTP_GET" | "SSL_GET" => {
            let urls: Vec<&Entry> = entries.iter().filter(|entry| entry.key == "url").collect();
            for more in urls.iter().skip(1) {
                let text = "only the first url is asked for; for more use check=command:LINE";
                plan.say(Kind::Todo, &more.place, text);
            }
            let scheme = if block.key == "HTTP_GET" { "http" } else { "https" };
            let parts = urls.first().map(|url| meant(url, plan)).unwrap_or_default();
            let mut path = "/".to_owned();
            for part in parts {
                match part.key.as_str() {
                    "path" => path = part.text(),
                    "status_code" => check.options.push(("status", part.text())),
                    "digest" => check.options.push(("digest", part.text())),
                    "regex" => check.options.push(("expect", part.text())),
                    _ => check.options.push(("virtualhost", part.text())),
                }
            }
            format!("{scheme}:{path}")
        }
        "TCP_CHECK" => "tcp".to_owned(),
        "SMTP_CHECK" => "smtp".to_owned(),
        "PING_CHECK" => "ping".to_owned(),
        "DNS_CHECK" => format!("dns:{}", text("name").unwrap_or_else(|| ".".to_owned())),
        "UDP_CHECK" => "udp".to_owned(),
        "MISC_CHECK" => {
            if of("misc_dynamic").is_some() {
                check.options.push(("dynamic", "yes".to_owned()));
            }
            match text("misc_path").filter(|line| !line.trim().is_empty()) {
                Some(line) => format!("command:{line}"),
                None => {
                    let text = "MISC_CHECK has no misc_path, the command that checks";
                    plan.say(Kind::Unread, &block.place, text);
                    "tcp".to_owned()
                }
            }
        }
        other => {
            plan.say(
                Kind::Todo,
                &block.place,
                format!("{other}: has no counterpart: choose another"),
            );
            "none".to_owned()
        }
    };
    for entry in &entries {
        if entry.key == "nb_get_retry" && block.key == "TCP_CHECK" {
            let text = "nb_get_retry is read as 'retry'; keepalived 2 skips it in TCP_CHECK";
            plan.say(Kind::Corrected, &entry.place, text);
        }
        if timers.take(entry, plan) {
            continue;
        }
        match entry.key.as_str() {
            "connect_port" => check.port = Some(entry.value().to_owned()),
            "virtualhost" => check.options.push(("virtualhost", entry.value().to_owned())),
            "url" | "name" | "misc_path" | "misc_dynamic" | "enable_sni" => {}
            key => plan.say(Kind::Left, &entry.place, format!("{key}: has no counterpart")),
        }
    }
    let (retries, delay) = match block.key.as_str() {
        "HTTP_GET" | "SSL_GET" => ("1", "3s"),
        "DNS_CHECK" => ("3", "1s"),
        "MISC_CHECK" => ("0", "1s"),
        _ => ("1", "1s"),
    };
    let or = |given: Option<String>, default: &str| given.unwrap_or_else(|| default.to_owned());
    check.options.push(("interval", or(timers.interval, INTERVAL)));
    check.options.push(("timeout", or(timers.timeout, "5s")));
    check.options.push(("retries", or(timers.retries, retries)));
    check.options.push(("delay", or(timers.delay, delay)));
    check
}
