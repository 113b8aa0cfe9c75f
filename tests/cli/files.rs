//! Tests commands that manage files on a host: users, booth, the recovery site and certificates.

use crate::home::TestDir;

#[test]
fn an_outdated_file_does_not_take_newer_changes_back() {
    let home = TestDir::new();
    assert_eq!(home.pcs("cluster cib old.xml"), "");
    home.assert_silent(&["property set batch-limit=9"]);
    let output = home.pcs("cluster cib-push old.xml");
    assert!(output.contains("older than existing one") && output.ends_with("exit 1\n"), "{output}");
    assert!(home.document().contains("batch-limit"));
    assert_eq!(home.pcs("cluster cib-push old.xml --config"), "CIB updated\n");
    assert!(!home.document().contains("batch-limit"));
}

#[test]
fn uidgid_entries_are_added_and_removed() {
    let home = TestDir::new();
    assert_eq!(home.host("cluster uidgid"), "No uidgids configured\n");
    assert_eq!(home.host("cluster uidgid add uid=ops"), "");
    assert_eq!(home.host("cluster uidgid add uid=ops gid=7"), "");
    assert_eq!(
        home.host("cluster uidgid add uid=ops"),
        "Error: uidgid file with uid=ops and gid= already exists\nexit 1\n"
    );
    assert_eq!(home.host("cluster uidgid"), "UID/GID: uid=ops gid=\nUID/GID: uid=ops gid=7\n");
    assert_eq!(
        home.read("etc/corosync/uidgid.d/pcs-uidgid-ops-7"),
        "uidgid {\n  uid: ops\n  gid: 7\n}\n"
    );
    assert_eq!(
        home.host("cluster uidgid add name=ops"),
        "Error: name is not a valid key, you must use uid or gid\nexit 1\n"
    );
    assert_eq!(
        home.host("cluster uidgid add uid=../ops"),
        "Error: '../ops' is not a valid name or ID of a user or group\nexit 1\n"
    );
    assert_eq!(home.host("cluster uidgid delete uid=ops"), "");
    assert_eq!(
        home.host("cluster uidgid delete uid=ops"),
        "Error: no uidgid files with uid=ops and gid= found\nexit 1\n"
    );
    assert_eq!(
        home.host("cluster uidgid --output-format=json"),
        "{\n  \"uidgids\": [\n    {\n      \"uid\": \"ops\",\n      \"gid\": \"7\"\n    }\n  ]\n}\n"
    );
}

const END: &str = "Error: Errors have occurred, therefore pcs is unable to continue\nexit 1\n";

#[test]
fn booth_is_set_up_and_has_tickets() {
    let home = TestDir::new();
    assert_eq!(
        home.host("booth setup sites 10.0.0.1 10.0.0.1"),
        format!(
            "Error: odd number of peers is required (entered 2 peers)\nError: duplicate address for booth configuration: '10.0.0.1'\n{END}"
        )
    );
    let setup = "booth setup sites 10.0.0.1 10.0.0.2 arbitrators 10.0.0.3";
    assert_eq!(home.host(setup), "");
    let again = home.host(setup);
    assert!(again.contains("booth.key' already exists, use --force to override\n"), "{again}");
    assert_eq!(home.host(&format!("{setup} --force")), "");
    let added = home.host("booth ticket add T expire=300 retries=5");
    assert!(added.starts_with("Warning: ticket 'T' has no acquire-after"), "{added}");
    assert_eq!(
        home.host("booth ticket add T port=1"),
        format!(
            "Error: booth ticket name 'T' already exists in configuration\nError: invalid booth ticket option 'port', allowed options are: 'acquire-after', 'attr-prereq', 'before-acquire-handler', 'expire', 'mode', 'renewal-freq', 'retries', 'timeout', 'weights'\n{END}"
        )
    );
    assert_eq!(
        home.host("booth ticket add U_1"),
        format!(
            "Error: booth ticket name 'U_1' is not valid, use up to 63 alphanumeric characters or dash\n{END}"
        )
    );
    assert_eq!(
        home.host("booth config"),
        "authfile = /etc/booth/booth.key\nsite = 10.0.0.1\nsite = 10.0.0.2\narbitrator = 10.0.0.3\nticket = \"T\"\n  expire = 300\n  retries = 5\n"
    );
    assert_eq!(home.host("booth ticket remove T"), "");
    assert_eq!(
        home.host("booth ticket remove T"),
        format!("Error: booth ticket name 'T' does not exist\n{END}")
    );
    assert_eq!(home.host("booth destroy"), "");
    assert!(!home.exists("etc/booth/booth.conf") && !home.exists("etc/booth/booth.key"));
    assert_eq!(
        home.host("booth config --name ../x"),
        "Error: Booth instance name '../x' is not valid ('/' is not allowed)\nexit 1\n"
    );
    assert_eq!(
        home.host("booth setup sites a b arbitrators c --booth-conf x.conf"),
        "Error: When --booth-conf is specified, --booth-key must be specified as well\nexit 1\n"
    );
}

#[test]
fn the_cluster_runs_booth_on_an_address() {
    let home = TestDir::new();
    let create = "booth create ip 10.0.0.9 --name geo --force";
    let output = home.pcs(create);
    assert!(!output.contains("Error"), "{output}");
    let document = home.document();
    for part in ["<group id=\"booth-geo-group\">", "value=\"10.0.0.9\"", "/etc/booth/geo.conf"] {
        assert!(document.contains(part), "{document}");
    }
    assert_eq!(
        home.pcs(create),
        format!("Error: booth instance 'geo' is already created as cluster resource\n{END}")
    );
    assert_eq!(
        home.pcs("booth remove"),
        format!("Error: booth instance 'booth' not found in cib\n{END}")
    );
    assert_eq!(home.pcs("booth remove --name geo"), "");
    assert!(!home.document().contains("booth"), "{}", home.document());
}

#[test]
fn the_other_site_is_shown() {
    let home = TestDir::new();
    let none = format!("Error: Disaster-recovery is not configured\n{END}");
    assert_eq!(home.host("dr config"), none);
    assert_eq!(home.host("dr status"), none);
    home.write(
        "var/lib/pcsd/disaster-recovery",
        r#"{"local":{"role":"PRIMARY"},"remote_sites":[{"nodes":[{"name":"r2"},{"name":"r1"}],"role":"RECOVERY"}]}"#,
    );
    assert_eq!(
        home.host("dr config"),
        "Local site:\n  Role: Primary\nRemote site:\n  Role: Recovery\n  Nodes:\n    r1\n    r2\n"
    );
    assert!(home.host("dr set-recovery-site r1").contains("already configured"));
    assert!(home.host("dr").starts_with("\nUsage: pcs dr <command>\n"));
}

#[test]
fn certificate_token_and_quorum_device_commands_validate_their_arguments() {
    let home = TestDir::new();
    home.write("a.pem", "no certificate");
    assert_eq!(
        home.host("pcsd certkey a.pem a.pem"),
        "Error: 'a.pem' contains no certificate in PEM format\nexit 1\n"
    );
    assert_eq!(
        home.host("pcsd token-lifetime 30d -u ann"),
        "Error: '30d' is not a valid lifetime, use a duration such as 12h or P30D, or never\nexit 1\n"
    );
    assert_eq!(home.host("pcsd accept_token"), "Error: 1 argument required\nexit 1\n");
    assert_eq!(
        home.host("pcsd accept_token a.pem"),
        "Error: 'a.pem' does not contain a valid token: a token has 32 to 256 characters\nexit 1\n"
    );
    assert_eq!(
        home.host("client local-auth 99999 -u a -p b"),
        "Error: Invalid port number '99999', use 1..65535\nexit 1\n"
    );
    assert_eq!(
        home.host("quorum expected-votes none"),
        "Error: 'none' is not a valid expected votes value, use positive integer\nexit 1\n"
    );
    assert_eq!(
        home.host("qdevice start disk"),
        "Error: 'disk' is not a valid model value, use 'net'\nexit 1\n"
    );
    assert!(
        home.host("cluster report now --from soon")
            .starts_with("Error: 'soon' is not a valid time")
    );
    assert!(home.host("cluster report").contains("Error: give one name for the report"));
    assert_eq!(
        home.host("cluster report now"),
        "Error: cluster is not configured on this node\nexit 1\n"
    );
}

#[test]
fn cib_push_refuses_scope_with_diff_against_even_with_wait() {
    let output =
        TestDir::new().pcs("cluster cib-push new.xml scope=resources diff-against=old.xml --wait");
    assert!(output.starts_with("\nUsage: pcs cluster cib-push...\n"), "{output}");
}
