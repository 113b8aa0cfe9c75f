//! The cluster status for displays: nodes, resources, failures, tickets and fail counts.

use std::collections::BTreeMap;

use cib::Element;
use model::{Score, WallTime, base_id};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::basics::index::{NodeIx, ResourceIx};
use crate::basics::list_sort::compare_names;
use crate::basics::plan::Options;
use crate::basics::role::Role;
use crate::basics::values;
use crate::constraints::constrained::Location;
use crate::state::arbitrator::Arbitrator;
use crate::state::bundle::Replica;
use crate::state::cluster::{Cluster, Variant};
use crate::state::ledger::Scores;

pub use crate::state::failed_operation::FailedOperation;

/// The kind of a node.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub enum NodeKind {
    /// A full cluster node.
    #[default]
    Member,
    /// A remote node, which runs only Pacemaker Remote and is not a cluster member.
    Remote,
    /// A guest node, which runs Pacemaker Remote inside a VM or container resource.
    Guest,
    /// A cluster node that votes and stores the configuration, but runs no resources.
    Arbitrator,
}

impl NodeKind {
    /// Returns `true` for the nodes of corosync.conf, which run the cluster's daemons and vote.
    pub fn is_cluster_node(self) -> bool {
        matches!(self, Self::Member | Self::Arbitrator)
    }
}

/// A node's state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of the status")]
pub struct NodeStatus {
    /// The ID of the node in the CIB.
    pub id: String,
    pub name: String,
    pub kind: NodeKind,
    /// `true` if the node is a member and its controller has joined.
    pub online: bool,
    /// `true` if the node is in standby and accepts no resources.
    pub standby: bool,
    /// `true` if the standby was caused by `on-fail=standby`.
    pub standby_on_fail: bool,
    /// `true` if the node is in maintenance mode, so that its resources are unmanaged.
    pub maintenance: bool,
    /// `true` if the node is a member but has not finished joining.
    pub pending: bool,
    /// `true` if the node must be fenced.
    pub unclean: bool,
    /// `true` if a shutdown of the node has been requested.
    pub shutdown: bool,
    /// `true` if the cluster expects the node to be up.
    pub expected_up: bool,
    /// `true` if the node is the DC.
    pub dc: bool,
    /// The node's worst health attribute: `green`, `yellow` or `red`.
    pub health: String,
    /// The score that the health attributes add to the node for each resource.
    #[serde(skip)]
    pub health_score: Score,
    /// The ids of the primitives that are active on the node, in the order of its status section
    /// entry.
    pub running: Vec<String>,
    /// For a guest node, the id of the resource that it runs in.
    pub container: Option<String>,
    /// For a guest node, the name of its host.
    pub host: Option<String>,
    /// The feature set that the node's controller reported.
    pub feature_set: Option<String>,
    /// The node's permanent and transient attributes.
    pub attributes: BTreeMap<String, String>,
}

/// The kind of a resource.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub enum ResourceKind {
    /// A single resource, managed by one agent.
    Primitive,
    /// An ordered list of primitives.
    Group,
    /// A resource with multiple instances.
    Clone {
        /// `true` if instances can be promoted.
        promotable: bool,
        /// `true` if the clone is globally unique.
        unique: bool,
    },
    /// A bundle of containers. Its children are replicas.
    Bundle {
        /// The container runtime, such as `docker` or `podman`.
        launcher: String,
        /// The container image.
        image: String,
        /// `true` if the replicas are globally unique.
        unique: bool,
    },
    /// One replica of a bundle. It shows the state of the resource inside the container, and its
    /// children are all of its parts.
    Replica {
        /// The replica's number, starting at 0.
        number: usize,
        /// The replica's IP address.
        address: Option<String>,
    },
}

/// The state of a resource and its descendants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts of the status")]
pub struct ResourceStatus {
    /// The resource id, including the instance number for a clone instance.
    pub id: String,
    /// The display name, which omits the instance number of an anonymous instance.
    pub name: String,
    /// The id used in the resource's operation history.
    pub history_id: String,
    pub kind: ResourceKind,
    /// The agent as `CLASS:PROVIDER:TYPE`. Empty unless the resource is a primitive.
    pub agent: String,
    /// The current role: `Stopped`, `Started`, `Unpromoted` or `Promoted`. The status has `Unknown`
    /// if the resource may run on an unreachable remote node.
    pub role: String,
    /// The `target-role` if it restricts the resource: `Stopped` or `Unpromoted`.
    pub target_role: Option<String>,
    /// The `target-role` exactly as configured.
    pub target_role_given: Option<String>,
    /// The nodes on which the resource is active.
    pub nodes: Vec<String>,
    /// `true` if the cluster manages the resource.
    pub managed: bool,
    /// `true` if the resource is unmanaged because of maintenance mode.
    pub maintenance: bool,
    /// `true` if the cluster takes no further action on the resource, for example after a failure
    /// with `on-fail=block`.
    pub blocked: bool,
    /// `true` if the resource has failed.
    pub failed: bool,
    /// `true` if a failure of the resource is being ignored.
    pub failure_ignored: bool,
    /// `true` if the resource has a history but is no longer configured.
    pub orphaned: bool,
    /// `true` for a generated resource, such as a guest's connection. Resource lists omit it.
    pub implicit: bool,
    /// `true` if the resource may be running on a node that must be fenced.
    pub unclean: bool,
    /// The node to which a shutdown lock ties the resource.
    pub locked_to: Option<String>,
    /// The ticket for lack of which the primitive may not run on this site.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_ticket: Option<String>,
    /// The name of the operation in progress.
    pub pending: Option<String>,
    /// The node on which the pending operation runs.
    pub pending_node: Option<String>,
    /// `true` if any part of the resource is active.
    pub active: bool,
    /// `true` if every part of the resource is active.
    pub fully_active: bool,
    /// The maximum number of instances of a clone or bundle, or 0 for other resources.
    pub instances_max: usize,
    /// For a clone, the nodes on which it may run instances.
    pub candidates: Vec<String>,
    /// The group members, clone instances or bundle replicas.
    pub children: Vec<ResourceStatus>,
}

impl ResourceStatus {
    /// Returns the id as configured in the CIB, without an instance number.
    pub fn configured_id(&self) -> &str {
        base_id(&self.id)
    }

    /// Clears the pending operation of the resource and its descendants.
    pub fn clear_pending(&mut self) {
        self.pending = None;
        self.children.iter_mut().for_each(Self::clear_pending);
    }
}

/// The state of a ticket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TicketStatus {
    pub id: String,
    /// `true` if the ticket is granted to this cluster.
    pub granted: bool,
    /// `true` if the ticket is in standby, so that its resources are stopped cleanly.
    pub standby: bool,
    /// The time at which the ticket was last granted, in seconds since the epoch.
    pub last_granted: Option<i64>,
}

/// A resource's failures on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailCountStatus {
    /// The resource's id in the operation history.
    pub resource: String,
    pub node: String,
    /// The fail count. 1,000,000 means infinity.
    pub count: i64,
    /// The time of the last failure, in seconds since the epoch.
    pub last_failure: Option<i64>,
    /// The resource's `migration-threshold`.
    pub threshold: i64,
}

/// A negative score that a location constraint or one of its rules gives a resource on a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BanStatus {
    /// The id of the rule, or of the constraint if it names the node directly.
    pub id: String,
    /// The resource's id.
    pub resource: String,
    pub node: String,
    /// The score, which is negative. -1,000,000 means `-INFINITY`.
    pub weight: i64,
    /// `true` if the ban applies only to the promoted role.
    pub promoted_only: bool,
}

/// The complete cluster status, for displays.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The nodes, sorted by name.
    pub nodes: Vec<NodeStatus>,
    /// The top-level resources, in scheduling order.
    pub resources: Vec<ResourceStatus>,
    /// The failed operations, in history order.
    pub failed_operations: Vec<FailedOperation>,
    /// The fail counts, ordered by node and then by resource.
    pub fail_counts: Vec<FailCountStatus>,
    /// The tickets that have a recorded state, followed by those that only constraints mention.
    pub tickets: Vec<TicketStatus>,
    /// `true` if this partition has quorum.
    pub quorate: bool,
    /// The DC's name.
    pub dc: Option<String>,
    /// The number of configured primitive instances.
    pub instances: usize,
    /// The number of instances that are disabled by `target-role`.
    pub disabled: usize,
    /// The number of instances that are blocked by failures.
    pub blocked: usize,
    /// The cluster property `maintenance-mode`.
    pub maintenance: bool,
    /// The cluster property `stop-all-resources`.
    pub stop_all: bool,
    /// The cluster property `fencing-enabled`.
    pub fencing: bool,
    /// The resource and node of each probe that failed with "not installed".
    pub not_installed: Vec<(String, String)>,
    /// The bans, in reverse constraint order as in Pacemaker's status output.
    pub bans: Vec<BanStatus>,
}

/// Computes the cluster status from a CIB.
pub fn read(input: &Element, now: WallTime, options: &Options) -> Status {
    let mut unpacked = crate::read::configuration::unpack(input, now, options);
    let (cluster, scores) = (&mut unpacked.cluster, &unpacked.scores);
    let mut status = Status {
        quorate: cluster.quorate,
        dc: cluster.dc.map(|dc| cluster[dc].name.clone()),
        maintenance: cluster.properties.maintenance,
        stop_all: cluster.properties.stop_all,
        fencing: cluster.properties.fencing,
        failed_operations: cluster.failed_operations.clone(),
        ..Status::default()
    };
    for &node in &cluster.node_order {
        if !cluster[node].ping {
            status.nodes.push(node_status(cluster, node));
        }
    }
    for arbitrator in &cluster.arbitrators {
        let is_before = |node: &NodeStatus| compare_names(&node.name, &arbitrator.name).is_lt();
        status.nodes.insert(status.nodes.partition_point(is_before), arbitrator_status(arbitrator));
        if arbitrator.dc {
            status.dc = Some(arbitrator.name.clone());
        }
    }
    for &top in &cluster.top {
        count(cluster, top, &mut status);
        status.resources.push(resource_status(cluster, scores, top));
    }
    for (id, ticket) in &cluster.tickets {
        status.tickets.push(TicketStatus {
            id: id.clone(),
            granted: ticket.granted,
            standby: ticket.standby,
            last_granted: ticket.last_granted,
        });
    }
    status.tickets.extend(tickets_without_state(input, &status.tickets));
    status.not_installed = status
        .failed_operations
        .iter()
        .filter(|failed| failed.task == *crate::basics::task::MONITOR && failed.interval_ms == 0)
        .filter(|failed| failed.rc == crate::basics::outcome::rc::NOT_INSTALLED)
        .map(|failed| (failed.resource.clone(), failed.node.clone()))
        .collect();
    let mut with_failures = cluster.node_order.clone();
    with_failures.retain(|node| crate::read::fail_count::any(cluster, *node));
    for node in with_failures {
        for top in cluster.top.clone() {
            for part in cluster.family(top) {
                if cluster[part].is_primitive() {
                    fail_count(cluster, part, node, &mut status);
                }
            }
        }
    }
    let (cluster, bans) = bans(unpacked);
    status.bans = bans;
    if options.is_last {
        std::mem::forget(cluster);
    }
    status
}

/// The score that a location constraint gives a resource on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocationScore {
    /// The id of the constraint, or of the rule that produced the score.
    pub id: String,
    /// The resource's id.
    pub resource: String,
    pub node: String,
    pub score: Score,
}

/// Returns the scores of all location constraints at the time `now`, with constraints and nodes in
/// reverse order as in Pacemaker's output.
pub fn location_scores(input: &Element, now: WallTime, options: &Options) -> Vec<LocationScore> {
    let unpacked = crate::read::configuration::unpack(input, now, options);
    let (cluster, locations) = crate::constraints::apply::locations(unpacked);
    let mut location_scores = Vec::new();
    for Location { id, resource, nodes, .. } in locations.iter().rev() {
        location_scores.extend(nodes.iter().rev().map(|(node, score)| LocationScore {
            id: id.clone(),
            resource: cluster[*resource].id.clone(),
            node: cluster[*node].name.clone(),
            score: *score,
        }));
    }
    location_scores
}

/// Returns the unpacked cluster together with the negative scores of all its location constraints.
fn bans(unpacked: crate::read::unpacked::Unpacked) -> (Cluster, Vec<BanStatus>) {
    let (cluster, locations) = crate::constraints::apply::locations(unpacked);
    let mut bans = Vec::new();
    for location in locations.iter().rev() {
        let against = location.nodes.iter().rev().filter(|(_, score)| score.value() < 0);
        bans.extend(against.map(|(node, score)| BanStatus {
            id: location.id.clone(),
            resource: cluster[location.resource].id.clone(),
            node: cluster[*node].name.clone(),
            weight: i64::from(score.value()),
            promoted_only: location.role == Role::Promoted,
        }));
    }
    (cluster, bans)
}

/// Returns the tickets that constraints refer to but that have no recorded state.
fn tickets_without_state(input: &Element, known: &[TicketStatus]) -> Vec<TicketStatus> {
    let constraints = input.at(&["configuration", "constraints"]).into_iter();
    let asked = constraints
        .flat_map(|all| all.children_named("rsc_ticket"))
        .filter_map(|constraint| constraint.get("ticket"))
        .filter(|id| !known.iter().any(|ticket| ticket.id == *id));
    let asked: std::collections::BTreeSet<&str> = asked.collect();
    let ticket = |id: &str| TicketStatus {
        id: id.to_owned(),
        granted: false,
        standby: false,
        last_granted: None,
    };
    asked.into_iter().map(ticket).collect()
}

fn fail_count(cluster: &mut Cluster, rsc: ResourceIx, node: NodeIx, status: &mut Status) {
    let found = crate::read::fail_count::get(cluster, rsc, node, false, false);
    if found.count == 0 {
        return;
    }
    let resource = cluster[rsc].history_id().to_owned();
    let node = cluster[node].name.clone();
    if status.fail_counts.iter().any(|c| c.resource == resource && c.node == node) {
        return;
    }
    status.fail_counts.push(FailCountStatus {
        resource,
        node,
        count: found.count,
        last_failure: (found.last > 0).then_some(found.last),
        threshold: cluster[rsc].migration_threshold,
    });
}

fn count(cluster: &Cluster, rsc: ResourceIx, status: &mut Status) {
    for part in cluster.family(rsc) {
        let one = &cluster[part];
        if !one.is_primitive() || (one.removed && one.role <= Role::Stopped) {
            continue;
        }
        status.instances += 1;
        status.disabled += usize::from(disabled(cluster, part));
        status.blocked += usize::from(one.blocked);
    }
}

fn disabled(cluster: &Cluster, rsc: ResourceIx) -> bool {
    let role = cluster[rsc].meta.get("target-role").and_then(|text| Role::parse(text));
    match role {
        Some(Role::Stopped) => true,
        Some(Role::Unpromoted) => cluster[cluster.uppermost(rsc, false)].promotable(),
        _ => false,
    }
}

fn arbitrator_status(arbitrator: &Arbitrator) -> NodeStatus {
    let Arbitrator { id, name, online, pending, dc } = arbitrator.clone();
    let (kind, health) = (NodeKind::Arbitrator, "green".to_owned());
    let expected_up = online || pending;
    NodeStatus { id, name, kind, online, pending, expected_up, dc, health, ..NodeStatus::default() }
}

fn node_status(cluster: &Cluster, index: NodeIx) -> NodeStatus {
    let node = &cluster[index];
    let container = cluster.guest_container(index);
    NodeStatus {
        id: node.id.clone(),
        name: node.name.clone(),
        kind: match (node.remote, container) {
            (false, _) => NodeKind::Member,
            (true, None) => NodeKind::Remote,
            (true, Some(_)) => NodeKind::Guest,
        },
        online: node.online,
        standby: node.standby,
        standby_on_fail: node.standby_on_fail,
        maintenance: node.maintenance,
        pending: node.pending,
        unclean: node.unclean,
        shutdown: node.shutdown,
        expected_up: node.expected_up && !node.shutdown,
        dc: node.dc,
        health: crate::constraints::health::display_health(cluster, index).name().to_owned(),
        health_score: crate::constraints::health::node_score(cluster, index),
        running: node.running.iter().map(|resource| cluster[*resource].id.clone()).collect(),
        container: container.map(|container| cluster[container].id.clone()),
        feature_set: node.attributes.get("#feature-set").cloned(),
        host: container
            .and_then(|c| cluster[c].running_on.first().copied())
            .map(|host| cluster[host].name.clone()),
        attributes: node
            .attributes
            .iter()
            .filter(|(name, _)| !name.starts_with('#') || name.starts_with("#health"))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect(),
    }
}

fn resource_status(cluster: &Cluster, scores: &Scores, rsc: ResourceIx) -> ResourceStatus {
    let one = &cluster[rsc];
    let agent = match (one.class(), one.provider(), one.kind()) {
        (class, "", kind) => format!("{class}:{kind}"),
        (class, provider, kind) => format!("{class}:{provider}:{kind}"),
    };
    let (kind, instances_max) = match &one.variant {
        Variant::Primitive => (ResourceKind::Primitive, 0),
        Variant::Group { .. } => (ResourceKind::Group, 0),
        Variant::Clone(info) => {
            (ResourceKind::Clone { promotable: info.promotable, unique: one.unique }, info.max)
        }
        Variant::Bundle(bundle) => (
            ResourceKind::Bundle {
                launcher: launcher(&one.xml).to_owned(),
                image: bundle.image.clone(),
                unique: one.unique,
            },
            bundle.replicas.len(),
        ),
    };
    let nodes = if one.is_primitive() { one.running_on.clone() } else { cluster.active_nodes(rsc) };
    let children = match cluster.bundle(rsc) {
        Some(bundle) => {
            bundle.replicas.iter().map(|r| replica_status(cluster, scores, r)).collect()
        }
        None => one.children.iter().map(|child| resource_status(cluster, scores, *child)).collect(),
    };
    let anonymous = cluster.anonymous(rsc);
    ResourceStatus {
        id: one.id.clone(),
        history_id: one.history_id().to_owned(),
        name: if anonymous && one.is_primitive() {
            one.xml.id().unwrap_or(&one.id).to_owned()
        } else {
            one.id.clone()
        },
        kind,
        agent: if one.is_primitive() { agent } else { String::new() },
        role: displayed_role(cluster, rsc).text().to_owned(),
        target_role: target(cluster, rsc),
        target_role_given: one.meta.get("target-role").cloned(),
        unclean: match *nodes.as_slice() {
            [] => one.pending_node,
            [node] => Some(node),
            [..] => None,
        }
        .is_some_and(|node| !cluster[node].online && cluster[node].unclean),
        nodes: nodes.iter().map(|node| cluster[*node].name.clone()).collect(),
        managed: one.managed,
        maintenance: one.maintenance,
        blocked: one.blocked,
        failed: one.failed,
        failure_ignored: one.failure_ignored,
        orphaned: one.removed,
        implicit: values::truth(one.meta.get("internal").map(String::as_str)),
        locked_to: one.lock_node.map(|node| cluster[node].name.clone()),
        missing_ticket: None,
        pending: one.pending_task.as_deref().map(str::to_owned),
        pending_node: one.pending_node.map(|node| cluster[node].name.clone()),
        active: cluster.is_active(rsc, false),
        fully_active: cluster.is_active(rsc, true),
        instances_max,
        candidates: candidates(cluster, scores, rsc),
        children,
    }
}

/// Returns the name of a bundle's container runtime.
fn launcher(bundle: &Element) -> &str {
    bundle
        .children()
        .map(Element::name)
        .find(|name| !matches!(*name, "network" | "storage" | "primitive" | "meta_attributes"))
        .unwrap_or_default()
}

/// Returns the role to display. In a promotable clone, `Started` is displayed as `Unpromoted`.
fn displayed_role(cluster: &Cluster, rsc: ResourceIx) -> Role {
    let role = cluster.role_of(rsc, true);
    let in_promotable = cluster[cluster.uppermost(rsc, false)].promotable();
    if role == Role::Started && in_promotable { Role::Unpromoted } else { role }
}

/// Returns a replica's status: that of its inner resource, shown under the bundle node's name and
/// on the container's host. Without an inner resource, the container's status is used.
fn replica_status(cluster: &Cluster, scores: &Scores, replica: &Replica) -> ResourceStatus {
    let name = cluster[replica.remote.unwrap_or(replica.container)].id.clone();
    let parts = [replica.ip, replica.child, Some(replica.container), replica.remote];
    let parts = parts.into_iter().flatten();
    let mut shown = resource_status(cluster, scores, replica.child.unwrap_or(replica.container));
    if replica.child.is_some() {
        let host = cluster.current_node(replica.container);
        shown.nodes = host.map(|host| cluster[host].name.clone()).into_iter().collect();
        shown.unclean = host.is_some_and(|host| !cluster[host].online && cluster[host].unclean);
    }
    ResourceStatus {
        id: name.clone(),
        name,
        kind: ResourceKind::Replica { number: replica.number, address: replica.address.clone() },
        children: parts.map(|part| resource_status(cluster, scores, part)).collect(),
        ..shown
    }
}

/// Returns the nodes on which a clone may run instances. If the clone has no allowed nodes yet,
/// returns the nodes on which the clone's state is known.
fn candidates(cluster: &Cluster, scores: &Scores, rsc: ResourceIx) -> Vec<String> {
    if !cluster[rsc].is_clone() {
        return Vec::new();
    }
    let any_allowed = !scores.candidates(rsc).is_empty();
    let family = cluster.family(rsc);
    let is_known_on = |node| family.iter().any(|part| cluster[*part].known_on.contains(node));
    let order = cluster.node_order.iter();
    let nodes = order.filter(|node| match any_allowed {
        true => scores.allowed(rsc, **node),
        false => is_known_on(node),
    });
    nodes.map(|node| cluster[*node].name.clone()).collect()
}

fn target(cluster: &Cluster, rsc: ResourceIx) -> Option<String> {
    let role = cluster[rsc].meta.get("target-role").and_then(|text| Role::parse(text))?;
    match role {
        Role::Stopped => Some("Stopped".into()),
        Role::Unpromoted if cluster[cluster.uppermost(rsc, false)].promotable() => {
            Some("Unpromoted".into())
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_container_with_nothing_inside_is_shown_wherever_it_runs() {
        let node = |id: u8| {
            format!(
                r#"<node_state id="{id}" uname="n{id}" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
                <lrm_resource id="box-docker-0" class="ocf" provider="heartbeat" type="docker"><lrm_rsc_op id="box-docker-0_last_0"
                operation="monitor" interval="0" call-id="{id}" rc-code="0" op-status="0"/></lrm_resource></lrm_resources></lrm></node_state>"#
            )
        };
        let text = format!(
            r#"<cib have-quorum="1"><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
            <bundle id="box"><docker image="i"/></bundle></resources></configuration><status>{}{}</status></cib>"#,
            node(1),
            node(2)
        );
        let (document, options) = (cib::parse(&text).unwrap(), crate::Options::default());
        let status = super::read(&document, model::WallTime(0), &options);
        assert_eq!(status.resources[0].children[0].nodes, ["n1", "n2"]);
    }
}
