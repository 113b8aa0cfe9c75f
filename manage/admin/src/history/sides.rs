//! Attributes the events of a split cluster to the partition that saw them.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::JournalEvent;
use status::events::Observer;

use super::entry::{Entry, Side};

/// Labels an entry with its partition if it was recorded without quorum, or while another partition
/// recorded events too. An absent node alone does not count as a split.
pub(super) fn assign(entries: &mut [Entry]) {
    infer_observers(entries);
    let is_whole = |entry: &Entry| entry.observer.as_ref().is_some_and(|seen| seen.is_whole);
    for period in entries.split_mut(is_whole) {
        let observers: BTreeSet<Observer> =
            period.iter().filter_map(|entry| entry.observer.clone()).collect();
        for entry in period {
            let Some(own) = entry.observer.as_ref().filter(|own| !own.members.is_empty()) else {
                continue;
            };
            let is_apart = |other: &Observer| {
                !own.members.contains(&other.node) && !other.members.contains(&own.node)
            };
            if own.quorate && !observers.iter().any(is_apart) {
                continue;
            }
            // Reword "is lost" as "lost contact", because a partition without quorum cannot tell a
            // dead node from a broken network.
            if let Some(JournalEvent::Lost { node, orderly: false, reason: None }) = &entry.event
                && !own.quorate
            {
                entry.text = format!("{} lost contact with {node}", own.node);
            }
            entry.is_of_minority =
                !own.quorate && observers.iter().any(|other| other.quorate && is_apart(other));
            entry.side = Some(Side { nodes: own.members.clone(), has_quorum: own.quorate });
        }
    }
    // If no side has quorum, the next decision with quorum is that of a new DC.
    let mut has_dc = false;
    for entry in entries.iter_mut().rev() {
        match &entry.event {
            _ if !entry.has_quorum() => entry.is_of_minority |= has_dc,
            Some(JournalEvent::TookOver { .. }) => has_dc = false,
            Some(JournalEvent::Plan { .. } | JournalEvent::Joined { .. }) => has_dc = true,
            _ => {}
        }
    }
}

/// Fills in the recording node and its partition for events that an older version recorded without
/// quorum. Such versions did not store this.
fn infer_observers(entries: &mut [Entry]) {
    let mut coordinators: BTreeMap<u32, String> = BTreeMap::new();
    for entry in entries.iter_mut().filter(|entry| entry.observer.is_none()) {
        match &entry.event {
            Some(JournalEvent::TookOver { dc, quorate: false }) => {
                coordinators.insert(entry.id.by, dc.to_string());
            }
            Some(JournalEvent::TookOver { quorate: true, .. }) => {
                coordinators.remove(&entry.id.by);
            }
            // Skip warnings. Unlike other events, they do not show that the node still leads a
            // partition without quorum.
            Some(JournalEvent::Warned { .. }) => continue,
            _ => {}
        }
        entry.observer = coordinators.get(&entry.id.by).map(|node| Observer {
            node: node.clone(),
            members: vec![node.clone()],
            quorate: false,
            is_whole: false,
        });
    }
}
