//! Tests of the order in which a remote node's watchdog is armed, recorded and disarmed.

use std::sync::Arc;

use model::remote::{Armed, Greeting, Session, WatchdogCommand};
use model::{Authority, Incarnation, NodeId};

use crate::core::interface::{Effect, Event};
use crate::core::link::{Link, LinkState, Links};
use crate::core::testing::{CONFIG, World};

fn configure(world: &mut World, maintenance: bool) {
    let option = format!("<nvpair id='m' name='maintenance-mode' value='{maintenance}'/>");
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/>";
    let text = CONFIG
        .replace("</cluster_property_set>", &format!("{option}</cluster_property_set>"))
        .replace("</resources>", &format!("{far}</resources>"));
    world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
}

/// Reports a connection to `far`, whose watchdog was armed at the request `by`.
fn report_link(world: &mut World, far: NodeId, number: u64, by: Option<Authority>) {
    let (session, boot) = (Session(1), world.boot(far));
    let link = Link {
        state: LinkState::Alive,
        session,
        greeting: Some(Greeting { boot, session }),
        number,
        is_leaving: false,
        is_broken: false,
        watchdog: by.map(|by| Armed { by, watchdog_ms: 5_000, ends_after_ms: 16_500 }),
    };
    let links = Links { incarnation: Incarnation(1), links: [("far".into(), link)].into() };
    world.handle(Event::RemoteLinks { router: NodeId(2), links });
}

fn commands(world: &mut World) -> Vec<WatchdogCommand> {
    let command = |effect| {
        if let Effect::RemoteWatchdog { command, .. } = effect { Some(command) } else { None }
    };
    std::mem::take(&mut world.effects).into_iter().filter_map(command).collect()
}

fn request_to_arm(world: &mut World) -> Authority {
    match commands(world)[..] {
        [WatchdogCommand::Arm(by)] => by,
        ref others => panic!("{others:?}"),
    }
}

fn is_recorded(world: &World, far: NodeId) -> bool {
    world.records[&far].watchdog.is_some()
}

#[test]
fn the_log_has_a_watchdog_only_while_it_is_armed() {
    let mut world = World::formed();
    configure(&mut world, false);
    let far = world.controller.remote_id("far").unwrap();
    world.histories.insert(far, Vec::new());
    report_link(&mut world, far, 1, None);
    let first = request_to_arm(&mut world);
    assert!(!is_recorded(&world, far));
    report_link(&mut world, far, 2, Some(first));
    assert!(is_recorded(&world, far));
    request_to_arm(&mut world);

    world.log = false;
    configure(&mut world, true);
    world.advance(100);
    assert_eq!(commands(&mut world), []);
    world.log = true;
    world.advance(10_000);
    assert!(!is_recorded(&world, far));
    assert!(matches!(commands(&mut world)[..], [WatchdogCommand::Disarm(_)]));

    // The router still reports the confirmation from before.
    configure(&mut world, false);
    let second = request_to_arm(&mut world);
    assert!(!is_recorded(&world, far));
    report_link(&mut world, far, 3, Some(second));
    assert!(is_recorded(&world, far));
}

#[test]
fn a_remote_node_that_has_just_booted_gets_time_to_arm_its_watchdog() {
    let mut world = World::formed();
    let option = "<nvpair id='w' name='have-watchdog' value='true'/></cluster_property_set>";
    let far = "<primitive id='far' class='ocf' provider='pacemaker' type='remote'/></resources>";
    let text = CONFIG.replace("</cluster_property_set>", option).replace("</resources>", far);
    let text = text.replace("false", "true");
    world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
    let far = world.controller.remote_id("far").unwrap();
    world.histories.insert(far, Vec::new());
    report_link(&mut world, far, 1, None);
    world.advance(1_000);
    assert!(!world.records.contains_key(&far));
    world.advance(3_000);
    assert!(!is_recorded(&world, far), "it may have no sbd at all");
}
