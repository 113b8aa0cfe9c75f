//! Imports the virtual addresses of a VRRP instance.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::blocks::Entry;
use super::instances::Instance;
use crate::plan::Plan;
use crate::remark::{RemarkKind, SourceLocation};
use crate::service::{Address, prefix};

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
                plan.remark(
                    RemarkKind::NotUnderstood,
                    place,
                    format!("'{mask}' is no prefix length"),
                );
            }
            let interface = Some(interface.to_owned()).filter(|name| !name.is_empty());
            let address =
                Address { ip: written.to_owned(), prefix, interface, ..Address::default() };
            all.push(VirtualAddress { place: place.clone(), ip, address, is_untracked: false });
            continue;
        }
        let Some(last) = all.last_mut() else {
            plan.remark(RemarkKind::NotUnderstood, place, format!("'{word}' is no address"));
            continue;
        };
        if word == "no_track" {
            last.is_untracked = true;
        } else if let Some((_, values)) = DROPPED.iter().find(|(name, _)| name == word) {
            words.by_ref().take(*values).count();
            plan.remark(
                RemarkKind::Skipped,
                place,
                format!("{word}: the address is set without this"),
            );
        } else if let Some(key) = model::nearest(word, KEYS) {
            if key != word {
                plan.remark(RemarkKind::Corrected, place, format!("'{word}' is read as '{key}'"));
            }
            match words.next() {
                Some(value) => last.take(key, value, plan),
                None => {
                    plan.remark(RemarkKind::NotUnderstood, place, format!("'{word}' has no value"))
                }
            }
        } else {
            plan.remark(RemarkKind::NotUnderstood, place, format!("'{word}' is no address"));
        }
    }
    all
}

impl VirtualAddress {
    fn take(&mut self, key: &str, value: &str, plan: &mut Plan) {
        let mut left = |why: &str| {
            plan.remark(RemarkKind::Skipped, &self.place, format!("{key} {value}: {why}"))
        };
        match (key, value.split_once(':')) {
            ("dev", _) => self.address.interface = Some(value.to_owned()),
            ("label", Some((_, label))) => self.address.label = Some(label.to_owned()),
            ("label", None) => left("a label must have the form INTERFACE:TEXT"),
            ("scope", _) if value == "global" => {}
            ("scope", _) => left("the address has global scope"),
            // `+` selects the default broadcast address.
            _ if value == "+" => {}
            _ => self.address.broadcast = Some(value.to_owned()),
        }
    }
}

/// Adds the addresses of a VRRP instance to a group, and returns them. `sides` holds the instance's
/// definition on each node. Addresses that are already in `taken` are skipped.
pub(super) fn create(
    group: &str,
    sides: &[Instance],
    taken: &mut BTreeSet<IpAddr>,
    plan: &mut Plan,
) -> Vec<IpAddr> {
    let mut order = Vec::new();
    let mut versions = BTreeMap::<IpAddr, Vec<&VirtualAddress>>::new();
    for address in sides.iter().flat_map(|side| &side.addresses) {
        let known = versions.entry(address.ip).or_default();
        if known.is_empty() {
            order.push(address.ip);
        }
        known.push(address);
    }
    order.retain(|ip| {
        let all = &versions[ip];
        let is_new = taken.insert(*ip);
        if is_new {
            // Turn off the address agent's own link check, because location rules already move the
            // group off a node that has lost its link. If the address resource failed too, the
            // group could not move back later.
            let ignore_link =
                plan.facts.address_checks_link.then_some(("check_link_status", "false"));
            plan.at(&all[0].place);
            merge(all, sides.len(), plan).create_with(group, ignore_link, plan);
        } else {
            let text = format!("another instance has {ip} already: it is left out here");
            plan.remark(RemarkKind::NotUnderstood, &all[0].place, text);
        }
        is_new
    });
    order
}

/// Merges the definitions of one address from all nodes, and reports their differences.
fn merge(versions: &[&VirtualAddress], nodes: usize, plan: &mut Plan) -> Address {
    let first = versions[0];
    let mut address = first.address.clone();
    if versions.len() < nodes {
        let text =
            format!("only this node has {} in the instance: now each node sets it", first.ip);
        plan.remark(RemarkKind::NotUnderstood, &first.place, text);
    }
    for other in &versions[1..] {
        if other.address.interface != first.address.interface {
            address.interface = None;
            let text = format!(
                "{} has another interface at {}: each node takes the one in the network of the address",
                first.ip, first.place
            );
            plan.remark(RemarkKind::Differs, &other.place, text);
        }
        let interface = first.address.interface.clone();
        if (Address { interface, ..other.address.clone() }) != first.address {
            let text = format!(
                "{} has another prefix, broadcast address or label at {}: that one is used on all nodes",
                first.ip, first.place
            );
            plan.remark(RemarkKind::NotUnderstood, &other.place, text);
        }
    }
    address
}
