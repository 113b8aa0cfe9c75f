//! The world: one queue of happenings, in order of their time, and everything they happen to.

use std::collections::{BTreeMap, BTreeSet};

use crmd::core::Now;
use membership::core::GroupConf;
use membership::core::beat::Heartbeat;
use model::group::LinkId;
use model::{
    AgentAction, BootId, ExecutorCommand, ExecutorReport, Incarnation, Monotonic, NodeId, WallTime,
};
use node::core::Input;
use node::core::message::PeerMessage;
use stonithd::core::AgentCall;

use crate::chance::Chance;
use crate::client::Client;
use crate::disk::Disk;
use crate::host::{Call, Host};
use crate::invariants::one_dc::Terms;
use crate::network::Wire;
use crate::protection::Protection;
use crate::setting::{Fencing, Setting, WRONG_DEVICE};

/// The wall clock at the beginning: 2026-01-01.
const EPOCH_MS: i64 = 1_767_225_600_000;

/// Events at one instant; more means that two parts answer each other for ever.
const AT_ONCE_MAX: u64 = 100_000;

/// Something that is going to happen.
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
    /// The heartbeat thread's timer.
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
    /// The loop's timer.
    DaemonTick {
        node: NodeId,
        life: u64,
    },
    /// The loop hears something.
    Input {
        node: NodeId,
        life: u64,
        input: Box<Input>,
    },
    /// A write of the log ends.
    DiskDone {
        node: NodeId,
        life: u64,
    },
    /// A node daemon dials another one.
    Dial {
        from: NodeId,
        to: NodeId,
    },
    /// What was said on a peer link arrives.
    Said {
        from: NodeId,
        to: NodeId,
        connection: u64,
        incarnation: Incarnation,
        message: Box<PeerMessage>,
    },
    /// A peer link that is cut for so long breaks.
    GiveUp {
        from: NodeId,
        to: NodeId,
        connection: u64,
    },
    /// A node daemon dials its executor.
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
    /// An agent does what it does.
    Acts {
        node: NodeId,
        process: u64,
    },
    /// An agent's process ends.
    Ends {
        node: NodeId,
        process: u64,
    },
    /// A fence device acts on a node, asked by another's agent.
    Strike {
        node: NodeId,
        by: NodeId,
        life: u64,
        run: u64,
        /// The device acts on somebody else's host instead.
        misses: bool,
    },
}

/// See the module.
#[derive(Debug)]
pub struct World {
    pub(crate) setting: Setting,
    pub(crate) conf: GroupConf,
    pub(crate) now: u64,
    pub(crate) chance: Chance,
    pub(crate) calm: bool,
    pub(crate) removed: Option<Protection>,
    /// By when it happens, when it was first due (what a process that stands still has to catch up
    /// with comes in order), and a number.
    queue: BTreeMap<(u64, u64, u64), Happening>,
    numbers: u64,
    pub(crate) hosts: BTreeMap<NodeId, Host>,
    pub(crate) wires: BTreeMap<(NodeId, NodeId), Wire>,
    /// Which directions carry nothing.
    pub(crate) cut: BTreeSet<(NodeId, NodeId)>,
    pub(crate) client: Client,
    pub(crate) terms: Terms,
    pub(crate) failure: Option<String>,
    pub(crate) trace: Option<Vec<String>>,
    at_once: u64,
    /// How much happened.
    pub(crate) events: u64,
    pub(crate) plans: u64,
    pub(crate) plan_failure: Option<String>,
}

impl World {
    /// Makes the world of a seed: hosts without power, which comes in the first second.
    pub fn new(seed: u64, removed: Option<Protection>, trace: bool) -> Self {
        let mut chance = Chance::new(seed);
        let setting = Setting::draw(&mut chance);
        let host = || Host {
            powered: false,
            boot: BootId(0),
            boots: 0,
            disk: Disk::default(),
            marked: true,
            incarnation: 0,
            last_view: 0,
            core: None,
            executor: None,
            executor_lives: 0,
            active: BTreeSet::new(),
            lost_with: BTreeSet::new(),
            processes: BTreeMap::new(),
            calls: BTreeMap::new(),
            started: BTreeMap::new(),
        };
        let ids: Vec<NodeId> = (1..=setting.nodes).map(NodeId).collect();
        let mut world = Self {
            conf: setting.group_conf(),
            setting,
            now: 0,
            chance,
            calm: false,
            removed,
            queue: BTreeMap::new(),
            numbers: 0,
            hosts: ids.iter().map(|id| (*id, host())).collect(),
            wires: BTreeMap::new(),
            cut: BTreeSet::new(),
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

    /// Returns a number that nothing else has.
    pub(crate) fn number(&mut self) -> u64 {
        self.numbers += 1;
        self.numbers
    }

    /// Writes a line of the event log, if somebody reads it.
    pub(crate) fn note(&mut self, line: impl FnOnce() -> String) {
        let now = self.now;
        if let Some(trace) = &mut self.trace {
            trace.push(format!("{:>4}.{:03} {}", now / 1000, now % 1000, line()));
        }
    }

    /// Notes that something must not be; the first such thing counts.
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

    pub(crate) fn wall(&self) -> WallTime {
        WallTime(EPOCH_MS) + self.now
    }

    /// Both clocks as a node daemon that began then reads them.
    pub(crate) fn clocks(&self, began: u64) -> Now {
        Now { monotonic: Monotonic(self.now - began), wall: self.wall() }
    }

    pub(crate) fn host(&mut self, node: NodeId) -> &mut Host {
        self.hosts.entry(node).or_insert_with(|| unreachable!("there is no such host"))
    }

    pub(crate) fn ids(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().collect()
    }

    /// Lets everything happen until then, or until something must not be.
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
            Happening::Strike { node, by, life, run, misses } => {
                self.strike(node, misses, (by, life, run));
            }
        }
    }

    /// Queues again what is for a process that stands still.
    fn put_off(&mut self, due: u64, number: u64, happening: Happening) -> Option<Happening> {
        let until = match &happening {
            Happening::GroupWake { node, .. } | Happening::Heard { to: node, .. } => {
                self.hosts.get(node)?.core.as_ref()?.frozen_until
            }
            Happening::DaemonTick { node, .. }
            | Happening::Input { node, .. }
            | Happening::Said { to: node, .. }
            | Happening::FromExecutor { node, .. } => {
                let core = self.hosts.get(node)?.core.as_ref()?;
                core.frozen_until.max(core.stalled_until)
            }
            Happening::ToExecutor { node, .. } | Happening::ExecutorWake { node, .. } => {
                self.hosts.get(node)?.executor.as_ref()?.frozen_until
            }
            Happening::PowerOn { .. }
            | Happening::StartDaemon { .. }
            | Happening::StartExecutor { .. }
            | Happening::DiskDone { .. }
            | Happening::Dial { .. }
            | Happening::GiveUp { .. }
            | Happening::DialExecutor { .. }
            | Happening::Acts { .. }
            | Happening::Ends { .. }
            | Happening::Strike { .. } => 0,
        };
        if until > self.now {
            self.queue.insert((until, due, number), happening);
            return None;
        }
        Some(happening)
    }

    /// Switches a host on.
    pub(crate) fn power_on(&mut self, node: NodeId) {
        if self.host(node).powered {
            return;
        }
        let keeps = self.removed == Some(Protection::BootId) && self.host(node).boots > 0;
        let boot = BootId(self.chance.id());
        let host = self.host(node);
        host.powered = true;
        host.boots += 1;
        if !keeps {
            host.boot = boot;
        }
        let boots = host.boots;
        self.note(|| format!("n{node} power on"));
        let (executor, core) = (self.chance.between(20, 100), self.chance.between(30, 300));
        self.after(executor, Happening::StartExecutor { node, boots });
        self.after(core, Happening::StartDaemon { node, boots });
    }

    /// Takes the power from a host: everything on it is gone but what its disk holds for certain.
    pub(crate) fn power_off(&mut self, node: NodeId, why: &str) {
        if !self.host(node).powered {
            return;
        }
        self.note(|| format!("n{node} power off: {why}"));
        self.end_daemon(node);
        let mut chance = self.chance.clone();
        let host = self.host(node);
        host.powered = false;
        host.executor = None;
        let starting = host.processes.values().filter(|p| p.operation.action == AgentAction::Start);
        let starting: Vec<_> = starting.map(|p| p.operation.resource.clone()).collect();
        host.lost_with.append(&mut host.active);
        host.lost_with.extend(starting);
        host.processes.clear();
        host.calls.clear();
        host.started.clear();
        host.disk.power_lost(&mut chance);
        self.chance = chance;
        self.break_wires_of(node);
    }

    /// Kills the executor; what runs under runners goes on.
    pub(crate) fn kill_executor(&mut self, node: NodeId, back_after: u64) {
        let host = self.host(node);
        if host.executor.take().is_none() {
            return;
        }
        let boots = host.boots;
        host.processes.retain(|_, process| {
            process.watcher = None;
            process.has_runner()
        });
        let link = host.core.as_mut().and_then(|core| core.executor_link.take());
        self.note(|| format!("n{node} executor killed, back after {back_after} ms"));
        self.after(back_after, Happening::StartExecutor { node, boots });
        if link.is_some() {
            self.dial_executor_later(node);
        }
    }

    /// A fence agent is started, and its device takes a while.
    pub(crate) fn use_fence_device(&mut self, by: NodeId, life: u64, run: u64, call: &AgentCall) {
        let target = call.parameters.iter().find(|(name, _)| name == "nodename");
        let name = target.map(|(_, name)| name.clone()).unwrap_or_default();
        self.note(|| format!("n{by} wants {name} fenced"));
        let number = name.trim_start_matches('n').parse().unwrap_or(0);
        let after = self.chance.between(50, 1_500);
        let misses = call.device == WRONG_DEVICE;
        self.after(after, Happening::Strike { node: NodeId(number), by, life, run, misses });
    }

    /// A fence device acts.
    fn strike(&mut self, node: NodeId, misses: bool, (by, life, run): (NodeId, u64, u64)) {
        let works = self.calm || self.chance.permille(850);
        let reliable = self.setting.fencing == Fencing::Reliable;
        let lies = self.removed == Some(Protection::Proof);
        let result = if reliable && works {
            if misses {
                self.host(node).lost_with.clear();
            } else if !lies {
                self.power_off(node, "fenced");
                self.host(node).lost_with.clear();
                let back = self.chance.between(800, 3_000);
                self.after(back, Happening::PowerOn { node });
            }
            self.note(|| format!("n{node} is confirmed off, says the device to n{by}"));
            Ok("off".to_owned())
        } else {
            self.note(|| format!("n{node} could not be fenced, says the device to n{by}"));
            Err("it failed".to_owned())
        };
        let input = Input::FenceAgentEnded { run, result };
        // the word of it may take longer than the node needs to come back
        let most = if self.chance.permille(300) { 6_000 } else { 20 };
        let after = self.chance.below(most);
        self.after(after, Happening::Input { node: by, life, input: Box::new(input) });
    }

    /// Returns the finished or running operation under a call of a former incarnation.
    pub(crate) fn call(&mut self, node: NodeId, call_id: i64) -> Option<Call> {
        self.host(node).calls.get(&call_id).cloned()
    }
}
