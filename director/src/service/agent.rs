//! The actions of the resource agent, which starts, monitors, reconfigures and stops the director
//! process.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};

use super::control::{Asked, Question, ask, kill, socket};
use crate::core::{Balancer, Settings};
use crate::{kernel, nftables};

/// An error from an action of the director's resource agent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The parameters are invalid or unsupported.
    Parameters(String),
    /// The action failed on this host.
    Failure(String),
}

/// Parses the parameters of an existing director, without checking this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid or no host could support it.
pub fn settings(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = Settings::parse(parameters).map_err(Refusal::Parameters)?;
    settings.balancer(true).map_err(Refusal::Parameters)?;
    Ok(settings)
}

/// Validates newly set parameters, without checking this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid, has no effect, or no host could support it.
pub fn validate(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = settings(parameters)?;
    settings.check_use(parameters).map_err(Refusal::Parameters)?;
    Ok(settings)
}

/// Validates parameters against this host's capabilities.
///
/// # Errors
/// Returns an error if a parameter is invalid or this host does not support it.
pub fn validate_here(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = validate(parameters)?;
    if kernel::balancer(&settings).map_err(Refusal::Parameters)? == Balancer::Nftables {
        nftables::check_installed().map_err(Refusal::Parameters)?;
    }
    Ok(settings)
}

/// Parses the parameters and checks that this host's kernel supports them.
fn settings_here(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = settings(parameters)?;
    kernel::balancer(&settings).map_err(Refusal::Parameters)?;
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
) -> Result<(), Refusal> {
    settings_here(parameters)?;
    match ask(id, &Question::Status) {
        Asked::Answered(_) => return change(id, parameters),
        Asked::Absent => {}
        Asked::Silent(_) => stop(id)?,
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
        .map_err(|error| Refusal::Failure(format!("the checks cannot be started: {error}")))?;
    // The parameters go through stdin. On the command line, they could match a health check that
    // searches for a process.
    if let Some(mut input) = child.stdin.take() {
        // If the process has already exited, its output gives the reason.
        let _unread = input.write_all(text.as_bytes());
    }
    let mut said = String::new();
    if let Some(output) = child.stdout.take() {
        // A read error leaves the line empty, which counts as a failure.
        let _length = BufReader::new(output).read_line(&mut said).unwrap_or(0);
    }
    match said.trim() {
        "ready" => Ok(()),
        why => {
            stop(id)?;
            let why =
                if why.is_empty() { "the process that checks servers ended at once" } else { why };
            Err(Refusal::Failure(why.to_owned()))
        }
    }
}

/// Checks that a director is working. The director restores any kernel state that another program
/// has removed.
pub fn check(id: &str) -> Asked<()> {
    match ask(id, &Question::Check) {
        Asked::Answered(answer) => match answer.trouble {
            None => Asked::Answered(()),
            Some(why) => Asked::Silent(why),
        },
        Asked::Absent => Asked::Absent,
        Asked::Silent(why) => Asked::Silent(why),
    }
}

/// Applies new parameters to a running director. Connections to servers that remain are kept.
///
/// # Errors
/// Returns an error if the director is not running or rejects the parameters.
pub fn change(id: &str, parameters: &BTreeMap<String, String>) -> Result<(), Refusal> {
    settings_here(parameters)?;
    match ask(id, &Question::Change(parameters.clone())) {
        Asked::Answered(answer) => answer.trouble.map_or(Ok(()), |why| Err(Refusal::Failure(why))),
        Asked::Absent => Err(Refusal::Failure("it does not run".to_owned())),
        Asked::Silent(why) => Err(Refusal::Failure(why)),
    }
}

/// Stops a director and removes its kernel state.
///
/// # Errors
/// Returns an error if the kernel state or the control socket cannot be removed.
pub fn stop(id: &str) -> Result<(), Refusal> {
    let path = socket(id);
    if matches!(ask(id, &Question::Stop), Asked::Silent(_)) {
        kill(id);
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| Refusal::Failure(error.to_string()))?;
    runtime.block_on(kernel::remove(id)).map_err(Refusal::Failure)?;
    match fs::remove_file(&path) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
            Err(Refusal::Failure(format!("cannot remove {}: {error}", path.display())))
        }
        _ => Ok(()),
    }
}
