//! One peer as seen from here: contact by challenge and echo, silence, links.

use model::group::LinkId;
use std::collections::BTreeMap;

use model::{BootId, Incarnation, Monotonic};

use super::beat::{ContactReport, HEARTBEAT_INTERVAL_MS_MAX, Heartbeat};
use super::event::Identity;

/// Returns the silence in which three heartbeats were missed and the fourth is not due yet.
const fn overdue_ms(interval_ms: u64) -> u64 {
    3 * interval_ms + interval_ms / 2
}

/// A contact counts as unsteady for this many tokens after it was overdue. A cable that loses half of
/// all packets makes it overdue several times in this period.
const MISS_MEMORY_TOKENS: u64 = 10;

/// A peer that keeps getting lost without having died must stay this long before it is taken, at
/// most, so that a bad cable cannot change the view for ever.
const HOLD_MS_MAX: u64 = 10_000;

/// After this time without a loss, losses are forgotten.
const FLAPS_FORGOTTEN_MS: u64 = 60_000;

/// What is known of one peer.
#[derive(Clone, Debug, Default)]
pub(super) struct Peer {
    /// The incarnation of it that is heard and has proved to hear us.
    pub(super) contact: Option<Contact>,
    /// An incarnation of it that has not proved anything yet; may be a replay of old packets.
    candidate: Option<Candidate>,
    /// Its links, by number.
    pub(super) links: BTreeMap<LinkId, Link>,
    /// It was lost, rebooted or left while in our view: a view without it must come first.
    pub(super) barred: bool,
    /// Since when it has preferred a better set without us.
    pub(super) outbid_since: Option<Monotonic>,
    /// Since when it is heard without hearing us.
    pub(super) deaf_since: Option<Monotonic>,
    /// The incarnation that was lost last, when, and how often in a row.
    flaps: Option<(Incarnation, Monotonic, u32)>,
}

/// An incarnation of a peer that is heard and hears us.
#[derive(Clone, Debug)]
pub(super) struct Contact {
    pub(super) boot: BootId,
    pub(super) incarnation: Incarnation,
    /// What it must echo.
    challenge: u64,
    /// What we must echo.
    their_challenge: u64,
    /// When a new heartbeat last came in on any link.
    pub(super) heard_at: Monotonic,
    /// Our own lateness since then, which is not its fault.
    grace_ms: u64,
    /// This node has stood still during the present silence, and has begun the token anew.
    is_renewed: bool,
    /// When a heartbeat last ended a silence in which the contact was overdue.
    missed_at: Option<Monotonic>,
    /// Its last heartbeat.
    pub(super) last: Heartbeat,
    /// It echoes our challenge.
    pub(super) hears_us: bool,
    /// Since when it does.
    pub(super) hears_us_since: Monotonic,
    /// It is not taken before this.
    pub(super) taken_from: Monotonic,
    /// It was taken over from an earlier incarnation in our view; until then its other contacts are
    /// presumed to be as they were.
    pub(super) presumed_until: Option<Monotonic>,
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
    /// When the link counts as down unless another heartbeat arrives on it.
    pub(super) down_at: Monotonic,
}

/// What a heartbeat meant for its sender's peer.
#[derive(Debug)]
pub(super) enum Heard {
    /// Nothing, or no more than that the known incarnation goes on and has nothing new to say.
    Nothing,
    /// It says something new.
    News,
    /// It began to leave.
    Leaving,
    /// A new incarnation of it proved that it hears us; the one before, if that was still in contact.
    NewIncarnation(Option<Box<Contact>>),
}

impl Contact {
    /// Returns when its silence makes it lost. Of our token and its own the longer one counts.
    pub(super) fn deadline(&self, token_ms: u64) -> Monotonic {
        // An older version sends at the longest interval, however short its token is.
        let allowed_ms = token_ms.max(self.last.token_ms.into()).max(self.overdue_ms());
        self.heard_at + allowed_ms + self.grace_ms
    }

    /// Returns the silence in milliseconds after which the contact is overdue.
    pub(super) fn overdue_ms(&self) -> u64 {
        overdue_ms(self.last.interval_ms)
    }

    /// Returns `true` if the last three heartbeats are missing.
    pub(super) fn is_overdue(&self, now: Monotonic) -> bool {
        now >= self.heard_at + self.overdue_ms() + self.grace_ms
    }

    /// Returns `true` if the contact is overdue, or was so recently.
    pub(super) fn was_missed(&self, now: Monotonic, token_ms: u64) -> bool {
        self.last_missed(now, token_ms).is_some()
    }

    /// Returns the last time at which the contact was overdue, if that was recently.
    pub(super) fn last_missed(&self, now: Monotonic, token_ms: u64) -> Option<Monotonic> {
        let is_recent = |at: &Monotonic| now.since(*at) < MISS_MEMORY_TOKENS * token_ms;
        if self.is_overdue(now) { Some(now) } else { self.missed_at.filter(is_recent) }
    }

    /// Begins the token anew after a standstill of this node. This works once in a silence, so that a
    /// node that stands still again and again still notices a death.
    pub(super) fn renew_token(&mut self, now: Monotonic) {
        if self.is_overdue(now) {
            // it was late before the standstill
            self.missed_at = Some(now);
        }
        if !std::mem::replace(&mut self.is_renewed, true) {
            self.grace_ms = self.grace_ms.max(now.since(self.heard_at));
        }
    }

    /// Returns the time from which it hears us and need not prove itself any more.
    pub(super) fn usable_since(&self) -> Monotonic {
        self.hears_us_since.max(self.taken_from)
    }

    pub(super) fn is_presumed(&self, now: Monotonic) -> bool {
        self.presumed_until.is_some_and(|until| now < until)
    }

    /// Takes a heartbeat and tells whether it says anything new.
    fn take(&mut self, now: Monotonic, heartbeat: Heartbeat, me: &Identity) -> bool {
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
    fn hear(&mut self, now: Monotonic, heartbeat: &Heartbeat) {
        if heartbeat.sequence > self.sequence {
            self.sequence = heartbeat.sequence;
            self.down_at = now + overdue_ms(heartbeat.interval_ms);
        }
    }
}

impl Peer {
    /// Makes the record of a peer nothing was heard of.
    pub(super) fn new(links: impl Iterator<Item = LinkId>) -> Self {
        Self { links: links.map(|link| (link, Link::default())).collect(), ..Self::default() }
    }

    /// Takes a heartbeat. Only a new heartbeat of an incarnation that has proved to hear us counts as a
    /// sign of life: a copy of an old one, or of an old incarnation, changes nothing.
    pub(super) fn hear(
        &mut self,
        now: Monotonic,
        link: LinkId,
        heartbeat: Heartbeat,
        me: &Identity,
        token_ms: u64,
        mut random: impl FnMut() -> u64,
    ) -> Heard {
        if let Some(contact) = &mut self.contact {
            if contact.incarnation == heartbeat.incarnation {
                self.links.entry(link).or_default().hear(now, &heartbeat);
                if heartbeat.sequence <= contact.last.sequence {
                    return Heard::Nothing;
                }
                let leaves = heartbeat.leaving && !contact.last.leaving;
                let news = contact.take(now, heartbeat, me);
                return match (leaves, news) {
                    (true, _) => Heard::Leaving,
                    (false, true) => Heard::News,
                    (false, false) => Heard::Nothing,
                };
            }
            if heartbeat.incarnation < contact.incarnation {
                return Heard::Nothing;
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
                return Heard::Nothing;
            }
            other => other.insert(fresh),
        };
        if heartbeat.sequence <= candidate.sequence {
            return Heard::Nothing;
        }
        let known = (candidate.sequence > 0, candidate.their_challenge);
        candidate.sequence = heartbeat.sequence;
        candidate.heard_at = now;
        let report = heartbeat.report_on(me.node, me.incarnation).copied();
        candidate.their_challenge = report.map_or(0, |report| report.challenge);
        if report.is_none_or(|report| report.echo != candidate.challenge) {
            // Our next heartbeat must carry the challenge, or the echo.
            let same = known == (true, candidate.their_challenge);
            return if same { Heard::Nothing } else { Heard::News };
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
    ) -> Heard {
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
        // A peer that was lost without having died was missed, too.
        let lost_before =
            self.flaps.filter(|(incarnation, ..)| *incarnation == heartbeat.incarnation);
        let missed_at = lost_before.map(|_| now);
        let contact = Contact {
            boot: heartbeat.boot,
            incarnation: heartbeat.incarnation,
            challenge: candidate.challenge,
            their_challenge: candidate.their_challenge,
            heard_at: now,
            grace_ms: 0,
            is_renewed: false,
            missed_at,
            hears_us: true,
            hears_us_since: now,
            taken_from: now + hold_ms,
            presumed_until: None,
            last: heartbeat,
        };
        for known in self.links.values_mut() {
            known.sequence = 0;
        }
        self.links.entry(link).or_default().hear(now, &contact.last);
        self.candidate = None;
        Heard::NewIncarnation(self.contact.replace(contact).map(Box::new))
    }

    /// Tells whether it is heard but does not show that it hears us.
    pub(super) fn is_deaf(&self, now: Monotonic) -> bool {
        match &self.contact {
            Some(contact) => !contact.hears_us && !contact.last.leaving,
            // Old packets that somebody repeats are no sign of life.
            None => self
                .candidate
                .is_some_and(|c| now.since(c.heard_at) < overdue_ms(HEARTBEAT_INTERVAL_MS_MAX)),
        }
    }

    /// Adds this node's own lateness to what its peer and its links are allowed.
    pub(super) fn allow(&mut self, late_ms: u64) {
        if let Some(contact) = &mut self.contact {
            contact.grace_ms += late_ms;
        }
        for link in self.links.values_mut() {
            link.down_at = link.down_at + late_ms;
        }
    }

    /// Forgets a contact whose silence was too long. If the fault is this node's own, the loss does not
    /// lengthen the time for which the peer must prove itself.
    pub(super) fn lose(&mut self, now: Monotonic, is_own_fault: bool) -> Option<Contact> {
        self.candidate = None;
        self.outbid_since = None;
        let contact = self.contact.take()?;
        let times = match self.flaps {
            Some((_, at, times)) if now.since(at) < FLAPS_FORGOTTEN_MS => times,
            _ => 0,
        };
        self.flaps = Some((contact.incarnation, now, times.saturating_add((!is_own_fault).into())));
        Some(contact)
    }

    /// Forgets how often it was lost, and ends the time in which it must prove itself.
    pub(super) fn forgive(&mut self, now: Monotonic) {
        if let Some((_, _, times)) = &mut self.flaps {
            *times = 0;
        }
        if let Some(contact) = &mut self.contact {
            contact.taken_from = contact.taken_from.min(now);
        }
    }

    /// Takes down or up the links whose state changed and names them.
    pub(super) fn judge_links(&mut self, now: Monotonic) -> Vec<(LinkId, bool)> {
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

    /// Drops a candidate that fell silent; tells whether there was one.
    pub(super) fn forget_candidate(&mut self, now: Monotonic, token_ms: u64) -> bool {
        let silent = self.candidate.is_some_and(|known| now.since(known.heard_at) >= token_ms);
        if silent {
            self.candidate = None;
        }
        silent
    }

    /// Returns what our heartbeat says of this peer; `taken` tells whether its contact counts.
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
