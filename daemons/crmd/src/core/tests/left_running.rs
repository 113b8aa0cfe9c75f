//! Tests of nodes that shut down cleanly while resources remain active on them.

use std::sync::Arc;

use model::{BootId, ExecutorCommand, NodeId, OpRecord};

use crate::core::attributes::Changed;
use crate::core::entry::RecordState;
use crate::core::interface::{Cleanup, Effect, Event};
use crate::core::testing::{World, cluster_event, graph, operation, planned, record, with_nodes};

/// The time after which a returning node is active although it reports no watchdog.
const WATCHDOG_WAIT_MS: u64 = 3_100;
const WEB: &str = r#"<primitive id="web" class="ocf" provider="test" type="Dummy"/>"#;
const DISK: &str = "<primitive id='disk' class='stonith' type='fence_scsi'><meta_attributes id='m'>\
        <nvpair id='n' name='provides' value='unfencing'/></meta_attributes></primitive>";

fn configure(world: &mut World, resources: &str, fencing: bool, maintenance: bool) {
    let text = with_nodes(&format!(
        r#"<cib><configuration><crm_config><cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o1" name="stonith-enabled" value="{fencing}"/>
        <nvpair id="o2" name="maintenance-mode" value="{maintenance}"/>
        <nvpair id="o3" name="have-watchdog" value="true"/></cluster_property_set></crm_config>
        <nodes/><resources>{resources}</resources><constraints/></configuration></cib>"#
    ));
    world.handle(Event::Config(Arc::new(cib::parse(&text).unwrap())));
    world.advance(10);
}

fn leave(world: &mut World) {
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 3)));
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    world.set_view(&[1, 2], true);
}

/// Returns a cluster in which `ser3` left during maintenance mode, and maintenance mode has since
/// ended. `history` is the operation history of `ser3`.
fn after_maintenance(resources: &str, fencing: bool, history: OpRecord) -> World {
    let mut world = World::new();
    configure(&mut world, resources, fencing, true);
    world.histories.insert(NodeId(3), vec![history]);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world.advance(10);
    leave(&mut world);
    configure(&mut world, resources, fencing, false);
    world
}

fn running(fencing: bool) -> World {
    after_maintenance(WEB, fencing, record("web", "start", 0, 0, 1))
}

fn plans(world: &mut World, action: &str) -> bool {
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(30_000);
    planned(world).iter().any(|planned| planned.starts_with(action))
}

#[test]
fn a_resource_that_was_left_running_is_not_started_and_its_node_is_not_fenced() {
    for fencing in [true, false] {
        let mut world = running(fencing);
        assert!(!plans(&mut world, "start web") && !plans(&mut world, "fence"));
        world.handle(Event::Cleanup(Cleanup::default()));
        assert!(!plans(&mut world, "start web"), "a refresh cannot probe a stopped node");
    }
}

#[test]
fn a_failed_stop_counts_as_running_and_a_good_one_does_not() {
    for (rc, starts) in [(1, false), (0, true)] {
        let mut world = after_maintenance(WEB, false, record("web", "stop", 0, rc, 1));
        assert_eq!(plans(&mut world, "start web"), starts);
    }
}

#[test]
fn a_new_dc_learns_left_running_resources_from_the_log() {
    let mut world = World::new();
    world.records = running(true).records;
    configure(&mut world, WEB, true, false);
    world.handle(Event::NodeRecords(world.records.clone()));
    world.set_view(&[1, 2], true);
    world.lead(2);
    assert!(!plans(&mut world, "start web"));
    world.handle(Event::Fenced { node: NodeId(3), boot: None, proof: "an operator".to_owned() });
    assert!(plans(&mut world, "start web"));
}

#[test]
fn only_a_probe_or_a_reboot_clears_a_left_running_entry() {
    let left = |world: &World| world.records[&NodeId(3)].left_running.len();
    let back = |world: &mut World| {
        world.histories.insert(NodeId(3), Vec::new());
        world.set_view(&[1, 2, 3], true);
        world.advance(WATCHDOG_WAIT_MS);
    };
    let mut world = running(true);
    back(&mut world);
    leave(&mut world);
    assert!(!plans(&mut world, "start web"), "it left again before a probe");
    world.graphs.push_back(graph(&operation(1, "monitor", 3, 0, &[])));
    back(&mut world);
    assert_eq!(left(&world), 1);
    let probe = world.one();
    world.ends(&probe, 7);
    assert_eq!(left(&world), 0);

    let mut world = running(true);
    world.boots.insert(NodeId(3), BootId(33));
    back(&mut world);
    assert_eq!(left(&world), 0);
}

#[test]
fn the_container_and_the_address_of_a_bundle_stay_listed_until_their_probes() {
    let bundle = "<bundle id='db'><podman image='i'/><network ip-range-start='10.0.0.1'/></bundle>";
    for id in ["db-podman-0", "db-ip-10.0.0.1"] {
        let mut world = after_maintenance(bundle, true, record(id, "start", 0, 0, 1));
        world.histories.insert(NodeId(3), Vec::new());
        world.set_view(&[1, 2, 3], true);
        world.advance(WATCHDOG_WAIT_MS);
        leave(&mut world);
        assert_eq!(world.records[&NodeId(3)].left_running.len(), 1, "{id}");
        assert!(!plans(&mut world, &format!("start {id}")), "{id}");
    }
}

#[test]
fn a_node_leaves_only_after_its_probes() {
    let mut world = World::formed();
    let actions = cluster_event(1, "do_shutdown", 3) + &operation(2, "monitor", 3, 0, &[]);
    world.graphs.push_back(graph(&actions));
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    assert!(world.records[&NodeId(3)].may_run());
    let probe = world.one();
    world.ends(&probe, 7);
    assert!(!world.records[&NodeId(3)].may_run());
}

#[test]
fn no_instance_is_promoted_while_one_was_left_promoted() {
    let clone = format!(
        r#"<clone id="all"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>
        </meta_attributes>{WEB}</clone>"#
    );
    // A failed probe does not reveal the role of the instance that was left running, so no other
    // instance may be promoted.
    for (action, rc, promotes) in [("promote", 0, false), ("start", 0, true), ("monitor", 1, false)]
    {
        let mut world = after_maintenance(&clone, true, record("web", action, 0, rc, 1));
        let (name, value) = ("master-web".to_owned(), Some("100".to_owned()));
        let score = crate::core::attributes::Changed { node: NodeId(1), set: None, name, value };
        world.handle(Event::Attribute(score));
        world.report(1, record("web", "start", 0, 0, 1));
        assert!(plans(&mut world, "start web"), "the other instances start");
        assert_eq!(plans(&mut world, "promote"), promotes);
    }
}

#[test]
fn a_resource_left_running_on_a_removed_node_is_not_started_elsewhere() {
    let mut world = running(true);
    let mut config = cib::Element::clone(world.controller.config.document().unwrap());
    let nodes = config.at_mut(&["configuration", "nodes"]).unwrap();
    nodes.retain_children(|node| node.id() != Some("3"));
    world.handle(Event::Nodelist([(NodeId(1), "ser1".into()), (NodeId(2), "ser2".into())].into()));
    world.handle(Event::Config(Arc::new(config)));
    assert!(!plans(&mut world, "start web"));
}

#[test]
fn the_entry_of_a_deleted_resource_ends_when_its_node_returns() {
    let mut world = running(true);
    configure(&mut world, "", true, false);
    assert_eq!(world.records[&NodeId(3)].left_running.len(), 1);
    world.histories.insert(NodeId(3), Vec::new());
    world.set_view(&[1, 2, 3], true);
    world.advance(WATCHDOG_WAIT_MS);
    assert_eq!(world.records[&NodeId(3)].left_running, []);
}

#[test]
fn a_promotion_waits_for_a_delayed_probe_of_an_instance_that_was_left_promoted() {
    let mut world = after_maintenance(WEB, true, record("web", "promote", 0, 0, 1));
    world.sent();
    let plan = [
        operation(1, "promote", 1, 0, &[]),
        operation(2, "stop", 2, 0, &[]),
        operation(3, "monitor", 3, 0, &[2]),
    ];
    world.graphs.push_back(graph(&plan.concat()));
    world.histories.insert(NodeId(3), Vec::new());
    world.set_view(&[1, 2, 3], true);
    world.advance(WATCHDOG_WAIT_MS);
    assert_eq!(world.sent(), ["stop web on ser2"]);
}

#[test]
fn a_lost_node_is_fenced_even_if_its_leave_request_arrives() {
    let mut world = World::new();
    configure(&mut world, WEB, true, false);
    world.histories.insert(NodeId(3), vec![record("web", "start", 0, 0, 1)]);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world.advance(10);
    world.set_view(&[1, 2], true);
    let (name, value) = ("shutdown".to_owned(), Some("100".to_owned()));
    world.handle(Event::Attribute(crate::core::attributes::Changed {
        node: NodeId(3),
        set: None,
        name,
        value,
    }));
    assert!(plans(&mut world, "fence"), "{:?}", planned(&world));
}

#[test]
fn a_node_does_not_leave_while_an_operation_of_an_older_plan_runs() {
    let mut world = World::formed();
    world.graphs.push_back(graph(&operation(1, "start", 3, 0, &[])));
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(10);
    assert_eq!(world.sent(), ["start web on ser3"]);
    let actions = cluster_event(1, "do_shutdown", 3) + &operation(2, "monitor", 3, 0, &[]);
    world.graphs.push_back(graph(&actions));
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    world.advance(10);
    assert!(world.records[&NodeId(3)].may_run());
}

#[test]
fn a_boot_that_follows_a_fencing_and_never_joins_is_not_fenced() {
    let mut world = World::new();
    configure(&mut world, WEB, true, false);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world.advance(10);
    world.set_view(&[1, 2], true);
    world.handle(Event::Fenced { node: NodeId(3), boot: None, proof: "a device".to_owned() });
    world.boots.insert(NodeId(3), BootId(33));
    world.histories.remove(&NodeId(3));
    world.set_view(&[1, 2, 3], true);
    world.set_view(&[1, 2], true);
    assert!(!plans(&mut world, "fence"));
}

#[test]
fn a_node_that_left_a_resource_running_and_returns_unresponsive_is_fenced() {
    // The scheduler does not fence unless at least one resource is managed.
    let resources = WEB.to_owned() + &WEB.replace("web", "mail");
    let mut world = after_maintenance(&resources, true, record("web", "start", 0, 0, 1));
    world.histories.remove(&NodeId(3));
    world.set_view(&[1, 2, 3], true);
    world.handle(Event::Unresponsive {
        node: NodeId(3),
        fault: crate::core::interface::Fault::Executor,
    });
    assert!(plans(&mut world, "fence") && !world.controller.has_started_nothing(NodeId(3)));
}

#[test]
fn a_node_does_not_leave_while_a_later_plan_stops_what_its_record_lists() {
    let mut world = World::new();
    configure(&mut world, WEB, true, true);
    world.histories.insert(NodeId(3), vec![record("web", "start", 0, 0, 1)]);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world.advance(WATCHDOG_WAIT_MS);
    world.log = false;
    world.graphs.push_back(graph(&cluster_event(1, "do_shutdown", 3)));
    world.handle(Event::LeaveAsked { node: NodeId(3) });
    world.graphs.push_back(graph(&operation(1, "stop", 3, 0, &[])));
    configure(&mut world, WEB, true, false);
    assert_eq!(world.sent(), ["stop web on ser3"]);
    let clean = world.controller.records.proposed(NodeId(3)).unwrap().clone();
    world.records.insert(NodeId(3), clean);
    world.handle(Event::NodeRecords(world.records.clone()));
    assert!(!world.effects.iter().any(|effect| matches!(effect, Effect::MayLeave { .. })));
}

#[test]
fn a_promoted_log_stops_what_a_member_has_left_running_before_it_is_unfenced() {
    for is_promoted in [false, true] {
        let mut world =
            after_maintenance(&[WEB, DISK].concat(), true, record("web", "start", 0, 0, 1));
        world.set_view(&[1, 2, 3], true);
        world.handle(Event::OutdatedRecords { is_promoted });
        world.advance(WATCHDOG_WAIT_MS);
        let stops_all =
            |(_, one): &(NodeId, ExecutorCommand)| matches!(one, ExecutorCommand::GiveWay { .. });
        assert!(!world.sent.iter().any(stops_all), "a plan stops it, and waits for that");
        let (_, input) = world.plan_requests.last().unwrap();
        let state =
            input.child("status").unwrap().children().find(|one| one.id() == Some("3")).unwrap();
        let has = |name, value| state.descendants().any(|one| one.get(name) == Some(value));
        assert_eq!((has("name", "standby"), has("id", "web")), (is_promoted, true));
        assert_eq!(world.controller.must_stay_cut_off(NodeId(3)), is_promoted);
    }
}

#[test]
fn a_doubt_about_the_storage_outlasts_a_restart_of_the_cluster_software() {
    let mut world = after_maintenance(&[WEB, DISK].concat(), true, record("web", "start", 0, 0, 1));
    world.set_view(&[1, 2, 3], true);
    world.handle(Event::OutdatedRecords { is_promoted: true });
    configure(&mut world, &[WEB, DISK].concat(), true, true);
    leave(&mut world);
    assert_eq!(world.records[&NodeId(3)].state, RecordState::Clean);
    world.set_view(&[1, 2, 3], true);
    world.advance(WATCHDOG_WAIT_MS);
    assert!(world.controller.must_stay_cut_off(NodeId(3)));
    assert!(!world.sent.iter().any(|(_, one)| matches!(one, ExecutorCommand::GiveWay { .. })));
}

/// Returns a new DC with a storage device, in whose cluster `web` runs on ser3.
fn with_storage(maintenance: bool) -> World {
    let mut world = World::new();
    configure(&mut world, &[WEB, DISK].concat(), true, maintenance);
    world.histories.insert(NodeId(3), vec![record("web", "start", 0, 0, 1)]);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world
}

/// Returns `true` if a plan that unfences ser3 is carried out.
fn is_unfenced(world: &mut World) -> bool {
    let unfencing = cluster_event(1, "stonith", 3)
        .replace("</crm_event>", "<attributes CRM_meta_stonith_action='on'/></crm_event>");
    world.effects.clear();
    world.graphs.push_back(graph(&unfencing));
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(1_000);
    world.effects.iter().any(|one| matches!(one, Effect::Fence { .. }))
}

#[test]
fn a_member_with_running_resources_keeps_its_former_access_while_a_node_is_absent() {
    for (members, had_access) in [(&[1, 3][..], true), (&[1, 3], false), (&[1, 2, 3], true)] {
        let mut world =
            after_maintenance(&[WEB, DISK].concat(), true, record("web", "start", 0, 0, 1));
        world.set_view(members, true);
        world.advance(WATCHDOG_WAIT_MS);
        world.handle(Event::OnceUnfenced(had_access.then_some(NodeId(3)).into_iter().collect()));
        let keeps_access = had_access && members.len() == 2;
        assert_eq!(is_unfenced(&mut world), members.len() == 3);
        assert_eq!(world.controller.must_stay_cut_off(NodeId(3)), !had_access);
        assert_eq!(world.attribute(3, "#node-unfenced").is_some(), keeps_access);
    }
}

#[test]
fn the_unfencing_of_a_node_keeps_no_fencing_of_it_alive() {
    let mut world = with_storage(false);
    is_unfenced(&mut world);
    let keeps = |is_empty: bool| {
        let mut effects = world.effects.iter();
        effects
            .any(|one| matches!(one, Effect::KeepFencings(nodes) if nodes.is_empty() == is_empty))
    };
    assert!(keeps(true) && !keeps(false));
}

#[test]
fn an_active_member_that_lacks_its_unfencing_is_quarantined() {
    let mut world = with_storage(false);
    world.advance(WATCHDOG_WAIT_MS);
    assert!(is_unfenced(&mut world), "its boot was not recorded before");
    world.lead(2);
    world.advance(10);
    assert!(!world.controller.cluster().is_quarantined(NodeId(3)), "it may never be unfenced");
    assert!(!is_unfenced(&mut world) && world.controller.must_stay_cut_off(NodeId(3)));
}

#[test]
fn a_promotion_waits_for_a_probe_that_is_left_to_a_later_plan() {
    let mut world = World::formed();
    let on_other = |action: String| action.replace("web", "other");
    world.graphs.push_back(graph(&on_other(operation(1, "start", 2, 0, &[]))));
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(1_000);
    assert_eq!(world.sent(), ["start other on ser2"]);
    let plan = [
        operation(1, "promote", 1, 0, &[]),
        on_other(operation(2, "stop", 2, 0, &[])),
        operation(3, "monitor", 3, 0, &[2]),
    ];
    world.graphs.push_back(graph(&plan.concat()));
    world.handle(Event::Replan { reason: "test".to_owned() });
    world.advance(1_000);
    assert!(world.graphs.is_empty());
    assert_eq!(world.sent(), [""; 0]);
}

#[test]
fn a_node_that_leaves_while_its_cut_is_being_recorded_is_quarantined_at_its_return() {
    let mut world = with_storage(true);
    world.advance(10);
    world.log = false;
    let boot = Some(world.boot(NodeId(3)));
    world.handle(Event::Fenced { node: NodeId(3), boot, proof: "cut".to_owned() });
    world.log = true;
    leave(&mut world);
    let record = &world.records[&NodeId(3)];
    assert!(record.state == RecordState::Clean && record.may_be_cut_off(), "{record:?}");
}

#[test]
fn an_active_member_that_loses_the_mark_of_its_unfencing_is_quarantined() {
    let mut world = World::new();
    configure(&mut world, &[WEB, DISK].concat(), true, false);
    world.set_view(&[1, 2, 3], true);
    world.lead(1);
    world.advance(WATCHDOG_WAIT_MS);
    for value in [Some("1".to_owned()), None] {
        let name = "#node-unfenced".to_owned();
        world.handle(Event::Attribute(Changed { node: NodeId(3), set: None, name, value }));
    }
    assert!(!is_unfenced(&mut world));
}

#[test]
fn a_mark_that_arrives_after_the_join_ends_the_suspicion_of_a_member() {
    let mut world = with_storage(false);
    world.advance(WATCHDOG_WAIT_MS);
    world.lead(2);
    world.advance(10);
    assert!(world.controller.must_stay_cut_off(NodeId(3)));
    let (name, value) = ("#node-unfenced".to_owned(), Some("1".to_owned()));
    world.handle(Event::Attribute(Changed { node: NodeId(3), set: None, name, value }));
    assert!(!world.controller.must_stay_cut_off(NodeId(3)));
}

#[test]
fn a_node_that_has_asked_to_be_fenced_is_not_recorded_as_stopped() {
    let mut world = with_storage(false);
    let (name, value) = ("terminate".to_owned(), Some("true".to_owned()));
    world.handle(Event::Attribute(Changed { node: NodeId(3), set: None, name, value }));
    world.advance(WATCHDOG_WAIT_MS);
    leave(&mut world);
    assert_eq!(world.records[&NodeId(3)].state, RecordState::Active);
}
