//! Tests of the limit on fencings.

use model::{BootId, NodeId};

use crate::core::testing::{TestCluster, config, request};
use crate::core::{Action, Event};

/// Returns a cluster in which `n2` was fenced, and the fencing limit makes the fencing of `n3` wait
/// for an operator.
fn held() -> TestCluster {
    let mut world = TestCluster::new(4, &config(&[("f", "pcmk_host_check=none")], ""));
    world.fence(1, request(2, Action::Reboot, true));
    world.run(1_000);
    world.view(&[1, 2, 3, 4].map(NodeId));
    world.fence(1, request(3, Action::Reboot, true));
    world.run(10_000);
    assert_eq!(world.used, ["f reboot n2 on n1"]);
    world
}

#[test]
fn a_target_held_by_the_limit_is_fenced_once_it_is_lost() {
    let mut world = held();
    world.view(&[1, 2, 4].map(NodeId));
    world.run(1_000);
    assert_eq!(world.used[1..], ["f reboot n3 on n1"]);
    // The lost node does not count toward the limit, so another member may be fenced.
    world.boots.insert(NodeId(3), BootId(33));
    world.view(&[1, 2, 3, 4].map(NodeId));
    world.send_event(NodeId(1), Event::Forget { target: Some("n2".to_owned()) });
    world.fence(1, request(4, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used[2..], ["f reboot n4 on n1"]);
}

#[test]
fn a_held_fencing_is_cancelled_when_it_is_no_longer_needed() {
    let mut world = held();
    // Simulate an operator who fixes the cause: no fencing is wanted any more, and the history is
    // cleaned up.
    world.send_event(NodeId(1), Event::Wanted([].into()));
    world.send_event(NodeId(1), Event::Forget { target: None });
    world.run(10_000);
    assert_eq!(world.used.len(), 1, "{:?}", world.used);
    assert_eq!(world.outcomes(4)[1], "n3 stays: the cluster no longer needs this fencing");
}

#[test]
fn a_clock_that_was_set_back_holds_no_fencing_for_longer() {
    let mut world = TestCluster::new(4, &config(&[("f", "pcmk_host_check=none")], ""));
    world.now = 3_600_000;
    world.fence(1, request(2, Action::Reboot, true));
    world.run(1_000);
    world.now = 10_000;
    world.fence(1, request(3, Action::Reboot, true));
    world.run(1_000);
    assert_eq!(world.used.len(), 2, "{:?}", world.used);
}

#[test]
fn a_member_that_was_unfenced_again_still_counts_for_the_limit() {
    let mut world = TestCluster::new(4, &config(&[("f", "pcmk_host_check=none")], ""));
    world.unfence(false);
    for (node, action) in [(2, Action::Off), (2, Action::On), (3, Action::Off)] {
        world.fence(1, request(node, action, true));
        world.run(1_000);
    }
    assert_eq!(world.used, ["f off n2 on n1", "f on n2 on n1"]);
}
