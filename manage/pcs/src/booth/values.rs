//! The values of booth's options, as boothd 1.2 reads them.

use std::time::Duration;

use super::VALUE_MAX;
use crate::message::BoothMessage;

fn invalid(name: &str, value: &str, expected: &'static str) -> BoothMessage {
    BoothMessage::TicketValueInvalid { name: name.to_owned(), value: value.to_owned(), expected }
}

/// Parses whole seconds such as `60`, or milliseconds such as `500ms`.
pub(super) fn time(name: &str, value: &str) -> Result<Duration, BoothMessage> {
    let number = |text: &str| text.trim_ascii_start().parse::<u32>().ok().map(u64::from);
    let time = match value.strip_suffix("ms") {
        Some(ms) => number(ms).map(Duration::from_millis),
        None => number(value).map(Duration::from_secs),
    };
    time.filter(|time| name == "acquire-after" || !time.is_zero())
        .ok_or_else(|| invalid(name, value, "seconds without a unit, such as 60"))
}

/// Parses the number of retries. As in C, `0x` begins a hexadecimal number, and `0` an octal one.
pub(super) fn retries(value: &str) -> Result<u32, BoothMessage> {
    let text = value.trim_ascii_start();
    let text = text.strip_prefix('+').unwrap_or(text);
    let count = match text.strip_prefix("0x").or_else(|| text.strip_prefix("0X")) {
        Some(digits) => u32::from_str_radix(digits, 16),
        None => u32::from_str_radix(text, if text.starts_with('0') { 8 } else { 10 }),
    };
    let count = count.ok().filter(|count| (3..=100).contains(count));
    count.ok_or_else(|| invalid("retries", value, "a number from 3 to 100"))
}

fn is_prerequisite(value: &str) -> bool {
    let words: Vec<&str> = value.split_ascii_whitespace().collect();
    matches!(words.as_slice(), ["auto" | "manual", _, "eq" | "ne", _, ..])
}

/// Returns `false` for a list with a character that no number or separator has.
fn may_be_weights(value: &str) -> bool {
    let starts_well = !value.starts_with(|c: char| c.is_ascii_alphabetic());
    starts_well && value.chars().all(|c| c.is_ascii_hexdigit() || "xX,;:+- \t".contains(c))
}

/// Checks the value of an option.
///
/// # Errors
/// Returns an error if booth does not start with the value, even if a later line replaces it.
pub(super) fn check(name: &str, value: &str) -> Result<(), BoothMessage> {
    let is_transport = || ["udp", "sctp"].iter().any(|one| one.eq_ignore_ascii_case(value));
    let expected = match name {
        _ if value.len() > VALUE_MAX => "at most 64 bytes, which is booth's limit",
        "expire" | "acquire-after" | "renewal-freq" | "timeout" => {
            return time(name, value).map(drop);
        }
        "retries" => return retries(value).map(drop),
        "site" | "arbitrator" if value.is_empty() || value.contains('#') => {
            "only an address or a host name"
        }
        "transport" if !is_transport() => "'udp'",
        "weights" if !may_be_weights(value) => "only numbers and commas",
        "attr-prereq" if !is_prerequisite(value) => "'auto|manual NAME eq|ne VALUE'",
        _ => return Ok(()),
    };
    Err(invalid(name, value, expected))
}
