//! The progress of the operator's recovery commands, and the changes that they may give up.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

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
    /// The missing nodes whose first fencing or confirmation has not begun.
    pub(crate) targets: VecDeque<NodeId>,
    /// The nodes that a device has fenced before the last missing node was known to be off. They
    /// are fenced again before a promotion.
    pub(crate) repeated: VecDeque<NodeId>,
    /// `true` once the second fencings have begun.
    pub(crate) is_repeating: bool,
    /// `true` if a fencing has failed, so that the command needs the operator's word.
    pub(crate) needs_word: bool,
    /// The number of the view in which the command was typed.
    pub(crate) view: Option<u64>,
    /// The hosts that the operator keeps off until the command has ended.
    pub(crate) switched_off: BTreeSet<NodeId>,
    /// The acknowledged changes that a member had when the command began.
    pub(crate) kept: BTreeSet<u64>,
}

impl Command {
    /// Removes and returns the next node to fence or confirm.
    pub(crate) fn next_target(&mut self, needs_promotion: bool) -> Option<NodeId> {
        self.targets.pop_front().or_else(|| {
            self.is_repeating = true;
            self.repeated.pop_front().filter(|_| needs_promotion)
        })
    }

    /// Records that a device has fenced `node`.
    pub(crate) fn note_fenced(&mut self, node: NodeId) {
        // The operator's word is later than every fencing.
        let is_last_evidence = self.targets.is_empty() && !self.needs_word;
        if !self.is_repeating && !is_last_evidence {
            self.repeated.push_back(node);
        }
    }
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
