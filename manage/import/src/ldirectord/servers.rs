//! Parses ldirectord's `real=` lines: addresses, ranges, forwarding methods and weights.

use std::net::Ipv4Addr;

use super::check::Checks;
use super::options::Section;
use crate::balancer::{Server, VirtualServer};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{is_ip, port};
use crate::text::shell_words;

/// The maximum number of addresses in a range. A larger range is assumed to be a mistake.
const RANGE_MAX: u32 = 1_024;

/// Splits `HOST[:PORT]` and `[HOST]:PORT`.
pub(super) fn host_and_port(text: &str) -> (String, Option<String>) {
    if let Some((host, rest)) = text.strip_prefix('[').and_then(|text| text.split_once(']')) {
        return (host.to_owned(), rest.strip_prefix(':').and_then(port));
    }
    match text.split_once(':') {
        // This is an IPv6 address without brackets.
        Some((_, rest)) if rest.contains(':') && is_ip(text) => (text.to_owned(), None),
        Some((host, rest)) => (host.to_owned(), port(rest.trim_start_matches(':'))),
        None => (text.to_owned(), None),
    }
}

/// Parses the address of a virtual server into a host and a port. For a firewall mark, the host is
/// `None` and the mark takes the place of the port.
pub(super) fn service(text: &str) -> Option<(Option<String>, String)> {
    if text.parse::<u32>().is_ok() {
        return Some((None, text.to_owned()));
    }
    let (host, port) = host_and_port(text);
    Some((Some(host), port?))
}

/// Adds the real servers from the `real=` lines of `section` to `server`.
pub(super) fn add(
    server: &mut VirtualServer,
    section: &Section,
    checks: &Checks<'_>,
    plan: &mut Plan,
) {
    for (_, line, place) in section.options.0.iter().filter(|(name, ..)| name.starts_with("real")) {
        let spaced = line.replace("\",", "\" ");
        let words = shell_words(&spaced);
        let Some((hosts, rest)) = words.split_first() else { continue };
        let real = RealOptions::read(rest, line.contains('"'), place, plan);
        if server.get("forward").is_some_and(|known| known != real.forward) {
            let text = format!(
                "this server uses the forwarding method {}, unlike the servers above; all servers \
                 of a director must use the same method",
                real.forward
            );
            plan.not_understood(place, text);
            continue;
        }
        server.set("forward", real.forward);
        let (all, port) = range(hosts, place, plan);
        // The number of a firewall mark may happen to equal the port.
        let is_mark = server.ip().is_none();
        let own = port.clone().filter(|port| port != "0" && (is_mark || port != checks.port));
        let port = port.unwrap_or_else(|| checks.port.to_owned());
        for ip in all {
            let (request, receive) = (real.texts.first(), real.texts.get(1));
            let check = checks.of(
                (&ip, &port),
                request.map(String::as_str),
                receive.map(String::as_str),
                place,
                plan,
            );
            let Some(check) = check else {
                let text = format!(
                    "{ip} is not imported, because it received no connections with checktype=off"
                );
                plan.skipped(place, text);
                continue;
            };
            server.servers.push(Server {
                ip,
                port: own.clone(),
                weight: real.weight.clone(),
                max: real.max.clone(),
                check,
            });
        }
    }
}

/// The options that follow the address in a `real=` line.
#[derive(Debug)]
struct RealOptions {
    forward: &'static str,
    weight: Option<String>,
    max: Option<String>,
    texts: Vec<String>,
}

impl RealOptions {
    fn read(words: &[String], has_texts: bool, place: &SourceLocation, plan: &mut Plan) -> Self {
        let mut forward = None;
        let mut real = Self { forward: "dr", weight: None, max: None, texts: Vec::new() };
        let mut is_weight = false;
        for word in words {
            let method = match word.to_lowercase().as_str() {
                "gate" => Some("dr"),
                "masq" => Some("nat"),
                "ipip" => Some("tun"),
                _ => None,
            };
            if method.is_some() && forward.is_none() {
                forward = method;
            } else if let Some(limit) = word.strip_prefix("u:") {
                real.max = Some(limit.to_owned());
            } else if word.starts_with("l:") {
                plan.skipped(
                    place,
                    "the lower limit (l:) is not supported; a server receives connections again \
                     when it is below its upper limit",
                );
            } else if word == "-w" {
                is_weight = true;
                plan.corrected(place, "'-w' is an option of ipvsadm, and is read as the weight");
            } else if word.parse::<u32>().is_ok() && real.texts.is_empty() {
                real.weight = Some(word.clone()).filter(|weight| weight != "1");
                is_weight = false;
            } else if has_texts && !is_weight {
                real.texts.push(word.trim_matches(',').to_owned());
            } else {
                plan.corrected(place, format!("'{word}' is read as a comment"));
            }
        }
        if forward.is_none() {
            let text = "no forwarding method (gate, masq or ipip) is given, so gate (direct \
                routing) is assumed";
            plan.corrected(place, text);
        }
        real.forward = forward.unwrap_or("dr");
        real
    }
}

/// Expands `FIRST->LAST:PORT` or a single address to the list of addresses and the port.
fn range(text: &str, place: &SourceLocation, plan: &mut Plan) -> (Vec<String>, Option<String>) {
    let Some((first, rest)) = text.split_once("->") else {
        if text.contains("::") && !is_ip(text) && !text.starts_with('[') {
            plan.corrected(place, format!("'{text}' is read with one colon"));
        }
        let (host, port) = host_and_port(text);
        if !is_ip(&host) {
            let text =
                format!("'{host}' is not an IP address; replace the host name with its address");
            plan.not_understood(place, text);
            return (Vec::new(), port);
        }
        return (vec![host], port);
    };
    let (last, port) = host_and_port(rest);
    let both = (first.parse::<Ipv4Addr>().map(u32::from), last.parse::<Ipv4Addr>().map(u32::from));
    let (Ok(low), Ok(high)) = both else {
        plan.not_understood(place, format!("'{text}' is not a valid address range"));
        return (Vec::new(), port);
    };
    if high < low || high - low >= RANGE_MAX {
        plan.not_understood(
            place,
            format!("the range '{text}' ends before it begins, or is too long"),
        );
        return (Vec::new(), port);
    }
    ((low..=high).map(|ip| Ipv4Addr::from(ip).to_string()).collect(), port)
}
