//! Tests that a crash of the node daemon, executor or scheduler does not interrupt any resource.

use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_killed_node_daemon_is_back_before_any_peer_declares_a_loss", || {
        World::with_cluster(3, 1, killed_daemon)
    }),
    scenario("a_node_daemon_kept_from_restarting_for_five_seconds_is_a_lost_node", || {
        World::with_cluster(3, 1, missing_daemon)
    }),
    scenario("a_killed_executor_neither_repeats_nor_loses_a_start_in_flight", || {
        World::with_cluster(3, 1, killed_executor)
    })
    .smoke(),
    scenario("a_node_daemon_that_is_killed_during_a_stop_finishes_the_stop", || {
        World::with_fencing(2, killed_during_stop)
    }),
    scenario("a_scheduler_that_hangs_or_dies_stops_nothing_and_the_next_good_change_heals", || {
        World::with_cluster(3, 1, broken_scheduler)
    }),
];

/// The text that a node daemon logs when it declares a peer lost.
const NODE_LOST_MESSAGE: &str = "is lost: silent";

fn daemon(world: &World, number: usize) -> TestResult<Option<i32>> {
    let found = world.host(number).processes_like(&World::role("node"))?;
    Ok(found.first().map(|pid| pid.as_raw()))
}

/// Creates one resource per node with a preference for that node, and waits until each runs there.
fn create_resource_per_node(world: &World) -> TestResult {
    for number in 0..world.count() {
        let (resource, name) = (format!("r{}", number + 1), world.name(number));
        world.run_ok(0, &format!("pcs resource create {resource} ocf:test:journal"))?;
        world.run_ok(0, &format!("pcs constraint location {resource} prefers {name}=100"))?;
    }
    for number in 0..world.count() {
        world.wait_started_on(0, &format!("r{}", number + 1), number)?;
    }
    world.until_idle(0)
}

fn killed_daemon(world: &mut World) -> TestResult {
    create_resource_per_node(world)?;
    // Monitoring tools find the daemons by these process names.
    world.run_ok(0, "grep -qsx corosync /proc/*/comm && grep -qsx pacemakerd /proc/*/comm")?;
    let before = world.journal.entries()?;
    for number in 0..world.count() {
        let old = daemon(world, number)?;
        let killed = world.host(number).kill(&World::role("node"))?;
        ensure(killed == 1, || format!("{killed} node daemons on {}", world.name(number)))?;
        world.wait("a new node daemon", || {
            let new = daemon(world, number)?;
            Ok(new.is_some() && new != old)
        })?;
        world.wait_online(number, world.count())?;
        world.until_idle(number)?;
        // The marker of the old daemon ends with it, and the new daemon has its own.
        world.wait("one process named pacemaker-controld", || {
            Ok(world.host(number).processes_like("pacemaker-controld --marker")?.len() == 1)
        })?;
        world.until_output(number, "cat /proc/*/comm", &["pacemaker-contr\n"])?;
    }
    for number in 0..world.count() {
        let log = world.log(number);
        ensure(!log.contains(NODE_LOST_MESSAGE), || {
            format!("{} declared a loss", world.name(number))
        })?;
        world.wait_started_on(0, &format!("r{}", number + 1), number)?;
    }
    let after = world.journal.entries()?;
    ensure(after == before, || format!("resources were touched: {:?}", &after[before.len()..]))
}

fn missing_daemon(world: &mut World) -> TestResult {
    create_resource_per_node(world)?;
    let dc = world.dc(0)?;
    let victim = (dc + 1) % world.count();
    let resource = format!("r{}", victim + 1);
    let supervisors = world.host(victim).processes_like("pcsd")?;
    for pid in &supervisors {
        // Suspend pcsd, which supervises the node daemon, so that it cannot restart the daemon.
        kill(*pid, Signal::SIGSTOP).map_err(std::io::Error::from)?;
    }
    world.host(victim).kill(&World::role("node"))?;
    let began = Instant::now();
    world.wait("the resource to be recovered elsewhere", || {
        Ok(world.cluster.host_of(dc, &resource)?.is_some_and(|home| home != victim))
    })?;
    let lost = format!("{} is lost", world.name(victim));
    world.wait("the DC to say that the node is lost", || Ok(world.log(dc).contains(&lost)))?;
    pause(Duration::from_secs(5).saturating_sub(began.elapsed()));
    for pid in &supervisors {
        kill(*pid, Signal::SIGCONT).map_err(std::io::Error::from)?;
    }
    world.wait_online(dc, world.count())?;
    world.wait_started_on(dc, &resource, victim)?;
    world.until_idle(dc)?;
    // Check that the resource is active on only one node. The node whose daemon was missing for a
    // token timeout must have stopped its own copy.
    let active = (0..world.count())
        .filter(|number| {
            let state = format!("test -e /run/test-{resource}");
            world.run(*number, &state).is_ok_and(|output| output.code == 0)
        })
        .count();
    ensure(active == 1, || format!("{resource} is active on {active} nodes"))
}

fn killed_executor(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create slow ocf:test:journal start_time=3")?;
    world.wait("the start to be under way", || {
        Ok(world.journal.count("slow", "start begin")? == 1)
    })?;
    let entries = world.journal.entries()?;
    let host = entries.iter().find(|entry| entry.what == "start begin").map(|e| e.host.clone());
    let number = (0..world.count()).find(|number| Some(world.name(*number)) == host.as_deref());
    let Some(number) = number else { return crate::world::fail_test("nobody starts it") };
    let killed = world.host(number).kill(&World::role("lrmd"))?;
    ensure(killed > 0, || "there is no executor to kill".to_owned())?;
    world.wait_started_on(0, "slow", number)?;
    world.until_idle(0)?;
    let entries = world.journal.entries_of("slow")?;
    let name = world.name(number);
    let whole = [format!("{name}: start begin"), format!("{name}: start end")];
    ensure(entries == whole, || format!("the start was repeated or lost: {entries:?}"))?;
    // The restarted executor must be able to stop the resource that the killed one started.
    world.run_ok(0, "pcs resource disable slow")?;
    world.wait("the stop", || Ok(world.journal.count("slow", "stop end")? == 1))
}

fn killed_during_stop(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create slow ocf:test:journal stop_time=5")?;
    let home = world.wait_started(0, "slow")?;
    world.until_idle(0)?;
    world.run_ok(home, "(pcs cluster stop; echo status $?) >/run/stop.txt 2>&1 </dev/null &")?;
    world
        .wait("the stop to be under way", || Ok(world.journal.count("slow", "stop begin")? == 1))?;
    let killed = world.host(home).kill(&World::role("node"))?;
    ensure(killed == 1, || "there is no node daemon to kill".to_owned())?;
    world.until_output(home, "cat /run/stop.txt", &["status 0"])?;
    world.wait_started_on(1 - home, "slow", 1 - home)?;
    ensure(world.journal.count("slow", "stop end")? == 1, || "the stop was cut short".to_owned())?;
    ensure(world.host(home).is_up(), || "the node was fenced".to_owned())?;
    world.check_never_active_twice()
}

fn broken_scheduler(world: &mut World) -> TestResult {
    create_resource_per_node(world)?;
    let dc = world.dc(0)?;
    let before = world.journal.entries()?;
    let engines = world.host(dc).processes_like(&World::role("pengine"))?;
    ensure(!engines.is_empty(), || "the DC has no scheduler".to_owned())?;
    for pid in &engines {
        kill(*pid, Signal::SIGSTOP).map_err(std::io::Error::from)?;
    }
    world.run_ok(dc, "pcs resource create unlucky ocf:test:journal")?;
    pause(Duration::from_secs(3));
    // A hung scheduler must not cause the loss of any node.
    for number in 0..world.count() {
        world.wait_online(number, world.count())?;
    }
    for pid in &engines {
        // Ignore errors, because the node daemon may already have killed the suspended scheduler
        // after a timeout.
        let _sent = kill(*pid, Signal::SIGKILL);
    }
    world.wait_started(dc, "unlucky")?;
    for _ in 0..5 {
        world.host(dc).kill(&World::role("pengine"))?;
        world.run_ok(dc, "pcs property set cluster-recheck-interval=11min")?;
        world.host(dc).kill(&World::role("pengine"))?;
        world.run_ok(dc, "pcs property set cluster-recheck-interval=12min")?;
    }
    world.run_ok(dc, "pcs resource create lucky ocf:test:journal")?;
    world.wait_started(dc, "lucky")?;
    world.until_idle(dc)?;
    for number in 0..world.count() {
        world.wait_online(number, world.count())?;
        let log = world.log(number);
        ensure(!log.contains(NODE_LOST_MESSAGE), || {
            format!("{} declared a loss", world.name(number))
        })?;
    }
    let after = world.journal.entries()?;
    let touched = after[before.len()..].iter().find(|entry| !entry.resource.ends_with("lucky"));
    ensure(touched.is_none(), || format!("the scheduler's death touched {touched:?}"))
}
