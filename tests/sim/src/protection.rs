//! Protections that can be disabled deliberately, to test that the invariants detect the resulting
//! bugs.
//!
//! The simulator disables some protections by altering a core's inputs or outputs. A [`Safeguard`]
//! is a switch that the core itself checks.

use model::Safeguard;

use crate::random::Random;
use crate::setting::{Fencing, Setting};

/// A safety mechanism that the simulator can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// An executor rejects commands with a stale authority. To disable this, the simulator raises
    /// the authority of late commands.
    Authority,
    /// A write is on disk before it is acknowledged. To disable this, the simulator acknowledges
    /// writes early.
    Persistence,
    /// A restarted executor adopts the operations of its runner processes. To disable this, the
    /// simulator hides those operations.
    TakingUp,
    /// A new DC learns of pending operations. To disable this, the simulator removes them from the
    /// executor's history.
    Adoption,
    /// A fencing is confirmed only when the node is off. To disable this, the device reports
    /// success without acting.
    Proof,
    /// A node that still responds does not count as off, whatever a device reports. To disable
    /// this, the device is declared as one that leaves nodes running.
    Silence,
    /// Each boot has a unique id. To disable this, hosts keep their boot id across reboots.
    BootId,
    /// A rule inside a core.
    Safeguard(Safeguard),
}

impl Protection {
    /// All protections with their command-line names.
    pub const ALL: [(&'static str, Self); 18] = [
        ("authority", Self::Authority),
        ("persistence", Self::Persistence),
        ("taking-up", Self::TakingUp),
        ("adoption", Self::Adoption),
        ("proof", Self::Proof),
        ("silence", Self::Silence),
        ("boot-id", Self::BootId),
        ("unfence-after-stop", Self::Safeguard(Safeguard::UnfenceAfterStop)),
        ("left-running", Self::Safeguard(Safeguard::LeftRunning)),
        ("hold-while-fencing", Self::Safeguard(Safeguard::HoldWhileFencing)),
        ("spare-heard-node", Self::Safeguard(Safeguard::SpareHeardNode)),
        ("executor-deadline", Self::Safeguard(Safeguard::ExecutorDeadline)),
        ("connection-deadline", Self::Safeguard(Safeguard::ConnectionDeadline)),
        ("isolated-node-abstains", Self::Safeguard(Safeguard::IsolatedNodeAbstains)),
        ("paused-node-listens", Self::Safeguard(Safeguard::PausedNodeListens)),
        ("stored-authority", Self::Safeguard(Safeguard::StoredAuthority)),
        ("tie-breaker-handover", Self::Safeguard(Safeguard::TieBreakerHandover)),
        ("problem-withdrawal", Self::Safeguard(Safeguard::ProblemWithdrawal)),
    ];

    /// Returns `true` if the cluster generated from `seed` can have the failure that this
    /// protection prevents.
    pub fn matters_to(self, seed: u64) -> bool {
        self != Self::Silence
            || Setting::draw(&mut Random::new(seed)).fencing == Fencing::WrongOutlet
    }

    /// Returns the safeguard that must be disabled to remove this protection.
    pub fn safeguard(self) -> Option<Safeguard> {
        match self {
            Self::Safeguard(safeguard) => Some(safeguard),
            _ => None,
        }
    }

    /// Returns the protection with the given command-line name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(known, _)| *known == name).map(|(_, protection)| *protection)
    }
}
