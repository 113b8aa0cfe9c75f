//! Fence devices as resources. A device is started when it answers, and its monitor asks it again:
//! so it is known which nodes reach it. What it does to nodes is the fencer's affair.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use exec::fence_agent::Parameters;
use exec::secrets::Secrets;
use exec::{Ending, Limits, fence_agent};
use model::{AgentAction, ExecStatus, Interval, OcfCode, Operation, ResourceId};

use crate::agent;
use crate::core::{Outcome, timed_out};

/// The devices that were started on this node in this incarnation of the executor.
#[derive(Debug, Default)]
pub(crate) struct FenceDevices {
    started: Mutex<BTreeSet<ResourceId>>,
}

impl FenceDevices {
    /// Carries out an operation on a device.
    pub(crate) async fn execute(
        &self,
        operation: &Operation,
        secrets: &Secrets,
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
                let outcome = ask(operation, secrets, stop).await;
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
    }
}

/// Asks a device whether it is there.
async fn ask(operation: &Operation, secrets: &Secrets, stop: impl Future<Output = ()>) -> Outcome {
    let file = match fence_agent::find(&operation.agent.kind) {
        Ok(file) => file,
        Err(why) => return agent::not_installed(why),
    };
    let given = |name: &str| operation.parameters.get(name).filter(|value| !value.is_empty());
    let mut parameters = model::fence_agent::own_parameters(&operation.parameters);
    let action = given("pcmk_monitor_action").map_or("monitor", String::as_str);
    parameters.push(("action".to_owned(), action.to_owned()));
    let parameters = match Parameters::fill(parameters, operation.resource.as_str(), secrets) {
        Ok(parameters) => parameters,
        Err(error) => return agent::no_secrets(error.to_string()),
    };
    let program = match fence_agent::program(file, &parameters) {
        Ok(program) => program,
        Err(exit_reason) => return Outcome { exit_reason, ..done(OcfCode::NotConfigured) },
    };
    let own = given("pcmk_monitor_timeout").and_then(|text| text.parse().ok());
    let timeout_ms = own.map_or(operation.timeout_ms, |Interval(ms)| ms);
    let limits = Limits::within(Duration::from_millis(timeout_ms));
    let finished = exec::run(&program, &limits, stop).await;
    let exec_time_ms = finished.elapsed_ms;
    match &finished.ending {
        Ending::Exited(0) => Outcome { exec_time_ms, ..done(OcfCode::Ok) },
        Ending::TimedOut => timed_out(timeout_ms, exec_time_ms),
        Ending::Stopped => {
            Outcome { status: ExecStatus::Cancelled, exec_time_ms, ..done(OcfCode::UnknownError) }
        }
        Ending::Exited(_) | Ending::Signalled(_) | Ending::NotStarted { .. } => Outcome {
            exit_reason: fence_agent::failure(&finished, &parameters),
            exec_time_ms,
            ..done(OcfCode::UnknownError)
        },
    }
}
