//! The startup delay that lets the node with the highest priority publish the first score.
//!
//! The cluster starts the addresses as soon as any node has a score, so without a delay they would
//! start on the node whose agent runs first. A starting node therefore publishes its priority in a
//! second attribute, called its offer. It withholds its score until the offers show that no other
//! node has a higher priority.

use std::collections::BTreeMap;

/// The time for which a starting node waits for the other nodes to publish their priorities.
/// keepalived also waits three seconds.
const WAIT_MS: u64 = 3_000;

/// The values of an attribute on the other nodes, by node name. `None` stands for a non-numeric
/// value such as `-INFINITY`.
pub(super) type Values = BTreeMap<String, Option<i64>>;

/// The priorities that starting nodes have published (offers), and the scores of running nodes.
#[derive(Debug, Default)]
pub(super) struct Peers {
    pub(super) offers: Values,
    pub(super) scores: Values,
    /// The number of other nodes in the cluster.
    pub(super) expected: usize,
}

impl Peers {
    /// Returns `true` if a starting node with this VRRP priority may publish its location score,
    /// `waited_ms` after its start. It waits a limited time for nodes with a higher priority to
    /// publish first.
    pub(super) fn may_publish(&self, priority: u8, waited_ms: u64) -> bool {
        if self.scores.values().any(Option::is_some) || waited_ms >= 2 * WAIT_MS {
            return true;
        }
        let offers = || self.offers.iter().filter(|(node, _)| !self.scores.contains_key(*node));
        let is_best = offers().all(|(_, offer)| *offer <= Some(priority.into()));
        is_best && (offers().count() + self.scores.len() >= self.expected || waited_ms >= WAIT_MS)
    }
}

/// Returns `true` if a VRRP instance that started `waited_ms` ago should keep waiting for the first
/// results of its tracked checks.
pub(super) fn awaits_checks(waited_ms: u64) -> bool {
    waited_ms < 2 * WAIT_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(offer: Option<i64>, score: Option<Option<i64>>) -> Peers {
        let values = |value: Option<Option<i64>>| value.map(|v| ("b".to_owned(), v)).into_iter();
        Peers {
            offers: values(offer.map(Some)).collect(),
            scores: values(score).collect(),
            expected: 1,
        }
    }

    #[test]
    fn only_the_best_node_publishes_the_first_score() {
        assert!(peer(Some(90), None).may_publish(100, 0));
        assert!(peer(Some(100), None).may_publish(100, 0));
        assert!(!peer(Some(110), None).may_publish(100, WAIT_MS));
        assert!(peer(None, Some(Some(1_110))).may_publish(100, 0));
    }

    #[test]
    fn a_node_with_a_fault_is_not_awaited() {
        assert!(peer(None, Some(None)).may_publish(100, 0));
        assert!(peer(Some(110), Some(None)).may_publish(100, 0));
    }

    #[test]
    fn a_missing_or_stuck_node_is_awaited_for_a_limited_time() {
        assert!(!peer(None, None).may_publish(100, WAIT_MS - 1));
        assert!(peer(None, None).may_publish(100, WAIT_MS));
        assert!(peer(Some(110), None).may_publish(100, 2 * WAIT_MS));
    }
}
