//! The journal: what happened in the cluster. Each node keeps what it and all others noted, and members
//! tell each other what they missed, so any of them can answer for a time when it was away.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cib::secrets::PrivateParameters;
use crmd::core::journal::{JournalEntry, What};
use model::{NodeId, View, WallTime};
use serde::{Deserialize, Serialize};
use status::events::{Away, Event};
use stonithd::core::device::AgentTraits;

/// What a node can tell the others from memory: so many events, and no more than so many bytes.
pub const KEPT_MAX: usize = 4_096;
const BYTES_MAX: usize = 1 << 20;

/// Two nodes that notice the loss of a third one do so within this time.
const SAME_LOSS_MS: i64 = 10_000;

/// An event lists this many parts of a change of the configuration.
const PARTS_MAX: usize = 10;

/// Returns the event for a change of the configuration, or `None` if the change has no parts.
pub fn describe_change(user: &str, client: &str, mut changes: Vec<String>) -> Option<What> {
    let more = changes.len().saturating_sub(PARTS_MAX);
    changes.truncate(PARTS_MAX);
    (!changes.is_empty()).then(|| What::Changed {
        user: user.to_owned(),
        client: client.to_owned(),
        changes,
        more,
    })
}

/// What members tell each other of the journal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalMessage {
    /// Up to which number the sender has the events of each node: the receiver sends what follows, and
    /// where it is asked, what it has itself.
    Has { numbers: Vec<(NodeId, u64)>, asks: bool },
    /// Events, in the order in which each node noted them.
    Events(Vec<Event>),
}

/// The newest events, and which ones are known.
#[derive(Debug, Default)]
pub(super) struct Journal {
    kept: VecDeque<Event>,
    bytes: usize,
    /// The highest number of each node.
    seen: BTreeMap<NodeId, u64>,
    /// When each node was lost or left, unless it came back.
    away: BTreeMap<String, (WallTime, Option<Away>)>,
    /// Nodes that went out of this node's view, and when: the DC notes that, unless it went itself.
    gone: BTreeMap<NodeId, WallTime>,
    /// Members that have all there was when they last said what they have. They hear of each event at once;
    /// the others would take it for the next one after the last that they have.
    up_to_date: BTreeSet<NodeId>,
    /// The secret parameters of each fence agent. The status section has those of other agents.
    fence_secrets: BTreeMap<String, PrivateParameters>,
}

impl Journal {
    /// Remembers the secret parameters of a fence agent that gave its metadata.
    pub(super) fn learn_secrets(&mut self, agent: &str, traits: Option<&AgentTraits>) {
        self.fence_secrets.extend(traits.map(|traits| (agent.to_owned(), traits.private.clone())));
    }

    /// Returns the secret parameters of a fence agent, or `None` if its metadata is not known.
    pub(super) fn fence_secrets(&self, agent: &str) -> Option<PrivateParameters> {
        self.fence_secrets.get(agent).cloned()
    }

    /// Notes an event of this node. Numbers follow the clock, so that one that has lost its files does not
    /// count anew.
    pub(super) fn note(&mut self, me: NodeId, entry: &JournalEntry) -> Event {
        let last = self.seen.get(&me).copied().unwrap_or(0);
        let number = u64::try_from(entry.time.0).unwrap_or(0).max(last + 1);
        let event = Event::new(me, number, entry.time, &entry.what, entry.what.to_string());
        self.take(event.clone());
        event
    }

    /// Takes an event; tells whether it is new.
    pub(super) fn take(&mut self, event: Event) -> bool {
        let seen = self.seen.entry(event.by).or_default();
        if event.number <= *seen {
            return false;
        }
        *seen = event.number;
        if let Some((node, time, away)) = event.comes_or_goes() {
            let last = self.away.entry(node).or_default();
            if last.0 <= time {
                *last = (time, away);
            }
        }
        self.bytes += event.line.len();
        self.kept.push_back(event);
        while self.kept.len() > KEPT_MAX || self.bytes > BYTES_MAX {
            let oldest = self.kept.pop_front();
            self.bytes -= oldest.map_or(0, |event| event.line.len());
        }
        true
    }

    /// Returns what a member lacks. Who is a member itself tells its own events.
    pub(super) fn missing(
        &self,
        has: &[(NodeId, u64)],
        tells: impl Fn(NodeId) -> bool,
    ) -> Vec<Event> {
        let has: BTreeMap<NodeId, u64> = has.iter().copied().collect();
        let lacks = |event: &&Event| event.number > has.get(&event.by).copied().unwrap_or(0);
        self.kept.iter().filter(lacks).filter(|event| tells(event.by)).cloned().collect()
    }

    /// Takes up the events that this node kept on its disk; what it noted since follows them.
    pub(super) fn recall(&mut self, events: Vec<Event>) {
        let noted = std::mem::take(self);
        self.fence_secrets = noted.fence_secrets;
        for event in events.into_iter().chain(noted.kept) {
            self.take(event);
        }
    }

    /// Remembers who went out of the view, and forgets who is back.
    pub(super) fn see_who_went(&mut self, view: &View, lost: &[NodeId], now: WallTime) {
        self.gone.retain(|node, _| !view.members.contains_key(node));
        self.gone.extend(lost.iter().map(|node| (*node, now)));
    }

    /// Returns the nodes that went out of the view, and when.
    pub(super) fn gone(&self) -> Vec<(NodeId, WallTime)> {
        self.gone.iter().map(|(node, time)| (*node, *time)).collect()
    }

    /// Tells whether somebody has noted that a node went at about this time.
    pub(super) fn has_loss(&self, node: &str, time: WallTime) -> bool {
        let known = self.away.get(node);
        known.is_some_and(|(at, away)| away.is_some() && at.0 + SAME_LOSS_MS >= time.0)
    }

    /// Returns when a node was lost or left, if it did not come back since.
    pub(super) fn away(&self, node: &str) -> Option<Away> {
        self.away.get(node)?.1
    }

    /// Returns up to which number the events of each node are here.
    pub(super) fn numbers(&self) -> Vec<(NodeId, u64)> {
        self.seen.iter().map(|(node, number)| (*node, *number)).collect()
    }

    /// Notes whether a member has all there was when it last said what it has.
    pub(super) fn set_up_to_date(&mut self, member: NodeId, is_up_to_date: bool) {
        if is_up_to_date {
            self.up_to_date.insert(member);
        } else {
            self.up_to_date.remove(&member);
        }
    }

    pub(super) fn is_up_to_date(&self, member: NodeId) -> bool {
        self.up_to_date.contains(&member)
    }

    /// Returns the newest events.
    #[cfg(test)]
    pub(super) fn kept(&self) -> impl Iterator<Item = &Event> {
        self.kept.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(by: u32, number: u64) -> Event {
        Event { by: NodeId(by), number, line: "x".repeat(100) }
    }

    #[test]
    fn an_event_is_taken_once_and_the_oldest_ones_go() {
        let mut journal = Journal::default();
        assert!(
            journal.take(event(1, 5)) && !journal.take(event(1, 5)) && !journal.take(event(1, 4))
        );
        for number in 6..20_000 {
            journal.take(event(1, number));
        }
        assert_eq!(journal.kept.len(), KEPT_MAX);
        assert_eq!(journal.bytes, KEPT_MAX * 100);
        journal.take(Event { line: "x".repeat(BYTES_MAX), ..event(2, 1) });
        assert_eq!((journal.kept.len(), journal.bytes), (1, BYTES_MAX));
    }

    #[test]
    fn a_clock_that_goes_back_does_not_repeat_a_number() {
        let mut journal = Journal::default();
        let mut at = |time| {
            let what = What::Aborted { plan: 1, reason: "x".to_owned() };
            journal.note(NodeId(1), &JournalEntry { time: WallTime(time), what }).number
        };
        assert_eq!([at(100), at(50), at(200)], [100, 101, 200]);
    }
}
