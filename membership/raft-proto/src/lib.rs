//! The messages of the raft library, in place of its crate `raft-proto`.
//!
//! The published crate generates them at build time and needs protoc for it. Here the generated code is
//! committed, and the few functions that raft calls beside it are written to its documentation.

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

/// What `raft::prelude` exports.
pub mod prelude {
    pub use crate::eraftpb::{
        ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2,
        ConfState, Entry, EntryType, HardState, Message, MessageType, Snapshot, SnapshotMetadata,
    };
}
