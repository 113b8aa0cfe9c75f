//! The tiny runner: keeps one agent within its time, also when lrmd is away.
//!
//! It takes the request that it finds in a directory, runs it once, and leaves the result there. It uses no tokio.
//! `systole op-runner DIRECTORY` is one, `systole op-runner` forks them for the executor.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use exec::Limits;

use crate::forker;
use crate::kept::{Call, Runner, monotonic_ms};

/// Runs the request in the directory that is the only argument, or forks runners as the executor asks.
pub fn main(directory: Option<PathBuf>) -> ExitCode {
    exec::daemon::reset_signals();
    match directory {
        None => forker::serve(),
        Some(directory) => keep(directory),
    }
}

/// Runs the request in a directory.
pub(crate) fn keep(directory: PathBuf) -> ExitCode {
    match run(&Call::at(directory)) {
        Ok(()) => ExitCode::SUCCESS,
        // Nobody reads what this process prints; lrmd sees the status and a missing result.
        Err(_) => ExitCode::FAILURE,
    }
}

fn run(call: &Call) -> io::Result<()> {
    if !call.claim(Runner::own())? {
        return Ok(());
    }
    let Some(request) = call.request()? else { return Ok(()) };
    let waited_ms = monotonic_ms().saturating_sub(request.began_ms);
    let left_ms = request.operation.timeout_ms.saturating_sub(waited_ms).max(1);
    let limits = Limits::within(Duration::from_millis(left_ms));
    let finished = exec::keep::keep(&request.program, &limits, |pid| {
        // Known to a successor of lrmd only; a failure here costs nothing while this runner lives.
        let _known = call.agent_began(pid);
    });
    // With /run full the exit status is what matters.
    call.finish(&finished).or_else(|_| call.finish(&finished.without_output()))
}
