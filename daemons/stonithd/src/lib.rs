//! The fencer, which ensures that a node is off before its resources start elsewhere.
//!
//! [`core`] selects the devices and the nodes that run them, and keeps the history. [`agent`] and
//! [`runner`] run the fence agents, and [`coverage`] and [`probe`] check devices for tools. The
//! fencer is part of the node daemon rather than the executor, so that a hanging executor cannot
//! prevent a fencing.

pub mod agent;
pub mod core;
pub mod coverage;
mod error;
pub mod probe;
pub mod runner;

pub use error::AgentError;
