//! Rolling restarts.

use serde_json::json;

use super::fixture::{
    RESTART, begin, configuration, create_database, expect_configuration, expect_report, until_end,
    until_report,
};
use crate::json::{ensure_fits, select};
use crate::world::{TestResult, World, ensure};

/// A hook that counts its runs, and fails or waits if a file says so.
const HOOK: &str = "#!/bin/sh
echo >> /var/lib/patched
while [ -e /run/wait ]; do sleep 0.05; done
[ ! -e /run/broken ] || { echo 'no mirror responds'; exit 100; }";

fn install_hook(world: &World) -> TestResult {
    (0..world.count())
        .try_for_each(|number| world.install(number, "/etc/systole/hooks/patch", HOOK))
}

pub(super) fn pair(world: &mut World) -> TestResult {
    create_database(world)?;
    let primary = world.wait_started(0, "app")?;
    let replica = 1 - primary;
    world.expect_failure(0, &format!("{RESTART} --hook patch --yes"), &["has no hook 'patch'"])?;
    world.run_ok(0, &format!("pcs resource ban app {} && pcs status wait", world.name(replica)))?;
    world.expect_failure(0, &format!("{RESTART} --yes"), &["no other node", "app"])?;
    world.run_ok(0, "pcs resource clear app && pcs status wait")?;
    install_hook(world)?;
    let (before, starts) = (configuration(world, 0)?, world.journal.count("app", "start end")?);

    world.run_ok(replica, "touch /run/broken")?;
    let failure =
        json!({"kind": "hook_failed", "node": world.name(replica), "output": "no mirror responds"});
    let stopped =
        json!({"state": "stopped", "step": 1, "surprise": failure, "standby": world.name(replica)});
    expect_report(world, primary, &format!("{RESTART} --hook patch --reboot"), &stopped)?;
    world.wait_started_on(0, "app", primary)?;
    world.expect_failure(primary, "pcs cluster drill --yes", &["--resume"])?;
    world.expect_json(
        replica,
        &format!("{RESTART} --abort"),
        &json!({"state": "aborted", "standby": null}),
    )?;
    expect_configuration(world, replica, &before)?;
    world.until_idle(primary)?;
    expect_report(world, primary, &format!("{RESTART} --hook patch --reboot"), &stopped)?;

    // The command ends with the reboot of its own host, and only one host starts the cluster itself.
    world.run_ok(replica, "rm /run/broken && pcs cluster disable")?;
    begin(world, replica, RESTART, "--resume")?;
    ensure_fits(&until_end(world, RESTART)?, &json!({"state": "done", "findings": []}))?;
    world.wait_started_on(replica, "app", replica)?;
    world.run_ok(replica, "[ $(wc -l < /var/lib/patched) = 3 ]")?;
    world.run_ok(primary, "[ $(wc -l < /var/lib/patched) = 1 ]")?;
    let counts = (
        world.cluster.reboot_count(0),
        world.cluster.reboot_count(1),
        world.journal.count("app", "start end")? - starts,
    );
    ensure(counts == (1, 1, 1), || format!("reboots and moves: {counts:?}"))?;
    world.check_no_fencing(0)?;
    expect_configuration(world, replica, &before)?;

    // Without a reboot, the command outlasts the restart of its own node daemon.
    world.expect_json(0, &format!("{RESTART} --yes"), &json!({"state": "done", "findings": []}))?;
    world.check_no_fencing(0)?;
    world.check_never_active_twice()
}

pub(super) fn loss(world: &mut World) -> TestResult {
    install_hook(world)?;
    world.run_ok(0, "pcs resource create web ocf:test:journal --disabled && pcs constraint location web avoids ser3")?;
    world.run_ok(
        0,
        "pcs constraint location web prefers ser1=10 && pcs resource enable web && pcs status wait",
    )?;
    let before = configuration(world, 0)?;
    world.run_ok(0, "pcs cluster stop ser3")?;
    world.expect_failure(0, &format!("{RESTART} --yes"), &["ser3 is not online"])?;
    world.run_ok(0, "pcs cluster start ser3 --wait && pcs status wait")?;
    world.until(0, &format!("{RESTART} --plan"), "a plan", |output| output.code == 0)?;
    let plan = world.json(2, &format!("{RESTART} --plan"))?;
    ensure(select(&plan["steps"], &json!({"expected": []})).len() == 2, || plan.to_string())?;

    // The only other node that may run the service is in standby, and its hook is running.
    world.run_ok(1, "touch /run/wait")?;
    begin(world, 2, RESTART, "ser2 --hook patch")?;
    world.until(1, "test -e /var/lib/patched", "the hook", |output| output.code == 0)?;
    world.crash(0)?;
    until_report(
        world,
        2,
        RESTART,
        &json!({"state": "stopping", "surprise": {"kind": "node_lost", "node": "ser1"}}),
    )?;
    world.wait_started_on(2, "web", 1)?;
    world.run_ok(1, "rm /run/wait")?;
    let left = json!({"state": "stopped", "standby": null, "left": {"absent": ["ser1"]}});
    until_report(world, 2, RESTART, &left)?;
    expect_configuration(world, 2, &before)?;
    world.rejoin(0, 2, 3)?;
    world.until(0, &format!("{RESTART} --resume --plan"), "a plan", |output| output.code == 0)?;
    world.expect_json(0, &format!("{RESTART} --resume --yes"), &json!({"state": "done"}))?;
    world.check_never_active_twice()
}
