//! Simulated hosts, fault injection and probes for the demo, the benchmarks and the end-to-end
//! tests.
//!
//! A lab is a set of Linux namespaces with a network bridge. Each host runs inside the lab with its
//! own network, mounts, processes, hostname and memory. The client is attached to the bridge. This
//! crate depends only on the product's file paths.

mod balancer_demo;
pub mod bench;
pub mod cluster;
pub mod console;
pub mod demo;
mod demo_content;
mod demo_events;
mod demo_keep;
mod demo_tunnel;
pub mod enter;
mod error;
pub mod hosts;
pub mod init;
pub mod journal;
mod overlay;
mod partition;
pub mod pcsd_client;
pub mod power;
pub mod probe;
pub mod qnetd;
mod reboots;
pub mod web_client;
pub mod web_server;

pub use cluster::{Cluster, ClusterPlan, CommandOutput};
pub use error::{LabError, io_error};
pub use hosts::{Host, HostPlan, Lab};
pub use journal::Journal;
pub use partition::Partition;
pub use power::PowerSwitch;
pub use probe::{Outage, Prober};
pub use qnetd::Qnetd;
