//! The facts about fencing that the configuration does not contain.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cib::Element;
use stonithd::AgentError;
use stonithd::probe::Finding;

use crate::fencings::{FencerInfo, Fencing};
use crate::problem::Text;
use crate::{clock, text};

/// The facts about a running cluster that are needed to predict whether a fencing would succeed.
/// The default value is empty, as for a CIB file.
#[derive(Clone, Debug, Default)]
pub struct FenceFacts {
    /// The node on which the fence agents were run to gather these facts.
    pub local_node: String,
    /// The result of asking a device's agent whether it can fence a node, keyed by device and node.
    pub checks: BTreeMap<(String, String), Result<bool, AgentError>>,
    /// The results of probing fence devices, by device and target node. Only devices that list
    /// their targets in their parameters are included.
    pub probes: BTreeMap<(String, String), Finding>,
    /// The fence agents that a node is known to lack, as pairs of node and agent.
    pub missing_agents: BTreeSet<(String, String)>,
    pub fencer: Option<FencerInfo>,
    pub history: Vec<Fencing>,
    pub ambiguous: Vec<AmbiguousDevice>,
}

impl FenceFacts {
    /// Drops the facts about the devices whose agent or parameters differ between two CIBs.
    pub fn forget_changed(&mut self, before: &Element, after: &Element) {
        let now = clock::scheduler().0;
        let [before, after] = [before, after].map(|cib| pengine::fence_devices(cib, now));
        let kept = before.iter().filter(|old| {
            after.iter().any(|new| {
                (&new.id, &new.agent, &new.parameters) == (&old.id, &old.agent, &old.parameters)
            })
        });
        let kept: BTreeSet<&String> = kept.map(|device| &device.id).collect();
        self.ambiguous.retain(|one| kept.contains(&one.device));
        self.checks.retain(|(device, _), _| kept.contains(device));
        self.probes.retain(|(device, _), _| kept.contains(device));
        if let Some(fencer) = &mut self.fencer {
            fencer.distrusted.retain(|one| kept.contains(&one.device));
        }
    }
}

/// A device that switches the same machine, whichever of `nodes` is to be fenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AmbiguousDevice {
    pub device: String,
    pub nodes: Vec<String>,
}

impl AmbiguousDevice {
    pub(super) fn describe(&self) -> Text {
        text!(
            "the fence device {device} controls one machine but is used for {nodes}, so it can \
             switch off the wrong node",
            device = Text::device(&self.device),
            nodes = Text::nodes(&self.nodes)
        )
    }
}

impl fmt::Display for AmbiguousDevice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.describe())
    }
}
