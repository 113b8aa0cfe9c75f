//! Tests rejected resource changes and the side effects of accepted ones.

use crate::home::TestDir;

const IP: &str = "resource create IP ocf:test:Address ip=10.0.0.1";
const END: &str = "Error: Errors have occurred, therefore pcs is unable to continue\nexit 1\n";

fn home() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[IP, "resource create B ocf:test:Address ip=10.0.0.2"]);
    home
}

#[test]
fn unclone_removes_references_to_the_clone() {
    let home = home();
    home.assert_silent(&["resource clone IP", "tag create T IP-clone B"]);
    home.pcs("constraint location IP-clone prefers ser1");
    home.pcs("constraint order IP-clone then B");
    assert_eq!(home.pcs("resource unclone IP"), "");
    assert_eq!(home.pcs("constraint"), "");
    assert_eq!(home.pcs("tag"), "T\n  B\n");
    assert_eq!(home.pcs("resource unclone IP"), "Error: 'IP' is not a clone resource\nexit 1\n");
    assert_eq!(home.pcs("resource unclone no"), "Error: could not find resource: no\nexit 1\n");
}

#[test]
fn a_clone_id_must_be_unused() {
    let home = home();
    home.assert_silent(&["acl role create reader", "acl user create alice reader"]);
    for id in ["alice", "reader", "B"] {
        assert_eq!(
            home.pcs(&format!("resource clone IP {id}")),
            format!("Error: id '{id}' already exists\nexit 1\n")
        );
    }
    assert_eq!(home.pcs("resource group add alice B"), "");
}

#[test]
fn a_member_of_a_clone_or_bundle_is_put_into_no_group() {
    let home = home();
    home.assert_silent(&["resource clone IP"]);
    assert_eq!(
        home.pcs("resource group add B IP no"),
        format!(
            "Error: 'IP' cannot be put into a group because its parent 'IP-clone' is a clone resource\nError: 'no' does not exist\nError: 'B' is not a group\n{END}"
        )
    );
    assert_eq!(
        home.pcs("resource group add 1G no"),
        format!(
            "Error: invalid group name '1G', '1' is not a valid first character for a group name\nError: 'no' does not exist\nError: Cannot modify group '1G', no resources to add or remove specified\n{END}"
        )
    );
    assert_eq!(
        home.pcs("resource group add G no IP-clone --before x"),
        format!("Error: 'x' does not exist\n{END}")
    );
    assert_eq!(
        home.pcs("resource group add G B B"),
        format!(
            "Error: Resources to add or remove must be unique, duplicate resources: 'B'\n{END}"
        )
    );
}

#[test]
fn an_operation_is_replaced_in_its_place_and_comes_once() {
    let home = home();
    assert_eq!(
        home.pcs("resource update IP op monitor interval=10s role=Promoted"),
        "Error: operation monitor with interval 10s already specified for IP:\nmonitor interval=10s timeout=20s (IP-monitor-interval-10s)\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource update IP op interval=5"),
        "Error: interval=5 does not appear to be a valid operation action\nexit 1\n"
    );
    assert_eq!(
        home.pcs("resource update IP op monitor id=B interval=7s"),
        "Error: id 'B' is already in use, please specify another one\nexit 1\n"
    );
    assert_eq!(home.pcs("resource update IP op monitor interval=7s OCF_CHECK_LEVEL=5"), "");
    assert_eq!(home.pcs("resource update IP op start timeout=9s"), "");
    let document = home.read("cib.xml");
    let place = |id: &str| document.find(&format!("id=\"{id}\"")).expect("it is there");
    assert!(place("IP-start-interval-0s") < place("IP-stop-interval-0s"), "{document}");
    assert!(document.contains("id=\"params-IP-monitor-interval-7s\""), "{document}");
}

#[test]
fn a_guest_node_is_not_made_by_a_meta_attribute_alone() {
    let home = home();
    let refused = "this command is not sufficient for creating a guest node, use 'pcs cluster node add-guest'";
    assert_eq!(
        home.pcs("resource update IP meta remote-node=g"),
        format!("Error: {refused}, use --force to override\n{END}")
    );
    let output = home.pcs("resource update IP meta remote-node=g --force");
    assert!(output.starts_with(&format!("Warning: {refused}\n")), "{output}");
    let output = home.pcs("resource update IP meta remote-node=");
    assert!(output.contains("not sufficient for removing a guest node"), "{output}");
    home.pcs("resource update IP meta remote-node= --force");
    // Removing `remote-node` gives the same message even if the resource is not a guest node.
    for line in ["resource update IP meta remote-node=", "resource meta IP remote-node="] {
        let output = home.pcs(line);
        assert!(output.contains("not sufficient for removing a guest node"), "{line}: {output}");
        assert!(output.ends_with("exit 1\n"), "{line}: {output}");
        let output = home.pcs(&format!("{line} --force"));
        assert!(output.starts_with("Warning: ") && !output.contains("exit"), "{line}: {output}");
    }
}

#[test]
fn an_option_the_agent_does_not_know_is_refused_when_it_is_taken_away_too() {
    let output = home().pcs("resource update IP bogus=");
    assert!(
        output.starts_with("Error: invalid resource option 'bogus', allowed options"),
        "{output}"
    );
}

#[test]
fn a_new_fencing_level_is_validated_before_the_duplicate_check() {
    let home = home();
    home.pcs("stonith level add 1 ser1 f --force");
    for (line, text) in [
        ("1 ser1 f a=b", "Error: Unknown option 'a'\nexit 1\n".to_owned()),
        ("10 ser9 IP c= id=x a=b", "Error: Unknown options 'a', 'c'\nexit 1\n".to_owned()),
        (
            "1 ser1 f id=IP --force",
            format!(
                "Error: 'IP' already exists\nWarning: Stonith resource(s) 'f' do not exist\n{END}"
            ),
        ),
        (
            "1 ser1 f --force",
            format!(
                "Warning: Stonith resource(s) 'f' do not exist\nError: Fencing level for 'ser1' at level '1' with device(s) 'f' already exists\n{END}"
            ),
        ),
    ] {
        assert_eq!(home.pcs(&format!("stonith level add {line}")), text, "{line}");
    }
}

#[test]
fn fencing_levels_are_named_by_target_or_device() {
    let home = home();
    let error = |line: &str| home.pcs(&format!("stonith level {line}"));
    assert_eq!(error("remove 1 target"), "Error: Missing value after 'target'\nexit 1\n");
    assert_eq!(
        error("clear target stonith"),
        "Error: Missing value after 'target' and 'stonith'\nexit 1\n"
    );
    assert_eq!(
        error("remove 1 target ser1 ser2 stonith"),
        "Error: At most one target can be specified\nexit 1\n"
    );
    assert_eq!(
        error("clear target ser1 stonith f"),
        "Error: Only one of 'target' and 'stonith' can be used\nexit 1\n"
    );
    assert_eq!(
        error("clear target ser1"),
        format!("Error: Fencing level for 'ser1' does not exist\n{END}")
    );
    assert_eq!(
        error("remove 1 target ser1 stonith f f"),
        format!(
            "Error: Fencing level for 'ser1' at level '1' with device(s) 'f', 'f' does not exist\n{END}"
        )
    );
    assert_eq!(error("clear"), "");
    assert_eq!(error("add 1 attrib%=x f"), "Error: missing key in '=x' option\nexit 1\n");
}

#[test]
fn a_tag_is_changed_only_if_the_whole_request_is_valid() {
    let home = home();
    home.assert_silent(&["tag create T IP"]);
    assert_eq!(
        home.pcs("tag update T add B B remove B --after IP"),
        format!(
            "Error: Ids cannot be added and removed at the same time: 'B'\nError: Ids to add must be unique, duplicate ids: 'B'\nError: Tag 'T' does not contain id: 'B'\n{END}"
        )
    );
    assert_eq!(
        home.pcs("tag update T add B remove IP --after IP"),
        format!("Error: Cannot remove id 'IP' next to which ids are being added\n{END}")
    );
    let constraint =
        "<constraints><rsc_location id=\"here\" rsc=\"T\" node=\"a\" score=\"1\"/></constraints>";
    home.write("cib.xml", &home.read("cib.xml").replace("<constraints/>", constraint));
    assert_eq!(
        home.pcs("tag delete T"),
        format!(
            "Error: Tag 'T' cannot be removed because it is referenced in constraint 'here'\n{END}"
        )
    );
}

#[test]
fn remote_and_guest_nodes_have_names_of_their_own() {
    let home = home();
    let output = home.pcs("cluster node add-remote 1r 10.0.0.7");
    assert!(
        output.contains("Error: invalid resource name '1r', '1' is not a valid first character"),
        "{output}"
    );
    home.pcs("cluster node add-guest g IP remote-addr=10.0.0.9");
    let output = home.pcs("cluster node add-guest g2 B remote-addr=10.0.0.9");
    assert!(
        output.contains("Error: Node address '10.0.0.9' is already used by existing nodes"),
        "{output}"
    );
    let output = home.pcs("resource create far ocf:pacemaker:remote server=10.0.0.9 --force");
    assert!(
        output.contains("Error: Node address '10.0.0.9' is already used by existing nodes"),
        "{output}"
    );
    let output = home.pcs("cluster node add-guest g B");
    assert!(output.contains("Error: Cannot set name of the guest node to 'g' because"), "{output}");
    assert!(home.pcs("cluster cib a=b").contains("Usage: pcs cluster cib"));
    assert!(!home.exists("a=b"), "no file was made");
    assert_eq!(home.pcs("resource status a=1 b=2"), "Error: Unknown options 'a', 'b'\nexit 1\n");
}

#[test]
fn agent_validation_always_runs_and_only_warns_by_default() {
    let home = TestDir::new();
    let warned = "Warning: Validating resource options using the resource agent itself is enabled by default and produces warnings. In a future version, this might be changed to errors. Specify --agent-validation to switch to the future behavior.
Warning: Validation result from agent:
  ocf-exit-reason:x is no address
";
    assert_eq!(home.pcs("resource create A ocf:test:Address ip=x"), warned);
    assert_eq!(
        home.pcs("resource create B ocf:test:Address ip=x --agent-validation --force"),
        "Warning: Value 'x' of option 'ip' is not unique across 'ocf:test:Address' resources. Following resources are configured with the same value of the instance attribute: 'A'
Warning: Validation result from agent:
  ocf-exit-reason:x is no address
"
    );
    // An update is not rejected for an error that existed before it.
    assert_eq!(
        home.pcs("resource update A nic=eth0 --agent-validation"),
        "Warning: The resource was misconfigured before the update, therefore agent self-validation will not be run for the updated configuration. Validation output of the original configuration:
  ocf-exit-reason:x is no address
"
    );
    home.assert_silent(&["resource create C ocf:test:Address ip=10.0.0.3"]);
    assert_eq!(home.pcs("resource update C ip=x --force").matches("is no address").count(), 1);
}

#[test]
fn an_agent_that_is_gone_takes_force_to_change_its_resource() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    home.set_cib(&home.document().replace("type=\"Address\"", "type=\"Gone\""));
    let output = home.pcs("resource update A ip=10.0.0.2");
    assert!(output.starts_with("Error: Agent 'ocf:test:Gone' is not installed"), "{output}");
    assert!(output.ends_with("use --force to override\nexit 1\n"), "{output}");
    assert!(home.pcs("resource update A ip=10.0.0.2 --force").starts_with("Warning: Agent"));
    assert!(home.document().contains("10.0.0.2"));
}

#[test]
fn meta_data_is_accepted_as_an_operation() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "resource op add A meta-data interval=0 timeout=5",
    ]);
    assert_eq!(
        home.pcs("resource op add A monitor interval=7 start-delay=1 interval-origin=2020-01-01"),
        "Error: Only one of resource operation options 'interval-origin' and 'start-delay' can be used\nexit 1\n"
    );
    assert!(home.document().contains("A-meta-data-interval-0"), "{}", home.document());
}
