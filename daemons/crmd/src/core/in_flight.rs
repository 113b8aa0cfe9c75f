//! Tracks the operations in flight, whether this controller sent them or an executor reported them.

use std::collections::BTreeMap;
use std::ops::Deref;

use model::operation::RequestDetails;
use model::{
    AgentAction, ExecStatus, Monotonic, NodeId, OcfCode, OpRecord, Operation, OperationName,
    ResourceId,
};

use super::graph::{ActionKind, ActionRef, GraphAction, TransitionGraph};
use super::interface::Now;
use super::relations::Relations;
use super::task::Task;

/// The key of an operation in flight. An operation and its cancellation have separate keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OperationKey {
    pub(super) node: NodeId,
    pub(super) resource: ResourceId,
    pub(super) operation: OperationName,
    /// `true` if this key denotes the cancellation of the operation.
    pub(super) is_cancellation: bool,
}

impl OperationKey {
    /// Returns the key for a graph action, or `None` if the action is not an executor operation.
    pub(super) fn of_action(action: &GraphAction) -> Option<Self> {
        let node = executing_node(action)?;
        let resource = ResourceId::from(action.resource.as_ref()?.id.as_str());
        let (name, is_cancellation) = match (action.kind, &action.task) {
            (ActionKind::Pseudo | ActionKind::Cluster, _)
            | (_, Task::Delete | Task::DeleteHistory) => {
                return None;
            }
            (ActionKind::Resource, Task::Cancel) => {
                (action.meta("operation").map_or(AgentAction::Monitor, Into::into), true)
            }
            (ActionKind::Resource, task) => (task.name().into(), false),
        };
        let operation = OperationName::new(name, action.interval_ms());
        Some(Self { node, resource, operation, is_cancellation })
    }

    /// Returns the key for an operation record.
    pub(super) fn of_record(node: NodeId, record: &OpRecord) -> Self {
        let (resource, operation) = (record.resource.clone(), record.name());
        Self { node, resource, operation, is_cancellation: false }
    }

    /// Returns the smallest possible key for a resource on a node, as a bound for range queries.
    fn first(node: NodeId, resource: ResourceId) -> Self {
        // `Start` sorts before all other actions.
        let operation = OperationName { action: AgentAction::Start, interval_ms: 0 };
        Self { node, resource, operation, is_cancellation: false }
    }

    /// Returns `true` if this key is for `action` and is not a cancellation.
    pub(super) fn is(&self, action: &AgentAction) -> bool {
        !self.is_cancellation && self.operation.action == *action
    }

    /// Returns `true` for a monitor that runs once.
    pub(super) fn is_probe(&self) -> bool {
        self.runs_once() && self.is(&AgentAction::Monitor)
    }

    /// Returns `true` for a non-recurring operation that is not a cancellation.
    pub(super) fn runs_once(&self) -> bool {
        self.operation.interval_ms == 0 && !self.is_cancellation
    }

    /// Returns `true` for an operation that may activate its resource, and is not a cancellation.
    pub(super) fn may_activate(&self) -> bool {
        !self.is_cancellation && self.operation.may_activate()
    }

    /// Returns `true` for an operation that is neither a check nor a notification.
    pub(super) fn changes_state(&self) -> bool {
        self.runs_once() && self.operation.cancels_recurring()
    }

    /// Returns `true` if the key belongs to this node and resource.
    pub(super) fn is_for(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.node == node && self.resource == *resource
    }
}

/// Returns the target node of a graph action.
pub(super) fn executing_node(action: &GraphAction) -> Option<NodeId> {
    action.node_uuid.as_ref()?.parse().ok().map(NodeId)
}

/// An operation that this controller has issued or that an executor reported as running.
#[derive(Clone, Debug)]
pub(super) struct InFlight {
    pub(super) transition_key: String,
    /// The action of a transition that is waiting for this operation's result.
    pub(super) action: Option<ActionRef>,
    /// The sequence number of the command that sent the operation to the executor. `None` if the
    /// operation has not been sent yet, or if this controller only knows of it from an executor's
    /// report.
    pub(super) sequence: Option<u64>,
    /// The time at which the operation becomes overdue and its node is queried, if any.
    pub(super) deadline: Option<Monotonic>,
    pub(super) since: Monotonic,
    /// The request for the executor. `None` for a cancellation, or if this controller only knows of
    /// the operation from an executor's report.
    pub(super) operation: Option<Box<Operation>>,
    pub(super) details: RequestDetails,
    /// The end of the operation's `start-delay`.
    pub(super) begins_at: Monotonic,
    /// The relations in the configuration for which the operation was planned.
    pub(super) relations: Relations,
    pub(super) withdrawal: Withdrawal,
}

/// The effect of an abort on an operation that is still queued in its executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Withdrawal {
    /// The next abort withdraws the operation.
    Possible,
    /// Only maintenance mode withdraws the operation.
    ForMaintenance,
    /// The executor was told not to begin the operation.
    Requested,
    /// The operation runs in any case.
    Excluded,
}

impl InFlight {
    /// Creates an entry with only a transition key and the time it was first seen.
    pub(super) fn new(transition_key: String, since: Monotonic, relations: Relations) -> Self {
        Self {
            transition_key,
            action: None,
            sequence: None,
            deadline: None,
            since,
            operation: None,
            details: RequestDetails::default(),
            begins_at: since,
            relations,
            withdrawal: Withdrawal::Excluded,
        }
    }

    /// Returns `true` if the operation is waiting to be sent.
    pub(super) fn is_held(&self) -> bool {
        self.operation.is_some() && self.sequence.is_none()
    }

    /// Returns the source and target nodes if the operation is part of a live migration.
    pub(super) fn migration(&self) -> Option<(&str, &str)> {
        self.details.migration.as_ref().map(|(source, target)| (source.as_str(), target.as_str()))
    }

    /// Returns the time from the request to the timeout, if it is known.
    pub(super) fn limit_ms(&self) -> Option<u64> {
        let delay_ms = self.operation.as_ref().map_or(0, |sent| sent.start_delay_ms);
        self.details.timeout_ms.map(|timeout_ms| timeout_ms.saturating_add(delay_ms))
    }

    /// Returns `true` if the operation has the same parameters as `action`.
    pub(super) fn has_same_parameters(&self, action: &GraphAction) -> bool {
        let Some(operation) = &self.operation else { return false };
        let sent = operation.parameters.iter().filter(|(name, _)| *name != "crm_feature_set");
        let wanted = action.attributes.iter().filter(|(name, _)| *name != "crm_feature_set");
        sent.eq(wanted)
    }
}

/// The map of all operations in flight.
///
/// There can be thousands, and every result triggers a lookup by resource and a deadline check.
/// Both avoid a full scan.
#[derive(Clone, Debug, Default)]
pub(super) struct Operations {
    all: BTreeMap<OperationKey, InFlight>,
    /// No operation has a deadline before this time, so the search for overdue operations is
    /// skipped until then.
    no_deadline_before: Option<Monotonic>,
    /// The end of the `start-delay` of withdrawn operations. A repeated request does not begin the
    /// delay again, or frequent changes would postpone the operation forever.
    delays: BTreeMap<OperationKey, Monotonic>,
}

impl Deref for Operations {
    type Target = BTreeMap<OperationKey, InFlight>;

    fn deref(&self) -> &Self::Target {
        &self.all
    }
}

impl Operations {
    pub(super) fn insert(&mut self, key: OperationKey, under_way: InFlight) {
        let earliest = self.no_deadline_before.into_iter().chain(under_way.deadline).min();
        self.no_deadline_before = earliest;
        self.all.insert(key, under_way);
    }

    pub(super) fn remove(&mut self, key: &OperationKey) -> Option<InFlight> {
        self.all.remove(key)
    }

    /// Removes and returns all operations on a node.
    pub(super) fn take_of_node(&mut self, node: NodeId) -> BTreeMap<OperationKey, InFlight> {
        let all = std::mem::take(&mut self.all).into_iter();
        let (taken, others) = all.partition(|(key, _)| key.node == node);
        self.all = others;
        taken
    }

    /// Removes an operation that did not begin.
    pub(super) fn remove_withdrawn(&mut self, key: &OperationKey) -> Option<InFlight> {
        let one = self.all.remove(key)?;
        if one.begins_at > one.since {
            self.delays.insert(key.clone(), one.begins_at);
        }
        Some(one)
    }

    /// Returns the part of `delay_ms` that no withdrawn request for this operation has waited.
    pub(super) fn take_delay(&mut self, now: Monotonic, key: &OperationKey, delay_ms: u64) -> u64 {
        self.delays.remove(key).map_or(delay_ms, |end| end.since(now).min(delay_ms))
    }

    /// Forgets the delays of the withdrawn operations that a new plan does not contain.
    pub(super) fn keep_delays_of(&mut self, graph: &TransitionGraph) {
        let planned = || graph.actions.values().filter_map(OperationKey::of_action);
        self.delays.retain(|key, _| planned().any(|one| one == *key));
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Returns a mutable reference to an operation. The caller must not change its deadline.
    pub(super) fn get_mut(&mut self, key: &OperationKey) -> Option<&mut InFlight> {
        self.all.get_mut(key)
    }

    pub(super) fn retain(&mut self, keep: impl FnMut(&OperationKey, &mut InFlight) -> bool) {
        self.all.retain(keep);
    }

    /// Returns the operations for a resource on a node.
    pub(super) fn of(
        &self,
        node: NodeId,
        resource: &ResourceId,
    ) -> impl Iterator<Item = (&OperationKey, &InFlight)> {
        let from = OperationKey::first(node, resource.clone());
        self.all.range(from..).take_while(move |(key, _)| key.is_for(node, resource))
    }

    /// Returns the overdue operations and moves their deadlines to their node's `more_ms` from now.
    pub(super) fn take_late(
        &mut self,
        now: Monotonic,
        more_ms: impl Fn(NodeId) -> u64,
    ) -> Vec<OperationKey> {
        if self.no_deadline_before.is_none_or(|at| now < at) {
            return Vec::new();
        }
        let mut late = Vec::new();
        for (key, under_way) in &mut self.all {
            if under_way.deadline.is_some_and(|at| now >= at) {
                under_way.deadline = Some(now + more_ms(key.node));
                late.push(key.clone());
            }
        }
        self.no_deadline_before = self.deadline();
        late
    }

    /// Returns the earliest deadline.
    pub(super) fn deadline(&self) -> Option<Monotonic> {
        self.all.values().filter_map(|operation| operation.deadline).min()
    }
}

/// Builds the history record for a pending operation.
///
/// The record needs a digest. Without one, the scheduler assumes that the resource's definition has
/// changed and restarts it.
pub(super) fn pending_record(now: Now, operation: &Operation) -> OpRecord {
    let parameters = operation.parameters.iter();
    let op_digest = cib::digest::operation(
        parameters.map(|(name, value)| (name.as_str(), value.as_str())),
        operation.interval_ms,
        cib::digest::Parameters::All,
    );
    OpRecord {
        resource: operation.resource.clone(),
        agent: operation.agent.clone(),
        action: operation.action.clone(),
        interval_ms: operation.interval_ms,
        call_id: -1,
        rc: OcfCode::Unknown.code(),
        status: ExecStatus::Pending,
        exit_reason: String::new(),
        output: Vec::new(),
        transition_key: operation.transition_key.clone(),
        last_rc_change: now.wall,
        exec_time_ms: 0,
        queue_time_ms: 0,
        op_digest,
        restart: None,
        secure: None,
        origin: "controld_record_pending_op".to_owned(),
        request: operation.details(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(node: u32, resource: &str, action: &str, interval_ms: u64) -> OperationKey {
        let operation = OperationName::new(action, interval_ms);
        let (node, resource) = (NodeId(node), resource.into());
        OperationKey { node, resource, operation, is_cancellation: false }
    }

    fn under_way(deadline: Option<u64>) -> InFlight {
        let deadline = deadline.map(Monotonic);
        InFlight { deadline, ..InFlight::new(String::new(), Monotonic(0), Relations::default()) }
    }

    #[test]
    fn the_operations_of_a_resource_are_found_among_others() {
        let mut operations = Operations::default();
        let own = [
            key(2, "b", "start", 0),
            key(2, "b", "monitor", 10),
            OperationKey { is_cancellation: true, ..key(2, "b", "monitor", 10) },
            key(2, "b", "backup", 0),
        ];
        let others = [("a", 2), ("b:1", 2), ("bb", 2), ("c", 2), ("b", 1), ("b", 3)];
        for (resource, node) in others {
            for action in ["start", "monitor", "backup"] {
                operations.insert(key(node, resource, action, 0), under_way(None));
            }
        }
        assert_eq!(operations.of(NodeId(2), &"b".into()).count(), 0);
        for one in &own {
            operations.insert(one.clone(), under_way(None));
        }
        let found: Vec<_> = operations.of(NodeId(2), &"b".into()).map(|(key, _)| key).collect();
        assert_eq!(found, own.iter().collect::<Vec<_>>());
    }

    #[test]
    fn an_overdue_operation_is_reported_once_after_its_deadline() {
        let mut operations = Operations::default();
        let (early, late, never) =
            (key(1, "a", "start", 0), key(1, "b", "start", 0), key(1, "c", "start", 0));
        operations.insert(late.clone(), under_way(Some(200)));
        operations.insert(early.clone(), under_way(Some(100)));
        operations.insert(never, under_way(None));
        assert!(operations.take_late(Monotonic(99), |_| 1_000).is_empty());
        assert_eq!(operations.take_late(Monotonic(100), |_| 1_000), std::slice::from_ref(&early));
        assert!(operations.take_late(Monotonic(150), |_| 1_000).is_empty());
        operations.remove(&early);
        assert_eq!(operations.take_late(Monotonic(200), |_| 1_000), std::slice::from_ref(&late));
        assert!(operations.take_late(Monotonic(1_100), |_| 1_000).is_empty());
        assert_eq!(operations.take_late(Monotonic(1_200), |_| 1_000), [late]);
    }
}
