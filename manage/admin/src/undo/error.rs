//! The reasons why a change cannot be undone.

use std::io;
use std::path::PathBuf;

use model::ExitCode;
use pcs::undo::{Conflict, External};

use crate::ConfigVersion;

/// An error of an undo. Each `change` is a description with the version, the user and the time.
#[derive(Debug, thiserror::Error)]
pub enum UndoError {
    #[error("invalid version: '{0}'; use one such as 0.42 from 'pcs config checkpoint --full'")]
    InvalidVersion(String),
    /// Access lists cannot filter earlier versions, which also hold former passwords.
    #[error("only root and hacluster may undo a change, because that reads earlier configurations")]
    Denied,
    #[error("cannot read {}: {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("there is no change {version}: the configuration has version {newest}")]
    Future { version: ConfigVersion, newest: ConfigVersion },
    #[error(
        "this node has not kept change {0}. A node keeps the last 100 versions, and may lack those \
         from a time when it was off; try another node"
    )]
    Missing(ConfigVersion),
    #[error("no user has changed the configuration yet")]
    NoChange,
    #[error("change {0} cannot be undone, because the cluster has made it itself")]
    ByCluster(ConfigVersion),
    #[error(
        "an agent may have made the newest change:\n  {change}\nTo undo it anyway, run 'pcs config \
         undo {version}'. 'pcs config checkpoint --full' lists the earlier ones"
    )]
    MayBeByAgent { change: String, version: ConfigVersion },
    #[error(
        "there is nothing to undo, because this has left the configuration as it was:\n  {change}"
    )]
    NoEffect { change: String },
    #[error(
        "there is nothing to undo, because later changes have reversed this already:\n  {change}"
    )]
    AlreadyReversed { change: String },
    #[error("this change cannot be undone, because {part}:\n  {change}")]
    External { change: String, part: External },
    #[error(
        "this change cannot be undone:\n  {change}\n{}\nReason: {conflict}.",
        later.as_ref().map_or(
            "It conflicts with the present configuration.".to_owned(),
            |later| format!("It conflicts with a later change, which you can undo first:\n  {later}")
        )
    )]
    Conflict { change: String, later: Option<String>, conflict: Conflict },
}

impl UndoError {
    pub(crate) fn code(&self) -> ExitCode {
        match self {
            Self::Denied => ExitCode::InsufficientPriv,
            Self::Conflict { .. } => ExitCode::Old,
            _ => ExitCode::Error,
        }
    }
}
