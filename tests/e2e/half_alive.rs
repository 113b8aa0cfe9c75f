//! Tests of partly working nodes: a stopped node whose resources still run, and a node with a hung
//! daemon.

use nix::sys::signal::{Signal, kill};

use serde_json::json;

use crate::json::{ensure_fits, select};
use crate::problems::{DOCTOR, Kind, check_message};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario(
        "a_resource_left_running_in_maintenance_waits_for_its_node_across_a_full_restart",
        || World::with_fencing(3, left_running),
    ),
    scenario("a_hung_executor_is_restarted_and_its_dead_resource_is_recovered", || {
        World::with_fencing(2, hung_executor)
    }),
    scenario("a_command_does_not_wait_for_ever_for_a_hung_node_daemon", || {
        World::with_cluster(1, 1, hung_daemon)
    }),
];

fn left_running(world: &mut World) -> TestResult {
    const REMEDY: &str = "pcs stonith confirm ser3";
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(0, "pcs constraint location one prefers ser3")?;
    world.wait_started_on(0, "one", 2)?;
    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    world.until_idle(0)?;
    let before = world.journal.entries()?;
    world.expect_output(0, "pcs cluster stop --all 2>&1", &["ser3 leaves one running", REMEDY])?;
    world.run_ok(0, "pcs cluster start ser1 ser2 --wait=60")?;
    world.until_problem(0, Kind::LeftRunning, &["ser3", "one"])?;
    world.expect_output(0, "pcs status", &[REMEDY])?;
    world.until_output(0, "pcs property set maintenance-mode=false 2>&1", &["left one running"])?;
    world.run_ok(0, "pcs resource refresh")?;
    world.until_idle(0)?;
    let left = json!({"resources": [{"cause": {"kind": "left_running", "node": "ser3"}}]});
    world.until_json(1, "pcs resource explain one", &left)?;
    world.expect_output(1, "pcs resource explain one", &["left it running", REMEDY])?;
    world.run_ok(0, "pcs cluster start ser3 --wait=60")?;
    world.until_no_problem(0, Kind::LeftRunning)?;
    world.until_idle(0)?;
    ensure(world.journal.entries()? == before, || "the resource was touched".to_owned())?;
    world.check_no_fencing(0)?;

    world.run_ok(0, "pcs resource unmanage one")?;
    world.run_ok(0, "pcs cluster stop ser3")?;
    world.wait_online(0, 2)?;
    world.until_idle(0)?;
    world.expect_output(0, "pcs resource manage one 2>&1", &["left one running"])?;
    world.crash(2)?;
    world.run_ok(0, &format!("{REMEDY} --force"))?;
    world.wait_moved(0, "one", 2)?;
    world.check_never_active_twice()
}

fn hung_executor(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal op monitor interval=1s")?;
    let home = world.wait_started(0, "one")?;
    world.until_idle(0)?;
    for pid in world.host(home).processes_like(&World::role("lrmd"))? {
        kill(pid, Signal::SIGSTOP).map_err(std::io::Error::from)?;
    }
    world.run_ok(home, "rm /run/test-one")?;
    world.wait("a second start", || Ok(world.journal.count("one", "start end")? == 2))?;
    let node = json!({"name": world.name(home)});
    let killed = json!({"kind": Kind::ExecutorUnavailable, "subject": node, "is_event": true});
    let status = world.until_json(1 - home, "pcs status", &json!({"problems": [killed]}))?;
    check_message(select(&status["problems"], &killed)[0], "did not respond")?;
    ensure_fits(&json!(world.problems(1 - home, DOCTOR)?), &json!([killed]))?;
    world.check_no_fencing(0)
}

fn hung_daemon(world: &mut World) -> TestResult {
    let daemons = world.host(0).processes_like(&World::role("node"))?;
    let signal = |signal| {
        daemons.iter().try_for_each(|pid| kill(*pid, signal)).map_err(std::io::Error::from)
    };
    signal(Signal::SIGSTOP)?;
    let refused = world.expect_failure(0, "cibadmin --query", &["the request timed out"]);
    signal(Signal::SIGCONT)?;
    refused.map(drop)
}
