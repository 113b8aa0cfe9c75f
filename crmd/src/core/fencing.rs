//! Having nodes fenced: what the plan wants is asked of the fencer, and what that answers is written
//! down before anything relies on it.
//!
//! A fencing is for one boot of a node. It goes on when plans change, and also when the node is
//! lost meanwhile. One that failed is tried again after a pause that grows.

use std::collections::BTreeSet;

use model::{BootId, NodeId, Safeguard};

use super::controller::Controller;
use super::entry::{NodeRecord, RecordState};
use super::graph::{ActionKind, GraphAction};
use super::in_flight::executing_node;
use super::interface::{Duty, Effect, Now};
use super::journal::What;
use super::runner::Began;
use super::state::{UnderWay, Urgency};
use super::task::Task;
use super::waiting::Waiting;

/// By this attribute the scheduler knows that a node has its storage.
const UNFENCED: &str = "#node-unfenced";

/// The digests of the devices that a node was unfenced with: by the action's name for them, and the
/// attribute's.
const DIGESTS: [(&str, &str); 2] =
    [("digests-all", "#digests-all"), ("digests-secure", "#digests-secure")];

impl Controller {
    /// Asks for what the plan wants, unless that is under way.
    pub(super) fn begin_fencing(
        &mut self,
        now: Now,
        action: &GraphAction,
        out: &mut Vec<Effect>,
    ) -> Began {
        let Some(node) = executing_node(action) else { return Began::Failed };
        let verb = action.meta("stonith_action").unwrap_or("reboot").to_owned();
        if verb != "on" && self.has_booted_since(node) {
            // the view may be older than the record: the executor knows which boot this is
            match self.members.get(node) {
                Some(peer) if peer.has_joined() => return Began::Done,
                Some(peer) if !peer.is_silent() => return Began::NotYet,
                Some(_) | None => {}
            }
        }
        if let Some(began) = self.defer_unfencing(node).filter(|_| verb == "on") {
            return began;
        }
        let (boot, ends_boot) = (self.boot_to_fence(node), verb != "on");
        if let Some(under_way) = self.fencings.get_mut(node, boot, ends_boot) {
            // one for an earlier boot would prove nothing of this one
            under_way.action = Some(action.id);
            return Began::InFlight;
        }
        let mut attributes = Vec::new();
        if verb == "on" {
            attributes.push((UNFENCED, now.wall.secs().to_string()));
            for (name, attribute) in DIGESTS {
                attributes.extend(action.meta(name).map(|digest| (attribute, digest.to_owned())));
            }
        }
        let (since, action_id) = (now.monotonic, Some(action.id));
        let under_way = UnderWay { boot, ends_boot, since, action: action_id, attributes };
        self.fencings.begin(node, under_way);
        let delay = action.meta("priority-fencing-delay").and_then(|text| text.parse::<u64>().ok());
        let delay_ms = delay.unwrap_or(0).saturating_mul(1000);
        out.push(Effect::Fence { node, boot, action: verb, delay_ms });
        Began::InFlight
    }

    /// Returns the result of an unfencing that must not be requested now, because the node may run resources that are
    /// active elsewhere.
    fn defer_unfencing(&self, node: NodeId) -> Option<Began> {
        let member = self.members.get(node).filter(|_| Safeguard::UnfenceAfterStop.is_enabled())?;
        if member.is_joining() {
            Some(Began::NotYet)
        } else if self.is_quarantined(node) {
            // The probes are ordered after the unfencing. They run without it.
            Some(Began::Done)
        } else if self
            .records
            .proposed(node)
            .is_some_and(|record| record.state == RecordState::Fenced)
        {
            // The next plan knows that the node was cut off.
            Some(Began::Failed)
        } else {
            // A coordinator cannot read in the log whether the other side has fenced this node, or is doing so
            // now. It starts nothing, so the unfencing can wait for a DC, unless quorum is to be ignored.
            let starts = !self.view.quorate && self.config.options().ignores_quorum();
            let is_in_doubt =
                self.duty() == Duty::Coordinator && (!starts || self.may_run_anything(node));
            if is_in_doubt && member.has_joined() && !self.view.quorate && !starts {
                // The stops of a side without quorum may wait for probes, which are ordered after the unfencing.
                return Some(Began::Done);
            }
            (!member.has_joined() || is_in_doubt).then_some(Began::Failed)
        }
    }

    /// Tells whether a node is back in another boot than the one that may run resources, and runs none
    /// in this one: the plan was made before it came.
    fn has_booted_since(&self, node: NodeId) -> bool {
        let Some(member) = self.view.members.get(&node) else { return false };
        self.records.get(node).is_some_and(|record| record.boot != member.boot)
    }

    /// Returns the boot that is meant when a node is to be fenced now: the latest one. One that never got
    /// a record counts, too: of a pair it may have gone on alone.
    pub fn boot_to_fence(&self, node: NodeId) -> BootId {
        // nothing was ever started on a node that nobody has seen: any boot will do for the proof
        self.records.latest_boot(node).unwrap_or(BootId(0))
    }

    /// A node is confirmed off; `asked` is the boot that is meant, none = an operator vouches for one
    /// that is not here.
    pub(super) fn fenced(
        &mut self,
        now: Now,
        node: NodeId,
        asked: Option<BootId>,
        proof: String,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() {
            return;
        }
        let boot = self.boot_to_fence(node);
        let is_here = self.view.members.contains_key(&node);
        if asked.is_some_and(|asked| asked != boot) || (asked.is_none() && is_here) {
            // it proves that an earlier boot is no more, and nothing of this one
            if asked.is_some_and(|asked| self.fencings.get_mut(node, asked, true).is_some()) {
                self.plan_for_later_boot(now, node, true);
            }
            return;
        }
        let stays = self.view.has_boot(node, boot);
        let record =
            NodeRecord { proof, stays, ..NodeRecord::new(node, boot, RecordState::Fenced) };
        let record = self.with_readmissions(record);
        if self.duty() == Duty::Coordinator || self.records.get(node) == Some(&record) {
            // it can stand nowhere without a log, and one that has it will not tell it again
            self.fencing_confirmed(now, &record, out);
        } else {
            self.propose(now, record, out);
        }
    }

    /// What was asked for has been done to an earlier boot of a node.
    fn plan_for_later_boot(&mut self, now: Now, node: NodeId, ends_boot: bool) {
        let under_way = self.fencings.end(node, ends_boot);
        self.fail_action(under_way.and_then(|under_way| under_way.action));
        let done = if ends_boot { "was confirmed off" } else { "was unfenced" };
        let reason = format!("{} {done}, but is in a later boot", self.name(node));
        self.want_plan(now, Urgency::Now, reason);
    }

    /// The log says that a node is off.
    pub(super) fn fencing_confirmed(
        &mut self,
        now: Now,
        record: &NodeRecord,
        out: &mut Vec<Effect>,
    ) {
        let (node, name) = (record.node, self.name(record.node));
        self.fencings.forget_failures(node);
        if self.fencings.is_news(node, record.boot) {
            let what = What::Fenced { node: name.clone(), proof: record.proof.clone() };
            Self::journal(now, what, out);
        }
        if !self.view.members.contains_key(&node) {
            self.certain_to_be_down(node, out);
        }
        if !self.confirm_fencing(node, true) {
            self.want_plan(now, Urgency::Now, format!("{name} is confirmed off"));
        }
    }

    /// A node was switched on, or has its storage back.
    pub(super) fn unfenced(&mut self, now: Now, node: NodeId, boot: BootId, out: &mut Vec<Effect>) {
        let Some(under_way) = self.fencings.get_mut(node, boot, false) else { return };
        let attributes = std::mem::take(&mut under_way.attributes);
        if boot != self.boot_to_fence(node) {
            return self.plan_for_later_boot(now, node, false);
        }
        for (name, value) in attributes {
            self.set_attribute(node, name, Some(value), out);
        }
        self.fencings.forget_failures(node);
        if !self.confirm_fencing(node, false) {
            self.want_plan(now, Urgency::Soon, format!("{} is unfenced", self.name(node)));
        }
    }

    /// Removes the attributes by which the scheduler takes a node for unfenced.
    pub(super) fn forget_unfencing(&mut self, node: NodeId, out: &mut Vec<Effect>) {
        for name in DIGESTS.map(|(_, attribute)| attribute).into_iter().chain([UNFENCED]) {
            self.set_attribute(node, name, None, out);
        }
    }

    /// Confirms the fencing that the current plan waits for; false if it waits for none.
    fn confirm_fencing(&mut self, node: NodeId, ends_boot: bool) -> bool {
        let Some(under_way) = self.fencings.end(node, ends_boot) else { return false };
        let Some((transition, action)) = self.transition.as_mut().zip(under_way.action) else {
            return false;
        };
        transition.runner.confirm(action)
    }

    /// A fencing came to nothing: what waits for it is not begun, and after a pause another plan is
    /// made.
    pub(super) fn fencing_failed(
        &mut self,
        now: Now,
        node: NodeId,
        (boot, ends_boot): (BootId, bool),
        reason: String,
        out: &mut Vec<Effect>,
    ) {
        if self.fencings.get_mut(node, boot, ends_boot).is_none() {
            return; // nobody wants it any more
        }
        let under_way = self.fencings.end(node, ends_boot);
        let name = self.name(node);
        Self::journal(now, What::FencingFailed { node: name, reason: reason.clone() }, out);
        let attempts = self.config.options().fencing_attempts;
        self.fencings.fail(now.monotonic, node, reason, attempts);
        self.fail_action(under_way.and_then(|under_way| under_way.action));
    }

    /// Has a plan made when a fencing that failed is to be tried again.
    pub(super) fn retry_fencing(&mut self, now: Now) {
        for node in self.fencings.take_due(now.monotonic) {
            let reason = format!("the fencing of {} is tried again", self.name(node));
            self.want_plan(now, Urgency::Now, reason);
        }
    }

    /// Forgets the fencings that the new plan does not want. The fencer ends what a device has begun, and what
    /// that proves counts all the same.
    pub(super) fn forget_needless_fencings(&mut self, out: &mut Vec<Effect>) {
        let Some(transition) = &self.transition else { return };
        let mut wanted: BTreeSet<NodeId> = transition
            .runner
            .graph()
            .actions
            .values()
            .filter(|action| action.task == Task::Fence && action.kind == ActionKind::Cluster)
            .filter_map(executing_node)
            .collect();
        self.fencings.keep_only(&wanted);
        if self.view.quorate {
            // of a member that does not answer the scheduler hears nothing that has it fenced
            let silent = self.members.all().filter(|(_, member)| member.is_silent());
            wanted.extend(silent.map(|(node, _)| node));
            out.push(Effect::KeepFencings(wanted));
        }
    }

    /// Returns the fencings that something waits for.
    pub(super) fn awaited_fencings(&self, now: Now) -> Vec<Waiting> {
        let awaited = self.fencings.awaited(now.monotonic).into_iter();
        awaited.map(|(node, reason)| Waiting::Fencing { node: self.name(node), reason }).collect()
    }
}
