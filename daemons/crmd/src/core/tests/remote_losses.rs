//! Tests of what follows the loss of a remote node, of its router, or of a guest's host.

use model::NodeId;
use model::journal::JournalEvent;

use super::remote_cluster::{Cluster, FAR, GUEST, WEB};
use crate::core::entry::RecordState;
use crate::core::interface::{Cleanup, Duty, Effect, Event};
use crate::core::link::LinkState;
use crate::core::status::{RemoteMark, StatusChange};
use crate::core::waiting::Waiting;

/// The default of `dc-deadtime`.
const DEADTIME_MS: u64 = 20_000;

/// Returns a cluster in which `web` runs on `far`, whose router is ser2.
fn with_remote_node() -> Cluster {
    Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")])
}

/// Returns a cluster in which `web` runs on `inner`, whose host is ser2.
fn with_guest() -> Cluster {
    Cluster::new(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")])
}

fn waiting(cluster: &Cluster) -> Vec<Waiting> {
    cluster.world.controller.waiting(cluster.world.clock())
}

fn is_unaccounted(cluster: &Cluster, name: &str) -> bool {
    waiting(cluster)
        .iter()
        .any(|one| matches!(one, Waiting::UnknownRemoteNode { node, .. } if node.as_str() == name))
}

fn events_of<'a>(cluster: &'a Cluster, name: &str) -> Vec<&'a JournalEvent> {
    let events = cluster.world.effects.iter().filter_map(|effect| {
        if let Effect::Journal(entry) = effect { Some(&entry.what) } else { None }
    });
    let concerns = |event: &&JournalEvent| {
        matches!(event, JournalEvent::Lost { node, .. } | JournalEvent::ConnectionMoved { node, .. }
            if node.as_str() == name)
    };
    events.filter(concerns).collect()
}

fn is_marked_as_awaited(cluster: &Cluster) -> bool {
    let state = cluster.world.controller.section.state_of(cluster.id("far"));
    RemoteMark::Awaited(true).is_on(state.unwrap())
}

fn state_of(cluster: &Cluster, name: &str) -> RecordState {
    cluster.world.records[&cluster.id(name)].state
}

#[test]
fn the_loss_of_a_router_is_only_a_move_of_the_connection() {
    let mut cluster = with_remote_node();
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.run(1_000);
    assert!(waiting(&cluster).iter().any(|one| matches!(one, Waiting::RemoteNode { .. })));
    assert!(is_marked_as_awaited(&cluster));
    cluster.slow.clear();
    cluster.run(2 * DEADTIME_MS);
    let to = cluster.world.controller.router(cluster.id("far")).unwrap();
    let (node, from, to) = ("far".into(), "ser2".into(), format!("ser{to}").into());
    let moved = JournalEvent::ConnectionMoved { node, from, to, cut_off: false };
    assert_eq!(events_of(&cluster, "far"), [&moved]);
    assert!(!is_marked_as_awaited(&cluster) && !cluster.wants_fencing("far"));
    assert!(cluster.sent_like("stop web").is_empty() && cluster.sent_like("start web").is_empty());
}

#[test]
fn a_remote_node_that_no_router_reaches_is_lost_after_dc_deadtime() {
    let mut cluster = with_remote_node();
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster.run(DEADTIME_MS - 1_000);
    assert!(events_of(&cluster, "far").is_empty() && !cluster.wants_fencing("far"));
    cluster.run(3_000);
    let reason = Some("no node has connected to it within dc-deadtime".to_owned());
    let lost = JournalEvent::Lost { node: "far".into(), orderly: false, reason };
    assert_eq!(events_of(&cluster, "far"), [&lost]);
    assert!(cluster.wants_fencing("far") && !is_marked_as_awaited(&cluster));
    assert!(cluster.sent_like("start web").is_empty());
    cluster.confirm_off("far");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web").len(), 1);
}

#[test]
fn a_slow_new_dc_gives_the_attempt_to_connect_the_whole_time() {
    let mut cluster = with_remote_node();
    (cluster.slow, cluster.schedules) = (vec!["start far"], false);
    cluster.lose("ser2");
    cluster.replace_dc();
    cluster.run(2 * DEADTIME_MS);
    cluster.schedules = true;
    cluster.run(DEADTIME_MS - 1_000);
    assert_eq!(cluster.sent_like("start far").len(), 1);
    assert!(!cluster.wants_fencing("far"));
    cluster.run(3_000);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_remote_node_is_not_fenced_for_the_time_in_which_the_scheduler_fails() {
    let mut cluster = with_remote_node();
    cluster.schedules = false;
    cluster.lose("ser2");
    for _ in 0..2 {
        let plan = cluster.world.plan_requests.last().unwrap().0;
        cluster.world.handle(Event::PlanFailed { plan, reason: "no memory".to_owned() });
        cluster.run(2 * DEADTIME_MS);
    }
    cluster.schedules = true;
    cluster.run(1_000);
    assert!(cluster.world.controller.router(cluster.id("far")).is_some());
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn a_lost_node_that_is_removed_holds_starts_until_it_is_confirmed_off() {
    let plain_vm = WEB.replace("web", "vm");
    for (mut cluster, name, rest) in
        [(with_remote_node(), "far", ""), (with_guest(), "inner", plain_vm.as_str())]
    {
        // The DC has no history of the connection, so the scheduler has never heard of the node.
        cluster.schedules = false;
        cluster.fail_link(name);
        cluster.configure(&[rest, WEB], &[("vm", "ser2")][..usize::from(!rest.is_empty())]);
        cluster.forget_connection(name);
        cluster.schedules = true;
        cluster.run(2 * DEADTIME_MS);
        assert!(cluster.sent_like("start web").is_empty(), "{name}: {:?}", cluster.sent);
        assert!(is_unaccounted(&cluster, name));
        cluster.confirm_off(name);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("start web").len(), 1, "{name}");
    }
}

#[test]
fn an_unmanaged_node_without_a_connection_or_a_history_holds_starts() {
    let meta = "<meta_attributes id='u'><nvpair id='v' name='is-managed' value='false'/>\
        </meta_attributes></primitive>";
    for (mut cluster, name, own) in [
        (with_remote_node(), "far", FAR.replace("/>", &format!(">{meta}"))),
        (with_guest(), "inner", GUEST.replace("</primitive>", meta)),
    ] {
        cluster.configure(&[&own, WEB], &[("web", name)]);
        cluster.run(1_000);
        cluster.forget_connection(name);
        let forget = StatusChange::ForgetHistory { node: cluster.id(name) };
        cluster.world.controller.emit(forget, &mut Vec::new());
        cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        cluster.run(2 * DEADTIME_MS);
        assert!(cluster.sent_like("start web").is_empty(), "{name}: {:?}", cluster.sent);
        assert!(is_unaccounted(&cluster, name));
    }
}

#[test]
fn a_connected_node_that_is_removed_holds_nothing() {
    let plain_vm = WEB.replace("web", "vm");
    for (mut cluster, rest) in [(with_remote_node(), ""), (with_guest(), plain_vm.as_str())] {
        // `pcs` first disables the connection, or moves the resources away.
        let own = if rest.is_empty() { FAR } else { GUEST };
        cluster.configure(&[own, WEB], &[("web", "ser3")]);
        cluster.run(1_000);
        cluster.configure(&[rest, WEB], &[("web", "ser1")]);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("start web"), ["start web on ser3", "start web on ser1"]);
        assert_eq!(waiting(&cluster), []);
    }
}

#[test]
fn a_guest_is_off_with_its_host() {
    let mut cluster = with_guest();
    (cluster.schedules, cluster.slow) = (false, vec!["start vm"]);
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    assert_eq!(state_of(&cluster, "inner"), RecordState::Fenced);
}

/// Returns a cluster in which the guest is at `step` of its migration from ser2 to ser3.
fn with_migrating_guest(step: &'static str) -> Cluster {
    let mut cluster = with_guest();
    cluster.slow = vec![step];
    cluster.configure(&[GUEST, WEB], &[("vm", "ser3"), ("web", "inner")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like(step).len(), 1, "{:?}", cluster.sent);
    cluster
}

#[test]
fn a_guest_migrates_with_its_connection_and_its_resources_even_across_plans() {
    for step in ["migrate_to vm", "migrate_from vm", "stop vm"] {
        let mut cluster = with_migrating_guest(step);
        cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        cluster.run(1_000);
        cluster.slow.clear();
        cluster.run(1_000);
        cluster.sent.sort();
        assert_eq!(cluster.sent_like("st"), ["stop inner on ser2", "stop vm on ser2"], "{step}");
        assert_eq!(cluster.world.controller.router(cluster.id("inner")), Some(cluster.id("ser3")));
    }
}

#[test]
fn a_migrating_guest_is_off_only_when_it_is_stopped_on_the_target_too() {
    for step in ["migrate_to vm", "migrate_from vm"] {
        let mut cluster = with_migrating_guest(step);
        cluster.slow.extend(["stop vm", "start vm"]);
        cluster.lose("ser2");
        cluster.run(1_000);
        cluster.confirm_off("ser2");
        cluster.slow.remove(0);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("stop vm"), ["stop vm on ser3"], "{step}");
        assert_eq!(state_of(&cluster, "inner"), RecordState::Active, "{step}");
        cluster.slow.remove(0);
        cluster.run(1_000);
        assert_eq!(state_of(&cluster, "inner"), RecordState::Fenced, "{step}");
        assert_eq!(cluster.sent_like("start vm"), ["start vm on ser3"], "{step}");
    }
}

#[test]
fn a_cleanup_keeps_the_history_of_what_carries_a_connected_node() {
    for (mut cluster, name, resource) in [
        (with_remote_node(), "far", "far"),
        (with_guest(), "inner", "inner"),
        (with_guest(), "inner", "vm"),
    ] {
        let resource = Some(resource.into());
        cluster.world.handle(Event::Cleanup(Cleanup { resource, ..Cleanup::default() }));
        cluster.run(1_000);
        let only_probes_elsewhere =
            |sent: &String| sent.starts_with("monitor") && !sent.ends_with("ser2");
        assert!(cluster.sent.iter().all(only_probes_elsewhere), "{:?}", cluster.sent);
        assert!(!cluster.wants_fencing(name));
        assert_eq!(state_of(&cluster, name), RecordState::Active);
    }
}

#[test]
fn a_refresh_does_not_hide_a_resource_on_a_disabled_remote_node_whose_router_is_cut_off() {
    let mut cluster = with_remote_node();
    let (router, proof) = (cluster.id("ser2"), "cut off".to_owned());
    let boot = Some(cluster.world.boot(router));
    let role = super::remote_cluster::meta_attributes("far", &[("target-role", "Stopped")]);
    let disabled = FAR.replace("/>", &format!(">{role}</primitive>"));
    cluster.configure(&[&disabled, WEB], &[("far", "ser2")]);
    cluster.world.handle(Event::Fenced { node: router, boot, proof });
    let resource = Some("web".into());
    cluster.world.handle(Event::Cleanup(Cleanup { resource, ..Cleanup::default() }));
    cluster.run(2_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_guest_on_a_lost_host_does_not_make_fencings_serial() {
    let mut cluster = with_guest();
    cluster.world.set_view(&[1], true);
    cluster.run(1_000);
    assert_eq!(crate::core::testing::fence_requests(&cluster.world).len(), 2);
}

#[test]
fn a_cleanup_during_a_migration_ends_no_node() {
    for (step, own, name) in [
        ("migrate_to far", FAR, "far"),
        ("migrate_from far", FAR, "far"),
        ("migrate_to vm", GUEST, "inner"),
        ("migrate_from vm", GUEST, "inner"),
    ] {
        let resource = step.split_once(' ').unwrap().1;
        let mut cluster = Cluster::new(&[own, WEB], &[(resource, "ser2"), ("web", name)]);
        cluster.slow = vec![step];
        cluster.configure(&[own, WEB], &[(resource, "ser3"), ("web", name)]);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like(step).len(), 1);
        let cleanup = Cleanup { resource: Some(resource.into()), ..Cleanup::default() };
        cluster.world.handle(Event::Cleanup(cleanup));
        cluster.run(1_000);
        cluster.slow.clear();
        cluster.run(1_000);
        let touches = |sent: &String| sent.contains(" web ") || sent.starts_with("start");
        assert!(!cluster.sent.iter().any(touches), "{step}: {:?}", cluster.sent);
        assert!(!cluster.wants_fencing(name), "{step}");
        assert_eq!(state_of(&cluster, name), RecordState::Active, "{step}");
    }
}

#[test]
fn a_successful_monitor_or_probe_of_a_lost_connection_does_not_cancel_the_fencing() {
    let monitor =
        "><operations><op id='o' name='monitor' interval='60s'/></operations></primitive>";
    let far = FAR.replace("/>", monitor);
    for cleans_up_again in [false, true] {
        let mut cluster = Cluster::new(&[&far, WEB], &[("far", "ser2"), ("web", "far")]);
        let cleanup =
            Event::Cleanup(Cleanup { resource: Some("far".into()), ..Cleanup::default() });
        cluster.world.handle(cleanup.clone());
        cluster.run(9_000);
        cluster.slow = vec!["start far"];
        cluster.fail_link("far");
        cluster.run(9_000);
        if cleans_up_again {
            cluster.world.handle(cleanup);
        } else {
            // After a cleanup, the executor reports the next run although its result is the same.
            let history = &cluster.world.histories[&cluster.id("ser2")];
            let mut record = history.iter().find(|one| one.interval_ms > 0).unwrap().clone();
            record.last_rc_change = cluster.world.clock().wall;
            cluster.world.report(2, record);
        }
        cluster.run(1_000);
        let kept = cluster.world.effects.iter().rev().find_map(|effect| {
            if let Effect::KeepFencings(nodes) = effect { Some(nodes) } else { None }
        });
        assert!(kept.unwrap().contains(&cluster.id("far")), "{cleans_up_again}");
        assert!(cluster.sent_like("start web").is_empty(), "{cleans_up_again}");
        cluster.confirm_off("far");
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("stop far"), ["stop far on ser2"], "{cleans_up_again}");
    }
}

#[test]
fn a_link_that_fails_before_the_first_monitor_is_stopped_once() {
    for clock_error_ms in [-2_000, 0, 2_000] {
        let mut cluster = Cluster::empty();
        cluster.clock_error_ms = clock_error_ms;
        cluster.configure(&[FAR], &[("far", "ser2")]);
        cluster.run(100);
        // The connection starts elsewhere, so the stop stays its last operation on ser2.
        (cluster.schedules, cluster.slow) = (false, vec!["start far"]);
        cluster.fail_link("far");
        cluster.configure(&[FAR], &[("far", "ser3")]);
        cluster.schedules = true;
        cluster.run(200);
        assert!(cluster.wants_fencing("far"), "{clock_error_ms}");
        cluster.confirm_off("far");
        cluster.run(100);
        cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
        cluster.slow.clear();
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("stop far"), ["stop far on ser2"], "{clock_error_ms}");
    }
}

#[test]
fn a_start_in_a_bundle_runs_once_although_a_new_plan_notifies_its_replica() {
    let bundle = "<bundle id='pod'><podman image='i' replicas='2'/><network control-port='3122'/>\
        <primitive id='db' class='ocf' provider='test' type='Dummy'><meta_attributes id='m'>\
        <nvpair id='n' name='notify' value='true'/></meta_attributes></primitive></bundle>";
    let mut cluster = Cluster::empty();
    cluster.slow = vec!["start db on pod-0"];
    cluster.configure(&[bundle], &[]);
    cluster.run(1_000);
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.run(1_000);
    cluster.slow.clear();
    cluster.run(1_000);
    let starts = ["start db on pod-0", "start db on pod-1"];
    assert_eq!(cluster.sent_like("start db"), starts, "{:?}", cluster.sent);
}

/// Returns a cluster in which `web` runs in a guest whose executor has just lost its history.
fn unprobed_guest() -> Cluster {
    let mut cluster = Cluster::empty();
    cluster.constraints = "<rsc_location id='l' rsc='web' node='inner' score='100'/>".to_owned();
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2")]);
    cluster.run(2_000);
    assert!(cluster.active.contains(&("inner".to_owned(), "web".to_owned())));
    cluster.sent.clear();
    cluster.queued.push("monitor web");
    cluster.restart_executor("inner");
    cluster.run(200);
    cluster
}

#[test]
fn a_guest_that_leaves_before_it_is_probed_stops_its_resources_first() {
    let mut cluster = unprobed_guest();
    cluster.ask_to_leave("inner");
    assert_eq!(cluster.next_calls(), "");
    assert!(cluster.release().starts_with("stop web on inner"));
}

#[test]
fn a_guest_that_is_disabled_before_it_is_probed_is_not_recorded_as_empty() {
    let mut cluster = unprobed_guest();
    let node = cluster.id("inner");
    cluster.world.report(node.0, crate::core::testing::record("other", "stop", 0, 0, 90));
    cluster.slow.push("stop vm");
    let disabled = GUEST.replace(
        "<nvpair id='n'",
        "<nvpair id='r' name='target-role' value='Stopped'/><nvpair id='n'",
    );
    cluster.configure(&[&disabled, WEB], &[("vm", "ser2")]);
    let calls = cluster.next_calls();
    assert!(calls.contains("stop vm") && !calls.contains("start web"), "{calls}");
    assert!(cluster.release().contains("start web"));
}

#[test]
fn starts_wait_for_the_stop_of_an_unprobed_guest_while_that_is_deferred() {
    let mut cluster = unprobed_guest();
    cluster.slow.push("monitor vm");
    let (node, resource) = (Some(NodeId(1)), Some("vm".into()));
    cluster.world.handle(Event::Cleanup(Cleanup { node, resource, ..Cleanup::default() }));
    cluster.run(100);
    let disabled = GUEST.replace(
        "<nvpair id='n'",
        "<nvpair id='r' name='target-role' value='Stopped'/><nvpair id='n'",
    );
    cluster.slow.push("stop vm");
    cluster.configure(&[&disabled, WEB], &[("vm", "ser2")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
}

#[test]
fn without_quorum_a_connected_remote_node_stops_its_resources_despite_a_failed_connection() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser1"), ("web", "far")]);
    cluster.schedules = false;
    cluster.world.handle(Event::Fail { node: NodeId(1), resource: "far".into() });
    cluster.world.set_view(&[1], false);
    let (generation, term) = (model::Generation(1), model::Term(1));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.schedules = true;
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
}

#[test]
fn nothing_starts_before_the_resource_of_a_guest_without_a_connection_is_probed() {
    let mut cluster = unprobed_guest();
    cluster.release();
    cluster.schedules = false;
    cluster.forget_status();
    for history in cluster.world.histories.values_mut() {
        history.retain(|record| record.resource.as_str() != "vm");
    }
    cluster.forget_connection("inner");
    cluster.constraints.clear();
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", "ser3")]);
    (cluster.schedules, cluster.slow) = (true, vec!["monitor vm on ser2"]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
}

#[test]
fn without_fencing_nothing_starts_before_a_connected_guest_is_probed_on_its_host() {
    let mut cluster = with_guest();
    cluster.properties = vec![("stonith-enabled", "false")];
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")]);
    cluster.next_calls();
    (cluster.schedules, cluster.slow) = (false, vec!["monitor vm on ser2"]);
    cluster.sent.clear();
    cluster.world.histories.insert(NodeId(2), Vec::new());
    cluster.world.executors.insert(NodeId(2), model::ExecutorId(22));
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", "ser3")]);
    cluster.replace_dc();
    cluster.schedules = true;
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("monitor vm on ser2").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
}

#[test]
fn a_connection_that_a_lost_router_has_displaced_is_started_again() {
    let mut cluster = with_remote_node();
    cluster.set_link_state("far", LinkState::Displaced);
    assert_eq!(cluster.next_calls(), "start far on ser2");
    cluster.run(2 * DEADTIME_MS);
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn the_first_attempt_to_connect_outlasts_a_short_deadtime() {
    let mut cluster = with_remote_node();
    cluster.properties = vec![("dc-deadtime", "1s")];
    cluster.configure(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.run(4_500);
    assert!(!cluster.wants_fencing("far"));
    cluster.run(1_500);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_guest_without_a_history_on_a_stopped_host_holds_starts() {
    let mut cluster = with_guest();
    cluster.leave_running("vm");
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.sent_like("start web").is_empty(), "{:?}", cluster.sent);
    assert!(is_unaccounted(&cluster, "inner"));
    cluster.confirm_off("ser2");
    cluster.run(2_000);
    assert_eq!(cluster.sent_like("start vm"), ["start vm on ser1"]);
}

#[test]
fn a_guest_whose_leave_request_overtakes_its_blank_history_is_probed_first() {
    let mut cluster = with_guest();
    cluster.schedules = false;
    cluster.ask_to_leave("inner");
    let node = cluster.id("inner");
    cluster.world.histories.insert(node, Vec::new());
    cluster.world.handle(Event::Reconnected { node });
    cluster.schedules = true;
    let calls = cluster.next_calls();
    assert!(calls.starts_with("stop web on inner"), "{calls}");
}

#[test]
fn nothing_starts_until_a_guest_that_was_not_probed_has_stopped() {
    let mut cluster = with_guest();
    cluster.properties = vec![("stonith-enabled", "false")];
    let disabled = "<nvpair id='off' name='target-role' value='Stopped'/></meta_attributes>";
    cluster.schedules = false;
    cluster.configure(&[&GUEST.replace("</meta_attributes>", disabled), WEB], &[]);
    cluster.restart_executor("inner");
    (cluster.schedules, cluster.slow) = (true, vec!["stop vm"]);
    assert_eq!(cluster.next_calls(), "stop inner on ser2, stop vm on ser2");
    assert!(cluster.release().starts_with("start web"));
}

#[test]
fn a_disabled_remote_node_is_not_fenced_when_the_executor_of_its_router_restarts() {
    let mut cluster = with_remote_node();
    cluster.slow = vec!["stop web"];
    let role = super::remote_cluster::meta_attributes("far", &[("target-role", "Stopped")]);
    let disabled = FAR.replace("/>", &format!(">{role}</primitive>"));
    cluster.configure(&[&disabled, WEB], &[("far", "ser2")]);
    cluster.run(1_000);
    cluster.world.histories.insert(cluster.id("ser2"), Vec::new());
    cluster.replace_dc();
    cluster.run(1_000);
    cluster.release();
    assert!(!cluster.wants_fencing("far"));
    assert!(cluster.active.iter().any(|(node, id)| id == "web" && node != "far"));
}

#[test]
fn a_refresh_waits_for_a_running_stop() {
    let mut cluster = with_guest();
    cluster.slow = vec!["stop web"];
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", "ser3")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop web").len(), 1);
    let resource = Some("web".into());
    cluster.world.handle(Event::Cleanup(Cleanup { resource, ..Cleanup::default() }));
    assert!(crate::core::is_active(cluster.world.controller.status(), cluster.id("inner"), "web"));
}

#[test]
fn a_remote_node_that_cannot_be_fenced_is_connected_once_that_is_possible() {
    let mut cluster = with_remote_node();
    cluster.schedules = false;
    cluster.constraints = "<rsc_ticket id='t' rsc='far' ticket='site'/>".to_owned();
    cluster.configure(&[FAR, WEB], &[]);
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    cluster.schedules = true;
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.wants_fencing("far"));
    cluster.constraints.clear();
    cluster.configure(&[FAR, WEB], &[("web", "far")]);
    cluster.run(1_000);
    let node = cluster.id("far");
    let (boot, reason) = (cluster.world.boot(node), "it has no device".to_owned());
    cluster.world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("start far").len(), 1);
}

#[test]
fn a_discarded_plan_does_not_count_a_guest_as_probed() {
    let mut cluster = with_guest();
    cluster.schedules = false;
    cluster.world.handle(Event::Replan { reason: "a test".to_owned() });
    cluster.run(200);
    cluster.queued.push("monitor web");
    cluster.restart_executor("inner");
    cluster.schedules = true;
    cluster.run(200);
    cluster.ask_to_leave("inner");
    assert_eq!(cluster.next_calls(), "");
    assert!(cluster.release().starts_with("stop web on inner"));
}

#[test]
fn a_stop_for_lost_quorum_does_not_wait_for_a_remote_node_that_is_gone() {
    let mut cluster = with_remote_node();
    cluster.slow.push("stop web on far");
    cluster.world.set_view(&[1, 2], false);
    let (generation, term) = (model::Generation(1), model::Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.run(5_000);
    assert_eq!(cluster.sent_like("stop far"), [""; 0]);
    cluster.break_link("far");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop far"), ["stop far on ser2"]);
}

#[test]
fn if_quorum_is_ignored_the_last_fencing_starts_nothing_beside_a_disabled_remote_node() {
    let role = super::remote_cluster::meta_attributes("far", &[("target-role", "Stopped")]);
    let disabled = FAR.replace("/>", &format!(">{role}</primitive>"));
    let mut cluster = Cluster::empty();
    cluster.properties = vec![("no-quorum-policy", "ignore")];
    cluster.configure(&[&disabled, WEB], &[("web", "ser2")]);
    cluster.run(1_000);
    cluster.sent.clear();
    cluster.forget_status();
    cluster.world.set_view(&[1, 3], false);
    let (generation, term) = (model::Generation(1), model::Term(2));
    cluster.world.handle(Event::TakeOver { duty: Duty::Coordinator, generation, term });
    cluster.world.handle(Event::Unproven([NodeId(2)].into()));
    cluster.run(1_000);
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    cluster.world.handle(Event::Unproven([].into()));
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.wants_fencing("far"));
    // A node that has outlived that fencing may have used the next boot.
    let proof = "it is off".to_owned();
    cluster.world.handle(Event::Fenced { node: cluster.id("far"), boot: None, proof });
    cluster.world.effects.clear();
    cluster.run(2 * DEADTIME_MS);
    assert!(!cluster.wants_fencing("far"));
    cluster.world.handle(Event::DoubtedNodeEnded(NodeId(2)));
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn the_end_of_maintenance_starts_nothing_beside_a_missing_remote_node() {
    let role = super::remote_cluster::meta_attributes("far", &[("target-role", "Stopped")]);
    let disabled = FAR.replace("/>", &format!(">{role}</primitive>"));
    let mut cluster = with_remote_node();
    cluster.properties = vec![("maintenance-mode", "true")];
    cluster.configure(&[&disabled, WEB], &[("web", "ser2")]);
    cluster.run(1_000);
    cluster.close_link("far");
    cluster.world.histories.values_mut().for_each(Vec::clear);
    // The result of the device's start follows the plan before any other event.
    cluster.active.retain(|(_, id)| id == "web");
    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(1_000);
    let node = cluster.world.controller.remote_id("far").unwrap();
    let mark = crate::core::status::RemoteMark::Maintenance(true);
    cluster
        .world
        .controller
        .emit(crate::core::status::StatusChange::Remote { node, mark }, &mut Vec::new());
    cluster.sent.clear();
    cluster.properties.clear();
    cluster.slow.push("start far");
    cluster.configure(&[&disabled, WEB], &[("web", "ser2")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start far").len(), 1);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    cluster.run(2 * DEADTIME_MS);
    cluster.fail("start far");
    cluster.run(1_000);
    assert!(cluster.wants_fencing("far"));
}

#[test]
fn a_remote_node_is_not_fenced_while_its_connection_waits_for_a_silent_member() {
    let mut cluster = with_remote_node();
    cluster.world.histories.remove(&NodeId(2));
    cluster.close_link("far");
    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(2 * DEADTIME_MS);
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.sent);
}

/// Returns a cluster whose new DC cannot fence ser2, which was the router of `far`.
fn with_unfenced_router() -> Cluster {
    let mut cluster = with_remote_node();
    cluster.schedules = false;
    cluster.lose("ser2");
    cluster.forget_status();
    cluster.replace_dc();
    cluster.schedules = true;
    fail_to_fence_router(&mut cluster);
    cluster
}

fn fail_to_fence_router(cluster: &mut Cluster) {
    let node = NodeId(2);
    for _ in 0..5 {
        cluster.run(DEADTIME_MS / 2);
        let (boot, reason) = (cluster.world.boot(node), "the device fails".to_owned());
        cluster.world.handle(Event::FencingFailed { node, boot, ends_boot: true, reason });
    }
}

#[test]
fn a_stop_of_all_nodes_waits_for_a_fencing_that_fails_and_spares_the_remote_node() {
    let mut cluster = with_unfenced_router();
    for node in [NodeId(1), NodeId(3)] {
        cluster.world.handle(Event::LeaveAsked { node });
    }
    fail_to_fence_router(&mut cluster);
    assert!(!cluster.wants_fencing("far"));
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start far").len(), 1);
    assert_eq!(cluster.sent_like("stop web"), ["stop web on far"]);
}

#[test]
fn a_remote_node_is_not_fenced_while_its_connection_waits_for_a_fencing_that_fails() {
    let mut cluster = with_unfenced_router();
    assert!(cluster.wants_fencing("ser2") && !cluster.wants_fencing("far"));
    assert!(!waiting(&cluster).iter().any(|one| matches!(one, Waiting::RemoteNode { .. })));
    assert_eq!(cluster.sent_like("start far"), [""; 0]);
    cluster.confirm_off("ser2");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start far").len(), 1);
    assert!(!cluster.wants_fencing("far"));
}

#[test]
fn the_attempt_of_a_router_that_does_not_respond_does_not_count() {
    let mut cluster = with_remote_node();
    cluster.slow = vec!["start far"];
    cluster.lose("ser2");
    cluster.run(500);
    let router = cluster.sent_like("start far on")[0].rsplit(' ').next().unwrap().to_owned();
    cluster.world.histories.remove(&cluster.id(&router));
    cluster.run(2 * DEADTIME_MS);
    assert!(!cluster.wants_fencing("far"), "{:?}", cluster.sent);
}

#[test]
fn a_guest_whose_resource_is_stopping_is_not_awaited() {
    let mut cluster = with_guest();
    cluster.slow.push("stop vm");
    cluster.fail_link("inner");
    cluster.run(5_000);
    assert!(!cluster.sent_like("stop vm").is_empty());
    let waits = waiting(&cluster);
    assert!(!waits.iter().any(|one| matches!(one, Waiting::RemoteNode { .. })), "{waits:?}");
}
