//! Tests the XML output of `crm_shadow`, `crm_error`, `crm_rule`, `crmadmin` and `pacemakerd`. The
//! expected output comes from Pacemaker 3.0.0.

use crate::home::TestDir;

#[test]
fn results_and_errors_have_an_xml_form() {
    let home = TestDir::new();
    let shadow = [("CIB_shadow_dir", "."), ("CIB_shadow", "try")];
    for (line, expected) in [
        ("crm_shadow -p", r#"<status code="105" "#),
        ("crm_shadow -b -e try", "<instruction>A new shadow instance was created."),
        ("crm_shadow -F", r#"<shadow instance="try" file="./shadow.try"/>"#),
        ("crm_shadow -p", "<content>&lt;cib "),
        ("crm_shadow -w word", r#"<status code="64" "#),
        ("crm_shadow -D try -f", "unset CIB_shadow</instruction>"),
        ("crm_error -l -X", r#"<result-code code="105" description="No such object"/>"#),
        ("crm_rule -c", r#"<status code="64" "#),
        ("crm_node", r#"<status code="64" "#),
        ("crmadmin", r#"<status code="64" "#),
        ("crmadmin --version", r#"<version program="Pacemaker" version="3.0.1" "#),
        ("pacemakerd -F", r#" feature_set="3.20.5">"#),
    ] {
        let output = home.tool(&format!("{line} --output-as=xml"), &shadow);
        assert!(output.contains(expected), "{line}: {output}");
    }
    assert!(home.tool("pacemakerd -F", &[]).contains(" Supporting v3.20.5: "));
}

#[test]
fn nodes_are_listed_by_kind_and_then_in_the_order_of_the_configuration() {
    let home = TestDir::new();
    home.set_cib(
        r#"<cib validate-with="none" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config/><nodes><node id="1" uname="oak"/><node id="2" uname="elm"/></nodes><resources>
<primitive id="ash" class="ocf" provider="pacemaker" type="remote"/></resources><constraints/>
</configuration><status/></cib>"#,
    );
    assert_eq!(home.tool("crmadmin -q -N", &[]), "oak\nelm\nash\n");
}
