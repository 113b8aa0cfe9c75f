//! Collects the reports of one view's members about the quorum device and the replicated log.

use std::collections::BTreeMap;

use model::NodeId;
use model::quorum_device::DeviceVote;

use super::log_claim::{self, LogVerdict, Share};

/// The latest reports of the members of one view. A member's report stays valid while it falls
/// silent or proposes another view.
#[derive(Clone, Debug)]
pub(super) struct Ballot {
    reports: BTreeMap<NodeId, Report>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Report {
    /// `None` until the device has answered this member.
    vote: Option<DeviceVote>,
    verdict: Option<LogVerdict>,
}

impl Ballot {
    pub(super) fn new(members: &[NodeId]) -> Self {
        Self { reports: members.iter().map(|node| (*node, Report::default())).collect() }
    }

    pub(super) fn set_vote(&mut self, node: NodeId, vote: Option<DeviceVote>) {
        self.reports.entry(node).and_modify(|report| report.vote = vote);
    }

    pub(super) fn set_verdict(&mut self, node: NodeId, verdict: Option<LogVerdict>) {
        self.reports.entry(node).and_modify(|report| report.verdict = verdict);
    }

    /// Returns the device's vote for the whole view, or `None` while an answer is outstanding.
    ///
    /// The device decides for partitions, so one member that has its vote is enough.
    pub(super) fn vote(&self) -> Option<DeviceVote> {
        let has = |vote| self.reports.values().any(|report| report.vote == vote);
        let by_precedence = [Some(DeviceVote::Granted), None, Some(DeviceVote::Denied)];
        by_precedence.into_iter().find(|vote| has(*vote)).unwrap_or(Some(DeviceVote::Unreachable))
    }

    /// Returns the share of the log's voters that the view has, if all members report on it.
    pub(super) fn share(&self) -> Option<Share> {
        log_claim::combine(self.reports.values().map(|report| report.verdict))
    }
}
