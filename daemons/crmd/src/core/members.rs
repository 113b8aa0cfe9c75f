//! Membership handling in the controller: taking over as DC, and joining, losing and removing
//! nodes.

use std::collections::{BTreeMap, BTreeSet};

use model::journal::{JournalEvent, Reason};
use model::{
    BootId, ExecutorCommand, ExecutorId, Generation, Member, Monotonic, NodeId, NodeName, OpRecord,
    Term, View, WallTime,
};

use super::attributes::Changed;
use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::interface::{Duty, Effect, Now};
use super::remotes;
use super::state::{Fencings, MemberState, Migrations, Quarantines, Reunion, SHUTDOWN, Urgency};
use super::status::{self, Presence, StatusChange};
use super::transitions::Transitions;

impl Controller {
    /// Makes this node the DC or a coordinator (the DC's stand-in without quorum), and requests the
    /// operation history of every member.
    pub(super) fn take_over(
        &mut self,
        now: Now,
        duty: Duty,
        generation: Generation,
        term: Term,
        out: &mut Vec<Effect>,
    ) {
        let quorate = self.nodes.view().quorate;
        self.step_down();
        let same_term = self.mandate.begin(now.monotonic, duty, (generation, term), quorate);
        if self.cluster().ignores_missing_quorum() {
            // Under any other policy, the executors refuse a delayed start for lack of quorum.
            self.mandate.outrank_earlier_views(self.nodes.view().number);
        }
        if !same_term || duty != Duty::Dc {
            // Forget uncommitted proposals to the replicated log. They can still be committed only
            // if this node remains the DC in the same Raft term.
            self.records.forget_proposed();
        }
        self.section.begin_sequence(now, self.identity.me);
        let had_resources =
            self.nodes.view().members.keys().any(|node| self.cluster().may_start(*node));
        self.planning.note_resources(had_resources);
        // Add the takeover to the journal, except on the survivor of a two-node cluster. That node
        // has quorum, but becomes the DC only after its peer is fenced.
        if duty == Duty::Dc || !quorate {
            let dc = self.name(self.identity.me);
            Self::journal(now, JournalEvent::TookOver { dc, quorate }, out);
        }
        // Send the join requests first, because a large status section takes time to transfer.
        let members: Vec<Member> = self.nodes.view().members.values().cloned().collect();
        for member in members {
            self.ask_to_join(now, &member, out);
        }
        self.notify_remotes(now, remotes::Event::ShowStates, out);
        self.rebuild_status(now, out);
        let recorded: Vec<NodeId> = self.records.all().map(|record| record.node).collect();
        for node in recorded {
            self.show_left_running(node, out);
        }
        if self.section.take_staleness() {
            self.forget_excused_remotes(out);
        }
        self.clear_absent_shutdown_requests(out);
        let reason = match (duty, quorate) {
            (Duty::Dc, _) => Reason::NewDc,
            (_, true) if self.nodes.cluster_view().members.len() > 1 => Reason::HalfLost,
            (_, true) => Reason::PeerLost,
            (_, false) => Reason::NoQuorum,
        };
        self.want_plan(now, Urgency::Now, reason);
    }

    /// Stops acting as the DC, or as its stand-in in a partition without quorum. Operations that
    /// are already running continue.
    pub(super) fn step_down(&mut self) {
        self.mandate.end();
        self.planning.stop();
        self.transitions = Transitions::default();
        self.migrations = Migrations::in_doubt();
        self.in_flight.clear();
        self.fencings = Fencings::default();
        self.quarantines = Quarantines::default();
        self.reunion = Reunion::default();
        self.watchdogs.end_all_waits();
        self.remotes.end_watch();
        // Rebuild the set of leaving nodes from the replicated `shutdown` attribute.
        let attributes = &self.attributes;
        let leaving = attributes.nodes().filter(|node| attributes.get(*node, SHUTDOWN).is_some());
        self.members.reset(leaving.collect());
    }

    /// Clears the `shutdown` attribute of nodes that left under the previous DC. For nodes known to
    /// be down, clears all transient attributes. A coordinator knows that only of a node that has asked
    /// to leave, because its records may be outdated.
    fn clear_absent_shutdown_requests(&mut self, out: &mut Vec<Effect>) {
        let members = &self.nodes.view().members;
        let absent: Vec<NodeId> =
            self.attributes.nodes().filter(|node| !members.contains_key(node)).collect();
        for node in absent {
            self.members.remove(node);
            let is_known = self.duty() == Duty::Dc || self.attributes.get(node, SHUTDOWN).is_some();
            if is_known && self.absence(node) == Presence::Down {
                self.clear_attributes(node, out);
            } else {
                self.set_attribute(node, SHUTDOWN, None, out);
            }
        }
    }

    /// Rebuilds the node states and attributes in the status section from local knowledge.
    /// Histories are replaced later, as the members join.
    fn rebuild_status(&mut self, now: Now, out: &mut Vec<Effect>) {
        let known: BTreeSet<NodeId> = self
            .status()
            .children()
            .filter_map(status::node_of)
            .chain(self.records.all().filter(|one| one.name.is_none()).map(|one| one.node))
            .chain(self.nodes.view().members.keys().copied())
            .collect();
        let presences: Vec<_> = known
            .into_iter()
            .map(|node| (node, self.name(node), self.presence_at_start(now, node)))
            .collect();
        let attributes: Vec<Changed> = self.attributes.all().collect();
        let stale: Vec<NodeId> = presences
            .iter()
            .filter(|(node, _, presence)| !self.history_may_be_valid(*node, *presence))
            .map(|(node, _, _)| *node)
            .collect();
        for (node, _, presence) in &presences {
            if stale.contains(node)
                || (*presence == Presence::Lost && !self.config.options().fencing)
            {
                // The snapshot below carries the changes.
                self.fail_migrations_from(now, *node, &mut Vec::new());
            }
        }
        self.rewrite(out, |section| {
            for (node, name, presence) in presences {
                status::apply(section, &StatusChange::Node { node, name, presence });
            }
            for node in stale {
                status::apply(section, &StatusChange::ForgetHistory { node });
            }
            for state in section.children_mut() {
                state.retain_children(|child| child.name() != "transient_attributes");
            }
            for Changed { node, set, name, value } in attributes {
                status::apply(section, &StatusChange::Attribute { node, set, name, value });
            }
        });
    }

    fn presence_at_start(&self, now: Now, node: NodeId) -> Presence {
        if self.nodes.view().members.contains_key(&node) {
            return Presence::Pending(now.wall);
        }
        self.absence(node)
    }

    /// Returns whether a node that is not a member is lost or safely down, according to the
    /// replicated log.
    fn absence(&self, node: NodeId) -> Presence {
        match self.records.get(node) {
            Some(record) if record.may_run() => Presence::Lost,
            Some(_) => Presence::Down,
            None if self.is_arbitrator(node) || self.remotes.contains(node) => Presence::Down,
            // The replicated log has no record of this node. Treat it as lost, so that the
            // scheduler decides whether to fence it (`startup-fencing`).
            None => Presence::Lost,
        }
    }

    /// Returns `true` if the node's history in the status section belongs to its current boot and
    /// may still be valid.
    fn history_may_be_valid(&self, node: NodeId, presence: Presence) -> bool {
        let state = self.section.state_of(node);
        let reported = state.and_then(|state| state.get("boot-id")).unwrap_or_default();
        let boot = match presence {
            Presence::Down => return false,
            Presence::Lost if self.shows_left_running(node) => return false,
            Presence::Lost => self.records.get(node).map(|record| record.boot),
            Presence::Member(_) | Presence::Pending(_) => {
                self.nodes.view().members.get(&node).map(|member| member.boot)
            }
        };
        boot.is_some_and(|boot| boot.to_string() == reported)
    }

    /// Handles a new membership view. Requests the history of new members, and replans immediately
    /// for lost members.
    pub(super) fn view_changed(&mut self, now: Now, view: View, out: &mut Vec<Effect>) {
        self.section.note_quorum(view.quorate);
        let old = self.nodes.install_view(view);
        self.records.note_boots(self.nodes.view());
        if self.duty() == Duty::Member {
            return;
        }
        if old.quorate != self.nodes.view().quorate {
            // Drop the current plan, because a quorum change invalidates all its actions. A DC that
            // regains quorum takes over again here. Other nodes get their new role from a separate
            // event.
            let mandate = self.mandate.clone();
            self.step_down();
            self.mandate = mandate;
            if self.decides() {
                let (generation, term) = self.mandate.term();
                self.take_over(now, self.duty(), generation, term, out);
            }
            return;
        }
        let gone: Vec<Member> = old
            .members
            .values()
            .filter(|member| {
                self.nodes
                    .view()
                    .members
                    .get(&member.id)
                    .is_none_or(|here| here.boot != member.boot)
            })
            .cloned()
            .collect();
        for member in &gone {
            self.lose(now, member, out);
        }
        let came: Vec<Member> = self
            .nodes
            .view()
            .members
            .values()
            .filter(|member| !self.members.knows(member))
            .cloned()
            .collect();
        if came.iter().any(|member| !old.members.contains_key(&member.id)) {
            // A node has joined. Discard any plan that is being computed, because it treats that
            // node as lost and would fence it.
            self.planning.discard_pending_plan();
        }
        for member in came {
            self.invite(now, &member, out);
        }
    }

    fn lose(&mut self, now: Now, member: &Member, out: &mut Vec<Effect>) {
        let node = member.id;
        if self.remotes.contains(node) && !self.nodes.view().members.contains_key(&node) {
            return self.notify_remotes(now, remotes::Event::Disconnected(member), out);
        }
        let was_never_active =
            self.end_held_boot(now, member, out) || self.was_never_active(member);
        let was_cut_off = self.duty() == Duty::Coordinator
            && self.members.get(node).is_some_and(MemberState::was_fenced);
        self.forget_member(node);
        let record = self.records.get(node);
        let orderly = record.is_some_and(|r| !r.may_run() && r.boot == member.boot);
        // If the node is still a member, it rebooted before its loss was detected, so its resources
        // are gone.
        let has_rebooted = self.nodes.view().members.contains_key(&node);
        // A daemon that has started since the record has not left in order, although it ran nothing.
        let has_left = orderly
            && record.and_then(|one| one.incarnation).is_none_or(|one| one == member.incarnation);
        let is_record_current = self.duty() == Duty::Dc
            || record.is_some_and(|one| one.incarnation == Some(member.incarnation));
        let what =
            JournalEvent::Lost { node: member.name.clone(), orderly: has_left, reason: None };
        Self::journal(now, what, out);
        if orderly || has_rebooted || was_cut_off || !self.config.options().fencing {
            self.fail_migrations_from(now, node, out);
        }
        if orderly || has_rebooted || was_cut_off {
            self.emit(StatusChange::ForgetHistory { node }, out);
        }
        if (orderly && is_record_current) || has_rebooted {
            self.clear_attributes(node, out);
        } else {
            self.set_attribute(node, SHUTDOWN, None, out);
        }
        let is_empty = orderly || was_never_active || self.is_arbitrator(node);
        let presence = if is_empty { Presence::Down } else { Presence::Lost };
        let name = member.name.clone();
        self.emit(StatusChange::Node { node, name, presence }, out);
        if orderly {
            self.show_left_running(node, out);
        }
        let reason = if has_left { Reason::Left } else { Reason::Lost };
        // Plan immediately, so that recovery is not delayed.
        self.want_plan(now, Urgency::Now, reason(member.name.clone()));
    }

    /// Stops tracking a node that has left the view, and its operations.
    pub(super) fn forget_member(&mut self, node: NodeId) {
        self.watchdogs.end_wait(node);
        self.members.remove(node);
        let operations: Vec<_> =
            self.in_flight.keys().filter(|key| key.node == node).cloned().collect();
        for key in operations {
            self.drop_operation(&key);
        }
    }

    /// Returns `true` if a member was fenced, has rebooted, and has not reported to the DC since,
    /// so that it cannot have started any resource. The same fencing may have hit the new boot too.
    ///
    /// This never applies to a two-node cluster, where a node may run resources on its own.
    fn was_never_active(&self, member: &Member) -> bool {
        self.earlier_record(member).is_some_and(|record| record.state == RecordState::Fenced)
            && !self.members.get(member.id).is_some_and(MemberState::has_joined)
    }

    /// Returns the member's record if it is for an earlier boot, and so proves that the current boot
    /// has got no resources. In a pair, or if quorum is ignored, a node can serve without a record.
    pub(super) fn earlier_record(&self, member: &Member) -> Option<&NodeRecord> {
        let needs_record = self.duty() == Duty::Dc
            && self.nodes.nodelist().len() > 2
            && !self.config.options().ignores_quorum()
            && self.records.proposed(member.id).is_none();
        self.records.get(member.id).filter(|record| needs_record && record.boot != member.boot)
    }

    pub(super) fn clear_attributes(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        let names: Vec<String> = self.attributes.names(node).map(str::to_owned).collect();
        for name in names {
            self.set_attribute(node, &name, None, out);
        }
    }

    /// Starts the join of a new member.
    fn invite(&mut self, now: Now, member: &Member, out: &mut Vec<Effect>) {
        let node = member.id;
        self.expect_reunion(node);
        if self.members.has_restarted(member) {
            // Withdraw the node's shutdown request, which does not survive a restart of its daemon.
            self.leave_withdrawn(now, node, out);
            self.watchdogs.restart_wait(now.monotonic, node);
        }
        let since = self.ask_to_join(now, member, out);
        let (name, presence) = (member.name.clone(), Presence::Pending(since));
        if !self.history_may_be_valid(node, presence) && self.cluster().history_of(node).is_some() {
            self.fail_migrations_from(now, node, out);
            self.emit(StatusChange::ForgetHistory { node }, out);
        }
        self.emit(StatusChange::Node { node, name, presence }, out);
        if node != self.identity.me && !self.remotes.contains(node) {
            self.send_snapshot(node, out);
        }
    }

    /// Requests a member's history. Returns the time at which it became a member.
    fn ask_to_join(&mut self, now: Now, member: &Member, out: &mut Vec<Effect>) -> WallTime {
        let node = member.id;
        let since = self.members.invite(now, member);
        self.send_join(node, out);
        since
    }

    pub(super) fn send_join(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        self.arm_watchdog(node, out);
        let authority = self.mandate.authorize();
        if let Some(member) = self.members.get_mut(node) {
            member.note_join_sequence(authority.sequence);
        }
        out.push(Effect::Executor { node, command: ExecutorCommand::Join { authority } });
    }

    /// Requests a member's history again and resends the status section, because messages may have
    /// been lost.
    pub(super) fn reconnected(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let decides = self.decides();
        let Some(member) = self.members.get_mut(node).filter(|_| decides) else { return };
        member.note_join_sent(now.monotonic);
        // The member responds with its shutdown locks, which the snapshot may lack.
        self.send_join(node, out);
        if node != self.identity.me && !self.remotes.contains(node) {
            self.send_snapshot(node, out);
        }
    }

    /// Handles a member whose executor obeys another DC with a higher Raft term. The member counts
    /// as unresponsive and from now on receives only periodic join requests.
    pub(super) fn shut_out(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let Some(member) = self.members.get_mut(node) else { return };
        if !member.shut_out(now.monotonic) {
            return;
        }
        let presence = Presence::Pending(member.since());
        let keys: Vec<_> = self.in_flight.keys().filter(|key| key.node == node).cloned().collect();
        for key in keys {
            self.drop_operation(&key);
        }
        let name = self.name(node);
        self.emit(StatusChange::Node { node, name: name.clone(), presence }, out);
        Self::journal(now, JournalEvent::Silent { node: name.clone() }, out);
        self.want_plan(now, Urgency::Now, Reason::OtherDc(name));
    }

    /// Pauses commands to a node whose executor has not yet learned that there is quorum.
    pub(super) fn hold(&mut self, now: Now, node: NodeId) {
        if let Some(member) = self.members.get_mut(node) {
            member.hold(now.monotonic);
        }
    }

    /// Sends a new join request to members whose commands were paused for lack of quorum, and marks
    /// members that have not answered a join request in time as unresponsive.
    pub(super) fn check_members(&mut self, now: Now, out: &mut Vec<Effect>) {
        for node in self.members.release_held(now.monotonic) {
            self.reconnected(now, node, out);
        }
        for node in self.members.late(now.monotonic) {
            self.give_up_on(now, node, out);
        }
    }

    /// Marks a member as unresponsive and sends it another join request.
    pub(super) fn give_up_on(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let Some(member) = self.members.get_mut(node) else { return };
        let presence = Presence::Pending(member.since());
        if member.give_up(now.monotonic) {
            let name = self.name(node);
            self.emit(StatusChange::Node { node, name: name.clone(), presence }, out);
            if !self.is_arbitrator(node) {
                Self::journal(now, JournalEvent::Silent { node: name.clone() }, out);
                self.want_plan(now, Urgency::Now, Reason::Silent(name));
            }
        }
        self.send_join(node, out);
    }

    pub(super) fn members_deadline(&self) -> Option<Monotonic> {
        let first = self.first_plan_at().filter(|_| self.planning.is_wanted());
        self.members.deadline().into_iter().chain(first).min()
    }

    /// Returns the time until which the first plan waits for nodes that have not joined
    /// (`dc-deadtime`). Returns `None` if there is no need to wait, for example because planning
    /// has begun or members may already run resources.
    pub(super) fn first_plan_at(&self) -> Option<Monotonic> {
        let starts = self.duty() == Duty::Dc || self.cluster().ignores_missing_quorum();
        let waits = starts && !self.planning.has_begun() && self.not_joined().next().is_some();
        waits.then(|| self.mandate.since() + self.config.options().dc_deadtime_ms)
    }

    /// Returns the nodes that have not joined, out of all configured nodes and all members. Absent
    /// nodes that were fenced and arbitrators are excluded.
    pub(super) fn not_joined(&self) -> impl Iterator<Item = NodeId> {
        let all: BTreeSet<NodeId> = self
            .nodes
            .nodelist()
            .keys()
            .chain(self.nodes.cluster_view().members.keys())
            .copied()
            .collect();
        let is_expected = |node: &NodeId| {
            let record = self.records.get(*node);
            let is_off = !self.nodes.view().members.contains_key(node)
                && !self.doubts.unproven().contains(node)
                && record.is_some_and(|record| record.state == RecordState::Fenced);
            let has_joined = self.members.get(*node).is_some_and(MemberState::has_joined);
            !is_off && !has_joined && !self.is_arbitrator(*node)
        };
        all.into_iter().filter(move |node| is_expected(node))
    }

    /// Processes the operation history that a member sent in response to a join request.
    pub(super) fn handle_history(
        &mut self,
        now: Now,
        node: NodeId,
        (boot, executor): (BootId, ExecutorId),
        records: Vec<OpRecord>,
        asked_at: u64,
        out: &mut Vec<Effect>,
    ) {
        if self.predates_reunion(node, asked_at) {
            return;
        }
        let Some(member) = self.members.get_mut(node) else { return };
        if member.boot() != boot {
            return; // the view will tell of the new boot, and then it is asked again
        }
        let first = member.record_join_response(executor, asked_at);
        let presence = Presence::Member(member.since());
        self.quarantined_node_joined(node);
        self.remotes.note_joined(node);
        let was_active =
            self.records.get(node).is_some_and(|one| one.may_run() && one.boot == boot);
        if self.has_forgotten(node, (boot, executor), &records) {
            self.handle_forgotten_history(now, node, was_active, out);
        }
        self.migrations.note_history(node);
        let name = self.name(node);
        let before = self.cluster().history_of(node);
        let failures = self.uncounted_failures(node, boot, &records);
        self.journal_unplanned_stops(now, node, &records, out);
        if first {
            self.emit(StatusChange::Node { node, name: name.clone(), presence }, out);
        }
        let shown = self.with_left_containers(node, boot, &records);
        self.emit(StatusChange::History { node, boot, executor, records: shown }, out);
        let adopted = self.reconcile_operations(now, node, &records, asked_at, out);
        if first {
            self.doubt_unrecorded_cut(node);
        }
        if first && self.cluster().is_cut_off(node) {
            self.fail_migrations_from(now, node, out);
        }
        self.propose_active(now, node, boot, first, out);
        self.watchdogs.note_response(node);
        if first {
            self.restore_shutdown_attribute(now, node, out);
            let router = self.router(node).map(|router| self.name(router));
            let what = JournalEvent::Joined { node: name.clone(), boot, adopted, router };
            Self::journal(now, what, out);
        }
        for record in failures {
            self.count_failure(now, node, &record, out);
        }
        let has_changed = adopted > 0
            || !status::same_history(before.as_deref(), self.cluster().history_of(node).as_deref());
        if first || has_changed {
            if was_active {
                self.remotes.note_unprobed(node);
            }
            // Discard any plan that is being computed, because it could start or promote a resource
            // that is active on this node.
            self.planning.discard_pending_plan();
        }
        if first && node != self.identity.me {
            self.want_plan(now, Urgency::Soon, Reason::Joined(name));
        } else if first || has_changed {
            self.want_plan(now, Urgency::Soon, Reason::Reported(name));
        }
        self.continue_reunion(now, node, out);
    }

    /// Returns `true` if a node's executor reports no history, or is not the executor that reported
    /// the known one.
    fn has_forgotten(
        &self,
        node: NodeId,
        (boot, executor): (BootId, ExecutorId),
        records: &[OpRecord],
    ) -> bool {
        // A new executor knows no earlier migration, even if another partition has probed there.
        let is_new = |state| !status::is_reported_by(state, boot, executor);
        records.is_empty()
            || (self.cluster().history_of(node).is_some()
                && self.section.state_of(node).is_some_and(is_new))
    }

    /// Fails the migrations from a node whose executor has lost its history. For a remote node,
    /// also keeps the former history.
    fn handle_forgotten_history(
        &mut self,
        now: Now,
        node: NodeId,
        was_active: bool,
        out: &mut Vec<Effect>,
    ) {
        if self.records.get(node).is_some_and(NodeRecord::may_run) {
            self.fail_migrations_from(now, node, out);
        }
        if was_active {
            let (remotes, cluster) = self.remotes_and_cluster();
            remotes.keep_forgotten_histories(cluster, node);
        }
    }

    /// Restores the `shutdown` attribute. It is missing if the node asked to leave while its
    /// previous boot was being fenced, because a fencing clears the node's attributes.
    fn restore_shutdown_attribute(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        if self.members.is_leaving(node) && self.attributes.get(node, SHUTDOWN).is_none() {
            self.set_attribute(node, SHUTDOWN, Some(now.wall.secs().to_string()), out);
        }
    }

    /// Proposes to the replicated log that resources may run on a node in the given boot (an
    /// `Active` record). No resource starts there before this is committed.
    ///
    /// A boot that must be fenced (`Condemned`) is never made active. A boot recorded as fenced is
    /// made active only if the node was absent at the fencing and has just joined, which disproves
    /// the fencing. A leaving node whose clean shutdown is already recorded is skipped, because it
    /// may be gone before the commit, unless it waits to be the last router of a remote node.
    pub(super) fn propose_active(
        &mut self,
        now: Now,
        node: NodeId,
        boot: BootId,
        has_joined: bool,
        out: &mut Vec<Effect>,
    ) {
        if self.record_arbitrator(now, (node, boot), out) {
            return;
        }
        let watchdog = self.watchdog_of(node);
        let is_recorded = self.records.get(node).is_some_and(|record| {
            let is_doubted = [record]
                .into_iter()
                .chain(self.records.proposed(node))
                .any(NodeRecord::may_be_cut_off);
            let begins_anew = match record.state {
                RecordState::Clean => true,
                RecordState::Fenced => has_joined && !record.stays,
                // Propose a new record if the node's watchdog has changed. Resources may start only
                // after the replicated log names the current watchdog.
                RecordState::Active if !is_doubted => record.watchdog != watchdog,
                RecordState::Active => has_joined,
                RecordState::Condemned => false,
            };
            record.boot == boot && !begins_anew
        });
        let clean = |record: &NodeRecord| record.boot == boot && record.state == RecordState::Clean;
        let goes = self.members.is_leaving(node)
            && self.records.get(node).is_some_and(clean)
            && !self.can_recall(node);
        // Check for an uncommitted record of this boot that must stay in effect, such as a clean
        // shutdown. An `Active` record would override it, because the last committed record wins.
        let is_on_its_way = self.records.proposed(node).is_some_and(|record| {
            let gives_way = match record.state {
                RecordState::Active => true,
                RecordState::Fenced => has_joined && !record.stays,
                RecordState::Clean | RecordState::Condemned => false,
            };
            record.boot == boot && !gives_way
        });
        let is_due = !is_recorded && !goes && !is_on_its_way && !self.awaits_admission(node);
        if self.duty() == Duty::Dc && is_due && !self.awaits_watchdog(now, (node, boot), has_joined)
        {
            let record = NodeRecord::new(node, boot, RecordState::Active);
            let left_running = self.unprobed(node, boot);
            let doubt = self
                .facts()
                .has_unknown_boot(node, boot)
                .then_some("it may have run resources since it booted");
            let proof = doubt.unwrap_or_default().to_owned();
            self.propose(now, NodeRecord { watchdog, left_running, proof, ..record }, out);
        }
    }

    /// Records that resources may run where another copy of the log may have started them.
    pub(super) fn records_outdated(&mut self, now: Now, is_promoted: bool, out: &mut Vec<Effect>) {
        self.doubt_remotes(now, is_promoted || self.config.options().ignores_quorum(), out);
        if is_promoted {
            for member in self.nodes.view().members.values().cloned().collect::<Vec<_>>() {
                self.doubt_access(now, member.id, out);
                self.propose_active(now, member.id, member.boot, false, out);
            }
        }
    }

    /// Returns the members that may be running resources but have not reported their history to
    /// this DC.
    ///
    /// A previous DC may have started or promoted anything there. Each such member either responds
    /// or is fenced as unresponsive. Without fencing, the wait ends at that deadline.
    pub fn unknown_members(&self) -> impl Iterator<Item = NodeId> {
        self.cluster().unknown_members()
    }

    /// Reacts to newly committed node records, the entries of the replicated log that say whether
    /// resources may be running on a node.
    pub(super) fn records_changed(
        &mut self,
        now: Now,
        records: BTreeMap<NodeId, NodeRecord>,
        out: &mut Vec<Effect>,
    ) {
        let old = self.records.replace(records, self.nodes.view());
        if !self.decides() {
            return;
        }
        let changed: Vec<NodeRecord> = self
            .records
            .all()
            .filter(|record| old.get(&record.node) != Some(record))
            .cloned()
            .collect();
        for record in changed {
            if record.may_run() && !old.get(&record.node).is_some_and(NodeRecord::may_run) {
                self.show_if_lost(now, record.node, out);
            }
            match record.state {
                RecordState::Active => {
                    self.send_held(now, record.node, out);
                    self.record_watchdog(now, record.node, out);
                }
                RecordState::Clean => {
                    self.handle_clean_record(now, &record, out);
                    let NodeRecord { node, boot, .. } = record;
                    if !self.members.is_leaving(node) && self.nodes.view().has_boot(node, boot) {
                        // Mark the node as active again. It withdrew its shutdown request after its
                        // clean shutdown was proposed to the replicated log.
                        self.reactivate(now, node, boot, out);
                    }
                }
                RecordState::Fenced => self.fencing_recorded(now, &record, out),
                RecordState::Condemned => {
                    let name = self.name(record.node);
                    self.want_plan(now, Urgency::Now, Reason::Condemned(name));
                }
            }
        }
        self.release_leavers(now, out);
        let forgotten: Vec<NodeId> = old
            .keys()
            .filter(|node| self.records.get(**node).is_none())
            .filter(|node| !self.nodes.view().members.contains_key(*node))
            .copied()
            .collect();
        for node in forgotten {
            self.emit(StatusChange::ForgetNode { node }, out);
            self.want_plan(now, Urgency::Soon, Reason::Removed(self.name(node)));
        }
    }

    /// Marks nodes that were added to a running cluster as down.
    ///
    /// Otherwise the scheduler would fence them as unseen nodes (`startup-fencing`), powering off a
    /// host that is still being set up.
    pub(super) fn note_added(&mut self, now: Now, out: &mut Vec<Effect>) {
        let known = &self.config.options().nodes;
        if known.is_empty() || self.duty() != Duty::Dc {
            // Without a configured node list, new nodes cannot be distinguished from nodes that may
            // run resources.
            return;
        }
        let is_new = |(node, name): &(&NodeId, &NodeName)| {
            !known.contains_key(node) && known.values().all(|other| other != *name)
        };
        let added: Vec<NodeId> = self
            .nodes
            .nodelist()
            .iter()
            .filter(is_new)
            .map(|(node, _)| *node)
            .filter(|node| !self.nodes.view().members.contains_key(node))
            .filter(|node| self.section.state_of(*node).is_none())
            .filter(|node| self.records.get(*node).is_none_or(|record| !record.may_run()))
            .collect();
        for node in added {
            self.mark_down(node, out);
            if self.records.get(node).is_none() {
                // Record in the replicated log that the node is down, so that the next DC also
                // knows it.
                self.propose(now, NodeRecord::new(node, BootId(0), RecordState::Clean), out);
            }
        }
    }

    /// Removes absent nodes from the status section if they are no longer in `corosync.conf`.
    ///
    /// If fencing is enabled, a node that may run resources is kept until it is fenced. A node that
    /// is still in the CIB's configuration is kept too, because the scheduler fences a configured
    /// node that has no state.
    pub(super) fn forget_removed(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.nodes.nodelist().is_empty() || self.duty() != Duty::Dc {
            return;
        }
        let fencing = self.config.options().fencing;
        let harmless = |node: &NodeId| {
            let is_empty = self.records.get(*node).is_none_or(|record| !record.may_run());
            (!fencing || is_empty) && !self.shows_left_running(*node)
        };
        let removed: Vec<NodeId> = self
            .status()
            .children()
            .filter(|state| state.get("remote_node").is_none())
            .filter_map(|state| state.id()?.parse().ok().map(NodeId))
            .filter(|node| !self.nodes.nodelist().contains_key(node))
            .filter(|node| !self.config.options().nodes.contains_key(node))
            .filter(|node| !self.nodes.view().members.contains_key(node) && harmless(node))
            .collect();
        for node in removed {
            let name = self.name(node);
            self.emit(StatusChange::ForgetNode { node }, out);
            self.want_plan(now, Urgency::Soon, Reason::Removed(name));
        }
    }

    /// Marks an absent node as down, and clears its history and transient attributes.
    pub(super) fn mark_down(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        self.emit(StatusChange::ForgetHistory { node }, out);
        let (name, presence) = (self.name(node), Presence::Down);
        self.emit(StatusChange::Node { node, name, presence }, out);
        self.clear_attributes(node, out);
    }
}
