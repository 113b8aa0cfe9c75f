//! Operations that executors were sent, or that were found under way there.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;

use model::{
    AgentAction, ExecStatus, Monotonic, NodeId, OcfCode, OpRecord, Operation, OperationName,
    ResourceId,
};

use super::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use super::interface::Now;
use super::task::Task;

/// Names an operation that is under way: at most one of a name for a resource on a node, and one that cancels it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct OperationKey {
    pub(super) node: NodeId,
    pub(super) resource: ResourceId,
    pub(super) operation: OperationName,
    /// Whether it ends the operation of that name.
    pub(super) is_cancellation: bool,
}

impl OperationKey {
    /// Returns the key of an action of a graph; none for what no executor does.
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

    /// Returns the key of the operation that a record is about.
    pub(super) fn of_record(node: NodeId, record: &OpRecord) -> Self {
        let (resource, operation) = (record.resource.clone(), record.name());
        Self { node, resource, operation, is_cancellation: false }
    }

    /// Returns a key that is behind no other one for a resource on a node.
    fn first(node: NodeId, resource: ResourceId) -> Self {
        // in the order of actions this one comes first
        let operation = OperationName { action: AgentAction::Start, interval_ms: 0 };
        Self { node, resource, operation, is_cancellation: false }
    }

    /// Tells whether this operation does something, and does not end another one that does it.
    pub(super) fn is(&self, action: &AgentAction) -> bool {
        !self.is_cancellation && self.operation.action == *action
    }

    /// Returns `true` for a monitor that runs once.
    pub(super) fn is_probe(&self) -> bool {
        self.runs_once() && self.is(&AgentAction::Monitor)
    }

    /// Tells whether it runs once on its resource.
    pub(super) fn runs_once(&self) -> bool {
        self.operation.interval_ms == 0 && !self.is_cancellation
    }

    /// Tells whether it is about a resource on a node.
    pub(super) fn is_for(&self, node: NodeId, resource: &ResourceId) -> bool {
        self.node == node && self.resource == *resource
    }
}

/// Returns the keys of all operations that a graph has for executors.
pub(super) fn planned_operations(graph: &TransitionGraph) -> BTreeSet<OperationKey> {
    graph.actions.values().filter_map(OperationKey::of_action).collect()
}

/// Returns the node on which an action of a graph is carried out.
pub(super) fn executing_node(action: &GraphAction) -> Option<NodeId> {
    action.node_uuid.as_ref()?.parse().ok().map(NodeId)
}

/// An operation sent to an executor, or found under way there.
#[derive(Clone, Debug)]
pub(super) struct InFlight {
    /// The key it was sent under.
    pub(super) transition_key: String,
    /// The action of the current transition that its result counts for.
    pub(super) action: Option<ActionId>,
    /// The number it was sent under; none = it was found under way, or not sent yet.
    pub(super) sequence: Option<u64>,
    /// When its node is asked what became of it; none = never.
    pub(super) deadline: Option<Monotonic>,
    pub(super) since: Monotonic,
    /// What was sent; none = it was found under way, or it cancels another.
    pub(super) operation: Option<Box<Operation>>,
    /// The plan it counts for wanted it with other parameters, as far as is known here.
    pub(super) outdated: bool,
    /// Another command for its resource was sent behind it: its result stands for nothing that a
    /// plan has after that command.
    pub(super) followed: bool,
    /// How the status section shows it, where that matters.
    pub(super) shown: Option<Box<OpRecord>>,
    /// Its node was told not to begin it any more.
    pub(super) withdrawn: bool,
}

impl InFlight {
    /// Returns one of which nothing is known but its key and when it was first heard of.
    pub(super) fn new(transition_key: String, since: Monotonic) -> Self {
        Self {
            transition_key,
            action: None,
            sequence: None,
            deadline: None,
            since,
            operation: None,
            outdated: false,
            followed: false,
            shown: None,
            withdrawn: false,
        }
    }

    /// Tells whether it waits to be sent.
    pub(super) fn is_held(&self) -> bool {
        self.operation.is_some() && self.sequence.is_none()
    }

    /// Tells whether it was found under way: nothing is known of it but that.
    pub(super) fn is_found(&self) -> bool {
        self.operation.is_none() && self.sequence.is_none()
    }

    /// Returns source and target, if this is part of a migration.
    pub(super) fn migration(&self) -> Option<(String, String)> {
        let parameters = &self.operation.as_ref()?.parameters;
        let get = |name: &str| parameters.get(name).cloned();
        Some((get("CRM_meta_migrate_source")?, get("CRM_meta_migrate_target")?))
    }

    /// Tells whether an action of a new plan wants the same parameters.
    pub(super) fn is_as_in(&self, action: &GraphAction) -> bool {
        let Some(operation) = &self.operation else { return false };
        let sent = operation.parameters.iter().filter(|(name, _)| *name != "crm_feature_set");
        let wanted = action.attributes.iter().filter(|(name, _)| *name != "crm_feature_set");
        sent.eq(wanted)
    }
}

/// All operations under way, read like a map.
///
/// Thousands can be under way at once, and each result asks about those of its own resource and about deadlines. So
/// neither question walks over all of them.
#[derive(Clone, Debug, Default)]
pub(super) struct Operations {
    all: BTreeMap<OperationKey, InFlight>,
    /// No deadline is earlier.
    no_deadline_before: Option<Monotonic>,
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

    /// Takes out all that is under way on a node.
    pub(super) fn take_of_node(&mut self, node: NodeId) -> BTreeMap<OperationKey, InFlight> {
        let all = std::mem::take(&mut self.all).into_iter();
        let (taken, others) = all.partition(|(key, _)| key.node == node);
        self.all = others;
        taken
    }

    pub(super) fn clear(&mut self) {
        *self = Self::default();
    }

    /// Returns an operation for changing anything but its deadline.
    pub(super) fn get_mut(&mut self, key: &OperationKey) -> Option<&mut InFlight> {
        self.all.get_mut(key)
    }

    /// Returns all operations for changing anything but their deadlines.
    pub(super) fn values_mut(&mut self) -> impl Iterator<Item = &mut InFlight> {
        self.all.values_mut()
    }

    pub(super) fn retain(&mut self, keep: impl FnMut(&OperationKey, &mut InFlight) -> bool) {
        self.all.retain(keep);
    }

    /// Returns what is under way for a resource on a node.
    pub(super) fn of(
        &self,
        node: NodeId,
        resource: &ResourceId,
    ) -> impl Iterator<Item = (&OperationKey, &InFlight)> {
        let from = OperationKey::first(node, resource.clone());
        self.all.range(from..).take_while(move |(key, _)| key.is_for(node, resource))
    }

    /// Another operation comes after what is under way for a resource on a node.
    pub(super) fn note_followed(&mut self, node: NodeId, resource: &ResourceId) {
        let from = OperationKey::first(node, resource.clone());
        let all = self.all.range_mut(from..).take_while(|(key, _)| key.is_for(node, resource));
        all.for_each(|(_, earlier)| earlier.followed = true);
    }

    /// Returns the operations that should have ended, and gives them so much more time.
    pub(super) fn take_late(&mut self, now: Monotonic, more_ms: u64) -> Vec<OperationKey> {
        if self.no_deadline_before.is_none_or(|at| now < at) {
            return Vec::new();
        }
        let mut late = Vec::new();
        for (key, under_way) in &mut self.all {
            if under_way.deadline.is_some_and(|at| now >= at) {
                under_way.deadline = Some(now + more_ms);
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

/// Returns how an operation under way is recorded. Its digest must be there: without one the
/// scheduler takes the resource for redefined and has it restarted.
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
        transition_key: operation.transition_key.clone(),
        last_rc_change: now.wall,
        exec_time_ms: 0,
        queue_time_ms: 0,
        op_digest,
        restart: None,
        secure: None,
        origin: "controld_record_pending_op".to_owned(),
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
        InFlight { deadline, ..InFlight::new(String::new(), Monotonic(0)) }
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
        operations.note_followed(NodeId(2), &"b".into());
        assert_eq!(operations.values().filter(|o| o.followed).count(), own.len());
    }

    #[test]
    fn a_late_operation_is_told_once_in_its_time() {
        let mut operations = Operations::default();
        let (early, late, never) =
            (key(1, "a", "start", 0), key(1, "b", "start", 0), key(1, "c", "start", 0));
        operations.insert(late.clone(), under_way(Some(200)));
        operations.insert(early.clone(), under_way(Some(100)));
        operations.insert(never, under_way(None));
        assert!(operations.take_late(Monotonic(99), 1_000).is_empty());
        assert_eq!(operations.take_late(Monotonic(100), 1_000), std::slice::from_ref(&early));
        assert!(operations.take_late(Monotonic(150), 1_000).is_empty());
        operations.remove(&early);
        assert_eq!(operations.take_late(Monotonic(200), 1_000), std::slice::from_ref(&late));
        assert!(operations.take_late(Monotonic(1_100), 1_000).is_empty());
        assert_eq!(operations.take_late(Monotonic(1_200), 1_000), [late]);
    }
}
