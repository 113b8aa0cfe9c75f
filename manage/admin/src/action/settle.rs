//! Waits until the cluster has acted on a change.

use std::time::{Duration, Instant};

use client::live::LiveError;
use status::live::LiveInfo;
use status::problem::ProblemKind;

use crate::progress::PendingActions;
use crate::{Error, Progress, Result, Session};

/// The longest time to wait for the cluster's actions.
pub(super) const SETTLE_TIMEOUT: Duration = Duration::from_secs(10 * 60);

/// The interval between checks of the cluster's state.
const INTERVAL: Duration = Duration::from_secs(1);

/// The time for which an obstacle must last, because the change may just have removed it.
const OBSTACLE_GRACE: Duration = Duration::from_secs(2);

/// The time allowed for electing a DC, for example after the change has stopped the former one.
const ELECTION_GRACE: Duration = Duration::from_secs(15);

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
fn obstacle(info: &LiveInfo) -> Option<(String, Duration)> {
    match info.all_waits().into_iter().find(|wait| OBSTACLES.contains(&wait.problem.kind)) {
        Some(wait) => Some((wait.problem.message.into(), OBSTACLE_GRACE)),
        None if info.dc.is_none() => Some(("it has no DC".to_owned(), ELECTION_GRACE)),
        None => None,
    }
}

impl Session {
    /// Waits until the cluster is idle, has stopped on this node, or cannot act.
    pub(super) fn await_idle(&mut self) -> Result {
        // The change may have stopped or replaced the daemon behind the connection.
        self.disconnect();
        self.invalidate_cache();
        match self.poll_until_idle() {
            Err(error) if error.exit_code() == model::ExitCode::Disconnect => Ok(()),
            result => result,
        }
    }

    fn poll_until_idle(&mut self) -> Result {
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
            match obstacle(&cluster.info_with_obstacles()?) {
                None if is_idle => return Ok(()),
                None => blocked_since = None,
                Some((reason, grace)) => {
                    if blocked_since.get_or_insert_with(Instant::now).elapsed() >= grace {
                        let text =
                            format!("Warning: The cluster cannot act on everything yet: {reason}");
                        self.warn(Progress::Action(text));
                        return Ok(());
                    }
                    if is_idle {
                        cluster.pause(INTERVAL / 4);
                    }
                }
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
