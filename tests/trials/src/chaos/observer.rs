//! Follows the nodes' logs and the journal file of the test agents, and converts new lines into
//! events.

use std::fs::File;
use std::io::{Read as _, Seek as _, SeekFrom};
use std::path::PathBuf;

use super::event::{Event, HostId};

/// A reader that follows a growing file, like `tail -f`.
#[derive(Debug)]
struct Tail {
    path: PathBuf,
    offset: u64,
}

impl Tail {
    /// Returns the complete lines that were added since the last call.
    fn read(&mut self) -> std::io::Result<String> {
        let mut file = File::open(&self.path)?;
        if file.metadata()?.len() < self.offset {
            self.offset = 0; // the log was rotated
        }
        file.seek(SeekFrom::Start(self.offset))?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes)?;
        bytes.truncate(bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1));
        self.offset += bytes.len() as u64;
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// A reader of the events that the hosts report, as opposed to the faults that the test injects.
#[derive(Debug)]
pub(super) struct Observer {
    journal: Tail,
    logs: Vec<Tail>,
}

impl Observer {
    pub(super) fn new(journal: PathBuf, logs: impl Iterator<Item = PathBuf>) -> Self {
        let tail = |path| Tail { path, offset: 0 };
        Self { journal: tail(journal), logs: logs.map(tail).collect() }
    }

    /// Returns the events since the last call. Those from the test agents' journal file are in
    /// chronological order.
    pub(super) fn poll(&mut self) -> std::io::Result<Vec<Event>> {
        let mut events = Vec::new();
        for (index, log) in self.logs.iter_mut().enumerate() {
            // Ignore read errors, because a log file is briefly missing during rotation.
            let text = log.read().unwrap_or_default();
            events.extend(text.lines().filter_map(|line| Event::from_log(HostId(index), line)));
        }
        events.extend(self.journal.read()?.lines().filter_map(Event::from_journal));
        Ok(events)
    }
}
