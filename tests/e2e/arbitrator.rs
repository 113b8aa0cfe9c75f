//! Tests of a pair with an arbitrator, which is always the third host.

use lab::Partition;

use serde_json::json;

use crate::needs::NFTABLES;
use crate::problems::{DOCTOR, Kind};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("an_arbitrator_is_added_to_a_running_pair_runs_nothing_and_is_removed", || {
        World::with_hosts(3, 1, added_and_removed)
    }),
    scenario("a_pair_with_an_arbitrator_survives_each_loss_and_a_split", || {
        World::with_hosts(3, 1, losses)
    })
    .needs(&[NFTABLES]),
    scenario("a_recovery_does_not_fence_a_missing_arbitrator", || {
        World::with_hosts(3, 1, recovered)
    }),
    scenario("a_pair_with_an_arbitrator_needs_only_watchdogs", || {
        World::with_hosts(3, 1, watchdogs)
    }),
];

const ARBITRATOR: usize = 2;

const ADD: &str = "pcs cluster node add ser3 --arbitrator --start --wait=60";

const ONLINE: &str = "Arbitrator ser3: online";

/// Replaces the agents on the arbitrator with a script that records each call in the journal.
fn replace_agents(world: &World) -> TestResult {
    let journal = world.journal.path().display();
    let script = format!("#!/bin/sh\necho \"ser3 any called\" >> {journal}\nexit 1\n");
    world.host(ARBITRATOR).write_file("/run/agent", &script)?;
    let replace = "chmod +x /run/agent && mount --bind /run/agent /usr/sbin/fence_lab && \
                   mount --bind /run/agent /usr/lib/ocf/resource.d/test/journal";
    world.run_ok(ARBITRATOR, replace).map(drop)
}

fn check_no_agent_ran(world: &World) -> TestResult {
    let calls = world.journal.count("any", "called")?;
    ensure(calls == 0, || format!("agents were called {calls} times on the arbitrator"))
}

/// Starts a pair that runs the resource `one`.
fn start_pair(world: &World, setup: &str, fencing: &str) -> TestResult {
    replace_agents(world)?;
    world.cluster.set_up_with("mycluster", 2, "")?;
    world.run_ok(0, setup)?;
    world.run_ok(0, "pcs cluster start --all --wait=60 && pcs cluster enable --all")?;
    world.run_ok(0, fencing)?;
    world.start_resource("one")?;
    world.until_idle(0)
}

fn added_and_removed(world: &mut World) -> TestResult {
    start_pair(world, "true", "pcs stonith create power fence_lab")?;
    world.run_ok(0, "pcs resource create all ocf:test:journal clone --wait")?;
    world.expect_failure(0, &format!("{ADD} watchdog=/dev/watchdog"), &["needs no watchdog"])?;
    world.run_ok(0, ADD)?;
    world.until_output(ARBITRATOR, "pcs status", &["Online: [ ser1 ser2 ]", ONLINE])?;
    world.expect_failure(0, "grep two_node /etc/corosync/corosync.conf", &[])?;
    for (command, output) in [
        ("pcs status nodes", "Arbitrators:\n Online: ser3"),
        ("pcs status --output-format=json", "\"Arbitrator\""),
        ("crm_mon -1", ONLINE),
        ("pcs cluster config", "arbitrator: yes"),
        ("pcs cluster config --output-format=cmd", "--arbitrator"),
        ("pcs constraint location one prefers ser3", "has no effect on 'ser3'"),
        ("pcs cluster cib /run/cib.xml && crm_simulate -x /run/cib.xml -R", ONLINE),
    ] {
        world.expect_output(0, command, &[output])?;
    }
    let arbitrator =
        json!({"resources": [{"nodes": [{"node": "ser3", "unavailable": ["arbitrator"]}]}]});
    world.run_ok(0, "pcs resource refresh && pcs status wait")?;
    world.expect_json(0, "pcs resource explain one", &arbitrator)?;
    world.run_ok(0, "pcs node maintenance --all && pcs node unmaintenance --all")?;
    world.expect_json(0, "pcs cluster stop ser3 --plan", &json!({"steps": [{"actions": []}]}))?;
    for command in ["node standby ser3", "node maintenance ser3", "resource move one ser3"] {
        world.expect_failure(0, &format!("pcs {command}"), &["'ser3' is an arbitrator"])?;
    }
    world.expect_failure(0, "pcs cluster node remove ser1 ser2", &["Only arbitrators"])?;
    world.expect_unreported(0, DOCTOR, Kind::NodeUnfenceable, &["ser3"])?;
    world.expect_unreported(0, DOCTOR, Kind::HostUnchecked, &["ser3"])?;
    world.expect_unreported(0, DOCTOR, Kind::FenceRace, &[])?;
    let stops = world.journal.count("one", "stop begin")?;
    ensure(stops == 0, || "adding the arbitrator stopped a resource".to_owned())?;

    world.run_ok(0, "pcs config backup /run/all && pcs cluster stop --all")?;
    world.run_ok(0, "pcs config restore /run/all.tar.bz2 && pcs cluster start --all --wait=60")?;
    world.wait_started(0, "one")?;
    world.until_output(0, "pcs status", &[ONLINE, "Started: [ ser1 ser2 ]"])?;
    world.until_idle(0)?;

    let stops = world.journal.count("one", "stop begin")?;
    world.run_ok(0, "pcs cluster node remove ser3")?;
    world.run_ok(1, "grep 'two_node: 1' /etc/corosync/corosync.conf")?;
    world.until_idle(0)?;
    world.expect_output(0, "pcs status", &["2 nodes configured", "partition with quorum"])?;
    world.check_no_fencing(0)?;
    let is_undisturbed = world.journal.count("one", "stop begin")? == stops;
    ensure(is_undisturbed, || "removing the arbitrator stopped a resource".to_owned())?;
    check_no_agent_ran(world)
}

/// Boots a lost node of the pair, and waits until it has joined.
fn bring_back(world: &mut World, number: usize) -> TestResult {
    world.cluster.reboot(number)?;
    world.until_output(number, "pcs status", &["Online: [ ser1 ser2 ]", ONLINE])?;
    world.until_idle(number)
}

fn losses(world: &mut World) -> TestResult {
    start_pair(world, "true", "pcs stonith create power fence_lab pcmk_host_list=ser1,ser2")?;
    world.power.record_in(world.journal.path())?;
    world.run_ok(0, ADD)?;

    world.crash(ARBITRATOR)?;
    world.until_output(0, "pcs status", &["Arbitrator ser3: OFFLINE", "partition with quorum"])?;
    world.run_ok(0, "pcs resource create two ocf:test:journal --wait")?;
    world.check_no_fencing(0)?;
    world.cluster.reboot(ARBITRATOR)?;
    replace_agents(world)?;
    world.run_ok(0, "pcs cluster start ser3 --wait=60")?;

    // A broken link between a node and the arbitrator costs the arbitrator its membership.
    let addresses = |world: &World, number| world.cluster.lab.addresses([number]);
    let cut = Partition::begin("far", &addresses(world, 0), &addresses(world, ARBITRATOR))?;
    world.until_output(1, "pcs status", &["Online: [ ser1 ser2 ]", "Arbitrator ser3: OFFLINE"])?;
    cut.end()?;
    world.until_output(0, "pcs status", &["Online: [ ser1 ser2 ]", ONLINE])?;

    for (lost, survivor) in [(0, 1), (1, 0)] {
        world.crash(lost)?;
        for resource in ["one", "two"] {
            world.wait_started_on(survivor, resource, survivor)?;
        }
        world.wait("the survivor to be the DC", || Ok(world.dc(survivor)? == survivor))?;
        bring_back(world, lost)?;
    }

    let _cut = Partition::begin("near", &addresses(world, 0), &addresses(world, 1))?;
    world.wait("a fencing", || Ok(!world.host(0).is_up() || !world.host(1).is_up()))?;
    let survivor = usize::from(!world.host(0).is_up());
    for resource in ["one", "two"] {
        world.wait_started_on(survivor, resource, survivor)?;
    }
    let entries = world.journal.entries()?;
    let fencings: Vec<_> = entries.iter().filter(|one| one.what == "fence begin").collect();
    ensure(fencings.len() == 3, || format!("three failures caused these fencings: {fencings:?}"))?;
    check_no_agent_ran(world)?;
    world.check_never_active_twice()
}

fn recovered(world: &mut World) -> TestResult {
    start_pair(world, "true", "pcs stonith create power fence_lab pcmk_host_list=ser1,ser2,ser3")?;
    world.run_ok(0, ADD)?;
    world.until_output(0, "pcs status", &[ONLINE])?;
    world.run_ok(0, "pcs cluster stop ser3")?;
    world.crash(1)?;
    world.until_output(0, "pcs status", &["pcs quorum recover ser2 ser3"])?;
    world.expect_output(0, "pcs quorum recover ser2 ser3 --yes", &["Node: ser2 fenced"])?;
    ensure(world.host(ARBITRATOR).is_up(), || "the arbitrator was switched off".to_owned())?;
    world.wait_started_on(0, "one", 0)?;
    world.check_never_active_twice()
}

fn watchdogs(world: &mut World) -> TestResult {
    for number in 0..2 {
        world.run_ok(number, "touch /var/lib/watchdog")?;
    }
    let enable = "pcs stonith sbd enable watchdog=/var/lib/watchdog SBD_WATCHDOG_TIMEOUT=5";
    start_pair(world, enable, "true")?;
    world.expect_output(0, ADD, &["replaces auto_tie_breaker"])?;
    world.run_ok(0, "pcs constraint location one prefers ser1")?;

    // The first node had the tie breaker, so its loss would have reset the second one.
    world.wait_started_on(0, "one", 0)?;
    world.host(0).cut(0)?;
    world.wait_started_on(1, "one", 1)?;
    ensure(!world.host(0).is_up(), || "the resource started before the reset".to_owned())?;
    bring_back(world, 0)?;

    world.expect_output(0, "pcs cluster node remove ser3", &["auto_tie_breaker"])?;
    world.expect_output(1, "pcs quorum status", &["AutoTieBreaker"])?;
    ensure(world.host(1).is_up(), || "the second node was reset".to_owned())?;
    check_no_agent_ran(world)
}
