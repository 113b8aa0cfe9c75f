//! The node daemon, which connects membership, the CIB, the controller and the executor, and serves
//! requests from tools.

pub mod core;
mod shell;
pub mod wire;

pub use shell::{driver_process, main, marker, scheduler};
pub use stonithd::runner as fence_runner;
