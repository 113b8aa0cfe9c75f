//! Tests that the output for resources in groups, clones and tags matches pcs
//! (`tests/compare/pcs`).

use crate::borderline::{ERROR_TRAILER, addresses, assert_refused};
use crate::home::TestDir;

fn home() -> TestDir {
    let home = addresses(&["A", "B", "C", "F"]);
    home.assert_silent(&["resource group add G C", "resource group add H F"]);
    home.pcs("resource clone H meta interleave=true");
    home
}

#[test]
fn a_tag_is_checked_by_the_kind_of_its_resources() {
    let home = home();
    let device = "<primitive id=\"S\" class=\"stonith\" type=\"fence_x\"/></resources>";
    home.set_cib(&home.document().replace("</resources>", device));
    home.assert_silent(&["tag create T A S", "tag create U A"]);
    assert_refused(
        &home,
        &[
            (
                "resource disable T",
                "Error: This command does not accept stonith resources. Please use 'pcs stonith disable' instead.",
            ),
            (
                "stonith enable T",
                "Error: This command does not accept resources. Please use 'pcs resource enable' instead.",
            ),
            ("resource manage T", "Error: This command does not accept stonith resources."),
            (
                "stonith meta U a=b",
                "Error: This command does not accept resources. Please use 'pcs resource meta' instead.",
            ),
        ],
    );
    home.assert_silent(&["resource disable U"]);
}

#[test]
fn a_non_resource_id_is_distinguished_from_a_missing_id() {
    let home = home();
    home.assert_silent(&["tag create T A"]);
    home.pcs("constraint location A prefers ser1");
    for (line, text) in [
        (
            "resource enable location-A-ser1-INFINITY",
            "is not a bundle / clone / group / resource / tag",
        ),
        ("resource ban T ser1", "is not a bundle / clone / group / resource"),
        ("resource group add G T", "is not a resource"),
    ] {
        let id = line
            .split(' ')
            .find(|word| word.len() == 1 && *word != "G")
            .unwrap_or("location-A-ser1-INFINITY");
        assert_refused(&home, &[(line, &format!("Error: '{id}' {text}\n{ERROR_TRAILER}"))]);
    }
}

#[test]
fn a_group_error_is_reported_once() {
    assert_refused(
        &home(),
        &[
            ("resource group add A B B", &format!("Error: 'A' is not a group\n{ERROR_TRAILER}")),
            (
                "resource group add G H-clone --before C",
                &format!(
                    "Error: 'H-clone' is a clone resource, clone resources cannot be put into a group\n{ERROR_TRAILER}"
                ),
            ),
        ],
    );
}

#[test]
fn remote_node_meta_on_a_group_is_refused_without_force() {
    let text = "Error: this command is not sufficient for creating a guest node, use 'pcs cluster node add-guest', \
                use --force to override\nError: Errors have occurred, therefore pcs is unable to continue";
    assert_refused(&home(), &[("resource meta G remote-node=x", text)]);
}

#[test]
fn the_only_member_of_a_group_is_shown_once() {
    let home = home();
    assert_eq!(
        home.pcs("resource relations H"),
        "H\n|- inner resource(s)\n|  `- F\n`- outer resource\n   `- H-clone\n"
    );
}

#[test]
fn ungroup_puts_the_only_member_after_the_clone_attributes() {
    let home = home();
    home.assert_silent(&["resource ungroup H"]);
    let document = home.document();
    assert!(document.find("H-clone-meta_attributes") < document.find("<primitive id=\"F\""));
}

#[test]
fn an_update_leaves_a_list_of_operations() {
    let home = TestDir::new();
    let resource = "<resources><primitive id=\"A\" class=\"ocf\" provider=\"test\" type=\"Address\"/></resources>";
    home.set_cib(&home.document().replace("<resources/>", resource));
    home.assert_silent(&["resource update A ip=10.0.0.9"]);
    assert!(home.document().contains("<operations/>"), "{}", home.document());
}

#[test]
fn relocate_on_a_file_prints_its_constraints_without_changing_the_file() {
    let home = TestDir::new();
    home.set_cib(include_str!("searched/state.xml"));
    home.pcs("node unstandby ser2");
    home.pcs("constraint location ClusterIP prefers ser2");
    let before = home.read("cib.xml");
    assert_eq!(
        home.pcs("resource relocate dry-run"),
        "Creating location constraint: ClusterIP prefers ser2=INFINITY\n\nWaiting for resources to move...\n\n\
         Removing constraint pcs-relocate-ClusterIP\n"
    );
    assert_eq!(home.read("cib.xml"), before);
}

#[test]
fn missing_arguments_show_usage_before_options_are_validated() {
    let home = home();
    for (line, usage) in [
        ("resource update --full", "\nUsage: pcs resource update..."),
        ("resource op add --wait", "\nUsage: pcs resource op add..."),
    ] {
        let output = home.pcs(line);
        assert!(output.starts_with(usage), "{line}: {output}");
    }
}

#[test]
fn deprecation_warnings_follow_the_pcs_order_and_precede_errors() {
    let output = home().pcs(
        "resource create D ocf:test:Address ip clone notify=true op monitor interval=5 meta a=b",
    );
    let found =
        ["Configuring clone", "Specifying 'op'", "Specifying 'meta'", "missing value of 'ip'"]
            .map(|text| output.find(text));
    assert!(found.is_sorted() && found.iter().all(Option::is_some), "{output}");
}

#[test]
fn operation_errors_are_reported_in_the_pcs_order() {
    let line = "resource create D ocf:test:Address ip=10.0.0.9 op monitor timeout=x interval=y id=1b on-fail=q \
                role=r start-delay=1 interval-origin=2 enabled=maybe record-pending=maybe start bogus=1 stop interval=y \
                stop interval=y";
    let output = home().pcs(line);
    let beginnings = [
        "Error: 'r' is not a valid role",
        "Error: 'q' is not a valid on-fail",
        "Error: 'maybe' is not a valid record-pending",
        "Error: 'maybe' is not a valid enabled",
        "Error: Only one of resource operation options 'interval-origin' and 'start-delay'",
        "Error: invalid operation id '1b'",
        "Error: 'y' is not a valid interval",
        "Error: 'x' is not a valid timeout",
        "Error: invalid resource operation option 'bogus'",
        "Error: 'y' is not a valid interval",
        "Error: 'y' is not a valid interval",
        "Error: multiple specification of the same operation with the same interval:",
        "stop with intervals y, y",
        "Error: Errors have occurred",
        "exit 1",
    ];
    let lines: Vec<&str> = output.lines().collect();
    assert_eq!(lines.len(), beginnings.len(), "{output}");
    for (line, beginning) in lines.iter().zip(beginnings) {
        assert!(line.starts_with(beginning), "{line}: {output}");
    }
}

#[test]
fn removing_a_non_numeric_level_reports_that_it_does_not_exist() {
    assert_refused(
        &home(),
        &[
            (
                "stonith level remove x",
                &format!("Error: Fencing level at level 'x' does not exist\n{ERROR_TRAILER}"),
            ),
            (
                "stonith level add x ser1 Z id=1b --force",
                &format!(
                    "Error: invalid fencing level id '1b', '1' is not a valid first character for a fencing level id\nError: 'x' is not a valid level value, use 1..9\nWarning: Stonith resource(s) 'Z' do not exist\n{ERROR_TRAILER}"
                ),
            ),
        ],
    );
}

#[test]
fn an_agent_that_is_not_there_can_be_cloned_by_force_only() {
    let home = home();
    home.pcs("resource create D ocf:test:Missing --force");
    let output = home.pcs("resource clone D");
    assert!(
        output.starts_with("Error: Agent 'ocf:test:Missing' is not installed")
            && output.ends_with("use --force to override\nexit 1\n"),
        "{output}"
    );
    let output = home.pcs("resource clone D --force");
    assert!(output.starts_with("Warning: Agent 'ocf:test:Missing' is not installed"), "{output}");
    assert!(home.document().contains("<clone id=\"D-clone\">"));
}

#[test]
fn a_level_is_for_a_node_whose_name_follows_a_percent_sign_and_needs_a_device() {
    let home = home();
    let device = "<primitive id=\"S\" class=\"stonith\" type=\"fence_x\"/></resources>";
    home.set_cib(&home.document().replace("</resources>", device));
    home.assert_silent(&["stonith level add 1 %ser1 S"]);
    assert!(home.document().contains("target=\"ser1\""), "{}", home.document());
    assert_refused(
        &home,
        &[
            (
                "stonith level add 2 ser1 id=x",
                "Error: required option 'stonith devices' is missing\nError: Errors have occurred, therefore pcs is unable to continue",
            ),
            (
                "stonith level add 2 ser1 id=x id=y",
                "Error: duplicate option 'id' with different values 'x' and 'y'",
            ),
        ],
    );
}

#[test]
fn relocate_reports_each_missing_resource() {
    assert_refused(
        &home(),
        &[(
            "resource relocate dry-run X Y --hints=never",
            "Error: unable to find a resource/clone/group: X\nError: unable to find a resource/clone/group: Y",
        )],
    );
}

#[test]
fn a_member_that_is_asked_for_is_shown_beside_its_group() {
    let home = home();
    let heads = |line: &str| -> Vec<String> {
        let output = home.pcs(line);
        let named = ["Resource: ", "Group: "];
        let heads = output.lines().filter(|line| named.iter().any(|name| line.contains(name)));
        heads.map(|line| line.split(" (").next().unwrap_or_default().to_owned()).collect()
    };
    assert_eq!(heads("resource config G C"), ["Resource: C", "Group: G", "  Resource: C"]);
    assert_eq!(heads("resource config G"), ["Group: G", "  Resource: C"]);
}

#[test]
fn each_missing_resource_gets_a_warning() {
    assert_eq!(
        home().pcs("resource config Y X"),
        "Warning: Unable to find resource 'X'\nWarning: Unable to find resource 'Y'\nError: No resource found\nexit 1\n"
    );
}

#[test]
fn all_errors_in_a_failcount_interval_are_reported() {
    assert_refused(
        &home(),
        &[(
            "resource failcount show A interval=x",
            "Error: If option 'interval' is specified, option 'operation' must be specified as well\nError: 'x' is not a valid interval value, use time interval (e.g. 1, 2s, 3m, 4h, ...)",
        )],
    );
}

#[test]
fn a_missing_agent_is_reported_before_an_unsupported_wait() {
    let home = home();
    for line in ["resource create N ocf:test:nothing --wait", "stonith create N nothing=1 --wait"] {
        let output = home.pcs(line);
        assert!(output.contains("is not installed or does not provide valid metadata"), "{output}");
        assert!(!output.contains("together with"), "{output}");
    }
}

#[test]
fn a_wrong_resource_kind_is_reported_before_missing_arguments() {
    assert_refused(
        &home(),
        &[(
            "stonith op add A",
            "Error: This command does not accept resources. Please use 'pcs resource op add' instead.",
        )],
    );
}

#[test]
fn each_invalid_id_character_is_reported() {
    let output = |first: &str, place: &str| {
        format!(
            "Error: invalid device id '1,F', '{first}' is not a valid {place}character for a device id\n"
        )
    };
    let answer = home().pcs("stonith level add 1 ser1 1,F");
    assert_eq!(
        answer,
        format!("{}{}{ERROR_TRAILER}\nexit 1\n", output("1", "first "), output(",", ""))
    );
    let line = "resource bundle create B container docker image=x port-map id=B port=80";
    assert_eq!(
        TestDir::new().pcs(line),
        format!("Error: 'B' already exists\n{ERROR_TRAILER}\nexit 1\n")
    );
}

#[test]
fn a_removed_option_gets_a_hint_to_the_manual() {
    let hint =
        "Hint: Syntax has changed from previous version. See 'man pcs' -> Changes in pcs-0.12.\n";
    for (line, option) in [
        ("stonith create S fence_x --future", "--future"),
        ("stonith disable S --safe", "--safe"),
        ("stonith disable S --full", "--full"),
    ] {
        assert_eq!(
            home().pcs(line),
            format!(
                "Error: Specified option '{option}' is not supported in this command\n{hint}exit 1\n"
            )
        );
    }
}

#[test]
fn options_with_blanks_are_quoted_as_a_whole_in_commands() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1 nic=a~b op monitor interval=5s",
    ]);
    let commands = home.pcs("resource config A --output-format=cmd");
    assert!(commands.contains("  ip=10.0.0.1 'nic=a b' \\\n"), "{commands}");
    home.pcs("resource defaults update a=b~c");
    let commands = home.pcs("resource defaults config --output-format=cmd");
    assert!(commands.ends_with("  meta 'a=b c'\n"), "{commands}");
}

#[test]
fn a_resource_without_utilization_is_not_listed_with_it() {
    let home = home();
    home.pcs("resource utilization A cpu=1");
    home.pcs("resource utilization A cpu=");
    let output = home.pcs("resource utilization");
    assert!(output.starts_with("Resource Utilization:\nWarning: "), "{output}");
}

#[test]
fn an_operation_of_a_new_resource_has_no_check_level_without_a_value() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=1 op monitor interval=5 OCF_CHECK_LEVEL=",
    ]);
    assert!(!home.document().contains("OCF_CHECK_LEVEL"), "{}", home.document());
}
