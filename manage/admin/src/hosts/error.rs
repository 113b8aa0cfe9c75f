//! The errors of operations on hosts.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::ops::RangeInclusive;
use std::path::PathBuf;

use client::hosts::{ReadKnownHostsError, reason};
use client::peers::{PcsdError, RuntimeError};
use pcs::Report;
use pcs::cluster::service::{Service, ServiceAction};
use pcs::text::quoted;

use super::device::error::DeviceError;
use super::external::ProgramError;
use super::lockspace_error::LockspaceError;
use super::{ActionFailure, CheckFailure, HostFailure, LateNode, LocalAction, OfflineChange};
use crate::advice::Audience;

/// Corosync's limits for the length of a key, in bytes.
pub(super) const KEY_LENGTHS: RangeInclusive<usize> = 128..=4096;

/// An error of an operation on hosts. Its text lacks the advice on options that its
/// [messages](Self::messages) have.
#[derive(Debug, thiserror::Error)]
pub enum HostsError {
    /// This host has no corosync.conf.
    #[error(
        "Unable to read '{}': No such file or directory; this host is not a member of a cluster, \
         create one with 'pcs cluster setup'",
        path.display()
    )]
    NoCluster { path: PathBuf },
    #[error("this host is a remote node; run the command on a cluster node")]
    OnRemoteNode,
    #[error(
        "this node has no '{}', which the cluster's remote nodes use; copy it from a node that has it",
        path.display()
    )]
    RemoteKeyMissing { path: PathBuf },
    #[error(
        "'{name}' is the name or address of a remote or guest node; remove that node first with \
         'pcs cluster node remove-remote' or 'remove-guest'"
    )]
    IsRemoteNode { name: String },
    #[error("{0}. Choose another name, or first remove the cluster node")]
    IsClusterNode(pengine::NameConflict),
    #[error(
        "The resources of remote node '{node}' cannot be stopped while a cluster node has the same \
         name. First run 'pcs cluster node remove {member}'"
    )]
    RemoteNodeHidden { node: String, member: String },
    #[error(
        "Cluster node '{node}' does not run on the host that is authenticated under this name. \
         First run 'pcs host auth {node} addr=ADDRESS' with the address of the cluster node"
    )]
    OtherHost { node: String },
    #[error(
        "Node '{old}' still has this name in corosync.conf, rename it there with 'pcs cluster node \
         rename-corosync {old} {new}' first"
    )]
    NotRenamed { old: String, new: String },
    #[error(
        "node '{node}' has no connection and may still run resources; wait until it is fenced, or \
         switch it off and run 'pcs stonith confirm {node}'"
    )]
    RemoteNodeLost { node: String },
    #[error(
        "node '{node}' is in standby and still runs resources; look for the cause in 'pcs status'"
    )]
    RemoteNodeBusy { node: String },
    #[error(
        "{} would keep running on node '{node}'; end the maintenance or let the cluster manage \
         them",
        quoted(resources)
    )]
    RemoteNodeUnmanaged { node: String, resources: Vec<String> },
    #[error("Unable to read '{}': {}", path.display(), reason(source))]
    Read { path: PathBuf, source: io::Error },
    /// The file of [`ConfFile::Detached`](crate::ConfFile::Detached) cannot be read.
    #[error("Unable to read {}: {}", path.display(), reason(source))]
    ReadDetached { path: PathBuf, source: io::Error },
    #[error("Unable to write Corosync configuration '{0}': {1}: '{0}'", path.display(), reason(source))]
    WriteDetached { path: PathBuf, source: io::Error },
    #[error(
        "Corosync configuration file '{}' already exists, use --overwrite to overwrite existing file(s)",
        path.display()
    )]
    ConfExists { path: PathBuf },
    #[error(transparent)]
    InvalidConf(#[from] corosync_conf::ConfError),
    #[error(transparent)]
    KnownHosts(#[from] ReadKnownHostsError),
    /// This host has no token for these hosts.
    #[error("{}", unknown_hosts(names))]
    UnknownHosts { names: Vec<String> },
    /// A request to the pcsd of this host failed.
    #[error("{}", .0.text("this host"))]
    Local(PcsdError),
    #[error("Unable to {action} the cluster on this host: {}", error.text("this host"))]
    LocalAction { action: LocalAction, error: PcsdError },
    #[error("Unable to {action} {service}: {cause}")]
    Service { service: Service, action: ServiceAction, cause: Box<HostsError> },
    #[error(transparent)]
    Program(#[from] ProgramError),
    #[error(transparent)]
    Device(#[from] DeviceError),
    #[error(transparent)]
    Lockspace(#[from] LockspaceError),
    #[error(transparent)]
    Key(#[from] super::KeyChangeError),
    /// These hosts could not be reached before a change. Nothing was changed.
    #[error("{}", self.sentences())]
    Unreachable(BTreeMap<String, PcsdError>),
    /// Some hosts failed the checks for joining a cluster. Nothing was changed.
    #[error("{}", self.sentences())]
    Checks(Vec<CheckFailure>),
    /// Some hosts failed the checks for running SBD. Nothing was changed.
    #[error("{}", sbd_text(failures, reports))]
    SbdChecks { failures: Vec<HostFailure>, reports: Vec<Report> },
    #[error("{}", self.sentences())]
    Action(ActionFailure),
    /// A request or a file transfer failed on these hosts, and succeeded on the others.
    #[error("{}", self.sentences())]
    Requests(Vec<HostFailure>),
    #[error("{}", self.sentences())]
    NotJoined(Vec<LateNode>),
    /// These nodes were started, but still have Pacemaker instead of Systole.
    #[error(
        "Pacemaker is still installed on {}, and cannot join Systole. There, run 'systemctl stop \
         pacemaker corosync' and install Systole. Then repeat this command",
        .0.join(", ")
    )]
    NotMoved(Vec<String>),
    /// The cluster setup failed after it had changed some hosts.
    #[error("{}", self.sentences())]
    SetupIncomplete { cause: Box<HostsError>, is_forced: bool },
    /// The preparation of the new host failed. The existing nodes were not changed.
    #[error("{}", self.sentences())]
    NodeNotAdded { node: String, cause: Box<HostsError> },
    /// The nodes have new certificates from the quorum device on `issuer`, but not all of them have
    /// the new corosync.conf.
    #[error("{}", self.sentences())]
    DeviceChangeIncomplete { issuer: String, cause: Box<HostsError> },
    #[error(
        "Stopping the {} will cause a loss of the quorum",
        if nodes.len() == 1 { "node" } else { "node(s)" }
    )]
    QuorumLoss { nodes: Vec<String> },
    #[error(
        "The current configuration may be only on {}; start the cluster on the remaining nodes",
        quoted(nodes)
    )]
    LastCopy { nodes: Vec<String> },
    #[error(
        "The cluster has not loaded its configuration, because it waits for missing nodes. Start \
         them, or {advice}. No node was removed"
    )]
    NotLoaded { advice: String },
    #[error(
        "The removed node '{node}' may still run resources, and the new node would get its ID; switch \
         it off and run 'pcs stonith confirm {node}' first"
    )]
    RemovedNodeNotOff { node: String },
    #[error(
        "'{node}' has a newer corosync.conf than this host; run 'pcs cluster sync' and 'pcs cluster \
         reload corosync' there first"
    )]
    OutdatedConf { node: String },
    #[error(
        "No working link would stay unchanged, so nodes could lose their connection and be \
         fenced; add another link first or stop the cluster"
    )]
    LastLink,
    #[error(
        "The cluster runs on {}, and this node cannot see which of their links work. Run the \
         command there",
        quoted(nodes)
    )]
    LinksUnseen { nodes: Vec<String> },
    #[error(
        "Unable to reach {}. A node that misses this change keeps only outdated links, cannot \
         rejoin and might fence the other nodes. Start pcsd there and run 'pcs cluster stop \
         --all' first, or remove the node",
        quoted(nodes)
    )]
    LinksMissed { nodes: Vec<String> },
    #[error(
        "Unable to {change} while it runs on {}, stop it with 'pcs cluster stop --all' first",
        quoted(nodes)
    )]
    Running { change: OfflineChange, nodes: Vec<String> },
    #[error(
        "Cluster is currently running on {}. You need to stop the cluster in order to restore the \
         configuration.",
        quoted(nodes)
    )]
    RestoreWhileRunning { nodes: Vec<String> },
    #[error(
        "The backup lacks {}, which could run the resources a second time; use a newer backup, or \
         remove such a node and destroy the cluster there first",
        quoted(nodes)
    )]
    RestoreOmitsNodes { nodes: Vec<String> },
    #[error("{}", self.sentences())]
    RestoreUnreachable(Vec<HostFailure>),
    #[error("The cluster does not run on this host, so there is nothing to reload")]
    NothingToReload,
    #[error(
        "The key has {length} bytes, it must have {} to {}; create one with 'pcs cluster authkey \
         corosync'",
        KEY_LENGTHS.start(),
        KEY_LENGTHS.end()
    )]
    KeyLength { length: usize },
    #[error(
        "Cluster is not configured to use SBD, cannot specify SBD option(s) {} for node '{node}'",
        quoted(options)
    )]
    SbdNotUsed { node: String, options: Vec<&'static str> },
    #[error(
        "Cluster uses SBD with shared storage so SBD devices must be specified for all nodes, no \
         device specified for node '{node}'"
    )]
    SbdDisksRequired { node: String },
    #[error("Cluster uses SBD without shared storage, cannot specify devices for node '{node}'")]
    SbdDisksNotUsed { node: String },
    #[error("'{node}' needs no watchdog and no device, because an arbitrator is never fenced")]
    ArbitratorWithSbd { node: String },
    #[error(
        "An arbitrator needs a newer version of Systole on {}; upgrade there first",
        .nodes.join(", ")
    )]
    TooOldForArbitrator { nodes: Vec<String> },
    #[error("The new node needs SBD settings, and this host has none; run the command on '{node}'")]
    SbdElsewhere { node: String },
    /// The operation changes hosts and does not support a dry run. Nothing was changed.
    #[error("this operation changes hosts, and cannot be planned")]
    DryRun,
    #[error("unable to get random bytes from the kernel")]
    NoRandomness,
    #[error(transparent)]
    Runtime(#[from] RuntimeError),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

impl HostsError {
    /// Returns the separate messages that `pcs` prints, such as one for each host.
    pub fn messages(&self) -> Vec<String> {
        self.messages_for(Audience::CommandLine)
    }

    fn sentences(&self) -> String {
        self.messages_for(Audience::Api).join("\n")
    }

    pub(crate) fn messages_for(&self, audience: Audience) -> Vec<String> {
        let advise = |sentence: &dyn Display| audience.advise(sentence, self.overridden_by());
        let (mut messages, last) = match self {
            Self::Unreachable(errors) => {
                return errors.iter().map(|(host, error)| advise(&error.text(host))).collect();
            }
            Self::Checks(failures) => {
                let summary = "Some nodes are already in a cluster. Enforcing this will destroy \
                               existing cluster on those nodes. You should remove the nodes from \
                               their clusters instead to keep the clusters working properly";
                let option = failures.iter().find_map(CheckFailure::overridden_by);
                let summary = option.map(|_| audience.advise(summary, option));
                return texts(failures).into_iter().chain(summary).collect();
            }
            Self::Action(failure) => return failure.messages(),
            Self::Requests(failures) => return texts(failures),
            Self::NotJoined(nodes) => return texts(nodes),
            Self::RestoreUnreachable(failures) => (
                texts(failures),
                "unable to restore the cluster: all of its nodes must be reachable".to_owned(),
            ),
            Self::SetupIncomplete { cause, .. } => (
                cause.messages_for(audience),
                "The cluster has not been set up: a host without corosync.conf is not a member. A \
                 new attempt starts over on all hosts. Correct the error and try again"
                    .to_owned(),
            ),
            Self::NodeNotAdded { node, cause } => (
                cause.messages_for(audience),
                format!(
                    "'{node}' has not been added, and the existing nodes are unchanged. Correct the \
                     error and try again"
                ),
            ),
            Self::DeviceChangeIncomplete { issuer, cause } => (
                cause.messages_for(audience),
                format!(
                    "The nodes already have new certificates from '{issuer}'. A node whose \
                     corosync.conf names another quorum device loses its vote at the next \
                     connection. If a node has the new corosync.conf, run 'pcs cluster sync' and \
                     'pcs cluster reload corosync' there. Otherwise try again"
                ),
            ),
            other => (Vec::new(), other.to_string()),
        };
        messages.push(advise(&last));
        messages
    }
}

fn texts<T: ToString>(items: &[T]) -> Vec<String> {
    items.iter().map(T::to_string).collect()
}

fn sbd_text(failures: &[HostFailure], reports: &[Report]) -> String {
    texts(failures)
        .into_iter()
        .chain(reports.iter().map(Report::text))
        .collect::<Vec<_>>()
        .join("\n")
}

fn unknown_hosts(names: &[String]) -> String {
    let (host, is, the) =
        if names.len() == 1 { ("Host", "is", "host") } else { ("Hosts", "are", "hosts") };
    format!(
        "{host} {} {is} not known to pcs, try to authenticate the {the} using 'pcs host auth {}' \
         command",
        quoted(names),
        names.join(" ")
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hosts::HostAction;

    #[test]
    fn an_incomplete_change_of_the_device_names_the_state_and_the_remedy() {
        let cause = Box::new(HostsError::OutdatedConf { node: "n2".to_owned() });
        let messages =
            HostsError::DeviceChangeIncomplete { issuer: "third".to_owned(), cause }.messages();
        assert!(messages[0].starts_with("'n2' has a newer corosync.conf"));
        assert!(messages[1].contains("already have new certificates from 'third'"));
        assert!(messages[1].ends_with("Otherwise try again"));
    }

    #[test]
    fn an_incomplete_setup_names_the_host_the_cause_and_the_remedy() {
        let refused = PcsdError::Failed("the disk is full".to_owned());
        let cause = HostsError::Action(ActionFailure {
            action: HostAction::DestroyRemains,
            failures: vec![HostFailure::of_request("n2", refused)],
            skipped: Vec::new(),
        });
        let error = HostsError::SetupIncomplete { cause: Box::new(cause), is_forced: false };
        let messages = error.messages();
        assert_eq!(messages[0], "unable to destroy cluster on all hosts\nn2: the disk is full");
        assert!(messages[1].contains("again, with --force"));
        assert_eq!(crate::Error::from(error).to_string(), messages.join("\n"));
    }
}
