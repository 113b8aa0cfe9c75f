//! Actions, orderings, and the store to which all scheduler phases add them.

use std::collections::BTreeMap;

use crate::basics::Few;
use crate::basics::action_cause::{ActionCause, OtherAction};
use crate::basics::index::{ActionIx, NodeIx, ResourceIx};
use crate::basics::role::Role;
use crate::basics::task::Key;
use crate::basics::task::{self, Task};
use crate::state::action_meta::{ActionMeta, Operations};
use crate::state::cluster::{Cluster, QuorumPolicy, Requires};

/// Flags that define how the `first` and `then` actions of an ordering depend on each other.
pub(crate) mod relation {
    /// `then` runs after `first` if both are scheduled.
    pub(crate) const ORDERED: u32 = 1 << 0;
    /// If `first` is required, `then` is required.
    pub(crate) const FIRST_IMPLIES_THEN: u32 = 1 << 1;
    /// If `then` is required, `first` is required.
    pub(crate) const THEN_IMPLIES_FIRST: u32 = 1 << 2;
    /// If `then` is required and its resource is promoted, `first` is required.
    pub(crate) const PROMOTED_IMPLIES_FIRST: u32 = 1 << 3;
    /// If `first` is required, `then` is required on the node of `first`.
    pub(crate) const FIRST_IMPLIES_SAME_NODE_THEN: u32 = 1 << 4;
    /// If `first` is unrunnable, `then` is unrunnable.
    pub(crate) const UNRUNNABLE_FIRST_BLOCKS: u32 = 1 << 5;
    /// If `then` is unrunnable or cannot migrate, `first` is unrunnable.
    pub(crate) const UNMIGRATABLE_THEN_BLOCKS: u32 = 1 << 6;
    /// `first` and `then` are the stop and the start of a restart. If the start is required or
    /// unrunnable, the stop becomes required.
    pub(crate) const INTERMEDIATE_STOP: u32 = 1 << 7;
    /// If the migration `first` is unrunnable, `then` becomes a real action instead of a
    /// pseudo-action.
    pub(crate) const FIRST_ELSE_THEN: u32 = 1 << 8;
    /// If `then` is required, `first` is included in the graph.
    pub(crate) const THEN_IMPLIES_FIRST_GRAPHED: u32 = 1 << 9;
    /// If `first` is required and runnable, `then` is included in the graph.
    pub(crate) const FIRST_IMPLIES_THEN_GRAPHED: u32 = 1 << 10;
    /// The ordering is valid even between an action on a guest node and an action of that guest's
    /// container.
    pub(crate) const GUEST_ALLOWED: u32 = 1 << 11;
    /// The actions must not run concurrently, but are otherwise independent.
    pub(crate) const SERIALIZE: u32 = 1 << 12;
    /// The ordering applies only if both actions are on the same node.
    pub(crate) const IF_ON_SAME_NODE: u32 = 1 << 13;
    /// The ordering applies only if both actions are on the same node. For a `migrate_to`, the
    /// migration target counts as its node.
    pub(crate) const IF_ON_SAME_NODE_OR_TARGET: u32 = 1 << 14;
    /// If `then` is required, `first` becomes optional.
    pub(crate) const THEN_CANCELS_FIRST: u32 = 1 << 15;
    /// `then` is runnable only if a minimum number of its `first` actions with this flag are
    /// runnable.
    pub(crate) const MIN_RUNNABLE: u32 = 1 << 16;
    /// The ordering has no inverse (`symmetrical=false`).
    pub(crate) const ASYMMETRIC: u32 = 1 << 17;
    /// Orders the probe of a bundle's connection after the start of its container.
    pub(crate) const NESTED_PROBE: u32 = 1 << 18;
    /// The ordering applies only if both actions are on the same node and `first` is required.
    pub(crate) const IF_REQUIRED_ON_SAME_NODE: u32 = 1 << 19;
    /// The ordering applies only if `first` is not replaced by a live migration.
    pub(crate) const IF_FIRST_UNMIGRATABLE: u32 = 1 << 20;
}

/// An ordering edge to another action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Edge {
    pub(crate) other: ActionIx,
    pub(crate) flags: u32,
    /// `true` if the edge has been written to the transition graph.
    pub(crate) in_graph: bool,
}

/// A resource operation, node operation or pseudo-action in the plan.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Action {
    pub(crate) resource: Option<ResourceIx>,
    pub(crate) node: Option<NodeIx>,
    pub(crate) task: Task,
    /// The task and interval in the action's operation key. If `name` is set, it is used as the key
    /// instead.
    pub(crate) key: Key,
    pub(crate) name: Option<Box<str>>,
    pub(crate) reason: Option<Box<ActionCause>>,
    pub(crate) meta: ActionMeta,
    pub(crate) needs: Requires,
    pub(crate) priority: i32,
    pub(crate) required_before: u32,
    pub(crate) runnable_before: u32,
    // Flags that determine whether and how the action appears in the transition graph.
    pub(crate) optional: bool,
    pub(crate) runnable: bool,
    pub(crate) pseudo: bool,
    pub(crate) migratable: bool,
    pub(crate) always_in_graph: bool,
    pub(crate) min_runnable: bool,
    pub(crate) migration_aborted: bool,
    /// `true` if the DC executes the action itself, regardless of the state of the action's node.
    pub(crate) on_dc: bool,
    pub(crate) reschedule: bool,
    pub(crate) in_graph: bool,
    pub(crate) processed: bool,
    // The actions that are ordered before and after this one.
    pub(crate) before: Vec<Edge>,
    pub(crate) after: Vec<Edge>,
}

/// One side of an ordering.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum OrderingSide {
    Action(ActionIx),
    /// All non-recurring actions of a resource for this task, including those created later.
    Task(ResourceIx, Task),
}

impl OrderingSide {
    pub(crate) fn of(resource: ResourceIx, task: Task) -> Self {
        Self::Task(resource, task)
    }
}

/// An ordering that has not been resolved to edges between actions yet.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ordering {
    pub(crate) first: OrderingSide,
    pub(crate) then: OrderingSide,
    pub(crate) flags: u32,
}

/// The store of all actions and orderings of a scheduler run.
#[derive(Debug, Default)]
pub(crate) struct ActionBook {
    pub(crate) actions: Vec<Action>,
    /// A counter that is incremented whenever an action of a clone instance or bundle part is
    /// created or mutably borrowed. It is used to invalidate cached action flags.
    changes: u64,
    pub(crate) orderings: Vec<Ordering>,
    by_resource: Vec<ResourceActions>,
    singletons: BTreeMap<Box<str>, ActionIx>,
    operations: Operations,
}

/// The actions of one resource, oldest first.
#[derive(Clone, Debug, Default)]
struct ResourceActions {
    actions: Vec<ActionIx>,
    on: ActionNodes,
    /// The clone that contains this resource or, if there is none, the bundle that contains it.
    whole: Option<ResourceIx>,
    /// If this resource is a clone or bundle, the value of `ActionBook::changes` when an action of
    /// one of its parts was last created or changed.
    changed_inside: u64,
}

/// Records whether all actions of a resource are on one node. This is usual for clone instances,
/// and lets a search for actions on another node skip the resource.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ActionNodes {
    #[default]
    Nowhere,
    One(NodeIx),
    Any,
}

impl ResourceActions {
    fn push(&mut self, action: ActionIx, node: Option<NodeIx>) {
        self.on = match (self.on, node) {
            (ActionNodes::Nowhere, Some(node)) => ActionNodes::One(node),
            (ActionNodes::One(before), Some(node)) if before == node => ActionNodes::One(node),
            _ => ActionNodes::Any,
        };
        self.actions.push(action);
    }
}

impl std::ops::Index<ActionIx> for ActionBook {
    type Output = Action;

    fn index(&self, action: ActionIx) -> &Action {
        &self.actions[action.position()]
    }
}

impl std::ops::IndexMut<ActionIx> for ActionBook {
    fn index_mut(&mut self, action: ActionIx) -> &mut Action {
        if let Some(resource) = self.actions[action.position()].resource {
            self.note_change(resource);
        }
        &mut self.actions[action.position()]
    }
}

/// The number of orderings to reserve per resource. Over-reserving is free, because untouched
/// memory is not committed, whereas growing causes copies and fragmentation.
const ORDERINGS_EXPECTED: usize = 16;
const ACTIONS_EXPECTED: usize = 6;

impl ActionBook {
    /// Reserves capacity for the actions and orderings of `resources` resources.
    pub(crate) fn reserve_for_resources(&mut self, resources: usize) {
        self.orderings.reserve(resources * ORDERINGS_EXPECTED);
        self.actions.reserve(resources * ACTIONS_EXPECTED);
    }

    /// Returns a version number that changes whenever an action inside the clone or bundle `whole`
    /// may have changed.
    pub(crate) fn edition_of_instances(&self, whole: ResourceIx) -> u64 {
        self.by_resource.get(whole.position()).map_or(0, |own| own.changed_inside)
    }

    fn note_change(&mut self, resource: ResourceIx) {
        if let Some(whole) = self.by_resource[resource.position()].whole {
            self.changes += 1;
            self.by_resource[whole.position()].changed_inside = self.changes;
        }
    }

    /// Returns the cache of operation definitions.
    pub(crate) fn operations(&self) -> &Operations {
        &self.operations
    }

    /// Returns the cache of operation definitions, for lookups that may fill it.
    pub(crate) fn operations_mut(&mut self) -> &mut Operations {
        &mut self.operations
    }

    /// Returns a resource's actions, oldest first.
    pub(crate) fn of_resource(&self, resource: ResourceIx) -> &[ActionIx] {
        self.by_resource.get(resource.position()).map_or(&[], |own| &own.actions)
    }

    /// Returns a resource's actions with the given key, newest first. An action without a node
    /// matches any node.
    pub(crate) fn matching(
        &self,
        resource: ResourceIx,
        key: Key,
        node: Option<NodeIx>,
    ) -> Few<ActionIx> {
        self.all_matching(resource, key, node).collect()
    }

    fn all_matching(
        &self,
        resource: ResourceIx,
        key: Key,
        node: Option<NodeIx>,
    ) -> impl Iterator<Item = ActionIx> {
        let own = self.by_resource.get(resource.position());
        let may_match = |own: &&ResourceActions| match (own.on, node) {
            (ActionNodes::One(place), Some(node)) => place == node,
            _ => true,
        };
        let actions: &[ActionIx] = own.filter(may_match).map_or(&[], |own| &own.actions);
        actions.iter().rev().copied().filter(move |action| {
            let action = &self[*action];
            // There are many actions, so do the cheapest comparisons first.
            (node.is_none() || action.node.is_none() || action.node == node)
                && action.key.interval_ms == key.interval_ms
                && action.key.task == key.task
                && action.name.is_none()
        })
    }

    /// Returns a resource's newest action that has the given key and is on exactly `node`.
    pub(crate) fn matching_exactly(
        &self,
        resource: ResourceIx,
        key: Key,
        node: NodeIx,
    ) -> Option<ActionIx> {
        self.of_resource(resource).iter().rev().copied().find(|action| {
            let action = &self[*action];
            action.key == key && action.node == Some(node)
        })
    }

    /// Returns a resource's newest non-recurring action for a task. If `node` is given, the action
    /// must be on exactly that node.
    pub(crate) fn first_action(
        &self,
        resource: ResourceIx,
        task: Task,
        node: Option<NodeIx>,
    ) -> Option<ActionIx> {
        let mut found = self.all_matching(resource, Key::once(task), node);
        found.find(|action| node.is_none() || self[*action].node == node)
    }

    /// Finds or creates an action of a resource.
    pub(crate) fn action(
        &mut self,
        cluster: &mut Cluster,
        resource: ResourceIx,
        key: Key,
        task: Task,
        node: Option<NodeIx>,
        optional: bool,
    ) -> ActionIx {
        // If several actions match, as when no node is given, use the oldest.
        let found = self.all_matching(resource, key, node).last();
        let index = match found {
            Some(index) => {
                if self[index].node.is_none() {
                    self[index].node = node;
                }
                index
            }
            None => self.make(cluster, Some(resource), key, None, task, node, optional),
        };
        self.refresh(cluster, index, optional);
        index
    }

    /// Finds or creates a non-recurring action of a resource.
    pub(crate) fn simple(
        &mut self,
        cluster: &mut Cluster,
        resource: ResourceIx,
        task: Task,
        node: Option<NodeIx>,
        optional: bool,
    ) -> ActionIx {
        self.action(cluster, resource, Key::once(task), task, node, optional)
    }

    /// Finds or creates a pseudo-action of a resource.
    pub(crate) fn pseudo(
        &mut self,
        cluster: &mut Cluster,
        resource: ResourceIx,
        task: Task,
        optional: bool,
        runnable: bool,
    ) -> ActionIx {
        let index = self.simple(cluster, resource, task, None, optional);
        let action = &mut self[index];
        action.pseudo = true;
        if runnable {
            action.runnable = true;
        }
        index
    }

    /// Finds or creates an action that has no resource, identified by its full name.
    pub(crate) fn named(
        &mut self,
        cluster: &mut Cluster,
        name: &str,
        task: Task,
        node: Option<NodeIx>,
        optional: bool,
    ) -> ActionIx {
        let index = match self.singletons.get(name) {
            Some(index) => *index,
            None => {
                let key = Key::once(task);
                self.make(cluster, None, key, Some(name.into()), task, node, optional)
            }
        };
        if !optional {
            self[index].optional = false;
        }
        index
    }

    /// Finds an action that has no resource by its full name.
    pub(crate) fn find_named(&self, name: &str) -> Option<ActionIx> {
        self.singletons.get(name).copied()
    }

    #[allow(clippy::too_many_arguments, reason = "private; all of them name the action")]
    fn make(
        &mut self,
        cluster: &mut Cluster,
        resource: Option<ResourceIx>,
        key: Key,
        name: Option<Box<str>>,
        task: Task,
        node: Option<NodeIx>,
        optional: bool,
    ) -> ActionIx {
        let index = ActionIx::at(self.actions.len());
        let mut action = Action {
            resource,
            node,
            task,
            key,
            name,
            reason: None,
            meta: ActionMeta::default(),
            needs: Requires::Nothing,
            priority: 0,
            required_before: 0,
            runnable_before: 0,
            optional,
            runnable: true,
            pseudo: false,
            migratable: false,
            always_in_graph: false,
            min_runnable: false,
            migration_aborted: false,
            on_dc: task == task::LRM_DELETE,
            reschedule: false,
            in_graph: false,
            processed: false,
            before: Vec::new(),
            after: Vec::new(),
        };
        if let Some(resource) = resource {
            if matches!(task, task::START | task::PROMOTE) {
                action.needs = cluster[resource].requires;
            }
            action.meta = self.operations.meta(cluster, resource, key, node);
            let whole = cluster.clone_of(resource).or_else(|| cluster.bundle_of(resource));
            let last = whole.max(Some(resource)).map_or(0, ResourceIx::position);
            if self.by_resource.len() <= last {
                self.by_resource.resize(last + 1, ResourceActions::default());
            }
            let own = &mut self.by_resource[resource.position()];
            own.whole = whole;
            own.push(index, node);
            self.note_change(resource);
        } else if let Some(name) = &action.name {
            self.singletons.insert(name.clone(), index);
        }
        self.actions.push(action);
        index
    }

    /// Updates an action's optional and runnable flags from the state of its resource and node.
    fn refresh(&mut self, cluster: &mut Cluster, index: ActionIx, optional: bool) {
        let action = &self[index];
        let Some(resource) = action.resource else { return };
        if !action.pseudo
            && action.node.is_some()
            && !cluster[resource].managed
            && !action.meta.contains("interval")
        {
            self[index].optional = true;
        } else if !optional {
            self[index].optional = false;
        }
        self.refresh_runnable(cluster, index, resource);
        let action = &self[index];
        if !action.optional {
            match action.task {
                task::STOP => cluster[resource].stopping = true,
                task::START => {
                    cluster[resource].starting = action.runnable;
                }
                _ => {}
            }
        }
    }

    fn refresh_runnable(&mut self, cluster: &mut Cluster, index: ActionIx, resource: ResourceIx) {
        if self[index].pseudo {
            return;
        }
        let Some(node) = self[index].node else {
            self[index].runnable = false;
            return;
        };
        let on_dc = self[index].on_dc;
        if !on_dc
            && !cluster[node].online
            && (!cluster.is_guest(node) || cluster[node].requires_reset)
        {
            self[index].runnable = false;
            let stops = self[index].task == task::STOP;
            if stops && cluster[resource].managed && !cluster[node].unclean {
                self.fence_node(cluster, node, "resource actions are unrunnable", false);
            }
            return;
        }
        if !on_dc && cluster[node].pending {
            self[index].runnable = false;
            return;
        }
        if self[index].needs == Requires::Nothing {
            self[index].reason = None;
            // An action on a guest node is unrunnable if the guest's host is lost and cannot be
            // fenced.
            self[index].runnable = !cluster.is_guest(node) || cluster.can_fence(Some(node));
            return;
        }
        match self.quorum_policy(cluster, resource) {
            QuorumPolicy::Stop => self.block(index, ActionCause::NoQuorum),
            QuorumPolicy::Freeze => {
                let rsc = &cluster[resource];
                if !cluster.is_active(resource, true) || rsc.next_role > rsc.role {
                    self.block(index, ActionCause::QuorumFreeze);
                }
            }
            // With the `fence` policy the action stays runnable, because all nodes of this
            // partition are fenced anyway.
            QuorumPolicy::Ignore | QuorumPolicy::Demote | QuorumPolicy::Fence => {
                self[index].runnable = true;
            }
        }
    }

    fn quorum_policy(&mut self, cluster: &mut Cluster, resource: ResourceIx) -> QuorumPolicy {
        let policy = cluster.properties.quorum_policy;
        if cluster.quorate {
            return QuorumPolicy::Ignore;
        }
        if policy != QuorumPolicy::Demote {
            return policy;
        }
        let rsc = &mut cluster[resource];
        if matches!(rsc.role, Role::Promoted | Role::Unpromoted) {
            if rsc.next_role > Role::Unpromoted {
                rsc.next_role = Role::Unpromoted;
            }
            QuorumPolicy::Ignore
        } else {
            QuorumPolicy::Stop
        }
    }

    /// Updates the existing actions of a resource that will not run anywhere: stops become
    /// required, and starts and normal monitors become unrunnable.
    pub(crate) fn force_stop(&mut self, resource: ResourceIx) {
        for action in self.of_resource(resource).to_vec() {
            let action = &mut self[action];
            match action.task {
                task::STOP => action.optional = false,
                task::START => action.runnable = false,
                _ if action.key.interval_ms > 0 => {
                    let for_stopped = action.meta.get("op_target_rc").is_some_and(|rc| rc == "7");
                    action.runnable &= for_stopped;
                }
                _ => {}
            }
        }
    }

    /// Makes an action unrunnable and records the reason.
    pub(crate) fn block(&mut self, index: ActionIx, reason: ActionCause) {
        self[index].runnable = false;
        self[index].reason = Some(reason.into());
    }

    /// Sets an action's reason. An existing reason is kept unless `overwrite` is set.
    pub(crate) fn set_reason(&mut self, index: ActionIx, reason: ActionCause, overwrite: bool) {
        if overwrite || self[index].reason.is_none() {
            self[index].reason = Some(reason.into());
        }
    }

    /// Adds an ordering.
    pub(crate) fn order(&mut self, first: OrderingSide, then: OrderingSide, flags: u32) {
        if matches!(first, OrderingSide::Action(_)) && first == then {
            return;
        }
        self.orderings.push(Ordering { first, then, flags });
    }

    /// Adds an ordering between two resources' non-recurring actions.
    pub(crate) fn order_tasks(
        &mut self,
        first: (ResourceIx, Task),
        then: (ResourceIx, Task),
        flags: u32,
    ) {
        self.order(OrderingSide::of(first.0, first.1), OrderingSide::of(then.0, then.1), flags);
    }

    /// Returns the resource on one side of an ordering.
    pub(crate) fn resource_at(&self, point: OrderingSide) -> Option<ResourceIx> {
        match point {
            OrderingSide::Action(action) => self[action].resource,
            OrderingSide::Task(resource, _) => Some(resource),
        }
    }

    /// Returns the task on one side of an ordering.
    pub(crate) fn task_at(&self, point: OrderingSide) -> Task {
        match point {
            OrderingSide::Action(action) => self[action].task,
            OrderingSide::Task(_, task) => task,
        }
    }

    /// Returns the actions on one side of an ordering, newest first.
    pub(crate) fn at(&self, point: OrderingSide) -> Few<ActionIx> {
        match point {
            OrderingSide::Action(action) => Few::from([action]),
            OrderingSide::Task(resource, task) => self.matching(resource, Key::once(task), None),
        }
    }

    /// Adds an edge between two actions immediately. Returns `false` if nothing was added, for
    /// example because an edge with one of these flags exists.
    pub(crate) fn order_actions(&mut self, first: ActionIx, then: ActionIx, flags: u32) -> bool {
        if flags == 0 || first == then {
            return false;
        }
        let known = self[first].after.iter().any(|e| e.other == then && e.flags & flags != 0);
        if known {
            return false;
        }
        self[first].after.push(Edge { other: then, flags, in_graph: false });
        self[then].before.push(Edge { other: first, flags, in_graph: false });
        true
    }

    /// Returns an action's operation key as written in the graph.
    pub(crate) fn key_text(&self, cluster: &Cluster, index: ActionIx) -> String {
        let action = &self[index];
        match (&action.name, action.resource) {
            (Some(name), _) => name.to_string(),
            (None, Some(resource)) => key_text(&cluster[resource].id, action.key),
            (None, None) => action.key.task.to_string(),
        }
    }

    /// Marks a node as unclean and schedules its fencing. A guest node is fenced by recovering its
    /// container.
    pub(crate) fn fence_node(
        &mut self,
        cluster: &mut Cluster,
        node: NodeIx,
        reason: &str,
        priority_delay: bool,
    ) {
        use crate::basics::plan::Level;
        let name = cluster[node].name.clone();
        if let Some(container) = cluster.guest_container(node) {
            if !cluster[container].failed {
                let container_id = cluster[container].id.clone();
                if cluster[container].managed {
                    cluster.add_message(
                        Level::Warning,
                        format!("Guest node {name} will be fenced (by recovering its guest resource {container_id}): {reason}"),
                    );
                    // Mark the container for recovery. Do not mark the guest node as unclean,
                    // because the stop of its connection shows when it is down.
                    cluster[node].requires_reset = true;
                    cluster[container].failed = true;
                    cluster[container].stop_if_failed = true;
                } else {
                    cluster.add_message(
                        Level::Notice,
                        format!("Not fencing guest node {name} (otherwise would because {reason}): its guest resource {container_id} is unmanaged"),
                    );
                }
            }
            return;
        }
        if let Some(connection) = cluster[node].connection.filter(|_| cluster[node].remote)
            && cluster[connection].removed_filler
        {
            // The guest and its container were removed from the configuration, so only its
            // connection remains to be stopped.
            cluster[connection].failed = true;
            cluster[connection].stop_if_failed = true;
            return;
        }
        if cluster[node].remote {
            let unmanaged = cluster[node].connection.is_some_and(|c| !cluster[c].managed);
            if unmanaged {
                cluster.add_message(
                    Level::Notice,
                    format!("Not fencing remote node {name} (otherwise would because {reason}): connection is unmanaged"),
                );
            } else if !cluster[node].requires_reset {
                cluster[node].requires_reset = true;
                let how = self.fencing_phrase(cluster, node);
                cluster.add_message(Level::Warning, format!("Remote node {name} {how}: {reason}"));
            }
            cluster[node].unclean = true;
            self.fencing(cluster, node, None, true, Some(reason), false);
            return;
        }
        if cluster[node].unclean {
            return;
        }
        let how = self.fencing_phrase(cluster, node);
        cluster.add_message(Level::Warning, format!("Cluster node {name} {how}: {reason}"));
        cluster[node].unclean = true;
        self.fencing(cluster, node, None, true, Some(reason), priority_delay);
    }

    #[allow(clippy::unused_self, reason = "reads as a sentence beside fence_node")]
    fn fencing_phrase(&self, cluster: &Cluster, node: NodeIx) -> &'static str {
        if cluster.can_fence(Some(node)) { "will be fenced" } else { "is unclean" }
    }

    /// Finds or creates the fencing action of a node.
    pub(crate) fn fencing(
        &mut self,
        cluster: &mut Cluster,
        node: NodeIx,
        operation: Option<&str>,
        optional: bool,
        reason: Option<&str>,
        priority_delay: bool,
    ) -> ActionIx {
        let operation =
            operation.map_or_else(|| cluster.properties.fencing_action.clone(), str::to_owned);
        let mut optional = optional;
        let name = format!("stonith-{}-{operation}", cluster[node].name);
        let known = self.find_named(&name);
        let index = match known {
            Some(index) => index,
            None => {
                let index = self.named(cluster, &name, task::STONITH, Some(node), true);
                let host = &cluster[node];
                let meta = &mut self[index].meta;
                meta.insert("on_node", host.name.clone());
                meta.insert("on_node_uuid", host.id.clone());
                meta.insert("stonith_action", operation.clone());
                if cluster.has_unfencing
                    && crate::state::digest::add_device_digests(cluster, self, index, node)
                {
                    optional = false;
                }
                index
            }
        };
        if cluster.properties.priority_fencing_delay_ms > 0
            && (priority_delay || self[index].meta.contains("priority-fencing-delay"))
        {
            let delay = crate::state::fencing::priority_delay(cluster, node);
            self[index].meta.insert("priority-fencing-delay", delay);
        }
        if !optional && cluster.can_fence(Some(node)) {
            self[index].optional = false;
        }
        if let Some(reason) = reason {
            self.set_reason(index, ActionCause::Other { text: reason.to_owned() }, false);
        }
        index
    }

    /// Schedules clearing a resource's fail count on a node.
    pub(crate) fn clear_fail_count(
        &mut self,
        cluster: &mut Cluster,
        resource: ResourceIx,
        node: NodeIx,
        reason: &str,
    ) -> ActionIx {
        let index = self.simple(cluster, resource, task::CLEAR_FAILCOUNT, Some(node), false);
        self[index].meta.insert("op_no_wait", "true");
        self.set_reason(index, ActionCause::Other { text: reason.to_owned() }, true);
        index
    }

    /// Returns an action's resource id and task, for naming it in the reason why another action is
    /// required or blocked.
    pub(crate) fn describe(&self, cluster: &Cluster, index: ActionIx) -> OtherAction {
        let action = &self[index];
        let has_own_key = action.resource.is_none() && action.task != task::STONITH;
        OtherAction {
            resource: action.resource.map(|resource| cluster[resource].id.clone()),
            task: if has_own_key { self.key_text(cluster, index) } else { action.task.to_string() },
        }
    }
}

/// Formats an operation key: `RESOURCE_TASK_INTERVAL`.
pub(crate) fn key_text(resource: &str, key: Key) -> String {
    let interval = if key.interval_ms == 0 { "0" } else { &key.interval_ms.to_string() };
    [resource, "_", key.task.name(), "_", interval].concat()
}

/// Returns the indices of all existing actions, newest first.
pub(crate) fn newest_first(book: &ActionBook) -> Vec<ActionIx> {
    (0..book.actions.len()).rev().map(ActionIx::at).collect()
}
