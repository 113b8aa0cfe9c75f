//! Cluster membership, quorum and the replicated log.
//!
//! [`core`] is the membership state machine, which performs no I/O. [`heartbeat`] is the thread
//! that sends and receives packets for it. [`raft`] is the replicated log. [`key_change`] has the
//! rules by which the key of a running cluster is replaced.

pub mod core;
pub mod heartbeat;
pub mod key_change;
pub mod raft;
pub mod seal;
