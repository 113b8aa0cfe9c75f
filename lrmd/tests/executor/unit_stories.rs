//! Tests of systemd units as resources.

use std::path::Path;

use model::{ExecStatus, OpRecord};

use crate::fixtures::{Daemon, Node, op};
use crate::stories::{TestCase, sleep_ms, stories, wait_for};
use crate::systemd::{Start, Systemd};

pub(crate) fn all() -> Vec<TestCase> {
    stories![
        dbus: a_unit_is_started_watched_and_stopped,
        dbus: a_failed_unit_start_reports_its_reason,
        dbus: a_missing_or_masked_unit_is_stopped_and_starts_once_it_is_there,
        dbus: a_unit_start_is_not_repeated_after_an_executor_restart,
        dbus: a_start_that_takes_too_long_is_given_up_and_can_be_stopped,
        dbus: a_monitor_waits_for_a_unit_that_is_starting,
        dbus: a_monitor_waits_for_a_bus_that_is_away,
        dbus: a_unit_is_reloaded_when_it_can_be,
    ]
}

fn dbus() -> Option<&'static str> {
    let there = Path::new("/usr/bin/dbus-daemon").exists();
    (!there).then_some("`dbus-daemon` is not installed; on Debian: apt-get install dbus-daemon")
}

/// Runs an action with a unique transition key, so that it is not treated as a duplicate.
fn run(daemon: &mut Daemon, agent: &str, action: &str) -> OpRecord {
    let mut operation = op(agent, "a", action);
    operation.transition_key = format!("{}:1:0:again", daemon.authority().sequence % 1_000_000);
    daemon.run(operation)
}

fn a_unit_is_started_watched_and_stopped() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    for unit in ["web.service", "db@one.service", "backup.timer"] {
        systemd.unit(unit, Start::Runs);
    }
    let mut daemon = node.daemon();
    for (agent, unit) in [
        ("systemd:web", "web.service"),
        ("systemd:web.service", "web.service"),
        ("service:web", "web.service"),
        ("systemd:db@one", "db@one.service"),
        ("systemd:backup.timer", "backup.timer"),
    ] {
        let before = systemd.calls().len();
        let mut codes = Vec::new();
        for action in ["monitor", "start", "monitor"] {
            codes.push(run(&mut daemon, agent, action).rc);
        }
        let drop_in = systemd.drop_in(unit).unwrap();
        assert!(drop_in.contains("\nBefore=systole-resources.target\n"), "{drop_in}");
        assert_eq!(drop_in.contains("Restart=no"), unit.ends_with(".service"), "{drop_in}");
        for action in ["stop", "stop", "monitor"] {
            codes.push(run(&mut daemon, agent, action).rc);
        }
        assert_eq!(codes, [7, 0, 0, 0, 0, 7], "{agent}");
        assert_eq!(systemd.drop_in(unit), None);
        let (start, stop) = (format!("StartUnit {unit}"), format!("StopUnit {unit}"));
        assert_eq!(systemd.calls()[before..], ["Reload", &start, "Reload", &stop, "Reload"]);
        let authority = daemon.authority();
        daemon.send(model::ExecutorCommand::Forget {
            authority,
            resource: "a".into(),
            operation: None,
        });
    }
}

fn a_failed_unit_start_reports_its_reason() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    let mut daemon = node.daemon();
    for (start, words, then) in [
        (Start::Fails, "web.service failed (exit-code); see `journalctl -u web.service`", "failed"),
        (Start::Ends, "web.service has already exited", ""),
        (Start::DependencyFails, "a unit that web.service needs did not start", ""),
    ] {
        systemd.unit("web.service", start);
        let record = run(&mut daemon, "systemd:web", "start");
        assert_eq!((record.status, record.rc), (ExecStatus::Done, 1), "{start:?}");
        assert!(record.exit_reason.starts_with(words), "{}", record.exit_reason);
        let record = run(&mut daemon, "systemd:web", "monitor");
        assert_eq!(record.rc, 7);
        assert!(record.exit_reason.contains(then), "{}", record.exit_reason);
    }
    systemd.unit("web.service", Start::Runs);
    assert_eq!(run(&mut daemon, "systemd:web", "start").rc, 0);
    systemd.crash("web.service");
    assert_eq!(run(&mut daemon, "systemd:web", "monitor").rc, 7);
}

fn a_missing_or_masked_unit_is_stopped_and_starts_once_it_is_there() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    systemd.masked_unit("old.service");
    let mut daemon = node.daemon();
    for (agent, words) in [
        ("systemd:nope", "there is no unit nope.service on this node"),
        ("systemd:old", "old.service is masked on this node"),
    ] {
        let probe = run(&mut daemon, agent, "monitor");
        assert_eq!((probe.status, probe.rc), (ExecStatus::Done, 7), "{agent}");
        let start = run(&mut daemon, agent, "start");
        assert_eq!((start.status, start.rc), (ExecStatus::NotInstalled, 5), "{agent}");
        assert!(start.exit_reason.starts_with(words), "{}", start.exit_reason);
        assert_eq!(systemd.drop_in("nope.service").or(systemd.drop_in("old.service")), None);
        assert_eq!(run(&mut daemon, agent, "stop").rc, 0, "{agent}");
    }
    systemd.unit_file("nope.service");
    assert_eq!(run(&mut daemon, "systemd:nope", "start").rc, 0);
}

fn a_unit_start_is_not_repeated_after_an_executor_restart() {
    let mut node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    systemd.unit("web.service", Start::StaysPending);
    let mut daemon = node.daemon();
    daemon.execute(op("systemd:web", "a", "start"));
    wait_for(|| systemd.calls().len() == 2);
    node.kill();
    node.restart();
    let mut daemon = node.daemon();
    let (_, records) = daemon.join();
    assert_eq!(records.first().map(|record| record.status), Some(ExecStatus::Pending));
    systemd.finish("web.service");
    assert_eq!(daemon.result("a_start_0").rc, 0);
    assert_eq!(systemd.calls(), ["Reload", "StartUnit web.service"]);
}

fn a_start_that_takes_too_long_is_given_up_and_can_be_stopped() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    systemd.unit("web.service", Start::StaysPending);
    let mut daemon = node.daemon();
    let mut start = op("systemd:web", "a", "start");
    start.timeout_ms = 2_000;
    assert_eq!(daemon.run(start).status, ExecStatus::Timeout);
    assert_eq!(run(&mut daemon, "systemd:web", "stop").rc, 0);
    assert_eq!(run(&mut daemon, "systemd:web", "monitor").rc, 7);
}

fn a_monitor_waits_for_a_unit_that_is_starting() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    systemd.unit("web.service", Start::StaysPending);
    let mut daemon = node.daemon();
    daemon.execute(op("systemd:web", "a", "start"));
    wait_for(|| systemd.calls().len() == 2);
    daemon.execute(op("systemd:web", "b", "monitor"));
    sleep_ms(100);
    systemd.finish("web.service");
    assert_eq!(daemon.result("b_monitor_0").rc, 0);
}

fn a_monitor_waits_for_a_bus_that_is_away() {
    let node = Node::new();
    let mut systemd = Systemd::new(&node.path(""));
    systemd.unit("web.service", Start::Runs);
    let mut daemon = node.daemon();
    assert_eq!(run(&mut daemon, "systemd:web", "start").rc, 0);
    assert_eq!(run(&mut daemon, "systemd:web", "monitor").rc, 0);
    systemd.kill_bus();
    daemon.execute(op("systemd:web", "b", "monitor"));
    sleep_ms(300);
    systemd.start_bus();
    assert_eq!(daemon.result("b_monitor_0").rc, 0);
    assert_eq!(run(&mut daemon, "systemd:web", "stop").rc, 0);
}

fn a_unit_is_reloaded_when_it_can_be() {
    let node = Node::new();
    let systemd = Systemd::new(&node.path(""));
    let mut daemon = node.daemon();
    for (agent, unit, code) in [("systemd:web", "web.service", 0), ("systemd:db", "db.service", 3)]
    {
        systemd.unit(unit, Start::Runs);
        assert_eq!(run(&mut daemon, agent, "start").rc, 0);
        assert_eq!(run(&mut daemon, agent, "reload").rc, code, "{agent}");
        assert_eq!(run(&mut daemon, agent, "monitor").rc, 0);
    }
    let reloads = systemd.calls().into_iter().filter(|call| call.starts_with("ReloadUnit"));
    assert_eq!(reloads.collect::<Vec<_>>(), ["ReloadUnit web.service"]);
}
