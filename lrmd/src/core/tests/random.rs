//! Checks the executor's invariants under random events.

use super::*;

/// An observer that checks invariants on the executor's effects.
#[derive(Default)]
struct Watcher {
    alive: BTreeMap<Token, (ResourceId, bool)>,
    spawned: BTreeMap<String, u32>,
    results: BTreeMap<String, u32>,
    last_report: u64,
}

impl Watcher {
    fn watch(&mut self, seed: u64, effects: &[Effect]) {
        for effect in effects {
            match effect {
                Effect::Spawn { token, operation, .. } => {
                    let busy = self.alive.values().any(|(r, _)| *r == operation.resource);
                    assert!(!busy, "seed {seed}: two at once on {}", operation.resource);
                    let recurring = operation.interval_ms > 0;
                    self.alive.insert(*token, (operation.resource.clone(), recurring));
                    if !recurring {
                        *self.spawned.entry(operation.transition_key.clone()).or_default() += 1;
                    }
                }
                // Skip older reports, which are resent to each new node daemon.
                Effect::Report(ExecutorReport::Result { report, record })
                    if *report > self.last_report =>
                {
                    assert_eq!(*report, self.last_report + 1, "seed {seed}");
                    self.last_report = *report;
                    let key = record.transition_key.clone();
                    *self.results.entry(key).or_default() += 1;
                }
                _ => {}
            }
        }
    }
}

#[test]
fn random_events_never_run_an_operation_twice_or_lose_a_result() {
    for seed in 0..300 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let mut world = World::with_processes(3);
        let mut watcher = Watcher::default();
        let mut asked: Vec<Operation> = Vec::new();
        for step in 0..200 {
            world.at += rng.u64(..400);
            match rng.u64(..12) {
                0..=3 => {
                    let resource =
                        ["a", "b", "c", "d", "e"][usize::try_from(rng.u64(..5)).unwrap()];
                    let action = ["start", "stop", "monitor", "notify"]
                        [usize::try_from(rng.u64(..4)).unwrap()];
                    let mut operation = op(resource, action, 0, &format!("{step}:1:0:x"));
                    operation.timeout_ms = 300 + rng.u64(..1_000);
                    asked.push(operation.clone());
                    world.execute(operation);
                }
                4 => {
                    let resource = ["a", "b", "c"][usize::try_from(rng.u64(..3)).unwrap()];
                    world.execute(op(resource, "monitor", 1_000, &format!("{step}:2:0:x")));
                }
                5 => {
                    // Repeat a request, like a new DC that has not seen the result.
                    let count = u64::try_from(asked.len()).unwrap();
                    if count > 0 {
                        let recent = count - 1 - rng.u64(..count.min(3));
                        world.execute(asked[usize::try_from(recent).unwrap()].clone());
                    }
                }
                6 => {
                    world.cancel("a", "monitor", 1_000, &format!("{step}:3:0:x"));
                }
                7 => {
                    world.event(Event::Disconnected);
                    world.event(Event::Connected);
                    world.command(ExecutorCommand::Quorate { quorate: true });
                }
                8 => world.event(Event::Tick),
                _ => {
                    let count = u64::try_from(watcher.alive.len()).unwrap();
                    if count > 0 {
                        let nth = usize::try_from(rng.u64(..count)).unwrap();
                        let token = *watcher.alive.keys().nth(nth).unwrap();
                        watcher.alive.remove(&token);
                        let rc = i32::try_from(rng.u64(..2)).unwrap() * 7;
                        world.exit(token, rc);
                    }
                }
            }
            world.event(Event::Tick);
            // Forget processes that the executor has abandoned as unkillable, because they produce
            // no exit event.
            let executor = &world.executor;
            watcher.alive.retain(|token, _| executor.running.contains_key(token));
            let effects = std::mem::take(&mut world.out);
            watcher.watch(seed, &effects);
            assert!(world.executor.processes() <= 6, "seed {seed}");
            if let Some(wake) = world.executor.next_wake() {
                assert!(wake > Monotonic(world.at), "seed {seed}: the caller would spin");
            }
        }
        // Let all remaining processes exit.
        for _ in 0..2_000 {
            let Some(token) = watcher.alive.keys().next().copied() else { break };
            watcher.alive.remove(&token);
            world.exit(token, 0);
            let effects = std::mem::take(&mut world.out);
            watcher.watch(seed, &effects);
        }
        for operation in &asked {
            let key = &operation.transition_key;
            let spawned = watcher.spawned.get(key).copied().unwrap_or(0);
            assert!(spawned <= 1, "seed {seed}: {key} ran {spawned} times");
            assert!(watcher.results.contains_key(key), "seed {seed}: no result of {key}");
        }
    }
}
