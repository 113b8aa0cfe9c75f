//! Plans a change again just before it is applied.

use std::rc::Rc;

use action::{Action, Class};
use model::ExitCode;

use super::Change;
use super::plan::Planner;
use crate::plan::Plan;
use crate::{Error, Progress, Result, Session};

/// Returns `true` if an action changes hosts or the quorum. A plan does not know that new state.
fn is_beyond_plan(action: &Action) -> bool {
    action.class() == Class::Hosts
        || matches!(
            action,
            Action::ClusterImport(_)
                | Action::NodeFence(_)
                | Action::NodeConfirmOff(_)
                | Action::QuorumUnblock(_)
                | Action::QuorumRecover(_)
                | Action::ExpectedVotes(_)
        )
}

/// Returns `true` if `error` would also occur in a real run. The plan has failed with it after the
/// first `accepted` actions.
fn is_certain(actions: &[Action], accepted: usize, error: &Error) -> bool {
    let (earlier, rest) = actions.split_at(accepted.min(actions.len()));
    let lacks_cluster =
        matches!(error.exit_code(), ExitCode::Disconnect | ExitCode::Quorum | ExitCode::NoDc);
    let is_simulated = !earlier.iter().any(is_beyond_plan);
    let Some(refused) = rest.first() else { return is_simulated && lacks_cluster };
    let fields = error.field_errors();
    let adds_blamed_node = |action: &Action| matches!(action, Action::NodeAdd(add) if fields.iter().any(|one| one.value.as_ref() == Some(&add.node)));
    is_simulated
        || !(lacks_cluster || is_beyond_plan(refused) || earlier.iter().any(adds_blamed_node))
}

impl Session {
    /// Plans a change again, and returns the new plan.
    ///
    /// # Errors
    /// Returns [`Error::PlanChanged`] if its fingerprint is not `shown`.
    pub fn confirm_plan(&mut self, change: &Change, shown: &str) -> Result<Plan> {
        let plan = self.plan_quietly(change).0?;
        plan.check_fingerprint(shown)?;
        Ok(plan)
    }

    /// Fails if an action of a list would be refused after earlier ones have been applied. Returns
    /// the plan if one was made.
    pub(super) fn check_whole(&mut self, change: &Change) -> Result<Option<Plan>> {
        if super::apply::groups(&change.actions).count() < 2 {
            return Ok(None);
        }
        match self.plan_quietly(change) {
            (Err(error), accepted) if is_certain(&change.actions, accepted, &error) => Err(error),
            (plan, _) => Ok(plan.ok()),
        }
    }

    /// Plans a change without its warnings, which the real run reports. Also returns the number of
    /// actions that were accepted.
    pub(super) fn plan_quietly(&mut self, change: &Change) -> (Result<Plan>, usize) {
        let (observer, mut planner) = (self.shared_observer(), Planner::default());
        self.set_observer(Rc::new(|_: Progress| ()));
        let plan = self.plan_with(&mut planner, change);
        self.set_observer(observer);
        self.invalidate_cache();
        (plan, planner.accepted)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_refusal_does_not_count_if_an_earlier_action_on_hosts_may_remove_its_cause() {
        let counts = |first: Value, second: Value, error: Error| {
            let actions: Vec<Action> = serde_json::from_value(json!([first, second])).unwrap();
            is_certain(&actions, 1, &error)
        };
        let add = || json!({"action": "node.add", "node": "n3"});
        let standby = || json!({"action": "node.standby", "node": "n3"});
        let cleanup = || json!({"action": "resource.cleanup"});
        let unknown = |node: &str| Error::UnknownNode(node.to_owned());
        let no_quorum = || Error::Refused { message: String::new(), code: ExitCode::Quorum };
        assert!(counts(cleanup(), standby(), unknown("n3")));
        assert!(counts(cleanup(), standby(), no_quorum()));
        assert!(counts(add(), standby(), unknown("n4")));
        assert!(!counts(add(), standby(), unknown("n3")));
        assert!(!counts(add(), standby(), no_quorum()));
        assert!(!counts(add(), json!({"action": "node.remove", "node": "n4"}), unknown("n4")));
    }
}
