//! The event loop, which feeds inputs to the daemon's state machine one at a time and dispatches
//! its outputs.

use std::pin::Pin;
use std::time::Duration;

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::Sleep;

use model::journal::JournalEvent;

use crate::core::host_facts::{FACTS_INTERVAL_MS, HostFacts, Incident};
use crate::core::message::{Action, Caller, Outcome, ToolId, ToolRequest};
use crate::core::tickets::TicketFile;
use crate::core::work::JobDone;
use crate::core::{Input, NodeCore, Output};
use crate::wire::{MessageWriter, message_from_wire};

use super::alerts::Alerts;
use super::clock::Clock;
use super::conf;
use super::disk::{Batch, FileWrite, LogDone};
use super::dlm_link::DlmLink;
use super::driver_process::DriverProcess;
use super::executor_link::{ExecutorInput, ExecutorLink};
use super::fence_agents::FenceAgents;
use super::heartbeats::GroupInput;
use super::info;
use super::liveness_checks::LivenessChecks;
use super::log_lines;
use super::network::{Network, NetworkInput};
use super::peers::PeerInput;
use super::planner::Planner;
use super::publisher::Publisher;
use super::reload::{ReloadOrigin, Reread, Rereads};
use super::remote_links::RemoteLinks;
use super::sbd_report::SbdClient;
use super::storage::Storage;
use super::ticks::{Rest, Ticks};
use super::tools::ToolInput;

/// The number of inputs taken from one source before the other sources are polled.
const INPUT_BATCH_MAX: usize = 64;

/// The reserved tool ID for the daemon's own requests.
const INTERNAL_TOOL_ID: ToolId = ToolId(0);

/// The reason why the event loop ended.
#[derive(Debug)]
pub(super) enum End {
    /// This node has left the cluster. If `in_order` is `false`, resources may still be running.
    Left { in_order: bool },
    /// The disk was full and has free space again, so the daemon must restart to rejoin the
    /// replicated log. Resources keep running.
    StartAgain,
}

/// The I/O components of the daemon. Each owns its state, its queues and its tasks.
pub(super) struct Components {
    pub(super) network: Network,
    pub(super) storage: Storage,
    pub(super) executor: ExecutorLink,
    pub(super) dlm: DlmLink,
    pub(super) remotes: RemoteLinks,
    pub(super) planner: Planner,
    pub(super) fence_agents: FenceAgents,
    pub(super) checks: LivenessChecks,
    pub(super) alerts: Alerts,
    pub(super) sbd: SbdClient,
    pub(super) tool_inputs: mpsc::Receiver<ToolInput>,
    pub(super) publisher: Publisher,
    pub(super) rereads: Rereads,
}

/// The node daemon's state machine and the I/O components that execute its outputs.
pub(super) struct Daemon {
    core: NodeCore,
    io: Components,
    clock: Clock,
    ticks: Ticks,
    driver: DriverProcess,
    /// The background jobs on the CIB that would block the event loop.
    jobs: JoinSet<JobDone>,
    /// The time of the next check of this host, relative to the daemon's start.
    next_host_check: Duration,
    /// Set once this node may leave. The value is `true` for a graceful leave.
    leaving: Option<bool>,
}

impl Daemon {
    pub(super) fn new(core: NodeCore, clock: Clock, io: Components) -> Self {
        let (ticks, jobs) = (Ticks::default(), JoinSet::new());
        let next_host_check = Duration::from_millis(FACTS_INTERVAL_MS);
        let driver = DriverProcess::default();
        Self { core, io, clock, ticks, driver, jobs, next_host_check, leaving: None }
    }

    /// Runs the event loop until this node has left or the daemon must exit. `tick` is its timer.
    pub(super) async fn run(
        mut self,
        first: Vec<Output>,
        mut tick: Pin<&mut Sleep>,
    ) -> std::io::Result<End> {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;

        let mut is_restart_prepared = false;
        self.carry_out(first);
        let in_order = loop {
            if let Some(in_order) = self.leaving {
                break in_order;
            }
            let due = self.clock.instant(self.next_tick()).into();
            if tick.deadline() != due {
                tick.as_mut().reset(due);
            }
            tokio::select! {
                () = &mut tick => self.tick(),
                Some(input) = self.io.network.next() => self.handle_network_input(input),
                Some(done) = self.io.storage.next() => match done {
                    LogDone::Written { seq, took_ms } => {
                        self.step(Input::Persisted { seq, took_ms });
                    }
                    LogDone::Failed { seq, error } => {
                        self.step(Input::PersistFailed { seq, error });
                    }
                    LogDone::Restored => self.step(Input::Incident(Incident::LogRestored)),
                    LogDone::RestartPrepared => is_restart_prepared = true,
                },
                Some(done) = self.jobs.join_next() => match done {
                    Ok(done) => self.step(Input::JobFinished(Box::new(done))),
                    // End the daemon if a background job has panicked, because its updated copy of
                    // the configuration is lost.
                    Err(error) => return Err(std::io::Error::other(error)),
                },
                Some(input) = self.io.executor.next() => {
                    self.handle_executor_input(input);
                    for _ in 0..INPUT_BATCH_MAX {
                        let Some(input) = self.io.executor.try_next() else { break };
                        self.handle_executor_input(input);
                    }
                }
                Some(inputs) = self.io.planner.next() => inputs.into_iter().for_each(|input| self.step(input)),
                Some(input) = self.io.dlm.next() => self.step(Input::Dlm(input)),
                Some(input) = self.io.remotes.next() => self.step(Input::Remote(input)),
                Some(input) = self.io.alerts.next() => self.step(input),
                Some(input) = self.io.fence_agents.next() => self.step(input),
                Some(input) = self.io.checks.next() => self.step(input),
                Some(input) = self.io.tool_inputs.recv() => self.handle_tool_input(input),
                Some(reread) = self.io.rereads.next() => self.apply_conf(reread),
                _ = terminate.recv() => self.request_shutdown(),
                _ = interrupt.recv() => self.request_shutdown(),
            }
            // The timer cannot fire while inputs keep this thread busy.
            if self.leaving.is_none() && self.next_tick() <= self.clock.elapsed() {
                self.tick();
            }
            self.io.network.flush();
            self.io.dlm.flush();
            self.io.storage.save_fencings(&self.core);
            self.io.publisher.note_log(self.core.log_progress());
            if self.io.publisher.take_due(self.clock.elapsed()) {
                self.io.publisher.publish(self.core.document_parts());
            }
            let is_leaving = self.leaving.is_some() || self.core.is_leaving();
            if self.io.storage.poll_restart(is_restart_prepared && !is_leaving) {
                return Ok(End::StartAgain);
            }
        };
        self.io.storage.discard_restart_state();
        self.io.network.leave().await;
        self.io.sbd.end(in_order).await;
        Ok(End::Left { in_order })
    }

    /// Returns the time of the next tick, relative to the daemon's start.
    fn next_tick(&self) -> Duration {
        let due = self.ticks.due(self.core.settings().token_ms, || {
            let interval_ms = self.core.rest_interval_ms(self.clock.now().monotonic)?;
            let interval = Duration::from_millis(interval_ms);
            Some(Rest { interval, is_leader: self.core.consensus().leadership().is_leader })
        });
        self.io.sbd.next_report().map_or(due, |report| due.min(report))
    }

    fn tick(&mut self) {
        self.ticks.ticked(self.clock.elapsed());
        self.step(Input::Tick);
        self.follow_token();
        self.io.planner.log_remarks();
        self.check_host();
        let now = self.clock.elapsed();
        self.driver.poll(now, self.core.needs_driver());
        if self.io.sbd.is_due(now) {
            self.report_health(now);
            self.announce_watchdog();
        }
    }

    fn handle_network_input(&mut self, input: NetworkInput) {
        match input {
            NetworkInput::Group(input) => {
                self.handle_membership_input(input);
                self.announce_watchdog();
            }
            NetworkInput::Device(notice) => self.record_device_event(notice),
            NetworkInput::Key(request) => self.io.network.handle_key_request(request, &self.core),
            NetworkInput::Peer(input) => {
                self.handle_peer_input(input);
                for _ in 0..INPUT_BATCH_MAX {
                    let Some(input) = self.io.network.try_next_peer_input() else { break };
                    self.handle_peer_input(input);
                }
            }
        }
    }

    /// Notifies the state machine if the heartbeat thread's token timeout has changed.
    fn follow_token(&mut self) {
        let token_ms = self.io.network.heartbeats().token_ms();
        if token_ms != self.core.settings().token_ms {
            self.step(Input::Token(token_ms));
        }
    }

    /// Reports to sbd, and acts on what the report allows.
    fn report_health(&mut self, now: Duration) {
        let silence = self.io.network.heartbeats().silence();
        let former_limit_ms = self.io.sbd.reporter().token_limit_ms();
        if self.io.sbd.report(now, &self.core, silence) && self.core.owes_leases() {
            self.step(Input::Remote(crate::core::RemoteInput::Healthy));
        }
        if self.io.sbd.reporter().is_sound() && self.core.bridges_leases() {
            self.step(Input::Remote(crate::core::RemoteInput::Sound));
        }
        let limit_ms = self.io.sbd.reporter().token_limit_ms();
        if limit_ms != former_limit_ms {
            self.io.network.heartbeats().limit_token(limit_ms);
        }
    }

    /// Announces how soon this host's watchdog resets it after it loses the cluster, if that time
    /// is new or has changed. The remote nodes get the same token for theirs.
    fn announce_watchdog(&mut self) {
        let heartbeats = self.io.network.heartbeats();
        let longest_ms = heartbeats.silence().map(|silence| silence.longest_token_ms);
        let token_ms = longest_ms.unwrap_or_else(|| heartbeats.token_ms());
        if token_ms != self.core.longest_token_ms() {
            self.step(Input::LongestToken(token_ms));
        }
        if let Some(guard) = self.io.sbd.new_guarantee(&self.core, token_ms) {
            self.step(guard);
        }
    }

    /// Starts a graceful shutdown, which stops resources first, in response to a signal.
    fn request_shutdown(&mut self) {
        let action = Action::Leave { all: false };
        let request = ToolRequest::Act { caller: Caller::default(), action };
        self.step(Input::Tool { id: INTERNAL_TOOL_ID, request });
    }

    fn step(&mut self, input: Input) {
        let mut out = Vec::new();
        let now = self.clock.now();
        let since_start = self.clock.elapsed();
        self.ticks.record_input(since_start, &input);
        self.core.handle(now, input, &mut out);
        self.ticks.record_outputs(since_start, &out);
        self.carry_out(out);
    }

    /// Runs the periodic checks of this host if they are due.
    fn check_host(&mut self) {
        let now = self.clock.elapsed();
        if now < self.next_host_check {
            return;
        }
        self.next_host_check = now + Duration::from_millis(FACTS_INTERVAL_MS);
        self.io.storage.save_quorum(&self.core);
        for input in self.io.network.probe(now, &self.core) {
            self.step(input);
        }
        // The kernel keeps its address while it has a lockspace.
        if self.core.dlm_report().is_none_or(|report| report.lockspaces.is_empty())
            && let Some(address) =
                self.io.network.first_link_address().or_else(|| self.core.dlm_address())
            && let Some(input) = self.io.dlm.set_address(address)
        {
            self.step(Input::Dlm(input));
        }
        self.report_facts();
    }

    /// Passes the current conditions of this host to the state machine, which derives the problems
    /// for `pcs status` from them.
    fn report_facts(&mut self) {
        let write_failures = self.io.storage.write_failures();
        let facts = HostFacts { write_failures, ..self.io.network.facts() };
        self.step(Input::HostFacts(Box::new(facts)));
    }

    fn handle_membership_input(&mut self, input: GroupInput) {
        match input {
            GroupInput::View(view) => {
                log_lines::view(&view);
                self.io.network.follow_view(self.core.view(), &view);
                self.emit_view_event(&view);
                self.io.storage.write(FileWrite::View(view.number));
                if view.quorate && !self.core.view().quorate && self.io.sbd.is_about_to_guard() {
                    self.step(Input::WatchdogExpected);
                }
                self.step(Input::View(view));
                self.io.storage.save_quorum(&self.core);
            }
            GroupInput::Restarted(node) => {
                tracing::info!(target: exec::log::MEMBERSHIP, "the node daemon of {} has restarted", self.core.name_of(node));
                self.io.network.peers().reconnect(node);
            }
            GroupInput::KeepVotes(memory) => self.io.storage.save_votes(memory.as_ref()),
            GroupInput::SmallestQuorum(nodes) => self.step(Input::SmallestQuorum(nodes)),
            GroupInput::StartsAlone(value) => self.step(Input::StartsAlone(value)),
            GroupInput::EvenSplit(rule) => self.step(Input::EvenSplit(rule)),
            GroupInput::AskDevice(question) => self.io.network.ask_device(question),
            GroupInput::PeerLeft(node) => {
                let name = self.core.name_of(node);
                let text = format!("{name} has left");
                tracing::info!(target: exec::log::MEMBERSHIP, "{text}");
                self.emit_event("left", &[&name], &text);
                self.step(Input::PeerLeft(node));
            }
            GroupInput::Listen { ms } => self.step(Input::Listen { ms }),
            GroupInput::HoldFencing { ms } => self.step(Input::HoldFencing { ms }),
            GroupInput::AwaitToken { ms } => self.step(Input::AwaitToken { ms }),
            GroupInput::Warning(warning) => {
                log_lines::refused_heartbeat(&warning);
                self.step(Input::Incident(Incident::Membership(warning)))
            }
            GroupInput::Info { kind, peer, text, is_warning } => {
                if is_warning {
                    tracing::warn!(target: exec::log::MEMBERSHIP, "{text}");
                } else {
                    tracing::info!(target: exec::log::MEMBERSHIP, "{text}");
                }
                self.emit_event(kind, &[&peer], &text);
            }
            GroupInput::Link { peer, link, up } => {
                if up {
                    tracing::info!(target: exec::log::MEMBERSHIP, "link {link} to {peer} is up");
                } else {
                    tracing::warn!(target: exec::log::MEMBERSHIP, "link {link} to {peer} is down");
                }
                let node = self.core.name_of(self.core.settings().me).as_str().into();
                let (peer, link) = (peer.as_str().into(), link.into());
                self.step(Input::Observed(JournalEvent::Link { node, peer, link, up }));
            }
            GroupInput::Left => {}
        }
    }

    fn record_device_event(&mut self, notice: qdevice::core::Notice) {
        let node = self.core.name_of(self.core.settings().me).as_str().into();
        if let Some(event) = self.io.network.device().event(node, notice) {
            self.step(Input::Observed(event));
        }
    }

    fn emit_view_event(&mut self, view: &model::View) {
        let members: Vec<&str> = view.members.values().map(|m| m.name.as_str()).collect();
        let quorum = if view.quorate { "quorate" } else { "without quorum" };
        self.emit_event(
            "view",
            &members,
            &format!("view {}: {} ({quorum})", view.number, members.join(", ")),
        );
    }

    /// Sends a membership event to the tools that are subscribed to events. The journal does not
    /// store it. `nodes` must list all nodes that `text` names, because access lists apply to them.
    fn emit_event(&mut self, kind: &str, nodes: &[&str], text: &str) {
        let now = self.clock.now().wall.0;
        let line = serde_json::json!({ "time": now, "kind": kind, "nodes": nodes, "text": text });
        self.io.publisher.queue_event(line.to_string());
    }

    fn handle_peer_input(&mut self, input: PeerInput) {
        match input {
            PeerInput::Up(node, connection) => {
                self.io.network.peers().connected(node, connection);
                self.step(Input::PeerUp(node));
            }
            PeerInput::Down(node) => self.step(Input::PeerDown(node)),
            PeerInput::Received { from, incarnation, message } => {
                let known = self.core.view().members.get(&from).map(|m| m.incarnation);
                if known.is_some_and(|known| known > incarnation) {
                    return;
                }
                match message_from_wire(message) {
                    Ok(message) => self.step(Input::Peer { from, message }),
                    Err(error) => {
                        tracing::error!(
                            "cannot decode a message from {}: {error}",
                            self.core.name_of(from)
                        )
                    }
                }
            }
        }
    }

    fn handle_executor_input(&mut self, input: ExecutorInput) {
        match input {
            ExecutorInput::Up => {
                tracing::info!("connected to the executor (systole-lrmd)");
                self.step(Input::ExecutorUp);
            }
            ExecutorInput::Down => {
                self.step(Input::ExecutorDown);
                tracing::warn!(
                    "lost the connection to the executor (systole-lrmd); no resource can start or stop here until it is back"
                );
            }
            ExecutorInput::Report(report) => {
                log_lines::own_failure(&report);
                self.step(Input::Executor(report));
            }
        }
    }

    fn handle_tool_input(&mut self, input: ToolInput) {
        match input {
            ToolInput::Submit { id, request, reply } => {
                self.io.publisher.register(id, reply);
                self.step(Input::Tool { id, request: *request });
            }
            ToolInput::Gone(id) => {
                self.io.publisher.forget(id);
                self.step(Input::ToolGone(id));
            }
            ToolInput::Incident(incident) => self.step(Input::Incident(incident)),
            ToolInput::Reload { all, reply } => {
                self.io.rereads.begin(ReloadOrigin { all, reply: Some(reply) });
            }
            ToolInput::Info(reply) => {
                self.report_facts();
                let info = info::live(&self.core, &self.io.network, self.clock.now());
                let text = serde_json::to_string(&info).unwrap_or_default();
                // The tool may have disconnected.
                let _sent = reply.send(text);
            }
            ToolInput::Attributes { node, name, after_dampening, reply } => {
                let found =
                    info::attributes(&self.core, node.as_deref(), name.as_deref(), after_dampening);
                let _sent = reply.send(found);
            }
            ToolInput::Resolve { node, reply } => {
                let _sent = reply.send(info::resolve(&self.core, &node));
            }
        }
    }

    /// Applies a reloaded corosync.conf. An invalid file changes nothing.
    fn apply_conf(&mut self, reread: Reread) {
        let outcome = match reread.read {
            Ok(_) if reread.is_outdated => Outcome::done(),
            Ok((file, found)) => {
                tracing::info!(
                    "corosync.conf is read again (config_version {})",
                    file.totem.config_version
                );
                conf::log_warnings(&file);
                self.io.sbd.configure(&file);
                self.io.network.reload(&file, found);
                self.step(Input::Nodelist(conf::nodelist(&file)));
                Outcome::done()
            }
            Err(error) => {
                tracing::error!(
                    "cannot reload corosync.conf, so the previous settings stay in effect: {error}"
                );
                Outcome::refused(model::ExitCode::Config, error)
            }
        };
        if reread.origin.all && outcome.code == model::ExitCode::Ok {
            self.step(Input::ReloadEverywhere);
        }
        if let Some(reply) = reread.origin.reply {
            // The tool may have disconnected.
            let _sent = reply.send(outcome);
        }
    }

    fn carry_out(&mut self, outputs: Vec<Output>) {
        let mut snapshots = Vec::new();
        let mut changes = Vec::new();
        let mut reload = false;
        let mut writer = MessageWriter::default();
        for output in outputs {
            match output {
                Output::Send { to, message, snapshot } => {
                    self.io.network.peers().send(to, writer.write(message));
                    if snapshot {
                        // Treat the snapshot as delivered. The stream is reliable, and a break is
                        // reported as `PeerDown`.
                        snapshots.push(to);
                    }
                }
                Output::Persist { seq, records, sync } => {
                    self.io.storage.persist(Batch { seq, records, sync });
                }
                Output::Work(job) => drop(self.jobs.spawn_blocking(move || job.run())),
                Output::SaveChangeRecord(record) => {
                    self.io.storage.write(FileWrite::ChangeRecord(record))
                }
                Output::SaveDocument(document) => self.io.storage.save_document(document),
                Output::KeepBeforeSplit(document) => {
                    self.io.storage.write(FileWrite::BeforeSplit(document))
                }
                Output::KeepAttributes(text) => self.io.storage.write(FileWrite::Attributes(text)),
                Output::KeepMet(text) => self.io.storage.save_met(&text),
                Output::KeepTickets { file: TicketFile::Leases, text } => {
                    self.io.storage.save_leases(&text);
                }
                Output::KeepTickets { file: TicketFile::Revocations, text } => {
                    changes.push(self.io.storage.save_revocations(text));
                }
                Output::KeepDecisions(text) => changes.push(self.io.storage.save_decisions(text)),
                Output::Archive { document, why } => {
                    self.io.storage.write(FileWrite::Archive { document, why })
                }
                Output::LogCreated => {
                    self.io.storage.consume_setup_marker();
                    tracing::info!("the cluster has started for the first time");
                }
                Output::Executor(command) => self.io.executor.send(command),
                Output::Dlm(message) => self.io.dlm.send(&message),
                Output::Remote(output) => self.io.remotes.carry_out(output),
                Output::PingExecutor => self.io.checks.ping_executor(),
                Output::RestartExecutor => self.io.checks.restart_executor(),
                Output::TestOwnPort => {
                    self.io.checks.test_own_port(self.io.network.own_addresses())
                }
                Output::SuspendHeartbeats(suspend) => {
                    if suspend {
                        tracing::warn!(
                            "this node cannot exchange messages with the others; it stops its heartbeats, so that the others take over"
                        );
                    } else {
                        tracing::info!(
                            "this node was not fenced, and its connections may work again; its heartbeats resume"
                        );
                    }
                    self.io.network.suspend_heartbeats(suspend);
                }
                Output::Reply { id, outcome } => self.io.publisher.answer(id, outcome, &changes),
                Output::Plan { plan, document, now } => {
                    self.io.planner.request(plan, document, now);
                }
                Output::DescribeFenceAgent { agent } => self.io.fence_agents.describe(agent),
                Output::RunFenceAgent { run, call } => self.io.fence_agents.run(run, call),
                Output::StopFenceAgent { run } => self.io.fence_agents.stop(run),
                Output::SaveInput { plan: _, severity, document, now } => {
                    self.io.storage.write(FileWrite::Input { severity, document, now });
                }
                Output::Journal(entry) => {
                    log_lines::event(&entry.what, &self.core.name_of(self.core.settings().me))
                }
                Output::Event(event) => {
                    self.io.publisher.queue_event(event.line.clone());
                    self.io.storage.write(FileWrite::Event(event.line));
                }
                Output::Alert(calls) => self.io.alerts.dispatch(calls),
                Output::Warn(text) => tracing::warn!("{text}"),
                Output::SoleVoter => self.io.network.heartbeats().wait_for_all_satisfied(),
                Output::LogChanged(claim) => self.io.network.heartbeats().log_changed(claim),
                Output::ExpectVotes(votes) => {
                    tracing::info!("an operator has set the expected votes to {votes}");
                    self.io.network.heartbeats().set_expected_votes(votes);
                }
                Output::Announce(addresses) => {
                    drop(tokio::task::spawn_blocking(move || agents::announce_held(&addresses)));
                }
                Output::Reload => reload = true,
                Output::ServesWithoutQuorum(serves) => {
                    self.io.network.heartbeats().set_serves_without_quorum(serves);
                }
                Output::Leave { in_order } => {
                    let me = self.core.settings().me;
                    let left = self.core.controller().active_resources(self.clock.now(), me);
                    self.io.storage.save_left_running(&left, in_order);
                    self.leaving = Some(in_order);
                }
            }
        }
        if reload {
            self.io.rereads.begin(ReloadOrigin { all: false, reply: None });
        }
        for to in snapshots {
            self.step(Input::SnapshotSent { to, delivered: true });
        }
    }
}
