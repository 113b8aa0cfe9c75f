//! Handles the marker file that allows a node to create a new replicated log. `pcs cluster setup`
//! writes this file. After `pcs config restore`, the file also contains the initial configuration.
//!
//! The marker is valid for one log creation on each node. The configuration is kept until the first
//! DC writes the first change, because the daemon may restart before that.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use cib::Element;

use crate::core::is_untouched;

/// The file that holds the initial configuration after the log has been created.
const INITIAL_CONFIG_FILE: &str = "first-configuration.xml";

/// The bootstrap state of a new cluster on this node.
#[derive(Debug)]
pub(super) struct Bootstrap {
    mark: PathBuf,
    first: PathBuf,
    /// `true` if the marker file from `pcs cluster setup` exists, so that a new replicated log may
    /// be created.
    pub(super) is_marked: bool,
    /// The initial configuration, kept until the log has its first change.
    pub(super) configuration: Option<Arc<Element>>,
}

impl Bootstrap {
    /// Reads the marker file from `pcs cluster setup` and the initial configuration. If a
    /// replicated log already exists, the marker is removed.
    ///
    /// # Errors
    /// Returns a message if a file cannot be read or parsed.
    pub(super) fn read(mark: PathBuf, has_log: bool) -> Result<Self, String> {
        let first = mark.with_file_name(INITIAL_CONFIG_FILE);
        let mut birth = Self { mark, first, is_marked: false, configuration: None };
        if has_log {
            birth.consume_marker();
            birth.configuration = configuration(&birth.first)?;
        } else {
            birth.is_marked = birth.mark.exists();
            birth.configuration = configuration(&birth.mark)?;
        }
        Ok(birth)
    }

    /// Removes the marker file from `pcs cluster setup` after the replicated log has been created.
    /// If the file contains an initial configuration, it is renamed instead.
    pub(super) fn consume_marker(&self) {
        let is_empty = fs::metadata(&self.mark).is_ok_and(|mark| mark.len() == 0);
        let done = match is_empty {
            true => fs::remove_file(&self.mark),
            false => fs::rename(&self.mark, &self.first),
        };
        // Sync the directory, because a marker that reappears after a power loss could create a
        // second log.
        let done =
            done.and_then(|()| self.mark.parent().map_or(Ok(()), exec::files::sync_directory));
        log_failure(done, "cannot remove the marker file of a new cluster");
    }

    /// Deletes the stored initial configuration once the committed CIB in `document` has been
    /// changed for the first time.
    pub(super) fn discard_if_configured(&mut self, document: &Element) {
        if self.configuration.take_if(|_| !is_untouched(document)).is_some() {
            let done = fs::remove_file(&self.first);
            log_failure(done, "cannot remove the file with the cluster's first configuration");
        }
    }
}

fn log_failure(done: io::Result<()>, what: &str) {
    if let Err(error) = done
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::error!("{what}: {error}");
    }
}

/// Reads the configuration in `file`. Returns `None` if the file is missing or empty.
fn configuration(file: &Path) -> Result<Option<Arc<Element>>, String> {
    let path = file.display();
    let text = match fs::read_to_string(file) {
        Ok(text) if text.trim().is_empty() => return Ok(None),
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(format!("cannot read {path}: {error}")),
    };
    let document = cib::parse(&text).map_err(|error| {
        format!("{path} is not a valid configuration ({error}): run 'pcs config restore' again")
    })?;
    Ok(Some(Arc::new(document)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_restored_configuration_is_there_until_the_log_has_its_first_change() {
        let directory = tempfile::tempdir().unwrap();
        let mark = directory.path().join("birth");
        fs::write(&mark, "<cib epoch=\"7\"/>").unwrap();
        let read = |has_log| Bootstrap::read(mark.clone(), has_log).unwrap();
        let new = read(false);
        assert!(new.is_marked && new.configuration.is_some());
        new.consume_marker();
        for _ in 0..2 {
            let mut again = read(true);
            assert!(!again.is_marked && again.configuration.is_some(), "there was no DC yet");
            again.discard_if_configured(&crate::core::store::empty_document());
        }
        assert!(!read(false).is_marked, "a store that was lost must not begin the log anew");
        read(true).discard_if_configured(&crate::core::store::empty_document().with("epoch", "1"));
        assert!(read(true).configuration.is_none());
        assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 0);
    }

    #[test]
    fn a_bootstrap_mark_is_ignored_if_a_log_exists() {
        let directory = tempfile::tempdir().unwrap();
        let mark = directory.path().join("birth");
        fs::write(&mark, "").unwrap();
        assert!(!Bootstrap::read(mark.clone(), true).unwrap().is_marked);
        assert!(
            !Bootstrap::read(mark, false).unwrap().is_marked,
            "the power failed before it was removed"
        );
    }
}
