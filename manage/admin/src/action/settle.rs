//! Waits until the cluster has acted on a change.

use std::time::{Duration, Instant};

use client::live::LiveError;
use status::live::{LiveInfo, Wait};
use status::problem::ProblemKind;

use super::expectation::Expectation;
use crate::progress::PendingActions;
use crate::wait::time_to_retry;
use crate::{Error, Progress, Result, Session};

/// The longest time to wait for the cluster's actions.
pub(super) const SETTLE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The interval between checks of the cluster's state.
const INTERVAL: Duration = Duration::from_secs(1);

/// The time for which an obstacle must last, because the change may just have removed it.
const OBSTACLE_GRACE: Duration = Duration::from_secs(2);

/// The time allowed for electing a DC, for example after the change has stopped the former one.
const ELECTION_GRACE: Duration = Duration::from_secs(15);

/// The time for which a change waits for further attempts of a fencing that has failed.
const RETRY_GRACE: Duration = Duration::from_secs(20);

/// The conditions that do not end without a person.
const OBSTACLES: [ProblemKind; 6] = [
    ProblemKind::NoQuorum,
    ProblemKind::FencingBlocked,
    ProblemKind::NoFenceDevice,
    ProblemKind::FencedNodeRunning,
    ProblemKind::SchedulerFailed,
    ProblemKind::OrderCycle,
];

/// Returns the reason why the cluster cannot act, and the time for which it may still pass.
fn obstacle(info: &LiveInfo, is_idle: bool) -> Option<(String, Duration)> {
    // A failed fencing may succeed in the attempt that is running, or in the next one.
    let is_retried = |wait: &Wait| {
        (wait.problem.kind == ProblemKind::FencingBlocked && !is_idle && info.hold.is_none())
            || time_to_retry(wait).is_some_and(|time| time < RETRY_GRACE)
    };
    let waits = info.all_waits().into_iter().filter(|wait| OBSTACLES.contains(&wait.problem.kind));
    let with_grace = |wait: Wait| -> (String, Duration) {
        let grace = if is_retried(&wait) { RETRY_GRACE } else { OBSTACLE_GRACE };
        (wait.problem.message.into(), grace)
    };
    let no_dc = || info.dc.is_none().then(|| ("it has no DC".to_owned(), ELECTION_GRACE));
    waits.map(with_grace).min_by_key(|(_, grace)| *grace).or_else(no_dc)
}

impl Session {
    /// Waits until the cluster is idle, has stopped on this node, or cannot act. In the last case,
    /// returns the obstacle. With `expected`, a resource that keeps failing ends the wait, too.
    pub(super) fn await_idle(&mut self, expected: Option<&Expectation>) -> Result<Option<String>> {
        // The change may have stopped or replaced the daemon behind the connection.
        self.disconnect();
        self.invalidate_cache();
        match self.poll_until_idle(expected) {
            Err(error) if error.exit_code() == model::ExitCode::Disconnect => Ok(None),
            result => result,
        }
    }

    pub(super) fn warn_of_obstacle(&self, obstacle: &str) {
        let text = format!("Warning: The cluster cannot act on everything yet: {obstacle}");
        self.warn(Progress::Action(text));
    }

    fn poll_until_idle(&mut self, expected: Option<&Expectation>) -> Result<Option<String>> {
        let begin = Instant::now();
        let (mut blocked_since, mut reported) = (None, None);
        while begin.elapsed() < SETTLE_TIMEOUT {
            let cluster = self.cluster()?;
            let is_idle = match cluster.wait_idle(INTERVAL) {
                Ok(is_idle) => is_idle,
                // The request fails while there is no DC, and when the DC changes.
                Err(LiveError::Failed(_)) => {
                    cluster.pause(INTERVAL);
                    false
                }
                Err(error) => return Err(error.into()),
            };
            match obstacle(&cluster.info_with_obstacles()?, is_idle) {
                None if is_idle => return Ok(None),
                None => blocked_since = None,
                Some((reason, grace)) => {
                    if blocked_since.get_or_insert_with(Instant::now).elapsed() >= grace {
                        return Ok(Some(reason));
                    }
                    if is_idle {
                        cluster.pause(INTERVAL / 4);
                    }
                }
            }
            if let Some(expected) = expected
                && self.is_looping(expected).unwrap_or(false)
            {
                return Ok(None);
            }
            if !is_idle && self.observer().wants_pending_actions() {
                let cib = self.cib()?;
                let pending = PendingActions::of(&self.without_false_changes(cib));
                if !pending.is_empty() && reported.as_ref() != Some(&pending) {
                    self.report_step(Progress::Waiting(pending.clone()));
                    reported = Some(pending);
                }
            }
        }
        Err(Error::Timeout)
    }
}
