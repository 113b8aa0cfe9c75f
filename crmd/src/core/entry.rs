//! What stands in the replicated log: configuration changes, node records, the feature level.

use serde::{Deserialize, Serialize};

use model::{AgentSpec, BootId, Incarnation, NodeId, ResourceId, WallTime};

/// One entry of the log, as every member applies it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Entry {
    /// A change of the configuration.
    Config(ConfigPatch),
    /// What is known for certain of one node.
    Node(NodeRecord),
    /// The cluster may use what this level brings; raised only when all voters have it.
    FeatureLevel(u32),
}

/// A change of the configuration as a patch, tried on a copy before it was proposed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigPatch {
    /// The v2 patchset as XML text.
    pub patch: String,
    /// Digest of the document it was made on; where another one is met, the change is passed over.
    pub base: String,
    /// Digest of the document after it; a replica that differs stops applying.
    pub digest: String,
    /// Which user asked for it.
    pub author: String,
    /// From which node and tool (`ser1/cibadmin`).
    pub client: String,
    /// When it was proposed.
    pub time: WallTime,
}

/// What is known for certain of a node: the licence to start its resources elsewhere rests on it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeRecord {
    /// The node.
    pub node: NodeId,
    /// The boot it speaks of.
    pub boot: BootId,
    /// What may be running in that boot.
    pub state: RecordState,
    /// For `Fenced`: who says so and why it is to be believed. Else empty.
    pub proof: String,
    /// For `Active`: what ends the host when it is without the others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<Watchdog>,
    /// For `Fenced`: it was still a member then. Its fence device cuts off storage or network, and leaves it
    /// running without.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays: bool,
    /// For `Clean`: the resources that the node did not stop. For `Active`: those of them that are not probed yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_running: Vec<LeftRunning>,
    /// How often the node became `Active` again after it was `Fenced` in this boot. Fencings from before the last
    /// time prove nothing.
    #[serde(default, skip_serializing_if = "model::is_default")]
    pub readmissions: u32,
}

/// A resource that was active on a node when the node left in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftRunning {
    /// The resource, by the name that its history has.
    pub resource: ResourceId,
    /// Its agent, which the configuration may no longer name.
    pub agent: AgentSpec,
    /// The resource may be in the promoted role.
    pub promoted: bool,
}

/// A watchdog that resets its host when that is without the others. It is on from the first start of a
/// resource until nothing runs there any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Watchdog {
    /// The incarnation of the node daemon that said so. A later one may run without it.
    pub life: Incarnation,
    /// Its time.
    pub watchdog_ms: u64,
    /// How long after its loss the host has ended at the latest.
    pub ends_after_ms: u64,
}

/// What may be running on a node in one of its boots.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RecordState {
    /// Start-class commands may have gone to it.
    Active,
    /// It left in order. Nothing runs there except [`NodeRecord::left_running`].
    Clean,
    /// It is to be fenced; nothing it says counts any more.
    Condemned,
    /// It was confirmed off.
    Fenced,
}

impl NodeRecord {
    /// Makes a record that needs no proof.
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
        }
    }

    /// Returns `true` if the node must be fenced when it is away, because any resource may run there.
    pub fn may_run(&self) -> bool {
        match self.state {
            RecordState::Active | RecordState::Condemned => true,
            RecordState::Clean | RecordState::Fenced => false,
        }
    }
}
