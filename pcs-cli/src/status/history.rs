//! `pcs status history`: prints past cluster events.

use admin::history::{DEFAULT_EVENT_COUNT, Entry, History, HistoryRequest, Omitted};
use status::clock;
use status::time::Time;

use crate::context::{Cli, Context, Failure, fail};
use crate::time_option::parse_time;

/// The line length above which `pcs status history --full` continues an event on the next line.
const LINE_CHARS_MAX: usize = 240;

/// Runs `pcs status history [ID…]`.
pub(super) fn run(context: &mut Context, names: &[String]) -> Cli {
    context.supports(&["--from", "--full", "--output-format", "--to"])?;
    if names.iter().any(|name| name.starts_with('-')) {
        return Err(Failure::Usage { area: "status", command: "history" });
    }
    let format = context.output_format(&["text", "json"])?;
    let time = |option: &str| -> Cli<Option<Time>> {
        let time = context.arguments.value(option).map(parse_time).transpose()?;
        Ok(time.map(|time| Time::from_unix_ms(time.as_millisecond())))
    };
    let (from, to) = (time("--from")?, time("--to")?);
    // Only the text is shortened. A program that reads JSON selects the events itself.
    let is_full = context.has("--full") || format == "json";
    if from.zip(to).is_some_and(|(from, to)| from > to) {
        return fail("The time of '--from' must not be later than the time of '--to'");
    }
    let limit = (from.is_none() && !is_full).then_some(DEFAULT_EVENT_COUNT);
    let request = HistoryRequest { names: names.to_vec(), from, to, is_full, limit };
    let history = context.call(|session| session.history(&request))?;
    if format == "json" {
        context.print(&json_array(&history));
        return Ok(());
    }
    if history.entries.is_empty() && history.omitted == Omitted::default() {
        context.print(&no_events_text(&request));
    }
    for entry in &history.entries {
        context.print(&if is_full { wrap(entry) } else { entry.to_string() });
    }
    context.print_lines(&Vec::from_iter(history.omitted.text()));
    Ok(())
}

/// Formats events as a JSON array with one element per line.
fn json_array(history: &History) -> String {
    let elements: Vec<String> = history.to_json().iter().map(ToString::to_string).collect();
    format!("[{}]", elements.join(",\n "))
}

/// Wraps the text of a long history entry, breaking lines after commas and semicolons.
fn wrap(entry: &Entry) -> String {
    let (mut text, mut length) = (String::new(), 0);
    for item in entry.to_string().split_inclusive([',', ';']) {
        if length > 0 && length + item.len() > LINE_CHARS_MAX {
            text.push_str("\n                      ");
            length = 0;
        }
        text.push_str(item);
        length += item.len();
    }
    text
}

/// Returns the message that is shown if no event matches. It names the filters that were given.
fn no_events_text(request: &HistoryRequest) -> String {
    let mut text = "No events are recorded".to_owned();
    if !request.names.is_empty() {
        text.push_str(&format!(" for {}", request.names.join(" or ")));
    }
    for (word, time) in [("since", request.from), ("until", request.to)] {
        if let Some(time) = time {
            text.push_str(&format!(" {word} {}", clock::local(time.unix_ms())));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_result_repeats_the_filters() {
        assert_eq!(no_events_text(&HistoryRequest::default()), "No events are recorded");
        let names = vec!["web".to_owned(), "db".to_owned()];
        let from = Some(Time::from_unix_ms(0));
        let text = no_events_text(&HistoryRequest { names, from, ..HistoryRequest::default() });
        let since = clock::local(0);
        assert_eq!(text, format!("No events are recorded for web or db since {since}"));
    }
}
