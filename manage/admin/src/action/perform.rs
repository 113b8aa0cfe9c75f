//! Performs one action. All front ends come through here.

use std::time::Duration;

use action::{Action, Class};
use pcs::resource::relocate::Preference;

use crate::hosts::Offline;
use crate::resource::MoveOutcome;
use crate::{DEFAULT_WAIT_TIMEOUT, Result, Session};

/// The settings with which an action is performed.
#[derive(Clone, Copy, Debug, Default)]
pub struct Modifiers {
    /// `true` to override the errors that `--force` overrides.
    pub force: bool,
    /// The treatment of hosts that do not respond.
    pub offline: Offline,
    /// The time for which an action waits for nodes to join, or for the cluster between its steps.
    /// Without it, nobody waits for nodes, and the steps have [`DEFAULT_WAIT_TIMEOUT`].
    pub wait: Option<Duration>,
}

impl Modifiers {
    pub(super) fn step_timeout(&self) -> Duration {
        self.wait.unwrap_or(DEFAULT_WAIT_TIMEOUT)
    }
}

/// The result of an action, for the front end to report.
#[derive(Debug)]
pub enum Done {
    /// The action has no result but its success.
    Plain,
    Moved(MoveOutcome),
    /// The resource with this id has restarted. It can be the clone of the requested one.
    Restarted(String),
    /// These resources have moved.
    Relocated(Vec<Preference>),
    /// The nodes have reloaded corosync.conf, and pcsd reports this.
    Reloaded(String),
}

impl Session {
    /// Checks and performs an action, or simulates it in a dry run. Does not wait for the cluster
    /// to act on a change of the configuration.
    pub fn perform(&mut self, action: &Action, modifiers: &Modifiers) -> Result<Done> {
        match action.class() {
            Class::Edit => self.edit(action, modifiers.force).map(|()| Done::Plain),
            Class::Operation => self.operate(action, modifiers),
            Class::Hosts => self.operate_hosts(action, modifiers),
        }
    }
}
