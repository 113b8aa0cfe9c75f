//! Compares the histories of two logs, and decides which of two diverged logs wins.
//!
//! A *generation* begins when a log is created or its voters are changed by force. A log's
//! *lineage* is the list of its generations.

use model::NodeId;

use super::record::{Ancestor, Base, Context};
use crate::core::rules::PROMOTION_STEP;

/// The relation of the local log's lineage (its history of forced voter changes) to a peer's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// Both logs have the same history.
    Equal,
    /// The local history is a prefix of the peer's, so the peer continued without this node.
    Behind,
    /// The peer's history is a prefix of the local one, so this node continued without the peer.
    Ahead,
    /// The histories share their first `fork` elements and then differ.
    Diverged { fork: usize },
}

/// Compares two logs' histories of forced voter changes. Both are ordered oldest first.
pub(super) fn relate(mine: &[Ancestor], theirs: &[Ancestor]) -> Relation {
    let fork = mine.iter().zip(theirs).take_while(|(a, b)| a == b).count();
    match (fork == mine.len(), fork == theirs.len()) {
        (true, true) => Relation::Equal,
        (true, false) => Relation::Behind,
        (false, true) => Relation::Ahead,
        (false, false) => Relation::Diverged { fork },
    }
}

/// The criteria for choosing between two diverged logs, in order: higher CIB version, more entries
/// since they diverged, lower node ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Weight {
    pub(super) admin_epoch: u64,
    pub(super) epoch: u64,
    pub(super) entries_since_fork: u64,
    pub(super) node: NodeId,
}

impl Weight {
    /// Returns `true` if this log wins over `other`.
    pub(super) fn wins(&self, other: &Self) -> bool {
        let rank =
            |w: &Self| (w.admin_epoch, w.epoch, w.entries_since_fork, std::cmp::Reverse(w.node));
        rank(self) > rank(other)
    }
}

/// Returns the number of application entries applied since two logs diverged at element `fork` of
/// `lineage`. `writes` is the current total.
pub(super) fn entries_since(lineage: &[Ancestor], fork: usize, writes: u64) -> u64 {
    writes.saturating_sub(lineage.get(fork).map_or(writes, |a| a.writes))
}

/// Returns the generation number of the last element in a log's history, or 0 if the history is
/// empty.
pub(super) fn generation(lineage: &[Ancestor]) -> u64 {
    lineage.last().map_or(0, |a| a.generation)
}

/// Returns the last generation of `lineage` that began with a promotion.
pub(super) fn promotion(lineage: &[Ancestor]) -> Option<&Ancestor> {
    let is_jump = |pair: &&[Ancestor]| {
        pair[1].generation.saturating_sub(pair[0].generation) >= PROMOTION_STEP
    };
    lineage.windows(2).rfind(is_jump).map(|pair| &pair[1])
}

/// Returns the generation of the last promotion, or 0 if there was none.
pub(super) fn promoted_at(lineage: &[Ancestor]) -> u64 {
    promotion(lineage).map_or(0, |ancestor| ancestor.generation)
}

/// Returns the generation of the last promotion of a stored log, or 0 if there was none.
pub fn last_promotion(log: &Base) -> u64 {
    let snapshot = log.snapshot.as_ref();
    let own = snapshot.and_then(|snapshot| snapshot.own.as_ref());
    let mut lineage = own.map(|own| own.lineage.clone()).unwrap_or_default();
    let later = log
        .entries
        .iter()
        .filter(|entry| snapshot.is_none_or(|snapshot| entry.index > snapshot.index));
    lineage.extend(later.filter_map(|entry| {
        <Context as prost::Message>::decode(entry.context.as_slice()).ok()?.ancestor
    }));
    promotion(&lineage).map_or(0, |ancestor| ancestor.generation)
}

/// Returns a 64-bit FNV-1a hash that identifies a log's history of forced voter changes.
pub(super) fn digest(lineage: &[Ancestor]) -> u64 {
    let mut hash = 0xcbf2_9ce4_8422_2325_u64;
    let mut mix = |number: u64| {
        for byte in number.to_le_bytes() {
            hash = (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        }
    };
    for ancestor in lineage {
        mix(ancestor.generation);
        mix(u64::from(ancestor.by));
        mix(ancestor.salt);
        mix(ancestor.writes);
    }
    hash
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ancestor(generation: u64, by: u32) -> Ancestor {
        Ancestor { generation, by, salt: u64::from(by), ..Ancestor::default() }
    }

    #[test]
    fn a_strict_prefix_is_behind_and_its_continuation_is_ahead() {
        let old = [ancestor(1, 0)];
        let new = [ancestor(1, 0), ancestor(2, 1)];
        assert_eq!(relate(&old, &new), Relation::Behind);
        assert_eq!(relate(&new, &old), Relation::Ahead);
        assert_eq!(relate(&new, &new), Relation::Equal);
        assert_ne!(digest(&old), digest(&new));
    }

    #[test]
    fn the_same_generation_made_by_two_nodes_has_diverged() {
        let a = [ancestor(1, 0), ancestor(2, 1)];
        let b = [ancestor(1, 0), ancestor(2, 2)];
        assert_eq!(relate(&a, &b), Relation::Diverged { fork: 1 });
        assert_ne!(digest(&a), digest(&b));
    }

    #[test]
    fn the_newer_document_wins_then_the_busier_side_then_the_lower_node() {
        let weight = |admin_epoch, epoch, entries_since_fork, node| Weight {
            admin_epoch,
            epoch,
            entries_since_fork,
            node: NodeId(node),
        };
        assert!(weight(1, 0, 0, 2).wins(&weight(0, 9, 9, 1)));
        assert!(weight(0, 3, 0, 2).wins(&weight(0, 2, 9, 1)));
        assert!(weight(0, 3, 5, 2).wins(&weight(0, 3, 4, 1)));
        assert!(weight(0, 3, 4, 1).wins(&weight(0, 3, 4, 2)));
        assert!(!weight(0, 3, 4, 2).wins(&weight(0, 3, 4, 1)));
    }
}
