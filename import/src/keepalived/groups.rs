//! Matches up VRRP instances across the files of all nodes, and groups the instances that move
//! together.

use std::collections::BTreeMap;
use std::net::IpAddr;

use super::instances::{Instance, SyncGroup};
use crate::plan::Plan;
use crate::remark::RemarkKind;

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
                "the nodes differ on the sync group of '{}': it moves with '{}' on all of them",
                sides[0].name, groups[at].name
            );
            plan.remark(RemarkKind::NotUnderstood, &sides[0].place, text);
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
        plan.remark(
            RemarkKind::NotUnderstood,
            &sync[*index].place,
            format!("there is no vrrp_instance '{name}'"),
        );
    }
    groups
}

/// Collects the per-node definitions of each VRRP instance. They are matched by a common address
/// or, failing that, by router id and interface.
fn match_instances(instances: Vec<Instance>, plan: &mut Plan) -> Vec<Vec<Instance>> {
    let mut pairs: Vec<Vec<Instance>> = Vec::new();
    let mut by_address = BTreeMap::<IpAddr, usize>::new();
    let mut by_router = BTreeMap::<(String, String, bool), usize>::new();
    for instance in instances {
        let is_ipv6 = instance.addresses.first().is_some_and(|address| address.ip.is_ipv6());
        let router = (instance.router_id.clone(), instance.interface.clone(), is_ipv6);
        let lacks_file =
            |at: &usize| pairs[*at].iter().all(|side| side.origin.file != instance.origin.file);
        // Also match two definitions from the same file, because users sometimes paste the
        // configurations of both nodes into one file.
        let is_pasted = |at: &usize| {
            instance.origin.node.is_none()
                && pairs[*at].len() < NODES_MAX
                && pairs[*at][0].router_id == instance.router_id
        };
        let mut sharing =
            instance.addresses.iter().filter_map(|line| by_address.get(&line.ip).copied());
        let found = sharing.find(|at| lacks_file(at) || is_pasted(at));
        let at =
            found.or(by_router.get(&router).copied().filter(lacks_file)).unwrap_or(pairs.len());
        for line in &instance.addresses {
            by_address.entry(line.ip).or_insert(at);
        }
        by_router.entry(router).or_insert(at);
        let Some(sides) = pairs.get_mut(at) else {
            pairs.push(vec![instance]);
            continue;
        };
        if sides[0].router_id != instance.router_id {
            let text = format!(
                "the same address has another virtual_router_id at {}, so keepalived did not pair the two: they are one instance now",
                sides[0].place
            );
            plan.remark(RemarkKind::Corrected, &instance.place, text);
        }
        sides.push(instance);
    }
    pairs
}
