//! `pcs status history`: prints past cluster events.

use jiff::Timestamp;
use status::clock;
use status::event_files;
use status::events::{Event, EventSummary};

use crate::cluster::report::parse_time;
use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;

/// The number of recent events shown unless `--from` or `--full` is given.
const DEFAULT_EVENT_COUNT: usize = 50;

/// Runs `pcs status history [ID…]`.
pub(super) fn run(context: &mut Context, ids: &[String]) -> Cli {
    context.supports(&["--from", "--full", "--output-format", "--to"])?;
    if ids.iter().any(|id| id.starts_with('-')) {
        return Err(Failure::Usage { area: "status", command: "history" });
    }
    let format = context.output_format(&["text", "json"])?;
    let limit = |context: &Context, option: &str| -> Cli<Option<i64>> {
        let time = context.arguments.value(option).map(parse_time).transpose()?;
        Ok(time.map(Timestamp::as_millisecond))
    };
    let (from, to) = (limit(context, "--from")?, limit(context, "--to")?);
    if from.zip(to).is_some_and(|(from, to)| from > to) {
        return fail("Option '--from' names a time after that of '--to'");
    }
    let directory = hosts::paths().events_dir();
    let events = event_files::read(&directory, usize::MAX).or_else(|error| {
        let who = "only root may read what happened in the cluster";
        match error.kind() {
            std::io::ErrorKind::PermissionDenied => {
                fail(format!("{who} ({})", directory.display()))
            }
            _ => fail(format!("cannot read {}: {error}", directory.display())),
        }
    })?;
    let mut entry: Vec<(EventSummary, Event)> =
        events.into_iter().filter_map(|event| Some((event.summary()?, event))).collect();
    let is_full = context.has("--full");
    entry.retain(|(entry, _)| {
        let time = entry.time.0;
        from.is_none_or(|from| time >= from)
            && to.is_none_or(|to| time <= to)
            && (ids.is_empty() || ids.iter().any(|id| entry.is_about(id)))
            && (is_full || !entry.is_routine)
    });
    // Events that a node missed are appended later, so the files are not in time order.
    entry.sort_by_key(|(entry, event)| (entry.time, event.number));
    if from.is_none() && !is_full {
        entry.drain(..entry.len().saturating_sub(DEFAULT_EVENT_COUNT));
    }
    if format == "json" {
        let lines: Vec<&str> = entry.iter().map(|(_, event)| event.line.as_str()).collect();
        context.print(&format!("[{}]", lines.join(",\n ")));
        return Ok(());
    }
    if entry.is_empty() {
        context.print(&no_events_text(ids, from, to));
    }
    for (entry, _) in entry {
        context.print(&format!("{}  {}", clock::local(entry.time.0), entry.text_about(ids)));
    }
    Ok(())
}

/// Returns the message for an empty result. The message repeats the filters, in case one was
/// mistyped.
fn no_events_text(ids: &[String], from: Option<i64>, to: Option<i64>) -> String {
    let mut text = "Nothing is known to have happened".to_owned();
    if !ids.is_empty() {
        text.push_str(&format!(" to {}", ids.join(" or ")));
    }
    for (word, time) in [("since", from), ("until", to)] {
        if let Some(time) = time {
            text.push_str(&format!(" {word} {}", clock::local(time)));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_finds_nothing_hears_what_was_looked_for() {
        assert_eq!(no_events_text(&[], None, None), "Nothing is known to have happened");
        let ids = ["web".to_owned(), "db".to_owned()];
        let text = no_events_text(&ids, Some(0), None);
        let since = clock::local(0);
        assert_eq!(text, format!("Nothing is known to have happened to web or db since {since}"));
    }
}
