//! Lets command-line tools check which nodes a device can fence, using the same rules as the
//! fencer.

use std::collections::BTreeSet;

use exec::secrets::Secrets;
use pengine::FenceDevice;

use crate::AgentError;
use crate::agent::{describe, run_with_retries};
use crate::core::device::{self, Coverage, HostCheck};

/// The nodes that a fence device can fence.
#[derive(Clone, Debug)]
pub enum Targets {
    /// The device acts on every node.
    All,
    /// The node names, or the device's own names for the nodes.
    Listed(Vec<String>),
    /// The device cannot list its targets, so each node must be checked with `status`.
    Unlisted,
}

/// Lists the targets of a device.
///
/// # Errors
/// Returns an error if the agent is not installed or fails.
pub async fn targets(device: &FenceDevice, secrets: &Secrets) -> Result<Targets, AgentError> {
    let traits = describe(&device.agent).await?;
    match device::host_check(device, &traits) {
        HostCheck::Any => Ok(Targets::All),
        HostCheck::StaticList => Ok(Targets::Listed(device::named(device))),
        HostCheck::DynamicList => {
            let output = run_with_retries(device, &traits, "list", None, secrets).await?;
            Ok(Targets::Listed(device::first_column(&output).into_iter().collect()))
        }
        HostCheck::Status => Ok(Targets::Unlisted),
    }
}

/// Checks for each node whether a device can act on it. An error means that the agent is missing or failed.
pub async fn can_fence(
    device: &FenceDevice,
    nodes: &[String],
    secrets: &Secrets,
) -> Vec<Result<bool, AgentError>> {
    let traits = match describe(&device.agent).await {
        Ok(traits) => traits,
        Err(why) => return vec![Err(why); nodes.len()],
    };
    let mut list: Option<Result<BTreeSet<String>, String>> = None;
    let mut results = Vec::new();
    for node in nodes {
        let mut status: Option<Result<(), String>> = None;
        results.push(loop {
            let listed = list.as_ref().map(|list| list.as_ref().map_err(String::as_str));
            let status_result =
                status.as_ref().map(|one| one.as_ref().copied().map_err(String::as_str));
            match device::coverage(device, &traits, node, listed, status_result) {
                Coverage::Yes => break Ok(true),
                Coverage::No => break Ok(false),
                Coverage::Unknown(reason) => break Err(AgentError::Failed { reason }),
                Coverage::NeedsList => {
                    let output = run_with_retries(device, &traits, "list", None, secrets).await;
                    list =
                        Some(output.map(|text| device::listed(&text)).map_err(|e| e.to_string()));
                }
                Coverage::NeedsStatus => {
                    status = Some(
                        run_with_retries(device, &traits, "status", Some(node), secrets)
                            .await
                            .map(drop)
                            .map_err(|error| error.to_string()),
                    );
                }
            }
        });
    }
    results
}
