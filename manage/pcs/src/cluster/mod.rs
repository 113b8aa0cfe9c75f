//! Cluster-level logic: known hosts, the pcsd protocol, and the generation and editing of
//! corosync.conf.
//!
//! This module performs no I/O. `pcs-cli` interacts with the user, and `pcsd` changes the host.

pub mod arbitrator;
pub mod config;
pub mod device;
pub mod device_check;
pub mod members;
mod message;
pub mod options;
pub mod protocol;
pub mod sbd_settings;
pub mod service;
pub mod setup;
mod setup_check;
pub mod tokens;
pub mod upkeep;

pub use message::ClusterMessage;
pub use model::known_hosts;
