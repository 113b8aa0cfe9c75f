//! Tests of [`Refreshes`] on node 1.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::{
    Effect, Event, Message, Outcome, REQUESTS_MAX, RUNS_MAX, Refresh, Refreshes, Rejection,
    RequestId, TIMEOUT_MS, Volume,
};
use crate::core::report::{Report, StaleCause};

const ID: RequestId = RequestId(7);

fn volume() -> Volume {
    "shared/data".parse().unwrap()
}

fn resized() -> Refresh {
    Refresh { volume: volume(), sectors: Some(8) }
}

fn members(nodes: &[u32]) -> Event {
    change(1, nodes, None)
}

fn change(number: u64, nodes: &[u32], pause: Option<&str>) -> Event {
    let lockspace = serde_json::json!({ "phase": "Joined", "change": number, "members": nodes, "pause": pause });
    let report = serde_json::json!({ "lockspaces": { "lvm_shared": lockspace } });
    Event::Lockspaces { me: Some(NodeId(1)), report: serde_json::from_value(report).unwrap() }
}

fn with_members(nodes: &[u32]) -> Refreshes {
    let mut core = Refreshes::default();
    assert_eq!(step(&mut core, 0, members(nodes)), []);
    core
}

fn step(core: &mut Refreshes, now: u64, event: Event) -> Vec<Effect> {
    let mut out = Vec::new();
    core.handle(Monotonic(now), event, &mut out);
    out
}

fn asks(node: u32, id: RequestId, refresh: Refresh) -> Effect {
    Effect::Send(NodeId(node), Message::Request(id, refresh))
}

fn request(node: u32, id: RequestId) -> Event {
    Event::Received(NodeId(node), Message::Request(id, resized()))
}

fn response(node: u32, outcome: Outcome) -> Event {
    Event::Received(NodeId(node), Message::Response(ID, outcome))
}

fn responds(node: u32, id: RequestId, outcome: Outcome) -> Effect {
    Effect::Send(NodeId(node), Message::Response(id, outcome))
}

fn measured(sectors: u64) -> Event {
    Event::Measured([(volume(), sectors)].into())
}

fn sizes(sectors: u64) -> Message {
    Message::Sizes(vec![(volume(), sectors)])
}

fn causes(core: &Refreshes, now: u64) -> Vec<StaleCause> {
    core.stale(Monotonic(now)).into_iter().map(|stale| stale.cause).collect()
}

/// Returns a node on which the volume has 4 sectors, and that has announced this.
fn with_small_volume() -> Refreshes {
    let mut core = with_members(&[1, 2]);
    step(&mut core, 0, measured(4));
    assert_eq!(step(&mut core, 0, Event::Tick), [Effect::Send(NodeId(2), sizes(4))]);
    core
}

fn finished<const N: usize>(outcomes: [(u32, Outcome); N]) -> Effect {
    let outcomes = BTreeMap::from(outcomes.map(|(node, outcome)| (NodeId(node), outcome)));
    Effect::Finish { id: ID, volume: volume(), result: Ok(outcomes) }
}

#[test]
fn a_request_ends_when_all_other_members_have_responded() {
    let mut core = with_members(&[1, 2, 3]);
    let sent = step(&mut core, 0, Event::Requested(ID, resized()));
    assert_eq!(sent, [asks(2, ID, resized()), asks(3, ID, resized())]);
    for node in [2, 2, 4] {
        assert_eq!(step(&mut core, 1, response(node, Outcome::Refreshed)), []);
    }
    let failed = Outcome::Failed("a disk is missing".into());
    assert_eq!(
        step(&mut core, 2, response(3, failed.clone())),
        [finished([(2, Outcome::Refreshed), (3, failed)])]
    );
    assert_eq!(core.next_deadline(), None);
    assert_eq!(step(&mut core, 3, response(3, Outcome::Refreshed)), []);
}

#[test]
fn a_request_without_a_size_also_refreshes_this_node() {
    let (mut core, refresh) = (with_members(&[1]), Refresh { volume: volume(), sectors: None });
    assert_eq!(step(&mut core, 0, Event::Requested(ID, refresh.clone())), [Effect::Run(refresh)]);
    assert_eq!(step(&mut core, 250, Event::Tick), []);
    assert_eq!(
        step(&mut core, 251, Event::Ran(volume(), Outcome::Refreshed)),
        [finished([(1, Outcome::Refreshed)])]
    );
}

#[test]
fn a_silent_member_is_asked_again_and_fails_at_the_timeout() {
    let mut core = with_members(&[1, 2, 3]);
    step(&mut core, 0, Event::Requested(ID, resized()));
    step(&mut core, 1, response(2, Outcome::Inactive));
    let mut repetitions = 0;
    while let Some(at) = core.next_deadline().filter(|at| at.0 < TIMEOUT_MS) {
        assert_eq!(step(&mut core, at.0, Event::Tick), [asks(3, ID, resized())]);
        repetitions += 1;
    }
    assert!((10..20).contains(&repetitions), "{repetitions}");
    assert_eq!(core.next_deadline(), Some(Monotonic(TIMEOUT_MS)));
    assert_eq!(
        step(&mut core, TIMEOUT_MS, Event::Tick),
        [finished([(2, Outcome::Inactive), (3, Outcome::Silent)])]
    );
}

#[test]
fn a_lost_member_is_awaited_until_it_is_removed_from_the_lockspace() {
    let mut core = with_members(&[1, 2]);
    step(&mut core, 0, Event::Requested(ID, resized()));
    // The end of the local lockspace says nothing about the other members.
    let without_lockspace = Event::Lockspaces { me: None, report: Report::default() };
    assert_eq!(step(&mut core, 1, without_lockspace), []);
    assert_eq!(step(&mut core, 2, members(&[1, 2])), []);
    assert_eq!(step(&mut core, 3, members(&[1, 3])), [finished([])]);
}

#[test]
fn a_repeated_request_runs_once() {
    let mut core = with_members(&[1, 2]);
    assert_eq!(step(&mut core, 0, request(2, ID)), [Effect::Run(resized())]);
    assert_eq!(step(&mut core, 1, request(2, ID)), []);
    let responded = [responds(2, ID, Outcome::Refreshed)];
    assert_eq!(step(&mut core, 2, Event::Ran(volume(), Outcome::Refreshed)), responded);
    assert_eq!(step(&mut core, 3, request(2, ID)), responded);
    let mut restarted = with_members(&[1, 2]);
    assert_eq!(step(&mut restarted, 0, request(2, ID)), [Effect::Run(resized())]);
}

#[test]
fn a_request_is_not_served_by_a_run_that_began_earlier() {
    let (mut core, later) = (with_members(&[1, 2]), RequestId(8));
    step(&mut core, 0, request(2, ID));
    assert_eq!(step(&mut core, 1, request(2, later)), []);
    let ran = step(&mut core, 2, Event::Ran(volume(), Outcome::Refreshed));
    assert_eq!(ran, [responds(2, ID, Outcome::Refreshed)]);
    assert_eq!(step(&mut core, 3, request(2, later)), [Effect::Run(resized())]);
}

#[test]
fn a_local_refresh_does_not_wait_for_other_nodes() {
    let mut core = with_members(&[1, 2]);
    step(&mut core, 0, request(2, RequestId(8)));
    let echo = step(&mut core, 1, Event::Requested(ID, resized()));
    assert_eq!(echo, [Effect::Detach(ID), asks(2, ID, resized())]);
}

#[test]
fn a_volume_of_a_group_that_is_not_shared_here_is_left_alone() {
    let mut core = with_members(&[]);
    assert_eq!(step(&mut core, 0, request(2, ID)), [responds(2, ID, Outcome::Inactive)]);
    let rejected = Effect::Finish { id: ID, volume: volume(), result: Err(Rejection::NotShared) };
    assert_eq!(step(&mut core, 0, Event::Requested(ID, resized())), [rejected]);
}

#[test]
fn requests_and_runs_are_limited() {
    let (mut core, mut runs) = (with_members(&[1, 2]), 0);
    for number in (100..).take(REQUESTS_MAX) {
        let (id, name) = (RequestId(number), format!("shared/v{number}"));
        assert_eq!(step(&mut core, 0, Event::Requested(id, resized())), [asks(2, id, resized())]);
        let message = Message::Request(id, Refresh { volume: name.parse().unwrap(), ..resized() });
        runs += step(&mut core, 0, Event::Received(NodeId(2), message)).len();
    }
    assert_eq!(runs, RUNS_MAX);
    let rejected = Effect::Finish { id: ID, volume: volume(), result: Err(Rejection::Busy) };
    assert_eq!(step(&mut core, 0, Event::Requested(ID, resized())), [rejected]);
}

#[test]
fn a_size_is_announced_when_it_is_new_and_for_each_change_of_the_running_lockspace() {
    let mut core = with_small_volume();
    let with_local_group = [(volume(), 4), ("local/root".parse().unwrap(), 4)];
    for (event, announced) in [
        (Event::Measured(with_local_group.into()), None),
        (measured(8), Some(8)),
        (change(2, &[1, 2], Some("Log")), None),
        (change(2, &[1, 2], None), Some(8)),
        (Event::Received(NodeId(2), sizes(8)), None),
        (Event::Received(NodeId(2), sizes(4)), None),
    ] {
        assert_eq!(step(&mut core, 0, event), []);
        let expected = announced.map(|sectors| Effect::Send(NodeId(2), sizes(sectors)));
        assert_eq!(step(&mut core, 0, Event::Tick), Vec::from_iter(expected));
    }
}

#[test]
fn a_node_that_has_missed_the_request_catches_up() {
    let mut core = with_small_volume();
    step(&mut core, 0, Event::Received(NodeId(2), sizes(8)));
    assert_eq!(step(&mut core, 0, Event::Tick), [Effect::Run(resized())]);
    assert_eq!(step(&mut core, 10_000, Event::Tick), []);
    assert_eq!((causes(&core, 9_999), causes(&core, 10_000)), (vec![], vec![StaleCause::Delay]));
    step(&mut core, 10_001, measured(8));
    assert_eq!(step(&mut core, 10_001, Event::Ran(volume(), Outcome::Refreshed)), []);
    assert_eq!(causes(&core, 10_001), []);
}

#[test]
fn a_failed_refresh_is_repeated_and_reported_until_the_volume_has_grown_or_is_inactive() {
    for end in [measured(8), Event::Measured(BTreeMap::new())] {
        let (mut core, failed) = (with_small_volume(), Outcome::Failed("no disk".into()));
        assert_eq!(step(&mut core, 0, request(2, ID)), [Effect::Run(resized())]);
        step(&mut core, 0, Event::Ran(volume(), failed.clone()));
        for at in [5_000, 10_000, 20_000, 40_000, 80_000, 140_000] {
            step(&mut core, at - 1, measured(4));
            assert_eq!(causes(&core, at - 1), [StaleCause::Failure("no disk".into())]);
            assert_eq!(step(&mut core, at - 1, Event::Tick), []);
            assert_eq!(step(&mut core, at, Event::Tick), [Effect::Run(resized())]);
            assert_eq!(step(&mut core, at, Event::Ran(volume(), failed.clone())), []);
        }
        step(&mut core, 140_001, end);
        assert_eq!(causes(&core, 140_001), []);
    }
}

#[test]
fn a_node_that_has_the_size_responds_although_a_run_waits_for_udev() {
    let mut core = with_small_volume();
    let check = Message::Request(RequestId(8), Refresh { volume: volume(), sectors: None });
    step(&mut core, 0, Event::Received(NodeId(2), check));
    step(&mut core, 0, measured(8));
    assert_eq!(step(&mut core, 0, request(2, ID)), [responds(2, ID, Outcome::Refreshed)]);
}

#[test]
fn a_silent_member_is_reported_and_asked_until_it_responds_or_leaves() {
    for end in [response(2, Outcome::Inactive), members(&[1])] {
        let mut core = with_members(&[1, 2]);
        step(&mut core, 0, measured(8));
        step(&mut core, 0, Event::Requested(ID, resized()));
        step(&mut core, TIMEOUT_MS, Event::Tick);
        assert_eq!(step(&mut core, 119_999, Event::Tick), []);
        assert_eq!(step(&mut core, 120_000, Event::Tick), [asks(2, ID, resized())]);
        step(&mut core, 120_001, Event::Received(NodeId(2), sizes(4)));
        assert_eq!(step(&mut core, 120_001, Event::Tick), [asks(2, ID, resized())]);
        assert_eq!(causes(&core, 120_001), [StaleCause::Silence(NodeId(2))]);
        step(&mut core, 120_002, end);
        assert_eq!(causes(&core, 120_002), []);
    }
}
