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

use crate::prelude::*;

pub(crate) const TABLES: &[&[Command]] =
    &[setup::COMMANDS, services::COMMANDS, nodes::COMMANDS, remote::COMMANDS, corosync::COMMANDS];

/// Appends the options that start the cluster on new nodes, now and at boot.
fn started(line: CommandLine, no_start: bool, no_enable: bool) -> CommandLine {
    line.flag("--start", !no_start).flag("--enable", !no_enable).flag("--wait", !no_start)
}
