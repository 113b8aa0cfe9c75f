//! The file in which a worker leaves the state of the lockspaces to its successor.

use std::fs;
use std::io;
use std::path::PathBuf;

use exec::files::{FileOptions, replace};
use serde::{Deserialize, Serialize};

use model::{BootId, Paths};

use super::error::file_error;
use super::runtime_files;
use crate::core::saved::Saved;

#[derive(Serialize, Deserialize)]
struct Stored<S> {
    boot: BootId,
    saved: S,
}

/// The saved state of one boot.
#[derive(Debug)]
pub(super) struct StateFile {
    path: PathBuf,
    boot: BootId,
}

impl StateFile {
    pub(super) fn new(paths: &Paths, boot: BootId) -> Self {
        Self { path: paths.dlm_dir().join("state.json"), boot }
    }

    /// Returns the state of this boot, or `None` if there is none.
    ///
    /// `joined` names the kernel's lockspaces that have been set up. They cannot continue without
    /// the state, so its absence is an error then.
    pub(super) fn load(&self, joined: &[String]) -> io::Result<Option<Saved>> {
        let stored = fs::read(&self.path)
            .and_then(|bytes| Ok(serde_json::from_slice::<Stored<Saved>>(&bytes)?));
        let path = self.path.display();
        let cause = match stored {
            Ok(stored) if stored.boot == self.boot => return Ok(Some(stored.saved)),
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                tracing::warn!("cannot read {path}: {error}");
                format!("their state in {path} is unreadable ({error})")
            }
            _ => format!("another program has set them up, or {path} was removed"),
        };
        if joined.is_empty() {
            return Ok(None);
        }
        Err(io::Error::other(format!(
            "cannot take over the kernel's lockspaces {}: {cause}; reboot this node",
            joined.join(", ")
        )))
    }

    pub(super) fn save(&self, saved: &Saved) -> io::Result<()> {
        let bytes = serde_json::to_vec(&Stored { boot: self.boot, saved })?;
        let written = self.path.parent().map_or(Ok(()), runtime_files::make);
        let written = written.and_then(|()| replace(&self.path, &bytes, FileOptions::RUNTIME));
        written.map_err(|error| file_error("write", &self.path, error))
    }

    /// Saves the state again if its file was deleted. Returns `true` if it was.
    pub(super) fn restore(&self, saved: &Saved) -> io::Result<bool> {
        if self.path.exists() || *saved == Saved::default() {
            return Ok(false);
        }
        self.save(saved).map(|()| true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deleted_state_is_saved_again() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let file = StateFile::new(&paths, BootId(1));
        assert!(!file.restore(&Saved::default()).unwrap());
        let text = r#"{"last_instance":1,"hosts":{},"lockspaces":{}}"#;
        let saved: Saved = serde_json::from_str(text).unwrap();
        file.save(&saved).unwrap();
        assert!(!file.restore(&saved).unwrap());
        fs::remove_dir_all(paths.dlm_dir()).unwrap();
        assert!(file.restore(&saved).unwrap());
        assert_eq!(file.load(&["data".to_owned()]).unwrap(), Some(saved));
    }

    #[test]
    fn lockspaces_need_the_readable_state_of_this_boot() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let (file, next_boot) =
            (StateFile::new(&paths, BootId(1)), StateFile::new(&paths, BootId(2)));
        let joined = ["data".to_owned()];
        let check_unusable = |file: &StateFile, cause: &str| {
            assert_eq!(file.load(&[]).unwrap(), None);
            let error = file.load(&joined).unwrap_err().to_string();
            assert!(error.contains("lockspaces data") && error.contains(cause), "{error}");
        };
        check_unusable(&file, "another program");
        file.save(&Saved::default()).unwrap();
        assert_eq!(file.load(&joined).unwrap(), Some(Saved::default()));
        check_unusable(&next_boot, "another program");
        fs::write(&file.path, "{").unwrap();
        check_unusable(&file, "unreadable");
    }
}
