//! Implements `systole as-user USER,USER PROGRAM`, which switches to another user and executes a
//! program.
//!
//! A daemon that did this itself would have to fork. For a large process, that takes 50 times as
//! long as spawning this helper.

use std::ffi::{CString, OsString};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode};

use nix::unistd::{User, initgroups, setgid, setuid};

/// Switches to the first of `users` that exists, and replaces this process with `command`.
pub fn main(users: &str, command: &[OsString]) -> ExitCode {
    let [program, rest @ ..] = command else {
        return refuse("usage: systole as-user USER[,USER...] PROGRAM [ARGUMENT...]");
    };
    let known = users.split(',').find_map(|name| User::from_name(name).ok().flatten());
    let Some(user) = known else { return refuse(&format!("there is no user {users}")) };
    if let Err(text) = switch_to(&user) {
        return refuse(&text);
    }
    let error = Command::new(program).args(rest).exec();
    refuse(&format!("{} cannot be run by {}: {error}", program.to_string_lossy(), user.name))
}

/// Switches this process to the user `name`, and calls `main`.
///
/// No program is executed after the switch, so the kernel does not let that user trace the process
/// or read its memory.
pub fn call(name: &str, main: fn() -> ExitCode) -> ExitCode {
    let user =
        User::from_name(name).ok().flatten().ok_or_else(|| format!("there is no user {name}"));
    user.and_then(|user| switch_to(&user)).map_or_else(|text| refuse(&text), |()| main())
}

/// Takes the uid, the gid and the supplementary groups of a user.
fn switch_to(user: &User) -> Result<(), String> {
    let name = CString::new(user.name.clone()).unwrap_or_default();
    initgroups(&name, user.gid)
        .and_then(|()| setgid(user.gid))
        .and_then(|()| setuid(user.uid))
        .map_err(|error| format!("cannot become {}: {error}", user.name))
}

#[allow(clippy::print_stderr, reason = "whoever started it reads this")]
fn refuse(text: &str) -> ExitCode {
    eprintln!("{text}");
    ExitCode::FAILURE
}
