//! `route`: a route in the words of `ip route`, with any of its options.

use std::process::{Command, Output, Stdio};

use model::OcfCode;

use crate::call::{Call, Failure, fail, tried};
use crate::state::State;

const TYPES: [&str; 7] =
    ["unicast", "blackhole", "unreachable", "prohibit", "throw", "local", "multicast"];

/// ocf:systole:route.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let route = Route { words: call.node_words("route")? };
    let is_foreign = route.words.is_empty();
    let marker = State::at(format!("/run/systole-route-{}", call.resource()));
    match call.action.as_str() {
        "start" | "validate-all" if call.parameter("route").is_none() => {
            fail(OcfCode::NotConfigured, "parameter route is empty: write it as for 'ip route add'")
        }
        // Only other nodes have this route.
        "start" if is_foreign => marker.write("").map(|()| OcfCode::Ok),
        "stop" if is_foreign => marker.remove().map(|()| OcfCode::Ok),
        "monitor" | "status" if is_foreign && marker.exists() => Ok(OcfCode::Ok),
        "validate-all" => Ok(OcfCode::Ok),
        "monitor" | "status" if route.exists()? => Ok(OcfCode::Ok),
        "monitor" | "status" => Ok(OcfCode::NotRunning),
        "start" if route.exists()? => Ok(OcfCode::Ok),
        // Unlike `replace`, this keeps a static route to the same destination for after the stop.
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
    fn is_ipv6(&self) -> bool {
        let is_address = |word: &str| word.parse::<std::net::Ipv6Addr>().is_ok();
        self.words.iter().any(|word| word.split('/').next().is_some_and(is_address))
    }

    /// Returns the arguments with which `ip route show` lists this route and no other.
    fn selector(&self) -> Vec<&str> {
        let mut words = self.words.iter().map(String::as_str).peekable();
        let mut selector = Vec::new();
        words.next_if_eq(&"to");
        if let Some(kind) = words.next_if(|word| TYPES.contains(word)) {
            selector.extend(["type", kind]);
        }
        selector.extend(["exact", words.next().unwrap_or_default()]);
        let mut metric = if self.is_ipv6() { "1024" } else { "0" };
        while let Some(word) = words.next_if(|word| *word != "nexthop") {
            match word {
                "via" | "dev" | "table" | "src" => {
                    selector.extend([word, words.next().unwrap_or("")])
                }
                "metric" | "preference" | "priority" => metric = words.next().unwrap_or(metric),
                _ => {}
            }
        }
        selector.extend(["metric", metric]);
        selector
    }

    fn ip<'a>(
        &self,
        verb: &str,
        words: impl IntoIterator<Item = &'a str>,
    ) -> Result<Output, Failure> {
        let mut command = Command::new("ip");
        command.args([if self.is_ipv6() { "-6" } else { "-4" }, "route", verb]).args(words);
        tried(command.stdin(Stdio::null()).output(), || {
            "ip (package iproute2) cannot be run".into()
        })
    }

    /// `ip` fails for a table or an interface that does not exist, and then the route does not exist either.
    fn exists(&self) -> Result<bool, Failure> {
        Ok(!self.words.is_empty() && !self.ip("show", self.selector())?.stdout.is_empty())
    }

    fn change(&self, verb: &str) -> Result<OcfCode, Failure> {
        let output = self.ip(verb, self.words.iter().map(String::as_str))?;
        if output.status.success() {
            return Ok(OcfCode::Ok);
        }
        let (route, said) = (self.words.join(" "), String::from_utf8_lossy(&output.stderr));
        fail(OcfCode::UnknownError, format!("'ip route {verb} {route}' failed: {}", said.trim()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_selector_tells_a_route_from_others_to_the_same_destination() {
        for (route, selector) in [
            ("default via 10.0.0.1 onlink", "exact default via 10.0.0.1 metric 0"),
            (
                "10.1.0.0/16 src 10.0.0.9 metric 5 mtu 900",
                "exact 10.1.0.0/16 src 10.0.0.9 metric 5",
            ),
            ("blackhole fd00::/8 table 7", "type blackhole exact fd00::/8 table 7 metric 1024"),
            ("10.1.0.0/16 nexthop via 10.0.0.1 nexthop via 10.0.0.2", "exact 10.1.0.0/16 metric 0"),
        ] {
            let route = Route { words: route.split(' ').map(str::to_owned).collect() };
            assert_eq!(route.selector().join(" "), selector);
        }
    }
}
