//! Tests that individual outputs on which scripts rely match pcs.

use crate::home::TestDir;

#[test]
fn the_status_warns_of_devices_that_leave_a_node_on() {
    let home = TestDir::new();
    let device = |id: &str, name: &str, value: &str| {
        format!(
            "<primitive id=\"{id}\" class=\"stonith\" type=\"fence_x\"><instance_attributes id=\"{id}-i\">\
             <nvpair id=\"{id}-n\" name=\"{name}\" value=\"{value}\"/></instance_attributes></primitive>"
        )
    };
    let resources = format!(
        "<resources>{}{}</resources>",
        device("F1", "action", "reboot"),
        device("F2", "method", "cycle")
    );
    home.write("cib.xml", &home.document().replace("<resources/>", &resources));
    let output = home.pcs("status");
    for warning in [
        "Following stonith devices have the 'action' option set, it is recommended to set 'pcmk_off_action', 'pcmk_reboot_action' instead: 'F1'",
        "Following stonith devices have the 'method' option set to 'cycle' which is potentially dangerous, please consider using 'onoff': 'F2'",
    ] {
        assert!(output.contains(warning), "{output}");
    }
}

#[test]
fn a_cluster_name_has_a_limit_and_a_description() {
    let home = TestDir::new();
    let setup = |length: usize| {
        let name = "n".repeat(length);
        home.pcs_without_file(&format!(
            "cluster setup {name} a addr=10.0.0.1 --corosync_conf c.conf --force"
        ))
    };
    assert!(setup(257).contains("is not a valid cluster name value"), "{}", setup(257));
    assert!(!home.exists("c.conf"));
    setup(256);
    assert!(home.exists("c.conf"));
    let described = home.pcs_without_file("property describe cluster-name");
    assert!(described.starts_with("cluster-name\n  Description: The name"), "{described}");
    let definitions = home.pcs_without_file("property get_cluster_properties_definition");
    let definitions: serde_json::Value = serde_json::from_str(&definitions).expect("JSON");
    assert_eq!(definitions["no-quorum-policy"]["type"], "select");
}

#[test]
fn a_configuration_in_a_file_is_shown_with_the_nodes_of_this_host() {
    let home = TestDir::new();
    home.pcs_without_file(
        "cluster setup shop a addr=10.0.0.1 b addr=10.0.0.2 --corosync_conf c.conf",
    );
    home.write("etc/corosync/corosync.conf", &home.read("c.conf"));
    let output = home.pcs("config");
    assert!(output.starts_with("Cluster Name: shop\nCorosync Nodes:\n a b\n"), "{output}");
}

#[test]
fn a_host_that_is_known_has_its_address_in_a_new_cluster() {
    let home = TestDir::new();
    home.write("var/lib/pcsd/known-hosts", include_str!("recorded/known-hosts"));
    assert_eq!(
        home.pcs_without_file("cluster setup shop kh1 kh2 --corosync_conf c.conf"),
        "No addresses specified for host 'kh1', using '10.1.1.1'\nNo addresses specified for host 'kh2', using '10.1.1.2'\n"
    );
    let conf = home.read("c.conf");
    assert!(
        conf.contains("ring0_addr: 10.1.1.1") && conf.contains("ring0_addr: 10.1.1.2"),
        "{conf}"
    );
}

#[test]
fn all_unknown_options_of_an_alert_are_named() {
    assert_eq!(
        TestDir::new().pcs("alert create path=/a other=1 bogus=2"),
        "Error: Unknown options 'bogus', 'other'\nexit 1\n"
    );
}

#[test]
fn booth_setup_configures_the_authfile_and_overwrites_given_files() {
    let home = TestDir::new();
    let files = "--booth-conf b.conf --booth-key b.key";
    let setup = format!("booth setup sites 10.0.0.1 10.0.0.2 arbitrators 10.0.0.3 {files}");
    let key = || std::fs::read(home.path("b.key")).expect("a key");
    home.pcs_without_file(&setup);
    let first = key();
    assert_eq!(home.pcs_without_file(&setup), "");
    assert_ne!(key(), first, "the old key is still there");
    home.pcs_without_file(&format!("booth enable-authfile {files}"));
    assert!(home.read("b.conf").contains("enable-authfile = true"), "{}", home.read("b.conf"));
    home.pcs_without_file(&format!("booth clean-enable-authfile {files}"));
    assert!(!home.read("b.conf").contains("enable-authfile = true"), "{}", home.read("b.conf"));
}

#[test]
fn a_lifetime_needs_no_p_in_front() {
    let home = TestDir::new();
    home.pcs("resource create A ocf:test:Address ip=1");
    for lifetime in ["1D", "5M", "1H", "P1H", "PT5M", "1h"] {
        let output = home.pcs(&format!("resource ban A ser1 lifetime={lifetime}"));
        assert!(output.starts_with("Migration will take effect until: 20"), "{lifetime}: {output}");
        home.pcs("resource clear A");
    }
    let output = home.pcs("resource ban A ser1 lifetime=1x");
    assert!(output.contains("Invalid duration specified: P1x"), "{output}");
}

#[test]
fn on_fail_is_case_insensitive() {
    let home = TestDir::new();
    home.pcs("resource create A ocf:test:Address ip=1 op monitor interval=9 on-fail=RESTART");
    assert!(home.document().contains("on-fail=\"restart\""), "{}", home.document());
}

#[test]
fn the_usage_heading_names_the_misused_command() {
    let home = TestDir::new();
    home.write("c.conf", include_str!("recorded/two.conf"));
    for (line, heading) in [
        ("resource status a b c", "pcs resource ..."),
        ("stonith status a b c", "pcs stonith ..."),
        ("status resources a b c", "pcs status resources..."),
        ("stonith level config x", "pcs stonith level..."),
        ("stonith level x", "pcs stonith level ..."),
        ("stonith sbd device", "pcs stonith sbd device..."),
        ("stonith sbd device x", "pcs stonith sbd device ..."),
        ("stonith sbd watchdog", "pcs stonith sbd watchdog..."),
        ("stonith sbd x", "pcs stonith sbd ..."),
        ("cluster config show x --corosync_conf c.conf", "pcs cluster config..."),
        ("cluster config x --corosync_conf c.conf", "pcs cluster config ..."),
    ] {
        let pcs =
            if line.contains("corosync_conf") { TestDir::pcs_without_file } else { TestDir::pcs };
        let output = pcs(&home, line);
        assert_eq!(
            output.lines().find(|line| !line.is_empty()),
            Some(&*format!("Usage: {heading}")),
            "{line}"
        );
    }
}

#[test]
fn options_of_a_clone_without_meta_are_an_old_spelling_even_when_one_is_wrong() {
    let home = TestDir::new();
    home.pcs("resource create A ocf:test:Address ip=1");
    let output = home.pcs("resource clone A interleave=true C");
    let lines: Vec<&str> = output.lines().collect();
    assert!(lines[0].starts_with("Deprecation Warning: configuring meta attributes"), "{output}");
    assert_eq!(lines[1], "Error: missing value of 'C' option");
}
