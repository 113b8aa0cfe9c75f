//! The pcs commands, implemented as pure functions over a CIB.
//!
//! A command takes an [`Environment`] and parsed arguments, modifies the CIB, and produces typed
//! [`Report`]s. Commands do not access files, processes or the clock. The front ends (`pcs-cli` and
//! `pcsd`) do that, and they save the changed CIB.

pub mod acl;
pub mod agent;
mod agent_lookup;
pub mod agent_view;
pub mod alert;
pub mod booth;
pub mod builtin;
pub mod cluster;
pub mod constraint;
pub mod daemon_units;
pub mod defaults;
pub mod description;
pub mod desired;
pub mod director;
pub mod environment;
pub mod history;
pub mod ids;
pub mod merge;
pub mod message;
pub mod metadata;
pub mod node;
pub mod nvset;
pub mod operations;
pub mod options;
pub mod plan;
pub mod plan_time;
pub mod property;
pub mod references;
pub mod remote;
pub mod removal;
pub mod removal_text;
pub mod rename;
pub mod report;
pub mod resource;
pub mod role;
pub mod rule;
mod rule_check;
pub mod rule_effect;
mod rule_parse;
pub mod schema;
pub mod shared_storage;
pub mod stonith;
pub mod tag;
pub mod text;
pub mod text_diff;
pub mod undo;
pub mod verify;
pub mod without_quorum;

pub use environment::Environment;
pub use message::Message;
pub use report::{Failed, Outcome, Report, Severity};
