//! Runs alert agents as the cluster user. Calls for the same recipient run in order.

use std::collections::BTreeMap;

use exec::fence_agent::Parameters;
use exec::{Limits, Program};
use jiff::{Timestamp, ZonedDateTime};
use tokio::sync::mpsc;

use crate::core::Input;
use crate::core::alerts::{AlertCall, BUILTIN_ALERT_PREFIX};

/// The maximum number of alert agent calls queued per recipient. Further calls are dropped with a
/// warning.
const WAITING_MAX: usize = 256;

/// The users to run agents as, in order of preference.
const USERS: [&str; 2] = ["hacluster", "nobody"];

/// The queues of alert agent calls, one per recipient.
#[derive(Debug)]
pub(super) struct Alerts {
    /// The sequence number of this node's last alert event. Recipients can order alerts by it.
    sequence: u64,
    recipients: BTreeMap<String, mpsc::Sender<AlertCall>>,
    result_sender: mpsc::UnboundedSender<Input>,
    results: mpsc::UnboundedReceiver<Input>,
}

impl Alerts {
    pub(super) fn new() -> Self {
        let (result_sender, results) = mpsc::unbounded_channel();
        Self { sequence: 0, recipients: BTreeMap::new(), result_sender, results }
    }

    /// Queues the agent calls for one event.
    pub(super) fn dispatch(&mut self, calls: Vec<AlertCall>) {
        if calls.is_empty() {
            return;
        }
        self.sequence += 1;
        let now = Timestamp::now().to_zoned_datetime(status::clock::zone().clone());
        for mut call in calls {
            let mut set = |name: &str, value: String| {
                call.environment.insert(format!("CRM_alert_{name}"), value);
            };
            set("version", env!("CARGO_PKG_VERSION").to_owned());
            set("node_sequence", self.sequence.to_string());
            set("timestamp_epoch", now.timestamp().as_second().to_string());
            set("timestamp_usec", format_time(&now, "%06N"));
            let timestamp = format_time(&now, &call.time_format);
            call.environment.insert("CRM_alert_timestamp".to_owned(), timestamp);
            let id = call.id.clone();
            let serve = || serve_recipient(self.result_sender.clone());
            let recipient = self.recipients.entry(id.clone()).or_insert_with(serve);
            if recipient.try_send(call).is_err() {
                tracing::warn!("the alert {id} is too slow, so an event was not sent to it");
            }
        }
    }

    /// Waits until an alert agent fails, or succeeds for the first time after a failure.
    pub(super) async fn next(&mut self) -> Option<Input> {
        self.results.recv().await
    }
}

/// Formats a time like `date`, including `%N` with a width such as `%06N`.
fn format_time(now: &ZonedDateTime, format: &str) -> String {
    let nanoseconds = format!("{:09}", now.timestamp().subsec_nanosecond());
    let mut rest = format;
    let mut plain = String::new();
    while let Some(at) = rest.find('%') {
        let (before, letter) = rest.split_at(at);
        plain.push_str(before);
        let digits: String = letter.chars().skip(1).take_while(char::is_ascii_digit).collect();
        let end = 1 + digits.len();
        let width = digits.parse().unwrap_or(9_usize).clamp(1, 9);
        if letter[end..].starts_with('N') {
            plain.push_str(&nanoseconds[..width]);
            rest = &letter[end + 1..];
        } else {
            // Copy the `%` together with the next character, which may itself be a `%`.
            let Some(next) = letter.chars().nth(1).map(|letter| 1 + letter.len_utf8()) else {
                plain.push_str("%%");
                rest = "";
                break;
            };
            plain.push_str(&letter[..next]);
            rest = &letter[next..];
        }
    }
    plain.push_str(rest);
    jiff::fmt::strtime::format(&plain, now).unwrap_or(plain)
}

fn serve_recipient(results: mpsc::UnboundedSender<Input>) -> mpsc::Sender<AlertCall> {
    let (sender, mut calls) = mpsc::channel::<AlertCall>(WAITING_MAX);
    tokio::spawn(async move {
        let mut has_failed = false;
        while let Some(call) = calls.recv().await {
            let (id, path) = (call.id.clone(), call.path.clone());
            let result = run(call).await;
            if std::mem::replace(&mut has_failed, result.is_err()) || result.is_err() {
                // Sending fails only after the event loop has ended.
                let _sent = results.send(Input::AlertEnded { id, path, result });
            }
        }
    });
    sender
}

/// Runs an alert agent, and returns the reason if it fails.
async fn run(call: AlertCall) -> Result<(), String> {
    let program = exec::own_program()
        .map_err(|error| format!("cannot find the path of the systole executable: {error}"))?;
    let mut environment = exec::agent_environment();
    let mut scrubber = model::secret::Scrubber::default();
    call.environment.iter().for_each(|(name, value)| scrubber.learn(name, value, false));
    environment.extend(call.environment);
    let mut arguments = vec!["as-user".to_owned(), USERS.join(",")];
    match call.path.strip_prefix(BUILTIN_ALERT_PREFIX) {
        Some(kind) => {
            // Run a built-in agent through `/proc/self/exe`, which works even if the user has no
            // access to the program's directory.
            arguments.push("/proc/self/exe".to_owned());
            arguments.extend(["agent", "alert", kind].map(str::to_owned));
        }
        None => arguments.push(call.path.clone()),
    }
    let program = Program {
        path: program,
        arguments,
        environment: environment.into_iter().collect(),
        stdin: Vec::new(),
    };
    let limits = Limits::within(std::time::Duration::from_millis(call.timeout_ms));
    let finished = exec::run(&program, &limits, std::future::pending()).await;
    if finished.ending.code() == Some(0) {
        return Ok(());
    }
    Err(exec::fence_agent::failure(&finished.scrubbed(&scrubber), &Parameters::default()))
}

#[cfg(test)]
mod tests {
    use super::format_time;

    #[test]
    fn times_are_formatted_with_the_specifiers_of_date() {
        let at: jiff::Timestamp = "2026-01-02T03:04:05.123456789Z".parse().unwrap();
        let at = at.to_zoned_datetime(jiff::tz::TimeZone::UTC);
        for (format, text) in [
            ("%H:%M:%S.%06N", "03:04:05.123456"),
            ("%Y-%m-%d %N", "2026-01-02 123456789"),
            ("100%% %3N", "100% 123"),
            ("%H%", "03%"),
        ] {
            assert_eq!(format_time(&at, format), text, "{format}");
        }
        let early: jiff::Timestamp = "2026-01-02T03:04:05.000042Z".parse().unwrap();
        assert_eq!(
            format_time(&early.to_zoned_datetime(jiff::tz::TimeZone::UTC), "%06N"),
            "000042"
        );
    }
}
