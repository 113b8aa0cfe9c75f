//! The wire format of corosync-qnetd.
//!
//! A message is a type (`u16`), a length (`u32`) and options. An option is a type (`u16`), a length
//! (`u16`) and a value. All numbers are big-endian.

use model::NodeId;
use model::quorum_device::{
    DeviceAlgorithm, DeviceTieBreaker, DeviceTls, HeuristicsResult, ServerError,
};

use super::message::{ClientMessage, InitReply, NodeList, RingId, ServerMessage, Vote};

/// The maximum size of a message, including its header.
pub const MESSAGE_BYTES_MAX: usize = 32_768;

const HEADER_BYTES: usize = 6;

mod kind {
    pub(super) const PREINIT: u16 = 0;
    pub(super) const PREINIT_REPLY: u16 = 1;
    pub(super) const START_TLS: u16 = 2;
    pub(super) const INIT: u16 = 3;
    pub(super) const INIT_REPLY: u16 = 4;
    pub(super) const ERROR: u16 = 5;
    pub(super) const SET_OPTION: u16 = 6;
    pub(super) const SET_OPTION_REPLY: u16 = 7;
    pub(super) const ECHO: u16 = 8;
    pub(super) const ECHO_REPLY: u16 = 9;
    pub(super) const NODE_LIST: u16 = 10;
    pub(super) const NODE_LIST_REPLY: u16 = 11;
    pub(super) const ASK_FOR_VOTE: u16 = 12;
    pub(super) const ASK_FOR_VOTE_REPLY: u16 = 13;
    pub(super) const VOTE_INFO: u16 = 14;
    pub(super) const VOTE_INFO_REPLY: u16 = 15;
    pub(super) const HEURISTICS_CHANGE: u16 = 16;
    pub(super) const HEURISTICS_CHANGE_REPLY: u16 = 17;
}

mod option {
    pub(super) const SEQ: u16 = 0;
    pub(super) const CLUSTER: u16 = 1;
    pub(super) const TLS: u16 = 2;
    pub(super) const CLIENT_CERTIFICATE: u16 = 3;
    pub(super) const KNOWN_MESSAGES: u16 = 4;
    pub(super) const KNOWN_OPTIONS: u16 = 5;
    pub(super) const ERROR: u16 = 6;
    pub(super) const NODE_ID: u16 = 9;
    pub(super) const ALGORITHM: u16 = 11;
    pub(super) const HEARTBEAT: u16 = 12;
    pub(super) const RING: u16 = 13;
    pub(super) const CONFIG_VERSION: u16 = 14;
    pub(super) const NODE: u16 = 17;
    pub(super) const LIST_TYPE: u16 = 18;
    pub(super) const VOTE: u16 = 19;
    pub(super) const TIE_BREAKER: u16 = 21;
    pub(super) const HEURISTICS: u16 = 22;
    pub(super) const KEEP_ACTIVE: u16 = 23;
}

/// The cause for which bytes are not a message of the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    #[error("unknown message type {0}")]
    UnknownType(u16),
    #[error("a length of {0} bytes, above the limit of {MESSAGE_BYTES_MAX}")]
    TooLong(u32),
    #[error("an option extends beyond the message")]
    Truncated,
    #[error("option {0} is missing")]
    Missing(u16),
    #[error("option {0} has an invalid value")]
    Invalid(u16),
}

#[derive(Default)]
struct Writer(Vec<u8>);

impl Writer {
    fn put(&mut self, option: u16, value: impl AsRef<[u8]>) {
        // Only an absurd cluster name can be longer, and the server then rejects the message.
        let value = value.as_ref();
        let length = u16::try_from(value.len()).unwrap_or(u16::MAX);
        self.0.extend(option.to_be_bytes());
        self.0.extend(length.to_be_bytes());
        self.0.extend(&value[..usize::from(length)]);
    }

    fn ring(&mut self, ring: RingId) {
        self.put(option::RING, [&ring.node.to_be_bytes()[..], &ring.seq.to_be_bytes()].concat());
    }

    fn heuristics(&mut self, result: HeuristicsResult) {
        self.put(option::HEURISTICS, [if result == HeuristicsResult::Pass { 1 } else { 2 }]);
    }

    fn nodes(&mut self, nodes: &[NodeId]) {
        for node in nodes {
            let mut inner = Self::default();
            inner.put(option::NODE_ID, node.0.to_be_bytes());
            self.put(option::NODE, inner.0);
        }
    }

    fn list(&mut self, list: &NodeList) {
        match list {
            NodeList::Configured { initial, version, nodes } => {
                self.put(option::LIST_TYPE, [u8::from(!initial)]);
                if let Some(version) = version {
                    self.put(option::CONFIG_VERSION, version.to_be_bytes());
                }
                self.nodes(nodes);
            }
            NodeList::Membership { ring, heuristics, nodes } => {
                self.put(option::LIST_TYPE, [2]);
                self.ring(*ring);
                if let Some(result) = heuristics {
                    self.heuristics(*result);
                }
                self.nodes(nodes);
            }
        }
    }
}

/// Encodes a message for the server.
pub fn encode(message: &ClientMessage) -> Vec<u8> {
    let mut rest = Writer::default();
    let (kind, seq) = match message {
        ClientMessage::Preinit { seq, cluster } => {
            rest.put(option::CLUSTER, cluster);
            (kind::PREINIT, seq)
        }
        ClientMessage::StartTls { seq } => (kind::START_TLS, seq),
        ClientMessage::Init { seq, node, algorithm, heartbeat_ms, ring, tie_breaker } => {
            let up_to = |last: u16| (0..=last).flat_map(u16::to_be_bytes).collect::<Vec<u8>>();
            rest.put(option::KNOWN_MESSAGES, up_to(kind::HEURISTICS_CHANGE_REPLY));
            rest.put(option::KNOWN_OPTIONS, up_to(option::KEEP_ACTIVE));
            rest.put(option::NODE_ID, node.0.to_be_bytes());
            let algorithm: u16 = match algorithm {
                DeviceAlgorithm::FiftyFifty => 1,
                DeviceAlgorithm::TwoNodeLastManStanding => 2,
                DeviceAlgorithm::LastManStanding => 3,
            };
            rest.put(option::ALGORITHM, algorithm.to_be_bytes());
            rest.put(option::HEARTBEAT, heartbeat_ms.to_be_bytes());
            let (mode, chosen) = match tie_breaker {
                DeviceTieBreaker::Lowest => (1, 0),
                DeviceTieBreaker::Highest => (2, 0),
                DeviceTieBreaker::Node(node) => (3, node.0),
            };
            rest.put(option::TIE_BREAKER, [&[mode][..], &chosen.to_be_bytes()].concat());
            rest.ring(*ring);
            (kind::INIT, seq)
        }
        ClientMessage::SetOption { seq, heartbeat_ms, keep_active_partition } => {
            if let Some(ms) = heartbeat_ms {
                rest.put(option::HEARTBEAT, ms.to_be_bytes());
            }
            if let Some(keep) = keep_active_partition {
                rest.put(option::KEEP_ACTIVE, [u8::from(*keep)]);
            }
            (kind::SET_OPTION, seq)
        }
        ClientMessage::Echo { seq } => (kind::ECHO, seq),
        ClientMessage::NodeList { seq, list } => {
            rest.list(list);
            (kind::NODE_LIST, seq)
        }
        ClientMessage::AskForVote { seq } => (kind::ASK_FOR_VOTE, seq),
        ClientMessage::VoteInfoReply { seq } => (kind::VOTE_INFO_REPLY, seq),
        ClientMessage::HeuristicsChange { seq, result } => {
            rest.heuristics(*result);
            (kind::HEURISTICS_CHANGE, seq)
        }
    };
    let mut body = Writer::default();
    body.put(option::SEQ, seq.to_be_bytes());
    body.0.extend(rest.0);
    let length = u32::try_from(body.0.len()).unwrap_or(u32::MAX);
    [&kind.to_be_bytes()[..], &length.to_be_bytes(), &body.0].concat()
}

/// The options of a received message.
struct Options<'a>(Vec<(u16, &'a [u8])>);

impl<'a> Options<'a> {
    fn split(mut body: &'a [u8]) -> Result<Self, DecodeError> {
        let mut all = Vec::new();
        while !body.is_empty() {
            let (&[a, b, c, d], rest) = body.split_first_chunk().ok_or(DecodeError::Truncated)?;
            let length = usize::from(u16::from_be_bytes([c, d]));
            let (value, rest) = rest.split_at_checked(length).ok_or(DecodeError::Truncated)?;
            all.push((u16::from_be_bytes([a, b]), value));
            body = rest;
        }
        Ok(Self(all))
    }

    fn find(&self, option: u16) -> Option<&'a [u8]> {
        self.0.iter().rfind(|(number, _)| *number == option).map(|(_, value)| *value)
    }

    fn optional<const N: usize>(&self, option: u16) -> Result<Option<[u8; N]>, DecodeError> {
        let exact = |value: &[u8]| value.try_into().map_err(|_| DecodeError::Invalid(option));
        self.find(option).map(exact).transpose()
    }

    fn required<const N: usize>(&self, option: u16) -> Result<[u8; N], DecodeError> {
        self.optional(option)?.ok_or(DecodeError::Missing(option))
    }

    /// Reads a one-byte option whose values count up from `first`.
    fn one_of<T: Copy>(&self, option: u16, first: u8, values: &[T]) -> Result<T, DecodeError> {
        let [byte] = self.required(option)?;
        let value = byte.checked_sub(first).and_then(|index| values.get(usize::from(index)));
        value.copied().ok_or(DecodeError::Invalid(option))
    }

    fn seq(&self) -> Result<u32, DecodeError> {
        self.required(option::SEQ).map(u32::from_be_bytes)
    }

    fn error(&self) -> Result<ServerError, DecodeError> {
        Ok(ServerError(u16::from_be_bytes(self.required(option::ERROR)?)))
    }

    fn ring(&self) -> Result<RingId, DecodeError> {
        let [a, b, c, d, seq @ ..] = self.required::<12>(option::RING)?;
        Ok(RingId { node: u32::from_be_bytes([a, b, c, d]), seq: u64::from_be_bytes(seq) })
    }

    fn vote(&self) -> Result<Vote, DecodeError> {
        let votes = [Vote::Ack, Vote::Nack, Vote::AskLater, Vote::WaitForReply, Vote::NoChange];
        self.one_of(option::VOTE, 1, &votes)
    }

    fn knows(&self, wanted: u16) -> bool {
        let known = self.find(option::KNOWN_OPTIONS).unwrap_or_default();
        known.as_chunks().0.contains(&wanted.to_be_bytes())
    }
}

type Reader = fn(&Options<'_>) -> Result<ServerMessage, DecodeError>;

fn reader(kind: u16) -> Option<Reader> {
    Some(match kind {
        kind::PREINIT_REPLY => |o| {
            let modes = [DeviceTls::Off, DeviceTls::On, DeviceTls::Required];
            Ok(ServerMessage::PreinitReply {
                seq: o.seq()?,
                tls: o.one_of(option::TLS, 0, &modes)?,
                client_certificate_required: o.one_of(
                    option::CLIENT_CERTIFICATE,
                    0,
                    &[false, true],
                )?,
            })
        },
        kind::INIT_REPLY => |o| {
            Ok(ServerMessage::InitReply(InitReply {
                seq: o.seq()?,
                error: Some(o.error()?).filter(|code| code.0 != 0),
                has_heuristics: o.knows(option::HEURISTICS),
                has_keep_active_partition: o.knows(option::KEEP_ACTIVE),
            }))
        },
        kind::ERROR => |o| {
            let seq = o.optional(option::SEQ)?.map(u32::from_be_bytes);
            Ok(ServerMessage::Error { seq, code: o.error()? })
        },
        kind::SET_OPTION_REPLY => |o| {
            let heartbeat_ms = o.optional(option::HEARTBEAT)?.map(u32::from_be_bytes);
            Ok(ServerMessage::SetOptionReply { seq: o.seq()?, heartbeat_ms })
        },
        kind::ECHO_REPLY => |o| Ok(ServerMessage::EchoReply { seq: o.seq()? }),
        kind::NODE_LIST_REPLY => {
            |o| Ok(ServerMessage::NodeListReply { seq: o.seq()?, ring: o.ring()?, vote: o.vote()? })
        }
        kind::ASK_FOR_VOTE_REPLY => |o| {
            Ok(ServerMessage::AskForVoteReply { seq: o.seq()?, ring: o.ring()?, vote: o.vote()? })
        },
        kind::VOTE_INFO => {
            |o| Ok(ServerMessage::VoteInfo { seq: o.seq()?, ring: o.ring()?, vote: o.vote()? })
        }
        kind::HEURISTICS_CHANGE_REPLY => |o| {
            let (seq, ring, vote) = (o.seq()?, o.ring()?, o.vote()?);
            Ok(ServerMessage::HeuristicsChangeReply { seq, ring, vote })
        },
        _ => return None,
    })
}

/// Decodes the server's message at the start of `bytes`, and returns it with its size. Returns
/// `None` if more bytes are needed.
///
/// # Errors
/// Returns an error as soon as the bytes cannot become a valid message.
pub fn decode(bytes: &[u8]) -> Result<Option<(ServerMessage, usize)>, DecodeError> {
    let Some((&[a, b, length @ ..], rest)) = bytes.split_first_chunk::<HEADER_BYTES>() else {
        return Ok(None);
    };
    let (kind, length) = (u16::from_be_bytes([a, b]), u32::from_be_bytes(length));
    let read = reader(kind).ok_or(DecodeError::UnknownType(kind))?;
    let size =
        usize::try_from(length).ok().filter(|size| *size <= MESSAGE_BYTES_MAX - HEADER_BYTES);
    let Some(body) = rest.get(..size.ok_or(DecodeError::TooLong(length))?) else { return Ok(None) };
    Ok(Some((read(&Options::split(body)?)?, HEADER_BYTES + body.len())))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(hex: &str) -> Vec<u8> {
        let digits: Vec<char> = hex.chars().filter(char::is_ascii_hexdigit).collect();
        let byte = |pair: &[char]| u8::from_str_radix(&String::from_iter(pair), 16).unwrap();
        digits.chunks(2).map(byte).collect()
    }

    const VOTE_INFO: &str =
        "000e 0000001d | 0000 0004 00000007 | 0013 0001 02 | 000d 000c 00000001 0000000000000009";

    #[test]
    fn requests_have_the_bytes_that_the_server_expects() {
        assert_eq!(
            encode(&ClientMessage::Preinit { seq: 1, cluster: "c1".into() }),
            bytes("0000 0000000e | 0000 0004 00000001 | 0001 0002 6331")
        );
        let list = NodeList::Membership {
            ring: RingId { node: 2, seq: 9 },
            heuristics: Some(HeuristicsResult::Fail),
            nodes: vec![NodeId(2)],
        };
        assert_eq!(
            encode(&ClientMessage::NodeList { seq: 5, list }),
            bytes(
                "000a 0000002e | 0000 0004 00000005 | 0012 0001 02 | 000d 000c 00000002 \
                 0000000000000009 | 0016 0001 02 | 0011 0008 0009 0004 00000002"
            )
        );
    }

    #[test]
    fn a_message_is_decoded_once_it_is_complete() {
        let whole = bytes(VOTE_INFO);
        for end in 0..whole.len() {
            assert_eq!(decode(&whole[..end]), Ok(None));
        }
        let ring = RingId { node: 1, seq: 9 };
        let expected = ServerMessage::VoteInfo { seq: 7, ring, vote: Vote::Nack };
        assert_eq!(decode(&whole.repeat(2)), Ok(Some((expected, whole.len()))));
    }

    #[test]
    fn unknown_options_are_skipped() {
        let echo = bytes("0009 0000000d | 0063 0001 ff | 0000 0004 00000003");
        assert_eq!(decode(&echo), Ok(Some((ServerMessage::EchoReply { seq: 3 }, 19))));
    }

    #[test]
    fn malformed_messages_are_refused_with_the_cause() {
        for (hex, error) in [
            ("4854 54502f31", DecodeError::UnknownType(0x4854)),
            ("0009 00008000", DecodeError::TooLong(32_768)),
            ("0009 00000005 | 0000 0004 00", DecodeError::Truncated),
            ("0009 00000000", DecodeError::Missing(0)),
            ("0009 00000005 | 0000 0001 00", DecodeError::Invalid(0)),
            (&VOTE_INFO.replace("0001 02", "0001 00"), DecodeError::Invalid(19)),
        ] {
            assert_eq!(decode(&bytes(hex)), Err(error), "{hex}");
        }
    }
}
