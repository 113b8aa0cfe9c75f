//! The node daemon's process: joins membership, document, controller and executor; serves tools.

pub mod core;
mod shell;
pub mod wire;

pub use shell::{main, scheduler};
pub use stonithd::runner as fence_runner;
