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
    let name = CString::new(user.name.clone()).unwrap_or_default();
    let changed =
        initgroups(&name, user.gid).and_then(|()| setgid(user.gid)).and_then(|()| setuid(user.uid));
    if let Err(error) = changed {
        return refuse(&format!("cannot become {}: {error}", user.name));
    }
    let error = Command::new(program).args(rest).exec();
    refuse(&format!("{} cannot be run by {}: {error}", program.to_string_lossy(), user.name))
}

#[allow(clippy::print_stderr, reason = "whoever started it reads this")]
fn refuse(text: &str) -> ExitCode {
    eprintln!("{text}");
    ExitCode::FAILURE
}
