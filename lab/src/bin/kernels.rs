//! `cargo run -p lab --bin kernels -- COMMAND`: hosts with kernels of their own.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use lab::enter;
use lab::kernels::{
    balancer, keepalived, make_system, missing, package, power, services, storage, watchdog,
};

const USAGE: &str = "\
Tries on hosts with kernels of their own what namespaces cannot show. Needs root.
Usage: cargo run -p lab --bin kernels -- COMMAND

  make DIRECTORY                      download a small Debian for the hosts (1 GB, some minutes)
  balancer DIRECTORY PACKAGE          a director with the kernel's own balancer, IPVS, and its real servers
  keepalived DIRECTORY PACKAGE        the cost of a request and the loss of a server, beside keepalived
  package DIRECTORY PACKAGE [NEXT]    a cluster by docs/install.md, an upgrade to NEXT, a loss of power, removal
  power DIRECTORY PACKAGE             a fence agent cuts the power of a host that is no longer heard
  services DIRECTORY PACKAGE [NAME]   NFS, iSCSI and systemd units: each recovers from a fault and a lost host
  storage DIRECTORY PACKAGE [TIMES]   a database on a replicated disk, whose host fails so many times (20)
  watchdog DIRECTORY PACKAGE          a watchdog resets the host of a daemon that hangs, and none at a restart or stop

DIRECTORY is the one that `make` was given; `packaging/deb` builds the PACKAGE.
";

fn main() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().skip(1).collect();
    match run(&arguments) {
        Ok(code) => code,
        Err(text) => {
            complain(&text);
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[OsString]) -> Result<ExitCode, String> {
    let command = arguments.first().map(|word| word.to_string_lossy()).unwrap_or_default();
    match (&*command, arguments.get(1..).unwrap_or_default()) {
        ("make", [system]) => make_system(Path::new(system)).map(|()| ExitCode::SUCCESS),
        (story, [system, file, more @ ..]) if is_story(story, more.len()) => {
            let whole = |path: &OsString| {
                let found = std::fs::canonicalize(path);
                found.map_err(|error| format!("{}: {error}", PathBuf::from(path).display()))
            };
            if let Some(text) = missing(Path::new(system)) {
                return Err(text);
            }
            let (system, file) = (whole(system)?, whole(file)?);
            if enter::is_inside() {
                let more = more.first().map(|word| word.to_string_lossy());
                let told = match (story, more.as_deref()) {
                    ("balancer", _) => balancer::tell(&system, &file),
                    ("keepalived", _) => keepalived::tell(&system, &file),
                    ("package", None) => package::tell(&system, &file, &file),
                    ("package", Some(next)) => package::tell(&system, &file, &whole(&next.into())?),
                    ("power", _) => power::tell(&system, &file),
                    ("services", name) => services::tell(&system, &file, name.unwrap_or_default()),
                    ("storage", None) => storage::tell(&system, &file, storage::FAILOVERS),
                    ("storage", Some(times)) => {
                        let times = times.parse().map_err(|_| format!("`{times}` is no number"))?;
                        storage::tell(&system, &file, times)
                    }
                    _ => watchdog::tell(&system, &file),
                };
                return told.map(|()| ExitCode::SUCCESS).map_err(|error| error.to_string());
            }
            enter::check().map_err(|error| error.to_string())?;
            let entered = std::env::current_exe()
                .and_then(|program| enter::run_inside(&program, arguments, true));
            let status = entered.map_err(|error| format!("cannot make the lab: {error}"))?;
            Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }
        _ => Err(USAGE.trim_end().to_owned()),
    }
}

/// Tells whether a word names a story that takes so many words after its package.
fn is_story(word: &str, more: usize) -> bool {
    match word {
        "balancer" | "keepalived" | "power" | "watchdog" => more == 0,
        "package" | "services" | "storage" => more <= 1,
        _ => false,
    }
}

#[allow(clippy::print_stderr, reason = "the command line's own voice")]
fn complain(text: &str) {
    eprintln!("{text}");
}
