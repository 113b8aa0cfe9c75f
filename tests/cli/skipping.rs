//! Skips the tests whose prerequisites this machine lacks.

use std::io::Write as _;

/// Reports the current test as skipped. Panics instead if `SYSTOLE_NO_SKIPS` is set.
pub(crate) fn skip(reason: &str) {
    assert!(std::env::var_os("SYSTOLE_NO_SKIPS").is_none(), "{reason}");
    let thread = std::thread::current();
    // The test harness does not capture direct writes to stderr, so the message is visible.
    let line = format!("skipped: {}: {reason}\n", thread.name().unwrap_or("a test"));
    std::io::stderr().write_all(line.as_bytes()).expect("stderr");
}
