//! Tests recurring operations and their cancellation.

use super::*;
use crate::core::results::pause_ms;

#[test]
fn a_recurring_operation_runs_an_interval_after_the_end_of_its_last_run() {
    let mut world = World::new();
    let mut monitor = op("a", "monitor", 10_000, "2:1:0:a");
    monitor.start_delay_ms = 500;
    world.execute(monitor);
    assert_eq!(world.spawned(), []);
    world.tick(500);
    let token = world.one_spawn();
    world.at = 900;
    world.exit(token, 0);
    assert_eq!(world.results().len(), 1);
    world.tick(10_899);
    assert_eq!(world.spawned(), []);
    let reported = |world: &World| {
        let wall = WallTime(1_000_000 + i64::try_from(world.at).unwrap());
        let mut reported = world.executor.repetitions(Monotonic(world.at), wall, "a:0");
        assert_eq!((reported.len(), reported[0].usual_ms, reported[0].longest_ms), (1, 5, 5));
        (reported[0].last.take(), reported[0].next.take())
    };
    assert_eq!(reported(&world), (Some(WallTime(1_000_900)), Some(WallTime(1_010_900))));
    world.tick(10_900);
    assert_eq!(world.spawned().len(), 1);
    assert_eq!(reported(&world), (Some(WallTime(1_000_900)), None), "it runs now");
    assert_eq!(world.executor.repetitions(Monotonic(0), WallTime(0), "b"), []);
}

#[test]
fn repetitions_are_spread_over_half_an_interval() {
    let first: Vec<u64> =
        (0..50).map(|n| pause_ms(&op(&format!("r{n}"), "monitor", 10_000, ""), 1)).collect();
    assert!(first.iter().all(|ms| (5_000..=10_000).contains(ms)), "{first:?}");
    assert!(first.iter().any(|ms| *ms < 7_000) && first.iter().any(|ms| *ms > 8_000));
    assert_eq!(pause_ms(&op("r1", "monitor", 10_000, ""), 2), 10_000);
}

#[test]
fn a_recurring_result_is_reported_only_when_it_changes() {
    let mut world = World::new();
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 0);
    assert_eq!(world.results().len(), 1);
    let mut reported = Vec::new();
    for (at, rc) in [(2_000, 0), (4_000, 7), (6_000, 7), (8_000, 0)] {
        world.tick(at);
        let token = world.one_spawn();
        world.exit(token, rc);
        reported.extend(world.results().into_iter().map(|(_, r)| (r.rc, r.last_rc_change.0)));
    }
    assert_eq!(reported, [(7, 1_004_000), (0, 1_008_000)]);
}

#[test]
fn result_timestamps_increase_even_if_the_clock_goes_back() {
    let mut world = World::new();
    world.done(op("a", "monitor", 200, "2:1:0:a"), 0);
    let mut seconds = vec![world.results()[0].1.last_rc_change.secs()];
    for (at, wall, rc) in [(200, 1_000_000, 7), (400, 1_000_000, 0), (9_000, 400_000, 7)] {
        world.wall = WallTime(wall);
        world.tick(at);
        let token = world.one_spawn();
        world.exit(token, rc);
        seconds.extend(world.results().iter().map(|(_, record)| record.last_rc_change.secs()));
    }
    assert_eq!(seconds, [1_000, 1_001, 1_002, 1_003]);
}

#[test]
fn repeat_failures_reports_every_failed_run() {
    let mut world = World::new();
    world.executor.settings.repeat_failures = true;
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 7);
    assert_eq!(world.results().len(), 1);
    world.tick(2_000);
    let token = world.one_spawn();
    world.exit(token, 7);
    let (_, record) = world.results().remove(0);
    assert_eq!(record.last_rc_change, WallTime(1_000_000), "it has been so since the first run");
}

#[test]
fn a_cancelled_operation_is_reported_and_does_not_run_again() {
    let mut world = World::new();
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 0);
    world.out.clear();
    world.cancel("a", "monitor", 1_000, "9:2:0:x");
    let (_, record) = world.results().remove(0);
    assert_eq!((record.status, record.transition_key.as_str()), (ExecStatus::Cancelled, "9:2:0:x"));
    world.tick(60_000);
    assert_eq!(world.spawned(), []);
    assert_eq!(world.history(), []);
}

#[test]
fn cancelling_a_run_in_flight_kills_it() {
    let mut world = World::new();
    world.execute(op("a", "monitor", 1_000, "2:1:0:a"));
    let token = world.one_spawn();
    world.cancel("a", "monitor", 1_000, "9:2:0:x");
    assert_eq!(world.out, [Effect::Kill { token }]);
    world.exit(token, 7);
    let results = world.results();
    assert_eq!(results.len(), 1);
    assert_eq!(results[0].1.status, ExecStatus::Cancelled);
}

#[test]
fn cancelling_an_unknown_operation_is_acknowledged() {
    let mut world = World::new();
    world.cancel("a", "monitor", 1_000, "9:2:0:x");
    let (_, record) = world.results().remove(0);
    assert_eq!((record.status, record.call_id), (ExecStatus::Cancelled, -1));
}

#[test]
fn a_stop_ends_monitoring_at_once() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 0);
    world.out.clear();
    world.tick(1_000);
    let monitor = world.one_spawn();
    world.execute(op("a", "stop", 0, "3:1:0:a"));
    assert!(world.out.contains(&Effect::Kill { token: monitor }), "a slow monitor delays no stop");
    world.exit(monitor, 1);
    let spawned = world.spawned();
    assert_eq!(spawned[0].1, "a_stop_0");
    world.exit(spawned[0].0, 0);
    world.tick(60_000);
    let started = world.out.iter().any(|effect| matches!(effect, Effect::Spawn { .. }));
    assert!(!started, "nothing recurs after the stop");
    assert_eq!(world.history(), [("a_stop_0".to_owned(), ExecStatus::Done, 0)]);
}

#[test]
fn a_custom_recurring_operation_alternates_with_the_monitor() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 0);
    world.command(ExecutorCommand::Quorate { quorate: false });
    world.done(op("a", "backup", 1_000, "3:1:0:a"), 0);
    world.tick(1_000);
    for key in ["a_monitor_1000", "a_backup_1000"] {
        let spawned = world.spawned();
        assert_eq!(spawned.iter().map(|(_, key)| key.as_str()).collect::<Vec<_>>(), [key]);
        world.exit(spawned[0].0, 0);
    }
}
