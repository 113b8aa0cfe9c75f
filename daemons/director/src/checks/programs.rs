//! Runs user-defined commands, either as health checks or as hooks that fire when a virtual server
//! gains or loses its minimum of healthy servers.

use std::process::{Output, Stdio};

use nix::unistd::{self, User};
use regex::bytes::Regex;
use tokio::process::Command;

use super::result::check_expected;
use crate::core::{CheckOutcome, Probe, Program};
use crate::nftables::path;

/// A guard that kills a command's process group when dropped.
struct ProcessGroupGuard(Option<u32>);

impl Drop for ProcessGroupGuard {
    fn drop(&mut self) {
        let group = self.0.and_then(|id| i32::try_from(id).ok());
        if let Some(group) = group {
            // The error is ignored because the group may have exited already.
            let _ended = nix::sys::signal::killpg(
                nix::unistd::Pid::from_raw(group),
                nix::sys::signal::Signal::SIGKILL,
            );
        }
    }
}

/// Builds the command for a program. `words` holds the executable and its arguments.
fn command(program: &Program, words: &[String]) -> Result<Command, String> {
    let (file, arguments) = words.split_first().ok_or("no program is configured")?;
    let mut command = Command::new(file);
    command.args(arguments).env("PATH", path()).process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    if let Some(names) = &program.user {
        let user = names.split(',').find_map(|name| User::from_name(name).ok().flatten());
        let user = user.ok_or_else(|| format!("user {names} does not exist"))?;
        command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
    }
    if let Some(name) = &program.group {
        let group = unistd::Group::from_name(name).ok().flatten();
        command.gid(group.ok_or_else(|| format!("group {name} does not exist"))?.gid.as_raw());
    }
    Ok(command)
}

/// Runs a program and waits for it to exit.
pub(crate) async fn run(program: &Program) -> Result<Output, String> {
    let failed = |error: std::io::Error| format!("cannot run `{}`: {error}", program.name());
    let child = match command(program, &program.words)?.spawn() {
        // A script without a `#!` line is run by the shell.
        Err(error) if error.raw_os_error() == Some(nix::libc::ENOEXEC) => {
            command(program, &[&["/bin/sh".to_owned()], &program.words[..]].concat())?.spawn()
        }
        spawned => spawned,
    };
    let child = child.map_err(failed)?;
    let mut group = ProcessGroupGuard(child.id());
    let output = child.wait_with_output().await.map_err(failed)?;
    // Disarm the guard that kills the process group. The process has exited, and its ID may be
    // reused.
    group.0 = None;
    Ok(output)
}

/// Runs a command check, with `%h` and `%p` replaced by the server's address and port. With dynamic
/// weights, an exit status `n` of 2 or more sets the weight to `n - 2`.
pub(super) async fn check(
    program: &Program,
    probe: &Probe,
    expect: Option<&Regex>,
) -> CheckOutcome {
    let output = run(&program.for_server(probe.ip, probe.port)).await?;
    let weight = output.status.code().and_then(|code| u32::try_from(code).ok()?.checked_sub(2));
    let weight = weight.filter(|_| probe.is_dynamic);
    if output.status.success() || weight.is_some() {
        return check_expected(&output.stdout, expect).map(|()| weight);
    }
    let text = [output.stderr, output.stdout].concat();
    let text = String::from_utf8_lossy(&text);
    let reason = text.lines().next().map(|line| format!(" (output: {line})")).unwrap_or_default();
    Err(format!("the check failed with {}{reason}", output.status))
}
