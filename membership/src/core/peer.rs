//! Tracks one peer: the challenge-and-echo handshake, timeouts and link states.

use model::group::LinkId;
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

use model::{BootId, Incarnation, Monotonic};

use super::beat::{ContactReport, HEARTBEAT_INTERVAL_MS_MAX, Heartbeat};
use super::event::Identity;

/// Returns how long a peer may be silent before it is overdue: three and a half heartbeat
/// intervals.
pub const fn overdue_ms(interval_ms: u64) -> u64 {
    3 * interval_ms + interval_ms / 2
}

/// The number of token timeouts for which a peer counts as unreliable after its heartbeats were
/// overdue.
///
/// A cable that loses half of all packets makes the heartbeats overdue several times in this
/// period.
const MISS_MEMORY_TOKENS: u64 = 10;

fn is_remembered(now: Monotonic, missed_at: Monotonic, token_ms: u64) -> bool {
    now.since(missed_at) < MISS_MEMORY_TOKENS * token_ms
}

/// The maximum delay before a flapping peer is readmitted. The delay keeps a bad cable from
/// changing the view constantly.
const HOLD_MS_MAX: u64 = 10_000;

/// A peer's count of lost contacts is reset after this long without another loss.
const FLAPS_FORGOTTEN_MS: u64 = 60_000;

/// The state of one peer.
#[derive(Clone, Debug, Default)]
pub(super) struct Peer {
    /// The run of the peer's daemon that has completed the challenge-and-echo handshake, if any.
    pub(super) contact: Option<Contact>,
    /// A run of the peer's daemon that has not completed the handshake yet. Its packets may be
    /// replays.
    candidate: Option<Candidate>,
    pub(super) links: BTreeMap<LinkId, Link>,
    /// `true` if the peer may not rejoin until this node has adopted a membership without it. This
    /// is set, for example, after the peer was lost, rebooted or left.
    pub(super) barred: bool,
    /// The time since which the peer has been proposing a better-ranked membership that excludes
    /// this node.
    pub(super) outbid_since: Option<Monotonic>,
    /// The time since which this node receives the peer's heartbeats, but the peer does not receive
    /// this node's.
    pub(super) deaf_since: Option<Monotonic>,
    /// `true` if the peer's last heartbeat said that it locks this node out for its key.
    pub(super) locks_out: bool,
    /// `true` if this node has ignored the peer's last heartbeat for its key.
    pub(super) is_locked_out: bool,
    /// The run of the peer's daemon that was last lost, the time of that loss, and the number of
    /// recent losses.
    flaps: Option<(Incarnation, Monotonic, u32)>,
    /// `true` if this node had no view, or missed the heartbeats of most members, when it last lost the peer.
    was_own_fault: bool,
}

/// One run of a peer's node daemon that has completed the challenge-and-echo handshake.
#[derive(Clone, Debug)]
pub(super) struct Contact {
    pub(super) boot: BootId,
    pub(super) incarnation: Incarnation,
    /// The challenge that the peer must echo.
    challenge: u64,
    /// The challenge that this node must echo.
    their_challenge: u64,
    /// The time at which the last new heartbeat arrived on any link.
    pub(super) heard_at: Monotonic,
    /// The time for which this node was paused since the peer's last heartbeat. The peer's deadline
    /// is extended by this time.
    grace_ms: u64,
    /// `true` if a pause of this node has already restarted the token timeout since the peer's last
    /// heartbeat.
    is_renewed: bool,
    /// The last time at which the peer's heartbeats were overdue.
    missed_at: Option<Monotonic>,
    /// The time at which the peer returned from a loss without a restart of its daemon.
    returned_at: Option<Monotonic>,
    /// The last heartbeat received.
    pub(super) last: Heartbeat,
    /// `true` if the peer's last heartbeat echoed this node's challenge.
    pub(super) hears_us: bool,
    /// The time at which the peer began to echo this node's challenge.
    pub(super) hears_us_since: Monotonic,
    /// The earliest time at which the peer may join the membership.
    pub(super) eligible_from: Monotonic,
    /// After the peer's daemon has restarted, the time until which the peer is presumed to reach
    /// the same nodes as before.
    pub(super) presumed_until: Option<Monotonic>,
    /// The last time at which a view dropped the peer although its heartbeats arrived.
    pub(super) dropped_at: Option<Monotonic>,
}

#[derive(Clone, Copy, Debug)]
struct Candidate {
    incarnation: Incarnation,
    challenge: u64,
    their_challenge: u64,
    sequence: u64,
    heard_at: Monotonic,
}

/// One link to a peer.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Link {
    pub(super) up: bool,
    sequence: u64,
    /// The time at which the link counts as down unless another heartbeat arrives on it.
    pub(super) down_at: Monotonic,
}

/// The change that a received heartbeat caused in the peer's state.
#[derive(Debug)]
pub(super) enum HeartbeatOutcome {
    /// The heartbeat was stale or contained no changes.
    Unchanged,
    /// The heartbeat contained changes.
    Changed,
    /// The peer has begun to leave the cluster.
    Leaving,
    /// A run of the peer's daemon completed the handshake. Holds the state of the previous contact
    /// with the peer, if there was one.
    NewIncarnation(Option<Box<Contact>>),
}

impl Contact {
    /// Returns the time at which the peer is lost unless a heartbeat arrives. The longer of the two
    /// nodes' token timeouts applies, up to `limit_ms`.
    pub(super) fn deadline(&self, token_ms: u64, limit_ms: Option<u64>) -> Monotonic {
        let longer_ms = token_ms.max(self.last.token_ms.into());
        // Allow at least three and a half heartbeat intervals, because older versions send every
        // 100 ms however short their token timeout is.
        let allowed_ms = longer_ms.min(limit_ms.unwrap_or(u64::MAX)).max(self.overdue_ms());
        self.heard_at + allowed_ms + self.grace_ms
    }

    /// Returns the silence in milliseconds after which the peer's heartbeats count as overdue.
    pub(super) fn overdue_ms(&self) -> u64 {
        overdue_ms(self.last.interval_ms)
    }

    /// Returns `true` if the last three heartbeats are missing.
    pub(super) fn is_overdue(&self, now: Monotonic) -> bool {
        now >= self.heard_at + self.overdue_ms() + self.grace_ms
    }

    /// Returns `true` if the peer's heartbeats arrive and it is not leaving.
    pub(super) fn is_alive(&self, now: Monotonic) -> bool {
        !self.last.leaving && !self.is_overdue(now)
    }

    /// Returns `true` if the peer's heartbeats are overdue or were overdue recently, and the fault
    /// may be local.
    pub(super) fn was_missed(&self, now: Monotonic, token_ms: u64) -> bool {
        self.is_overdue(now) || self.missed_at.is_some_and(|at| is_remembered(now, at, token_ms))
    }

    /// Like [`Self::was_missed`], but ignores a loss that has ended more than a token timeout ago.
    pub(super) fn was_missed_since_return(&self, now: Monotonic, token_ms: u64) -> bool {
        let has_settled = self.returned_at.is_some_and(|at| now.since(at) >= token_ms);
        let is_steady = has_settled && self.missed_at == self.returned_at && !self.is_overdue(now);
        self.was_missed(now, token_ms) && !is_steady
    }

    /// Returns the last time at which the peer's heartbeats were overdue, if that was recently.
    pub(super) fn last_missed(&self, now: Monotonic, token_ms: u64) -> Option<Monotonic> {
        let last = self.missed_at.or(self.returned_at);
        let last = last.filter(|at| is_remembered(now, *at, token_ms));
        if self.is_overdue(now) { Some(now) } else { last }
    }

    /// Restarts the token timeout after a pause of this node.
    ///
    /// This works only once between two heartbeats, so that a node that pauses repeatedly still
    /// detects a dead peer.
    pub(super) fn renew_token(&mut self, now: Monotonic) {
        if self.is_overdue(now) {
            // Remember that the peer was already overdue before this node paused.
            self.missed_at = Some(now);
        }
        if !std::mem::replace(&mut self.is_renewed, true) {
            self.grace_ms = self.grace_ms.max(now.since(self.heard_at));
        }
    }

    /// Returns the earliest time at which heartbeats flow in both directions and any readmission
    /// delay has ended.
    pub(super) fn usable_since(&self) -> Monotonic {
        self.hears_us_since.max(self.eligible_from)
    }

    pub(super) fn is_presumed(&self, now: Monotonic) -> bool {
        self.presumed_until.is_some_and(|until| now < until)
    }

    /// Records a heartbeat. Returns `true` if it differs from the previous one in more than its
    /// sequence number.
    fn record_heartbeat(&mut self, now: Monotonic, heartbeat: Heartbeat, me: &Identity) -> bool {
        let report = heartbeat.report_on(me.node, me.incarnation);
        let hears_us = report.is_some_and(|report| report.echo == self.challenge);
        if let Some(report) = report {
            self.their_challenge = report.challenge;
        }
        if hears_us && !self.hears_us {
            self.hears_us_since = now;
        }
        self.hears_us = hears_us;
        if self.is_overdue(now) {
            self.missed_at = Some(now);
        }
        self.heard_at = now;
        self.grace_ms = 0;
        self.is_renewed = false;
        self.last.sequence = heartbeat.sequence;
        let news = self.last != heartbeat;
        self.last = heartbeat;
        news
    }
}

impl Link {
    fn on_heartbeat(&mut self, now: Monotonic, heartbeat: &Heartbeat) {
        if heartbeat.sequence > self.sequence {
            self.sequence = heartbeat.sequence;
            self.down_at = now + overdue_ms(heartbeat.interval_ms);
        }
    }
}

impl Peer {
    /// Creates the state for a peer that has not sent any heartbeat yet.
    pub(super) fn new(links: impl Iterator<Item = LinkId>) -> Self {
        Self { links: links.map(|link| (link, Link::default())).collect(), ..Self::default() }
    }

    /// Processes a heartbeat from this peer.
    ///
    /// Only a new heartbeat from a daemon run that has completed the handshake shows that the peer
    /// is alive. Duplicates and heartbeats from earlier runs do not.
    pub(super) fn on_heartbeat(
        &mut self,
        now: Monotonic,
        link: LinkId,
        heartbeat: Heartbeat,
        me: &Identity,
        token_ms: u64,
        mut random: impl FnMut() -> u64,
    ) -> HeartbeatOutcome {
        (self.locks_out, self.is_locked_out) = (heartbeat.locks_out, false);
        if let Some(contact) = &mut self.contact {
            if contact.incarnation == heartbeat.incarnation {
                self.links.entry(link).or_default().on_heartbeat(now, &heartbeat);
                if heartbeat.sequence <= contact.last.sequence {
                    return HeartbeatOutcome::Unchanged;
                }
                let leaves = heartbeat.leaving && !contact.last.leaving;
                let news = contact.record_heartbeat(now, heartbeat, me);
                return match (leaves, news) {
                    (true, _) => HeartbeatOutcome::Leaving,
                    (false, true) => HeartbeatOutcome::Changed,
                    (false, false) => HeartbeatOutcome::Unchanged,
                };
            }
            if heartbeat.incarnation < contact.incarnation {
                return HeartbeatOutcome::Unchanged;
            }
        }
        let fresh = Candidate {
            incarnation: heartbeat.incarnation,
            challenge: random().max(1),
            their_challenge: 0,
            sequence: 0,
            heard_at: now,
        };
        let candidate = match &mut self.candidate {
            Some(known) if known.incarnation == heartbeat.incarnation => known,
            Some(known)
                if known.incarnation > heartbeat.incarnation
                    && now.since(known.heard_at) < token_ms =>
            {
                return HeartbeatOutcome::Unchanged;
            }
            other => other.insert(fresh),
        };
        if heartbeat.sequence <= candidate.sequence {
            return HeartbeatOutcome::Unchanged;
        }
        let known = (candidate.sequence > 0, candidate.their_challenge);
        candidate.sequence = heartbeat.sequence;
        candidate.heard_at = now;
        let report = heartbeat.report_on(me.node, me.incarnation).copied();
        candidate.their_challenge = report.map_or(0, |report| report.challenge);
        if report.is_none_or(|report| report.echo != candidate.challenge) {
            // Report a change if the handshake has just begun or the peer's challenge differs, so
            // that this node sends its challenge and echo at once.
            let same = known == (true, candidate.their_challenge);
            return if same { HeartbeatOutcome::Unchanged } else { HeartbeatOutcome::Changed };
        }
        let candidate = *candidate;
        self.promote(now, link, heartbeat, candidate, token_ms)
    }

    fn promote(
        &mut self,
        now: Monotonic,
        link: LinkId,
        heartbeat: Heartbeat,
        candidate: Candidate,
        token_ms: u64,
    ) -> HeartbeatOutcome {
        let hold_ms = match self.flaps {
            Some((incarnation, at, times))
                if incarnation == heartbeat.incarnation && now.since(at) < FLAPS_FORGOTTEN_MS =>
            {
                match times {
                    0 | 1 => 0,
                    more => (token_ms << (more - 2).min(8)).min(HOLD_MS_MAX),
                }
            }
            _ => 0,
        };
        // Count the peer as recently overdue if it was lost and returns without having restarted
        // its daemon.
        let lost_before =
            self.flaps.filter(|(incarnation, ..)| *incarnation == heartbeat.incarnation);
        let returned_at = lost_before.map(|_| now);
        let contact = Contact {
            boot: heartbeat.boot,
            incarnation: heartbeat.incarnation,
            challenge: candidate.challenge,
            their_challenge: candidate.their_challenge,
            heard_at: now,
            grace_ms: 0,
            is_renewed: false,
            missed_at: returned_at.filter(|_| self.was_own_fault),
            returned_at,
            hears_us: true,
            hears_us_since: now,
            eligible_from: now + hold_ms,
            presumed_until: None,
            dropped_at: None,
            last: heartbeat,
        };
        for known in self.links.values_mut() {
            known.sequence = 0;
        }
        self.links.entry(link).or_default().on_heartbeat(now, &contact.last);
        self.candidate = None;
        HeartbeatOutcome::NewIncarnation(self.contact.replace(contact).map(Box::new))
    }

    /// Returns `true` if heartbeats arrive from the peer but do not echo this node's challenge.
    pub(super) fn is_deaf(&self, now: Monotonic) -> bool {
        match &self.contact {
            Some(contact) => !contact.hears_us && !contact.last.leaving,
            // During the handshake, require a recent heartbeat, because replayed old packets do not
            // show that the peer is alive.
            None => self
                .candidate
                .is_some_and(|c| now.since(c.heard_at) < overdue_ms(HEARTBEAT_INTERVAL_MS_MAX)),
        }
    }

    /// Extends the deadlines of the peer and its links by the length of a local pause.
    pub(super) fn extend_deadlines(&mut self, late_ms: u64) {
        if let Some(contact) = &mut self.contact {
            contact.grace_ms += late_ms;
        }
        for link in self.links.values_mut() {
            link.down_at = link.down_at + late_ms;
        }
    }

    /// Removes and returns the peer's `Contact` after its heartbeats have timed out. If
    /// `is_own_fault` is `true`, this node caused the loss, so the peer's readmission delay does
    /// not grow.
    pub(super) fn lose(&mut self, now: Monotonic, is_own_fault: bool) -> Option<Contact> {
        self.candidate = None;
        self.outbid_since = None;
        let contact = self.contact.take()?;
        let times = match self.flaps {
            Some((_, at, times)) if now.since(at) < FLAPS_FORGOTTEN_MS => times,
            _ => 0,
        };
        self.flaps = Some((contact.incarnation, now, times.saturating_add((!is_own_fault).into())));
        self.was_own_fault = is_own_fault;
        Some(contact)
    }

    /// Resets the flap count and ends the readmission delay.
    pub(super) fn reset_flaps(&mut self, now: Monotonic) {
        if let Some((_, _, times)) = &mut self.flaps {
            *times = 0;
        }
        if let Some(contact) = &mut self.contact {
            contact.eligible_from = contact.eligible_from.min(now);
        }
    }

    /// Updates the link states and returns the links that changed, with `true` for up.
    pub(super) fn update_links(&mut self, now: Monotonic) -> Vec<(LinkId, bool)> {
        let mut changed = Vec::new();
        let heard = self.contact.is_some();
        for (id, link) in &mut self.links {
            let up = heard && link.sequence > 0 && now < link.down_at;
            if up != link.up {
                link.up = up;
                changed.push((*id, up));
            }
        }
        changed
    }

    /// Abandons an unfinished handshake if the peer has been silent for the token timeout. Returns
    /// `true` if it did so.
    pub(super) fn forget_candidate(&mut self, now: Monotonic, token_ms: u64) -> bool {
        let silent = self.candidate.is_some_and(|known| now.since(known.heard_at) >= token_ms);
        if silent {
            self.candidate = None;
        }
        silent
    }

    /// Hashes what the outgoing heartbeat does not show of this peer, with times relative to `now`.
    pub(super) fn fingerprint(&self, now: Monotonic, token_ms: u64, hasher: &mut impl Hasher) {
        let age = |at: Monotonic| now.since(at).min(token_ms);
        (self.barred, self.outbid_since.map(age), self.candidate.map(|c| age(c.heard_at)))
            .hash(hasher);
        self.flaps
            .map(|(_, at, times)| (now.since(at).min(FLAPS_FORGOTTEN_MS), times))
            .hash(hasher);
        let Some(contact) = &self.contact else { return self.was_own_fault.hash(hasher) };
        contact.last.fingerprint(hasher);
        (now.since(contact.heard_at), contact.grace_ms, contact.is_renewed).hash(hasher);
        (age(contact.usable_since()), contact.eligible_from.since(now)).hash(hasher);
        contact.last_missed(now, token_ms).map(|at| now.since(at)).hash(hasher);
        contact.was_missed(now, token_ms).hash(hasher);
        contact.was_missed_since_return(now, token_ms).hash(hasher);
        contact.presumed_until.map(|until| until.since(now)).hash(hasher);
    }

    /// Returns the reports about this peer for an outgoing heartbeat. `taken` is `true` if this
    /// node accepts the peer as a possible member.
    pub(super) fn reports(
        &self,
        now: Monotonic,
        node: model::NodeId,
        taken: bool,
    ) -> Vec<ContactReport> {
        let contact = self.contact.as_ref().map(|contact| ContactReport {
            node,
            incarnation: contact.incarnation,
            challenge: contact.challenge,
            echo: contact.their_challenge,
            mutual: taken,
            overdue: taken && contact.is_overdue(now),
        });
        let candidate = self.candidate.as_ref().map(|candidate| ContactReport {
            node,
            incarnation: candidate.incarnation,
            challenge: candidate.challenge,
            echo: candidate.their_challenge,
            mutual: false,
            overdue: false,
        });
        contact.into_iter().chain(candidate).collect()
    }
}
