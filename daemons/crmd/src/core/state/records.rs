//! The controller's copy of the node records, and the known boot IDs of each node.
//!
//! A node record is an entry of the replicated log that says whether resources may be running on a
//! node in one boot.

use std::collections::BTreeMap;

use model::{BootId, Monotonic, NodeId, View};

use crate::core::entry::{NodeRecord, RecordState};
use crate::core::interface::RETRY_MS;

/// The maximum number of boot IDs remembered per node.
const BOOTS_MAX: usize = 16;

/// The entries of the replicated log that say whether resources may be running on each node, and
/// the known boot IDs of each node.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Records {
    committed: BTreeMap<NodeId, NodeRecord>,
    /// The records proposed to the replicated log but not yet committed, with the time of the
    /// proposal.
    proposed: BTreeMap<NodeId, (NodeRecord, Monotonic)>,
    /// The boots of each node that appeared in a membership view or a record, oldest first.
    boots: BTreeMap<NodeId, Vec<KnownBoot>>,
}

#[derive(Clone, Copy, Debug)]
struct KnownBoot {
    id: BootId,
    /// `true` once a record has named it. A replaced log may do so again, out of order.
    is_recorded: bool,
    /// `false` if it is known only from a record. Its order relative to a boot that this node has
    /// seen is unknown until a record names that boot.
    is_ordered: bool,
    /// The boot that the node's record named when this one was first seen.
    follows: Option<BootId>,
}

impl Records {
    /// Replaces the node states that are committed to the replicated log, and returns the previous
    /// ones.
    pub(in crate::core) fn replace(
        &mut self,
        committed: BTreeMap<NodeId, NodeRecord>,
        view: &View,
    ) -> BTreeMap<NodeId, NodeRecord> {
        let old = std::mem::replace(&mut self.committed, committed);
        self.note_boots(view);
        self.proposed.retain(|node, (record, _)| self.committed.get(node) != Some(record));
        old
    }

    /// Remembers the boot IDs of all members and of all committed records. A member's current boot
    /// counts as its latest, because a record may be committed after the boot that it names has
    /// ended.
    pub(in crate::core) fn note_boots(&mut self, view: &View) {
        for record in self.committed.values() {
            let known = self.boots.entry(record.node).or_default();
            match known.iter_mut().find(|boot| boot.id == record.boot) {
                None => {
                    let id = record.boot;
                    known.push(KnownBoot {
                        id,
                        is_recorded: true,
                        is_ordered: false,
                        follows: None,
                    });
                }
                Some(boot) if !boot.is_recorded => {
                    boot.is_recorded = true;
                    // The others have preceded this boot, although they were applied after it was seen.
                    known.sort_by_key(|boot| boot.is_ordered);
                    known.iter_mut().for_each(|boot| boot.is_ordered = true);
                }
                Some(_) => {}
            }
        }
        view.members.values().for_each(|member| self.note_boot(member.id, member.boot));
    }

    /// Remembers `boot` as the latest one of a node.
    pub(in crate::core) fn note_boot(&mut self, node: NodeId, boot: BootId) {
        let known = self.boots.entry(node).or_default();
        let (is_recorded, follows) = match known.iter().find(|other| other.id == boot) {
            Some(same) => (same.is_recorded, same.follows),
            None => (false, self.committed.get(&node).map(|record| record.boot)),
        };
        known.retain(|other| other.id != boot);
        known.push(KnownBoot { id: boot, is_recorded, is_ordered: true, follows });
        let surplus = known.len().saturating_sub(BOOTS_MAX);
        known.drain(..surplus);
    }

    /// Returns `true` if the boot of `record` was recorded before this node first saw `boot`.
    pub(in crate::core) fn was_recorded_before(&self, record: &NodeRecord, boot: BootId) -> bool {
        let mut known = self.boots.get(&record.node).into_iter().flatten();
        known.any(|one| one.id == boot && one.follows == Some(record.boot))
    }

    /// Returns the latest known boot of a node.
    pub(in crate::core) fn latest_boot(&self, node: NodeId) -> Option<BootId> {
        self.boots.get(&node)?.last().map(|boot| boot.id)
    }

    /// Returns `true` if `boot` was fenced, or is known and not the node's latest one.
    pub(in crate::core) fn has_ended(&self, node: NodeId, boot: BootId) -> bool {
        let earlier = self.boots.get(&node).and_then(|known| known.split_last());
        earlier.is_some_and(|(_, earlier)| earlier.iter().any(|one| one.id == boot))
            || self
                .get(node)
                .is_some_and(|one| one.boot == boot && one.state == RecordState::Fenced)
    }

    /// Returns a node's state as committed to the replicated log.
    pub(in crate::core) fn get(&self, node: NodeId) -> Option<&NodeRecord> {
        self.committed.get(&node)
    }

    /// Returns the states of all nodes as committed to the replicated log.
    pub(in crate::core) fn all(&self) -> impl Iterator<Item = &NodeRecord> {
        self.committed.values()
    }

    /// Returns the state of a node that has been proposed to the replicated log but is not
    /// committed yet.
    pub(in crate::core) fn proposed(&self, node: NodeId) -> Option<&NodeRecord> {
        self.proposed.get(&node).map(|(record, _)| record)
    }

    /// Notes that `record` is being proposed to the replicated log. Returns `false` if it equals
    /// the node's latest proposed or committed record.
    pub(in crate::core) fn propose(&mut self, now: Monotonic, record: &NodeRecord) -> bool {
        let latest = self.proposed(record.node).or_else(|| self.get(record.node));
        let is_new = latest != Some(record);
        if is_new {
            self.proposed.insert(record.node, (record.clone(), now));
        }
        is_new
    }

    /// Forgets all uncommitted proposals to the replicated log. Call this when they can no longer
    /// be committed.
    pub(in crate::core) fn forget_proposed(&mut self) {
        self.proposed.clear();
    }

    /// Returns the uncommitted records that must be proposed to the replicated log again, and
    /// restarts their retry timers.
    pub(in crate::core) fn take_due(&mut self, now: Monotonic) -> Vec<NodeRecord> {
        let due = self.proposed.values_mut().filter(|(_, at)| now >= *at + RETRY_MS);
        due.map(|(record, at)| {
            *at = now;
            record.clone()
        })
        .collect()
    }

    /// Returns the next time at which an uncommitted record must be proposed to the replicated log
    /// again.
    pub(in crate::core) fn deadline(&self) -> Option<Monotonic> {
        self.proposed.values().map(|(_, at)| *at + RETRY_MS).min()
    }

    /// Returns `true` if resources may be started on a node in this boot. The replicated log must
    /// have committed the boot as `Active`, and no other record for the node may be pending.
    pub(in crate::core) fn may_start(&self, node: NodeId, boot: BootId) -> bool {
        let is_active = |r: &NodeRecord| r.state == RecordState::Active && r.boot == boot;
        self.get(node).is_some_and(is_active) && self.proposed(node).is_none()
    }

    /// Returns `true` if the clean shutdown of any node has been proposed to the replicated log but
    /// is not committed yet.
    pub(in crate::core) fn has_proposed_clean(&self) -> bool {
        self.proposed.values().any(|(record, _)| record.state == RecordState::Clean)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_starts_on_a_node_while_a_new_record_for_it_is_uncommitted() {
        let (node, boot, view) = (NodeId(1), BootId(7), View::default());
        let record = |state| NodeRecord::new(node, boot, state);
        let (active, clean) = (record(RecordState::Active), record(RecordState::Clean));
        let mut records = Records::default();
        assert!(records.propose(Monotonic(0), &active) && !records.may_start(node, boot));
        assert!(!records.propose(Monotonic(1), &active), "it is on its way");
        assert_eq!(records.take_due(Monotonic(RETRY_MS)), std::slice::from_ref(&active));
        records.replace([(node, active.clone())].into(), &view);
        assert!(records.may_start(node, boot) && !records.may_start(node, BootId(8)));
        assert!(!records.propose(Monotonic(0), &active), "it is there");
        assert!(records.propose(Monotonic(0), &clean) && !records.may_start(node, boot));
        assert!(records.has_proposed_clean());
        assert_eq!(records.latest_boot(node), Some(boot));
    }

    #[test]
    fn an_old_record_that_is_applied_late_does_not_make_its_boot_the_latest() {
        let (node, mut records) = (NodeId(2), Records::default());
        records.note_boot(node, BootId(3));
        for boot in [1, 2, 3] {
            let record = NodeRecord::new(node, BootId(boot), RecordState::Active);
            records.replace([(node, record)].into(), &View::default());
        }
        assert_eq!(records.latest_boot(node), Some(BootId(3)));
    }

    #[test]
    fn a_log_that_is_applied_again_does_not_change_the_order_of_boots() {
        let (node, mut records) = (NodeId(2), Records::default());
        records.note_boot(node, BootId(1));
        for boot in [1, 2, 1, 2] {
            let record = NodeRecord::new(node, BootId(boot), RecordState::Active);
            records.replace([(node, record)].into(), &View::default());
        }
        assert_eq!(records.latest_boot(node), Some(BootId(2)));
    }
}
