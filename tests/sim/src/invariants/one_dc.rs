//! Invariant 4: at most one DC acts in a Raft election term, and executors reject late commands
//! from a former DC.
//!
//! Each command carries an `Authority`, by which an executor recognizes stale commands. It consists
//! of a generation (which grows when the set of voting nodes is changed by force), the term and a
//! sequence number.
//!
//! Exemptions, because a node cannot know the terms of the others:
//! - Both sides of a split without fencing may continue in the same term.
//! - A restored disk has forgotten the later terms, until its node meets the others.
//!
//! A coordinator is no DC and has won no term, so its commands do not count as those of a DC. That
//! includes its last command, which can result from the same input that makes it the DC.

use std::collections::BTreeMap;

use model::{Authority, ExecutorCommand, Generation, NodeId, Term};

/// The node that acted as DC in each Raft election term.
#[derive(Debug, Default)]
pub(crate) struct Terms {
    acted: BTreeMap<(Generation, Term), NodeId>,
}

impl Terms {
    /// Returns `true` unless a DC has acted in a later term than that of `authority`.
    pub(crate) fn is_newest(&self, authority: Authority) -> bool {
        self.acted.keys().all(|term| *term <= (authority.generation, authority.term))
    }

    /// Records that `node` sent a command as DC, and checks that no other node has done so in the
    /// same Raft election term.
    pub(crate) fn note(&mut self, node: NodeId, authority: Authority) -> Result<(), String> {
        let term = (authority.generation, authority.term);
        let first = *self.acted.entry(term).or_insert(node);
        if first == node {
            return Ok(());
        }
        Err(format!(
            "invariant 4: n{first} and n{node} both act as DC in term {}.{}",
            authority.generation.0, authority.term.0
        ))
    }
}

/// Returns the `Authority` that a DC attached to a command so that executors can reject outdated
/// ones, or `None` if the command needs none.
pub(crate) fn authority(command: &ExecutorCommand) -> Option<Authority> {
    match command {
        ExecutorCommand::Join { authority }
        | ExecutorCommand::Execute { authority, .. }
        | ExecutorCommand::Cancel { authority, .. }
        | ExecutorCommand::Forget { authority, .. } => Some(*authority),
        ExecutorCommand::Acknowledge { .. }
        | ExecutorCommand::Quorate { .. }
        | ExecutorCommand::GiveWay { .. }
        | ExecutorCommand::Grants(_)
        | ExecutorCommand::Policy(_) => None,
    }
}

/// Returns `true` if an executor must reject `command` as outdated. `highest` is the number of the
/// newest DC command that it has accepted.
pub(crate) fn is_late(command: &ExecutorCommand, highest: Authority) -> bool {
    let Some(authority) = authority(command) else { return false };
    if matches!(command, ExecutorCommand::Join { .. }) {
        return (authority.generation, authority.term) < (highest.generation, highest.term);
    }
    authority < highest
}
