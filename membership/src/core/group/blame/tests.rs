//! Tests that a fault on one node never removes a healthy node from the view.

use model::{NodeId, Safeguard, View};

use super::super::simulation::Net;
use crate::core::quorum::VoteRules;
use crate::core::{Effect, Event, PeerChange};

fn formed(nodes: u32, seed: u64) -> Net {
    let rules = VoteRules { two_node: nodes == 2, ..VoteRules::default() };
    let mut net = Net::new(nodes, 1, rules, seed);
    net.delay_ms_max = [1, 5, 20][usize::try_from(seed % 3).unwrap()];
    for id in 1..=nodes {
        net.start(id, false);
        let ms = net.random_below(100);
        net.run(ms);
    }
    net.run(2_000);
    for id in 1..=nodes {
        net.take_effects(id);
    }
    net
}

/// Applies `fault` to one node in a cluster of three to five. Returns `true` if a healthy node was
/// ever missing from another healthy node's view.
fn harms_a_bystander(seed: u64, fault: impl Fn(&mut Net, u32, &[u32])) -> bool {
    let nodes = 3 + u32::try_from(seed / 3 % 3).unwrap();
    let mut net = formed(nodes, seed);
    let faulty = 1 + u32::try_from(net.random_below(nodes.into())).unwrap();
    let healthy: Vec<u32> = (1..=nodes).filter(|id| *id != faulty).collect();
    fault(&mut net, faulty, &healthy);
    net.heal();
    net.run(1_500);
    let healed = net.now;
    while net.view(faulty).len() <= healthy.len() {
        net.run(500);
        assert!(net.now.since(healed) < 12_000, "seed {seed}: the view is not whole again");
    }
    let views: Vec<_> = healthy.iter().flat_map(|id| net.views_seen(*id)).collect();
    let has_all = |view: &View| healthy.iter().all(|id| view.members.contains_key(&NodeId(*id)));
    !views.iter().all(|(_, view)| has_all(view))
}

/// Returns the first seed for which `fault` removes a healthy node from a view.
fn failing_seed(fault: impl Fn(&mut Net, u32, &[u32])) -> Option<u64> {
    (0..27).find(|seed| harms_a_bystander(*seed, &fault))
}

/// Returns a fault that cuts the given directions for about one token timeout, then reconnects the
/// peers one by one.
fn outage(inbound: bool, outbound: bool) -> impl Fn(&mut Net, u32, &[u32]) {
    move |net, faulty, healthy| {
        for peer in healthy {
            if inbound {
                net.cut_one_way(*peer, faulty);
            }
            if outbound {
                net.cut_one_way(faulty, *peer);
            }
        }
        net.run(750);
        for peer in healthy {
            let ms = net.random_below(200);
            net.run(ms);
            net.cut.retain(|(from, to, _)| from != peer && to != peer);
        }
    }
}

#[test]
fn a_link_outage_of_about_one_token_evicts_no_healthy_node() {
    assert_eq!(failing_seed(outage(true, true)), None);
    Safeguard::disable_only(Some(Safeguard::IsolatedNodeAbstains));
    assert!((0..120).any(|seed| harms_a_bystander(seed, outage(true, true))));
}

#[test]
fn one_way_packet_loss_evicts_no_healthy_node() {
    assert_eq!(failing_seed(outage(true, false)), None);
    assert_eq!(failing_seed(outage(false, true)), None);
}

#[test]
fn a_node_that_receives_nothing_evicts_no_healthy_node() {
    let deaf = |net: &mut Net, faulty, healthy: &[u32]| {
        for peer in healthy {
            net.cut_one_way(*peer, faulty);
        }
        net.run(3_000);
        assert_eq!(net.view(faulty), [faulty]);
    };
    assert_eq!(failing_seed(deaf), None);
}

#[test]
fn a_lossy_link_evicts_no_healthy_node() {
    let lossy = |net: &mut Net, faulty, healthy: &[u32]| {
        for _ in 0..200 {
            net.heal();
            for peer in healthy {
                for (from, to) in [(faulty, *peer), (*peer, faulty)] {
                    if net.random_below(100) < 75 {
                        net.cut_one_way(from, to);
                    }
                }
            }
            net.run(50);
        }
    };
    assert_eq!(failing_seed(lossy), None);
}

#[test]
fn a_pause_of_about_one_token_evicts_no_healthy_node() {
    let pause = |net: &mut Net, faulty, _: &[u32]| {
        let ms = 880 + net.random_below(140);
        net.pause(faulty, ms);
    };
    assert_eq!(failing_seed(pause), None);
}

#[test]
fn the_earlier_loss_of_another_node_is_no_sign_of_a_local_fault() {
    let mut net = formed(4, 0);
    net.pause(1, 1_500);
    net.run(4_000);
    [1, 3, 4].into_iter().for_each(|peer| net.cut_both(2, peer));
    net.run(800);
    let now = net.now;
    assert!(net.host(3).group.suspects(now).is_steadier(NodeId(1), NodeId(2)));
}

#[test]
fn a_split_that_has_healed_leaves_witnesses_for_the_next_fault() {
    let mut net = formed(4, 0);
    [(1, 2), (1, 4), (3, 2), (3, 4)].into_iter().for_each(|(one, two)| net.cut_both(one, two));
    net.run(3_000);
    net.heal();
    net.run(4_000);
    let now = net.now;
    assert!(!net.host(3).group.suspects(now).is_steadier(NodeId(1), NodeId(2)));
    [2, 3, 4].into_iter().for_each(|peer| net.cut_both(1, peer));
    net.run(800);
    let now = net.now;
    for witness in [2, 3] {
        assert!(net.host(witness).group.suspects(now).is_steadier(NodeId(4), NodeId(1)));
    }
}

#[test]
fn a_node_that_was_cut_off_before_its_first_view_suspects_nobody_afterwards() {
    let mut net = formed(5, 0);
    net.crash(1);
    net.cut_both(1, 2);
    net.start(1, true);
    net.run(150);
    assert!(net.host(1).group.view().is_none());
    assert_eq!(net.host(1).group.contacts().count(), 3);
    [3, 4, 5].into_iter().for_each(|peer| net.cut_both(1, peer));
    net.run(3_000);
    net.heal();
    net.run(4_000);
    assert_eq!(net.view(1), [1, 2, 3, 4, 5]);
    let now = net.now;
    assert!(!net.host(1).group.suspects(now).is_steadier(NodeId(2), NodeId(3)));
}

/// Drops all heartbeats sent to the given nodes for half a token timeout.
fn isolate_briefly(net: &mut Net, nodes: &[u32]) {
    for node in nodes {
        for other in (1..=3).filter(|other| other != node) {
            net.cut_one_way(other, *node);
        }
    }
    net.run(500);
    net.heal();
    net.run(300);
}

#[test]
fn an_isolated_node_leaves_if_a_member_stays_silent_for_it_alone() {
    let mut net = formed(3, 0);
    isolate_briefly(&mut net, &[1]);
    net.cut_one_way(3, 1);
    net.run(3_000);
    assert_eq!([net.view(1), net.view(2), net.view(3)], [vec![1], vec![2, 3], vec![2, 3]]);
}

#[test]
fn of_two_isolated_nodes_that_lose_each_other_only_one_leaves() {
    for seed in 0..30 {
        let mut net = formed(3, seed);
        isolate_briefly(&mut net, &[1, 3]);
        net.cut_both(1, 3);
        net.run(4_000);
        let views = net.views_seen(2);
        assert!(matches!(&views[..], [(_, view)] if view.quorate), "seed {seed}: {views:?}");
    }
}

#[test]
fn a_node_whose_cable_is_out_does_not_side_with_the_last_member_that_it_has_heard() {
    let mut net = formed(3, 0);
    net.crash(3);
    net.cut_both(1, 3);
    net.cut_one_way(1, 2);
    net.start(3, true);
    net.run(150);
    net.heal();
    [1, 3].into_iter().for_each(|other| net.cut_both(2, other));
    net.run(4_000);
    let views = net.views_seen(2);
    assert!(views.iter().all(|(_, view)| view.members.len() != 2), "{views:?}");
}

#[test]
fn isolated_nodes_lose_a_dead_member_after_one_token() {
    let mut net = formed(3, 0);
    isolate_briefly(&mut net, &[1, 2]);
    net.crash(3);
    net.run(1_010);
    assert_eq!([net.view(1), net.view(2)], [[1, 2], [1, 2]]);
}

#[test]
fn a_node_without_quorum_takes_the_majority_back_at_once() {
    let mut net = formed(3, 0);
    for round in 0..4 {
        net.cut_both(1, 2);
        net.cut_both(1, 3);
        net.run(1_500);
        net.heal();
        net.run(250);
        let now = net.now;
        let group = &net.host(1).group;
        let holds = group.peers.iter().any(|(node, peer)| !group.is_eligible(now, *node, peer));
        assert!(!holds, "round {round}");
        net.run(5_000);
    }
}

#[test]
fn a_paused_node_listens_for_a_whole_token() {
    let mut net = formed(2, 0);
    net.cut_both(1, 2);
    net.run(800);
    net.pause(1, 3_000);
    net.run(3_950);
    let seen = net.take_effects(1);
    assert!(seen.iter().any(|(_, effect)| *effect == Effect::Listen { ms: 1_000 }), "{seen:?}");
    assert_eq!(net.view(1), [1, 2]);
    net.run(100);
    assert_eq!(net.view(1), [1]);
}

#[test]
fn a_node_that_pauses_again_and_again_still_notices_a_death() {
    let mut net = formed(2, 0);
    net.crash(2);
    for _ in 0..8 {
        net.pause(1, 700);
        net.run(1_000);
    }
    assert_eq!(net.view(1), [1]);
}

#[test]
fn a_node_that_was_given_up_listens_before_it_is_alone() {
    let first_effect = |fault: fn(&mut Net)| {
        let mut net = formed(2, 0);
        fault(&mut net);
        net.run(1_500);
        let seen = net.take_effects(1).into_iter().map(|(_, effect)| effect);
        seen.into_iter().find(|effect| matches!(effect, Effect::Listen { .. } | Effect::View(_)))
    };
    let listens = Some(Effect::Listen { ms: 350 });
    assert_eq!(first_effect(|net| net.cut_one_way(1, 2)), listens);
    assert_eq!(first_effect(|net| net.handle_event(1, Event::Stuck(true))), listens);
    assert!(matches!(first_effect(|net| net.crash(2)), Some(Effect::View(_))));
    let leave = |net: &mut Net| net.handle_event(2, Event::LeaveRequested);
    assert!(matches!(first_effect(leave), Some(Effect::View(_))));
}

#[test]
fn a_token_of_150_ms_survives_loss_and_detects_a_crash_in_time() {
    let mut net = Net::new(3, 1, VoteRules::default(), 1);
    net.conf.token_ms = 150;
    net.start_all();
    net.run(2_000);
    net.take_effects(1);
    net.loss_percent = 10;
    net.run(60_000);
    let is_loss = |effect: &Effect| {
        matches!(effect, Effect::View(_) | Effect::Peer { change: PeerChange::Lost { .. }, .. })
    };
    assert!(!net.take_effects(1).iter().any(|(_, effect)| is_loss(effect)));
    net.loss_percent = 0;
    net.crash(3);
    net.run(155);
    assert_eq!(net.view(1), [1, 2]);
}

#[test]
fn a_node_that_starts_unheard_reports_the_heartbeats_that_arrive() {
    use model::group::ContactState;

    let mut net = formed(2, 0);
    net.cut_one_way(2, 1);
    net.crash(2);
    net.start(2, false);
    let contact_after = |net: &mut Net, ms| {
        net.run(ms);
        let now = net.now;
        net.host(2).group.status(now).nodes[0].contact
    };
    assert_eq!(contact_after(&mut net, 5_000), ContactState::OneWay);
    net.crash(1);
    assert_eq!(contact_after(&mut net, 2_000), ContactState::Silent);
}

#[test]
fn a_paused_node_forms_no_view_with_a_restarted_one_against_the_third() {
    for seed in 0..27 {
        let mut net = formed(3, seed);
        net.pause(1, 1_150);
        net.crash(2);
        net.run(1_300);
        net.start(2, true);
        net.run(2_000);
        assert_eq!(net.views_seen(1)[0].1.members.len(), 1, "seed {seed}");
        assert_eq!(net.view(1), [1, 2, 3]);
    }
}

#[test]
fn a_paused_node_gives_way_if_the_only_witness_restarts_during_the_agreement() {
    for seed in 0..27 {
        let mut net = formed(3, seed);
        net.pause(1, 1_040);
        net.run(880);
        net.crash(2);
        net.run(200);
        net.start(2, true);
        net.run(3_000);
        let views = net.views_seen(2);
        assert!(views.iter().all(|(_, view)| view.members.contains_key(&NodeId(3))), "seed {seed}");
        assert_eq!(net.view(1), [1, 2, 3]);
    }
}

#[test]
fn a_node_that_is_paused_after_its_proposal_does_not_give_way() {
    let mut net = formed(3, 0);
    net.cut_one_way(1, 2);
    net.run(850);
    net.cut_one_way(2, 3);
    net.cut_one_way(3, 1);
    while net.host(1).group.proposal.members.len() == 3 {
        net.run(1);
    }
    net.pause(1, 700);
    net.run(5);
    assert_eq!([net.view(1), net.view(3)], [vec![1, 2, 3], vec![1, 3]]);
    net.heal();
    net.cut_one_way(1, 2);
    net.run(2_000);
    let views = net.views_seen(3);
    assert!(views.iter().all(|(_, view)| view.members.contains_key(&NodeId(1))), "{views:?}");
}

#[test]
fn a_node_that_is_paused_while_it_starts_forms_no_view_alone() {
    let mut net = Net::new(3, 1, VoteRules::default(), 1);
    net.start(1, false);
    net.start(3, false);
    net.run(2_000);
    net.start(2, false);
    net.pause(2, 1_500);
    net.run(3_000);
    let views = net.views_seen(2);
    assert!(views.iter().all(|(_, view)| view.members.len() > 1), "{views:?}");
    assert_eq!(net.view(2), [1, 2, 3]);
}
