//! `iso8601`: displays and parses dates, durations and periods.

use std::fmt::Write as _;

use cib::Element;
use model::ExitCode;
use model::calendar::{Duration, Moment, Style, period};
use status::clock;

use super::answer::ToolOutput;
use super::frame::{self, Reply, with_text};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "iso8601";

const SPECS: [Spec; 15] = [
    (' ', "output-as", Takes::Value),
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('n', "now", Takes::Nothing),
    ('d', "date", Takes::Value),
    ('p', "period", Takes::Value),
    ('D', "duration", Takes::Value),
    ('E', "expected", Takes::Value),
    ('s', "seconds", Takes::Nothing),
    ('S', "epoch", Takes::Nothing),
    ('L', "local", Takes::Nothing),
    ('O', "ordinal", Takes::Nothing),
    ('W', "week", Takes::Nothing),
];

/// Runs `iso8601`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments, clock::local_now()).print()
}

/// The options that select a style. If several are given, the first of this list applies.
const STYLES: [(&str, Style); 4] = [
    ("seconds", Style::Seconds),
    ("epoch", Style::Epoch),
    ("week", Style::Week),
    ("ordinal", Style::Ordinal),
];

fn answer(arguments: &[String], now: Moment) -> ToolOutput {
    let options = match frame::options(TOOL, arguments, &SPECS, USAGE) {
        Ok(options) => options,
        Err(output) => return output,
    };
    let xml = match frame::wants_xml(&options) {
        Ok(xml) => xml,
        // Unlike most of Pacemaker's tools, this one has this status for an unknown format.
        Err(output) => return ToolOutput { code: Some(ExitCode::NoSuch), ..output },
    };
    let mut reply = Reply::default();
    match evaluate(&options, now, &mut reply) {
        Ok(result) => {
            let compared = result.as_deref().zip(options.value("expected"));
            if compared.is_some_and(|(result, expected)| result != expected) {
                reply.output.code = Some(ExitCode::Error);
            }
        }
        Err(error) => {
            reply.output.err = format!("{TOOL}: {error}\n");
            reply.output.code = Some(ExitCode::InvalidParam);
        }
    }
    reply.render(TOOL, arguments, xml)
}

/// Adds the results to `reply`, and returns the date to compare with `--expected`.
fn evaluate(options: &Options, now: Moment, reply: &mut Reply) -> Result<Option<String>, String> {
    let style = STYLES.iter().find(|(name, _)| options.has(name));
    let style = style.map_or(Style::Calendar, |(_, style)| *style);
    let display = |moment: Moment| moment.display(style, options.has("local"));
    let mut say = |label: &str, text: &str, element: Element| {
        let _infallible = writeln!(reply.output.out, "{label}: {text}");
        reply.parts.push(element);
    };
    let mut date = None;
    if let Some(text) = options.value("date").or(options.has("now").then_some("now")) {
        let (label, moment) = match text {
            "now" => ("Current date/time", Some(now)),
            _ => ("Date", Moment::parse(text, now)),
        };
        let moment = moment.ok_or_else(|| format!("Invalid date/time specified: {text}"))?;
        let shown = display(moment);
        say(label, &shown, with_text("date", &shown));
        date = Some(moment);
    }
    let mut end = None;
    if let Some(text) = options.value("duration") {
        let duration = Duration::parse_lenient(text)
            .ok_or_else(|| format!("Invalid duration specified: {text}"))?;
        let shown = duration.to_string();
        say("Duration", &shown, with_text("duration", &shown));
        end = date.map(|date| date.after(duration));
    }
    if let Some(text) = options.value("period") {
        let (first, last) =
            period(text, now).ok_or_else(|| format!("Invalid interval specified: {text}"))?;
        let (first, last) = (display(first), display(last));
        let element = Element::new("period")
            .with_child(with_text("start", &first))
            .with_child(with_text("end", &last));
        say("Period", &format!("{first} to {last}"), element);
    }
    if let Some(end) = end {
        // The end is always shown with the UTC offset of the start date.
        let shown = end.display(style, true);
        say("Duration ends at", &shown, with_text("duration_ends", &shown));
    }
    Ok(end.or(date).map(display))
}

const USAGE: &str = "\
Usage:
  iso8601 [OPTION...]

Display and parse ISO 8601 dates and times

Commands:
  -n, --now                   Display the current date/time
  -d, --date=DATE             Parse an ISO 8601 date/time (for example,
                              '2019-09-24 00:30:00 +01:00' or '2019-040')
  -p, --period=PERIOD         Parse an ISO 8601 period (interval) with start time (for example,
                              '2005-040/2005-043')
  -D, --duration=DURATION     Parse an ISO 8601 duration (for example, 'P1M' or 'P-2D')
  -E, --expected=TEXT         Exit with error status if result does not match this text

Output modifiers:
  -s, --seconds               Show result as seconds since 0000-001 00:00:00Z
  -S, --epoch                 Show result as seconds since EPOCH (1970-001 00:00:00Z)
  -L, --local                 Show result with the offset it was given with
  -O, --ordinal               Show result as an 'ordinal' date/time
  -W, --week                  Show result as a 'calendar week' date/time

Application Options:
      --output-as=FORMAT      text or xml
  -h, --help                  Show this text
  -$, --version               Display software version and exit
  -V, --verbose               Accepted
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::{Moment, answer};

    fn say(words: &[&str]) -> super::ToolOutput {
        let words: Vec<String> = words.iter().map(|w| (*w).to_owned()).collect();
        answer(&words, Moment { seconds: 1_795_229_108, offset: 0 })
    }

    #[test]
    fn dates_and_periods_print_as_the_established_tool_prints_them() {
        for (words, expected) in [
            (&["-n"][..], "Current date/time: 2026-11-21 02:45:08Z\n"),
            (&["-d", "2020-01-02T03:04:05Z", "-s"], "Date: 63713531045\n"),
            (&["-d", "2020-01-02", "-S"], "Date: 1577923200\n"),
            (&["-d", "2020-W01-3", "-O"], "Date: 2020-001 00:00:00Z\n"),
            (&["-d", "2020-002", "-W"], "Date: 2020-W01-4 00:00:00Z\n"),
            (&["-d", "2020-01-02 03:04:05 +02:00", "-L"], "Date: 2020-01-02 03:04:05 +02:00\n"),
            (&["-d", "2020-01-02 03:04:05 +02:00"], "Date: 2020-01-02 01:04:05Z\n"),
            (
                &["-d", "2020-01-02 03:04:05 +02:00", "-D", "P1M"],
                "Date: 2020-01-02 01:04:05Z\nDuration:  1 month \nDuration ends at: 2020-02-02 03:04:05 +02:00\n",
            ),
            (
                &["-d", "2024-03-01", "-D", "P-2D"],
                "Date: 2024-03-01 00:00:00Z\nDuration: -2 days \nDuration ends at: 2024-02-28 00:00:00Z\n",
            ),
            (&["-D", "P1H30M"], "Duration: 30 months 3600 seconds (1 hour)\n"),
            (&["-D", "PT1D"], "Duration:  1 day \n"),
            (&["-D", "PT-90M"], "Duration: -5400 seconds (1 hour 30 minutes)\n"),
            (&["-d", "2020-002", "-W", "-O"], "Date: 2020-W01-4 00:00:00Z\n"),
            (&["-p", "P1M/2020-01-01"], "Period: 2019-12-01 00:00:00Z to 2020-01-01 00:00:00Z\n"),
            (
                &["-d", "2020-01-31", "-D", "P1M"],
                "Date: 2020-01-31 00:00:00Z\nDuration:  1 month \nDuration ends at: 2020-02-29 00:00:00Z\n",
            ),
        ] {
            assert_eq!(say(words).out, expected, "{words:?}");
        }
    }

    #[test]
    fn expectations_and_mistakes_show_in_the_exit_status() {
        let date = ["-d", "2020-01-02", "-E"];
        assert_eq!(say(&[&date[..], &["2020-01-02 00:00:00Z"]].concat()).code, None);
        assert_eq!(say(&[&date[..], &["2020-01-03"]].concat()).code, Some(ExitCode::Error));
        let end = ["-d", "2024-03-01 12:00:00 +02:00", "-D", "PT1H", "-E", "2024-03-01 11:00:00Z"];
        assert_eq!(say(&end).code, None);
        let xml = say(&[&end[..], &["--output-as=xml"]].concat()).out;
        assert!(xml.contains("<duration_ends>2024-03-01 13:00:00 +02:00</duration_ends>"), "{xml}");
        assert!(xml.contains("iso8601 -d '2024-03-01 12:00:00 +02:00' -D PT1H"), "{xml}");
        let bad = say(&["-d", "banana"]);
        assert_eq!(bad.code, Some(ExitCode::InvalidParam));
        assert_eq!(bad.err, "iso8601: Invalid date/time specified: banana\n");
    }
}
