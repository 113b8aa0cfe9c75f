//! A whole cluster under one seed: the shipped cores of two to five nodes, with a simulated
//! network, disk, clock, agents and fence devices between them.
//!
//! Each host has what a real one has: a heartbeat thread (`membership::core::Group`), a loop
//! (`node::core::NodeCore`), an executor (`lrmd::core::Executor`), a scheduler (`pengine::schedule`) and
//! perhaps sbd (`sbd::core::Guard`). Only their I/O is simulated. A run has two phases: faults,
//! during which nothing unsafe may happen, and calm, after which the cluster must be healthy. The
//! invariants are in `invariants`, a file each.

#![allow(
    unreachable_pub,
    clippy::wrong_self_convention,
    reason = "a library of one program and its tests, whose names say from whom and to whom"
)]

mod chance;
mod client;
mod configuration;
mod cores;
pub mod counts;
mod devices;
mod disk;
mod executor;
mod faults;
mod fence_agents;
mod host;
mod invariants;
mod network;
mod power;
pub mod protection;
pub mod run;
mod schedule;
mod scheduler;
mod setting;
mod step;
mod watchdog;
mod world;

pub use counts::Counts;
pub use protection::Protection;
pub use run::{Order, Report, run};
