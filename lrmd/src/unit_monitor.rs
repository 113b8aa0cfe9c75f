//! Monitors systemd units over a persistent D-Bus connection, without starting a process.

use std::future::Future;
use std::time::{Duration, Instant};

use agents::systemd::Units;
use model::{ExecStatus, OcfCode, Operation};

use crate::core::{Outcome, timed_out};

/// Queries systemd for the state of a unit.
pub(crate) async fn query(
    units: &Units,
    unit: &str,
    operation: &Operation,
    stop: impl Future<Output = ()>,
) -> Outcome {
    let began = Instant::now();
    let elapsed_ms = || u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX);
    let resource = &operation.resource;
    let answer =
        units.act(unit, operation.action.name(), |text| tracing::warn!("{resource}: {text}"));
    let (status, code, exit_reason) = tokio::select! {
        (code, exit_reason) = answer => match code {
            OcfCode::NotInstalled => (ExecStatus::NotInstalled, code, exit_reason),
            _ => (ExecStatus::Done, code, exit_reason),
        },
        () = tokio::time::sleep(Duration::from_millis(operation.timeout_ms)) => {
            return timed_out(operation.timeout_ms, elapsed_ms());
        }
        () = stop => (ExecStatus::Cancelled, OcfCode::UnknownError, String::new()),
    };
    Outcome {
        status,
        rc: code.code(),
        exit_reason,
        exec_time_ms: elapsed_ms(),
        last_output: None,
        output: Vec::new(),
    }
}
