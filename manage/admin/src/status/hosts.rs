//! The parts of the status that pcsd provides. If pcsd does not respond, the status is shown
//! without these parts.

use std::collections::BTreeMap;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use pcs::cluster::protocol::{ClusterIdentity, HostState, HostStatus, Request, StoredLog};
use status::diagnosis::HostReport;
use status::live::LiveInfo;

use super::value::Service;
use crate::Host;
use crate::hosts::RemoteHost;

const LOCAL_TIMEOUT: Duration = Duration::from_secs(3);

/// The timeout for asking the pcsd of a node that is not a member. It is short because a frozen
/// host still accepts connections.
const ABSENT_TIMEOUT: Duration = Duration::from_secs(1);

/// The same timeout before a node is treated as off. A busy host must have time to respond.
const EVIDENCE_TIMEOUT: Duration = Duration::from_secs(3);

/// Returns the services of a host whose node daemon is running, or of a connected remote node.
pub(super) fn services(host: &Host) -> Vec<Service> {
    if host.is_remote_node() {
        let is_listening = UnixStream::connect(host.paths.pcsd_socket()).is_ok();
        return unknown_at_boot(&[("pacemaker_remote", true), ("pcsd", is_listening)]);
    }
    let response = host.request_local(Request::Status, &Vec::new(), LOCAL_TIMEOUT).ok();
    let Some(state) = response.and_then(|body| serde_json::from_str::<HostState>(&body).ok())
    else {
        let is_listening = UnixStream::connect(host.paths.pcsd_socket()).is_ok();
        return unknown_at_boot(&[("corosync", true), ("pacemaker", true), ("pcsd", is_listening)]);
    };
    let services = state.services.into_iter();
    services
        .map(|(name, state)| Service { name, active: state.running, enabled: Some(state.enabled) })
        .collect()
}

/// Returns services of which it is only known whether they are active.
fn unknown_at_boot(all: &[(&str, bool)]) -> Vec<Service> {
    let service =
        |&(name, active): &(&str, bool)| Service { name: name.to_owned(), active, enabled: None };
    all.iter().map(service).collect()
}

/// Marks the absent nodes that corosync.conf on this host no longer lists.
pub(super) fn mark_half_removed(host: &Host, info: &mut LiveInfo) {
    if host.conf_file.is_detached() || info.nodes.iter().all(|node| node.member) {
        return;
    }
    let is_own = |name: &String| *name == info.cluster_name;
    let conf = host.corosync_conf().ok();
    let Some(conf) = conf.filter(|conf| conf.totem.cluster_name.as_ref().is_some_and(is_own))
    else {
        return;
    };
    for node in info.nodes.iter_mut().filter(|node| !node.member) {
        node.is_half_removed = conf.nodes.keys().all(|id| id.0 != node.id);
    }
}

/// The absent nodes whose pcsd is asked.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Inquiry<'a> {
    /// Those whose pcsd has recently accepted a connection, so that a dead host causes no delay.
    Reachable,
    /// These nodes, because the caller is about to treat them as off. They may include nodes that
    /// corosync.conf no longer lists.
    Nodes(&'a [String]),
}

/// Asks the pcsd of absent nodes for the state of their node daemons, and updates `info`. A user
/// without tokens keeps the reports that the local node daemon has fetched some seconds ago.
pub(crate) fn ask_absent(
    host: &Host,
    info: &mut LiveInfo,
    inquiry: Inquiry<'_>,
) -> BTreeMap<String, HostReport> {
    let listed = |name: &str| info.nodes.iter().find(|node| node.name == name);
    let mut names: Vec<&String> = match inquiry {
        Inquiry::Reachable => info
            .nodes
            .iter()
            .filter(|node| node.pcsd == Some(true))
            .map(|node| &node.name)
            .collect(),
        Inquiry::Nodes(names) => names.iter().collect(),
    };
    names.retain(|name| listed(name.as_str()).is_none_or(|node| !node.member));
    let (timeout, fields) = match inquiry {
        Inquiry::Reachable => (ABSENT_TIMEOUT, Vec::new()),
        Inquiry::Nodes(_) => (EVIDENCE_TIMEOUT, vec![("log", "1".to_owned())]),
    };
    if names.is_empty() {
        return BTreeMap::new();
    }
    // Treat an unreadable `known-hosts` file as empty. Only root can read its tokens.
    let known = host.known_hosts().unwrap_or_default().known_hosts.into_iter();
    let peers: Vec<RemoteHost> = known
        .filter(|(name, _)| names.contains(&name))
        .map(|(name, host)| RemoteHost { name, host })
        .collect();
    let responses = host.request_all(&peers, Request::Status, &fields, timeout);
    let responses = responses.unwrap_or_default().into_iter();
    let own = host.corosync_conf().ok().as_ref().map(ClusterIdentity::of);
    let reports: BTreeMap<String, HostReport> = responses
        .filter_map(|(name, response)| {
            let body = response.ok()?;
            // The host of a removed node may have been reused.
            let counts = listed(name.as_str()).is_some() || may_belong_to(own.as_ref(), &body);
            Some((name, report(&body).filter(|_| counts)?))
        })
        .collect();
    for node in info.nodes.iter_mut().filter(|node| peers.iter().any(|one| one.name == node.name)) {
        node.runs_cluster = reports.get(&node.name).map(|report| report.is_running);
    }
    reports
}

/// Returns `false` if a host reports that it belongs to no cluster, or to another one than `own`.
/// An older pcsd does not name its cluster.
fn may_belong_to(own: Option<&ClusterIdentity>, body: &str) -> bool {
    let Ok(status) = serde_json::from_str::<HostStatus>(body) else { return true };
    status.host.cluster_configuration_exists
        && status.cluster.as_ref().zip(own).is_none_or(|(theirs, own)| theirs.matches(own))
}

fn report(body: &str) -> Option<HostReport> {
    let daemon = serde_json::from_str::<HostState>(body).ok()?.services.remove("corosync")?;
    // An executor that has outlived its node daemon still has its resources.
    let status = serde_json::from_str::<HostStatus>(body).ok();
    let (log, left_running) = status.map(|one| (one.log, one.left_running)).unwrap_or_default();
    let is_running = daemon.running || matches!(log, Some(StoredLog::InUse { .. }));
    Some(HostReport { is_running, start_failure: daemon.start_failure, left_running })
}

#[cfg(test)]
mod tests {
    use pcs::cluster::protocol::ServiceState;

    use super::*;

    #[test]
    fn a_removed_host_counts_unless_it_has_another_cluster_or_none() {
        let cluster = |uuid: &str| ClusterIdentity {
            uuid: Some(uuid.to_owned()),
            ..ClusterIdentity::default()
        };
        for (is_configured, uuid, counts) in [
            (true, Some("1"), true),
            (true, None, true),
            (true, Some("2"), false),
            (false, None, false),
        ] {
            let theirs = uuid.map(cluster);
            let status = serde_json::json!({
                "services": {},
                "cluster_configuration_exists": is_configured,
                "node": {"corosync": true, "pacemaker": true},
                "cluster": theirs,
            });
            assert_eq!(may_belong_to(Some(&cluster("1")), &status.to_string()), counts, "{status}");
        }
    }

    #[test]
    fn an_executor_without_its_node_daemon_counts_as_running() {
        for (state, is_running) in [("in_use", true), ("idle", false)] {
            let status = serde_json::json!({
                "services": {"corosync": ServiceState::default()},
                "cluster_configuration_exists": true,
                "node": {"corosync": false, "pacemaker": false},
                "log": {"state": state, "last_promotion": 0},
            });
            assert_eq!(report(&status.to_string()).unwrap().is_running, is_running);
        }
    }
}
