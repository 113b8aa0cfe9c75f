//! Tests that deprecated command names still work and mention their replacements.

use crate::home::TestDir;

#[test]
fn old_spellings_do_what_they_did() {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1"]);
    for (line, first) in [
        ("property show", "Cluster Properties: cib-bootstrap-options"),
        ("resource show A", "Resource: A (class=ocf provider=test type=Address)"),
        ("constraint list", "Deprecation Warning: 'pcs constraint list' is now"),
        ("tag list", "Deprecation Warning: 'pcs tag list' is now"),
        ("acl show", "ACLs are disabled"),
        ("alert show", "Deprecation Warning: 'pcs alert show' is now"),
        ("cluster standby ser1", "Deprecation Warning: 'pcs cluster standby' is now"),
        (
            "resource defaults resource-stickiness=5",
            "Deprecation Warning: 'pcs resource defaults <name>=<value>' is now",
        ),
        ("resource master M A", "Deprecation Warning: 'pcs resource master"),
        ("resource ban M ser1 --master", "Deprecation Warning: '--master' is now '--promoted'"),
        ("resource clear M --master", "Deprecation Warning: '--master' is now '--promoted'"),
        (
            "constraint colocation add Master M with A --force",
            "Deprecation Warning: the role 'Master' is called 'Promoted' now",
        ),
    ] {
        let output = home.pcs(line);
        assert!(output.starts_with(first), "pcs {line}: {output}");
        assert!(output.contains("Deprecation Warning: "), "pcs {line}: {output}");
        assert!(!output.contains("exit "), "pcs {line}: {output}");
    }
    for (line, today) in [
        (
            "resource create D ocf:test:Address ip=10.0.0.2 op monitor interval=15s role=Master \
             op monitor interval=16s role=Slave promotable",
            "role=\"Promoted\"",
        ),
        ("resource op add A monitor interval=17 role=Slave", "role=\"Unpromoted\""),
        ("constraint location D-clone rule role=master score=7 rack~eq~1", "score=\"7\""),
        ("constraint colocation set D-clone M role=Master", "role=\"Promoted\""),
        (
            "resource bundle create X container podman image=i masters=1 network control-port=3",
            "promoted-max=\"1\"",
        ),
    ] {
        let output = home.pcs(line);
        assert!(output.contains("is called '"), "pcs {line}: {output}");
        assert!(!output.contains("exit "), "pcs {line}: {output}");
        assert!(home.document().contains(today), "pcs {line}: {}", home.document());
    }
    for old in ["Master", "Slave", "role=\"master\"", "masters"] {
        assert!(!home.document().contains(old), "{old}: {}", home.document());
    }
    assert!(home.pcs("resource status").contains("Clone Set: M [A] (promotable):"));
    let output = home.host("cluster certkey nothing.pem nothing.pem");
    assert!(output.starts_with("Deprecation Warning: 'pcs cluster certkey' is now"), "{output}");
    assert!(output.contains("nothing.pem"), "{output}");
}
