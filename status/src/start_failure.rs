//! The reason why the node daemon of this host did not start.
//!
//! The daemon leaves it in a runtime file, so tools can show it under any service manager.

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
    /// Returns the last failure, unless the daemon has run or the host has booted since.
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
        // There is usually no such file.
        let _missing = std::fs::remove_file(file(paths));
    }
}

impl std::fmt::Display for StartFailure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let time = crate::summary_text::time(self.time.unix_secs());
        write!(f, "its start failed at {time}: {}", self.reason)
    }
}
