//! Collects facts about this host for `pcs cluster doctor`.

use std::time::{SystemTime, UNIX_EPOCH};

use model::Paths;
use pcs::agent::AgentName;
use pcs::cluster::protocol::HostFacts;

/// Collects the facts about this host. `agents` is a space-separated list of agents to check for,
/// such as `ocf:heartbeat:IPaddr2`.
pub(crate) fn collect(paths: &Paths, agents: &str) -> HostFacts {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let directories = [paths.pacemaker_dir(), paths.at("/var/log")];
    let mut free_percent = std::collections::BTreeMap::new();
    for directory in directories {
        let Ok(about) = nix::sys::statvfs::statvfs(&directory) else { continue };
        let percent = about.blocks_available().saturating_mul(100) / about.blocks().max(1);
        free_percent.insert(directory.display().to_string(), u8::try_from(percent).unwrap_or(100));
    }
    let missing = agents.split(' ').filter(|name| !name.is_empty()).filter(|name| {
        AgentName::parse(name).is_some_and(|name| !client::agent_files::is_installed(&name))
    });
    let conf = std::fs::read(paths.corosync_conf()).ok();
    let conf = conf.and_then(|bytes| corosync_conf::load(bytes, "").ok());
    let has_device = conf.as_ref().is_some_and(|conf| conf.quorum.device.is_some());
    HostFacts {
        time_ms: i64::try_from(since.as_millis()).unwrap_or(i64::MAX),
        free_percent,
        missing_agents: missing.map(str::to_owned).collect(),
        sbd: crate::sbd_state::facts(paths),
        key_digest: conf.and_then(|conf| key_digest(paths, &conf)),
        slow_operations: Vec::new(),
        host_name: nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok()),
        addresses: admin::hosts::local_addresses(),
        has_nftables: Some(admin::director::has_nftables()),
        device_certificate: has_device.then(|| admin::hosts::device_certificate(paths)),
        booth: Some(crate::booth::facts(paths)),
        storage: None,
    }
}

/// Returns a short digest of the cluster key. The digest is too short to identify the key.
fn key_digest(paths: &Paths, conf: &corosync_conf::Conf) -> Option<String> {
    let file = match (&conf.totem.keyfile, &conf.totem.key) {
        (Some(file), _) => paths.at(file),
        (None, Some(_)) => return None,
        (None, None) => paths.corosync_authkey(),
    };
    let Ok(key) = std::fs::read(file) else { return Some(String::new()) };
    let digest = ring::digest::digest(&ring::digest::SHA256, &[b"host facts", &key[..]].concat());
    Some(digest.as_ref().iter().take(4).map(|byte| format!("{byte:02x}")).collect())
}
