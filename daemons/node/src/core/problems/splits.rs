//! The problems of a cluster that loses a node without fencing it.
//!
//! When a split brain ends, it is recorded in a private attribute on each node involved, so the
//! record survives a change of the DC and the reboot of either node. A cleanup of all resources
//! deletes it.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use crmd::core::entry::NodeRecord;
use model::{NodeId, ResourceId};
use serde::{Deserialize, Serialize};
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;
use status::time::Time;

use super::wording::{critical, node_warning};
use crate::core::interface::Output;
use crate::core::node_core::NodeCore;

const ATTRIBUTE: &str = "#split-brain";

/// The record of a split brain that has ended: the resources that were active on two nodes at once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct HealedSplit {
    /// The time at which the separated nodes reconnected.
    time: Time,
    nodes: BTreeSet<String>,
    resources: BTreeSet<String>,
}

impl HealedSplit {
    fn merge(mut self, other: Self) -> Self {
        self.time = self.time.max(other.time);
        self.nodes.extend(other.nodes);
        self.resources.extend(other.resources);
        self
    }

    fn message(&self) -> Text {
        text!(
            "split brain: {resources} ran on {nodes} at the same time, until the nodes reconnected",
            resources = Text::list(self.resources.iter().map(Text::resource)),
            nodes = Text::list(self.nodes.iter().map(Text::node))
        )
    }
}

impl NodeCore {
    /// Returns a problem for each lost node whose resources were taken over without proof that the
    /// node is off.
    pub(super) fn unfenced_losses(&self) -> Vec<Problem> {
        let is_absent = |node: &NodeId| !self.view.members.contains_key(node);
        let mut absent = self.settings.nodelist.keys().copied().filter(is_absent);
        if self.is_unsafe() {
            let peer = absent.next().map(|node| self.name_of(node)).unwrap_or_default();
            let message = text!(
                "UNSAFE: peer not fenced: if {peer} still runs, both nodes run the same resources",
                peer = Text::node(&peer)
            );
            let remedy = Remedy::manual("A fence device prevents that ('pcs stonith create')");
            let problem = critical(node_warning(ProblemKind::PeerNotFenced, &peer, message));
            return vec![problem.with_remedy(remedy)];
        }
        if self.policy.fencing || !self.view.quorate || self.settings.nodelist.len() <= 2 {
            return Vec::new();
        }
        let may_run = |node: &NodeId| {
            self.store.records().get(node).is_some_and(NodeRecord::may_run)
                && !self.fencer.is_off(&self.target(&self.name_of(*node)))
        };
        absent.filter(may_run).filter_map(|node| self.started_without_fencing(node)).collect()
    }

    fn started_without_fencing(&self, lost: NodeId) -> Option<Problem> {
        let duplicates = self.controller.duplicates_of(lost);
        let resources: BTreeSet<&str> =
            duplicates.values().flatten().map(|id| id.as_str()).collect();
        if resources.is_empty() {
            return None;
        }
        let name = self.name_of(lost);
        let message = text!(
            "the cluster started {ids} elsewhere with no proof that {name} is off, because \
             stonith-enabled is false",
            ids = Text::list(resources.iter().map(Text::resource)),
            name = Text::node(&name)
        );
        let remedy = Remedy::run(
            format!("Make sure that {name} is off, then confirm it"),
            ["pcs", "stonith", "confirm", &name],
        );
        Some(node_warning(ProblemKind::StartedWithoutFencing, &name, message).with_remedy(remedy))
    }

    /// Records that `node` has returned with resources that were also active on other members.
    pub(in crate::core) fn record_split(
        &mut self,
        now: Now,
        node: NodeId,
        duplicates: &BTreeMap<NodeId, Vec<ResourceId>>,
        out: &mut Vec<Output>,
    ) {
        let nodes: Vec<NodeId> = duplicates.keys().copied().chain([node]).collect();
        let split = HealedSplit {
            time: Time::from_unix_ms(now.wall.0),
            nodes: nodes.iter().map(|node| self.name_of(*node)).collect(),
            resources: duplicates.values().flatten().map(ToString::to_string).collect(),
        };
        if self.settings.nodelist.len() > 2 {
            // Warn only in clusters of more than two nodes. In a two-node cluster, the controller
            // records the split brain in the journal.
            out.push(Output::Warn(split.message().into()));
        }
        let all = self.stored_splits().fold(split, HealedSplit::merge);
        for node in nodes {
            self.set_private_attribute(now, node, ATTRIBUTE, serde_json::to_string(&all).ok());
        }
    }

    /// Deletes the records of past split brains on all nodes.
    pub(in crate::core) fn forget_splits(&mut self, now: Now) {
        for node in self.settings.nodelist.keys().copied().collect::<Vec<_>>() {
            self.set_private_attribute(now, node, ATTRIBUTE, None);
        }
    }

    /// Returns one problem that covers all split brains since the last resource cleanup.
    pub(super) fn healed_splits(&self) -> Option<Problem> {
        let split = self.stored_splits().reduce(HealedSplit::merge)?;
        let remedy = Remedy::run(
            "Check the data of these resources, then clear this warning",
            ["pcs", "resource", "cleanup"],
        );
        let problem = Problem::new(
            ProblemKind::SplitBrain,
            Severity::Warning,
            Subject::Cluster,
            split.message(),
        );
        Some(Problem { is_event: true, ..problem.with_time(split.time).with_remedy(remedy) })
    }

    fn stored_splits(&self) -> impl Iterator<Item = HealedSplit> {
        let nodes = self.settings.nodelist.keys();
        nodes.filter_map(|node| serde_json::from_str(self.attributes.get(*node, ATTRIBUTE)?).ok())
    }
}
