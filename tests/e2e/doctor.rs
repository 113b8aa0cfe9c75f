//! Tests that `pcs cluster doctor` and `--plan` report the failures that a cluster would not
//! survive.

use serde_json::Value;

use crate::problems::{Kind, is_problem};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("doctor_is_quiet_on_a_good_cluster_and_each_remedy_ends_its_finding", || {
        World::with_cluster(3, 2, remedies)
    }),
    scenario("doctor_and_plans_promise_no_recovery_without_a_fencing", || {
        World::with_fencing(3, fencing)
    }),
];

const DOCTOR: &str = "pcs cluster doctor";

/// Runs `command`, a call of `pcs cluster doctor`, and returns the problems that it reports. Checks
/// that it fails if and only if one is more severe than a notice.
fn all_findings(world: &World, command: &str) -> TestResult<Vec<Value>> {
    let output = world.run(0, &format!("{command} --output-format=json"))?;
    let Ok(Value::Array(all)) = serde_json::from_str(&output.stdout) else {
        return fail_test(output.combined());
    };
    let is_healthy = all.iter().all(|finding| finding["severity"] == "notice");
    ensure(is_healthy == (output.code == 0), || output.combined())?;
    Ok(all)
}

pub(crate) fn findings(world: &World, kind: Kind) -> TestResult<Vec<Value>> {
    Ok(all_findings(world, DOCTOR)?.into_iter().filter(|one| is_problem(one, kind, &[])).collect())
}

/// Waits until `pcs cluster doctor` reports nothing but notices and the effects of a busy test
/// machine.
fn wait_healthy(world: &World, command: &str) -> TestResult {
    let is_harmless = |finding: &Value| {
        let is_load = ["log_incident", "node_stalled"].iter().any(|kind| finding["kind"] == *kind);
        finding["severity"] == "notice" || is_load
    };
    world.wait("a healthy cluster", || Ok(all_findings(world, command)?.iter().all(is_harmless)))
}

/// Waits until `pcs cluster doctor` reports a problem of this kind with all `names`, runs the command
/// that it suggests, and waits until that problem is gone.
fn cure(world: &World, kind: Kind, names: &[&str]) -> TestResult {
    let mut found = None;
    world.wait(&format!("{kind:?} {names:?}"), || {
        found = all_findings(world, DOCTOR)?.into_iter().find(|one| is_problem(one, kind, names));
        Ok(found.is_some())
    })?;
    let command = found.as_ref().and_then(|one| one["remedy_details"]["command"].as_array());
    let Some(command) = command.filter(|command| !command.is_empty()) else {
        return fail_test(format!("{kind:?} has no command: {found:?}"));
    };
    // Quote each argument for the shell by printing it as a JSON string. This works because none
    // has special characters.
    let command: Vec<String> = command.iter().map(Value::to_string).collect();
    world.run_ok(0, &command.join(" "))?;
    world.wait(&format!("the end of {kind:?}"), || Ok(findings(world, kind)?.is_empty()))
}

fn remedies(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs stonith create power fence_lab")?;
    cure(world, Kind::FencingDisabled, &[])?;
    world.wait_started(0, "power")?;
    world.expect_failure(0, DOCTOR, &["power has not fenced", "pcs stonith fence ser2"])?;
    world.run_ok(0, "pcs stonith fence ser2")?;
    let history = ["reason: requested by an operator", "user: root, with pcs", "duration: "];
    world.expect_output(0, "pcs stonith history", &history)?;
    world.cluster.reboot(1)?;
    world.wait_online(0, 3)?;
    world.run_ok(0, "pcs resource create web ocf:test:journal op monitor interval=1s")?;
    world.wait_started(0, "web")?;
    wait_healthy(world, DOCTOR)?;
    let unprivileged = format!("CIB_user=nobody {DOCTOR}");
    world.until_output(0, &unprivileged, &["Notice: the hosts were not checked"])?;
    wait_healthy(world, &unprivileged)?;

    world.run_ok(0, "pcs node standby ser3")?;
    world.until_output(0, DOCTOR, &["Notice: ser3 is in standby"])?;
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
    world.expect_failure(
        0,
        DOCTOR,
        &["(authkey) on the disk of ser3 differs from that on ser1"],
    )?;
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
        Ok(!findings(world, Kind::RestartLoop)?.is_empty())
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
    let missing = ["ser3 does not have the agent ocf:test:journal", "Install its package on ser3"];
    world.until_output(0, DOCTOR, &missing)?;
    world.run_ok(2, &format!("umount {agents}"))?;
    world
        .wait("the return of the agent", || Ok(findings(world, Kind::AgentMissing)?.is_empty()))?;
    world.run_ok(0, "pcs resource delete spare")?;

    world.host(1).cut(1)?;
    world.until_output(0, DOCTOR, &["link 1 of ser2", "is down", "Check its cable"])?;
    world.host(1).reconnect(1)?;
    world.wait("the return of the link", || Ok(findings(world, Kind::LinkDown)?.is_empty()))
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
    let all = ["capacity for vm1", "capacity for vm2", "capacity for vm3", "1 of 4 cpu free"];
    world.until_output(0, DOCTOR, &all)
}

fn quorum(world: &World) -> TestResult {
    world.run_ok(0, "pcs cluster stop ser3")?;
    let next_loss = "without ser3, the next loss of a node (ser1 or ser2) ends quorum";
    world.until_output(0, DOCTOR, &[next_loss, "pcs cluster start ser3"])?;
    world.run_ok(0, "pcs cluster stop ser2 --force")?;
    world.wait("the loss of quorum", || Ok(!findings(world, Kind::NoQuorum)?.is_empty()))?;
    world.expect_failure(0, DOCTOR, &["o quorum", "pcs cluster start"]).map(drop)
}

/// Checks that `pcs stonith fence ser3 --plan` shows the move of the resource `x3` as blocked for
/// the reason `obstacle`, or as possible if that is `None`.
fn expect_plan(world: &World, obstacle: Option<&str>) -> TestResult {
    let plan = world.expect_output(0, "pcs stonith fence ser3 --plan", &["Move x3"])?.stdout;
    let is_blocked =
        |line: &str| line.contains("Move x3") && line.contains("ser3 cannot be fenced");
    let is_right = plan.lines().any(is_blocked) == obstacle.is_some();
    ensure(is_right && obstacle.is_none_or(|text| plan.contains(text)), || plan.clone())
}

fn fencing(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create x3 ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location x3 prefers ser3=50 && pcs resource enable x3")?;
    world.wait_started_on(0, "x3", 2)?;
    world.until_idle(0)?;
    expect_plan(world, None)?;

    world.run_ok(0, "pcs stonith update power pcmk_host_list=ser1,ser2")?;
    expect_plan(world, Some("no device can fence ser3"))?;
    world.expect_output(
        0,
        "pcs resource explain x3 --node-down ser3",
        &["ser3 cannot be fenced"],
    )?;
    cure(world, Kind::NodeUnfenceable, &["ser3"])?;

    world.run_ok(0, "pcs constraint location power avoids ser1")?;
    world.expect_output(
        0,
        "pcs cluster stop ser2 --plan",
        &["afterwards ser3 cannot be fenced"],
    )?;
    world.run_ok(0, "pcs constraint location power avoids ser2")?;
    expect_plan(world, Some("location constraints forbid power on ser1 and ser2"))?;
    cure(world, Kind::NodeUnfenceable, &["ser3", "power"])?;

    world.run_ok(0, "pcs stonith create spare fence_lab --disabled")?;
    world.run_ok(0, "pcs stonith level add 1 ser3 power spare")?;
    expect_plan(world, Some("level 1 needs spare"))?;
    cure(world, Kind::NodeUnfenceable, &["ser3", "spare"])?;
    world.run_ok(0, "pcs stonith level clear && pcs stonith delete spare")?;
    expect_plan(world, None)?;

    world.power.set_broken(true)?;
    world.crash(2)?;
    world.until_output(0, DOCTOR, &["of ser3 by fencing failed", "fence device power failed"])?;
    let plan = "pcs resource create other ocf:test:journal --plan";
    world.expect_output(0, plan, &["the fencing of ser3 may fail"])?;
    world.power.set_broken(false)?;
    world.wait_moved(0, "x3", 2)?;
    world.until_output(0, "pcs stonith history", &["successful", "reason: peer is no longer"])?;
    let fields = ["\"cause\"", "\"user\"", "\"duration_ms\"", "\"end_time\""];
    world.expect_output(0, "pcs stonith history --output-format=json", &fields)?;
    for _ in 0..2 {
        world.cluster.reboot(2)?;
        world.wait_online(0, 3)?;
        world.run_ok(0, "pcs stonith fence ser3")?;
    }
    world.cluster.reboot(2)?;
    world.wait("a repeated fencing", || Ok(!findings(world, Kind::RepeatedFencing)?.is_empty()))
}
