//! Implements the OCF actions for systemd units.

use std::fs;
use std::io;
use std::path::Path;

use model::OcfCode;

use super::manager::{Manager, State, SystemdError, Unit, Watch};
use crate::call::{fail, with_context};

/// Returns the drop-in for a unit that the cluster starts. It disables automatic restarts, and
/// orders the unit so that the cluster, not systemd, stops it at host shutdown.
///
/// The order names a target that stays active. If it named a daemon, a restart of that daemon would
/// wait for the unit's start job.
fn drop_in(unit: &str) -> String {
    let restart = if unit.ends_with(".service") { "\n[Service]\nRestart=no\n" } else { "" };
    format!(
        "[Unit]\nDescription=Cluster Controlled {unit}\n\
         Before=systole-resources.target\n{restart}"
    )
}

fn write(file: &Path, text: &str) -> io::Result<()> {
    fs::create_dir_all(file.parent().unwrap_or(file))?;
    fs::write(file, text)?;
    // systemd warns about a file that not all users can read.
    fs::set_permissions(file, std::os::unix::fs::PermissionsExt::from_mode(0o644))
}

fn remove(file: &Path) {
    // Ignore errors, because the unit must be stopped even if its drop-in file cannot be removed.
    let _gone = fs::remove_file(file);
    // Remove the drop-in directory too. This fails harmlessly if it contains other files.
    let _empty = file.parent().map(fs::remove_dir);
}

pub(super) async fn monitor(manager: &Manager, name: &str) -> Result<OcfCode, SystemdError> {
    let unit = manager.load(name).await?;
    let mut state = manager.state(&unit).await?;
    if !state.is_conclusive() {
        state = manager.watch(&unit).await?.until(State::is_conclusive).await?;
    }
    // Check for an active unit before checking for load errors, because a unit keeps running after
    // its file is removed or masked.
    if state.is_active() {
        return Ok(OcfCode::Ok);
    }
    // Report a unit that cannot be loaded as not running, because `NotInstalled` would ban the
    // node. The unit file may appear later, on a file system that the same group mounts.
    if let Some(reason) = load_error(&unit, name) {
        return Ok(fail(OcfCode::NotRunning, reason)?);
    }
    match state.active.as_str() {
        "failed" => Ok(fail(OcfCode::NotRunning, why_failed(manager, &unit, name).await?)?),
        _ => Ok(OcfCode::NotRunning),
    }
}

pub(super) async fn start(
    manager: &Manager,
    name: &str,
    file: &Path,
) -> Result<OcfCode, SystemdError> {
    // Let systemd reject an invalid name before it becomes part of a path.
    manager.load(name).await?;
    with_context(write(file, &drop_in(name)), || format!("{} cannot be written", file.display()))?;
    manager.daemon_reload().await?;
    let unit = require_loaded(manager.load(name).await?, name).inspect_err(|_| remove(file))?;
    let mut watch = manager.watch(&unit).await?;
    watch.submit_job("StartUnit").await?;
    let state = watch.until(State::is_settled).await?;
    if state.is_active() {
        return Ok(OcfCode::Ok);
    }
    let reason = match (state.active.as_str(), watch.result.as_deref()) {
        ("failed", _) => why_failed(manager, &unit, name).await?,
        (_, Some("dependency")) => format!("a unit that {name} needs did not start"),
        (_, Some("done")) => format!(
            "{name} has already exited; a service that exits after its work needs \
             RemainAfterExit=yes"
        ),
        _ => job_failure_reason("start", name, &watch, &state),
    };
    Ok(fail(OcfCode::UnknownError, reason)?)
}

pub(super) async fn stop(
    manager: &Manager,
    name: &str,
    file: &Path,
) -> Result<OcfCode, SystemdError> {
    // Remove the drop-in first. During host shutdown, its ordering would make the unit and the
    // cluster wait for each other.
    remove(file);
    match manager.daemon_reload().await {
        Err(SystemdError::Unreachable(why)) => return Err(SystemdError::Unreachable(why)),
        // The unit must be stopped even if the reload fails.
        Ok(()) | Err(SystemdError::Refused(_)) => {}
    }
    let unit = match manager.load(name).await {
        Err(SystemdError::Refused(failure)) if failure.code == OcfCode::NotInstalled => {
            return Ok(OcfCode::Ok);
        }
        unit => unit?,
    };
    if manager.state(&unit).await?.is_stopped() {
        return Ok(OcfCode::Ok);
    }
    let mut watch = manager.watch(&unit).await?;
    watch.submit_job("StopUnit").await?;
    let state = watch.until(State::is_settled).await?;
    if state.is_stopped() {
        return Ok(OcfCode::Ok);
    }
    Ok(fail(OcfCode::UnknownError, job_failure_reason("stop", name, &watch, &state))?)
}

pub(super) async fn reload(manager: &Manager, name: &str) -> Result<OcfCode, SystemdError> {
    let unit = require_loaded(manager.load(name).await?, name)?;
    let can: bool = manager.property(&unit, "org.freedesktop.systemd1.Unit", "CanReload").await?;
    if !can {
        let reason = format!("{name} has no ExecReload= and cannot be reloaded");
        return Ok(fail(OcfCode::UnimplementFeature, reason)?);
    }
    let mut watch = manager.watch(&unit).await?;
    watch.submit_job("ReloadUnit").await?;
    let state = watch.until(State::is_settled).await?;
    match watch.result.as_deref() {
        None | Some("done") if state.is_active() => Ok(OcfCode::Ok),
        _ => Ok(fail(OcfCode::UnknownError, job_failure_reason("reload", name, &watch, &state))?),
    }
}

/// Returns an error if systemd could not load the unit.
fn require_loaded(unit: Unit, name: &str) -> Result<Unit, SystemdError> {
    match load_error(&unit, name) {
        None => Ok(unit),
        Some(reason) => Ok(fail(OcfCode::NotInstalled, reason)?),
    }
}

fn load_error(unit: &Unit, name: &str) -> Option<String> {
    Some(match unit.load_state.as_str() {
        "loaded" => return None,
        "not-found" => format!("there is no unit {name} on this node"),
        "masked" => format!("{name} is masked on this node; run `systemctl unmask {name}`"),
        _ => format!("systemd cannot load {name}; see `systemctl status {name}`"),
    })
}

fn job_failure_reason(action: &str, name: &str, watch: &Watch<'_>, state: &State) -> String {
    let result = watch.result.as_deref().unwrap_or("unknown");
    format!("the {action} of {name} ended with \"{result}\", and the unit is {}", state.active)
}

/// Returns the exit reason for a failed unit, including systemd's `Result` property.
async fn why_failed(manager: &Manager, unit: &Unit, name: &str) -> Result<String, SystemdError> {
    let kind = name.rsplit('.').next().unwrap_or_default();
    let (first, rest) = kind.split_at(kind.len().min(1));
    let interface = format!("org.freedesktop.systemd1.{}{rest}", first.to_uppercase());
    let result = match manager.property::<String>(unit, &interface, "Result").await {
        // Some unit types have no `Result` property.
        Err(SystemdError::Refused(_)) => String::new(),
        result => format!(" ({})", result?),
    };
    Ok(format!("{name} failed{result}; see `journalctl -u {name}`"))
}
