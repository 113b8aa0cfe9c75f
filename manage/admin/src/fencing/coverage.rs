//! Reports how each node would be fenced, and what the loss of one node would cause.

use cib::Element;
use pengine::status::NodeKind;
use status::fence_forecast::{FenceFacts, Forecasts, members};
use status::problem::Problem;
pub use stonithd::core::Method as FenceMethod;

use super::gather_facts;
use crate::explain::{ExplainReport, ExplainRequest};
use crate::progress::ConfigWarning;
use crate::status::ClusterState;
use crate::votes::{Votes, tie_breaker};
use crate::{Progress, Result, Session};

/// The prediction of one node's fencing.
#[derive(Clone, Debug)]
pub struct NodeCoverage {
    pub node: String,
    /// The method that the other members would use, or `None` if there is no other member.
    pub method: Option<FenceMethod>,
    /// The reason why the fencing would or might fail.
    pub problem: Option<Problem>,
}

/// The predicted state of the cluster after the loss of one node.
#[derive(Clone, Debug)]
pub struct LossForecast {
    /// The votes of the remaining members.
    pub votes: u32,
    pub expected_votes: u32,
    pub needed_votes: u32,
    pub keeps_quorum: bool,
    /// The fate of each resource, and the obstacles to its recovery.
    pub report: ExplainReport,
}

impl Session {
    /// Warns of each device that a change of the running cluster makes ambiguous.
    pub(crate) fn warn_of_ambiguous_devices(&self, before: &Element, after: &Element) {
        let fencing = stonithd::core::repair::fencing_of;
        if !self.is_live() || fencing(before) == fencing(after) {
            return;
        }
        let [known, found] =
            [before, after].map(|cib| super::ambiguous::find(&self.host().agents, cib));
        for device in found.into_iter().filter(|one| !known.contains(one)) {
            self.warn(Progress::Configuration(ConfigWarning::AmbiguousDevice(device)));
        }
    }

    /// Predicts for each node whether the other members could fence it, provided that they keep
    /// quorum. Returns `None` if access lists hide part of the configuration.
    ///
    /// If `asks_devices` is `true` and the user is root, read-only actions of the fence agents are
    /// run. Otherwise the prediction rests on the configuration and on past failures.
    pub fn fence_coverage(
        &mut self,
        state: &ClusterState,
        asks_devices: bool,
    ) -> Result<Option<Vec<NodeCoverage>>> {
        let (cib, status) = (self.configuration()?, &state.snapshot.status);
        if self.is_filtered() {
            return Ok(None);
        }
        // A guest node is fenced by stopping its container, and an arbitrator is never fenced.
        let nodes = status.nodes.iter().filter(|node| node.container.is_none());
        let nodes = nodes.filter(|node| node.kind != NodeKind::Arbitrator);
        let nodes: Vec<String> = nodes.map(|node| node.name.clone()).collect();
        let facts = match &state.live {
            Some(info) if asks_devices => gather_facts(self.host(), info, &cib, &nodes)?,
            Some(info) => FenceFacts {
                fencer: info.fencer.clone(),
                history: info.fencings.clone(),
                ambiguous: super::ambiguous::find(&self.host().agents, &cib),
                ..FenceFacts::default()
            },
            None => FenceFacts::default(),
        };
        let (forecasts, members) = (Forecasts::new(&cib, status, &facts), members(status));
        let coverage = |node: String| {
            let has_others = members.iter().any(|member| *member != node);
            let method = has_others.then(|| forecasts.method(&node, &members, true));
            NodeCoverage { problem: forecasts.problem(&node, &members, true), method, node }
        };
        Ok(Some(nodes.into_iter().map(coverage).collect()))
    }

    /// Predicts the quorum and the placement of all resources after the loss of `node`.
    pub fn forecast_node_loss(&mut self, state: &ClusterState, node: &str) -> Result<LossForecast> {
        let stays = |name: &str, is_member: bool| is_member && name != node;
        let votes = match &state.live {
            Some(info) => Votes::of_cluster(info, &tie_breaker(self.host()), stays),
            None => Votes::of_status(&state.snapshot.status, stays),
        };
        let request =
            ExplainRequest { nodes_down: vec![node.to_owned()], ..ExplainRequest::default() };
        Ok(LossForecast {
            votes: votes.total,
            expected_votes: votes.expected,
            needed_votes: votes.needed,
            keeps_quorum: votes.is_quorate(),
            report: self.explain(&request)?,
        })
    }
}
