//! Load balancing: a virtual server hands its connections to real servers that are checked.
//!
//! `core` decides, `kernel` has it carried out by `ipvs` or `nftables`, `asking` checks servers, and `service` is the
//! process around them, which the resource agent `ocf:systole:director` starts, asks and ends.

mod asking;
pub mod core;
mod ipvs;
mod kernel;
mod nftables;
pub mod service;

pub use asking::{HttpRequest, replies};
pub use ipvs::Synchronisation;
