//! Lets a key file and the keys of the running daemon change together.
//!
//! Neither may stay ahead of the other, because a daemon that restarts takes its keys from the files.
//! With a step that the daemon would have refused, it could cut off a member. Without a step that
//! the daemon has taken, it could lose the key with which it has joined.
//!
//! So pcsd only stages the new contents, and the daemon renames the file when it takes the step. If
//! no daemon listens, pcsd renames the file. A starting daemon binds its socket,
//! [discards](discard_staged_keys) all staged files, and then reads the keys, so it cannot miss such
//! a step.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use corosync_conf::Conf;
use exec::files::{Owner, make_directory};
use model::Paths;
use serde::{Deserialize, Serialize};

use super::keys::{change_file, key_file};
use crate::key_change::Step;

const STAGED: &str = ".staged";

/// The suffix of a file until it is on disk. A daemon that keeps restarting must not discard it
/// during that time.
const DRAFT: &str = ".draft";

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
        let name = format!("{}{:016x}", prefix(target), fastrand::u64(..));
        let [draft, staged] = [DRAFT, STAGED].map(|end| target.with_file_name(name.clone() + end));
        let write = || {
            make_directory(directory(target), 0o755, Owner::Writer)?;
            let mut file =
                fs::File::options().write(true).create_new(true).mode(mode).open(&draft)?;
            file.write_all(bytes)?;
            file.sync_all()?;
            fs::rename(&draft, &staged)
        };
        let written = write().inspect_err(|_| drop(fs::remove_file(&draft)));
        let file = Self { staged, target: target.to_owned() };
        file.check(written).map(|()| file)
    }

    /// Replaces the target. Fails if the file was discarded. See [`sync_keys`] for the durability.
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

/// Cancels the steps that pcsd has staged, and that no daemon has taken.
pub fn discard_staged_keys(conf: &Conf, paths: &Paths) {
    remove(Some(conf), paths, &[STAGED]);
}

/// Removes all that a killed pcsd has left beside the key files. Only pcsd may call this.
pub fn remove_unused_keys(conf: Option<&Conf>, paths: &Paths) {
    remove(conf, paths, &[STAGED, DRAFT]);
}

/// Waits until all committed files would survive a power loss.
pub fn sync_keys(conf: Option<&Conf>, paths: &Paths) -> Result<(), StagingError> {
    for path in targets(conf, paths).into_iter().filter(|path| path.exists()) {
        let synced = exec::files::sync_directory(directory(&path));
        synced.map_err(|source| StagingError { path, source })?;
    }
    Ok(())
}

/// Returns the files that hold keys.
fn targets(conf: Option<&Conf>, paths: &Paths) -> Vec<PathBuf> {
    let default = paths.corosync_authkey();
    let named = conf.and_then(|conf| key_file(conf, &default)).unwrap_or_else(|| default.clone());
    let mut all = vec![change_file(paths), default, fs::canonicalize(&named).unwrap_or(named)];
    all.dedup();
    all
}

fn remove(conf: Option<&Conf>, paths: &Paths, suffixes: &[&str]) {
    for target in targets(conf, paths) {
        let is_meant = |name: &str| {
            name.starts_with(&prefix(&target)) && suffixes.iter().any(|end| name.ends_with(end))
        };
        for entry in fs::read_dir(directory(&target)).into_iter().flatten().flatten() {
            if entry.file_name().to_str().is_some_and(is_meant) {
                // A file that cannot be removed cannot be renamed either.
                let _gone = fs::remove_file(entry.path());
            }
        }
    }
}

fn prefix(target: &Path) -> String {
    format!(".{}.", target.file_name().unwrap_or_default().to_string_lossy())
}

fn directory(target: &Path) -> &Path {
    target.parent().unwrap_or(target)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_changes_only_by_a_commit_before_its_removal() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let target = paths.corosync_authkey();
        let [first, second] =
            [b"one", b"two"].map(|key| StagedFile::write(&target, key, 0o400).unwrap());
        assert!(!target.exists());
        first.commit().unwrap();
        fs::write(target.with_file_name(".authkey.change.1.draft"), "key").unwrap();
        remove_unused_keys(None, &paths);
        assert!(second.commit().is_err() && !second.cancel());
        assert_eq!(fs::read(&target).unwrap(), b"one");
        assert_eq!(fs::read_dir(directory(&target)).unwrap().count(), 1);
    }
}
