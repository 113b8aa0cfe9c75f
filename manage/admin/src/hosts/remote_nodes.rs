//! Sets up and takes down the hosts of remote nodes and guest nodes, and creates their key.

use std::io::ErrorKind;
use std::time::{Duration, Instant};

use cib::Element;
use model::NodeName;
use pcs::cluster::protocol::{FileKind, Request};
use pcs::cluster::service::{Service, ServiceAction};
use pcs::cluster::setup::NewNode;
use pengine::NameConflict;
use pengine::status::ResourceStatus;
use status::remote_nodes::RemoteState;

use super::random::new_key;
use super::requests::names;
use super::{HostProgress, HostsError, Offline, RemoteHost, peers};
use crate::action::Modifiers;
use crate::status::StatusRequest;
use crate::{DEFAULT_WAIT_TIMEOUT, Error, Progress, Result, Session};

/// The interval at which a removal checks whether its node is lost.
const LOSS_INTERVAL: Duration = Duration::from_secs(1);

/// The time to wait for the report that a connection is closed, and the interval between the checks.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);
const CLOSE_POLL: Duration = Duration::from_millis(50);

impl Session {
    /// Adds the remote or guest node `name` with the edit `add`, which gets its default address. In
    /// a running cluster, also sets up its host.
    pub(crate) fn add_remote_node(
        &mut self,
        name: &str,
        modifiers: &Modifiers,
        add: impl Fn(&mut pcs::Environment<'_>, &str) -> pcs::Outcome,
    ) -> Result {
        let hosts = match self.is_live() {
            true => self.hosts_of_remote_nodes(&[name.to_owned()], modifiers.offline)?,
            false => Vec::new(),
        };
        // A user without access to the known hosts can still plan the change, or make it in a file.
        let known = self.is_live().then(|| self.host().known_hosts().ok()).flatten();
        let address = known.as_ref().and_then(|known| known.address(name)).unwrap_or(name);
        let add = |env: &mut pcs::Environment<'_>| add(env, address);
        if hosts.is_empty() {
            return self.change(add);
        }
        let key = self.prepare_remote_hosts(&hosts, modifiers.offline, modifiers.force, add)?;
        self.change(add)?;
        self.start_remote_hosts(&hosts, key)
    }

    /// Removes the remote or guest nodes that `matching` finds with the edit `remove`. In a running
    /// cluster, first moves their resources away, and afterwards stops their executors.
    pub(crate) fn remove_remote_nodes(
        &mut self,
        matching: impl Fn(&Element) -> Vec<String>,
        &Modifiers { force, offline, wait }: &Modifiers,
        remove: impl Fn(&mut pcs::Environment<'_>) -> pcs::Outcome,
    ) -> Result {
        if self.is_live() && force {
            let nodes = matching(&self.configuration()?);
            self.warn_of_maintenance(&nodes)?;
        } else if self.is_live() && self.is_dry_run() {
            let nodes = matching(&self.configuration()?);
            self.check_remote_removal(&nodes)?;
        }
        if !self.is_live() || self.is_dry_run() {
            self.change(remove)?;
            return wait.map_or(Ok(()), |timeout| self.wait(timeout));
        }
        let cib = self.cib()?;
        let mut nodes = matching(&cib);
        if !force
            && let Some(name) =
                pengine::hidden_remote_nodes(&cib).find(|name| nodes.iter().any(|one| one == name))
        {
            let member = pengine::cluster_node_named(&cib, name).unwrap_or(name).to_owned();
            return Err(HostsError::RemoteNodeHidden { node: name.to_owned(), member }.into());
        }
        let is_member =
            |name: &mut String| NameConflict::all(&cib).any(|one| one.name.as_str() == name);
        for host in nodes.extract_if(.., is_member) {
            self.notify(HostProgress::RemoteHostIsMember { host });
        }
        if !force {
            self.check_remote_removal(&nodes)?;
        }
        let mut hosts = self.hosts_of_remote_nodes(&nodes, offline)?;
        // A name that matches several nodes is refused below, and must not empty any of them.
        if !force && nodes.len() == 1 {
            self.empty_remote_nodes(&nodes)?;
        }
        // The executor must run until the cluster has stopped the node's resources. If there is
        // none, the cluster may still try to connect, which lasts until the timeout of that start.
        let must_wait = !hosts.is_empty() || self.uses_remote_nodes(&nodes)?;
        self.change(remove)?;
        if must_wait {
            self.report_step(Progress::Action(
                "Waiting for the cluster to close the connection...".to_owned(),
            ));
        }
        match wait {
            Some(timeout) => self.wait(timeout)?,
            None if must_wait => self.wait_for_removed_nodes(&nodes)?,
            None => {}
        }
        if must_wait {
            let connected = self.report_removed_nodes(&nodes)?;
            // The end of an executor that is in use would count as a failure of its node.
            hosts.retain(|host| !connected.contains(&host.name));
        }
        if hosts.is_empty() { Ok(()) } else { self.stop_remote_hosts(&hosts) }
    }

    /// Warns that the removal of the remote nodes `names` ends their maintenance mode.
    fn warn_of_maintenance(&mut self, names: &[String]) -> Result {
        let status = self.state(&StatusRequest::default())?.snapshot.status;
        let nodes = status.nodes.iter().filter(|node| names.contains(&node.name));
        // Nothing is stopped while the whole cluster is in maintenance mode.
        for node in nodes.filter(|node| node.maintenance && !status.maintenance) {
            let resources = unmanaged_on(&status.resources, &node.name);
            if !resources.is_empty() {
                self.warn(Progress::Action(format!(
                    "Warning: the maintenance mode of '{}' ends with its removal, so the cluster \
                     stops {} there",
                    node.name,
                    pcs::text::quoted(&resources)
                )));
            }
        }
        Ok(())
    }

    /// Warns of each of the removed remote nodes `names` that may still run resources. Returns those
    /// that are still connected, as they are in maintenance mode.
    fn report_removed_nodes(&mut self, names: &[String]) -> Result<Vec<String>> {
        // A router reports the end of a connection a moment after the result of its stop.
        let deadline = Instant::now() + CLOSE_TIMEOUT;
        let (info, connected) = loop {
            self.invalidate_cache();
            let info = self.cluster()?.info()?;
            let open = info.remote_nodes.iter().filter(|one| one.is_connected);
            let connected: Vec<String> =
                open.map(|one| one.name.clone()).filter(|name| names.contains(name)).collect();
            if connected.is_empty() || Instant::now() >= deadline {
                break (info, connected);
            }
            self.cluster()?.pause(CLOSE_POLL);
        };
        for node in names.iter().cloned() {
            if connected.contains(&node) {
                self.notify(HostProgress::RemovedNodeInUse { node });
            } else if info.is_remote_lost(&node) {
                self.notify(HostProgress::RemovedNodeLost { node });
            }
        }
        Ok(connected)
    }

    /// Returns those hosts of remote nodes that respond. A dry run returns none.
    ///
    /// # Errors
    /// Fails for a host that is not authenticated or does not respond, unless `offline` skips it.
    fn hosts_of_remote_nodes(&self, nodes: &[String], offline: Offline) -> Result<Vec<RemoteHost>> {
        if self.is_dry_run() {
            return Ok(Vec::new());
        }
        let known = self.host().known_hosts()?;
        let (mut found, unknown): (Vec<String>, Vec<String>) =
            nodes.iter().cloned().partition(|name| known.known_hosts.contains_key(name));
        if offline == Offline::Refuse {
            found.extend(unknown);
        } else if !unknown.is_empty() {
            self.notify(HostProgress::RemoteHostsUnknown { hosts: unknown });
        }
        Ok(self.reachable(peers(&known, &found)?, offline)?)
    }

    /// Checks that `hosts` belong to no cluster, unless `force` is set, and that the cluster accepts
    /// the edit `add`. Returns the key for them. If the cluster has no key for remote nodes, all its
    /// nodes get a new one.
    fn prepare_remote_hosts(
        &mut self,
        hosts: &[RemoteHost],
        offline: Offline,
        force: bool,
        add: impl FnOnce(&mut pcs::Environment<'_>) -> pcs::Outcome,
    ) -> Result<Vec<u8>> {
        // Report first what `force` cannot override.
        self.check_change(add)?;
        self.check_new_hosts(hosts, force)?;
        let path = self.host().paths.pacemaker_authkey();
        match std::fs::read(&path) {
            Ok(key) => Ok(key),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                // Other nodes may have a key that is in use, which a new one must not replace.
                if !pengine::remote_nodes(&self.configuration()?).is_empty() {
                    return Err(HostsError::RemoteKeyMissing { path }.into());
                }
                self.create_remote_key(offline)
            }
            Err(source) => Err(HostsError::Read { path, source }.into()),
        }
    }

    fn create_remote_key(&self, offline: Offline) -> Result<Vec<u8>> {
        let members = self.reachable(self.host().cluster_peers()?, offline)?;
        let key = new_key()?;
        self.write_files(&members, &[(FileKind::PacemakerAuthkey, key.clone())])?;
        Ok(key)
    }

    /// Gives all nodes a key if a change adds replicas of a bundle that need one, and this node has
    /// none. Warns if that is not possible.
    pub(crate) fn provide_key_for_bundles(&self, before: &Element, after: &Element) {
        let added = bundles_with_primitive(after).count() > bundles_with_primitive(before).count();
        if !added || !matches!(self.host().paths.pacemaker_authkey().try_exists(), Ok(false)) {
            return;
        }
        // Other nodes may have a key that is in use, which a new one must not replace.
        let is_unused = pengine::remote_nodes(before).is_empty();
        if !is_unused || self.create_remote_key(Offline::Refuse).is_err() {
            self.notify(HostProgress::BundleKeyMissing);
        }
    }

    /// Gives `hosts` the key, and enables and starts their executor.
    fn start_remote_hosts(&self, hosts: &[RemoteHost], key: Vec<u8>) -> Result {
        self.write_files(hosts, &[(FileKind::PacemakerAuthkey, key)])?;
        self.control_executors(hosts, [ServiceAction::Enable, ServiceAction::Start])
    }

    /// Moves all resources off the remote nodes `names`, which are left in standby.
    ///
    /// The nodes are still configured meanwhile, so they are fenced if they fail.
    fn empty_remote_nodes(&mut self, names: &[String]) -> Result {
        let busy = self.check_remote_removal(names)?;
        if busy.is_empty() {
            return Ok(());
        }
        self.report_step(Progress::EmptyingNodes { nodes: busy.clone() });
        self.change(|env| pcs::node::set_attribute(env, &busy, "standby", "on"))?;
        self.wait(DEFAULT_WAIT_TIMEOUT)?;
        match self.check_remote_removal(names)?.into_iter().next() {
            Some(node) => Err(HostsError::RemoteNodeBusy { node }.into()),
            None => Ok(()),
        }
    }

    /// Returns those of the remote nodes `names` that run resources. Fails if the cluster cannot
    /// stop them.
    fn check_remote_removal(&mut self, names: &[String]) -> Result<Vec<String>> {
        let mut busy = Vec::new();
        let state = self.state(&StatusRequest::default())?;
        for node in state.remote_nodes().into_iter().filter(|node| names.contains(&node.name)) {
            let is_lost = matches!(node.state, RemoteState::Awaited | RemoteState::Unclean);
            if is_lost {
                return Err(HostsError::RemoteNodeLost { node: node.name }.into());
            }
            let resources = unmanaged_on(&state.snapshot.status.resources, &node.name);
            if !resources.is_empty() {
                return Err(HostsError::RemoteNodeUnmanaged { node: node.name, resources }.into());
            }
            busy.extend((!node.running.is_empty()).then_some(node.name));
        }
        Ok(busy)
    }

    /// Returns `true` if one of the remote nodes `names` is connected, or may run resources.
    fn uses_remote_nodes(&mut self, names: &[String]) -> Result<bool> {
        use RemoteState::{Awaited, Leaving, Online, Unclean};
        let nodes = self.state(&StatusRequest::default())?.remote_nodes();
        Ok(nodes.iter().filter(|node| names.contains(&node.name)).any(|node| {
            matches!(node.state, Online | Leaving | Awaited | Unclean) || !node.running.is_empty()
        }))
    }

    /// Waits until the cluster has stopped the resources of the removed remote nodes `names`.
    ///
    /// Returns early if a node is lost. The cluster would not become idle before that node is
    /// confirmed off.
    fn wait_for_removed_nodes(&mut self, names: &[String]) -> Result {
        let mut remaining = DEFAULT_WAIT_TIMEOUT;
        loop {
            let is_idle = self.cluster()?.wait_idle(LOSS_INTERVAL)?;
            self.invalidate_cache();
            let info = self.cluster()?.info()?;
            if is_idle || names.iter().any(|name| info.is_remote_lost(name)) {
                return Ok(());
            }
            remaining = remaining.checked_sub(LOSS_INTERVAL).ok_or(Error::Timeout)?;
        }
    }

    /// Fails if a remote, guest or bundle node has the name or an address of a new cluster node.
    pub(super) fn refuse_remote_name(&mut self, node: &NewNode) -> Result {
        if !self.is_running()? {
            return Ok(());
        }
        let cib = self.configuration()?;
        let mut taken = pcs::remote::addresses(&cib);
        taken.extend(pengine::remote_nodes(&cib).keys().map(ToString::to_string));
        let is_taken = |text: &&String| taken.iter().any(|one| one.eq_ignore_ascii_case(text));
        match node.addresses.iter().chain([&node.name]).find(is_taken) {
            Some(name) => Err(HostsError::IsRemoteNode { name: name.clone() }.into()),
            None => Ok(()),
        }
    }

    /// Fails if this host's corosync.conf gives a cluster node the name of a remote, guest or bundle
    /// node. Whatever cannot be read is left for the reload to report.
    pub(super) fn refuse_remote_names_in_conf(&mut self) -> Result {
        let (Ok(conf), Ok(cib)) = (self.host().corosync_conf(), self.configuration()) else {
            return Ok(());
        };
        let members = client::hosts::node_names(&conf);
        let is_member =
            |name: &NodeName| members.iter().any(|one| one.eq_ignore_ascii_case(name.as_str()));
        match pengine::remote_nodes(&cib).into_keys().find(is_member) {
            Some(name) => Err(HostsError::IsRemoteNode { name: name.to_string() }.into()),
            None => Ok(()),
        }
    }

    /// Returns the cluster nodes whose name a remote node also has, if the cluster runs.
    pub(super) fn names_shared_with_remote_nodes(&mut self) -> Vec<String> {
        let Ok(cib) = self.cib() else { return Vec::new() };
        let configured = NameConflict::all(&cib).map(|conflict| conflict.name.to_string());
        let names = pengine::hidden_remote_nodes(&cib).map(str::to_owned).chain(configured);
        names
            .filter_map(|name| pengine::cluster_node_named(&cib, &name).map(str::to_owned))
            .collect()
    }

    /// Stops and disables the executor of `hosts`, and removes their key.
    fn stop_remote_hosts(&self, hosts: &[RemoteHost]) -> Result {
        self.control_executors(hosts, [ServiceAction::Disable, ServiceAction::Stop])?;
        Ok(self.remove_file(hosts, FileKind::PacemakerAuthkey)?)
    }

    fn control_executors(&self, hosts: &[RemoteHost], actions: [ServiceAction; 2]) -> Result {
        for action in actions {
            self.notify(HostProgress::ControllingRemote { action, hosts: names(hosts) });
            let fields =
                vec![("service", Service::Remote.to_string()), ("action", action.to_string())];
            let failures = self.send_quietly(hosts, Request::ControlService, &fields)?;
            if !failures.is_empty() {
                return Err(HostsError::Requests(failures).into());
            }
        }
        Ok(())
    }
}

/// Returns the unmanaged primitives that are active on `node`.
fn unmanaged_on(resources: &[ResourceStatus], node: &str) -> Vec<String> {
    let within = |one: &ResourceStatus| {
        let stays = !one.managed && one.children.is_empty() && one.nodes.iter().any(|n| n == node);
        if stays { vec![one.id.clone()] } else { unmanaged_on(&one.children, node) }
    };
    resources.iter().flat_map(within).collect()
}

fn bundles_with_primitive(cib: &Element) -> impl Iterator<Item = &Element> {
    let all = cib.at(&["configuration", "resources"]).into_iter().flat_map(Element::children);
    all.filter(|one| one.name() == "bundle" && one.child("primitive").is_some())
}
