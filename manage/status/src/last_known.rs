//! Shows the last known state of resources on nodes that this partition cannot reach.
//!
//! With fencing enabled, the scheduler marks such nodes as unclean and keeps showing their
//! resources. Without fencing it assumes that the nodes are down, so resources that run in another
//! partition would appear as stopped.

use std::collections::{BTreeMap, BTreeSet};

use cib::Element;
use model::WallTime;
use pengine::status::Status;

use crate::summary::property;

/// Shows the resources of lost nodes as if those nodes were unclean. Does nothing if the partition
/// has quorum, fencing is enabled, or `no-quorum-policy` is `ignore`.
pub fn add(status: &mut Status, cib: &Element, now: WallTime, options: &pengine::Options) {
    let takes_over = property(cib, "no-quorum-policy") == Some("ignore");
    if status.quorate || status.fencing || takes_over {
        return;
    }
    let known = pengine::status::read(&with_fencing(cib), now, options);
    for node in status.nodes.iter_mut().filter(|node| !node.online) {
        if let Some(lost) = known.nodes.iter().find(|lost| lost.name == node.name) {
            node.running.clone_from(&lost.running);
        }
    }
    status.resources = known.resources;
}

/// Returns a copy of the CIB with fencing enabled. For a resource that can run on only one node,
/// only the history on the node where it last started or stopped is kept.
fn with_fencing(cib: &Element) -> Element {
    let mut document = cib.clone();
    if let Some(properties) = document.at_mut(&["configuration", "crm_config"]) {
        for set in properties.children_mut() {
            set.retain_children(|pair| {
                !matches!(pair.get("name"), Some("stonith-enabled" | "fencing-enabled"))
            });
        }
    }
    let last = last_locations(cib);
    let states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
    for state in states {
        let node = state.id().unwrap_or_default().to_owned();
        let Some(histories) = state.at_mut(&["lrm", "lrm_resources"]) else { continue };
        histories.retain_children(|history| {
            let place = history.id().and_then(|id| last.get(id));
            place.is_none_or(|(_, place)| *place == node)
        });
    }
    document
}

/// Returns the time and node of the last start or stop of each resource that is not in a clone or
/// bundle. Such a resource runs on only one node, but may appear active on several nodes that were
/// lost one after another.
fn last_locations(cib: &Element) -> BTreeMap<&str, (i64, String)> {
    let resources = cib.at(&["configuration", "resources"]).into_iter();
    let several = resources
        .flat_map(Element::descendants)
        .filter(|one| matches!(one.name(), "clone" | "master" | "bundle"));
    let several: BTreeSet<&str> =
        several.flat_map(Element::descendants).filter_map(Element::id).collect();
    let mut last = BTreeMap::new();
    for state in cib.child("status").into_iter().flat_map(|all| all.children_named("node_state")) {
        let histories = state.at(&["lrm", "lrm_resources"]).into_iter().flat_map(Element::children);
        for history in histories {
            let Some(id) = history.id().filter(|id| !several.contains(id)) else { continue };
            let changes = history.children().filter(|operation| {
                operation.get("operation") != Some("monitor")
                    && operation.get("operation") != Some("notify")
            });
            let at = changes.filter_map(|one| one.get("last-rc-change")?.parse::<i64>().ok()).max();
            let node = state.id().unwrap_or_default();
            if let Some(at) = at
                && last.get(id).is_none_or(|(known, _)| *known < at)
            {
                last.insert(id, (at, node.to_owned()));
            }
        }
    }
    last
}

#[cfg(test)]
mod tests {
    use model::WallTime;
    use pengine::status::Status;

    use crate::scope::Scope;
    use crate::status_text::all_resource_lines;

    /// Returns the status seen by an isolated node. `web` was started on two other nodes, most
    /// recently on the second, and a clone was started on both.
    fn shown(properties: &str, quorum: u8) -> (Status, String) {
        let state = |id: u32, attributes: &str, at: u32| {
            let history = |name: &str, operation: &str| {
                format!(
                    "<lrm_resource id='{name}' class='ocf' provider='pacemaker' type='Dummy'><lrm_rsc_op \
                     id='{name}_last_0' operation='{operation}' operation_key='{name}_{operation}_0' call-id='3' \
                     rc-code='0' op-status='0' interval='0' transition-key='3:1:0:u' \
                     transition-magic='0:0;3:1:0:u' last-rc-change='{at}'/></lrm_resource>"
                )
            };
            let web = if at > 0 {
                history("web", "start") + &history("each", "start")
            } else {
                String::new()
            };
            format!(
                "<node_state id='{id}' uname='n{id}' {attributes} expected='member'><lrm id='{id}'><lrm_resources>\
                 {web}</lrm_resources></lrm></node_state>"
            )
        };
        let lost = "in_ccm='false' crmd='offline' join='down'";
        let here = "in_ccm='true' crmd='online' join='member'";
        let primitive = |id: &str| {
            format!("<primitive id='{id}' class='ocf' provider='pacemaker' type='Dummy'/>")
        };
        let text = format!(
            "<cib have-quorum='{quorum}'><configuration><crm_config><cluster_property_set id='s'>{properties}\
             </cluster_property_set></crm_config><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/>\
             <node id='3' uname='n3'/></nodes><resources>{}<clone id='all'>{}</clone></resources></configuration>\
             <status>{}{}{}</status></cib>",
            primitive("web"),
            primitive("each"),
            state(1, lost, 200),
            state(2, lost, 300),
            state(3, here, 0),
        );
        let cib = cib::parse(&text).unwrap();
        let (now, options) = (WallTime::from_secs(1_000), pengine::Options::default());
        let mut status = pengine::status::read(&cib, now, &options);
        super::add(&mut status, &cib, now, &options);
        let lines = all_resource_lines(&status, Scope::default()).join("\n");
        (status, lines)
    }

    const OFF: &str = "<nvpair id='f' name='stonith-enabled' value='false'/>";

    #[test]
    fn a_node_that_is_cut_off_shows_where_resources_were_last_known_to_run() {
        let (status, lines) = shown(OFF, 0);
        assert!(lines.contains("* web\t(ocf:pacemaker:Dummy):\t Started n2 (UNCLEAN)"), "{lines}");
        for node in ["n1", "n2"] {
            let line = format!("* each\t(ocf:pacemaker:Dummy):\t Started {node} (UNCLEAN)");
            assert!(lines.contains(&line), "{lines}");
        }
        let nodes: Vec<bool> = status.nodes.iter().map(|node| node.unclean).collect();
        assert_eq!(nodes, [false; 3], "the list of nodes stays as it is");
    }

    #[test]
    fn with_quorum_or_policy_ignore_resources_of_lost_nodes_are_shown_as_stopped() {
        let ignore = format!("{OFF}<nvpair id='q' name='no-quorum-policy' value='ignore'/>");
        for (properties, quorum) in [(OFF, 1), (ignore.as_str(), 0)] {
            let (_, lines) = shown(properties, quorum);
            assert!(lines.contains("* web\t(ocf:pacemaker:Dummy):\t Stopped"), "{lines}");
        }
    }
}
