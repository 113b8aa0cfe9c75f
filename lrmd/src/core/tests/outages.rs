//! Tests outages of the executor and of the node daemon.

use super::*;

#[test]
fn a_start_in_flight_is_adopted_after_an_executor_restart() {
    let mut world = World::new();
    let operation = Arc::new(start("a"));
    world.at = 5_000;
    world.event(Event::Recovered { call_id: 41, operation, ran_ms: 3_000 });
    let watched = world.take(|effect| match effect {
        Effect::Watch { token, call_id: 41 } => Some(token),
        _ => None,
    });
    assert_eq!(world.executor.next_wake(), Some(Monotonic(22_000)), "its deadline stands");
    world.execute(start("a"));
    assert_eq!(world.spawned(), []);
    world.exit(watched[0], 0);
    let results = world.results();
    assert_eq!(results.len(), 1);
    assert_eq!((results[0].1.call_id, results[0].1.rc), (41, 0));
    world.done(op("a", "monitor", 1_000, "7:1:0:a"), 0);
    assert_eq!(world.results()[0].1.call_id, 42);
}

#[test]
fn an_operation_that_succeeded_during_a_long_executor_outage_is_not_a_timeout() {
    let mut world = World::new();
    let operation = Arc::new(start("a"));
    world.at = 500_000;
    world.event(Event::Recovered { call_id: 41, operation, ran_ms: 400_000 });
    let watched = world.take(|effect| match effect {
        Effect::Watch { token, call_id: 41 } => Some(token),
        _ => None,
    });
    world.event(Event::Tick);
    assert_eq!(world.results(), [], "its end is heard first");
    world.exit(watched[0], 0);
    let results = world.results();
    assert_eq!((results[0].1.call_id, results[0].1.status), (41, ExecStatus::Done));
}

#[test]
fn without_a_node_daemon_the_policy_stops_resources_in_reverse_order() {
    let mut world = World::new();
    world.command(stop_without_daemon(Some(3_000)));
    world.done(start("address"), 0);
    world.done(start("web"), 0);
    world.done(op("database", "promote", 0, "4:1:0:x"), 0);
    world.done(op("web", "monitor", 60_000, "5:1:0:x"), 0);
    world.event(Event::Disconnected);
    world.tick(2_999);
    assert_eq!(world.spawned(), []);
    world.tick(3_000);
    let mut order = Vec::new();
    loop {
        let spawned = world.spawned();
        let Some((token, key)) = spawned.first() else { break };
        assert_eq!(spawned.len(), 1, "one after the other");
        order.push(key.clone());
        world.exit(*token, 0);
    }
    assert_eq!(order, ["database_demote_0", "database_stop_0", "web_stop_0", "address_stop_0"]);
}

#[test]
fn an_executor_that_gives_way_for_some_resources_keeps_the_others() {
    let mut world = World::new();
    for resource in ["address", "own", "web"] {
        world.done(start(resource), 0);
    }
    world.command(ExecutorCommand::GiveWay { keeps_authority: false, only: Some(Vec::new()) });
    assert_eq!(world.spawned(), []);
    let only = Some(vec!["address".into(), "web".into()]);
    world.command(ExecutorCommand::GiveWay { keeps_authority: true, only });
    world.command(ExecutorCommand::GiveWay { keeps_authority: true, only: Some(Vec::new()) });
    let mut order = Vec::new();
    while let Some((token, key)) = world.spawned().pop() {
        order.push(key);
        world.exit(token, 0);
    }
    assert_eq!(order, ["web_stop_0", "address_stop_0"]);
}

#[test]
fn after_a_discarded_log_the_executor_stops_everything_before_it_rejoins() {
    let mut world = World::new();
    world.done(start("address"), 0);
    world.done(start("web"), 0);
    world.results();
    world.command(ExecutorCommand::GiveWay { keeps_authority: false, only: None });
    // Ask the executor to join the DC of the other partition, whose election term is lower than the
    // one seen so far.
    let authority = Authority { generation: Generation(1), term: Term(0), sequence: 0 };
    world.command(ExecutorCommand::Join { authority });
    let answered = |world: &World| {
        world
            .out
            .iter()
            .any(|effect| matches!(effect, Effect::Report(ExecutorReport::History { .. })))
    };
    assert!(!answered(&world));
    // Reconnect and resend `GiveWay` and `Join`, as the node daemon does. No stop operation may run
    // twice.
    world.event(Event::Disconnected);
    world.event(Event::Connected);
    world.command(ExecutorCommand::GiveWay { keeps_authority: false, only: None });
    world.command(ExecutorCommand::Join { authority });
    let (token, first) = world.spawned().remove(0);
    assert_eq!(first, "web_stop_0");
    world.exit(token, 0);
    assert!(!answered(&world), "the address is still there");
    let (token, second) = world.spawned().remove(0);
    assert_eq!(second, "address_stop_0");
    world.exit(token, 0);
    assert!(answered(&world));
    // Now that the executor has joined the other partition's DC, it accepts that DC's commands.
    world.command(ExecutorCommand::Quorate { quorate: true });
    let operation = op("address", "start", 0, "99:1:0:y");
    world.command(ExecutorCommand::Execute { authority, operation });
    assert_eq!(world.spawned().len(), 1);
    world.tick(100_000);
    assert_eq!(world.spawned(), [], "nothing is stopped any more");
}

#[test]
fn a_node_daemon_that_comes_back_in_time_finds_everything_running() {
    let mut world = World::new();
    world.command(stop_without_daemon(Some(3_000)));
    world.done(start("a"), 0);
    world.event(Event::Disconnected);
    world.tick(2_000);
    world.event(Event::Connected);
    world.tick(10_000);
    assert_eq!(world.spawned(), []);
    world.command(stop_without_daemon(None));
    world.event(Event::Disconnected);
    world.tick(99_000);
    assert_eq!(world.spawned(), [], "and without the policy nothing is stopped");
}

#[test]
fn an_operation_abandoned_without_a_node_daemon_does_not_block_later_ones() {
    let mut world = World::with_processes(1);
    world.command(stop_without_daemon(Some(1_000)));
    world.execute(start("a"));
    let a = world.one_spawn();
    world.execute(start("b")); // waits for its turn, and is not begun without a node daemon
    world.event(Event::Disconnected);
    world.tick(1_000);
    world.exit(a, 0);
    let stop = world.one_spawn();
    world.exit(stop, 0);
    assert_eq!(world.spawned(), []);
    world.event(Event::Connected);
    world.command(ExecutorCommand::Quorate { quorate: true });
    world.execute(start("c"));
    assert_eq!(world.spawned().len(), 1);
}
