//! The facts that the checks examine.

use std::collections::BTreeMap;

use cib::Element;
use model::WallTime;
use pcs::cluster::protocol::HostFacts;
use pengine::explain::Explanation;
use pengine::status::{NodeKind, NodeStatus, Status};
use status::events::Operation;
use status::live::LiveInfo;
use status::problem::Problem;

use crate::fencing::FenceFacts;
use crate::hosts::PcsdError;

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
    /// The placement of every primitive.
    pub(super) placements: Vec<Explanation>,
    pub(super) info: LiveInfo,
    /// The problems that `pcs status` shows.
    pub(super) current: Vec<Problem>,
    /// The `token` from corosync.conf, if it is set.
    pub(super) token_ms: Option<u64>,
    pub(super) tie_breaker: corosync_conf::TieBreaker,
    /// The recorded operations, oldest first. Only root can read them.
    pub(super) operations: Vec<Operation>,
    pub(super) fencing: FenceFacts,
    /// The response of each node's host.
    pub(super) hosts: BTreeMap<String, Result<HostReport, Unchecked>>,
    /// The local times before the hosts were asked and after all had responded.
    pub(super) asked_ms: (i64, i64),
}

/// The response of one host.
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
    /// The user may not use this host's tokens.
    NotRoot,
    NoToken,
    /// The host's pcsd does not know the request.
    OldVersion,
    Failed(PcsdError),
}

impl Facts {
    /// Returns the hosts that have responded.
    pub(super) fn reports(&self) -> impl Iterator<Item = (&str, &HostReport)> {
        self.hosts.iter().filter_map(|(name, report)| Some((name.as_str(), report.as_ref().ok()?)))
    }

    /// Returns the full cluster nodes.
    pub(super) fn nodes(&self) -> impl Iterator<Item = &NodeStatus> {
        self.status.nodes.iter().filter(|node| node.kind == NodeKind::Member)
    }

    /// Returns the names of the nodes that accept resources.
    pub(super) fn available_nodes(&self) -> Vec<&str> {
        let nodes = self.status.nodes.iter().filter(|node| node.online && !node.unclean);
        nodes.filter(|node| !node.standby && !node.maintenance).map(|n| n.name.as_str()).collect()
    }

    /// Returns the value of a cluster property, by its current name.
    pub(super) fn property(&self, name: &str) -> Option<String> {
        pengine::cluster_options(&self.cib, self.now).values.remove(name)
    }
}

/// Returns a resource's id without its instance number.
pub(super) fn configured_id(id: &str) -> &str {
    id.split(':').next().unwrap_or(id)
}
