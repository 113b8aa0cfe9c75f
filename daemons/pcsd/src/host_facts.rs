//! Collects facts about this host for `pcs cluster doctor`.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use model::Paths;
use model::remote::Endpoint;
use pcs::agent::AgentName;
use pcs::cluster::protocol::HostFacts;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::timeout;

/// The time limit for a connection to a remote node. It allows TCP one retry.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The maximum number of remote nodes that are tried, since each needs a file descriptor.
const ENDPOINTS_MAX: usize = 512;

/// Collects the facts about this host. `agents` is a space-separated list of agents to check for,
/// such as `ocf:heartbeat:IPaddr2`.
pub(crate) fn collect(paths: &Paths, agents: &str) -> HostFacts {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let directories = [paths.pacemaker_dir(), paths.at("/var/log")];
    let mut free_percent = BTreeMap::new();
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
        is_changing_key: crate::cluster_key::is_changing(paths),
        slow_operations: Vec::new(),
        host_name: nix::unistd::gethostname().ok().and_then(|name| name.into_string().ok()),
        addresses: admin::hosts::local_addresses(),
        has_nftables: Some(admin::director::has_nftables()),
        device_certificate: has_device.then(|| admin::hosts::device_certificate(paths)),
        booth: Some(crate::booth::facts(paths)),
        storage: None,
        remote_key_digest: Some(file_digest(&lrmd::remote::key_file(paths))),
        unreachable: BTreeMap::new(),
        units: BTreeMap::new(),
        selinux_domains: BTreeMap::new(),
    }
}

/// Connects to the ports of remote nodes, and returns the reason for each that cannot be reached.
/// `endpoints` is a JSON object with the endpoint of each node.
pub(crate) async fn unreachable(endpoints: &str) -> BTreeMap<String, String> {
    let endpoints: BTreeMap<String, Endpoint> = serde_json::from_str(endpoints).unwrap_or_default();
    let mut attempts = JoinSet::new();
    for (name, Endpoint { host, port }) in endpoints.into_iter().take(ENDPOINTS_MAX) {
        attempts.spawn(async move {
            match timeout(CONNECT_TIMEOUT, TcpStream::connect((host, port))).await {
                Ok(result) => result.err().map(|error| (name, client::hosts::reason(&error))),
                Err(_) => Some((name, "no response".to_owned())),
            }
        });
    }
    attempts.join_all().await.into_iter().flatten().collect()
}

/// Returns a short digest of the cluster key. The digest is too short to identify the key.
fn key_digest(paths: &Paths, conf: &corosync_conf::Conf) -> Option<String> {
    let file = match (&conf.totem.keyfile, &conf.totem.key) {
        (Some(file), _) => paths.at(file),
        (None, Some(_)) => return None,
        (None, None) => paths.corosync_authkey(),
    };
    Some(file_digest(&file))
}

/// Returns a short digest of a key, or an empty string if its file cannot be read.
fn file_digest(file: &Path) -> String {
    let Ok(key) = std::fs::read(file) else { return String::new() };
    let digest = ring::digest::digest(&ring::digest::SHA256, &[b"host facts", &key[..]].concat());
    digest.as_ref().iter().take(4).map(|byte| format!("{byte:02x}")).collect()
}
