//! Decides whether an absent node is off, by the rules of [`membership::core::rules`].
//!
//! A node's record says what the log knew when it was last written. While all members were away, the
//! node may have been made to continue without them. The first DC after that therefore marks the
//! record as doubted, before it records any member. The doubt ends when the node joins, is confirmed
//! off, or reports that it has never continued.

use std::collections::BTreeSet;

use crmd::core::Now;
use crmd::core::entry::{Entry, NodeRecord, RecordState};
use crmd::core::interface::Duty;
use membership::core::rules::{Continuity, Evidence, Fate, Recorded};
use membership::raft;
use model::{BootId, Member, NodeId, ResourceId, View};

use super::node_core::NodeCore;
use super::peer_reports::PeerReport;
use super::state::Pending;
use super::store;

/// The time that the pcsd of an absent node gets before the node is cut off from the storage again,
/// or is fenced by nodes that have booted without it.
pub(super) const PCSD_WAIT_MS: u64 = 5_000;

/// The lifetime of a report that the cluster is in service on an absent node. It outlasts a failed
/// request, and an election or a restart of the daemon there.
pub(super) const IN_SERVICE_MS: u64 = 15_000;

impl NodeCore {
    /// Returns whether an absent node is off.
    pub(super) fn fate(&self, node: NodeId) -> Fate {
        let record = self.store.records().get(&node);
        Evidence {
            has_proof: self.fencing_proof(node).is_some(),
            is_arbitrator: self.controller.is_arbitrator(node),
            recorded: record.map_or(Recorded::MayRun, |record| self.recorded(record)),
            is_doubted: record.is_some_and(|record| self.is_doubted(record)),
        }
        .fate()
    }

    /// Returns `true` if this node has seen a later boot or daemon than the record names.
    pub(super) fn has_returned(&self, record: &NodeRecord) -> bool {
        let daemons = record.incarnation.zip(self.sightings.incarnation(record.node));
        record.boot != self.controller.boot_to_fence(record.node)
            || daemons.is_some_and(|(left, seen)| seen > left)
    }

    fn recorded(&self, record: &NodeRecord) -> Recorded {
        match record.state {
            RecordState::Active | RecordState::Condemned => Recorded::MayRun,
            // A node that starts alone may have missed the return of its peer.
            RecordState::Clean if !self.has_returned(record) && !self.starts_alone() => {
                Recorded::Left
            }
            RecordState::Clean | RecordState::Fenced => Recorded::Empty,
        }
    }

    pub(super) fn shares_log(&self, node: NodeId) -> bool {
        self.roster().shares_log(node)
    }

    fn continuity(&self, member: &Member) -> Continuity {
        let record = self.store.records().get(&member.id).filter(|one| one.boot == member.boot);
        match record.filter(|_| self.shares_log(member.id)) {
            Some(record) if record.may_run() => Continuity::Active,
            Some(record) if record.incarnation == Some(member.incarnation) => Continuity::Leaving,
            Some(_) | None => Continuity::Interrupted,
        }
    }

    pub(super) fn starts_without_log(&self) -> bool {
        self.policy.ignores_quorum && !self.view.quorate
    }

    pub(super) fn trusts_records(&self) -> bool {
        // If quorum is ignored, another member may have seen unrecorded starts. An arbitrator is
        // never active, so it relies on the members that have seen what it has seen.
        let counts = |member: &&Member| {
            member.id == self.settings.me
                || !self.policy.ignores_quorum
                || (self.is_arbitrator() && self.sightings.is_companion(member.id))
        };
        let mut members = self.view.members.values().filter(counts);
        members.any(|member| self.continuity(member).trusts_records(self.starts_without_log()))
    }

    /// Returns `true` if an absent node may have fenced a member, and still relies on that.
    ///
    /// If quorum is ignored, that node serves as soon as it has fenced the others, too. A storage
    /// device ends no boot, so the others may be given up without knowing, and undo their fencing
    /// when they unfence the member.
    fn may_be_taken_for_off(&self, member: &Member) -> bool {
        let record = self.store.records().get(&member.id).filter(|one| one.boot == member.boot);
        let is_back = match record {
            None => self.policy.ignores_quorum || self.policy.unfencing,
            Some(one) => {
                self.policy.unfencing
                    && !one.may_run()
                    && !one.stays
                    && one.incarnation != Some(member.incarnation)
            }
        };
        is_back
            && self.policy.fencing
            && self.policy.has_fence_device
            && !self.settings.arbitrators.contains(&member.id)
    }

    /// Returns `true` if a node must report or be fenced, whatever its record says.
    ///
    /// A watchdog does not end a node that has quorum, so only a device can resolve a doubt. A member
    /// can report instead, and a partition without quorum waits for the operator anyway.
    pub(super) fn is_doubted(&self, record: &NodeRecord) -> bool {
        let can_resolve = self.policy.has_fence_device
            || self.view.members.contains_key(&record.node)
            || self.starts_without_log();
        can_resolve && self.may_be_outdated(record)
    }

    /// Returns `true` if `startup-fencing=false` has turned the doubt off.
    pub(super) fn trusts_missing_nodes(&self) -> bool {
        !self.policy.startup_fencing
            && !self.policy.ignores_quorum
            && !self.going_alone.may_start_alone()
    }

    /// Returns `true` if a node may have started resources that its record does not show.
    pub(super) fn may_be_outdated(&self, record: &NodeRecord) -> bool {
        let (node, policy) = (record.node, &self.policy);
        let is_member = self.view.members.contains_key(&node);
        let may_have_served = !is_member
            && ((policy.ignores_quorum && self.has_returned(record))
                || self.view.members.values().any(|member| self.may_be_taken_for_off(member))
                || self.sightings.predates_unfencing(node)
                || self.was_unfenced_apart(record));
        if !record.doubted && !may_have_served && self.trusts_records() {
            return false;
        }
        // Without the log, the doubt stays, and the controller waits for the report of each member.
        let is_cleared = !self.starts_without_log() && {
            let was_never_started = record.state == RecordState::Clean && record.boot == BootId(0);
            // A node that has just given up its own log may still be stopping its resources.
            let is_back = self.shares_log(node)
                && (node == self.settings.me || self.consensus.has_session(node))
                && self.view.has_boot(node, record.boot);
            is_back
                || was_never_started
                || self.trusts_missing_nodes()
                || (self.sightings.never_continued(node)
                    && (!policy.ignores_quorum || self.sightings.is_only_suspected(node)))
        };
        !is_cleared
            && policy.fencing
            // This node raises no doubt about itself, but only its report ends a recorded one.
            && (node != self.settings.me || record.doubted)
            && self.settings.nodelist.contains_key(&node)
            && !self.controller.is_arbitrator(node)
            && self.fencing_proof(node).is_none()
    }

    /// Returns `true` if a node may run resources in a boot that the log does not know. The end of an
    /// earlier boot then proves nothing.
    pub(super) fn may_have_served_apart(&self, node: NodeId) -> bool {
        self.policy.ignores_quorum
            || self.store.records().get(&node).is_none_or(|record| self.is_doubted(record))
    }

    /// Voids the proofs that absent nodes are off, if the change from the `former` view could hide
    /// that one of them serves again.
    ///
    /// A fenced node can serve again only after it has fenced the members. That ends the boots that
    /// hold the proof, except that of an arbitrator. If quorum is ignored, a member can also be back
    /// before the last one is off.
    pub(super) fn void_unwitnessed_proofs(&mut self, now: Now, former: &View) {
        let (stayed, came): (Vec<&Member>, Vec<&Member>) =
            self.view.members.values().partition(|member| former.has_boot(member.id, member.boot));
        let has_witness = stayed.iter().any(|one| !self.settings.arbitrators.contains(&one.id));
        // A node without the configuration cannot rule out that quorum is ignored.
        let is_unsure = !self.consensus.has_copy() && !self.view.quorate;
        let has_booted = came.iter().any(|member| is_unsure || self.may_be_taken_for_off(member));
        let mut absent: BTreeSet<NodeId> = self.absent_nodes().into_iter().collect();
        absent.retain(|node| !self.settings.arbitrators.contains(node));
        if absent.is_empty() || !(has_booted || (self.is_arbitrator() && !has_witness)) {
            return;
        }
        if has_booted && self.trusts_records() && !former.members.is_empty() {
            // The absent nodes may be starting, too, or their pcsd may clear them.
            let limit_ms = if self.policy.ignores_quorum { u64::MAX } else { PCSD_WAIT_MS };
            self.await_absent_nodes(now, self.policy.dc_deadtime_ms.min(limit_ms));
            let records = self.store.records().values().filter(|record| !record.doubted);
            self.sightings.suspect(&absent, records.map(|record| record.node));
        }
        self.void_fencings(now, absent);
    }

    /// Voids the finished and the running fencings of `nodes`. A device may act long before its
    /// agent reports.
    fn void_fencings(&mut self, now: Now, nodes: BTreeSet<NodeId>) {
        self.notify_fencer(now, stonithd::core::Event::VoidProofs(nodes.clone()));
        self.notify_fencer(now, stonithd::core::Event::VoidRunning(nodes));
    }

    /// Returns the absent nodes that have ended.
    pub(super) fn ended_nodes(&self) -> Vec<NodeId> {
        self.absent_nodes().into_iter().filter(|node| self.fate(*node) == Fate::Ended).collect()
    }

    /// Holds back the fencings if a peer has voided the proof for one of the `ended` nodes, so that
    /// this partition would fence it again.
    ///
    /// That peer may have seen a later boot, or be that boot. The node can join only after its own
    /// partition has noticed its losses and agreed on a view, and each takes up to one token.
    pub(super) fn await_returning_nodes(&mut self, now: Now, ended: &[NodeId]) {
        let is_due = |node: &NodeId| match self.fate(*node) {
            Fate::Unknown => true,
            Fate::Empty => self.lost_voters().is_some_and(|lost| lost.contains(node)),
            Fate::Ended => false,
        };
        if ended.iter().any(is_due) {
            self.await_absent_nodes(now, 2 * self.settings.token_ms);
        }
    }

    /// Voids all that is known about the absent nodes, after an unfencing or a sign of their life.
    ///
    /// An absent node may have cut the members off and started their resources. Of two partitions that
    /// each fence the other after their own unfencings, only the later one keeps the storage.
    pub(super) fn doubt_absent_nodes(&mut self, now: Now) {
        let mut absent: BTreeSet<NodeId> = self.absent_nodes().into_iter().collect();
        absent.retain(|node| !self.controller.is_arbitrator(*node));
        if absent.is_empty() || !self.policy.fencing {
            return;
        }
        let records = self.store.records().values().filter(|one| absent.contains(&one.node));
        let trusted: Vec<NodeId> = records
            .filter(|record| !record.may_run() && !self.is_doubted(record))
            .map(|record| record.node)
            .collect();
        if !trusted.is_empty() {
            self.await_absent_nodes(now, self.policy.dc_deadtime_ms.min(PCSD_WAIT_MS));
        }
        self.sightings.suspect(&absent, trusted.into_iter());
        self.sightings.note_unfenced(&absent);
        self.void_fencings(now, absent);
        self.publish_unproven(now);
        self.record_doubts(now);
    }

    /// Voids the proofs that devices have given while another node was in doubt, once each doubted
    /// node has been off. That node may have switched their targets on again.
    ///
    /// Every member does this, because it may become the DC. If quorum is ignored or a device
    /// unfences, a node that has booted starts nothing before its partition has fenced this one.
    pub(super) fn void_early_proofs(&mut self, now: Now) {
        let applies = !self.policy.ignores_quorum && !self.policy.unfencing;
        // The proof may have arrived before a DC could record the doubt.
        let doubts_all = self.duty() == Duty::Dc && !self.trusts_records();
        let (mut doubted, mut fenced) = (BTreeSet::new(), BTreeSet::new());
        for node in self.absent_nodes().into_iter().filter(|_| applies) {
            let record = self.store.records().get(&node);
            let Some(record) = record.filter(|one| one.doubted || doubts_all) else { continue };
            if self.is_doubted(record) {
                doubted.insert(node);
            } else if !self.controller.is_arbitrator(node)
                && self.fencer.is_off_by_agents(&self.target(&self.name_of(node)))
            {
                fenced.insert(node);
                // A recovery command has repeated the fencings of the nodes that it gave up.
                if self.duty() == Duty::Dc && !self.is_promoted_without(node) {
                    self.fencings.repetitions.note_proof(node);
                }
            }
        }
        self.fencings.repetitions.update(&doubted, fenced);
        let early = if self.view.quorate {
            self.fencings.repetitions.take_early()
        } else {
            BTreeSet::new()
        };
        if !early.is_empty() {
            self.notify_fencer(now, stonithd::core::Event::VoidProofs(early));
            self.publish_unproven(now);
        }
    }

    /// Returns `true` if a doubted node must be fenced again, because its first proof was too early.
    pub fn repeats_fencing(&self, node: NodeId) -> bool {
        self.fencings.repetitions.is_due(node)
    }

    /// Returns `true` if the log must keep the doubt about a fenced node, so that a daemon without
    /// the proof fences it again, too.
    fn awaits_repetition(&self, node: NodeId) -> bool {
        (self.fencings.repetitions.is_early(node) || self.fencings.repetitions.is_due(node))
            && !self.view.members.contains_key(&node)
    }

    /// Returns `true` for a doubted node that has not been back since this log was promoted.
    pub(super) fn is_given_up(&self, node: NodeId) -> bool {
        self.is_promoted_without(node)
            && self.doubted_nodes().contains(&node)
            && self.is_recorded_empty(node)
    }

    fn is_promoted_without(&self, node: NodeId) -> bool {
        self.consensus.last_promotion() == self.consensus.generation().0
            && !self.consensus.voters().contains(&node)
    }

    fn is_recorded_empty(&self, node: NodeId) -> bool {
        self.store.records().get(&node).is_some_and(|record| !record.may_run())
    }

    /// Handles [`super::Input::NeverContinued`]. A lost node must be fenced anyway, and so must one
    /// that runs more than its record shows.
    pub(super) fn note_never_continued(&mut self, node: NodeId, left_running: &[ResourceId]) {
        let Some(record) = self.store.records().get(&node) else { return };
        let is_known = |id: &ResourceId| record.left_running.iter().any(|one| one.resource == *id);
        if !record.may_run() && left_running.iter().all(is_known) {
            self.sightings.note_never_continued(node);
        }
    }

    /// Handles [`super::Input::PromotedElsewhere`], and cancels the fencings that have not begun.
    pub(super) fn note_promotion(&mut self, now: Now, by: NodeId, promotion: u64) {
        self.notify_consensus(now, raft::Event::PromotedElsewhere { by, promotion });
        self.cancel_fencings_if_replaced(now);
    }

    /// Handles [`super::Input::InService`], and cancels the fencings that have not begun.
    pub(super) fn note_in_service(&mut self, now: Now, node: NodeId) {
        self.sightings.inquiry.note_in_service(node, now.monotonic + IN_SERVICE_MS);
        if self.has_precedence(node) {
            self.sightings.note_in_service(node, now.monotonic + IN_SERVICE_MS);
            self.cancel_fencings_if_replaced(now);
        }
    }

    /// Returns the time for which a view must last before this node fences the missing voters by
    /// itself. A node that starts alone lets the pcsd of its peer report first.
    pub(super) fn deadtime_ms(&self) -> u64 {
        let least_ms = if self.going_alone.may_start_alone() { PCSD_WAIT_MS } else { 0 };
        self.policy.dc_deadtime_ms.max(least_ms)
    }

    /// Holds back the fencings of booted nodes that ignore quorum, if `dc-deadtime` is too short for
    /// the pcsd of the absent nodes to report.
    pub(super) fn await_service_reports(&mut self, now: Now) {
        if self.starts_without_log()
            && self.policy.dc_deadtime_ms < PCSD_WAIT_MS
            && self.absent_nodes().into_iter().any(|node| self.has_precedence(node))
        {
            self.await_absent_nodes(now, PCSD_WAIT_MS);
        }
    }

    fn cancel_fencings_if_replaced(&mut self, now: Now) {
        if self.replaced_by().is_some() {
            self.notify_fencer(now, stonithd::core::Event::Wanted(BTreeSet::new()));
        }
    }

    /// Returns `true` if this partition must not act while the cluster is in service on `node`.
    ///
    /// That applies to booted nodes that would act although they cannot elect a DC. A partition in
    /// service has a DC or [serves without quorum](Self::serves_without_quorum). Neither kind waits,
    /// so two partitions wait for each other only until earlier reports have expired. A node that
    /// leaves by itself fences nobody, and must coordinate its own stops.
    pub fn has_precedence(&self, node: NodeId) -> bool {
        (self.view.quorate || self.policy.ignores_quorum)
            && !self.view.members.contains_key(&node)
            && !self.leaving.is_alone()
            && !self.consensus.has_voter_majority()
            && !self.trusts_records()
            && self.store.records().get(&node).is_some_and(|record| self.may_be_outdated(record))
    }

    /// Returns an absent node that has precedence, and on which the cluster is in service.
    ///
    /// A partition that may run resources waits for no such node, because only its coordinator can
    /// recover or stop them.
    pub(super) fn serving_node(&self) -> Option<NodeId> {
        let node = self.sightings.in_service().find(|node| self.has_precedence(*node))?;
        (!self.serves_without_quorum()).then_some(node)
    }

    /// Returns `true` if this partition ignores its missing quorum, and any member may run resources.
    pub fn serves_without_quorum(&self) -> bool {
        let may_serve = |member: &NodeId| {
            self.may_serve_without_log(*member)
                || self.current_report(*member).is_some_and(|report| report.may_serve)
        };
        self.view.members.keys().any(may_serve)
    }

    /// Returns `true` if this partition ignores its missing quorum, and a member may run resources.
    pub(super) fn may_serve_without_log(&self, node: NodeId) -> bool {
        self.starts_without_log()
            && (self.is_active_member(node) || self.controller.may_use_storage(node))
    }

    /// Returns the last report of another member, unless an earlier daemon has sent it.
    pub(super) fn current_report(&self, node: NodeId) -> Option<&PeerReport> {
        self.peers.reports.get(node).filter(|_| self.peers.pings.has_responded(node))
    }

    /// Returns a node that is known to have continued without this partition.
    pub(super) fn replaced_by(&self) -> Option<NodeId> {
        self.consensus.superseded_by().or_else(|| self.serving_node())
    }

    /// Returns the absent nodes that may have continued alone.
    pub(super) fn outdated_absent_nodes(&self) -> Vec<NodeId> {
        let records = self.store.records().values();
        let absent = records.filter(|record| !self.view.members.contains_key(&record.node));
        absent.filter(|record| self.may_be_outdated(record)).map(|record| record.node).collect()
    }

    /// Returns the [outdated](Self::outdated_absent_nodes) nodes if this partition can fence them.
    /// They must then report or be fenced.
    pub(super) fn doubted_nodes(&self) -> Vec<NodeId> {
        let can_fence = self.view.quorate && self.policy.has_fence_device;
        if can_fence { self.outdated_absent_nodes() } else { Vec::new() }
    }

    /// Tells the fencer which nodes must not boot yet if it reboots them.
    ///
    /// A node could join a doubted one, and then outlive that node's fencing with the resources. A
    /// peer that came back without bringing a DC would prevent the licence with each further boot.
    pub(super) fn publish_kept_off(&mut self, now: Now) {
        let records = self.store.records().values();
        let absent = records.filter(|record| !self.view.members.contains_key(&record.node));
        let is_open = |one: &&NodeRecord| self.is_doubted(one) || self.awaits_repetition(one.node);
        let doubted: Vec<_> = absent.filter(is_open).map(|one| one.node).collect();
        // A node that is about to be fenced again would boot in vain.
        let repeats = self.view.quorate && self.fencings.repetitions.is_pending();
        let nodes = self.settings.nodelist.keys().copied();
        let mut kept_off: BTreeSet<NodeId> =
            nodes.filter(|node| repeats || doubted.iter().any(|other| other != node)).collect();
        let has_booted_in_vain = |node: &NodeId| {
            let boot = self.controller.boot_to_fence(*node);
            self.store.records().get(node).is_some_and(|record| record.boot != boot)
        };
        let peer = self.lost_voters().filter(|lost| lost.len() == 1 && self.can_outlive_peer());
        kept_off.extend(peer.into_iter().flatten().filter(has_booted_in_vain));
        if kept_off != *self.fencer.kept_off() {
            self.notify_fencer(now, stonithd::core::Event::KeepOff(kept_off));
        }
    }

    /// Returns `true` if a member may still run resources that a given-up partition has started.
    fn is_giving_way(&self, node: NodeId) -> bool {
        match node == self.settings.me {
            true => self.executor.is_giving_way(),
            false => self.current_report(node).is_some_and(|report| report.is_giving_way),
        }
    }

    /// Tells the controller which nodes must join or be fenced, whatever their records say.
    pub(super) fn publish_unproven(&mut self, now: Now) {
        for node in self.sightings.predating_unfencing() {
            if self.view.members.contains_key(&node)
                || self.sightings.never_continued(node)
                || self.fencing_proof(node).is_some()
            {
                self.sightings.note_current(node);
            }
        }
        let voters = self.lost_voters().filter(|_| self.is_survivor()).unwrap_or_default();
        let acts = self.view.quorate || self.policy.ignores_quorum;
        let is_unproven = |record: &&NodeRecord| {
            // Without the log, a fencing changes no record, and its proof may be void by now.
            let is_lost = record.may_run()
                && !self.view.members.contains_key(&record.node)
                && !self.starts_without_log()
                && !self.sightings.predates_unfencing(record.node)
                && !self.repeats_fencing(record.node);
            let blocks_licence =
                voters.contains(&record.node) && self.fate(record.node) != Fate::Ended;
            acts && !is_lost && (blocks_licence || self.is_doubted(record))
        };
        let mut nodes: BTreeSet<NodeId> =
            self.store.records().values().filter(is_unproven).map(|record| record.node).collect();
        // A node may have been added, and have served, since this copy of the log was written.
        let is_unrecorded = |node: &NodeId| {
            !self.store.records().contains_key(node) && self.fate(*node) == Fate::Unknown
        };
        if self.starts_without_log() && self.policy.fencing && !self.trusts_records() {
            nodes.extend(self.absent_nodes().into_iter().filter(is_unrecorded));
        }
        nodes.extend(self.view.members.keys().filter(|node| acts && self.is_giving_way(**node)));
        if self.sightings.note_unproven(&nodes) {
            self.notify_controller(now, crmd::core::Event::Unproven(nodes));
        }
    }

    /// Tells a new DC's controller if absent nodes may have started resources elsewhere meanwhile.
    pub(super) fn publish_outdated_records(&mut self, now: Now) {
        let is_promoted = self.policy.fencing && self.consensus.is_newly_promoted();
        let mut records = self.store.records().values();
        if is_promoted
            || (!self.trusts_records()
                && records.any(|record| self.is_doubted(record) && !self.shares_log(record.node)))
        {
            self.notify_controller(now, crmd::core::Event::OutdatedRecords { is_promoted });
        }
    }

    /// Tells the DC's controller if a node that was just fenced has never answered its doubt.
    pub(super) fn publish_end_of_doubt(&mut self, now: Now, node: NodeId) {
        // The proof may have arrived before a DC could record the doubt.
        let was_doubted = |record: &NodeRecord| {
            record.doubted || (self.policy.startup_fencing && !self.trusts_records())
        };
        if self.duty() == Duty::Dc
            && self.policy.has_fence_device
            && self.absent_nodes().contains(&node)
            && !self.controller.is_arbitrator(node)
            && self.store.records().get(&node).is_some_and(was_doubted)
        {
            self.notify_controller(now, crmd::core::Event::DoubtedNodeEnded(node));
        }
    }

    /// Voids the proofs that remote nodes are off, if the `fenced` node may have connected to them
    /// since. If quorum is ignored, it can do so without a record, after it has fenced this node.
    pub(super) fn void_remote_proofs(&mut self, now: Now, fenced: NodeId) {
        let may_have_served =
            self.starts_without_log() && (self.policy.unfencing || !self.trusts_records());
        if !may_have_served || !self.settings.nodelist.contains_key(&fenced) {
            return;
        }
        let absent = self.controller.remote_nodes().filter(|one| !one.is_connected);
        let absent = absent.map(|one| one.id).collect();
        self.void_fencings(now, absent);
        if self.duty() == Duty::Coordinator {
            self.notify_controller(now, crmd::core::Event::DoubtedNodeEnded(fenced));
        }
    }

    /// Writes new and ended doubts to the log, unless that could overwrite a newer record.
    pub(super) fn record_doubts(&mut self, now: Now) {
        if self.duty() != Duty::Dc {
            return;
        }
        let needs_doubt =
            |one: &NodeRecord| self.may_be_outdated(one) || self.awaits_repetition(one.node);
        let outdated = self
            .store
            .records()
            .values()
            .filter(|record| self.log.requests.proposed_doubt(record.node).is_none())
            .filter(|record| record.doubted != needs_doubt(record));
        for record in outdated.cloned().collect::<Vec<_>>() {
            self.propose_record(now, NodeRecord { doubted: !record.doubted, ..record });
        }
    }

    /// Proposes a record of the controller, after the doubts that it could hide. The controller
    /// repeats a record that has to wait for them.
    pub(super) fn record_after_doubts(&mut self, now: Now, record: NodeRecord) {
        let is_blocked = |one: &NodeRecord| {
            !self.view.members.contains_key(&one.node)
                && one.node != record.node
                && self.log.requests.proposed_doubt(one.node) == Some(false)
                && self.is_doubted(one)
        };
        let must_wait = (self.policy.ignores_quorum || self.policy.unfencing)
            && record.may_run()
            && self.store.records().values().any(is_blocked);
        if !must_wait {
            self.record_doubts(now);
            let doubted = record.doubted || self.awaits_repetition(record.node);
            self.propose_record(now, NodeRecord { doubted, ..record });
        }
    }

    fn propose_record(&mut self, now: Now, record: NodeRecord) {
        let id =
            self.log.requests.open(Pending::Record { node: record.node, doubted: record.doubted });
        let data = store::encode(&Entry::Node(record));
        self.notify_consensus(now, raft::Event::Propose { id, data });
    }
}
