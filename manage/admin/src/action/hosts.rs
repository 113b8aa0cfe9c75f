//! Performs and checks the actions that send requests to the pcsd of hosts.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use pcs::cluster::known_hosts::{DEFAULT_PORT, Destination};
use pcs::cluster::protocol::SUPERUSER;
use pcs::cluster::sbd_settings::{self, SbdRequest};
use pcs::cluster::setup::{NewNode, Setup};
use pcs::cluster::{config, members};

use super::error::ActionError;
use super::kinds::Action;
use crate::hosts::{
    AddNodeRequest, AuthRequest, EnableSbdRequest, Offline, RemoveNodesRequest, SetupRequest,
    StartRequest, StopRequest, node_names, peers,
};
use crate::plan::Nodes;
use crate::{Result, Session, syntax};

/// The time to wait for started nodes to join.
const JOIN_TIMEOUT: Duration = Duration::from_secs(5 * 60);

/// The time to wait for a new cluster to accept changes, and the interval between the checks.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(60);
const ELECTION_POLL: Duration = Duration::from_millis(100);

/// The addresses of the hosts that earlier actions of a plan would authenticate to, by host name.
pub(super) type PlannedHosts = BTreeMap<String, String>;

impl Session {
    /// Performs an action of the class `Hosts`.
    pub(super) fn operate_hosts(&mut self, action: &Action, force: bool) -> Result {
        self.require_cluster()?;
        let offline = offline(force);
        match action {
            Action::HostAuthenticate { host, address, password } => {
                self.authenticate(&AuthRequest {
                    hosts: [(host.clone(), vec![destination(host, address.as_deref())?])].into(),
                    user: SUPERUSER.to_owned(),
                    password: password.clone(),
                })
            }
            Action::ClusterSetup { name, nodes } => {
                if self.has_cluster(name, nodes) {
                    self.announce(format!("The cluster {name} exists already"));
                    self.enable_cluster(&Nodes::All)?;
                    self.start_cluster(&start_request(&[]))?;
                } else {
                    self.set_up_cluster(&setup_request(name, nodes, &PlannedHosts::new(), force))?;
                }
                self.await_election()
            }
            Action::NodeAdd { node, addresses, arbitrator } => {
                self.add_node(&add_request(node, addresses, *arbitrator, force))
            }
            Action::NodeRemove { node } => self
                .remove_nodes(&RemoveNodesRequest { nodes: vec![node.clone()], force, offline })
                .map(drop),
            Action::ClusterStart { nodes } => self.start_cluster(&start_request(nodes)).map(drop),
            Action::ClusterStop { nodes } => {
                self.stop_cluster(&StopRequest { target: target(nodes), force })
            }
            Action::ClusterEnable { nodes } => self.enable_cluster(&target(nodes)),
            Action::ClusterDisable { nodes } => self.disable_cluster(&target(nodes)),
            Action::ClusterSync {} => self.distribute_corosync_conf(offline).map(drop),
            Action::ClusterDestroy { name } => {
                self.require_name(name)?;
                self.destroy_cluster(&Nodes::All, force)
            }
            Action::SbdEnable { watchdog, devices } => {
                let settings = sbd_request(watchdog.as_ref(), devices);
                self.enable_sbd(&EnableSbdRequest {
                    settings,
                    force,
                    skips_watchdog_check: false,
                    offline,
                })
            }
            Action::SbdDisable {} => self.disable_sbd(offline),
            _ => unreachable!("only an action of the class `Hosts` is passed here"),
        }
    }

    /// In a dry run, makes the checks of an action of the class `Hosts` that change nothing. If the
    /// dry run has a CIB, also simulates the nodes that start or stop.
    pub(super) fn plan_hosts(
        &mut self,
        action: &Action,
        force: bool,
        planned: &mut PlannedHosts,
    ) -> Result {
        let has_cib = self.dry_run().is_some_and(|dry_run| dry_run.cib().is_some());
        match action {
            Action::HostAuthenticate { host, address, .. } => {
                planned.insert(host.clone(), destination(host, address.as_deref())?.addr);
                return Ok(());
            }
            Action::ClusterSetup { name, nodes } => {
                return self.plan_setup(name, nodes, force, planned);
            }
            // A CIB file has no hosts to check.
            _ if !self.is_live() => {}
            Action::NodeAdd { node, addresses, arbitrator } => {
                self.plan_new_node(&add_request(node, addresses, *arbitrator, force), planned)?;
            }
            Action::ClusterStart { nodes }
            | Action::ClusterEnable { nodes }
            | Action::ClusterDisable { nodes } => {
                self.require_tokens(nodes, planned)?;
            }
            Action::ClusterStop { nodes } => {
                self.require_tokens(nodes, planned)?;
                if !force && !nodes.is_empty() && planned.is_empty() {
                    self.require_quorum_without(nodes)?;
                }
            }
            Action::ClusterDestroy { name } => {
                self.require_name(name)?;
                self.require_tokens(&[], planned)?;
            }
            _ => {
                self.check_members(action, force, planned)?;
            }
        }
        match action {
            Action::NodeAdd { node, arbitrator, .. } if has_cib => {
                self.simulate_new_node(node, *arbitrator)
            }
            Action::ClusterStart { .. } | Action::ClusterStop { .. } if has_cib => {
                self.operate_hosts(action, force)
            }
            Action::ClusterDestroy { .. } if has_cib && self.is_live() => {
                self.operate_hosts(action, force)
            }
            _ => Ok(()),
        }
    }

    /// In a dry run, checks and simulates the removal of a node. Returns the members that do not
    /// respond.
    pub(super) fn plan_removal(
        &mut self,
        action: &Action,
        force: bool,
        planned: &PlannedHosts,
    ) -> Result<Vec<String>> {
        let skipped = self.check_members(action, force, planned)?;
        if self.dry_run().is_some_and(|dry_run| dry_run.cib().is_some()) {
            self.operate_hosts(action, force)?;
        }
        Ok(skipped)
    }

    /// Checks an action that needs all members of the cluster. Returns the members that `force`
    /// skips because they do not respond.
    fn check_members(
        &self,
        action: &Action,
        force: bool,
        planned: &PlannedHosts,
    ) -> Result<Vec<String>> {
        let conf = self.host().corosync_conf()?;
        match action {
            Action::NodeRemove { node } => {
                let (mut document, nodes) = (conf.document.clone(), std::slice::from_ref(node));
                if self.half_removed(nodes, &node_names(&conf)).is_empty() {
                    self.validate(|reports| members::remove_nodes(&mut document, nodes, reports))?;
                }
            }
            Action::SbdEnable { watchdog, devices } => {
                let (request, nodes) = (sbd_request(watchdog.as_ref(), devices), node_names(&conf));
                self.validate(|reports| sbd_settings::settings(&request, &nodes, force, reports))?;
            }
            _ => {}
        }
        if !planned.is_empty() {
            return self.require_tokens(&[], planned).map(|()| Vec::new());
        }
        let members = self.host().cluster_peers()?;
        let mut skipped: Vec<String> = members.iter().map(|peer| peer.name.clone()).collect();
        let reached = self.reachable(members, offline(force))?;
        skipped.retain(|name| reached.iter().all(|peer| peer.name != *name));
        if let (Action::NodeRemove { node }, false) = (action, force) {
            self.require_quorum_without(std::slice::from_ref(node))?;
            let (leaving, staying): (Vec<_>, Vec<_>) =
                reached.into_iter().partition(|peer| peer.name == *node);
            self.require_other_copy(&staying, &leaving)?;
        }
        Ok(skipped)
    }

    fn plan_setup(
        &mut self,
        name: &str,
        nodes: &[String],
        force: bool,
        planned: &PlannedHosts,
    ) -> Result {
        let request = setup_request(name, nodes, planned, force);
        if nodes.iter().any(|node| planned.contains_key(node)) || !self.is_live() {
            self.new_conf(&request, &self.host().known_hosts()?)?;
            return self.require_tokens(nodes, planned);
        }
        self.set_up_cluster(&request).map(drop)
    }

    fn plan_new_node(&mut self, request: &AddNodeRequest, planned: &PlannedHosts) -> Result {
        let Some(address) = planned.get(&request.node.name) else {
            return self.add_node(request);
        };
        let (mut conf, mut node) = (self.host().corosync_conf()?.document, request.node.clone());
        if node.addresses.is_empty() {
            node.addresses.push(address.clone());
        }
        self.validate(|reports| request.add_to(&mut conf, &node, reports))?;
        let mut members = node_names(&self.host().corosync_conf()?);
        members.retain(|name| !planned.contains_key(name));
        self.reachable(peers(&self.host().known_hosts()?, &members)?, request.offline)?;
        Ok(())
    }

    /// Fails unless this host has or will get a token for the nodes, or for all if there are none.
    fn require_tokens(&self, nodes: &[String], planned: &PlannedHosts) -> Result {
        let mut nodes = if nodes.is_empty() {
            node_names(&self.host().corosync_conf()?)
        } else {
            nodes.to_vec()
        };
        nodes.retain(|node| !planned.contains_key(node));
        peers(&self.host().known_hosts()?, &nodes)?;
        Ok(())
    }

    fn require_name(&self, name: &str) -> Result {
        let actual = config::view(&self.host().corosync_conf()?.document).cluster_name;
        if actual == name {
            return Ok(());
        }
        Err(ActionError::field("name", format!("This cluster is called '{actual}', not '{name}'."))
            .into())
    }

    /// Waits a limited time until the new cluster accepts changes, if this host is one of its nodes.
    fn await_election(&mut self) -> Result {
        self.disconnect();
        self.invalidate_cache();
        let begin = Instant::now();
        while self.is_running()? && begin.elapsed() < ELECTION_TIMEOUT {
            let cluster = self.cluster()?;
            if cluster.info()?.dc_has_log {
                break;
            }
            cluster.pause(ELECTION_POLL);
            self.disconnect();
        }
        Ok(())
    }
}

/// A forced change skips the hosts that do not respond.
fn offline(force: bool) -> Offline {
    if force { Offline::Skip } else { Offline::Refuse }
}

fn target(nodes: &[String]) -> Nodes {
    if nodes.is_empty() { Nodes::All } else { Nodes::Named(nodes.to_vec()) }
}

fn destination(host: &str, address: Option<&str>) -> Result<Destination, ActionError> {
    match address {
        Some(text) => {
            syntax::destination(text).map_err(|error| ActionError::field("address", error))
        }
        None => Ok(Destination { addr: host.to_owned(), port: DEFAULT_PORT }),
    }
}

fn start_request(nodes: &[String]) -> StartRequest {
    StartRequest { target: target(nodes), wait: Some(JOIN_TIMEOUT) }
}

fn setup_request(
    name: &str,
    nodes: &[String],
    planned: &PlannedHosts,
    force: bool,
) -> SetupRequest {
    let node = |name: &String| NewNode {
        name: name.clone(),
        addresses: Vec::from_iter(planned.get(name).cloned()),
    };
    let setup = Setup {
        name: name.to_owned(),
        nodes: nodes.iter().map(node).collect(),
        ..Setup::default()
    };
    SetupRequest {
        setup,
        force,
        enable: true,
        start: true,
        wait: Some(JOIN_TIMEOUT),
        ..SetupRequest::default()
    }
}

fn add_request(node: &str, addresses: &[String], arbitrator: bool, force: bool) -> AddNodeRequest {
    AddNodeRequest {
        node: NewNode { name: node.to_owned(), addresses: addresses.to_vec() },
        arbitrator,
        force,
        offline: offline(force),
        enable: true,
        start: true,
        wait: Some(JOIN_TIMEOUT),
        ..AddNodeRequest::default()
    }
}

fn sbd_request(watchdog: Option<&String>, devices: &[String]) -> SbdRequest {
    let mut request = SbdRequest::default();
    *request.watchdogs.entry(None) = watchdog.cloned();
    *request.disks.entry(None) = devices.to_vec();
    request
}
