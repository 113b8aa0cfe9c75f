//! Tests the order, the limits and the timeouts of one-time operations.

use super::*;

#[test]
fn a_start_runs_and_is_reported_once() {
    let mut world = World::new();
    world.execute(start("a"));
    let token = world.one_spawn();
    world.at = 40;
    world.exit(token, 0);
    let results = world.results();
    assert_eq!(results.len(), 1);
    let (report, record) = &results[0];
    assert_eq!((*report, record.rc, record.status), (1, 0, ExecStatus::Done));
    assert_eq!(record.call_id, 1);
    assert_eq!(record.last_rc_change, WallTime(1_000_000));
    world.exit(token, 0);
    assert_eq!(world.results(), [], "a second exit of the same process tells nothing");
}

#[test]
fn one_operation_at_a_time_per_resource() {
    let mut world = World::new();
    world.execute(start("a"));
    world.execute(op("a", "stop", 0, "2:1:0:a"));
    world.execute(start("b"));
    let spawned = world.spawned();
    assert_eq!(
        spawned.iter().map(|(_, key)| key.as_str()).collect::<Vec<_>>(),
        ["a_start_0", "b_start_0"]
    );
    world.exit(spawned[0].0, 0);
    assert_eq!(world.spawned()[0].1, "a_stop_0");
}

#[test]
fn no_more_processes_than_allowed() {
    let mut world = World::with_processes(2);
    for resource in ["a", "b", "c"] {
        world.execute(start(resource));
    }
    let spawned = world.spawned();
    assert_eq!(spawned.len(), 2);
    world.exit(spawned[1].0, 0);
    assert_eq!(world.spawned()[0].1, "c_start_0");
}

#[test]
fn hanging_monitors_do_not_keep_a_stop_from_running() {
    let mut world = World::with_processes(1);
    world.done(start("a"), 0);
    world.done(op("a", "monitor", 10_000, "2:1:0:a"), 0);
    world.done(start("b"), 0);
    world.out.clear();
    world.tick(20_000);
    assert_eq!(world.spawned()[0].1, "a_monitor_10000", "which now hangs");
    world.execute(op("b", "stop", 0, "3:1:0:b"));
    assert_eq!(world.spawned()[0].1, "b_stop_0");
}

#[test]
fn an_overdue_operation_is_killed_and_reported_as_timed_out() {
    let mut world = World::new();
    world.execute(start("a"));
    let token = world.one_spawn();
    assert_eq!(world.executor.next_wake(), Some(Monotonic(20_000)));
    world.tick(20_000);
    assert_eq!(world.out, [Effect::Kill { token }]);
    world.at = 20_100;
    world.out.clear();
    world.exit(token, 0);
    let (_, record) = world.results().remove(0);
    assert_eq!((record.status, record.rc), (ExecStatus::Timeout, 1));
    assert_eq!(record.exit_reason, "Resource agent did not complete within 20s");
}

#[test]
fn an_unkillable_process_is_abandoned_and_blocks_nothing() {
    let mut world = World::new();
    world.execute(start("a"));
    let token = world.one_spawn();
    world.tick(20_000);
    world.out.clear();
    world.tick(30_000);
    let (_, record) = world.results().remove(0);
    assert_eq!(record.status, ExecStatus::Timeout);
    world.execute(op("a", "stop", 0, "2:1:0:a"));
    assert_eq!(world.spawned()[0].1, "a_stop_0");
    world.exit(token, 0);
    assert_eq!(world.results(), [], "its late end is no second result");
}

#[test]
fn an_operation_is_taken_out_of_the_queue_unless_it_has_begun() {
    let mut world = World::with_processes(1);
    world.execute(op("a", "start", 0, "1:1:0:x"));
    let a = world.one_spawn();
    world.execute(op("b", "start", 0, "2:1:0:x"));
    world.cancel("a", "start", 0, "1:1:0:x");
    assert_eq!(world.results(), []);
    world.cancel("b", "start", 0, "2:1:0:x");
    let reported = world.results();
    assert_eq!(reported.len(), 1);
    assert_eq!(reported[0].1.status, ExecStatus::Cancelled);
    assert_eq!(reported[0].1.transition_key, "2:1:0:x");
    world.exit(a, 0);
    assert_eq!(world.results().len(), 1);
    world.tick(10);
    assert_eq!(world.spawned(), []);
}

#[test]
fn a_full_queue_refuses_further_operations() {
    let mut world = World::new();
    for n in 0..=QUEUE_MAX + 1 {
        world.execute(op("a", "notify", 0, &format!("{n}:1:0:x")));
    }
    let (_, record) = world.results().remove(0);
    assert_eq!(record.status, ExecStatus::Invalid);
    assert!(
        record.exit_reason.contains("64 operations are already queued"),
        "{}",
        record.exit_reason
    );
}
