//! One connection from its init message on: the requests in flight and the lease.
//!
//! The server drops a client 1.5 heartbeat intervals after the last message that it received, and
//! may then vote for another partition. A reply proves that the server received the request, which
//! was not before the request was sent. The lease therefore counts from the sending of the last
//! answered request. A server older than 3.0.1 can drop a client after 1.2 intervals, and gets a
//! lease of that length.

use std::collections::VecDeque;

use model::quorum_device::{DeviceQuestion, HeuristicsResult};
use model::{Monotonic, NodeId};

use super::event::Effect;
use super::message::{ClientMessage, InitReply, NodeList, RingId};
use super::settings::{Settings, drop_ms, outdated_drop_ms};

/// The time by which the lease ends before the server's timeout, so that membership learns of it
/// first.
const LEASE_MARGIN_MS: u64 = 40;

/// The time between two requests for the vote while `lms` waits for other nodes. On its own, the
/// server decides again only every quarter of a heartbeat interval.
const POLL_MS: u64 = 40;

/// The time for which a partition holds the vote before it lengthens the heartbeat interval. A
/// restarted server knows nothing of the lease, so the lease stays short while fencing is likely.
const LENGTHEN_AFTER_MS: u64 = 60_000;

/// A request without a reply.
#[derive(Clone, Copy, Debug)]
struct Request {
    seq: u32,
    sent_at: Monotonic,
    /// The end of the lease once the reply has arrived.
    lease_end: Monotonic,
}

/// The server's decision on the view that it was last told.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Decision {
    Open,
    Granted { since: Monotonic },
    Denied { since: Monotonic },
}

#[derive(Clone, Debug)]
pub(super) struct Session {
    seq: u32,
    requests: VecDeque<Request>,
    last_sent: Monotonic,
    /// The heartbeat interval from which the lease of the last request was computed.
    last_sent_heartbeat_ms: u64,
    /// The recent maximum of the round-trip time.
    round_trip_ms: u64,
    pub(super) lease_end: Monotonic,
    /// The server's reply to the init message.
    pub(super) accepted: Option<InitReply>,
    /// The heartbeat interval that was last requested.
    requested_ms: u64,
    /// The shortest heartbeat interval that the server may be using.
    pub(super) heartbeat_ms: u64,
    /// The unanswered request that changes the heartbeat interval.
    heartbeat_request: Option<u32>,
    /// `true` if the server has refused the long heartbeat interval.
    is_long_refused: bool,
    keep_active_partition: Option<bool>,
    configured: Option<(u64, Vec<NodeId>)>,
    /// The view that the server was last told.
    pub(super) ring: Option<RingId>,
    /// The number of members in that view.
    members: usize,
    /// The time at which that view was sent.
    asked_at: Monotonic,
    heuristics: Option<HeuristicsResult>,
    pub(super) decision: Decision,
}

impl Session {
    /// Sends the init message. `seq` is the last number used on this connection.
    pub(super) fn start(
        now: Monotonic,
        seq: u32,
        settings: &Settings,
        question: &DeviceQuestion,
        out: &mut Vec<Effect>,
    ) -> Self {
        let heartbeat_ms = settings.heartbeat_ms();
        let mut session = Self {
            seq,
            requests: VecDeque::new(),
            last_sent: now,
            last_sent_heartbeat_ms: heartbeat_ms,
            round_trip_ms: 0,
            lease_end: lease_end(now, drop_ms(heartbeat_ms)),
            accepted: None,
            requested_ms: heartbeat_ms,
            heartbeat_ms,
            heartbeat_request: None,
            is_long_refused: false,
            keep_active_partition: None,
            configured: None,
            ring: None,
            members: 0,
            asked_at: now,
            heuristics: None,
            decision: Decision::Open,
        };
        session.request(now, out, |seq| settings.init_message(seq, RingId::of(question)));
        session
    }

    /// Records the server's reply to the init message, which is the only request so far.
    pub(super) fn accept(&mut self, reply: InitReply) {
        self.accepted = Some(reply);
        self.limit_lease(self.last_sent);
    }

    /// Returns `true` if the server has shown that it is older than 3.0.1.
    pub(super) fn is_outdated(&self) -> bool {
        self.accepted.as_ref().is_some_and(InitReply::is_outdated)
    }

    /// Returns the shortest silence after which this server drops a client.
    fn drop_ms(&self, heartbeat_ms: u64) -> u64 {
        if self.is_outdated() { outdated_drop_ms(heartbeat_ms) } else { drop_ms(heartbeat_ms) }
    }

    fn request(
        &mut self,
        now: Monotonic,
        out: &mut Vec<Effect>,
        message: impl FnOnce(u32) -> ClientMessage,
    ) {
        self.seq = self.seq.wrapping_add(1);
        (self.last_sent, self.last_sent_heartbeat_ms) = (now, self.heartbeat_ms);
        let lease_end = lease_end(now, self.drop_ms(self.heartbeat_ms));
        self.requests.push_back(Request { seq: self.seq, sent_at: now, lease_end });
        out.push(Effect::Send(message(self.seq)));
    }

    /// Extends the lease for a reply. Returns `false` unless `seq` is the oldest open request.
    pub(super) fn on_reply(&mut self, now: Monotonic, seq: u32) -> bool {
        if self.requests.front().is_none_or(|request| request.seq != seq) {
            return false;
        }
        let Some(request) = self.requests.pop_front() else { return false };
        self.lease_end = request.lease_end;
        self.round_trip_ms = now.since(request.sent_at).max(self.round_trip_ms * 7 / 8);
        true
    }

    /// Applies the heartbeat interval that the server confirms for request `seq`.
    pub(super) fn on_option(&mut self, now: Monotonic, seq: u32, confirmed_ms: Option<u32>) {
        if self.heartbeat_request.take_if(|request| *request == seq).is_some() {
            let confirmed_ms = confirmed_ms.map_or(self.heartbeat_ms, u64::from);
            self.heartbeat_ms = confirmed_ms.min(self.requested_ms);
            self.limit_lease(now);
        }
    }

    /// Returns `true` if request `seq` asked for a longer heartbeat interval, without which the
    /// session can go on.
    pub(super) fn on_refused_interval(&mut self, now: Monotonic, seq: u32) -> bool {
        let is_longer =
            self.heartbeat_request == Some(seq) && self.requested_ms > self.heartbeat_ms;
        if !is_longer || self.is_long_refused || !self.on_reply(now, seq) {
            return false;
        }
        self.heartbeat_request = None;
        self.requested_ms = self.heartbeat_ms;
        self.is_long_refused = true;
        true
    }

    fn limit_lease(&mut self, now: Monotonic) {
        let limit = lease_end(now, self.drop_ms(self.heartbeat_ms));
        self.lease_end = self.lease_end.min(limit);
        for request in &mut self.requests {
            request.lease_end = request.lease_end.min(limit);
        }
    }

    /// Tells the server the options and the nodes, if they have changed.
    pub(super) fn send_settings(
        &mut self,
        now: Monotonic,
        settings: &Settings,
        question: &DeviceQuestion,
        out: &mut Vec<Effect>,
    ) {
        let has_lasted = |since| now >= since + LENGTHEN_AFTER_MS;
        let is_long = !self.is_long_refused
            && self.ring == Some(RingId::of(question))
            && settings.is_smallest_partition(question.members.len())
            && matches!(self.decision, Decision::Granted { since } if has_lasted(since));
        let wanted_ms =
            if is_long { settings.long_heartbeat_ms() } else { settings.heartbeat_ms() };
        if wanted_ms != self.requested_ms {
            self.requested_ms = wanted_ms;
            self.heartbeat_ms = self.heartbeat_ms.min(wanted_ms);
            self.limit_lease(now);
            self.request(now, out, |seq| ClientMessage::SetOption {
                seq,
                heartbeat_ms: Some(on_wire(wanted_ms)),
                keep_active_partition: None,
            });
            self.heartbeat_request = Some(self.seq);
        }
        let keep_active_partition = Some(settings.device.keep_active_partition);
        let is_known = self.accepted.as_ref().is_some_and(|init| init.has_keep_active_partition);
        if is_known && self.keep_active_partition != keep_active_partition {
            self.keep_active_partition = keep_active_partition;
            self.request(now, out, |seq| ClientMessage::SetOption {
                seq,
                heartbeat_ms: None,
                keep_active_partition,
            });
        }
        let (version, nodes) = (settings.config_version, &settings.nodes);
        if self.configured.as_ref().is_none_or(|sent| (sent.0, &sent.1) != (version, nodes)) {
            let initial = self.configured.replace((version, nodes.clone())).is_none();
            let version = Some(version).filter(|version| *version != 0);
            let list = NodeList::Configured { initial, version, nodes: nodes.clone() };
            self.request(now, out, |seq| ClientMessage::NodeList { seq, list });
        }
    }

    /// Tells the server the view and the result of the heuristics, if they have changed.
    pub(super) fn send_view(
        &mut self,
        now: Monotonic,
        question: &DeviceQuestion,
        heuristics: Option<HeuristicsResult>,
        out: &mut Vec<Effect>,
    ) {
        let ring = RingId::of(question);
        let is_new = self.ring.replace(ring) != Some(ring);
        let has_changed = std::mem::replace(&mut self.heuristics, heuristics) != heuristics;
        if is_new {
            (self.decision, self.members) = (Decision::Open, question.members.len());
            self.asked_at = now;
        }
        match heuristics {
            _ if !is_new && !has_changed => {}
            Some(result) if !is_new => {
                self.request(now, out, |seq| ClientMessage::HeuristicsChange { seq, result });
            }
            // Only a list can tell the server that there are no heuristics any more.
            _ => {
                let list =
                    NodeList::Membership { ring, heuristics, nodes: question.members.clone() };
                self.request(now, out, |seq| ClientMessage::NodeList { seq, list });
            }
        }
    }

    /// Returns `true` if `question` replaces a view on which `lms` has not decided, and both views
    /// can have a rival.
    pub(super) fn is_overtaken(&self, settings: &Settings, question: &DeviceQuestion) -> bool {
        settings.is_lms()
            && self.decision == Decision::Open
            && self.ring.is_some_and(|ring| ring != RingId::of(question))
            && settings.needs_vote(self.members)
            && settings.needs_vote(question.members.len())
    }

    /// Returns `true` if a rival may have got the vote, and may no longer check whether it keeps it.
    pub(super) fn has_waited_too_long(&self, now: Monotonic, settings: &Settings) -> bool {
        self.decision == Decision::Open
            && self.ring.is_some()
            && settings.recheck_ms(self.members).is_some_and(|ms| now >= self.asked_at + ms)
    }

    fn is_polling(&self, settings: &Settings, question: &DeviceQuestion) -> bool {
        let may_change = match self.decision {
            Decision::Open => settings.is_lms(),
            Decision::Granted { since } => {
                settings.recheck_ms(self.members).is_some_and(|ms| self.last_sent < since + ms)
            }
            Decision::Denied { .. } => false,
        };
        may_change && self.ring == Some(RingId::of(question))
    }

    /// Returns the time of the next echo or request for the vote.
    pub(super) fn next_request(
        &self,
        settings: &Settings,
        question: &DeviceQuestion,
    ) -> Option<Monotonic> {
        self.accepted.as_ref()?;
        let wait_ms = if self.is_polling(settings, question) && self.requests.is_empty() {
            POLL_MS
        } else {
            let heartbeat_ms = self.heartbeat_ms.min(self.last_sent_heartbeat_ms);
            settings.echo_ms(self.drop_ms(heartbeat_ms), question.members.len(), self.round_trip_ms)
        };
        Some(self.last_sent + wait_ms.max(1))
    }

    /// Sends an echo or a request for the vote if one is due.
    pub(super) fn keep_alive(
        &mut self,
        now: Monotonic,
        settings: &Settings,
        question: &DeviceQuestion,
        out: &mut Vec<Effect>,
    ) {
        if self.next_request(settings, question).is_none_or(|at| now < at) {
            return;
        }
        // A request for the vote that follows an open request could arrive after a denial.
        if self.is_polling(settings, question) && self.requests.is_empty() {
            self.request(now, out, |seq| ClientMessage::AskForVote { seq });
        } else {
            self.request(now, out, |seq| ClientMessage::Echo { seq });
        }
    }
}

fn lease_end(sent_at: Monotonic, drop_ms: u64) -> Monotonic {
    sent_at + drop_ms.saturating_sub(LEASE_MARGIN_MS)
}

fn on_wire(ms: u64) -> u32 {
    u32::try_from(ms).unwrap_or(u32::MAX)
}
