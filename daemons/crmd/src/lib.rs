//! The controller, which joins members, maintains the status section, and requests and executes
//! plans.
//!
//! [`core`] makes the decisions. [`inputs`] saves scheduler inputs to disk, and [`simulation`]
//! simulates the execution of a plan.

pub mod core;
pub mod inputs;
pub mod simulation;
