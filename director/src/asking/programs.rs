//! An administrator's command lines: as checks, and when the quorum of servers changes.

use std::process::{Output, Stdio};

use nix::unistd::{self, User};
use regex::bytes::Regex;
use tokio::process::Command;

use super::as_expected;
use crate::core::{Answer, Probe, Program};
use crate::nftables::path;

/// Kills all that a command has started when nobody waits for it any more.
struct Group(Option<u32>);

impl Drop for Group {
    fn drop(&mut self) {
        let group = self.0.and_then(|id| i32::try_from(id).ok());
        if let Some(group) = group {
            // one that has ended already is fine
            let _ended = nix::sys::signal::killpg(
                nix::unistd::Pid::from_raw(group),
                nix::sys::signal::Signal::SIGKILL,
            );
        }
    }
}

/// Prepares a program; `words` are its file and arguments.
fn command(program: &Program, words: &[String]) -> Result<Command, String> {
    let (file, arguments) = words.split_first().ok_or("there is no program")?;
    let mut command = Command::new(file);
    command.args(arguments).env("PATH", path()).process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    if let Some(names) = &program.user {
        let user = names.split(',').find_map(|name| User::from_name(name).ok().flatten());
        let user = user.ok_or_else(|| format!("there is no user {names}"))?;
        command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
    }
    if let Some(name) = &program.group {
        let group = unistd::Group::from_name(name).ok().flatten();
        command.gid(group.ok_or_else(|| format!("there is no group {name}"))?.gid.as_raw());
    }
    Ok(command)
}

/// Runs a program to its end.
pub(crate) async fn run(program: &Program) -> Result<Output, String> {
    let failed = |error: std::io::Error| format!("`{}` cannot be run: {error}", program.name());
    let child = match command(program, &program.words)?.spawn() {
        // A script without a `#!` line is one for the shell.
        Err(error) if error.raw_os_error() == Some(nix::libc::ENOEXEC) => {
            command(program, &[&["/bin/sh".to_owned()], &program.words[..]].concat())?.spawn()
        }
        spawned => spawned,
    };
    let child = child.map_err(failed)?;
    let mut group = Group(child.id());
    let output = child.wait_with_output().await.map_err(failed)?;
    // its number may be another's now
    group.0 = None;
    Ok(output)
}

/// Runs a check: `%h` and `%p` in its line are the server's address and port. An exit status from 2 on is a weight
/// plus 2, where that was asked for.
pub(super) async fn check(program: &Program, probe: &Probe, expect: Option<&Regex>) -> Answer {
    let output = run(&program.for_server(probe.ip, probe.port)).await?;
    let weight = output.status.code().and_then(|code| u32::try_from(code).ok()?.checked_sub(2));
    let weight = weight.filter(|_| probe.is_dynamic);
    if output.status.success() || weight.is_some() {
        return as_expected(&output.stdout, expect).map(|()| weight);
    }
    let said = [output.stderr, output.stdout].concat();
    let said = String::from_utf8_lossy(&said);
    let reason = said.lines().next().map(|line| format!(" and says: {line}")).unwrap_or_default();
    Err(format!("its check ends with {}{reason}", output.status))
}
