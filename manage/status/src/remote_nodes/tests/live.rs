//! Tests of what the status says if the connections contradict the CIB.

use std::collections::BTreeMap;

use model::WallTime;

use super::CONNECTION;
use crate::diagnosis::{Diagnosis, Observation};
use crate::events::Departure;
use crate::fencings::{Fencing, Outcome};
use crate::live::{LiveInfo, LiveNode, LiveRemoteNode, Wait};
use crate::problem::{Problem, ProblemKind, Severity, Subject};
use crate::remote_nodes::{lines, read};
use crate::seen::ClusterSnapshot;
use crate::status_text::lists;
use crate::time::Time;

const DUMMY: &str = "class='ocf' provider='pacemaker' type='Dummy'";

#[derive(Clone, Copy)]
enum Start {
    None,
    Pending,
    Done,
}

fn history(id: &str, agent: &str, start: Start) -> String {
    let (call, rc, status) = match start {
        Start::None => return String::new(),
        Start::Pending => (-1, 193, -1),
        Start::Done => (3, 0, 0),
    };
    format!(
        "<lrm><lrm_resources><lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' \
         operation='start' operation_key='{id}_start_0' call-id='{call}' rc-code='{rc}' \
         op-status='{status}' interval='0' transition-key='3:1:0:u' \
         transition-magic='{status}:{rc};3:1:0:u' last-rc-change='1000'/></lrm_resource>\
         </lrm_resources></lrm>"
    )
}

/// Returns all that the status says about the lost node `n1`, the member `n2` and the remote node
/// `far`. `starts` has the connection on `n1`, the connection on `n2`, and `web` on `far`.
fn shown(starts: [Start; 3], info: &LiveInfo) -> String {
    let text = format!(
        "<cib have-quorum='{}'><configuration><crm_config/><nodes><node id='1' uname='n1'/>\
         <node id='2' uname='n2'/></nodes><resources><primitive id='far' {CONNECTION}/>\
         <primitive id='web' {DUMMY}/></resources></configuration><status>\
         <node_state id='1' uname='n1' in_ccm='false' crmd='offline' join='down' \
         expected='member'>{}</node_state>\
         <node_state id='2' uname='n2' in_ccm='true' crmd='online' join='member' \
         expected='member'>{}</node_state>\
         <node_state id='far' uname='far' remote_node='true' awaited='{}'>{}</node_state></status></cib>",
        info.quorate,
        history("far", CONNECTION, starts[0]),
        history("far", CONNECTION, starts[1]),
        info.waits.iter().any(|wait| wait.end_time.is_some()),
        history("web", DUMMY, starts[2]),
    );
    let cib = cib::parse(&text).unwrap();
    let mut snapshot =
        ClusterSnapshot::of(&cib, WallTime::from_secs(2_000), &pengine::Options::default());
    snapshot.merge_live(info);
    let (live, hosts, now) = (Some(info), &BTreeMap::new(), Time::from_unix_secs(2_000));
    let diagnosis =
        Diagnosis::of(&Observation { cib: &cib, snapshot: &snapshot, live, hosts, now });
    let mut all: Vec<String> = diagnosis.problems().map(ToString::to_string).collect();
    all.push(lists(&snapshot.status));
    all.extend(lines(&read(&cib, &snapshot.status, live)));
    all.join("\n")
}

#[track_caller]
fn check(text: &str, present: &[&str], absent: &[&str]) {
    for part in present {
        assert!(text.contains(part), "`{part}` is missing from:\n{text}");
    }
    for part in absent {
        assert!(!text.contains(part), "`{part}` is in:\n{text}");
    }
}

/// Returns the view of `n2`, which has quorum and no connection.
fn unconnected() -> LiveInfo {
    let node =
        |id: u32| LiveNode { id, name: format!("n{id}"), member: id == 2, ..Default::default() };
    LiveInfo {
        quorate: true,
        nodes: vec![node(1), node(2)],
        remote_nodes: vec![LiveRemoteNode { name: "far".to_owned(), ..Default::default() }],
        ..LiveInfo::default()
    }
}

fn wait(kind: ProblemKind, node: &str, end_time: Option<Time>) -> Wait {
    let subject = Subject::Node(node.to_owned());
    Wait {
        problem: Problem::new(kind, Severity::Warning, subject, "a wait"),
        end_time,
        waiting_resources: Vec::new(),
    }
}

fn fencing(action: &str, target: &str, outcome: Outcome) -> Fencing {
    Fencing { target: target.to_owned(), action: action.to_owned(), outcome, ..Fencing::default() }
}

#[test]
fn a_stopped_node_is_offline_while_its_connection_starts() {
    let mut info = unconnected();
    info.remote_nodes[0].away = Some(Departure { since: 900, orderly: true });
    let text = shown([Start::None, Start::Pending, Start::None], &info);
    let present = ["RemoteOFFLINE: [ far ]", "stopped: far", "Start pacemaker_remote.service"];
    check(&text, &present, &["RemoteOnline"]);
    let text = shown([Start::None; 3], &info);
    check(&text, &["pcs resource explain far"], &["pacemaker_remote.service"]);
}

#[test]
fn an_awaited_node_is_offline_and_its_failed_fencing_is_not_over() {
    let mut info = unconnected();
    info.waits = vec![wait(ProblemKind::NodeUnresponsive, "far", Some(Time::from_unix_secs(9)))];
    info.fencings = vec![fencing("reboot", "far", Outcome::Failed)];
    let text = shown([Start::Done, Start::None, Start::Done], &info);
    let present = ["RemoteOFFLINE: [ far ]", "awaited: far", "Started far (UNCLEAN)"];
    check(&text, &present, &["this is over", "waits for its fencing"]);
    // A new DC may have no history of the node.
    check(&shown([Start::None; 3], &info), &present[..2], &["this is over"]);
}

#[test]
fn a_node_with_resources_is_awaited_while_its_router_is_fenced() {
    let text = shown([Start::Done, Start::None, Start::Done], &unconnected());
    check(&text, &["awaited: far", "Started far (UNCLEAN)"], &["its connection does not run"]);
    check(&shown([Start::None; 3], &unconnected()), &["offline: far"], &["awaited: far"]);
}

#[test]
fn a_node_whose_fencing_fails_is_unclean_while_its_connection_starts() {
    let starts = [Start::Done, Start::Pending, Start::Done];
    let mut info = unconnected();
    info.waits = vec![wait(ProblemKind::FencingBlocked, "far", None)];
    info.fencings = vec![fencing("reboot", "far", Outcome::Failed)];
    let present = [
        "RemoteNode far: UNCLEAN (offline)",
        "Not connected, unclean: far",
        "Started far (UNCLEAN)",
        "Starting n2",
        "web waits for its fencing",
        "pcs stonith confirm far",
    ];
    check(&shown(starts, &info), &present, &["RemoteOnline", "this is over"]);

    info.fencings = vec![fencing("on", "far", Outcome::Failed)];
    check(&shown(starts, &info), &["RemoteOFFLINE: [ far ]"], &["confirm far"]);

    (info.waits, info.fencings) = (Vec::new(), vec![fencing("reboot", "far", Outcome::Pending)]);
    check(&shown(starts, &info), &present[..2], &["confirm far"]);
}

#[test]
fn a_removed_node_that_may_run_resources_is_unclean() {
    let mut info = unconnected();
    info.remote_nodes.push(LiveRemoteNode { name: "gone".to_owned(), ..Default::default() });
    info.fencings = vec![fencing("reboot", "gone", Outcome::Failed)];
    check(&shown([Start::None; 3], &info), &["this is over"], &["RemoteNode gone"]);
    info.waits = vec![wait(ProblemKind::NodeUnresponsive, "gone", None)];
    let present = ["RemoteNode gone: UNCLEAN (offline)", "unclean: gone", "confirm gone"];
    check(&shown([Start::None; 3], &info), &present, &["this is over", "must be fenced"]);
}

#[test]
fn a_connection_that_was_taken_over_is_not_shown_on_its_lost_router() {
    let mut info = unconnected();
    info.remote_nodes[0].is_connected = true;
    info.remote_nodes[0].router = Some("n2".to_owned());
    let text = shown([Start::Done; 3], &info);
    let present = ["RemoteOnline: [ far ]", "remote):\t Started n2\n", "Started far\n"];
    check(&text, &present, &["for its fencing"]);
}

#[test]
fn a_partition_without_quorum_does_not_blame_the_remote_node() {
    let mut info = LiveInfo { quorate: false, ..unconnected() };
    let message = "remote node far has no connection to this partition, which has no quorum\n";
    let text = shown([Start::Done, Start::None, Start::Done], &info);
    check(&text, &[message, "RemoteOFFLINE: [ far ]", "unreachable: far"], &[]);
    info.remote_nodes[0].away = Some(Departure { since: 900, orderly: true });
    check(&shown([Start::None; 3], &info), &[message], &["pacemaker_remote.service"]);
}

#[test]
fn a_resource_that_may_run_on_an_unreachable_node_is_not_listed_as_stopped() {
    let mut info = LiveInfo { quorate: false, ..unconnected() };
    let stopped = ["Dummy):\t Stopped"];
    check(&shown([Start::None; 3], &info), &stopped, &["Unknown"]);
    info.remote_nodes[0].may_hide_resources = true;
    let present =
        ["Dummy):\t Unknown (may run on an unreachable remote node)", "there is no quorum: far\n"];
    check(&shown([Start::None; 3], &info), &present, &stopped);
}

/// Returns the lists of the status, if `guest` has no connection and may have run resources. Its
/// `container` is a part of `resources`, and has this `start` on `n2`.
fn with_hiding_guest(resources: &str, (guest, container): (&str, &str), start: Start) -> String {
    let cib = cib::parse(&format!(
        "<cib have-quorum='1'><configuration><crm_config/><nodes><node id='2' uname='n2'/></nodes>\
         <resources>{resources}<primitive id='web' {DUMMY}/></resources></configuration><status>\
         <node_state id='2' uname='n2' in_ccm='true' crmd='online' join='member' \
         expected='member'>{}</node_state></status></cib>",
        history(container, "class='ocf' provider='heartbeat' type='podman'", start),
    ))
    .unwrap();
    let link =
        LiveRemoteNode { name: guest.to_owned(), may_hide_resources: true, ..Default::default() };
    let mut snapshot =
        ClusterSnapshot::of(&cib, WallTime::from_secs(2_000), &pengine::Options::default());
    snapshot.merge_live(&LiveInfo { remote_nodes: vec![link], ..unconnected() });
    lists(&snapshot.status)
}

#[test]
fn a_guest_hides_resources_while_it_runs_and_a_replica_only_its_own() {
    let (stopped, unknown) = ("Dummy):\t Stopped", "Dummy):\t Unknown");
    let vm = "<primitive id='vm' class='ocf' provider='heartbeat' type='podman'>\
              <meta_attributes id='m'><nvpair id='n' name='remote-node' value='inner'/>\
              </meta_attributes></primitive>";
    check(&with_hiding_guest(vm, ("inner", "vm"), Start::None), &[stopped], &["Unknown"]);
    check(&with_hiding_guest(vm, ("inner", "vm"), Start::Done), &[unknown], &[stopped]);
    let pod = "<bundle id='pod'><podman image='i'/><network control-port='9'/>\
               <primitive id='db' class='ocf' provider='pacemaker' type='Stateful'/></bundle>";
    let text = with_hiding_guest(pod, ("pod-0", "pod-podman-0"), Start::Done);
    check(&text, &["Stateful):\t Unknown", stopped], &[unknown]);
}

#[test]
fn a_resource_on_a_node_whose_name_was_taken_is_not_stopped() {
    let text = format!(
        "<cib><configuration><nodes><node id='1' uname='far'/></nodes><resources>\
         <primitive id='web' {DUMMY}/></resources></configuration><status>\
         <node_state id='far' uname='far' remote_node='true'>{}</node_state></status></cib>",
        history("web", DUMMY, Start::Done)
    );
    let cib = cib::parse(&text).unwrap();
    let mut status = pengine::status::read(&cib, WallTime(0), &pengine::Options::default());
    crate::remote_nodes::doubt_hidden(&mut status, &cib);
    assert_eq!(status.resources[0].role, crate::remote_nodes::UNKNOWN_ROLE);
}
