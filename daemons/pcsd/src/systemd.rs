//! Queries and controls the cluster's systemd units through `systemctl`.

use std::collections::BTreeMap;
use std::process::Stdio;

use tokio::process::Command;

/// The unit that runs the node daemon. It pulls in the executor's unit and has the alias
/// `corosync.service`.
pub(crate) const UNIT: &str = "pacemaker.service";
/// The unit that runs the executor.
pub(crate) const EXECUTOR_UNIT: &str = "systole-lrmd.service";
/// The unit that runs sbd. If enabled, it starts before the node daemon.
pub(crate) const SBD_UNIT: &str = "sbd.service";
/// The unit that runs pcsd.
pub(crate) const PCSD_UNIT: &str = "pcsd.service";

/// A wrapper around the `systemctl` program.
#[derive(Clone, Debug)]
pub(crate) struct Systemd {
    program: String,
}

/// The state of a systemd unit.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnitState {
    /// `true` if the unit is active or reloading.
    pub(crate) running: bool,
    /// `true` if the unit is being started, or waits for its automatic restart.
    pub(crate) starting: bool,
    /// `true` if the unit starts at boot.
    pub(crate) enabled: bool,
    /// The last status text that the unit's daemon reported.
    pub(crate) note: Option<String>,
}

impl Default for Systemd {
    fn default() -> Self {
        Self { program: "systemctl".to_owned() }
    }
}

impl Systemd {
    /// Runs `systemctl` and returns its stdout. On failure, the error includes its stderr.
    pub(crate) async fn run(&self, arguments: &[&str]) -> Result<String, String> {
        let output = Command::new(&self.program)
            .args(arguments)
            .stdin(Stdio::null())
            .output()
            .await
            .map_err(|error| format!("cannot run systemctl: {error}"))?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
        }
        let words = String::from_utf8_lossy(&output.stderr);
        let words = words.trim().replace('\n', "; ");
        Err(format!("systemctl {} failed: {words}", arguments.join(" ")))
    }

    /// Kills only the main processes of the cluster's units. Services that agents started, such as
    /// databases, belong to the same units and keep running.
    pub(crate) async fn kill(&self) -> Result<(), String> {
        // Queue the stop first, so that systemd does not restart the killed daemons.
        self.run(&["stop", "--no-block", UNIT, EXECUTOR_UNIT]).await?;
        // Use `--kill-who`, because older versions of systemd do not accept `--kill-whom`.
        let kill = ["kill", "--kill-who=main", "--signal=SIGKILL", UNIT, EXECUTOR_UNIT];
        if let Err(error) = self.run(&kill).await {
            tracing::info!("no daemon had to be killed: {error}");
        }
        self.run(&["stop", UNIT, EXECUTOR_UNIT]).await.map(drop)
    }

    /// Returns the states of the given units by name, using a single `systemctl` call.
    pub(crate) async fn states(
        &self,
        units: &[&str],
    ) -> Result<BTreeMap<String, UnitState>, String> {
        let mut arguments = vec!["show", "--property=Id,ActiveState,UnitFileState,StatusText"];
        arguments.extend(units);
        Ok(parse(&self.run(&arguments).await?))
    }
}

/// Parses the output of `systemctl show`, which has one block of `NAME=value` lines per unit.
fn parse(text: &str) -> BTreeMap<String, UnitState> {
    let block = |block: &str| {
        let value = |name: &str| {
            let mut lines = block.lines().filter_map(|line| line.split_once('='));
            lines.find(|(key, _)| *key == name).map(|(_, value)| value.trim()).unwrap_or_default()
        };
        let note = Some(value("StatusText").to_owned()).filter(|note| !note.is_empty());
        let running = matches!(value("ActiveState"), "active" | "reloading");
        let starting = value("ActiveState") == "activating";
        let enabled = value("UnitFileState").starts_with("enabled");
        (value("Id").to_owned(), UnitState { running, starting, enabled, note })
    };
    text.split("\n\n").map(block).filter(|(name, _)| !name.is_empty()).collect()
}

#[cfg(test)]
mod tests {

    use super::*;

    /// Creates a fake `systemctl` that records its arguments and outputs `prints`.
    fn fake_systemctl(directory: &std::path::Path, prints: &str) -> Systemd {
        let program = directory.join("systemctl");
        let notes = directory.join("notes");
        let script =
            format!("#!/bin/sh\necho \"$@\" >> {}\ncat <<'END'\n{prints}\nEND\n", notes.display());
        exec::files::write_program(&program, script).unwrap();
        Systemd { program: program.display().to_string() }
    }

    #[tokio::test]
    async fn only_the_daemons_are_killed_and_they_do_not_come_back() {
        let directory = tempfile::tempdir().unwrap();
        fake_systemctl(directory.path(), "").kill().await.unwrap();
        let notes = std::fs::read_to_string(directory.path().join("notes")).unwrap();
        let lines: Vec<&str> = notes.lines().collect();
        assert!(lines[0].starts_with("stop --no-block "), "{notes}");
        assert!(lines[1].starts_with("kill --kill-who=main "), "{notes}");
        assert_eq!(lines[2], format!("stop {UNIT} {EXECUTOR_UNIT}"));
    }

    #[tokio::test]
    async fn one_systemctl_call_returns_the_state_of_all_units() {
        let directory = tempfile::tempdir().unwrap();
        let text = "Id=pacemaker.service\nActiveState=active\nUnitFileState=enabled\n\
            StatusText=waiting for ser2=\n\nId=pcsd.service\nActiveState=activating\n\
            UnitFileState=disabled\nStatusText=";
        let systemd = fake_systemctl(directory.path(), text);
        let states = systemd.states(&[UNIT, PCSD_UNIT]).await.unwrap();
        let note = Some("waiting for ser2=".to_owned());
        assert_eq!(states[UNIT], UnitState { running: true, starting: false, enabled: true, note });
        assert_eq!(states[PCSD_UNIT], UnitState { starting: true, ..UnitState::default() });
        let notes = std::fs::read_to_string(directory.path().join("notes")).unwrap();
        assert_eq!(notes.lines().count(), 1);
    }
}
