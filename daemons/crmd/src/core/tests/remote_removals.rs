//! Tests that remove a remote node, or its history, while it runs resources.

use super::remote_cluster::{Cluster, FAR, GUEST, WEB, primitive};
use crate::core::attributes::Changed;
use crate::core::entry::LeftRunning;
use crate::core::interface::{Cleanup, Effect, Event};

fn bundle(replicas: u8) -> String {
    format!(
        "<bundle id='db'><podman image='i' replicas='{replicas}'/><network control-port='3122'/>{WEB}</bundle>"
    )
}

fn names(cluster: &Cluster) -> Vec<String> {
    let mut names: Vec<_> =
        cluster.world.controller.remote_nodes().map(|node| node.name.to_string()).collect();
    names.sort();
    names
}

/// Returns the resources that were stopped, in order, except for the fence device.
fn stopped(cluster: &Cluster) -> Vec<&str> {
    let ids = cluster.sent_like("stop").into_iter().filter_map(|line| line.split(' ').nth(1));
    ids.filter(|id| *id != "device").collect()
}

#[test]
fn fewer_replicas_stop_only_the_surplus_ones() {
    let mut cluster = Cluster::new(&[&bundle(3)], &[]);
    for (replicas, left) in [(2, &["db-0", "db-1"][..]), (1, &["db-0"])] {
        cluster.sent.clear();
        cluster.configure(&[&bundle(replicas)], &[]);
        cluster.run(1_000);
        let (connection, container) = (format!("db-{replicas}"), format!("db-podman-{replicas}"));
        assert_eq!(stopped(&cluster), ["web", &connection, &container]);
        assert_eq!(cluster.sent_like("start web"), [""; 0]);
        assert_eq!(names(&cluster), left);
    }
}

#[test]
fn a_removed_node_whose_connection_has_no_history_is_emptied_first() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("far", "ser2"), ("web", "far")]);
    cluster.sent.clear();
    cluster.schedules = false;
    cluster.configure(&[WEB], &[("web", "ser3")]);
    for history in cluster.world.histories.values_mut() {
        history.retain(|record| record.resource.as_str() != "far");
    }
    cluster.replace_dc();
    cluster.schedules = true;
    cluster.run(5_000);
    assert_eq!(stopped(&cluster), ["web", "far"]);
    let position = |line: &str| cluster.sent.iter().position(|one| one == line).expect(line);
    assert!(position("stop web on far") < position("start web on ser3"));
    assert_eq!(names(&cluster), [""; 0]);
}

#[test]
fn a_resource_that_was_left_on_a_removed_node_does_not_start_again() {
    let unmanaged = primitive("web", &[("is-managed", "false")]);
    let (guest, plain_vm) = (GUEST.replace("inner", "far"), WEB.replace("web", "vm"));
    let mut doubled = Vec::new();
    for case in 0..16 {
        let [is_guest, in_maintenance, refreshes, has_new_dc] =
            [1, 2, 4, 8].map(|bit| case & bit != 0);
        let (own, rest, id) = if is_guest { (&*guest, &*plain_vm, "vm") } else { (FAR, "", "far") };
        let mut cluster = Cluster::new(&[own, WEB], &[(id, "ser2"), ("web", "far")]);
        let homes = &[("vm", "ser2")][..usize::from(is_guest)];
        let web = if in_maintenance { WEB } else { &unmanaged };
        cluster.maintenance.extend(in_maintenance.then_some("far"));
        cluster.configure(&[own, web], &[(id, "ser2"), ("web", "far")]);
        cluster.run(1_000);
        cluster.configure(&[rest, web], homes);
        cluster.run(1_000);
        if refreshes {
            cluster.world.handle(Event::Cleanup(Cleanup::default()));
            cluster.run(1_000);
        }
        if has_new_dc {
            cluster.replace_dc();
            cluster.run(1_000);
        }
        cluster.maintenance.clear();
        cluster.configure(&[rest, WEB], homes);
        cluster.run(60_000);
        if cluster.active.iter().filter(|(_, id)| id == "web").count() > 1 {
            doubled.push((case, cluster.sent.clone()));
        }
        if cluster.sent_like("start web").is_empty() {
            cluster.confirm_off("far");
            cluster.run(1_000);
        }
        assert_eq!(cluster.sent_like("start web").len(), 1, "case {case}: {:?}", cluster.sent);
    }
    assert_eq!(doubled, []);
}

#[test]
fn a_removed_guest_that_is_lost_needs_no_fence_device() {
    let mut cluster = Cluster::new(&[GUEST, WEB], &[("web", "inner")]);
    cluster.slow.push("stop web");
    cluster.configure(&[WEB], &[]);
    cluster.run(1_000);
    assert_eq!(stopped(&cluster), ["web"]);
    cluster.fail_link("inner");
    cluster.run(1_000);
    assert!(!cluster.world.effects.iter().any(|effect| matches!(effect, Effect::Fence { .. })));
    assert_eq!(stopped(&cluster), ["web", "inner", "vm"]);
    assert_eq!(cluster.sent_like("start web").len(), 1);
    assert_eq!(names(&cluster), [""; 0]);
}

#[test]
fn a_remote_node_that_is_removed_before_its_probes_end_is_forgotten() {
    let mut cluster = Cluster::empty();
    cluster.slow.push("monitor web on far");
    cluster.configure(&[FAR, WEB], &[]);
    cluster.run(1_000);
    cluster.configure(&[WEB], &[]);
    cluster.run(1_000);
    cluster.slow.clear();
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web").len(), 1, "{:?}", cluster.sent);
    assert_eq!(names(&cluster), [""; 0]);
}

#[test]
fn a_refresh_keeps_the_history_of_an_unmanaged_guest_without_a_connection() {
    let mut cluster = Cluster::new(&[GUEST, WEB], &[("web", "inner")]);
    let unmanaged = GUEST.replace("allow-migrate' value='true", "is-managed' value='false");
    cluster.configure(&[&unmanaged, WEB], &[("web", "inner")]);
    cluster.run(1_000);
    cluster.fail_link("inner");
    cluster.run(1_000);
    cluster.world.handle(Event::Cleanup(Cleanup::default()));
    cluster.run(30_000);
    assert!(cluster.sent_like("monitor web on ser").len() >= 3, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
}

#[test]
fn nothing_is_planned_on_a_removed_node_whose_connection_still_stops() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("web", "far")]);
    cluster.slow.push("stop far");
    cluster.configure(&[WEB], &[]);
    cluster.run(1_000);
    cluster.close_link("far");
    cluster.run(1_000);
    assert_eq!(names(&cluster), [""; 0]);
    let (_, input) = cluster.world.plan_requests.last().unwrap();
    let options =
        pengine::Options { dot: pengine::Dot::Needed, ..pengine::Options::for_controller() };
    let plan = pengine::schedule(input, cluster.world.clock().wall, &options).dot;
    assert!(plan.contains("far_delete_0") && !plan.contains("monitor_0 far"), "{plan}");
}

#[test]
fn a_lost_guest_whose_resource_stays_is_stopped_before_its_resources_move() {
    const VM: &str = "<primitive id='vm' class='ocf' provider='test' type='Dummy'/>";
    for is_lost_first in [false, true] {
        let mut cluster = Cluster::new(&[GUEST, WEB], &[("web", "inner")]);
        cluster.slow.push("stop web on inner");
        if is_lost_first {
            cluster.fail_link("inner");
        }
        cluster.configure(&[VM, WEB], &[]);
        if !is_lost_first {
            cluster.run(1_000);
            cluster.fail_link("inner");
        }
        cluster.run(30_000);
        let place = |prefix: &str| cluster.sent.iter().position(|line| line.starts_with(prefix));
        let (stop, start) = (place("stop vm"), place("start web"));
        assert!(stop.is_some() && stop < start, "{is_lost_first}: {:?}", cluster.sent);
    }
}

#[test]
fn a_remote_node_that_is_lost_during_its_removal_is_fenced() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("web", "far")]);
    cluster.slow.push("stop web on far");
    cluster.configure(&[WEB], &[]);
    cluster.run(1_000);
    cluster.fail_link("far");
    cluster.run(5_000);
    assert!(cluster.wants_fencing("far") && cluster.sent_like("start web").is_empty());
    cluster.confirm_off("far");
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("start web").len(), 1, "{:?}", cluster.sent);
    assert_eq!(names(&cluster), [""; 0]);
    let connection = "far".into();
    let has_history =
        |id| cluster.world.controller.cluster().resource_history(model::NodeId(id), &connection);
    assert!((1..=3).all(|id| has_history(id).is_none()));
}

#[test]
fn a_cleanup_of_a_resource_covers_the_connection_to_its_guest() {
    let mut cluster = Cluster::new(&[GUEST, WEB], &[("web", "inner")]);
    cluster.fail_link("inner");
    cluster.run(1_000);
    let has_failure = |cluster: &Cluster| {
        cluster.world.controller.status().to_xml_compact().contains("inner_last_failure")
    };
    assert!(has_failure(&cluster));
    let cleanup = Cleanup { resource: Some("vm".into()), only_failed: true, ..Cleanup::default() };
    cluster.world.handle(Event::Cleanup(cleanup));
    cluster.run(1_000);
    assert!(!has_failure(&cluster));
}

#[test]
fn fewer_replicas_with_addresses_leave_the_others_running_in_the_end() {
    let bundle =
        |replicas| bundle(replicas).replace("control-port='3122'", "ip-range-start='10.0.0.1'");
    let mut cluster = Cluster::new(&[&bundle(3)], &[]);
    cluster.configure(&[&bundle(2)], &[]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop web on db-2").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("start web").len() + 1, cluster.sent_like("stop web").len());
    assert_eq!(names(&cluster), ["db-0", "db-1"]);
}

#[test]
fn no_replica_is_promoted_until_the_resource_in_a_surplus_one_has_stopped() {
    let bundle = |replicas| bundle(replicas).replace("image='i'", "image='i' promoted-max='1'");
    let mut cluster = Cluster::new(&[&bundle(3)], &[]);
    cluster.slow.push("stop web on db-2");
    cluster.configure(&[&bundle(2)], &[]);
    let (name, value) = ("master-web".to_owned(), Some("5".to_owned()));
    let score = Changed { node: cluster.id("db-0"), set: None, name, value };
    cluster.world.handle(Event::Attribute(score));
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop web"), ["stop web on db-2"]);
    assert_eq!(cluster.sent_like("promote"), [""; 0]);
    cluster.slow.clear();
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("promote"), ["promote web on db-0"]);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
}

#[test]
fn a_removed_node_that_is_fenced_before_its_router_blocks_no_later_plan() {
    let mut cluster = Cluster::new(&[FAR, WEB], &[("web", "far"), ("far", "ser2")]);
    cluster.fail_link("far");
    cluster.configure(&[WEB], &[]);
    cluster.lose("ser2");
    cluster.run(1_000);
    for node in ["far", "ser2"] {
        assert!(cluster.wants_fencing(node), "{node}");
        cluster.confirm_off(node);
        cluster.run(1_000);
    }
    assert_eq!(cluster.sent_like("start web").len(), 1, "{:?}", cluster.sent);
    assert_eq!(names(&cluster), [""; 0]);
}

#[test]
fn no_replica_is_promoted_while_a_stopped_host_has_one_of_unknown_role() {
    let bundle = bundle(3).replace("image='i'", "image='i' promoted-max='1'");
    let mut cluster = Cluster::new(&[&bundle], &[]);
    let replica_on = |host: &str| {
        let runs = |n: &u8| cluster.active.contains(&(host.to_owned(), format!("db-podman-{n}")));
        (0..3).find(runs).unwrap()
    };
    let (left, other) = (replica_on("ser2"), format!("db-{}", replica_on("ser1")));
    cluster.leave_running(&format!("db-podman-{left}"));
    cluster.run(1_000);
    let (name, value) = ("master-web".to_owned(), Some("5".to_owned()));
    let score = Changed { node: cluster.id(&other), set: None, name, value };
    cluster.world.handle(Event::Attribute(score));
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("promote"), [""; 0]);
    cluster.confirm_off("ser2");
    cluster.run(2_000);
    assert_eq!(cluster.sent_like("promote"), [format!("promote web on {other}")]);
}

#[test]
fn a_surplus_replica_that_outlives_a_restart_is_stopped_before_a_promotion() {
    let bundle = |replicas| bundle(replicas).replace("image='i'", "image='i' promoted-max='1'");
    let mut cluster = Cluster::new(&[&bundle(3)], &[]);
    let host = cluster.world.controller.router(cluster.id("db-2")).unwrap();
    cluster.properties.push(("maintenance-mode", "true"));
    cluster.configure(&[&bundle(2)], &[]);
    cluster.run(1_000);
    // The node's new executor knows nothing of the container.
    cluster.close_link("db-2");
    let history = cluster.world.histories.get_mut(&host).unwrap();
    let last = history.iter().find(|one| one.resource.as_str() == "db-podman-2").unwrap().clone();
    history.retain(|one| !["db-2", "db-podman-2"].contains(&one.resource.as_str()));
    let left = LeftRunning { resource: last.resource, agent: last.agent, promoted: false };
    cluster.world.records.get_mut(&host).unwrap().left_running = vec![left];
    cluster.world.handle(Event::NodeRecords(cluster.world.records.clone()));
    cluster.forget_status();
    cluster.replace_dc();
    cluster.run(1_000);
    let (name, value) = ("master-web".to_owned(), Some("5".to_owned()));
    let score = Changed { node: cluster.id("db-0"), set: None, name, value };
    cluster.world.handle(Event::Attribute(score));
    cluster.slow.push("stop db-podman-2");
    cluster.properties.clear();
    cluster.configure(&[&bundle(2)], &[]);
    cluster.run(1_000);
    assert_eq!(cluster.sent_like("stop db-podman-2").len(), 1, "{:?}", cluster.sent);
    assert_eq!(cluster.sent_like("promote"), [""; 0]);
    cluster.release();
    assert_eq!(names(&cluster), ["db-0", "db-1"]);
}

#[test]
fn the_removal_of_a_node_restarts_no_instance_of_a_clone_elsewhere() {
    let (near, clone) = (FAR.replace("far", "near"), format!("<clone id='all'>{WEB}</clone>"));
    for (removed, rest) in [("far", near.as_str()), ("near", FAR)] {
        let mut cluster = Cluster::new(&[FAR, &near, &clone], &[]);
        cluster.configure(&[rest, &clone], &[]);
        cluster.run(1_000);
        assert_eq!(cluster.sent_like("stop web"), [format!("stop web on {removed}")]);
        assert_eq!(cluster.sent_like("start web"), [""; 0]);
    }
}

#[test]
fn a_guest_that_was_removed_and_confirmed_off_is_added_again_without_a_restart() {
    const VM: &str = "<primitive id='vm' class='ocf' provider='test' type='Dummy'/>";
    let homes = [("vm", "ser2"), ("web", "inner")];
    let mut cluster = Cluster::new(&[GUEST, WEB], &homes);
    cluster.properties.push(("maintenance-mode", "true"));
    cluster.configure(&[GUEST, WEB], &homes);
    cluster.run(1_000);
    cluster.fail_link("inner");
    cluster.configure(&[VM, WEB], &homes[..1]);
    cluster.run(1_000);
    cluster.confirm_off("inner");
    cluster.run(1_000);
    cluster.properties.clear();
    cluster.configure(&[GUEST, WEB], &homes);
    cluster.run(2_000);
    assert_eq!(stopped(&cluster), ["inner"]);
    assert_eq!(cluster.sent_like("start inner"), ["start inner on ser2"]);
    assert!(cluster.world.controller.members.is_responsive(cluster.id("inner")));
}

/// Returns a cluster in which the guest `inner` was removed while `web` was left running there.
fn with_removed_guest() -> Cluster {
    let (vm, unmanaged) = (WEB.replace("web", "vm"), primitive("web", &[("is-managed", "false")]));
    let homes = [("vm", "ser2"), ("web", "inner")];
    let mut cluster = Cluster::new(&[GUEST, WEB], &homes);
    for (resources, count) in [([GUEST, &unmanaged], 2), ([&vm, &unmanaged], 1), ([&vm, WEB], 1)] {
        cluster.configure(&resources, &homes[..count]);
        cluster.run(1_000);
    }
    assert_eq!(stopped(&cluster), ["inner"]);
    cluster.sent.clear();
    cluster
}

#[test]
fn a_guest_that_is_added_again_keeps_running_with_its_resources() {
    for (home, has_new_dc) in [("inner", false), ("inner", true), ("ser3", false), ("ser3", true)] {
        let mut cluster = with_removed_guest();
        if has_new_dc {
            cluster.replace_dc();
            cluster.run(1_000);
        }
        cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", home)]);
        cluster.run(60_000);
        let moves = usize::from(home != "inner");
        assert_eq!(stopped(&cluster), ["web"][..moves], "{home} {has_new_dc}: {:?}", cluster.sent);
        assert_eq!(cluster.sent_like("start web").len(), moves, "{:?}", cluster.sent);
        let hosts: Vec<_> = cluster.active.iter().filter(|(_, id)| id == "web").collect();
        assert_eq!(hosts, [&(home.to_owned(), "web".to_owned())]);
    }
}

#[test]
fn the_resources_of_a_guest_that_is_added_again_wait_for_its_connection() {
    let mut cluster = with_removed_guest();
    cluster.slow.push("start inner");
    cluster.configure(&[GUEST, WEB], &[("vm", "ser2"), ("web", "ser3")]);
    cluster.run(30_000);
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    cluster.slow.clear();
    cluster.run(5_000);
    assert_eq!(stopped(&cluster), ["web"]);
    assert_eq!(cluster.sent_like("start web"), ["start web on ser3"]);
}

#[test]
fn a_removed_node_is_not_fenced_for_the_end_of_its_router() {
    let (other, homes) = (WEB.replace("web", "other"), [("far", "ser2"), ("web", "far")]);
    for case in 0..32 {
        let [is_lost_first, has_new_dc, has_entry, is_serial, is_added_again] =
            [1, 2, 4, 8, 16].map(|bit| case & bit != 0);
        let mut cluster =
            Cluster::new(&[FAR, WEB, &other], &[homes[0], homes[1], ("other", "ser2")]);
        let serial = is_serial.then_some(("concurrent-fencing", "false"));
        cluster.properties.push(("maintenance-mode", "true"));
        cluster.maintenance.extend(has_entry.then_some("far"));
        cluster.configure(&[FAR, WEB, &other], &homes);
        cluster.run(1_000);
        if is_lost_first {
            cluster.lose("ser2");
            cluster.run(1_000);
        }
        cluster.configure(&[WEB, &other], &[]);
        cluster.run(1_000);
        if !is_lost_first {
            cluster.lose("ser2");
            cluster.run(1_000);
        }
        if has_new_dc {
            cluster.replace_dc();
            cluster.run(1_000);
        }
        cluster.properties = Vec::from_iter(serial);
        cluster.maintenance.clear();
        cluster.configure(&[WEB, &other], &[]);
        cluster.run(5_000);
        assert!(cluster.wants_fencing("ser2"), "case {case}");
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"), "case {case}");
        assert_eq!(cluster.sent_like("start web"), [""; 0], "case {case}");
        if is_added_again {
            cluster.configure(&[FAR, WEB, &other], &[("web", "ser3")]);
        } else {
            cluster.confirm_off("far");
        }
        cluster.run(5_000);
        assert!(!cluster.wants_fencing("far"), "case {case}");
        assert_eq!(cluster.sent_like("stop web").len(), usize::from(is_added_again), "case {case}");
        for id in ["web", "other"] {
            let starts = cluster.sent_like(&format!("start {id}"));
            assert_eq!(starts.len(), 1, "case {case}: {:?}", cluster.sent);
        }
    }
}

#[test]
fn a_removed_node_is_not_fenced_for_a_failed_stop_on_its_router() {
    let other = WEB.replace("web", "other");
    let homes = [("far", "ser2"), ("web", "far"), ("other", "ser2")];
    let mut cluster = Cluster::new(&[FAR, WEB, &other], &homes);
    cluster.slow = vec!["stop web", "stop other"];
    cluster.configure(&[WEB, &other], &[("other", "ser3")]);
    cluster.run(1_000);
    cluster.fail("stop other");
    cluster.run(5_000);
    assert!(cluster.wants_fencing("ser2"));
    cluster.lose("ser2");
    cluster.run(1_000);
    cluster.confirm_off("ser2");
    cluster.run(60_000);
    assert!(!cluster.wants_fencing("far"));
    assert_eq!(cluster.sent_like("start web"), [""; 0]);
    assert_eq!(cluster.sent_like("start other"), ["start other on ser3"]);
}

#[test]
fn a_past_failure_of_its_connection_does_not_get_a_removed_node_fenced() {
    for former_router in ["ser2", "ser3"] {
        let homes = |router| [("far", router), ("web", "far")];
        let mut cluster = Cluster::new(&[FAR, WEB], &homes(former_router));
        cluster.fail_link("far");
        cluster.run(5_000);
        cluster.confirm_off("far");
        cluster.run(5_000);
        cluster.configure(&[FAR, WEB], &homes("ser2"));
        cluster.run(10_000);
        assert!(
            cluster.active.contains(&("far".to_owned(), "web".to_owned())),
            "{:?}",
            cluster.sent
        );
        cluster.world.effects.clear();
        cluster.properties.push(("maintenance-mode", "true"));
        cluster.configure(&[WEB], &[]);
        cluster.lose("ser2");
        cluster.run(1_000);
        cluster.properties.clear();
        cluster.configure(&[WEB], &[]);
        cluster.run(5_000);
        cluster.confirm_off("ser2");
        cluster.run(60_000);
        assert!(!cluster.wants_fencing("far"), "{former_router}");
    }
}
