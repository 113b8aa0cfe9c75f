//! The node daemon's I/O layer, which executes the core's outputs.
//!
//! One event loop drives the core. Everything that can block (disks, peers, the executor, the
//! scheduler, tools) runs elsewhere and returns its result as an input.

mod absent;
mod alerts;
mod bootstrap;
mod catch_up;
mod clock;
mod conf;
mod deleted_files;
mod disk;
mod dlm_link;
pub mod driver_process;
mod event_writer;
mod executor_link;
mod existing_cib;
mod fence_agents;
mod fencing_file;
mod file_access;
mod heartbeats;
mod info;
mod input_backlog;
mod key_socket;
mod liveness_checks;
mod log_lines;
pub mod marker;
mod move_over;
mod network;
mod peers;
mod pending_change;
mod permit;
mod planner;
mod publisher;
mod quorum_device;
mod quorum_memory;
mod reload;
mod remote_links;
mod restart;
mod restricted;
mod run;
mod sbd_report;
pub mod scheduler;
mod socket_acl;
mod start;
mod startup_tasks;
mod state_changes;
mod storage;
mod ticket_files;
mod ticks;
mod tools;
mod trust;

pub use start::main;
