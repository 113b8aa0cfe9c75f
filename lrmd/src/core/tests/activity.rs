//! Tests whether resources may be active, which keeps the watchdog of a remote node armed.

use super::*;

fn probe() -> Operation {
    op("a", "monitor", 0, "2:1:7:u")
}

/// Returns the successor of the executor in `world`, which has the stored start parameters.
fn restarted(mut world: World) -> World {
    let mut next = World::new();
    let stored = world.take(|effect| match effect {
        Effect::Remember { resource, started } => Some((resource, started)),
        _ => None,
    });
    if let Some((resource, Some(started))) = stored.last().cloned() {
        next.event(Event::Remembered { resource, started });
    }
    next
}

fn inherited() -> World {
    let mut world = World::new();
    world.done(start("a"), 0);
    restarted(world)
}

fn forget(world: &mut World) {
    let authority = world.authority();
    world.command(ExecutorCommand::Forget { authority, resource: "a".into(), operation: None });
}

#[test]
fn a_resource_of_a_former_executor_may_be_active_until_it_is_known_to_be_stopped() {
    assert!(inherited().executor.has_active_resources());
    let (stop, notify) = (op("a", "stop", 0, "3:1:0:u"), op("a", "notify", 0, "4:1:0:u"));
    for (operation, rc, is_active) in [
        (probe(), 7, false),
        (probe(), 0, true),
        (probe(), 1, true),
        (stop.clone(), 0, false),
        (stop, 1, true),
        (notify, 0, true),
    ] {
        let (mut world, key) = (inherited(), operation.key());
        world.done(operation, rc);
        assert_eq!(world.executor.has_active_resources(), is_active, "{key} returned {rc}");
    }
}

#[test]
fn a_cleanup_does_not_show_that_a_resource_is_stopped() {
    let mut world = inherited();
    forget(&mut world);
    assert!(world.executor.has_active_resources());
}

#[test]
fn a_resource_that_a_probe_has_found_is_known_to_the_next_executor() {
    let mut world = inherited();
    forget(&mut world);
    world.done(probe(), 0);
    assert!(restarted(world).executor.has_active_resources());
}

#[test]
fn a_failed_probe_may_hide_an_active_resource_unless_the_software_is_missing() {
    for (rc, is_active) in [(7, false), (5, false), (2, false), (1, true)] {
        let mut world = World::new();
        world.done(probe(), rc);
        assert_eq!(world.executor.has_active_resources(), is_active, "{rc}");
    }
}

#[test]
fn a_start_counts_while_it_is_queued_or_running() {
    for start_delay_ms in [0, 1_000] {
        let mut world = World::new();
        world.execute(Operation { start_delay_ms, ..start("a") });
        assert!(world.executor.has_active_resources(), "{start_delay_ms}");
    }
}

#[test]
fn the_monitor_of_a_stopped_resource_does_not_count() {
    let mut world = World::new();
    world.done(op("a", "monitor", 1_000, "2:1:7:u"), 7);
    world.tick(2_000);
    world.one_spawn();
    assert!(!world.executor.has_active_resources());
}
