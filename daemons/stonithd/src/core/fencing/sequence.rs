//! A sequence of fence device actions: either one topology level, or the `on` steps that follow it.

use std::collections::BTreeSet;

use model::{Monotonic, NodeId};

use super::offer_table::OfferTable;
use crate::core::context::Context;
use crate::core::offers::Offer;
use crate::core::request::{Action, Request};

/// One action on one device.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) device: String,
    pub(super) action: Action,
    pub(super) effect: StepEffect,
}

/// The effect of a successful step on the target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StepEffect {
    /// The target loses power, and no `on` step follows.
    CutsPower,
    /// The target loses power. A later `on` step can restore it, to complete a reboot or to abort
    /// the fencing.
    InterruptsPower,
    /// The target loses its storage or network, and keeps running.
    CutsStorage,
    /// The target gets its power or its storage back.
    Restores,
}

impl StepEffect {
    /// Returns `true` if the target must stop responding after this step.
    pub(super) fn silences(self) -> bool {
        matches!(self, Self::CutsPower | Self::InterruptsPower)
    }
}

/// A list of fencing steps that run in order. If a step fails on one member, it is tried on the
/// next, until it succeeds.
#[derive(Clone, Debug)]
pub(super) struct Sequence {
    steps: Vec<Step>,
    /// The number of finished steps.
    position: usize,
    /// The members that have failed at the current step.
    failed_members: BTreeSet<NodeId>,
    /// The deadline of the last finished step that cut the target's power.
    power_cut_by: Monotonic,
}

impl Sequence {
    pub(super) fn new(steps: Vec<Step>) -> Self {
        Self { steps, position: 0, failed_members: BTreeSet::new(), power_cut_by: Monotonic(0) }
    }

    /// Returns the steps of a topology level. A reboot with several devices first switches all of
    /// them off, because a node with several power supplies is off only when all of them are.
    /// So does a reboot whose target must stay off for a while.
    pub(super) fn for_level(
        context: &Context,
        devices: Vec<String>,
        request: &Request,
        offers: &OfferTable,
    ) -> Self {
        let action = request.action;
        let cuts_power = |device: &String| !offers.any(device, |offer| offer.unfences);
        let can_keep_off =
            |device: &String| cuts_power(device) && !offers.any(device, |offer| offer.lacks_off);
        let is_split = (action.ends_boot() && devices.len() > 1)
            || (context.must_stay_off(request) && devices.iter().any(can_keep_off));
        let step = |device: String| {
            let effect = if action == Action::On {
                StepEffect::Restores
            } else if !cuts_power(&device) {
                StepEffect::CutsStorage
            } else if is_split && !offers.any(&device, |offer| offer.stays_off) {
                StepEffect::InterruptsPower
            } else {
                StepEffect::CutsPower
            };
            Step { device, action: if is_split { Action::Off } else { action }, effect }
        };
        Self::new(devices.into_iter().map(step).collect())
    }

    /// Returns `true` if the current step is a reboot, and the target must stay off by now.
    pub(super) fn is_outdated(
        &self,
        context: &Context,
        request: &Request,
        offers: &OfferTable,
    ) -> bool {
        self.current().filter(|step| step.action == Action::Reboot).is_some_and(|step| {
            let anew = Self::for_level(context, vec![step.device.clone()], request, offers);
            anew.current().is_some_and(|step| step.action == Action::Off)
        })
    }

    /// Returns the steps that switch these devices on.
    pub(super) fn power_on(devices: Vec<String>) -> Self {
        let on = |device| Step { device, action: Action::On, effect: StepEffect::Restores };
        Self::new(devices.into_iter().map(on).collect())
    }

    pub(super) fn current(&self) -> Option<&Step> {
        self.steps.get(self.position)
    }

    pub(super) fn done(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().take(self.position)
    }

    pub(super) fn power_cut_by(&self) -> Monotonic {
        self.power_cut_by
    }

    /// Moves on to the next step. `deadline` is the deadline that applied to the step that has just
    /// finished.
    pub(super) fn finish_step(&mut self, deadline: Monotonic) {
        if self.current().is_some_and(|step| step.effect.silences()) {
            self.power_cut_by = deadline;
        }
        self.position += 1;
        self.failed_members.clear();
    }

    pub(super) fn note_failure(&mut self, member: NodeId) {
        self.failed_members.insert(member);
    }

    /// Returns the best member for the current step, excluding those on which the step has failed.
    pub(super) fn next_member<'a>(
        &self,
        me: NodeId,
        request: &Request,
        offers: &'a OfferTable,
    ) -> Option<(NodeId, &'a Offer)> {
        let (step, target) = (self.current()?, request.target.node);
        let needs_target = |offer: &Offer| step.action == Action::On && offer.on_target;
        let candidates = offers.all().filter(|(node, offer)| {
            offer.device == step.device
                && !self.failed_members.contains(node)
                && (!needs_target(offer) || Some(*node) == target)
        });
        // Choose the target itself last, because it could not report the result.
        candidates.min_by_key(|(node, offer)| {
            let is_target = Some(*node) == target && !needs_target(offer);
            (is_target, !offer.verified, *node != me, *node)
        })
    }
}
