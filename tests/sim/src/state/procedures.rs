//! The drills and rolling restarts of a seed: the operator's script, the drivers and the hosts.

use std::collections::{BTreeMap, BTreeSet};

use model::NodeId;
use model::journal::{JournalEvent, Reason};
use node::core::message::ToolId;
use pcs::cluster::upkeep::{Comeback, HookState};
use procedure::{Driver, Effect, Hosts};
use status::events::Event;
use status::procedure::{Kind, Ledger, Phase, Run};

use crate::random::Random;
use crate::setting::{self, Fencing, Setting};
use crate::state::key_change::KeyChanges;

/// The share of the suitable seeds that have procedures, in thousandths.
const SHARE: u64 = 60;

/// The time limit of each wait of a run.
pub(crate) const WAIT_MS: u64 = 60_000;

/// The name of the hook that all hosts have.
pub(crate) const HOOK: &str = "update";

/// Returns the cluster node with the name `name`.
pub(crate) fn node_named(name: &str) -> NodeId {
    let id = name.strip_prefix('n').and_then(|id| id.parse().ok());
    NodeId(id.unwrap_or_else(|| unreachable!("there is no node '{name}'")))
}

/// The command that the operator types, and the conditions under which it runs.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Script {
    pub(crate) kind: Kind,
    /// The only service that a drill moves, or `None` for all.
    pub(crate) service: Option<&'static str>,
    /// `true` if a drill fences the nodes, or a rolling restart reboots them.
    pub(crate) ends_boots: bool,
    pub(crate) has_hook: bool,
    pub(crate) has_checker: bool,
    /// `true` if a host that the run has taken down starts the cluster when it boots.
    pub(crate) starts_at_boot: bool,
}

impl Script {
    /// Returns the script that uses every phase of `kind`, with few steps.
    pub(crate) const fn complete(kind: Kind) -> Self {
        Self {
            kind,
            service: Some("a"),
            ends_boots: true,
            has_hook: matches!(kind, Kind::RollingRestart),
            has_checker: true,
            starts_at_boot: false,
        }
    }

    fn draw(random: &mut Random, setting: &Setting) -> Self {
        let kind = random.weighted(&[(1, Kind::Drill), (1, Kind::RollingRestart)]);
        // The command refuses a fencing that no boot ID can prove.
        let is_provable = !matches!(setting.fencing, Fencing::Disabled | Fencing::Storage);
        let service = random.pick(&setting.resources()).copied();
        Self {
            kind,
            service: service.filter(|_| random.permille(600) || setting.nodes > 3),
            ends_boots: random.permille(700) && (is_provable || kind != Kind::Drill),
            has_hook: random.permille(600) && kind != Kind::Drill,
            has_checker: random.permille(400),
            starts_at_boot: random.permille(500),
        }
    }
}

/// The treatment of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Treatment {
    /// Nothing disturbs the run, so it must end without a finding.
    #[default]
    Undisturbed,
    /// The enumeration injects one mishap.
    OneMishap,
    /// Faults strike at random and at the driver's effects, and the operator aborts.
    Faults,
}

/// The process `systole procedure-driver`.
#[derive(Debug)]
pub(crate) struct DriverProcess {
    pub(crate) id: u64,
    /// The node daemon that has started it.
    pub(crate) life: u64,
    pub(crate) began: u64,
    pub(crate) driver: Driver,
    /// The effect that is being performed.
    pub(crate) effect: Option<Effect>,
    /// The request to the node daemon that has no response yet.
    pub(crate) request: Option<ToolId>,
    /// The number of times that the request was repeated.
    pub(crate) retries: u32,
}

/// The next action of a driver.
#[derive(Debug)]
pub(crate) enum DriverStep {
    /// Reads the ledger, and asks the hosts.
    Inquire,
    /// Reads the other facts, and polls.
    Decide {
        ledger: Box<Ledger>,
        hosts: Hosts,
        hook: Option<HookState>,
    },
    Perform,
    /// Waits for pcsd's response to a stop.
    AwaitStop {
        target: NodeId,
        deadline: u64,
    },
    Answer(Answer),
}

/// The outcome of an effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    Done,
    Unsure,
    Refused(String),
}

/// A scheduled event of a procedure.
#[derive(Debug)]
pub(crate) enum ProcedureEvent {
    Driver { node: NodeId, id: u64, step: DriverStep },
    HookEnds { node: NodeId, boots: u64, key: String },
    Reboot { node: NodeId, boots: u64 },
    Abort,
}

/// The state of pcsd on one host.
#[derive(Debug, Default)]
pub(crate) struct Upkeep {
    /// The hooks of this boot, by key.
    pub(crate) hooks: BTreeMap<String, HookState>,
    /// The node daemon that pcsd is stopping.
    pub(crate) stopping: Option<u64>,
    /// The time since which the cluster stays stopped until a request starts it.
    pub(crate) stopped_since: Option<u64>,
    /// The promise to come back, with the time of its last renewal. It outlasts a boot.
    pub(crate) comeback: Option<(Comeback, u64)>,
    /// `true` if a run has requested a fencing in this boot.
    pub(crate) is_fenced: bool,
    pub(crate) is_rebooting: bool,
}

/// The simulator's observations for invariant 28.
#[derive(Debug, Default)]
pub(crate) struct Observations {
    /// The ledger of the newest DC.
    pub(crate) ledger: Ledger,
    /// The time at which the newest run entered its phase.
    pub(crate) phase_since: u64,
    /// The elements of the configuration before the first run.
    pub(crate) configuration: Option<BTreeSet<String>>,
    /// The fencings and hooks that have begun.
    pub(crate) begun: BTreeSet<String>,

    /// `true` if, since the first run began, a DC has aborted a transition, or a fenced node has
    /// joined before its services were recovered.
    pub(crate) has_replanned: bool,
    /// The time since which an idle DC has had a hold while a service was down.
    pub(crate) outage_since: Option<u64>,
    /// The time since which no node has quorum.
    pub(crate) without_quorum_since: Option<u64>,
}

/// The state of all procedures. It has no script in a seed without them.
#[derive(Debug)]
pub(crate) struct Procedures {
    /// A generator of its own, so that the other seeds keep their course.
    pub(crate) random: Random,
    pub(crate) script: Option<Script>,
    pub(crate) treatment: Treatment,
    pub(crate) next_command_at: u64,
    /// The number of plans that were refused since the last accepted one.
    pub(crate) refusals: u32,
    /// The host of the checking command, with the number of its boot.
    pub(crate) checker: Option<(NodeId, u64)>,
    pub(crate) next_check_at: u64,
    pub(crate) drivers: BTreeMap<NodeId, DriverProcess>,
    /// The earliest time at which each node starts another driver.
    pub(crate) next_driver_at: BTreeMap<NodeId, u64>,
    pub(crate) hosts: BTreeMap<NodeId, Upkeep>,
    /// The events that each host has stored.
    pub(crate) events: BTreeMap<NodeId, Vec<Event>>,
    pub(crate) seen: Observations,
}

impl Default for Procedures {
    fn default() -> Self {
        Self {
            random: Random::new(0),
            script: None,
            treatment: Treatment::default(),
            next_command_at: 0,
            refusals: 0,
            checker: None,
            next_check_at: 0,
            drivers: BTreeMap::new(),
            next_driver_at: BTreeMap::new(),
            hosts: BTreeMap::new(),
            events: BTreeMap::new(),
            seen: Observations::default(),
        }
    }
}

impl Procedures {
    /// Returns the initial state. It has a script if the operator of `seed` runs procedures.
    pub(crate) fn draw(seed: u64, setting: &Setting) -> Self {
        let mut random = Random::new(Random::new(seed).number() ^ 0x6472_696c);
        let is_busy = setting.kind == setting::Kind::Growing
            || setting.bundle.is_some_and(|bundle| bundle.restarts_cluster)
            || KeyChanges::draw(seed, setting).is_some();
        if is_busy || !random.permille(SHARE) {
            return Self::default();
        }
        let script = Script::draw(&mut random, setting);
        // The lockspaces have faults of their own.
        let can_succeed = setting.lockspaces == 0
            && (setting.fencing.works() || script.kind != Kind::Drill || !script.ends_boots);
        let is_undisturbed = random.permille(300) && can_succeed;
        let treatment = if is_undisturbed { Treatment::Undisturbed } else { Treatment::Faults };
        Self { random, script: Some(script), treatment, ..Self::default() }
    }

    /// Returns the newest run.
    pub(crate) fn run(&self) -> Option<&Run> {
        self.seen.ledger.current()
    }

    /// Returns the node that the current step is fencing.
    fn fencing_target(&self) -> Option<NodeId> {
        let run = self.run().filter(|run| matches!(run.position.phase, Phase::Fence | Phase::Boot));
        run?.step()?.task.target().map(node_named)
    }

    /// Returns the node that the newest run keeps in standby.
    pub(crate) fn standby(&self) -> Option<NodeId> {
        self.run()?.position.holds.standby.as_deref().map(node_named)
    }

    pub(crate) fn host(&mut self, node: NodeId) -> &mut Upkeep {
        self.hosts.entry(node).or_default()
    }

    /// Returns `true` while nothing may fail: before the first run, and during an undisturbed one.
    pub(crate) fn is_sheltered(&self) -> bool {
        self.script.is_some() && (self.treatment != Treatment::Faults || self.run().is_none())
    }

    /// Returns `true` while a run is active that nothing may disturb.
    pub(crate) fn is_undisturbed_run(&self) -> bool {
        self.treatment == Treatment::Undisturbed && self.run().is_some()
    }

    /// Returns `true` while a driver changes the configuration or a host.
    pub(crate) fn is_acting(&self) -> bool {
        let mut effects = self.drivers.values().filter_map(|process| process.effect.as_ref());
        effects.any(|effect| !matches!(effect, Effect::Record(_)))
    }

    /// Returns `true` if the cluster on `node` starts only at a request.
    pub(crate) fn keeps_stopped(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| host.stopped_since.is_some())
    }

    /// Records that the node daemon `life` has left.
    pub(crate) fn note_stop(&mut self, node: NodeId, life: u64, now: u64) {
        if let Some(host) = self.hosts.get_mut(&node).filter(|host| host.stopping == Some(life)) {
            host.stopped_since = Some(now);
        }
    }

    /// Resets the pcsd of a host that boots.
    pub(crate) fn note_boot(&mut self, node: NodeId, now: u64) {
        let is_awaited = self.fencing_target() == Some(node);
        let Some((host, script)) = self.hosts.get_mut(&node).zip(self.script) else { return };
        let is_taken_down = (host.is_fenced && is_awaited) || host.stopped_since.is_some();
        let stopped_since = (is_taken_down && !script.starts_at_boot).then_some(now);
        let comeback = host.comeback.take().map(|(comeback, _)| (comeback, now));
        *host = Upkeep { stopped_since, comeback, ..Upkeep::default() };
    }

    /// Stores an event on a host. Only a driver reads them.
    pub(crate) fn store(&mut self, node: NodeId, event: &Event) {
        if self.script.is_some() {
            let what = JournalEvent::from_line(&event.line);
            let has_reason = |is_wanted: fn(&Reason) -> bool| matches!(&what, Some(JournalEvent::Plan { reasons, .. }) if reasons.iter().any(is_wanted));
            // A late grant starts services that the plan of the run does not know.
            if has_reason(|reason| matches!(reason, Reason::TicketGranted(_)))
                && self.checker.is_some()
                && self.treatment == Treatment::Undisturbed
            {
                self.treatment = Treatment::Faults;
            }
            let is_back_early =
                has_reason(|reason| matches!(reason, Reason::Fenced(_) | Reason::NewDc))
                    && has_reason(|reason| matches!(reason, Reason::Joined(_)));
            let is_abort = matches!(what, Some(JournalEvent::Aborted { .. }));
            self.seen.has_replanned |= (is_abort || is_back_early) && self.run().is_some();
            self.events.entry(node).or_default().push(event.clone());
        }
    }
}
