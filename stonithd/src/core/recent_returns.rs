//! Nodes that became members just after they were confirmed off.
//!
//! The last heartbeats of a node can complete a view after the device has switched it off. So such a return voids the
//! proof at once, but shows that the device was wrong only if the node stays.

use model::Monotonic;

use super::request::FencingId;

/// The proofs in question, each with the time at which a dead target would have left the view.
#[derive(Clone, Debug, Default)]
pub(super) struct RecentReturns(Vec<(FencingId, Monotonic)>);

impl RecentReturns {
    pub(super) fn add(&mut self, proof: FencingId, deadline: Monotonic) {
        self.0.push((proof, deadline));
    }

    /// Takes the proofs whose deadline has passed.
    pub(super) fn take_due(&mut self, now: Monotonic) -> Vec<FencingId> {
        self.0.extract_if(.., |(_, deadline)| now >= *deadline).map(|(proof, _)| proof).collect()
    }
}
