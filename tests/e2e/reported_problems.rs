//! Tests of the problems and delays that the node daemons report in `pcs status`. Every node must
//! show each one with its cause, and stop showing it once it is over.

use crate::problems::{Kind, STATUS};
use crate::scenario::{Scenario, scenario};
use crate::status_problems::{apply_remedy, problem};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("daemons_report_links_alerts_delays_different_files_and_splits", || {
        World::with_cluster(3, 2, |world| {
            dead_link(world)?;
            failing_alert(world)?;
            transition_delay(world)?;
            different_conf(world)?;
            split_without_fencing(world)
        })
    }),
    scenario("daemons_report_a_running_fencing_and_repeated_fencings", || {
        World::with_fencing(3, fencings)
    }),
];

/// Waits until each host reports exactly one problem of this kind, which has all `names`.
fn shown_once(world: &World, kind: Kind, names: &[&str]) -> TestResult {
    (0..world.count()).try_for_each(|host| {
        world.until_problem(host, kind, names)?;
        world.until_count(host, STATUS, kind, 1)
    })
}

fn gone(world: &World, kind: Kind) -> TestResult {
    (0..world.count()).try_for_each(|host| world.until_no_problem(host, kind))
}

fn dead_link(world: &World) -> TestResult {
    world.host(2).cut(1)?;
    shown_once(world, Kind::LinkDown, &["ser3"])?;
    let found = problem(world, 0, Kind::LinkDown, &[])?;
    ensure(found["subject"]["name"] == "ser3", || found.to_string())?;
    world.host(2).reconnect(1)?;
    gone(world, Kind::LinkDown)?;
    for _ in 0..2 {
        world.host(2).cut(1)?;
        world.until_problem(2, Kind::LinkDown, &[])?;
        world.host(2).reconnect(1)?;
        gone(world, Kind::LinkDown)?;
    }
    world.until_count(0, STATUS, Kind::Flapping, 2)
}

fn failing_alert(world: &World) -> TestResult {
    world.run_ok(0, "pcs alert create id=gone path=/nowhere/alert")?;
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    world.run_ok(0, "pcs constraint location web prefers ser3=100")?;
    problem(world, 1, Kind::AlertFailed, &["gone", "/nowhere/alert"])?;
    world.run_ok(0, "pcs alert delete gone")?;
    gone(world, Kind::AlertFailed)
}

fn transition_delay(world: &World) -> TestResult {
    let member = (world.dc(0)? + 1) % world.count();
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=1h")?;
    let found = problem(world, member, Kind::TransitionDelay, &[])?;
    world.expect_output(member, "pcs status --output-format=json", &["\"end_time\": \"20"])?;
    apply_remedy(world, member, &found)?;
    world.until_idle(0)
}

fn different_conf(world: &World) -> TestResult {
    let edit =
        "sed -i 's/^quorum {/quorum {\\n    last_man_standing: 1/' /etc/corosync/corosync.conf";
    world.run_ok(2, &format!("pcs cluster stop && {edit} && pcs cluster start --wait"))?;
    shown_once(world, Kind::CorosyncConfMismatch, &["last_man_standing", "ser1", "ser2", "ser3"])?;
    world.run_ok(0, "pcs cluster sync && pcs cluster reload corosync")?;
    gone(world, Kind::CorosyncConfMismatch)
}

fn split_without_fencing(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=freeze")?;
    world.wait_started_on(0, "web", 2)?;
    (0..3).try_for_each(|host| world.until_idle(host))?;
    (0..2).try_for_each(|link| world.host(2).cut(link))?;
    let unproven = Kind::StartedWithoutFencing;
    for host in [0, 1] {
        problem(world, host, unproven, &["web", "ser3"])?;
    }
    (0..2).try_for_each(|link| world.host(2).reconnect(link))?;
    shown_once(world, Kind::SplitBrain, &["web", "ser3"])?;
    gone(world, unproven)?;
    apply_remedy(world, 2, &problem(world, 2, Kind::SplitBrain, &[])?)?;
    gone(world, Kind::SplitBrain)?;

    world.wait_started_on(0, "web", 2)?;
    world.until_idle(0)?;
    world.crash(2)?;
    problem(world, 0, unproven, &["web", "ser3"])?;
    // The advice must not include the option that skips the command's question.
    world.until_absent(0, "pcs status", "--force")?;
    world.run_ok(0, "pcs stonith confirm ser3 --yes")?;
    [0, 1].into_iter().try_for_each(|host| world.until_no_problem(host, unproven))
}

fn fencings(world: &mut World) -> TestResult {
    for _ in 0..3 {
        world.run_ok(0, "pcs stonith fence ser3 --off")?;
        world.wait_online(0, 2)?;
        world.rejoin(2, 0, 3)?;
        world.until_idle(0)?;
    }
    problem(world, 1, Kind::RepeatedFencing, &["ser3"])?;

    world.run_ok(0, "pcs stonith update power pcmk_delay_base=600s")?;
    world.until_idle(0)?;
    world.crash(2)?;
    for host in [0, 1] {
        problem(world, host, Kind::FencingInProgress, &["ser3"])?;
    }
    Ok(())
}
