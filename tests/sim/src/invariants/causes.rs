//! Invariant 25: each cause in the history is an event that can have led to its operation.
//!
//! The simulator judges by its own observations, and reads no plan and no link between events:
//!
//! - The cause was recorded before the operation.
//! - In between, the cluster has not recovered from all faults and commands.
//! - In between, the node that recorded the operation has not been an idle DC. The loss of a remote
//!   node is exempt, because the DC may wait for other members before it responds. If another node
//!   recorded the cause, only the time since the takeover counts: a paused DC is idle, too.
//! - A node that has "joined" has restarted or was missing from a view with quorum, since the
//!   cluster last recovered.
//!
//! The history orders the events of different nodes by their clocks. Events after the first step of
//! a clock are therefore not judged.

use std::collections::{BTreeMap, BTreeSet};

use admin::history::{Entry, EventId, History};
use model::journal::JournalEvent;
use model::{NodeId, View};
use status::events::Event;

use crate::state::remotes;

/// The time for which a DC must have nothing to do, and wait for nothing, to count as idle.
const IDLE_MS: u64 = 400;

/// The knowledge of the simulator when an event was recorded.
#[derive(Debug)]
struct Moment {
    /// The number of earlier events.
    position: usize,
    now: u64,
    absent: BTreeSet<NodeId>,
}

/// The events of all nodes, and the simulator's observations between them.
#[derive(Debug, Default)]
pub(crate) struct Chronicle {
    events: Vec<Event>,
    moments: BTreeMap<EventId, Moment>,
    /// The nodes that have restarted or were missing since the cluster last recovered.
    absent: BTreeSet<NodeId>,
    /// The numbers of earlier events at each recovery of the cluster.
    recoveries: BTreeSet<usize>,
    /// The same for each DC, whenever it was idle.
    idle: BTreeMap<NodeId, BTreeSet<usize>>,
    /// The same for each node, whenever it took over.
    takeovers: BTreeMap<NodeId, BTreeSet<usize>>,
    idle_since: BTreeMap<NodeId, u64>,
    has_clock_stepped: bool,
}

impl Chronicle {
    /// Adds an event that `node` has recorded or received.
    pub(crate) fn add(&mut self, node: NodeId, event: Event, now: u64) {
        if event.by != node || self.has_clock_stepped {
            return;
        }
        self.idle_since.remove(&node);
        let id = EventId { by: event.by.0, number: event.number };
        if !self.moments.contains_key(&id) {
            let moment = Moment { position: self.events.len(), now, absent: self.absent.clone() };
            self.moments.insert(id, moment);
            if let Some(JournalEvent::TookOver { .. }) = JournalEvent::from_line(&event.line) {
                self.takeovers.entry(node).or_default().insert(self.events.len());
            }
            self.events.push(event);
        }
    }

    pub(crate) fn note_start(&mut self, node: NodeId) {
        self.absent.insert(node);
    }

    pub(crate) fn note_view(&mut self, view: &View, all: &[NodeId]) {
        self.absent
            .extend(all.iter().filter(|node| view.quorate && !view.members.contains_key(node)));
    }

    pub(crate) fn note_recovery(&mut self) {
        self.recoveries.insert(self.events.len());
        self.absent.clear();
    }

    /// Records whether `node` is a DC that has nothing to do.
    pub(crate) fn note_idleness(&mut self, node: NodeId, is_idle: bool, now: u64) {
        if !is_idle {
            self.idle_since.remove(&node);
        } else if now - *self.idle_since.entry(node).or_insert(now) >= IDLE_MS {
            self.idle.entry(node).or_default().insert(self.events.len());
        }
    }

    pub(crate) fn note_clock_step(&mut self) {
        self.has_clock_stepped = true;
    }

    /// Returns the objection to `cause` as the cause of `operation`, if there is one.
    fn objection(&self, operation: &Entry, cause: &Entry) -> Option<String> {
        let (from, to) = (self.moments.get(&cause.id)?, self.moments.get(&operation.id)?);
        if from.position >= to.position {
            return Some("that happened later".to_owned());
        }
        let is_after = |all: &BTreeSet<usize>, begin: usize| {
            all.range(begin + 1..=to.position).next().is_some()
        };
        let dc = NodeId(operation.id.by);
        let takeovers = self.takeovers.get(&dc).filter(|_| cause.id.by != operation.id.by);
        let takeover = takeovers.and_then(|all| all.range(from.position..to.position).next());
        let informed = takeover.copied().unwrap_or(from.position);
        let node = cause.event.as_ref().and_then(JournalEvent::node);
        let is_remote = node.is_some_and(|name| remotes::named(name.as_str()).is_some());
        let is_remote_loss = is_remote && matches!(cause.event, Some(JournalEvent::Lost { .. }));
        let is_join = !is_remote && matches!(cause.event, Some(JournalEvent::Joined { .. }));
        let was_absent =
            from.absent.iter().any(|id| node.is_some_and(|name| name.as_str() == format!("n{id}")));
        let why = if is_after(&self.recoveries, from.position) {
            "the cluster has recovered since"
        } else if !is_remote_loss && self.idle.get(&dc).is_some_and(|all| is_after(all, informed)) {
            "the DC has been idle since"
        } else if is_join && !was_absent {
            "that node was never away"
        } else {
            return None;
        };
        Some(format!("{why} (the cause is from {} ms, the operation from {} ms)", from.now, to.now))
    }

    /// Judges all causes, and returns their number.
    pub(crate) fn check(&self) -> Result<u64, String> {
        let entries = History::of(self.events.clone()).entries;
        let by_id: BTreeMap<EventId, &Entry> = entries.iter().map(|one| (one.id, one)).collect();
        let cause_of = |entry: &Entry| by_id.get(&entry.cause.as_ref()?.id?).copied();
        let mut count = 0;
        for (operation, cause) in entries.iter().filter_map(|one| Some((one, cause_of(one)?))) {
            if let Some(why) = self.objection(operation, cause) {
                return Err(format!(
                    "invariant 25: the history says \"{}\", but {why}",
                    operation.sentence()
                ));
            }
            count += 1;
        }
        Ok(count)
    }
}
