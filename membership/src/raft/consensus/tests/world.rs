//! A simulated cluster for testing the replicated log.
//!
//! Disks lose unsynced data. The network drops, delays, duplicates and reorders packets. Membership
//! views reach each node after a delay.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::{BootId, Incarnation, Member, Monotonic, NodeId, View};

use crate::raft::consensus::Consensus;
use crate::raft::durable;
use crate::raft::event::{
    Config, Effect, Event, Leadership, Licence, Rejection, RequestId, ResetReason,
};
use crate::raft::record::{Base, Record};

use super::device::Fencing;
use super::faults::{Alone, Chance, Faults};
use super::packets;
use super::rules::Rule;

#[derive(Debug)]
struct Packet {
    from: NodeId,
    to: NodeId,
    bytes: Vec<u8>,
    snapshot: bool,
    at: u64,
}

#[derive(Debug)]
pub(super) struct Batch {
    pub(super) seq: u64,
    pub(super) records: Vec<Record>,
    pub(super) at: u64,
    pub(super) took: u64,
}

#[derive(Debug)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) core: Option<Consensus>,
    pub(super) disk: Option<Base>,
    pub(super) archives: u32,
    pub(super) resets: u32,
    pub(super) last_reset: Option<ResetReason>,
    pub(super) incarnation: u64,
    pub(super) marked: bool,
    pub(super) batches: VecDeque<Batch>,
    /// The replicated state: all applied writes in order.
    pub(super) state: Vec<u64>,
    former_state: Vec<u64>,
    pub(super) leadership: Leadership,
    pub(super) view: View,
    next_view: Option<(u64, View)>,
    ticked: u64,
    pub(super) alone_at: Option<u64>,
    pub(super) rejected: Vec<(RequestId, Rejection)>,
    pub(super) done: BTreeSet<RequestId>,
    pub(super) warnings: Vec<String>,
    pub(super) went_alone: u32,
    pub(super) stopped: Option<String>,
    unanswered: Option<(u64, Vec<u8>)>,
}

impl Node {
    /// Takes the pending membership view so that the test can deliver it later.
    pub(super) fn take_next_view(&mut self) -> View {
        let kept = self.view.clone();
        self.next_view.take().map_or(kept, |(_, view)| view)
    }

    pub(super) fn give_view(&mut self, at: u64, view: View) {
        self.next_view = Some((at, view));
    }
}

pub(super) struct World {
    pub(super) chance: Chance,
    pub(super) faults: Faults,
    pub(super) now: u64,
    pub(super) nodes: Vec<Node>,
    net: Vec<Packet>,
    pub(super) fencings: Vec<Fencing>,
    /// The nodes that the fence device has powered off since the DC model in `records` last read
    /// this list.
    pub(super) struck: Vec<usize>,
    pub(super) confirmed: Vec<usize>,
    /// The disabled safety rule, if any.
    pub(super) removed: Option<Rule>,
    /// The first safety violation, if any.
    pub(super) violation: Option<String>,
    /// For each forced change of the voters, by generation number, the node that made it by
    /// continuing alone.
    pub(super) makers: BTreeMap<u64, NodeId>,
    /// `true` if the disk reports all completed batches in a single event.
    pub(super) coalesce_completions: bool,
    /// `true` if each half of the nodes has quorum, as each node of a pair does.
    pub(super) halves_have_quorum: bool,
    /// A node and a log index. Entries sent to that node are dropped from that index onward.
    pub(super) withheld: Option<(NodeId, u64)>,
    /// The last packet with entries sent to each node.
    pub(super) last_append: BTreeMap<NodeId, (NodeId, Vec<u8>)>,
    /// The last handshake message sent to each node.
    pub(super) last_greeting: BTreeMap<NodeId, (NodeId, Vec<u8>)>,
    /// The directions that drop all packets, as `(from, to)`.
    pub(super) cut: BTreeSet<(u32, u32)>,
    pub(super) acknowledged: Vec<u64>,
    pub(super) leaders: BTreeMap<(u64, u64, u64), NodeId>,
    next_request: u64,
    views: u64,
    pub(super) trace: Option<Vec<String>>,
    nodelist: BTreeSet<NodeId>,
}

impl World {
    pub(super) fn new(seed: u64, count: u32, marked: bool) -> Self {
        let nodelist: BTreeSet<NodeId> = (1..=count).map(NodeId).collect();
        let node = |id: NodeId| Node {
            id,
            core: None,
            disk: None,
            archives: 0,
            resets: 0,
            last_reset: None,
            incarnation: 0,
            marked,
            batches: VecDeque::new(),
            state: Vec::new(),
            former_state: Vec::new(),
            leadership: Leadership::default(),
            view: View::default(),
            next_view: None,
            ticked: 0,
            alone_at: None,
            rejected: Vec::new(),
            done: BTreeSet::new(),
            warnings: Vec::new(),
            went_alone: 0,
            stopped: None,
            unanswered: None,
        };
        let mut world = Self {
            chance: Chance::new(seed),
            faults: Faults::NONE,
            now: 1_000,
            nodes: nodelist.iter().map(|id| node(*id)).collect(),
            net: Vec::new(),
            fencings: Vec::new(),
            struck: Vec::new(),
            confirmed: Vec::new(),
            removed: None,
            violation: None,
            makers: BTreeMap::new(),
            coalesce_completions: false,
            halves_have_quorum: count == 2,
            withheld: None,
            last_append: BTreeMap::new(),
            last_greeting: BTreeMap::new(),
            cut: BTreeSet::new(),
            acknowledged: Vec::new(),
            leaders: BTreeMap::new(),
            next_request: 1,
            views: 0,
            trace: None,
            nodelist,
        };
        for index in 0..world.nodes.len() {
            world.boot(index);
        }
        world
    }

    pub(super) fn note(&mut self, text: impl FnOnce() -> String) {
        if let Some(trace) = &mut self.trace {
            let text = text();
            trace.push(format!("{:>7} {text}", self.now));
        }
    }

    pub(super) fn boot(&mut self, index: usize) {
        let salt = self.chance.next();
        let now = Monotonic(self.now);
        let nodelist = self.nodelist.clone();
        let found = self.as_found(index);
        let node = &mut self.nodes[index];
        if node.core.is_some() {
            return;
        }
        node.incarnation += 1;
        node.state.clear();
        node.leadership = Leadership::default();
        node.view = View::default();
        node.alone_at = None;
        node.stopped = None;
        node.unanswered = None;
        node.ticked = self.now;
        let config = Config {
            node: node.id,
            incarnation: Incarnation(node.incarnation),
            salt,
            nodelist,
            token_ms: 1_000,
            marked: node.marked,
            offer: None,
        };
        let mut out = Vec::new();
        let core = Consensus::open(config, found, now, &mut out);
        node.core = Some(core);
        let id = node.id;
        self.note(|| format!("boot {id}"));
        self.carry_out(index, out);
        self.update_views();
    }

    /// Simulates a power loss. A random prefix of the pending batches reaches the disk.
    pub(super) fn crash(&mut self, index: usize) {
        let survive = self.chance.index_below(self.nodes[index].batches.len() + 1);
        let node = &mut self.nodes[index];
        if node.core.take().is_none() {
            return;
        }
        for batch in std::mem::take(&mut node.batches).into_iter().take(survive) {
            write(node, batch.records);
        }
        let id = node.id;
        self.note(|| format!("crash {id}"));
        self.update_views();
    }

    pub(super) fn is_up(&self, index: usize) -> bool {
        self.nodes[index].core.is_some()
    }

    pub(super) fn core(&self, index: usize) -> &Consensus {
        self.nodes[index].core.as_ref().expect("the node is up")
    }

    pub(super) fn hears(&self, from: NodeId, to: NodeId) -> bool {
        let up = |id: NodeId| self.nodes[id.0 as usize - 1].core.is_some();
        up(from) && up(to) && !self.cut.contains(&(from.0, to.0))
    }

    /// Computes each node's membership view and schedules its delivery after the detection delay.
    pub(super) fn update_views(&mut self) {
        self.views += 1;
        for index in 0..self.nodes.len() {
            let me = self.nodes[index].id;
            let members = self.nodes.iter().filter(|node| {
                let both = self.hears(me, node.id) && self.hears(node.id, me);
                node.core.is_some() && (node.id == me || both)
            });
            let member = |node: &Node| Member {
                id: node.id,
                name: format!("n{}", node.id).into(),
                boot: BootId(u128::from(node.incarnation)),
                incarnation: Incarnation(node.incarnation),
            };
            let members: BTreeMap<NodeId, Member> =
                members.map(|node| (node.id, member(node))).collect();
            let votes = members.len();
            let quorate = votes * 2 + usize::from(self.halves_have_quorum) > self.nodes.len();
            let view = View { number: self.views, members, quorate };
            let delay = self.chance.below(self.faults.detection_ms + 1);
            self.nodes[index].next_view = Some((self.now + delay, view));
        }
    }

    pub(super) fn handle_event(&mut self, index: usize, event: Event) {
        let now = Monotonic(self.now);
        let mut out = Vec::new();
        let Some(core) = &mut self.nodes[index].core else { return };
        core.handle(now, event, &mut out);
        self.carry_out(index, out);
    }

    fn carry_out(&mut self, index: usize, effects: Vec<Effect>) {
        let mut early = None;
        for effect in effects {
            let id = self.nodes[index].id;
            match effect {
                Effect::Persist { seq, records, sync } => {
                    let slow = self.chance.below(self.faults.fsync_ms + 1);
                    let took = if sync { slow } else { 0 };
                    let node = &mut self.nodes[index];
                    let after = node.batches.back().map_or(0, |b| b.at).max(self.now);
                    node.batches.push_back(Batch { seq, records, at: after + took, took });
                    if !self.is_rule_enabled(Rule::OnDisk)
                        && self.batch_of_going_alone(index) == Some(seq)
                    {
                        early = Some(seq);
                    }
                }
                Effect::Send { to, bytes, snapshot } => self.send(id, to, bytes, snapshot),
                Effect::Commit { data, proposal, .. } => {
                    let write = u64::from_be_bytes(data.try_into().expect("eight bytes"));
                    let node = &mut self.nodes[index];
                    node.state.push(write);
                    if proposal.is_some() {
                        self.acknowledged.push(write);
                    }
                    self.note(|| format!("{id} applies {write}"));
                }
                Effect::Restore { data, index: at } => {
                    let writes = data.as_chunks().0.iter().copied().map(u64::from_be_bytes);
                    self.nodes[index].state = writes.collect();
                    self.note(|| format!("{id} restores {at}"));
                }
                Effect::Leadership(leadership) => {
                    self.nodes[index].leadership = leadership;
                    if leadership.is_leader {
                        self.lead(index, leadership);
                    }
                    self.note(|| format!("{id} {leadership:?}"));
                }
                Effect::Done { id: request } => {
                    self.nodes[index].done.insert(request);
                }
                Effect::Rejected { id: request, reason } => {
                    self.note(|| format!("{id} rejects {request:?}: {reason:?}"));
                    self.nodes[index].rejected.push((request, reason));
                }
                Effect::NeedSnapshot { index: at } => {
                    let state = self.nodes[index].state.iter();
                    let data: Vec<u8> = state.flat_map(|write| write.to_be_bytes()).collect();
                    self.nodes[index].unanswered = Some((at, data));
                }
                Effect::Born => {
                    self.nodes[index].marked = false;
                    self.note(|| format!("{id} born"));
                }
                Effect::ArchiveAndReset { winner, reason, .. } => {
                    if reason == ResetReason::Diverged && self.faults.alone == Alone::Fenced {
                        self.record_violation(format!(
                            "the lineages of {id} and {winner} have diverged"
                        ));
                    }
                    self.nodes[index].former_state = std::mem::take(&mut self.nodes[index].state);
                    self.nodes[index].resets += 1;
                    self.nodes[index].last_reset = Some(reason);
                    self.note(|| format!("{id} gives way to {winner}: {reason:?}"));
                }
                Effect::UndoReset => {
                    self.nodes[index].state = std::mem::take(&mut self.nodes[index].former_state);
                }
                Effect::WentAlone { generation, licence } => {
                    self.nodes[index].went_alone += 1;
                    self.note(|| format!("{id} alone in {generation:?} by {licence:?}"));
                    if licence == Licence::Fenced && self.core(index).is_sole_voter() {
                        self.check_survivor(index);
                    }
                }
                Effect::Stopped { reason } => {
                    self.note(|| format!("{id} stopped: {reason}"));
                    self.nodes[index].stopped = Some(reason);
                }
                Effect::Warn(warning) => {
                    let text = warning.describe(|node| format!("node {node}"));
                    self.note(|| format!("{id} warns: {text}"));
                    self.nodes[index].warnings.push(text);
                }
            }
        }
        if let Some(seq) = early {
            self.handle_event(index, Event::PersistDone { seq, took_ms: 0 });
        }
    }

    fn lead(&mut self, index: usize, leadership: Leadership) {
        let id = self.nodes[index].id;
        // Check that each term has only one leader. Without fencing, both nodes can continue alone
        // under the same generation number, so the key includes the salt that tells the two apart.
        let salt = self.core(index).lineage().last().map_or(0, |a| a.salt);
        let key = (leadership.generation.0, salt, leadership.term.0);
        let known = *self.leaders.entry(key).or_insert(id);
        assert_eq!(known, id, "two leaders in generation, salt, term {key:?}");
    }

    fn send(&mut self, from: NodeId, to: NodeId, bytes: Vec<u8>, snapshot: bool) {
        let entries = packets::entries_in(&bytes);
        if !entries.is_empty() {
            self.last_append.insert(to, (from, bytes.clone()));
        } else if packets::is_greeting(&bytes) {
            self.last_greeting.insert(to, (from, bytes.clone()));
        }
        let withheld = self.withheld.is_some_and(|(node, index)| {
            node == to && entries.last().is_some_and(|last| *last >= index)
        });
        if withheld || self.chance.permille(self.faults.lose) {
            if snapshot {
                let index = from.0 as usize - 1;
                self.handle_event(index, Event::SnapshotSent { to, delivered: false });
            }
            return;
        }
        let copies = 1 + u64::from(self.chance.permille(self.faults.double));
        for copy in 0..copies {
            let at = self.now + 1 + self.chance.below(self.faults.delay_ms + 1) + 40 * copy;
            self.net.push(Packet { from, to, bytes: bytes.clone(), snapshot, at });
        }
        if self.faults.again > 0 && self.chance.permille(self.faults.again) {
            let at = self.now + self.chance.below(4_000);
            self.net.push(Packet { from, to, bytes, snapshot: false, at });
        }
    }

    /// Writes a node's pending batches to its disk without notifying the node.
    pub(super) fn flush_silently(&mut self, index: usize) {
        let node = &mut self.nodes[index];
        for batch in std::mem::take(&mut node.batches) {
            write(node, batch.records);
        }
    }

    /// Removes the packets that a node has just sent from the network and returns their types.
    pub(super) fn take_sent_packet_types(&mut self, index: usize) -> Vec<String> {
        let from = self.nodes[index].id;
        let now = self.now;
        let fresh = |packet: &mut Packet| packet.from == from && packet.at == now + 1;
        let sent: Vec<Packet> = self.net.extract_if(.., fresh).collect();
        let kind = |packet: &Packet| {
            let words = packets::describe(&packet.bytes);
            words.split(' ').next().unwrap_or_default().to_owned()
        };
        sent.iter().map(kind).collect()
    }

    /// Advances the simulation by five milliseconds.
    pub(super) fn step(&mut self) {
        self.now += 5;
        for index in 0..self.nodes.len() {
            self.step_node(index);
        }
        self.run_device();
        let (due, later): (Vec<Packet>, Vec<Packet>) =
            std::mem::take(&mut self.net).into_iter().partition(|p| p.at <= self.now);
        self.net = later;
        for packet in due {
            let index = packet.to.0 as usize - 1;
            let arrives = self.hears(packet.from, packet.to);
            if arrives {
                self.note(|| {
                    format!("{}->{} {}", packet.from, packet.to, packets::describe(&packet.bytes))
                });
                let bytes = self.as_read(index, packet.from, packet.bytes);
                self.handle_event(index, Event::Step { from: packet.from, bytes });
            }
            if packet.snapshot {
                let from = packet.from.0 as usize - 1;
                self.handle_event(from, Event::SnapshotSent { to: packet.to, delivered: arrives });
            }
        }
    }

    fn step_node(&mut self, index: usize) {
        let now = self.now;
        while self.nodes[index].batches.front().is_some_and(|batch| batch.at <= now) {
            // The disk reports completed batches either together or one at a time.
            let all = self.coalesce_completions || self.chance.permille(300);
            let node = &mut self.nodes[index];
            let mut done = None;
            while node.batches.front().is_some_and(|batch| batch.at <= now) {
                let batch = node.batches.pop_front().expect("looked at");
                write(node, batch.records);
                done = Some((batch.seq, batch.took));
                if !all {
                    break;
                }
            }
            let (seq, took_ms) = done.expect("at least one");
            self.handle_event(index, Event::PersistDone { seq, took_ms });
        }
        if self.nodes[index].core.is_none() {
            return;
        }
        if self.nodes[index].next_view.as_ref().is_some_and(|(at, _)| *at <= now) {
            let (_, view) = self.nodes[index].next_view.take().expect("looked at");
            self.nodes[index].view = view.clone();
            let alone = self.faults.alone != Alone::Never
                && self.nodes.len() == 2
                && view.members.len() == 1;
            let delay = if index == 0 { 0 } else { 150 };
            self.nodes[index].alone_at = alone.then_some(now + 20 + delay);
            self.note(|| format!("{} sees {:?}", index + 1, view.members.keys()));
            self.handle_event(index, Event::View(view));
        }
        if self.nodes[index].alone_at.is_some_and(|at| at <= now) {
            self.want_to_go_alone(index);
        }
        if let Some((at, data)) = self.nodes[index].unanswered.take() {
            // Answer the log's snapshot request either now or in a later step.
            if self.chance.permille(300) {
                self.nodes[index].unanswered = Some((at, data));
            } else {
                self.handle_event(index, Event::Snapshot { index: at, data });
            }
        }
        if now.saturating_sub(self.nodes[index].ticked) >= 15 {
            self.nodes[index].ticked = now;
            self.handle_event(index, Event::Tick);
        }
    }

    pub(super) fn run(&mut self, ms: u64) {
        let end = self.now + ms;
        while self.now < end {
            self.step();
        }
    }

    pub(super) fn request(&mut self) -> RequestId {
        self.next_request += 1;
        RequestId(self.next_request)
    }

    /// Proposes a log entry with the given value, which the checks for lost writes do not track.
    pub(super) fn propose(&mut self, index: usize, entry: u64) {
        let id = self.request();
        self.handle_event(index, Event::Propose { id, data: entry.to_be_bytes().to_vec() });
    }

    /// Proposes one write at a node and returns its number.
    pub(super) fn write(&mut self, index: usize) -> u64 {
        let id = self.request();
        self.handle_event(index, Event::Propose { id, data: id.0.to_be_bytes().to_vec() });
        id.0
    }

    pub(super) fn cut_off(&mut self, index: usize) {
        let me = self.nodes[index].id.0;
        for other in &self.nodes {
            self.cut.insert((me, other.id.0));
            self.cut.insert((other.id.0, me));
        }
        self.update_views();
    }

    pub(super) fn heal(&mut self) {
        self.cut.clear();
        self.update_views();
    }

    pub(super) fn leader(&self) -> Option<usize> {
        let leads = |node: &&Node| node.core.is_some() && node.leadership.acting;
        let mut leaders = self.nodes.iter().filter(leads);
        let leader = leaders.next()?;
        leaders.next().is_none().then(|| leader.id.0 as usize - 1)
    }

    /// Returns `true` if all nodes are up, are voters, and agree on the log's history, the state
    /// and the leader.
    pub(super) fn is_whole(&self) -> bool {
        let Some(leader) = self.leader() else { return false };
        let first = self.core(leader);
        self.nodes.iter().all(|node| {
            node.core.as_ref().is_some_and(|core| {
                core.lineage() == first.lineage()
                    && core.voters() == self.nodelist
                    && node.state == self.nodes[leader].state
                    && core.applied_index() == first.applied_index()
                    && node.leadership.leader == Some(self.nodes[leader].id)
            })
        })
    }

    /// Runs until `is_whole` holds and returns the elapsed time. After `ms` milliseconds, returns
    /// an error that describes each node.
    pub(super) fn until_whole(&mut self, ms: u64) -> Result<u64, String> {
        let start = self.now;
        while self.now < start + ms {
            self.step();
            if self.is_whole() {
                return Ok(self.now - start);
            }
        }
        let cores: Vec<String> = self
            .nodes
            .iter()
            .map(|n| format!("{:?} state {} {:?}", n.core, n.state.len(), n.stopped))
            .collect();
        Err(format!("not whole after {ms} ms:\n{}", cores.join("\n")))
    }

    /// Returns the acknowledged writes that a node does not have.
    pub(super) fn missing_at(&self, index: usize) -> Vec<u64> {
        let have: BTreeSet<u64> = self.nodes[index].state.iter().copied().collect();
        self.acknowledged.iter().copied().filter(|write| !have.contains(write)).collect()
    }
}

fn write(node: &mut Node, records: Vec<Record>) {
    for record in records {
        if matches!(record.kind, Some(crate::raft::record::Kind::Archive(_))) {
            node.archives += 1;
        }
        durable::apply(&mut node.disk, record).expect("the core writes what can be read");
    }
}
