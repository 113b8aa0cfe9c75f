//! The state and the message with which half of the voters continue.

use model::{Monotonic, NodeId};

use crate::raft::event::{Licence, RequestId};

/// The message with which the holder of a licence lets the other present voters use it.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub(super) struct Grant {
    #[prost(uint32, repeated, tag = "1")]
    pub(super) present: Vec<u32>,
    #[prost(uint32, repeated, tag = "2")]
    pub(super) missing: Vec<u32>,
    /// `true` if the missing voters are not confirmed off, because fencing is disabled.
    #[prost(bool, tag = "3")]
    pub(super) unlicensed: bool,
}

/// An attempt of half of the voters to continue without the other half.
#[derive(Clone, Debug)]
pub(super) struct Half {
    pub(super) grant: Grant,
    pub(super) source: Source,
    /// The generation in which the attempt began.
    pub(super) generation: u64,
    /// The term and index of the entry that this node has proposed as leader.
    pub(super) proposed: Option<(u64, u64)>,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Source {
    /// This node holds the licence, and last granted it at `granted`.
    Own { id: RequestId, licence: Licence, granted: Option<Monotonic> },
    /// Another node has granted its licence.
    Granted { by: NodeId },
}
