//! Parses the values of command-line options that take a point in time, such as `--from`.

use jiff::Timestamp;
use status::typed_time;

use crate::context::{Cli, fail};

/// Parses the value of an option that takes a time.
pub(crate) fn parse_time(text: &str) -> Cli<Timestamp> {
    match typed_time::parse(text) {
        Some(time) => Ok(time),
        None => fail(format!("'{text}' is not a valid time, use {}", typed_time::EXAMPLES)),
    }
}
