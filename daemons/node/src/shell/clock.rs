//! The clocks that the event loop passes to the daemon's state machine.

use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use crmd::core::Now;
use model::{Monotonic, WallTime};
use nix::time::{ClockId, clock_gettime};

/// A monotonic clock that starts with the daemon, together with the wall clock.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    start: Instant,
    start_uptime_ms: u64,
}

impl Clock {
    pub(super) fn start() -> Self {
        Self { start: Instant::now(), start_uptime_ms: uptime_ms() }
    }

    /// Returns the time for the state machine. It includes suspensions, in which a lease runs out
    /// too.
    pub(super) fn now(self) -> Now {
        let ms = uptime_ms().saturating_sub(self.start_uptime_ms);
        Now { monotonic: Monotonic(ms), wall: wall_time() }
    }

    /// Returns the time since the daemon's start as timers count it, without suspensions.
    pub(super) fn elapsed(self) -> Duration {
        self.start.elapsed()
    }

    /// Converts a time since the daemon's start to an `Instant`.
    pub(super) fn instant(self, since_start: Duration) -> Instant {
        self.start + since_start
    }
}

/// Returns the time since the host booted, which no change of the wall clock affects.
pub(super) fn uptime_ms() -> u64 {
    let time = clock_gettime(ClockId::CLOCK_BOOTTIME).map(Duration::from).unwrap_or_default();
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

pub(super) fn wall_time() -> WallTime {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    WallTime(i64::try_from(since.as_millis()).unwrap_or(0))
}
