//! Gathers the facts about fencing that the configuration does not contain.

use std::collections::BTreeMap;

use cib::Element;
use exec::secrets::Secrets;
use status::clock;
use status::fence_forecast::FenceFacts;
use status::fencings::Outcome;
use status::live::LiveInfo;
use stonithd::core::Forecaster;
use stonithd::core::device::configured_coverage;
use stonithd::probe::probe;

use crate::{Host, Result, hosts};

/// Asks all fence devices concurrently whether they can fence `targets`. Only read-only agent
/// actions are run.
///
/// Agents run only for root, because they need the devices' secrets.
pub(crate) fn gather_facts(
    host: &Host,
    info: &LiveInfo,
    cib: &Element,
    targets: &[String],
) -> Result<FenceFacts> {
    let mut facts = FenceFacts {
        local_node: info.local_node.clone(),
        fencer: info.fencer.clone(),
        history: info.fencings.clone(),
        ambiguous: super::ambiguous::find(&host.agents, cib),
        ..FenceFacts::default()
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
