//! `systole events`: follows cluster events live.
//!
//! It first prints the most recent past events, unless the output is piped and neither `--json` nor
//! `--text` is given.

use std::io::{IsTerminal as _, Write as _};

use admin::history::Entry;
use admin::{Host, Session, Source};
use client::live::Endpoint;
use model::ExitCode;

/// The options of `systole events`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Print JSON objects, beginning with the last events; a pipe gets only new ones by default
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
    let endpoint = Endpoint::from_environment("events");
    let host = Host { paths: client::hosts::paths(), endpoint, ..Host::new("events") };
    let session = Session::new(Source::Cluster, host);
    let followed = session.host().endpoint.connect().and_then(|mut live| {
        if is_text || options.json {
            // Print past events if they can be read. Only privileged users may read them, because
            // ACLs do not filter them.
            for entry in session.recent_history(PAST_EVENT_COUNT).unwrap_or_default() {
                print_line(&format_entry(entry, is_text));
            }
        }
        live.watch(|line| {
            let text = Entry::parse(line.to_owned()).map(|entry| format_entry(entry, is_text));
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

fn format_entry(mut entry: Entry, is_text: bool) -> String {
    if is_text {
        entry.shorten();
        return entry.to_string();
    }
    serde_json::to_string(&entry).unwrap_or_default()
}

#[allow(clippy::print_stderr, reason = "the command line's own voice")]
fn complain(text: &str, code: ExitCode) -> ExitCode {
    eprintln!("{text}");
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_a_sentence_with_its_time() {
        let entry = Entry::parse(r#"{"kind":"lost","text":"ser1 is lost","time":0}"#.to_owned());
        let text = format_entry(entry.unwrap(), true);
        assert!(text.ends_with("  ser1 is lost") && text.starts_with("19"), "{text}");
        assert_eq!(Entry::parse("{}".to_owned()), None);
    }
}
