//! Tests CIBs that use an older schema.

use crate::home::TestDir;

const CLUSTER_UPGRADED: &str = "Cluster CIB has been upgraded to latest version\n";

const UPGRADED: &str = "CIB has been upgraded to the latest schema version.\n";

fn home(schema: &str) -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    home.assert_silent(&["resource create B ocf:test:Address ip=10.0.0.2"]);
    home.set_cib(&home.document().replace("pacemaker-3.9", schema));
    home
}

#[test]
fn an_older_schema_has_the_old_names_of_roles() {
    let home = home("pacemaker-3.1");
    home.assert_silent(&["constraint colocation add Promoted A with B"]);
    home.assert_silent(&["constraint ticket add T Promoted A"]);
    home.assert_silent(&[
        "resource create C ocf:test:Address ip=10.0.0.3 op monitor interval=9 role=Unpromoted",
    ]);
    let document = home.document();
    for part in [
        "validate-with=\"pacemaker-3.1\"",
        "rsc-role=\"Master\"",
        "\"ticket-T-A-Master\"",
        "role=\"Slave\"",
    ] {
        assert!(document.contains(part), "no {part} in {document}");
    }
    let shown = home.pcs("constraint");
    assert!(shown.contains("Promoted resource 'A' depends on ticket 'T'"), "{shown}");
}

#[test]
fn a_command_raises_the_schema_when_it_needs_a_newer_one() {
    for (schema, command) in [
        ("pacemaker-3.8", "constraint location A rule #uname~eq~n1"),
        ("pacemaker-3.5", "constraint colocation add A with B influence=false"),
        (
            "pacemaker-3.3",
            "resource create C ocf:test:Address ip=10.0.0.3 op monitor on-fail=demote",
        ),
        ("pacemaker-3.1", "resource bundle create D container podman image=i"),
        ("pacemaker-3.1", "constraint location A rule a~gt~integer~5"),
        ("pacemaker-3.3", "resource op add A monitor interval=7s on-fail=demote --force"),
        ("pacemaker-3.3", "resource update A op monitor interval=10s on-fail=demote"),
    ] {
        let home = home(schema);
        // Commands that set a colocation's `influence` or change an operation report the schema
        // upgrade with a different message.
        let is_other = ["influence", "op add", "update"].iter().any(|word| command.contains(word));
        let expected = if is_other { CLUSTER_UPGRADED } else { UPGRADED };
        assert_eq!(home.pcs(command), expected, "{command}");
        assert!(home.document().contains("validate-with=\"pacemaker-3.9\""), "{command}");
    }
    let old = home("pacemaker-3.3");
    let output = old.pcs("resource defaults set create meta a=b rule resource~ocf:test:Address");
    assert!(output.contains(UPGRADED), "{output}");
    assert!(old.document().contains("validate-with=\"pacemaker-3.9\""), "{}", old.document());
    let home = home("pacemaker-3.4");
    home.assert_silent(&[
        "resource create C ocf:test:Address ip=10.0.0.3 op monitor on-fail=demote",
    ]);
    assert!(home.document().contains("validate-with=\"pacemaker-3.4\""), "{}", home.document());
}
