//! The description, limits and result of a child process.

use std::path::PathBuf;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::capture::Captured;

/// A program to run, with its arguments, environment and input. No environment variables are
/// inherited.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Program {
    /// The file to execute.
    pub path: PathBuf,
    /// The arguments, excluding the program name.
    pub arguments: Vec<String>,
    /// The complete environment.
    pub environment: Vec<(String, String)>,
    /// The data to write to the program's stdin.
    pub stdin: Vec<u8>,
}

/// The time and output limits of a child process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The time after which the process group receives SIGTERM.
    pub timeout: Duration,
    /// The time between SIGTERM and SIGKILL.
    pub grace: Duration,
    /// The number of bytes kept from each output stream, half from the start and half from the end.
    pub output_max: usize,
}

impl Limits {
    /// Returns the timeout, capped at one year to avoid overflow in time arithmetic.
    pub(crate) fn bounded_timeout(&self) -> Duration {
        self.timeout.min(Duration::from_secs(365 * 86_400))
    }

    /// Returns the default limits with the given timeout: 2 s between SIGTERM and SIGKILL, and 64
    /// KiB per stream.
    pub fn within(timeout: Duration) -> Self {
        Self { timeout, grace: Duration::from_secs(2), output_max: 64 * 1024 }
    }
}

/// The way in which a child process terminated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Termination {
    /// The process exited with this status.
    Exited(i32),
    /// The process was terminated by this signal, which the caller did not send.
    Signalled(i32),
    /// The process was killed after its timeout.
    TimedOut,
    /// The process was killed at the caller's request.
    Stopped,
    /// The process could not be started.
    NotStarted {
        errno: i32,
        /// The system's description of `errno`.
        reason: String,
    },
}

impl Termination {
    /// Returns the exit status if the process exited normally.
    pub fn code(&self) -> Option<i32> {
        match self {
            Self::Exited(code) => Some(*code),
            Self::Signalled(_) | Self::TimedOut | Self::Stopped | Self::NotStarted { .. } => None,
        }
    }

    pub(crate) fn not_started(error: &std::io::Error) -> Self {
        Self::NotStarted { errno: error.raw_os_error().unwrap_or(0), reason: error.to_string() }
    }

    pub(crate) fn from_status(status: std::process::ExitStatus) -> Self {
        use std::os::unix::process::ExitStatusExt;
        match status.code() {
            Some(code) => Self::Exited(code),
            None => Self::Signalled(status.signal().unwrap_or(0)),
        }
    }
}

/// The result of running a child process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Finished {
    pub ending: Termination,
    pub stdout: Captured,
    pub stderr: Captured,
    /// The run time in milliseconds.
    pub elapsed_ms: u64,
}

impl Finished {
    pub(crate) fn not_started(error: &std::io::Error) -> Self {
        Self {
            ending: Termination::not_started(error),
            stdout: Captured::default(),
            stderr: Captured::default(),
            elapsed_ms: 0,
        }
    }

    /// Returns a copy without the captured output, to save space.
    #[must_use]
    pub fn without_output(&self) -> Self {
        Self {
            ending: self.ending.clone(),
            stdout: Captured::default(),
            stderr: Captured::default(),
            elapsed_ms: self.elapsed_ms,
        }
    }

    /// Returns a copy with secrets removed from the output.
    #[must_use]
    pub fn scrubbed(&self, scrubber: &model::secret::Scrubber) -> Self {
        let scrub = |captured: &Captured| {
            let (text, mut scrubbed) = (scrubber.scrub(&captured.text()), Captured::default());
            scrubbed.add(text.as_bytes(), 2 * text.len());
            scrubbed
        };
        Self {
            stdout: scrub(&self.stdout),
            stderr: scrub(&self.stderr),
            ending: self.ending.clone(),
            ..*self
        }
    }

    /// Returns the agent's exit reason, from the last `ocf-exit-reason:` line of its stderr.
    pub fn exit_reason(&self) -> Option<String> {
        exit_reason(&self.stderr.text())
    }

    /// Returns the last line of stdout and the last line of stderr, quoted and shortened for an
    /// exit reason. Returns `None` if the process wrote nothing.
    pub fn last_output(&self) -> Option<String> {
        const LINE_CHARS_MAX: usize = 160;
        let last_line = |captured: &Captured| {
            let text = captured.text().replace(EXIT_REASON_PREFIX, "");
            let line = text.split(['\n', '\r']).map(str::trim).rfind(|line| !line.is_empty())?;
            Some(format!("\"{}\"", printable(line, LINE_CHARS_MAX)))
        };
        match (last_line(&self.stdout), last_line(&self.stderr)) {
            (Some(stdout), Some(stderr)) => Some(format!("{stdout}, and on stderr {stderr}")),
            (stdout, stderr) => stdout.or(stderr),
        }
    }

    /// Returns the last lines of stdout and stderr, in this order, without the exit reason. They are
    /// limited in number and size, because they are stored on every node.
    pub fn last_lines(&self) -> Vec<String> {
        let text = format!("{}\n{}", self.stdout.text(), self.stderr.text());
        let all = text.rsplit(['\n', '\r']).map(str::trim_end);
        let mut room = LAST_LINES_BYTES_MAX;
        let mut lines: Vec<String> = all
            .filter(|line| !line.is_empty() && !line.contains(EXIT_REASON_PREFIX))
            .take(LAST_LINES_MAX)
            .map(|line| printable(line, LAST_LINE_CHARS_MAX))
            .take_while(|line| room.checked_sub(line.len()).inspect(|rest| room = *rest).is_some())
            .collect();
        lines.reverse();
        lines
    }
}

/// The limits of [`Finished::last_lines`].
const LAST_LINES_MAX: usize = 20;
const LAST_LINE_CHARS_MAX: usize = 300;
const LAST_LINES_BYTES_MAX: usize = 2048;

/// Returns the beginning of a line, with blanks for its control characters.
fn printable(line: &str, chars_max: usize) -> String {
    line.chars().map(|c| if c.is_control() { ' ' } else { c }).take(chars_max).collect()
}

/// The prefix of the stderr line in which an agent reports its exit reason.
pub const EXIT_REASON_PREFIX: &str = "ocf-exit-reason:";

/// The maximum length of an exit reason, in characters. Exit reasons are stored in the CIB.
const EXIT_REASON_MAX: usize = 512;

fn exit_reason(stderr: &str) -> Option<String> {
    let reason = stderr
        .lines()
        .filter_map(|line| line.split_once(EXIT_REASON_PREFIX).map(|(_, reason)| reason.trim()))
        .rfind(|reason| !reason.is_empty())?;
    Some(reason.chars().take(EXIT_REASON_MAX).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn finished(stdout: &str, stderr: &str) -> Finished {
        let [stdout, stderr] = [stdout, stderr].map(|text| {
            let mut captured = Captured::default();
            captured.add(text.as_bytes(), usize::MAX / 4);
            captured
        });
        Finished { ending: Termination::Exited(1), stdout, stderr, elapsed_ms: 0 }
    }

    #[test]
    fn the_last_lines_are_printable_and_limited() {
        let short = finished("starting", "\x1b[1mno disk\r\n\nocf-exit-reason:failed\n");
        assert_eq!(short.last_lines(), ["starting", " [1mno disk"]);
        let numbers: Vec<String> = (1..=100).map(|number: u8| number.to_string()).collect();
        assert_eq!(finished("", &numbers.join("\n")).last_lines(), numbers[80..]);
        let long = finished("", &format!("{}\n", "ü".repeat(1_000)).repeat(10)).last_lines();
        assert_eq!(long, vec!["ü".repeat(LAST_LINE_CHARS_MAX); 3]);
    }

    #[test]
    fn the_last_exit_reason_counts() {
        for (stderr, expected) in [
            ("", None),
            ("something else\n", None),
            ("ocf-exit-reason:\n", None),
            ("ocf-exit-reason:no such file\n", Some("no such file")),
            ("INFO: x\nocf-exit-reason: first\nocf-exit-reason:second \nbye\n", Some("second")),
        ] {
            assert_eq!(exit_reason(stderr).as_deref(), expected, "{stderr:?}");
        }
    }
}
