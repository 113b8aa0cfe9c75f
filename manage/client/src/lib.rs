//! Shared code for command-line tools: access to the CIB, other hosts, agents and the terminal.

pub mod agent_files;
pub mod agent_summary;
pub mod agents;
pub mod cib_source;
mod device;
pub mod hosts;
pub mod interrupts;
pub mod live;
pub mod manual_action;
pub mod move_over;
pub mod pcsd_files;
pub mod peers;
mod public_key;
pub mod replace;
pub mod saved_inputs;
pub mod tarball;
pub mod terminal;
mod unit_files;
pub mod users;
