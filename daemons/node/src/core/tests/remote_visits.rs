//! Tests of the visits with which any member probes a remote node or extends its lease.

use std::time::Duration;

use crmd::core::Event;
use crmd::core::attributes::Changed;
use membership::heartbeat::Silence;
use model::remote::{
    Armed, Endpoint, FromRemote, Greeting, LinkError, Request, Response, Session, Stamp,
};
use model::{BootId, ExecutorId, ExecutorReport, Incarnation, Monotonic, NodeId};
use stonithd::core::State;

use crate::core::message::{Action, FeedQuery, FenceParams, Outcome, PeerMessage, RemoteMessage};
use crate::core::sbd_report::{SbdReporter, shortest_watchdog_ms};
use crate::core::testing::{Cluster, FENCED};
use crate::core::{Errand, Input, LinkEvent, Output, RemoteInput, RemoteOutput};

const GREETING: Greeting = Greeting { boot: BootId(7), session: Session(1) };
const STAMP: Stamp = Stamp { boot: GREETING.boot, at: Monotonic(5) };

/// Returns a pair with the remote node `far`, its DC and its other node. The DC is connecting.
fn connecting() -> (Cluster, NodeId, NodeId) {
    connecting_among(2)
}

fn connecting_among(nodes: u32) -> (Cluster, NodeId, NodeId) {
    connecting_with(nodes, None)
}

fn connecting_with(nodes: u32, remote_token: Option<&str>) -> (Cluster, NodeId, NodeId) {
    let mut cluster = Cluster::with(nodes, FENCED, &[]);
    let (dc, other) = (cluster.dc(), cluster.follower());
    let meta = remote_token.map_or_else(String::new, |value| {
        let pair = format!("<nvpair id='far-token' name='remote-token' value='{value}'/>");
        format!("<meta_attributes id='far-meta'>{pair}</meta_attributes>")
    });
    let far = format!(
        "<primitive id='far' class='ocf' provider='pacemaker' type='remote'>{meta}</primitive>"
    );
    cluster.change(dc, &format!("<resources>{far}</resources>"));
    cluster.run(1_000);
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    cluster.input(dc, Input::Remote(RemoteInput::Request { id: 1, request }));
    (cluster, dc, other)
}

fn link_input(cluster: &Cluster, router: NodeId, event: LinkEvent) -> Input {
    let attempt = cluster.core(router).remotes.links()["far"].attempt;
    Input::Remote(RemoteInput::Link { name: "far".into(), attempt, event })
}

/// Returns a cluster whose log has the watchdog of `far`, its router and another node.
fn guarded(nodes: u32) -> (Cluster, NodeId, NodeId) {
    guarded_for(nodes, 16_500, None)
}

fn guarded_for(
    nodes: u32,
    ends_after_ms: u64,
    remote_token: Option<&str>,
) -> (Cluster, NodeId, NodeId) {
    let (mut cluster, router, other) = connecting_with(nodes, remote_token);
    let up = link_input(&cluster, router, LinkEvent::Up(GREETING));
    cluster.input(router, up);
    let (authority, _) = cluster.core(router).remotes.links()["far"].joined_by.unwrap();
    let armed = Armed { by: authority, watchdog_ms: 5_000, ends_after_ms };
    let (boot, executor) = (GREETING.boot, ExecutorId(1));
    let history = ExecutorReport::History { authority, boot, executor, records: Vec::new() };
    for message in [FromRemote::Armed(Some(armed)), FromRemote::Report(history)] {
        let input = link_input(&cluster, router, LinkEvent::Message(message));
        cluster.input(router, input);
    }
    cluster.run(1_000);
    (cluster, router, other)
}

/// Returns a pair whose router is lost and cannot be fenced, and its survivor. The log has the
/// watchdog of `far`. `prepare` gets the survivor and the router before the loss.
fn surviving(prepare: impl FnOnce(&mut Cluster, NodeId, NodeId)) -> (Cluster, NodeId) {
    let (mut cluster, router, survivor) = guarded(2);
    prepare(&mut cluster, survivor, router);
    cluster.devices_work = false;
    cluster.power_off(router);
    cluster.view(&[survivor], true);
    cluster.run(2_000);
    (cluster, survivor)
}

fn outputs(cluster: &mut Cluster, node: NodeId, input: Input) -> Vec<Output> {
    let (now, mut out) = (cluster.clocks(), Vec::new());
    cluster.host(node).core.as_mut().unwrap().handle(now, input, &mut out);
    out
}

/// Returns the errand and the grant of each visit that follows from `input`.
fn visits(cluster: &mut Cluster, node: NodeId, input: Input) -> Vec<(Errand, Option<Stamp>)> {
    let visit = |output: Output| {
        let Output::Remote(RemoteOutput::Visit { errand, grant, .. }) = output else { return None };
        Some((errand, grant))
    };
    outputs(cluster, node, input).into_iter().filter_map(visit).collect()
}

#[test]
fn a_member_tells_the_dc_whether_it_reaches_a_remote_node() {
    let (mut cluster, dc, other) = connecting();
    let message = PeerMessage::Remotes(RemoteMessage::Probe { name: "far".into(), survey: 4 });
    let errand = Errand::Probe { asker: dc, survey: 4 };
    let asked = visits(&mut cluster, other, Input::Peer { from: dc, message });
    assert_eq!(asked, [(errand.clone(), None)]);
    let visited = Input::Remote(RemoteInput::Visited { errand, stamp: Some(STAMP) });
    let response = PeerMessage::Remotes(RemoteMessage::Probed { survey: 4, is_reached: true });
    assert!(outputs(&mut cluster, other, visited).iter().any(
        |one| matches!(one, Output::Send { to, message, .. } if *to == dc && *message == response)
    ));
}

#[test]
fn a_member_that_is_listed_as_cut_off_gives_up_at_its_first_failed_attempt() {
    let (mut cluster, _, other) = connecting();
    let endpoint = Endpoint { host: "far".to_owned(), port: 3121 };
    let request = Request::Connect { name: "far".into(), endpoint };
    cluster.input(other, Input::Remote(RemoteInput::Request { id: 1, request }));
    let now = cluster.clocks();
    let controller = &mut cluster.host(other).core.as_mut().unwrap().controller;
    let listed = Changed {
        node: controller.remote_id("far").unwrap(),
        set: None,
        name: pengine::UNREACHABLE_FROM_ATTRIBUTE.to_owned(),
        value: Some(format!("n{other}")),
    };
    controller.handle(now, Event::Attribute(listed), &mut Vec::new());
    let down = link_input(&cluster, other, LinkEvent::Down(LinkError::Silent));
    let response = Response::GaveUp(LinkError::Silent);
    let expected = RemoteOutput::Respond { id: 1, response };
    let sent = outputs(&mut cluster, other, down);
    assert!(sent.iter().any(|one| matches!(one, Output::Remote(one) if *one == expected)));
}

#[test]
fn the_survivor_of_a_pair_extends_leases_before_and_after_it_has_fenced_its_peer() {
    let (mut cluster, survivor) = surviving(|_, _, _| {});
    let (sound, errand) = (|| Input::Remote(RemoteInput::Sound), Errand::Lease("far".into()));
    let is_fed = |cluster: &Cluster| {
        cluster.core(survivor).fencer().guarded_remotes().values().any(|one| one.is_connected)
    };
    assert_eq!(visits(&mut cluster, survivor, sound()), [(errand.clone(), None)]);
    for (stamp, grant) in [(STAMP, Some(STAMP)), (Stamp { boot: BootId(8), ..STAMP }, None)] {
        let visited = RemoteInput::Visited { errand: errand.clone(), stamp: Some(stamp) };
        cluster.input(survivor, Input::Remote(visited));
        cluster.run(1_000);
        assert_eq!(visits(&mut cluster, survivor, sound()), [(errand.clone(), grant)]);
    }
    assert!(is_fed(&cluster), "the peer may extend leases, too");

    continue_alone(&mut cluster, survivor);
    assert!(!is_fed(&cluster), "the peer is off");
    assert!(cluster.core(survivor).bridges_leases(), "it has not connected yet");
    cluster.slow_agents = Some(Vec::new());
    fence(&mut cluster, survivor, "far");
    cluster.run(100);
    assert!(!cluster.core(survivor).bridges_leases(), "the remote node is being fenced");
}

/// Lets the survivor of a pair fence its peer and become the only voter.
fn continue_alone(cluster: &mut Cluster, survivor: NodeId) {
    cluster.devices_work = true;
    for _ in 0..600 {
        if !cluster.core(survivor).is_safe_sole_voter() {
            cluster.run(100);
        }
    }
    cluster.run(1_000);
    assert!(cluster.core(survivor).is_safe_sole_voter());
}

#[test]
fn a_sole_voter_extends_leases_after_a_restart_of_its_daemon() {
    let (mut cluster, survivor) = surviving(|_, _, _| {});
    continue_alone(&mut cluster, survivor);
    cluster.start(survivor, false);
    cluster.view(&[survivor], true);
    cluster.run(2_000);
    assert!(cluster.core(survivor).bridges_leases());
}

#[test]
fn a_sole_voter_extends_no_lease_if_its_peer_runs_an_earlier_version() {
    let (mut cluster, survivor) = surviving(|cluster, survivor, router| {
        let core = cluster.host(survivor).core.as_mut().unwrap();
        core.peers.reports.note(router, &Outcome::done());
    });
    continue_alone(&mut cluster, survivor);
    assert!(!cluster.core(survivor).bridges_leases());
}

#[test]
fn a_survivor_extends_no_lease_if_its_peer_would_not_wait_for_that() {
    let (cluster, survivor) = surviving(|cluster, survivor, router| {
        let core = cluster.host(survivor).core.as_mut().unwrap();
        core.peers.reports.note(router, &Outcome::done());
    });
    assert!(!cluster.core(survivor).bridges_leases(), "the peer runs an earlier version");

    let (mut cluster, survivor) = surviving(|_, _, _| {});
    cluster.view(&[survivor], false);
    assert!(!cluster.core(survivor).bridges_leases(), "it has no quorum");
    cluster.power_off(survivor);
    cluster.start(survivor, false);
    cluster.view(&[survivor], true);
    cluster.run(2_000);
    assert!(!cluster.core(survivor).bridges_leases(), "the peer may have continued alone");
}

#[test]
fn a_router_tells_a_remote_node_without_a_remote_token_which_wait_the_log_has() {
    surviving(|cluster, _, router| {
        assert_eq!(cluster.core(router).remotes.links()["far"].timing.recorded_ms, Some(16_500));
    });
}

#[test]
fn a_router_grants_leases_for_the_longest_token_that_the_recorded_guarantee_allows_for() {
    for (ends_after_ms, remote_token, is_earlier, silent_ms, limit_ms) in [
        (16_500, None, false, 2_000, None),
        (16_500, None, false, 2_001, Some(1_000)),
        (52_500, None, false, 11_001, Some(10_000)),
        (132_500, None, false, 30_000, None),
        (135_500, Some("120s"), false, 2_001, Some(1_000)),
        (135_501, Some("120001ms"), false, 2_001, Some(1_000)),
        (222_500, Some("120s"), false, 31_000, None),
        (132_500, Some("5s"), false, 31_000, None),
        (132_500, Some("120s"), true, 31_000, None),
    ] {
        let (mut cluster, router, _) = guarded_for(2, ends_after_ms, remote_token);
        if is_earlier {
            let input = link_input(&cluster, router, LinkEvent::IgnoresRemoteToken);
            cluster.input(router, input);
        }
        let (core, mut reporter) = (cluster.core(router), SbdReporter::default());
        let view = core.view().number;
        let heard =
            Silence { view, token_ms: 1_000, longest_token_ms: 30_000, all_ms: 0, majority_ms: 0 };
        for ms in (60_000..65_000).step_by(500) {
            reporter.report(Duration::from_millis(ms), core, false, Some(heard));
        }
        let silence = Silence { majority_ms: silent_ms, ..heard };
        reporter.report(Duration::from_secs(65), core, false, Some(silence));
        assert_eq!(reporter.may_grant(), limit_ms.is_none(), "after {silent_ms} ms");
        assert_eq!(reporter.token_limit_ms(), limit_ms, "after {silent_ms} ms");
    }
}

#[test]
fn the_watchdog_of_a_remote_node_limits_the_wait_for_a_vote_on_every_member() {
    let (cluster, router, other) = guarded(2);
    for node in [router, other] {
        assert_eq!(shortest_watchdog_ms(cluster.core(node)), Some(5_000));
    }
}

#[test]
fn a_remote_node_gets_the_longest_token_of_any_member() {
    let (mut cluster, router, _) = guarded(2);
    for token_ms in [30_000, 1_000] {
        cluster.input(router, Input::LongestToken(token_ms));
        cluster.run(500);
        let timing = cluster.core(router).remotes.links()["far"].timing;
        assert_eq!((timing.token_ms, timing.silence_ms), (token_ms, token_ms));
    }
}

#[test]
fn a_survivor_extends_leases_after_a_restart_of_its_daemon() {
    let (mut cluster, survivor) = surviving(|cluster, _, router| {
        // A later entry makes the survivor store that the earlier ones are committed.
        let web = "<primitive id='web' class='ocf' provider='sim' type='Thing'/>";
        cluster.change(router, &format!("<resources>{web}</resources>"));
        cluster.run(1_000);
    });
    cluster.start(survivor, false);
    cluster.view(&[survivor], true);
    cluster.run(2_000);
    assert!(cluster.core(survivor).bridges_leases());
}

#[test]
fn any_member_extends_the_lease_of_a_node_without_a_router_and_reports_that() {
    let (mut cluster, router, _) = guarded(3);
    let rest: Vec<NodeId> = (1..=3).map(NodeId).filter(|node| *node != router).collect();
    assert!(rest.iter().all(|node| !cluster.core(*node).bridges_leases()));
    cluster.devices_work = false;
    cluster.power_off(router);
    cluster.view(&rest, true);
    cluster.run(1_000);
    assert!(rest.iter().all(|node| cluster.core(*node).bridges_leases()));

    let (asker, visitor, errand) = (rest[0], rest[1], Errand::Lease("far".into()));
    let visited = RemoteInput::Visited { errand: errand.clone(), stamp: Some(STAMP) };
    cluster.input(visitor, Input::Remote(visited));
    let made = visits(&mut cluster, visitor, Input::Remote(RemoteInput::Sound));
    assert_eq!(made, [(errand, Some(STAMP))]);

    let query = FeedQuery { by: Incarnation(1), at: Monotonic(9) };
    let message = PeerMessage::Remotes(RemoteMessage::FeedsWanted(query));
    let (by, ages_ms) = (cluster.core(visitor).settings().incarnation, [("far".into(), 0)].into());
    let response = PeerMessage::Remotes(RemoteMessage::Feeds { query, by, ages_ms });
    let sent = outputs(&mut cluster, visitor, Input::Peer { from: asker, message });
    assert!(sent.iter().any(
        |one| matches!(one, Output::Send { to, message, .. } if *to == asker && *message == response)
    ));
}

/// Makes an operator on the node `at` request the fencing of `target`.
fn fence(cluster: &mut Cluster, at: NodeId, target: &str) {
    let params = FenceParams {
        target: target.to_owned(),
        action: stonithd::core::Action::Reboot,
        timeout_ms: 0,
        delay_ms: Some(0),
        tolerance_ms: 0,
    };
    cluster.act(at, Action::Fence(params));
}

/// Returns three nodes whose router is lost, a node that is fencing `far`, and a node that has just
/// extended the lease of `far`. No fence device works.
fn fencing_after_a_visit() -> (Cluster, NodeId, NodeId) {
    let (mut cluster, router, _) = guarded(3);
    let mut rest: Vec<NodeId> = (1..=3).map(NodeId).filter(|node| *node != router).collect();
    cluster.devices_work = false;
    cluster.power_off(router);
    cluster.view(&rest, true);
    cluster.run(1_000);
    rest.sort_by_key(|node| cluster.core(*node).dc() != Some(*node));
    let (fencer, visitor, errand) = (rest[0], rest[1], Errand::Lease("far".into()));
    let visited = RemoteInput::Visited { errand: errand.clone(), stamp: Some(STAMP) };
    cluster.input(visitor, Input::Remote(visited));
    let made = visits(&mut cluster, visitor, Input::Remote(RemoteInput::Sound));
    assert_eq!(made, [(errand, Some(STAMP))]);
    fence(&mut cluster, fencer, "far");
    (cluster, fencer, visitor)
}

fn counts_as_off(cluster: &Cluster, fencer: NodeId) -> bool {
    let records = cluster.core(fencer).fencer().records();
    records.iter().any(|one| one.request.target.name == "far" && one.state == State::Done)
}

#[test]
fn a_remote_node_is_off_a_whole_wait_after_the_last_grant_of_another_member() {
    let (mut cluster, fencer, visitor) = fencing_after_a_visit();
    cluster.run(16_400);
    assert!(!cluster.core(visitor).bridges_leases(), "it knows of the fencing");
    assert!(!counts_as_off(&cluster, fencer));
    cluster.run(5_000);
    assert!(counts_as_off(&cluster, fencer), "{:?}", cluster.core(fencer).fencer().records());
}

#[test]
fn a_remote_node_is_not_off_before_every_member_has_responded() {
    let (mut cluster, fencer, visitor) = fencing_after_a_visit();
    cluster.run(16_000);
    cluster.held.insert((visitor, fencer));
    cluster.run(2_000);
    assert!(!counts_as_off(&cluster, fencer));
    cluster.held.clear();
    cluster.run(5_000);
    assert!(counts_as_off(&cluster, fencer), "{:?}", cluster.core(fencer).fencer().records());
}

#[test]
fn a_fencer_with_a_stale_log_asks_a_member_whose_boot_it_does_not_know() {
    let (mut cluster, dc, stale) = guarded(3);
    let all = [1, 2, 3].map(NodeId);
    let rebooted = all.into_iter().find(|node| ![dc, stale].contains(node)).unwrap();
    cluster.devices_work = false;
    cluster.held.insert((dc, stale));
    cluster.power_off(rebooted);
    cluster.start(rebooted, false);
    cluster.view(&all, true);
    fence(&mut cluster, stale, "far");
    cluster.run(400);
    cluster.held.insert((stale, rebooted));
    cluster.run(400);
    let sent = cluster.in_flight(stale, rebooted);
    assert!(
        sent.iter().any(|one| matches!(one, PeerMessage::Remotes(RemoteMessage::FeedsWanted(_))))
    );
}

#[test]
fn the_other_members_extend_a_lease_during_a_slow_fencing_of_the_router() {
    let (mut cluster, router, other) = guarded(3);
    assert!(!cluster.core(other).bridges_leases());
    cluster.slow_agents = Some(Vec::new());
    fence(&mut cluster, other, &format!("n{router}"));
    cluster.run(500);
    assert!(cluster.core(other).bridges_leases());
}

/// Returns four nodes of which two are left and cannot fence the others, those two, and the lost router.
/// The record of the watchdog is the last entry, so no node has stored that it is committed.
fn guarded_half() -> (Cluster, Vec<NodeId>, NodeId) {
    let (mut cluster, router, _) = guarded(4);
    let mut half: Vec<NodeId> = (1..=4).map(NodeId).filter(|node| *node != router).collect();
    cluster.devices_work = false;
    for lost in [router, half.pop().unwrap()] {
        cluster.power_off(lost);
    }
    cluster.view(&half, true);
    cluster.run(2_000);
    (cluster, half, router)
}

#[test]
fn a_half_extends_leases_after_a_restart_of_the_daemon_of_its_coordinator() {
    let (mut cluster, half, _) = guarded_half();
    let coordinator = cluster.core(half[0]).first_survivor().unwrap();
    assert!(half.iter().all(|node| cluster.core(*node).bridges_leases()));
    cluster.start(coordinator, false);
    cluster.view(&half, true);
    cluster.run(2_000);
    assert!(half.iter().any(|node| cluster.core(*node).bridges_leases()));
}

/// Returns `true` if two of four nodes extend leases after both have restarted their daemons, while
/// the others cannot be fenced. Before each restart, `prepare` gets that node and a lost one.
fn bridges_after_restarts(prepare: impl Fn(&mut Cluster, NodeId, NodeId)) -> bool {
    let (mut cluster, half, router) = guarded_half();
    for node in &half {
        prepare(&mut cluster, *node, router);
        cluster.start(*node, false);
        cluster.view(&half, true);
        cluster.run(1_000);
    }
    cluster.run(1_000);
    half.iter().any(|node| cluster.core(*node).bridges_leases())
}

#[test]
fn a_half_extends_leases_after_a_restart_of_all_its_daemons() {
    assert!(bridges_after_restarts(|_, _, _| {}));
}

#[test]
fn a_half_extends_no_lease_after_a_reboot_of_all_its_nodes() {
    assert!(!bridges_after_restarts(|cluster, node, _| cluster.power_off(node)));
}

#[test]
fn a_daemon_passes_on_no_right_to_extend_leases_if_a_voter_runs_an_earlier_version() {
    assert!(!bridges_after_restarts(|cluster, node, lost| {
        let core = cluster.host(node).core.as_mut().unwrap();
        core.peers.reports.note(lost, &Outcome::done());
        cluster.input(node, Input::Tick);
    }));
}

#[test]
fn a_daemon_that_leaves_passes_on_no_right_to_extend_leases() {
    let (mut cluster, _, node) = guarded(4);
    assert!(cluster.host(node).met.contains(r#""may_bridge":true"#));
    cluster.act(node, Action::Leave { all: false });
    cluster.run(3_000);
    assert!(cluster.host(node).met.contains(r#""may_bridge":false"#));
}
