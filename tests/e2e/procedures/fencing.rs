//! Drills that fence nodes.

use serde_json::json;

use super::fixture::{
    DRILL, begin, configuration, create_database, expect_configuration, until_end,
};
use crate::json::{ensure_fits, select};
use crate::world::{TestResult, World, ensure};

/// A fence agent that passes its input to `fence_lab` if the password is right.
const AGENT: &str = r#"#!/bin/sh
[ "$1" != -o ] || exec fence_lab "$@"
input=$(cat)
case "$input" in
*action=reboot*) echo "$input" | grep -qx password=right || { echo "Failed: login denied" >&2; exit 1; };;
esac
echo "$input" | fence_lab
"#;

pub(super) fn pair(world: &mut World) -> TestResult {
    for number in 0..2 {
        world.install(number, "/usr/sbin/fence_login", AGENT)?;
    }
    world.run_ok(0, "pcs stonith create board fence_login password=wrong boots=1 pcmk_reboot_retries=1 --force && pcs stonith delete power")?;
    // The run must start the cluster after each boot.
    world.run_ok(0, "pcs cluster disable --all")?;
    create_database(world)?;
    let home = world.wait_started(0, "app")?;
    begin(world, 0, DRILL, "--fence")?;
    let report = until_end(world, DRILL)?;
    ensure_fits(
        &report,
        &json!({"state": "stopped", "surprise": {"kind": "fencing_failed", "node": "ser2"}, "standby": null}),
    )?;
    ensure(report["surprise"]["text"].to_string().contains("login denied"), || report.to_string())?;

    world.run_ok(0, "pcs stonith update board password=right --force && pcs stonith history cleanup && pcs status wait")?;
    let before = configuration(world, 0)?;
    begin(world, 0, DRILL, "--resume")?;
    let report = until_end(world, DRILL)?;
    ensure_fits(&report, &json!({"state": "done", "findings": []}))?;
    let loaded = select(
        &report["steps"],
        &json!({"is_emptied": false, "result": {"outages": [{"service": "app"}]}}),
    );
    let reboots = world.cluster.reboot_count(0) + world.cluster.reboot_count(1);
    ensure(loaded.len() == 1 && reboots == 3, || format!("{reboots} reboots: {report}"))?;
    world.wait_started_on(0, "app", home)?;
    world.catch_up(0, 1)?;
    expect_configuration(world, 0, &before)?;
    world.check_never_active_twice()
}

pub(super) fn swapped_outlets(world: &mut World) -> TestResult {
    world.run_ok(
        0,
        "pcs stonith update power boots=1 'pcmk_host_map=ser1:ser1;ser2:ser3;ser3:ser2'",
    )?;
    world.run_ok(
        0,
        "pcs cluster disable --all && pcs resource defaults update resource-stickiness=100",
    )?;
    for (id, own, other) in [("a", "ser2", "ser3"), ("b", "ser3", "ser2")] {
        world.run_ok(0, &format!("pcs resource create {id} ocf:test:journal --disabled"))?;
        world.run_ok(
            0,
            &format!(
                "pcs constraint location {id} avoids {other} && pcs constraint location {id} prefers {own}=10 && pcs resource enable {id}"
            ),
        )?;
    }
    world.until_idle(0)?;
    let before = configuration(world, 0)?;
    begin(world, 0, DRILL, "--fence")?;
    let report = until_end(world, DRILL)?;
    let found = json!({"kind": "wrong_node_down", "node": "ser2", "others": ["ser3"]});
    ensure_fits(&report, &json!({"state": "stopped", "surprise": found, "standby": null}))?;
    world.wait_online(0, 3)?;
    world.wait_started(0, "a")?;
    world.wait_started(0, "b")?;
    world.until_absent(0, "cibadmin -Q", "systole-procedure")?;
    expect_configuration(world, 0, &before)?;
    world.check_never_active_twice()
}
