//! The steps of a procedure, and the mishap that is injected at one of them.

use std::collections::BTreeSet;

use model::NodeId;

/// A failure at one step of a procedure.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mishap {
    SenderLosesPower,
    SenderCrashes,
    ReceiverLosesPower,
    ReceiverCrashes,
    /// The message is lost, and its connection breaks.
    MessageLost,
}

/// The steps that a procedure has taken so far.
#[derive(Debug, Default)]
pub(crate) struct Interruption {
    /// The mishaps that are possible at each step.
    pub(crate) steps: Vec<&'static [Mishap]>,
    /// The step at which a mishap is injected.
    pub(crate) planned: Option<(usize, Mishap)>,
    /// The raft messages so far, by sender and receiver. A repetition is no step.
    pub(crate) raft_messages: BTreeSet<(NodeId, NodeId, Vec<u8>)>,
}
