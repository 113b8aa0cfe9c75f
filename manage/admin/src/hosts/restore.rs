//! Restores a cluster from the files of a backup.

use pcs::cluster::protocol::{FileKind, Request};

use super::requests::flag;
use super::{DeviceCredentials, Fields, HostsError, LOCAL_TIMEOUT, node_names, peers};
use crate::{Result, Session};

/// A request to replace the files of stopped nodes.
#[derive(Clone)]
pub struct RestoreRequest {
    pub nodes: Vec<String>,
    /// The keys, and the settings of pcsd.
    pub files: Vec<(FileKind, Vec<u8>)>,
    /// The credentials for the quorum device. If they are `None`, each node keeps its own.
    pub device: Option<DeviceCredentials>,
    pub corosync_conf: String,
    pub cib: String,
    /// `true` if the nodes begin a new cluster with `cib`. Otherwise they join the other nodes, and
    /// `cib` takes effect only if those have no configuration.
    pub is_whole_cluster: bool,
}

impl std::fmt::Debug for RestoreRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Omit the files and the CIB, because they contain secrets.
        f.debug_struct("RestoreRequest").field("nodes", &self.nodes).finish_non_exhaustive()
    }
}

impl Session {
    /// Replaces the cluster files on the nodes with those from a backup. A node that starts the
    /// cluster at boot keeps doing so.
    ///
    /// # Errors
    /// Fails without a change unless all nodes are reachable and stopped, and the backup has all
    /// nodes of the present cluster.
    pub fn restore_cluster(&self, request: &RestoreRequest) -> Result {
        let peers = peers(&self.host().known_hosts()?, &request.nodes)?;
        let (nodes, unreachable) = self.running_nodes(&peers)?;
        if !unreachable.is_empty() {
            return Err(HostsError::RestoreUnreachable(unreachable).into());
        }
        if !nodes.is_empty() {
            return Err(HostsError::RestoreWhileRunning { nodes }.into());
        }
        self.refuse_omitted_nodes(request)?;
        self.destroy_remains(&peers, &flag("restores"))?;
        self.write_files(&peers, &request.files)?;
        self.copy_credentials(&peers, request.device.as_ref())?;
        let conf = &request.corosync_conf;
        if request.is_whole_cluster {
            self.write_first_conf(&peers, conf, Some(&request.cib))?;
        } else {
            self.write_conf_with_fallback(&peers, conf, &request.cib)?;
        }
        Ok(())
    }

    /// Fails if a known host has this cluster with a node that the backup lacks. The restored nodes
    /// would neither wait for that node nor fence it.
    fn refuse_omitted_nodes(&self, request: &RestoreRequest) -> Result<(), HostsError> {
        let backup = corosync_conf::load(&request.corosync_conf, "corosync.conf of the backup")?;
        let (host, kept) = (self.host(), node_names(&backup));
        let known = host.known_hosts()?;
        let all = peers(&known, &Vec::from_iter(known.known_hosts.keys().cloned()))?;
        let texts =
            host.request_all(&all, Request::GetCorosyncConf, &Fields::new(), LOCAL_TIMEOUT)?;
        for text in texts.into_values().flatten() {
            let Ok(conf) = corosync_conf::load(&text, "corosync.conf") else { continue };
            // The cluster or a node may have been renamed since the backup.
            let is_ours = node_names(&conf).iter().any(|name| request.nodes.contains(name));
            let nodes: Vec<String> = conf
                .nodes
                .values()
                .filter(|one| backup.nodes.values().all(|old| old.addresses != one.addresses))
                .map(|one| one.name.to_string())
                .filter(|name| !kept.contains(name))
                .collect();
            if is_ours && !nodes.is_empty() {
                return Err(HostsError::RestoreOmitsNodes { nodes });
            }
        }
        Ok(())
    }
}
