//! Generates the faults for one round of the chaos test from the seed, the cluster's layout and
//! the round number.

use std::fmt;
use std::time::Duration;

use super::event::{Action, Event, HostId};
use super::fault::{FAULTS, Fault};
use super::layout::Layout;

/// The token timeout of the cluster under test.
pub(super) const TOKEN_MS: u64 = 1000;

/// The delay of the fence device in the modes `Device::Slow` and `Device::Late`.
pub(super) const DEVICE_DELAY: Duration = Duration::from_secs(3);

/// The behavior of the fence device during one round of the chaos test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Device {
    Working,
    /// The agent waits before it sends its request, so the request is lost if the agent's host
    /// fails.
    Slow,
    /// The device accepts the request immediately and acts later, even if the agent has died.
    Late,
    /// Every call fails for the given duration.
    Failing(Duration),
}

/// A point during the cluster's recovery from a fault, at which a second fault can be injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    LossSeen,
    AgentAsked,
    SwitchedOff,
    StopBegun,
    StartBegun,
    PromoteBegun,
    Booted,
    Rejoining,
}

impl Step {
    const ALL: [Self; 8] = [
        Self::LossSeen,
        Self::AgentAsked,
        Self::SwitchedOff,
        Self::StopBegun,
        Self::StartBegun,
        Self::PromoteBegun,
        Self::Booted,
        Self::Rejoining,
    ];

    /// Returns the point of the recovery that `event` indicates, and the host that reached it.
    /// `first` is the host that the round's first fault hit.
    pub(super) fn of(event: Event, first: HostId) -> Option<(Self, HostId)> {
        match event {
            Event::LossLogged { by, .. } => Some((Self::LossSeen, by)),
            Event::FenceRequested { by, .. } => Some((Self::AgentAsked, by)),
            Event::Fenced { by, .. } => Some((Self::SwitchedOff, by)),
            Event::ActionBegan { host, action: Action::Stop, .. } => Some((Self::StopBegun, host)),
            Event::ActionBegan { host, action: Action::Start, .. } => {
                Some((Self::StartBegun, host))
            }
            Event::ActionBegan { host, action: Action::Promote, .. } => {
                Some((Self::PromoteBegun, host))
            }
            Event::Booted { host } => Some((Self::Booted, host)),
            Event::JoinLogged { by, node } if node == first => Some((Self::Rejoining, by)),
            _ => None,
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LossSeen => "loss seen",
            Self::AgentAsked => "agent asked",
            Self::SwitchedOff => "host switched off",
            Self::StopBegun => "stop begun",
            Self::StartBegun => "start begun",
            Self::PromoteBegun => "promote begun",
            Self::Booted => "host booted",
            Self::Rejoining => "node rejoining",
        })
    }
}

/// The host that a fault hits. A role such as the DC is resolved to a host when the fault begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Victim {
    Host(HostId),
    /// The node that was DC when the cluster was last healthy.
    Dc,
    /// The host of the promoted instance at the start of the round.
    Promoted,
    /// The host whose action during the recovery triggered this fault, such as the caller of the
    /// fence agent.
    Actor,
    /// The host that the round's first fault hit.
    First,
    /// The host after the one that the round's first fault hit.
    Neighbor,
    Remote,
    /// The node that has the connection to the remote node.
    Router,
}

/// A fault to inject, with its target host and duration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PlannedFault {
    pub(super) fault: Fault,
    pub(super) victim: Victim,
    pub(super) duration: Duration,
}

/// The faults and the fence device behavior for one round of the chaos test.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Scenario {
    /// The layout to which the cluster is resized before the faults.
    pub(super) layout: Layout,
    pub(super) device: Device,
    /// The time for which a fenced host stays off.
    pub(super) boot_delay: Duration,
    pub(super) first: PlannedFault,
    /// A fault that begins together with the first one.
    pub(super) simultaneous: Option<PlannedFault>,
    /// A second fault, and the point of the recovery at which it is injected.
    pub(super) second: Option<(Step, PlannedFault)>,
}

impl Scenario {
    /// Generates the faults for round number `round`. `first` overrides the random choice of the
    /// first fault.
    pub(super) fn draw(seed: u64, layout: Layout, round: u32, first: Option<Fault>) -> Self {
        let nodes = layout.nodes;
        let first = first.filter(|fault| fault.applies_to(layout));
        let mut random = Random(fastrand::Rng::with_seed(seed));
        let base = random.0.u64(..);
        random
            .0
            .seed(base ^ ((layout.kind as u64) << 40) ^ ((nodes as u64) << 32) ^ u64::from(round));
        let step = (random.below(2) == 0).then(|| random.pick(&Step::ALL));
        // If a second fault is planned, usually make the first one a node loss. Most points of a
        // recovery are reached only then.
        let needs_loss = step.is_some() && random.below(5) != 0;
        // The rounds take turns, so that even three of them hit a remote node, a router and a guest.
        let turn = layout.remote().map_or(0, |_| round % 4);
        let drawn = random.fault(layout, |fault| match turn {
            1 if !fault.can_hit_remote() => false,
            2 if fault.hits_guest() => false,
            3 => fault.hits_guest(),
            _ => !needs_loss || fault.silences(),
        });
        let any = Victim::Host(HostId(random.below(nodes)));
        let victim = match step {
            _ if turn == 1 => Victim::Remote,
            _ if turn == 2 => Victim::Router,
            Some(Step::PromoteBegun) => Victim::Promoted,
            // To cause a stop, hit the host that one resource prefers. That resource is stopped
            // elsewhere when the host returns.
            Some(Step::StopBegun) => Victim::Host(layout.preferred()),
            _ => random.pick(&[any, any, Victim::Dc, Victim::Promoted]),
        };
        let shortest_ms = if needs_loss { 2 * TOKEN_MS } else { TOKEN_MS / 2 };
        let first = random.strike(first.unwrap_or(drawn), victim, shortest_ms);

        let fault = random.fault(layout, |fault| fault.combines_with(first.fault));
        let other = Victim::Host(HostId(random.below(layout.machines().count())));
        let victim = match step {
            Some(_) => {
                random.pick(&[Victim::Actor, Victim::Actor, Victim::Dc, Victim::First, other])
            }
            None => random.pick(&[Victim::First, other]),
        };
        let another = random.strike(fault, victim, TOKEN_MS / 2);
        let failing = Device::Failing(random.millis(TOKEN_MS, 6 * TOKEN_MS));
        let device = match random.below(8) {
            0 => Device::Slow,
            1 | 2 => Device::Late,
            3 => failing,
            _ => Device::Working,
        };
        let boot_delay = random.millis(200, 3 * TOKEN_MS);
        let mut simultaneous = (step.is_none() && random.below(3) == 0).then_some(another);
        // Let half of the power losses hit a whole room of two nodes.
        let has_rooms = layout.breaks_ties() && layout.workers() == 4;
        if has_rooms && first.fault == Fault::PowerLoss && random.below(2) == 0 {
            simultaneous = Some(PlannedFault { victim: Victim::Neighbor, ..first });
        }
        let second = step.map(|step| (step, another));
        Self { layout, device, boot_delay, first, simultaneous, second }
    }
}

/// A random generator for the parts of a scenario.
struct Random(fastrand::Rng);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0.usize(..limit)
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }

    fn millis(&mut self, least: u64, most: u64) -> Duration {
        Duration::from_millis(self.0.u64(least..=most))
    }

    fn fault(&mut self, layout: Layout, is_allowed: impl Fn(Fault) -> bool) -> Fault {
        let allowed =
            FAULTS.iter().filter(|(fault, ..)| fault.applies_to(layout) && is_allowed(*fault));
        let weighted: Vec<Fault> =
            allowed.flat_map(|(fault, _, weight)| std::iter::repeat_n(*fault, *weight)).collect();
        self.pick(&weighted)
    }

    fn strike(&mut self, fault: Fault, victim: Victim, shortest_ms: u64) -> PlannedFault {
        let duration = match fault {
            Fault::BriefCut | Fault::UnevenCut => self.millis(TOKEN_MS - 150, TOKEN_MS + 150),
            Fault::KilledDaemon
            | Fault::KilledExecutor
            | Fault::KilledGuest
            | Fault::MovedConnection => Duration::ZERO,
            // The pause may exceed the five seconds for which a stalled daemon still sends
            // heartbeats.
            Fault::PausedDaemon => self.millis(shortest_ms, 7 * TOKEN_MS),
            // The nodes need some seconds to notice a silent quorum device.
            Fault::QnetdPowerLoss | Fault::QnetdUnreachable => {
                self.millis(shortest_ms, 10 * TOKEN_MS)
            }
            // Often resume a paused host after it is declared lost and, in a two-node cluster,
            // before the delayed fencing.
            Fault::PausedHost if shortest_ms < TOKEN_MS && self.below(3) != 0 => {
                self.millis(TOKEN_MS, 2 * TOKEN_MS)
            }
            // Half of the faults end while the cluster is still reacting.
            _ if self.below(2) == 0 => self.millis(shortest_ms, 5 * TOKEN_MS / 2),
            _ => self.millis(shortest_ms, 6 * TOKEN_MS),
        };
        PlannedFault { fault, victim, duration }
    }
}

#[cfg(test)]
mod tests {
    use super::super::layout::Kind;
    use super::*;

    const LAYOUT: Layout = Layout { kind: Kind::Lms, nodes: 4 };
    const REMOTE: Layout = Layout { kind: Kind::Remote, nodes: 3 };

    #[test]
    fn a_round_depends_on_its_seed_and_number_only() {
        assert_eq!(Scenario::draw(7, LAYOUT, 12, None), Scenario::draw(7, LAYOUT, 12, None));
        assert_ne!(Scenario::draw(7, LAYOUT, 12, None), Scenario::draw(8, LAYOUT, 12, None));
        assert_ne!(Scenario::draw(7, LAYOUT, 12, None), Scenario::draw(7, LAYOUT, 13, None));
    }

    #[test]
    fn every_fault_step_and_device_is_drawn() {
        let draw = |layout| (1..=1000).map(move |round| Scenario::draw(1, layout, round, None));
        let rounds: Vec<Scenario> = [LAYOUT, REMOTE].into_iter().flat_map(draw).collect();
        let seconds = || rounds.iter().filter_map(|round| round.second);
        for (fault, name, _) in FAULTS {
            assert!(rounds.iter().any(|round| round.first.fault == fault), "{name}");
            assert!(seconds().any(|(_, strike)| strike.fault == fault), "{name}");
        }
        for step in Step::ALL {
            assert!(seconds().any(|(awaited, _)| awaited == step), "{step}");
        }
        for device in [Device::Working, Device::Slow, Device::Late] {
            assert!(rounds.iter().any(|round| round.device == device), "{device:?}");
        }
        assert!(rounds.iter().any(|round| matches!(round.device, Device::Failing(_))));
        let mut simultaneous = rounds.iter().filter_map(|round| round.simultaneous);
        assert!(simultaneous.any(|strike| strike.victim == Victim::Neighbor));
    }

    #[test]
    fn three_rounds_hit_the_remote_node_its_router_and_the_guest() {
        for seed in 1..=20 {
            let [one, two, three] =
                [1, 2, 3].map(|round| Scenario::draw(seed, REMOTE, round, None).first);
            assert!(one.victim == Victim::Remote && one.fault.can_hit_remote());
            assert!(two.victim == Victim::Router && three.fault.hits_guest());
        }
    }

    #[test]
    fn a_cluster_gets_only_faults_that_it_can_have() {
        let single = Layout { kind: Kind::Growing, nodes: 1 };
        for round in 1..=200 {
            let fault = Scenario::draw(1, single, round, Some(Fault::EvenSplit)).first.fault;
            assert!(!fault.hits_qnetd() && ![Fault::EvenSplit, Fault::CutCable].contains(&fault));
        }
    }
}
