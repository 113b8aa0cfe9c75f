//! The file in which the fencing history survives a restart of all nodes.

use std::io;
use std::path::{Path, PathBuf};

use exec::files::{self, FileOptions};
use stonithd::core::{Archive, Fencer};

use crate::core::NodeCore;

use super::disk::FileWrite;

/// The path of the fencing history file and the revision last written to it.
#[derive(Debug)]
pub(super) struct FencingFile {
    path: PathBuf,
    revision: u64,
}

impl FencingFile {
    /// Loads the stored history into `core`. If the file is corrupt, logs a warning and starts with
    /// an empty history.
    pub(super) fn open(events_dir: &Path, core: &mut NodeCore) -> Self {
        let path = events_dir.join("fencings.json");
        match std::fs::read(&path).and_then(|bytes| Ok(serde_json::from_slice(&bytes)?)) {
            Ok(archive) => core.restore_fencings(archive),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => {
                tracing::warn!("cannot read the fencing history in {}: {error}", path.display())
            }
        }
        Self { path, revision: core.fencer().archive_revision() }
    }

    /// Returns a write request if the history has changed since the last call.
    pub(super) fn update(&mut self, fencer: &Fencer) -> Option<FileWrite> {
        let revision = fencer.archive_revision();
        (std::mem::replace(&mut self.revision, revision) != revision)
            .then(|| FileWrite::Fencings { path: self.path.clone(), archive: fencer.archive() })
    }
}

/// Writes the fencing history to `path`, replacing the file.
pub(super) fn write(path: &Path, archive: &Archive) {
    let bytes = serde_json::to_vec(archive).map_err(io::Error::from);
    if let Err(error) = bytes.and_then(|bytes| files::replace(path, &bytes, FileOptions::SECRET)) {
        tracing::warn!("cannot save the fencing history in {}: {error}", path.display());
    }
}
