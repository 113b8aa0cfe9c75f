//! Checks of hosts before they join a cluster, and before changes that require a stopped cluster.

use std::collections::BTreeMap;
use std::time::Duration;

use pcs::cluster::protocol::{HostState, JoinState, Request};

use super::{
    CheckFailure, Fields, HostFailure, HostProgress, HostsError, OfflineChange, RemoteHost,
    Responses,
};
use crate::Session;

/// The timeout of the read-only host check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(15);

impl Session {
    /// Checks that all hosts are reachable, have the same version and are not in a cluster yet.
    /// With `force`, a host that is already in a cluster only causes a warning.
    pub(super) fn check_new_hosts(
        &self,
        peers: &[RemoteHost],
        force: bool,
    ) -> Result<(), HostsError> {
        let responses =
            self.host().request_all(peers, Request::CheckHost, &Fields::new(), CHECK_TIMEOUT)?;
        let (overridden, failures): (Vec<_>, Vec<_>) =
            check_failures(responses).into_iter().partition(|one| force && one.is_membership());
        overridden.into_iter().for_each(|failure| self.notify(HostProgress::Overridden(failure)));
        if failures.is_empty() { Ok(()) } else { Err(HostsError::Checks(failures)) }
    }

    /// Fails if the cluster runs on any reachable node.
    pub(super) fn require_stopped(&self, change: OfflineChange) -> Result<(), HostsError> {
        let (nodes, _unreachable) = self.running_nodes(&self.host().cluster_peers()?)?;
        if nodes.is_empty() { Ok(()) } else { Err(HostsError::Running { change, nodes }) }
    }

    /// Returns the nodes on which the cluster runs or is still stopping, and the hosts that do not
    /// respond.
    pub(super) fn running_nodes(
        &self,
        peers: &[RemoteHost],
    ) -> Result<(Vec<String>, Vec<HostFailure>), HostsError> {
        let (host, request) = (self.host(), Request::PacemakerNodeStatus);
        let (mut running, mut failures) = (Vec::new(), Vec::new());
        for (name, response) in host.request_all(peers, request, &Fields::new(), host.timeout())? {
            match response.map(|body| serde_json::from_str::<JoinState>(&body)) {
                Ok(Ok(state)) if state.online || state.pending || state.leaving => {
                    running.push(name)
                }
                Ok(_) => {}
                Err(error) => failures.push(HostFailure::of_request(&name, error)),
            }
        }
        Ok((running, failures))
    }
}

fn check_failures(responses: Responses) -> Vec<CheckFailure> {
    let mut failures = Vec::new();
    let mut versions: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (host, response) in responses {
        let state: HostState = match HostFailure::parse(&host, response) {
            Ok(state) => state,
            Err(failure) => {
                failures.push(CheckFailure::Host(failure));
                continue;
            }
        };
        let services: Vec<String> = state
            .services
            .iter()
            .filter(|(service, state)| state.running && *service != "pcsd")
            .map(|(service, _)| service.clone())
            .collect();
        if !services.is_empty() {
            failures.push(CheckFailure::RunningServices { host: host.clone(), services });
        }
        if state.cluster_configuration_exists {
            failures.push(CheckFailure::HasConfiguration { host: host.clone() });
        }
        if let Some(version) = state.services.get("pacemaker").and_then(|one| one.version.clone()) {
            versions.entry(version).or_default().push(host);
        }
    }
    if versions.len() > 1 {
        failures.push(CheckFailure::Versions(versions));
    }
    failures
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hosts::PcsdError;

    fn state(version: &str, is_member: bool) -> Result<String, PcsdError> {
        let service = serde_json::json!({
            "installed": true, "enabled": false, "running": is_member, "version": version
        });
        let state = serde_json::json!({
            "services": { "pacemaker": service }, "cluster_configuration_exists": is_member
        });
        Ok(state.to_string())
    }

    #[test]
    fn only_the_membership_in_another_cluster_can_be_overridden() {
        let responses = [
            ("n1", state("1", true)),
            ("n2", state("2", false)),
            ("n3", Err(PcsdError::NotAuthorized)),
            ("n4", Ok("<html>".to_owned())),
        ];
        let failures = check_failures(responses.map(|(host, one)| (host.to_owned(), one)).into());
        let forceable: Vec<bool> = failures.iter().map(CheckFailure::is_membership).collect();
        assert_eq!(forceable, [true, true, false, false, false]);
        assert_eq!(
            failures[4].to_string(),
            "Hosts do not have the same version: 1 on 'n1'; 2 on 'n2'"
        );
    }
}
