//! The fencer: makes sure that a node is off before its resources start elsewhere.
//!
//! [`core`] decides which device acts, on which node, in which order, and keeps the history.
//! [`agent`] and [`runner`] run the fence agents, and [`coverage`] checks devices for tools. The fencer is a part of the node daemon and not of the executor, so
//! that a hanging executor cannot prevent a fencing.

pub mod agent;
pub mod core;
pub mod coverage;
pub mod runner;
