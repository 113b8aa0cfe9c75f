//! The fencings that the node which decides has asked for.

use std::collections::{BTreeMap, BTreeSet};

use model::{BootId, Monotonic, NodeId};

use crate::core::graph::ActionId;

/// The pause after the first failure; it doubles with each further one.
const PAUSE_MS: u64 = 1_000;

/// The longest pause.
const PAUSE_MAX_MS: u64 = 60_000;

/// Fencings by node, as they are under way or have failed.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Fencings {
    under_way: BTreeMap<NodeId, UnderWay>,
    failed: BTreeMap<NodeId, Failed>,
    /// Confirmed boots that the journal has.
    told: BTreeMap<NodeId, BootId>,
}

/// A fencing that was asked for.
#[derive(Clone, Debug)]
pub(in crate::core) struct UnderWay {
    pub(in crate::core) boot: BootId,
    /// It switches the node off; else on, which proves nothing.
    pub(in crate::core) ends_boot: bool,
    pub(in crate::core) since: Monotonic,
    /// The action of the current plan that waits for it.
    pub(in crate::core) action: Option<ActionId>,
    /// Attributes that the node gets when it was switched on.
    pub(in crate::core) attributes: Vec<(&'static str, String)>,
}

#[derive(Clone, Debug)]
struct Failed {
    reason: String,
    times: u32,
    /// When it is tried again; none = with the next plan.
    again: Option<Monotonic>,
}

impl Fencings {
    /// Tells whether none is under way.
    pub(in crate::core) fn is_idle(&self) -> bool {
        self.under_way.is_empty()
    }

    /// Notes one that is asked for now.
    pub(in crate::core) fn begin(&mut self, node: NodeId, under_way: UnderWay) {
        self.under_way.insert(node, under_way);
    }

    /// Returns what is under way for a node, if it is for this boot and does the same to it.
    pub(in crate::core) fn get_mut(
        &mut self,
        node: NodeId,
        boot: BootId,
        ends_boot: bool,
    ) -> Option<&mut UnderWay> {
        let under_way = self.under_way.get_mut(&node)?;
        ((under_way.boot, under_way.ends_boot) == (boot, ends_boot)).then_some(under_way)
    }

    /// Takes what is under way for a node, if it does this to it.
    pub(in crate::core) fn end(&mut self, node: NodeId, ends_boot: bool) -> Option<UnderWay> {
        let is_meant = self.under_way.get(&node)?.ends_boot == ends_boot;
        if is_meant { self.under_way.remove(&node) } else { None }
    }

    /// Parts them from the plan that they were begun for.
    pub(in crate::core) fn unbind(&mut self) {
        for under_way in self.under_way.values_mut() {
            under_way.action = None;
        }
    }

    /// Forgets the failures of a node that was fenced or unfenced.
    pub(in crate::core) fn forget_failures(&mut self, node: NodeId) {
        self.failed.remove(&node);
    }

    /// Notes that a boot is confirmed off; false if the journal has it.
    pub(in crate::core) fn is_news(&mut self, node: NodeId, boot: BootId) -> bool {
        self.told.insert(node, boot) != Some(boot)
    }

    /// Notes a failure. After a pause it is tried again; after this many attempts only with the plans
    /// that are made anyway, see `cluster-recheck-interval`.
    pub(in crate::core) fn fail(
        &mut self,
        now: Monotonic,
        node: NodeId,
        reason: String,
        attempts: u32,
    ) {
        let times = self.failed.get(&node).map_or(0, |failed| failed.times) + 1;
        let pause = (PAUSE_MS << (times - 1).min(16)).min(PAUSE_MAX_MS);
        let again = (times < attempts).then(|| now + pause);
        self.failed.insert(node, Failed { reason, times, again });
    }

    /// Returns the nodes whose fencing is to be tried again now.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> Vec<NodeId> {
        let mut due = Vec::new();
        for (node, failed) in &mut self.failed {
            if failed.again.take_if(|at| now >= *at).is_some() {
                due.push(*node);
            }
        }
        due
    }

    /// Returns when one is tried again.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.failed.values().filter_map(|failed| failed.again).min()
    }

    /// Forgets those of other nodes.
    pub(in crate::core) fn keep_only(&mut self, wanted: &BTreeSet<NodeId>) {
        self.failed.retain(|node, _| wanted.contains(node));
        self.under_way.retain(|node, _| wanted.contains(node));
    }

    /// Returns the nodes that are waited for, and what stands in the way.
    pub(in crate::core) fn awaited(&self, now: Monotonic) -> Vec<(NodeId, String)> {
        let under_way = self.under_way.iter().map(|(node, under_way)| {
            let seconds = now.since(under_way.since) / 1000;
            let last = self.failed.get(node).map(|failed| &failed.reason);
            let last =
                last.map(|why| format!("; the last attempt failed: {why}")).unwrap_or_default();
            (*node, format!("its fencing is under way for {seconds} s{last}"))
        });
        let failed = self.failed.iter().map(|(node, failed)| {
            let reason = match failed.again {
                Some(at) => {
                    let seconds = at.since(now).div_ceil(1000);
                    format!("{}; it is tried again in {seconds} s", failed.reason)
                }
                None => failed.reason.clone(),
            };
            (*node, reason)
        });
        under_way.chain(failed.filter(|(node, _)| !self.under_way.contains_key(node))).collect()
    }
}
