//! Lets a restarted node daemon in a two-node cluster keep its previous quorum.
//!
//! `wait_for_all` is meant for a node that is starting, so it must not apply after a daemon crash.
//! Otherwise, if the surviving node's daemon crashed while fencing the peer, the node would wait
//! for that peer and stop its own resources.

use std::path::PathBuf;

use model::Paths;
use nix::time::{ClockId, clock_gettime};

use crate::core::QUORUM_MEMORY_MS;

/// The file in `/run` with the last time at which this node had quorum.
#[derive(Debug)]
pub(super) struct QuorumMemory(PathBuf);

impl QuorumMemory {
    pub(super) fn new(paths: &Paths) -> Self {
        Self(paths.run_dir().join("quorum"))
    }

    /// Returns `true` if the previous daemon had quorum recently and did not leave gracefully.
    pub(super) fn is_recent(&self) -> bool {
        let noted = std::fs::read_to_string(&self.0).ok().and_then(|text| text.parse::<u64>().ok());
        noted.zip(since_boot_ms()).is_some_and(|(then, now)| now.abs_diff(then) <= QUORUM_MEMORY_MS)
    }

    fn met_file(&self) -> PathBuf {
        self.0.with_file_name("met.json")
    }

    /// Returns the voters that the previous daemon had met, in the form in which it saved them.
    pub(super) fn met(&self) -> String {
        std::fs::read_to_string(self.met_file()).unwrap_or_default()
    }

    pub(super) fn save_met(&self, text: &str) {
        let path = self.met_file();
        if exec::files::replace(&path, text.as_bytes(), exec::files::FileOptions::RUNTIME).is_err()
        {
            // A missing file is safe, but an outdated one is not.
            let _removed = std::fs::remove_file(&path);
        }
    }

    /// Records whether this node has quorum now.
    pub(super) fn note(&self, has_quorum: bool) {
        // Ignore errors. Without the file, a restarted daemon waits for its peer, which is safe.
        let _noted = match since_boot_ms().filter(|_| has_quorum) {
            Some(now) => exec::files::replace(
                &self.0,
                now.to_string().as_bytes(),
                exec::files::FileOptions::RUNTIME,
            ),
            None => std::fs::remove_file(&self.0),
        };
    }
}

fn since_boot_ms() -> Option<u64> {
    let time = std::time::Duration::from(clock_gettime(ClockId::CLOCK_BOOTTIME).ok()?);
    u64::try_from(time.as_millis()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_recent_quorum_is_remembered() {
        let root = tempfile::tempdir().unwrap();
        let memory = QuorumMemory::new(&Paths::under(Some(root.path().into())));
        memory.note(true);
        assert!(memory.is_recent());
        memory.note(false);
        assert!(!memory.is_recent());
        std::fs::write(&memory.0, "0").unwrap();
        assert_eq!(memory.is_recent(), since_boot_ms().unwrap() <= QUORUM_MEMORY_MS);
    }
}
