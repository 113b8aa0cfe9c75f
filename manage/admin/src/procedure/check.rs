//! Runs a user's command again and again, to see a service as its clients do.
//!
//! The runs overlap, because one that hangs in an outage would hide the end of that outage. An
//! outage is the time between two successes, less the usual interval.

use std::io::{self, Read as _, Seek as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use status::procedure::CheckResult;

use super::ProcedureError;

/// The shortest interval between two starts.
const INTERVAL_MIN: Duration = Duration::from_millis(20);

/// The interval at which the running commands are examined.
const TICK: Duration = Duration::from_millis(2);

/// The time limit of the first run, and the smallest one of the later runs.
const FIRST_TIMEOUT: Duration = Duration::from_secs(30);
const TIMEOUT_MIN: Duration = Duration::from_secs(1);

/// The time in which the command must succeed again after a step.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(15);

/// The number of characters of a failed command's output that are reported.
const OUTPUT_MAX: usize = 200;

/// A thread that runs the command. It ends, with all runs, when this value is dropped.
#[derive(Debug)]
pub struct Checker {
    requests: Option<Sender<Sender<CheckResult>>>,
    thread: Option<JoinHandle<()>>,
}

impl Checker {
    /// Runs `command` once in a shell, and then repeats it in the background.
    ///
    /// # Errors
    /// Fails if the first run does.
    pub fn start(command: &str) -> Result<Self, ProcedureError> {
        let mut first =
            Probe::start(command).map_err(|error| ProcedureError::CheckFails(error.to_string()))?;
        let outcome = loop {
            match first.poll(FIRST_TIMEOUT) {
                Some(outcome) => break outcome,
                None => super::pause(TICK),
            }
        };
        outcome.map_err(ProcedureError::CheckFails)?;
        let (command, usual) = (command.to_owned(), first.begin.elapsed());
        let (requests, inbox) = mpsc::channel();
        let thread = std::thread::spawn(move || repeat(&command, usual, &inbox));
        Ok(Self { requests: Some(requests), thread: Some(thread) })
    }

    /// Waits for a success that begins after this call, and returns the observations since the last
    /// call.
    pub fn take_result(&self) -> Option<CheckResult> {
        let (reply, result) = mpsc::channel();
        self.requests.as_ref()?.send(reply).ok()?;
        result.recv().ok()
    }
}

impl Drop for Checker {
    fn drop(&mut self) {
        self.requests = None;
        drop(self.thread.take().map(JoinHandle::join));
    }
}

/// The times of the successes and failures, reduced to the longest outage.
#[derive(Debug)]
struct Tally {
    interval: Duration,
    last_success: Instant,
    /// The last failure since `last_success`.
    failure: Option<String>,
    longest: Duration,
}

impl Tally {
    /// Notes a success. A short gap without a failure is only the jitter of a busy host.
    fn succeed(&mut self, now: Instant) {
        let gap = now.saturating_duration_since(self.last_success).saturating_sub(self.interval);
        if self.failure.take().is_some() || gap > 5 * self.interval {
            self.longest = self.longest.max(gap);
        }
        self.last_success = now;
    }

    fn take(&mut self, now: Instant, has_recovered: bool) -> CheckResult {
        let open = if has_recovered {
            Duration::ZERO
        } else {
            now.saturating_duration_since(self.last_success)
        };
        let outage_ms =
            std::mem::take(&mut self.longest).max(open).as_millis().try_into().unwrap_or(u64::MAX);
        let failure = (!has_recovered)
            .then(|| self.failure.clone().unwrap_or_else(|| "it does not end".to_owned()));
        CheckResult { outage_ms, failure }
    }
}

fn repeat(command: &str, usual: Duration, requests: &Receiver<Sender<CheckResult>>) {
    let (interval, timeout) = (INTERVAL_MIN.max(usual / 2), TIMEOUT_MIN.max(10 * usual));
    let mut tally =
        Tally { interval, last_success: Instant::now(), failure: None, longest: Duration::ZERO };
    let (mut probes, mut next_start) = (Vec::<Probe>::new(), Instant::now());
    let mut request: Option<(Instant, Sender<CheckResult>)> = None;
    loop {
        match requests.recv_timeout(TICK) {
            Ok(reply) => request = Some((Instant::now(), reply)),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => return,
        }
        let now = Instant::now();
        if now >= next_start {
            next_start = now + interval;
            match Probe::start(command) {
                Ok(probe) => probes.push(probe),
                Err(error) => tally.failure = Some(error.to_string()),
            }
        }
        let mut has_recovered = false;
        probes.retain_mut(|probe| {
            match probe.poll(timeout) {
                None => return true,
                Some(Ok(())) => {
                    tally.succeed(now);
                    has_recovered |=
                        request.as_ref().is_some_and(|(since, _)| probe.begin >= *since);
                }
                // A run that has hung since an earlier outage says nothing about the present.
                Some(Err(_)) if probe.begin + usual + interval < tally.last_success => {}
                Some(Err(reason)) => tally.failure = Some(reason),
            }
            false
        });
        let is_due = |(since, _): &mut (Instant, _)| {
            has_recovered || now >= *since + RECOVERY_TIMEOUT.max(timeout)
        };
        if let Some((_, reply)) = request.take_if(is_due) {
            drop(reply.send(tally.take(now, has_recovered)));
        }
    }
}

/// One run of the command. Dropping it kills its process group.
#[derive(Debug)]
struct Probe {
    child: Child,
    begin: Instant,
    output: std::fs::File,
}

impl Probe {
    fn start(command: &str) -> io::Result<Self> {
        let (output, begin) = (tempfile::tempfile()?, Instant::now());
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", command]).process_group(0).stdin(Stdio::null()).stdout(Stdio::null());
        Ok(Self { child: shell.stderr(output.try_clone()?).spawn()?, begin, output })
    }

    /// Returns the result if the command has ended, or has exceeded `timeout`.
    fn poll(&mut self, timeout: Duration) -> Option<Result<(), String>> {
        let end = match self.child.try_wait() {
            Ok(Some(status)) if status.success() => return Some(Ok(())),
            Ok(Some(status)) => status
                .code()
                .map_or_else(|| status.to_string(), |code| format!("exit status {code}")),
            Ok(None) if self.begin.elapsed() < timeout => return None,
            Ok(None) => format!("no result within {} s", timeout.as_secs()),
            Err(error) => error.to_string(),
        };
        let mut bytes = Vec::new();
        // The exit status is reason enough if the output cannot be read.
        drop(
            self.output
                .rewind()
                .and_then(|()| (&self.output).take(1 << 16).read_to_end(&mut bytes)),
        );
        let text = String::from_utf8_lossy(&bytes);
        let line = text.lines().rfind(|line| !line.trim().is_empty()).unwrap_or_default();
        let line: String = line.chars().filter(|c| !c.is_control()).take(OUTPUT_MAX).collect();
        Some(Err(if line.is_empty() {
            end
        } else {
            format!("{end} ({})", model::secret::mask_text(&line))
        }))
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        if let (Ok(None), Ok(id)) = (self.child.try_wait(), self.child.id().try_into()) {
            let _ended = killpg(Pid::from_raw(id), Signal::SIGKILL);
            drop(self.child.wait());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outage_lasts_from_success_to_success_less_one_interval() {
        let (begin, ms) = (Instant::now(), Duration::from_millis);
        let mut tally =
            Tally { interval: ms(20), last_success: begin, failure: None, longest: Duration::ZERO };
        tally.succeed(begin + ms(70));
        assert_eq!(tally.take(begin + ms(70), true), CheckResult { outage_ms: 0, failure: None });
        tally.failure = Some("refused".to_owned());
        tally.succeed(begin + ms(140));
        assert_eq!(tally.take(begin + ms(140), true).outage_ms, 50);
        tally.succeed(begin + ms(900));
        assert_eq!(tally.take(begin + ms(900), true).outage_ms, 740, "all runs have hung");
        tally.failure = Some("refused".to_owned());
        let failure = Some("refused".to_owned());
        assert_eq!(tally.take(begin + ms(1_900), false), CheckResult { outage_ms: 1_000, failure });
    }

    #[test]
    fn a_command_that_fails_at_first_is_refused_with_its_last_error() {
        let error = Checker::start("echo first >&2; echo no route >&2; exit 7").unwrap_err();
        assert!(error.to_string().ends_with("exit status 7 (no route)"), "{error}");
        assert_eq!(Checker::start("true").unwrap().take_result().unwrap().failure, None);
    }
}
