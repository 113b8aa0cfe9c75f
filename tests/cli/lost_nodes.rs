//! Tests the output for infinite fail counts and for resources on a lost node.

use crate::home::TestDir;

/// A CIB with one online node and one node in the state `$state`. `db` was started on the second
/// node and failed there permanently.
const DOCUMENT: &str = r#"<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1" validate-with="pacemaker-3.9">
<configuration><crm_config/><nodes><node id="1" uname="ann"/><node id="2" uname="bob"/></nodes>
<resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status>
<node_state id="1" uname="ann" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="bob" $state expected="member">
<transient_attributes id="2"><instance_attributes id="status-2"><nvpair id="a1" name="fail-count-db#monitor_0" value="INFINITY"/></instance_attributes></transient_attributes>
<lrm id="2"><lrm_resources><lrm_resource id="db" type="Dummy" class="ocf" provider="pacemaker">
<lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" transition-key="3:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" transition-magic="0:0;3:1:0:aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa" call-id="5" rc-code="0" op-status="0" interval="0" last-rc-change="1700000000" exec-time="5" queue-time="0"/>
</lrm_resource></lrm_resources></lrm></node_state>
</status></cib>"#;

fn home(state: &str) -> TestDir {
    let home = TestDir::new();
    home.set_cib(&DOCUMENT.replace("$state", state));
    home
}

#[test]
fn an_infinite_fail_count_is_shown_as_1000000() {
    let home = home("in_ccm=\"true\" crmd=\"online\" join=\"member\"");
    let text = home.tool("crm_mon -1f", &[]);
    assert!(text.contains("    * db: migration-threshold=1000000 fail-count=1000000\n"), "{text}");
    let xml = home.tool("crm_mon --output-as=xml", &[]);
    assert!(xml.contains(" migration-threshold=\"1000000\" fail-count=\"1000000\""), "{xml}");
}

#[test]
fn a_resource_on_a_lost_node_is_not_reported_as_running() {
    let here = home("in_ccm=\"true\" crmd=\"online\" join=\"member\"");
    assert_eq!(here.tool("crm_resource --why -r db", &[]), "Resource db is running\n");
    let lost = home("in_ccm=\"false\" crmd=\"offline\" join=\"down\"");
    assert_eq!(
        lost.tool("crm_resource --why -r db", &[]),
        "Resource db is not running on any reachable node\n  \
         * It was running on bob, which is lost: it may still run there until bob is fenced\n"
    );
    let xml = lost.tool("crm_resource --why -r db --output-as=xml", &[]);
    assert!(xml.contains("<reason running=\"false\">"), "{xml}");
}
