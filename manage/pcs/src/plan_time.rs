//! Estimates the duration of a transition from the durations of past operations.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use schemars::JsonSchema;
use serde::Serialize;

/// The estimated duration of a transition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Timing {
    /// The length of the critical path in milliseconds.
    pub ms: u64,
    /// The operations of unknown duration, such as `stop of db on node1`.
    pub unknown: Vec<String>,
}

/// Past operation durations in milliseconds, from the status section of a CIB.
#[derive(Debug, Default)]
pub struct Times<'a> {
    /// The duration by resource, operation and node.
    here: BTreeMap<(&'a str, &'a str, &'a str), u64>,
    /// The longest duration on any node, by resource and operation.
    anywhere: BTreeMap<(&'a str, &'a str), u64>,
    /// The longest duration for any resource, by agent and operation.
    agent: BTreeMap<(Agent<'a>, &'a str), u64>,
}

/// An agent's class, provider and type.
type Agent<'a> = [&'a str; 3];

fn agent_of(element: &Element) -> Agent<'_> {
    ["class", "provider", "type"].map(|name| element.get(name).unwrap_or_default())
}

impl<'a> Times<'a> {
    /// Reads the operation history of the resources in `graph`, and of other resources that use the
    /// same agents.
    pub fn of(document: &'a Element, graph: &Element) -> Self {
        let mut times = Self::default();
        let dealt_with: Vec<&Element> =
            actions(graph).filter_map(|action| action.child("primitive")).collect();
        let ids: BTreeSet<&str> =
            dealt_with.iter().filter_map(|primitive| primitive.id()).map(model::base_id).collect();
        let agents: BTreeSet<Agent<'_>> =
            dealt_with.iter().map(|primitive| agent_of(primitive)).collect();
        if ids.is_empty() {
            return times;
        }
        let states = document.child("status").into_iter().flat_map(Element::children);
        for state in states {
            let node = state.get("uname").unwrap_or_default();
            let resources = state.at(&["lrm", "lrm_resources"]).into_iter();
            for resource in resources.flat_map(|list| list.children_named("lrm_resource")) {
                let id = model::base_id(resource.id().unwrap_or_default());
                let agent = agent_of(resource);
                let place = ids.contains(id).then_some((id, node));
                if place.is_some() || agents.contains(&agent) {
                    let entries = resource.children_named("lrm_rsc_op");
                    entries.for_each(|entry| times.add(place, agent, entry));
                }
            }
        }
        times
    }

    /// Adds the usual duration of an operation, unless the status section has one for the resource.
    pub fn add_usual(&mut self, id: &'a str, operation: &'a str, ms: u64) {
        self.anywhere.entry((id, operation)).or_insert(ms);
    }

    fn add(&mut self, place: Option<(&'a str, &'a str)>, agent: Agent<'a>, entry: &'a Element) {
        let Some(operation) = entry.get("operation") else { return };
        let Some(ms) = entry.get("exec-time").and_then(|text| text.parse::<u64>().ok()) else {
            return;
        };
        // Skip simulated operations, which have no real duration.
        if entry.get("crm-debug-origin") == Some("crm_simulate") {
            return;
        }
        // Skip failed and pending operations, which have no meaningful duration.
        if entry.get("op-status").is_some_and(|status| status != "0") {
            return;
        }
        if let Some((id, node)) = place {
            self.here.insert((id, operation, node), ms);
            let anywhere = self.anywhere.entry((id, operation)).or_default();
            *anywhere = ms.max(*anywhere);
        }
        let of_agent = self.agent.entry((agent, operation)).or_default();
        *of_agent = ms.max(*of_agent);
    }

    /// Returns the expected duration of an operation. Prefers the last run on the same node, then
    /// runs on other nodes, then other resources with the same agent.
    fn get(&self, id: &str, agent: Agent<'_>, operation: &str, node: &str) -> Option<u64> {
        let id = model::base_id(id);
        self.here
            .get(&(id, operation, node))
            .or_else(|| self.anywhere.get(&(id, operation)))
            .or_else(|| self.agent.get(&(agent, operation)))
            .copied()
    }
}

/// Returns the actions of a transition graph.
fn actions(graph: &Element) -> impl Iterator<Item = &Element> {
    graph
        .children_named("synapse")
        .filter_map(|synapse| synapse.child("action_set"))
        .flat_map(Element::children)
}

#[derive(Debug)]
struct Operation {
    id: String,
    resource: String,
    task: String,
    /// The duration, or `None` if it is unknown. An unknown duration counts as 0 and is listed in
    /// `Timing::unknown`.
    ms: Option<u64>,
    what: String,
    inputs: Vec<String>,
}

/// The estimated start and end time of each operation in a transition graph, assuming unlimited
/// parallelism.
#[derive(Debug, Default)]
pub struct Schedule {
    operations: Vec<Operation>,
    /// The start and end in milliseconds, by action id.
    spans: BTreeMap<String, (u64, u64)>,
}

impl Schedule {
    /// Computes the schedule of a transition graph.
    pub fn of(graph: &Element, times: &Times<'_>) -> Self {
        let mut operations = Vec::new();
        for synapse in graph.children_named("synapse") {
            let inputs: Vec<String> = synapse
                .child("inputs")
                .into_iter()
                .flat_map(Element::children)
                .flat_map(Element::children)
                .filter_map(|input| input.id().map(str::to_owned))
                .collect();
            let actions = synapse.child("action_set").into_iter().flat_map(Element::children);
            operations.extend(actions.map(|action| operation(action, inputs.clone(), times)));
        }
        let mut schedule = Self { operations, spans: BTreeMap::new() };
        schedule.compute_spans();
        schedule
    }

    /// Computes the start and end time of each operation. An operation starts when all its inputs
    /// have ended.
    fn compute_spans(&mut self) {
        let known: BTreeSet<&str> = self.operations.iter().map(|o| o.id.as_str()).collect();
        let mut left: Vec<&Operation> = self.operations.iter().collect();
        let mut spans: BTreeMap<String, (u64, u64)> = BTreeMap::new();
        loop {
            let before = left.len();
            left.retain(|operation| {
                let mut begin = 0;
                for input in operation.inputs.iter().filter(|i| known.contains(i.as_str())) {
                    match spans.get(input) {
                        Some((_, end)) => begin = begin.max(*end),
                        None => return true,
                    }
                }
                let end = begin + operation.ms.unwrap_or(0);
                spans.insert(operation.id.clone(), (begin, end));
                false
            });
            // Stop when all operations are scheduled or none was added. In the latter case the rest
            // depend on a cycle and would never run.
            if left.is_empty() || left.len() == before {
                break;
            }
        }
        self.spans = spans;
    }

    /// Returns the total duration.
    pub fn timing(&self) -> Timing {
        let unknown: BTreeSet<String> =
            self.operations.iter().filter(|o| o.ms.is_none()).map(|o| o.what.clone()).collect();
        Timing {
            ms: self.spans.values().map(|(_, end)| *end).max().unwrap_or(0),
            unknown: unknown.into_iter().collect(),
        }
    }

    /// Returns a resource's downtime, from the beginning of its stop to the end of its start.
    /// Returns `None` if either operation is missing or has an unknown duration.
    pub fn down_ms(&self, resource: &str) -> Option<u64> {
        let of = |tasks: &'static [&'static str]| {
            self.operations
                .iter()
                .filter(move |o| o.resource == resource && tasks.contains(&o.task.as_str()))
        };
        let mut all = of(&["stop", "start"]);
        if all.any(|operation| operation.ms.is_none()) {
            return None;
        }
        let span = |operation: &Operation| self.spans.get(&operation.id).copied();
        let stops = of(&["stop"]).filter_map(span).map(|(begin, _)| begin).min()?;
        let starts = of(&["start"]).filter_map(span).map(|(_, end)| end).max()?;
        starts.checked_sub(stops)
    }

    /// Returns the time from the first `down` operation of some resources to their last `up`
    /// operation, and `true` if the durations of these operations are known. Returns `None` if there
    /// is no `up` operation. Without a `down` operation, the time counts from the beginning.
    pub fn outage(
        &self,
        is_part: impl Fn(&str) -> bool,
        [down, up]: [&str; 2],
    ) -> Option<(u64, bool)> {
        let own = || self.operations.iter().filter(|one| is_part(&one.resource));
        let spans = |task| {
            own().filter(move |one| one.task == task).filter_map(|one| self.spans.get(&one.id))
        };
        let end = spans(up).map(|(_, end)| *end).max()?;
        let begin = spans(down).map(|(begin, _)| *begin).min().unwrap_or(0);
        let is_known =
            own().all(|one| one.ms.is_some() || ![down, up].contains(&one.task.as_str()));
        Some((end.saturating_sub(begin), is_known))
    }
}

fn operation(action: &Element, inputs: Vec<String>, times: &Times<'_>) -> Operation {
    let text = |name: &str| action.get(name).unwrap_or_default().to_owned();
    let primitive = action.child("primitive");
    let resource = primitive.and_then(Element::id).unwrap_or_default().to_owned();
    let (task, node) = (text("operation"), text("on_node"));
    let agent = primitive.map(agent_of).unwrap_or_default();
    let is_quick = matches!(task.as_str(), "cancel" | "delete" | "clear_failcount" | "notify");
    let ms = match action.name() {
        "rsc_op" if is_quick => Some(0),
        // Count a monitor of unknown duration as 0 instead of reporting it, because nothing waits
        // for its first run.
        "rsc_op" if task == "monitor" => {
            Some(times.get(&resource, agent, &task, &node).unwrap_or(0))
        }
        "rsc_op" => times.get(&resource, agent, &task, &node),
        _ if task == "stonith" => None,
        _ => Some(0),
    };
    let what = if task == "stonith" {
        format!("fencing of {node}")
    } else {
        format!("{task} of {resource} on {node}")
    };
    Operation { id: text("id"), resource, task, ms, what, inputs }
}

#[cfg(test)]
mod tests {
    use super::{Schedule, Times};

    const HISTORY: &str = r#"<cib><status><node_state uname="a"><lrm><lrm_resources>
        <lrm_resource id="r" class="ocf" provider="p" type="T"><lrm_rsc_op operation="start" exec-time="700" op-status="0"/></lrm_resource>
        <lrm_resource id="s:0" class="ocf" provider="p" type="T"><lrm_rsc_op operation="stop" exec-time="300" op-status="0"/>
        <lrm_rsc_op operation="start" exec-time="90000" op-status="2"/></lrm_resource>
        </lrm_resources></lrm></node_state></status></cib>"#;

    #[test]
    fn durations_of_a_chain_add_up_and_unknown_ones_are_listed() {
        let graph = cib::parse(
            r#"<transition_graph><synapse><action_set><rsc_op id="1" operation="stop" on_node="a">
            <primitive id="r" class="ocf" provider="p" type="T"/></rsc_op></action_set><inputs/></synapse>
            <synapse><action_set><rsc_op id="2" operation="start" on_node="b">
            <primitive id="r" class="ocf" provider="p" type="T"/></rsc_op></action_set>
            <inputs><trigger><rsc_op id="1"/></trigger></inputs></synapse>
            <synapse><action_set><rsc_op id="3" operation="start" on_node="b">
            <primitive id="x" class="ocf" provider="p" type="Other"/></rsc_op></action_set><inputs/></synapse></transition_graph>"#,
        )
        .unwrap();
        let history = cib::parse(HISTORY).unwrap();
        let schedule = Schedule::of(&graph, &Times::of(&history, &graph));
        assert_eq!(schedule.timing().ms, 1000, "the stop as another resource of the agent took");
        assert_eq!(schedule.timing().unknown, ["start of x on b"]);
        assert_eq!(schedule.down_ms("r"), Some(1000));
        assert_eq!(schedule.down_ms("x"), None);

        let mut times = Times::of(&history, &graph);
        times.add_usual("x", "start", 4000);
        times.add_usual("r", "start", 9000);
        let schedule = Schedule::of(&graph, &times);
        assert_eq!((schedule.timing().ms, schedule.timing().unknown.len()), (4000, 0));
    }
}
