//! booth, the daemon that grants each ticket to one of several clusters.
//!
//! booth is a program of its own. This module manages its files, runs its client with a timeout,
//! and finds the causes when its members cannot work together.

mod arbitrator;
mod error;
mod files;
mod health;
mod members;
pub(crate) mod mode;
mod program;
pub(crate) mod settings;
mod site;
mod tickets;

pub use error::BoothError;
pub use files::{DEFAULT_NAME, Instance};
pub use health::{BoothStatus, Counters, MemberState, MemberStatus};
pub use members::Role;
pub use mode::{DAEMON_ATTRIBUTE, TicketModes};
pub use tickets::TicketRequest;
pub(crate) use tickets::{add_details, expired_in_doubt};
