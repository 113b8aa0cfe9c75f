//! Tests for a node that loses its disks, its cluster, or both.

use model::Monotonic;

use super::{ClusterState, Effect, Event, Guard};
use crate::layout::{Message, Timeouts};
use crate::settings::{Ending, TimeoutAction};

const ACTION: TimeoutAction = TimeoutAction { ending: Ending::Reboot, flush: true };

fn arm(is_relied_on: bool) -> Effect {
    Effect::Arm { seconds: 5, is_relied_on }
}

struct Fixture {
    guard: Guard,
    now: u64,
}

impl Fixture {
    fn new(disks: usize) -> Self {
        Self { guard: Guard::new(disks, 5, ACTION, None), now: 1_000 }
    }

    fn handle(&mut self, event: Event) -> Vec<Effect> {
        let mut out = Vec::new();
        self.guard.handle(Monotonic(self.now), event, &mut out);
        out
    }

    fn read(&mut self, disk: usize) -> Vec<Effect> {
        let timeouts = Timeouts::default();
        self.handle(Event::DiskRead { disk, at: Monotonic(self.now), timeouts })
    }

    fn cluster(&mut self, state: ClusterState) -> Vec<Effect> {
        self.handle(Event::Cluster { at: Monotonic(self.now), state })
    }

    /// Returns the number of seconds without input after which the node fences itself.
    fn ends_after(mut self) -> Option<u64> {
        (0..60).find(|_| {
            let ends = self.handle(Event::Tick).iter().any(|e| matches!(e, Effect::End { .. }));
            self.now += 1_000;
            ends
        })
    }
}

fn lost() -> ClusterState {
    ClusterState::Lost("no quorum".to_owned())
}

#[test]
fn the_watchdog_begins_with_the_first_proof_and_is_fed_only_for_newer_ones() {
    let mut fixture = Fixture::new(1);
    assert_eq!(fixture.handle(Event::Tick), []);
    assert_eq!(fixture.read(0), [arm(false)]);
    fixture.now += 500;
    assert_eq!(fixture.handle(Event::Tick), []);
    let (at, timeouts) = (Monotonic(900), Timeouts::default());
    assert_eq!(fixture.handle(Event::DiskRead { disk: 0, at, timeouts }), [], "an old answer");
    assert_eq!(fixture.read(0), [Effect::Feed]);
    assert_eq!(fixture.ends_after(), Some(5));
}

#[test]
fn one_disk_of_two_is_enough_and_two_of_three() {
    for (disks, good, ends) in [(2, 1, false), (3, 2, false), (3, 1, true)] {
        let mut fixture = Fixture::new(disks);
        (0..disks).for_each(|disk| drop(fixture.read(disk)));
        let mut ended = false;
        for _ in 0..10 {
            fixture.now += 1_000;
            let out: Vec<Effect> = (0..good).flat_map(|disk| fixture.read(disk)).collect();
            ended |= out.iter().any(|effect| matches!(effect, Effect::End { .. }));
        }
        assert_eq!(ended, ends, "{good} of {disks}");
    }
}

#[test]
fn a_node_without_its_disk_survives_while_the_cluster_is_healthy() {
    let mut fixture = Fixture::new(1);
    fixture.read(0);
    assert_eq!(fixture.cluster(ClusterState::Healthy), [Effect::Rely(true)]);
    for _ in 0..20 {
        fixture.now += 1_000;
        assert_eq!(fixture.cluster(ClusterState::Healthy), [Effect::Feed]);
    }
    fixture.cluster(lost());
    assert_eq!(fixture.ends_after(), Some(5));
}

#[test]
fn without_disks_only_a_node_that_has_joined_resets_on_cluster_loss() {
    let mut fixture = Fixture::new(0);
    assert_eq!(fixture.handle(Event::Tick), [arm(false)]);
    fixture.cluster(lost());
    assert_eq!(fixture.ends_after(), None);

    let mut fixture = Fixture::new(0);
    fixture.cluster(ClusterState::Healthy);
    fixture.now += 2_000;
    fixture.cluster(lost());
    assert_eq!(fixture.ends_after(), Some(3), "the time begins with the last proof");

    let mut fixture = Fixture::new(0);
    fixture.cluster(ClusterState::Healthy);
    fixture.cluster(ClusterState::Left);
    assert_eq!(fixture.ends_after(), None);
}

#[test]
fn messages_are_obeyed_at_once() {
    let received = |message| Event::MessageReceived { message, sender: "ser1".to_owned() };
    for (message, expected) in [(Message::Reset, Ending::Reboot), (Message::Off, Ending::Off)] {
        let mut fixture = Fixture::new(1);
        fixture.read(0);
        let out = fixture.handle(received(message));
        let [Effect::End { ending, flush: false, why }] = &out[..] else { panic!("{out:?}") };
        assert_eq!((*ending, why.contains("ser1")), (expected, true));
        assert_eq!(fixture.read(0), [], "a node that ends does not feed the watchdog");
    }
}

#[test]
fn the_daemon_exits_only_if_the_cluster_does_not_rely_on_it() {
    let exit = || Event::MessageReceived { message: Message::Exit, sender: "ser1".to_owned() };
    let stops = |out: &[Effect]| matches!(out.last(), Some(Effect::Stop { .. }));
    for (end, disks) in [(Event::Terminate, 1), (exit(), 1), (Event::Terminate, 0), (exit(), 0)] {
        let mut fixture = Fixture::new(disks);
        fixture.read(0);
        assert!(stops(&fixture.handle(end.clone())), "{end:?}, {disks} disks");

        let mut fixture = Fixture::new(disks);
        fixture.cluster(ClusterState::Healthy);
        assert!(!stops(&fixture.handle(end.clone())), "{end:?}, {disks} disks");
        let out = fixture.cluster(ClusterState::Left);
        assert!(stops(&out), "{end:?}, {disks} disks: {out:?}");

        // The other nodes rely on a node that has lost the cluster to fence itself.
        let mut fixture = Fixture::new(disks);
        fixture.cluster(ClusterState::Healthy);
        fixture.now += 2_000;
        fixture.cluster(lost());
        assert!(!stops(&fixture.handle(end.clone())), "{end:?}, {disks} disks");
        assert_eq!(fixture.ends_after(), Some(3), "{end:?}, {disks} disks");
    }
}

#[test]
fn a_disk_with_other_timeouts_counts_as_lost() {
    let mut fixture = Fixture::new(2);
    fixture.read(0);
    let timeouts = Timeouts { msgwait: 99, ..Timeouts::default() };
    let at = Monotonic(fixture.now);
    let out = fixture.handle(Event::DiskRead { disk: 1, at, timeouts });
    assert!(matches!(&out[..], [Effect::Warn(text)] if text.contains("disk 2")), "{out:?}");
}

#[test]
fn a_restarted_daemon_feeds_the_watchdog_only_once_the_cluster_is_healthy() {
    let resumed = || {
        let guard = Guard::new(0, 5, ACTION, Some(Monotonic(1_000)));
        Fixture { guard, now: 1_000 }
    };
    let mut fixture = resumed();
    assert_eq!(fixture.handle(Event::Tick), [], "the watchdog of its former life still runs");
    assert_eq!(fixture.handle(Event::Terminate), [], "the others rely on it");
    fixture.now += 2_000;
    assert_eq!(fixture.cluster(ClusterState::Healthy), [arm(true)]);

    let mut fixture = resumed();
    fixture.cluster(lost());
    assert_eq!(fixture.ends_after(), Some(5));

    let mut fixture = resumed();
    let out = fixture.cluster(ClusterState::Left);
    assert_eq!(out, [Effect::Rely(false), arm(false)], "it has left meanwhile");
}

#[test]
fn quorum_does_not_replace_the_disks_if_they_are_required() {
    for is_required in [false, true] {
        let mut fixture = Fixture::new(1);
        if is_required {
            fixture.guard.require_disks();
        }
        fixture.read(0);
        fixture.now += 4_000;
        fixture.cluster(ClusterState::Healthy);
        assert_eq!(fixture.ends_after(), Some(if is_required { 1 } else { 5 }));
    }
}

#[test]
fn a_restart_of_the_daemon_does_not_lengthen_the_life_of_a_host_without_quorum() {
    let mut fixture = Fixture::new(0);
    fixture.cluster(ClusterState::Healthy);
    fixture.now += 4_000;
    fixture.cluster(lost());
    fixture.guard = Guard::new(0, 5, ACTION, fixture.guard.last_proof());
    assert_eq!(fixture.ends_after(), Some(1));
}
