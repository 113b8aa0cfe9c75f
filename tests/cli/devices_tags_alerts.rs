//! Tests fence devices, tags, alerts, ACLs and commands on the whole CIB.

use crate::home::TestDir;

#[test]
fn tags_alerts_and_lists_are_shown_as_they_were_made() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "tag create T A",
        "alert create path=/bin/true id=al options a=b",
        "alert recipient add al value=me",
        "acl role create reader read xpath /cib",
        "acl user create alice reader",
    ]);
    assert_eq!(home.pcs("tag"), "T\n  A\n");
    assert_eq!(
        home.pcs("alert"),
        "Alert: al
  Path: /bin/true
  Recipients:
    Recipient: al-recipient
      Value: me
  Attributes: al-instance_attributes
    a=b
"
    );
    assert_eq!(
        home.pcs("acl"),
        "ACLs are disabled, run 'pcs acl enable' to enable

User: alice
  Roles: reader
Role: reader
  Permission: read xpath /cib (reader-read)
"
    );
}

#[test]
fn a_fence_device_and_its_levels_can_be_forced_into_a_file() {
    let home = TestDir::new();
    let output = home.pcs("stonith create f fence_nosuch ip=1 --force");
    assert!(
        output.starts_with("Warning: Agent 'stonith:fence_nosuch' is not installed"),
        "{output}"
    );
    home.assert_silent(&["stonith level add 1 ser1 f"]);
    assert_eq!(home.pcs("stonith level"), "Target (node): ser1\n  Level 1: f\n");
    assert_eq!(
        home.pcs("stonith fence ser1"),
        "Error: Specified option '-f' is not supported in this command\nexit 1\n"
    );
}

#[test]
fn a_file_that_is_no_document_is_named() {
    let home = TestDir::new();
    home.pcs("cluster cib copy.xml");
    assert_eq!(home.pcs("cluster cib-push copy.xml"), "CIB updated\n");
    let output = home.pcs("cluster cib-push nosuch.xml");
    assert!(
        output.starts_with("Error: unable to parse new cib: [Errno 2] No such file"),
        "{output}"
    );
    assert!(home.pcs("cluster cib scope=nodes").starts_with("<nodes>\n  <node id=\"1\""));
}

#[test]
fn usage_is_shown_for_invalid_arguments() {
    let home = TestDir::new();
    assert!(home.pcs("resource create").starts_with("\nUsage: pcs resource create...\n"));
    assert!(home.pcs("nonsense").starts_with("\nUsage: pcs [-f file] [-h] [commands]...\n"));
    assert!(home.pcs("help").starts_with("\nUsage: pcs [-f file] [-h] [commands]...\n"));
    let mistyped = home.pcs("resource mvoe A --hints=always");
    assert!(
        mistyped.ends_with("\nHint: did you mean 'pcs resource move'?\nexit 1\n"),
        "{mistyped}"
    );
}

#[test]
fn a_history_that_ends_before_it_begins_is_refused() {
    let output =
        TestDir::new().host("status history --from=2026-01-02~03:00 --to=2026-01-01~03:00");
    assert_eq!(
        output,
        "Error: The time of '--from' must not be later than the time of '--to'\nexit 1\n"
    );
}

#[test]
fn built_in_alerts_refuse_values_that_can_never_work() {
    let home = TestDir::new();
    home.assert_silent(&[
        "alert create id=mail path=systole:mail options mail_from=cluster",
        "alert recipient add mail id=to value=root,admin@example.org",
        "alert create id=hook path=systole:webhook",
        "alert create id=script path=/bin/true options mail_from=a@",
        "alert recipient add script value=b@",
    ]);
    let before = home.pcs("alert");
    for (line, error) in [
        ("alert recipient add mail value=a@b@c", "value: 'a@b@c' is not a mail address"),
        ("alert recipient update to value=root,a@", "value: 'a@' is not a mail address"),
        ("alert recipient update to options mail_from=a,b", "mail_from: 'a,b' is not"),
        ("alert create path=systole:mail options mail_from=a@", "mail_from: 'a@' is not"),
        ("alert update mail options smtp_security=ssl", "use one of none, starttls, tls"),
        ("alert update mail options smtp_helo_name=a/b", "is not a host name"),
        ("alert update script path=systole:mail", "value: 'b@' is not"),
        ("alert recipient add hook value=example.org/key", "a webhook needs a URL"),
    ] {
        let output = home.pcs(line);
        assert!(output.contains(error) && output.ends_with("exit 1\n"), "{line}: {output}");
    }
    assert_eq!(home.pcs("alert"), before);
    home.assert_silent(&["alert update mail options mail_from="]);
}
