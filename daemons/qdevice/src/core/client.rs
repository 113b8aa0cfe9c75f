//! The client's state machine: it connects, reports views and turns the server's decisions into
//! answers for membership.
//!
//! Three rules keep two partitions from holding the vote at the same time:
//!
//! - A vote ends before the server can drop this client, and before the client confirms a denial.
//! - A restarted server does not know the leases of its predecessor. If another partition may hold
//!   one, a vote on a new connection counts only after the length of a lease.
//! - `lms` never takes a vote back, and protects the holder only against new clients. A denied
//!   client therefore asks again on a new connection. So does a client whose partition changes
//!   while it waits, because a rival may have won against a part of that partition. If only
//!   watchdogs fence, the holder also keeps asking, and gives the vote up to a better rival.

use std::mem::{Discriminant, discriminant};

use corosync_conf::DEVICE_TIMEOUT_MS_DEFAULT;
use model::quorum_device::{
    DeviceAnswer, DeviceConnection, DeviceFailure, DeviceQuestion, DeviceStatus, DeviceTls,
    DeviceVote, HeuristicsStatus, ServerError,
};
use model::{Monotonic, WallTime};

use super::event::{Effect, Event, Notice};
use super::heuristics::{Heuristics, Occasion};
use super::message::{ClientMessage, RingId, ServerMessage, Vote};
use super::session::{Decision, Session};
use super::settings::{Settings, drop_ms};

/// The range of the pause between two attempts to connect. It doubles with each failure.
const RETRY_MS_MIN: u64 = 200;
const RETRY_MS_MAX: u64 = 2_000;

/// The time after which a client that `lms` has denied asks again.
const ASK_AGAIN_MS: u64 = 2_000;

/// The additional time for a TLS handshake, which may first have to read the key on a busy host.
const KEY_LOAD_MS: u64 = 7_000;

const PREINIT_SEQ: u32 = 1;
const START_TLS_SEQ: u32 = 2;

/// Returns `true` if a connection uses TLS. Fails if the settings of the two ends exclude each other.
pub(crate) fn uses_tls(wanted: DeviceTls, offered: DeviceTls) -> Result<bool, DeviceFailure> {
    match (wanted, offered) {
        (DeviceTls::Off, DeviceTls::Required) => Err(DeviceFailure::TlsRequiredByServer),
        (DeviceTls::Required, DeviceTls::Off) => Err(DeviceFailure::TlsNotOffered),
        _ => Ok(wanted != DeviceTls::Off && offered != DeviceTls::Off),
    }
}

/// The progress of the connection.
#[derive(Clone, Debug)]
enum Stage {
    Idle {
        retry_at: Monotonic,
    },
    Connecting {
        deadline: Monotonic,
    },
    /// The preinit message is sent.
    Greeting {
        deadline: Monotonic,
    },
    Securing {
        deadline: Monotonic,
    },
    /// The init message waits for the heuristics, because a client without lists would keep the
    /// server from deciding for the others.
    Ready,
    Open(Box<Session>),
}

/// The client of the quorum device on one node.
#[derive(Clone, Debug, Default)]
pub struct Client {
    question: Option<DeviceQuestion>,
    /// The last answer to `question`.
    answer: Option<DeviceVote>,
    heuristics: Heuristics,
    link: Option<Link>,
    is_suspended: bool,
}

/// The state that belongs to one configured device.
#[derive(Clone, Debug)]
struct Link {
    settings: Settings,
    stage: Stage,
    retry_ms: u64,
    tls: bool,
    client_certificate: bool,
    /// The cause of the last failure, until a connection works again.
    failure: Option<DeviceFailure>,
    /// The kinds of failure that were reported since a connection last worked.
    reported: Vec<(Discriminant<DeviceFailure>, Option<ServerError>)>,
    /// The time at which the server accepted a list. Asking again under `lms` does not change it.
    connected_since: Option<Monotonic>,
    last_answer: Option<Monotonic>,
    /// The time from which no lease of an earlier run of the server can be left.
    trusted_from: Monotonic,
    /// The last grant or denial that membership was given since a connection last failed.
    vote: Option<DeviceVote>,
}

impl Client {
    /// Returns a client without a device.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the settings, if there is a device.
    pub fn settings(&self) -> Option<&Settings> {
        self.link.as_ref().map(|link| &link.settings)
    }

    /// Handles one event and appends the effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        // After a pause of this process, the event may be older than the end of the lease.
        if self.link.as_ref().and_then(Link::expiry).is_some_and(|expiry| now >= expiry) {
            self.fail(now, DeviceFailure::Silent, out);
        }
        match event {
            Event::Configure(settings) => self.configure(now, settings, out),
            Event::Question(question) => self.ask(now, question, out),
            Event::Heuristics { run, failed } => self.heuristics.finish(now, run, failed, out),
            Event::Failed(failure) => self.fail(now, failure, out),
            Event::Suspend(is_suspended) => {
                self.is_suspended = is_suspended;
                if is_suspended {
                    let error = "this node has stopped its heartbeats".to_owned();
                    self.fail(now, DeviceFailure::Unreachable { error }, out);
                }
            }
            Event::Connected => self.on_connected(now, out),
            Event::Secured => {
                if let Some(link) = &mut self.link
                    && matches!(link.stage, Stage::Securing { .. })
                {
                    link.become_ready(now, &mut self.heuristics, out);
                }
            }
            Event::Received(message) => {
                if let Err(failure) = self.receive(now, message, out) {
                    self.fail(now, failure, out);
                }
            }
            Event::Tick => {}
        }
        self.advance(now, out);
    }

    /// Returns the time at which the client needs an [`Event::Tick`].
    pub fn deadline(&self) -> Option<Monotonic> {
        let (link, question) = (self.link.as_ref()?, self.question.as_ref()?);
        let mut times =
            vec![link.expiry(), self.heuristics.next_run(&link.settings.device.heuristics)];
        match &link.stage {
            Stage::Idle { retry_at } if link.may_connect(self.is_suspended) => {
                times.push(Some(*retry_at));
            }
            Stage::Open(session) => {
                times.push(session.next_request(&link.settings, question));
                times.push(link.ask_again_at(question));
                let is_held = link.decision(question).is_some_and(|decision| {
                    matches!(decision, Decision::Granted { .. })
                        && self.answer != Some(DeviceVote::Granted)
                });
                times.push(is_held.then_some(link.trusted_from));
            }
            _ => {}
        }
        times.into_iter().flatten().min()
    }

    /// Returns the last answer and the end of its lease, if the answer is a grant.
    pub fn lease(&self) -> Option<(DeviceAnswer, Monotonic)> {
        let vote = self.answer.filter(|vote| *vote == DeviceVote::Granted)?;
        let view = self.question.as_ref()?.view;
        Some((DeviceAnswer { view, vote }, self.link.as_ref()?.expiry()?))
    }

    /// Returns the state for tools. `wall` converts a time.
    pub fn status(&self, wall: impl Fn(Monotonic) -> WallTime) -> Option<DeviceStatus> {
        let link = self.link.as_ref()?;
        let (settings, device) = (&link.settings, &link.settings.device);
        let is_connected = link.connected_since.is_some();
        Some(DeviceStatus {
            host: device.host.clone(),
            port: device.port,
            algorithm: device.algorithm,
            tie_breaker: device.tie_breaker,
            keep_active_partition: device.keep_active_partition,
            votes: device.votes,
            tls: device.tls,
            timeout_ms: device.timeout_ms.unwrap_or(DEVICE_TIMEOUT_MS_DEFAULT),
            sync_timeout_ms: device.sync_timeout_ms,
            connect_timeout_ms: settings.connect_timeout_ms(),
            heartbeat_ms: match &link.stage {
                Stage::Open(session) => session.heartbeat_ms,
                _ => settings.heartbeat_ms(),
            },
            connection: match link.failure {
                Some(_) => DeviceConnection::Failed,
                None if is_connected => DeviceConnection::Connected,
                None => DeviceConnection::Connecting,
            },
            tls_active: is_connected && link.tls,
            client_certificate_sent: is_connected && link.client_certificate,
            outdated: matches!(&link.stage, Stage::Open(session) if session.is_outdated()),
            vote: self.answer.filter(|vote| !is_connected || *vote != DeviceVote::Unreachable),
            connected_since: link.connected_since.map(&wall),
            last_answer: link.last_answer.map(&wall),
            heuristics: HeuristicsStatus {
                mode: device.heuristics.mode,
                ..self.heuristics.status().clone()
            },
            failure: link.failure.clone(),
        })
    }

    fn configure(&mut self, now: Monotonic, settings: Option<Settings>, out: &mut Vec<Effect>) {
        let heuristics = settings.as_ref().map(|settings| &settings.device.heuristics);
        if self.settings().map(|old| &old.device.heuristics) != heuristics {
            self.heuristics.reset();
            if let Some(heuristics) = heuristics
                && self.question.is_some()
            {
                self.heuristics.start(now, Occasion::Membership, heuristics, out);
            }
        }
        if let (Some(link), Some(settings)) = (&mut self.link, &settings)
            && link.settings.has_same_connection(settings)
        {
            link.settings = settings.clone();
            return;
        }
        if let Some(old) = self.link.take() {
            match settings {
                Some(_) => self.give(DeviceVote::Unreachable, out),
                None => self.answer = None,
            }
            if !matches!(old.stage, Stage::Idle { .. }) {
                out.push(Effect::Close);
            }
        }
        self.link = settings.map(|settings| Link::new(now, settings, out));
    }

    fn ask(&mut self, now: Monotonic, question: DeviceQuestion, out: &mut Vec<Effect>) {
        if self.question.as_ref() == Some(&question) {
            let view = question.view;
            out.extend(self.answer.map(|vote| Effect::Answer(DeviceAnswer { view, vote })));
            return;
        }
        (self.question, self.answer) = (Some(question), None);
        if let Some(link) = &self.link {
            self.heuristics.start(now, Occasion::Membership, &link.settings.device.heuristics, out);
        }
    }

    /// Gives membership a vote on the current view, unless it already has that vote.
    fn give(&mut self, vote: DeviceVote, out: &mut Vec<Effect>) {
        let Some(question) = &self.question else { return };
        if self.answer.replace(vote) != Some(vote) {
            out.push(Effect::Answer(DeviceAnswer { view: question.view, vote }));
        }
        if let Some(link) = &mut self.link
            && vote != DeviceVote::Unreachable
            && link.vote.replace(vote) != Some(vote)
        {
            out.push(Effect::Notify(Notice::Vote(vote)));
        }
    }

    fn fail(&mut self, now: Monotonic, failure: DeviceFailure, out: &mut Vec<Effect>) {
        if self.link.as_ref().is_none_or(|link| matches!(link.stage, Stage::Idle { .. })) {
            return;
        }
        // The vote must end first: the server may vote for others as soon as the connection closes.
        self.give(DeviceVote::Unreachable, out);
        out.push(Effect::Close);
        if let Some(link) = &mut self.link {
            link.fail(now, failure, out);
        }
    }

    fn on_connected(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let Some(link) = &mut self.link else { return };
        if matches!(link.stage, Stage::Connecting { .. }) {
            if link.connected_since.is_none() {
                link.trusted_from = now + drop_ms(link.settings.heartbeat_ms());
            }
            link.stage = Stage::Greeting { deadline: now + link.settings.connect_timeout_ms() };
            let cluster = link.settings.cluster.clone();
            out.push(Effect::Send(ClientMessage::Preinit { seq: PREINIT_SEQ, cluster }));
        }
    }

    fn receive(
        &mut self,
        now: Monotonic,
        message: ServerMessage,
        out: &mut Vec<Effect>,
    ) -> Result<(), DeviceFailure> {
        let Some(link) = &mut self.link else { return Ok(()) };
        let session = match (&mut link.stage, &message) {
            (Stage::Idle { .. }, _) => return Ok(()),
            (Stage::Open(session), _) => session,
            (_, ServerMessage::Error { code, .. }) => return Err(server_error(*code)),
            (
                Stage::Greeting { .. },
                &ServerMessage::PreinitReply { seq: PREINIT_SEQ, tls, client_certificate_required },
            ) => {
                return link.on_greeting(
                    now,
                    tls,
                    client_certificate_required,
                    &mut self.heuristics,
                    out,
                );
            }
            _ => return Err(out_of_order()),
        };
        link.last_answer = Some(now);
        let is_accepted = session.accepted.is_some();
        let (ring, vote) = match message {
            ServerMessage::Error { seq: Some(seq), code: ServerError::HEARTBEAT_OUT_OF_RANGE }
                if session.on_refused_interval(now, seq) =>
            {
                return Ok(());
            }
            ServerMessage::Error { code, .. } => return Err(server_error(code)),
            ServerMessage::InitReply(reply) if !is_accepted && session.on_reply(now, reply.seq) => {
                if let Some(code) = reply.error {
                    return Err(server_error(code));
                }
                link.settings.require_support(&reply)?;
                session.accept(reply);
                return Ok(());
            }
            _ if !is_accepted => return Err(out_of_order()),
            ServerMessage::EchoReply { seq } if session.on_reply(now, seq) => return Ok(()),
            ServerMessage::SetOptionReply { seq, heartbeat_ms } if session.on_reply(now, seq) => {
                session.on_option(now, seq, heartbeat_ms);
                return Ok(());
            }
            ServerMessage::NodeListReply { seq, ring, vote }
            | ServerMessage::AskForVoteReply { seq, ring, vote }
            | ServerMessage::HeuristicsChangeReply { seq, ring, vote }
                if session.on_reply(now, seq) =>
            {
                (ring, vote)
            }
            ServerMessage::VoteInfo { seq, ring, vote } => {
                self.on_vote(now, ring, vote, out);
                out.push(Effect::Send(ClientMessage::VoteInfoReply { seq }));
                return Ok(());
            }
            _ => return Err(out_of_order()),
        };
        self.on_vote(now, ring, vote, out);
        Ok(())
    }

    fn on_vote(&mut self, now: Monotonic, ring: RingId, vote: Vote, out: &mut Vec<Effect>) {
        let Some(link) = &mut self.link else { return };
        let Stage::Open(session) = &mut link.stage else { return };
        let is_current = session.ring == Some(ring);
        match (vote, session.decision) {
            // Under `lms`, a second decision after a denial ignores that another partition holds
            // the vote.
            (Vote::Ack, Decision::Denied { .. }) if link.settings.is_lms() => {}
            (Vote::Ack, Decision::Open | Decision::Denied { .. }) if is_current => {
                session.decision = Decision::Granted { since: now };
            }
            (Vote::Nack, Decision::Open | Decision::Granted { .. }) if is_current => {
                session.decision = Decision::Denied { since: now };
            }
            _ => {}
        }
        // An error about the lists would have come before a reply with the view.
        if link.connected_since.is_none() && is_current && vote != Vote::AskLater {
            link.connected_since = Some(now);
            link.failure = None;
            link.reported.clear();
            out.push(Effect::Notify(Notice::Connected));
        }
        // Membership keeps an earlier view and its vote while it waits for an answer, so a denial
        // of any view ends a vote.
        if vote == Vote::Nack && link.vote == Some(DeviceVote::Granted) {
            if let Stage::Open(session) = &mut link.stage
                && !is_current
            {
                session.decision = Decision::Open;
            }
            self.give(DeviceVote::Denied, out);
        }
    }

    /// Closes the connection if `lms` could grant a vote on it that another partition holds.
    fn become_newcomer(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let (Some(link), Some(question)) = (&self.link, &self.question) else { return };
        let Stage::Open(session) = &link.stage else { return };
        let is_overtaken = session.is_overtaken(&link.settings, question)
            || session.has_waited_too_long(now, &link.settings);
        if !is_overtaken && link.ask_again_at(question).is_none_or(|at| now < at) {
            return;
        }
        if link.vote == Some(DeviceVote::Granted) {
            // The vote of an earlier view must end with its lease.
            self.give(DeviceVote::Denied, out);
        }
        out.push(Effect::Close);
        if let Some(link) = &mut self.link {
            link.stage = Stage::Idle { retry_at: now };
        }
    }

    /// Does everything that the state and the time call for.
    fn advance(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        self.become_newcomer(now, out);
        let (Some(link), Some(question)) = (&mut self.link, &self.question) else { return };
        let heuristics = &link.settings.device.heuristics;
        if self.heuristics.next_run(heuristics).is_some_and(|at| now >= at) {
            self.heuristics.start(now, Occasion::Regular, heuristics, out);
        }
        let (settings, may_connect) = (&link.settings, link.may_connect(self.is_suspended));
        match &mut link.stage {
            Stage::Idle { retry_at } if now >= *retry_at && may_connect => {
                link.stage = Stage::Connecting { deadline: now + settings.connect_timeout_ms() };
                out.push(Effect::Connect);
            }
            Stage::Ready if !self.heuristics.is_awaited() => {
                let session = Session::start(now, START_TLS_SEQ, settings, question, out);
                link.stage = Stage::Open(Box::new(session));
            }
            Stage::Open(session) if session.accepted.is_some() => {
                session.send_settings(now, settings, question, out);
                if !self.heuristics.is_awaited() {
                    session.send_view(now, question, self.heuristics.result(), out);
                }
                session.keep_alive(now, settings, question, out);
            }
            _ => {}
        }
        let members = question.members.len();
        let is_trusted = now >= link.trusted_from || !link.settings.needs_vote(members);
        match link.decision(question) {
            Some(Decision::Granted { .. }) if is_trusted => self.give(DeviceVote::Granted, out),
            Some(Decision::Denied { .. }) => self.give(DeviceVote::Denied, out),
            _ if link.failure.is_some() || !may_connect => self.give(DeviceVote::Unreachable, out),
            _ => {}
        }
    }
}

impl Link {
    fn new(now: Monotonic, settings: Settings, out: &mut Vec<Effect>) -> Self {
        let error = settings.device.error.clone();
        let failure = error.map(|error| DeviceFailure::Misconfigured { error });
        out.extend(failure.clone().map(Notice::Failed).map(Effect::Notify));
        Self {
            settings,
            stage: Stage::Idle { retry_at: now },
            retry_ms: RETRY_MS_MIN,
            tls: false,
            client_certificate: false,
            failure,
            reported: Vec::new(),
            connected_since: None,
            last_answer: None,
            trusted_from: now,
            vote: None,
        }
    }

    fn may_connect(&self, is_suspended: bool) -> bool {
        self.settings.device.error.is_none() && !is_suspended
    }

    /// Returns the time at which the connection fails unless the server responds.
    fn expiry(&self) -> Option<Monotonic> {
        match &self.stage {
            Stage::Idle { .. } | Stage::Ready => None,
            Stage::Connecting { deadline }
            | Stage::Greeting { deadline }
            | Stage::Securing { deadline } => Some(*deadline),
            Stage::Open(session) => Some(session.lease_end),
        }
    }

    /// Returns the server's decision on `question`, if the server was asked.
    fn decision(&self, question: &DeviceQuestion) -> Option<Decision> {
        let Stage::Open(session) = &self.stage else { return None };
        (session.ring == Some(RingId::of(question))).then_some(session.decision)
    }

    /// Returns the time at which a client that `lms` has denied makes a new connection.
    fn ask_again_at(&self, question: &DeviceQuestion) -> Option<Monotonic> {
        let Stage::Open(session) = &self.stage else { return None };
        let Decision::Denied { since } = session.decision else { return None };
        let is_same_view = session.ring == Some(RingId::of(question));
        // Another member may hold the vote, and would lose its check while this client is away.
        let check_ms = self.settings.recheck_ms(question.members.len()).unwrap_or(0);
        let wait_ms = ASK_AGAIN_MS.max(check_ms + check_ms / 3);
        self.settings.is_lms().then_some(if is_same_view { since + wait_ms } else { since })
    }

    fn on_greeting(
        &mut self,
        now: Monotonic,
        offered: DeviceTls,
        client_certificate_required: bool,
        heuristics: &mut Heuristics,
        out: &mut Vec<Effect>,
    ) -> Result<(), DeviceFailure> {
        self.tls = uses_tls(self.settings.device.tls, offered)?;
        self.client_certificate = self.tls && client_certificate_required;
        if self.tls {
            let deadline = now + KEY_LOAD_MS + self.settings.connect_timeout_ms();
            self.stage = Stage::Securing { deadline };
            out.push(Effect::Send(ClientMessage::StartTls { seq: START_TLS_SEQ }));
            out.push(Effect::StartTls { client_certificate_required });
        } else {
            self.become_ready(now, heuristics, out);
        }
        Ok(())
    }

    fn become_ready(&mut self, now: Monotonic, heuristics: &mut Heuristics, out: &mut Vec<Effect>) {
        self.stage = Stage::Ready;
        if self.connected_since.is_none() {
            heuristics.start(now, Occasion::Connect, &self.settings.device.heuristics, out);
        }
    }

    fn fail(&mut self, now: Monotonic, mut failure: DeviceFailure, out: &mut Vec<Effect>) {
        // The server closes without a message if it does not accept the name in the certificate.
        let is_unaccepted =
            matches!(&self.stage, Stage::Open(session) if session.accepted.is_none());
        if failure == DeviceFailure::Closed && self.client_certificate && is_unaccepted {
            let error = "it closes the connection after the TLS handshake".to_owned();
            failure = DeviceFailure::ClientCertificate { error };
        }
        let was_connecting = matches!(self.stage, Stage::Connecting { .. });
        let connected_since = self.connected_since.take();
        if connected_since.is_some_and(|since| now.since(since) >= RETRY_MS_MAX) {
            self.retry_ms = RETRY_MS_MIN;
        }
        self.stage = Stage::Idle { retry_at: now + self.retry_ms };
        self.retry_ms = (self.retry_ms * 2).min(RETRY_MS_MAX);
        self.vote = None;
        let code = if let DeviceFailure::Server { code } = failure { Some(code) } else { None };
        let kind = (discriminant(&failure), code);
        if !self.reported.contains(&kind) {
            self.reported.push(kind);
            let notice = if connected_since.is_some() { Notice::Lost } else { Notice::Failed };
            out.push(Effect::Notify(notice(failure.clone())));
        }
        // Attempts to reach a dead host alternate between a timeout and the network's error.
        let was_unreachable = matches!(self.failure, Some(DeviceFailure::Unreachable { .. }));
        if !(was_unreachable && was_connecting && failure == DeviceFailure::Silent) {
            self.failure = Some(failure);
        }
    }
}

fn server_error(code: ServerError) -> DeviceFailure {
    match code {
        ServerError::TLS_REQUIRED => DeviceFailure::TlsRequiredByServer,
        code => DeviceFailure::Server { code },
    }
}

fn out_of_order() -> DeviceFailure {
    DeviceFailure::Malformed { error: "a reply that matches no request".to_owned() }
}

#[cfg(test)]
mod tests;
