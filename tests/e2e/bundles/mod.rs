//! Tests of bundles with podman and the distribution's unmodified agents.

mod roles;

use std::time::Duration;

use serde_json::json;

use self::roles::RoleWatch;
use crate::json::{FENCINGS, rebooted};
use crate::needs::{Need, PROCPS, RESOURCE_AGENTS};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_promotable_bundle_survives_a_killed_container_and_a_power_loss", || {
        with_podman(3, 3, promotable)
    })
    .needs(PODMAN_AND_REDIS),
    scenario("bundles_get_addresses_ports_and_storage_and_obey_commands", || {
        with_podman(2, 2, commands)
    })
    .needs(PODMAN_AND_REDIS),
    scenario("a_bundle_runs_on_a_remote_node_and_moves_when_that_is_lost", || {
        with_podman(3, 2, on_remote_node)
    })
    .needs(PODMAN_AND_REDIS),
];

/// The token timeout. The executor in a container has no real-time priority for its heartbeats.
const TOKEN: Duration = Duration::from_secs(3);
const PREPARE_PODMAN: &str = include_str!("podman.sh");
const CONTAINERS: &str = "podman ps --all --format '{{.Names}}'";

const PODMAN_AND_REDIS: &[Need] = &[
    Need::Program("podman", "podman netavark"),
    Need::Program("crun", "crun"),
    Need::Program("iptables", "iptables"),
    Need::Program("redis-server", "redis-server"),
    Need::Program("pidof", "sysvinit-utils"),
    PROCPS,
    RESOURCE_AGENTS,
];

/// Runs a test on `hosts` hosts with podman, of which the first `nodes` form a cluster.
fn with_podman(hosts: u8, nodes: usize, test: fn(&mut World) -> TestResult) -> TestResult {
    World::with_token(hosts, TOKEN, |world| {
        for host in 0..world.count() {
            world.run_ok(host, PREPARE_PODMAN)?;
        }
        world.cluster.set_up_with("mycluster", nodes, "--start --wait")?;
        world.run_ok(0, "pcs stonith create power fence_lab")?;
        test(world)
    })
}

/// Creates a disabled bundle with the resource `ID-inner` in it.
fn create(world: &World, id: &str, bundle: &str, inner: &str) -> TestResult<String> {
    world.run_ok(0, &format!("pcs resource bundle create {id} {bundle} --disabled"))?;
    Ok(world.run_ok(0, &format!("pcs resource create {id}-inner {inner} bundle {id}"))?.combined())
}

/// Waits until one of `hosts` is the primary of all the others, and returns it.
fn wait_replicating(world: &World, hosts: &[usize]) -> TestResult<usize> {
    let mut primary = 0;
    world.wait("a primary with all its replicas", || {
        for host in hosts {
            let info = world.run(*host, "redis-cli info replication")?.stdout;
            if info.contains("role:master") && info.matches("=online").count() + 1 == hosts.len() {
                primary = *host;
                return Ok(true);
            }
        }
        Ok(false)
    })?;
    Ok(primary)
}

/// Checks that all `hosts` have the `earlier` entries, and appends `entry` on all of them.
fn append(world: &World, hosts: &[usize], earlier: &str, entry: &str) -> TestResult<usize> {
    // The cluster may still promote a replica that has just returned.
    world.until_idle(wait_replicating(world, hosts)?)?;
    let (primary, replicas) = (wait_replicating(world, hosts)?, hosts.len() - 1);
    let write = format!("printf 'append log {entry}\\nwait {replicas} 60000\\n' | redis-cli");
    world.run_ok(primary, &write)?;
    for host in hosts {
        let log = world.run_ok(*host, "redis-cli get log")?.stdout;
        ensure(log.trim() == format!("{earlier}{entry}"), || format!("host {host} has {log}"))?;
    }
    Ok(primary)
}

/// Returns the IDs of the containers on each host.
fn container_ids(world: &World, hosts: &[usize]) -> TestResult<Vec<String>> {
    hosts.iter().map(|host| Ok(world.run_ok(*host, "podman ps --quiet")?.stdout)).collect()
}

fn promotable(world: &mut World) -> TestResult {
    const ALL: [usize; 3] = [0, 1, 2];
    let bundle = "container podman image=localhost/systole replicas=3 promoted-max=1 network=host \
                  network control-port=3124 \
                  storage-map source-dir-root=/var/lib/db target-dir=/var/lib/redis";
    let redis = "ocf:heartbeat:redis user=root meta notify=true container-attribute-target=host";
    let warnings = create(world, "db", bundle, redis)?;
    ensure(warnings.is_empty(), || warnings.clone())?;
    world.run_ok(0, "pcs resource enable db")?;
    let watch = RoleWatch::start(world.cluster.lab.addresses(ALL));
    let first = append(world, &ALL, "", "a")?;
    let score = format!("attrd_updater -Q -n master-db-inner -N {}", world.name(first));
    world.run_ok(first, &score)?;

    let before = container_ids(world, &ALL)?;
    world.run_ok(first, "podman kill --all")?;
    world.until_json(0, "pcs status", &json!({"failed_actions": [{}]}))?;
    let second = append(world, &ALL, "a", "b")?;
    let after = container_ids(world, &ALL)?;
    let replaced: Vec<_> = ALL.into_iter().filter(|host| before[*host] != after[*host]).collect();
    ensure(replaced == [first], || format!("{before:?} became {after:?}"))?;

    world.run_ok(0, "pcs resource cleanup db")?;
    world.until_json(0, "pcs status", &json!({"failed_actions": []}))?;
    world.until_idle(0)?;
    ensure(container_ids(world, &ALL)? == after, || "a cleanup restarted a replica".to_owned())?;

    // Only the executor hangs, so redis accepts writes until the cluster ends its container.
    world.run_ok(second, "pkill -STOP -f '^pacemaker-remoted'")?;
    world.until_output(0, "pcs status", &["its heartbeats have stopped"])?;
    world.until_idle(0)?;
    let third = append(world, &ALL, "ab", "c")?;
    world.check_no_fencing(0)?;

    let survivors: Vec<_> = ALL.into_iter().filter(|host| *host != third).collect();
    let before = container_ids(world, &survivors)?;
    world.crash(third)?;
    let fourth = append(world, &survivors, "abc", "d")?;
    world.expect_json(fourth, FENCINGS, &rebooted(world.name(third)))?;
    world.cluster.reboot(third)?;
    world.run_ok(third, PREPARE_PODMAN)?;
    world.run_ok(third, "pcs cluster start")?;
    append(world, &ALL, "abcd", "e")?;
    let after = container_ids(world, &survivors)?;
    ensure(before == after, || format!("{before:?} became {after:?}"))?;

    let target = (wait_replicating(world, &ALL)? + 1) % 3;
    let replica = world.run_ok(target, CONTAINERS)?.stdout.trim().replace("-podman", "");
    world.expect_failure(0, "pcs resource move db ser1 --promoted", &["'db-0', 'db-1', 'db-2'"])?;
    world.run_ok(0, &format!("pcs resource move-with-constraint db {replica} --promoted"))?;
    world.wait("the move of the promoted role", || Ok(wait_replicating(world, &ALL)? == target))?;
    world.run_ok(0, "pcs resource clear db")?;
    world.until_idle(0)?;

    let mut before = container_ids(world, &ALL)?;
    let has_last =
        |host: &usize| world.run(*host, CONTAINERS).is_ok_and(|all| all.stdout.contains("-2"));
    let (surplus, kept): (Vec<_>, Vec<_>) = ALL.into_iter().partition(has_last);
    surplus.into_iter().for_each(|host| before[host].clear());
    world.run_ok(0, "pcs resource bundle update db container replicas=2")?;
    world.wait("the end of one replica", || Ok(container_ids(world, &ALL)? == before))?;
    append(world, &kept, "abcde", "f")?;
    world.until_absent(0, "pcs status nodes", "db-2")?;

    let seen = watch.finish()?;
    let last = world.cluster.lab.addresses([third, fourth]);
    ensure(seen.windows(2).any(|pair| pair == last), || format!("the primaries were {seen:?}"))
}

fn commands(world: &mut World) -> TestResult {
    // A running node would write its key again.
    world.run_ok(0, "pcs cluster stop --all")?;
    for host in 0..2 {
        world.run_ok(host, "rm /etc/pacemaker/authkey")?;
    }
    world.run_ok(0, "pcs cluster start --all --wait")?;
    plain(world)?;

    let bundle = "container podman image=localhost/bare network ip-range-start=172.25.0.120 \
                  host-netmask=24";
    world.run_ok(0, "test ! -e /etc/pacemaker/authkey")?;
    create(world, "box", bundle, "ocf:pacemaker:Dummy")?;
    let key = |host| world.run_ok(host, "sha256sum /etc/pacemaker/authkey").map(|one| one.stdout);
    ensure(key(0)? == key(1)?, || "the nodes have different keys".to_owned())?;
    world.run_ok(0, "pcs constraint location box avoids ser2 && pcs resource enable box")?;
    let reason = "the image localhost/bare cannot run /usr/sbin/pacemaker-remoted";
    world.until_output(0, "pcs status", &[reason])?;
    world.until_idle(0)?;

    // The failure stays, because the configuration does not change.
    world.run_ok(0, "podman tag localhost/systole localhost/bare")?;
    world.run_ok(1, "podman tag localhost/systole localhost/bare")?;
    world.run_ok(0, "pcs resource cleanup box")?;
    let runs_on = |host: &str| {
        let line = format!("box-0 (172.25.0.120)\t(ocf:pacemaker:Dummy):\t Started {host}");
        world.until_output(0, "pcs status", &[&line])?;
        world.until_idle(0)
    };
    runs_on("ser1")?;
    world.run_ok(0, "pcs constraint delete location-box-ser2--INFINITY")?;
    world.run_ok(0, "pcs node standby ser1")?;
    runs_on("ser2")?;
    let before = container_ids(world, &[1])?;
    world.run_ok(0, "pcs resource refresh box")?;
    world.until_idle(0)?;
    ensure(container_ids(world, &[1])? == before, || "a refresh restarted it".to_owned())?;
    world.run_ok(0, "pcs resource restart box")?;
    ensure(container_ids(world, &[1])? != before, || "it was not restarted".to_owned())?;
    let before = container_ids(world, &[1])?;
    world.run_ok(0, "crm_resource --fail --resource box-podman-0")?;
    world.wait("a new container", || Ok(container_ids(world, &[1])? != before))?;
    runs_on("ser2")?;
    world.run_ok(0, "pcs resource cleanup box")?;
    world.run_ok(0, "pcs resource disable box --wait")?;
    check_nothing_is_left(world)?;
    let status = world.run_ok(0, "pcs status")?.stdout;
    ensure(!status.contains("Failed"), || status.clone())
}

/// Runs two containers without a primitive.
fn plain(world: &World) -> TestResult {
    let bundle = "container podman image=localhost/bare replicas=2 \
                  run-command='redis-server --protected-mode no --dir /data' \
                  network ip-range-start=172.25.0.110 host-netmask=24 \
                  port-map port=7000 internal-port=6379 \
                  storage-map source-dir-root=/var/lib/plain target-dir=/data";
    world.run_ok(0, &format!("pcs resource bundle create plain {bundle} --wait"))?;
    for replica in 0..2 {
        let home = world.wait_started(0, &format!("plain-podman-{replica}"))?;
        world.until_output(
            1 - home,
            &format!("redis-cli -h 172.25.0.11{replica} -p 7000 save"),
            &["OK"],
        )?;
        world.run_ok(home, &format!("test -s /var/lib/plain/plain-{replica}/dump.rdb"))?;
    }
    // This command must wait until the containers have stopped.
    world.expect_output(0, "pcs resource delete plain", &["Stopping"])?;
    check_nothing_is_left(world)
}

fn check_nothing_is_left(world: &World) -> TestResult {
    for host in 0..world.count() {
        let left = world.run_ok(host, &format!("{CONTAINERS}; ip -o address show secondary"))?;
        ensure(!left.stdout.contains("podman-") && !left.stdout.contains("172.25.0.1"), || {
            format!("{} still has {}", world.name(host), left.stdout)
        })?;
    }
    Ok(())
}

fn on_remote_node(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs cluster node add-remote ser3")?;
    let bundle = "container podman image=localhost/systole network control-port=3125";
    create(world, "far", bundle, "ocf:pacemaker:Stateful meta container-attribute-target=host")?;
    world.run_ok(0, "pcs constraint location far prefers ser3=100 && pcs resource enable far")?;
    world.until_output(0, "attrd_updater -Q -n master-far-inner -N ser3", &["value=\"5\""])?;
    world.expect_output(2, "podman exec far-podman-0 crm_node -n", &["far-0"])?;
    world.until_idle(0)?;

    world.crash(2)?;
    // The replica must not wait while each node tries to connect for 60 s.
    let moved = |output: &lab::CommandOutput| {
        ["ser1", "ser2"].iter().any(|host| output.stdout.contains(&format!("Started {host}")))
    };
    world.until(0, "pcs status | grep Stateful", "the replica to move", moved)?;
    world.expect_json(0, FENCINGS, &rebooted("ser3")).map(drop)
}
