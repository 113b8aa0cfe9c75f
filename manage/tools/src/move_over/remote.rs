//! Runs `systole move-over check --local` on another node through ssh.

use std::fs::File;
use std::process::Command;

use corosync_conf::NodeEntry;

use super::finding::{Finding, Report};

/// A script that copies this program from stdin to a temporary file, runs `move-over check --local`
/// with it, and deletes the copy.
const SCRIPT: &str = "sh -c 'file=$(mktemp -p /var/tmp) && cat >$file && chmod 700 $file && $file move-over check --local --json; rm -f $file'";

/// Runs the pre-migration checks on another node and returns the problems found, or a warning if
/// the node could not be checked.
pub(super) fn findings(node: &NodeEntry) -> Vec<Finding> {
    let name = node.name.as_str();
    super::output::progress(&format!("Checking {name} ..."));
    run_remote_check(name).unwrap_or_else(|reason| {
        let text = format!(
            "its agents, units, key, lockspaces and its connection to the other nodes were not \
             checked ({reason})"
        );
        vec![Finding::warning(text, "run 'systole move-over check --local' there").on(name)]
    })
}

fn run_remote_check(name: &str) -> Result<Vec<Finding>, String> {
    let options = ["BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=10"]
        .map(|option| format!("-o{option}"));
    let output = File::open("/proc/self/exe")
        .and_then(|program| {
            Command::new("ssh")
                .args(options)
                .args(["-l", "root", "--", name, SCRIPT])
                .stdin(program)
                .output()
        })
        .map_err(|error| format!("ssh: {}", client::hosts::reason(&error)))?;
    // Search the output for the JSON report, because a login script may print other lines before
    // it.
    let printed = String::from_utf8_lossy(&output.stdout);
    let report = printed.lines().rev().find_map(|line| serde_json::from_str::<Report>(line).ok());
    report.map(|report| report.findings).ok_or_else(|| {
        let errors = String::from_utf8_lossy(&output.stderr);
        errors.lines().last().unwrap_or("ssh returned no report").trim().to_owned()
    })
}
