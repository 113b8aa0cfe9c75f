//! The `ClusterMon` agent, which runs `crm_mon` in the background. `crm_mon` writes the cluster
//! status to an HTML file and can run a program on events.

use std::fs;

use model::OcfCode;
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::call::{Call, Failure, fail, sleep, with_context};

/// Runs an action of `ocf:pacemaker:ClusterMon`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    let file = |parameter: &str, ending: &str| match call.parameter(parameter) {
        Some(file) => file.to_owned(),
        None => format!("/tmp/ClusterMon_{}.{ending}", call.instance()),
    };
    let pid_file = file("pidfile", "pid");
    match call.action.as_str() {
        "start" if running_pid(&pid_file).is_some() => Ok(OcfCode::Ok),
        "start" => start(call, &pid_file, &file("htmlfile", "html")),
        "stop" => {
            while let Some(pid) = running_pid(&pid_file) {
                // This loop needs no timeout, because the executor kills a stop that takes too
                // long.
                match kill(pid, Signal::SIGTERM) {
                    // The process has just exited.
                    Err(Errno::ESRCH) => break,
                    result => with_context(result, || "cannot stop crm_mon".to_owned())?,
                }
                sleep(std::time::Duration::from_millis(50));
            }
            let _gone = fs::remove_file(&pid_file);
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" => {
            Ok(if running_pid(&pid_file).is_some() { OcfCode::Ok } else { OcfCode::NotRunning })
        }
        "validate-all" => {
            refresh_seconds(call)?;
            user(call)?;
            Ok(OcfCode::Ok)
        }
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// Returns the PID in `pid_file` if it belongs to a running `crm_mon`.
fn running_pid(pid_file: &str) -> Option<Pid> {
    let pid: i32 = fs::read_to_string(pid_file).ok()?.trim().parse().ok().filter(|pid| *pid > 1)?;
    // Check the process's command line, because another program may have reused the PID after a
    // crash.
    let line = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    line.windows(7).any(|word| word == b"crm_mon").then(|| Pid::from_raw(pid))
}

/// Returns the refresh interval in seconds. An `update` value below 1000 means seconds, as in old
/// guides. Larger values mean milliseconds.
fn refresh_seconds(call: &Call) -> Result<u64, Failure> {
    let update = call.number("update", 15_000)?;
    Ok(if update < 1000 { update.max(1) } else { update / 1000 })
}

fn user(call: &Call) -> Result<&str, Failure> {
    let name = call.parameter("user").unwrap_or("root");
    match nix::unistd::User::from_name(name) {
        Ok(Some(_)) => Ok(name),
        _ => fail(OcfCode::NotConfigured, format!("parameter user={name}: there is no such user")),
    }
}

fn start(call: &Call, pid_file: &str, html_file: &str) -> Result<OcfCode, Failure> {
    let refresh_seconds = refresh_seconds(call)?.to_string();
    let options = call.parameter("extra_options").unwrap_or_default();
    let mut words = vec!["crm_mon", "-p", pid_file, "-d", "-i", &refresh_seconds];
    words.extend(options.split_whitespace());
    let output = format!("--output-to={html_file}");
    words.extend(["--output-as=html", &output]);
    let user = user(call)?;
    let began = if user == "root" {
        call.run_tool(words[0], &words[1..])
    } else {
        let words = [&["-u", user, "--"], words.as_slice()].concat();
        call.run_tool("runuser", &words)
    };
    if with_context(began, || "crm_mon cannot be run".to_owned())? {
        return Ok(OcfCode::Ok);
    }
    fail(OcfCode::UnknownError, "crm_mon exited during its start; see the log for its output")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::call::tests::call;

    #[test]
    fn small_numbers_are_seconds() {
        for (update, wanted) in [("", 15), ("10", 10), ("30000", 30), ("0", 1)] {
            assert_eq!(
                refresh_seconds(&call("ClusterMon", "start", &[("update", update)])),
                Ok(wanted)
            );
        }
    }

    #[test]
    fn a_pid_file_that_names_another_program_means_not_running() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(file.path(), std::process::id().to_string()).unwrap();
        let path = file.path().display().to_string();
        let monitor = call("ClusterMon", "monitor", &[("pidfile", &path)]);
        assert_eq!(act(&monitor), Ok(OcfCode::NotRunning));
    }
}
