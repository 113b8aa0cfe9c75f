//! Tests of parameter digest comparison in a CIB whose secrets may be masked.

use model::WallTime;
use pengine::Options;

/// Builds a CIB with a resource that was started with the secret parameter `passwd=old` and is now
/// configured with `password`.
fn document(password: &str) -> cib::Element {
    let text = format!(
        r#"<cib have-quorum="1"><configuration>
          <crm_config><cluster_property_set id="p"><nvpair id="p1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
          <nodes><node id="1" uname="alder"/></nodes>
          <resources><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"><instance_attributes id="i">
            <nvpair id="i1" name="passwd" value="{password}"/><nvpair id="i2" name="state" value="/s"/>
          </instance_attributes></primitive></resources><constraints/></configuration>
        <status><node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
          <lrm_resource id="db" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" crm_feature_set="3.16.1" interval="0"
              transition-key="1:1:0:dc" transition-magic="0:0;1:1:0:dc" call-id="2" rc-code="0" op-status="0"
              op-digest="ALL" op-secure-params=" passwd " op-secure-digest="OPEN"/>
          </lrm_resource></lrm_resources></lrm></node_state></status></cib>"#
    );
    let digest = |pairs: &[(&str, &str)]| {
        let pairs = pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        pengine::operation_digest(&pairs.collect(), 0)
    };
    let text = text
        .replace("ALL", &digest(&[("passwd", "old"), ("state", "/s")]))
        .replace("OPEN", &digest(&[("state", "/s")]));
    cib::parse(&text).expect("a well-formed document")
}

fn actions(password: &str, secrets_are_masked: bool) -> usize {
    let options = Options { secrets_are_masked, ..Options::default() };
    let plan = pengine::schedule(&document(password), WallTime(0), &options);
    plan.report.actions.len()
}

#[test]
fn a_new_secret_restarts_unless_the_document_may_have_masked_it() {
    assert_eq!(actions("old", false), 0);
    assert_eq!(actions("new", false), 1, "a live cluster must use the new password");
    assert_eq!(actions("new", true), 0);
    assert_eq!(actions("****", false), 0, "stars show by themselves that the secret is masked");
}

#[test]
fn a_failure_is_forgotten_with_a_masked_secret_too() {
    let mut document = document("****");
    let entry = document.find_id_mut("db_last_0").expect("the start");
    entry.set("id", "db_last_failure_0");
    entry.set("rc-code", "1");
    let plan = pengine::schedule(&document, WallTime(0), &Options::default());
    // As in Pacemaker, the fail count is cleared, because the failure may have happened with a
    // different password.
    assert!(plan.graph.to_xml_compact().contains("db_clear_failcount_0"));
}
