//! Hosts made of namespaces, faults and probes: what demo, benchmarks and end-to-end tests stand on.
//!
//! Knows nothing of the product but paths. The recipe is `notes/namespaces.md`'s: a lab is one set of
//! namespaces with a bridge; each host is a child of it with its own network, mounts, processes,
//! hostname and memory; the client lives on the bridge.

mod arguments;
mod balancer_demo;
pub mod bench;
pub mod chaos;
pub mod cluster;
pub mod demo;
mod demo_events;
pub mod enter;
mod face;
pub mod hosts;
pub mod init;
mod install;
pub mod journal;
pub mod kernels;
mod overlay;
pub mod power;
pub mod probe;
pub mod trials;
pub mod web_client;
mod web_server;

pub use cluster::{Cluster, ClusterPlan, Said};
pub use hosts::{Host, HostPlan, Lab, LabError};
pub use journal::Journal;
pub use power::PowerSwitch;
pub use probe::{Outage, Prober};
