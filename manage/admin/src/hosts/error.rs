//! The errors of operations on hosts.

use std::collections::BTreeMap;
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

/// Corosync's limits for the length of a key, in bytes.
pub(super) const KEY_LENGTHS: RangeInclusive<usize> = 128..=4096;

/// An error of an operation on hosts. Its text consists of its [messages](Self::messages).
#[derive(Debug, thiserror::Error)]
pub enum HostsError {
    /// This host has no corosync.conf.
    #[error(
        "Unable to read '{}': No such file or directory; this host is no member of a cluster, \
         make one with 'pcs cluster setup'",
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
    #[error(
        "node '{node}' has no connection and may still run resources; wait until it is fenced, or \
         switch it off and run 'pcs stonith confirm {node}', use --force to override"
    )]
    RemoteNodeLost { node: String },
    #[error(
        "node '{node}' is in standby and still runs resources; see 'pcs status', use --force to override"
    )]
    RemoteNodeBusy { node: String },
    #[error(
        "{} would keep running on node '{node}'; end the maintenance or let the cluster manage \
         them, use --force to override",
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
    /// These hosts could not be reached before a change. Nothing was changed.
    #[error("{}", self.messages().join("\n"))]
    Unreachable(BTreeMap<String, PcsdError>),
    /// Some hosts failed the checks for joining a cluster. Nothing was changed.
    #[error("{}", self.messages().join("\n"))]
    Checks(Vec<CheckFailure>),
    /// Some hosts failed the checks for running SBD. Nothing was changed.
    #[error("{}", sbd_text(failures, reports))]
    SbdChecks { failures: Vec<HostFailure>, reports: Vec<Report> },
    #[error("{}", self.messages().join("\n"))]
    Action(ActionFailure),
    /// A request or a file transfer failed on these hosts, and succeeded on the others.
    #[error("{}", self.messages().join("\n"))]
    Requests(Vec<HostFailure>),
    #[error("{}", self.messages().join("\n"))]
    NotJoined(Vec<LateNode>),
    /// These nodes were started, but still have Pacemaker instead of Systole.
    #[error(
        "Pacemaker is still installed on {}, and cannot join Systole. There, run 'systemctl stop \
         pacemaker corosync' and install Systole. Then repeat this command",
        .0.join(", ")
    )]
    NotMoved(Vec<String>),
    /// The cluster setup failed after it had changed some hosts.
    #[error("{}", self.messages().join("\n"))]
    SetupIncomplete { cause: Box<HostsError>, is_forced: bool },
    /// The preparation of the new host failed. The existing nodes were not changed.
    #[error("{}", self.messages().join("\n"))]
    NodeNotAdded { node: String, cause: Box<HostsError> },
    /// The nodes have new certificates from the quorum device on `issuer`, but not all of them have
    /// the new corosync.conf.
    #[error("{}", self.messages().join("\n"))]
    DeviceChangeIncomplete { issuer: String, cause: Box<HostsError> },
    #[error(
        "Stopping the {} will cause a loss of the quorum, use --force to override",
        if nodes.len() == 1 { "node" } else { "node(s)" }
    )]
    QuorumLoss { nodes: Vec<String> },
    #[error(
        "The current configuration may be only on {}; start the cluster on the nodes that stay, use \
         --force to override",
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
        "No link that works would stay unchanged, so nodes could lose each other and be fenced; add \
         another link first or stop the cluster, use --force to override"
    )]
    LastLink,
    #[error(
        "The cluster runs on {}, and this node cannot see which of their links work. Run the command \
         there, use --force to override",
        quoted(nodes)
    )]
    LinksUnseen { nodes: Vec<String> },
    #[error(
        "Unable to reach {}, which would keep only outdated links, could not rejoin and might fence \
         the other nodes; start pcsd there and run 'pcs cluster stop --all' first, or remove such a \
         node, use --force to override",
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
    #[error("{}", self.messages().join("\n"))]
    RestoreUnreachable(Vec<HostFailure>),
    #[error("The cluster does not run on this host, so there is nothing to reload")]
    NothingToReload,
    #[error(
        "The key has {length} bytes, it must have {} to {}; make one with 'pcs cluster authkey corosync'",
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
    #[error("the kernel gave no random bytes")]
    NoRandomness,
    #[error(transparent)]
    Runtime(#[from] RuntimeError),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

impl HostsError {
    /// Returns the separate messages of the error, such as one for each host.
    pub fn messages(&self) -> Vec<String> {
        let followed_by = |mut messages: Vec<String>, last: String| {
            messages.push(last);
            messages
        };
        match self {
            Self::Unreachable(errors) => errors
                .iter()
                .map(|(host, error)| {
                    format!("{}, use --skip-offline to override", error.text(host))
                })
                .collect(),
            Self::Checks(failures) if failures.iter().any(CheckFailure::is_membership) => {
                let advice = "Some nodes are already in a cluster. Enforcing this will destroy \
                              existing cluster on those nodes. You should remove the nodes from \
                              their clusters instead to keep the clusters working properly, use \
                              --force to override";
                followed_by(texts(failures), advice.to_owned())
            }
            Self::Checks(failures) => texts(failures),
            Self::Action(failure) => failure.messages(),
            Self::Requests(failures) => texts(failures),
            Self::NotJoined(nodes) => texts(nodes),
            Self::RestoreUnreachable(failures) => followed_by(
                texts(failures),
                "unable to restore the cluster: all of its nodes have to be reached".to_owned(),
            ),
            Self::SetupIncomplete { cause, is_forced } => {
                let force = if *is_forced { "" } else { ", with --force" };
                let advice = format!(
                    "The cluster has not been set up: hosts without corosync.conf are no members. \
                     Mend what is wrong and run the same command again{force}; it begins anew on \
                     all hosts"
                );
                followed_by(cause.messages(), advice)
            }
            Self::NodeNotAdded { node, cause } => {
                let advice = format!(
                    "'{node}' has not been added: the cluster's nodes are as they were. Mend what \
                     is wrong and run the same command again"
                );
                followed_by(cause.messages(), advice)
            }
            Self::DeviceChangeIncomplete { issuer, cause } => {
                let advice = format!(
                    "The nodes already have new certificates from '{issuer}'. A node whose \
                     corosync.conf names another quorum device loses its vote at the next \
                     connection. If a node has the new corosync.conf, run 'pcs cluster sync' and \
                     'pcs cluster reload corosync' there. Otherwise run the same command again"
                );
                followed_by(cause.messages(), advice)
            }
            other => vec![other.to_string()],
        }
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
        assert!(messages[1].ends_with("run the same command again"));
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
        assert_eq!(error.to_string(), messages.join("\n"));
    }
}
