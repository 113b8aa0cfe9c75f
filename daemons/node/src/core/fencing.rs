//! Connects the fencer to the controller, the tools and the replicated log.
//!
//! Survivors that are only half of the log's voters ignore the raft messages of a node while its
//! fencing is pending. See [`super::survivors`].

use std::collections::BTreeSet;

use crmd::core::attributes::{self, SetAttribute};
use crmd::core::entry::{NodeRecord, RecordState, Watchdog};
use crmd::core::{self as controller, Now};
use membership::raft;
use model::{BootId, ExitCode, Member, NodeId, NodeName, View, WallTime};
use status::problem::{ProblemKind, Text};
use stonithd::core::{
    Action, ClientId, Effect, Event, Message, Record, Request, State, Target, WatchdogGuarantee,
};

use super::alerts::AlertEvent;
use super::interface::Output;
use super::message::{Ask, Caller, FenceParams, Outcome, PeerMessage, Requester, ToolId};
use super::node_core::{NodeCore, QueuedEffect};

/// The maximum age of a finished fencing that still triggers an alert.
const RECENT_MS: u64 = 60_000;

/// The longest wait for sbd to report this host's watchdog. It usually takes half a second.
const WATCHDOG_REPORT_MS: u64 = 5_000;

impl NodeCore {
    pub(super) fn notify_fencer(&mut self, now: Now, event: Event) {
        let mut effects = Vec::new();
        if self.listening.is_active(now.monotonic) {
            self.fencer.handle(now, Event::Listen { until: self.listening.until() }, &mut effects);
        }
        let before: BTreeSet<NodeId> = self.fencer.unfenced_by_hand().collect();
        self.fencer.handle(now, event, &mut effects);
        self.queue.extend(effects.into_iter().map(QueuedEffect::Fencer));
        let after: BTreeSet<NodeId> = self.fencer.unfenced_by_hand().collect();
        if !before.is_subset(&after) {
            // Starts must stay held until the unfencing has voided the fencings of absent nodes.
            self.queue.push_back(QueuedEffect::UnfencingEnded);
        }
        if !after.is_subset(&before) {
            self.publish_unfencings(now, before);
        }
    }

    /// Tells the controller to hold the starts on `nodes` and on those that an operator is unfencing.
    pub(super) fn publish_unfencings(&mut self, now: Now, mut nodes: BTreeSet<NodeId>) {
        nodes.extend(self.fencer.unfenced_by_hand());
        self.notify_controller(now, controller::Event::BeingUnfenced(nodes));
    }

    pub(super) fn handle_fencer_effect(&mut self, now: Now, effect: Effect, out: &mut Vec<Output>) {
        match effect {
            Effect::Send { to, message } => self.send(to, PeerMessage::Fencer(message), out),
            Effect::Describe { agent } => out.push(Output::DescribeFenceAgent { agent }),
            Effect::Run { run, call } => out.push(Output::RunFenceAgent { run, call }),
            Effect::Stop { run } => out.push(Output::StopFenceAgent { run }),
            Effect::Ended(record) => {
                self.alert_of_fencing(now, &record, out);
                self.check_storage_access(now);
                self.fencing_ended(now, &record);
                if self.fencer.targets().any(|one| one.node == record.request.target.node) {
                    // The targets are unchanged, but the node may no longer have to wait.
                    self.admit_members(now);
                }
            }
            Effect::Unfenced(target) => {
                // An operator may unfence an absent node, which gives this partition no access.
                if target.is_some_and(|node| !self.absent_nodes().contains(&node)) {
                    self.doubt_absent_nodes(now);
                }
            }
            Effect::TargetsChanged => self.admit_members(now),
            Effect::Answer { client, result } => {
                let outcome = match result {
                    Ok(message) => Outcome { message, ..Outcome::done() },
                    Err(why) => Outcome::refused(ExitCode::Error, why),
                };
                if let Some(requester) = self.pending_requests.end(client.0) {
                    self.respond(requester, outcome, out);
                }
            }
            Effect::Warn(text) => {
                self.warn(now, ProblemKind::FencingIncident, Text::quote(text), out)
            }
            Effect::Alarm(text) => out.push(Output::Warn(text)),
        }
    }

    /// Sends the membership view and the current fencing targets to the controller. See
    /// `Admitted` in `state/admitted.rs`.
    pub(super) fn admit_members(&mut self, now: Now) {
        let targets: BTreeSet<NodeId> = self.fencer.targets().filter_map(|one| one.node).collect();
        let must_wait = |member: &Member| self.fencer.delays_join(member.id, member.boot);
        let view = self.fencings.admitted.filter(self.view.clone(), self.settings.me, must_wait);
        if self.consensus.voters().len() <= 2 || self.small_quorum.size().is_some() {
            // Block the raft messages of a member that is hidden from the controller because it is
            // being fenced. Otherwise it could sync with this log and continue alone, and this node
            // would not fence it.
            for node in self.others().into_iter().filter(|node| !view.members.contains_key(node)) {
                self.notify_consensus(now, raft::Event::Condemned { node, condemned: true });
            }
        }
        if self.fencings.admitted.replace(&view) {
            self.notify_controller(now, controller::Event::View(view));
        }
        self.notify_controller(now, controller::Event::BeingFenced(targets));
    }

    /// Notifies the controller if a lost node has rebooted while a fence agent is still fencing it.
    /// The node's resources can then start elsewhere without waiting for the agent.
    pub(super) fn confirm_rebooted(&mut self, now: Now, former: &View) {
        let rebooted = |target: &Target| {
            let member = self.view.members.get(&target.node?)?;
            let is_new = !former.has_boot(member.id, member.boot) && target.boot? != member.boot;
            let proof = format!("{} has started again since", target.name);
            // A migration needs no daemon on its target, so it may have reached the new boot.
            (is_new
                && !self.controller.is_absent_target(member.id)
                && !self.may_have_served_apart(member.id))
            .then_some(controller::Event::Fenced { node: member.id, boot: target.boot, proof })
        };
        if self.duty() == controller::interface::Duty::Dc {
            for event in self.fencer.targets().filter_map(rebooted).collect::<Vec<_>>() {
                self.notify_controller(now, event);
            }
        }
    }

    /// Keeps the cluster from seeming idle, or without a watchdog, until sbd has reported.
    pub(super) fn expect_watchdog(&mut self, now: Now) {
        let until = Some(now.monotonic + WATCHDOG_REPORT_MS);
        self.notify_controller(now, controller::Event::WatchdogExpected { until });
    }

    /// Records that this host has a watchdog that resets it if it loses contact with the cluster.
    /// The other nodes can rely on that reset, so resources may run without a fence device.
    pub(super) fn register_watchdog(&mut self, now: Now, watchdog_ms: u64, ends_after_ms: u64) {
        if ends_after_ms == WatchdogGuarantee::NEVER {
            self.notify_controller(now, controller::Event::WatchdogExpected { until: None });
        }
        let node = self.settings.me;
        let Some(own) = self.view.members.get(&node) else { return };
        let (boot, life) = (own.boot, own.incarnation);
        let guard = WatchdogGuarantee { node, boot, life, watchdog_ms, ends_after_ms };
        self.notify_fencer(now, Event::Guarded(guard));
        self.publish_watchdogs(now);
    }

    /// Passes the members' watchdog guarantees (the time after which a lost node has reset itself)
    /// to the controller, which records them in the replicated log. Call this after membership
    /// changes too, because a guarantee can arrive before its sender is listed as a member.
    pub(super) fn publish_watchdogs(&mut self, now: Now) {
        for guard in self.fencer.guards() {
            let WatchdogGuarantee { node, boot: _, life, watchdog_ms, ends_after_ms } = guard;
            if ends_after_ms != WatchdogGuarantee::NEVER {
                let watchdog = Watchdog { life, watchdog_ms, ends_after_ms };
                self.notify_controller(now, controller::Event::WatchdogReported { node, watchdog });
            }
        }
    }

    /// Passes the watchdog guarantees (the time after which a lost node has reset itself) from the
    /// replicated log to the fencer.
    pub(super) fn publish_recorded_watchdogs(&mut self, now: Now) {
        let promise = |record: &NodeRecord| {
            let Watchdog { life, watchdog_ms, ends_after_ms } = record.watchdog?;
            Some(WatchdogGuarantee {
                node: record.node,
                boot: record.boot,
                life,
                watchdog_ms,
                ends_after_ms,
            })
        };
        let promises = self.store.records().values().filter_map(promise).collect();
        self.notify_fencer(now, Event::WatchdogGuarantees(promises));
    }

    /// Notifies the fencer of the nodes that were given resources again after being fenced.
    pub(super) fn publish_readmissions(&mut self, now: Now) {
        let readmitted = self.store.records().values().filter(|record| record.readmissions > 0);
        let counts =
            readmitted.map(|record| ((record.node, record.boot), record.readmissions)).collect();
        self.notify_fencer(now, Event::Readmissions(counts));
    }

    /// Passes a message from another member's fencer to the local fencer.
    pub(super) fn handle_fencer_message(&mut self, now: Now, from: NodeId, message: Message) {
        self.publish_active_devices(now);
        let has_guards = matches!(message, Message::Guards(_));
        let has_records = matches!(message, Message::Records(_));
        let ended = if has_records { self.ended_nodes() } else { Vec::new() };
        self.notify_fencer(now, Event::Message { from, message });
        self.await_returning_nodes(now, &ended);
        if has_guards {
            self.publish_watchdogs(now);
        }
        if has_records && self.policy.unfencing && self.duty() == controller::interface::Duty::Dc {
            self.publish_storage_fencings(now);
        }
    }

    /// Notifies the fencer of the fence devices that are active on this node.
    fn publish_active_devices(&mut self, now: Now) {
        let (section, me) = (self.controller.status(), self.settings.me);
        let devices = self.fencer.devices().iter().map(|device| &device.id);
        let active = devices.filter(|id| controller::is_active(section, me, id)).cloned().collect();
        self.notify_fencer(now, Event::Active(active));
    }

    /// Requests a fencing for the controller's transition.
    pub(super) fn fence_for_plan(
        &mut self,
        now: Now,
        (node, boot): (NodeId, BootId),
        action: &str,
        delay_ms: u64,
    ) {
        let action = Action::parse(action).unwrap_or(Action::Reboot);
        // After a reboot, a node that was given up and cannot reach this one would fence it in turn.
        // Without the log, a member that does not report would be fenced again after each boot.
        // A repetition must not switch on a node that an operator has switched off.
        let stays_off = self.is_given_up(node)
            || (self.repeats_fencing(node) && self.was_switched_off(node))
            || (self.starts_without_log()
                && (self.peers.pings.has_left_unreachable(node)
                    || self.controller.unknown_members().any(|other| other == node)));
        let action = if action.ends_boot() && stays_off { Action::Off } else { action };
        let is_known = self.settings.nodelist.contains_key(&node)
            || self.controller.remote_name(node).is_some()
            || self
                .controller
                .status_nodes()
                .any(|(id, name)| id == node && name != id.to_string());
        if !is_known {
            // The host may serve elsewhere now, and a device could take an ID for another outlet.
            let named = self.controller.seen_nodes().find(|seen| seen.0 == node);
            let name = named.map_or_else(|| node.to_string(), |(_, name)| name.to_owned());
            let reason = format!(
                "node {name} was removed from corosync.conf; make sure that it runs no resources, \
                 then run 'pcs stonith confirm {name}'"
            );
            let ends_boot = action.ends_boot();
            let event = controller::Event::FencingFailed { node, boot, ends_boot, reason };
            return self.notify_controller(now, event);
        }
        if action.ends_boot() && self.is_survivor() {
            self.notify_consensus(now, raft::Event::Condemned { node, condemned: true });
        }
        let target = Target { name: self.name_of(node), node: Some(node), boot: Some(boot) };
        let reason = self.fencings.reason(&target.name);
        let request = Request {
            target,
            action,
            client: "pacemaker-controld".to_owned(),
            user: None,
            reason,
            by_cluster: true,
            delay_ms: Some(delay_ms),
            timeout_ms: self.fencer.timeout_ms(),
            tolerance_ms: 0,
        };
        self.publish_active_devices(now);
        self.notify_fencer(now, Event::Fence { client: None, request });
    }

    /// Returns `true` if the last request that a device has carried out for `node` was `off`.
    fn was_switched_off(&self, node: NodeId) -> bool {
        let last = self.fencer.records().into_iter().rfind(|one| {
            one.request.target.node == Some(node)
                && one.state == State::Done
                && !one.devices.is_empty()
        });
        last.is_some_and(|one| one.request.action == Action::Off)
    }

    /// Resolves a name or node ID to a fencing target. An unknown name is treated as a host outside
    /// the cluster.
    pub(super) fn target(&self, name: &str) -> Target {
        let by_name = self.settings.nodelist.iter().find(|(_, known)| known.as_str() == name);
        let by_id = || {
            let id = NodeId(name.parse().ok()?);
            self.settings.nodelist.get_key_value(&id)
        };
        // A node that was removed from corosync.conf may still run resources.
        let removed = || self.controller.seen_nodes().find(|seen| seen.1 == name);
        let known = by_name.or_else(by_id).map(|(node, name)| (*node, name.as_str()));
        let remote = || Some((self.controller.remote_id(name)?, name));
        match known.or_else(remote).or_else(removed) {
            Some((node, name)) => {
                let boot = self.controller.boot_to_fence(node);
                Target { name: name.to_owned(), node: Some(node), boot: Some(boot) }
            }
            None => Target { name: name.to_owned(), node: None, boot: None },
        }
    }

    /// Handles a local tool's fencing request. The DC decides whether a member may get its storage
    /// back, unless its version cannot.
    pub(super) fn route_fencing(
        &mut self,
        now: Now,
        id: ToolId,
        caller: Caller,
        params: FenceParams,
        out: &mut Vec<Output>,
    ) {
        let unfenced = self.target(&params.target).node.filter(|_| params.action == Action::On);
        let asks_dc = self.policy.unfencing
            && !self.has_older_dc()
            && unfenced
                .is_some_and(|node| self.is_here(node) && self.unfencing_refusal(node).is_none());
        if asks_dc {
            self.route_request(now, id, Ask::Unfence(caller, params), out);
        } else {
            self.fence_for_operator(now, Requester::Tool(id), caller, params, out);
        }
    }

    /// Coordinates a fencing or unfencing that an operator has requested.
    pub(super) fn fence_for_operator(
        &mut self,
        now: Now,
        requester: Requester,
        caller: Caller,
        params: FenceParams,
        out: &mut Vec<Output>,
    ) {
        let target = self.target(&params.target);
        let unfenced = target.node.filter(|_| params.action == Action::On);
        if let Some(why) = unfenced.and_then(|node| self.unfencing_refusal(node)) {
            return self.respond(requester, Outcome::refused(ExitCode::Error, why), out);
        }
        let usual_ms = self.fencer.timeout_ms();
        let request = Request {
            target,
            action: params.action,
            client: caller.client,
            user: Some(caller.user),
            reason: "requested by an operator".to_owned(),
            by_cluster: false,
            delay_ms: params.delay_ms,
            timeout_ms: Some(params.timeout_ms).filter(|ms| *ms > 0).unwrap_or(usual_ms),
            tolerance_ms: params.tolerance_ms,
        };
        self.publish_active_devices(now);
        let client = Some(ClientId(self.pending_requests.begin(requester)));
        self.notify_fencer(now, Event::Fence { client, request });
    }

    /// Handles an operator's confirmation that a node is off.
    pub(super) fn confirm_off(&mut self, now: Now, caller: Caller, name: &str) -> Outcome {
        let target = self.target(name);
        let Some(node) = target.node else {
            let text = format!("{name} is not a node of this cluster");
            return Outcome::refused(ExitCode::NoSuch, text);
        };
        if self.view.members.contains_key(&node)
            || self.sightings.is_unlisted_sender(node)
            || self.controller.remote_boots().any(|one| one.0 == node)
        {
            let text = format!(
                "{name} is not off: its heartbeats arrive; 'pcs stonith fence {name}' switches it off"
            );
            return Outcome::refused(ExitCode::Unsafe, text);
        }
        let has_stopped = self.has_stopped_everything(node, target.boot);
        let (client, user) = (caller.client, Some(caller.user));
        let event = match has_stopped {
            true => Event::ConfirmStopped { target, client, user },
            false => Event::Confirm { target, client, user },
        };
        self.notify_fencer(now, event);
        Outcome::done()
    }

    /// Responds to the confirmations that the log has, or cannot take now. The latter succeed with
    /// a warning, because the members keep them until the log can commit.
    pub(super) fn respond_to_confirmations(&mut self, now: Now, out: &mut Vec<Output>) {
        let is_due = |node: &NodeId| !self.view.quorate || !self.lacks_confirmation(*node);
        let due: Vec<NodeId> = self.fencings.confirmations.nodes().filter(is_due).collect();
        for (id, node) in self.fencings.confirmations.take(now.monotonic, &due) {
            let mut outcome = Outcome::done();
            if self.lacks_confirmation(node) {
                outcome.message = format!(
                    "The cluster cannot store yet that {} is off. If all remaining nodes restart \
                     before this is stored, repeat the confirmation",
                    self.name_of(node)
                );
            }
            out.push(Output::Reply { id, outcome });
        }
    }

    /// Returns `true` if a restarted cluster could still wait for an absent node. Without a DC,
    /// the log may lack the doubt about a node that has stopped.
    fn lacks_confirmation(&self, node: NodeId) -> bool {
        let is_open =
            |one: &NodeRecord| one.may_run() || one.doubted || !one.left_running.is_empty();
        !self.view.members.contains_key(&node)
            && (!self.has_dc() || self.store.records().get(&node).is_none_or(is_open))
    }

    /// Tells the fencer if a member leaves without a clean stop, so that it is not taken for off.
    pub(super) fn handle_peer_left(&mut self, now: Now, node: NodeId) {
        let boot = self.view.members.get(&node).map(|member| member.boot);
        if !self.has_stopped_everything(node, boot) {
            self.notify_fencer(now, Event::LeftRunning(node));
        }
    }

    fn has_stopped_everything(&self, node: NodeId, boot: Option<BootId>) -> bool {
        self.store.records().get(&node).is_some_and(|record| {
            let is_empty = record.state == RecordState::Clean && record.left_running.is_empty();
            is_empty && Some(record.boot) == boot
        })
    }

    fn alert_of_fencing(&mut self, now: Now, record: &Record, out: &mut Vec<Output>) {
        // Do not alert again for a repeated result, or for old history received from other members.
        let is_recent = record.ended.is_some_and(|at| at + RECENT_MS > now.wall);
        let is_done = record.state == State::Done;
        let is_new = self.fencings.mark_alerted(record.id, is_done) && is_recent;
        let failure = match &record.state {
            State::Failed(why) => Some(why.clone()),
            State::Done => None,
            State::Pending | State::Held(_) => return,
        };
        if is_new {
            self.fencings.count(&record.request.target.name, record.request.action, is_done);
            let happened = AlertEvent::Fencing {
                target: record.request.target.name.clone(),
                action: record.request.action.to_string(),
                by: record.delegate.clone().unwrap_or_else(|| "<anyone>".to_owned()),
                origin: format!("{}@{}", record.request.client, record.origin),
                failure,
            };
            self.alert(now, &happened, out);
        }
    }

    /// Passes the result of a fencing to the controller and to raft, whichever member executed the
    /// fencing.
    fn fencing_ended(&mut self, now: Now, record: &Record) {
        let Target { node: Some(node), boot: Some(boot), .. } = record.request.target else {
            return; // no node of this cluster
        };
        let ends_boot = record.request.action.ends_boot();
        // The controller could start resources as soon as it knows the last proof.
        self.void_early_proofs(now);
        let is_void = record.lifted || (ends_boot && self.repeats_fencing(node));
        let failure = match &record.state {
            State::Failed(reason) => Some(reason.clone()),
            State::Done if record.refuted => Some(record.why_refuted()),
            State::Done if is_void => Some("its confirmation is outdated".to_owned()),
            State::Done | State::Pending | State::Held(_) => None,
        };
        if let Some(reason) = failure {
            if ends_boot {
                self.clear_condemned(now, node);
            }
            if ends_boot && record.state == State::Done && self.policy.unfencing {
                self.note_voided_cut(now, &record.request.target);
            }
            let event = controller::Event::FencingFailed { node, boot, ends_boot, reason };
            return self.notify_controller(now, event);
        }
        let event = match &record.state {
            State::Done if ends_boot => {
                self.clear_condemned(now, node);
                if self.view.members.contains_key(&node)
                    && !self.view.has_boot(node, boot)
                    && self.may_have_served_apart(node)
                {
                    // The controller must know the later boot first, so that it waits for its report.
                    self.admit_members(now);
                }
                self.publish_end_of_doubt(now, node);
                if !record.was_member {
                    self.void_remote_proofs(now, node);
                }
                let proof = record.proof.clone();
                controller::Event::Fenced { node, boot: Some(boot), proof }
            }
            // Another member may report an earlier unfencing, which a fencing has undone since.
            State::Done if self.fencer.awaits_unfencing(node, boot) => return,
            State::Done => controller::Event::Unfenced { node, boot },
            State::Failed(_) | State::Pending | State::Held(_) => return,
        };
        self.notify_controller(now, event);
    }

    /// Records that a node may lack its storage, although the fencing that has cut it off proves
    /// nothing. The node is then quarantined and unfenced if it returns.
    fn note_voided_cut(&mut self, now: Now, target: &Target) {
        let known = target.node.and_then(|node| self.store.records().get(&node));
        if let Some(record) = known.filter(|one| one.may_run() && Some(one.boot) == target.boot)
            && self.duty() == controller::interface::Duty::Dc
            && self.fencer.may_be_cut_off(target)
        {
            let doubted =
                NodeRecord { proof: NodeRecord::MAYBE_CUT_OFF.to_owned(), ..record.clone() };
            self.notify_controller(now, controller::Event::CutOff(doubted));
        }
    }

    /// Returns the fencer's confirmation that an absent node has been fenced since its last known
    /// boot.
    pub fn fencing_proof(&self, node: NodeId) -> Option<&str> {
        if self.view.members.contains_key(&node) {
            return None;
        }
        let listed = self.settings.nodelist.get(&node).map(NodeName::as_str);
        let name = listed.or_else(|| Some(self.removed_nodes().find(|one| one.0 == node)?.1))?;
        self.fencer.proof(&self.target(name))
    }

    /// Returns the absent nodes that were removed from corosync.conf, and may still vote or run
    /// resources.
    fn removed_nodes(&self) -> impl Iterator<Item = (NodeId, &str)> {
        self.controller.seen_nodes().filter(|(node, _)| {
            !self.settings.nodelist.contains_key(node) && !self.view.members.contains_key(node)
        })
    }

    /// Returns the nodes on which no sbd daemon reads its mailbox. A node that has stopped in order
    /// matters only if it has left resources running.
    pub fn nodes_without_sbd(&self) -> Vec<String> {
        let stopped = self.store.records().values().filter(|one| {
            one.state == RecordState::Clean
                && !one.left_running.is_empty()
                && !self.view.members.contains_key(&one.node)
        });
        let mut nodes = self.fencer.unguarded();
        nodes.extend(stopped.map(|one| self.name_of(one.node)));
        nodes
    }

    /// Notifies a new DC's controller of the nodes that were confirmed off before it took over, so
    /// that it neither fences nor waits for them.
    pub(super) fn publish_fenced_nodes(&mut self, now: Now) {
        let absent: Vec<(NodeId, NodeName)> = self
            .settings
            .nodelist
            .iter()
            .filter(|(node, _)| !self.view.members.contains_key(*node))
            .map(|(node, name)| (*node, name.clone()))
            .chain(self.removed_nodes().map(|(node, name)| (node, name.into())))
            .chain(
                self.controller
                    .remote_nodes()
                    .filter(|one| !one.is_connected)
                    .map(|one| (one.id, one.name)),
            )
            .collect();
        for (node, name) in absent {
            let target = self.target(name.as_str());
            let Some(proof) = self.fencer.proof(&target).map(str::to_owned) else { continue };
            let known = self.store.records().get(&node);
            let is_known = known.is_some_and(|known| {
                known.state == RecordState::Fenced && Some(known.boot) == target.boot
            });
            self.publish_end_of_doubt(now, node);
            if !is_known {
                self.notify_controller(
                    now,
                    controller::Event::Fenced { node, boot: target.boot, proof },
                );
            }
        }
    }

    /// Notifies the DC's controller of the members that were fenced from their storage by a
    /// partition that could not record the fencing in this log. A member that such a partition has
    /// unfenced is fenced again.
    pub(super) fn publish_storage_fencings(&mut self, now: Now) {
        let was_unfenced =
            |node: &NodeId| self.fencer.was_unfenced(&self.target(&self.name_of(*node)));
        let unfenced = self.view.members.keys().copied().filter(was_unfenced).collect();
        self.notify_controller(now, controller::Event::OnceUnfenced(unfenced));
        for member in self.view.members.values().cloned().collect::<Vec<_>>() {
            let (node, boot) = (member.id, member.boot);
            let target =
                Target { name: member.name.to_string(), node: Some(node), boot: Some(boot) };
            let known = self.store.records().get(&node);
            let known = known.filter(|one| one.state == RecordState::Fenced && one.boot == boot);
            if known.is_some_and(|record| self.was_unfenced_apart(record)) {
                self.request_termination(now, node);
                let active = NodeRecord::new(node, boot, RecordState::Active);
                self.notify_controller(now, controller::Event::CutOff(active));
            } else if let (None, Some(record)) = (known, self.fencer.storage_fencing(&target)) {
                let (proof, stays) = (record.proof.clone(), record.was_member);
                let fenced = NodeRecord::new(node, boot, RecordState::Fenced);
                self.notify_controller(
                    now,
                    controller::Event::CutOff(NodeRecord { proof, stays, ..fenced }),
                );
            } else if let Some(record) = self.store.records().get(&node)
                && record.boot == boot
                && !record.left_running.is_empty()
                && record.proof.is_empty()
                && self.fencer.may_be_cut_off(&target)
            {
                // The boot of another node has voided the proof. Without this record, the node would be
                // unfenced while its resources run.
                let proof = NodeRecord::MAYBE_CUT_OFF.to_owned();
                let doubted = NodeRecord { state: RecordState::Active, proof, ..record.clone() };
                self.notify_controller(now, controller::Event::CutOff(doubted));
            }
        }
    }

    /// Returns `true` if the node of a `Fenced` record was unfenced after this log's last promotion,
    /// which only a partition that was given up does without a record. The nodes' clocks decide.
    pub(super) fn was_unfenced_apart(&self, record: &NodeRecord) -> bool {
        let promoted_at = || WallTime(0) + self.consensus.last_promotion();
        let target =
            || Target { boot: Some(record.boot), ..self.target(&self.name_of(record.node)) };
        self.policy.unfencing
            && record.state == RecordState::Fenced
            && promoted_at() > WallTime(0)
            && self.fencer.was_unfenced_since(&target(), promoted_at())
    }

    /// Sets the attribute that makes the scheduler fence a member.
    pub(super) fn request_termination(&mut self, now: Now, node: NodeId) {
        let (name, value) = (controller::TERMINATE.to_owned(), Some("true".to_owned()));
        let request =
            SetAttribute { node, set: None, name, value, dampening_ms: None, private: false };
        self.notify_attributes(now, attributes::Event::Set(request));
    }

    /// Accepts raft messages again from all nodes that are not being fenced. Called when the survivors
    /// have become the only voters, so that the fenced nodes can rejoin as new members.
    pub(super) fn clear_all_condemned(&mut self, now: Now) {
        let nodes: Vec<NodeId> = self.settings.nodelist.keys().copied().collect();
        for node in nodes {
            self.clear_condemned(now, node);
        }
    }

    /// Accepts raft messages again from each member that has no fencing in progress. Such a member
    /// either returned before this node became the only voter, or its fencing is on hold for an
    /// operator.
    pub(super) fn clear_condemned_members(&mut self, now: Now) {
        for node in self.others() {
            self.clear_condemned(now, node);
        }
    }

    /// Accepts raft messages from `node` again, unless a fencing of it is pending. A proof for an
    /// earlier boot suffices only as long as no later boot has met this node.
    fn clear_condemned(&mut self, now: Now, node: NodeId) {
        if !self.fencer.targets().any(|one| one.node == Some(node)) {
            self.notify_consensus(now, raft::Event::Condemned { node, condemned: false });
        }
    }
}
