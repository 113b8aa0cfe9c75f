//! This node's connections to remote nodes, and the decision that one of them has failed.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::link::{Link, LinkState};
use model::remote::{Armed, Connection, Endpoint, Greeting, LinkError, Session};
use model::remote_token::{self, Timing};
use model::{Authority, Interval, Monotonic, NodeId, NodeName};

/// The pause between two attempts to resume a connection that has just broken.
const RESUME_PAUSE_MS: u64 = 50;
/// The pause between two attempts to resume a connection that has failed.
const FAILED_PAUSE_MS: u64 = 1_000;
/// The time within which a majority must respond for a loss to count. It doubles with each miss.
const POLL_MS: u64 = 250;
/// The time for the last attempt to connect, which follows the majority's response.
const LAST_ATTEMPT_MS: u64 = 100;

/// The state of a connection.
#[derive(Debug)]
enum Phase {
    /// The agent's request with this ID waits for the attempt to connect.
    Claiming(u64),
    Up,
    Resuming(Doubt),
    Failed(String),
    Displaced,
}

/// A broken connection that does not count as failed yet.
#[derive(Debug)]
struct Doubt {
    reason: String,
    /// The time at which the step ends.
    until: Monotonic,
    poll_ms: u64,
    step: Step,
}

/// A step towards the decision that a broken connection has failed.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    Redialing,
    /// The members were pinged, and these have responded.
    Polling(BTreeSet<NodeId>),
    /// A majority has responded. All earlier attempts may have failed because this node was cut off.
    LastAttempt,
    /// This node has lacked quorum since the given time, so it cannot decide.
    Undecidable {
        since: Monotonic,
        has_lasted: bool,
    },
}

impl Doubt {
    fn phase(reason: String, until: Monotonic) -> Phase {
        Phase::Resuming(Self { reason, until, poll_ms: POLL_MS, step: Step::Redialing })
    }
}

/// The state of this node that decides whether a broken connection counts as failed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Standing {
    pub(super) token_ms: u64,
    pub(super) has_quorum: bool,
    /// `true` if this node was paused recently, or the `remote-token` of the link has not passed.
    pub(super) is_listening: bool,
    /// The number of other members that must respond to show that this node is not isolated.
    pub(super) witnesses: usize,
}

/// The connection to one remote node.
#[derive(Debug)]
pub(in crate::core) struct RemoteLink {
    pub(super) endpoint: Endpoint,
    /// The number of the latest attempt to connect. Events of other attempts are stale.
    pub(in crate::core) attempt: u64,
    /// The times that were last sent to the remote node.
    pub(in crate::core) timing: Timing,
    /// `true` if the latest attempt has reached a node whose watchdog ignores `remote-token`.
    pub(in crate::core) ignores_remote_token: bool,
    pub(super) is_leaving: bool,
    /// The newest join request, and its sender, which gets the reports.
    pub(in crate::core) joined_by: Option<(Authority, NodeId)>,
    /// The sender of the last command, which gets a refusal.
    pub(super) commander: Option<NodeId>,
    /// The number of the last result that was checked for alerts.
    pub(super) alerted: u64,
    /// The last confirmation on this connection that the watchdog is armed.
    pub(super) watchdog: Option<Armed>,
    /// The request for a lease that has no response yet.
    pub(super) lease_request: Option<Monotonic>,
    phase: Phase,
    session: Option<Session>,
    /// The last greeting, and the number of the connection.
    greeting: Option<(Greeting, u64)>,
    redial_at: Option<Monotonic>,
    /// The last sign of life before the connection broke.
    heard_at: Monotonic,
}

impl RemoteLink {
    fn new(endpoint: Endpoint, phase: Phase) -> Self {
        Self {
            endpoint,
            attempt: 0,
            timing: Timing::default(),
            ignores_remote_token: false,
            is_leaving: false,
            joined_by: None,
            commander: None,
            alerted: 0,
            watchdog: None,
            lease_request: None,
            phase,
            session: None,
            greeting: None,
            redial_at: None,
            heard_at: Monotonic(0),
        }
    }

    /// Creates the link of a connection that an earlier run of the daemon held.
    pub(super) fn restored(now: Monotonic, token_ms: u64, connection: Connection) -> Self {
        let phase = Doubt::phase("it has not responded yet".to_owned(), now + token_ms);
        let (session, redial_at) = (Some(connection.session), Some(now));
        Self { session, redial_at, heard_at: now, ..Self::new(connection.endpoint, phase) }
    }

    /// Creates a link for the agent's request `id`. It continues what is known of `former`.
    pub(super) fn claiming(id: u64, endpoint: Endpoint, former: Option<Self>) -> Self {
        let (session, greeting) = former.map_or((None, None), |one| (one.session, one.greeting));
        Self { session, greeting, ..Self::new(endpoint, Phase::Claiming(id)) }
    }

    /// Returns the request of the agent that waits for this link.
    pub(super) fn request(&self) -> Option<u64> {
        if let Phase::Claiming(id) = self.phase { Some(id) } else { None }
    }

    /// Returns `true` if the remote node has never accepted this link.
    pub(super) fn is_new(&self) -> bool {
        self.session.is_none()
    }

    pub(in crate::core) fn is_up(&self) -> bool {
        matches!(self.phase, Phase::Up)
    }

    /// Returns `true` if the connection is up and leads to `boot`.
    pub(super) fn reaches(&self, boot: model::BootId) -> bool {
        self.is_up() && self.greeting.is_some_and(|(greeting, _)| greeting.boot == boot)
    }

    pub(super) fn connected(&mut self, greeting: Greeting) {
        self.phase = Phase::Up;
        (self.session, self.greeting) = (Some(greeting.session), Some((greeting, self.attempt)));
        (self.is_leaving, self.alerted) = (false, 0);
        (self.watchdog, self.lease_request) = (None, None);
    }

    /// Handles the end of the connection, or a failed attempt.
    pub(super) fn ended(&mut self, now: Monotonic, token_ms: u64, error: &LinkError) {
        self.redial_at = Some(now + RESUME_PAUSE_MS);
        match (&mut self.phase, error) {
            (_, LinkError::Displaced) => (self.phase, self.redial_at) = (Phase::Displaced, None),
            (Phase::Up, LinkError::Silent) => {
                self.heard_at = now - token_ms;
                self.phase = Doubt::phase(error.to_string(), now);
            }
            (Phase::Up | Phase::Claiming(_), _) => {
                self.heard_at = now;
                self.phase = Doubt::phase(error.to_string(), now + token_ms);
            }
            (Phase::Resuming(doubt), _) => {
                doubt.reason = error.to_string();
                if doubt.step == Step::LastAttempt {
                    doubt.until = now;
                }
            }
            (Phase::Failed(_) | Phase::Displaced, _) => {
                self.redial_at = Some(now + FAILED_PAUSE_MS)
            }
        }
    }

    /// Returns the time for which a node without a working connection has been silent.
    pub(super) fn silent_ms(&self, now: Monotonic) -> u64 {
        now.since(self.heard_at)
    }

    /// Returns `true` if the connection is broken, but does not count as failed yet.
    pub(super) fn is_resuming(&self) -> bool {
        matches!(self.phase, Phase::Resuming(_))
    }

    /// Returns the session to resume, if the next attempt is due.
    pub(super) fn take_redial(&mut self, now: Monotonic) -> Option<Session> {
        self.redial_at.take_if(|at| now >= *at).and(self.session)
    }

    /// Records that a member has responded to a ping.
    pub(super) fn note_witness(&mut self, node: NodeId) {
        if let Phase::Resuming(Doubt { step: Step::Polling(heard), .. }) = &mut self.phase {
            heard.insert(node);
        }
    }

    /// Decides whether a broken connection has failed. Returns `true` if the members must be pinged.
    ///
    /// A node that is itself cut off or paused loses all its remote nodes. So a loss counts only if
    /// a majority responds promptly afterwards, and one more attempt fails then.
    pub(super) fn judge(&mut self, now: Monotonic, standing: Standing) -> bool {
        let later = now + standing.token_ms;
        let doubt = match &mut self.phase {
            Phase::Failed(reason) if !standing.has_quorum => {
                self.phase = Doubt::phase(std::mem::take(reason), later);
                return false;
            }
            Phase::Resuming(doubt) => doubt,
            Phase::Claiming(_) | Phase::Up | Phase::Failed(_) | Phase::Displaced => return false,
        };
        let is_due = now >= doubt.until;
        match &doubt.step {
            step if !standing.has_quorum => {
                let since = if let Step::Undecidable { since, .. } = step { *since } else { now };
                let has_lasted = now >= since + standing.token_ms;
                (doubt.until, doubt.step) = (later, Step::Undecidable { since, has_lasted });
            }
            Step::Undecidable { .. } => doubt.step = Step::Redialing,
            _ if standing.is_listening => doubt.step = Step::Redialing,
            Step::Polling(_) if is_due => {
                (doubt.until, doubt.step) = (later, Step::Redialing);
                doubt.poll_ms = doubt.poll_ms.saturating_mul(2);
            }
            Step::Polling(heard) if heard.len() >= standing.witnesses => {
                (doubt.until, doubt.step) = (now + LAST_ATTEMPT_MS, Step::LastAttempt);
                self.redial_at = Some(now);
            }
            Step::Redialing if is_due && standing.witnesses > 0 => {
                (doubt.until, doubt.step) = (now + doubt.poll_ms, Step::Polling(BTreeSet::new()));
                return true;
            }
            Step::Redialing | Step::LastAttempt if is_due => {
                self.phase = Phase::Failed(std::mem::take(&mut doubt.reason));
            }
            Step::Redialing | Step::Polling(_) | Step::LastAttempt => {}
        }
        false
    }

    /// Returns what the other members are told about this link.
    pub(super) fn report(&self) -> Option<Link> {
        let state = match &self.phase {
            Phase::Claiming(_) | Phase::Up | Phase::Resuming(_) => LinkState::Alive,
            Phase::Failed(reason) if self.timing.is_custom() => {
                let (name, value) = (remote_token::ATTRIBUTE, Interval(self.timing.silence_ms));
                LinkState::Failed(format!("{reason} ({name}={value})"))
            }
            Phase::Failed(reason) => LinkState::Failed(reason.clone()),
            Phase::Displaced => LinkState::Displaced,
        };
        let (greeting, number) = self.greeting.unzip();
        let (number, is_leaving) = (number.unwrap_or_default(), self.is_leaving);
        Some(Link {
            state,
            session: self.session?,
            greeting,
            number,
            is_leaving,
            is_broken: matches!(
                self.phase,
                Phase::Resuming(Doubt { step: Step::Undecidable { has_lasted: true, .. }, .. })
            ),
            watchdog: self.watchdog,
        })
    }
}

/// All connections of this node, and what was last said about them.
#[derive(Debug, Default)]
pub(super) struct RemoteLinks {
    pub(super) links: BTreeMap<NodeName, RemoteLink>,
    attempts: u64,
    /// The last report to the members, or `None` if this daemon has never had a link.
    reported: Option<BTreeMap<NodeName, Link>>,
    /// `true` if a link may have changed since that report.
    is_stale: bool,
}

impl RemoteLinks {
    /// Returns a number for a new attempt to connect.
    pub(super) fn next_attempt(&mut self) -> u64 {
        self.attempts += 1;
        self.attempts
    }

    /// Gives a working connection new times.
    ///
    /// With another token it gets a new number, so that the DC asks again how soon the watchdog ends
    /// the node.
    pub(super) fn change_timing(&mut self, name: &NodeName, timing: Timing) {
        let Some(link) = self.links.get_mut(name) else { return };
        let former = std::mem::replace(&mut link.timing, timing);
        if (former.token_ms, former.silence_ms) != (timing.token_ms, timing.silence_ms) {
            self.attempts += 1;
            link.greeting = link.greeting.map(|(greeting, _)| (greeting, self.attempts));
            self.is_stale = true;
        }
    }

    /// Records that a link may have changed.
    pub(super) fn touch(&mut self) {
        self.is_stale = true;
    }

    /// Updates the report to the members. Returns `true` if it has changed.
    pub(super) fn update_report(&mut self) -> bool {
        if !std::mem::take(&mut self.is_stale) {
            return false;
        }
        let links =
            self.links.iter().filter_map(|(name, link)| Some((name.clone(), link.report()?)));
        let links: BTreeMap<NodeName, Link> = links.collect();
        let is_new = self.reported.as_ref().map_or(!links.is_empty(), |old| *old != links);
        if is_new {
            self.reported = Some(links);
        }
        is_new
    }

    pub(super) fn reported(&self) -> Option<&BTreeMap<NodeName, Link>> {
        self.reported.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: Standing =
        Standing { token_ms: 1_000, has_quorum: true, is_listening: false, witnesses: 1 };

    /// Returns a link that broke at time 0.
    fn broken(error: &LinkError) -> RemoteLink {
        let endpoint = Endpoint { host: "far".to_owned(), port: 1 };
        let mut link = RemoteLink::claiming(1, endpoint, None);
        link.connected(Greeting { boot: model::BootId(1), session: Session(5) });
        link.ended(Monotonic(0), MEMBER.token_ms, error);
        link
    }

    fn has_failed(link: &RemoteLink) -> bool {
        matches!(link.report().unwrap().state, LinkState::Failed(_))
    }

    #[test]
    fn a_loss_counts_only_when_a_majority_responds_promptly() {
        let mut link = broken(&LinkError::Silent);
        assert!(link.judge(Monotonic(0), MEMBER));
        link.judge(Monotonic(POLL_MS), MEMBER);
        link.note_witness(NodeId(2));
        link.judge(Monotonic(POLL_MS + 1), MEMBER);
        assert!(!has_failed(&link), "a late response shows that this node was cut off");
        assert!(link.judge(Monotonic(POLL_MS + 1_000), MEMBER));
        link.note_witness(NodeId(2));
        link.judge(Monotonic(POLL_MS + 1_001), MEMBER);
        link.judge(Monotonic(POLL_MS + 1_001 + LAST_ATTEMPT_MS), MEMBER);
        assert!(has_failed(&link));
        link.judge(Monotonic(2_000), Standing { has_quorum: false, ..MEMBER });
        assert!(!has_failed(&link), "a node without quorum does not judge");
    }

    #[test]
    fn a_loss_counts_only_when_an_attempt_after_the_response_of_the_majority_fails() {
        let mut link = broken(&LinkError::Silent);
        assert!(link.judge(Monotonic(0), MEMBER));
        assert!(link.take_redial(Monotonic(RESUME_PAUSE_MS)).is_some());
        link.note_witness(NodeId(2));
        link.judge(Monotonic(200), MEMBER);
        assert_eq!(link.take_redial(Monotonic(200)), Some(Session(5)));
        link.judge(Monotonic(201), MEMBER);
        assert!(!has_failed(&link));
        link.ended(Monotonic(202), MEMBER.token_ms, &LinkError::Unreachable("closed".to_owned()));
        link.judge(Monotonic(202), MEMBER);
        assert!(has_failed(&link));
    }

    #[test]
    fn a_closed_connection_is_resumed_for_one_token() {
        let mut link = broken(&LinkError::Unreachable("closed".to_owned()));
        let alone = Standing { witnesses: 0, ..MEMBER };
        assert_eq!(link.take_redial(Monotonic(RESUME_PAUSE_MS)), Some(Session(5)));
        link.judge(Monotonic(999), alone);
        link.judge(Monotonic(1_000), Standing { is_listening: true, ..alone });
        assert!(!has_failed(&link));
        link.judge(Monotonic(1_001), alone);
        assert!(has_failed(&link));
    }
}
