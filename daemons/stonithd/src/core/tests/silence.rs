//! Tests of devices that report success while their target keeps responding.

use model::{BootId, NodeId};

use crate::core::testing::{TestCluster, config, request};
use crate::core::{Action, ClientId, Event};

const TWO: &[(&str, &str)] = &[("a", "pcmk_host_check=none"), ("b", "pcmk_host_check=none")];

const LEVELS: &str = "<fencing-topology><fencing-level id='l1' target='n3' index='1' devices='a'/>\
    <fencing-level id='l2' target='n3' index='2' devices='b'/></fencing-topology>";

/// Returns a cluster whose first device acts on the wrong host.
fn world(more: &str) -> TestCluster {
    let mut world = TestCluster::new(3, &config(TWO, more));
    world.wrong = ["a".to_owned()].into();
    world
}

#[test]
fn a_device_whose_target_goes_on_answering_has_failed_and_the_next_one_is_used() {
    for more in ["", LEVELS] {
        let mut world = world(more);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(30_000);
        assert_eq!(world.used, ["a reboot n3 on n1"]);
        assert!(world.ended.is_empty(), "n3 has its time to go silent: {:?}", world.ended);
        world.run(60_000);
        assert_eq!(world.used, ["a reboot n3 on n1", "b reboot n3 on n1"]);
        assert_eq!(world.outcomes(2), ["n3 off: b on n1 confirms 'reboot': Success"]);
        assert!(world.warnings[0].starts_with("a on n1 confirms"), "{:?}", world.warnings);
    }
}

#[test]
fn the_failure_reason_names_devices_with_a_false_confirmation() {
    let mut world = world("");
    world.wrong.insert("b".to_owned());
    let client = Some(ClientId(1));
    world.send_event(NodeId(1), Event::Fence { client, request: request(3, Action::Off, false) });
    world.run(200_000);
    let why = world.answers[&ClientId(1)].clone().unwrap_err();
    for words in ["a on n1 confirms 'off': Success, but n3 still answers;", "b on n1 confirms"] {
        assert!(why.contains(words), "{why}");
    }
}

#[test]
fn a_device_with_a_false_confirmation_is_not_retried_automatically() {
    let devices = [("a", "pcmk_host_check=none")];
    let mut world = TestCluster::new(3, &config(&devices, ""));
    world.wrong = ["a".to_owned()].into();
    for by in [1, 2] {
        world.fence(by, request(3, Action::Reboot, true));
        world.run(100_000);
        // Restart `n2`, which requests the next fencing, so that it starts after the device was
        // configured.
        world.restart(2, &config(&devices, ""));
        world.connect(1, 2);
    }
    // The device that falsely reported success is also skipped after `n3` is lost.
    world.view(&[1, 2].map(NodeId));
    for by_cluster in [true, false] {
        world.fence(1, request(3, Action::Reboot, by_cluster));
        world.run(100_000);
    }
    assert_eq!(world.used, ["a reboot n3 on n1"]);
    let last = world.outcomes(1).pop().unwrap();
    assert!(
        last.starts_with(
            "n3 stays: a is not used, because it reported success while n3 kept responding"
        ),
        "{last}"
    );
    // The administrator configures the correct outlet.
    world.wrong.clear();
    let fixed = config(&[("a", "pcmk_host_check=none|pcmk_host_map=n3:7")], "");
    world.send_event(NodeId(1), Event::Config(fixed));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used.len(), 2);
    assert!(world.outcomes(1).pop().unwrap().starts_with("n3 off"));
}

#[test]
fn an_operator_can_retry_or_clear_a_device_with_a_false_confirmation() {
    for forgets in [false, true] {
        let mut world = world("");
        world.wrong.insert("b".to_owned());
        world.fence(1, request(3, Action::Reboot, true));
        world.run(200_000);
        assert_eq!(world.used.len(), 2);
        world.wrong.clear();
        if forgets {
            world.send_event(NodeId(2), Event::Forget { target: Some("n3".to_owned()) });
        }
        world.fence(1, request(3, Action::Reboot, forgets));
        world.run(1_000);
        assert_eq!(world.used.len(), 3);
        assert!(world.outcomes(2).pop().unwrap().starts_with("n3 off"));
    }
}

#[test]
fn a_target_that_comes_back_in_another_boot_was_off() {
    let mut world = world("");
    world.fence(1, request(3, Action::Reboot, true));
    world.run(5_000);
    // The target reboots so quickly that it never leaves the membership.
    world.boots.insert(NodeId(3), BootId(33));
    world.view(&[1, 2, 3].map(NodeId));
    assert_eq!(world.outcomes(2), ["n3 off: a on n1 confirms 'reboot': Success"]);
}

#[test]
fn nothing_waits_for_a_lost_node_or_a_host_outside_the_cluster() {
    let mut world = world("");
    world.view(&[1, 2].map(NodeId));
    world.fence(1, request(3, Action::Reboot, true));
    let mut outside = request(4, Action::Off, false);
    outside.target.node = None;
    world.fence(2, outside);
    world.run(200);
    assert_eq!(world.outcomes(1).len(), 2, "{:?}", world.outcomes(1));
}

#[test]
fn a_storage_fenced_node_may_stay_a_member() {
    for by_agent in [true, false] {
        let mut world = world("");
        world.cuts_storage = true;
        if by_agent {
            world.unfence(true);
        } else {
            let meta = "<meta_attributes id='m'><nvpair id='m-p' name='provides' value='unfencing'/>\
                        </meta_attributes></primitive>";
            let text = config(TWO, "").to_xml_compact().replace("</primitive>", meta);
            for node in [1, 2, 3] {
                let config = cib::parse(&text).unwrap().into();
                world.send_event(NodeId(node), Event::Config(config));
            }
        }
        for _ in 0..2 {
            world.fence(1, request(3, Action::Off, false));
            world.run(200);
        }
        assert_eq!(world.used, ["a off n3 on n1"; 2]);
        assert_eq!(world.outcomes(2), ["n3 off: a on n1 confirms 'off': Success"; 2]);
        // Unfencing restores the target's storage access.
        world.fence(1, request(3, Action::On, false));
        world.run(200);
        assert_eq!(world.outcomes(2).len(), 3, "{:?}", world.outcomes(2));
    }
}

#[test]
fn an_isolated_node_detects_that_its_self_fencing_failed() {
    let mut world = world("");
    world.wrong.insert("b".to_owned());
    world.view(&[NodeId(1)]);
    world.fence(1, request(1, Action::Off, true));
    world.run(200_000);
    assert_eq!(world.used, ["a off n1 on n1", "b off n1 on n1"]);
    assert!(world.outcomes(1)[0].contains("but n1 still answers"), "{:?}", world.outcomes(1));
}

#[test]
fn the_wait_for_the_watchdog_of_a_connected_remote_node_has_a_deadline() {
    use crate::core::{GuardedRemote, WatchdogGuarantee};

    let mut world = TestCluster::new(2, &config(&[], ""));
    let (node, request) = (NodeId(11), request(11, Action::Reboot, true));
    let (boot, life) = (request.target.boot.unwrap(), model::Incarnation(1));
    let guard = WatchdogGuarantee { node, boot, life, watchdog_ms: 2_000, ends_after_ms: 5_000 };
    let remote = GuardedRemote { name: "n11".into(), is_connected: true, unfed: None };
    world.send_event(NodeId(1), Event::WatchdogGuarantees(vec![guard]));
    world.send_event(NodeId(1), Event::GuardedRemotes([(node, remote)].into()));
    let timeout_ms = request.timeout_ms;
    world.fence(1, request);
    world.run(timeout_ms + 1_000);
    assert!(world.outcomes(1).concat().contains("the watchdog of n11 has not reset it"));
}

#[test]
fn a_target_whose_daemon_exits_after_the_confirmation_was_not_off() {
    for (after_ms, device) in [(500, "a"), (5_000, "b")] {
        let mut world = world("");
        world.fence(1, request(3, Action::Reboot, true));
        world.send_event(NodeId(1), Event::Token(1_000));
        world.run_until_used(1);
        world.run(after_ms);
        world.send_event(NodeId(1), Event::LeftRunning(NodeId(3)));
        world.view(&[1, 2].map(NodeId));
        world.run(100_000);
        assert_eq!(
            world.outcomes(2),
            [format!("n3 off: {device} on n1 confirms 'reboot': Success")]
        );
    }
}

#[test]
fn a_node_that_joins_learns_of_the_watchdogs_that_were_announced_before() {
    let mut world = TestCluster::new(3, &config(&[], ""));
    world.view(&[NodeId(2), NodeId(3)]);
    let (node, boot, life) = (NodeId(2), model::BootId(2), model::Incarnation(1));
    let guard = crate::core::WatchdogGuarantee {
        node,
        boot,
        life,
        watchdog_ms: 2_000,
        ends_after_ms: 5_000,
    };
    world.send_event(node, Event::Guarded(guard));
    assert_eq!(world.fencers[&NodeId(1)].self_fencing_nodes(), [""; 0]);
    world.view(&[NodeId(1), NodeId(2), NodeId(3)]);
    assert_eq!(world.fencers[&NodeId(1)].self_fencing_nodes(), ["n2"]);
}
