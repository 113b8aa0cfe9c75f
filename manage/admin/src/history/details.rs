//! Decides which history events are shown by default, and which only in the full history.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::{JournalEvent, list_within};
use model::{BootId, NodeName, OcfCode, ResourceId};
use status::events::Observer;
use status::time::Time;

use super::entry::Entry;

/// The time before and after a node's departure in which a lost link to that node is hidden as a
/// mere consequence.
const DEPARTURE_MS: u64 = 15_000;

/// The maximum number of characters for the failed actions of a plan.
const FAILURES_CHARS_MAX: usize = 200;

/// The state of the cluster, as reconstructed from the history events processed so far.
#[derive(Default)]
struct Known {
    dc: Option<NodeName>,
    boots: BTreeMap<NodeName, BootId>,
    /// The absent nodes, each with the node that recorded the departure, if that is known.
    absent: BTreeSet<(NodeName, Option<String>)>,
    /// The nodes that are confirmed off, each with the proof.
    fenced: BTreeSet<(NodeName, String)>,
    /// The resources whose operation history on a node was cleared and that have not been probed
    /// since.
    cleared: BTreeSet<(ResourceId, NodeName)>,
    /// The links that are down, as the observing node, its peer and the link number.
    links_down: BTreeSet<(NodeName, NodeName, u32)>,
    /// The real servers that are down, each as the load balancer's node, the load balancer's
    /// resource ID and the server.
    servers_down: BTreeSet<(NodeName, String, String)>,
    /// The time and description of each operation seen so far. This detects duplicates, because a
    /// new DC can record an operation again.
    operations: BTreeSet<(Time, String)>,
}

/// Sets `is_detail` on routine events and on those that repeat a known state, which hides them from
/// the default output.
pub(super) fn mark(entries: &mut [Entry]) {
    let departures: Vec<(NodeName, Time)> = entries
        .iter()
        .filter_map(|entry| match &entry.event {
            Some(JournalEvent::Lost { node, .. }) => Some((node.clone(), entry.time)),
            _ => None,
        })
        .collect();
    let mut known = Known::default();
    let recoveries = link_recoveries(entries);
    for (entry, recovery) in entries.iter_mut().zip(recoveries) {
        // For a link that went down, consider only node departures before it came back up. A later
        // departure does not explain the outage.
        let end = recovery.map(|up| departures.partition_point(|(_, time)| *time <= up));
        entry.is_detail = !known.is_news(entry, &departures[..end.unwrap_or(departures.len())]);
        if let Some(JournalEvent::Joined { node, .. }) = &entry.event {
            entry.is_arrival = Some(!entry.is_detail);
            if entry.is_detail {
                entry.text = format!("{node} reported its resources");
            }
        }
    }
}

/// Names the failed actions in the description of each plan that has ended early.
pub(super) fn name_failures(entries: &mut [Entry]) {
    // The failures since the last plan of each DC.
    let mut by_dc: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for entry in entries {
        let failures = by_dc.entry(entry.id.by).or_default();
        match &entry.event {
            Some(JournalEvent::Plan { .. }) => failures.clear(),
            Some(JournalEvent::Operation {
                resource,
                node,
                action,
                expected: false,
                plan: Some(_),
                ..
            }) => failures.push(format!("{action} of {resource} on {node}")),
            Some(JournalEvent::FencingFailed { node, .. }) => {
                failures.push(format!("fencing of {node}"));
            }
            Some(JournalEvent::Finished { plan, skipped: 1.., .. }) if !failures.is_empty() => {
                let failures = list_within(failures, ", ", FAILURES_CHARS_MAX, 0);
                entry.text = format!("plan {plan} ended early; failed: {failures}");
            }
            _ => {}
        }
    }
}

/// For each entry that reports a link as down, returns the time at which that link came up again.
fn link_recoveries(entries: &[Entry]) -> Vec<Option<Time>> {
    let mut next_up = BTreeMap::new();
    let mut recoveries = vec![None; entries.len()];
    for (entry, recovery) in entries.iter().zip(&mut recoveries).rev() {
        if let Some(JournalEvent::Link { node, peer, link, up }) = &entry.event {
            if *up {
                next_up.insert((node, peer, link), entry.time);
            } else {
                *recovery = next_up.get(&(node, peer, link)).copied();
            }
        }
    }
    recoveries
}

impl Known {
    fn is_news(&mut self, entry: &Entry, departures: &[(NodeName, Time)]) -> bool {
        let Some(event) = &entry.event else { return true };
        let observer = entry.observer.as_ref();
        let has_quorum = entry.has_quorum();
        match event {
            JournalEvent::Plan { .. }
            | JournalEvent::Aborted { .. }
            | JournalEvent::Finished { .. }
            | JournalEvent::MayLeave { .. } => false,
            JournalEvent::Cleared { resource, node, deleted, .. } => {
                self.cleared.insert((resource.clone(), node.clone()));
                !deleted
            }
            JournalEvent::FailCount { count, .. } => count.parse::<u32>().is_err(),
            JournalEvent::Operation { resource, node, action, expected, rc, .. } => {
                // Treat the probe after a cleanup as routine if it finds the resource running,
                // although the plan counts that result as unexpected.
                let is_found = !self.cleared.is_empty()
                    && self.cleared.remove(&(resource.clone(), node.clone()))
                    && matches!(OcfCode::from_code(*rc), OcfCode::Ok | OcfCode::RunningPromoted);
                let is_routine =
                    (*expected || is_found) && matches!(action.as_str(), "monitor" | "notify");
                !is_routine && self.operations.insert((entry.time, entry.text.clone()))
            }
            JournalEvent::TookOver { dc, quorate: true } => {
                self.dc.replace(dc.clone()).as_ref() != Some(dc)
            }
            // Show a lack of quorum only if another node departed at about that time, because every
            // node is without quorum for a moment when it starts.
            JournalEvent::TookOver { dc, quorate: false } => {
                self.dc.take_if(|known| known == dc);
                let is_near = |time: &Time| is_within(*time, entry.time);
                departures.iter().any(|(node, time)| node != dc && is_near(time))
            }
            JournalEvent::Lost { node, .. } => {
                if has_quorum {
                    self.absent.insert((node.clone(), observer.map(|seen| seen.node.clone())));
                    self.dc.take_if(|dc| dc == node);
                }
                true
            }
            JournalEvent::Joined { node, boot, .. } => {
                has_quorum && self.is_arrival(node, *boot, observer)
            }
            // A new DC repeats the proof. Another proof means that the first one was wrong.
            JournalEvent::Fenced { node, proof } => {
                self.fenced.insert((node.clone(), proof.clone()))
            }
            JournalEvent::Link { node, peer, link, up } => {
                let key = (node.clone(), peer.clone(), *link);
                let has_departed = |(gone, time): &(NodeName, Time)| {
                    (gone == peer || gone == node) && is_within(*time, entry.time)
                };
                match up {
                    true => self.links_down.remove(&key),
                    false => !departures.iter().any(has_departed) && self.links_down.insert(key),
                }
            }
            JournalEvent::Server { resource, node, server, up, .. } => {
                let key = (node.clone(), resource.to_string(), server.clone());
                // Match a failed server regardless of the reporting node. After a failover, the
                // load balancer reports the server's recovery from another node.
                let was_down =
                    self.servers_down.iter().any(|down| down.1 == key.1 && down.2 == key.2);
                if *up {
                    self.servers_down.retain(|down| down.1 != key.1 || down.2 != key.2);
                    was_down
                } else {
                    self.servers_down.insert(key)
                }
            }
            JournalEvent::Silent { .. }
            | JournalEvent::PlanFailed { .. }
            | JournalEvent::FencingFailed { .. }
            | JournalEvent::FencingRequested { .. }
            | JournalEvent::Changed { .. }
            | JournalEvent::Warned { .. }
            | JournalEvent::LeaveAsked { .. }
            | JournalEvent::ConnectionMoved { .. }
            | JournalEvent::SplitHealed { .. }
            | JournalEvent::Ticket { .. }
            | JournalEvent::Lockspace(_)
            | JournalEvent::QuorumDevice { .. }
            | JournalEvent::AlertFailed { .. } => true,
        }
    }

    /// Returns `true` if a join event means that a node has really arrived. Members also join each
    /// new DC without having been away.
    fn is_arrival(&mut self, node: &NodeName, boot: BootId, observer: Option<&Observer>) -> bool {
        let is_here = |name: &str| {
            observer.is_none_or(|seen| seen.is_whole || seen.members.iter().any(|m| m == name))
        };
        let count = self.absent.len();
        self.absent.retain(|(absent, by)| absent != node || !by.as_deref().is_none_or(is_here));
        let was_absent = self.absent.len() < count;
        if was_absent {
            // Also forget the absences that the arriving node recorded for nodes that are present.
            // In a split two-node cluster, both nodes have quorum and each records the loss of the
            // other.
            self.absent.retain(|(absent, by)| {
                by.as_deref() != Some(node.as_str()) || !is_here(absent.as_str())
            });
        }
        let is_arrival = self.boots.insert(node.clone(), boot) != Some(boot) || was_absent;
        if is_arrival {
            self.fenced.retain(|(fenced, _)| fenced != node);
        }
        is_arrival
    }
}

fn is_within(one: Time, other: Time) -> bool {
    one.unix_ms().abs_diff(other.unix_ms()) <= DEPARTURE_MS
}
