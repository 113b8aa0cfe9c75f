//! Invariant 28: a drill or a rolling restart does no harm, ends, and leaves nothing behind.
//!
//! - After the faults, a run ends by itself. Without faults, it ends as done and without a finding,
//!   and the cluster keeps its quorum.
//! - After a run that is done or aborted, the configuration is what it was, apart from the changes of
//!   other clients.
//! - A step takes a node down only if the other members can continue and can run its resources.
//! - A step stops no node that has a lockspace, because that would get it fenced.
//! - A step requests one fencing and starts one hook in each attempt.
//! - A host that a run has taken down starts the cluster again, whatever happens to the other nodes.
//! - A hold does not keep a service down in an idle cluster.
//!
//! Exemptions:
//! - An undisturbed run may report that the slow stop or a migration came near its timeout. They do.
//! - It may report differences from its plan if the DC has aborted a transition, as for a new promotion
//!   score. The scheduler breaks ties by the present places, so the timing of that abort decides them.
//!   The same holds if a fenced node is back before its services have failed over.
//!   After such a difference, the run stops before it interrupts a service that its plan has not shown.
//! - A promotion can give up the records of a run (invariant 3). The remaining nodes then cannot know
//!   of its last fencing or hook, and may repeat it.

use std::collections::BTreeSet;

use cib::Element;
use crmd::core::interface::Duty;
use model::NodeId;
use procedure::Effect;
use status::procedure::{Finding, Holds, Ledger, Run, State, Task, holds};

use crate::host::DaemonInstance;
use crate::setting::{Kind, RESOURCES, SLOW_RESOURCE};
use crate::state::procedures::{WAIT_MS, node_named};
use crate::world::World;

/// The time for which a phase may last after the faults. A new DC waits again.
const PHASE_MS: u64 = 180_000 + WAIT_MS;

/// The time in which a driver must remove a hold that has to go.
const RELEASE_MS: u64 = 10_000;

/// The time for which the remaining nodes may need to agree on their quorum.
const QUORUM_MS: u64 = 5_000;

/// Returns the node daemon that is the DC with the highest authority.
pub(crate) fn newest_dc(world: &World) -> Option<&DaemonInstance> {
    let daemons = world.hosts.values().filter_map(|host| host.core.as_ref());
    let dcs = daemons.filter(|daemon| daemon.core.controller().duty() == Duty::Dc);
    dcs.max_by_key(|daemon| daemon.core.consensus().authority())
}

fn may_have_lost_records(world: &World) -> bool {
    world.operator.has_given_up || world.setting.starts_alone || world.setting.splits_unfenced
}

/// Checks the rules that have a time limit.
pub(crate) fn check(world: &mut World) -> Result<(), String> {
    check_quorum(world)?;
    check_outage(world)?;
    check_promises(world)?;
    let Some(run) = world.procedures.run() else { return Ok(()) };
    let since = world.procedures.seen.phase_since.max(world.schedule.faults_end_at);
    let is_quiet = (world.calm || world.procedures.is_sheltered())
        && world.hosts.values().all(|host| !host.is_gone);
    let is_over = matches!(run.state, State::Done | State::Aborted);
    if !is_over && is_quiet && world.now > since + PHASE_MS {
        let (state, step, phase) = (run.state, run.position.step, run.position.phase);
        return Err(format!("invariant 28: the run stays {state:?} in {phase:?} of step {step}"));
    }
    let is_settled = world.schedule.idle_since.is_some_and(|idle| world.now > idle + 1_000);
    if is_settled && !world.calm && world.procedures.drivers.is_empty() {
        check_configuration(world)?;
    }
    Ok(())
}

fn check_quorum(world: &mut World) -> Result<(), String> {
    let mut daemons = world.hosts.values().filter_map(|host| host.core.as_ref());
    let is_lost =
        world.procedures.is_undisturbed_run() && !daemons.any(|daemon| daemon.core.view().quorate);
    let since = &mut world.procedures.seen.without_quorum_since;
    *since = is_lost.then(|| since.unwrap_or(world.now));
    match since.is_some_and(|since| world.now > since + QUORUM_MS) {
        true => Err("invariant 28: an undisturbed run has cost the quorum".to_owned()),
        false => Ok(()),
    }
}

/// Checks that the scheduler would not start a stopped resource if the holds were gone.
fn check_outage(world: &mut World) -> Result<(), String> {
    let is_able = |daemon: &&DaemonInstance| {
        daemon.core.controller().is_idle()
            && !daemon.core.is_leaving()
            && holds::has_any(daemon.core.store().committed())
    };
    let is_down = |id: &&str| world.all_hosts().all(|(_, host)| !host.active.contains(*id));
    let down: Vec<&str> = world.setting.resources().into_iter().filter(is_down).collect();
    let is_sound = world.hosts.values().all(|host| host.hang.is_none());
    let is_due = !down.is_empty() && is_sound && world.schedule.faults_end_at <= world.now;
    let dc = newest_dc(world).filter(is_able).filter(|_| is_due);
    let since = dc.map(|_| world.procedures.seen.outage_since.unwrap_or(world.now));
    let Some(dc) = dc.filter(|_| since.is_some_and(|since| world.now > since + RELEASE_MS)) else {
        world.procedures.seen.outage_since = since;
        return Ok(());
    };
    let starts = |document: &Element| -> Result<BTreeSet<String>, String> {
        let plan = crate::scheduler::plan(document, world.wall(dc.core.settings().me))?;
        let keys = plan.graph.descendants().filter_map(|action| action.get("operation_key"));
        Ok(keys.filter_map(|key| key.strip_suffix("_start_0")).map(str::to_owned).collect())
    };
    let mut document = dc.core.document();
    let held = starts(&document).unwrap_or_default();
    Holds::default().write(&mut document);
    let released = starts(&document).unwrap_or_default();
    world.procedures.seen.outage_since = None;
    match down.iter().find(|id| released.contains(**id) && !held.contains(**id)) {
        Some(id) => Err(format!("invariant 28: a hold keeps {id} down")),
        None => Ok(()),
    }
}

/// Checks the end of a run that nothing has disturbed.
pub(crate) fn check_success(world: &World, run: &Run) -> Result<(), String> {
    let is_true = |finding: &Finding| match finding {
        Finding::NearTimeout { operation, .. } => {
            operation.resource == SLOW_RESOURCE || operation.action == "migrate_to"
        }
        Finding::PlanChanged { .. } => run.findings().any(Finding::is_difference),
        other => other.is_difference() && world.procedures.seen.has_replanned,
    };
    let findings: Vec<&Finding> = run.findings().filter(|finding| !is_true(finding)).collect();
    match (run.state == State::Done || run.surprise.is_some()) && findings.is_empty() {
        true => Ok(()),
        false => Err(format!(
            "invariant 28: an undisturbed {} ends as {:?} with {findings:?}",
            run.plan.kind, run.state
        )),
    }
}

/// Records that `action` begins, and fails if it has begun before.
pub(crate) fn check_once(world: &mut World, action: String) -> Result<(), String> {
    match world.procedures.seen.begun.replace(action) {
        Some(action) if !may_have_lost_records(world) => {
            Err(format!("invariant 28: {action} begins twice"))
        }
        Some(_) | None => Ok(()),
    }
}

/// Checks an effect on which the driver of `node` has decided. Only the members and the
/// configuration that this node knows count, because no driver can foresee a fault.
pub(crate) fn check_effect(
    world: &mut World,
    node: NodeId,
    ledger: &Ledger,
    effect: &Effect,
) -> Result<(), String> {
    let (Effect::Stop(name) | Effect::Fence(name)) = effect else { return Ok(()) };
    let (target, Some(run)) = (node_named(name), ledger.current()) else { return Ok(()) };
    if matches!(effect, Effect::Fence(_)) {
        let (time, step, attempt) =
            (run.start_time.unix_ms(), run.position.step, run.position.attempt);
        check_once(world, format!("the fencing {time}-{step}-{attempt} of {name}"))?;
    }
    let Some(daemon) = &world.hosts[&node].core else { return Ok(()) };
    let others: Vec<NodeId> =
        daemon.core.view().members.keys().copied().filter(|id| *id != target).collect();
    let lowers_quorum = matches!(world.setting.kind, Kind::LastManStanding | Kind::Lms);
    if others.is_empty() || (2 * others.len() < world.hosts.len() && !lowers_quorum) {
        return Err(format!("invariant 28: {effect:?} leaves only {others:?}"));
    }
    let is_loaded =
        matches!(run.step().map(|step| &step.task), Some(Task::Fence { is_emptied: false, .. }));
    let lockspaces = daemon.live_info(world.daemon_clocks(node)).lockspaces;
    if let Some(one) = lockspaces.iter().find(|one| one.has_member(name) && !is_loaded) {
        return Err(format!("invariant 28: {effect:?} hits a member of {}", one.name));
    }
    let active = &world.hosts[&target].active;
    let Some(resource) = RESOURCES.into_iter().find(|id| active.contains(*id)) else {
        return Ok(());
    };
    let can_take_over = |other: &NodeId| {
        let standby = daemon.core.store().committed().find_id(&format!("nodes-{other}-standby"));
        world.setting.arbitrator != Some(*other)
            && standby.is_none_or(|one| one.get("value") != Some("on"))
    };
    match is_loaded && (others.iter().any(can_take_over) || !world.remote_hosts.is_empty()) {
        true => Ok(()),
        false => Err(format!("invariant 28: {effect:?} takes {resource} down")),
    }
}

/// Checks that no host stays stopped because of a run.
fn check_promises(world: &World) -> Result<(), String> {
    let mut hosts = world.procedures.hosts.iter();
    match hosts.find(|(_, host)| host.stopped_since.is_some() && host.comeback.is_none()) {
        Some((node, _)) => {
            Err(format!("invariant 28: the run has left the cluster on n{node} stopped"))
        }
        None => Ok(()),
    }
}

/// Returns a line for each element of a configuration that no other client changes.
fn elements(document: &Element) -> BTreeSet<String> {
    fn collect(element: &Element, path: &str, lines: &mut BTreeSet<String>) {
        let id = element.id().unwrap_or_default();
        let is_of_client = id.starts_with("nodes-")
            || ["-meta", "-options", "-moved", "-banned"].iter().any(|end| id.ends_with(end));
        if !is_of_client {
            let attributes: BTreeSet<(&str, &str)> = element.attributes().collect();
            lines.insert(format!("{path}/{} {attributes:?}", element.name()));
            element.children().for_each(|child| collect(child, &format!("{path}/{id}"), lines));
        }
    }
    let mut lines = BTreeSet::new();
    document.child("configuration").into_iter().for_each(|all| collect(all, "", &mut lines));
    lines
}

/// Saves the configuration of `node`, unless a run has begun before.
pub(crate) fn note_configuration(world: &mut World, node: NodeId) {
    let daemon = world.hosts[&node].core.as_ref();
    let present = daemon.map(|daemon| elements(daemon.core.store().committed()));
    let saved = &mut world.procedures.seen.configuration;
    *saved = saved.take().or(present);
}

/// Checks that a run that is done or aborted has left the configuration as it was.
pub(crate) fn check_configuration(world: &World) -> Result<(), String> {
    let Some((before, dc)) = world.procedures.seen.configuration.as_ref().zip(newest_dc(world))
    else {
        return Ok(());
    };
    let state = dc.core.procedures().current().map(|run| run.state);
    if !matches!(state, None | Some(State::Done | State::Aborted)) {
        return Ok(());
    }
    match elements(dc.core.store().committed()).symmetric_difference(before).next() {
        Some(line) => Err(format!("invariant 28: the configuration differs after the run: {line}")),
        None => Ok(()),
    }
}
