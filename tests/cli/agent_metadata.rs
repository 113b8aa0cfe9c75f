//! Tests how `pcs` fetches and interprets agent metadata, using a mock of Pacemaker's
//! `crm_resource`.

use crate::borderline::ERROR_TRAILER;
use crate::home::TestDir;

/// A mock `crm_resource` that knows one agent, logs its arguments, and rejects one parameter.
const MOCK_CRM_RESOURCE: &str = r#"#!/bin/sh
echo "$*" >> asked
case $1 in
--show-metadata) cat <<'XML' ;;
<resource-agent name="Pair"><version>1.0</version><parameters>
<parameter name="host" unique-group="place"><content type="string"/></parameter>
<parameter name="port" unique-group="place"><content type="string"/></parameter></parameters><actions>
<action name="start" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s" role="Master"/>
<action name="monitor" timeout="20s" interval="10s" role="Slave" start-delay="1s"/></actions></resource-agent>
XML
--validate) case "$*" in *host=bad*) cat <<'XML'; exit 6 ;; *) echo "<pacemaker-result/>" ;; esac
<pacemaker-result><resource-agent-action><command code="6"><output source="stdout">unread</output>
<output source="stderr">
first
 second
</output></command></resource-agent-action></pacemaker-result>
XML
esac
"#;

struct Asked(TestDir);

impl Asked {
    fn new() -> Self {
        use std::os::unix::fs::PermissionsExt as _;
        let home = TestDir::new();
        home.write("crm_resource", MOCK_CRM_RESOURCE);
        let mode = std::fs::Permissions::from_mode(0o755);
        std::fs::set_permissions(home.path("crm_resource"), mode).expect("a mode");
        Self(home)
    }

    fn pcs(&self, line: &str) -> String {
        self.bare(&format!("-f cib.xml {line}"))
    }

    fn bare(&self, line: &str) -> String {
        let program = self.0.path("crm_resource");
        let program = program.to_str().expect("a path");
        let variables = [("PCS.SETTINGS.crm_resource_exec", program)];
        self.0.tool(&format!("pcs {line}"), &variables)
    }
}

#[test]
fn agent_validation_calls_crm_resource_with_the_pacemaker_arguments() {
    let home = Asked::new();
    let output = home.pcs("resource create A ocf:test:Pair port=1 host=bad --agent-validation");
    let objection =
        "Error: Validation result from agent (use --force to override):\n  first\n  second\n";
    assert!(output.ends_with(&format!("{objection}{ERROR_TRAILER}\nexit 1\n")), "{output}");
    assert!(home.0.read("asked").ends_with(
        "--validate --output-as xml --class ocf --agent Pair --provider test --option host=bad --option port=1\n"
    ));
}

#[test]
fn parameters_of_a_unique_group_must_differ_in_at_least_one_value() {
    let home = Asked::new();
    for line in ["create A ocf:test:Pair host=a port=1", "create B ocf:test:Pair host=a port=2"] {
        home.pcs(&format!("resource {line}"));
    }
    let text = "Error: Value 'a', '1' of options 'host', 'port' (group 'place') is not unique across \
                'ocf:test:Pair' resources. Following resources are configured with the same values of the \
                instance attributes: 'A', use --force to override";
    let create = home.pcs("resource create C ocf:test:Pair port=1 host=a");
    assert!(create.ends_with(&format!("{text}\n{ERROR_TRAILER}\nexit 1\n")), "{create}");
    assert_eq!(home.pcs("resource update B port=1"), format!("{text}\nexit 1\n"));
    assert_eq!(home.pcs("resource update B port=3"), "");
}

#[test]
fn default_operations_get_current_role_names_and_unique_intervals() {
    let home = Asked::new();
    let warning = "Warning: changing a monitor operation interval from 10s to 11 to make the operation unique\n";
    assert_eq!(home.pcs("resource create A ocf:test:Pair"), warning);
    let document = home.0.document();
    assert!(document.contains("role=\"Promoted\"") && document.contains("role=\"Unpromoted\""));
    let described = home.bare("resource describe ocf:test:Pair");
    let operations = "Default operations:\n  start:\n    interval=0s timeout=20s\n  monitor:\n    \
                      interval=10s timeout=20s role=Promoted\n  monitor:\n    \
                      interval=11 start-delay=1s timeout=20s role=Unpromoted\n";
    assert!(described.ends_with(&format!("{operations}{warning}")), "{described}");
}

#[test]
fn an_unknown_operation_is_reported_with_the_supported_ones() {
    let home = Asked::new();
    let output = home.pcs("resource create A ocf:test:Pair op stop interval=3");
    let known = "use 'monitor', 'monitor', 'start', use --force to override";
    assert!(output.contains(known), "{output}");
    for name in ["nagios:x", "bad:x"] {
        let output = home.pcs(&format!("resource create A {name} --force"));
        let start = format!("Error: Invalid resource agent name '{name}'.");
        assert!(output.starts_with(&start), "{output}");
    }
}
