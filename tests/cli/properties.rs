//! Tests cluster properties and defaults.

use crate::home::TestDir;

#[test]
fn properties_are_set_shown_and_unset() {
    let home = TestDir::new();
    home.assert_silent(&["property set no-quorum-policy=freeze", "property unset stonith-enabled"]);
    assert_eq!(
        home.pcs("property"),
        "Cluster Properties: cib-bootstrap-options\n  no-quorum-policy=freeze\n"
    );
    assert_eq!(
        home.pcs("property config --output-format=cmd"),
        "pcs property set --force -- \\\n  no-quorum-policy=freeze\n"
    );
}

#[test]
fn a_property_of_a_further_set_is_not_at_its_default() {
    let home = TestDir::new();
    let further = r#"<cluster_property_set id="further"><nvpair id="t" name="stonith-timeout" value="120s"/></cluster_property_set></crm_config>"#;
    home.set_cib(&home.document().replace("</crm_config>", further));
    let output = home.pcs("property config stonith-timeout");
    assert_eq!(output.trim_end(), "Cluster Properties: cib-bootstrap-options");
    assert!(home.pcs("property config stonith-action").contains("stonith-action=reboot (default)"));
}

#[test]
fn throttling_properties_are_set_without_a_warning() {
    let home = TestDir::new();
    for (name, value) in
        [("load-threshold", "50%"), ("node-action-limit", "3"), ("transition-delay", "5s")]
    {
        home.assert_silent(&[&format!("property set {name}={value}")]);
        assert!(home.document().contains(name));
        assert_eq!(home.tool(&format!("crm_attribute --name {name} --update {value}"), &[]), "");
    }
    home.assert_silent(&["property set cluster-recheck-interval=PT5M"]);
}

#[test]
fn a_count_may_have_a_plus_and_no_minus() {
    let home = TestDir::new();
    home.pcs("property set cluster-ipc-limit=+500");
    assert!(home.pcs("property config").contains("cluster-ipc-limit=+500"));
    assert!(home.pcs("property set -- cluster-ipc-limit=-500").ends_with("exit 1\n"));
}

#[test]
fn an_invalid_property_is_refused_with_a_hint() {
    let home = TestDir::new();
    assert_eq!(
        home.pcs("property set no-quorum-policy=bad"),
        "Error: 'bad' is not a valid no-quorum-policy value, use 'demote', 'fence', 'freeze', 'ignore', 'stop', 'suicide', use --force to override
Error: Errors have occurred, therefore pcs is unable to continue
exit 1
"
    );
    let output = home.pcs("property set stonith-enable=false --hints=always");
    assert!(output.ends_with("Hint: did you mean stonith-enabled?\nexit 1\n"), "{output}");
}

#[test]
fn defaults_have_sets_with_rules() {
    let home = TestDir::new();
    home.pcs("resource defaults update resource-stickiness=1");
    home.pcs("resource op defaults set create id=o meta timeout=9s rule op~monitor");
    assert_eq!(
        home.pcs("resource defaults"),
        "Meta Attrs: rsc_defaults-meta_attributes\n  resource-stickiness=1\n"
    );
    assert_eq!(
        home.pcs("resource op defaults"),
        "Meta Attrs: o\n  timeout=9s\n  Rule: boolean-op=and\n    Expression: op monitor\n"
    );
}

#[test]
fn with_a_shared_disk_a_zero_watchdog_timeout_needs_no_force() {
    let home = TestDir::new();
    let set = "property set stonith-watchdog-timeout=0";
    let refused = home.pcs(set);
    assert!(refused.contains("--force"), "{refused}");
    home.write("etc/default/sbd", "SBD_DEVICE=/dev/disk/by-id/shared\n");
    assert_eq!(home.pcs(set), "");
}

#[test]
fn the_limit_for_fencings_is_a_property_like_any_other() {
    let home = TestDir::new();
    assert_eq!(home.pcs("property set fencing-limit=2"), "");
    let output = home.pcs("property config fencing-limit");
    assert!(output.contains("  fencing-limit=2\n"), "{output}");
    let described = home.pcs_without_file("property describe fencing-limit");
    assert!(described.starts_with("fencing-limit\n  Description: How many members"), "{described}");
    for bad in ["-1", "1.5", "many", "INFINITY"] {
        let output = home.pcs(&format!("property set fencing-limit={bad}"));
        assert!(
            output.contains("is not a valid fencing-limit value, use an integer from 0"),
            "{output}"
        );
    }
    let offered = home.pcs_without_file("completion answer -- property set fencing-");
    assert!(offered.contains("fencing-limit="), "{offered}");
}

#[test]
fn a_list_of_properties_is_the_one_that_scripts_know() {
    let output = TestDir::new().pcs("property set nosuch=1");
    assert!(output.contains("allowed options are: 'batch-limit'"), "{output}");
    assert!(!output.contains("fencing-limit"), "{output}");
    let output = TestDir::new().pcs("property set cluster-ipc-limit=-5");
    assert!(output.contains("use a positive integer or INFINITY"), "{output}");
}

#[test]
fn a_property_is_named_once_unless_it_is_forced() {
    let home = TestDir::new();
    assert_eq!(
        home.pcs("property unset b a b a"),
        "Error: duplicate arguments: 'a', 'b'\nexit 1\n"
    );
    home.assert_silent(&["property unset stonith-enabled stonith-enabled --force"]);
    assert!(!home.document().contains("stonith-enabled"), "{}", home.document());
}

#[test]
fn switching_fencing_off_warns_of_shared_storage_only_where_there_is_some() {
    let home = TestDir::new();
    let warns = |value: &str| {
        let output = home.pcs(&format!("property set stonith-enabled={value}"));
        output.contains("Warning: Shared storage needs fencing: 'dlm'")
    };
    assert!(!warns("false"));
    let created = home.pcs(
        "resource create dlm ocf:pacemaker:controld op monitor interval=30s on-fail=fence clone \
         interleave=true ordered=true",
    );
    assert!(!created.contains("Error"), "{created}");
    assert!(!warns("true") && warns("no"));
}
