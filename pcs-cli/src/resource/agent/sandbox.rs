//! A sandbox of Linux namespaces, in which an agent is tested without affecting this host.

use std::io::{self, BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};

use super::trial::{Job, Step};

/// The hidden subcommand that runs an agent test inside the sandbox.
pub(super) const INSIDE: &str = "inside";

/// The script that sets up the sandbox from inside.
const SCRIPT: &str = include_str!("own_host.sh");

/// Tests an agent in a new sandbox, and calls `on_step` after each step.
///
/// # Errors
/// Returns an error if the sandbox cannot be created or exits before the test ends.
pub(super) fn test_agent(job: &Job, mut on_step: impl FnMut(Step)) -> Result<(), String> {
    if !nix::unistd::geteuid().is_root() {
        return Err("testing an agent in a sandbox requires root; run this with sudo".to_owned());
    }
    let ourselves = std::env::current_exe().map_err(|error| error.to_string())?;
    let request = serde_json::to_string(job).map_err(|error| error.to_string())?;
    let mut command = Command::new("unshare");
    command
        .args(["--net", "--mount", "--pid", "--uts", "--ipc", "--fork", "--kill-child"])
        .args(["--mount-proc", "sh", "-c", SCRIPT, "own-host"])
        .arg(ourselves)
        .args(["pcs", "resource", "agent", INSIDE])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let cannot = |error: io::Error| {
        format!(
            "unable to create a sandbox for the agent: {error}; 'unshare' and 'ip' are in \
             util-linux and iproute2"
        )
    };
    let mut host = command.spawn().map_err(cannot)?;
    if let Some(mut stdin) = host.stdin.take() {
        // Ignore a write error. It means that the sandbox did not start, which the check of its
        // exit status below reports.
        let _unread = stdin.write_all(request.as_bytes());
    }
    let mut steps = 0;
    let mut broken = None;
    for line in host.stdout.take().into_iter().flat_map(|out| BufReader::new(out).lines()) {
        let line = line.map_err(cannot);
        let read = |line: String| {
            serde_json::from_str(&line)
                .map_err(|error| format!("invalid output from the sandbox ({error}): {line}"))
        };
        match line.and_then(read) {
            Ok(step) => on_step(step),
            Err(error) => {
                broken = Some(error);
                break;
            }
        }
        steps += 1;
    }
    let status = host.wait().map_err(cannot)?;
    if let Some(error) = broken {
        return Err(error);
    }
    if steps == 0 || !status.success() {
        return Err(format!("the sandbox exited before the test had finished ({status})"));
    }
    Ok(())
}
