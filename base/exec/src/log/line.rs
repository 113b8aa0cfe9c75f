//! The format of a line in a log file.

use std::fmt;

use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::FormatTime as _;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

use super::time::LocalTime;

/// Writes the time, the level, the daemon and the message. Debug lines name their module instead of
/// the daemon, because `SYSTOLE_LOG` selects by module.
pub(super) struct LineFormat {
    pub(super) time: LocalTime,
    pub(super) daemon: &'static str,
}

impl<S, N> FormatEvent<S, N> for LineFormat
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let level = *event.metadata().level();
        let origin = if level <= Level::INFO { self.daemon } else { event.metadata().target() };
        self.time.format_time(&mut writer)?;
        write!(writer, " {:>5} {origin}: ", level.as_str())?;
        context.format_fields(writer.by_ref(), event)?;
        writeln!(writer)
    }
}
