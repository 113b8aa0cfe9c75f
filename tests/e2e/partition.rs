//! Tests of network partitions, and of a hung agent that must not delay other resources.

use std::time::Duration;

use serde_json::json;

use crate::problems::{Kind, STATUS};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_node_cut_off_stops_its_group_in_reverse_order_and_says_why", || {
        World::with_cluster(3, 1, cut_off)
    }),
    scenario("with_freeze_a_node_cut_off_stops_nothing", || World::with_cluster(3, 1, frozen)),
    scenario("what_one_half_of_a_pair_changed_alone_is_kept_and_can_be_applied_again", || {
        World::with_cluster(2, 1, changed_apart)
    }),
    scenario("a_cable_that_is_away_for_a_moment_costs_no_member", || {
        World::with_cluster(3, 1, loose_cable)
    }),
    scenario("names_that_are_not_found_when_corosync_conf_is_read_again_cost_no_member", || {
        World::with_cluster(3, 1, names_not_found)
    }),
    scenario("an_agent_that_hangs_on_one_node_delays_nothing_elsewhere", || {
        World::with_cluster(3, 1, hanging_agent)
    }),
];

const MEMBERS: [&str; 3] = ["a", "b", "c"];

/// Creates a group of three resources and returns the number of the host that runs it.
fn group(world: &World) -> TestResult<usize> {
    for member in MEMBERS {
        world.run_ok(0, &format!("pcs resource create {member} ocf:test:journal --group three"))?;
    }
    let home = world.wait_started(0, "c")?;
    // Wait until every node sees the cluster idle. A node that the test disconnects later can only
    // show the state it has received by then.
    (0..world.count()).try_for_each(|number| world.until_idle(number))?;
    Ok(home)
}

/// Returns the operations that the test agent recorded on host `name`, from entry `since` onward,
/// formatted as `RESOURCE ACTION begin|end`.
fn done_on(world: &World, name: &str, since: usize) -> TestResult<Vec<String>> {
    let entries = world.journal.entries()?.into_iter().skip(since);
    let there = entries.filter(|entry| entry.host == name);
    Ok(there.map(|entry| format!("{} {}", entry.resource, entry.what)).collect())
}

fn cut_off(world: &mut World) -> TestResult {
    let home = group(world)?;
    let name = world.name(home).to_owned();
    // Disconnect a node that does not run the group. It cannot know whether the group still runs,
    // so it must show it as `UNCLEAN`.
    let other = (home + 1) % world.count();
    world.host(other).cut(0)?;
    let last_known = format!("Started {name} (UNCLEAN)");
    world.until_output(other, "pcs status", &["WITHOUT quorum", "OFFLINE", &last_known])?;
    world.expect_output(other, "crm_mon -1", &[&last_known])?;
    world.host(other).reconnect(0)?;
    world.wait_online(other, world.count())?;
    world.until_idle(home)?;
    let before = world.journal.length()?;
    world.host(home).cut(0)?;
    world.wait("the group to be stopped where it was", || {
        Ok(done_on(world, &name, before)?.len() >= 6)
    })?;
    let done = done_on(world, &name, before)?;
    let reverse =
        ["c stop begin", "c stop end", "b stop begin", "b stop end", "a stop begin", "a stop end"];
    ensure(done == reverse, || format!("not stopped in reverse order: {done:?}"))?;
    // The isolated node must still respond and report the missing quorum.
    world.until_output(home, "pcs status", &["WITHOUT quorum", "OFFLINE"])?;
    world.until_output(home, "pcs status", &["Stopped"])?;
    world.wait_online(other, world.count() - 1)?;
    world.wait_moved(other, "c", home)?;
    world.host(home).reconnect(0)?;
    world.wait_online(other, world.count())?;
    world.wait_online(home, world.count())?;
    world.until_idle(other)?;
    world.until_output(home, "pcs status", &["partition with quorum", "three"])?;
    Ok(())
}

fn frozen(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=freeze")?;
    let home = group(world)?;
    let name = world.name(home).to_owned();
    let before = world.journal.length()?;
    world.host(home).cut(0)?;
    world.until_output(home, "pcs status", &["WITHOUT quorum"])?;
    // Wait long enough to see unwanted stops. Without `freeze` they occur within one token timeout.
    pause(Duration::from_secs(5));
    let done = done_on(world, &name, before)?;
    ensure(done.is_empty(), || format!("frozen, and yet: {done:?}"))?;
    world.expect_output(home, "pcs status", &["Started"])?;
    Ok(())
}

fn changed_apart(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create shared ocf:heartbeat:Dummy")?;
    world.until_idle(0)?;
    // A split without configuration changes loses nothing and must not cause a warning.
    world.host(0).cut(0)?;
    for half in [0, 1] {
        world.until_problem(half, Kind::PeerNotFenced, &[world.name(1 - half)])?;
        world.wait_started_on(half, "shared", half)?;
    }
    world.host(0).reconnect(0)?;
    world.wait_online(0, 2)?;
    world.until_problem(0, Kind::SplitBrain, &["shared", "ser1", "ser2"])?;
    world.until_idle(0)?;
    for half in [0, 1] {
        world.wait_online(half, 2)?;
        world.until_idle(half)?;
        world.expect_unreported(half, STATUS, Kind::ConfigurationDiverged, &[])?;
        let healed = json!({"kind": "split-healed", "resources": ["shared"]});
        world.until_caused(
            half,
            "shared",
            &json!({"resource": "shared", "action": "stop"}),
            &healed,
        )?;
    }
    world.host(0).cut(0)?;
    for half in [0, 1] {
        world.until_problem(half, Kind::PeerNotFenced, &[world.name(1 - half)])?;
        world.run_ok(half, &format!("pcs resource create own{half} ocf:heartbeat:Dummy"))?;
    }
    world.run_ok(1, "pcs resource create more ocf:heartbeat:Dummy")?;
    world.host(0).reconnect(0)?;
    world.wait_online(0, 2)?;
    // After the nodes reconnect, the one that made fewer changes must discard them and offer them
    // as a patch.
    world.until_absent(0, "pcs resource config", "own0")?;
    world.until_output(0, "pcs status", &["cibadmin --patch"])?;
    let file = "$(ls /var/lib/pacemaker/cib/cib-diverged-*.patch)";
    world.run_ok(0, &format!("cibadmin --patch --xml-file {file}"))?;
    world.until_output(1, "pcs resource config", &["shared", "own0", "own1", "more"]).map(drop)
}

fn loose_cable(world: &mut World) -> TestResult {
    world.run_ok(1, "pcs cluster config update totem token=8000")?;
    // Stop the kernel from retrying an unanswered ARP request on its own.
    world.run_ok(0, "echo 600000 > /proc/sys/net/ipv4/neigh/eth0/retrans_time_ms")?;
    let (first, other) = (world.name(0).to_owned(), 1);
    let heard = |state: &str| {
        let message = format!("link 0 to {first} is {state}");
        world.log(other).lines().filter(|line| line.contains(&message)).count()
    };
    let (down, up) = (heard("down"), heard("up"));
    world.host(0).cut(0)?;
    world.wait("the cut to be noticed", || Ok(heard("down") > down))?;
    world.host(0).reconnect(0)?;
    world.wait("the node to be heard again", || Ok(heard("up") > up))?;
    let lost = world.log(other).contains(&format!("{first} is lost"));
    ensure(!lost, || "the node was lost".to_owned())
}

fn hanging_agent(world: &mut World) -> TestResult {
    let there = world.count() - 1;
    let name = world.name(there).to_owned();
    world.run_ok(
        0,
        &format!("pcs resource create hangs ocf:test:journal start_time=55 slow_on={name}"),
    )?;
    world.run_ok(0, &format!("pcs constraint location hangs prefers {name}"))?;
    world.wait("the agent to hang", || {
        let done = done_on(world, &name, 0)?;
        Ok(done.iter().any(|done| done == "hangs start begin"))
    })?;
    for number in 0..there {
        let resource = format!("quick{}", number + 1);
        world.run_ok(0, &format!("pcs resource create {resource} ocf:test:journal"))?;
        let elsewhere = world.name(number).to_owned();
        world.run_ok(0, &format!("pcs constraint location {resource} prefers {elsewhere}"))?;
        world.wait_started_on(0, &resource, number)?;
        world.run_ok(0, &format!("pcs resource disable {resource}"))?;
        world.wait("a stop", || Ok(world.journal.count(&resource, "stop end")? >= 1))?;
    }
    let ended = done_on(world, &name, 0)?.iter().any(|done| done == "hangs start end");
    ensure(!ended, || "the agent had stopped hanging before the others were through".to_owned())
}

/// Tests reloading a `corosync.conf` whose host names cannot be resolved.
fn names_not_found(world: &mut World) -> TestResult {
    let home = world.start_resource("one")?;
    let begun = world.journal.length()?;
    let other = world.name((home + 1) % 3).to_owned();
    world.run_ok(home, &format!("mv /etc/hosts /etc/hosts-away && ! getent hosts {other}"))?;
    world.run_ok(home, "corosync-cfgtool -R")?;
    world.wait("the file to be read", || Ok(world.log(home).contains("is read again")))?;
    // Wait longer than the token timeout.
    pause(Duration::from_secs(3));
    for number in 0..3 {
        world.expect_output(number, "crm_node -p", &["ser1", "ser2", "ser3"])?;
    }
    world.run_ok(home, "mv /etc/hosts-away /etc/hosts")?;
    let after = world.journal.entries()?.split_off(begun);
    ensure(after.is_empty(), || format!("something was done: {after:?}"))
}
