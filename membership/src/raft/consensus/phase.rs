//! The phases of a node's participation in the replicated log.

use model::Term;
use raft::RawNode;

use crate::raft::event::{Licence, RequestId};
use crate::raft::memory::MemoryLog;
use crate::raft::record::Voters;

/// The phase of this node's copy of the log.
#[derive(Default)]
pub(super) enum Phase {
    /// This node has no log.
    #[default]
    Empty,
    Running(Box<RawNode<MemoryLog>>),
    /// Raft is suspended until the new log is on disk.
    Replacing(Box<Replacing>),
    /// This node takes no part until the node daemon restarts.
    Stopped(Stopped),
}

/// A replacement of the whole log that is being written to disk.
#[derive(Debug)]
pub(super) struct Replacing {
    pub(super) seq: u64,
    pub(super) log: MemoryLog,
    pub(super) kind: Replacement,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Replacement {
    Born,
    /// The log is created without the absent nodes, and promoted next.
    BornAlone {
        licence: Licence,
        request: RequestId,
    },
    Forced {
        licence: Licence,
        request: Option<RequestId>,
    },
    Adopted,
    Emptied,
}

/// The state of the log at the time when this node stopped participating.
#[derive(Debug)]
pub(super) struct Stopped {
    pub(super) reason: String,
    pub(super) voters: Voters,
    /// Commands that this node issues afterwards must rank above this term.
    pub(super) term: Term,
}

impl Phase {
    pub(super) fn raw(&self) -> Option<&RawNode<MemoryLog>> {
        if let Self::Running(raw) = self { Some(raw) } else { None }
    }

    pub(super) fn raw_mut(&mut self) -> Option<&mut RawNode<MemoryLog>> {
        if let Self::Running(raw) = self { Some(raw) } else { None }
    }

    pub(super) fn replacing(&self) -> Option<&Replacing> {
        if let Self::Replacing(replacing) = self { Some(replacing) } else { None }
    }

    pub(super) fn stopped(&self) -> Option<&Stopped> {
        if let Self::Stopped(stopped) = self { Some(stopped) } else { None }
    }

    /// Ends a replacement of the log if the batches up to `seq` contain it.
    pub(super) fn take_replaced(&mut self, seq: u64) -> Option<Replacing> {
        match std::mem::take(self) {
            Self::Replacing(replacing) if replacing.seq <= seq => return Some(*replacing),
            other => *self = other,
        }
        None
    }
}
