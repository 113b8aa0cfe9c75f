//! Tests of the problems that `pcs status` derives from the cluster state. Each problem
//! must name its cause, and each suggested command must fix its problem.

use serde_json::{Value, json};

use crate::balancer::{serve, stop_server};
use crate::json::select;
use crate::needs::NFTABLES;
use crate::problems::{Kind, STATUS, is_problem, remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, elements, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("status_names_failing_resources_stopped_nodes_and_a_failed_start", || {
        World::with_cluster(3, 2, |world| {
            failing_resources(world)?;
            real_server(world)?;
            stopped_nodes(world)?;
            failed_start(world)
        })
    })
    .needs(&[NFTABLES]),
    scenario("status_tells_a_confirmation_from_a_fencing_and_marks_a_failure_as_over", || {
        World::with_fencing(3, fenced_nodes)
    }),
    scenario("a_fencing_that_ends_the_quorum_is_shown_as_done", || {
        World::with_fencing(3, last_fencing)
    }),
];

/// Like [`World::until_problem`], and checks that the problem has a time.
pub(crate) fn problem(world: &World, on: usize, kind: Kind, names: &[&str]) -> TestResult<Value> {
    let found = world.until_problem(on, kind, names)?;
    let has_time = found["time"].as_str().is_some_and(|time| time.ends_with('Z'));
    ensure(has_time, || format!("a problem has no time: {found}"))?;
    Ok(found)
}

/// Runs the command that `pcs status` suggests for `problem`, and waits until the problem is no
/// longer reported.
pub(crate) fn apply_remedy(world: &World, on: usize, problem: &Value) -> TestResult {
    world.run_remedy(on, remedy(problem))?;
    let kind =
        serde_json::from_value(problem["kind"].clone()).map_err(|error| error.to_string())?;
    world.until_no_problem(on, kind)
}

fn failing_resources(world: &World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:test:journal op monitor interval=1s")?;
    let home = world.wait_started(0, "web")?;
    for starts in 2..=4 {
        world.run_ok(home, "rm /run/test-web")?;
        world.wait("a restart", || Ok(world.journal.count("web", "start end")? >= starts))?;
        world.wait_started(0, "web")?;
    }
    let names = ["web", world.name(home)];
    problem(world, 1, Kind::RestartLoop, &names)?;
    world.run_ok(0, "pcs resource meta web migration-threshold=3")?;
    apply_remedy(world, 1, &problem(world, 1, Kind::ResourceExcluded, &names)?)?;

    // Let a start time out. All output formats must show the same time for this failure.
    world.run_ok(
        0,
        "pcs resource create slow ocf:test:journal start_time=50 op start timeout=2s --disabled",
    )?;
    world.run_ok(0, "pcs constraint location slow avoids ser2 ser3 && pcs resource enable slow")?;
    problem(world, 1, Kind::StoppedByFailures, &["slow", "ser1"])?;
    world.wait("one time for the timeout", || {
        let json = world.json(1, "pcs status")?;
        let mut actions = elements(&json["failed_actions"]);
        let Some(action) = actions.find(|action| action["resource"] == "slow") else {
            return Ok(false);
        };
        let time = world.run_ok(1, &format!("date -d {} +%T", action["time"]))?.stdout;
        let shows = |line| world.run(1, line).map(|output| output.stdout.contains(time.trim()));
        Ok(action["time"] != action["start_time"]
            && shows("pcs status | grep 'slow start on'")?
            && shows("pcs resource explain slow")?)
    })?;
    world.run_ok(0, "pcs resource delete slow").map(drop)
}

fn real_server(world: &World) -> TestResult {
    serve(world, 2, 80, "ser3")?;
    world.run_ok(0, "pcs director create www 172.25.0.100:80 server=172.25.0.3 check=http:/ interval=200ms --wait")?;
    stop_server(world, 2, 80)?;
    let down = ["server 172.25.0.3 of director www is down since", "no server is left"];
    world.until_output(1, "pcs status", &down)?;
    problem(world, 1, Kind::ServerDown, &["172.25.0.3", "www"])?;
    world.expect_output(0, "crm_mon -1", &["Warnings:"])?;
    serve(world, 2, 80, "ser3")?;
    world.until_no_problem(1, Kind::ServerDown)
}

fn stopped_nodes(world: &World) -> TestResult {
    world.run_ok(0, "pcs cluster stop ser3")?;
    problem(world, 0, Kind::NodeStopped, &["ser3"])?;
    world.run_ok(0, "pcs cluster stop ser2 --force")?;
    world.until_count(0, STATUS, Kind::NodeStopped, 2)?;
    problem(world, 0, Kind::StoppedWithoutQuorum, &["web"])?;
    let no_quorum = problem(world, 0, Kind::NoQuorum, &["ser2", "ser3"])?;
    let text = world.run_ok(0, "pcs status")?.stdout;
    ensure(!text.contains("firewall"), || text.clone())?;
    apply_remedy(world, 0, &no_quorum)?;
    world.wait_online(0, 3)
}

fn failed_start(world: &World) -> TestResult {
    let address = world.host(2).address(1).ok_or_else(|| "ser3 has no second link".to_owned())?;
    let shown = world
        .run_ok(2, &format!("ip -o address show to {address} | awk '{{print $4, \"dev\", $2}}'"))?;
    let assignment = shown.stdout.trim();
    world.run_ok(2, &format!("pcs cluster stop && ip address delete {assignment}"))?;
    world.expect_failure(2, "pcs cluster start", &[])?;
    let cause = [&*address.to_string(), "this host has no such address"];
    world.expect_failure(2, "pcs status", &cause)?;
    problem(world, 0, Kind::NodeStartFailed, &cause)?;

    // Start a node behind a firewall. `pcs status` must name the firewall as the cause and not
    // report the node as stopped.
    let wall = "nft add table inet t && nft add chain inet t out '{ type filter hook output priority 0; }' \
                && nft add rule inet t out udp dport 5405-5406 drop";
    world.run_ok(2, &format!("ip address add {assignment} && {wall} && pcs cluster start"))?;
    world.until_problem(0, Kind::NodeUnreachable, &["ser3"])?;
    world.until_no_problem(0, Kind::NodeStopped)?;
    world.run_ok(2, "nft delete table inet t")?;
    world.wait_online(0, 3)
}

fn fenced_nodes(world: &mut World) -> TestResult {
    world.run_ok(
        0,
        "pcs resource create one ocf:test:journal && pcs constraint location one prefers ser3",
    )?;
    world.wait_started_on(0, "one", 2)?;
    world.power.set_broken(true)?;
    world.crash(2)?;
    let lost = json!({"kind": Kind::NodeLost, "remedy": {"command": "pcs stonith confirm ser3"}});
    let failure = json!({"target": "ser3", "outcome": "failed"});
    let status =
        world.until_json(0, STATUS, &json!({"problems": [lost], "fencings": [failure]}))?;
    let is_open = |one: &&Value| one.get("resolution").is_some_and(Value::is_null);
    ensure(select(&status["fencings"], &failure).iter().all(is_open), || status.to_string())?;
    world.run_ok(0, "pcs stonith confirm ser3 --force")?;
    let confirmed = problem(world, 0, Kind::NodeFenced, &["ser3"])?;
    ensure(!is_problem(&confirmed, Kind::NodeFenced, &["power"]), || confirmed.to_string())?;
    world.until_absent(0, "pcs status", "--unfence")?;
    world.power.set_broken(false)?;
    world.rejoin(2, 0, 3)?;

    // Cause a new fencing failure. The earlier one may have been replaced by an attempt that was
    // under way when the operator confirmed the fencing.
    world.power.set_broken(true)?;
    world.expect_failure(0, "pcs stonith fence ser3", &[])?;
    let over = ["This is over: ser3 is online", "pcs stonith history cleanup ser3"];
    world.until_output(0, "pcs status", &over)?;
    apply_remedy(world, 0, &problem(world, 0, Kind::FencingFailed, &["ser3"])?)?;

    world.power.set_broken(false)?;
    world.run_ok(2, "pcs cluster disable")?;
    world.run_ok(0, "pcs stonith fence ser3")?;
    problem(world, 0, Kind::NodeFenced, &["ser3", "power"]).map(drop)
}

fn last_fencing(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    world.run_ok(0, "pcs constraint location web prefers ser2")?;
    world.wait_started_on(0, "web", 1)?;
    world.run_ok(0, "pcs stonith fence ser3")?;
    world.until_output(0, "pcs status", &["OFFLINE: [ ser3 ]"])?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs stonith fence ser2")?;
    world.until_problem(0, Kind::NoQuorum, &[])?;
    world.until_problem(0, Kind::NodeFenced, &["ser2", "power"])?;
    let text = world.run_ok(0, "pcs status")?.stdout;
    ensure(!text.contains("UNCLEAN"), || text.clone())?;
    world.expect_unreported(0, STATUS, Kind::NodeLost, &[])?;
    // The JSON does not say why the nodes are absent.
    world.until_output(0, "pcs resource explain web", &["ser2 and ser3 were fenced"])?;
    world.until_events(0, "ser2", &json!([{"kind": "fenced", "node": "ser2"}])).map(drop)
}
