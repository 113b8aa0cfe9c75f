//! Scenario and randomized tests of the replicated log with simulated clocks, disks and networks.

mod chance;
mod device;
mod disk;
mod faults;
mod halves;
mod packets;
mod pair;
mod record_stories;
mod records;
mod recovery;
mod rules;
mod stories;
mod world;

/// The licence that an operator gives.
const PROMOTED: crate::raft::Licence =
    crate::raft::Licence::Promoted { at: model::WallTime(1_000_000) };
