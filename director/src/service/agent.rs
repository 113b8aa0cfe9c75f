//! What the resource agent does: it starts the process of a director, asks it, changes it and ends it.

use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, Stdio};

use super::control::{Asked, Question, ask, kill, socket};
use crate::core::{Balancer, Settings};
use crate::{kernel, nftables};

/// Why a director does not do what was asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// Its parameters are wrong, or want what cannot be done.
    Parameters(String),
    /// Something failed here.
    Failure(String),
}

/// Reads the parameters of a director that exists; whether this host can do what they ask is not looked at.
///
/// # Errors
/// One is wrong, or wants something that no host can do.
pub fn settings(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = Settings::parse(parameters).map_err(Refusal::Parameters)?;
    settings.balancer(true).map_err(Refusal::Parameters)?;
    Ok(settings)
}

/// Checks parameters that somebody sets; whether this host can do what they ask is not looked at.
///
/// # Errors
/// One is wrong or has no use, or wants something that no host can do.
pub fn validate(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = settings(parameters)?;
    settings.check_use(parameters).map_err(Refusal::Parameters)?;
    Ok(settings)
}

/// Checks parameters, and whether the kernel of this host can do what they ask.
///
/// # Errors
/// One is wrong, or wants something that this host cannot do.
pub fn validate_here(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = validate(parameters)?;
    if kernel::balancer(&settings).map_err(Refusal::Parameters)? == Balancer::Nftables {
        nftables::check_installed().map_err(Refusal::Parameters)?;
    }
    Ok(settings)
}

/// Reads the parameters of a director that is to work on this host.
fn settings_here(parameters: &BTreeMap<String, String>) -> Result<Settings, Refusal> {
    let settings = settings(parameters)?;
    kernel::balancer(&settings).map_err(Refusal::Parameters)?;
    Ok(settings)
}

/// Starts a director; `command` is how this program is called to do its work. It returns when the kernel has
/// the table, and waits for no check.
///
/// # Errors
/// It cannot work; nothing is left of it.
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
    // On the command line, the parameters would be found by a check that looks for a process.
    if let Some(mut input) = child.stdin.take() {
        // A process that has ended already tells why.
        let _unread = input.write_all(text.as_bytes());
    }
    let mut said = String::new();
    if let Some(output) = child.stdout.take() {
        // one that says nothing has failed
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

/// Tells whether a director does its work; what was taken from the kernel's table behind its back is put back.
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

/// Has a director work with other parameters; connections to servers that stay go on.
///
/// # Errors
/// It does not run, or refuses them.
pub fn change(id: &str, parameters: &BTreeMap<String, String>) -> Result<(), Refusal> {
    settings_here(parameters)?;
    match ask(id, &Question::Change(parameters.clone())) {
        Asked::Answered(answer) => answer.trouble.map_or(Ok(()), |why| Err(Refusal::Failure(why))),
        Asked::Absent => Err(Refusal::Failure("it does not run".to_owned())),
        Asked::Silent(why) => Err(Refusal::Failure(why)),
    }
}

/// Stops a director and removes its table.
///
/// # Errors
/// The table is still there.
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
