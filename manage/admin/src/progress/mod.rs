//! Progress and warnings of long operations.

use std::fmt;

use pcs::Report;
use pcs::text::quoted;

use crate::import::ImportProgress;

pub use config_warning::ConfigWarning;
pub use pending::{PendingActions, RunningOperation};

use crate::hosts::HostProgress;

mod config_warning;
mod pending;

/// The receiver of a session's progress. Any `Fn(Progress)` is an observer.
pub trait Observer {
    fn progress(&self, progress: Progress);

    /// Returns `true` if the observer wants to receive [`Progress::Waiting`]. Producing it costs a
    /// scheduler run every second.
    fn wants_pending_actions(&self) -> bool {
        false
    }

    /// Announces a change that the session will undo.
    ///
    /// The session keeps the returned guard until it has undone the change. A command-line program
    /// uses the guard to defer Ctrl-C.
    fn temporary_change(&self, _change: &TemporaryChange) -> Option<Box<dyn InterruptGuard>> {
        None
    }
}

impl<F: Fn(Progress)> Observer for F {
    fn progress(&self, progress: Progress) {
        self(progress);
    }
}

/// A guard that defers the user's interrupt until it is dropped.
pub trait InterruptGuard {
    fn is_interrupted(&self) -> bool;
}

impl InterruptGuard for client::interrupts::SignalGuard {
    fn is_interrupted(&self) -> bool {
        self.is_signal_pending()
    }
}

/// A configuration change that lasts only while an operation runs.
///
/// Its `Display` output tells the user what state the configuration is left in if the operation is
/// interrupted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TemporaryChange {
    MoveConstraint { resource: String },
    RelocationConstraints,
    StopForRestart { resource: String },
    BanForRestart { resource: String, node: String },
    StopForDeletion { resources: Vec<String> },
}

impl fmt::Display for TemporaryChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MoveConstraint { resource } => {
                write!(f, "the constraint that moves '{resource}' is removed")
            }
            Self::RelocationConstraints => {
                f.write_str("the constraints that move resources are removed")
            }
            Self::StopForRestart { resource } => write!(f, "'{resource}' is not kept stopped"),
            Self::BanForRestart { resource, node } => {
                write!(f, "'{resource}' is not kept off '{node}'")
            }
            Self::StopForDeletion { resources } => {
                write!(f, "{} not deleted, and not kept stopped", quoted(resources))
            }
        }
    }
}

/// A progress message or warning of an operation. Its text is the line that `pcs` prints.
#[derive(Clone, Debug)]
pub enum Progress {
    /// A warning or a remark about a valid request.
    Report(Report),
    Configuration(ConfigWarning),
    /// A step, result or warning of an [`Action`](crate::action::Action), without secrets.
    Action(String),
    Import(ImportProgress),
    /// A progress message or warning of an operation on hosts.
    Hosts(HostProgress),
    /// The actions that the cluster has not finished yet. Sent when they change.
    Waiting(PendingActions),
    /// The session waits for the cluster to apply the last change.
    Applying,
    StoppingBeforeDeletion {
        resources: Vec<String>,
    },
    /// Remote nodes are put in standby before their removal.
    EmptyingNodes {
        nodes: Vec<String>,
    },
    MoveConstraintCreated {
        resource: String,
    },
    MoveConstraintRemoved {
        resource: String,
    },
    Relocating {
        resource: String,
        node: String,
    },
    /// The restart applies to this clone or bundle, which contains the requested resource.
    RestartingParent {
        parent: String,
    },
    /// There is no quorum, so the change was applied only to the nodes of this partition. `notice`
    /// is the daemon's message about that.
    AppliedWithoutQuorum {
        notice: String,
    },
    /// The saved scheduler inputs of a node cannot be read, so an explanation for a past time may
    /// be based on an older input than it should.
    MissingDecisions {
        reason: String,
    },
    /// Unmanaged resources keep running on a node on which the cluster stops or has stopped.
    LeftRunning {
        warning: String,
    },
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Report(report) => f.write_str(&report.text()),
            Self::Action(text) => f.write_str(text),
            Self::Hosts(progress) => progress.fmt(f),
            Self::Configuration(warning) => write!(f, "Warning: {warning}"),
            Self::Import(progress) => progress.fmt(f),
            Self::Waiting(pending) => write!(f, "Waiting for: {pending}"),
            Self::Applying => {
                f.write_str("Waiting for the cluster to apply configuration changes...")
            }
            Self::StoppingBeforeDeletion { resources } => {
                write!(f, "Stopping resources {} before deletion", quoted(resources))
            }
            Self::EmptyingNodes { nodes } => {
                write!(f, "Putting {} in standby to move the resources away", quoted(nodes))
            }
            Self::MoveConstraintCreated { resource } => {
                write!(f, "Location constraint to move resource '{resource}' has been created")
            }
            Self::MoveConstraintRemoved { resource } => write!(
                f,
                "Location constraint created to move resource '{resource}' has been removed"
            ),
            Self::Relocating { resource, node } => write!(f, "Relocating {resource} to {node}"),
            Self::MissingDecisions { reason } => write!(f, "Warning: {reason}"),
            Self::RestartingParent { parent } => write!(
                f,
                "Warning: using {parent}... (if a resource is a clone or bundle you must use the clone or bundle name)"
            ),
            Self::AppliedWithoutQuorum { notice: warning } | Self::LeftRunning { warning } => {
                write!(f, "Warning: {warning}")
            }
        }
    }
}
