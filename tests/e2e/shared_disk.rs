//! Tests of self-fencing with sbd, triggered by a message on a shared disk or by the loss of the
//! other nodes.
//!
//! The shared disk is a file visible to all simulated hosts. The watchdog is a dummy, so the sbd
//! daemon itself shuts the host down.

use crate::needs::Need;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_host_ends_when_its_mailbox_says_so_and_starts_with_an_empty_one", || {
        World::with_hosts(2, 1, mailbox)
    }),
    scenario("a_lost_node_is_fenced_through_a_shared_disk_with_the_agent_of_debian", || {
        World::with_hosts(3, 1, fenced_through_the_disk)
    })
    .needs(&[Need::File("/usr/sbin/fence_sbd", "fence-agents")]),
    scenario(
        "a_lost_node_without_a_device_is_ended_by_its_watchdog_before_others_take_over",
        || World::with_hosts(3, 1, fenced_by_the_watchdog),
    ),
    scenario("a_node_that_stays_away_after_an_outage_of_all_is_off_by_its_watchdog", || {
        World::with_hosts(3, 1, missing_after_an_outage)
    }),
];

/// Creates a shared sbd disk with the shortest timeouts that work on a busy machine.
pub(crate) fn make_disk(world: &World) -> TestResult<String> {
    let path = lab::enter::directory().join("shared-disk");
    std::fs::write(&path, vec![0; 511 * 512])?;
    let disk = path.display().to_string();
    world.expect_output(
        0,
        &format!("sbd -d {disk} -1 4 -2 1 -4 8 create"),
        &["is initialized."],
    )?;
    Ok(disk)
}

/// Starts `sbd watch` on a host. First checks that the command refuses to start if it has neither a
/// disk nor a watchdog.
fn watch(world: &World, number: usize, disk: &str) -> TestResult {
    world.host(number).write_file("/etc/default/sbd", "SBD_WATCHDOG_DEV=/dev/null\n")?;
    world.expect_failure(number, "sbd watch", &["neither a disk"])?;
    let settings = format!("SBD_WATCHDOG_DEV=/dev/null\nSBD_DEVICE={disk}\n");
    world.host(number).write_file("/etc/default/sbd", &settings)?;
    world.run_ok(number, "setsid sbd watch < /dev/null > /var/log/sbd.log 2>&1 &")?;
    let name = world.name(number).to_owned();
    world.until_output(number, "sbd list", &[&name])?;
    world.run_ok(number, "sbd ping LOCAL").map(drop)
}

/// Waits until every node sees all other nodes as protected by their sbd daemon or watchdog.
pub(crate) fn all_are_guarded(world: &World) -> TestResult {
    let file = "/run/systole/sbd-unguarded";
    let line = format!("[ -e {file} ] && ! grep -q ser {file} && echo all || true");
    (0..world.count()).try_for_each(|number| world.until_output(number, &line, &["all"]).map(drop))
}

fn mailbox(world: &mut World) -> TestResult {
    let disk = make_disk(world)?;
    for number in 0..2 {
        watch(world, number, &disk)?;
    }
    for message in ["reset", "off"] {
        world.run_ok(0, &format!("sbd message ser2 {message}"))?;
        ensure(!world.host(1).is_up(), || format!("ser2 lives on after '{message}'"))?;
        world.expect_output(0, "sbd list", &[&format!("ser2\t{message}\tser1")])?;
        world.cluster.reboot(1)?;
        watch(world, 1, &disk)?;
        world.expect_output(0, "sbd list", &["ser2\tclear"])?;
    }
    world.run_ok(0, "sbd message ser2 exit")?;
    world.until_output(1, "grep -qsx sbd /proc/*/comm || echo ended", &["ended"])?;
    ensure(world.host(1).is_up() && world.host(0).is_up(), || "a host has ended".to_owned())
}

fn fenced_through_the_disk(world: &mut World) -> TestResult {
    let disk = make_disk(world)?;
    for number in 0..2 {
        watch(world, number, &disk)?;
    }
    // Cluster setup must not stop an sbd daemon that the cluster did not start.
    world.cluster.set_up("mycluster")?;
    world.run_ok(0, "grep -qsx sbd /proc/*/comm")?;
    world.cluster.start_all()?;
    world.wait_online(0, 3)?;
    // Check that a reset message to a node without an sbd daemon is refused. Otherwise the node
    // would keep running while the cluster considers it fenced.
    world.run_ok(0, "sbd allocate ser3")?;
    world.until_output(
        0,
        "sbd message ser3 reset || true",
        &["ser3 runs without an sbd daemon"],
    )?;
    watch(world, 2, &disk)?;
    all_are_guarded(world)?;
    world.run_ok(0, "pcs cluster enable --all")?;
    let program = world.run_ok(0, "command -v sbd")?.stdout;
    let create = "pcs stonith create disk fence_sbd pcmk_host_list='ser1 ser2 ser3'";
    world.run_ok(0, &format!("{create} devices={disk} sbd_path={}", program.trim()))?;
    // Wait until the device is available for fencing. That works although the monitor action of
    // `fence_sbd` rejects a regular file as a disk.
    world.until_output(0, "stonith_admin --list ser3", &["disk"])?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    // Wait until the cluster is idle before locating the resource. It can move while the fence
    // device fails to start on one node after another.
    world.wait_started(0, "one")?;
    world.until_idle(0)?;
    let home = world.wait_started(0, "one")?;
    let observer = (home + 1) % 3;
    let name = world.name(home).to_owned();
    // Disconnect the resource's node. It stays powered on, so it would continue to run the resource
    // unless it is fenced.
    world.host(home).cut(0)?;
    world.wait_moved(observer, "one", home)?;
    ensure(!world.host(home).is_up(), || format!("{name} was not ended"))?;
    world.until_fenced(observer, &name)?;
    world.rejoin(home, observer, 3)?;
    Ok(())
}

fn fenced_by_the_watchdog(world: &mut World) -> TestResult {
    for number in 0..3 {
        world.run_ok(number, "touch /var/lib/watchdog")?;
    }
    world.cluster.set_up("mycluster")?;
    // Use a generous timeout, because a busy machine can stall a host long enough for its watchdog
    // to reset it.
    let enable = "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8";
    world.expect_output(0, enable, &["ser2: SBD pre-enabling checks done", "ser3: sbd enabled"])?;
    world.expect_output(
        1,
        "pcs stonith sbd config",
        &["SBD_WATCHDOG_TIMEOUT=8", "ser3: /var/lib/watchdog"],
    )?;
    world.expect_output(
        1,
        "pcs stonith sbd status",
        &["ser1: YES | YES |  NO", "ser3: YES | YES |  NO"],
    )?;
    world.cluster.start_all()?;
    world.expect_output(
        1,
        "pcs stonith sbd status",
        &["ser1: YES | YES | YES", "ser3: YES | YES | YES"],
    )?;
    world.run_ok(0, "pcs cluster enable --all")?;
    // Resources must run although no fence device is configured.
    let home = world.start_resource("one")?;
    world.until_output(0, "pcs property config have-watchdog", &["have-watchdog=true"])?;
    all_are_guarded(world)?;
    world.until_idle(0)?;
    let observer = (home + 1) % 3;
    let name = world.name(home).to_owned();
    world.run_ok(home, &world.journal.signs_of_life())?;
    world.host(home).cut(0)?;
    world.wait_moved(observer, "one", home)?;
    world.journal.check_ended_before_start(&name, "one")?;
    world.until_output(observer, "pcs stonith history", &["watchdog"])?;
    world.rejoin(home, observer, 3)?;
    // Make a stop outlast `shutdown-escalation`. A node whose daemon exits before all its resources
    // have stopped must not count as cleanly shut down.
    world.run_ok(observer, "pcs property set shutdown-escalation=3s")?;
    let slow = format!("stop_time=600 slow_on={name} op stop timeout=900s");
    world.run_ok(observer, &format!("pcs resource create slow ocf:test:journal {slow}"))?;
    world.run_ok(observer, &format!("pcs constraint location slow prefers {name}"))?;
    world.wait_started_on(observer, "slow", home)?;
    world.until_idle(observer)?;
    world.run_ok(home, &world.journal.signs_of_life())?;
    world.run_ok(home, "setsid pcs cluster stop < /dev/null > /dev/null 2>&1 &")?;
    world.wait_moved(observer, "slow", home)?;
    world.journal.check_ended_before_start(&name, "slow")?;
    world.run_ok(observer, "pcs resource delete slow")?;
    world.run_ok(observer, "pcs property set shutdown-escalation=")?;
    world.rejoin(home, observer, 3)?;
    world.until_idle(observer)?;
    // A clean stop must not reset a node, and sbd must not run while the cluster is stopped.
    world.run_ok(0, "pcs cluster stop --all")?;
    world.expect_output(
        0,
        "pcs stonith sbd status",
        &["ser1: YES | YES |  NO", "ser2: YES | YES |  NO"],
    )?;
    for number in 0..3 {
        // Check that sbd has disarmed the watchdog by writing `V`. Merely exiting does not disarm
        // it.
        world.expect_output(number, "tr -d '\\000' < /var/lib/watchdog", &["V"])?;
    }
    world.expect_output(
        1,
        "pcs stonith sbd disable",
        &["ser1: sbd disabled", "ser3: sbd disabled"],
    )?;
    world.expect_output(
        0,
        "pcs stonith sbd status",
        &["ser1: YES |  NO |  NO", "ser2: YES |  NO |  NO"],
    )?;
    ensure((0..3).all(|number| world.host(number).is_up()), || "a host was reset".to_owned())
}

fn missing_after_an_outage(world: &mut World) -> TestResult {
    for number in 0..3 {
        world.run_ok(number, "touch /var/lib/watchdog")?;
    }
    world.cluster.set_up("mycluster")?;
    world.run_ok(0, "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8")?;
    world.cluster.start_all()?;
    world.run_ok(0, "pcs cluster enable --all")?;
    let home = world.start_resource("one")?;
    all_are_guarded(world)?;
    world.until_idle(0)?;
    (0..3).try_for_each(|number| world.crash(number))?;
    let rest = [(home + 1) % 3, (home + 2) % 3];
    for number in rest {
        world.cluster.reboot(number)?;
    }
    world.wait_online(rest[0], 2)?;
    let now = world.wait_started(rest[0], "one")?;
    ensure(rest.contains(&now), || "it runs on a host without power".to_owned())?;
    world.check_never_active_twice()
}
