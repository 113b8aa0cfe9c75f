//! The kinds of fence devices, and an agent that uses one.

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
    /// Takes the shared storage from a host, and gives it back.
    Storage,
    /// Writes to the host's mailbox on the sbd disk.
    SbdDisk,
}

impl Device {
    /// Returns the devices of a cluster.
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

/// A fence agent that runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AgentRun {
    /// The node whose daemon started it.
    pub(crate) by: NodeId,
    /// The number of that node's boot. The agent outlives the daemon, but not the boot.
    pub(crate) boots: u64,
    /// The daemon's number for it.
    pub(crate) run: u64,
    pub(crate) device: Device,
    pub(crate) target: NodeId,
    /// The action is `on`, not `off` or `reboot`.
    pub(crate) switches_on: bool,
    /// The agent is killed at this time.
    pub(crate) deadline: u64,
}
