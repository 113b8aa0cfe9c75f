//! The event loop, which feeds inputs to the core one at a time and dispatches its outputs.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use cib::Element;
use crmd::core::Now;
use crmd::core::interface::Severity;
use crmd::core::journal::JournalEvent;
use model::{ExecutorCommand, Monotonic, NodeId, WallTime};

use crate::core::message::{Action, Caller, Outcome, ToolId, ToolRequest};
use crate::core::work::JobDone;
use crate::core::{Input, NodeCore, Output};
use crate::wire::{MessageWriter, message_from_wire};

use super::absent::PcsdProbes;
use super::alerts::Alerts;
use super::bootstrap::Bootstrap;
use super::conf;
use super::disk::{Batch, FileWrite, LogDone, WriteErrorReceiver};
use super::executor_link::ExecutorInput;
use super::fence_agents::FenceAgents;
use super::fencing_file::FencingFile;
use super::heartbeats::{GroupInput, Heartbeats};
use super::info;
use super::liveness_checks::LivenessChecks;
use super::log_lines::{self, SchedulerRemarks};
use super::peers::{PeerInput, Peers};
use super::publisher::Publisher;
use super::quorum_memory::QuorumMemory;
use super::reload::{ReloadOrigin, Reread, Rereads};
use super::sbd_report::SbdClient;
use super::scheduler::{Scheduler, SchedulerResponse};
use super::ticks::Ticks;
use super::tools::ToolInput;
use super::warnings::{self, WarningTracker};

/// The number of inputs taken from one source before the other sources are polled.
const INPUT_BATCH_MAX: usize = 64;

/// The interval at which this host's warnings are refreshed and sent to the other members.
const WARNINGS_INTERVAL: Duration = Duration::from_secs(1);

/// The reserved tool ID for the daemon's own requests.
const INTERNAL_TOOL_ID: ToolId = ToolId(0);

/// The reason why the event loop ended.
#[derive(Debug)]
pub(super) enum End {
    /// This node has left the cluster. If `in_order` is `false`, resources may still be running.
    Left { in_order: bool },
    /// The daemon must restart to rejoin the replicated log, because a full disk has space again.
    /// Resources keep running.
    StartAgain,
}

/// The node daemon's core and all its I/O handles.
pub(super) struct Daemon {
    pub(super) core: NodeCore,
    pub(super) began: Instant,
    pub(super) ticks: Ticks,
    pub(super) heartbeats: Heartbeats,
    pub(super) peers: Peers,
    pub(super) peer_inputs: mpsc::Receiver<PeerInput>,
    pub(super) executor: mpsc::Sender<ExecutorCommand>,
    pub(super) executor_inputs: mpsc::Receiver<ExecutorInput>,
    pub(super) executor_connected: bool,
    pub(super) fence_agents: FenceAgents,
    pub(super) checks: LivenessChecks,
    /// `true` while the loop withholds its liveness signal from the heartbeat thread, which stops
    /// the heartbeats.
    pub(super) heartbeats_suspended: bool,
    pub(super) alerts: Alerts,
    pub(super) sbd: SbdClient,
    pub(super) log: std::sync::mpsc::Sender<Batch>,
    pub(super) log_done: mpsc::UnboundedReceiver<LogDone>,
    /// The background jobs on the CIB that would block the event loop.
    pub(super) jobs: JoinSet<JobDone>,
    pub(super) file_writes: std::sync::mpsc::Sender<FileWrite>,
    pub(super) write_error: WriteErrorReceiver,
    pub(super) fencing_file: FencingFile,
    pub(super) tool_inputs: mpsc::Receiver<ToolInput>,
    pub(super) plans: watch::Sender<Option<PlanRequest>>,
    pub(super) planned: mpsc::Receiver<(u64, Result<Plan, String>)>,
    pub(super) publisher: Publisher,
    pub(super) host_warnings: WarningTracker,
    /// The warnings about this partition. They are not sent to the other members, which compute
    /// their own.
    pub(super) partition_warnings: WarningTracker,
    /// The pcsd reachability checks of offline nodes.
    pub(super) pcsd_probes: PcsdProbes,
    pub(super) remarks: SchedulerRemarks,
    /// The time of the last refresh of the warnings, relative to the daemon's start.
    pub(super) warnings_refreshed_at: Duration,
    /// The members without a connection, with the time since which it is missing, relative to the
    /// daemon's start.
    pub(super) unconnected: BTreeMap<NodeId, Duration>,
    pub(super) bootstrap: Bootstrap,
    pub(super) quorum_memory: QuorumMemory,
    pub(super) rereads: Rereads,
    /// Set once this node may leave. The value is `true` for a graceful leave.
    pub(super) leaving: Option<bool>,
}

/// A request to the scheduler.
#[derive(Clone, Debug)]
pub(super) struct PlanRequest {
    plan: u64,
    document: Arc<Element>,
    now: WallTime,
}

/// The parsed result of a scheduler run.
pub(super) struct Plan {
    /// The reason for each fencing, by node name.
    fence_reasons: BTreeMap<String, String>,
    graph: Arc<Element>,
    severity: Severity,
    remarks: BTreeSet<String>,
}

/// Parses the scheduler's response. Returns an error if the transition failed the safety check.
fn read(answer: &SchedulerResponse) -> Result<Plan, String> {
    if !answer.objections.is_empty() {
        let objections = answer.objections.join("; ");
        return Err(format!("the plan does not pass its check: {objections}"));
    }
    let graph = cib::parse(&answer.graph).map_err(|e| format!("its graph is no XML: {e}"))?;
    let (severity, remarks) = info::scheduler_messages(&answer.report);
    let fence_reasons = info::fence_reasons(&answer.report);
    Ok(Plan { fence_reasons, graph: Arc::new(graph), severity, remarks })
}

/// Serves scheduler requests. A new request replaces an older one that has not started.
pub(super) async fn scheduler_task(
    mut scheduler: Scheduler,
    mut requests: watch::Receiver<Option<PlanRequest>>,
    planned: mpsc::Sender<(u64, Result<Plan, String>)>,
) {
    if let Err(error) = scheduler.warm() {
        tracing::error!("cannot start the scheduler: {}", model::with_causes(&error));
    }
    while requests.changed().await.is_ok() {
        let Some(request) = requests.borrow_and_update().clone() else { continue };
        let text = request.document.to_xml_compact();
        let answer = scheduler.plan(&text, request.now.0).await;
        let plan = answer.map_err(|error| model::with_causes(&error)).and_then(|a| read(&a));
        if planned.send((request.plan, plan)).await.is_err() {
            return;
        }
        if let Err(error) = scheduler.warm() {
            tracing::error!("cannot start the scheduler: {}", model::with_causes(&error));
        }
    }
}

impl Daemon {
    pub(super) fn now(&self) -> Now {
        let wall = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Now {
            monotonic: Monotonic(u64::try_from(self.began.elapsed().as_millis()).unwrap_or(0)),
            wall: WallTime(i64::try_from(wall.as_millis()).unwrap_or(0)),
        }
    }

    /// Runs the event loop until this node has left or the daemon must exit.
    pub(super) async fn run(mut self, first: Vec<Output>) -> std::io::Result<End> {
        let mut terminate = signal(SignalKind::terminate())?;
        let mut interrupt = signal(SignalKind::interrupt())?;
        let mut tick = std::pin::pin!(tokio::time::sleep(Duration::ZERO));
        self.carry_out(first);
        let in_order = loop {
            if let Some(in_order) = self.leaving {
                break in_order;
            }
            let due = (self.began + self.ticks.due(self.core.settings().token_ms)).into();
            if tick.deadline() != due {
                tick.as_mut().reset(due);
            }
            tokio::select! {
                () = &mut tick => {
                    self.ticks.ticked(self.began.elapsed());
                    self.step(Input::Tick);
                    self.follow_token();
                    self.remarks.log_due(self.began.elapsed());
                    self.refresh_warnings();
                    let now = self.began.elapsed();
                    if self.sbd.is_due(now) {
                        self.sbd.report(now, &self.core, self.heartbeats.silence());
                        self.announce_watchdog();
                    }
                }
                Some(input) = self.heartbeats.next() => {
                    self.handle_membership_input(input);
                    self.announce_watchdog();
                }
                Some(input) = self.peer_inputs.recv() => {
                    self.handle_peer_input(input);
                    for _ in 0..INPUT_BATCH_MAX {
                        let Ok(input) = self.peer_inputs.try_recv() else { break };
                        self.handle_peer_input(input);
                    }
                }
                Some(done) = self.log_done.recv() => match done {
                    LogDone::Written { seq, took_ms } => {
                        self.step(Input::Persisted { seq, took_ms });
                    }
                    LogDone::Failed { seq, error } => {
                        self.step(Input::PersistFailed { seq, error });
                    }
                    LogDone::Restored => self.step(Input::HostWarning(
                        "the log of the configuration was deleted while the cluster ran, and has been written again".to_owned(),
                    )),
                    LogDone::RoomAgain if self.core.is_leaving() => {}
                    LogDone::RoomAgain => return Ok(End::StartAgain),
                },
                Some(done) = self.jobs.join_next() => match done {
                    Ok(done) => self.step(Input::JobFinished(Box::new(done))),
                    // The job's result for the store is lost, so the daemon must restart.
                    Err(error) => return Err(std::io::Error::other(error)),
                },
                Some(input) = self.executor_inputs.recv() => {
                    self.handle_executor_input(input);
                    for _ in 0..INPUT_BATCH_MAX {
                        let Ok(input) = self.executor_inputs.try_recv() else { break };
                        self.handle_executor_input(input);
                    }
                }
                Some((plan, answer)) = self.planned.recv() => self.handle_plan(plan, answer),
                Some(input) = self.fence_agents.next() => self.step(input),
                Some(input) = self.checks.next() => self.step(input),
                Some(input) = self.tool_inputs.recv() => self.handle_tool_input(input),
                Some(reread) = self.rereads.next() => self.apply_conf(reread),
                _ = terminate.recv() => self.request_shutdown(),
                _ = interrupt.recv() => self.request_shutdown(),
            }
            self.peers.flush();
            if !self.heartbeats_suspended {
                self.heartbeats.alive();
            }
            if let Some(file_write) = self.fencing_file.update(self.core.fencer()) {
                self.write(file_write);
            }
            self.publisher.note_log(self.core.log_progress());
            if self.publisher.take_due(self.began.elapsed()) {
                self.publisher.publish(self.core.document_parts());
            }
        };
        self.write(FileWrite::Attributes(String::new()));
        self.quorum_memory.note(false);
        // Deliver the other nodes' permissions to leave before this node exits.
        self.peers.finish().await;
        self.heartbeats.leave().await;
        self.sbd.end(in_order).await;
        Ok(End::Left { in_order })
    }

    /// Notifies the core if the heartbeat thread's token timeout has changed.
    fn follow_token(&mut self) {
        let token_ms = self.heartbeats.token_ms();
        if token_ms != self.core.settings().token_ms {
            self.step(Input::Token(token_ms));
        }
    }

    /// Announces this host's watchdog guarantee if it is new or has changed.
    fn announce_watchdog(&mut self) {
        if let Some(guard) = self.sbd.new_guarantee(&self.core, self.heartbeats.token_ms()) {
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
        let now = self.now();
        let since_start = Duration::from_millis(now.monotonic.0);
        self.ticks.record_input(since_start, &input);
        self.core.handle(now, input, &mut out);
        self.ticks.record_outputs(since_start, &out);
        self.carry_out(out);
    }

    /// Periodically sends changes in this host's warnings to the other members, so that
    /// `pcs status` shows them on any node.
    fn refresh_warnings(&mut self) {
        let now = self.began.elapsed();
        if now.saturating_sub(self.warnings_refreshed_at) < WARNINGS_INTERVAL {
            return;
        }
        self.warnings_refreshed_at = now;
        self.remember_quorum();
        self.probe_offline_nodes();
        // Update these even without a query, so that their start times are recorded.
        warnings::of_partition(self);
        for node in self.unconnected.keys() {
            // The peer's heartbeats may now come from a different address.
            self.peers.update_addresses(*node, self.heartbeats.addresses(*node));
        }
        if let Some(change) = warnings::change(self) {
            let request =
                ToolRequest::Attributes { caller: Caller::default(), changes: vec![change] };
            self.step(Input::Tool { id: INTERNAL_TOOL_ID, request });
        }
    }

    fn remember_quorum(&self) {
        let view = self.core.view();
        // Before the first view, keep the value that the previous daemon saved.
        if self.core.settings().nodelist.len() == 2 && !view.members.is_empty() {
            self.quorum_memory.note(view.quorate);
        }
    }

    fn probe_offline_nodes(&mut self) {
        let members = &self.core.view().members;
        let nodes = &self.core.settings().nodelist;
        let away =
            nodes.iter().filter(|(node, _)| !members.contains_key(node)).map(|(node, name)| {
                let addresses = self.heartbeats.addresses(*node);
                let addresses = addresses.iter().map(|address| address.ip().to_string()).collect();
                (*node, (name.to_string(), addresses))
            });
        let away = away.collect();
        self.pcsd_probes.poll(self.began.elapsed(), &away);
    }

    pub(super) fn name(&self, node: NodeId) -> String {
        let name = self.core.settings().nodelist.get(&node);
        name.map_or_else(|| format!("node {node}"), ToString::to_string)
    }

    fn handle_membership_input(&mut self, input: GroupInput) {
        match input {
            GroupInput::View(view) => {
                log_lines::view(&view);
                let lost: Vec<NodeId> = self
                    .core
                    .view()
                    .members
                    .keys()
                    .copied()
                    .filter(|node| !view.members.contains_key(node))
                    .collect();
                for node in lost {
                    // Data stuck in a connection to a dead host must not delay its next
                    // incarnation.
                    self.peers.reconnect(node);
                }
                let (me, now) = (self.core.settings().me, self.began.elapsed());
                self.unconnected.retain(|node, _| view.members.contains_key(node));
                for node in view.members.keys().filter(|node| **node != me) {
                    if !self.peers.is_up(*node) {
                        self.peers.update_addresses(*node, self.heartbeats.addresses(*node));
                        self.unconnected.entry(*node).or_insert(now);
                    }
                }
                self.emit_view_event(&view);
                self.write(FileWrite::View(view.number));
                self.step(Input::View(view));
                self.remember_quorum();
            }
            GroupInput::Restarted(node) => {
                tracing::info!(target: exec::log::MEMBERSHIP, "the node daemon of {} has restarted", self.name(node));
                self.peers.reconnect(node);
            }
            GroupInput::Listen { ms } => self.step(Input::Listen { ms }),
            GroupInput::OneTimeWarning { text } => {
                self.step(Input::HostWarning(text));
            }
            GroupInput::OngoingWarning { text } => tracing::warn!("{text}"),
            GroupInput::Info { kind, text, is_warning } => {
                if is_warning {
                    tracing::warn!(target: exec::log::MEMBERSHIP, "{text}");
                } else {
                    tracing::info!(target: exec::log::MEMBERSHIP, "{text}");
                }
                self.emit_event(kind, &text);
            }
            GroupInput::Link { peer, link, up } => {
                if up {
                    tracing::info!(target: exec::log::MEMBERSHIP, "link {link} to {peer} is up");
                } else {
                    tracing::warn!(target: exec::log::MEMBERSHIP, "link {link} to {peer} is down");
                }
                let node = self.name(self.core.settings().me).as_str().into();
                let (peer, link) = (peer.as_str().into(), link.into());
                self.step(Input::Observed(JournalEvent::Link { node, peer, link, up }));
            }
            GroupInput::Left => {}
        }
    }

    fn emit_view_event(&mut self, view: &model::View) {
        let members: Vec<&str> = view.members.values().map(|m| m.name.as_str()).collect();
        let quorum = if view.quorate { "quorate" } else { "without quorum" };
        self.emit_event(
            "view",
            &format!("view {}: {} ({quorum})", view.number, members.join(", ")),
        );
    }

    /// Sends a membership event to watchers. Controller events use a different format.
    fn emit_event(&mut self, kind: &str, text: &str) {
        let now = self.now().wall.0;
        let line = serde_json::json!({ "time": now, "kind": kind, "text": text });
        self.publisher.queue_event(line.to_string());
    }

    fn handle_peer_input(&mut self, input: PeerInput) {
        match input {
            PeerInput::Up(node, connection) => {
                self.peers.connected(node, connection);
                self.unconnected.remove(&node);
                self.step(Input::PeerUp(node));
            }
            PeerInput::Down(node) => {
                if self.core.view().members.contains_key(&node) {
                    self.unconnected.insert(node, self.began.elapsed());
                }
                self.step(Input::PeerDown(node));
            }
            PeerInput::Received { from, incarnation, message } => {
                let known = self.core.view().members.get(&from).map(|m| m.incarnation);
                if known.is_some_and(|known| known > incarnation) {
                    return;
                }
                match message_from_wire(message) {
                    Ok(message) => self.step(Input::Peer { from, message }),
                    Err(error) => {
                        tracing::error!("cannot decode a message from {}: {error}", self.name(from))
                    }
                }
            }
        }
    }

    fn handle_executor_input(&mut self, input: ExecutorInput) {
        match input {
            ExecutorInput::Up => {
                self.executor_connected = true;
                tracing::info!("connected to the executor (systole-lrmd)");
                self.step(Input::ExecutorUp);
            }
            ExecutorInput::Down => {
                self.executor_connected = false;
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

    fn handle_plan(&mut self, plan: u64, answer: Result<Plan, String>) {
        let input = match answer {
            Err(reason) => Input::PlanFailed { plan, reason },
            Ok(Plan { fence_reasons, graph, severity, remarks }) => {
                if !fence_reasons.is_empty() {
                    self.step(Input::FenceReasons(fence_reasons));
                }
                self.remarks.replace(remarks, self.began.elapsed());
                Input::Planned { plan, graph, severity }
            }
        };
        self.step(input);
    }

    fn handle_tool_input(&mut self, input: ToolInput) {
        match input {
            ToolInput::Submit { id, request, reply } => {
                self.publisher.register(id, reply);
                self.step(Input::Tool { id, request });
            }
            ToolInput::Gone(id) => {
                self.publisher.forget(id);
                self.step(Input::ToolGone(id));
            }
            ToolInput::Warning(text) => {
                self.step(Input::HostWarning(text));
            }
            ToolInput::Reload { all, reply } => {
                self.rereads.begin(ReloadOrigin { all, reply: Some(reply) });
            }
            ToolInput::Info(reply) => {
                let info = info::live(self);
                let text = serde_json::to_string(&info).unwrap_or_default();
                // The tool may have disconnected.
                let _sent = reply.send(text);
            }
            ToolInput::Attributes { node, name, reply } => {
                let found = info::attributes(&self.core, node.as_deref(), name.as_deref());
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
                let me = self.core.settings().me;
                self.sbd.configure(&file);
                let nodelist = conf::nodelist(&file);
                let addresses = self.heartbeats.reload(file.clone(), found);
                self.peers.configure(&conf::peer_addresses(&file, me, &addresses));
                self.step(Input::Nodelist(nodelist));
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
        let mut reload = false;
        let mut writer = MessageWriter::default();
        for output in outputs {
            match output {
                Output::Send { to, message, snapshot } => {
                    self.peers.send(to, writer.write(message));
                    if snapshot {
                        // Treat the snapshot as delivered. The stream is reliable, and a break is
                        // reported as `PeerDown`.
                        snapshots.push(to);
                    }
                }
                Output::Persist { seq, records, sync } => {
                    if self.log.send(Batch { seq, records, sync }).is_err() {
                        tracing::error!(
                            "cannot save configuration changes: the thread that writes them has ended"
                        );
                    }
                }
                Output::Work(job) => drop(self.jobs.spawn_blocking(move || job.run())),
                Output::SaveDocument(document) => {
                    self.bootstrap.discard_if_configured(&document);
                    self.write(FileWrite::Document(document));
                }
                Output::KeepBeforeSplit(document) => self.write(FileWrite::BeforeSplit(document)),
                Output::KeepAttributes(text) => self.write(FileWrite::Attributes(text)),
                Output::KeepDecisions(text) => self.write(FileWrite::Decisions(text)),
                Output::Archive { document, why } => {
                    self.write(FileWrite::Archive { document, why })
                }
                Output::LogCreated => {
                    self.bootstrap.consume_marker();
                    tracing::info!("the cluster has started for the first time");
                }
                Output::Executor(command) => {
                    if let Err(error) = self.executor.try_send(command) {
                        tracing::error!("cannot send a command to the executor: {error}");
                    }
                }
                Output::PingExecutor => self.checks.ping_executor(),
                Output::RestartExecutor => self.checks.restart_executor(),
                Output::TestOwnPort => self.checks.test_own_port(),
                Output::SuspendHeartbeats(suspend) => {
                    if suspend {
                        tracing::warn!(
                            "this node's own cluster port accepts no connections; it stops its heartbeats, so that the others take over"
                        );
                    } else {
                        tracing::info!(
                            "this node's own cluster port accepts connections again; its heartbeats resume"
                        );
                    }
                    self.heartbeats_suspended = suspend;
                }
                Output::Reply { id, outcome } => self.publisher.answer(id, outcome),
                Output::Plan { plan, document, now } => {
                    self.plans.send_replace(Some(PlanRequest { plan, document, now }));
                }
                Output::DescribeFenceAgent { agent } => self.fence_agents.describe(agent),
                Output::RunFenceAgent { run, call } => self.fence_agents.run(run, call),
                Output::StopFenceAgent { run } => self.fence_agents.stop(run),
                Output::SaveInput { plan: _, severity, document, now } => {
                    self.write(FileWrite::Input { severity, document, now });
                }
                Output::Journal(entry) => {
                    log_lines::event(&entry.what, &self.name(self.core.settings().me))
                }
                Output::Event(event) => {
                    self.publisher.queue_event(event.line.clone());
                    self.write(FileWrite::Event(event.line));
                }
                Output::Alert(calls) => self.alerts.dispatch(calls),
                Output::Warn(text) => {
                    tracing::warn!("{text}");
                    let (at, now) = (self.now().wall.secs(), self.began.elapsed());
                    self.host_warnings.record_event(text, at, now);
                }
                Output::SoleVoter => self.heartbeats.wait_for_all_satisfied(),
                Output::HoldsTieBreaker(holds) => self.heartbeats.set_holds_tie_breaker(holds),
                Output::ExpectVotes(votes) => {
                    tracing::info!("an operator has set the expected votes to {votes}");
                    self.heartbeats.set_expected_votes(votes);
                }
                Output::Announce(addresses) => {
                    drop(tokio::task::spawn_blocking(move || agents::announce_held(&addresses)));
                }
                Output::Reload => reload = true,
                Output::ServesWithoutQuorum(serves) => {
                    self.heartbeats.set_serves_without_quorum(serves);
                }
                Output::Leave { in_order } => self.leaving = Some(in_order),
            }
        }
        if reload {
            self.rereads.begin(ReloadOrigin { all: false, reply: None });
        }
        for to in snapshots {
            self.step(Input::SnapshotSent { to, delivered: true });
        }
    }

    fn write(&self, file_write: FileWrite) {
        if self.file_writes.send(file_write).is_err() {
            tracing::error!("cannot save a file: the thread that writes files has ended");
        }
    }
}
