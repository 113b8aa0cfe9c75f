//! Aborts starts and promotions, and stops or demotes resources, when a grant has ended.
//!
//! The DC learns of a stop or demotion from its result. An aborted operation is reported as
//! cancelled, but only after that result, so the DC neither counts a failure nor takes a partly
//! started resource for stopped.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::grant::{Grants, Release, Step};
use model::operation::UNPLANNED_TRANSITION_KEY;
use model::remote::is_connection;
use model::{AgentAction, ExecStatus, ExecutorReport, Monotonic, Operation, ResourceId, base_id};

use super::grants::{Due, Holder, Presence, activation, covers};
use super::lane::{Activity, Job, Lane};
use super::{Effect, Executor, KillReason, Level, Now, Outcome, Running, Token};

/// The prefixes of the meta attributes that describe a resource, and not one of its operations.
const RESOURCE_META: [&str; 7] = [
    "CRM_meta_clone",
    "CRM_meta_container_",
    "CRM_meta_globally_unique",
    "CRM_meta_master_",
    "CRM_meta_on_node",
    "CRM_meta_physical_host",
    "CRM_meta_promoted_",
];

fn is_resource_meta(name: &str) -> bool {
    matches!(name, "CRM_meta_notify" | "crm_feature_set")
        || RESOURCE_META.iter().any(|prefix| name.starts_with(prefix))
}

/// Returns a probe of a resource, from which the executor makes its own operations.
fn template(resource: &ResourceId, lane: &Lane) -> Option<Operation> {
    let (agent, mut parameters, node) = match (&lane.latest, &lane.started) {
        (Some(latest), _) => (latest.agent.clone(), latest.parameters.clone(), latest.node.clone()),
        (None, Some(started)) => (started.agent.clone(), BTreeMap::new(), String::new()),
        (None, None) => return None,
    };
    parameters.retain(|name, _| !name.starts_with("CRM_meta_") || is_resource_meta(name));
    Some(Operation {
        resource: resource.clone(),
        agent: lane.started.as_ref().map_or(agent, |started| started.agent.clone()),
        action: AgentAction::Monitor,
        interval_ms: 0,
        timeout_ms: 1,
        start_delay_ms: 0,
        parameters,
        transition_key: UNPLANNED_TRANSITION_KEY.to_owned(),
        node,
    })
}

/// Returns the action that an idle resource needs for `release`. A failed demotion is followed by a
/// stop, and a failed stop is not repeated.
fn next_action(lane: &Lane, release: Release) -> Option<AgentAction> {
    let last = lane.latest.as_ref().map(|operation| &operation.action);
    let has_agent = last.is_some() || lane.started.is_some();
    if !has_agent || !lane.may_be_active() || last == Some(&AgentAction::Stop) {
        return None;
    }
    match release {
        Release::Demote if lane.activity != Activity::Promoted => None,
        Release::Demote if last != Some(&AgentAction::Demote) => Some(AgentAction::Demote),
        Release::Demote | Release::Stop => Some(AgentAction::Stop),
    }
}

impl Executor {
    /// Returns `true` if a timer runs for the end of a grant, or for a step that follows it.
    pub fn has_grant_timer(&self) -> bool {
        self.grants.has_timer()
    }

    pub(super) fn set_grants(&mut self, now: Now, grants: Grants, out: &mut Vec<Effect>) {
        self.grants.replace(now.monotonic, grants);
        let grants = self.grants.grants();
        let lanes = grants.steps.iter().flat_map(|step| self.lanes_of(step));
        let covered: BTreeSet<ResourceId> = lanes.map(|(resource, _)| resource.clone()).collect();
        let saved: BTreeSet<ResourceId> = self.grants.saved_holders().cloned().collect();
        for resource in covered.union(&saved) {
            self.store_holder(resource, covered.contains(resource), out);
        }
        self.save_grants(out);
    }

    /// Handles the node daemon's statement whether it keeps the grants current. If it does not, a
    /// renewal would never arrive.
    pub(super) fn expect_grants(&mut self, now: Now, has_grants: bool, out: &mut Vec<Effect>) {
        self.grants.set_clock_wanted(now.monotonic, has_grants);
        if has_grants {
            self.report_clock(now, out);
        } else {
            self.set_grants(now, Grants::default(), out);
        }
    }

    pub(super) fn report_clock(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.grants.take_clock_due(now.monotonic) {
            out.push(Effect::Report(ExecutorReport::Clock(now.monotonic)));
        }
    }

    pub(super) fn restore_holder(&mut self, holder: Holder) {
        self.grants.note_holder(&holder.template.resource, Some(&holder));
        if let Some(lane) = self.lanes.get_mut(&holder.template.resource) {
            lane.activity = if holder.is_promoted { Activity::Promoted } else { Activity::Active };
            lane.latest = Some(Arc::new(holder.template));
        }
    }

    /// Stores the grants and the aborted operations, if they have changed.
    pub(super) fn save_grants(&mut self, out: &mut Vec<Effect>) {
        out.extend(self.grants.take_unsaved().map(Effect::StoreGrants));
    }

    /// Stores the role of a resource that needs a ticket, if it has changed.
    pub(super) fn save_holder(&mut self, resource: &ResourceId, out: &mut Vec<Effect>) {
        let needs_ticket = self.grants.grants().steps.iter().any(|step| covers(step, resource));
        self.store_holder(resource, needs_ticket, out);
    }

    fn store_holder(&mut self, resource: &ResourceId, needs_ticket: bool, out: &mut Vec<Effect>) {
        let lane = self.lanes.get(resource).filter(|lane| needs_ticket && lane.started.is_some());
        let holder = lane.and_then(|lane| {
            let mut template = template(resource, lane).filter(|one| !is_connection(&one.agent))?;
            template.parameters.retain(|name, _| is_resource_meta(name));
            Some(Holder { template, is_promoted: lane.activity == Activity::Promoted })
        });
        if self.grants.note_holder(resource, holder.as_ref()) {
            out.push(Effect::StoreHolder { resource: resource.clone(), holder });
        }
    }

    /// Returns the instances of a step's resources. A connection is left out, because its stop would
    /// only hide the resources of its remote node from the DC.
    fn lanes_of(&self, step: &Step) -> Vec<(&ResourceId, &Lane)> {
        let mut found = Vec::new();
        for id in &step.resources {
            let similar = self.lanes.range(id.clone()..);
            let similar = similar.take_while(|(other, _)| other.as_str().starts_with(id.as_str()));
            found.extend(similar.filter(|(other, _)| base_id(other.as_str()) == id.as_str()));
        }
        found.retain(|(_, lane)| {
            let latest = lane.latest.as_ref().map(|operation| &operation.agent);
            !latest.or(lane.started.as_ref().map(|one| &one.agent)).is_some_and(is_connection)
        });
        found
    }

    /// Returns the one-time operation that runs for a resource.
    fn running_once(&self, lane: &Lane) -> Option<&Operation> {
        let running = self.running.get(&lane.active?)?;
        Some(&*running.job.operation).filter(|operation| operation.interval_ms == 0)
    }

    fn is_busy(&self, lane: &Lane) -> bool {
        !lane.queue.is_empty() || self.running_once(lane).is_some()
    }

    fn presence(&self, step: &Step) -> Presence {
        let all = self.lanes_of(step).into_iter().map(|(_, lane)| {
            let running = self.running_once(lane);
            let has_role = match step.release {
                Release::Demote => {
                    lane.activity == Activity::Promoted
                        || running.is_some_and(|one| one.action == AgentAction::Promote)
                }
                Release::Stop => {
                    lane.may_be_active() || running.is_some_and(|one| one.name().may_activate())
                }
            };
            if !has_role {
                Presence::Absent
            } else if self.is_busy(lane) || next_action(lane, step.release).is_some() {
                Presence::Holding
            } else {
                Presence::Released
            }
        });
        all.max().unwrap_or(Presence::Absent)
    }

    /// Returns the first due entry of `requested` for an active resource whose grant has ended.
    /// These resources have the limit on agents to themselves, so that no other one delays them.
    pub(super) fn next_urgent(&self, now: Now) -> Option<&(Monotonic, u64, ResourceId)> {
        self.grants.ended(now.monotonic).next()?;
        let is_urgent = |resource: &ResourceId| {
            self.lanes.get(resource).is_some_and(Lane::may_be_active)
                && self.grants.ended(now.monotonic).any(|step| covers(step, resource))
        };
        let mut due = self.requested.iter().take_while(|(at, _, _)| *at <= now.monotonic);
        let next = due.find(|(_, _, resource)| is_urgent(resource))?;
        let once = self.running.values().filter(|one| !one.repeat);
        let taken = once.filter(|one| is_urgent(&one.job.operation.resource)).count();
        (taken < self.capacity.current_limit()).then_some(next)
    }

    /// Does what the ends of the grants call for at this time.
    pub(super) fn enforce_grants(&mut self, now: Now, out: &mut Vec<Effect>) {
        self.withdraw_activations(now, out);
        let presence: Vec<Presence> =
            self.grants.ended(now.monotonic).map(|step| self.presence(step)).collect();
        let grants = self.grants.grants();
        for (position, due) in self.grants.review(now.monotonic, &presence) {
            let Some(step) = grants.steps.get(position) else { continue };
            let resources: Vec<ResourceId> =
                self.lanes_of(step).into_iter().map(|(resource, _)| resource.clone()).collect();
            for resource in &resources {
                self.abort_activation(now, step, resource, out);
                let idle = self.lanes.get(resource).filter(|lane| !self.is_busy(lane));
                let action = idle.and_then(|lane| next_action(lane, step.release));
                if let Some(action) = action.filter(|_| due == Due::Release) {
                    let tickets = step.tickets.join(" or ");
                    let text = format!(
                        "{resource} has lost ticket {tickets}, and no DC has acted in time; this \
                         node runs its {action}"
                    );
                    let subject = Some(resource.clone());
                    out.push(Effect::Log { level: Level::Warn, resource: subject, text });
                    self.release(now, resource, action, step.timeout_ms, out);
                }
            }
        }
        self.report_aborted(now, out);
    }

    /// Removes the starts and promotions that have lost their ticket from the queues.
    fn withdraw_activations(&mut self, now: Now, out: &mut Vec<Effect>) {
        let mut queued: Vec<Arc<Operation>> = Vec::new();
        for step in self.grants.ended(now.monotonic) {
            let jobs = self.lanes_of(step).into_iter().flat_map(|(_, lane)| &lane.queue);
            let operations = jobs.map(|job| Arc::clone(&job.operation));
            queued.extend(operations.filter(|one| one.action == activation(step.release)));
        }
        for one in queued {
            self.withdraw(now, &one.resource, one.name(), one.transition_key.clone(), out);
        }
    }

    fn abort_activation(
        &mut self,
        now: Now,
        step: &Step,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let Some(token) = self.lanes.get(resource).and_then(|lane| lane.active) else { return };
        let Some(running) = self.running.get_mut(&token) else { return };
        if running.ending.is_some() || running.job.operation.action != activation(step.release) {
            return;
        }
        running.ending = Some(KillReason::TicketLost(step.release, step.timeout_ms));
        running.deadline = now.monotonic;
        self.grants.note_abort(&running.job, (step.release, step.timeout_ms));
        let (label, tickets) = (running.job.operation.label(), step.tickets.join(" or "));
        let text = format!("the {label} is aborted, because it has lost ticket {tickets}");
        out.push(Effect::Log { level: Level::Warn, resource: Some(resource.clone()), text });
        self.save_grants(out);
        out.push(Effect::Kill { token });
    }

    /// Continues the abort of a recovered operation, if the previous executor has begun one.
    pub(super) fn resume_abort(&mut self, now: Now, token: Token, out: &mut Vec<Effect>) {
        let Some(running) = self.running.get_mut(&token) else { return };
        let Some((release, timeout_ms)) = self.grants.undo_for(&running.job) else { return };
        running.ending = Some(KillReason::TicketLost(release, timeout_ms));
        running.deadline = now.monotonic;
        out.push(Effect::Kill { token });
    }

    /// Undoes an aborted start or promotion. No other resource can depend on it yet, so this waits
    /// for none.
    pub(super) fn undo_aborted(
        &mut self,
        now: Now,
        running: Running,
        (release, timeout_ms): (Release, u64),
        out: &mut Vec<Effect>,
    ) {
        let operation = Arc::clone(&running.job.operation);
        let outcome = Outcome { status: ExecStatus::Cancelled, ..Outcome::ok() };
        let record = self.record(&running.job, outcome, running.started_wall, 0);
        self.aborted.push(running);
        self.arrivals += 1;
        let Some(lane) = self.lanes.get_mut(&operation.resource) else { return };
        let action = match release {
            Release::Demote => AgentAction::Demote,
            Release::Stop => AgentAction::Stop,
        };
        let undoes = |other: &AgentAction| *other == action || *other == AgentAction::Stop;
        // The previous executor may have begun to undo a recovered operation.
        if lane.latest.as_ref().is_some_and(|latest| undoes(&latest.action)) {
            return;
        }
        if lane.apply_result(&operation, &record, self.arrivals) {
            let (resource, started) = (operation.resource.clone(), lane.started.clone());
            out.push(Effect::Remember { resource, started });
        }
        if !lane.queue.iter().any(|job| undoes(&job.operation.action)) {
            self.release(now, &operation.resource, action, timeout_ms, out);
        }
    }

    /// Reports the aborted operations that have been undone.
    fn report_aborted(&mut self, now: Now, out: &mut Vec<Effect>) {
        for running in std::mem::take(&mut self.aborted) {
            let operation = &running.job.operation;
            if self.lanes.get(&operation.resource).is_some_and(|lane| self.is_busy(lane)) {
                self.aborted.push(running);
            } else {
                self.report_cancelled(now, &running.job, operation.transition_key.clone(), out);
            }
        }
    }

    /// Queues a stop or demotion that no DC has sent.
    fn release(
        &mut self,
        now: Now,
        resource: &ResourceId,
        action: AgentAction,
        timeout_ms: u64,
        out: &mut Vec<Effect>,
    ) {
        let template = self.lanes.get(resource).and_then(|lane| template(resource, lane));
        let Some(mut operation) = template else { return };
        operation.parameters.insert("CRM_meta_timeout".to_owned(), timeout_ms.to_string());
        operation.parameters.insert("CRM_meta_name".to_owned(), action.to_string());
        self.grants.note_release(resource.clone());
        self.arrivals += 1;
        let job = Job {
            operation: Arc::new(Operation { action, timeout_ms, ..operation }),
            call_id: self.next_call,
            queued_at: now.monotonic,
            not_before: now.monotonic,
            arrival: self.arrivals,
        };
        self.next_call += 1;
        self.enqueue(now, job, out);
        self.reindex(resource);
    }
}
