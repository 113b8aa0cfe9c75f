//! Corrects the departures that were recorded as losses although the node had shut down cleanly.
//!
//! A node that takes over from a leaving DC may not have the record of the clean shutdown yet. The
//! DC's own events show it.

use std::collections::BTreeMap;

use model::NodeName;
use model::journal::JournalEvent;

use super::entry::Entry;

/// Marks a loss as orderly if the node had permission to leave, and nobody has tried to fence it.
pub(super) fn correct(entries: &mut [Entry]) {
    // The nodes that may leave, each with the positions of its losses.
    let mut dismissed: BTreeMap<NodeName, Vec<usize>> = BTreeMap::new();
    let mut orderly = Vec::new();
    for (at, entry) in entries.iter().enumerate() {
        match &entry.event {
            Some(JournalEvent::MayLeave { node }) => {
                dismissed.entry(node.clone()).or_default();
            }
            Some(JournalEvent::Lost { node, orderly: false, reason: None }) => {
                dismissed.entry(node.clone()).and_modify(|losses| losses.push(at));
            }
            Some(JournalEvent::Joined { node, .. }) => {
                orderly.extend(dismissed.remove(node).into_iter().flatten());
            }
            // A node that leaves with a lockspace warns of that, and is fenced.
            Some(
                JournalEvent::Warned { node, .. }
                | JournalEvent::Fenced { node, .. }
                | JournalEvent::FencingFailed { node, .. },
            ) => drop(dismissed.remove(node)),
            _ => {}
        }
    }
    for at in orderly.into_iter().chain(dismissed.into_values().flatten()) {
        let Entry { event: Some(event), text, .. } = &mut entries[at] else { continue };
        if let JournalEvent::Lost { orderly, .. } = event {
            *orderly = true;
        }
        *text = event.to_string();
    }
}
