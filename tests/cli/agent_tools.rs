//! Tests running agents manually with `crm_resource`, and parameter digests. The expected output
//! comes from Pacemaker 2.1.5.

use super::home::TestDir;

fn home() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&[
        "resource create addr ocf:test:Address ip=10.0.0.1 nic=e0 op monitor timeout=30s",
    ]);
    home
}

/// Runs `crm_resource` and strips the metadata that the test agent always prints.
fn crm_resource(home: &TestDir, words: &str) -> String {
    let text = home.tool(&format!("crm_resource {words}"), &[]);
    match (text.find("<resource-agent"), text.find("</resource-agent>\n")) {
        (Some(from), Some(to)) => format!("{}{}", &text[..from], &text[to + 18..]),
        _ => text,
    }
}

#[test]
fn an_agent_checks_the_parameters_of_a_resource() {
    let home = home();
    assert_eq!(
        crm_resource(&home, "--validate -r addr"),
        "Operation validate for addr (ocf:test:Address) returned 0 (ok)\n"
    );
    assert_eq!(
        crm_resource(&home, "--validate -r addr ip=banana"),
        "Overriding the cluster configuration for 'addr' with 'ip' = 'banana'\n\
         Operation validate for addr (ocf:test:Address) returned 6 (not configured: banana is no address)\n\
         ocf-exit-reason:banana is no address\n\n\
         crm_resource: Error performing operation: Not configured\nexit 6\n"
    );
    assert_eq!(
        crm_resource(&home, "--validate"),
        "crm_resource: Must supply a resource id with -r\nexit 64\n"
    );
}

#[test]
fn an_agent_checks_parameters_that_no_resource_has() {
    let home = home();
    let agent = "--validate --class ocf --provider test --agent Address";
    assert_eq!(
        crm_resource(&home, &format!("{agent} --option ip=10.0.0.2")),
        "Operation validate (ocf:test:Address) returned 0 (ok)\n"
    );
    assert!(crm_resource(&home, &format!("{agent} ip=x")).starts_with(
        "Overriding the cluster configuration with 'ip' = 'x'\n\
             Operation validate (ocf:test:Address) returned 6 (not configured: x is no address)\n"
    ));
    for (words, answer) in [
        (format!("{agent} ip"), "crm_resource: `ip` is not NAME=VALUE\nexit 64\n"),
        (
            format!("{agent} -r addr"),
            "crm_resource: --resource cannot be used with --class, --agent, and --provider\nexit 64\n",
        ),
        (
            "--validate --class ocf --agent Address".to_owned(),
            "crm_resource: ocf::Address is not a known resource\nexit 64\n",
        ),
    ] {
        assert_eq!(crm_resource(&home, &words), answer, "{words}");
    }
}

#[test]
fn a_check_in_xml_has_the_reason() {
    let home = home();
    let text = home.tool("crm_resource --validate -r addr ip=x --output-as=xml", &[]);
    for line in [
        "  <resource-agent-action action=\"validate\" class=\"ocf\" type=\"Address\" rsc=\"addr\" provider=\"test\">\n",
        "      <override name=\"ip\" value=\"x\" rsc=\"addr\"/>\n",
        "    <agent-status code=\"6\" message=\"Not configured\" execution_code=\"0\" \
         execution_message=\"Done\" reason=\"x is no address\"/>\n",
        "      <output source=\"stderr\">ocf-exit-reason:x is no address\n</output>\n",
        "  <status code=\"6\" message=\"Not configured\">\n",
    ] {
        assert!(text.contains(line), "{line}\n{text}");
    }
}

#[test]
fn digests_reflect_overridden_parameters() {
    let home = home();
    // This is the MD5 of ` <parameters ip="10.0.0.1" nic="e0"/>` followed by a newline.
    let own = "3a79efdcd955678f2862646baaadd40e";
    assert_eq!(
        crm_resource(&home, "--digests -r addr -N ser1"),
        format!("{own} (all parameters)\n{own} (non-private parameters)\n")
    );
    let other = crm_resource(&home, "--digests -r addr -N ser1 ip=10.0.0.2");
    assert!(!other.contains(own) && other.ends_with(" (non-private parameters)\n"), "{other}");
    assert_eq!(
        crm_resource(&home, "--digests -r addr -N ser1 ip=10.0.0.1").lines().next(),
        Some(&*format!("{own} (all parameters)"))
    );
    let xml =
        crm_resource(&home, "--digests -r addr -N ser1 CRM_meta_interval=60000 --output-as=xml");
    assert!(
        xml.contains(
            "  <digests resource=\"addr\" node=\"ser1\" task=\"start\" interval=\"60000ms\">\n"
        ),
        "{xml}"
    );
    for (words, answer) in [
        ("--digests -r addr", "crm_resource: Must supply a node name with -N\nexit 64\n"),
        (
            "--digests -r addr -N no",
            "crm_resource: Node 'no' not found\nError performing operation: No such object\nexit 105\n",
        ),
    ] {
        assert_eq!(crm_resource(&home, words), answer, "{words}");
    }
}

#[test]
fn the_reason_for_a_stopped_resource_is_also_in_xml_output() {
    let home = home();
    home.assert_silent(&["resource disable addr"]);
    let xml = home.tool("crm_resource -Y -r addr --output-as=xml", &[]);
    assert!(
        xml.contains(
            "  <reason running=\"false\">\n    <check id=\"addr\" remain_stopped=\"true\"/>\n  </reason>\n"
        ),
        "{xml}"
    );
}

#[test]
fn cibadmin_shows_ids_and_applies_the_xpath_to_each_command() {
    let home = home();
    assert_eq!(home.tool("cibadmin -Q --xpath //primitive -e -n", &[]), "addr\n");
    // The XPath selects the element to delete, and the `-X` argument is ignored.
    let line = "cibadmin --delete --xpath //primitive[@id='addr'] -X <node~id='9'/>";
    assert_eq!(home.tool(line, &[]), "");
    assert!(!home.document().contains("addr"));
    assert!(home.tool("cibadmin -Q more", &[]).starts_with("cibadmin: `more` is not an option\n"));
    assert!(home.tool("cibadmin -Q", &[("CIB_file", "none.xml")]).ends_with("exit 105\n"));
}

#[test]
fn crm_verify_refuses_malformed_xml() {
    let home = home();
    home.write("cut.xml", "<cib>\n  <configuration>\n</cib>");
    assert_eq!(
        home.tool("crm_verify -x cut.xml", &[]),
        "crm_verify: Couldn't parse input from cut.xml: line 3, column 1: </cib> where </configuration> was \
         expected, for the one of line 2\nexit 78\n"
    );
    assert!(home.tool("crm_verify -x none.xml", &[]).ends_with("exit 78\n"));
}
