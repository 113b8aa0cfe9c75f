//! Tests of the problems and delays that the node daemons report in `pcs status`. Every node must
//! show each one with its cause, and stop showing it once it is over.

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

/// Waits until, on each host, exactly one line of `pcs status` contains `topic`, and that line also
/// contains `text`.
fn shown_once(world: &World, topic: &str, text: &str) -> TestResult {
    (0..world.count()).try_for_each(|host| {
        world.until(host, "pcs status", &format!("one line with `{text}`"), |output| {
            let lines: Vec<&str> = output.stdout.lines().filter(|l| l.contains(topic)).collect();
            matches!(lines[..], [line] if line.contains(text))
        })
    })
}

fn gone(world: &World, text: &str) -> TestResult {
    (0..world.count()).try_for_each(|host| world.until_absent(host, "pcs status", text))
}

fn dead_link(world: &World) -> TestResult {
    world.host(2).cut(1)?;
    shown_once(world, "link 1", "link 1 of ser3 (")?;
    let found = problem(world, 0, "link_down", &["is down", "corosync-cfgtool -s"])?;
    ensure(found["subject"]["name"] == "ser3", || found.to_string())?;
    world.host(2).reconnect(1)?;
    gone(world, "link 1")
}

fn failing_alert(world: &World) -> TestResult {
    world.run_ok(0, "pcs alert create id=gone path=/nowhere/alert")?;
    world.run_ok(0, "pcs resource create web ocf:heartbeat:Dummy")?;
    world.run_ok(0, "pcs constraint location web prefers ser3=100")?;
    problem(world, 1, "alert_failed", &["the alert gone (/nowhere/alert) failed"])?;
    world.run_ok(0, "pcs alert delete gone")?;
    gone(world, "the alert gone")
}

fn transition_delay(world: &World) -> TestResult {
    let member = (world.dc(0)? + 1) % world.count();
    world.until_idle(0)?;
    world.run_ok(0, "pcs property set transition-delay=1h")?;
    let needles = ["Waiting: transition-delay postpones all new actions for another 3"];
    let found = problem(world, member, "transition_delay", &needles)?;
    world.expect_output(member, "pcs status --output-format=json", &["\"end_time\": \"20"])?;
    apply_remedy(world, member, &found)?;
    world.until_idle(0)
}

fn different_conf(world: &World) -> TestResult {
    let edit =
        "sed -i 's/^quorum {/quorum {\\n    last_man_standing: 1/' /etc/corosync/corosync.conf";
    world.run_ok(2, &format!("pcs cluster stop && {edit} && pcs cluster start --wait"))?;
    let difference = "last_man_standing is \"1\" on ser3, but not set on ser1 and ser2";
    shown_once(world, "corosync.conf", difference)?;
    world.run_ok(0, "pcs cluster sync && pcs cluster reload corosync")?;
    gone(world, "corosync.conf")
}

fn split_without_fencing(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs property set no-quorum-policy=freeze")?;
    world.wait_started_on(0, "web", 2)?;
    (0..3).try_for_each(|host| world.until_idle(host))?;
    (0..2).try_for_each(|link| world.host(2).cut(link))?;
    let unproven = "started web elsewhere with no proof that ser3 is off";
    for host in [0, 1] {
        problem(world, host, "started_without_fencing", &[unproven])?;
    }
    (0..2).try_for_each(|link| world.host(2).reconnect(link))?;
    shown_once(world, "split brain", "and ser3 at the same time")?;
    gone(world, unproven)?;
    apply_remedy(world, 2, &problem(world, 2, "split_brain", &["split brain: web ran on"])?)?;
    gone(world, "split brain")?;

    world.wait_started_on(0, "web", 2)?;
    world.until_idle(0)?;
    world.crash(2)?;
    problem(world, 0, "started_without_fencing", &[unproven, "pcs stonith confirm ser3"])?;
    // The advice must not include the option that skips the command's question.
    world.until_absent(0, "pcs status", "--force")?;
    world.run_ok(0, "pcs stonith confirm ser3 --yes")?;
    [0, 1].into_iter().try_for_each(|host| world.until_absent(host, "pcs status", unproven))
}

fn fencings(world: &mut World) -> TestResult {
    for _ in 0..3 {
        world.run_ok(0, "pcs stonith fence ser3 --off")?;
        world.wait_online(0, 2)?;
        world.cluster.reboot(2)?;
        world.wait_online(0, 3)?;
        world.until_idle(0)?;
    }
    problem(world, 1, "repeated_fencing", &["ser3 was fenced 3 times in the last hour"])?;

    world.run_ok(0, "pcs stonith update power pcmk_delay_base=600s")?;
    world.until_idle(0)?;
    world.crash(2)?;
    for host in [0, 1] {
        let needles = ["ser3 is being fenced (", "You need not confirm anything"];
        problem(world, host, "fencing_in_progress", &needles)?;
    }
    Ok(())
}
