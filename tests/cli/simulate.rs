//! Tests `crm_simulate` with injected events, failures and XML output. The expected output comes
//! from Pacemaker 2.1.5.

use super::home::TestDir;

/// A CIB with one node and one stopped resource.
const STOPPED: &str = r#"<cib crm_feature_set="3.16.1" validate-with="none" epoch="8" num_updates="2" admin_epoch="0" have-quorum="1" execution-date="1767225600">
  <configuration>
    <crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="alder"/></nodes>
    <resources>
      <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>
    </resources>
    <constraints/>
  </configuration>
  <status>
    <node_state id="1" uname="alder" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources/></lrm></node_state>
  </status>
</cib>
"#;

fn stopped() -> TestDir {
    let home = TestDir::new();
    home.set_cib(STOPPED);
    home
}

/// Runs `crm_simulate` and returns its output from the first occurrence of `from`.
fn output_from(words: &str, from: &str) -> String {
    let text = stopped().tool(&format!("crm_simulate -x cib.xml {words}"), &[]);
    let start = text.find(from);
    assert!(start.is_some(), "no `{from}` in:\n{text}");
    text[start.unwrap_or_default()..].to_owned()
}

#[test]
fn a_status_that_nothing_follows_ends_with_its_last_line() {
    let status = output_from("", "Current cluster status:");
    // The text after the last status line comes from standard error.
    let last = "a\t(ocf:pacemaker:Dummy):\t Stopped\nSchema validation";
    assert!(status.contains(last), "{status:?}");
}

#[test]
fn an_operation_that_is_made_to_fail_is_counted_and_the_run_succeeds() {
    let text = output_from("-S -F a_start_0@alder=1", "Executing Cluster Transition:");
    let lines: Vec<&str> = text.lines().take(5).collect();
    assert_eq!(
        lines[..4],
        [
            "Executing Cluster Transition:",
            "  * Resource action: a               monitor on alder",
            "  * Resource action: a               start on alder",
            "Pretending action 2 failed with rc=1",
        ]
    );
    assert_eq!(
        lines[4],
        "  * Injecting attribute fail-count-a#start_0=INFINITY into /node_state '1'"
    );
    assert!(!text.contains("Transition failed") && !text.contains("exit "), "{text}");
    let counts = output_from("-S -c -F a_start_0@alder=1", "Revised Cluster Status:");
    let count = "      * a: migration-threshold=1000000 fail-count=1000000 last-failure='";
    assert!(counts.contains(count), "{counts}");
    assert!(counts.contains("  * Failed Resource Actions:\n    * a_start_0 on alder"), "{counts}");
}

#[test]
fn injected_events_are_printed_before_the_date_and_the_plan() {
    let text = output_from("-R -u birch -g site -i a_monitor_10000@alder=1", "\nPerforming");
    let mut lines = text.lines().filter(|line| !line.contains("last-failure-"));
    for expected in [
        "",
        "Performing Requested Modifications:",
        "  * Bringing node birch online",
        "  * Granting ticket site",
        "  * Injecting a_monitor_10000@alder=1 into the configuration",
        "  * Injecting attribute fail-count-a#monitor_10000=1 into /node_state '1'",
        "Using the original execution date of: 2026-01-01 00:00:00Z",
        "",
        "Transition Summary:",
    ] {
        assert_eq!(lines.next(), Some(expected), "{text}");
    }
}

#[test]
fn an_event_of_a_resource_that_is_not_there_is_passed_over() {
    let text = output_from("-S -i b_monitor_10000@alder=1", "Current cluster status:");
    assert!(text.contains("Invalid resource name: b\n"), "{text}");
    assert!(text.contains("Transition Summary:\n  * Start      a       ( alder )\n"), "{text}");
}

#[test]
fn an_event_can_target_a_bundle_part_or_a_templated_resource() {
    let bundle = r#"<bundle id="box"><docker image="i:1"/></bundle><template id="t" class="ocf" provider="pacemaker" type="Dummy"/><primitive id="b" template="t"/>"#;
    let home = TestDir::new();
    home.set_cib(&STOPPED.replace("</resources>", &format!("{bundle}</resources>")));
    let events = "-i box-docker-0_start_0@alder=0 -i b_start_0@alder=0 -i box_start_0@alder=0";
    let text = home.tool(&format!("crm_simulate -x cib.xml -I in.xml {events}"), &[]);
    assert!(
        text.contains("Resource box is a group, clone or bundle and has no operations"),
        "{text}"
    );
    let stored = home.read("in.xml");
    for history in [
        r#"<lrm_resource id="box-docker-0" class="ocf" provider="heartbeat" type="docker">"#,
        r#"<lrm_resource id="b" class="ocf" provider="pacemaker" type="Dummy">"#,
    ] {
        assert!(stored.contains(history), "no `{history}` in:\n{stored}");
    }
    assert!(!stored.contains(r#"<lrm_resource id="box""#), "{stored}");
}

#[test]
fn in_xml_every_part_has_its_element() {
    let text = output_from("-S -s --output-as=xml -d alder", "<modifications>");
    assert!(text.contains(r#"<modify_node action="Offline" node="alder"/>"#), "{text}");
    let text = output_from("-S -s --output-as=xml -F a_start_0@alder=1", "<cluster_status>");
    let mut rest = text.as_str();
    for expected in [
        r#"<node name="alder" id="1" online="true""#,
        r#"<resource id="a" resource_agent="ocf:pacemaker:Dummy" role="Stopped""#,
        "</cluster_status>",
        r#"<node_weight function="pcmk__primitive_assign" node="alder" score="0" id="a"/>"#,
        r#"<rsc_action action="start" resource="a" node="alder"/>"#,
        r#"<rsc_action resource="a" op="monitor" node="alder"/>"#,
        r#"<inject_attr name="fail-count-a#start_0" value="INFINITY" node_path="/node_state" cib_node="1"/>"#,
        "<revised_cluster_status>",
        r#"<status code="0" message="OK"/>"#,
    ] {
        let at = rest.find(expected);
        assert!(at.is_some(), "no `{expected}` in:\n{rest}");
        let at = at.unwrap_or_default();
        rest = &rest[at + expected.len()..];
    }
}

/// Returns the CIB that `crm_simulate` saves after simulating the given events.
fn stored(words: &str) -> String {
    let home = stopped();
    home.tool(&format!("crm_simulate -x cib.xml -S -O out.xml {words}"), &[]);
    home.read("out.xml")
}

#[test]
fn a_failed_node_is_stored_as_an_unexpected_loss() {
    let state = r#"<node_state id="1" uname="alder" in_ccm="false" crmd="online" join="member" expected="member""#;
    let text = stored("-f alder");
    assert!(text.contains(state), "{text}");
    let text = stopped().tool("crm_simulate -x cib.xml -S -f birch", &[]);
    assert!(text.contains("there is no node `birch`"), "{text}");
    let text = stopped().tool("crm_simulate -x cib.xml -S -i a_start_0@birch=1", &[]);
    assert!(text.contains("there is no node `birch`"), "{text}");
}

#[test]
fn an_injected_failure_is_counted_under_a_valid_id_unless_nothing_was_running() {
    let text = stored("-i a_monitor_10000@alder=1 -i a_monitor_10000@alder=7");
    let count = r#"<nvpair id="1-fail-count-a.monitor_10000" name="fail-count-a#monitor_10000" value="2"/>"#;
    assert!(text.contains(count), "{text}");
    assert!(text.contains(r#"exit-reason="Simulated action result""#), "{text}");
    let text = stored("-i a_start_0@alder=7");
    assert!(!text.contains("fail-count-a"), "{text}");
}

#[test]
fn an_injected_failure_ends_the_transition() {
    let text = output_from("-S -F a_monitor_0@alder=7", "Executing Cluster Transition:");
    assert!(text.contains("Pretending action 1 failed with rc=7\n"), "{text}");
    assert!(!text.contains("a               start on alder"), "{text}");
    assert!(!text.contains("fail-count-a"), "{text}");
    let text = stored("-F a_monitor_0@alder=1");
    assert!(text.contains(r#"exit-reason="User-injected result""#), "{text}");
}

#[test]
fn quorum_and_watchdog_are_stored_as_given() {
    let text = stored("-q no -w 1");
    assert!(text.contains(r#"have-quorum="no""#), "{text}");
    let watchdog = r#"<nvpair id="o-have-watchdog" name="have-watchdog" value="1"/>"#;
    assert!(text.contains(watchdog), "{text}");
}

#[test]
fn node_health_is_shown_with_every_node_state() {
    let home = TestDir::new();
    let sick = r#"<node id="1" uname="alder"><instance_attributes id="i"><nvpair id="s" name="standby" value="true"/><nvpair id="h" name="HEALTH-disk" value="yellow"/></instance_attributes></node>"#;
    let document = STOPPED
        .replace(r#"<node id="1" uname="alder"/>"#, &sick.replace("HEALTH", "#health"))
        .replace("</cluster_property_set>", r#"<nvpair id="o-h" name="node-health-strategy" value="only-green"/></cluster_property_set>"#);
    home.set_cib(&document);
    let text = home.tool("crm_simulate -x cib.xml", &[]);
    assert!(text.contains("* Node alder: standby (health is YELLOW)\n"), "{text}");
}

#[test]
fn an_empty_configuration_shows_no_resources() {
    let home = TestDir::new();
    let resource = r#"<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>"#;
    home.set_cib(&STOPPED.replace(resource, "").replace(r#"<node id="1" uname="alder"/>"#, ""));
    let text = home.tool("crm_simulate -x cib.xml", &[]);
    assert!(text.contains("  * Full List of Resources:\n    * No resources\n"), "{text}");
}

#[test]
fn a_clone_allowed_nowhere_is_listed_as_stopped_on_probed_nodes() {
    let clone = r#"<clone id="k"><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></clone>"#;
    let resource = r#"<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>"#;
    let document = STOPPED.replace(resource, clone).replace(
        "</cluster_property_set>",
        r#"<nvpair id="o-y" name="symmetric-cluster" value="false"/></cluster_property_set>"#,
    );
    let home = TestDir::new();
    home.set_cib(&document);
    let text = home.tool("crm_simulate -x cib.xml", &[]);
    assert!(!text.contains("Stopped: [ alder ]"), "{text}");
    home.tool("crm_simulate -x cib.xml -S -O out.xml", &[]);
    let text = home.tool("crm_simulate -x out.xml", &[]);
    assert!(text.contains("* Clone Set: k [a]:\n      * Stopped: [ alder ]\n"), "{text}");
}

/// Returns `true` if the date expression `date` matches in the time zone UTC+5.
fn rule_matches_at_utc_plus_5(date: &str, time: &str) -> bool {
    let rule = format!(
        r#"<constraints><rsc_location id="l" rsc="a"><rule id="r" score="100">{date}</rule></rsc_location></constraints>"#
    );
    let home = TestDir::new();
    home.set_cib(&STOPPED.replace("<constraints/>", &rule));
    let line = format!("crm_simulate -x cib.xml -s {time}");
    let text = home.tool(&line, &[("TZ", "XST-5")]);
    assert!(text.contains("a allocation score on alder:"), "{text}");
    text.contains("a allocation score on alder: 100")
}

#[test]
fn times_of_a_document_are_local_unless_they_say_otherwise_and_dates_alone_are_utc() {
    let after = |start: &str, time: &str| {
        let date = format!(r#"<date_expression id="d" operation="gt" start="{start}"/>"#);
        rule_matches_at_utc_plus_5(&date, &format!("-t {time}"))
    };
    assert!(after("2020-01-02T00:00:00", "2020-01-01T19:30:00Z"));
    assert!(!after("2020-01-02T00:00:00", "2020-01-01T18:30:00Z"));
    assert!(after("2020-01-02T00:00:00", "2020-01-02T00:30:00"));
    assert!(!after("2020-01-02T00:00:00Z", "2020-01-02T00:30:00"));
    assert!(after("2020-01-02T00:00:00Z", "2020-01-02T05:30:00"));
    assert!(!after("2020-01-02", "2020-01-01T19:30:00Z"));
    assert!(after("2020-01-02", "2020-01-02T00:30:00Z"));
}

#[test]
fn date_specs_use_the_offset_of_the_given_time_or_else_local_time() {
    let hour = |hours: u8, time: &str| {
        let date = format!(
            r#"<date_expression id="d" operation="date_spec"><date_spec id="s" hours="{hours}"/></date_expression>"#
        );
        rule_matches_at_utc_plus_5(&date, time)
    };
    assert!(hour(0, "-t 2020-01-02T00:30:00Z"));
    assert!(hour(0, "-t 2020-01-02T00:30:00"));
    assert!(!hour(19, "-t 2020-01-02T00:30:00"));
    // The CIB's execution date is 2026-01-01 00:00 UTC.
    assert!(hour(5, "") && !hour(0, ""));
}

#[test]
fn saving_without_a_simulation_stores_the_input_with_injected_events() {
    let home = stopped();
    home.tool("crm_simulate -x cib.xml -u birch -O out.xml", &[]);
    assert!(home.read("out.xml").contains(r#"uname="birch""#));
    let text = home.tool("crm_simulate -x cib.xml -Q -D -", &[]);
    assert!(text.contains("digraph") && text.contains("a_start_0 alder"), "{text}");
    let text = home.tool("crm_simulate -x cib.xml --output-as=xml -D -", &[]);
    assert!(text.contains("--save-dotfile=- requires --output-as=text"), "{text}");
}

#[test]
fn op_fail_implies_a_simulation() {
    let text = output_from("-F a_start_0@alder=1", "Executing Cluster Transition:");
    assert!(text.contains("Revised Cluster Status:"), "{text}");
    // An unexpected success is reported but does not increase the fail count.
    let text = output_from("-F a_monitor_0@alder=0", "Pretending action 1 failed with rc=0\n");
    assert!(!text.contains("fail-count-a"), "{text}");
}

#[test]
fn capacity_changes_are_shown_with_the_scores() {
    let home = TestDir::new();
    let wants =
        r#"<utilization id="a-u"><nvpair id="a-u-m" name="memory" value="3"/></utilization>"#;
    let has = wants.replace("a-u", "1-u").replace("\"3\"", "\"8\"");
    let document = STOPPED
        .replace(r#"type="Dummy"/>"#, &format!(r#"type="Dummy">{wants}</primitive>"#))
        .replace(
            r#"<node id="1" uname="alder"/>"#,
            &format!(r#"<node id="1" uname="alder">{has}</node>"#),
        );
    home.set_cib(&document.replace(
        "</cluster_property_set>",
        r#"<nvpair id="o-p" name="placement-strategy" value="utilization"/></cluster_property_set>"#,
    ));
    let text = home.tool("crm_simulate -x cib.xml -s -U -Q", &[]);
    let lines: Vec<&str> = text.lines().take(4).collect();
    assert_eq!(
        lines,
        [
            "Original: alder capacity: memory=8",
            "pcmk__primitive_assign: a allocation score on alder: 0",
            "pcmk__assign_resource: a utilization on alder: memory=3",
            "Remaining: alder capacity: memory=5",
        ],
        "{text}"
    );
    let text = home.tool("crm_simulate -x cib.xml -U --output-as=xml", &[]);
    let capacity = "<capacity node=\"alder\" comment=\"Remaining\">\n      <memory>5</memory>";
    assert!(text.contains(capacity), "{text}");
}

#[test]
fn node_attributes_are_shown_if_present_except_internal_ones() {
    let home = stopped();
    assert!(!home.tool("crm_simulate -x cib.xml -A", &[]).contains("Node Attributes"));
    let sets = r#"<instance_attributes id="i"><nvpair id="s" name="standby" value="off"/><nvpair id="c" name="color" value="red"/></instance_attributes>"#;
    home.set_cib(&STOPPED.replace(
        r#"<node id="1" uname="alder"/>"#,
        &format!(r#"<node id="1" uname="alder">{sets}</node>"#),
    ));
    let text = home.tool("crm_simulate -x cib.xml -A", &[]);
    let output = "\n  * Node Attributes:\n    * Node: alder:\n      * color                           \t: red       \n";
    assert!(text.contains(output) && !text.contains("standby"), "{text}");
}

#[test]
fn xml_shows_a_pending_action_as_the_role_and_a_leaving_node_as_not_expected() {
    let home = TestDir::new();
    let pending = r#"<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" transition-key="3:3:0:u" transition-magic="-1:193;3:3:0:u" call-id="-1" rc-code="193" op-status="-1" interval="0"/></lrm_resource>"#;
    let leaves = r#"<transient_attributes id="1"><instance_attributes id="t"><nvpair id="x" name="shutdown" value="1767225500"/></instance_attributes></transient_attributes><lrm id="1">"#;
    let histories = format!("<lrm_resources>{pending}</lrm_resources>");
    home.set_cib(
        &STOPPED.replace("<lrm_resources/>", &histories).replace(r#"<lrm id="1">"#, leaves),
    );
    let text = home.tool("crm_simulate -x cib.xml --output-as=xml", &[]);
    assert!(text.contains(r#"role="Starting""#) && !text.contains(r#"pending="S"#), "{text}");
    assert!(text.contains(r#"shutdown="true" expected_up="false""#), "{text}");
}

#[test]
fn each_document_of_a_directory_is_timed_the_last_by_name_first() {
    let home = stopped();
    for name in ["one.xml", "two.xml", ".hidden.xml", "three.txt"] {
        std::fs::create_dir_all(home.path("inputs")).expect("a directory");
        std::fs::write(home.path("inputs").join(name), STOPPED).expect("a document");
    }
    let text = home.tool("crm_simulate -P inputs -N 2", &[]);
    let files: Vec<&str> = text.lines().filter_map(|line| line.split(" ... ").next()).collect();
    let expected = ["Timings:", "  * Testing inputs/two.xml", "  * Testing inputs/one.xml"];
    assert_eq!(files, expected, "{text}");
    let text = home.tool("crm_simulate -P inputs --output-as=xml", &[]);
    assert!(text.contains(r#"<timing file="inputs/two.xml" duration=""#), "{text}");
    let text = home.tool("crm_simulate -P inputs -N some", &[]);
    assert!(text.contains("invalid repeat count `some`"), "{text}");
}

#[test]
fn an_invalid_input_is_refused_and_live_check_honors_cib_file() {
    let home = stopped();
    std::fs::write(home.path("wrong.xml"), "<resources/>").expect("a file");
    let text = home.tool("crm_simulate -x wrong.xml", &[]);
    assert!(
        text.contains("wrong.xml is not a CIB: its root element is <resources>, not <cib>"),
        "{text}"
    );
    assert!(text.ends_with("exit 1\n"), "{text}");
    let text = home.tool("crm_simulate -L --output-as=html", &[]);
    assert!(text.contains("formats are text, xml, none") && text.contains("exit 105"), "{text}");
    let text = home.tool("crm_simulate -L -R", &[]);
    assert!(text.contains("* Start      a       ( alder )"), "{text}");
    assert!(!home.tool("crm_simulate -L -R --output-as=none", &[]).contains("Start"));
}

/// A clone with notifications enabled.
const NOTIFYING_CLONE: &str = r#"<clone id="m"><meta_attributes id="mm"><nvpair id="mn" name="notify" value="true"/></meta_attributes><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></clone>"#;

/// A standalone primitive.
const SINGLE: &str = r#"<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>"#;

#[test]
fn an_injected_stop_failure_still_sends_notifications() {
    let started = r#"<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0" operation_key="a_start_0" operation="start" crm_feature_set="3.16.1" transition-key="3:3:0:u" transition-magic="0:0;3:3:0:u" call-id="3" rc-code="0" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource>"#;
    let state = |id: u8, name: &str| {
        format!(
            r#"<node_state id="{id}" uname="{name}" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="{id}"><lrm_resources>{started}</lrm_resources></lrm></node_state>"#
        )
    };
    let (head, rest) = STOPPED.split_once("<status>").expect("a status");
    let (_, tail) = rest.split_once("</status>").expect("its end");
    let head = head
        .replace(SINGLE, NOTIFYING_CLONE)
        .replace("<constraints/>", r#"<constraints><rsc_location id="l" rsc="m" node="alder" score="-INFINITY"/></constraints>"#)
        .replace("</nodes>", r#"<node id="2" uname="birch"/></nodes>"#);
    let home = TestDir::new();
    home.set_cib(&format!(
        "{head}<status>{}{}</status>{tail}",
        state(1, "alder"),
        state(2, "birch")
    ));
    let text = home.tool("crm_simulate -x cib.xml -S -F a_stop_0@alder=1", &[]);
    let (_, after) = text.split_once("Pretending action").expect("a failure");
    assert!(after.contains("  * Resource action: a               notify on birch\n"), "{text}");
    assert!(after.contains("  * Pseudo action:   m_confirmed-post_notify_stopped_0\n"), "{text}");
}

#[test]
fn an_inactive_instance_is_listed_with_its_pending_action() {
    let home = TestDir::new();
    let stopping = r#"<lrm_resources><lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0" operation_key="a_stop_0" operation="stop" crm_feature_set="3.16.1" transition-key="3:3:0:u" transition-magic="-1:193;3:3:0:u" call-id="-1" rc-code="193" op-status="-1" interval="0"/></lrm_resource></lrm_resources>"#;
    home.set_cib(&STOPPED.replace(SINGLE, NOTIFYING_CLONE).replace("<lrm_resources/>", stopping));
    let text = home.tool("crm_simulate -x cib.xml", &[]);
    let listed = "Clone Set: m [a]:\n      * a\t(ocf:pacemaker:Dummy):\t Stopping alder\n      * Stopped: [ alder ]\n";
    assert!(text.contains(listed), "{text}");
}

#[test]
fn in_xml_a_clone_without_a_target_role_inherits_that_of_its_instances() {
    let disabled = r#"<meta_attributes id="aw"><nvpair id="awt" name="target-role" value="Stopped"/></meta_attributes></primitive>"#;
    let clone = format!(r#"<clone id="k">{}{disabled}</clone>"#, SINGLE.replace("/>", ">"));
    let home = TestDir::new();
    home.set_cib(&STOPPED.replace(SINGLE, &clone));
    let text = home.tool("crm_simulate -x cib.xml --output-as=xml", &[]);
    let line = text.lines().find(|line| line.contains(r#"<clone id="k""#)).expect("a clone");
    assert!(line.contains(r#"disabled="false""#), "{line}");
    assert!(line.contains(r#"target_role="Stopped""#), "{line}");
}

/// Returns the CIB `STOPPED` with `count` resources instead of one.
fn many(count: usize) -> String {
    let resource = |id: String| {
        format!(r#"<primitive id="{id}" class="ocf" provider="pacemaker" type="Dummy"/>"#)
    };
    let all: String = (0..count).map(|number| resource(format!("r{number}"))).collect();
    STOPPED.replace(&resource("a".to_owned()), &all)
}

#[test]
fn a_simulation_that_cannot_fit_into_memory_is_refused_with_the_limit() {
    let home = TestDir::new();
    let line = format!("ulimit -v 400000; {} crm_simulate -x cib.xml -S", crate::program::path());
    home.set_cib(&many(80_000));
    let output = home.shell(&line);
    assert!(output.starts_with("crm_simulate: 80000 resources need about "), "{output:.300}");
    assert!(
        output.ends_with("but the limit of this process (ulimit -v) is 390 MB\n"),
        "{output:.300}"
    );
    home.set_cib(&many(3_000));
    assert_eq!(home.shell(&line).matches("Started alder").count(), 3_000);
}

#[test]
fn the_time_may_be_an_age() {
    let output = stopped().tool("crm_simulate -x cib.xml -R -t 2h", &[]);
    assert!(output.starts_with("Setting effective cluster time: 2h\n"), "{output}");
}

#[test]
fn a_colocation_of_two_tags_is_reported_as_ignored() {
    let home = TestDir::new();
    let constraint = r#"<constraints><rsc_colocation id="c" rsc="t" with-rsc="u" score="5"/></constraints>
        <tags><tag id="t"><obj_ref id="r0"/></tag><tag id="u"><obj_ref id="r1"/></tag></tags>"#;
    home.set_cib(&many(2).replace("<constraints/>", constraint));
    let output = home.tool("crm_verify -V -x cib.xml", &[]);
    assert!(
        output.contains("is ignored, because two templates or tags cannot be colocated"),
        "{output}"
    );
}

#[test]
fn a_simulated_result_has_its_call_id_in_the_transition_key() {
    let text = stored("-i a_monitor_10000@alder=1");
    let results: Vec<&str> = text.lines().filter(|line| line.contains("<lrm_rsc_op ")).collect();
    assert!(!results.is_empty(), "{text}");
    for result in results {
        let (_, rest) = result.split_once(" call-id=\"").expect("a call ID");
        let (call, _) = rest.split_once('"').expect("a quote");
        assert!(result.contains(&format!("transition-key=\"{call}:-1:")), "{result}");
    }
}

#[test]
fn a_remote_node_without_a_node_entry_can_be_lost() {
    let far = r#"<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>"#;
    let home = TestDir::new();
    home.set_cib(&STOPPED.replace(SINGLE, far));
    home.tool("crm_simulate -x cib.xml -f far -I in.xml", &[]);
    let text = home.read("in.xml");
    assert!(text.contains(r#"<node_state id="far" uname="far" in_ccm="false""#), "{text}");
    assert!(!text.contains(r#"<node id="far""#), "{text}");
}

#[test]
fn the_status_is_shown_even_if_a_graph_cannot_be_written() {
    for option in ["-G", "-D"] {
        let words = format!("-R --output-as=xml {option} missing/graph");
        let text = output_from(&words, "</cluster_status>");
        assert!(text.contains(r#"<status code="74""#) && !text.contains("<actions"), "{text}");
    }
}

#[test]
fn a_missing_profile_directory_is_a_warning() {
    let text = stopped().tool("crm_simulate -P missing", &[]);
    assert!(text.starts_with("warning: failed to read `missing`: "), "{text}");
    assert!(!text.contains("exit "), "{text}");
}
