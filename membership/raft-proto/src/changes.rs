//! Helper methods that the `raft` crate requires on configuration changes and snapshots.

use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::eraftpb::{
    ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState,
    Snapshot,
};

/// Creates a configuration change for one member.
pub fn new_conf_change_single(node_id: u64, change_type: ConfChangeType) -> ConfChangeSingle {
    ConfChangeSingle { change_type: change_type.into(), node_id }
}

/// Returns `true` if both states have the same members in the same roles, in any order.
#[must_use]
pub fn conf_state_eq(one: &ConfState, other: &ConfState) -> bool {
    fn members(state: &ConfState) -> [BTreeSet<u64>; 4] {
        [&state.voters, &state.learners, &state.voters_outgoing, &state.learners_next]
            .map(|ids| ids.iter().copied().collect())
    }
    one.auto_leave == other.auto_leave && members(one) == members(other)
}

/// A raft configuration change in either the V1 or the V2 format.
pub trait ConfChangeI {
    /// Converts the change to the V2 format.
    fn into_v2(self) -> ConfChangeV2;

    /// Returns the change in the V2 format, borrowing it if possible.
    fn as_v2(&self) -> Cow<'_, ConfChangeV2>;

    /// Returns the change if it is in the V1 format.
    fn as_v1(&self) -> Option<&ConfChange>;
}

impl ConfChangeI for ConfChange {
    fn into_v2(self) -> ConfChangeV2 {
        ConfChangeV2 {
            transition: ConfChangeTransition::Auto.into(),
            changes: vec![ConfChangeSingle {
                change_type: self.change_type,
                node_id: self.node_id,
            }],
            context: self.context,
        }
    }

    fn as_v2(&self) -> Cow<'_, ConfChangeV2> {
        Cow::Owned(self.clone().into_v2())
    }

    fn as_v1(&self) -> Option<&ConfChange> {
        Some(self)
    }
}

impl ConfChangeI for ConfChangeV2 {
    fn into_v2(self) -> ConfChangeV2 {
        self
    }

    fn as_v2(&self) -> Cow<'_, ConfChangeV2> {
        Cow::Borrowed(self)
    }

    fn as_v1(&self) -> Option<&ConfChange> {
        None
    }
}

impl ConfChangeV2 {
    /// Returns `Some(auto_leave)` if the change needs a joint configuration. `auto_leave` is `true`
    /// if raft leaves that configuration automatically.
    pub fn enter_joint(&self) -> Option<bool> {
        match self.get_transition() {
            ConfChangeTransition::Explicit => Some(false),
            ConfChangeTransition::Implicit => Some(true),
            ConfChangeTransition::Auto => (self.changes.len() > 1).then_some(true),
        }
    }

    /// Returns `true` if the change leaves a joint configuration, which is encoded as an empty
    /// change.
    pub fn leave_joint(&self) -> bool {
        self.changes.is_empty() && self.get_transition() == ConfChangeTransition::Auto
    }
}

impl<Voters, Learners> From<(Voters, Learners)> for ConfState
where
    Voters: IntoIterator<Item = u64>,
    Learners: IntoIterator<Item = u64>,
{
    fn from((voters, learners): (Voters, Learners)) -> Self {
        Self {
            voters: voters.into_iter().collect(),
            learners: learners.into_iter().collect(),
            ..Self::default()
        }
    }
}

impl Snapshot {
    /// Returns `true` if this is a placeholder snapshot with index 0.
    pub fn is_empty(&self) -> bool {
        self.get_metadata().index == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn joint(voters: &[u64], outgoing: &[u64]) -> ConfState {
        ConfState {
            voters: voters.to_vec(),
            voters_outgoing: outgoing.to_vec(),
            ..ConfState::default()
        }
    }

    #[test]
    fn conf_state_equality_ignores_order_but_not_roles() {
        assert!(conf_state_eq(&joint(&[1, 2, 3], &[4]), &joint(&[3, 1, 2], &[4])));
        assert!(!conf_state_eq(&joint(&[1, 2], &[]), &joint(&[1], &[2])));
        assert!(!conf_state_eq(&joint(&[1, 2], &[]), &joint(&[1, 2, 3], &[])));
    }

    #[test]
    fn two_changes_at_once_need_a_joint_configuration_and_one_does_not() {
        let add = new_conf_change_single(1, ConfChangeType::AddNode);
        let one = ConfChangeV2 { changes: vec![add.clone()], ..ConfChangeV2::default() };
        let two = ConfChangeV2 { changes: vec![add.clone(), add], ..ConfChangeV2::default() };
        assert_eq!((one.enter_joint(), two.enter_joint()), (None, Some(true)));
        assert!(ConfChangeV2::default().leave_joint() && !one.leave_joint());
    }

    #[test]
    fn a_v1_conf_change_converts_to_an_equivalent_v2_change() {
        let old = ConfChange {
            change_type: ConfChangeType::RemoveNode.into(),
            node_id: 7,
            context: vec![9],
            id: 3,
        };
        let new = old.as_v2().into_owned();
        assert_eq!(new.changes, [new_conf_change_single(7, ConfChangeType::RemoveNode)]);
        assert_eq!((new.context, new.transition), (vec![9], ConfChangeTransition::Auto.into()));
    }
}
