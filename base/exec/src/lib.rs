//! Host services for daemons: child processes, files, logging, supervisor notification and system
//! information.

pub mod as_user;
mod boot;
mod capture;
pub mod daemon;
pub mod dlm;
mod environment;
pub mod fence_agent;
pub mod files;
mod group;
pub mod group_access;
pub mod log;
pub mod netlink;
pub mod notify;
mod own_program;
pub mod pacemaker;
mod program;
pub mod realtime;
mod run;
pub mod secrets;
pub mod spare_copies;
pub mod supervise;
pub mod tls;
mod zone;

pub use boot::{boot_id, random_id};
pub use capture::Captured;
pub use environment::{agent_environment, agent_environment_from};
pub use own_program::own_program;
pub use program::{EXIT_REASON_PREFIX, Finished, Limits, Program, Termination};
pub use run::run;
pub use zone::local_zone;
