//! The time at which the constraint of a move or a ban expires.

use jiff::{SpanRelativeTo, Timestamp};
use model::calendar::{Duration, Moment};
use status::clock;

/// The result of reading a lifetime such as `PT1H`, `1D` or `1h`.
#[derive(Debug)]
pub(crate) struct Lifetime {
    /// The end, in ISO 8601.
    pub(crate) until: Option<String>,
    /// The text as an error repeats it, if it is no duration.
    pub(crate) invalid: Option<String>,
}

impl Lifetime {
    pub(crate) fn from_now(text: Option<&str>) -> Self {
        let text = text.filter(|text| !text.is_empty());
        let until = text.and_then(expiry_time);
        Self { invalid: text.filter(|_| until.is_none()).map(with_period_prefix), until }
    }
}

/// Prepends the ISO 8601 `P` to a duration that starts with a digit. `1D` is a day, `5M` is five
/// months and `1H` is an hour.
fn with_period_prefix(lifetime: &str) -> String {
    let mark = if lifetime.starts_with(|c: char| c.is_ascii_digit()) { "P" } else { "" };
    format!("{mark}{lifetime}")
}

/// Parses an ISO 8601 duration. As in Pacemaker, the `T` before hours and seconds is optional.
fn duration(text: &str) -> Option<Duration> {
    Duration::parse(text).or_else(|| Duration::parse(&text.replacen('P', "PT", 1)))
}

/// Returns the current time plus a duration such as `PT1H`, `1D` or `1h`, in ISO 8601. Returns
/// `None` if the duration is invalid.
fn expiry_time(lifetime: &str) -> Option<String> {
    if let Some(duration) = duration(&with_period_prefix(lifetime)) {
        let now = Moment { seconds: Timestamp::now().as_second(), offset: 0 };
        return Timestamp::from_second(now.after(duration).seconds).ok().map(clock::write);
    }
    let seconds = pcs::options::seconds(lifetime).and_then(|s| i64::try_from(s).ok());
    let seconds = seconds.or_else(|| {
        let span: jiff::Span = lifetime.parse().ok()?;
        let duration = span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?;
        Some(duration.as_secs())
    })?;
    Timestamp::now().checked_add(jiff::SignedDuration::from_secs(seconds)).ok().map(clock::write)
}
