//! Fencing by shared disks and the watchdog, compatible with sbd.
//!
//! Every node has a mailbox on a shared disk. A node that finds `reset` in its mailbox resets
//! itself immediately. After waiting long enough, the sender can therefore assume that the node is
//! down.
//!
//! `core` decides whether a node may keep running, `watch` is the daemon around it, and `command`
//! is the command line. The node daemon reports to the sbd daemon through `report`.

pub mod command;
pub mod core;
pub mod disk;
mod ending;
mod feeder;
pub mod layout;
mod options;
mod pause;
mod pid_file;
pub mod report;
pub mod settings;
pub mod table;
pub mod unit;
mod watch;
pub mod watchdog;

pub use options::{OptionError, Options};
pub use watch::process_id;
