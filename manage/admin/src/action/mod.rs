//! Performs actions. [`Session::perform`] takes one action. A [`Change`] is a list of them for
//! callers without a command line: it can be planned, shown as `pcs` commands, and applied.
//!
//! An action with a danger or without a simulation needs a sentence in `effects`.

mod apply;
mod assume;
mod culprits;
mod edit;
mod effects;
mod error;
mod errors;
mod expectation;
mod failures;
mod hosts;
mod lookup;
mod meta_values;
mod operate;
mod outcome;
mod perform;
mod plan;
mod plan_hosts;
mod precheck;
mod quorum;
mod remedies;
mod secrets;
mod settle;
mod unmanaged;
mod values;

use std::rc::Rc;

use action::Action;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use assume::Assumption;
pub use error::{ActionError, FieldError};
pub(crate) use expectation::{Expectation, OwnChanges};
pub use perform::{Done, Modifiers};
pub use quorum::of_missing_nodes;
pub use remedies::of_remedy;

use self::plan::Planner;
use self::secrets::{Filter, Secrets};
use crate::plan::Plan;
use crate::{Result, Session};

/// A list of actions. It is checked as a whole, and then applied in its order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Change {
    pub actions: Vec<Action>,
    /// `true` to override the errors that `--force` overrides.
    #[serde(default)]
    pub force: bool,
}

/// The effects that a change would have.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct ChangePlan {
    /// The equivalent commands for a shell, with secrets masked.
    pub commands: Vec<String>,
    #[serde(flatten)]
    pub plan: Plan,
    /// Sentences for the effects that no simulation shows, such as the setup of a cluster.
    pub effects: Vec<String>,
}

impl Change {
    /// Returns a heading, such as "Put ser2 in standby".
    pub fn title(&self) -> String {
        action::title::of_all(&self.actions)
    }

    /// Returns the name that a person should type before a dangerous change is applied.
    pub fn confirmation(&self) -> Option<&str> {
        self.actions.iter().find_map(Action::confirmation)
    }

    /// Returns `true` if applying the change waits for the cluster or for other hosts.
    pub fn is_long(&self) -> bool {
        self.actions.iter().any(Action::is_long)
    }
}

impl Session {
    /// Returns what a change would do. Nothing is changed.
    ///
    /// The agents of new and changed resources validate their parameters, and the hosts that the
    /// change needs are asked for their state.
    pub fn plan_change(&mut self, change: &Change) -> Result<ChangePlan> {
        let mut planner = Planner::default();
        let mut plan = self.plan_with(&mut planner, change)?;
        plan.nothing_to_do &= planner.effects.is_empty();
        Ok(ChangePlan { commands: planner.commands, plan, effects: planner.effects })
    }

    fn plan_with(&mut self, planner: &mut Planner, change: &Change) -> Result<Plan> {
        self.plan(|session| {
            session.within(change, |session, secrets| {
                *planner = Planner::new(change.force, secrets.private.clone());
                planner.run(session, &change.actions)
            })
        })
    }

    /// Checks a whole change, and applies it.
    ///
    /// Consecutive actions that only edit the configuration are committed together, or not at all.
    /// If a later action fails in spite of the check, [`crate::Error::applied_actions`] tells which
    /// stay in effect. The version of [`Self::require_version`] is that of the configuration before
    /// the change.
    pub fn apply_change(&mut self, change: &Change) -> Result {
        self.check_whole(change)?;
        self.apply_checked(change)
    }

    fn apply_checked(&mut self, change: &Change) -> Result {
        self.within(change, |session, _| session.apply_actions(&change.actions, change.force))
    }

    /// Waits until the cluster has acted on an applied change. Returns early, with a warning, if
    /// the cluster cannot act, and without one if the change has stopped the cluster on this node.
    ///
    /// # Errors
    /// Returns [`crate::Error::Timeout`] if the cluster is still busy after ten minutes.
    pub fn settle(&mut self, change: &Change) -> Result {
        if self.is_watched(change)
            && let Some(obstacle) = self.await_idle(None)?
        {
            self.warn_of_obstacle(&obstacle);
        }
        Ok(())
    }

    /// Applies a change, waits for the cluster, and checks that it has reached the intended state.
    ///
    /// # Errors
    /// Returns [`crate::Error::OperationsFailed`] if a resource has failed to stop, or runs nowhere
    /// although it should. Returns [`crate::Error::Blocked`] if the cluster cannot do its work.
    pub fn apply_and_settle(&mut self, change: &Change) -> Result {
        let mut plan = self.check_whole(change)?;
        // The plan of a long action contacts hosts and devices.
        if plan.is_none() && self.is_watched(change) && !change.is_long() {
            plan = self.plan_quietly(change).0.ok();
        }
        self.apply_as_planned(change, plan.as_ref(), || ())
    }

    /// Like [`Self::apply_and_settle`], for a change that has just been checked. `plan` is the result
    /// of [`Self::confirm_plan`]. `on_applied` is called before the wait for the cluster.
    pub fn apply_as_planned(
        &mut self,
        change: &Change,
        plan: Option<&Plan>,
        on_applied: impl FnOnce(),
    ) -> Result {
        let expectation = self.is_watched(change).then(|| self.expectation(plan));
        // An action on hosts changes the CIB through pcsd, which would look like another user.
        let commits_all = change.actions.iter().all(|one| one.class() != action::Class::Hosts);
        self.own_changes = (expectation.is_some() && commits_all).then(OwnChanges::default);
        self.expected = expectation.map(Rc::new);
        let applied = self.apply_checked(change);
        let expectation = self.expected.take();
        let own = self.own_changes.take().unwrap_or_default();
        applied?;
        on_applied();
        let Some(expectation) = expectation else { return Ok(()) };
        let obstacle = self.await_idle(Some(&*expectation))?;
        self.check_outcome(&expectation, &own, obstacle)
    }

    fn is_watched(&self, change: &Change) -> bool {
        self.is_live() && change.actions.iter().any(Action::can_cause_transition)
    }

    /// Checks a change, and runs `work` with the change's force. Masks the change's secrets in the
    /// warnings and in the error.
    fn within(
        &mut self,
        change: &Change,
        work: impl FnOnce(&mut Self, &Secrets) -> Result,
    ) -> Result {
        if change.actions.is_empty() {
            return Err(ActionError::field("actions", "A change needs at least one action.").into());
        }
        apply::check_names(&change.actions)?;
        self.check_required_version()?;
        let secrets = Secrets::of(self, &change.actions);
        let (inner, was_forced) = (self.shared_observer(), self.is_forced());
        let (scrubber, is_plan) = (secrets.scrubber.clone(), self.is_dry_run());
        self.set_observer(Rc::new(Filter { inner: Rc::clone(&inner), scrubber, is_plan }));
        self.set_force(was_forced || change.force);
        let result = work(self, &secrets);
        self.set_force(was_forced);
        self.set_observer(inner);
        result.map_err(|error| error.scrubbed(&secrets.scrubber))
    }
}
