//! The local host's file paths, known hosts and pcsd tokens.

use std::io;
use std::path::{Path, PathBuf};

use corosync_conf::Conf;
use model::Paths;
use pcs::cluster::known_hosts::{KnownHosts, KnownHostsError};

/// The host name under which a user's `known-hosts` file stores the token for the local pcsd.
pub const LOCAL_HOST_NAME: &str = "localhost";

/// The size of the key that Debian's `pacemaker-common` generates on every host.
const PACKAGE_KEY_BYTES: u64 = 4096;

/// The link that starts the executor of a remote node at boot.
const REMOTE_UNIT_LINK: &str =
    "/etc/systemd/system/multi-user.target.wants/pacemaker_remote.service";

/// Returns the paths of this host.
pub fn paths() -> Paths {
    Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE))
}

/// The part that a host has in a cluster, according to its files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HostRole {
    /// The host has a corosync.conf.
    ClusterNode,
    /// The host has the key of remote nodes, but no file of a cluster node.
    RemoteNode,
    Unconfigured,
}

impl HostRole {
    pub fn of(paths: &Paths) -> Self {
        if paths.corosync_conf().exists() {
            Self::ClusterNode
        } else if has_remote_key(paths) && !paths.corosync_authkey().exists() {
            Self::RemoteNode
        } else {
            Self::Unconfigured
        }
    }

    /// Returns the advice for a host whose tools cannot reach the cluster.
    pub fn start_advice(self) -> &'static str {
        match self {
            Self::ClusterNode => "start it with 'pcs cluster start'",
            Self::RemoteNode => {
                "this remote node has no connection to a cluster node, and 'pcs status' there shows why"
            }
            Self::Unconfigured => {
                "this host is not in a cluster, create one with 'pcs cluster setup'"
            }
        }
    }
}

/// Returns `true` if the host has a key of remote nodes. A key that a package may have generated
/// counts only if the executor is enabled or has opened its socket.
fn has_remote_key(paths: &Paths) -> bool {
    std::fs::metadata(paths.pacemaker_authkey()).is_ok_and(|key| {
        key.len() != PACKAGE_KEY_BYTES
            || paths.node_socket().exists()
            || paths.at(REMOTE_UNIT_LINK).symlink_metadata().is_ok()
    })
}

/// Returns the advice for this host if its tools cannot reach the cluster.
pub fn how_to_start() -> &'static str {
    HostRole::of(&paths()).start_advice()
}

/// Returns the end of an error that says that no cluster runs here. It is empty except on a remote
/// node, where the error alone would mislead.
pub(crate) fn remote_node_note() -> String {
    match HostRole::of(&paths()) {
        role @ HostRole::RemoteNode => format!("; {}", role.start_advice()),
        HostRole::ClusterNode | HostRole::Unconfigured => String::new(),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_host_without_the_files_of_a_cluster_node_is_a_remote_node() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert_eq!(HostRole::of(&paths), HostRole::Unconfigured);
        for (file, role) in [
            (paths.pacemaker_authkey(), HostRole::RemoteNode),
            (paths.corosync_authkey(), HostRole::Unconfigured),
            (paths.corosync_conf(), HostRole::ClusterNode),
        ] {
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, "").unwrap();
            assert_eq!(HostRole::of(&paths), role);
        }
    }

    #[test]
    fn the_key_of_a_package_makes_a_remote_node_only_with_its_executor() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let write = |file: &Path, text: &str| {
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        };
        write(&paths.pacemaker_authkey(), &"k".repeat(4096));
        for file in [paths.node_socket(), paths.at(REMOTE_UNIT_LINK)] {
            assert_eq!(HostRole::of(&paths), HostRole::Unconfigured);
            write(&file, "");
            assert_eq!(HostRole::of(&paths), HostRole::RemoteNode);
            std::fs::remove_file(file).unwrap();
        }
    }
}
