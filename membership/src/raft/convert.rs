//! Converts between the on-disk records and the `raft` crate's types.

use prost::Message as _;
use raft::eraftpb;

use super::record::{Hard, InternalState, LogEntry, Voters};

/// The `data` of a raft snapshot: the log's internal state and the caller's bytes.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(super) struct SnapshotBody {
    #[prost(message, optional, tag = "1")]
    pub(super) own: Option<InternalState>,
    #[prost(bytes = "vec", tag = "2")]
    pub(super) data: Vec<u8>,
}

pub(super) fn entry_to_record(entry: &eraftpb::Entry) -> LogEntry {
    LogEntry {
        index: entry.index,
        term: entry.term,
        kind: entry.entry_type,
        data: entry.data.clone(),
        context: entry.context.clone(),
    }
}

pub(super) fn entry_from_record(entry: &LogEntry) -> eraftpb::Entry {
    eraftpb::Entry {
        index: entry.index,
        term: entry.term,
        entry_type: entry.kind,
        data: entry.data.clone(),
        context: entry.context.clone(),
        sync_log: false,
    }
}

pub(super) fn hard_to_record(hard: &eraftpb::HardState) -> Hard {
    Hard { term: hard.term, vote: hard.vote, commit: hard.commit, ..Hard::default() }
}

pub(super) fn hard_from_record(hard: &Hard) -> eraftpb::HardState {
    eraftpb::HardState { term: hard.term, vote: hard.vote, commit: hard.commit }
}

pub(super) fn voters_to_record(conf: &eraftpb::ConfState) -> Voters {
    // Raft stores unordered sets. Sort them so that the bytes on disk are the same on every node.
    let sorted = |ids: &[u64]| {
        let mut ids = ids.to_vec();
        ids.sort_unstable();
        ids
    };
    Voters {
        voters: sorted(&conf.voters),
        learners: sorted(&conf.learners),
        outgoing: sorted(&conf.voters_outgoing),
        learners_next: sorted(&conf.learners_next),
        auto_leave: conf.auto_leave,
    }
}

pub(super) fn voters_from_record(voters: &Voters) -> eraftpb::ConfState {
    eraftpb::ConfState {
        voters: voters.voters.clone(),
        learners: voters.learners.clone(),
        voters_outgoing: voters.outgoing.clone(),
        learners_next: voters.learners_next.clone(),
        auto_leave: voters.auto_leave,
    }
}

/// Returns the configuration change in an entry, if any. Only the V2 format is handled, because V1
/// is never proposed.
pub(super) fn conf_change(entry: &eraftpb::Entry) -> Option<eraftpb::ConfChangeV2> {
    if entry.entry_type != eraftpb::EntryType::EntryConfChangeV2 as i32 {
        return None;
    }
    eraftpb::ConfChangeV2::decode(entry.data.as_slice()).ok()
}

/// Encodes the `data` of a raft snapshot.
pub(super) fn snapshot_body(own: &InternalState, data: &[u8]) -> Vec<u8> {
    SnapshotBody { own: Some(own.clone()), data: data.to_vec() }.encode_to_vec()
}
