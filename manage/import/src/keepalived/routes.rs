//! Imports the virtual routes of a VRRP instance.

use super::blocks::Entry;
use super::instances::Instance;
use super::values::{NodeValue, for_all_nodes, join};
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::is_ip;
use crate::step::NewResource;

const TYPES: [&str; 7] =
    ["unicast", "blackhole", "unreachable", "prohibit", "throw", "local", "multicast"];

/// The `ip route` options that take a value.
const OPTIONS: [&str; 30] = [
    "via",
    "dev",
    "src",
    "table",
    "metric",
    "preference",
    "scope",
    "tos",
    "protocol",
    "weight",
    "realms",
    "mtu",
    "advmss",
    "rtt",
    "rttvar",
    "reordering",
    "window",
    "cwnd",
    "ssthresh",
    "rto_min",
    "hoplimit",
    "initcwnd",
    "initrwnd",
    "features",
    "quickack",
    "congctl",
    "pref",
    "fastopen_no_cookie",
    "from",
    "expires",
];

/// The options that `ocf:heartbeat:Route` supports, with its parameter names. `src` is omitted
/// because that agent rejects a source address that is not up yet.
const SIMPLE: [(&str, &str); 3] = [("via", "gateway"), ("dev", "device"), ("table", "table")];

/// A route in `ip route` syntax.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Route {
    pub(super) place: SourceLocation,
    kind: Option<String>,
    destination: String,
    /// The options of the route as a whole. A flag has an empty value.
    options: Vec<(String, String)>,
    /// The options of each next hop.
    hops: Vec<Vec<(String, String)>>,
    is_untracked: bool,
}

impl Route {
    pub(super) fn read(line: &Entry, plan: &mut Plan) -> Option<Self> {
        let mut route = Self { place: line.place.clone(), ..Self::default() };
        let mut words = std::iter::once(&line.key).chain(&line.values).map(String::as_str);
        while let Some(word) = words.next() {
            let name = if word == "gw" { "via" } else { word };
            match name {
                "to" => {}
                "no_track" => route.is_untracked = true,
                "nexthop" => route.hops.push(Vec::new()),
                "onlink" => route.set(name, ""),
                "or" => {
                    let first = route.options.extract_if(.., |(name, _)| name == "via");
                    route.hops.extend(first.map(|gateway| vec![gateway]));
                    route.options.push(("or".to_owned(), String::new()));
                    route
                        .hops
                        .push(vec![("via".to_owned(), words.next().unwrap_or("").to_owned())]);
                }
                _ if TYPES.contains(&name) => route.kind = Some(name.to_owned()),
                _ if OPTIONS.contains(&name) => {
                    let (mut family, mut value) = (None, words.next().unwrap_or_default());
                    if name == "via" && ["inet", "inet6"].contains(&value) {
                        family = Some(value);
                        value = words.next().unwrap_or_default();
                    }
                    if value.is_empty() || (["via", "src"].contains(&name) && !is_ip(value)) {
                        let text = format!(
                            "the route is not imported, because '{word} {value}' has no valid value"
                        );
                        plan.not_understood(&line.place, text);
                        return None;
                    }
                    // The gateway's family must be stated only for an IPv4 route with an IPv6
                    // gateway.
                    if family == Some("inet6") && route.destination.contains('.') {
                        route.set(name, "");
                        route.set("inet6", value);
                    } else {
                        route.set(name, value);
                    }
                }
                "default6" if route.destination.is_empty() => route.destination = "::/0".to_owned(),
                _ if route.destination.is_empty() && is_destination(name) => {
                    name.clone_into(&mut route.destination);
                }
                _ => {
                    let text = format!(
                        "the route is not imported, because it has the unknown keyword '{word}'"
                    );
                    plan.not_understood(&line.place, text);
                    return None;
                }
            }
        }
        route.share_device();
        if route.destination.is_empty() {
            plan.not_understood(&line.place, "this route has no destination");
            return None;
        }
        Some(route)
    }

    fn set(&mut self, name: &str, value: &str) {
        let is_of_hop = ["via", "inet6", "dev", "weight", "onlink", "realms"].contains(&name)
            && !self.options.iter().any(|(name, _)| name == "or");
        let options = self.hops.last_mut().filter(|_| is_of_hop).unwrap_or(&mut self.options);
        options.push((name.to_owned(), value.to_owned()));
    }

    /// Copies the device `D` to both next hops if the route has the form `via A or B dev D`.
    fn share_device(&mut self) {
        if self.options.extract_if(.., |(name, _)| name == "or").count() > 0 {
            for device in self.options.extract_if(.., |(name, _)| name == "dev") {
                self.hops.iter_mut().for_each(|hop| hop.push(device.clone()));
            }
        }
    }

    /// Returns the route's interface, unless the route has `no_track`.
    pub(super) fn tracked_interface(&self) -> Option<&str> {
        self.option("dev").filter(|_| !self.is_untracked)
    }

    fn option(&self, name: &str) -> Option<&str> {
        self.options.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    fn text(&self) -> String {
        fn flat(options: &[(String, String)]) -> impl Iterator<Item = &str> {
            options
                .iter()
                .flat_map(|(name, value)| [name.as_str(), value])
                .filter(|w| !w.is_empty())
        }
        let hops = self.hops.iter().flat_map(|hop| std::iter::once("nexthop").chain(flat(hop)));
        let start = self.kind.as_deref().into_iter().chain([self.destination.as_str()]);
        join(start.chain(flat(&self.options)).chain(hops))
    }

    /// Returns the parameters for `ocf:heartbeat:Route`, if that agent can set this route.
    fn simple_parameters(&self) -> Option<Vec<(&str, &str)>> {
        let is_ipv6 = self.text().contains(':');
        if self.kind.is_some() || !self.hops.is_empty() || self.is_untracked || is_ipv6 {
            return None;
        }
        let options = self.options.iter().map(|(name, value)| {
            let (_, parameter) = SIMPLE.iter().find(|(known, _)| known == name)?;
            Some((*parameter, value.as_str()))
        });
        std::iter::once(Some(("destination", self.destination.as_str()))).chain(options).collect()
    }
}

fn is_destination(word: &str) -> bool {
    word == "default" || word.split('/').next().is_some_and(is_ip)
}

/// Adds the routes of a VRRP instance to a group. `sides` holds the instance's definition on each
/// node. Routes from different nodes are matched by destination, in order of appearance.
pub(super) fn create(group: &str, sides: &[Instance], plan: &mut Plan) {
    let mut rows: Vec<Vec<Option<&Route>>> = Vec::new();
    let mut rows_by_destination = std::collections::BTreeMap::<&str, Vec<usize>>::new();
    for (column, side) in sides.iter().enumerate() {
        let mut seen = std::collections::BTreeMap::<&str, usize>::new();
        for route in &side.routes {
            let known = rows_by_destination.entry(&route.destination).or_default();
            let position = seen.entry(&route.destination).or_default();
            if *position == known.len() {
                known.push(rows.len());
                rows.push(vec![None; sides.len()]);
            }
            rows[known[*position]][column] = Some(route);
            *position += 1;
        }
    }
    for row in rows {
        let values = sides.iter().zip(&row).map(|(side, route)| NodeValue {
            node: side.origin.node.as_deref(),
            place: route.map_or(&side.place, |route| &route.place),
            text: route.map(Route::text).unwrap_or_default(),
        });
        let Some(text) = for_all_nodes("this route", values, plan) else { continue };
        plan.at(row.iter().flatten().next().map_or(&sides[0].place, |route| &route.place));
        let common = row[0].filter(|route| route.text() == text);
        let id = plan.id("route");
        let resource = match common.and_then(Route::simple_parameters) {
            Some(parameters) => NewResource::new(id, "ocf:heartbeat:Route").parameters(parameters),
            None => NewResource::new(id, "ocf:systole:route").parameter("route", text),
        };
        plan.push(resource.monitored().in_group(group));
    }
}
