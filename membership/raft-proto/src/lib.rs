//! A replacement for the `raft-proto` crate, which defines the messages of the `raft` library.
//!
//! The published crate needs `protoc` at build time. This crate has the generated code checked in,
//! and reimplements the few helper functions from their documentation.

mod changes;
mod codec;

pub use changes::{ConfChangeI, conf_state_eq, new_conf_change_single};

/// The generated types and their accessors.
#[allow(
    clippy::all,
    clippy::allow_attributes_without_reason,
    clippy::panic,
    clippy::unwrap_used,
    deprecated,
    missing_debug_implementations,
    reason = "generated code stays as the generator wrote it"
)]
pub mod eraftpb {
    use crate::codec::DefaultRef as _;
    include!("generated/messages.rs");
    include!("generated/accessors.rs");
}

/// The items that `raft::prelude` re-exports.
pub mod prelude {
    pub use crate::eraftpb::{
        ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2,
        ConfState, Entry, EntryType, HardState, Message, MessageType, Snapshot, SnapshotMetadata,
    };
}
