//! Invariant 13: quorum means that the cluster can act. A stable partition that has quorum and
//! working fencing has a DC within a bounded time.
//!
//! A partition is stable while its members agree on the view, run without a pause or a hang, and
//! reach each other. The time limit restarts with every fault, including a failure of a fence
//! device.
//!
//! Exemptions, because the partition cannot confirm that the missing nodes are off:
//! - The fence devices always fail, or a member's copy of the configuration has none yet and does
//!   not disable fencing.
//! - The cluster has only watchdogs, the members are no majority of the voters, and `have-watchdog` is
//!   not set or the log has no watchdog for a missing node. A host whose sbd has not reported yet looks
//!   like a host without sbd.
//! - The same, if the log lacks a missing node's last boot under `no-quorum-policy=ignore`. sbd guards
//!   a boot only from its first quorum, and this policy permits unrecorded starts before that. A boot
//!   that has lost its power therefore looks like one that is cut off and serves.
//! - A missing voter was removed from `corosync.conf`, and the status advises a recovery. That voter
//!   may have committed changes with another missing one. The log follows the file, which may be
//!   edited by hand, so a removal lowers the majority only once it is committed. See below.
//! - Maintenance mode prevents fencing.
//! - A member is cut off from the storage or from sbd's disk, through which it would fence.
//!
//! A member with a full disk cannot store the entries of an election. One that knows that it was
//! given up elects nobody, because the changes of the promoted node would be lost. Booted nodes
//! elect nobody while the cluster is in service on an absent node. [`service_holds`] limits that wait.
//!
//! `two_node` gives a node quorum as soon as it hears its peer, as in corosync. If the peer is lost
//! before they have compared their logs, a peer with the same log looks like one that has acknowledged
//! changes alone. To continue would break invariant 3, so the node must advise `pcs quorum unblock`,
//! unless `wait_for_all=0` gives those changes up or the node has no log at all. With power fencing, a
//! crash of its daemon is no such reason, because the peer continues only after it has ended this boot.
//! If the peer is lost before the node has the result of its own unfencing, the node must advise the
//! command even with `wait_for_all=0` or after a comparison. A storage device decides a race only
//! because the loser can no longer use it. An unfencing at an unknown time may have undone the peer's
//! cut, so this node's fencing could succeed although the peer has already acknowledged changes alone.
//! A readmission in the log does not help, because it is recorded before the unfencing begins.
//!
//! `pcs cluster node remove` stops the node, destroys its files, and writes and reloads
//! `corosync.conf`. The DC proposes the voter's removal as soon as it has reloaded. If n3 of three
//! nodes is removed, and n2 is lost between the stop and that commit, n1 waits for n2 or a command:
//! - With the old file, n1 has one of three votes, as in corosync, and advises `pcs quorum recover`.
//! - With the new file, `two_node` would give n1 quorum in corosync. But n1 is one of three voters, so
//!   it has no quorum and advises `pcs quorum unblock`.
//!
//! Both commands fence n2 first. They give up only changes that n2 and n3 had committed without n1.
//! A commit before the new file is written would only move the wait from the second case to the
//! first, because n1 needs both the commit and the new file to continue alone. A removal
//! without a DC cannot commit first at all.

use std::collections::BTreeMap;

use crmd::core::interface::Duty;
use membership::core::log_claim::Share;
use model::{NodeId, View};
use node::core::NodeCore;
use status::live::WayBack;
use stonithd::core::{Action, State};

use super::service_holds;
use crate::setting::Fencing;
use crate::state::partitions::Leaderless;
use crate::world::World;

/// The maximum time without a DC. It allows for two slow fencings, one after the other.
const LIMIT_MS: u64 = 45_000;

/// Checks that no stable partition with quorum has been without a DC for too long.
pub(crate) fn check(world: &mut World) -> Result<(), String> {
    let (now, faults) = (world.now, world.causes.faults());
    let mut before = std::mem::take(&mut world.leaderless);
    before.since.retain(|_, _| before.faults == faults);
    let mut since = BTreeMap::new();
    for (node, host) in &world.hosts {
        let Some(view) = host.core.as_ref().map(|daemon| daemon.core.view()) else { continue };
        if view.lowest() != Some(*node) || !view.quorate || !must_elect(world, view) {
            continue;
        }
        let known = before.since.get(node).filter(|(number, _)| *number == view.number);
        let began = known.map_or(now, |(_, began)| *began);
        if now - began > LIMIT_MS {
            let members: Vec<u32> = view.members.keys().map(|id| id.0).collect();
            return Err(format!(
                "invariant 13: {members:?} have had quorum for {} s, but no DC",
                LIMIT_MS / 1_000
            ));
        }
        since.insert(*node, (view.number, began));
    }
    world.leaderless = Leaderless { since, faults };
    Ok(())
}

/// Returns `true` if the partition `view` has no DC, although it is stable and can fence.
fn must_elect(world: &World, view: &View) -> bool {
    let fencing = world.setting.fencing;
    let can_fence = fencing.works() && world.devices_fail_until <= world.now;
    let ends_boot = fencing.works() && fencing != Fencing::Storage;
    let is_ready = |node: &NodeId| {
        let Some(host) = world.hosts.get(node) else { return false };
        let Some(daemon) = &host.core else { return false };
        let may_be_outdated = daemon.conf.is_two_node(&world.setting)
            && view.members.len() == 1
            && match daemon.core.way_back() {
                Some(WayBack::Unblock) => {
                    let remembers_peer = host.crashed_as_survivor && ends_boot;
                    let starts_alone = world.setting.starts_alone && fencing.works();
                    let may_continue = starts_alone || has_half(&daemon.core);
                    !remembers_peer
                        && (!may_continue || lacks_result_of_unfencing(&daemon.core, fencing))
                }
                _ => daemon.core.consensus().voters().is_empty(),
            };
        daemon.core.view() == view
            && !may_be_outdated
            && daemon.core.controller().duty() != Duty::Dc
            && !daemon.core.is_leaving()
            && !is_set(&daemon.core, "maintenance-mode")
            && daemon.core.consensus().superseded_by().is_none()
            && service_holds::held_for(&daemon.core).is_none()
            && daemon.frozen_until.max(daemon.stalled_until) <= world.now
            && match fencing {
                Fencing::Watchdog => {
                    daemon.core.consensus().has_voter_majority() || knows_watchdogs(&daemon.core)
                }
                Fencing::Disabled => is_set_to(&daemon.core, "stonith-enabled", "false"),
                _ => !daemon.core.fencer().devices().is_empty(),
            }
            && host.hang.is_none()
            && !host.disk.has_failed
            && host.cut_off_at.is_none()
            && host.sbd.disk_lost_until <= world.now
            && view.members.keys().all(|other| !world.is_blocked(*node, *other))
    };
    (can_fence || fencing == Fencing::Disabled)
        && !view.members.keys().any(|node| world.misses_removed_voter(*node))
        && world.client.configured
        && world.causes.lets_resources_stop()
        && view.members.keys().all(is_ready)
}

/// Returns `true` if the last fence action that `core` knows for its own node is an unfencing that
/// has not succeeded, or has cut this boot off from the storage.
fn lacks_result_of_unfencing(core: &NodeCore, fencing: Fencing) -> bool {
    let (records, settings) = (core.fencer().records(), core.settings());
    let last = records.iter().rfind(|one| one.request.target.node == Some(settings.me));
    last.is_some_and(|one| match one.request.action == Action::On {
        true => one.state != State::Done,
        false => {
            fencing == Fencing::Storage
                && one.state == State::Done
                && one.request.target.boot == Some(settings.boot)
        }
    })
}

/// Returns `true` if `core` is one of two voters, and has met the other one.
pub(crate) fn has_half(core: &NodeCore) -> bool {
    core.consensus()
        .claim()
        .is_some_and(|claim| claim.judge(&[core.settings().me]).share == Share::Half)
}

fn is_set(core: &NodeCore, property: &str) -> bool {
    is_set_to(core, property, "true")
}

fn is_set_to(core: &NodeCore, property: &str, value: &str) -> bool {
    let mut pairs = core.store().committed().descendants();
    pairs.any(|pair| pair.get("name") == Some(property) && pair.get("value") == Some(value))
}

/// Returns `true` if `core` may rely on the watchdogs of all missing nodes.
pub(crate) fn knows_watchdogs(core: &NodeCore) -> bool {
    let (guaranteed, settings) = (core.fencer().self_fencing_nodes(), core.settings());
    // With `no-quorum-policy=ignore`, a boot that the log does not know may have started resources.
    let is_boot_known = |node: &NodeId| {
        let boot = core.controller().boot_to_fence(*node);
        !is_set_to(core, "no-quorum-policy", "ignore")
            || core.store().records().get(node).is_some_and(|record| record.boot == boot)
    };
    let is_covered = |node: &NodeId| {
        core.view().members.contains_key(node)
            || settings.arbitrators.contains(node)
            || (guaranteed.contains(&core.name_of(*node)) && is_boot_known(node))
    };
    is_set(core, "have-watchdog") && settings.nodelist.keys().all(is_covered)
}
