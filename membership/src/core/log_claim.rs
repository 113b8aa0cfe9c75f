//! Decides whether a partition could write the replicated log, which quorum requires.
//!
//! A partition can have enough votes without a majority of the log's voters: by a quorum device, a
//! tie breaker, `last_man_standing`, unequal votes or new nodes. It has quorum only if it can also
//! write the log, at once or after it has fenced the missing voters.

use std::collections::BTreeSet;

use corosync_conf::TieBreaker;
use model::NodeId;

use super::quorum::tie_winner;

/// The state of the replicated log on one node, as far as it affects quorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogClaim {
    /// The log's generation and the index at which `voters` was read. Of two claims, the one with
    /// the higher position is newer.
    pub position: (u64, u64),
    /// The voters. Empty if this node has no copy of the log.
    pub voters: BTreeSet<NodeId>,
    /// The voters that this node has seen since it started, and that therefore cannot have
    /// continued without it.
    pub met: BTreeSet<NodeId>,
    /// The voters that are members but cannot vote, because they have lost their copy of the log.
    pub emptied: BTreeSet<NodeId>,
    /// The nodes that an entry not yet known to be committed makes voters, or removes as voters.
    pub changing: BTreeSet<NodeId>,
    /// The index of the last pending change of the voters or learners, unless `changing` is empty.
    pub changing_at: Option<u64>,
    /// The voters that have left in order, and keep their votes for a while.
    pub stopped: BTreeSet<NodeId>,
    /// The stopped voters that this node has seen again. Others may know them as active.
    pub restarted: BTreeSet<NodeId>,
    /// The nodes that vote or may run resources, or `None` if that is not certain.
    pub indispensable: Option<BTreeSet<NodeId>>,
}

/// The share of the log's voters that a set of nodes has, according to one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogVerdict {
    /// See [`LogClaim::position`].
    pub position: (u64, u64),
    pub share: Share,
}

/// The share of the log's voters that a set of nodes has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Share {
    /// Unknown, because this node has no log.
    NoLog,
    /// Fewer than half, or no majority because a member has lost its copy.
    Minority,
    /// Exactly half, but the others may have quorum: by a pending change of the voters, by fewer
    /// expected votes or by the tie breaker.
    ChangingHalf,
    /// Exactly half, and this node cannot rule out that the other half has continued alone.
    DoubtfulHalf,
    /// Exactly half, which can continue once the other half is confirmed off.
    Half,
    /// More than half.
    Majority,
    /// All voters, and all nodes that may run resources.
    Everything,
}

impl LogClaim {
    /// Returns `true` unless the log may give the tie breaker to a node that is not in `members`.
    pub fn allows_tie(&self, breaker: &TieBreaker, members: &[NodeId]) -> bool {
        let running = &self.voters - &self.stopped;
        [&(&running | &self.restarted), &running]
            .into_iter()
            .all(|voters| tie_winner(breaker, voters).is_none_or(|node| members.contains(&node)))
    }

    /// Returns the claim that holds once the pending additions of voters are applied, if there are
    /// any. Other nodes may have applied them already.
    pub fn after_additions(&self) -> Option<Self> {
        let index = self.changing_at.filter(|_| !self.changing.is_subset(&self.voters))?;
        Some(Self {
            position: (self.position.0, index),
            voters: &self.voters | &self.changing,
            changing: &self.changing & &self.voters,
            changing_at: None,
            ..self.clone()
        })
    }

    /// Returns how `members` stand in the log.
    pub fn judge(&self, members: &[NodeId]) -> LogVerdict {
        let is_member = |node: &NodeId| members.contains(node);
        let present = self.voters.iter().filter(|node| is_member(node)).count();
        let emptied =
            self.emptied.intersection(&self.voters).filter(|node| is_member(node)).count();
        // Only the removal of a missing voter cannot strengthen the missing ones.
        let is_harmless = |node: &NodeId| self.voters.contains(node) && !is_member(node);
        let share = if self.voters.is_empty() {
            Share::NoLog
        } else if 2 * present < self.voters.len()
            || (emptied > 0 && 2 * (present - emptied) <= self.voters.len())
        {
            Share::Minority
        } else if 2 * present == self.voters.len() && !self.changing.iter().all(is_harmless) {
            Share::ChangingHalf
        } else if 2 * present == self.voters.len() {
            let has_met = self.voters.iter().all(|node| is_member(node) || self.met.contains(node));
            if has_met { Share::Half } else { Share::DoubtfulHalf }
        } else if self.indispensable.as_ref().is_some_and(|all| all.iter().all(is_member)) {
            Share::Everything
        } else {
            Share::Majority
        };
        LogVerdict { position: self.position, share }
    }
}

/// Combines the verdicts of all members of a view. Returns `None` if a member gives none, as older
/// versions do.
///
/// The member with the newest log knows the voters best. One member that has seen the missing half
/// is enough, but all members with a log must agree that nothing is missing.
pub fn combine(verdicts: impl IntoIterator<Item = Option<LogVerdict>>) -> Option<Share> {
    let verdicts: Vec<LogVerdict> = verdicts.into_iter().collect::<Option<_>>()?;
    let newest = verdicts.iter().max_by_key(|verdict| verdict.position)?;
    let is_said = |share| {
        verdicts.iter().any(|other| other.position.0 == newest.position.0 && other.share == share)
    };
    Some(match newest.share {
        Share::DoubtfulHalf | Share::Half if is_said(Share::ChangingHalf) => Share::ChangingHalf,
        Share::DoubtfulHalf if is_said(Share::Half) => Share::Half,
        Share::Everything if is_said(Share::Majority) => Share::Majority,
        share @ (Share::NoLog
        | Share::Minority
        | Share::ChangingHalf
        | Share::DoubtfulHalf
        | Share::Half
        | Share::Majority
        | Share::Everything) => share,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(ids: &[u32]) -> BTreeSet<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn share(claim: &LogClaim, members: &[u32]) -> Share {
        claim.judge(&Vec::from_iter(set(members))).share
    }

    #[test]
    fn a_half_can_continue_only_if_it_has_seen_all_missing_voters() {
        let claim =
            LogClaim { voters: set(&[1, 2, 3, 4]), met: set(&[2, 3]), ..LogClaim::default() };
        assert_eq!(share(&claim, &[1]), Share::Minority);
        assert_eq!(share(&claim, &[1, 5, 6]), Share::Minority);
        assert_eq!(share(&claim, &[1, 2]), Share::DoubtfulHalf);
        assert_eq!(share(&claim, &[1, 4]), Share::Half);
        assert_eq!(share(&claim, &[1, 2, 3]), Share::Majority);
        assert_eq!(share(&LogClaim::default(), &[1, 2]), Share::NoLog);
        for (node, expected) in
            [(5, Share::ChangingHalf), (4, Share::ChangingHalf), (2, Share::Half)]
        {
            let claim = LogClaim { changing: set(&[node]), ..claim.clone() };
            assert_eq!(share(&claim, &[1, 4]), expected);
        }
    }

    #[test]
    fn a_node_that_may_run_resources_is_missed_even_without_a_vote() {
        let indispensable = Some(set(&[1, 2]));
        let claim = LogClaim { voters: set(&[1]), indispensable, ..LogClaim::default() };
        assert_eq!(share(&claim, &[1]), Share::Majority);
        assert_eq!(share(&claim, &[1, 2]), Share::Everything);
    }

    #[test]
    fn the_newest_log_decides_for_a_view() {
        let verdict = |index, share| Some(LogVerdict { position: (1, index), share });
        let of = |old, new| combine([verdict(5, old), verdict(9, new)]);
        assert_eq!(of(Share::Majority, Share::DoubtfulHalf), Some(Share::DoubtfulHalf));
        assert_eq!(of(Share::Half, Share::DoubtfulHalf), Some(Share::Half));
        assert_eq!(of(Share::ChangingHalf, Share::Half), Some(Share::ChangingHalf));
        assert_eq!(of(Share::Minority, Share::Everything), Some(Share::Everything));
        assert_eq!(of(Share::Majority, Share::Everything), Some(Share::Majority));
        assert_eq!(combine([verdict(9, Share::Minority), None]), None);
    }
}
