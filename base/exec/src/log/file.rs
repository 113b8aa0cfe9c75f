//! A log file that several processes append to. It is recreated if it was moved or deleted, and
//! rotated when it grows too large.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use tracing::Level;

use super::queue::Sink;
use crate::files::{self, FileOptions};

/// The size at which a log file is rotated.
const SIZE_MAX: u64 = 16 << 20;

/// The number of rotated files to keep, named `NAME.1` (the newest) to `NAME.4`.
const ROTATED_MAX: u32 = 4;

/// Opens a log file for appending, creating the file and its directory if necessary.
pub fn open(path: &Path, file_options: FileOptions) -> io::Result<File> {
    let directory = path.parent().unwrap_or(Path::new("/"));
    let shared = file_options.mode & 0o070 != 0;
    files::make_directory(directory, if shared { 0o770 } else { 0o700 }, file_options.owner)?;
    let open = |file_options: FileOptions| {
        OpenOptions::new().append(true).create(true).mode(file_options.mode).open(path)
    };
    if fs::symlink_metadata(path).is_ok() {
        return open(crate::group_access::inherited(path, file_options));
    }
    crate::group_access::create(path, file_options, |file_options| {
        let file = open(file_options)?;
        files::set_owner_and_mode(path, file_options.mode, file_options.owner)?;
        Ok(file)
    })
}

/// Returns the paths of a log and of its rotated files, the newest first.
pub fn with_rotated(path: &Path) -> impl Iterator<Item = PathBuf> {
    std::iter::once(path.to_owned())
        .chain((1..=ROTATED_MAX).map(|number| rotated_path(path, number)))
}

fn rotated_path(path: &Path, number: u32) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{number}"));
    name.into()
}

/// A log sink that appends to a file.
#[derive(Debug)]
pub(super) struct LogFile {
    path: PathBuf,
    file_options: FileOptions,
    size_max: u64,
    /// `true` if this process's stderr is the log file, and must therefore be redirected when the
    /// file is reopened.
    takes_stderr: bool,
    file: Option<File>,
    /// `true` if the last write ended in the middle of a line.
    torn: bool,
}

impl LogFile {
    pub(super) fn new(path: PathBuf, file_options: FileOptions) -> Self {
        let takes_stderr = is_stderr(&path);
        Self { path, file_options, size_max: SIZE_MAX, takes_stderr, file: None, torn: false }
    }

    /// Returns the file that is currently at the log's path, rotating or reopening it if necessary.
    fn current(&mut self) -> io::Result<&mut File> {
        let named = fs::metadata(&self.path).ok().map(|named| (named.dev(), named.ino()));
        let held = self.file.as_ref().and_then(|file| file.metadata().ok());
        let is_same = held.as_ref().is_some_and(|held| Some((held.dev(), held.ino())) == named);
        let is_full = held.is_some_and(|held| held.len() >= self.size_max && held.is_file());
        let must_open = if is_same { is_full && self.rotate().is_ok() } else { true };
        if must_open {
            // Close the old file first, so that it is not written to if opening the new one fails.
            self.file = None;
            self.torn = false;
        }
        match self.file.take() {
            Some(file) => Ok(self.file.insert(file)),
            None => {
                let file = open(&self.path, self.file_options)?;
                if self.takes_stderr {
                    // Redirect stderr to the new file, so that the error output of child processes
                    // goes there too.
                    nix::unistd::dup2_stderr(&file)?;
                }
                Ok(self.file.insert(file))
            }
        }
    }

    /// Rotates the log files, unless another process is already doing so.
    fn rotate(&self) -> io::Result<()> {
        let Some(file) = &self.file else { return Ok(()) };
        // Lock the file that is about to be renamed. A process that gets this lock afterwards finds
        // a different file at the log's path and does not rotate again.
        file.try_lock()?;
        let named = fs::metadata(&self.path)?;
        if named.ino() != file.metadata()?.ino() {
            return Ok(());
        }
        for number in (1..ROTATED_MAX).rev() {
            match fs::rename(self.rotated_path(number), self.rotated_path(number + 1)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        fs::rename(&self.path, self.rotated_path(1))
    }

    fn rotated_path(&self, number: u32) -> PathBuf {
        rotated_path(&self.path, number)
    }
}

impl Sink for LogFile {
    fn write(&mut self, _level: Level, lines: &[u8]) -> io::Result<()> {
        let torn = self.torn;
        let file = self.current()?;
        let began = file.metadata()?.len();
        let written =
            if torn { file.write_all(&[b"\n", lines].concat()) } else { file.write_all(lines) };
        if written.is_err() {
            // Remember if the failed write left a partial line, as can happen on a full disk.
            let grown = file.metadata().is_ok_and(|now| now.len() > began);
            self.torn |= grown;
        } else {
            self.torn = false;
        }
        written
    }
}

/// Returns `true` if this process's stderr is the file at `path`.
pub(super) fn is_stderr(path: &Path) -> bool {
    let (Ok(named), Ok(stderr)) = (fs::metadata(path), nix::sys::stat::fstat(io::stderr())) else {
        return false;
    };
    (named.dev(), named.ino()) == (stderr.st_dev, stderr.st_ino)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn say(log: &mut LogFile, text: &str) {
        log.write(Level::INFO, format!("{text}\n").as_bytes()).unwrap();
    }

    #[test]
    fn a_file_that_was_moved_or_removed_is_made_again() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("log/pacemaker.log");
        let mut log = LogFile::new(path.clone(), FileOptions::RUNTIME);
        say(&mut log, "one");
        fs::rename(&path, root.path().join("old")).unwrap();
        say(&mut log, "two");
        assert_eq!(fs::read_to_string(&path).unwrap(), "two\n");
        fs::remove_file(&path).unwrap();
        say(&mut log, "three");
        // Truncate the file, as logrotate does with `copytruncate`.
        File::options().write(true).open(&path).unwrap().set_len(0).unwrap();
        say(&mut log, "four");
        assert_eq!(fs::read_to_string(&path).unwrap(), "four\n");
        assert_eq!(fs::read_to_string(root.path().join("old")).unwrap(), "one\n");
    }

    #[test]
    fn a_large_log_is_rotated_once_and_old_files_are_limited() {
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("pacemaker.log");
        let mut logs = [0, 1].map(|_| LogFile::new(path.clone(), FileOptions::RUNTIME));
        for log in &mut logs {
            log.size_max = 100;
        }
        for number in 0..200 {
            say(&mut logs[number % 2], &format!("line {number:03}"));
        }
        let read = |name: &str| fs::read_to_string(root.path().join(name)).unwrap_or_default();
        let kept = [4, 3, 2, 1].map(|number| read(&format!("pacemaker.log.{number}"))).concat();
        let all = kept + &read("pacemaker.log");
        let numbers: Vec<&str> = all.lines().collect();
        let expected: Vec<String> =
            (200 - numbers.len()..200).map(|number| format!("line {number:03}")).collect();
        assert_eq!(numbers, expected, "none is missing between the oldest and the newest");
        assert!(numbers.len() > 40 && numbers.len() < 70, "{}", numbers.len());
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 5);
    }

    #[test]
    fn a_write_error_is_returned_and_logging_recovers() {
        let mut full = LogFile::new("/dev/full".into(), FileOptions::RUNTIME);
        full.write(Level::INFO, b"lost\n").unwrap_err();
        let root = tempfile::tempdir().unwrap();
        let path = root.path().join("pacemaker.log");
        fs::create_dir(&path).unwrap();
        let mut log = LogFile::new(path.clone(), FileOptions::RUNTIME);
        log.write(Level::INFO, b"lost\n").unwrap_err();
        fs::remove_dir(&path).unwrap();
        say(&mut log, "written");
        assert_eq!(fs::read_to_string(&path).unwrap(), "written\n");
    }
}
