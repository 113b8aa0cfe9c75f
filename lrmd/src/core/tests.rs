//! The fixture of the unit tests for the executor's state machine.

#![allow(clippy::wildcard_enum_match_arm, reason = "tests pick the effects they are about")]

use std::collections::BTreeMap;

use model::{BootId, ExecutorId, ExecutorPolicy, Generation, Term};

use super::*;

mod activity;
mod authority;
mod grants;
mod outages;
mod parameters;
mod queue;
mod random;
mod recurring;
mod reports;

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
            output: Vec::new(),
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
