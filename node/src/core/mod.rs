//! The node daemon's decisions: no clock, no files, no processes. ARCHITECTURE.md has the contract.
//!
//! [`node_core`] has the parts: consensus, [`store`], controller, attributes and fencer. [`inputs`] tells
//! them what comes from outside, [`effects`] what one of them says to the others. Each other file has
//! one duty: questions of tools and nodes ([`asking`]), the use of the store ([`store_use`], with what
//! [`work`] does there), leaving ([`leave`]), the journal ([`events`]), decisions without quorum
//! ([`without_quorum`]), a late DC ([`doubt`]), a log that has ended ([`leader_check`]), pings ([`liveness`]),
//! [`fencing`] and
//! [`votes`]. What they keep is in [`state`].

#![warn(clippy::wildcard_enum_match_arm)]

pub mod alerts;
mod asking;
mod changes;
pub mod decisions;
mod doubt;
mod effects;
mod events;
#[cfg(test)]
mod executor_testing;
mod fencing;
mod inputs;
mod interface;
pub mod journal;
mod leader_check;
mod leave;
mod liveness;
pub mod message;
mod names;
pub mod node_core;
mod size;
mod state;
pub mod store;
mod store_use;
pub mod take_over;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod votes;
pub mod vouching;
mod wishes;
mod without_quorum;
pub mod work;

pub use interface::{DocumentParts, Input, LogProgress, Output, Settings};
pub use names::Nodelist;
pub use node_core::NodeCore;
pub(crate) use wishes::is_untouched;

/// A node daemon of a pair that is back within this time keeps the quorum of its predecessor. After a longer time the
/// other node may have gone on alone and changed things.
pub const QUORUM_MEMORY_MS: u64 = 10_000;
