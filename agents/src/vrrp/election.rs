//! Computes the priority, location score and state transitions of an emulated keepalived VRRP
//! instance.

use serde::{Deserialize, Serialize};

/// The priority of the VRRP address owner. Weights do not change this priority.
const OWNER_PRIORITY: u8 = 255;

/// The bonus added to the score of the master, and of each node that may currently preempt the
/// master. The bonus is larger than any priority.
const CLAIM: i64 = 1_000;

/// The state of a VRRP instance, as reported to notify scripts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum VrrpState {
    Backup,
    Master,
    Fault,
    Stop,
}

impl VrrpState {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Backup => "BACKUP",
            Self::Master => "MASTER",
            Self::Fault => "FAULT",
            Self::Stop => "STOP",
        }
    }
}

/// The result of a check, or the number in a file, that a VRRP instance tracks to adjust its
/// priority.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reading {
    Check { passes: bool },
    File { value: i64 },
}

/// A tracked check or file, with its current reading and its weight.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tracked {
    pub(super) reading: Reading,
    pub(super) weight: i64,
    pub(super) is_reversed: bool,
}

impl Tracked {
    /// Returns the amount that this tracked item adds to the VRRP priority, or `None` if it puts
    /// the instance into the fault state.
    fn adjustment(self) -> Option<i64> {
        let sign = if self.is_reversed { -1 } else { 1 };
        match (self.reading, self.weight) {
            (Reading::Check { passes }, 0) => (passes != self.is_reversed).then_some(0),
            (Reading::Check { passes }, weight) if passes == (weight > 0) => Some(sign * weight),
            (Reading::Check { .. }, _) => Some(0),
            (Reading::File { value }, 0) => ((value == 0) != self.is_reversed).then_some(0),
            (Reading::File { value }, weight) => {
                Some(value.saturating_mul(sign * weight).min(253)).filter(|sum| *sum >= -253)
            }
        }
    }
}

/// This node's VRRP priority after applying the weights of tracked checks and files, and its fault
/// status. A node with a fault must not hold the virtual addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct EffectivePriority {
    pub(super) priority: u8,
    pub(super) has_fault: bool,
}

impl EffectivePriority {
    pub(super) fn of(base: u8, tracked: &[Tracked]) -> Self {
        let adjustments = || tracked.iter().map(|tracked| tracked.adjustment());
        let sum = i64::from(base) + adjustments().flatten().sum::<i64>();
        let priority = if base == OWNER_PRIORITY {
            OWNER_PRIORITY
        } else {
            u8::try_from(sum.clamp(1, 254)).unwrap_or(base)
        };
        Self { priority, has_fault: adjustments().any(|adjustment| adjustment.is_none()) }
    }
}

/// The policy for when a backup with a higher priority replaces a working master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Preemption {
    AtOnce,
    AfterMs(u64),
    Never,
}

/// The state of a VRRP instance that is kept in a file between agent actions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct InstanceState {
    pub(super) is_promoted: bool,
    /// The time of the start action. It is cleared when the node first publishes its location
    /// score.
    pub(super) starting_since_ms: Option<u64>,
    /// The state last reported to the notify scripts.
    announced: Option<VrrpState>,
    /// The time at which this node's priority became higher than the master's.
    outranks_since_ms: Option<u64>,
    /// `true` if this node was not allowed to preempt the master when it last saw one. The value
    /// does not change while there is no master to be seen.
    is_waiting: bool,
}

impl InstanceState {
    /// Returns `true` if this node was demoted and the notify scripts have not run yet.
    pub(super) fn is_leaving_master(self) -> bool {
        !self.is_promoted && self.announced == Some(VrrpState::Master)
    }

    pub(super) fn demote(&mut self) {
        (self.is_promoted, self.is_waiting) = (false, true);
    }

    /// Returns this node's location score for the virtual addresses, or `None` if it must not hold
    /// them.
    ///
    /// A node that may not preempt the master yet omits the [`CLAIM`] bonus as soon as it sees a
    /// master, even while its own priority is lower. Otherwise it would take over as soon as the
    /// master's priority drops.
    pub(super) fn score(
        &mut self,
        standing: EffectivePriority,
        preemption: Preemption,
        master_priority: Option<u8>,
        now_ms: u64,
    ) -> Option<i64> {
        let rival = master_priority.filter(|_| !self.is_promoted);
        let outranks = !standing.has_fault && rival.is_some_and(|rival| standing.priority > rival);
        self.outranks_since_ms = outranks.then(|| self.outranks_since_ms.unwrap_or(now_ms));
        if rival.is_some() {
            let waited = self.outranks_since_ms.map(|since| now_ms.saturating_sub(since));
            self.is_waiting =
                !matches!(preemption, Preemption::AfterMs(delay) if waited >= Some(delay));
        }
        let claims = self.is_promoted || preemption == Preemption::AtOnce || !self.is_waiting;
        let score = i64::from(standing.priority) + if claims { CLAIM } else { 0 };
        (!standing.has_fault).then_some(score)
    }

    /// Returns the states to report to the notify scripts, in order, and marks them as reported.
    pub(super) fn transitions(&mut self, standing: EffectivePriority) -> Vec<VrrpState> {
        use VrrpState::{Backup, Fault, Master};
        // Only the VRRP address owner (priority 255) becomes master without first being a backup,
        // and only at startup.
        let skips_backup = standing.priority == OWNER_PRIORITY && self.announced.is_none();
        let is_new = matches!(self.announced, None | Some(Fault));
        let mut states = match (self.is_promoted, standing.has_fault) {
            (true, _) if is_new && !skips_backup => vec![Backup, Master],
            (true, _) => vec![Master],
            (false, true) => vec![Fault],
            (false, false) if skips_backup => Vec::new(),
            (false, false) => vec![Backup],
        };
        states.retain(|state| Some(*state) != self.announced);
        self.announced = states.last().copied().or(self.announced);
        states
    }
}

#[cfg(test)]
mod tests {
    use super::VrrpState::{Backup, Fault, Master};
    use super::*;

    fn check(passes: bool, weight: i64, is_reversed: bool) -> Tracked {
        Tracked { reading: Reading::Check { passes }, weight, is_reversed }
    }

    fn file(value: i64, weight: i64) -> Tracked {
        Tracked { reading: Reading::File { value }, weight, is_reversed: false }
    }

    fn healthy(priority: u8) -> EffectivePriority {
        EffectivePriority { priority, has_fault: false }
    }

    #[test]
    fn weights_change_the_priority_within_its_limits() {
        for (base, tracked, expected) in [
            (100, check(true, 20, false), Some(120)),
            (100, check(false, 20, false), Some(100)),
            (100, check(false, -20, false), Some(80)),
            (100, check(true, 7, true), Some(93)),
            (100, check(false, -5, true), Some(105)),
            (100, check(false, -150, false), Some(1)),
            (200, check(true, 100, false), Some(254)),
            (255, check(false, -20, false), Some(255)),
            (100, check(false, 0, false), None),
            (100, check(true, 0, true), None),
            (100, file(3, 1), Some(103)),
            (100, file(1, -254), None),
            (100, file(1, 0), None),
            (100, file(i64::MAX, 2), Some(254)),
        ] {
            let standing = EffectivePriority::of(base, &[tracked]);
            assert_eq!((!standing.has_fault).then_some(standing.priority), expected, "{tracked:?}");
        }
    }

    #[test]
    fn a_backup_outscores_the_master_only_when_it_may_preempt() {
        let master = |priority| {
            let mut memory = InstanceState { is_promoted: true, ..InstanceState::default() };
            memory.score(healthy(priority), Preemption::Never, None, 0)
        };
        let mut backup = InstanceState::default();
        assert!(backup.score(healthy(110), Preemption::Never, None, 0) > master(100));
        assert!(backup.score(healthy(110), Preemption::Never, Some(100), 0) < master(1));
        let mut delayed = |rival, now| {
            backup.score(healthy(110), Preemption::AfterMs(5_000), Some(rival), now) > master(100)
        };
        let wins = [(100, 0), (100, 4_000), (120, 4_500), (100, 6_000), (100, 11_000)];
        assert_eq!(
            wins.map(|(rival, now)| delayed(rival, now)),
            [false, false, false, false, true]
        );
    }

    #[test]
    fn the_preemption_claim_is_stable_during_a_change_of_master() {
        let delay = Preemption::AfterMs(5_000);
        let mut old = InstanceState { is_promoted: true, ..InstanceState::default() };
        old.demote();
        assert_eq!(old.score(healthy(110), delay, None, 0), Some(110));
        let mut new = InstanceState::default();
        new.score(healthy(100), delay, Some(90), 0);
        new.score(healthy(100), delay, Some(90), 5_000);
        assert_eq!(new.score(healthy(100), delay, None, 6_000), Some(100 + CLAIM));
    }

    #[test]
    fn each_change_of_state_is_announced_once() {
        let run = |priority| {
            let mut memory = InstanceState::default();
            let steps =
                [(false, false), (false, false), (true, false), (true, true), (false, true)];
            let steps = steps.into_iter().chain([(true, false), (false, false)]);
            let states = steps.flat_map(|(is_promoted, has_fault)| {
                memory.is_promoted = is_promoted;
                memory.transitions(EffectivePriority { priority, has_fault })
            });
            states.collect::<Vec<_>>()
        };
        assert_eq!(run(100), [Backup, Master, Fault, Backup, Master, Backup]);
        assert_eq!(run(OWNER_PRIORITY), [Master, Fault, Backup, Master, Backup]);
    }
}
