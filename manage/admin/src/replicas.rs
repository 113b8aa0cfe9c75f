//! Shows the replicas of bundles that outlast their router as the DC shows them to the scheduler.
//!
//! The DC marks such a replica only in the scheduler's input. Without the mark, the status would have
//! its resource as failed, and each forecast would restart its container.

use cib::Element;
use status::facts::seen;

/// The path from a `node_state` to the set that holds the mark.
const ATTRIBUTES_PATH: &[&str] = &["transient_attributes", "instance_attributes"];

/// Marks the replicas whose router is lost and whose host is not, in a copy of the CIB. The nodes in
/// `losing` count as lost. Returns `true` if the document has changed.
pub(crate) fn mark_reconnecting(cib: &mut Element, losing: &[String]) -> bool {
    let states = || cib.child("status").into_iter().flat_map(Element::children);
    let names = |is_meant: fn(&Element) -> bool| -> Vec<String> {
        let all = states().filter(|state| is_meant(state));
        all.filter_map(|state| state.get("uname")).map(str::to_owned).collect()
    };
    let awaited = names(|state| state.get("awaited") == Some("true"));
    let mut lost = names(|state| {
        matches!(state.get("in_ccm"), Some("0" | "false"))
            && (state.get("expected") == Some("member") || state.get("remote_node") == Some("true"))
    });
    lost.retain(|name| !awaited.contains(name));
    lost.extend_from_slice(losing);
    let Some(resources) = cib.at(&["configuration", "resources"]) else { return false };
    let is_remote = |name: &String| {
        states().any(|one| {
            one.get("uname") == Some(name.as_str()) && one.get("remote_node") == Some("true")
        })
    };
    if resources.child("bundle").is_none()
        || !cib.get("have-quorum").is_some_and(model::is_true)
        || (awaited.is_empty() && lost.iter().all(is_remote))
    {
        return false;
    }
    let status = seen(cib).status;
    let mut kept: Vec<(String, Vec<String>)> = Vec::new();
    for node in status.nodes.iter().filter(|node| status.fencing && !node.running.is_empty()) {
        let (Some(container), Some(host)) = (&node.container, &node.host) else { continue };
        let routers = status.nodes.iter().filter(|one| one.running.contains(&node.name));
        let routers: Vec<String> =
            routers.map(|one| one.name.clone()).filter(|name| lost.contains(name)).collect();
        // A host that is a remote node may have lost the same router.
        let is_awaited = awaited.contains(&node.name) || awaited.contains(host);
        if (is_awaited || !routers.is_empty())
            && !lost.contains(host)
            && !losing.contains(&node.name)
            && resources.find_id(container).is_none()
        {
            kept.push((node.name.clone(), routers));
        }
    }
    for state in cib.child_mut("status").into_iter().flat_map(Element::children_mut) {
        let name = state.get("uname").unwrap_or_default().to_owned();
        for (replica, routers) in &kept {
            if *replica == name {
                add_mark(state, replica);
            } else if routers.contains(&name) {
                show_stopped(state, replica);
            }
        }
    }
    !kept.is_empty()
}

/// Removes the mark from the replicas that no longer wait for a router, because simulated actions
/// have stopped or connected them.
pub(crate) fn unmark_settled(cib: &mut Element) {
    let states = cib.child("status").into_iter().flat_map(Element::children);
    let marked = states.filter(|state| has_mark(state)).filter_map(|state| state.get("uname"));
    let mut settled: Vec<String> = marked.map(str::to_owned).collect();
    if settled.is_empty() {
        return;
    }
    let nodes = seen(cib).status.nodes;
    settled.retain(|name| {
        let is_running = nodes
            .iter()
            .any(|one| one.name == *name && one.host.is_some() && !one.running.is_empty());
        !is_running || nodes.iter().any(|router| router.running.contains(name))
    });
    for state in cib.child_mut("status").into_iter().flat_map(Element::children_mut) {
        if settled.iter().any(|name| state.get("uname") == Some(name.as_str()))
            && let Some(set) = state.at_mut(ATTRIBUTES_PATH)
        {
            set.retain_children(|pair| !is_mark(pair));
        }
    }
}

fn has_mark(state: &Element) -> bool {
    state.at(ATTRIBUTES_PATH).is_some_and(|set| set.children().any(is_mark))
}

fn is_mark(pair: &Element) -> bool {
    pair.get("name") == Some(pengine::RECONNECTING_ATTRIBUTE)
}

/// Marks the guest of a `node_state`, so that its resources count as healthy without a connection.
pub(crate) fn add_mark(state: &mut Element, replica: &str) {
    let pair = Element::new("nvpair").with("id", format!("status-{replica}-.reconnecting"));
    let pair = pair.with("name", pengine::RECONNECTING_ATTRIBUTE).with("value", "true");
    let set = state.child_or_insert("transient_attributes").child_or_insert("instance_attributes");
    set.retain_children(|one| one.id() != pair.id());
    set.push(pair);
}

/// Replaces the history of a connection in a `node_state` with a successful stop.
fn show_stopped(state: &mut Element, connection: &str) {
    let all = state.at_mut(&["lrm", "lrm_resources"]);
    let Some(history) = all.and_then(|all| all.find_id_mut(connection)) else { return };
    let mut stop = Element::new("lrm_rsc_op").with("id", format!("{connection}_last_0"));
    stop.set("operation_key", format!("{connection}_stop_0"));
    stop.set("operation", "stop");
    stop.set("call-id", "1");
    for name in ["interval", "rc-code", "op-status"] {
        stop.set(name, "0");
    }
    let key = history.children().find_map(|one| one.get("transition-key"));
    let sender = key.and_then(|key| key.rsplit(':').next()).unwrap_or_default();
    stop.set("transition-key", format!("0:0:0:{sender}"));
    stop.set("transition-magic", format!("0:0;0:0:0:{sender}"));
    history.retain_children(|_| false);
    history.push(stop);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{DryRun, simulate_lost};

    const MEMBER: &str = "in_ccm='true' crmd='online' join='member' expected='member'";
    const LOST: &str = "in_ccm='0' crmd='0' join='down' expected='member'";

    fn state(name: &str, presence: &str, id: &str, agent: &str) -> String {
        format!(
            "<node_state id='{name}' uname='{name}' {presence}><lrm id='{name}'><lrm_resources>\
             <lrm_resource id='{id}' class='ocf' {agent}><lrm_rsc_op id='{id}_last_0' \
             operation='start' operation_key='{id}_start_0' call-id='3' rc-code='0' op-status='0' \
             interval='0' transition-key='3:1:0:u' transition-magic='0:0;3:1:0:u'/></lrm_resource>\
             </lrm_resources></lrm></node_state>"
        )
    }

    /// Returns a CIB in which the replica `db-0` has the host `n1` and the router `n2`.
    fn cluster(host: &str, router: &str) -> Element {
        let dummy = "provider='test' type='Dummy'";
        let text = format!(
            "<cib have-quorum='1'><configuration><nodes><node id='n1' uname='n1'/>\
             <node id='n2' uname='n2'/></nodes><resources><bundle id='db'><podman image='i'/>\
             <network control-port='3122'/><primitive id='web' class='ocf' {dummy}/></bundle>\
             </resources></configuration><status>{}{}{}</status></cib>",
            state("n1", host, "db-podman-0", "provider='heartbeat' type='podman'"),
            state("n2", router, "db-0", "provider='pacemaker' type='remote'"),
            state("db-0", "remote_node='true'", "web", dummy)
        );
        cib::parse(&text).unwrap()
    }

    fn is_healthy(cib: &Element) -> bool {
        seen(cib).node("db-0").unwrap().online
    }

    #[test]
    fn a_replica_outlasts_its_router_unless_its_host_is_lost_too() {
        for (host, expected) in [(MEMBER, true), (LOST, false)] {
            let mut cib = cluster(host, LOST);
            assert!(!is_healthy(&cib));
            assert_eq!(mark_reconnecting(&mut cib, &[]), expected);
            assert_eq!(is_healthy(&cib), expected);
        }
        assert!(!mark_reconnecting(&mut cluster(MEMBER, MEMBER), &[]));
    }

    #[test]
    fn a_replica_outlasts_the_simulated_loss_of_its_router() {
        for is_fenced in [false, true] {
            let mut cib = cluster(MEMBER, MEMBER);
            simulate_lost(&mut cib, &["n2".to_owned()], |_| is_fenced).unwrap();
            assert!(is_healthy(&cib), "{is_fenced}");
        }
    }

    #[test]
    fn the_mark_ends_with_the_step_that_stops_the_replica() {
        let mut before = cluster(MEMBER, MEMBER);
        simulate_lost(&mut before, &["n2".to_owned()], |_| true).unwrap();
        unmark_settled(&mut before);
        assert!(is_healthy(&before), "a replica that still waits keeps its mark");

        let mut after = before.clone();
        for state in after.child_mut("status").unwrap().children_mut() {
            show_stopped(state, "web");
            show_stopped(state, "db-podman-0");
        }
        let mut dry_run = DryRun::on(before.clone());
        dry_run.record_change(&before, &after);
        dry_run.simulate().unwrap();
        assert!(!dry_run.cib().unwrap().descendants().any(is_mark));
    }
}
