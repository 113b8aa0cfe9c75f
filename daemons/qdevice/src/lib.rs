//! The client of a quorum device, which is an unchanged corosync-qnetd.
//!
//! [`core`] has the protocol and all decisions, without I/O. [`Handle`] runs it with sockets, TLS
//! and the commands of the heuristics. [`certificates`] keeps the node's certificate and key.

pub mod certificates;
pub mod core;
mod shell;

pub use shell::Handle;
pub use shell::probe::{probe, probe_registration};
