//! Refreshes a logical volume on all nodes after one node has extended it.
//!
//! A volume can be active only on the members of its group's lockspace. The requesting node repeats
//! its request until each member has responded or is no longer a member, or until the timeout. A
//! lost node remains a member until it is confirmed off.
//!
//! Nothing is saved. A refresh can be repeated safely, so a restarted receiver runs it again, and
//! the client of a restarted requester makes a new request or gets a failure.
//!
//! After the end of a request, a node whose volume is too small repeats the refresh (`sizes`), and a
//! member that has not responded is asked again (`silences`). Both are reported meanwhile.

#![warn(clippy::wildcard_enum_match_arm)]

mod message;
mod silences;
mod sizes;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};

use model::{Monotonic, NodeId};

use super::report::{Report, StaleVolume};
pub use super::volume::{InvalidVolume, LOCKSPACE_PREFIX, Volume};
pub use message::{Message, Outcome, Refresh, Rejection, RequestId};
use silences::Silences;
use sizes::Sizes;

/// The time that the members get to respond. udev ends a program after three times as long.
pub const TIMEOUT_MS: u64 = 60_000;
/// The bounds of the interval at which a request is repeated. It grows, because an older
/// `dlm_controld` logs each message.
const REPEAT_MS_MIN: u64 = 250;
const REPEAT_MS_MAX: u64 = 5_000;
/// LVM changes one volume of a group at a time, so more open requests mean a faulty client.
const REQUESTS_MAX: usize = 64;
/// The limit for refreshes that run on this node at the same time.
const RUNS_MAX: usize = 16;
/// The number of outcomes that are kept for repeated requests.
const OUTCOMES_MAX: usize = 256;

/// An input for [`Refreshes`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    /// The current state of this node. `me` is `None` without a connection to the node daemon.
    Lockspaces { me: Option<NodeId>, report: Report },
    /// The sectors of all volumes that are active on this node. They must be measured after the
    /// arrival of the events that follow.
    Measured(BTreeMap<Volume, u64>),
    /// A local client has made a request, and waits for [`Effect::Finish`].
    Requested(RequestId, Refresh),
    /// Another node has sent a message.
    Received(NodeId, Message),
    /// An [`Effect::Run`] has ended.
    Ran(Volume, Outcome),
    /// The time of [`Refreshes::next_deadline`] has come, or other events have been handled. While a
    /// volume group is shared, it is also needed every few seconds.
    Tick,
}

/// An action for the I/O layer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Send a message to another node. It can be lost.
    Send(NodeId, Message),
    /// Refresh the volume on this node if it needs that, and respond with [`Event::Ran`].
    Run(Refresh),
    /// Let the client continue without a result. The request stays open.
    Detach(RequestId),
    /// A request has ended, with the outcome on each node that was asked.
    Finish { id: RequestId, volume: Volume, result: Result<BTreeMap<NodeId, Outcome>, Rejection> },
}

/// An open request of a local client.
#[derive(Debug)]
struct Request {
    refresh: Refresh,
    began: Monotonic,
    repeat_at: Monotonic,
    outcomes: BTreeMap<NodeId, Outcome>,
}

impl Request {
    fn deadline(&self) -> Monotonic {
        self.began + TIMEOUT_MS
    }

    fn awaited(&self) -> impl Iterator<Item = NodeId> {
        let silent = self.outcomes.iter().filter(|(_, outcome)| **outcome == Outcome::Silent);
        silent.map(|(node, _)| *node)
    }
}

/// The refreshes that this node has requested or runs.
#[derive(Debug, Default)]
pub struct Refreshes {
    me: Option<NodeId>,
    report: Report,
    requests: BTreeMap<RequestId, Request>,
    /// The running refreshes, each with the request that it serves, if any.
    runs: BTreeMap<Volume, Option<(NodeId, RequestId)>>,
    /// The outcomes of the last runs, oldest first.
    outcomes: VecDeque<(RequestId, Outcome)>,
    sizes: Sizes,
    silences: Silences,
}

impl Refreshes {
    /// Handles one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Lockspaces { me, report } => (self.me, self.report) = (me, report),
            Event::Measured(mut sizes) => {
                sizes.retain(|volume, _| members_of(&self.report, volume).is_some());
                self.sizes.set_local(sizes);
            }
            Event::Requested(id, refresh) => self.open(now, id, refresh, out),
            Event::Received(from, message) => self.receive(now, from, message, out),
            Event::Ran(volume, outcome) => self.respond(now, &volume, outcome, out),
            Event::Tick => self.catch_up(now, out),
        }
        self.excuse_nodes();
        self.repeat(now, out);
        self.finish(now, out);
    }

    /// Returns the time at which the next [`Event::Tick`] is needed.
    pub fn next_deadline(&self) -> Option<Monotonic> {
        self.requests.values().map(|one| one.repeat_at.min(one.deadline())).min()
    }

    /// Returns the volumes that are too small on this node, or may be so on a silent member.
    pub fn stale(&self, now: Monotonic) -> Vec<StaleVolume> {
        self.sizes.stale(now).into_iter().chain(self.silences.stale()).collect()
    }

    fn open(&mut self, now: Monotonic, id: RequestId, refresh: Refresh, out: &mut Vec<Effect>) {
        let members = match members_of(&self.report, &refresh.volume) {
            None => Err(Rejection::NotShared),
            Some(_) if self.requests.len() >= REQUESTS_MAX => Err(Rejection::Busy),
            Some(members) => Ok(members),
        };
        let outcomes = match members {
            Ok(members) => members.iter().map(|node| (*node, Outcome::Silent)).collect(),
            Err(rejection) => {
                return out.push(Effect::Finish {
                    id,
                    volume: refresh.volume,
                    result: Err(rejection),
                });
            }
        };
        // A local refresh changes the size too, and waits for the client that reports this change.
        // That refresh must not depend on other nodes.
        if refresh.sectors.is_some() && self.runs.contains_key(&refresh.volume) {
            out.push(Effect::Detach(id));
        }
        self.requests.insert(id, Request { refresh, began: now, repeat_at: now, outcomes });
    }

    fn receive(&mut self, now: Monotonic, from: NodeId, message: Message, out: &mut Vec<Effect>) {
        match message {
            Message::Request(id, refresh) => self.serve(now, (from, id), refresh, out),
            Message::Response(id, outcome) => {
                self.silences.note_response(from, id);
                let request = self.requests.get_mut(&id);
                if let Some(known) = request.and_then(|one| one.outcomes.get_mut(&from)) {
                    *known = outcome;
                }
            }
            Message::Sizes(sizes) => {
                self.silences.hasten(now, from);
                for (volume, sectors) in sizes {
                    self.sizes.note_remote(now, &volume, sectors);
                }
            }
        }
    }

    fn serve(
        &mut self,
        now: Monotonic,
        (from, id): (NodeId, RequestId),
        refresh: Refresh,
        out: &mut Vec<Effect>,
    ) {
        let known = self.outcomes.iter().find(|(served, _)| *served == id);
        if let Some(outcome) = known.map(|(_, outcome)| outcome.clone()) {
            return self.send(now, from, Message::Response(id, outcome), out);
        }
        // A local volume group can have the name of a group that other nodes share.
        if members_of(&self.report, &refresh.volume).is_none() {
            return self.send(now, from, Message::Response(id, Outcome::Inactive), out);
        }
        if let Some(sectors) = refresh.sectors {
            // A run can wait for udev, and udev for the requesting node. So this must need no run.
            if self.sizes.get(&refresh.volume).is_some_and(|own| own >= sectors) {
                return self.send(now, from, Message::Response(id, Outcome::Refreshed), out);
            }
            self.sizes.note_remote(now, &refresh.volume, sectors);
        }
        // A running refresh may have read older metadata, so a repetition of this request gets a
        // run of its own.
        self.try_run(refresh, Some((from, id)), out);
    }

    fn try_run(
        &mut self,
        refresh: Refresh,
        request: Option<(NodeId, RequestId)>,
        out: &mut Vec<Effect>,
    ) {
        if !self.runs.contains_key(&refresh.volume) && self.runs.len() < RUNS_MAX {
            self.runs.insert(refresh.volume.clone(), request);
            out.push(Effect::Run(refresh));
        }
    }

    fn respond(
        &mut self,
        now: Monotonic,
        volume: &Volume,
        outcome: Outcome,
        out: &mut Vec<Effect>,
    ) {
        self.sizes.note_outcome(now, volume, &outcome);
        let Some((from, id)) = self.runs.remove(volume).flatten() else { return };
        if self.outcomes.len() >= OUTCOMES_MAX {
            self.outcomes.pop_front();
        }
        self.outcomes.push_back((id, outcome.clone()));
        self.send(now, from, Message::Response(id, outcome), out);
    }

    fn send(&mut self, now: Monotonic, to: NodeId, message: Message, out: &mut Vec<Effect>) {
        match self.me {
            Some(me) if me == to => self.receive(now, me, message, out),
            Some(_) => out.push(Effect::Send(to, message)),
            None => {}
        }
    }

    /// Refreshes the volumes that are too small here, and lets the other members find theirs.
    fn catch_up(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        for refresh in self.sizes.due(now) {
            self.try_run(refresh, None, out);
        }
        let Some(me) = self.me else { return };
        let announcements = self.sizes.announce(me, &self.report);
        out.extend(announcements.into_iter().map(|(to, message)| Effect::Send(to, message)));
        for (to, volume, id) in self.silences.take_due(now) {
            // The volume may have been reduced since the request.
            let sectors = self.sizes.get(&volume);
            self.send(now, to, Message::Request(id, Refresh { volume, sectors }), out);
        }
    }

    /// Forgets the nodes that are no longer members, and this node if it has reported the size.
    fn excuse_nodes(&mut self) {
        let report = &self.report;
        self.silences.retain(|node, volume| {
            members_of(report, volume).is_some_and(|members| members.contains(&node))
        });
        for request in self.requests.values_mut() {
            if let Some(members) = members_of(&self.report, &request.refresh.volume) {
                request.outcomes.retain(|node, _| members.contains(node));
            }
            if let Some(me) = self.me.filter(|_| request.refresh.sectors.is_some()) {
                request.outcomes.remove(&me);
            }
        }
    }

    /// Sends the requests that are due to the nodes that have not responded.
    fn repeat(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        let mut due = Vec::new();
        for (id, request) in &mut self.requests {
            if request.repeat_at <= now && now < request.deadline() {
                let interval = now.since(request.began).clamp(REPEAT_MS_MIN, REPEAT_MS_MAX);
                request.repeat_at = now + interval;
                let message = Message::Request(*id, request.refresh.clone());
                due.extend(request.awaited().map(|node| (node, message.clone())));
            }
        }
        for (to, message) in due {
            self.send(now, to, message, out);
        }
    }

    fn finish(&mut self, now: Monotonic, out: &mut Vec<Effect>) {
        self.requests.retain(|id, request| {
            let is_open = now < request.deadline() && request.awaited().next().is_some();
            if !is_open {
                let (volume, outcomes) = (request.refresh.volume.clone(), request.outcomes.clone());
                for node in request.awaited().filter(|_| request.refresh.sectors.is_some()) {
                    self.silences.begin(now, node, volume.clone(), *id);
                }
                out.push(Effect::Finish { id: *id, volume, result: Ok(outcomes) });
            }
            is_open
        });
    }
}

/// Returns the nodes on which a volume can be active, or `None` if this node is not among them.
///
/// These are the members that the local kernel has. The table in the log can be outdated here.
fn members_of<'a>(report: &'a Report, volume: &Volume) -> Option<&'a [NodeId]> {
    let members = &report.lockspaces.get(&volume.lockspace())?.members;
    (!members.is_empty()).then_some(members.as_slice())
}
