//! Tests the node and status commands.

use crate::home::TestDir;

#[test]
fn nodes_stand_by_and_come_back() {
    let home = TestDir::new();
    home.assert_silent(&["node standby ser2", "node attribute ser1 rack=r1"]);
    assert_eq!(
        home.pcs("node attribute"),
        "Node: ser1\n  Attributes: nodes-1\n    rack=r1\nNode: ser2\n  Attributes: nodes-2\n    standby=on\n"
    );
    home.assert_silent(&["node unstandby ser2"]);
    assert_eq!(
        home.pcs("node standby ser3 --hints=always"),
        "Error: Node 'ser3' does not appear to exist in configuration\nHint: did you mean ser1?\nexit 1\n"
    );
    assert_eq!(
        home.pcs("node attribute ser1 nosuch="),
        "Error: attribute: 'nosuch' doesn't exist for node: 'ser1'\nexit 2\n"
    );
}

#[test]
fn a_file_without_a_running_cluster_has_a_status_too() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1 clone"]);
    let output = home.pcs("status");
    assert!(output.contains("  * OFFLINE: [ ser1 ser2 ]\n"), "{output}");
    assert!(
        output.contains("  * Clone Set: A-clone [A]:\n    * Stopped: [ ser1 ser2 ]\n"),
        "{output}"
    );
    assert_eq!(home.pcs("status query resource A is-state stopped --quiet"), "");
    assert_eq!(home.pcs("status query resource A is-state started --quiet"), "exit 2\n");
    assert_eq!(home.pcs("status query resource A-clone get-members"), "A\n");
}

#[test]
fn the_status_of_a_file_reports_configuration_errors() {
    let home = TestDir::new();
    assert!(!home.pcs("status").contains("Configuration invalid"));
    home.pcs("property set stonith-enabled=true --force");
    let output = home.pcs("status");
    for line in [
        "\nerror: Resource start-up disabled since no STONITH resources have been defined\n",
        "\nConfiguration invalid (with errors)\n",
    ] {
        assert!(output.contains(line), "{output}");
    }
}

#[test]
fn a_node_gets_another_name_wherever_it_is_named() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    home.pcs("stonith level add 1 ser2 F --force");
    home.pcs("constraint location A prefers ser2=10");
    home.pcs("constraint location A rule score=5 #uname~eq~ser2");
    let output = home.pcs("cluster node rename-cib ser2 dora");
    assert!(
        output.starts_with("Location constraint 'location-A-ser2-10': node updated"),
        "{output}"
    );
    let document = home.document();
    // The `<node>` entry keeps its name, because `corosync.conf` defines the members.
    for part in ["uname=\"ser2\"", "node=\"dora\"", "target=\"dora\"", "value=\"dora\""] {
        assert!(document.contains(part), "{part}: {document}");
    }
    assert_eq!(
        home.pcs("cluster node rename-cib ser2 eva"),
        "No CIB configuration changes needed for node rename\n",
        "a script may run again"
    );
}

#[test]
fn agents_are_tried_by_hand_only_where_that_makes_sense() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "resource create B ocf:test:Address ip=10.0.0.2",
        "resource group add G A B",
    ]);
    assert_eq!(
        home.pcs("resource debug-start"),
        "Error: You must specify a resource to debug-start\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource debug-stop G"),
        "Error: unable to debug-stop a group, try its resources: A, B\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource debug-monitor C --hints=never"),
        "Error: unable to find a resource/clone/group: C\nexit 1\n"
    );
}

#[test]
fn a_manually_run_agent_reports_its_result() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    home.assert_silent(&["resource create B ocf:test:Address ip=10.0.0.2 clone"]);
    let word =
        |what: &str, id: &str| format!("Operation {what} for {id} (ocf:test:Address) returned");
    let fine = format!("{} 0 (ok)\n", word("force-start", "A"));
    assert_eq!(home.pcs("resource debug-start A"), fine);
    assert_eq!(home.tool("crm_resource -r A --force-start", &[]), fine);
    assert_eq!(
        home.tool("crm_resource -r B-clone --force-check", &[]),
        format!("{} 0 (ok)\n", word("force-check", "B-clone"))
    );
    let not = "3 (unimplemented feature)\nwhat is promote?\n";
    assert_eq!(
        home.pcs("resource debug-promote A"),
        format!("{} {not}exit 3\n", word("force-promote", "A"))
    );
    assert_eq!(
        home.tool("crm_resource -r A --force-promote", &[]),
        format!(
            "{} {not}\ncrm_resource: Error performing operation: Unimplemented\nexit 3\n",
            word("force-promote", "A")
        )
    );
    home.assert_silent(&["resource group add G A"]);
    assert_eq!(
        home.tool("crm_resource -r G --force-stop", &[]),
        "crm_resource: Sorry, the force-stop option doesn't support group resources\nError \
         performing operation: Unimplemented\nexit 3\n"
    );
}

#[test]
fn a_manually_run_agent_uses_the_configured_timeout() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    let late = "Operation force-demote for A (ocf:test:Address) could not be executed (Timed Out: \
                Resource agent did not exit within specified timeout)\nstill busy\n";
    let late_tool =
        format!("{late}\ncrm_resource: Error performing operation: Error occurred\nexit 1\n");
    assert_eq!(home.tool("crm_resource -r A --force-demote --timeout=300ms", &[]), late_tool);
    home.pcs("resource op defaults update timeout=200ms");
    assert_eq!(home.tool("crm_resource -r A --force-demote", &[]), late_tool);
    home.pcs("resource op defaults update timeout=1h");
    home.pcs("resource op add A demote timeout=1s --force");
    assert_eq!(home.pcs("resource debug-demote A"), format!("{late}exit 1\n"));
}

#[test]
fn node_commands_with_a_file_require_a_node_name_even_with_wait() {
    let home = TestDir::new();
    for command in ["standby", "unmaintenance"] {
        assert_eq!(
            home.pcs(&format!("node {command} --wait=x")),
            "Error: Node(s) must be specified if -f is used\nexit 1\n"
        );
    }
}

#[test]
fn utilization_without_a_placement_strategy_has_a_warning_in_text() {
    let home = TestDir::new();
    let warns = |line: &str| home.pcs(line).contains("has no effect until");
    for rest in ["ser1 cpu=2", "", "ser1", "--output-format=text"] {
        assert!(warns(&format!("node utilization {rest}")), "{rest}");
    }
    assert!(!warns("node utilization --output-format=cmd"));
    home.assert_silent(&["property set placement-strategy=balanced"]);
    assert!(!warns("node utilization"));
}

#[test]
fn the_entry_of_a_remote_node_does_not_hide_its_connection() {
    let home = TestDir::new();
    home.pcs("cluster node add-remote far");
    home.assert_silent(&["node attribute far rack=r1", "resource description far gateway"]);
    assert_eq!(home.pcs("resource description far"), "gateway\n");
    assert!(home.pcs("resource config far").contains("Description: gateway"));
}
