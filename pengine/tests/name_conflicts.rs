//! Tests configurations in which a remote, guest or bundle node has the name of a cluster node.

use cib::Element;
use model::WallTime;
use pengine::{NameConflict, Options};

const REMOTE: &str = "class='ocf' provider='pacemaker' type='remote'";
const DUMMY: &str = "class='ocf' provider='pacemaker' type='Dummy'";

/// Returns a cluster of `n1` and `n-0`, with a history on `n1` and further node states.
fn cluster(resources: &str, history: &str, states: &str) -> Element {
    let online = "in_ccm='true' crmd='online' join='member' expected='member'";
    cib::parse(&format!(
        "<cib crm_feature_set='3.20.1' validate-with='none' have-quorum='1'><configuration>\
         <crm_config/><nodes><node id='n-0' uname='n-0' type='remote'/><node id='1' uname='n1'/>\
         <node id='2' uname='n-0'/></nodes>\
         <resources><primitive id='power' class='stonith' type='fence_any'/>\
         <primitive id='db' {DUMMY}/>{resources}</resources><constraints/></configuration><status>\
         {states}<node_state id='1' uname='n1' {online}>\
         <lrm id='1'><lrm_resources>{history}</lrm_resources></lrm></node_state>\
         <node_state id='2' uname='n-0' {online}/></status></cib>"
    ))
    .expect("a well-formed document")
}

fn started(id: &str, agent: &str, rc: u8) -> String {
    format!(
        "<lrm_resource id='{id}' {agent}><lrm_rsc_op id='{id}_last_0' operation='start' \
         operation_key='{id}_start_0' call-id='1' rc-code='{rc}' op-status='0' interval='0' \
         transition-key='1:1:0:x' transition-magic='0:{rc};1:1:0:x'/></lrm_resource>"
    )
}

fn guest(name: &str) -> String {
    format!(
        "<primitive id='vm' {DUMMY}><meta_attributes id='m'>\
         <nvpair id='p' name='remote-node' value='{name}'/></meta_attributes></primitive>"
    )
}

/// Returns the sorted actions of the plan, except those of the fence device.
fn plan(input: &Element) -> Vec<String> {
    let plan = pengine::schedule(input, WallTime(0), &Options::default());
    let actions = plan.report.actions.iter().filter(|action| action.subject != "power");
    let mut lines: Vec<_> = actions.map(|one| format!("{} {}", one.verb, one.subject)).collect();
    lines.sort();
    lines
}

#[test]
fn a_resource_with_the_name_of_a_cluster_node_defines_no_node() {
    for (resources, expected) in [
        (format!("<primitive id='n-0' {REMOTE}/>"), &["Start db"][..]),
        (format!("<primitive id='N-0' {REMOTE}/>"), &["Start db"]),
        (format!("<group id='g'><primitive id='n-0' {REMOTE}/></group>"), &["Start db"]),
        (guest("n-0"), &["Start db", "Start vm"]),
        (guest("2"), &["Start db", "Start vm"]),
    ] {
        let (before, input) = (cluster("", "", ""), cluster(&resources, "", ""));
        assert!(NameConflict::added(&before, &input).is_some(), "{resources}");
        assert_eq!(NameConflict::added(&input, &input), None, "{resources}");
        assert!(pengine::remote_nodes(&input).is_empty(), "{resources}");
        assert_eq!(pengine::hidden_remote_nodes(&input).next(), None);
        assert_eq!(plan(&input), expected, "{resources}");
    }
}

#[test]
fn the_history_of_such_a_connection_does_not_affect_the_cluster_node() {
    for (name, rc) in [("n-0", 0), ("n-0", 1), ("N-0", 0), ("N-0", 1)] {
        for resources in [format!("<primitive id='{name}' {REMOTE}/>"), String::new()] {
            let input = cluster(&resources, &started(name, REMOTE, rc), "");
            assert_eq!(plan(&input), ["Start db", &format!("Stop {name}")], "{resources} {rc}");
        }
    }
}

#[test]
fn only_what_is_known_to_be_stopped_on_a_hidden_remote_node_starts() {
    let stopped = started("web", DUMMY, 0).replace("start", "stop");
    for (name, rc) in [("n-0", 0), ("n-0", 1), ("N-0", 0), ("N-0", 1)] {
        let resources = format!("<primitive id='{name}' {REMOTE}/><primitive id='web' {DUMMY}/>");
        for (history, expected) in [
            (started("db", DUMMY, 0) + &stopped, &["Start web"][..]),
            (stopped.clone(), &["Start web"]),
            (String::new(), &[]),
        ] {
            let state = format!(
                "<node_state id='{name}' uname='{name}' remote_node='true' in_ccm='true'>\
                 <lrm id='{name}'><lrm_resources>{history}</lrm_resources></lrm></node_state>"
            );
            let input = cluster(&resources, &started(name, REMOTE, rc), &state);
            assert_eq!(plan(&input), expected, "{name} {rc} {history}");
            assert_eq!(pengine::hidden_remote_nodes(&input).collect::<Vec<_>>(), [name]);
            assert_eq!(pengine::cluster_node_named(&input, name), Some("n-0"));
        }
    }
}

#[test]
fn a_replica_gets_an_internal_name() {
    let bundle = format!(
        "<bundle id='n'><podman image='i' replicas='2'/><network control-port='9'/>\
         <primitive id='web' {DUMMY}/></bundle>"
    );
    let (input, internal) = (cluster(&bundle, "", ""), "pcmk-internal-web:0-remote-0");
    assert_eq!(NameConflict::all(&input).next(), None);
    let nodes = pengine::remote_nodes(&input);
    assert_eq!(nodes.keys().map(|name| name.as_str()).collect::<Vec<_>>(), ["n-1", internal]);
    let plan = plan(&input);
    assert!(plan.contains(&format!("Start {internal}")), "{plan:?}");
    assert!(plan.iter().all(|line| line.starts_with("Start ")), "{plan:?}");
}
