//! The runner, a small process that runs one agent and enforces its timeout even if the executor
//! crashes.
//!
//! It reads a request from a directory, runs it once and writes the result there. It does not use
//! tokio. `systole op-runner DIRECTORY` starts one runner. Without a directory, the command forks
//! runners for the executor.

use std::io;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use exec::Limits;

use crate::forker;
use crate::state_files::{OperationDir, Runner, monotonic_ms};

/// Runs the request in `directory`. If `directory` is `None`, forks runners on request from the
/// executor.
pub fn main(directory: Option<PathBuf>) -> ExitCode {
    exec::daemon::reset_signals();
    match directory {
        None => forker::serve(),
        Some(directory) => run_request(directory),
    }
}

/// Runs the operation described in `directory` and writes its result there.
pub(crate) fn run_request(directory: PathBuf) -> ExitCode {
    match run(&OperationDir::at(directory)) {
        Ok(()) => ExitCode::SUCCESS,
        // The output of this process is discarded. The executor detects the failure by the missing
        // result.
        Err(_) => ExitCode::FAILURE,
    }
}

fn run(call: &OperationDir) -> io::Result<()> {
    if !call.claim(Runner::own())? {
        return Ok(());
    }
    let Some(request) = call.request()? else { return Ok(()) };
    let waited_ms = monotonic_ms().saturating_sub(request.began_ms);
    let left_ms = request.operation.timeout_ms.saturating_sub(waited_ms).max(1);
    let limits = Limits::within(Duration::from_millis(left_ms));
    let finished = exec::supervise::run_blocking(&request.program, &limits, |pid| {
        // The agent's PID is needed only if this runner dies, so a write error is ignored.
        let _known = call.record_agent_pid(pid);
    });
    // If `/run` is full, drop the output and save at least the exit status.
    call.finish(&finished).or_else(|_| call.finish(&finished.without_output()))
}
