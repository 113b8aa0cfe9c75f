//! The journal's entries about the quorum device.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A change between one node and the quorum device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DeviceEvent {
    /// The node has connected to the device.
    Connected,
    /// A working connection has ended.
    Lost,
    /// An attempt to connect has failed for a new cause.
    Failed,
    /// The device votes for the node's partition.
    Granted,
    /// The device does not vote for the node's partition.
    Denied,
    /// The heuristics have passed.
    HeuristicsPassed,
    /// The heuristics have failed.
    HeuristicsFailed,
}

impl DeviceEvent {
    /// Returns `true` if the change is for the worse.
    pub fn is_warning(self) -> bool {
        matches!(self, Self::Lost | Self::Failed | Self::Denied | Self::HeuristicsFailed)
    }

    pub(super) fn describe(
        self,
        f: &mut fmt::Formatter<'_>,
        node: &str,
        device: &str,
        reason: &str,
    ) -> fmt::Result {
        let device = format_args!("the quorum device {device}");
        match self {
            Self::Connected => write!(f, "{node} is connected to {device}"),
            Self::Lost => write!(f, "{node} lost {device}: {reason}"),
            Self::Failed => write!(f, "{node} cannot use {device}: {reason}"),
            Self::Granted => write!(f, "{device} votes for {node}"),
            Self::Denied => write!(f, "{device} does not vote for {node}"),
            Self::HeuristicsPassed => write!(f, "the heuristics for {device} pass again on {node}"),
            Self::HeuristicsFailed => {
                write!(f, "the heuristics for {device} fail on {node}: {reason}")
            }
        }
    }
}
