//! Asks the pcsd of absent nodes whether the cluster runs there, and whether it has continued alone.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use client::peers::{RemoteHost, send_request};
use corosync_conf::Conf;
use model::known_hosts::{DEFAULT_PORT, Destination, KnownHosts};
use model::{NodeId, Paths, ResourceId};
use pcs::cluster::protocol::{ClusterIdentity, HostStatus, Request, StoredLog};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use crate::core::Input;

/// The interval between checks. A doubted node is checked at each poll, because starts wait for it.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// The time after the daemon's start in which only urgent checks are made. Nodes that start together
/// would otherwise all check each other.
const FIRST_CHECK: Duration = Duration::from_secs(3);

/// A node that is not a member.
#[derive(Debug, Default)]
pub(super) struct AbsentNode {
    pub(super) name: String,
    /// The addresses of the node's heartbeats.
    pub(super) addresses: Vec<String>,
    /// `true` if the node may have continued alone, which its pcsd can confirm or rule out.
    pub(super) is_doubted: bool,
    /// `true` if this node fences nobody while the cluster is in service there.
    pub(super) has_precedence: bool,
    /// `true` if the node runs with another key, and may be in service beside this partition.
    pub(super) is_rival: bool,
}

impl AbsentNode {
    fn is_asked_for_log(&self) -> bool {
        self.is_doubted || self.is_rival
    }

    fn is_asked_for_service(&self) -> bool {
        self.has_precedence || self.is_rival
    }
}

/// The result of one check.
#[derive(Clone, Debug, Default)]
pub(super) struct PcsdReport {
    pub(super) is_reachable: bool,
    /// `None` if pcsd has not responded, or if this host has no token for it.
    pub(super) runs_cluster: Option<bool>,
    /// The state of the log, if that was asked.
    log: Option<StoredLog>,
    left_running: Vec<ResourceId>,
    /// `None` if the request lacked that question.
    in_service: Option<bool>,
}

impl PcsdReport {
    fn of(status: &HostStatus, asked: &AbsentNode, own: &ClusterIdentity) -> Self {
        if status.cluster.as_ref().is_some_and(|cluster| !cluster.matches(own)) {
            // The host has been reused, so its log says nothing about this cluster.
            return Self { is_reachable: true, ..Self::default() };
        }
        let is_running = status.node.corosync || status.node.pacemaker;
        // An older version reports no promotions, so it is enough that it does not run.
        let log = asked
            .is_asked_for_log()
            .then(|| status.log.unwrap_or(StoredLog::Idle { last_promotion: 0 }));
        let left_running = status.left_running.iter().map(|id| id.as_str().into()).collect();
        let in_service = asked.is_asked_for_service().then_some(status.in_service);
        Self { is_reachable: true, runs_cluster: Some(is_running), log, left_running, in_service }
    }

    /// Returns the input for the state machine if this report says whether `node` has continued alone.
    fn conclusion(&self, node: NodeId, own_promotion: u64) -> Option<Input> {
        match self.log? {
            StoredLog::Idle { last_promotion } | StoredLog::InUse { last_promotion, .. }
                if last_promotion > own_promotion =>
            {
                Some(Input::PromotedElsewhere { by: node, promotion: last_promotion })
            }
            StoredLog::Idle { .. } if self.runs_cluster == Some(false) => {
                Some(Input::NeverContinued { node, left_running: self.left_running.clone() })
            }
            StoredLog::InUse { is_read: true, .. } if self.in_service == Some(false) => {
                Some(Input::NotServing(node))
            }
            StoredLog::Idle { .. } | StoredLog::InUse { .. } | StoredLog::Unknown => None,
        }
    }

    /// Returns the input for the state machine. A node that is not doubted matters only if it serves.
    fn input(&self, id: NodeId, node: &AbsentNode, own_promotion: u64) -> Option<Input> {
        let in_service = self.in_service == Some(true);
        let matters = node.is_doubted || (node.is_rival && in_service);
        let conclusion = self.conclusion(id, own_promotion).filter(|_| matters);
        conclusion.or(in_service.then_some(Input::InService(id)))
    }
}

/// The checks of one node. Dropping them cancels the running one.
#[derive(Debug, Default)]
struct Probe {
    running: JoinSet<PcsdReport>,
    /// The time of the next check, relative to the daemon's start.
    due: Duration,
    /// `true` if the running check asks whether the node has continued alone.
    asks_for_log: bool,
    /// `true` once the node has reported that it has continued alone.
    has_continued: bool,
    report: Option<PcsdReport>,
}

/// Periodically checks pcsd on each absent node, in background tasks.
#[derive(Debug)]
pub(super) struct PcsdProbes {
    known_hosts: PathBuf,
    cluster: ClusterIdentity,
    probes: BTreeMap<NodeId, Probe>,
}

impl PcsdProbes {
    pub(super) fn new(paths: &Paths, conf: &Conf) -> Self {
        let cluster = ClusterIdentity::of(conf);
        Self { known_hosts: paths.pcsd_known_hosts(), cluster, probes: BTreeMap::new() }
    }

    pub(super) fn configure(&mut self, conf: &Conf) {
        self.cluster = ClusterIdentity::of(conf);
    }

    /// Returns the result of the last check, or `None` if the node has not been checked yet.
    pub(super) fn report(&self, node: NodeId) -> Option<&PcsdReport> {
        self.probes.get(&node)?.report.as_ref()
    }

    /// Collects finished checks and starts those that are due. Returns what the nodes have just
    /// reported.
    pub(super) fn poll(
        &mut self,
        now: Duration,
        absent: BTreeMap<NodeId, AbsentNode>,
        own_promotion: u64,
    ) -> Vec<Input> {
        self.probes.retain(|id, _| absent.contains_key(id));
        let mut inputs = Vec::new();
        for (id, node) in absent {
            let probe = self.probes.entry(id).or_default();
            if let Some(Ok(report)) = probe.running.try_join_next() {
                let input = report.input(id, &node, own_promotion);
                if matches!(input, Some(Input::PromotedElsewhere { .. }))
                    && !std::mem::replace(&mut probe.has_continued, true)
                {
                    tracing::warn!(
                        "pcsd reports that {} has continued without this node",
                        node.name
                    );
                }
                inputs.extend(input);
                probe.report = Some(report);
            }
            if node.is_doubted && !probe.asks_for_log {
                // Cancel the routine check. It could last until the election, and lacks the question.
                probe.running = JoinSet::new();
            }
            let is_due =
                node.is_doubted || node.has_precedence || now >= probe.due.max(FIRST_CHECK);
            if probe.running.is_empty() && is_due {
                (probe.due, probe.asks_for_log) = (now + CHECK_INTERVAL, node.is_doubted);
                probe.running.spawn(check(self.known_hosts.clone(), self.cluster.clone(), node));
            }
        }
        inputs
    }
}

async fn check(known_hosts: PathBuf, cluster: ClusterIdentity, node: AbsentNode) -> PcsdReport {
    let read = tokio::task::spawn_blocking(move || std::fs::read_to_string(known_hosts).ok());
    let text = read.await.ok().flatten().unwrap_or_default();
    let host = KnownHosts::parse(&text).unwrap_or_default().known_hosts.remove(&node.name);
    let destinations = match &host {
        Some(host) => host.dest_list.clone(),
        None => node
            .addresses
            .iter()
            .map(|addr| Destination { addr: addr.clone(), port: DEFAULT_PORT })
            .collect(),
    };
    let is_reachable = reachable(destinations).await;
    let unanswered = PcsdReport { is_reachable, ..PcsdReport::default() };
    let Some(host) = host.filter(|_| is_reachable) else { return unanswered };
    let peer = RemoteHost { name: node.name.clone(), host };
    let mut fields = Vec::from_iter(node.is_asked_for_log().then(|| ("log", "1".to_owned())));
    fields.extend(node.is_asked_for_service().then(|| ("in_service", "1".to_owned())));
    let response = send_request(&peer, Request::Status, &fields, REQUEST_TIMEOUT).await;
    let status = response.ok().and_then(|response| serde_json::from_str(&response.body).ok());
    status.map_or(unanswered, |status| PcsdReport::of(&status, &node, &cluster))
}

/// Returns `true` if a TCP connection to any of the destinations succeeds.
async fn reachable(destinations: Vec<Destination>) -> bool {
    let attempts = destinations.into_iter().map(|place| {
        tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect((place.addr, place.port)))
    });
    let mut attempts: JoinSet<_> = attempts.collect();
    while let Some(attempt) = attempts.join_next().await {
        if matches!(attempt, Ok(Ok(Ok(_)))) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use super::*;

    fn conclusion(is_running: bool, log: Option<StoredLog>, has_asked: bool) -> Option<Input> {
        let status = serde_json::json!({"services": {}, "cluster_configuration_exists": true,
            "node": {"corosync": is_running, "pacemaker": false}, "log": log});
        let (status, own) = (serde_json::from_value(status).unwrap(), ClusterIdentity::default());
        PcsdReport::of(&status, &doubted(has_asked), &own).conclusion(NodeId(2), 7)
    }

    fn doubted(is_doubted: bool) -> AbsentNode {
        AbsentNode { is_doubted, ..AbsentNode::default() }
    }

    fn in_use(last_promotion: u64) -> StoredLog {
        StoredLog::InUse { last_promotion, is_read: true }
    }

    #[test]
    fn a_rival_is_cleared_only_by_a_read_log_and_stops_serving_nodes_only_if_it_serves() {
        let unread = StoredLog::InUse { last_promotion: 0, is_read: false };
        for (is_doubted, log, in_service, expected) in [
            (true, in_use(7), false, "Some(NotServing"),
            (true, in_use(7), true, "Some(InService"),
            (true, unread, false, "None"),
            (true, in_use(8), false, "Some(PromotedElsewhere"),
            (false, in_use(8), false, "None"),
            (false, in_use(8), true, "Some(PromotedElsewhere"),
        ] {
            let status = serde_json::json!({"services": {}, "cluster_configuration_exists": true,
                "node": {"corosync": true, "pacemaker": true}, "log": log, "in_service": in_service});
            let node = AbsentNode { is_rival: true, ..doubted(is_doubted) };
            let (status, own) =
                (serde_json::from_value(status).unwrap(), ClusterIdentity::default());
            let input = PcsdReport::of(&status, &node, &own).input(NodeId(2), &node, 7);
            assert!(format!("{input:?}").starts_with(expected), "{is_doubted} {log:?}: {input:?}");
        }
    }

    #[test]
    fn a_promotion_in_another_cluster_does_not_count() {
        let nodes = vec!["a".to_owned(), "b".to_owned()];
        let own =
            ClusterIdentity { name: Some("web".to_owned()), uuid: Some("1".to_owned()), nodes };
        for (name, uuid, peer, counts) in [
            ("web", Some("2"), "c", false),
            ("db", None, "a", false),
            ("web", Some("2"), "a", true),
            ("web", None, "c", true),
            ("renamed", Some("1"), "c", true),
        ] {
            let status = serde_json::json!({"services": {}, "cluster_configuration_exists": true,
                "node": {"corosync": true, "pacemaker": true},
                "cluster": {"name": name, "uuid": uuid, "nodes": ["b", peer]},
                "log": in_use(8)});
            let report =
                PcsdReport::of(&serde_json::from_value(status).unwrap(), &doubted(true), &own);
            assert_eq!(report.conclusion(NodeId(2), 7).is_some(), counts, "{name} {uuid:?}");
        }
    }

    #[test]
    fn only_a_stopped_node_without_a_later_promotion_has_never_continued() {
        for log in [Some(StoredLog::Idle { last_promotion: 7 }), None] {
            assert!(matches!(conclusion(false, log, true), Some(Input::NeverContinued { .. })));
            assert!(
                conclusion(true, log, true).is_none() && conclusion(false, log, false).is_none()
            );
        }
        for log in [in_use(7), StoredLog::Unknown] {
            assert!(conclusion(false, Some(log), true).is_none(), "{log:?}");
        }
    }

    #[test]
    fn a_later_promotion_counts_whether_or_not_the_cluster_runs_there() {
        for (is_running, log) in [(false, StoredLog::Idle { last_promotion: 8 }), (true, in_use(8))]
        {
            let input = conclusion(is_running, Some(log), true);
            assert!(matches!(input, Some(Input::PromotedElsewhere { promotion: 8, .. })));
        }
    }

    #[tokio::test]
    async fn a_doubt_replaces_a_running_routine_check_once() {
        let root = tempfile::tempdir().unwrap();
        let mut probes = PcsdProbes {
            known_hosts: root.path().join("known-hosts"),
            cluster: ClusterIdentity::default(),
            probes: BTreeMap::new(),
        };
        let hanging = probes.probes.entry(NodeId(2)).or_default().running.spawn(pending());
        let poll = |probes: &mut PcsdProbes, is_doubted| {
            probes.poll(FIRST_CHECK, [(NodeId(2), doubted(is_doubted))].into(), 0);
        };
        poll(&mut probes, false);
        tokio::task::yield_now().await;
        assert!(!hanging.is_finished());
        poll(&mut probes, true);
        tokio::task::yield_now().await;
        let probe = probes.probes.get_mut(&NodeId(2)).unwrap();
        assert!(hanging.is_finished() && probe.asks_for_log && probe.running.len() == 1);

        probe.running = JoinSet::new();
        let asking = probe.running.spawn(pending());
        poll(&mut probes, true);
        tokio::task::yield_now().await;
        assert!(!asking.is_finished());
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
