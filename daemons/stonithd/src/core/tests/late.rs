//! Tests of targets, coordinators and daemons that return or restart while an agent runs.

use model::{BootId, NodeId};

use crate::core::testing::{TestCluster, config, request, target};
use crate::core::{Action, Event, Message, Request, State, Target};

const ANY: &[(&str, &str)] = &[("f", "pcmk_host_check=none")];

fn members(world: &mut TestCluster, members: &[u32]) {
    world.view(&members.iter().copied().map(NodeId).collect::<Vec<_>>());
}

/// Returns a four-node cluster in which `n2` is one second into a four-second fencing of the lost
/// `n4`.
fn acting() -> TestCluster {
    let mut world = TestCluster::new(4, &config(ANY, ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    members(&mut world, &[1, 2, 3]);
    world.takes_ms = 4_000;
    world.fence(1, request(4, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n4 on n2"]);
    world
}

#[test]
fn a_new_boot_stays_a_target_until_it_is_known_whether_the_agent_hit_it() {
    let mut world = acting();
    world.boots.insert(NodeId(4), BootId(44));
    members(&mut world, &[1, 2, 3, 4]);
    // Keep the rebooted `n4` in the membership after the agent exits, as if its silence had not
    // been noticed yet.
    world.wrong.insert("f".to_owned());
    world.run(3_500);
    assert!(world.running.is_empty() && world.is_target(3, 4));
    members(&mut world, &[1, 2, 3]);
    assert!(!world.is_target(3, 4));
    assert_eq!(world.outcomes(3), ["n4 off: f on n2 confirms 'reboot': Success"]);
}

#[test]
fn a_target_that_is_heard_again_is_spared_before_each_attempt() {
    for elapsed_ms in [0, 3_500] {
        let mut world = acting();
        world.answer = |_| Err("no route".to_owned());
        world.run(elapsed_ms);
        members(&mut world, &[1, 2, 3, 4]);
        assert_eq!(world.is_target(3, 4), elapsed_ms == 0, "only while the agent runs");
        world.run(60_000);
        assert_eq!(world.used.len(), 1, "{:?}", world.used);
        assert_eq!(world.outcomes(3), ["n4 stays: n4 has rejoined, so no device is tried again"]);
    }
}

#[test]
fn a_confirmation_does_not_end_a_fencing_whose_agent_still_runs() {
    let mut world = acting();
    world.send_event(
        NodeId(3),
        Event::Confirm { target: target(4), client: "pcs".to_owned(), user: None },
    );
    assert!(world.fencers[&NodeId(1)].is_off(&target(4)) && world.is_target(1, 4));
    world.run(4_000);
    assert!(!world.is_target(1, 4));
}

#[test]
fn the_member_that_runs_the_agent_takes_over_from_a_lost_coordinator() {
    let mut world = acting();
    members(&mut world, &[2, 3]);
    assert!(world.is_target(3, 4));
    world.fence(3, request(4, Action::Reboot, true));
    world.run(60_000);
    assert_eq!(world.used.len(), 1, "{:?}", world.used);
    assert!(world.fencers[&NodeId(3)].is_off(&target(4)));
}

#[test]
fn a_restarted_daemon_waits_for_the_agent_that_it_has_inherited() {
    let slow = [("f", "pcmk_host_check=none|pcmk_reboot_timeout=300")];
    for coordinator in [1, 2] {
        let mut world = TestCluster::new(3, &config(&slow, ""));
        world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
        members(&mut world, &[1, 2]);
        world.takes_ms = 100_000;
        world.fence(coordinator, request(3, Action::Reboot, true));
        let (node, run, call) = world.calls[0].clone();
        world.restart(2, &config(&slow, ""));
        world.send_event(
            node,
            Event::Inherited { run, origin: call.origin.unwrap(), timeout_ms: call.timeout_ms },
        );
        world.connect(1, 2);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(120_000);
        assert_eq!(world.used, ["f reboot n3 on n2"], "coordinated by n{coordinator}");
        assert!(world.fencers[&NodeId(1)].is_off(&target(3)));
    }
}

#[test]
fn a_node_that_returns_without_its_storage_raises_no_alarm() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    members(&mut world, &[1, 2]);
    world.fence(1, request(3, Action::Off, true));
    world.run(1_000);
    members(&mut world, &[1, 2, 3]);
    assert_eq!(world.warnings, [""; 0]);
    assert!(!world.fencers[&NodeId(1)].records()[0].refuted);
    let is_cut_off =
        |world: &TestCluster| world.fencers[&NodeId(1)].storage_fencing(&target(3)).is_some();
    assert!(is_cut_off(&world), "a DC that comes later must know");
    world.fence(1, request(3, Action::On, true));
    assert!(!is_cut_off(&world));
}

#[test]
fn a_node_that_was_unfenced_must_be_fenced_again_in_the_same_boot() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    for action in [Action::Off, Action::On, Action::Off] {
        world.fence(1, request(3, action, true));
        world.run(1_000);
        let is_off = [1, 2].map(|member| world.fencers[&NodeId(member)].is_off(&target(3)));
        assert_eq!(is_off, [action == Action::Off; 2]);
    }
    assert_eq!(world.used, ["f off n3 on n1", "f on n3 on n1", "f off n3 on n1"]);
}

#[test]
fn a_delay_that_runs_out_during_a_standstill_does_not_strike_a_node_that_is_back() {
    let mut world =
        TestCluster::new(2, &config(&[("f", "pcmk_host_check=none|pcmk_delay_base=2s")], ""));
    members(&mut world, &[1]);
    world.fence(1, request(2, Action::Reboot, true));
    world.now += 6_000;
    world.send_event(NodeId(1), Event::Listen { until: model::Monotonic(world.now + 1_000) });
    world.run(500);
    members(&mut world, &[1, 2]);
    world.run(10_000);
    assert_eq!(world.used, [""; 0]);
}

/// Returns a cluster that has lost `n3`, whose two power supplies are the devices `a` and `b`.
fn two_supplies(parameters_of_b: &str) -> TestCluster {
    let devices = [("a", "pcmk_host_check=none"), ("b", parameters_of_b)];
    let level = "<fencing-topology><fencing-level id='l' target='n3' index='1' devices='a,b'/></fencing-topology>";
    let mut world = TestCluster::new(4, &config(&devices, level));
    members(&mut world, &[1, 2, 4]);
    world
}

#[test]
fn a_target_that_is_spared_in_the_middle_of_a_level_gets_its_power_back() {
    for action in [Action::Reboot, Action::Off] {
        let mut world = two_supplies("pcmk_host_check=none|pcmk_delay_base=9s");
        world.fence(1, request(3, action, true));
        world.run(1_000);
        members(&mut world, &[1, 2, 3, 4]);
        world.run(60_000);
        assert_eq!(world.used, ["a off n3 on n1", "a on n3 on n1"], "{action}");
    }
}

#[test]
fn a_target_that_is_to_stay_off_gets_no_power_back() {
    for is_confirmed in [false, true] {
        let mut world = two_supplies("pcmk_host_check=none|pcmk_delay_base=9s");
        world.fence(1, request(3, Action::Off, true));
        world.run(1_000);
        if is_confirmed {
            world.send_event(
                NodeId(2),
                Event::Confirm { target: target(3), client: "pcs".to_owned(), user: None },
            );
        }
        world.run(60_000);
        assert!(world.used.iter().all(|used| used.contains(" off ")), "{:?}", world.used);
    }
}

#[test]
fn another_member_completes_a_reboot_whose_coordinator_is_lost() {
    let mut world = two_supplies("pcmk_host_check=none");
    world.takes_ms = 5_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.run_until_used(3);
    members(&mut world, &[2, 4]);
    world.run(60_000);
    assert_eq!(world.used[2..], ["a on n3 on n1", "a on n3 on n2", "b on n3 on n2"]);
}

#[test]
fn a_node_that_connects_before_joining_receives_the_fencing_result() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    members(&mut world, &[1]);
    world.takes_ms = 1_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.connect(1, 2);
    assert!(world.is_target(2, 3));
    world.run(2_000);
    assert!(!world.is_target(2, 3));
}

#[test]
fn a_call_that_is_repeated_before_its_agent_is_inherited_runs_once() {
    let mut world = acting();
    let (node, run, call) = world.calls[0].clone();
    world.withholds_metadata = true;
    world.restart(2, &config(ANY, ""));
    world.connect(1, 2);
    let (origin, timeout_ms) = (call.origin.unwrap(), call.timeout_ms);
    world.send_event(node, Event::Inherited { run, origin, timeout_ms });
    world.withholds_metadata = false;
    world.send_event(node, Event::Config(config(ANY, "")));
    world.run(60_000);
    assert_eq!(world.used, ["f reboot n4 on n2"]);
}

#[test]
fn no_attempt_starts_while_the_coordinator_is_silent() {
    let mut world = acting();
    world.answer = |_| Err("no route".to_owned());
    world.cut_off.insert(NodeId(1));
    world.run(6_000);
    assert_eq!(world.used.len(), 1, "{:?}", world.used);
    world.cut_off.clear();
    world.connect(1, 2);
    assert_eq!(world.used, ["f reboot n4 on n2"; 2]);
}

#[test]
fn a_target_that_returns_after_the_loss_of_its_coordinator_gets_its_power_back() {
    for action in [Action::Reboot, Action::Off] {
        let mut world = two_supplies("pcmk_host_check=none|pcmk_delay_base=9s");
        world.fence(4, request(3, action, true));
        world.run(1_000);
        world.fencers.remove(&NodeId(4));
        world.cut_off.insert(NodeId(4));
        members(&mut world, &[1, 2]);
        world.run(60_000);
        assert_eq!(world.used, ["a off n3 on n4"], "a lost target gets no power");
        members(&mut world, &[1, 2, 3]);
        world.run(60_000);
        assert_eq!(world.used[1..], ["a on n3 on n1"], "{action}");
        members(&mut world, &[2, 3]);
        world.run(60_000);
        assert_eq!(world.used.len(), 2, "{:?}", world.used);
    }
}

#[test]
fn a_target_that_returns_after_a_failed_level_gets_its_power_back() {
    let mut world = two_supplies("pcmk_host_check=none");
    world.wrong.insert("a".to_owned());
    world.answer = |device| if device.id == "a" { Ok(String::new()) } else { Err("broken".into()) };
    world.fence(1, request(3, Action::Reboot, true));
    world.run(200_000);
    assert!(world.used.iter().all(|used| used.contains(" off ")), "{:?}", world.used);
    world.used.clear();
    members(&mut world, &[1, 2, 3, 4]);
    world.run(60_000);
    assert_eq!(world.used, ["a on n3 on n1"]);
}

#[test]
fn a_proof_from_before_a_readmission_counts_for_nothing() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.fence(1, request(3, Action::Off, true));
    world.run(1_000);
    world.restart(2, &config(ANY, ""));
    world.unfence(false);
    let counts = [((NodeId(3), BootId(3)), 1)];
    world.send_event(NodeId(2), Event::Readmissions(counts.into()));
    world.connect(1, 2);
    let is_off =
        |world: &TestCluster| [1, 2].map(|node| world.fencers[&NodeId(node)].is_off(&target(3)));
    assert!(!is_off(&world)[1]);
    world.send_event(NodeId(1), Event::Readmissions(counts.into()));
    assert_eq!(is_off(&world), [false, false]);
    world.fence(2, request(3, Action::Off, true));
    world.run(1_000);
    assert_eq!(is_off(&world), [true, true]);
}

#[test]
fn a_proof_that_arrives_during_an_unfencing_counts_for_nothing() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.split(&[1, 2], &[3]);
    world.fence(3, request(2, Action::Off, false));
    world.run(1_000);
    world.fence(1, request(2, Action::On, true));
    world.connect(1, 3);
    assert_eq!([1, 3].map(|node| world.fencers[&NodeId(node)].is_off(&target(2))), [false; 2]);
}

/// Returns a split cluster in which n3 is cutting n2 off while n1 is unfencing it.
fn opposed() -> TestCluster {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.takes_ms = 5_000;
    world.split(&[1, 2], &[3]);
    world.fence(3, request(2, Action::Off, false));
    world.run(1_000);
    world.fence(1, request(2, Action::On, true));
    world
}

#[test]
fn a_fencing_from_outside_the_view_that_ends_during_an_unfencing_counts_for_nothing() {
    let mut world = opposed();
    world.connect(1, 3);
    world.run(4_500);
    assert_eq!(world.outcomes(3).len(), 1);
    assert!(!world.fencers[&NodeId(1)].is_off(&target(2)));
}

#[test]
fn an_unfencing_stops_when_a_node_joins_that_fences_its_target() {
    let mut world = opposed();
    world.run(1_000);
    world.connect(1, 3);
    world.connect(2, 3);
    members(&mut world, &[1, 2, 3]);
    world.run(1_000);
    assert_eq!(world.outcomes(1), ["n2 stays: it is being fenced"]);
}

#[test]
fn a_node_of_a_pair_stops_its_unfencing_when_it_loses_the_other_one() {
    let mut world = TestCluster::new(2, &config(ANY, ""));
    world.unfence(true);
    world.takes_ms = 5_000;
    world.fence(1, request(1, Action::On, true));
    members(&mut world, &[1]);
    world.run(1_000);
    assert_eq!(world.outcomes(1), ["n1 stays: the node that coordinated it has no quorum"]);
}

#[test]
fn a_node_that_has_lost_the_coordinator_does_not_end_its_fencing_for_others() {
    let mut world = acting();
    world.cut_off.insert(NodeId(3));
    world.split(&[1, 2], &[3]);
    world.cut_off.clear();
    world.connect(2, 3);
    world.run(60_000);
    assert_eq!(world.outcomes(2), ["n4 off: f on n2 confirms 'reboot': Success"]);
}

#[test]
fn the_last_heartbeats_of_a_fenced_node_raise_no_alarm() {
    for stays in [false, true] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.send_event(NodeId(1), Event::Token(1_000));
        world.wrong.insert("f".to_owned());
        members(&mut world, &[1, 2]);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(100);
        members(&mut world, &[1, 2, 3]);
        assert!(!world.fencers[&NodeId(1)].is_off(&target(3)));
        world.run(1_000);
        if !stays {
            members(&mut world, &[1, 2]);
        }
        world.run(2_000);
        assert_eq!(world.warnings.len(), usize::from(stays), "{:?}", world.warnings);
    }
}

#[test]
fn a_restarted_coordinator_is_asked_about_a_fencing_that_another_node_has_given_up() {
    let mut world = acting();
    world.restart(1, &config(ANY, ""));
    world.cut_off.insert(NodeId(3));
    world.split(&[1, 2], &[3]);
    world.cut_off.clear();
    world.connect(2, 3);
    world.run(60_000);
    assert!(!world.is_target(2, 4));
}

#[test]
fn an_unfencing_that_a_node_has_missed_voids_its_proof() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.split(&[1], &[2, 3]);
    world.fence(1, request(3, Action::Off, false));
    world.run(1_000);
    world.fence(2, request(3, Action::On, false));
    world.run(1_000);
    members(&mut world, &[1, 2, 3]);
    assert!(world.fencers[&NodeId(1)].storage_fencing(&target(3)).is_some());
    world.connect(1, 2);
    assert!(world.fencers[&NodeId(1)].storage_fencing(&target(3)).is_none());
}

#[test]
fn the_record_of_a_fencing_is_refuted_only_if_its_target_stays_a_member() {
    // A recent record looks old if the clocks differ.
    for (age_ms, stays, is_refuted) in [(0, false, false), (0, true, true), (2_000, false, false)] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.send_event(NodeId(2), Event::Token(1_000));
        // `n2` misses the fencing, and has not noticed the loss of `n3` yet.
        world.cut_off.insert(NodeId(2));
        members(&mut world, &[1]);
        world.wrong.insert("f".to_owned());
        world.fence(1, request(3, Action::Reboot, true));
        world.run(100 + age_ms);
        let records = world.ended[&NodeId(1)].clone();
        assert!(records[0].proves_off());
        let message = Message::Records(records);
        world.send_event(NodeId(2), Event::Message { from: NodeId(1), message });
        if !stays {
            members(&mut world, &[1, 2]);
        }
        world.run(3_000);
        let record = world.fencers[&NodeId(2)].records()[0].clone();
        assert_eq!(record.refuted, is_refuted, "{age_ms} ms old, stays: {stays}");
        assert_eq!(record.proves_off(), !is_refuted, "{age_ms} ms old, stays: {stays}");
    }
}

/// Restarts all node daemons with the history that each has saved.
fn restart_all(world: &mut TestCluster) {
    let devices = config(&[("a", "pcmk_host_check=none"), ("b", "pcmk_host_check=none")], "");
    world.running.clear();
    world.used.clear();
    let saved: Vec<_> = world.fencers.values().map(crate::core::Fencer::archive).collect();
    (1..=4).for_each(|node| world.restart(node, &devices));
    world.fencers.values_mut().zip(saved).for_each(|(fencer, saved)| fencer.merge_archive(saved));
}

#[test]
fn supplies_that_were_off_when_all_daemons_stopped_are_switched_on_once() {
    let both = ["a on n3 on n1", "b on n3 on n1"];
    for (agents, expected) in [(1, &both[..1]), (2, &both[..]), (3, &both[..])] {
        let mut world = two_supplies("pcmk_host_check=none");
        world.fence(1, request(3, Action::Reboot, true));
        world.run_until_used(agents);
        restart_all(&mut world);
        world.run(5_000);
        assert_eq!(world.used, [""; 0], "an absent node may have to stay off");
        members(&mut world, &[1, 2, 3, 4]);
        world.run(5_000);
        assert_eq!(world.used, expected, "after {agents} agents");
        restart_all(&mut world);
        world.run(5_000);
        assert_eq!(world.used, [""; 0]);
    }
}

#[test]
fn a_reboot_is_recorded_as_such_only_if_the_power_returns() {
    for (parameter, stays_off) in
        [("", false), ("pcmk_reboot_action=off", true), ("action=off", true)]
    {
        let parameters = format!("pcmk_host_check=none|{parameter}");
        let mut single = TestCluster::new(3, &config(&[("f", &parameters)], ""));
        let mut level = two_supplies(&parameters);
        for world in [&mut single, &mut level] {
            world.fence(1, request(3, Action::Reboot, true));
            world.run(1_000);
        }
        let record = &single.ended[&NodeId(2)][0];
        assert_eq!((record.stays_off, record.proof.contains("'off'")), (stays_off, stays_off));
        assert!(!level.ended[&NodeId(2)][0].stays_off, "the other supply is switched on");
    }
}

#[test]
fn a_member_learns_that_another_partition_has_cut_off_a_node_that_is_back() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.split(&[1], &[2, 3]);
    world.fence(1, request(3, Action::Off, false));
    world.run(1_000);
    members(&mut world, &[1, 2, 3]);
    world.connect(1, 2);
    assert!(world.fencers[&NodeId(2)].storage_fencing(&target(3)).is_some());
    world.fence(2, request(3, Action::On, false));
    world.run(1_000);
    world.connect(1, 2);
    assert!(world.fencers.values().all(|fencer| fencer.storage_fencing(&target(3)).is_none()));
}

#[test]
fn the_fencing_of_an_unreachable_coordinator_holds_its_target_no_longer() {
    let mut world = acting();
    world.cut_off.insert(NodeId(1));
    world.run(60_000);
    assert!(world.is_target(3, 4));
    world.send_event(NodeId(3), Event::Unreachable { node: NodeId(1) });
    assert!(!world.is_target(3, 4));
}

#[test]
fn a_client_stops_waiting_for_the_fencing_of_a_coordinator_that_is_not_heard() {
    let mut world = acting();
    let (client, request) = (crate::core::ClientId(7), request(4, Action::Reboot, false));
    world.send_event(NodeId(3), Event::Fence { client: Some(client), request });
    world.cut_off.insert(NodeId(1));
    world.run(60_000);
    assert_eq!(world.answers.get(&client), None);
    world.send_event(NodeId(3), Event::Unheard { node: NodeId(1) });
    assert!(world.answers[&client].as_ref().is_err_and(|why| why.contains("result is unknown")));
    assert!(world.is_target(3, 4));
}

#[test]
fn an_operators_request_does_not_take_the_result_of_an_inherited_agent() {
    let mut world = acting();
    world.cut_off.insert(NodeId(1));
    members(&mut world, &[2, 3]);
    world.run(100);
    world.fence(2, request(4, Action::Off, false));
    world.run(20_000);
    assert_eq!(world.used.len(), 2, "{:?}", world.outcomes(2));
}

#[test]
fn the_unfencing_of_one_boot_is_not_awaited_for_another() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(false);
    world.takes_ms = 5_000;
    world.fence(1, request(2, Action::On, true));
    let is_awaited = |boot| world.fencers[&NodeId(1)].awaits_unfencing(NodeId(2), BootId(boot));
    assert_eq!([2, 22].map(is_awaited), [true, false]);
}

#[test]
fn a_rebooted_node_gets_its_power_back_when_it_need_not_stay_off() {
    for (is_switched_off, expected) in [(false, &["off", "on"][..]), (true, &["off", "off"])] {
        let mut world = TestCluster::new(5, &config(ANY, ""));
        members(&mut world, &[1, 2, 3]);
        let actions = |world: &TestCluster| -> Vec<String> {
            world.used.iter().map(|one| one.split(' ').nth(1).unwrap().to_owned()).collect()
        };
        world.send_event(NodeId(2), Event::KeepOff([NodeId(4)].into()));
        world.fence(2, request(4, Action::Reboot, true));
        world.run(5_000);
        assert!(world.fencers[&NodeId(1)].is_off(&target(4)));
        assert_eq!(actions(&world), ["off"], "{:?}", world.used);
        if is_switched_off {
            world.fence(1, request(4, Action::Off, false));
            world.run(1_000);
        }
        world.send_event(NodeId(1), Event::Forget { target: None });
        world.run(1_000);
        let archive = world.fencers[&NodeId(2)].archive();
        assert_eq!(archive.records().is_empty(), is_switched_off);
        world.send_event(NodeId(2), Event::KeepOff([].into()));
        world.run(5_000);
        assert_eq!(actions(&world), expected);
    }
}

#[test]
fn an_operator_learns_that_a_node_has_booted_instead_of_being_switched_off() {
    let mut world =
        TestCluster::new(3, &config(&[("f", "pcmk_host_check=none|pcmk_delay_base=9s")], ""));
    members(&mut world, &[1, 2]);
    let earlier = Target { boot: Some(model::BootId(999)), ..target(3) };
    world.fence(1, Request { target: earlier, ..request(3, Action::Off, false) });
    world.run(1_000);
    members(&mut world, &[1, 2, 3]);
    world.run(20_000);
    let state = &world.ended[&NodeId(1)][0].state;
    assert!(matches!(state, State::Failed(why) if why.contains("has rebooted")), "{state:?}");
}

#[test]
fn a_reboot_that_still_waits_for_its_delay_keeps_the_target_off_on_request() {
    let mut world =
        TestCluster::new(5, &config(&[("f", "pcmk_host_check=none|pcmk_delay_base=4s")], ""));
    members(&mut world, &[1, 2, 3]);
    world.fence(2, request(4, Action::Reboot, true));
    world.run(1_000);
    world.send_event(NodeId(2), Event::KeepOff([NodeId(4)].into()));
    world.run(10_000);
    let actions: Vec<&str> = world.used.iter().map(|one| one.split(' ').nth(1).unwrap()).collect();
    assert_eq!(actions, ["off"]);
}
