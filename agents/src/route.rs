//! The `route` agent, which manages a route given in `ip route` syntax. All options of `ip route`
//! are supported.

use std::net::{IpAddr, Ipv6Addr};
use std::process::{Command, Output, Stdio};

use model::OcfCode;
use serde_json::Value;

use crate::call::{Call, Failure, fail, with_context};
use crate::state::State;

const TYPES: [&str; 7] =
    ["unicast", "blackhole", "unreachable", "prohibit", "throw", "local", "multicast"];

/// The default metric of an IPv6 route.
const IPV6_METRIC: u64 = 1024;

/// Runs an action of `ocf:systole:route`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let route = Route { words: call.node_words("route")? };
    let is_foreign = route.words.is_empty();
    let marker = State::at(format!("/run/systole-route-{}", call.resource()));
    match call.action.as_str() {
        "start" | "validate-all" if call.parameter("route").is_none() => {
            fail(OcfCode::NotConfigured, "parameter route is empty: write it as for 'ip route add'")
        }
        // If the route is configured only for other nodes, just track the resource's state in a
        // marker file.
        "start" if is_foreign => marker.write("").map(|()| OcfCode::Ok),
        "stop" if is_foreign => marker.remove().map(|()| OcfCode::Ok),
        "monitor" | "status" if is_foreign && marker.exists() => Ok(OcfCode::Ok),
        "validate-all" => Ok(OcfCode::Ok),
        "monitor" | "status" if route.exists()? => Ok(OcfCode::Ok),
        "monitor" | "status" => Ok(OcfCode::NotRunning),
        "start" if route.exists()? => Ok(OcfCode::Ok),
        // Unlike `replace`, `prepend` keeps an existing static route to the destination, which
        // applies again after the stop.
        "start" => route.change("prepend"),
        "stop" if !route.exists()? => Ok(OcfCode::Ok),
        "stop" => route.change("delete"),
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

#[derive(Debug)]
struct Route {
    words: Vec<String>,
}

impl Route {
    /// Returns `true` if this is an IPv6 route. If the destination is `default`, the gateway's
    /// address determines the result. A gateway that is written with an explicit address family is
    /// ignored.
    fn is_ipv6(&self) -> bool {
        let is_ipv6 =
            |word: &str| word.split('/').next().is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok());
        let before = std::iter::once("").chain(self.words.iter().map(String::as_str));
        before.zip(&self.words).any(|(before, word)| before != "inet6" && is_ipv6(word))
    }

    /// Returns the fields that distinguish this route from the host's other routes.
    fn identity(&self) -> Identity<'_> {
        let mut words = self.words.iter().map(String::as_str).peekable();
        words.next_if_eq(&"to");
        let kind = words.next_if(|word| TYPES.contains(word)).unwrap_or("unicast");
        let mut identity = Identity {
            kind,
            destination: words.next().unwrap_or_default(),
            table: if kind == "local" { "local" } else { "main" },
            is_ipv6: self.is_ipv6(),
            ..Identity::default()
        };
        let mut hop = Hop::default();
        while let Some(word) = words.next() {
            if word == "via" {
                words.next_if(|word| ["inet", "inet6"].contains(word));
            }
            match word {
                "nexthop" if hop != Hop::default() => identity.hops.push(std::mem::take(&mut hop)),
                "via" => hop.gateway = words.next().and_then(|ip| ip.parse().ok()),
                "dev" => hop.device = words.next(),
                "src" => identity.source = words.next().and_then(|ip| ip.parse().ok()),
                "table" => identity.table = words.next().unwrap_or_default(),
                "metric" | "preference" | "priority" => {
                    identity.metric =
                        words.next().and_then(|metric| metric.parse().ok()).unwrap_or(0);
                }
                _ => {}
            }
        }
        identity.hops.push(hop);
        if identity.is_ipv6 && identity.metric == 0 {
            identity.metric = IPV6_METRIC;
        }
        identity
    }

    fn ip<'a>(
        &self,
        verb: &str,
        words: impl IntoIterator<Item = &'a str>,
    ) -> Result<Output, Failure> {
        let mut command = Command::new("ip");
        command
            .args(["-json", if self.is_ipv6() { "-6" } else { "-4" }, "route", verb])
            .args(words);
        with_context(command.stdin(Stdio::null()).output(), || {
            "ip (package iproute2) cannot be run".into()
        })
    }

    /// Returns `true` if the route exists. A failure of `ip`, as for a missing table, counts as
    /// `false`.
    fn exists(&self) -> Result<bool, Failure> {
        if self.words.is_empty() {
            return Ok(false);
        }
        let identity = self.identity();
        let output = self.ip("show", ["table", identity.table, "exact", identity.destination])?;
        let listed: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_default();
        Ok(listed.iter().any(|route| identity.matches(route)))
    }

    fn change(&self, verb: &str) -> Result<OcfCode, Failure> {
        let output = self.ip(verb, self.words.iter().map(String::as_str))?;
        if output.status.success() {
            return Ok(OcfCode::Ok);
        }
        let (route, stderr) = (self.words.join(" "), String::from_utf8_lossy(&output.stderr));
        fail(OcfCode::UnknownError, format!("'ip route {verb} {route}' failed: {}", stderr.trim()))
    }
}

#[derive(Debug, Default, PartialEq, Eq)]
struct Hop<'a> {
    gateway: Option<IpAddr>,
    device: Option<&'a str>,
}

#[derive(Debug, Default)]
struct Identity<'a> {
    kind: &'a str,
    destination: &'a str,
    table: &'a str,
    is_ipv6: bool,
    metric: u64,
    source: Option<IpAddr>,
    hops: Vec<Hop<'a>>,
}

impl Identity<'_> {
    /// Returns `true` if `route` matches this identity. `route` is an entry of
    /// `ip -json route show` for the same destination.
    fn matches(&self, route: &Value) -> bool {
        let address = |value: &Value| value.as_str().and_then(|ip| ip.parse::<IpAddr>().ok());
        let found = route["nexthops"].as_array().map_or(std::slice::from_ref(route), Vec::as_slice);
        let is_found = |hop: &Hop<'_>| {
            found.iter().any(|other| {
                hop.gateway == address(&other["gateway"]).or(address(&other["via"]["host"]))
                    && hop.device.is_none_or(|device| other["dev"] == device)
            })
        };
        // For IPv6, allow more next hops than configured, because the kernel merges IPv6 routes
        // with the same metric into one multipath route.
        (self.is_ipv6 || found.len() == self.hops.len())
            && self.hops.iter().all(is_found)
            && route["type"].as_str().unwrap_or("unicast") == self.kind
            && route["metric"].as_u64().unwrap_or(0) == self.metric
            && (self.source == address(&route["prefsrc"]) || (self.is_ipv6 && found.len() > 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_route_is_distinguished_from_others_to_the_same_destination() {
        let single = r#"{"gateway":"10.0.0.1","dev":"eth0"}"#;
        let double = r#"{"nexthops":[{"gateway":"10.0.0.1"},{"gateway":"10.0.0.2"}]}"#;
        let joined = r#"{"metric":1024,"nexthops":[{"gateway":"fd00::1"},{"gateway":"fd00::2"}]}"#;
        for (route, listed, expected) in [
            ("default via 10.0.0.1 onlink", single, true),
            ("default via 10.0.0.1 dev eth1", single, false),
            ("default via 10.0.0.1 metric 5", single, false),
            ("default via 10.0.0.1 src 10.0.0.9", single, false),
            ("default dev eth0", single, false),
            ("blackhole default", "{}", false),
            ("default nexthop via 10.0.0.1 nexthop via 10.0.0.2", single, false),
            ("default nexthop via 10.0.0.1 nexthop via 10.0.0.2", double, true),
            ("default via 10.0.0.1", double, false),
            ("default via fd00:0::2 metric 0", joined, true),
            ("default via fd00::3", joined, false),
            ("10.7.0.0/16 via inet6 fe80::1", r#"{"via":{"host":"fe80::1"}}"#, true),
        ] {
            let words = Route { words: route.split(' ').map(str::to_owned).collect() };
            let listed = serde_json::from_str(listed).unwrap();
            assert_eq!(words.identity().matches(&listed), expected, "{route} in {listed}");
        }
    }
}
