//! The random number generator and fault settings of the simulation.

/// A seeded random number generator.
#[derive(Clone, Debug)]
pub(super) struct Chance(fastrand::Rng);

impl Chance {
    pub(super) fn new(seed: u64) -> Self {
        Self(fastrand::Rng::with_seed(seed))
    }

    pub(super) fn next(&mut self) -> u64 {
        self.below(1 << 53)
    }

    pub(super) fn below(&mut self, limit: u64) -> u64 {
        self.0.u64(..limit.max(1))
    }

    /// Returns a random index below `count`.
    pub(super) fn index_below(&mut self, count: usize) -> usize {
        usize::try_from(self.below(count as u64)).unwrap_or(0)
    }

    pub(super) fn permille(&mut self, chance: u64) -> bool {
        self.below(1000) < chance
    }
}

/// The fault rates, in permille, and maximum delays of the simulation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Faults {
    pub(super) lose: u64,
    pub(super) double: u64,
    pub(super) delay_ms: u64,
    pub(super) fsync_ms: u64,
    pub(super) detection_ms: u64,
    /// The rate at which packets are delivered again seconds later, in permille.
    pub(super) again: u64,
    /// The maximum time that the fence device takes to power off a node, and again to confirm it.
    pub(super) device_ms: u64,
    pub(super) device_fails: u64,
    /// The behavior of the survivor in a two-node cluster.
    pub(super) alone: Alone,
}

/// The way in which the survivor of a two-node cluster continues alone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Alone {
    Never,
    Unlicensed,
    /// The survivor first fences the other node, using a slow and unreliable device.
    Fenced,
}

impl Faults {
    pub(super) const NONE: Self = Self {
        lose: 0,
        double: 0,
        delay_ms: 0,
        fsync_ms: 0,
        detection_ms: 0,
        again: 0,
        device_ms: 200,
        device_fails: 100,
        alone: Alone::Never,
    };
    pub(super) const WILD: Self =
        Self { lose: 40, double: 50, delay_ms: 30, fsync_ms: 30, detection_ms: 300, ..Self::NONE };
}
