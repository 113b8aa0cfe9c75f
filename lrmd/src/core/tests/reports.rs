//! Tests duplicate commands, the delivery of results, and the history.

use super::*;

#[test]
fn the_same_key_in_flight_is_adopted() {
    let mut world = World::new();
    world.execute(start("a"));
    let token = world.one_spawn();
    world.execute(start("a"));
    assert_eq!(world.spawned(), []);
    world.exit(token, 0);
    assert_eq!(world.results().len(), 1);
}

#[test]
fn a_duplicate_of_a_completed_operation_is_reported_again_but_not_rerun() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.done(op("a", "monitor", 1_000, "2:1:0:a"), 0);
    world.out.clear();
    world.command(ExecutorCommand::Acknowledge { through: 9 });
    world.execute(start("a"));
    world.execute(op("a", "monitor", 1_000, "2:1:0:a"));
    let results = world.results();
    assert_eq!(
        results.iter().map(|(report, r)| (*report, r.key())).collect::<Vec<_>>(),
        [(3, "a_start_0".to_owned()), (4, "a_monitor_1000".to_owned())]
    );
    world.tick(2_000);
    assert_eq!(world.spawned().len(), 1, "and the monitor goes on as before");
}

#[test]
fn results_are_resent_to_each_new_node_daemon_until_acknowledged() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.done(start("b"), 0);
    world.event(Event::Disconnected);
    world.out.clear();
    world.event(Event::Connected);
    assert_eq!(world.results().iter().map(|(n, _)| *n).collect::<Vec<_>>(), [1, 2]);
    world.command(ExecutorCommand::Acknowledge { through: 1 });
    assert_eq!(world.out, [Effect::Discard { call_id: 1 }]);
    world.out.clear();
    world.event(Event::Connected);
    assert_eq!(world.results().iter().map(|(n, _)| *n).collect::<Vec<_>>(), [2]);
}

#[test]
fn a_join_returns_completed_and_pending_operations() {
    let mut world = World::new();
    world.done(op("a", "monitor", 0, "1:0:7:x"), 7);
    world.done(start("a"), 0);
    world.done(op("a", "monitor", 10_000, "2:1:0:x"), 0);
    world.execute(start("b"));
    world.execute(op("b", "monitor", 10_000, "3:1:0:x"));
    assert_eq!(
        world.history(),
        [
            ("a_start_0".to_owned(), ExecStatus::Done, 0),
            ("a_monitor_10000".to_owned(), ExecStatus::Done, 0),
            ("b_start_0".to_owned(), ExecStatus::Pending, 193),
            ("b_monitor_10000".to_owned(), ExecStatus::Pending, 193),
        ]
    );
}

#[test]
fn a_failure_stays_in_the_history_until_forgotten() {
    let mut world = World::new();
    world.done(op("a", "monitor", 1_000, "2:1:0:x"), 7);
    world.done(op("a", "stop", 0, "3:1:0:x"), 0);
    world.done(start("a"), 0);
    assert_eq!(
        world.history(),
        [
            ("a_monitor_1000".to_owned(), ExecStatus::Done, 7),
            ("a_start_0".to_owned(), ExecStatus::Done, 0),
        ]
    );
    let authority = world.authority();
    world.command(ExecutorCommand::Forget {
        authority,
        resource: "a".into(),
        operation: Some(OperationName::new("monitor", 1_000)),
    });
    assert_eq!(world.history(), [("a_start_0".to_owned(), ExecStatus::Done, 0)]);
    let authority = world.authority();
    world.command(ExecutorCommand::Forget { authority, resource: "a".into(), operation: None });
    assert_eq!(world.history(), []);
}
