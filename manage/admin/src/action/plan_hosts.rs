//! Checks the actions on hosts in a dry run, and simulates them where that is possible.

use std::collections::BTreeMap;

use action::{Action, ClusterDisable, ClusterEnable, ClusterSetup, ClusterStart};
use pcs::cluster::{members, sbd_settings};

use super::hosts::{add_request, auth_request, setup_request};
use super::perform::Modifiers;
use crate::hosts::{AddNodeRequest, node_names, peers};
use crate::{Result, Session};

/// The addresses of the hosts that earlier actions of a plan would authenticate to, by host name.
pub(super) type PlannedHosts = BTreeMap<String, String>;

impl Session {
    /// In a dry run, makes the checks of an action of the class `Hosts` that change nothing. If the
    /// dry run has a CIB, also simulates the nodes that start or stop.
    pub(super) fn plan_hosts(
        &mut self,
        action: &Action,
        modifiers: &Modifiers,
        planned: &mut PlannedHosts,
    ) -> Result {
        let has_cib = self.dry_run().is_some_and(|dry_run| dry_run.cib().is_some());
        match action {
            Action::HostAuthenticate(auth) => {
                let hosts = auth_request(auth)?.hosts.into_iter();
                planned.extend(
                    hosts.filter_map(|(name, all)| Some((name, all.into_iter().next()?.addr))),
                );
                return Ok(());
            }
            Action::ClusterSetup(setup) => return self.plan_setup(setup, modifiers, planned),
            // A CIB file has no hosts to check.
            _ if !self.is_live() => {}
            Action::NodeAdd(add) => self.plan_new_node(&add_request(add, modifiers), planned)?,
            Action::ClusterStart(ClusterStart { nodes, .. })
            | Action::ClusterEnable(ClusterEnable { nodes, .. })
            | Action::ClusterDisable(ClusterDisable { nodes, .. }) => {
                self.require_tokens(nodes, planned)?
            }
            Action::ClusterStop(stop) => {
                self.require_tokens(&stop.nodes, planned)?;
                if !modifiers.force && !stop.nodes.is_empty() && planned.is_empty() {
                    self.require_quorum_without(&stop.nodes)?;
                }
            }
            Action::ClusterDestroy(destroy) => {
                self.require_name(&destroy.name)?;
                self.require_tokens(&[], planned)?;
            }
            Action::ClusterSync(_)
            | Action::ClusterReload(_)
            | Action::NodeRemove(_)
            | Action::NodeRenameInCorosync(_)
            | Action::SbdEnable(_)
            | Action::SbdDisable(_) => drop(self.check_members(action, modifiers, planned)?),
            // The remaining actions change corosync.conf. Their dry run needs the tokens now.
            _ if planned.is_empty() => drop(self.perform(action, modifiers)?),
            _ => {
                self.check_conf_edit(action, modifiers.force)?;
                self.require_tokens(&[], planned)?;
            }
        }
        match action {
            Action::NodeAdd(add) if has_cib && !add.no_start => {
                self.simulate_new_node(&add.node, add.arbitrator)
            }
            Action::ClusterStart(_) | Action::ClusterStop(_) if has_cib => {
                self.perform(action, modifiers).map(drop)
            }
            Action::ClusterDestroy(_) if has_cib && self.is_live() => {
                self.perform(action, modifiers).map(drop)
            }
            _ => Ok(()),
        }
    }

    /// In a dry run, checks and simulates the removal of nodes. Returns the members that do not
    /// respond.
    pub(super) fn plan_removal(
        &mut self,
        action: &Action,
        modifiers: &Modifiers,
        planned: &PlannedHosts,
    ) -> Result<Vec<String>> {
        let skipped = self.check_members(action, modifiers, planned)?;
        if self.dry_run().is_some_and(|dry_run| dry_run.cib().is_some()) {
            self.perform(action, modifiers)?;
        }
        Ok(skipped)
    }

    /// Checks an action that needs all members of the cluster. Returns the members that are skipped
    /// because they do not respond.
    fn check_members(
        &self,
        action: &Action,
        modifiers: &Modifiers,
        planned: &PlannedHosts,
    ) -> Result<Vec<String>> {
        let conf = self.host().corosync_conf()?;
        let (mut document, nodes) = (conf.document.clone(), node_names(&conf));
        match action {
            Action::NodeRemove(remove) => {
                let half_removed = self.half_removed(&remove.node, &nodes);
                let mut listed = remove.node.to_vec();
                listed.retain(|node| !half_removed.contains(node));
                if !listed.is_empty() {
                    self.validate(|reports| {
                        members::remove_nodes(&mut document, &listed, reports)
                    })?;
                }
            }
            Action::NodeRenameInCorosync(rename) => {
                self.validate(|reports| {
                    members::rename_node(&mut document, &rename.node, &rename.new_name, reports)
                })?;
            }
            Action::SbdEnable(enable) => {
                self.validate(|reports| {
                    sbd_settings::settings(&enable.settings(), &nodes, modifiers.force, reports)
                })?;
            }
            _ => {}
        }
        if !planned.is_empty() {
            return self.require_tokens(&[], planned).map(|()| Vec::new());
        }
        let members = self.host().cluster_peers()?;
        let mut skipped: Vec<String> = members.iter().map(|peer| peer.name.clone()).collect();
        let reached = self.reachable(members, modifiers.offline)?;
        skipped.retain(|name| reached.iter().all(|peer| peer.name != *name));
        if let (Action::NodeRemove(remove), false) = (action, modifiers.force) {
            self.require_quorum_without(&remove.node)?;
            let (leaving, staying): (Vec<_>, Vec<_>) =
                reached.into_iter().partition(|peer| remove.node.contains(&peer.name));
            self.require_other_copy(&staying, &leaving)?;
        }
        Ok(skipped)
    }

    fn plan_setup(
        &mut self,
        setup: &ClusterSetup,
        modifiers: &Modifiers,
        planned: &PlannedHosts,
    ) -> Result {
        let mut request = setup_request(setup, modifiers);
        for node in request.setup.nodes.iter_mut().filter(|node| node.addresses.is_empty()) {
            node.addresses.extend(planned.get(&node.name).cloned());
        }
        if setup.nodes.iter().any(|node| planned.contains_key(node)) || !self.is_live() {
            self.new_conf(&request, &self.host().known_hosts()?)?;
            return self.require_tokens(&setup.nodes, planned);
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
    pub(super) fn require_tokens(&self, nodes: &[String], planned: &PlannedHosts) -> Result {
        let mut nodes = if nodes.is_empty() {
            node_names(&self.host().corosync_conf()?)
        } else {
            nodes.to_vec()
        };
        nodes.retain(|node| !planned.contains_key(node));
        peers(&self.host().known_hosts()?, &nodes)?;
        Ok(())
    }
}
