//! The `script` agent, which runs a Heartbeat resource script with its arguments followed by
//! `start`, `stop` or `status`.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use model::OcfCode;

use crate::call::{Call, Failure, fail, note, with_context};
use crate::state::State;

/// The directories in which Heartbeat searches for scripts, in search order.
const FOLDERS: [&str; 3] = ["/etc/ha.d/resource.d", "/etc/init.d", "/etc/rc.d/init.d"];

/// Runs an action of `ocf:systole:script`.
pub(crate) fn act(call: &Call) -> Result<OcfCode, Failure> {
    // This file exists from a successful start until the script's `status` action first reports
    // "running". Some scripts never report that, because Heartbeat did not monitor resources.
    let unconfirmed = State::of(call, "state", "/run/systole-script", "");
    // This file exists while the service may be running. A start or a positive `status` creates it,
    // and a successful stop removes it.
    let started = unconfirmed.with_suffix(":started");
    let script = Script::find(call);
    match call.action.as_str() {
        "start" => {
            let script = script?;
            started.check()?;
            started.write("")?;
            if !script.is_running()? {
                script.run("start")?;
                if !script.is_running()? {
                    note(
                        "'status' prints neither 'running' nor 'OK'; until it does, no failure is noticed",
                    );
                    unconfirmed.write("")?;
                }
            }
            Ok(OcfCode::Ok)
        }
        action if script.is_err() && (action == "stop" || call.is_probe()) => match script {
            // The script is missing, but the service may still run. Do not return `NotInstalled`,
            // because the cluster treats that probe result as "stopped".
            Err(failure) if started.exists() || unconfirmed.exists() => fail(
                OcfCode::UnknownError,
                format!("the service may still run, but {}", failure.reason),
            ),
            // The script is missing and was never started, so the stop succeeds. The cluster also
            // stops a resource whose start failed.
            _ if action == "stop" => Ok(OcfCode::Ok),
            _ => Ok(OcfCode::NotRunning),
        },
        "stop" => {
            let script = script?;
            if let Err(failure) = script.run("stop") {
                // Ignore the failed stop if the service is known not to run, because many scripts
                // fail if it is already stopped.
                if unconfirmed.exists() || script.is_running()? {
                    return Err(failure);
                }
                note(&failure.reason);
            }
            unconfirmed.remove()?;
            started.remove()?;
            Ok(OcfCode::Ok)
        }
        "monitor" | "status" => {
            if script?.is_running()? {
                if !started.exists() {
                    started.write("")?;
                }
                unconfirmed.remove()?;
                return Ok(OcfCode::Ok);
            }
            Ok(if unconfirmed.exists() { OcfCode::Ok } else { OcfCode::NotRunning })
        }
        "validate-all" => script.map(|_| OcfCode::Ok),
        _ => Ok(OcfCode::UnimplementFeature),
    }
}

/// A script with its arguments.
#[derive(Debug)]
struct Script<'a> {
    path: PathBuf,
    arguments: &'a str,
}

impl<'a> Script<'a> {
    fn find(call: &'a Call) -> Result<Self, Failure> {
        let Some(name) = call.parameter("script") else {
            return fail(
                OcfCode::NotConfigured,
                "parameter script is empty; set it to the script's name or path",
            );
        };
        let is_program = |path: &PathBuf| {
            path.metadata()
                .is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0)
        };
        // If `name` is an absolute path, `join` ignores the directory.
        let Some(path) = FOLDERS.iter().map(|folder| Path::new(folder).join(name)).find(is_program)
        else {
            let folders = if name.starts_with('/') {
                String::new()
            } else {
                format!(" in {}", FOLDERS.join(", "))
            };
            return fail(
                OcfCode::NotInstalled,
                format!("there is no executable script {name}{folders}"),
            );
        };
        Ok(Self { path, arguments: call.parameter("arguments").unwrap_or_default() })
    }

    fn command(&self, action: &str) -> Command {
        // Use a shell so that scripts without a `#!` line work, as they did under Heartbeat.
        let mut command = Command::new("/bin/sh");
        command.args(["-c", r#"exec "$0" "$@""#]).arg(&self.path);
        command.args(self.arguments.split_whitespace()).arg(action).stdin(Stdio::null());
        command
    }

    fn run(&self, action: &str) -> Result<(), Failure> {
        let name = self.path.display();
        let status =
            with_context(self.command(action).status(), || format!("{name} cannot be run"))?;
        if status.success() {
            return Ok(());
        }
        fail(OcfCode::UnknownError, format!("{name} {action} ended with {status}"))
    }

    fn is_running(&self) -> Result<bool, Failure> {
        let output = self.command("status").stderr(Stdio::inherit()).output();
        let output = with_context(output, || format!("{} cannot be run", self.path.display()))?;
        Ok(reports_running(&String::from_utf8_lossy(&output.stdout)))
    }
}

/// Returns `true` if the output of `status` reports a running service. The script's exit status is
/// not used.
fn reports_running(output: &str) -> bool {
    let lower = output.to_lowercase();
    let is_denied = lower.contains("not running") || lower.contains("not ok");
    !is_denied && (lower.contains("running") || output.contains("OK"))
}

#[cfg(test)]
mod tests {
    use super::{OcfCode, act, reports_running};
    use crate::call::tests::call;

    #[test]
    fn the_status_output_determines_whether_the_service_runs() {
        for running in ["db is running", "Running (pid 7)", "[  OK  ]"] {
            assert!(reports_running(running), "{running}");
        }
        for stopped in ["", "stopped", "db is not running", "NOT running", "look"] {
            assert!(!reports_running(stopped), "{stopped}");
        }
    }

    #[test]
    fn a_service_whose_script_disappears_does_not_count_as_stopped() {
        for first in ["start", "monitor"] {
            let folder = tempfile::tempdir().unwrap();
            let path = |name: &str| folder.path().join(name).display().to_string();
            let (script, text, state) = (path("sh"), path("text"), path("state"));
            std::fs::write(&text, "echo running").unwrap();
            let parameters = [("script", &*script), ("arguments", &text), ("state", &state)];
            for (exists, action, code) in [
                (false, "start", Err(OcfCode::NotInstalled)),
                (false, "stop", Ok(OcfCode::Ok)),
                (true, first, Ok(OcfCode::Ok)),
                (false, "stop", Err(OcfCode::UnknownError)),
                (false, "monitor", Err(OcfCode::UnknownError)),
                (true, "stop", Ok(OcfCode::Ok)),
                (false, "stop", Ok(OcfCode::Ok)),
                (false, "monitor", Ok(OcfCode::NotRunning)),
            ] {
                std::os::unix::fs::symlink(if exists { "/bin/sh" } else { "missing" }, &script)
                    .unwrap();
                let result = act(&call("script", action, &parameters));
                assert_eq!(result.map_err(|failure| failure.code), code, "{action} after {first}");
                std::fs::remove_file(&script).unwrap();
            }
        }
    }

    #[test]
    fn a_script_is_monitored_once_it_has_reported_running() {
        let folder = tempfile::tempdir().unwrap();
        let path = |name: &str| folder.path().join(name).display().to_string();
        let (script, state) = (path("script"), path("state"));
        // Run the script as `sh FILE ACTION`, because executing a newly written file can fail with
        // `ETXTBSY`.
        let text =
            format!("cd {}; case $1 in status) cat said; exit 3;; stop) exit 1;; esac", path(""));
        std::fs::write(&script, text).unwrap();
        let parameters = [("script", "/bin/sh"), ("arguments", &script), ("state", &state)];
        for (said, action, code) in [
            ("usage", "monitor", Ok(OcfCode::NotRunning)),
            ("usage", "start", Ok(OcfCode::Ok)),
            ("usage", "monitor", Ok(OcfCode::Ok)),
            ("usage", "stop", Err(OcfCode::UnknownError)),
            ("running", "monitor", Ok(OcfCode::Ok)),
            ("running", "stop", Err(OcfCode::UnknownError)),
            ("stopped", "monitor", Ok(OcfCode::NotRunning)),
            ("stopped", "stop", Ok(OcfCode::Ok)),
        ] {
            std::fs::write(path("said"), said).unwrap();
            let result = act(&call("script", action, &parameters));
            assert_eq!(result.map_err(|failure| failure.code), code, "{action} with '{said}'");
        }
    }
}
