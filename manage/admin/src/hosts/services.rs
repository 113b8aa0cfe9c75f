//! Starting, stopping, enabling and destroying the cluster on its hosts.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::slice;
use std::time::Duration;

use client::peers::send_request;
use pcs::cluster::protocol::Request;

use super::ActionFailure;
use super::requests::{PROGRESS_INTERVAL, flag, names};
use super::{
    Fields, HostAction, HostFailure, HostProgress, HostsError, JoinedNode, LocalAction, RemoteHost,
    peers, run,
};
use crate::plan::{NodeEvent, Nodes};
use crate::{Result, Session};

/// The timeout for stopping the cluster, which depends on how long the agents take. It matches the
/// usual limit of the systemd unit.
const STOP_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// The timeout of the reachability check before all nodes stop.
const CHECK_TIMEOUT: Duration = Duration::from_secs(10);

/// A request to start the cluster on nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StartRequest {
    pub target: Nodes,
    /// The time to wait for the nodes to join, or `None` not to wait.
    pub wait: Option<Duration>,
}

/// A request to stop the cluster on nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StopRequest {
    pub target: Nodes,
    /// `true` to proceed even if the other nodes would lose quorum, or a node keeps a lockspace.
    pub force: bool,
}

impl Session {
    /// Starts the cluster. Returns the nodes that have joined, if the request waits for them.
    pub(crate) fn start_cluster(&mut self, request: &StartRequest) -> Result<Vec<JoinedNode>> {
        if self.is_dry_run() {
            return self
                .simulate_node_event(NodeEvent::Start, &request.target)
                .map(|()| Vec::new());
        }
        self.refuse_remote_nodes(&request.target)?;
        let Some(peers) = self.remote_hosts(&request.target)? else {
            self.notify(HostProgress::StartingHere);
            self.host()
                .request_local(Request::ClusterStart, &Fields::new(), self.host().timeout())
                .map_err(during(LocalAction::Start))?;
            let joined = request.wait.map(|timeout| self.await_local_node(timeout)).transpose()?;
            return Ok(joined.into_iter().collect());
        };
        self.run_plain(&peers, HostAction::Start { all: request.target == Nodes::All })?;
        Ok(self.await_nodes(&peers, request.wait)?)
    }

    /// Stops the resources and the cluster on the requested nodes, and waits until they have
    /// stopped.
    pub(crate) fn stop_cluster(&mut self, request: &StopRequest) -> Result {
        if self.is_dry_run() {
            return self.simulate_node_event(NodeEvent::Stop, &request.target);
        }
        self.refuse_remote_nodes(&request.target)?;
        if !request.force {
            self.require_lockspaces_released(&request.target, false)?;
        }
        let Some(peers) = self.remote_hosts(&request.target)? else {
            if !request.force {
                self.require_quorum_without_local()?;
            }
            self.warn_before_stop(&[]);
            self.notify(HostProgress::StoppingHere);
            self.stop_here(Request::ClusterStop).map_err(during(LocalAction::Stop))?;
            self.notify(HostProgress::StoppedHere);
            return Ok(());
        };
        let (nodes, all) = (names(&peers), request.target == Nodes::All);
        if !all && !request.force {
            self.require_quorum_without(&nodes)?;
        }
        self.warn_before_stop(&nodes.iter().map(String::as_str).collect::<Vec<_>>());
        Ok(if all { self.stop_all(peers) } else { self.stop_on(&peers, all, &Fields::new()) }?)
    }

    /// Kills the cluster daemons on this host without stopping resources. The other nodes treat
    /// this node as lost.
    pub fn kill_cluster(&self) -> Result {
        self.require_real_run()?;
        self.host()
            .request_local(Request::ClusterStop, &flag("kill"), STOP_TIMEOUT)
            .map_err(during(LocalAction::Kill))?;
        Ok(())
    }

    /// Makes the cluster start at boot.
    pub(crate) fn enable_cluster(&self, target: &Nodes) -> Result {
        self.run_on(target, HostAction::Enable { all: *target == Nodes::All })
    }

    /// Keeps the cluster from starting at boot.
    pub(crate) fn disable_cluster(&self, target: &Nodes) -> Result {
        self.run_on(target, HostAction::Disable { all: *target == Nodes::All })
    }

    /// Stops the cluster and deletes its files for good. Without `force`, it fails if a node would
    /// keep a lockspace.
    pub(crate) fn destroy_cluster(&mut self, target: &Nodes, force: bool) -> Result {
        if self.is_dry_run() {
            return self.simulate_node_event(NodeEvent::Stop, target);
        }
        if !force {
            self.require_lockspaces_released(target, false)?;
        }
        self.disconnect();
        self.invalidate_cache();
        let Some(peers) = self.remote_hosts(target)? else {
            self.notify(HostProgress::DestroyingHere);
            if !force {
                // The destruction kills daemons that have failed to stop, so ignore an error.
                drop(self.stop_here(Request::ClusterStop));
            }
            self.stop_here(Request::ClusterDestroy)?;
            self.notify(HostProgress::DestroyedHere);
            return Ok(());
        };
        // Stop all nodes together first, so that no resource moves to a node that is about to be
        // destroyed.
        if *target == Nodes::All {
            match self.stop_all(peers.clone()) {
                Err(HostsError::Action(failure)) => {
                    self.notify(HostProgress::DestroyingWithoutStop(failure));
                }
                other => other?,
            }
        } else {
            self.drain_if_responsive(&peers)?;
        }
        Ok(self.run_action(&peers, HostAction::Destroy, |_| Fields::new(), self.stop_timeout())?)
    }

    /// Returns the hosts of a target, or `None` for [`Nodes::Local`].
    fn remote_hosts(&self, target: &Nodes) -> Result<Option<Vec<RemoteHost>>, HostsError> {
        match target {
            Nodes::Local => Ok(None),
            Nodes::All => self.host().cluster_peers().map(Some),
            Nodes::Named(nodes) => peers(&self.host().known_hosts()?, nodes).map(Some),
        }
    }

    /// Fails if the target is a remote node, as far as this host knows.
    fn refuse_remote_nodes(&mut self, target: &Nodes) -> Result {
        let Nodes::Named(names) = target else {
            return Ok(self.host().refuse_remote_node()?);
        };
        let Ok(conf) = self.host().corosync_conf() else { return Ok(()) };
        let members = super::node_names(&conf);
        if names.iter().all(|name| members.contains(name)) {
            return Ok(());
        }
        let remote =
            self.configuration().map(|cib| pengine::remote_nodes(&cib)).unwrap_or_default();
        let found = names.iter().find(|name| remote.contains_key(name.as_str()));
        found.map_or(Ok(()), |name| Err(crate::Error::RemoteNode(name.clone())))
    }

    fn run_on(&self, target: &Nodes, action: HostAction) -> Result {
        self.require_real_run()?;
        let host = self.host();
        match self.remote_hosts(target)? {
            Some(peers) => self.run_plain(&peers, action)?,
            None => drop(host.request_local(action.request(), &Fields::new(), host.timeout())?),
        }
        Ok(())
    }

    fn stop_timeout(&self) -> Duration {
        self.host().request_timeout.unwrap_or(STOP_TIMEOUT)
    }

    /// Sends a request to stop the cluster on this host. While the request is pending, reports what
    /// the shutdown is waiting for.
    fn stop_here(&self, request: Request) -> Result<(), HostsError> {
        let fields = Fields::new();
        let response = run(async {
            tokio::select! {
                response = self.host().send_local(request, &fields, self.stop_timeout()) => response,
                never = self.report_stopping() => match never {},
            }
        })?;
        response.map(drop).map_err(HostsError::Local)
    }

    async fn report_stopping(&self) -> Infallible {
        loop {
            tokio::time::sleep(PROGRESS_INTERVAL).await;
            let state = self.host().join_state(PROGRESS_INTERVAL).await;
            let waiting_for = state.and_then(|state| state.waiting_for);
            self.notify(HostProgress::StillStoppingHere { waiting_for });
        }
    }

    /// Stops the cluster on all nodes. If all are reachable, they are told that the whole cluster
    /// is shutting down.
    fn stop_all(&self, mut peers: Vec<RemoteHost>) -> Result<(), HostsError> {
        // Find the unreachable nodes first. They cannot receive the stop request, so a shutdown of
        // the whole cluster would wait for them.
        let skipped: Vec<HostFailure> = self
            .host()
            .request_all(&peers, Request::CheckAuth, &Fields::new(), CHECK_TIMEOUT)?
            .into_iter()
            .filter_map(|(host, response)| Some(HostFailure::of_request(&host, response.err()?)))
            .collect();
        if skipped.is_empty() {
            return self.stop_on(&peers, true, &flag("all"));
        }
        peers.retain(|peer| skipped.iter().all(|failure| failure.host != peer.name));
        let (action, failures) = match self.stop_on(&peers, true, &Fields::new()) {
            Ok(()) => (HostAction::StopResources { all: true }, Vec::new()),
            Err(HostsError::Action(failure)) => (failure.action, failure.failures),
            Err(error) => return Err(error),
        };
        Err(HostsError::Action(ActionFailure { action, failures, skipped }))
    }

    /// Stops the cluster on a host that is about to be destroyed. The destruction alone would kill
    /// the daemons while a slow resource is still stopping.
    pub(super) fn drain(&self, peer: &RemoteHost) -> Result<(), HostsError> {
        let fields = Fields::new();
        let pending = RefCell::new(BTreeSet::from([peer.name.clone()]));
        let response = run(async {
            tokio::select! {
                response = send_request(peer, Request::ClusterStop, &fields, self.stop_timeout()) => response,
                never = self.report_pending(slice::from_ref(peer), &pending) => match never {},
            }
        })?;
        let failure =
            |error| HostsError::Requests(vec![HostFailure::of_request(&peer.name, error)]);
        response.map(drop).map_err(failure)
    }

    /// Drains the hosts whose node daemon responds. The destruction kills the daemons that have not
    /// stopped, so a failed stop is no error.
    pub(super) fn drain_if_responsive(&self, peers: &[RemoteHost]) -> Result<(), HostsError> {
        let (running, _unreached) = self.running_nodes(peers)?;
        for peer in peers.iter().filter(|peer| running.contains(&peer.name)) {
            drop(self.drain(peer));
        }
        Ok(())
    }

    fn stop_on(&self, peers: &[RemoteHost], all: bool, fields: &Fields) -> Result<(), HostsError> {
        let timeout = self.stop_timeout();
        self.run_action(peers, HostAction::StopResources { all }, |_| fields.clone(), timeout)?;
        self.run_action(peers, HostAction::StopMembership { all }, |_| Fields::new(), timeout)
    }
}

/// Returns a function for `map_err` that records which `action` failed in an error from the local
/// pcsd. Other errors pass through unchanged.
fn during(action: LocalAction) -> impl Fn(HostsError) -> HostsError {
    move |error| match error {
        HostsError::Local(error) => HostsError::LocalAction { action, error },
        other => other,
    }
}
