//! Scenario tests of the membership state machine.
use super::super::event::PeerChange;
use super::super::quorum::VoteRules;
use super::simulation::Net;
use super::*;
use model::group::LinkId;

fn three() -> Net {
    formed(Net::new(3, 1, VoteRules::default(), 7))
}

fn two() -> Net {
    let rules = VoteRules { two_node: true, wait_for_all: true, ..VoteRules::default() };
    formed(Net::new(2, 1, rules, 7))
}

/// Starts all nodes, waits for the first view and discards the startup effects.
fn formed(mut net: Net) -> Net {
    net.start_all();
    net.run(2_000);
    let ids: Vec<u32> = net.hosts.keys().copied().collect();
    for id in ids {
        net.take_effects(id);
    }
    net
}

#[test]
fn nodes_that_start_together_form_one_view_in_milliseconds() {
    let mut net = Net::new(3, 2, VoteRules::default(), 1);
    net.start_all();
    net.run(30);
    for id in 1..=3 {
        assert_eq!(net.view(id), [1, 2, 3]);
        assert!(net.full_view(id).quorate);
        assert_eq!(net.full_view(id), net.full_view(1));
    }
    assert!(net.views_seen(1).len() <= 2);
}

#[test]
fn a_node_without_peers_forms_its_own_view_after_one_token() {
    let mut net = Net::new(3, 1, VoteRules::default(), 1);
    net.start(2, false);
    net.run(999);
    assert!(net.view(2).is_empty());
    net.run(10);
    assert_eq!(net.view(2), [2]);
    assert!(!net.full_view(2).quorate);
}

#[test]
fn the_only_node_of_a_cluster_need_not_wait() {
    let mut net = Net::new(1, 1, VoteRules::default(), 1);
    net.start(1, false);
    net.run(1);
    assert!(net.full_view(1).quorate);
}

#[test]
fn a_silent_node_is_lost_after_its_token_and_the_view_follows_in_milliseconds() {
    let mut net = three();
    let crashed = net.now;
    net.crash(3);
    net.run(3_000);
    for id in [1, 2] {
        let seen = net.take_effects(id);
        let lost = seen.iter().find_map(|(at, effect)| match effect {
            Effect::Peer { node: NodeId(3), change: PeerChange::Lost { .. } } => Some(*at),
            _ => None,
        });
        let lost = lost.expect("the loss is told").since(crashed);
        assert!((900..=1_001).contains(&lost), "{lost}");
        let views: Vec<_> = seen
            .iter()
            .filter_map(|(at, effect)| match effect {
                Effect::View(view) => Some((at.since(crashed), view.members.len(), view.quorate)),
                _ => None,
            })
            .collect();
        let [(at, 2, true)] = views[..] else { panic!("{views:?}") };
        assert!(at <= lost + 10, "lost at {lost}, view at {at}");
    }
}

#[test]
fn a_link_is_down_after_three_beats_long_before_its_node_is_lost() {
    let mut net = formed(Net::new(2, 2, VoteRules::default(), 3));
    let start = net.now;
    net.cut.insert((1, 2, 1));
    net.run(5_000);
    let seen = net.take_effects(2);
    let [(at, Effect::LinkChange { node: NodeId(1), link: LinkId(1), up: false })] = &seen[..]
    else {
        panic!("{seen:?}")
    };
    assert!((250..=360).contains(&at.since(start)), "{}", at.since(start));
    net.heal();
    net.run(200);
    let seen = net.take_effects(2);
    assert!(
        matches!(seen[..], [(_, Effect::LinkChange { link: LinkId(1), up: true, .. })]),
        "{seen:?}"
    );
    assert_eq!(net.view(1), [1, 2]);
}

#[test]
fn a_node_daemon_that_is_back_within_the_token_is_the_same_member() {
    let mut net = three();
    net.crash(2);
    net.run(500);
    net.start(2, true);
    net.run(3_000);
    for id in [1, 3] {
        let seen = net.take_effects(id);
        let reported = seen.iter().any(|(_, effect)| {
            *effect
                == Effect::MemberRestarted { node: NodeId(2), incarnation: model::Incarnation(2) }
        });
        assert!(reported, "{seen:?}");
        for (_, effect) in &seen {
            match effect {
                Effect::View(view) => assert_eq!(view.members.len(), 3, "{seen:?}"),
                Effect::Peer { .. } => panic!("{seen:?}"),
                _ => {}
            }
        }
        assert_eq!(net.full_view(id).members[&NodeId(2)].incarnation, model::Incarnation(2));
    }
    let own = net.views_seen(2);
    assert_eq!(own.len(), 1, "it is never alone: {own:?}");
}

#[test]
fn a_node_daemon_that_is_back_too_late_was_lost_and_joins_again() {
    let mut net = three();
    net.crash(2);
    net.run(1_500);
    assert_eq!(net.view(1), [1, 3]);
    net.start(2, true);
    net.run(1_500);
    assert_eq!(net.view(1), [1, 2, 3]);
    assert_eq!(net.full_view(2), net.full_view(1));
}

#[test]
fn a_host_that_reboots_within_the_token_is_first_out_and_then_in() {
    let mut net = three();
    net.crash(2);
    net.run(300);
    net.start(2, false);
    net.run(1_000);
    let sizes: Vec<usize> = net.views_seen(1).iter().map(|(_, v)| v.members.len()).collect();
    assert_eq!(sizes, [2, 3]);
    assert_eq!(net.full_view(2), net.full_view(1));
}

#[test]
fn a_view_that_only_one_member_has_installed_does_not_block_the_next() {
    for seed in 0..20 {
        let mut net = formed(Net::new(4, 1, VoteRules::default(), seed));
        net.crash(1);
        net.crash(2);
        net.run(2_000);
        net.start(2, false);
        net.run(50);
        // Node 1 has no view yet, and agrees only briefly to one without the rebooted node 2.
        (net.delay_ms_max, net.loss_percent) = (5, 20);
        net.start(1, false);
        net.run(seed % 30);
        net.start(2, false);
        net.run(200);
        net.loss_percent = 0;
        net.run(3_000);
        let proposals: Vec<_> = net.hosts.values().map(|host| &host.group.proposal).collect();
        assert_eq!(net.view(4), [1, 2, 3, 4], "seed {seed}: {proposals:?}");
    }
}

#[test]
fn a_host_that_boots_takes_no_member_away_from_another() {
    for seed in 1..60 {
        let mut net = formed(Net::new(3, 1, VoteRules::default(), seed));
        net.delay_ms_max = 40;
        net.run(1_000);
        // Node 1 returns just as its peers declare it lost, and can reach only one of them.
        net.crash(1);
        net.run(700 + 5 * seed);
        net.start(1, false);
        net.cut_both(1, 3);
        for id in [2, 3] {
            net.take_effects(id);
        }
        net.run(900);
        for id in [2, 3] {
            for (at, view) in net.views_seen(id) {
                let members: Vec<u32> = view.members.keys().map(|id| id.0).collect();
                assert_eq!(members, [2, 3], "seed {seed}: n{id} at {at:?}");
            }
        }
    }
}

#[test]
fn a_rebooted_peer_of_a_pair_leaves_the_view_before_it_rejoins() {
    let mut net = two();
    net.crash(2);
    net.run(300);
    net.start(2, false);
    net.run(1_000);
    let sizes: Vec<usize> = net.views_seen(1).iter().map(|(_, v)| v.members.len()).collect();
    assert_eq!(sizes, [1, 2]);
}

#[test]
fn a_clean_leave_removes_the_node_immediately_and_is_confirmed() {
    let mut net = three();
    net.handle_event(3, Event::LeaveRequested);
    net.run(20);
    assert_eq!(net.view(1), [1, 2]);
    assert_eq!(net.view(2), [1, 2]);
    assert!(net.take_effects(3).iter().any(|(_, effect)| *effect == Effect::Left));
    net.crash(3);
    net.run(3_000);
    let seen = net.take_effects(1);
    let lost = |e: &Effect| matches!(e, Effect::Peer { change: PeerChange::Lost { .. }, .. });
    assert!(!seen.iter().any(|(_, effect)| lost(effect)), "{seen:?}");
    net.start(3, true);
    net.run(1_200);
    assert_eq!(net.view(1), [1, 2, 3]);
}

#[test]
fn the_view_does_not_change_when_all_nodes_leave() {
    let mut net = three();
    for id in 1..=3 {
        net.handle_event(id, Event::LeaveRequested);
    }
    net.run(600);
    for id in 1..=3 {
        let seen = net.take_effects(id);
        assert!(seen.iter().any(|(_, effect)| *effect == Effect::Left), "{seen:?}");
        assert!(!seen.iter().any(|(_, effect)| matches!(effect, Effect::View(_))), "{seen:?}");
    }
}

#[test]
fn a_node_that_is_heard_but_does_not_hear_is_left_out_and_nothing_flaps() {
    let mut net = three();
    // Node 1 receives nothing from node 3. Node 2 receives from both.
    net.cut_one_way(3, 1);
    net.run(5_000);
    let views: Vec<_> = (1..=3).map(|id| net.view(id)).collect();
    assert_eq!(views, [vec![1, 2], vec![1, 2], vec![3]]);
    for id in 1..=3 {
        assert!(net.views_seen(id).len() <= 2);
    }
    net.run(30_000);
    for id in 1..=3 {
        assert_eq!(net.views_seen(id), []);
    }
    net.heal();
    net.run(3_000);
    assert_eq!(net.view(3), [1, 2, 3]);
}

#[test]
fn the_node_between_two_that_do_not_hear_each_other_keeps_the_view_it_was_in() {
    let mut net = Net::new(3, 1, VoteRules::default(), 5);
    net.start(2, false);
    net.start(3, false);
    net.run(2_000);
    assert_eq!(net.view(2), [2, 3]);
    net.cut_both(1, 3);
    net.start(1, false);
    net.run(10_000);
    assert_eq!(net.view(2), [2, 3], "low numbers do not break a view");
    assert_eq!(net.view(1), [1]);
    let warned = net.take_effects(1);
    let reported =
        warned.iter().any(|(_, e)| matches!(e, Effect::Warning(Warning::NotAllConnected { .. })));
    assert!(reported, "{warned:?}");
}

#[test]
fn one_survivor_that_notices_later_does_not_leave_the_other_alone() {
    let mut net = three();
    // Node 1 crashes. Node 3 receives its last heartbeat 300 ms earlier than node 2 does.
    net.cut_one_way(1, 3);
    net.run(300);
    net.crash(1);
    net.run(3_000);
    for id in [2, 3] {
        let views = net.views_seen(id);
        assert!(views.iter().all(|(_, view)| view.quorate), "n{id}: {views:?}");
        assert_eq!(net.view(id), [2, 3]);
    }
}

#[test]
fn a_paused_node_suspects_no_peer_and_learns_of_its_eviction() {
    let mut net = three();
    net.pause(1, 5_000);
    net.run(4_900);
    assert_eq!(net.view(2), [2, 3]);
    net.take_effects(1);
    net.run(2_000);
    let seen = net.take_effects(1);
    let accused = |e: &Effect| matches!(e, Effect::Peer { change: PeerChange::Lost { .. }, .. });
    assert!(!seen.iter().any(|(_, effect)| accused(effect)), "{seen:?}");
    let sizes: Vec<usize> = seen
        .iter()
        .filter_map(|(_, effect)| match effect {
            Effect::View(view) => Some(view.members.len()),
            _ => None,
        })
        .collect();

    assert_eq!(sizes, [1, 3], "it must know that the others went on without it");
    let reported = seen.iter().any(|(_, e)| matches!(e, Effect::Warning(Warning::OwnPause { .. })));
    assert!(reported);
    assert_eq!(net.view(2), [1, 2, 3]);
}

#[test]
fn a_short_pause_of_all_changes_nothing() {
    let mut net = three();
    for id in 1..=3 {
        net.pause(id, 4_000);
    }
    net.run(10_000);
    for id in 1..=3 {
        assert_eq!(net.views_seen(id), []);
    }
}

#[test]
fn a_stuttering_node_still_notices_a_death() {
    let mut net = three();
    net.crash(3);
    let crashed = net.now;
    while net.view(1) != [1, 2] {
        net.pause(1, 250);
        net.run(500);
        assert!(net.now.since(crashed) < 5_000, "it never notices");
    }
}

#[test]
fn a_stuck_controller_is_lost_and_comes_back() {
    let mut net = three();
    net.handle_event(3, Event::Stuck(true));
    net.run(1_500);
    assert_eq!(net.view(1), [1, 2]);
    net.handle_event(3, Event::Stuck(false));
    net.run(1_500);
    assert_eq!(net.view(1), [1, 2, 3]);
    assert_eq!(net.view(3), [1, 2, 3]);
}

#[test]
fn old_packets_of_a_dead_node_do_not_bring_it_back() {
    let mut net = three();
    let mut out = Vec::new();
    let now = net.now;
    net.host(3).group.next_beat = now;
    net.host(3).group.handle(now, Event::Tick { late_ms: 0 }, &mut out);
    let Some(Effect::Send { heartbeat, .. }) = out.pop() else { panic!("no heartbeat") };
    net.crash(3);
    net.run(1_500);
    assert_eq!(net.view(1), [1, 2]);
    net.take_effects(1);
    for _ in 0..50 {
        net.handle_event(
            1,
            Event::HeartbeatReceived { link: LinkId(0), heartbeat: Box::new(heartbeat.clone()) },
        );
        net.run(50);
    }
    let seen = net.take_effects(1);
    assert_eq!(seen, [], "a replay is no sign of life");
}

#[test]
fn repeated_packets_do_not_keep_a_dead_node_alive() {
    let mut net = three();
    let mut out = Vec::new();
    let now = net.now;
    net.host(3).group.next_beat = now;
    net.host(3).group.handle(now, Event::Tick { late_ms: 0 }, &mut out);
    let Some(Effect::Send { heartbeat, .. }) = out.pop() else { panic!("no heartbeat") };
    net.crash(3);
    for _ in 0..30 {
        net.handle_event(
            1,
            Event::HeartbeatReceived { link: LinkId(0), heartbeat: Box::new(heartbeat.clone()) },
        );
        net.run(50);
    }
    assert_eq!(net.view(1), [1, 2]);
}

#[test]
fn a_peer_that_needs_a_longer_token_gets_it() {
    let mut net = Net::new(2, 1, VoteRules::default(), 2);
    net.start(1, false);
    net.conf.token_ms = 3_000;
    net.start(2, false);
    net.run(1_000);
    net.crash(2);
    net.run(2_800);
    assert_eq!(net.view(1), [1, 2]);
    net.run(300);
    assert_eq!(net.view(1), [1]);
}

#[test]
fn a_pair_waits_for_both_once_and_then_each_goes_on_alone() {
    let mut net = two();
    net.crash(2);
    net.run(1_500);
    assert!(net.full_view(1).quorate);
    // Both nodes are off. One restarts and waits for the other.
    net.crash(1);
    net.start(1, false);
    net.run(1_500);
    assert!(!net.full_view(1).quorate);
    assert_eq!(net.host(1).group.quorum().waiting_for, [NodeId(2)]);
    net.take_effects(1);
    // Lift `wait_for_all`, as an operator would.
    net.handle_event(1, Event::WaitForAllSatisfied);
    let views = net.views_seen(1);
    let [(_, view)] = &views[..] else { panic!("{views:?}") };
    assert!(view.quorate);
}

#[test]
fn one_member_that_satisfies_wait_for_all_releases_the_whole_view() {
    let rules = VoteRules { wait_for_all: true, ..VoteRules::default() };
    let mut net = Net::new(3, 1, rules, 4);
    net.start(1, false);
    net.start(2, false);
    net.run(1_500);
    assert!(!net.full_view(1).quorate);
    net.handle_event(2, Event::WaitForAllSatisfied);
    net.run(10);
    assert!(net.full_view(1).quorate && net.full_view(2).quorate);
}

#[test]
fn the_last_man_stands_after_its_window() {
    let rules = VoteRules { last_man_standing_ms: Some(2_000), ..VoteRules::default() };
    let mut net = formed(Net::new(5, 1, rules, 9));
    net.crash(5);
    net.crash(4);
    net.run(1_500);
    assert!(net.full_view(1).quorate);
    assert_eq!(net.host(1).group.quorum().expected, 5);
    net.run(2_500);
    assert_eq!(net.host(1).group.quorum().expected, 3);
    net.crash(3);
    net.run(4_000);
    assert!(net.full_view(1).quorate);
    assert_eq!(net.host(1).group.quorum().expected, 2);
    net.crash(2);
    net.run(4_000);
    assert!(!net.full_view(1).quorate);
    // Returning nodes raise the expected votes again.
    net.start(2, false);
    net.start(3, false);
    net.run(2_000);
    let quorum = net.host(1).group.quorum().clone();
    assert!(quorum.quorate, "{quorum:?}");
}

#[test]
fn allow_downscale_lowers_expected_votes_after_a_clean_leave() {
    let rules =
        VoteRules { allow_downscale: true, expected_votes: Some(3), ..VoteRules::default() };
    let mut net = formed(Net::new(5, 1, rules, 9));
    assert_eq!(net.host(1).group.quorum().expected, 5);
    net.handle_event(5, Event::LeaveRequested);
    net.run(100);
    assert_eq!(net.host(1).group.quorum().expected, 4);
    for id in [4, 3] {
        net.handle_event(id, Event::LeaveRequested);
        net.run(100);
    }
    assert_eq!(net.host(1).group.quorum().expected, 3);
    assert!(net.full_view(1).quorate);
}

#[test]
fn a_changed_vote_is_counted_in_the_view_that_holds() {
    let mut net = three();
    let mut conf = net.conf.clone();
    conf.nodes.get_mut(&NodeId(1)).unwrap().votes = 3;
    for id in 1..=3 {
        net.handle_event(id, Event::ConfChanged(Box::new(conf.clone())));
    }
    net.run(200);
    let quorum = net.host(2).group.quorum().clone();
    assert_eq!((quorum.total, quorum.expected, quorum.needed), (5, 5, 3));
    assert_eq!(net.views_seen(2).len(), 0);
}

#[test]
fn a_new_node_joins_after_the_file_names_it_and_a_removed_one_is_out() {
    let mut net = three();
    let mut conf = net.conf.clone();
    let removed = conf.nodes.remove(&NodeId(3)).unwrap();
    for id in [1, 2] {
        net.handle_event(id, Event::ConfChanged(Box::new(conf.clone())));
    }
    net.run(2_000);
    assert_eq!(net.view(1), [1, 2]);
    conf.nodes.insert(NodeId(3), removed);
    for id in [1, 2] {
        net.handle_event(id, Event::ConfChanged(Box::new(conf.clone())));
    }
    net.run(3_000);
    assert_eq!(net.view(1), [1, 2, 3]);
}

#[test]
fn a_node_that_was_removed_while_it_was_away_learns_it_and_serves_nothing() {
    let mut net = two();
    net.cut_both(1, 2);
    net.run(2_000);
    assert!(net.full_view(1).quorate && net.full_view(2).quorate, "two_node");
    let mut conf = net.conf.clone();
    conf.nodes.remove(&NodeId(2));
    (conf.version, conf.digest) = (2, 2);
    net.handle_event(1, Event::ConfChanged(Box::new(conf)));
    net.take_effects(2);
    net.heal();
    net.run(3_000);
    assert!(net.full_view(1).quorate);
    assert!(!net.full_view(2).quorate);
    assert!(net.host(2).group.quorum().removed);
    let reported = net
        .take_effects(2)
        .into_iter()
        .any(|(_, effect)| effect == Effect::Warning(Warning::Removed { by: "n1".to_owned() }));
    assert!(reported);
    // Add node 2 back to node 1's corosync.conf. Node 2 must regain quorum without reloading its
    // own file.
    let mut conf = net.conf.clone();
    (conf.version, conf.digest) = (3, 3);
    net.handle_event(1, Event::ConfChanged(Box::new(conf)));
    net.run(3_000);
    assert!(net.full_view(2).quorate && !net.host(2).group.quorum().removed);
    // Check that node 2 keeps quorum if only a peer's older corosync.conf omits it.
    let mut net = two();
    let mut conf = net.conf.clone();
    conf.nodes.remove(&NodeId(2));
    (conf.version, conf.digest) = (0, 2);
    net.handle_event(1, Event::ConfChanged(Box::new(conf)));
    net.run(3_000);
    assert!(net.full_view(2).quorate);
}

#[test]
fn unnamed_nodes_use_the_names_that_they_announce() {
    let mut net = Net::new(2, 1, VoteRules::default(), 3);
    for (id, node) in &mut net.conf.nodes {
        (node.name, node.named) = (format!("10.0.0.{id}").into(), false);
    }
    let plain = net.conf.clone();
    for id in 1..=2 {
        net.conf = plain.clone();
        net.conf.nodes.get_mut(&NodeId(id)).unwrap().name = format!("host{id}").into();
        net.start(id, false);
    }
    net.run(2_000);
    for id in 1..=2 {
        for (at, view) in net.views_seen(id) {
            let names: Vec<String> = view.members.values().map(|m| m.name.to_string()).collect();
            assert_eq!(names, ["host1", "host2"], "n{id} at {at:?}");
        }
        // Reloading a file that still has no names must keep the learned names.
        net.handle_event(id, Event::ConfChanged(Box::new(plain.clone())));
        assert_eq!(net.host(id).group.conf.name_of(NodeId(1)), "host1");
        assert_eq!(net.host(id).group.conf.name_of(NodeId(2)), "host2");
    }
}

#[test]
fn a_different_corosync_conf_on_a_peer_is_reported_once() {
    let mut net = three();
    let mut conf = net.conf.clone();
    conf.digest = 99;
    conf.version = 4;
    net.handle_event(3, Event::ConfChanged(Box::new(conf)));
    net.run(3_000);
    let warnings: Vec<Warning> = net
        .take_effects(1)
        .into_iter()
        .filter_map(|(_, effect)| match effect {
            Effect::Warning(warning) => Some(warning),
            _ => None,
        })
        .collect();
    assert_eq!(warnings, [Warning::ConfDiffers { node: "n3".to_owned(), theirs: 4, ours: 1 }]);
}

#[test]
fn a_peer_that_cannot_hear_this_node_is_reported_with_the_cause() {
    let mut net = three();
    net.cut_one_way(1, 3);
    net.cut_one_way(2, 3);
    net.run(5_000);
    let warned = |seen: Vec<(Monotonic, Effect)>| {
        let texts = seen.into_iter().filter_map(|(_, effect)| match effect {
            Effect::Warning(warning) => Some(warning),
            _ => None,
        });
        texts.collect::<Vec<Warning>>()
    };
    assert_eq!(warned(net.take_effects(1)), [Warning::Unheard { by: vec!["n3".to_owned()] }]);
    assert_eq!(warned(net.take_effects(3)), []);
}

#[test]
fn a_key_mismatch_is_blamed_on_the_node_with_the_minority_key() {
    let reported = |net: &mut Net, id: u32, from: u32| {
        let (address, why) = (format!("10.0.0.{from}"), Unreadable::WrongKey);
        net.handle_event(id, Event::Unreadable { address, claims: Some(NodeId(from)), why });
        let seen = net.take_effects(id).into_iter();
        let faults = seen.filter_map(|(_, effect)| match effect {
            Effect::Warning(Warning::Unreadable { fault, .. }) => Some(fault),
            _ => None,
        });
        faults.collect::<Vec<FaultySide>>()
    };
    let mut net = Net::new(3, 1, VoteRules::default(), 3);
    net.start_all();
    for other in [1, 2] {
        net.cut_both(other, 3);
    }
    assert_eq!((reported(&mut net, 3, 1), reported(&mut net, 3, 2)), (vec![], vec![]), "too early");
    net.run(1_500);
    assert_eq!(reported(&mut net, 1, 3), [FaultySide::Remote]);
    assert_eq!(reported(&mut net, 3, 1), [FaultySide::Local]);
    let mut pair = Net::new(2, 1, VoteRules::default(), 3);
    pair.cut_both(1, 2);
    pair.start_all();
    pair.run(1_500);
    assert_eq!(reported(&mut pair, 1, 2), [FaultySide::Unknown]);
}

#[test]
fn a_duplicate_node_id_is_reported() {
    let mut net = three();
    let mut heartbeat = net.host(1).group.build_heartbeat(Monotonic(0));
    heartbeat.boot = model::BootId(5);
    heartbeat.incarnation = model::Incarnation(77);
    net.handle_event(
        1,
        Event::HeartbeatReceived { link: LinkId(0), heartbeat: Box::new(heartbeat) },
    );
    let seen = net.take_effects(1);
    assert!(
        matches!(seen[..], [(_, Effect::Warning(Warning::SameNodeId { node: NodeId(1) }))]),
        "{seen:?}"
    );
}

#[test]
fn a_flapping_peer_is_readmitted_with_growing_backoff() {
    let mut net = Net::new(2, 1, VoteRules::default(), 3);
    net.start_all();
    net.run(2_000);
    let mut waits = Vec::new();
    for _ in 0..6 {
        net.cut_both(1, 2);
        net.run(1_500);
        assert_eq!(net.view(1), [1]);
        net.heal();
        let healed = net.now;
        while net.view(1) != [1, 2] {
            net.run(100);
            assert!(net.now.since(healed) < 20_000);
        }
        waits.push(net.now.since(healed));
    }
    assert!(waits[0] <= 300, "{waits:?}");
    assert!(waits[3] > waits[2] && waits[2] > waits[1], "{waits:?}");
    assert!(waits[5] <= 3_500, "neither has quorum, and watchdogs do not wait: {waits:?}");
}

/// Partitions a two-node cluster repeatedly, and returns how long each merge took.
fn waits_after_cuts(net: &mut Net) -> Vec<u64> {
    let mut waits = Vec::new();
    for _ in 0..6 {
        net.cut_both(1, 2);
        net.run(1_500);
        assert_eq!(net.view(1), [1]);
        net.heal();
        let healed = net.now;
        while net.view(1) != [1, 2] || net.view(2) != [1, 2] {
            net.run(50);
            assert!(net.now.since(healed) < 20_000);
        }
        waits.push(net.now.since(healed));
    }
    waits
}

#[test]
fn partitions_that_both_run_resources_merge_without_backoff() {
    let mut pair = two();
    let waits = waits_after_cuts(&mut pair);
    assert!(waits.iter().all(|wait| *wait <= 300), "{waits:?}");
    let mut lax = Net::new(2, 1, VoteRules::default(), 3);
    lax.start_all();
    lax.run(2_000);
    for id in 1..=2 {
        lax.handle_event(id, Event::ServesWithoutQuorum(true));
    }
    let waits = waits_after_cuts(&mut lax);
    assert!(waits.iter().all(|wait| *wait <= 300), "{waits:?}");
}

#[test]
fn a_quiet_group_sends_ten_heartbeats_a_second_and_no_more() {
    let mut net = three();
    let before = net.host(1).group.sequence;
    net.run(10_000);
    let sent = net.host(1).group.sequence - before;
    assert!((99..=101).contains(&sent), "{sent}");
}

/// Starts the nodes one after another, and returns the number of heartbeats that each sends on average
/// until a second after the last start.
fn start_in_turn(net: &mut Net, pause_ms: u64) -> u64 {
    let ids: Vec<u32> = net.conf.nodes.keys().map(|id| id.0).collect();
    for id in &ids {
        net.start(*id, false);
        net.run(pause_ms);
    }
    net.run(1_000);
    assert!(ids.iter().all(|id| net.view(*id) == ids));
    net.hosts.values().map(|host| host.group.sequence).sum::<u64>() / ids.len() as u64
}

#[test]
fn all_nodes_come_to_send_their_heartbeats_at_the_same_time() {
    for pause_ms in [20, 33, 50, 77] {
        let mut net = Net::new(5, 1, VoteRules::default(), pause_ms);
        start_in_turn(&mut net, pause_ms);
        let phases = net.hosts.values().map(|host| host.group.next_beat.0 % 100);
        let phases: Vec<u64> = phases.collect();
        let is_near = |phase: &u64| !(3..98).contains(&phase.abs_diff(phases[0]));
        assert!(phases.iter().all(is_near), "{phases:?}");
    }
}

#[test]
fn a_node_of_a_large_cluster_sends_few_heartbeats_while_it_forms() {
    let sent = start_in_turn(&mut Net::new(32, 1, VoteRules::default(), 1), 10);
    assert!(sent <= 30, "{sent}");
}

#[test]
fn newcomers_that_do_not_hear_a_member_yet_do_not_push_it_out() {
    let mut net = formed(Net::new(5, 1, VoteRules::default(), 1));
    [4, 5].into_iter().for_each(|id| net.crash(id));
    net.run(2_000);
    net.take_effects(1);
    for id in [4, 5] {
        net.cut_both(id, 3);
        net.start(id, false);
    }
    net.run(300);
    net.heal();
    net.run(1_000);
    assert!(net.views_seen(1).iter().all(|(_, view)| view.members.contains_key(&NodeId(3))));
    assert_eq!(net.view(1), [1, 2, 3, 4, 5]);
}

#[test]
fn a_node_that_regains_quorum_does_not_hold_its_own_losses_against_a_peer() {
    let mut net = formed(Net::new(3, 1, VoteRules::default(), 1));
    net.crash(3);
    for wait_ms in [3_500, 3_500, 3_500, 200] {
        net.cut_both(1, 2);
        net.run(1_500);
        net.heal();
        net.run(wait_ms);
    }
    assert_eq!(net.view(1), [1], "each waits for the other to prove itself");
    net.start(3, false);
    net.run(400);
    assert_eq!(net.view(1), [1, 2, 3]);
}
