//! Handles operations that complete or time out.
//!
//! All runs of a monitor share a call ID, and the scheduler orders their results by whole seconds.
//! So a changed result is dated at least one second after the previous one, regardless of the
//! clock.

use std::sync::Arc;

use model::{ExecStatus, OcfCode, OpRecord, Operation, WallTime};

use super::{Effect, Executor, KillReason, Level, Now, Outcome, Running, Token};

/// The time to wait for a process to exit after its deadline, in milliseconds.
///
/// The process gets SIGTERM, then SIGKILL after 2 s. A process that is still alive after 10 s is
/// stuck in the kernel, where signals have no effect.
pub(super) const STUCK_MS: u64 = 10_000;

impl Executor {
    pub(super) fn exited(
        &mut self,
        now: Now,
        token: Token,
        outcome: Outcome,
        out: &mut Vec<Effect>,
    ) {
        let Some(running) = self.running.remove(&token) else {
            let text = "an agent that had timed out and could not be killed has ended".to_owned();
            out.push(Effect::Log { level: Level::Warn, resource: None, text });
            return;
        };
        self.repeats_running -= usize::from(running.repeat);
        let resource = running.job.operation.resource.clone();
        if let Some(lane) = self.lanes.get_mut(&resource)
            && lane.active == Some(token)
        {
            lane.active = None;
        }
        let may_change_role = !running.repeat;
        let has_succeeded = outcome.status == ExecStatus::Done && outcome.rc == OcfCode::Ok.code();
        match running.ending.clone() {
            Some(KillReason::TicketLost(release, timeout_ms)) if !has_succeeded => {
                self.undo_aborted(now, running, (release, timeout_ms), out);
            }
            Some(KillReason::Cancelled(Some(key))) => {
                self.report_cancelled(now, &running.job, key, out)
            }
            Some(KillReason::Cancelled(None)) => {}
            Some(KillReason::TimedOut) if outcome.status != ExecStatus::Timeout => {
                let timeout_ms = running.job.operation.timeout_ms;
                let late = timed_out(timeout_ms, outcome.exec_time_ms.max(timeout_ms));
                let late = Outcome { last_output: outcome.last_output, ..late };
                self.finish(now, running, with_output(late), out);
            }
            Some(KillReason::TimedOut | KillReason::TicketLost(..)) | None => {
                self.finish(now, running, with_output(outcome), out);
            }
        }
        self.reindex(&resource);
        if may_change_role {
            self.save_holder(&resource, out);
        }
    }

    /// Records a result and reports it to the node daemon, unless it only repeats a recurring
    /// operation's previous result.
    fn finish(&mut self, now: Now, running: Running, outcome: Outcome, out: &mut Vec<Effect>) {
        let queue_time_ms = running.started.since(running.job.queued_at);
        let mut record = self.record(&running.job, outcome, running.started_wall, queue_time_ms);
        let operation = &running.job.operation;
        let failed = record.is_unexpected();
        let level = if failed { Level::Warn } else { Level::Info };
        let Some(lane) = self.lanes.get_mut(&operation.resource) else { return };
        self.arrivals += 1;
        let should_report = if operation.interval_ms > 0 {
            let name = operation.name();
            let recurring =
                lane.recurring.get_mut(&name).filter(|r| r.job.call_id == running.job.call_id);
            let Some(recurring) = recurring else { return };
            if let Some(former) = lane.history.recurring(&name) {
                record.last_rc_change = changed_at(former, &record);
            }
            recurring.runs += 1;
            recurring.pace.record_run(now.wall, record.exec_time_ms);
            recurring.next_at = now.monotonic + pause_ms(operation, recurring.runs);
            let result = (record.status, record.rc);
            let should_report = recurring.last_reported != Some(result)
                || (failed && self.settings.repeat_failures);
            recurring.last_reported = Some(result);
            should_report
        } else {
            true
        };
        if lane.apply_result(operation, &record, self.arrivals) {
            let (resource, started) = (operation.resource.clone(), lane.started.clone());
            out.push(Effect::Remember { resource, started });
        }
        lane.history.add(&record);
        if should_report {
            let text = record.describe();
            let resource = Some(operation.resource.clone());
            out.push(Effect::Log { level, resource, text });
            self.report_result(record, out);
        }
    }

    /// Kills operations that have timed out, and abandons those whose process does not exit.
    pub(super) fn expire(&mut self, now: Now, out: &mut Vec<Effect>) {
        let mut stuck = Vec::new();
        for (token, running) in &mut self.running {
            match running.ending {
                None if running.deadline <= now.monotonic => {
                    running.ending = Some(KillReason::TimedOut);
                    out.push(Effect::Kill { token: *token });
                }
                Some(_) if running.deadline + STUCK_MS <= now.monotonic => stuck.push(*token),
                None | Some(_) => {}
            }
        }
        for token in stuck {
            let Some(running) = self.running.get(&token) else { continue };
            let operation = Arc::clone(&running.job.operation);
            let text = format!(
                "{} is still running {} s after it was killed; continuing without it",
                operation.label(),
                STUCK_MS / 1000
            );
            let resource = Some(operation.resource.clone());
            out.push(Effect::Log { level: Level::Error, resource, text });
            let ran_ms = now.monotonic.since(running.started);
            let mut outcome = timed_out(operation.timeout_ms, ran_ms);
            outcome.exit_reason.push_str(", and cannot be killed");
            self.exited(now, token, outcome, out);
        }
    }
}

/// Returns the time at which a recurring operation's result last changed.
///
/// All runs share one call ID, so the scheduler orders their results by this time, in whole
/// seconds. A changed result is therefore dated at least one second after the previous one, even if
/// the clock was set back. Otherwise a failure could sort before the last success, and the resource
/// would not be recovered.
fn changed_at(former: &OpRecord, new: &OpRecord) -> WallTime {
    if (former.status, former.rc) == (new.status, new.rc) {
        former.last_rc_change
    } else if former.call_id == new.call_id {
        new.last_rc_change.max(WallTime::from_secs(former.last_rc_change.secs().saturating_add(1)))
    } else {
        new.last_rc_change
    }
}

/// Returns the delay before the next run of a recurring operation, in milliseconds.
///
/// The first delay is shortened by up to half, based on a hash of the resource name, to spread out
/// the monitors of resources that started together. An operation with a configured start delay
/// always gets the full interval.
pub(super) fn pause_ms(operation: &Operation, runs: u64) -> u64 {
    let interval_ms = operation.interval_ms;
    if runs > 1 || operation.start_delay_ms > 0 {
        return interval_ms;
    }
    let spread =
        operation.resource.as_str().bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
        });
    (interval_ms - (interval_ms / 2).saturating_mul(spread % 1000) / 1000).max(1)
}

/// Returns the result of an execution that was killed at its deadline.
pub fn timed_out(timeout_ms: u64, exec_time_ms: u64) -> Outcome {
    let allowed = model::Interval(timeout_ms);
    Outcome {
        status: ExecStatus::Timeout,
        rc: OcfCode::UnknownError.code(),
        exit_reason: format!("Resource agent did not complete within {allowed}"),
        exec_time_ms,
        last_output: None,
        output: Vec::new(),
    }
}

/// Appends the output of a killed agent to its exit reason.
fn with_output(mut outcome: Outcome) -> Outcome {
    if let Some(output) = outcome.last_output.take() {
        outcome.exit_reason.push_str(&format!("; its last output: {output}"));
    }
    outcome
}
