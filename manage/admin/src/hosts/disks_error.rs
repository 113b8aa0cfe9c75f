//! The errors of a change of the disks of a fence device.

use pcs::stonith::disks::{AGENTS, PARAMETER};

/// The reason why the disks of a fence device cannot be changed.
#[derive(Clone, Debug, thiserror::Error)]
pub enum DisksError {
    #[error("Fence device '{0}' does not exist")]
    Unknown(String),
    #[error("'{0}' is not a fence device")]
    NotFenceDevice(String),
    #[error(
        "Fence device '{0}' is disabled, so no node depends on it; change its disks with 'pcs \
         stonith update {0} {PARAMETER}=...'"
    )]
    Disabled(String),
    #[error("Fence device '{id}' is of type '{agent}'; only {} have disks", AGENTS.join(" and "))]
    OtherAgent { id: String, agent: String },
    #[error("Fence device '{0}' needs at least one disk")]
    NoDisk(String),
}
