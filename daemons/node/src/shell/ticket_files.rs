//! The files in which the node daemon saves ticket state for its next run.

use std::fs;
use std::path::{Path, PathBuf};

use exec::files::{self, FileOptions};
use model::Paths;

use super::clock::uptime_ms;
use crate::core::tickets::SavedTickets;

/// The name of the file with the revocations that are not in the replicated log yet.
const REVOCATIONS: &str = "revoked-tickets.json";

/// The paths of the two ticket files.
#[derive(Debug)]
pub(super) struct TicketFiles {
    /// The leases, after a line with the host's uptime in milliseconds. The file is in `/run`.
    leases: PathBuf,
    revocations: PathBuf,
}

impl TicketFiles {
    pub(super) fn new(paths: &Paths) -> Self {
        let leases = paths.run_dir().join("ticket-leases");
        Self { leases, revocations: paths.cib_dir().join(REVOCATIONS) }
    }

    /// Reads both files. A missing or damaged file has no leases, so its tickets are not granted.
    pub(super) fn read(&self) -> SavedTickets {
        let text = fs::read_to_string(&self.leases).unwrap_or_default();
        let (leases, age_ms) = text
            .split_once('\n')
            .and_then(|(at, leases)| Some((leases, uptime_ms().checked_sub(at.parse().ok()?)?)))
            .unwrap_or_default();
        let revocations = fs::read_to_string(&self.revocations).unwrap_or_default();
        SavedTickets { leases: leases.to_owned(), age_ms, revocations }
    }

    /// Saves the leases before the daemon does anything else, so that a grant that it acknowledges
    /// survives its crash. The file is in memory, so this does not block.
    pub(super) fn save_leases(&self, text: &str) {
        let text = format!("{}\n{text}", uptime_ms());
        if let Err(error) = files::replace(&self.leases, text.as_bytes(), FileOptions::RUNTIME) {
            tracing::warn!("cannot save the tickets for a restart of the node daemon: {error}");
            // An outdated file could hide a revocation.
            self.discard_leases();
        }
    }

    pub(super) fn discard_leases(&self) {
        match fs::remove_file(&self.leases) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                tracing::error!("cannot remove {}: {error}", self.leases.display());
            }
            _ => {}
        }
    }

    pub(super) fn revocations(&self) -> &Path {
        &self.revocations
    }
}
