//! Tests of the way in which nodes are presented to the scheduler.

use std::sync::Arc;

use model::{BootId, NodeId};

use crate::core::entry::{NodeRecord, RecordState};
use crate::core::interface::{Event, Fault};
use crate::core::testing::{CONFIG, World};

#[test]
fn a_member_that_is_cut_off_and_does_not_respond_is_fenced_again_only_if_it_is_doubted() {
    for is_doubted in [false, true] {
        let (mut world, node) = (World::formed(), NodeId(2));
        let fencing = CONFIG.replace("\"false\"", "\"true\"");
        world.handle(Event::Config(Arc::new(cib::parse(&fencing).unwrap())));
        let fenced = NodeRecord::new(node, BootId(2), RecordState::Fenced);
        world.records.insert(node, NodeRecord { stays: true, ..fenced });
        world.handle(Event::NodeRecords(world.records.clone()));
        world.handle(Event::Unproven(is_doubted.then_some(node).into_iter().collect()));
        world.histories.remove(&node);
        world.handle(Event::Unresponsive { node, fault: Fault::Connection });
        let status = world.controller.status_for_planning();
        let state = status.children().find(|state| state.id() == Some("2")).unwrap();
        let is_marked = state.descendants().any(|pair| pair.get("name") == Some("terminate"));
        assert_eq!(is_marked && state.get("join") != Some("down"), is_doubted);
    }
}
