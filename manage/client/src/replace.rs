//! Writes user-specified files safely, preserving their links and permissions. Daemon files have
//! fixed permissions and use [`exec::files`] instead.

use std::fs;
use std::io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use nix::sys::signal::{SigSet, Signal};

/// The mode of a new file, before the umask is applied.
const MODE: u32 = 0o666;

/// Replaces a file atomically and keeps its permissions.
///
/// Symlinks are followed. Special files such as `/dev/null` or pipes are written directly.
///
/// # Errors
/// Returns an error if the file cannot be written. The old file is then unchanged.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with_mode(path, bytes, MODE)
}

/// Like `replace`, but creates a new file with `mode`. The temporary file also has that mode while
/// it is written.
pub fn replace_with_mode(path: &Path, bytes: &[u8], mode: u32) -> io::Result<()> {
    let target = fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    let before = fs::metadata(&target).ok();
    if before.as_ref().is_some_and(|before| !before.is_file()) {
        return fs::OpenOptions::new().write(true).open(&target)?.write_all(bytes);
    }
    let directory = target.parent().filter(|d| !d.as_os_str().is_empty());
    let directory = directory.unwrap_or(Path::new("."));
    let name = target.file_name().unwrap_or_default().to_string_lossy();
    let temporary = directory.join(format!(".{name}.{}", std::process::id()));
    let stored = (|| {
        let mut file = fs::OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(mode)
            .open(&temporary)?;
        file.write_all(bytes)?;
        if let Some(before) = before {
            file.set_permissions(before.permissions())?;
        }
        file.sync_all()?;
        fs::rename(&temporary, &target)
    })();
    if stored.is_err() {
        let _nothing_to_remove = fs::remove_file(&temporary);
    }
    stored?;
    match exec::files::sync_directory(directory) {
        // Ignore these errors from syncing the directory, because the file has been replaced
        // anyway. A directory may be writable but not readable, and some file systems cannot sync
        // one.
        Err(error) if matches!(error.kind(), PermissionDenied | InvalidInput | Unsupported) => {
            Ok(())
        }
        synced => synced,
    }
}

/// Overwrites a file in place, or creates it. This preserves its owner, mode, hard links and bind
/// mounts, and needs no write access to the directory.
///
/// # Errors
/// Returns an error if the file cannot be written, for example because the disk is full. The old
/// content is then restored.
pub fn rewrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if fs::metadata(path).is_ok_and(|about| !about.is_file()) {
        return fs::OpenOptions::new().write(true).open(path)?.write_all(bytes);
    }
    let is_new = !path.exists();
    let mut file =
        fs::OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
    let mut old = Vec::new();
    file.read_to_end(&mut old)?;
    // Exceeding the file size limit raises SIGXFSZ, which would kill the process in the middle of
    // the write. Block it until the old content is restored.
    let mut too_large = SigSet::empty();
    too_large.add(Signal::SIGXFSZ);
    too_large.thread_block()?;
    let written = reserve(&file, bytes.len()).and_then(|()| overwrite(&file, bytes));
    if written.is_err() {
        // Roll back the failed write. If that fails too, report the original error.
        let _first_error_counts =
            if is_new { fs::remove_file(path) } else { overwrite(&file, &old) };
    }
    too_large.thread_unblock()?;
    written
}

/// Overwrites the content of an open file.
///
/// If the old content is longer, the same write pads the rest with newlines. A process that is
/// killed before the truncation thus leaves no old data behind.
fn overwrite(file: &fs::File, bytes: &[u8]) -> io::Result<()> {
    let length = bytes.len() as u64;
    let remains = file.metadata()?.len().saturating_sub(length);
    if remains == 0 {
        file.write_all_at(bytes, 0)?;
    } else {
        let remains = usize::try_from(remains).map_err(io::Error::other)?;
        file.write_all_at(&[bytes, &vec![b'\n'; remains]].concat(), 0)?;
    }
    // Truncate only if the file is still too long. Another writer may have shortened it, and
    // `set_len` would then append zeros.
    if file.metadata()?.len() > length {
        file.set_len(length)?;
    }
    file.sync_all()
}

/// Preallocates disk space, so that a full disk is detected before the old content is overwritten.
fn reserve(file: &fs::File, length: usize) -> io::Result<()> {
    use nix::errno::Errno;
    use nix::fcntl::{FallocateFlags, fallocate};
    let length = i64::try_from(length).map_err(io::Error::other)?;
    if length == 0 {
        return Ok(());
    }
    match fallocate(file, FallocateFlags::FALLOC_FL_KEEP_SIZE, 0, length) {
        // Some file systems cannot preallocate. On those, a failed write is rolled back instead.
        Ok(()) | Err(Errno::EOPNOTSUPP | Errno::ENOSYS | Errno::EINVAL) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn links_and_permissions_are_kept_and_pipes_are_written_to() {
        let directory = tempfile::tempdir().unwrap();
        let (file, link) = (directory.path().join("file"), directory.path().join("link"));
        replace_with_mode(&file, b"one", 0o400).unwrap();
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o400);
        std::os::unix::fs::symlink(&file, &link).unwrap();
        replace(&link, b"two").unwrap();
        assert_eq!(fs::read(&file).unwrap(), b"two");
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o400);
        assert!(fs::symlink_metadata(&link).unwrap().is_symlink());

        let pipe = directory.path().join("pipe");
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).unwrap();
        let reader = std::thread::spawn({
            let pipe = pipe.clone();
            move || {
                let mut text = String::new();
                fs::File::open(pipe).unwrap().read_to_string(&mut text).unwrap();
                text
            }
        });
        replace(&pipe, b"three").unwrap();
        assert_eq!(reader.join().unwrap(), "three");
        assert!(!fs::metadata(&pipe).unwrap().is_file());
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 3, "something was left behind");
    }

    #[test]
    fn a_file_in_a_read_only_directory_is_rewritten_in_place() {
        use std::os::unix::fs::MetadataExt as _;
        let directory = tempfile::tempdir().unwrap();
        let (file, link) = (directory.path().join("file"), directory.path().join("link"));
        rewrite(&file, b"a long text").unwrap();
        fs::hard_link(&file, &link).unwrap();
        let before = fs::metadata(&file).unwrap();
        fs::set_permissions(directory.path(), fs::Permissions::from_mode(0o500)).unwrap();
        rewrite(&file, b"short").unwrap();
        assert_eq!(fs::read(&link).unwrap(), b"short");
        rewrite(&file, b"a longer text than before").unwrap();
        assert_eq!(fs::read(&link).unwrap(), b"a longer text than before");
        assert_eq!(fs::metadata(&file).unwrap().ino(), before.ino());
        fs::set_permissions(directory.path(), fs::Permissions::from_mode(0o700)).unwrap();
    }
}
