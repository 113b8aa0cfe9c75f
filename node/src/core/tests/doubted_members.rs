//! Tests of members that may have served apart, do not report, and outlive their fencing.

use model::{ExitCode, NodeId};

use super::returning::{actions_on, unfence_by_hand, with_shared_disks};
use super::way_back::{DEADTIME_MS, ONE, TWO};

const ALL: [NodeId; 3] = [ONE, TWO, NodeId(3)];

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
    assert_eq!(unfence_by_hand(&mut cluster, home), Some(ExitCode::Error));
}

#[test]
fn a_coordinator_that_ignores_quorum_cuts_off_a_silent_member_and_starts_its_resources() {
    let (mut cluster, home) = with_shared_disks(5);
    let ignore = "<cluster_property_set id='i-set'>\
        <nvpair id='i-policy' name='no-quorum-policy' value='ignore'/></cluster_property_set>";
    cluster
        .change(ONE, &format!("<configuration><crm_config>{ignore}</crm_config></configuration>"));
    cluster.run(2_000);
    assert_eq!(home, TWO);
    cluster.host(TWO).executor_ignores_commands = true;
    (3..=5).for_each(|node| cluster.power_off(NodeId(node)));
    cluster.view(&[ONE, TWO], false);
    cluster.run(DEADTIME_MS);
    assert_eq!(cluster.active_nodes("a"), [TWO]);

    cluster.run(PATIENCE_MS);
    assert_eq!(actions_on(&cluster, TWO), ["off"]);
    assert_eq!(cluster.active_nodes("a"), [ONE, TWO], "the copy on n2 has no storage");

    cluster.host(ONE).executor.done.clear();
    cluster.host(TWO).executor_ignores_commands = false;
    cluster.run(DEADTIME_MS);
    let done = &cluster.host(ONE).executor.done;
    assert!(!done.iter().any(|one| one == "stop a"), "{done:?}");
    assert_eq!(actions_on(&cluster, TWO), ["off"]);
}
