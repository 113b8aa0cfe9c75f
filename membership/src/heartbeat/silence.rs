//! Measures how long the other members have been silent, which shows whether the current membership
//! is still valid.

use model::group::{ContactState, GroupStatus};

/// The time since this node last received heartbeats from the members of a view, in milliseconds.
/// If heartbeats do not flow in both directions, the member's silence counts as infinite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Silence {
    /// The number of the membership that was measured.
    pub view: u64,
    /// The current token timeout.
    pub token_ms: u64,
    /// The longest silence of any member.
    pub all_ms: u64,
    /// The time since this node last heard from members that, together with itself, hold a majority
    /// of votes. Equal to `all_ms` if the membership has no majority.
    pub majority_ms: u64,
}

impl Silence {
    /// Computes how long the members have been silent, from a status that is `age_ms` old. Returns
    /// `None` if there is no membership view yet.
    pub fn of(status: &GroupStatus, age_ms: u64) -> Option<Self> {
        let mut heard: Vec<(u64, u32)> = status
            .members()
            .map(|member| {
                let silent_ms = match member.contact {
                    ContactState::Local => 0,
                    ContactState::Mutual | ContactState::Leaving => {
                        member.silent_ms.map_or(u64::MAX, |ms| ms.saturating_add(age_ms))
                    }
                    ContactState::OneWay | ContactState::Silent => u64::MAX,
                };
                (silent_ms, member.votes)
            })
            .collect();
        heard.sort_unstable();
        let all_votes: u32 = status.nodes.iter().map(|node| node.votes).sum();
        let half = all_votes.max(status.quorum.expected) / 2;
        let mut votes = 0;
        let majority = heard.iter().find(|(_, own)| {
            votes += own;
            votes > half
        });
        let all_ms = heard.last().map_or(0, |(silent_ms, _)| *silent_ms);
        let majority_ms = majority.map_or(all_ms, |(silent_ms, _)| *silent_ms);
        Some(Self { view: status.view?, token_ms: status.token_ms, all_ms, majority_ms })
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;
    use model::group::{ContactState, GroupStatus, NodeStatus, Quorum};

    use super::Silence;

    /// Returns `(all_ms, majority_ms)` for node 1 in a cluster of `nodes`, given the contact state
    /// and silence of the other members.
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
        let silence = Silence::of(&status, 5).expect("there is a view");
        assert_eq!((silence.view, silence.token_ms), (7, 10_000));
        (silence.all_ms, silence.majority_ms)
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
