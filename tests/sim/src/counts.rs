//! Counts of what happened in runs. They show that the runs reach the states that they should test.

use std::fmt;
use std::ops::AddAssign;

/// The number of events of each kind that a run has reached.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Nodes that became the DC, apart from the first one.
    pub elections: u64,
    /// Nodes that a device or sbd switched off, reset or cut off from the storage.
    pub fencings: u64,
    /// Fenced nodes that got the storage back.
    pub unfencings: u64,
    /// Views that joined node daemons which had been in one view before.
    pub merges: u64,
    /// Faults that a step of a recovery triggered.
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
