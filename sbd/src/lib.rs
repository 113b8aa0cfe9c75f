//! Fencing by shared disks and the watchdog, compatible with sbd.
//!
//! Every node has a mailbox on a disk that all nodes share. A node that finds the word `reset` in its
//! own ends at once, so who wrote it there and waited long enough knows that the node is off.
//!
//! `core` decides whether a node may go on, `watch` is the daemon around it, `command` the command
//! line. The node daemon reports to the daemon through `report`.

pub mod command;
pub mod core;
pub mod disk;
mod ending;
mod feeder;
pub mod layout;
mod options;
mod pid_file;
pub mod report;
pub mod settings;
pub mod table;
pub mod unit;
mod watch;
pub mod watchdog;

pub use options::Options;
pub use watch::process_id;
