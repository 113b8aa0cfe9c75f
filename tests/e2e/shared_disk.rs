//! A node is fenced by its own sbd daemon, which ends the host: because a disk that all nodes share says
//! so, or because the node is without the others. The disk is a file that all hosts of the lab see, and
//! the watchdog one that never bites.

use std::path::Path;

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] = &[
    ("a_host_ends_when_its_mailbox_says_so_and_starts_with_an_empty_one", || {
        World::tell(2, 1, mailbox)
    }),
    ("a_lost_node_is_fenced_through_a_shared_disk_with_the_agent_of_debian", || {
        World::tell(3, 1, fenced_through_the_disk)
    }),
    ("a_lost_node_without_a_device_is_ended_by_its_watchdog_before_others_take_over", || {
        World::tell(3, 1, fenced_by_the_watchdog)
    }),
    ("a_node_that_stays_away_after_an_outage_of_all_is_off_by_its_watchdog", || {
        World::tell(3, 1, missing_after_an_outage)
    }),
];

/// Makes a disk; its times are as short as a busy machine allows.
pub(crate) fn make_disk(world: &World) -> Told<String> {
    let path = lab::enter::directory().join("shared-disk");
    std::fs::write(&path, vec![0; 511 * 512])?;
    let disk = path.display().to_string();
    world.says(0, &format!("sbd -d {disk} -1 4 -2 1 -4 8 create"), &["is initialized."])?;
    Ok(disk)
}

/// Begins to watch the disk on a host. Without a disk or a watchdog the daemon refuses.
fn watch(world: &World, number: usize, disk: &str) -> Told {
    world.host(number).write_file("/etc/default/sbd", "SBD_WATCHDOG_DEV=/dev/null\n")?;
    world.refuses(number, "sbd watch", &["neither a disk"])?;
    let settings = format!("SBD_WATCHDOG_DEV=/dev/null\nSBD_DEVICE={disk}\n");
    world.host(number).write_file("/etc/default/sbd", &settings)?;
    world.does(number, "setsid sbd watch < /dev/null > /var/log/sbd.log 2>&1 &")?;
    let name = world.name(number).to_owned();
    world.until_says(number, "sbd list", &[&name])?;
    world.does(number, "sbd ping LOCAL").map(drop)
}

/// Waits until each node knows that all others would obey their sbd daemons, or be reset by their watchdogs.
pub(crate) fn all_are_guarded(world: &World) -> Told {
    let file = "/run/systole/sbd-unguarded";
    let line = format!("[ -e {file} ] && ! grep -q ser {file} && echo all || true");
    (0..world.count()).try_for_each(|number| world.until_says(number, &line, &["all"]).map(drop))
}

fn mailbox(world: &mut World) -> Told {
    let disk = make_disk(world)?;
    for number in 0..2 {
        watch(world, number, &disk)?;
    }
    for message in ["reset", "off"] {
        world.does(0, &format!("sbd message ser2 {message}"))?;
        want(!world.host(1).is_up(), || format!("ser2 lives on after '{message}'"))?;
        world.says(0, "sbd list", &[&format!("ser2\t{message}\tser1")])?;
        world.cluster.reboot(1)?;
        watch(world, 1, &disk)?;
        world.says(0, "sbd list", &["ser2\tclear"])?;
    }
    world.does(0, "sbd message ser2 exit")?;
    world.until_says(1, "pgrep -x sbd || echo ended", &["ended"])?;
    want(world.host(1).is_up() && world.host(0).is_up(), || "a host has ended".to_owned())
}

fn fenced_through_the_disk(world: &mut World) -> Told {
    if !Path::new("/usr/sbin/fence_sbd").exists() {
        return Err("fence_sbd is not installed; on Debian: apt-get install fence-agents"
            .to_owned()
            .into());
    }
    let disk = make_disk(world)?;
    for number in 0..2 {
        watch(world, number, &disk)?;
    }
    // a set-up does not end what the cluster does not start
    world.cluster.set_up("mycluster")?;
    world.does(0, "pgrep -x sbd")?;
    world.cluster.start_all()?;
    world.online(0, 3)?;
    // who runs without a daemon would live on, and count as off
    world.does(0, "sbd allocate ser3")?;
    world.until_says(0, "sbd message ser3 reset || true", &["ser3 runs without an sbd daemon"])?;
    watch(world, 2, &disk)?;
    all_are_guarded(world)?;
    world.does(0, "pcs cluster enable --all")?;
    let program = world.does(0, "command -v sbd")?.stdout;
    let create = "pcs stonith create disk fence_sbd pcmk_host_list='ser1 ser2 ser3'";
    world.does(0, &format!("{create} devices={disk} sbd_path={}", program.trim()))?;
    // its monitor refuses a plain file, but the device works
    world.until_says(0, "stonith_admin --list ser3", &["disk"])?;
    world.does(0, "pcs resource create one ocf:test:journal")?;
    // The resource can move while the device fails to start on one node after another.
    world.started(0, "one")?;
    world.until_idle(0)?;
    let home = world.started(0, "one")?;
    let observer = (home + 1) % 3;
    let name = world.name(home).to_owned();
    // it runs on, and would go on to serve
    world.host(home).cut(0)?;
    world.moved(observer, "one", home)?;
    want(!world.host(home).is_up(), || format!("{name} was not ended"))?;
    world.until_says(
        observer,
        "pcs stonith history",
        &[&format!("reboot of {name} successful")],
    )?;
    world.cluster.reboot(home)?;
    world.online(observer, 3)?;
    Ok(())
}

fn fenced_by_the_watchdog(world: &mut World) -> Told {
    for number in 0..3 {
        world.does(number, "touch /var/lib/watchdog")?;
    }
    world.cluster.set_up("mycluster")?;
    // a host that stands still for so long is reset, as it should be; a busy machine can have one do so
    let enable = "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8";
    world.says(0, enable, &["ser2: SBD pre-enabling checks done", "ser3: sbd enabled"])?;
    world.says(
        1,
        "pcs stonith sbd config",
        &["SBD_WATCHDOG_TIMEOUT=8", "ser3: /var/lib/watchdog"],
    )?;
    world.says(1, "pcs stonith sbd status", &["ser1: YES | YES |  NO", "ser3: YES | YES |  NO"])?;
    world.cluster.start_all()?;
    world.says(1, "pcs stonith sbd status", &["ser1: YES | YES | YES", "ser3: YES | YES | YES"])?;
    world.does(0, "pcs cluster enable --all")?;
    // there is no device, and resources run all the same
    world.does(0, "pcs resource create one ocf:test:journal")?;
    let home = world.started(0, "one")?;
    world.until_says(0, "pcs property config have-watchdog", &["have-watchdog=true"])?;
    all_are_guarded(world)?;
    world.until_idle(0)?;
    let observer = (home + 1) % 3;
    let name = world.name(home).to_owned();
    world.does(home, &world.journal.signs_of_life())?;
    world.host(home).cut(0)?;
    world.moved(observer, "one", home)?;
    world.journal.check_ended_before_start(&name, "one")?;
    world.until_says(observer, "pcs stonith history", &["watchdog"])?;
    world.cluster.reboot(home)?;
    world.online(observer, 3)?;
    // who goes before everything is stopped has not left in order
    world.does(observer, "pcs property set shutdown-escalation=3s")?;
    let slow = format!("stop_time=600 slow_on={name} op stop timeout=900s");
    world.does(observer, &format!("pcs resource create slow ocf:test:journal {slow}"))?;
    world.does(observer, &format!("pcs constraint location slow prefers {name}"))?;
    world.started_on(observer, "slow", home)?;
    world.until_idle(observer)?;
    world.does(home, &world.journal.signs_of_life())?;
    world.does(home, "setsid pcs cluster stop < /dev/null > /dev/null 2>&1 &")?;
    world.moved(observer, "slow", home)?;
    world.journal.check_ended_before_start(&name, "slow")?;
    world.does(observer, "pcs resource delete slow")?;
    world.does(observer, "pcs property set shutdown-escalation=")?;
    world.cluster.reboot(home)?;
    world.online(observer, 3)?;
    world.until_idle(observer)?;
    // who leaves in order is not reset, and nothing guards a host without a cluster
    world.does(0, "pcs cluster stop --all")?;
    world.says(0, "pcs stonith sbd status", &["ser1: YES | YES |  NO", "ser2: YES | YES |  NO"])?;
    for number in 0..3 {
        // a watchdog is switched off by this letter, and by no end of a program
        world.says(number, "tr -d '\\000' < /var/lib/watchdog", &["V"])?;
    }
    world.says(1, "pcs stonith sbd disable", &["ser1: sbd disabled", "ser3: sbd disabled"])?;
    world.says(0, "pcs stonith sbd status", &["ser1: YES |  NO |  NO", "ser2: YES |  NO |  NO"])?;
    want((0..3).all(|number| world.host(number).is_up()), || "a host was reset".to_owned())
}

fn missing_after_an_outage(world: &mut World) -> Told {
    for number in 0..3 {
        world.does(number, "touch /var/lib/watchdog")?;
    }
    world.cluster.set_up("mycluster")?;
    world.does(0, "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8")?;
    world.cluster.start_all()?;
    world.does(0, "pcs cluster enable --all")?;
    world.does(0, "pcs resource create one ocf:test:journal")?;
    let home = world.started(0, "one")?;
    all_are_guarded(world)?;
    world.until_idle(0)?;
    (0..3).try_for_each(|number| world.crash(number))?;
    let rest = [(home + 1) % 3, (home + 2) % 3];
    for number in rest {
        world.cluster.reboot(number)?;
    }
    world.online(rest[0], 2)?;
    let now = world.started(rest[0], "one")?;
    want(rest.contains(&now), || "it runs on a host without power".to_owned())?;
    world.never_twice()
}
