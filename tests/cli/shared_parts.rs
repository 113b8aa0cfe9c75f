//! Tests resources that use a template or reference parts of other resources.

use crate::home::TestDir;

fn home() -> TestDir {
    let home = TestDir::new();
    home.assert_silent(&["resource create A ocf:test:Address ip=10.0.0.1 op monitor interval=30s"]);
    let document = home.document();
    let set = "A-instance_attributes";
    assert!(document.contains(&format!("id=\"{set}\"")), "{document}");
    let others = format!(
        "<template id=\"T\" class=\"ocf\" provider=\"test\" type=\"Address\"><instance_attributes id=\"Ti\">\
         <nvpair id=\"Tip\" name=\"ip\" value=\"10.0.0.9\"/></instance_attributes></template>\
         <primitive id=\"B\" template=\"T\"/>\
         <primitive id=\"C\" class=\"ocf\" provider=\"test\" type=\"Address\"><instance_attributes id-ref=\"{set}\"/></primitive>\
         </resources>"
    );
    home.set_cib(&document.replace("</resources>", &others));
    home
}

#[test]
fn resources_are_shown_with_inherited_and_referenced_parameters() {
    let home = home();
    let shown = home.pcs("resource config B --output-format=cmd");
    assert!(shown.contains("B ocf:test:Address") && shown.contains("ip=10.0.0.9"), "{shown}");
    let shown = home.pcs("resource config C");
    assert!(shown.contains("ip=10.0.0.1"), "{shown}");
}

#[test]
fn updating_a_shared_parameter_affects_only_one_resource() {
    let home = home();
    home.assert_silent(&["resource update B ip=10.0.0.2", "resource update C ip=10.0.0.3"]);
    for (id, ip) in [("A", "10.0.0.1"), ("B", "10.0.0.2"), ("C", "10.0.0.3")] {
        let shown = home.pcs(&format!("resource config {id}"));
        assert!(shown.contains(&format!("ip={ip}\n")), "{shown}");
    }
    assert!(home.document().contains("value=\"10.0.0.9\""), "the template has changed");
}
