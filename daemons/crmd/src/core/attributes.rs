//! Replicates transient node attributes to all members. The last writer wins.
//!
//! This module performs no I/O. Writes are ordered by Lamport time and then by the writer's node
//! ID, so all members converge regardless of delivery order. A node's attributes are cleared when
//! it reboots. A joining member receives all values from every other member, and the members
//! exchange the writes of a daemon that has ended.
//!
//! An attribute that an agent sets reaches the DC before the agent's result, because both use the
//! same ordered channel.
//!
//! Each node daemon also saves its own node's attributes in `/run/systole`. Otherwise a lone node
//! would lose its promotion scores when the daemon restarts.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use model::{BootId, Incarnation, Monotonic, NodeId, View};

/// The version of an attribute value, ordered by time and then by author.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Stamp {
    /// The Lamport time of the write.
    pub time: u64,
    /// The ID of the node that wrote the value, or 0 in `Stamp::default()`.
    pub author: u32,
}

/// An attribute update, as exchanged between members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttributeChange {
    /// The node that the attribute belongs to.
    pub node: NodeId,
    /// The boot ID of `node` to which the value applies, if the writer knew it.
    pub boot: Option<BootId>,
    /// The attribute set (`-s`), or `None` for the default set.
    pub set: Option<String>,
    pub name: String,
    /// The new value, or `None` if the attribute was deleted.
    pub value: Option<String>,
    /// The time to wait for further changes before the value is written to the CIB, in
    /// milliseconds.
    pub dampening_ms: u64,
    /// `true` if the attribute is never written to the CIB.
    pub private: bool,
    /// The version, which orders concurrent writes.
    pub stamp: Stamp,
}

/// A client's request to set or delete an attribute.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetAttribute {
    /// The node that the attribute belongs to.
    pub node: NodeId,
    /// The attribute set (`-s`), or `None` to keep the current or default set.
    pub set: Option<String>,
    pub name: String,
    /// The new value, or `None` to delete the attribute. `value++` and `value+=N` increment the
    /// current value.
    pub value: Option<String>,
    /// The new dampening in milliseconds, or `None` to keep the current one.
    pub dampening_ms: Option<u64>,
    /// `true` to keep the attribute out of the CIB. This is ignored if the attribute already
    /// exists.
    pub private: bool,
}

/// An input to the attribute store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// A local client requests a change.
    Set(SetAttribute),
    /// Another member sent changes.
    Received(Vec<AttributeChange>),
    /// The membership changed.
    View(View),
    /// A remote node is connected in this boot.
    RemoteBoot { node: NodeId, boot: BootId },
    /// A timer expired.
    Tick,
}

/// An action that the caller of the attribute store must perform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send these changes to all other members.
    Broadcast(Vec<AttributeChange>),
    /// Send all known attributes to a member that has just joined.
    Send { to: NodeId, changes: Vec<AttributeChange> },
    /// Pass this change to the controller as `Event::Attribute`. Any dampening delay has already
    /// expired.
    Changed(Changed),
}

/// An attribute change that is reported to the controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changed {
    /// The node that the attribute belongs to.
    pub node: NodeId,
    /// The attribute set, or `None` for the default set.
    pub set: Option<String>,
    pub name: String,
    /// The new value, or `None` if the attribute was deleted.
    pub value: Option<String>,
}

#[derive(Clone, Debug)]
struct Slot {
    latest: AttributeChange,
    /// The value last reported to the controller.
    reported: Option<String>,
    /// The time at which the dampening expires and `latest` is reported.
    due: Option<Monotonic>,
}

/// One member's replica of the transient attributes of all nodes.
#[derive(Clone, Debug)]
pub struct Attributes {
    me: NodeId,
    time: u64,
    revision: u64,
    slots: BTreeMap<(NodeId, String), Slot>,
    boots: BTreeMap<NodeId, BootId>,
    /// Received changes whose boot ID differs from the one known here for their node. They are
    /// either stale or from a boot that this member has not seen yet. They are applied or dropped
    /// at the next membership change.
    deferred: BTreeMap<(NodeId, String), AttributeChange>,
    members: BTreeMap<NodeId, (BootId, Incarnation)>,
}

impl Attributes {
    /// Creates an empty attribute store.
    ///
    /// `since` is the initial Lamport time and must increase with each daemon restart, so that
    /// writes after a restart supersede those made before it.
    pub fn new(me: NodeId, since: u64) -> Self {
        Self {
            me,
            time: since,
            revision: 0,
            slots: BTreeMap::new(),
            boots: BTreeMap::new(),
            deferred: BTreeMap::new(),
            members: BTreeMap::new(),
        }
    }

    /// Returns the latest value of an attribute, even if its dampening has not expired.
    pub fn get(&self, node: NodeId, name: &str) -> Option<&str> {
        self.slots.get(&(node, name.to_owned()))?.latest.value.as_deref()
    }

    /// Returns the value of an attribute without a change whose dampening has not expired.
    pub fn get_dampened(&self, node: NodeId, name: &str) -> Option<&str> {
        let slot = self.slots.get(&(node, name.to_owned()))?;
        if slot.due.is_some() { slot.reported.as_deref() } else { slot.latest.value.as_deref() }
    }

    /// Returns `true` if a change waits for the end of its dampening.
    pub fn is_dampening(&self) -> bool {
        self.slots.values().any(|slot| slot.due.is_some())
    }

    /// Returns all existing attributes, ordered by node and name.
    pub fn all(&self) -> impl Iterator<Item = &AttributeChange> {
        self.slots.values().map(|slot| &slot.latest).filter(|latest| latest.value.is_some())
    }

    /// Returns all attributes, including deleted ones, for synchronizing a member that may have
    /// stale values.
    pub fn everything(&self) -> impl Iterator<Item = &AttributeChange> {
        self.slots.values().map(|slot| &slot.latest)
    }

    /// Returns a number that changes whenever an attribute of this node is written.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns the time at which the next `Tick` is needed.
    pub fn next_deadline(&self) -> Option<Monotonic> {
        self.slots.values().filter_map(|slot| slot.due).min()
    }

    /// Processes one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Set(request) => {
                let change = self.stamp_request(request);
                self.apply_change(now, change.clone(), out);
                out.push(Effect::Broadcast(vec![change]));
            }
            Event::Received(changes) => {
                for change in changes {
                    self.time = self.time.max(change.stamp.time);
                    if self.is_of_another_boot(&change) {
                        self.keep_for_later(change);
                    } else {
                        self.apply_change(now, change, out);
                    }
                }
            }
            Event::View(view) => self.view(now, &view, out),
            Event::RemoteBoot { node, boot } => self.note_boots(now, [(node, boot)], out),
            Event::Tick => self.report_due(now, out),
        }
    }

    fn is_of_another_boot(&self, change: &AttributeChange) -> bool {
        match (self.boots.get(&change.node), change.boot) {
            (Some(known), Some(told)) => *known != told,
            (None, _) | (_, None) => false,
        }
    }

    fn keep_for_later(&mut self, change: AttributeChange) {
        let key = (change.node, change.name.clone());
        if self.deferred.get(&key).is_none_or(|kept| kept.stamp < change.stamp) {
            self.deferred.insert(key, change);
        }
    }

    fn stamp_request(&mut self, request: SetAttribute) -> AttributeChange {
        self.time += 1;
        let old = self.slots.get(&(request.node, request.name.clone())).map(|slot| &slot.latest);
        let old_value = old.and_then(|old| old.value.as_deref());
        AttributeChange {
            node: request.node,
            boot: self.boots.get(&request.node).copied(),
            set: request.set.or_else(|| old.and_then(|old| old.set.clone())),
            value: request.value.map(|value| evaluate(&value, old_value)),
            dampening_ms: request
                .dampening_ms
                .unwrap_or_else(|| old.map_or(0, |old| old.dampening_ms)),
            private: old.filter(|old| old.value.is_some()).map_or(request.private, |o| o.private),
            name: request.name,
            stamp: Stamp { time: self.time, author: self.me.0 },
        }
    }

    fn apply_change(&mut self, now: Monotonic, change: AttributeChange, out: &mut Vec<Effect>) {
        let key = (change.node, change.name.clone());
        self.revision += u64::from(change.node == self.me);
        let slot = match self.slots.get_mut(&key) {
            Some(slot) if slot.latest.stamp == change.stamp => {
                slot.latest.boot = slot.latest.boot.or(change.boot);
                return;
            }
            Some(slot) if slot.latest.stamp > change.stamp => return,
            Some(slot) => {
                slot.latest = change;
                slot
            }
            None => {
                let slot = Slot { latest: change, reported: None, due: None };
                self.slots.entry(key).or_insert(slot)
            }
        };
        if slot.latest.private || slot.reported == slot.latest.value {
            slot.due = None;
        } else if slot.latest.dampening_ms == 0 {
            slot.due = None;
            report_change(slot, out);
        } else if slot.due.is_none() {
            // Start the dampening timer only if it is not running. If every change extended it, a
            // constantly changing value would never be reported.
            slot.due = Some(now + slot.latest.dampening_ms);
        }
    }

    /// Reports the changes whose dampening has expired.
    ///
    /// Pending changes of the same attribute on other nodes are reported too. Otherwise a network
    /// failure that affects several nodes could move a resource to a node that is about to report
    /// the same failure.
    fn report_due(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let is_due = |slot: &&Slot| slot.due.is_some_and(|due| due <= now);
        let due = self.slots.values().filter(is_due).map(|slot| slot.latest.name.clone());
        let due: BTreeSet<String> = due.collect();
        for slot in self.slots.values_mut() {
            if slot.due.is_some() && due.contains(&slot.latest.name) {
                slot.due = None;
                report_change(slot, out);
            }
        }
    }

    /// Deletes the attributes of earlier boots, and applies the changes that waited for these boots.
    fn note_boots(
        &mut self,
        now: Monotonic,
        boots: impl IntoIterator<Item = (NodeId, BootId)>,
        out: &mut Vec<Effect>,
    ) {
        for (node, boot) in boots {
            if self.boots.insert(node, boot) != Some(boot) {
                self.clear_other_boots(node, boot, out);
            }
        }
        for change in std::mem::take(&mut self.deferred).into_values() {
            if !self.is_of_another_boot(&change) {
                self.apply_change(now, change, out);
            }
        }
    }

    fn view(&mut self, now: Monotonic, view: &View, out: &mut Vec<Effect>) {
        self.note_boots(now, view.members.values().map(|member| (member.id, member.boot)), out);
        let seen: BTreeMap<NodeId, (BootId, Incarnation)> =
            view.members.iter().map(|(id, m)| (*id, (m.boot, m.incarnation))).collect();
        let everything: Vec<AttributeChange> = self.everything().cloned().collect();
        // A daemon that has ended may have sent its last writes to only some of the members, even
        // without being a member. So they are exchanged again when its successor joins.
        let has_ended = |change: &&AttributeChange| {
            let author = NodeId(change.stamp.author);
            self.members.get(&author) != seen.get(&author)
        };
        let orphaned: Vec<AttributeChange> = everything.iter().filter(has_ended).cloned().collect();
        for (id, life) in seen.iter().filter(|(id, _)| **id != self.me) {
            let changes = if self.members.get(id) == Some(life) { &orphaned } else { &everything };
            if !changes.is_empty() {
                out.push(Effect::Send { to: *id, changes: changes.clone() });
            }
        }
        self.members = seen;
    }

    /// Deletes a node's attributes from other boots. Attributes without a boot ID are assigned to
    /// the current boot. The other members are told, because one that already knew this boot would
    /// assign them to the next one.
    fn clear_other_boots(&mut self, node: NodeId, boot: BootId, out: &mut Vec<Effect>) {
        let unassigned = self.all().filter(|one| one.node == node && one.boot.is_none());
        let assigned: Vec<_> =
            unassigned.map(|one| AttributeChange { boot: Some(boot), ..one.clone() }).collect();
        if !assigned.is_empty() {
            out.push(Effect::Broadcast(assigned));
        }
        self.slots.retain(|(owner, _), slot| {
            if *owner != node {
                return true;
            }
            if *slot.latest.boot.get_or_insert(boot) == boot {
                return true;
            }
            if slot.reported.is_some() {
                slot.latest.value = None;
                report_change(slot, out);
            }
            false
        });
    }
}

fn report_change(slot: &mut Slot, out: &mut Vec<Effect>) {
    if slot.reported == slot.latest.value {
        return;
    }
    slot.reported.clone_from(&slot.latest.value);
    out.push(Effect::Changed(Changed {
        node: slot.latest.node,
        set: slot.latest.set.clone(),
        name: slot.latest.name.clone(),
        value: slot.latest.value.clone(),
    }));
}

/// Returns the value that a request sets. `value++` and `value+=N` add to the old value, saturating
/// at ±1,000,000 (`INFINITY`). An `N` that is no score counts as 0.
pub fn evaluate(request: &str, old: Option<&str>) -> String {
    let step: Option<model::Score> = match request.strip_prefix("value") {
        Some("++") => Some(model::Score::new(1)),
        Some(rest) => rest.strip_prefix("+=").map(|n| n.trim().parse().unwrap_or_default()),
        None => None,
    };
    let Some(step) = step else {
        return request.to_owned();
    };
    let old: model::Score = old.and_then(|old| old.parse().ok()).unwrap_or_default();
    (old + step).to_string()
}

#[cfg(test)]
mod tests;
