//! A test of a remote node that only its watchdog can fence.
//!
//! The watchdog is a regular file, so the sbd daemon itself shuts the host down.

use std::time::Duration;

use crate::remote_nodes::{REMOTE, check_untouched, route_through, with_cluster};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("the_watchdog_of_a_remote_node_resets_it_only_when_it_is_lost", || {
        with_cluster(story)
    })];

/// The length of a lease and the watchdog's timeout, with a margin.
const UNTIL_RESET: Duration = Duration::from_secs(13);

/// Replaces the executor as an upgrade does. Its supervisor pauses for longer than the watchdog's
/// timeout.
const SLOW_UPGRADE: &str = "executor=$(cut -d' ' -f1 /run/systole/services/pacemaker_remote); \
    pcsd=$(ps -o ppid= -p $executor); kill -STOP $pcsd; { sleep 8; kill -CONT $pcsd; } & \
    pacemaker-remoted --stand-in-for $executor";

fn until_watchdog(world: &World, state: &str) -> TestResult {
    let show = "test -e /run/systole/sbd-guard && echo is on || echo is off";
    world.until_output(REMOTE, show, &[state])
}

fn story(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs stonith update power pcmk_host_list='ser1 ser2 ser3'")?;
    world.host(REMOTE).write_file("/etc/default/sbd", "SBD_WATCHDOG_DEV=/run/watchdog\n")?;
    world.run_ok(REMOTE, "touch /run/watchdog; setsid -f sbd watch >/dev/null 2>&1")?;
    world.until_output(REMOTE, "ls /run/systole", &["sbd.sock"])?;
    world.run_ok(0, "pcs cluster node add-remote ser4 meta resource-stickiness=1")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location one prefers ser4=100")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs resource enable one")?;
    world.wait_started_on(0, "one", REMOTE)?;
    world.run_ok(REMOTE, "attrd_updater -n score -U 5")?;
    until_watchdog(world, "is on")?;

    world.run_ok(REMOTE, SLOW_UPGRADE)?;
    check_untouched(world, 0, "a slow restart of its executor")?;

    let dc = world.dc(0)?;
    let other = (dc + 1) % 3;
    route_through(world, other, dc)?;
    world.crash(dc)?;
    pause(UNTIL_RESET);
    check_untouched(world, other, "the power loss of its router")?;
    world.cluster.reboot(dc)?;
    world.wait_online(other, 3)?;

    // The cluster stops three times: in maintenance, with an unmanaged resource, and normally.
    let stops = [
        ("pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false"),
        ("pcs resource unmanage one", "pcs resource manage one"),
        ("true", "true"),
    ];
    for (before, after) in stops {
        ensure(world.journal.count("one", "stop begin")? == 0, || format!("before '{before}'"))?;
        world.run_ok(0, &format!("{before} && pcs cluster stop --all"))?;
        until_watchdog(world, "is off")?;
        world.run_ok(0, &format!("pcs cluster start --all --wait && {after}"))?;
        world.wait_started_on(0, "one", REMOTE)?;
        until_watchdog(world, "is on")?;
        world.until_idle(0)?;
    }

    world.host(REMOTE).cut(0)?;
    world.wait("the reset of ser4", || Ok(!world.host(REMOTE).is_up()))?;
    ensure(world.journal.count("one", "start begin")? == 2, || "it started too early".to_owned())?;
    world.journal.record_host_lost("ser4")?;
    world.wait_moved(0, "one", REMOTE)?;
    world.expect_output(0, "pcs stonith history", &["ser4", "its watchdog resets it"]).map(drop)
}
