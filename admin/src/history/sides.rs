//! Attributes the events of a split cluster to the side that saw them.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::journal::JournalEvent;
use status::events::Observer;

use super::entry::{Entry, Side};

/// Sets the side of each entry that was recorded without quorum, or while another part of the
/// cluster recorded events too. An absent node alone does not make a split.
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
            // One side cannot tell a dead node from a cut network.
            if let Some(JournalEvent::Lost { node, orderly: false }) = &entry.event
                && !own.quorate
            {
                entry.text = format!("{} lost contact with {node}", own.node);
            }
            entry.side = Some(Side { nodes: own.members.clone(), has_quorum: own.quorate });
        }
    }
}

/// Gives an observer to the events that an older version recorded without quorum.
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
            // A node also records warnings after it has stopped coordinating.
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
