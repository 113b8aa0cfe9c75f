//! Tests that errors appear in the same order as in an installed pcs (`tests/compare/pcs`), because
//! users act on the first one.

use crate::borderline::{ERROR_TRAILER, addresses, assert_refused};
use crate::home::TestDir;

fn home() -> TestDir {
    addresses(&["A", "B", "C"])
}

fn with_closing(home: &TestDir, cases: &[(&str, &str)]) {
    for (line, text) in cases {
        assert_refused(home, &[(line, &format!("{text}\n{ERROR_TRAILER}"))]);
    }
}

#[test]
fn resource_create_validates_agent_then_placement_then_parameters() {
    let home = home();
    assert_refused(
        &home,
        &[
            ("resource create A ocf:test:Address ip=10.0.0.9 bad=1", "Error: 'A' already exists"),
            (
                "resource create X ocf:test:Address meta a op interval=5",
                "Error: missing value of 'a' option",
            ),
            (
                "resource create X ocf:test:Address op monitor interval=5 op",
                "Error: When using 'op' you must specify an operation name and at least one option",
            ),
        ],
    );
    with_closing(
        &home,
        &[
            ("resource create 1X ocf:test:Address bad=1 clone B", "Error: 'B' already exists"),
            (
                "resource create X ocf:test:Address bad=1 op monitor interval=5 depth=3",
                "Error: invalid resource operation option 'depth', allowed options are: 'OCF_CHECK_LEVEL', 'description', 'enabled', 'id', 'interval', 'interval-origin', 'name', 'on-fail', 'record-pending', 'role', 'start-delay', 'timeout'",
            ),
            (
                "resource create A ocf:test:Address bad=1 meta remote-node=B",
                "Error: this command is not sufficient for creating a guest node, use 'pcs cluster node add-guest', use --force to override\nError: Cannot set name of the guest node to 'B' because that ID already exists in the cluster configuration.",
            ),
        ],
    );
}

#[test]
fn a_disabled_clone_has_its_meta_attributes_first() {
    let home = home();
    home.assert_silent(&["resource create X ocf:test:Address ip=10.0.0.9 clone clone --disabled"]);
    assert!(
        home.document().contains("<clone id=\"X-clone\">\n        <meta_attributes"),
        "{}",
        home.document()
    );
}

#[test]
fn set_ids_use_the_first_three_resources_and_options_are_validated_first() {
    let home = home();
    home.assert_silent(&["resource create D ocf:test:Address ip=10.0.0.4"]);
    home.assert_silent(&["constraint colocation set A B set C D"]);
    assert!(home.document().contains("\"colocation_set_AABBCC\""), "{}", home.document());
    with_closing(
        &home,
        &[(
            "constraint order set A nothing action=bad",
            "Error: 'bad' is not a valid action value, use 'demote', 'promote', 'start', 'stop'",
        )],
    );
    assert_refused(
        &home,
        &[("constraint order A then B Optional", "Error: missing value of 'Optional' option")],
    );
}

#[test]
fn scores_of_a_location_are_judged_before_its_resource() {
    let home = home();
    let skipped = "Warning: Validation for node existence in the cluster will be skipped";
    assert_refused(
        &home,
        &[
            (
                "constraint location nothing prefers ser1=5 ser2=bad",
                &format!(
                    "{skipped}\nError: invalid score 'bad', use integer or INFINITY or -INFINITY"
                ),
            ),
            (
                "constraint location add 1st A ser1 score=x",
                &format!(
                    "{skipped}\nError: invalid score 'x', use integer or INFINITY or -INFINITY"
                ),
            ),
        ],
    );
}

#[test]
fn a_role_may_be_typed_in_small_letters() {
    let home = home();
    home.pcs("resource promotable A");
    home.assert_silent(&["constraint colocation add promoted A-clone with B"]);
    assert!(home.document().contains("rsc-role=\"Promoted\""), "{}", home.document());
    home.assert_silent(&[
        "constraint location A-clone rule role=PROMOTED defined~a",
        "constraint order set A-clone role=promoted set B",
        "resource create R ocf:test:Address ip=10.0.0.9 op monitor interval=9 role=started",
    ]);
    let document = home.document();
    for (role, count) in [(" role=\"Promoted\"", 2), (" role=\"Started\"", 1)] {
        assert_eq!(document.matches(role).count(), count, "{document}");
    }
}

#[test]
fn a_missing_resource_is_reported_before_invalid_arguments() {
    let home = home();
    assert_refused(
        &home,
        &[
            (
                "resource ban nowhere lifetime=bad ser9",
                &format!(
                    "Error: bundle / clone / group / resource 'nowhere' does not exist\nError: Node 'ser9' does not appear to exist in configuration\n{ERROR_TRAILER}"
                ),
            ),
            ("constraint order nowhere then A kind=", "Error: Resource 'nowhere' does not exist"),
            (
                "constraint colocation add A with B C D",
                "Error: invalid role value 'B', allowed values are: 'Promoted', 'Started', 'Stopped', 'Unpromoted'",
            ),
            (
                "constraint colocation add A with Started B y=1 x",
                "Error: missing value of 'x' option",
            ),
        ],
    );
    with_closing(
        &home,
        &[
            (
                "resource group add G A A --after B",
                "Error: Resources to add or remove must be unique, duplicate resources: 'A'\nError: There is no resource 'B' in the group 'G', cannot add resources next to it",
            ),
            (
                "resource group add G nowhere --after B",
                "Error: 'nowhere' does not exist\nError: Cannot modify group 'G', no resources to add or remove specified\nError: There is no resource 'B' in the group 'G', cannot add resources next to it\nError: Cannot specify adjacent resource 'B' without resources to add",
            ),
            (
                "resource create X ocf:test:Address ip=1 op start id=1b",
                "Error: invalid operation id '1b', '1' is not a valid first character for a operation id",
            ),
        ],
    );
    assert_refused(
        &home,
        &[(
            "resource create X ocf:test:Address ip=1 op start id=Y op stop id=Y",
            "Error: 'Y' already exists",
        )],
    );
}

#[test]
fn a_monitor_of_another_depth_is_another_monitor() {
    let home = home();
    let operations = || {
        let config = home.pcs("resource config A");
        let monitors = config.lines().filter(|line| line.contains("monitor: "));
        monitors.map(|line| line.trim().to_owned()).collect::<Vec<String>>().join(", ")
    };
    assert_eq!(home.pcs("resource op add A monitor interval=77 OCF_CHECK_LEVEL=5"), "");
    assert_refused(
        &home,
        &[(
            "resource op add A monitor interval=5 OCF_CHECK_LEVEL=5",
            "Error: operation monitor already specified for A, use --force to override:\nmonitor interval=77 OCF_CHECK_LEVEL=5 (A-monitor-interval-77)",
        )],
    );
    // The update applies to the first `monitor`. It is rejected because another monitor already has
    // this interval.
    assert_refused(
        &home,
        &[(
            "resource update A op monitor interval=77",
            "Error: operation monitor with interval 77s already specified for A:\nmonitor interval=77 OCF_CHECK_LEVEL=5 (A-monitor-interval-77)",
        )],
    );
    assert_eq!(home.pcs("resource update A op monitor interval=31s"), "");
    assert_eq!(operations(), "monitor: A-monitor-interval-31s, monitor: A-monitor-interval-77");
}

#[test]
fn attributes_can_be_set_on_a_remote_node_without_a_node_entry() {
    let home = home();
    home.pcs("resource update A meta remote-node=far --force");
    assert_eq!(
        home.pcs("node attribute far rack="),
        "Error: attribute: 'rack' doesn't exist for node: 'far'\nexit 2\n"
    );
    assert_eq!(home.pcs("node attribute far rack= --force"), "");
    assert!(!home.read("cib.xml").contains("uname=\"far\""));
    assert_eq!(home.pcs("node attribute far rack=1"), "");
    assert!(home.pcs("node attribute far").contains("rack=1"));
}

#[test]
fn boolean_options_of_sets_and_orders_are_validated_and_normalized() {
    let home = home();
    with_closing(
        &home,
        &[(
            "constraint order set A require-all=maybe",
            "Error: 'maybe' is not a valid require-all value, use a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'",
        )],
    );
    home.assert_silent(&["constraint colocation set A B sequential=0 require-all=Yes"]);
    assert!(home.document().contains("require-all=\"true\""), "{}", home.document());
    assert_eq!(
        home.pcs("constraint order A then B symmetrical=True first-action=stop"),
        "Adding A B (kind: Mandatory) (Options: first-action=stop first-action=start then-action=start symmetrical=true)\n"
    );
    assert_eq!(home.pcs("constraint order set A C setoptions symmetrical=False"), "");
    let document = home.read("cib.xml");
    assert!(document.contains("first-action=\"start\""), "{document}");
    assert!(document.contains("symmetrical=\"true\""), "{document}");
    assert!(document.contains("symmetrical=\"false\""), "{document}");
}

#[test]
fn conflicting_arguments_are_reported_before_file_errors() {
    let home = home();
    assert_refused(
        &home,
        &[
            ("resource failcount show A bogus=1", "Error: Unknown option 'bogus'"),
            ("resource failcount show A B", "Error: missing value of 'B' option"),
            (
                "resource failcount show A interval=5",
                "Error: If option 'interval' is specified, option 'operation' must be specified as well",
            ),
            (
                "cluster cib-push nowhere scope=nodes --config",
                "Error: Cannot use both scope and --config",
            ),
            (
                "cluster cib-push nowhere diff-against=old --config",
                "Error: Cannot use both scope and diff-against",
            ),
            ("cluster cib-push nowhere --wait=5", "Error: Cannot use '-f' together with '--wait'"),
            (
                "cluster cib nowhere/file",
                "Error: Unable to write to file 'nowhere/file', No such file or directory",
            ),
            (
                "stonith level delete 1 target A target B",
                "Error: At most one target can be specified",
            ),
        ],
    );
}

#[test]
fn guest_node_names_and_addresses_are_checked_separately() {
    let home = home();
    home.pcs("resource update A meta remote-node=far remote-addr=10.0.0.77 --force");
    with_closing(
        &home,
        &[(
            "resource update B meta remote-node=far --force",
            "Warning: this command is not sufficient for creating a guest node, use 'pcs cluster node add-guest'\nError: Cannot set name of the guest node to 'far' because that ID already exists in the cluster configuration.",
        )],
    );
    let output = home.pcs("cluster node add-guest far B remote-addr=10.0.0.77");
    assert!(
        output.contains(
            "Error: Cannot set name of the guest node to 'far' because that ID already exists in the cluster configuration.\nError: Node address '10.0.0.77' is already used"
        ),
        "{output}"
    );
    let output = home.pcs("cluster node add-guest 10.0.0.77 B remote-addr=10.0.0.78");
    assert!(!output.contains("Error"), "{output}");
}

#[test]
fn a_guest_node_cannot_be_named_after_the_server_of_a_remote_node() {
    let home = home();
    home.pcs("resource create far ocf:pacemaker:remote server=far.example --force");
    for line in [
        "resource meta B remote-node=far.example --force",
        "resource update B meta remote-node=far.example --force",
        "resource create G ocf:test:Address ip=10.0.0.9 meta remote-node=far.example --force",
    ] {
        let output = home.pcs(line);
        assert!(
            output.contains("Error: Cannot set name of the guest node to 'far.example'"),
            "{line}: {output}"
        );
    }
}
