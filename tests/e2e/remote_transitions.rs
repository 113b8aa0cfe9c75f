//! Tests of remote nodes while their connection moves, their DC changes, or they are unmanaged.

use crate::remote_nodes::{
    HAS_ENDED, KILL_EXECUTOR, REMOTE, fencings, with_cluster, with_remote_node,
};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("operations_reach_a_remote_node_while_its_connection_moves", || {
        with_remote_node(moving)
    }),
    scenario("an_unmanaged_remote_node_shuts_down_and_leaves_its_resources", || {
        with_remote_node(unmanaged)
    }),
    scenario("a_later_dc_does_not_unfence_a_remote_node_again", || with_remote_node(unfencing)),
    scenario("a_silent_remote_node_blocks_nothing_and_a_frozen_one_is_fenced", || {
        with_cluster(silent)
    }),
];

const START_EXECUTOR: &str = "setsid -f pacemaker-remoted >/dev/null 2>&1";

/// A fence agent that cuts off storage, and records each unfencing on the node that runs it.
const SWITCH_AGENT: &str = r#"#!/bin/sh
input=$(cat)
case "$1 $input" in
*metadata*) echo '<resource-agent name="fence_switch"><parameters>
<parameter name="action"><content type="string"/></parameter>
<parameter name="plug"><content type="string"/></parameter></parameters><actions>
<action name="on"/><action name="off"/><action name="monitor"/></actions></resource-agent>';;
*action=on*) echo "$input" | grep -x plug=ser4 >> /run/unfenced;;
esac
exit 0
"#;

/// One transition moves the connection, stops, starts, demotes and cancels a monitor. Then the
/// router of a promoted instance is lost.
fn moving(world: &mut World) -> TestResult {
    for line in [
        "pcs resource meta ser4 resource-stickiness=1",
        "pcs resource create two ocf:test:journal --disabled",
        "pcs resource create kept ocf:pacemaker:Dummy op monitor interval=1s --disabled",
        "pcs resource create db ocf:pacemaker:Stateful promotable clone-max=1 --disabled",
        "for id in two kept db-clone; do pcs constraint location $id prefers ser4; done",
        "pcs resource enable kept db-clone",
    ] {
        world.run_ok(0, line)?;
    }
    world.until_output(0, "pcs status", &["Promoted: [ ser4 ]"])?;
    world.until_idle(0)?;
    let router = (world.wait_started(0, "ser4")? + 1) % 3;
    let changes = [
        &format!("constraint location ser4 prefers {}=100", world.name(router)),
        "resource disable one",
        "resource enable two",
        "resource meta db-clone target-role=Unpromoted",
        "resource update kept op monitor interval=1h",
    ];
    let edits = changes.map(|change| format!("pcs -f /run/new {change}")).join(" && ");
    let push = "pcs cluster cib-push /run/new --config";
    world.run_ok(0, &format!("pcs cluster cib /run/new && {edits} && {push}"))?;
    world.wait_started_on(0, "ser4", router)?;
    world.wait_started_on(0, "two", REMOTE)?;
    world.until_output(0, "pcs status", &["Unpromoted: [ ser4 ]"])?;
    world.until_idle(0)?;
    ensure(world.journal.count("one", "stop end")? == 1, || "one was not stopped".to_owned())?;
    let status = world.expect_output(0, "cibadmin -Q -o status", &["kept_monitor_3600000"])?.stdout;
    ensure(!status.contains("kept_monitor_1000") && !status.contains("fail-count"), || status)?;

    world.run_ok(0, "pcs resource meta db-clone target-role=Promoted")?;
    world.until_output(0, "pcs status", &["Promoted: [ ser4 ]"])?;
    world.until_idle(0)?;
    let observer = (router + 1) % 3;
    let promotion =
        "cibadmin -Q --xpath '//lrm_rsc_op[@operation=\"promote\"]' | grep -o 'call-id=.[0-9]*'";
    let before = world.run_ok(observer, promotion)?.stdout;
    world.crash(router)?;
    world.wait_moved(observer, "ser4", router)?;
    world.until_idle(observer)?;
    world.expect_output(observer, "pcs status", &["Promoted: [ ser4 ]"])?;
    world.expect_output(REMOTE, "attrd_updater -Q -n master-db", &["value=\"10\""])?;
    world.expect_output(observer, promotion, &[&before]).map(drop)
}

fn unmanaged(world: &mut World) -> TestResult {
    for (on, off) in [
        ("pcs node maintenance ser4", "pcs node unmaintenance ser4"),
        ("pcs property set maintenance-mode=true", "pcs property set maintenance-mode=false"),
        ("pcs resource unmanage one", "pcs resource manage one"),
    ] {
        world.run_ok(0, on)?;
        world.until_idle(0)?;
        world.run_ok(REMOTE, &KILL_EXECUTOR.replace("KILL", "TERM"))?;
        world.until_output(REMOTE, HAS_ENDED, &["ended"])?;
        world.run_ok(REMOTE, START_EXECUTOR)?;
        world.until_output(REMOTE, "crm_mon -1", &["ser4"])?;
        world.until_idle(0)?;
        world.run_ok(0, off)?;
        world.until_output(0, "pcs status", &["RemoteOnline: [ ser4 ]"])?;
        world.until_idle(0)?;
        let entries = world.journal.entries_of("one")?;
        ensure(entries.len() == 2, || format!("one was touched after '{on}': {entries:?}"))?;
    }

    // A restart of the cluster forgets the history of a node that was left alone.
    world.run_ok(0, "pcs node maintenance ser4 && pcs resource disable ser4")?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs cluster stop --all && pcs cluster start --all --wait")?;
    world.until_output(0, "pcs status", &["has no connection; the next actions on one wait"])?;
    world.run_ok(0, "pcs resource enable ser4 && pcs node unmaintenance ser4")?;
    world.wait_started_on(0, "one", REMOTE)?;
    ensure(world.journal.entries_of("one")?.len() == 2, || "one was touched".to_owned())?;
    ensure(fencings(world, 0, "ser4")? == 0, || "ser4 was fenced".to_owned())
}

/// The node that becomes the DC has not been a member when ser4 was unfenced.
fn unfencing(world: &mut World) -> TestResult {
    for host in 0..3 {
        world.host(host).write_file("/usr/sbin/fence_switch", SWITCH_AGENT)?;
        world.run_ok(host, "chmod +x /usr/sbin/fence_switch; touch /run/unfenced")?;
    }
    let count = |world: &World| {
        let lines = (0..3).map(|host| Ok(world.run_ok(host, "cat /run/unfenced")?.stdout));
        lines.collect::<TestResult<String>>().map(|text| text.lines().count())
    };
    world.run_ok(1, "pcs cluster stop ser1")?;
    let create = "pcs stonith create switch fence_switch pcmk_host_list='ser1 ser2 ser3 ser4'";
    world.run_ok(1, &format!("{create} meta provides=unfencing --force"))?;
    world.wait("the unfencing of ser4", || Ok(count(world)? == 1))?;
    world.until_idle(1)?;
    world.run_ok(1, "pcs cluster start ser1 --wait")?;
    world.until_idle(1)?;
    let starts = world.journal.count("one", "start end")?;
    world.wait("ser1 as the DC", || {
        let dc = world.dc(0)?;
        if dc != 0 {
            let name = world.name(dc);
            world.run_ok(
                0,
                &format!("pcs cluster stop {name} && pcs cluster start {name} --wait"),
            )?;
        }
        world.until_idle(0).map(|()| dc == 0)
    })?;
    ensure(count(world)? == 1, || "ser4 was unfenced again".to_owned())?;
    ensure(world.journal.count("one", "start end")? == starts, || "one restarted".to_owned())
}

fn silent(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs cluster node add-remote ser4 meta target-role=Stopped")?;
    world.run_ok(REMOTE, &KILL_EXECUTOR.replace("KILL", "STOP"))?;
    world.run_ok(0, "pcs resource enable ser4")?;
    world.until_output(0, "pcs status", &["Starting"])?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.wait_started(0, "one")?;
    world.expect_output(0, "pcs status", &["Starting"])?;

    world.run_ok(REMOTE, &KILL_EXECUTOR.replace("KILL", "CONT"))?;
    world.run_ok(0, "pcs resource update ser4 op monitor interval=1h")?;
    world.run_ok(0, "pcs constraint location one prefers ser4=100")?;
    world.wait_started_on(0, "one", REMOTE)?;
    world.run_ok(REMOTE, &KILL_EXECUTOR.replace("KILL", "STOP"))?;
    world.wait_moved(0, "one", REMOTE)?;
    ensure(fencings(world, 0, "ser4")? > 0, || "ser4 was not fenced".to_owned())
}
