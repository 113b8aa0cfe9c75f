//! The journal of cluster events.
//!
//! Each node stores the events of all nodes. Members exchange the events they missed, so any node
//! can report on a period when it was offline.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cib::secrets::{Masking, PrivateParameters};
use cib::{Element, patch_words};
use model::journal::{JournalEntry, JournalEvent, Linker};
use model::{NodeId, View, WallTime};
use serde::{Deserialize, Serialize};
use status::events::{Departure, Event, Observer};
use stonithd::core::device::AgentTraits;

/// The maximum number of events kept in memory for synchronizing other members.
pub const KEPT_MAX: usize = 4_096;
const BYTES_MAX: usize = 1 << 20;

/// The time window in which two reports of a node's loss count as the same loss.
const SAME_LOSS_MS: i64 = 10_000;

/// The same for a report from a partition without quorum. The node may never have left the others,
/// so no join shows that such a loss is over.
const SAME_CONTACT_LOSS_MS: i64 = 1_000;

/// The maximum number of causes that an event lists. If there are more, it lists none, and readers
/// derive them from the order of the events.
const CAUSES_MAX: usize = 100;

/// The maximum number of individual changes listed in a configuration change event.
const PARTS_MAX: usize = 10;

/// Returns the event for a configuration change, or `None` if the patch changes nothing.
pub fn describe_change(
    user: &str,
    client: &str,
    before: &Element,
    patch: &Element,
    masking: &Masking<'_>,
) -> Option<JournalEvent> {
    let (before, patch) = &without_remote_entries(before, patch);
    let mut changes = patch_words::in_words(before, patch, masking);
    let more = changes.len().saturating_sub(PARTS_MAX);
    changes.truncate(PARTS_MAX);
    (!changes.is_empty()).then(|| JournalEvent::Changed {
        user: user.to_owned(),
        client: client.to_owned(),
        changes,
        more,
        subjects: patch_words::subjects(before, patch).into_iter().collect(),
        summary: patch_words::summary(before, patch),
        standby: patch_words::standby(before, patch),
    })
}

/// Returns `before` and `patch` as if each new `<node>` of a remote node had existed without
/// content. Tools create that element for the node's first attribute, which adds no node.
fn without_remote_entries(before: &Element, patch: &Element) -> (Element, Element) {
    let (mut before, mut rewritten) = (before.clone(), patch.without_content());
    for change in patch.shared_children() {
        let entry = change.child("node").filter(|node| {
            change.get("operation") == Some("create")
                && node.get("type") == Some("remote")
                && node.children().next().is_some()
        });
        let Some((entry, id)) = entry.and_then(|entry| Some((entry, entry.id()?))) else {
            rewritten.push(change.clone());
            continue;
        };
        let nodes = before.child_or_insert("configuration").child_or_insert("nodes");
        nodes.push(entry.without_content());
        for set in entry.shared_children() {
            let path = format!("/cib/configuration/nodes/node[@id='{id}']");
            rewritten.push(change.without_content().with("path", path).with_child(set.clone()));
        }
    }
    (before, rewritten)
}

/// A journal synchronization message between members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JournalMessage {
    /// The highest event number that the sender has seen from each node. The receiver responds with
    /// any newer events. If `asks` is set, it also sends its own highest numbers.
    Has { numbers: Vec<(NodeId, u64)>, asks: bool },
    /// Events, in the order in which each node recorded them.
    Events(Vec<Event>),
}

/// The in-memory journal: the most recent events and the synchronization state.
#[derive(Debug, Default)]
pub(super) struct Journal {
    kept: VecDeque<Event>,
    bytes: usize,
    /// The highest known event number of each node.
    seen: BTreeMap<NodeId, u64>,
    /// The time at which each node last joined or left. If the node is still absent, the details of
    /// its departure are included.
    away: BTreeMap<String, (WallTime, Option<Departure>)>,
    /// The nodes whose entry in `away` comes from a partition without quorum.
    away_without_quorum: BTreeSet<String>,
    /// The nodes that left the membership, each with the time at which it left. A new DC uses this
    /// to record departures that the old DC could not.
    departures: BTreeMap<NodeId, WallTime>,
    /// The members whose journal is synchronized with this one. Only they are sent new events
    /// immediately. Any other member would advance its event number and never request the older
    /// events that it lacks.
    up_to_date: BTreeSet<NodeId>,
    /// The secret parameters of each fence agent. The secret parameters of other agents are listed
    /// in the status section.
    fence_secrets: BTreeMap<String, PrivateParameters>,
    linker: Linker,
}

impl Journal {
    /// Stores the secret parameters from a fence agent's metadata.
    pub(super) fn learn_secrets(&mut self, agent: &str, traits: Option<&AgentTraits>) {
        self.fence_secrets.extend(traits.map(|traits| (agent.to_owned(), traits.private.clone())));
    }

    /// Returns the secret parameters of a fence agent, or `None` if its metadata is not known.
    pub(super) fn fence_secrets(&self, agent: &str) -> Option<PrivateParameters> {
        self.fence_secrets.get(agent).cloned()
    }

    /// Records an event of this node. Event numbers are based on the clock, so a node that has lost
    /// its files does not reuse numbers. They follow `now`, because the entry may have an earlier time.
    pub(super) fn note(
        &mut self,
        me: NodeId,
        observer: Option<&Observer>,
        entry: &JournalEntry,
        now: WallTime,
    ) -> Event {
        #[derive(Serialize)]
        struct Fields<'a> {
            #[serde(flatten)]
            what: &'a JournalEvent,
            observer: Option<&'a Observer>,
            #[serde(skip_serializing_if = "Option::is_none")]
            caused_by: Option<Vec<u64>>,
        }
        let last = self.seen.get(&me).copied().unwrap_or(0);
        let number = u64::try_from(now.0).unwrap_or(0).max(last + 1);
        let caused_by = self.linker.link(number, &entry.what).filter(|all| all.len() <= CAUSES_MAX);
        let fields = Fields { what: &entry.what, observer, caused_by };
        let event = Event::new(me, number, entry.time, &fields, entry.what.to_string());
        self.insert(event.clone());
        event
    }

    /// Returns the number of the last event that a node has recorded.
    pub(super) fn last_number(&self, node: NodeId) -> Option<u64> {
        self.seen.get(&node).copied()
    }

    /// Adds an event. Returns `true` if the event is new.
    pub(super) fn insert(&mut self, event: Event) -> bool {
        let seen = self.seen.entry(event.by).or_default();
        if event.number <= *seen {
            return false;
        }
        *seen = event.number;
        if let Some((node, time, away)) = event.membership_change() {
            let last = self.away.entry(node.clone()).or_default();
            if last.0 <= time {
                *last = (time, away);
                match event.is_without_quorum() {
                    true => self.away_without_quorum.insert(node),
                    false => self.away_without_quorum.remove(&node),
                };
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

    /// Returns the events that another node lacks. `has` lists the newest event number that it has
    /// from each originating node. Only events from the nodes that `include_origin` accepts are
    /// returned.
    pub(super) fn missing(
        &self,
        has: &[(NodeId, u64)],
        include_origin: impl Fn(NodeId) -> bool,
    ) -> Vec<Event> {
        let has: BTreeMap<NodeId, u64> = has.iter().copied().collect();
        let lacks = |event: &&Event| event.number > has.get(&event.by).copied().unwrap_or(0);
        self.kept.iter().filter(lacks).filter(|event| include_origin(event.by)).cloned().collect()
    }

    /// Restores the events saved on disk and places them before the events recorded since startup.
    pub(super) fn restore(&mut self, events: Vec<Event>) {
        let noted = std::mem::take(self);
        (self.fence_secrets, self.linker) = (noted.fence_secrets, noted.linker);
        for event in events.into_iter().chain(noted.kept) {
            self.insert(event);
        }
    }

    /// Records the nodes that left the view and removes those that have returned.
    pub(super) fn update_departures(&mut self, view: &View, lost: &[NodeId], now: WallTime) {
        self.departures.retain(|node, _| !view.members.contains_key(node));
        self.departures.extend(lost.iter().map(|node| (*node, now)));
    }

    /// Returns the nodes that left the view, with the time of each departure.
    pub(super) fn departures(&self) -> Vec<(NodeId, WallTime)> {
        self.departures.iter().map(|(node, time)| (*node, *time)).collect()
    }

    /// Returns `true` if the journal has a departure of `node` at about `time` or later.
    pub(super) fn has_loss(&self, node: &str, time: WallTime) -> bool {
        let known = self.away.get(node);
        let is_contact = self.away_without_quorum.contains(node);
        let window_ms = if is_contact { SAME_CONTACT_LOSS_MS } else { SAME_LOSS_MS };
        known.is_some_and(|(at, away)| away.is_some() && at.0 + window_ms >= time.0)
    }

    /// Returns the time at which a node was lost or left, or `None` if it has returned since.
    pub(super) fn away(&self, node: &str) -> Option<Departure> {
        self.away.get(node)?.1
    }

    /// Returns the highest known event number of each node.
    pub(super) fn numbers(&self) -> Vec<(NodeId, u64)> {
        self.seen.iter().map(|(node, number)| (*node, *number)).collect()
    }

    /// Sets whether a member's journal is synchronized with this one.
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
    fn the_first_attribute_of_a_remote_node_adds_no_node() {
        let document = |nodes: &str| {
            let text = format!("<cib><configuration><nodes>{nodes}</nodes></configuration></cib>");
            cib::parse(&text).unwrap()
        };
        let before = document("");
        let after = document(
            "<node id='r1' uname='r1' type='remote'><instance_attributes id='a'>\
             <nvpair id='s' name='standby' value='on'/></instance_attributes></node>",
        );
        let patch = cib::patch::diff(&before, &after);
        let masking = Masking::new(|_| None);
        let event = describe_change("root", "n1/pcs", &before, &patch, &masking);
        let Some(JournalEvent::Changed { changes, summary, standby, .. }) = event else {
            panic!("{event:?}")
        };
        assert_eq!(summary.as_deref(), Some("put r1 in standby"));
        assert_eq!(standby.get("r1"), Some(&true));
        assert!(changes.concat().contains("standby=on"), "{changes:?}");
    }

    #[test]
    fn the_journal_drops_duplicates_and_evicts_the_oldest_events() {
        let mut journal = Journal::default();
        assert!(
            journal.insert(event(1, 5))
                && !journal.insert(event(1, 5))
                && !journal.insert(event(1, 4))
        );
        for number in 6..20_000 {
            journal.insert(event(1, number));
        }
        assert_eq!(journal.kept.len(), KEPT_MAX);
        assert_eq!(journal.bytes, KEPT_MAX * 100);
        journal.insert(Event { line: "x".repeat(BYTES_MAX), ..event(2, 1) });
        assert_eq!((journal.kept.len(), journal.bytes), (1, BYTES_MAX));
    }

    #[test]
    fn an_earlier_loss_of_contact_does_not_stand_for_a_later_loss() {
        let has_loss = |quorate: bool, time| {
            let line = format!(
                r#"{{"kind":"lost","node":"n2","time":5000,"observer":{{"quorate":{quorate}}}}}"#
            );
            let mut journal = Journal::default();
            journal.insert(Event { line, ..event(1, 1) });
            journal.has_loss("n2", WallTime(time))
        };
        assert!(has_loss(true, 12_000) && has_loss(false, 5_200));
        assert!(!has_loss(false, 12_000));
    }

    #[test]
    fn a_clock_that_goes_back_does_not_repeat_a_number() {
        let mut journal = Journal::default();
        let mut at = |time| {
            let what = JournalEvent::Aborted { plan: 1, reason: "x".into() };
            journal
                .note(NodeId(1), None, &JournalEntry { time: WallTime(1), what }, WallTime(time))
                .number
        };
        assert_eq!([at(100), at(50), at(200)], [100, 101, 200]);
    }
}
