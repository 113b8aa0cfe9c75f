//! Simulates the node daemons. Feeds events to the state machine of their main loop, and carries
//! out the outputs.

use crmd::core::interface::Duty;
use membership::core::log_claim::Share;
use membership::core::{Event, Group, Identity};
use model::journal::JournalEvent;
use model::remote::ToRemote;
use model::{ExecutorCommand, Incarnation, Monotonic, NodeId};
use node::core::host_facts::{
    FACTS_INTERVAL_MS, HostFacts, Links, NeededVoters, nodes_with_other_key,
};
use node::core::message::{PeerMessage, RemoteMessage};
use node::core::sbd_report::SbdReporter;
use node::core::store::FEATURE_LEVEL;
use node::core::tickets::{SavedTickets, TicketFile};
use node::core::work::AT_ONCE_BYTES;
use node::core::{Input, NodeCore, Output, RemoteOutput, Settings};
use stonithd::core::device::AgentTraits;
use stonithd::core::{Message, Record, State};

use crate::disk::Batch;
use crate::host::{DaemonInstance, Hang};
use crate::invariants::{one_dc, remote_nodes, safe_start, tickets};
use crate::protection::Protection;
use crate::setting::TOKEN_MS;
use crate::state::device::DeviceClient;
use crate::state::remotes;
use crate::state::ticket::Loss;
use crate::step::Step;
use crate::world::{SimEvent, World};

/// The tick interval of a node daemon's main loop during the [`BUSY_MS`] after any work.
const BUSY_TICK_MS: u64 = 25;

/// The tick interval of a node daemon's main loop when idle. It stays below 100 ms, which the Raft
/// layer would treat as a stall.
const IDLE_TICK_MS: u64 = 75;

const BUSY_MS: u64 = 300;

/// The time without work after which a daemon at rest leaves out ticks.
const REST_AFTER_MS: u64 = 1_000;

/// The maximum duration of a background job on the CIB.
const LONG_WORK_MS: u64 = 400;

/// The maximum time until a failed scheduler run is retried, equal to `cluster-recheck-interval`.
const PLAN_RETRY_MS: u64 = 15_000;

/// The time after which a killed executor is restarted.
const RESTART_EXECUTOR_MS: u64 = 100;

/// The interval between attempts to connect to the executor.
const DIAL_EXECUTOR_MS: u64 = 20;

impl World {
    pub(crate) fn start_daemon(&mut self, node: NodeId, boots: u64) {
        let (seed, salt, uuid) = (self.random.number(), self.random.number(), self.random.id());
        let now = self.now;
        let host = self.host(node);
        let may_start = host.is_in_boot(boots) && host.core.is_none();
        let Some(conf) = host.conf.clone().filter(|_| may_start) else { return };
        host.incarnation = (host.incarnation + 1).max(now);
        let incarnation = Incarnation(host.incarnation);
        let (boot, marked, last_view) = (host.boot, host.marked, host.last_view);
        let durable = host.disk.read();
        let has_log = durable.as_ref().is_some_and(|log| !log.is_unwritten());
        let identity = Identity { node, boot, incarnation, seed, last_view };
        let settings = Settings {
            me: node,
            boot,
            incarnation,
            nodelist: conf.names(),
            unnamed: Default::default(),
            arbitrators: self.setting.arbitrator.into_iter().collect(),
            cluster_name: "sim".to_owned(),
            uuid: format!("{uuid:032x}"),
            version: "sim".to_owned(),
            salt,
            token_ms: TOKEN_MS,
            has_setup_marker: marked,
            seed: None,
            existing_cib_version: None,
            decisions: String::new(),
            attributes: self.host(node).kept_attributes.clone(),
            met: self.host(node).kept_met.clone(),
            may_go_alone: true,
            // Let half of the daemons run all CIB work as background jobs, by setting the size
            // limit for inline work to 0.
            at_once_bytes: if salt % 2 == 0 { AT_ONCE_BYTES } else { 0 },
        };
        let clocks = self.clocks(node, now);
        let mut first = Vec::new();
        let mut core = NodeCore::open(settings, durable, clocks, &mut first);
        core.restore_fencings(self.host(node).disk.fencings.clone());
        if let Some(events) = self.procedures.events.get(&node) {
            core.restore_events(events.clone());
        }
        let (leases, saved_at) = self.host(node).kept_leases.clone();
        let revocations = self.host(node).kept_revocations.clone();
        let saved = SavedTickets { leases, age_ms: now - saved_at, revocations };
        core.restore_tickets(clocks, &saved, &mut first);
        for input in self.restored_connections(node) {
            core.handle(clocks, input, &mut first);
        }
        let mut group = Group::new(identity, self.group_conf(node, &conf), Monotonic(0));
        let is_recent = |(then, at)| then == boot && now - at <= node::core::QUORUM_MEMORY_MS;
        let is_restarting = self.host(node).had_quorum.is_some_and(is_recent);
        if let Some(votes) = self.host(node).kept_votes.clone().filter(|_| is_restarting && has_log)
        {
            group.restore_votes(votes);
        }
        let (life, first_connection) = (incarnation.0, self.number());
        self.host(node).core = Some(DaemonInstance {
            life,
            began: now,
            conf: conf.clone(),
            group,
            core,
            voucher: SbdReporter::default(),
            device: DeviceClient::default(),
            view_at: now,
            known_members: Default::default(),
            proposed: Vec::new(),
            worked_at: now,
            ticked_at: now,
            job_ends_at: 0,
            stood_in_until: 0,
            facts_due: now + FACTS_INTERVAL_MS,
            service_reports: Vec::new(),
            service_seen_at: Default::default(),
            leave_requested_at: None,
            left_in_order: None,
            is_withdrawn: false,
            group_due: 0,
            group_wake: u64::MAX,
            frozen_until: 0,
            stalled_until: 0,
            executor_link: None,
            first_connection,
        });
        self.note(|| format!("n{node} node daemon {life} starts"));
        self.chronicle.note_start(node);
        self.keys.load(node);
        self.configure_device_client(node);
        self.carry_out(node, life, false, first);
        self.inherit_fence_agents(node, life);
        if is_restarting {
            self.group_event(node, Event::Restarted);
            if self.host(node).last_members == 1 {
                self.group_event(node, Event::WasAlone);
            }
            if conf.nodes.len() == 2 {
                self.group_event(node, Event::WaitForAllSatisfied);
            }
        }
        self.group_event(node, Event::Tick { late_ms: 0 });
        self.after(BUSY_TICK_MS, SimEvent::DaemonTick { node, life });
        self.after(1, SimEvent::DialExecutor { node, life });
        for other in conf.nodes.into_iter().filter(|other| *other != node) {
            let after = self.random.between(5, 60);
            self.dial_later(node, other, after);
        }
    }

    /// Terminates a node daemon and closes its connections.
    pub(crate) fn end_daemon(&mut self, node: NodeId) {
        let mut chance = self.random.clone();
        let host = self.host(node);
        let Some(core) = host.core.take() else { return };
        if !host.disk.has_failed {
            host.disk.fencings = core.core.fencer().archive();
        }
        host.disk.daemon_died(&mut chance);
        let share = core.core.consensus().claim().map(|claim| claim.judge(&[node]).share);
        host.crashed_as_survivor = share == Some(Share::Half) && !core.core.is_leaving();
        self.random = chance;
        self.note(|| format!("n{node} node daemon {} ends", core.life));
        self.client.forget(node);
        if self.operator.command.as_ref().is_some_and(|command| command.node == node) {
            self.end_command();
        }
        self.close_device_client(&core.device);
        self.break_wires_of(node);
        self.executor_daemon_disconnected(node);
        self.break_dlm_link(node);
        self.drop_links_of(node, true);
        self.fail_requests_to(node);
    }

    pub(crate) fn kill_daemon(&mut self, node: NodeId, back_after: u64) {
        if self.host(node).core.is_none() {
            return;
        }
        let boots = self.host(node).boots;
        self.end_daemon(node);
        self.after(back_after, SimEvent::StartDaemon { node, boots });
    }

    pub(crate) fn daemon_of(&mut self, node: NodeId, life: u64) -> Option<&mut DaemonInstance> {
        self.hosts.get_mut(&node)?.core.as_mut().filter(|core| core.life == life)
    }

    pub(crate) fn daemon_ticks(&mut self, node: NodeId, life: u64) {
        let late = if !self.calm && self.random.permille(20) { self.random.below(100) } else { 0 };
        let now = self.now;
        let Some(daemon) = self.daemon_of(node, life) else { return };
        if daemon.left_in_order.is_some() {
            return;
        }
        let pause = if now < daemon.worked_at + BUSY_MS { BUSY_TICK_MS } else { IDLE_TICK_MS };
        let rest_ms = daemon.core.rest_interval_ms(Monotonic(now - daemon.began));
        let rests = now >= daemon.worked_at + REST_AFTER_MS
            && rest_ms.is_some_and(|ms| now + pause <= daemon.ticked_at + ms);
        if !rests {
            daemon.ticked_at = now;
        }
        let view = daemon.core.view();
        if !view.members.is_empty() {
            let (quorate, members) = (view.quorate, view.members.len());
            let host = self.host(node);
            host.last_members = members;
            host.had_quorum = quorate.then_some((host.boot, now));
        }
        self.after(pause + late, SimEvent::DaemonTick { node, life });
        if !rests {
            self.input(node, life, Input::Tick);
            self.report_facts(node, life);
        }
        if self.setting.has_sbd(node) || self.setting.guards_remotes {
            self.send_sbd_report(node, life);
        }
    }

    /// Periodically tells a node daemon's main loop about its heartbeat links, membership warnings
    /// and a lost executor connection. Does nothing until the next report is due.
    fn report_facts(&mut self, node: NodeId, life: u64) {
        let now = self.now;
        let Some(daemon) = self.daemon_of(node, life).filter(|daemon| now >= daemon.facts_due)
        else {
            return;
        };
        daemon.facts_due = now + FACTS_INTERVAL_MS;
        let at = Monotonic(now - daemon.began);
        let has_feature_level = daemon.core.store().feature_level() >= FEATURE_LEVEL;
        let group = daemon.group.status(at);
        let warnings = daemon.group.warnings(at);
        let facts = HostFacts {
            other_keys: nodes_with_other_key(&group, &warnings),
            membership_warnings: warnings,
            links: Links::of(&group),
            needed_voters: NeededVoters::of(&group),
            ..HostFacts::default()
        };
        if daemon.executor_link.is_none() && daemon.core.is_executor_connected() {
            self.input(node, life, Input::ExecutorDown);
        }
        self.input(node, life, Input::HostFacts(Box::new(facts)));
        self.host(node).has_feature_level = has_feature_level;
        self.collect_service_reports(node, life);
        let concluded = self.ask_doubted_nodes(node, life);
        self.ask_for_service(node, life, &concluded);
    }

    /// Passes an input to a node daemon and applies the outputs.
    pub(crate) fn input(&mut self, node: NodeId, life: u64, input: Input) {
        let (now, wall) = (self.now, self.wall(node));
        if self.daemon_of(node, life).is_none_or(|daemon| daemon.left_in_order.is_some()) {
            return;
        }
        if let Input::FenceAgentEnded { run, .. } = &input {
            self.host(node).fence_runs.remove(run);
        }
        if let Input::View(view) = &input {
            // The view that ends here may explain the repetition of a fencing.
            let missing = self.missed_by(node);
            self.causes.note_missing(node, &missing);
            self.chronicle.note_view(view, &self.ids());
            self.observe_view(node, life, view);
        }
        let Some(core) = self.daemon_of(node, life) else { return };
        if !input.is_routine() {
            core.worked_at = now;
        }
        let clocks = crmd::core::Now { monotonic: Monotonic(now - core.began), wall };
        // Note whether the input is a command from a remote DC, which this daemon merely relays to
        // its executor.
        let is_relayed = matches!(
            &input,
            Input::Peer {
                message: PeerMessage::Command(_)
                    | PeerMessage::Remotes(RemoteMessage::Forward { .. }),
                ..
            }
        );
        let (role, mut out) = (core.core.controller().duty(), Vec::new());
        let had_quorum = core.core.view().quorate;
        core.core.handle(clocks, input, &mut out);
        if core.core.view().quorate != had_quorum {
            // Treat a change of quorum as a membership change, because a node that is shutting down
            // can lose quorum without new members being reported.
            core.view_at = now;
        }
        let role_now = core.core.controller().duty();
        if role_now != role {
            let event = self.events;
            if let Some(daemon) = self.daemon_of(node, life).filter(|_| role == Duty::Coordinator) {
                daemon.stood_in_until = event;
            }
            self.note(|| format!("n{node} is {role_now:?} now"));
            if role_now == Duty::Dc && self.client.configured {
                self.counts.elections += 1;
                self.reach_step(Step::Election, node, node);
                self.observe_promotion(node);
                self.observe_generation(node);
            }
        }
        self.carry_out(node, life, is_relayed, out);
    }

    fn carry_out(&mut self, node: NodeId, life: u64, is_relayed: bool, outputs: Vec<Output>) {
        let mut snapshots = Vec::new();
        for output in outputs {
            match output {
                Output::Send { to, message, snapshot } => {
                    if let PeerMessage::Command(command) = &message {
                        self.judge_command(node, to, command);
                    }
                    if let PeerMessage::Remotes(RemoteMessage::Forward { name, message }) = &message
                    {
                        self.judge_remote_command(node, name.as_str(), message);
                    }
                    if let PeerMessage::Fencer(message) = &message {
                        self.observe_fencer(node, to, message);
                    }
                    self.send(node, to, message);
                    if snapshot {
                        snapshots.push(to);
                    }
                }
                Output::Persist { seq, records, sync } => {
                    self.persist(
                        node,
                        life,
                        Batch { seq, records, sync, took_ms: 0, acknowledged_early: false },
                    );
                }
                Output::Work(job) => {
                    let took = if self.calm { 1 } else { self.random.below(LONG_WORK_MS) };
                    let ends_at = self.now + took;
                    if let Some(daemon) = self.daemon_of(node, life) {
                        daemon.job_ends_at = ends_at;
                    }
                    let input = Box::new(Input::JobFinished(Box::new(job.run())));
                    self.after(took, SimEvent::Input { node, life, input });
                }
                Output::KeepMet(text) => self.host(node).kept_met = text,
                Output::KeepAttributes(text) => self.host(node).kept_attributes = text,
                Output::KeepTickets { file: TicketFile::Leases, text } => {
                    self.host(node).kept_leases = (text, self.now)
                }
                Output::KeepTickets { file: TicketFile::Revocations, text } => {
                    self.host(node).kept_revocations = text
                }
                Output::LogCreated => self.host(node).marked = false,
                Output::Executor(command) => {
                    if !is_relayed {
                        self.judge_command(node, node, &command);
                    }
                    self.command_executor(node, command);
                }
                Output::PingExecutor => self.after(1, SimEvent::ExecutorPinged { node, life }),
                Output::RestartExecutor => self.kill_executor(node, RESTART_EXECUTOR_MS),
                Output::TestOwnPort => {
                    let is_open = !matches!(self.host(node).hang, Some((Hang::Messages, _)));
                    let input = Box::new(Input::OwnPortTested { is_open });
                    self.after(1, SimEvent::Input { node, life, input });
                }
                Output::SuspendHeartbeats(suspends) => self.withdraw(node, life, suspends),
                Output::Reply { id, outcome } => {
                    self.respond_to_driver(node, id, &outcome);
                    self.handle_response(node, id, &outcome);
                }
                Output::Plan { plan, document, now } => {
                    self.plan(node, life, plan, &document, now);
                }
                Output::DescribeFenceAgent { agent } => {
                    let host_argument = Some("plug".to_owned());
                    let traits = Ok(AgentTraits { host_argument, ..AgentTraits::default() });
                    let input = Box::new(Input::FenceAgentDescribed { agent, traits });
                    let after = self.random.between(1, 300);
                    self.after(after, SimEvent::Input { node, life, input });
                }
                Output::RunFenceAgent { run, call } => self.run_fence_agent(node, run, &call),
                Output::StopFenceAgent { run } => self.stop_fence_agent(node, run),
                Output::Journal(entry) => self.observe_journal(node, &entry.what),
                Output::Leave { in_order } => self.leave(node, life, in_order),
                Output::Reload => self.after(1, SimEvent::Reload { node }),
                Output::Dlm(message) => self.to_dlm(node, message),
                Output::Remote(output) => {
                    if let (RemoteOutput::Send { name, message }, false) = (&output, is_relayed) {
                        self.judge_remote_command(node, name.as_str(), message);
                    }
                    self.carry_out_remote(node, life, output);
                }
                Output::Event(event) => {
                    self.procedures.store(node, &event);
                    self.chronicle.add(node, event, self.now);
                }
                Output::Warn(text) => self.note(|| format!("n{node} warns: {text}")),
                Output::SoleVoter => self.group_event(node, Event::WaitForAllSatisfied),
                Output::LogChanged(_) if self.removed == Some(Protection::HalfHasMetOthers) => {}
                Output::LogChanged(claim) => {
                    self.note(|| format!("n{node} claims {claim:?}"));
                    self.group_event(node, Event::Log(claim));
                }
                Output::ExpectVotes(votes) => {
                    self.group_event(node, Event::ExpectedVotes(votes));
                }
                Output::ServesWithoutQuorum(serves) => {
                    self.group_event(node, Event::ServesWithoutQuorum(serves));
                }
                Output::Archive { why, document } => {
                    self.observe_archive(&document);
                    self.note(|| format!("n{node} archives its document: {why}"));
                    let winner = self.any_other_node(node);
                    self.reach_step(Step::GaveWay, winner, node);
                }
                Output::SaveDocument(_)
                | Output::SaveChangeRecord(_)
                | Output::KeepBeforeSplit(_)
                | Output::KeepDecisions(_)
                | Output::Alert(_)
                | Output::SaveInput { .. }
                | Output::Announce(_) => {}
            }
        }
        for to in snapshots {
            self.input(node, life, Input::SnapshotSent { to, delivered: true });
        }
    }

    fn observe_journal(&mut self, node: NodeId, what: &JournalEvent) {
        self.note(|| format!("n{node} journal: {what:?}"));
        match what {
            JournalEvent::FailCount { operation, .. } if operation == "promote_0" => {
                self.clean_up_late_promotion();
            }
            JournalEvent::FailCount { count, resource, .. } if count == "INFINITY" => {
                self.clean_up_late_failure();
                self.clean_up_remote_failure(resource.as_str());
            }
            JournalEvent::FencingFailed { node: name, .. } => {
                if let Some(remote) =
                    remotes::named(name.as_str()).filter(|one| !remotes::is_guest(*one))
                {
                    self.confirm_remote_off(remote);
                } else if let Some((target, _)) =
                    self.conf.names().into_iter().find(|(_, n)| n == name)
                {
                    self.confirm_after_failure(node, target);
                }
            }
            JournalEvent::Fenced { node: name, .. } => {
                let fenced = self.conf.names().into_iter().find(|(_, n)| n == name);
                let fenced = fenced.map(|(id, _)| id).or_else(|| remotes::named(name.as_str()));
                let fenced = fenced.unwrap_or(node);
                self.host(fenced).is_cut_off_unnoticed = false;
                self.reach_step(Step::Confirmed, node, fenced);
            }
            _ => {}
        }
    }

    fn observe_fencer(&mut self, from: NodeId, to: NodeId, message: &Message) {
        let Message::Records(records) = message else {
            return self.note(|| format!("n{from} fencer to n{to}: {message:?}"));
        };
        self.note(|| {
            let brief = |record: &Record| {
                let (id, request) = (record.id, &record.request);
                let state = if record.has_ended() { "ended" } else { "open" };
                format!(
                    "{}.{} {} {} {state}",
                    id.by,
                    id.number % 1_000,
                    request.action,
                    request.target.name
                )
            };
            format!(
                "n{from} records to n{to}: {}",
                records.iter().map(brief).collect::<Vec<_>>().join(", ")
            )
        });
        let pending = records.iter().filter(|record| record.state == State::Pending);
        let mut requests = pending.map(|record| &record.request);
        let target = requests.find(|r| r.action.ends_boot()).map(|request| &request.target);
        if let Some(target) = target.and_then(|one| remotes::named(&one.name).or(one.node)) {
            self.reach_step(Step::FencingRequested, from, target);
        }
    }

    fn judge_remote_command(&mut self, node: NodeId, name: &str, message: &ToRemote) {
        if let (Some(target), ToRemote::Command(command)) = (remotes::named(name), message) {
            self.judge_command(node, target, command);
        }
    }

    fn judge_command(&mut self, node: NodeId, target: NodeId, command: &ExecutorCommand) {
        let Some(authority) = one_dc::authority(command) else { return };
        let Some(core) = self.hosts.get(&node).and_then(|host| host.core.as_ref()) else {
            return;
        };
        // One input can yield the last command of a coordinator, and then make it the DC.
        let is_of_coordinator = core.stood_in_until == self.events
            && (authority.generation, authority.term) < core.core.consensus().authority();
        let leads = core.core.controller().duty() == Duty::Dc && !is_of_coordinator;
        let may_repeat_term =
            self.schedule.restored_node == Some(node) || self.may_have_rival(core);
        let view = core.core.view();
        // A partition that ignores its lack of quorum cannot learn of a revocation elsewhere.
        let knows_ticket = view.quorate || !self.setting.ignores_quorum();
        let has_expiry = knows_ticket || tickets::has_expiry(&core.core);
        let stranded = remote_nodes::stranded(self, view);
        if let ExecutorCommand::Execute { operation, .. } = command {
            let is_cut_off = |id| self.find_host(id).is_some_and(|host| !host.has_storage);
            let is_harmless = is_cut_off(node) && is_cut_off(target) && self.operator.has_given_up;
            let outcome = safe_start::check(
                self.all_hosts().filter(|_| !is_harmless),
                &self.setting,
                core.core.view(),
                target,
                operation,
            );
            self.causes.note_stranded(&stranded);
            self.note(|| {
                format!("n{node} to executor of n{target}: {} under {authority}", operation.key())
            });
            let place = self.host_of_guest(target).unwrap_or(target);
            if !self.find_host(place).is_some_and(|host| host.cut_off_at.is_some() && place == node)
            {
                self.record_exclusion_of(&operation.resource, outcome);
            }
            let is_known = |loss: &Loss| knows_ticket || (*loss != Loss::Revocation && has_expiry);
            let loss = self.ticket.loss.filter(is_known);
            if let Some(loss) = loss.filter(|_| self.terms.is_newest(authority)) {
                self.record_check(tickets::check_start(loss, self.now, operation));
            }
            if operation.action == model::AgentAction::Start {
                self.reach_step(Step::StartSent, node, target);
            }
        }
        if leads && !may_repeat_term {
            let outcome = self.terms.note(node, authority);
            self.record_check(outcome);
        }
    }

    fn persist(&mut self, node: NodeId, life: u64, mut batch: Batch) {
        self.step_by_action(node, node);
        let mut took = self.random.between(0, if self.calm { 2 } else { self.setting.write_ms });
        let now = self.now;
        let skips = self.removed == Some(Protection::Persistence) && !self.calm;
        let host = self.host(node);
        if host.disk.has_failed {
            return;
        }
        let (slow_until, slow_ms) = host.disk.slow;
        if slow_until > now {
            took += slow_ms;
        }
        batch.took_ms = took;
        batch.acknowledged_early = skips;
        let seq = batch.seq;
        host.disk.push(batch);
        if skips {
            took += 3_000;
        }
        let host = self.host(node);
        host.disk.free_at = host.disk.free_at.max(now) + took;
        let at = host.disk.free_at;
        self.at(at, SimEvent::DiskDone { node, life });
        if skips {
            let input = Box::new(Input::Persisted { seq, took_ms: 1 });
            self.after(1, SimEvent::Input { node, life, input });
        }
    }

    pub(crate) fn disk_done(&mut self, node: NodeId, life: u64) {
        if self.daemon_of(node, life).is_none() {
            return;
        }
        if self.host(node).disk.full_until > self.now {
            return self.fail_write(node, life);
        }
        let Some(batch) = self.host(node).disk.finish() else { return };
        if !batch.acknowledged_early {
            let input = Box::new(Input::Persisted { seq: batch.seq, took_ms: batch.took_ms });
            self.after(0, SimEvent::Input { node, life, input });
        }
    }

    fn plan(
        &mut self,
        node: NodeId,
        life: u64,
        plan: u64,
        document: &cib::Element,
        now: model::WallTime,
    ) {
        self.plans += 1;
        let dies = self.has_random_failures() && self.random.permille(5);
        if dies {
            self.causes.note_fault();
            self.host(node).changed_at = self.now + PLAN_RETRY_MS;
        }
        let answer = if dies {
            Err("the simulated scheduler died".to_owned())
        } else {
            crate::scheduler::plan(document, now)
        };
        let traced = answer.as_ref().ok().filter(|_| self.trace.is_some());
        if let Some(cycle) = traced.and_then(|answer| pengine::check::cycle(&answer.graph)) {
            let input = document.to_xml_compact();
            self.note(|| format!("n{node} gets a plan in which {cycle}, for the input {input}"));
        }
        let took = if self.calm { 2 } else { self.random.between(1, 40) };
        let input = match answer {
            Ok(answer) => Input::Planned { plan, graph: answer.graph, severity: answer.severity },
            Err(reason) => {
                self.note(|| format!("n{node} gets no plan {plan}: {reason}"));
                if !dies && self.plan_failure.is_none() {
                    self.note(|| format!("the input was {}", document.to_xml_compact()));
                }
                if !dies {
                    self.plan_failure = Some(reason.clone());
                }
                Input::PlanFailed { plan, reason }
            }
        };
        self.after(took, SimEvent::Input { node, life, input: Box::new(input) });
    }

    pub(crate) fn dial_executor_later(&mut self, node: NodeId) {
        if let Some(core) = self.hosts.get(&node).and_then(|host| host.core.as_ref()) {
            let life = core.life;
            self.after(DIAL_EXECUTOR_MS, SimEvent::DialExecutor { node, life });
        }
    }

    /// Connects a node daemon to its executor, or retries later if the executor is unavailable.
    pub(crate) fn dial_executor(&mut self, node: NodeId, life: u64) {
        let link = self.number();
        let Some(core) = self.daemon_of(node, life) else { return };
        if core.executor_link.is_some() {
            return;
        }
        // Retry later if the executor is absent or paused, because it must respond for the
        // connection to be established.
        let now = self.now;
        if self.host(node).executor.as_ref().is_none_or(|executor| executor.frozen_until > now) {
            return self.dial_executor_later(node);
        }
        if let Some(core) = self.daemon_of(node, life) {
            core.executor_link = Some(link);
        }
        self.after(0, SimEvent::Input { node, life, input: Box::new(Input::ExecutorUp) });
        self.executor_daemon_connected(node, link);
    }
}
