//! The distribution and removal of cluster files, such as keys.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use client::peers::send_to_all;
use pcs::cluster::known_hosts::KnownHosts;
use pcs::cluster::protocol::{
    BoothFiles, DisksToOpen, FileKind, FileRequest, FilesResponse, KnownHostsChange, Request,
};

use super::requests::names;
use super::{
    FailureCause, Fields, HostAction, HostFailure, HostProgress, HostsError, Offline, RemoteHost,
    peers, run, to_json,
};
use crate::{Result, Session};

/// The minimum timeout for destroying a cluster. pcsd waits two minutes for a clean stop.
const DESTROY_TIMEOUT: Duration = Duration::from_secs(180);

impl Session {
    /// Writes a booth configuration and its key on the given hosts.
    pub(crate) fn send_booth_files(&self, peers: &[RemoteHost], files: &BoothFiles) -> Result {
        let fields = vec![("data_json", to_json(files)?)];
        self.notify(HostProgress::SendingBoothConf);
        let action = HostAction::SaveBoothConf { hosts: names(peers) };
        Ok(self.run_action(peers, action, |_| fields.clone(), self.host().timeout())?)
    }

    /// Unfences the node of each request on `disks`, and returns the nodes that now have access.
    pub(crate) fn open_disks(
        &self,
        disks: &str,
        requests: &[DisksToOpen],
        offline: Offline,
    ) -> Result<Vec<String>> {
        let nodes: Vec<String> = requests.iter().map(|request| request.node.clone()).collect();
        let peers = self.reachable(peers(&self.host().known_hosts()?, &nodes)?, offline)?;
        let mut by_node = BTreeMap::new();
        for request in requests {
            by_node.insert(&request.node, vec![("data_json", to_json(request)?)]);
        }
        let fields = |peer: &RemoteHost| by_node.get(&peer.name).cloned().unwrap_or_default();
        let action = HostAction::OpenDisks { disks: disks.to_owned() };
        self.run_action(&peers, action, fields, self.host().timeout())?;
        Ok(names(&peers))
    }

    /// Writes files on the hosts, and replaces existing ones.
    pub fn write_files(
        &self,
        peers: &[RemoteHost],
        files: &[(FileKind, Vec<u8>)],
    ) -> Result<(), HostsError> {
        self.put(peers, files.iter().map(|(kind, content)| file(*kind, content)).collect())
    }

    /// Removes the cluster file of the given kind, such as a key, from the given hosts.
    pub fn remove_file(&self, peers: &[RemoteHost], kind: FileKind) -> Result<(), HostsError> {
        self.notify(HostProgress::RemovingFile { kind, hosts: names(peers) });
        let removed = |host, kind| HostProgress::FileRemoved { host, kind };
        self.send_file_requests(peers, Request::RemoveFile, &[FileRequest::of(kind)], removed)
    }

    /// Writes the corosync.conf of a new cluster. The cluster's initial CIB is `cib`, or an empty
    /// CIB if `cib` is `None`.
    pub(super) fn write_first_conf(
        &self,
        peers: &[RemoteHost],
        conf: &str,
        cib: Option<&str>,
    ) -> Result<(), HostsError> {
        let document = cib.unwrap_or_default().to_owned();
        let conf = file(FileKind::CorosyncConf, conf.as_bytes());
        self.put(peers, vec![FileRequest { birth: true, document, ..conf }])
    }

    /// Writes corosync.conf, and a CIB that the cluster imports if no node has a configuration.
    pub(super) fn write_conf_with_fallback(
        &self,
        peers: &[RemoteHost],
        conf: &str,
        cib: &str,
    ) -> Result<(), HostsError> {
        let conf = file(FileKind::CorosyncConf, conf.as_bytes());
        self.put(peers, vec![FileRequest { document: cib.to_owned(), ..conf }])
    }

    /// Removes any earlier cluster from the hosts, then sends them the list of known hosts and the
    /// cluster's keys.
    pub(super) fn prepare_hosts(
        &self,
        peers: &[RemoteHost],
        known: &KnownHosts,
        keys: &[(FileKind, Vec<u8>)],
    ) -> Result<(), HostsError> {
        self.destroy_remains(peers, &Fields::new())?;
        let change = KnownHostsChange {
            known_hosts_add: known.known_hosts.clone(),
            known_hosts_remove: Vec::new(),
        };
        let fields = vec![("data_json", to_json(&change)?)];
        require_none(self.send_quietly(peers, Request::KnownHostsChange, &fields)?)?;
        self.remove_file(peers, FileKind::PcsdSettings)?;
        self.write_files(peers, keys)
    }

    /// Stops the cluster on the hosts and deletes its files.
    pub(super) fn destroy_remains(
        &self,
        peers: &[RemoteHost],
        fields: &Fields,
    ) -> Result<(), HostsError> {
        self.notify(HostProgress::Destroying { hosts: names(peers) });
        let timeout = self.host().timeout().max(DESTROY_TIMEOUT);
        self.run_action(peers, HostAction::DestroyRemains, |_| fields.clone(), timeout)
    }

    fn put(&self, peers: &[RemoteHost], files: Vec<FileRequest>) -> Result<(), HostsError> {
        let kinds = files.iter().map(|file| file.kind).collect();
        self.notify(HostProgress::SendingFiles { kinds, hosts: names(peers) });
        let written = |host, kind| HostProgress::FileWritten { host, kind };
        self.send_file_requests(peers, Request::PutFile, &files, written)
    }

    fn send_file_requests(
        &self,
        peers: &[RemoteHost],
        request: Request,
        files: &[FileRequest],
        success: impl Fn(String, FileKind) -> HostProgress,
    ) -> Result<(), HostsError> {
        self.require_real_run()?;
        let by_label: BTreeMap<_, _> = files.iter().map(|file| (file.kind.label(), file)).collect();
        let fields = vec![("data_json", to_json(&by_label)?)];
        let (same, timeout) = (|_: &RemoteHost| fields.clone(), self.host().timeout());
        let mut failures = Vec::new();
        run(send_to_all(peers, request, same, timeout, |host, response| {
            let body = response.map(|response| response.body);
            let results = match HostFailure::parse::<FilesResponse>(host, body) {
                Ok(response) => response.files,
                Err(failure) => return failures.push(failure),
            };
            for kind in files.iter().map(|file| file.kind) {
                let cause = match results.get(kind.label()) {
                    Some(result) if result.code.is_success() => {
                        self.notify(success(host.to_owned(), kind));
                        continue;
                    }
                    Some(result) => FailureCause::File { kind, message: result.message.clone() },
                    None => FailureCause::NoFileResult { kind },
                };
                failures.push(HostFailure { host: host.to_owned(), cause });
            }
        }))?;
        failures.sort_by(|one, other| one.host.cmp(&other.host));
        require_none(failures)
    }
}

fn file(kind: FileKind, content: &[u8]) -> FileRequest {
    FileRequest { data: STANDARD.encode(content), rewrite_existing: true, ..FileRequest::of(kind) }
}

fn require_none(failures: Vec<HostFailure>) -> Result<(), HostsError> {
    if failures.is_empty() { Ok(()) } else { Err(HostsError::Requests(failures)) }
}
