//! Helpers shared by the lab's commands: printing, sleeping and entering a lab.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use crate::enter;
use crate::error::LabError;

/// Prints a result line to stdout.
#[allow(clippy::print_stdout, reason = "a demo and a benchmark speak")]
pub fn out(text: &str) {
    println!("{text}");
}

/// Prints a progress line to stderr.
#[allow(clippy::print_stderr, reason = "a demo and a benchmark speak")]
pub fn note(text: &str) {
    eprintln!("{text}");
}

/// Prints an error and returns a failure exit code.
pub fn report_error(text: &str) -> ExitCode {
    note(text);
    ExitCode::FAILURE
}

/// Blocks the current thread for the given time.
#[allow(clippy::disallowed_methods, reason = "the lab has no executor to block")]
pub fn pause(time: Duration) {
    std::thread::sleep(time);
}

/// Returns the arguments of this process, without the program name.
pub fn own_arguments() -> Vec<OsString> {
    std::env::args_os().skip(1).collect()
}

/// Runs `inside` in a lab, a new set of Linux namespaces for simulated hosts, by re-executing this
/// program there with `arguments`.
///
/// `inside` returns `true` on success. If `keep_failed` is set, the hosts' disks are kept after a
/// failure.
pub fn run_in_lab(
    arguments: &[OsString],
    keep_failed: bool,
    inside: impl FnOnce() -> Result<bool, LabError>,
) -> ExitCode {
    run_in_lab_with(arguments, keep_failed, |_| (), inside)
}

/// Like [`run_in_lab`], but also calls `outside` with the lab's directory, in the process that
/// waits for the lab.
pub(crate) fn run_in_lab_with(
    arguments: &[OsString],
    keep_failed: bool,
    outside: impl FnOnce(&Path),
    inside: impl FnOnce() -> Result<bool, LabError>,
) -> ExitCode {
    let exit_code = |is_good| if is_good { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    if enter::is_inside() {
        return inside().map_or_else(|error| report_error(&model::with_causes(&error)), exit_code);
    }
    if let Err(error) = enter::check() {
        return report_error(&error.to_string());
    }
    let run = |own: PathBuf| enter::run_inside_with(&own, arguments, keep_failed, outside);
    match std::env::current_exe().and_then(run) {
        Ok(status) => exit_code(status.success()),
        Err(error) => report_error(&format!("cannot create the lab: {error}")),
    }
}
