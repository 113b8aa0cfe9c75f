//! Unit tests for the executor's state machine.

#![allow(clippy::wildcard_enum_match_arm, reason = "tests pick the effects they are about")]

use std::collections::BTreeMap;

use model::{BootId, ExecutorId, ExecutorPolicy, Generation, Term};

use super::results::pause_ms;
use super::*;

mod random;

#[derive(Clone)]
struct World {
    executor: Executor,
    at: u64,
    /// The wall-clock time at the start of the test.
    wall: WallTime,
    sequence: u64,
    out: Vec<Effect>,
}

fn stop_without_daemon(after_ms: Option<u64>) -> ExecutorCommand {
    let policy = ExecutorPolicy { stop_without_daemon_ms: after_ms, ..ExecutorPolicy::default() };
    ExecutorCommand::Policy(policy)
}

impl World {
    fn new() -> Self {
        Self::with_processes(4)
    }

    fn with_processes(processes_max: usize) -> Self {
        let settings = Settings {
            boot: BootId(1),
            executor: ExecutorId(2),
            cores: 2,
            processes_max: Some(processes_max),
            next_call: 1,
            repeat_failures: false,
        };
        let mut world = Self {
            executor: Executor::new(settings),
            at: 0,
            wall: WallTime(1_000_000),
            sequence: 0,
            out: Vec::new(),
        };
        world.event(Event::Connected);
        world.command(ExecutorCommand::Quorate { quorate: true });
        world
    }

    fn event(&mut self, event: Event) {
        self.executor.handle(Monotonic(self.at), self.wall + self.at, event, &mut self.out);
    }

    fn command(&mut self, command: ExecutorCommand) {
        self.event(Event::Command(command));
    }

    fn authority(&mut self) -> Authority {
        self.sequence += 1;
        Authority { generation: Generation(1), term: Term(1), sequence: self.sequence }
    }

    fn execute(&mut self, operation: Operation) {
        let authority = self.authority();
        self.command(ExecutorCommand::Execute { authority, operation });
    }

    fn cancel(&mut self, resource: &str, action: &str, interval_ms: u64, key: &str) {
        let authority = self.authority();
        self.command(ExecutorCommand::Cancel {
            authority,
            resource: resource.into(),
            operation: OperationName::new(action, interval_ms),
            transition_key: key.to_owned(),
        });
    }

    fn exit(&mut self, token: Token, rc: i32) {
        let outcome = Outcome {
            status: ExecStatus::Done,
            rc,
            exit_reason: String::new(),
            exec_time_ms: 5,
            last_output: None,
        };
        self.event(Event::Exited { token, outcome });
    }

    fn tick(&mut self, at: u64) {
        self.at = at;
        self.event(Event::Tick);
    }

    /// Drains the effects and returns those that `pick` selects.
    fn take<T>(&mut self, pick: impl FnMut(Effect) -> Option<T>) -> Vec<T> {
        std::mem::take(&mut self.out).into_iter().filter_map(pick).collect()
    }

    fn spawned(&mut self) -> Vec<(Token, String)> {
        self.take(|effect| match effect {
            Effect::Spawn { token, operation, .. } => Some((token, operation.key())),
            _ => None,
        })
    }

    fn one_spawn(&mut self) -> Token {
        let spawned = self.spawned();
        assert_eq!(spawned.len(), 1, "{spawned:?}");
        spawned[0].0
    }

    fn results(&mut self) -> Vec<(u64, OpRecord)> {
        self.take(|effect| match effect {
            Effect::Report(ExecutorReport::Result { report, record }) => Some((report, record)),
            _ => None,
        })
    }

    fn history(&mut self) -> Vec<(String, ExecStatus, i32)> {
        let authority = self.authority();
        self.out.clear();
        self.command(ExecutorCommand::Join { authority });
        let mut histories = self.take(|effect| match effect {
            Effect::Report(ExecutorReport::History { records, .. }) => Some(records),
            _ => None,
        });
        assert_eq!(histories.len(), 1);
        histories.remove(0).into_iter().map(|r| (r.key(), r.status, r.rc)).collect()
    }

    /// Runs an operation and completes it immediately with return code `rc`.
    fn done(&mut self, operation: Operation, rc: i32) {
        self.out.clear();
        self.execute(operation);
        let token = self.one_spawn();
        self.exit(token, rc);
    }
}

fn op(resource: &str, action: &str, interval_ms: u64, key: &str) -> Operation {
    Operation {
        resource: resource.into(),
        agent: AgentSpec {
            class: "ocf".to_owned(),
            provider: Some("heartbeat".to_owned()),
            kind: "Dummy".to_owned(),
        },
        action: action.into(),
        interval_ms,
        timeout_ms: 20_000,
        start_delay_ms: 0,
        parameters: BTreeMap::from([
            ("state".to_owned(), "/run/a".to_owned()),
            ("CRM_meta_timeout".to_owned(), "20000".to_owned()),
        ]),
        transition_key: key.to_owned(),
        node: "ser1".to_owned(),
    }
}

fn start(resource: &str) -> Operation {
    op(resource, "start", 0, &format!("1:1:0:{resource}"))
}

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

#[test]
fn after_a_join_older_commands_start_nothing() {
    let mut world = World::new();
    let late = world.authority();
    let newer = Authority { generation: Generation(1), term: Term(2), sequence: 0 };
    world.command(ExecutorCommand::Join { authority: newer });
    world.out.clear();
    world.command(ExecutorCommand::Execute { authority: late, operation: start("a") });
    let refused = world.take(|effect| match effect {
        Effect::Report(ExecutorReport::Refused { authority, highest, transition_key }) => {
            Some((authority, highest, transition_key))
        }
        Effect::Spawn { .. } => panic!("started"),
        _ => None,
    });
    assert_eq!(refused, [(late, newer, "1:1:0:a".to_owned())]);
}

#[test]
fn without_quorum_a_stop_runs_but_a_start_does_not() {
    let mut world = World::new();
    world.done(start("a"), 0);
    world.command(ExecutorCommand::Quorate { quorate: false });
    world.execute(start("b"));
    assert_eq!(world.spawned(), []);
    world.execute(op("a", "stop", 0, "5:1:0:a"));
    assert_eq!(world.spawned().len(), 1);
}

#[test]
fn a_demotion_and_a_stop_use_the_parameters_of_the_start() {
    for action in ["demote", "stop"] {
        let mut world = World::new();
        world.done(start("a"), 0);
        let remembered = world.take(|effect| match effect {
            Effect::Remember { started, .. } => Some(started.map(|s| s.parameters)),
            _ => None,
        });
        assert_eq!(
            remembered,
            [Some(BTreeMap::from([("state".to_owned(), "/run/a".to_owned())]))],
            "also for a later life"
        );
        // Try the operation without parameters, as for a resource deleted from the configuration,
        // and with changed parameters. The agent must get the parameters that the resource was
        // started with.
        for instead in [None, Some("/run/elsewhere")] {
            let mut down = op("a", action, 0, &format!("5:1:0:{instead:?}"));
            down.parameters.clear();
            down.parameters.extend(instead.map(|state| ("state".to_owned(), state.to_owned())));
            down.parameters.insert("CRM_meta_timeout".to_owned(), "7000".to_owned());
            let mut world = world.clone();
            world.execute(down);
            let ran = world.take(|effect| match effect {
                Effect::Spawn { operation, .. } => Some(operation.parameters.clone()),
                _ => None,
            });
            assert_eq!(ran[0]["state"], "/run/a", "{action}");
            assert_eq!(ran[0]["CRM_meta_timeout"], "7000");
        }
    }
}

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
    assert!(record.exit_reason.contains("64 operations wait"), "{}", record.exit_reason);
}

#[test]
fn digests_are_pacemakers() {
    // The expected digests come from Pacemaker's published examples.
    let none = op("a", "start", 0, "");
    let empty = Operation { parameters: BTreeMap::new(), ..none.clone() };
    assert_eq!(digests::digests(&empty, None).all, "f2317cad3d54cec5d7d7aa7d0bf35cf8");
    let mut with_meta = empty.clone();
    with_meta.parameters.insert("CRM_meta_timeout".to_owned(), "20000".to_owned());
    with_meta.parameters.insert("crm_feature_set".to_owned(), "3.20.5".to_owned());
    assert_eq!(digests::digests(&with_meta, None), digests::digests(&empty, None));
    with_meta.interval_ms = 10_000;
    assert_eq!(digests::digests(&with_meta, None).all, "4811cef7f7f94e3a35a70be7916cb2fd");
}

#[test]
fn traits_decide_over_restart_and_secrets() {
    let parameter = |name: &str, reloadable, private| ParameterTraits {
        name: name.to_owned(),
        unique: false,
        reloadable,
        private,
    };
    let traits = AgentTraits {
        reload: Reload::Agent,
        parameters: vec![
            parameter("state", false, false),
            parameter("passwd", false, true),
            parameter("fake", true, false),
        ],
    };
    let operation = op("a", "start", 0, "");
    let with = digests::digests(&operation, Some(&traits));
    assert_eq!(with.restart.as_ref().map(|r| r.0.as_str()), Some(" state  passwd "));
    assert_eq!(with.secure.as_ref().map(|r| r.0.as_str()), Some(" passwd "));
    let mut reloadable = operation.clone();
    reloadable.parameters.insert("fake".to_owned(), "new".to_owned());
    let other = digests::digests(&reloadable, Some(&traits));
    assert_eq!(other.restart, with.restart);
    assert_ne!(other.all, with.all);
    let mut secret = operation.clone();
    secret.parameters.insert("passwd".to_owned(), "hush".to_owned());
    assert_eq!(digests::digests(&secret, Some(&traits)).secure, with.secure);
    let monitor = Operation { interval_ms: 10_000, ..operation };
    assert_eq!(digests::digests(&monitor, Some(&traits)).restart, None);
}

#[test]
fn a_restarted_executor_refuses_a_former_dc() {
    let term = |term| Authority { generation: Generation(1), term: Term(term), sequence: 0 };
    let mut first = World::new();
    first.out.clear();
    first.command(ExecutorCommand::Join { authority: term(5) });
    assert_eq!(first.out.first(), Some(&Effect::StoreAuthority(term(5))));
    let mut second = World::new();
    second.event(Event::StoredAuthority(term(5)));
    second.command(ExecutorCommand::Join { authority: term(4) });
    assert!(matches!(second.out.last(), Some(Effect::Report(ExecutorReport::Refused { .. }))));
    second.command(ExecutorCommand::GiveWay { keeps_authority: false, only: None });
    assert!(second.out.contains(&Effect::StoreAuthority(Authority::default())));
}
