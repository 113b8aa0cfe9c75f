//! Tracks lowered tokens, on which a node that is cut off may still rely.
//!
//! Such a node feeds its watchdog, and those of remote nodes, for the token that it last heard from
//! its peers. A peer that has lowered its token since then declares the loss before that time ends.

use model::Monotonic;
use serde::{Deserialize, Serialize};

/// The tokens on which other nodes may rely. A node daemon passes them on to its next run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecentTokens {
    /// This node's token. The next run may start with a lower one.
    own_ms: u64,
    /// The longest lowered token of any member, until all lowered tokens have expired.
    former_ms: Option<u64>,
}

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

    /// Returns the tokens that the next run must know. `own_ms` is this node's current token.
    pub(super) fn recent(self, now: Monotonic, own_ms: u64) -> RecentTokens {
        RecentTokens { own_ms, former_ms: (now < self.expired_at).then_some(self.longest_ms) }
    }

    /// Adds the tokens of the previous run, as if they had been lowered at `now`. `own_ms` is this
    /// node's current token.
    pub(super) fn restore(&mut self, now: Monotonic, earlier: RecentTokens, own_ms: u64) {
        if let Some(former_ms) = earlier.former_ms {
            self.add(now, former_ms);
        }
        if own_ms < earlier.own_ms {
            self.add(now, earlier.own_ms);
        }
    }

    /// Returns the latest time at which the former tokens would have shown a loss that was declared
    /// at `lost_at`.
    pub(super) fn postpone(self, lost_at: Monotonic) -> Monotonic {
        self.expired_at.clamp(lost_at, lost_at + self.longest_ms)
    }
}
