//! Replaces this node's log with that of another node.
//!
//! The handshake decides which log wins, but its data arrives later, in a leader's snapshot. Until
//! then the former log stays on disk, because it may become the last copy. It is marked with its
//! successor, so that only a promotion can continue it.

use model::NodeId;

use super::Consensus;
use super::peers::Replica;
use super::phase::Replacement;
use crate::raft::event::{Effect, ResetReason};
use crate::raft::record::{Ancestor, Base, InternalState, Record, Snapshot};

/// A log that has given way and is still on disk.
pub(super) struct FormerLog {
    base: Base,
    /// The record that archives it once it is replaced.
    pub(super) archive: Record,
}

impl Consensus {
    /// Sets this node's log aside, and prepares to join the log of `winner`, whose history is
    /// `theirs`.
    pub(super) fn give_way(
        &mut self,
        theirs: Vec<Ancestor>,
        winner: NodeId,
        reason: ResetReason,
        out: &mut Vec<Effect>,
    ) {
        let mut records = Vec::new();
        if let Some(raw) = self.phase.raw().filter(|_| !self.blank) {
            let name = format!("{}-g{}", reason.archive_name(), self.generation().0);
            let archive = Record::archive(name);
            match reason {
                // Neither is a complete copy.
                ResetReason::RolledBack | ResetReason::CreationIncomplete => records.push(archive),
                ResetReason::Stale | ResetReason::Diverged | ResetReason::GivenUp { .. } => {
                    let base = raw.store().base(self.store, false);
                    self.former = Some(FormerLog { base, archive });
                }
            }
            let unapplied = self.unapplied().map(<[u8]>::to_vec).collect();
            out.push(Effect::ArchiveAndReset { winner, reason, unapplied });
        }
        let blank = self.blank_log(theirs);
        records.push(match &mut self.former {
            Some(former) => {
                let hard = former.base.hard.get_or_insert_default();
                hard.successor = winner.0;
                Record::hard(*hard)
            }
            None => Record::base(blank.clone()),
        });
        self.replace(blank, records, Replacement::Adopted, out);
    }

    /// Prepares a node without a log to join the log with the history `lineage`.
    pub(super) fn adopt(&mut self, lineage: Vec<Ancestor>, out: &mut Vec<Effect>) {
        let blank = self.blank_log(lineage);
        self.replace(blank.clone(), vec![Record::base(blank)], Replacement::Adopted, out);
    }

    fn blank_log(&mut self, lineage: Vec<Ancestor>) -> Base {
        let own = InternalState { lineage, ..InternalState::default() };
        let snapshot = Snapshot { own: Some(own), ..Snapshot::default() };
        Base { snapshot: Some(snapshot), store: self.make_store(), blank: true, ..Base::default() }
    }

    /// Opens the former log again if no member can send the new one. Returns `true` if it did.
    pub(super) fn return_to_former_log(&mut self, out: &mut Vec<Effect>) -> bool {
        let may_have_copy = |node: &NodeId| {
            self.peers.get(node).and_then(Replica::greeting).is_none_or(|greeting| {
                !greeting.blank && greeting.lineage.starts_with(&self.own.lineage)
            })
        };
        let mut others = self.view.members.keys().filter(|node| **node != self.config.node);
        if self.former.is_none() || self.is_replacing() || others.any(may_have_copy) {
            return false;
        }
        let Some(former) = self.former.take() else { return false };
        tracing::info!("the newer configuration did not arrive; this node keeps its own");
        self.end_all_sessions();
        self.resume(former.base, out);
        self.greet_all(out);
        true
    }
}
