//! Clusters that have lost their voters, and the commands and rules that bring them back.

use crmd::core::entry::RecordState;
use model::{ExitCode, NodeId};
use status::live::WayBack;

use crate::core::Input;
use crate::core::message::{Action, FenceParams};
use crate::core::testing::{Cluster, FENCED};

pub(super) const ONE: NodeId = NodeId(1);
pub(super) const TWO: NodeId = NodeId(2);
const THREE: NodeId = NodeId(3);
/// Longer than `dc-deadtime`.
pub(super) const DEADTIME_MS: u64 = 22_000;

pub(super) fn pair() -> Cluster {
    Cluster::with(2, FENCED, &["a"])
}

pub(super) fn start_alone(cluster: &mut Cluster, node: NodeId, quorate: bool) {
    cluster.start(node, false);
    cluster.view(&[node], quorate);
    cluster.run(500);
}

/// Removes `lost` from a pair, and lets the other node continue.
pub(super) fn remove(cluster: &mut Cluster, lost: NodeId, is_orderly: bool) {
    if is_orderly {
        cluster.act(lost, Action::Leave { all: false });
        cluster.run(3_000);
    }
    cluster.power_off(lost);
    cluster.view(&[NodeId(3 - lost.0)], true);
    cluster.run(3_000);
    cluster.fenced.clear();
}

fn unblock(cluster: &mut Cluster, node: NodeId) {
    assert_eq!(cluster.core(node).way_back(), Some(WayBack::Unblock));
    let id = cluster.act(node, Action::Unblock);
    cluster.run(100);
    assert_eq!(cluster.code(id), None, "there is no DC yet");
    assert!(cluster.host(node).is_sole_voter);
    cluster.view(&[node], true);
    cluster.run(2_000);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
}

fn write(cluster: &mut Cluster, node: NodeId, name: &str) {
    let xml = format!(r#"<crm_config><cluster_property_set id="{name}"/></crm_config>"#);
    let id = cluster.change(node, &xml);
    cluster.run(300);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok), "{name}");
}

fn has(cluster: &Cluster, node: NodeId, name: &str) -> bool {
    cluster.core(node).store().committed().find_id(name).is_some()
}

/// Returns a pair whose first node has continued alone, has failed, and was given up.
pub(super) fn given_up(is_orderly: bool) -> Cluster {
    let mut cluster = pair();
    remove(&mut cluster, TWO, is_orderly);
    for name in ["old", "older", "oldest"] {
        write(&mut cluster, ONE, name);
    }
    cluster.power_off(ONE);
    start_alone(&mut cluster, TWO, false);
    unblock(&mut cluster, TWO);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    write(&mut cluster, TWO, "new");
    cluster
}

#[test]
fn any_copy_can_be_promoted_and_wins_later() {
    for is_orderly in [false, true] {
        let mut cluster = given_up(is_orderly);
        start_alone(&mut cluster, ONE, true);
        cluster.view(&[ONE, TWO], true);
        cluster.run(3_000);
        assert!(has(&cluster, ONE, "new") && !has(&cluster, ONE, "old"));
        assert_eq!(cluster.core(ONE).consensus().voters().len(), 2);
        assert_eq!(cluster.fenced, [""; 0]);
        assert!(cluster.host(ONE).warnings.iter().any(|text| text.contains("cib-diverged")));
    }
}

#[test]
fn the_later_of_two_promotions_wins() {
    let mut cluster = given_up(false);
    for name in ["x", "y", "z"] {
        write(&mut cluster, TWO, name);
    }
    cluster.power_off(TWO);
    start_alone(&mut cluster, ONE, false);
    unblock(&mut cluster, ONE);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    assert!(has(&cluster, TWO, "old") && !has(&cluster, TWO, "new"));
}

#[test]
fn a_given_up_node_that_boots_apart_starts_nothing_before_it_has_fenced() {
    for is_orderly in [false, true] {
        let mut cluster = given_up(is_orderly);
        cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
        cluster.devices_work = false;
        // The second daemon finds its own boot in the log.
        for _ in 0..2 {
            start_alone(&mut cluster, ONE, true);
            cluster.run(DEADTIME_MS);
            assert_eq!(cluster.active_nodes("a"), [TWO]);
        }
        cluster.devices_work = true;
        cluster.run(2 * DEADTIME_MS);
        assert_eq!(cluster.active_nodes("a"), [ONE]);
        start_alone(&mut cluster, TWO, true);
        cluster.run(DEADTIME_MS);
        assert_eq!(cluster.active_nodes("a"), [TWO]);
        assert_eq!(cluster.fenced.last().unwrap(), "off n1", "the fencings must end");
    }
}

#[test]
fn a_stopped_node_that_has_never_continued_is_not_fenced() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, true);
    cluster.power_off(ONE);
    start_alone(&mut cluster, ONE, true);
    assert_eq!(cluster.core(ONE).doubted_nodes(), [TWO]);
    cluster.input(ONE, Input::NeverContinued { node: TWO, left_running: Vec::new() });
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_node_that_ignores_quorum_trusts_no_record_of_an_earlier_boot() {
    let properties =
        [("stonith-enabled", "true"), ("no-quorum-policy", "ignore"), ("startup-fencing", "false")];
    let mut cluster = Cluster::with(2, &properties, &["a"]);
    remove(&mut cluster, TWO, false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    for (node, quorate) in [(TWO, false), (ONE, true), (TWO, false)] {
        start_alone(&mut cluster, node, quorate);
        cluster.run(DEADTIME_MS);
        assert_eq!(cluster.active_nodes("a"), [node]);
    }
}

#[test]
fn without_wait_for_all_a_node_fences_and_serves() {
    for has_left in [false, true] {
        let mut cluster = pair();
        if has_left {
            remove(&mut cluster, TWO, true);
        }
        cluster.power_off(ONE);
        cluster.power_off(TWO);
        start_alone(&mut cluster, TWO, true);
        cluster.input(TWO, Input::StartsAlone(true));
        cluster.run(5_000);
        assert_eq!(cluster.fenced, [""; 0], "the peer may be booting");
        cluster.run(DEADTIME_MS);
        assert_eq!(cluster.fenced, ["reboot n1"]);
        assert_eq!(cluster.active_nodes("a"), [TWO]);
    }
}

#[test]
fn a_survivor_continues_after_a_crash_of_its_daemon_but_not_after_a_boot() {
    for has_booted in [false, true] {
        let mut cluster = pair();
        cluster.devices_work = false;
        remove(&mut cluster, TWO, false);
        if has_booted {
            cluster.power_off(ONE);
        }
        cluster.devices_work = true;
        start_alone(&mut cluster, ONE, true);
        cluster.run(3_000);
        assert_eq!(cluster.core(ONE).way_back(), has_booted.then_some(WayBack::Unblock));
        assert_eq!(cluster.fenced.is_empty(), has_booted);
    }
}

#[test]
fn a_node_with_an_older_disk_copies_the_log_again() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let older = cluster.host(THREE).disk.clone();
    write(&mut cluster, ONE, "later");
    cluster.power_off(THREE);
    cluster.host(THREE).disk = older;
    cluster.start(THREE, false);
    cluster.view(&[ONE, TWO, THREE], true);
    cluster.run(3_000);
    assert!(has(&cluster, THREE, "later"));
    assert_eq!(cluster.core(ONE).consensus().voters().len(), 3);
}

#[test]
fn an_older_disk_of_a_former_sole_voter_gives_way() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, false);
    let older = cluster.host(ONE).disk.clone();
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    write(&mut cluster, ONE, "later");
    cluster.power_off(ONE);
    cluster.host(ONE).disk = older;
    start_alone(&mut cluster, ONE, true);
    cluster.view(&[ONE, TWO], true);
    cluster.run(5_000);
    assert!(has(&cluster, ONE, "later") && has(&cluster, TWO, "later"));
}

#[test]
fn a_sole_voter_that_boots_beside_a_member_takes_over_only_after_their_handshake() {
    let mut cluster = given_up(true);
    cluster.start(ONE, false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    cluster.view(&[ONE, TWO], true);
    cluster.run(500);
    assert!(cluster.core(ONE).consensus().leadership().acting);
    assert_eq!(cluster.core(ONE).duty(), crmd::core::interface::Duty::Member);
}

#[test]
fn a_voter_without_its_log_counts_neither_for_quorum_nor_for_elections() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    cluster.power_off(TWO);
    cluster.power_off(THREE);
    cluster.host(TWO).disk = None;
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], false);
    cluster.run(1_000);
    let claim = cluster.host(ONE).log_claim.clone().unwrap();
    assert_eq!(claim.judge(&[ONE, TWO]).share, membership::core::log_claim::Share::Minority);
    assert_eq!(cluster.core(ONE).way_back(), Some(WayBack::Recover));
    assert_eq!(cluster.core(TWO).way_back(), Some(WayBack::Elsewhere { node: "n1".to_owned() }));
}

#[test]
fn a_partition_that_regains_quorum_does_not_fence_itself() {
    let mut cluster =
        Cluster::with(3, &[("stonith-enabled", "true"), ("no-quorum-policy", "suicide")], &["a"]);
    let delay = r#"<primitive id="device"><instance_attributes id="i"><nvpair id="d" name="pcmk_delay_base" value="3s"/></instance_attributes></primitive>"#;
    cluster.change(ONE, delay);
    cluster.run(1_000);
    cluster.held.extend([(ONE, TWO), (TWO, ONE), (ONE, THREE), (THREE, ONE)]);
    cluster.view(&[ONE], false);
    cluster.run(300);
    assert!(cluster.core(ONE).fencer().targets().any(|target| target.node == Some(ONE)));
    cluster.view(&[ONE, TWO, THREE], true);
    cluster.run(8_000);
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_leaving_dc_retries_a_failed_handover() {
    let mut cluster = pair();
    let (dc, other) = (cluster.dc(), cluster.follower());
    cluster.held.insert((dc, other));
    cluster.act(dc, Action::Leave { all: false });
    cluster.run(1_900);
    cluster.break_link(dc, other);
    cluster.run(8_000);
    assert!(cluster.host(dc).left_in_order);
    assert_eq!(cluster.active_nodes("a"), [other]);
    write(&mut cluster, other, "later");
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_power_loss_does_not_undo_the_removal_of_a_voter_that_has_left() {
    let mut cluster = Cluster::with(2, FENCED, &[]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    cluster.host(dc).loses_unsynced = true;
    cluster.act(other, Action::Leave { all: false });
    cluster.run(1_000);
    assert!(cluster.host(other).left_in_order);
    cluster.power_off(dc);
    cluster.start(dc, false);
    assert!(cluster.core(dc).consensus().is_sole_voter());
}

#[test]
fn a_booted_dc_starts_nothing_while_a_node_that_may_have_served_does_not_report() {
    let mut cluster = given_up(false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
    cluster.host(ONE).executor_ignores_commands = true;
    cluster.held.clear();
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

#[test]
fn a_node_that_was_given_up_while_stopped_starts_nothing_in_the_same_boot() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, true);
    cluster.act(ONE, Action::Leave { all: false });
    cluster.run(3_000);
    cluster.devices_work = false;
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    start_alone(&mut cluster, TWO, false);
    unblock(&mut cluster, TWO);
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
}

/// Returns a pair whose first node has booted apart, and has learned that it was given up.
fn knowingly_given_up(clock_lead_ms: u64) -> Cluster {
    let mut cluster = given_up(false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    start_alone(&mut cluster, ONE, true);
    cluster.input(ONE, Input::StartsAlone(true));
    let promotion = cluster.core(TWO).consensus().last_promotion() + clock_lead_ms;
    cluster.input(ONE, Input::PromotedElsewhere { by: TWO, promotion });
    cluster.run(DEADTIME_MS);
    cluster
}

#[test]
fn a_node_that_knows_that_it_was_given_up_neither_fences_nor_accepts_changes() {
    let mut cluster = knowingly_given_up(0);
    let id = cluster.change(ONE, r#"<crm_config><cluster_property_set id="x"/></crm_config>"#);
    cluster.run(1_000);
    assert_ne!(cluster.code(id), Some(ExitCode::Ok));
    assert!(cluster.replies[&id].message.starts_with("n2 has continued"));
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    cluster.held.clear();
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    write(&mut cluster, ONE, "later");
    assert!(has(&cluster, ONE, "new"));
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn a_promotion_outranks_a_known_one_whatever_the_clocks_say() {
    let mut cluster = knowingly_given_up(3_600_000);
    cluster.power_off(TWO);
    assert_eq!(cluster.core(ONE).way_back(), Some(WayBack::Unblock));
    let id = cluster.act(ONE, Action::Unblock);
    cluster.run(3_000);
    assert_eq!(cluster.code(id), Some(ExitCode::Ok));
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

#[test]
fn a_disk_that_was_saved_before_it_had_any_data_copies_the_log_again() {
    let mut cluster = Cluster::with(3, FENCED, &[]);
    let reboot_with = |cluster: &mut Cluster, disk| {
        cluster.power_off(THREE);
        cluster.host(THREE).disk = disk;
        cluster.start(THREE, false);
        cluster.view(&[ONE, TWO, THREE], true);
    };
    reboot_with(&mut cluster, None);
    while cluster.host(THREE).disk.is_none() && cluster.deliver_one() {}
    let blank = cluster.host(THREE).disk.clone();
    assert!(blank.as_ref().is_some_and(|disk| disk.blank));
    cluster.run(3_000);
    write(&mut cluster, ONE, "later");
    reboot_with(&mut cluster, blank);
    cluster.run(3_000);
    assert!(has(&cluster, THREE, "later"));
}

#[test]
fn a_doubted_node_that_joins_during_its_fencing_does_not_count_as_empty() {
    let mut cluster = given_up(false);
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    cluster.slow_agents = Some(Vec::new());
    cluster.devices_work = false;
    start_alone(&mut cluster, ONE, true);
    cluster.run(DEADTIME_MS);
    assert!(cluster.core(ONE).fencer().targets().any(|target| target.node == Some(TWO)));
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
}

#[test]
fn a_booted_majority_asks_about_a_lost_node_before_it_fences() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    [ONE, TWO, THREE].into_iter().for_each(|node| cluster.power_off(node));
    [ONE, TWO].into_iter().for_each(|node| cluster.start(node, false));
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    for node in [ONE, TWO] {
        assert_eq!(cluster.core(node).doubted_nodes(), [THREE]);
        cluster.input(node, Input::PromotedElsewhere { by: THREE, promotion: 1_000 });
    }
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.fenced, [""; 0]);
    assert_eq!(cluster.core(ONE).way_back(), Some(WayBack::Recover));
}

#[test]
fn the_archive_of_a_given_up_log_has_the_changes_whose_commit_a_power_loss_has_erased() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    cluster.power_off(THREE);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    for node in [ONE, TWO] {
        cluster.host(node).loses_unsynced = true;
    }
    write(&mut cluster, ONE, "old");
    for node in [ONE, TWO] {
        cluster.power_off(node);
    }
    start_alone(&mut cluster, THREE, false);
    cluster.act(THREE, Action::Recover { lost: vec!["n1".to_owned(), "n2".to_owned()] });
    cluster.run(100);
    cluster.view(&[THREE], true);
    cluster.run(2_000);
    cluster.start(ONE, false);
    assert!(!has(&cluster, ONE, "old"));
    cluster.view(&[ONE, THREE], true);
    cluster.run(3_000);
    assert!(cluster.host(ONE).archives[0].find_id("old").is_some());
    assert!(cluster.host(ONE).warnings.iter().any(|text| text.contains("cib-diverged")));
}

#[test]
fn if_quorum_is_ignored_a_boot_voids_the_fencings_of_the_absent_nodes() {
    let mut cluster =
        Cluster::with(3, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    cluster.power_off(THREE);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    // A restart of a daemon is no boot.
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(3_000);
    assert_eq!(cluster.fenced, ["reboot n3"]);
    // The third node may have caused this, and serves once it has fenced the first one, too.
    cluster.power_off(TWO);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(DEADTIME_MS / 2);
    assert_eq!(cluster.fenced, ["reboot n3"], "it may be starting, too");
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.fenced, ["reboot n3"; 2]);
}

#[test]
fn if_quorum_is_ignored_a_boot_spares_a_node_whose_pcsd_reports_that_it_is_stopped() {
    let mut cluster =
        Cluster::with(3, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    cluster.act(THREE, Action::Leave { all: false });
    cluster.run(3_000);
    cluster.power_off(TWO);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], true);
    cluster.run(1_000);
    assert_eq!(cluster.core(ONE).doubted_nodes(), [THREE]);
    cluster.input(ONE, Input::NeverContinued { node: THREE, left_running: Vec::new() });
    cluster.run(2 * DEADTIME_MS);
    assert_eq!((cluster.fenced.len(), cluster.active_nodes("a").len()), (0, 1));
}

#[test]
fn a_half_continues_if_one_of_its_members_has_missed_the_return_of_a_voter() {
    let (mut cluster, four) = (Cluster::with(4, FENCED, &["a"]), NodeId(4));
    cluster.power_off(THREE);
    cluster.host(THREE).disk = None;
    cluster.start(THREE, false);
    cluster.view(&[ONE, TWO, THREE, four], true);
    while cluster.core(TWO).consensus().voters().len() == 4 && cluster.deliver_one() {}
    cluster.held.insert((ONE, TWO));
    cluster.run(1_000);
    assert_eq!([TWO, four].map(|node| cluster.core(node).consensus().voters().len()), [3, 4]);
    [ONE, THREE].into_iter().for_each(|node| cluster.power_off(node));
    cluster.view(&[TWO, four], true);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.core(TWO).consensus().voters(), [TWO, four].into());
}

#[test]
fn a_voter_that_knows_that_it_was_given_up_helps_no_other_one_to_a_majority() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    [ONE, TWO, THREE].into_iter().for_each(|node| cluster.power_off(node));
    [ONE, TWO].into_iter().for_each(|node| cluster.start(node, false));
    cluster.input(ONE, Input::PromotedElsewhere { by: THREE, promotion: 1 << 41 });
    cluster.view(&[ONE, TWO], true);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!((cluster.fenced.len(), cluster.active_nodes("a")), (0, vec![]));
}

#[test]
fn if_quorum_is_ignored_a_boot_also_voids_the_fencings_of_a_partition_without_quorum() {
    let mut cluster =
        Cluster::with(5, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    (2..=5).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE], false);
    cluster.run(DEADTIME_MS);
    assert_eq!(std::mem::take(&mut cluster.fenced).len(), 4);
    cluster.start(TWO, false);
    cluster.view(&[ONE, TWO], false);
    cluster.run(DEADTIME_MS);
    cluster.fenced.sort();
    assert_eq!(cluster.fenced, ["off n3", "off n4", "off n5", "on n3", "on n4", "on n5"]);
}

#[test]
fn if_quorum_is_ignored_a_member_that_may_have_served_apart_must_report_before_a_start() {
    let mut cluster =
        Cluster::with(5, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    (1..=5).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
    start_alone(&mut cluster, TWO, false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    cluster.held.clear();
    cluster.host(TWO).executor_ignores_commands = true;
    cluster.start(ONE, false);
    cluster.view(&[ONE, TWO], false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.core(ONE).controller().unknown_members().collect::<Vec<_>>(), [TWO]);
    assert_eq!(cluster.active_nodes("a"), [TWO]);
    cluster.run(180_000);
    assert!(cluster.fenced.contains(&"off n2".to_owned()), "{:?}", cluster.fenced);
    cluster.view(&[ONE], false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [ONE]);
}

#[test]
fn if_quorum_is_ignored_a_coordinator_with_a_closed_port_does_not_blame_its_only_peer() {
    for is_closed in [false, true] {
        let mut cluster =
            Cluster::with(5, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
        (1..=5).for_each(|node| cluster.power_off(NodeId(node)));
        cluster.held.extend([(ONE, TWO), (TWO, ONE)]);
        [ONE, TWO].into_iter().for_each(|node| cluster.start(node, false));
        cluster.host(ONE).port_is_closed = is_closed;
        cluster.view(&[ONE, TWO], false);
        cluster.run(180_000);
        assert_eq!(cluster.fenced.contains(&"off n2".to_owned()), !is_closed);
    }
}

/// Returns four nodes of which two are off. Only the second node has met their last boots.
fn half_without_licence() -> Cluster {
    let (mut cluster, four) = (Cluster::with(4, FENCED, &["a"]), NodeId(4));
    for node in [ONE, THREE] {
        cluster.power_off(node);
        cluster.start(node, false);
    }
    cluster.view(&[TWO, THREE, four], false);
    cluster.run(1_000);
    [THREE, four].into_iter().for_each(|node| cluster.power_off(node));
    cluster
}

/// Returns [`half_without_licence`] just after its coordinator has fenced the missing nodes.
fn half_after_first_fencings() -> Cluster {
    let mut cluster = half_without_licence();
    cluster.view(&[ONE, TWO], true);
    let deadline = cluster.now + 2 * DEADTIME_MS;
    while cluster.fenced.len() < 2 {
        assert!(cluster.now < deadline, "the coordinator fences both missing nodes");
        cluster.run(10);
    }
    cluster
}

#[test]
fn a_half_continues_if_only_a_member_has_met_the_last_boot_of_a_missing_voter() {
    let mut cluster = half_without_licence();
    cluster.host(TWO).clock_error_ms = 3_600_000;
    cluster.view(&[ONE, TWO], true);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a").len(), 1, "{:?}", cluster.fenced);
    assert_eq!(cluster.core(ONE).consensus().voters().len(), 2);
}

#[test]
fn a_half_continues_if_the_proofs_are_void_on_the_only_member_that_has_met_the_voters() {
    let mut cluster = half_after_first_fencings();
    let (now, void) = (cluster.clocks(), stonithd::core::Event::VoidProofs([NodeId(4)].into()));
    cluster.host(TWO).core.as_mut().unwrap().notify_fencer(now, void);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a").len(), 1, "{:?}", cluster.fenced);
}

/// Returns four nodes of which the fourth has stopped, and the first has rebooted since.
fn rebooted_after_a_stop() -> Cluster {
    let mut cluster = Cluster::with(4, FENCED, &["a"]);
    cluster.act(NodeId(4), Action::Leave { all: false });
    cluster.run(3_000);
    cluster.power_off(ONE);
    cluster.start(ONE, false);
    cluster.view(&[ONE, TWO, THREE], true);
    cluster.run(3_000);
    cluster
}

#[test]
fn a_half_continues_if_only_the_member_that_has_met_a_stopped_voter_doubts_it() {
    let mut cluster = rebooted_after_a_stop();
    cluster.power_off(THREE);
    cluster.view(&[ONE, TWO], true);
    let now = cluster.clocks();
    cluster.host(TWO).core.as_mut().unwrap().doubt_absent_nodes(now);
    cluster.run(2 * DEADTIME_MS);
    assert!(cluster.fenced.contains(&"reboot n4".to_owned()), "{:?}", cluster.fenced);
    assert_eq!(cluster.core(ONE).consensus().voters(), [ONE, TWO].into());
}

#[test]
fn a_member_repeats_the_off_of_a_stopped_voter_although_another_node_was_rebooted_since() {
    let (mut cluster, four) = (rebooted_after_a_stop(), NodeId(4));
    // Without quorum, the third node is not fenced yet, and no DC records the fourth one as fenced.
    cluster.power_off(THREE);
    cluster.view(&[ONE, TWO], false);
    let (target, action) = ("n4".to_owned(), stonithd::core::Action::Off);
    let params = FenceParams { target, action, delay_ms: None, timeout_ms: 0, tolerance_ms: 0 };
    cluster.act(ONE, Action::Fence(params));
    cluster.run(3_000);
    assert_eq!(cluster.fenced, ["off n4"]);
    assert_eq!(cluster.core(TWO).store().records()[&four].state, RecordState::Clean);
    cluster.view(&[ONE, TWO], true);
    let now = cluster.clocks();
    cluster.host(TWO).core.as_mut().unwrap().doubt_absent_nodes(now);
    assert_eq!([ONE, TWO].map(|id| cluster.core(id).fencing_proof(four).is_some()), [true, false]);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.fenced, ["off n4", "reboot n3", "off n4"]);
    assert_eq!(cluster.core(ONE).consensus().voters(), [ONE, TWO].into());
}

#[test]
fn the_operator_continues_a_half_whose_coordinator_has_not_met_a_missing_voter() {
    let mut cluster = half_without_licence();
    cluster.devices_work = false;
    cluster.view(&[ONE, TWO], true);
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.core(ONE).way_back(), Some(WayBack::Fencing));
    let id = cluster.act(ONE, Action::Unblock);
    cluster.run(DEADTIME_MS);
    assert_eq!((cluster.code(id), cluster.active_nodes("a").len()), (Some(ExitCode::Ok), 1));
}

#[test]
fn a_stopped_node_that_runs_more_than_its_record_shows_is_fenced() {
    let mut cluster = pair();
    remove(&mut cluster, TWO, true);
    cluster.power_off(ONE);
    start_alone(&mut cluster, ONE, true);
    cluster.input(ONE, Input::NeverContinued { node: TWO, left_running: vec!["a".into()] });
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.fenced.len(), 1);
}

#[test]
fn a_failed_candidacy_does_not_make_an_executor_refuse_the_next_dc() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, term) = (cluster.dc(), cluster.core(cluster.dc()).leadership().term);
    let rest: Vec<NodeId> = [ONE, TWO, THREE].into_iter().filter(|node| *node != dc).collect();
    cluster.kill_daemon(dc);
    rest.iter().for_each(|node| cluster.host(*node).disk_is_full = true);
    cluster.view(&rest, true);
    cluster.run(3_000);
    let candidate = *rest.iter().find(|id| cluster.core(**id).leadership().term > term).unwrap();
    cluster.view(&[candidate], false);
    cluster.run(3_000);
    assert_eq!(cluster.host(candidate).executor.highest.term, term);
}

#[test]
fn a_node_that_ignores_quorum_fences_a_node_that_its_configuration_lacks() {
    let properties = [("stonith-enabled", "true"), ("no-quorum-policy", "ignore")];
    let mut cluster = Cluster::with(2, &properties, &["a"]);
    [ONE, TWO].into_iter().for_each(|node| cluster.power_off(node));
    cluster.names.insert(THREE, "n3".into());
    start_alone(&mut cluster, ONE, false);
    cluster.devices_work = false;
    cluster.run(DEADTIME_MS);
    assert!(cluster.fenced.iter().any(|call| call.ends_with("n3")), "{:?}", cluster.fenced);
}

#[test]
fn a_member_repeats_the_failed_fencing_that_it_needs_for_the_licence() {
    let mut cluster = half_after_first_fencings();
    cluster.devices_work = false;
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), []);
    cluster.devices_work = true;
    cluster.run(2 * DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a").len(), 1, "{:?}", cluster.fenced);
}

#[test]
fn the_base_of_the_patch_is_the_last_configuration_that_both_nodes_had() {
    for is_orderly in [false, true] {
        let mut cluster = given_up(is_orderly);
        assert!(cluster.host(TWO).before_split.as_ref().unwrap().find_id("new").is_none());
        start_alone(&mut cluster, ONE, true);
        cluster.view(&[ONE, TWO], true);
        cluster.run(3_000);
        assert_eq!(cluster.host(TWO).before_split, None);
        write(&mut cluster, TWO, "shared");
        remove(&mut cluster, ONE, is_orderly);
        write(&mut cluster, TWO, "alone");
        cluster.power_off(TWO);
        start_alone(&mut cluster, TWO, true);
        let base = cluster.host(TWO).before_split.clone().unwrap();
        assert!(base.find_id("shared").is_some() && base.find_id("alone").is_none());
    }
}

#[test]
fn if_quorum_is_ignored_a_coordinator_with_a_closed_port_gives_way_and_stays_off() {
    let mut cluster =
        Cluster::with(7, &[FENCED, &[("no-quorum-policy", "ignore")]].concat(), &["a"]);
    (1..=7).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.held.extend([(TWO, ONE), (THREE, ONE)]);
    [ONE, TWO, THREE].into_iter().for_each(|node| cluster.start(node, false));
    cluster.host(ONE).port_is_closed = true;
    cluster.view(&[ONE, TWO, THREE], false);
    cluster.run(130_000);
    for node in [ONE, TWO] {
        assert_eq!(
            cluster.core(node).way_back(),
            Some(WayBack::SilentMember { node: "n1".into() })
        );
    }
    assert!(cluster.host(ONE).heartbeats_suspended && !cluster.host(TWO).heartbeats_suspended);
    cluster.view(&[ONE], false);
    cluster.view(&[TWO, THREE], false);
    cluster.run(3 * DEADTIME_MS);
    let is_member = |call: &&String| ["n1", "n2", "n3"].iter().any(|name| call.ends_with(*name));
    assert_eq!(cluster.fenced.iter().filter(is_member).collect::<Vec<_>>(), ["off n1"]);
    assert_eq!(cluster.active_nodes("a").len(), 1);
}
