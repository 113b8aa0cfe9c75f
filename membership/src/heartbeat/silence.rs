//! Measures how long the other members have been silent, which shows whether the current membership
//! is still valid.

use std::collections::BTreeMap;

use model::NodeId;
use model::group::{ContactState, GroupStatus};

/// The time since this node last received heartbeats from the members of a view, in milliseconds.
/// If heartbeats do not flow in both directions, the member's silence counts as infinite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Silence {
    /// The number of the membership that was measured.
    pub view: u64,
    /// The current token timeout.
    pub token_ms: u64,
    /// The longest token timeout of any member. This node keeps that member for so long.
    pub longest_token_ms: u64,
    /// The longest silence of any member, less the time by which that member's token is longer.
    pub all_ms: u64,
    /// The time since this node last heard from members that, together with itself, hold a majority
    /// of votes. All members count if the membership has no majority.
    pub majority_ms: u64,
}

impl Silence {
    /// Computes how long the members have been silent, from a status that is `age_ms` old. Returns
    /// `None` if there is no membership view yet. `longer_tokens` is the result of
    /// [`Group::longer_tokens`](crate::core::Group::longer_tokens).
    pub fn of(
        status: &GroupStatus,
        longer_tokens: &BTreeMap<NodeId, u64>,
        age_ms: u64,
    ) -> Option<Self> {
        let mut heard: Vec<(u64, u32, NodeId)> = status
            .members()
            .map(|member| {
                let silent_ms = match member.contact {
                    ContactState::Local => 0,
                    ContactState::Mutual | ContactState::Leaving => {
                        member.silent_ms.map_or(u64::MAX, |ms| ms.saturating_add(age_ms))
                    }
                    ContactState::OneWay | ContactState::Silent => u64::MAX,
                };
                (silent_ms, member.votes, member.id)
            })
            .collect();
        heard.sort_unstable();
        let all_votes: u32 = status.nodes.iter().map(|node| node.votes).sum();
        let half = all_votes.max(status.quorum.expected) / 2;
        let mut votes = 0;
        let majority = heard.iter().find(|(_, own, _)| {
            votes += own;
            votes > half
        });
        let majority_ms = majority.or(heard.last()).map_or(0, |(silent_ms, ..)| *silent_ms);
        let excess_ms = |node: &NodeId| longer_tokens.get(node).copied().unwrap_or(0);
        let each =
            heard.iter().map(|(silent_ms, _, node)| silent_ms.saturating_sub(excess_ms(node)));
        let all_ms = each.max().unwrap_or(0);
        let token_ms = status.token_ms;
        let longest_token_ms =
            token_ms + heard.iter().map(|(.., node)| excess_ms(node)).max().unwrap_or(0);
        Some(Self { view: status.view?, token_ms, longest_token_ms, all_ms, majority_ms })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use model::NodeId;
    use model::group::{ContactState, GroupStatus, NodeStatus, Quorum};

    use super::Silence;

    /// Returns `(all_ms, majority_ms)` for node 1 in a cluster of `nodes`, given the contact state
    /// and silence of the other members. The token of node 6 is 4 s longer.
    fn silence(nodes: u32, others: &[(ContactState, u64)]) -> (u64, u64) {
        let node = |id: u32| {
            let other = (id > 1).then(|| others.get(id as usize - 2)).flatten();
            let (contact, silent_ms) = match (id, other) {
                (1, _) => (ContactState::Local, None),
                (_, Some((contact, ms))) => (*contact, Some(*ms)),
                (_, None) => (ContactState::Silent, None),
            };
            NodeStatus {
                id: NodeId(id),
                name: format!("n{id}"),
                votes: 1,
                member: id == 1 || other.is_some(),
                contact,
                unreadable: false,
                silent_ms,
                boot: None,
                incarnation: None,
                conf_version: None,
                joins: 0,
                links: Vec::new(),
            }
        };
        let nodes_known = (1..=nodes).map(node).collect();
        let quorum = Quorum { expected: nodes, ..Quorum::default() };
        let status = GroupStatus {
            view: Some(7),
            token_ms: 10_000,
            nodes: nodes_known,
            quorum,
            ..GroupStatus::default()
        };
        let silence = Silence::of(&status, &BTreeMap::from([(NodeId(6), 4_000)]), 5)
            .expect("there is a view");
        assert_eq!((silence.view, silence.token_ms), (7, 10_000));
        assert_eq!(silence.longest_token_ms, if others.len() >= 5 { 14_000 } else { 10_000 });
        (silence.all_ms, silence.majority_ms)
    }

    #[test]
    fn a_member_with_a_longer_token_may_be_silent_for_longer() {
        let mut others = [(ContactState::Mutual, 100); 5];
        others[4].1 = 6_000;
        assert_eq!(silence(6, &others).0, 2_005);
        others[0].1 = 3_000;
        assert_eq!(silence(6, &others).0, 3_005, "the others would lose this node sooner");
    }

    #[test]
    fn a_majority_is_heard_although_one_member_is_dead() {
        use ContactState::{Mutual, OneWay};
        assert_eq!(silence(3, &[(Mutual, 100), (Mutual, 6_000)]), (6_005, 105));
        let why = "the others could be a quorum without this node";
        assert_eq!(silence(3, &[(OneWay, 100), (Mutual, 6_000)]), (u64::MAX, 6_005), "{why}");
        assert_eq!(silence(2, &[(Mutual, 6_000)]), (6_005, 6_005), "{why}");
        assert_eq!(
            silence(4, &[(Mutual, 100), (Mutual, 6_000), (Mutual, 7_000)]).1,
            6_005,
            "{why}"
        );
        let why = "it has so few members that all must be heard";
        assert_eq!(silence(5, &[(Mutual, 6_000)]), (6_005, 6_005), "{why}");
        assert_eq!(silence(1, &[]), (0, 0));
    }
}
