//! The data that `crm_mon` shows besides nodes and resources: attributes, operation histories,
//! tickets and bans.

use std::collections::{BTreeMap, BTreeSet};

use crate::live::LiveInfo;
use crate::scope::Scope;
use crate::seen::ClusterSnapshot;
use cib::Element;
use model::{Score, base_id};
use pengine::status::{NodeStatus, ResourceKind, ResourceStatus, Status};

use crate::clock;
use crate::effective::{effective, effective_below};

/// Reads the cluster state from a CIB, evaluated at the current time.
pub fn seen(cib: &Element) -> ClusterSnapshot {
    let (now, options) = clock::scheduler();
    ClusterSnapshot::of(cib, now, &options)
}

/// Adds the runtime information of a live cluster.
///
/// Also converts the time of the last CIB change to local time. The CIB stores it in UTC so that
/// all nodes hold the same text.
pub fn add_live(seen: &mut ClusterSnapshot, info: &LiveInfo) {
    seen.merge_live(info);
    let change = &mut seen.summary.last_change;
    if let Some(time) = change.time {
        change.at = Some(crate::clock::local_text(time.unix_secs()));
    }
}

/// Returns the nodes that are lost and not yet fenced. The state of their resources is unknown.
pub fn lost_nodes(status: &Status) -> BTreeSet<&str> {
    let lost = status.nodes.iter().filter(|node| node.unclean && !node.online);
    lost.map(|node| node.name.as_str()).collect()
}

/// Returns the `description` attributes of all resources, keyed by ID.
pub fn descriptions(cib: &Element) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    let mut rest: Vec<&Element> = cib.at(&["configuration", "resources"]).into_iter().collect();
    while let Some(element) = rest.pop() {
        if let (Some(id), Some(text)) = (element.id(), element.get("description")) {
            found.insert(id.to_owned(), text.to_owned());
        }
        rest.extend(element.children());
    }
    found
}

/// Returns the sorted names of the nodes on which a resource is active. Includes lost nodes that
/// are waiting to be fenced.
pub fn active_nodes(cib: &Element, id: &str) -> Vec<String> {
    nodes_of(&seen(cib).status, id).into_iter().collect()
}

/// Like [`active_nodes`], for a status that has already been read.
pub fn nodes_of(status: &Status, id: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    add_nodes(&status.resources, id, &mut found);
    found
}

/// Returns `true` if a part of a resource is active and unmanaged, so that the cluster will not stop it.
pub fn runs_unmanaged(status: &Status, id: &str) -> bool {
    fn search(resources: &[ResourceStatus], id: &str, is_inside: bool) -> bool {
        resources.iter().any(|one| {
            let is_part = is_inside || one.configured_id() == id;
            (is_part && one.children.is_empty() && !one.managed && !one.nodes.is_empty())
                || search(&one.children, id, is_part)
        })
    }
    search(&status.resources, id, false)
}

fn add_nodes(resources: &[ResourceStatus], id: &str, found: &mut BTreeSet<String>) {
    for resource in resources {
        let is_match = resource.configured_id() == id;
        match resource.kind {
            // A bundle is active on the nodes that host its containers.
            ResourceKind::Bundle { .. } if is_match => {
                found.extend(resource.children.iter().flat_map(|replica| replica.nodes.clone()));
            }
            _ if is_match => found.extend(resource.nodes.iter().cloned()),
            _ => add_nodes(&resource.children, id, found),
        }
    }
}

/// Returns two sorted lists: the nodes on which a resource is promoted, and the nodes on which it
/// is unpromoted.
pub fn promotion(cib: &Element, id: &str) -> (Vec<String>, Vec<String>) {
    let mut found = BTreeSet::new();
    add_roles(&seen(cib).status.resources, id, false, &mut found);
    let nodes = |wanted: bool| {
        let in_role = found.iter().filter(|(is_promoted, _)| *is_promoted == wanted);
        in_role.map(|(_, node)| node.clone()).collect()
    };
    (nodes(true), nodes(false))
}

fn add_roles(
    resources: &[ResourceStatus],
    id: &str,
    inside: bool,
    found: &mut BTreeSet<(bool, String)>,
) {
    for resource in resources {
        let is_match = inside || resource.configured_id() == id;
        let has_role = matches!(resource.role.as_str(), "Promoted" | "Unpromoted");
        if is_match && has_role && resource.children.is_empty() {
            let is_promoted = resource.role == "Promoted";
            found.extend(resource.nodes.iter().map(|node| (is_promoted, node.clone())));
        }
        add_roles(&resource.children, id, is_match, found);
    }
}

/// An attribute of a node.
#[derive(Debug)]
pub struct Attribute<'a> {
    pub name: &'a str,
    pub value: &'a str,
    /// For a ping attribute, the value that it has when all hosts are reachable.
    pub expected: Option<i64>,
}

impl Attribute<'_> {
    /// Returns a note about lost or degraded connectivity, or an empty string.
    pub fn remark(&self) -> String {
        let value = self.value.parse::<i64>().unwrap_or(0);
        match self.expected {
            Some(_) if value <= 0 => "\t: Connectivity is lost".to_owned(),
            Some(expected) if value < expected => {
                format!("\t: Connectivity is degraded (Expected={expected})")
            }
            _ => String::new(),
        }
    }
}

/// The name prefixes of internal attributes, which are not displayed.
const HIDDEN: [&str; 5] = ["fail-count-", "last-failure-", "shutdown", "terminate", "standby"];

/// Returns a node's attributes, sorted by name and without the internal ones.
pub fn attributes<'a>(cib: &Element, node: &'a NodeStatus) -> Vec<Attribute<'a>> {
    let shown = node
        .attributes
        .iter()
        .filter(|(name, _)| !HIDDEN.iter().any(|prefix| name.starts_with(prefix)));
    shown
        .map(|(name, value)| Attribute {
            name,
            value,
            expected: expected_ping_value(cib, node, name),
        })
        .collect()
}

/// Returns the value that a ping resource on `node` gives `attribute` when all hosts respond.
fn expected_ping_value(cib: &Element, node: &NodeStatus, attribute: &str) -> Option<i64> {
    let parameter =
        |primitive: &Element, name: &str| effective(cib, primitive, "instance_attributes", name);
    let is_here = |primitive: &Element| {
        let bases = node.running.iter().map(|id| base_id(id));
        primitive.id().is_some_and(|id| bases.into_iter().any(|base| base == id))
    };
    let ping = cib::resources::primitives(cib).find(|primitive| {
        matches!(primitive.get("type"), Some("ping" | "pingd"))
            && is_here(primitive)
            && parameter(primitive, "name").as_deref().unwrap_or("pingd") == attribute
    })?;
    let hosts = parameter(ping, "host_list").map_or(0, |hosts| hosts.split_whitespace().count());
    let multiplier = parameter(ping, "multiplier").and_then(|text| text.parse().ok()).unwrap_or(1);
    Some(i64::try_from(hosts).unwrap_or(i64::MAX).saturating_mul(multiplier))
}

/// A filter for operation histories.
#[derive(Clone, Copy, Debug, Default)]
pub struct HistoryFilter<'a> {
    /// The node and resource to include.
    pub scope: Scope<'a>,
    /// If `true`, includes only resources with a fail count, and omits their operations.
    pub failed_only: bool,
}

/// The operation histories of the resources on one node.
#[derive(Debug)]
pub struct NodeHistory<'a> {
    pub name: String,
    pub resources: Vec<ResourceHistory<'a>>,
}

/// The operation history of one resource on one node.
#[derive(Debug)]
pub struct ResourceHistory<'a> {
    pub id: String,
    pub orphaned: bool,
    pub threshold: String,
    pub fail_count: Option<String>,
    pub last_failure: Option<i64>,
    pub operations: Vec<&'a Element>,
}

/// Returns `true` if `operation` is a probe that found the resource stopped.
fn is_idle_probe(operation: &Element) -> bool {
    operation.get("operation") == Some("monitor")
        && matches!(operation.get("interval"), None | Some("0"))
        && operation.get("rc-code") == Some("7")
}

/// An index that finds the resource to which an operation history belongs, without a linear search.
struct ResourceIndex<'a> {
    cib: &'a Element,
    status: &'a Status,
    /// The primitives, keyed by each name under which the status section may store their operation
    /// history.
    by_history: BTreeMap<&'a str, &'a ResourceStatus>,
    /// The configured resources and their parents, keyed by ID.
    configured: BTreeMap<&'a str, (&'a Element, Option<&'a Element>)>,
}

impl<'a> ResourceIndex<'a> {
    fn of(cib: &'a Element, status: &'a Status) -> Self {
        let (by_history, configured) = (BTreeMap::new(), BTreeMap::new());
        let mut known = Self { cib, status, by_history, configured };
        known.add_leaves(&status.resources);
        if let Some(resources) = cib.at(&["configuration", "resources"]) {
            known.add_configured(resources, None);
        }
        known
    }

    fn add_leaves(&mut self, resources: &'a [ResourceStatus]) {
        for resource in resources {
            if resource.children.is_empty() {
                for name in [&resource.history_id, &resource.id] {
                    self.by_history.entry(name).or_insert(resource);
                }
            }
            self.add_leaves(&resource.children);
        }
    }

    fn add_configured(&mut self, within: &'a Element, parent: Option<&'a Element>) {
        for element in cib::resources::members(within) {
            if let Some(id) = element.id() {
                self.configured.entry(id).or_insert((element, parent));
            }
            self.add_configured(element, Some(element));
        }
    }

    /// Returns the `migration-threshold` of a resource.
    fn threshold(&self, id: &str) -> i64 {
        let instance = || {
            let (base, _) = model::split_instance(id)?;
            self.configured.get(base)
        };
        let parent = |of: &str| self.configured.get(of).and_then(|(_, parent)| *parent);
        self.configured
            .get(id)
            .or_else(instance)
            .and_then(|(element, _)| {
                effective_below(self.cib, element, parent, "meta_attributes", "migration-threshold")
            })
            .and_then(|text| text.parse::<Score>().ok())
            .map_or(i64::from(Score::INFINITY.value()), |score| i64::from(score.value()))
    }
}

/// Returns the name of an operation. A non-recurring monitor is called `probe`.
pub fn task(operation: &Element) -> &str {
    match operation.get("operation").unwrap_or_default() {
        "monitor" if matches!(operation.get("interval"), None | Some("0")) => "probe",
        task => task,
    }
}

/// Returns the operation histories of the online nodes, or `None` if no selected node is online.
pub fn histories<'a>(
    cib: &'a Element,
    status: &Status,
    wanted: &HistoryFilter<'_>,
) -> Option<Vec<NodeHistory<'a>>> {
    let known = ResourceIndex::of(cib, status);
    let selected: BTreeSet<&str> = if wanted.scope.resources.is_empty() {
        BTreeSet::new()
    } else {
        let primitives = wanted.scope.primitives_with_history(status).into_iter();
        primitives.flat_map(|one| [one.history_id.as_str(), one.name.as_str()]).collect()
    };
    let mut all = Vec::new();
    let mut any = false;
    let states = cib.child("status").into_iter().flat_map(|s| s.children_named("node_state"));
    for state in states {
        let name = state.get("uname").or(state.id()).unwrap_or_default();
        let online = status.nodes.iter().any(|node| node.name == name && node.online);
        if !online || !wanted.scope.has_node(name) {
            continue;
        }
        any = true;
        let mut resources = Vec::new();
        let histories = state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children);
        for history in histories {
            let id = history.id().unwrap_or_default();
            if !wanted.scope.has_resource(id) && !selected.contains(id) {
                continue;
            }
            resources.extend(resource_history(&known, name, history, wanted.failed_only));
        }
        if !resources.is_empty() {
            all.push(NodeHistory { name: name.to_owned(), resources });
        }
    }
    any.then_some(all)
}

/// Returns the call ID for sorting. A pending operation has no call ID and sorts last.
pub fn call_number(operation: &Element) -> i64 {
    let call = operation.get("call-id").and_then(|text| text.parse().ok());
    call.filter(|call| *call >= 0).unwrap_or(i64::MAX)
}

fn resource_history<'a>(
    all: &ResourceIndex<'_>,
    node: &str,
    history: &'a Element,
    failed_only: bool,
) -> Option<ResourceHistory<'a>> {
    let id = history.id().unwrap_or_default();
    let mut operations: Vec<&Element> = history
        .children_named("lrm_rsc_op")
        .filter(|operation| {
            !is_idle_probe(operation) && operation.get("operation") != Some("notify")
        })
        .collect();
    operations.sort_by_key(|operation| call_number(operation));
    let known = all.by_history.get(id).copied();
    let named = known.map_or(id, |resource| resource.history_id.as_str());
    let count =
        all.status.fail_counts.iter().find(|count| count.node == node && count.resource == named);
    if (operations.is_empty() && count.is_none()) || (failed_only && count.is_none()) {
        return None;
    }
    let threshold = match count {
        Some(count) => count.threshold,
        None => all.threshold(id),
    };
    Some(ResourceHistory {
        id: known.map_or(id, |resource| resource.name.as_str()).to_owned(),
        orphaned: known.is_none(),
        threshold: threshold.to_string(),
        // Monitoring tools parse the count as a number, so do not print `INFINITY`.
        fail_count: count.map(|count| Score::new(count.count).value().to_string()),
        last_failure: count.and_then(|count| count.last_failure),
        operations: if failed_only { Vec::new() } else { operations },
    })
}

#[cfg(test)]
mod tests {
    use super::{active_nodes, runs_unmanaged, seen};

    #[test]
    fn only_an_active_unmanaged_part_keeps_a_resource_from_stopping() {
        let runs = |unmanaged: &str, id: &str| {
            let primitive = |name: &str| {
                format!(
                    "<primitive id='{name}' class='ocf' provider='pacemaker' type='Dummy'>\
                     <meta_attributes id='{name}-m'><nvpair id='{name}-n' name='is-managed' \
                     value='{}'/></meta_attributes></primitive>",
                    name != unmanaged
                )
            };
            let text = format!(
                "<cib have-quorum='1'><configuration><crm_config/><nodes><node id='1' uname='n1'/>\
                 </nodes><resources><group id='G'>{}{}</group></resources></configuration><status>\
                 <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' \
                 expected='member'><lrm id='1'><lrm_resources>\
                 <lrm_resource id='A' class='ocf' provider='pacemaker' type='Dummy'>\
                 <lrm_rsc_op id='A_last_0' operation='start' call-id='1' rc-code='0' op-status='0' \
                 interval='0'/></lrm_resource></lrm_resources></lrm></node_state></status></cib>",
                primitive("A"),
                primitive("B")
            );
            runs_unmanaged(&seen(&cib::parse(&text).unwrap()).status, id)
        };
        assert!(runs("A", "A") && runs("A", "G"));
        assert!(!runs("A", "B") && !runs("B", "G"));
    }

    #[test]
    fn active_nodes_follow_the_last_operation_and_the_state_of_lost_nodes() {
        let here = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
        let lost = r#"in_ccm="false" crmd="offline" join="down" expected="member""#;
        let operation = |name: &str, call: u32| {
            format!(
                r#"<lrm_rsc_op id="A_{name}_0" operation="{name}" operation_key="A_{name}_0" call-id="{call}" rc-code="0"
                op-status="0" interval="0" transition-key="{call}:1:0:u" transition-magic="0:0;{call}:1:0:u"/>"#
            )
        };
        let state = |id: u32, attributes: &str, operations: &str| {
            format!(
                r#"<node_state id="{id}" uname="n{id}" {attributes}><lrm id="{id}"><lrm_resources><lrm_resource id="A"
                class="ocf" provider="pacemaker" type="Dummy">{operations}</lrm_resource></lrm_resources></lrm></node_state>"#
            )
        };
        let started = operation("start", 3);
        let stopped = operation("stop", 9);
        let cib = |fencing: bool| {
            let text = format!(
                r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="s">
                <nvpair id="f" name="stonith-enabled" value="{fencing}"/></cluster_property_set></crm_config>
                <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
                <resources><group id="G"><primitive id="A" class="ocf" provider="pacemaker" type="Dummy"/></group></resources>
                </configuration><status>{}{}{}</status></cib>"#,
                state(1, here, &format!("{stopped}{started}")),
                state(2, here, &started),
                state(3, lost, &started)
            );
            cib::parse(&text).unwrap()
        };
        assert_eq!(active_nodes(&cib(false), "G"), ["n2"]);
        // The resource may still run on the lost node until that node is fenced.
        assert_eq!(active_nodes(&cib(true), "A"), ["n2", "n3"]);
    }
}
