//! Counts and clears operation failures.

use cib::Element;
use model::journal::{ClearTrigger, JournalEvent, Reason};
use model::{
    AgentAction, BootId, ExecutorCommand, NodeId, OcfCode, OpRecord, OperationName, ResourceId,
};

use super::controller::Controller;
use super::graph::GraphAction;
use super::histories::is_active;
use super::history;
use super::in_flight::executing_node;
use super::interface::{Effect, Now};
use super::remotes::FailureWeight;
use super::runner::StartOutcome;
use super::shutdown_locks::is_locked;
use super::state::Urgency;
use super::status::StatusChange;

/// The maximum time between two failures of an operation for them to count as a repeated failure,
/// in seconds.
const REPEATED_FAILURE_SECS: i64 = 2;

impl Controller {
    /// Returns `true` if this exact failure is in the status section and has therefore been
    /// counted.
    pub(super) fn was_counted(&self, node: NodeId, record: &OpRecord) -> bool {
        self.cluster().last_failure(node, &record.resource).is_some_and(|entry| {
            entry.get("transition-magic") == Some(&record.transition_magic())
                && entry.get("call-id") == Some(&record.call_id.to_string())
                && entry.get("last-rc-change") == Some(&record.last_rc_change.secs().to_string())
        })
    }

    /// Returns `true` if the `last-failure` attribute shows that the same operation also failed
    /// within the last two seconds.
    pub(super) fn failed_just_before(&self, now: Now, node: NodeId, record: &OpRecord) -> bool {
        let name = format!("last-failure-{}#{}", record.resource, record.recorded_name());
        let last = self.attributes.get(node, &name).and_then(|secs| secs.parse::<i64>().ok());
        last.is_some_and(|last| (0..=REPEATED_FAILURE_SECS).contains(&(now.wall.secs() - last)))
    }

    /// Returns `true` if the resource's last recorded failure belongs to this recurring operation.
    pub(super) fn had_failed(&self, node: NodeId, record: &OpRecord) -> bool {
        self.cluster().last_failure(node, &record.resource).is_some_and(|entry| {
            entry.get("transition-key") == Some(&record.transition_key)
                && entry.get("call-id") == Some(&record.call_id.to_string())
        })
    }

    /// Returns the failures in a node's reported history that are not in the status section,
    /// because no DC received them.
    pub(super) fn uncounted_failures(
        &self,
        node: NodeId,
        boot: BootId,
        records: &[OpRecord],
    ) -> Vec<OpRecord> {
        let known_boot = self.section.state_of(node);
        let same_boot =
            known_boot.and_then(|state| state.get("boot-id")) == Some(&boot.to_string());
        records
            .iter()
            .filter(|record| history::counts_as_failure(record))
            .filter(|record| !(same_boot && self.was_counted(node, record)))
            .cloned()
            .collect()
    }

    /// Increments a resource's fail count on a node. A fatal start or stop failure sets it to
    /// `INFINITY`.
    pub(super) fn count_failure(
        &mut self,
        now: Now,
        node: NodeId,
        record: &OpRecord,
        out: &mut Vec<Effect>,
    ) {
        if !history::counts_as_failure(record) {
            return;
        }
        let weight = self.ask_remotes(now, out, |remotes, cluster, requests| {
            remotes.classify_connection_failure(now, cluster, node, record, requests)
        });
        let fatal = match weight {
            FailureWeight::Forgotten => return,
            FailureWeight::Ordinary => self.is_fatal(record),
            FailureWeight::Fatal => true,
        };
        // An earlier cleanup must not erase this failure.
        self.postponed_cleanups.cancel(node, &record.resource);
        let operation = record.recorded_name().to_string();
        let resource = &record.resource;
        let name = format!("fail-count-{resource}#{operation}");
        let request = if fatal { "INFINITY" } else { "value++" };
        let count = super::attributes::evaluate(request, self.attributes.get(node, &name));
        self.set_attribute(node, &name, Some(count.clone()), out);
        let last = format!("last-failure-{resource}#{operation}");
        self.set_attribute(node, &last, Some(now.wall.secs().to_string()), out);
        let (resource, node) = (resource.clone(), self.name(node));
        Self::journal(now, JournalEvent::FailCount { resource, node, operation, count }, out);
    }

    fn is_fatal(&self, record: &OpRecord) -> bool {
        let action = &record.recorded_name().action;
        let head = |name: &str| {
            let head = self.transitions.runners().last().map(|runner| &runner.graph().head);
            head.and_then(|head| head.get(name)).map(|value| value == "INFINITY")
        };
        // A connection stays where it is if its target cannot connect, and would be moved again.
        let connects =
            *action == AgentAction::MigrateFrom && model::remote::is_connection(&record.agent);
        if *action == AgentAction::Start || connects {
            return head("failed-start-offset")
                .unwrap_or(self.config.options().start_failure_is_fatal);
        }
        *action == AgentAction::Stop && head("failed-stop-offset").unwrap_or(true)
    }

    /// Executes a transition's `clear_failcount` action, which is scheduled when failures expire or
    /// the resource changes.
    pub(super) fn clear_fail_count(
        &mut self,
        now: Now,
        action: &GraphAction,
        out: &mut Vec<Effect>,
    ) -> StartOutcome {
        let Some((node, resource)) = resource_on_node(action) else { return StartOutcome::Failed };
        if self.facts().is_last_trace(&resource) {
            return StartOutcome::Done;
        }
        self.clear_counts(node, &resource, None, out);
        self.forget_last_failure(node, &resource, out);
        if self.remotes.id(resource.as_str()).is_some() {
            // A plan that clears a connection's failure does not always start it again.
            self.want_plan(now, Urgency::Soon, Reason::FailuresCleared(resource.clone()));
        }
        self.journal_cleared(now, node, resource, ClearTrigger::Plan, out);
        StartOutcome::Done
    }

    pub(super) fn forget_last_failure(
        &mut self,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        let Some(entry) = self.cluster().last_failure(node, resource) else { return };
        let interval = entry.get("interval").and_then(|n| n.parse().ok()).unwrap_or(0);
        let action = entry.get("operation").unwrap_or_default();
        let operation = OperationName::new(action, interval);
        let name = resource.clone();
        self.emit(StatusChange::ForgetFailure { node, resource: name, operation: None }, out);
        // Clear the failure in the node's executor too. Otherwise the executor would report it
        // again when the node next joins.
        if self.members.get(node).is_some() {
            self.command(node, out, |authority| ExecutorCommand::Forget {
                authority,
                resource: resource.clone(),
                operation: Some(operation),
            });
        }
    }

    /// Returns `true` if a resource is active or migrating on `node` as the connection or the
    /// container of a connected remote node, or as the container of a surplus replica.
    pub(super) fn carries_remote_node(&self, node: NodeId, resource: &ResourceId) -> bool {
        let is_carried = self.remotes.listed().any(|(id, remote)| {
            self.nodes.view().members.contains_key(&id)
                && (remote.name().as_str() == resource.as_str()
                    || remote.container() == Some(resource))
        });
        (is_carried || self.facts().contains_surplus_replica(resource))
            && (is_active(self.status(), node, resource.as_str())
                || self.cluster().is_migrating(node, resource))
    }

    pub(super) fn clear_counts(
        &mut self,
        node: NodeId,
        resource: &ResourceId,
        operation: Option<&OperationName>,
        out: &mut Vec<Effect>,
    ) {
        let prefixes = [format!("fail-count-{resource}#"), format!("last-failure-{resource}#")];
        let suffix = operation.map(|operation| format!("#{operation}"));
        let names: Vec<String> = self
            .attributes
            .names(node)
            .filter(|name| prefixes.iter().any(|prefix| name.starts_with(prefix)))
            .filter(|name| suffix.as_ref().is_none_or(|suffix| name.ends_with(suffix)))
            .map(str::to_owned)
            .collect();
        for name in names {
            self.set_attribute(node, &name, None, out);
        }
        if let Some(mark) = self.facts().outdated_mark(node, resource) {
            self.set_attribute(node, &mark, None, out);
        }
    }

    /// Releases the shutdown locks of a node whose shutdown has ended with a fencing.
    pub(super) fn release_shutdown_locks(&mut self, now: Now, node: NodeId, out: &mut Vec<Effect>) {
        let locked =
            self.cluster().histories_on(node).filter(|one| is_locked(one)).filter_map(Element::id);
        for resource in locked.map(ResourceId::from).collect::<Vec<_>>() {
            self.emit(StatusChange::ForgetResource { node, resource }, out);
            self.want_plan(now, Urgency::Now, Reason::Fenced(self.name(node)));
        }
    }

    pub(super) fn journal_cleared(
        &self,
        now: Now,
        node: NodeId,
        resource: ResourceId,
        trigger: ClearTrigger,
        out: &mut Vec<Effect>,
    ) {
        let id = model::base_id(resource.as_str());
        let deleted = self.config.document().is_some_and(|config| {
            !cib::resources::primitives(config).into_iter().any(|one| one.id() == Some(id))
                && !pengine::all_history_ids(config).iter().any(|other| other == id)
        });
        let node = self.name(node);
        Self::journal(now, JournalEvent::Cleared { resource, node, trigger, deleted }, out);
    }

    /// Injects a failure of a resource at a user's request (`crm_resource --fail`).
    pub(super) fn inject_failure(
        &mut self,
        now: Now,
        node: NodeId,
        resource: &ResourceId,
        out: &mut Vec<Effect>,
    ) {
        if !self.decides() {
            return;
        }
        if let Some(record) = self.cluster().reported_failure(now, node, resource) {
            self.operation_ended(now, node, &record, out);
        }
    }
}

/// Returns the node and resource that an action targets.
pub(super) fn resource_on_node(action: &GraphAction) -> Option<(NodeId, ResourceId)> {
    let resource = ResourceId::from(action.resource.as_ref()?.id.as_str());
    Some((executing_node(action)?, resource))
}

/// Returns `true` for a probe that found its resource active. Such a probe is stored as a failure,
/// because the scheduler expected the resource to be stopped.
pub(super) fn is_good_probe(entry: &Element) -> bool {
    let code = entry.get("rc-code").and_then(|rc| rc.parse().ok()).map(OcfCode::from_code);
    entry.get("operation_key").is_some_and(|key| key.ends_with("_monitor_0"))
        && matches!(code, Some(OcfCode::Ok | OcfCode::RunningPromoted))
}
