//! ISO 8601 dates, durations and periods, as used in rules and on command lines.

use std::fmt;

use jiff::civil::{Date, ISOWeekDate, Weekday};
use jiff::{SignedDuration, Span};

/// A point in time with the UTC offset in which it was written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Moment {
    /// The seconds since the Unix epoch.
    pub seconds: i64,
    /// The UTC offset in seconds, positive east of UTC.
    pub offset: i64,
}

/// The calendar fields of a point in time, in its own UTC offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Civil {
    pub year: i64,
    /// The month, 1 to 12.
    pub month: i64,
    /// The day of the month, from 1.
    pub day: i64,
    /// The hour, 0 to 23.
    pub hour: i64,
    /// The minute, 0 to 59.
    pub minute: i64,
    /// The second, 0 to 59.
    pub second: i64,
    /// The day of the year, from 1.
    pub day_of_year: i64,
    /// The day of the week, from 1 for Monday to 7 for Sunday.
    pub weekday: i64,
    /// The ISO 8601 week number. Week 1 contains the year's first Thursday.
    pub week: i64,
    /// The year that `week` belongs to.
    pub week_year: i64,
}

/// An output format for a point in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// A calendar date, such as `2026-11-21 04:30:00Z`.
    Calendar,
    /// An ordinal date, such as `2026-325 04:30:00Z`.
    Ordinal,
    /// A week date, such as `2026-W47-6 04:30:00Z`.
    Week,
    /// Seconds since the year 1.
    Seconds,
    /// Seconds since 1970.
    Epoch,
}

/// An ISO 8601 duration. Years and months are stored separately because their length varies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Duration {
    pub years: i64,
    pub months: i64,
    pub days: i64,
    /// The hours, minutes and seconds, combined into seconds.
    pub seconds: i64,
}

const DAY: i64 = 86_400;
/// The number of seconds from the start of year 1 to the Unix epoch.
const SECONDS_BEFORE_1970: i64 = 62_135_596_800;

const EPOCH: Date = Date::constant(1970, 1, 1);

/// The number of days in 400 years, after which the Gregorian calendar and its weekdays repeat.
const CYCLE_DAYS: i64 = 146_097;
const CYCLE_YEARS: i64 = 400;

/// A date in any year. jiff supports years only up to 9999, but rules and sums of durations may go
/// further.
#[derive(Clone, Copy)]
struct Day {
    /// The date with the same position in the 400-year calendar cycle that starts in 1970.
    date: Date,
    cycles: i64,
}

impl Day {
    fn after_epoch(days: i64) -> Self {
        let date =
            EPOCH.saturating_add(SignedDuration::from_secs(days.rem_euclid(CYCLE_DAYS) * DAY));
        Self { date, cycles: days.div_euclid(CYCLE_DAYS) }
    }

    /// Converts a year within the 400-year cycle that starts in 1970 to the actual year.
    fn year(self, in_cycle: i16) -> i64 {
        i64::from(in_cycle) + self.cycles * CYCLE_YEARS
    }

    /// Adds `months` and returns the result as days since 1970. The day is clamped to the length of
    /// the month.
    fn months_later(self, months: i64) -> i64 {
        let cycle = CYCLE_YEARS * 12;
        let date = self.date.saturating_add(Span::new().months(months.rem_euclid(cycle)));
        since_epoch(date) + (self.cycles + months.div_euclid(cycle)) * CYCLE_DAYS
    }
}

fn since_epoch(date: Date) -> i64 {
    date.duration_since(EPOCH).as_secs() / DAY
}

fn number(text: &str, digits: std::ops::RangeInclusive<usize>) -> Option<i64> {
    field(text, digits)
}

fn field<T: std::str::FromStr>(text: &str, digits: std::ops::RangeInclusive<usize>) -> Option<T> {
    let plain = digits.contains(&text.len()) && text.bytes().all(|b| b.is_ascii_digit());
    plain.then(|| text.parse().ok()).flatten()
}

impl Moment {
    /// Parses a date, a time of today, or both.
    ///
    /// As in Pacemaker's tools, a date alone means midnight UTC, and a time without an offset uses
    /// the offset of `now`.
    pub fn parse(text: &str, now: Self) -> Option<Self> {
        let text = text.trim();
        if text.eq_ignore_ascii_case("epoch") {
            return Some(Self::default());
        }
        let (date, rest) = match text.split_once(['T', ' ']) {
            Some((date, rest)) => (date, rest.trim()),
            None if text.contains(':') => ("", text),
            None => (text, ""),
        };
        let days = match date {
            "" => now.local_seconds().div_euclid(DAY),
            _ => since_epoch(parse_date(date)?),
        };
        if rest.is_empty() {
            return (!date.is_empty()).then_some(Self { seconds: days * DAY, offset: 0 });
        }
        let zone = rest.find(['Z', '+', '-']).unwrap_or(rest.len());
        let (time, zone) = rest.split_at(zone);
        let offset = if zone.is_empty() { now.offset } else { parse_offset(zone)? };
        Some(Self { seconds: days * DAY + parse_time(time.trim())? - offset, offset })
    }

    /// Returns the seconds since 1970 in local time.
    fn local_seconds(self) -> i64 {
        self.seconds.saturating_add(self.offset)
    }

    /// Returns the calendar fields in this moment's own UTC offset.
    pub fn civil(self) -> Civil {
        let own = self.local_seconds();
        let (days, of_day) = (own.div_euclid(DAY), own.rem_euclid(DAY));
        let day = Day::after_epoch(days);
        let week = day.date.iso_week_date();
        Civil {
            year: day.year(day.date.year()),
            month: day.date.month().into(),
            day: day.date.day().into(),
            hour: of_day / 3600,
            minute: of_day / 60 % 60,
            second: of_day % 60,
            day_of_year: day.date.day_of_year().into(),
            weekday: week.weekday().to_monday_one_offset().into(),
            week: week.week().into(),
            week_year: day.year(week.year()),
        }
    }

    /// Adds a duration. The day is clamped to the length of the month.
    pub fn after(self, duration: Duration) -> Self {
        self.shifted(duration, 1)
    }

    fn shifted(self, duration: Duration, sign: i64) -> Self {
        let own = self.local_seconds();
        let months = sign * (duration.years * 12 + duration.months);
        let days =
            Day::after_epoch(own.div_euclid(DAY)).months_later(months) + sign * duration.days;
        let seconds = days * DAY + own.rem_euclid(DAY) + sign * duration.seconds - self.offset;
        Self { seconds, ..self }
    }

    /// Formats the moment in UTC, or in its own offset if `with_offset` is `true`.
    pub fn display(self, style: Style, with_offset: bool) -> String {
        match style {
            Style::Epoch => return self.seconds.to_string(),
            Style::Seconds => return (self.seconds + SECONDS_BEFORE_1970).to_string(),
            Style::Calendar | Style::Ordinal | Style::Week => {}
        }
        let offset = if with_offset { self.offset } else { 0 };
        let civil = Self { offset, ..self }.civil();
        let Civil { year, month, day, hour, minute, second, .. } = civil;
        let date = match style {
            Style::Ordinal => format!("{year:04}-{:03}", civil.day_of_year),
            Style::Week => {
                format!("{:04}-W{:02}-{}", civil.week_year, civil.week, civil.weekday)
            }
            _ => format!("{year:04}-{month:02}-{day:02}"),
        };
        let zone = match offset {
            0 => "Z".to_owned(),
            _ => {
                let sign = if offset < 0 { '-' } else { '+' };
                format!(" {sign}{:02}:{:02}", offset.abs() / 3600, offset.abs() / 60 % 60)
            }
        };
        format!("{date} {hour:02}:{minute:02}:{second:02}{zone}")
    }
}

/// Parses `2020-01-02`, `2020-01`, `20200102`, `2020-002`, `2020002` or `2020-W01-4`.
fn parse_date(text: &str) -> Option<Date> {
    let (year, rest) = text.split_at_checked(4)?;
    let year = field(year, 4..=4)?;
    if let Some(week) = rest.strip_prefix("-W") {
        let (week, day) = week.split_once('-').unwrap_or((week, "1"));
        let day = Weekday::from_monday_one_offset(field(day, 1..=1)?).ok()?;
        return Some(ISOWeekDate::new(year, field(week, 1..=2)?, day).ok()?.date());
    }
    let (month, day) = match *rest.split('-').collect::<Vec<_>>() {
        [day] | ["", day] if day.len() == 3 => {
            return Date::new(year, 1, 1).ok()?.with().day_of_year(field(day, 3..=3)?).build().ok();
        }
        ["", month] => (month, "1"),
        ["", month, day] => (month, day),
        [both] if both.len() == 4 => both.split_at_checked(2)?,
        _ => return None,
    };
    Date::new(year, field(month, 1..=2)?, field(day, 1..=2)?).ok()
}

/// Parses `03`, `03:04`, `03:04:05` or `030405` into seconds since midnight. Fractions of a second
/// are ignored.
fn parse_time(text: &str) -> Option<i64> {
    let text = text.split(['.', ',']).next().unwrap_or(text);
    let parts: Vec<&str> = match text.len() {
        4 | 6 if text.bytes().all(|b| b.is_ascii_digit()) => {
            (0..text.len()).step_by(2).map(|at| &text[at..at + 2]).collect()
        }
        _ => text.split(':').collect(),
    };
    let mut parts = parts.into_iter().map(|part| number(part, 1..=2));
    let hour = parts.next()??;
    let minute = parts.next().unwrap_or(Some(0))?;
    let second = parts.next().unwrap_or(Some(0))?;
    let end_of_day = hour == 24 && minute == 0 && second == 0;
    let fits = parts.next().is_none() && (hour < 24 || end_of_day) && minute < 60 && second < 60;
    fits.then_some(hour * 3600 + minute * 60 + second)
}

/// Parses `Z`, `+02`, `+0200`, `+02:00` or an empty string into seconds east of UTC.
fn parse_offset(text: &str) -> Option<i64> {
    let sign = match text.as_bytes().first() {
        None => return Some(0),
        Some(b'Z') => return (text.len() == 1).then_some(0),
        Some(b'-') => -1,
        Some(_) => 1,
    };
    let digits: String = text[1..].chars().filter(|c| *c != ':').collect();
    let (hour, minute) = match digits.len() {
        2 => (number(&digits, 2..=2)?, 0),
        4 => (number(&digits[..2], 2..=2)?, number(&digits[2..], 2..=2)?),
        _ => return None,
    };
    (hour <= 14 && minute < 60).then_some(sign * (hour * 3600 + minute * 60))
}

impl Duration {
    /// Parses a duration such as `P1Y2M3DT4H5M6S` or `P2W`.
    pub fn parse(text: &str) -> Option<Self> {
        Self::parse_parts(text, true).filter(|_| !text.contains('-'))
    }

    /// Like [`Self::parse`], but each number may be negative, as in `P1M-2D`. The `T` matters
    /// only for `M`, so `P1H` is one hour.
    pub fn parse_lenient(text: &str) -> Option<Self> {
        Self::parse_parts(text, false)
    }

    /// Parses signed parts. If `is_strict` is `true`, each unit must be on its own side of the `T`.
    fn parse_parts(text: &str, is_strict: bool) -> Option<Self> {
        let mut rest = text.trim().strip_prefix('P')?;
        let mut duration = Self::default();
        let mut in_time = false;
        let mut parts = 0;
        while !rest.is_empty() {
            if let Some(time) = rest.strip_prefix('T') {
                (in_time, rest) = (true, time);
                continue;
            }
            let sign = if rest.starts_with('-') { -1 } else { 1 };
            rest = rest.strip_prefix('-').unwrap_or(rest);
            let digits = rest.find(|c: char| !c.is_ascii_digit())?;
            // Limit the number of digits so that the arithmetic cannot overflow.
            let count = sign * number(&rest[..digits], 1..=12)?;
            let unit = rest[digits..].chars().next()?;
            let is_time =
                if is_strict || unit == 'M' { in_time } else { matches!(unit, 'H' | 'S') };
            match (unit, is_time) {
                ('Y', false) => duration.years = count,
                ('M', false) => duration.months = count,
                ('W', false) => duration.days += count * 7,
                ('D', false) => duration.days += count,
                ('H', true) => duration.seconds += count * 3600,
                ('M', true) => duration.seconds += count * 60,
                ('S', true) => duration.seconds += count,
                _ => return None,
            }
            parts += 1;
            rest = &rest[digits + unit.len_utf8()..];
        }
        let bounded = duration.years.abs() < 10_000
            && duration.months.abs() < 120_000
            && duration.days.abs() < 3_660_000
            && duration.seconds.abs() < 320_000_000_000;
        (parts > 0 && bounded).then_some(duration)
    }
}

fn plural(count: i64, unit: &str) -> String {
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}

impl fmt::Display for Duration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let padded = |count: i64, unit: &str, width: usize| {
            let text = plural(count, unit);
            let missing = width.saturating_sub(count.to_string().len());
            format!("{}{text} ", " ".repeat(missing))
        };
        for (count, unit, width) in
            [(self.years, "year", 4), (self.months, "month", 2), (self.days, "day", 2)]
        {
            if count != 0 {
                f.write_str(&padded(count, unit, width))?;
            }
        }
        let nothing = (self.years, self.months, self.days) == (0, 0, 0);
        if self.seconds == 0 && !nothing {
            return Ok(());
        }
        f.write_str(&plural(self.seconds, "second"))?;
        let length = self.seconds.abs();
        if length >= 60 {
            let split =
                [(length / 3600, "hour"), (length / 60 % 60, "minute"), (length % 60, "second")];
            let parts: Vec<String> = split
                .into_iter()
                .filter(|(count, _)| *count != 0)
                .map(|(count, unit)| plural(count, unit))
                .collect();
            write!(f, " ({})", parts.join(" "))?;
        }
        Ok(())
    }
}

/// Parses a period of the form `START/END`, `START/DURATION` or `DURATION/END`. A duration alone
/// starts at `now`.
pub fn period(text: &str, now: Moment) -> Option<(Moment, Moment)> {
    let Some((first, second)) = text.split_once('/') else {
        return Some((now, now.after(Duration::parse(text)?)));
    };
    match (Duration::parse(first), Duration::parse(second)) {
        (None, None) => Some((Moment::parse(first, now)?, Moment::parse(second, now)?)),
        (None, Some(duration)) => {
            let start = Moment::parse(first, now)?;
            Some((start, start.after(duration)))
        }
        (Some(duration), None) => {
            let end = Moment::parse(second, now)?;
            Some((end.shifted(duration, -1), end))
        }
        (Some(_), Some(_)) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{DAY, Duration, Moment, Style};

    const NOW: Moment = Moment { seconds: 1_795_229_108, offset: 0 };

    #[test]
    fn dates_of_four_hundred_years_are_written_and_read_back() {
        for days in (-200 * 365..200 * 366).step_by(11) {
            for style in [Style::Calendar, Style::Ordinal, Style::Week] {
                let text = Moment { seconds: days * DAY, offset: 0 }.display(style, false);
                let read = Moment::parse(&text, NOW).unwrap_or_else(|| panic!("{text}"));
                assert_eq!(read.seconds, days * DAY, "{text}");
            }
        }
    }

    #[test]
    fn dates_are_parsed_as_pacemaker_parses_them() {
        for (text, expected) in [
            ("2020-01-02T03", "2020-01-02 03:00:00Z"),
            ("2020-01-02 03:04", "2020-01-02 03:04:00Z"),
            ("20200102T030405Z", "2020-01-02 03:04:05Z"),
            ("2020-01-02T24:00:00Z", "2020-01-03 00:00:00Z"),
            ("2020-01-02 03:04:05 +02", "2020-01-02 01:04:05Z"),
            ("2020-W53-7", "2021-01-03 00:00:00Z"),
            ("2020-1-2", "2020-01-02 00:00:00Z"),
            ("2020-366", "2020-12-31 00:00:00Z"),
            ("2020020", "2020-01-20 00:00:00Z"),
            ("2020-01-02 03:04:05.5Z", "2020-01-02 03:04:05Z"),
            ("Epoch", "1970-01-01 00:00:00Z"),
            ("2020-01", "2020-01-01 00:00:00Z"),
            ("20:00:00", "2026-11-21 20:00:00Z"),
            ("epoch", "1970-01-01 00:00:00Z"),
        ] {
            let read = Moment::parse(text, NOW).map(|m| m.display(Style::Calendar, false));
            assert_eq!(read.as_deref(), Some(expected), "{text}");
        }
        for text in [
            "",
            "banana",
            "2020",
            "2020-02-30",
            "2020-13-01",
            "2020-00-01",
            "2019-366",
            "2021-W53-1",
            "2020-01-02T25:00:00Z",
            "2020-01-02 03:04:60Z",
            "2020-01-02 Zulu",
            "2020-01-02T\u{e9}",
        ] {
            assert_eq!(Moment::parse(text, NOW), None, "{text}");
        }
    }

    #[test]
    fn a_time_without_an_offset_is_local_but_a_bare_date_is_utc() {
        let berlin = Moment { offset: 3600, ..NOW };
        for (text, expected) in [
            ("2020-01-02 12:00", "2020-01-02 12:00:00 +01:00"),
            ("2020-07-02 12:00", "2020-07-02 12:00:00 +01:00"),
            ("2020-01-02 12:00Z", "2020-01-02 12:00:00Z"),
            ("2020-01-02 12:00 -05:30", "2020-01-02 12:00:00 -05:30"),
            ("2020-01-02", "2020-01-02 00:00:00Z"),
            ("T00:30", "2026-11-21 00:30:00 +01:00"),
        ] {
            let read = Moment::parse(text, berlin).map(|m| m.display(Style::Calendar, true));
            assert_eq!(read.as_deref(), Some(expected), "{text}");
        }
    }

    #[test]
    fn civil_fields_use_the_offset_of_the_moment() {
        let read = |text| Moment::parse(text, NOW).unwrap().civil();
        let parts = read("2021-01-03 01:01:01");
        assert_eq!((parts.year, parts.month, parts.day, parts.hour), (2021, 1, 3, 1));
        assert_eq!((parts.week_year, parts.week, parts.weekday), (2020, 53, 7));
        let parts = read("2020-12-31 23:30:00 -05:00");
        assert_eq!((parts.day_of_year, parts.hour, parts.minute), (366, 23, 30));
        let end = Moment { seconds: i64::MAX, offset: 3600 }.civil();
        assert!(end.year > 200_000_000_000);
    }

    #[test]
    fn adding_months_clamps_to_the_last_day_of_the_month() {
        let month = Duration { months: 1, ..Duration::default() };
        let end = Moment::parse("2023-01-31", NOW).unwrap().after(month);
        assert_eq!(end.display(Style::Calendar, false), "2023-02-28 00:00:00Z");
        let far = Duration { years: 9_977, ..month };
        let end = Moment::parse("2023-01-31", NOW).unwrap().after(far);
        assert_eq!(end.display(Style::Calendar, false), "12000-02-29 00:00:00Z");
        assert_eq!(end.shifted(far, -1).display(Style::Calendar, false), "2023-01-29 00:00:00Z");
    }

    #[test]
    fn durations_are_formatted_as_pacemaker_formats_them() {
        for (text, expected) in [
            ("PT5S", "5 seconds"),
            ("PT60S", "60 seconds (1 minute)"),
            ("P1W", " 7 days "),
            ("PT3661S", "3661 seconds (1 hour 1 minute 1 second)"),
            ("P2Y", "   2 years "),
            ("P1M1D", " 1 month  1 day "),
            ("PT0S", "0 seconds"),
            (
                "P1Y2M3DT4H5M6S",
                "   1 year  2 months  3 days 14706 seconds (4 hours 5 minutes 6 seconds)",
            ),
        ] {
            assert_eq!(Duration::parse(text).unwrap().to_string(), expected, "{text}");
        }
        for text in ["", "P", "-P1D", "P-1D", "PT1.5S", "P1S", "banana", "P99999999999999Y"] {
            assert_eq!(Duration::parse(text), None, "{text}");
        }
    }
}
