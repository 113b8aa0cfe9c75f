//! Invariant 4: at most one DC acts in a term, and executors reject late commands from a former DC.
//!
//! Each command carries an authority (generation, term, sequence), which lets an executor recognize
//! stale commands.

use std::collections::BTreeMap;

use model::{Authority, ExecutorCommand, Generation, NodeId, Term};

/// The node that acted as DC in each term.
#[derive(Debug, Default)]
pub(crate) struct Terms {
    acted: BTreeMap<(Generation, Term), NodeId>,
}

impl Terms {
    /// Records a DC's command and checks that no other node has acted as DC in the same term.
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

/// Returns the authority of a command, or `None` if the command needs none.
pub(crate) fn authority(command: &ExecutorCommand) -> Option<Authority> {
    match command {
        ExecutorCommand::Join { authority }
        | ExecutorCommand::Execute { authority, .. }
        | ExecutorCommand::Cancel { authority, .. }
        | ExecutorCommand::Forget { authority, .. } => Some(*authority),
        ExecutorCommand::Acknowledge { .. }
        | ExecutorCommand::Quorate { .. }
        | ExecutorCommand::GiveWay { .. }
        | ExecutorCommand::Policy(_) => None,
    }
}

/// Returns `true` if an executor that has accepted the authority `highest` must reject `command`.
pub(crate) fn is_late(command: &ExecutorCommand, highest: Authority) -> bool {
    let Some(authority) = authority(command) else { return false };
    if matches!(command, ExecutorCommand::Join { .. }) {
        return (authority.generation, authority.term) < (highest.generation, highest.term);
    }
    authority < highest
}
