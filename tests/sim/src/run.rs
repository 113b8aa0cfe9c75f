//! Runs the simulation for one seed: first a phase with random faults, then a phase without faults
//! in which the cluster must become healthy.

use std::panic::{AssertUnwindSafe, catch_unwind};

use model::Safeguard;

use crate::counts::Counts;
use crate::invariants::{
    convergence, health, kept_writes, lockspaces, monitors, problems_end, procedures, way_back,
};
use crate::protection::Protection;
use crate::world::World;

/// The simulated duration of one simulation step. Each step may inject a fault.
pub(crate) const STEP_MS: u64 = 40;

/// The factor by which the phase with faults is longer while a cluster grows and shrinks.
const RESIZING_FACTOR: u64 = 3;

/// The same factor until the first drill or rolling restart has ended.
const PROCEDURE_FACTOR: u64 = 2;

/// The maximum time that a cluster may take to become healthy after the last fault. Recovery from a
/// hung member takes longest, and invariant 10 sets the limit for it.
const RECOVERY_TIMEOUT_MS: u64 = 180_000;

/// The time for which the cluster must stay healthy to count as recovered.
const STEADY_MS: u64 = 1_000;

/// The interval between health checks.
const CHECK_INTERVAL_MS: u64 = 250;

/// The parameters of a simulation run.
#[derive(Clone, Copy, Debug)]
pub struct RunOptions {
    /// The seed that determines the cluster and all random events.
    pub seed: u64,
    /// The number of simulation steps during which faults are injected.
    pub steps: u64,
    /// The safety mechanism to disable on purpose, if any, to test that the invariant checks
    /// notice.
    pub removed: Option<Protection>,
    /// `true` to record the event log.
    pub trace: bool,
}

/// The result of a simulation run.
#[derive(Debug, Default)]
pub struct Report {
    /// A description of the violated invariant, or `None` if the run passed.
    pub failure: Option<String>,
    /// The event log. It is empty unless tracing was requested.
    pub trace: Vec<String>,
    /// The number of events processed.
    pub events: u64,
    /// The numbers of elections, fencings and other events, which show what the run has exercised.
    pub counts: Counts,
    /// The number of scheduler runs.
    pub plans: u64,
    /// The number of acknowledged configuration writes.
    pub writes: usize,
    /// The simulated time from the end of the faults until the cluster was healthy.
    pub recovery_ms: u64,
}

/// Runs the simulation for one seed. A panic in a simulated daemon is reported as a failure.
pub fn run(order: RunOptions) -> Report {
    Safeguard::disable_only(order.removed.and_then(Protection::safeguard));
    let world = World::new(order.seed, order.removed, order.trace);
    let report = report(world, |world| run_phases(world, order.steps));
    Safeguard::disable_only(None);
    report
}

/// Runs `phases`, which return the duration of the recovery.
pub(crate) fn report(mut world: World, phases: impl FnOnce(&mut World) -> u64) -> Report {
    let ran = catch_unwind(AssertUnwindSafe(|| phases(&mut world)));
    let recovery_ms = ran.unwrap_or_else(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text = text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("?");
        world.record_check(Err(format!("invariant 8: a core panicked: {text}")));
        0
    });
    if world.failure.is_some() {
        note_logs(&mut world);
    }
    Report {
        failure: world.failure.take(),
        trace: world.trace.take().unwrap_or_default(),
        events: world.events,
        counts: world.counts,
        plans: world.plans,
        writes: world.client.acknowledged.len(),
        recovery_ms,
    }
}

/// Adds the state of each node's log to the trace.
fn note_logs(world: &mut World) {
    for node in world.ids() {
        let Some(daemon) = &world.host(node).core else { continue };
        let log = daemon.core.consensus();
        let line =
            format!("n{node} ends with {log:?}, learners {:?}, {:?}", log.learners(), log.claim());
        let (core, fencings) = (&daemon.core, daemon.core.fencer().records());
        let proofs = fencings.iter().filter(|one| one.proves_off()).map(|one| &one.request.target);
        let state = format!(
            "n{node} ends with the DC {:?}, the advice {:?}, the newest voter {:?}, the proofs {:?} and the records {:?}",
            core.dc(),
            core.way_back(),
            log.newest_present_voter(),
            proofs.collect::<Vec<_>>(),
            core.store().records().values(),
        );
        world.note(|| line);
        world.note(|| state);
    }
}

/// Returns the violation that the removal of `protection` causes in a seed. A violation counts only
/// if the protection guards that invariant, and if the same seed passes with the protection.
pub fn detect(protection: Protection, seed: u64, steps: u64) -> Option<String> {
    let failure = |removed| run(RunOptions { seed, steps, removed, trace: false }).failure;
    let violation = protection.matters_to(seed).then(|| failure(Some(protection)))??;
    (protection.prevents(&violation) && failure(None).is_none()).then_some(violation)
}

/// Injects faults for `steps` steps, then runs without faults until the cluster is healthy. Returns
/// the duration of that recovery in simulated milliseconds. A growing cluster then completes its way
/// back to one node.
fn run_phases(world: &mut World, steps: u64) -> u64 {
    let mut step = 0;
    while step < steps
        || (step < RESIZING_FACTOR * steps && world.must_resize())
        || (step < PROCEDURE_FACTOR * steps && world.awaits_first_run())
        || world.procedures.is_undisturbed_run()
        || world.is_awaiting_dc()
        || world.cluster_restart.is_in_progress()
    {
        step += 1;
        world.run_until(world.now + STEP_MS);
        if world.failure.is_none() {
            world.supervise();
        }
        if world.failure.is_some() {
            return 0;
        }
        world.disturb();
    }
    let recovery_ms = recover(world);
    judge_health(world);
    recovery_ms
}

/// Judges the health of the recovered cluster, and of each state that follows.
fn judge_health(world: &mut World) {
    // A cleanup may still be running.
    if world.failure.is_none() && !world.client.is_done() {
        run_until_healthy(world);
    }
    if world.failure.is_none() {
        world.record_check(health::check(world, true));
    }
    for (request, is_as_configured) in health::STAGES {
        if world.failure.is_some() {
            return;
        }
        world.client.enqueue(request);
        let settled = run_until_steady(world, health::is_stopped);
        let settled = settled.map_err(|why| format!("invariant 6: {why}"));
        world.record_check(settled.and_then(|()| health::check(world, is_as_configured)));
    }
}

/// The time in which a drill or a rolling restart must end after the faults.
const PROCEDURE_MS: u64 = 900_000;

/// Ends the faults, and returns the time until the cluster was healthy.
pub(crate) fn recover(world: &mut World) -> u64 {
    world.end_faults();
    if world.setting.loses_hosts && world.destroy_hosts() {
        run_without_destroyed_hosts(world);
    }
    run_until_procedure_ends(world);
    let calm_at = world.now;
    run_until_healthy(world);
    world.record_check(procedures::check_configuration(world));
    let recovery_ms = world.now - calm_at;
    while world.failure.is_none() && world.must_resize() {
        world.begin_resize();
        run_until_healthy(world);
    }
    run_until_problems_end(world);
    let judged = world.chronicle.check().map(|count| world.counts.judged_causes += count);
    world.record_check(judged);
    recovery_ms
}

/// Lets a drill or a rolling restart end by itself, and aborts it if it stops.
fn run_until_procedure_ends(world: &mut World) {
    world.procedures.seen.phase_since = world.now;
    let deadline = world.now + PROCEDURE_MS;
    while world.failure.is_none() && !world.conclude_run() {
        if world.now > deadline {
            return world.record_check(Err("invariant 28: the run does not end".to_owned()));
        }
        world.run_until(world.now + CHECK_INTERVAL_MS);
        world.supervise();
    }
}

fn run_without_destroyed_hosts(world: &mut World) {
    if let Err(why) = run_until_steady(world, way_back::check) {
        let status = way_back::describe(world);
        return world.record_check(Err(format!(
            "invariant 24: the remaining nodes do not serve: {why}; {status}"
        )));
    }
    for node in world.ids() {
        world.write(node);
    }
    world.return_hosts();
}

fn run_until_problems_end(world: &mut World) {
    if world.setting.splits_unfenced || world.setting.ignores_quorum() {
        // The warning of a split brain lasts until the operator has checked the data.
        world.client.clean_up();
    }
    let end = world.now + problems_end::TIMEOUT_MS;
    while world.failure.is_none() {
        let outcome = problems_end::check(&world.hosts, |node| world.daemon_clocks(node));
        if outcome.is_ok() || world.now >= end {
            return world.record_check(outcome);
        }
        world.run_until(world.now + CHECK_INTERVAL_MS);
        world.supervise();
    }
}

/// Runs until `check` has passed for [`STEADY_MS`]. Returns its last result.
fn run_until_steady(
    world: &mut World,
    check: fn(&World) -> Result<(), String>,
) -> Result<(), String> {
    let end = world.now + RECOVERY_TIMEOUT_MS;
    let mut steady_since = None;
    loop {
        world.run_until(world.now + CHECK_INTERVAL_MS);
        if let Some(failure) = &world.failure {
            return Err(failure.clone());
        }
        world.supervise();
        let outcome = check(world);
        steady_since = outcome.is_ok().then(|| steady_since.unwrap_or(world.now));
        if world.now >= end || steady_since.is_some_and(|since| world.now - since >= STEADY_MS) {
            return outcome;
        }
    }
}

fn run_until_healthy(world: &mut World) {
    if let Err(why) = run_until_steady(world, whole) {
        let plan = world.plan_failure.as_ref().map(|reason| format!(" (last plan: {reason})"));
        let plan = plan.unwrap_or_default();
        world.record_check(Err(format!(
            "invariant 6: not whole {} s after the last fault: {why}{plan}",
            RECOVERY_TIMEOUT_MS / 1000
        )));
        return;
    }
    world.record_check(monitors::check(world));
    let policy = convergence::check_policy(&world.hosts, |node| world.wall(node));
    world.record_check(policy.map_err(|why| format!("invariant 6: {why}")));
    for (node, host) in &world.hosts {
        let Some(life) = &host.core else { continue };
        let document = life.core.store().committed();
        let kept = kept_writes::check(
            &(&world.client.acknowledged | &world.client.divergent),
            *node,
            document,
        );
        if let Err(why) = kept {
            world.failure.get_or_insert(why);
        }
    }
}

fn whole(world: &World) -> Result<(), String> {
    if !world.client.is_done()
        || world.resizing.is_in_progress()
        || !world.keys.is_settled()
        || !world.procedures.drivers.is_empty()
        || world.operator.command.is_some()
    {
        return Err("what was asked of the cluster is not done".to_owned());
    }
    if world.schedule.faults_end_at > world.now || !world.agents.is_empty() {
        return Err("a fault or a fence agent has not ended".to_owned());
    }
    let mut agents = world.all_hosts().flat_map(|(_, host)| host.processes.values());
    if agents.any(|agent| agent.is_faulty || agent.has_runner()) {
        return Err("a resource agent hangs or changes a resource".to_owned());
    }
    if !world.have_all_device_vote() {
        return Err("a node lacks the vote of the quorum device".to_owned());
    }
    convergence::check(&world.hosts, |node| world.daemon_clocks(node))?;
    convergence::check_remote_nodes(world)?;
    convergence::check_resources(world)?;
    lockspaces::check_running(&world.hosts)
}
