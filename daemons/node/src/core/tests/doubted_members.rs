//! Tests of members that may have served apart, do not report, and outlive their fencing.

use model::{ExitCode, NodeId};

use super::returning::{actions_on, end_agents, unfence_at, with_shared_disks};
use super::way_back::{DEADTIME_MS, ONE, TWO};
use crate::core::message::Action;
use crate::core::testing::{Cluster, FENCED};

const THREE: NodeId = NodeId(3);
const ALL: [NodeId; 3] = [ONE, TWO, THREE];

/// Longer than any wait for a member that does not report.
const PATIENCE_MS: u64 = 240_000;

#[test]
fn starts_go_on_after_a_repeated_fencing_with_the_same_proof() {
    let (mut cluster, home) = with_shared_disks(3);
    let (dc, rest) = (cluster.dc(), ALL.into_iter().filter(|node| *node != home));
    let rest: Vec<NodeId> = rest.collect();
    cluster.held.extend(rest.iter().flat_map(|other| [(home, *other), (*other, home)]));
    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, home), ["reboot"]);
    let first = cluster.core(dc).store().records()[&home].clone();

    cluster.view(&rest, true);
    let now = cluster.clocks();
    cluster.host(dc).core.as_mut().unwrap().doubt_absent_nodes(now);
    cluster.run(500);
    cluster.view(&ALL, true);
    let resource = "<primitive id='b' class='ocf' provider='sim' type='Thing'/>";
    cluster
        .change(dc, &format!("<configuration><resources>{resource}</resources></configuration>"));
    cluster.run(5_000);
    assert_eq!(cluster.core(dc).controller().unknown_members().collect::<Vec<_>>(), [home]);
    assert_eq!(cluster.active_nodes("b"), []);

    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, home), ["reboot", "reboot"]);
    assert_eq!(cluster.core(dc).store().records()[&home].proof, first.proof);
    assert_eq!(cluster.active_nodes("b").len(), 1);
    for at in ALL {
        assert_eq!(unfence_at(&mut cluster, at, home), Some(ExitCode::Error), "asked on n{at}");
    }
}

/// Returns seven nodes, of which n2 runs `a`.
fn ignoring_quorum_with_shared_disks() -> Cluster {
    let (mut cluster, home) = with_shared_disks(7);
    let ignore = "<cluster_property_set id='i-set'>\
        <nvpair id='i-policy' name='no-quorum-policy' value='ignore'/></cluster_property_set>";
    cluster
        .change(ONE, &format!("<configuration><crm_config>{ignore}</crm_config></configuration>"));
    cluster.run(2_000);
    assert_eq!(home, TWO);
    cluster
}

/// Returns three of seven nodes that ignore quorum. They have cut off n2, which ran `a` and has not
/// reported to their coordinator.
fn cut_off_by_coordinator() -> Cluster {
    let mut cluster = ignoring_quorum_with_shared_disks();
    cluster.host(TWO).executor_ignores_commands = true;
    (4..=7).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&ALL, false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);

    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, TWO), ["off"]);
    assert_eq!(cluster.active_nodes("a").len(), 2, "the copy on n2 has no storage");
    ALL.into_iter().for_each(|node| cluster.host(node).executor.done.clear());
    cluster
}

fn assert_undisturbed(cluster: &mut Cluster) {
    cluster.run(2 * DEADTIME_MS);
    for node in [ONE, THREE] {
        let done = &cluster.host(node).executor.done;
        assert!(!done.iter().any(|one| one == "stop a"), "n{node}: {done:?}");
    }
}

#[test]
fn a_member_that_a_coordinator_has_cut_off_stays_out_when_it_responds_again() {
    let mut cluster = cut_off_by_coordinator();
    for at in [ONE, THREE] {
        assert_eq!(unfence_at(&mut cluster, at, TWO), Some(ExitCode::Error), "asked on n{at}");
    }
    cluster.host(TWO).executor_ignores_commands = false;
    cluster.restart_executor(TWO);
    assert_undisturbed(&mut cluster);
    for at in ALL {
        assert_eq!(unfence_at(&mut cluster, at, TWO), Some(ExitCode::Error), "asked on n{at}");
    }
    assert_eq!(actions_on(&cluster, TWO), ["off"]);

    cluster.power_off(TWO);
    cluster.view(&[ONE, THREE], false);
    assert_undisturbed(&mut cluster);
    cluster.start(TWO, false);
    cluster.view(&ALL, false);
    assert_undisturbed(&mut cluster);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}

#[test]
fn a_new_coordinator_knows_which_member_is_cut_off() {
    let mut cluster = cut_off_by_coordinator();
    cluster.host(TWO).executor_ignores_commands = false;
    cluster.run(DEADTIME_MS);
    cluster.power_off(ONE);
    cluster.view(&[TWO, THREE], false);
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.active_nodes("a").contains(&THREE), "{:?}", cluster.waiting(THREE));
    assert_eq!(cluster.host(TWO).executor.done.iter().find(|one| *one == "start a"), None);
}

#[test]
fn a_coordinator_that_ignores_quorum_fences_a_member_whose_executor_hangs_after_its_report() {
    let ignore = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
    let mut cluster = Cluster::with(5, &ignore, &["a"]);
    (3..=5).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE, TWO], false);
    cluster.run(DEADTIME_MS);
    cluster.host(TWO).executor_hangs = true;
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(actions_on(&cluster, TWO), ["reboot"]);
}

#[test]
fn a_node_that_has_just_started_unfences_nobody() {
    let (mut cluster, home) = with_shared_disks(3);
    cluster.held.extend(ALL.into_iter().flat_map(|other| [(home, other), (other, home)]));
    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, home), ["reboot"]);

    cluster.start(home, false);
    cluster.view(&[home], false);
    for target in ALL {
        assert_eq!(unfence_at(&mut cluster, home, target), Some(ExitCode::Error), "n{target}");
    }
    cluster.view(&ALL, true);
    assert_eq!(unfence_at(&mut cluster, home, home), Some(ExitCode::Error));
}

#[test]
fn a_resource_does_not_stop_for_a_move_while_the_new_dc_waits_for_lost_nodes() {
    let mut cluster = cut_off_by_coordinator();
    cluster.host(TWO).executor_ignores_commands = false;
    cluster.power_off(TWO);
    cluster.view(&[ONE, THREE], false);
    cluster.start(TWO, false);
    cluster.view(&ALL, false);
    assert_undisturbed(&mut cluster);

    cluster.start(NodeId(4), false);
    cluster.view(&[ONE, TWO, THREE, NodeId(4)], true);
    cluster.run(DEADTIME_MS / 2);
    assert_eq!(cluster.active_nodes("a"), [THREE]);
    cluster.slow_agents = Some(Vec::new());
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [THREE], "the fence agents still run");
    cluster.devices_work = false;
    while end_agents(&mut cluster, "reboot", Err("no answer")) > 0 {}
    cluster.slow_agents = None;
    for _ in 0..60 {
        cluster.run(500);
        assert_eq!(cluster.active_nodes("a"), [THREE], "the fencings fail");
    }
    cluster.devices_work = true;
    cluster.run(PATIENCE_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
}

/// Returns three of seven nodes that ignore quorum. n3 runs `a`, in a boot that the log lacks.
fn serving_in_unrecorded_boot() -> Cluster {
    let ignore = [FENCED, &[("no-quorum-policy", "ignore")]].concat();
    let mut cluster = Cluster::with(7, &ignore, &["a"]);
    let constraint =
        "<constraints><rsc_location id='l' rsc='a' node='n3' score='100'/></constraints>";
    cluster.change(ONE, &format!("<configuration>{constraint}</configuration>"));
    cluster.run(2_000);
    (3..=7).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE, TWO], false);
    cluster.run(DEADTIME_MS);
    cluster.start(THREE, false);
    cluster.view(&ALL, false);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [THREE]);
    cluster.fenced.clear();
    cluster
}

#[test]
fn a_coordinator_without_connections_does_not_fence_a_member_that_has_rebooted() {
    let mut cluster = serving_in_unrecorded_boot();
    cluster.held.extend([TWO, THREE].into_iter().flat_map(|other| [(ONE, other), (other, ONE)]));
    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, THREE), [""; 0], "{:?}", cluster.fenced);
    assert_eq!(cluster.active_nodes("a"), [THREE]);
}

#[test]
fn the_next_controller_fences_a_silent_member_that_serves_in_an_unrecorded_boot() {
    for (newcomers, hangs) in [(&[][..], false), (&[], true), (&[4, 5, 6], false)] {
        let mut cluster = serving_in_unrecorded_boot();
        cluster.host(THREE).executor_ignores_commands = true;
        cluster.host(THREE).executor_hangs = hangs;
        cluster.power_off(ONE);
        let mut rest: Vec<NodeId> = newcomers.iter().copied().map(NodeId).collect();
        rest.iter().for_each(|node| cluster.start(*node, false));
        let quorate = !rest.is_empty();
        rest.insert(0, TWO);
        cluster.view(&[rest.as_slice(), &[THREE]].concat(), quorate);
        for _ in 0..PATIENCE_MS / 500 {
            cluster.run(500);
            if !actions_on(&cluster, THREE).is_empty() {
                break;
            }
            assert_eq!(cluster.active_nodes("a"), [THREE]);
        }
        cluster.view(&rest, quorate);
        cluster.run(2 * DEADTIME_MS);
        let active = cluster.active_nodes("a");
        assert!(active.len() == 1 && active != [THREE], "{newcomers:?} {hangs}: {active:?}");
    }
}

#[test]
fn a_coordinator_starts_nothing_on_a_member_that_returns_without_its_storage() {
    let mut cluster = ignoring_quorum_with_shared_disks();
    cluster.host(TWO).stalled = true;
    (4..=7).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE, THREE], false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a").len(), 2, "the copy on n2 has no storage");

    cluster.host(TWO).stalled = false;
    ALL.into_iter().for_each(|node| cluster.host(node).executor.done.clear());
    cluster.view(&ALL, false);
    for other in [ONE, THREE] {
        cluster.break_link(TWO, other);
        cluster.break_link(other, TWO);
    }
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.host(TWO).executor.done.iter().find(|one| *one == "start a"), None);
    assert!(matches!(cluster.active_nodes("a")[..], [ONE | THREE]));
}

#[test]
fn a_new_dc_that_ignores_quorum_does_not_wait_for_a_member_that_is_recorded_as_cut_off() {
    let mut cluster = ignoring_quorum_with_shared_disks();
    let dc = cluster.dc();
    cluster.host(TWO).executor_hangs = true;
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(actions_on(&cluster, TWO), ["reboot"]);

    cluster.power_off(dc);
    let rest: Vec<NodeId> = (1..=7).map(NodeId).filter(|node| *node != dc).collect();
    cluster.view(&rest, true);
    cluster.run(DEADTIME_MS);
    let resource = "<primitive id='b' class='ocf' provider='sim' type='Thing'/>";
    let change = format!("<configuration><resources>{resource}</resources></configuration>");
    cluster.change(cluster.dc(), &change);
    cluster.run(PATIENCE_MS);
    assert_eq!(cluster.active_nodes("b").len(), 1, "{:?}", cluster.waiting(cluster.dc()));
}

#[test]
fn a_shutdown_lock_does_not_get_a_rebooted_member_fenced_if_quorum_is_ignored() {
    let options = [FENCED, &[("no-quorum-policy", "ignore"), ("shutdown-lock", "true")]].concat();
    let mut cluster = Cluster::with(3, &options, &["a", "b", "c"]);
    cluster.act(THREE, Action::Leave { all: false });
    cluster.run(5_000);
    cluster.power_off(THREE);
    cluster.view(&[ONE, TWO], true);
    cluster.run(5_000);
    cluster.start(THREE, false);
    cluster.host(THREE).executor_hangs = true;
    cluster.view(&ALL, true);
    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, THREE), [""; 0]);
}

#[test]
fn a_member_that_the_dc_has_cut_off_stops_its_resources_when_it_returns_without_quorum() {
    let mut cluster = ignoring_quorum_with_shared_disks();
    cluster.host(TWO).stalled = true;
    cluster.view(&[1, 3, 4, 5, 6, 7].map(NodeId), true);
    cluster.run(5_000);
    (4..=7).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE, THREE], false);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a").len(), 2, "the copy on n2 has no storage");

    cluster.host(TWO).stalled = false;
    cluster.view(&ALL, false);
    for other in [ONE, THREE] {
        cluster.break_link(TWO, other);
        cluster.break_link(other, TWO);
    }
    cluster.run(5_000);
    assert!(matches!(cluster.active_nodes("a")[..], [ONE | THREE]));
    assert_undisturbed(&mut cluster);
    assert_eq!(actions_on(&cluster, TWO), ["reboot"]);
}
