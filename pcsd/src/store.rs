//! Files of the host: read whole, replaced whole, never seen half written.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use exec::files::Keeping;

const OWNER_MAY_READ: u32 = 0o400;

/// Why a file could not be read, written or removed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    /// Reading failed.
    #[error("cannot read '{path}'")]
    Read {
        /// Which file.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// Writing failed.
    #[error("cannot write '{path}'")]
    Write {
        /// Which file.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// Removing failed.
    #[error("cannot remove '{path}'")]
    Remove {
        /// Which file.
        path: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
}

/// Readable by root only: keys, tokens, passwords.
pub(crate) const SECRET: u32 = 0o600;
/// Readable by all.
pub(crate) const PUBLIC: u32 = 0o644;

/// Reads a file; `None` when it is not there.
pub(crate) fn read(path: &Path) -> Result<Option<Vec<u8>>, StoreError> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(StoreError::Read { path: path.into(), source }),
    }
}

/// Reads a text file; `None` when it is not there.
pub(crate) fn read_text(path: &Path) -> Result<Option<String>, StoreError> {
    let Some(bytes) = read(path)? else { return Ok(None) };
    String::from_utf8(bytes).map(Some).map_err(|error| StoreError::Read {
        path: path.into(),
        source: io::Error::new(io::ErrorKind::InvalidData, error),
    })
}

/// Replaces a file: after a power loss the old or the new content is there, nothing between. A file that was closed
/// to others stays closed.
pub(crate) fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), StoreError> {
    let before = fs::metadata(path).map_or(mode, |about| about.permissions().mode() & 0o777);
    let mode = mode & (before | OWNER_MAY_READ);
    exec::files::replace(path, bytes, Keeping::with_mode(mode))
        .map_err(|source| StoreError::Write { path: path.into(), source })
}

/// Removes a file or a directory with all in it; says whether there was one.
pub(crate) fn remove(path: &Path) -> Result<bool, StoreError> {
    let removed = match fs::symlink_metadata(path) {
        Ok(metadata) if metadata.is_dir() => fs::remove_dir_all(path),
        Ok(_) => fs::remove_file(path),
        Err(error) => Err(error),
    };
    match removed {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        Err(source) => Err(StoreError::Remove { path: path.into(), source }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_replaced_whole_with_its_mode() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("deep/er/key");
        assert_eq!(read(&path).unwrap(), None);
        write(&path, b"one", PUBLIC).unwrap();
        write(&path, b"two", SECRET).unwrap();
        assert_eq!(read(&path).unwrap().unwrap(), b"two");
        let mode = || fs::metadata(&path).unwrap().permissions().mode() & 0o777;
        assert_eq!(mode(), 0o600);
        write(&path, b"three", PUBLIC).unwrap();
        assert_eq!(mode(), 0o600, "a file that was closed to others was opened");
        write(&path, b"two", SECRET).unwrap();
        assert_eq!(fs::read_dir(path.parent().unwrap()).unwrap().count(), 1);
        assert!(remove(&path).unwrap());
        assert!(!remove(&path).unwrap());
    }

    #[test]
    fn a_failure_names_the_file_and_the_cause() {
        let directory = tempfile::tempdir().unwrap();
        let blocked = directory.path().join("file");
        write(&blocked, b"", PUBLIC).unwrap();
        let error = write(&blocked.join("below"), b"", PUBLIC).unwrap_err();
        let text = model::with_causes(&error);
        assert!(text.contains("file/below") && text.contains("exists"), "{text}");
    }
}
