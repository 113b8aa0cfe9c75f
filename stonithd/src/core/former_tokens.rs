//! Tracks lowered tokens, on which a node that is cut off may still rely.
//!
//! Such a node feeds its watchdog, and those of remote nodes, for the token that it last heard from
//! its peers. A peer that has lowered its token since then declares the loss before that time ends.

use model::Monotonic;

/// The tokens that members had before they lowered them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FormerTokens {
    longest_ms: u64,
    /// The time at which all of them have expired for a node that has missed the change.
    expired_at: Monotonic,
}

impl FormerTokens {
    /// Records that a member has lowered its token from `token_ms`.
    pub(super) fn add(&mut self, now: Monotonic, token_ms: u64) {
        self.longest_ms = self.longest_ms.max(token_ms);
        self.expired_at = self.expired_at.max(now + token_ms);
    }

    /// Returns the latest time at which the former tokens would have shown a loss that was declared
    /// at `lost_at`.
    pub(super) fn postpone(self, lost_at: Monotonic) -> Monotonic {
        self.expired_at.clamp(lost_at, lost_at + self.longest_ms)
    }
}
