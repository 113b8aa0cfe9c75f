//! The node daemon's I/O layer, which executes the core's outputs.
//!
//! One event loop drives the core. Everything that can block (disks, peers, the executor, the
//! scheduler, tools) runs elsewhere and returns its result as an input.

mod absent;
mod alerts;
mod beginning;
mod birth;
mod catch_up;
mod conf;
mod deleted_files;
mod disk;
mod executor_link;
mod fence_agents;
mod fencing_file;
mod file_access;
mod found;
mod guests;
mod heartbeats;
mod info;
mod liveness_checks;
mod move_over;
mod peers;
mod permit;
mod quorum_memory;
mod reload;
mod restricted;
mod run;
pub mod scheduler;
mod showing;
mod start;
mod ticks;
mod tools;
mod troubles;
mod trust;
mod vouching;

pub use start::main;
