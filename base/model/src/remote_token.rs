//! The meta attribute `remote-token`: the time for which a remote node may be silent.

use serde::{Deserialize, Serialize};

use crate::Interval;

/// The name of the meta attribute.
pub const ATTRIBUTE: &str = "remote-token";

/// The values that [`parse`] accepts, as a phrase for messages.
pub const VALID_VALUES: &str = "a time from 1s to 10min, such as 30s";

/// Returns a value of the attribute in milliseconds, or `None` if it is invalid.
pub fn parse(text: &str) -> Option<u64> {
    let Interval(ms) = text.parse().ok()?;
    (Interval::is_exact(text) && (1_000..=600_000).contains(&ms)).then_some(ms)
}

/// The times that a router applies to one remote node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timing {
    /// The cluster's token, after which the loss of a router is noticed.
    pub token_ms: u64,
    /// The node's `remote-token`, or else the cluster's token.
    pub silence_ms: u64,
    /// The [`Armed::ends_after_ms`](crate::remote::Armed::ends_after_ms) that the replicated log has
    /// for the node.
    pub recorded_ms: Option<u64>,
}

impl Timing {
    /// Returns the times of a node without `remote-token`.
    pub fn of_token(token_ms: u64) -> Self {
        Self { token_ms, silence_ms: token_ms, recorded_ms: None }
    }

    /// Returns `true` if `remote-token` differs from the cluster's token.
    pub fn is_custom(self) -> bool {
        self.silence_ms != self.token_ms
    }

    /// Returns `true` if the cluster's token alone describes these times.
    pub fn is_only_token(self) -> bool {
        self == Self::of_token(self.token_ms)
    }

    /// Returns the time by which `remote-token` exceeds the cluster's token.
    pub fn excess_ms(self) -> u64 {
        self.silence_ms.saturating_sub(self.token_ms)
    }

    /// Returns the silence after which both ends close a connection.
    ///
    /// The router dials again for the rest of a longer `remote-token`. That notices the end of an
    /// outage sooner than the retransmissions of TCP, whose intervals double.
    pub fn connection_ms(self) -> u64 {
        self.silence_ms.min(self.token_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn a_value_is_an_exact_time_within_the_bounds() {
        for (text, ms) in [("1", 1_000), ("1500ms", 1_500), ("30s", 30_000), ("10min", 600_000)] {
            assert_eq!(parse(text), Some(ms), "{text}");
        }
        for text in ["", "0", "999ms", "601s", "10000", "-5", "soon", "1m30s"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
