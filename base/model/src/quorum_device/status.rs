//! The settings and the state of one node's connection to the quorum device, for tools.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DeviceFailure, DeviceVote};
use crate::{NodeId, WallTime};

/// The rule by which the quorum device chooses a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceAlgorithm {
    /// `ffsplit`: one vote for a partition with at least half of the nodes.
    #[default]
    FiftyFifty,
    /// `lms`: enough votes for the best partition of any size.
    LastManStanding,
    /// `2nodelms`: like `lms`, for exactly two nodes.
    TwoNodeLastManStanding,
}

impl DeviceAlgorithm {
    /// Returns the keyword used in `corosync.conf`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::FiftyFifty => "ffsplit",
            Self::LastManStanding => "lms",
            Self::TwoNodeLastManStanding => "2nodelms",
        }
    }
}

/// The node whose partition wins if the quorum device finds two partitions equal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceTieBreaker {
    /// The node with the lowest ID.
    #[default]
    Lowest,
    /// The node with the highest ID.
    Highest,
    /// The node with this ID.
    Node(NodeId),
}

/// The `tls` setting of the quorum device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceTls {
    /// TLS is not used.
    Off,
    /// TLS is used if the other side offers it.
    #[default]
    On,
    /// The node connects only with TLS.
    Required,
}

/// The times at which the heuristics run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum HeuristicsMode {
    /// Never.
    #[default]
    Off,
    /// At each change of membership and each new connection.
    Sync,
    /// As with `Sync`, and periodically.
    On,
}

/// The result of one run of all heuristics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum HeuristicsResult {
    Pass,
    Fail,
}

/// The latest results of the heuristics. A result is `None` before its first run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct HeuristicsStatus {
    pub mode: HeuristicsMode,
    /// The result of the latest run of any kind.
    pub result: Option<HeuristicsResult>,
    /// The result of the latest periodic run.
    pub regular: Option<HeuristicsResult>,
    /// The result of the latest run for a change of membership.
    pub membership: Option<HeuristicsResult>,
    /// The result of the latest run for a new connection.
    pub connect: Option<HeuristicsResult>,
    /// The commands that failed in the latest run.
    pub failed: Vec<FailedHeuristic>,
}

/// A command of the heuristics that failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FailedHeuristic {
    /// The NAME of `exec_NAME`.
    pub name: String,
    pub cause: HeuristicFailure,
}

/// The way in which a command of the heuristics failed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum HeuristicFailure {
    /// The command exited with an error.
    Exited { code: i32 },
    /// A signal ended the command.
    Killed { signal: i32 },
    /// The command did not finish in time.
    TimedOut { timeout_ms: u64 },
    /// The command could not be started.
    NotStarted { error: String },
}

/// The state of the connection to the quorum device.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum DeviceConnection {
    /// The first attempt is still running.
    #[default]
    Connecting,
    /// The node is connected.
    Connected,
    /// The last attempt failed or the connection was lost. The field `failure` has the cause.
    Failed,
}

/// The state of the quorum device as seen by one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct DeviceStatus {
    pub host: String,
    pub port: u16,
    pub algorithm: DeviceAlgorithm,
    pub tie_breaker: DeviceTieBreaker,
    /// The `keep_active_partition_tie_breaker` setting.
    pub keep_active_partition: bool,
    /// The number of votes that the device gives.
    pub votes: u32,
    /// The `tls` setting.
    pub tls: DeviceTls,
    /// The `timeout` setting, or its default.
    pub timeout_ms: u64,
    /// The `sync_timeout` setting, or its default.
    pub sync_timeout_ms: u64,
    /// The time allowed for one attempt to connect.
    pub connect_timeout_ms: u64,
    /// The heartbeat interval that is agreed with the device. The device drops a node after 1.5
    /// intervals without a message.
    pub heartbeat_ms: u64,
    pub connection: DeviceConnection,
    /// `true` if the current connection uses TLS.
    pub tls_active: bool,
    /// `true` if the device asked for this node's certificate on the current connection.
    pub client_certificate_sent: bool,
    /// `true` if the connected server is older than corosync-qnetd 3.0.1.
    pub outdated: bool,
    /// The vote on the current membership view, or `None` while the device decides.
    pub vote: Option<DeviceVote>,
    /// The start of the current connection, in milliseconds since the epoch.
    pub connected_since: Option<WallTime>,
    /// The time of the device's last message, in milliseconds since the epoch.
    pub last_answer: Option<WallTime>,
    pub heuristics: HeuristicsStatus,
    /// The cause of the last failure. It is `None` while the node is connected.
    pub failure: Option<DeviceFailure>,
}

impl DeviceStatus {
    /// Returns `HOST:PORT`, with brackets around an IPv6 address.
    pub fn address(&self) -> String {
        if self.host.contains(':') {
            format!("[{}]:{}", self.host, self.port)
        } else {
            format!("{}:{}", self.host, self.port)
        }
    }
}
