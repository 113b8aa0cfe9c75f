//! Lists of resources.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use cib::Element;
use maud::{Html, html};
use pengine::status::{ResourceKind, ResourceStatus, Status};

use super::{State, node_link, resource_link};
use crate::url;

/// A primitive or one instance of a cloned primitive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Instance<'a> {
    pub(crate) status: &'a ResourceStatus,
    /// The group that contains the primitive.
    pub(crate) group: Option<&'a str>,
    /// The clone or bundle that contains the primitive.
    pub(crate) clone: Option<&'a ResourceStatus>,
    pub(crate) state: State,
    pub(crate) word: &'static str,
}

impl Instance<'_> {
    pub(crate) fn id(&self) -> &str {
        self.status.configured_id()
    }

    pub(crate) fn is_on(&self, node: &str) -> bool {
        let is_starting =
            self.state == State::Changing && self.status.pending_node.as_deref() == Some(node);
        is_starting || self.status.nodes.iter().any(|name| name == node)
    }

    /// Returns `true` if the instance neither runs nor is being started.
    pub(crate) fn is_inactive(&self) -> bool {
        self.status.nodes.is_empty() && !matches!(self.state, State::Changing | State::Unknown)
    }
}

/// Returns all instances in the order of the configuration.
///
/// The stopped instances of a clone are left out if another one runs, and are otherwise merged.
pub(crate) fn instances(status: &Status) -> Vec<Instance<'_>> {
    let mut all = Vec::new();
    for resource in &status.resources {
        let mut found = Vec::new();
        collect(resource, None, None, &mut found);
        found.sort_by_key(|one| {
            (one.clone.is_some() && one.is_inactive(), one.clone.and(one.status.nodes.first()))
        });
        let start = all.len();
        for one in found {
            let is_listed =
                || all[start..].iter().any(|other: &Instance<'_>| other.id() == one.id());
            if !(one.clone.is_some() && one.is_inactive() && is_listed()) {
                all.push(one);
            }
        }
    }
    let is_online = |name: &String| status.nodes.iter().any(|one| one.online && one.name == *name);
    for one in &mut all {
        let nodes = &one.status.nodes;
        if status.nodes.is_empty() && one.state != State::Stopped {
            // If access lists hide the nodes, every resource appears to be stopped.
            (one.state, one.word) = (State::Unknown, "state hidden");
        } else if !nodes.is_empty() && !nodes.iter().any(is_online) {
            (one.state, one.word) = (State::Unknown, "last seen running");
        }
    }
    all
}

fn collect<'a>(
    resource: &'a ResourceStatus,
    mut group: Option<&'a str>,
    mut clone: Option<&'a ResourceStatus>,
    found: &mut Vec<Instance<'a>>,
) {
    match resource.kind {
        ResourceKind::Primitive if resource.implicit || (resource.orphaned && !resource.active) => {
        }
        ResourceKind::Primitive => {
            let (state, word) = State::of_resource(resource);
            found.push(Instance { status: resource, group, clone, state, word });
        }
        ResourceKind::Group => group = Some(resource.configured_id()),
        ResourceKind::Clone { .. } | ResourceKind::Bundle { .. } => clone = Some(resource),
        ResourceKind::Replica { .. } => {}
    }
    resource.children.iter().for_each(|child| collect(child, group, clone, found));
}

/// Renders instances as a table with a filter. The most urgent ones come first.
pub(crate) fn table(cib: &Element, instances: &[Instance<'_>], filter: &str) -> Html {
    let found = matching_addresses(cib, filter);
    let addresses = |one: &Instance<'_>| found.get(one.id()).map_or(&[][..], Vec::as_slice);
    let mut rows: Vec<&Instance<'_>> =
        instances.iter().filter(|one| matches(one, addresses(one), filter)).collect();
    rows.sort_by_key(|one| one.state.min(State::Well));
    let body = html! {
        @for one in &rows {
            tr {
                th scope="row" {
                    (resource_link(one.id()))
                    @for address in addresses(one) { " " code.secondary { (address) } }
                }
                td { (one.state.label(one.word)) }
                td data-label="on" { @for node in &one.status.nodes { (node_link(node)) " " } }
                td data-label="in" { @if let Some(parent) = parent(one) { a href=(url::resource(parent)) { (parent) } } }
                td.secondary.wide-only { (one.status.agent) }
            }
        }
    };
    html! {
        form #resource-filter .filter role="search" aria-label="Resources" data-filter {
            input type="search" name="q" value=(filter) aria-label="Filter resources"
                placeholder="Name, address, state, node or agent";
            span.secondary role="status" { (rows.len()) " of " (instances.len()) }
        }
        @if rows.is_empty() {
            p.empty { "No resource matches the filter." }
        } @else {
            (super::table(&["Resource", "State", "Node", "Part of", "Agent"], &body))
        }
    }
}

fn parent<'a>(instance: &Instance<'a>) -> Option<&'a str> {
    instance.group.or(instance.clone.map(ResourceStatus::configured_id))
}

/// The parameters that hold the addresses of a resource or of a balancer's servers.
const ADDRESS_PARAMETERS: [&str; 5] = ["ip", "ipaddr", "ipv6addr", "virtual", "server"];

/// Returns the addresses of each primitive that contain a word of the filter. Only IP addresses
/// with an optional port count, because other text in parameters can be secret.
fn matching_addresses<'a>(cib: &'a Element, filter: &str) -> BTreeMap<&'a str, Vec<String>> {
    let words: Vec<String> = filter.split_whitespace().map(str::to_lowercase).collect();
    let canonical = |text: &str| {
        let socket = || text.parse::<SocketAddr>().ok().map(|socket| socket.to_string());
        text.parse::<IpAddr>().ok().map(|ip| ip.to_string()).or_else(socket)
    };
    // A plain number or letter is more likely a part of a name.
    let parts: Vec<&str> =
        words.iter().map(String::as_str).filter(|word| word.contains(['.', ':'])).collect();
    let of_primitive = |primitive: &'a Element| {
        let value = |name| pcs::nvset::value(primitive, "instance_attributes", name);
        let entries =
            ADDRESS_PARAMETERS.into_iter().filter_map(value).flat_map(director::core::split);
        let all = entries.filter_map(|entry| canonical(entry.split([',', '/']).next()?));
        let found = all.filter(|address| parts.iter().any(|part| address.contains(*part)));
        Some((primitive.id()?, found.collect()))
    };
    pcs::resource::primitives(cib)
        .take_while(|_| !parts.is_empty())
        .filter_map(of_primitive)
        .collect()
}

/// Returns `true` if each word of the filter occurs in a column of the instance's row.
fn matches(instance: &Instance<'_>, addresses: &[String], filter: &str) -> bool {
    let nodes = instance.status.nodes.iter().map(String::as_str);
    let columns = [instance.id(), instance.word, &instance.status.agent]
        .into_iter()
        .chain(parent(instance))
        .chain(nodes)
        .chain(addresses.iter().map(String::as_str));
    filter
        .split_whitespace()
        .all(|word| columns.clone().any(|text| text.to_lowercase().contains(&word.to_lowercase())))
}
