//! Records events in the journal and synchronizes the journal between members.

use cib::secrets::{self, Masking};
use crmd::core::Now;
use crmd::core::attributes::Changed;
use crmd::core::entry::RecordState;
use crmd::core::interface::Duty;
use model::journal::{JournalEntry, JournalEvent};
use model::real_server::{self, Server};
use model::{NodeId, NodeName, WallTime};
use status::change_records::{ChangeRecord, Revision};
use status::events::{Departure, Event, Observer};

use super::interface::Output;
use super::journal::{JournalMessage, describe_change};
use super::message::{Caller, PeerMessage};
use super::node_core::NodeCore;

/// The size limit above which a patch's individual changes are not described in the journal.
const PATCH_BYTES_MAX: usize = 64 << 10;

impl NodeCore {
    /// Restores the events that this node saved on disk.
    pub fn restore_events(&mut self, events: Vec<Event>) {
        self.journal.restore(events);
    }

    /// Restores the fencing history that this node saved on disk.
    pub fn restore_fencings(&mut self, archive: stonithd::core::Archive) {
        self.fencer.merge_archive(archive);
    }

    /// Returns this node's name, the members that it sees and its quorum state, or `None` if no
    /// membership is known yet.
    fn observer(&self) -> Option<Observer> {
        let members = &self.view.members;
        let is_whole = self.settings.nodelist.keys().all(|node| members.contains_key(node));
        (!members.is_empty()).then(|| Observer {
            node: self.name_of(self.settings.me),
            members: members.keys().filter(|_| !is_whole).map(|node| self.name_of(*node)).collect(),
            quorate: self.view.quorate,
            is_whole,
        })
    }

    /// Records a user's request to fence `target`, or the confirmation that it is off.
    pub(super) fn record_fencing_request(
        &mut self,
        now: Now,
        caller: &Caller,
        target: &str,
        action: &str,
        out: &mut Vec<Output>,
    ) {
        let what = JournalEvent::FencingRequested {
            node: self.target(target).name.as_str().into(),
            action: action.to_owned(),
            user: caller.user.clone(),
            client: self.roster().recorded_client(self.settings.me, caller),
        };
        self.record_event(JournalEntry { time: now.wall, what }, out);
    }

    /// Records a journal event if the changed node attribute reports that a backend server of a
    /// load balancer is up or down.
    pub(super) fn record_server_state(
        &mut self,
        now: Now,
        changed: &Changed,
        out: &mut Vec<Output>,
    ) {
        let name = changed.name.strip_prefix(real_server::ATTRIBUTE);
        // Split at the last hyphen. A server's address has no hyphen, but the ID of the load
        // balancer resource can have one.
        let Some((director, server)) = name.and_then(|name| name.rsplit_once('-')) else { return };
        let server = changed.value.as_deref().and_then(|value| Server::from_value(server, value));
        let Some(server) = server.filter(|server| server.state != real_server::State::Unknown)
        else {
            return;
        };
        let what = JournalEvent::Server {
            resource: director.into(),
            node: self.name_of(changed.node).as_str().into(),
            server: server.name,
            up: server.state == real_server::State::Up,
            reason: server.why,
        };
        self.note_outage(now, &what);
        self.record_event(JournalEntry { time: now.wall, what }, out);
    }

    /// Records an event in the local journal and sends it to the other members.
    pub(super) fn record_event(&mut self, entry: JournalEntry, out: &mut Vec<Output>) {
        self.record_event_at(entry.time, entry, out);
    }

    /// Like [`Self::record_event`], for an event that may have happened before `now`.
    fn record_event_at(&mut self, now: WallTime, entry: JournalEntry, out: &mut Vec<Output>) {
        let event = self.journal.note(self.settings.me, self.observer().as_ref(), &entry, now);
        for node in self.others() {
            if self.journal.is_up_to_date(node) {
                let message = JournalMessage::Events(vec![event.clone()]);
                self.send(node, PeerMessage::Journal(message), out);
            }
        }
        out.push(Output::Event(event));
        out.push(Output::Journal(entry));
    }

    /// Records a warning about this node in the journal.
    pub(super) fn record_local_warning(&mut self, now: Now, text: String, out: &mut Vec<Output>) {
        let node = NodeName::from(self.name_of(self.settings.me).as_str());
        self.record_event(
            JournalEntry { time: now.wall, what: JournalEvent::Warned { node, text } },
            out,
        );
    }

    /// Records every warning in `out[from..]` in the journal.
    pub(super) fn record_warnings(&mut self, now: Now, from: usize, out: &mut Vec<Output>) {
        let new = out.get(from..).unwrap_or_default().iter();
        let texts: Vec<String> = new
            .filter_map(
                |output| {
                    if let Output::Warn(text) = output { Some(text.clone()) } else { None }
                },
            )
            .collect();
        for text in texts {
            self.record_local_warning(now, text, out);
        }
    }

    /// Records the node departures that are missing from the journal when this node becomes DC or
    /// stands in for one. Typically this is the loss of the previous DC.
    pub(super) fn record_departures(&mut self, now: Now, out: &mut Vec<Output>) {
        for (node, time) in self.journal.departures() {
            let name = self.name_of(node);
            if self.journal.has_loss(&name, time) {
                continue;
            }
            let record = self.store.records().get(&node);
            let orderly = record.is_some_and(|record| record.state == RecordState::Clean);
            let what = JournalEvent::Lost { node: name.as_str().into(), orderly, reason: None };
            self.record_event_at(now.wall, JournalEntry { time, what }, out);
        }
    }

    /// Records journal events for fencings after which quorum was lost, so that no DC could record
    /// them. The controller is not notified.
    pub(super) fn record_unlogged_fencings(&mut self, now: Now, out: &mut Vec<Output>) {
        for node in self.settings.nodelist.keys().copied().collect::<Vec<_>>() {
            let record = self.store.records().get(&node);
            let is_logged = record.is_some_and(|record| record.state == RecordState::Fenced);
            if let Some(proof) = self.fencing_proof(node).filter(|_| !is_logged) {
                let (node, proof) = (self.name_of(node).as_str().into(), proof.to_owned());
                let what = JournalEvent::Fenced { node, proof };
                self.record_event(JournalEntry { time: now.wall, what }, out);
            }
        }
    }

    /// Returns the time at which a node was lost or left, or `None` if it has returned since.
    pub fn away(&self, node: &NodeName) -> Option<Departure> {
        self.journal.away(node.as_str())
    }

    /// Records the configuration change that was just applied, if this node is the DC.
    pub(super) fn record_config_change(&mut self, out: &mut Vec<Output>) {
        let Some((before, change)) = self.store.take_change() else { return };
        let record = ChangeRecord {
            before: Revision::new(&before, &change.base),
            after: Revision::new(self.store.committed(), &change.digest),
            continues: change.continues.clone(),
            undoes: change.undoes.clone(),
            user: change.author.clone(),
            client: change.client.clone(),
            time: change.time,
        };
        if !self.log.is_opening() && record.before.numbers() != record.after.numbers() {
            out.push(Output::SaveChangeRecord(Box::new(record)));
        }
        if self.duty() != Duty::Dc {
            return;
        }
        let patch = Some(&change.patch).filter(|patch| patch.len() <= PATCH_BYTES_MAX);
        let what = match patch.map(|patch| cib::parse(patch)) {
            Some(Ok(patch)) => {
                let masking = Masking::new(|agent| match agent.class.as_str() {
                    "stonith" => self.journal.fence_secrets(&agent.kind),
                    _ => secrets::recorded(&self.document(), agent),
                });
                describe_change(&change.author, &change.client, &before, &patch, &masking)
            }
            _ => Some(JournalEvent::Changed {
                user: change.author.clone(),
                client: change.client.clone(),
                changes: vec!["a large part of it".to_owned()],
                more: 0,
                subjects: Vec::new(),
                summary: None,
                standby: std::collections::BTreeMap::new(),
            }),
        };
        if let Some(what) = what {
            self.record_event(JournalEntry { time: change.time, what }, out);
        }
    }

    /// Starts a two-way journal synchronization with a new or reconnected member.
    pub(super) fn exchange_events(&mut self, node: NodeId, out: &mut Vec<Output>) {
        self.journal.set_up_to_date(node, false);
        self.send_journal_position(node, true, out);
    }

    /// Requests missing events from all members after a node has left, because its last events may
    /// have reached only some of them.
    pub(super) fn request_missing_events(&self, out: &mut Vec<Output>) {
        for node in self.others() {
            self.send_journal_position(node, false, out);
        }
    }

    fn send_journal_position(&self, node: NodeId, asks: bool, out: &mut Vec<Output>) {
        let numbers = self.journal.numbers();
        self.send(node, PeerMessage::Journal(JournalMessage::Has { numbers, asks }), out);
    }

    pub(super) fn handle_journal_message(
        &mut self,
        from: NodeId,
        message: JournalMessage,
        out: &mut Vec<Output>,
    ) {
        match message {
            JournalMessage::Has { numbers, asks } => {
                let me = self.settings.me;
                let tells = |node| node == me || !self.view.members.contains_key(&node);
                let missing = self.journal.missing(&numbers, tells);
                if !missing.is_empty() {
                    let message = JournalMessage::Events(missing);
                    self.send(from, PeerMessage::Journal(message), out);
                }
                self.journal.set_up_to_date(from, true);
                if asks {
                    self.send_journal_position(from, false, out);
                }
            }
            JournalMessage::Events(events) => {
                for event in events.into_iter().map(Event::masked) {
                    if self.journal.insert(event.clone()) {
                        out.push(Output::Event(event));
                    }
                }
            }
        }
    }
}

#[cfg(test)]
impl NodeCore {
    /// Counts the journal events whose text contains `part`.
    pub(super) fn times_noted(&self, part: &str) -> usize {
        let texts = self.journal.kept().filter_map(Event::text);
        texts.filter(|text| text.contains(part)).count()
    }
}

#[cfg(test)]
mod tests {
    use crate::core::testing::Cluster;

    use super::*;

    #[test]
    fn the_loss_of_a_dc_is_noted_by_the_next_one() {
        let mut cluster = Cluster::new(3);
        let lost = cluster.dc();
        let name = cluster.core(lost).name_of(lost);
        let rest: Vec<NodeId> =
            cluster.hosts.keys().copied().filter(|node| *node != lost).collect();
        cluster.view(&rest, true);
        cluster.run(5_000);
        for node in rest {
            let away = cluster.core(node).away(&name.as_str().into());
            assert!(away.is_some_and(|away| !away.orderly), "{node}: {away:?}");
            let kept = cluster.core(node).journal.kept();
            let texts = kept.filter_map(Event::text);
            assert_eq!(texts.filter(|text| *text == format!("{name} is lost")).count(), 1);
        }
    }

    #[test]
    fn a_returning_node_receives_the_events_that_it_missed() {
        let mut cluster = Cluster::new(3);
        let dc = cluster.dc();
        let away = cluster.follower();
        let rest: Vec<NodeId> =
            cluster.hosts.keys().copied().filter(|node| *node != away).collect();
        let events = |cluster: &Cluster, node: NodeId| -> Vec<String> {
            let kept = cluster.core(node).journal.kept();
            let texts = kept.filter_map(Event::text);
            texts.filter(|text| text.contains("changed the configuration")).collect()
        };
        cluster.view(&rest, true);
        cluster.view(&[away], false);
        cluster.run(2_000);
        let property = "<crm_config><cluster_property_set id='p'><nvpair id='n' name='priority-fencing-delay' \
                        value='7'/></cluster_property_set></crm_config>";
        cluster.change(dc, property);
        cluster.run(2_000);
        let missed = events(&cluster, dc);
        assert!(missed.iter().any(|text| text.contains("priority-fencing-delay=7")), "{missed:?}");
        assert_ne!(events(&cluster, away), missed);
        let all: Vec<NodeId> = cluster.hosts.keys().copied().collect();
        cluster.view(&all, true);
        cluster.run(5_000);
        assert_eq!(events(&cluster, away), events(&cluster, dc));
    }
}
