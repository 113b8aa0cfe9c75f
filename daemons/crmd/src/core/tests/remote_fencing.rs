//! Tests of what the fencing of remote nodes and guests waits for, and what it holds back.

use std::sync::Arc;

use model::remote::{Greeting, Session};
use model::{BootId, Incarnation, NodeId};

use crate::core::entry::{NodeRecord, RecordState};
use crate::core::interface::{Effect, Event};
use crate::core::link::{Link, LinkState, Links};
use crate::core::status::{StatusChange, StatusUpdate};
use crate::core::testing::{CONFIG, World, fence_requests, graph, operation, record};

/// Returns the DC of a cluster with the remote node `far` and the guest `inner` in `web`.
fn cluster() -> (World, NodeId, NodeId) {
    let mut world = World::formed();
    let resources = "<resources>\
        <primitive id='far' class='ocf' provider='pacemaker' type='remote'/>\
        <primitive id='web' class='ocf' provider='test' type='Dummy'><meta_attributes id='m'>\
        <nvpair id='n' name='remote-node' value='inner'/></meta_attributes></primitive>\
        </resources></configuration></cib>";
    let text = CONFIG.split("<resources>").next().unwrap().to_owned() + resources;
    world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
    let [far, inner] = ["far", "inner"].map(|name| world.controller.remote_id(name).unwrap());
    world.histories.extend([(far, Vec::new()), (inner, Vec::new())]);
    world.advance(1_000);
    (world, far, inner)
}

/// Returns the DC of a cluster with the remote node `far` and a device that cuts off the storage.
fn cluster_with_storage() -> (World, NodeId) {
    let (mut world, far, _) = cluster();
    let resources = "<resources>\
        <primitive id='far' class='ocf' provider='pacemaker' type='remote'/>\
        <bundle id='box'><podman image='i'/><network control-port='3122'/>\
        <primitive id='db' class='ocf' provider='test' type='Dummy'/></bundle>\
        <primitive id='disk' class='stonith' type='fence_scsi'><meta_attributes id='m'>\
        <nvpair id='n' name='provides' value='unfencing'/></meta_attributes></primitive>\
        </resources></configuration></cib>";
    let text = CONFIG.split("<resources>").next().unwrap().to_owned() + resources;
    let text = text.replace("false", "true");
    world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
    (world, far)
}

/// Reports that ser2 is connected to a boot of the node `name`.
fn connect(world: &mut World, name: &str, boot: u128, session: u64) {
    connect_to(world, NodeId(2), name, boot, session);
}

fn connect_to(world: &mut World, router: NodeId, name: &str, boot: u128, session: u64) {
    let (boot, session) = (BootId(boot), Session(session));
    world.boots.insert(world.controller.remote_id(name).unwrap(), boot);
    let link = Link {
        state: LinkState::Alive,
        session,
        greeting: Some(Greeting { boot, session }),
        number: session.0,
        is_leaving: false,
        is_broken: false,
        watchdog: None,
    };
    let links = Links { incarnation: Incarnation(1), links: [(name.into(), link)].into() };
    world.handle(Event::RemoteLinks { router, links });
    world.advance(1_000);
}

/// Connects boot 7 of `far` to ser2, reports that link as displaced, and confirms the boot off.
fn fence_behind_displaced_link(world: &mut World, far: NodeId, has_greeting: bool) {
    connect(world, "far", 7, 1_000);
    let (state, session) = (LinkState::Displaced, Session(1_000));
    let greeting = has_greeting.then_some(Greeting { boot: BootId(7), session });
    let link = Link {
        state,
        session,
        greeting,
        number: 1,
        is_leaving: false,
        is_broken: false,
        watchdog: None,
    };
    let links = Links { incarnation: Incarnation(1), links: [("far".into(), link)].into() };
    world.handle(Event::RemoteLinks { router: NodeId(2), links });
    world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "off".to_owned() });
}

/// Returns a synapse that fences or unfences a node.
fn fencing(id: u32, element: &str, name: &str, verb: &str) -> String {
    format!(
        "<synapse><action_set><{element} id='{id}' operation='stonith' operation_key='stonith' \
         on_node='{name}' on_node_uuid='{name}'><attributes CRM_meta_stonith_action='{verb}'/>\
         </{element}></action_set><inputs/></synapse>"
    )
}

fn carry_out(world: &mut World, synapses: &[String]) {
    world.graphs.push_back(graph(&synapses.concat()));
    world.handle(Event::Replan { reason: "a test".to_owned() });
    world.advance(1_000);
    assert!(world.graphs.is_empty());
}

#[test]
fn a_connected_guest_is_not_declared_off_while_its_resource_is_probed() {
    let (mut world, _, inner) = cluster();
    connect(&mut world, "inner", 7, 1);
    let plan = [fencing(1, "pseudo_event", "inner", "reboot"), operation(2, "monitor", 2, 0, &[])];
    carry_out(&mut world, &plan);
    let probe = world.one();
    world.ends(&probe, 0);
    world.advance(1_000);
    assert_eq!(world.records[&inner].state, RecordState::Active);

    carry_out(&mut world, &plan);
    let probe = world.one();
    world.ends(&probe, 7);
    world.advance(1_000);
    assert_eq!(world.records[&inner].state, RecordState::Fenced);
    let entries = world.journal().into_iter().filter(|line| line.contains("web was stopped"));
    assert_eq!(entries.count(), 1);
}

#[test]
fn a_connection_waits_for_the_fencing_of_its_own_node_only() {
    let start = operation(3, "start", 1, 0, &[2]).replace("web", "far");
    for (name, waits) in [("inner", false), ("far", true)] {
        let (mut world, ..) = cluster();
        let blocked = fencing(2, "pseudo_event", name, "reboot").replace(
            "<inputs/>",
            "<inputs><trigger><rsc_op id='1' operation='x' operation_key='x'/></trigger></inputs>",
        );
        carry_out(&mut world, &[operation(1, "stop", 3, 0, &[]), blocked, start.clone()]);
        assert_eq!(world.sent().contains(&"start far on ser1".to_owned()), !waits, "{name}");
    }
}

#[test]
fn a_remote_node_without_a_connection_is_not_unfenced() {
    let (mut world, ..) = cluster();
    let plan = [fencing(1, "crm_event", "far", "on")];
    let is_unfenced =
        |world: &World| world.effects.iter().any(|one| matches!(one, Effect::Fence { .. }));
    carry_out(&mut world, &plan);
    assert!(!is_unfenced(&world));
    connect(&mut world, "far", 7, 1);
    carry_out(&mut world, &plan);
    assert!(is_unfenced(&world));
}

#[test]
fn a_new_boot_joins_only_after_the_fence_agent_has_ended() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.handle(Event::BeingFenced([far].into()));
    connect(&mut world, "far", 8, 2);
    assert!(!world.controller.may_be_connected(far, BootId(8)));
    world.handle(Event::BeingFenced([].into()));
    assert!(world.controller.may_be_connected(far, BootId(8)));
}

#[test]
fn a_fenced_node_returns_although_its_clock_has_gone_back() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1_000);
    world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "off".to_owned() });
    assert!(!world.controller.may_be_connected(far, BootId(7)));
    connect(&mut world, "far", 7, 999);
    assert!(!world.controller.may_be_connected(far, BootId(7)), "an older link to the fenced boot");
    connect(&mut world, "far", 8, 5);
    assert!(world.controller.may_be_connected(far, BootId(8)));
}

#[test]
fn the_stop_of_a_failed_connection_does_not_show_that_the_node_is_empty() {
    for (is_fenced, state) in [(true, RecordState::Active), (false, RecordState::Clean)] {
        let (mut world, far, _) = cluster();
        connect(&mut world, "far", 7, 1);
        if is_fenced {
            carry_out(&mut world, &[fencing(1, "crm_event", "far", "reboot")]);
        }
        let links = Links { incarnation: Incarnation(1), links: [].into() };
        world.handle(Event::RemoteLinks { router: NodeId(2), links });
        assert_eq!(world.records[&far].state, state);
    }
}

#[test]
fn a_restarted_executor_that_was_not_probed_does_not_leave_in_order() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.set_view(&[1, 3], true);
    world.set_view(&[1, 2, 3], true);
    world.scheduler = false;
    connect(&mut world, "far", 7, 2);
    let links = Links { incarnation: Incarnation(1), links: [].into() };
    world.handle(Event::RemoteLinks { router: NodeId(2), links });
    assert_eq!(world.records[&far].state, RecordState::Active);
}

#[test]
fn a_node_that_another_partition_may_have_unfenced_is_still_probed_first() {
    for is_committed in [true, false] {
        let (mut world, far) = cluster_with_storage();
        connect(&mut world, "far", 7, 1);
        world.histories.insert(far, vec![record("web", "start", 0, 0, 1)]);
        world.log = is_committed;
        world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "cut".to_owned() });
        world.log = true;
        world.handle(Event::OutdatedRecords { is_promoted: true });
        assert_eq!(world.records[&far].state, RecordState::Active);
        connect(&mut world, "far", 7, 2);
        assert!(world.controller.must_stay_cut_off(far));
    }
}

#[test]
fn a_member_that_does_not_respond_may_hold_a_connection() {
    let (mut world, far, _) = cluster();
    assert!(!world.controller.may_be_connected(far, BootId(7)));
    world.histories.remove(&NodeId(2));
    let fault = crate::core::interface::Fault::Connection;
    world.handle(Event::Unresponsive { node: NodeId(2), fault });
    assert!(world.controller.may_be_connected(far, BootId(7)));
}

#[test]
fn a_dc_whose_executor_hangs_presumes_no_connection_of_its_own() {
    let (mut world, far, _) = cluster();
    world.histories.remove(&NodeId(1));
    let fault = crate::core::interface::Fault::Executor;
    world.handle(Event::Unresponsive { node: NodeId(1), fault });
    assert!(!world.controller.has_responded_itself());
    assert!(!world.controller.may_be_connected(far, BootId(7)));
}

#[test]
fn a_new_boot_with_an_earlier_clock_returns_although_the_fenced_link_had_no_greeting() {
    let (mut world, far, _) = cluster();
    fence_behind_displaced_link(&mut world, far, false);
    connect(&mut world, "far", 8, 5);
    assert!(world.controller.may_be_connected(far, BootId(8)));
}

#[test]
fn a_dc_fences_itself_before_the_remote_node_that_is_connected_to_it() {
    let (mut world, ..) = cluster();
    connect_to(&mut world, NodeId(1), "far", 7, 1);
    let own = fencing(2, "crm_event", "1", "reboot").replace(
        "<inputs/>",
        "<inputs><trigger><crm_event id='1' operation='x' operation_key='x'/></trigger></inputs>",
    );
    carry_out(&mut world, &[fencing(1, "crm_event", "far", "reboot"), own]);
    assert_eq!(fence_requests(&world), [world.boot(NodeId(1))]);
}

#[test]
fn a_remote_node_without_a_record_may_run_resources_once_a_doubted_node_is_fenced() {
    let (mut world, far, inner) = cluster();
    world.handle(Event::OutdatedRecords { is_promoted: false });
    assert!(!world.records.contains_key(&far), "the doubted node may still join");
    world.handle(Event::DoubtedNodeEnded(NodeId(3)));
    assert_eq!(world.records[&far].state, RecordState::Active);
    assert!(!world.records.contains_key(&inner), "a guest ends with its host");
}

#[test]
fn a_former_dc_follows_its_successor_about_a_link_that_it_has_fenced() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "cut".to_owned() });
    world.handle(Event::StepDown);
    assert!(!world.controller.may_be_connected(far, BootId(7)));
    let change = StatusChange::ForgetHistory { node: NodeId(2) };
    world.handle(Event::Status(StatusUpdate { sequence: 1, change }));
    assert!(world.controller.may_be_connected(far, BootId(7)));
}

#[test]
fn a_remote_node_that_was_active_before_is_quarantined_when_a_plan_unfences_it() {
    for was_active in [false, true] {
        let (mut world, far) = cluster_with_storage();
        if was_active {
            world.records.insert(far, NodeRecord::new(far, BootId(7), RecordState::Active));
            world.handle(Event::NodeRecords(world.records.clone()));
        }
        world.histories.insert(far, vec![record("web", "start", 0, 0, 1)]);
        connect(&mut world, "far", 7, 1);
        assert!(!world.controller.cluster().is_quarantined(far), "it may never be unfenced");
        carry_out(&mut world, &[fencing(1, "crm_event", "far", "on")]);
        assert_eq!(fence_requests(&world).contains(&BootId(7)), !was_active);
        assert_eq!(world.controller.must_stay_cut_off(far), was_active);
    }
}

#[test]
fn a_replica_that_was_active_before_is_unfenced_without_a_quarantine() {
    let (mut world, _) = cluster_with_storage();
    let replica = world.controller.remote_id("box-0").unwrap();
    world.records.insert(replica, NodeRecord::new(replica, BootId(7), RecordState::Active));
    world.handle(Event::NodeRecords(world.records.clone()));
    world.histories.insert(replica, vec![record("db", "start", 0, 0, 1)]);
    connect(&mut world, "box-0", 7, 1);
    carry_out(&mut world, &[fencing(1, "crm_event", "box-0", "on")]);
    assert!(fence_requests(&world).contains(&BootId(7)));
    assert!(!world.controller.must_stay_cut_off(replica));
}

#[test]
fn a_plan_that_probes_the_connection_does_not_end_the_quarantine_of_a_remote_node() {
    for probes_link in [false, true] {
        let (mut world, far) = cluster_with_storage();
        world.records.insert(far, NodeRecord::new(far, BootId(7), RecordState::Fenced));
        world.handle(Event::NodeRecords(world.records.clone()));
        world.advance(1_000);
        let probe = operation(1, "monitor", 2, 0, &[]).replace("web", "far");
        world.graphs.extend(probes_link.then(|| graph(&probe)));
        connect(&mut world, "far", 7, 1);
        assert_eq!(world.controller.must_stay_cut_off(far), probes_link);
    }
}

#[test]
fn a_remote_node_is_not_fenced_while_all_members_restart_their_executors() {
    let (mut world, far) = cluster_with_storage();
    world.records.insert(far, NodeRecord::new(far, BootId(7), RecordState::Active));
    world.handle(Event::NodeRecords(world.records.clone()));
    let histories = std::mem::take(&mut world.histories);
    world.lead(2);
    world.advance(1_000);
    carry_out(&mut world, &[fencing(1, "crm_event", "far", "reboot")]);
    assert_eq!(fence_requests(&world), []);
    world.histories = histories;
    world.advance(5_000);
    carry_out(&mut world, &[fencing(1, "crm_event", "far", "reboot")]);
    assert_eq!(fence_requests(&world), [BootId(7)]);
}

#[test]
fn a_new_boot_joins_only_after_the_fencing_is_recorded() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.log = false;
    world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "off".to_owned() });
    connect(&mut world, "far", 8, 2);
    assert!(!world.controller.may_be_connected(far, BootId(8)));
}

#[test]
fn a_boot_that_the_log_does_not_know_is_probed_before_it_is_unfenced() {
    let (mut world, far) = cluster_with_storage();
    connect(&mut world, "far", 7, 1);
    world.handle(Event::Fenced { node: far, boot: Some(BootId(7)), proof: "cut".to_owned() });
    world.histories.insert(far, vec![record("web", "start", 0, 0, 1)]);
    connect(&mut world, "far", 8, 2);
    assert!(world.controller.must_stay_cut_off(far));
}

#[test]
fn a_half_fences_no_remote_node_before_it_has_a_dc() {
    let (mut world, _, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.set_view(&[1], true);
    let (generation, term) = (model::Generation(1), model::Term(2));
    world.handle(Event::TakeOver {
        duty: crate::core::interface::Duty::Coordinator,
        generation,
        term,
    });
    world.advance(1_000);
    carry_out(&mut world, &[fencing(1, "crm_event", "far", "reboot")]);
    assert_eq!(fence_requests(&world), []);
}

#[test]
fn a_silent_remote_node_may_have_served_in_a_new_boot_if_quorum_is_ignored() {
    let (mut world, far, _) = cluster();
    connect(&mut world, "far", 7, 1);
    world.histories.remove(&far);
    connect(&mut world, "far", 8, 2);
    assert!(world.controller.has_started_nothing(far));
    let mut document = cib::Element::clone(world.controller.config.document().unwrap());
    let pair = "<nvpair id='q' name='no-quorum-policy' value='ignore'/>";
    let set = cib::parse(&format!("<cluster_property_set id='s'>{pair}</cluster_property_set>"));
    document.at_mut(&["configuration", "crm_config"]).unwrap().push(set.unwrap());
    world.handle(Event::Config(Arc::new(document)));
    assert!(!world.controller.has_started_nothing(far));
}

#[test]
fn a_dead_link_to_a_fenced_boot_does_not_hide_a_new_boot_with_an_earlier_clock() {
    let (mut world, far, _) = cluster();
    fence_behind_displaced_link(&mut world, far, true);
    connect_to(&mut world, NodeId(1), "far", 8, 5);
    assert_eq!(Vec::from_iter(world.controller.remote_boots()), [(far, BootId(8))]);
}
