//! Shows the interrupted move of a remote node's connection as the DC shows it to the scheduler.
//!
//! The scheduler takes such a connection for failed, and fences its node. But the first half of the
//! move changes nothing, so the DC shows the connection as started while its router still holds it.

use cib::Element;
use status::live::LiveInfo;

/// Returns `true` if the last operation of any resource is the first half of a move.
pub(crate) fn has_half_move(cib: &Element) -> bool {
    cib.child("status").is_some_and(|all| all.descendants().any(is_first_half))
}

/// Shows each connection as started that its router still holds and no other node is taking over, in
/// a copy of the CIB. Returns `true` if the document has changed.
pub(crate) fn undo_broken(cib: &mut Element, info: &LiveInfo) -> bool {
    let mut is_changed = false;
    for link in info.remote_nodes.iter().filter(|link| link.is_connected) {
        let (name, Some(router)) = (link.name.as_str(), link.router.as_deref()) else { continue };
        let id = format!("{name}_last_0");
        // The connection to a guest is not configured, and moves with the guest.
        let is_guest = cib::resources::primitives(cib).all(|one| one.id() != Some(name));
        let Some(section) = cib.child_mut("status").filter(|_| !is_guest) else { continue };
        let is_arriving = section
            .descendants()
            .any(|one| one.id() == Some(&id) && one.get("operation") == Some("migrate_from"));
        let state = section.children_mut().find(|state| state.get("uname") == Some(router));
        if let Some(entry) = state.and_then(|state| state.find_id_mut(&id))
            && is_first_half(entry)
            && !is_arriving
        {
            entry.set("operation", "start");
            entry.set("operation_key", format!("{name}_start_0"));
            is_changed = true;
        }
    }
    is_changed
}

fn is_first_half(entry: &Element) -> bool {
    entry.get("operation") == Some("migrate_to") && entry.get("rc-code") == Some("0")
}

#[cfg(test)]
mod tests {
    use status::live::LiveRemoteNode;

    use super::*;

    const CONNECTION: &str = "id='far' class='ocf' provider='pacemaker' type='remote'";

    fn state(name: &str, operation: &str, rc: u8, time: u32) -> String {
        format!(
            "<node_state id='{name}' uname='{name}' in_ccm='true' crmd='online' join='member' \
             expected='member'><lrm><lrm_resources><lrm_resource {CONNECTION}><lrm_rsc_op \
             id='far_last_0' operation='{operation}' call-id='3' rc-code='{rc}' op-status='0' \
             interval='0' transition-key='3:1:{rc}:u' last-rc-change='{time}' \
             migrate_source='n1' migrate_target='n2'/></lrm_resource></lrm_resources></lrm>\
             </node_state>"
        )
    }

    /// Returns `true` if the connection is shown as failed after its target `n2` has restarted.
    fn has_failed(is_connected: bool) -> bool {
        let text = format!(
            "<cib have-quorum='1'><configuration><nodes><node id='n1' uname='n1'/>\
             <node id='n2' uname='n2'/></nodes><resources><primitive {CONNECTION}/></resources>\
             </configuration><status>{}{}<node_state id='far' uname='far' remote_node='true'/>\
             </status></cib>",
            state("n1", "migrate_to", 0, 100),
            state("n2", "monitor", 7, 108)
        );
        let mut cib = cib::parse(&text).unwrap();
        assert!(has_half_move(&cib));
        let (name, router) = ("far".to_owned(), Some("n1".to_owned()));
        let link = LiveRemoteNode { name, router, is_connected, ..Default::default() };
        undo_broken(&mut cib, &LiveInfo { remote_nodes: vec![link], ..LiveInfo::default() });
        status::facts::seen(&cib).status.resources[0].failed
    }

    #[test]
    fn an_interrupted_move_is_no_failure_while_the_router_holds_the_connection() {
        assert!(!has_failed(true));
        assert!(has_failed(false));
    }
}
