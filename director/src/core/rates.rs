//! What passes between a director and a real server in a second.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

/// The average of the last few seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rates {
    /// New connections a second.
    pub connections: u64,
    /// Bytes a second, in both directions; answers count where they pass the director.
    pub bytes: u64,
}

impl AddAssign for Rates {
    fn add_assign(&mut self, more: Self) {
        self.connections += more.connections;
        self.bytes += more.bytes;
    }
}
