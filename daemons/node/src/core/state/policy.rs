//! The cluster properties that the node daemon itself uses.

use crmd::core::options::Options;
use model::ExecutorPolicy;

use super::remote_tokens::RemoteTokens;

/// The cluster properties that apply on every node, not only on the DC.
#[derive(Clone, Debug)]
pub(in crate::core) struct Policy {
    /// The value of `stonith-enabled`.
    pub(in crate::core) fencing: bool,
    /// `true` if a fence device or a watchdog is configured.
    pub(in crate::core) can_fence: bool,
    /// The value of `have-watchdog`.
    pub(in crate::core) has_watchdog: bool,
    /// The value of `maintenance-mode`.
    pub(in crate::core) is_in_maintenance: bool,
    pub(in crate::core) has_fence_device: bool,
    /// `true` if the configuration has a constraint or a standby of a drill or a rolling restart.
    pub(in crate::core) has_holds: bool,
    /// `true` if a device cuts nodes off from their storage and leaves them running.
    pub(in crate::core) unfencing: bool,
    pub(in crate::core) startup_fencing: bool,
    pub(in crate::core) dc_deadtime_ms: u64,
    /// The limits on concurrently running agents, and whether resources need tickets.
    pub(in crate::core) executor_limits: ExecutorPolicy,
    /// `true` if a partition without quorum acts as if it had quorum.
    pub(in crate::core) ignores_quorum: bool,
    /// `true` if a partition that has lost quorum fences its own members.
    pub(in crate::core) fences_itself: bool,
    /// `true` if a partition without quorum keeps running resources that the other nodes may also
    /// start.
    pub(in crate::core) serves_without_quorum: bool,
    pub(in crate::core) remote_tokens: RemoteTokens,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            fencing: true,
            can_fence: false,
            has_watchdog: false,
            is_in_maintenance: false,
            has_fence_device: false,
            has_holds: false,
            unfencing: false,
            startup_fencing: true,
            dc_deadtime_ms: 0,
            executor_limits: ExecutorPolicy::default(),
            ignores_quorum: false,
            fences_itself: false,
            serves_without_quorum: false,
            remote_tokens: RemoteTokens::default(),
        }
    }
}

impl From<&Options> for Policy {
    fn from(options: &Options) -> Self {
        let is_set = |name| options.properties.get(name).is_some_and(|value| model::is_true(value));
        let ignores_quorum = options.ignores_quorum();
        // With `no-quorum-policy=freeze`, a partition without quorum keeps its resources running.
        // Without fencing, the other nodes start them as well.
        let freezes = options.no_quorum_policy == "freeze" && !options.fencing;
        Self {
            fencing: options.fencing,
            can_fence: options.can_fence,
            has_watchdog: is_set("have-watchdog"),
            is_in_maintenance: options.maintenance,
            has_fence_device: options.has_fence_device,
            has_holds: false,
            unfencing: options.unfencing,
            startup_fencing: options.startup_fencing,
            dc_deadtime_ms: options.dc_deadtime_ms,
            executor_limits: ExecutorPolicy {
                jobs_max: options.node_action_limit,
                load_threshold: options.load_threshold,
                ..ExecutorPolicy::default()
            },
            ignores_quorum,
            fences_itself: matches!(options.no_quorum_policy.as_str(), "fence" | "suicide"),
            serves_without_quorum: ignores_quorum || freezes,
            remote_tokens: RemoteTokens::new(&options.remote_tokens),
        }
    }
}
