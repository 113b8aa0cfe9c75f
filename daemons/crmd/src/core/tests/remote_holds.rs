//! Tests of which resources wait for a guest that boots, or for a remote node without a connection.

use std::sync::Arc;

use cib::Element;
use model::{Generation, NodeId, Term};

use super::remote_cluster::{Cluster, FAR, GUEST, WEB, meta_attributes, primitive};
use crate::core::attributes::Changed;
use crate::core::interface::{Event, UnknownContents};
use crate::core::waiting::Waiting;

const APP: &str = "<primitive id='app' class='ocf' provider='test' type='Dummy'/>";
const APP_MOVES: &str = "stop app on ser3, start app on ser1";

fn ban(resource: &str, node: &str) -> String {
    format!("<rsc_location id='ban' rsc='{resource}' node='{node}' score='-INFINITY'/>")
}

fn listed(cluster: &Cluster) -> Option<Vec<&str>> {
    let inventory = cluster.world.records[&cluster.id("far")].inventory.as_ref()?;
    Some(inventory.resources().collect())
}

/// Returns the resources that the status names as waiting for a remote node.
fn named_as_waiting(cluster: &Cluster) -> Vec<String> {
    let mut names = Vec::new();
    for wait in cluster.world.controller.waiting(cluster.world.clock()) {
        if let Waiting::RemoteNode { waiting, .. } | Waiting::UnknownRemoteNode { waiting, .. } =
            wait
        {
            names.extend(waiting.iter().map(ToString::to_string));
        }
    }
    names
}

#[test]
fn a_booting_guest_delays_no_move_between_other_nodes() {
    for has_new_dc in [false, true] {
        let mut cluster = Cluster::new(&[APP], &[("app", "ser3")]);
        cluster.slow.push("start inner");
        cluster.configure(&[GUEST, APP], &[("vm", "ser2"), ("app", "ser3")]);
        assert_eq!(cluster.next_calls(), "start vm on ser2, start inner on ser2");
        if has_new_dc {
            cluster.replace_dc();
        }
        cluster.configure(&[GUEST, APP], &[("vm", "ser2"), ("app", "ser1")]);
        assert_eq!(cluster.next_calls(), APP_MOVES);
        cluster.slow.clear();
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("monitor app"), ["monitor app on inner"]);
    }
}

#[test]
fn a_guest_that_was_found_running_is_probed_before_a_start_elsewhere() {
    let mut cluster = Cluster::empty();
    cluster.active.insert(("ser2".to_owned(), "vm".to_owned()));
    cluster.slow.extend(["start inner", "monitor app"]);
    cluster.configure(&[GUEST, APP], &[("vm", "ser2"), ("app", "ser3")]);
    cluster.run(1_000);
    cluster.slow.pop();
    assert_eq!(cluster.next_calls(), "start inner on ser2");
    assert_eq!(cluster.release(), "start app on ser3");
}

#[test]
fn what_follows_a_resource_to_a_booting_guest_runs_until_it_fails() {
    let app = primitive("app", &[]);
    let mut cluster = Cluster::empty();
    cluster.constraints = "<rsc_order id='then' first='web' then='app'/>".to_owned();
    cluster.configure(&[WEB, &app], &[("web", "ser3"), ("app", "ser1")]);
    cluster.next_calls();
    cluster.slow.push("start inner");
    cluster.configure(&[GUEST, WEB, &app], &[("vm", "ser2"), ("web", "inner"), ("app", "ser1")]);
    assert_eq!(cluster.next_calls(), "start vm on ser2, start inner on ser2");
    cluster.crash("app", "ser1");
    assert_eq!(cluster.next_calls(), "stop app on ser1");
    assert_eq!(cluster.release(), "stop web on ser3, start web on inner, start app on ser1");
}

#[test]
fn nothing_migrates_to_a_guest_before_it_has_connected() {
    let web = primitive("web", &[("allow-migrate", "true")]);
    let mut cluster = Cluster::new(&[&web], &[("web", "ser3")]);
    cluster.slow.push("start inner");
    cluster.configure(&[GUEST, &web], &[("vm", "ser2"), ("web", "inner")]);
    assert_eq!(cluster.next_calls(), "start vm on ser2, start inner on ser2");
    assert!(cluster.release().starts_with("migrate_to web on ser3"));
}

/// Returns a cluster in which `web` runs on `far`, whose router is ser2, and `app` runs on ser3.
fn with_remote_node() -> Cluster {
    Cluster::new(&[FAR, WEB, APP], &[("far", "ser2"), ("web", "far"), ("app", "ser3")])
}

/// Returns that cluster after the loss of ser2, with a DC in `term` that is connecting to `far`.
fn with_missing_node(term: u64, forgets_status: bool) -> Cluster {
    lose_router(with_remote_node(), term, forgets_status)
}

fn lose_router(mut cluster: Cluster, term: u64, forgets_status: bool) -> Cluster {
    (cluster.slow, cluster.schedules) = (vec!["start far"], false);
    cluster.lose("ser2");
    cluster.confirm_off("ser2");
    if forgets_status {
        cluster.forget_status();
    }
    cluster.world.lead(term);
    cluster.schedules = true;
    assert!(cluster.next_calls().starts_with("start far"));
    cluster
}

fn move_app(cluster: &mut Cluster) -> String {
    cluster.configure(&[FAR, WEB, APP], &[("web", "far"), ("app", "ser1")]);
    cluster.next_calls()
}

#[test]
fn a_resource_that_prefers_a_missing_node_starts_elsewhere_after_a_few_seconds() {
    let mut cluster = with_missing_node(2, false);
    let new = primitive("new", &[]);
    let homes = [("web", "far"), ("app", "ser3"), ("new", "far")];
    cluster.configure(&[FAR, WEB, APP, &new], &homes);
    cluster.run(3_000);
    assert!(cluster.sent_like("start new").is_empty());
    cluster.run(3_000);
    assert_eq!(cluster.sent_like("start new"), ["start new on ser1"]);
    assert_eq!(cluster.release(), "start new on ser1, stop new on ser1, start new on far");
}

#[test]
fn a_missing_node_delays_no_resource_that_was_never_started_there() {
    for forgets_status in [false, true] {
        let mut cluster = with_missing_node(2, forgets_status);
        assert_eq!(move_app(&mut cluster), APP_MOVES, "{forgets_status}");
    }
}

#[test]
fn a_connected_node_that_has_not_reported_to_a_new_dc_delays_only_what_could_be_active_there() {
    for (term, moves) in [(2, APP_MOVES), (5, "")] {
        let mut cluster = with_remote_node();
        let far = cluster.id("far");
        cluster.world.histories.remove(&far);
        cluster.forget_status();
        cluster.world.lead(term);
        cluster.run(2_000);
        assert_eq!(cluster.world.controller.unknown_members().collect::<Vec<_>>(), [far]);
        cluster.configure(&[FAR, WEB, APP], &[("web", "ser1"), ("app", "ser1"), ("far", "ser2")]);
        let calls = cluster.next_calls();
        assert_eq!(calls, moves, "term {term}");
    }
}

#[test]
fn a_list_outlasts_an_election_of_several_rounds_unless_another_dc_may_have_acted() {
    for (previous, term, calls) in [(1, 4, APP_MOVES), (2, 4, ""), (1, 3, "")] {
        let mut cluster = with_remote_node();
        let (generation, previous, term) = (Generation(1), Term(previous), Term(term));
        cluster.world.handle(Event::VacantTerms { generation, previous, term });
        let mut cluster = lose_router(cluster, 4, false);
        assert_eq!(move_app(&mut cluster), calls, "{previous:?} to {term:?}");
    }
}

#[test]
fn a_new_ban_does_not_show_that_a_resource_has_left_a_missing_node() {
    let mut cluster = with_missing_node(2, true);
    cluster.constraints = ban("web", "far");
    cluster.configure(&[FAR, WEB, APP], &[("web", "ser1"), ("app", "ser3")]);
    assert_eq!(cluster.next_calls(), "");
    assert_eq!(named_as_waiting(&cluster), ["web"]);
    assert_eq!(cluster.release(), "stop web on far, start web on ser1");
}

#[test]
fn after_an_unknown_dc_a_move_waits_as_a_whole_unless_the_resource_must_leave() {
    let mut cluster = with_missing_node(3, false);
    assert_eq!(move_app(&mut cluster), "");
    assert_eq!(named_as_waiting(&cluster), ["app"]);
    cluster.constraints = ban("app", "ser3");
    assert_eq!(move_app(&mut cluster), "stop app on ser3");
    assert_eq!(cluster.release(), "start app on ser1");
}

#[test]
fn a_missing_node_delays_everything_once_another_partition_may_have_used_it() {
    let mut cluster = with_missing_node(2, false);
    cluster.world.handle(Event::DoubtedNodeEnded(NodeId(2)));
    assert_eq!(move_app(&mut cluster), "");
}

/// Returns a cluster whose DC in `term` has given up connecting to `far`, and waits for its fencing.
fn with_overdue_node(term: u64) -> Cluster {
    let mut cluster = with_missing_node(term, false);
    cluster.run(25_000);
    assert!(cluster.wants_fencing("far"));
    cluster.sent.clear();
    cluster
}

#[test]
fn the_fencing_of_a_remote_node_delays_only_what_could_be_active_there() {
    let mut with_failed_link = with_remote_node();
    with_failed_link.fail_link("far");
    with_failed_link.run(1_000);
    assert!(with_failed_link.wants_fencing("far"));
    with_failed_link.sent.clear();
    for mut cluster in [with_overdue_node(2), with_failed_link] {
        let calls = move_app(&mut cluster);
        assert!(calls.contains("start app on ser1"), "{calls}");
        assert!(!calls.contains("start web") && !calls.contains("start far"), "{calls}");
    }
}

#[test]
fn the_fencing_of_a_remote_node_delays_relatives_and_replacements() {
    let mut cluster = with_overdue_node(2);
    cluster.constraints = "<rsc_colocation id='c' rsc='app' with-rsc='web' score='1'/>".to_owned();
    assert!(!move_app(&mut cluster).contains("start app"));

    let mut cluster = with_overdue_node(2);
    cluster.configure(&[FAR, &WEB.replace("web", "new"), APP], &[("app", "ser3")]);
    assert!(!cluster.next_calls().contains("start new"));
}

#[test]
fn the_fencing_of_a_remote_node_without_a_list_delays_everything() {
    assert!(!move_app(&mut with_overdue_node(3)).contains("start app"));

    let mut cluster = with_overdue_node(2);
    cluster.slow.push("stop app");
    assert!(move_app(&mut cluster).contains("stop app on ser3"));
    cluster.world.handle(Event::DoubtedNodeEnded(NodeId(2)));
    cluster.slow.pop();
    assert!(!cluster.next_calls().contains("start app"));
}

#[test]
fn a_fencing_that_delays_all_starts_says_why() {
    let cause = |cluster: &Cluster| {
        let mut waits = cluster.world.controller.waiting(cluster.world.clock()).into_iter();
        let cause = waits.find_map(|wait| {
            let Waiting::Fencing { node, progress } = wait else { return None };
            (node.as_str() == "far").then_some(progress.delays_all)
        });
        cause.unwrap()
    };
    assert_eq!(cause(&with_overdue_node(3)), Some(UnknownContents::NoList));

    let mut cluster = with_overdue_node(2);
    assert_eq!(cause(&cluster), None);
    cluster.configure(&[FAR, &WEB.replace("web", "new"), APP], &[("app", "ser3")]);
    cluster.next_calls();
    assert_eq!(cause(&cluster), Some(UnknownContents::DeletedResource));
}

/// Returns a cluster in which `web` runs in a guest on ser2 that stops slowly, and `app` on ser3.
fn with_slow_guest(app: &str) -> Cluster {
    let homes = [("vm", "ser2"), ("web", "inner"), ("app", "ser3")];
    let mut cluster = Cluster::new(&[GUEST, WEB, app], &homes);
    cluster.slow.push("stop vm");
    cluster
}

#[test]
fn the_fencing_of_a_guest_delays_only_what_could_be_active_there() {
    for is_connected in [false, true] {
        let mut cluster = with_slow_guest(APP);
        if is_connected {
            cluster.world.handle(Event::Fail { node: NodeId(2), resource: "vm".into() });
        } else {
            cluster.fail_link("inner");
        }
        cluster.clock_error_ms = 2_000;
        cluster.configure(&[GUEST, WEB, APP], &[("vm", "ser2"), ("web", "ser3"), ("app", "ser1")]);
        let calls = cluster.next_calls();
        assert!(calls.contains("stop vm") && calls.contains("start app on ser1"), "{calls}");
        assert!(!calls.contains("start web") && !calls.contains("start vm"), "{calls}");
    }
}

#[test]
fn a_probe_that_follows_the_fencing_of_a_guest_delays_only_what_could_be_active_there() {
    let mut cluster = Cluster::new(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")]);
    cluster.slow = vec!["stop vm", "monitor app on ser3"];
    cluster.fail_link("inner");
    cluster.clock_error_ms = 2_000;
    assert!(cluster.next_calls().contains("stop vm"));

    let node = NodeId(3);
    cluster.world.histories.insert(node, Vec::new());
    cluster.world.executors.insert(node, model::ExecutorId(33));
    cluster.world.handle(Event::Reconnected { node });
    cluster.configure(&[GUEST, WEB, APP], &[("vm", "ser2"), ("web", "ser3"), ("app", "ser1")]);
    assert_eq!(cluster.next_calls(), "", "a start waits for the probes of its own resource");
    cluster.slow.pop();
    assert_eq!(cluster.next_calls(), "start app on ser1");

    cluster.slow.clear();
    cluster.run(2_000);
    assert_eq!(cluster.sent_like("monitor vm on ser3").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("start web"), ["start web on ser3"], "{:?}", cluster.sent);
    let at = |call: &str| cluster.sent.iter().position(|one| one == call).unwrap();
    assert!(at("monitor vm on ser3") < at("start web on ser3"), "{:?}", cluster.sent);
}

#[test]
fn a_booting_guest_keeps_no_history_from_its_previous_boot() {
    let mut cluster = Cluster::new(&[GUEST, WEB], &[("vm", "ser2"), ("web", "inner")]);
    cluster.schedules = false;
    cluster.fail_link("inner");
    let (guest, now) = (cluster.id("inner"), cluster.world.clock());
    let controller = &mut cluster.world.controller;
    assert_eq!(controller.cluster().histories_on(guest).count(), 1);
    controller.notify_remotes(
        now,
        crate::core::remotes::Event::Starting(&"vm".into()),
        &mut Vec::new(),
    );
    assert_eq!(controller.cluster().histories_on(guest).count(), 0);
}

#[test]
fn the_stop_of_an_unprobed_guest_delays_only_what_could_be_active_there() {
    let off = "<nvpair id='off' name='target-role' value='Stopped'/></meta_attributes>";
    let disabled = GUEST.replace("</meta_attributes>", off);
    for app in [APP.to_owned(), format!("<group id='g'>{APP}</group>")] {
        let mut cluster = with_slow_guest(&app);
        cluster.schedules = false;
        cluster.configure(&[&disabled, WEB, &app], &[("app", "ser1")]);
        cluster.restart_executor("inner");
        cluster.schedules = true;
        let calls = cluster.next_calls();
        assert!(calls.contains("stop vm") && calls.contains("start app on ser1"), "{calls}");
        assert!(!calls.contains("start web"), "{calls}");
        assert!(cluster.release().contains("start web"));
    }
}

#[test]
fn a_resource_is_listed_from_before_its_start_until_after_its_stop() {
    let mut cluster = with_remote_node();
    assert_eq!(listed(&cluster), Some(vec!["web"]));
    (cluster.world.log, cluster.slow) = (false, vec!["stop web"]);
    cluster.configure(&[FAR, WEB, APP], &[("far", "ser2"), ("web", "ser1"), ("app", "far")]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start app"), [""; 0]);
    cluster.world.log = true;
    cluster.run(3_000);
    assert_eq!(cluster.sent_like("start app"), ["start app on far"]);
    assert_eq!(listed(&cluster), Some(vec!["app", "web"]));
    cluster.release();
    assert_eq!(listed(&cluster), Some(vec!["app"]));
}

#[test]
fn a_node_has_no_list_while_resources_can_start_without_the_log() {
    for property in
        [("maintenance-mode", "true"), ("no-quorum-policy", "ignore"), ("stonith-enabled", "false")]
    {
        let mut cluster = with_remote_node();
        cluster.properties.push(property);
        cluster.configure(&[FAR, WEB, APP], &[("far", "ser2"), ("web", "far"), ("app", "ser3")]);
        cluster.run(1_000);
        assert_eq!(listed(&cluster), None, "{property:?}");
    }
}

#[test]
fn a_node_has_no_list_while_it_is_in_maintenance() {
    let homes = [("far", "ser2"), ("web", "far"), ("app", "ser3")];
    let mut cluster = with_remote_node();
    let meta = meta_attributes("far", &[("is-managed", "false")]);
    cluster.configure(&[&FAR.replace("/>", &format!(">{meta}</primitive>")), WEB, APP], &homes);
    assert_eq!(listed(&cluster), None);
    cluster.configure(&[FAR, WEB, APP], &homes);
    cluster.run(1_000);
    assert_eq!(listed(&cluster), Some(vec!["web"]));

    let (node, name, value) = (cluster.id("far"), "maintenance".to_owned(), Some("on".to_owned()));
    cluster.world.handle(Event::Attribute(Changed { node, set: None, name, value }));
    cluster.run(1_000);
    assert_eq!(listed(&cluster), None);
}

#[test]
fn a_node_has_no_list_while_a_cluster_node_has_its_name() {
    let mut cluster = with_remote_node();
    let mut document = Element::clone(cluster.world.controller.config.document().unwrap());
    let node = Element::new("node").with("id", "9").with("uname", "far");
    document.at_mut(&["configuration", "nodes"]).unwrap().push(node);
    assert_eq!(listed(&cluster), Some(vec!["web"]));
    cluster.world.handle(Event::Config(Arc::new(document)));
    assert_eq!(listed(&cluster), None);
}

#[test]
fn a_node_has_no_list_while_its_router_is_in_maintenance() {
    let mut cluster = with_remote_node();
    for (value, expected) in [("on", None), ("off", Some(vec!["web"]))] {
        let (name, value) = ("maintenance".to_owned(), Some(value.to_owned()));
        cluster.world.handle(Event::Attribute(Changed { node: NodeId(2), set: None, name, value }));
        cluster.run(1_000);
        assert_eq!(listed(&cluster), expected);
    }
}

#[test]
fn a_missing_node_delays_everything_after_its_maintenance() {
    let mut cluster = with_missing_node(2, false);
    let mut document = Element::clone(cluster.world.controller.config.document().unwrap());
    let node = "<node id='far' uname='far' type='remote'><instance_attributes id='i'>\
        <nvpair id='p' name='maintenance' value='true'/></instance_attributes></node>";
    document.at_mut(&["configuration", "nodes"]).unwrap().push(cib::parse(node).unwrap());
    cluster.world.handle(Event::Config(Arc::new(document)));
    assert_eq!(listed(&cluster), None);
    assert_eq!(move_app(&mut cluster), "");
}

#[test]
fn a_missing_node_delays_a_resource_that_was_unmanaged() {
    for setting in [("is-managed", "false"), ("maintenance", "true")] {
        let mut cluster = with_missing_node(2, false);
        let app =
            APP.replace("/>", &format!(">{}</primitive>", meta_attributes("app", &[setting])));
        cluster.configure(&[FAR, WEB, &app], &[("web", "far"), ("app", "ser3")]);
        cluster.run(1_000);
        assert_eq!(listed(&cluster), Some(vec!["app", "web"]), "{setting:?}");
        assert_eq!(move_app(&mut cluster), "", "{setting:?}");
    }
}

#[test]
fn closing_the_connection_to_a_node_that_has_not_reported_releases_no_start() {
    let (stopped, vm) = (meta_attributes("off", &[("target-role", "Stopped")]), "</primitive>");
    let guest = GUEST.replace(vm, &format!("{stopped}{vm}"));
    let far = FAR.replace("/>", &format!(">{stopped}{vm}"));
    for (enabled, disabled, id, name) in [(GUEST, guest, "vm", "inner"), (FAR, far, "far", "far")] {
        let mut cluster = Cluster::new(&[enabled, WEB], &[(id, "ser2"), ("web", name)]);
        cluster.remotes_join = false;
        cluster.slow.push("stop vm");
        cluster.world.histories.remove(&cluster.id(name));
        cluster.forget_status();
        cluster.configure(&[&disabled, WEB], &[(id, "ser2")]);
        cluster.replace_dc();
        cluster.run(1_000);
        if cluster.world.controller.router(cluster.id(name)).is_some() {
            cluster.close_link(name);
        }
        cluster.run(2_000);
        assert_eq!(cluster.sent_like("start web"), [""; 0], "{name}: {:?}", cluster.sent);
    }
}
