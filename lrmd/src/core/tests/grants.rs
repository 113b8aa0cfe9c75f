//! Tests of what the executor does when the grant of a ticket ends.

use model::grant::{GRACE_MS, GrantEnd, Grants, Step};

use super::*;

const END: u64 = 10_000;
const TIMEOUT_MS: u64 = 30_000;

fn step(name: &str, release: Release, after: &[usize]) -> Step {
    Step {
        name: name.to_owned(),
        resources: vec![name.into()],
        release,
        tickets: vec!["T".to_owned()],
        timeout_ms: TIMEOUT_MS,
        guest_ms: 0,
        after: after.to_vec(),
    }
}

/// Returns the steps of `web`, and of `fs`, which stops after it.
fn chain() -> Vec<Step> {
    vec![step("web", Release::Stop, &[]), step("fs", Release::Stop, &[0])]
}

fn policy(has_grants: bool) -> ExecutorCommand {
    ExecutorCommand::Policy(ExecutorPolicy { has_grants, ..ExecutorPolicy::default() })
}

impl World {
    fn grant(&mut self, end: GrantEnd, steps: Vec<Step>) {
        let ends = BTreeMap::from([("T".to_owned(), end)]);
        self.command(ExecutorCommand::Grants(Grants { ends, steps }));
    }

    /// Returns an executor that runs `resources` under a grant until [`END`].
    fn holding(steps: Vec<Step>, resources: &[&str]) -> Self {
        let mut world = Self::new();
        world.grant(GrantEnd::At(Monotonic(END)), steps);
        resources.iter().for_each(|id| world.done(start(id), 0));
        world
    }

    /// Follows the executor's timers up to `until`. Returns the operations that it has run, each of
    /// which succeeds at once, with their times.
    fn run_until(&mut self, until: u64) -> Vec<String> {
        let mut ran = Vec::new();
        loop {
            let spawned = self.spawned();
            for (token, key) in &spawned {
                ran.push(format!("{key} at {}", self.at));
                self.exit(*token, 0);
            }
            match self.executor.next_wake().filter(|wake| wake.0 <= until) {
                _ if !spawned.is_empty() => {}
                Some(wake) => self.tick(wake.0.max(self.at)),
                None if self.at < until => self.tick(until),
                None => return ran,
            }
        }
    }

    fn stored_grants(&mut self) -> Vec<SavedGrants> {
        self.take(|effect| match effect {
            Effect::StoreGrants(saved) => Some(saved),
            _ => None,
        })
    }

    /// Passes on an operation of the previous executor, and returns its token.
    fn recover(&mut self, call_id: i64, operation: Operation) -> Token {
        self.event(Event::Recovered { call_id, operation: Arc::new(operation), ran_ms: 0 });
        let mut watched = self.take(|effect| match effect {
            Effect::Watch { token, .. } => Some(token),
            _ => None,
        });
        watched.remove(0)
    }

    fn is_refused(&mut self, operation: Operation) -> bool {
        self.out.clear();
        self.execute(operation);
        self.out.iter().any(|one| matches!(one, Effect::Report(ExecutorReport::Refused { .. })))
    }
}

#[test]
fn without_a_daemon_the_resources_of_an_ended_grant_stop_in_order() {
    let mut world = World::holding(chain(), &["web:1", "fs", "web2"]);
    world.event(Event::Disconnected);
    assert_eq!(world.run_until(600_000), ["web:1_stop_0 at 15000", "fs_stop_0 at 15000"]);
    world.event(Event::Connected);
    let results = world.results();
    assert!(results.iter().all(|(_, record)| !record.is_unexpected()));
    assert_eq!(results.iter().filter(|(_, record)| record.action.name() == "stop").count(), 2);
}

#[test]
fn a_stop_waits_for_the_timeout_of_one_that_may_run_on_another_host() {
    let mut world = World::holding(chain(), &["fs"]);
    world.event(Event::Disconnected);
    assert_eq!(world.run_until(600_000), ["fs_stop_0 at 45000"]);
}

#[test]
fn a_dc_that_keeps_to_the_timeouts_sends_every_stop() {
    let mut world = World::holding(chain(), &["fs", "web"]);
    assert_eq!(world.run_until(END + GRACE_MS - 1), [""; 0]);
    world.execute(op("web", "stop", 0, "1:2:0:x"));
    let token = world.one_spawn();
    world.tick(END + 20_000);
    world.exit(token, 0);
    assert_eq!(world.run_until(END + TIMEOUT_MS), [""; 0]);
    world.done(op("fs", "stop", 0, "2:2:0:x"), 0);
    assert_eq!(world.run_until(600_000), [""; 0]);
}

#[test]
fn only_a_renewal_a_change_of_the_configuration_or_an_older_daemon_prevents_the_stop() {
    type Change = fn(&mut World);
    let cases: [(Change, usize); 5] = [
        (|world| world.grant(GrantEnd::At(Monotonic(90_000)), chain()), 0),
        (|world| world.grant(GrantEnd::Never, chain()), 0),
        (|world| world.grant(GrantEnd::At(Monotonic(END)), Vec::new()), 0),
        (|world| world.command(policy(false)), 0),
        (|world| world.grant(GrantEnd::Unknown, chain()), 1),
    ];
    for (number, (change, stops)) in cases.into_iter().enumerate() {
        let mut world = World::holding(chain(), &["web"]);
        world.run_until(END + GRACE_MS - 1);
        world.event(Event::Connected);
        change(&mut world);
        assert_eq!(world.run_until(60_000).len(), stops, "case {number}");
    }
}

#[test]
fn an_end_that_is_learned_late_still_leaves_the_dc_its_time() {
    let mut world = World::new();
    world.done(start("fs"), 0);
    world.tick(100_000);
    world.grant(GrantEnd::At(Monotonic(0)), chain());
    assert_eq!(world.run_until(600_000), ["fs_stop_0 at 135000"]);
}

#[test]
fn after_the_end_a_start_is_refused_or_withdrawn() {
    let mut world = World::holding(chain(), &[]);
    world.execute(Operation { start_delay_ms: END + 1, ..start("web") });
    world.out.clear();
    world.tick(END);
    assert_eq!(world.results()[0].1.status, ExecStatus::Cancelled);
    assert!(world.is_refused(start("fs")));
    assert_eq!(world.run_until(60_000), [""; 0]);
    assert!(!world.is_refused(start("other")));
    world.grant(GrantEnd::Never, chain());
    assert!(!world.is_refused(start("fs")));
}

#[test]
fn a_slow_start_is_aborted_and_reported_as_cancelled_after_its_stop() {
    let mut world = World::holding(chain(), &[]);
    world.execute(start("web"));
    let token = world.one_spawn();
    world.run_until(END + 999);
    world.tick(END + 1_000);
    assert!(world.out.contains(&Effect::Kill { token }));
    world.exit(token, 1);
    assert!(!world.out.iter().any(|one| matches!(one, Effect::Report(_))));
    let (stop, key) = world.spawned().remove(0);
    assert_eq!(key, "web_stop_0");
    assert!(world.history().contains(&("web_start_0".to_owned(), ExecStatus::Pending, 193)));
    world.exit(stop, 0);
    let results: Vec<_> = world.results().iter().map(|(_, one)| (one.key(), one.status)).collect();
    let [stopped, started] = ["web_stop_0", "web_start_0"].map(str::to_owned);
    assert_eq!(results, [(stopped, ExecStatus::Done), (started, ExecStatus::Cancelled)]);
}

/// Returns the successor of an executor that has aborted the start of `web`, and that start's token.
fn restarted_during_abort() -> (World, Token) {
    let mut first = World::holding(chain(), &[]);
    first.execute(start("web"));
    first.tick(END);
    first.out.clear();
    first.tick(END + 1_000);
    let mut second = World::new();
    second.at = first.at;
    second.event(Event::StoredGrants(first.stored_grants().remove(0)));
    let token = second.recover(1, start("web"));
    (second, token)
}

fn assert_stopped_and_cancelled(world: &mut World) {
    assert!(!world.out.iter().any(|one| matches!(one, Effect::Spawn { .. })));
    let results: Vec<_> = world.results().iter().map(|(_, one)| (one.key(), one.status)).collect();
    let [stopped, started] = ["web_stop_0", "web_start_0"].map(str::to_owned);
    assert_eq!(results, [(stopped, ExecStatus::Done), (started, ExecStatus::Cancelled)]);
}

#[test]
fn a_restarted_executor_undoes_an_aborted_start_and_forgets_it_after_the_acknowledgement() {
    let (mut world, token) = restarted_during_abort();
    world.exit(token, 1);
    let stop = world.one_spawn();
    world.exit(stop, 0);
    assert_stopped_and_cancelled(&mut world);
    world.command(ExecutorCommand::Acknowledge { through: 1 });
    assert!(world.stored_grants().is_empty());
    world.command(ExecutorCommand::Acknowledge { through: 2 });
    assert_eq!(world.stored_grants().len(), 1);
}

#[test]
fn a_restart_during_the_stop_after_an_aborted_start_causes_no_failure() {
    for order in [[0, 1], [1, 0]] {
        let (mut world, token) = restarted_during_abort();
        let exits = [(token, 1), (world.recover(2, op("web", "stop", 0, "own")), 0)];
        for (token, rc) in order.map(|position: usize| exits[position]) {
            world.exit(token, rc);
        }
        assert_stopped_and_cancelled(&mut world);
        assert_eq!(world.run_until(600_000), [""; 0]);
    }
}

#[test]
fn a_start_or_stop_stores_only_its_own_resource() {
    let stored = |world: &mut World| {
        world.take(|effect| match effect {
            Effect::StoreGrants(_) => Some("grants".to_owned()),
            Effect::StoreHolder { resource, holder } => {
                Some(format!("{resource} {}", holder.is_some()))
            }
            _ => None,
        })
    };
    let mut world = World::holding(chain(), &["fs"]);
    world.done(start("web"), 0);
    assert_eq!(stored(&mut world), ["web true"]);
    world.done(start("other"), 0);
    assert!(stored(&mut world).is_empty());
    world.done(op("web", "stop", 0, "2:1:0:x"), 0);
    assert_eq!(stored(&mut world), ["web false"]);
    world.command(policy(false));
    assert_eq!(stored(&mut world), ["fs false", "grants"]);
    world.grant(GrantEnd::Never, chain());
    assert_eq!(stored(&mut world), ["fs true", "grants"]);
}

fn slow_start(resource: &str) -> Operation {
    Operation { timeout_ms: 600_000, ..start(resource) }
}

#[test]
fn slow_starts_of_other_resources_do_not_delay_the_stop() {
    let mut world = World::holding(chain(), &["web"]);
    ["a", "b", "c", "d", "e"].into_iter().for_each(|id| world.execute(slow_start(id)));
    assert_eq!(world.spawned().len(), 4);
    assert_eq!(world.run_until(60_000), ["web_stop_0 at 15000"]);
}

#[test]
fn an_unpromoted_instance_neither_prolongs_nor_shortens_the_wait_for_a_demotion() {
    let steps = || vec![step("db", Release::Demote, &[]), step("fs", Release::Stop, &[0])];
    let mut starting = World::holding(steps(), &["fs"]);
    starting.execute(slow_start("db"));
    starting.one_spawn();
    for mut world in [starting, World::holding(steps(), &["fs", "db"])] {
        world.event(Event::Disconnected);
        assert_eq!(world.run_until(60_000), ["fs_stop_0 at 45000"]);
    }
}

#[test]
fn only_a_grant_that_calls_for_something_keeps_a_timer() {
    let mut world = World::holding(chain(), &["web"]);
    assert!(world.executor.has_grant_timer());
    world.run_until(60_000);
    assert!(!world.executor.has_grant_timer());
    world.grant(GrantEnd::Never, chain());
    assert!(!world.executor.has_grant_timer());
}

#[test]
fn a_demoted_resource_keeps_running_and_its_old_monitor_is_refused() {
    let mut world = World::holding(vec![step("db", Release::Demote, &[])], &["db"]);
    world.done(op("db", "promote", 0, "2:1:0:x"), 0);
    assert_eq!(world.run_until(600_000), ["db_demote_0 at 15000"]);
    assert!(world.is_refused(op("db", "promote", 0, "3:1:0:x")));
    assert!(world.is_refused(op("db", "monitor", 10_000, "4:1:8:x")));
    world.history();
    assert!(!world.is_refused(op("db", "monitor", 11_000, "1:2:0:x")));
}

#[test]
fn a_failed_demotion_is_followed_by_one_stop() {
    let mut world = World::holding(vec![step("db", Release::Demote, &[])], &["db"]);
    world.done(op("db", "promote", 0, "2:1:0:x"), 0);
    world.run_until(END);
    world.tick(END + GRACE_MS);
    for expected in ["db_demote_0", "db_stop_0"] {
        let (token, key) = world.spawned().remove(0);
        assert_eq!(key, expected);
        world.exit(token, 1);
    }
    assert_eq!(world.run_until(600_000), [""; 0]);
}

#[test]
fn a_restarted_executor_demotes_and_stops_without_any_daemon() {
    let steps = vec![step("db", Release::Demote, &[]), step("db", Release::Stop, &[0])];
    let mut first = World::holding(steps, &[]);
    let mut second = World::new();
    second.event(Event::Disconnected);
    second.event(Event::StoredGrants(first.stored_grants().remove(0)));
    for (action, key) in [("start", "1:1:0:x"), ("promote", "2:1:0:x")] {
        let mut operation = op("db", action, 0, key);
        operation.parameters.insert("CRM_meta_clone_max".to_owned(), "2".to_owned());
        first.done(operation, 0);
        for event in first.take(|effect| match effect {
            Effect::Remember { resource, started: Some(started) } => {
                Some(Event::Remembered { resource, started })
            }
            Effect::StoreHolder { holder, .. } => holder.map(Event::StoredHolder),
            _ => None,
        }) {
            second.event(event);
        }
    }
    second.run_until(END);
    second.tick(END + GRACE_MS);
    let parameters = second.out.iter().find_map(|effect| match effect {
        Effect::Spawn { operation, .. } => Some(operation.parameters.clone()),
        _ => None,
    });
    let parameters = parameters.unwrap();
    assert_eq!(parameters["state"], "/run/a");
    assert_eq!(parameters["CRM_meta_clone_max"], "2");
    assert_eq!(second.run_until(600_000), ["db_demote_0 at 15000", "db_stop_0 at 15000"]);
}

#[test]
fn only_a_daemon_that_has_asked_for_it_is_told_the_time() {
    let clocks = |world: &mut World| {
        world.take(|effect| match effect {
            Effect::Report(ExecutorReport::Clock(now)) => Some(now.0),
            _ => None,
        })
    };
    let mut world = World::new();
    world.command(policy(true));
    world.tick(10_000);
    assert_eq!(clocks(&mut world), [0, 10_000]);
    world.event(Event::Connected);
    world.tick(60_000);
    world.command(policy(false));
    assert!(clocks(&mut world).is_empty());
}
