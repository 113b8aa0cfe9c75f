//! Requests to a fencer: the action, the target and the client.

use std::fmt;

use model::{BootId, NodeId};
use serde::{Deserialize, Serialize};

/// A fencing action.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// Powers the node on, or restores its storage access.
    On,
    /// Powers the node off.
    Off,
    /// Power-cycles the node.
    Reboot,
}

impl Action {
    /// Returns the action's name as used by agents and in the configuration.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::On => "on",
            Self::Off => "off",
            Self::Reboot => "reboot",
        }
    }

    /// Parses an action name. `poweroff` is a legacy alias of `off`.
    pub fn parse(word: &str) -> Option<Self> {
        match word {
            "on" => Some(Self::On),
            "off" | "poweroff" => Some(Self::Off),
            "reboot" => Some(Self::Reboot),
            _ => None,
        }
    }

    /// Returns `true` for `Off` and `Reboot`, which stop everything that runs on the node.
    pub fn ends_boot(self) -> bool {
        match self {
            Self::Off | Self::Reboot => true,
            Self::On => false,
        }
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The cluster-wide ID of a fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FencingId {
    /// The node that coordinates the fencing.
    pub by: NodeId,
    /// A number that is unique on the coordinating node, even across restarts.
    pub number: u64,
}

/// An ID, chosen by the caller, of a client that waits for a fencing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

/// The node to be fenced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// The node name that is passed to fence devices.
    pub name: String,
    /// The node ID, or `None` if the target is not a cluster node.
    pub node: Option<NodeId>,
    /// The target's boot ID. The result of the fencing no longer applies once the target has
    /// rebooted.
    pub boot: Option<BootId>,
}

impl Target {
    /// Returns `true` if both targets name the same node, and do not name different boots.
    pub(super) fn is_same(&self, other: &Self) -> bool {
        let same_boot = self.boot.is_none() || other.boot.is_none() || self.boot == other.boot;
        self.is_named(&other.name) && same_boot
    }

    pub(super) fn is_named(&self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }
}

/// A request for a fencing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub target: Target,
    pub action: Action,
    /// The name of the requesting program or daemon.
    pub client: String,
    /// The requesting user. `None` for the cluster itself, and in requests of older versions.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<String>,
    /// A human-readable reason, which may be empty.
    pub reason: String,
    /// `true` if the cluster made the request rather than an operator. Such a request is subject to
    /// the fencing limit, and is skipped if the target is already fenced.
    pub by_cluster: bool,
    /// The time added to each device's own delay. `None` disables all delays.
    pub delay_ms: Option<u64>,
    /// The timeout for devices that do not configure one.
    pub timeout_ms: u64,
    /// The maximum age of an identical, successful fencing that satisfies this request.
    pub tolerance_ms: u64,
}
