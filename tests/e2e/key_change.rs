//! Tests of `pcs cluster authkey` in a running cluster.

use serde_json::Value;

use crate::needs::NFTABLES;
use crate::problems::{DOCTOR, Kind, check_remedy, remedy};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_key_changes_unnoticed_and_a_node_that_was_off_gets_it_by_one_command", || {
        World::with_fencing(3, three_nodes)
    })
    .needs(&[NFTABLES]),
    scenario("the_key_change_survives_an_interruption_and_a_concurrent_one", || {
        World::with_fencing(3, interrupted)
    }),
    scenario("the_key_of_a_pair_changes_and_the_node_with_the_old_one_does_no_harm", || {
        World::with_fencing(2, pair)
    }),
];

const CHANGE: &str = "pcs cluster authkey corosync";
const SYNC: &str = "pcs cluster authkey sync";
const REFUSED: &str = "refused a heartbeat";
const KEY: &str = "/etc/corosync/authkey";
const RECORD: &str = "/etc/corosync/authkey.change";

/// A file as a killed pcsd leaves it. A starting daemon must remove it.
const STAGED: &str = "/etc/corosync/.authkey.1.staged";

fn key(world: &World, host: usize) -> TestResult<String> {
    Ok(world.run_ok(host, &format!("sha256sum {KEY}"))?.stdout)
}

/// Returns the key, which all hosts must have.
fn common_key(world: &World) -> TestResult<String> {
    let keys: Vec<_> =
        (0..world.count()).map(|host| key(world, host)).collect::<TestResult<_>>()?;
    ensure(keys.iter().all(|key| *key == keys[0]), || format!("the keys differ: {keys:?}"))?;
    Ok(keys[0].clone())
}

/// Restarts the cluster with a log that shows even a single refused heartbeat, and starts a resource.
fn prepare(world: &World) -> TestResult {
    world.run_ok(0, "pcs cluster stop --all")?;
    world.run_ok(0, "sed -i '/^logging {/a debug: on' /etc/corosync/corosync.conf")?;
    world.run_ok(0, "pcs cluster sync && pcs cluster start --all --wait")?;
    world.start_resource("web")?;
    world.until_idle(0)
}

/// Returns each host's view, and how often it has logged a refused heartbeat or another failure.
fn disturbances(world: &World) -> TestResult<Vec<(String, usize)>> {
    let of = |host| {
        let view = world.run_ok(host, "corosync-quorumtool -s | grep 'Ring ID'")?.stdout;
        let log = world.log(host);
        let signs = [REFUSED, "is down", "has restarted"];
        Ok((view, signs.iter().map(|sign| log.matches(sign).count()).sum()))
    };
    (0..world.count()).map(of).collect()
}

/// Runs `work`, and checks that the membership notices nothing and that changes still reach all nodes.
fn unnoticed(world: &World, work: impl FnOnce() -> TestResult) -> TestResult {
    let before = disturbances(world)?;
    work()?;
    world.run_ok(1, "pcs resource meta web note=$(date +%N)")?;
    (0..world.count()).try_for_each(|host| world.catch_up(host, 1))?;
    let after = disturbances(world)?;
    ensure(before == after, || format!("{before:?} became {after:?}"))
}

fn until_mismatch(world: &World, host: usize) -> TestResult<Value> {
    let problem = world.until_problem(host, Kind::KeyMismatch, &[world.name(world.count() - 1)])?;
    check_remedy(&problem, SYNC)?;
    Ok(problem)
}

fn three_nodes(world: &mut World) -> TestResult {
    prepare(world)?;
    let first = common_key(world)?;
    // Each write passes through the connections while they are renewed.
    let writes = "while [ ! -e /run/done ]; do \
                  pcs resource meta web n=$(date +%N) || exit 1; sleep 0.05; done";
    let with_writes =
        format!("({writes}) & {CHANGE}; changed=$?; touch /run/done; wait $! && exit $changed");
    unnoticed(world, || {
        world.expect_output(0, &with_writes, &["ser1, ser2, ser3: all other keys"]).map(drop)
    })?;
    let second = common_key(world)?;
    ensure(first != second, || "the key has not changed".to_owned())?;
    world.check_no_fencing(0)?;

    // A member that pcsd cannot reach is never left out.
    let block = "add table inet key; add chain inet key in { type filter hook input priority 0; }; \
                 add rule inet key in tcp dport 2224 reject with tcp reset";
    world.run_ok(2, &format!("nft '{block}'"))?;
    world.expect_failure(0, CHANGE, &["ser3", "--skip-offline"])?;
    world.expect_failure(0, &format!("{CHANGE} --skip-offline"), &["may be running on 'ser3'"])?;
    ensure(common_key(world)? == second, || "a refusal has changed the key".to_owned())?;
    world.run_ok(2, "nft delete table inet key")?;

    world.run_ok(2, "pcs cluster stop")?;
    world.crash(2)?;
    world.expect_output(0, &format!("{CHANGE} --skip-offline"), &["ser3 does not have", SYNC])?;
    let third = key(world, 0)?;
    world.cluster.reboot(2)?;
    until_mismatch(world, 0)?;
    ensure(world.log(0).contains(REFUSED), || "ser1 has not refused the old key".to_owned())?;
    let problem = until_mismatch(world, 2)?;
    ensure(world.log(2).contains(SYNC), || "the log of ser3 lacks the command".to_owned())?;
    world.expect_failure(2, SYNC, &["does not have the current key", "on 'ser1'"])?;
    world.run_remedy(0, remedy(&problem))?;
    world.wait_online(2, 3)?;
    world.until_no_problem(0, Kind::KeyMismatch)?;
    ensure(common_key(world)? == third, || "the sync has replaced the key".to_owned())?;
    world.check_no_fencing(0)?;
    world.check_never_active_twice()
}

fn interrupted(world: &mut World) -> TestResult {
    prepare(world)?;
    // A mount point cannot be replaced, so ser3 accepts the new key but cannot switch to it.
    let first = common_key(world)?;
    world.run_ok(2, &format!("mount --bind {KEY} {KEY}"))?;
    unnoticed(world, || world.expect_failure(0, CHANGE, &["ser3: ", "unfinished"]).map(drop))?;
    world.run_ok(2, &format!("umount {KEY}"))?;
    let second = key(world, 0)?;
    ensure(second != first && key(world, 2)? == first, || "the keys are not mixed".to_owned())?;

    // With the keys mixed, a node of either kind restarts and joins.
    for host in [2, 0] {
        world.run_ok(host, &format!("touch {STAGED} && pcs cluster stop"))?;
        world.crash(host)?;
        world.rejoin(host, 1, 3)?;
        world.run_ok(host, &format!("test ! -e {STAGED}"))?;
    }
    let problem = world.until_reported(1, DOCTOR, Kind::KeyChangeUnfinished, &["ser1", "ser3"])?;
    check_remedy(&problem, SYNC)?;
    world.until_idle(0)?;
    unnoticed(world, || world.run_ok(2, SYNC).map(drop))?;
    ensure(common_key(world)? == second, || "the sync has not finished the change".to_owned())?;
    world.until_count(0, DOCTOR, Kind::KeyChangeUnfinished, 0)?;

    let both = format!("{CHANGE} & {CHANGE}; own=$?; wait $! || exit $own");
    unnoticed(world, || world.run_ok(0, &both).map(drop))?;
    ensure(common_key(world)? != second, || "neither change has won".to_owned())?;
    world.until_count(0, DOCTOR, Kind::KeyChangeUnfinished, 0)?;
    abandoned(world)?;
    interrupted_without_a_node(world)?;
    synced_without_a_node_that_could_serve(world)?;
    world.check_no_fencing(0)
}

/// Checks that a sync on a host that has missed the first step says that the old key stays.
fn abandoned(world: &World) -> TestResult {
    let before = common_key(world)?;
    world.run_ok(2, &format!("mount --bind {RECORD} {RECORD}"))?;
    world.expect_failure(0, CHANGE, &["ser3: ", "unfinished"])?;
    world.run_ok(2, &format!("umount {RECORD}"))?;
    world.expect_output(2, &format!("{SYNC} 2>&1"), &["return to the earlier key"])?;
    ensure(common_key(world)? == before, || "the sync has changed the key".to_owned())
}

/// Stops the third host, and begins a change in which only the first one switches to the new key.
fn interrupt_without_third_host(world: &mut World) -> TestResult {
    world.run_ok(2, "pcs cluster stop")?;
    world.crash(2)?;
    world.run_ok(1, &format!("mount --bind {KEY} {KEY}"))?;
    world.expect_failure(0, &format!("{CHANGE} --skip-offline"), &["ser2: ", "unfinished"])?;
    world.run_ok(1, &format!("umount {KEY}")).map(drop)
}

/// Checks that hosts which may not leave a node out still get one key, and say what remains.
fn synced_without_a_node_that_could_serve(world: &mut World) -> TestResult {
    world.until_idle(0)?;
    interrupt_without_third_host(world)?;
    world.run_ok(0, "pcs property set no-quorum-policy=ignore")?;
    let warning = "the old keys are still accepted, because 'ser3' cannot be left out";
    world.expect_output(0, &format!("{SYNC} --skip-offline 2>&1"), &[warning])?;
    ensure(key(world, 0)? == key(world, 1)?, || "the keys are still mixed".to_owned())
}

/// Checks that a node that was left out does not join the host that still has its key.
fn interrupted_without_a_node(world: &mut World) -> TestResult {
    interrupt_without_third_host(world)?;
    world.cluster.reboot(2)?;
    world.until_output(2, "pcs status", &["ser3 has missed a change of the cluster key"])?;
    let status = world.run_ok(2, "pcs status")?.stdout;
    ensure(!status.contains("cluster's port"), || format!("a firewall is blamed: {status}"))?;
    let problem = until_mismatch(world, 1)?;
    world.run_remedy(0, remedy(&problem))?;
    world.wait_online(2, 3)?;
    common_key(world).map(drop)
}

fn pair(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set dc-deadtime=2s")?;
    world.start_resource("web")?;
    world.run_ok(1, "pcs cluster stop")?;
    world.crash(1)?;
    world.wait_started_on(0, "web", 0)?;
    let skip = format!("{CHANGE} --skip-offline");
    world.run_ok(0, "pcs property set no-quorum-policy=ignore")?;
    world.expect_failure(0, &skip, &["'ser2' cannot be left out"])?;
    world.run_ok(0, "pcs property set no-quorum-policy=stop")?;
    world.expect_output(0, &skip, &["ser2 does not have", SYNC])?;
    world.cluster.reboot(1)?;
    world.until_output(1, "pcs status", &[SYNC])?;
    // Outlast the time after which a booted node with quorum would fence the other.
    crate::world::pause(std::time::Duration::from_secs(8));
    world.expect_failure(1, SYNC, &["on 'ser1'"])?;
    world.run_ok(0, SYNC)?;
    world.wait_online(1, 2)?;
    world.check_no_fencing(0)?;
    world.check_never_active_twice()
}
