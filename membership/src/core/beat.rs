//! The heartbeat message and its wire format. A heartbeat carries the sender's state and the peers
//! that it receives from.

use std::hash::Hasher;

use corosync_conf::NODES_MAX;
use model::quorum_device::DeviceVote;
use model::{BootId, Incarnation, NodeId, NodeName};

use super::log_claim::{LogVerdict, Share};

/// The wire format version. Increment it if an older version could misread the new format.
const FORMAT: u8 = 1;

/// The maximum length of a host name on Linux, in bytes.
const NAME_BYTES_MAX: usize = 64;

/// The maximum size of a heartbeat in bytes. A heartbeat must fit IPv6's minimum MTU of 1,280
/// bytes.
pub const HEARTBEAT_BYTES_MAX: usize = 1_200;

/// The maximum heartbeat interval in milliseconds. Older versions, which do not announce an
/// interval, always use this value.
pub const HEARTBEAT_INTERVAL_MS_MAX: u64 = 100;

/// The minimum heartbeat interval in milliseconds.
const HEARTBEAT_INTERVAL_MS_MIN: u64 = 10;

/// Returns the heartbeat interval in milliseconds: a tenth of the token timeout, clamped to the
/// allowed range.
pub fn heartbeat_interval_ms(token_ms: u64) -> u64 {
    (token_ms / 10).clamp(HEARTBEAT_INTERVAL_MS_MIN, HEARTBEAT_INTERVAL_MS_MAX)
}

/// The message that each node periodically sends to its peers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heartbeat {
    /// The sender.
    pub from: NodeId,
    /// The boot ID of the sender's host.
    pub boot: BootId,
    /// Identifies the current run of the sender's node daemon. It changes on every restart.
    pub incarnation: Incarnation,
    /// A counter that increases with each heartbeat until the sender's daemon restarts.
    pub sequence: u64,
    /// The token timeout that receivers must apply to the sender, in milliseconds.
    pub token_ms: u32,
    /// The silence after which the sender drops members before their token, or has just done so.
    pub token_limit_ms: Option<u64>,
    /// The sender's heartbeat interval in milliseconds.
    pub interval_ms: u64,
    /// `true` if the sender is leaving the cluster cleanly.
    pub leaving: bool,
    /// The `config_version` of the sender's corosync.conf.
    pub conf_version: u64,
    /// A digest of the corosync.conf settings that must match on all nodes.
    pub conf_digest: u64,
    /// A digest of the quorum settings, including the device. Older versions send none.
    pub quorum_digest: Option<u64>,
    /// The sender's votes.
    pub votes: u32,
    /// The total number of votes that the sender expects in the cluster.
    pub expected_votes: u32,
    /// `true` if the sender's current membership has quorum.
    pub quorate: bool,
    /// `true` if `wait_for_all` no longer blocks quorum on the sender.
    pub wait_for_all_satisfied: bool,
    /// `true` if the sender ignores the recipient, because a key change has left it out.
    pub locks_out: bool,
    /// The number of the sender's last quorate membership, and the node whose partition keeps
    /// quorum if that membership splits evenly.
    pub tie: Option<(u64, NodeId)>,
    /// The sender's current membership, if it has one.
    pub installed: Option<ViewStamp>,
    /// The membership that the sender proposes.
    pub proposal: Proposal,
    /// The peers whose heartbeats the sender receives.
    pub contacts: Vec<ContactReport>,
    /// The sender's own name, if corosync.conf gives it none.
    pub name: Option<NodeName>,
    /// `true` if this heartbeat tells the recipient that it is not listed in the sender's
    /// corosync.conf.
    pub to_unlisted: bool,
    /// The quorum device's vote on the sender's view `installed`, or `None` until the device
    /// has answered. A sender without a device reports it as unreachable.
    pub device: Option<DeviceVote>,
    /// The share of the log's voters that the members of `proposal` have, if it affects quorum.
    pub log: Option<LogVerdict>,
    /// This field is not sent. The receiver sets it when it opens the packet.
    pub key: KeyStanding,
}

/// The receiver's judgement of the key that has sealed a heartbeat.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyStanding {
    /// The number of newer keys that the receiver accepts.
    pub age: u8,
    /// `true` if it is an old key, and an unfinished change has left the sender out.
    pub is_left_out: bool,
}

/// The identity of a membership view.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ViewStamp {
    pub number: u64,
    /// A digest of the members' node IDs, boot IDs and daemon run IDs.
    pub digest: u64,
    pub members: Vec<NodeId>,
}

/// A proposed membership view. It is installed once all its members propose the same view.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proposal {
    /// The number that the view would get.
    pub number: u64,
    /// A digest of the members' node IDs, boot IDs and daemon run IDs.
    pub digest: u64,
    /// The members, sorted by node ID.
    pub members: Vec<NodeId>,
    /// The score that the sender computed for these members.
    pub score: SetScore,
}

/// The criteria for ranking sets of nodes. Node IDs break ties.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SetScore {
    /// The total votes of the members.
    pub votes: u32,
    /// The size of the largest subset of these nodes that is already in one membership.
    pub largest_shared_view: u8,
    /// The number of nodes in the set that are suspected of a network fault, because a peer has
    /// lost contact with them while they still report that contact as working.
    pub doubted: u8,
}

/// The sender's report about one peer whose heartbeats it receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ContactReport {
    pub node: NodeId,
    /// Identifies the run of the peer's node daemon that this report is about.
    pub incarnation: Incarnation,
    /// The value that the peer must echo to prove that it currently receives the sender's
    /// heartbeats.
    pub challenge: u64,
    /// The sender's echo of the peer's challenge, or 0 if none has been received.
    pub echo: u64,
    /// `true` if heartbeats flow in both directions and the sender accepts the peer.
    pub mutual: bool,
    /// `true` if `mutual` is set, but the peer's last three heartbeats have not arrived.
    pub overdue: bool,
}

/// An error while decoding a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DecodeError {
    /// The message is truncated.
    #[error("the heartbeat is truncated")]
    Truncated,
    /// A count or number exceeds its limit.
    #[error("the heartbeat names too many nodes")]
    TooMany,
    /// The sender's name is not valid UTF-8.
    #[error("the heartbeat has a name that is not valid UTF-8")]
    InvalidName,
    /// The message has an unsupported format version.
    #[error("the heartbeat has format {0}, but this version supports format {FORMAT}")]
    Format(u8),
}

const LEAVING: u8 = 1;
const QUORATE: u8 = 2;
const WAIT_OVER: u8 = 4;
const HAS_VIEW: u8 = 8;
const HAS_TIE: u8 = 16;
const LOCKS_OUT: u8 = 32;

/// A bit in the second flags byte, which follows the `contacts` list. If none of its bits is set,
/// the byte is omitted, as in older versions.
const HAS_NAME: u8 = 1;
const TO_UNLISTED: u8 = 2;
const HAS_INTERVAL: u8 = 4;
const HAS_LOG: u8 = 8;
const HAS_QUORUM_DIGEST: u8 = 64;
const HAS_TOKEN_LIMIT: u8 = 128;

/// The device's vote is an index into this list, in two bits of the second flags byte.
const DEVICE_VOTES: [Option<DeviceVote>; 4] =
    [Some(DeviceVote::Unreachable), None, Some(DeviceVote::Granted), Some(DeviceVote::Denied)];
const DEVICE_SHIFT: u8 = 4;

/// A share of the log's voters is an index into this list.
const SHARES: [Share; 7] = [
    Share::NoLog,
    Share::Minority,
    Share::ChangingHalf,
    Share::DoubtfulHalf,
    Share::Half,
    Share::Majority,
    Share::Everything,
];

/// The wire value that means that the sender and a peer receive each other's heartbeats. Older
/// versions interpret every nonzero value in this way.
const MUTUAL: u8 = 1;
const MUTUAL_OVERDUE: u8 = 3;

impl Heartbeat {
    /// Returns the sender's report about `node`, if it has one for the daemon run `incarnation`.
    pub fn report_on(&self, node: NodeId, incarnation: Incarnation) -> Option<&ContactReport> {
        self.contacts.iter().find(|c| c.node == node && c.incarnation == incarnation)
    }

    /// Returns `true` if the sender reports mutual contact with `node`.
    pub fn is_mutual_with(&self, node: NodeId) -> bool {
        self.contacts.iter().any(|contact| contact.node == node && contact.mutual)
    }

    /// Returns `true` if the sender reports mutual contact with `node`, and the heartbeats of
    /// `node` are not overdue.
    pub fn hears_on_time(&self, node: NodeId) -> bool {
        self.contacts.iter().any(|c| c.node == node && c.mutual && !c.overdue)
    }

    /// Hashes everything but the sequence number.
    pub fn fingerprint(&self, hasher: &mut impl Hasher) {
        let mut bytes = Vec::with_capacity(HEARTBEAT_BYTES_MAX);
        Self { sequence: 0, ..self.clone() }.encode(&mut bytes);
        hasher.write(&bytes);
    }

    /// Appends the heartbeat's bytes to `out`.
    pub fn encode(&self, out: &mut Vec<u8>) {
        out.push(FORMAT);
        let mut flags = 0;
        for (on, flag) in [
            (self.leaving, LEAVING),
            (self.quorate, QUORATE),
            (self.wait_for_all_satisfied, WAIT_OVER),
            (self.installed.is_some(), HAS_VIEW),
            (self.tie.is_some(), HAS_TIE),
            (self.locks_out, LOCKS_OUT),
        ] {
            if on {
                flags |= flag;
            }
        }
        out.push(flags);
        put_var(out, self.from.0.into());
        out.extend_from_slice(&self.boot.0.to_be_bytes());
        out.extend_from_slice(&self.incarnation.0.to_be_bytes());
        put_var(out, self.sequence);
        put_var(out, self.token_ms.into());
        put_var(out, self.conf_version);
        out.extend_from_slice(&self.conf_digest.to_be_bytes());
        put_var(out, self.votes.into());
        put_var(out, self.expected_votes.into());
        if let Some((number, winner)) = self.tie {
            put_var(out, number);
            put_var(out, winner.0.into());
        }
        if let Some(view) = &self.installed {
            put_var(out, view.number);
            out.extend_from_slice(&view.digest.to_be_bytes());
            put_nodes(out, &view.members);
        }
        put_var(out, self.proposal.number);
        out.extend_from_slice(&self.proposal.digest.to_be_bytes());
        put_nodes(out, &self.proposal.members);
        put_var(out, self.proposal.score.votes.into());
        out.push(self.proposal.score.largest_shared_view);
        out.push(self.proposal.score.doubted);
        put_var(out, self.contacts.len() as u64);
        for contact in &self.contacts {
            put_var(out, contact.node.0.into());
            out.extend_from_slice(&contact.incarnation.0.to_be_bytes());
            out.extend_from_slice(&contact.challenge.to_be_bytes());
            out.extend_from_slice(&contact.echo.to_be_bytes());
            out.push(match (contact.mutual, contact.overdue) {
                (false, _) => 0,
                (true, false) => MUTUAL,
                (true, true) => MUTUAL_OVERDUE,
            });
        }
        self.encode_extensions(out);
    }

    /// Appends the optional fields that follow the contacts, with their own byte of flags.
    fn encode_extensions(&self, out: &mut Vec<u8>) {
        let name = self.name.as_ref().map(|name| name.as_str().as_bytes());
        let name = name.filter(|name| name.len() <= NAME_BYTES_MAX);
        let named = if name.is_some() { HAS_NAME } else { 0 };
        let has_interval = self.interval_ms != HEARTBEAT_INTERVAL_MS_MAX;
        let interval = if has_interval { HAS_INTERVAL } else { 0 };
        let log = if self.log.is_some() { HAS_LOG } else { 0 };
        let device = index_of(&DEVICE_VOTES, &self.device) << DEVICE_SHIFT;
        let quorum = if self.quorum_digest.is_some() { HAS_QUORUM_DIGEST } else { 0 };
        let limit = if self.token_limit_ms.is_some() { HAS_TOKEN_LIMIT } else { 0 };
        let flags = named
            | interval
            | log
            | quorum
            | limit
            | device
            | if self.to_unlisted { TO_UNLISTED } else { 0 };
        if flags != 0 {
            out.push(flags);
        }
        if let Some(name) = name {
            put_var(out, name.len() as u64);
            out.extend_from_slice(name);
        }
        if has_interval {
            put_var(out, self.interval_ms);
        }
        if let Some(LogVerdict { position, share }) = &self.log {
            put_var(out, position.0);
            put_var(out, position.1);
            out.push(index_of(&SHARES, share));
        }
        if let Some(digest) = self.quorum_digest {
            out.extend_from_slice(&digest.to_be_bytes());
        }
        if let Some(limit_ms) = self.token_limit_ms {
            put_var(out, limit_ms);
        }
    }

    /// Decodes a heartbeat. Trailing bytes are ignored so that later versions can add fields.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut from = Reader(bytes);
        let format = from.byte()?;
        if format != FORMAT {
            return Err(DecodeError::Format(format));
        }
        let flags = from.byte()?;
        let mut heartbeat = Self {
            leaving: flags & LEAVING != 0,
            quorate: flags & QUORATE != 0,
            wait_for_all_satisfied: flags & WAIT_OVER != 0,
            locks_out: flags & LOCKS_OUT != 0,
            from: from.node()?,
            boot: BootId(u128::from_be_bytes(from.array()?)),
            incarnation: Incarnation(from.fixed()?),
            sequence: from.var()?,
            token_ms: from.var32()?,
            token_limit_ms: None,
            conf_version: from.var()?,
            conf_digest: from.fixed()?,
            quorum_digest: None,
            votes: from.var32()?,
            expected_votes: from.var32()?,
            tie: if flags & HAS_TIE == 0 { None } else { Some((from.var()?, from.node()?)) },
            installed: if flags & HAS_VIEW == 0 {
                None
            } else {
                Some(ViewStamp {
                    number: from.var()?,
                    digest: from.fixed()?,
                    members: from.nodes()?,
                })
            },
            proposal: Proposal {
                number: from.var()?,
                digest: from.fixed()?,
                members: from.nodes()?,
                score: SetScore {
                    votes: from.var32()?,
                    largest_shared_view: from.byte()?,
                    doubted: from.byte()?,
                },
            },
            contacts: from.contacts()?,
            name: None,
            to_unlisted: false,
            device: None,
            log: None,
            key: KeyStanding::default(),
            interval_ms: HEARTBEAT_INTERVAL_MS_MAX,
        };
        heartbeat.decode_extensions(&mut from)?;
        Ok(heartbeat)
    }

    /// Reads the optional fields that follow the contacts.
    fn decode_extensions(&mut self, from: &mut Reader<'_>) -> Result<(), DecodeError> {
        let more = if from.0.is_empty() { 0 } else { from.byte()? };
        self.to_unlisted = more & TO_UNLISTED != 0;
        if more & HAS_NAME != 0 {
            self.name = Some(from.name()?);
        }
        if more & HAS_INTERVAL != 0 {
            self.interval_ms =
                from.var()?.clamp(HEARTBEAT_INTERVAL_MS_MIN, HEARTBEAT_INTERVAL_MS_MAX);
        }
        self.device = DEVICE_VOTES[usize::from((more >> DEVICE_SHIFT) & 3)];
        if more & HAS_LOG != 0 {
            let position = (from.var()?, from.var()?);
            let share = SHARES.get(usize::from(from.byte()?));
            self.log = share.map(|share| LogVerdict { position, share: *share });
        }
        if more & HAS_QUORUM_DIGEST != 0 {
            self.quorum_digest = Some(from.fixed()?);
        }
        if more & HAS_TOKEN_LIMIT != 0 {
            self.token_limit_ms = Some(from.var()?);
        }
        Ok(())
    }
}

fn index_of<T: PartialEq>(all: &[T], value: &T) -> u8 {
    (0..).zip(all).find_map(|(index, other)| (other == value).then_some(index)).unwrap_or(0)
}

fn put_var(out: &mut Vec<u8>, mut value: u64) {
    loop {
        let low = (value & 0x7f) as u8;
        value >>= 7;
        if value == 0 {
            return out.push(low);
        }
        out.push(low | 0x80);
    }
}

fn put_nodes(out: &mut Vec<u8>, nodes: &[NodeId]) {
    put_var(out, nodes.len() as u64);
    for node in nodes {
        put_var(out, node.0.into());
    }
}

struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn array<const N: usize>(&mut self) -> Result<[u8; N], DecodeError> {
        let (head, rest) = self.0.split_first_chunk::<N>().ok_or(DecodeError::Truncated)?;
        self.0 = rest;
        Ok(*head)
    }

    fn byte(&mut self) -> Result<u8, DecodeError> {
        self.array::<1>().map(|[byte]| byte)
    }

    fn fixed(&mut self) -> Result<u64, DecodeError> {
        self.array().map(u64::from_be_bytes)
    }

    fn var(&mut self) -> Result<u64, DecodeError> {
        let mut value = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Ok(value);
            }
        }
        Err(DecodeError::Truncated)
    }

    fn var32(&mut self) -> Result<u32, DecodeError> {
        u32::try_from(self.var()?).map_err(|_| DecodeError::TooMany)
    }

    fn node(&mut self) -> Result<NodeId, DecodeError> {
        self.var32().map(NodeId)
    }

    fn count(&mut self, most: usize) -> Result<usize, DecodeError> {
        let count = self.var()?;
        usize::try_from(count).ok().filter(|count| *count <= most).ok_or(DecodeError::TooMany)
    }

    fn name(&mut self) -> Result<NodeName, DecodeError> {
        let length = self.count(NAME_BYTES_MAX)?;
        let (name, rest) = self.0.split_at_checked(length).ok_or(DecodeError::Truncated)?;
        self.0 = rest;
        std::str::from_utf8(name).map(NodeName::new).map_err(|_| DecodeError::InvalidName)
    }

    fn contacts(&mut self) -> Result<Vec<ContactReport>, DecodeError> {
        // Allow two entries per node, because a restarted node may be listed with both its old and
        // its new daemon run.
        let count = self.count(2 * NODES_MAX)?;
        let mut contacts = Vec::with_capacity(count);
        for _ in 0..count {
            contacts.push(self.contact()?);
        }
        Ok(contacts)
    }

    fn contact(&mut self) -> Result<ContactReport, DecodeError> {
        let (node, incarnation) = (self.node()?, Incarnation(self.fixed()?));
        let (challenge, echo, state) = (self.fixed()?, self.fixed()?, self.byte()?);
        let (mutual, overdue) = (state != 0, state == MUTUAL_OVERDUE);
        Ok(ContactReport { node, incarnation, challenge, echo, mutual, overdue })
    }

    fn nodes(&mut self) -> Result<Vec<NodeId>, DecodeError> {
        let count = self.count(NODES_MAX)?;
        (0..count).map(|_| self.node()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn heartbeat(nodes: u32) -> Heartbeat {
        let members: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        Heartbeat {
            from: NodeId(1),
            boot: BootId(u128::MAX),
            incarnation: Incarnation(u64::MAX),
            sequence: u64::MAX,
            token_ms: 1000,
            token_limit_ms: None,
            interval_ms: 100,
            leaving: true,
            conf_version: 7,
            conf_digest: 9,
            quorum_digest: None,
            votes: 1,
            expected_votes: nodes,
            quorate: false,
            wait_for_all_satisfied: true,
            tie: Some((1 << 40, NodeId(3))),
            installed: Some(ViewStamp { number: 1 << 40, digest: 4, members: members.clone() }),
            proposal: Proposal {
                number: 1 << 40,
                digest: 5,
                members: members.clone(),
                score: SetScore { votes: 3, largest_shared_view: 2, doubted: 1 },
            },
            contacts: members
                .into_iter()
                .map(|node| ContactReport {
                    node,
                    incarnation: Incarnation(3),
                    challenge: 4,
                    echo: 5,
                    mutual: node.0 % 2 == 0,
                    overdue: node.0 == 2,
                })
                .collect(),
            name: None,
            locks_out: false,
            to_unlisted: false,
            device: Some(DeviceVote::Unreachable),
            log: None,
            key: KeyStanding::default(),
        }
    }

    #[test]
    fn each_vote_of_a_device_and_each_share_of_the_log_survives_the_wire() {
        for (device, share) in DEVICE_VOTES.into_iter().flat_map(|vote| SHARES.map(|s| (vote, s))) {
            let log = Some(LogVerdict { position: (3, 1 << 40), share });
            let (quorum_digest, token_limit_ms) = (Some(11), Some(3_000));
            let beat = Heartbeat { device, log, quorum_digest, token_limit_ms, ..heartbeat(32) };
            assert_eq!(Heartbeat::decode(&bytes(&beat)), Ok(beat.clone()));
            assert!(bytes(&beat).len() <= HEARTBEAT_BYTES_MAX);
        }
    }

    fn bytes(heartbeat: &Heartbeat) -> Vec<u8> {
        let mut out = Vec::new();
        heartbeat.encode(&mut out);
        out
    }

    #[test]
    fn a_heartbeat_survives_the_wire_with_and_without_a_view() {
        let mut beat = heartbeat(3);
        assert_eq!(Heartbeat::decode(&bytes(&beat)), Ok(beat.clone()));
        beat.installed = None;
        beat.tie = None;
        assert_eq!(Heartbeat::decode(&bytes(&beat)), Ok(beat.clone()));
        beat.name = Some("host.example.org".into());
        assert_eq!(Heartbeat::decode(&bytes(&beat)), Ok(beat.clone()));
        beat.to_unlisted = true;
        beat.locks_out = true;
        beat.interval_ms = 15;
        assert_eq!(Heartbeat::decode(&bytes(&beat)), Ok(beat));
    }

    #[test]
    fn the_largest_cluster_fits_one_packet() {
        let size = |nodes| {
            let name = Some("n".repeat(NAME_BYTES_MAX).into());
            bytes(&Heartbeat { name, interval_ms: 15, quorum_digest: Some(11), ..heartbeat(nodes) })
                .len()
        };
        assert!(size(16) <= 760, "{}", size(16));
        assert!(size(32) <= HEARTBEAT_BYTES_MAX, "{}", size(32));
    }

    #[test]
    fn truncated_or_corrupted_heartbeats_do_not_panic_the_decoder() {
        let whole = bytes(&heartbeat(5));
        for end in 0..whole.len() {
            assert_eq!(Heartbeat::decode(&whole[..end]), Err(DecodeError::Truncated));
        }
        let mut noise = fastrand::Rng::with_seed(1);
        for _ in 0..2_000 {
            let mut copy = whole.clone();
            for _ in 0..4 {
                let at = noise.usize(..copy.len());
                copy[at] = noise.u8(..);
            }
            drop(Heartbeat::decode(&copy));
        }
    }

    #[test]
    fn another_form_is_named() {
        let mut whole = bytes(&heartbeat(2));
        whole[0] = 9;
        assert_eq!(Heartbeat::decode(&whole), Err(DecodeError::Format(9)));
    }
}
