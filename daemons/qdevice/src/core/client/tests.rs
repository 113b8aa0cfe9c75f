//! Tests the client against scripted messages of the server.

use corosync_conf::DeviceSettings;
use model::NodeId;
use model::quorum_device::{
    DeviceAlgorithm, FailedHeuristic, HeuristicFailure, HeuristicsMode, HeuristicsResult,
};

use super::*;
use crate::core::{InitReply, NodeList};

use DeviceVote::{Denied, Granted, Unreachable};

fn settings(change: impl FnOnce(&mut Settings)) -> Settings {
    let mut settings = Settings {
        cluster: "c".into(),
        me: NodeId(1),
        nodes: vec![NodeId(1), NodeId(2)],
        config_version: 0,
        token_ms: 1_000,
        device: DeviceSettings { host: "q".into(), ..DeviceSettings::default() },
        watchdog_ms: None,
    };
    change(&mut settings);
    settings
}

fn lms(settings: &mut Settings) {
    settings.device.algorithm = DeviceAlgorithm::LastManStanding;
}

fn with_heuristics(settings: &mut Settings) {
    settings.device.heuristics.mode = HeuristicsMode::On;
}

/// A client with a scripted server that responds at once.
struct Bench {
    client: Client,
    now: Monotonic,
    /// All effects with their times.
    effects: Vec<(u64, Effect)>,
    /// The number of effects that the server has seen.
    served: usize,
    is_up: bool,
    /// `true` if the server is older than 3.0.1.
    is_outdated: bool,
    /// The server's reply to a view.
    vote: Vote,
    ring: RingId,
}

impl Bench {
    fn new(settings: Settings) -> Self {
        let mut bench = Self {
            client: Client::new(),
            now: Monotonic(0),
            effects: Vec::new(),
            served: 0,
            is_up: true,
            is_outdated: false,
            vote: Vote::Ack,
            ring: RingId { node: 0, seq: 0 },
        };
        bench.event(Event::Configure(Some(settings)));
        bench
    }

    /// Returns a client that has had the vote for the whole pair for ten seconds.
    fn connected(change: impl FnOnce(&mut Settings)) -> Self {
        let mut bench = Self::new(settings(change));
        bench.ask(1, &[1, 2]);
        bench.run(10_000);
        assert_eq!(bench.answers(), [(0, 1, Granted)]);
        bench.forget();
        bench
    }

    fn forget(&mut self) {
        self.effects.clear();
        self.served = 0;
    }

    fn event(&mut self, event: Event) {
        let mut out = Vec::new();
        self.client.handle(self.now, event, &mut out);
        self.effects.extend(out.into_iter().map(|effect| (self.now.0, effect)));
        while let Some((_, effect)) = self.effects.get(self.served).cloned() {
            self.served += 1;
            if let Some(event) = self.response(effect).filter(|_| self.is_up) {
                self.event(event);
            }
        }
    }

    fn response(&mut self, effect: Effect) -> Option<Event> {
        let message = match effect {
            Effect::Connect => return Some(Event::Connected),
            Effect::StartTls { .. } => return Some(Event::Secured),
            Effect::Send(message) => message,
            _ => return None,
        };
        Some(Event::Received(match message {
            ClientMessage::Preinit { seq, .. } => ServerMessage::PreinitReply {
                seq,
                tls: DeviceTls::On,
                client_certificate_required: true,
            },
            ClientMessage::Init { seq, ring, .. } => {
                self.ring = ring;
                let (has_heuristics, has_keep_active_partition) = (true, !self.is_outdated);
                let reply =
                    InitReply { seq, error: None, has_heuristics, has_keep_active_partition };
                ServerMessage::InitReply(reply)
            }
            ClientMessage::SetOption { seq, heartbeat_ms, .. } => {
                ServerMessage::SetOptionReply { seq, heartbeat_ms }
            }
            ClientMessage::Echo { seq } => ServerMessage::EchoReply { seq },
            ClientMessage::NodeList { seq, list: NodeList::Membership { ring, .. } } => {
                self.ring = ring;
                ServerMessage::NodeListReply { seq, ring, vote: self.vote }
            }
            ClientMessage::NodeList { seq, .. } => {
                ServerMessage::NodeListReply { seq, ring: self.ring, vote: Vote::AskLater }
            }
            ClientMessage::AskForVote { seq } => {
                ServerMessage::AskForVoteReply { seq, ring: self.ring, vote: self.vote }
            }
            ClientMessage::HeuristicsChange { seq, .. } => {
                ServerMessage::HeuristicsChangeReply { seq, ring: self.ring, vote: Vote::NoChange }
            }
            ClientMessage::StartTls { .. } | ClientMessage::VoteInfoReply { .. } => return None,
        }))
    }

    fn ask(&mut self, view: u64, members: &[u32]) {
        let members = members.iter().copied().map(NodeId).collect();
        self.event(Event::Question(DeviceQuestion { view, members }));
    }

    fn tell(&mut self, view: u64, vote: Vote) {
        let ring = RingId { node: 1, seq: view };
        self.event(Event::Received(ServerMessage::VoteInfo { seq: 1, ring, vote }));
    }

    fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        while let Some(deadline) = self.client.deadline().filter(|at| *at <= end) {
            assert!(deadline > self.now, "the deadline does not advance");
            self.now = deadline;
            self.event(Event::Tick);
        }
        self.now = end;
    }

    fn finish_heuristics(&mut self, passes: bool) {
        let run = self.effects.iter().rev().find_map(|(_, effect)| match effect {
            Effect::RunHeuristics { run, .. } => Some(*run),
            _ => None,
        });
        let failure =
            FailedHeuristic { name: "a".into(), cause: HeuristicFailure::Exited { code: 1 } };
        let failed = if passes { Vec::new() } else { vec![failure] };
        self.event(Event::Heuristics { run: run.expect("a run"), failed });
    }

    /// Returns the time, the view and the vote of each answer.
    fn answers(&self) -> Vec<(u64, u64, DeviceVote)> {
        let answer = |(at, effect): &(u64, Effect)| match effect {
            Effect::Answer(answer) => Some((*at, answer.view, answer.vote)),
            _ => None,
        };
        self.effects.iter().filter_map(answer).collect()
    }

    fn times(&self, is_wanted: impl Fn(&Effect) -> bool) -> Vec<u64> {
        self.effects.iter().filter(|(_, effect)| is_wanted(effect)).map(|(at, _)| *at).collect()
    }

    fn position(&self, is_wanted: impl Fn(&Effect) -> bool) -> usize {
        self.effects.iter().position(|(_, effect)| is_wanted(effect)).expect("the effect")
    }

    fn status(&self) -> DeviceStatus {
        self.client.status(|_| WallTime(0)).expect("a device")
    }
}

fn is_echo(effect: &Effect) -> bool {
    matches!(effect, Effect::Send(ClientMessage::Echo { .. }))
}

fn is_view(effect: &Effect) -> bool {
    matches!(
        effect,
        Effect::Send(ClientMessage::NodeList { list: NodeList::Membership { .. }, .. })
    )
}

#[test]
fn only_the_first_attempt_delays_an_answer_and_retries_are_reported_once() {
    let mut bench = Bench::new(settings(|_| {}));
    bench.is_up = false;
    bench.ask(1, &[1]);
    bench.run(20_000);
    bench.ask(2, &[1, 2]);
    assert_eq!(bench.answers(), [(3_000, 1, Unreachable), (20_000, 2, Unreachable)]);
    assert_eq!(bench.times(|e| *e == Effect::Connect), [0, 3_200, 6_600, 10_400, 15_000, 20_000]);
    assert_eq!(bench.times(|e| matches!(e, Effect::Notify(_))), [3_000]);
}

#[test]
fn the_vote_ends_before_the_server_can_drop_the_client() {
    for token_ms in [1_000, 3_000] {
        let mut bench = Bench::connected(|settings| settings.token_ms = token_ms);
        bench.ask(2, &[1]);
        bench.is_up = false;
        let (_, lease_end) = bench.client.lease().expect("a grant");
        bench.run(5_000);
        assert_eq!((bench.answers()[1].0, bench.client.lease()), (lease_end.0, None));
        let drop_at = 10_000 + bench.status().heartbeat_ms * 3 / 2;
        assert_eq!(bench.answers(), [(10_000, 2, Granted), (drop_at - 40, 2, Unreachable)]);
        let lost = bench.position(|e| matches!(e, Effect::Answer(a) if a.vote == Unreachable));
        assert!(lost < bench.position(|e| *e == Effect::Close));
    }
}

#[test]
fn the_vote_of_an_outdated_server_ends_before_its_earliest_drop() {
    for (held_ms, heartbeat_ms) in [(5_000, 1_000), (70_000, 8_000)] {
        let mut bench = Bench::new(settings(|_| {}));
        bench.is_outdated = true;
        bench.ask(1, &[1, 2]);
        bench.run(10_000);
        bench.ask(2, &[1]);
        bench.run(held_ms);
        assert_eq!(bench.answers(), [(0, 1, Granted), (10_000, 2, Granted)]);
        let status = bench.status();
        assert_eq!((status.outdated, status.heartbeat_ms), (true, heartbeat_ms));
        let last_sent = *bench.times(is_echo).last().expect("an echo");
        bench.is_up = false;
        bench.run(20_000);
        assert_eq!(bench.answers()[2], (last_sent + heartbeat_ms * 6 / 5 - 40, 2, Unreachable));
    }
    assert!(!Bench::connected(|_| {}).status().outdated);
}

#[test]
fn a_late_reply_extends_the_lease_only_from_the_time_of_its_request() {
    let mut bench = Bench::connected(|_| {});
    bench.ask(2, &[1]);
    bench.is_up = false;
    bench.run(1_400);
    let (sent_at, echo) = bench.effects[bench.position(is_echo)].clone();
    let reply = bench.response(echo).expect("a reply");
    bench.event(reply);
    bench.run(2_000);
    assert_eq!(bench.answers().last(), Some(&(sent_at + 1_460, 2, Unreachable)));
}

#[test]
fn a_grant_that_is_read_after_a_pause_does_not_count() {
    let mut bench = Bench::connected(|_| {});
    bench.vote = Vote::WaitForReply;
    bench.ask(2, &[1]);
    bench.now = bench.now + 2_000;
    bench.tell(2, Vote::Ack);
    assert_eq!(bench.answers(), [(12_000, 2, Unreachable)]);
}

#[test]
fn a_denial_reaches_membership_before_its_confirmation_even_for_an_earlier_view() {
    for has_new_view in [false, true] {
        let mut bench = Bench::connected(|_| {});
        bench.vote = Vote::WaitForReply;
        if has_new_view {
            bench.ask(2, &[1]);
        }
        bench.tell(1, Vote::Nack);
        let denied = bench.position(|e| matches!(e, Effect::Answer(a) if a.vote == Denied));
        let confirmed = |e: &Effect| matches!(e, Effect::Send(ClientMessage::VoteInfoReply { .. }));
        assert!(denied < bench.position(confirmed));
    }
}

#[test]
fn a_grant_for_an_earlier_view_is_ignored() {
    let mut bench = Bench::connected(|_| {});
    bench.vote = Vote::WaitForReply;
    bench.ask(2, &[1]);
    bench.tell(1, Vote::Ack);
    assert_eq!(bench.answers(), []);
    bench.tell(2, Vote::Ack);
    assert_eq!(bench.answers(), [(10_000, 2, Granted)]);
}

#[test]
fn after_a_restart_of_the_server_a_half_waits_for_the_lease_of_the_other_half() {
    for (members, granted_at) in [(&[1][..], 11_700), (&[1, 2], 10_200)] {
        let mut bench = Bench::connected(|_| {});
        bench.ask(2, members);
        bench.event(Event::Failed(DeviceFailure::Closed));
        bench.run(5_000);
        assert_eq!(bench.answers()[1..], [(10_000, 2, Unreachable), (granted_at, 2, Granted)]);
    }
}

#[test]
fn echoes_are_rare_only_if_they_would_delay_a_failover() {
    for (token_ms, members, heartbeat_ms, period_ms) in [
        (1_000, &[1, 2][..], 1_000, 1_200),
        (1_000, &[1], 1_000, 300),
        (3_000, &[1, 2], 1_933, 579),
    ] {
        let mut bench = Bench::connected(|settings| settings.token_ms = token_ms);
        bench.ask(2, members);
        bench.run(3_000);
        assert_eq!(bench.status().heartbeat_ms, heartbeat_ms);
        assert_eq!(bench.times(is_echo)[..2], [10_000 + period_ms, 10_000 + 2 * period_ms]);
    }
    let configured = Bench::connected(|settings| settings.device.timeout_ms = Some(10_000));
    assert_eq!(configured.status().heartbeat_ms, 8_000);
}

#[test]
fn a_lasting_half_lengthens_its_lease_until_the_other_half_returns() {
    let mut bench = Bench::connected(|_| {});
    bench.ask(2, &[1]);
    bench.run(59_000);
    assert_eq!(bench.status().heartbeat_ms, 1_000);
    bench.run(10_000);
    assert_eq!(bench.status().heartbeat_ms, 8_000);
    // The shorter lease applies although the server's confirmation is lost.
    bench.is_up = false;
    bench.ask(3, &[1, 2]);
    bench.run(2_000);
    assert_eq!(bench.answers(), [(10_000, 2, Granted), (80_460, 3, Unreachable)]);
}

#[test]
fn lms_polls_while_it_waits_and_asks_as_a_new_client_after_a_denial() {
    let is_poll = |e: &Effect| matches!(e, Effect::Send(ClientMessage::AskForVote { .. }));
    let mut bench = Bench::connected(lms);
    bench.vote = Vote::WaitForReply;
    bench.ask(2, &[1]);
    bench.run(100);
    bench.vote = Vote::Nack;
    bench.run(5_000);
    bench.vote = Vote::Ack;
    bench.run(5_000);
    assert_eq!(bench.times(is_poll), [10_040, 10_080, 10_120]);
    assert_eq!(bench.times(|e| *e == Effect::Connect), [12_120, 14_120, 16_120]);
    assert_eq!(bench.answers(), [(10_120, 2, Denied), (16_120, 2, Granted)]);
    assert_eq!(bench.times(|e| matches!(e, Effect::Notify(_))), [10_120, 16_120]);
}

#[test]
fn a_client_that_lms_denied_reports_a_new_view_on_a_new_connection() {
    let mut bench = Bench::connected(lms);
    bench.vote = Vote::Nack;
    bench.ask(2, &[1]);
    bench.forget();
    bench.ask(3, &[1, 2]);
    assert!(bench.position(|e| *e == Effect::Close) < bench.position(is_view));
    assert_eq!(bench.answers(), [(10_000, 3, Denied)]);
}

#[test]
fn a_view_waits_for_its_heuristics_and_only_a_changed_result_is_sent() {
    let mut bench = Bench::new(settings(with_heuristics));
    bench.ask(1, &[1, 2]);
    bench.run(4_000);
    assert_eq!(bench.times(|e| matches!(e, Effect::Send(ClientMessage::Init { .. }))), [0; 0]);
    bench.finish_heuristics(true);
    for passes in [true, false] {
        bench.run(30_000);
        bench.finish_heuristics(passes);
    }
    let result = HeuristicsResult::Fail;
    let is_change = |e: &Effect| matches!(e, Effect::Send(ClientMessage::HeuristicsChange { .. }));
    assert_eq!(bench.times(is_change), [64_000]);
    assert_eq!(bench.status().heuristics.regular, Some(result));

    bench.ask(2, &[1]);
    bench.event(Event::Heuristics { run: 1, failed: Vec::new() });
    bench.run(4_000);
    bench.finish_heuristics(false);
    assert_eq!(bench.times(is_view), [4_000, 68_000]);
}

#[test]
fn tls_is_used_or_refused_as_both_sides_demand() {
    use DeviceTls::{Off, On, Required};
    for (wanted, offered, uses_tls, failure) in [
        (On, Off, false, None),
        (On, Required, true, None),
        (Off, On, false, None),
        (Off, Required, false, Some(DeviceFailure::TlsRequiredByServer)),
        (Required, Off, false, Some(DeviceFailure::TlsNotOffered)),
    ] {
        let mut bench = Bench::new(settings(|settings| settings.device.tls = wanted));
        bench.is_up = false;
        bench.ask(1, &[1]);
        bench.event(Event::Connected);
        let (seq, client_certificate_required) = (1, true);
        let reply = ServerMessage::PreinitReply { seq, tls: offered, client_certificate_required };
        bench.event(Event::Received(reply));
        let started = bench.times(|e| matches!(e, Effect::StartTls { .. }));
        assert_eq!((!started.is_empty(), bench.status().failure), (uses_tls, failure));
    }
}

#[test]
fn an_error_or_an_unrequested_reply_ends_the_connection() {
    let code = ServerError::INTERNAL;
    for (message, failure) in [
        (ServerMessage::Error { seq: None, code }, DeviceFailure::Server { code }),
        (ServerMessage::EchoReply { seq: 999 }, out_of_order()),
    ] {
        let mut bench = Bench::connected(|_| {});
        bench.event(Event::Received(message));
        assert_eq!(bench.answers(), [(10_000, 1, Unreachable)]);
        assert_eq!(bench.status().failure, Some(failure));
        bench.run(200);
        assert_eq!(bench.status().failure, None);
    }
}

#[test]
fn a_reload_keeps_the_connection_unless_the_server_or_its_rules_change() {
    let mut bench = Bench::connected(|_| {});
    bench.event(Event::Configure(Some(settings(|settings| settings.nodes.push(NodeId(3))))));
    let list = |e: &Effect| matches!(e, Effect::Send(ClientMessage::NodeList { .. }));
    assert_eq!((bench.times(list).len(), bench.answers()), (1, vec![]));
    bench.event(Event::Configure(Some(settings(lms))));
    assert_eq!(bench.answers(), [(10_000, 1, Unreachable), (10_000, 1, Granted)]);
    bench.forget();
    bench.event(Event::Configure(None));
    assert_eq!((&bench.effects, bench.client.deadline()), (&vec![(10_000, Effect::Close)], None));
    bench.event(Event::Configure(Some(settings(|_| {}))));
    assert_eq!(bench.answers(), [(10_000, 1, Granted)]);
}

#[test]
fn invalid_settings_give_no_vote_and_no_connection() {
    let mut bench = Bench::new(settings(|settings| settings.device.error = Some("bad".into())));
    bench.ask(1, &[1]);
    assert_eq!((bench.answers(), bench.client.deadline()), (vec![(0, 1, Unreachable)], None));
    assert_eq!(bench.times(|e| *e == Effect::Connect), [0; 0]);
}

#[test]
fn a_node_without_heartbeats_closes_the_connection_and_stays_away() {
    let mut bench = Bench::connected(|_| {});
    bench.event(Event::Suspend(true));
    bench.ask(2, &[1]);
    bench.event(Event::Configure(Some(settings(lms))));
    bench.run(10_000);
    bench.event(Event::Suspend(false));
    bench.run(2_000);
    assert_eq!(bench.times(|e| *e == Effect::Close), [10_000]);
    assert_eq!(bench.times(|e| *e == Effect::Connect), [20_000]);
    assert_eq!(
        bench.answers(),
        [(10_000, 1, Unreachable), (10_000, 2, Unreachable), (21_500, 2, Granted)]
    );
}

#[test]
fn with_a_watchdog_the_drop_and_the_heuristics_take_half_of_its_timeout_at_most() {
    let slow = settings(|settings| {
        with_heuristics(settings);
        settings.device.timeout_ms = Some(10_000);
    });
    let mut bench = Bench::new(slow.with_watchdog(6_000));
    bench.ask(1, &[1, 2]);
    assert_eq!(bench.effects[0].1, Effect::RunHeuristics { run: 1, timeout_ms: 3_000 });
    assert_eq!(bench.status().heartbeat_ms, 2_000);
}

#[test]
fn with_a_watchdog_a_long_token_delays_the_drop_only_where_no_survivor_can_wait_for_it() {
    for timeout_ms in [None, Some(10_000)] {
        let slow = settings(|settings| {
            (settings.token_ms, settings.device.timeout_ms) = (30_000, timeout_ms);
        });
        assert_eq!(slow.heartbeat_ms(), 8_000);
        let guarded = slow.with_watchdog(6_000);
        assert_eq!((guarded.heartbeat_ms(), guarded.long_heartbeat_ms()), (2_000, 8_000));
    }
}

#[test]
fn a_partition_that_changes_while_lms_decides_asks_on_a_new_connection() {
    let mut bench = Bench::new(settings(|settings| {
        lms(settings);
        settings.nodes = (1..=4).map(NodeId).collect();
    }));
    bench.ask(1, &[1, 2, 3, 4]);
    bench.run(10_000);
    bench.vote = Vote::WaitForReply;
    bench.ask(2, &[1]);
    assert_eq!(bench.times(|e| *e == Effect::Close), [0; 0]);
    bench.forget();
    bench.vote = Vote::Ack;
    bench.ask(3, &[1, 3]);
    assert!(bench.position(|e| *e == Effect::Close) < bench.position(is_view));
    assert_eq!(bench.answers(), [(10_000, 3, Denied), (10_000, 3, Granted)]);
}

#[test]
fn with_only_watchdogs_a_new_holder_gives_the_lms_vote_up_to_a_better_rival() {
    let cases = [
        (4, true, 500, true),
        (4, true, 1_600, false),
        (4, false, 500, false),
        (2, true, 500, false),
    ];
    for (nodes, has_watchdog, rival_after_ms, gives_up) in cases {
        let mut bench = Bench::new(settings(|settings| {
            lms(settings);
            settings.nodes = (1..=nodes).map(NodeId).collect();
            settings.watchdog_ms = has_watchdog.then_some(3_000);
        }));
        bench.ask(1, &Vec::from_iter(1..=nodes));
        bench.run(10_000);
        bench.ask(2, &[1]);
        bench.run(rival_after_ms);
        bench.vote = Vote::Nack;
        bench.run(100);
        let last = bench.answers().last().map(|(_, view, vote)| (*view, *vote));
        assert_eq!(last, Some((2, if gives_up { Denied } else { Granted })));
    }
}

#[test]
fn with_only_watchdogs_a_client_asks_anew_only_when_a_holder_has_ended_its_check() {
    for (vote, closed_at) in [(Vote::WaitForReply, 13_000), (Vote::Nack, 14_000)] {
        let mut bench = Bench::new(settings(|settings| {
            lms(settings);
            settings.nodes = (1..=4).map(NodeId).collect();
            settings.watchdog_ms = Some(6_000);
        }));
        bench.ask(1, &[1, 2, 3, 4]);
        bench.run(10_000);
        bench.vote = vote;
        bench.ask(2, &[1, 3]);
        bench.run(4_500);
        assert_eq!(bench.times(|e| *e == Effect::Close), [closed_at]);
    }
}
