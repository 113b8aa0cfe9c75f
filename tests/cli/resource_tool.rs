//! Tests the changes, exit statuses and XML of `crm_resource`. The expected values come from
//! Pacemaker 3.0.

use super::home::TestDir;

const SHOP: &str = include_str!("../compare/tools/cibs/mon-shop.xml");
const FAILED: &str = include_str!("../compare/tools/cibs/mon-failed.xml");
const MAINTENANCE: &str = include_str!("../compare/tools/cibs/mon-maintenance.xml");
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
