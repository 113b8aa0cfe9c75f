//! Lists the recurring operations of a resource with their timing statistics.

use model::{Monotonic, WallTime, base_id};

use super::{Executor, Repetition};

impl Executor {
    /// Returns the recurring operations of a resource. For a clone, includes all instances on this
    /// node.
    ///
    /// An empty `resource` selects all resources.
    pub fn repetitions(&self, now: Monotonic, wall: WallTime, resource: &str) -> Vec<Repetition> {
        let base = |id: &str| base_id(id).to_owned();
        let wanted = base(resource);
        let lanes =
            self.lanes.iter().filter(|(id, _)| wanted.is_empty() || base(id.as_str()) == wanted);
        lanes
            .flat_map(|(id, lane)| {
                let active = lane.active.and_then(|token| self.running.get(&token));
                lane.recurring.iter().map(move |(name, recurring)| {
                    let runs =
                        active.is_some_and(|running| running.job.call_id == recurring.job.call_id);
                    Repetition {
                        resource: id.clone(),
                        operation: name.clone(),
                        timeout_ms: recurring.job.operation.timeout_ms,
                        last: recurring.pace.last(),
                        next: (!runs).then(|| wall + recurring.next_at.since(now)),
                        usual_ms: recurring.pace.usual_ms(),
                        longest_ms: recurring.pace.longest_ms(),
                    }
                })
            })
            .collect()
    }
}
