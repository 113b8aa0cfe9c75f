//! The values that describe the status of a cluster.

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;
use status::incident::{self, Incident};
use status::live::LiveInfo;
use status::problem::Problem;
use status::seen::ClusterSnapshot;
use status::time::Time;

/// The state of a cluster's nodes and resources at one moment.
#[derive(Clone, Debug)]
pub struct ClusterState {
    pub time: Time,
    /// The CIB, or the part of it that determines the state.
    pub cib: Element,
    /// `true` if `cib` is the whole CIB.
    pub is_whole: bool,
    /// The summary, nodes, resources, failures and fencings.
    pub snapshot: ClusterSnapshot,
    /// The membership and what the controller is waiting for, or `None` for a CIB file.
    pub live: Option<LiveInfo>,
}

impl ClusterState {
    /// Returns this node's connection to the quorum device, if the running cluster has one.
    pub fn quorum_device(&self) -> Option<&model::quorum_device::DeviceStatus> {
        self.live.as_ref()?.membership.device.as_ref()
    }

    /// Returns the lockspaces of the running cluster.
    pub fn lockspaces(&self) -> &[status::lockspaces::Lockspace] {
        self.live.as_ref().map_or(&[], |info| &info.lockspaces)
    }

    /// Returns the remote nodes, guest nodes and bundle nodes.
    pub fn remote_nodes(&self) -> Vec<status::remote_nodes::RemoteNode> {
        status::remote_nodes::read(&self.cib, &self.snapshot.status, self.live.as_ref())
    }

    /// Returns `true` if a node is missing here, but evidently runs the cluster.
    pub fn runs_apart(&self, node: &str) -> bool {
        let mut living = self.live.iter().flat_map(|info| info.living_nodes(self.time));
        living.any(|(name, _)| name == node)
    }

    /// Returns the wait for an absent node that has continued without this partition.
    pub fn hold(&self) -> Option<&status::live::Hold> {
        self.live.as_ref()?.hold.as_ref()
    }

    /// Returns the lost nodes that must be fenced before their resources can start elsewhere.
    pub fn nodes_to_fence(&self) -> Vec<&str> {
        let lost = status::facts::lost_nodes(&self.snapshot.status).into_iter();
        lost.filter(|_| self.snapshot.summary.fencing).collect()
    }
}

/// The state and the problems of a cluster. It is printed with [`Self::text`] or serialized as
/// JSON.
#[derive(Clone, Debug)]
pub struct ClusterStatus {
    pub cluster_name: String,
    pub state: ClusterState,
    /// All problems, most urgent first.
    pub problems: Vec<Problem>,
    /// The warning lines for problems that appear nowhere else in the text output.
    pub warnings: Vec<String>,
    /// The services of this host. Empty unless they were requested from a running cluster.
    pub services: Vec<Service>,
}

impl ClusterStatus {
    /// Returns `true` if the cluster runs, has quorum and has no critical problem.
    pub fn is_healthy(&self) -> bool {
        let live = self.state.live.as_ref();
        live.is_some_and(|info| status::diagnosis::is_healthy(info, &self.problems))
    }

    /// Groups the problems by their faults, most urgent first.
    pub fn incidents(&self) -> Vec<Incident> {
        let ClusterState { snapshot, live, time, .. } = &self.state;
        incident::group(&self.problems, &snapshot.status, live.as_ref(), *time)
    }
}

/// The state of a service on this host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Service {
    pub name: String,
    /// `true` if the service runs.
    pub active: bool,
    /// `true` if the service starts at boot, or `None` if pcsd did not respond.
    pub enabled: Option<bool>,
}
