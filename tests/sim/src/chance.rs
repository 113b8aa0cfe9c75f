//! The only source of chance in a run: small, fast and the same for the same seed.

/// A generator that a seed determines.
#[derive(Clone, Debug)]
pub struct Chance(fastrand::Rng);

impl Chance {
    /// Begins the sequence of a seed.
    pub fn new(seed: u64) -> Self {
        Self(fastrand::Rng::with_seed(seed))
    }

    /// Returns a number that leaves room for sums.
    pub fn number(&mut self) -> u64 {
        self.below(1 << 56)
    }

    /// Returns a number below `limit`.
    pub fn below(&mut self, limit: u64) -> u64 {
        self.0.u64(..limit.max(1))
    }

    /// Returns a number between both, each included.
    pub fn between(&mut self, low: u64, high: u64) -> u64 {
        low + self.below(high.saturating_sub(low) + 1)
    }

    /// Tells whether something that happens so often in a thousand happens now.
    pub fn permille(&mut self, often: u64) -> bool {
        self.below(1000) < often
    }

    /// Picks one of a list; nothing of an empty one.
    pub fn pick<'a, T>(&mut self, list: &'a [T]) -> Option<&'a T> {
        let at = usize::try_from(self.below(list.len() as u64)).ok()?;
        list.get(at)
    }

    /// Picks one of several values, each with its weight.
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

    /// Returns a number from 1 to `nodes`.
    pub fn node_number(&mut self, nodes: u32) -> u32 {
        u32::try_from(self.between(1, nodes.into())).unwrap_or(1)
    }

    /// Returns an id.
    pub fn id(&mut self) -> u128 {
        (u128::from(self.number()) << 64) | u128::from(self.number())
    }
}
