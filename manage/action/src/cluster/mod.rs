//! The actions that set up a cluster, start and stop it, and change its nodes.

mod corosync;
mod nodes;
mod remote;
mod services;
mod setup;

pub use corosync::{
    ClusterReload, ClusterRename, ClusterSync, CorosyncUpdate, LinkAdd, LinkRemove, LinkUpdate,
    UuidGenerate,
};
pub use nodes::{NodeAdd, NodeClear, NodeRemove, NodeRenameInCib, NodeRenameInCorosync};
pub use remote::{GuestAdd, GuestRemove, RemoteAdd, RemoteRemove};
pub use services::{ClusterDestroy, ClusterDisable, ClusterEnable, ClusterStart, ClusterStop};
pub use setup::{AddressError, ClusterSetup, HostAuthenticate, NamedHost, parse_destination};

use crate::syntax::Command;

pub(crate) const TABLES: &[&[Command]] =
    &[setup::COMMANDS, services::COMMANDS, nodes::COMMANDS, remote::COMMANDS, corosync::COMMANDS];
