//! Tests of runner processes, each of which supervises one agent run and keeps going if the
//! executor dies.

use std::process::Command;

use model::{ExecStatus, ExecutorCommand};

use crate::fixtures::{Daemon, Node, op, with};
use crate::stories::{JOURNAL_AGENT, TestCase, is_running, nothing, stories, wait_for};

pub(crate) fn all() -> Vec<TestCase> {
    stories![
        nothing: a_start_in_flight_survives_kill_minus_9_of_the_executor,
        nothing: a_start_that_ended_while_the_executor_was_down_is_reported,
        nothing: a_start_handed_over_but_not_begun_is_run_once,
        nothing: acknowledged_results_leave_no_state_files,
        nothing: a_deadline_holds_also_while_the_executor_is_dead,
        nothing: a_stop_after_kill_minus_9_uses_the_parameters_of_the_start,
        nothing: a_killed_runner_is_an_error_and_its_agent_dies,
        nothing: a_runner_survives_its_forker_and_a_new_forker_takes_over,
        nothing: the_forker_exits_when_idle_and_restarts_on_demand,
        nothing: an_agent_inherits_no_file_and_no_signal_mask,
    ]
}

fn a_start_in_flight_survives_kill_minus_9_of_the_executor() {
    let mut node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    let before = daemon.join().0;
    let start = with(op("ocf:test:Keeper", "a", "start"), &[("slow", "1.5"), ("value", "v")]);
    daemon.execute(start.clone());
    wait_for(|| node.journal().iter().any(|line| line == "start v"));
    node.kill();
    node.restart();
    let mut daemon = node.daemon();
    let (executor, records) = daemon.join();
    assert_ne!(executor, before, "the history is gone, and says so");
    let known: Vec<_> = records.iter().map(|r| (r.key(), r.status)).collect();
    assert_eq!(known, [("a_start_0".to_owned(), ExecStatus::Pending)], "but not what is in flight");
    // Repeat the request with the same transition key, as the DC does. The executor must adopt the
    // running operation instead of starting it again.
    daemon.execute(start);
    let record = daemon.result("a_start_0");
    assert_eq!((record.rc, record.status), (0, ExecStatus::Done));
    assert_eq!(node.journal(), ["start v", "started v"], "run once, and to its end");
}

fn a_start_that_ended_while_the_executor_was_down_is_reported() {
    let mut node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.execute(with(op("ocf:test:Keeper", "a", "start"), &[("slow", "0.5")]));
    wait_for(|| !node.journal().is_empty());
    node.kill();
    wait_for(|| node.journal().iter().any(|line| line.starts_with("started")));
    node.restart();
    let record = node.daemon().result("a_start_0");
    assert_eq!((record.rc, record.status), (0, ExecStatus::Done));
    assert!(record.exec_time_ms >= 500, "{}", record.exec_time_ms);
}

fn a_start_handed_over_but_not_begun_is_run_once() {
    let mut node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.run(op("ocf:test:Keeper", "a", "start"));
    node.kill();
    // Simulate an executor crash between writing the request and starting the runner.
    for file in ["runner.json", "agent.json", "result.json"] {
        std::fs::remove_file(node.path("run/ops/1").join(file)).unwrap();
    }
    std::fs::remove_file(node.path("journal")).unwrap();
    node.restart();
    // Simulate a runner of the dead executor that starts late.
    let mut late = Command::new(std::env::current_exe().unwrap())
        .arg("op-runner")
        .arg(node.path("run/ops/1"))
        .spawn()
        .unwrap();
    assert_eq!(node.daemon().result("a_start_0").rc, 0);
    late.wait().unwrap();
    assert_eq!(node.journal(), ["start ", "started "]);
}

fn acknowledged_results_leave_no_state_files() {
    let mut node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.run(op("ocf:test:Keeper", "a", "start"));
    let operations = node.path("run/ops");
    let count = || std::fs::read_dir(&operations).map_or(0, Iterator::count);
    assert_eq!(count(), 1);
    daemon.send(ExecutorCommand::Acknowledge { through: u64::MAX });
    wait_for(|| count() == 0);
    node.kill();
    node.restart();
    assert_eq!(node.daemon().join().1, []);
}

fn a_deadline_holds_also_while_the_executor_is_dead() {
    let mut node = Node::new();
    node.agent("Hang", "[ $1 = start ] || exit 3; echo $$ > $DIR/pid; sleep 600");
    let mut daemon = node.daemon();
    let mut start = op("ocf:test:Hang", "a", "start");
    start.timeout_ms = 3_000;
    daemon.execute(start);
    let pid = || std::fs::read_to_string(node.path("pid")).unwrap_or_default();
    wait_for(|| pid().ends_with('\n'));
    let pid = pid();
    node.kill();
    wait_for(|| !is_running(pid.trim()));
    node.restart();
    assert_eq!(node.daemon().result("a_start_0").status, ExecStatus::Timeout);
}

fn a_stop_after_kill_minus_9_uses_the_parameters_of_the_start() {
    let mut node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.run(with(op("ocf:test:Keeper", "a", "start"), &[("value", "old")]));
    daemon.send(ExecutorCommand::Acknowledge { through: u64::MAX });
    node.kill();
    node.restart();
    let mut daemon = node.daemon();
    daemon.run(with(op("ocf:test:Keeper", "a", "stop"), &[("value", "new")]));
    assert_eq!(node.journal().last().map(String::as_str), Some("stop old"));
}

fn a_killed_runner_is_an_error_and_its_agent_dies() {
    let node = Node::new();
    node.agent("Hang", "[ $1 = start ] || exit 3; echo $$ $PPID > $DIR/pids; sleep 600");
    let mut daemon = node.daemon();
    daemon.execute(op("ocf:test:Hang", "a", "start"));
    let pids = || std::fs::read_to_string(node.path("pids")).unwrap_or_default();
    wait_for(|| pids().ends_with('\n') && node.path("run/ops/1/agent.json").exists());
    let pids = pids();
    let (agent, runner) = pids.trim().split_once(' ').unwrap();
    let runner = nix::unistd::Pid::from_raw(runner.parse().unwrap());
    nix::sys::signal::kill(runner, nix::sys::signal::Signal::SIGKILL).unwrap();
    let record = daemon.result("a_start_0");
    assert_eq!((record.status, record.rc), (ExecStatus::Error, 1));
    assert!(
        record.exit_reason.contains("the process that ran the agent was killed"),
        "{}",
        record.exit_reason
    );
    wait_for(|| !is_running(agent));
}

/// An agent script for tests. If the parameter `waits` is set, its start action blocks until the
/// file `go` exists.
const WAITS: &str = "[ $1 = start ] || exit 3
while [ -n \"$OCF_RESKEY_waits\" ] && [ ! -e $DIR/go ]; do sleep 0.05; done";

/// Begins a start operation that blocks. Returns the PID of the helper process that forked the
/// operation's supervising process (runner).
fn begin_a_long_start(node: &Node, daemon: &mut Daemon) -> String {
    node.agent("Waits", WAITS);
    let mut start = with(op("ocf:test:Waits", "a", "start"), &[("waits", "1")]);
    start.timeout_ms = 600_000;
    daemon.execute(start);
    let file = node.path("run/ops/1/agent.json");
    wait_for(|| file.exists());
    let text = std::fs::read_to_string(node.path("run/ops/1/runner.json")).unwrap();
    let runner: serde_json::Value = serde_json::from_str(&text).unwrap();
    let status = std::fs::read_to_string(format!("/proc/{}/status", runner["pid"])).unwrap();
    status.lines().find_map(|line| line.strip_prefix("PPid:\t")).unwrap().to_owned()
}

fn a_runner_survives_its_forker_and_a_new_forker_takes_over() {
    // Test both killing and freezing the helper process that forks runners.
    for signal in ["-KILL", "-STOP"] {
        let node = Node::new();
        let mut daemon = node.daemon();
        let forker = begin_a_long_start(&node, &mut daemon);
        let signalled =
            Command::new("sh").args(["-c", &format!("kill {signal} {forker}")]).status().unwrap();
        assert!(signalled.success());
        assert_eq!(daemon.run(op("ocf:test:Waits", "b", "start")).rc, 0);
        wait_for(|| !is_running(&forker));
        std::fs::write(node.path("go"), "").unwrap();
        assert_eq!(daemon.result("a_start_0").rc, 0);
    }
}

fn the_forker_exits_when_idle_and_restarts_on_demand() {
    let node = Node::new();
    let mut daemon = node.daemon();
    let forker = begin_a_long_start(&node, &mut daemon);
    // Wait until the idle helper process has exited and been reaped, leaving no zombie.
    wait_for(|| !std::path::Path::new("/proc").join(&forker).exists());
    assert_eq!(daemon.run(op("ocf:test:Waits", "b", "start")).rc, 0);
    std::fs::write(node.path("go"), "").unwrap();
    assert_eq!(daemon.result("a_start_0").rc, 0);
}

fn an_agent_inherits_no_file_and_no_signal_mask() {
    let node = Node::new();
    // The agent script records its signal masks and open files. It reads the masks first and with
    // built-in commands, because the shell changes its mask when it starts a program.
    let looks = "while read -r line; do case $line in SigBlk*|SigIgn*) echo \"$line\";; esac; \
                 done < /proc/$$/status > $DIR/signals; \
                 for file in /proc/$$/fd/*; do readlink $file; done > $DIR/files; exit 0";
    node.agent("Looks", &format!("[ $1 = start ] || exit 3; {looks}"));
    assert_eq!(node.daemon().run(op("ocf:test:Looks", "a", "start")).rc, 0);
    let read = |name| std::fs::read_to_string(node.path(name)).unwrap();
    // Exclude descriptors that the executor inherits from the parent of this test.
    let inherited = std::fs::read_dir("/proc/self/fd").unwrap();
    let inherited: Vec<_> =
        inherited.filter_map(|file| std::fs::read_link(file.unwrap().path()).ok()).collect();
    let files = read("files");
    let is_new = |file: &&str| !inherited.contains(&(*file).into());
    let new: Vec<&str> = files.lines().filter(is_new).collect();
    // Expect exactly two pipes, the agent's stdout and stderr. The script's redirection has only
    // moved stdout to another descriptor.
    assert_eq!(new.iter().filter(|file| file.starts_with("pipe:")).count(), 2, "{files}");
    assert!(!new.iter().any(|file| file.starts_with("socket:")), "{files}");
    // Check only the 31 standard signals, because the C library reserves the next two.
    let signals = read("signals");
    assert_eq!(signals.lines().count(), 2, "{signals}");
    for line in signals.lines() {
        let mask = u64::from_str_radix(line.split('\t').next_back().unwrap(), 16).unwrap();
        assert_eq!(mask & 0x7fff_ffff, 0, "{signals}");
    }
}
