//! Lets a key file and the keys of the running daemon change together.
//!
//! Neither may be ahead of the other, because a daemon that restarts takes its keys from the files.
//! With a step that the daemon would have refused, it could cut off a member. Without a step that
//! the daemon has taken, it could lose the key with which it has joined.
//!
//! So pcsd only stages the new contents, and the daemon renames the file when it takes the step. If
//! no daemon listens, pcsd renames the file. A starting daemon binds its socket, [discards](discard)
//! all staged files, and then reads the keys, so it cannot miss such a step.

use std::path::{Path, PathBuf};
use std::{fs, io};

use exec::files::{self, FileOptions};
use serde::{Deserialize, Serialize};

use crate::key_change::Step;

const SUFFIX: &str = ".staged";

/// A step of a key change, as pcsd sends it to the node daemon.
#[derive(Debug, Serialize, Deserialize)]
pub struct StagedStep {
    pub step: Step,
    /// `None` if the files already have the step.
    pub file: Option<StagedFile>,
}

/// The new contents of a key file, which are on disk beside it.
#[derive(Debug, Serialize, Deserialize)]
pub struct StagedFile {
    staged: PathBuf,
    target: PathBuf,
}

/// An error in replacing a key file.
#[derive(Debug, thiserror::Error)]
#[error("cannot write '{path}'")]
pub struct StagingError {
    path: PathBuf,
    source: io::Error,
}

impl StagedFile {
    /// Writes `bytes` beside `target`, with the permissions `mode`.
    pub fn write(target: &Path, bytes: &[u8], mode: u32) -> Result<Self, StagingError> {
        let name = format!("{}{:016x}{SUFFIX}", prefix(target), fastrand::u64(..));
        let file = Self { staged: target.with_file_name(name), target: target.to_owned() };
        file.check(files::replace(&file.staged, bytes, FileOptions::with_mode(mode)))?;
        Ok(file)
    }

    /// Replaces the target, without waiting for the disk. Fails if the file was discarded.
    pub fn commit(&self) -> Result<(), StagingError> {
        self.check(fs::rename(&self.staged, &self.target))
    }

    /// Removes the staged file. Returns `false` if it was already committed or discarded.
    pub fn cancel(&self) -> bool {
        fs::remove_file(&self.staged).is_ok()
    }

    fn check(&self, result: io::Result<()>) -> Result<(), StagingError> {
        result.map_err(|source| StagingError { path: self.target.clone(), source })
    }
}

/// Removes all files that are staged for `target`, so that no earlier request can change it.
pub(super) fn discard(target: &Path) {
    let prefix = prefix(target);
    // A file that cannot be removed cannot be renamed either.
    for entry in fs::read_dir(target.parent().unwrap_or(target)).into_iter().flatten().flatten() {
        let name = entry.file_name();
        if name.to_str().is_some_and(|name| name.starts_with(&prefix) && name.ends_with(SUFFIX)) {
            let _gone = fs::remove_file(entry.path());
        }
    }
}

fn prefix(target: &Path) -> String {
    format!(".{}.", target.file_name().unwrap_or_default().to_string_lossy())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_changes_only_by_a_commit_before_the_discard() {
        let root = tempfile::tempdir().unwrap();
        let target = root.path().join("authkey");
        let [first, second] =
            [b"one", b"two"].map(|key| StagedFile::write(&target, key, 0o400).unwrap());
        assert!(!target.exists());
        first.commit().unwrap();
        discard(&target);
        assert!(second.commit().is_err() && !second.cancel());
        assert_eq!(fs::read(&target).unwrap(), b"one");
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 1);
    }
}
