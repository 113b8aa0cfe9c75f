//! The state of the simulation and its time-ordered event queue.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use lrmd::core::{Outcome, Token};
use membership::core::beat::Heartbeat;
use membership::seal::KeyId;
use model::group::LinkId;
use model::{
    ExecutorCommand, ExecutorReport, Generation, Incarnation, Monotonic, NodeId, ResourceId,
    WallTime,
};
use node::core::Input;
use node::core::message::PeerMessage;

use crate::client::{AdminRequest, Client};
use crate::conf_file::ConfFile;
use crate::counts::Counts;
use crate::devices::AgentRun;
use crate::host::{Call, Host};
use crate::invariants::causes::Chronicle;
use crate::invariants::healthy_node::Causes;
use crate::invariants::one_dc::Terms;
use crate::network::{Directions, PeerConnection};
use crate::protection::Protection;
use crate::random::Random;
use crate::setting::{Fencing, Setting};
use crate::state::cluster_restart::ClusterRestart;
use crate::state::device::{DeviceEvent, DeviceHost};
use crate::state::dlm::{DlmEvent, LockspaceHistory};
use crate::state::interruption::{Interruption, Mishap};
use crate::state::key_change::KeyChanges;
use crate::state::partitions::Leaderless;
use crate::state::procedures::{ProcedureEvent, Procedures};
use crate::state::recovery::Operator;
use crate::state::remotes::{RemoteEvent, Remotes};
use crate::state::resizing::{LARGEST, Resizing};
use crate::state::ticket::TicketManager;
use crate::step::Step;

/// The wall-clock time at the start of a simulation: 2026-01-01.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// The maximum number of events at one instant. Exceeding it indicates a livelock.
const AT_ONCE_MAX: u64 = 100_000;

/// The time by which the end of a fault is postponed while a partition waits for a DC.
const PROLONG_MS: u64 = 500;

/// A scheduled simulation event.
#[derive(Debug)]
pub(crate) enum SimEvent {
    PowerOn {
        node: NodeId,
    },
    /// A host loses its power until the given time, as part of a fault that is already recorded.
    Blackout {
        node: NodeId,
        until: u64,
    },
    /// Like `Blackout`, but as a fault of its own.
    NextLoss {
        node: NodeId,
        until: u64,
    },
    /// A node daemon is asked to read `corosync.conf` again.
    Reload {
        node: NodeId,
    },
    StartDaemon {
        node: NodeId,
        boots: u64,
    },
    StartExecutor {
        node: NodeId,
        boots: u64,
    },
    /// The heartbeat thread's timer fires.
    GroupWake {
        node: NodeId,
        life: u64,
    },
    /// A heartbeat arrives.
    HeartbeatArrives {
        to: NodeId,
        link: LinkId,
        /// The key that sealed it, in a seed with key changes.
        key: Option<KeyId>,
        sent_at: u64,
        heartbeat: Box<Heartbeat>,
    },
    /// The main loop's timer fires.
    DaemonTick {
        node: NodeId,
        life: u64,
    },
    /// The main loop receives an input.
    Input {
        node: NodeId,
        life: u64,
        input: Box<Input>,
    },
    /// A disk write of the replicated log completes.
    DiskDone {
        node: NodeId,
        life: u64,
    },
    /// The writer thread finds room on a disk that was full.
    DiskHasRoom {
        node: NodeId,
        life: u64,
    },
    /// The sender notices that its connection leads nowhere.
    KeepAliveFails {
        from: NodeId,
        to: NodeId,
        connection: u64,
    },
    /// A node daemon tries to connect to a peer.
    Dial {
        from: NodeId,
        to: NodeId,
    },
    /// A peer message arrives.
    MessageArrives {
        from: NodeId,
        to: NodeId,
        connection: u64,
        incarnation: Incarnation,
        message: Box<PeerMessage>,
    },
    /// A peer connection times out if it is still blocked.
    ConnectionTimeout {
        from: NodeId,
        to: NodeId,
        connection: u64,
    },
    /// A node daemon tries to connect to its executor.
    DialExecutor {
        node: NodeId,
        life: u64,
    },
    ToExecutor {
        node: NodeId,
        link: u64,
        command: Box<ExecutorCommand>,
    },
    FromExecutor {
        node: NodeId,
        link: u64,
        report: Box<ExecutorReport>,
    },
    ExecutorWake {
        node: NodeId,
        life: u64,
    },
    /// A resource agent's action takes effect.
    AgentActs {
        node: NodeId,
        process: u64,
    },
    /// A resource agent's process exits.
    AgentExits {
        node: NodeId,
        process: u64,
    },
    /// The executor is notified that an agent's process has exited.
    Exited {
        node: NodeId,
        life: u64,
        token: Token,
        outcome: Box<Outcome>,
    },
    /// The executor receives a ping from its node daemon.
    ExecutorPinged {
        node: NodeId,
        life: u64,
    },
    /// A fence device carries out the action that its agent requested.
    DeviceActs {
        agent: u64,
    },
    FenceAgentEnds {
        agent: u64,
        succeeds: bool,
    },
    Device(DeviceEvent),
    Dlm(DlmEvent),
    Remote(RemoteEvent),
    Procedure(ProcedureEvent),
    SbdTick {
        node: NodeId,
        boots: u64,
    },
    /// The watchdog resets its host, unless it was fed in the meantime.
    WatchdogExpires {
        node: NodeId,
    },
    /// The heartbeat thread checks whether the main loop is stuck.
    LoopChecked {
        node: NodeId,
        life: u64,
    },
    /// A node daemon that is shutting down tells its heartbeat thread to announce its departure.
    LeaveGroup {
        node: NodeId,
        life: u64,
    },
    /// A node daemon has left the membership.
    Left {
        node: NodeId,
        life: u64,
    },
    SecondFault {
        node: NodeId,
        step: Step,
    },
    Mishap {
        from: NodeId,
        to: NodeId,
        mishap: Mishap,
    },
    FurtherFault {
        node: NodeId,
    },
    /// A network cut ends.
    CutEnds(Directions),
    /// A fault that passed only heartbeats ends, so other messages get through again.
    Unmute(Directions),
    StopsWork {
        node: NodeId,
    },
    /// The operator queues a request that is retried until it succeeds.
    RequestQueued(AdminRequest),
}

/// The state that determines when the next fault is injected.
#[derive(Debug, Default)]
pub(crate) struct Schedule {
    /// The point in the next recovery at which a second fault is injected, if any.
    pub(crate) trigger: Option<Step>,
    /// The number of times that the trigger's point is passed before the second fault.
    pub(crate) skips: u64,
    /// The time at which the last fault with a known duration ends.
    pub(crate) faults_end_at: u64,
    /// The time since which the cluster has been idle with all nodes online.
    pub(crate) idle_since: Option<u64>,
    /// The beginning of the last idle period in which the health was judged.
    pub(crate) judged_idleness: Option<u64>,
    /// The node whose disk was restored since the cluster last settled. No further fault begins,
    /// because only the other nodes can tell that the disk has forgotten what it acknowledged.
    pub(crate) restored_node: Option<NodeId>,
}

/// The complete state of a simulation.
#[derive(Debug)]
pub struct World {
    pub(crate) setting: Setting,
    /// The newest `corosync.conf`.
    pub(crate) conf: ConfFile,
    pub(crate) resizing: Resizing,
    pub(crate) keys: KeyChanges,
    pub(crate) procedures: Procedures,
    pub(crate) now: u64,
    pub(crate) random: Random,
    pub(crate) calm: bool,
    pub(crate) removed: Option<Protection>,
    /// The pending events, keyed by delivery time, original due time and a sequence number. The due
    /// time keeps the backlog of a paused process in order.
    queue: BTreeMap<(u64, u64, u64), SimEvent>,
    numbers: u64,
    pub(crate) hosts: BTreeMap<NodeId, Host>,
    /// The hosts that were removed from the cluster. Late events may still refer to them.
    pub(crate) removed_hosts: BTreeMap<NodeId, Host>,
    /// The hosts of the remote nodes, the guest node and the replicas, which are not among `hosts`.
    pub(crate) remote_hosts: BTreeMap<NodeId, Host>,
    pub(crate) remotes: Remotes,
    pub(crate) cluster_restart: ClusterRestart,
    pub(crate) wires: BTreeMap<(NodeId, NodeId), PeerConnection>,
    /// The `(sender, receiver)` pairs whose traffic is cut, each with the number of active faults
    /// that cut it.
    pub(crate) cut: BTreeMap<(NodeId, NodeId), u32>,
    /// The `(sender, receiver)` pairs between which only heartbeats get through.
    pub(crate) muted: BTreeSet<(NodeId, NodeId)>,
    /// The nodes whose firewall has caused an entry of `muted`.
    pub(crate) firewalled: BTreeSet<NodeId>,
    /// The time at which a direction was last removed from `muted`.
    pub(crate) unmuted_at: u64,
    /// The running fence agents.
    pub(crate) agents: BTreeMap<u64, AgentRun>,
    pub(crate) devices_fail_until: u64,
    pub(crate) qnetd: DeviceHost,
    pub(crate) schedule: Schedule,
    /// The procedure whose steps are being enumerated.
    pub(crate) interruption: Option<Interruption>,
    pub(crate) causes: Causes,
    pub(crate) chronicle: Chronicle,
    pub(crate) counts: Counts,
    pub(crate) client: Client,
    pub(crate) operator: Operator,
    pub(crate) ticket: TicketManager,
    pub(crate) lockspaces: LockspaceHistory,
    pub(crate) terms: Terms,
    pub(crate) leaderless: Leaderless,
    /// The highest generation of the log in which a DC has taken office.
    pub(crate) generation: Generation,
    pub(crate) failure: Option<String>,
    pub(crate) trace: Option<Vec<String>>,
    at_once: u64,
    /// The number of events processed.
    pub(crate) events: u64,
    pub(crate) plans: u64,
    pub(crate) plan_failure: Option<String>,
    /// The time since which all nodes have known of maintenance mode.
    pub(crate) maintenance_since: Option<u64>,
}

impl World {
    /// Creates the simulation for a seed. The hosts power on during the first simulated second.
    pub fn new(seed: u64, removed: Option<Protection>, trace: bool) -> Self {
        let mut random = Random::new(seed);
        let setting = Setting::draw(&mut random);
        let keys = KeyChanges::draw(seed, &setting).unwrap_or_default();
        let procedures = Procedures::draw(seed, &setting);
        Self { keys, procedures, ..Self::with(setting, random, removed, trace) }
    }

    pub(crate) fn with(
        setting: Setting,
        random: Random,
        removed: Option<Protection>,
        trace: bool,
    ) -> Self {
        let conf = ConfFile::initial(&setting);
        let host = || Host::new(Some(conf.clone()), setting.fencing != Fencing::Storage);
        let ids: Vec<NodeId> = (1..=setting.nodes).map(NodeId).collect();
        let remote_host = |id| (id, Host::new(None, setting.fencing != Fencing::Storage));
        let mut world = Self {
            now: 0,
            random,
            calm: false,
            removed,
            queue: BTreeMap::new(),
            numbers: 0,
            hosts: ids.iter().map(|id| (*id, host())).collect(),
            removed_hosts: BTreeMap::new(),
            remote_hosts: setting.remote_hosts().into_iter().map(remote_host).collect(),
            remotes: Remotes::default(),
            cluster_restart: ClusterRestart::default(),
            setting,
            conf,
            resizing: Resizing::default(),
            keys: KeyChanges::default(),
            procedures: Procedures::default(),
            wires: BTreeMap::new(),
            cut: BTreeMap::new(),
            muted: BTreeSet::new(),
            firewalled: BTreeSet::new(),
            unmuted_at: 0,
            agents: BTreeMap::new(),
            devices_fail_until: 0,
            qnetd: DeviceHost::default(),
            schedule: Schedule::default(),
            interruption: None,
            causes: Causes::at_first_start(),
            chronicle: Chronicle::default(),
            counts: Counts::default(),
            client: Client::default(),
            operator: Operator::default(),
            ticket: TicketManager::default(),
            lockspaces: LockspaceHistory::default(),
            terms: Terms::default(),
            leaderless: Leaderless::default(),
            generation: Generation::default(),
            failure: None,
            trace: trace.then(Vec::new),
            at_once: 0,
            events: 0,
            plans: 0,
            plan_failure: None,
            maintenance_since: None,
        };
        let setting = format!("{:?}", world.setting);
        world.note(|| setting);
        for from in (1..=LARGEST).map(NodeId) {
            for to in (1..=LARGEST).map(NodeId).filter(|to| *to != from) {
                world.wires.insert((from, to), PeerConnection::default());
            }
        }
        for node in ids.into_iter().chain(world.setting.remote_nodes()) {
            let after = world.random.below(1_000);
            world.after(after, SimEvent::PowerOn { node });
        }
        world
    }

    /// Returns a new unique number.
    pub(crate) fn number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    /// Appends a line to the event log if tracing is enabled.
    pub(crate) fn note(&mut self, line: impl FnOnce() -> String) {
        let now = self.now;
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:>4}.{:03} {}", now / 1000, now % 1000, line()));
        }
    }

    /// Records the result of an invariant check. Only the first violation is kept.
    pub(crate) fn record_check(&mut self, outcome: Result<(), String>) {
        if let (Err(why), None) = (outcome, &self.failure) {
            self.note(|| format!("VIOLATED {why}"));
            self.failure = Some(why);
        }
    }

    /// Like [`Self::record_check`], for a check that something is in one place. Nothing can ensure
    /// that from a split without fencing until the cluster has settled.
    pub(crate) fn record_exclusion(&mut self, outcome: Result<(), String>) {
        if !self.causes.is_split_unfenced() {
            self.record_check(outcome);
        }
    }

    /// Like [`Self::record_exclusion`], for a resource that may run on a remote node. Nothing can
    /// stop it on a node that was neither fenced nor reached.
    pub(crate) fn record_exclusion_of(
        &mut self,
        resource: &ResourceId,
        outcome: Result<(), String>,
    ) {
        let mut stranded = self.causes.stranded().iter().filter_map(|node| self.find_host(*node));
        if !stranded.any(|host| host.may_be_active(resource)) {
            self.record_exclusion(outcome);
        }
    }

    pub(crate) fn after(&mut self, ms: u64, event: SimEvent) {
        self.at(self.now + ms, event);
    }

    pub(crate) fn at(&mut self, at: u64, event: SimEvent) {
        let number = self.number();
        let at = at.max(self.now);
        self.queue.insert((at, at, number), event);
    }

    /// Reads the wall clock of a host.
    pub(crate) fn wall(&self, node: NodeId) -> WallTime {
        let offset_ms = self.find_host(node).map_or(0, |host| host.clock_offset_ms);
        WallTime(EPOCH_MS + offset_ms) + self.now
    }

    /// Returns the monotonic and wall-clock time of a node daemon that started at `began`.
    pub(crate) fn clocks(&self, node: NodeId, began: u64) -> Now {
        Now { monotonic: Monotonic(self.now - began), wall: self.wall(node) }
    }

    /// Returns the monotonic and wall-clock time of the current node daemon on `node`.
    pub(crate) fn daemon_clocks(&self, node: NodeId) -> Now {
        let daemon = self.hosts.get(&node).and_then(|host| host.core.as_ref());
        self.clocks(node, daemon.map_or(self.now, |daemon| daemon.began))
    }

    /// Returns `true` while agents, devices and the scheduler fail at random.
    pub(crate) fn has_random_failures(&self) -> bool {
        self.setting.random_failures && !self.calm && !self.procedures.is_sheltered()
    }

    pub(crate) fn host(&mut self, node: NodeId) -> &mut Host {
        let host = self.hosts.get_mut(&node).or_else(|| self.remote_hosts.get_mut(&node));
        let host = host.or_else(|| self.removed_hosts.get_mut(&node));
        host.unwrap_or_else(|| unreachable!("there is no such host"))
    }

    /// Returns the host of a cluster node, a remote node or a guest node.
    pub(crate) fn find_host(&self, node: NodeId) -> Option<&Host> {
        self.hosts.get(&node).or_else(|| self.remote_hosts.get(&node))
    }

    /// Returns all hosts that can run resources.
    pub(crate) fn all_hosts(&self) -> impl Iterator<Item = (&NodeId, &Host)> {
        self.hosts.iter().chain(&self.remote_hosts)
    }

    pub(crate) fn is_remote(&self, node: NodeId) -> bool {
        self.remote_hosts.contains_key(&node)
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    /// Returns the number of nodes, without an added one that may not have joined yet.
    pub(crate) fn joined_count(&self) -> usize {
        self.hosts.keys().filter(|node| Some(**node) != self.resizing.newcomer).count()
    }

    /// Processes events until the time `end` or the first violation.
    pub fn run_until(&mut self, end: u64) {
        while self.failure.is_none() {
            match self.queue.first_key_value() {
                Some(((at, ..), _)) if *at <= end => {}
                Some(_) | None => break,
            }
            let Some(((at, due, number), event)) = self.queue.pop_first() else { break };
            self.at_once = if self.now == at { self.at_once + 1 } else { 0 };
            if self.at_once > AT_ONCE_MAX {
                let what = format!("{event:?}").chars().take(300).collect::<String>();
                self.record_check(Err(format!(
                    "events without end at one instant, such as {what}"
                )));
            }
            self.now = at;
            self.events += 1;
            self.dispatch(due, number, event);
        }
        self.now = self.now.max(end);
    }

    fn dispatch(&mut self, due: u64, number: u64, event: SimEvent) {
        let Some(event) = self.defer_if_paused(due, number, event) else { return };
        match event {
            SimEvent::PowerOn { .. } | SimEvent::CutEnds(_) if self.is_awaiting_dc() => {
                let at = self.record_fault_duration(PROLONG_MS);
                self.at(at, event);
            }
            SimEvent::PowerOn { node } => self.power_on(node),
            SimEvent::Blackout { node, until } => self.blackout(node, until),
            SimEvent::NextLoss { node, until } => self.next_loss(node, until),
            SimEvent::Reload { node } => self.reload(node),
            SimEvent::StartDaemon { node, boots } => self.start_daemon(node, boots),
            SimEvent::StartExecutor { node, boots } => self.start_executor(node, boots),
            SimEvent::GroupWake { node, life } => self.group_wakes(node, life),
            SimEvent::HeartbeatArrives { to, link, key, sent_at, heartbeat } => {
                self.open_heartbeat(to, link, (key, sent_at), heartbeat);
            }
            SimEvent::DaemonTick { node, life } => self.daemon_ticks(node, life),
            SimEvent::Input { node, life, input } => self.input(node, life, *input),
            SimEvent::DiskDone { node, life } => self.disk_done(node, life),
            SimEvent::DiskHasRoom { node, life } => self.disk_has_room(node, life),
            SimEvent::KeepAliveFails { from, to, connection } => {
                self.fail_keep_alive(from, to, connection)
            }
            SimEvent::Dial { from, to } => self.dial(from, to),
            SimEvent::MessageArrives { from, to, connection, incarnation, message } => {
                self.deliver_message(from, to, connection, incarnation, *message);
            }
            SimEvent::ConnectionTimeout { from, to, connection } => {
                self.give_up(from, to, connection)
            }
            SimEvent::DialExecutor { node, life } => self.dial_executor(node, life),
            SimEvent::ToExecutor { node, link, command } => self.to_executor(node, link, *command),
            SimEvent::FromExecutor { node, link, report } => {
                self.from_executor(node, link, *report)
            }
            SimEvent::ExecutorWake { node, life } => self.executor_wake(node, life),
            SimEvent::AgentActs { node, process } => self.agent_acts(node, process),
            SimEvent::AgentExits { node, process } => self.agent_ends(node, process),
            SimEvent::Exited { node, life, token, outcome } => {
                self.agent_exited(node, life, token, *outcome);
            }
            SimEvent::ExecutorPinged { node, life } => {
                let input = Box::new(Input::ExecutorResponded);
                self.after(1, SimEvent::Input { node, life, input });
            }
            SimEvent::DeviceActs { agent } => self.device_acts(agent),
            SimEvent::FenceAgentEnds { agent, succeeds } => {
                let result = if succeeds { Ok("done".into()) } else { Err("timed out".into()) };
                self.end_fence_agent(agent, result);
            }
            SimEvent::Device(event) => self.dispatch_device(event),
            SimEvent::Dlm(event) => self.dispatch_dlm(event),
            SimEvent::Remote(event) => self.dispatch_remote(event),
            SimEvent::Procedure(event) => self.dispatch_procedure(event),
            SimEvent::SbdTick { node, boots } => self.sbd_ticks(node, boots),
            SimEvent::WatchdogExpires { node } => self.watchdog_expires(node),
            SimEvent::LoopChecked { node, life } => self.check_loop(node, life),
            SimEvent::LeaveGroup { node, life } => self.leave_group(node, life),
            SimEvent::Left { node, life } => self.stop_cluster(node, life),
            SimEvent::SecondFault { node, step } => self.second_fault(node, step),
            SimEvent::Mishap { from, to, mishap } => self.inject_mishap(from, to, mishap),
            SimEvent::FurtherFault { .. } if self.calm => {}
            SimEvent::FurtherFault { node } => self.inject_any(node),
            SimEvent::CutEnds(directions) => self.restore_directions(&directions),
            SimEvent::Unmute(directions) => self.unmute(&directions),
            SimEvent::StopsWork { node } => self.host(node).stops_fail = false,
            SimEvent::RequestQueued(request) => self.client.enqueue(request),
        }
    }

    /// Requeues an event and returns `None` if its target process is paused. Otherwise returns the
    /// event.
    fn defer_if_paused(&mut self, due: u64, number: u64, event: SimEvent) -> Option<SimEvent> {
        let until = match &event {
            SimEvent::GroupWake { node, .. }
            | SimEvent::HeartbeatArrives { to: node, .. }
            | SimEvent::Device(DeviceEvent::AtClient { node, .. })
            | SimEvent::LoopChecked { node, .. }
            | SimEvent::LeaveGroup { node, .. }
            | SimEvent::Left { node, .. } => self.hosts.get(node)?.core.as_ref()?.frozen_until,
            SimEvent::DaemonTick { node, .. }
            | SimEvent::Input { node, .. }
            | SimEvent::Reload { node }
            | SimEvent::DiskHasRoom { node, .. }
            | SimEvent::Dlm(DlmEvent::AtNode { node, .. })
            | SimEvent::MessageArrives { to: node, .. }
            | SimEvent::FromExecutor { node, .. } => {
                let core = self.hosts.get(node)?.core.as_ref()?;
                core.frozen_until.max(core.stalled_until)
            }
            SimEvent::ToExecutor { node, .. }
            | SimEvent::ExecutorWake { node, .. }
            | SimEvent::ExecutorPinged { node, .. }
            | SimEvent::Exited { node, .. } => {
                self.find_host(*node)?.executor.as_ref()?.frozen_until
            }
            SimEvent::Dlm(DlmEvent::Wake { node, .. } | DlmEvent::Dial { node, .. }) => {
                self.hosts.get(node)?.dlm.frozen_until
            }
            _ => 0,
        };
        if until > self.now {
            self.queue.insert((until, due, number), event);
            return None;
        }
        Some(event)
    }

    /// Returns the running or finished operation that an earlier executor started with `call_id`.
    pub(crate) fn call(&mut self, node: NodeId, call_id: i64) -> Option<Call> {
        self.host(node).calls.get(&call_id).cloned()
    }
}
