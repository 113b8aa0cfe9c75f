//! Sessions between the nodes of the replicated log.
//!
//! Every message carries the daemon run ID (incarnation) and session number of both nodes, so that
//! stale messages are ignored. A session begins with a handshake, in which the nodes exchange
//! greetings. They compare their logs' histories of forced voter changes (lineages) and decide
//! whether one node must discard its log.

use model::{Monotonic, NodeId, View};
use prost::Message as _;
use raft::eraftpb;

use super::grant::Grant;
use super::recovery::Inquiry;
use super::{Consensus, node_id};
use crate::raft::convert;
use crate::raft::event::{Effect, Offer, ResetReason};
use crate::raft::lineage::{self, Relation};
use crate::raft::record::{Ancestor, Context};
use crate::raft::screening;
use crate::raft::warning::LogWarning;

/// The interval between handshake messages to a member that has not responded, in milliseconds.
const GREETING_INTERVAL_MS: u64 = 100;
/// The minimum interval between responses to messages from a stale session, in milliseconds.
const STALE_REPLY_INTERVAL_MS: u64 = 20;
/// The maximum packet size, with room for the largest entry and a CIB.
const PACKET_BYTES_MAX: usize = 3 * super::ENTRY_BYTES_MAX;

/// The identity of one end of a session: the ID of the daemon's run and a session number.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub(super) struct SessionToken {
    #[prost(uint64, tag = "1")]
    pub(super) incarnation: u64,
    #[prost(uint64, tag = "2")]
    pub(super) session: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Packet {
    #[prost(message, optional, tag = "1")]
    pub(super) from: Option<SessionToken>,
    /// The receiver's session token as known to the sender. In a handshake message, it proves that
    /// the message is fresh.
    #[prost(message, optional, tag = "2")]
    pub(super) to: Option<SessionToken>,
    #[prost(oneof = "Body", tags = "3, 4, 6, 7")]
    pub(super) body: Option<Body>,
    /// The digest of the log history (`Greeting::lineage`) that both nodes had when the session
    /// began.
    #[prost(fixed64, tag = "5")]
    pub(super) lineage: u64,
}

#[derive(Clone, PartialEq, prost::Oneof)]
pub(super) enum Body {
    #[prost(message, tag = "3")]
    Greeting(Greeting),
    #[prost(bytes, tag = "4")]
    Raft(Vec<u8>),
    #[prost(message, tag = "6")]
    Inquiry(Inquiry),
    #[prost(message, tag = "7")]
    Grant(Grant),
}

/// The handshake message, which describes the sender's log.
#[derive(Clone, PartialEq, prost::Message)]
pub(super) struct Greeting {
    /// The history of the sender's log: its creation and each forced change of its voters. Empty if
    /// the sender has no log.
    #[prost(message, repeated, tag = "1")]
    pub(super) lineage: Vec<Ancestor>,
    /// `true` if the sender is joining an existing log but has not received a snapshot of its data
    /// yet.
    #[prost(bool, tag = "2")]
    pub(super) blank: bool,
    /// `true` if the sender's log has not changed since it was created.
    #[prost(bool, tag = "3")]
    pub(super) untouched: bool,
    #[prost(uint64, tag = "4")]
    pub(super) store: u64,
    /// See [`Consensus::rank`].
    #[prost(uint64, tag = "5")]
    pub(super) admin_epoch: u64,
    #[prost(uint64, tag = "6")]
    pub(super) epoch: u64,
    #[prost(uint64, tag = "7")]
    pub(super) writes: u64,
    /// `true` if the sender already has a session with the receiver and needs no response.
    #[prost(bool, tag = "8")]
    has_session: bool,
    /// The version of the sender's existing CIB, if it had one before the replicated log was
    /// created.
    #[prost(message, optional, tag = "9")]
    offer: Option<Offer>,
    /// The number of the sender's membership view. Older versions send 0.
    #[prost(uint64, tag = "10")]
    view: u64,
    /// `true` if the sender takes itself for a voter. Older versions send none of the fields from
    /// here on.
    #[prost(bool, tag = "11")]
    is_voter: bool,
    /// `true` if the members are no majority of the sender's voters. It then repeats this message.
    #[prost(bool, tag = "12")]
    pub(super) is_stuck: bool,
    #[prost(uint64, tag = "13")]
    pub(super) last_term: u64,
    #[prost(uint64, tag = "14")]
    pub(super) last_index: u64,
    /// `true` if the sender does not vote; see [`Consensus::superseded_by`].
    #[prost(bool, tag = "15")]
    is_superseded: bool,
    /// The index of the sender's last applied entry.
    #[prost(uint64, optional, tag = "16")]
    pub(super) applied: Option<u64>,
}

/// The session state for one peer.
#[derive(Debug, Default)]
pub(super) struct Replica {
    /// The local session number for this peer. It changes whenever the session is lost.
    session: u64,
    /// The peer's session token, if a session is established.
    pub(super) theirs: Option<SessionToken>,
    /// The digest of the log history (`Greeting::lineage`) that both nodes had when the session
    /// began.
    pub(super) lineage: u64,
    /// The peer's latest fresh handshake message and the session token that came with it.
    heard: Option<(SessionToken, Greeting)>,
    /// See [`Consensus::has_met`].
    pub(super) met: bool,
    greeted: Option<Monotonic>,
    /// The value of `Greeting::is_superseded` that was last sent to the peer.
    told_superseded: bool,
}

impl Replica {
    /// Returns `true` if a session is established.
    pub(super) fn is_usable(&self) -> bool {
        self.theirs.is_some()
    }

    /// Returns the peer's latest handshake message since the last session was lost.
    pub(super) fn greeting(&self) -> Option<&Greeting> {
        self.heard.as_ref().map(|(_, greeting)| greeting)
    }

    /// Returns the ID of the peer's daemon run, according to its latest handshake message.
    pub(super) fn incarnation(&self) -> Option<u64> {
        self.heard.as_ref().map(|(token, _)| token.incarnation)
    }

    fn lose(&mut self) {
        self.session = self.session.wrapping_add(1);
        self.theirs = None;
        self.heard = None;
        self.greeted = None;
    }
}

impl Consensus {
    fn peer(&mut self, node: NodeId) -> &mut Replica {
        let session = self.config.salt;
        self.peers.entry(node).or_insert_with(|| Replica { session, ..Replica::default() })
    }

    pub(super) fn my_token(&mut self, peer: NodeId) -> SessionToken {
        let incarnation = self.config.incarnation.0;
        SessionToken { incarnation, session: self.peer(peer).session }
    }

    /// Applies a new membership: ends the sessions with lost or restarted members and starts
    /// handshakes with new ones.
    pub(super) fn change_view(&mut self, view: View, out: &mut Vec<Effect>) {
        let me = self.config.node;
        let before = std::mem::replace(&mut self.view, view);
        if before.members != self.view.members {
            self.abort_recovery(
                "a node joined or left in the meantime; nothing was done, try again",
                out,
            );
            self.abandon_half(out);
            self.left_behind.retain(|node| !self.view.members.contains_key(node));
        }
        for node in before.members.keys().filter(|node| **node != me) {
            if !self.view.members.contains_key(node) {
                self.end_session(*node);
            }
        }
        let members: Vec<(NodeId, u64)> =
            self.view.members.values().map(|m| (m.id, m.incarnation.0)).collect();
        for (node, incarnation) in members.into_iter().filter(|(node, _)| *node != me) {
            let peer = self.peer(node);
            let life = peer.theirs.map(|theirs| theirs.incarnation).or(peer.incarnation());
            if life.is_some_and(|life| life < incarnation) {
                self.end_session(node);
                if self.known_leader() == Some(node) {
                    // Forget the leader, because its daemon has restarted and comes back as a
                    // follower.
                    self.forget_leader();
                }
            }
            if !self.peer(node).is_usable() {
                self.greet(node, None, out);
            }
        }
        self.forget_lost_leader();
        self.greet_while_stuck(0, out);
    }

    /// Tells the other members how new this node's log is while no leader can be elected, unless
    /// they were told less than `interval_ms` ago.
    fn greet_while_stuck(&mut self, interval_ms: u64, out: &mut Vec<Effect>) {
        if self.leadership.acting || self.blank || self.has_voter_quorum() {
            return;
        }
        let now = self.now;
        for node in self.view.members.keys().copied().collect::<Vec<_>>() {
            let Some(peer) = self.peers.get(&node).filter(|peer| peer.is_usable()) else {
                continue;
            };
            if peer.greeted.is_none_or(|at| now.since(at) >= interval_ms) {
                self.greet(node, peer.theirs, out);
            }
        }
    }

    /// Returns the handshake message that a peer has sent in the current membership view.
    pub(super) fn current_greeting(&self, node: NodeId) -> Option<&Greeting> {
        self.peers.get(&node)?.greeting().filter(|greeting| greeting.view == self.view.number)
    }

    /// Ends the session with a peer, which invalidates its messages in flight.
    pub(super) fn end_session(&mut self, node: NodeId) {
        self.revoke_grant(node);
        self.peer(node).lose();
        self.heard.remove(&node);
        if let Some(raw) = self.phase.raw_mut() {
            raw.report_unreachable(u64::from(node.0));
        }
        if self.snapshots_sent.contains_key(&node) {
            self.report_snapshot(node, false);
        }
    }

    /// Ends all sessions because this node's log has been replaced.
    pub(super) fn end_all_sessions(&mut self) {
        for peer in self.peers.values_mut() {
            peer.lose();
            peer.met = false;
        }
        self.snapshots_sent.clear();
        self.undelivered.clear();
    }

    /// Forgets that the absent peers were met, because they may have continued without a fencing.
    pub fn forget_absent_peers(&mut self) {
        for (node, peer) in &mut self.peers {
            peer.met &= self.view.members.contains_key(node);
        }
    }

    /// Takes over the peers that an earlier daemon has met in this boot and in this generation.
    pub fn restore_met(&mut self, nodes: impl IntoIterator<Item = NodeId>) {
        for node in nodes {
            self.peer(node).met = true;
        }
    }

    pub(super) fn set_unfencing(&mut self, is_under_way: bool) {
        let was_under_way = std::mem::replace(&mut self.is_unfencing, is_under_way);
        if was_under_way && !is_under_way {
            for node in self.peers.keys().copied().collect::<Vec<_>>() {
                self.end_session(node);
                self.peer(node).met = false;
            }
        }
    }

    pub(super) fn condemn(&mut self, node: NodeId, condemned: bool) {
        if condemned {
            self.condemned.insert(node);
            self.end_session(node);
        } else {
            self.condemned.remove(&node);
        }
    }

    /// Sends a handshake message to every other cluster member.
    pub(super) fn greet_all(&mut self, out: &mut Vec<Effect>) {
        let me = self.config.node;
        let members: Vec<NodeId> = self.view.members.keys().copied().collect();
        for node in members.into_iter().filter(|node| *node != me) {
            self.greet(node, None, out);
        }
    }

    /// Lets the next tick repeat the handshake message to a peer, which could not be delivered before.
    pub(super) fn forget_greeting(&mut self, node: NodeId) {
        if let Some(peer) = self.peers.get_mut(&node) {
            peer.greeted = None;
        }
    }

    /// Resends the handshake message to members that have no session or an outdated message.
    pub(super) fn greet_again(&mut self, out: &mut Vec<Effect>) {
        let (me, now) = (self.config.node, self.now);
        let interval_ms = self.spread_ms(GREETING_INTERVAL_MS);
        let is_superseded = self.superseded_by().is_some();
        let members: Vec<NodeId> = self.view.members.keys().copied().collect();
        for node in members.into_iter().filter(|node| *node != me) {
            let peer = self.peer(node);
            let due = peer.greeted.is_none_or(|at| now.since(at) >= interval_ms);
            if (!peer.is_usable() && due) || peer.told_superseded != is_superseded {
                let heard = peer.heard.as_ref().map(|(token, _)| *token);
                self.greet(node, heard, out);
            }
        }
        self.greet_while_stuck(interval_ms, out);
    }

    fn greet(&mut self, to: NodeId, echo: Option<SessionToken>, out: &mut Vec<Effect>) {
        if self.condemned.contains(&to) || self.is_replacing() {
            // Send no handshake to a node that is being fenced, or while the local log is being
            // replaced. In the latter case, neither the old nor the new log can be announced.
            return;
        }
        let (last_term, last_index) = self.last_entry();
        let greeting = Greeting {
            lineage: self.own.lineage.clone(),
            blank: self.blank,
            untouched: self.is_untouched(),
            store: self.store,
            admin_epoch: self.rank(),
            epoch: self.version.1,
            writes: self.own.writes,
            has_session: echo.is_some() && self.peer(to).theirs == echo,
            view: self.view.number,
            offer: self.config.offer,
            is_voter: self.voters().contains(&self.config.node),
            is_stuck: !self.has_voter_majority(),
            last_term,
            last_index,
            is_superseded: self.superseded_by().is_some(),
            applied: Some(self.applied),
        };
        self.peer(to).told_superseded = greeting.is_superseded;
        let packet = Packet {
            from: Some(self.my_token(to)),
            to: echo,
            body: Some(Body::Greeting(greeting)),
            lineage: 0,
        };
        let now = self.now;
        self.peer(to).greeted = Some(now);
        out.push(Effect::Send { to, bytes: packet.encode_to_vec(), snapshot: false });
    }

    /// Sends a packet if there is a session with the peer. The caller must repeat it.
    pub(super) fn send_in_session(&mut self, to: NodeId, body: Body, out: &mut Vec<Effect>) {
        let from = Some(self.my_token(to));
        let peer = self.peer(to);
        if peer.is_usable() {
            let packet = Packet { from, to: peer.theirs, body: Some(body), lineage: peer.lineage };
            out.push(Effect::Send { to, bytes: packet.encode_to_vec(), snapshot: false });
        }
    }

    /// Wraps a raft message in a packet. Returns `None` if there is no usable session with the
    /// peer.
    pub(super) fn wrap_raft_message(
        &mut self,
        to: NodeId,
        message: &eraftpb::Message,
    ) -> Option<Vec<u8>> {
        let from = self.my_token(to);
        let peer = self.peers.get(&to)?;
        let theirs = peer.theirs?;
        if self.known_leader() != Some(to) && self.is_foreign_store(to) {
            // Send nothing to a peer that has lost its copy of the log, because raft still tracks
            // the progress of the old copy. A leader has a copy, even if it had none at the handshake.
            return None;
        }
        let packet = Packet {
            from: Some(from),
            to: Some(theirs),
            body: Some(Body::Raft(message.encode_to_vec())),
            lineage: peer.lineage,
        };
        Some(packet.encode_to_vec())
    }

    /// Returns `true` if `node` has lost the copy of the log that it had when it was added, for
    /// example in a disk wipe, and has no data yet.
    pub(super) fn is_foreign_store(&self, node: NodeId) -> bool {
        let greeting = self.peers.get(&node).and_then(Replica::greeting);
        greeting.is_some_and(|greeting| {
            greeting.blank && self.own.stores.get(&node.0) != Some(&greeting.store)
        })
    }

    /// Returns `true` if a node is present and has a copy of the log that is not superseded.
    pub(super) fn can_vote(&self, node: NodeId) -> bool {
        let greeting = self.peers.get(&node).and_then(Replica::greeting);
        self.is_present(node)
            && !self.is_foreign_store(node)
            && greeting.is_none_or(|greeting| !greeting.is_superseded)
    }

    /// Returns `true` if another member has announced that its log was given up.
    pub fn has_superseded_peer(&self) -> bool {
        let present = self.peers.iter().filter(|(node, _)| self.is_present(**node));
        present.filter_map(|(_, peer)| peer.greeting()).any(|greeting| greeting.is_superseded)
    }

    /// Processes a packet from a peer.
    pub(super) fn receive(&mut self, from: NodeId, bytes: &[u8], out: &mut Vec<Effect>) {
        let is_peer = from != self.config.node && self.is_present(from);
        if !is_peer || self.condemned.contains(&from) || self.is_replacing() {
            // Ignore the packet if the sender is not a cluster member or is being fenced, or if the
            // local log is being replaced.
            return;
        }
        let packet = Some(bytes).filter(|bytes| bytes.len() <= PACKET_BYTES_MAX);
        let packet = packet.and_then(|bytes| Packet::decode(bytes).ok());
        let Some(Packet { from: Some(token), to, body: Some(body), lineage }) = packet else {
            out.push(Effect::Warn(LogWarning::UndecodablePacket { from, bytes: bytes.len() }));
            return;
        };
        match body {
            Body::Greeting(greeting) => self.greeted(from, token, to, greeting, out),
            Body::Raft(message) => {
                if self.check_session(from, token, to, lineage, out) {
                    self.step_raft(from, &message, out);
                }
            }
            Body::Inquiry(inquiry) => {
                if self.check_session(from, token, to, lineage, out) {
                    self.on_inquiry(from, inquiry, out);
                }
            }
            Body::Grant(grant) => {
                if self.check_session(from, token, to, lineage, out) {
                    self.on_grant(from, grant);
                }
            }
        }
    }

    /// Returns `true` if a packet belongs to the current session. Otherwise, sends a handshake
    /// message to start a new session.
    fn check_session(
        &mut self,
        from: NodeId,
        token: SessionToken,
        to: Option<SessionToken>,
        lineage: u64,
        out: &mut Vec<Effect>,
    ) -> bool {
        let mine = self.my_token(from);
        let now = self.now;
        let peer = self.peer(from);
        if peer.theirs == Some(token) && to == Some(mine) {
            if peer.lineage == lineage {
                return true;
            }
            // Only one end has had a greeting since a new generation began, so ask for a new handshake.
            peer.theirs = None;
        }
        if peer.greeted.is_none_or(|at| now.since(at) >= STALE_REPLY_INTERVAL_MS) {
            self.greet(from, Some(token), out);
        }
        false
    }

    fn greeted(
        &mut self,
        from: NodeId,
        token: SessionToken,
        echo: Option<SessionToken>,
        greeting: Greeting,
        out: &mut Vec<Effect>,
    ) {
        let mine = self.my_token(from);
        if echo != Some(mine) {
            // The message does not echo this node's session token, so it may be stale. Reply with
            // the token for the peer to echo.
            self.greet(from, Some(token), out);
            return;
        }
        let peer = self.peer(from);
        let old = peer.heard.replace((token, greeting.clone()));
        let is_new = old.is_none_or(|(old, _)| old != token);
        // The handshake replaces what was known about the peer, because its log may have changed.
        if let Some(known) = self.promoted_elsewhere.get_mut(&from) {
            *known = lineage::promoted_at(&greeting.lineage);
        }
        let waits_too = greeting.blank && greeting.lineage != self.own.lineage;
        self.successor.take_if(|successor| successor.node == from && !waits_too);
        if self.own.lineage.is_empty() || greeting.lineage.is_empty() {
            self.meet_empty(from, token, &greeting, out);
            if is_new && !self.peer(from).is_usable() {
                self.greet(from, Some(token), out);
            }
            return;
        }
        self.compare_logs(from, token, is_new, greeting, out);
    }

    /// Starts a session with a peer, keeps the peer out or gives way to it, depending on how its
    /// log relates to the local one. `is_new` is `true` for the first greeting with this `token`.
    fn compare_logs(
        &mut self,
        from: NodeId,
        token: SessionToken,
        is_new: bool,
        greeting: Greeting,
        out: &mut Vec<Effect>,
    ) {
        while self.commit_forgotten_generation(&greeting.lineage, out) {}
        match lineage::relate(&self.own.lineage, &greeting.lineage) {
            Relation::Behind | Relation::Diverged { .. } if self.must_await_leader(&greeting) => {
                self.peer(from).theirs = None;
                self.note_promotion(from, lineage::promoted_at(&greeting.lineage));
                self.greet_if(is_new, from, token, out);
            }
            // A sole voter's generation never had other voters before, so this disk has missed the
            // promotion of the peer.
            Relation::Equal
                if greeting.is_voter
                    && self.is_sole_voter()
                    && self.pending_voter_changes().is_empty() =>
            {
                self.give_way(greeting.lineage, from, ResetReason::RolledBack, out);
            }
            Relation::Equal => {
                // A node that has missed a change of the voters may not know that it is stuck, too.
                let must_answer =
                    !greeting.has_session || (greeting.is_stuck && self.has_voter_quorum());
                self.establish(from, token, must_answer, out);
            }
            Relation::Behind if greeting.blank && !self.blank => {
                // Keep the local log for now. The peer knows a newer history of the log but has
                // none of its data, so wait for a node that does.
                self.greet_if(is_new, from, token, out);
            }
            Relation::Behind => {
                let reason = self.given_up_by(&greeting).unwrap_or(ResetReason::Stale);
                self.give_way(greeting.lineage, from, reason, out);
            }
            Relation::Ahead => {
                self.peer(from).theirs = None;
                self.greet_if(is_new, from, token, out);
            }
            Relation::Diverged { fork } => {
                self.peer(from).theirs = None;
                // A former log may be better than the peer's, and is compared when it is back.
                if self.former.is_none() && self.loses(from, &greeting, fork) {
                    let reason = if self.is_untouched() {
                        ResetReason::CreationIncomplete
                    } else {
                        self.given_up_by(&greeting).unwrap_or(ResetReason::Diverged)
                    };
                    self.give_way(greeting.lineage, from, reason, out);
                } else {
                    self.greet_if(is_new, from, token, out);
                }
            }
        }
    }

    /// Commits the entry that starts the next generation in the peer's log history `theirs`, if
    /// this node has it and belongs to that generation. Returns `true` if it was applied.
    ///
    /// The peer may have learned of the commit first, or a restart may have lost it here. Otherwise
    /// this node would discard its log as outdated, and the cluster would lose a voter that it needs.
    fn commit_forgotten_generation(&mut self, theirs: &[Ancestor], out: &mut Vec<Effect>) -> bool {
        let (known, me) = (self.own.lineage.len(), self.config.node.0);
        let mine = theirs.starts_with(&self.own.lineage).then(|| theirs.get(known)).flatten();
        let includes_me = |next: &&Ancestor| next.by == me || !next.witnesses.is_empty();
        let Some(next) = mine.filter(includes_me).filter(|_| !self.blank) else { return false };
        let Some(raw) = self.phase.raw_mut() else { return false };
        let made_it = |entry: &&eraftpb::Entry| {
            let context = Context::decode(entry.context.as_slice()).unwrap_or_default();
            context.ancestor.is_some_and(|ancestor| {
                (ancestor.generation, ancestor.by, ancestor.salt)
                    == (next.generation, next.by, next.salt)
            })
        };
        let found = raw.store().after(self.applied).find(made_it).map(|entry| entry.index);
        if let Some(index) = found {
            tracing::info!(
                "another node confirms that configuration replication has continued with fewer \
                 nodes"
            );
            raw.raft.raft_log.commit_to(index);
            self.pump(out);
        }
        self.own.lineage.len() > known
    }

    fn greet_if(&mut self, new: bool, to: NodeId, token: SessionToken, out: &mut Vec<Effect>) {
        if new {
            self.greet(to, Some(token), out);
        }
    }

    /// Completes the handshake with a peer whose log has the same history of forced voter changes.
    fn establish(
        &mut self,
        from: NodeId,
        token: SessionToken,
        must_answer: bool,
        out: &mut Vec<Effect>,
    ) {
        let digest = lineage::digest(&self.own.lineage);
        let peer = self.peer(from);
        peer.met = true;
        peer.lineage = digest;
        if peer.theirs == Some(token) {
            if must_answer {
                // Resend this node's handshake response. The peer still asks for one, so the
                // previous response was lost.
                self.greet(from, Some(token), out);
            }
            return;
        }
        let reborn = peer.theirs.is_some_and(|old| old.incarnation != token.incarnation);
        peer.theirs = Some(token);
        self.revoke_grant(from);
        if let Some(raw) = self.phase.raw_mut() {
            // Tell raft that any messages sent in an earlier session are lost.
            raw.report_unreachable(u64::from(from.0));
        }
        if self.snapshots_sent.contains_key(&from) {
            self.report_snapshot(from, false);
        }
        if reborn && self.known_leader() == Some(from) {
            self.forget_leader();
        }
        self.greet(from, Some(token), out);
    }

    /// Handles a handshake message when this node, the sender or both have no log.
    fn meet_empty(
        &mut self,
        from: NodeId,
        token: SessionToken,
        greeting: &Greeting,
        out: &mut Vec<Effect>,
    ) {
        self.peer(from).theirs = None;
        if greeting.lineage.is_empty() {
            return; // Births and stillbirths are looked at after every event.
        }
        let me = self.config.node;
        let first = greeting.lineage.first();
        let witnessed = first.and_then(|a| a.witnesses.get(&me.0));
        if greeting.lineage.len() == 1 && witnessed == Some(&self.config.incarnation.0) {
            // Create the same log as the peer, which recorded this run of the daemon as one of the
            // log's founders. This is safe, because this run has not voted or acknowledged anything
            // yet.
            let witnesses = first.map(|a| a.witnesses.clone()).unwrap_or_default();
            self.create_log(witnesses, out);
        } else if !greeting.untouched && !greeting.blank {
            tracing::debug!(%from, incarnation = token.incarnation, "joining as a learner");
            tracing::info!(
                "this node has no configuration database yet, and copies it from the other nodes"
            );
            self.adopt(greeting.lineage.clone(), out);
        }
    }

    /// Validates a raft message and passes it to raft.
    pub(super) fn step_raft(&mut self, from: NodeId, bytes: &[u8], out: &mut Vec<Effect>) {
        use eraftpb::MessageType as Kind;
        let message = eraftpb::Message::decode(bytes).ok().filter(screening::is_well_formed);
        let Some(mut message) = message
            .filter(|m| node_id(m.from) == Some(from) && node_id(m.to) == Some(self.config.node))
        else {
            out.push(Effect::Warn(LogWarning::DamagedMessage { from }));
            return;
        };
        let kind = message.get_msg_type();
        // The other voters have a leader without this one.
        self.successor.take_if(|_| kind == Kind::MsgHeartbeat);
        // A log that was given up must not help other voters to a majority.
        if self.superseded_by().is_some() {
            return;
        }
        self.heard.insert(from, self.now);
        let is_vote = matches!(kind, Kind::MsgRequestVote | Kind::MsgRequestPreVote);
        if is_vote && self.known_leader() == Some(from) {
            // A node that requests votes is no longer the leader.
            self.forget_leader();
        }
        let last = self.last_index();
        let (own_index, blank) = (self.applied, self.blank);
        // A leader announces no commit beyond what this node has acknowledged.
        if kind == Kind::MsgHeartbeat
            && message.commit > last
            && !blank
            && message.term >= self.authority().1.0
        {
            return self.give_way(self.own.lineage.clone(), from, ResetReason::RolledBack, out);
        }
        if kind == Kind::MsgTimeoutNow && !self.in_flight.is_empty() {
            self.deferred_timeout_now = Some(message);
            return;
        }
        let Some(raw) = self.phase.raw_mut() else { return };
        if kind == Kind::MsgHeartbeat && raw.raft.raft_log.last_term() != message.term {
            // A restored disk may have other entries than this node has acknowledged. Only an entry
            // of the leader's term proves that the logs agree.
            message.commit = message.commit.min(raw.raft.raft_log.committed);
        }
        let plausible = match kind {
            Kind::MsgRequestVote | Kind::MsgRequestPreVote => !blank,
            Kind::MsgAppend => !(blank && message.index == 0),
            Kind::MsgSnapshot => is_for_me(&message, self.config.node, blank),
            // Do not campaign if this node has applied a snapshot but has not reported that to raft
            // yet.
            Kind::MsgTimeoutNow => !blank && own_index <= raw.raft.raft_log.applied(),
            Kind::MsgPropose
            | Kind::MsgTransferLeader
            | Kind::MsgReadIndex
            | Kind::MsgReadIndexResp => false,
            _ => true,
        };
        if !plausible || screening::is_beyond_log(&message, raw.raft.term, last) {
            tracing::debug!(node = %from, ?kind, blank, "ignored a replication message that does not apply in this state");
            return;
        }
        if let Err(error) = raw.step(message) {
            tracing::debug!(node = %from, ?kind, %error, "raft refused a message");
        }
    }

    /// Returns the version of the CIB that a peer had before the log existed. The outer `None`
    /// means that no handshake message has arrived from the peer yet.
    pub fn offer_of(&self, node: NodeId) -> Option<Option<Offer>> {
        let greeting = self.peers.get(&node).and_then(Replica::greeting);
        greeting.map(|greeting| greeting.offer)
    }
}

/// Returns `true` if a snapshot is readable and lists this node. A node that has no log data yet
/// (`blank`) must be listed as a learner.
fn is_for_me(message: &eraftpb::Message, me: NodeId, blank: bool) -> bool {
    let me = u64::from(me.0);
    let Some(snapshot) = &message.snapshot else { return false };
    let metadata = snapshot.metadata.clone().unwrap_or_default();
    let conf = metadata.conf_state.unwrap_or_default();
    let is_voter = conf.voters.contains(&me) || conf.voters_outgoing.contains(&me);
    let readable = <convert::SnapshotBody as prost::Message>::decode(snapshot.data.as_slice());
    let has_own = readable.is_ok_and(|body| body.own.is_some_and(|own| !own.lineage.is_empty()));
    has_own && (conf.learners.contains(&me) || (is_voter && !blank))
}
