//! The leases that members extend by visits: those of this node, and those that the others report.

use std::collections::BTreeMap;

use model::remote::Stamp;
use model::{Monotonic, NodeId, NodeName};
use stonithd::core::Unfed;

/// The interval between two visits to each remote node.
const VISIT_INTERVAL_MS: u64 = 1_000;
/// The interval between two queries to each member. A fencing by watchdog is up to this much later.
const QUERY_INTERVAL_MS: u64 = 250;

/// One member's statement about its visits.
#[derive(Debug)]
struct Statement {
    /// The time up to which the statement is complete.
    until: Monotonic,
    /// The latest possible time of the member's last grant to each remote node.
    granted_at: BTreeMap<NodeName, Monotonic>,
}

/// The visits that extend leases. All times are those of this node's clock.
#[derive(Debug, Default)]
pub(super) struct Feeds {
    next_visit_at: Monotonic,
    stamps: BTreeMap<NodeName, Stamp>,
    /// The time of this daemon's last grant to each remote node.
    granted_at: BTreeMap<NodeName, Monotonic>,
    next_query_at: Monotonic,
    statements: BTreeMap<NodeId, Statement>,
}

impl Feeds {
    pub(super) fn note_stamp(&mut self, name: NodeName, stamp: Stamp) {
        self.stamps.insert(name, stamp);
    }

    /// Returns the stamps since the last visits, if the next ones are due.
    pub(super) fn take_visits(&mut self, now: Monotonic) -> Option<BTreeMap<NodeName, Stamp>> {
        if now < self.next_visit_at {
            return None;
        }
        self.next_visit_at = now + VISIT_INTERVAL_MS;
        Some(std::mem::take(&mut self.stamps))
    }

    pub(super) fn note_grant(&mut self, now: Monotonic, name: NodeName) {
        self.granted_at.insert(name, now);
    }

    /// Returns the time since this daemon's last grant to each remote node.
    pub(super) fn ages_ms(&self, now: Monotonic) -> BTreeMap<NodeName, u64> {
        self.granted_at.iter().map(|(name, at)| (name.clone(), now.since(*at))).collect()
    }

    /// Returns `true` if the next queries are due.
    pub(super) fn take_query(&mut self, now: Monotonic) -> bool {
        let is_due = now >= self.next_query_at;
        if is_due {
            self.next_query_at = now + QUERY_INTERVAL_MS;
        }
        is_due
    }

    /// Records a member's response to the query that was sent at `asked_at`.
    pub(super) fn note_response(
        &mut self,
        now: Monotonic,
        member: NodeId,
        asked_at: Monotonic,
        ages_ms: BTreeMap<NodeName, u64>,
    ) {
        let granted_at = ages_ms.into_iter().map(|(name, age_ms)| (name, now - age_ms)).collect();
        self.statements.insert(member, Statement { until: asked_at, granted_at });
    }

    /// Returns the period in which neither this node nor any of `others` has granted `name` a lease.
    /// Returns `None` if one of them has never responded.
    pub(super) fn unfed(
        &self,
        name: &NodeName,
        others: impl IntoIterator<Item = NodeId>,
    ) -> Option<Unfed> {
        let last = |all: &BTreeMap<NodeName, Monotonic>| all.get(name).copied().unwrap_or_default();
        let own = Unfed { from: last(&self.granted_at), until: Monotonic(u64::MAX) };
        others.into_iter().try_fold(own, |unfed, member| {
            let Statement { until, granted_at } = self.statements.get(&member)?;
            Some(Unfed { from: unfed.from.max(last(granted_at)), until: unfed.until.min(*until) })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_is_unfed_from_the_last_grant_of_any_member_until_the_oldest_query() {
        let (far, others) = (NodeName::from("far"), [NodeId(2), NodeId(3)]);
        let unfed = |from, until| Some(Unfed { from: Monotonic(from), until: Monotonic(until) });
        let mut feeds = Feeds::default();
        feeds.note_grant(Monotonic(100), far.clone());
        feeds.note_response(Monotonic(950), NodeId(2), Monotonic(900), [(far.clone(), 700)].into());
        assert_eq!(feeds.unfed(&far, others), None);
        feeds.note_response(Monotonic(990), NodeId(3), Monotonic(800), BTreeMap::new());
        assert_eq!(feeds.unfed(&far, others), unfed(250, 800));
        feeds.note_grant(Monotonic(1_000), far.clone());
        assert_eq!(feeds.unfed(&far, others), unfed(1_000, 800));
    }
}
