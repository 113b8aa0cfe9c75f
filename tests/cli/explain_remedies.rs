//! Tests that `pcs resource explain` promises only what will happen, and that its remedies work and
//! do no harm.

use crate::home::TestDir;

const NO_FENCING: &str = r#"<nvpair id="f" name="stonith-enabled" value="false"/>"#;
const STOPPED: &str = r#"<meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes>"#;
const A_WITH_B: &str = r#"<rsc_colocation id="near" rsc="A" with-rsc="B" score="INFINITY"/>"#;

fn primitive(id: &str, content: &str) -> String {
    format!(
        r#"<primitive id="{id}" class="ocf" provider="test" type="Address">{content}</primitive>"#
    )
}

fn pair() -> String {
    primitive("A", "") + &primitive("B", "")
}

fn location(id: &str, resource: &str, node: &str, score: &str) -> String {
    format!(r#"<rsc_location id="{id}" rsc="{resource}" node="{node}" score="{score}"/>"#)
}

/// Returns a cluster of the nodes `n1` to `n3`, in which the resources `running` run on `n1`.
fn cluster(properties: &str, resources: &str, constraints: &str, running: &[&str]) -> TestDir {
    let history = |id: &&str| {
        format!(
            r#"<lrm_resource id="{id}" class="ocf" provider="test" type="Address"><lrm_rsc_op id="{id}_last_0"
            operation="start" operation_key="{id}_start_0" call-id="2" rc-code="0" op-status="0" interval="0"
            op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"/></lrm_resource>"#
        )
    };
    let histories: String = running.iter().map(history).collect();
    let online = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
    let home = TestDir::new();
    home.set_cib(&format!(
        r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
        <crm_config><cluster_property_set id="p">{properties}</cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
        <resources>{resources}</resources><constraints>{constraints}</constraints></configuration><status>
        <node_state id="1" uname="n1" {online}><lrm id="1"><lrm_resources>{histories}</lrm_resources></lrm></node_state>
        <node_state id="2" uname="n2" {online}/><node_state id="3" uname="n3" {online}/></status></cib>"#
    ));
    home
}

#[track_caller]
fn assert_says(home: &TestDir, arguments: &str, wanted: &[&str], unwanted: &[&str]) {
    let text = home.pcs(&format!("resource explain {arguments}"));
    assert!(wanted.iter().all(|part| text.contains(part)), "{text}");
    assert!(!unwanted.iter().any(|part| text.contains(part)), "{text}");
}

/// Runs the command that `pcs resource explain` suggests as the remedy for a resource.
#[track_caller]
fn apply_remedy(home: &TestDir, id: &str) {
    let text = home.pcs(&format!("resource explain {id} --output-format=json"));
    let report: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    let command = report["resources"][0]["remedy"].as_str().expect("a remedy");
    let output = match command.strip_prefix("pcs ") {
        Some(line) => home.pcs(line),
        None => home.tool(command, &[("CIB_file", "cib.xml")]),
    };
    assert!(!output.contains("exit "), "{command}: {output}");
}

#[test]
fn a_clone_that_an_order_or_quorum_stops_is_to_run_nowhere() {
    let clone = format!(r#"<clone id="C">{}</clone>"#, primitive("B", ""));
    let order = r#"<rsc_order id="o" first="A" then="C"/>"#;
    let home = cluster(NO_FENCING, &(primitive("A", STOPPED) + &clone), order, &["A", "B"]);
    let wanted =
        ["C will not run on any node", "n1 has no instance: B:0 is to be stopped", "it needs A"];
    assert_says(&home, "C", &wanted, &[]);
    assert_says(&home, "C --output-format=json", &[r#""nodes": [],"#], &[]);
    let home = cluster(NO_FENCING, &clone, "", &["B"]);
    assert_says(&home, "C", &["C is to run on n1, n2, n3"], &[]);
    assert_says(&home, "C --node-down n2,n3", &["C will not run on any node", "no quorum"], &[]);
}

#[test]
fn a_needed_constraint_of_a_healthy_resource_is_not_offered_for_removal() {
    let preference = location("home", "A", "n1", "100");
    let home = cluster(NO_FENCING, &pair(), &preference, &["A"]);
    assert_says(
        &home,
        "A",
        &["pcs constraint delete home  # Remove the constraint permanently"],
        &[],
    );
    let opt_in = format!(r#"{NO_FENCING}<nvpair id="s" name="symmetric-cluster" value="false"/>"#);
    let home = cluster(&opt_in, &pair(), &preference, &["A"]);
    assert_says(&home, "A", &["A runs on n1"], &["constraint delete"]);
    let pattern = preference.replace(r#"rsc="A""#, r#"rsc-pattern=".*""#);
    let home = cluster(NO_FENCING, &pair(), &pattern, &["A"]);
    assert_says(&home, "A", &["A runs on n1"], &["constraint delete"]);
}

#[test]
fn a_colocation_leads_to_the_cause_of_the_partner() {
    let ban = A_WITH_B.to_owned() + &location("off", "B", "n1", "-INFINITY");
    let home = cluster(NO_FENCING, &pair(), &ban, &["A", "B"]);
    assert_says(&home, "A", &["A will move", "that: pcs constraint delete off"], &["delete near"]);
    let promotable = format!(
        r#"{}<clone id="B"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
        </meta_attributes>{}</clone>"#,
        primitive("A", ""),
        primitive("db", "")
    );
    let with_promoted = A_WITH_B.replace("score", r#"with-rsc-role="Promoted" score"#);
    let home = cluster(NO_FENCING, &promotable, &with_promoted, &[]);
    let wanted = ["B has no promoted instance", "that: Check the service and its replication"];
    assert_says(&home, "A", &wanted, &["delete near"]);
}

#[test]
fn an_anti_colocation_is_named_beside_the_nodes_in_standby() {
    let apart = A_WITH_B.replace("INFINITY", "-INFINITY");
    let home = cluster(NO_FENCING, &pair(), &apart, &["B"]);
    home.assert_silent(&["node standby n2 n3"]);
    let verdict = "A is stopped: n2 is in standby, n3 is in standby; n1 has -INFINITY (colocation \
                   constraint near with B)\n  To change that: pcs node unstandby n2";
    assert_says(&home, "A", &[verdict], &[]);
}

#[test]
fn no_recovery_is_promised_from_a_node_that_cannot_be_fenced() {
    let with_device = |nodes: &str| {
        let device = format!(
            r#"<primitive id="power" class="stonith" type="fence_x"><instance_attributes id="i">
            <nvpair id="i1" name="pcmk_host_list" value="{nodes}"/></instance_attributes></primitive>"#
        );
        cluster("", &(pair() + &device), "", &["A"])
    };
    let verdict = "it waits for the fencing of n1, which cannot succeed";
    assert_says(&with_device("n2 n3"), "A --node-down n1", &[verdict], &["A will"]);
    assert_says(&with_device("n1 n2 n3"), "A --node-down n1", &["A will start"], &[verdict]);
}

#[test]
fn a_resource_that_a_second_set_disables_starts_after_the_remedy() {
    let first =
        r#"<meta_attributes id="n"><nvpair id="n-p" name="priority" value="1"/></meta_attributes>"#;
    let home = cluster(NO_FENCING, &primitive("A", &format!("{first}{STOPPED}")), "", &[]);
    let score = "-INFINITY  it is disabled (target-role=Stopped)";
    assert_says(&home, "A", &[score], &["pcs resource enable"]);
    apply_remedy(&home, "A");
    assert_says(&home, "A", &["A will start"], &[]);
}

#[test]
fn the_remedy_for_a_part_of_a_bundle_names_the_bundle() {
    let bundle = r#"<bundle id="box"><meta_attributes id="m"><nvpair id="m1" name="is-managed" value="false"/>
        </meta_attributes><docker image="i"/></bundle>"#;
    let home = cluster(NO_FENCING, bundle, "", &[]);
    apply_remedy(&home, "box");
    assert_says(&home, "box", &["box-docker-0 will start"], &[]);
}

#[test]
fn an_order_that_needs_more_instances_names_clone_min() {
    let clone = format!(
        r#"<clone id="C"><meta_attributes id="m"><nvpair id="m1" name="clone-min" value="2"/>
        <nvpair id="m2" name="clone-max" value="1"/></meta_attributes>{}</clone>"#,
        primitive("B", "")
    );
    let group = format!(r#"<group id="G">{}{}</group>"#, primitive("A", ""), primitive("Z", ""));
    let order = r#"<rsc_order id="o" first="C" then="G"/>"#;
    let home = cluster(NO_FENCING, &(clone + &group), order, &["B"]);
    let wanted = ["needs 2 instances of C (clone-min=2), and only 1 can run", "clone-max is 1"];
    assert_says(&home, "A", &wanted, &["clone-one-or-more"]);
    assert_says(&home, "Z", &wanted, &["clone-one-or-more"]);
    assert_says(&home, "A --output-format=json", &[r#""kind": "clone_min""#], &[]);
    apply_remedy(&home, "A");
    assert_says(&home, "A", &["A will start"], &[]);
}

#[test]
fn a_missing_promotion_is_the_cause_and_not_a_stopped_instance() {
    let resources = |role: &str| {
        format!(
            r#"<clone id="C"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
            <nvpair id="m2" name="target-role" value="{role}"/></meta_attributes>{}</clone>{}"#,
            primitive("B", ""),
            primitive("A", "")
        )
    };
    let with = r#"<rsc_colocation id="c" rsc="A" with-rsc="C" with-rsc-role="Promoted" score="INFINITY"/>"#;
    let after =
        r#"<rsc_order id="o" first="C" first-action="promote" then="A" then-action="start"/>"#;
    for constraint in [with, after] {
        let constraints = location("l", "C", "n3", "-INFINITY") + constraint;
        let home = cluster(NO_FENCING, &resources("Started"), &constraints, &["B"]);
        let wanted =
            ["C has no promoted instance: its agent has set no promotion score on n1 and n2"];
        assert_says(&home, "A", &wanted, &["B:2"]);
        let home = cluster(NO_FENCING, &resources("Unpromoted"), &constraints, &["B"]);
        assert_says(&home, "A", &["its target-role is Unpromoted"], &[]);
        apply_remedy(&home, "A");
        assert_says(&home, "A", &wanted, &[]);
    }
}
