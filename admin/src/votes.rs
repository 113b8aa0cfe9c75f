//! Counts the votes of an assumed membership.

use pengine::status::{NodeKind, Status};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

/// The votes of an assumed membership.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Votes {
    pub(crate) total: u32,
    pub(crate) expected: u32,
    pub(crate) needed: u32,
    /// `true` if the nodes have exactly half the votes and win the tie breaker.
    pub(crate) wins_tie_breaker: bool,
    /// `true` if the nodes can write the replicated log. The survivor of two voters can.
    has_log: bool,
}

impl Votes {
    /// Counts the votes of the nodes that `stays` accepts. `stays` receives a node's name and
    /// whether it is a member now.
    pub(crate) fn of_cluster(info: &LiveInfo, stays: impl Fn(&str, bool) -> bool) -> Self {
        let (nodes, quorum) = (&info.membership.nodes, &info.membership.quorum);
        let staying = || nodes.iter().filter(|node| stays(&node.name, node.member));
        let total: u32 = staying().map(|node| node.votes).sum();
        let lowest = info.membership.members().map(|node| node.id).min();
        let voters = &info.log.voters;
        let present = staying().filter(|node| voters.contains(&node.name)).count();
        Self {
            total,
            expected: quorum.expected,
            needed: quorum.needed,
            wins_tie_breaker: quorum.auto_tie_breaker
                && 2 * total == quorum.expected
                && staying().any(|node| Some(node.id) == lowest),
            has_log: voters.len() <= 2 || 2 * present > voters.len(),
        }
    }

    /// Counts votes from the CIB alone, assuming one vote per node.
    pub(crate) fn of_status(status: &Status, stays: impl Fn(&str, bool) -> bool) -> Self {
        let members = || status.nodes.iter().filter(|node| node.kind == NodeKind::Member);
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let expected = count(members().count());
        let total = count(members().filter(|node| stays(&node.name, node.online)).count());
        // In a two-node cluster, one node has quorum alone.
        let needed = if expected == 2 { 1 } else { expected / 2 + 1 };
        Self { total, expected, needed, wins_tie_breaker: false, has_log: true }
    }

    pub(crate) fn is_quorate(self) -> bool {
        self.total >= self.needed || self.wins_tie_breaker
    }

    /// Returns `true` if the nodes can start the resources of a lost node.
    pub(crate) fn can_recover(self) -> bool {
        self.is_quorate() && self.has_log
    }

    /// Returns a problem if the nodes have quorum but cannot recover anything.
    pub(crate) fn stall(self) -> Option<Problem> {
        (self.is_quorate() && !self.has_log).then(|| {
            let message = "the rest keeps its quorum and what it runs, but has only half of the \
                           nodes or fewer, so it recovers nothing";
            Problem::new(ProblemKind::QuorumLoss, Severity::Critical, Subject::Cluster, message)
                .with_remedy(Remedy::manual("Keep more than half of the nodes online"))
        })
    }
}

#[cfg(test)]
mod tests {
    use pengine::status::NodeStatus;

    use super::*;

    #[test]
    fn a_tie_breaker_gives_quorum_but_no_recovery() {
        let half =
            Votes { total: 2, expected: 4, needed: 3, wins_tie_breaker: false, has_log: false };
        assert!(!half.is_quorate() && half.stall().is_none());
        let winning = Votes { wins_tie_breaker: true, ..half };
        assert!(winning.is_quorate() && !winning.can_recover() && winning.stall().is_some());
    }

    #[test]
    fn in_a_file_each_node_has_a_vote() {
        let without = |count: u32, gone: &[&str]| {
            let node = |n| NodeStatus { name: format!("n{n}"), online: true, ..Default::default() };
            let status = Status { nodes: (1..=count).map(node).collect(), ..Status::default() };
            Votes::of_status(&status, |name, here| here && !gone.contains(&name)).is_quorate()
        };
        assert!(without(3, &["n1"]) && !without(3, &["n1", "n2"]) && without(2, &["n2"]));
    }
}
