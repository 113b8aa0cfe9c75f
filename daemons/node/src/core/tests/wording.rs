//! Tests of the wording of the problems that a node daemon reports. The scenarios in `tests/e2e`
//! check only the kinds and objects of these problems.

use std::collections::BTreeMap;

use membership::core::{FaultySide, Unreadable, Warning};
use model::NodeId;

use crate::core::Input;
use crate::core::host_facts::{HostFacts, Links, WriteFailure};
use crate::core::testing::{Cluster, FENCED, UNFENCED};

/// Checks that exactly one problem or wait of `node` contains all `parts`.
#[track_caller]
fn check(cluster: &Cluster, node: NodeId, parts: &[&str]) {
    let mut all = cluster.waiting(node);
    all.extend(cluster.core(node).problems(cluster.clocks()).iter().map(ToString::to_string));
    let matches = all.iter().filter(|text| parts.iter().all(|part| text.contains(part)));
    assert_eq!(matches.count(), 1, "{parts:?} in {all:#?}");
}

/// Reports the same facts of a host twice, with more time in between than any problem's delay.
fn observe(cluster: &mut Cluster, node: NodeId, facts: &HostFacts) {
    cluster.input(node, Input::HostFacts(Box::new(facts.clone())));
    cluster.run(6_000);
    cluster.input(node, Input::HostFacts(Box::new(facts.clone())));
}

/// Switches off the node that runs resource `a`. Returns that node and a survivor.
fn lose_active_node(cluster: &mut Cluster) -> (NodeId, NodeId) {
    let lost = cluster.active_nodes("a")[0];
    let rest: Vec<NodeId> = cluster.names.keys().copied().filter(|node| *node != lost).collect();
    cluster.power_off(lost);
    cluster.view(&rest, true);
    cluster.run(5_000);
    observe(cluster, rest[0], &HostFacts::default());
    (lost, rest[0])
}

#[test]
fn a_fault_of_the_host_names_its_cause_and_its_remedy() {
    let (mut cluster, me) = (Cluster::new(3), NodeId(1));
    let unreadable = |why| Warning::Unreadable {
        node: "n4".into(),
        address: "10.0.0.4".into(),
        why,
        fault: FaultySide::Remote,
    };
    let facts = HostFacts {
        membership_warnings: [Unreadable::WrongKey, Unreadable::OtherCluster]
            .map(unreadable)
            .into(),
        links: Links::pair([(NodeId(2), false), (NodeId(3), true)].into_iter()),
        write_failures: vec![
            WriteFailure::Cib { directory: "/cib".into(), error: "full".into() },
            WriteFailure::LogSink { name: "/log".into(), error: "full".into() },
        ],
        ..HostFacts::default()
    };
    observe(&mut cluster, me, &facts);
    for parts in [
        [
            "n4 has a different cluster key than n1, n2 and n3",
            "n4 (on n1): pcs cluster authkey sync",
        ],
        ["n4 has a different cluster_name than", "corosync.conf from n1 to n4"],
        ["link 0 of n3 (node3.example) is down", "corosync-cfgtool -s"],
        ["is down; heartbeats use another link", "Check its cable"],
        ["n1: cib.xml cannot be written in /cib (full)", "Check the free space"],
        ["n1: nothing can be logged in /log (full)", "Check the free space"],
    ] {
        check(&cluster, me, &parts);
    }
    let stopped = cluster.core(me).log_stopped_problem("full");
    assert_eq!(
        stopped.to_string(),
        "this node no longer takes part in configuration replication: full"
    );
}

#[test]
fn a_failed_alert_and_a_split_brain_name_their_objects() {
    let (mut cluster, me) = (Cluster::new(3), NodeId(1));
    let alert = "<configuration><alerts><alert id='gone' path='/gone'/></alerts></configuration>";
    cluster.change(me, alert);
    cluster.run(1_000);
    let now = cluster.clocks();
    let core = cluster.host(me).core.as_mut().unwrap();
    core.handle_alert_result(now, "gone", "/gone".into(), Err("missing".into()), &mut Vec::new());
    let duplicates = BTreeMap::from([(me, vec!["web".into()])]);
    core.record_split(now, NodeId(3), &duplicates, &mut Vec::new());
    check(&cluster, me, &["the alert gone (/gone) failed: missing"]);
    check(&cluster, me, &["split brain: web ran on n1 and n3 at the same time"]);
}

#[test]
fn a_takeover_without_fencing_is_called_unsafe_or_unproven() {
    let mut pair = Cluster::with(2, UNFENCED, &["a"]);
    let (lost, survivor) = lose_active_node(&mut pair);
    check(&pair, survivor, &[&format!("UNSAFE: peer not fenced: if n{lost} still runs")]);

    let mut three = Cluster::with(3, UNFENCED, &["a"]);
    let (lost, survivor) = lose_active_node(&mut three);
    let unproven = format!("started a elsewhere with no proof that n{lost} is off");
    check(&three, survivor, &[&unproven, &format!("pcs stonith confirm n{lost}")]);
}

#[test]
fn only_a_failed_fencing_asks_for_a_confirmation() {
    let mut slow = Cluster::with(3, FENCED, &["a"]);
    slow.slow_agents = Some(Vec::new());
    let (lost, _) = lose_active_node(&mut slow);
    let running = format!("n{lost} is being fenced (");
    check(&slow, slow.dc(), &[&running, "You need not confirm anything"]);

    let mut broken = Cluster::with(3, FENCED, &["a"]);
    broken.devices_work = false;
    let (lost, _) = lose_active_node(&mut broken);
    let failed = format!("n{lost} must be confirmed off before its resources start elsewhere");
    check(&broken, broken.dc(), &[&failed, "no route to the device"]);
}

#[test]
fn repeated_fencings_are_counted() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let (dc, victim) = (cluster.dc(), cluster.follower());
    let all: Vec<NodeId> = cluster.names.keys().copied().collect();
    let rest: Vec<NodeId> = all.iter().copied().filter(|node| *node != victim).collect();
    for _ in 0..3 {
        cluster.power_off(victim);
        cluster.view(&rest, true);
        cluster.run(5_000);
        cluster.start(victim, false);
        cluster.view(&all, true);
        cluster.run(5_000);
    }
    check(&cluster, dc, &[&format!("n{victim} was fenced 3 times in the last hour")]);
}

#[test]
fn a_transition_delay_names_the_remaining_time() {
    let cluster = Cluster::with(3, &[UNFENCED[0], ("transition-delay", "1h")], &["a"]);
    let message = "transition-delay postpones all new actions for another 3";
    check(&cluster, cluster.dc(), &[message, "pcs property set transition-delay=0s"]);
}
