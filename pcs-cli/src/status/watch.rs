//! `--watch`: redraws the status whenever it changes, until the user interrupts it.

use std::io::Write as _;
use std::time::Duration;

use client::terminal;

use crate::context::{Cli, Context, Failure, fail};

/// The default polling interval. A cluster event triggers an earlier refresh.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(2);

/// The minimum time between refreshes, so that a busy cluster does not flood the terminal.
const MIN_INTERVAL: Duration = Duration::from_millis(200);

/// The maximum number of events shown below the status.
const EVENTS: usize = 5;

/// The escape sequence that moves the cursor to the top left corner.
const HOME: &str = "\u{1b}[H";
const END_OF_LINE: &str = "\u{1b}[K";
const END_OF_SCREEN: &str = "\u{1b}[J";

/// Returns the polling interval, or `None` without `--watch`.
pub(crate) fn interval(context: &Context) -> Cli<Option<Duration>> {
    if !context.has("--watch") {
        return Ok(None);
    }
    match context.arguments.value("--watch") {
        None => Ok(Some(DEFAULT_INTERVAL)),
        Some(text) => match pcs::options::seconds(text).filter(|seconds| *seconds > 0) {
            Some(seconds) => Ok(Some(Duration::from_secs(seconds))),
            None => fail(format!("'{text}' is not a valid number of seconds to wait")),
        },
    }
}

/// Calls `show` repeatedly and prints its output when it changes. Returns when stdout is closed.
pub(crate) fn run(
    context: &mut Context,
    interval: Duration,
    show: &mut dyn FnMut(&mut Context) -> Cli,
) -> Cli {
    let mut former = None;
    loop {
        let shown = show(context);
        if let Err(failure) = shown {
            // Show the error and keep polling, because the cluster may come back.
            context.stdout.clear();
            match failure {
                Failure::Text(text) => context.print(&format!("Error: {text}")),
                other => return Err(other),
            }
            context.session.disconnect();
        }
        let mut text = std::mem::take(&mut context.stdout);
        let terminal = terminal::size();
        if let Some(size) = terminal {
            text = screen(&text, &last_events(context), size);
        }
        if former.as_ref() != Some(&text) {
            context.stdout = if terminal.is_some() {
                let lines = text.replace('\n', &format!("{END_OF_LINE}\n"));
                format!("{HOME}{lines}{END_OF_LINE}{END_OF_SCREEN}")
            } else if former.is_some() {
                format!("\n{text}")
            } else {
                text.clone()
            };
            if !context.flush() {
                return Err(Failure::Exit(0));
            }
            former = Some(text);
        } else if terminal.is_none() && std::io::stdout().lock().flush().is_err() {
            return Err(Failure::Exit(0));
        }
        wait(context, interval);
    }
}

/// Returns the latest events of the running cluster. Returns none if the output is JSON.
fn last_events(context: &Context) -> Vec<String> {
    if !context.is_live() || context.arguments.value("--output-format") == Some("json") {
        return Vec::new();
    }
    // Ignore a read error. Only root can read the events, and the status is still useful without
    // them.
    let entries = context.session.recent_history(EVENTS).unwrap_or_default();
    entries.iter().map(ToString::to_string).collect()
}

/// Fits the status and the newest events on one screen. The events take at most a third of the
/// rows.
fn screen(state: &str, events: &[String], (columns, rows): (usize, usize)) -> String {
    let mut below = (0..events.len()).map(|older| {
        let lines: String = events[older..].iter().map(|line| format!("  {line}\n")).collect();
        terminal::wrap_text(&format!("Last Events:\n{lines}"), columns)
    });
    let height = |text: &str| text.lines().count() + 1;
    match below.find(|text| height(text) <= rows / 3) {
        Some(below) => {
            let above = terminal::fit(state, (columns, rows - height(&below)));
            format!("{above}\n\n{}", below.trim_end())
        }
        None => terminal::fit(state, (columns, rows)),
    }
}

fn wait(context: &mut Context, interval: Duration) {
    let least = MIN_INTERVAL.min(interval);
    sleep(least);
    let rest = interval.saturating_sub(least);
    let has_waited =
        context.is_live() && context.live().is_ok_and(|live| live.wait_for_event(rest).is_ok());
    if !has_waited {
        sleep(rest);
    }
}

/// Blocks the thread for `time`.
fn sleep(time: Duration) {
    let time = rustix::event::Timespec {
        tv_sec: i64::try_from(time.as_secs()).unwrap_or(i64::MAX),
        tv_nsec: time.subsec_nanos().into(),
    };
    // A signal only ends the sleep early, which is harmless.
    let _early = rustix::event::poll(&mut [], Some(&time));
}

#[cfg(test)]
mod tests {
    use super::screen;

    #[test]
    fn the_newest_events_stay_in_sight_below_a_long_state() {
        let state: String = (1..=40).map(|number| format!("line {number}\n")).collect();
        let events = ["first", "second", "third"].map(str::to_owned);
        let shown = screen(&state, &events, (80, 12));
        assert_eq!(shown.lines().count(), 12, "{shown}");
        assert!(shown.starts_with("line 1\n"), "{shown}");
        assert!(shown.ends_with("shows them\n\nLast Events:\n  second\n  third"), "{shown}");
        assert_eq!(screen("state\n", &events, (80, 5)), "state", "a low window has no room");
        assert_eq!(screen("state\n", &[], (80, 24)), "state");
    }
}
