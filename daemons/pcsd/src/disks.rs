//! Restores this host's access to shared disks that a fence device controls.

use exec::secrets::Secrets;
use model::Paths;
use pcs::cluster::protocol::DisksToOpen;
use pcs::stonith::disks::AGENTS;
use pengine::FenceDevice;

use crate::error::RequestError;

/// Runs a fence agent to unfence this host, giving it access to the shared disks.
pub(crate) async fn open(paths: &Paths, wanted: DisksToOpen) -> Result<String, RequestError> {
    let DisksToOpen { device: id, agent, parameters, node } = wanted;
    if !AGENTS.contains(&agent.as_str()) {
        return Err(RequestError::Invalid(format!(
            "{agent} does not use shared disks; only {} do",
            AGENTS.join(" and ")
        )));
    }
    let device = FenceDevice { id, agent, parameters, ..FenceDevice::default() };
    stonithd::agent::unfence(&device, &node, &Secrets::below(paths.secrets_dir()))
        .await
        .map_err(|error| RequestError::Host(format!("{error:#}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn no_other_agent_is_run() {
        let wanted = DisksToOpen { agent: "fence_ipmilan".to_owned(), ..DisksToOpen::default() };
        let why = open(&Paths::under(None), wanted).await.unwrap_err().to_string();
        assert!(why.starts_with("fence_ipmilan does not use shared disks"), "{why}");
    }
}
