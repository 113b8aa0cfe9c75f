//! Tracks the fencing requests that the controller has made, and their retries.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Monotonic, NodeId};

use crate::core::entry::NodeRecord;
use crate::core::graph::ActionRef;
use crate::core::interface::FencingProgress;

/// The retry delay after the first failure. It doubles with each further failure.
const RETRY_DELAY_MS: u64 = 1_000;

/// The maximum retry delay.
const RETRY_DELAY_MAX_MS: u64 = 60_000;

/// The pending and failed fencing requests, by node.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Fencings {
    under_way: BTreeMap<NodeId, PendingFencing>,
    failed: BTreeMap<NodeId, Failed>,
    /// For each node, the boot ID, the number of readmissions and the proof of its last logged
    /// fencing, so that a fencing is logged only once.
    logged: BTreeMap<NodeId, (BootId, u32, String)>,
}

/// A pending fencing request.
#[derive(Clone, Debug)]
pub(in crate::core) struct PendingFencing {
    pub(in crate::core) boot: BootId,
    /// `true` if the request fences the node. `false` for unfencing, which proves nothing about the
    /// node's state.
    pub(in crate::core) ends_boot: bool,
    pub(in crate::core) since: Monotonic,
    /// The action of the current plan that waits for this request.
    pub(in crate::core) action: Option<ActionRef>,
    /// The attributes to set on the node after it has been unfenced.
    pub(in crate::core) attributes: Vec<(&'static str, String)>,
}

#[derive(Clone, Debug)]
struct Failed {
    is_unfencing: bool,
    reason: String,
    times: u32,
    /// The time of the next retry, or `None` to retry with the next plan.
    retry_at: Option<Monotonic>,
}

impl Fencings {
    /// Returns `true` if no fencing or unfencing request is pending.
    pub(in crate::core) fn is_idle(&self) -> bool {
        self.under_way.is_empty()
    }

    /// Records a new pending fencing or unfencing request for a node.
    pub(in crate::core) fn begin(&mut self, node: NodeId, under_way: PendingFencing) {
        self.under_way.insert(node, under_way);
    }

    /// Returns a node's pending request if it targets `boot` and is of the given kind: a fencing if
    /// `ends_boot` is `true`, otherwise an unfencing.
    pub(in crate::core) fn get_mut(
        &mut self,
        node: NodeId,
        boot: BootId,
        ends_boot: bool,
    ) -> Option<&mut PendingFencing> {
        let under_way = self.under_way.get_mut(&node)?;
        ((under_way.boot, under_way.ends_boot) == (boot, ends_boot)).then_some(under_way)
    }

    /// Removes and returns a node's pending request if it is of the given kind: a fencing if
    /// `ends_boot` is `true`, otherwise an unfencing.
    pub(in crate::core) fn end(&mut self, node: NodeId, ends_boot: bool) -> Option<PendingFencing> {
        let is_meant = self.under_way.get(&node)?.ends_boot == ends_boot;
        if is_meant { self.under_way.remove(&node) } else { None }
    }

    /// Detaches all pending fencing requests from the plan actions that wait for them, because a
    /// new plan replaces those actions.
    pub(in crate::core) fn unbind(&mut self) {
        for under_way in self.under_way.values_mut() {
            under_way.action = None;
        }
    }

    /// Forgets the failed fencing attempts of a node, once it has been fenced or unfenced.
    pub(in crate::core) fn forget_failures(&mut self, node: NodeId) {
        self.failed.remove(&node);
    }

    /// Returns `true` if a fencing of `node` was requested and has not been confirmed or failed.
    pub(in crate::core) fn is_under_way(&self, node: NodeId) -> bool {
        self.under_way.get(&node).is_some_and(|fencing| fencing.ends_boot)
    }

    /// Returns the nodes whose unfencing was requested and has not been confirmed or failed.
    pub(in crate::core) fn being_unfenced(&self) -> impl Iterator<Item = NodeId> {
        self.under_way.iter().filter(|(_, one)| !one.ends_boot).map(|(node, _)| *node)
    }

    pub(in crate::core) fn has_failed(&self, node: NodeId) -> bool {
        self.failed.contains_key(&node)
    }

    /// Records that a fencing has been logged. Returns `false` if it was already logged. A node that
    /// was confirmed off by mistake can be fenced again in the same boot.
    pub(in crate::core) fn mark_logged(&mut self, record: &NodeRecord) -> bool {
        let fencing = (record.boot, record.readmissions, record.proof.clone());
        self.logged.insert(record.node, fencing.clone()) != Some(fencing)
    }

    /// Records a failure and schedules a retry. After `attempts` failures, the fencing is retried
    /// only when a plan is made for another reason, such as `cluster-recheck-interval`.
    pub(in crate::core) fn fail(
        &mut self,
        now: Monotonic,
        node: NodeId,
        is_unfencing: bool,
        reason: String,
        attempts: u32,
    ) {
        let times = self.failed.get(&node).map_or(0, |failed| failed.times) + 1;
        let pause = (RETRY_DELAY_MS << (times - 1).min(16)).min(RETRY_DELAY_MAX_MS);
        let retry_at = (times < attempts).then(|| now + pause);
        self.failed.insert(node, Failed { is_unfencing, reason, times, retry_at });
    }

    /// Returns the nodes whose retry is due, and clears their retry timers.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> Vec<NodeId> {
        let mut due = Vec::new();
        for (node, failed) in &mut self.failed {
            if failed.retry_at.take_if(|at| now >= *at).is_some() {
                due.push(*node);
            }
        }
        due
    }

    /// Returns the time at which the next failed fencing is retried.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.failed.values().filter_map(|failed| failed.retry_at).min()
    }

    /// Drops the requests and failures of all nodes that are not in `wanted`.
    pub(in crate::core) fn keep_only(&mut self, wanted: &BTreeSet<NodeId>) {
        self.failed.retain(|node, _| wanted.contains(node));
        self.under_way.retain(|node, _| wanted.contains(node));
    }

    /// Returns each node that still has to be fenced or unfenced.
    pub(in crate::core) fn awaited(&self, now: Monotonic) -> Vec<(NodeId, FencingProgress)> {
        let mut all: BTreeMap<NodeId, FencingProgress> = BTreeMap::new();
        for (node, failed) in &self.failed {
            let progress = all.entry(*node).or_default();
            progress.is_unfencing = failed.is_unfencing;
            progress.failure = Some(failed.reason.clone());
            progress.retry_in_ms = failed.retry_at.map(|at| at.since(now));
        }
        for (node, pending) in &self.under_way {
            let progress = all.entry(*node).or_default();
            progress.is_unfencing = !pending.ends_boot;
            (progress.running_ms, progress.retry_in_ms) = (Some(now.since(pending.since)), None);
        }
        all.into_iter().collect()
    }

    /// Returns `true` if a fencing of `node` is pending or has failed.
    pub(in crate::core) fn is_awaited(&self, node: NodeId) -> bool {
        self.under_way.get(&node).is_some_and(|pending| pending.ends_boot)
            || self.failed.get(&node).is_some_and(|failed| !failed.is_unfencing)
    }
}
