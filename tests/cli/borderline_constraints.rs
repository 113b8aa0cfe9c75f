//! Edge cases of constraints that were found by comparing with an installed pcs
//! (`tests/compare/pcs`).

use crate::borderline::{ERROR_TRAILER, assert_refused, home};

#[test]
fn constraint_errors_are_reported_in_validation_order() {
    assert_refused(
        &home(),
        &[
            // A misspelled action is parsed as a resource name.
            ("constraint order A then begin B", "Error: Resource 'begin' does not exist"),
            (
                "constraint order start B then promote B",
                "Error: Cannot create an order constraint for resources in the same group",
            ),
            ("constraint ticket add W id=w", "Error: invalid resource specification: ''"),
            ("constraint ticket add W A B C", "Error: invalid resource specification: 'A B C'"),
            ("constraint location add w A ser1 score=", "Error: value of 'score' option is empty"),
            (
                "constraint colocation set X Y",
                &format!("Error: 'X' does not exist\n{ERROR_TRAILER}"),
            ),
            (
                "constraint ticket set X Y setoptions ticket=a@b",
                &format!("Error: 'X' does not exist\nError: 'Y' does not exist\n{ERROR_TRAILER}"),
            ),
            (
                "constraint ticket set A setoptions kind=a",
                &format!(
                    "Error: required option 'ticket' is missing\nError: invalid option 'kind', allowed options are: 'id', 'loss-policy', 'ticket'\n{ERROR_TRAILER}"
                ),
            ),
            (
                "constraint location T rule defined~a",
                &format!("Error: 'T' is not a bundle / clone / group / resource\n{ERROR_TRAILER}"),
            ),
        ],
    );
}

#[test]
fn only_resources_stand_in_sets() {
    let home = home();
    let other = |id: &str| {
        format!("Error: '{id}' is not a bundle / clone / group / resource\n{ERROR_TRAILER}")
    };
    home.assert_silent(&["constraint ticket add W A id=w"]);
    assert_refused(
        &home,
        &[
            ("constraint order set T A --force", &other("T")),
            ("constraint colocation set T nothing", &other("T")),
            ("constraint ticket set A w setoptions ticket=W", &other("w")),
            ("constraint ticket add W w", &other("w")),
        ],
    );
}

#[test]
fn loss_policy_is_case_insensitive_and_a_named_score_takes_precedence() {
    let home = home();
    home.assert_silent(&["constraint ticket add W A loss-policy=Fence"]);
    assert!(home.document().contains("loss-policy=\"fence\""), "{}", home.document());
    home.pcs("constraint location add w A ser1 5 score=6");
    assert!(home.document().contains("node=\"ser1\" score=\"6\""), "{}", home.document());
}

/// Constraints as other tools and older versions write them.
const FOREIGN: &str = r#"<constraints>
<rsc_location id="n" rsc="A"><rule id="n-r" boolean-op="or" score="1" role="Slave"><expression id="n-e" attribute="a" operation="defined"/><rule id="n-n"><expression id="n-f" attribute="b" operation="defined"/></rule></rule></rsc_location>
<rsc_location id="c" rsc="C-clone" role="Promoted" node="ser1" score="9"/>
</constraints>"#;

#[test]
fn constraints_of_other_tools_are_shown_and_deleted_as_our_own() {
    let home = home();
    home.set_cib(&home.document().replace("<constraints/>", FOREIGN));
    let shown = home.pcs("constraint location");
    assert!(shown.contains("Rule: boolean-op=or role=Unpromoted score=1\n"), "{shown}");
    assert_eq!(
        home.pcs("constraint location config nodes ser1"),
        "Location Constraints:\n  Node: ser1\n    Preferred by:\n      resource 'C-clone' with score 9\n"
    );
    assert_eq!(home.pcs("constraint ref C"), "Resource: C\n  c\n");
    // A nested rule cannot be deleted on its own.
    assert_refused(
        &home,
        &[(
            "constraint delete n-n",
            "Error: Unable to find constraints or constraint rules: 'n-n'",
        )],
    );
}

#[test]
fn a_set_of_a_location_constraint_has_no_command() {
    let home = home();
    let set = "<constraints><rsc_location id=\"s\" node=\"ser1\" score=\"1\"><resource_set id=\"t\"><resource_ref id=\"A\"/></resource_set></rsc_location></constraints>";
    home.set_cib(&home.document().replace("<constraints/>", set));
    let output = home.pcs("constraint config --output-format=cmd");
    assert!(
        output.contains("Warning: Location set constraint with id 's' configured but it's not supported by this command. Command for creating the constraint is omitted.\n"),
        "{output}"
    );
}
