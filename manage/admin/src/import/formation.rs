//! Creates and starts the cluster that the imported files describe.

use std::time::Duration;

use import::{HostStep, Plan, Step};
use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination};
use pcs::cluster::protocol::SUPERUSER;
use pcs::cluster::setup::Setup;

use super::error::ImportError;
use super::progress::ImportProgress;
use crate::hosts::{AuthRequest, SetupRequest, StartRequest};
use crate::plan::Nodes;
use crate::{Progress, Result, Session};

/// The time to wait for the nodes of the new cluster to join.
const START_TIMEOUT: Duration = Duration::from_secs(15 * 60);

impl Session {
    /// Returns the import steps that act on hosts instead of the CIB. The authentication step is
    /// left out if this host has tokens for all hosts.
    ///
    /// # Errors
    /// Returns [`ImportError::PasswordRequired`] if the steps need a password and there is none.
    pub(super) fn host_steps(&self, plan: &Plan, has_password: bool) -> Result<Vec<HostStep>> {
        let mut steps = Vec::new();
        for planned in &plan.steps {
            let Step::Hosts(step) = &planned.step else { continue };
            if let HostStep::Authenticate { hosts } = step {
                let known = self.host().known_hosts()?.known_hosts;
                let names = hosts.iter().map(|(name, _)| name.clone());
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
    pub(super) fn form_cluster(&mut self, steps: Vec<HostStep>, password: &str) -> Result {
        for step in steps {
            let command = Step::Hosts(step.clone()).command_line();
            self.report_step(Progress::Import(ImportProgress::FormingCluster(command)));
            match step {
                HostStep::Authenticate { hosts } => {
                    let destination = |(name, address): (String, Option<String>)| {
                        let addr = address.unwrap_or_else(|| name.clone());
                        (name, vec![Destination { addr, port: DEFAULT_PORT }])
                    };
                    self.authenticate(&AuthRequest {
                        hosts: hosts.into_iter().map(destination).collect(),
                        user: SUPERUSER.to_owned(),
                        password: password.to_owned(),
                    })?;
                }
                HostStep::SetUp { name, nodes, token_ms } => {
                    let token = token_ms.map(|token| ("token".to_owned(), token.to_string()));
                    let setup = Setup {
                        name,
                        nodes,
                        totem: token.into_iter().collect(),
                        ..Setup::default()
                    };
                    self.set_up_cluster(&SetupRequest { setup, ..SetupRequest::default() })?;
                }
                HostStep::Start => {
                    let request = StartRequest { target: Nodes::All, wait: Some(START_TIMEOUT) };
                    self.start_cluster(&request)?;
                }
                HostStep::Enable => self.enable_cluster(&Nodes::All)?,
            }
        }
        self.disconnect();
        Ok(())
    }
}
