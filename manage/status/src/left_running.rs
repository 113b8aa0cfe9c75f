//! Resources that keep running on a node on which the cluster is stopped.

use model::base_id;
use pengine::status::{NodeKind, NodeStatus, ResourceKind, ResourceStatus, Status};

use crate::names::some_resources;
use crate::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use crate::text;

/// Returns a problem for each stopped node that left resources running.
pub fn problems(status: &Status) -> Vec<Problem> {
    let is_stopped = |node: &&NodeStatus| {
        node.kind == NodeKind::Member && !node.online && !node.unclean && !node.expected_up
    };
    let problem = |node: &NodeStatus| {
        let (name, names) = (&node.name, list(node.running.iter().map(String::as_str))?);
        let promotions = list(waiting_bundles(status, name)).map(|bundles| {
            text!(
                ". Promotions in {bundles} may wait until then, too, because the replica on {name} \
                 may be promoted",
                bundles,
                name = Text::node(name)
            )
        });
        let promotions = promotions.unwrap_or_default();
        let message = text!(
            "{name} was stopped and left {names} running, which no other node takes over until \
             {name} is back, or you have switched that host off and typed 'pcs stonith confirm \
             {name}'{promotions}",
            name = Text::node(name),
            names,
            promotions
        );
        let subject = Subject::Node(name.clone());
        let remedy = Remedy::run("Start the cluster there", ["pcs", "cluster", "start", name]);
        Some(
            Problem::new(ProblemKind::LeftRunning, Severity::Warning, subject, message)
                .with_remedy(remedy),
        )
    };
    status.nodes.iter().filter(is_stopped).filter_map(problem).collect()
}

/// Returns the bundles that have an unpromoted replica, and a replica of unknown role on the stopped
/// `node`. The resource in such a replica appears stopped although its container runs.
fn waiting_bundles<'a>(status: &'a Status, node: &str) -> impl Iterator<Item = &'a str> {
    let is_unknown = move |replica: &ResourceStatus| {
        replica.role == "Stopped" && replica.nodes.iter().any(|name| name == node)
    };
    let waits = move |bundle: &&ResourceStatus| {
        matches!(bundle.kind, ResourceKind::Bundle { .. })
            && bundle.children.iter().any(is_unknown)
            && bundle.children.iter().any(|replica| replica.role == "Unpromoted")
    };
    status.resources.iter().filter(waits).map(|bundle| bundle.id.as_str())
}

/// Returns a warning if a stop of the cluster on `node` would leave resources running there.
pub fn before_stop(status: &Status, node: &str) -> Option<String> {
    let mut open: Vec<&ResourceStatus> = status.resources.iter().rev().collect();
    let mut left = Vec::new();
    while let Some(resource) = open.pop() {
        open.extend(resource.children.iter().rev());
        // Do not count a blocked resource, because it delays the shutdown instead of being left
        // running.
        let stays = resource.maintenance || (!resource.managed && !resource.blocked);
        let is_service = resource.children.is_empty() && !resource.agent.starts_with("stonith:");
        if stays && is_service && resource.nodes.iter().any(|name| name == node) {
            left.push(resource.id.as_str());
        }
    }
    let names = list(left.into_iter())?;
    Some(format!(
        "{node} leaves {names} running (unmanaged or in maintenance), which no other node takes over; later, {}",
        remedy(node)
    ))
}

/// Returns a message with the two ways to let the cluster recover the resources that a stopped node
/// left running.
pub(crate) fn remedy(node: &str) -> String {
    format!(
        "start the cluster there ('pcs cluster start {node}'), or switch that host off and confirm \
         that ('pcs stonith confirm {node}')"
    )
}

fn list<'a>(ids: impl Iterator<Item = &'a str>) -> Option<Text> {
    let names: Vec<&str> = ids.map(base_id).collect();
    (!names.is_empty()).then(|| some_resources(&names))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replica_of_unknown_role_explains_the_wait_of_promotions() {
        let started = |id: &str, provider: &str, agent: &str| {
            format!(
                "<lrm_resource id='{id}' class='ocf' provider='{provider}' type='{agent}'>\
                 <lrm_rsc_op id='{id}_last_0' operation='start' call-id='5' rc-code='0' \
                 transition-key='3:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa' op-status='0' \
                 interval='0'/></lrm_resource>"
            )
        };
        let on_ann =
            started("db-podman-0", "heartbeat", "podman") + &started("db-0", "pacemaker", "remote");
        let on_bob = started("db-podman-1", "heartbeat", "podman");
        let inside = started("web", "test", "Dummy");
        for promoted_max in [0, 1] {
            let text = format!(
                "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config/><nodes>\
                 <node id='1' uname='ann'/><node id='2' uname='bob'/></nodes><resources>\
                 <bundle id='db'><podman image='i' replicas='2' promoted-max='{promoted_max}'/>\
                 <network control-port='3122'/>\
                 <primitive id='web' class='ocf' provider='test' type='Dummy'/></bundle>\
                 </resources><constraints/></configuration><status>\
                 <node_state id='1' uname='ann' in_ccm='true' crmd='online' join='member' \
                 expected='member'><lrm><lrm_resources>{on_ann}</lrm_resources></lrm></node_state>\
                 <node_state id='2' uname='bob' in_ccm='false' crmd='offline' join='down' \
                 expected='down' hands-id='0'><lrm><lrm_resources>{on_bob}</lrm_resources></lrm>\
                 </node_state><node_state id='db-0' uname='db-0' remote_node='true' in_ccm='true'>\
                 <lrm><lrm_resources>{inside}</lrm_resources></lrm></node_state></status></cib>"
            );
            let (document, now) = (cib::parse(&text).unwrap(), model::WallTime::default());
            let status = pengine::status::read(&document, now, &pengine::Options::default());
            let line = problems(&status)[0].to_string();
            assert!(line.contains("pcs stonith confirm bob"), "{line}");
            assert_eq!(line.contains("Promotions in db may wait"), promoted_max > 0, "{line}");
        }
    }
}
