//! Chance, and what can go wrong by it.

/// A source of chance that a seed determines.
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

    /// Returns a place in a list of `count`.
    pub(super) fn place(&mut self, count: usize) -> usize {
        usize::try_from(self.below(count as u64)).unwrap_or(0)
    }

    pub(super) fn permille(&mut self, chance: u64) -> bool {
        self.below(1000) < chance
    }
}

/// What can go wrong while the faults last.
#[derive(Clone, Copy, Debug)]
pub(super) struct Faults {
    pub(super) lose: u64,
    pub(super) double: u64,
    pub(super) delay_ms: u64,
    pub(super) fsync_ms: u64,
    pub(super) detection_ms: u64,
    /// Packets that arrive again after seconds.
    pub(super) again: u64,
    /// What the fence device takes at most to strike, and then to confirm it.
    pub(super) device_ms: u64,
    pub(super) device_fails: u64,
    /// What a survivor of a pair does.
    pub(super) alone: Alone,
}

/// How a pair's survivor goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Alone {
    Never,
    Unlicensed,
    /// It has the other one fenced first, by a device that is slow and fails at times.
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
