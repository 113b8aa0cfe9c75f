//! Tests of the supervisor's state machine.

use super::*;

fn step(core: &mut Core, now: u64, event: Event) -> Vec<Effect> {
    let mut out = Vec::new();
    core.handle(Monotonic(now), event, &mut out);
    out
}

fn started() -> Core {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    step(&mut core, 5, Event::Ready(Daemon::Executor));
    assert_eq!(step(&mut core, 9, Event::Ready(Daemon::Daemon)), [Effect::StartDone(Ok(()))]);
    core
}

fn died(daemon: Daemon) -> Event {
    Event::Ended(daemon, ProcessExit::Signal(9), None)
}

#[test]
fn the_executor_is_started_before_the_node_daemon() {
    let mut core = Core::new();
    let effects = step(&mut core, 0, Event::Start);
    assert_eq!(effects, [Effect::Spawn(Daemon::Executor), Effect::Spawn(Daemon::Daemon)]);
}

#[test]
fn starting_running_daemons_succeeds_immediately() {
    assert_eq!(step(&mut started(), 10, Event::Start), [Effect::StartDone(Ok(()))]);
}

#[test]
fn a_dead_node_daemon_restarts_immediately_and_the_executor_keeps_running() {
    let mut core = started();
    let effects = step(&mut core, 1000, died(Daemon::Daemon));
    assert_eq!(effects, [Effect::Spawn(Daemon::Daemon)]);
    assert!(core.state(Daemon::Executor).ready);
}

#[test]
fn only_repeated_crashes_cause_a_restart_backoff() {
    let mut core = started();
    for _ in 0..IMMEDIATE_RESTARTS_MAX {
        assert_eq!(step(&mut core, 1000, died(Daemon::Daemon)), [Effect::Spawn(Daemon::Daemon)]);
    }
    assert_eq!(step(&mut core, 1000, died(Daemon::Daemon)), []);
    assert_eq!(core.next_deadline(), Some(Monotonic(1000 + BACKOFF_FIRST_MS)));
    assert!(core.state(Daemon::Daemon).error.is_some());
    assert_eq!(step(&mut core, 1250, Event::Tick), [Effect::Spawn(Daemon::Daemon)]);
    assert_eq!(step(&mut core, 1251, died(Daemon::Daemon)), []);
    assert_eq!(core.next_deadline(), Some(Monotonic(1251 + 2 * BACKOFF_FIRST_MS)));
    // Crashes outside the window no longer cause a backoff.
    step(&mut core, 1751, Event::Tick);
    assert_eq!(step(&mut core, 60_000, died(Daemon::Daemon)), [Effect::Spawn(Daemon::Daemon)]);
}

#[test]
fn a_failed_first_start_reports_its_reason_and_leaves_nothing_running() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    step(&mut core, 1, Event::Ready(Daemon::Executor));
    step(&mut core, 2, Event::Failed(Daemon::Daemon, "port 5405 is in use".into()));
    let effects = step(&mut core, 3, Event::Ended(Daemon::Daemon, ProcessExit::Code(1), None));
    assert_eq!(
        effects,
        [Effect::Terminate(Daemon::Executor), Effect::StartDone(Err("port 5405 is in use".into()))]
    );
    assert_eq!(step(&mut core, 4, Event::Ended(Daemon::Executor, ProcessExit::Code(0), None)), []);
    assert!(!core.should_run());
}

#[test]
fn a_start_waits_for_the_cleanup_of_a_failed_start() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    step(&mut core, 1, died(Daemon::Daemon));
    assert_eq!(step(&mut core, 2, Event::Start), []);
    let effects = step(&mut core, 3, Event::Ended(Daemon::Executor, ProcessExit::Code(0), None));
    assert_eq!(effects, [Effect::Spawn(Daemon::Executor), Effect::Spawn(Daemon::Daemon)]);
}

#[test]
fn an_unexplained_exit_is_reported_with_the_last_log_line() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    let words = Some("panicked at x".to_owned());
    let effects = step(&mut core, 3, Event::Ended(Daemon::Daemon, ProcessExit::Code(101), words));
    let Some(Effect::StartDone(Err(reason))) = effects.last() else { panic!("{effects:?}") };
    assert!(reason.contains("'systole node' ended with exit status 101"), "{reason}");
    assert!(reason.contains("panicked at x"), "{reason}");
}

#[test]
fn a_stop_lets_the_node_daemon_leave_before_the_executor_ends() {
    let mut core = started();
    let effects = step(&mut core, 100, Event::Stop { all: true, force: false });
    assert_eq!(effects, [Effect::RequestLeave { all: true }]);
    assert_eq!(step(&mut core, 101, Event::LeaveAnswered(Ok(()))), []);
    let effects = step(&mut core, 900, Event::Ended(Daemon::Daemon, ProcessExit::Code(0), None));
    assert_eq!(effects, [Effect::Terminate(Daemon::Executor)]);
    let effects = step(&mut core, 950, Event::Ended(Daemon::Executor, ProcessExit::Code(0), None));
    assert_eq!(effects, [Effect::StopDone(Ok(()))]);
    assert_eq!(core.next_deadline(), None);
}

#[test]
fn an_executor_that_dies_during_a_leave_is_restarted() {
    let mut core = started();
    step(&mut core, 100, Event::Stop { all: false, force: false });
    assert_eq!(step(&mut core, 200, died(Daemon::Executor)), [Effect::Spawn(Daemon::Executor)]);
}

#[test]
fn a_node_daemon_that_dies_during_a_leave_is_restarted_and_asked_again() {
    let broken = || Event::LeaveAnswered(Err("connection closed".into()));
    for events in [[broken(), died(Daemon::Daemon)], [died(Daemon::Daemon), broken()]] {
        let mut core = started();
        step(&mut core, 100, Event::Stop { all: true, force: false });
        let effects: Vec<_> =
            events.into_iter().flat_map(|one| step(&mut core, 200, one)).collect();
        assert_eq!(effects.last(), Some(&Effect::Spawn(Daemon::Daemon)));
        let effects = step(&mut core, 300, Event::Ready(Daemon::Daemon));
        assert_eq!(effects, [Effect::RequestLeave { all: true }]);
        assert_eq!(core.next_deadline(), None, "a slow stop is not cut short");
    }
}

#[test]
fn a_stop_ends_a_node_daemon_that_never_becomes_ready() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    step(&mut core, 100, Event::Stop { all: false, force: false });
    let late = core.next_deadline().unwrap();
    assert_eq!(step(&mut core, late.0, Event::Tick), [Effect::Terminate(Daemon::Daemon)]);
    assert_eq!(
        step(&mut core, late.0, died(Daemon::Daemon)),
        [Effect::Terminate(Daemon::Executor)]
    );
}

#[test]
fn a_stop_fails_if_the_node_daemon_keeps_dying() {
    let mut core = started();
    step(&mut core, 100, Event::Stop { all: false, force: false });
    for _ in 0..IMMEDIATE_RESTARTS_MAX {
        assert_eq!(step(&mut core, 200, died(Daemon::Daemon)), [Effect::Spawn(Daemon::Daemon)]);
    }
    assert_eq!(step(&mut core, 300, died(Daemon::Daemon)), [Effect::Terminate(Daemon::Executor)]);
    let effects = step(&mut core, 400, died(Daemon::Executor));
    let [Effect::StopDone(Err(reason))] = &effects[..] else { panic!("{effects:?}") };
    assert!(reason.contains("resources may still run") && reason.contains("signal 9"), "{reason}");
}

#[test]
fn a_failed_stop_fails_again_until_a_start_or_a_kill() {
    let stop = |force| Event::Stop { all: false, force };
    let mut core = started();
    step(&mut core, 10, Event::Ended(Daemon::Daemon, ProcessExit::Code(EXIT_FATAL), None));
    step(&mut core, 20, stop(false));
    let failed = step(&mut core, 30, died(Daemon::Executor));
    let [Effect::StopDone(Err(reason))] = &failed[..] else { panic!("{failed:?}") };
    assert!(reason.contains("pcs cluster start"), "{reason}");
    assert_eq!(step(&mut core, 40, stop(false)), failed);

    let mut killed = core.clone();
    assert_eq!(step(&mut killed, 50, stop(true)), [Effect::StopDone(Ok(()))]);
    assert_eq!(step(&mut killed, 60, stop(false)), [Effect::StopDone(Ok(()))]);

    // A node daemon cannot stop the resources without an executor.
    step(&mut core, 41, Event::Start);
    step(&mut core, 42, Event::Ready(Daemon::Daemon));
    step(&mut core, 43, died(Daemon::Executor));
    step(&mut core, 44, died(Daemon::Daemon));
    assert_eq!(step(&mut core, 45, stop(false)), failed);

    step(&mut core, 50, Event::Start);
    for daemon in Daemon::ALL {
        step(&mut core, 60, Event::Ready(daemon));
    }
    step(&mut core, 70, stop(false));
    step(&mut core, 80, Event::Ended(Daemon::Daemon, ProcessExit::Code(0), None));
    assert_eq!(step(&mut core, 90, died(Daemon::Executor)), [Effect::StopDone(Ok(()))]);
}

#[test]
fn an_unreachable_node_daemon_gets_sigterm_and_then_sigkill() {
    let mut core = started();
    step(&mut core, 0, Event::Stop { all: false, force: false });
    let effects = step(&mut core, 10, Event::LeaveAnswered(Err("no answer".into())));
    assert_eq!(effects, [Effect::Terminate(Daemon::Daemon)]);
    let late = core.next_deadline().unwrap();
    assert_eq!(step(&mut core, late.0, Event::Tick), [Effect::Kill(Daemon::Daemon)]);
}

#[test]
fn a_node_daemon_that_leaves_by_itself_takes_the_executor_with_it() {
    let mut core = started();
    let effects = step(&mut core, 100, Event::Ended(Daemon::Daemon, ProcessExit::Code(0), None));
    assert_eq!(effects, [Effect::Terminate(Daemon::Executor)]);
}

#[test]
fn an_adopted_node_daemon_that_announced_its_end_is_not_brought_back() {
    let mut core = Core::new();
    for daemon in Daemon::ALL {
        step(&mut core, 0, Event::Adopted(daemon));
    }
    step(&mut core, 10, Event::Stopping(Daemon::Daemon));
    let effects = step(&mut core, 20, Event::Ended(Daemon::Daemon, ProcessExit::Unknown, None));
    assert_eq!(effects, [Effect::Terminate(Daemon::Executor)]);
}

#[test]
fn a_restarted_supervisor_spawns_only_missing_daemons() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Adopted(Daemon::Executor));
    let mut out = Vec::new();
    core.resume(&mut out);
    assert_eq!(out, [Effect::Spawn(Daemon::Daemon)]);
}

#[test]
fn a_fatal_exit_does_not_trigger_a_restart() {
    let mut core = started();
    step(&mut core, 10, Event::Failed(Daemon::Daemon, "the log's disk failed".into()));
    assert_eq!(step(&mut core, 11, Event::Ended(Daemon::Daemon, ProcessExit::Code(100), None)), []);
    let state = core.state(Daemon::Daemon);
    assert_eq!(state.error.as_deref(), Some("the log's disk failed"));
    // An explicit start request tries again.
    assert_eq!(step(&mut core, 99, Event::Start), [Effect::Spawn(Daemon::Daemon)]);
}

#[test]
fn a_daemon_that_never_becomes_ready_is_named() {
    let mut core = Core::new();
    step(&mut core, 0, Event::Start);
    step(&mut core, 1, Event::Ready(Daemon::Executor));
    let effects = step(&mut core, READY_TIMEOUT_MS, Event::Tick);
    let [Effect::StartDone(Err(reason))] = &effects[..] else { panic!("{effects:?}") };
    assert!(reason.contains("'systole node'") && !reason.contains("lrmd"), "{reason}");
}

#[test]
fn force_kills_and_answers_when_both_are_gone() {
    let mut core = started();
    let effects = step(&mut core, 1, Event::Stop { all: false, force: true });
    assert_eq!(effects, [Effect::Kill(Daemon::Daemon), Effect::Kill(Daemon::Executor)]);
    assert_eq!(step(&mut core, 2, died(Daemon::Executor)), []);
    assert_eq!(step(&mut core, 3, died(Daemon::Daemon)), [Effect::StopDone(Ok(()))]);
}
