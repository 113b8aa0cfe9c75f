//! The faults of a host, and the reactions of the cluster that each one justifies.

use std::fmt;

/// A fault that hits one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    PowerLoss,
    CutCable,
    /// The cable returns at about the moment when the token runs out.
    BriefCut,
    /// Like `BriefCut`, but some peers are heard again earlier than the others.
    UnevenCut,
    HearsNothing,
    IsNotHeard,
    LosesPackets,
    LosesLargePackets,
    /// Heartbeats pass, but the connections to the peers carry nothing.
    StalledMessages,
    /// Like `StalledMessages`, but only a fencing ends it.
    NoMessages,
    PausedHost,
    PausedDaemon,
    KilledDaemon,
    KilledExecutor,
    /// The executor is stopped for good, and a resource on its host dies.
    HungExecutor,
    FullDisk,
    OrderlyStop,
    /// The host sets `maintenance-mode` for the whole cluster.
    Maintenance,
    /// The node is stopped in maintenance mode, which ends while its resources still run.
    StopInMaintenance,
}

/// The strongest reaction to a fault that is not a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Impact {
    /// All resources stay where they are.
    None,
    /// The node may lose its vote and its resources.
    Leaves,
    /// The node may be fenced once.
    Fails,
    /// Like `Fails`, but a pair cannot tell which end of the link is at fault.
    LinkFails,
}

/// Each fault with its name for `--fault`, and its weight in the random choice. A fault that the cluster needs long
/// to detect is rare, to keep a run short.
pub(super) const FAULTS: [(Fault, &str, usize); 19] = [
    (Fault::PowerLoss, "power-loss", 8),
    (Fault::CutCable, "cut-cable", 4),
    (Fault::BriefCut, "brief-cut", 4),
    (Fault::UnevenCut, "uneven-cut", 4),
    (Fault::HearsNothing, "hears-nothing", 3),
    (Fault::IsNotHeard, "is-not-heard", 3),
    (Fault::LosesPackets, "loses-packets", 2),
    (Fault::LosesLargePackets, "loses-large-packets", 2),
    (Fault::StalledMessages, "stalled-messages", 2),
    (Fault::NoMessages, "no-messages", 1),
    (Fault::PausedHost, "paused-host", 6),
    (Fault::PausedDaemon, "paused-daemon", 3),
    (Fault::KilledDaemon, "killed-daemon", 5),
    (Fault::KilledExecutor, "killed-executor", 3),
    (Fault::HungExecutor, "hung-executor", 1),
    (Fault::FullDisk, "full-disk", 3),
    (Fault::OrderlyStop, "orderly-stop", 4),
    (Fault::Maintenance, "maintenance", 2),
    (Fault::StopInMaintenance, "stop-in-maintenance", 2),
];

impl Fault {
    pub(super) fn impact(self) -> Impact {
        match self {
            Self::KilledExecutor | Self::Maintenance => Impact::None,
            Self::FullDisk | Self::OrderlyStop => Impact::Leaves,
            Self::PowerLoss
            | Self::PausedHost
            | Self::PausedDaemon
            | Self::KilledDaemon
            | Self::HungExecutor
            | Self::StopInMaintenance => Impact::Fails,
            Self::CutCable
            | Self::BriefCut
            | Self::UnevenCut
            | Self::HearsNothing
            | Self::IsNotHeard
            | Self::LosesPackets
            | Self::LosesLargePackets
            | Self::StalledMessages
            | Self::NoMessages => Impact::LinkFails,
        }
    }

    /// Tells whether the fault lasts until the cluster itself removes it.
    pub(super) fn is_permanent(self) -> bool {
        matches!(self, Self::NoMessages | Self::HungExecutor)
    }

    /// Tells whether the peers stop hearing the host's heartbeats, so that a recovery follows.
    pub(super) fn silences(self) -> bool {
        matches!(
            self,
            Self::PowerLoss
                | Self::CutCable
                | Self::HearsNothing
                | Self::IsNotHeard
                | Self::PausedHost
        )
    }

    /// Tells whether a cluster can recover from both faults by itself. A permanent fault can keep the operator from
    /// ending maintenance mode, in which no node is fenced, and two of them can cost the majority for good.
    pub(super) fn combines_with(self, other: Self) -> bool {
        let blocks = |one: Self, two: Self| {
            one.is_permanent() && (two.is_permanent() || two.sets_maintenance())
        };
        !blocks(self, other) && !blocks(other, self)
    }

    pub(super) fn sets_maintenance(self) -> bool {
        matches!(self, Self::Maintenance | Self::StopInMaintenance)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::PowerLoss => "loses its power",
            Self::CutCable => "has its cable cut",
            Self::BriefCut => "has its cable out for about a token",
            Self::UnevenCut => "loses its peers for about a token, some longer than others",
            Self::HearsNothing => "hears nothing",
            Self::IsNotHeard => "is not heard",
            Self::LosesPackets => "loses a fifth of its packets",
            Self::LosesLargePackets => "loses its large packets",
            Self::StalledMessages => "exchanges only heartbeats",
            Self::NoMessages => "exchanges only heartbeats from now on",
            Self::PausedHost => "stands still",
            Self::PausedDaemon => "has a node daemon that stands still",
            Self::KilledDaemon => "has its node daemon killed",
            Self::KilledExecutor => "has its executor killed",
            Self::HungExecutor => "has a hung executor and a dead resource",
            Self::FullDisk => "has a full disk",
            Self::OrderlyStop => "is stopped in order",
            Self::Maintenance => "sets maintenance mode",
            Self::StopInMaintenance => "is stopped in maintenance mode",
        })
    }
}
