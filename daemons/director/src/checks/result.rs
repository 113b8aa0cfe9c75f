//! The result type of health checks, and failure messages that several kinds of health check share.

use std::io;
use std::time::Duration;

use regex::bytes::Regex;

/// The result of a health check that reports no server weight. The error is the reason why the
/// server is unhealthy.
pub(super) type CheckResult = Result<(), String>;

pub(super) fn error_message(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::ConnectionRefused => "it refuses connections".to_owned(),
        io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable => {
            "it cannot be reached".to_owned()
        }
        _ => error.to_string(),
    }
}

pub(super) fn timeout_message(timeout: Duration) -> String {
    format!("no response within {} ms", timeout.as_millis())
}

/// Returns an error if `expect` is set and does not match `text`.
pub(super) fn check_expected(text: &[u8], expect: Option<&Regex>) -> CheckResult {
    match expect {
        Some(expect) if !expect.is_match(text) => {
            Err(format!("the response does not contain {expect}"))
        }
        _ => Ok(()),
    }
}
