//! This node's copy of the status section and its position in the DC's sequence of updates.

use std::collections::BTreeMap;
use std::sync::Arc;

use cib::{Content, Element};
use model::{Monotonic, NodeId};

use super::pending_operations::{PendingOperation, PendingOperations};
use crate::core::interface::{Now, RETRY_MS};
use crate::core::status::{self, StatusChange, StatusUpdate};

/// The status section and the sequence number of its last change.
#[derive(Clone, Debug)]
pub(in crate::core) struct StatusSection {
    element: Arc<Element>,
    /// The position of each node's state in the content of `element`.
    positions: BTreeMap<NodeId, usize>,
    sequence: u64,
    /// The time at which a full snapshot was requested, or `None` if no request is pending.
    snapshot_requested_at: Option<Monotonic>,
    pending: PendingOperations,
    /// `true` if a member with an earlier version may show an ended operation as pending. It removes
    /// neither the entry of a withdrawn operation nor one that it has received in a snapshot.
    may_diverge: bool,
    has_quorum: bool,
    /// `true` if this node has lacked quorum since it last received the whole section.
    is_stale: bool,
}

impl Default for StatusSection {
    fn default() -> Self {
        Self {
            element: Arc::new(Element::new("status")),
            positions: BTreeMap::new(),
            sequence: 0,
            snapshot_requested_at: None,
            pending: PendingOperations::default(),
            may_diverge: false,
            has_quorum: false,
            is_stale: false,
        }
    }
}

impl StatusSection {
    /// Returns the `<status>` element.
    pub(in crate::core) fn element(&self) -> &Arc<Element> {
        &self.element
    }

    /// Returns the pending operations, each with the time at which it was requested.
    pub(in crate::core) fn pending(&self) -> impl Iterator<Item = &PendingOperation> {
        self.pending.iter()
    }

    pub(in crate::core) fn pending_by_node(
        &self,
    ) -> impl Iterator<Item = (NodeId, &PendingOperation)> {
        self.pending.by_node()
    }

    /// Records that members with an earlier version may keep the present pending entries.
    pub(in crate::core) fn note_divergence(&mut self) {
        self.may_diverge |= self.pending.iter().next().is_some();
    }

    /// Returns a snapshot for all members if their copies may differ and nothing is pending.
    pub(in crate::core) fn take_correction(&mut self) -> Option<StatusUpdate> {
        let is_due = self.pending().next().is_none() && std::mem::take(&mut self.may_diverge);
        is_due.then(|| self.snapshot())
    }

    pub(in crate::core) fn note_quorum(&mut self, has_quorum: bool) {
        self.has_quorum = has_quorum;
        self.is_stale |= !has_quorum;
    }

    /// Returns `true` once if another partition may have acted since this copy was written.
    pub(in crate::core) fn take_staleness(&mut self) -> bool {
        self.has_quorum && std::mem::take(&mut self.is_stale)
    }

    fn apply(&mut self, change: &StatusChange) {
        let length = self.element.content().len();
        status::apply(Arc::make_mut(&mut self.element), change);
        self.pending.follow(&self.element, change);
        if matches!(change, StatusChange::Replace { .. }) || self.element.content().len() != length
        {
            self.find_positions();
        }
    }

    fn find_positions(&mut self) {
        let content = self.element.content().iter().enumerate().rev();
        self.positions = content
            .filter_map(|(at, one)| Some((status::node_of(as_element(one)?)?, at)))
            .collect();
    }

    /// Returns the `<node_state>` element of a node.
    pub(in crate::core) fn state_of(&self, node: NodeId) -> Option<&Element> {
        as_element(self.element.content().get(*self.positions.get(&node)?)?)
    }

    /// Returns the whole section as an update.
    pub(in crate::core) fn snapshot(&self) -> StatusUpdate {
        let change = StatusChange::Replace { xml: self.element.to_xml_compact() };
        StatusUpdate { sequence: self.sequence, change }
    }

    /// Applies a local change and returns the update to send to the other members.
    pub(in crate::core) fn change(&mut self, change: StatusChange) -> StatusUpdate {
        self.apply(&change);
        self.sequence += 1;
        StatusUpdate { sequence: self.sequence, change }
    }

    /// Modifies the section with `change` and returns a snapshot to send to the other members.
    pub(in crate::core) fn rewrite(&mut self, change: impl FnOnce(&mut Element)) -> StatusUpdate {
        change(Arc::make_mut(&mut self.element));
        self.pending = PendingOperations::of(&self.element);
        self.find_positions();
        self.note_divergence();
        self.sequence += 1;
        self.snapshot()
    }

    /// Starts a new, unique range of sequence numbers for status updates when this node becomes the
    /// DC.
    ///
    /// Otherwise, a member that missed the new DC's first update, or was itself the DC in the
    /// meantime, could mistake an update for the next one in its own sequence.
    pub(in crate::core) fn begin_sequence(&mut self, now: Now, me: NodeId) {
        let time = u64::try_from(now.wall.0).unwrap_or(0);
        self.sequence = (time << 22) | (u64::from(me.0 & 0xff) << 14);
    }

    /// Applies an update from the DC. Returns `true` if an update was missed and a snapshot must be
    /// requested.
    pub(in crate::core) fn follow(&mut self, now: Monotonic, update: &StatusUpdate) -> bool {
        let whole = matches!(update.change, StatusChange::Replace { .. });
        if whole || update.sequence == self.sequence + 1 {
            self.apply(&update.change);
            self.sequence = update.sequence;
            if whole {
                self.snapshot_requested_at = None;
                self.is_stale = !self.has_quorum;
            }
            return false;
        }
        let is_first = self.snapshot_requested_at.is_none();
        self.snapshot_requested_at.get_or_insert(now);
        is_first
    }

    /// Returns `true` and restarts the timer if the snapshot request must be repeated. The request
    /// or its response may have been lost.
    pub(in crate::core) fn take_due_retry(&mut self, now: Monotonic) -> bool {
        let is_due = self.snapshot_requested_at.is_some_and(|since| now.since(since) >= RETRY_MS);
        if is_due {
            self.snapshot_requested_at = Some(now);
        }
        is_due
    }

    /// Stops asking the DC for a full copy of the status section, because this node now writes the
    /// section itself.
    pub(in crate::core) fn cancel_snapshot_request(&mut self) {
        self.snapshot_requested_at = None;
    }
}

fn as_element(content: &Content) -> Option<&Element> {
    if let Content::Element(element) = content { Some(element) } else { None }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::*;

    #[test]
    fn a_missed_update_triggers_snapshot_requests_until_one_arrives() {
        let node = NodeId(1);
        let forget =
            |sequence| StatusUpdate { sequence, change: StatusChange::ForgetNode { node } };
        let mut section = StatusSection::default();
        assert!(!section.follow(Monotonic(0), &forget(1)));
        assert!(section.follow(Monotonic(0), &forget(3)), "the second one is missing");
        assert!(!section.follow(Monotonic(1), &forget(4)), "it is asked for");
        assert!(!section.take_due_retry(Monotonic(1)));
        assert!(section.take_due_retry(Monotonic(RETRY_MS)));
        let change = StatusChange::Replace { xml: "<status/>".to_owned() };
        assert!(!section.follow(Monotonic(RETRY_MS), &StatusUpdate { sequence: 9, change }));
        assert!(!section.take_due_retry(Monotonic(9 * RETRY_MS)));
        assert!(!section.follow(Monotonic(9 * RETRY_MS), &forget(10)));
    }

    #[test]
    fn states_are_found_after_others_come_and_go() {
        let check = |section: &StatusSection| {
            for node in (1..=4).map(NodeId) {
                assert_eq!(section.state_of(node), status::state_of(section.element(), node));
            }
        };
        let mut section = StatusSection::default();
        for node in [3, 1, 2].map(NodeId) {
            let presence = status::Presence::Down;
            section.change(StatusChange::Node { node, name: "a".into(), presence });
            check(&section);
        }
        section.change(StatusChange::ForgetNode { node: NodeId(1) });
        check(&section);
        let xml = r#"<status><node_state id="3"/><node_state id="1"/></status>"#.to_owned();
        section.change(StatusChange::Replace { xml });
        check(&section);
        section.rewrite(|status| status::add_remote(status, NodeId(4), &"far".into()));
        check(&section);
        assert_eq!(section.state_of(NodeId(4)).unwrap().id(), Some("far"));
    }

    #[test]
    fn pending_operations_follow_every_status_change() {
        let with = |operation: &str| {
            let xml = format!(
                r#"<status><node_state id="1" uname="ser1"><lrm id="1"><lrm_resources><lrm_resource id="web">
                {operation}</lrm_resource></lrm_resources></lrm></node_state></status>"#
            );
            StatusUpdate { sequence: 1, change: StatusChange::Replace { xml } }
        };
        let pending =
            r#"<lrm_rsc_op id="web_last_0" operation="start" op-status="-1" last-rc-change="50"/>"#;
        let mut section = StatusSection::default();
        assert_eq!(section.pending().count(), 0);
        section.follow(Monotonic(0), &with(pending));
        let seen = PendingOperation {
            resource: "web".into(),
            node: "ser1".into(),
            action: "start".to_owned(),
            since: WallTime::from_secs(50),
        };
        assert!(section.pending().eq([&seen]));
        section.change(StatusChange::ForgetNode { node: NodeId(1) });
        assert_eq!(section.pending().count(), 0);
        section.follow(Monotonic(0), &with(pending));
        section.rewrite(|status| *status = Element::new("status"));
        assert_eq!(section.pending().count(), 0);
    }
}
