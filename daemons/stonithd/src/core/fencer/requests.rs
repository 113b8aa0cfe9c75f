//! The lifecycle of the fencings that this node coordinates, from the request to the final record.

use std::collections::BTreeSet;

use model::{NodeId, Safeguard};

use super::Fencer;
use crate::core::context::Context;
use crate::core::fencing::Fencing;
use crate::core::history::{Record, State};
use crate::core::interface::{Call, Effect, Message};
use crate::core::limit;
use crate::core::outbox::Outbox;
use crate::core::request::{Action, ClientId, FencingId, Request, Target};

impl Fencer {
    /// Handles a fencing request. No new fencing starts if the target is already confirmed off or
    /// is being fenced.
    pub(super) fn fence(
        &mut self,
        client: Option<ClientId>,
        request: Request,
        out: &mut Outbox<'_>,
    ) {
        if let Some(record) = satisfying_record(&self.context, &request) {
            out.push(Effect::Ended(record.clone()));
            if let Some(client) = client {
                out.push(Effect::Answer { client, result: Ok(record.proof.clone()) });
            }
            return;
        }
        if let Some(client) = client {
            self.clients.add(client, &request);
        }
        let is_same = |record: &&Record| {
            record.completes.is_none()
                && record.request.target.is_same(&request.target)
                && record.request.action.ends_boot() == request.action.ends_boot()
        };
        let known = self.context.in_progress().find(is_same).cloned();
        if let Some(known) = known {
            if let Some(own) = self.fencings.get_mut(&known.id).filter(|_| !request.by_cluster) {
                own.repeat_if_adopted(self.context.now.monotonic);
            }
            if !request.by_cluster
                && (known.request.by_cluster || matches!(known.state, State::Held(_)))
            {
                self.claim_for_operator(known, out);
            }
        } else if request.target.node == Some(self.me()) && request.action.ends_boot() {
            self.handovers.add(request);
        } else {
            self.coordinate(request, out);
        }
    }

    /// Starts a fencing with this node as its coordinator.
    pub(super) fn coordinate(&mut self, request: Request, out: &mut Outbox<'_>) {
        if let Some(why) = unfencing_refusal(&self.context, &request) {
            let record = self.new_record(request, State::Failed(why));
            return self.publish(record, out);
        }
        let hold = limit::hold_reason(&self.context, &request);
        if let Some(why) = &hold {
            out.push(Effect::Warn(format!("{} is not fenced: {why}", request.target.name)));
        }
        let record = self.new_record(request, hold.map_or(State::Pending, State::Held));
        self.fencings.insert(record.id, Fencing::new(&self.context, &record));
        self.publish(record, out);
    }

    /// Handles a request in which a member asks to be fenced. This node coordinates the fencing,
    /// and acknowledges the request by sending the fencing record to that member.
    pub(super) fn take_over(&mut self, from: NodeId, request: Request, out: &mut Outbox<'_>) {
        let target = request.target.clone();
        if let Some(boot) = target.boot {
            self.context.cluster.announce_boot(from, boot);
        }
        self.fence(None, request, out);
        let covers = |record: &&Record| {
            record.request.action.ends_boot()
                && record.request.target.is_same(&target)
                && (!record.has_ended() || record.proves_off())
        };
        if let Some(record) = self.context.history.all().find(covers) {
            out.send(from, Message::Records(vec![record.clone()]));
        }
    }

    /// Starts a new fencing around a fence agent that is still running on this node after the node
    /// that requested it was lost. Returns `true` if there was such an agent.
    ///
    /// The target gets no resources until the agent exits. If the agent succeeds, no second fencing
    /// is needed.
    pub(super) fn adopt_orphan(&mut self, out: &mut Outbox<'_>) -> bool {
        let is_orphaned = |id: FencingId| match self.context.history.get(id) {
            Some(record) => matches!(record.state, State::Failed(_)),
            None => id.by == self.me(),
        };
        let orphan = self.jobs.find_orphan(is_orphaned);
        let Some((orphan, request)) = orphan.filter(|_| Safeguard::HoldWhileFencing.is_enabled())
        else {
            return false;
        };
        let mut record = self.new_record(request, State::Pending);
        record.devices.push(orphan.device.clone());
        if let Some(original) = self.context.history.get(orphan.fencing) {
            (record.was_member, record.readmissions) = (original.was_member, original.readmissions);
        }
        let call = Call { fencing: record.id, ..orphan.clone() };
        let deadline = self.jobs.adopt(&orphan, call.clone()).unwrap_or(self.context.now.monotonic);
        self.fencings.insert(record.id, Fencing::adopt(&self.context, &record, call, deadline));
        self.publish(record, out);
        true
    }

    /// Records an operator's statement that a node is off.
    pub(super) fn confirm(
        &mut self,
        target: Target,
        (client, user): (String, Option<String>),
        was_stopped: bool,
        out: &mut Outbox<'_>,
    ) {
        let proof = format!("an operator has confirmed with {client} that {} is off", target.name);
        let request = Request {
            target,
            action: Action::Off,
            client,
            user,
            reason: "confirmed by an operator".to_owned(),
            by_cluster: false,
            delay_ms: None,
            timeout_ms: self.timeout_ms(),
            tolerance_ms: 0,
        };
        let record = self.new_record(request, State::Done);
        self.publish(Record { proof, was_stopped, ..record }, out);
    }

    /// Marks a fencing as requested by an operator rather than by the cluster, regardless of which
    /// member coordinates it.
    pub(super) fn claim_for_operator(&mut self, record: Record, out: &mut Outbox<'_>) {
        if let Some(fencing) = self.fencings.get_mut(&record.id) {
            fencing.claim_for_operator(self.context.now.monotonic);
        }
        let request = Request { by_cluster: false, ..record.request.clone() };
        self.publish(Record { state: State::Pending, request, ..record }, out);
    }

    /// Cancels the automatic fencings whose target is not in `wanted`, the set of nodes that the
    /// scheduler's latest plan fences.
    pub(super) fn cancel_unwanted(&mut self, wanted: &BTreeSet<NodeId>, out: &mut Outbox<'_>) {
        if !wanted.contains(&self.me()) {
            self.handovers.withdraw();
        }
        for record in self.context.history.open() {
            let Request { target, action, by_cluster, .. } = &record.request;
            let is_wanted = target.node.is_none_or(|node| wanted.contains(&node));
            if *by_cluster && action.ends_boot() && !is_wanted {
                out.send(record.id.by, Message::Needless { fencing: record.id });
            }
        }
    }

    /// Deletes finished fencings from the history. Then resumes the fencings that the limit on
    /// repeated fencings no longer holds back.
    pub(super) fn forget(&mut self, target: Option<&str>, out: &mut Outbox<'_>) {
        self.context.history.forget(target);
        self.release_held(|context, request| limit::hold_reason(context, request).is_none(), out);
    }

    pub(super) fn release_held(
        &mut self,
        is_free: impl Fn(&Context, &Request) -> bool,
        out: &mut Outbox<'_>,
    ) {
        let context = &self.context;
        let mut released = Vec::new();
        for (id, fencing) in &mut self.fencings {
            if fencing.is_held() && is_free(context, fencing.request()) {
                fencing.release(context.now.monotonic);
                released.extend(context.history.get(*id).cloned());
            }
        }
        for record in released {
            // Update whether the target is a member. If it was lost while the fencing was held
            // back, it is spared like any lost node if it returns in time.
            let was_member = self.context.is_admitted(&record.request);
            self.publish(Record { was_member, state: State::Pending, ..record }, out);
        }
    }

    /// Advances every fencing. Returns `true` if a record has changed.
    pub(super) fn advance_fencings(&mut self, out: &mut Outbox<'_>) -> bool {
        let mut has_changed = false;
        let ids: Vec<FencingId> = self.fencings.keys().copied().collect();
        for id in ids {
            has_changed |= self.advance_fencing(id, out).is_some();
        }
        has_changed
    }

    /// Advances one fencing. Returns `Some` if its record has changed.
    fn advance_fencing(&mut self, id: FencingId, out: &mut Outbox<'_>) -> Option<()> {
        let fencing = self.fencings.get_mut(&id)?;
        let record = self.context.history.get(id)?;
        let Some(state) = fencing.advance(&self.context, out) else {
            // Publish that a fence device is running, because another member may be about to fence
            // the same node. Also publish which power supplies are off, so that the other members
            // know this if the local node is lost.
            let device = fencing.acting_device().filter(|_| record.devices.is_empty());
            let interrupted = fencing.interrupted();
            if device.is_none() && interrupted == record.interrupted {
                return None;
            }
            let mut record = Record { interrupted, ..record.clone() };
            record.devices.extend(device.map(str::to_owned));
            self.publish(record, out);
            return Some(());
        };
        let fencing = self.fencings.remove(&id)?;
        let mut record = fencing.finish(&self.context, state, record.clone());
        let is_due = may_complete(&self.context, &record);
        let power_on = if is_due { std::mem::take(&mut record.interrupted) } else { Vec::new() };
        self.publish(record.clone(), out);
        if !power_on.is_empty() {
            self.complete_reboot(id, record.request, power_on, out);
        }
        Some(())
    }

    /// Switches on the power supplies that a fencing has left off, once its target is a member again
    /// or need not stay off. Only one member does this. Returns `true` if it started the operation.
    pub(super) fn restore_power(&mut self, out: &mut Outbox<'_>) -> bool {
        let context = &self.context;
        let cluster = &context.cluster;
        let is_due = |record: &&Record| {
            let target = &record.request.target;
            let is_archived = context.history.get(record.id).is_none();
            let is_postponed = record.is_postponed();
            // Only its coordinator knows that a fencing from the archive is no longer running, and
            // it is the first to know that a target must stay off.
            let coordinator = Some(record.id.by)
                .filter(|by| (is_archived || is_postponed) && cluster.is_present(*by));
            let may_have_power = match cluster.is_member(target) {
                true => cluster.view().quorate,
                false => {
                    is_postponed
                        && (cluster.view().quorate || record.id.by == cluster.me())
                        && may_complete(context, record)
                }
            };
            coordinator.or(cluster.view().lowest()) == Some(cluster.me())
                && may_have_power
                && !context.is_being_fenced(&target.name)
                && record.interrupted.iter().any(|id| context.catalog.device(id).is_some())
        };
        let Some(record) = context.history.unrestored().find(is_due) else { return false };
        let Record { id, request, interrupted, .. } = record.clone();
        self.complete_reboot(id, request, interrupted, out);
        true
    }

    /// Starts switching `devices` on again, after the fencing with the ID `reboot` has switched
    /// them off.
    pub(super) fn complete_reboot(
        &mut self,
        reboot: FencingId,
        request: Request,
        devices: Vec<String>,
        out: &mut Outbox<'_>,
    ) {
        let reason = "completes the reboot".to_owned();
        let request = Request { action: Action::On, reason, by_cluster: false, ..request };
        let record =
            Record { completes: Some(reboot), devices, ..self.new_record(request, State::Pending) };
        self.fencings.insert(record.id, Fencing::power_on(&self.context, &record));
        self.publish(record, out);
    }

    fn new_record(&mut self, request: Request, state: State) -> Record {
        let Context { now, cluster, history, .. } = &self.context;
        self.last_number += 1;
        let mut record = Record {
            id: FencingId { by: cluster.me(), number: self.last_number },
            origin: cluster.name_of(cluster.me()),
            delegate: None,
            devices: Vec::new(),
            proof: String::new(),
            was_member: self.context.is_admitted(&request),
            began: now.wall,
            ended: None,
            refuted: false,
            lifted: false,
            returned: false,
            was_stopped: false,
            stays_off: false,
            readmissions: history.readmissions(&request.target),
            completes: None,
            interrupted: Vec::new(),
            disproved: Vec::new(),
            parameters: std::collections::BTreeMap::new(),
            state,
            request,
        };
        record.ended = record.has_ended().then_some(now.wall);
        record
    }
}

/// Returns `true` if the target of `reboot` may be switched on, because it need not stay off and
/// nobody has switched it off since.
fn may_complete(context: &Context, reboot: &Record) -> bool {
    !context.must_stay_off(&reboot.request) && context.history.awaits_power(reboot)
}

/// Returns the finished fencing that makes a request unnecessary.
fn satisfying_record<'a>(context: &'a Context, request: &Request) -> Option<&'a Record> {
    if request.by_cluster && request.action.ends_boot() {
        return context.history.proof_of(&request.target);
    }
    context.history.all().find(|record| {
        request.tolerance_ms > 0
            && record.state == State::Done
            && !record.refuted
            && (!record.lifted || record.request.target.boot != request.target.boot)
            && record.request.action == request.action
            && record.request.target.name == request.target.name
            && record.ended.is_some_and(|at| at + request.tolerance_ms >= context.now.wall)
    })
}

/// If `request` would switch a node on and that is unsafe now, returns the reason.
fn unfencing_refusal(context: &Context, request: &Request) -> Option<String> {
    let (target, name) = (&request.target, &request.target.name);
    if request.action.ends_boot() {
        return None;
    }
    if context.is_being_fenced(name) {
        return Some(format!("{name} is being fenced"));
    }
    let is_off = !context.cluster.is_member(target) && context.history.proof_of(target).is_some();
    (request.by_cluster && is_off).then(|| format!("{name} was fenced"))
}
