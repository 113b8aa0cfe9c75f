//! The entries of the replicated log: configuration changes, records of whether resources may be
//! running on a node, changes of tickets and lockspaces, and the cluster's feature level.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use model::{
    AgentSpec, BootId, Generation, Incarnation, NodeId, NodeName, ResourceId, Term, WallTime,
};

use super::ticket_entry::TicketEntry;

/// An entry of the replicated log, which every member applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Entry {
    /// A change of the configuration.
    Config(ConfigPatch),
    /// An update of whether resources may be running on one node.
    Node(NodeRecord),
    /// A new cluster feature level. It is raised only when the software on all voting nodes
    /// supports it.
    FeatureLevel(u32),
    /// A change of a ticket. It needs feature level 3.
    Ticket(TicketEntry),
    /// A change of the members of a lockspace. It needs feature level 3.
    Lockspace(model::lockspace::Entry),
    /// A request about a drill or a rolling restart, as `status::procedure::Entry`. It needs feature
    /// level 4.
    Procedure(serde_json::Value),
}

/// A configuration change, validated on a copy of the CIB before it was proposed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigPatch {
    /// The v2 patchset as XML text.
    pub patch: String,
    /// The digest of the CIB that the patch is based on. If the current CIB differs, the patch is
    /// skipped.
    pub base: String,
    /// The digest of the patched CIB. A node that computes a different digest stops applying log
    /// entries.
    pub digest: String,
    /// The user who requested the change.
    pub author: String,
    /// The originating node and tool, such as `ser1/cibadmin`.
    pub client: String,
    /// The time at which the change was proposed.
    pub time: WallTime,
    /// The version that the previous commit of the same command has produced. Only an undo uses it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub continues: Option<String>,
    /// The version of the change that this commit undoes. Only another undo uses it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undoes: Option<String>,
}

/// The replicated record of whether resources may be running on a node. It determines whether they
/// can safely be started elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRecord {
    pub node: NodeId,
    /// The node's boot ID. The record applies only to that boot.
    pub boot: BootId,
    pub state: RecordState,
    /// The evidence for a `Fenced` state, such as the device or user that confirmed it. In the
    /// `Active` state, the evidence for a storage fencing that another partition may have undone.
    pub proof: String,
    /// In the `Active` state, the watchdog that resets the host if it becomes isolated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<Watchdog>,
    /// In the `Fenced` state, `true` if the node remained a member. This happens if the fence
    /// device only cuts off storage or network access.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays: bool,
    /// In the `Clean` state, the resources that the node did not stop when it shut down. In the
    /// `Active` state, those of them that have not been probed since it returned.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_running: Vec<LeftRunning>,
    /// The number of times the node went from `Fenced` back to `Active` in this boot. A fencing
    /// from before the last such return no longer proves anything.
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub readmissions: u32,
    /// The name of a remote node, which corosync.conf does not list. It needs feature level 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<NodeName>,
    /// The resource that contains a guest node, which the configuration may no longer have.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub container: Option<ResourceId>,
    /// In the `Clean` state, the run of the node daemon that has left.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incarnation: Option<Incarnation>,
    /// `true` if all members have booted since this was recorded, so that the node may have
    /// continued without them. Only the node daemon reads and writes it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub doubted: bool,
    /// In the `Active` state of a remote node, the only resources that may be active there. With
    /// `None`, any resource may be.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inventory: Option<Inventory>,
}

/// The resources that may be active on a remote node, without instance numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Inventory {
    /// The generation and the term of the DC that wrote the list.
    mandate: (Generation, Term),
    resources: BTreeSet<ResourceId>,
}

impl Inventory {
    pub(super) fn new<'a>(
        mandate: (Generation, Term),
        resources: impl Iterator<Item = &'a str>,
    ) -> Self {
        Self { mandate, resources: resources.map(ResourceId::from).collect() }
    }

    /// Returns the generation and the term of the DC that wrote the list.
    pub(super) fn mandate(&self) -> (Generation, Term) {
        self.mandate
    }

    pub(super) fn contains(&self, resource: &str) -> bool {
        self.resources.contains(resource)
    }

    pub(super) fn resources(&self) -> impl Iterator<Item = &str> {
        self.resources.iter().map(ResourceId::as_str)
    }
}

/// A resource that was still active when its node shut down cleanly.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftRunning {
    /// The resource ID used in the operation history.
    pub resource: ResourceId,
    /// The resource's agent, stored here because the resource may be removed from the
    /// configuration.
    pub agent: AgentSpec,
    /// `true` if the resource may be in the promoted role.
    pub promoted: bool,
}

/// A watchdog that resets its host if the host becomes isolated. It is armed when the first
/// resource starts on the host, and disarmed when no resources run there any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watchdog {
    /// Identifies the run of the node daemon that reported the watchdog. After a restart, the
    /// daemon may run without one.
    pub life: Incarnation,
    /// The watchdog timeout in milliseconds.
    pub watchdog_ms: u64,
    /// The maximum time from the loss of the node until its host is reset, in milliseconds.
    pub ends_after_ms: u64,
}

/// The state of a node in one boot, which determines whether resources may be running there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RecordState {
    /// Resources may have been started on the node.
    Active,
    /// The node shut down cleanly. Nothing runs there except [`NodeRecord::left_running`].
    Clean,
    /// The node must be fenced, and its reports are no longer trusted.
    Condemned,
    /// The node was fenced successfully.
    Fenced,
}

impl NodeRecord {
    /// The proof in the record of an active node that may lack its storage.
    pub const MAYBE_CUT_OFF: &str = "it may have been cut off without a record";

    /// Creates a record with an empty `proof` and default values for the other fields.
    pub fn new(node: NodeId, boot: BootId, state: RecordState) -> Self {
        let (proof, left_running) = (String::new(), Vec::new());
        Self {
            node,
            boot,
            state,
            proof,
            watchdog: None,
            stays: false,
            left_running,
            readmissions: 0,
            name: None,
            container: None,
            incarnation: None,
            doubted: false,
            inventory: None,
        }
    }

    /// Returns `true` if any resource may be running on the node, so that it must be fenced if it
    /// is lost.
    pub fn may_run(&self) -> bool {
        match self.state {
            RecordState::Active | RecordState::Condemned => true,
            RecordState::Clean | RecordState::Fenced => false,
        }
    }

    /// Returns `true` if the node may run resources, although it may have been cut off from its
    /// storage without a record.
    pub fn may_be_cut_off(&self) -> bool {
        matches!(self.state, RecordState::Active | RecordState::Clean) && !self.proof.is_empty()
    }
}
