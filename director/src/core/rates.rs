//! The traffic rates between a director and a real server.

use std::ops::AddAssign;

use serde::{Deserialize, Serialize};

/// Traffic rates, averaged over the last few seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rates {
    /// New connections per second.
    pub connections: u64,
    /// Bytes per second in both directions. Responses count only if they pass through the director.
    pub bytes: u64,
}

impl AddAssign for Rates {
    fn add_assign(&mut self, more: Self) {
        self.connections += more.connections;
        self.bytes += more.bytes;
    }
}
