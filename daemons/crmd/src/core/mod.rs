//! The controller's decision logic, which performs no I/O. `ARCHITECTURE.md` describes the
//! contract.
//!
//! [`controller`] is the state machine. It joins nodes ([`members`]), requests plans ([`planning`])
//! and executes them ([`carrying`]). It also fences nodes ([`fencing`]), readmits fenced nodes that
//! return without a reboot ([`quarantine`]), records results ([`results`]) and handles shutdowns
//! ([`leaving`]). It keeps resources away from [`arbitrators`], and reaches [`remotes`] through
//! other members.
//!
//! [`transitions`] has the rule for plans that overlap, and [`operations`] talks to the executors.
//! [`state`] and [`in_flight`] hold its data. The [`runner`] walks a plan's [`graph`]. [`status`]
//! and [`history`] write the status section. [`waiting`] and [`journal`] produce reports for users.
//! [`attributes`] is a separate state machine for transient node attributes.

#![warn(clippy::wildcard_enum_match_arm)]

mod arbitrators;
pub mod attributes;
mod carrying;
mod cleanup_confirmations;
mod cleanups;
mod cluster;
mod controller;
pub mod entry;
mod failures;
mod fencing;
pub mod graph;
mod histories;
pub mod history;
mod in_flight;
pub mod interface;
mod leaving;
mod left_running;
mod limits;
pub mod link;
mod lock_transfer;
mod members;
mod migrations;
mod occupancy;
mod operations;
pub mod options;
mod planning;
mod quarantine;
mod relations;
mod remote_adapter;
mod remotes;
mod results;
mod reunion;
pub mod runner;
mod scheduler_input;
mod shutdown_locks;
mod state;
pub mod status;
pub mod task;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod ticket_constraints;
pub mod ticket_entry;
mod ticket_fencings;
mod tickets;
mod transitions;
mod unresponsive;
pub mod waiting;
mod watchdog_wait;

pub use controller::Controller;
pub use fencing::marks_unfencing;
pub use histories::is_active;
pub use interface::{Effect, Event, Now};
pub use state::{SHUTDOWN, TERMINATE};
