//! The seeded random number generator that supplies all randomness in a simulation.

/// A deterministic random number generator.
#[derive(Clone, Debug)]
pub struct Random(fastrand::Rng);

impl Random {
    pub fn new(seed: u64) -> Self {
        Self(fastrand::Rng::with_seed(seed))
    }

    /// Returns a random number below 2^56, so that adding to it does not overflow.
    pub fn number(&mut self) -> u64 {
        self.below(1 << 56)
    }

    /// Returns a number below `limit`.
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0.u64(..limit.max(1))
    }

    /// Returns a number in `low..=high`.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high.saturating_sub(low) + 1)
    }

    /// Returns `true` with the given probability in thousandths.
    pub fn permille(&mut self, often: u64) -> bool {
        self.below(1000) < often
    }

    /// Returns a random element of `list`, or `None` if it is empty.
    pub fn pick<'a, T>(&mut self, list: &'a [T]) -> Option<&'a T> {
        let at = usize::try_from(self.below(list.len() as u64)).ok()?;
        list.get(at)
    }

    /// Returns a random value, with a probability proportional to its weight.
    pub fn weighted<T: Copy>(&mut self, choices: &[(u64, T)]) -> T {
        let mut left = self.below(choices.iter().map(|(weight, _)| weight).sum());
        for (weight, choice) in choices {
            if left < *weight {
                return *choice;
            }
            left -= weight;
        }
        unreachable!("no choice has a weight")
    }

    /// Returns a number in `1..=nodes`.
    pub fn node_number(&mut self, nodes: u32) -> u32 {
        u32::try_from(self.between(1, nodes.into())).unwrap_or(1)
    }

    /// Returns a random id.
    pub fn id(&mut self) -> u128 {
        (u128::from(self.number()) << 64) | u128::from(self.number())
    }
}
