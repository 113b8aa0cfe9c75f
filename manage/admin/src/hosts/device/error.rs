//! The errors of operations on the quorum device.

use model::quorum_device::DeviceFailure;
use pcs::text::quoted;

use crate::hosts::HostFailure;

/// An error of an operation on the quorum device.
#[derive(Debug, thiserror::Error)]
pub enum DeviceError {
    #[error(
        "The cluster has the arbitrator {}, and cannot have a quorum device as well. Remove the \
         arbitrator first: 'pcs cluster node remove {}'",
        quoted(nodes),
        nodes.join(" ")
    )]
    HasArbitrator { nodes: Vec<String> },
    #[error(
        "The version on {} does not support quorum devices. Upgrade it, and restart pcsd and the \
         cluster there; nothing was changed",
        quoted(nodes)
    )]
    OldVersion { nodes: Vec<String> },
    /// The new settings of the device are invalid for this reason.
    #[error("The quorum device could not vote after this change: {0}")]
    Invalid(String),
    /// The change could cost the members their quorum, because these nodes are missing.
    #[error(
        "Without {}, the running nodes could lose quorum because of this change. Start the \
         missing nodes first",
        quoted(missing)
    )]
    QuorumLoss { missing: Vec<String> },
    /// The device cannot be used with the new settings. `nodes` is empty if the failure concerns the
    /// whole cluster.
    #[error(
        "The quorum device on '{host}', port {port}, cannot be used{}: {failure}. Nothing was \
         changed. {}",
        if nodes.is_empty() { String::new() } else { format!(" from {}", quoted(nodes)) },
        advice(failure)
    )]
    Unusable { host: String, port: u16, nodes: Vec<String>, failure: DeviceFailure },
    /// The host of the device did not issue a certificate.
    #[error(
        "Unable to get a certificate from the quorum device: {0}\nNothing was changed. The \
         device's host needs pcsd and an initialized corosync-qnetd"
    )]
    NotIssued(HostFailure),
    /// A key or certificate cannot be created or read.
    #[error("Unable to handle the certificates for the quorum device: {0}")]
    Certificate(String),
}

fn advice(failure: &DeviceFailure) -> &'static str {
    match failure {
        DeviceFailure::Unresolved { .. }
        | DeviceFailure::Refused
        | DeviceFailure::Unreachable { .. }
        | DeviceFailure::Silent
        | DeviceFailure::Malformed { .. } => {
            "Check the address, the firewall and that corosync-qnetd runs there"
        }
        DeviceFailure::NoCredentials { .. }
        | DeviceFailure::ServerCertificate { .. }
        | DeviceFailure::ClientCertificate { .. } => {
            "To get new certificates, run 'pcs host auth' for the device's host, and name the host \
             in this command"
        }
        DeviceFailure::Server { code } if code.is_conflict() => {
            "Check with 'pcs qdevice status net' there that no other cluster has this name"
        }
        DeviceFailure::Misconfigured { .. }
        | DeviceFailure::Closed
        | DeviceFailure::Tls { .. }
        | DeviceFailure::TlsRequiredByServer
        | DeviceFailure::TlsNotOffered
        | DeviceFailure::Unsupported { .. }
        | DeviceFailure::Server { .. } => {
            "Compare the settings with the options and the log of corosync-qnetd there"
        }
    }
}
