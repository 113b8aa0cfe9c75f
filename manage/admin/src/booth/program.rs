//! Runs booth's client. It can wait for a daemon without end, so each call has a timeout.

use std::time::Duration;

use exec::{Finished, Limits, Program, Termination};

/// The timeout of a call that only asks a question.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(4);

/// The exit status of `booth status` for a valid configuration whose daemon does not run.
pub(super) const NOT_RUNNING: i32 = 7;

/// The reason why a call of booth's client has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    #[error("'booth' is not installed on this host; install the booth package")]
    NotInstalled,
    #[error("booth did not respond within {} s", .0.as_secs())]
    Timeout(Duration),
    #[error("{message}")]
    Failed { code: Option<i32>, message: String },
}

/// The output of a successful call.
#[derive(Clone, Debug, Default)]
pub(super) struct Output {
    pub(super) stdout: String,
    /// The log lines, without their prefixes.
    pub(super) messages: Vec<String>,
}

pub(super) fn program(arguments: &[&str]) -> Program {
    Program {
        path: "booth".into(),
        arguments: arguments.iter().map(|word| (*word).to_owned()).collect(),
        environment: exec::agent_environment().into_iter().collect(),
        stdin: Vec::new(),
    }
}

pub(super) async fn run(program: Program, timeout: Duration) -> Result<Output, CallError> {
    let limits = Limits { grace: Duration::from_millis(200), ..Limits::within(timeout) };
    result(&exec::run(&program, &limits, std::future::pending()).await, timeout)
}

fn result(finished: &Finished, timeout: Duration) -> Result<Output, CallError> {
    let stdout = finished.stdout.text();
    let mut messages: Vec<String> = finished.stderr.text().lines().filter_map(message).collect();
    messages.retain(|text| !text.contains("waiting for the result"));
    let reason = match &finished.ending {
        Termination::Exited(0) => return Ok(Output { stdout, messages }),
        Termination::TimedOut | Termination::Stopped => return Err(CallError::Timeout(timeout)),
        Termination::NotStarted { errno, .. } if *errno == nix::libc::ENOENT => {
            return Err(CallError::NotInstalled);
        }
        Termination::NotStarted { reason, .. } => format!("unable to run 'booth': {reason}"),
        _ if !messages.is_empty() => messages.join("; "),
        _ if !stdout.trim().is_empty() => stdout.trim().to_owned(),
        Termination::Exited(code) => format!("booth exited with status {code}"),
        Termination::Signalled(signal) => format!("booth was terminated by signal {signal}"),
    };
    Err(CallError::Failed { code: finished.ending.code(), message: reason })
}

/// Removes the prefix from a line such as `Dec 27 09:17:06 n1 booth: [36]: ERROR: text`.
fn message(line: &str) -> Option<String> {
    let text = line.split_once("]: ").and_then(|(_, rest)| rest.split_once(": "));
    let text = text.map_or(line, |(_, text)| text).trim();
    (!text.is_empty()).then(|| text.replace(char::is_control, " "))
}

/// Returns `true` if the installed booth has the option `enable-authfile`. Such a build ignores the
/// key without the option, and all other builds refuse a configuration that has it.
pub(super) fn knows_enable_authfile() -> bool {
    let config = "enable-authfile = false\nsite = 127.0.0.1\nsite = 127.0.0.2\nsite = 127.0.0.3\n";
    // `booth status` reads the configuration and a lock file, and sends nothing.
    let status = Program { stdin: config.into(), ..program(&["status", "-c", "/dev/stdin"]) };
    let result = crate::hosts::run(run(status, QUERY_TIMEOUT));
    matches!(result, Ok(Err(CallError::Failed { code: Some(NOT_RUNNING), .. })))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str, timeout: Duration) -> Result<Output, CallError> {
        let program = Program { path: "/bin/sh".into(), ..program(&["-c", script]) };
        crate::hosts::run(run(program, timeout)).unwrap()
    }

    #[test]
    fn a_client_that_hangs_is_ended() {
        let timeout = Duration::from_millis(50);
        assert_eq!(shell("sleep 600", timeout).unwrap_err(), CallError::Timeout(timeout));
    }

    #[test]
    fn an_error_has_the_messages_without_their_prefixes() {
        let script = "echo 'Dec 27 09:17:22 n1 booth: [236]: ERROR: 10.9.0.3: failed' >&2; exit 1";
        let error = shell(script, Duration::from_secs(60)).unwrap_err();
        assert_eq!(error.to_string(), "10.9.0.3: failed");
    }
}
