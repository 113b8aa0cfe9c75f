//! The rules that decide whether a partition may act without an absent node.
//!
//! They are pure functions, so that the node daemon and the model checks share them.
//! `docs/consensus.md` explains why they are safe.

use model::Safeguard;

/// The smallest step by which a promotion raises the generation. Other changes raise it by one.
pub const PROMOTION_STEP: u64 = 100;

/// The state of a node according to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Recorded {
    /// Resources may run there, or the log does not know the node.
    MayRun,
    /// The node was fenced, or has left in order and was seen again since.
    Empty,
    /// The node's last known daemon has left in order.
    Left,
}

/// Everything that a partition knows about an absent node.
#[derive(Clone, Copy, Debug)]
pub struct Evidence {
    /// `true` if a device or an operator has confirmed the end of the node's last known boot. Such
    /// a proof is kept only in memory.
    pub has_proof: bool,
    /// An arbitrator runs nothing, and never holds a licence.
    pub is_arbitrator: bool,
    pub recorded: Recorded,
    /// `true` if the record may be outdated; see [`Continuity::trusts_records`].
    pub is_doubted: bool,
}

/// The answer to the question whether an absent node is off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The node may run resources.
    Unknown,
    /// The node runs nothing unknown to the log, but it may still act as a voter.
    Empty,
    /// The node runs nothing unknown to the log, and cannot continue without this partition.
    Ended,
}

impl Evidence {
    /// Decides whether the node is off.
    pub fn fate(self) -> Fate {
        match self.recorded {
            _ if self.has_proof || self.is_arbitrator => Fate::Ended,
            _ if self.is_doubted => Fate::Unknown,
            Recorded::MayRun => Fate::Unknown,
            Recorded::Empty => Fate::Empty,
            Recorded::Left => Fate::Ended,
        }
    }
}

/// Whether a member has been part of the cluster since the log recorded it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Continuity {
    /// The node has booted, was stopped or was fenced. It may have been given up meanwhile.
    Interrupted,
    /// The log records that this daemon leaves, so the others may write on without it.
    Leaving,
    /// The log records this boot as active, so nobody acts without the node before it is fenced.
    Active,
}

impl Continuity {
    /// Returns `true` if a partition with such a member may rely on the records of absent nodes.
    /// `starts_without_log` is `true` if it starts resources although it has no quorum.
    pub fn trusts_records(self, starts_without_log: bool) -> bool {
        let needed = if starts_without_log { Self::Active } else { Self::Leaving };
        self >= needed || !Safeguard::ProofPerBoot.is_enabled()
    }
}

/// A voter that has lost half of the voters.
#[derive(Clone, Copy, Debug)]
pub struct Survivor {
    /// `true` if it knows that it was fenced from its storage.
    pub is_cut_off: bool,
    pub is_leaving: bool,
    pub is_arbitrator: bool,
}

impl Survivor {
    /// Returns `false` if the missing voters could take this node for ended.
    pub fn may_hold_licence(self) -> bool {
        !self.is_cut_off && !self.is_leaving && !self.is_arbitrator
    }

    /// Returns `true` if this node may continue without voters that it has met in this boot.
    pub fn is_licensed(self, missing: impl IntoIterator<Item = Fate>) -> bool {
        self.may_hold_licence() && missing.into_iter().all(|fate| fate == Fate::Ended)
    }
}

/// Returns the generation that follows `current` if a copy of the log is promoted at `unix_ms`.
///
/// The nodes that are given up may have reached later generations, or promoted their own copy. The
/// time outranks both without knowing them.
pub fn promoted_generation(current: u64, unix_ms: i64) -> u64 {
    current.saturating_add(PROMOTION_STEP).max(u64::try_from(unix_ms).unwrap_or(0))
}
