//! The errors of starting, asking and stopping the daemon.

use std::io;
use std::path::Path;

pub use exec::dlm::ControlError;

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
