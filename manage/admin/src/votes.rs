//! Counts quorum votes for a hypothetical membership, such as after the loss of a node.

use std::collections::BTreeSet;

use corosync_conf::TieBreaker;
use membership::core::quorum::tie_winner;
use model::NodeId;
use model::group::GroupStatus;
use model::quorum_device::{DeviceAlgorithm, DeviceVote};
use pengine::status::Status;
use status::live::{LiveInfo, LiveNode};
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
    /// `true` if the nodes can commit to the replicated log. That needs at least half of its Raft
    /// voters.
    has_log: bool,
    /// `true` if the nodes are a majority of the voters. Exactly half must have seen the others.
    has_majority: bool,
    /// `true` if the nodes are a majority that has quorum whatever the quorum device decides.
    outvotes_device: bool,
}

/// Returns the `auto_tie_breaker_node` setting, or its default if this user cannot read it.
pub(crate) fn tie_breaker(host: &Host) -> TieBreaker {
    host.corosync_conf().ok().and_then(|conf| conf.quorum.auto_tie_breaker).unwrap_or_default()
}

/// Returns the votes that the quorum device would give to nodes that have `of_nodes` votes, if it
/// votes now.
fn device_votes(group: &GroupStatus, of_nodes: u32) -> u32 {
    let device = group.quorum.device.filter(|device| device.vote == Some(DeviceVote::Granted));
    let all: u32 = group.nodes.iter().map(|node| node.votes).sum();
    let is_chosen = match group.device.as_ref().map(|device| device.algorithm).unwrap_or_default() {
        DeviceAlgorithm::FiftyFifty => 2 * of_nodes >= all,
        DeviceAlgorithm::LastManStanding | DeviceAlgorithm::TwoNodeLastManStanding => of_nodes > 0,
    };
    device.filter(|_| is_chosen).map_or(0, |device| device.votes)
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
        let of_nodes: u32 = staying().map(|node| node.votes).sum();
        let total = of_nodes + device_votes(&info.membership, of_nodes);
        let voters = &info.log.voters;
        // A lost node keeps the tie breaker as long as it is a voter.
        let is_lost = |node: &&LiveNode| node.away.is_some_and(|away| !away.orderly);
        let lost = info.nodes.iter().filter(is_lost).filter(|node| voters.contains(&node.name));
        let members = info.membership.members().map(|node| node.id);
        let ids: BTreeSet<NodeId> = members.chain(lost.map(|node| NodeId(node.id))).collect();
        let winner = tie_winner(breaker, &ids);
        let present = staying().filter(|node| voters.contains(&node.name)).count();
        Self {
            total,
            expected: quorum.expected,
            needed: quorum.needed,
            wins_tie_breaker: quorum.auto_tie_breaker
                && 2 * total == quorum.expected
                && staying().any(|node| Some(node.id) == winner),
            has_log: voters.len() <= 2 || 2 * present >= voters.len(),
            outvotes_device: quorum.device.is_some()
                && 2 * of_nodes > nodes.iter().map(|node| node.votes).sum(),
            has_majority: voters.is_empty() || 2 * present > voters.len(),
        }
    }

    /// Counts votes from the CIB alone, assuming one vote per node.
    pub(crate) fn of_status(status: &Status, stays: impl Fn(&str, bool) -> bool) -> Self {
        let members = || status.nodes.iter().filter(|node| node.kind.is_cluster_node());
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let expected = count(members().count());
        let total = count(members().filter(|node| stays(&node.name, node.online)).count());
        // In a two-node cluster, one node has quorum alone.
        let needed = if expected == 2 { 1 } else { expected / 2 + 1 };
        Self {
            total,
            expected,
            needed,
            wins_tie_breaker: false,
            has_log: true,
            has_majority: true,
            outvotes_device: false,
        }
    }

    /// Adjusts the votes for a node that leaves in order. In a pair with `auto_tie_breaker`, it
    /// hands over the tie-breaking role.
    pub(crate) fn after_orderly_stop(mut self, info: &LiveInfo) -> Self {
        self.wins_tie_breaker |= (self.total, self.expected) == (1, 2)
            && info.quorate
            && info.membership.quorum.auto_tie_breaker;
        self
    }

    pub(crate) fn is_quorate(self) -> bool {
        self.total >= self.needed || self.wins_tie_breaker || self.outvotes_device
    }

    /// Returns `true` if this set of members could take over the resources of a lost node.
    pub(crate) fn can_recover(self) -> bool {
        self.is_quorate() && self.has_log
    }

    /// Returns `true` if the nodes can act after a start without the other nodes.
    pub(crate) fn can_start(self) -> bool {
        self.is_quorate() && self.has_majority
    }

    /// Returns a problem if this set of members has enough votes but is too small to commit to the
    /// replicated log.
    pub(crate) fn stall(self) -> Option<Problem> {
        (self.is_quorate() && !self.has_log).then(|| {
            let message = "the remaining nodes have enough votes but are fewer than half of all nodes, so \
                 they lose quorum if the others are lost at the same time";
            Problem::new(ProblemKind::QuorumLoss, Severity::Critical, Subject::Cluster, message)
                .with_remedy(Remedy::manual("Keep at least half of the nodes online"))
        })
    }
}

#[cfg(test)]
mod tests {
    use model::group::DeviceCount;
    use model::quorum_device::DeviceStatus;
    use pengine::status::NodeStatus;

    use super::*;

    /// Returns the votes of the first `left` of four nodes.
    fn of_four(left: u32, algorithm: DeviceAlgorithm, vote: DeviceVote) -> Votes {
        let mut info = LiveInfo::default();
        for id in 1..=4 {
            let node = serde_json::json!({"id": id, "name": format!("{id}"), "votes": 1,
                "member": true, "contact": "Local", "joins": 1, "links": []});
            info.membership.nodes.push(serde_json::from_value(node).unwrap());
            info.log.voters.push(id.to_string());
        }
        let votes = if algorithm == DeviceAlgorithm::FiftyFifty { 1 } else { 3 };
        info.membership.device = Some(DeviceStatus { algorithm, ..DeviceStatus::default() });
        let quorum = &mut info.membership.quorum;
        quorum.device = Some(DeviceCount { votes, vote: Some(vote) });
        (quorum.expected, quorum.needed) = (4 + votes, (4 + votes) / 2 + 1);
        Votes::of_cluster(&info, &TieBreaker::Lowest, |name, _| *name <= *left.to_string())
    }

    #[test]
    fn a_device_that_votes_lets_half_of_the_nodes_recover() {
        use DeviceAlgorithm::{FiftyFifty, LastManStanding};
        let half = of_four(2, FiftyFifty, DeviceVote::Granted);
        assert!(half.can_recover() && half.stall().is_none() && !half.can_start());
        assert!(!of_four(2, FiftyFifty, DeviceVote::Unreachable).is_quorate());
        assert_eq!(of_four(1, FiftyFifty, DeviceVote::Granted).total, 1);
        assert!(of_four(3, LastManStanding, DeviceVote::Unreachable).can_recover());
        let last = of_four(1, LastManStanding, DeviceVote::Granted);
        assert!(!last.can_recover() && last.stall().is_some());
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
        assert!(second_wins(TieBreaker::Listed([9, 2, 1].map(NodeId).into())));
    }

    #[test]
    fn a_lost_voter_keeps_the_tie_breaker() {
        for orderly in [true, false] {
            let mut info = LiveInfo::default();
            for id in 1..=4 {
                let node = serde_json::json!({"id": id, "name": format!("n{id}"), "votes": 1,
                    "member": id > 1, "contact": "Local", "joins": 1, "links": []});
                info.membership.nodes.push(serde_json::from_value(node).unwrap());
                info.log.voters.push(format!("n{id}"));
            }
            let away = Some(status::events::Departure { since: 0, orderly });
            info.nodes.push(LiveNode { id: 1, name: "n1".to_owned(), away, ..LiveNode::default() });
            let quorum = &mut info.membership.quorum;
            (quorum.expected, quorum.needed, quorum.auto_tie_breaker) = (4, 3, true);
            let stays = |name: &str, is_member| is_member && name != "n4";
            assert_eq!(Votes::of_cluster(&info, &TieBreaker::Lowest, stays).is_quorate(), orderly);
        }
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
