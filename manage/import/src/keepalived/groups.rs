//! Matches up VRRP instances across the files of all nodes, and groups the instances that move
//! together.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::addresses::VirtualAddress;
use super::instances::{Instance, SyncGroup};
use crate::plan::Plan;

/// The maximum cluster size, which also limits the number of definitions of one VRRP instance.
const NODES_MAX: usize = 32;

/// The VRRP instances that become one resource group.
#[derive(Debug)]
pub(super) struct Group {
    pub(super) name: String,
    /// Each node's `vrrp_sync_group` definition. Empty if the group is a single VRRP instance.
    pub(super) sync: Vec<SyncGroup>,
    /// For each VRRP instance, its definition on each node. Neither the outer nor any inner list is
    /// empty.
    pub(super) members: Vec<Vec<Instance>>,
}

impl Group {
    /// Returns `true` if the sync group or an instance has a notify script on any node.
    pub(super) fn has_notify_scripts(&self) -> bool {
        self.sync.iter().any(|sync| !sync.notifications.is_empty())
            || self.members.iter().flatten().any(|instance| !instance.notifications.is_empty())
    }
}

pub(super) fn build(instances: Vec<Instance>, sync: &[SyncGroup], plan: &mut Plan) -> Vec<Group> {
    let mut sync_of = BTreeMap::new();
    for (index, group) in sync.iter().enumerate() {
        for member in &group.members {
            sync_of.entry((group.origin.file, member.clone())).or_insert((index, false));
        }
    }
    let mut groups: Vec<Group> = Vec::new();
    let mut group_of_sync = BTreeMap::<usize, usize>::new();
    for sides in match_instances(instances, plan) {
        let mut own = Vec::new();
        for side in &sides {
            if let Some((index, is_found)) = sync_of.get_mut(&(side.origin.file, side.name.clone()))
            {
                *is_found = true;
                own.push(*index);
            }
        }
        let known: Vec<usize> =
            own.iter().filter_map(|index| group_of_sync.get(index).copied()).collect();
        let at = known.first().copied().unwrap_or_else(|| {
            let name = own.first().map_or(&sides[0].name, |index| &sync[*index].name).clone();
            groups.push(Group { name, sync: Vec::new(), members: Vec::new() });
            groups.len() - 1
        });
        if (!own.is_empty() && own.len() < sides.len()) || known.iter().any(|other| *other != at) {
            let text = format!(
                "the nodes have different sync groups for '{}'; it now moves with '{}' on all nodes",
                sides[0].name, groups[at].name
            );
            plan.not_understood(&sides[0].place, text);
        }
        for index in own {
            group_of_sync.entry(index).or_insert_with(|| {
                groups[at].sync.push(sync[index].clone());
                at
            });
        }
        groups[at].members.push(sides);
    }
    for ((_, name), (index, _)) in sync_of.iter().filter(|(_, (_, is_found))| !is_found) {
        plan.not_understood(&sync[*index].place, format!("there is no vrrp_instance '{name}'"));
    }
    groups
}

/// A property by which the definitions of one VRRP instance are found in the files of all nodes.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Identity {
    /// An address that is not link-local.
    Address(IpAddr),
    /// A link-local address. Other links can have the same one.
    LinkLocal {
        ip: IpAddr,
        interface: Option<String>,
        router_id: String,
    },
    Router {
        router_id: String,
        interface: String,
        is_ipv6: bool,
    },
    Name {
        router_id: String,
        name: String,
    },
    /// A link-local address on interfaces that the nodes name differently.
    AnyLink {
        ip: IpAddr,
        router_id: String,
    },
}

impl Identity {
    /// Returns the identities of an instance, the most reliable first.
    fn all(instance: &Instance) -> Vec<Self> {
        let router_id = || instance.router_id.clone();
        let (local, global): (Vec<&VirtualAddress>, Vec<&VirtualAddress>) =
            instance.addresses.iter().partition(|line| line.is_link_local());
        let mut all: Vec<Self> = global.iter().map(|line| Self::Address(line.ip)).collect();
        all.extend(local.iter().map(|line| Self::LinkLocal {
            ip: line.ip,
            interface: line.address.interface.clone(),
            router_id: router_id(),
        }));
        all.push(Self::Router {
            router_id: router_id(),
            interface: instance.interface.clone(),
            is_ipv6: instance.addresses.first().is_some_and(|line| line.ip.is_ipv6()),
        });
        if global.is_empty() {
            all.push(Self::Name { router_id: router_id(), name: instance.name.clone() });
            all.extend(
                local.iter().map(|line| Self::AnyLink { ip: line.ip, router_id: router_id() }),
            );
        }
        all
    }

    fn is_address(&self) -> bool {
        matches!(self, Self::Address(_) | Self::LinkLocal { .. })
    }
}

/// Collects the per-node definitions of each VRRP instance. They are matched by an [`Identity`].
fn match_instances(instances: Vec<Instance>, plan: &mut Plan) -> Vec<Vec<Instance>> {
    let mut pairs: Vec<Vec<Instance>> = Vec::new();
    let mut positions = BTreeMap::<Identity, usize>::new();
    for instance in instances {
        let identities = Identity::all(&instance);
        let lacks_file =
            |at: &usize| pairs[*at].iter().all(|side| side.origin.file != instance.origin.file);
        // Also match two definitions from the same file, because users sometimes paste the
        // configurations of both nodes into one file.
        let is_pasted = |at: &usize| {
            instance.origin.node.is_none()
                && pairs[*at].len() < NODES_MAX
                && pairs[*at][0].router_id == instance.router_id
        };
        let found = identities.iter().find_map(|identity| {
            let known = positions.get(identity).copied();
            known.filter(|at| lacks_file(at) || (identity.is_address() && is_pasted(at)))
        });
        let at = found.unwrap_or(pairs.len());
        for identity in identities {
            positions.entry(identity).or_insert(at);
        }
        let Some(sides) = pairs.get_mut(at) else {
            pairs.push(vec![instance]);
            continue;
        };
        if sides[0].router_id != instance.router_id {
            let text = format!(
                "the same address has another virtual_router_id at {}, so keepalived did not pair \
                 the two instances; they are now one instance",
                sides[0].place
            );
            plan.corrected(&instance.place, text);
        }
        sides.push(instance);
    }
    pairs
}
