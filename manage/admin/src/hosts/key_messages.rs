//! The errors and the progress messages of a key change.

use std::fmt;

use membership::heartbeat::KeyError;
use membership::key_change::Phase;
use pcs::text::quoted;

use super::HostFailure;
use super::key_takeover::Takeover;

/// The command that gives all nodes the key of the node where it is typed.
const SYNC: &str = "pcs cluster authkey sync";

/// The ways out of a refusal to leave nodes out.
const INCLUDE: &str = "The key was not changed. Start pcsd there, or remove the node";

/// An error of a key change.
#[derive(Debug, thiserror::Error)]
pub enum KeyChangeError {
    #[error(transparent)]
    Read(#[from] KeyError),
    #[error(
        "The cluster may be running on '{node}', whose pcsd does not respond, and a new key would \
         cut it off. The key was not changed. Start pcsd there, or wait until the node is fenced"
    )]
    MayRun { node: String },
    #[error(
        "{} can be left out only if most nodes respond, or a half that has quorum. {INCLUDE}",
        quoted(absent)
    )]
    TooFewHosts { absent: Vec<String> },
    #[error(
        "{} cannot be left out: with wait_for_all=0 or no-quorum-policy=ignore, a node that boots \
         with the old key may serve by itself. {INCLUDE}",
        quoted(absent)
    )]
    ServesAlone { absent: Vec<String> },
    #[error(
        "The key of a running cluster can change only with this version of Systole on all nodes. \
         Upgrade {}, or stop the cluster and run 'pcs cluster authkey corosync'",
        quoted(nodes)
    )]
    Outdated { nodes: Vec<String> },
    #[error("This node does not have the current key. Run '{SYNC}' on '{node}'")]
    NewerKeyOn { node: String },
    #[error("{0}. The key was not changed. {advice}", advice = .0.advice())]
    Takeover(Takeover),
    #[error("This host is not a node of the cluster, or its pcsd does not respond")]
    NoLocalNode,
    /// A host has failed a step.
    #[error(
        "{}\nThe change of the key is unfinished, and the old key may still be accepted. The nodes \
         that took part still hear each other. Correct the error and repeat the command",
        failures.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
    )]
    Unfinished { failures: Vec<HostFailure> },
    #[error("A change of the cluster key is unfinished. Finish it first with '{SYNC}'")]
    InProgress,
}

/// A progress message of a key change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyProgress {
    /// All `hosts` have confirmed a phase.
    Confirmed {
        phase: Phase,
        hosts: Vec<String>,
    },
    /// The node was not reached. `is_new` is `true` if it cannot have the key.
    LeftOut {
        node: String,
        is_new: bool,
    },
    Takeover(Takeover),
    /// The hosts will use an earlier key than that of the last change.
    Abandoned,
    /// The hosts use one key, and still accept the old ones for the sake of the `absent` nodes.
    OldKeysKept {
        absent: Vec<String>,
    },
}

impl fmt::Display for KeyProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Confirmed { phase, hosts } => {
                let state = match phase {
                    Phase::Accept => "the key is accepted",
                    Phase::Check => "no skipped node has joined",
                    Phase::Switch => "the key is in use",
                    Phase::Finish => "all other keys are refused",
                };
                write!(f, "{}: {state}", hosts.join(", "))
            }
            Self::LeftOut { node, is_new } => {
                let state = if *is_new { "does not have" } else { "may not have" };
                write!(
                    f,
                    "Warning: {node} {state} the key, and cannot join without it. When it is \
                     back, run '{SYNC}' here"
                )
            }
            Self::Takeover(takeover) => write!(f, "Warning: {takeover}"),
            Self::Abandoned => f.write_str(
                "Warning: the key of the last change will not be used, and all nodes return to \
                 the earlier key. To replace it, run 'pcs cluster authkey corosync' again",
            ),
            Self::OldKeysKept { absent } => write!(
                f,
                "Warning: the old keys are still accepted, because {} cannot be left out. Start \
                 pcsd there or remove each such node, and run '{SYNC}' again",
                quoted(absent)
            ),
        }
    }
}
