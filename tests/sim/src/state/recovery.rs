//! The progress of the operator's recovery commands, and the changes that they may give up.

use std::collections::{BTreeMap, BTreeSet};

use model::{Generation, NodeId};

/// The operator who types what the status advises.
#[derive(Debug, Default)]
pub(crate) struct Operator {
    /// The time since which each node has shown advice.
    pub(crate) advised_since: BTreeMap<NodeId, u64>,
    pub(crate) command: Option<Command>,
    /// `true` once the operator has agreed to give up changes.
    pub(crate) has_given_up: bool,
    /// The time at which the last recovery command succeeded.
    pub(crate) recovered_at: u64,
    /// The hosts that were given up in a cluster with only watchdogs. They stay off until the faults
    /// end, because no device could stop them from serving behind a cut.
    pub(crate) kept_off: BTreeSet<NodeId>,
    /// The generation that began with the newest promotion of a log.
    pub(crate) promotion: Generation,
}

impl Operator {
    /// Returns `true` if the operator keeps `node` switched off.
    pub(crate) fn holds(&self, node: NodeId) -> bool {
        self.kept_off.contains(&node)
            || self.command.as_ref().is_some_and(|command| command.switched_off.contains(&node))
    }
}

/// A recovery command that is running.
#[derive(Debug)]
pub(crate) struct Command {
    pub(crate) kind: CommandKind,
    /// The node on which the command runs.
    pub(crate) node: NodeId,
    pub(crate) missing: Vec<NodeId>,
    /// The number of the view in which the command was typed.
    pub(crate) view: Option<u64>,
    /// The hosts that the operator keeps off until the command has ended.
    pub(crate) switched_off: BTreeSet<NodeId>,
    /// The acknowledged changes that a member had when the command began.
    pub(crate) kept: BTreeSet<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CommandKind {
    /// `pcs quorum unblock`.
    Unblock,
    /// `pcs quorum recover`.
    Recover,
    /// `pcs stonith confirm`.
    Confirm,
}
