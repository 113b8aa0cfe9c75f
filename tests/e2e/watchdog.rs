//! Tests of clusters with sbd, the built-in fence agents, and startup under systemd.
//!
//! The watchdog is a regular file, so the sbd daemon itself shuts a host down. A real watchdog and
//! systemd are covered by the separate test `kernels watchdog`.

use crate::json::string;
use crate::problems::{DOCTOR, Kind};
use crate::scenario::{Scenario, scenario};
use crate::shared_disk::{all_are_guarded, make_disk};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_pair_with_watchdogs_survives_the_orderly_stop_of_either_node", || {
        World::with_hosts(2, 1, orderly_stops)
    }),
    scenario("a_recovered_node_with_a_watchdog_prevails_over_the_nodes_with_a_newer_key", || {
        World::with_hosts(3, 1, recovered_with_old_key)
    }),
    scenario("fence_devices_of_pacemakers_own_package_keep_working", || {
        World::with_hosts(2, 1, built_in_agents)
    }),
    scenario("an_enabled_sbd_is_tied_loosely_to_the_node_daemon_and_must_have_started", || {
        World::with_hosts(1, 1, under_systemd)
    }),
];

/// The hosts do not see this directory if it lies in a home directory.
const UNITS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/daemons/pcsd/units");

fn both_are_guarded(world: &World) -> TestResult {
    world.wait_online(0, 2)?;
    all_are_guarded(world)?;
    world.until_idle(0)
}

fn orderly_stops(world: &mut World) -> TestResult {
    world.run_ok(0, "touch /var/lib/watchdog; echo 1 > /var/lib/watchdog.nowayout")?;
    world.run_ok(1, "touch /var/lib/watchdog")?;
    world.cluster.set_up("mycluster")?;
    let warnings = ["on ser1 cannot be switched off", "also resets the other node"];
    let enable = "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8";
    world.expect_output(0, enable, &warnings)?;
    world.cluster.start_all()?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.wait_started(0, "one")?;
    both_are_guarded(world)?;
    world.expect_reported(0, DOCTOR, Kind::SbdSetting, &["ser1", warnings[0]])?;
    // Only the message tells this problem from the one without `auto_tie_breaker`.
    world.expect_failure(0, DOCTOR, &["the tie breaker", warnings[1]])?;

    // Stop ser1, which is the tie breaker because it has the lower node ID. ser2 must continue
    // alone.
    world.run_ok(0, "pcs cluster stop")?;
    world.wait_started_on(1, "one", 1)?;
    world.until_output(0, "cat /proc/*/comm | grep -x sbd-feeder", &["sbd-feeder"])?;
    world.host(0).cut(0)?;
    world.run_ok(0, "pcs cluster start")?;
    world.until_output(0, "pcs status", &["WITHOUT quorum"])?;
    world.expect_failure(0, "grep -qsx sbd-feeder /proc/*/comm", &[])?;
    // An error in the sbd settings must have no effect until the cluster is next started.
    world.run_ok(
        1,
        "cp /etc/default/sbd /run/sbd; echo SBD_WATCHDOG_DEV=/none >> /etc/default/sbd",
    )?;
    world.host(1).kill("sbd watch")?;
    world.host(1).kill(&World::role("node"))?;
    world.run_ok(1, "truncate -s 0 /var/lib/watchdog")?;
    world.until_output(1, "pcs status", &["partition with quorum"])?;
    world.until_output(1, "test -s /var/lib/watchdog && echo fed", &["fed"])?;
    world.run_ok(1, "cp /run/sbd /etc/default/sbd")?;
    world.host(0).reconnect(0)?;
    both_are_guarded(world)?;

    world.run_ok(1, "pcs cluster stop")?;
    world.wait_started_on(0, "one", 0)?;
    world.run_ok(1, "pcs cluster start")?;
    both_are_guarded(world)?;
    ensure(world.host(0).is_up() && world.host(1).is_up(), || "a host was reset".to_owned())?;

    // Disconnect ser2. With both nodes online, ser1 is the tie breaker again, so ser2 must reset
    // itself.
    world.host(1).cut(0)?;
    world.wait("the reset of ser2", || Ok(!world.host(1).is_up()))?;
    world.wait_started_on(0, "one", 0)?;
    world.check_never_active_twice()
}

/// Lets ser3 miss a change of the key, and then continue alone.
fn recover_left_out_node(world: &mut World) -> TestResult {
    (0..3).try_for_each(|host| world.run_ok(host, "touch /var/lib/watchdog").map(drop))?;
    world.cluster.set_up("mycluster")?;
    world.run_ok(0, "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=8")?;
    world.cluster.start_all()?;
    world.run_ok(0, "pcs cluster enable --all")?;
    world.start_resource("one")?;
    all_are_guarded(world)?;
    world.run_ok(2, "pcs cluster stop")?;
    world.crash(2)?;
    world.run_ok(0, "pcs cluster authkey corosync --skip-offline")?;
    [0, 1].into_iter().try_for_each(|host| world.crash(host))?;
    world.cluster.reboot(2)?;
    world.until_output(2, "pcs status", &["pcs quorum recover"])?;
    world.run_ok(2, "pcs quorum recover ser1 ser2 --yes")?;
    world.wait_started_on(2, "one", 2)
}

/// Boots ser1 and ser2 while they cannot reach ser3, and waits until they serve.
fn serve_without_third_host(world: &mut World) -> TestResult {
    [0, 1].into_iter().try_for_each(|host| world.cluster.reboot(host))?;
    world.wait_online(0, 2)?;
    world.wait_started(0, "one").map(drop)
}

fn recovered_with_old_key(world: &mut World) -> TestResult {
    recover_left_out_node(world)?;
    world.host(2).kill(&World::role("node"))?;
    world.run_ok(2, "truncate -s 0 /var/lib/watchdog")?;
    world.until_output(2, "test -s /var/lib/watchdog && echo fed", &["fed"])?;
    world.run_ok(2, "pcs resource meta one kept=ser3")?;
    world.check_never_active_twice()?;

    // Nodes that were given up and serve give way as soon as they reach the recovered node.
    world.host(2).cut(0)?;
    serve_without_third_host(world)?;
    world.host(2).reconnect(0)?;
    world.wait("the reset of ser1 and ser2", || {
        Ok(!world.host(0).is_up() && !world.host(1).is_up())
    })?;
    world.wait_started_on(2, "one", 2)?;

    // If it does not serve, they keep serving, and the key reaches it only by force.
    world.run_ok(2, "pcs cluster stop --force")?;
    world.host(2).cut(0)?;
    serve_without_third_host(world)?;
    world.run_ok(0, "pcs resource meta one kept=ser1 && pcs cluster cib /run/saved.xml")?;
    world.host(2).reconnect(0)?;
    let takeover = "'ser3' was told to continue without 'ser1', 'ser2'";
    for command in ["sync", "corosync"] {
        let command = format!("pcs cluster authkey {command}");
        world.expect_failure(0, &command, &[takeover, "The key was not changed"])?;
    }
    world.expect_output(0, "pcs cluster authkey sync --force 2>&1", &[takeover])?;
    world.run_ok(2, "pcs cluster start")?;
    world.until_output(0, "pcs resource config one", &["kept=ser3"])?;
    world.wait_online(0, 3)?;
    world.run_ok(0, "pcs cluster cib-push /run/saved.xml --config")?;
    world.until_output(2, "pcs resource config one", &["kept=ser1"])
}

/// A fence agent that records its action and the value of `SBD_DEVICE`.
const RECORDING_AGENT: &str = r#"#!/bin/sh
action=$(sed -n 's/^action=//p')
echo "$action $SBD_DEVICE" >> /run/noted
[ "$action" != metadata ] || echo '<resource-agent name="fence_noting"><actions><action name="off"/></actions></resource-agent>'
"#;

fn built_in_agents(world: &mut World) -> TestResult {
    let disk = make_disk(world)?;
    for number in 0..2 {
        world.run_ok(number, "touch /var/lib/watchdog; mkdir /run/sbin")?;
        world.host(number).write_file("/run/sbin/fence_noting", RECORDING_AGENT)?;
        let install = "chmod +x /run/sbin/*; mount -t overlay -o lowerdir=/run/sbin:/usr/sbin overlay /usr/sbin";
        world.run_ok(number, install)?;
    }
    world.cluster.set_up("mycluster")?;
    world.run_ok(0, &format!("pcs stonith sbd enable watchdog=/var/lib/watchdog device={disk}"))?;
    world.cluster.start_all()?;
    for (id, kind) in
        [("disk", "external/sbd"), ("dog", "fence_watchdog"), ("old", "external/gone")]
    {
        let xml = format!(r#"<primitive id="{id}" class="stonith" type="{kind}"/>"#);
        world.run_ok(0, &format!("cibadmin --create --scope resources --xml-text '{xml}'"))?;
    }
    world.wait_started(0, "disk")?;
    world.wait_started(0, "dog")?;
    let remedy = "replace the device: pcs stonith create";
    world.until_output(0, "pcs status --full", &["external/gone is not installed", remedy])?;
    let gone = world.expect_reported(0, DOCTOR, Kind::AgentMissing, &["stonith:external/gone"])?;
    ensure(string(&gone["remedy"])?.contains(remedy), || gone.to_string())?;
    world.expect_unreported(0, DOCTOR, Kind::AgentMissing, &["stonith:external/sbd"])?;
    world.run_ok(0, "pcs stonith delete old")?;

    world.run_ok(0, "pcs stonith create noting fence_noting pcmk_host_list=outsider --force")?;
    let home = world.wait_started(0, "noting")?;
    world.expect_output(home, "cat /run/noted", &[&format!("monitor {disk}")])?;
    world.run_ok(home, "stonith_admin --fence outsider")?;
    let noted = [world.run(0, "cat /run/noted")?.stdout, world.run(1, "cat /run/noted")?.stdout];
    ensure(noted.concat().contains(&format!("off {disk}")), || noted.concat())?;

    both_are_guarded(world)?;
    world.run_ok(0, "pcs cluster stop")?;
    world.wait_started_on(1, "disk", 1)?;
    world.run_ok(0, "pcs cluster start")?;
    both_are_guarded(world)?;
    world.run_ok(0, "pcs stonith fence ser2")?;
    ensure(!world.host(1).is_up(), || "ser2 was not reset".to_owned())?;
    world.expect_output(0, "sbd list", &["ser2\treset\tser1"]).map(drop)
}

fn under_systemd(world: &mut World) -> TestResult {
    let units = "/run/units";
    world.run_ok(0, &format!("mkdir {units}"))?;
    for unit in std::fs::read_dir(UNITS)? {
        let unit = unit?;
        let copy = format!("{units}/{}", unit.file_name().display());
        world.host(0).write_file(&copy, &std::fs::read_to_string(unit.path())?)?;
    }
    // Check that no unit uses a dependency type through which systemd would propagate an automatic
    // restart to another unit. corosync-qdevice.service has no process that a restart could end.
    let strict = "^(Requires|RequiredBy|Requisite|BindsTo|PartOf|PropagatesStopTo)=";
    let exception = "--exclude=corosync-qdevice.service";
    let found = world.run(0, &format!("grep -E {exception} '{strict}' {units}/*.service"))?;
    ensure(found.code == 1, || found.combined())?;

    world.cluster.set_up("mycluster")?;
    let links = "/etc/systemd/system";
    world.run_ok(
        0,
        &format!(
            "for unit in pacemaker corosync; do mkdir -p {links}/$unit.service.requires; \
             ln -sf /lib/systemd/system/sbd.service {links}/$unit.service.requires/; done"
        ),
    )?;
    world
        .host(0)
        .write_file("/run/after-install", include_str!("../../packaging/after-install"))?;
    world.run_ok(0, "sh /run/after-install upgrade")?;
    let found = world.run_ok(0, &format!("find {links} -name sbd.service"))?.stdout;
    ensure(found.trim() == format!("{links}/pacemaker.service.wants/sbd.service"), || found)?;

    let failed = "#!/bin/sh\necho ActiveState=failed; echo StatusText=there is no watchdog\n";
    world.run_ok(0, "mkdir -p /run/systemd/system /run/bin")?;
    world.host(0).write_file("/run/bin/systemctl", failed)?;
    let start =
        "chmod +x /run/bin/systemctl; PATH=/run/bin:$PATH timeout 60 systole node; echo status $?";
    world.expect_output(0, start, &["status 100"])?;
    let log = world.log(0);
    ensure(log.contains("sbd is enabled but has not started (there is no watchdog)"), || log)
}
