//! The errors of starting, asking and stopping the daemon.

use std::io;
use std::path::Path;

const EXIT_FAILED: u8 = 1;
const EXIT_CONFIGURATION: u8 = 2;
const EXIT_KERNEL: u8 = 5;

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
    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Configuration(_) => EXIT_CONFIGURATION,
            Self::Kernel(_) => EXIT_KERNEL,
            Self::Denied | Self::Unresponsive | Self::InUse(_) | Self::Failed(_) => EXIT_FAILED,
        }
    }

    /// Restores the error of a process from its exit status and its message.
    pub(crate) fn from_exit(code: Option<i32>, message: String) -> Self {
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

/// Returns a function that adds the action to an error, as in "cannot ACTION: ERROR".
pub(crate) fn cannot<E: Into<io::Error>>(action: &str) -> impl FnOnce(E) -> io::Error {
    move |error| {
        let error = error.into();
        io::Error::new(error.kind(), format!("cannot {action}: {error}"))
    }
}

/// Adds the action and its file to an error.
pub(crate) fn file_error(action: &str, path: &Path, error: io::Error) -> io::Error {
    cannot(&format!("{action} {}", path.display()))(error)
}
