//! Tracks nodes that joined the membership just after they were confirmed off.
//!
//! A node's last heartbeats can still make it a member after a device has switched it off. Such a
//! return invalidates the confirmation immediately, but proves the device wrong only if the node
//! stays a member.

use model::Monotonic;

use super::request::FencingId;

/// The fencings whose targets rejoined just afterwards, each with the time by which a dead target
/// would have left the membership again.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentReturns(Vec<(FencingId, Monotonic)>);

impl RecentReturns {
    pub(super) fn add(&mut self, proof: FencingId, deadline: Monotonic) {
        self.0.push((proof, deadline));
    }

    /// Removes and returns the fencings whose deadline has passed.
    pub(super) fn take_due(&mut self, now: Monotonic) -> Vec<FencingId> {
        self.0.extract_if(.., |(_, deadline)| now >= *deadline).map(|(proof, _)| proof).collect()
    }
}
