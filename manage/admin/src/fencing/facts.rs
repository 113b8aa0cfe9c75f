//! Gathers the facts about fencing that the configuration does not contain.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use exec::secrets::Secrets;
use status::clock;
use status::fencings::{FencerInfo, Fencing, Outcome};
use status::live::LiveInfo;
use stonithd::AgentError;
use stonithd::core::Forecaster;
use stonithd::core::device::configured_coverage;
use stonithd::probe::{Finding, probe};

use crate::{Host, Result, hosts};

/// The facts about a running cluster that are needed to predict whether a fencing would succeed.
/// The default value is empty, as for a CIB file.
#[derive(Clone, Debug, Default)]
pub(crate) struct FenceFacts {
    /// The node on which the fence agents were run to gather these facts.
    pub(crate) local_node: String,
    /// The result of asking a device's agent whether it can fence a node, keyed by device and node.
    pub(crate) checks: BTreeMap<(String, String), Result<bool, AgentError>>,
    /// The results of probing fence devices, by device and target node. Only devices that list
    /// their targets in their parameters are included.
    pub(crate) probes: BTreeMap<(String, String), Finding>,
    /// The fence agents that a node is known to lack, as pairs of node and agent.
    pub(crate) missing_agents: BTreeSet<(String, String)>,
    pub(crate) fencer: Option<FencerInfo>,
    pub(crate) history: Vec<Fencing>,
    pub(crate) ambiguous: Vec<super::AmbiguousDevice>,
}

impl FenceFacts {
    /// Asks all fence devices concurrently whether they can fence `targets`. Only read-only agent
    /// actions are run.
    ///
    /// Agents run only for root, because they need the devices' secrets.
    pub(crate) fn gather(
        host: &Host,
        info: &LiveInfo,
        cib: &Element,
        targets: &[String],
    ) -> Result<Self> {
        let mut facts = Self {
            local_node: info.local_node.clone(),
            fencer: info.fencer.clone(),
            history: info.fencings.clone(),
            ambiguous: super::ambiguous::find(&host.agents, cib),
            ..Self::default()
        };
        let forecaster = Forecaster::new(cib, clock::scheduler().0);
        if forecaster.devices().is_empty() || !host.endpoint.is_root() {
            return Ok(facts);
        }
        let secrets = Secrets::below(host.paths.secrets_dir());
        // Do not probe devices while a fencing is pending. A device may allow only one login at a
        // time, and the fencing needs it.
        let may_probe = info.fencings.iter().all(|one| one.outcome != Outcome::Pending);
        let responses = hosts::run(async {
            let mut tasks = tokio::task::JoinSet::new();
            for device in forecaster.devices() {
                let device = device.on(&info.local_node).into_owned();
                let (mut targets, secrets) = (targets.to_vec(), secrets.clone());
                targets.retain(|node| configured_coverage(&device, node) != Some(false));
                if targets.is_empty() {
                    continue;
                }
                tasks.spawn(async move {
                    let results = stonithd::coverage::can_fence(&device, &targets, &secrets).await;
                    let probes = if may_probe {
                        probe(&device, &targets, &secrets).await
                    } else {
                        BTreeMap::new()
                    };
                    (device.id, targets.into_iter().zip(results), probes)
                });
            }
            tasks.join_all().await
        })?;
        for (id, checks, probes) in responses {
            facts.checks.extend(checks.map(|(node, check)| ((id.clone(), node), check)));
            facts.probes.extend(probes.into_iter().map(|(node, one)| ((id.clone(), node), one)));
        }
        Ok(facts)
    }

    /// Drops the facts about the devices whose agent or parameters differ between two CIBs.
    pub(crate) fn forget_changed(&mut self, before: &Element, after: &Element) {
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
