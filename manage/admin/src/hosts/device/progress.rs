//! Progress and warnings of operations on the quorum device.

use std::fmt;

use model::quorum_device::{DeviceStatus, DeviceVote};
use pcs::text::quoted;

use crate::qnetd::OutdatedServer;

/// A progress message or warning about the quorum device. Its text is what `pcs` prints.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DeviceProgress {
    SettingUpCertificates,
    RemovingCertificates,
    /// The device's new host is not a known host, so it was not asked for certificates.
    CertificatesKept {
        host: String,
    },
    /// The pcsd of this node is too old to check the device.
    NotChecked {
        node: String,
    },
    /// These nodes did not get the certificate for the device on `host`.
    NodesSkipped {
        nodes: Vec<String>,
        host: String,
    },
    /// The device votes for all running nodes.
    Votes {
        address: String,
    },
    /// The device's server is too old to decide in time.
    Outdated,
    /// The device does not vote for this node. `status` is `None` if the node does not use the new
    /// settings.
    NoVote {
        node: String,
        status: Option<Box<DeviceStatus>>,
    },
    /// The cluster runs on no node, so the device was not contacted.
    ClusterStopped,
}

impl fmt::Display for DeviceProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SettingUpCertificates => {
                f.write_str("Setting up qdevice certificates on nodes...")
            }
            Self::RemovingCertificates => {
                f.write_str("Removing qdevice certificates from nodes...")
            }
            Self::CertificatesKept { host } => write!(
                f,
                "Warning: Host '{host}' is not known to pcs, so the nodes keep their certificates. \
                 If it is another machine, run 'pcs host auth {host}' and repeat this command"
            ),
            Self::NotChecked { node } => write!(
                f,
                "Warning: the version on {node} cannot check whether {node} reaches the quorum device"
            ),
            Self::NodesSkipped { nodes, host } => write!(
                f,
                "Warning: {} did not get a certificate for the quorum device. When all nodes are \
                 reachable, run 'pcs quorum device update model host={host}'",
                quoted(nodes)
            ),
            Self::Votes { address } => write!(f, "The quorum device at {address} votes."),
            Self::Outdated => {
                write!(f, "Warning: {OutdatedServer}; upgrade it on the device's host")
            }
            Self::NoVote { node, status: None } => write!(
                f,
                "Warning: {node} does not use the new settings of the quorum device yet; see 'pcs \
                 status'"
            ),
            Self::NoVote { node, status: Some(status) } => {
                let address = status.address();
                write!(f, "Warning: the quorum device at {address} does not vote for {node}: ")?;
                match (&status.failure, status.vote) {
                    (Some(failure), _) => write!(f, "{failure}")?,
                    (None, Some(DeviceVote::Denied)) => f.write_str("it denies its vote")?,
                    (None, _) => f.write_str("it has not responded yet")?,
                }
                f.write_str(". The node keeps trying; see 'pcs status'")
            }
            Self::ClusterStopped => {
                f.write_str("The nodes connect to the quorum device when the cluster starts.")
            }
        }
    }
}
