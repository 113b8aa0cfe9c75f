//! Simulates the loss and the return of remote nodes, whose state follows from their connection.

use cib::Element;
use crmd::simulation::{self, Spec};
use model::OcfCode;
use status::facts::seen;
use status::remote_nodes::{self, RemoteKind};

use crate::{Error, Result};

/// The start of the IDs of the constraint that keeps a fenced remote node from returning.
pub(super) const BAN_PREFIX: &str = "simulated-loss-of-";

/// Splits `names` into the remote nodes, guest nodes and bundle nodes, and all other names.
pub(super) fn partition(cib: &Element, names: &[String]) -> (Vec<String>, Vec<String>) {
    let remote = pengine::remote_nodes(cib);
    names.iter().cloned().partition(|name| remote.contains_key(name.as_str()))
}

/// Lets the connection to a node fail. With `is_fenced`, a remote node is also confirmed off, and
/// does not return. A guest node returns, because its fencing restarts it.
pub(super) fn simulate_lost(cib: &mut Element, name: &str, is_fenced: bool) -> Result {
    let status = seen(cib).status;
    let all = remote_nodes::read(cib, &status, None);
    let node = all.into_iter().find(|node| node.name == name);
    let node = node.ok_or_else(|| Error::UnknownNode(name.to_owned()))?;
    if is_fenced && node.kind == RemoteKind::Remote {
        forget_connection(cib, name);
        simulation::node_state(cib, name, None).retain_children(|_| false);
        let id = format!("{BAN_PREFIX}{name}");
        let everywhere = Element::new("expression").with("id", format!("{id}-expression"));
        let mut rule =
            Element::new("rule").with("id", format!("{id}-rule")).with("score", "-INFINITY");
        rule.push(everywhere.with("attribute", "#uname").with("operation", "defined"));
        let mut ban = Element::new("rsc_location").with("id", id).with("rsc", name);
        ban.push(rule);
        cib.child_or_insert("configuration").child_or_insert("constraints").push(ban);
    } else if let Some(router) = node.router {
        let failure = Spec {
            resource: name.to_owned(),
            task: "monitor".to_owned(),
            interval_ms: monitor_interval_ms(cib, name, &router),
            node: router,
            rc: OcfCode::UnknownError.code(),
        };
        simulation::inject(cib, &failure, &simulation::known(&status))
            .map_err(|_| Error::UnknownNode(name.to_owned()))?;
    }
    Ok(())
}

/// Ends the guest nodes and bundle nodes on a host that was fenced, as the DC does.
pub(super) fn end_guests_of(cib: &mut Element, host: &str) {
    if pengine::remote_nodes(cib).values().all(Option::is_none) {
        return;
    }
    for guest in seen(cib).status.nodes.iter().filter(|one| one.host.as_deref() == Some(host)) {
        forget_connection(cib, &guest.name);
        simulation::node_state(cib, &guest.name, None).retain_children(|_| false);
    }
}

/// Lets the connection to a node start again, unless it runs.
pub(super) fn simulate_online(cib: &mut Element, name: &str) {
    if !seen(cib).node(name).is_some_and(|node| node.online) {
        forget_connection(cib, name);
        let state = simulation::node_state(cib, name, None);
        state.retain_children(|_| false);
        state.unset(pengine::ABSENT_ATTRIBUTE);
    }
}

/// Returns the interval of a connection's monitor, or 0 if it has none.
fn monitor_interval_ms(cib: &Element, name: &str, router: &str) -> u64 {
    let mut states = cib.child("status").into_iter().flat_map(Element::children);
    let state = states.find(|state| state.get("uname") == Some(router));
    let histories = state.and_then(|state| state.at(&["lrm", "lrm_resources"])).into_iter();
    let own = histories.flat_map(Element::children).filter(|history| history.id() == Some(name));
    let intervals = own.flat_map(Element::children).filter_map(|one| one.get("interval"));
    intervals.filter_map(|text| text.parse().ok()).max().unwrap_or(0)
}

/// Removes the operations and the fail counts of a connection from all nodes.
fn forget_connection(cib: &mut Element, name: &str) {
    let count = format!("fail-count-{name}#");
    for part in cib.child_or_insert("status").children_mut().flat_map(Element::children_mut) {
        for list in part.children_mut() {
            list.retain_children(|entry| match entry.name() {
                "lrm_resource" => entry.id() != Some(name),
                _ => !entry.get("name").is_some_and(|key| key.starts_with(&count)),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use model::WallTime;

    use super::*;
    use crate::explain::ExplainRequest;

    /// Returns a cluster that has fenced `far` and cannot connect to it. `web` runs only there.
    fn without_far() -> Element {
        let connection = "id='far' class='ocf' provider='pacemaker' type='remote'";
        let text = format!(
            "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config>\
             <cluster_property_set id='s'><nvpair id='f' name='stonith-enabled' value='false'/>\
             </cluster_property_set></crm_config><nodes><node id='1' uname='n1'/></nodes>\
             <resources><primitive {connection}/>\
             <primitive id='web' class='ocf' provider='pacemaker' type='Dummy'/></resources>\
             <constraints><rsc_location id='l' rsc='web' node='n1' score='-INFINITY'/></constraints>\
             </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' \
             join='member' expected='member'><transient_attributes id='1'>\
             <instance_attributes id='a'><nvpair id='c' name='fail-count-far#start_0' \
             value='INFINITY'/></instance_attributes></transient_attributes><lrm id='1'>\
             <lrm_resources><lrm_resource {connection}><lrm_rsc_op id='far_last_failure_0' \
             operation='start' operation_key='far_start_0' call-id='3' rc-code='2' op-status='0' \
             interval='0' transition-key='3:1:0:u' transition-magic='0:2;3:1:0:u'/></lrm_resource>\
             </lrm_resources></lrm></node_state><node_state id='far' uname='far' \
             remote_node='true' node_fenced='900' {}='true'/></status></cib>",
            pengine::ABSENT_ATTRIBUTE
        );
        cib::parse(&text).unwrap()
    }

    fn starts_web(cib: &Element) -> bool {
        let graph = pengine::schedule(cib, WallTime(0), &pengine::Options::default()).graph;
        graph.descendants().any(|action| action.get("operation_key") == Some("web_start_0"))
    }

    #[test]
    fn the_fencing_of_a_lost_remote_node_is_no_action_of_its_connection() {
        let guest = "<meta_attributes id=\"m\"><nvpair id=\"g\" name=\"remote-node\" value=\"inner\"/>\
                     </meta_attributes></primitive>";
        let remote =
            "</primitive><primitive id='inner' class='ocf' provider='pacemaker' type='remote'/>";
        let mut cib = cib::parse(&with_guest().to_xml_compact().replace(guest, remote)).unwrap();
        simulate_lost(&mut cib, "inner", false).unwrap();
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), cib.to_xml()).unwrap();
        let source = crate::Source::File(file.path().into());
        let request = ExplainRequest { id: Some("inner".to_owned()), ..ExplainRequest::default() };
        let report =
            crate::Session::new(source, crate::Host::new("test")).explain(&request).unwrap();
        let lines = report.lines(None);
        let fencings: Vec<_> = lines.iter().filter(|line| line.contains("ence (")).collect();
        assert!(matches!(fencings[..], [line] if line.starts_with("First: Fence")), "{lines:#?}");
    }

    /// Returns a cluster of two nodes in which `web` runs in the guest `inner` on `n1`.
    fn with_guest() -> Element {
        let started = |id: &str, kind: &str| {
            format!(
                "<lrm_resource id='{id}' class='ocf' provider='pacemaker' type='{kind}'><lrm_rsc_op \
                 id='{id}_last_0' operation='start' call-id='3' rc-code='0' op-status='0' \
                 interval='0' transition-key='3:1:0:u' transition-magic='0:0;3:1:0:u'/></lrm_resource>"
            )
        };
        let member = "in_ccm='true' crmd='online' join='member' expected='member'";
        let dummy = "class='ocf' provider='pacemaker' type='Dummy'";
        let text = format!(
            "<cib have-quorum='1' dc-uuid='2'><configuration><crm_config/><nodes>\
             <node id='1' uname='n1'/><node id='2' uname='n2'/></nodes><resources>\
             <primitive id='power' class='stonith' type='fence_x'/><primitive id='web' {dummy}/>\
             <primitive id='vm' {dummy}><meta_attributes id='m'><nvpair id='g' name='remote-node' \
             value='inner'/></meta_attributes></primitive></resources><constraints/></configuration>\
             <status><node_state id='1' uname='n1' {member}><lrm><lrm_resources>{}{}</lrm_resources>\
             </lrm></node_state><node_state id='2' uname='n2' {member}/><node_state id='inner' \
             uname='inner' remote_node='true'><lrm><lrm_resources>{}</lrm_resources></lrm>\
             </node_state></status></cib>",
            started("vm", "Dummy"),
            started("inner", "remote"),
            started("web", "Dummy"),
        );
        cib::parse(&text).unwrap()
    }

    #[test]
    fn the_fencing_of_a_host_covers_its_guests() {
        let mut cib = with_guest();
        crate::plan::simulate_lost(&mut cib, &["n1".to_owned()], |_| true).unwrap();
        let plan = pengine::schedule(&cib, WallTime(0), &pengine::Options::default());
        let lines: Vec<&str> = plan.report.actions.iter().map(|one| one.line.as_str()).collect();
        assert!(starts_web(&cib) && !lines.concat().contains("Fence"), "{lines:#?}");
    }

    #[test]
    fn the_failure_that_simulates_a_loss_is_recognized_among_the_warnings() {
        let (before, mut after) = (with_guest(), with_guest());
        simulate_lost(&mut after, "inner", false).unwrap();
        let mut step = crate::plan::compare(&before, &after, crate::plan::Teardown::Free);
        let count = step.warnings.len();
        step.omit_failures_of("in");
        assert_eq!(step.warnings.len(), count);
        step.omit_failures_of("inner");
        assert!(step.warnings.len() < count, "{:#?}", step.warnings);
    }

    #[test]
    fn a_simulated_loss_is_no_change_of_the_configuration() {
        let (before, mut after) = (without_far(), without_far());
        simulate_lost(&mut after, "far", true).unwrap();
        assert_ne!(before.child("configuration"), after.child("configuration"));
        let step = crate::plan::compare(&before, &after, crate::plan::Teardown::Free);
        assert!(step.configuration.is_empty(), "{:?}", step.configuration);
    }

    #[test]
    fn a_remote_node_that_comes_up_gets_its_resources_despite_failed_attempts_to_connect() {
        let mut cib = without_far();
        assert!(!starts_web(&cib));
        crate::plan::simulate_online(&mut cib, &["far".to_owned()]).unwrap();
        assert!(starts_web(&cib));
    }
}
