//! Invariant 17: no lockspace runs without a former member that has neither left in order nor is
//! off.
//!
//! The checks read the kernels and the power of all hosts. A kernel may start a lockspace only if:
//! - Each kernel that it leaves out has released the lockspace, has stopped it in order to leave, is
//!   off, or is cut off from the storage. The last kind does not get the storage back. Neither does
//!   a kernel that leaves another one out while it is itself cut off.
//! - The `comms` directory of each failed member was removed or made again. Otherwise no journal is
//!   replayed.
//! - The same holds for each member that has withdrawn, or that member was removed with
//!   `release_recover`. The kernel ignores that flag if the member is back at the same start.
//! - The directories of each live member are still the same.
//! - No member still runs an older start, or has kept running since this kernel's last start.
//!
//! A lockspace stops soon after a member has left the node's view, and a node with a lockspace is
//! never recorded as clean. After the faults, all programs have their answers and all lockspaces run.
//!
//! Exemptions:
//! - The time limit for the stop does not run while a daemon is paused or hangs. The node cannot act
//!   then, and the others do not start without it.
//! - A kernel that is cut off from the storage need not replay a journal, because it cannot write.
//! - Old kernels replay the journal of a withdrawn member among themselves, without the daemon.
//! - A join may be refused with fencing switched off, on an arbitrator, on a node that may be
//!   fenced, and before the log has the feature level. That last refusal may arrive 1 s after the
//!   level was raised, or after a pause of the node, which delays it.
//! - A boot that was expelled stays refused, even with its storage back. The others have recovered
//!   the locks that its kernel may still hold.
//! - A log that was given up has its own records and change numbers. So a clean record counts only
//!   in logs on the node's own side of a promotion, and not on a node that waits for the winning
//!   log.
//! - After a recovery command, a kernel that was left out no longer counts as failed once a start
//!   lists it again, because only a given-up log may have left it out. It still does not get the
//!   storage back.

use std::collections::BTreeMap;

use crmd::core::entry::RecordState;
use crmd::core::interface::Duty;
use dlm::core::link::Refusal;
use dlm::core::report::Pause;
use model::NodeId;
use node::core::NodeCore;
use node::core::store::FEATURE_LEVEL;

use crate::host::Host;
use crate::kernel::{Lockspace, Member, Program};
use crate::setting::{Fencing, Kernels};
use crate::world::World;

/// The time within which a lockspace must stop after a member has left the view.
const STOP_LIMIT_MS: u64 = 750;

/// The time within which the DC's refusal reaches the program.
const REFUSAL_TRANSIT_MS: u64 = 1_000;

type Hosts = BTreeMap<NodeId, Host>;

fn lockspace<'a>(hosts: &'a Hosts, node: NodeId, name: &str) -> Option<&'a Lockspace> {
    hosts.get(&node)?.dlm.kernel.lockspaces.get(name)
}

fn lockspace_mut<'a>(hosts: &'a mut Hosts, node: NodeId, name: &str) -> Option<&'a mut Lockspace> {
    hosts.get_mut(&node)?.dlm.kernel.lockspaces.get_mut(name)
}

/// Starts a lockspace in the kernel of `node`, and checks that this is safe.
pub(crate) fn start(
    world: &mut World,
    node: NodeId,
    name: &str,
    change: u64,
) -> Result<(), String> {
    // The I/O layer starts no lockspace that lacks its number.
    if lockspace(&world.hosts, node, name).is_none_or(|one| one.id.is_none()) {
        return Ok(());
    }
    let former = world.host(node).dlm.kernel.start(node, name, change);
    former
        .and_then(|former| {
            exclude_others(world, node, name)?;
            check_former_members(world, node, name, &former)?;
            readmit_members(world, node, name);
            meet_members(&mut world.hosts, node, name)
        })
        .map_err(|why| format!("invariant 17: n{node} starts {name}, but {why}"))
}

/// Checks the kernels that have the lockspace and are no members of the start on `node`.
fn exclude_others(world: &mut World, node: NodeId, name: &str) -> Result<(), String> {
    let Some(own) = lockspace(&world.hosts, node, name) else { return Ok(()) };
    let (members, change) = (own.members.clone(), own.change);
    let has_storage = world.host(node).has_storage;
    let mut is_outside = false;
    for (other, host) in world.hosts.iter_mut().filter(|(id, _)| !members.contains_key(id)) {
        let Some(theirs) = host.dlm.kernel.lockspaces.get_mut(name) else { continue };
        // A kernel that has joined in a later change is no former member.
        let is_former = theirs.change < change || theirs.members.contains_key(&node);
        if !theirs.may_hold_locks() || !is_former {
            continue;
        }
        if host.has_storage && has_storage {
            return Err(format!("its former member n{other} has neither left nor is fenced"));
        }
        if host.has_storage {
            is_outside = true;
        } else {
            theirs.is_excluded = true;
            world.lockspaces.failed.insert(theirs.instance);
        }
    }
    if let Some(own) = lockspace_mut(&mut world.hosts, node, name).filter(|_| is_outside) {
        own.is_excluded = true;
    }
    Ok(())
}

/// Checks that the kernel of `node` draws the right conclusion about each previous member.
fn check_former_members(
    world: &mut World,
    node: NodeId,
    name: &str,
    former: &BTreeMap<NodeId, Member>,
) -> Result<(), String> {
    let (Some(host), Some(own)) = (world.hosts.get(&node), lockspace(&world.hosts, node, name))
    else {
        return Ok(());
    };
    for (other, known) in former {
        let Some(instance) = known.instance else { continue };
        let member = own.members.get(other);
        let is_kept = member.is_some_and(|member| member.directory == known.directory);
        let has_comm = host.dlm.kernel.comms.get(other).is_some_and(|c| c.identity == known.comm);
        if world.lockspaces.failed.contains(&instance) {
            // A node that a given-up partition has cut off from the storage can replay nothing.
            if !is_kept && has_comm && host.has_storage {
                return Err(format!("comms/{other} has stayed, so no journal is replayed"));
            }
            world.counts.journal_replays += u64::from(!is_kept);
            continue;
        }
        let withdrawal = world.lockspaces.withdrawn.get(&instance);
        let needs_replay =
            withdrawal.is_some_and(|is_new| *is_new || world.setting.has_new_kernel(node));
        let is_flagged = member.is_none() && host.dlm.kernel.flagged.contains(&known.directory);
        if needs_replay && !is_kept && has_comm && !is_flagged && host.has_storage {
            return Err(format!("the journal of the withdrawn member n{other} is not replayed"));
        }
        let theirs = lockspace(&world.hosts, *other, name);
        let is_live = theirs.is_some_and(|one| one.instance == instance && one.may_hold_locks());
        // `exclude_others` keeps the storage from a kernel that leaves a live member out.
        let is_left_out = member.is_none() && own.is_excluded;
        if is_live && !is_left_out && !(is_kept && has_comm) {
            return Err(format!("a directory of the live member n{other} was made again"));
        }
    }
    Ok(())
}

/// Forgets the failure of the members that only a log that was given up has left out. They still
/// must not get the storage back.
fn readmit_members(world: &mut World, node: NodeId, name: &str) {
    let own = lockspace(&world.hosts, node, name).filter(|_| world.operator.has_given_up);
    for other in own.into_iter().flat_map(|own| own.members.keys()) {
        if let Some(theirs) = lockspace(&world.hosts, *other, name) {
            world.lockspaces.failed.remove(&theirs.instance);
        }
    }
}

/// Lets the kernel of `node` recover with each member that runs, and checks that they agree.
fn meet_members(hosts: &mut Hosts, node: NodeId, name: &str) -> Result<(), String> {
    let Some(own) = lockspace(hosts, node, name) else { return Ok(()) };
    let (members, change, instance) = (own.members.clone(), own.change, own.instance);
    for other in members.keys().copied().filter(|other| *other != node) {
        let Some(theirs) = lockspace(hosts, other, name).filter(|one| one.is_running) else {
            continue;
        };
        // A member that has left and joined again can be ahead. It does not list this node then.
        if theirs.change > change && !theirs.members.contains_key(&node) {
            continue;
        }
        if theirs.change != change || !theirs.members.keys().eq(members.keys()) {
            return Err(format!("n{other} still runs change {}, not {change}", theirs.change));
        }
        for (here, there, instance) in [(node, other, theirs.instance), (other, node, instance)] {
            let member =
                lockspace_mut(hosts, here, name).and_then(|one| one.members.get_mut(&there));
            let Some(member) = member else { continue };
            if std::mem::replace(&mut member.has_met, true) {
                return Err(format!("n{here} has not stopped since the last start of n{there}"));
            }
            if *member.instance.get_or_insert(instance) != instance {
                return Err(format!(
                    "n{here} keeps the locks of an earlier membership of n{there}"
                ));
            }
        }
    }
    Ok(())
}

/// Checks that `node` has closed no connection that a running lockspace uses.
pub(crate) fn check_host_removal(hosts: &Hosts, node: NodeId, other: NodeId) -> Result<(), String> {
    let mut all = hosts.get(&node).into_iter().flat_map(|host| &host.dlm.kernel.lockspaces);
    match all.find(|(_, one)| one.is_running && one.members.contains_key(&other)) {
        Some((name, _)) => {
            Err(format!("invariant 17: n{node} removes comms/{other} while {name} runs with it"))
        }
        None => Ok(()),
    }
}

/// Checks that `node` has a cause to ask for its fencing after a leave.
pub(crate) fn check_fencing_request(world: &World, node: NodeId) -> Result<(), String> {
    let may_have_withdrawn = world.hosts.get(&node).is_some_and(|host| host.dlm.may_have_withdrawn);
    let setting = &world.setting;
    if may_have_withdrawn && setting.kernels == Kernels::Mixed && setting.has_new_kernel(node) {
        return Ok(());
    }
    Err(format!("invariant 17: n{node} asks to be fenced, but no journal needs that"))
}

/// Checks that the refusal of a join on `node` has a cause.
pub(crate) fn check_refusal(world: &World, node: NodeId, reason: &Refusal) -> Result<(), String> {
    let is_cut_off = world.hosts.get(&node).is_some_and(|host| host.cut_off_at.is_some());
    let is_justified = match reason {
        Refusal::FencingDisabled => world.setting.fencing == Fencing::Disabled,
        Refusal::Arbitrator => world.setting.arbitrator == Some(node),
        Refusal::OlderNodes(_) => {
            // A refusal waits for a node that is paused.
            let resumed_at = world.hosts.get(&node).map_or(0, |host| {
                let daemon = host.core.as_ref().map(|one| one.frozen_until.max(one.stalled_until));
                host.dlm.frozen_until.max(daemon.unwrap_or(0))
            });
            let sent_by = world.lockspaces.lacked_level_at.max(resumed_at);
            lacks_level(&world.hosts) || world.now < sent_by + REFUSAL_TRANSIT_MS
        }
        // A boot that was expelled stays refused, even if it has its storage back.
        Refusal::Fenced if was_expelled(&world.hosts, node) => true,
        Refusal::Fenced | Refusal::NotMember => {
            // A command can begin a join while the node restarts its daemon or leaves.
            is_cut_off
                || world.causes.is_affected(node)
                || world.causes.has_slight_and_other_fault(node)
        }
        Refusal::AddressChanged => false,
        Refusal::LinkDown => world.counts.link_losses > 0,
    };
    if is_justified {
        return Ok(());
    }
    Err(format!("invariant 17: a join on n{node} is refused without a cause: {reason}"))
}

fn was_expelled(hosts: &Hosts, node: NodeId) -> bool {
    hosts.get(&node).is_some_and(|host| {
        let table = host.core.as_ref().map(|daemon| daemon.core.store().lockspaces());
        table.is_some_and(|table| table.expelled().any(|one| one == (node, host.boot)))
    })
}

/// Returns `true` if the log of a DC lacks the feature level for lockspaces.
fn lacks_level(hosts: &Hosts) -> bool {
    let cores = hosts.values().filter_map(|host| Some(&host.core.as_ref()?.core));
    let mut dcs = cores.filter(|core| core.controller().duty() == Duty::Dc);
    dcs.any(|core| core.store().feature_level() < FEATURE_LEVEL)
}

/// Checks the rules that hold at all times.
pub(crate) fn check(world: &mut World) -> Result<(), String> {
    let (hosts, now) = (&mut world.hosts, world.now);
    if lacks_level(hosts) {
        world.lockspaces.lacked_level_at = now;
    }
    hosts.iter_mut().try_for_each(|(node, host)| check_stop(*node, host, now))?;
    for (node, host) in hosts.iter() {
        for (name, one) in host.dlm.kernel.lockspaces.iter().filter(|(_, one)| one.may_hold_locks())
        {
            if one.is_excluded && host.has_storage {
                return Err(format!(
                    "invariant 17: n{node} is unfenced while it has {name}, which has run without it"
                ));
            }
            // The changes of a log that was given up have numbers of their own.
            let is_given_up =
                |core: &NodeCore| core.consensus().generation() < world.operator.promotion;
            let side = host.core.as_ref().is_some_and(|daemon| is_given_up(&daemon.core));
            let cores = hosts.values().filter_map(|host| Some(&host.core.as_ref()?.core));
            // A node that waits for a copy of the winning log still shows the records of its own.
            let cores = cores.filter(|core| core.consensus().has_copy());
            let stores = cores.filter(|core| is_given_up(core) == side).map(NodeCore::store);
            // A copy of the log from before the start can have the record of an earlier stop.
            let mut current = stores.filter(|store| store.lockspaces().change() >= one.change);
            if current.any(|store| {
                let record = store.records().get(node);
                record.is_some_and(|r| r.boot == host.boot && r.state == RecordState::Clean)
            }) {
                return Err(format!("invariant 17: n{node} is recorded as clean, but has {name}"));
            }
        }
        let report = host.core.as_ref().and_then(|daemon| daemon.core.dlm_report());
        let mut reported = report.into_iter().flat_map(|report| &report.lockspaces);
        if let Some((name, _)) = reported.find(|(_, one)| one.pause == Some(Pause::Expelled))
            && host.has_storage
            && host.dlm.kernel.lockspaces.get(name).is_some_and(Lockspace::may_hold_locks)
        {
            return Err(format!("invariant 17: n{node} is expelled from {name}, but not fenced"));
        }
    }
    Ok(())
}

/// Checks that no lockspace on `host` keeps running with a member that the node has lost.
fn check_stop(node: NodeId, host: &mut Host, now: u64) -> Result<(), String> {
    let daemon = host.core.as_ref();
    let paused_until = daemon.map_or(0, |daemon| daemon.frozen_until.max(daemon.stalled_until));
    let is_paused = paused_until.max(host.dlm.frozen_until) > now;
    let view = daemon.map(|daemon| daemon.core.view());
    let is_lost = |other: &&NodeId| view.is_none_or(|view| !view.members.contains_key(other));
    for (name, one) in host.dlm.kernel.lockspaces.iter_mut().filter(|(_, one)| one.is_running) {
        let Some(lost) = one.members.keys().find(is_lost).filter(|_| !is_paused) else {
            one.stale_since = None;
            continue;
        };
        if now - *one.stale_since.get_or_insert(now) > STOP_LIMIT_MS {
            return Err(format!(
                "invariant 17: n{node} has lost n{lost}, but does not stop {name}"
            ));
        }
    }
    Ok(())
}

/// Checks that no program waits, and that each lockspace runs in all kernels that have it and has
/// exactly these members, also in the log.
pub(crate) fn check_running(hosts: &Hosts) -> Result<(), String> {
    let mut holders: BTreeMap<&String, Vec<NodeId>> = BTreeMap::new();
    for (node, host) in hosts {
        if host.dlm.saved.is_some() && host.dlm.daemon.as_ref().is_none_or(|one| one.link.is_none())
        {
            return Err(format!("n{node} has no connected dlm_controld"));
        }
        host.dlm
            .kernel
            .lockspaces
            .keys()
            .for_each(|name| holders.entry(name).or_default().push(*node));
    }
    for (node, host) in hosts {
        for (name, one) in &host.dlm.kernel.lockspaces {
            let members: Vec<NodeId> = one.members.keys().copied().collect();
            let has_met_all = one.members.iter().all(|(id, member)| id == node || member.has_met);
            if one.program != Program::Joined || !one.is_running || !has_met_all {
                let report = host.dlm.daemon.as_ref().map(|daemon| daemon.core.report());
                return Err(format!(
                    "{name} is {:?} on n{node} and waits: {report:?}",
                    one.program
                ));
            }
            if holders.get(name) != Some(&members) {
                return Err(format!("{name} runs on n{node} with the members {members:?}"));
            }
        }
        let Some(daemon) = &host.core else { continue };
        let logged = daemon.core.store().lockspaces().lockspaces().iter();
        let logged: BTreeMap<&String, Vec<NodeId>> =
            logged.map(|(name, one)| (name, one.members.keys().copied().collect())).collect();
        if logged != holders {
            return Err(format!(
                "the log of n{node} has the lockspaces {logged:?}, not {holders:?}"
            ));
        }
    }
    Ok(())
}
