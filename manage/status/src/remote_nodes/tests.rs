//! Tests of the states and problems of remote nodes.

mod live;

use model::WallTime;

use super::*;
use crate::events::Departure;

const CONNECTION: &str = "class='ocf' provider='pacemaker' type='remote'";

/// Returns a cluster in which the last operation of the connection `far` on
/// `n1` has the given name, result and exit reason.
fn cluster(last: (&str, i32, &str), marks: &str) -> (Element, Status) {
    let (operation, rc, reason) = last;
    let id = if rc == 0 { "far_last_0" } else { "far_last_failure_0" };
    let text = format!(
        "<cib have-quorum='1'><configuration><crm_config><cluster_property_set id='s'>\
         <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
         <nodes><node id='1' uname='n1'/></nodes><resources><primitive id='far' {CONNECTION}/>\
         <primitive id='vm' class='ocf' provider='pacemaker' type='Dummy'><meta_attributes id='m'>\
         <nvpair id='g' name='remote-node' value='inner'/></meta_attributes></primitive>\
         <bundle id='pod'><podman image='i'/><network control-port='3122'/>\
         <primitive id='db' class='ocf' provider='pacemaker' type='Dummy'/></bundle>\
         </resources></configuration><status>\
         <node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>\
         <lrm id='1'><lrm_resources><lrm_resource id='far' {CONNECTION}>\
         <lrm_rsc_op id='{id}' operation='{operation}' operation_key='far_{operation}_0' call-id='3' \
         rc-code='{rc}' op-status='0' interval='0' transition-key='3:1:0:u' exit-reason='{reason}' \
         transition-magic='0:{rc};3:1:0:u' last-rc-change='1000'/></lrm_resource></lrm_resources></lrm>\
         </node_state><node_state id='far' uname='far' remote_node='true' {marks}/></status></cib>"
    );
    let cib = cib::parse(&text).unwrap();
    let status =
        pengine::status::read(&cib, WallTime::from_secs(2_000), &pengine::Options::default());
    (cib, status)
}

fn nodes(last: (&str, i32, &str), marks: &str, link: Option<LiveRemoteNode>) -> Vec<RemoteNode> {
    let (cib, status) = cluster(last, marks);
    let live = link.map(|link| LiveInfo {
        remote_nodes: vec![link],
        quorate: true,
        ..LiveInfo::default()
    });
    read(&cib, &status, live.as_ref())
}

fn far(last: (&str, i32, &str), marks: &str, link: Option<LiveRemoteNode>) -> RemoteNode {
    nodes(last, marks, link).into_iter().find(|node| node.name == "far").unwrap()
}

#[test]
fn a_stop_warns_of_a_node_that_may_run_resources_without_a_connection() {
    let (cib, status) = cluster(("start", 0, ""), "");
    for (is_connected, may_hide_resources, count) in
        [(false, true, 1), (false, false, 0), (true, false, 0)]
    {
        let link = LiveRemoteNode {
            name: "far".into(),
            is_connected,
            may_hide_resources,
            ..LiveRemoteNode::default()
        };
        let live = LiveInfo { remote_nodes: vec![link], ..LiveInfo::default() };
        assert_eq!(warnings_before_stop(&cib, &status, &live).len(), count);
    }
}

#[test]
fn each_kind_of_node_is_listed_with_its_router_or_its_state() {
    let all = nodes(("start", 0, ""), "", None);
    let kinds: Vec<_> = all.iter().map(|node| (node.kind, node.resource.as_deref())).collect();
    let expected = [
        (RemoteKind::Remote, None),
        (RemoteKind::Guest, Some("vm")),
        (RemoteKind::Bundle, Some("pod")),
    ];
    assert_eq!(kinds, expected);
    assert_eq!(
        lines(&all),
        ["  * Connected through n1: far", "  * Not connected, offline: inner (in vm), pod-0"]
    );
    assert_eq!(all.iter().filter_map(RemoteNode::problem).count(), 0);
}

#[test]
fn an_online_node_names_the_cluster_nodes_that_cannot_reach_it() {
    let node =
        RemoteNode { unreachable_from: vec!["n2".to_owned()], ..far(("start", 0, ""), "", None) };
    assert_eq!(
        node.problem().unwrap().message,
        "remote node far cannot be reached from n2, so its connection avoids n2"
    );
}

#[test]
fn a_rejected_connection_has_its_reason_and_a_remedy() {
    let problem = far(("start", 2, "far has another key"), "", None).problem().unwrap();
    assert_eq!(
        problem.to_string(),
        "remote node far has no connection; n1 cannot connect: far has another key. Correct that, \
         then connect again: pcs resource cleanup far"
    );
}

#[test]
fn a_failed_start_does_not_hide_a_stop_or_a_fencing() {
    let closed = ("start", 1, "its port is closed");
    let left = |since| {
        let away = Some(Departure { since, orderly: true });
        Some(LiveRemoteNode { name: "far".to_owned(), away, ..LiveRemoteNode::default() })
    };
    assert_eq!(far(closed, "", None).state, RemoteState::Unreachable);
    assert_eq!(far(closed, "node_fenced='900'", None).state, RemoteState::Fenced);
    let stopped = far(closed, "", left(900));
    assert_eq!((stopped.state, stopped.failure.is_some()), (RemoteState::Stopped, true));
    assert_eq!(far(closed, "", left(1_100)).failure, None);
}

#[test]
fn a_node_whose_fencing_was_skipped_is_not_fenced() {
    let state = |orderly: Option<bool>| {
        let away = orderly.map(|orderly| Departure { since: 800, orderly });
        let link = LiveRemoteNode { name: "far".to_owned(), away, ..LiveRemoteNode::default() };
        far(("start", 1, "its port is closed"), "node_fenced='900'", Some(link)).state
    };
    let expected = [RemoteState::Unreachable, RemoteState::Stopped, RemoteState::Fenced];
    assert_eq!([None, Some(true), Some(false)].map(state), expected);
}

#[test]
fn a_failed_link_counts_before_the_cib_shows_it() {
    let link = LiveRemoteNode {
        name: "far".to_owned(),
        router: Some("n1".to_owned()),
        failure: Some("its heartbeats have stopped".to_owned()),
        ..LiveRemoteNode::default()
    };
    let node = far(("start", 0, ""), "", Some(link));
    assert_eq!((node.state, &node.router), (RemoteState::Unreachable, &None));
    let message = node.problem().unwrap().message;
    assert!(message.ends_with("n1 has lost the connection: its heartbeats have stopped"));
}

#[test]
fn a_node_that_the_dc_awaits_is_awaited_on_every_member_until_it_is_connected() {
    for (is_connected, state) in [(false, RemoteState::Awaited), (true, RemoteState::Online)] {
        let link = LiveRemoteNode { name: "far".to_owned(), is_connected, ..Default::default() };
        assert_eq!(far(("start", 0, ""), "awaited='true'", Some(link)).state, state);
    }
}

#[test]
fn a_hundred_nodes_take_a_few_short_lines() {
    let node = far(("start", 0, ""), "", None);
    let all: Vec<_> =
        (0..100).map(|at| RemoteNode { name: format!("far{at}"), ..node.clone() }).collect();
    let lines = lines(&all);
    assert!(lines.len() < 12 && lines.iter().all(|line| line.len() < 100), "{lines:#?}");
    assert_eq!(lines.concat().matches("far").count(), 100);
}

#[test]
fn a_guest_is_unclean_until_its_failed_resource_has_stopped() {
    let history = |id: &str, agent: &str, operation: &str, rc: u8| {
        format!(
            "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='{operation}' \
             call-id='3' rc-code='{rc}' op-status='0' interval='0' transition-key='3:1:0:u' \
             transition-magic='0:{rc};3:1:0:u'/></lrm_resource>"
        )
    };
    let dummy = "class='ocf' provider='pacemaker' type='Dummy'";
    let text = format!(
        "<cib have-quorum='1'><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes>\
         <resources><primitive id='web' {dummy}/><primitive id='vm' {dummy}><meta_attributes id='m'>\
         <nvpair id='g' name='remote-node' value='inner'/></meta_attributes></primitive></resources>\
         </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' \
         join='member' expected='member'><lrm><lrm_resources>{}{}</lrm_resources></lrm></node_state>\
         <node_state id='inner' uname='inner' remote_node='true'><lrm><lrm_resources>{}\
         </lrm_resources></lrm></node_state></status></cib>",
        history("vm", dummy, "stop", 1),
        history("inner", CONNECTION, "stop", 0),
        history("web", dummy, "start", 0),
    );
    let cib = cib::parse(&text).unwrap();
    let status = pengine::status::read(&cib, WallTime(0), &pengine::Options::default());
    let message = read(&cib, &status, None)[0].problem().unwrap().message;
    assert_eq!(message, "guest node inner must be fenced; web waits for its fencing");
}
