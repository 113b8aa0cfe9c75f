//! Tests of fencings that overlap with other fencings or with membership changes.

use model::NodeId;

use crate::core::testing::{TestCluster, config, request, target, works};
use crate::core::{Action, ClientId, Event, Request, Target};

const ANY: &[(&str, &str)] = &[("f", "pcmk_host_check=none")];

fn members(world: &mut TestCluster, members: &[u32]) {
    world.view(&members.iter().copied().map(NodeId).collect::<Vec<_>>());
}

#[test]
fn an_earlier_unfencing_does_not_switch_on_a_fenced_node() {
    for old in [None, Some(NodeId(2))] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.old.extend(old);
        world.unfence(false);
        world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
        world.takes_ms = 3_000;
        world.fence(1, request(3, Action::On, true));
        world.run(1_000);
        assert_eq!(world.used, ["f on n3 on n2"]);
        members(&mut world, &[1, 2]);
        world.fence(1, request(3, Action::Off, true));
        while world.used.len() < 2 {
            world.run(10);
            assert!(world.now < 20_000);
        }
        assert_eq!(world.used[1], "f off n3 on n2");
        let acting: Vec<&str> = world.running.iter().map(|(.., d)| d.action.as_str()).collect();
        assert_eq!(acting, ["off"], "the other one has ended");
        // No new unfencing starts during or after the fencing.
        world.fence(2, request(3, Action::On, false));
        world.run(5_000);
        world.fence(2, request(3, Action::On, true));
        world.run(5_000);
        assert_eq!(world.used.len(), 2, "{:?}", world.used);
        assert_eq!(
            world.outcomes(1),
            [
                "n3 stays: it is being fenced",
                "n3 stays: n3 is being fenced",
                "n3 off: f on n2 confirms 'off': Success",
                "n3 stays: n3 was fenced",
            ]
        );
    }
}

#[test]
fn an_isolated_node_does_not_unfence_any_node() {
    for coordinator in [1, 3] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.unfence(true);
        world.send_event(NodeId(3), Event::Active(vec!["f".to_owned()]));
        world.takes_ms = 10_000;
        world.fence(coordinator, request(3, Action::On, true));
        world.run(1_000);
        assert_eq!(world.used, ["f on n3 on n3"]);
        world.cut_off = [NodeId(3)].into();
        world.split(&[1, 2], &[3]);
        world.fence(1, request(3, Action::Off, true));
        world.run(400);
        assert_eq!(world.used.len(), 1, "it may not have noticed yet that it is alone");
        assert!(world.running.is_empty(), "{:?}", world.running);
        world.run(1_000);
        assert_eq!(world.used[1], "f off n3 on n1");
    }
}

#[test]
fn a_node_delegates_its_own_fencing_to_a_reachable_member() {
    for is_lost in [false, true] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.cut_off = [NodeId(2)].into();
        let client = Some(ClientId(1));
        world.send_event(
            NodeId(1),
            Event::Fence { client, request: request(1, Action::Off, false) },
        );
        world.run(2_000);
        assert!(world.used.is_empty());
        if is_lost {
            members(&mut world, &[1, 3]);
        } else {
            world.cut_off.clear();
            world.connect(1, 2);
        }
        world.run(2_000);
        world.connect(1, 3);
        world.run(2_000);
        assert_eq!(world.used, [if is_lost { "f off n1 on n3" } else { "f off n1 on n2" }]);
        assert!(world.answers[&ClientId(1)].is_ok());
    }
}

#[test]
fn a_short_split_does_not_make_a_fencing_fail_that_goes_on() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.takes_ms = 3_000;
    world.fence(1, request(3, Action::Off, true));
    world.run(500);
    world.cut_off = [NodeId(1)].into();
    world.split(&[2], &[]);
    assert_eq!(world.outcomes(2), ["n3 stays: its coordinator n1 was lost"]);
    world.cut_off.clear();
    members(&mut world, &[1, 2]);
    // `n2` presumes that the fencing has failed and sends that record to `n1`, which must not end
    // the fencing.
    world.connect(2, 1);
    assert_eq!(world.outcomes(1), [""; 0]);
    // A second request joins the fencing in progress.
    world.fence(2, request(3, Action::Off, true));
    world.run(5_000);
    assert_eq!(world.used, ["f off n3 on n1"]);
    assert_eq!(world.outcomes(1), ["n3 off: f on n1 confirms 'off': Success"]);
    assert_eq!(world.outcomes(2)[1..], world.outcomes(1));
}

#[test]
fn a_device_may_take_its_time_once_it_has_begun() {
    let devices = [("f", "pcmk_host_check=none|pcmk_off_timeout=90|pcmk_delay_base=n2:1s")];
    let mut world = TestCluster::new(4, &config(&devices, ""));
    world.takes_ms = 80_000;
    world.send_event(NodeId(4), Event::Active(vec!["f".to_owned()]));
    world.fence(1, request(2, Action::Off, true));
    world.fence(1, request(3, Action::Off, true));
    world.run(10_000);
    // Only one agent runs at a time, even though the delayed request came first.
    assert_eq!(world.used, ["f off n3 on n4"]);
    world.run(170_000);
    assert_eq!(world.used, ["f off n3 on n4", "f off n2 on n4"]);
    assert_eq!(world.outcomes(1).len(), 2);
    // The operator's longer timeout is honored.
    world.takes_ms = 200_000;
    let devices = [("f", "pcmk_host_check=none")];
    world.send_event(NodeId(1), Event::Config(config(&devices, "")));
    world.send_event(NodeId(4), Event::Config(config(&devices, "")));
    world.fence(1, Request { timeout_ms: 300_000, ..request(5, Action::Off, false) });
    world.run(210_000);
    assert_eq!(world.used[2..], ["f off n5 on n4"]);
    assert!(world.outcomes(1)[2].starts_with("n5 off"), "{:?}", world.outcomes(1));
}

#[test]
fn a_silent_member_of_an_older_version_times_out() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.old = [NodeId(2)].into();
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.takes_ms = 100_000;
    world.fence(1, Request { timeout_ms: 80_000, ..request(3, Action::Off, true) });
    world.run(84_000);
    assert_eq!(world.used, ["f off n3 on n2"]);
    world.run(2_000);
    assert_eq!(world.used, ["f off n3 on n2", "f off n3 on n1"]);
}

#[test]
fn a_confirmation_cancels_a_delayed_fencing() {
    for at in [1, 2] {
        let devices = [("f", "pcmk_host_check=none|pcmk_delay_base=30s")];
        let mut world = TestCluster::new(3, &config(&devices, ""));
        world.send_event(NodeId(at), Event::Active(vec!["f".to_owned()]));
        members(&mut world, &[1, 2]);
        world.fence(1, request(3, Action::Reboot, true));
        world.run(10_000);
        let event =
            Event::Confirm { target: target(3), client: "stonith_admin".to_owned(), user: None };
        world.send_event(NodeId(2), event);
        world.run(60_000);
        assert_eq!(world.used, [""; 0], "by n{at}");
        assert!(
            world.outcomes(1)[0].contains("an operator has confirmed"),
            "{:?}",
            world.outcomes(1)
        );
    }
}

#[test]
fn a_coordinator_restart_cancels_its_delayed_fencing() {
    let devices = [("f", "pcmk_host_check=none|pcmk_delay_base=30s")];
    let mut world = TestCluster::new(3, &config(&devices, ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    world.restart(1, &config(&devices, ""));
    world.connect(1, 2);
    world.run(60_000);
    assert_eq!(world.used, [""; 0]);
    let why = "n3 stays: the node daemon that coordinated it was restarted";
    assert_eq!(world.outcomes(2), [why]);
}

#[test]
fn a_target_that_starts_again_while_a_device_waits_its_delay_is_left_alone() {
    let devices = [("f", "pcmk_host_check=none|pcmk_delay_base=30s")];
    let mut world = TestCluster::new(3, &config(&devices, ""));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    world.boots.insert(NodeId(3), model::BootId(33));
    members(&mut world, &[1, 2, 3]);
    world.run(60_000);
    assert_eq!(world.used, [""; 0]);
    assert_eq!(world.outcomes(2), ["n3 off: n3 has rebooted since the request"]);
}

#[test]
fn a_target_that_asks_for_its_fencing_is_not_taken_for_one_that_started_again() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    // The target has rebooted, but the other members have not noticed yet.
    let boot = Some(model::BootId(33));
    let request = request(3, Action::Reboot, false);
    let request = Request { target: Target { boot, ..request.target.clone() }, ..request };
    world.fence(3, request);
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n3 on n1"]);
}

#[test]
fn a_device_that_fails_after_its_work_is_not_used_again() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.answer = |_| Err("the connection was closed".to_owned());
    world.takes_ms = 10_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.run(5_000);
    world.boots.insert(NodeId(3), model::BootId(33));
    members(&mut world, &[1, 2, 3]);
    world.run(60_000);
    assert_eq!(world.used, ["f reboot n3 on n1"]);
    assert_eq!(world.outcomes(2), ["n3 off: n3 has rebooted since the request"]);
}

#[test]
fn a_failed_list_action_is_reported_and_retried() {
    let mut world = TestCluster::new(2, &config(&[("f", "ip=x")], ""));
    world.answer = |_| Err("login denied".to_owned());
    world.run(500);
    world.fence(1, request(2, Action::Off, true));
    world.run(5_000);
    let why = "'list' failed: login denied; 'status' of n2 failed: login denied";
    let wanted = format!("n2 stays: fence device f failed, tried from n1 and n2: {why}");
    assert_eq!(world.outcomes(1), [wanted]);
    world.answer = |device| match device.action.as_str() {
        "list" => Ok("n1\nn2\n".to_owned()),
        "status" => Err("unknown action".to_owned()),
        _ => works(device),
    };
    world.fence(1, request(2, Action::Off, true));
    world.run(3_000);
    assert_eq!(world.used, ["f off n2 on n1"]);
}

#[test]
fn a_failed_metadata_request_is_retried() {
    let mut world = TestCluster::new(2, &config(ANY, ""));
    for node in [1, 2] {
        let (agent, traits) = ("fence_x".to_owned(), Err("no metadata".to_owned()));
        world.send_event(NodeId(node), Event::Described { agent, traits });
    }
    world.fence(1, request(2, Action::Off, true));
    world.run(1_000);
    let wanted = "n2 stays: fence device f failed, tried from n1 and n2: no metadata";
    assert_eq!(world.outcomes(1), [wanted]);
    world.fence(1, request(2, Action::Off, true));
    world.run(1_000);
    assert_eq!(world.used, ["f off n2 on n1"]);
}

#[test]
fn a_reboot_does_not_satisfy_an_off_request() {
    for (action, is_done) in [(Action::Off, false), (Action::Reboot, true)] {
        let mut world = TestCluster::new(3, &config(ANY, ""));
        world.fence(1, request(3, Action::Reboot, true));
        let (client, request) = (Some(ClientId(7)), request(3, action, false));
        world.send_event(NodeId(2), Event::Fence { client, request });
        world.run(1_000);
        assert_eq!(world.used, ["f reboot n3 on n1"]);
        assert_eq!(world.answers[&ClientId(7)].is_ok(), is_done, "{:?}", world.answers);
    }
}

#[test]
fn an_operator_releases_a_fencing_held_by_another_member() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.fence(1, request(2, Action::Reboot, true));
    world.run(1_000);
    members(&mut world, &[1, 2, 3]);
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used.len(), 1);
    world.fence(2, request(3, Action::Reboot, false));
    world.run(1_000);
    assert_eq!(world.used[1..], ["f reboot n3 on n1"]);
}

#[test]
fn a_target_that_answers_first_does_not_run_its_own_fence_agent() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.send_event(NodeId(1), Event::Arbitrator(true));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    world.cut_off = [NodeId(3)].into();
    world.fence(1, request(2, Action::Reboot, true));
    world.run(100);
    world.cut_off.clear();
    world.connect(1, 3);
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n2 on n3"]);
}

#[test]
fn an_earlier_unfencing_does_not_hide_that_a_member_is_cut_off() {
    let config = config(ANY, "");
    let mut world = TestCluster::new(3, &config);
    world.cuts_storage = true;
    world.unfence(false);
    world.fence(2, request(2, Action::On, false));
    world.run(2_000);
    members(&mut world, &[1, 3]);
    world.fence(1, request(2, Action::Off, true));
    world.run(2_000);
    members(&mut world, &[1, 2, 3]);
    world.restart(3, &config);
    world.unfence(false);
    members(&mut world, &[1, 2, 3]);
    world.connect(1, 3);
    let fencer = &world.fencers[&NodeId(3)];
    let mut record = fencer.storage_fencing(&target(2)).expect("the fencing is known").clone();
    assert!(fencer.only_cuts_off(&record));
    record.devices.push("power".to_owned());
    assert!(!fencer.only_cuts_off(&record));
}

#[test]
fn a_queued_fencing_of_a_member_does_not_delay_the_join_of_that_boot() {
    let mut world = TestCluster::new(4, &config(ANY, ""));
    world.takes_ms = 5_000;
    world.fence(1, request(4, Action::Off, true));
    world.run(100);
    world.fence(1, request(3, Action::Reboot, true));
    world.run(100);
    let waits = |node, boot| world.fencers[&NodeId(1)].delays_join(NodeId(node), boot);
    assert!(waits(4, target(4).boot.unwrap()), "its device has begun");
    assert!(waits(3, model::BootId(99)));
    assert!(!waits(3, target(3).boot.unwrap()));
}

#[test]
fn an_operator_unfences_another_node_with_a_device_that_runs_on_its_target() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(true);
    world.send_event(NodeId(1), Event::Active(vec!["f".to_owned()]));
    world.fence(1, request(3, Action::On, false));
    world.run(2_000);
    assert_eq!(world.used, ["f on n3 on n3"]);
}

#[test]
fn a_node_learns_that_a_fencing_of_its_earlier_boot_has_undone_its_unfencing() {
    let mut world = TestCluster::new(3, &config(ANY, ""));
    world.unfence(true);
    world.cuts_storage = true;
    world.split(&[1, 2], &[3]);
    world.fence(3, request(3, Action::On, true));
    world.run(2_000);
    assert!(world.fencers[&NodeId(3)].was_unfenced(&target(3)));
    let earlier = Target { boot: Some(model::BootId(99)), ..target(3) };
    world.fence(1, Request { target: earlier, ..request(3, Action::Off, true) });
    world.run(5_000);
    assert_eq!(world.fencers[&NodeId(3)].late_cut(&target(3)), None);
    members(&mut world, &[1, 2, 3]);
    world.connect(1, 3);
    world.run(2_000);
    let fencer = &world.fencers[&NodeId(3)];
    assert!(fencer.late_cut(&target(3)).is_some() && !fencer.was_unfenced(&target(3)));
}
