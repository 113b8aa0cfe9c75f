//! Protections that can be removed on purpose, to see that the invariants notice.
//!
//! Some protections are removed where the simulated world touches a core. A [`Safeguard`]
//! sits inside a core, which asks whether it is enabled.

use model::Safeguard;

use crate::chance::Chance;
use crate::setting::{Fencing, Setting};

/// One protection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// An executor refuses commands under a lower authority than the highest seen: the world raises the
    /// authority of late ones at their door.
    Authority,
    /// What is answered for is on disk first: the world says so long before it is.
    Persistence,
    /// An executor that starts again takes up what runs under runners: the world does not tell it.
    TakingUp,
    /// A new DC learns what is under way: the world takes it out of the executor's histories.
    Adoption,
    /// Fencing is confirmed when the node is off: the device says so without doing it.
    Proof,
    /// A node that answers is not off, whatever a device says: the device counts as one that leaves nodes
    /// running.
    Silence,
    /// A boot has an id of its own: hosts keep theirs.
    BootId,
    /// A rule inside a core.
    Safeguard(Safeguard),
}

impl Protection {
    /// All of them, by name.
    pub const ALL: [(&'static str, Self); 17] = [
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
    ];

    /// Tells whether the cluster of a seed has what it protects from.
    pub fn matters_to(self, seed: u64) -> bool {
        self != Self::Silence
            || Setting::draw(&mut Chance::new(seed)).fencing == Fencing::WrongOutlet
    }

    /// Returns the safeguard that must be disabled to remove this protection.
    pub fn safeguard(self) -> Option<Safeguard> {
        match self {
            Self::Safeguard(safeguard) => Some(safeguard),
            _ => None,
        }
    }

    /// Finds one by name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(known, _)| *known == name).map(|(_, protection)| *protection)
    }
}
