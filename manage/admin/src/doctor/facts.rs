//! The facts about a cluster that the checks of `pcs cluster doctor` examine.

use std::collections::BTreeMap;

use cib::Element;
use model::WallTime;
use pcs::cluster::protocol::HostFacts;
use pcs::shared_storage::Superblock;
use pengine::explain::Explanation;
use pengine::status::{NodeKind, NodeStatus, Status};
use status::events::Operation;
use status::fence_forecast::FenceFacts;
use status::live::LiveInfo;
use status::problem::Problem;

use crate::hosts::PcsdError;
use crate::procedure::ProofStatus;

/// The state of a cluster and its hosts at one moment.
#[derive(Debug)]
pub(super) struct Facts {
    pub(super) now: WallTime,
    /// The scheduler's options on this host.
    pub(super) options: pengine::Options,
    pub(super) cib: Element,
    /// `true` if access lists hide part of `cib`.
    pub(super) is_filtered: bool,
    pub(super) status: Status,
    /// The scheduler's placement of every primitive resource, with its scores.
    pub(super) placements: Vec<Explanation>,
    pub(super) info: LiveInfo,
    /// The problems that `pcs status` shows.
    pub(super) current: Vec<Problem>,
    /// The `token` from corosync.conf, if it is set.
    pub(super) token_ms: Option<u64>,
    pub(super) tie_breaker: corosync_conf::TieBreaker,
    /// The address of the quorum device, if there is one and its name can be resolved.
    pub(super) device_address: Option<std::net::IpAddr>,
    /// The past resource operations from the event history, oldest first. Only root can read them.
    pub(super) operations: Vec<Operation>,
    pub(super) fencing: FenceFacts,
    /// The abilities that a drill can prove. Empty if the record of drills cannot be read.
    pub(super) proofs: Vec<ProofStatus>,
    pub(super) booth: Vec<BoothInstance>,
    /// The path and the superblock of each GFS2 and OCFS2 that this host can read, by resource.
    pub(super) superblocks: BTreeMap<String, (String, Superblock)>,
    /// For each node, the facts that its pcsd reported, or the reason why it could not be asked.
    pub(super) hosts: BTreeMap<String, Result<HostReport, Unchecked>>,
    pub(super) remote_nodes: Vec<status::remote_nodes::RemoteNode>,
    /// Like `hosts`, for the connected remote nodes and guest nodes, and those that reject a
    /// connection.
    pub(super) remote_hosts: BTreeMap<String, Result<HostReport, Unchecked>>,
    /// Two readings of the local clock: one before the hosts were queried, and one after all of
    /// them had responded.
    pub(super) asked_ms: (i64, i64),
}

/// An instance of booth that this cluster uses.
#[derive(Clone, Debug, Default)]
pub(super) struct BoothInstance {
    pub(super) name: String,
    /// The configuration on this host, or `None` if it cannot be read.
    pub(super) config: Option<pcs::booth::Config>,
    /// The problems of the configuration, and of the sites and arbitrators.
    pub(super) problems: Vec<Problem>,
}

/// The facts that one host reported through its pcsd.
#[derive(Clone, Debug, Default)]
pub(super) struct HostReport {
    pub(super) facts: HostFacts,
    /// The content of corosync.conf.
    pub(super) corosync_conf: Option<String>,
    /// `true` if the cluster starts when the host boots.
    pub(super) is_enabled: Option<bool>,
}

/// The reason why a host was not checked.
#[derive(Clone, Debug)]
pub(super) enum Unchecked {
    /// The user is not root, and so may not use the pcsd tokens stored on this host.
    NotRoot,
    NoToken,
    /// The host's pcsd is too old to report its facts.
    OldVersion,
    Failed(PcsdError),
}

impl Facts {
    /// Returns the hosts that have responded.
    pub(super) fn reports(&self) -> impl Iterator<Item = (&str, &HostReport)> {
        self.hosts.iter().filter_map(|(name, report)| Some((name.as_str(), report.as_ref().ok()?)))
    }

    /// Returns the full cluster nodes, which excludes arbitrators, remote and guest nodes.
    pub(super) fn nodes(&self) -> impl Iterator<Item = &NodeStatus> {
        self.status.nodes.iter().filter(|node| node.kind == NodeKind::Member)
    }

    pub(super) fn is_arbitrator(&self, name: &str) -> bool {
        self.status.nodes.iter().any(|node| node.name == name && node.kind == NodeKind::Arbitrator)
    }

    /// Returns the names of the nodes that accept resources.
    pub(super) fn available_nodes(&self) -> Vec<&str> {
        let nodes = self.status.nodes.iter().filter(|node| node.online && !node.unclean);
        let nodes = nodes.filter(|node| node.kind != NodeKind::Arbitrator);
        nodes.filter(|node| !node.standby && !node.maintenance).map(|n| n.name.as_str()).collect()
    }

    /// Returns the value of a cluster property. `name` must not be a deprecated alias.
    pub(super) fn property(&self, name: &str) -> Option<String> {
        pengine::cluster_options(&self.cib, self.now).values.remove(name)
    }
}

/// Returns the full name of a primitive's agent, such as `ocf:heartbeat:IPaddr2`.
pub(super) fn agent_name(cib: &Element, primitive: &Element) -> String {
    let primitive = status::effective::expanded(cib, primitive);
    let parts = ["class", "provider", "type"].into_iter().filter_map(|key| primitive.get(key));
    parts.collect::<Vec<_>>().join(":")
}
