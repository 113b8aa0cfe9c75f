//! Plans and drives drills and rolling restarts. This crate does no I/O.
//!
//! Both are one procedure: for each step, check the cluster, disturb it, wait, and verify the
//! result. [`plan`] predicts the steps with the scheduler. The replicated log keeps the progress
//! ([`status::procedure`]), and a [`Driver`] on the DC advances it. A driver keeps nothing that the
//! next DC's driver would need.

#![warn(clippy::wildcard_enum_match_arm)]

mod cluster;
mod driver;
mod forecast;
mod measure;
pub mod plan;
mod services;
#[cfg(test)]
mod testing;

pub use cluster::{Cluster, Hosts, Indispensable, host_obstacle};
pub use driver::{Driver, Effect, Event, Facts, HookRun, Inquiry, is_transient, reaches_back};
pub use services::movability;
