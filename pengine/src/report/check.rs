//! An independent safety check of a finished plan. It uses only the cluster status and the graph,
//! not the scheduler's internal state. A plan that fails the check must not be executed.
//!
//! Two rules are checked. No resource operation runs on an offline or unclean node. A resource is
//! started at most once, and not while it may be active on another node where it is neither stopped
//! nor fenced.
//!
//! An ordering [`cycle`] does not fail the check. Constraints can create one, and the rest of the
//! plan must still be executed.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;

use crate::report::status::{NodeKind, NodeStatus, ResourceKind, ResourceStatus, Status};

/// The fields of a graph action that the check needs.
#[derive(Debug)]
struct Action<'a> {
    kind: &'a str,
    operation: &'a str,
    node: &'a str,
    resource: &'a str,
    /// `true` if the resource is an instance of an anonymous clone. An orphan can have the same ID.
    is_instance: bool,
    is_unfencing: bool,
    inputs: Vec<&'a str>,
}

/// Returns one message for each safety violation in a plan.
pub fn objections(status: &Status, graph: &Element) -> Vec<String> {
    let actions = read(graph);
    let mut found = check_unusable_nodes(&status.nodes, &actions);
    let planned = Planned::of(&actions);
    for resource in &status.resources {
        check_single_start(resource, status, &planned, &mut found);
    }
    found
}

/// An index of the planned operations by resource, and of the fenced nodes. It avoids scanning all
/// actions for each resource.
#[derive(Debug, Default)]
struct Planned<'a> {
    operations: BTreeMap<&'a str, Vec<&'a Action<'a>>>,
    fenced: BTreeSet<&'a str>,
}

impl<'a> Planned<'a> {
    fn of(actions: &'a BTreeMap<&str, Action<'a>>) -> Self {
        let mut planned = Self::default();
        for action in actions.values() {
            if !action.is_instance {
                planned.operations.entry(action.resource).or_default().push(action);
            }
            if action.operation == "stonith" {
                planned.fenced.insert(action.node);
            }
        }
        planned
    }
}

fn read(graph: &Element) -> BTreeMap<&str, Action<'_>> {
    let mut actions = BTreeMap::new();
    for synapse in graph.children_named("synapse") {
        let inputs: Vec<&str> = synapse
            .child("inputs")
            .into_iter()
            .flat_map(Element::children)
            .flat_map(Element::children)
            .filter_map(Element::id)
            .collect();
        for action in synapse.child("action_set").into_iter().flat_map(Element::children) {
            let text = |key: &str| action.get(key).unwrap_or_default();
            let resource = action.child("primitive").and_then(Element::id).unwrap_or_default();
            let long_id = action.child("primitive").and_then(|one| one.get("long-id"));
            let read = Action {
                kind: action.name(),
                operation: text("operation"),
                node: text("on_node"),
                resource,
                is_instance: long_id.is_some_and(|id| id != resource && id.contains(':')),
                is_unfencing: is_unfencing(action),
                inputs: inputs.clone(),
            };
            actions.insert(text("id"), read);
        }
    }
    actions
}

/// Returns `true` if an action of a graph is an unfencing.
fn is_unfencing(action: &Element) -> bool {
    action.child("attributes").and_then(|all| all.get("CRM_meta_stonith_action")) == Some("on")
}

/// Returns a message naming an action that can never run because of an ordering cycle, or `None` if
/// there is no cycle.
pub fn cycle(graph: &Element) -> Option<String> {
    let actions = read(graph);
    let first = stuck(&actions).next()?;
    Some(format!("{} of {} waits for itself", first.operation, first.resource))
}

/// Returns the resources whose `operation` can never begin because of an ordering cycle. Returns
/// none if the plan fences a node, because the controller plans again after that.
pub(crate) fn stuck_resources(graph: &Element, operation: &str) -> Vec<String> {
    let actions = read(graph);
    if actions.values().any(|one| one.operation == "stonith" && !one.is_unfencing) {
        return Vec::new();
    }
    let stuck = stuck(&actions).filter(|one| one.operation == operation);
    stuck.map(|one| one.resource.to_owned()).collect()
}

/// Returns the actions that are in an ordering cycle or wait for one.
fn stuck<'a>(actions: &'a BTreeMap<&str, Action<'a>>) -> impl Iterator<Item = &'a Action<'a>> {
    // Repeatedly remove actions without pending inputs (Kahn's algorithm).
    let mut waits: BTreeMap<&str, usize> = BTreeMap::new();
    let mut followers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (id, action) in actions {
        // The controller runs an unfencing first if it is part of a cycle.
        let inputs = action.inputs.iter().copied().filter(|_| !action.is_unfencing);
        let inside: BTreeSet<&str> = inputs.filter(|input| actions.contains_key(input)).collect();
        waits.insert(id, inside.len());
        for input in inside {
            followers.entry(input).or_default().push(id);
        }
    }
    let mut ready: Vec<&str> =
        waits.iter().filter(|(_, count)| **count == 0).map(|(id, _)| *id).collect();
    while let Some(id) = ready.pop() {
        for follower in followers.get(id).into_iter().flatten() {
            if let Some(count) = waits.get_mut(follower) {
                *count -= 1;
                if *count == 0 {
                    ready.push(follower);
                }
            }
        }
    }
    waits.into_iter().filter(|(_, count)| *count > 0).filter_map(|(id, _)| actions.get(id))
}

fn check_unusable_nodes(nodes: &[NodeStatus], actions: &BTreeMap<&str, Action<'_>>) -> Vec<String> {
    let unusable: BTreeMap<&str, &str> = nodes
        .iter()
        .filter(|node| node.kind.is_cluster_node())
        .filter_map(|node| {
            let why = match node {
                NodeStatus { kind: NodeKind::Arbitrator, .. } => "an arbitrator",
                NodeStatus { unclean: true, .. } => "not trusted",
                NodeStatus { online: false, .. } => "not there",
                NodeStatus { .. } => return None,
            };
            Some((node.name.as_str(), why))
        })
        .collect();
    actions
        .values()
        .filter(|action| action.kind == "rsc_op")
        .filter_map(|action| {
            let why = unusable.get(action.node)?;
            Some(format!(
                "{} of {} is planned on {}, which is {why}",
                action.operation, action.resource, action.node
            ))
        })
        .collect()
}

/// Reports resources that the plan could make active on two nodes. Clones are skipped, because they
/// may run on several nodes.
fn check_single_start(
    resource: &ResourceStatus,
    status: &Status,
    planned: &Planned<'_>,
    found: &mut Vec<String>,
) {
    match resource.kind {
        ResourceKind::Group | ResourceKind::Bundle { .. } | ResourceKind::Replica { .. } => {
            for member in &resource.children {
                check_single_start(member, status, planned, found);
            }
            return;
        }
        ResourceKind::Primitive => {}
        ResourceKind::Clone { .. } => return,
    }
    let operations =
        planned.operations.get(resource.id.as_str()).map(Vec::as_slice).unwrap_or_default();
    let starts: Vec<&&Action<'_>> = operations
        .iter()
        .filter(|action| action.operation == "start" && action.kind == "rsc_op")
        .collect();
    if starts.len() > 1 {
        found.push(format!("{} is started {} times", resource.id, starts.len()));
    }
    for start in starts {
        for node in resource.nodes.iter().filter(|node| **node != start.node) {
            let is_down = status
                .nodes
                .iter()
                .any(|known| known.name == *node && !known.online && !known.unclean);
            let is_ended = is_down
                || planned.fenced.contains(node.as_str())
                || operations.iter().any(|action| {
                    matches!(action.operation, "stop" | "migrate_to") && action.node == *node
                });
            if !is_ended {
                found.push(format!(
                    "{} is started on {} while it may be active on {node}, which is neither stopped \
                     nor fenced",
                    resource.id, start.node
                ));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::WallTime;

    const INPUT: &str = r#"<cib crm_feature_set="3.20.5" validate-with="none" have-quorum="1"><configuration>
        <crm_config/><nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
        <resources><primitive id="r" class="ocf" provider="heartbeat" type="Dummy"/></resources><constraints/>
        </configuration><status>
        <node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1">
        <lrm_resources><lrm_resource id="r" class="ocf" provider="heartbeat" type="Dummy">
        <lrm_rsc_op id="r_last_0" operation="start" operation_key="r_start_0" call-id="2" rc-code="0" op-status="0"
        interval="0" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>
        <node_state id="2" uname="b" in_ccm="BTHERE" crmd="online" join="member" expected="member"/>
        </status></cib>"#;

    fn check(b_there: &str, graph: &str) -> Vec<String> {
        let input = cib::parse(&INPUT.replace("BTHERE", b_there)).unwrap();
        let options = crate::Options::default();
        let status = crate::report::status::read(&input, WallTime(0), &options);
        objections(&status, &cib::parse(graph).unwrap())
    }

    fn operation(id: u32, operation: &str, node: &str, input: &str) -> String {
        let inputs = if input.is_empty() {
            String::new()
        } else {
            format!("<trigger><rsc_op id=\"{input}\"/></trigger>")
        };
        format!(
            "<synapse><action_set><rsc_op id=\"{id}\" operation=\"{operation}\" on_node=\"{node}\">\
             <primitive id=\"r\"/></rsc_op></action_set><inputs>{inputs}</inputs></synapse>"
        )
    }

    fn graph(parts: &[String]) -> String {
        format!("<transition_graph>{}</transition_graph>", parts.concat())
    }

    #[test]
    fn a_start_beside_an_active_instance_is_objected_to() {
        let start = operation(1, "start", "b", "");
        assert_eq!(check("true", &graph(std::slice::from_ref(&start))).len(), 1);
        for end in ["stop", "migrate_to"] {
            let here = operation(2, end, "a", "");
            assert!(check("true", &graph(&[start.clone(), here.clone()])).is_empty(), "{end}");
            let of_another = here.replace("id=\"r\"", "id=\"s\"");
            assert_eq!(check("true", &graph(&[start.clone(), of_another])).len(), 1, "{end}");
        }
        let fencing = |node: &str| {
            format!(
                "<synapse><action_set><crm_event id=\"3\" operation=\"stonith\" on_node=\"{node}\"/>\
                 </action_set><inputs/></synapse>"
            )
        };
        assert!(check("true", &graph(&[start.clone(), fencing("a")])).is_empty());
        assert_eq!(check("true", &graph(&[start, fencing("b")])).len(), 1);
    }

    #[test]
    fn the_starts_of_instances_do_not_count_for_a_resource_with_their_name() {
        let start = |id: u32, node| {
            let instance = format!("id=\"r\" long-id=\"r:{id}\"");
            operation(id, "start", node, "").replace("id=\"r\"", &instance)
        };
        assert_eq!(check("true", &graph(&[start(1, "a"), start(2, "b")])), [""; 0]);
    }

    #[test]
    fn nothing_may_be_planned_on_an_absent_node() {
        let found = check("false", &graph(&[operation(1, "monitor", "b", "")]));
        assert!(found.iter().any(|text| text.contains("on b")), "{found:?}");
    }

    #[test]
    fn a_cycle_is_found_and_does_not_keep_the_rest_of_a_plan_from_being_carried_out() {
        let circle = graph(&[operation(1, "stop", "a", "2"), operation(2, "monitor", "b", "1")]);
        assert!(check("true", &circle).is_empty());
        assert!(cycle(&cib::parse(&circle).unwrap()).unwrap().contains("waits for itself"));
        assert_eq!(cycle(&cib::parse(&graph(&[operation(1, "stop", "a", "")])).unwrap()), None);
    }
}
