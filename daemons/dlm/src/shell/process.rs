//! The two processes of the daemon: their lock files, and the report of their start.

use std::fs::{File, OpenOptions};
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use rustix::fs::{FlockOperation, fcntl_lock};
use rustix::io::Errno;
use rustix::process::{Flock, FlockType, Pid, fcntl_getlk};

use model::Paths;

use super::error::{ControlError, cannot, file_error};
use super::runtime_files;

/// The line that a process prints once it serves. Otherwise it prints its error and exits.
const READY: &str = "ready\n";

/// One of the daemon's processes.
///
/// A keeper starts workers of newer versions, so their arguments, lock files and standard streams
/// must stay as they are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// Holds the socket for uevents, and restarts the worker.
    Keeper,
    /// Does the work. Its standard input is the socket for uevents.
    Worker,
}

impl Role {
    /// Returns the first argument of a process with this role.
    pub(super) fn argument(self) -> &'static str {
        match self {
            Self::Keeper => "--keeper",
            Self::Worker => "--worker",
        }
    }

    /// Returns the command that starts a process with this role from the `systole` executable.
    pub(crate) fn command(self, program: &Path, arguments: &[String]) -> Command {
        let mut command = Command::new(program);
        match self {
            Self::Keeper => command.arg0("dlm-keeper").arg("dlm_controld"),
            Self::Worker => command.arg0("dlm_controld"),
        };
        command.arg(self.argument()).args(arguments).current_dir("/");
        command.env_remove(exec::notify::SOCKET_VARIABLE);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
        command
    }

    fn lock_file(self, paths: &Paths) -> PathBuf {
        paths.dlm_dir().join(match self {
            Self::Keeper => "keeper.lock",
            Self::Worker => "worker.lock",
        })
    }

    /// Takes this role until the claim is dropped. Returns `None` if another process has it.
    pub(super) fn take(self, paths: &Paths) -> io::Result<Option<Claim>> {
        let path = self.lock_file(paths);
        let locked = (|| {
            runtime_files::make(&paths.dlm_dir())?;
            let file = OpenOptions::new().append(true).create(true).mode(0o600).open(&path)?;
            match fcntl_lock(&file, FlockOperation::NonBlockingLockExclusive) {
                Ok(()) => Ok(Some(Claim { role: self, file })),
                Err(Errno::AGAIN | Errno::ACCESS) => Ok(None),
                Err(errno) => Err(errno.into()),
            }
        })();
        locked.map_err(|error| file_error("lock", &path, error))
    }

    /// Returns the process that has this role. That process itself must not call this, because
    /// closing the file would release its lock.
    pub(crate) fn holder(self, paths: &Paths) -> Option<Pid> {
        let file = File::open(self.lock_file(paths)).ok()?;
        fcntl_getlk(&file, &Flock::from(FlockType::WriteLock)).ok()??.pid
    }
}

/// The locked file by which a process has its role.
#[derive(Debug)]
pub(super) struct Claim {
    role: Role,
    file: File,
}

/// The result of [`Claim::renew`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Renewal {
    Needless,
    Restored,
    /// Another process has taken the role since the file was deleted.
    Taken,
}

impl Claim {
    /// Takes the role again if the lock file was deleted.
    pub(super) fn renew(&mut self, paths: &Paths) -> io::Result<Renewal> {
        let own = self.file.metadata()?;
        let current = self.role.lock_file(paths).metadata();
        if current.is_ok_and(|one| (one.dev(), one.ino()) == (own.dev(), own.ino())) {
            return Ok(Renewal::Needless);
        }
        let Some(claim) = self.role.take(paths)? else { return Ok(Renewal::Taken) };
        *self = claim;
        Ok(Renewal::Restored)
    }
}

/// Tells the parent that this process serves. The parent may be gone.
pub(super) fn report_ready() {
    let _unread = io::stdout().write_all(READY.as_bytes());
}

/// Starts a process of the daemon, and waits until it serves or fails.
pub(crate) fn spawn(command: &mut Command) -> Result<Child, ControlError> {
    let action = format!("run {}", command.get_program().display());
    let mut child = command.spawn().map_err(cannot(&action))?;
    let mut text = String::new();
    if let Some(mut output) = child.stdout.take().map(BufReader::new) {
        output.read_line(&mut text).map_err(cannot(&action))?;
        if text == READY {
            return Ok(child);
        }
        output.read_to_string(&mut text).map_err(cannot(&action))?;
    }
    let status = child.wait().map_err(cannot(&action))?;
    if text.is_empty() {
        text = format!("dlm_controld ended during its start ({status})");
    }
    Err(ControlError::from_exit(status.code(), text.trim().to_owned()))
}

#[allow(clippy::disallowed_methods, reason = "the callers have nothing else to do")]
pub(crate) fn sleep(time: Duration) {
    std::thread::sleep(time);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(script: &str) -> Result<(), ControlError> {
        let child = spawn(Command::new("sh").args(["-c", script]).stdout(Stdio::piped()));
        child.map(|mut child| assert!(child.wait().unwrap().success()))
    }

    #[test]
    fn a_deleted_lock_file_is_made_again_in_a_private_directory() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let mut claim = Role::Worker.take(&paths).unwrap().unwrap();
        assert_eq!(claim.renew(&paths).unwrap(), Renewal::Needless);
        std::fs::remove_dir_all(paths.dlm_dir()).unwrap();
        assert_eq!(claim.renew(&paths).unwrap(), Renewal::Restored);
        assert_eq!(claim.renew(&paths).unwrap(), Renewal::Needless);
        assert_eq!(paths.dlm_dir().metadata().unwrap().mode() & 0o777, 0o700);
    }

    #[test]
    fn the_error_of_a_start_keeps_its_kind_and_text() {
        assert_eq!(run("echo ready"), Ok(()));
        assert_eq!(run("echo no module; exit 5"), Err(ControlError::Kernel("no module".into())));
        assert_eq!(run("echo a; echo b; exit 2"), Err(ControlError::Configuration("a\nb".into())));
        let error = run("kill -9 $$").unwrap_err().to_string();
        assert!(error.contains("ended during its start (signal: 9"), "{error}");
    }
}
