//! The controller's decisions: no clock, no files, no processes. ARCHITECTURE.md has the contract.
//!
//! [`controller`] is the machine: members come ([`members`]), plans are asked for ([`planning`])
//! and carried out ([`carrying`]), nodes are fenced ([`fencing`]) and readmitted ([`quarantine`]), results are recorded and failures
//! counted ([`results`]), nodes leave ([`leaving`]).
//!
//! What the controller keeps is in [`state`], and in [`in_flight`] what executors were sent; the
//! [`runner`] goes through the [`graph`] of a plan. [`status`] and [`history`] write the status section,
//! [`waiting`] and [`journal`] say for people how things stand. [`attributes`] is a machine of its own.

#![warn(clippy::wildcard_enum_match_arm)]

pub mod attributes;
mod carrying;
pub mod controller;
pub mod entry;
mod failures;
mod fencing;
pub mod graph;
pub mod history;
mod in_flight;
pub mod interface;
pub mod journal;
mod leaving;
mod left_running;
mod members;
pub mod options;
mod planning;
mod quarantine;
mod results;
mod reunion;
pub mod runner;
mod sight;
mod state;
pub mod status;
pub mod task;
#[cfg(test)]
pub(crate) mod testing;
#[cfg(test)]
mod tests;
mod unresponsive;
pub mod waiting;

pub use controller::Controller;
pub use interface::{Effect, Event, Now};
pub use sight::is_active;
pub use state::SHUTDOWN;
