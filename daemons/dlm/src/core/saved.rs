//! The state that survives a restart of `dlm_controld`, but not a reboot.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use model::NodeId;
use model::lockspace::{Host, Instance};

use super::report::Phase;
use super::vanished::Vanished;
use super::withdrawals::{Withdrawal, Withdrawals};

/// The meaning of the kernel's lockspaces and of its directories in configfs.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Saved {
    pub(super) last_instance: Instance,
    /// The hosts for which the kernel has a directory, including this one.
    pub(super) hosts: BTreeMap<NodeId, Host>,
    pub(super) lockspaces: BTreeMap<String, SavedLockspace>,
    /// An earlier version has a number under the name `vanished`.
    #[serde(default, rename = "vanished_lockspaces")]
    pub(super) vanished: Vanished,
    #[serde(default)]
    pub(super) withdrawals: Withdrawals,
}

/// One lockspace in the local kernel.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct SavedLockspace {
    pub(super) instance: Instance,
    pub(super) phase: Phase,
    /// The newest change that this node has confirmed to the other members.
    pub(super) confirmed: u64,
    /// The members that the kernel has been given, with the change that added each.
    pub(super) members: BTreeMap<NodeId, u64>,
    /// The other members that could replay the journal of a withdrawn one at the last start.
    #[serde(default)]
    pub(super) replayers: BTreeSet<NodeId>,
}

impl SavedLockspace {
    /// Returns the state that must outlast the lockspace if it is not left in order.
    pub(super) fn withdrawal(&self) -> Withdrawal {
        Withdrawal {
            instance: self.instance,
            confirmed: self.confirmed,
            members: self.members.clone(),
            replayers: self.replayers.clone(),
        }
    }
}
