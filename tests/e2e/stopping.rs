//! Tests of stopping the cluster under adverse conditions.

use std::process::Stdio;

use crate::needs::{PROCPS, PYTHON};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("a_forced_stop_is_about_the_quorum_only_and_stops_what_runs_first", || {
        World::with_cluster(3, 1, forced_stop)
    }),
    scenario("a_host_that_loses_its_power_while_all_are_stopped_is_not_waited_for", || {
        World::with_cluster(3, 1, power_loss)
    }),
    scenario("daemons_hear_the_signals_that_whoever_started_them_had_blocked", || {
        World::with_cluster(2, 1, inherited_signals)
    })
    .needs(&[PROCPS, PYTHON]),
    scenario("one_of_a_pair_that_cannot_write_its_log_goes_and_the_other_serves", || {
        World::with_cluster(2, 1, full_disk_of_a_pair)
    }),
];

fn forced_stop(world: &mut World) -> TestResult {
    for number in 0..world.count() {
        let (resource, name) = (format!("r{}", number + 1), world.name(number));
        world.run_ok(0, &format!("pcs resource create {resource} ocf:test:journal"))?;
        world.run_ok(0, &format!("pcs constraint location {resource} prefers {name}=INFINITY"))?;
    }
    for number in 0..world.count() {
        world.wait_started_on(0, &format!("r{}", number + 1), number)?;
    }
    world.until_idle(0)?;
    world.expect_failure(0, "pcs cluster stop ser2 ser3", &["loss of the quorum"])?;
    world.run_ok(0, "pcs cluster stop ser2 ser3 --force")?;
    for resource in ["r2", "r3"] {
        let entries = world.journal.entries_of(resource)?;
        ensure(entries.iter().any(|line| line.ends_with("stop end")), || {
            format!("{resource} was left running: {entries:?}")
        })?;
    }
    // Force the stop locally on the last node, which has no quorum.
    world.run_ok(0, "pcs cluster stop --force")?;
    world.check_never_active_twice()?;
    let left = world.run(0, "ls /run/test-r1 /run/test-r2 /run/test-r3")?;
    ensure(left.code != 0 && left.stdout.is_empty(), || format!("left running: {}", left.stdout))
}

/// Tests that the daemons unblock an inherited blocked SIGTERM. Otherwise a stop would take 30 s
/// and end in a kill.
fn inherited_signals(world: &mut World) -> TestResult {
    const SIGTERM: u64 = 1 << 14;
    world.run_ok(1, "pcs cluster stop --force")?;
    world.host(1).kill("pcsd")?;
    let begin = "import os, signal; signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]); \
                 os.execvp(\"pcsd\", [\"pcsd\"])";
    world.run_ok(1, &format!("setsid python3 -c '{begin}' > /dev/null 2>&1 < /dev/null &"))?;
    world.until_output(1, "ss -Hltn sport = :2224", &["LISTEN"])?;
    world.run_ok(1, "pcs cluster start --wait")?;
    let files = "$(pgrep -f '^pcsd|systole (node|lrmd)' | sed 's|.*|/proc/&/status|')";
    let output = world.run_ok(1, &format!("sed -n 's/^SigBlk:[[:space:]]*//p' {files}"))?.stdout;
    let masks: Vec<u64> =
        output.lines().filter_map(|mask| u64::from_str_radix(mask.trim(), 16).ok()).collect();
    ensure(masks.len() == 3 && masks.iter().all(|mask| mask & SIGTERM == 0), || output.clone())
}

fn power_loss(world: &mut World) -> TestResult {
    world
        .run_ok(0, "pcs resource create slow ocf:test:journal stop_time=50 op stop timeout=90s")?;
    world.run_ok(0, "pcs constraint location slow prefers ser3")?;
    world.wait_started_on(0, "slow", 2)?;
    world.until_idle(0)?;
    let stopping = world
        .cluster
        .command(0, "pcs cluster stop --all")?
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()?;
    world.wait("the stop to begin", || Ok(world.journal.count("slow", "stop begin")? > 0))?;
    world.crash(2)?;
    let output = stopping.wait_with_output()?;
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    ensure(!output.status.success() && text.contains("Unable to connect to ser3"), || {
        format!("the lost host is not named:\n{text}")
    })
}

fn full_disk_of_a_pair(world: &mut World) -> TestResult {
    let (well, sick) = (0, 1);
    world.run_ok(sick, "pcs cluster stop --force")?;
    world.start_on_small_disk(sick)?;
    world.wait_online(well, 2)?;
    world.run_ok(well, "pcs resource create r ocf:test:journal")?;
    world.run_ok(well, "pcs constraint location r prefers ser2=100")?;
    world.wait_started_on(well, "r", sick)?;
    world.fill_the_disk(sick)?;
    // Make large configuration changes to use up the space reserved for the Raft log on the full
    // disk, so that no further change can be committed.
    world.run_ok(
        well,
        "(echo '<crm_config><cluster_property_set id=\"big\"><nvpair id=\"big-1\" name=\"note\" \
         value=\"'; head -c 900k /dev/zero | tr '\\0' x; echo '\"/></cluster_property_set>\
         </crm_config>') | tr -d '\\n' > /run/big.xml; for n in 1 2 3 4 5 6 7 8 9; do \
         sed \"s/big/big$n/g; s/note/note$n/\" /run/big.xml > /run/big$n.xml; timeout 20 cibadmin --modify \
         --allow-create --scope crm_config --xml-file /run/big$n.xml; done; true",
    )?;
    world.wait_started_on(well, "r", well)?;
    world.until_output(sick, "pcs status || true", &["not currently running"])?;
    let left = world.run(sick, "ls /run/test-r")?;
    ensure(left.code != 0, || "it left what it ran".to_owned())?;
    world.until_output(well, "crmadmin -D", &["ser1"])?;
    world.run_ok(well, "pcs property set cluster-recheck-interval=21min")?;
    // The node must be able to rejoin once it has disk space.
    world.run_ok(sick, "rm /var/lib/pacemaker/full; pcs cluster start")?;
    world.wait_online(well, 2)?;
    world.until_output(sick, "cibadmin -Q --local", &["21min"])
}
