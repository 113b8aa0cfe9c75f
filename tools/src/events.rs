//! `systole events`: follows cluster events live.
//!
//! On a terminal it prints text, starting with the most recent events. In a pipe it prints one JSON
//! object per new event.

use std::io::{IsTerminal as _, Write as _};

use model::{ExitCode, Paths};
use serde_json::Value;

use client::live::Live;

/// The options of `systole events`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Print a JSON object for each new event; the default in a pipe
    #[arg(long, conflicts_with = "text")]
    json: bool,
    /// Print sentences, beginning with the last events; the default on a terminal
    #[arg(long)]
    text: bool,
}

/// The number of past events printed at startup.
const PAST_EVENT_COUNT: usize = 10;

/// Prints events until the node daemon exits or stdout is closed.
pub fn run(options: &Options) -> ExitCode {
    let is_text = options.text || (!options.json && std::io::stdout().is_terminal());
    let followed = Live::connect("events").and_then(|mut live| {
        if is_text {
            let paths = Paths::under(std::env::var_os(model::paths::ROOT_VARIABLE));
            // Only privileged users may read past events, because ACLs do not filter them.
            let is_exempt =
                std::env::var("CIB_user").ok().is_none_or(|user| cib::acl::is_exempt(&user));
            let past = is_exempt
                .then(|| status::event_files::last(&paths.events_dir(), PAST_EVENT_COUNT).ok());
            for told in past.flatten().unwrap_or_default() {
                print_line(&told.line());
            }
        }
        live.watch(|line| {
            let text = if is_text { format_event(line) } else { None };
            print_line(text.as_deref().unwrap_or(line))
        })
    });
    match followed {
        Ok(()) => ExitCode::Ok,
        Err(error) => complain(&format!("Error: {error}"), error.code()),
    }
}

/// Prints a line. Returns `false` if writing to stdout fails.
fn print_line(line: &str) -> bool {
    let mut out = std::io::stdout().lock();
    writeln!(out, "{line}").and_then(|()| out.flush()).is_ok()
}

/// Formats a JSON event as its local time followed by its text.
fn format_event(line: &str) -> Option<String> {
    let event: Value = serde_json::from_str(line).ok()?;
    let time = status::clock::local(event.get("time")?.as_i64()?);
    Some(format!("{time}  {}", event.get("text")?.as_str()?))
}

#[allow(clippy::print_stderr, reason = "the command line's own voice")]
fn complain(text: &str, code: ExitCode) -> ExitCode {
    eprintln!("{text}");
    code
}

#[cfg(test)]
mod tests {
    use super::format_event;

    #[test]
    fn an_event_is_a_sentence_with_its_time() {
        let text = format_event(r#"{"kind":"lost","text":"ser1 is lost","time":0}"#).unwrap();
        assert!(text.ends_with("  ser1 is lost") && text.starts_with("19"), "{text}");
        assert_eq!(format_event("{}"), None);
    }
}
