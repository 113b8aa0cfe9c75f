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
        "Without {}, the running nodes could lose quorum by this change. Start the missing nodes \
         first, or use --force to override",
        quoted(missing)
    )]
    QuorumLoss { missing: Vec<String> },
    /// The device cannot be used at its new address.
    #[error(
        "The quorum device on '{host}', port {port}, cannot be used: {failure}. Nothing was changed. \
         Check the address and that corosync-qnetd runs there, or use --force to override"
    )]
    Unusable { host: String, port: u16, failure: DeviceFailure },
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
