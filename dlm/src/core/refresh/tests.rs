//! Tests of [`Refreshes`] on node 1.

use std::collections::BTreeMap;

use model::{Monotonic, NodeId};

use super::{
    Effect, Event, Message, Outcome, REQUESTS_MAX, RUNS_MAX, Refresh, Refreshes, Rejection,
    RequestId, TIMEOUT_MS, Volume,
};
use crate::core::report::Report;

const ID: RequestId = RequestId(7);

fn volume() -> Volume {
    "shared/data".parse().unwrap()
}

fn resized() -> Refresh {
    Refresh { volume: volume(), sectors: Some(8) }
}

fn members(nodes: &[u32]) -> Event {
    let lockspace = serde_json::json!({ "phase": "Joined", "change": 1, "members": nodes });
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
