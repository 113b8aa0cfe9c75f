//! Tests the changes, exit statuses and XML of `crm_resource`. The expected values come from
//! Pacemaker 3.0.

use super::home::TestDir;

const SHOP: &str = include_str!("../compare/tools/cibs/mon-shop.xml");
const FAILED: &str = include_str!("../compare/tools/cibs/mon-failed.xml");
const MAINTENANCE: &str = include_str!("../compare/tools/cibs/mon-maintenance.xml");
const ERP: &str = include_str!("../compare/tools/cibs/usage-erp.xml");
const GEO: &str = include_str!("../compare/tools/cibs/usage-geo.xml");
const EMPTY: &str = include_str!("../compare/tools/cibs/mon-empty.xml");

/// Runs `crm_resource` on a copy of `cib`. Returns the output and the resulting CIB.
fn run(cib: &str, options: &str) -> (String, String) {
    let home = TestDir::new();
    home.set_cib(cib);
    (home.tool(&format!("crm_resource {options}"), &[]), home.document())
}

#[test]
fn element_selects_the_attributes_of_the_resource_itself() {
    assert_eq!(run(SHOP, "-r derived --element -g type").0, "Dummy\n");
    let (output, cib) = run(SHOP, "-r disk -p description -v new --element --force");
    assert_eq!(output, "Set attribute: name=description value=new\n");
    assert!(
        cib.contains(r#"description="new""#) && !cib.contains(r#"name="description""#),
        "{cib}"
    );
    let (output, cib) = run(SHOP, "-r vip --element -d description");
    assert_eq!(output, "Deleted attribute: description\n");
    assert!(!cib.contains("The address"), "{cib}");
}

#[test]
fn invalid_requests_have_their_exit_statuses() {
    for (cib, options, code) in [
        (SHOP, "-r vip --element -d type", 78),
        (SHOP, "-r vip --element -p id -v spare", 64),
        (SHOP, "-r vip -p fake --parameter-value=", 64),
        (SHOP, "--expired", 64),
        (SHOP, "-O -N nope", 105),
        (SHOP, "--restart -r spare", 105),
        (ERP, "--restart -r report -N erp1", 105),
        (ERP, "--restart -r report -N erp9", 105),
        (ERP, "-F -r report", 64),
        (FAILED, "-M -r double -N birch", 109),
        (EMPTY, "-L", 105),
        (EMPTY, "-l", 105),
    ] {
        let (output, _) = run(cib, options);
        assert!(output.ends_with(&format!("exit {code}\n")), "{options}: {output}");
    }
    assert_eq!(run(SHOP, "-D -r nope -t primitive").0, "");
}

#[test]
fn changes_reach_only_what_the_options_select() {
    for (options, id, is_present) in [
        ("-M -r db-clone --promoted -N birch -f", "cli-ban-db-clone-on-alder", true),
        ("-B -r spare -N BIRCH", "cli-ban-spare-on-birch", true),
        ("-U -e -N alder", "cli-ban-vip-on-birch", true),
        ("-U -e -N birch", "cli-ban-vip-on-birch", false),
        ("-r vip -p fake -v two --recursive", "web-instance_attributes", false),
    ] {
        assert_eq!(run(SHOP, options).1.contains(id), is_present, "{options}");
    }
}

#[test]
fn xml_has_the_elements_of_pacemaker_3() {
    for (cib, options, expected) in [
        (SHOP, "-r spare -p new -v 1", "<resource-settings>\n    <primitive id=\"spare\">"),
        (SHOP, "-L -N birch", r#"description="The address""#),
        (SHOP, "-a -r vip", r##"score="500" node-attribute="#uname""##),
        (SHOP, "-r vip -m -z -g cpu", r#"<item name="cpu">2</item>"#),
        (SHOP, "-q -r store", r#"<group id="store:0""#),
        (SHOP, "-q -r store:1", r#"<group id="store:1""#),
        (GEO, "-a -r archive", r#"id="together-1" rsc="indexer" with-rsc="archive" score="100""#),
        (GEO, "-a -r ledger", "<constraints>\n    <rsc_location node=\"portal-1\""),
        (
            ERP,
            "--digests -r fence-erp -N erp1",
            r#""nonprivate" hash="c836572c8c2d2a4cb756faf961a3c09f""#,
        ),
        (
            ERP,
            "--digests -r report -N erp2 CRM_meta_interval=10000 CRM_meta_timeout=30000",
            r#"hash="ebd6f258b7606752ac844bc1d60bd927""#,
        ),
        (EMPTY, "--list-options fencing", r#"<content type="timeout" default="60s"/>"#),
        (
            EMPTY,
            "--list-options primitive",
            "default=\"Started\">\n          <option value=\"Stopped\"/>",
        ),
        (FAILED, "-O", r#"status="Done" rsc="fence" agent="stonith::fence_dummy""#),
        (FAILED, "-O", r#"op="lost_start_0" node="cedar""#),
        (MAINTENANCE, "-Y -r loose -N alder", r#"unmanaged="true" unhealthy="true""#),
    ] {
        let (xml, _) = run(cib, &format!("{options} --output-as=xml"));
        assert!(xml.contains(expected), "{expected}\n{xml}");
    }
    let located = run(include_str!("../compare/tools/cibs/mon-remote.xml"), "-Q -W -r box");
    assert_eq!(located.0, "box-0\nalder\n");
}

#[test]
fn the_configuration_of_an_instance_has_its_number() {
    for (options, expected) in [
        ("-q -r db", r#"type="Stateful" clone="0">"#),
        (
            "-w -r store:1",
            r#"<primitive id="lock" class="ocf" provider="pacemaker" type="Dummy" clone="1"/>"#,
        ),
    ] {
        let (output, _) = run(SHOP, options);
        assert!(output.contains(expected), "{options}: {output}");
    }
    assert!(!run(SHOP, "-q -r db-clone").0.contains(" clone="));
}

#[test]
fn these_changes_raise_the_epoch_once() {
    let (_, cib) = run(ERP, "-U -r mailer -N erp1 --force");
    assert!(cib.contains(r#" epoch="43""#) && !cib.contains("\"cli-"), "{cib}");
    let (_, cib) = run(ERP, "-r backup --element -d description");
    assert!(cib.contains(r#" epoch="43""#), "{cib}");
}

#[test]
fn an_invalid_option_value_has_no_xml_form() {
    for options in ["--list-options cluster", "--validate -r vip --option fake"] {
        let (output, _) = run(SHOP, &format!("{options} --output-as=xml"));
        assert!(output.starts_with("crm_resource: ") && output.ends_with("exit 64\n"), "{output}");
    }
}

#[test]
fn a_query_of_a_fail_count_only_warns_of_an_unknown_node_or_interval() {
    let home = TestDir::new();
    home.set_cib(ERP);
    for (options, value, warning) in [
        ("-N erp9", "name=fail-count-pg value=\n", "Could not map name=erp9"),
        ("-N erp2 -n promote -I often", "#promote_0 value=3\n", "invalid interval"),
    ] {
        let output = home.tool(&format!("crm_failcount -G -r pg {options}"), &[]);
        assert!(output.contains(value) && output.contains(warning), "{output}");
        assert!(!output.contains("exit "), "{output}");
    }
}
