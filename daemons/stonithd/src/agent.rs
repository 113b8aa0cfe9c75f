//! Runs fence agents.

use std::fmt::Display;
use std::time::{Duration, Instant};

use exec::fence_agent::Parameters;
use exec::secrets::Secrets;
use exec::{Limits, fence_agent};

use pengine::FenceDevice;

use crate::AgentError;
use crate::core::AgentCall;
use crate::core::device::{self, AgentTraits};

/// The timeout for an agent's `metadata` action.
const METADATA_TIMEOUT: Duration = Duration::from_secs(30);

/// The default timeout of an action that a tool requests.
const TOOL_TIMEOUT_MS: u64 = 20_000;

/// The result of `status` for a target that is off.
pub(crate) const OFF: &str = "off";

/// Runs an agent's `metadata` action and parses the result.
///
/// # Errors
/// Returns an error if the agent is not installed or returns no valid metadata.
pub async fn describe(agent: &str) -> Result<AgentTraits, AgentError> {
    let parameters = Parameters::metadata();
    let program = fence_agent::program(find(agent)?, &parameters).map_err(input_error)?;
    let limits = Limits { output_max: 4 << 20, ..Limits::within(METADATA_TIMEOUT) };
    let finished = exec::run(&program, &limits, std::future::pending()).await;
    if finished.ending.code() != Some(0) {
        let reason = fence_agent::failure(&finished, &parameters);
        return Err(AgentError::NoMetadata { agent: agent.to_owned(), reason });
    }
    AgentTraits::read(&finished.stdout.text()).map_err(|error| AgentError::InvalidMetadata {
        agent: agent.to_owned(),
        reason: error.to_string(),
    })
}

fn find(agent: &str) -> Result<fence_agent::Agent, AgentError> {
    fence_agent::find(agent).map_err(not_installed)
}

fn not_installed(error: impl Display) -> AgentError {
    AgentError::NotInstalled { reason: error.to_string() }
}

fn input_error(error: impl Display) -> AgentError {
    AgentError::Input { reason: error.to_string() }
}

/// Runs a device's `monitor` action.
///
/// # Errors
/// Returns the agent's error message if the action fails.
pub async fn monitor(device: &FenceDevice, secrets: &Secrets) -> Result<String, AgentError> {
    let traits = describe(&device.agent).await?;
    run_with_retries(device, &traits, "monitor", None, secrets).await
}

/// Restores a node's access through `device`. Must be called on that node.
///
/// # Errors
/// Returns an error if the agent is not installed or fails.
pub async fn unfence(
    device: &FenceDevice,
    node: &str,
    secrets: &Secrets,
) -> Result<String, AgentError> {
    let traits = describe(&device.agent).await?;
    run_with_retries(device, &traits, "on", Some(node), secrets).await
}

/// Prepares a run of a fence agent on behalf of a command-line tool, with the device's timeout.
pub(crate) fn tool_call(
    device: &FenceDevice,
    traits: &AgentTraits,
    action: &str,
    target: Option<&str>,
) -> Result<AgentCall, AgentError> {
    Ok(AgentCall {
        device: device.id.clone(),
        agent: device.agent.clone(),
        action: action.to_owned(),
        parameters: device::agent_parameters(device, traits, action, target)?,
        private: traits.private.clone(),
        timeout_ms: device::timeout_ms(device, traits, action, TOOL_TIMEOUT_MS),
        origin: None,
    })
}

/// Runs a fence agent action on behalf of a command-line tool, with the device's timeout and
/// retries.
pub(crate) async fn run_with_retries(
    device: &FenceDevice,
    traits: &AgentTraits,
    action: &str,
    target: Option<&str>,
    secrets: &Secrets,
) -> Result<String, AgentError> {
    let mut call = tool_call(device, traits, action, target)?;
    let (timeout_ms, mut attempts) = (call.timeout_ms, device::attempts(device, traits, action));
    let began = Instant::now();
    loop {
        let result = run(call.clone(), secrets, std::future::pending()).await;
        let used_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
        call.timeout_ms = timeout_ms.saturating_sub(used_ms).saturating_sub(device::RETRY_PAUSE_MS);
        attempts -= 1;
        if result.is_ok() || attempts == 0 || call.timeout_ms == 0 {
            return result;
        }
        tokio::time::sleep(Duration::from_millis(device::RETRY_PAUSE_MS)).await;
    }
}

/// Runs an agent and returns its output. The agent is stopped if `stop` completes first.
///
/// # Errors
/// Returns an error if the agent fails or cannot be started. The error includes the agent's
/// message, if any.
pub async fn run(
    call: AgentCall,
    secrets: &Secrets,
    stop: impl Future<Output = ()>,
) -> Result<String, AgentError> {
    let AgentCall { device, agent, action, parameters, private, timeout_ms, origin: _ } = call;
    let file = find(&agent)?;
    let mut parameters = Parameters::fill(parameters, &device, secrets).map_err(input_error)?;
    parameters.hide(|name| private.contains(name));
    let program = fence_agent::program(file, &parameters).map_err(input_error)?;
    let limits = Limits::within(Duration::from_millis(timeout_ms));
    let finished = exec::run(&program, &limits, stop).await;
    match (finished.ending.code(), action.as_str()) {
        (Some(0), "list") => Ok(finished.stdout.text()),
        (Some(0), _) => {
            let output = finished.stdout.text();
            let last = output.lines().map(str::trim).rfind(|line| !line.is_empty());
            Ok(parameters.quote(last.unwrap_or_default()))
        }
        // Exit code 2 means that the target is off, which is not an error.
        (Some(2), "status" | "monitor") => Ok(OFF.to_owned()),
        _ => Err(AgentError::Failed { reason: fence_agent::failure(&finished, &parameters) }),
    }
}
