//! Upgrade tests. Unless noted otherwise, the expected results come from
//! `cibadmin --upgrade --force` of Pacemaker 2.1.5 or 3.0.0.

use super::{newest_feature, to_current, to_fit, to_third_generation};
use crate::patch::diff_unversioned;
use crate::{Content, Element, parse, validate};

/// Builds a CIB with the given schema and sections. Missing mandatory sections are added empty.
fn configuration(schema: &str, sections: &str) -> Element {
    let section = |name: &str| {
        if sections.contains(&format!("<{name}>")) { String::new() } else { format!("<{name}/>") }
    };
    let text = format!(
        "<cib validate-with=\"{schema}\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\"><configuration>{}{}{}{}{sections}</configuration></cib>",
        section("crm_config"),
        section("nodes"),
        section("resources"),
        section("constraints"),
    );
    let mut document = parse(&text).unwrap();
    document.child_mut("configuration").unwrap().content_mut().sort_by_key(
        |section| match section {
            Content::Element(section) => section.name().to_owned(),
            Content::Text(_) | Content::Comment(_) => String::new(),
        },
    );
    document
}

fn check_upgrade(old: &Element, expected: &Element) {
    let new = to_current(old).unwrap();
    assert_eq!(diff_unversioned(&new, expected).to_xml(), "<diff format=\"2\"/>\n");
    assert_eq!(validate::errors(&new), []);
    assert_eq!(to_current(&new).unwrap(), new);
}

#[test]
fn old_cluster_options_get_their_new_names_and_places() {
    // Each row has the old name, then the new section and name, or `None` if the option is dropped.
    let table: &[(&str, Option<(&str, &str)>)] = &[
        ("no_quorum_policy", Some(("crm_config", "no-quorum-policy"))),
        ("symmetric_cluster", Some(("crm_config", "symmetric-cluster"))),
        ("stonith_enabled", Some(("crm_config", "stonith-enabled"))),
        ("stonith_action", Some(("crm_config", "stonith-action"))),
        ("startup_fencing", Some(("crm_config", "startup-fencing"))),
        ("stop_orphan_resources", Some(("crm_config", "stop-orphan-resources"))),
        ("stop_orphan_actions", Some(("crm_config", "stop-orphan-actions"))),
        ("remove_after_stop", Some(("crm_config", "remove-after-stop"))),
        ("dc_deadtime", Some(("crm_config", "dc-deadtime"))),
        ("cluster_recheck_interval", Some(("crm_config", "cluster-recheck-interval"))),
        ("election_timeout", Some(("crm_config", "election-timeout"))),
        ("shutdown_escalation", Some(("crm_config", "shutdown-escalation"))),
        ("transition_idle_timeout", Some(("crm_config", "cluster-delay"))),
        ("crmd-integration-timeout", Some(("crm_config", "join-integration-timeout"))),
        ("crmd-finalization-timeout", Some(("crm_config", "join-finalization-timeout"))),
        ("crmd-transition-delay", Some(("crm_config", "transition-delay"))),
        ("default-resource-stickiness", Some(("rsc_defaults", "resource-stickiness"))),
        ("default_resource_stickiness", Some(("rsc_defaults", "resource-stickiness"))),
        ("is-managed-default", Some(("rsc_defaults", "is-managed"))),
        ("is_managed_default", Some(("rsc_defaults", "is-managed"))),
        ("default-action-timeout", Some(("op_defaults", "timeout"))),
        ("default_action_timeout", Some(("op_defaults", "timeout"))),
        ("default-resource-failure-stickiness", None),
        ("default_resource_failure_stickiness", None),
        ("default-migration-threshold", None),
        ("default_migration_threshold", None),
        ("expected-quorum-votes", None),
        ("notification-agent", None),
        ("notification-recipient", None),
        // These options keep their names.
        ("transition-idle-timeout", Some(("crm_config", "transition-idle-timeout"))),
        ("maintenance_mode", Some(("crm_config", "maintenance_mode"))),
        ("stonith_timeout", Some(("crm_config", "stonith_timeout"))),
        ("default-timeout", Some(("crm_config", "default-timeout"))),
    ];
    for (name, expected) in table {
        let old = configuration(
            "pacemaker-1.2",
            &format!(
                "<crm_config><cluster_property_set id=\"s\"><nvpair id=\"p\" name=\"{name}\" value=\"7\"/></cluster_property_set></crm_config>"
            ),
        );
        let new = to_current(&old).unwrap();
        assert_eq!(validate::errors(&new), [], "{name}");
        let sections = new.child("configuration").unwrap().children();
        let found: Vec<_> = sections
            .filter_map(|section| {
                let pair = section.find_id("p")?;
                assert_eq!(pair.get("value"), Some("7"));
                Some((section.name(), pair.get("name").unwrap()))
            })
            .collect();
        assert_eq!(found, expected.iter().copied().collect::<Vec<_>>(), "{name}");
        assert_eq!(new.find_id("s").is_some(), expected.is_some_and(|(s, _)| s == "crm_config"));
    }
}

#[test]
fn existing_resource_defaults_survive_the_upgrade() {
    let old = configuration(
        "pacemaker-1.2",
        r#"<crm_config><cluster_property_set id="s"><nvpair id="a" name="default-resource-stickiness" value="5"/><nvpair id="b" name="is-managed-default" value="true"/></cluster_property_set></crm_config>
<rsc_defaults><meta_attributes id="d"><nvpair id="c" name="is-managed" value="false"/></meta_attributes></rsc_defaults>"#,
    );
    let new = configuration(
        "pacemaker-3.9",
        r#"<rsc_defaults><meta_attributes id="d"><nvpair id="c" name="is-managed" value="false"/><nvpair id="a" name="resource-stickiness" value="5"/></meta_attributes></rsc_defaults>"#,
    );
    check_upgrade(&old, &new);
}

/// Pacemaker drops a legacy default that has a rule. Systole keeps the default and its rule.
#[test]
fn a_default_with_a_rule_keeps_it() {
    let rule = |id: &str| {
        format!(
            r#"<rule id="{id}" score="5"><date_expression id="{id}-e" operation="gt" start="2020-01-01"/></rule>"#
        )
    };
    let old = configuration(
        "pacemaker-1.2",
        &format!(
            r#"<crm_config><cluster_property_set id="s">{}<nvpair id="a" name="default-resource-stickiness" value="5"/></cluster_property_set></crm_config>"#,
            rule("r")
        ),
    );
    let new = configuration(
        "pacemaker-3.9",
        &format!(
            r#"<rsc_defaults><meta_attributes id="_2TO3_a">{}<nvpair id="a" name="resource-stickiness" value="5"/></meta_attributes></rsc_defaults>"#,
            rule("_2TO3_a-r")
        ),
    );
    check_upgrade(&old, &new);
}

/// Upgrades a primitive with the content `old` and asserts that its content becomes `expected`.
fn check_primitive(old: &str, expected: &str) {
    let whole = |schema, inside: &str| {
        let text = format!(
            r#"<resources><primitive id="r" class="ocf" provider="heartbeat" type="Dummy">{inside}</primitive></resources>"#
        );
        configuration(schema, &text)
    };
    check_upgrade(&whole("pacemaker-1.2", old), &whole("pacemaker-3.9", expected));
}

#[test]
fn operation_options_move_from_instance_to_meta_attributes() {
    for name in [
        "timeout",
        "start-delay",
        "interval-origin",
        "enabled",
        "record-pending",
        "on-fail",
        "role",
    ] {
        for action in ["start", "monitor", "stop"] {
            let whole = |inside: String| {
                format!(
                    r#"<operations><op id="o" name="{action}" interval="0">{inside}</op></operations>"#
                )
            };
            let pair = format!(r#"<nvpair id="p" name="{name}" value="44"/>"#);
            let level = r#"<nvpair id="q" name="OCF_CHECK_LEVEL" value="10"/>"#;
            check_primitive(
                &whole(format!(r#"<instance_attributes id="s">{pair}</instance_attributes>"#)),
                &whole(format!(r#"<meta_attributes id="_2TO3_o-meta">{pair}</meta_attributes>"#)),
            );
            check_primitive(
                &whole(format!(
                    r#"<meta_attributes id="m"><nvpair id="n" name="x" value="1"/></meta_attributes><instance_attributes id="s">{level}{pair}</instance_attributes>"#
                )),
                &whole(format!(
                    r#"<meta_attributes id="m"><nvpair id="n" name="x" value="1"/>{pair}</meta_attributes><instance_attributes id="s">{level}</instance_attributes>"#
                )),
            );
        }
    }
}

/// Checks that all operations that share a parameter set get the options from it. Pacemaker moves
/// them to only one of the operations.
#[test]
fn operations_that_share_parameters_share_the_options_in_them() {
    check_primitive(
        r#"<operations><op id="o" name="start" interval="0"><instance_attributes id="s"><nvpair id="p" name="timeout" value="44"/></instance_attributes></op><op id="o2" name="stop" interval="0"><instance_attributes id-ref="s"/></op></operations>"#,
        r#"<operations><op id="o" name="start" interval="0"><instance_attributes id="s"/><meta_attributes id="_2TO3_o-meta"><nvpair id="p" name="timeout" value="44"/></meta_attributes></op><op id="o2" name="stop" interval="0"><instance_attributes id-ref="s"/><meta_attributes id="_2TO3_o2-meta"><nvpair id="_2TO3_o2-p" name="timeout" value="44"/></meta_attributes></op></operations>"#,
    );
}

#[test]
fn requires_moves_from_the_start_operation_to_the_resource() {
    let operation = |action: &str, attribute: &str, inside: &str| {
        format!(
            r#"<operations><op id="o" name="{action}" interval="0"{attribute}>{inside}</op></operations>"#
        )
    };
    let attribute = r#" requires="quorum""#;
    let pair = |id: &str| format!(r#"<nvpair id="{id}" name="requires" value="quorum"/>"#);
    let set = |kind: &str, id: &str, pair: &str| format!(r#"<{kind} id="{id}">{pair}</{kind}>"#);
    for action in ["start", "promote", "monitor", "stop"] {
        let bare = operation(action, "", "");
        let expected = |id: &str, pair_id: &str| match action {
            "start" | "promote" => bare.clone() + &set("meta_attributes", id, &pair(pair_id)),
            _ => bare.clone(),
        };
        check_primitive(
            &operation(action, attribute, ""),
            &expected("_2TO3_r-meta", "_2TO3_o-meta-requires"),
        );
        for kind in ["meta_attributes", "instance_attributes"] {
            check_primitive(
                &operation(action, "", &set(kind, "s", &pair("p"))),
                &expected("_2TO3_s", "p"),
            );
        }
    }
    let own = set("meta_attributes", "m", r#"<nvpair id="n" name="requires" value="nothing"/>"#);
    check_primitive(
        &(operation("start", attribute, "") + &own),
        &(operation("start", "", "") + &own),
    );
}

#[test]
fn old_options_and_parameters_of_resources() {
    let set = |kind: &str, pairs: &[(&str, &str, &str)]| {
        let pairs: String = pairs
            .iter()
            .map(|(id, name, value)| {
                format!(r#"<nvpair id="{id}" name="{name}" value="{value}"/>"#)
            })
            .collect();
        if pairs.is_empty() { pairs } else { format!(r#"<{kind} id="s">{pairs}</{kind}>"#) }
    };
    for (kind, old, new) in [
        ("meta_attributes", "resource-failure-stickiness", None),
        ("meta_attributes", "resource_failure_stickiness", None),
        ("meta_attributes", "isolation_host", Some(("isolation_host", "5"))),
        ("meta_attributes", "isolation", Some(("target-role", "Stopped"))),
        ("meta_attributes", "isolation-host", Some(("target-role", "Stopped"))),
        ("meta_attributes", "isolation-instance", Some(("target-role", "Stopped"))),
        ("meta_attributes", "isolation-wrapper", Some(("target-role", "Stopped"))),
        ("instance_attributes", "isolation", Some(("isolation", "5"))),
        ("instance_attributes", "pcmk_arg_map", None),
        ("instance_attributes", "pcmk_list_cmd", Some(("pcmk_list_action", "5"))),
        ("instance_attributes", "pcmk_monitor_cmd", Some(("pcmk_monitor_action", "5"))),
        ("instance_attributes", "pcmk_status_cmd", Some(("pcmk_status_action", "5"))),
        ("instance_attributes", "pcmk_reboot_cmd", Some(("pcmk_reboot_action", "5"))),
        ("instance_attributes", "pcmk_off_cmd", Some(("pcmk_off_action", "5"))),
        ("instance_attributes", "pcmk_on_cmd", Some(("pcmk_on_action", "5"))),
        ("instance_attributes", "pcmk_poweroff_cmd", Some(("pcmk_poweroff_cmd", "5"))),
        ("instance_attributes", "timeout", Some(("timeout", "5"))),
    ] {
        let new: Vec<_> = new.iter().map(|(name, value)| ("p", *name, *value)).collect();
        check_primitive(&set(kind, &[("p", old, "5")]), &set(kind, &new));
    }
    let started = ("t", "target-role", "Started");
    check_primitive(
        &set("meta_attributes", &[started, ("p", "isolation-host", "x"), ("q", "isolation", "y")]),
        &set("meta_attributes", &[started]),
    );
}

/// Checks that `resource-failure-stickiness=-INFINITY` is always converted. Pacemaker 2.1.5
/// converts it only if the resource has another outdated setting.
#[test]
fn a_failure_stickiness_of_minus_infinity_becomes_a_migration_threshold() {
    let pair = |id: &str, name: &str, value: &str| {
        format!(r#"<nvpair id="{id}" name="{name}" value="{value}"/>"#)
    };
    let set =
        |id: &str, pairs: &str| format!(r#"<meta_attributes id="{id}">{pairs}</meta_attributes>"#);
    let (once, thrice) =
        (pair("p", "migration-threshold", "1"), pair("t", "migration-threshold", "3"));
    for name in ["resource-failure-stickiness", "resource_failure_stickiness"] {
        let old = pair("p", name, "-INFINITY");
        check_primitive(&set("s", &old), &set("s", &once));
        check_primitive(&set("s", &format!("{old}{thrice}")), &set("s", &thrice));
    }
    for name in ["default-resource-failure-stickiness", "default_resource_failure_stickiness"] {
        let old = pair("p", name, "-INFINITY");
        let old = format!(
            r#"<crm_config><cluster_property_set id="s">{old}</cluster_property_set></crm_config>"#
        );
        let new = format!("<rsc_defaults>{}</rsc_defaults>", set("_2TO3_-rsc-defaults", &once));
        check_upgrade(&configuration("pacemaker-1.2", &old), &configuration("pacemaker-3.9", &new));
    }
}

/// Checks that `Master` and `Slave` are renamed everywhere. Pacemaker does not rename them, but it
/// accepts both the old and the new names.
#[test]
fn roles_get_their_new_names_wherever_one_can_stand() {
    let text = r##"<resources><clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="target-role" value="Master"/></meta_attributes>
<primitive id="r" class="ocf" provider="heartbeat" type="mysql"><instance_attributes id="i"><nvpair id="i1" name="role" value="Master"/><nvpair id="i2" name="target-role" value="Master"/></instance_attributes>
<operations><op id="o" name="monitor" interval="9" role="Master"/><op id="o2" name="monitor" interval="8"><meta_attributes id="om"><nvpair id="om1" name="role" value="slave"/></meta_attributes></op></operations></primitive></clone></resources>
<constraints><rsc_location id="l" rsc="c" node="ann" score="5" role="Master"/>
<rsc_location id="l2" rsc="c"><rule id="l2r" score="5" role="Slave"><expression id="l2e" attribute="#role" operation="eq" value="Master"/><expression id="l2f" attribute="kind" operation="eq" value="Master"/></rule></rsc_location>
<rsc_colocation id="c1" rsc="c" with-rsc="c" score="5" rsc-role="Master" with-rsc-role="Slave"/><rsc_ticket id="t" ticket="T" rsc="c" rsc-role="Master" loss-policy="stop"/>
<rsc_colocation id="c2" score="5"><resource_set id="cs" role="Master"><resource_ref id="r"/></resource_set></rsc_colocation></constraints>
<rsc_defaults><meta_attributes id="rd"><nvpair id="rd1" name="target-role" value="Slave"/></meta_attributes></rsc_defaults>
<op_defaults><meta_attributes id="od"><nvpair id="od1" name="role" value="Master"/></meta_attributes></op_defaults>"##;
    let new = to_current(&configuration("pacemaker-3.0", text)).unwrap();
    assert_eq!(validate::errors(&new), []);
    let left: Vec<&str> = new
        .descendants()
        .filter(|e| e.attributes().any(|(_, v)| ["master", "slave"].contains(&&*v.to_lowercase())))
        .filter_map(Element::id)
        .collect();
    assert_eq!(left, ["l2f", "i1", "i2"], "an agent's parameters and node attributes are not ours");
    assert_eq!(new.find_id("om1").unwrap().get("value"), Some("Unpromoted"));
}

#[test]
fn masters_of_bundles_are_their_promoted_instances() {
    let bundles = |old: &str| {
        let one =
            |kind: &str| format!(r#"<bundle id="{kind}"><{kind} image="i" {old}="2"/></bundle>"#);
        format!("<resources>{}{}{}</resources>", one("docker"), one("podman"), one("rkt"))
    };
    check_upgrade(
        &configuration("pacemaker-3.2", &bundles("masters")),
        &configuration("pacemaker-3.9", &bundles("promoted-max")),
    );
}

#[test]
fn the_schema_is_upgraded_only_for_features_that_it_lacks() {
    let alert = r#"<alerts><alert id="a" path="/bin/x"/></alerts>"#;
    let demote = r#"<resources><primitive id="r" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="o" name="monitor" interval="9" on-fail="demote"/></operations></primitive></resources>"#;
    for (schema, sections, raised) in [
        ("pacemaker-2.4", alert, true),
        ("pacemaker-2.5", alert, false),
        ("pacemaker-3.3", demote, true),
        ("pacemaker-3.4", demote, false),
        ("pacemaker-1.2", "", false),
        ("pacemaker-4.0", demote, false),
        ("none", demote, false),
    ] {
        let old = configuration(schema, sections);
        let new = to_fit(&old).unwrap();
        assert_eq!(new.is_some(), raised, "{schema}");
        if let Some(new) = new {
            assert_eq!(new.get("validate-with"), Some(super::CURRENT));
            assert_eq!(to_fit(&new).unwrap(), None);
        }
    }
    assert_eq!(newest_feature(&configuration("pacemaker-3.0", "")), None);
}

/// The expected result comes from `cibadmin --upgrade` of Pacemaker 2.1.5.
#[test]
fn a_pacemaker_1_2_document_is_upgraded_to_the_current_schema() {
    let old = parse(
            r#"<cib validate-with="pacemaker-1.2" epoch="5" num_updates="3" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cs"><nvpair id="cn" name="default-resource-stickiness" value="100"/><nvpair id="cn2" name="default-action-timeout" value="20"/><nvpair id="c6" name="no_quorum_policy" value="stop"/><nvpair id="c7" name="notification-agent" value="x"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1" type="normal"/></nodes>
<resources>
<primitive id="pr" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="po" name="start" interval="0" requires="quorum"/></operations></primitive>
<master id="ms"><meta_attributes id="msm"><nvpair id="msmn" name="master-max" value="1"/></meta_attributes><primitive id="msp" class="ocf" provider="heartbeat" type="Stateful"/></master>
<primitive id="st" class="stonith" type="fence_x"><instance_attributes id="sti"><nvpair id="stin" name="pcmk_arg_map" value="a:b"/><nvpair id="sti2" name="pcmk_list_cmd" value="l"/></instance_attributes></primitive>
</resources>
<constraints><rsc_colocation id="c1" rsc="pr" with-rsc="msp" score="INFINITY" with-rsc-role="Master"/></constraints>
<acls><acl_user id="bob"><role_ref id="ro"/></acl_user><acl_user id="al"><read id="r9" xpath="/cib"/></acl_user><acl_role id="ro"><write id="r2" ref="pr"/><deny id="r3" tag="nvpair" attribute="value"/></acl_role></acls>
</configuration><status/></cib>"#,
        )
        .unwrap();
    let expected = parse(
            r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="3" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cs"><nvpair id="c6" name="no-quorum-policy" value="stop"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1" type="member"/></nodes>
<resources>
<primitive id="pr" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="po" name="start" interval="0"/></operations><meta_attributes id="_2TO3_pr-meta"><nvpair id="_2TO3_po-meta-requires" name="requires" value="quorum"/></meta_attributes></primitive>
<clone id="ms"><meta_attributes id="msm"><nvpair id="msmn" name="promoted-max" value="1"/><nvpair id="msm-promotable" name="promotable" value="true"/></meta_attributes><primitive id="msp" class="ocf" provider="heartbeat" type="Stateful"/></clone>
<primitive id="st" class="stonith" type="fence_x"><instance_attributes id="sti"><nvpair id="sti2" name="pcmk_list_action" value="l"/></instance_attributes></primitive>
</resources>
<constraints><rsc_colocation id="c1" rsc="pr" with-rsc="msp" score="INFINITY" with-rsc-role="Promoted"/></constraints>
<acls><acl_target id="bob"><role id="ro"/></acl_target><acl_target id="al"><role id="auto-al"/></acl_target><acl_role id="auto-al"><acl_permission id="r9" kind="read" xpath="/cib"/></acl_role><acl_role id="ro"><acl_permission id="r2" kind="write" reference="pr"/><acl_permission id="r3" kind="deny" object-type="nvpair" attribute="value"/></acl_role></acls>
<rsc_defaults><meta_attributes id="_2TO3_-rsc-defaults"><nvpair id="cn" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
<op_defaults><meta_attributes id="_2TO3_-op-defaults"><nvpair id="cn2" name="timeout" value="20"/></meta_attributes></op_defaults>
</configuration><status/></cib>"#,
        )
        .unwrap();
    let new = to_current(&old).unwrap();
    assert_eq!(diff_unversioned(&new, &expected).to_xml(), "<diff format=\"2\"/>\n");
    assert_eq!(validate::errors(&new), []);
    assert_eq!(to_current(&new).unwrap(), new);
}

#[test]
fn only_obsolete_cluster_infrastructure_values_are_dropped() {
    for (value, stays) in [
        ("heartbeat", false),
        ("openais", false),
        ("cman", false),
        ("classic openais (with plugin)", false),
        ("corosync", true),
    ] {
        let section = format!(
            r#"<crm_config><cluster_property_set id="s"><nvpair id="a" name="cluster-infrastructure" value="{value}"/></cluster_property_set></crm_config>"#
        );
        let new = to_current(&configuration("pacemaker-1.0", &section)).unwrap();
        assert_eq!(new.to_xml().contains("cluster-infrastructure"), stays, "{value}");
    }
}

/// The expected result does not come from Pacemaker, because no current version reads this schema.
#[test]
fn a_heartbeat_2_configuration_is_upgraded_without_loss() {
    let old = r#"<cib SCHEMA epoch="5" num_updates="3" admin_epoch="0" have_quorum="true" generated="true"><configuration>
<crm_config><cluster_property_set id="cs"><attributes><nvpair id="c1" name="no_quorum_policy" value="stop"/></attributes></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1" type="normal"/></nodes>
<resources>
<group id="g" ordered="true"><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr"><operations><op id="m" name="monitor" interval="5s" on_fail="restart" disabled="true"/></operations><instance_attributes id="i"><attributes><nvpair id="i1" name="ip" value="10.0.0.9"/><nvpair id="i2" name="target_role" value="started"/></attributes></instance_attributes></primitive>
<primitive id="web" class="heartbeat" provider="heartbeat" type="httpd"/></group>
<master_slave id="ms"><instance_attributes id="mi"><attributes><nvpair id="mm" name="master_max" value="1"/></attributes></instance_attributes><primitive id="d" class="ocf" provider="heartbeat" type="drbd"/></master_slave>
</resources>
<constraints><rsc_colocation id="k" from="g" to="ms" to_role="master" score="INFINITY"/><rsc_order id="o" from="g" type="after" to="ms" to_action="promote"/><rsc_order id="b" from="ms" type="before" to="g"/></constraints>
</configuration><status/></cib>"#;
    let expected = parse(
        r#"<cib epoch="5" num_updates="3" admin_epoch="0" have-quorum="1" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="cs"><nvpair id="c1" name="no-quorum-policy" value="stop"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1" type="member"/></nodes>
<resources>
<group id="g"><meta_attributes id="g-options"><nvpair id="g-ordered" name="ordered" value="true"/></meta_attributes><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr"><meta_attributes id="ip-options"><nvpair id="i2" name="target-role" value="started"/></meta_attributes><operations><op id="m" name="monitor" interval="5s" on-fail="restart" enabled="false"/></operations><instance_attributes id="i"><nvpair id="i1" name="ip" value="10.0.0.9"/></instance_attributes></primitive>
<primitive id="web" class="heartbeat" type="httpd"/></group>
<clone id="ms"><meta_attributes id="ms-options"><nvpair id="mm" name="promoted-max" value="1"/><nvpair id="ms-options-promotable" name="promotable" value="true"/></meta_attributes><primitive id="d" class="ocf" provider="heartbeat" type="drbd"/></clone>
</resources>
<constraints><rsc_colocation id="k" score="INFINITY" rsc="g" with-rsc="ms" with-rsc-role="Promoted"/><rsc_order id="o" then="g" first="ms" first-action="promote"/><rsc_order id="b" first="ms" then="g"/></constraints>
</configuration><status/></cib>"#,
    )
    .unwrap();
    for schema in ["", "validate-with=\"pacemaker-0.6\"", "validate-with=\"transitional-0.6\""] {
        let mut new = to_current(&parse(&old.replace("SCHEMA", schema)).unwrap()).unwrap();
        // Move `validate-with` to the end, because the diff also reports differences in attribute
        // order.
        let schema_now = new.unset("validate-with").unwrap();
        new.set("validate-with", schema_now);
        assert_eq!(
            diff_unversioned(&new, &expected).to_xml(),
            "<diff format=\"2\"/>\n",
            "{schema}"
        );
        assert_eq!(validate::errors(&new), []);
    }
}

#[test]
fn a_current_document_is_left_alone() {
    let text =
        "<cib validate-with=\"pacemaker-3.9\"><configuration><resources/></configuration></cib>";
    let document = parse(text).unwrap();
    assert_eq!(to_current(&document).unwrap(), document);
    assert_eq!(*to_third_generation(&document).unwrap(), document);
}

#[test]
fn an_unknown_schema_is_named() {
    let error = to_current(&parse("<cib validate-with=\"pacemaker-33\"/>").unwrap()).unwrap_err();
    assert_eq!(
        error.to_string(),
        "the configuration uses the unknown schema `pacemaker-33`; \
             did you mean `pacemaker-3.3`?"
    );
    assert!(to_current(&parse("<cib/>").unwrap()).is_err());
}
