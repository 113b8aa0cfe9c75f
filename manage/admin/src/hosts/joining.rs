//! Waits for started nodes to join the cluster.

use std::time::{Duration, Instant};

use client::peers::send_request;
use pcs::cluster::protocol::{HostState, JoinState, Request};
use tokio::task::JoinSet;

use super::requests::{join_state, names};
use super::{Fields, HostProgress, HostsError, LOCAL_TIMEOUT, LateNode, RemoteHost, run};
use crate::{Host, Session};

/// The polling interval while waiting for a node to join, which takes about a second.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The time allowed for nodes that start together to reach quorum before a missing quorum is
/// reported.
const QUORUM_GRACE: Duration = Duration::from_secs(3);

/// A node that is online after its start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JoinedNode {
    /// The node's name, or `None` for this node.
    pub name: Option<String>,
    /// A condition such as quorum that the node is still waiting for, as its daemon describes it.
    pub waiting_for: Option<String>,
}

impl Host {
    /// Requests the state of this node. Returns `None` if the request fails.
    pub(super) async fn join_state(&self, timeout: Duration) -> Option<JoinState> {
        let body = self.send_local(Request::PacemakerNodeStatus, &Fields::new(), timeout).await;
        serde_json::from_str(&body.ok()?).ok()
    }
}

impl Session {
    /// Waits until this node is online.
    pub(super) fn await_local_node(&self, timeout: Duration) -> Result<JoinedNode, HostsError> {
        self.notify(HostProgress::AwaitingJoin { hosts: Vec::new() });
        let node = run(poll(None, timeout, || self.host().join_state(LOCAL_TIMEOUT)))?
            .map_err(|late| HostsError::NotJoined(vec![late]))?;
        self.report_join(&node);
        Ok(node)
    }

    /// Waits until the nodes are online. Without a timeout, returns an empty list at once.
    pub(super) fn await_nodes(
        &self,
        peers: &[RemoteHost],
        timeout: Option<Duration>,
    ) -> Result<Vec<JoinedNode>, HostsError> {
        let Some(timeout) = timeout else { return Ok(Vec::new()) };
        self.notify(HostProgress::AwaitingJoin { hosts: names(peers) });
        let is_member = self.host().corosync_conf().is_ok();
        let (mut joined, mut late, mut unmoved) = (Vec::new(), Vec::new(), Vec::new());
        run(async {
            let mut polls = JoinSet::new();
            for peer in peers.iter().cloned() {
                polls.spawn(async move {
                    if is_member && has_pacemaker(&peer).await {
                        return Err(peer.name);
                    }
                    let name = Some(peer.name.clone());
                    Ok(poll(name, timeout, || join_state(&peer, LOCAL_TIMEOUT)).await)
                });
            }
            while let Some(Ok(outcome)) = polls.join_next().await {
                match outcome {
                    Ok(Ok(node)) => {
                        self.report_join(&node);
                        joined.push(node);
                    }
                    Ok(Err(node)) => late.push(node),
                    Err(host) => {
                        // The other nodes may wait for this one until the timeout.
                        if !polls.is_empty() {
                            self.notify(HostProgress::HasPacemaker { host: host.clone() });
                        }
                        unmoved.push(host);
                    }
                }
            }
        })?;
        if !unmoved.is_empty() {
            unmoved.sort();
            return Err(HostsError::NotMoved(unmoved));
        }
        if late.is_empty() { Ok(joined) } else { Err(HostsError::NotJoined(late)) }
    }

    fn report_join(&self, node: &JoinedNode) {
        let JoinedNode { name: host, waiting_for } = node.clone();
        self.notify(HostProgress::Joined { host, waiting_for });
    }
}

/// Returns `true` if the host is known to have Pacemaker, which can never join Systole.
async fn has_pacemaker(peer: &RemoteHost) -> bool {
    let response = send_request(peer, Request::CheckHost, &Fields::new(), LOCAL_TIMEOUT).await;
    let state = response.ok().and_then(|one| serde_json::from_str::<HostState>(&one.body).ok());
    state.is_some_and(|state| state.has_pacemaker())
}

/// Polls the state of a node until the node is online.
async fn poll<F: Future<Output = Option<JoinState>>>(
    name: Option<String>,
    timeout: Duration,
    request_state: impl Fn() -> F,
) -> Result<JoinedNode, LateNode> {
    let begin = Instant::now();
    loop {
        let state = request_state().await;
        let is_online = state.as_ref().is_some_and(|state| state.online);
        let waiting_for = state.and_then(|state| state.waiting_for);
        if is_online && (waiting_for.is_none() || begin.elapsed() > QUORUM_GRACE) {
            return Ok(JoinedNode { name, waiting_for });
        }
        if begin.elapsed() > timeout {
            return Err(LateNode { name, waiting_for });
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
