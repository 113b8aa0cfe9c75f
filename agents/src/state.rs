//! State files, whose presence marks a resource as running.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use exec::files::{self, FileOptions};
use model::{OcfCode, base_id};

use crate::call::{Call, Failure, fail, with_context};

/// The state file of a resource.
#[derive(Clone, Debug)]
pub(crate) struct State {
    path: PathBuf,
}

impl State {
    /// Returns the state file named by `parameter`, or `{prefix}-{instance}{suffix}` by default.
    /// The instance number of an anonymous clone is omitted.
    pub(crate) fn of(call: &Call, parameter: &str, prefix: &str, suffix: &str) -> Self {
        let path = match call.parameter(parameter) {
            Some(path) => PathBuf::from(path),
            None => {
                let instance = if call.is_true("CRM_meta_globally_unique") {
                    call.instance()
                } else {
                    base_id(call.instance())
                };
                PathBuf::from(format!("{prefix}-{instance}{suffix}"))
            }
        };
        Self { path }
    }

    pub(crate) fn at(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    /// Returns the state file whose path is this path with `suffix` appended.
    pub(crate) fn with_suffix(&self, suffix: &str) -> Self {
        let mut path = self.path.clone().into_os_string();
        path.push(suffix);
        Self::at(path)
    }

    /// Returns the other files in the same directory whose names start with `prefix`.
    pub(crate) fn others(&self, prefix: &str) -> Vec<Self> {
        let directory = self.path.parent().unwrap_or(Path::new("/"));
        let files = fs::read_dir(directory).into_iter().flatten().flatten();
        let is_other = |file: &fs::DirEntry| {
            file.path() != self.path && file.file_name().to_string_lossy().starts_with(prefix)
        };
        files.filter(is_other).map(|file| Self { path: file.path() }).collect()
    }

    pub(crate) fn exists(&self) -> bool {
        self.path.exists()
    }

    pub(crate) fn read(&self) -> String {
        fs::read_to_string(&self.path).map(|text| text.trim().to_owned()).unwrap_or_default()
    }

    pub(crate) fn write(&self, text: &str) -> Result<(), Failure> {
        with_context(fs::write(&self.path, text), || {
            format!("cannot write state file {}", self.path.display())
        })
    }

    /// Replaces the file atomically.
    pub(crate) fn replace(&self, text: &str) -> Result<(), Failure> {
        let keeping = FileOptions { mode: 0o644, ..FileOptions::RUNTIME };
        with_context(files::replace(&self.path, text.as_bytes(), keeping), || {
            format!("cannot write state file {}", self.path.display())
        })
    }

    pub(crate) fn remove(&self) -> Result<(), Failure> {
        match fs::remove_file(&self.path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                with_context(Err(error), || {
                    format!("cannot remove state file {}", self.path.display())
                })
            }
            _ => Ok(()),
        }
    }

    /// Checks that the file's directory exists.
    pub(crate) fn check(&self) -> Result<(), Failure> {
        let directory = self.path.parent().unwrap_or(Path::new("/"));
        if directory.is_dir() {
            return Ok(());
        }
        fail(
            OcfCode::InvalidParam,
            format!(
                "state file {} cannot be created, because there is no directory {}",
                self.path.display(),
                directory.display()
            ),
        )
    }
}
