//! Tests the agreement on a view under chosen and random orders of heartbeats.

use model::{NodeId, Safeguard};

use super::super::simulation::Net;
use crate::core::quorum::VoteRules;
use crate::core::{Effect, Event};

/// Returns nodes that have just sent their first heartbeats.
fn booting(nodes: u32) -> Net {
    let mut net = Net::new(nodes, 1, VoteRules::default(), 1);
    net.delay_ms_max = 0;
    net.start_all();
    (1..=nodes).for_each(|id| net.handle_event(id, Event::Tick { late_ms: 0 }));
    net
}

fn formed(nodes: u32) -> Net {
    let mut net = booting(nodes);
    net.run(2_000);
    net.hosts.values_mut().for_each(|host| host.effects.clear());
    net
}

/// Runs until `to` has just lost `from`, and no other node knows it yet.
fn broken(mut net: Net, from: u32, to: u32) -> Net {
    net.cut_one_way(from, to);
    net.run(999);
    net.now = net.now + 1;
    net.handle_event(to, Event::Tick { late_ms: 0 });
    net
}

/// Delivers heartbeats in the given order. 23 is the next heartbeat from node 2 to node 3.
fn deliver(net: &mut Net, order: &[u32]) {
    order.iter().for_each(|step| net.deliver_next(step / 10, step % 10));
}

/// Returns a random order in which some directions are much slower than others.
fn random_order(nodes: u32, seed: u64) -> Vec<u32> {
    let mut random = fastrand::Rng::with_seed(seed);
    let directions = (1..=nodes).flat_map(|from| (1..=nodes).map(move |to| 10 * from + to));
    let weighted: Vec<u32> = directions.flat_map(|step| vec![step; 1 << random.u8(..4)]).collect();
    (0..400).map(|_| weighted[random.usize(..weighted.len())]).collect()
}

fn is_agreed(net: &Net) -> bool {
    let view = |id: u32| net.hosts[&id].group.view();
    net.hosts.keys().all(|id| {
        view(*id).is_some() && net.view(*id).iter().all(|member| view(*member) == view(*id))
    })
}

fn is_whole(net: &Net) -> bool {
    is_agreed(net) && net.view(1).len() == net.hosts.len()
}

/// Returns `true` if each view of the nodes other than `ends` had quorum and all those nodes.
fn spares_bystanders(net: &mut Net, ends: [u32; 2]) -> bool {
    let others: Vec<u32> = net.hosts.keys().copied().filter(|id| !ends.contains(id)).collect();
    others.iter().flat_map(|id| net.views_seen(*id)).all(|(_, view)| {
        view.quorate && others.iter().all(|id| view.members.contains_key(&NodeId(*id)))
    })
}

fn holds(net: &mut Net, id: u32) -> Vec<u64> {
    let effects = net.take_effects(id).into_iter();
    effects
        .filter_map(
            |(_, effect)| if let Effect::HoldFencing { ms } = effect { Some(ms) } else { None },
        )
        .collect()
}

/// Lets node 4 join nodes 1 and 3, so that only node 1 installs the view. Node 4 then sees those
/// two in different views and prefers node 2, which does not reach node 3. Each proposal includes
/// node 4. The nodes `older` have no deadline.
fn disputed(older: &[u32]) -> Net {
    let mut net = Net::new(4, 1, VoteRules::default(), 1);
    net.delay_ms_max = 0;
    net.older = Some((Safeguard::AgreementDeadline, older.to_vec()));
    net.cut_both(2, 3);
    for id in [1, 3, 2] {
        net.start(id, false);
        net.run(2_000);
    }
    net.take_effects(1);
    net.start(4, false);
    for (from, to) in [(3, 1), (1, 3)] {
        net.cut_one_way(from, to);
        net.run(110);
        net.cut.remove(&(from, to, 0));
    }
    net
}

#[test]
fn nodes_that_rank_sets_differently_follow_the_best_proposal() {
    let mut net = disputed(&[1, 2, 3, 4]);
    net.run(20_000);
    assert!(net.view(4).is_empty(), "without a deadline they wait for ever");

    for older in [&[][..], &[1, 2, 3]] {
        let mut net = disputed(older);
        net.run(500);
        assert!(is_agreed(&net));
        net.run(10_000);
        assert_eq!(net.view(4), [1, 3, 4]);
        assert!(spares_bystanders(&mut net, [2, 3]));
    }
}

#[test]
fn if_an_older_version_does_not_follow_an_end_of_the_broken_link_withdraws() {
    let mut net = disputed(&[4]);
    net.run(10_000);
    assert!(is_agreed(&net));
    assert!(spares_bystanders(&mut net, [2, 3]));
}

#[test]
fn the_member_that_installs_a_view_first_does_not_return_to_the_set_that_lost() {
    let is_harmless = || {
        let mut net = broken(formed(5), 2, 5);
        deliver(&mut net, &[53, 32, 34, 23, 51, 21, 52, 41, 23, 21, 54, 14]);
        deliver(&mut net, &[41, 32, 21, 34, 14, 41, 41, 14, 41, 31, 31, 14]);
        net.run(2_500);
        is_agreed(&net) && spares_bystanders(&mut net, [2, 5])
    };
    assert!(is_harmless());
    Safeguard::disable_only(Some(Safeguard::StableViewBeforeFencing));
    assert!(!is_harmless());
}

#[test]
fn the_node_that_leaves_is_no_witness_against_a_member_that_was_once_late() {
    let mut net = formed(5);
    net.pause(3, 460);
    net.run(1_000);
    let mut net = broken(net, 2, 5);
    deliver(&mut net, &[51, 12, 24, 53, 32, 43, 13, 54, 43, 32, 24]);
    net.run(2_500);
    assert!(is_agreed(&net) && spares_bystanders(&mut net, [2, 5]));
}

#[test]
fn any_order_of_heartbeats_ends_in_agreement() {
    for seed in 0..20 {
        let order = random_order(5, seed);
        let (mut boot, mut cut) = (booting(5), broken(formed(5), 2, 5));
        for net in [&mut boot, &mut cut] {
            deliver(net, &order);
            net.run(2_500);
        }
        assert!(is_whole(&boot), "seed {seed}");
        assert!(is_agreed(&cut) && spares_bystanders(&mut cut, [2, 5]), "seed {seed}");
    }
}

#[test]
fn fencing_waits_for_nodes_that_are_still_heard_even_if_they_leave_in_separate_views() {
    let mut net = formed(5);
    net.cut_one_way(5, 2);
    net.run(200);
    net.cut_one_way(4, 3);
    net.run(3_000);
    assert_eq!((net.view(1).len(), holds(&mut net, 1)), (3, vec![1_000, 2_000]));
}

#[test]
fn fencing_does_not_wait_after_a_crash_a_reboot_or_a_leave() {
    let faults: [fn(&mut Net); 3] = [
        |net| net.crash(3),
        |net| net.start(3, false),
        |net| net.handle_event(3, Event::LeaveRequested),
    ];
    for fault in faults {
        let mut net = formed(3);
        let before = net.full_view(1).number;
        fault(&mut net);
        net.run(1_000);
        assert!(net.full_view(1).number > before);
        assert_eq!(holds(&mut net, 1), [0_u64; 0]);
    }
}

#[test]
fn a_restarted_daemon_that_is_dropped_while_it_is_heard_gets_a_token_to_return() {
    let mut net = Net::new(3, 1, VoteRules::default(), 1);
    net.start_all();
    net.run(2_000);
    net.crash(3);
    net.cut_one_way(2, 3);
    net.take_effects(1);
    net.start(3, true);
    net.run(2_000);
    assert_eq!(net.view(1), [1, 2]);
    assert_eq!(holds(&mut net, 1), [1_000]);
}

#[test]
fn a_node_whose_quorum_depends_on_a_newcomer_holds_its_fencings() {
    let mut net = formed(3);
    net.crash(3);
    net.run(3_000);
    net.crash(2);
    net.start(3, false);
    net.run(950);
    net.crash(3);
    net.take_effects(1);
    net.run(200);
    assert_eq!(net.view(1), [1, 2]);
    assert!(holds(&mut net, 1).iter().any(|ms| *ms > 1_000));
}

#[test]
fn a_view_that_one_member_has_installed_wins_the_tie_when_the_link_returns() {
    let has_rival = |seed: &u64| {
        let mut net = broken(formed(4), 1, 3);
        net.heal();
        deliver(&mut net, &random_order(4, *seed));
        let views = (1..=4).flat_map(|id| net.views_seen(id));
        let three = views.filter(|(_, view)| view.members.len() == 3);
        let has_first: Vec<bool> =
            three.map(|(_, view)| view.members.contains_key(&NodeId(1))).collect();
        has_first.contains(&true) && has_first.contains(&false)
    };
    // In these orders the others learn of the first view before they agree on another one.
    assert_eq!([9, 42, 57, 76].into_iter().find(has_rival), None);
}

#[test]
fn a_member_that_delays_a_flapping_peer_longer_than_the_others_keeps_its_place() {
    let mut net = formed(4);
    for _ in 0..4 {
        net.cut_both(3, 4);
        net.run(1_500);
        net.heal();
        net.run(100);
    }
    net.run(10_000);
    [(1, 2), (1, 4), (3, 2), (3, 4)].into_iter().for_each(|(a, b)| net.cut_both(a, b));
    net.run(1_500);
    assert_eq!(net.view(4), [2, 4]);
    net.take_effects(2);
    net.heal();
    net.run(20_000);
    assert!(is_whole(&net));
    assert!(net.views_seen(2).iter().all(|(_, view)| view.members.contains_key(&NodeId(4))));
}

#[test]
fn a_starting_node_forms_no_view_without_a_node_that_its_peer_reaches() {
    let mut net = formed(3);
    [1, 2].into_iter().for_each(|id| net.cut_both(id, 3));
    net.run(2_000);
    net.crash(1);
    net.heal();
    net.run(200);
    net.cut_both(1, 2);
    net.start(1, true);
    net.take_effects(1);
    net.run(200);
    net.heal();
    net.run(2_000);
    assert!(is_whole(&net));
    let views = net.views_seen(1);
    assert!(views.iter().all(|(_, view)| view.members.contains_key(&NodeId(2))), "{views:?}");
}

#[test]
fn an_arbitrator_that_delays_a_flapping_peer_keeps_its_place() {
    let mut net = Net::new(3, 1, VoteRules::default(), 1);
    net.conf.nodes.get_mut(&NodeId(3)).unwrap().arbitrator = true;
    net.start_all();
    net.run(2_000);
    for _ in 0..4 {
        net.cut_both(1, 3);
        net.run(1_500);
        net.heal();
        net.run(100);
    }
    net.run(10_000);
    assert!(is_whole(&net));
    [2, 3].into_iter().for_each(|id| net.cut_both(1, id));
    net.run(2_500);
    assert_eq!(net.view(3), [2, 3]);
    net.take_effects(2);
    net.heal();
    net.run(20_000);
    assert!(is_whole(&net));
    assert!(net.views_seen(2).iter().all(|(_, view)| view.members.contains_key(&NodeId(3))));
}
