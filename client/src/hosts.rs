//! The local host's file paths, known hosts and pcsd tokens.

use std::io;
use std::path::{Path, PathBuf};

use corosync_conf::Conf;
use model::Paths;
use pcs::cluster::known_hosts::{KnownHosts, KnownHostsError};

/// The host name under which a user's `known-hosts` file stores the token for the local pcsd.
pub const LOCAL_HOST_NAME: &str = "localhost";

/// Returns the paths of this host.
pub fn paths() -> Paths {
    Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE))
}

/// Returns advice for when the cluster is not running. The advice depends on whether a cluster has
/// been set up.
pub fn how_to_start() -> &'static str {
    start_advice(paths().corosync_conf().exists())
}

/// Returns the advice for a host on which no cluster runs. `is_set_up` is `true` if it has a corosync.conf.
pub fn start_advice(is_set_up: bool) -> &'static str {
    if is_set_up {
        "start it with 'pcs cluster start'"
    } else {
        "this host is in no cluster, make one with 'pcs cluster setup'"
    }
}

/// Returns the node names in `corosync.conf`, ordered by node ID.
pub fn node_names(conf: &Conf) -> Vec<String> {
    conf.nodes.values().map(|node| node.name.to_string()).collect()
}

/// An error in reading a `known-hosts` file.
#[derive(Debug, thiserror::Error)]
pub enum ReadKnownHostsError {
    #[error(
        "Unable to read known-hosts '{}': Permission denied; run commands that reach other hosts as root",
        path.display()
    )]
    Denied { path: PathBuf },
    #[error("Unable to read known-hosts '{}': {source}", path.display())]
    Read { path: PathBuf, source: io::Error },
    #[error("'{}': {source}", path.display())]
    Invalid { path: PathBuf, source: KnownHostsError },
}

/// Returns the `known-hosts` file that the environment selects instead of the default one.
pub fn known_hosts_override() -> Option<PathBuf> {
    std::env::var_os("PCS.SETTINGS.pcsd_known_hosts_location").map(PathBuf::from)
}

/// Reads the known hosts of this host.
pub fn known_hosts() -> Result<KnownHosts, ReadKnownHostsError> {
    read_known_hosts(&known_hosts_override().unwrap_or_else(|| paths().pcsd_known_hosts()))
}

/// Reads a `known-hosts` file. A missing file yields an empty list.
pub fn read_known_hosts(path: &Path) -> Result<KnownHosts, ReadKnownHostsError> {
    let path = path.to_owned();
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
        Err(error) if error.kind() == io::ErrorKind::PermissionDenied => {
            return Err(ReadKnownHostsError::Denied { path });
        }
        Err(source) => return Err(ReadKnownHostsError::Read { path, source }),
    };
    KnownHosts::parse(&text).map_err(|source| ReadKnownHostsError::Invalid { path, source })
}

/// Returns the path of the user's `known-hosts` file, or `None` for root, who needs no token.
pub fn own_tokens() -> Option<PathBuf> {
    if nix::unistd::geteuid().is_root() {
        return None;
    }
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty())?;
    Some(PathBuf::from(home).join(".pcs/known-hosts"))
}

/// Returns the token for this host's pcsd from a user's `known-hosts` file, if it has one.
pub fn read_token(path: &Path) -> Option<String> {
    let text = std::fs::read_to_string(path).ok()?;
    Some(KnownHosts::parse(&text).ok()?.known_hosts.get(LOCAL_HOST_NAME)?.token.clone())
}

/// Returns the message of an I/O error without the `(os error N)` suffix.
pub fn reason(error: &io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}
