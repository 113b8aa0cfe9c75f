//! This node's part in the replicated log, as far as consensus does not keep it.

use membership::raft::Leadership;
use membership::raft::record::Base;

use super::log_terms::LogTerms;
use super::requests::LogRequests;
use super::stopped_log::StoppedLog;
use super::succession::Succession;
use crate::core::store::Store;

/// The state of the log according to the effects of consensus that have been handled.
#[derive(Debug, Default)]
pub(in crate::core) struct LogState {
    leadership: Leadership,
    /// `false` while the log is replayed at startup.
    is_replayed: bool,
    /// The state of a log that has given way, until the winner's has arrived.
    former_store: Option<Store>,
    pub(in crate::core) requests: LogRequests,
    pub(in crate::core) stopped: StoppedLog,
    pub(in crate::core) succession: Succession,
    pub(in crate::core) terms: LogTerms,
}

impl LogState {
    /// Returns the state of a daemon that has read `durable` from disk.
    pub(in crate::core) fn new(durable: Option<&Base>) -> Self {
        Self { terms: durable.map(LogTerms::of).unwrap_or_default(), ..Self::default() }
    }

    pub(in crate::core) fn leadership(&self) -> Leadership {
        self.leadership
    }

    pub(in crate::core) fn set_leadership(&mut self, leadership: Leadership) {
        self.leadership = leadership;
    }

    /// Returns `true` while the log is replayed at startup. Only the final configuration is
    /// published.
    pub(in crate::core) fn is_opening(&self) -> bool {
        !self.is_replayed
    }

    pub(in crate::core) fn finish_opening(&mut self) {
        self.is_replayed = true;
    }

    /// Keeps the state of a log that gives way, in case its reset is undone.
    pub(in crate::core) fn keep_former_store(&mut self, store: Store) {
        self.former_store = Some(store);
    }

    pub(in crate::core) fn take_former_store(&mut self) -> Option<Store> {
        self.former_store.take()
    }

    pub(in crate::core) fn forget_former_store(&mut self) {
        self.former_store = None;
    }
}
