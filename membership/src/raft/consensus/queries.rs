//! Read-only queries about the state of the replicated log.

use std::collections::BTreeSet;

use model::{Generation, Monotonic, NodeId, Term};

use super::phase::{Phase, Stopped};
use super::{CommitBlocker, Consensus, LogRole, node_id, node_ids};
use crate::core::log_claim::LogClaim;
use crate::raft::event::Leadership;
use crate::raft::lineage;
use crate::raft::record::Ancestor;

/// The silence of a leader or a follower that ends the rest of the log: two missed heartbeats.
const REST_SILENCE_MS: u64 = 750;

impl Consensus {
    /// Returns the leadership state that was last reported to the caller.
    pub fn leadership(&self) -> Leadership {
        self.leadership
    }

    /// Returns the log's generation, which increases whenever the voters are changed by force, and
    /// the Raft term. Together they rank a DC's commands (`model::Authority`).
    pub fn authority(&self) -> (Generation, Term) {
        let term = match &self.phase {
            Phase::Running(raw) => Term(raw.raft.term),
            Phase::Stopped(stopped) => stopped.term,
            Phase::Empty | Phase::Replacing(_) => Term::default(),
        };
        (self.generation(), term)
    }

    /// Returns the log's generation number, which increases whenever the voters are changed by
    /// force. Returns 0 if the log has not been created.
    pub fn generation(&self) -> Generation {
        Generation(lineage::generation(&self.own.lineage))
    }

    /// Returns a digest of the log's history. Two branches can share a generation number, but not
    /// this digest.
    pub fn lineage_digest(&self) -> u64 {
        lineage::digest(&self.own.lineage)
    }

    /// Returns the log's history: its creation and each forced change of its voters, oldest first.
    pub fn lineage(&self) -> &[Ancestor] {
        &self.own.lineage
    }

    /// Returns the voters. In a joint configuration, includes both the old and the new voters.
    pub fn voters(&self) -> BTreeSet<NodeId> {
        // Read the voters directly, without the copies that `voters_now` makes, because this runs
        // for every input of the node daemon.
        match &self.phase {
            Phase::Running(raw) => {
                // `collect` would first sort them in a vector.
                let mut voters = BTreeSet::new();
                voters.extend(raw.raft.prs().conf().voters().ids().iter().filter_map(node_id));
                voters
            }
            Phase::Stopped(Stopped { voters, .. }) => {
                node_ids(voters.voters.iter().chain(&voters.outgoing))
            }
            Phase::Empty | Phase::Replacing(_) => BTreeSet::new(),
        }
    }

    /// Returns the nodes that receive the log without voting.
    pub fn learners(&self) -> BTreeSet<NodeId> {
        let voters = self.voters_now();
        node_ids(voters.learners.iter().chain(&voters.learners_next))
    }

    /// Returns `true` if this node is the only voter, in which case it satisfies `wait_for_all`
    /// alone.
    pub fn is_sole_voter(&self) -> bool {
        self.count_voters(|node| node == self.config.node) == (1, 1)
    }

    /// Returns the number of voters that satisfy `is_counted`, and the number of all voters.
    pub(super) fn count_voters(&self, is_counted: impl Fn(NodeId) -> bool) -> (usize, usize) {
        let add = |(counted, all), node| (counted + usize::from(is_counted(node)), all + 1);
        match self.phase.raw() {
            Some(raw) => {
                raw.raft.prs().conf().voters().ids().iter().filter_map(node_id).fold((0, 0), add)
            }
            None => self.voters().into_iter().fold((0, 0), add),
        }
    }

    /// Returns `true` if one node of a two-node cluster continued alone without fencing the other,
    /// and the other has not rejoined. The cluster status then shows UNSAFE.
    pub fn is_unlicensed(&self) -> bool {
        self.own.lineage.last().is_some_and(|last| last.unlicensed)
            && self.own.marker != lineage::generation(&self.own.lineage)
    }

    /// Returns this node's role in the replicated log.
    pub fn standing(&self) -> LogRole {
        let me = self.config.node;
        if self.phase.stopped().is_some() {
            LogRole::Stopped
        } else if self.own.lineage.is_empty() {
            LogRole::Empty
        } else if self.blank {
            LogRole::Blank
        } else if self.voters().contains(&me) {
            LogRole::Voter
        } else if self.learners().contains(&me) {
            LogRole::Learner
        } else {
            LogRole::Outsider
        }
    }

    /// Returns the reason that no entry can be committed now, if there is one.
    pub fn obstacle(&self) -> Option<CommitBlocker> {
        if let Some(Stopped { reason, .. }) = self.phase.stopped() {
            return Some(CommitBlocker::Stopped { reason: reason.clone() });
        }
        if self.own.lineage.is_empty() {
            return Some(CommitBlocker::NotCreated { waiting_for: self.nodes_blocking_creation() });
        }
        if self.blank {
            return Some(CommitBlocker::NotAdmitted);
        }
        if let Some(by) = self.superseded_by() {
            return Some(CommitBlocker::GivenUp { by });
        }
        let voters = self.voters();
        let missing: BTreeSet<NodeId> =
            voters.iter().copied().filter(|id| !self.can_vote(*id)).collect();
        if !missing.is_empty() && !self.has_voter_quorum() {
            return Some(CommitBlocker::VotersMissing { voters: voters.len(), missing });
        }
        self.known_leader().is_none().then_some(CommitBlocker::NoLeader)
    }

    /// Returns `true` if this node is the leader but has had no tick for half a token timeout, so
    /// it may have been replaced.
    pub fn is_late(&self, now: Monotonic) -> bool {
        self.leadership.is_leader && now.since(self.tick_seen) > self.config.token_ms / 2
    }

    /// Returns `true` if the log has nothing to do but to exchange heartbeats, and these arrive.
    ///
    /// Its ticks may then be further apart than [`CATCH_UP_TICKS`](super::CATCH_UP_TICKS) allows for.
    /// That slows raft's clock, and with it the leader's heartbeats.
    pub fn is_at_rest(&self, now: Monotonic) -> bool {
        let Some(raft) = self.phase.raw().map(|raw| &raw.raft) else { return false };
        let last = raft.raft_log.last_index();
        let is_heard = |id: u64| {
            let heard = node_id(id).and_then(|node| self.heard.get(&node));
            heard.is_some_and(|at| now.since(*at) <= REST_SILENCE_MS)
        };
        let is_in_contact = if self.leadership.is_leader {
            let mut followers = raft.prs().iter().filter(|(id, _)| **id != raft.id);
            followers.all(|(id, progress)| progress.matched == last && is_heard(*id))
        } else {
            is_heard(raft.leader_id)
        };
        is_in_contact
            && self.applied == last
            && self.in_flight.is_empty()
            && self.handovers.is_empty()
            && self.confirmations.is_empty()
            && self.campaign_at.is_none()
            && !self.unconfirmed
    }

    /// Returns the index of the last applied entry.
    pub fn applied_index(&self) -> u64 {
        self.applied
    }

    /// Returns the index of the last entry known to be committed. An entry is applied only once it
    /// is also on this node's disk.
    pub fn committed_index(&self) -> u64 {
        self.phase.raw().map_or(0, |raw| raw.raft.raft_log.committed)
    }

    /// Returns the data of the entries that are not applied yet. They may be committed elsewhere.
    pub fn unapplied(&self) -> impl Iterator<Item = &[u8]> {
        let entries = self.phase.raw().into_iter().flat_map(|raw| raw.store().after(self.applied));
        entries.map(|entry| entry.data.as_slice())
    }

    /// Returns the index of the last entry in the log.
    pub fn last_index(&self) -> u64 {
        self.phase.raw().map_or(0, |raw| raw.raft.raft_log.last_index())
    }

    /// Returns `true` if this boot has completed a handshake with `node` since the local log was
    /// last replaced and since this node was last unfenced.
    pub fn has_met(&self, node: NodeId) -> bool {
        !self.is_unfencing && self.peers.get(&node).is_some_and(|peer| peer.met)
    }

    /// Returns `true` if a handshake has shown that `node` has this log's lineage, and the node has
    /// not left since.
    pub fn has_session(&self, node: NodeId) -> bool {
        self.peers.get(&node).is_some_and(|peer| peer.is_usable())
    }

    /// Returns the generation of the log's last promotion, or 0 if there was none.
    pub fn last_promotion(&self) -> u64 {
        lineage::promoted_at(&self.own.lineage)
    }

    /// Returns a node that has promoted its log later than this one, or to whose log this one has
    /// given way.
    pub fn superseded_by(&self) -> Option<NodeId> {
        let latest = self.promoted_elsewhere.iter().max_by_key(|(_, promotion)| **promotion);
        let later = latest.filter(|(_, promotion)| **promotion > self.last_promotion());
        later.map(|(node, _)| *node).or(self.successor.map(|one| one.node))
    }

    /// See [`Event::Abstain`](crate::raft::Event::Abstain).
    pub fn abstains(&self) -> bool {
        self.abstains
    }

    /// Returns `true` while the whole log is being replaced on disk.
    pub fn is_replacing(&self) -> bool {
        self.phase.replacing().is_some()
    }

    /// Returns the voters, and those of them that this node could continue without after their
    /// fencing. Returns `None` while the log is being replaced.
    pub fn claim(&self) -> Option<LogClaim> {
        if self.is_replacing() {
            return None;
        }
        if self.blank || self.own.lineage.is_empty() {
            return Some(LogClaim::default());
        }
        let voters = self.voters();
        let may_hold_licence = voters.contains(&self.config.node)
            && self.phase.stopped().is_none()
            && (voters.len() != 2 || self.has_all_entries_of_pair());
        let met = voters.iter().copied().filter(|node| may_hold_licence && self.has_met(*node));
        let position = (self.generation().0, self.applied);
        let changing: BTreeSet<NodeId> =
            self.pending_voter_changes().into_iter().map(|(node, _)| node).collect();
        let changing_at = if changing.is_empty() { None } else { self.last_pending_change() };
        let emptied = voters
            .iter()
            .copied()
            .filter(|node| self.is_present(*node) && !self.can_vote(*node))
            .collect();
        Some(LogClaim {
            position,
            met: met.collect(),
            emptied,
            voters,
            changing,
            changing_at,
            ..LogClaim::default()
        })
    }
}
