//! The causes for which a node has no working connection to the quorum device.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{FailedHeuristic, HeuristicFailure};

/// The cause for which a node has no working connection to the quorum device.
///
/// `Display` gives a clause in which "it" is the device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceFailure {
    /// The `device` section of corosync.conf is invalid.
    Misconfigured { error: String },
    /// The host name has no address.
    Unresolved { error: String },
    /// The host refuses the TCP connection.
    Refused,
    /// The network reports another error.
    Unreachable { error: String },
    /// The host or the server does not respond in time.
    Silent,
    /// The server closed or reset the connection.
    Closed,
    /// This node has no usable CA certificate, certificate or key.
    NoCredentials { error: String },
    /// This node does not accept the server's certificate.
    ServerCertificate { error: String },
    /// The server does not accept this node's certificate.
    ClientCertificate { error: String },
    /// The TLS handshake failed for another cause.
    Tls { error: String },
    /// The server requires TLS, and `tls` is `off`.
    TlsRequiredByServer,
    /// `tls` is `required`, and the server does not offer TLS.
    TlsNotOffered,
    /// The server sent bytes that are not a valid message, or a message out of order.
    Malformed { error: String },
    /// The server lacks something that the settings need.
    Unsupported { feature: String },
    /// The server responded with an error.
    Server {
        /// The error code of corosync-qnetd.
        code: ServerError,
    },
}

/// An error code of corosync-qnetd.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
pub struct ServerError(pub u16);

impl ServerError {
    pub const TLS_REQUIRED: Self = Self(3);
    pub const INTERNAL: Self = Self(10);
    pub const UNKNOWN_ALGORITHM: Self = Self(12);
    pub const HEARTBEAT_OUT_OF_RANGE: Self = Self(13);
    pub const NOT_FOR_ALGORITHM: Self = Self(14);
    pub const TIE_BREAKER_DIFFERS: Self = Self(15);
    pub const ALGORITHM_DIFFERS: Self = Self(16);
    pub const DUPLICATE_NODE: Self = Self(17);
    pub const BAD_CONFIGURED_NODES: Self = Self(18);
    pub const BAD_MEMBERS: Self = Self(19);

    /// Returns `true` if the cause is another client with the same cluster name.
    pub fn is_conflict(self) -> bool {
        [Self::TIE_BREAKER_DIFFERS, Self::ALGORITHM_DIFFERS, Self::DUPLICATE_NODE].contains(&self)
    }

    fn meaning(self) -> &'static str {
        match self.0 {
            1 => "it requires a message that this node does not support",
            2 => "it requires an option that this node does not support",
            3 => "it requires TLS",
            4 => "it does not support a message that this node sent",
            5 => "it rejects a message as too long",
            6 | 11 => "it did not receive this node's initialization message",
            7 => "a message from this node lacks a required option",
            8 => "it received an unexpected message",
            9 => "it cannot decode a message",
            10 => "it reports an internal error",
            12 => "it does not support the algorithm for this cluster",
            13 => "it does not accept the heartbeat interval",
            14 => "the configured algorithm does not support a message that this node sent",
            15 => {
                "other nodes with the same cluster name are connected with a different tie \
                 breaker"
            }
            16 => "other nodes with the same cluster name are connected with a different algorithm",
            17 => "another node with the same cluster name and node ID is already connected",
            18 => "it rejects the list of configured nodes",
            19 => "it rejects the list of members",
            _ => "it reports an unknown error",
        }
    }
}

impl fmt::Display for DeviceFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Misconfigured { error } => write!(f, "its settings are invalid: {error}"),
            Self::Unresolved { error } => write!(f, "its name cannot be resolved ({error})"),
            Self::Refused => f.write_str("it refuses the connection"),
            Self::Unreachable { error } => write!(f, "it is unreachable ({error})"),
            Self::Silent => f.write_str("it does not respond"),
            Self::Closed => f.write_str("it closed the connection"),
            Self::NoCredentials { error } => {
                write!(f, "the node has no usable certificate for it ({error})")
            }
            Self::ServerCertificate { error } => {
                write!(f, "its certificate is not trusted ({error})")
            }
            Self::ClientCertificate { error } => {
                write!(f, "it rejects the node's certificate ({error})")
            }
            Self::Tls { error } => write!(f, "the TLS handshake failed ({error})"),
            Self::TlsRequiredByServer => f.write_str("it requires TLS, but tls is off"),
            Self::TlsNotOffered => f.write_str("it does not offer TLS, but tls is required"),
            Self::Malformed { error } => write!(f, "it sent a malformed message ({error})"),
            Self::Unsupported { feature } => write!(f, "it does not support {feature}"),
            Self::Server { code } => write!(f, "{} (error {})", code.meaning(), code.0),
        }
    }
}

impl fmt::Display for FailedHeuristic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "exec_{} ", self.name)?;
        match &self.cause {
            HeuristicFailure::Exited { code } => write!(f, "exited with status {code}"),
            HeuristicFailure::Killed { signal } => write!(f, "was killed by signal {signal}"),
            HeuristicFailure::TimedOut { timeout_ms } => {
                write!(f, "did not finish within {timeout_ms} ms")
            }
            HeuristicFailure::NotStarted { error } => write!(f, "cannot be started ({error})"),
        }
    }
}
