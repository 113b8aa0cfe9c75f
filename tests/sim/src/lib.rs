//! A deterministic simulator for clusters of one to five nodes.
//!
//! It runs the production state machines ("cores") with a simulated network, disk, clock, agents
//! and fence devices. Each host has a heartbeat thread (`membership::core::Group`), a main loop
//! (`node::core::NodeCore`), an executor (`lrmd::core::Executor`), a scheduler
//! (`pengine::schedule`), and optionally sbd (`sbd::core::Guard`), the client of a quorum device
//! (`qdevice::core::Client`) and `dlm_controld` (`dlm::core::Lockspaces`). Only their I/O is simulated.
//! Some clusters also have remote nodes, a guest node and the replicas of a bundle, which run only
//! an executor.
//!
//! A run has two phases. In the fault phase, random faults are injected and nothing unsafe may
//! happen. In the calm phase that follows, the cluster must become healthy. The module `invariants`
//! has one file per invariant.

#![allow(
    unreachable_pub,
    clippy::wrong_self_convention,
    reason = "a library of one program and its tests, whose names say from whom and to whom"
)]

mod client;
mod cluster_restart;
mod conf_file;
mod configuration;
mod connection_agent;
mod cores;
pub mod counts;
mod devices;
mod disk;
mod disk_faults;
mod dlm_daemons;
pub mod enumeration;
mod executor;
mod faults;
mod fence_agents;
mod gateway;
mod guest;
mod halves;
mod heartbeats;
mod host;
mod invariants;
mod kernel;
mod key_change;
mod lost_hosts;
mod mounts;
mod network;
mod operator;
mod power;
mod procedure_driver;
mod procedure_operator;
pub mod protection;
mod qnetd;
mod quorum_device;
mod random;
mod remote_faults;
mod remote_links;
mod remote_watchdog;
mod resize;
mod reunion;
pub mod run;
mod schedule;
mod scheduler;
mod selection;
mod service_reports;
mod services;
mod setting;
mod state;
mod step;
mod tickets;
mod upkeep;
mod watchdog;
mod world;

pub use counts::Counts;
pub use protection::Protection;
pub use run::{Report, RunOptions, detect, run};
pub use selection::Selector;
