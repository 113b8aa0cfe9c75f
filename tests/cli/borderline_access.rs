//! Edge cases of alerts and ACLs that were found by comparing with an installed pcs.

use crate::borderline::{ERROR_TRAILER, assert_refused};
use crate::home::TestDir;

#[test]
fn a_missing_object_is_reported_before_an_invalid_value() {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create A ocf:test:Address ip=10.0.0.1",
        "alert create path=/a id=N",
        "alert recipient add N value=v id=R",
    ]);
    assert_refused(
        &home,
        &[
            ("alert recipient update X value=", "Error: alert recipient 'X' does not exist"),
            (
                "alert recipient update R value=",
                &format!("Error: Recipient value '' is not valid.\n{ERROR_TRAILER}"),
            ),
            (
                "alert create id=A",
                &format!(
                    "Error: required option 'path' is missing\nError: 'A' already exists\n{ERROR_TRAILER}"
                ),
            ),
            ("acl permission add A bad xpath X", "Error: 'A' is not an ACL role"),
            ("acl permission add A read id X", "Error: id 'X' does not exist"),
        ],
    );
}

#[test]
fn a_user_without_roles_has_an_empty_list() {
    let home = TestDir::new();
    home.assert_silent(&["acl user create u"]);
    assert!(home.pcs("acl").contains("User: u\n  Roles:\n"), "{}", home.pcs("acl"));
}

#[test]
fn alert_config_shows_the_selected_events() {
    let home = TestDir::new();
    home.assert_silent(&["alert create path=/a id=N"]);
    let select = r#"<alert id="N" path="/a"><select><select_nodes/><select_attributes><attribute id="s" name="load"/></select_attributes></select><instance_attributes id="i"><nvpair id="p" name="a" value=""/><nvpair id="q" name="b" value="c d"/></instance_attributes></alert>"#;
    home.set_cib(&home.document().replace("<alert id=\"N\" path=\"/a\"/>", select));
    assert_eq!(
        home.pcs("alert"),
        "Alert: N\n  Path: /a\n  Receives:\n    nodes\n    attributes: 'load'\n  Attributes: i\n    a=\n    b=\"c d\"\n"
    );
    assert_eq!(
        home.pcs("alert config --output-format=cmd"),
        "pcs -- alert create path=/a id=N options a= 'b=c d'\n"
    );
}

#[test]
fn a_role_may_be_given_to_a_user_called_to() {
    let home = TestDir::new();
    home.assert_silent(&["acl role create R", "acl user create to"]);
    let output = home.pcs("acl role assign R to");
    assert!(
        output.starts_with("Deprecation Warning: Assigning") && !output.contains("exit"),
        "{output}"
    );
    assert!(home.pcs("acl").contains("User: to\n  Roles: R\n"), "{}", home.pcs("acl"));
    let output = home.pcs("acl role unassign R from");
    assert!(
        output.ends_with("Error: ACL group / ACL user 'from' does not exist\nexit 1\n"),
        "{output}"
    );
}
