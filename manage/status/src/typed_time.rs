//! Parses the times that users pass to options such as `--from` and `--at`.

use jiff::civil::{Date, DateTime, Time};
use jiff::{Span, Timestamp, ZonedDateTime};
use model::calendar::Moment;

use crate::clock;

/// The accepted forms, for error messages.
pub const EXAMPLES: &str = "a date (2026-12-22), a time of day (03:14), both (\"2026-12-22 03:14:07\", 2026-12-22T03:14Z) or an age (2h)";

/// Parses a time. A time without a zone is local time.
pub fn parse(text: &str) -> Option<Timestamp> {
    parse_at(text, &Timestamp::now().to_zoned_datetime(clock::zone().clone()))
}

/// Parses a time and rounds it up to the last second of the given minute or day. For example,
/// `03:14` becomes 03:14:59.
pub fn parse_end(text: &str) -> Option<Timestamp> {
    parse(text)?.checked_add(jiff::SignedDuration::from_secs(period_secs(text) - 1)).ok()
}

/// Returns the precision of the time in `text`, in seconds: a day, a minute or a second.
fn period_secs(text: &str) -> i64 {
    match text.split_once(':') {
        Some((_, rest))
            if rest.trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(':') =>
        {
            1
        }
        Some(_) => 60,
        None if local(text.trim(), DateTime::default()).is_some() => 86_400,
        None => 1,
    }
}

/// Parses a time for a tool that evaluates rules. ISO 8601 input is interpreted in the same way as
/// in a rule.
pub fn moment(text: &str, now: Moment) -> Option<Moment> {
    Moment::parse(text, now).or_else(|| {
        let seconds = parse(text)?.as_second();
        Some(Moment { seconds, offset: clock::offset_at(seconds)? })
    })
}

fn parse_at(text: &str, now: &ZonedDateTime) -> Option<Timestamp> {
    let text = text.trim();
    let text = text
        .strip_suffix("UTC")
        .map_or_else(|| text.to_owned(), |rest| format!("{}Z", rest.trim_end()));
    if text.eq_ignore_ascii_case("now") {
        return Some(now.timestamp());
    }
    if let Some(seconds) = text.strip_prefix('@') {
        return Timestamp::from_second(seconds.parse().ok()?).ok();
    }
    if let Ok(time) = text.parse() {
        return Some(time);
    }
    if let Some(local) = local(&text, now.datetime()) {
        return Some(local.to_zoned_datetime(now.time_zone().clone()).ok()?.timestamp());
    }
    let present =
        Moment { seconds: now.timestamp().as_second(), offset: now.offset().seconds().into() };
    if let Some(moment) = Moment::parse(&text, present) {
        return Timestamp::from_second(moment.seconds).ok();
    }
    // Reject `25:00:00`, which is an invalid time of day, and `+2h`, which would be in the future.
    let is_age = !text.contains([':', '+']);
    let age = text.parse::<Span>().ok().filter(|_| is_age)?;
    Some(now.checked_sub(age.abs()).ok()?.timestamp())
}

/// Parses a date, a time of day, or both. A date alone means midnight. A time of day alone means
/// its most recent occurrence.
fn local(text: &str, now: DateTime) -> Option<DateTime> {
    let time = |text: &str| {
        ["%H:%M:%S%.f", "%H:%M"].iter().find_map(|form| Time::strptime(form, text.trim()).ok())
    };
    if let Some(time) = time(text) {
        let day = if time <= now.time() { now.date() } else { now.date().yesterday().ok()? };
        return Some(day.to_datetime(time));
    }
    // Accept the format that `pcs status` prints.
    if let Ok(printed) = DateTime::strptime("%a %b %d %H:%M:%S %Y", text) {
        return Some(printed);
    }
    let (day, rest) = match text
        .split_once(' ')
        .or_else(|| text.split_once('T').filter(|(day, _)| day.contains('-')))
    {
        Some((day, rest)) => (day, time(rest)?),
        None => (text, Time::midnight()),
    };
    let day = match day.to_ascii_lowercase().as_str() {
        "today" => now.date(),
        "yesterday" => now.date().yesterday().ok()?,
        _ => ["%Y-%m-%d", "%Y%m%d"].iter().find_map(|form| Date::strptime(form, day).ok())?,
    };
    Some(day.to_datetime(rest))
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use super::*;

    #[test]
    fn a_time_names_a_day_a_minute_or_a_second() {
        let texts = ["2026-12-22", "03:14", "2026-12-22 03:14 +05:00", "03:14:07", "2h", "@60"];
        assert_eq!(texts.map(period_secs), [86_400, 60, 60, 1, 1, 1]);
    }

    #[test]
    fn dates_times_of_day_zones_and_ages_are_read() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let now = "2026-12-22T11:00Z".parse::<Timestamp>().unwrap().to_zoned_datetime(zone);
        for (text, expected) in [
            ("2026-12-22", "2026-12-21T23:00Z"),
            ("20261222", "2026-12-21T23:00Z"),
            ("2026-7-1", "2026-06-30T22:00Z"),
            ("2026-1-2 3:4:5", "2026-01-02T02:04:05Z"),
            ("2026-07-01T03:14", "2026-07-01T01:14Z"),
            ("2026-07-01T03:14:07.5", "2026-07-01T01:14:07.5Z"),
            ("2026-07-01T03:14Z", "2026-07-01T03:14Z"),
            ("2026-07-01 03:14:07 UTC", "2026-07-01T03:14:07Z"),
            ("2026-07-01 03:14:07 +05:00", "2026-06-30T22:14:07Z"),
            ("2026-07-01T03:14-0100", "2026-07-01T04:14Z"),
            ("Fri Jan  2 03:04:05 2026", "2026-01-02T02:04:05Z"),
            ("03:14", "2026-12-22T02:14Z"),
            ("13:00:01", "2026-12-21T12:00:01Z"),
            ("03:14Z", "2026-12-22T03:14Z"),
            ("now", "2026-12-22T11:00Z"),
            ("Today", "2026-12-21T23:00Z"),
            ("yesterday 18:00", "2026-12-21T17:00Z"),
            ("@60", "1970-01-01T00:01Z"),
            ("2h", "2026-12-22T09:00Z"),
            ("-90min", "2026-12-22T09:30Z"),
            ("1h30m", "2026-12-22T09:30Z"),
            ("3 days ago", "2026-12-19T11:00Z"),
            ("1w", "2026-12-15T11:00Z"),
            ("PT30S", "2026-12-22T10:59:30Z"),
        ] {
            assert_eq!(parse_at(text, &now), Some(expected.parse().unwrap()), "{text}");
        }
        for text in ["", "soon", "7", "+2h", "25:00:00", "2026-02-30", "2026-12-22 x", "99999y"] {
            assert_eq!(parse_at(text, &now), None, "{text}");
        }
    }
}
