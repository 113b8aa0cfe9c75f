//! Basic fencing scenarios with several fencers and scripted devices.

use model::{BootId, Incarnation, NodeId};

use crate::core::testing::{TestCluster, config, request, target, works};
use crate::core::{Action, ClientId, Event, Request, State, Target, WatchdogGuarantee};

const ONE: &[(&str, &str)] = &[("f", "pcmk_host_list=n1 n2 n3")];

#[test]
fn a_successful_fencing_counts_on_all_members() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    world.view(&[NodeId(1), NodeId(2)]);
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n3 on n1"]);
    for member in [1, 2] {
        assert_eq!(world.outcomes(member), ["n3 off: f on n1 confirms 'reboot': Success"]);
    }
    // A new DC that requests the same fencing gets the result immediately.
    world.fence(2, request(3, Action::Reboot, true));
    assert_eq!(world.used.len(), 1);
    assert_eq!(world.outcomes(2).len(), 2);
}

#[test]
fn a_member_that_reaches_the_device_uses_it_and_another_one_when_it_fails() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.answer = |device| if device.on == 2 { Err("no route".to_owned()) } else { works(device) };
    world.fence(1, request(3, Action::Off, true));
    world.run(2_000);
    assert_eq!(world.used, ["f off n3 on n2", "f off n3 on n2", "f off n3 on n1"]);
    assert_eq!(world.outcomes(1), ["n3 off: f on n1 confirms 'off': Success"]);
}

#[test]
fn a_member_that_is_lost_while_it_acts_is_replaced() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.takes_ms = 500;
    world.fence(1, request(3, Action::Off, true));
    world.run(100);
    world.view(&[NodeId(1)]);
    world.run(2_000);
    assert_eq!(world.used, ["f off n3 on n2", "f off n3 on n1"]);
    assert_eq!(world.outcomes(1).len(), 1);
}

#[test]
fn messages_lost_with_a_link_are_resent_and_the_device_runs_once() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.takes_ms = 500;
    world.fence(1, request(3, Action::Off, true));
    // From now on, half of all messages are lost.
    world.drops_messages = true;
    for _ in 0..20 {
        world.run(300);
        world.send_event(NodeId(1), Event::Connected { node: NodeId(2) });
        world.send_event(NodeId(2), Event::Connected { node: NodeId(1) });
    }
    assert_eq!(world.used, ["f off n3 on n2"]);
    assert_eq!(world.outcomes(1).len(), 1);
}

#[test]
fn the_loss_of_the_coordinator_fails_the_fencing_on_other_members() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    world.takes_ms = 10_000;
    world.fence(1, request(3, Action::Off, true));
    world.run(100);
    world.view(&[NodeId(2)]);
    assert_eq!(world.outcomes(2), ["n3 stays: its coordinator n1 was lost"]);
}

#[test]
fn a_missing_device_for_the_target_is_given_as_the_reason() {
    for (devices, words) in [
        (&[][..], "there is no fence device"),
        (&[("f", "pcmk_host_list=n1")], "no device can fence n2: it is not among the targets of f"),
    ] {
        let mut world = TestCluster::new(2, &config(devices, ""));
        world.fence(1, request(2, Action::Off, true));
        world.run(1_000);
        assert!(world.outcomes(1)[0].contains(words), "{:?}", world.outcomes(1));
        assert!(world.used.is_empty());
    }
}

#[test]
fn an_agent_that_lists_its_nodes_is_asked_before_it_is_needed() {
    let mut world = TestCluster::new(2, &config(&[("f", "ip=x")], ""));
    world.answer = |device| match device.action.as_str() {
        "list" => Ok("n1,on\nn2,on\n".to_owned()),
        _ => works(device),
    };
    world.run(200);
    world.takes_ms = 10;
    let began = world.now;
    world.fence(1, request(2, Action::Off, true));
    world.run(20);
    assert_eq!(world.used, ["f off n2 on n1"]);
    assert_eq!(world.outcomes(1).len(), 1, "after {} ms", world.now - began);
}

const TWO_SUPPLIES: &str = "<fencing-topology><fencing-level id='l1' target='n2' index='1' devices='a'/>\
    <fencing-level id='l2' target='n2' index='2' devices='b,c'/></fencing-topology>";

#[test]
fn with_several_devices_all_are_off_before_one_is_on_again() {
    let devices = [
        ("a", "pcmk_host_check=none"),
        ("b", "pcmk_host_check=none"),
        ("c", "pcmk_host_check=none"),
    ];
    let mut world = TestCluster::new(2, &config(&devices, TWO_SUPPLIES));
    world.answer = |device| match (device.id.as_str(), device.action.as_str()) {
        ("a", _) | (_, "on") => Err("refused".to_owned()),
        _ => works(device),
    };
    world.fence(1, request(2, Action::Reboot, true));
    world.run(10_000);
    let used: Vec<&str> = world.used.iter().map(String::as_str).collect();
    // The target itself is the last choice. Each device is tried twice.
    assert_eq!(used[..2], ["a reboot n2 on n1"; 2]);
    assert_eq!(used[2..4], ["a reboot n2 on n2"; 2]);
    assert_eq!(used[4..6], ["b off n2 on n1", "c off n2 on n1"]);
    assert_eq!(used[6..], ["b on n2 on n1", "b on n2 on n1", "c on n2 on n1", "c on n2 on n1"]);
    assert!(
        world.warnings[0].starts_with("b could not switch n2 on again"),
        "{:?}",
        world.warnings
    );
    assert!(
        world.outcomes(1)[0].contains("n2 off: b on n1 confirms 'off'"),
        "{:?}",
        world.outcomes(1)
    );
}

#[test]
fn a_device_waits_its_delay_once_and_an_operator_may_do_without() {
    let devices = [("f", "pcmk_host_check=none|pcmk_delay_base=5s")];
    for (delay_ms, waits) in [(Some(0), 5_000), (Some(2_000), 7_000), (None, 0)] {
        let mut world = TestCluster::new(2, &config(&devices, ""));
        world.fence(1, Request { delay_ms, ..request(2, Action::Off, true) });
        world.run(waits.max(100) - 100);
        assert_eq!(world.used.is_empty(), waits > 0, "{delay_ms:?}");
        world.run(300);
        assert_eq!(world.used.len(), 1, "{delay_ms:?}");
    }
}

#[test]
fn an_operator_confirmation_completes_a_fencing_that_devices_cannot() {
    let mut world = TestCluster::new(2, &config(ONE, ""));
    world.answer = |_| Err("no power there".to_owned());
    world.view(&[NodeId(1)]);
    world.takes_ms = 5_000;
    let client = Some(ClientId(7));
    world.send_event(NodeId(1), Event::Fence { client, request: request(2, Action::Off, false) });
    world.run(100);
    let event =
        Event::Confirm { target: target(2), client: "stonith_admin".to_owned(), user: None };
    world.send_event(NodeId(1), event);
    assert!(world.outcomes(1)[0].contains("an operator has confirmed"), "{:?}", world.outcomes(1));
    assert!(world.answers[&ClientId(7)].is_ok());
    assert!(world.fencers[&NodeId(1)].is_off(&target(2)));
    let later = Target { boot: Some(BootId(99)), ..target(2) };
    assert!(!world.fencers[&NodeId(1)].is_off(&later), "a later boot may run anything");
}

#[test]
fn a_node_that_was_confirmed_off_by_mistake_is_fenced_when_it_is_lost_again() {
    let mut world = TestCluster::new(3, &config(ONE, ""));
    let (two, all) = ([1, 2].map(NodeId), [1, 2, 3].map(NodeId));
    world.view(&two);
    let event =
        Event::Confirm { target: target(3), client: "stonith_admin".to_owned(), user: None };
    world.send_event(NodeId(1), event);
    assert!([1, 2].iter().all(|member| world.fencers[&NodeId(*member)].is_off(&target(3))));
    // The network cable is plugged in again.
    world.view(&all);
    assert_eq!(world.warnings.len(), 1, "{:?}", world.warnings);
    assert!(world.warnings[0].contains("n3 was never off"), "{:?}", world.warnings);
    world.view(&two);
    assert!(![1, 2].iter().any(|member| world.fencers[&NodeId(*member)].is_off(&target(3))));
    world.fence(1, request(3, Action::Off, true));
    world.run(1_000);
    assert_eq!(world.used, ["f off n3 on n1"]);
    assert!(world.fencers[&NodeId(2)].is_off(&target(3)), "this time it is");
}

#[test]
fn one_broken_agent_cannot_have_the_whole_cluster_fenced() {
    let mut world = TestCluster::new(3, &config(&[("f", "pcmk_host_check=none")], ""));
    let all = [1, 2, 3].map(NodeId);
    world.fence(1, request(2, Action::Reboot, true));
    world.run(1_000);
    world.view(&all);
    world.fence(1, request(3, Action::Reboot, true));
    world.run(10_000);
    assert_eq!(world.used.len(), 1, "{:?}", world.used);
    assert!(
        world.warnings[0]
            .contains("n3 is not fenced: members were fenced in the last ten minutes (n2)"),
        "{:?}",
        world.warnings
    );
    // The limit on automatic fencings does not apply to a lost node.
    world.fence(1, request(5, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used.len(), 2);
    world.send_event(NodeId(2), Event::Forget { target: None });
    world.run(1_000);
    assert_eq!(world.used.len(), 3);
    assert!(world.used[2].starts_with("f reboot n3"), "{:?}", world.used);
}

#[test]
fn a_target_that_has_started_again_need_not_be_fenced() {
    let mut world = TestCluster::new(3, &config(&[("f", "pcmk_host_check=none")], ""));
    world.fence(1, request(2, Action::Reboot, true));
    world.run(1_000);
    // The fencing limit makes this request wait for an operator, and the target reboots in the
    // meantime.
    world.fence(1, request(3, Action::Reboot, true));
    world.boots.insert(NodeId(3), BootId(33));
    world.view(&[1, 2, 3].map(NodeId));
    assert_eq!(world.used.len(), 1, "{:?}", world.used);
    assert_eq!(world.outcomes(1)[1], "n3 off: n3 has rebooted since the request");
}

#[test]
fn a_node_delegates_its_own_fencing_to_another_member() {
    let mut world = TestCluster::new(2, &config(ONE, ""));
    world.fence(1, request(1, Action::Reboot, false));
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n1 on n2"]);
}

#[test]
fn a_delegated_fencing_that_is_no_longer_wanted_does_not_run() {
    let mut world = TestCluster::new(2, &config(ONE, ""));
    world.cut_off.insert(NodeId(2));
    world.fence(1, request(1, Action::Reboot, true));
    world.send_event(NodeId(1), Event::Wanted([].into()));
    world.cut_off.clear();
    world.connect(1, 2);
    world.run(20_000);
    assert_eq!(world.used, [""; 0]);
}

#[test]
fn a_second_line_in_a_parameter_never_reaches_an_agent() {
    let devices = [("f", "pcmk_host_check=none|ip=x&#10;action=on")];
    let mut world = TestCluster::new(2, &config(&devices, ""));
    world.fence(1, request(2, Action::Off, true));
    world.run(1_000);
    assert!(world.used.is_empty());
    assert!(world.outcomes(1)[0].contains("has a line break"), "{:?}", world.outcomes(1));
}

#[test]
fn a_lost_node_without_a_device_is_off_when_its_watchdog_must_have_reset_it() {
    let mut world = TestCluster::new(3, &config(&[], ""));
    let (node, boot, life) = (NodeId(3), BootId(3), Incarnation(1));
    let guard = WatchdogGuarantee { node, boot, life, watchdog_ms: 5_000, ends_after_ms: 8_000 };
    world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guard]));
    world.view(&[NodeId(1), NodeId(2)]);
    world.fence(1, request(3, Action::Reboot, true));
    world.run(9_000);
    assert!(world.ended.values().all(Vec::is_empty), "{:?}", world.ended);
    world.run(2_000);
    let record = &world.ended[&NodeId(2)][0];
    assert_eq!((&record.state, &*record.devices), (&State::Done, &["watchdog".to_owned()][..]));
    assert!(record.proof.contains("n3 has been lost for 10 s"), "{}", record.proof);

    // n2 has announced no watchdog.
    world.view(&[NodeId(1)]);
    world.fence(1, request(2, Action::Reboot, true));
    world.run(60_000);
    let record = world.ended[&NodeId(1)].last().unwrap();
    let State::Failed(why) = &record.state else { panic!("{record:?}") };
    assert!(why.contains("n2 has no watchdog"), "{why}");
}

#[test]
fn the_host_list_of_fence_watchdog_names_the_nodes_whose_watchdogs_count() {
    for (hosts, counts) in [("", true), ("n1 n3", true), ("n1 n2", false)] {
        let xml = config(&[("dog", &format!("pcmk_host_list={hosts}"))], "").to_xml_compact();
        let config = cib::parse(&xml.replace("fence_x", "fence_watchdog")).unwrap();
        let mut world = TestCluster::new(3, &config.into());
        let (node, boot, life) = (NodeId(3), BootId(3), Incarnation(1));
        let guard =
            WatchdogGuarantee { node, boot, life, watchdog_ms: 5_000, ends_after_ms: 8_000 };
        world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guard]));
        world.view(&[NodeId(1), NodeId(2)]);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(11_000);
        let record = &world.ended[&NodeId(1)][0];
        if counts {
            assert_eq!(record.state, State::Done, "{hosts}");
            assert_eq!(record.devices, ["watchdog"], "no agent has run");
        } else {
            let State::Failed(why) = &record.state else { panic!("{record:?}") };
            assert!(why.contains("n3 is not in the pcmk_host_list"), "{why}");
        }
    }
}
