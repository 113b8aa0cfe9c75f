//! The server of a quorum device on this host, which is the external program corosync-qnetd.

use std::fmt;
use std::fs::{self, Permissions};
use std::io::{self, ErrorKind};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use model::Paths;
use nix::unistd::User;
use pcs::text::quoted;

use crate::hosts::{ProgramError, run_program};

/// The user as whom the distributions run corosync-qnetd.
pub const USER: &str = "coroqnetd";

const PACKAGE: &str = "corosync-qnetd";
const CERTUTIL: &str = "corosync-qnetd-certutil";
const TOOL: &str = "corosync-qnetd-tool";

/// The file in the database's directory with the certificate of the certificate authority.
const CA_FILE: &str = "qnetd-cacert.crt";

/// The first version that drops a silent client after an exact time.
const VERSION_MIN: [u32; 3] = [3, 0, 1];

/// The warning about a server that is older than version 3.0.1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutdatedServer;

impl fmt::Display for OutdatedServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "corosync-qnetd is older than 3.0.1 and notices a lost node late, so a failover is \
             slower, and a watchdog can reset the surviving nodes",
        )
    }
}

impl OutdatedServer {
    /// Examines the corosync-qnetd of this host. Returns `None` if it is recent, or does not run.
    pub fn installed() -> Option<Self> {
        // This option only prints, and exits with 1.
        let output = Command::new(PACKAGE).arg("-v").stdin(Stdio::null()).output().ok()?;
        Self::from_banner(&String::from_utf8_lossy(&output.stdout))
    }

    fn from_banner(text: &str) -> Option<Self> {
        let (version, _) = text.split_once("version '")?.1.split_once('\'')?;
        let numbers: Vec<u32> =
            version.split(['.', '-', '+']).map_while(|number| number.parse().ok()).collect();
        (!numbers.is_empty() && numbers.into_iter().lt(VERSION_MIN)).then_some(Self)
    }
}

/// An error of an operation on the quorum device of this host.
#[derive(Debug, thiserror::Error)]
pub enum QnetdError {
    #[error(transparent)]
    Program(#[from] ProgramError),
    #[error("Unable to {verb} '{}': {error}", path.display())]
    File { verb: &'static str, path: PathBuf, error: io::Error },
    #[error(
        "Quorum device 'net' has not been initialized yet, run 'pcs qdevice setup model net \
         --enable --start' on its host"
    )]
    NotInitialized,
    #[error("Quorum device 'net' is not running, start it with 'pcs qdevice start net'")]
    NotRunning,
    #[error(
        "Quorum device is currently being used by cluster(s): {}, use --force to override",
        quoted(clusters)
    )]
    InUse { clusters: Vec<String> },
    #[error(
        "corosync-qnetd cannot issue a certificate for the cluster name '{name}'; use only \
         letters, digits, '-', '_' and '.' in it"
    )]
    ClusterName { name: String },
}

/// The certificates and the daemon of the quorum device on this host.
#[derive(Clone, Debug)]
pub struct Qnetd {
    paths: Paths,
}

impl Qnetd {
    pub fn new(paths: &Paths) -> Self {
        Self { paths: paths.clone() }
    }

    /// Returns `true` if the certificates exist. Debian's package creates them when it is
    /// installed.
    pub fn is_initialized(&self) -> bool {
        ["cert9.db", "cert8.db"].iter().any(|name| self.paths.qnetd_nssdb().join(name).exists())
    }

    /// Creates the certificate authority and the server's certificate.
    pub fn initialize(&self) -> Result<(), QnetdError> {
        let directory = self.paths.qnetd_nssdb();
        let parent = directory.parent().unwrap_or(&directory);
        fs::create_dir_all(parent).map_err(file_error("create", parent))?;
        run_program(CERTUTIL, PACKAGE, &["-i"])?;
        // The new files belong to the owner of the parent directory. On Debian that is root, and
        // the daemon could not read its key.
        let Ok(Some(user)) = User::from_name(USER) else { return Ok(()) };
        let files = ["cert9.db", "key4.db", "pkcs11.txt"].map(|name| (directory.join(name), 0o640));
        for (path, mode) in files.into_iter().chain([(directory, 0o750)]) {
            match std::os::unix::fs::chown(&path, None, Some(user.gid.as_raw())) {
                // The database has another format, or a user namespace does not map the group.
                Err(error)
                    if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidInput) => {}
                changed => changed
                    .and_then(|()| fs::set_permissions(&path, Permissions::from_mode(mode)))
                    .map_err(file_error("set the permissions of", &path))?,
            }
        }
        Ok(())
    }

    /// Removes the certificate authority and all certificates.
    pub fn remove_certificates(&self) -> Result<(), QnetdError> {
        let directory = self.paths.qnetd_nssdb();
        match fs::remove_dir_all(&directory) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(file_error("remove", &directory)),
        }
    }

    /// Returns the file with the certificate of the certificate authority.
    pub fn ca_certificate(&self) -> Result<Vec<u8>, QnetdError> {
        let path = self.paths.qnetd_nssdb().join(CA_FILE);
        match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Err(QnetdError::NotInitialized),
            read => read.map_err(file_error("read", &path)),
        }
    }

    /// Signs a cluster's certificate request. The request and the certificate are in DER.
    pub fn sign(&self, cluster: &str, request: &[u8]) -> Result<Vec<u8>, QnetdError> {
        check_cluster_name(cluster)?;
        if !self.is_initialized() {
            return Err(QnetdError::NotInitialized);
        }
        let file =
            |extension| self.paths.qnetd_nssdb().join(format!("cluster-{cluster}.{extension}"));
        let (request_file, certificate_file) = (file("crq"), file("crt"));
        // Remove an earlier certificate, so that a failure cannot return it as the new one.
        let _absent = fs::remove_file(&certificate_file);
        fs::write(&request_file, request).map_err(file_error("write", &request_file))?;
        let arguments = ["-s", "-c", &request_file.to_string_lossy(), "-n", cluster];
        let signed = run_program(CERTUTIL, PACKAGE, &arguments);
        fs::remove_file(&request_file).map_err(file_error("remove", &request_file))?;
        signed?;
        fs::read(&certificate_file).map_err(file_error("read", &certificate_file))
    }

    /// Returns the daemon's report on itself and on its clients, or on those of one cluster.
    pub fn status(&self, full: bool, cluster: Option<&str>) -> Result<String, QnetdError> {
        let (mut own, mut clients) = (vec!["-s"], vec!["-l"]);
        if full {
            own.push("-v");
            clients.push("-v");
        }
        clients.extend(cluster.into_iter().flat_map(|cluster| ["-c", cluster]));
        Ok(query(&own)? + &query(&clients)?)
    }

    /// Fails if the nodes of a cluster are connected to the daemon.
    pub fn require_unused(&self) -> Result<(), QnetdError> {
        // A daemon that cannot be asked serves no cluster.
        let clusters = connected_clusters(&query(&["-l"]).unwrap_or_default());
        if clusters.is_empty() { Ok(()) } else { Err(QnetdError::InUse { clusters }) }
    }
}

/// Fails unless the name is safe in a file name, in the arguments of a shell script and in the
/// subject of a certificate.
pub(crate) fn check_cluster_name(name: &str) -> Result<(), QnetdError> {
    let is_safe = |one: char| one.is_ascii_alphanumeric() || matches!(one, '-' | '_' | '.');
    if name.is_empty() || !name.chars().all(is_safe) {
        return Err(QnetdError::ClusterName { name: name.to_owned() });
    }
    Ok(())
}

fn query(arguments: &[&str]) -> Result<String, QnetdError> {
    run_program(TOOL, PACKAGE, arguments).map_err(|error| match &error {
        ProgramError::Failed { output, .. }
            if output.ends_with("No such file or directory")
                || output.ends_with("Connection refused") =>
        {
            QnetdError::NotRunning
        }
        _ => error.into(),
    })
}

/// Extracts the cluster names from the output of `corosync-qnetd-tool -l`.
fn connected_clusters(list: &str) -> Vec<String> {
    let name = |line: &str| Some(line.strip_prefix("Cluster \"")?.strip_suffix("\":")?.to_owned());
    list.lines().filter_map(name).collect()
}

fn file_error(verb: &'static str, path: &Path) -> impl FnOnce(io::Error) -> QnetdError {
    let path = path.to_owned();
    move |error| QnetdError::File { verb, path, error }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clusters_are_read_from_the_list_of_clients() {
        let list = "Cluster \"a\":\n    Node ID 1:\nCluster \"b c\":\n    Algorithm:\t\tLMS\n";
        assert_eq!(connected_clusters(list), ["a", "b c"]);
    }

    #[test]
    fn only_a_version_below_the_minimum_is_outdated() {
        let is_outdated = |version| {
            let banner = format!("Corosync Qdevice Network Daemon, version '{version}'\n");
            OutdatedServer::from_banner(&banner).is_some()
        };
        assert_eq!(["2.4.6", "3.0.0", "3.0.0.12-ab3"].map(is_outdated), [true; 3]);
        assert_eq!(["3.0.1", "3.0.10", "3.1.0", "UNKNOWN"].map(is_outdated), [false; 4]);
    }

    #[test]
    fn a_cluster_name_cannot_leave_the_directory_of_the_certificates() {
        let root = tempfile::tempdir().unwrap();
        let qnetd = Qnetd::new(&Paths::under(Some(root.path().into())));
        for name in ["", "../x", "a b", "$(id)"] {
            assert!(matches!(qnetd.sign(name, b""), Err(QnetdError::ClusterName { .. })), "{name}");
        }
        assert!(matches!(qnetd.sign("web-1", b""), Err(QnetdError::NotInitialized)));
    }
}
