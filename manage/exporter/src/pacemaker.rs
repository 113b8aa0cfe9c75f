//! The metrics `ha_cluster_pacemaker_*`, about nodes, resources and the configuration.

use admin::status::ClusterState;
use model::{Score, secret};
use pcs::constraint::view::Constraints;
use pengine::status::{NodeKind, ResourceKind, ResourceStatus, Status};
use status::facts::{self, HistoryFilter};

use crate::family::{Family, flag};

pub(crate) fn families(state: &ClusterState) -> Vec<Family> {
    let (summary, status) = (&state.snapshot.summary, &state.snapshot.status);
    let mut resources = Family::gauge(
        "ha_cluster_pacemaker_resources",
        "1 if the resource has the status, otherwise 0.",
    );
    for resource in status.resources.iter().filter(|resource| !resource.implicit) {
        add_resource(&mut resources, resource, Parents::default());
    }
    let mut last_change = Family::gauge(
        "ha_cluster_pacemaker_config_last_change",
        "The time of the last change of the configuration, in seconds since 1970.",
    );
    if let Some(time) = summary.last_change.time {
        last_change.add(&[], time.unix_secs() as f64);
    }
    let mut all = vec![
        nodes(status),
        node_attributes(state),
        resources,
        location_constraints(state),
        last_change,
        Family::gauge("ha_cluster_pacemaker_stonith_enabled", "1 if fencing is enabled.")
            .with(&[], summary.fencing),
        Family::gauge(
            "ha_cluster_pacemaker_maintenance_mode_enabled",
            "1 if the cluster is in maintenance mode.",
        )
        .with(&[], summary.maintenance),
    ];
    all.extend(failures(state));
    all
}

fn nodes(status: &Status) -> Family {
    let mut family =
        Family::gauge("ha_cluster_pacemaker_nodes", "1 if the node has the status, otherwise 0.");
    for node in &status.nodes {
        let kind = match node.kind {
            NodeKind::Member => "member",
            NodeKind::Remote | NodeKind::Guest => "remote",
            NodeKind::Arbitrator => "arbitrator",
        };
        for (status, value) in [
            ("online", node.online),
            ("standby", node.standby),
            ("standby_onfail", node.standby_on_fail),
            ("maintenance", node.maintenance),
            ("pending", node.pending),
            ("unclean", node.unclean),
            ("shutdown", node.shutdown),
            ("expected_up", node.expected_up),
            ("dc", node.dc),
        ] {
            family.add(&[("node", &node.name), ("type", kind), ("status", status)], value);
        }
    }
    family
}

fn node_attributes(state: &ClusterState) -> Family {
    let mut family =
        Family::gauge("ha_cluster_pacemaker_node_attributes", "The attributes of each node.");
    for node in &state.snapshot.status.nodes {
        let attributes = facts::attributes(&state.cib, node).into_iter();
        for attribute in attributes.filter(|one| !secret::is_secret_name(one.name)) {
            let value = secret::mask(attribute.name, attribute.value, false);
            family.add(&[("node", &node.name), ("name", attribute.name), ("value", &value)], true);
        }
    }
    family
}

/// The group and the clone or bundle that contain a resource. A missing one is empty.
#[derive(Clone, Copy, Default)]
struct Parents<'a> {
    group: &'a str,
    clone: &'a str,
}

fn add_resource<'a>(family: &mut Family, resource: &'a ResourceStatus, mut parents: Parents<'a>) {
    match resource.kind {
        ResourceKind::Primitive => return add_primitive(family, resource, parents),
        ResourceKind::Group => parents.group = resource.configured_id(),
        ResourceKind::Clone { .. } | ResourceKind::Bundle { .. } => parents.clone = &resource.id,
        ResourceKind::Replica { .. } => {}
    }
    resource.children.iter().for_each(|child| add_resource(family, child, parents));
}

/// Adds five series for each node on which the resource is active, or for the empty node if it is
/// stopped. So the stopped instances of an anonymous clone share their series.
fn add_primitive(family: &mut Family, resource: &ResourceStatus, parents: Parents<'_>) {
    let role = resource.role.to_lowercase();
    let nodes = resource.nodes.iter().map(String::as_str);
    for node in nodes.chain(resource.nodes.is_empty().then_some("")) {
        for (status, value) in [
            ("active", resource.active),
            ("orphaned", resource.orphaned),
            ("blocked", resource.blocked),
            ("failed", resource.failed),
            ("failure_ignored", resource.failure_ignored),
        ] {
            let labels = [
                ("node", node),
                ("resource", &resource.name),
                ("role", &role),
                ("managed", flag(resource.managed)),
                ("status", status),
                ("agent", &resource.agent),
                ("group", parents.group),
                ("clone", parents.clone),
            ];
            family.add(&labels, value);
        }
    }
}

fn failures(state: &ClusterState) -> [Family; 2] {
    let mut counts = Family::gauge(
        "ha_cluster_pacemaker_fail_count",
        "The number of failures of the resource on the node.",
    );
    let mut thresholds = Family::gauge(
        "ha_cluster_pacemaker_migration_threshold",
        "The number of failures after which the resource leaves the node.",
    );
    let histories = facts::histories(&state.cib, &state.snapshot.status, &HistoryFilter::default());
    for node in histories.unwrap_or_default() {
        for resource in &node.resources {
            let labels = [("node", node.name.as_str()), ("resource", &resource.id)];
            counts.add(&labels, resource.fail_count.as_deref().map_or(0.0, score));
            // The threshold stays finite, so that an infinite fail count exceeds it.
            thresholds.add(&labels, score(&resource.threshold).min(INFINITY));
        }
    }
    [counts, thresholds]
}

fn location_constraints(state: &ClusterState) -> Family {
    let mut family = Family::gauge(
        "ha_cluster_pacemaker_location_constraints",
        "The score of each location constraint.",
    );
    for location in Constraints::of(&state.cib).location {
        let attributes = &location.attributes;
        let mut rule_options = attributes.rules.iter().flat_map(|rule| &rule.options);
        let rule_score = rule_options.find(|(name, _)| name == "score").map(|(_, score)| score);
        let resource = location.resource_id.or(location.resource_pattern).unwrap_or_default();
        let role = location.role.unwrap_or_default().to_lowercase();
        let labels = [
            ("constraint", attributes.constraint_id.as_str()),
            ("node", attributes.node.as_deref().unwrap_or_default()),
            ("resource", &resource),
            ("role", &role),
        ];
        family.add(&labels, attributes.score.as_ref().or(rule_score).map_or(0.0, |one| score(one)));
    }
    family
}

/// The number that stands for `INFINITY` in a score.
const INFINITY: f64 = 1e6;

fn score(text: &str) -> f64 {
    match text.parse().unwrap_or_default() {
        Score::INFINITY => f64::INFINITY,
        Score::MINUS_INFINITY => f64::NEG_INFINITY,
        score => score.value().into(),
    }
}
