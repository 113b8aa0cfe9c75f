//! Asks the pcsd of absent nodes whether the cluster runs there, and whether it has continued alone.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use client::peers::{RemoteHost, send_request};
use model::known_hosts::{DEFAULT_PORT, Destination, KnownHosts};
use model::{NodeId, Paths};
use pcs::cluster::protocol::{HostStatus, Request, StoredLog};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The interval between checks. A doubted node is checked at each poll, because starts wait for it.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// A node that is not a member.
#[derive(Debug)]
pub(super) struct AbsentNode {
    pub(super) name: String,
    /// The addresses of the node's heartbeats.
    pub(super) addresses: Vec<String>,
    /// `true` if the node may have continued alone, and is fenced unless its pcsd rules that out.
    pub(super) is_doubted: bool,
}

/// The result of one check.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PcsdReport {
    pub(super) is_reachable: bool,
    /// `None` if pcsd has not responded, or if this host has no token for it.
    pub(super) runs_cluster: Option<bool>,
    /// The generation of the log's last promotion, if that was asked and no daemon runs there.
    idle_promotion: Option<u64>,
}

impl PcsdReport {
    fn of(status: &HostStatus, has_asked_log: bool) -> Self {
        let is_running = status.node.corosync || status.node.pacemaker;
        let idle_promotion = match status.log {
            _ if is_running || !has_asked_log => None,
            Some(StoredLog::Idle { last_promotion }) => Some(last_promotion),
            Some(StoredLog::InUse | StoredLog::Unknown) => None,
            // An older version reports no promotions, so it is enough that it does not run.
            None => Some(0),
        };
        Self { is_reachable: true, runs_cluster: Some(is_running), idle_promotion }
    }

    fn has_never_continued(self, own_promotion: u64) -> bool {
        self.idle_promotion.is_some_and(|promotion| promotion <= own_promotion)
    }
}

/// The checks of one node. Dropping them cancels the running one.
#[derive(Debug, Default)]
struct Probe {
    running: JoinSet<PcsdReport>,
    /// The time of the next check, relative to the daemon's start.
    due: Duration,
    report: Option<PcsdReport>,
}

/// Periodically checks pcsd on each absent node, in background tasks.
#[derive(Debug)]
pub(super) struct PcsdProbes {
    known_hosts: PathBuf,
    probes: BTreeMap<NodeId, Probe>,
}

impl PcsdProbes {
    pub(super) fn new(paths: &Paths) -> Self {
        Self { known_hosts: paths.pcsd_known_hosts(), probes: BTreeMap::new() }
    }

    /// Returns the result of the last check, or `None` if the node has not been checked yet.
    pub(super) fn report(&self, node: NodeId) -> Option<PcsdReport> {
        self.probes.get(&node)?.report
    }

    /// Collects finished checks and starts those that are due. Returns the doubted nodes that have
    /// just reported that they are stopped, with no promotion after `own_promotion`.
    pub(super) fn poll(
        &mut self,
        now: Duration,
        absent: BTreeMap<NodeId, AbsentNode>,
        own_promotion: u64,
    ) -> BTreeSet<NodeId> {
        self.probes.retain(|id, _| absent.contains_key(id));
        let mut cleared = BTreeSet::new();
        for (id, node) in absent {
            let probe = self.probes.entry(id).or_default();
            if let Some(Ok(report)) = probe.running.try_join_next() {
                probe.report = Some(report);
                if node.is_doubted && report.has_never_continued(own_promotion) {
                    cleared.insert(id);
                }
            }
            if probe.running.is_empty() && (node.is_doubted || now >= probe.due) {
                probe.due = now + CHECK_INTERVAL;
                probe.running.spawn(check(self.known_hosts.clone(), node));
            }
        }
        cleared
    }
}

async fn check(known_hosts: PathBuf, node: AbsentNode) -> PcsdReport {
    let read = tokio::task::spawn_blocking(move || std::fs::read_to_string(known_hosts).ok());
    let text = read.await.ok().flatten().unwrap_or_default();
    let host = KnownHosts::parse(&text).unwrap_or_default().known_hosts.remove(&node.name);
    let destinations = match &host {
        Some(host) => host.dest_list.clone(),
        None => node
            .addresses
            .into_iter()
            .map(|addr| Destination { addr, port: DEFAULT_PORT })
            .collect(),
    };
    let is_reachable = reachable(destinations).await;
    let unanswered = PcsdReport { is_reachable, ..PcsdReport::default() };
    let Some(host) = host.filter(|_| is_reachable) else { return unanswered };
    let peer = RemoteHost { name: node.name, host };
    let fields = Vec::from_iter(node.is_doubted.then(|| ("log", "1".to_owned())));
    let response = send_request(&peer, Request::Status, &fields, REQUEST_TIMEOUT).await;
    let status = response.ok().and_then(|response| serde_json::from_str(&response.body).ok());
    status.map_or(unanswered, |status| PcsdReport::of(&status, node.is_doubted))
}

/// Returns `true` if a TCP connection to any of the destinations succeeds.
async fn reachable(destinations: Vec<Destination>) -> bool {
    for place in destinations {
        let connect = TcpStream::connect((place.addr.as_str(), place.port));
        if matches!(tokio::time::timeout(CONNECT_TIMEOUT, connect).await, Ok(Ok(_))) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_stopped_node_without_a_later_promotion_has_never_continued() {
        let is_cleared = |is_running: bool, log: Option<StoredLog>, has_asked| {
            let status = serde_json::json!({"services": {}, "cluster_configuration_exists": true,
                "node": {"corosync": is_running, "pacemaker": false}, "log": log});
            PcsdReport::of(&serde_json::from_value(status).unwrap(), has_asked)
                .has_never_continued(7)
        };
        let idle = |last_promotion| Some(StoredLog::Idle { last_promotion });
        assert!(is_cleared(false, idle(7), true) && is_cleared(false, None, true));
        for log in [idle(8), Some(StoredLog::InUse), Some(StoredLog::Unknown)] {
            assert!(!is_cleared(false, log, true), "{log:?}");
        }
        assert!(!is_cleared(true, None, true) && !is_cleared(false, None, false));
    }

    #[tokio::test]
    async fn only_an_open_port_is_reachable() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let place = || vec![Destination { addr: "127.0.0.1".to_owned(), port }];
        assert!(reachable(place()).await);
        drop(listener);
        assert!(!reachable(place()).await);
    }
}
