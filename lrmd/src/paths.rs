//! The file system paths that the executor uses. Tests override them to simulate several nodes.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

/// Directories and programs of one node's executor.
#[derive(Clone, Debug)]
pub struct Paths {
    /// The directory for sockets, the boot ID and operations in progress, by default
    /// `/run/systole`.
    pub run: PathBuf,
    /// The OCF root directory, by default `/usr/lib/ocf`.
    pub ocf_root: PathBuf,
    /// The directory of LSB init scripts, by default `/etc/init.d`.
    pub init_d: PathBuf,
    /// Access to this host's systemd, if it has one.
    pub systemd: agents::systemd::Host,
    /// The directory of secret parameters stored outside the CIB, by default
    /// `/var/lib/pacemaker/lrm/secrets`.
    pub secrets: PathBuf,
    /// The program and leading arguments that re-execute this binary, for runners and built-in
    /// agents.
    pub program: Vec<OsString>,
    /// The directory in which agents find `crm_attribute` and the other tools.
    pub tools: PathBuf,
}

/// The name of the file, next to the executor's socket, that stores the newest DC election term
/// seen, so that a restarted executor still rejects commands from an older DC.
pub const AUTHORITY_FILE: &str = "authority.json";

/// The default directory of the command-line tools.
const TOOLS: &str = "/usr/sbin";

/// Returns the first directory in `path` whose `crm_attribute` links to `program`, or the default
/// directory.
///
/// If Systole is installed outside `/usr`, its agents must not call the tools of another cluster
/// manager, which cannot reach this cluster.
fn tools(path: &OsStr, program: &Path) -> PathBuf {
    let is_ours = |directory: &PathBuf| {
        let tool = std::fs::canonicalize(directory.join("crm_attribute"));
        tool.is_ok_and(|tool| tool == program)
    };
    std::env::split_paths(path).find(is_ours).unwrap_or_else(|| TOOLS.into())
}

impl Default for Paths {
    fn default() -> Self {
        Self {
            run: "/run/systole".into(),
            ocf_root: "/usr/lib/ocf".into(),
            init_d: "/etc/init.d".into(),
            systemd: agents::systemd::Host::default(),
            secrets: model::Paths::default().secrets_dir(),
            // This path stays valid after an upgrade replaces the binary.
            program: vec!["/proc/self/exe".into()],
            tools: exec::own_program().and_then(std::fs::canonicalize).map_or_else(
                |_| TOOLS.into(),
                |program| tools(&std::env::var_os("PATH").unwrap_or_default(), &program),
            ),
        }
    }
}

impl Paths {
    /// Returns the socket that the node daemon connects to.
    pub fn socket(&self) -> PathBuf {
        self.run.join("lrmd.sock")
    }

    /// Returns the lock file that ensures that only one executor runs.
    pub fn lock(&self) -> PathBuf {
        self.run.join("lrmd.lock")
    }

    /// Returns the file that holds the boot ID.
    pub fn boot_id(&self) -> PathBuf {
        self.run.join("boot-id")
    }

    /// Returns the file that stores the newest DC election term that an executor has seen since the
    /// host booted.
    pub fn authority(&self) -> PathBuf {
        self.run.join(AUTHORITY_FILE)
    }

    /// Returns the file that stores the grants of the tickets.
    pub fn grants(&self) -> PathBuf {
        self.run.join("grants.json")
    }

    /// Returns the directory that stores the roles of the resources that need a ticket.
    pub fn holders(&self) -> PathBuf {
        self.run.join("ticket-holders")
    }

    /// Returns the directory that has one subdirectory for each operation supervised by a
    /// `systole op-runner` process.
    pub fn operations(&self) -> PathBuf {
        self.run.join("ops")
    }

    /// Returns the directory that stores the start parameters of resources.
    pub fn started(&self) -> PathBuf {
        self.run.join("started")
    }
}

#[cfg(test)]
mod tests {
    use super::tools;

    #[test]
    fn the_tools_directory_is_the_first_path_entry_that_links_to_this_program() {
        let root = tempfile::tempdir().unwrap();
        let at = |name: &str| root.path().join(name);
        for directory in ["theirs", "ours", "later"] {
            std::fs::create_dir(at(directory)).unwrap();
        }
        let program = std::fs::canonicalize(root.path()).unwrap().join("systole");
        std::fs::write(&program, "").unwrap();
        std::fs::write(at("theirs/crm_attribute"), "").unwrap();
        for directory in ["ours", "later"] {
            std::os::unix::fs::symlink(&program, at(directory).join("crm_attribute")).unwrap();
        }
        let path = std::env::join_paths([at("none"), at("theirs"), at("ours"), at("later")]);
        assert_eq!(tools(&path.unwrap(), &program), at("ours"));
        assert_eq!(tools(at("theirs").as_os_str(), &program).to_str(), Some("/usr/sbin"));
    }
}
