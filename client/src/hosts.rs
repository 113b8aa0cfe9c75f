//! The local host's file paths, known hosts and pcsd tokens.

use std::path::PathBuf;

use corosync_conf::Conf;
use model::Paths;
use pcs::cluster::known_hosts::KnownHosts;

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

/// Reads the list of known hosts.
pub fn known_hosts() -> Result<KnownHosts, String> {
    let path = std::env::var_os("PCS.SETTINGS.pcsd_known_hosts_location")
        .map_or_else(|| paths().pcsd_known_hosts(), PathBuf::from);
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
            return Err(format!(
                "Unable to read known-hosts '{}': Permission denied; run commands that reach other hosts as root",
                path.display()
            ));
        }
        Err(error) => {
            return Err(format!("Unable to read known-hosts '{}': {error}", path.display()));
        }
    };
    KnownHosts::parse(&text).map_err(|error| format!("'{}': {error}", path.display()))
}

/// Returns the path of the user's `known-hosts` file, or `None` for root, who needs no token.
pub fn own_tokens() -> Option<PathBuf> {
    if nix::unistd::geteuid().is_root() {
        return None;
    }
    let home = std::env::var_os("HOME").filter(|home| !home.is_empty())?;
    Some(PathBuf::from(home).join(".pcs/known-hosts"))
}

/// Returns the token for this host's pcsd, if the user has one.
pub fn token() -> Option<String> {
    let text = std::fs::read_to_string(own_tokens()?).ok()?;
    Some(KnownHosts::parse(&text).ok()?.known_hosts.get(LOCAL_HOST_NAME)?.token.clone())
}

/// Returns the message of an I/O error without the `(os error N)` suffix.
pub fn reason(error: &std::io::Error) -> String {
    let text = error.to_string();
    text.split(" (os error").next().unwrap_or_default().to_owned()
}
