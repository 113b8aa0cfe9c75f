//! Tests `--plan`, which shows the effects of a command without applying it.

use crate::home::TestDir;

const STATUS: &str = r#"<status>
<node_state id="1" uname="ser1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
<lrm_resource id="IP" class="ocf" provider="test" type="Address"><lrm_rsc_op id="IP_last_0" operation="start"
operation_key="IP_start_0" call-id="2" rc-code="0" op-status="0" interval="0" exec-time="1500" op-digest="ba6a72f3ccfb84f58fad1ff6a1d34598" transition-key="1:1:0:u"
transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
<lrm_resource id="IP" class="ocf" provider="test" type="Address"><lrm_rsc_op id="IP_last_0" operation="stop"
operation_key="IP_stop_0" call-id="2" rc-code="0" op-status="0" interval="0" exec-time="500" transition-key="1:1:0:u"
transition-magic="0:0;1:1:0:u"/></lrm_resource></lrm_resources></lrm></node_state></status>"#;

/// Returns a cluster with two online nodes and an address that has moved from the second to the
/// first.
fn running() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&["resource create IP ocf:test:Address ip=10.0.0.1 --no-default-ops"]);
    home.set_cib(&home.document().replace("<status/>", STATUS));
    home
}

#[test]
fn a_plan_shows_a_move_with_duration_and_reason_without_applying_it() {
    let home = running();
    let before = home.document();
    assert_eq!(
        home.pcs("node standby ser1 --plan"),
        "Plan (nothing has been changed):
  Configuration:
    + ser1: standby=on
  The cluster would:
    Move IP (ser1 -> ser2), unavailable for about 2.0 s, because: ser1 is in standby
  It takes about 2.0 s
"
    );
    assert_eq!(home.document(), before);
}

#[test]
fn a_no_op_change_reports_nothing_to_do() {
    let home = running();
    assert_eq!(
        home.pcs("resource enable IP --plan"),
        "Nothing to do: the configuration already has these settings\n"
    );
}

#[test]
fn a_plan_reports_that_a_change_moves_nothing() {
    let home = running();
    assert_eq!(
        home.pcs("resource meta IP resource-stickiness=5 --plan"),
        "Plan (nothing has been changed):
  Configuration:
    + IP: resource-stickiness=5
  The cluster would not start, stop, move or promote anything
"
    );
}

#[test]
fn a_plan_without_online_nodes_explains_that_nothing_starts() {
    let home = TestDir::new();
    let text = home.pcs("resource create IP ocf:test:Address ip=10.0.0.1 --plan");
    assert!(
        text.contains("No node of this configuration is online, so nothing would be started"),
        "{text}"
    );
}

#[test]
fn events_can_be_planned_too() {
    let home = running();
    assert_eq!(
        home.pcs("cluster stop ser1 --plan"),
        "Error: Specified option '-f' is not supported in this command\nexit 1\n"
    );
}

#[test]
fn a_plan_is_available_as_json() {
    let home = running();
    let text = home.pcs("resource disable IP --plan --output-format=json");
    let answer: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    assert_eq!(answer["nothing_to_do"], false);
    let action = &answer["steps"][0]["actions"][0];
    assert_eq!((action["verb"].as_str(), action["subject"].as_str()), (Some("Stop"), Some("IP")));
    assert_eq!(answer["steps"][0]["time"]["ms"], 500);
}

#[test]
fn an_error_is_the_same_with_a_plan() {
    let home = running();
    assert_eq!(home.pcs("resource disable nothing --plan"), home.pcs("resource disable nothing"));
}

#[test]
fn plan_is_refused_for_commands_that_are_not_configuration_changes() {
    let home = running();
    for line in ["status", "resource config", "cluster cib", "cluster cib out.xml", "config"] {
        assert_eq!(
            home.pcs(&format!("{line} --plan")),
            "Error: this command changes nothing, so there is no plan to show\nexit 1\n",
            "{line}"
        );
    }
    assert_eq!(
        home.pcs_without_file("cluster sync --plan"),
        "Error: Specified option '--plan' is not supported in this command\nexit 1\n"
    );
}

#[test]
fn a_plan_shows_corosync_conf_changes_without_writing_them() {
    let home = TestDir::new();
    let setup = "cluster setup c n1 addr=10.0.0.1 n2 addr=10.0.0.2 --corosync_conf=new.conf";
    let planned = home.pcs_without_file(&format!("{setup} --plan"));
    assert!(
        planned.starts_with("Plan (nothing has been changed):\n  Write 'new.conf':\n")
            && planned.contains("    +     cluster_name: c\n")
            && planned.contains("    +         ring0_addr: 10.0.0.2\n"),
        "{planned}"
    );
    let update = "quorum update wait_for_all=1 --corosync_conf=new.conf";
    assert!(home.pcs_without_file(update).contains("No such file"), "the plan wrote the file");
    assert_eq!(home.pcs_without_file(setup), "");
    assert_eq!(
        home.pcs_without_file(&format!("{update} --plan")),
        "Plan (nothing has been changed):\n  Write 'new.conf':\n    +     wait_for_all: 1\n"
    );
    assert_eq!(home.pcs_without_file(update), "");
    assert_eq!(
        home.pcs_without_file(&format!("{update} --plan")),
        "Nothing to do: the configuration already has these settings\n"
    );
    let json = home.pcs_without_file(
        "quorum update wait_for_all=0 --corosync_conf=new.conf --plan --output-format=json",
    );
    assert!(
        json.contains("\"nothing_to_do\": false") && json.contains("wait_for_all: 0"),
        "{json}"
    );
}

#[test]
fn a_change_can_require_the_version_of_its_plan() {
    let home = running();
    let plan = home.pcs("node standby ser1 --plan --output-format=json");
    let plan: serde_json::Value = serde_json::from_str(&plan).unwrap();
    let version = plan["version"].as_str().unwrap();
    let hint = home.pcs("node standby ser1 --plan --hints=always");
    assert!(hint.contains(&format!("--if-version={version} ")), "{hint}");
    home.assert_silent(&[&format!("node standby ser1 --if-version={version}")]);

    let before = home.document();
    for command in [
        "node standby ser2",
        "node standby ser1",
        "resource delete IP",
        "stonith fence ser2 --plan",
    ] {
        let output = home.pcs(&format!("{command} --if-version={version}"));
        assert!(output.contains(&format!("not {version}, so nothing was changed")), "{output}");
    }
    assert!(home.pcs("node standby ser2 --if-version=7").contains("not a valid --if-version"));
    assert_eq!(home.document(), before);
}

#[test]
fn commands_that_also_show_values_give_their_plan_as_json() {
    let home = running();
    for command in [
        "node attribute ser1 a=1",
        "node utilization ser1 cpu=1",
        "resource utilization IP cpu=1",
        "resource meta IP priority=1",
        "resource description IP text",
        "resource defaults update priority=1",
        "property set batch-limit=7",
    ] {
        let output = home.pcs(&format!("{command} --plan --output-format=json"));
        assert!(output.contains("\"nothing_to_do\": false"), "{command}: {output}");
    }
}

#[test]
fn a_plan_names_the_problems_that_it_creates() {
    let home = running();
    home.pcs("constraint location IP avoids ser2");
    home.pcs("resource create ip2 ocf:heartbeat:IPaddr2 ip=10.0.0.2 --group g --disabled --force");
    home.pcs(
        "resource create fs ocf:heartbeat:Filesystem device=/dev/a directory=/a fstype=ext4 \
         --disabled --force",
    );
    for (command, problem) in [
        ("node standby ser1", "IP is to be stopped on ser1: it may only run on ser1"),
        ("resource clone g", "ip2 is cloned, so several nodes announce the same address"),
        ("resource clone fs --force", "fs is cloned, but ext4 is not a cluster file system"),
        ("property set no-quorum-policy=ignore", "no-quorum-policy=ignore lets both"),
    ] {
        let plan = home.pcs(&format!("{command} --plan"));
        assert!(plan.contains(&format!("Warning: new problem: {problem}")), "{plan}");
        home.pcs(command);
    }
    let plan = home.pcs("resource meta IP priority=1 --plan");
    assert!(!plan.contains("new problem"), "{plan}");
}

#[test]
fn a_change_can_require_the_actions_of_its_plan() {
    let home = running();
    let plan = home.pcs("node standby ser1 --plan --output-format=json");
    let plan: serde_json::Value = serde_json::from_str(&plan).unwrap();
    let command = format!("node standby ser1 --if-plan={}", plan["fingerprint"].as_str().unwrap());
    let online = home.document();
    let target = r#"uname="ser2" in_ccm="true" crmd="online" join="member" expected="member""#;
    home.set_cib(
        &online.replace(target, r#"uname="ser2" in_ccm="false" crmd="offline" expected="down""#),
    );
    assert!(home.pcs(&command).contains("other actions than its plan has shown"));
    assert!(!home.document().contains("standby"));
    assert!(home.pcs("import - --apply --if-plan=1").contains("cannot come from a pipe"));
    home.set_cib(&online);
    home.assert_silent(&[&command]);
    assert!(home.document().contains("standby"));
}

#[test]
fn a_plan_lists_a_start_that_was_blocked_before() {
    let home = running();
    home.pcs("resource create first ocf:test:Address ip=10.0.0.2 --disabled");
    home.pcs("resource create second ocf:test:Address ip=10.0.0.3");
    home.pcs("constraint order first then second id=link");
    let plan = home.pcs("constraint delete link --plan");
    assert!(plan.contains("The cluster would:\n    Start second"), "{plan}");
}
