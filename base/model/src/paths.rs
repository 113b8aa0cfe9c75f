//! The paths of all files, directories and sockets that more than one program uses.
//!
//! All programs take their paths from one [`Paths`], so that a test (or a second cluster on one
//! machine) can move the whole tree below another root with `SYSTOLE_ROOT`:
//!
//! ```
//! use model::Paths;
//! // In a `main`: Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE))
//! let paths = Paths::under(None);
//! assert_eq!(paths.corosync_conf().to_str(), Some("/etc/corosync/corosync.conf"));
//! ```

use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// The environment variable that sets the root directory. If it is unset or empty, the root is `/`.
pub const ROOT_VARIABLE: &str = "SYSTOLE_ROOT";

/// The paths of one host, all below one root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Paths {
    root: PathBuf,
}

impl Default for Paths {
    fn default() -> Self {
        Self::under(None)
    }
}

macro_rules! paths {
    ($($(#[$doc:meta])* $name:ident = $path:literal;)*) => {
        impl Paths {
            $(
                $(#[$doc])*
                #[doc = concat!("(`/", $path, "`)")]
                pub fn $name(&self) -> PathBuf {
                    self.root.join($path)
                }
            )*
        }
    };
}

impl Paths {
    /// Returns the paths below `root`. If `root` is `None` or empty, uses `/`.
    pub fn under(root: Option<OsString>) -> Self {
        let root = root.filter(|root| !root.is_empty()).map_or_else(|| "/".into(), PathBuf::from);
        Self { root }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Resolves an absolute path relative to the root directory.
    pub fn at(&self, absolute: &str) -> PathBuf {
        self.root.join(absolute.trim_start_matches('/'))
    }

    /// Returns the possible paths of a daemon's environment file in order of preference:
    /// `/etc/default/NAME`, `/etc/sysconfig/NAME`.
    pub fn settings(&self, name: &str) -> [PathBuf; 2] {
        [self.etc_dir().join("default").join(name), self.etc_dir().join("sysconfig").join(name)]
    }
}

paths! {
    /// The host's configuration directory.
    etc_dir = "etc";

    /// The cluster's members, links and quorum options.
    corosync_conf = "etc/corosync/corosync.conf";
    /// The directory for secret parameter values that are kept out of the CIB.
    secrets_dir = "var/lib/pacemaker/lrm/secrets";
    /// The key that encrypts cluster traffic. The peers' certificates are also derived from it.
    corosync_authkey = "etc/corosync/authkey";
    /// The directory that lists users and groups with cluster access besides root and haclient.
    uidgid_dir = "etc/corosync/uidgid.d";
    /// The NSS database with this node's certificate and key for the quorum device.
    qdevice_nssdb = "etc/corosync/qdevice/net/nssdb";
    /// The NSS database of corosync-qnetd, on the host of the quorum device.
    qnetd_nssdb = "etc/corosync/qnetd/nssdb";
    /// Configurations and keys of booth.
    booth_dir = "etc/booth";
    /// The key of remote nodes.
    pacemaker_authkey = "etc/pacemaker/authkey";
    /// The programs that a rolling restart may run on this host.
    hooks_dir = "etc/systole/hooks";

    /// The directory for Systole's runtime state, which a reboot clears.
    run_dir = "run/systole";
    /// The file with the random ID of this boot. A new ID means that the host's resources have
    /// stopped.
    boot_id = "run/systole/boot-id";
    /// The node daemon's gRPC socket for tools.
    node_socket = "run/systole/node.sock";
    /// The executor's socket for the node daemon.
    lrmd_socket = "run/systole/lrmd.sock";
    /// The IDs of the resources that the last stop of the cluster has left running, one on each line.
    left_running_file = "run/systole/left-running";
    /// What the node daemon has seen of the other nodes, for its successor in the same boot.
    met_file = "run/systole/met.json";
    /// The node daemon's socket for the agent `ocf:pacemaker:remote`.
    remotes_socket = "run/systole/remotes.sock";
    /// The directory with one file for each started connection to a remote node.
    remotes_dir = "run/systole/remotes";
    /// The node daemon's socket for `dlm_controld`.
    dlm_socket = "run/systole/dlm.sock";
    /// The directory with the state of `dlm_controld` and its socket for `dlm_tool`.
    dlm_dir = "run/systole/dlm";
    /// The file with the node daemon's process ID and start time, as recorded by its supervisor.
    node_pid = "run/systole/node.pid";
    /// The file with the executor's process ID and start time, as recorded by its supervisor.
    lrmd_pid = "run/systole/lrmd.pid";
    /// The directory with one subdirectory per resource agent call, kept by the helper process that
    /// runs the agent.
    ops_dir = "run/systole/ops";
    /// The directory in which the helper processes that run fence agents keep each call and its
    /// result.
    fence_runs_dir = "run/systole/fence-runs";
    /// The directory with the output and the result of the hooks that have run in this boot.
    hook_runs_dir = "run/systole/hook-runs";
    /// The directory for agents' state files (`HA_RSCTMP`), which is cleared at boot.
    resource_agents_run_dir = "run/resource-agents";

    /// The directory for the CIB, its history and the replicated log.
    cib_dir = "var/lib/pacemaker/cib";
    /// A marker file from `pcs cluster setup` that allows a node without a replicated log to create
    /// a new one.
    birth_mark = "var/lib/pacemaker/cib/birth";
    /// The directory for the cluster's event history.
    events_dir = "var/lib/pacemaker/events";
    /// The directory for saved scheduler inputs (`pe-input-N.bz2`).
    pengine_dir = "var/lib/pacemaker/pengine";
    /// The directory for all persistent state of the node daemon and the executor.
    pacemaker_dir = "var/lib/pacemaker";
    /// The log file of the node daemon and the executor.
    pacemaker_log = "var/log/pacemaker/pacemaker.log";

    /// The directory for pcsd's certificate, tokens and known hosts.
    pcsd_dir = "var/lib/pcsd";
    /// pcsd's certificate.
    pcsd_certificate = "var/lib/pcsd/pcsd.crt";
    /// The private key of pcsd's certificate.
    pcsd_key = "var/lib/pcsd/pcsd.key";
    /// The JSON file with this host's tokens for other hosts.
    pcsd_known_hosts = "var/lib/pcsd/known-hosts";
    /// The file with the hashes of the tokens that this host has issued.
    pcsd_users = "var/lib/pcsd/pcs_users.conf";
    /// Permissions of users and groups.
    pcsd_settings = "var/lib/pcsd/pcs_settings.conf";
    /// The password set by `pcs pcsd passwd`, hashed.
    pcsd_password = "var/lib/pcsd/password";
    /// The JSON file that lists the nodes of the other disaster recovery site.
    pcsd_disaster_recovery = "var/lib/pcsd/disaster-recovery";
    /// A marker file that makes pcsd start the cluster when pcsd starts, for hosts without systemd.
    pcsd_autostart = "var/lib/pcsd/cluster-enabled";
    /// The host's promise to start the cluster after a drill or a rolling restart has taken it down.
    pcsd_comeback = "var/lib/pcsd/comeback.json";
    /// The pcsd socket for local users.
    pcsd_socket = "run/pcsd.socket";
    /// The syslog socket, which may not exist.
    syslog = "dev/log";
    /// The log file of pcsd.
    pcsd_log = "var/log/pcsd/pcsd.log";
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_a_root_the_hosts_own_paths_are_meant() {
        for root in [None, Some("".into())] {
            let paths = Paths::under(root);
            assert_eq!(paths.node_socket(), Path::new("/run/systole/node.sock"));
            assert_eq!(paths.at("/etc/hosts"), Path::new("/etc/hosts"));
        }
    }

    #[test]
    fn a_root_moves_every_path() {
        let paths = Paths::under(Some("/tmp/a".into()));
        assert_eq!(paths.corosync_conf(), Path::new("/tmp/a/etc/corosync/corosync.conf"));
        assert_eq!(paths.at("/etc/hosts"), Path::new("/tmp/a/etc/hosts"));
        assert_eq!(paths.settings("pcsd")[0], Path::new("/tmp/a/etc/default/pcsd"));
    }
}
