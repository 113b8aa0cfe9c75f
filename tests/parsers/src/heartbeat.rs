//! Fuzz targets for encrypted heartbeats and for sbd's sectors on a shared disk.

use membership::core::beat::Heartbeat;
use membership::core::{Effect, Event, Group, GroupConf, Identity};
use membership::seal::{AuthKey, Cipher, Keyring, Opener, Sealer};
use model::group::LinkId;
use model::{BootId, Incarnation, Monotonic, NodeId, NodeName};
use sbd::layout::{self, Header, Message, Timeouts};

use crate::files::COROSYNC_CONF;
use crate::{Parser, SEPARATOR, Target, split};

/// The fuzz target for cluster heartbeat packets and sbd's disk layout.
pub const HEARTBEAT: Target = Target {
    name: "heartbeat",
    parsers: &[
        Parser { name: "sealed-packets", run: open_packets, seeds: sealed_packets },
        Parser { name: "heartbeat", run: open_payload, seeds: recorded_heartbeats },
        Parser {
            name: "heartbeat-series",
            run: receive_heartbeats,
            seeds: || vec![recorded_heartbeats().join(SEPARATOR)],
        },
        Parser {
            name: "sbd-header",
            run: read_header,
            seeds: || vec![Header::new(512, Timeouts::default(), [7; 16]).encode()],
        },
        Parser {
            name: "sbd-slot",
            run: read_slot,
            seeds: || vec![layout::encode_node("n1"), layout::encode_mail(Message::Reset, "n2")],
        },
    ],
};

const LINK: LinkId = LinkId(0);

fn keyring(cipher: Cipher) -> Keyring {
    Keyring::new("demo", cipher, AuthKey::new(&[7; 32], "demo").expect("the key is long enough"))
}

fn sealer(cipher: Cipher) -> Sealer {
    Sealer::new(&keyring(cipher), NodeId(2), Incarnation(1))
}

fn sealed_packets() -> Vec<Vec<u8>> {
    let packets = |cipher| {
        let mut sealer = sealer(cipher);
        [sealer.seal(LINK, b"payload"), sealer.seal(LinkId(1), b"payload")].join(SEPARATOR)
    };
    vec![packets(Cipher::Aes256Gcm), packets(Cipher::ChaCha20Poly1305)]
}

/// Decrypts untrusted packets and checks that no forged or replayed packet is accepted.
fn open_packets(input: &[u8]) -> bool {
    let mut opener = Opener::new(keyring(Cipher::default()));
    let mut all_opened = true;
    for packet in split(input) {
        match opener.open(&mut packet.to_vec()) {
            Ok(opened) => assert_eq!((opened.sender, opened.payload), (NodeId(2), &b"payload"[..])),
            Err(_) => all_opened = false,
        }
        assert!(opener.open(&mut packet.to_vec()).is_err(), "a packet was opened twice");
    }
    all_opened
}

/// Encrypts the input with the cluster key so that it reaches the heartbeat decoder, then checks
/// the round trip.
fn open_payload(input: &[u8]) -> bool {
    let mut packet = sealer(Cipher::default()).seal(LINK, input);
    let mut opener = Opener::new(keyring(Cipher::default()));
    let payload = opener.open(&mut packet).expect("a sealed packet opens").payload;
    assert_eq!(payload, input);
    let Ok(heartbeat) = Heartbeat::decode(payload) else { return false };
    assert_eq!(Heartbeat::decode(&encode(&heartbeat)), Ok(heartbeat));
    true
}

fn encode(heartbeat: &Heartbeat) -> Vec<u8> {
    let mut bytes = Vec::new();
    heartbeat.encode(&mut bytes);
    bytes
}

/// The membership state machine of one node, which receives at most one heartbeat per step.
///
/// It is deterministic, so recorded heartbeats remain valid replies to it in every run.
struct Listener {
    group: Group,
    now: Monotonic,
}

impl Listener {
    fn new(id: u32) -> Self {
        let (node, now) = (NodeId(id), Monotonic(1_000));
        let conf = corosync_conf::load(COROSYNC_CONF, "corosync.conf").expect("the seed is valid");
        let conf = GroupConf::new(&conf, 1_000, node, &NodeName::new("host"));
        let (boot, incarnation) = (BootId(id.into()), Incarnation(1));
        let identity = Identity { node, boot, incarnation, seed: id.into(), last_view: 0 };
        Self { group: Group::new(identity, conf, now), now }
    }

    /// Advances the clock by 100 ms and delivers the heartbeat `received`. Returns the last
    /// heartbeat that the node sent, or an empty vector if there was none.
    fn step(&mut self, received: &[u8]) -> Vec<u8> {
        let mut effects = Vec::new();
        self.now = self.now + 100;
        if let Ok(heartbeat) = Heartbeat::decode(received) {
            let event = Event::HeartbeatReceived { link: LINK, heartbeat: Box::new(heartbeat) };
            self.group.handle(self.now, event, &mut effects);
        }
        self.group.handle(self.now, Event::Tick { late_ms: 0 }, &mut effects);
        let sent = effects.iter().rev().find_map(|effect| match effect {
            Effect::Send { heartbeat, .. } => Some(encode(heartbeat)),
            _ => None,
        });
        sent.unwrap_or_default()
    }
}

/// Returns the heartbeats that node 2 sends while it forms a cluster with node 1.
fn recorded_heartbeats() -> Vec<Vec<u8>> {
    let (mut first, mut second) = (Listener::new(1), Listener::new(2));
    let (mut recorded, mut reply) = (Vec::new(), Vec::new());
    for _ in 0..8 {
        let sent = second.step(&reply);
        if !sent.is_empty() {
            reply = first.step(&sent);
            recorded.push(sent);
        }
    }
    recorded
}

/// Delivers the heartbeats in `input` to a new node. Returns `true` if it accepts their sender as a
/// cluster member.
fn receive_heartbeats(input: &[u8]) -> bool {
    let mut listener = Listener::new(1);
    for heartbeat in split(input) {
        listener.step(heartbeat);
    }
    listener.group.view().is_some_and(|view| view.members.len() > 1)
}

fn read_header(sector: &[u8]) -> bool {
    let Some(header) = Header::decode(sector) else { return false };
    let timeouts = header.timeouts;
    std::hint::black_box((header.uuid_text(), timeouts.fault(), timeouts.safe(), timeouts.pause()));
    assert_eq!(Header::decode(&header.encode()), Some(header));
    true
}

fn read_slot(sector: &[u8]) -> bool {
    let mail = layout::decode_mail(sector);
    let Ok(message) = mail.message else { return false };
    // Skip the round trip for a name that is not valid UTF-8, because decoding changes its length.
    if !mail.sender.contains(char::REPLACEMENT_CHARACTER) {
        assert_eq!(layout::decode_mail(&layout::encode_mail(message, &mail.sender)), mail);
        if let Some(node) = layout::decode_node(sector) {
            assert_eq!(layout::decode_node(&layout::encode_node(&node)), Some(node));
        }
    }
    true
}
