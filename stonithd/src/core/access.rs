//! Tracks this node's access to the storage, as shown by the results of devices like `fence_scsi`.
//!
//! Such a device fails on a node that was cut off, but also for other reasons. So the agent's
//! `status` action for this node decides whether a failure is a refusal.

use super::context::Context;
use super::device;
use super::interface::{AgentCall, Call};
use super::request::FencingId;

/// The timeout of the `status` action. The result of the failed fencing waits for it.
const STATUS_TIMEOUT_MS: u64 = 5_000;

/// What is known about this node's access.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Access {
    #[default]
    Working,
    /// The device has failed on this node during the given fencing.
    Refused(FencingId),
    /// This node was unfenced after a refusal, so further failures have another cause.
    Restored,
}

impl Access {
    /// Returns the agent call that tells whether this node was cut off, after `call` has failed.
    /// Returns `None` if that is known already, or cannot be found out within `time_left_ms`.
    pub(super) fn status_call(
        self,
        context: &Context,
        call: &Call,
        time_left_ms: u64,
    ) -> Option<AgentCall> {
        let device = context.local_device(&call.device)?;
        let traits = context.catalog.traits(&device.agent)?.ok()?;
        let is_useful = self == Self::Working
            && call.action.ends_boot()
            && needs_access(context, call)
            && device::can_read_with(&device, traits, "status")
            && time_left_ms > 0;
        let me = is_useful.then(|| context.cluster.name_of(context.cluster.me()))?;
        Some(AgentCall {
            device: device.id.clone(),
            agent: device.agent.clone(),
            action: "status".to_owned(),
            parameters: device::agent_parameters(&device, traits, "status", Some(&me)).ok()?,
            private: traits.private.clone(),
            timeout_ms: time_left_ms.min(STATUS_TIMEOUT_MS),
            origin: None,
        })
    }

    pub(super) fn note_success(&mut self, context: &Context, call: &Call) {
        if !needs_access(context, call) {
            return;
        }
        if call.action.ends_boot() {
            *self = Self::Working;
        } else if self.refused().is_some() {
            *self = Self::Restored;
        }
    }

    /// Records a failure that may be a refusal.
    pub(super) fn note_failure(&mut self, context: &Context, call: &Call) {
        if needs_access(context, call) && call.action.ends_boot() && *self != Self::Restored {
            *self = Self::Refused(call.fencing);
        }
    }

    /// Lets a refusal count again, because the node that could not be fenced may have returned.
    pub(super) fn forget_restoration(&mut self) {
        if *self == Self::Restored {
            *self = Self::Working;
        }
    }

    pub(super) fn refused(self) -> Option<FencingId> {
        match self {
            Self::Refused(fencing) => Some(fencing),
            Self::Working | Self::Restored => None,
        }
    }
}

/// Returns `true` if the device of `call` works only on a node that has access to the storage.
fn needs_access(context: &Context, call: &Call) -> bool {
    let catalog = &context.catalog;
    let traits = catalog.device(&call.device).and_then(|one| catalog.traits(&one.agent)?.ok());
    catalog.unfences(&call.device) && traits.is_some_and(|one| one.on_target)
}
