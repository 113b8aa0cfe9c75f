//! The node daemon's state machine, which uses no clock, files or processes. ARCHITECTURE.md
//! describes the contract.
//!
//! [`node_core`] owns the components: consensus, [`store`], controller, attributes and fencer.
//! [`inputs`] dispatches external events to them, and [`effects`] routes effects between them.
//! [`state`] has the supporting state types.
//!
//! [`tickets`], [`lockspaces`] and [`remotes`] are state machines with private state. Each has an
//! adapter that gives it read-only facts and carries out its effects: [`ticket_adapter`],
//! [`lockspace_adapter`] and [`remote_adapter`].
//!
//! The other modules each have one task:
//! - [`tool_requests`] – requests from tools and peers.
//! - [`store_use`] and [`work`]: jobs on the store.
//! - [`leave`] – graceful shutdown.
//! - [`events`] – the journal.
//! - [`without_quorum`] – standby and maintenance without quorum.
//! - [`feature_level`] – the features that all nodes have.
//! - [`dc_confirmation`] – a DC after a stall.
//! - [`leader_check`] – a stopped replicated log.
//! - [`liveness`] – pings.
//! - [`arbitrator`] – a node that only votes.
//! - [`problems`] – the problems and waits that `pcs status` shows.
//! - [`fencing`] and [`votes`]: fencing and quorum requests.

#![warn(clippy::wildcard_enum_match_arm)]

mod absence;
pub mod alerts;
mod arbitrator;
pub(crate) mod attribute_edits;
mod changes;
mod controller_updates;
mod coordinator;
mod dc_confirmation;
pub mod decisions;
mod device_repair;
mod effects;
mod events;
#[cfg(test)]
mod executor_testing;
mod feature_level;
mod fencing;
pub mod host_facts;
mod inputs;
mod inquiry;
mod interface;
pub mod journal;
mod key_change;
mod leader_check;
mod leave;
pub mod live_info;
mod liveness;
mod lockspace_adapter;
mod lockspaces;
pub mod meetings;
pub mod message;
mod names;
pub mod node_core;
mod peer_reports;
mod problems;
mod procedures;
mod remote_adapter;
mod remote_io;
mod remotes;
mod rest;
mod roster;
pub mod sbd_report;
mod size;
mod stalemate;
mod state;
mod storage_access;
pub mod store;
mod store_use;
mod survivors;
pub mod take_over;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod ticket_adapter;
pub mod tickets;
mod tool_requests;
mod unjoined_boots;
mod votes;
mod without_quorum;
pub mod work;

pub(crate) use controller_updates::is_untouched;
pub use interface::{DocumentParts, Input, LogProgress, Output, Settings};
pub use message::DlmInput;
pub use names::Nodelist;
pub use node_core::NodeCore;
pub use remote_io::{Errand, LinkEvent, RemoteInput, RemoteOutput};

/// The time within which a restarted node daemon keeps the quorum that it had before the restart.
/// After a longer absence, the other nodes may have changed the configuration on their own.
pub const QUORUM_MEMORY_MS: u64 = 10_000;
