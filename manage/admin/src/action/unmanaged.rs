//! Finds the work that a change leaves undone, because the cluster does not manage a resource.

use std::collections::BTreeSet;

use cib::Element;
use model::base_id;
use pengine::status::Status;
use status::services;

use crate::progress::PendingActions;

/// The settings that keep the cluster from acting on a resource.
const SETTINGS: [&str; 3] = ["maintenance-mode", "maintenance", "is-managed"];

/// Returns `true` if a service or a node is left to the operator.
pub(super) fn is_any(status: &Status) -> bool {
    status.nodes.iter().any(|node| node.maintenance)
        || services::all(status).iter().flat_map(|one| &one.instances).any(|one| !one.managed)
}

/// Returns the resources that would get an action if everything were managed, unless the same action
/// was due `before` the change. A resource that is created with `is-managed=false` needs none.
pub(super) fn left_waiting(before: &Element, now: &Element) -> BTreeSet<String> {
    let actions = |cib: &Element| -> BTreeSet<(String, String)> {
        let planned = PendingActions::of(cib).planned.into_iter();
        planned.map(|one| (base_id(&one.subject).to_owned(), one.verb)).collect()
    };
    let known = BTreeSet::from_iter(pcs::resource::all_ids(before));
    let if_managed = |cib: &Element| {
        let mut cib = cib.clone();
        manage(&mut cib, &known);
        actions(&cib)
    };
    let mut due = if_managed(now);
    if !due.is_empty() {
        due = &(&due - &if_managed(before)) - &actions(now);
    }
    due.into_iter().map(|(id, _)| id).collect()
}

/// Removes the [`SETTINGS`], except from the resources that are not `known`.
fn manage(element: &mut Element, known: &BTreeSet<&str>) {
    let is_new = |one: &Element| {
        cib::resources::is_resource(one) && !one.id().is_some_and(|id| known.contains(id))
    };
    element
        .retain_children(|child| !child.get("name").is_some_and(|name| SETTINGS.contains(&name)));
    let parents = element.children_mut().filter(|child| child.name() != "lrm" && !is_new(child));
    parents.for_each(|child| manage(child, known));
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a cluster in maintenance mode, in which `web` runs.
    fn cluster(meta: &str, more: &str) -> Element {
        let text = format!(
            "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='p'>\
             <nvpair id='m' name='maintenance-mode' value='true'/>\
             <nvpair id='s' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
             <nodes><node id='1' uname='a'/></nodes><resources><primitive id='web' class='lsb' type='w'>\
             <meta_attributes id='wm'>{meta}</meta_attributes></primitive>{more}</resources>\
             </configuration><status><node_state id='1' uname='a' in_ccm='true' crmd='online' \
             join='member' expected='member'><lrm id='1'><lrm_resources>\
             <lrm_resource id='web' class='lsb' type='w'><lrm_rsc_op id='web_last_0' operation='start' \
             call-id='5' transition-key='1:1:0:x' rc-code='0' op-status='0' interval='0' \
             op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'/>\
             </lrm_resource></lrm_resources></lrm></node_state></status></cib>"
        );
        cib::parse(&text).unwrap()
    }

    #[test]
    fn only_an_action_that_the_change_has_made_due_is_left() {
        let left = |before, now| Vec::from_iter(left_waiting(before, now)).join(" ");
        let running = cluster("", "");
        let disabled = cluster("<nvpair id='r' name='target-role' value='Stopped'/>", "");
        let created = cluster("", "<primitive id='db' class='lsb' type='d'/>");
        let manual = cluster(
            "",
            "<primitive id='db' class='lsb' type='d'><meta_attributes id='dm'>\
             <nvpair id='i' name='is-managed' value='false'/></meta_attributes></primitive>",
        );
        assert_eq!(left(&running, &disabled), "web");
        assert_eq!(left(&running, &created), "db");
        assert_eq!(left(&running, &manual), "");
        assert_eq!(left(&disabled, &disabled), "");
        assert_eq!(left(&disabled, &running), "");
    }
}
