//! Cancels one-time operations that have not started yet.

use model::{OperationName, ResourceId};

use super::{Effect, Executor, Now, unknown_job};

impl Executor {
    /// Removes a one-time operation from the queue and reports it as cancelled.
    ///
    /// Does nothing if the operation has already started or finished, because its own result is
    /// reported.
    pub(super) fn withdraw(
        &mut self,
        now: Now,
        resource: &ResourceId,
        operation: OperationName,
        transition_key: String,
        out: &mut Vec<Effect>,
    ) {
        let mut waiting = None;
        if let Some(lane) = self.lanes.get_mut(resource) {
            let running = lane.active.and_then(|token| self.running.get(&token));
            let mut begun = running.into_iter().chain(&self.aborted);
            let has_begun = begun.any(|one| one.job.operation.transition_key == transition_key);
            if has_begun || lane.history.result_for(&transition_key).is_some() {
                return;
            }
            let place =
                lane.queue.iter().position(|job| job.operation.transition_key == transition_key);
            waiting = place.and_then(|place| lane.queue.remove(place));
            if waiting.is_some() && operation.cancels_recurring() {
                // The recurring operations ended when this one was queued.
                lane.history.forget_recurring();
            }
        }
        let job = waiting.unwrap_or_else(|| unknown_job(now, resource, operation));
        self.report_cancelled(now, &job, transition_key, out);
        self.reindex(resource);
    }
}
