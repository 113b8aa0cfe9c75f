//! `corosync`: reports the version and checks `corosync.conf`. The daemon itself is `systole node`.

use std::path::{Path, PathBuf};

use model::ExitCode;

use super::answer::ToolOutput;
use super::frame;
use super::options::{Spec, Takes};

const TOOL: &str = "corosync";

const SPECS: [Spec; 5] = [
    ('c', "config", Takes::Value),
    ('f', "foreground", Takes::Nothing),
    ('t', "test", Takes::Nothing),
    ('v', "version", Takes::Nothing),
    ('h', "help", Takes::Nothing),
];

/// The output of `-v`. Programs parse its first line, whose number the packages also provide.
const VERSION: &str = concat!(
    "Corosync Cluster Engine, version '3.1.9'\nProvided by Systole ",
    env!("CARGO_PKG_VERSION"),
    "\n"
);

/// The exit status of corosync for a file that is unreadable or invalid.
const INVALID_FILE: i32 = 8;

const USAGE: &str = "\
usage: corosync -v | -t [-c FILE]

  -v    show the version
  -t    check /etc/corosync/corosync.conf, or FILE
  -h    show this help

The cluster is started with `pcs cluster start`.
";

/// Runs `corosync` and returns its exit status.
pub fn run(arguments: &[String]) -> i32 {
    let code = answer(arguments).unwrap_or_else(|answer| answer).print();
    if code == ExitCode::Config { INVALID_FILE } else { code.code() }
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::corosync_options(TOOL, arguments, &SPECS, USAGE)?;
    if options.has("version") {
        return Ok(ToolOutput::text(VERSION));
    }
    if options.has("test") {
        let given = options.value("config").map(PathBuf::from);
        return check(&given.unwrap_or_else(|| client::hosts::paths().corosync_conf()));
    }
    Err(ToolOutput::fail(
        ExitCode::Error,
        format!(
            "{TOOL}: the cluster is started with `pcs cluster start` or `systemctl start \
             corosync`; this command supports only the options -v and -t"
        ),
    ))
}

/// Validates a file as the node daemon does, and reports its errors or else its warnings.
fn check(path: &Path) -> Result<ToolOutput, ToolOutput> {
    let name = path.display().to_string();
    let bytes = std::fs::read(path).map_err(|error| {
        ToolOutput::fail(ExitCode::Config, format!("{TOOL}: cannot read {name}: {error}"))
    })?;
    let conf = corosync_conf::load(bytes, &name)
        .map_err(|error| ToolOutput::fail(ExitCode::Config, error))?;
    let mut output = ToolOutput::default();
    output.err.extend(conf.warnings.iter().map(|one| format!("warning: {}\n", one.in_file(&name))));
    Ok(output)
}
