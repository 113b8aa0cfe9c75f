//! The actions that change resources and fence devices.

mod bundle;
mod create;
mod kind;
mod moves;
pub(crate) mod operations;
pub(crate) mod position;
mod settings;
mod state;
mod structure;

pub use bundle::{BundleCreate, BundleReset, BundleUpdate};
pub use create::{NewClone, ResourceCreate};
pub use moves::{RelocationClear, ResourceBan, ResourceClear, ResourceMove, ResourceRelocate};
pub use operations::{
    Operation, OperationAdd, OperationDelete, OperationDeleteMatching, OperationUpdate,
};
pub use settings::{ResourceDescribe, ResourceMeta, ResourceUpdate, ResourceUtilization};
pub use state::{
    FailureFilter, ResourceCleanup, ResourceDelete, ResourceDisable, ResourceEnable,
    ResourceManage, ResourceRefresh, ResourceRestart, ResourceUnmanage,
};
pub use structure::{GroupAdd, GroupRemove, ResourceClone, ResourceUnclone};

use crate::syntax::Command;

pub(crate) const TABLES: &[&[Command]] = &[
    create::COMMANDS,
    settings::COMMANDS,
    operations::COMMANDS,
    state::COMMANDS,
    moves::COMMANDS,
    structure::COMMANDS,
    bundle::COMMANDS,
];
