//! Tests `pcs constraint`.

use crate::home::TestDir;

fn two() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "resource create B ocf:test:Address ip=10.0.0.2",
    ]);
    home
}

#[test]
fn every_kind_is_shown_in_words() {
    let home = two();
    home.pcs("constraint location A prefers ser1=50");
    home.pcs("constraint order A then B");
    home.assert_silent(&["constraint colocation add B with A score=100"]);
    assert_eq!(home.pcs("constraint ticket add T A loss-policy=stop"), "");
    assert_eq!(home.pcs("constraint location B rule score=7 #uname~eq~ser2"), "");
    assert_eq!(
        home.pcs("constraint --full"),
        "Location Constraints:
  resource 'A' prefers node 'ser1' with score 50 (id: location-A-ser1-50)
  resource 'B' (id: location-B)
    Rules:
      Rule: boolean-op=and score=7 (id: location-B-rule)
        Expression: #uname eq ser2 (id: location-B-rule-expr)
Colocation Constraints:
  resource 'B' with resource 'A' (id: colocation-B-A-100)
    score=100
Order Constraints:
  start resource 'A' then start resource 'B' (id: order-A-B-mandatory)
Ticket Constraints:
  resource 'A' depends on ticket 'T' (id: ticket-T-A)
    loss-policy=stop
"
    );
}

#[test]
fn creating_an_order_prints_a_summary() {
    let home = two();
    assert_eq!(
        home.pcs("constraint order stop A then start B kind=Serialize"),
        "Adding A B (kind: Serialize) (Options: first-action=stop then-action=start)\n"
    );
    assert_eq!(
        home.pcs("constraint order stop A then start B"),
        "Error: duplicate constraint already exists, use --force to override
  stop A then start B (kind:Serialize) (id:order-A-B-Serialize)
exit 1
"
    );
}

#[test]
fn a_rule_parse_error_shows_its_position() {
    let home = two();
    assert_eq!(
        home.pcs("constraint location A rule rack~eq"),
        "Error: 'rack eq' is not a valid rule expression, parse error near or after line 1 column 8
  rack eq
  -------^
Error: Errors have occurred, therefore pcs is unable to continue
exit 1
"
    );
}

#[test]
fn a_change_that_violates_the_schema_is_not_written() {
    let home = two();
    let before = home.document();
    assert_eq!(
        home.pcs("constraint colocation add A with B bogus=1"),
        "Error: Unable to update cib
<rsc_colocation id=\"colocation-A-B-INFINITY\"> has an unknown attribute `bogus`; attributes here are id, rsc, with-rsc, score, node-attribute, rsc-role, with-rsc-role, influence
Call failed: Update does not conform to the configured schema

exit 1
"
    );
    assert_eq!(home.document(), before);
}

#[test]
fn a_rule_that_is_there_already_must_be_forced() {
    let home = two();
    home.assert_silent(&["constraint location %A rule #uname~eq~ser1~and~rack~eq~7"]);
    let twin = "Duplicate constraints:
  resource 'A' (id: location-A)
    Rules:
      Rule: boolean-op=and score=INFINITY (id: location-A-rule)
        Expression: #uname eq ser1 (id: location-A-rule-expr)
        Expression: rack eq 7 (id: location-A-rule-expr-1)
";
    let again = "constraint location A rule score=5 rack~eq~string~7~and~#uname~eq~ser1";
    assert_eq!(
        home.pcs(again),
        format!(
            "{twin}Error: Duplicate constraint already exists, use --force to override\nError: Errors have occurred, therefore pcs is unable to continue\nexit 1\n"
        )
    );
    assert_eq!(
        home.pcs(&format!("{again} --force")),
        format!("{twin}Warning: Duplicate constraint already exists\n")
    );
    home.assert_silent(&["constraint location B rule rack~eq~7~and~#uname~eq~ser1"]);
}

#[test]
fn a_location_rule_refuses_op_and_resource_expressions() {
    let refused = |keyword: &str| {
        format!(
            "Error: Keyword '{keyword}' cannot be used in a rule in this command\nError: Errors have occurred, therefore pcs is unable to continue\nexit 1\n"
        )
    };
    assert_eq!(two().pcs("constraint location A rule op~monitor"), refused("op"));
    assert_eq!(two().pcs("constraint location A rule resource~::Address"), refused("resource"));
}
