//! Chooses the node whose fencing ends a hang, or finds the reason to wait for the operator.

use std::collections::BTreeSet;

use crmd::core::TERMINATE;
use model::{Monotonic, NodeId, WallTime};
use status::problem::Text;
use status::text;
use status::tickets::dependents::DependencyGraph;

use super::Observations;
use crate::core::lockspaces::Facts;
use crate::core::roster::Roster;

/// The time after which a node is fenced. The fencing should end before the monitors of file
/// systems time out, which has healthy nodes fenced. The manual gives them 120 s.
pub(super) const FENCING_DELAY_MS: u64 = 60_000;

/// The reason why no node is fenced for a hang.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Obstacle {
    /// No single fencing ends the hang. The fault is then in the network and not at a node.
    SeveralNodes,
    /// This member is lost or of an older version, and may be cut off from further nodes.
    NoReport(NodeId),
    NoFencing,
    Quorum,
    Maintenance(NodeId),
    /// This other member has asked to be fenced.
    OtherFencing(NodeId),
}

impl Obstacle {
    fn describe(self, roster: &Roster<'_>) -> Text {
        match self {
            Self::SeveralNodes => {
                "fencing one node would not be enough (a switch may have failed)".into()
            }
            Self::NoReport(node) => {
                text!(
                    "{node} is lost or runs an earlier version",
                    node = Text::node(roster.name_of(node))
                )
            }
            Self::NoFencing => "fencing is disabled or no fence device is available".into(),
            Self::Quorum => "the other nodes might be left without quorum".into(),
            Self::Maintenance(node) => {
                text!("{node} is in maintenance", node = Text::node(roster.name_of(node)))
            }
            Self::OtherFencing(node) => {
                text!(
                    "the fencing of {node} must end first",
                    node = Text::node(roster.name_of(node))
                )
            }
        }
    }
}

/// The way in which a hang ends if the link is not repaired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outlook {
    /// The node asks to be fenced [`FENCING_DELAY_MS`] after `since`.
    Countdown { node: NodeId, since: Monotonic },
    /// The node has asked to be fenced.
    Requested(NodeId),
    /// The operator must act.
    Blocked(Obstacle),
}

impl Default for Outlook {
    /// Returns the outlook without a hang, in which no node is isolated.
    fn default() -> Self {
        Self::Blocked(Obstacle::SeveralNodes)
    }
}

impl Outlook {
    /// Returns the outlook for `choice`. A countdown continues while its node stays the same.
    pub(super) fn next(
        self,
        now: Monotonic,
        facts: &Facts<'_>,
        choice: Result<NodeId, Obstacle>,
    ) -> Self {
        match choice {
            Err(obstacle) => Self::Blocked(obstacle),
            Ok(node) if facts.has_asked_for_fencing(node) => Self::Requested(node),
            Ok(chosen) if matches!(self, Self::Countdown { node, .. } if node == chosen) => self,
            Ok(node) => Self::Countdown { node, since: now },
        }
    }

    /// Returns `true` if the node `me` must ask to be fenced now.
    pub(super) fn is_due(self, now: Monotonic, me: NodeId) -> bool {
        let Self::Countdown { node, since } = self else { return false };
        node == me && now.since(since) >= FENCING_DELAY_MS
    }

    /// Returns the remedy for `pcs status`.
    pub(super) fn advice(self, roster: &Roster<'_>) -> Text {
        match self {
            Self::Countdown { node, .. } => text!(
                "Repair that link, or let its heartbeats pass the firewall. Otherwise {node} is fenced \
                 after {seconds} s, and the other nodes continue",
                node = Text::node(roster.name_of(node)),
                seconds = FENCING_DELAY_MS / 1_000
            ),
            Self::Requested(node) => text!(
                "{node} is being fenced. If that takes long, see 'pcs stonith history'. Repair that \
                 link before the node mounts again",
                node = Text::node(roster.name_of(node))
            ),
            Self::Blocked(obstacle) => text!(
                "Repair that link. No node is fenced automatically, because {obstacle}. To continue \
                 without the link, run 'pcs stonith fence NODE' until the remaining members reach \
                 each other, and let each node rejoin the cluster before you fence the next",
                obstacle = obstacle.describe(roster)
            ),
        }
    }
}

impl Facts<'_> {
    /// Returns the node in `isolated` that is to be fenced. `spare_nodes` are those whose loss
    /// leaves quorum.
    ///
    /// Of two such nodes, it is the one that is cut off from more members of the cluster, because
    /// no node could join the lockspace beside it. In a tie it is the one that has joined last.
    pub(super) fn choose_target(
        &self,
        isolated: &[NodeId],
        observations: &Observations,
        spare_nodes: &BTreeSet<NodeId>,
        now: WallTime,
    ) -> Result<NodeId, Obstacle> {
        let (table, members) = (self.store.lockspaces(), &self.view.members);
        if isolated.is_empty() {
            return Err(Obstacle::SeveralNodes);
        }
        if let Some((node, _)) = table.holders().find(|(node, _)| !observations.contains_key(node))
        {
            return Err(Obstacle::NoReport(node));
        }
        if !self.policy.fencing || !self.policy.can_fence {
            return Err(Obstacle::NoFencing);
        }
        let is_complete = members.len() >= self.settings.nodelist.len();
        let can_spare_one = is_complete || self.has_majority_without_one();
        if !self.view.quorate || !can_spare_one {
            return Err(Obstacle::Quorum);
        }
        let rank = |node: &NodeId| {
            (self.count_failed_links(*node), table.hosts().get(node).map(|host| host.since))
        };
        let spare = isolated.iter().copied().filter(|node| spare_nodes.contains(node));
        let target = spare.max_by_key(rank).ok_or(Obstacle::Quorum)?;
        if self.is_in_maintenance(target, now) {
            return Err(Obstacle::Maintenance(target));
        }
        let mut others = members.keys().copied().filter(|other| *other != target);
        match others.find(|other| self.has_asked_for_fencing(*other)) {
            Some(other) => Err(Obstacle::OtherFencing(other)),
            None => Ok(target),
        }
    }

    pub(super) fn has_majority_without_one(&self) -> bool {
        2 * self.view.members.len().saturating_sub(1) > self.settings.nodelist.len()
    }

    fn has_asked_for_fencing(&self, node: NodeId) -> bool {
        self.attributes.get(node, TERMINATE).is_some_and(model::is_true)
    }

    fn is_in_maintenance(&self, node: NodeId, now: WallTime) -> bool {
        let configured = DependencyGraph::of(self.store.committed()).nodes_in_maintenance(now);
        self.policy.is_in_maintenance
            || self.attributes.get(node, "maintenance").is_some_and(model::is_true)
            || configured.contains(&self.name_of(node))
    }
}
