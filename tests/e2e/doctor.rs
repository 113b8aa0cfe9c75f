//! Tests that `pcs cluster doctor` and `--plan` report the failures that a cluster would not
//! survive.

use serde_json::{Value, json};

use crate::json::{FENCINGS, ensure_fits, plan_with};
use crate::problems::{DOCTOR, Kind, check_message, check_remedy, is_problem, remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("doctor_is_quiet_on_a_good_cluster_and_each_remedy_ends_its_finding", || {
        World::with_cluster(3, 2, remedies)
    }),
    scenario("doctor_and_plans_promise_no_recovery_without_a_fencing", || {
        World::with_fencing(3, fencing)
    }),
];

/// Waits until `pcs cluster doctor` reports nothing but notices and the effects of a busy test
/// machine.
fn wait_healthy(world: &World, command: &str) -> TestResult {
    let is_harmless = |finding: &Value| {
        let is_load = ["log_incident", "node_stalled"].iter().any(|kind| finding["kind"] == *kind);
        finding["severity"] == "notice" || is_load
    };
    world.wait("a healthy cluster", || Ok(world.problems(0, command)?.iter().all(is_harmless)))
}

/// Waits until `pcs cluster doctor` reports a problem of this kind with all `names`, runs the command
/// that it suggests, and waits until that problem is gone.
fn cure(world: &World, kind: Kind, names: &[&str]) -> TestResult {
    world.run_remedy(0, remedy(&world.until_reported(0, DOCTOR, kind, names)?))?;
    world.until_count(0, DOCTOR, kind, 0)
}

fn remedies(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs stonith create power fence_lab")?;
    cure(world, Kind::FencingDisabled, &[])?;
    world.wait_started(0, "power")?;
    let untested = world.expect_reported(0, DOCTOR, Kind::FenceDeviceUntested, &["power"])?;
    ensure_fits(&untested, &json!({"severity": "warning"}))?;
    check_remedy(&untested, "pcs cluster drill --fence")?;
    world.expect_unreported(0, DOCTOR, Kind::NotProved, &[])?;
    world.run_ok(0, "pcs stonith fence ser2")?;
    let requested = json!([{"target": "ser2", "user": "root", "client": "pcs"}]);
    let fencing = &world.expect_json(0, FENCINGS, &requested)?[0];
    ensure_fits(fencing, &json!({"cause": "requested by an operator"}))?;
    ensure(fencing["duration_ms"].is_u64(), || fencing.to_string())?;
    world.rejoin(1, 0, 3)?;
    world.run_ok(0, "pcs resource create web ocf:test:journal op monitor interval=1s")?;
    world.wait_started(0, "web")?;
    wait_healthy(world, DOCTOR)?;
    world.expect_reported(0, DOCTOR, Kind::NotProved, &["ser1", "ser2", "ser3"])?;
    let unproved = world.expect_reported(0, DOCTOR, Kind::NotProved, &["web"])?;
    check_remedy(&unproved, "pcs cluster drill web")?;
    let unprivileged = format!("CIB_user=nobody {DOCTOR}");
    let notice = json!([{"kind": Kind::HostUnchecked, "severity": "notice"}]);
    world.until_json(0, &unprivileged, &notice)?;
    wait_healthy(world, &unprivileged)?;

    world.run_ok(0, "pcs node standby ser3")?;
    let standby = world.until_reported(0, DOCTOR, Kind::NodeInStandby, &["ser3"])?;
    check_remedy(&standby, "pcs node unstandby ser3")?;
    wait_healthy(world, DOCTOR)?;
    world.run_ok(0, "pcs node standby ser2")?;
    cure(world, Kind::NodeInStandby, &["ser1", "ser2", "ser3"])?;
    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    cure(world, Kind::MaintenanceMode, &[])?;
    world.run_ok(0, "pcs cluster disable --all")?;
    cure(world, Kind::NotEnabledAtBoot, &[])?;
    world.run_ok(2, "sed -i 's/name: ser3/name: nodethree/' /etc/corosync/corosync.conf")?;
    cure(world, Kind::CorosyncConfDiffers, &["ser3", "nodethree"])?;
    world.run_ok(2, "cp -p /etc/corosync/authkey /run/key; echo x >> /etc/corosync/authkey")?;
    let key = world.expect_reported(0, DOCTOR, Kind::KeyFileDiffers, &["ser1"])?;
    ensure_fits(&key, &json!({"subject": {"name": "ser3"}, "severity": "warning"}))?;
    world.run_ok(2, "cp -p /run/key /etc/corosync/authkey")?;

    // Set the short start timeout only after the resource has started, so that a busy machine
    // cannot make the start fail.
    world.run_ok(0, "pcs resource create slow ocf:test:journal start_time=0.9")?;
    world.wait_started(0, "slow")?;
    world.run_ok(0, "pcs resource update slow op start timeout=1s")?;
    cure(world, Kind::TimeoutTooShort, &["slow"])?;
    world.run_ok(0, "pcs resource delete slow")?;

    let home = world.wait_started(0, "web")?;
    world.wait("a restart loop", || {
        world.run(home, "rm -f /run/test-web")?;
        Ok(world
            .problems(0, DOCTOR)?
            .iter()
            .any(|one| is_problem(one, Kind::RestartLoop, &["web"])))
    })?;
    world.run_ok(0, "pcs resource delete web")?;
    weak_points(world)?;
    capacity(world)?;
    quorum(world)
}

fn weak_points(world: &World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=ignore")?;
    cure(world, Kind::UnsafeQuorumPolicy, &[])?;

    world.run_ok(0, "pcs resource create spare ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs resource op delete spare monitor")?;
    cure(world, Kind::ResourceUnmonitored, &["spare"])?;

    world.until_idle(0)?;
    let agents = "/usr/lib/ocf/resource.d/test";
    world.run_ok(2, &format!("mount -t tmpfs tmpfs {agents}"))?;
    world.until_reported(0, DOCTOR, Kind::AgentMissing, &["ser3", "ocf:test:journal"])?;
    world.run_ok(2, &format!("umount {agents}"))?;
    world.until_count(0, DOCTOR, Kind::AgentMissing, 0)?;
    world.run_ok(0, "pcs resource delete spare")?;

    world.host(1).cut(1)?;
    world.until_reported(0, DOCTOR, Kind::LinkDown, &["ser2", "172.25.1.2"])?;
    world.host(1).reconnect(1)?;
    world.until_count(0, DOCTOR, Kind::LinkDown, 0)
}

/// Checks that `pcs cluster doctor` warns if the delays of the fence device `power` let two nodes
/// fence each other at once. Unsets `pcmk_delay_base` at the end.
pub(crate) fn fence_race(world: &World) -> TestResult {
    cure(world, Kind::FenceRace, &[])?;
    world.run_ok(0, "pcs stonith update power pcmk_delay_base=5s pcmk_delay_max=5s")?;
    cure(world, Kind::FenceRace, &[])?;
    world.run_ok(0, "pcs stonith update power pcmk_delay_base=")?;
    world.until_idle(0)
}

fn capacity(world: &World) -> TestResult {
    world.run_ok(0, "pcs property set placement-strategy=utilization")?;
    world.run_ok(0, "pcs resource defaults update resource-stickiness=100")?;
    for n in 1..=3 {
        world.run_ok(0, &format!("pcs node utilization ser{n} cpu=4"))?;
        world.run_ok(0, &format!("pcs resource create vm{n} ocf:test:journal --disabled"))?;
        world.run_ok(0, &format!("pcs resource utilization vm{n} cpu=3"))?;
        world.run_ok(0, &format!("pcs resource enable vm{n}"))?;
        world.wait_started(0, &format!("vm{n}"))?;
    }
    let shortage = |id| json!({"kind": Kind::InsufficientCapacity, "subject": {"name": id}});
    world.until_json(0, DOCTOR, &json!(["vm1", "vm2", "vm3"].map(shortage)))?;
    check_message(
        &world.expect_reported(0, DOCTOR, Kind::InsufficientCapacity, &["vm1"])?,
        "1 of 4 cpu free",
    )
}

fn quorum(world: &World) -> TestResult {
    world.run_ok(0, "pcs cluster stop ser3")?;
    let next_loss =
        world.until_reported(0, DOCTOR, Kind::NoRedundancy, &["ser1", "ser2", "ser3"])?;
    check_message(&next_loss, "(ser1 or ser2) ends quorum")?;
    check_remedy(&next_loss, "pcs cluster start ser3")?;
    world.run_ok(0, "pcs cluster stop ser2 --force")?;
    world.until_reported(0, DOCTOR, Kind::NoQuorum, &[])?;
    check_remedy(&world.expect_reported(0, DOCTOR, Kind::NoQuorum, &[])?, "pcs cluster start --all")
}

/// Checks that `pcs stonith fence ser3 --plan` shows the move of the resource `x3` as blocked until
/// the command `remedy` has run, or as possible if that is `None`.
fn expect_plan(world: &World, remedy: Option<&str>) -> TestResult {
    let mut plan =
        plan_with(&[json!({"verb": "Move", "subject": "x3", "blocked": remedy.is_some()})]);
    if let Some(command) = remedy {
        plan["problems"] = json!([{"kind": Kind::NodeUnfenceable, "remedy": {"command": command}}]);
    }
    world.expect_json(0, "pcs stonith fence ser3 --plan", &plan).map(drop)
}

fn fencing(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create x3 ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location x3 prefers ser3=50 && pcs resource enable x3")?;
    world.wait_started_on(0, "x3", 2)?;
    world.until_idle(0)?;
    expect_plan(world, None)?;

    world.run_ok(0, "pcs stonith update power pcmk_host_list=ser1,ser2")?;
    expect_plan(world, Some("pcs stonith update power pcmk_host_list=ser1 ser2 ser3"))?;
    world.expect_reported(
        0,
        "pcs resource explain x3 --node-down ser3",
        Kind::NodeUnfenceable,
        &["ser3"],
    )?;
    cure(world, Kind::NodeUnfenceable, &["ser3"])?;

    world.run_ok(0, "pcs constraint location power avoids ser1")?;
    world.expect_reported(0, "pcs cluster stop ser2 --plan", Kind::NodeUnfenceable, &["ser3"])?;
    world.run_ok(0, "pcs constraint location power avoids ser2")?;
    expect_plan(world, Some("pcs constraint delete location-power-ser2--INFINITY"))?;
    cure(world, Kind::NodeUnfenceable, &["ser3", "power"])?;

    world.run_ok(0, "pcs stonith create spare fence_lab --disabled")?;
    world.run_ok(0, "pcs stonith level add 1 ser3 power spare")?;
    expect_plan(world, Some("pcs stonith enable spare"))?;
    cure(world, Kind::NodeUnfenceable, &["ser3", "spare"])?;
    world.run_ok(0, "pcs stonith level clear && pcs stonith delete spare")?;
    expect_plan(world, None)?;

    world.power.set_broken(true)?;
    world.crash(2)?;
    check_message(
        &world.until_reported(0, DOCTOR, Kind::FencingFailed, &["ser3", "power"])?,
        "by fencing failed",
    )?;
    let plan = "pcs resource create other ocf:test:journal --plan";
    world.expect_reported(0, plan, Kind::FencingUnverified, &["ser3"])?;
    world.power.set_broken(false)?;
    world.wait_moved(0, "x3", 2)?;
    let cause = "peer is no longer part of the cluster";
    world.until_json(0, FENCINGS, &json!([{"outcome": "done", "cause": cause, "user": null}]))?;
    for _ in 0..2 {
        world.rejoin(2, 0, 3)?;
        world.run_ok(0, "pcs stonith fence ser3")?;
    }
    world.cluster.reboot(2)?;
    world.until_reported(0, DOCTOR, Kind::RepeatedFencing, &["ser3"]).map(drop)
}
