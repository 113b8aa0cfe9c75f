//! Fuzz targets for the network protocol of the replicated log: the handshake and the raft messages
//! that follow.

use std::collections::VecDeque;

use membership::raft::record::Record;
use membership::raft::{Config, Consensus, Effect, Event, RequestId};
use model::{BootId, Incarnation, Member, Monotonic, NodeId, View};

use crate::{SEPARATOR, split};

/// The initial state of a node in a two-node cluster.
#[derive(Clone, Copy)]
pub(crate) struct Start {
    pub(crate) node: u32,
    /// `true` if `pcs cluster setup` prepared both nodes. Otherwise the handshake creates the
    /// replicated log.
    pub(crate) marked: bool,
}

/// The Raft state machine of one node, which receives at most one packet per step.
///
/// It is deterministic, so recorded packets remain valid for it in every run.
struct Replica {
    core: Consensus,
    peer: NodeId,
    now: Monotonic,
    sent: VecDeque<Vec<u8>>,
    batches: Vec<Vec<Record>>,
    has_committed: bool,
}

impl Replica {
    fn new(Start { node, marked }: Start) -> Self {
        let ids = [NodeId(1), NodeId(2)];
        let (incarnation, now) = (Incarnation(1), Monotonic(1_000));
        let config = Config {
            node: NodeId(node),
            incarnation,
            salt: node.into(),
            nodelist: ids.into(),
            token_ms: 1_000,
            marked,
            offer: None,
        };
        let mut effects = Vec::new();
        let mut replica = Self {
            core: Consensus::open(config, None, now, &mut effects),
            peer: NodeId(3 - node),
            now,
            sent: VecDeque::new(),
            batches: Vec::new(),
            has_committed: false,
        };
        replica.carry_out(effects);
        let member = |id: NodeId| {
            (id, Member { id, name: format!("n{id}").into(), boot: BootId(1), incarnation })
        };
        replica.handle(Event::View(View {
            number: 1,
            members: ids.map(member).into(),
            quorate: true,
        }));
        replica
    }

    fn step(&mut self, packet: &[u8]) {
        self.now = self.now + 10;
        if !packet.is_empty() {
            self.handle(Event::Step { from: self.peer, bytes: packet.to_vec() });
        }
        self.handle(Event::Tick);
    }

    fn handle(&mut self, event: Event) {
        let mut effects = Vec::new();
        self.core.handle(self.now, event, &mut effects);
        self.carry_out(effects);
    }

    fn carry_out(&mut self, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::Send { bytes, .. } => self.sent.push_back(bytes),
                Effect::Persist { seq, records, .. } => {
                    self.batches.push(records);
                    self.handle(Event::PersistDone { seq, took_ms: 1 });
                }
                Effect::Leadership(leadership) if leadership.acting => {
                    self.handle(Event::Propose {
                        id: RequestId(self.now.0),
                        data: b"entry".to_vec(),
                    });
                }
                Effect::Commit { .. } => self.has_committed = true,
                // Panic again, because `Consensus` catches its own panics and reports them as
                // `Stopped`.
                Effect::Stopped { reason } => panic!("{reason}"),
                _ => {}
            }
        }
    }
}

/// Runs two nodes until the one described by `start` commits an entry. Returns that node and the
/// packets it received.
fn record(start: Start) -> (Replica, Vec<Vec<u8>>) {
    let mut replica = Replica::new(start);
    let mut peer = Replica::new(Start { node: replica.peer.0, ..start });
    let mut received = Vec::new();
    while !replica.has_committed {
        assert!(received.len() < 1_000, "the pair commits nothing");
        let packet = peer.sent.pop_front().unwrap_or_default();
        replica.step(&packet);
        received.push(packet);
        peer.step(&replica.sent.pop_front().unwrap_or_default());
    }
    (replica, received)
}

pub(crate) fn recorded_packets(start: Start) -> Vec<Vec<u8>> {
    vec![record(start).1.join(SEPARATOR)]
}

/// Returns the batches of Raft log records that a new node writes to its disk until it commits an
/// entry.
pub(crate) fn recorded_batches() -> Vec<Vec<Record>> {
    record(Start { node: 1, marked: true }).0.batches
}

/// Delivers the packets in `input` to a new node. Returns `true` if they make it commit a Raft log
/// entry.
pub(crate) fn receive(start: Start, input: &[u8]) -> bool {
    let mut replica = Replica::new(start);
    for packet in split(input) {
        replica.step(packet);
    }
    replica.has_committed
}
