//! Hosts made of namespaces, faults and probes: what demo, benchmarks and end-to-end tests stand on.
//!
//! A lab is one set of namespaces with a bridge. Each host is a child of it with its own network, mounts,
//! processes, hostname and memory, and the client is on the bridge. Of the product this crate knows only paths.

mod balancer_demo;
pub mod bench;
pub mod cluster;
pub mod demo;
mod demo_events;
pub mod enter;
pub mod face;
pub mod hosts;
pub mod init;
pub mod journal;
mod overlay;
pub mod power;
pub mod probe;
pub mod web_client;
pub mod web_server;

pub use cluster::{Cluster, ClusterPlan, Said};
pub use hosts::{Host, HostPlan, Lab, LabError};
pub use journal::Journal;
pub use power::PowerSwitch;
pub use probe::{Outage, Prober};
