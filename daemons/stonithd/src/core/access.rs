//! Tracks this node's access to the storage, as shown by the results of devices like `fence_scsi`.
//!
//! Such a device fails on a node that was cut off, but also for other reasons. So the agent's
//! `status` action for this node decides whether a failure is a refusal. It runs for each disk,
//! because an agent reports access if the node has any of them.

use std::collections::{BTreeMap, VecDeque};

use model::Monotonic;
use pengine::FenceDevice;

use super::context::Context;
use super::device::{self, AgentTraits};
use super::interface::{AgentCall, Call};
use super::request::FencingId;

/// The time for all `status` actions of a check. The result of the failed fencing waits for them.
const CHECK_TIMEOUT_MS: u64 = 5_000;

/// The parameter that lists the disks of a device.
const DISKS: &str = "devices";

/// The `status` actions that follow a failed fencing.
#[derive(Clone, Debug)]
pub(super) struct AccessCheck {
    /// The error of the fencing.
    pub(super) failure: String,
    calls: VecDeque<AgentCall>,
    deadline: Monotonic,
}

impl AccessCheck {
    /// Returns `true` if all actions have begun.
    pub(super) fn is_complete(&self) -> bool {
        self.calls.is_empty()
    }

    /// Takes the next action, unless the time is over.
    pub(super) fn next_call(&mut self, now: Monotonic) -> Option<AgentCall> {
        let timeout_ms = Some(self.deadline.since(now)).filter(|ms| *ms > 0)?;
        Some(AgentCall { timeout_ms, ..self.calls.pop_front()? })
    }
}

/// What is known about this node's access.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Access {
    #[default]
    Working,
    /// These devices have failed on this node, the last one during `fencing`. The value is `true` if
    /// the device has reported that this node lacks a disk.
    Refused { fencing: FencingId, devices: BTreeMap<String, bool> },
    /// This node was unfenced after a refusal, so further failures have another cause.
    Restored,
}

impl Access {
    /// Returns the check that tells whether this node was cut off, after `call` has failed with
    /// `failure`. Returns `None` if that does not matter, or if the agent cannot tell.
    pub(super) fn check(
        &self,
        context: &Context,
        call: &Call,
        failure: &str,
        deadline: Monotonic,
    ) -> Option<AccessCheck> {
        let mut device = context.local_device(&call.device)?.into_owned();
        let traits = context.catalog.traits(&device.agent)?.ok()?;
        if !self.may_be_refusal(context, call) || !device::can_read_with(&device, traits, "status")
        {
            return None;
        }
        let me = context.cluster.name_of(context.cluster.me());
        if !can_ask_about(&device, traits, &me, &call.target) {
            return None;
        }
        let disks =
            device.parameters.get(DISKS).filter(|list| *list != exec::secrets::MARK)?.clone();
        let status = |disk: &str| {
            device.parameters.insert(DISKS.to_owned(), disk.to_owned());
            Some(AgentCall {
                device: device.id.clone(),
                agent: device.agent.clone(),
                action: "status".to_owned(),
                parameters: device::agent_parameters(&device, traits, "status", Some(&me)).ok()?,
                private: traits.private.clone(),
                timeout_ms: 0,
                origin: None,
            })
        };
        let disks = disks.split([',', ' ']).filter(|disk| !disk.is_empty());
        let calls: VecDeque<AgentCall> = disks.map(status).collect::<Option<_>>()?;
        let deadline = deadline.min(context.now.monotonic + CHECK_TIMEOUT_MS);
        (!calls.is_empty()).then(|| AccessCheck { failure: failure.to_owned(), calls, deadline })
    }

    fn may_be_refusal(&self, context: &Context, call: &Call) -> bool {
        needs_access(context, call) && call.action.ends_boot() && *self != Self::Restored
    }

    /// Records that `device` has reported access to all its disks.
    pub(super) fn note_confirmed(&mut self, device: &str) {
        if let Self::Refused { devices, .. } = self
            && devices.remove(device).is_some()
            && devices.is_empty()
        {
            *self = Self::Working;
        }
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
    pub(super) fn note_failure(&mut self, context: &Context, call: &Call, is_certain: bool) {
        if self.may_be_refusal(context, call) {
            let mut devices = match std::mem::take(self) {
                Self::Refused { devices, .. } => devices,
                Self::Working | Self::Restored => BTreeMap::new(),
            };
            *devices.entry(call.device.clone()).or_default() |= is_certain;
            *self = Self::Refused { fencing: call.fencing, devices };
        }
    }

    /// Lets a refusal count again, because the node that could not be fenced may have returned.
    pub(super) fn forget_restoration(&mut self) {
        if *self == Self::Restored {
            *self = Self::Working;
        }
    }

    pub(super) fn is_certainly_lost(&self) -> bool {
        matches!(self, Self::Refused { devices, .. } if devices.values().any(|is_certain| *is_certain))
    }

    pub(super) fn refused(&self) -> Option<FencingId> {
        match self {
            Self::Refused { fencing, .. } => Some(*fencing),
            Self::Working | Self::Restored => None,
        }
    }
}

/// Returns `true` if the agent's `status` action would refer to the node `me`. A device that serves
/// only `target` may have a fixed plug, or no name for other nodes.
fn can_ask_about(device: &FenceDevice, traits: &AgentTraits, me: &str, target: &str) -> bool {
    let plug = |node| device::passed_plug(device, traits, node);
    device::configured_coverage(device, me) != Some(false)
        && plug(me).is_none_or(|own| Some(own) != plug(target))
}

/// Returns `true` if the device of `call` works only on a node that has access to the storage.
fn needs_access(context: &Context, call: &Call) -> bool {
    let catalog = &context.catalog;
    let traits = catalog.device(&call.device).and_then(|one| catalog.traits(&one.agent)?.ok());
    catalog.unfences(&call.device) && traits.is_some_and(|one| one.on_target)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_device_that_serves_only_the_target_is_not_asked_about_this_node() {
        let traits = AgentTraits { host_argument: Some("plug".into()), ..AgentTraits::default() };
        for (name, value, is_asked) in [
            ("pcmk_host_map", "n1:1;n2:2", true),
            ("pcmk_host_map", "n2:2", false),
            ("plug", "2", false),
        ] {
            let parameters = [(name.to_owned(), value.to_owned())].into();
            let device = FenceDevice { parameters, ..FenceDevice::default() };
            assert_eq!(can_ask_about(&device, &traits, "n1", "n2"), is_asked, "{name}={value}");
        }
    }

    #[test]
    fn a_refusal_ends_only_when_each_device_that_has_failed_confirms_the_access() {
        let fencing = FencingId { by: model::NodeId(1), number: 7 };
        let devices = [("a".to_owned(), false), ("b".to_owned(), true)].into();
        let mut access = Access::Refused { fencing, devices };
        for (device, is_certain) in [("other", true), ("b", false)] {
            access.note_confirmed(device);
            assert_eq!((access.refused(), access.is_certainly_lost()), (Some(fencing), is_certain));
        }
        access.note_confirmed("a");
        assert_eq!(access, Access::Working);
    }
}
