//! Changes corosync.conf and distributes it to the nodes.

use std::path::PathBuf;

use client::replace::rewrite;
use corosync_conf::Document;
use pcs::cluster::protocol::Request;
use pcs::cluster::{config, members};
use pcs::{Outcome, Report};

use super::requests::{flag, names};
use super::{
    Fields, HostAction, HostFailure, HostProgress, HostsError, Offline, OfflineChange, RemoteHost,
    peers,
};
use crate::plan::{FileChanges, HostStep};
use crate::{Result, Session};

/// The result of an edit of corosync.conf. In a dry run it tells what would be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfChange {
    /// The edit changed nothing, so nothing was written.
    Unchanged,
    /// The file of [`ConfFile::Detached`](crate::ConfFile::Detached) was written.
    Written(PathBuf),
    /// These nodes have the new file.
    Distributed(Vec<String>),
}

impl Session {
    /// Runs an edit from the `pcs` crate on corosync.conf, and makes all nodes load the result.
    pub(crate) fn change_corosync_conf(
        &mut self,
        offline: Offline,
        edit: impl FnOnce(&mut Document, &mut Vec<Report>) -> Outcome<()>,
    ) -> Result<ConfChange> {
        let before = self.host().corosync_conf()?.document;
        let mut after = before.clone();
        self.validate(|reports| edit(&mut after, reports))?;
        if after.to_string() == before.to_string() {
            self.plan_on_hosts(Vec::new);
            return Ok(ConfChange::Unchanged);
        }
        if self.host().conf_file.is_detached() {
            self.write_detached(&before.to_string(), &after)?;
            return Ok(ConfChange::Written(self.host().corosync_conf_path()));
        }
        let nodes: Vec<String> = config::view(&after).nodes.into_iter().map(|n| n.name).collect();
        // Check that all nodes are reachable before changing any, because nodes with different
        // copies of corosync.conf are worse than no update.
        let peers = self.reachable(peers(&self.host().known_hosts()?, &nodes)?, offline)?;
        self.warn_of_raised_token(&before, &after);
        if !self.plan_on_hosts(|| update_steps(&peers, &before, &after)) {
            self.update_conf(&peers, &mut after)?;
        }
        Ok(ConfChange::Distributed(names(&peers)))
    }

    /// Runs an edit of the links like [`Self::change_corosync_conf`]. Without `force`, it fails if
    /// it changes the addresses that existing lockspaces use, or all links that work.
    pub(crate) fn change_links(
        &mut self,
        force: bool,
        offline: Offline,
        edit: impl Fn(&mut Document, &mut Vec<Report>) -> Outcome<()>,
    ) -> Result<ConfChange> {
        let before = self.host().corosync_conf()?.document;
        let mut after = before.clone();
        // An invalid edit is reported below.
        let is_valid = edit(&mut after, &mut Vec::new()).is_ok();
        if is_valid && !force && !self.host().conf_file.is_detached() {
            self.require_first_link_kept(&before, &after)?;
            self.require_working_link(&before, &after)?;
        }
        self.change_corosync_conf(offline, edit)
    }

    /// Copies this host's corosync.conf to all nodes, without making them reload it. Returns the
    /// nodes that received it.
    pub(crate) fn distribute_corosync_conf(&self, offline: Offline) -> Result<Vec<String>> {
        let host = self.host();
        let fields = vec![("corosync_conf", host.corosync_conf()?.document.to_string())];
        let peers = self.reachable(host.cluster_peers()?, offline)?;
        self.run_action(&peers, HostAction::CopyConf, |_| fields.clone(), host.timeout())?;
        Ok(names(&peers))
    }

    /// Makes all members reload corosync.conf, and returns the message of this node's daemon.
    pub(crate) fn reload_corosync_conf(&mut self) -> Result<String> {
        self.require_real_run()?;
        self.refuse_remote_names_in_conf()?;
        let host = self.host();
        let message =
            host.request_local(Request::ReloadCorosyncConf, &flag("all"), host.timeout())?;
        if message.is_empty() { Err(HostsError::NothingToReload.into()) } else { Ok(message) }
    }

    /// Renames the stopped cluster.
    pub(crate) fn rename_cluster(
        &mut self,
        name: &str,
        force: bool,
        offline: Offline,
    ) -> Result<ConfChange> {
        self.require_stopped(OfflineChange::RenameCluster)?;
        if !force && !self.host().conf_file.is_detached() {
            self.require_name_unused()?;
        }
        // The quorum device accepts only a certificate with the cluster's name. An invalid name is
        // reported below.
        let mut renamed = self.host().corosync_conf()?.document;
        let is_valid = config::rename(&mut renamed, name, force, &mut Vec::new()).is_ok();
        if is_valid && !self.is_dry_run() && !self.host().conf_file.is_detached() {
            self.renew_device_certificates(&renamed, offline)?;
        }
        self.change_corosync_conf(offline, |conf, reports| {
            config::rename(conf, name, force, reports)
        })
    }

    /// Renames a node in the corosync.conf of the stopped cluster.
    pub(crate) fn rename_corosync_node(&self, old: &str, new: &str, offline: Offline) -> Result {
        self.require_stopped(OfflineChange::RenameNode)?;
        // Contact the hosts before renaming, because their tokens are stored under the old names.
        let peers = self.reachable(self.host().cluster_peers()?, offline)?;
        let mut conf = self.host().corosync_conf()?.document;
        self.validate(|reports| members::rename_node(&mut conf, old, new, reports))?;
        Ok(self.update_conf(&peers, &mut conf)?)
    }

    /// In a dry run, records `steps` as the changes that would be made on hosts, and returns
    /// `true`. Otherwise returns `false`.
    pub(super) fn plan_on_hosts(&mut self, steps: impl FnOnce() -> Vec<HostStep>) -> bool {
        self.dry_run().map(|dry_run| dry_run.record_host_steps(steps())).is_some()
    }

    /// Writes a standalone corosync.conf that belongs to no cluster. `before` is its previous text,
    /// which a dry run uses to show the changes.
    pub(super) fn write_detached(
        &mut self,
        before: &str,
        conf: &Document,
    ) -> Result<(), HostsError> {
        let (path, text) = (self.host().corosync_conf_path(), conf.to_string());
        let changes = || FileChanges::between(before, &text);
        if self
            .plan_on_hosts(|| vec![HostStep::WriteFile { path: path.clone(), changes: changes() }])
        {
            return Ok(());
        }
        rewrite(&path, text.as_bytes()).map_err(|source| HostsError::WriteDetached { path, source })
    }

    /// Fails if one of `peers` has a later version of corosync.conf than `conf`, for example because
    /// this host was off during a change. An edit here would undo that change.
    pub(super) fn require_newest_conf(
        &self,
        peers: &[RemoteHost],
        conf: &Document,
    ) -> Result<(), HostsError> {
        let version = |text: &str| {
            corosync_conf::load(text, "corosync.conf").ok().map(|conf| conf.totem.config_version)
        };
        let (host, request) = (self.host(), Request::GetCorosyncConf);
        let Some(own) = version(&conf.to_string()) else { return Ok(()) };
        for (node, text) in host.request_all(peers, request, &Fields::new(), host.timeout())? {
            if text.is_ok_and(|text| version(&text) > Some(own)) {
                return Err(HostsError::OutdatedConf { node });
            }
        }
        Ok(())
    }

    /// Increments the version of corosync.conf, sends the file to `peers` and makes them reload it.
    pub(super) fn update_conf(
        &self,
        peers: &[RemoteHost],
        conf: &mut Document,
    ) -> Result<(), HostsError> {
        self.require_newest_conf(peers, conf)?;
        raise_version(conf);
        let text = conf.to_string();
        // Validate the file here, instead of letting each node reject it.
        corosync_conf::load(&text, "the new corosync.conf")?;
        self.notify(HostProgress::SendingConf);
        let (fields, timeout) = (vec![("corosync_conf", text)], self.host().timeout());
        self.run_action(peers, HostAction::UpdateConf, |_| fields.clone(), timeout)?;
        let reload = Request::ReloadCorosyncConf;
        for (host, response) in self.host().request_all(peers, reload, &Fields::new(), timeout)? {
            match response {
                // An empty response means that the cluster does not run on this host, so nothing
                // was reloaded.
                Ok(message) if message.is_empty() => {}
                Ok(message) => self.notify(HostProgress::Reloaded { host, message }),
                Err(error) => {
                    self.notify(HostProgress::Ignored(HostFailure::of_request(&host, error)));
                }
            }
        }
        Ok(())
    }
}

/// Returns the steps that [`Session::update_conf`] takes.
pub(super) fn update_steps(
    peers: &[RemoteHost],
    before: &Document,
    after: &Document,
) -> Vec<HostStep> {
    let changes = FileChanges::between(&before.to_string(), &after.to_string());
    vec![
        HostStep::WriteConf { hosts: names(peers), changes },
        HostStep::ReloadConf { hosts: names(peers) },
    ]
}

/// Increments `config_version`, by which nodes recognize the newer file.
fn raise_version(conf: &mut Document) {
    let totem = conf.section_mut("totem");
    let version = totem.get("config_version").and_then(|text| text.parse().ok()).unwrap_or(0_u64);
    totem.set("config_version", (version + 1).to_string());
}
