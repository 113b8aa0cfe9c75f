//! Imports the virtual addresses of a VRRP instance.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::blocks::{Entry, Origin};
use super::instances::Instance;
use crate::plan::Plan;
use crate::remark::SourceLocation;
use crate::service::{Address, prefix};
use crate::step::Step;

const KEYS: [&str; 5] = ["brd", "broadcast", "dev", "label", "scope"];

/// The unsupported address options, with the number of values that each takes.
const DROPPED: [(&str, usize); 8] = [
    ("peer", 1),
    ("preferred_lft", 1),
    ("use_vmac", 0),
    ("home", 0),
    ("-nodad", 0),
    ("mngtmpaddr", 0),
    ("noprefixroute", 0),
    ("autojoin", 0),
];

/// An address from a `virtual_ipaddress` block.
#[derive(Clone, Debug)]
pub(super) struct VirtualAddress {
    pub(super) place: SourceLocation,
    pub(super) ip: IpAddr,
    pub(super) address: Address,
    /// `true` if keepalived ignores a link failure on this address's interface (`no_track`).
    pub(super) is_untracked: bool,
}

/// Parses `IP[/PREFIX] [brd IP] [dev INTERFACE] [label INTERFACE:LABEL] …`. A line may contain
/// several addresses.
pub(super) fn read(line: &Entry, interface: &str, plan: &mut Plan) -> Vec<VirtualAddress> {
    let place = &line.place;
    let mut all: Vec<VirtualAddress> = Vec::new();
    let mut words = std::iter::once(&line.key).chain(&line.values);
    while let Some(word) = words.next() {
        let (written, mask) =
            word.split_once('/').map_or((word.as_str(), None), |(ip, m)| (ip, Some(m)));
        if let Ok(ip) = written.parse::<IpAddr>() {
            let mask = mask.unwrap_or(if ip.is_ipv6() { "128" } else { "32" });
            let prefix = prefix(written, mask);
            if prefix.is_none() {
                plan.not_understood(place, format!("'{mask}' is not a valid prefix length"));
            }
            let interface = Some(interface.to_owned()).filter(|name| !name.is_empty());
            let address =
                Address { ip: written.to_owned(), prefix, interface, ..Address::default() };
            all.push(VirtualAddress { place: place.clone(), ip, address, is_untracked: false });
            continue;
        }
        let Some(last) = all.last_mut() else {
            plan.not_understood(place, format!("'{word}' is not an IP address"));
            continue;
        };
        if word == "no_track" {
            last.is_untracked = true;
        } else if let Some((_, values)) = DROPPED.iter().find(|(name, _)| name == word) {
            words.by_ref().take(*values).count();
            plan.skipped(
                place,
                format!("{word}: not supported; the address is configured without this option"),
            );
        } else if let Some(key) = model::nearest(word, KEYS) {
            if key != word {
                plan.corrected(place, format!("'{word}' is read as '{key}'"));
            }
            match words.next() {
                Some(value) => last.take(key, value, plan),
                None => plan.not_understood(place, format!("'{word}' has no value")),
            }
        } else {
            plan.not_understood(place, format!("'{word}' is not an IP address"));
        }
    }
    all
}

impl VirtualAddress {
    /// Returns `true` for an address such as `fe80::1`, which every link can have.
    pub(super) fn is_link_local(&self) -> bool {
        matches!(self.ip, IpAddr::V6(ip) if ip.is_unicast_link_local())
    }

    fn take(&mut self, key: &str, value: &str, plan: &mut Plan) {
        let mut left = |why: &str| plan.skipped(&self.place, format!("{key} {value}: {why}"));
        match (key, value.split_once(':')) {
            ("dev", _) => self.address.interface = Some(value.to_owned()),
            ("label", Some((_, label))) => self.address.label = Some(label.to_owned()),
            ("label", None) => left("a label must have the form INTERFACE:TEXT"),
            ("scope", _) if value == "global" => {}
            ("scope", _) => left("the address always gets global scope"),
            // `+` selects the default broadcast address.
            _ if value == "+" => {}
            _ => self.address.broadcast = Some(value.to_owned()),
        }
    }
}

/// The addresses that have a resource. Each has the file index and the interface of its definitions.
pub(super) type Taken = BTreeMap<IpAddr, BTreeSet<(usize, Option<String>)>>;

/// One node's definition of an address.
#[derive(Clone, Copy)]
struct Version<'a> {
    origin: &'a Origin,
    line: &'a VirtualAddress,
}

/// Adds the addresses of a VRRP instance to a group, and returns them. `sides` holds the instance's
/// definition on each node. Addresses that are already in `taken` are skipped.
pub(super) fn create(
    group: &str,
    sides: &[Instance],
    taken: &mut Taken,
    plan: &mut Plan,
) -> Vec<IpAddr> {
    let mut created = Vec::new();
    for versions in match_versions(sides) {
        let first = versions[0].line;
        let links: BTreeSet<(usize, Option<String>)> = versions
            .iter()
            .map(|version| (version.origin.file, version.line.address.interface.clone()))
            .collect();
        let known = taken.entry(first.ip).or_default();
        let is_repeated = !known.is_empty();
        if is_repeated && !(first.is_link_local() && known.is_disjoint(&links)) {
            let text = format!(
                "{} already belongs to another instance, and is skipped in this one",
                first.ip
            );
            plan.not_understood(&first.place, text);
            continue;
        }
        known.extend(links);
        plan.at(&first.place);
        report_differences(&versions, sides.len(), plan);
        // Turn off the address agent's own link check, because location rules already move the
        // group off a node that has lost its link. If the address resource failed too, the group
        // could not move back later.
        let ignore_link = plan.facts.address_checks_link.then_some(("check_link_status", "false"));
        let (id, resource) = first.address.resource(plan);
        // The agent declares `ip` unique, which is wrong for a link-local address.
        let resource = resource.parameters(ignore_link).forced_if(is_repeated);
        plan.push(resource.monitored().in_group(group));
        keep_interfaces(&id, &versions, plan);
        created.push(first.ip);
    }
    created
}

/// Returns the definitions of each address on all nodes, in order of appearance. A link-local
/// address counts once for each of its interfaces.
fn match_versions(sides: &[Instance]) -> Vec<Vec<Version<'_>>> {
    let mut all: Vec<Vec<Version<'_>>> = Vec::new();
    let mut positions = BTreeMap::new();
    for side in sides {
        // Number the interfaces of each link-local address in the order of their names, because the
        // files may list them in any order.
        let local = side.addresses.iter().filter(|line| line.is_link_local());
        let local: BTreeSet<(IpAddr, Option<&str>)> =
            local.map(|line| (line.ip, line.address.interface.as_deref())).collect();
        let mut counts = BTreeMap::<IpAddr, usize>::new();
        let mut numbers = BTreeMap::new();
        for link in local {
            let count = counts.entry(link.0).or_default();
            *count += 1;
            numbers.insert(link, *count);
        }
        for line in &side.addresses {
            let number = numbers.get(&(line.ip, line.address.interface.as_deref())).copied();
            let at = *positions.entry((line.ip, number)).or_insert(all.len());
            let version = Version { origin: &side.origin, line };
            match all.get_mut(at) {
                Some(versions) => versions.push(version),
                None => all.push(vec![version]),
            }
        }
    }
    all
}

/// Reports the differences between the definitions of one address, except for its interface.
fn report_differences(versions: &[Version<'_>], nodes: usize, plan: &mut Plan) {
    let first = versions[0].line;
    if versions.len() < nodes {
        let text = format!(
            "the address {} is in this file, but not in the files of all nodes. The cluster \
             configures it on any node that runs the VRRP instance",
            first.ip
        );
        plan.not_understood(&first.place, text);
    }
    for other in versions[1..].iter().map(|version| version.line) {
        let interface = first.address.interface.clone();
        if (Address { interface, ..other.address.clone() }) != first.address {
            let text = format!(
                "{} has another prefix, broadcast address or label at {}, which is used on all \
                 nodes",
                first.ip, first.place
            );
            plan.not_understood(&other.place, text);
        }
    }
}

/// Overrides `nic` of the resource `id` on each node whose interface differs from that of the first
/// definition.
fn keep_interfaces(id: &str, versions: &[Version<'_>], plan: &mut Plan) {
    let first = versions[0].line;
    let mut nodes = BTreeSet::new();
    for &Version { origin, line } in versions {
        let node = origin.node.as_deref().filter(|node| nodes.insert(*node));
        if line.address.interface == first.address.interface {
            continue;
        }
        if let Some((node, interface)) = node.zip(line.address.interface.as_deref()) {
            let set = plan.id(&format!("{id}-{node}"));
            plan.at(&line.place);
            plan.push(Step::node_parameter(id, &set, node, ("nic", interface)));
        } else {
            let text = format!(
                "{} has another interface at {}, which is used. To give each node its own \
                 interface, run 'pcs import NODE=FILE NODE=FILE'",
                first.ip, first.place
            );
            plan.not_understood(&line.place, text);
        }
    }
}
