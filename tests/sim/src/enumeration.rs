//! Interrupts a leave, a half's takeover, an unfencing, a drill and a rolling restart at each step.
//!
//! A step is a peer message, a write to the log or the start of a fence agent, from the beginning of
//! the procedure until the cluster has settled. Each case repeats the same run up to one step,
//! injects one mishap there, and checks all invariants.

use model::NodeId;
use node::core::message::PeerMessage;
use status::procedure::Kind as RunKind;

use crate::faults::Fault;
use crate::random::Random;
use crate::run::{self, Report, STEP_MS};
use crate::setting::{Fencing, Kind, Setting, TieBreaker};
use crate::state::interruption::Interruption;
pub use crate::state::interruption::Mishap;
use crate::state::procedures::{Script, Treatment};
use crate::world::{SimEvent, World};

/// The mishaps of a message. The first two apply to a write, and the first four to a fence agent.
static MISHAPS: [Mishap; 5] = [
    Mishap::SenderLosesPower,
    Mishap::SenderCrashes,
    Mishap::ReceiverLosesPower,
    Mishap::ReceiverCrashes,
    Mishap::MessageLost,
];

/// The time after which the faults end, even if the cluster has not settled.
const SETTLE_MS: u64 = 30_000;

/// The time for which a lost half stays off. It also waits until the others have a DC.
const ABSENCE_MS: u64 = 4_000;

/// A procedure in one kind of cluster.
#[derive(Clone, Copy, Debug)]
pub struct Procedure {
    pub name: &'static str,
    nodes: u32,
    fencing: Fencing,
    cause: Cause,
}

#[derive(Clone, Copy, Debug)]
enum Cause {
    DcLeaves,
    MemberLeaves,
    /// The half with the higher node IDs loses its power, and returns.
    HalfIsLost,
    /// The operator begins a run that has every phase of its kind.
    Run(RunKind),
}

/// A procedure with a mishap at one step.
#[derive(Clone, Copy, Debug)]
pub struct Case {
    pub procedure: Procedure,
    pub step: usize,
    pub mishap: Mishap,
}

impl Procedure {
    pub const ALL: [Self; 9] = [
        Self::new("leave of a pair's DC", 2, Fencing::Power, Cause::DcLeaves),
        Self::new("leave of a pair's member", 2, Fencing::Power, Cause::MemberLeaves),
        Self::new("leave of the DC of three", 3, Fencing::Power, Cause::DcLeaves),
        Self::new("takeover by one of two", 2, Fencing::Power, Cause::HalfIsLost),
        Self::new("takeover by two of four", 4, Fencing::Power, Cause::HalfIsLost),
        Self::new("unfencing of one of two", 2, Fencing::Storage, Cause::HalfIsLost),
        Self::new("unfencing of one of three", 3, Fencing::Storage, Cause::HalfIsLost),
        Self::new("drill of a pair", 2, Fencing::Power, Cause::Run(RunKind::Drill)),
        Self::new("restart of a pair", 2, Fencing::Power, Cause::Run(RunKind::RollingRestart)),
    ];

    const fn new(name: &'static str, nodes: u32, fencing: Fencing, cause: Cause) -> Self {
        Self { name, nodes, fencing, cause }
    }

    /// Returns all cases, or the violation of the undisturbed procedure. `seed` decides the timing.
    pub fn cases(self, seed: u64) -> Result<Vec<Case>, String> {
        let (report, steps) = self.run(seed, None, false);
        let cases = steps.into_iter().enumerate().flat_map(|(step, mishaps)| {
            mishaps.iter().map(move |mishap| Case { procedure: self, step, mishap: *mishap })
        });
        report.failure.map_or_else(|| Ok(cases.collect()), Err)
    }

    fn run(
        self,
        seed: u64,
        planned: Option<(usize, Mishap)>,
        trace: bool,
    ) -> (Report, Vec<&'static [Mishap]>) {
        let mut random = Random::new(seed);
        let mut world = World::with(self.setting(&mut random), random, None, trace);
        if let Cause::Run(kind) = self.cause {
            world.procedures.script = Some(Script::complete(kind));
            if planned.is_some() {
                world.procedures.treatment = Treatment::OneMishap;
            }
        }
        let mut steps = Vec::new();
        let report = run::report(world, |world| {
            world.run_until_settled();
            world.interruption = Some(Interruption { planned, ..Interruption::default() });
            world.begin_procedure(self.cause);
            world.run_until_settled();
            steps = world.interruption.take().unwrap_or_default().steps;
            assert!(
                world.failure.is_some() || planned.is_none_or(|(step, _)| step < steps.len()),
                "the step is not reached"
            );
            run::recover(world)
        });
        (report, steps)
    }

    fn setting(self, random: &mut Random) -> Setting {
        let auto_tie_breaker = (self.nodes == 4).then_some(TieBreaker::Lowest);
        Setting {
            kind: auto_tie_breaker.map_or(Kind::Plain, |_| Kind::TieBreaker),
            nodes: self.nodes,
            auto_tie_breaker,
            device: None,
            arbitrator: None,
            fencing: self.fencing,
            no_quorum_policy: "stop",
            starts_alone: false,
            has_pcsd_network: false,
            advice_after_ms: None,
            loses_hosts: false,
            splits_unfenced: false,
            device_ms: 1_500,
            fence_delay_ms: 0,
            slow_stop_ms: 700,
            random_failures: false,
            awaits_dc: true,
            has_ticket: false,
            lockspaces: 0,
            has_remote: false,
            more_remotes: 0,
            remote_token_ms: None,
            guards_remotes: false,
            has_guest: false,
            bundle: None,
            ticket_home: None,
            services: None,
            ..Setting::draw(random)
        }
    }
}

impl Case {
    /// Runs the case with the seed that [`Procedure::cases`] had.
    pub fn run(self, seed: u64, trace: bool) -> Report {
        self.procedure.run(seed, Some((self.step, self.mishap)), trace).0
    }
}

impl World {
    fn run_until_settled(&mut self) {
        let end = self.now + SETTLE_MS;
        let is_running =
            |world: &Self| world.procedures.run().is_some_and(|run| run.state.is_active());
        while self.failure.is_none()
            && (self.now < end || self.is_awaiting_dc() || is_running(self))
        {
            self.run_until(self.now + STEP_MS);
            self.supervise();
            if self.update_settled() && !is_running(self) {
                return;
            }
        }
    }

    fn begin_procedure(&mut self, cause: Cause) {
        let ids = self.ids();
        let dc =
            self.hosts.values().find_map(|host| host.core.as_ref()?.core.dc()).unwrap_or(NodeId(1));
        let member = self.any_other_node(dc);
        self.write(dc);
        match cause {
            Cause::DcLeaves => self.inject_fault(dc, Fault::OrderlyStop),
            Cause::MemberLeaves => self.inject_fault(member, Fault::OrderlyStop),
            Cause::Run(_) => {
                self.record_fault_duration(0);
                self.submit_run(member);
            }
            Cause::HalfIsLost => {
                let until = self.record_fault_duration(ABSENCE_MS);
                for node in ids.iter().rev().take(ids.len() / 2) {
                    self.next_loss(*node, until);
                }
            }
        }
    }

    /// Counts a message as a step, unless it is periodic. Returns `true` if the message is lost.
    pub(crate) fn step_by_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &PeerMessage,
    ) -> bool {
        let Some(interruption) = &mut self.interruption else { return false };
        let is_step = match message {
            PeerMessage::Raft(bytes) => {
                interruption.raft_messages.insert((from, to, bytes.clone()))
            }
            other => !other.is_routine(),
        };
        is_step && self.take_step(from, to, &MISHAPS) == Some(Mishap::MessageLost)
    }

    /// Counts a write or a fence agent of the node `by` as a step.
    pub(crate) fn step_by_action(&mut self, by: NodeId, target: NodeId) {
        self.take_step(by, target, &MISHAPS[..if by == target { 2 } else { 4 }]);
    }

    fn take_step(
        &mut self,
        from: NodeId,
        to: NodeId,
        mishaps: &'static [Mishap],
    ) -> Option<Mishap> {
        let interruption = self.interruption.as_mut()?;
        interruption.steps.push(mishaps);
        let (_, mishap) =
            interruption.planned.filter(|(step, _)| step + 1 == interruption.steps.len())?;
        self.after(0, SimEvent::Mishap { from, to, mishap });
        Some(mishap)
    }

    pub(crate) fn inject_mishap(&mut self, from: NodeId, to: NodeId, mishap: Mishap) {
        match mishap {
            Mishap::SenderLosesPower => self.inject_fault(from, Fault::PowerLoss),
            Mishap::SenderCrashes => self.inject_fault(from, Fault::DaemonRestart),
            Mishap::ReceiverLosesPower => self.inject_fault(to, Fault::PowerLoss),
            Mishap::ReceiverCrashes => self.inject_fault(to, Fault::DaemonRestart),
            Mishap::MessageLost => {
                self.note(|| format!("FAULT n{from} loses a message to n{to}"));
                self.causes.note_fault();
                self.causes.note_delay();
                self.record_fault_duration(0);
            }
        }
    }
}

#[cfg(test)]
impl World {
    /// Returns a cluster of three nodes that has settled without any fault.
    pub(crate) fn settled(fencing: Fencing, has_ticket: bool) -> Self {
        let mut random = Random::new(1);
        let setting = Procedure::new("", 3, fencing, Cause::MemberLeaves).setting(&mut random);
        let mut world = Self::with(Setting { has_ticket, ..setting }, random, None, false);
        world.run_until_settled();
        assert_eq!(world.failure, None);
        assert!(world.causes.has_settled());
        world
    }
}
