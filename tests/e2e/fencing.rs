//! Tests that a node is fenced before its resources start elsewhere. The fence agent is an ordinary
//! script that powers off one of the simulated hosts.

use std::time::Duration;

use serde_json::json;

use crate::json::{FENCINGS, select};
use crate::needs::NFTABLES;
use crate::problems::{Kind, STATUS, check_message};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_lost_node_of_a_pair_is_fenced_before_its_resource_moves_and_comes_back", || {
        World::with_fencing(2, lost_node)
    }),
    scenario(
        "the_survivor_of_a_pair_keeps_its_resources_when_its_daemon_dies_during_the_fencing",
        || World::with_fencing(2, survivor_restarts),
    ),
    scenario("a_lost_node_of_three_is_fenced_before_its_resource_moves_and_comes_back", || {
        World::with_fencing(3, lost_node)
    })
    .smoke(),
    scenario("of_sixteen_nodes_only_the_one_without_power_is_fenced", || {
        World::with_fencing(16, one_of_sixteen)
    }),
    scenario("while_the_fence_device_is_broken_nothing_moves_until_an_operator_confirms", || {
        World::with_fencing(2, broken_device)
    }),
    scenario("a_resource_that_cannot_be_stopped_has_one_node_fenced_and_not_all", || {
        World::with_fencing(3, failed_stop)
    }),
    scenario("a_cut_cable_has_one_half_of_a_pair_fenced_and_the_other_serves", || {
        World::with_fencing(2, cut_cable)
    }),
    scenario("an_interface_that_is_switched_off_is_a_lost_node_like_any_other", || {
        World::with_fencing(3, interface_down)
    }),
    scenario(
        "both_halves_of_a_pair_shoot_with_slow_devices_and_the_cluster_is_whole_again",
        || World::with_fencing(2, fence_race),
    ),
    scenario(
        "a_node_that_dies_while_it_joins_and_one_that_is_fenced_while_it_boots_hold_nobody_up",
        || World::with_fencing(3, dies_while_it_joins),
    ),
    scenario("with_no_quorum_policy_fence_a_node_that_is_cut_off_fences_itself", || {
        World::with_fencing(3, fences_itself)
    }),
    scenario("people_fence_nodes_and_read_the_history", || World::with_fencing(3, manual_fencing)),
    scenario(
        "a_node_that_was_confirmed_off_by_mistake_serves_again_and_is_fenced_when_it_is_lost",
        || World::with_fencing(3, confirmed_by_mistake),
    ),
    scenario("a_fence_device_without_power_is_named_and_the_next_one_is_tried", || {
        World::with_fencing(3, device_without_power)
    }),
    scenario("a_device_on_the_wrong_outlet_is_not_believed_while_the_node_answers", || {
        World::with_fencing(3, wrong_outlet)
    }),
    scenario("a_device_gets_other_disks_while_resources_run_on_them", || {
        World::with_fencing(2, other_disks)
    })
    .needs(&[NFTABLES]),
    scenario("a_host_that_is_taken_out_of_a_cluster_or_into_one_keeps_its_power", || {
        World::with_fencing(3, taken_out_and_in)
    }),
    scenario(
        "a_lost_node_that_is_removed_must_be_off_before_its_resource_starts_elsewhere",
        || World::with_fencing(3, removed_while_lost),
    ),
    scenario("a_pair_continues_when_its_lost_node_is_removed_and_then_confirmed_off", || {
        World::with_fencing(2, removed_from_pair)
    }),
];

fn removed_while_lost(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    let (other, name) = ((home + 1) % 3, world.name(home).to_owned());
    world.wait_started_on(other, "one", home)?;
    world.power.set_broken(true)?;
    world.host(home).cut(0)?;
    world.until_problem(other, Kind::FencingBlocked, &[&name])?;
    world.run_ok(other, &format!("pcs cluster node remove {name} --skip-offline"))?;
    world.until_problem(other, Kind::FencingBlocked, &[&name])?;
    world.until_output(other, "pcs status", &["UNCLEAN"])?;
    world.expect_output(other, "pcs resource status one", &[&format!("Started {name}")])?;
    ensure(world.journal.count("one", "start end")? == 1, || "it was started twice".to_owned())?;
    let add = format!("pcs cluster node add {name}");
    world.expect_failure(other, &add, &["may still run resources"])?;
    world.crash(home)?;
    world.expect_output(
        other,
        &format!("pcs stonith confirm {name} --force"),
        &["confirmed fenced"],
    )?;
    world.until_output(other, "pcs resource status one", &["Started"])?;
    world.check_never_active_twice()
}

fn removed_from_pair(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    let (other, name) = (1 - home, world.name(home).to_owned());
    world.until_idle(other)?;
    world.power.set_broken(true)?;
    world.crash(home)?;
    world.until_problem(other, Kind::FencingBlocked, &[&name])?;
    world.run_ok(other, &format!("pcs cluster node remove {name} --skip-offline"))?;
    world.run_ok(other, &format!("pcs stonith confirm {name} --force"))?;
    world.wait_started_on(other, "one", other)?;
    world.check_never_active_twice()
}

fn taken_out_and_in(world: &mut World) -> TestResult {
    for add in ["pcs cluster node add ser3", "pcs cluster node add ser3 --start --wait=60"] {
        world.run_ok(0, "pcs cluster node remove ser3")?;
        world.until_idle(0)?;
        world.run_ok(0, add)?;
        world.until_idle(0)?;
        world.check_no_fencing(0)?;
    }
    world.wait_online(0, 3)
}

fn lost_node(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    for _ in 0..2 {
        let home = world.wait_started(0, "one")?;
        let rest = world.count() - 1;
        let observer = (home + 1) % world.count();
        let name = world.name(home).to_owned();
        world.crash(home)?;
        world.wait_moved(observer, "one", home)?;
        world.until_fenced(observer, &name)?;
        let status = world.run_ok(observer, "pcs status")?;
        ensure(!status.stdout.contains("UNSAFE") && !status.stdout.contains("UNCLEAN"), || {
            format!("a fenced node is no risk:\n{}", status.stdout)
        })?;
        world.wait_online(observer, rest)?;
        world.run_ok(observer, "pcs resource update one op monitor interval=15s")?;
        world.cluster.reboot(home)?;
        world.wait_online(observer, world.count())?;
        world.until_idle(observer)?;
        // Wait for ser1 too, because the next loop iteration asks it where the resource runs.
        world.until_idle(0)?;
        world.check_never_active_twice()?;
    }
    Ok(())
}

fn one_of_sixteen(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    world.until_idle(0)?;
    let observer = (home + 1) % world.count();
    let name = world.name(home).to_owned();
    world.crash(home)?;
    world.wait_moved(observer, "one", home)?;
    world.wait_online(observer, 15)?;
    let history = world.until_fenced(observer, &name)?;
    let fenced = select(&history, &json!({"outcome": "done"})).len();
    ensure(fenced == 1, || format!("others were fenced, too: {history}"))?;
    world.rejoin(home, observer, 16)?;
    world.check_never_active_twice()
}

fn broken_device(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    let (other, name) = (1 - home, world.name(home).to_owned());
    world.expect_failure(
        other,
        &format!("pcs stonith confirm {name} --force"),
        &["heartbeats arrive"],
    )?;
    world.power.set_broken(true)?;
    world.crash(home)?;
    let error = "the power switch does not answer";
    world.until_problem(other, Kind::FencingBlocked, &[&name, error])?;
    world.until_output(other, STATUS, &["Failed Fencing Actions"])?;
    ensure(world.journal.count("one", "start end")? == 1, || "it was started twice".to_owned())?;
    world.expect_failure(
        other,
        "pcs resource create two ocf:test:journal",
        &["must be confirmed off"],
    )?;
    world.expect_output(
        other,
        &format!("pcs stonith confirm {name} --force"),
        &["confirmed fenced"],
    )?;
    world.wait_started_on(other, "one", other)?;
    world.power.set_broken(false)?;
    world.rejoin(home, other, 2)?;
    world.check_never_active_twice()
}

fn confirmed_by_mistake(world: &mut World) -> TestResult {
    world.power.set_broken(true)?;
    world.host(2).cut(0)?;
    world.until_problem(0, Kind::FencingBlocked, &["ser3"])?;
    world.expect_output(0, "pcs stonith confirm ser3 --force", &["confirmed fenced"])?;
    world.host(2).reconnect(0)?;
    world.wait_online(0, 3)?;
    world.until_problem(1, Kind::FencingRefuted, &["ser3"])?;
    let refuted = json!([{"target": "ser3", "action": "off", "outcome": "done", "refuted": true}]);
    world.until_json(1, "pcs stonith history show ser3", &refuted)?;
    world.until_output(
        1,
        "stonith_admin --history ser3 --verbose",
        &["successful (wrong: ser3"],
    )?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(0, "pcs constraint location one prefers ser3")?;
    world.wait_started_on(0, "one", 2)?;
    // Disconnect ser3. It must be fenced: the manual confirmation of its earlier loss must not
    // count for this one.
    world.power.set_broken(false)?;
    world.host(2).cut(0)?;
    world.wait_moved(0, "one", 2)?;
    ensure(!world.host(2).is_up(), || "it was not fenced".to_owned())?;
    world.check_never_active_twice()
}

fn failed_stop(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal stop_fails=1")?;
    let home = world.wait_started(0, "one")?;
    let (observer, name) = ((home + 1) % 3, world.name(home).to_owned());
    world.run_ok(observer, &format!("pcs node standby {name}"))?;
    world.until_fenced(observer, &name)?;
    world.wait_moved(observer, "one", home)?;
    // Make the stop fail on a second node. That node must not be fenced automatically, or one
    // broken agent would get one node after another fenced.
    let next = world.wait_started(observer, "one")?;
    let last = 3 - home - next;
    world.run_ok(last, &format!("pcs node standby {}", world.name(next)))?;
    let held = world.until_problem(last, Kind::FencingBlocked, &[world.name(next)])?;
    world.until_output(last, STATUS, &["Pending Fencing Actions"])?;
    ensure(world.host(next).is_up(), || "it was fenced all the same".to_owned())?;
    check_message(&held, "run 'pcs stonith fence")?;
    world.expect_output(last, &format!("pcs stonith fence {}", world.name(next)), &["fenced"])?;
    world.check_never_active_twice()
}

fn cut_cable(world: &mut World) -> TestResult {
    // Give the nodes different fencing delays, or they might fence each other simultaneously.
    world.run_ok(0, "pcs stonith update power pcmk_delay_base='ser1:0s;ser2:2s'")?;
    world.start_resource("one")?;
    world.until_idle(0)?;
    world.host(0).cut(0)?;
    // ser1 is fenced without a delay, so ser2 survives.
    world.wait_started_on(1, "one", 1)?;
    world.wait("the other half to be without power", || Ok(!world.host(0).is_up()))?;
    world.rejoin(0, 1, 2)?;
    world.until_idle(1)?;
    world.check_never_active_twice()
}

fn interface_down(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    let observer = (home + 1) % 3;
    world.run_ok(home, "ip link set eth0 down")?;
    world.wait_moved(observer, "one", home)?;
    ensure(!world.host(home).is_up(), || "it was not fenced".to_owned())?;
    world.check_never_active_twice()
}

/// Tests two nodes that lose contact and fence each other without delays. The node that survives or
/// reboots must run the resource.
fn fence_race(world: &mut World) -> TestResult {
    world.power.slow_down(Duration::from_secs(1))?;
    world.start_resource("one")?;
    world.until_idle(0)?;
    world.host(0).cut(0)?;
    world.wait("a node to be without power", || Ok((0..2).any(|n| !world.host(n).is_up())))?;
    // Wait, because the nodes fence each other and the slower fencing may still be in progress.
    pause(Duration::from_secs(2));
    for number in 0..2 {
        if !world.host(number).is_up() {
            world.cluster.reboot(number)?;
        }
    }
    if world.host(0).is_up() {
        world.host(0).reconnect(0)?;
    }
    world.wait_online(0, 2)?;
    world.wait_started(1, "one")?;
    world.check_never_active_twice()
}

fn dies_while_it_joins(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.run_ok(0, "pcs constraint location one avoids ser3")?;
    world.wait_started(0, "one")?;
    for fenced in [false, true] {
        world.crash(2)?;
        world.wait_online(0, 2)?;
        world.cluster.reboot(2)?;
        // Fence or crash ser3 while its daemons are still starting.
        if fenced {
            world.run_ok(0, "pcs stonith fence ser3")?;
        } else {
            pause(Duration::from_millis(150));
            world.crash(2)?;
        }
        world.run_ok(0, "pcs resource update one op monitor interval=21s")?;
        world.until_idle(0)?;
        world.wait_online(0, 2)?;
        switch_on(world, 2)?;
    }
    world.until_idle(0)?;
    world.check_never_active_twice()
}

/// Reboots a host until it is online.
///
/// A fencing that was requested before the reboot may power the host off again, and the test's
/// fence device does not turn it back on.
fn switch_on(world: &mut World, number: usize) -> TestResult {
    let mut is_online = false;
    while !is_online {
        if let Err(failed) = world.cluster.reboot(number) {
            if world.host(number).is_up() {
                return Err(failed.into());
            }
            continue;
        }
        world.wait("the host to be online, or without power", || {
            let status = world.run(0, "pcs status nodes")?;
            is_online = status.stdout.contains("Online: ser1 ser2 ser3");
            Ok(is_online || !world.host(number).is_up())
        })?;
    }
    Ok(())
}

fn fences_itself(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=fence")?;
    // Delay the fence device that the other nodes use, so that ser3 fences itself first once it is
    // disconnected.
    world.run_ok(0, "pcs stonith update power pcmk_host_list='ser1 ser2 ser3' pcmk_delay_base='ser1:60s;ser2:60s;ser3:60s'")?;
    world.run_ok(0, "pcs stonith create own fence_lab pcmk_host_list=ser3 --disabled")?;
    world.run_ok(0, "pcs constraint location own avoids ser1 ser2 && pcs stonith enable own")?;
    world.wait_started_on(0, "own", 2)?;
    world.until_idle(0)?;
    world.host(2).cut(0)?;
    world.wait("the node that is cut off to be without power", || Ok(!world.host(2).is_up()))?;
    Ok(())
}

/// Tests a fence device that shares its node's power supply, as a BMC does.
fn device_without_power(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs stonith create board fence_lab on_board=1")?;
    world.run_ok(0, "pcs stonith delete power")?;
    let home = world.start_resource("one")?;
    let (observer, name) = ((home + 1) % 3, world.name(home).to_owned());
    world.until_idle(0)?;
    world.crash(home)?;
    let why = format!("the board of {name} has no power");
    world.until_output(observer, "pcs status", &["Failed Fencing Actions", &why])?;
    ensure(world.journal.count("one", "start end")? == 1, || {
        "nobody knows that it is off".to_owned()
    })?;
    // Add a fence device with its own power supply as a second level, so that the fencing succeeds.
    world.run_ok(observer, "pcs stonith create outlets fence_lab")?;
    world.run_ok(observer, &format!("pcs stonith level add 1 {name} board"))?;
    world.run_ok(observer, &format!("pcs stonith level add 2 {name} outlets"))?;
    world.wait_moved(observer, "one", home)?;
    world.until_fenced(observer, &name)?;
    world.check_never_active_twice()
}

/// Tests a fence device that switches an outlet to which no cluster node is connected.
fn wrong_outlet(world: &mut World) -> TestResult {
    world.run_ok(
        0,
        "pcs stonith create pdu fence_lab pcmk_host_map='ser1:7;ser2:7;ser3:7' pcmk_reboot_timeout=5s",
    )?;
    world.run_ok(0, "pcs stonith delete power")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal stop_fails=1")?;
    let home = world.wait_started(0, "one")?;
    let (observer, name) = ((home + 1) % 3, world.name(home).to_owned());
    world.run_ok(observer, &format!("pcs node standby {name}"))?;
    let why = format!("but {name} still answers");
    world.until_output(observer, "pcs stonith history", &["pdu on ", "confirms 'reboot'", &why])?;
    world.until_output(observer, "pcs status", &["pdu is not used", "pcs stonith update"])?;
    ensure(world.journal.count("one", "start end")? == 1, || {
        format!("it was started elsewhere, and {name} is not off")
    })?;
    // Add a device that switches the correct outlet.
    world.run_ok(observer, "pcs stonith create outlets fence_lab")?;
    world.wait_moved(observer, "one", home)?;
    ensure(!world.host(home).is_up(), || "it was not fenced".to_owned())?;
    world.check_never_active_twice()
}

fn manual_fencing(world: &mut World) -> TestResult {
    world.expect_output(0, "stonith_admin --list ser2", &["power", "1 fence device found"])?;
    world.expect_output(0, "stonith_admin --list-targets power", &["ser1", "ser2", "ser3"])?;
    world.run_ok(0, "stonith_admin --query power")?;
    world.expect_output(0, "stonith_admin --last ser3", &["Node ser3 has never been fenced"])?;
    world.expect_output(0, "pcs stonith fence ser3", &["Node: ser3 fenced"])?;
    world.wait("ser3 to be without power", || Ok(!world.host(2).is_up()))?;
    world.wait_online(0, 2)?;
    for (node, line, words) in [
        (1, "stonith_admin --history ser3", &["reboot of ser3 successful", "1 event found"][..]),
        (0, "stonith_admin --last ser3", &["Node ser3 last fenced at: "]),
        (1, FENCINGS, &["reboot of ser3 successful"]),
        (0, "crm_mon -1 --fence-history", &["Fencing History:", "reboot of ser3 successful"]),
        (0, "crm_mon --output-as=xml", &["<fence_event action=\"reboot\" target=\"ser3\""]),
    ] {
        world.until_output(node, line, words)?;
    }
    let request = json!({"node": "ser3", "action": "reboot", "user": "root", "client": "ser1/pcs"});
    world.until_events(1, "ser3", &json!([request]))?;
    world.rejoin(2, 0, 3)?;
    world.power.slow_down(Duration::from_millis(100))?;
    world.expect_failure(0, "pcs stonith fence nosuch", &["unable to fence 'nosuch'"])?;
    // Check that the fencing history survives a restart of all nodes, and that a node that was
    // stopped during `history cleanup` does not bring it back.
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(0, "pcs cluster start --all --wait=60")?;
    for node in 0..3 {
        let done = json!([{"target": "ser3", "outcome": "done", "devices": ["power"]}]);
        world.until_json(node, FENCINGS, &done)?;
    }
    world.run_ok(2, "pcs cluster stop")?;
    world.run_ok(0, "pcs stonith history cleanup")?;
    world.run_ok(2, "pcs cluster start --wait=60")?;
    for node in [2, 1, 0] {
        world.until_json(node, FENCINGS, &json!([]))?;
    }
    Ok(())
}

/// A stub for `fence_scsi` that records which disks its host was given access to.
const DISK_AGENT: &str = r#"#!/bin/sh
[ "$1 $2" != "-o metadata" ] || action=metadata
while [ -z "$action" ] && read -r line; do
    case "$line" in
    action=*) wanted=${line#*=};;
    devices=*) disks=${line#*=};;
    esac
done
case "${action:-$wanted}" in
metadata)
    cat <<'END'
<resource-agent name="fence_scsi" shortdesc="Shared disks"><parameters>
<parameter name="action"><content type="string"/></parameter>
<parameter name="plug"><content type="string"/></parameter>
<parameter name="devices"><content type="string"/></parameter>
</parameters><actions><action name="on" automatic="1" on_target="1"/><action name="off"/><action name="monitor"/>
<action name="metadata"/><action name="validate-all"/></actions></resource-agent>
END
    ;;
on)
    case "$disks" in
    *locked*) echo "Failed: $disks is locked" >&2; exit 1;;
    esac
    echo "$disks" >> /run/disks;;
esac
"#;

fn other_disks(world: &mut World) -> TestResult {
    world.install(0, "/usr/sbin/fence_scsi", DISK_AGENT)?;
    world.run_ok(
        0,
        "pcs stonith create disks fence_scsi devices=/dev/a pcmk_host_list='ser1 ser2'",
    )?;
    world.run_ok(0, "pcs resource create one ocf:test:journal meta requires=unfencing")?;
    world.wait_started(0, "one")?;
    world.until_idle(0)?;
    let starts = |world: &World| world.journal.count("one", "start end");
    let before = starts(world)?;
    let change = "pcs stonith update-scsi-devices disks";
    let opened = ["ser1: has access to /dev/b", "ser2: has access to /dev/b"];
    world.expect_output(0, &format!("{change} add /dev/b"), &opened)?;
    world.catch_up(1, 0)?;
    world.run_ok(1, &format!("{change} remove /dev/a"))?;
    world.catch_up(0, 1)?;
    world.expect_failure(
        0,
        &format!("{change} add /dev/locked"),
        &["ser1", "/dev/locked is locked"],
    )?;
    world.expect_failure(0, &format!("{change} remove /dev/b"), &["at least one disk"])?;
    world.expect_failure(
        0,
        "pcs stonith update-scsi-devices power set /dev/b",
        &["'fence_lab'"],
    )?;
    world.until_idle(0)?;
    world.expect_output(0, "pcs stonith config disks", &["devices=/dev/b\n"])?;
    for host in 0..2 {
        world.expect_output(host, "tail -n 2 /run/disks", &["/dev/a\n/dev/b\n"])?;
    }
    let after = starts(world)?;
    ensure(after == before, || "a resource on the disks was restarted".to_owned())?;
    // Block the pcsd port of ser2. If pcs cannot reach a node, the cluster itself must unfence that
    // node.
    let closed = "nft add table inet t && nft add chain inet t in '{ type filter hook input priority 0; }' && \
                  nft add rule inet t in tcp dport 2224 reject";
    world.run_ok(1, closed)?;
    world.expect_failure(0, &format!("{change} add /dev/d"), &["ser2", "--skip-offline"])?;
    world.expect_output(
        0,
        &format!("{change} add /dev/d --skip-offline"),
        &["ser1: has access to /dev/d"],
    )?;
    world.until_output(1, "tail -n 1 /run/disks", &["/dev/b,/dev/d"])?;
    world.until_idle(0)?;
    let before = starts(world)?;
    // A plain `pcs stonith update` unfences the nodes and restarts the resources that use the
    // disks.
    world.run_ok(0, "pcs stonith update disks devices=/dev/b,/dev/c")?;
    world.wait("the resource to be started again", || Ok(starts(world)? > before))?;
    world.check_never_active_twice()
}

fn survivor_restarts(world: &mut World) -> TestResult {
    for (resource, home) in [("stays", 0), ("moves", 1)] {
        world.run_ok(0, &format!("pcs resource create {resource} ocf:test:journal --disabled"))?;
        world.run_ok(
            0,
            &format!("pcs constraint location {resource} prefers {}=50", world.name(home)),
        )?;
        world.run_ok(0, &format!("pcs resource enable {resource}"))?;
        world.wait_started_on(0, resource, home)?;
    }
    world.power.set_broken(true)?;
    world.crash(1)?;
    world.until_output(0, "pcs status", &["UNCLEAN"])?;
    world.host(0).kill(&World::role("node"))?;
    world.power.set_broken(false)?;
    world.wait_started_on(0, "moves", 0)?;
    let entries = world.journal.entries_of("stays")?;
    ensure(world.journal.count("stays", "stop begin")? == 0, || {
        format!("it was stopped: {entries:?}")
    })?;
    world.check_never_active_twice()
}
