//! Tests the filters and the XML attributes of `crm_mon`. The expected values come from Pacemaker
//! 3.0.

use super::home::TestDir;

const SHOP: &str = include_str!("../compare/tools/cibs/mon-shop.xml");
const REMOTE: &str = include_str!("../compare/tools/cibs/mon-remote.xml");
const MAINTENANCE: &str = include_str!("../compare/tools/cibs/mon-maintenance.xml");

fn output(cib: &str, options: &str) -> String {
    let home = TestDir::new();
    home.set_cib(cib);
    home.tool(&format!("crm_mon {options}"), &[])
}

/// Returns the IDs of the XML elements called `name`, separated by spaces.
fn ids(cib: &str, filter: &str, name: &str) -> String {
    let xml = cib::parse(&output(cib, &format!("--output-as=xml {filter}"))).expect("XML");
    let found = xml.descendants().filter(|element| element.name() == name);
    found.filter_map(cib::Element::id).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_resource_filter_covers_members_and_instances() {
    for (filter, name, expected) in [
        ("--resource=store", "group", "store:0 store:1 store:2"),
        ("--resource=lock", "resource", "lock volume lock volume lock volume"),
        ("--resource=web", "resource_history", "disk site"),
        ("--resource=site", "resource_history", "site"),
        ("--resource=db-clone", "resource_history", "db db"),
        ("--resource=web", "ban", "disk-avoids-birch cli-ban-web-on-cedar"),
        ("--resource=web -n", "resource", "disk site"),
        ("--resource=*", "clone", "ping-clone db-clone store-clone worker-clone"),
    ] {
        assert_eq!(ids(SHOP, filter, name), expected, "{filter}");
    }
    assert_eq!(ids(REMOTE, "--resource=box-0", "resource"), "box-0");
    assert!(output(SHOP, "-1 --resource=store").contains("Clone Set: store-clone [store]:"));
    assert!(output(SHOP, "--output-as=xml --resource=nope").contains("<resources/>"));
}

#[test]
fn a_node_filter_takes_a_tag_and_hides_what_runs_elsewhere() {
    assert_eq!(ids(SHOP, "--node=cedar", "resource"), "spare");
    assert_eq!(ids(REMOTE, "--node=outside", "resource"), "app");
    let tagged = SHOP.replace("<tags>", r#"<tags><tag id="left"><obj_ref id="1"/></tag>"#);
    assert_eq!(
        output(&tagged, "-1 --node=left --include=none,nodes"),
        "Node List:\n  * Online: [ alder ]\n"
    );
}

#[test]
fn xml_has_the_attributes_of_pacemaker_3() {
    for (cib, options, expected) in [
        (SHOP, "-n", r#"nodes_running_on="1" description="The address">"#),
        (SHOP, "-R", r#"disabled="false" description="The web server">"#),
        (SHOP, "-n -R", r#" description="All pings">"#),
        (REMOTE, "-R", r#" description="The containers">"#),
        (SHOP, "", r#" granted="true" owner="1"/>"#),
        (
            MAINTENANCE,
            "",
            r#"<group id="web" number_resources="2" maintenance="true" managed="false""#,
        ),
        (
            MAINTENANCE,
            "",
            r#"disabled="true" failed="false" failure_ignored="false" target_role="Unpromoted""#,
        ),
    ] {
        let xml = output(cib, &format!("--output-as=xml {options}"));
        assert!(xml.contains(expected), "{expected}\n{xml}");
    }
    assert!(!output(MAINTENANCE, "--output-as=xml").contains("#health"));
    assert_eq!(output(SHOP, "--output-as=none"), "");
}
