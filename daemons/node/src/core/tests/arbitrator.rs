//! Scenario tests for a pair with an arbitrator. The arbitrator has the lowest ID, so it is the
//! first to ask in every election.

use model::{ExitCode, NodeId};
use status::problem::ProblemKind;

use crate::core::Nodelist;
use crate::core::interface::Input;
use crate::core::message::Action;
use crate::core::testing::{Cluster, FENCED};

const ARBITRATOR: NodeId = NodeId(1);
const PAIR: [NodeId; 2] = [NodeId(2), NodeId(3)];
const ALL: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

const RESOURCES: &str = r#"<configuration><resources>
    <primitive id="device" class="stonith" type="fence_story"/>
    <primitive id="a" class="ocf" provider="sim" type="Thing"/>
    <clone id="c"><primitive id="b" class="ocf" provider="sim" type="Thing"/></clone></resources>
    <constraints><rsc_location id="l" rsc="a" node="n1" score="INFINITY"/></constraints>
    </configuration>"#;

/// Starts a new cluster with fencing, and with resources that ask for the arbitrator.
fn started() -> Cluster {
    let mut cluster = Cluster::switched_off(3);
    cluster.arbitrators.insert(ARBITRATOR);
    for node in ALL {
        cluster.start(node, true);
    }
    cluster.view(&ALL, true);
    cluster.run(3_000);
    cluster.change(PAIR[0], RESOURCES);
    cluster.run(2_000);
    assert_eq!(cluster.active_nodes("b"), PAIR);
    cluster
}

/// Reloads corosync.conf on all nodes with these arbitrators.
fn reload(cluster: &mut Cluster, arbitrators: &[NodeId]) {
    cluster.arbitrators = arbitrators.iter().copied().collect();
    for node in ALL {
        let names = cluster.core(node).settings().nodelist.clone();
        let nodelist = Nodelist { arbitrators: cluster.arbitrators.clone(), ..names.into() };
        cluster.input(node, Input::Nodelist(nodelist));
    }
    cluster.run(2_000);
}

fn marked(cluster: &Cluster, at: NodeId) -> Vec<String> {
    pengine::arbitrators(&cluster.core(at).document()).map(str::to_owned).collect()
}

#[test]
fn an_arbitrator_gets_no_operation_and_is_not_the_dc() {
    let mut cluster = started();
    assert_eq!(cluster.host(ARBITRATOR).executor.done, [""; 0]);
    assert!(PAIR.contains(&cluster.dc()));
    assert_eq!(cluster.waiting(cluster.dc()), [""; 0]);
    assert_eq!(marked(&cluster, ARBITRATOR), ["n1"]);
}

#[test]
fn the_loss_of_an_arbitrator_needs_no_fencing() {
    let mut cluster = started();
    cluster.power_off(ARBITRATOR);
    cluster.view(&PAIR, true);
    cluster.run(2_000);
    // A new DC does not fence it or wait for it either.
    for node in PAIR {
        cluster.power_off(node);
    }
    for node in PAIR {
        cluster.start(node, false);
    }
    cluster.view(&PAIR, true);
    cluster.run(4_000);
    assert_eq!(cluster.fenced, [""; 0]);
    assert_eq!(cluster.active_nodes("b"), PAIR);
}

#[test]
fn the_survivor_of_the_pair_takes_over_after_one_fencing() {
    for (lost, survivor) in [(PAIR[0], PAIR[1]), (PAIR[1], PAIR[0])] {
        let mut cluster = started();
        cluster.slow_agents = Some(Vec::new());
        cluster.power_off(lost);
        cluster.view(&[ARBITRATOR, survivor], true);
        cluster.run(1_000);
        let runs = cluster.slow_agents.take().unwrap();
        let [(node, run, _)] = runs[..] else { panic!("{runs:?}") };
        assert_eq!((node, cluster.dc()), (survivor, survivor));
        cluster.input(node, Input::FenceAgentEnded { run, result: Ok("Success".to_owned()) });
        cluster.run(1_000);
        assert_eq!(cluster.active_nodes("a"), [survivor]);
        assert_eq!(cluster.host(ARBITRATOR).executor.done, [""; 0]);
    }
}

#[test]
fn an_arbitrator_with_a_hung_executor_delays_nothing_and_is_not_fenced() {
    let mut cluster = started();
    cluster.host(ARBITRATOR).executor_hangs = true;
    let lost = cluster.dc();
    let survivor = PAIR.into_iter().find(|node| *node != lost).unwrap();
    cluster.power_off(lost);
    cluster.view(&[ARBITRATOR, survivor], true);
    cluster.run(1_000);
    assert_eq!(cluster.active_nodes("a"), [survivor]);
    cluster.run(120_000);
    assert_eq!(cluster.fenced, [format!("reboot n{lost}")]);
}

#[test]
fn an_arbitrator_leaves_in_order_each_time() {
    let mut cluster = started();
    for _ in 0..2 {
        let leave = cluster.act(ARBITRATOR, Action::Leave { all: false });
        cluster.run(2_000);
        assert_eq!(cluster.code(leave), Some(ExitCode::Ok));
        assert!(cluster.host(ARBITRATOR).left_in_order);
        cluster.start(ARBITRATOR, false);
        cluster.view(&ALL, true);
        cluster.run(2_000);
    }
    for node in ALL {
        cluster.act(node, Action::Leave { all: true });
    }
    cluster.run(3_000);
    assert!(ALL.iter().all(|node| cluster.hosts[node].left && cluster.hosts[node].left_in_order));
}

#[test]
fn a_node_with_resources_that_is_made_an_arbitrator_is_still_fenced() {
    let mut cluster = Cluster::with(3, FENCED, &["a"]);
    let home = cluster.active_nodes("a")[0];
    let rest: Vec<NodeId> = ALL.into_iter().filter(|node| *node != home).collect();
    reload(&mut cluster, &[home]);
    assert_eq!((cluster.active_nodes("a"), marked(&cluster, home)), (vec![home], vec![]));
    assert!(cluster.problem_kinds(home).contains(&ProblemKind::SettingIgnored));
    cluster.kill_daemon(home);
    cluster.view(&rest, true);
    cluster.run(2_000);
    assert_eq!(cluster.fenced, [format!("reboot n{home}")]);
    cluster.start(home, false);
    cluster.view(&ALL, true);
    cluster.run(3_000);
    assert_eq!(marked(&cluster, home), [format!("n{home}")]);
    assert_eq!(cluster.host(home).executor.done, [""; 0]);
}

#[test]
fn a_node_becomes_an_arbitrator_when_it_stops_and_an_ordinary_node_at_once() {
    let mut cluster = started();
    reload(&mut cluster, &[]);
    assert_eq!((cluster.active_nodes("a"), marked(&cluster, PAIR[0])), (vec![ARBITRATOR], vec![]));
    reload(&mut cluster, &[ARBITRATOR]);
    cluster.act(ARBITRATOR, Action::Leave { all: false });
    cluster.run(3_000);
    cluster.start(ARBITRATOR, false);
    cluster.view(&ALL, true);
    cluster.run(3_000);
    assert_eq!(marked(&cluster, PAIR[0]), ["n1"]);
    assert_eq!(cluster.active_nodes("b"), PAIR);
    assert_eq!(cluster.fenced, [""; 0]);
}

#[test]
fn the_last_ordinary_node_continues_without_the_arbitrator_but_not_the_reverse() {
    let node = PAIR[0];
    let mut cluster = Cluster::switched_off(2);
    cluster.arbitrators.insert(ARBITRATOR);
    cluster.start(ARBITRATOR, true);
    cluster.start(node, true);
    cluster.view(&[ARBITRATOR, node], true);
    cluster.run(3_000);
    cluster.change(node, RESOURCES);
    cluster.run(2_000);
    cluster.held.extend([(ARBITRATOR, node), (node, ARBITRATOR)]);
    cluster.view(&[ARBITRATOR], true);
    cluster.view(&[node], true);
    cluster.run(5_000);
    assert!(cluster.core(node).is_safe_sole_voter());
    assert_eq!(cluster.core(ARBITRATOR).dc(), None);
    assert_eq!((cluster.active_nodes("a"), cluster.fenced.len()), (vec![node], 0));
}

#[test]
fn the_proof_of_an_arbitrator_ends_with_the_boot_of_the_node_that_it_was_with() {
    let mut cluster = started();
    let [survivor, lost] = PAIR;
    cluster.power_off(lost);
    cluster.view(&[ARBITRATOR, survivor], true);
    cluster.run(3_000);
    assert_eq!(cluster.fenced, ["reboot n3"]);
    // The lost node may now have been told to continue alone.
    cluster.power_off(survivor);
    cluster.view(&[ARBITRATOR], false);
    cluster.start(survivor, false);
    cluster.view(&[ARBITRATOR, survivor], true);
    cluster.run(5_000);
    assert_eq!(cluster.active_nodes("a"), []);
    cluster.run(25_000);
    assert_eq!((cluster.fenced.len(), cluster.active_nodes("a")), (2, vec![survivor]));
}

#[test]
fn if_quorum_is_ignored_an_arbitrator_does_not_doubt_a_node_that_it_has_seen_leave() {
    let mut cluster = started();
    let policy = "<nvpair id='q' name='no-quorum-policy' value='ignore'/>";
    let set = format!("<cluster_property_set id='p'>{policy}</cluster_property_set>");
    cluster.change(PAIR[0], &format!("<crm_config>{set}</crm_config>"));
    cluster.run(1_000);
    cluster.act(PAIR[1], Action::Leave { all: false });
    cluster.run(3_000);
    assert!(!cluster.core(ARBITRATOR).view().members.contains_key(&PAIR[1]));
    assert_eq!(cluster.core(ARBITRATOR).doubted_nodes(), []);
}
