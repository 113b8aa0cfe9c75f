//! Coverage counters, which show that the simulations reach the states that they are meant to test.

use std::fmt;
use std::ops::AddAssign;

/// The number of events of each kind in a simulation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// The number of DC elections after the first one.
    pub elections: u64,
    /// The number of times that a device or sbd powered off a node, reset it or cut it off from
    /// storage.
    pub fencings: u64,
    /// The number of times that a fenced node regained access to storage.
    pub unfencings: u64,
    /// The number of membership changes that reunited node daemons after a split.
    pub merges: u64,
    /// The number of faults that were injected on purpose during the recovery from an earlier
    /// fault.
    pub second_faults: u64,
}

impl Counts {
    /// Returns the name and the value of each count.
    pub fn columns(&self) -> [(&'static str, u64); 5] {
        [
            ("elections", self.elections),
            ("fencings", self.fencings),
            ("unfencings", self.unfencings),
            ("merges", self.merges),
            ("second faults", self.second_faults),
        ]
    }

    /// Returns the names of the counts that are zero.
    pub fn zeros(&self) -> Vec<&'static str> {
        self.columns().into_iter().filter(|(_, count)| *count == 0).map(|(name, _)| name).collect()
    }
}

impl AddAssign for Counts {
    fn add_assign(&mut self, other: Self) {
        self.elections += other.elections;
        self.fencings += other.fencings;
        self.unfencings += other.unfencings;
        self.merges += other.merges;
        self.second_faults += other.second_faults;
    }
}

impl fmt::Display for Counts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.columns().map(|(name, count)| format!("{count} {name}")).join(", "))
    }
}
