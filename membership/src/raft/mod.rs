//! The replicated log, built on raft. Entries are opaque bytes.
//!
//! Unlike plain Raft, the voters can be changed by force, for example when half of them are
//! fenced. Each such change starts a new *generation*, and the list of a log's generations is its
//! *lineage*.
//!
//! Only this module and its children use the `raft` crate. `Consensus` is the state machine and
//! performs no I/O. `log_store` stores its records on disk.
//!
//! ```text
//! let (store, recovered) = LogStore::open(dir)?;          // recovered.torn: log it
//! let mut core = Consensus::open(config, recovered.state, now, &mut out);
//! core.handle(now, event, &mut out);
//! // for Effect::Persist { seq, records, sync }, on the disk thread:
//! let written = store.append(&records, sync)?;             // -> PersistDone { seq, written.took_ms }
//! ```

pub mod consensus;
mod convert;
pub mod durable;
pub mod event;
mod lineage;
pub mod log_store;
mod logging;
mod memory;
pub mod record;
mod screening;
mod warning;

pub use consensus::{CommitBlocker, Consensus, ENTRY_BYTES_MAX, LogRole, TICK_MS};

pub use event::{
    Config, Dispensable, Effect, Event, Leadership, Licence, NewestCopy, Objection, Offer,
    Rejection, RequestId, ResetReason, VoterChange,
};
pub use lineage::last_promotion;
pub use warning::LogWarning;
