//! Tests of remote nodes and guest nodes. Three hosts form the cluster, and `ser4` is the remote node.

use lab::Partition;

use serde_json::json;

use crate::json::{FENCINGS, select};
use crate::needs::NFTABLES;
use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_remote_node_keeps_its_resources_and_attributes_when_its_router_changes", || {
        with_remote_node(router_changes)
    }),
    scenario("a_remote_node_that_only_its_router_cannot_reach_is_not_fenced", || {
        with_remote_node(router_cut_off)
    })
    .needs(&[NFTABLES]),
    scenario("a_lost_remote_node_is_fenced_once_before_its_resources_move", || {
        with_remote_node(lost)
    }),
    scenario("the_forced_removal_of_a_lost_remote_node_warns_and_returns_unfenced", || {
        with_remote_node(removed_while_lost)
    }),
    scenario("a_remote_node_that_is_removed_in_maintenance_mode_is_emptied_afterwards", || {
        with_remote_node(removed_in_maintenance)
    }),
    scenario("a_removed_remote_node_is_not_fenced_when_its_router_is_lost", || {
        with_remote_node(removed_and_router_lost)
    }),
    scenario("a_remote_node_stops_in_order_and_is_removed", || with_remote_node(orderly)).smoke(),
    scenario("a_remote_node_with_another_key_is_named_and_not_fenced", || with_cluster(other_key)),
    scenario("a_name_conflict_from_corosync_conf_is_ended_by_removing_the_cluster_node", || {
        with_remote_node(name_conflict)
    }),
    scenario("a_guest_node_is_fenced_through_its_resource_or_its_host", || with_cluster(guest)),
];

pub(crate) const REMOTE: usize = 3;
/// Fails only if no executor runs. Its children may end before their own signal is sent.
pub(crate) const KILL_EXECUTOR: &str = concat!(
    r"pids=$(grep -lsaP 'pacemaker-remoted\x00' /proc/[0-9]*/cmdline | cut -d/ -f3 | grep .)",
    " && { kill -KILL $pids || true; }"
);
pub(crate) const HAS_ENDED: &str =
    r"grep -qsaP 'pacemaker-remoted\x00' /proc/[0-9]*/cmdline || echo ended";

/// An agent that runs an executor as process 1 of a container without an image.
pub(crate) const BOX_AGENT: &str = r#"#!/bin/sh
processes() { grep -lsaP "$1" /proc/[0-9]*/cmdline | cut -d/ -f3 | grep .; }
case "$1" in
meta-data) echo '<resource-agent name="box" version="1.0"><version>1.1</version><parameters/>
    <actions><action name="monitor" timeout="20s" interval="60s"/></actions></resource-agent>';;
start) setsid unshare -mupf --mount-proc sh -c \
    'mount -t tmpfs none /run && hostname inner && exec pacemaker-remoted -p 3122' >/dev/null 2>&1 &;;
stop) while ids=$(processes 'pacemaker-remoted\x00-p\x003122'); do kill -KILL $ids; sleep 0.1; done;;
monitor) processes 'pacemaker-remoted[ \x00]-p.3122' >/dev/null || exit 7;;
esac
exit 0
"#;

pub(crate) fn with_cluster(test: impl FnOnce(&mut World) -> TestResult) -> TestResult {
    World::with_hosts(4, 1, |world| {
        world.cluster.set_up_with("mycluster", 3, "--start --enable --wait")?;
        world.run_ok(0, "pcs stonith create power fence_lab")?;
        world.wait_started(0, "power")?;
        test(world)?;
        world.check_never_active_twice()
    })
}

pub(crate) fn with_remote_node(test: fn(&mut World) -> TestResult) -> TestResult {
    with_cluster(|world| {
        world.run_ok(0, "pcs cluster node add-remote ser4")?;
        world.run_ok(0, "pcs resource create one ocf:test:journal --disabled")?;
        world.run_ok(0, "pcs constraint location one prefers ser4=100")?;
        world.until_idle(0)?;
        world.run_ok(0, "pcs resource enable one")?;
        world.wait_started_on(0, "one", REMOTE)?;
        test(world)
    })
}

pub(crate) fn fencings(world: &World, observer: usize, node: &str) -> TestResult<usize> {
    let history = world.run_ok(observer, "pcs stonith history")?.stdout;
    Ok(history.matches(&format!("reboot of {node} ")).count())
}

/// Checks that the remote node is in use and was never disturbed.
pub(crate) fn check_untouched(world: &World, observer: usize, after: &str) -> TestResult {
    world.until_output(REMOTE, "attrd_updater -Q -n score", &["host=\"ser4\" value=\"5\""])?;
    world.until_output(observer, "pcs status", &["RemoteOnline: [ ser4 ]"])?;
    world.until_output(observer, "crm_resource --wait --timeout 60s && echo idle", &["idle"])?;
    let entries = world.journal.entries_of("one")?;
    ensure(entries.len() == 2, || format!("the resource was touched after {after}: {entries:?}"))?;
    ensure(fencings(world, observer, "ser4")? == 0, || format!("ser4 was fenced after {after}"))
}

pub(crate) fn route_through(world: &World, observer: usize, router: usize) -> TestResult {
    if world.wait_started(observer, "ser4")? != router {
        world.run_ok(observer, &format!("pcs resource move ser4 {}", world.name(router)))?;
    }
    world.wait_started_on(observer, "ser4", router)
}

fn router_changes(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource meta ser4 resource-stickiness=1")?;
    world.expect_output(REMOTE, "crm_node -n", &["ser4"])?;
    world.expect_output(REMOTE, "crm_mon -1", &["RemoteOnline: [ ser4 ]"])?;
    world.run_ok(REMOTE, "attrd_updater -n score -U 5")?;
    world.run_ok(REMOTE, "crm_attribute --lifetime forever -n rack -v r1")?;
    world.expect_output(0, "pcs node attribute ser4", &["rack=r1"])?;
    let dc = world.dc(0)?;
    let other = (dc + 1) % 3;
    for router in [other, dc] {
        route_through(world, other, router)?;
        check_untouched(world, other, "a move of the connection")?;
    }
    world.crash(dc)?;
    world.wait_moved(other, "ser4", dc)?;
    check_untouched(world, other, "the power loss of its router")?;
    world.rejoin(dc, other, 3)?;
    world.until_output(dc, "attrd_updater -Q -n score -N ser4", &["value=\"5\""])?;

    let router = world.dc(other)?;
    route_through(world, other, router)?;
    let observer = (router + 1) % 3;
    world.host(router).cut(0)?;
    world.wait_moved(observer, "ser4", router)?;
    check_untouched(world, observer, "its router was cut off")
}

fn router_cut_off(world: &mut World) -> TestResult {
    world.run_ok(REMOTE, "attrd_updater -n score -U 5")?;
    world.run_ok(0, "pcs constraint location ser4 prefers ser2=100")?;
    world.wait_started_on(0, "ser4", 1)?;
    world.until_idle(0)?;
    let [router, remote] = [1, REMOTE].map(|host| world.cluster.lab.addresses([host]));
    let cut = Partition::begin("router", &router, &remote)?;
    world.wait_moved(0, "ser4", 1)?;
    world.until_problem(0, Kind::PartialConnectivity, &["ser4", "ser2"])?;
    check_untouched(world, 0, "a cut between it and its router")?;
    cut.end()?;
    world.wait_started_on(0, "ser4", 1)?;
    check_untouched(world, 0, "the return of its connection")
}

fn lost(world: &mut World) -> TestResult {
    world.run_ok(REMOTE, "attrd_updater -n score -U 5")?;
    world.power.set_broken(true)?;
    world.host(REMOTE).cut(0)?;
    world.until_problem(0, Kind::FencingBlocked, &["ser4"])?;
    let failure = json!({"was_connected": true, "reason": "its heartbeats have stopped"});
    let lost = json!({"name": "ser4", "state": "unclean", "failure": failure});
    world.until_json(0, "pcs status", &json!({"remote_nodes": [lost]}))?;
    ensure(world.journal.count("one", "start begin")? == 1, || "it started unfenced".to_owned())?;
    world.expect_failure(0, "pcs cluster node remove-remote ser4", &["may still run resources"])?;
    world.run_ok(0, "pcs stonith history cleanup")?;
    world.power.set_broken(false)?;
    world.wait_moved(0, "one", REMOTE)?;
    world.cluster.reboot(REMOTE)?;
    world.host(REMOTE).reconnect(0)?;
    world.wait_started_on(0, "one", REMOTE)?;
    world.expect_failure(REMOTE, "attrd_updater -Q -n score", &[])?;
    let history = world.json(0, FENCINGS)?;
    let done = select(&history, &json!({"target": "ser4", "outcome": "done"}));
    ensure(done.len() == 1, || history.to_string())?;

    // The removal of a fenced node does not wait for the attempt to connect, which takes a minute.
    world.host(REMOTE).cut(0)?;
    world.wait_moved(0, "one", REMOTE)?;
    world.run_ok(0, "timeout 30 pcs cluster node remove-remote ser4 --skip-offline").map(drop)
}

fn removed_while_lost(world: &mut World) -> TestResult {
    world.power.set_broken(true)?;
    world.host(REMOTE).cut(0)?;
    world.until_problem(0, Kind::FencingBlocked, &["ser4"])?;
    let remove = "timeout 30 pcs cluster node remove-remote ser4 --force --skip-offline";
    world.expect_output(0, remove, &["may still run resources"])?;
    ensure(world.journal.count("one", "start begin")? == 1, || "it started unfenced".to_owned())?;
    world.power.set_broken(false)?;
    world.wait_moved(0, "one", REMOTE).map(drop)
}

fn removed_in_maintenance(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    world.expect_output(0, "pcs cluster node remove-remote ser4 --force", &["stays connected"])?;
    world.run_ok(0, "pcs property unset maintenance-mode")?;
    world.wait_moved(0, "one", REMOTE)?;
    ensure(world.journal.count("one", "stop end")? == 1, || "it was not stopped".to_owned())?;
    world.check_no_fencing(0)
}

fn removed_and_router_lost(world: &mut World) -> TestResult {
    let router = world.wait_started(0, "ser4")?;
    let other = (router + 1) % 3;
    world.run_ok(other, "pcs property set maintenance-mode=true")?;
    world.run_ok(other, "pcs cluster node remove-remote ser4 --force")?;
    world.crash(router)?;
    let plan = "pcs property unset maintenance-mode --plan";
    world.until_output(other, plan, &["ser4, which was removed and is not fenced"])?;
    let plan = world.run_ok(other, plan)?.stdout;
    ensure(!plan.contains("(reboot) ser4") && !plan.contains("ser4 will be"), || plan.clone())?;
    world.until_output(
        other,
        "pcs property unset maintenance-mode --force && echo ended",
        &["ended"],
    )?;
    world.until_problem(other, Kind::NodeFenced, &[world.name(router)])?;
    world.until_output(other, "pcs status", &["pcs stonith confirm ser4"])?;
    world.wait_started(other, "power")?;
    world.until_output(
        other,
        "pcs resource explain one",
        &["one does not start, because it may"],
    )?;
    ensure(world.host(REMOTE).is_up(), || "the removed node was fenced".to_owned())?;
    ensure(world.journal.count("one", "start begin")? == 1, || "it started twice".to_owned())?;
    world.crash(REMOTE)?;
    world.run_ok(other, "pcs stonith confirm ser4 --force")?;
    world.wait_moved(other, "one", REMOTE).map(drop)
}

fn orderly(world: &mut World) -> TestResult {
    world.run_ok(REMOTE, "attrd_updater -n score -U 5")?;
    let router = world.wait_started(0, "ser4")?;
    world.run_ok(REMOTE, KILL_EXECUTOR)?;
    check_untouched(world, 0, "a crash of its executor")?;
    world.host(router).kill(&World::role("node"))?;
    check_untouched(world, 0, "a crash of its router's daemon")?;

    world.run_ok(0, "pcs cluster stop --all")?;
    ensure(world.journal.count("one", "stop end")? == 1, || "it was left running".to_owned())?;
    world.run_ok(0, "pcs cluster start --all --wait")?;
    world.wait_started_on(0, "one", REMOTE)?;

    world.run_ok(0, "pcs resource meta one resource-stickiness=1")?;
    world.run_ok(REMOTE, &KILL_EXECUTOR.replace("KILL", "TERM"))?;
    world.until_output(REMOTE, HAS_ENDED, &["ended"])?;
    world.wait_moved(0, "one", REMOTE)?;
    // A new plan must not stop the resource for a node that is still away.
    world.start_resource("two")?;
    ensure(world.journal.count("one", "stop begin")? == 2, || "it was stopped again".to_owned())?;
    let plan = world.run_ok(0, "pcs resource meta two priority=1 --plan")?.stdout;
    ensure(!plan.contains("one"), || format!("a move is promised: {plan}"))?;
    world.run_ok(REMOTE, "setsid -f pacemaker-remoted >/dev/null 2>&1")?;
    world.wait_started_on(0, "one", REMOTE)?;

    world.expect_failure(0, "pcs cluster node add ser4 --force", &["remote or guest node"])?;
    let stops = world.journal.count("one", "stop begin")?;
    world.expect_failure(0, "pcs resource delete ser4", &["remove-remote"])?;
    let is_kept = world.journal.count("one", "stop begin")? == stops;
    ensure(is_kept, || "a refused deletion has emptied the node".to_owned())?;
    world.run_ok(0, "pcs resource unmanage one")?;
    world.expect_failure(0, "pcs resource delete one", &["while they are unmanaged"])?;
    world.run_ok(0, "! pcs resource config one | grep target-role")?;
    world.expect_failure(
        0,
        "pcs cluster node remove-remote ser4",
        &["'one' would keep running"],
    )?;
    world.run_ok(0, "pcs resource manage one && pcs cluster node remove-remote ser4")?;
    world.wait_moved(0, "one", REMOTE)?;
    world.run_ok(REMOTE, "test ! -e /etc/pacemaker/authkey")?;
    world.until_absent(0, "pcs status nodes", "ser4")?;
    world.check_no_fencing(0)
}

fn other_key(world: &mut World) -> TestResult {
    let start = "mkdir -p /etc/pacemaker && echo other > /etc/pacemaker/authkey \
                 && setsid -f pacemaker-remoted >/dev/null 2>&1";
    world.run_ok(REMOTE, start)?;
    world.run_ok(0, "pcs resource create ser4 ocf:pacemaker:remote --force")?;
    world.until_output(0, "pcs status", &["ser4 has another key"])?;
    world.until_idle(0)?;
    let each_node =
        |world: &World, line: &str| (0..3).try_for_each(|n| world.run_ok(n, line).map(drop));
    each_node(world, "cp /etc/pacemaker/authkey /run/key && : > /etc/pacemaker/authkey")?;
    world.run_ok(0, "pcs resource cleanup ser4")?;
    world.until_output(0, "pcs status", &["cannot use the key"])?;
    world.until_idle(0)?;
    world.run_ok(0, "pcs host auth twin addr=172.25.0.4 -u hacluster -p laboratory")?;
    world.expect_failure(0, "pcs cluster node add-remote twin", &["'pacemaker_remote'"])?;
    each_node(world, "cat /run/key > /etc/pacemaker/authkey")?;
    world.run_ok(0, "pcs resource update ser4 port=3999 op start timeout=3s --force")?;
    world.run_ok(0, "pcs resource cleanup ser4")?;
    world.until_output(0, "pcs status", &["port 3999 of ser4 is closed"])?;
    world.until_idle(0)?;
    world.check_no_fencing(0)
}

fn guest(world: &mut World) -> TestResult {
    let agent = "/usr/lib/ocf/resource.d/test/box";
    for host in 0..3 {
        world.install(host, agent, BOX_AGENT)?;
    }
    world.run_ok(0, "pcs resource create box ocf:test:box")?;
    let add = "pcs cluster node add-guest inner box remote-addr=127.0.0.1 remote-port=3122";
    world.run_ok(0, &format!("{add} --skip-offline"))?;
    world.until_output(0, "pcs status", &["GuestOnline: [ inner ]"])?;
    world.run_ok(0, "pcs resource create one ocf:test:journal --disabled")?;
    world.run_ok(0, "pcs constraint location one prefers inner")?;
    world.run_ok(0, "pcs resource enable one")?;
    let started = |world: &World, times| {
        world.wait("the start in the guest", || {
            Ok(world.journal.count("one", "start end")? == times)
        })
    };
    started(world, 1)?;
    world.until_idle(0)?;

    let host = world.wait_started(0, "box")?;
    world.journal.record_host_lost("inner")?;
    world.run_ok(host, KILL_EXECUTOR)?;
    started(world, 2)?;
    world.until_idle(0)?;
    world.check_no_fencing(0)?;

    let host = world.wait_started(0, "box")?;
    let observer = (host + 1) % 3;
    world.journal.record_host_lost("inner")?;
    world.crash(host)?;
    started(world, 3)?;
    world.until_output(observer, "pcs resource status one", &["Started inner"])?;
    ensure(fencings(world, observer, "inner")? == 0, || "a device fenced the guest".to_owned())?;

    let host = world.wait_started(observer, "box")?;
    let executor = r"grep -lsaP 'pacemaker-remoted\x00' /proc/[0-9]*/cmdline | grep .";
    let before = world.run_ok(host, executor)?.stdout;
    world.run_ok(observer, "pcs cluster node remove-guest inner --skip-offline")?;
    started(world, 4)?;
    world.until_absent(observer, "pcs status nodes", "inner")?;
    ensure(world.run_ok(host, executor)?.stdout == before, || "the guest was restarted".to_owned())
}

fn name_conflict(world: &mut World) -> TestResult {
    const ADD_NODE: &str = r"sed -i 's/^nodelist {/&\n node {\n ring0_addr: ser4\n name: SER4\n nodeid: 4\n }/' /etc/corosync/corosync.conf";
    let key = world.run_ok(REMOTE, "cksum /etc/pacemaker/authkey")?.stdout;
    for host in 0..3 {
        world.run_ok(host, ADD_NODE)?;
    }
    world.expect_output(0, "pcs cluster reload corosync 2>&1 || echo refused", &["refused"])?;
    world.run_ok(0, "corosync-cfgtool -R")?;
    let remedy = "pcs cluster node remove SER4";
    world.until_output(0, "pcs status", &[remedy])?;
    world.expect_output(0, "pcs cluster node remove-remote ser4 2>&1 || true", &[remedy])?;
    let password = lab::cluster::PASSWORD;
    world.run_ok(0, &format!("pcs host auth SER4 addr=ser4 -u hacluster -p {password}"))?;
    world.run_ok(0, remedy)?;
    world.expect_output(REMOTE, "cksum /etc/pacemaker/authkey", &[key.trim()])?;
    world.until_output(0, "pcs status", &["RemoteOnline: [ ser4 ]"])?;
    world.until_idle(0)?;
    let entries = world.journal.entries_of("one")?;
    ensure(entries.len() == 2, || format!("the resource was touched: {entries:?}"))?;
    ensure(fencings(world, 0, "ser4")? == 0, || "ser4 was fenced".to_owned())
}
