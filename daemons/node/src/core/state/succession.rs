//! Tracks when an arbitrator that leads the replicated log offers the lead to another node.

use model::{Monotonic, NodeId};

/// The time between two offers. It keeps the lead from moving back and forth, for example with a
/// node that gives it away because of a slow disk.
const RETRY_MS: u64 = 10_000;

/// The state of an arbitrator's attempts to transfer leadership.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Succession {
    /// The last leader other than this node.
    predecessor: Option<NodeId>,
    not_before: Monotonic,
    is_pending: bool,
    /// The target of the last attempt, so that the next one tries another node.
    tried: Option<NodeId>,
}

impl Succession {
    /// Notes that another node leads the log.
    pub(in crate::core) fn follow(&mut self, leader: NodeId) {
        self.predecessor = Some(leader);
    }

    /// Begins an attempt if one is due, and returns its target out of `candidates`.
    ///
    /// If the previous leader is a candidate, it has given up the lead for a reason, such as its
    /// shutdown. It gets no offer at first. If it is gone, an attempt is due at once.
    pub(in crate::core) fn begin(
        &mut self,
        now: Monotonic,
        candidates: &[NodeId],
    ) -> Option<NodeId> {
        let is_predecessor_gone = self.predecessor.is_some_and(|node| !candidates.contains(&node));
        let is_due = is_predecessor_gone || now >= self.not_before;
        if self.is_pending || !is_due || candidates.is_empty() {
            return None;
        }
        self.not_before = now + RETRY_MS;
        let predecessor = self.predecessor.take();
        let mut willing = candidates.iter().copied().filter(|node| Some(*node) != predecessor);
        let next = willing.clone().find(|node| Some(*node) > self.tried);
        self.tried = next.or_else(|| willing.next());
        self.is_pending = self.tried.is_some();
        self.tried
    }

    pub(in crate::core) fn end(&mut self) {
        self.is_pending = false;
    }

    pub(in crate::core) fn is_pending(&self) -> bool {
        self.is_pending
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offers_go_round_and_skip_a_node_that_has_just_handed_over() {
        let (one, two) = (NodeId(1), NodeId(2));
        let mut succession = Succession::default();
        succession.follow(one);
        assert_eq!(succession.begin(Monotonic(0), &[one]), None);
        assert_eq!(succession.begin(Monotonic(RETRY_MS - 1), &[one, two]), None);
        assert_eq!(succession.begin(Monotonic(RETRY_MS), &[one, two]), Some(one));
        assert_eq!(succession.begin(Monotonic(2 * RETRY_MS), &[one, two]), None, "one at a time");
        succession.end();
        assert_eq!(succession.begin(Monotonic(2 * RETRY_MS), &[one, two]), Some(two));
        succession.end();
        succession.follow(two);
        assert_eq!(succession.begin(Monotonic(2 * RETRY_MS), &[one]), Some(one), "two is lost");
    }
}
