//! Counts quorum votes for a hypothetical membership, such as after the loss of a node.

use corosync_conf::TieBreaker;
use pengine::status::{NodeKind, Status};
use status::live::LiveInfo;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject};

use crate::Host;

/// The quorum votes of a hypothetical set of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Votes {
    pub(crate) total: u32,
    pub(crate) expected: u32,
    pub(crate) needed: u32,
    /// `true` if the nodes have exactly half the votes and win the tie breaker.
    pub(crate) wins_tie_breaker: bool,
    /// `true` if the nodes can commit to the replicated log. That needs a majority of its Raft
    /// voters, except that one of only two voters is enough.
    has_log: bool,
}

/// Returns the `auto_tie_breaker_node` setting, or its default if this user cannot read it.
pub(crate) fn tie_breaker(host: &Host) -> TieBreaker {
    host.corosync_conf().ok().and_then(|conf| conf.quorum.auto_tie_breaker).unwrap_or_default()
}

impl Votes {
    /// Counts the votes of the nodes for which `stays` returns `true`. Its arguments are the node's
    /// name and whether the node is currently a member.
    pub(crate) fn of_cluster(
        info: &LiveInfo,
        breaker: &TieBreaker,
        stays: impl Fn(&str, bool) -> bool,
    ) -> Self {
        let (nodes, quorum) = (&info.membership.nodes, &info.membership.quorum);
        let staying = || nodes.iter().filter(|node| stays(&node.name, node.member));
        let total: u32 = staying().map(|node| node.votes).sum();
        let members = || info.membership.members().map(|node| node.id);
        let winner = match breaker {
            TieBreaker::Lowest => members().min(),
            TieBreaker::Highest => members().max(),
            TieBreaker::Listed(ids) => {
                ids.iter().copied().find(|id| members().any(|one| one == *id))
            }
        };
        let voters = &info.log.voters;
        let present = staying().filter(|node| voters.contains(&node.name)).count();
        Self {
            total,
            expected: quorum.expected,
            needed: quorum.needed,
            wins_tie_breaker: quorum.auto_tie_breaker
                && 2 * total == quorum.expected
                && staying().any(|node| Some(node.id) == winner),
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

    /// Returns `true` if this set of members could take over the resources of a lost node.
    pub(crate) fn can_recover(self) -> bool {
        self.is_quorate() && self.has_log
    }

    /// Returns a problem if this set of members has quorum but is too small to commit to the
    /// replicated log, and so cannot recover any resource.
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
    fn the_configured_node_breaks_a_tie() {
        let mut info = LiveInfo::default();
        for id in [1, 2] {
            let node = serde_json::json!({"id": id, "name": format!("n{id}"), "votes": 1,
                "member": true, "contact": "Local", "joins": 1, "links": []});
            info.membership.nodes.push(serde_json::from_value(node).unwrap());
        }
        let quorum = &mut info.membership.quorum;
        (quorum.expected, quorum.needed, quorum.auto_tie_breaker) = (2, 2, true);
        let second_wins =
            |breaker| Votes::of_cluster(&info, &breaker, |name, _| name == "n2").is_quorate();
        assert!(!second_wins(TieBreaker::Lowest) && second_wins(TieBreaker::Highest));
        assert!(second_wins(TieBreaker::Listed([9, 2, 1].map(model::NodeId).into())));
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
