//! Checks a fence device whose targets are listed in its parameters. The fencer trusts such a list,
//! so without this check a wrong name or password would be noticed only during a real fencing.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use exec::secrets::Secrets;
use pengine::FenceDevice;
use tokio::time::{Instant, sleep_until};

use crate::AgentError;
use crate::agent::{describe, run, tool_call};
use crate::core::device::{self, AgentTraits, HostCheck};

/// The time limit for all agent actions in one check of a fence device.
const TIME_LIMIT: Duration = Duration::from_secs(15);

/// The result of checking whether a fence device can fence one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// The device passed every check that its agent offers.
    Passed,
    /// The output of the agent's `list` lacks `plug`, the name that a fencing would pass for the
    /// node, and `status` does not find it either.
    Unlisted { plug: String },
    /// The action failed with this error.
    Failed { action: &'static str, error: AgentError },
    /// The check has no result, for this reason.
    Inconclusive(String),
}

/// Runs a device's `monitor` action, and uses `list` and `status` to check that the device knows
/// each node.
///
/// Each action is tried once, and only if the agent offers it. Returns an empty map if the agent is
/// unusable, or if the fencer itself asks the device for its targets.
pub async fn probe(
    device: &FenceDevice,
    nodes: &[String],
    secrets: &Secrets,
) -> BTreeMap<String, Finding> {
    let Ok(traits) = describe(&device.agent).await else { return BTreeMap::new() };
    if !matches!(device::host_check(device, &traits), HostCheck::StaticList | HostCheck::Any) {
        return BTreeMap::new();
    }
    let probe = Probe { device, traits, secrets, deadline: Instant::now() + TIME_LIMIT };
    // Give up on all nodes if `monitor` fails, because repeated failed logins may lock the account.
    if let Some(Err(finding)) = probe.run("monitor", None).await {
        return nodes.iter().map(|node| (node.clone(), finding.clone())).collect();
    }
    let list = probe.run("list", None).await.map(|output| Ok(device::listed(&output?)));
    let mut findings = BTreeMap::new();
    for node in nodes {
        findings.insert(node.clone(), probe.find(node, list.as_ref()).await);
    }
    findings
}

struct Probe<'a> {
    device: &'a FenceDevice,
    traits: AgentTraits,
    secrets: &'a Secrets,
    deadline: Instant,
}

impl Probe<'_> {
    /// Returns the output of an action, or `None` if the agent does not offer it.
    async fn run(
        &self,
        action: &'static str,
        node: Option<&str>,
    ) -> Option<Result<String, Finding>> {
        if !device::can_read_with(self.device, &self.traits, action) {
            return None;
        }
        let late = || {
            Finding::Inconclusive(format!("'{action}' timed out after {} s", TIME_LIMIT.as_secs()))
        };
        if Instant::now() >= self.deadline {
            return Some(Err(late()));
        }
        let result = match tool_call(self.device, &self.traits, action, node) {
            Ok(call) => run(call, self.secrets, sleep_until(self.deadline)).await,
            Err(error) => Err(error),
        };
        Some(result.map_err(|error| {
            if Instant::now() >= self.deadline { late() } else { Finding::Failed { action, error } }
        }))
    }

    async fn find(&self, node: &str, list: Option<&Result<BTreeSet<String>, Finding>>) -> Finding {
        let Some(plug) = device::passed_plug(self.device, &self.traits, node) else {
            return Finding::Passed;
        };
        let names = list.and_then(|list| list.as_ref().ok()).filter(|names| !names.is_empty());
        if names.is_some_and(|names| device::has_plug(names, &plug)) {
            return Finding::Passed;
        }
        // Ask for the `status` of a node that is not listed, because a device may accept other
        // names, such as the UUID of a machine. Do not trust `off`, which some agents report for an
        // unknown name.
        match (self.run("status", Some(node)).await, names) {
            (Some(Ok(state)), Some(_)) if state == crate::agent::OFF => Finding::Unlisted { plug },
            (Some(Ok(_)), _) => Finding::Passed,
            (None | Some(Err(Finding::Failed { .. })), Some(_)) => Finding::Unlisted { plug },
            (Some(Err(finding)), _) => finding,
            (None, None) => match list {
                None => Finding::Passed,
                Some(Ok(_)) => Finding::Inconclusive("'list' returned no targets".to_owned()),
                Some(Err(Finding::Failed { error, .. })) => {
                    Finding::Inconclusive(format!("'list' failed: {error}"))
                }
                Some(Err(finding)) => finding.clone(),
            },
        }
    }
}
