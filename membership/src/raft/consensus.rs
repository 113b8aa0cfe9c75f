//! The state machine of the replicated Raft log: its state and event dispatch.
//!
//! The rest of its implementation is in `pump` (raft's output), `peers` (handshakes and sessions),
//! `election` (leadership), `voters` (adding and removing voters), `half` (continuing with half of
//! the voters) and `snapshots` (compaction).

mod attempt;
mod creation;
mod election;
mod former_log;
mod giving_way;
mod grant;
mod half;
mod peers;
mod phase;
mod pump;
mod queries;
mod ranking;
mod recovery;
mod snapshots;
#[cfg(test)]
mod tests;
mod voters;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind};

use model::{Incarnation, Monotonic, NodeId, View};
use raft::eraftpb;
use raft::{RawNode, StateRole};

use crate::core::STUCK_MS;

use self::attempt::Attempt;
use self::former_log::{FormerLog, Successor};
use self::peers::Replica;
use self::phase::{Phase, Stopped};
use super::event::{Config, Dispensable, Effect, Event, Leadership, Rejection, RequestId};
use super::memory::MemoryLog;
use super::record::{Base, Context, InternalState, Voters};

/// The length of one raft tick in milliseconds.
pub const TICK_MS: u64 = 20;
/// The maximum size of an entry. An entry may hold a whole CIB.
pub const ENTRY_BYTES_MAX: usize = 64 << 20;

/// The maximum number of ticks that are replayed after this process was paused.
///
/// Any further missed ticks are dropped, so that the process reads its pending messages before it
/// decides that a peer has timed out.
const CATCH_UP_TICKS: u64 = 5;
/// The interval between a leader's heartbeats, in ticks.
const HEARTBEAT_TICKS: usize = 5;
/// The maximum size of the entries in one message. A single larger entry is still sent.
const MESSAGE_BYTES_MAX: u64 = 1 << 20;
/// The maximum number of unacknowledged append messages per follower.
const INFLIGHT_MESSAGES_MAX: usize = 64;
/// The maximum total size of uncommitted entries, enough for two CIBs of maximum size. Further
/// proposals are rejected as `Busy`.
const UNCOMMITTED_BYTES_MAX: u64 = 48 << 20;
/// The maximum total size of the committed entries that raft returns at once.
const COMMITTED_BYTES_MAX: u64 = 16 << 20;
/// A safety limit on the iterations of `advance` per event. Far fewer are needed unless there is an
/// endless loop.
const ROUNDS_MAX: usize = 16;

/// This node's role in the replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogRole {
    /// The node has no log. It waits until all nodes in corosync.conf can create one together, or
    /// until an existing cluster admits it.
    Empty,
    /// The node waits for a leader to admit it and send a snapshot.
    Blank,
    /// The node receives the log but does not vote.
    Learner,
    /// The node receives the log and votes.
    Voter,
    /// The node has a copy of the log but is neither a voter nor a learner.
    Outsider,
    /// The node has stopped participating until the node daemon restarts.
    Stopped,
}

/// The reason that this node cannot commit log entries, shown in the cluster status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CommitBlocker {
    /// The log has not been created yet. Creation needs every node to be present and without a log,
    /// and the nodes in `waiting_for` are not.
    NotCreated { waiting_for: BTreeSet<NodeId> },
    /// This node waits for a Raft leader to add it to the log and send it a snapshot.
    NotAdmitted,
    /// Too few voters are present and still have their copy of the log, so they do not form a
    /// majority.
    VotersMissing { voters: usize, missing: BTreeSet<NodeId> },
    /// The node `by` has continued its log without this one, so any change here would be lost.
    GivenUp { by: NodeId },
    /// An election is in progress.
    NoLeader,
    /// This node has stopped participating in the log.
    Stopped { reason: String },
}

/// A batch of log records that is being written to disk, with the raft messages that may be sent
/// only after that write.
#[derive(Debug)]
struct InFlight {
    seq: u64,
    /// The number of the last raft `Ready` that the batch covers.
    number: u64,
    messages: Vec<eraftpb::Message>,
    since: Monotonic,
}

/// A pending request to transfer leadership.
#[derive(Clone, Copy, Debug)]
struct Handover {
    id: RequestId,
    /// `true` if the transfer happens because the leader is leaving the cluster. The caller must
    /// then repeat its `Leave` request on the new leader.
    leaving: bool,
    since: Monotonic,
}

/// The log's own state at the moment when it asked the caller for snapshot data. Both are combined
/// when the data arrives.
#[derive(Clone, Debug)]
struct SnapshotPoint {
    /// The index of the last entry delivered to the caller.
    delivered_index: u64,
    applied: u64,
    own: InternalState,
    voters: Voters,
}

/// The state machine of the replicated log. It performs no I/O: the caller passes in events and
/// executes the returned effects.
pub struct Consensus {
    config: Config,
    logger: slog::Logger,
    phase: Phase,
    own: InternalState,
    applied: u64,
    delivered_index: u64,
    store: u64,
    stores_made: u64,
    blank: bool,
    /// The log that is on disk while this node is blank. Nothing is written meanwhile.
    former: Option<FormerLog>,
    /// The log that has superseded this one but did not arrive; see [`giving_way`].
    successor: Option<Successor>,

    now: Monotonic,
    ticked: Monotonic,
    tick_seen: Monotonic,
    view: View,
    peers: BTreeMap<NodeId, Replica>,
    condemned: BTreeSet<NodeId>,
    version: (u64, u64),
    desired_nodes: BTreeSet<NodeId>,

    seq: u64,
    in_flight: VecDeque<InFlight>,
    /// The time until which the disk may be busy with a large write. Slow-disk detection is
    /// suspended until then.
    disk_busy_until: Monotonic,
    /// The time of the last heartbeat response that was sent without waiting for the disk.
    responded_while_busy: Monotonic,
    /// A `MsgTimeoutNow` that is deferred until pending writes finish. Otherwise a sole voter could
    /// become leader with entries that are not on disk.
    deferred_timeout_now: Option<eraftpb::Message>,
    /// The recipients of raft messages that could not be sent, each with `true` if the message was
    /// a snapshot.
    undelivered: Vec<(NodeId, bool)>,
    snapshots_sent: BTreeMap<NodeId, Monotonic>,
    /// The time of the last raft message from each peer.
    heard: BTreeMap<NodeId, Monotonic>,
    snapshot_point: Option<SnapshotPoint>,

    proposals: BTreeSet<RequestId>,
    /// The proposals that wait until a new voter counts; see `Self::is_adding_even_voter`.
    held: Vec<(RequestId, Vec<u8>)>,
    changes: BTreeSet<RequestId>,
    /// The pending batch that stores the commit of the last voter change.
    unsynced_voters: Option<u64>,
    /// The requests that have succeeded once that batch is on disk.
    unsynced_changes: Vec<RequestId>,
    handovers: Vec<Handover>,
    confirmations: BTreeMap<u64, Option<RequestId>>,
    confirmation: u64,
    /// `true` if this node was paused while it was leader, and a quorum has not confirmed its
    /// leadership since.
    unconfirmed: bool,

    attempt: Attempt,
    /// The number of promotions that this node has attempted.
    promotions: u64,
    /// See `Event::Unfencing`.
    is_unfencing: bool,
    /// See `Event::Abstain`.
    abstains: bool,
    /// See `Event::PromotedElsewhere`.
    promoted_elsewhere: BTreeMap<NodeId, u64>,
    /// The voters that a half has continued without, until they return.
    left_behind: BTreeSet<NodeId>,
    /// See `Event::Dispensable`.
    dispensable: Dispensable,

    leadership: Leadership,
    campaign_at: Option<Monotonic>,
    attempts: u32,
    /// `true` if the leader is known to be lost, so an election can start without waiting for it.
    leader_lost: bool,
    /// `true` if this node was a Raft candidate when `note_candidacy` last ran.
    candidate: bool,
    /// The term in which this leader last proposed a marker entry. Once committed, that entry
    /// proves that both voters of a two-node cluster hold all earlier entries.
    marker_proposed: u64,
    /// The nodes that left the log cleanly but are still cluster members, each with its daemon run
    /// ID and the time this was first noticed.
    lingering: BTreeMap<NodeId, (u64, Monotonic)>,
    /// The time until which the disk counts as too slow for this node to lead.
    slow_until: Monotonic,
    slow_disk_reported: bool,
}

impl std::fmt::Debug for Consensus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Consensus")
            .field("node", &self.config.node)
            .field("standing", &self.standing())
            .field("leadership", &self.leadership)
            .field("voters", &self.voters())
            .field("applied", &self.applied)
            .field("last", &self.last_index())
            .field("lineage", &self.own.lineage)
            .field("condemned", &self.condemned)
            .field(
                "progress",
                &self.phase.raw().map(|raw| BTreeMap::from_iter(raw.raft.prs().iter())),
            )
            .finish_non_exhaustive()
    }
}

impl Consensus {
    /// Creates the state machine from the log that was read from disk. `state` is `None` if there
    /// is no log yet.
    pub fn open(
        config: Config,
        state: Option<Base>,
        now: Monotonic,
        out: &mut Vec<Effect>,
    ) -> Self {
        let desired_nodes = config.nodelist.clone();
        let mut core = Self {
            logger: super::logging::logger(),
            phase: Phase::Empty,
            own: InternalState::default(),
            applied: 0,
            delivered_index: 0,
            store: 0,
            stores_made: 0,
            blank: false,
            former: None,
            successor: None,
            now,
            ticked: now,
            tick_seen: now,
            view: View::default(),
            peers: BTreeMap::new(),
            condemned: BTreeSet::new(),
            version: (0, 0),
            desired_nodes,
            seq: 0,
            in_flight: VecDeque::new(),
            disk_busy_until: Monotonic(0),
            responded_while_busy: Monotonic(0),
            deferred_timeout_now: None,
            undelivered: Vec::new(),
            snapshots_sent: BTreeMap::new(),
            heard: BTreeMap::new(),
            snapshot_point: None,
            proposals: BTreeSet::new(),
            held: Vec::new(),
            changes: BTreeSet::new(),
            unsynced_voters: None,
            unsynced_changes: Vec::new(),
            handovers: Vec::new(),
            confirmations: BTreeMap::new(),
            confirmation: 0,
            unconfirmed: false,
            attempt: Attempt::None,
            promotions: 0,
            is_unfencing: false,
            abstains: false,
            promoted_elsewhere: BTreeMap::new(),
            left_behind: BTreeSet::new(),
            dispensable: Dispensable::default(),
            leadership: Leadership::default(),
            campaign_at: None,
            attempts: 0,
            leader_lost: false,
            candidate: false,
            marker_proposed: 0,
            lingering: BTreeMap::new(),
            slow_until: Monotonic(0),
            slow_disk_reported: false,
            config,
        };
        core.catch_panic(out, |core, out| {
            match state {
                Some(base) => core.resume(base, out),
                None if core.config.marked && core.is_listed() => {
                    core.create_log(BTreeMap::new(), out);
                }
                None => {}
            }
            core.advance(out);
        });
        core
    }

    fn resume(&mut self, base: Base, out: &mut Vec<Effect>) {
        let snapshot = base.snapshot.clone().unwrap_or_default();
        self.own = snapshot.own.unwrap_or_default();
        // An empty log may come from a restored disk, while the leader remembers its later position.
        // A new store ID makes the leader remove this node and add it again.
        self.store = if base.blank { self.make_store() } else { base.store };
        self.blank = base.blank;
        let successor = base.hard.and_then(Successor::read);
        self.successor = successor.filter(|one| self.desired_nodes.contains(&one.node));
        if self.own.lineage.is_empty() {
            return;
        }
        self.applied = snapshot.index;
        self.delivered_index = snapshot.index;
        if !snapshot.data.is_empty() {
            out.push(Effect::Restore { index: snapshot.index, data: snapshot.data });
        }
        let mut log = MemoryLog::new(base);
        if !self.blank {
            log.commit_as_sole_voter(u64::from(self.config.node.0));
        }
        self.start_raft(log, out);
    }

    /// Processes one event and appends the resulting effects to `out`.
    pub fn handle(&mut self, now: Monotonic, event: Event, out: &mut Vec<Effect>) {
        self.now = self.now.max(now);
        if let Some(Stopped { reason, .. }) = self.phase.stopped() {
            if let Some(id) = request_of(&event) {
                let reason = Rejection::Refused(reason.clone());
                out.push(Effect::Rejected { id, reason });
            }
            return;
        }
        self.note_lateness();
        self.catch_panic(out, |core, out| {
            core.dispatch(event, out);
            core.advance(out);
        });
    }

    /// Marks leadership as unconfirmed after a pause.
    ///
    /// Queued events may arrive before the next tick, and a leader must not act on them until a
    /// quorum confirms that it still leads.
    fn note_lateness(&mut self) {
        if self.is_late(self.now) {
            self.unconfirmed = true;
        }
    }

    /// Runs `step` and catches panics.
    ///
    /// A panic in raft stops this node's participation in the log but not the node daemon.
    /// Otherwise one bad message could crash each new leader in turn.
    fn catch_panic(
        &mut self,
        out: &mut Vec<Effect>,
        step: impl FnOnce(&mut Self, &mut Vec<Effect>),
    ) {
        let before = out.len();
        let outcome = catch_unwind(AssertUnwindSafe(|| step(self, out)));
        if let Err(panic) = outcome {
            // Discard the partial effects, which could acknowledge data that is not on disk.
            out.truncate(before);
            let text = panic
                .downcast_ref::<String>()
                .cloned()
                .or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()))
                .unwrap_or_default();
            self.stop(
                format!("internal error in configuration replication ({text}); restart this node"),
                out,
            );
        }
    }

    fn dispatch(&mut self, event: Event, out: &mut Vec<Effect>) {
        match event {
            Event::Step { from, bytes } => self.receive(from, &bytes, out),
            Event::Tick => self.tick(out),
            Event::Propose { id, data } => self.propose(id, data, out),
            Event::View(view) => self.change_view(view, out),
            Event::Token(token_ms) => self.config.token_ms = token_ms,
            Event::DesiredNodes(nodes) => {
                if self.own.lineage.is_empty() {
                    self.config.nodelist = nodes.clone();
                }
                self.promoted_elsewhere.retain(|node, _| nodes.contains(node));
                self.successor.take_if(|one| !nodes.contains(&one.node));
                self.desired_nodes = nodes;
            }
            Event::Dispensable(dispensable) => self.dispensable = dispensable,
            Event::Change { id, changes } => self.change_voters(id, &changes, out),
            Event::TransferLeadership { id, to } => self.transfer(id, to, out),
            Event::Leave { id, node } => self.leave(id, node, out),
            Event::GoAlone { id, licence } => self.go_alone(id, licence, out),
            Event::Condemned { node, condemned } => self.condemn(node, condemned),
            Event::Unfencing(is_under_way) => self.set_unfencing(is_under_way),
            Event::Abstain(abstains) => self.abstains = abstains,
            Event::PromotedElsewhere { by, promotion } => self.note_promotion(by, promotion),
            Event::Version { admin_epoch, epoch } => {
                // Never lower the recorded CIB version. Otherwise two nodes that compare their
                // diverged logs could each conclude that the other wins, and both would discard
                // their log.
                self.version = self.version.max((admin_epoch, epoch));
            }
            Event::Snapshot { index, data } => self.take_snapshot(index, data, out),
            Event::Confirm { id } => self.confirm(Some(id), out),
            Event::PersistDone { seq, took_ms } => self.on_persisted(seq, took_ms, out),
            Event::PersistFailed { seq, error } => {
                tracing::debug!(seq, "a batch is not on disk");
                self.urge_successor(out);
                self.stop(error, out);
            }
            Event::Unreachable { node } => {
                if let Some(raw) = self.phase.raw_mut() {
                    raw.report_unreachable(u64::from(node.0));
                }
            }
            Event::Reachable { node } => self.forget_greeting(node),
            Event::SnapshotSent { to, delivered } => self.report_snapshot(to, delivered),
        }
    }

    /// Runs all follow-up work after an event: raft output, elections, voter changes and snapshots.
    fn advance(&mut self, out: &mut Vec<Effect>) {
        for _ in 0..ROUNDS_MAX {
            self.pump(out);
            if self.phase.stopped().is_some() {
                return;
            }
            self.report_leadership(out);
            self.note_candidacy();
            for (id, data) in std::mem::take(&mut self.held) {
                self.propose(id, data, out);
            }
            let again = self.continue_half(out)
                || self.elect()
                || self.adjust_voters(out)
                || self.deliver_failures();
            if !again {
                break;
            }
        }
        self.pump(out);
        self.report_leadership(out);
        self.ask_for_snapshot(out);
    }

    fn tick(&mut self, out: &mut Vec<Effect>) {
        // Detect a pause of this process, and skip the slow-disk check for this tick if there was
        // one. Completed writes may still be waiting in the event queue.
        let stood_still = self.now.since(self.tick_seen) > CATCH_UP_TICKS * TICK_MS;
        self.tick_seen = self.now;
        let due = self.now.since(self.ticked) / TICK_MS;
        self.ticked = if due > CATCH_UP_TICKS { self.now } else { self.ticked + due * TICK_MS };
        let may_lead = self.may_lead();
        self.mark_recent_peers_active();
        for _ in 0..due.min(CATCH_UP_TICKS) {
            let Some(raw) = self.phase.raw_mut() else { break };
            // Advance a follower's election timeout only if this node is allowed to become leader.
            // That timeout is only a fallback.
            if raw.raft.state == StateRole::Leader || (may_lead && self.in_flight.is_empty()) {
                raw.tick();
            }
        }
        self.greet_again(out);
        self.continue_recovery(out);
        if !stood_still {
            self.watch_disk(out);
        }
        self.watch_handovers(out);
        self.watch_snapshots();
        if self.unconfirmed && self.confirmations.values().all(Option::is_some) {
            self.confirm(None, out);
        }
    }

    fn propose(&mut self, id: RequestId, data: Vec<u8>, out: &mut Vec<Effect>) {
        if data.len() > ENTRY_BYTES_MAX {
            out.push(Effect::Rejected { id, reason: Rejection::TooLarge });
            return;
        }
        if self.leading().is_some() && self.is_adding_even_voter() {
            return self.held.push((id, data));
        }
        let context = self.context(id);
        let Some(raw) = self.leading() else { return self.not_leader(id, out) };
        match raw.propose(prost::Message::encode_to_vec(&context), data) {
            Ok(()) => {
                self.proposals.insert(id);
            }
            Err(_) => out.push(Effect::Rejected { id, reason: Rejection::Busy }),
        }
    }

    /// Returns `true` while a pending entry adds a fourth, sixth or further even voter. The former
    /// majority, which is only half of the new voters, could commit the entries that follow it, and the
    /// other half could continue without them. A pair has its marker for that.
    fn is_adding_even_voter(&self) -> bool {
        let voters = self.voters().len();
        voters > 1
            && !voters.is_multiple_of(2)
            && self
                .pending_voter_changes()
                .iter()
                .any(|(_, kind)| *kind == eraftpb::ConfChangeType::AddNode)
    }

    /// Returns the metadata that marks a log entry as request `id` of this run of the node daemon.
    fn context(&self, id: RequestId) -> Context {
        Context {
            node: self.config.node.0,
            incarnation: self.config.incarnation.0,
            request: id.0,
            ..Context::default()
        }
    }

    /// Returns the raft instance if this node is the leader.
    fn leading(&mut self) -> Option<&mut RawNode<MemoryLog>> {
        self.phase.raw_mut().filter(|raw| raw.raft.state == StateRole::Leader)
    }

    fn not_leader(&self, id: RequestId, out: &mut Vec<Effect>) {
        let leader = self.known_leader();
        out.push(Effect::Rejected { id, reason: Rejection::NotLeader { leader } });
    }

    fn refuse(id: RequestId, why: impl Into<String>, out: &mut Vec<Effect>) {
        out.push(Effect::Rejected { id, reason: Rejection::Refused(why.into()) });
    }

    /// Requests confirmation from a quorum that this node is still the leader.
    fn confirm(&mut self, id: Option<RequestId>, out: &mut Vec<Effect>) {
        let number = self.confirmation + 1;
        let Some(raw) = self.leading() else {
            if let Some(id) = id {
                self.not_leader(id, out);
            }
            return;
        };
        if !raw.raft.apply_to_current_term() {
            // Reject the request until this leader has applied an entry of its own term, because
            // raft would silently drop it.
            if let Some(id) = id {
                out.push(Effect::Rejected { id, reason: Rejection::Busy });
            }
            return;
        }
        raw.read_index(number.to_be_bytes().to_vec());
        self.confirmation = number;
        self.confirmations.insert(number, id);
    }

    fn confirmed(&mut self, context: &[u8], out: &mut Vec<Effect>) {
        let Ok(bytes) = <[u8; 8]>::try_from(context) else { return };
        let later = self.confirmations.split_off(&(u64::from_be_bytes(bytes) + 1));
        for id in std::mem::replace(&mut self.confirmations, later).into_values() {
            match id {
                Some(id) => out.push(Effect::Done { id }),
                None => self.unconfirmed = false,
            }
        }
    }

    /// Stops participating in the log. This node no longer votes or acknowledges entries.
    fn stop(&mut self, reason: String, out: &mut Vec<Effect>) {
        self.abort_recovery(&reason, out);
        self.abandon_half(out);
        let (voters, term) = (self.voters_now(), self.authority().1);
        self.phase = Phase::Stopped(Stopped { reason: reason.clone(), voters, term });
        self.in_flight.clear();
        self.deferred_timeout_now = None;
        self.report_leadership(out);
        out.push(Effect::Stopped { reason });
    }

    fn known_leader(&self) -> Option<NodeId> {
        let leader = self.phase.raw().map_or(0, |raw| raw.raft.leader_id);
        node_id(leader)
    }

    fn voters_now(&self) -> Voters {
        match &self.phase {
            Phase::Running(raw) => {
                super::convert::voters_to_record(&raw.raft.prs().conf().to_conf_state())
            }
            Phase::Stopped(stopped) => stopped.voters.clone(),
            Phase::Empty | Phase::Replacing(_) => Voters::default(),
        }
    }

    /// Lengthens the pause between two messages to all members in a large cluster: twice from 16
    /// members on, and 8 times for 32. Otherwise the repetitions could delay the responses for ever.
    fn spread_ms(&self, pause_ms: u64) -> u64 {
        let members = self.view.members.len() as u64;
        pause_ms * (members * members / 128).max(1)
    }

    fn is_listed(&self) -> bool {
        self.config.nodelist.contains(&self.config.node)
    }

    fn is_present(&self, node: NodeId) -> bool {
        node == self.config.node || self.view.members.contains_key(&node)
    }

    /// Starts or restarts raft with `log`.
    fn start_raft(&mut self, log: MemoryLog, out: &mut Vec<Effect>) {
        let config = self.raft_config();
        match RawNode::new(&config, log, &self.logger) {
            Ok(raw) => self.phase = Phase::Running(Box::new(raw)),
            Err(error) => self.stop(
                format!(
                    "the configuration database is invalid ({error}). Move its directory away, so \
                     that this node rejoins and copies the database from the other nodes"
                ),
                out,
            ),
        }
    }

    fn raft_config(&self) -> raft::Config {
        let token_ms = self.config.token_ms.clamp(1_000, 60_000);
        let election = usize::try_from(token_ms / TICK_MS).unwrap_or(50);
        // Make the election timeout at least as long as the timeout for a hung daemon. It can be
        // long, because cluster membership reports a lost or hung leader first.
        let stuck_ticks = usize::try_from(STUCK_MS / TICK_MS).unwrap_or(election);
        // Use a fixed timeout per node instead of a random one, to stay deterministic.
        let own =
            election.max(stuck_ticks) + 3 * usize::try_from(self.config.node.0 % 16).unwrap_or(0);
        raft::Config {
            id: u64::from(self.config.node.0),
            election_tick: election,
            heartbeat_tick: HEARTBEAT_TICKS,
            min_election_tick: own,
            max_election_tick: own + 1,
            applied: self.applied,
            max_size_per_msg: MESSAGE_BYTES_MAX,
            max_inflight_msgs: INFLIGHT_MESSAGES_MAX,
            max_uncommitted_size: UNCOMMITTED_BYTES_MAX,
            max_committed_size_per_ready: COMMITTED_BYTES_MAX,
            check_quorum: true,
            pre_vote: true,
            ..raft::Config::default()
        }
    }

    fn incarnation_here(&self, node: NodeId) -> Option<Incarnation> {
        self.view.members.get(&node).map(|member| member.incarnation)
    }
}

/// Converts a raft node ID. Returns `None` if it is out of range or 0, which raft uses for "no
/// node".
fn node_id(id: u64) -> Option<NodeId> {
    u32::try_from(id).ok().filter(|id| *id != 0).map(NodeId)
}

fn node_ids<'a>(ids: impl Iterator<Item = &'a u64>) -> BTreeSet<NodeId> {
    ids.filter_map(|id| node_id(*id)).collect()
}

fn request_of(event: &Event) -> Option<RequestId> {
    match event {
        Event::Propose { id, .. }
        | Event::Change { id, .. }
        | Event::TransferLeadership { id, .. }
        | Event::Leave { id, .. }
        | Event::GoAlone { id, .. }
        | Event::Confirm { id } => Some(*id),
        Event::Step { .. }
        | Event::Tick
        | Event::View(_)
        | Event::Token(_)
        | Event::DesiredNodes(_)
        | Event::Dispensable(_)
        | Event::Condemned { .. }
        | Event::Unfencing(_)
        | Event::Abstain(_)
        | Event::PromotedElsewhere { .. }
        | Event::Version { .. }
        | Event::Snapshot { .. }
        | Event::PersistDone { .. }
        | Event::PersistFailed { .. }
        | Event::Unreachable { .. }
        | Event::Reachable { .. }
        | Event::SnapshotSent { .. } => None,
    }
}
