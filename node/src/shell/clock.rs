//! The clocks that the event loop passes to the daemon's state machine.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crmd::core::Now;
use model::{Monotonic, WallTime};

/// A monotonic clock that starts with the daemon, together with the wall clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    start: Instant,
}

impl Clock {
    pub(super) fn start() -> Self {
        Self { start: Instant::now() }
    }

    pub(super) fn now(self) -> Now {
        let ms = u64::try_from(self.elapsed().as_millis()).unwrap_or(0);
        Now { monotonic: Monotonic(ms), wall: wall_time() }
    }

    /// Returns the time since the daemon's start.
    pub(super) fn elapsed(self) -> Duration {
        self.start.elapsed()
    }

    /// Converts a time since the daemon's start to an `Instant`.
    pub(super) fn instant(self, since_start: Duration) -> Instant {
        self.start + since_start
    }
}

pub(super) fn wall_time() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_millis()).unwrap_or(0))
}
