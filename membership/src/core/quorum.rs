//! The quorum rules of corosync's votequorum, as functions of the configuration, the members and
//! earlier views.

use std::collections::{BTreeMap, BTreeSet};

use corosync_conf::{QuorumSettings, TieBreaker};
use model::group::{ByLog, DeviceCount, Quorum};
use model::quorum_device::DeviceVote;
use model::{Monotonic, NodeId, Safeguard};
use serde::{Deserialize, Serialize};

use super::log_claim::Share;

/// The settings from the `quorum` section of corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteRules {
    /// The configured total of votes. If `None`, the sum of the nodelist's votes is used.
    pub expected_votes: Option<u32>,
    /// `true` if one node of a two-node cluster has quorum alone.
    pub two_node: bool,
    /// `true` if there is no quorum until all nodes have been present at the same time.
    pub wait_for_all: bool,
    /// The `last_man_standing` window in milliseconds, after which the expected votes drop to those
    /// of the remaining members.
    pub last_man_standing_ms: Option<u64>,
    /// The rule that selects which half of an even split keeps quorum.
    pub auto_tie_breaker: Option<TieBreaker>,
    /// `true` if a clean leave lowers the expected votes, though not below `expected_votes`.
    pub allow_downscale: bool,
    /// The quorum device, if one is configured.
    pub device: Option<DeviceRules>,
}

/// The settings of a quorum device that affect the count of votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeviceRules {
    pub votes: u32,
    /// The longest time in milliseconds for which a new view waits for the device's answer.
    pub sync_timeout_ms: u64,
}

/// Which half of the nodes keeps quorum when the other half falls silent.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum EvenSplit {
    #[default]
    Neither,
    /// Each node of a `two_node` pair.
    Both,
    /// The half that the quorum device chooses.
    ByDevice,
    ByTieBreaker(TieBreaker),
}

impl VoteRules {
    /// Reads the rules. `two_node` enables `wait_for_all` by default, and is overridden by
    /// `auto_tie_breaker`. A quorum device overrides those two and the options that lower the
    /// expected votes, because each of them could give quorum to the partition that it rejects.
    pub fn new(quorum: &QuorumSettings) -> Self {
        if let Some(device) = &quorum.device {
            let (votes, sync_timeout_ms) = (device.votes, device.sync_timeout_ms);
            return Self {
                expected_votes: quorum.expected_votes.map(|all| all.saturating_sub(votes)),
                wait_for_all: quorum.wait_for_all.unwrap_or(false),
                device: Some(DeviceRules { votes, sync_timeout_ms }),
                ..Self::default()
            };
        }
        let two_node = quorum.two_node;
        Self {
            expected_votes: quorum.expected_votes,
            two_node: two_node && quorum.auto_tie_breaker.is_none(),
            wait_for_all: quorum.wait_for_all.unwrap_or(two_node),
            last_man_standing_ms: quorum
                .last_man_standing
                .then_some(quorum.last_man_standing_window_ms),
            auto_tie_breaker: quorum.auto_tie_breaker.clone(),
            allow_downscale: quorum.allow_downscale,
            device: None,
        }
    }

    /// Returns `true` if a node of a pair has quorum without having seen its peer.
    pub fn starts_alone(&self) -> bool {
        self.two_node && !self.wait_for_all
    }

    /// Returns which half keeps quorum after an even split.
    pub fn even_split(&self) -> EvenSplit {
        match &self.auto_tie_breaker {
            Some(breaker) => EvenSplit::ByTieBreaker(breaker.clone()),
            None if self.device.is_some() => EvenSplit::ByDevice,
            None if self.two_node => EvenSplit::Both,
            None => EvenSplit::Neither,
        }
    }

    /// Returns the votes of the quorum device, or 0 if there is none.
    pub fn device_votes(&self) -> u32 {
        self.device.map_or(0, |device| device.votes)
    }

    /// Returns the fewest nodes that can have quorum, if these rules allow half of the nodes or
    /// fewer. Returns `None` if they need a majority, and for `two_node`.
    pub fn smallest_quorum(&self, nodelist: &BTreeMap<NodeId, u32>) -> Option<usize> {
        let mut votes: Vec<u32> = nodelist.values().copied().collect();
        votes.sort_unstable_by_key(|votes| std::cmp::Reverse(*votes));
        let of_nodes = configured_votes(self, nodelist).max(votes.iter().sum());
        let expected = of_nodes.saturating_add(self.device_votes());
        let needed = match self.auto_tie_breaker {
            _ if self.last_man_standing_ms.is_some() || self.allow_downscale => 1,
            Some(_) => expected.div_ceil(2),
            None => expected / 2 + 1,
        };
        let mut total = self.device_votes();
        let nodes = 1 + votes.iter().position(|votes| {
            total = total.saturating_add(*votes);
            total >= needed
        })?;
        let is_pair = self.two_node && nodelist.len() == 2;
        (2 * nodes <= nodelist.len() && !is_pair).then_some(nodes)
    }
}

/// The quorum state that a node keeps across membership changes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VoteHistory {
    /// The expected votes of the nodes, without a quorum device. The value starts as configured, rises when nodes join, and is
    /// lowered by options such as `last_man_standing`.
    pub expected: u32,
    /// The highest value that `expected` has had.
    pub highest_expected: u32,
    /// `true` if all nodes have been present at the same time, or `wait_for_all` was lifted.
    pub wait_for_all_satisfied: bool,
    /// The number and members of this node's last quorate membership.
    pub last_quorate: Option<(u64, BTreeSet<NodeId>)>,
    /// `true` if this daemon has had quorum, by votes or by the log.
    pub has_had_quorum: bool,
    /// `true` from a restart with quorum until the quorum device first answers.
    pub is_resuming: bool,
    /// The time at which `last_man_standing` will lower the expected votes.
    pub last_man_standing_at: Option<Monotonic>,
    /// `true` if an operator has set the expected votes since this daemon started.
    pub is_set_by_operator: bool,
    /// `true` if an operator has set the expected votes, and they have not risen since.
    pub is_overridden: bool,
}

/// The part of the vote history that outlives a restart of the node daemon.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct VoteMemory {
    /// The expected votes according to corosync.conf.
    pub(super) configured: u32,
    pub(super) quorum_digest: u64,
    pub(super) expected: u32,
    pub(super) highest_expected: u32,
    pub(super) wait_for_all_satisfied: bool,
    pub(super) last_quorate: Option<(u64, BTreeSet<NodeId>)>,
    pub(super) is_set_by_operator: bool,
    pub(super) is_overridden: bool,
}

/// The inputs to a view's quorum other than the votes of its members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Support {
    /// The vote of the quorum device, or `None` until it has answered.
    pub device: Option<DeviceVote>,
    /// The view's share of the log's voters, if it is known.
    pub log: Option<Share>,
}

/// The vote information that a member announces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct VoteClaim {
    /// The member's own votes.
    pub votes: u32,
    /// The total votes that the member expects.
    pub expected: u32,
    /// `true` if the member's current membership has quorum.
    pub quorate: bool,
    /// `true` if `wait_for_all` no longer blocks quorum on the member.
    pub wait_for_all_satisfied: bool,
    /// The number of the member's last quorate membership, and the node whose partition keeps
    /// quorum if that membership splits evenly.
    pub tie: Option<(u64, NodeId)>,
}

impl VoteHistory {
    /// Creates the initial state from the configured expected votes.
    pub fn new(configured: u32) -> Self {
        Self { expected: configured, highest_expected: configured, ..Self::default() }
    }

    /// Returns the number of the last quorate view and its tie-breaker node, if `auto_tie_breaker`
    /// is enabled.
    pub fn tie(&self, rules: &VoteRules) -> Option<(u64, NodeId)> {
        let (number, members) = self.last_quorate.as_ref()?;
        Some((*number, tie_winner(rules.auto_tie_breaker.as_ref()?, members)?))
    }

    /// Returns `true` if the nodes of the last quorate view that are missing from `members` may
    /// have quorum, because the rules can have lowered the expected votes to those of that view.
    pub fn may_be_outvoted(&self, rules: &VoteRules, members: &[NodeId]) -> bool {
        let may_shrink = rules.last_man_standing_ms.is_some() || rules.allow_downscale;
        let Some((_, last)) = self.last_quorate.as_ref().filter(|_| may_shrink) else {
            return false;
        };
        let missing = last.iter().filter(|node| !members.contains(node)).count();
        let lacks_winner = self.tie(rules).is_some_and(|(_, winner)| !members.contains(&winner));
        2 * missing > last.len() || (2 * missing == last.len() && lacks_winner)
    }

    /// Sets the expected votes for a new view.
    ///
    /// Values announced by quorate members take precedence. The result is at least the sum of the
    /// members' votes.
    pub fn enter_view(&mut self, members: &BTreeMap<NodeId, VoteClaim>) {
        let total: u32 = members.values().map(|claim| claim.votes).sum();
        let quorate = members.values().filter(|claim| claim.quorate).map(|claim| claim.expected);
        let claimed = quorate.max().or_else(|| members.values().map(|c| c.expected).max());
        self.set_expected(claimed.unwrap_or(0).max(total));
    }

    /// Sets the expected votes.
    pub fn set_expected(&mut self, votes: u32) {
        self.is_overridden &= votes <= self.expected;
        self.expected = votes.max(1);
        self.highest_expected = self.highest_expected.max(self.expected);
    }
}

/// The count of a view's votes, and the facts by which the log may overrule that count.
struct Tally {
    /// The votes of the members, without the quorum device.
    of_nodes: u32,
    total: u32,
    expected: u32,
    needed: u32,
    two_node: bool,
    by_tie_breaker: bool,
    /// `true` if the votes suffice for quorum.
    has_votes: bool,
    /// `true` if the members have more than half of the votes of all nodes.
    is_majority: bool,
    /// `true` if the members get quorum without enough votes once all other voters are off.
    may_continue_alone: bool,
}

impl Tally {
    fn count(
        rules: &VoteRules,
        nodelist: &BTreeMap<NodeId, u32>,
        members: &BTreeMap<NodeId, VoteClaim>,
        support: Support,
        history: &VoteHistory,
    ) -> Self {
        let of_nodes: u32 = members.values().map(|claim| claim.votes).sum();
        let with_device = of_nodes.saturating_add(rules.device_votes());
        let total =
            if support.device == Some(DeviceVote::Granted) { with_device } else { of_nodes };
        let expected = history.expected.saturating_add(rules.device_votes());
        let two_node = rules.two_node && expected == 2 && members.len() <= 2;
        let needed = if two_node { 1 } else { expected / 2 + 1 };

        // Take the tie-breaker node from the latest quorate membership that any member reports,
        // because that is the membership that has split.
        let winner = members.values().filter_map(|claim| claim.tie).max().map(|(_, winner)| winner);
        let is_half = !two_node && total.saturating_mul(2) == expected;
        let has_winner = winner.is_some_and(|winner| members.contains_key(&winner));
        let may_tie = is_half && rules.auto_tie_breaker.is_some();
        let by_tie_breaker = may_tie && has_winner;
        let has_votes = total >= needed || by_tie_breaker;
        let is_majority = of_nodes > history.expected.max(nodelist.values().sum()) / 2;
        // Nodes that boot need the device, because an operator may have let the others continue.
        let has_lasted = history.has_had_quorum
            || history.is_resuming
            || members.values().any(|claim| claim.quorate);
        // The first answer after a restart takes two tokens, which a watchdog may not allow.
        let is_silent =
            support.device.map_or(history.is_resuming, |vote| vote == DeviceVote::Unreachable);
        let outlasts_device =
            is_silent && (has_lasted || history.is_set_by_operator) && with_device >= needed;
        // `ffsplit` denies its vote to fewer than half of the nodes, even if no others are left.
        let is_recovered = history.is_set_by_operator
            && of_nodes >= history.expected
            && of_nodes.saturating_mul(2) < nodelist.values().sum();
        let may_continue_alone = may_tie || outlasts_device || is_recovered;
        Self {
            of_nodes,
            total,
            expected,
            needed,
            two_node,
            by_tie_breaker,
            has_votes,
            is_majority,
            may_continue_alone,
        }
    }

    /// Returns the reason for which the view's share of the log's voters overrules the votes, if it
    /// does.
    fn by_log(&self, rules: &VoteRules, share: Option<Share>) -> Option<ByLog> {
        let Self { has_votes, is_majority, may_continue_alone, .. } = *self;
        let needs_log = Safeguard::QuorumNeedsLog.is_enabled();
        match share {
            Some(Share::Minority | Share::ChangingHalf) if has_votes && needs_log => {
                Some(ByLog::TooFewVoters)
            }
            Some(Share::NoLog) if has_votes && needs_log && !is_majority => {
                Some(ByLog::TooFewVoters)
            }
            Some(Share::DoubtfulHalf) if has_votes && needs_log => Some(ByLog::OthersNotSeen),
            // No other partition could act, so there is nothing for a tie breaker or a device to
            // decide.
            Some(Share::Everything) if !has_votes && may_continue_alone => {
                Some(ByLog::OthersAreOff)
            }
            // The device may choose a minority, but that cannot have quorum.
            Some(Share::Majority | Share::Everything) | None if !has_votes && is_majority => {
                Some(ByLog::Majority)
            }
            // A member runs an older version, which counts only the votes of the nodes.
            None if has_votes && !is_majority && rules.device.is_some() => {
                Some(ByLog::TooFewVoters)
            }
            Some(_) | None => None,
        }
    }
}

/// Computes the quorum of membership `number` and updates `history`.
///
/// `members` holds the vote information announced by each member, including this node. `nodelist`
/// holds the votes from corosync.conf. All members see the same announcements, so all get the same
/// result.
pub fn compute_quorum(
    rules: &VoteRules,
    nodelist: &BTreeMap<NodeId, u32>,
    number: u64,
    members: &BTreeMap<NodeId, VoteClaim>,
    support: Support,
    history: &mut VoteHistory,
) -> Quorum {
    let tally = Tally::count(rules, nodelist, members, support, history);
    let Tally { of_nodes, total, expected, needed, two_node, by_tie_breaker, has_votes, .. } =
        tally;
    history.is_resuming &= support.device.is_none();
    let known_over = members.values().any(|claim| claim.quorate || claim.wait_for_all_satisfied);
    if of_nodes >= history.expected || known_over {
        history.wait_for_all_satisfied = true;
    }
    let held_back = rules.wait_for_all && !history.wait_for_all_satisfied;

    let by_log = tally.by_log(rules, support.log);
    let enough =
        by_log.map_or(has_votes, |by_log| matches!(by_log, ByLog::OthersAreOff | ByLog::Majority));
    let quorate = enough && !held_back;
    history.has_had_quorum |= quorate;
    // Record this membership as the last quorate one, unless its quorum comes only from the log.
    // Otherwise its members would keep winning ties after the other nodes have returned.
    if quorate && has_votes {
        history.last_quorate = Some((number, members.keys().copied().collect()));
    }
    let waiting_for = if held_back && enough {
        nodelist.keys().filter(|id| !members.contains_key(id)).copied().collect()
    } else {
        Vec::new()
    };
    Quorum {
        quorate,
        expected,
        highest_expected: history.highest_expected.saturating_add(rules.device_votes()),
        total,
        needed,
        two_node,
        wait_for_all: rules.wait_for_all,
        last_man_standing: rules.last_man_standing_ms.is_some(),
        // Like votequorum, omit this flag for an odd number of votes, which cannot split evenly,
        // unless `wait_for_all` is set.
        auto_tie_breaker: rules.auto_tie_breaker.is_some()
            && (rules.wait_for_all || expected.is_multiple_of(2)),
        allow_downscale: rules.allow_downscale,
        waiting_for,
        by_tie_breaker: by_tie_breaker && quorate,
        removed: false,
        device: rules
            .device
            .map(|device| DeviceCount { votes: device.votes, vote: support.device }),
        by_log,
    }
}

/// Returns the node whose partition keeps quorum after an even split of `before`.
pub fn tie_winner(breaker: &TieBreaker, before: &BTreeSet<NodeId>) -> Option<NodeId> {
    match breaker {
        TieBreaker::Lowest => before.first().copied(),
        TieBreaker::Highest => before.last().copied(),
        TieBreaker::Listed(ids) => ids.iter().find(|id| before.contains(id)).copied(),
    }
}

/// Returns the expected votes according to corosync.conf.
pub fn configured_votes(rules: &VoteRules, nodelist: &BTreeMap<NodeId, u32>) -> u32 {
    rules.expected_votes.unwrap_or_else(|| nodelist.values().sum())
}

#[cfg(test)]
mod tests;
