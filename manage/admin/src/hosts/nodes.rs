//! Adds nodes to a cluster and removes nodes from it.

use std::collections::BTreeMap;
use std::slice;
use std::time::{Duration, Instant};

use client::peers::send_request;
use pcs::cluster::protocol::{FileKind, HostStatus, JoinState, Request};
use pcs::cluster::setup::NewNode;
use pcs::cluster::{arbitrator, config, members};

use super::conf::update_steps;
use super::requests::names;
use super::{
    Fields, HostAction, HostFailure, HostProgress, HostsError, Offline, RemoteHost, node_names,
    peers, run, to_json,
};
use crate::plan::{HostStep, NodeEvent, Nodes};
use crate::{Result, Session};

/// The time for which a removal waits for the nodes that stay to get a DC.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(10);

/// A request to add a known host to the cluster of this host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AddNodeRequest {
    /// The node to add. If it has no addresses, the address stored in `known-hosts` is used.
    pub node: NewNode,
    /// `true` to add a node that votes and stores the configuration, but runs no resources.
    pub arbitrator: bool,
    /// The watchdog for SBD, or `None` for the default one.
    pub watchdog: Option<String>,
    /// The node's paths of the SBD disks.
    pub disks: Vec<String>,
    pub skips_watchdog_check: bool,
    /// `true` to add the host even if it is in another cluster, which is then destroyed on that
    /// host.
    pub force: bool,
    pub offline: Offline,
    /// `true` to make the cluster start at boot.
    pub enable: bool,
    pub start: bool,
    /// The time to wait for the started node to join, or `None` not to wait.
    pub wait: Option<Duration>,
}

impl AddNodeRequest {
    /// Adds `node`, which is the requested node with its addresses filled in, to corosync.conf.
    pub(crate) fn add_to(
        &self,
        conf: &mut corosync_conf::Document,
        node: &NewNode,
        reports: &mut Vec<pcs::Report>,
    ) -> pcs::Outcome {
        let add = if self.arbitrator { arbitrator::add } else { members::add_node };
        add(conf, node, reports)
    }
}

/// A request to remove nodes, and to destroy the cluster on their hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RemoveNodesRequest {
    pub nodes: Vec<String>,
    /// `true` to proceed although the other nodes lose quorum or lack changes, or a node keeps a
    /// lockspace or does not stop.
    pub force: bool,
    pub offline: Offline,
}

/// The work that remains after nodes were removed from corosync.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeRemoval {
    /// The removed nodes that were not contacted, and so may still have the cluster's files.
    pub not_destroyed: Vec<String>,
    /// `true` if the removed nodes are still in the CIB, because none of the remaining nodes could
    /// delete their entries.
    pub is_left_in_cib: bool,
}

impl Session {
    /// Adds a node. All checks run before the first change.
    pub(crate) fn add_node(&mut self, request: &AddNodeRequest) -> Result {
        let known = self.host().known_hosts()?;
        let hosts = vec![request.node.name.clone()];
        let newcomer = peers(&known, &hosts)?;
        let mut node = request.node.clone();
        self.complete_address(&mut node, &known);
        let before = self.host().corosync_conf()?;
        let mut conf = before.document.clone();
        self.validate(|reports| request.add_to(&mut conf, &node, reports))?;
        self.refuse_remote_name(&node)?;
        let members = self.reachable(peers(&known, &node_names(&before))?, request.offline)?;
        self.require_newest_conf(&members, &conf)?;
        self.refuse_used_id(&conf, &node.name, &members)?;
        self.check_new_hosts(&newcomer, request.force)?;
        self.require_features_on(&newcomer)?;
        let sbd = if request.arbitrator {
            self.check_arbitrator(request, &members, &newcomer)?;
            Vec::new()
        } else {
            self.require_sbd_source(&conf, &members)?;
            self.sbd_settings_for(&newcomer, request)?
        };
        let booth = if request.arbitrator { Vec::new() } else { self.booth_files()? };
        self.keep_sbd_effective(&mut conf, &members)?;
        let credentials = self.device_credentials_for(&newcomer, &before, &conf)?;
        if self.plan_on_hosts(|| steps(request, update_steps(&members, &before.document, &conf))) {
            return Ok(());
        }
        let prepared = self.cluster_keys().and_then(|keys| {
            self.prepare_hosts(&newcomer, &known, &keys)?;
            self.copy_credentials(&newcomer, credentials.as_ref())
        });
        prepared.map_err(|cause| HostsError::NodeNotAdded {
            node: node.name,
            cause: Box::new(cause),
        })?;
        booth.iter().try_for_each(|files| self.send_booth_files(&newcomer, files))?;
        if arbitrator::has_tie_breaker(&before.document) && !arbitrator::has_tie_breaker(&conf) {
            self.notify(HostProgress::DisablingTieBreaker);
        }
        // Update the existing members first, so that they know the new node before it sends traffic.
        self.update_conf(&members, &mut conf)?;
        self.write_files(&newcomer, &[(FileKind::CorosyncConf, conf.to_string().into_bytes())])?;
        if !sbd.is_empty() {
            self.save_sbd_settings(&newcomer, &sbd)?;
            self.run_plain(&newcomer, HostAction::EnableSbd)?;
        }
        if request.enable {
            self.notify(HostProgress::Enabling { hosts: hosts.clone() });
            self.run_plain(&newcomer, HostAction::EnableNewNode)?;
        }
        if request.start {
            self.notify(HostProgress::Starting { hosts });
            self.run_plain(&newcomer, HostAction::Start { all: false })?;
            self.await_nodes(&newcomer, request.wait)?;
        }
        Ok(())
    }

    /// Removes nodes from the cluster. A dry run predicts how the cluster would react when they
    /// stop. A repeated request finishes a removal that has failed after it changed corosync.conf.
    pub(crate) fn remove_nodes(&mut self, request: &RemoveNodesRequest) -> Result<NodeRemoval> {
        let before = self.host().corosync_conf()?;
        let mut conf = before.document.clone();
        let half_removed = self.half_removed(&request.nodes, &node_names(&before));
        let mut listed = request.nodes.clone();
        listed.retain(|name| !half_removed.contains(name));
        self.validate(|reports| members::remove_nodes(&mut conf.clone(), &listed, reports))?;
        self.require_loaded_configuration()?;
        if self.is_dry_run() {
            self.simulate_node_event(NodeEvent::Stop, &Nodes::Named(request.nodes.clone()))?;
            return Ok(NodeRemoval::default());
        }
        let known = self.host().known_hosts()?;
        let (mut leaving, staying): (Vec<String>, Vec<String>) =
            node_names(&before).into_iter().partition(|name| request.nodes.contains(name));
        if request.force && request.offline == Offline::Skip {
            // A host that is lost for ever cannot be authenticated, for example after a restore.
            for host in leaving.extract_if(.., |name| !known.known_hosts.contains_key(name)) {
                self.notify(HostProgress::Skipped { host, error: super::PcsdError::NotAuthorized });
            }
        }
        let leaving = peers(&known, &leaving)?;
        let staying = self.reachable(peers(&known, &staying)?, request.offline)?;
        let leaving = self.reachable(leaving, request.offline)?;
        let reached = names(&leaving);
        let remote_hosts = self.names_shared_with_remote_nodes();
        let mut remaining = [staying.as_slice(), &leaving].concat();
        self.require_newest_conf(&remaining, &conf)?;
        self.require_member_hosts(&leaving, &remote_hosts)?;
        if !request.force {
            self.require_quorum_without(&reached)?;
            self.require_other_copy(&staying, &leaving)?;
            self.require_lockspaces_released(&Nodes::Named(request.nodes.clone()), true)?;
        }
        let mut not_destroyed: Vec<String> =
            listed.into_iter().filter(|name| !reached.contains(name)).collect();
        let unfinished = |_: &HostsError| {
            self.notify(HostProgress::RemovalUnfinished { nodes: request.nodes.clone() });
        };
        if !not_destroyed.is_empty() || !half_removed.is_empty() {
            self.validate(|reports| members::remove_nodes(&mut conf, &not_destroyed, reports))?;
            if leaving.is_empty() {
                self.keep_sbd_effective(&mut conf, &staying)?;
            }
            self.update_conf(&remaining, &mut conf).inspect_err(unfinished)?;
        }
        // Remove the nodes one at a time, so that the remaining nodes recalculate quorum after each.
        for peer in &leaving {
            if request.force {
                self.drain_if_responsive(slice::from_ref(peer))?;
            } else {
                self.drain(peer)?;
            }
            self.destroy_remains(slice::from_ref(peer), &Fields::new())?;
            // The host may be that of the remote node, whose executor needs the key for each
            // connection. A cluster that has never used a remote node may have no key.
            if remote_hosts.contains(&peer.name)
                && let Ok(key) = std::fs::read(self.host().paths.pacemaker_authkey())
            {
                self.write_files(slice::from_ref(peer), &[(FileKind::PacemakerAuthkey, key)])?;
            }
            remaining.retain(|other| other.name != peer.name);
            let name = slice::from_ref(&peer.name);
            self.validate(|reports| members::remove_nodes(&mut conf, name, reports))?;
            if remaining.len() == staying.len() {
                self.keep_sbd_effective(&mut conf, &staying)?;
            }
            self.update_conf(&remaining, &mut conf).inspect_err(unfinished)?;
        }
        if !half_removed.is_empty() {
            // Such a host may serve elsewhere by now, so it is left alone.
            self.notify(HostProgress::NotDestroyed { hosts: half_removed.clone() });
            not_destroyed.extend(half_removed);
        }
        let is_left_in_cib = !self.remove_from_cib(&staying, &request.nodes)?;
        self.invalidate_cache();
        Ok(NodeRemoval { not_destroyed, is_left_in_cib })
    }

    /// Fails if a node with one of the `shared` names is online, but not on the host that is
    /// authenticated under its name. That host is then the remote node's.
    fn require_member_hosts(&self, hosts: &[RemoteHost], shared: &[String]) -> Result {
        for peer in hosts.iter().filter(|peer| shared.contains(&peer.name)) {
            // A remote node's pcsd passes on its router's state, so ask for the host's own services.
            let fields = Fields::new();
            let request = send_request(peer, Request::Status, &fields, self.host().timeout());
            let own = run(request)?
                .ok()
                .and_then(|reply| serde_json::from_str::<HostStatus>(&reply.body).ok());
            let mut nodes = self.status_if_responsive().into_iter().flat_map(|status| status.nodes);
            if own.is_some_and(|status| !status.node.corosync)
                && nodes
                    .any(|one| one.name == peer.name && one.kind.is_cluster_node() && one.online)
            {
                return Err(HostsError::OtherHost { node: peer.name.clone() }.into());
            }
        }
        Ok(())
    }

    /// Returns those of `nodes` that are no longer `listed` in corosync.conf, but that the running
    /// cluster still knows as offline cluster nodes.
    pub(crate) fn half_removed(&self, nodes: &[String], listed: &[String]) -> Vec<String> {
        let unlisted: Vec<&String> = nodes.iter().filter(|name| !listed.contains(name)).collect();
        if unlisted.is_empty() {
            return Vec::new();
        }
        let known = self.status_if_responsive().into_iter().flat_map(|status| status.nodes);
        let offline = known.filter(|one| one.kind.is_cluster_node() && !one.online);
        offline.map(|one| one.name).filter(|name| unlisted.contains(&name)).collect()
    }

    /// Fails while the first log waits for missing nodes. After their removal from corosync.conf,
    /// the cluster would start although nobody has confirmed them off.
    fn require_loaded_configuration(&self) -> Result<(), HostsError> {
        let info = self.info_if_responsive();
        match info
            .filter(|info| info.awaits_configuration())
            .and_then(|info| info.way_back_advice())
        {
            Some(advice) => Err(HostsError::NotLoaded { advice }),
            None => Ok(()),
        }
    }

    /// Fails if the new node `name` has the ID of a removed node that may still run resources. The
    /// cluster would take its boot for the end of that node.
    fn refuse_used_id(
        &self,
        conf: &corosync_conf::Document,
        name: &str,
        members: &[RemoteHost],
    ) -> Result<(), HostsError> {
        let Some(new) = config::view(conf).nodes.into_iter().find(|one| one.name == name) else {
            return Ok(());
        };
        let mut not_off = match self.nodes_not_off() {
            Some(nodes) => nodes,
            None => {
                let (host, fields) = (self.host(), super::requests::flag("not_off"));
                let responses =
                    host.request_all(members, Request::Status, &fields, host.timeout())?;
                let read = |body: String| serde_json::from_str::<HostStatus>(&body).ok();
                responses
                    .into_values()
                    .flatten()
                    .filter_map(read)
                    .flat_map(|one| one.not_off)
                    .collect()
            }
        };
        not_off
            .remove(&new.nodeid)
            .map_or(Ok(()), |node| Err(HostsError::RemovedNodeNotOff { node }))
    }

    /// Returns the names of the absent nodes that may still run resources, by node ID. Returns `None`
    /// if the local node daemon does not respond.
    pub fn nodes_not_off(&self) -> Option<BTreeMap<String, String>> {
        let nodes = self.status_if_responsive()?.nodes.into_iter();
        let not_off = nodes.filter(|one| !one.online && (one.unclean || !one.running.is_empty()));
        Some(not_off.map(|one| (one.id, one.name)).collect())
    }

    /// Fails if the `leaving` hosts may have changes that the `staying` ones lack, because none of
    /// those is online with quorum.
    pub(crate) fn require_other_copy(
        &self,
        staying: &[RemoteHost],
        leaving: &[RemoteHost],
    ) -> Result<(), HostsError> {
        let (host, request, start) = (self.host(), Request::PacemakerNodeStatus, Instant::now());
        if leaving.is_empty() {
            return Ok(());
        }
        loop {
            let responses = host.request_all(staying, request, &Fields::new(), host.timeout())?;
            let read = |body: String| serde_json::from_str::<JoinState>(&body).ok();
            let states: Vec<_> = responses.into_values().flatten().filter_map(read).collect();
            if states.iter().any(|one| one.online && one.waiting_for.is_none()) {
                return Ok(());
            }
            if !states.iter().any(|one| one.pending) || start.elapsed() > ELECTION_TIMEOUT {
                return Err(HostsError::LastCopy { nodes: names(leaving) });
            }
            run(async { tokio::time::sleep(ELECTION_TIMEOUT / 40).await })?;
        }
    }

    /// Asks `members` in turn to remove `nodes` from the CIB. Returns `false` if all of them fail.
    fn remove_from_cib(&self, members: &[RemoteHost], nodes: &[String]) -> Result<bool> {
        let (fields, timeout) = (vec![("data_json", to_json(&nodes)?)], self.host().timeout());
        let mut failures = Vec::new();
        for peer in members {
            match run(send_request(peer, Request::RemoveNodesFromCib, &fields, timeout))? {
                Ok(_) => return Ok(true),
                Err(error) => failures.push(HostFailure::of_request(&peer.name, error)),
            }
        }
        failures
            .into_iter()
            .for_each(|failure| self.notify(HostProgress::CibRemovalFailed(failure)));
        self.notify(HostProgress::NodesLeftInCib { nodes: nodes.to_vec() });
        Ok(false)
    }

    /// Reads the cluster's keys from this host.
    fn cluster_keys(&self) -> Result<Vec<(FileKind, Vec<u8>)>, HostsError> {
        self.require_one_key()?;
        let paths = &self.host().paths;
        let files = [
            (FileKind::CorosyncAuthkey, paths.corosync_authkey()),
            (FileKind::PacemakerAuthkey, paths.pacemaker_authkey()),
        ];
        let read = |(kind, path)| match std::fs::read(&path) {
            Ok(content) => Ok((kind, content)),
            Err(source) => Err(HostsError::Read { path, source }),
        };
        files.into_iter().map(read).collect()
    }
}

/// Returns the steps that add a node. `on_members` are the steps on the existing nodes.
fn steps(request: &AddNodeRequest, on_members: Vec<HostStep>) -> Vec<HostStep> {
    let hosts = || vec![request.node.name.clone()];
    let mut steps =
        vec![HostStep::DestroyRemains { hosts: hosts() }, HostStep::CopyKeys { hosts: hosts() }];
    steps.extend(on_members);
    steps.push(HostStep::CopyConf { hosts: hosts() });
    steps.extend(request.enable.then(|| HostStep::Enable { hosts: hosts() }));
    steps.extend(request.start.then(|| HostStep::Start { hosts: hosts() }));
    steps
}
