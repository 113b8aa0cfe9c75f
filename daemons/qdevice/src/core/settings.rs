//! The settings of the client, and the times that follow from them.
//!
//! The server decides a split only after it has dropped the clients of dead nodes, 1.5 heartbeat
//! intervals after their last message. The heartbeat interval therefore follows the token.

use corosync_conf::{Conf, DeviceSettings};
use model::NodeId;
use model::quorum_device::{DeviceAlgorithm, DeviceFailure, HeuristicsMode};

use super::message::{ClientMessage, InitReply, RingId};

/// The range of heartbeat intervals that corosync-qnetd accepts by default.
const HEARTBEAT_MS_MIN: u64 = 1_000;
const HEARTBEAT_MS_MAX: u64 = 120_000;

/// The heartbeat interval of corosync-qdevice with its default timeout.
const HEARTBEAT_MS_LONG: u64 = 8_000;

/// The time by which membership may declare a node lost earlier than one token after its failure.
const DETECTION_SPREAD_MS: u64 = 100;

/// The delay that an echo may always have. It covers one TCP retransmission.
const JITTER_MS: u64 = 300;

/// The default time for each step of an attempt to connect.
const CONNECT_TIMEOUT_MS: u64 = 3_000;

/// Everything that the client needs from corosync.conf.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub cluster: String,
    pub me: NodeId,
    /// All configured nodes in ascending order.
    pub nodes: Vec<NodeId>,
    pub config_version: u64,
    pub token_ms: u64,
    pub device: DeviceSettings,
    /// The shortest timeout of a watchdog that resets any host unless the vote comes.
    pub watchdog_ms: Option<u64>,
}

/// Returns the silence after which the server drops a client.
pub(super) fn drop_ms(heartbeat_ms: u64) -> u64 {
    heartbeat_ms * 3 / 2
}

/// Returns the shortest silence after which a server older than 3.0.1 drops a client. It looks only
/// periodically, so the drop can also come much later.
pub(super) fn outdated_drop_ms(heartbeat_ms: u64) -> u64 {
    heartbeat_ms * 6 / 5
}

impl Settings {
    /// Returns the settings of node `me`, or `None` if `conf` has no device or lacks the node.
    pub fn new(conf: &Conf, me: NodeId, token_ms: u64) -> Option<Self> {
        Some(Self {
            cluster: conf.totem.cluster_name.clone().unwrap_or_default(),
            me: conf.nodes.get(&me)?.id,
            nodes: conf.nodes.keys().copied().collect(),
            config_version: conf.totem.config_version,
            token_ms,
            device: conf.quorum.device.clone()?,
            watchdog_ms: None,
        })
    }

    /// Shortens the times if only a watchdog fences some host. sbd gets no report while a view
    /// waits for the vote, so the vote must come well within the watchdog's timeout.
    #[must_use]
    pub fn with_watchdog(mut self, watchdog_ms: u64) -> Self {
        let (limit_ms, device) = (watchdog_ms.div_ceil(2), &mut self.device);
        // The server drops a node after 1.2 timeouts. See `heartbeat_ms` for a further limit.
        device.timeout_ms = device.timeout_ms.map(|ms| ms.min(limit_ms.max(self.token_ms) * 5 / 6));
        device.heuristics.sync_timeout_ms = device.heuristics.sync_timeout_ms.min(limit_ms);
        self.watchdog_ms = Some(watchdog_ms);
        self
    }

    /// Returns the time for which a partition of this size repeats its request after a grant.
    ///
    /// `lms` can also grant its vote to a rival that grows while it waits, and watchdogs would end
    /// neither side. A rival that waits longer than this asks anew. A node of a pair cannot grow.
    pub(super) fn recheck_ms(&self, members: usize) -> Option<u64> {
        let can_have_rival = self.is_lms() && self.nodes.len() > 2 && self.needs_vote(members);
        self.watchdog_ms.filter(|_| can_have_rival).map(|ms| ms / 2)
    }

    /// Returns the algorithm that the server is asked for.
    ///
    /// `2nodelms` runs as `lms`, which prefers the same node of a pair. Unlike `2nodelms`, it waits
    /// for the other node's view, and does not deny the survivor of a failure its vote.
    pub(super) fn algorithm(&self) -> DeviceAlgorithm {
        match self.device.algorithm {
            DeviceAlgorithm::FiftyFifty => DeviceAlgorithm::FiftyFifty,
            DeviceAlgorithm::LastManStanding | DeviceAlgorithm::TwoNodeLastManStanding => {
                DeviceAlgorithm::LastManStanding
            }
        }
    }

    /// Returns the message that registers this node at the server.
    pub(crate) fn init_message(&self, seq: u32, ring: RingId) -> ClientMessage {
        ClientMessage::Init {
            seq,
            node: self.me,
            algorithm: self.algorithm(),
            heartbeat_ms: u32::try_from(self.heartbeat_ms()).unwrap_or(u32::MAX),
            ring,
            tie_breaker: self.device.tie_breaker,
        }
    }

    /// Fails if the server that has sent `reply` lacks something that these settings need.
    pub(crate) fn require_support(&self, reply: &InitReply) -> Result<(), DeviceFailure> {
        if self.device.heuristics.mode != HeuristicsMode::Off && !reply.has_heuristics {
            return Err(DeviceFailure::Unsupported { feature: "heuristics".to_owned() });
        }
        Ok(())
    }

    pub(super) fn is_lms(&self) -> bool {
        self.algorithm() == DeviceAlgorithm::LastManStanding
    }

    /// Returns `true` if a connection that was made with `self` is also right for `other`.
    pub(super) fn has_same_connection(&self, other: &Self) -> bool {
        let (a, b) = (&self.device, &other.device);
        (&self.cluster, self.me, self.algorithm()) == (&other.cluster, other.me, other.algorithm())
            && (&a.error, &a.host, a.port) == (&b.error, &b.host, b.port)
            && (a.tie_breaker, a.tls, a.ip_version) == (b.tie_breaker, b.tls, b.ip_version)
    }

    pub(crate) fn connect_timeout_ms(&self) -> u64 {
        self.device.connect_timeout_ms.unwrap_or(CONNECT_TIMEOUT_MS)
    }

    /// Returns the heartbeat interval with which a dead node is dropped within the token, and within
    /// half of the watchdog's timeout. The survivors may still keep to a shorter token than this node.
    pub(super) fn heartbeat_ms(&self) -> u64 {
        let limit_ms = self.watchdog_ms.map_or(u64::MAX, |ms| ms / 3);
        self.wanted_heartbeat_ms().min(limit_ms).max(HEARTBEAT_MS_MIN)
    }

    fn wanted_heartbeat_ms(&self) -> u64 {
        let wanted = match self.device.timeout_ms {
            Some(timeout_ms) => timeout_ms * 4 / 5,
            None => {
                (self.token_ms.saturating_sub(DETECTION_SPREAD_MS) * 2 / 3).min(HEARTBEAT_MS_LONG)
            }
        };
        wanted.clamp(HEARTBEAT_MS_MIN, HEARTBEAT_MS_MAX)
    }

    /// Returns the heartbeat interval for a partition in which no failover can wait for a drop.
    pub(super) fn long_heartbeat_ms(&self) -> u64 {
        if self.device.timeout_ms.is_some() {
            self.wanted_heartbeat_ms()
        } else {
            HEARTBEAT_MS_LONG
        }
    }

    /// Returns `true` if a partition of this size needs the device's vote for its quorum.
    pub(super) fn needs_vote(&self, members: usize) -> bool {
        members < self.nodes.len() && (self.is_lms() || members * 2 <= self.nodes.len())
    }

    /// Returns `true` if a partition of this size cannot survive the loss of a member.
    pub(super) fn is_smallest_partition(&self, members: usize) -> bool {
        self.needs_vote(members) && (members == 1 || !self.is_lms())
    }

    /// Returns the time between the last request and an echo, for a server with the timeout `drop_ms`.
    ///
    /// Frequent echoes tolerate the longest delay. But if the server's timeout exceeds the token,
    /// each echo also postpones the drop after a failure of this node. A partition that does not
    /// need the vote then sends as seldom as it can.
    pub(super) fn echo_ms(&self, drop_ms: u64, members: usize, round_trip_ms: u64) -> u64 {
        let frequent = drop_ms / 5;
        if drop_ms <= self.token_ms || self.device.timeout_ms.is_some() || self.needs_vote(members)
        {
            return frequent;
        }
        drop_ms.saturating_sub(JITTER_MS + round_trip_ms).max(frequent)
    }
}
