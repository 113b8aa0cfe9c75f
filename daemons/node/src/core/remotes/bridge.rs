//! Keeps the watchdogs of remote nodes fed while no router does.
//!
//! Members *bridge* that time: they visit each remote node that has a watchdog and is not being
//! fenced, and grant a lease that counts from the previous visit. With a majority, every member visits
//! the nodes whose router is missing or is being fenced. A half has no DC, and in a pair it may not even
//! grant leases on its own connections, so its members with the newest log visit all nodes.
//!
//! # The safety argument
//!
//! A node bridges only if no fencer can count the remote node as off without it. A fencer waits for a
//! whole lease and the watchdog's timeout, and each other node is in one of three positions:
//!
//! - It is a member. The fencer asks it for the time of its last grant, and counts only the time from
//!   that grant until the query. The wait begins again when a member is lost or restarts its daemon.
//! - It has no quorum, and grants nothing. The wait begins no earlier than the fencer's quorum.
//! - It is in the other half, which may have quorum, too. Every remote node counts as connected on
//!   every member of a half, until the other half is confirmed off.
//!
//! So a node does not bridge in these cases:
//!
//! - A member, or a voter of the other half, runs an earlier version.
//! - The log has no record of this boot. The DC does not ask such a member.
//! - The other half may have continued without this node long ago. See [`super::lease_bridge`].
//! - Half of the voters are lost, and a device cuts nodes off from their storage. This node would keep
//!   running after its fencing, and would not know of it.
//! - It is the only member, and an absent node may have continued with another copy of the log.

use std::collections::BTreeMap;

use crmd::core::Now;
use crmd::core::entry::{Entry, NodeRecord};
use crmd::core::interface::Duty;
use model::{Incarnation, NodeId, NodeName};

use super::Remotes;
use super::interface::{Effect, Facts};
use super::lease_bridge::LeaseBridge;
use crate::core::message::{FeedQuery, RemoteMessage};
use crate::core::remote_io::{Errand, RemoteOutput};
use crate::core::store;

/// The time limit of a visit. A later stamp would be worth little.
const VISIT_MS: u64 = 3_000;

/// The level of the first version whose fencer allows for visits.
const VISITS_LEVEL: u32 = 4;

impl Remotes {
    /// Returns `true` if this node extends leases by visits.
    pub(in crate::core) fn bridges_leases(&self, facts: &Facts<'_>) -> bool {
        !self.bridged_nodes(facts).is_empty()
    }

    /// Returns the records of the remote nodes whose leases this node extends by visits.
    fn bridged_nodes(&self, facts: &Facts<'_>) -> Vec<NodeRecord> {
        let is_unfed = |record: &&NodeRecord| {
            is_guarded(record)
                && record.name.as_ref().is_some_and(|name| !facts.is_target(name))
                && (facts.lost_voters.is_some() || !facts.has_granting_router(record))
        };
        let applied = facts.store.records().values();
        let current = applied.filter(|record| !self.unapplied_guards.contains_key(&record.node));
        let unfed: Vec<_> =
            current.chain(self.unapplied_guards.values()).filter(is_unfed).collect();
        if unfed.is_empty() || !self.may_bridge(facts) {
            return Vec::new();
        }
        unfed.into_iter().cloned().collect()
    }

    /// Returns `true` if every fencer waits for the leases of this node's visits.
    fn may_bridge(&self, facts: &Facts<'_>) -> bool {
        let (me, members) = (facts.settings.me, &facts.view.members);
        let is_awaited = if facts.lost_voters.is_some() {
            // The coordinator may lack the right, as after a reboot. An older log may lack a device.
            let could_coordinate =
                facts.consensus.has_newest_log() && !facts.controller.is_arbitrator(me);
            self.bridge.is_open()
                && (facts.duty == Duty::Coordinator || could_coordinate)
                && facts.awaits_lost_voter
                && !facts.policy.unfencing
        } else {
            self.bridge.is_ready()
                && facts.view.quorate
                && (members.len() > 1 || facts.is_undisputed_sole_voter())
                && facts.consensus.has_voter_majority()
                && facts.policy.fencing
                && !facts.controller.is_arbitrator(me)
        };
        let mut all = facts.lost_voters.iter().flatten().chain(members.keys());
        is_awaited && facts.may_visit(me) && all.all(|node| facts.allows_for_visits(*node))
    }

    /// Returns `true` if the next daemon of this boot may take over the right to bridge in a half.
    ///
    /// That daemon may not know the versions of the lost voters, or that the last entries are
    /// committed. So it gets no right while either would forbid this daemon to bridge.
    pub(in crate::core) fn may_pass_on_bridge(&self, facts: &Facts<'_>) -> bool {
        self.bridge.is_awaited()
            && !facts.is_leaving
            && facts.policy.fencing
            && !facts.policy.unfencing
            && facts.consensus.voters().into_iter().all(|node| facts.allows_for_visits(node))
    }

    /// Takes over the right that the previous daemon has passed on.
    pub(in crate::core) fn inherit_bridge(&mut self) {
        self.bridge = LeaseBridge::inherited();
    }

    /// Updates this node's right to bridge.
    pub(super) fn update_bridge(&mut self, facts: &Facts<'_>) {
        self.bridge.note_view(facts.view);
        let was_open = self.bridge.is_open();
        let is_followed = |leader: NodeId| {
            facts.view.members.contains_key(&leader) && facts.roster().shares_log(leader)
        };
        if let Some(missing) = facts.lost_voters.clone() {
            let voters = facts.consensus.voters();
            let is_in_pair = voters.len() == 2 && voters.contains(&facts.settings.me);
            self.bridge.note_loss(missing, is_in_pair, || facts.is_recorded_active());
        } else if !self.bridge.is_ready()
            && facts.leadership.leader.is_some_and(is_followed)
            && facts.consensus.has_voter_majority()
            && facts.consensus.voters().contains(&facts.settings.me)
        {
            self.bridge.note_leader();
        }
        if !self.bridge.is_open() || facts.lost_voters.is_none() {
            self.unapplied_guards.clear();
        } else if !was_open {
            self.unapplied_guards = facts.unapplied_guards();
        }
    }

    /// Visits the remote nodes whose leases this node extends, if that is due.
    pub(super) fn bridge_leases(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let Some(mut stamps) = self.feeds.take_visits(now.monotonic) else { return };
        for record in self.bridged_nodes(facts) {
            let Some(name) = &record.name else { continue };
            let Some(endpoint) = facts.endpoint_of(now, name) else { continue };
            let grant = stamps.remove(name).filter(|stamp| stamp.boot == record.boot);
            if grant.is_some() {
                self.feeds.note_grant(now.monotonic, name.clone());
            }
            let errand = Errand::Lease(name.clone());
            let visit = RemoteOutput::Visit { errand, endpoint, grant, limit_ms: VISIT_MS };
            out.push(Effect::Remote(visit));
        }
    }

    /// Asks the other members for their last grants, while the fencer may wait for a watchdog.
    pub(super) fn query_feeds(&mut self, now: Now, facts: &Facts<'_>, out: &mut Vec<Effect>) {
        let mut guarded = facts.fencer.guarded_remotes().values();
        if !guarded.any(|one| facts.awaits_end_of(&one.name))
            || !self.feeds.take_query(now.monotonic)
        {
            return;
        }
        let query = FeedQuery { by: facts.settings.incarnation, at: now.monotonic };
        for member in facts.other_visitors() {
            match facts.knows_visits(member) {
                true => facts.send_remote_message(member, RemoteMessage::FeedsWanted(query), out),
                false => out.push(Effect::Ping(member)),
            }
        }
    }

    /// Records the response of the daemon `by` of a member.
    pub(super) fn note_feeds(
        &mut self,
        now: Now,
        facts: &Facts<'_>,
        (member, by): (NodeId, Incarnation),
        query: FeedQuery,
        ages_ms: BTreeMap<NodeName, u64>,
    ) {
        // A new daemon knows nothing of earlier grants. The fencer allows for them once the view has it.
        let is_known = facts.view.members.get(&member).is_some_and(|one| one.incarnation == by);
        if is_known && query.by == facts.settings.incarnation {
            self.feeds.note_response(now.monotonic, member, query.at, ages_ms);
        }
    }

    /// Takes the response to a ping as that to a query, if the member's version makes no visits.
    pub(super) fn note_version(&mut self, now: Now, facts: &Facts<'_>, member: NodeId) {
        if !facts.knows_visits(member) {
            self.feeds.note_response(now.monotonic, member, now.monotonic, BTreeMap::new());
        }
    }
}

/// Returns `true` if a watchdog resets the running host of `record` when its lease ends.
fn is_guarded(record: &NodeRecord) -> bool {
    record.watchdog.is_some() && record.may_run()
}

impl Facts<'_> {
    /// Returns the records of guarded hosts that this node has stored and not applied.
    ///
    /// A half cannot learn whether they are committed, and need not: a fencer waits for the lease of
    /// a visit, whichever record has caused that visit.
    fn unapplied_guards(&self) -> BTreeMap<NodeId, NodeRecord> {
        let mut records = BTreeMap::new();
        for data in self.consensus.unapplied() {
            if let Ok(Entry::Node(record)) = store::decode(data) {
                records.insert(record.node, record);
            }
        }
        records.retain(|_, record| is_guarded(record));
        records
    }

    /// Returns `true` if a member of this half, or of the other one, may extend leases.
    pub(super) fn may_be_bridged(&self) -> bool {
        let is_half = 2 * self.view.members.len() <= self.settings.nodelist.len();
        self.lost_voters.is_some()
            || (is_half && self.view.quorate && !self.consensus.has_voter_majority())
    }

    /// Returns `true` if any member is fencing the node `name`.
    fn is_target(&self, name: &NodeName) -> bool {
        self.fencer.targets().any(|one| one.name == name.as_str())
    }

    /// Returns `true` if a remote node is connected, and its router is not being fenced. Such a router
    /// would grant no lease.
    fn has_granting_router(&self, record: &NodeRecord) -> bool {
        let is_fenced = |router: NodeId| self.fencer.targets().any(|one| one.node == Some(router));
        self.controller.remote_boots().any(|connected| connected == (record.node, record.boot))
            && !self.controller.router(record.node).is_some_and(is_fenced)
    }

    /// Returns `true` if this node's fencer may be waiting for the watchdog of the node `name`.
    pub(super) fn awaits_end_of(&self, name: &NodeName) -> bool {
        self.fencer.is_coordinating() && self.is_target(name)
    }

    /// Returns the other members that a fencer must ask for their grants.
    pub(super) fn other_visitors(&self) -> Vec<NodeId> {
        let members = self.view.members.keys().copied();
        members.filter(|node| *node != self.settings.me && !self.is_unrecorded(*node)).collect()
    }

    /// Returns `true` if no copy of the log has a record of a member's current boot. Only the DC knows
    /// that, because the log of any other node may lag behind that of the member.
    fn is_unrecorded(&self, node: NodeId) -> bool {
        let is_its_record = |data: &[u8]| matches!(store::decode(data), Ok(Entry::Node(record)) if record.node == node);
        self.duty == Duty::Dc
            && !self.may_visit(node)
            && !self.consensus.unapplied().any(is_its_record)
    }

    /// Returns `true` if the log has a record of a member's current boot.
    fn may_visit(&self, node: NodeId) -> bool {
        self.store.records().get(&node).is_some_and(|record| self.view.has_boot(node, record.boot))
    }

    /// Returns `true` if a node's fencer waits for the leases of visits. The log tells that for a node
    /// that has never responded to this daemon.
    fn allows_for_visits(&self, node: NodeId) -> bool {
        self.knows_visits(node)
            || (self.peer_reports.get(node).is_none() && self.store.feature_level() >= VISITS_LEVEL)
    }

    /// Returns `true` if this node is the DC and the only voter, and no absent node can continue
    /// before this one has ended. An absent node of a pair can have quorum, so its version counts.
    fn is_undisputed_sole_voter(&self) -> bool {
        let records = self.store.records();
        let is_settled = |node: &NodeId| {
            self.allows_for_visits(*node) && !records.get(node).is_some_and(|one| one.doubted)
        };
        self.duty == Duty::Dc
            && self.consensus.is_sole_voter()
            && !self.consensus.is_unlicensed()
            && !self.policy.unfencing
            // The DC records its doubts before it records itself as active.
            && records.get(&self.settings.me).is_some_and(NodeRecord::may_run)
            && self.settings.nodelist.keys().all(is_settled)
    }

    /// Returns `true` if the log has this node's boot as active, and no stored entry ends that.
    fn is_recorded_active(&self) -> bool {
        let me = self.settings.me;
        let is_active = |record: &NodeRecord| record.boot == self.settings.boot && record.may_run();
        let ends_record = |data: &[u8]| {
            matches!(store::decode(data), Ok(Entry::Node(record))
                if record.node == me && !is_active(&record))
        };
        self.store.records().get(&me).is_some_and(is_active)
            && !self.consensus.unapplied().any(ends_record)
    }
}
