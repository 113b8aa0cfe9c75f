//! The request with which a node checks a quorum device before the cluster uses it.

use serde::{Deserialize, Serialize};

/// The content of [`Request::CheckDevice`](super::protocol::Request::CheckDevice).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceCheck {
    /// The corosync.conf that names the device.
    pub corosync_conf: String,
    pub credentials: CheckCredentials,
}

/// The certificates for the TLS handshake of a [`DeviceCheck`].
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CheckCredentials {
    /// The certificates that the node has.
    Stored,
    /// The certificates are not issued yet, so the check ends before the handshake.
    Pending,
    /// Certificates that the node does not keep: the CA's in PEM and the cluster's in PKCS#12.
    New { ca: Vec<u8>, pkcs12: Vec<u8> },
}

impl std::fmt::Debug for CheckCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Stored => "Stored",
            Self::Pending => "Pending",
            Self::New { .. } => "New",
        })
    }
}
