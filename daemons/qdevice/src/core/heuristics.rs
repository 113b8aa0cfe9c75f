//! Schedules the runs of the heuristics and keeps their results.

use corosync_conf::HeuristicsSettings;
use model::Monotonic;
use model::quorum_device::{FailedHeuristic, HeuristicsMode, HeuristicsResult, HeuristicsStatus};

use super::event::{Effect, Notice};

/// The age up to which a result is used for a new connection, so that retries run no commands.
const FRESH_MS: u64 = 5_000;

/// The reason for a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occasion {
    Regular,
    Membership,
    Connect,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Heuristics {
    status: HeuristicsStatus,
    /// The number of the latest run.
    run: u64,
    running: Option<Occasion>,
    finished_at: Option<Monotonic>,
}

impl Heuristics {
    pub(super) fn status(&self) -> &HeuristicsStatus {
        &self.status
    }

    pub(super) fn result(&self) -> Option<HeuristicsResult> {
        self.status.result
    }

    /// Returns `true` if the server must not be told the view before the current run has finished.
    pub(super) fn is_awaited(&self) -> bool {
        self.running.is_some_and(|occasion| occasion != Occasion::Regular)
    }

    /// Forgets all results and the current run.
    pub(super) fn reset(&mut self) {
        *self = Self { run: self.run, ..Self::default() };
    }

    pub(super) fn start(
        &mut self,
        now: Monotonic,
        occasion: Occasion,
        settings: &HeuristicsSettings,
        out: &mut Vec<Effect>,
    ) {
        let is_fresh = self.finished_at.is_some_and(|at| now.since(at) < FRESH_MS);
        if settings.mode == HeuristicsMode::Off
            || (occasion == Occasion::Connect && (is_fresh || self.is_awaited()))
        {
            return;
        }
        self.run += 1;
        self.running = Some(occasion);
        let timeout_ms = match occasion {
            Occasion::Regular => settings.timeout_ms,
            Occasion::Membership | Occasion::Connect => settings.sync_timeout_ms,
        };
        out.push(Effect::RunHeuristics { run: self.run, timeout_ms });
    }

    pub(super) fn finish(
        &mut self,
        now: Monotonic,
        run: u64,
        failed: Vec<FailedHeuristic>,
        out: &mut Vec<Effect>,
    ) {
        let Some(occasion) = self.running.take_if(|_| run == self.run) else { return };
        if failed.is_empty() != self.status.failed.is_empty() {
            out.push(Effect::Notify(Notice::Heuristics(failed.clone())));
        }
        let result =
            if failed.is_empty() { HeuristicsResult::Pass } else { HeuristicsResult::Fail };
        *match occasion {
            Occasion::Regular => &mut self.status.regular,
            Occasion::Membership => &mut self.status.membership,
            Occasion::Connect => &mut self.status.connect,
        } = Some(result);
        self.status.result = Some(result);
        self.status.failed = failed;
        self.finished_at = Some(now);
    }

    /// Returns the time of the next periodic run.
    pub(super) fn next_run(&self, settings: &HeuristicsSettings) -> Option<Monotonic> {
        let is_due = settings.mode == HeuristicsMode::On && self.running.is_none();
        Some(self.finished_at.filter(|_| is_due)? + settings.interval_ms)
    }
}
