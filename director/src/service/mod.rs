//! The director process, which checks the real servers and keeps the kernel's tables in sync with
//! their health.

mod agent;
mod attributes;
mod control;
mod handover;
mod run;
mod state;

pub use agent::{DirectorError, change, check, settings, start, stop, validate, validate_here};
pub(crate) use control::file;
pub use control::{RequestOutcome, status};
pub use handover::published_states;
pub use run::main;
pub use state::{ATTRIBUTE, FIREWALL_REMEDY, Server, State, firewall_attribute};
