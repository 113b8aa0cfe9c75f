//! Safety mechanisms that can be disabled deliberately, to test that the invariant checks detect
//! the resulting bugs.
//!
//! The simulator disables some by altering the inputs or outputs of a daemon's state machine. A
//! [`Safeguard`] is a switch that the production code itself checks.

use model::Safeguard;

use crate::random::Random;
use crate::setting::{Fencing, Kernels, Setting};
use crate::state::key_change::KeyChanges;
use crate::state::procedures::Procedures;

/// A safety mechanism that the simulator can disable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Protection {
    /// An executor rejects commands from an outdated DC, which it recognizes by their lower
    /// `Authority` number. To disable this, the simulator raises that number in late commands.
    Authority,
    /// A write is on disk before it is acknowledged. To disable this, the simulator acknowledges
    /// writes early.
    Persistence,
    /// A restarted executor takes over the resource operations that its predecessor left running.
    /// To disable this, the simulator hides those operations.
    TakingUp,
    /// A new DC learns of pending operations. To disable this, the simulator removes them from the
    /// executor's history.
    Adoption,
    /// A fencing is confirmed only when the node is off. To disable this, the simulator makes the
    /// device report success without acting.
    Proof,
    /// A node that still responds does not count as off, whatever a fence device reports. To
    /// disable this, the simulator configures the device as one that leaves nodes running, like
    /// storage fencing.
    Silence,
    /// Each boot has a unique id. To disable this protection, the simulator lets hosts keep their
    /// boot id across reboots.
    BootId,
    /// Half of the voters continue only if they have seen the other half since they started. Both
    /// the log and the quorum rules check this, so the simulator also hides the log from the latter.
    HalfHasMetOthers,
    /// All daemons accept a new cluster key before a node uses it. To disable this, the simulator
    /// confirms that step without telling the daemon.
    KeyAcceptedFirst,
    /// A run removes all that it has added to the configuration. To disable this, the simulator adds
    /// a further constraint to a hold.
    CompleteRelease,
    /// A safety check in the production code, which has its own switch for tests.
    Safeguard(Safeguard),
}

impl Protection {
    /// All protections with their command-line names.
    pub const ALL: [(&'static str, Self); 35] = [
        ("authority", Self::Authority),
        ("persistence", Self::Persistence),
        ("taking-up", Self::TakingUp),
        ("adoption", Self::Adoption),
        ("proof", Self::Proof),
        ("silence", Self::Silence),
        ("boot-id", Self::BootId),
        ("key-accepted-first", Self::KeyAcceptedFirst),
        ("complete-release", Self::CompleteRelease),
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
        ("quorum-needs-log", Self::Safeguard(Safeguard::QuorumNeedsLog)),
        ("half-has-met-others", Self::HalfHasMetOthers),
        ("lockspace-awaits-fencing", Self::Safeguard(Safeguard::LockspaceAwaitsFencing)),
        ("lockspace-barrier", Self::Safeguard(Safeguard::LockspaceBarrier)),
        ("lock-holder-never-clean", Self::Safeguard(Safeguard::LockHolderNeverClean)),
        ("withdrawal-replay", Self::Safeguard(Safeguard::WithdrawalReplay)),
        ("router-asks-majority", Self::Safeguard(Safeguard::RouterAsksMajority)),
        ("await-remote-nodes", Self::Safeguard(Safeguard::AwaitRemoteNodes)),
        ("related-resources-wait", Self::Safeguard(Safeguard::RelatedResourcesWait)),
        ("proof-per-boot", Self::Safeguard(Safeguard::ProofPerBoot)),
        ("agreement-deadline", Self::Safeguard(Safeguard::AgreementDeadline)),
        ("stable-view-before-fencing", Self::Safeguard(Safeguard::StableViewBeforeFencing)),
        ("unfencing-voids-licence", Self::Safeguard(Safeguard::UnfencingVoidsLicence)),
        ("causes-expire", Self::Safeguard(Safeguard::CausesExpire)),
        ("missing-resource-is-problem", Self::Safeguard(Safeguard::MissingResourceIsProblem)),
    ];

    /// Returns `true` if the cluster generated from `seed` can have the failure that this
    /// protection prevents.
    pub fn matters_to(self, seed: u64) -> bool {
        let setting = Setting::draw(&mut Random::new(seed));
        match self {
            Self::KeyAcceptedFirst => KeyChanges::draw(seed, &setting).is_some(),
            Self::CompleteRelease => Procedures::draw(seed, &setting).script.is_some(),
            Self::Silence => setting.fencing == Fencing::WrongOutlet,
            Self::Safeguard(
                Safeguard::LockspaceAwaitsFencing
                | Safeguard::LockspaceBarrier
                | Safeguard::LockHolderNeverClean,
            ) => setting.lockspaces > 0 && !setting.fencing.loses_only_power(),
            Self::Safeguard(Safeguard::WithdrawalReplay) => {
                setting.lockspaces > 0 && setting.kernels != Kernels::Old
            }
            Self::Safeguard(Safeguard::RouterAsksMajority | Safeguard::AwaitRemoteNodes) => {
                setting.has_remote && setting.fencing.works()
            }
            Self::Safeguard(Safeguard::RelatedResourcesWait) => setting.services.is_some(),
            Self::Safeguard(Safeguard::UnfenceAfterStop) => setting.fencing == Fencing::Storage,
            Self::Safeguard(Safeguard::UnfencingVoidsLicence) => {
                setting.fencing == Fencing::Storage && setting.nodes == 2
            }
            Self::Safeguard(Safeguard::ProofPerBoot) => {
                setting.fencing.works() && (setting.may_promote() || setting.ignores_quorum())
            }
            Self::Safeguard(Safeguard::TieBreakerHandover) => {
                setting.nodes == 2 && setting.auto_tie_breaker.is_some()
            }
            Self::Safeguard(Safeguard::AgreementDeadline | Safeguard::StableViewBeforeFencing) => {
                setting.nodes > 3
            }
            Self::Safeguard(Safeguard::PausedNodeListens) => setting.nodes == 2,
            Self::HalfHasMetOthers => setting.nodes.is_multiple_of(2) && setting.device.is_some(),
            _ => true,
        }
    }

    /// Returns `true` if `violation` concerns an invariant that this protection guards.
    pub fn prevents(self, violation: &str) -> bool {
        self.invariants()
            .iter()
            .any(|number| violation.starts_with(&format!("invariant {number}:")))
    }

    fn invariants(self) -> &'static [u32] {
        let safeguard = match self {
            Self::Authority => return &[4],
            Self::Persistence | Self::HalfHasMetOthers => return &[3, 4],
            Self::TakingUp | Self::Adoption | Self::Proof | Self::Silence => {
                return &[1, 2, 19, 20];
            }
            Self::KeyAcceptedFirst => return &[27],
            Self::CompleteRelease => return &[28],
            Self::BootId => return &[1, 2, 6, 17],
            Self::Safeguard(safeguard) => safeguard,
        };
        match safeguard {
            Safeguard::UnfenceAfterStop
            | Safeguard::LeftRunning
            | Safeguard::AwaitRemoteNodes
            | Safeguard::ProofPerBoot => &[1, 2],
            Safeguard::HoldWhileFencing
            | Safeguard::RouterAsksMajority
            | Safeguard::TieBreakerHandover
            | Safeguard::StableViewBeforeFencing => &[9],
            Safeguard::SpareHeardNode | Safeguard::PausedNodeListens => &[9, 11],
            Safeguard::ExecutorDeadline | Safeguard::ConnectionDeadline => &[10],
            Safeguard::IsolatedNodeAbstains => &[11],
            Safeguard::StoredAuthority => &[4],
            Safeguard::ProblemWithdrawal => &[12],
            Safeguard::QuorumNeedsLog => &[13],
            Safeguard::HalfHasMetOthers | Safeguard::UnfencingVoidsLicence => &[3, 4],
            Safeguard::LockspaceAwaitsFencing
            | Safeguard::LockspaceBarrier
            | Safeguard::LockHolderNeverClean
            | Safeguard::WithdrawalReplay => &[17],
            Safeguard::RelatedResourcesWait => &[1, 2, 19, 20, 21],
            Safeguard::AgreementDeadline => &[6],
            Safeguard::CausesExpire => &[25],
            Safeguard::MissingResourceIsProblem => &[26],
        }
    }

    /// Returns the switch in the production code that disables this protection, or `None` if the
    /// simulator disables it from outside.
    pub fn safeguard(self) -> Option<Safeguard> {
        match self {
            Self::Safeguard(safeguard) => Some(safeguard),
            Self::HalfHasMetOthers => Some(Safeguard::HalfHasMetOthers),
            _ => None,
        }
    }

    /// Returns the protection with the given command-line name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(known, _)| *known == name).map(|(_, protection)| *protection)
    }
}
