//! The local files that name the hosts of a cluster, and single requests to pcsd.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::Duration;

use client::hosts::{node_names, read_known_hosts, read_token};
use client::peers::{Fields, PcsdError, RemoteHost, block_on, send_local, send_to_all};
use corosync_conf::Conf;
use pcs::cluster::known_hosts::{KnownHost, KnownHosts};
use pcs::cluster::protocol::{KnownHostsChange, Request};

use super::HostsError;
use crate::{ConfFile, Host};

/// The timeout for requests to the local pcsd, except for starting and stopping the cluster.
pub const LOCAL_TIMEOUT: Duration = Duration::from_secs(30);

/// The default timeout for a request to another host.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The response body or the error of each host, by host name.
pub type Responses = BTreeMap<String, Result<String, PcsdError>>;

impl Host {
    pub fn corosync_conf_path(&self) -> PathBuf {
        match &self.conf_file {
            ConfFile::Default => self.paths.corosync_conf(),
            ConfFile::Relocated(path) | ConfFile::Detached(path) => path.clone(),
        }
    }

    /// Reads and validates corosync.conf.
    pub fn corosync_conf(&self) -> Result<Conf, HostsError> {
        let path = self.corosync_conf_path();
        match std::fs::read(&path) {
            Ok(bytes) => Ok(corosync_conf::load(&bytes, &path.display().to_string())?),
            Err(source) if self.conf_file.is_detached() => {
                Err(HostsError::ReadDetached { path, source })
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.refuse_remote_node()?;
                Err(HostsError::NoCluster { path })
            }
            Err(source) => Err(HostsError::Read { path, source }),
        }
    }

    /// Returns `true` if this host has the key of remote nodes, but no file of a cluster node.
    pub fn is_remote_node(&self) -> bool {
        use client::hosts::HostRole;
        HostRole::of(&self.paths) == HostRole::RemoteNode && !self.corosync_conf_path().exists()
    }

    /// Fails on a remote node, which has neither corosync.conf nor the history of the cluster.
    pub fn refuse_remote_node(&self) -> Result<(), HostsError> {
        if self.is_remote_node() { Err(HostsError::OnRemoteNode) } else { Ok(()) }
    }

    /// Reads the addresses and tokens of the hosts that this host has authenticated to.
    pub fn known_hosts(&self) -> Result<KnownHosts, HostsError> {
        let path = self.known_hosts_file.clone().unwrap_or_else(|| self.paths.pcsd_known_hosts());
        Ok(read_known_hosts(&path)?)
    }

    /// Returns the hosts of all nodes in corosync.conf, including this host.
    pub fn cluster_peers(&self) -> Result<Vec<RemoteHost>, HostsError> {
        let names = node_names(&self.corosync_conf()?);
        peers(&self.known_hosts()?, &names)
    }

    /// Returns the timeout for a request to another host.
    pub fn timeout(&self) -> Duration {
        self.request_timeout.unwrap_or(REQUEST_TIMEOUT)
    }

    /// Sends a request to the pcsd of this host, and returns the response body.
    pub fn request_local(
        &self,
        request: Request,
        fields: &Fields,
        timeout: Duration,
    ) -> Result<String, HostsError> {
        run(self.send_local(request, fields, timeout))?.map_err(HostsError::Local)
    }

    /// Sends a request to the pcsd of this host from asynchronous code.
    pub async fn send_local(
        &self,
        request: Request,
        fields: &Fields,
        timeout: Duration,
    ) -> Result<String, PcsdError> {
        let token = self.token_file.as_deref().and_then(read_token).unwrap_or_default();
        send_local(&self.paths.pcsd_socket(), &token, request, fields, timeout).await
    }

    /// Sends the same request to all `peers` concurrently, and waits for all responses.
    pub fn request_all(
        &self,
        peers: &[RemoteHost],
        request: Request,
        fields: &Fields,
        timeout: Duration,
    ) -> Result<Responses, HostsError> {
        let mut responses = Responses::new();
        let same = |_: &RemoteHost| fields.clone();
        run(send_to_all(peers, request, same, timeout, |name, response| {
            responses.insert(name.to_owned(), response.map(|response| response.body));
        }))?;
        Ok(responses)
    }

    /// Makes the pcsd of this host add and remove known hosts.
    pub fn update_known_hosts(
        &self,
        add: BTreeMap<String, KnownHost>,
        remove: Vec<String>,
    ) -> Result<(), HostsError> {
        let change = KnownHostsChange { known_hosts_add: add, known_hosts_remove: remove };
        let fields = vec![("data_json", to_json(&change)?)];
        self.request_local(Request::KnownHostsChange, &fields, LOCAL_TIMEOUT).map(drop)
    }
}

/// Looks up `names` in the known hosts. The error lists all names that are missing.
pub fn peers(known: &KnownHosts, names: &[String]) -> Result<Vec<RemoteHost>, HostsError> {
    let (mut found, mut missing) = (Vec::new(), Vec::new());
    for name in names {
        match known.known_hosts.get(name) {
            Some(host) => found.push(RemoteHost { name: name.clone(), host: host.clone() }),
            None => missing.push(name.clone()),
        }
    }
    if missing.is_empty() { Ok(found) } else { Err(HostsError::UnknownHosts { names: missing }) }
}

/// Blocks until a future completes.
pub fn run<T>(work: impl Future<Output = T>) -> Result<T, HostsError> {
    Ok(block_on(work)?)
}

/// Serializes the value of a form field such as `data_json`.
pub fn to_json<T: serde::Serialize>(value: &T) -> Result<String, HostsError> {
    Ok(serde_json::to_string(value)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hosts_without_a_token_are_named_with_the_command_that_helps() {
        let error = peers(&KnownHosts::default(), &["n2".into(), "n1".into()]).unwrap_err();
        assert_eq!(
            error.to_string(),
            "Hosts 'n1', 'n2' are not known to pcs, try to authenticate the hosts using 'pcs host \
             auth n2 n1' command"
        );
    }
}
