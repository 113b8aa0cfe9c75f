//! The resources and nodes that running operations keep from a new plan.

mod overtaking;

use std::collections::{BTreeMap, BTreeSet};

use model::{AgentAction, NodeId, Safeguard};

use super::transition::Terms;
use crate::core::graph::{ActionId, ActionKind, GraphAction, TransitionGraph};
use crate::core::in_flight::executing_node;
use crate::core::relations::{JointRelations, Relations};
use crate::core::task::Task;

/// An operation that runs, or that must follow one that has run.
#[derive(Clone, Copy, Debug)]
pub(in crate::core) struct Occupant<'a> {
    /// The resource, without an instance number.
    pub(in crate::core) resource: &'a str,
    pub(in crate::core) node: NodeId,
    /// The source and the target, if the operation is a half of a live migration.
    pub(in crate::core) migration: Option<(&'a str, &'a str)>,
    /// The relations in the configuration for which the operation was planned.
    pub(in crate::core) relations: &'a Relations,
}

/// A remote node or a guest, whose state the scheduler derives from that of resources.
#[derive(Clone, Debug)]
pub(in crate::core) struct RemoteNode {
    pub(in crate::core) node: NodeId,
    pub(in crate::core) connection: String,
    pub(in crate::core) container: Option<String>,
    pub(in crate::core) is_connected: bool,
    /// `true` if the node has no connection, and may run resources.
    pub(in crate::core) is_lost: bool,
    /// `true` for a guest that has not connected since the start of its container.
    pub(in crate::core) is_booting: bool,
    /// The resources that may be active on the node.
    pub(in crate::core) resources: Vec<String>,
}

/// The facts about a new plan that its graph does not show.
#[derive(Debug)]
pub(in crate::core) struct PlanFacts {
    pub(in crate::core) remotes: Vec<RemoteNode>,
    /// The stops and demotions for lost quorum or a lost ticket.
    pub(in crate::core) urgent_stops: Vec<ActionId>,
    /// The probes that may find a resource which needs such a stop.
    pub(in crate::core) urgent_probes: Vec<ActionId>,
    /// The stops that end the migrations of earlier plans on their sources. They count as running
    /// operations, because the scheduler would restart all that depends on their resources.
    pub(in crate::core) source_stops: Vec<ActionId>,
}

/// The number of a set of related resources.
pub(super) type SetId = usize;

/// The busy resources and nodes at the moment at which a plan was requested.
#[derive(Clone, Debug, Default)]
pub(in crate::core) struct Busy {
    relations: JointRelations,
    set_of: BTreeMap<String, SetId>,
    sets: usize,
    /// The sets on which a transition that was not aborted is still at work.
    in_progress: BTreeSet<SetId>,
    /// The sets that need a continuation when their operations have ended. A transition in progress
    /// has all actions of each other set.
    awaited: BTreeSet<SetId>,
    /// The resources that had an operation themselves, with the nodes on which it ran.
    operated: BTreeMap<String, BTreeSet<NodeId>>,
    migrating: BTreeSet<String>,
    /// The occupied nodes, each with one of the sets that occupy it.
    nodes: BTreeMap<NodeId, SetId>,
}

impl Busy {
    /// `current` has the relations of the new plan, and `node_id` finds a node by its name.
    pub(in crate::core) fn new(
        current: &Relations,
        occupants: &[Occupant<'_>],
        node_id: impl Fn(&str) -> Option<NodeId>,
    ) -> Self {
        let mut busy = Self::default();
        busy.relations.add(current);
        occupants.iter().for_each(|one| busy.relations.add(one.relations));
        for one in occupants {
            let set = busy.add_operation(one.resource, one.node);
            if let Some((source, target)) = one.migration {
                busy.migrating.insert(one.resource.to_owned());
                let ends = [source, target].into_iter().filter_map(&node_id);
                busy.nodes.extend(ends.map(|node| (node, set)));
            }
        }
        busy
    }

    fn add_operation(&mut self, resource: &str, node: NodeId) -> SetId {
        if self.add(resource, self.sets) {
            self.sets += 1;
        }
        let set = self.set_of[resource];
        self.operated.entry(resource.to_owned()).or_default().insert(node);
        self.nodes.insert(node, set);
        set
    }

    /// Lets those of `actions` whose resources are free run at once, and makes these resources busy
    /// for the rest of the plan. Returns the chosen actions.
    pub(super) fn run_first(
        &mut self,
        graph: &mut TransitionGraph,
        actions: &[ActionId],
    ) -> BTreeSet<ActionId> {
        let all = actions.iter().filter_map(|id| graph.actions.get(id));
        let all = all.filter_map(|one| Some((one.id, one.base_id()?, executing_node(one)?)));
        let free: Vec<_> = all.filter(|(_, resource, _)| self.set_of(resource).is_none()).collect();
        let mut first = BTreeSet::new();
        for (id, resource, node) in free {
            self.add_operation(resource, node);
            first.insert(id);
        }
        for synapse in &mut graph.synapses {
            if synapse.actions.iter().any(|id| first.contains(id)) {
                synapse.inputs.clear();
            }
        }
        first
    }

    /// Adds a resource and its relatives to a set. Returns `false` if they are busy already.
    fn add(&mut self, resource: &str, set: SetId) -> bool {
        let is_new = !self.set_of.contains_key(resource);
        if is_new {
            self.awaited.insert(set);
            let related = self.relations.with_related(vec![resource]);
            self.set_of.extend(related.into_iter().map(|id| (id.to_owned(), set)));
        }
        is_new
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sets == 0
    }

    pub(in crate::core) fn contains(&self, resource: &str) -> bool {
        self.set_of.contains_key(resource)
    }

    pub(super) fn set_of(&self, resource: &str) -> Option<SetId> {
        self.set_of.get(resource).copied()
    }

    /// Returns the set of a resource if nothing but the end of its operations is awaited.
    pub(super) fn waiting_set_of(&self, resource: &str) -> Option<SetId> {
        self.set_of(resource).filter(|set| !self.in_progress.contains(set))
    }

    /// Returns `true` if the resource of an action had an operation on the action's node.
    pub(super) fn had_operation(&self, action: &GraphAction) -> bool {
        let nodes = action.base_id().and_then(|id| self.operated.get(id));
        nodes.zip(executing_node(action)).is_some_and(|(nodes, node)| nodes.contains(&node))
    }

    /// Records the sets of the transitions that were not aborted. Those that are not `partial`, and
    /// were not awaited at the `former` plan, need no continuation.
    pub(super) fn note_in_progress(
        &mut self,
        sets: BTreeSet<SetId>,
        mut partial: BTreeSet<SetId>,
        former: &Self,
    ) {
        partial.extend(
            self.set_of.iter().filter(|(id, _)| former.is_awaited(id)).map(|(_, set)| *set),
        );
        self.awaited.retain(|set| !sets.contains(set) || partial.contains(set));
        self.in_progress = sets;
    }

    pub(super) fn is_migrating(&self, resource: &str) -> bool {
        self.migrating.contains(resource)
    }

    pub(super) fn await_set_of(&mut self, resource: &str) {
        self.awaited.extend(self.set_of(resource));
    }

    pub(super) fn await_all(&mut self) {
        self.awaited = (0..self.sets).collect();
    }

    pub(super) fn is_awaited(&self, resource: &str) -> bool {
        self.set_of(resource).is_some_and(|set| self.awaited.contains(&set))
    }

    pub(super) fn awaits_any(&self) -> bool {
        !self.awaited.is_empty()
    }

    pub(super) fn occupy(&mut self, node: NodeId, set: SetId) {
        self.nodes.insert(node, set);
    }

    /// Returns `true` if one of the awaited sets has none of the `running` resources.
    pub(super) fn has_free_set<'a>(&self, running: impl Iterator<Item = &'a str>) -> bool {
        let mut occupied = BTreeSet::new();
        let mut sets =
            running.filter_map(|id| self.set_of(id)).filter(|set| self.awaited.contains(set));
        self.awaits_any()
            && !sets.any(|set| occupied.insert(set) && occupied.len() == self.awaited.len())
    }

    /// Adds the resources that are related through the remote node or guest on which they run.
    pub(super) fn add_remote_nodes(&mut self, remotes: &[RemoteNode], graph: &TransitionGraph) {
        let mut planned: BTreeMap<NodeId, Vec<&str>> = BTreeMap::new();
        let (mut fenced, mut stopped) = (BTreeSet::new(), BTreeSet::new());
        for action in graph.actions.values().take_while(|_| !remotes.is_empty()) {
            let Some(node) = executing_node(action) else { continue };
            fenced.extend(action.is_fencing().then_some(node));
            stopped.extend(action.base_id().filter(|_| action.runs(&AgentAction::Stop)));
            planned.entry(node).or_default().extend(action.base_id());
        }
        // A connection that is still being made holds up nothing, because the plan orders the
        // actions on its node after it, and its host may never respond.
        let carriers = |busy: &Self, remote: &RemoteNode| match &remote.container {
            Some(_) if remote.is_booting => None,
            Some(container) => busy.set_of(container).or_else(|| busy.set_of(&remote.connection)),
            None => busy.set_of(&remote.connection).filter(|_| remote.is_connected),
        };
        let mut open: Vec<&RemoteNode> = remotes.iter().collect();
        while let Some((at, set)) =
            (0..).zip(&open).find_map(|(at, one)| Some((at, carriers(self, one)?)))
        {
            let remote = open.swap_remove(at);
            let active = remote.resources.iter().map(String::as_str);
            for resource in active.chain(planned.remove(&remote.node).unwrap_or_default()) {
                self.add(resource, set);
            }
        }
        // The stop of a connection or a container is the shutdown of its node.
        for remote in remotes.iter().filter(|one| one.is_connected && !fenced.contains(&one.node)) {
            for carrier in remote.container.iter().chain([&remote.connection]) {
                if let Some(set) =
                    self.nodes.get(&remote.node).filter(|_| stopped.contains(carrier.as_str()))
                {
                    self.add(carrier, *set);
                }
            }
        }
    }

    /// Returns the actions that a new plan must leave out, and frees its fencings from them.
    pub(super) fn deferred(
        &self,
        graph: &mut TransitionGraph,
        terms: &Terms,
        in_doubt: &BTreeSet<NodeId>,
    ) -> BTreeSet<ActionId> {
        if self.is_empty() || !Safeguard::RelatedResourcesWait.is_enabled() {
            return BTreeSet::new();
        }
        let TransitionGraph { actions, synapses, .. } = graph;
        let is_busy = |action: &GraphAction| {
            !matches!(action.task, Task::Fence | Task::Shutdown)
                && action.base_id().is_some_and(|id| self.set_of.contains_key(id))
                && !terms.is_urgent(action)
                && !terms.follow_ups.contains(&action.id)
        };
        let with_work =
            actions.values().filter(|action| is_busy(action)).filter_map(executing_node);
        let occupied: BTreeSet<NodeId> = self.nodes.keys().copied().chain(with_work).collect();
        let must_wait = |action: &&GraphAction| {
            let is_on =
                |nodes: &BTreeSet<_>| executing_node(action).is_some_and(|id| nodes.contains(&id));
            is_busy(action)
                || (action.task == Task::Shutdown && is_on(&occupied))
                || (action.is_fencing() && is_on(in_doubt))
        };
        let deferred: BTreeSet<_> = actions.values().filter(must_wait).map(|one| one.id).collect();
        for synapse in synapses {
            let mut own = synapse.actions.iter().filter_map(|id| actions.get(id));
            if own.any(|action| action.kind == ActionKind::Cluster && action.is_fencing()) {
                synapse.inputs.retain(|input| !deferred.contains(input));
            }
        }
        deferred
    }
}
