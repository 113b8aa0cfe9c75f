//! Waits for the cluster to finish its actions.

use std::time::{Duration, Instant, SystemTime};

use status::live::Wait;
use status::problem::ProblemKind;

use crate::progress::PendingActions;
use crate::status::StatusRequest;
use crate::{Error, Progress, Result, Session};

/// The timeout for waiting if the user does not specify one.
pub const DEFAULT_WAIT_TIMEOUT: Duration = Duration::from_secs(3_600);

const PROGRESS_INTERVAL: Duration = Duration::from_secs(1);

/// The pause between two checks of a cluster that is idle until it retries a fencing.
const RETRY_POLL: Duration = Duration::from_millis(250);

/// Returns the time until the cluster retries a failed fencing, if `wait` is about one.
pub(crate) fn time_to_retry(wait: &Wait) -> Option<Duration> {
    let at = wait.end_time.filter(|_| wait.problem.kind == ProblemKind::FencingBlocked)?;
    let at = Duration::from_secs(at.unix_secs().try_into().unwrap_or_default());
    Some(at.saturating_sub(SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()))
}

/// Returns the reason why the scheduler has no plan that the cluster can carry out.
fn lack_of_plan(waits: &[Wait]) -> Option<String> {
    let kinds = [ProblemKind::SchedulerFailed, ProblemKind::OrderCycle];
    let found = waits.iter().find(|wait| kinds.contains(&wait.problem.kind))?;
    Some(found.problem.message.clone().into())
}

impl Session {
    /// Waits until the cluster is idle, and retries no fencing within `timeout`.
    ///
    /// # Errors
    /// Returns [`Error::Timeout`] if the cluster is still busy after `timeout`, and
    /// [`Error::Blocked`] if it is idle only because it has no plan.
    pub fn wait_until_stable(&mut self, timeout: Duration) -> Result {
        let begin = Instant::now();
        self.wait(timeout)?;
        if self.is_dry_run() {
            return Ok(());
        }
        let (remaining, mut is_retried) = (|| timeout.saturating_sub(begin.elapsed()), false);
        loop {
            let waits = self.cluster()?.info_with_obstacles()?.all_waits();
            if let Some(reason) = lack_of_plan(&waits) {
                return Err(Error::Blocked { reason });
            }
            let has_failed =
                waits.iter().any(|one| one.problem.kind == ProblemKind::FencingBlocked);
            // The next attempt can begin, or even succeed, after the cluster was seen idle.
            let is_due = waits.iter().filter_map(time_to_retry).any(|time| time < remaining());
            if !is_due && (!(has_failed || is_retried) || self.cluster()?.wait_idle(RETRY_POLL)?) {
                return Ok(());
            }
            is_retried = true;
            self.cluster()?.pause(RETRY_POLL);
            match self.wait(remaining().max(RETRY_POLL)) {
                // The caller reports the node that is still not fenced.
                Err(Error::Timeout) if self.awaits_fencing()? => return Ok(()),
                result => result?,
            }
        }
    }

    fn awaits_fencing(&mut self) -> Result<bool> {
        Ok(!self.state(&StatusRequest::default())?.nodes_to_fence().is_empty())
    }

    /// Waits until the cluster is idle. A dry run simulates the pending actions instead.
    ///
    /// # Errors
    /// Returns [`Error::Timeout`] if the cluster is still busy after `timeout`.
    pub fn wait(&mut self, timeout: Duration) -> Result {
        self.invalidate_cache();
        if let Some(dry_run) = self.dry_run() {
            return dry_run.simulate();
        }
        let is_polled = self.observer().wants_pending_actions() || self.expected.is_some();
        let interval = if is_polled { PROGRESS_INTERVAL } else { timeout };
        let (mut remaining, mut reported) = (timeout, None);
        loop {
            let slice = remaining.min(interval);
            if self.cluster()?.wait_idle(slice)? {
                self.invalidate_cache();
                return Ok(());
            }
            remaining -= slice;
            if remaining.is_zero() {
                return Err(Error::Timeout);
            }
            self.check_no_new_loop()?;
            let cib = self.cib()?;
            let pending = PendingActions::of(&self.without_false_changes(cib));
            if !pending.is_empty() && reported.as_ref() != Some(&pending) {
                self.report_step(Progress::Waiting(pending.clone()));
                reported = Some(pending);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use status::time::Time;

    use super::*;

    fn wait(kind: ProblemKind, seconds: Option<i64>) -> Wait {
        let now = i64::try_from(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs()).unwrap();
        let mut wait = Wait::untyped("reason");
        wait.problem.kind = kind;
        wait.end_time = seconds.map(|seconds| Time::from_unix_secs(now + seconds));
        wait
    }

    #[test]
    fn only_a_failed_fencing_with_a_next_attempt_is_retried() {
        let retry = |kind, seconds| time_to_retry(&wait(kind, seconds));
        assert!(retry(ProblemKind::FencingBlocked, Some(600)) > Some(Duration::from_secs(500)));
        assert_eq!(retry(ProblemKind::FencingBlocked, Some(-1)), Some(Duration::ZERO));
        assert_eq!(retry(ProblemKind::FencingBlocked, None), None);
        assert_eq!(retry(ProblemKind::AwaitingNodes, Some(5)), None);
    }

    #[test]
    fn a_cluster_without_a_fence_device_still_has_a_plan() {
        assert_eq!(lack_of_plan(&[wait(ProblemKind::NoFenceDevice, None)]), None);
        assert!(lack_of_plan(&[wait(ProblemKind::SchedulerFailed, None)]).is_some());
    }
}
