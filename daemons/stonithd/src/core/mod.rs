//! The fencer's decision logic, which does no I/O. ARCHITECTURE.md describes its contract.
//!
//! Each node has a [`Fencer`]. The fencer that receives a request coordinates the fencing. It
//! queries all members for devices that can fence the target, and then has one member after another
//! run an agent.
//!
//! Each component owns its state:
//!
//! | module | state |
//! |---|---|
//! | [`fencing`] | one fencing that this node coordinates, with its phase |
//! | [`discovery`] | pending queries for the devices that can fence a target |
//! | [`jobs`] | agents that wait or run on this node |
//! | [`access`] | whether this node was cut off from its storage |
//! | [`handover`] | requests to fence this node, which another member must coordinate |
//! | [`clients`] | tools that wait for a result |
//!
//! All components read the [`context`]: the [`cluster`], the [`catalog`] of devices, the
//! [`history`] that all members share, and the watchdogs ([`self_fencing`]). They communicate
//! through the [`outbox`], with the same messages that they send to other members.

#![warn(clippy::wildcard_enum_match_arm)]

mod access;
mod archive;
mod catalog;
mod clients;
mod cluster;
mod context;
pub mod device;
mod discovery;
mod faults;
mod fencer;
mod fencing;
mod handover;
pub mod history;
mod interface;
mod jobs;
mod limit;
mod offers;
mod outbox;
mod recent_returns;
pub mod repair;
mod request;
mod self_fencing;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
mod topology;
mod trusted_watchdogs;

pub use archive::Archive;
pub use faults::faults;
pub use fencer::Fencer;
pub use fencing::forecast::{Forecaster, Loss, Method};
pub use history::{Readmissions, Record, State};
pub use interface::{AgentCall, CallOrigin, Effect, Event, Message, Now};
pub use request::{Action, ClientId, FencingId, Request, Target};
pub use self_fencing::{DEVICE as WATCHDOG_DEVICE, GuardedRemote, Unfed, WatchdogGuarantee};
