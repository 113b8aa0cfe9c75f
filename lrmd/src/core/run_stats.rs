//! Timing statistics for recurring operations.

use model::{OperationName, ResourceId, WallTime};

/// The timing statistics of one recurring operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RunStats {
    last: Option<WallTime>,
    /// The moving average of the duration, multiplied by eight so that short durations are not lost
    /// to rounding.
    usual_eightfold_ms: u64,
    longest_ms: u64,
}

impl RunStats {
    /// Records a completed run, which gets a weight of 1/8 in the moving average.
    pub(crate) fn record_run(&mut self, ended: WallTime, took_ms: u64) {
        self.usual_eightfold_ms = match self.last {
            None => took_ms.saturating_mul(8),
            Some(_) => {
                let former = self.usual_eightfold_ms - self.usual_eightfold_ms / 8;
                former.saturating_add(took_ms)
            }
        };
        self.last = Some(ended);
        self.longest_ms = self.longest_ms.max(took_ms);
    }

    /// Returns the time at which the last run ended.
    pub(super) fn last(&self) -> Option<WallTime> {
        self.last
    }

    /// Returns the moving average of the run duration.
    pub(super) fn usual_ms(&self) -> u64 {
        (self.usual_eightfold_ms + 4) / 8
    }

    /// Returns the duration of the longest run.
    pub(super) fn longest_ms(&self) -> u64 {
        self.longest_ms
    }
}

/// The schedule and timing statistics of a resource's recurring operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Repetition {
    pub resource: ResourceId,
    pub operation: OperationName,
    /// The timeout of one run.
    pub timeout_ms: u64,
    /// The end time of the last run, or `None` if no run has completed.
    pub last: Option<WallTime>,
    /// The start time of the next run, or `None` while a run is in progress.
    pub next: Option<WallTime>,
    /// The moving average of the run duration.
    pub usual_ms: u64,
    /// The duration of the longest run.
    pub longest_ms: u64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_typical_duration_follows_a_trend_but_not_one_outlier() {
        let mut pace = RunStats::default();
        (0..9).for_each(|at| pace.record_run(WallTime(at), 3));
        assert_eq!(pace.usual_ms(), 3);
        pace.record_run(WallTime(9), 43);
        assert_eq!((pace.usual_ms(), pace.longest_ms), (8, 43));
        (0..40).for_each(|at| pace.record_run(WallTime(at), 20));
        assert_eq!((pace.usual_ms(), pace.longest_ms), (20, 43));
    }
}
