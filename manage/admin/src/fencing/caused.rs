//! Warns before a change of the configuration that makes the cluster fence a node.

use cib::Element;
use client::cib_source::Cluster;
use pengine::PlannedAction;
use pengine::status::{NodeStatus, Status};

use super::removed::is_removed;
use crate::progress::ConfigWarning;
use crate::replicas::{add_mark, mark_reconnecting};
use crate::{Progress, Session};

/// The options that decide whether the present state of the cluster leads to a fencing.
const OPTIONS: [&str; 8] = [
    "maintenance-mode",
    "maintenance",
    "is-managed",
    "stonith-enabled",
    "fencing-enabled",
    "startup-fencing",
    "no-quorum-policy",
    "on-fail",
];

impl Session {
    /// Warns of each fencing that the cluster plans only after the change from `before` to `after`.
    pub(crate) fn warn_of_fencings(&mut self, before: &Element, after: &Element) {
        if !may_cause_fencing(before, after) {
            return;
        }
        // The change does not depend on this warning, so it proceeds if the state cannot be read.
        let Some(current) = self.cluster().ok().and_then(|cluster| cluster.query(None).ok()) else {
            return;
        };
        // A plan for the part that access lists show could be wrong.
        if self.is_filtered() {
            return;
        }
        for action in caused_fencings(&current, after) {
            let (node, reason) = (action.subject, action.reason);
            self.warn(Progress::Configuration(ConfigWarning::CausesFencing { node, reason }));
        }
    }
}

/// Returns `true` if a change is worth the runs of the scheduler, which are slow for a large CIB.
fn may_cause_fencing(before: &Element, after: &Element) -> bool {
    let constraints = after.at(&["configuration", "constraints"]);
    let mut constraints = constraints.into_iter().flat_map(Element::children);
    constraints.any(|one| one.get("loss-policy") == Some("fence"))
        || !settings(before).eq(settings(after))
}

fn settings(cib: &Element) -> impl Iterator<Item = &Element> {
    let all = cib.child("configuration").into_iter().flat_map(Element::descendants);
    all.filter(|one| {
        one.name() == "node"
            || one.get("on-fail").is_some()
            || one.get("name").is_some_and(|name| OPTIONS.contains(&name))
    })
}

/// Returns the fencings that the configuration of `after` adds to the plan for the CIB `current`.
fn caused_fencings(current: &Element, after: &Element) -> Vec<PlannedAction> {
    let mut changed = current.clone();
    if let (Some(old), Some(new)) =
        (changed.child_mut("configuration"), after.child("configuration"))
    {
        old.clone_from(new);
    }
    let mut caused = expected_fencings(changed);
    if !caused.is_empty() {
        let anyway = expected_fencings(current.clone());
        caused.retain(|action| anyway.iter().all(|other| other.subject != action.subject));
    }
    caused
}

/// Returns the fencings that the DC carries out, if its probes find the guests running.
///
/// The scheduler fences each guest that has active resources and no known connection. The DC first
/// runs the probes, and connects again to a replica. Such guests are therefore marked as healthy, and
/// the scheduler still fences them for any other cause.
fn expected_fencings(mut cib: Element) -> Vec<PlannedAction> {
    mark_reconnecting(&mut cib, &[]);
    let (mut planned, graph) = plan(&cib);
    planned.retain(|action| !is_removed(&cib, &action.subject));
    if planned.is_empty() {
        return planned;
    }
    let status = status::facts::seen(&cib).status;
    let guests = status.nodes.iter().filter(|node| !node.online && !node.running.is_empty());
    let spared: Vec<&str> = guests
        .filter(|guest| may_be_connected(&cib, &status, &graph, guest))
        .map(|guest| guest.name.as_str())
        .collect();
    if spared.is_empty() {
        return planned;
    }
    for state in cib.child_mut("status").into_iter().flat_map(Element::children_mut) {
        if let Some(name) = spared.iter().find(|name| state.get("uname") == Some(**name)) {
            add_mark(state, name);
        }
    }
    plan(&cib).0.into_iter().filter(|action| !is_removed(&cib, &action.subject)).collect()
}

/// Returns `true` for a guest of which no result shows that it is down or has lost its connection.
fn may_be_connected(cib: &Element, status: &Status, graph: &Element, guest: &NodeStatus) -> bool {
    let Some(container) = &guest.container else { return false };
    if status.failed_operations.iter().any(|one| one.resource == *container) {
        return false;
    }
    let Some(host) = &guest.host else {
        let probe = format!("{container}_monitor_0");
        return graph.descendants().any(|one| one.get("operation_key") == Some(probe.as_str()));
    };
    let states = || cib.child("status").into_iter().flat_map(Element::children);
    // The container of a replica is not configured. The DC gives up a replica that it has closed.
    let reconnects = cib::resources::primitives(cib)
        .all(|one| one.id() != Some(container.as_str()))
        && !states().any(|state| {
            state.get("uname") == Some(guest.name.as_str()) && state.get("closed") == Some("true")
        });
    let decides = |entry: &Element| {
        let result = ["operation", "interval", "rc-code"].map(|name| entry.get(name));
        let is_not_found = result == [Some("monitor"), Some("0"), Some("7")];
        entry.get("op-status") != Some("-1") && !(reconnects && is_not_found)
    };
    // Any cluster node can hold the connection to a guest on a remote node.
    let is_router = status.nodes.iter().any(|one| one.name == *host && one.kind.is_cluster_node());
    !states()
        .filter(|state| !is_router || state.get("uname") == Some(host.as_str()))
        .filter_map(|state| state.at(&["lrm", "lrm_resources"]))
        .flat_map(Element::children)
        .any(|history| history.id() == Some(guest.name.as_str()) && history.children().any(decides))
}

/// Returns the fencings in the scheduler's plan, and its transition graph.
fn plan(cib: &Element) -> (Vec<PlannedAction>, Element) {
    let (now, options) = status::clock::scheduler();
    let plan = pengine::schedule(cib, now, &options);
    let mut actions = plan.report.actions;
    actions.retain(|action| action.verb.starts_with("Fence (") && action.verb != "Fence (on)");
    (actions, plan.graph)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a cluster whose node `n1` runs a resource without its ticket.
    fn site(maintenance: bool, policy: &str) -> Element {
        let text = format!(
            "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0' \
             have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='m' name='maintenance-mode' value='{maintenance}'/></cluster_property_set>\
             </crm_config><nodes><node id='1' uname='n1'/></nodes><resources>\
             <primitive id='power' class='stonith' type='fence_dummy'/>\
             <primitive id='a' class='ocf' provider='heartbeat' type='Dummy'/></resources>\
             <constraints><rsc_ticket id='k' rsc='a' ticket='T' loss-policy='{policy}'/>\
             </constraints></configuration><status>\
             <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' \
             expected='member'><lrm id='1'><lrm_resources>\
             <lrm_resource id='a' class='ocf' provider='heartbeat' type='Dummy'>\
             <lrm_rsc_op id='a_last_0' operation='start' call-id='1' rc-code='0' op-status='0' \
             interval='0'/></lrm_resource></lrm_resources></lrm></node_state></status></cib>"
        );
        cib::parse(&text).unwrap()
    }

    fn fenced(before: &Element, after: &Element) -> Vec<String> {
        assert!(may_cause_fencing(before, after));
        caused_fencings(before, after).into_iter().map(|action| action.subject).collect()
    }

    #[test]
    fn the_end_of_maintenance_fences_a_node_that_lacks_a_ticket() {
        assert_eq!(fenced(&site(true, "fence"), &site(false, "fence")), ["n1"]);
        assert!(fenced(&site(true, "stop"), &site(false, "stop")).is_empty());
    }

    fn history(id: &str, agent: &str, operation: &str) -> String {
        format!(
            "<lrm_resource id='{id}' class='ocf' {agent}><lrm_rsc_op id='{id}_last_0' \
             operation='{operation}' call-id='1' rc-code='0' op-status='0' interval='0' \
             transition-key='1:1:0:00000000-0000-0000-0000-000000000000'/></lrm_resource>"
        )
    }

    /// Returns a cluster whose replica `db-0` runs on `n1`, with this history of its `connection`.
    fn bundle(maintenance: bool, connection: &str) -> Element {
        let dummy = "provider='heartbeat' type='Dummy'";
        let text = format!(
            "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0' \
             have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='m' name='maintenance-mode' value='{maintenance}'/></cluster_property_set>\
             </crm_config><nodes><node id='1' uname='n1'/></nodes><resources>\
             <primitive id='power' class='stonith' type='fence_dummy'/>\
             <bundle id='db'><podman image='i'/><network control-port='3122'/>\
             <primitive id='a' class='ocf' {dummy}/></bundle></resources><constraints/>\
             </configuration><status>\
             <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' \
             expected='member'><lrm id='1'><lrm_resources>{}{connection}</lrm_resources></lrm>\
             </node_state><node_state id='db-0' uname='db-0' remote_node='true'><lrm id='db-0'>\
             <lrm_resources>{}</lrm_resources></lrm></node_state></status></cib>",
            history("db-podman-0", "provider='heartbeat' type='podman'", "start"),
            history("a", dummy, "start"),
        );
        cib::parse(&text).unwrap()
    }

    #[test]
    fn a_guest_counts_as_fenced_only_after_the_probe_of_its_connection() {
        assert!(!plan(&bundle(false, "")).0.is_empty());
        assert!(fenced(&bundle(true, ""), &bundle(false, "")).is_empty());
        let stopped = history("db-0", "provider='pacemaker' type='remote'", "stop");
        let found = fenced(&bundle(true, &stopped), &bundle(false, &stopped));
        assert_eq!(found, ["db-0 (resource: db-podman-0)"]);
    }

    /// Returns the fencings at the end of maintenance, after `edit` has changed the status section.
    fn fenced_after(connection: &str, edit: impl Fn(&mut Element)) -> Vec<String> {
        let mut before = bundle(true, connection);
        edit(before.child_mut("status").unwrap());
        fenced(&before, &bundle(false, connection))
    }

    fn show_not_found(status: &mut Element, resource: &str) {
        let entry = status.find_id_mut(&format!("{resource}_last_0")).unwrap();
        entry.set("operation", "monitor");
        entry.set("rc-code", "7");
        entry.set("transition-key", "1:1:7:00000000-0000-0000-0000-000000000000");
    }

    #[test]
    fn a_guest_counts_as_fenced_only_after_the_probe_of_its_container() {
        let forget = |status: &mut Element| {
            status.find_id_mut("db-podman-0").unwrap().retain_children(|_| false);
        };
        assert!(fenced_after("", forget).is_empty());
        assert_eq!(fenced_after("", |status| show_not_found(status, "db-podman-0")).len(), 1);
    }

    #[test]
    fn a_replica_without_a_connection_is_fenced_only_if_it_was_closed() {
        let connection = history("db-0", "provider='pacemaker' type='remote'", "monitor");
        assert!(fenced_after(&connection, |status| show_not_found(status, "db-0")).is_empty());
        let close = |status: &mut Element| {
            show_not_found(status, "db-0");
            status.children_mut().last().unwrap().set("closed", "true");
        };
        assert_eq!(fenced_after(&connection, close).len(), 1);
    }

    #[test]
    fn a_fencing_that_is_planned_anyway_is_not_blamed_on_the_change() {
        assert!(fenced(&site(false, "fence"), &site(false, "fence")).is_empty());
        assert!(!may_cause_fencing(&site(false, "stop"), &site(false, "freeze")));
    }
}
