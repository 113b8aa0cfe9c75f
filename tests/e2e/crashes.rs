//! Tests of power loss during a transition and of repeated power losses.

use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario(
        "a_dc_crashes_in_mid_plan_and_a_long_start_elsewhere_is_neither_repeated_nor_forgotten",
        || World::with_cluster(3, 1, mid_plan),
    ),
    scenario("half_a_pair_goes_on_alone_after_a_crash_and_says_that_it_is_unsafe", || {
        World::with_cluster(2, 1, two_node_survivor)
    }),
    scenario("crash_and_return_again_and_again_never_runs_anything_twice", || {
        World::with_cluster(3, 1, rounds)
    }),
];

/// Returns the number of crash-and-reboot rounds. `SYSTOLE_E2E_ROUNDS` overrides the default.
pub(crate) fn round_count() -> usize {
    let output = std::env::var("SYSTOLE_E2E_ROUNDS").ok().and_then(|text| text.parse().ok());
    output.unwrap_or(5)
}

/// Tests that, whichever node of a two-node cluster without fencing crashes, the other runs the
/// resources and reports `UNSAFE`.
fn two_node_survivor(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    world.wait_started(0, "one")?;
    world.until_idle(0)?;
    for _ in 0..2 {
        let home = world.wait_started(0, "one")?;
        let other = 1 - home;
        world.crash(home)?;
        world.wait_started_on(other, "one", other)?;
        world.until_problem(other, Kind::PeerNotFenced, &[world.name(home)])?;
        world.until_output(other, "pcs status", &["OFFLINE"])?;
        world.run_ok(other, "pcs resource update one op monitor interval=15s")?;
        world.cluster.reboot(home)?;
        world.wait_online(other, 2)?;
        world.wait_online(home, 2)?;
        world.until_no_problem(other, Kind::PeerNotFenced)?;
        world.until_idle(other)?;
        world.until_idle(home)?;
    }
    // The survivor must also keep running if the crashed node had no resources.
    let home = world.wait_started(0, "one")?;
    world.crash(1 - home)?;
    world.until_output(home, "pcs status", &["UNSAFE", "OFFLINE"])?;
    world.run_ok(home, "pcs resource create two ocf:test:journal")?;
    world.wait_started_on(home, "two", home)?;
    world.cluster.reboot(1 - home)?;
    world.wait_online(home, 2)?;
    world.until_idle(home)?;
    world.check_never_active_twice()
}

/// The number of fast-starting resources that `mid_plan` starts in one transition together with a
/// slow one.
const SMALL_RESOURCE_COUNT: usize = 19;

fn mid_plan(world: &mut World) -> TestResult {
    let dc = world.dc(0)?;
    let busy = (dc + 1) % world.count();
    let name = world.name(busy).to_owned();
    let names: Vec<String> = (1..=SMALL_RESOURCE_COUNT).map(|n| format!("small{n}")).collect();
    // Push all changes at once from a file, so that they result in a single transition.
    let file = "/run/plan.xml";
    world.run_ok(dc, &format!("pcs cluster cib {file}"))?;
    let lines = names
        .iter()
        .map(|small| format!("pcs -f {file} resource create {small} ocf:test:journal start_time=1"))
        .chain([
            format!("pcs -f {file} resource create slow ocf:test:journal start_time=10"),
            format!("pcs -f {file} constraint location slow prefers {name}"),
        ]);
    world.run_ok(dc, &lines.collect::<Vec<_>>().join(" && "))?;
    world.run_ok(dc, &format!("pcs cluster cib-push {file}"))?;
    world.wait("the plan to be half done", || {
        let entries = world.journal.entries()?;
        let slow = entries.iter().any(|entry| entry.resource == "slow" && entry.host == name);
        Ok(slow && entries.iter().filter(|entry| entry.what == "start end").count() >= 3)
    })?;
    world.crash(dc)?;
    let under_way = world.journal.count("slow", "start end")? == 0;
    ensure(under_way, || "the long start ended before the crash".to_owned())?;
    world.wait_online(busy, world.count() - 1)?;
    world.wait_started_on(busy, "slow", busy)?;
    for small in &names {
        world.wait_started(busy, small)?;
    }
    world.until_idle(busy)?;
    let entries = world.journal.entries_of("slow")?;
    let whole = [format!("{name}: start begin"), format!("{name}: start end")];
    ensure(entries == whole, || format!("the long start was repeated or forgotten: {entries:?}"))?;
    world.check_never_active_twice()
}

fn rounds(world: &mut World) -> TestResult {
    for (resource, options) in [("a", ""), ("b", ""), ("c", ""), ("d", "start_time=0.3")] {
        world.run_ok(0, &format!("pcs resource create {resource} ocf:test:journal {options}"))?;
    }
    world.run_ok(0, "pcs resource group add together a b")?;
    for resource in ["a", "b", "c", "d"] {
        world.wait_started(0, resource)?;
    }
    for round in 0..round_count() {
        let victim = round % world.count();
        let observer = (victim + 1) % world.count();
        world.crash(victim)?;
        world.wait_online(observer, world.count() - 1)?;
        for resource in ["a", "b", "c", "d"] {
            world.wait(&format!("{resource} to run on a survivor"), || {
                Ok(world.cluster.host_of(observer, resource)?.is_some_and(|home| home != victim))
            })?;
        }
        world.cluster.reboot(victim)?;
        world.wait_online(observer, world.count())?;
        if let Err(trouble) = world.check_never_active_twice() {
            return fail_test(format!("round {}: {}", round + 1, trouble.0));
        }
    }
    world.until_idle(0)?;
    let output = world.run_ok(0, "pcs status")?;
    for stuck in ["Failed Resource Actions", "FAILED", "pending", "Stopped", "UNCLEAN", "OFFLINE"] {
        ensure(!output.stdout.contains(stuck), || {
            format!("`{stuck}` is left:\n{}", output.stdout)
        })?;
    }
    Ok(())
}
