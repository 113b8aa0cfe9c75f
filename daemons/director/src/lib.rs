//! Load balancing: a virtual server distributes its connections to health-checked real servers.
//!
//! `core` makes the decisions, `kernel` applies them through `ipvs` or `nftables`, and `checks`
//! runs the health checks. `service` is the director process, which the resource agent
//! `ocf:systole:director` starts, monitors and stops.

mod checks;
pub mod core;
mod ipvs;
mod kernel;
mod nftables;
pub mod service;

pub use checks::{HttpRequest, check_once, replies};
pub use ipvs::{SyncError, Synchronisation};
pub use nftables::is_installed as has_nftables;
