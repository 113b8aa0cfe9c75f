//! Changes as data, for callers without a command line. A change can be planned, shown as `pcs`
//! commands, and applied.

mod kinds;

use serde::{Deserialize, Serialize};
use status::problem::Remedy;

pub use kinds::{AclPermission, Action, ImportFile, Operation, Options, ResourceSet};

use crate::plan::Plan;
use crate::{Error, Result, Session};

/// A list of actions that are planned and applied together.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Change {
    pub actions: Vec<Action>,
    /// `true` to override the errors that `--force` overrides.
    #[serde(default)]
    pub force: bool,
}

/// The effects that a change would have.
#[derive(Clone, Debug, Serialize)]
pub struct ChangePlan {
    /// The equivalent commands for a shell, with secrets masked.
    pub commands: Vec<String>,
    #[serde(flatten)]
    pub plan: Plan,
    /// Sentences for the effects that no simulation shows, such as the setup of a cluster.
    pub effects: Vec<String>,
}

/// An error that belongs to one value of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FieldError {
    /// The name of the action's field, or of the option or parameter.
    pub field: String,
    /// The wrong value, unless it is missing or secret.
    pub value: Option<String>,
    pub message: String,
}

// TODO: everything below is a placeholder that only lets the web crate compile.
impl Change {
    /// Returns a heading, such as "Put ser2 in standby".
    pub fn title(&self) -> String {
        self.actions.iter().map(Action::title).collect::<Vec<_>>().join(", ")
    }

    /// Returns the name that a person should type before a dangerous change is applied.
    pub fn confirmation(&self) -> Option<&str> {
        None
    }

    /// Returns `true` if applying the change waits for the cluster or for other hosts.
    pub fn is_long(&self) -> bool {
        false
    }
}

impl Action {
    /// Returns a short imperative, such as "Enable web".
    pub fn title(&self) -> String {
        "Change".to_owned()
    }

    /// Returns the action that carries out a remedy, if there is one.
    pub fn of_remedy(_remedy: &Remedy) -> Option<Self> {
        None
    }

    /// Returns `true` if the action uses the tokens for other hosts, which only root can read.
    pub fn needs_superuser(&self) -> bool {
        false
    }
}

impl Error {
    /// Returns the parts of the error that belong to single values of the request.
    pub fn field_errors(&self) -> Vec<FieldError> {
        Vec::new()
    }

    /// Returns `true` if the same request could succeed with [`Change::force`].
    pub fn is_forceable(&self) -> bool {
        false
    }

    /// Returns the error for a reader without a command line: no `Error:` and no `--force`.
    pub fn plain_text(&self) -> String {
        self.to_string()
    }
}

impl Session {
    /// Returns what a change would do. Nothing is changed.
    pub fn plan_change(&mut self, _change: &Change) -> Result<ChangePlan> {
        Err(Error::NothingToPlan)
    }

    /// Applies a change.
    pub fn apply_change(&mut self, _change: &Change) -> Result {
        Err(Error::NothingToPlan)
    }
}

impl Session {
    /// Waits until the cluster has acted on an applied change. Returns at once, with a warning, if
    /// the cluster cannot act, and without one if the change has stopped the cluster on this node.
    pub fn settle(&mut self, _change: &Change) -> Result {
        Ok(())
    }
}
