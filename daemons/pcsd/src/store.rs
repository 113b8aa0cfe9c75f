//! Reads, atomically replaces and removes files on this host.

use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use exec::files::FileOptions;

const OWNER_MAY_READ: u32 = 0o400;

/// An error in reading, writing or removing a file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("cannot read '{path}'")]
    Read {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot write '{path}'")]
    Write {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("cannot remove '{path}'")]
    Remove {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

/// The file mode for keys, tokens and passwords: accessible only by root.
pub(crate) const SECRET: u32 = 0o600;
/// The file mode for world-readable files.
pub(crate) const PUBLIC: u32 = 0o644;

/// Reads a file, or returns `None` if it does not exist.
pub(crate) fn read(path: &Path) -> Result<Option<Vec<u8>>, StoreError> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(StoreError::Read { path: path.into(), source }),
    }
}

/// Reads a UTF-8 file, or returns `None` if it does not exist.
pub(crate) fn read_text(path: &Path) -> Result<Option<String>, StoreError> {
    let Some(bytes) = read(path)? else { return Ok(None) };
    String::from_utf8(bytes).map(Some).map_err(|error| StoreError::Read {
        path: path.into(),
        source: io::Error::new(io::ErrorKind::InvalidData, error),
    })
}

/// Replaces a file atomically, even across a power loss. An existing file never becomes accessible
/// to more users.
pub(crate) fn write(path: &Path, bytes: &[u8], mode: u32) -> Result<(), StoreError> {
    let before = fs::metadata(path).map_or(mode, |about| about.permissions().mode() & 0o777);
    let mode = mode & (before | OWNER_MAY_READ);
    exec::files::replace(path, bytes, FileOptions::with_mode(mode))
        .map_err(|source| StoreError::Write { path: path.into(), source })
}

/// Removes a file or a directory tree. Returns `false` if the path did not exist.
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
