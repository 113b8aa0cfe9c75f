//! The faults that can hit a host, and the cluster reactions that each one justifies.

use std::fmt;

use super::layout::Layout;

/// A fault that hits one host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    PowerLoss,
    CutCable,
    /// The cable is unplugged for about one token timeout.
    BriefCut,
    /// Like `BriefCut`, but the host can reach some peers again earlier than others.
    UnevenCut,
    HearsNothing,
    IsNotHeard,
    LosesPackets,
    LosesLargePackets,
    /// Heartbeats pass, but the connections to the peers carry nothing.
    StalledMessages,
    /// Like `StalledMessages`, but the fault lasts until a node is fenced.
    NoMessages,
    PausedHost,
    PausedDaemon,
    KilledDaemon,
    KilledExecutor,
    /// The executor is suspended permanently, and a resource on its host dies.
    HungExecutor,
    FullDisk,
    OrderlyStop,
    /// The host sets `maintenance-mode` for the whole cluster.
    Maintenance,
    /// The node is stopped in maintenance mode, and maintenance mode ends while the node's
    /// resources still run.
    StopInMaintenance,
    /// The half that begins with the host loses the other half. Both still reach the quorum device
    /// or the arbitrator.
    EvenSplit,
    /// The host of the quorum device loses its power.
    QnetdPowerLoss,
    /// The server of the quorum device is stopped and started again.
    QnetdRestart,
    /// Only this host cannot reach the quorum device.
    QnetdUnreachable,
    /// The operator moves the connection to the remote node to this host.
    MovedConnection,
    /// The guest on this host is killed.
    KilledGuest,
    PausedGuest,
}

/// The strongest cluster reaction that a fault justifies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Impact {
    /// All resources stay where they are.
    None,
    /// The node may leave the cluster and lose its resources, but must not be fenced.
    Leaves,
    /// The node may be fenced once.
    Fails,
    /// Like `Fails`, but a two-node cluster cannot tell which end of the link is faulty.
    LinkFails,
}

/// Each fault with its name for `--fault` and its weight in the random choice. Faults that take
/// long to detect have low weights, to keep runs short.
pub(super) const FAULTS: [(Fault, &str, usize); 26] = [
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
    (Fault::EvenSplit, "even-split", 16),
    (Fault::QnetdPowerLoss, "qnetd-power-loss", 6),
    (Fault::QnetdRestart, "qnetd-restart", 4),
    (Fault::QnetdUnreachable, "qnetd-unreachable", 4),
    (Fault::MovedConnection, "moved-connection", 8),
    (Fault::KilledGuest, "killed-guest", 3),
    (Fault::PausedGuest, "paused-guest", 3),
];

impl Fault {
    pub(super) fn impact(self) -> Impact {
        match self {
            Self::KilledExecutor
            | Self::Maintenance
            | Self::QnetdPowerLoss
            | Self::QnetdRestart
            | Self::QnetdUnreachable
            | Self::MovedConnection
            | Self::KilledGuest
            | Self::PausedGuest => Impact::None,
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
            | Self::NoMessages
            | Self::EvenSplit => Impact::LinkFails,
        }
    }

    /// Returns `true` if the fault can take the votes of the quorum device away.
    pub(super) fn hits_qnetd(self) -> bool {
        matches!(self, Self::QnetdPowerLoss | Self::QnetdRestart | Self::QnetdUnreachable)
    }

    pub(super) fn hits_guest(self) -> bool {
        matches!(self, Self::KilledGuest | Self::PausedGuest)
    }

    /// Returns `true` if the fault can also hit a remote node, whose only program counts as its
    /// node daemon.
    pub(super) fn can_hit_remote(self) -> bool {
        matches!(
            self,
            Self::PowerLoss
                | Self::CutCable
                | Self::BriefCut
                | Self::UnevenCut
                | Self::HearsNothing
                | Self::IsNotHeard
                | Self::LosesPackets
                | Self::PausedHost
                | Self::PausedDaemon
                | Self::KilledDaemon
                | Self::OrderlyStop
        )
    }

    /// Returns `true` if the fault can break a connection of a node that still has its peers. The
    /// cluster cannot tell which end of that connection is faulty.
    pub(super) fn breaks_connections(self) -> bool {
        matches!(self, Self::LosesPackets | Self::LosesLargePackets)
    }

    /// Returns `true` if the fault exists in such a cluster, and the cluster can recover from it.
    pub(super) fn applies_to(self, layout: Layout) -> bool {
        match self {
            Self::EvenSplit => layout.breaks_ties(),
            Self::MovedConnection | Self::KilledGuest | Self::PausedGuest => {
                layout.remote().is_some()
            }
            _ if self.hits_qnetd() => layout.kind.has_device(),
            // A single node has no links, and no peer that could fence it.
            _ => layout.nodes > 1 || !(self.impact() == Impact::LinkFails || self.is_permanent()),
        }
    }

    /// Returns `true` if the fault cannot hit an arbitrator.
    pub(super) fn needs_worker(self) -> bool {
        matches!(self, Self::EvenSplit | Self::HungExecutor)
    }

    /// Returns `true` if the fault lasts until the cluster itself resolves it.
    pub(super) fn is_permanent(self) -> bool {
        matches!(self, Self::NoMessages | Self::HungExecutor)
    }

    /// Returns `true` if the fault makes the peers lose the host's heartbeats, which starts a
    /// recovery.
    pub(super) fn silences(self) -> bool {
        matches!(
            self,
            Self::PowerLoss
                | Self::CutCable
                | Self::HearsNothing
                | Self::IsNotHeard
                | Self::PausedHost
                | Self::EvenSplit
        )
    }

    /// Returns `true` if a cluster can recover from both faults without help.
    ///
    /// A permanent fault can prevent the operator from ending maintenance mode, which blocks
    /// fencing. Two permanent faults can cost the cluster its quorum for good. Two faults of the quorum
    /// device would undo each other.
    pub(super) fn combines_with(self, other: Self) -> bool {
        let blocks = |one: Self, two: Self| {
            one.is_permanent() && (two.is_permanent() || two.sets_maintenance())
        };
        let share_qnetd = self.hits_qnetd() && other.hits_qnetd();
        !blocks(self, other) && !blocks(other, self) && !share_qnetd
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
            Self::EvenSplit => "and its half lose the other half",
            Self::QnetdPowerLoss => "has a quorum device without power",
            Self::QnetdRestart => "has a quorum device whose server is stopped",
            Self::QnetdUnreachable => "cannot reach the quorum device",
            Self::MovedConnection => "is given the connection to the remote node",
            Self::KilledGuest => "has its guest killed",
            Self::PausedGuest => "has a guest that stands still",
        })
    }
}
