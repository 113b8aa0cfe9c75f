//! The timestamp of a log line.

use std::fmt;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime;

/// Formats timestamps in local time, like `pcs status`. The UTC offset is included so that logs
/// from different time zones can be compared.
#[derive(Clone, Debug)]
pub(super) struct LocalTime(pub(super) TimeZone);

impl LocalTime {
    fn text(&self, time: Timestamp) -> String {
        match self.0.to_offset(time) {
            offset if offset.is_zero() => format!("{time:.6}"),
            offset => format!("{:.6}", time.display_with_offset(offset)),
        }
    }
}

impl FormatTime for LocalTime {
    fn format_time(&self, writer: &mut Writer<'_>) -> fmt::Result {
        writer.write_str(&self.text(Timestamp::now()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_is_local_and_names_its_offset() {
        let time = Timestamp::from_microsecond(1_500_000).unwrap();
        let text = LocalTime(TimeZone::fixed(jiff::tz::offset(9))).text(time);
        assert_eq!(text, "1970-01-01T09:00:01.500000+09:00");
        assert_eq!(text.parse::<Timestamp>().unwrap(), time);
        assert_eq!(LocalTime(TimeZone::UTC).text(time), "1970-01-01T00:00:01.500000Z");
    }
}
