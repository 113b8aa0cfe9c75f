//! Tests of fencings that become unnecessary or duplicated when partitions merge.

use model::{BootId, NodeId};

use crate::core::testing::{TestCluster, config, request, target};
use crate::core::{Action, Event};

const SLOW: &[(&str, &str)] = &[("f", "pcmk_host_check=none|pcmk_delay_base=2s")];

/// Reconnects all nodes except `n4`.
fn heal(world: &mut TestCluster) {
    world.view(&[1, 2, 3].map(NodeId));
    for (one, other) in [(1, 2), (1, 3), (2, 3)] {
        world.connect(one, other);
    }
}

/// Returns a split cluster in which `n1` and `n2` both fence `n4`. `n2` starts `earlier_ms` before
/// `n1`.
fn two_coordinators(earlier_ms: u64) -> TestCluster {
    let mut world = TestCluster::new(4, &config(SLOW, ""));
    world.split(&[1], &[2, 3]);
    world.takes_ms = 1_000;
    world.fence(2, request(4, Action::Reboot, true));
    world.run(earlier_ms);
    world.fence(1, request(4, Action::Reboot, true));
    world.run(100);
    world
}

#[test]
fn of_two_members_that_fence_the_same_node_one_does_it() {
    for (earlier_ms, by) in [(0, 1), (2_500, 2)] {
        let mut world = two_coordinators(earlier_ms);
        heal(&mut world);
        world.run(20_000);
        assert_eq!(world.used, [format!("f reboot n4 on n{by}")], "{earlier_ms} ms earlier");
        for member in [1, 2, 3] {
            assert!(world.outcomes(member).iter().all(|end| end.starts_with("n4 off: f on")));
        }
    }
}

#[test]
fn a_coordinator_that_yielded_resumes_when_its_rival_fails() {
    let mut world = two_coordinators(0);
    world.answer = |_| Err("no route".to_owned());
    heal(&mut world);
    world.run(60_000);
    // `n1` and `n2` each run the fencing, and each tries the device twice on all three members.
    assert_eq!(world.used.len(), 12, "{:?}", world.used);
}

#[test]
fn a_boot_that_waits_for_the_fencing_of_an_earlier_one_is_not_fenced_for_its_absence() {
    let mut world = TestCluster::new(3, &config(&[("f", "pcmk_host_check=none")], ""));
    world.takes_ms = 10_000;
    world.answer = |_| Err("timed out".to_owned());
    world.view(&[1, 2].map(NodeId));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(2_000);
    world.boots.insert(NodeId(3), BootId(33));
    world.view(&[1, 2, 3].map(NodeId));
    let mut later = request(3, Action::Reboot, true);
    later.target.boot = Some(BootId(33));
    world.fence(2, later);
    world.run(30_000);
    assert_eq!(world.used, ["f reboot n3 on n1"]);
    assert!(
        world.outcomes(2).contains(
            &"n3 stays: n3 rejoined before any device had started to fence it".to_owned()
        )
    );
}

#[test]
fn a_pair_that_meets_again_before_a_device_has_begun_lives_on() {
    let mut world = TestCluster::new(2, &config(SLOW, ""));
    world.split(&[1], &[2]);
    world.fence(1, request(2, Action::Reboot, true));
    world.fence(2, request(1, Action::Reboot, true));
    world.run(1_000);
    world.view(&[1, 2].map(NodeId));
    world.run(20_000);
    assert_eq!(world.used, [""; 0]);
    assert!(
        world.outcomes(1).contains(
            &"n2 stays: n2 rejoined before any device had started to fence it".to_owned()
        )
    );
    // A node that is a member at the time of the request is fenced.
    world.fence(1, request(2, Action::Reboot, true));
    world.run(5_000);
    assert_eq!(world.used, ["f reboot n2 on n1"]);
}

#[test]
fn an_obsolete_fencing_continues_only_if_an_operator_requested_it() {
    for (operator, used) in [(None, 0), (Some(1), 1), (Some(3), 1)] {
        let mut world = TestCluster::new(4, &config(SLOW, ""));
        world.fence(2, request(4, Action::Reboot, true));
        world.run(500);
        if let Some(member) = operator {
            world.fence(member, request(4, Action::Reboot, false));
        }
        // Simulate a new DC on `n1` that wants no node fenced.
        world.send_event(NodeId(1), Event::Wanted([].into()));
        world.run(20_000);
        assert_eq!(world.used.len(), used, "{operator:?}: {:?}", world.used);
    }
}

#[test]
fn a_device_that_has_begun_ends_its_work() {
    let mut world = TestCluster::new(4, &config(SLOW, ""));
    world.takes_ms = 5_000;
    world.fence(2, request(4, Action::Reboot, true));
    world.run(3_000);
    world.send_event(NodeId(1), Event::Wanted([].into()));
    world.run(20_000);
    assert_eq!(world.outcomes(3), ["n4 off: f on n2 confirms 'reboot': Success"]);
}

#[test]
fn a_member_that_another_side_has_confirmed_off_is_not_off() {
    for is_seen_first in [true, false] {
        let mut world = TestCluster::new(3, &config(SLOW, ""));
        world.split(&[2, 3], &[1]);
        world.cut_off.insert(NodeId(1));
        let event =
            Event::Confirm { target: target(3), client: "stonith_admin".to_owned(), user: None };
        world.send_event(NodeId(1), event);
        world.cut_off.clear();
        if is_seen_first {
            world.view(&[1, 2, 3].map(NodeId));
        }
        for (one, other) in [(1, 2), (1, 3)] {
            world.connect(one, other);
        }
        world.view(&[1, 2, 3].map(NodeId));
        for member in [1, 2, 3] {
            assert!(!world.fencers[&NodeId(member)].is_off(&target(3)), "{member} says so");
        }
        assert!(world.outcomes(2).is_empty(), "{:?}", world.outcomes(2));
        // A new fencing request must actually run a fence device.
        world.fence(2, request(3, Action::Reboot, true));
        world.run(10_000);
        assert_eq!(world.used, ["f reboot n3 on n2"]);
    }
}

#[test]
fn an_isolated_member_cancels_its_delayed_fencing() {
    let mut world = TestCluster::new(4, &config(SLOW, ""));
    world.view(&[1, 2, 3].map(NodeId));
    world.fence(1, request(4, Action::Reboot, true));
    world.run(1_000);
    world.split(&[2, 3, 4], &[1]);
    world.run(20_000);
    assert_eq!(world.used, [""; 0]);
}

#[test]
fn a_member_runs_no_agent_for_a_coordinator_that_it_has_lost() {
    let mut world = TestCluster::new(4, &config(&[("f", "pcmk_host_check=none")], ""));
    world.send_event(NodeId(2), Event::Active(vec!["f".to_owned()]));
    // Only `n1` still has the former view.
    world.split(&[], &[2, 3]);
    world.fence(1, request(4, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used, [""; 0]);
    heal(&mut world);
    world.run(1_000);
    assert_eq!(world.used, ["f reboot n4 on n2"]);
}
