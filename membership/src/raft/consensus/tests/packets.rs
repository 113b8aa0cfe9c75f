//! Helpers that inspect packets, or rewrite them to simulate a disabled safety rule.

use model::NodeId;
use prost::Message as _;
use raft::eraftpb;

use crate::raft::consensus::Consensus;
use crate::raft::consensus::peers::{Body, Packet};
use crate::raft::lineage::{self, Relation};

/// Returns the indexes of the entries in a packet.
pub(super) fn entries_in(bytes: &[u8]) -> Vec<u64> {
    let packet = Packet::decode(bytes).unwrap_or_default();
    let Some(Body::Raft(raft)) = packet.body else { return Vec::new() };
    let message = eraftpb::Message::decode(raft.as_slice()).unwrap_or_default();
    message.entries.iter().map(|entry| entry.index).collect()
}

/// Returns `true` if a packet is a handshake message.
pub(super) fn is_greeting(bytes: &[u8]) -> bool {
    let packet = Packet::decode(bytes).unwrap_or_default();
    matches!(packet.body, Some(Body::Greeting(_)))
}

/// Returns a readable description of a packet.
pub(super) fn describe(bytes: &[u8]) -> String {
    let packet = Packet::decode(bytes).unwrap_or_default();
    match packet.body {
        Some(Body::Greeting(greeting)) => format!(
            "greets {:?}/{:?} g{} blank {} untouched {}",
            packet.from.map(|t| t.incarnation),
            packet.to.map(|t| t.incarnation),
            lineage::generation(&greeting.lineage),
            greeting.blank,
            greeting.untouched
        ),
        Some(Body::Raft(raft)) => {
            let m = eraftpb::Message::decode(raft.as_slice()).unwrap_or_default();
            let kind = eraftpb::MessageType::try_from(m.msg_type).unwrap_or_default();
            format!(
                "{kind:?} term {} index {} logterm {} entries {} commit {} reject {} hint {}",
                m.term,
                m.index,
                m.log_term,
                m.entries.len(),
                m.commit,
                m.reject,
                m.reject_hint
            )
        }
        Some(Body::Grant(grant)) => format!("{grant:?}"),
        Some(Body::Inquiry(inquiry)) => format!("{inquiry:?}"),
        None => "nothing".to_owned(),
    }
}

/// Rewrites a packet so that it passes the receiver's session check.
pub(super) fn as_if_fresh(receiver: &mut Consensus, from: NodeId, bytes: Vec<u8>) -> Vec<u8> {
    let Ok(mut packet) = Packet::decode(bytes.as_slice()) else { return bytes };
    packet.to = Some(receiver.my_token(from));
    if let Some(peer) = receiver.peers.get(&from)
        && matches!(packet.body, Some(Body::Raft(_)))
    {
        packet.from = peer.theirs.or(packet.from);
        packet.lineage = peer.lineage;
    }
    packet.encode_to_vec()
}

/// Rewrites a handshake message so that an outdated receiver does not notice that the sender has
/// continued without it.
pub(super) fn as_if_of_one_lineage(receiver: &Consensus, bytes: Vec<u8>) -> Vec<u8> {
    let Ok(mut packet) = Packet::decode(bytes.as_slice()) else { return bytes };
    if let Some(Body::Greeting(greeting)) = &mut packet.body
        && !receiver.lineage().is_empty()
        && lineage::relate(receiver.lineage(), &greeting.lineage) == Relation::Behind
    {
        greeting.lineage = receiver.lineage().to_vec();
    }
    packet.encode_to_vec()
}
