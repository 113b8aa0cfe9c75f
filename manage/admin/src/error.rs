//! The errors of administrative operations on a cluster or a CIB file.

use std::fmt::Display;
use std::io;
use std::path::PathBuf;

use cib::features::Unsupported;
use client::cib_source::SourceError;
use client::hosts::{HostRole, ReadKnownHostsError, reason};
use client::live::LiveError;
use client::peers::PcsdError;
use model::ExitCode;
use model::feature::Feature;
use pcs::text::quoted;
use pcs::{Failed, Report};
use status::start_failure::StartFailure;

use crate::ConfigVersion;
use crate::action::ActionError;
use crate::advice::Audience;
use crate::director::DirectorError;
use crate::explain::error::ExplainError;
use crate::hosts::HostsError;
use crate::import::ImportError;
use crate::resource::ResourceError;

pub type Result<T = (), E = Error> = std::result::Result<T, E>;

/// An error of an administrative operation. Its text is the message that `pcs` prints.
#[derive(Debug, thiserror::Error)]
#[expect(clippy::error_impl_error, reason = "callers name it `admin::Error`, as in `io::Error`")]
pub enum Error {
    #[error("cluster is not currently running on this node; {}", not_running_advice(*role, start_failure.as_ref()))]
    NotRunning { role: HostRole, start_failure: Option<StartFailure> },
    /// A request to the node daemon failed.
    #[error(transparent)]
    Daemon(#[from] LiveError),
    /// The CIB cannot be read from the cluster, or a file holds only a part of a CIB.
    #[error("unable to get cib: {}", .0.chain())]
    Read(SourceError),
    #[error("invalid cib: {}", .0.chain())]
    NotXml(SourceError),
    /// The CIB file cannot be read or written.
    #[error("{}", .0.chain())]
    File(SourceError),
    #[error(
        "Unable to write to file: '{0}': '[Errno {1}] {2}: '{0}''",
        path.display(),
        source.raw_os_error().unwrap_or_default(),
        reason(source)
    )]
    CreateFile { path: PathBuf, source: io::Error },
    #[error("the configuration cannot be upgraded to the current schema: {0}")]
    Upgrade(cib::upgrade::UpgradeError),
    /// The request is not valid for this configuration. Nothing was changed.
    #[error("{}", rejection_text(reports, cause))]
    Rejected { reports: Vec<Report>, cause: Failed },
    /// The changed configuration would violate the schema. Nothing was changed.
    #[error(
        "Unable to update cib\n{}\nCall failed: Update does not conform to the configured schema\n",
        violations.join("\n")
    )]
    Invalid { violations: Vec<String> },
    /// The change uses a feature that the version of a node lacks. Nothing was changed.
    #[error(transparent)]
    Unsupported(Unsupported),
    /// The node was not added, because its version lacks a feature that the configuration uses.
    #[error(
        "{} cannot be added: the cluster uses {feature}, which its version of Systole lacks; upgrade it first",
        quoted(nodes)
    )]
    NodeOutdated { nodes: Vec<String>, feature: Feature },
    /// The cluster refused the configuration change, or its outcome is unknown. The exit code
    /// distinguishes the two cases.
    #[error("Unable to update cib\n{}", .0.chain())]
    Commit(SourceError),
    /// The change would complete a migration from Pacemaker to Systole in a way that disturbs
    /// running resources.
    #[error("{}", .0.chain())]
    Unsafe(SourceError),
    /// There is no quorum. With `--force`, the change would still be applied to the nodes of this
    /// partition.
    #[error("Unable to update cib\n{}", self.with_advice(.0.chain()))]
    NoQuorum(SourceError),
    /// Another client changed the same elements at the same time. Nothing was changed.
    #[error(
        "Unable to update cib\nSomebody else changed {} at the same time. This command has \
         changed nothing; review that change and try again",
        quoted(ids)
    )]
    Conflict { ids: Vec<String> },
    /// The change was retried too often, because other clients kept changing the configuration
    /// first. Nothing was changed.
    #[error(
        "Unable to update cib\nOther clients keep changing the configuration. This command has \
         changed nothing; try again"
    )]
    Contention,
    /// The configuration does not have the version that the caller required. Nothing was changed.
    #[error(
        "the configuration has version {actual}, not {required}, so nothing was changed; make a new plan"
    )]
    VersionMismatch { required: ConfigVersion, actual: ConfigVersion },
    /// The change would cause other actions than its plan has shown. Nothing was changed.
    #[error(
        "this change would now cause other actions than its plan has shown, so nothing was changed; make a new plan"
    )]
    PlanChanged,
    /// The cluster has work left, and cannot do it until a person removes the obstacle.
    #[error("the cluster is blocked: {reason}")]
    Blocked { reason: String },
    /// The cluster was still executing actions when the time to wait for it ran out.
    #[error("waiting timeout")]
    Timeout,
    /// A change is applied, but operations have failed, or resources are not where they should be.
    #[error("{}", failures.join("\n"))]
    OperationsFailed { failures: Vec<String> },
    #[error("Node '{0}' does not appear to exist in configuration")]
    UnknownNode(String),
    #[error("Node '{0}' is an arbitrator: it only votes, and never runs resources")]
    Arbitrator(String),
    #[error(
        "Node '{0}' is a remote or guest node, so the cluster does not run there. To stop its \
         resources: pcs node standby {0}. To connect to it again: pcs resource cleanup {0}"
    )]
    RemoteNode(String),
    #[error(
        "node '{node}' seems to be still in the cluster, it {}; remove it with 'pcs cluster node \
         remove {node}'",
        if *is_member { "is running" } else { "is in corosync.conf" }
    )]
    NotRemoved { node: String, is_member: bool },
    #[error(transparent)]
    Disks(#[from] crate::hosts::DisksError),
    #[error("this command needs a running cluster, not a file")]
    NeedsCluster,
    #[error("this command changes nothing, so there is no plan to show")]
    NothingToPlan,
    #[error("the plan cannot be simulated: {0}")]
    Simulation(crmd::core::graph::GraphError),
    /// The cluster or an agent refused a request, or failed to carry it out.
    #[error("{message}")]
    Refused { message: String, code: ExitCode },
    #[error(transparent)]
    Action(#[from] ActionError),
    #[error(transparent)]
    History(#[from] crate::history::HistoryError),
    #[error(transparent)]
    Procedure(#[from] crate::procedure::ProcedureError),
    #[error(transparent)]
    Undo(#[from] crate::undo::UndoError),
    #[error("{}", self.with_advice(.0))]
    Resource(#[from] ResourceError),
    #[error("{}", self.with_advice(.0))]
    Booth(#[from] crate::booth::BoothError),
    #[error("{}", self.with_advice(.0))]
    Director(#[from] DirectorError),
    #[error(transparent)]
    Auth(#[from] crate::hosts::AuthError),
    #[error("{}", self.with_advice(.0))]
    Import(#[from] ImportError),
    #[error(transparent)]
    Explain(#[from] ExplainError),
    #[error("{}", .0.messages().join("\n"))]
    Hosts(#[from] HostsError),
}

impl Error {
    /// Returns the exit status that Pacemaker's tools use for this kind of error.
    pub fn exit_code(&self) -> ExitCode {
        match self {
            Self::NotRunning { .. } => ExitCode::Disconnect,
            Self::Daemon(error) => error.code(),
            Self::Undo(error) => error.code(),
            Self::Read(error)
            | Self::NotXml(error)
            | Self::File(error)
            | Self::Commit(error)
            | Self::Unsafe(error)
            | Self::NoQuorum(error) => error.code(),
            Self::Invalid { .. } | Self::Upgrade(_) => ExitCode::Config,
            Self::Conflict { .. }
            | Self::Contention
            | Self::VersionMismatch { .. }
            | Self::PlanChanged => ExitCode::Old,
            Self::Unsupported(error) => error.refusal.exit_code(),
            Self::Timeout => ExitCode::Timeout,
            Self::Refused { code, .. }
            | Self::Action(ActionError { code, .. })
            | Self::Resource(ResourceError::Unfinished { code, .. }) => *code,
            Self::Hosts(HostsError::Read { source, .. })
                if source.kind() == io::ErrorKind::PermissionDenied =>
            {
                ExitCode::InsufficientPriv
            }
            Self::Hosts(
                HostsError::KnownHosts(ReadKnownHostsError::Denied { .. })
                | HostsError::Local(PcsdError::Forbidden(_))
                | HostsError::LocalAction { error: PcsdError::Forbidden(_), .. },
            ) => ExitCode::InsufficientPriv,
            _ => ExitCode::Error,
        }
    }

    fn with_advice(&self, sentence: impl Display) -> String {
        Audience::CommandLine.advise(sentence, self.overridden_by())
    }
}

fn not_running_advice(role: HostRole, failure: Option<&StartFailure>) -> String {
    let advice = role.start_advice();
    match failure.filter(|_| role == HostRole::ClusterNode) {
        Some(failure) => format!("{failure}. Correct that, then {advice}"),
        None => advice.to_owned(),
    }
}

fn rejection_text(reports: &[Report], cause: &Failed) -> String {
    let last = match cause {
        Failed::Because(report) => Some(&**report),
        Failed::Reported | Failed::ReportedWithoutSummary => None,
    };
    reports.iter().chain(last).map(Report::text).collect::<Vec<_>>().join("\n")
}
