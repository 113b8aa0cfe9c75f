//! The actions that run on several hosts at once, and the errors for the hosts on which they fail.

use std::collections::BTreeMap;
use std::fmt;

use client::peers::PcsdError;
use pcs::cluster::protocol::{FileKind, Request};
use pcs::text::quoted;

/// A request that an operation sends to several hosts at once.
///
/// The field `all` is `true` if the request goes to every node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostAction {
    Start {
        all: bool,
    },
    /// The first phase of stopping the cluster, which stops the resources.
    StopResources {
        all: bool,
    },
    /// The second phase of stopping the cluster, in which the node leaves the membership.
    StopMembership {
        all: bool,
    },
    Enable {
        all: bool,
    },
    Disable {
        all: bool,
    },
    EnableNewCluster,
    EnableNewNode,
    Destroy,
    /// Removes the remains of an earlier cluster from hosts that join or leave a cluster.
    DestroyRemains,
    UpdateConf,
    /// Copies corosync.conf to the hosts without changing it.
    CopyConf,
    SaveBoothConf {
        hosts: Vec<String>,
    },
    SaveDeviceCertificate,
    RemoveDeviceCertificate,
    SaveSbdConf,
    EnableSbd,
    DisableSbd,
    OpenDisks {
        disks: String,
    },
}

impl HostAction {
    pub(super) fn request(&self) -> Request {
        match self {
            Self::Start { .. } => Request::ClusterStart,
            Self::StopResources { .. } | Self::StopMembership { .. } => Request::ClusterStop,
            Self::Enable { .. } | Self::EnableNewCluster | Self::EnableNewNode => {
                Request::ClusterEnable
            }
            Self::Disable { .. } => Request::ClusterDisable,
            Self::Destroy | Self::DestroyRemains => Request::ClusterDestroy,
            Self::UpdateConf | Self::CopyConf => Request::SetCorosyncConf,
            Self::SaveBoothConf { .. } => Request::SetBoothConfig,
            Self::SaveDeviceCertificate => Request::ImportDeviceCertificate,
            Self::RemoveDeviceCertificate => Request::DestroyDeviceStorage,
            Self::SaveSbdConf => Request::SetSbdConfig,
            Self::EnableSbd => Request::SbdEnable,
            Self::DisableSbd => Request::SbdDisable,
            Self::OpenDisks { .. } => Request::OpenDisks,
        }
    }

    /// Returns the message for a host on which the action has succeeded.
    pub(super) fn success_text(&self) -> String {
        let text = match self {
            Self::Start { .. } => "Starting Cluster...",
            Self::StopResources { .. } => "Stopping Cluster (pacemaker)...",
            Self::StopMembership { .. } => "Stopping Cluster (corosync)...",
            Self::Enable { .. } => "Cluster Enabled",
            Self::Disable { .. } => "Cluster Disabled",
            Self::EnableNewCluster | Self::EnableNewNode => "Cluster enabled",
            Self::Destroy | Self::DestroyRemains => "Successfully destroyed cluster",
            Self::UpdateConf | Self::CopyConf => "Succeeded",
            Self::SaveBoothConf { .. } => "Booth config saved",
            Self::SaveDeviceCertificate | Self::RemoveDeviceCertificate => "Succeeded",
            Self::SaveSbdConf => "SBD config saved",
            Self::EnableSbd => "sbd enabled",
            Self::DisableSbd => "sbd disabled",
            Self::OpenDisks { disks } => return format!("has access to {disks}"),
        };
        text.to_owned()
    }

    /// Returns the heading that is printed above the list of host failures, if this action has one.
    pub fn failure_heading(&self) -> Option<String> {
        let unable = |verb: &str, all: bool| {
            format!("unable to {verb} {}", if all { "all nodes" } else { "nodes" })
        };
        Some(match self {
            Self::Start { all } => unable("start", *all),
            Self::StopResources { all } | Self::StopMembership { all } => unable("stop", *all),
            Self::Enable { all } => unable("enable", *all),
            Self::Disable { all } => unable("disable", *all),
            Self::EnableNewCluster => unable("enable", true),
            Self::EnableNewNode => "unable to enable the new node".to_owned(),
            Self::Destroy => "unable to destroy cluster".to_owned(),
            Self::DestroyRemains => "unable to destroy cluster on all hosts".to_owned(),
            Self::UpdateConf => {
                "Unable to set corosync config on all nodes; only the nodes listed with \
                 'Succeeded' have the new one. When all nodes respond, run 'pcs cluster sync' on \
                 a node that has it, then 'pcs cluster reload corosync' if the cluster runs"
                    .to_owned()
            }
            Self::CopyConf => "Unable to set corosync config".to_owned(),
            Self::SaveBoothConf { hosts } => {
                format!("Unable to save the booth configuration on all of {}", quoted(hosts))
            }
            Self::SaveDeviceCertificate => {
                "Unable to store the certificate for the quorum device; corosync.conf was not changed"
                    .to_owned()
            }
            Self::RemoveDeviceCertificate => return None,
            Self::SaveSbdConf | Self::EnableSbd | Self::DisableSbd | Self::OpenDisks { .. } => {
                return None;
            }
        })
    }
}

/// An action on the cluster services of this host. It is displayed as a verb, such as "start".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocalAction {
    Start,
    Stop,
    Kill,
}

impl fmt::Display for LocalAction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Start => "start",
            Self::Stop => "stop",
            Self::Kill => "kill",
        })
    }
}

/// A change that requires a stopped cluster. It is displayed as a phrase such as "rename the
/// cluster".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OfflineChange {
    RenameCluster,
    RenameNode,
}

impl fmt::Display for OfflineChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::RenameCluster => "rename the cluster",
            Self::RenameNode => "rename a node of the cluster",
        })
    }
}

/// The failure of a request on one host. Its text begins with the host name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostFailure {
    pub host: String,
    pub cause: FailureCause,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailureCause {
    Request(PcsdError),
    /// The response cannot be parsed as the answer to this request.
    InvalidResponse {
        reason: String,
    },
    /// The host could not write or remove a file.
    File {
        kind: FileKind,
        message: String,
    },
    /// The host's response does not say what happened to one of the files in the request.
    NoFileResult {
        kind: FileKind,
    },
}

impl HostFailure {
    pub fn of_request(host: &str, error: PcsdError) -> Self {
        Self { host: host.to_owned(), cause: FailureCause::Request(error) }
    }

    /// Parses a JSON response.
    pub(super) fn parse<T: serde::de::DeserializeOwned>(
        host: &str,
        response: Result<String, PcsdError>,
    ) -> Result<T, Self> {
        let body = response.map_err(|error| Self::of_request(host, error))?;
        serde_json::from_str(&body).map_err(|error| Self {
            host: host.to_owned(),
            cause: FailureCause::InvalidResponse { reason: error.to_string() },
        })
    }
}

impl fmt::Display for HostFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = &self.host;
        match &self.cause {
            FailureCause::Request(error) => f.write_str(&error.line(host)),
            FailureCause::InvalidResponse { reason } => {
                write!(f, "{host}: the response of its pcsd cannot be read: {reason}")
            }
            FailureCause::File { kind, message } => {
                write!(f, "{host}: unable to handle the file '{}': {message}", kind.label())
            }
            FailureCause::NoFileResult { kind } => {
                write!(
                    f,
                    "{host}: the response of its pcsd has no result for the file '{}'",
                    kind.label()
                )
            }
        }
    }
}

/// An action that did not succeed on all hosts. It has succeeded on the hosts that are not listed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActionFailure {
    pub action: HostAction,
    pub failures: Vec<HostFailure>,
    /// The hosts that did not get the request, because they had failed a check before.
    pub skipped: Vec<HostFailure>,
}

impl ActionFailure {
    /// Returns the error messages. A message can have several lines.
    pub fn messages(&self) -> Vec<String> {
        let mut messages: Vec<String> = self.skipped.iter().map(ToString::to_string).collect();
        let failures = self.failures.iter().map(ToString::to_string);
        match self.action.failure_heading() {
            Some(heading) => {
                messages.push([heading].into_iter().chain(failures).collect::<Vec<_>>().join("\n"));
            }
            None => messages.extend(failures),
        }
        messages
    }
}

/// A reason why hosts should not join a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckFailure {
    Host(HostFailure),
    RunningServices {
        host: String,
        services: Vec<String>,
    },
    HasConfiguration {
        host: String,
    },
    /// The hosts have different software versions. Maps each version to its hosts.
    Versions(BTreeMap<String, Vec<String>>),
}

impl CheckFailure {
    /// Returns `true` if the host seems to be in a cluster already. A forced request ignores such a
    /// failure.
    pub fn is_membership(&self) -> bool {
        matches!(self, Self::RunningServices { .. } | Self::HasConfiguration { .. })
    }
}

impl fmt::Display for CheckFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MEMBER: &str = "the host seems to be in a cluster already";
        match self {
            Self::Host(failure) => failure.fmt(f),
            Self::RunningServices { host, services } => {
                write!(f, "{host}: Running cluster services: {}, {MEMBER}", quoted(services))
            }
            Self::HasConfiguration { host } => {
                write!(f, "{host}: Cluster configuration files found, {MEMBER}")
            }
            Self::Versions(versions) => {
                let lists: Vec<String> = versions
                    .iter()
                    .map(|(version, hosts)| format!("{version} on {}", quoted(hosts)))
                    .collect();
                write!(f, "Hosts do not have the same version: {}", lists.join("; "))
            }
        }
    }
}

/// A node that was started but did not come online in time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LateNode {
    /// The node's name, or `None` for this node.
    pub name: Option<String>,
    /// The condition that the node is still waiting for, as its daemon describes it.
    pub waiting_for: Option<String>,
}

impl fmt::Display for LateNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = self.name.as_deref().unwrap_or("this node");
        write!(f, "waiting timeout: {name} is not online yet")?;
        match &self.waiting_for {
            Some(reason) => write!(f, ", it waits: {reason}"),
            None => f.write_str(", and reports no reason; run 'pcs status' there"),
        }
    }
}
