//! Adds the fencings that the CIB lacks to the copies of it that are read for display.
//!
//! A partition without quorum cannot record that it has fenced a node, and keeps waiting until the
//! fencing is committed to the replicated log. The DC marks a remote node that it cannot reach only
//! in the scheduler's input.

use cib::Element;
use status::live::LiveInfo;

use crate::plan::simulate_lost;
use crate::replicas::mark_reconnecting;
use crate::{Result, Session};

/// Marks absent nodes as down if the fencer has confirmed that they are off. Does nothing if the
/// partition has quorum. Returns `true` if the document has changed.
pub(crate) fn mark_down(document: &mut Element, info: &LiveInfo) -> Result<bool> {
    if info.quorate {
        return Ok(false);
    }
    let fenced = info.fenced_nodes();
    let states = document.child("status").into_iter().flat_map(Element::children);
    let expected = states.filter(|state| state.get("expected") != Some("down"));
    let names = expected.filter_map(|state| state.get("uname")).map(str::to_owned);
    let names: Vec<String> = names.filter(|name| fenced.contains(name)).collect();
    simulate_lost(document, &names, |_| true)?;
    Ok(!names.is_empty())
}

/// Marks the remote nodes without a connection that the cluster is fencing, and undoes interrupted
/// moves of connections, so that the scheduler plans as it does on the DC. Returns `true` if the
/// document has changed.
pub(crate) fn mark_unreachable(document: &mut Element, info: &LiveInfo) -> bool {
    let lost = info.remote_nodes.iter().filter(|one| !one.is_connected);
    let mut is_changed = crate::moves::undo_broken(document, info);
    for name in lost.map(|one| one.name.as_str()).filter(|name| info.awaits_fencing(name)) {
        let mut states = document.child_mut("status").into_iter().flat_map(Element::children_mut);
        let Some(state) = states.find(|state| state.get("uname") == Some(name)) else { continue };
        let pair = Element::new("nvpair").with("id", format!("status-{name}-.unreachable"));
        let pair = pair.with("name", pengine::UNREACHABLE_ATTRIBUTE).with("value", "true");
        state
            .child_or_insert("transient_attributes")
            .child_or_insert("instance_attributes")
            .push(pair);
        is_changed = true;
    }
    is_changed
}

impl Session {
    /// Applies [`mark_unreachable`] and [`mark_reconnecting`] to a copy of the running cluster's CIB.
    /// Asks the daemon only if a remote node has no connection, or a move is incomplete.
    pub(crate) fn mark_unreachable(&mut self, document: &mut Element) -> bool {
        let has_kept = self.is_live() && mark_reconnecting(document, &[]);
        let is_absent = |state: &Element| {
            state.get("remote_node") == Some("true") && state.get("in_ccm") != Some("true")
        };
        let has_absent = document.child("status").is_some_and(|all| all.children().any(is_absent));
        if !self.is_live() || !(has_absent || crate::moves::has_half_move(document)) {
            return has_kept;
        }
        // Access lists may hide the state from a user who can read the configuration.
        let info = self.cluster().ok().and_then(|live| live.info_with_obstacles().ok());
        info.is_some_and(|info| mark_unreachable(document, &info)) || has_kept
    }
}

#[cfg(test)]
mod tests {
    use status::fencings::Fencing;
    use status::live::LiveRemoteNode;

    use super::*;

    #[test]
    fn the_scheduler_sees_the_fencing_of_a_remote_node_whose_connection_is_started() {
        let connection = "id='far' class='ocf' provider='pacemaker' type='remote'";
        let text = format!(
            "<cib have-quorum='1'><configuration><nodes><node id='1' uname='n1'/></nodes>\
             <resources><primitive {connection}/></resources></configuration><status>\
             <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' \
             expected='member'><lrm><lrm_resources><lrm_resource {connection}><lrm_rsc_op \
             id='far_last_0' operation='start' call-id='3' rc-code='0' op-status='0' interval='0' \
             transition-key='3:1:0:u' transition-magic='0:0;3:1:0:u'/></lrm_resource>\
             </lrm_resources></lrm></node_state>\
             <node_state id='far' uname='far' remote_node='true'/></status></cib>"
        );
        let is_unclean = |is_connected, fencings| {
            let link = LiveRemoteNode { name: "far".into(), is_connected, ..Default::default() };
            let info = LiveInfo { remote_nodes: vec![link], fencings, ..LiveInfo::default() };
            let mut document = cib::parse(&text).unwrap();
            mark_unreachable(&mut document, &info);
            status::facts::seen(&document).node("far").unwrap().unclean
        };
        let pending =
            Fencing { target: "far".into(), action: "reboot".into(), ..Default::default() };
        assert!(is_unclean(false, vec![pending.clone()]));
        assert!(!is_unclean(true, vec![pending]));
        assert!(!is_unclean(false, Vec::new()));
    }
}
