//! Tests output that monitoring checks and exporters parse, so any change may break scripts.
//!
//! The snapshots in `searched/*.txt` match Pacemaker's tools on the same CIB.
//! `BLESS=1 cargo test --test cli searched` updates them. Compare the result with Pacemaker's tools
//! before committing.

use regex::Regex;

use crate::home::TestDir;

const STATE: &str = include_str!("searched/state.xml");

/// The commands that scripts run, each with its snapshot file.
const OUTPUTS: [(&str, &str); 7] = [
    ("crm_mon -1", "crm_mon-1.txt"),
    ("crm_mon -1rfA", "crm_mon-1rfA.txt"),
    ("crm_mon -1rfn", "crm_mon-1rfn.txt"),
    ("crm_mon -1 --output-as=xml --group-by-node --inactive", "crm_mon-xml.txt"),
    ("crm_mon -s", "crm_mon-s.txt"),
    ("crm_resource -L", "crm_resource-L.txt"),
    ("pcs -f cib.xml status", "pcs-status.txt"),
];

fn output(line: &str) -> String {
    let home = TestDir::new();
    home.set_cib(STATE);
    let now = Regex::new(r#"(Last updated: |<last_update time=")[^"\n]*?( on .*)?(["\n])"#);
    let text = home.tool(line, &[]);
    now.expect("an expression").replace_all(&text, "${1}NOW${2}${3}").into_owned()
}

#[test]
fn searched_outputs_stay_as_they_are() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cli/searched");
    for (line, name) in OUTPUTS {
        let printed = output(line);
        if std::env::var_os("BLESS").is_some() {
            std::fs::write(folder.join(name), &printed).expect("a file");
        }
        let wanted = std::fs::read_to_string(folder.join(name)).unwrap_or_default();
        assert_eq!(printed, wanted, "{line}");
    }
}

#[test]
fn patterns_of_monitoring_checks_match_the_output() {
    for (line, expression, wanted) in [
        ("crm_mon -1rf", r"Current DC: (\S+)", "ser1"),
        ("crm_mon -1rf", r"Current DC:.* partition (with|WITHOUT) quorum", "with"),
        ("crm_mon -1rf", r"\b[Oo]nline:\s*\[\s*(\S.*?)\s*\]", "ser1"),
        ("crm_mon -1rf", r"\b(?:OFFLINE|[Oo]ffline):\s*\[\s*(\S.*?)\s*\]", "ser3"),
        ("crm_mon -1rf", r"\b[Nn]ode\s+(\S+):\s*standby", "ser2"),
        ("crm_mon -1rf", r"([\w-]+)\s+\(\S+\):\s+Stopped", "Mail"),
        ("crm_mon -1rf", r"(\S+)\s+\(\S+\):\s+FAILED", "WebSite"),
        ("crm_mon -1rf", r"(\S+)\s+\(\S+\):\s+Started\s+\S+\s+\(unmanaged\)", "Backup"),
        ("crm_mon -1rf", r"(\S+):.*fail-count=2\b", "WebSite"),
        ("crm_mon -1rf", r"(?m)^(Failed Resource Actions:)$", "Failed Resource Actions:"),
        ("crm_mon -1rf", r"(\d+) nodes configured", "3"),
        ("crm_mon -1rf", r"(\d+) resource instances configured", "7"),
        ("crm_mon -1rf", r"Promoted: \[ (\S+) \]", "ser1"),
        ("pcs -f cib.xml status", r"(?m)^Cluster name: (.+)$", "shop"),
        ("pcs -f cib.xml status", r"Online: \[ (.+) \]", "ser1"),
        ("crm_resource -W -r ClusterIP", r"is running on: (\S+)", "ser1"),
        ("crm_resource -W -r Data-clone", r"is running on: (\S+) (?:Master|Promoted)", "ser1"),
        ("crm_resource -W -r Mail", r"(is NOT running)", "is NOT running"),
    ] {
        let printed = output(line);
        let found = Regex::new(expression).expect("an expression");
        let found = found.captures(&printed).map(|captures| captures[1].to_owned());
        assert_eq!(found.as_deref(), Some(wanted), "{expression} in {line}:\n{printed}");
    }
}

#[test]
fn searched_xml_is_also_printed_for_the_old_option() {
    // ha_cluster_exporter runs the first command, and the scripts for Zabbix run the second.
    for (old, new) in [
        ("crm_mon -X --inactive", "crm_mon -1 --output-as=xml --inactive"),
        ("crm_mon -1 -X -r -f", "crm_mon -1 --output-as=xml -r -f"),
    ] {
        let [old, new] = [old, new].map(|line| cib::parse(&output(line)).expect("XML"));
        assert_eq!(old.name(), "crm_mon");
        for part in ["summary", "nodes", "resources", "node_attributes", "node_history", "failures"]
        {
            let xml = |document: &cib::Element| document.child(part).expect(part).to_xml();
            assert_eq!(xml(&old), xml(&new));
        }
    }
}

#[test]
fn exporters_find_each_element_and_attribute() {
    let printed = output("crm_mon -1 --output-as=xml --group-by-node --inactive");
    let document = cib::parse(&printed).expect("XML");
    let resource = "id resource_agent role active orphaned blocked managed failed failure_ignored \
                    nodes_running_on";
    for (path, attributes) in [
        ("summary/current_dc", "present name id with_quorum"),
        ("summary/last_change", "time"),
        ("summary/nodes_configured", "number"),
        ("summary/resources_configured", "number disabled blocked"),
        ("summary/cluster_options", "stonith-enabled"),
        (
            "nodes/node",
            "name id online standby standby_onfail maintenance pending unclean shutdown \
             expected_up is_dc resources_running type",
        ),
        ("nodes/node/resource", resource),
        ("resources/resource", resource),
        ("resources/clone", "id multi_state unique managed failed failure_ignored"),
        ("resources/clone/resource", resource),
        ("node_attributes/node/attribute", "name value"),
        ("node_history/node/resource_history", "id migration-threshold"),
        ("failures/failure", "node op_key status task"),
    ] {
        let element = path.split('/').try_fold(&document, |element, name| element.child(name));
        let element = element.unwrap_or_else(|| panic!("no {path} in\n{printed}"));
        for attribute in attributes.split_whitespace() {
            assert!(element.get(attribute).is_some(), "{path} has no {attribute}:\n{printed}");
        }
    }
}
