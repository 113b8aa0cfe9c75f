//! Invariant 9: a node unaffected by faults is never fenced, and one failure causes at most one
//! fencing of a node.
//!
//! [`Causes`] records the faults since the cluster last settled, that is, became idle with all
//! nodes online. A fencing counts when it takes effect: when a device or sbd powers off a host,
//! resets it or revokes its storage access.
//!
//! These nodes count as affected, too:
//! - A node on which a stop fails or hangs, or that leaves without a record of a clean stop when
//!   `shutdown-escalation` has passed since the request. Its resources may still run, and only a
//!   fencing ends them.
//! - A node that leaves without that record after it has had a lockspace in this boot. Its kernel keeps
//!   the locks and can still write, so only a fencing lets the others recover them. The log may not
//!   know yet that the lockspace has ended.
//! - A node with a new kernel that has withdrawn from a lockspace, or has lost the uevent of a leave,
//!   while another member has an old kernel. Only a fencing makes that kernel replay the journal.
//! - A node of a pair whose disk is full. It blocks every change and cannot record its leave. We accept
//!   a fencing, so that only the log or a proof ever ends a vote, and never a node's unstored promise.
//! - Both sides of an equal split, and both ends of a broken link. Each observes the same whether its
//!   own port or the other one has failed, and one of them must go.
//! - Both nodes of a pair with `auto_tie_breaker`, if a lasting firewall passes only the heartbeats
//!   of one. Only the side with the tie breaker can continue, whichever side has the firewall.
//! - A node that cuts separate from the majority of the votes, including those of an `lms` device. To
//!   the majority, it looks like a node that hangs with its resources.
//! - A node that cuts separate from the majority of the running nodes. A stopped or paused node does
//!   not help its side, and the other side may not need a majority of all nodes.
//! - With watchdog-only fencing or `no-quorum-policy=suicide`, all nodes once faults affect half of
//!   them, or one and the quorum device. A node cannot tell that from a majority that continues behind
//!   a cut, so it must end. Invariant 14 is stricter for a single split of a cluster with a device.
//! - The target of a node at a cut that may act without the others, by `no-quorum-policy=ignore`,
//!   `wait_for_all=0` or an operator's recovery, if a cut has separated their partitions. The fencing
//!   partition cannot tell the cut from a failure. A view needs links between all its members, so one
//!   broken link separates two whole partitions. The target's fencings have no limit: each boot behind
//!   the cut is in the same position, and the target's own side does not learn of them.
//! - A remote node that such a node fences after any cut. It admits one router, which may be on the
//!   other side.
//! - A node with a slight fault, such as a restart of a daemon, together with another failure, a slow
//!   disk, a broken connection or the cluster's first start. Together they may outlast the token, and a
//!   late daemon looks like a hung one. A command, a clock step or a failed resource delays no daemon.
//! - A node that stops or loses a disk in maintenance mode. It cannot stop its resources first.
//! - A remote node or a guest with a slight fault, once any other fault has occurred. A command or a
//!   failed resource can move or stop the connection that it needs to return in time.
//! - A node that the operator reboots because it stays without storage or hangs without resources.
//!   To the others, that reboot is a failure.
//!
//! Each of these events permits one more fencing of an affected node:
//! - A further failure of a node, the network or a device. It can lose a confirmation, and a device
//!   that has acted then looks like one that has not. A command, a clock step or a failed resource
//!   permits none.
//! - A failed stop, or such a reboot by the operator. Each is a failure of its own.
//! - Each fencing by a partition without quorum under `no-quorum-policy=suicide`. The majority does
//!   not learn of it, and fences the node again.
//! - The fencing of a node that has a device fence another one. That result is lost in the same way.
//! - A reset that no running node is waiting for: by a watchdog in a cluster with a device, or by
//!   a device whose agent's host has failed. Nobody learns of it, so the host looks merely cut off.
//! - The join of a host by its last heartbeats, after it has lost its power. That looks like a device
//!   that has switched the wrong outlet, followed by a cut.
//! - With `no-quorum-policy=ignore` and more than two nodes, a boot. An absent node that is still off
//!   looks like one that has caused that boot and serves, because starts without quorum leave no record.
//!
//! A fencing of a doubted node may be repeated once if another node may have switched it on again. The
//! repeating node must have missed that node since the first fence agent for the target began. It cannot
//! tell whether a missing node has power. An arbitrator does not count, because it fences nobody.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;

use crate::state::partitions::Split;
use crate::state::remotes::{self, REMOTES};

/// The effect of a fault on its node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    /// The fault never justifies fencing the node.
    None,
    /// Like `None`, but resources are unmanaged for a while.
    Unmanaged,
    /// Like `None`, but a partition may not get the vote of the quorum device.
    NoVote,
    /// Like `None`, but messages are lost or late.
    Network,
    /// The fault justifies fencing only in combination with another fault.
    Slight,
    /// Like `Slight`, but the fault must not affect any resource if it is the only fault.
    Restart,
    /// The fault justifies fencing the node.
    Serious,
    /// Like `Serious`, and the node loses contact with all its peers.
    Absence,
}

/// The faults since the cluster was last idle with all nodes online. They determine which fencings
/// are justified.
#[derive(Debug, Default)]
pub(crate) struct Causes {
    faults: u64,
    /// The number of faults that hit a node, the network or a device.
    failures: u64,
    /// `true` after a fault that is no failure, but can make a daemon late.
    has_delay: bool,
    /// `true` if the network has split in a cluster without fencing.
    is_split_unfenced: bool,
    /// The remote nodes with resources that a partition could neither fence nor reach.
    stranded: BTreeSet<NodeId>,
    last_fault_at: u64,
    harms: Vec<(NodeId, Harm)>,
    affected: BTreeSet<NodeId>,
    /// The two ends of each network cut, in both orders. A cut in one direction also breaks the link.
    cuts: BTreeSet<(NodeId, NodeId)>,
    /// The pairs of a node and a peer that a cut has kept out of the node's view.
    separated: BTreeSet<(NodeId, NodeId)>,
    /// The targets of a fencing from the other side of a cut.
    fenced_across_cut: BTreeSet<NodeId>,
    fencings: BTreeMap<NodeId, u64>,
    /// The nodes for which a fence agent has begun.
    targets: BTreeSet<NodeId>,
    /// The pairs of a node and one of `targets`, if the node has missed a third node since.
    suspicions: BTreeSet<(NodeId, NodeId)>,
    /// The nodes whose last fencing was no repetition.
    repeatable: BTreeSet<NodeId>,
    /// The nodes whose last fence agent was started to repeat a fencing.
    repeating: BTreeSet<NodeId>,
    /// `true` if all resources were running when the cluster was last idle, and agents do not fail
    /// at random. Only an injected fault can then change a resource.
    was_steady: bool,
    /// `true` once the cluster has been idle with all nodes online.
    has_settled: bool,
    /// The last even split of a cluster with a quorum device.
    split: Option<Split>,
    /// The remote nodes whose resources the last fault must leave alone.
    spared: Vec<NodeId>,
    /// `true` if some nodes may not have the connection to the remote node.
    restricts_routers: bool,
    /// The value of `faults` when a restart of the whole cluster began.
    faults_at_cluster_restart: Option<u64>,
}

impl Causes {
    /// Returns the state of a new cluster. Its start moves resources, but justifies no fencing.
    pub(crate) fn at_first_start() -> Self {
        Self { faults: 1, ..Self::default() }
    }

    /// Clears all recorded faults and returns `true` if there were any.
    pub(crate) fn settle(&mut self, is_steady: bool) -> bool {
        let settled = Self { was_steady: is_steady, has_settled: true, ..Self::default() };
        std::mem::replace(self, settled).faults > 0
    }

    /// Records an injected fault.
    pub(crate) fn note(&mut self, now: u64, node: NodeId, harm: Harm) {
        self.note_fault();
        self.failures += u64::from(!matches!(harm, Harm::None | Harm::Unmanaged));
        self.last_fault_at = now;
        self.harms.push((node, harm));
        self.spared.clear();
        if matches!(harm, Harm::Serious | Harm::Absence) {
            self.mark_affected(node);
        }
    }

    /// Records that the last fault must leave the resources on `nodes` alone.
    pub(crate) fn spare_remote_nodes(&mut self, nodes: &[NodeId]) {
        self.spared = nodes.to_vec();
    }

    /// Returns `true` if there was only one fault, which must leave the resources on `node` alone.
    pub(super) fn spares(&self, node: NodeId) -> bool {
        self.only_fault().is_some() && self.spared.contains(&node) && !self.is_affected(node)
    }

    /// Records that some nodes may not have the connection to the remote node.
    pub(crate) fn restrict_routers(&mut self) {
        self.restricts_routers = true;
    }

    pub(super) fn restricts_routers(&self) -> bool {
        self.restricts_routers
    }

    /// Returns `true` if the cluster was idle with all resources running, and has had no fault since.
    pub(crate) fn is_steady(&self) -> bool {
        self.was_steady && self.faults == 0
    }

    /// Records that the faults so far are the steps of a restart of the whole cluster.
    pub(crate) fn note_cluster_restart(&mut self) {
        self.faults_at_cluster_restart = Some(self.faults);
    }

    pub(super) fn has_only_cluster_restart(&self) -> bool {
        self.faults_at_cluster_restart == Some(self.faults)
    }

    pub(crate) fn note_split(&mut self, split: Split) {
        self.split = Some(split);
    }

    /// Returns the even split if no other fault was injected since the cluster settled.
    pub(crate) fn only_split(&mut self) -> Option<&mut Split> {
        self.split.as_mut().filter(|_| self.has_settled && self.harms.len() == 1)
    }

    /// Records that the operator reboots `node`. If it has rejoined after an even split, the device
    /// must decide again, so the time for its decision starts again.
    pub(crate) fn note_reboot(&mut self, now: u64, node: NodeId) {
        self.mark_affected(node);
        self.note_failure();
        if let Some(split) = self.only_split().filter(|_| !REMOTES.contains(&node)) {
            split.at = now;
        }
    }

    /// Records a fault that can make another fencing necessary.
    pub(crate) fn note_failure(&mut self) {
        self.faults += 1;
        self.failures += 1;
    }

    /// Records that a fault can make a daemon late.
    pub(crate) fn note_delay(&mut self) {
        self.has_delay = true;
    }

    /// Records that a fencing has ended the node that waited for the result of another one.
    pub(crate) fn note_lost_result(&mut self) {
        self.failures += 1;
    }

    pub(crate) fn note_cut(&mut self, from: NodeId, to: NodeId) {
        self.cuts.extend([(from, to), (to, from)]);
        self.separated.extend([(from, to), (to, from)]);
    }

    pub(crate) fn was_cut(&self, node: NodeId) -> bool {
        self.cuts.iter().any(|(end, _)| *end == node)
    }

    /// Records the nodes that are in different partitions with a cut between them. `partitions` has
    /// the members of each node's view. A fencing can outlast both the cut and the views.
    pub(crate) fn note_partitions(&mut self, partitions: &BTreeMap<NodeId, Vec<NodeId>>) {
        for (node, here) in partitions {
            for (peer, there) in partitions.iter().filter(|(peer, _)| !here.contains(peer)) {
                if self.cuts.iter().any(|(near, far)| here.contains(near) && there.contains(far)) {
                    self.separated.insert((*node, *peer));
                }
            }
        }
    }

    /// Permits a fencing of `target` by `partition`, which may act without the other nodes, if a cut
    /// explains it. The member that runs the agent need not be the one that has lost the target.
    pub(crate) fn excuse_across_cut(&mut self, partition: &[NodeId], target: NodeId) {
        let is_separated = partition.iter().any(|node| self.separated.contains(&(*node, target)));
        if is_separated || REMOTES.contains(&target) || self.fenced_across_cut.contains(&target) {
            self.fenced_across_cut.insert(target);
            self.mark_affected(target);
            self.note_failure();
        }
    }

    pub(crate) fn note_unfenced_split(&mut self) {
        self.is_split_unfenced = true;
    }

    pub(crate) fn is_split_unfenced(&self) -> bool {
        self.is_split_unfenced
    }

    /// Records remote nodes with resources that a partition can neither fence nor reach.
    pub(crate) fn note_stranded(&mut self, nodes: &[NodeId]) {
        self.stranded.extend(nodes);
    }

    pub(crate) fn stranded(&self) -> &BTreeSet<NodeId> {
        &self.stranded
    }

    /// Records an event that may move resources, such as the failure of an agent.
    pub(crate) fn note_fault(&mut self) {
        self.faults += 1;
    }

    /// Marks `node` as affected by a fault that justifies fencing it.
    pub(crate) fn mark_affected(&mut self, node: NodeId) {
        self.affected.insert(node);
    }

    /// Allows `node` to be fenced if faults have affected at least half of the nodes, or any node
    /// and the quorum device. That may have cost it quorum.
    pub(crate) fn excuse_lost_quorum(&mut self, node: NodeId, nodes: usize) {
        let harmed = self.harms.iter().map(|(node, _)| *node);
        let mut away: BTreeSet<NodeId> = harmed.filter(|node| self.is_affected(*node)).collect();
        away.extend(&self.affected);
        away.retain(|node| !remotes::is_remote_or_guest(*node));
        let lacks_vote = self.harms.iter().any(|(_, harm)| *harm == Harm::NoVote);
        if 2 * away.len() >= nodes || (lacks_vote && !away.is_empty()) {
            self.mark_affected(node);
        }
    }

    pub(super) fn has(&self, node: NodeId, harm: Harm) -> bool {
        self.harms.contains(&(node, harm))
    }

    /// Returns `true` if `node` has had a slight fault, and any other fault has occurred.
    pub(super) fn has_slight_and_other_fault(&self, node: NodeId) -> bool {
        (self.has(node, Harm::Slight) || self.has(node, Harm::Restart)) && self.faults > 1
    }

    pub(super) fn is_affected(&self, node: NodeId) -> bool {
        // The slight fault is one of the failures.
        let may_be_late = self.failures > 1 || self.has_delay || !self.has_settled;
        let keeps_resources = self.has(node, Harm::Slight) && !self.lets_resources_stop();
        let is_aggravated = may_be_late || keeps_resources || remotes::is_remote_or_guest(node);
        self.affected.contains(&node) || (self.has_slight_and_other_fault(node) && is_aggravated)
    }

    /// Returns the fault and its node if exactly one fault has occurred since the cluster was idle
    /// with all resources running.
    pub(super) fn only_fault(&self) -> Option<(NodeId, Harm)> {
        self.harms.first().copied().filter(|_| self.was_steady && self.faults == 1)
    }

    /// Returns `true` if no fault since the cluster last settled can cost a node or the quorum.
    pub(crate) fn are_nodes_sound(&self) -> bool {
        self.affected.is_empty()
            && self.harms.iter().all(|(_, harm)| matches!(harm, Harm::None | Harm::Unmanaged))
    }

    pub(crate) fn has_settled(&self) -> bool {
        self.has_settled
    }

    pub(crate) fn faults(&self) -> u64 {
        self.faults
    }

    pub(crate) fn last_fault_at(&self) -> u64 {
        self.last_fault_at
    }

    /// Returns `false` if maintenance mode may keep the cluster from stopping resources.
    pub(crate) fn lets_resources_stop(&self) -> bool {
        self.harms.iter().all(|(_, harm)| *harm != Harm::Unmanaged)
    }

    /// Records that a view of `node` lacks the `missing` nodes, which could switch a target on.
    pub(crate) fn note_missing(&mut self, node: NodeId, missing: &[NodeId]) {
        let targets = self.targets.iter().filter(|target| missing.iter().any(|one| one != *target));
        self.suspicions.extend(targets.map(|target| (node, *target)));
    }

    /// Records a fence agent that `by` starts for `target` while its view lacks the `missing` nodes.
    /// The daemon's claim of a repetition counts only if a missing node explains it.
    pub(crate) fn note_agent(
        &mut self,
        by: NodeId,
        target: NodeId,
        missing: &[NodeId],
        claims_repetition: bool,
    ) {
        self.targets.insert(target);
        self.note_missing(by, missing);
        self.repeating.remove(&target);
        if claims_repetition && self.suspicions.contains(&(by, target)) {
            self.repeating.insert(target);
        }
    }

    /// Records a fencing of `node`. Returns an error if no fault has affected the node, or if it
    /// was fenced more often than there were failures.
    pub(crate) fn check_fencing(&mut self, node: NodeId) -> Result<(), String> {
        if !self.is_affected(node) {
            return Err(format!("invariant 9: n{node} is fenced, but no fault has touched it"));
        }
        if self.repeating.remove(&node) && self.repeatable.remove(&node) {
            return Ok(());
        }
        self.repeatable.insert(node);
        let fencings = self.fencings.entry(node).or_default();
        *fencings += 1;
        if *fencings > self.failures {
            return Err(format!(
                "invariant 9: n{node} is fenced {fencings} times after {} failures",
                self.failures
            ));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use model::NodeId;

    use super::{Causes, Harm, Split};

    const N1: NodeId = NodeId(1);
    const N2: NodeId = NodeId(2);
    const N3: NodeId = NodeId(3);

    #[test]
    fn a_restart_justifies_a_fencing_with_a_delay_but_not_with_a_command() {
        let mut causes = Causes::default();
        causes.settle(true);
        causes.note(0, N1, Harm::Restart);
        causes.note(0, N2, Harm::None);
        causes.note(0, N2, Harm::Unmanaged);
        assert!(!causes.is_affected(N1));
        causes.note_delay();
        assert!(causes.is_affected(N1));
    }

    #[test]
    fn a_fencing_is_repeated_only_once() {
        let mut causes = Causes::default();
        causes.note(0, N1, Harm::Absence);
        assert_eq!(causes.check_fencing(N1), Ok(()));
        for is_permitted in [true, false] {
            causes.note_agent(N3, N1, &[N1, N2], true);
            assert_eq!(causes.check_fencing(N1).is_ok(), is_permitted);
        }
    }

    #[test]
    fn a_repetition_needs_another_missing_node_since_the_first_agent() {
        for (missing, is_permitted) in [(vec![N1], false), (vec![N1, N2], true)] {
            let mut causes = Causes::default();
            causes.note(0, N1, Harm::Absence);
            causes.note_missing(N3, &[N1, N2]);
            causes.note_agent(N3, N1, &[N1], false);
            assert_eq!(causes.check_fencing(N1), Ok(()));
            causes.note_missing(N3, &missing);
            causes.note_agent(N3, N1, &[N1], true);
            assert_eq!(causes.check_fencing(N1).is_ok(), is_permitted);
        }
    }

    #[test]
    fn a_reboot_after_a_split_restarts_the_time_for_the_decision_and_keeps_the_loser() {
        let mut causes = Causes::default();
        causes.settle(true);
        causes.note(6_000, N2, Harm::Serious);
        causes.note_split(Split { loser: Some(N2), ..Split::new(&[N2], 6_000) });
        causes.note_reboot(25_000, N2);
        let split = causes.only_split().map(|split| (split.at, split.loser));
        assert_eq!(split, Some((25_000, Some(N2))));
    }

    #[test]
    fn a_cut_excuses_only_a_target_in_the_partition_behind_it() {
        let mut causes = Causes::default();
        causes.note_cut(N1, N2);
        causes.note_partitions(&[(N1, vec![N1]), (N2, vec![N2, N3]), (N3, vec![N2, N3])].into());
        causes.excuse_across_cut(&[N2, N3], N3);
        assert!(causes.check_fencing(N3).is_err());
        causes.excuse_across_cut(&[N1], N3);
        assert_eq!(causes.check_fencing(N3), Ok(()));
    }
}
