//! The director process, which checks the real servers and keeps the kernel's tables in sync with
//! their health.

mod agent;
mod attributes;
mod control;
mod handover;
mod report;
mod run;

pub use agent::{DirectorError, change, check, settings, start, stop, validate, validate_here};
pub(crate) use control::file;
pub use control::{RequestOutcome, status};
pub use handover::published_states;
pub use model::real_server::{ATTRIBUTE, FIREWALL_REMEDY, Server, State, firewall_attribute};
pub use report::{RECENT_MINUTES, ServerReport};
pub use run::main;
