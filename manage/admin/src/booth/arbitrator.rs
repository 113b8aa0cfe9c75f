//! Starts and stops an arbitrator on this host.

use pcs::cluster::service::{Service, ServiceAction};

use super::program::{QUERY_TIMEOUT, program, run};
use super::{BoothError, Instance, Role};
use crate::{Result, Session};

impl Session {
    /// Carries out an action on the arbitrator of an instance. Unless `force` is set, refuses to
    /// start or enable it on a host where it would fail or do harm.
    pub fn control_arbitrator(
        &self,
        instance: &Instance,
        action: ServiceAction,
        force: bool,
    ) -> Result {
        let host = self.host();
        if matches!(action, ServiceAction::Start | ServiceAction::Enable) && !force {
            if instance.role_of_this_host()? != Some(Role::Arbitrator) {
                return Err(BoothError::NotArbitrator { path: instance.config_path() }.into());
            }
            if host.paths.at("/run/systemd/system").is_dir() && host.corosync_conf_path().exists() {
                return Err(BoothError::ClusterNode.into());
            }
        }
        Ok(host.control_service(&Service::Booth(instance.name().to_owned()), action)?)
    }

    /// Makes sure that no arbitrator of this host uses the files of an instance, now or after a boot.
    pub(super) fn retire_arbitrator(&self, instance: &Instance) -> Result {
        if !matches!(instance.role_of_this_host(), Ok(Some(Role::Arbitrator))) {
            return Ok(());
        }
        let path = instance.config_path().display().to_string();
        if crate::hosts::run(run(program(&["status", "-c", &path]), QUERY_TIMEOUT))?.is_ok() {
            return Err(BoothError::ArbitratorRuns { name: instance.name().to_owned() }.into());
        }
        // This fails if booth is not installed, and then nothing is enabled.
        let _disabled = self.control_arbitrator(instance, ServiceAction::Disable, true);
        Ok(())
    }
}
