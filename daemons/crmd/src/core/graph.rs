//! The transition graph, which holds the actions of a plan and their dependencies.
//!
//! It is parsed from the scheduler's XML output.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::AgentAction;
use model::operation::SHUTDOWN_LOCK_PARAMETER;

use super::task::Task;

/// The ID of an action, unique within its graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ActionId(pub u64);

/// An action of one of the transitions in progress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ActionRef {
    pub(super) transition: u64,
    pub(super) id: ActionId,
}

/// The kind of an action, which determines the component that executes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionKind {
    /// An ordering point that executes nothing.
    Pseudo,
    /// A resource operation, run by a node's executor.
    Resource,
    /// An action for the controller or the fencer, such as `stonith`, `do_shutdown` or
    /// `clear_failcount`.
    Cluster,
}

/// The resource of an action, from the graph's `<primitive>` element.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GraphResource {
    /// The resource ID that the executor uses.
    pub id: String,
    /// The clone instance name, if it differs from `id`.
    pub long_id: Option<String>,
    pub class: String,
    pub provider: Option<String>,
    /// The agent type, such as `IPaddr2`.
    pub kind: String,
}

/// An action in a transition graph.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GraphAction {
    pub id: ActionId,
    pub kind: ActionKind,
    /// The operation to perform.
    pub task: Task,
    /// The operation key `RESOURCE_TASK_INTERVAL`, with the resource ID used in the operation
    /// history.
    pub key: String,
    /// The operation key with the scheduler's internal instance name, if it differs from `key`.
    pub internal_key: Option<String>,
    /// The name of the target node.
    pub node: Option<String>,
    /// The ID of the target node.
    pub node_uuid: Option<String>,
    /// The cluster node that executes the action on behalf of a remote node.
    pub router_node: Option<String>,
    /// The target resource. It is set for resource actions and some cluster actions.
    pub resource: Option<GraphResource>,
    /// The contents of the `<attributes>` element.
    pub attributes: BTreeMap<String, String>,
    /// The IDs of the nodes that this action takes down.
    pub downed: Vec<String>,
    /// The IDs of the nodes whose maintenance state must be updated, each with the new state.
    pub maintenance: Vec<(String, bool)>,
    /// `true` if the action has [`pengine::MAY_WAIT_ATTRIBUTE`].
    pub may_wait: bool,
}

impl GraphAction {
    /// Returns the attribute `CRM_meta_{name}`. Dashes in `name` are converted to underscores.
    pub fn meta(&self, name: &str) -> Option<&str> {
        self.attributes.get(&format!("CRM_meta_{}", name.replace('-', "_"))).map(String::as_str)
    }

    /// Returns the ID of the action's resource without an instance number.
    pub fn base_id(&self) -> Option<&str> {
        Some(model::base_id(&self.resource.as_ref()?.id))
    }

    /// Returns `true` if an executor runs `action` for this.
    pub fn runs(&self, action: &AgentAction) -> bool {
        self.kind == ActionKind::Resource && matches!(&self.task, Task::Agent(own) if own == action)
    }

    pub fn is_probe(&self) -> bool {
        self.runs(&AgentAction::Monitor) && self.interval_ms() == 0
    }

    /// Returns `true` for the fencing of a node or a guest, but not for an unfencing.
    pub fn is_fencing(&self) -> bool {
        self.task == Task::Fence && self.meta("stonith_action") != Some("on")
    }

    /// Returns the source and the target if the action is a half of a live migration.
    pub fn migration(&self) -> Option<(&str, &str)> {
        Some((self.meta("migrate_source")?, self.meta("migrate_target")?))
    }

    /// Returns the timeout in milliseconds, or 0 if none is set.
    pub fn timeout_ms(&self) -> u64 {
        self.meta("timeout").and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// Returns the interval in milliseconds, or 0 for a non-recurring action.
    pub fn interval_ms(&self) -> u64 {
        self.meta("interval").and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// Returns the exit status that counts as success.
    pub fn target_rc(&self) -> i32 {
        self.meta("op_target_rc").and_then(|text| text.parse().ok()).unwrap_or(0)
    }
}

/// A set of actions that may start once all their inputs have completed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Synapse {
    /// The priority of the synapse. When a transition is aborted, synapses with a lower priority
    /// than the abort no longer start. A synapse with priority 1,000,000 survives every abort.
    pub priority: i64,
    /// The actions to start. In practice there is exactly one.
    pub actions: Vec<ActionId>,
    /// The actions that must complete first.
    pub inputs: Vec<ActionId>,
}

/// The actions of one scheduler run and the order in which they must be executed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TransitionGraph {
    /// The attributes of the root element, such as `cluster-delay`, `batch-limit` and `recheck-by`.
    pub head: BTreeMap<String, String>,
    /// The synapses, in the scheduler's order.
    pub synapses: Vec<Synapse>,
    pub actions: BTreeMap<ActionId, GraphAction>,
}

/// An error from parsing a transition graph.
#[derive(Debug, Clone, thiserror::Error)]
pub enum GraphError {
    /// The root element is not `<transition_graph>`.
    #[error("expected a <transition_graph>, found <{0}>")]
    NotAGraph(String),
    /// A required attribute is missing or invalid.
    #[error("line {line}: <{element}> has no valid `{attribute}`")]
    Missing { line: u32, element: String, attribute: &'static str },
}

impl TransitionGraph {
    /// Parses a `<transition_graph>` element.
    pub fn from_xml(root: &Element) -> Result<Self, GraphError> {
        if root.name() != "transition_graph" {
            return Err(GraphError::NotAGraph(root.name().to_owned()));
        }
        let mut graph = Self {
            head: root.attributes().map(|(k, v)| (k.to_owned(), v.to_owned())).collect(),
            ..Self::default()
        };
        for element in root.children_named("synapse") {
            let priority = element.get("priority").and_then(|p| p.parse().ok()).unwrap_or(0);
            let mut synapse = Synapse { priority, actions: Vec::new(), inputs: Vec::new() };
            for action in element.children_named("action_set").flat_map(Element::children) {
                let action = read_action(action)?;
                synapse.actions.push(action.id);
                graph.actions.insert(action.id, action);
            }
            for trigger in element.children_named("inputs").flat_map(Element::children) {
                for input in trigger.children() {
                    synapse.inputs.push(read_id(input)?);
                }
            }
            graph.synapses.push(synapse);
        }
        Ok(graph)
    }

    /// Returns the actions in `open` and all actions that precede them.
    pub fn with_inputs(&self, mut open: Vec<ActionId>) -> BTreeSet<ActionId> {
        if open.is_empty() {
            return BTreeSet::new();
        }
        let inputs: BTreeMap<ActionId, &[ActionId]> = self
            .synapses
            .iter()
            .flat_map(|synapse| synapse.actions.iter().map(|id| (*id, synapse.inputs.as_slice())))
            .collect();
        let mut found = BTreeSet::new();
        while let Some(id) = open.pop() {
            if found.insert(id) {
                open.extend(inputs.get(&id).copied().unwrap_or_default());
            }
        }
        found
    }

    /// Returns the actions in `open` and all actions that wait for them.
    pub(super) fn with_followers(&self, mut open: Vec<ActionId>) -> BTreeSet<ActionId> {
        let mut followers: BTreeMap<ActionId, Vec<ActionId>> = BTreeMap::new();
        for synapse in &self.synapses {
            for input in &synapse.inputs {
                followers.entry(*input).or_default().extend(&synapse.actions);
            }
        }
        let mut found = BTreeSet::new();
        while let Some(id) = open.pop() {
            if found.insert(id) {
                open.extend(followers.remove(&id).unwrap_or_default());
            }
        }
        found
    }

    /// Removes actions. The actions that waited for them no longer do.
    pub(super) fn remove(&mut self, removed: &BTreeSet<ActionId>) {
        self.actions.retain(|id, _| !removed.contains(id));
        self.synapses.retain_mut(|synapse| {
            synapse.inputs.retain(|id| !removed.contains(id));
            synapse.actions.retain(|id| !removed.contains(id));
            !synapse.actions.is_empty()
        });
    }

    /// Makes the `later` actions wait for `first`, except those on which it depends.
    pub(super) fn order_after(&mut self, first: ActionId, later: &BTreeSet<ActionId>) {
        if later.is_empty() {
            return;
        }
        let earlier = self.with_inputs(vec![first]);
        for synapse in &mut self.synapses {
            let waits = |id: &ActionId| later.contains(id) && !earlier.contains(id);
            if synapse.actions.iter().any(waits) && !synapse.inputs.contains(&first) {
                synapse.inputs.push(first);
            }
        }
    }

    /// Lets `second` run without `first`. Returns `false` if `first` was not among its inputs.
    pub(super) fn remove_order(&mut self, first: ActionId, second: ActionId) -> bool {
        let synapse = self.synapses.iter_mut().find(|one| one.actions.contains(&second));
        let Some(Synapse { inputs, .. }) = synapse else { return false };
        let was_ordered = inputs.contains(&first);
        inputs.retain(|id| *id != first);
        was_ordered
    }

    /// Makes `first` wait for `second`, unless `second` depends on it through other actions.
    pub(super) fn reverse_order(&mut self, first: ActionId, second: ActionId) {
        let place = |id| self.synapses.iter().position(|one| one.actions.contains(&id));
        let Some((of_first, of_second)) = place(first).zip(place(second)) else { return };
        let mut others = self.synapses[of_second].inputs.clone();
        others.retain(|id| *id != first);
        if !self.with_inputs(others.clone()).contains(&first) {
            self.synapses[of_second].inputs = others;
            self.synapses[of_first].inputs.push(second);
        }
    }

    /// Replaces the orders among `actions`, so that each waits for the one before it.
    pub(super) fn chain(&mut self, actions: &[ActionId]) {
        for synapse in &mut self.synapses {
            if let Some(place) = actions.iter().position(|id| synapse.actions.contains(id)) {
                synapse.inputs.retain(|input| !actions.contains(input));
                synapse.inputs.extend(actions[..place].last());
            }
        }
    }

    /// Returns a numeric attribute of the root element, such as `batch-limit`.
    pub fn head_number(&self, name: &str) -> Option<i64> {
        self.head.get(name).and_then(|text| text.parse().ok())
    }
}

fn read_id(element: &Element) -> Result<ActionId, GraphError> {
    element.id().and_then(|id| id.parse().ok()).map(ActionId).ok_or_else(|| GraphError::Missing {
        line: element.line(),
        element: element.name().to_owned(),
        attribute: "id",
    })
}

fn read_action(element: &Element) -> Result<GraphAction, GraphError> {
    let id = read_id(element)?;
    let need = |attribute: &'static str| {
        element.get(attribute).map(str::to_owned).ok_or_else(|| GraphError::Missing {
            line: element.line(),
            element: element.name().to_owned(),
            attribute,
        })
    };
    let text = |attribute: &str| element.get(attribute).map(str::to_owned);
    let resource = element.child("primitive").map(|p| {
        let of = |attribute: &str| p.get(attribute).map(str::to_owned);
        GraphResource {
            id: of("id").unwrap_or_default(),
            long_id: of("long-id"),
            class: of("class").unwrap_or_default(),
            provider: of("provider"),
            kind: of("type").unwrap_or_default(),
        }
    });
    let nodes = |parent: &str| {
        element
            .child(parent)
            .into_iter()
            .flat_map(Element::children)
            .filter_map(|node| {
                Some((node.id()?.to_owned(), node.get("node_in_maintenance") == Some("1")))
            })
            .collect::<Vec<_>>()
    };
    Ok(GraphAction {
        id,
        kind: match element.name() {
            "rsc_op" => ActionKind::Resource,
            "crm_event" => ActionKind::Cluster,
            _ => ActionKind::Pseudo,
        },
        task: need("operation")?.as_str().into(),
        key: need("operation_key")?,
        internal_key: text("internal_operation_key"),
        node: text("on_node"),
        node_uuid: text("on_node_uuid"),
        router_node: text("router_node"),
        resource,
        attributes: element
            .child("attributes")
            .into_iter()
            .flat_map(|all| {
                // Parameters whose names are not valid XML attribute names are stored as `<param>`
                // elements.
                let params = all.children_named("param");
                let params = params.filter_map(|p| Some((p.get("name")?, p.get("value")?)));
                all.attributes().chain(params)
            })
            .chain(element.get("shutdown-lock").map(|time| (SHUTDOWN_LOCK_PARAMETER, time)))
            .map(|(k, v)| (k.to_owned(), v.to_owned()))
            .collect(),
        downed: nodes("downed").into_iter().map(|(id, _)| id).collect(),
        maintenance: nodes("maintenance"),
        may_wait: element.get(pengine::MAY_WAIT_ATTRIBUTE).is_some(),
    })
}
