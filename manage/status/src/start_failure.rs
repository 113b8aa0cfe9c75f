//! Records why the node daemon on this host failed to start.
//!
//! The daemon writes the reason to a runtime file, so that tools can show it regardless of which
//! service manager is in use.

use std::io;
use std::path::PathBuf;

use exec::files::{self, FileOptions};
use model::Paths;
use serde::{Deserialize, Serialize};

use crate::time::Time;

/// A failed start of the node daemon.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartFailure {
    pub time: Time,
    /// The daemon's error message, which includes the remedy.
    pub reason: String,
}

fn file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("start-failure.json")
}

impl StartFailure {
    /// Returns the last start failure. Returns `None` if the daemon has started successfully or the
    /// host has rebooted since then.
    pub fn read(paths: &Paths) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(file(paths)).ok()?).ok()
    }

    /// Records a failure that happens now.
    pub fn record(paths: &Paths, reason: String) -> io::Result<()> {
        let time = Time::from_unix_ms(jiff::Timestamp::now().as_millisecond());
        files::replace(
            &file(paths),
            &serde_json::to_vec(&Self { time, reason })?,
            FileOptions::INPUT,
        )
    }

    /// Removes the record of the last failure.
    pub fn clear(paths: &Paths) {
        // Ignore errors, because the file usually does not exist.
        let _missing = std::fs::remove_file(file(paths));
    }
}

impl std::fmt::Display for StartFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let time = crate::clock::local(self.time.unix_ms());
        write!(f, "its start failed at {time}: {}", self.reason)
    }
}
