//! Replaces this node's log with that of another node.
//!
//! The handshake decides which log wins, but its data arrives later, in a leader's snapshot. Until
//! then the former log stays on disk, because it may become the last copy. It is marked with its
//! successor, so that it does not vote as if nothing had happened.

use model::NodeId;

use super::Consensus;
use super::former_log::{FormerLog, Successor};
use super::phase::Replacement;
use crate::raft::event::{Effect, ResetReason};
use crate::raft::lineage;
use crate::raft::record::{Ancestor, Base, InternalState, Record, Snapshot};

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
        if !self.blank {
            let unapplied = self.unapplied().map(<[u8]>::to_vec).collect();
            out.push(Effect::ArchiveAndReset { winner, reason, unapplied });
            let name = format!("{}-g{}", reason.archive_name(), self.generation().0);
            let archive = Record::archive(name);
            match reason {
                // Neither is a complete copy.
                ResetReason::RolledBack | ResetReason::CreationIncomplete => records.push(archive),
                ResetReason::Stale | ResetReason::Diverged | ResetReason::GivenUp { .. } => {
                    let promotion = lineage::promoted_at(&theirs);
                    self.former =
                        self.set_log_aside(Successor { node: winner, promotion }, archive);
                }
            }
        }
        let blank = self.blank_log(theirs);
        records.push(match &self.former {
            Some(former) => Record::hard(former.successor.mark(former.log.hard_record())),
            None => Record::base(blank.clone()),
        });
        self.replace(blank, records, Replacement::Adopted, out);
    }

    fn set_log_aside(&mut self, successor: Successor, archive: Record) -> Option<FormerLog> {
        let raw = self.phase.raw_mut()?;
        let mut log = std::mem::take(raw.mut_store());
        log.set_conf(raw.raft.prs().conf().to_conf_state());
        Some(FormerLog {
            log,
            own: self.own.clone(),
            applied: self.applied,
            delivered_index: self.delivered_index,
            store: self.store,
            version: self.version,
            successor,
            archive,
        })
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
            self.peers.get(node).and_then(|peer| peer.greeting()).is_none_or(|greeting| {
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
        self.own = former.own;
        self.applied = former.applied;
        self.delivered_index = former.delivered_index;
        self.store = former.store;
        self.version = former.version;
        self.successor = Some(former.successor);
        self.blank = false;
        out.push(Effect::UndoReset);
        self.start_raft(former.log, out);
        self.greet_all(out);
        true
    }
}
