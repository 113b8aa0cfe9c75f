//! The simulated fence devices and the state of a running fence agent.

use model::NodeId;

use crate::setting::Fencing;

/// A fence device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Device {
    /// Switches the power of a host.
    Power,
    /// Like [`Self::Power`], but fails more often than not.
    Unreliable,
    /// Always fails.
    Broken,
    /// Switches one of two power supplies.
    SupplyA,
    /// Switches the other power supply.
    SupplyB,
    /// Reports success, but acts on a host outside the cluster.
    WrongOutlet,
    /// Revokes and restores a host's access to the shared storage.
    Storage,
    /// Writes a reset message to the host's slot on the shared sbd disk.
    SbdDisk,
}

impl Device {
    /// Returns the devices that a cluster with this fencing setup has.
    pub(crate) fn all_of(fencing: Fencing) -> &'static [Self] {
        match fencing {
            Fencing::Disabled | Fencing::Watchdog => &[],
            Fencing::Failing => &[Self::Broken],
            Fencing::Power => &[Self::Power],
            Fencing::Levels => &[Self::Unreliable, Self::SupplyA, Self::SupplyB],
            Fencing::WrongOutlet => &[Self::WrongOutlet, Self::Power],
            Fencing::Storage => &[Self::Storage],
            Fencing::SbdDisk => &[Self::SbdDisk],
        }
    }

    /// Returns the device's id in the configuration.
    pub(crate) fn id(self) -> &'static str {
        match self {
            Self::Power => "power",
            Self::Unreliable => "unreliable",
            Self::Broken => "broken",
            Self::SupplyA => "supply-a",
            Self::SupplyB => "supply-b",
            Self::WrongOutlet => "wrong",
            Self::Storage => "storage",
            Self::SbdDisk => "sbd-disk",
        }
    }
}

/// A running fence agent.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AgentRun {
    /// The node whose daemon started the agent.
    pub(crate) by: NodeId,
    /// The boot number of the node that started the agent. The agent survives a daemon restart, but
    /// not a reboot.
    pub(crate) boots: u64,
    /// The id that the node daemon assigned to this run.
    pub(crate) run: u64,
    pub(crate) device: Device,
    pub(crate) target: NodeId,
    /// `true` for the action `on`, `false` for `off` and `reboot`.
    pub(crate) switches_on: bool,
    /// `true` for the action `reboot`.
    pub(crate) reboots: bool,
    /// The time at which the agent is killed.
    pub(crate) deadline: u64,
}
