//! The state of the simulation and its time-ordered event queue.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use lrmd::core::{Outcome, Token};
use membership::core::GroupConf;
use membership::core::beat::Heartbeat;
use model::group::LinkId;
use model::{ExecutorCommand, ExecutorReport, Incarnation, Monotonic, NodeId, WallTime};
use node::core::Input;
use node::core::message::PeerMessage;

use crate::chance::Chance;
use crate::client::{Client, Wish};
use crate::counts::Counts;
use crate::devices::AgentRun;
use crate::host::{Call, Host};
use crate::invariants::healthy_node::Causes;
use crate::invariants::one_dc::Terms;
use crate::network::{Directions, Wire};
use crate::protection::Protection;
use crate::setting::{Fencing, Setting};
use crate::step::Step;

/// The wall-clock time at the start of a simulation: 2026-01-01.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// The maximum number of events at one instant. Exceeding it indicates a livelock.
const AT_ONCE_MAX: u64 = 100_000;

/// A scheduled simulation event.
#[derive(Debug)]
pub(crate) enum Happening {
    PowerOn {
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
    Heard {
        to: NodeId,
        link: LinkId,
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
    /// A node daemon tries to connect to a peer.
    Dial {
        from: NodeId,
        to: NodeId,
    },
    /// A peer message arrives.
    Said {
        from: NodeId,
        to: NodeId,
        connection: u64,
        incarnation: Incarnation,
        message: Box<PeerMessage>,
    },
    /// A peer connection times out if it is still blocked.
    GiveUp {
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
    Acts {
        node: NodeId,
        process: u64,
    },
    /// A resource agent's process exits.
    Ends {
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
    /// The device of a fence agent acts.
    DeviceActs {
        agent: u64,
    },
    FenceAgentEnds {
        agent: u64,
        succeeds: bool,
    },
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
    /// A leaving node daemon notifies its heartbeat thread.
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
    /// A network cut ends.
    Mend(Directions),
    /// Messages get through again.
    Unmute(Directions),
    StopsWork {
        node: NodeId,
    },
    /// The operator queues a request that is retried until it succeeds.
    Wished(Wish),
}

/// The state that determines when the next fault is injected.
#[derive(Debug, Default)]
pub(crate) struct Schedule {
    /// The step that triggers a second fault.
    pub(crate) trigger: Option<Step>,
    /// The time at which all faults with a known end have ended.
    pub(crate) faults_end_at: u64,
    /// The time since which the cluster has been idle and complete.
    pub(crate) idle_since: Option<u64>,
}

/// The complete state of a simulation.
#[derive(Debug)]
pub struct World {
    pub(crate) setting: Setting,
    pub(crate) conf: GroupConf,
    pub(crate) now: u64,
    pub(crate) chance: Chance,
    pub(crate) calm: bool,
    pub(crate) removed: Option<Protection>,
    /// The pending events, keyed by delivery time, original due time and a sequence number. The due
    /// time keeps the backlog of a paused process in order.
    queue: BTreeMap<(u64, u64, u64), Happening>,
    numbers: u64,
    pub(crate) hosts: BTreeMap<NodeId, Host>,
    pub(crate) wires: BTreeMap<(NodeId, NodeId), Wire>,
    /// The cut network directions, each with the number of active faults that cut it.
    pub(crate) cut: BTreeMap<(NodeId, NodeId), u32>,
    /// The directions that carry only heartbeats.
    pub(crate) muted: BTreeSet<(NodeId, NodeId)>,
    /// The running fence agents.
    pub(crate) agents: BTreeMap<u64, AgentRun>,
    pub(crate) devices_fail_until: u64,
    pub(crate) schedule: Schedule,
    pub(crate) causes: Causes,
    pub(crate) counts: Counts,
    pub(crate) client: Client,
    pub(crate) terms: Terms,
    pub(crate) failure: Option<String>,
    pub(crate) trace: Option<Vec<String>>,
    at_once: u64,
    /// The number of events processed.
    pub(crate) events: u64,
    pub(crate) plans: u64,
    pub(crate) plan_failure: Option<String>,
}

impl World {
    /// Creates the simulation for a seed. The hosts power on during the first simulated second.
    pub fn new(seed: u64, removed: Option<Protection>, trace: bool) -> Self {
        let mut chance = Chance::new(seed);
        let setting = Setting::draw(&mut chance);
        let host = || Host::new(setting.fencing != Fencing::Storage);
        let ids: Vec<NodeId> = (1..=setting.nodes).map(NodeId).collect();
        let mut world = Self {
            conf: setting.group_conf(),
            now: 0,
            chance,
            calm: false,
            removed,
            queue: BTreeMap::new(),
            numbers: 0,
            hosts: ids.iter().map(|id| (*id, host())).collect(),
            setting,
            wires: BTreeMap::new(),
            cut: BTreeMap::new(),
            muted: BTreeSet::new(),
            agents: BTreeMap::new(),
            devices_fail_until: 0,
            schedule: Schedule::default(),
            causes: Causes::at_first_start(&ids),
            counts: Counts::default(),
            client: Client::default(),
            terms: Terms::default(),
            failure: None,
            trace: trace.then(Vec::new),
            at_once: 0,
            events: 0,
            plans: 0,
            plan_failure: None,
        };
        let setting = format!("{:?}", world.setting);
        world.note(|| setting);
        for from in &ids {
            for to in ids.iter().filter(|to| *to != from) {
                world.wires.insert((*from, *to), Wire::default());
            }
            let after = world.chance.below(1_000);
            world.after(after, Happening::PowerOn { node: *from });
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
    pub(crate) fn hold(&mut self, outcome: Result<(), String>) {
        if let Err(why) = outcome {
            self.note(|| format!("VIOLATED {why}"));
            self.failure.get_or_insert(why);
        }
    }

    pub(crate) fn after(&mut self, ms: u64, happening: Happening) {
        self.at(self.now + ms, happening);
    }

    pub(crate) fn at(&mut self, at: u64, happening: Happening) {
        let number = self.number();
        let at = at.max(self.now);
        self.queue.insert((at, at, number), happening);
    }

    /// Reads the wall clock of a host.
    pub(crate) fn wall(&self, node: NodeId) -> WallTime {
        let offset_ms = self.hosts.get(&node).map_or(0, |host| host.clock_offset_ms);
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
        self.setting.random_failures && !self.calm
    }

    pub(crate) fn host(&mut self, node: NodeId) -> &mut Host {
        self.hosts.entry(node).or_insert_with(|| unreachable!("there is no such host"))
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    /// Processes events until the time `end` or the first violation.
    pub fn run_until(&mut self, end: u64) {
        while self.failure.is_none() {
            match self.queue.first_key_value() {
                Some(((at, ..), _)) if *at <= end => {}
                Some(_) | None => break,
            }
            let Some(((at, due, number), happening)) = self.queue.pop_first() else { break };
            self.at_once = if self.now == at { self.at_once + 1 } else { 0 };
            if self.at_once > AT_ONCE_MAX {
                let what = format!("{happening:?}").chars().take(300).collect::<String>();
                self.hold(Err(format!("events without end at one instant, such as {what}")));
            }
            self.now = at;
            self.events += 1;
            self.happen(due, number, happening);
        }
        self.now = self.now.max(end);
    }

    fn happen(&mut self, due: u64, number: u64, happening: Happening) {
        let Some(happening) = self.put_off(due, number, happening) else { return };
        match happening {
            Happening::PowerOn { node } => self.power_on(node),
            Happening::StartDaemon { node, boots } => self.start_daemon(node, boots),
            Happening::StartExecutor { node, boots } => self.start_executor(node, boots),
            Happening::GroupWake { node, life } => self.group_wakes(node, life),
            Happening::Heard { to, link, heartbeat } => self.hear(to, link, heartbeat),
            Happening::DaemonTick { node, life } => self.daemon_ticks(node, life),
            Happening::Input { node, life, input } => self.input(node, life, *input),
            Happening::DiskDone { node, life } => self.disk_done(node, life),
            Happening::Dial { from, to } => self.dial(from, to),
            Happening::Said { from, to, connection, incarnation, message } => {
                self.said(from, to, connection, incarnation, *message);
            }
            Happening::GiveUp { from, to, connection } => self.give_up(from, to, connection),
            Happening::DialExecutor { node, life } => self.dial_executor(node, life),
            Happening::ToExecutor { node, link, command } => self.to_executor(node, link, *command),
            Happening::FromExecutor { node, link, report } => {
                self.from_executor(node, link, *report)
            }
            Happening::ExecutorWake { node, life } => self.executor_wake(node, life),
            Happening::Acts { node, process } => self.agent_acts(node, process),
            Happening::Ends { node, process } => self.agent_ends(node, process),
            Happening::Exited { node, life, token, outcome } => {
                self.agent_exited(node, life, token, *outcome);
            }
            Happening::ExecutorPinged { node, life } => {
                let input = Box::new(Input::ExecutorResponded);
                self.after(1, Happening::Input { node, life, input });
            }
            Happening::DeviceActs { agent } => self.device_acts(agent),
            Happening::FenceAgentEnds { agent, succeeds } => {
                let result = if succeeds { Ok("done".into()) } else { Err("timed out".into()) };
                self.end_fence_agent(agent, result);
            }
            Happening::SbdTick { node, boots } => self.sbd_ticks(node, boots),
            Happening::WatchdogExpires { node } => self.watchdog_expires(node),
            Happening::LoopChecked { node, life } => self.check_loop(node, life),
            Happening::LeaveGroup { node, life } => self.leave_group(node, life),
            Happening::Left { node, life } => self.stop_cluster(node, life),
            Happening::SecondFault { node, step } => self.second_fault(node, step),
            Happening::Mend(directions) => self.mend(&directions),
            Happening::Unmute(directions) => self.unmute(&directions),
            Happening::StopsWork { node } => self.host(node).stops_fail = false,
            Happening::Wished(wish) => self.client.insist_on(wish),
        }
    }

    /// Requeues an event and returns `None` if its target process is paused. Otherwise returns the
    /// event.
    fn put_off(&mut self, due: u64, number: u64, happening: Happening) -> Option<Happening> {
        let until = match &happening {
            Happening::GroupWake { node, .. }
            | Happening::Heard { to: node, .. }
            | Happening::LoopChecked { node, .. }
            | Happening::LeaveGroup { node, .. }
            | Happening::Left { node, .. } => self.hosts.get(node)?.core.as_ref()?.frozen_until,
            Happening::DaemonTick { node, .. }
            | Happening::Input { node, .. }
            | Happening::Said { to: node, .. }
            | Happening::FromExecutor { node, .. } => {
                let core = self.hosts.get(node)?.core.as_ref()?;
                core.frozen_until.max(core.stalled_until)
            }
            Happening::ToExecutor { node, .. }
            | Happening::ExecutorWake { node, .. }
            | Happening::ExecutorPinged { node, .. }
            | Happening::Exited { node, .. } => {
                self.hosts.get(node)?.executor.as_ref()?.frozen_until
            }
            _ => 0,
        };
        if until > self.now {
            self.queue.insert((until, due, number), happening);
            return None;
        }
        Some(happening)
    }

    /// Returns the running or finished operation that an earlier executor started with `call_id`.
    pub(crate) fn call(&mut self, node: NodeId, call_id: i64) -> Option<Call> {
        self.host(node).calls.get(&call_id).cloned()
    }
}
