//! Progress and warnings of operations on hosts.

use std::fmt;

use client::peers::PcsdError;
use pcs::cluster::protocol::FileKind;
use pcs::cluster::sbd_settings::{PAIR_LIMIT, PAIR_REMEDY, WATCHDOG, nowayout_warning};
use pcs::cluster::service::{Service, ServiceAction};
use pcs::text::quoted;

use super::device::progress::DeviceProgress;
use super::{ActionFailure, CheckFailure, HostAction, HostFailure};

/// A progress message or warning of an operation on hosts. Its text is what `pcs` prints.
///
/// The `waiting_for` fields hold the condition that a node is waiting for, as its daemon describes
/// it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostProgress {
    Authorized {
        host: String,
    },
    /// A cluster member did not receive a change of the known hosts.
    TokensNotShared {
        host: String,
        error: PcsdError,
    },
    /// No address was given for the node, so `address` is used.
    DefaultAddress {
        host: String,
        address: String,
    },
    Succeeded {
        host: String,
        action: HostAction,
    },
    /// The host has not responded yet. This event repeats every few seconds.
    Pending {
        host: String,
        waiting_for: Option<String>,
    },
    /// The host is unreachable, and the operation continues without it.
    Skipped {
        host: String,
        error: PcsdError,
    },
    /// A request failed, but the operation does not depend on it and continues.
    Ignored(HostFailure),
    /// A host has failed to remove nodes from the CIB, after corosync.conf was changed.
    CibRemovalFailed(HostFailure),
    /// A check failed, but `--force` overrides it.
    Overridden(CheckFailure),
    Destroying {
        hosts: Vec<String>,
    },
    RemovingFile {
        kind: FileKind,
        hosts: Vec<String>,
    },
    FileRemoved {
        host: String,
        kind: FileKind,
    },
    SendingFiles {
        kinds: Vec<FileKind>,
        hosts: Vec<String>,
    },
    FileWritten {
        host: String,
        kind: FileKind,
    },
    SendingConf,
    SendingBoothConf,
    /// The host has reloaded corosync.conf, and has responded with `message`.
    Reloaded {
        host: String,
        message: String,
    },
    SetUp,
    Enabling {
        hosts: Vec<String>,
    },
    Starting {
        hosts: Vec<String>,
    },
    StartingHere,
    /// The session waits for these nodes to join. An empty list means this node.
    AwaitingJoin {
        hosts: Vec<String>,
    },
    /// A node is online. `host` is `None` for this node.
    Joined {
        host: Option<String>,
        waiting_for: Option<String>,
    },
    /// A started host cannot join, while the session still waits for others.
    HasPacemaker {
        host: String,
    },
    StoppingHere,
    StillStoppingHere {
        waiting_for: Option<String>,
    },
    StoppedHere,
    DestroyingHere,
    DestroyedHere,
    /// The cluster did not stop on all nodes, and is destroyed nevertheless.
    DestroyingWithoutStop(ActionFailure),
    /// No node could remove these nodes from the CIB.
    NodesLeftInCib {
        nodes: Vec<String>,
    },
    /// A repeated removal has not contacted these hosts.
    NotDestroyed {
        hosts: Vec<String>,
    },
    /// The removal of these nodes has failed while it distributed corosync.conf.
    RemovalUnfinished {
        nodes: Vec<String>,
    },
    DefaultWatchdog {
        host: String,
    },
    WatchdogNotValidated,
    CheckingSbd,
    SbdChecked {
        host: String,
    },
    /// The host's watchdog cannot be stopped once it runs.
    WatchdogCannotStop {
        host: String,
        watchdog: String,
    },
    EnablingTieBreaker,
    /// A new arbitrator makes `auto_tie_breaker` unnecessary.
    DisablingTieBreaker,
    /// An action is carried out on the executor of remote nodes.
    ControllingRemote {
        action: ServiceAction,
        hosts: Vec<String>,
    },
    /// A bundle needs the key of remote nodes, which this node lacks and cannot create.
    BundleKeyMissing,
    /// A remote node that has left the configuration has no connection, and may run resources.
    RemovedNodeLost {
        node: String,
    },
    /// The hosts of remote nodes are skipped, because this host has no token for them.
    RemoteHostsUnknown {
        hosts: Vec<String>,
    },
    /// The cluster keeps its connection to a removed remote node, so its executor is left running.
    RemovedNodeInUse {
        node: String,
    },
    /// The host of a remote node is skipped, because its name is that of a cluster node.
    RemoteHostIsMember {
        host: String,
    },
    /// A two-node cluster uses SBD without disks, so it survives the loss of one particular node
    /// but not of the other.
    SbdPairWithoutDisks,
    /// The token is raised in a cluster with watchdogs alone, while these members run an earlier
    /// version.
    TokenRaisedDuringUpgrade {
        nodes: Vec<String>,
    },
    SendingSbdConf,
    EnablingSbd,
    DisablingSbd,
    RestartRequired,
    Device(DeviceProgress),
    Key(super::KeyProgress),
}

impl fmt::Display for HostProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Authorized { host } => write!(f, "{host}: Authorized"),
            Self::TokensNotShared { host, error } => {
                write!(
                    f,
                    "Warning: {host} did not receive the tokens of the hosts: {}",
                    error.text(host)
                )
            }
            Self::DefaultAddress { host, address } => {
                write!(f, "No addresses specified for host '{host}', using '{address}'")
            }
            Self::Succeeded { host, action } => write!(f, "{host}: {}", action.success_text()),
            Self::Pending { host, waiting_for: None } => write!(
                f,
                "{host}: not done yet (its pcsd has not finished the request; 'pcs status' there may show why)..."
            ),
            Self::Pending { host, waiting_for: Some(reason) } => {
                write!(f, "{host}: not done yet ({reason})...")
            }
            Self::Skipped { host, error } => write!(f, "Warning: {}", error.text(host)),
            Self::Ignored(failure) => write!(f, "Warning: {failure}"),
            Self::Overridden(failure) => write!(f, "Warning: {failure}"),
            Self::Destroying { hosts } => {
                write!(f, "Destroying cluster on hosts: {}...", quoted(hosts))
            }
            Self::RemovingFile { kind, hosts } => {
                write!(f, "Requesting remove '{}' from {}", kind.label(), quoted(hosts))
            }
            Self::FileRemoved { host, kind } => {
                write!(f, "{host}: successful removal of the file '{}'", kind.label())
            }
            Self::SendingFiles { kinds, hosts } => {
                let labels = quoted(kinds.iter().map(|kind| kind.label()));
                write!(f, "Sending {labels} to {}", quoted(hosts))
            }
            Self::FileWritten { host, kind } => {
                write!(f, "{host}: successful distribution of the file '{}'", kind.label())
            }
            Self::SendingConf => f.write_str("Sending updated corosync.conf to nodes..."),
            Self::SendingBoothConf => {
                f.write_str("Sending booth configuration to cluster nodes...")
            }
            Self::Reloaded { host, message } => write!(f, "{host}: {message}"),
            Self::SetUp => f.write_str("Cluster has been successfully set up."),
            Self::Enabling { hosts } => {
                write!(f, "Enabling cluster on hosts: {}...", quoted(hosts))
            }
            Self::Starting { hosts } => {
                write!(f, "Starting cluster on hosts: {}...", quoted(hosts))
            }
            Self::StartingHere => f.write_str("Starting Cluster..."),
            Self::AwaitingJoin { hosts } if hosts.is_empty() => {
                f.write_str("Waiting for node(s) to start...")
            }
            Self::AwaitingJoin { hosts } => {
                write!(f, "Waiting for node(s) to start: {}...", quoted(hosts))
            }
            Self::Joined { host, waiting_for } => {
                match host {
                    Some(host) => write!(f, "{host}: Cluster started")?,
                    None => f.write_str("Started")?,
                }
                waiting_for.iter().try_for_each(|reason| write!(f, ", but it waits: {reason}"))
            }
            Self::HasPacemaker { host } => write!(
                f,
                "Warning: {host} cannot join, because it still has Pacemaker. There, run 'systemctl \
                 stop pacemaker corosync' and install Systole"
            ),
            Self::StoppingHere => f.write_str("Stopping Cluster (pacemaker)..."),
            Self::StillStoppingHere { waiting_for } => {
                let reason = waiting_for.as_deref().unwrap_or("resources are being stopped");
                write!(f, "Still stopping: {reason}...")
            }
            Self::StoppedHere => f.write_str("Stopping Cluster (corosync)..."),
            Self::DestroyingHere => f.write_str("Shutting down pacemaker/corosync services..."),
            Self::DestroyedHere => f.write_str(
                "Killing any remaining services...\nRemoving all cluster configuration files...",
            ),
            Self::DestroyingWithoutStop(failure) => {
                failure.messages().iter().try_for_each(|text| writeln!(f, "Error: {text}"))?;
                f.write_str(
                    "Warning: unable to stop all nodes cleanly, destroying the cluster anyway",
                )
            }
            Self::CibRemovalFailed(failure) => {
                // The node daemon's "nothing was done" is true only of its own step. Released
                // versions of pcsd pass it on as text.
                let text = failure.to_string().replace("; nothing was done", "");
                write!(f, "Warning: {text}")
            }
            Self::NodesLeftInCib { nodes } => write!(
                f,
                "Warning: corosync.conf was changed, but the removed nodes are still in the \
                 cluster's configuration. When the cluster runs and accepts changes, finish with \
                 'pcs cluster node remove {}'",
                nodes.join(" ")
            ),
            Self::NotDestroyed { hosts } => write!(
                f,
                "Warning: this command has not destroyed the cluster on {}; if such a host still has \
                 this cluster's corosync.conf, run 'pcs cluster destroy' there",
                quoted(hosts)
            ),
            Self::RemovalUnfinished { nodes } => write!(
                f,
                "Warning: the removal is not finished. While the cluster is running, run 'pcs \
                 cluster node remove {}' on a node listed with 'Succeeded'. Add --skip-offline if \
                 a node is down",
                nodes.join(" ")
            ),
            Self::DefaultWatchdog { host } => write!(
                f,
                "No watchdog has been specified for node '{host}'. Using default watchdog '{WATCHDOG}'"
            ),
            Self::WatchdogNotValidated => f.write_str("Warning: Not validating the watchdog"),
            Self::CheckingSbd => f.write_str("Running SBD pre-enabling checks..."),
            Self::SbdChecked { host } => write!(f, "{host}: SBD pre-enabling checks done"),
            Self::WatchdogCannotStop { host, watchdog } => {
                write!(f, "Warning: {}", nowayout_warning(host, watchdog))
            }
            Self::ControllingRemote { action, hosts } => {
                write!(f, "Requesting '{} {action}' on {}", Service::Remote, quoted(hosts))
            }
            Self::BundleKeyMissing => f.write_str(
                "Warning: a resource in a bundle needs /etc/pacemaker/authkey, which this node \
                 lacks; give all nodes the same key",
            ),
            Self::RemovedNodeLost { node } => write!(
                f,
                "Warning: {node} is removed, but may still run resources, which start elsewhere only \
                 when it is confirmed off. Unless the cluster fences it, switch it off and run 'pcs \
                 stonith confirm {node}'"
            ),
            Self::RemovedNodeInUse { node } => write!(
                f,
                "Warning: {node} is removed, but the cluster stays connected to it until the \
                 maintenance ends, and then moves its resources. Afterwards stop and disable the \
                 service {} there",
                Service::Remote
            ),
            Self::RemoteHostIsMember { host } => write!(
                f,
                "Warning: '{host}' is a cluster node, so its host is left alone. If the service {} runs \
                 for the remote node, stop and disable it manually",
                Service::Remote
            ),
            Self::RemoteHostsUnknown { hosts } => write!(
                f,
                "Warning: {} is not authenticated, so you must manage the service {} and the file \
                 /etc/pacemaker/authkey there manually",
                quoted(hosts),
                Service::Remote
            ),
            Self::DisablingTieBreaker => {
                f.write_str("The arbitrator replaces auto_tie_breaker, which will be disabled.")
            }
            Self::EnablingTieBreaker => f.write_str(
                "Warning: SBD fencing is enabled in the cluster. To keep it effective, \
                 auto_tie_breaker quorum option will be enabled.",
            ),
            Self::SbdPairWithoutDisks => write!(
                f,
                "Warning: {PAIR_LIMIT}. To survive the failure of either node, {PAIR_REMEDY}"
            ),
            Self::TokenRaisedDuringUpgrade { nodes } => write!(
                f,
                "Warning: the cluster relies on watchdogs alone, and an earlier version runs on \
                 {}. With a higher totem token timeout, the loss of a node can reset the \
                 surviving nodes. Finish the upgrade first, or restore the previous timeout",
                quoted(nodes)
            ),
            Self::Device(progress) => progress.fmt(f),
            Self::Key(progress) => progress.fmt(f),
            Self::SendingSbdConf => f.write_str("Distributing SBD config..."),
            Self::EnablingSbd => f.write_str("Enabling sbd..."),
            Self::DisablingSbd => f.write_str("Disabling sbd..."),
            Self::RestartRequired => {
                f.write_str("Warning: Cluster restart is required in order to apply these changes.")
            }
        }
    }
}
