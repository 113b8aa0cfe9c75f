//! The membership state machine, which tracks peers, agrees on views (numbered lists of members)
//! and computes quorum.
//!
//! Heartbeats are neither acknowledged nor retried. Each one carries the sender's full state (the
//! peers it hears, the view it proposes and its current view), so a lost heartbeat only delays
//! agreement. A change triggers an extra heartbeat immediately. In a large cluster, each of these
//! would cause many more, so a node gathers the news of its peers for a moment.
//!
//! # Timing
//!
//! - If two nodes have different token timeouts, the longer one applies. A node that may not feed
//!   watchdogs for that long sets a limit (`token_limit`).
//! - A node that was itself paused extends its peers' deadlines by the length of the pause.
//! - A joining node that does not hear all members yet waits for half a token timeout. A view
//!   formed earlier would lack a healthy member.
//! - A short token timeout shortens the heartbeat interval, but not the timeouts of the replicated
//!   Raft log. Raft already learns of a lost leader from the view, and its disk writes take as long
//!   as before.

use model::group::LinkId;
use model::group::Quorum;
use model::quorum_device::{DeviceQuestion, DeviceVote};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Incarnation, Member, Monotonic, NodeId, Safeguard, View};

use self::outdated::NewerSettings;
use self::token_limit::TokenLimit;
use super::agreement::{self, Choice};
use super::ballot::Ballot;
use super::beat::{Heartbeat, Proposal, ViewStamp, heartbeat_interval_ms};
use super::bookkeeping::{Pauses, RecentWarnings, SendBudget};
use super::event::{
    Effect, Event, FaultySide, GroupConf, Identity, PeerChange, Unreadable, Warning,
};
use super::log_claim::LogClaim;
use super::peer::{Contact, HeartbeatOutcome, Peer};
use super::quorum::{VoteHistory, VoteMemory, configured_votes};

/// The threshold below which a late timer counts as scheduling jitter rather than a pause.
const LATENESS_IGNORED_MS: u64 = 20;

/// The maximum time for which a node without quorum delays readmitting a flapping peer.
const HOLD_MS_WITHOUT_QUORUM: u64 = 3_000;

/// The maximum time that a leaving node waits for its peers to install a view without it.
const LEAVE_MS_MAX: u64 = 400;

/// The membership state machine of one node.
#[derive(Clone, Debug)]
pub struct Group {
    pub(super) me: Identity,
    pub(super) conf: GroupConf,
    pub(super) peers: BTreeMap<NodeId, Peer>,
    pub(super) installed: Option<InstalledView>,
    pub(super) quorum: Quorum,
    pub(super) pauses: Pauses,
    pub(super) warned: RecentWarnings,
    /// The number of times that each node has joined the membership.
    pub(super) joins: BTreeMap<NodeId, u32>,
    proposal: Proposal,
    /// The time since which a proposed member proposes something else.
    disputed_since: Option<Monotonic>,
    /// The time until which this node listens after a pause of its own.
    listens_until: Monotonic,
    /// `true` if this node's first view joins it to members that already act without quorum.
    joins_minority: bool,
    newer: NewerSettings,
    /// The highest view number that this node has installed or proposed.
    highest: u64,
    history: VoteHistory,
    /// The value of the last `Effect::KeepVotes`, if there was one.
    kept_votes: Option<Option<VoteMemory>>,
    /// The local state of the replicated log, or `None` until the node daemon has reported it.
    log: Option<LogClaim>,
    /// The value of the last `Effect::SmallestQuorum`.
    smallest_quorum: Option<usize>,
    /// The value of the last `Effect::StartsAlone`.
    starts_alone: bool,
    /// The value of the last `Effect::EvenSplit`.
    even_split: super::quorum::EvenSplit,
    random: fastrand::Rng,
    budget: SendBudget,
    sequence: u64,
    last_sent: Option<Heartbeat>,
    has_unsent_changes: bool,
    /// `true` if the membership, the vote count and the outgoing heartbeat must be recomputed.
    has_changes: bool,
    /// `true` if heartbeats have brought news since the last recomputation.
    has_news: bool,
    /// The time until which such news is gathered.
    gathers_until: Monotonic,
    /// The time at which the membership must be recomputed even if no event arrives.
    wake_at: Option<Monotonic>,
    next_beat: Monotonic,
    /// The start of the search for peers. A pause before the first view postpones it.
    started: Monotonic,
    /// See [`Event::WasAlone`].
    was_alone: bool,
    leaving_since: Option<Monotonic>,
    left: bool,
    stuck: bool,
    /// `true` if the configuration lets a partition without quorum keep running its resources.
    serves_without_quorum: bool,
    token_limit: TokenLimit,
    /// The quorate peers whose newer corosync.conf no longer lists this node.
    removed_by: BTreeSet<NodeId>,
    /// The peers whose packets have failed authentication.
    unreadable_peers: BTreeSet<NodeId>,
}

/// The membership that is currently in effect on this node.
#[derive(Clone, Debug)]
pub(super) struct InstalledView {
    pub(super) stamp: ViewStamp,
    pub(super) view: View,
    /// The time at which the view was installed.
    at: Monotonic,
    ballot: Ballot,
    /// The quorum device's answer to this node.
    device_vote: Option<DeviceVote>,
    /// Set while the view is not emitted yet. It waits for the quorum device until this time.
    held_until: Option<Monotonic>,
}

impl Group {
    /// Creates the state for a newly started node daemon. The first tick sends the first heartbeat.
    pub fn new(me: Identity, conf: GroupConf, now: Monotonic) -> Self {
        let expected = configured_votes(&conf.rules, &conf.votes());
        Self {
            peers: peers_of(&conf, me.node),
            conf,
            installed: None,
            quorum: Quorum::default(),
            pauses: Pauses::default(),
            warned: RecentWarnings::default(),
            joins: BTreeMap::new(),
            proposal: Proposal::default(),
            disputed_since: None,
            listens_until: now,
            joins_minority: false,
            newer: NewerSettings::default(),
            highest: me.last_view,
            history: VoteHistory::new(expected),
            kept_votes: None,
            log: None,
            smallest_quorum: None,
            starts_alone: false,
            even_split: super::quorum::EvenSplit::Neither,
            random: fastrand::Rng::with_seed(me.seed),
            budget: SendBudget::new(now),
            sequence: 0,
            last_sent: None,
            has_unsent_changes: false,
            has_changes: true,
            has_news: false,
            gathers_until: now,
            wake_at: None,
            next_beat: now,
            started: now,
            was_alone: false,
            leaving_since: None,
            left: false,
            stuck: false,
            serves_without_quorum: false,
            token_limit: TokenLimit::default(),
            removed_by: BTreeSet::new(),
            unreadable_peers: BTreeSet::new(),
            me,
        }
    }

    /// Returns the local node's ID.
    pub fn node(&self) -> NodeId {
        self.me.node
    }

    /// Returns the current view, or `None` before the first is installed.
    pub fn view(&self) -> Option<&View> {
        self.installed.as_ref().map(|installed| &installed.view)
    }

    /// Returns the quorum state of the current view.
    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    /// Processes one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::HeartbeatReceived { link, heartbeat } => {
                self.on_heartbeat(now, link, *heartbeat, out)
            }
            Event::Unreadable { address, claims, why } => {
                self.on_unreadable_packet(now, address, claims, why, out);
            }
            Event::Tick { late_ms } => self.on_tick(now, late_ms, out),
            Event::ConfChanged(conf) => self.reconfigure(now, *conf, out),
            Event::LeaveRequested => {
                self.leaving_since.get_or_insert(now);
                self.has_changes = true;
            }
            Event::Stuck(stuck) => self.stuck = stuck,
            Event::WaitForAllSatisfied => {
                self.history.wait_for_all_satisfied = true;
                self.newer = NewerSettings::default();
                self.has_changes = true;
            }
            Event::Restarted => (self.history.is_resuming, self.has_changes) = (true, true),
            Event::WasAlone => (self.was_alone, self.has_changes) = (true, true),
            Event::Log(claim) => {
                self.log = Some(*claim);
                self.has_changes = true;
            }
            Event::Device(answer) => self.device_answered(answer),
            Event::ExpectedVotes(votes) => {
                self.history.set_expected(votes.saturating_sub(self.conf.rules.device_votes()));
                (self.history.is_set_by_operator, self.history.is_overridden) = (true, true);
                self.newer = NewerSettings::default();
                self.has_changes = true;
            }
            Event::ServesWithoutQuorum(serves) => self.serves_without_quorum = serves,
            Event::TokenLimit(limit_ms) => self.token_limit.own_ms = limit_ms,
        }
        self.follow_token_limit(now, out);
        self.expire(now, out);
        self.end_needless_holds(now);
        // Recompute only if something has changed or a timer is due. Most heartbeats repeat the
        // previous one and change nothing.
        self.has_changes |= self.wake_at.is_some_and(|at| now >= at);
        // A heartbeat must never carry a proposal that ignores what it reports.
        let may_send = now >= self.next_beat || self.has_unsent_changes;
        self.has_changes |= self.has_news && (now >= self.gathers_until || may_send);
        if self.has_changes {
            (self.has_news, self.gathers_until) = (false, now + self.gathering_ms());
            self.announce_smallest_quorum(out);
            self.compare_quorum_settings();
            self.limit_restored_votes();
            self.bar_lost_suspects(now);
            self.give_way_after_pause(now);
            // Repeat the agreement step, because adopting one membership may make the next one
            // possible. This converges within a few rounds.
            for _ in 0..4 {
                if !self.agree(now, out) {
                    break;
                }
            }
            self.count_votes(now, out);
            self.wake_at = self.timers().filter(|at| *at > now).min();
        }
        self.send_heartbeat_if_needed(now, out);
    }

    /// Returns the deadline for the next `Event::Tick`.
    pub fn wake_at(&self, now: Monotonic) -> Monotonic {
        let token = self.conf.token_ms;
        let contacts = self.peers.values().filter_map(|peer| peer.contact.as_ref());
        let links = self.peers.values().flat_map(|peer| peer.links.values());
        let first = contacts
            .map(|contact| contact.deadline(token, self.token_limit.applied_ms))
            .chain(links.filter(|link| link.up).map(|link| link.down_at))
            .chain(self.wake_at)
            .chain(self.has_news.then_some(self.gathers_until))
            .chain(self.has_unsent_changes.then(|| self.budget.next_at(now)))
            .filter(|at| *at > now)
            .min();
        // Wake no later than the next heartbeat, and immediately if it is overdue. All other past
        // deadlines have been handled already.
        let beat = self.next_beat.max(now);
        first.map_or(beat, |first| first.min(beat))
    }

    /// Returns the times at which the view or the votes may change without any incoming heartbeat.
    fn timers(&self) -> impl Iterator<Item = Monotonic> {
        let timeout_ms = self.settle_timeout_ms();
        let peers = self.peers.values().flat_map(move |peer| {
            let outbid = peer.outbid_since.map(|since| since + timeout_ms);
            let contact = peer.contact.as_ref();
            let taken = contact.map(|contact| contact.eligible_from);
            let settled = contact.map(|contact| contact.usable_since() + timeout_ms);
            outbid
                .into_iter()
                .chain(taken)
                .chain(settled)
                .chain(contact.and_then(|c| c.presumed_until))
        });
        let alone = self.installed.is_none().then(|| self.search_ends());
        let held = self.installed.as_ref().and_then(|installed| installed.held_until);
        let settled = self.installed.as_ref().map(|installed| installed.at + timeout_ms);
        let listens = Some(self.listens_until);
        let own = [alone, held, settled, listens, self.follows_at(), self.withdraws_at()];
        peers.chain(own.into_iter().flatten()).chain(self.history.last_man_standing_at)
    }

    /// Returns the shortest time between two reactions to the news of peers. It grows with the number
    /// of pairs, which limits the packets of the whole cluster: 0 up to 6 nodes, and 30 ms for 32.
    fn gathering_ms(&self) -> u64 {
        let peers = self.peers.len() as u64;
        (peers * peers / 32).min(heartbeat_interval_ms(self.conf.token_ms) / 3)
    }

    /// Returns how long to wait before forming a membership without a peer that proposes a
    /// different one, or that is new and does not reach all members yet.
    fn settle_timeout_ms(&self) -> u64 {
        self.conf.token_ms / 2
    }

    fn on_heartbeat(
        &mut self,
        now: Monotonic,
        link: LinkId,
        heartbeat: Heartbeat,
        out: &mut Vec<Effect>,
    ) {
        let from = heartbeat.from;
        if from == self.me.node {
            if heartbeat.boot != self.me.boot {
                self.warn(now, Warning::SameNodeId { node: from }, out);
            }
            return;
        }
        if self.is_locked_out(&heartbeat) {
            return self.report_locked_out(now, from, link, out);
        }
        if heartbeat.to_unlisted {
            self.on_removal_notice(now, &heartbeat, out);
            return;
        }
        // Forget any earlier report from this peer that this node was removed. An ordinary
        // heartbeat shows that the peer's corosync.conf lists this node.
        if self.removed_by.remove(&from) {
            self.has_changes = true;
            self.warned.remove_resolved(|known| matches!(known, Warning::Removed { .. }));
        }
        let Some(peer) = self.peers.get_mut(&from) else {
            self.warn(now, Warning::NotInNodelist { node: from }, out);
            let heartbeat = Heartbeat { to_unlisted: true, ..self.build_heartbeat(now) };
            out.push(Effect::AnswerUnlisted { link, heartbeat });
            return;
        };
        if let (Some(name), Some(known)) = (&heartbeat.name, self.conf.nodes.get_mut(&from))
            && !known.named
            && known.name != *name
        {
            known.name.clone_from(name);
            self.has_changes = true;
        }
        let (boot, incarnation) = (heartbeat.boot, heartbeat.incarnation);
        let theirs = heartbeat.conf_version;
        let same_conf = heartbeat.conf_digest == self.conf.digest
            && heartbeat.quorum_digest.is_none_or(|digest| digest == self.conf.quorum_digest);
        let random = &mut self.random;
        let token = self.conf.token_ms;
        let heard = peer.on_heartbeat(now, link, heartbeat, &self.me, token, || random.u64(..));
        self.apply_outcome(now, from, (boot, incarnation), heard, out);
        self.unreadable_peers.remove(&from);
        let name = self.conf.name_of(from);
        self.warned.remove_resolved(|known| {
            matches!(known, Warning::Unreadable { node, .. } if *node == name)
                || matches!(known, Warning::ConfDiffers { node, .. } if same_conf && *node == name)
        });
        if !same_conf {
            let node = name;
            let ours = self.conf.version;
            self.warn(now, Warning::ConfDiffers { node, theirs, ours }, out);
        }
    }

    /// Reports that a peer has left, appeared or restarted, if its heartbeat shows that.
    fn apply_outcome(
        &mut self,
        now: Monotonic,
        from: NodeId,
        (boot, incarnation): (BootId, Incarnation),
        heard: HeartbeatOutcome,
        out: &mut Vec<Effect>,
    ) {
        let Some(peer) = self.peers.get_mut(&from) else { return };
        let in_view = self.installed.as_ref().is_some_and(|i| i.view.members.contains_key(&from));
        match heard {
            HeartbeatOutcome::Unchanged => self.fall_in_step(now),
            HeartbeatOutcome::Changed => self.has_news = true,
            HeartbeatOutcome::Leaving => {
                self.has_changes = true;
                peer.barred |= in_view;
                out.push(Effect::Peer { node: from, change: PeerChange::Left });
                self.downscale(from);
            }
            HeartbeatOutcome::NewIncarnation(before) => {
                self.has_news = true;
                self.has_changes |= in_view;
                let same_boot = before.as_ref().is_some_and(|before| before.boot == boot);
                let left = before.as_ref().is_some_and(|before| before.last.leaving);
                if before.is_some() && !same_boot && !left {
                    out.push(Effect::Peer { node: from, change: PeerChange::Rebooted });
                }
                if same_boot && !left && in_view && !peer.barred {
                    if let Some(contact) = &mut peer.contact {
                        contact.presumed_until = Some(now + self.conf.token_ms);
                    }
                    out.push(Effect::MemberRestarted { node: from, incarnation });
                } else {
                    peer.barred |= in_view;
                    let change = PeerChange::Appeared { boot, incarnation };
                    out.push(Effect::Peer { node: from, change });
                }
            }
        }
    }

    /// Handles a peer's report that its corosync.conf does not list this node.
    ///
    /// This node counts as removed only if the peer's file is newer and the peer has quorum.
    fn on_removal_notice(&mut self, now: Monotonic, heartbeat: &Heartbeat, out: &mut Vec<Effect>) {
        let newer = heartbeat.conf_version > self.conf.version;
        if !newer || !heartbeat.quorate || !self.peers.contains_key(&heartbeat.from) {
            return;
        }
        self.has_changes |= self.removed_by.is_empty();
        self.removed_by.insert(heartbeat.from);
        let by = self.conf.name_of(heartbeat.from);
        self.warn(now, Warning::Removed { by }, out);
    }

    fn on_unreadable_packet(
        &mut self,
        now: Monotonic,
        address: String,
        claims: Option<NodeId>,
        why: Unreadable,
        out: &mut Vec<Effect>,
    ) {
        // Ignore packets that claim to come from this node or from an unknown node.
        let Some(claims) = claims.filter(|node| self.peers.contains_key(node)) else { return };
        self.unreadable_peers.insert(claims);
        if now.since(self.started) < self.conf.token_ms {
            // Do not warn right after startup. Contact with other peers must be established first,
            // because it shows which side is misconfigured.
            return;
        }
        let hears_others = self.peers.values().any(|peer| peer.contact.is_some());
        let fault = match (hears_others, self.unreadable_peers.len()) {
            (true, _) => FaultySide::Remote,
            (false, 2..) => FaultySide::Local,
            (false, _) => FaultySide::Unknown,
        };
        let node = self.conf.name_of(claims);
        self.warn(now, Warning::Unreadable { node, address, why, fault }, out);
    }

    fn on_tick(&mut self, now: Monotonic, late_ms: u64, out: &mut Vec<Effect>) {
        self.pauses.note(now, late_ms);
        if late_ms < LATENESS_IGNORED_MS {
            return;
        }
        for peer in self.peers.values_mut() {
            peer.extend_deadlines(late_ms);
        }
        self.disputed_since = self.disputed_since.map(|since| now.min(since + late_ms));
        if self.installed.is_none() {
            self.started = now.min(self.started + late_ms);
        }
        let token_ms = self.conf.token_ms;
        if late_ms >= token_ms / 2 {
            // Bypass deduplication so that every pause is logged.
            out.push(Effect::Warning(Warning::OwnPause { ms: late_ms, token_ms }));
            if Safeguard::PausedNodeListens.is_enabled() {
                let contacts = self.peers.values_mut().filter_map(|peer| peer.contact.as_mut());
                contacts.for_each(|contact| contact.renew_token(now));
                self.listens_until = now + token_ms;
                out.push(Effect::Listen { ms: token_ms });
            }
        }
    }

    fn reconfigure(&mut self, now: Monotonic, mut conf: GroupConf, out: &mut Vec<Effect>) {
        self.warned.forget();
        if let Entry::Vacant(place) = conf.nodes.entry(self.me.node) {
            if let Some(own) = self.conf.nodes.get(&self.me.node) {
                place.insert(own.clone());
            }
            self.warn(now, Warning::SelfNotInNodelist, out);
        }
        for (id, node) in conf.nodes.iter_mut().filter(|(_, node)| !node.named) {
            // Keep the name that was learned from the node's heartbeats.
            let known = self.conf.nodes.get(id).filter(|known| !known.named);
            if let Some(known) = known.filter(|known| known.addresses == node.addresses) {
                node.name.clone_from(&known.name);
            }
        }
        let before = configured_votes(&self.conf.rules, &self.conf.votes());
        let after = configured_votes(&conf.rules, &conf.votes());
        self.peers.retain(|node, _| conf.nodes.contains_key(node));
        for (node, fresh) in peers_of(&conf, self.me.node) {
            let peer = self.peers.entry(node).or_insert(fresh.clone());
            peer.links.retain(|link, _| fresh.links.contains_key(link));
            for (link, state) in fresh.links {
                peer.links.entry(link).or_insert(state);
            }
        }
        if after != before {
            self.history.set_expected(after);
        }
        self.removed_by.clear();
        self.has_changes = true;
        self.conf = conf;
    }

    /// Declares peers lost if they have been silent for too long, and updates the link states.
    fn expire(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let token_ms = self.conf.token_ms;
        let expired = self.take_expired(now);
        // Without a view, no member can show that the fault is the peer's.
        let is_own_fault = !expired.is_empty() && (self.view().is_none() || self.is_isolated(now));
        for (node, peer) in &mut self.peers {
            self.has_changes |= peer.forget_candidate(now, token_ms);
            if expired.contains(node)
                && let Some(lost) = peer.lose(now, is_own_fault)
            {
                self.has_changes = true;
                let in_view = |i: &InstalledView| i.view.members.contains_key(node);
                peer.barred |= self.installed.as_ref().is_some_and(in_view);
                if !lost.last.leaving {
                    let change = PeerChange::Lost { silent_ms: now.since(lost.heard_at) };
                    out.push(Effect::Peer { node: *node, change });
                }
            }
            for (link, up) in peer.update_links(now) {
                out.push(Effect::LinkChange { node: *node, link, up });
            }
        }
    }

    /// Returns `true` if a peer is eligible to be a member of the next view.
    pub(super) fn is_eligible(&self, now: Monotonic, node: NodeId, peer: &Peer) -> bool {
        let Some(contact) = &peer.contact else { return false };
        contact.hears_us
            && !contact.last.leaving
            && !peer.barred
            && now >= contact.eligible_from
            && !self.has_left_us_out(node, contact)
            && !self.stands_aside(now)
    }

    /// Ends the readmission delay of flapping peers where waiting would do harm.
    ///
    /// If this node and the peer may both be running the same resources, the peer is admitted
    /// immediately, because the resources stay active twice until the partitions merge. A node
    /// without quorum runs nothing and may soon be fenced, so it admits a quorate peer immediately
    /// and any other peer after a short delay. A quorum device could use that delay to give its vote
    /// to each of the two in turn, so there is none with a device.
    fn end_needless_holds(&mut self, now: Monotonic) {
        let (quorate, anyway) = (self.quorum.quorate, self.serves_without_quorum);
        let has_device = self.conf.rules.device.is_some();
        let rivals = self.held_rivals(now);
        for (node, peer) in &mut self.peers {
            let Some(contact) = &mut peer.contact else { continue };
            let held_ms = now.since(contact.hears_us_since);
            let is_needless = match (quorate, contact.last.quorate) {
                (true, theirs) => theirs,
                (false, true) if Safeguard::IsolatedNodeAbstains.is_enabled() => true,
                (false, _) => has_device || held_ms >= HOLD_MS_WITHOUT_QUORUM,
            };
            if contact.eligible_from > now && (is_needless || anyway || rivals.contains(node)) {
                contact.eligible_from = now;
                self.has_changes = true;
            }
        }
    }

    /// Returns `true` if `node` is in this node's membership, but has itself moved on to a later
    /// membership without this node.
    ///
    /// This node must then adopt a membership without `node` before rejoining, so that the local
    /// controller sees the split.
    fn has_left_us_out(&self, node: NodeId, contact: &Contact) -> bool {
        let (Some(ours), Some(theirs)) = (&self.installed, &contact.last.installed) else {
            return false;
        };
        ours.view.members.contains_key(&node)
            && theirs.number > ours.stamp.number
            && !theirs.members.contains(&self.me.node)
    }

    /// Proposes the best set of nodes, and installs it as the view if all its members propose the
    /// same. Returns `true` if a view was installed.
    fn agree(&mut self, now: Monotonic, out: &mut Vec<Effect>) -> bool {
        if self.leaving_since.is_some() {
            return false;
        }
        let choice = self.choose(now);
        let members: Vec<Member> =
            choice.members.iter().filter_map(|id| self.member(*id)).collect();
        let digest = agreement::digest(members.iter().map(|m| (m.id, m.boot, m.incarnation)));
        let others = || {
            let others = choice.members.iter().filter(|node| **node != self.me.node);
            others.filter_map(|node| self.peers.get(node)?.contact.as_ref())
        };
        let same_set = others().map(|c| &c.last.proposal).filter(|p| p.digest == digest);
        let own = match &self.installed {
            Some(installed) if installed.stamp.digest == digest => installed.stamp.number,
            _ if self.proposal.digest == digest => self.proposal.number,
            _ => self.highest + 1,
        };
        let number = same_set.map(|proposal| proposal.number).fold(own, u64::max);
        let all_want_it = others().all(|contact| {
            let their_proposal = &contact.last.proposal;
            (their_proposal.digest, their_proposal.number) == (digest, number)
        });
        // A member that has installed this view proves that all wanted it, even if one of them has
        // moved on since. This node needs the view to readmit a barred peer that has returned.
        let settle_ms = self.settle_timeout_ms();
        let barred = self.peers.values().filter(|peer| peer.barred);
        let is_awaited = barred
            .filter_map(|peer| peer.contact.as_ref())
            .any(|contact| !contact.last.leaving && now >= contact.usable_since() + settle_ms);
        let mut installed = others().filter_map(|contact| contact.last.installed.as_ref());
        let was_agreed =
            is_awaited && installed.any(|view| (view.digest, view.number) == (digest, number));
        let Choice { members: ids, score: worth, .. } = choice;
        self.track_agreement(now, all_want_it);
        self.note_former_views(&ids, digest);
        self.highest = self.highest.max(number);
        if self.proposal.digest != digest && !all_want_it {
            self.await_newcomers(&ids, out);
        }
        self.proposal = Proposal { number, digest, members: ids.clone(), score: worth };
        let holds = self
            .installed
            .as_ref()
            .is_some_and(|i| (i.stamp.number, i.stamp.digest) == (number, digest));
        if holds || !(all_want_it || was_agreed) || self.is_waiting_for_peers(now, ids.len()) {
            return false;
        }
        self.disputed_since = None;
        self.await_full_search(now, ids.len(), out);
        self.listen_if_given_up(now, &ids, out);
        self.hold_fencing(now, &ids, out);
        self.install(now, ViewStamp { number, digest, members: ids }, members, out);
        true
    }

    fn member(&self, id: NodeId) -> Option<Member> {
        let (boot, incarnation) = if id == self.me.node {
            (self.me.boot, self.me.incarnation)
        } else {
            let contact = self.peers.get(&id)?.contact.as_ref()?;
            (contact.boot, contact.incarnation)
        };
        Some(Member { id, name: self.conf.nodes.get(&id)?.name.clone(), boot, incarnation })
    }

    fn install(
        &mut self,
        now: Monotonic,
        stamp: ViewStamp,
        members: Vec<Member>,
        out: &mut Vec<Effect>,
    ) {
        for (node, peer) in &mut self.peers {
            if !stamp.members.contains(node) {
                peer.barred = false;
            }
            if let Some(contact) = &mut peer.contact {
                contact.presumed_until = None;
            }
        }
        for member in &stamp.members {
            if self.view().is_none_or(|view| !view.members.contains_key(member)) {
                *self.joins.entry(*member).or_default() += 1;
            }
        }
        self.history.last_man_standing_at = None;
        let claims = self.claims(&stamp.members);
        self.history.enter_view(&claims);
        let members = members.into_iter().map(|member| (member.id, member)).collect();
        let had_quorum = self.quorum.quorate;
        let held_until = Some(self.end_hold(now, &stamp.members, out));
        let question = DeviceQuestion { view: stamp.number, members: stamp.members.clone() };
        out.push(Effect::AskDevice(question));
        let view = View { number: stamp.number, members, quorate: false };
        let (ballot, members) = (Ballot::new(&stamp.members), stamp.members.clone());
        self.installed =
            Some(InstalledView { stamp, view, at: now, ballot, device_vote: None, held_until });
        self.update_quorum(now, &claims, out);
        if self.quorum.quorate && !had_quorum {
            // Reset the flap counts of the nodes that are still absent. This node has just regained
            // quorum, so the lost contacts were probably its own fault.
            let absent = self.peers.iter_mut().filter(|(node, _)| !members.contains(node));
            absent.for_each(|(_, peer)| peer.reset_flaps(now));
        }
    }

    /// If this node is leaving the cluster, emits `Effect::Left` once all peers have dropped it
    /// from their membership, or after a timeout.
    fn end_leave(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let Some(since) = self.leaving_since else { return };
        let mut others = self.peers.values().filter_map(|peer| peer.contact.as_ref());
        let known = others.all(|contact| {
            contact.last.leaving
                || contact
                    .last
                    .installed
                    .as_ref()
                    .is_none_or(|v| !v.members.contains(&self.me.node))
        });
        if known || now.since(since) >= LEAVE_MS_MAX {
            self.left = true;
            out.push(Effect::Left);
        }
    }
}

/// Creates the initial state for each peer, with the links that it shares with this node.
fn peers_of(conf: &GroupConf, me: NodeId) -> BTreeMap<NodeId, Peer> {
    let own = conf.nodes.get(&me).map(|node| &node.addresses);
    let peers = conf.nodes.iter().filter(|(node, _)| **node != me).map(|(node, their)| {
        let shared = their.addresses.keys().filter(|l| own.is_some_and(|own| own.contains_key(l)));
        (*node, Peer::new(shared.copied()))
    });
    peers.collect()
}

mod blame;
mod choice;
mod deadline;
mod fingerprint;
mod other_keys;
mod outdated;
mod search;
mod sending;
#[cfg(test)]
#[allow(clippy::wildcard_enum_match_arm, reason = "a story looks for one effect among many")]
mod simulation;
#[cfg(test)]
#[allow(clippy::wildcard_enum_match_arm, reason = "a story looks for one effect among many")]
mod tests;
mod token_limit;
mod vote_count;
mod vote_memory;
mod warnings;
