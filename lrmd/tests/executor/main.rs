//! Integration tests of the executor process with real sockets, runners and agents.
//!
//! Tests need no privileges unless they declare so. When called with `lrmd`, `op-runner` or
//! `agent`, this test binary acts as `systole`.

#![allow(
    clippy::unwrap_used,
    clippy::panic,
    clippy::exit,
    reason = "a test program without the usual harness"
)]

mod address_stories;
mod fixtures;
mod runner_stories;
mod stories;
mod systemd;
mod unit_stories;

use std::ffi::OsString;
use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

fn main() -> ExitCode {
    let words: Vec<OsString> = std::env::args_os().skip(1).collect();
    match words.first().and_then(|word| word.to_str()) {
        Some("op-runner") => return lrmd::runner::main(words.get(1).map(Into::into)),
        Some("agent") => return agents::main(&words[1..], None),
        Some("lrmd") => return fixtures::lrmd_main(&words[1..]),
        _ => {}
    }
    let arguments = Arguments::from_args();
    let trials = stories::all()
        .into_iter()
        .chain(address_stories::all())
        .chain(runner_stories::all())
        .chain(unit_stories::all())
        .map(|story| match (story.lacks)() {
            Some(lack) if std::env::var_os("SYSTOLE_NO_SKIPS").is_some() => {
                Trial::test(story.name, move || {
                    Err(format!("nothing may be skipped here: {lack}").into())
                })
            }
            Some(lack) => {
                let name = format!("{} (skipped: {lack})", story.name);
                Trial::test(name, || Ok(())).with_ignored_flag(true)
            }
            None => Trial::test(story.name, move || {
                (story.tell)();
                Ok(())
            }),
        })
        .collect();
    libtest_mimic::run(&arguments, trials).exit_code()
}
