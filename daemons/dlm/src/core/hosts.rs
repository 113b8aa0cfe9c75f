//! Keeps the kernel's list of hosts equal to that of the table.
//!
//! Replacing or removing a host closes the kernel's connection to it, and marks its memberships as
//! failed. So this happens only on evidence that is newer than the host, never because of a table
//! that is outdated.

use model::NodeId;
use model::lockspace::Host;

use super::interface::Effect;
use super::link::Cluster;
use super::report::Phase;
use super::saved::{Saved, SavedLockspace};

/// Updates the hosts. All lockspaces that contain a removed or replaced host must be stopped.
///
/// With `repeat`, also adds the unchanged hosts, which an earlier run may have saved but not made.
pub(super) fn update(saved: &mut Saved, cluster: &Cluster, repeat: bool, out: &mut Vec<Effect>) {
    let table = &cluster.table;
    // The log can be replaced while the first joins wait, and its changes then count anew. No other
    // kernel knows this one yet, so the hosts can simply follow the table.
    let is_unknown = |one: &SavedLockspace| one.phase == Phase::Joining && one.confirmed == 0;
    let is_first_join = !saved.lockspaces.is_empty() && saved.lockspaces.values().all(is_unknown);
    let is_outdated = |node: NodeId, known: &Host| match table.hosts().get(&node) {
        _ if node == cluster.me => known.address != cluster.address && saved.lockspaces.is_empty(),
        host if is_first_join => host != Some(known),
        Some(host) => host.since > known.since,
        None => table.change() > known.since,
    };
    let outdated = saved.hosts.iter().filter(|(node, known)| is_outdated(**node, known));
    let outdated: Vec<NodeId> = outdated.map(|(node, _)| *node).collect();
    for node in &outdated {
        saved.hosts.remove(node);
        out.push(Effect::RemoveHost(*node));
    }
    let own = (cluster.me, Host { boot: cluster.boot, address: cluster.address, since: 0 });
    let peers = table.hosts().iter().filter(|_| !saved.lockspaces.is_empty());
    let mut added = Vec::new();
    for (node, host) in [own].into_iter().chain(peers.map(|(node, host)| (*node, *host))) {
        saved.hosts.entry(node).or_insert_with(|| {
            added.push(node);
            host
        });
    }
    if !outdated.is_empty() || !added.is_empty() {
        out.push(Effect::Save(Box::new(saved.clone())));
    }
    for (node, host) in saved.hosts.iter().filter(|(node, _)| repeat || added.contains(node)) {
        let (node, address) = (*node, host.address);
        out.push(Effect::AddHost { node, address, is_local: node == cluster.me });
    }
}

/// Removes all other hosts before the first lockspace joins. They may stem from a log that has been
/// replaced since.
pub(super) fn forget_peers(saved: &mut Saved, out: &mut Vec<Effect>) {
    saved.hosts.retain(|node, host| {
        let is_local = host.since == 0;
        if !is_local {
            out.push(Effect::RemoveHost(*node));
        }
        is_local
    });
}
