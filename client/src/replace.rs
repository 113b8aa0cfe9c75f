//! Files that a user names, written whole or not at all. They keep their links and permissions; the files of the daemons
//! get fixed ones, from [`exec::files`].

use std::fs;
use std::io::ErrorKind::{InvalidInput, PermissionDenied, Unsupported};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use nix::sys::signal::{SigSet, Signal};

/// The mode of a new file, before the process's mask takes its part.
const MODE: u32 = 0o666;

/// Writes a file in one step: whoever reads meanwhile sees the old one or the new one. What a link
/// points to is replaced, not the link; the permissions of a file that is there are kept. What is
/// no file (`/dev/null`, a pipe) can't be replaced and is written to.
///
/// # Errors
/// When it can't be written; then an old file is still there.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    replace_with_mode(path, bytes, MODE)
}

/// Does the same with the mode that a new file gets; nobody else reads it while it is written.
///
/// # Errors
/// When it can't be written; then an old file is still there.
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
        // A user may write into a directory that they may not read, and some file systems sync no directories. The
        // file is in its place all the same.
        Err(error) if matches!(error.kind(), PermissionDenied | InvalidInput | Unsupported) => {
            Ok(())
        }
        synced => synced,
    }
}

/// Writes new text into a file that stays the same file: its owner, its mode, its hard links and
/// what is mounted on it are kept, and nobody needs to be allowed to write to its directory. It is
/// made when it is not there.
///
/// # Errors
/// When it can't be written, above all when the disk is full; then the old text is still there.
pub fn rewrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    if fs::metadata(path).is_ok_and(|about| !about.is_file()) {
        return fs::OpenOptions::new().write(true).open(path)?.write_all(bytes);
    }
    let is_new = !path.exists();
    let mut file =
        fs::OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
    let mut old = Vec::new();
    file.read_to_end(&mut old)?;
    // A file that may not grow so far ends a process by this signal, in the middle of the text. It waits until the
    // old text is back.
    let mut too_large = SigSet::empty();
    too_large.add(Signal::SIGXFSZ);
    too_large.thread_block()?;
    let written = reserve(&file, bytes.len()).and_then(|()| put(&file, bytes));
    if written.is_err() {
        // the first error is the one to tell
        let _first_error_counts = if is_new { fs::remove_file(path) } else { put(&file, &old) };
    }
    too_large.thread_unblock()?;
    written
}

/// Puts a text in the place of a file's text.
///
/// A longer text is covered with empty lines in the same step, before the file is cut: a process that is killed in
/// between leaves no remains of it.
fn put(file: &fs::File, bytes: &[u8]) -> io::Result<()> {
    let length = bytes.len() as u64;
    let remains = file.metadata()?.len().saturating_sub(length);
    if remains == 0 {
        file.write_all_at(bytes, 0)?;
    } else {
        let remains = usize::try_from(remains).map_err(io::Error::other)?;
        file.write_all_at(&[bytes, &vec![b'\n'; remains]].concat(), 0)?;
    }
    // another writer may have made it shorter in the meantime: it must not get a tail of zeros
    if file.metadata()?.len() > length {
        file.set_len(length)?;
    }
    file.sync_all()
}

/// Takes the room that a text needs on the disk before any of the old text is lost.
fn reserve(file: &fs::File, length: usize) -> io::Result<()> {
    use nix::errno::Errno;
    use nix::fcntl::{FallocateFlags, fallocate};
    let length = i64::try_from(length).map_err(io::Error::other)?;
    if length == 0 {
        return Ok(());
    }
    match fallocate(file, FallocateFlags::FALLOC_FL_KEEP_SIZE, 0, length) {
        // some file systems can't; there the old text is written back when the new one does not fit
        Ok(()) | Err(Errno::EOPNOTSUPP | Errno::ENOSYS | Errno::EINVAL) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;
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
    fn a_rewritten_file_is_the_same_file_in_a_folder_that_nobody_may_write_to() {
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
