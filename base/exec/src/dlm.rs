//! The lock manager of this host, for the crates that use it without containing `dlm_controld`.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use model::Paths;

/// The kernel's directory with one subdirectory for each lockspace.
pub const SYSFS: &str = "/sys/kernel/dlm";

const EXIT_FAILED: u8 = 1;
const EXIT_CONFIGURATION: u8 = 2;
const EXIT_KERNEL: u8 = 5;

/// The operations of the resource agent on `dlm_controld`. The crate `dlm` implements them.
pub trait Control {
    /// Returns `true` if the running kernel has the lock manager. Does not load the module.
    fn kernel_has_module(&self, paths: &Paths) -> bool;
    /// Checks the daemon's arguments together with `/etc/dlm/dlm.conf`.
    fn check_settings(&self, paths: &Paths, arguments: &[String]) -> Result<(), ControlError>;
    /// Returns `true` if the worker or its keeper runs.
    fn is_running(&self, paths: &Paths) -> bool;
    /// Returns the daemon's state, or `None` if it does not run.
    fn status(&self, paths: &Paths, timeout: Duration) -> Result<Option<Daemon>, ControlError>;
    /// Starts the daemon in the background from `program`, which is the `systole` executable.
    ///
    /// Returns when the daemon responds to [`Self::status`]; see [`Daemon::is_ready`] for more.
    /// Starts only the keeper if a worker runs, and nothing if both run.
    fn start(&self, program: &Path, arguments: &[String]) -> Result<(), ControlError>;
    /// Stops the daemon as soon as it has no lockspace. Succeeds if it does not run.
    fn stop(&self, paths: &Paths, timeout: Duration) -> Result<(), ControlError>;
    /// Kills the keeper and the worker. Lockspaces pause until the next [`Self::start`].
    fn kill(&self, paths: &Paths, timeout: Duration) -> Result<(), ControlError>;
}

/// The state of a daemon that responds.
#[derive(Clone, Debug, Default)]
pub struct Daemon {
    pub has_keeper: bool,
    /// `true` if programs can join lockspaces.
    pub is_ready: bool,
    /// The reason why the daemon cannot become ready.
    pub problem: Option<String>,
    /// The lockspaces that can never run on this node again.
    pub expelled: Vec<String>,
    /// The lockspaces of which the log or the daemon counts this boot as a member. `None` without a
    /// connection to the node daemon.
    pub memberships: Option<Vec<String>>,
}

/// An error of `dlm_controld` or of a request to it. Each displays as a whole message.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ControlError {
    /// The options or `dlm.conf` are invalid.
    #[error("{0}")]
    Configuration(String),
    /// The kernel lacks the module, configfs or a device.
    #[error("{0}")]
    Kernel(String),
    #[error("only root may use dlm_controld")]
    Denied,
    #[error("dlm_controld does not respond; see /var/log/pacemaker/pacemaker.log")]
    Unresponsive,
    /// The daemon cannot end, because the kernel has these lockspaces.
    #[error(
        "dlm_controld cannot stop while lockspaces are in use: {}; unmount the shared file systems \
         and stop the shared volume groups and arrays first",
        .0.join(", ")
    )]
    InUse(Vec<String>),
    #[error("{0}")]
    Failed(String),
}

impl ControlError {
    /// Returns the status with which `dlm_controld` exits after this error.
    pub fn exit_code(&self) -> u8 {
        match self {
            Self::Configuration(_) => EXIT_CONFIGURATION,
            Self::Kernel(_) => EXIT_KERNEL,
            Self::Denied | Self::Unresponsive | Self::InUse(_) | Self::Failed(_) => EXIT_FAILED,
        }
    }

    /// Restores the error of a process from its exit status and its message.
    pub fn from_exit(code: Option<i32>, message: String) -> Self {
        match code.and_then(|code| u8::try_from(code).ok()) {
            Some(EXIT_CONFIGURATION) => Self::Configuration(message),
            Some(EXIT_KERNEL) => Self::Kernel(message),
            _ => Self::Failed(message),
        }
    }
}

impl From<io::Error> for ControlError {
    fn from(error: io::Error) -> Self {
        Self::Failed(error.to_string())
    }
}

/// Returns the sorted names of the lockspaces in the kernel.
pub fn kernel_lockspaces(paths: &Paths) -> io::Result<Vec<String>> {
    let directory = paths.at(SYSFS);
    let entries = match fs::read_dir(&directory).and_then(Iterator::collect::<io::Result<Vec<_>>>) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Vec::new(),
        Err(error) => {
            let text = format!("cannot list {}: {error}", directory.display());
            return Err(io::Error::new(error.kind(), text));
        }
    };
    let lockspaces = entries.iter().filter(|entry| fs::read(entry.path().join("id")).is_ok());
    let mut names: Vec<String> =
        lockspaces.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    Ok(names)
}
