//! The load balancer's logic without I/O: parsing parameters, tracking server health and
//! distributing connections.

#![warn(clippy::wildcard_enum_match_arm)]

mod balancer;
mod check;
mod dns;
mod error;
mod health;
mod page;
mod program;
mod services;
mod settings;
mod shares;
mod table;
mod words;

pub use balancer::Balancer;
pub use check::{Check, CheckOutcome, Probe};
pub use dns::DnsQuery;
pub use error::{IpvsObstacle, SettingsError};
pub use health::{Change, Effect, Event, Health, Monitor, Timing};
pub use model::real_server::Rates;
pub use page::{Page, Status};
pub use program::Program;
pub use services::{Options, Service, ServiceKey, Services, Step, Target, protocol_number, steps};
pub use settings::{
    Backend, Forward, NAMES, Protocol, Scheduler, Server, Settings, VirtualAddress,
};
pub use shares::{least, turns};
pub use table::{Pool, ServerAddress, Table};
pub use words::{escape, split};
