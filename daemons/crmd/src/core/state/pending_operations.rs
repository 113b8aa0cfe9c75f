//! An index of the pending operations in the status section.
//!
//! Every `pcs status` needs them. Scanning the histories of 1,000 resources takes milliseconds, so
//! only the history that a change affects is read again.

use std::collections::BTreeMap;

use cib::Element;
use model::{ExecStatus, NodeId, NodeName, ResourceId, WallTime};

use crate::core::status::{self, StatusChange};

/// An operation that the status section shows as pending.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::core) struct PendingOperation {
    pub(in crate::core) resource: ResourceId,
    pub(in crate::core) node: NodeName,
    /// The name of the action, such as `start`.
    pub(in crate::core) action: String,
    pub(in crate::core) since: WallTime,
}

/// The pending operations of a status section, by node and resource.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PendingOperations(BTreeMap<(NodeId, ResourceId), Vec<PendingOperation>>);

impl PendingOperations {
    /// Builds the index from a whole status section.
    pub(super) fn of(section: &Element) -> Self {
        let mut all = Self::default();
        for state in section.children_named("node_state") {
            all.read_node(state);
        }
        all
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &PendingOperation> {
        self.0.values().flatten()
    }

    pub(super) fn by_node(&self) -> impl Iterator<Item = (NodeId, &PendingOperation)> {
        self.0.iter().flat_map(|((node, _), all)| all.iter().map(|one| (*node, one)))
    }

    /// Updates the index after `change` has been applied to `section`.
    pub(super) fn follow(&mut self, section: &Element, change: &StatusChange) {
        match change {
            StatusChange::Replace { .. } => *self = Self::of(section),
            StatusChange::Node { node, .. }
            | StatusChange::History { node, .. }
            | StatusChange::ForgetHistory { node }
            | StatusChange::ForgetNode { node } => {
                self.0.retain(|(of, _), _| of != node);
                if let Some(state) = status::state_of(section, *node) {
                    self.read_node(state);
                }
            }
            StatusChange::Operation { node, record, .. } => {
                self.read_again(section, *node, &record.resource);
            }
            StatusChange::ForgetFailure { node, resource, .. }
            | StatusChange::ForgetResource { node, resource } => {
                self.read_again(section, *node, resource);
            }
            StatusChange::Attribute { .. } | StatusChange::Remote { .. } => {}
        }
    }

    fn read_again(&mut self, section: &Element, node: NodeId, resource: &ResourceId) {
        self.0.remove(&(node, resource.clone()));
        if let Some(state) = status::state_of(section, node)
            && let Some(history) = status::history_of(state, resource.as_str())
        {
            self.read_history(node, state, history);
        }
    }

    fn read_node(&mut self, state: &Element) {
        let Some(node) = status::node_of(state) else { return };
        for history in state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children) {
            self.read_history(node, state, history);
        }
    }

    fn read_history(&mut self, node: NodeId, state: &Element, history: &Element) {
        let number = |entry: &Element, name: &str| entry.get(name)?.parse::<i64>().ok();
        let pending = Some(i64::from(ExecStatus::Pending.code()));
        for entry in history.children().filter(|entry| number(entry, "op-status") == pending) {
            let Some(since) = number(entry, "last-rc-change").filter(|secs| *secs > 0) else {
                continue;
            };
            let resource = ResourceId::from(history.id().unwrap_or_default());
            self.0.entry((node, resource.clone())).or_default().push(PendingOperation {
                resource,
                node: state.get("uname").unwrap_or_default().into(),
                action: entry.get("operation").unwrap_or_default().to_owned(),
                since: WallTime::from_secs(since),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use model::{BootId, ExecutorId, OpRecord};

    use super::*;
    use crate::core::status::Presence;
    use crate::core::testing::record;

    #[test]
    fn incremental_updates_match_a_full_scan_of_the_status_section() {
        let (one, two) = (NodeId(1), NodeId(2));
        let named = |node, name: &str| StatusChange::Node {
            node,
            name: name.into(),
            presence: Presence::Member(WallTime::from_secs(50)),
        };
        let begun = |resource: &str| OpRecord {
            status: ExecStatus::Pending,
            ..record(resource, "start", 0, 0, -1)
        };
        let operation = |node, record| StatusChange::Operation { node, record, migration: None };
        let history = StatusChange::History {
            node: one,
            boot: BootId(7),
            executor: ExecutorId(8),
            records: vec![begun("db"), record("web", "start", 0, 0, 3)],
        };
        let steps: [(StatusChange, &[&str]); 11] = [
            (named(one, "ser1"), &[]),
            (named(two, "ser2"), &[]),
            (operation(two, begun("ip")), &["ip ser2"]),
            (operation(one, begun("web")), &["web ser1", "ip ser2"]),
            (named(two, "other"), &["web ser1", "ip other"]),
            (operation(one, record("web", "start", 0, 0, 3)), &["ip other"]),
            (history, &["db ser1", "ip other"]),
            (StatusChange::ForgetResource { node: two, resource: "ip".into() }, &["db ser1"]),
            (operation(two, begun("ip")), &["db ser1", "ip other"]),
            (StatusChange::ForgetHistory { node: one }, &["ip other"]),
            (StatusChange::ForgetNode { node: two }, &[]),
        ];
        let (mut section, mut pending) = (Element::new("status"), PendingOperations::default());
        for (change, expected) in steps {
            status::apply(&mut section, &change);
            pending.follow(&section, &change);
            let seen = pending.iter().map(|one| format!("{} {}", one.resource, one.node));
            assert_eq!(seen.collect::<Vec<_>>(), expected, "{change:?}");
            assert_eq!(pending, PendingOperations::of(&section), "{change:?}");
        }
    }
}
