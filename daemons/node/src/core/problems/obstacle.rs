//! Explains why the replicated log cannot commit.
//!
//! The texts name no recovery command. The status adds it, unless a missing node runs the cluster.

use std::collections::BTreeSet;

use membership::raft::CommitBlocker;
use model::NodeId;
use status::live::{Hold, ObstacleKind};
use status::problem::Text;
use status::text;

use crate::core::absence::IN_SERVICE_MS;
use crate::core::node_core::NodeCore;

impl NodeCore {
    /// Returns the reason why no entry can be committed to the replicated log, and a description of
    /// that reason. `is_removed` is `true` if the other nodes have removed this node from the
    /// cluster.
    pub fn log_obstacle(&self, is_removed: bool) -> Option<(ObstacleKind, String)> {
        Some(match self.consensus.obstacle()? {
            CommitBlocker::NotCreated { waiting_for } => (
                ObstacleKind::NotCreated,
                format!(
                    "this node has no configuration database yet (it is new, wiped, restored or \
                     moved from Pacemaker), so its configuration may look empty. It is waiting \
                     for {}; start the cluster there",
                    self.names(&waiting_for)
                ),
            ),
            CommitBlocker::NotAdmitted => {
                (ObstacleKind::NotAdmitted, "waiting for the DC to admit this node".to_owned())
            }
            CommitBlocker::VotersMissing { .. } if is_removed => {
                (ObstacleKind::Removed, "this node was removed from the cluster".to_owned())
            }
            CommitBlocker::VotersMissing { voters, missing } => {
                self.missing_voters(voters, &missing)
            }
            CommitBlocker::GivenUp { by } => {
                let Hold { reason, advice, .. } = self.hold_for_promotion(by);
                (ObstacleKind::ConfigurationMissing, format!("{reason}. {advice}"))
            }
            CommitBlocker::NoLeader => match self.fencer.targets().next() {
                // In a two-node cluster, no DC can be elected during a fencing, because this node
                // ignores the raft messages of the node that it fences.
                Some(target) if self.consensus.voters().len() == 2 => (
                    ObstacleKind::Fencing,
                    format!("there is no DC until the fencing of {} has ended", target.name),
                ),
                None if self.consensus.abstains() => self.inquiry_obstacle(),
                Some(_) | None => (ObstacleKind::Election, "a DC is being elected".to_owned()),
            },
            CommitBlocker::Stopped { reason } => (ObstacleKind::Stopped, reason),
        })
    }

    fn inquiry_obstacle(&self) -> (ObstacleKind, String) {
        let Some(node) = self.awaited_rival().map(|node| self.name_of(node)) else {
            let text = "a DC is elected when the missing nodes have had time to report";
            return (ObstacleKind::Election, text.to_owned());
        };
        let text = format!(
            "no DC is elected while {node}, which has another cluster key, may be in service. If it \
             is, run 'pcs cluster authkey sync' there. The wait ends once {node} has been silent \
             for {seconds} s, or its pcsd has reported for as long that it does not serve; see \
             'pcs pcsd status {node}'",
            seconds = IN_SERVICE_MS / 1000
        );
        (ObstacleKind::ConfigurationMissing, text)
    }

    /// Returns the wait for an absent node that has continued without this partition.
    pub fn hold(&self) -> Option<Hold> {
        let promoted =
            self.consensus.superseded_by().filter(|node| !self.view.members.contains_key(node));
        let service = self.serving_node().map(|node| self.hold_for_service(node));
        service.or_else(|| promoted.map(|node| self.hold_for_promotion(node)))
    }

    /// Returns the reason for the wait for a node that is in service, and the advice.
    pub(super) fn describe_service(&self, node: NodeId) -> (Text, &'static str) {
        let reason = text!(
            "this node does not fence or start anything: it cannot join {node}, whose pcsd reports \
             that the cluster is in service there",
            node = Text::node(self.name_of(node))
        );
        let advice = match self.sightings.inquiry.has_other_key(node) {
            true => "Run 'pcs cluster authkey sync' there, or stop the cluster on this node",
            false => "Repair the cluster's links, or stop the cluster on this node",
        };
        (reason, advice)
    }

    fn hold_for_service(&self, node: NodeId) -> Hold {
        let (reason, advice) = self.describe_service(node);
        Hold { node: self.name_of(node), reason: reason.into(), advice: advice.to_owned() }
    }

    fn hold_for_promotion(&self, node: NodeId) -> Hold {
        let has_other_key = self.sightings.inquiry.has_other_key(node);
        let node = self.name_of(node);
        let reason =
            format!("{node} has continued without this node, and has the current configuration");
        let advice = match has_other_key {
            true => format!("Run 'pcs cluster authkey sync' on {node}"),
            false => format!("Start the cluster on {node}, or repair the network"),
        };
        Hold { node, reason, advice }
    }

    fn missing_voters(&self, voters: usize, missing: &BTreeSet<NodeId>) -> (ObstacleKind, String) {
        let (emptied, away): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
            missing.iter().partition(|node| self.view.members.contains_key(node));
        if !emptied.is_empty() && !away.is_empty() {
            let text = format!(
                "{} came back without the current configuration and cannot vote: start {}",
                self.names(&emptied),
                self.names(&away)
            );
            return (ObstacleKind::ConfigurationMissing, text);
        }
        if away.is_empty() {
            let text = format!(
                "{} came back without the current configuration and cannot vote",
                self.names(&emptied)
            );
            return (ObstacleKind::ConfigurationMissing, text);
        }
        let is_alone = self.view.members.len() <= 1;
        let was_stopped = |id: &NodeId| {
            let departure = self.settings().nodelist.get(id).and_then(|name| self.away(name));
            departure.is_some_and(|departure| departure.orderly)
        };
        let advice = if missing.iter().all(was_stopped) {
            "they were stopped; type 'pcs cluster start --all'"
        } else if is_alone {
            "this node receives no heartbeats, so either the missing nodes are off or this node \
             is cut off (check its network and firewalls first)"
        } else {
            "start the missing nodes, unless this partition is cut off from them"
        };
        let (names, count) = (self.names(missing), missing.len());
        if count == voters {
            // All voters are missing, so this node is not one of them. The other nodes continued
            // without it while it was offline.
            let text =
                format!("the newest configuration is missing, only {names} can have it; {advice}");
            return (ObstacleKind::ConfigurationMissing, text);
        }
        let text = format!("{count} of {voters} voting nodes missing ({names}); {advice}");
        (ObstacleKind::VotersMissing, text)
    }

    fn names(&self, nodes: &BTreeSet<NodeId>) -> String {
        nodes.iter().map(|node| self.name_of(*node)).collect::<Vec<_>>().join(", ")
    }
}
