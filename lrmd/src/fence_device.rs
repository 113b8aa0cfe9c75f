//! Runs start, stop and monitor operations for fence device resources.
//!
//! Start and monitor both check that the device responds, which shows which nodes can reach it.
//! Fencing itself is done by the fencer.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use exec::fence_agent::Parameters;
use exec::secrets::Secrets;
use exec::{Limits, Termination, fence_agent};
use model::{AgentAction, ExecStatus, OcfCode, Operation, ResourceId};
use tokio::time::{Instant, sleep, timeout_at};

use crate::agent;
use crate::core::{Outcome, timed_out};
use crate::device_login::DeviceLogin;
use crate::paths::Paths;

/// The default of `pcmk_monitor_retries`.
const TRIES: u32 = 2;

/// The pause between attempts.
const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// The timeout for reading a failed agent's metadata, which is needed to hide secret parameters in
/// the error message.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// The fence devices that this executor process has started.
#[derive(Debug, Default)]
pub(crate) struct FenceDevices {
    started: Mutex<BTreeSet<ResourceId>>,
}

impl FenceDevices {
    /// Executes an operation on a fence device.
    pub(crate) async fn execute(
        &self,
        operation: &Operation,
        paths: &Paths,
        stop: impl Future<Output = ()>,
    ) -> Outcome {
        let is_probe = operation.action == AgentAction::Monitor && operation.interval_ms == 0;
        match operation.action {
            AgentAction::Stop => {
                self.started().remove(&operation.resource);
                done(OcfCode::Ok)
            }
            AgentAction::Monitor if is_probe && !self.started().contains(&operation.resource) => {
                done(OcfCode::NotRunning)
            }
            AgentAction::Start | AgentAction::Monitor => {
                let outcome = check(operation, paths, stop).await;
                if operation.action == AgentAction::Start && outcome.rc == OcfCode::Ok.code() {
                    self.started().insert(operation.resource.clone());
                }
                outcome
            }
            _ => done(OcfCode::UnimplementFeature),
        }
    }

    fn started(&self) -> std::sync::MutexGuard<'_, BTreeSet<ResourceId>> {
        self.started.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn done(code: OcfCode) -> Outcome {
    Outcome {
        status: ExecStatus::Done,
        rc: code.code(),
        exit_reason: String::new(),
        exec_time_ms: 0,
        last_output: None,
        output: Vec::new(),
    }
}

/// Runs the monitor action of a device, with retries, within the operation's timeout.
///
/// The fencer has priority in using the device. If less than half of the timeout remains after
/// waiting for the fencer, the check is skipped and counts as a success. A device must not be
/// reported as failed just because it is busy fencing.
async fn check(operation: &Operation, paths: &Paths, stop: impl Future<Output = ()>) -> Outcome {
    let number = |name: &str| operation.parameters.get(name)?.trim().parse::<i64>().ok();
    let mut tries_left = number("pcmk_monitor_retries").unwrap_or(TRIES.into());
    let is_limited = number("pcmk_action_limit").is_none_or(|limit| limit >= 0);
    let login = DeviceLogin::new(&paths.run, operation.resource.as_str());
    let secrets = Secrets::below(&paths.secrets);
    let (began, limit) = (Instant::now(), Duration::from_millis(operation.timeout_ms));
    let mut stop = std::pin::pin!(stop);
    let mut failure = None;
    let outcome = loop {
        let turn = async {
            if failure.is_some() {
                sleep(RETRY_PAUSE).await;
            }
            if !is_limited {
                return Ok(None);
            }
            timeout_at(began + limit / 2, login.begin_monitor()).await
        };
        let turn = tokio::select! {
            turn = turn => turn,
            () = &mut stop => break Outcome { status: ExecStatus::Cancelled, ..done(OcfCode::UnknownError) },
        };
        let Ok(_login) = turn else { break failure.unwrap_or_else(Outcome::ok) };
        let mut is_preempted = false;
        let end = async {
            tokio::select! {
                () = &mut stop => {}
                () = login.preempted(), if is_limited => is_preempted = true,
            }
        };
        let outcome =
            run_monitor(operation, &secrets, limit.saturating_sub(began.elapsed()), end).await;
        if outcome.status == ExecStatus::Cancelled && is_preempted {
            if began.elapsed() > limit / 2 {
                break failure.unwrap_or_else(Outcome::ok);
            }
            continue;
        }
        tries_left -= 1;
        let has_failed =
            outcome.status == ExecStatus::Done && outcome.rc == OcfCode::UnknownError.code();
        // Retry only if enough time is left, or a timeout would replace the real error.
        let next_ends = began.elapsed() + RETRY_PAUSE + Duration::from_millis(outcome.exec_time_ms);
        if !has_failed || tries_left <= 0 || next_ends >= limit {
            break outcome;
        }
        failure = Some(outcome);
    };
    let exec_time_ms = u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
    Outcome { exec_time_ms, ..outcome }
}

/// Runs the monitor action of a device once.
async fn run_monitor(
    operation: &Operation,
    secrets: &Secrets,
    limit: Duration,
    stop: impl Future<Output = ()>,
) -> Outcome {
    let file = match fence_agent::find(&operation.agent.kind) {
        Ok(file) => file,
        Err(error) => return agent::not_installed(error.to_string()),
    };
    let given = |name: &str| operation.parameters.get(name).filter(|value| !value.is_empty());
    let mut parameters = model::fence_agent::agent_parameters(&operation.parameters);
    let action = given("pcmk_monitor_action").map_or("monitor", String::as_str);
    parameters.push(("action".to_owned(), action.to_owned()));
    let mut parameters = match Parameters::fill(parameters, operation.resource.as_str(), secrets) {
        Ok(parameters) => parameters,
        Err(error) => return agent::no_secrets(error.to_string()),
    };
    let program = match fence_agent::program(file, &parameters) {
        Ok(program) => program,
        Err(error) => {
            return Outcome { exit_reason: error.to_string(), ..done(OcfCode::NotConfigured) };
        }
    };
    let finished = exec::run(&program, &Limits::within(limit), stop).await;
    let exec_time_ms = finished.elapsed_ms;
    match &finished.ending {
        Termination::Exited(0) => Outcome { exec_time_ms, ..done(OcfCode::Ok) },
        Termination::TimedOut => timed_out(operation.timeout_ms, exec_time_ms),
        Termination::Stopped => {
            Outcome { status: ExecStatus::Cancelled, exec_time_ms, ..done(OcfCode::UnknownError) }
        }
        Termination::Exited(_) | Termination::Signalled(_) | Termination::NotStarted { .. } => {
            let private = private_parameters(&operation.agent.kind).await.unwrap_or_default();
            parameters.hide(|name| private.contains(name));
            let exit_reason = fence_agent::failure(&finished, &parameters);
            Outcome { exit_reason, exec_time_ms, ..done(OcfCode::UnknownError) }
        }
    }
}

/// Returns the parameters that an agent's metadata marks as secret.
async fn private_parameters(agent: &str) -> Option<BTreeSet<String>> {
    let program =
        fence_agent::program(fence_agent::find(agent).ok()?, &Parameters::metadata()).ok()?;
    let limits = Limits { output_max: 4 << 20, ..Limits::within(METADATA_TIMEOUT) };
    let finished = exec::run(&program, &limits, std::future::pending()).await;
    Some(cib::secrets::declared(&cib::parse(&finished.stdout.text()).ok()?))
}
