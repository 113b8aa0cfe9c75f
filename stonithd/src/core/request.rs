//! Requests to a fencer: the action, the target and the client.

use std::fmt;

use model::{BootId, NodeId};
use serde::{Deserialize, Serialize};

/// What is done to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// Switch it on, or give it its storage back.
    On,
    /// Switch it off.
    Off,
    /// Switch it off and on again.
    Reboot,
}

impl Action {
    /// Returns the word that agents and configurations use.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::On => "on",
            Self::Off => "off",
            Self::Reboot => "reboot",
        }
    }

    /// Reads the word that configurations use; `poweroff` is an old one.
    pub fn parse(word: &str) -> Option<Self> {
        match word {
            "on" => Some(Self::On),
            "off" | "poweroff" => Some(Self::Off),
            "reboot" => Some(Self::Reboot),
            _ => None,
        }
    }

    /// Tells whether nothing that ran on the node runs after it.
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

/// The number of a fencing: the node that coordinates it, and its own count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FencingId {
    /// Who coordinates it.
    pub by: NodeId,
    /// Unique on that node, also after a restart.
    pub number: u64,
}

/// Who waits for the end of a fencing; the caller's own number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

/// Whom a fencing is for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Target {
    /// The name that devices know it by.
    pub name: String,
    /// The cluster node, if it is one.
    pub node: Option<NodeId>,
    /// The boot that is meant: a fencing proves nothing of a later one.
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
    /// Whom.
    pub target: Target,
    /// What.
    pub action: Action,
    /// The program or daemon that asks.
    pub client: String,
    /// Why, in words for people; may be empty.
    pub reason: String,
    /// The cluster decided it, not an operator: a fencing that was done is not repeated, and the
    /// limit holds.
    pub by_cluster: bool,
    /// On top of the delays that devices have of their own; none = no delay at all.
    pub delay_ms: Option<u64>,
    /// How long a device may take, where its own parameters don't say.
    pub timeout_ms: u64,
    /// The same fencing, if it ended no longer than this ago, is enough.
    pub tolerance_ms: u64,
}
