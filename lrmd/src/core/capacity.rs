//! Limits the number of concurrent agents based on CPU cores, load and cluster properties.

use model::ExecutorPolicy;

/// The lowest limit that high load can impose, so that one hung agent does not block all others.
const MIN_THROTTLED_LIMIT: usize = 2;

/// The inputs that determine how many agents may run at once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Capacity {
    cores: usize,
    /// This node's `PCMK_node_action_limit`, which overrides the cluster property.
    own_limit: Option<usize>,
    /// The `node-action-limit` cluster property.
    cluster_limit: Option<usize>,
    /// The `load-threshold` cluster property, in percent of all cores.
    load_threshold: Option<u32>,
    /// The current load, in percent of all cores.
    load: u32,
}

impl Capacity {
    pub(crate) fn new(cores: usize, own_limit: Option<usize>) -> Self {
        Self { cores, own_limit, ..Self::default() }
    }

    pub(crate) fn set_policy(&mut self, policy: &ExecutorPolicy) {
        self.cluster_limit = policy.jobs_max;
        self.load_threshold = policy.load_threshold;
    }

    pub(crate) fn set_load(&mut self, percent: u32) {
        self.load = percent;
    }

    /// Returns how many agents may run at once on an idle node.
    pub(crate) fn idle_limit(&self) -> usize {
        self.own_limit.or(self.cluster_limit).unwrap_or(self.cores * 2).max(1)
    }

    /// Returns how many agents may run now. Above the load threshold, the limit shrinks in
    /// proportion to the load.
    pub(crate) fn current_limit(&self) -> usize {
        let idle_limit = self.idle_limit();
        let Some(threshold) = self.load_threshold.filter(|threshold| *threshold < self.load) else {
            return idle_limit;
        };
        let fewer = idle_limit.saturating_mul(threshold as usize) / self.load as usize;
        fewer.max(MIN_THROTTLED_LIMIT).min(idle_limit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn policy(jobs_max: Option<usize>, load_threshold: Option<u32>) -> ExecutorPolicy {
        ExecutorPolicy { jobs_max, load_threshold, ..ExecutorPolicy::default() }
    }

    #[test]
    fn the_job_limit_falls_back_from_node_to_cluster_to_two_per_core() {
        for (own, cluster, wanted) in [
            (None, None, 16),
            (None, Some(5), 5),
            (None, Some(50), 50),
            (Some(3), Some(5), 3),
            (Some(0), None, 1),
        ] {
            let mut capacity = Capacity::new(8, own);
            capacity.set_policy(&policy(cluster, Some(80)));
            assert_eq!(capacity.current_limit(), wanted, "{own:?} {cluster:?}");
        }
    }

    #[test]
    fn high_load_lowers_the_job_limit_but_not_below_two() {
        let mut capacity = Capacity::new(8, None);
        capacity.set_policy(&policy(None, Some(80)));
        for (load, wanted) in [(0, 16), (80, 16), (100, 12), (160, 8), (320, 4), (5_000, 2)] {
            capacity.set_load(load);
            assert_eq!(capacity.current_limit(), wanted, "at {load} %");
        }
        capacity.set_policy(&policy(None, None));
        assert_eq!(capacity.current_limit(), 16, "without a threshold the load does not count");
        capacity.set_policy(&policy(Some(1), Some(80)));
        assert_eq!(capacity.current_limit(), 1);
    }
}
