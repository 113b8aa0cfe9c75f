//! Blocking sleeps.

use std::thread;
use std::time::Duration;

#[allow(clippy::disallowed_methods, reason = "threads of this program have one job each")]
pub(crate) fn pause(time: Duration) {
    thread::sleep(time);
}
