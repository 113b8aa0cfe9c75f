//! The current time and time formatting, in UTC and in the local time zone.

use std::sync::LazyLock;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use model::calendar::Moment;

/// Formats a Unix timestamp in local time, as Pacemaker does.
pub fn local_text(seconds: i64) -> String {
    Timestamp::from_second(seconds).map_or_else(
        |_| "unknown".to_owned(),
        |moment| {
            moment.to_zoned_datetime(zone().clone()).strftime("%a %b %e %H:%M:%S %Y").to_string()
        },
    )
}

/// Formats a timestamp as ISO 8601 in UTC.
pub fn write(moment: Timestamp) -> String {
    moment.strftime("%Y-%m-%d %H:%M:%SZ").to_string()
}

/// Formats milliseconds since the epoch as local date and time.
pub fn local(ms: i64) -> String {
    let moment = Timestamp::from_millisecond(ms).unwrap_or_default();
    moment.to_zoned_datetime(zone().clone()).strftime("%Y-%m-%d %H:%M:%S").to_string()
}

/// Formats milliseconds since the epoch as local time of day.
pub(crate) fn time_of_day(ms: i64) -> String {
    let moment = Timestamp::from_millisecond(ms).unwrap_or_default();
    moment.to_zoned_datetime(zone().clone()).strftime("%H:%M:%S").to_string()
}

/// Returns the current time as ISO 8601 in UTC.
pub fn now() -> String {
    write(Timestamp::now())
}

/// Returns the local time zone, which is loaded on first use.
pub fn zone() -> &'static TimeZone {
    static ZONE: LazyLock<TimeZone> = LazyLock::new(exec::local_zone);
    &ZONE
}

/// Returns the current time with the local UTC offset.
pub fn local_now() -> Moment {
    let now = Timestamp::now();
    let offset = zone().to_offset(now).seconds();
    Moment { seconds: now.as_second(), offset: i64::from(offset) }
}

/// Returns the local UTC offset at the given Unix time, in seconds east of UTC.
pub fn offset_at(seconds: i64) -> Option<i64> {
    let moment = Timestamp::from_second(seconds).ok()?;
    Some(i64::from(zone().to_offset(moment).seconds()))
}

/// Returns the current time and scheduler options that contain the local UTC offset.
pub fn scheduler() -> (model::WallTime, pengine::Options) {
    let now = local_now();
    let options = pengine::Options { utc_offset: now.offset, ..pengine::Options::default() };
    (model::WallTime::from_secs(now.seconds), options)
}
