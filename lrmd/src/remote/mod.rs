//! The executor of a remote node (`pacemaker-remoted`), and the protocol by which a router reaches it.
//!
//! [`client`] is the router's end of a connection and [`gateway`] the remote node's. Both use
//! [`frames`] over [`tls`], on the real-time [`link_thread`]. [`program`] is the process, and [`init`]
//! its duties in a container.
//! [`watchdog`] connects it to sbd, [`hang`] watches its threads, and [`refusal`] turns tools away.
//! [`stand_in`] bridges its replacement, and shares [`host`] with it.

pub mod client;
mod frames;
mod gateway;
mod hang;
mod host;
mod init;
mod link_thread;
pub mod program;
mod refusal;
mod stand_in;
#[cfg(test)]
mod tests;
mod tls;
mod watchdog;

pub use frames::Slot;
pub use gateway::admit;
pub use tls::key_file;
