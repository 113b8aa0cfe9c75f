//! Warns before a change of the configuration that makes the cluster fence a node.

use cib::Element;
use client::cib_source::Cluster;
use pengine::PlannedAction;
use pengine::status::NodeStatus;

use crate::progress::ConfigWarning;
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
    let mut caused = fencings(&changed);
    if !caused.is_empty() {
        let anyway = fencings(current);
        caused.retain(|action| anyway.iter().all(|other| other.subject != action.subject));
        let unprobed = unprobed_guests(current);
        // The subject of a guest's fencing is its name, followed by its resource.
        caused.retain(|action| {
            unprobed.iter().all(|guest| action.subject.split(' ').next() != Some(guest.as_str()))
        });
    }
    caused
}

/// Returns the guests whose resource is healthy, and whose connection has yet to be probed.
///
/// The scheduler takes such a connection for stopped, and plans to fence the guest. The DC runs the
/// probe first, and plans again if it finds the connection.
fn unprobed_guests(cib: &Element) -> Vec<String> {
    let status = status::facts::seen(cib).status;
    let is_unprobed = |guest: &&NodeStatus| {
        let (Some(container), Some(host)) = (&guest.container, &guest.host) else { return false };
        // Any cluster node can hold the connection to a guest on a remote node.
        let is_router =
            status.nodes.iter().any(|one| one.name == *host && one.kind.is_cluster_node());
        let states = cib.child("status").into_iter().flat_map(Element::children);
        let mut histories = states
            .filter(|state| !is_router || state.get("uname") == Some(host.as_str()))
            .filter_map(|state| state.at(&["lrm", "lrm_resources"]))
            .flat_map(Element::children);
        let has_result = |history: &Element| {
            history.id() == Some(guest.name.as_str())
                && history.children().any(|entry| entry.get("op-status") != Some("-1"))
        };
        !histories.any(has_result)
            && status.failed_operations.iter().all(|one| one.resource != *container)
    };
    status.nodes.iter().filter(is_unprobed).map(|guest| guest.name.clone()).collect()
}

fn fencings(cib: &Element) -> Vec<PlannedAction> {
    let (now, options) = status::clock::scheduler();
    let mut actions = pengine::schedule(cib, now, &options).report.actions;
    actions.retain(|action| action.verb.starts_with("Fence (") && action.verb != "Fence (on)");
    actions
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
        assert!(!fencings(&bundle(false, "")).is_empty());
        assert!(fenced(&bundle(true, ""), &bundle(false, "")).is_empty());
        let stopped = history("db-0", "provider='pacemaker' type='remote'", "stop");
        let found = fenced(&bundle(true, &stopped), &bundle(false, &stopped));
        assert_eq!(found, ["db-0 (resource: db-podman-0)"]);
    }

    #[test]
    fn a_fencing_that_is_planned_anyway_is_not_blamed_on_the_change() {
        assert!(fenced(&site(false, "fence"), &site(false, "fence")).is_empty());
        assert!(!may_cause_fencing(&site(false, "stop"), &site(false, "freeze")));
    }
}
