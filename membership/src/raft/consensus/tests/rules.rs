//! The safety rules of a two-node cluster with fencing. Tests disable each rule and check that the
//! model detects a violation.

use std::collections::BTreeMap;

use model::NodeId;
use raft::eraftpb;

use super::packets;
use super::world::World;
use crate::raft::consensus::phase::Replacement;
use crate::raft::lineage;
use crate::raft::record::Base;

/// A safety rule that a test can disable. `World` disables the replicated log's rules by
/// manipulating the log's input. The `records` module disables the DC's rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Rule {
    /// Rule 1: A message is valid only in the session in which it was sent.
    Sessions,
    /// Rule 2: An outdated node discards its log before the handshake completes.
    Lineages,
    /// Rule 3: A node may continue alone only if it has completed a handshake with its peer since
    /// it started.
    HasMet,
    /// Rule 3: A node may continue alone only if it has not restarted since it requested fencing.
    SameIncarnation,
    /// Rule 4: A node ignores its peer's handshakes while it is fencing that peer.
    Condemned,
    /// Rule 5: A node that continues alone keeps its whole log, including uncommitted entries.
    WholeLog,
    /// Rule 5: A node becomes the only voter only after that change is on disk.
    OnDisk,
    /// Rule 6: A newly added voter may continue alone only after it has applied the marker entry
    /// that proves it holds all earlier entries.
    Marker,
    /// Rule 7: A leader acts only after it has applied an entry of its own term.
    OwnTerm,
    /// Rule 7: A leader acts only after it has applied every log entry that says whether a node may
    /// be running resources.
    NoneUnapplied,
    /// Rule 8: A node that is the only voter replays its log when it starts.
    Replay,
    /// Rule 8: A node that is the only voter fences its peer only if resources may be running
    /// there.
    FenceIfActive,
    /// No resource is started while the log says that an absent node may be running resources.
    AbsentAreOff,
    /// Before the first resource starts on a node after a boot, the log must record that the node
    /// may be running resources.
    ActiveFirst,
    /// An executor rejects a command whose (generation, term, sequence) number is lower than the
    /// highest it has seen, such as one from a former DC.
    Authority,
    /// A confirmed fencing applies only to the boot that was fenced.
    OneBoot,
    /// The DC queries each member's resources before it starts any.
    AskFirst,
}

impl World {
    pub(super) fn is_rule_enabled(&self, rule: Rule) -> bool {
        self.removed != Some(rule)
    }

    /// Returns `true` if a node may act as DC.
    pub(super) fn may_decide(&self, index: usize) -> bool {
        let node = &self.nodes[index];
        let leadership = node.leadership;
        let leads = if self.is_rule_enabled(Rule::OwnTerm) {
            leadership.acting
        } else {
            leadership.is_leader
        };
        node.core.is_some() && leads
    }

    /// Returns the packet to deliver to a node. If the test has disabled a rule about packets,
    /// rewrites it to bypass that rule.
    pub(super) fn as_read(&mut self, index: usize, from: NodeId, bytes: Vec<u8>) -> Vec<u8> {
        let removed = self.removed;
        match (&mut self.nodes[index].core, removed) {
            (Some(core), Some(Rule::Sessions)) => packets::as_if_fresh(core, from, bytes),
            (Some(core), Some(Rule::Lineages)) => packets::as_if_of_one_lineage(core, bytes),
            _ => bytes,
        }
    }

    /// Modifies a node's state just before it continues alone, so that the safety rule disabled by
    /// the test does not take effect.
    pub(super) fn pretend_licence(&mut self, index: usize) {
        let (other, removed) = (self.nodes[1 - index].id, self.removed);
        let Some(core) = &mut self.nodes[index].core else { return };
        match removed {
            Some(Rule::HasMet) => core.peers.entry(other).or_default().met = true,
            Some(Rule::Marker) => core.own.marker = lineage::generation(core.lineage()),
            Some(Rule::WholeLog) => {
                let Some(raw) = core.phase.raw_mut() else { return };
                let log = raw.mut_store();
                let void = |entry: &eraftpb::Entry| eraftpb::Entry {
                    index: entry.index,
                    term: entry.term,
                    ..eraftpb::Entry::default()
                };
                let tail: Vec<eraftpb::Entry> = log.after(log.hard().commit).map(void).collect();
                log.append(&tail);
            }
            _ => {}
        }
    }

    /// Returns the sequence number of the pending batch that makes a node the only voter.
    pub(super) fn batch_of_going_alone(&self, index: usize) -> Option<u64> {
        let replacing = self.nodes[index].core.as_ref()?.phase.replacing()?;
        matches!(replacing.kind, Replacement::Forced { .. }).then_some(replacing.seq)
    }

    /// Returns the on-disk state that a node starts from. If `Rule::Replay` is disabled, the commit
    /// index is reset to the snapshot.
    pub(super) fn as_found(&self, index: usize) -> Option<Base> {
        let mut disk = self.nodes[index].disk.clone();
        if !self.is_rule_enabled(Rule::Replay)
            && let Some(base) = &mut disk
            && let (Some(hard), Some(snapshot)) = (&mut base.hard, &base.snapshot)
        {
            hard.commit = snapshot.index;
        }
        disk
    }

    /// Records a safety violation.
    pub(super) fn record_violation(&mut self, what: impl Into<String>) {
        let what = what.into();
        self.note(|| format!("VIOLATED: {what}"));
        self.violation.get_or_insert(what);
    }

    /// Checks that a node acting as DC has all acknowledged writes.
    pub(super) fn check_decider(&mut self, index: usize) {
        let (id, missing) = (self.nodes[index].id, self.missing_at(index));
        if !missing.is_empty() {
            self.record_violation(format!(
                "node {id} decides without acknowledged writes {missing:?}"
            ));
        }
    }

    /// Checks that a node that continues alone after fencing has all acknowledged writes, and that
    /// its peer did not also continue alone from the same point.
    pub(super) fn check_survivor(&mut self, index: usize) {
        let (id, missing) = (self.nodes[index].id, self.missing_at(index));
        if !missing.is_empty() {
            self.record_violation(format!(
                "node {id} goes on without acknowledged writes {missing:?}"
            ));
        }
        let generation = self.core(index).generation().0;
        let makers: &mut BTreeMap<u64, NodeId> = &mut self.makers;
        let maker = *makers.entry(generation).or_insert(id);
        if maker != id {
            self.record_violation(format!(
                "nodes {maker} and {id} both made generation {generation}"
            ));
        }
    }
}
