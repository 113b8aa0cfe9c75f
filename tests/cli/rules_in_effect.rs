//! Tests rules that have expired or are not yet in effect.

use crate::home::TestDir;

/// A CIB with two resources, and constraints and defaults that are expired, in effect, or not yet
/// in effect.
const DOCUMENT: &str = r#"<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9">
<configuration><crm_config/><nodes/><resources>
<primitive id="A" class="ocf" provider="test" type="Address"/>
<primitive id="B" class="ocf" provider="test" type="Address"/>
</resources><constraints>
<rsc_location id="over" rsc="A"><rule id="r1" score="5"><date_expression id="e1" operation="lt" end="2020-01-01"/></rule></rsc_location>
<rsc_location id="now" rsc="A"><rule id="r2" score="5"><date_expression id="e2" operation="gt" start="2020-01-01 12:00"/></rule></rsc_location>
<rsc_location id="coming" rsc="A"><rule id="r3" score="5"><date_expression id="e3" operation="gt" start="2090-01-01"/></rule></rsc_location>
<rsc_location id="both" rsc="A"><rule id="r4" score="5"><date_expression id="e4" operation="lt" end="2020-01-01"/></rule>
<rule id="r5" score="5"><date_expression id="e5" operation="gt" start="2020-01-01"/></rule></rsc_location>
<rsc_colocation id="with" rsc="A" with-rsc="B" score="5"><lifetime><rule id="r6"><date_expression id="e6" operation="lt" end="2020-01-01"/></rule></lifetime></rsc_colocation>
</constraints><rsc_defaults>
<meta_attributes id="d1"><rule id="d1r"><date_expression id="d1e" operation="lt" end="2020-01-01"/></rule><nvpair id="d1p" name="priority" value="1"/></meta_attributes>
<meta_attributes id="d2"><rule id="d2r"><date_expression id="d2e" operation="gt" start="2090-01-01"/></rule><nvpair id="d2p" name="priority" value="1"/></meta_attributes>
</rsc_defaults></configuration><status/></cib>"#;

fn home() -> TestDir {
    let home = TestDir::new();
    home.set_cib(DOCUMENT);
    home
}

#[test]
fn expired_constraints_are_shown_on_request() {
    let home = home();
    let usual = "Location Constraints:
  resource 'A'
    Rules:
      Rule: score=5
        Expression: date gt 2020-01-01T12:00
  resource 'A'
    Rules:
      Rule (not yet in effect): score=5
        Expression: date gt 2090-01-01
  resource 'A'
    Rules:
      Rule (expired): score=5
        Expression: date lt 2020-01-01
      Rule: score=5
        Expression: date gt 2020-01-01
Colocation Constraints:
  resource 'A' with resource 'B'
    score=5
    Lifetime:
      Rule (expired):
        Expression: date lt 2020-01-01
";
    assert_eq!(home.pcs("constraint"), usual);
    let with_over = "Location Constraints:
  resource 'A'
    Rules:
      Rule (expired): score=5
        Expression: date lt 2020-01-01
";
    assert_eq!(home.pcs("constraint --all"), usual.replace("Location Constraints:\n", with_over));
    let json = home.pcs("constraint config --output-format=json");
    let count = |effect: &str| json.matches(&format!("\"in_effect\": \"{effect}\"")).count();
    assert_eq!((count("IN_EFFECT"), count("EXPIRED"), count("NOT_YET_IN_EFFECT")), (2, 2, 1));
}

#[test]
fn unsupported_constraints_are_omitted_from_commands_with_a_warning() {
    assert_eq!(
        home().pcs("constraint config --output-format=cmd"),
        "pcs -- constraint location resource%A rule \\
  id=r2 constraint-id=now score=5 \\
  'date gt 2020-01-01T12:00';
pcs -- constraint location resource%A rule \\
  id=r3 constraint-id=coming score=5 \\
  'date gt 2090-01-01';
pcs -- constraint location resource%A rule \\
  id=r4 constraint-id=both score=5 \\
  'date lt 2020-01-01';
pcs -- constraint location resource%A rule \\
  id=r5 score=5 \\
  'date gt 2020-01-01'
Warning: Constraint 'both' contains more than one rule, which is no longer supported. Instead, each rule will be put in a separate constraint.
Warning: Lifetime configuration detected in constraint 'with' but not supported by this command. Command for creating the constraint is omitted.
"
    );
}

#[test]
fn expired_defaults_are_shown_on_request() {
    let home = home();
    let over = "Meta Attrs (expired): d1
  priority=1
  Rule (expired):
    Expression: date lt 2020-01-01
";
    let coming = "Meta Attrs (not yet in effect): d2
  priority=1
  Rule (not yet in effect):
    Expression: date gt 2090-01-01
";
    assert_eq!(home.pcs("resource defaults"), coming);
    let all = format!("{over}{coming}");
    assert_eq!(home.pcs("resource defaults --all"), all);
    assert_eq!(
        home.pcs("resource defaults --no-expire-check"),
        all.replace(" (expired)", "").replace(" (not yet in effect)", "")
    );
    assert_eq!(
        home.pcs("resource defaults --all --no-expire-check"),
        "Error: Only one of '--all', '--no-expire-check' can be used\nexit 1\n"
    );
}
