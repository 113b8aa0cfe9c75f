//! Leader election.
//!
//! A node may lead only in a quorate membership that contains a majority of the Raft voters. A lost
//! leader is replaced within milliseconds, because membership reports the loss long before raft's
//! own timeout.
//!
//! A leader with a slow disk transfers leadership only to a node that has already written the
//! entries that the leader is still writing. If all disks are slow, an election would only cost
//! time.

use std::collections::BTreeSet;

use corosync_conf::TOKEN_MS_SAFE;
use model::NodeId;
use raft::{StateRole, eraftpb};

use crate::core::STUCK_MS;

use super::{Consensus, Handover};
use crate::raft::event::{Effect, Leadership, Rejection, RequestId};
use crate::raft::warning::LogWarning;

/// The delay before a node starts an election grows by this many milliseconds for each present
/// voter that has a lower node ID.
const RANK_MS: u64 = 20;
/// The time to wait for an existing leader before campaigning, in milliseconds. It is longer than
/// the heartbeat interval of a leader that has just seen a node join.
const LEADER_DISCOVERY_MS: u64 = 150;
/// The interval between pre-vote attempts, in milliseconds. A peer rejects pre-votes until it also
/// detects the loss of the leader.
const RETRY_MS: u64 = 20;
/// The timeout for a real vote, which voters must write to disk, in milliseconds. It doubles with
/// each attempt.
const VOTE_MS: u64 = 200;
/// The maximum number of times that `VOTE_MS` is doubled.
const BACKOFF_DOUBLINGS_MAX: u32 = 4;
/// The time for which a silent follower still counts as active, in milliseconds.
///
/// It is shorter than [`STUCK_MS`], so that a leader without a quorum steps down before its
/// followers elect another.
const FOLLOWER_SILENCE_MS: u64 = STUCK_MS / 2;
/// The minimum disk throughput expected of a leader: 5 MB/s, as on an old hard disk.
const DISK_BYTES_PER_MS: usize = 5_000;
/// The number of copies of a large CIB that a node writes to disk.
const COPIES_WRITTEN: usize = 4;
/// The time for which a disk counts as slow after a slow write, in milliseconds.
const SLOW_MS: u64 = 10_000;

impl Consensus {
    /// Returns `true` if the membership is quorate and contains a majority of the Raft voters.
    pub(super) fn has_voter_quorum(&self) -> bool {
        self.view.quorate && self.has_voter_majority()
    }

    pub(super) fn may_lead(&self) -> bool {
        !self.abstains && (self.has_voter_quorum() || self.may_lead_half())
    }

    /// Returns `true` if the members that can vote are a majority of the Raft voters. The voters of a
    /// log that was given up do not count.
    pub fn has_voter_majority(&self) -> bool {
        let Some(raw) = self.phase.raw().filter(|_| self.superseded_by().is_none()) else {
            return false;
        };
        // The usual case needs no copy of the configuration.
        let voters = raw.raft.prs().conf().voters().ids();
        if voters.iter().all(|id| super::node_id(id).is_some_and(|node| self.can_vote(node))) {
            return !voters.is_empty();
        }
        let conf = raw.raft.prs().conf().to_conf_state();
        let here = |id: &&u64| super::node_id(**id).is_some_and(|node| self.can_vote(node));
        let has_quorum = |voters: &[u64]| voters.iter().filter(here).count() * 2 > voters.len();
        let outgoing = &conf.voters_outgoing;
        has_quorum(&conf.voters) && (outgoing.is_empty() || has_quorum(outgoing))
    }

    /// Clears the known leader if it has left the membership or the membership has no quorum.
    /// Otherwise raft's leader lease would reject votes until it expires.
    pub(super) fn forget_lost_leader(&mut self) {
        let lost = self.known_leader().filter(|leader| !self.is_present(*leader));
        if lost.is_some() || !self.view.quorate {
            self.forget_leader();
        }
    }

    /// Makes this node a follower without a leader, in the same term.
    pub(super) fn forget_leader(&mut self) {
        let Some(raw) = self.phase.raw_mut() else { return };
        if raw.raft.leader_id != 0 || raw.raft.state != StateRole::Follower {
            let term = raw.raft.term;
            raw.raft.become_follower(term, 0);
        }
        self.leader_lost = true;
        self.campaign_at = None;
        self.attempts = 0;
    }

    /// Starts a campaign if one is due, or steps down if this node may not lead. Returns `true` if
    /// raft's state changed.
    pub(super) fn elect(&mut self) -> bool {
        let may_lead = self.may_lead();
        let Some(raw) = self.phase.raw() else {
            self.campaign_at = None;
            return false;
        };
        if raw.raft.state == StateRole::Leader {
            self.attempts = 0;
            self.campaign_at = None;
            if !may_lead {
                self.forget_leader();
                return true;
            }
            return false;
        }
        let has_no_leader = raw.raft.leader_id == 0;
        if !has_no_leader || !may_lead || self.blank || !raw.raft.promotable() {
            self.campaign_at = None;
            if !has_no_leader {
                self.attempts = 0;
                self.leader_lost = false;
            }
            return false;
        }
        let Some(at) = self.campaign_at else {
            let wait =
                if self.leader_lost || self.is_sole_voter() { 0 } else { LEADER_DISCOVERY_MS };
            self.campaign_at = Some(self.now + wait + self.election_delay());
            return self.campaign_now();
        };
        if self.now < at {
            return false;
        }
        self.campaign_now()
    }

    /// Returns how long this node delays its campaign so that other nodes can go first.
    fn election_delay(&self) -> u64 {
        if self.is_sole_voter() {
            return 0;
        }
        let me = self.config.node;
        let ahead =
            self.voters().into_iter().filter(|node| *node < me && self.is_present(*node)).count();
        // If this node's disk is slow, wait long enough for a faster node to win. This node still
        // campaigns afterwards, in case there is no faster node.
        let slow = if self.now < self.slow_until { self.disk_limit_ms() } else { 0 };
        self.spread_ms(RANK_MS) * ahead as u64 + slow
    }

    fn vote_ms(&self) -> u64 {
        self.spread_ms(VOTE_MS) << self.attempts.min(BACKOFF_DOUBLINGS_MAX)
    }

    /// Starts a campaign if it is due, no write is pending and a quorum is reachable. Returns
    /// `true` if it started.
    fn campaign_now(&mut self) -> bool {
        if self.campaign_at.is_none_or(|at| self.now < at) || !self.in_flight.is_empty() {
            return false;
        }
        if !self.can_reach_quorum() {
            // Do not campaign until handshakes with a majority of the voters are complete.
            return false;
        }
        let election_delay = self.election_delay();
        let (now, retry_ms, vote_ms) = (self.now, self.spread_ms(RETRY_MS), self.vote_ms());
        let Some(raw) = self.phase.raw_mut() else { return false };
        if raw.campaign().is_err() {
            return false;
        }
        // Wait longer before retrying a real vote than a pre-vote. Voters must write a real vote to
        // disk, so retrying too soon would restart the election forever.
        let wait = if raw.raft.state == StateRole::Candidate { vote_ms } else { retry_ms };
        self.attempts = self.attempts.saturating_add(1);
        self.campaign_at = Some(now + wait + election_delay);
        true
    }

    fn can_reach_quorum(&self) -> bool {
        let Some(raw) = self.phase.raw() else { return false };
        let conf = raw.raft.prs().conf().to_conf_state();
        let me = u64::from(self.config.node.0);
        let reach = |id: &&u64| {
            **id == me
                || super::node_id(**id)
                    .and_then(|node| self.peers.get(&node))
                    .is_some_and(super::peers::Replica::is_usable)
        };
        let in_place = usize::from(self.attempt.half().is_some());
        let enough =
            |voters: &[u64]| (voters.iter().filter(reach).count() + in_place) * 2 > voters.len();
        enough(&conf.voters) && (conf.voters_outgoing.is_empty() || enough(&conf.voters_outgoing))
    }

    /// Returns `true` if this node is a candidate and has not won although all present voters have
    /// responded. Absent voters will never respond.
    fn has_lost_the_votes(&self) -> bool {
        let Some(raw) = self.phase.raw() else { return false };
        let (granted, rejected, _) = raw.raft.prs().tally_votes();
        let voters = self.voters_now();
        let everybody: BTreeSet<u64> =
            voters.voters.iter().chain(&voters.outgoing).copied().collect();
        let here = |id: &&u64| super::node_id(**id).is_some_and(|id| self.is_present(id));
        raw.raft.state == StateRole::Candidate
            && rejected > 0
            && granted + rejected >= everybody.iter().filter(here).count()
    }

    /// Extends the election timer when a pre-vote becomes a real vote. If this node has already
    /// lost the election, ends it without waiting for the timer.
    pub(super) fn note_candidacy(&mut self) {
        if self.has_lost_the_votes()
            && let Some(raw) = self.phase.raw_mut()
        {
            let term = raw.raft.term;
            raw.raft.become_follower(term, 0);
        }
        let Some(raw) = self.phase.raw() else { return };
        if raw.raft.state == StateRole::Candidate {
            let patience = self.now + self.vote_ms();
            if self.campaign_at.is_some_and(|at| at < patience) && !self.candidate {
                self.campaign_at = Some(patience + self.election_delay());
            }
            self.candidate = true;
        } else {
            if self.candidate && raw.raft.leader_id == 0 {
                // The election was lost. Increase the offset between the candidates with each
                // attempt to avoid another split vote.
                let apart = u64::from(self.attempts.clamp(1, 1 << BACKOFF_DOUBLINGS_MAX));
                self.campaign_at =
                    Some(self.now + self.spread_ms(RETRY_MS) + self.election_delay() * apart);
            }
            self.candidate = false;
        }
    }

    /// Emits `Effect::Leadership` if the leadership has changed, and resolves the requests that
    /// depended on it.
    pub(super) fn report_leadership(&mut self, out: &mut Vec<Effect>) {
        let (generation, term) = self.authority();
        let is_leader = self.phase.raw().is_some_and(|raw| raw.raft.state == StateRole::Leader);
        let has_applied = self.phase.raw().is_some_and(|raw| raw.raft.apply_to_current_term());
        let may_lead = is_leader && self.has_voter_quorum();
        let leadership = Leadership {
            leader: self.known_leader(),
            term,
            generation,
            is_leader,
            acting: may_lead && has_applied && !self.unconfirmed,
        };
        if leadership == self.leadership {
            return;
        }
        let same_reign = leadership.is_leader && leadership.term == self.leadership.term;
        if self.leadership.is_leader && !same_reign {
            self.forget_requests(leadership.leader, out);
            self.snapshots_sent.clear();
        }
        if leadership.leader.is_some() && !leadership.is_leader {
            for handover in std::mem::take(&mut self.handovers) {
                let reason = Rejection::NotLeader { leader: leadership.leader };
                out.push(Effect::Rejected { id: handover.id, reason });
            }
        }
        self.leadership = leadership;
        out.push(Effect::Leadership(leadership));
    }

    /// Transfers leadership to the voter `to`.
    pub(super) fn transfer(&mut self, id: RequestId, to: NodeId, out: &mut Vec<Effect>) {
        if self.leading().is_none() {
            return self.not_leader(id, out);
        }
        if to == self.config.node {
            out.push(Effect::Done { id });
            return;
        }
        let usable = self.peers.get(&to).is_some_and(super::peers::Replica::is_usable);
        if !self.voters().contains(&to) || !usable {
            let why = format!(
                "node {to} is unreachable or does not replicate the configuration yet; choose \
                 another node"
            );
            return Self::refuse(id, why, out);
        }
        self.hand_over(id, to, false);
    }

    pub(super) fn hand_over(&mut self, id: RequestId, to: NodeId, leaving: bool) {
        let since = self.now;
        self.handovers.push(Handover { id, leaving, since });
        if let Some(raw) = self.leading() {
            raw.transfer_leader(u64::from(to.0));
        }
    }

    /// Returns the reachable voter that is best suited to take over leadership: the longest log
    /// wins, then the lowest node ID.
    pub(super) fn successor(&self) -> Option<NodeId> {
        let raw = self.phase.raw()?;
        let me = self.config.node;
        let usable = |node: &NodeId| {
            *node != me
                && self.is_present(*node)
                && self.peers.get(node).is_some_and(super::peers::Replica::is_usable)
        };
        let matched =
            |node: &NodeId| raw.raft.prs().get(u64::from(node.0)).map_or(0, |p| p.matched);
        let voters = self.voters();
        voters
            .into_iter()
            .filter(usable)
            .max_by_key(|node| (matched(node), std::cmp::Reverse(*node)))
    }

    pub(super) fn watch_handovers(&mut self, out: &mut Vec<Effect>) {
        let patience = self.config.token_ms.max(1_000) + 500;
        let now = self.now;
        let (late, waiting): (Vec<_>, Vec<_>) =
            self.handovers.drain(..).partition(|h| now.since(h.since) > patience);
        self.handovers = waiting;
        for handover in late {
            let why = "no other node took over as DC in time; check for a slow node, and try again";
            let reason = Rejection::Refused(why.to_owned());
            out.push(Effect::Rejected { id: handover.id, reason });
        }
    }

    /// Suspends slow-disk detection for the expected duration of a large write. Handing over
    /// leadership would not help, because any other leader would have to write the same data.
    ///
    /// A large CIB is written four times: as an entry, a snapshot, the CIB file and a scheduler
    /// input.
    pub(super) fn note_large_write(&mut self, bytes: usize) {
        let ms = (COPIES_WRITTEN * bytes / DISK_BYTES_PER_MS) as u64;
        self.disk_busy_until = self.disk_busy_until.max(self.now) + ms;
    }

    /// Marks followers as active in raft if they have sent a message recently.
    ///
    /// Raft expects a response within each token timeout, but a follower with a busy disk responds
    /// less often. Cluster membership, not raft, decides which nodes are lost.
    pub(super) fn mark_recent_peers_active(&mut self) {
        let now = self.now;
        let Some(raw) = self.phase.raw_mut() else { return };
        for (node, heard) in &self.heard {
            if now.since(*heard) <= FOLLOWER_SILENCE_MS
                && let Some(progress) = raw.raft.mut_prs().get_mut(u64::from(node.0))
            {
                progress.recent_active = true;
            }
        }
    }

    /// Sends `MsgTimeoutNow` to the best successor before this leader stops, so that the successor
    /// campaigns immediately.
    pub(super) fn urge_successor(&mut self, out: &mut Vec<Effect>) {
        let successor = self.successor();
        let (Some(raw), Some(successor)) = (self.leading(), successor) else { return };
        let urge = eraftpb::Message {
            msg_type: eraftpb::MessageType::MsgTimeoutNow as i32,
            from: raw.raft.id,
            to: u64::from(successor.0),
            term: raw.raft.term,
            ..eraftpb::Message::default()
        };
        self.send_raft(urge, out);
    }

    /// Returns the duration above which a write counts as slow.
    ///
    /// A short token timeout does not lower it. Heartbeats do not wait for the disk, and ordinary
    /// disks would cause constant leader changes.
    fn disk_limit_ms(&self) -> u64 {
        self.config.token_ms.max(TOKEN_MS_SAFE) / 2
    }

    /// Checks the duration of a completed write, because a node with a slow disk should not lead.
    pub(super) fn check_write_duration(&mut self, took_ms: u64, out: &mut Vec<Effect>) {
        if took_ms > self.disk_limit_ms() && self.now >= self.disk_busy_until {
            self.handle_slow_disk(took_ms, out);
        } else {
            self.slow_disk_reported = false;
        }
    }

    pub(super) fn watch_disk(&mut self, out: &mut Vec<Effect>) {
        let Some(oldest) = self.in_flight.front() else { return };
        let waited = self.now.since(oldest.since);
        if waited > self.disk_limit_ms() && self.now >= self.disk_busy_until {
            self.handle_slow_disk(waited, out);
        }
    }

    /// Returns the best successor if it has already written entries that this node is still
    /// writing.
    ///
    /// A new leader does not help if all disks are slow, or in a two-node cluster, where both nodes
    /// must write every entry.
    fn successor_with_a_faster_disk(&self) -> Option<NodeId> {
        let raft = &self.phase.raw()?.raft;
        let written = |node: &NodeId| raft.prs().get(u64::from(node.0)).map_or(0, |p| p.matched);
        let is_faster = |node: &NodeId| written(node) > raft.raft_log.persisted;
        self.successor().filter(|node| self.voters().len() > 2 && is_faster(node))
    }

    /// Warns about a slow disk, and transfers leadership if another voter is faster.
    fn handle_slow_disk(&mut self, waited: u64, out: &mut Vec<Effect>) {
        self.slow_until = self.now + SLOW_MS;
        let successor =
            if self.leadership.is_leader { self.successor_with_a_faster_disk() } else { None };
        if !self.slow_disk_reported {
            self.slow_disk_reported = true;
            let limit_ms = self.disk_limit_ms();
            out.push(Effect::Warn(LogWarning::SlowDisk { took_ms: waited, limit_ms, successor }));
        }
        let Some(successor) = successor else { return };
        let twice = waited > 2 * self.disk_limit_ms();
        let Some(raw) = self.leading() else { return };
        if twice {
            // Step down, because the write has taken twice the limit and leadership has still not
            // been transferred.
            self.forget_leader();
            self.campaign_at = Some(self.now + SLOW_MS / 4);
        } else {
            raw.transfer_leader(u64::from(successor.0));
        }
    }
}
