//! The messages between the members of a lockspace and its master.
//!
//! A packet is a version byte, a [`Header`] and a list of messages, in postcard's encoding and then
//! in Base64. New variants belong at the end of their enum.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD as BASE64;
use serde::{Deserialize, Serialize};

use super::table::Lock;

const VERSION: u8 = 1;

/// The largest number of messages in a packet, which keeps its text below 48 KiB.
pub(crate) const MESSAGES_PER_PACKET: usize = 512;

/// The number of a request from the kernel. It grows in the order in which a node reads them.
pub(crate) type RequestId = u64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    /// Acquire a lock, or fail on a conflict.
    Lock,
    /// Acquire a lock as soon as it has no conflict.
    Wait,
    /// Complete a granted shared lock by giving up the exclusive locks in its range.
    Downgrade,
    Unlock,
    Query,
    /// Drop the holder's locks and waiting requests on the inode. There is no reply.
    Close,
    /// Drop the waiting request with the same number. If it no longer waits, there is no reply.
    Cancel,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Request {
    pub(crate) id: RequestId,
    pub(crate) action: Action,
    pub(crate) lock: Lock,
}

/// The master's decision on a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Reply {
    /// The request has succeeded, or a query has found no conflict.
    Done,
    Refused,
    /// The lock that a query has found.
    Conflict(Lock),
    Canceled,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Message {
    /// The sender was granted this lock in an earlier change.
    Held(Lock),
    /// The sender has listed all its locks.
    Synchronized,
    Request(Request),
    Reply(RequestId, Reply),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) lockspace: u32,
    pub(crate) change: u64,
    /// The number of earlier packets in this change from the same sender to the same receiver.
    pub(crate) sequence: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Packet {
    pub(crate) header: Header,
    pub(crate) messages: Vec<Message>,
}

/// The reason why a text is not a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum DecodeError {
    #[error("it has the unknown version {0}; upgrade this node")]
    Version(u8),
    #[error("it is malformed")]
    Malformed,
}

pub(crate) fn encode(header: Header, messages: &[Message]) -> String {
    let mut bytes = Vec::new();
    // Encoding fails only for sequences of unknown length, which these types do not have.
    let encoded = postcard::to_extend(&(VERSION, header, messages), &mut bytes);
    encoded.map(|()| BASE64.encode(bytes)).unwrap_or_default()
}

pub(crate) fn decode(text: &str) -> Result<Packet, DecodeError> {
    let bytes = BASE64.decode(text).map_err(|_| DecodeError::Malformed)?;
    match bytes.split_first() {
        Some((&VERSION, rest)) => match postcard::take_from_bytes(rest) {
            Ok(((header, messages), [])) => Ok(Packet { header, messages }),
            _ => Err(DecodeError::Malformed),
        },
        Some((&version, _)) => Err(DecodeError::Version(version)),
        None => Err(DecodeError::Malformed),
    }
}

#[cfg(test)]
mod tests {
    use super::super::table::{Holder, Mode, Range};
    use super::*;

    const HEADER: Header = Header { lockspace: 1, change: 2, sequence: 3 };

    fn messages() -> Vec<Message> {
        let (holder, range) = (Holder { node: 5, owner: 6 }, Range { first: 8, last: 9 });
        let lock = Lock { inode: 4, holder, pid: 7, mode: Mode::Exclusive, range };
        vec![
            Message::Held(lock),
            Message::Synchronized,
            Message::Request(Request { id: 10, action: Action::Cancel, lock }),
            Message::Reply(11, Reply::Conflict(lock)),
        ]
    }

    /// Nodes with different versions exchange packets during an upgrade.
    #[test]
    fn encoding_is_stable() {
        let lock: &[u8] = &[4, 5, 6, 7, 1, 8, 9];
        let bytes = [&[1, 1, 2, 3, 4, 0], lock, &[1, 2, 10, 6], lock, &[3, 11, 2], lock].concat();
        let text = BASE64.encode(bytes);
        assert_eq!(encode(HEADER, &messages()), text);
        assert_eq!(decode(&text), Ok(Packet { header: HEADER, messages: messages() }));
        assert_eq!(decode(&BASE64.encode([2, 1, 2, 3, 0])), Err(DecodeError::Version(2)));
    }

    #[test]
    fn largest_packet_is_below_48_kib() {
        let (holder, last) = (Holder { node: u32::MAX, owner: u64::MAX }, u64::MAX);
        let range = Range { first: last, last };
        let lock = Lock { inode: last, holder, pid: u32::MAX, mode: Mode::Shared, range };
        let message = Message::Request(Request { id: last, action: Action::Wait, lock });
        let header = Header { lockspace: u32::MAX, change: last, sequence: last };
        assert!(encode(header, &vec![message; MESSAGES_PER_PACKET]).len() < 48 * 1024);
    }

    #[test]
    fn damaged_packets_cause_no_panic() {
        use model::NodeId;

        let mut random = fastrand::Rng::with_seed(1);
        let valid = BASE64.decode(encode(HEADER, &messages())).unwrap();
        let mut master = super::super::master::Master::new(&[NodeId(1)]);
        let mut accepted = 0;
        for _ in 0..20_000 {
            let mut bytes = valid.clone();
            for _ in 0..random.u8(1..4) {
                let at = random.usize(..bytes.len());
                let replacement = match random.u8(..5) {
                    0 => vec![],
                    1 => vec![bytes[at], random.u8(..)],
                    2 => [&[0xff; 9][..], &[1]].concat(),
                    _ => vec![random.u8(..12)],
                };
                bytes.splice(at..=at, replacement);
            }
            assert!(decode(&String::from_utf8_lossy(&bytes)).is_err());
            let Ok(packet) = decode(&BASE64.encode(&bytes)) else { continue };
            accepted += 1;
            assert_eq!(decode(&encode(packet.header, &packet.messages)).as_ref(), Ok(&packet));
            for message in packet.messages {
                master.receive(NodeId(1), message, &mut Vec::new());
            }
        }
        assert!((1_000..19_000).contains(&accepted), "{accepted} packets were accepted");
    }
}
