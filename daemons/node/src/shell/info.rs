//! Builds the live status that the daemon serves in addition to the CIB.

use crmd::core::Now;
use model::{ExitCode, NodeId};
use status::live::LiveInfo;

use crate::core::{NodeCore, live_info, message};

use super::network::Network;

/// Collects the daemon's live status.
pub(super) fn live(core: &NodeCore, network: &Network, now: Now) -> LiveInfo {
    let mut membership = network.heartbeats().snapshot();
    let warnings = core.membership_problems(&network.heartbeats().warnings());
    membership.warnings = warnings.iter().map(ToString::to_string).collect();
    membership.device = network.device().status();
    let mut info = live_info::of(core, membership, now);
    for node in &mut info.nodes {
        let id = NodeId(node.id);
        node.pcsd = network.pcsd_report(id).map(|report| report.is_reachable);
        node.runs_cluster = network.pcsd_report(id).and_then(|report| report.runs_cluster);
        node.addresses =
            network.heartbeats().addresses(id).iter().map(ToString::to_string).collect();
    }
    info
}

/// Resolves a node name or ID. An empty string means the local node.
pub(super) fn resolve(core: &NodeCore, text: &str) -> Option<NodeId> {
    let settings = core.settings();
    if text.is_empty() {
        return Some(settings.me);
    }
    let by_name = settings.nodelist.iter().find(|(_, name)| name.as_str() == text);
    by_name.map(|(id, _)| *id).or_else(|| core.controller().remote_id(text)).or_else(|| {
        let id = NodeId(text.parse().ok()?);
        settings.nodelist.contains_key(&id).then_some(id)
    })
}

/// Returns `(node, name, value)` for each attribute that matches the filters.
pub(super) fn attributes(
    core: &NodeCore,
    node: Option<&str>,
    name: Option<&str>,
    after_dampening: bool,
) -> Result<Vec<(String, String, String)>, message::Outcome> {
    let wanted = match node {
        None => None,
        Some(text) => match resolve(core, text) {
            Some(id) => Some(id),
            None => {
                let text = format!("node '{text}' is unknown");
                return Err(message::Outcome::refused(ExitCode::NoSuch, text));
            }
        },
    };
    let nodelist = &core.settings().nodelist;
    Ok(core
        .attributes()
        .everything()
        .filter(|change| wanted.is_none_or(|id| id == change.node))
        .filter(|change| name.is_none_or(|name| name == change.name))
        .filter_map(|change| {
            let node = nodelist
                .get(&change.node)
                .or_else(|| core.controller().remote_name(change.node))?
                .to_string();
            let value = match after_dampening {
                true => core.attributes().get_dampened(change.node, &change.name),
                false => change.value.as_deref(),
            };
            Some((node, change.name.clone(), value?.to_owned()))
        })
        .collect())
}
