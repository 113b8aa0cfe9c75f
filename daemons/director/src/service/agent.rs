//! The actions of the resource agent, which starts, monitors, reconfigures and stops the director
//! process.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};

use super::control::{ControlRequest, RequestOutcome, kill, send_request, socket};
use crate::core::{Balancer, Settings, SettingsError};
use crate::{kernel, nftables};

/// An error from an action of the director's resource agent.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DirectorError {
    /// The parameters are invalid or unsupported.
    #[error(transparent)]
    Parameters(#[from] SettingsError),
    /// The parameters need nftables, which this host lacks.
    #[error("{}", nftables::NOT_INSTALLED)]
    NftMissing,
    /// The action failed on this host.
    #[error("{0}")]
    Failure(String),
}

/// Parses the parameters of an existing director, without checking this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid or no host could support it.
pub fn settings(parameters: &BTreeMap<String, String>) -> Result<Settings, DirectorError> {
    let settings = Settings::parse(parameters)?;
    settings.balancer(true)?;
    Ok(settings)
}

/// Validates newly set parameters, without checking this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid, has no effect, or cannot work on any host.
pub fn validate(parameters: &BTreeMap<String, String>) -> Result<Settings, DirectorError> {
    let settings = settings(parameters)?;
    settings.reject_ineffective(parameters)?;
    Ok(settings)
}

/// Validates parameters against this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid or this host does not support it.
pub fn validate_here(parameters: &BTreeMap<String, String>) -> Result<Settings, DirectorError> {
    let settings = validate(parameters)?;
    if kernel::balancer(&settings)? == Balancer::Nftables && !nftables::is_installed() {
        return Err(DirectorError::NftMissing);
    }
    Ok(settings)
}

/// Parses the parameters and checks that this host's kernel supports them.
fn settings_here(parameters: &BTreeMap<String, String>) -> Result<Settings, DirectorError> {
    let settings = settings(parameters)?;
    kernel::balancer(&settings)?;
    Ok(settings)
}

/// Starts a director by running this executable with the arguments in `command`. Returns once the
/// kernel is configured, without waiting for health checks.
///
/// # Errors
/// Returns an error if the director cannot start. Any partial state is removed.
pub fn start(
    id: &str,
    parameters: &BTreeMap<String, String>,
    command: &[&str],
) -> Result<(), DirectorError> {
    settings_here(parameters)?;
    match send_request(id, &ControlRequest::Status) {
        RequestOutcome::Responded(_) => return change(id, parameters),
        RequestOutcome::Absent => {}
        RequestOutcome::Failed(_) => stop(id)?,
    }
    let text = serde_json::to_string(parameters).unwrap_or_default();
    let mut child = Command::new("/proc/self/exe")
        .args(command)
        .arg(id)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .map_err(|error| {
            DirectorError::Failure(format!("cannot start the director process: {error}"))
        })?;
    // Pass the parameters through stdin. On the command line, they could match a health check that
    // searches for a process.
    if let Some(mut input) = child.stdin.take() {
        // Ignore a write error. It means that the child has already exited, and its output gives
        // the reason.
        let _unread = input.write_all(text.as_bytes());
    }
    let mut first_line = String::new();
    if let Some(output) = child.stdout.take() {
        // A read error leaves the line empty, which counts as a failure.
        let _length = BufReader::new(output).read_line(&mut first_line).unwrap_or(0);
    }
    match first_line.trim() {
        "ready" => Ok(()),
        why => {
            stop(id)?;
            let why =
                if why.is_empty() { "the director process exited during its start" } else { why };
            Err(DirectorError::Failure(why.to_owned()))
        }
    }
}

/// Checks that a director is working. The director restores any kernel state that another program
/// has removed.
pub fn check(id: &str) -> RequestOutcome<()> {
    match send_request(id, &ControlRequest::Check) {
        RequestOutcome::Responded(answer) => match answer.trouble {
            None => RequestOutcome::Responded(()),
            Some(why) => RequestOutcome::Failed(why),
        },
        RequestOutcome::Absent => RequestOutcome::Absent,
        RequestOutcome::Failed(why) => RequestOutcome::Failed(why),
    }
}

/// Applies new parameters to a running director. Connections to servers that remain are kept.
///
/// # Errors
/// Returns an error if the director is not running or rejects the parameters.
pub fn change(id: &str, parameters: &BTreeMap<String, String>) -> Result<(), DirectorError> {
    settings_here(parameters)?;
    match send_request(id, &ControlRequest::Change(parameters.clone())) {
        RequestOutcome::Responded(answer) => {
            answer.trouble.map_or(Ok(()), |why| Err(DirectorError::Failure(why)))
        }
        RequestOutcome::Absent => {
            Err(DirectorError::Failure("the director is not running".to_owned()))
        }
        RequestOutcome::Failed(why) => Err(DirectorError::Failure(why)),
    }
}

/// Stops a director and removes its kernel state.
///
/// # Errors
/// Returns an error if the kernel state or the control socket cannot be removed.
pub fn stop(id: &str) -> Result<(), DirectorError> {
    let path = socket(id);
    if matches!(send_request(id, &ControlRequest::Stop), RequestOutcome::Failed(_)) {
        kill(id);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| DirectorError::Failure(error.to_string()))?;
    runtime.block_on(kernel::remove(id)).map_err(DirectorError::Failure)?;
    match fs::remove_file(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(DirectorError::Failure(format!("cannot remove {}: {error}", path.display())))
        }
        _ => Ok(()),
    }
}
