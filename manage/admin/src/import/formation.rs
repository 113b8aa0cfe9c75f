//! Creates and starts the cluster that the imported files describe.

use std::time::Duration;

use action::{Action, Class};
use import::{Plan, Step};

use super::error::ImportError;
use super::progress::ImportProgress;
use crate::action::Modifiers;
use crate::{Progress, Result, Session};

/// The time to wait for the nodes of the new cluster to join.
const START_TIMEOUT: Duration = Duration::from_secs(15 * 60);

impl Session {
    /// Returns the import steps that act on hosts instead of the CIB. The authentication step is
    /// left out if this host has tokens for all hosts.
    ///
    /// # Errors
    /// Returns [`ImportError::PasswordRequired`] if the steps need a password and there is none.
    pub(super) fn host_steps(&self, plan: &Plan, has_password: bool) -> Result<Vec<Action>> {
        let mut steps = Vec::new();
        let actions = plan.steps.iter().filter_map(|planned| planned.step.action());
        for step in actions.filter(|action| action.class() == Class::Hosts) {
            if let Action::HostAuthenticate(auth) = step {
                let known = self.host().known_hosts()?.known_hosts;
                let names = auth.hosts.iter().map(|host| host.name.clone());
                let hosts: Vec<String> = names.filter(|name| !known.contains_key(name)).collect();
                if hosts.is_empty() {
                    continue;
                }
                if !has_password {
                    return Err(ImportError::PasswordRequired { hosts }.into());
                }
            }
            steps.push(step.clone());
        }
        Ok(steps)
    }

    /// Creates the cluster by running the import steps that act on hosts. They are never forced, so
    /// no node is taken out of another cluster.
    pub(super) fn form_cluster(&mut self, steps: Vec<Action>, password: &str) -> Result {
        for mut action in steps {
            let command = Step::from(action.clone()).command_line();
            self.report_step(Progress::Import(ImportProgress::FormingCluster(command)));
            if let Action::HostAuthenticate(auth) = &mut action {
                password.clone_into(&mut auth.password);
            }
            self.perform(
                &action,
                &Modifiers { wait: Some(START_TIMEOUT), ..Modifiers::default() },
            )?;
        }
        self.disconnect();
        Ok(())
    }
}
