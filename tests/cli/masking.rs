//! Tests that plans, checkpoints and reports mask secrets, and that output meant to be applied
//! again does not.

use super::home::TestDir;

const AGENT: &str = r#"#!/bin/sh
echo '<resource-agent name="Address"><parameters><parameter name="pin" private="1"/><parameter name="url"/>
<parameter name="password"/></parameters><actions/></resource-agent>'
"#;

/// Returns a test directory with two checkpoints, between which three secrets changed.
fn home() -> TestDir {
    let home = TestDir::new();
    home.write("ocf/resource.d/test/Address", AGENT);
    home.assert_silent(&[
        "resource create A ocf:test:Address pin=hush1 password=hush2 url=db://u:hush3@db",
    ]);
    home.write("var/lib/pacemaker/cib/cib-1.raw", &home.document());
    home.assert_silent(&["resource update A pin=hush4 password=hush5 url=db://u:hush6@db"]);
    home.write("var/lib/pacemaker/cib/cib-2.raw", &home.document());
    home
}

#[test]
fn a_plan_masks_by_name_metadata_and_shape() {
    let home = home();
    // The JSON output masks each secret twice, in the fields `value` and `values`.
    for (format, count) in [("text", 3), ("json", 6)] {
        let line = "resource update A pin=hush7 password=hush8 url=db://u:hush9@db --plan";
        let plan = home.pcs(&format!("{line} --output-format={format}"));
        assert_eq!(
            (plan.matches("******").count(), plan.contains("hush")),
            (count, false),
            "{plan}"
        );
    }
}

#[test]
fn checkpoints_show_secrets_only_on_request() {
    let home = home();
    for command in ["--full", "view 1", "diff 1 2"] {
        let shown = home.host(&format!("config checkpoint {command}"));
        assert!(shown.contains("pin=******") && !shown.contains("hush"), "{shown}");
    }
    assert!(home.host("config checkpoint diff 1 2").contains("+       pin=******(changed)\n"));
    assert!(home.host("config checkpoint view 1 --show-secrets").contains("pin=hush1"));
    assert!(home.host("config checkpoint diff 1 2 --show-secrets").contains("pin=hush4"));
}

#[test]
fn the_configuration_keeps_its_real_values() {
    let home = home();
    for command in
        ["resource config", "resource config --output-format=cmd", "cluster cib", "export"]
    {
        assert!(home.pcs(command).contains("hush4"), "{command}");
    }
}

#[test]
fn a_report_masks_former_secrets_in_the_log_of_an_older_version() {
    let home = home();
    home.write("etc/corosync/corosync.conf", "totem {\n  key: hush0\n}\n");
    home.write("var/lib/pacemaker/cib/cib.xml", &home.document());
    home.write(
        "var/log/pacemaker/pacemaker.log",
        "2026-01-02T00:00:00Z A: pin=hush4 (was hush1)\n",
    );
    home.tool("crm_report -S -d --from 2026-01-01 --to 2026-01-03 out", &[]);
    for name in ["cib.xml", "config.txt", "corosync.conf", "pacemaker.log"] {
        let text = home.read(&format!("out/{name}"));
        assert!(text.contains("******") && !text.contains("hush"), "{name}: {text}");
    }
}
